/* What the listener bus and the scheduler are told of sessions and of the jobs that a request runs. */
#include <sodium.h>

#include "roles/driver/app/events.h"
#include "service.h"

/* Our Python hook sends a thread's local properties as tags: this, the property's name, a dash and the value in hex. */
#define PROPERTY_TAG "sparkc-"
#define PROPERTY_BYTES_MAX ((size_t)16 << 10)
#define TAGS_MAX 64u
#define TAG_BYTES_MAX 1024u

void sc_connect_emit_session(const struct sc_connect_session *s, enum sc_event_type type) {
    struct sc_posted_event *e = sc_app_event_new(s->server->options.app, type);
    if (!e)
        return;
    struct sc_session_info *info = SC_NEW(&e->mem, struct sc_session_info);
    e->event.session = sc_app_event_copy(e, s->id.text);
    if (info)
        *info = (struct sc_session_info){e->event.session, sc_app_event_copy(e, s->user),
                                         *s->address ? sc_app_event_copy(e, s->address) : NULL};
    e->event.session_info = info;
    sc_app_event_post(e, NULL);
}

/* False: the tag is not that property. */
static bool take_at_most(struct sc_arena *a, const char *tag, const char *prefix, size_t most, const char **ret) {
    if (strncmp(tag, prefix, strlen(prefix)) != 0)
        return false;
    const char *hex = tag + strlen(prefix);
    const size_t n = SC_MIN(strlen(hex) / 2, most);
    unsigned char *bytes = sc_arena_alloc(a, n + 1);
    if (!bytes || sodium_hex2bin(bytes, n, hex, 2 * n, NULL, NULL, NULL) != 0)
        return false;
    *ret = sc_wire_text(a, (struct sc_str){(const char *)bytes, n});
    return true;
}

static bool take_property(struct sc_arena *a, const char *tag, const char *prefix, const char **ret) {
    return take_at_most(a, tag, prefix, PROPERTY_BYTES_MAX, ret);
}

struct sc_error *sc_request_take_tags(struct sc_request *r, const Connect__ExecutePlanRequest *m) {
    struct sc_job_properties *p = &r->owner.properties;
    const char **tags = SC_NEW_N(&r->mem, const char *, SC_MIN(m->n_tags, (size_t)TAGS_MAX));
    SC_TRY_ALLOC(p->tags = tags);
    for (size_t i = 0; i < m->n_tags; i++) {
        const char *tag = m->tags[i];
        if (take_property(&r->mem, tag, PROPERTY_TAG "group-", &p->group) ||
            take_property(&r->mem, tag, PROPERTY_TAG "description-", &p->description) ||
            take_property(&r->mem, tag, PROPERTY_TAG "pool-", &p->pool) ||
            take_at_most(&r->mem, tag, PROPERTY_TAG "all-", SIZE_MAX, &p->json) ||
            take_property(&r->mem, tag, PROPERTY_TAG "site-", &r->call_site))
            continue;
        if (p->n_tags < TAGS_MAX && !sc_str_starts(sc_str_c(tag), SC_STR("sparkc:")))
            SC_TRY_ALLOC(tags[p->n_tags++] = sc_wire_shortened(&r->mem, sc_str_c(tag), TAG_BYTES_MAX));
    }
    return NULL;
}

static struct sc_str describe_command(const Connect__Command *m) {
    switch (m->command_type_case) {
    case CONNECT__COMMAND__COMMAND_TYPE_WRITE_OPERATION:
    case CONNECT__COMMAND__COMMAND_TYPE_WRITE_OPERATION_V2:
        return SC_STR("DataFrame.write");
    case CONNECT__COMMAND__COMMAND_TYPE_CHECKPOINT_COMMAND:
        return SC_STR("DataFrame.checkpoint");
    case CONNECT__COMMAND__COMMAND_TYPE_ML_COMMAND:
        return SC_STR("pyspark.ml");
    default:
        return SC_STR("DataFrame");
    }
}

/* The SQL text, if the action is one on the result of spark.sql. */
static struct sc_str describe_relation(const Connect__Relation *m) {
    while (m) {
        if (m->rel_type_case == CONNECT__RELATION__REL_TYPE_SQL && m->sql->query.len)
            return (struct sc_str){(const char *)m->sql->query.data, m->sql->query.len};
        if (m->rel_type_case == CONNECT__RELATION__REL_TYPE_SHOW_STRING)
            m = m->show_string->input;
        else if (m->rel_type_case == CONNECT__RELATION__REL_TYPE_LIMIT)
            m = m->limit->input;
        else
            m = m->rel_type_case == CONNECT__RELATION__REL_TYPE_WITH_RELATIONS ? m->with_relations->root : NULL;
    }
    return SC_STR("DataFrame");
}

void sc_request_begin_execution(struct sc_request *r, const Connect__Plan *plan) {
    const bool is_command = plan->op_type_case == CONNECT__PLAN__OP_TYPE_COMMAND;
    r->owner.text = sc_str_c(r->call_site);
    if (!r->owner.text.n)
        r->owner.text = is_command ? describe_command(plan->command) : describe_relation(plan->root);
    r->owner.started = sc_connect_now(r->server);
}

/* The options and settings that let a stream go on after a schema change that is not additive. */
#include "private.h"
#include "roles/common/value/string/java_hash.h"
#include "roles/driver/tables/options.h"

const char *const sc_delta_consent_names[SC_DELTA_CHANGE_KINDS] = {"allowSourceColumnRename", "allowSourceColumnDrop",
                                                                   "allowSourceColumnTypeChange"};

static bool covers(struct sc_str value, int64_t version) {
    int64_t given;
    return sc_str_ieqc(value, "always") || (value.n && sc_stream_parse_int(value, &given) && given == version);
}

/* A version means nothing to other tables, so only the setting for one checkpoint can have it. */
static bool is_set(const struct sc_delta_stream *s, const struct sc_conf *conf, const char *name) {
    const char *own = SC_F(SC_DELTA_STREAMING "%s.ckpt_%" PRId32, name, sc_java_string_hash(s->uri));
    return sc_str_ieqc(sc_str_c(sc_conf_get(conf, SC_F(SC_DELTA_STREAMING "%s", name))), "always") ||
           covers(sc_str_c(sc_conf_get(conf, own)), s->defined_at);
}

static bool is_allowed(const struct sc_delta_stream *s, const struct sc_conf *conf, enum sc_delta_change_kind kind) {
    return covers(s->in->tracking.allowed[kind], s->defined_at) || is_set(s, conf, sc_delta_consent_names[kind]) ||
           (kind != SC_DELTA_RETYPED && is_set(s, conf, SC_DELTA_RENAME_AND_DROP));
}

struct sc_error *sc_delta_check_consent(const struct sc_delta_stream *s, const struct sc_delta_table *d,
                                        const struct sc_delta_schema_entry *was) {
    struct sc_arena *a = d->x->a;
    struct sc_delta_schema_change change;
    const char *examples = "", *options = "", *settings = "";
    SC_TRY(sc_delta_find_schema_change(a, &was->metadata, &s->in->described->metadata, &change));
    for (int kind = 0; kind < SC_DELTA_CHANGE_KINDS; kind++) {
        const char *name = sc_delta_consent_names[kind], *joint = *examples ? " and " : "";
        if (!change.example[kind] || is_allowed(s, &d->x->s->conf, kind))
            continue;
        SC_TRY_ALLOC(examples = sc_arena_printf(a, "%s%s%s", examples, joint, change.example[kind]));
        SC_TRY_ALLOC(options = sc_arena_printf(a, "%s%s%s", options, joint, name));
        SC_TRY_ALLOC(settings = sc_arena_printf(a, "%s%s" SC_DELTA_STREAMING "%s.ckpt_%" PRId32, settings, joint, name,
                                                sc_java_string_hash(s->uri)));
    }
    if (!*examples)
        return NULL;
    const char *detail = sc_arena_printf(a, "between the versions %" PRId64 " and %" PRId64 ", %s", was->version,
                                         s->defined_at, examples);
    const char *remedy = sc_arena_printf(a, "%s of the reader, or %s of the session, to %" PRId64 " or always", options,
                                         settings, s->defined_at);
    if (!detail || !remedy)
        return sc_error_no_memory();
    return SC_ERR(DELTA_SOURCE_NOT_ADDITIVE, {"path", d->log.root.p}, {"detail", detail}, {"name", remedy});
}

/* Config: spark.conf. */
#include "roles/common/conf/ignored.h"
#include "roles/driver/app/survey.h"
#include "roles/driver/cache/cache.h"
#include "roles/driver/session/sharing.h"
#include "service.h"

#define OPERATION(name) CONNECT__CONFIG_REQUEST__OPERATION__OP_TYPE_##name

struct answer {
    struct sc_request *request;
    struct sc_session *session;
    SC_VEC(Connect__KeyValue *) pairs;
    SC_VEC(char *) warnings;
};

/* `value` may be NULL. */
static struct sc_error *add_pair(struct answer *out, const char *key, const char *value) {
    struct sc_arena *a = &out->request->mem;
    Connect__KeyValue *pair = sc_wire_new(a, &connect__key_value__descriptor);
    SC_TRY_ALLOC(pair);
    SC_TRY_ALLOC(pair->key = sc_wire_text(a, sc_str_c(key)));
    if (value)
        SC_TRY_ALLOC(pair->value = sc_wire_text(a, sc_str_c(value)));
    SC_TRY_ALLOC(sc_vec_push(a, &out->pairs, pair));
    return NULL;
}

/* ---- reading ---- */

/* NULL: the key is not one of these. */
static const char *client_default(const char *key) {
    static const struct {
        const char *key, *value;
    } defaults[] = {
#define SC_CLIENT_SETTING(key, value) {key, value},
#include "defaults.def"
#undef SC_CLIENT_SETTING
    };
    for (size_t i = 0; i < SC_COUNTOF(defaults); i++)
        if (!strcmp(key, defaults[i].key))
            return defaults[i].value;
    return NULL;
}

static const char *explicit_value(const struct answer *out, const char *key) {
    return sc_session_explicit_setting(out->session, sc_str_c(key), !out->request->server->common_plans);
}

/* A setting that was renamed has the value of its older name until it is set itself. */
static const char *value_of_older_name(struct answer *out, const char *key) {
    if (sc_str_eqc(sc_str_c(key), "spark.sql.execution.arrow.pyspark.enabled"))
        return explicit_value(out, "spark.sql.execution.arrow.enabled");
    if (sc_str_eqc(sc_str_c(key), "spark.sql.execution.arrow.pyspark.fallback.enabled"))
        return explicit_value(out, "spark.sql.execution.arrow.fallback.enabled");
    return NULL;
}

static struct sc_error *count_cores(struct answer *out, const char **ret) {
    struct sc_request *r = out->request;
    struct sc_runner *engine = r->server->options.env.runner;
    struct sc_topology topology;
    SC_TRY(engine->topology(engine, sc_session_conf(out->session), r->cancel, &topology));
    SC_TRY_ALLOC(*ret = sc_arena_printf(&r->mem, "%" PRIu64, (uint64_t)topology.executors * topology.slots_each));
    return NULL;
}

static struct sc_error *find_web_url(struct answer *out, const char **ret) {
    struct sc_runner *engine = out->request->server->options.env.runner;
    *ret = "";
    return engine->web_url ? engine->web_url(engine, out->request->cancel, ret) : NULL;
}

/* Leaves *ret alone for any other key. */
static struct sc_error *find_fact(struct answer *out, struct sc_str key, const char **ret) {
    struct sc_request *r = out->request;
    struct sc_cache *cache = r->server->options.env.runner->cache;
    if (sc_str_eqc(key, "spark.sparkc.app.cached") && cache) {
        SC_TRY(sc_request_check(r, SC_PRIVILEGE_MANAGE, "to list the caches of all users"));
        return sc_cache_list(cache, &r->mem, ret);
    }
    if (sc_str_eqc(key, "spark.sparkc.app.cores"))
        return count_cores(out, ret);
    if (sc_str_eqc(key, "spark.sparkc.app.executors") && r->server->options.app)
        return sc_app_list_executors(r->server->options.app, &r->mem, ret);
    if (sc_str_eqc(key, "spark.sparkc.app.events") && r->server->options.app && r->server->options.serves_one_program)
        return sc_app_take_events(r->server->options.app, &r->mem, ret);
    return sc_str_eqc(key, "spark.sparkc.app.uiUrl") ? find_web_url(out, ret) : NULL;
}

static struct sc_error *get(struct answer *out, char *const *keys, size_t n, bool must_exist) {
    for (size_t i = 0; i < n; i++) {
        const char *value = explicit_value(out, keys[i]);
        SC_TRY(find_fact(out, sc_str_c(keys[i]), &value));
        if (!value)
            value = value_of_older_name(out, keys[i]);
        if (!value)
            value = client_default(keys[i]);
        if (!value)
            SC_TRY(sc_session_default_setting(&out->request->mem, sc_str_c(keys[i]), &value));
        if (!value && must_exist && !sc_conf_find_documented(sc_str_c(keys[i])))
            return SC_ERR(CONFIG_NOT_FOUND, {"sqlConf", SC_F("\"%s\"", keys[i])});
        SC_TRY(add_pair(out, keys[i], value));
    }
    return NULL;
}

static struct sc_error *get_with_default(struct answer *out, const Connect__ConfigRequest__GetWithDefault *m) {
    for (size_t i = 0; i < m->n_pairs; i++) {
        const char *value = explicit_value(out, m->pairs[i]->key);
        SC_TRY(add_pair(out, m->pairs[i]->key, value ? value : m->pairs[i]->value));
    }
    return NULL;
}

static struct sc_error *get_all(struct answer *out, struct sc_str prefix) {
    const struct sc_str *keys;
    size_t n;
    SC_TRY(sc_session_setting_keys(out->session, &out->request->mem, &keys, &n));
    for (size_t i = 0; i < n; i++)
        if (sc_str_starts(keys[i], prefix))
            SC_TRY(add_pair(out, keys[i].p + prefix.n, explicit_value(out, keys[i].p)));
    return NULL;
}

static struct sc_error *is_modifiable(struct answer *out, const Connect__ConfigRequest__IsModifiable *m) {
    for (size_t i = 0; i < m->n_keys; i++) {
        bool yes = client_default(m->keys[i]) || sc_setting_is_modifiable(sc_str_c(m->keys[i]));
        SC_TRY(add_pair(out, m->keys[i], yes ? "true" : "false"));
    }
    return NULL;
}

/* ---- changing ---- */

/* Frees e. Asking for the value that the server was started with is no failure worth telling. */
static struct sc_error *warn_instead(struct answer *out, const Connect__KeyValue *pair, struct sc_error *e) {
    struct sc_arena *a = &out->request->mem;
    const char *current = explicit_value(out, pair->key);
    char *reason = sc_connect_error_text(a, e, NULL);
    sc_error_free(e);
    SC_TRY_ALLOC(reason);
    if (current && pair->value && !strcmp(current, pair->value))
        return NULL;
    char *warning = sc_arena_printf(a, "Failed to set %s: %s", pair->key ? pair->key : "", reason);
    SC_TRY_ALLOC(warning);
    SC_TRY_ALLOC(sc_vec_push(a, &out->warnings, warning));
    return NULL;
}

static struct sc_error *set(struct answer *out, const Connect__ConfigRequest__Set *m) {
    sc_request_changed_session(out->request);
    for (size_t i = 0; i < m->n_pairs; i++) {
        const Connect__KeyValue *pair = m->pairs[i];
        struct sc_str key = sc_str_c(pair->key ? pair->key : "");
        struct sc_error *e = pair->value ? sc_session_set(out->session, key, sc_str_c(pair->value))
                                         : SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Cannot set %s", key.p)},
                                                  {"reason", "the value cannot be null; use unset instead"});
        SC_TRY(e && m->silent ? warn_instead(out, pair, e) : e);
    }
    return NULL;
}

static struct sc_error *unset(struct answer *out, const Connect__ConfigRequest__Unset *m) {
    sc_request_changed_session(out->request);
    for (size_t i = 0; i < m->n_keys; i++)
        SC_TRY(sc_session_unset(out->session, sc_str_c(m->keys[i])));
    return NULL;
}

static struct sc_error *dispatch(struct answer *out, const Connect__ConfigRequest__Operation *m) {
    switch (m ? m->op_type_case : OPERATION(_NOT_SET)) {
    case OPERATION(SET):
        return set(out, m->set);
    case OPERATION(GET):
        return get(out, m->get->keys, m->get->n_keys, true);
    case OPERATION(GET_WITH_DEFAULT):
        return get_with_default(out, m->get_with_default);
    case OPERATION(GET_OPTION):
        return get(out, m->get_option->keys, m->get_option->n_keys, false);
    case OPERATION(GET_ALL):
        return get_all(out, sc_str_c(m->get_all->prefix));
    case OPERATION(UNSET):
        return unset(out, m->unset);
    case OPERATION(IS_MODIFIABLE):
        return is_modifiable(out, m->is_modifiable);
    default:
        return sc_request_invalid("Config has no operation");
    }
}

struct sc_error *sc_rpc_config(struct sc_request *r, const Connect__ConfigRequest *m) {
    Connect__ConfigResponse response = CONNECT__CONFIG_RESPONSE__INIT;
    struct answer out = {.request = r, .session = r->session->sql};
    SC_TRY(sc_request_lock(r));
    SC_TRY(dispatch(&out, m->operation));
    response.pairs = out.pairs.v;
    response.n_pairs = out.pairs.n;
    response.warnings = out.warnings.v;
    response.n_warnings = out.warnings.n;
    return sc_request_reply(r, &response.base);
}

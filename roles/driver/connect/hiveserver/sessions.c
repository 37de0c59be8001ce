#include "private.h"
#include "roles/common/conf/flag.h"
#include "roles/driver/session/run.h"
#include "roles/driver/session/sharing.h"

#define PROXY_USER SC_HIVESERVER_PREFIX "proxy.user"

enum { VERSION_FIELD = 1, USER_FIELD, PASSWORD_FIELD, CONFIGURATION_FIELD };

static bool next_setting(struct sc_thrift_items *items, struct sc_str *ret_key, struct sc_str *ret_value) {
    struct sc_thrift_value key, value;
    if (!sc_thrift_next_item(items, &key) || !sc_thrift_next_item(items, &value))
        return false;
    *ret_key = sc_thrift_string(key);
    *ret_value = sc_thrift_string(value);
    return ret_key->p && ret_value->p;
}

static struct sc_str find_setting(const struct sc_hs_call *c, const char *wanted) {
    struct sc_thrift_items items = sc_thrift_items(sc_thrift_get(c->arguments, CONFIGURATION_FIELD));
    for (struct sc_str key, value; next_setting(&items, &key, &value);)
        if (sc_str_eqc(key, wanted))
            return value;
    return SC_STR("");
}

static struct sc_error *identify(struct sc_hs_call *c, struct sc_arena *a, struct sc_user *ret) {
    const struct sc_str stated = sc_thrift_string(sc_thrift_get(c->arguments, USER_FIELD));
    struct sc_str name = find_setting(c, PROXY_USER);
    if (!c->client->is_authenticated)
        SC_TRY(sc_thrift_log_in(c->client, stated, sc_thrift_string(sc_thrift_get(c->arguments, PASSWORD_FIELD))));
    *ret = c->client->user;
    if (ret->proof && name.n && !sc_str_eqc(name, ret->name))
        return SC_ERR(LOGIN_REFUSED, {"reason", "acting as another user is not supported; remove " PROXY_USER});
    if (ret->proof)
        return NULL;
    if (!name.n)
        name = *ret->name ? sc_str_c(ret->name) : stated.n ? stated : SC_STR("anonymous");
    const char *valid = sc_wire_text(a, sc_str_sub(name, 0, SC_USER_CHARS));
    SC_TRY_ALLOC(valid);
    (void)snprintf(ret->name, sizeof ret->name, "%s", valid);
    return NULL;
}

/* ---- the session of Connect ---- */

static struct sc_error *find_single_session(struct sc_hiveserver *h, const char *address, struct sc_hs_session *s) {
    const struct sc_user *u = &s->user;
    char key[SC_USER_CHARS + 16];
    (void)snprintf(key, sizeof key, "%d %s", (int)u->proof, u->proof == SC_USER_KERBEROS ? u->credential : u->name);
    s->core = sc_map_get(&h->single_sessions, sc_str_c(key));
    if (!s->core)
        SC_TRY(sc_connect_add_session(h->connect, u->name, u->proof, address, &s->core));
    s->shares_core = sc_map_get(&h->single_sessions, sc_str_c(key)) ||
                     sc_map_put(&h->single_mem, &h->single_sessions, sc_str_c(key), s->core);
    return s->shares_core ? NULL : sc_error_no_memory();
}

void sc_hs_close_single_sessions(struct sc_hiveserver *h) {
    for (uint32_t i = 0; i < h->single_sessions.n; i++)
        sc_connect_end_fork(h->single_sessions.entries[i].value, SC_FORK_UNUSED);
    sc_arena_free(&h->single_mem);
}

static struct sc_error *open_core(struct sc_hs_call *c) {
    struct sc_hiveserver *h = c->server;
    if (!sc_conf_flag(h->options.sessions.env.conf, "spark.sql.hive.thriftServer.singleSession", false))
        return sc_connect_add_session(h->connect, c->session->user.name, c->session->user.proof, c->client->address,
                                      &c->session->core);
    pthread_mutex_lock(&h->single_lock);
    struct sc_error *e = find_single_session(h, c->client->address, c->session);
    pthread_mutex_unlock(&h->single_lock);
    return e;
}

/* ---- its settings ---- */

static bool cut_prefix(struct sc_str *key, struct sc_str prefix) {
    const bool has_prefix = sc_str_starts(*key, prefix);
    *key = sc_str_sub(*key, has_prefix ? prefix.n : 0, key->n);
    return has_prefix;
}

static struct sc_error *apply(struct sc_session *s, struct sc_str key, struct sc_str value) {
    if (cut_prefix(&key, SC_STR("set:"))) {
        cut_prefix(&key, SC_STR("hiveconf:"));
        return sc_session_set(s, key, value);
    }
    if (!sc_str_eqc(key, "use:database") && !sc_hiveserver_key(key).n)
        sc_warn(s->env.warner,
                "A client has opened a session with " SC_STR_FMT
                ", which has no effect, as in Spark. The key of a setting must begin with set:hiveconf:.",
                SC_STR_ARG(key));
    return NULL;
}

/* The name is parsed alone and quoted, so that it stays a name. */
static struct sc_error *use_schema(struct sc_request *r, struct sc_str text) {
    struct sc_result *result = NULL;
    struct sc_ast_name name;
    SC_TRY(sc_parse_name(&r->mem, NULL, text, &name));
    const char *quoted = sc_name_join(&r->mem, (struct sc_name_parts){name.parts, name.n}, true).p;
    const char *statement = quoted ? sc_arena_printf(&r->mem, "USE %s", quoted) : NULL;
    SC_TRY_ALLOC(statement);
    struct sc_error *e = sc_session_run_only(r->session->sql, sc_str_c(statement), r->cancel, &result, &(bool){false});
    sc_result_free(result);
    return e;
}

static struct sc_error *configure(struct sc_hs_call *c, struct sc_request *r) {
    struct sc_thrift_items items = sc_thrift_items(sc_thrift_get(c->arguments, CONFIGURATION_FIELD));
    const struct sc_str schema = find_setting(c, "use:database");
    r->session = c->session->core;
    SC_TRY(sc_request_lock(r));
    for (struct sc_str key, value; next_setting(&items, &key, &value);)
        SC_TRY(apply(r->session->sql, key, value));
    return schema.n ? use_schema(r, schema) : NULL;
}

static struct sc_error *open_session(struct sc_hs_call *c, struct sc_request *r) {
    const int64_t version = sc_thrift_integer(sc_thrift_get(c->arguments, VERSION_FIELD));
    struct sc_user user;
    SC_TRY(identify(c, &r->mem, &user));
    struct sc_hs_session *s = malloc(sizeof *s);
    SC_TRY_ALLOC(s);
    *s = (struct sc_hs_session){user, c->client,
                                .version = version < 0 || version > SC_HS_LAST_VERSION ? SC_HS_LAST_VERSION
                                                                                       : (int32_t)version};
    sc_hs_lock(c->server);
    struct sc_error *e = sc_hs_add_session(c, s);
    sc_hs_unlock(c->server);
    if (e) {
        free(s);
        return e;
    }
    SC_TRY(open_core(c));
    return configure(c, r);
}

struct sc_error *sc_hs_open_session(struct sc_hs_call *c) {
    struct sc_request r = {c->server->connect, .cancel = &c->server->connect->shutdown};
    struct sc_error *e = open_session(c, &r);
    sc_request_unlock(&r);
    sc_arena_free(&r.mem);
    return e;
}

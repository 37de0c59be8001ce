/* The registry of sessions, and the lock by which the threads of a client share one. */
#include "base/condition.h"
#include "roles/driver/dispatch/dispatch.h"
#include "roles/driver/scheduler/progress.h"
#include "roles/driver/session/recording.h"
#include "roles/driver/session/sharing.h"
#include "service.h"

#define SESSIONS_MAX 20000u
#define USER_BYTES_MAX 1024u

/* ---- the session's lock ---- */

static struct sc_error *acquire(struct sc_request *r, const struct sc_cancel *cancel) {
    struct sc_connect_session *s = r->session;
    pthread_mutex_lock(&r->server->mutex);
    while (s->holder && !sc_cancelled(cancel))
        sc_connect_wait(r->server, &s->unlocked);
    r->locked = !s->holder;
    if (r->locked) {
        s->holder = r;
        r->owner.properties.session = s->id.text;
        sc_session_set_owner(s->sql, &r->owner);
    }
    pthread_mutex_unlock(&r->server->mutex);
    return r->locked ? NULL : sc_cancel_check(cancel);
}

static void release(struct sc_request *r) {
    pthread_mutex_lock(&r->server->mutex);
    sc_session_set_owner(r->session->sql, NULL);
    r->session->holder = NULL;
    pthread_cond_signal(&r->session->unlocked);
    pthread_mutex_unlock(&r->server->mutex);
    r->locked = false;
}

struct sc_error *sc_request_lock(struct sc_request *r) {
    if (r->locked)
        return NULL;
    SC_TRY(acquire(r, r->cancel));
    r->changes_seen = r->session->changes;
    return NULL;
}

void sc_request_unlock(struct sc_request *r) {
    if (!r->locked)
        return;
    /* Another request changed the session while a query of this one ran: what this one remembered since is stale. */
    if (r->changes_seen != r->session->changes)
        sc_plan_cache_invalidate(r->session->plans);
    release(r);
}

struct sc_error *sc_request_plan(struct sc_request *r) {
    SC_TRY(sc_request_lock(r));
    if (r->planner.session)
        return NULL;
    SC_TRY(sc_python_state_refresh(r->session));
    const uint64_t rights_version = sc_session_rights_version(r->session->sql);
    if (rights_version != r->session->rights_version)
        sc_request_changed_session(r);
    r->session->rights_version = rights_version;
    r->planner = (struct sc_df_planner){.session = r->session->sql,
                                        .cache = r->session->plans,
                                        .cancel = r->cancel,
                                        .cached_artifact = sc_artifacts_cached,
                                        .place_of = sc_call_site_place,
                                        .plan_other = sc_request_plan_other,
                                        .arg = r};
    r->stack_base = (uintptr_t)__builtin_frame_address(0);
    sc_planner_begin(&r->planner);
    return NULL;
}

struct sc_error *sc_request_check(struct sc_request *r, enum sc_privilege privilege, const char *purpose) {
    struct sc_error *e = sc_session_check(r->session->sql, privilege, purpose);
    if (e)
        sc_error_free(sc_request_lock(r));
    if (e && r->locked)
        sc_session_report_failure(r->session->sql, "REQUEST", sc_str_c(SC_F("A request %s", purpose)), e);
    return e;
}

void sc_request_changed_session(struct sc_request *r) {
    sc_plan_cache_invalidate(r->session->plans);
    r->changes_seen = ++r->session->changes;
}

/* ---- the session's runner ---- */

/* A request that waits for the engine, with the settings that it had. */
struct pause {
    struct sc_request *request;
    struct sc_conf conf;
};

static struct sc_error *pause_begin(struct sc_connect_session *s, const struct sc_conf *conf, struct pause *ret) {
    *ret = (struct pause){.request = s->holder, .conf = {.below = conf->below}};
    for (uint32_t i = 0; i < conf->values.n; i++) {
        const struct sc_map_entry *entry = &conf->values.entries[i];
        if (entry->value && !sc_map_put(&ret->conf.mem, &ret->conf.values, entry->key, entry->value)) {
            sc_conf_free(&ret->conf);
            return sc_error_no_memory();
        }
    }
    if (sc_session_can_yield(s->sql))
        release(ret->request);
    return NULL;
}

/* The statement cannot even be cleaned up without the lock, so this wait ignores cancellation. Every holder lets go
 * when it is cancelled itself. */
static struct sc_error *pause_end(struct pause *p, struct sc_error *e) {
    if (!p->request->locked)
        sc_error_free(acquire(p->request, NULL));
    sc_conf_free(&p->conf);
    if (e)
        p->request->phase = SC_PHASE_EXECUTION;
    return e;
}

static struct sc_error *unlocked_topology(struct sc_runner *runner, const struct sc_conf *conf,
                                          const struct sc_cancel *cancel, struct sc_topology *ret) {
    struct sc_connect_session *s = SC_CONTAINER_OF(runner, struct sc_connect_session, runner);
    struct sc_runner *engine = s->server->options.env.runner;
    return engine->topology(engine, conf, cancel, ret);
}

static struct sc_error *unlocked_run(struct sc_runner *runner, const struct sc_query *q, const struct sc_conf *conf,
                                     struct sc_job_origin origin, const struct sc_cancel *cancel,
                                     struct sc_cursor **ret) {
    struct sc_connect_session *s = SC_CONTAINER_OF(runner, struct sc_connect_session, runner);
    struct sc_runner *engine = s->server->options.env.runner;
    struct pause pause;
    SC_TRY(pause_begin(s, conf, &pause));
    if (pause.request->locked) /* a slow client would keep the session's other threads waiting */
        origin.early = NULL;
    const struct sc_job_watch watch = {sc_conf_int(&pause.conf, SC_K_CONNECT_PROGRESS_INTERVAL),
                                       pause.request->operation ? sc_results_progress : pause.request->report_progress,
                                       pause.request};
    if (engine->run_watched && watch.interval_ms > 0 && watch.report && !pause.request->locked)
        return pause_end(&pause, engine->run_watched(engine, q, &pause.conf, origin, cancel, &watch, ret));
    return pause_end(&pause, engine->run(engine, q, &pause.conf, origin, cancel, ret));
}

static struct sc_error *yield(struct sc_runner *runner, const struct sc_conf *conf,
                              struct sc_error *(*fn)(const struct sc_conf *conf, void *arg), void *arg) {
    struct pause pause;
    SC_TRY(pause_begin(SC_CONTAINER_OF(runner, struct sc_connect_session, runner), conf, &pause));
    return pause_end(&pause, fn(&pause.conf, arg));
}

static void evict_state(struct sc_runner *runner, const char *run_id) {
    struct sc_runner *engine = SC_CONTAINER_OF(runner, struct sc_connect_session, runner)->server->options.env.runner;
    if (engine->evict_state)
        engine->evict_state(engine, run_id);
}

/* ---- creating and freeing, without the mutex ---- */

static void session_free(struct sc_connect_session *s) {
    sc_streams_free(s);
    sc_pipelines_free(s);
    sc_models_clear(&s->models);
    sc_plan_cache_free(s->plans);
    sc_session_free(s->sql);
    sc_python_state_free(s);
    sc_artifacts_free(s);
    sc_arena_free(&s->call_site_mem);
    for (size_t i = 0; i < SC_ERROR_DETAILS_MAX; i++)
        sc_buf_free(&s->errors[i].response);
    pthread_cond_destroy(&s->unlocked);
    free(s->user);
    free(s);
}

static struct sc_error *session_new(struct sc_connect *c, const struct sc_uuid *id, const char *user, bool is_verified,
                                    struct sc_connect_session **ret) {
    struct sc_connect_session *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    s->server = c;
    s->id = *id;
    s->user = strdup(user);
    s->runner = (struct sc_runner){.topology = unlocked_topology, .run = unlocked_run, .yield = yield};
    s->runner.evict_state = evict_state;
    s->runner.engine = c->options.env.runner;
    s->runner.cache = c->options.env.runner->cache;
    sc_cond_init(&s->unlocked);
    sc_cond_init(&s->streams.changed);
    pthread_mutex_lock(&c->mutex);
    s->server_side_id = sc_connect_new_uuid(c);
    pthread_mutex_unlock(&c->mutex);
    struct sc_session_env env = c->options.env;
    env.runner = &s->runner;
    env.is_verified = is_verified;
    if (*user)
        env.user = sc_str_c(s->user);
    struct sc_error *e = s->user ? sc_session_new(&env, &s->sql) : sc_error_no_memory();
    if (!e)
        e = sc_plan_cache_new(c->common_plans, &s->plans);
    if (!e)
        e = sc_python_state_init(s);
    if (e)
        session_free(s);
    else
        *ret = s;
    return e;
}

/* ---- the registry, with the mutex ---- */

static uint64_t hash_text(const char *text) {
    return sc_hash_bytes(text, strlen(text));
}

/* The link to the session, or the end of its bucket. */
static struct sc_connect_session **find(struct sc_connect *c, const struct sc_uuid *id, const char *user) {
    struct sc_connect_session **link = &c->buckets[(hash_text(id->text) ^ hash_text(user)) % SC_SESSION_BUCKETS];
    while (*link && (strcmp((*link)->id.text, id->text) != 0 || strcmp((*link)->user, user) != 0))
        link = &(*link)->next;
    return link;
}

static bool was_closed(const struct sc_connect *c, const struct sc_uuid *id, const char *user) {
    uint64_t user_hash = hash_text(user);
    for (size_t i = 0; i < SC_MIN(c->n_closed, (uint64_t)SC_CLOSED_SESSIONS_MAX); i++)
        if (c->closed[i].user_hash == user_hash && !strcmp(c->closed[i].id.text, id->text))
            return true;
    return false;
}

static struct sc_error *add(struct sc_connect *c, struct sc_connect_session **end, struct sc_connect_session *s) {
    if (c->n_sessions == SESSIONS_MAX)
        return SC_ERR(CONNECT_LIMIT, {"limit", SC_F("%u open sessions", SESSIONS_MAX)},
                      {"remedy", "stop unused ones, or lower spark.connect.session.manager.defaultSessionTimeout"});
    *end = s;
    s->refs = 1;
    s->used_ms = sc_connect_now(c);
    c->n_sessions++;
    sc_connect_emit_session(s, SC_EV_SESSION_STARTED);
    return NULL;
}

/* The caller gets the registry's reference. */
static void close_session(struct sc_connect *c, struct sc_connect_session *s, bool allow_reconnect) {
    *find(c, &s->id, s->user) = s->next;
    c->n_sessions--;
    s->closed = true;
    sc_connect_emit_session(s, SC_EV_SESSION_CLOSED);
    sc_operations_release_all(s);
    sc_streams_cancel(s);
    if (!allow_reconnect)
        c->closed[c->n_closed++ % SC_CLOSED_SESSIONS_MAX] = (struct sc_closed_session){s->id, hash_text(s->user)};
}

/* ---- requests ---- */

static const struct sc_user *sender_of(const struct sc_request *r) {
    static const struct sc_user unverified;
    return r->stream->user ? r->stream->user : &unverified;
}

/* Sets r->session if there is one; `fresh`, unless NULL, is added if there is none. */
static struct sc_error *enter(struct sc_request *r, const struct sc_uuid *id, struct sc_connect_session *fresh) {
    struct sc_connect *c = r->server;
    struct sc_error *e = NULL;
    pthread_mutex_lock(&c->mutex);
    struct sc_connect_session **link = find(c, id, r->user);
    if (!*link && was_closed(c, id, r->user))
        e = SC_ERR(SESSION_CLOSED, {"handle", id->text});
    else if (!*link && fresh)
        e = add(c, link, fresh);
    else if (*link && !sc_user_is_same(&(*link)->owner, sender_of(r)))
        e = SC_ERR(LOGIN_REFUSED, {"reason", "the session was opened with another token; create a new session"});
    r->session = e ? NULL : *link;
    if (r->session)
        r->session->refs++;
    pthread_mutex_unlock(&c->mutex);
    return e;
}

struct sc_error *sc_request_open_session(struct sc_request *r, enum sc_session_need need, const char *observed) {
    struct sc_uuid id;
    if (!sc_uuid_parse(r->session_id, &id))
        return SC_ERR(HANDLE_FORMAT, {"handle", SC_F("%s", r->session_id ? r->session_id : "")});
    if (strlen(r->user) > USER_BYTES_MAX)
        return sc_request_invalid(SC_F("the user ID is longer than %u bytes", USER_BYTES_MAX));
    struct sc_error *e = enter(r, &id, NULL);
    if (!r->session && need == SC_SESSION_OPTIONAL) {
        sc_error_free(e);
        return NULL;
    }
    SC_TRY(e);
    if (!r->session && need == SC_SESSION_EXISTING)
        return SC_ERR(SESSION_NOT_FOUND, {"handle", id.text});
    if (observed && *observed && (!r->session || strcmp(observed, r->session->server_side_id.text) != 0))
        return SC_ERR(SESSION_CHANGED, {"handle", id.text});
    if (r->session)
        return NULL;
    struct sc_connect_session *fresh;
    SC_TRY(session_new(r->server, &id, r->user, sender_of(r)->proof, &fresh));
    fresh->owner = *sender_of(r);
    e = enter(r, &id, fresh);
    if (r->session != fresh)
        session_free(fresh);
    return e;
}

static void leave(struct sc_connect_session *s) {
    pthread_mutex_lock(&s->server->mutex);
    s->used_ms = sc_connect_now(s->server);
    bool last = --s->refs == 0;
    pthread_mutex_unlock(&s->server->mutex);
    if (last)
        session_free(s);
}

void sc_request_leave_session(struct sc_request *r) {
    if (r->session)
        leave(r->session);
    r->session = NULL;
}

void sc_connect_expire(struct sc_connect *c, bool all) {
    sc_ms now = sc_connect_now(c), timeout = sc_connect_setting(c, SC_K_CONNECT_SESSION_TIMEOUT);
    struct sc_connect_session *expired = NULL, *next;
    struct sc_users *users = c->options.listen.users;
    const uint64_t users_version = sc_users_refresh(users, c->options.env.warner);
    pthread_mutex_lock(&c->mutex);
    for (size_t i = 0; i < SC_SESSION_BUCKETS; i++) {
        for (struct sc_connect_session *s = c->buckets[i]; s; s = next) {
            next = s->next;
            sc_operations_expire(s, now);
            if (s->streams.n_active)
                s->used_ms = now;
            bool idle = timeout > 0 && now - s->used_ms > timeout;
            const bool is_revoked = s->users_version != users_version && sc_users_is_revoked(users, &s->owner);
            s->users_version = users_version;
            if (!is_revoked && (s->refs > 1 || !(all || idle)))
                continue;
            close_session(c, s, false);
            if (--s->refs)
                continue;
            s->next = expired;
            expired = s;
        }
    }
    pthread_mutex_unlock(&c->mutex);
    for (; expired; expired = next) {
        next = expired->next;
        session_free(expired);
    }
}

/* The caller keeps its own reference. */
static void close_held(struct sc_connect_session *s, bool allow_reconnect) {
    pthread_mutex_lock(&s->server->mutex);
    if (!s->closed) {
        close_session(s->server, s, allow_reconnect);
        s->refs--;
    }
    pthread_mutex_unlock(&s->server->mutex);
}

struct sc_error *sc_rpc_release_session(struct sc_request *r, const Connect__ReleaseSessionRequest *m) {
    Connect__ReleaseSessionResponse response = CONNECT__RELEASE_SESSION_RESPONSE__INIT;
    if (r->session)
        close_held(r->session, m->allow_reconnect);
    return sc_request_reply(r, &response.base);
}

/* ---- clones ---- */

/* After success the caller has a reference, beside the registry's. */
static struct sc_error *fill_and_add(struct sc_request *r, struct sc_connect_session *clone) {
    struct sc_connect *c = r->server;
    struct sc_error *e;
    SC_TRY(sc_request_lock(r));
    SC_TRY(sc_session_copy_state(r->session->sql, clone->sql));
    SC_TRY(sc_python_state_clone(r->session, clone));
    SC_TRY(sc_models_copy(&r->session->models, &clone->models));
    sc_request_unlock(r);
    SC_TRY(sc_artifacts_clone(r, clone));
    pthread_mutex_lock(&c->mutex);
    struct sc_connect_session **link = find(c, &clone->id, clone->user);
    if (*link)
        e = SC_ERR(CLONE_EXISTS, {"targetSessionId", clone->id.text});
    else if (was_closed(c, &clone->id, clone->user))
        e = SC_ERR(CLONE_CLOSED, {"targetSessionId", clone->id.text});
    else
        e = add(c, link, clone);
    clone->refs += !e;
    pthread_mutex_unlock(&c->mutex);
    return e;
}

/* `wanted`: its ID; NULL: a new one. */
static struct sc_error *clone_session(struct sc_request *r, const char *wanted, struct sc_connect_session **ret) {
    struct sc_connect_session *clone;
    pthread_mutex_lock(&r->server->mutex);
    struct sc_uuid id = sc_connect_new_uuid(r->server);
    pthread_mutex_unlock(&r->server->mutex);
    if (wanted && *wanted && !sc_uuid_parse(wanted, &id))
        return SC_ERR(CLONE_FORMAT, {"targetSessionId", SC_F("%s", wanted)});
    SC_TRY(session_new(r->server, &id, r->user, r->session->owner.proof, &clone));
    clone->owner = r->session->owner;
    struct sc_error *e = fill_and_add(r, clone);
    if (e)
        session_free(clone);
    else
        *ret = clone;
    return e;
}

struct sc_error *sc_rpc_clone_session(struct sc_request *r, const Connect__CloneSessionRequest *m) {
    Connect__CloneSessionResponse response = CONNECT__CLONE_SESSION_RESPONSE__INIT;
    struct sc_connect_session *clone;
    SC_TRY(clone_session(r, m->new_session_id, &clone));
    response.new_session_id = clone->id.text;
    response.new_server_side_session_id = clone->server_side_id.text;
    struct sc_error *e = sc_request_reply(r, &response.base);
    leave(clone);
    return e;
}

struct sc_error *sc_request_fork_session(struct sc_request *r, const char *id, struct sc_connect_session **ret) {
    return clone_session(r, id, ret);
}

struct sc_error *sc_request_copy_session(struct sc_request *r, struct sc_arena *a, struct sc_python_session *python,
                                         struct sc_session **ret) {
    struct sc_session_env env = r->server->options.env;
    env.is_verified = r->session->owner.proof;
    if (*r->session->user)
        SC_TRY_ALLOC((env.user = sc_arena_str(a, sc_str_c(r->session->user))).p);
    SC_TRY(sc_python_state_copy(r->session, a, python));
    SC_TRY(sc_session_new(&env, ret));
    sc_session_set_python(*ret, python);
    SC_TRY(sc_session_copy_state(r->session->sql, *ret));
    const char *pool = r->owner.properties.pool;
    return pool ? sc_session_set(*ret, sc_str_c(sc_conf_info(SC_K_SCHEDULER_POOL)->key), sc_str_c(pool)) : NULL;
}

struct sc_error *sc_connect_add_session(struct sc_connect *c, const char *user, bool is_verified, const char *address,
                                        struct sc_connect_session **ret) {
    struct sc_connect_session *s;
    pthread_mutex_lock(&c->mutex);
    const struct sc_uuid id = sc_connect_new_uuid(c);
    pthread_mutex_unlock(&c->mutex);
    SC_TRY(session_new(c, &id, user, is_verified, &s));
    (void)snprintf(s->address, sizeof s->address, "%s", address);
    pthread_mutex_lock(&c->mutex);
    struct sc_error *e = add(c, find(c, &id, user), s);
    s->refs += !e;
    pthread_mutex_unlock(&c->mutex);
    if (e)
        session_free(s);
    else
        *ret = s;
    return e;
}

void sc_connect_end_fork(struct sc_connect_session *s, enum sc_fork_end end) {
    if (!s)
        return;
    if (end != SC_FORK_STAYS_OPEN)
        close_held(s, end == SC_FORK_UNUSED);
    leave(s);
}

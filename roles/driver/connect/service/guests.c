/* The sessions of connectors (../connect.h). */
#include "roles/driver/dispatch/dispatch.h"
#include "roles/driver/session/sharing.h"
#include "service.h"

#define IDLE_REFS 2         /* the registry's and the owner's */
#define SETTLE_WAITS_MAX 20 /* a client releases its last operation in the background */

struct sc_error *sc_connect_guest_open(struct sc_connect *c, struct sc_str user, struct sc_connect_session **ret) {
    char *name = strndup(user.n ? user.p : "", user.n);
    SC_TRY_ALLOC(name);
    struct sc_error *e = sc_connect_add_session(c, name, false, "", ret);
    free(name);
    return e;
}

void sc_connect_guest_close(struct sc_connect_session *guest) {
    sc_connect_end_fork(guest, SC_FORK_CLOSED);
}

const char *sc_connect_guest_id(const struct sc_connect_session *guest) {
    return guest->id.text;
}

struct state {
    struct sc_session *sql;
    struct sc_plan_cache *plans;
    struct sc_buf record;
};

static struct sc_error *copy_state(struct sc_connect_session *guest, const struct sc_session *host,
                                   struct sc_str job_record, struct state *ret) {
    SC_TRY(sc_session_new(sc_session_env(guest->sql), &ret->sql));
    SC_TRY(sc_session_copy_state(host, ret->sql));
    SC_TRY(sc_plan_cache_new(guest->server->common_plans, &ret->plans));
    sc_session_set_python(ret->sql, &guest->python);
    sc_put_bytes(&ret->record, job_record.p, job_record.n);
    if (host->python)
        sc_put_bytes(&ret->record, host->python->record.p, host->python->record.n);
    return ret->record.failed ? sc_error_no_memory() : NULL;
}

/* With the mutex, and without a request. The guest's own guests stay with it. */
static struct sc_error *exchange_state(struct sc_connect_session *guest, struct sc_str worker_id, struct state *s) {
    const struct state old = {guest->sql, guest->plans, guest->host_record};
    if (!sc_str_eq(guest->python.id, worker_id)) {
        SC_TRY_ALLOC((worker_id = sc_arena_str(&guest->python_mem, worker_id)).p);
        guest->python.id = worker_id;
    }
    s->sql->connector_links = old.sql->connector_links;
    old.sql->connector_links = (struct sc_hold){0};
    guest->sql = s->sql;
    guest->plans = s->plans;
    guest->host_record = s->record;
    *s = old;
    return NULL;
}

struct sc_error *sc_connect_guest_follow(struct sc_connect_session *guest, const struct sc_session *host,
                                         struct sc_str job_record) {
    struct sc_connect *c = guest->server;
    struct state s = {0};
    struct sc_error *e = copy_state(guest, host, job_record, &s);
    pthread_mutex_lock(&c->mutex);
    for (int i = 0; !e && i < SETTLE_WAITS_MAX && guest->refs > IDLE_REFS; i++)
        sc_connect_wait(c, &c->stopping);
    if (!e && guest->refs == IDLE_REFS && !guest->closed)
        e = exchange_state(guest, host->python ? host->python->id : SC_STR(""), &s);
    pthread_mutex_unlock(&c->mutex);
    sc_plan_cache_free(s.plans);
    sc_session_free(s.sql);
    sc_buf_free(&s.record);
    return e;
}

struct sc_error *sc_connect_guest_keep(struct sc_connect_session *guest, struct sc_str id, struct sc_dataframe *df) {
    if (df)
        return sc_plan_cache_keep(guest->server->common_plans, id, df);
    sc_plan_cache_remove(guest->server->common_plans, id);
    return NULL;
}

struct sc_dataframe *sc_connect_guest_find(struct sc_connect_session *guest, struct sc_str id) {
    return sc_plan_cache_find(guest->server->common_plans, id);
}

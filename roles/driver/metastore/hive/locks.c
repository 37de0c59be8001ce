#include <unistd.h>

#include "client.h"
#include "net/loop/loop.h"
#include "net/loop/blocking.h"

#define WAIT_MS 180000 /* as Iceberg's */
#define PAUSE_MS_MAX 1000
#define UNLOCK_MS 10000

enum { LOCK_EXCLUSIVE = 3, LEVEL_TABLE = 2, STATE_ACQUIRED = 1, STATE_WAITING };

static void put_request(struct sc_buf *b, const char *user, struct sc_str database, struct sc_str name) {
    char host[SC_HOST_CHARS] = "";
    (void)gethostname(host, sizeof host - 1);
    sc_thrift_begin_struct(b, 1);
    sc_thrift_begin_list(b, 1, SC_TTYPE_STRUCT, 1);
    sc_thrift_put_integer(b, 1, SC_TTYPE_I32, LOCK_EXCLUSIVE);
    sc_thrift_put_integer(b, 2, SC_TTYPE_I32, LEVEL_TABLE);
    sc_thrift_put_string(b, 3, database);
    sc_thrift_put_string(b, 4, name);
    sc_thrift_end_struct(b);
    sc_thrift_put_string(b, 3, sc_str_c(user));
    sc_thrift_put_string(b, 4, sc_str_c(host));
    sc_thrift_put_string(b, 5, SC_STR("sparkc"));
    sc_thrift_end_struct(b);
}

static struct sc_error *send_about(const struct sc_metastore *m, int64_t lock, struct sc_hive_call *call) {
    sc_thrift_begin_struct(&call->arguments, 1);
    sc_thrift_put_integer(&call->arguments, 1, SC_TTYPE_I64, lock);
    sc_thrift_end_struct(&call->arguments);
    SC_TRY(sc_hive_send(m, call));
    return sc_hive_check(m, call);
}

static struct sc_error *await(const struct sc_metastore *m, int64_t lock, struct sc_hive_call *call) {
    const struct sc_clock *clock = sc_system_clock();
    const sc_ms deadline = sc_now(clock) + WAIT_MS;
    for (int64_t pause_ms = 10;; pause_ms = SC_MIN(pause_ms * 2, (int64_t)PAUSE_MS_MAX)) {
        const int64_t state = sc_thrift_integer(sc_thrift_get(call->result, 2));
        if (state == STATE_ACQUIRED)
            return NULL;
        if (state != STATE_WAITING || sc_now(clock) > deadline)
            return sc_metastore_refused(m, call->action,
                                        SC_STR("another writer keeps the lock; see Hive's SHOW LOCKS"));
        sc_sleep(pause_ms, m->env.cancel);
        *call = (struct sc_hive_call){"check_lock", call->action};
        SC_TRY(send_about(m, lock, call));
    }
}

struct sc_error *sc_hive_lock(const struct sc_metastore *m, struct sc_str database, struct sc_str name, int64_t *ret) {
    struct sc_hive_call call = {"lock", sc_metastore_action(m, "lock", database, name), .is_change = true};
    struct sc_metastore steadfast = *m;
    steadfast.env.cancel = NULL; /* without the answer, nobody could release the lock */
    put_request(&call.arguments, ((const struct sc_hive_client *)m->client)->user, database, name);
    struct sc_error *e = sc_hive_send(&steadfast, &call);
    if (e && e->cls == SC_E_STORAGE_OUTCOME_UNKNOWN && e->cause) { /* the table itself is unchanged */
        struct sc_error *cause = e->cause;
        e->cause = NULL;
        sc_error_free(e);
        return sc_metastore_failed(m, call.action, false, cause);
    }
    SC_TRY(e);
    SC_TRY(sc_hive_check(m, &call));
    *ret = sc_thrift_integer(sc_thrift_get(call.result, 1));
    e = await(m, *ret, &call);
    if (e)
        sc_hive_unlock(m, *ret);
    return e;
}

/* If it fails, the lock stays until the server's hive.txn.timeout. */
void sc_hive_unlock(const struct sc_metastore *m, int64_t lock) {
    struct sc_hive_client brief = *(const struct sc_hive_client *)m->client;
    struct sc_metastore steadfast = *m;
    brief.timeout_ms = SC_MIN(brief.timeout_ms, (int64_t)UNLOCK_MS);
    steadfast.client = &brief;
    steadfast.env.cancel = NULL;
    sc_error_free(send_about(&steadfast, lock, &(struct sc_hive_call){"unlock", "release a lock"}));
}

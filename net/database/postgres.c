/* Connections to PostgreSQL, and their statements. */
#include "postgres.h"

#include <poll.h>
#include <pthread.h>
#include <time.h>

#include "base/lazy.h"
#include "sonames.h"

#define DEFAULT_PORT 5432
#define CANCEL_WAIT_S 2

static struct sc_error *load(struct sc_libpq *ret) {
    static const char *const names[] = {
#define SC_FN(name) #name,
#include "net/lazy/pq.def"
#undef SC_FN
    };
    struct sc_error *e = sc_lazy_load(SC_SONAME_PQ, names, SC_COUNTOF(names), ret);
    return e ? sc_error_because(SC_ERR(UNSUPPORTED_FEATURE, {"feature", "PostgreSQL without libpq; install it"}), e)
             : NULL;
}

/* ---- statements ---- */

struct sc_error *sc_pg_lost(struct sc_pg *pg, const char *action) {
    return sc_db_error(&pg->db, action, NULL, pg->fn.PQerrorMessage(pg->conn));
}

static struct sc_error *exchange(struct sc_pg *pg, short events, const char *action) {
    const sc_ms statement = sc_db_deadline(pg->db.options.timeout_ms);
    const sc_ms socket = sc_db_deadline(pg->settings.socket_timeout_ms);
    SC_TRY(sc_db_wait(&pg->db, pg->fn.PQsocket(pg->conn), events, SC_MIN(statement, socket), NULL));
    return pg->fn.PQconsumeInput(pg->conn) ? NULL : sc_pg_lost(pg, action);
}

struct sc_error *sc_pg_receive(struct sc_pg *pg, const char *action) {
    return exchange(pg, POLLIN, action);
}

struct sc_error *sc_pg_flush(struct sc_pg *pg, const char *action) {
    int pending;
    while ((pending = pg->fn.PQflush(pg->conn)) > 0)
        SC_TRY(exchange(pg, POLLIN | POLLOUT, action));
    return pending ? sc_pg_lost(pg, action) : NULL;
}

static struct sc_error *result_error(struct sc_pg *pg, const char *action) {
    const char *state = pg->fn.PQresultErrorField(pg->result, PG_DIAG_SQLSTATE);
    const char *message = pg->fn.PQresultErrorField(pg->result, PG_DIAG_MESSAGE_PRIMARY);
    const char *detail = pg->fn.PQresultErrorField(pg->result, PG_DIAG_MESSAGE_DETAIL);
    if (!state || !message)
        return sc_db_error(&pg->db, action, NULL, pg->fn.PQresultErrorMessage(pg->result));
    const char *reason =
        sc_arena_printf(&pg->mem, "%s (SQLSTATE %s)%s%s", message, state, detail ? ". " : "", detail ? detail : "");
    SC_TRY_ALLOC(reason);
    return sc_db_error(&pg->db, action, state, reason);
}

static bool has_failed(const struct sc_pg *pg) {
    const ExecStatusType status = pg->fn.PQresultStatus(pg->result);
    return pg->result && (status == PGRES_FATAL_ERROR || status == PGRES_BAD_RESPONSE);
}

struct sc_error *sc_pg_finish(struct sc_pg *pg, const char *action) {
    pg->fn.PQclear(pg->result);
    pg->result = NULL;
    return sc_pg_drain(pg, action);
}

struct sc_error *sc_pg_drain(struct sc_pg *pg, const char *action) {
    struct sc_error *e = sc_pg_flush(pg, action);
    while (!e) {
        if (pg->fn.PQisBusy(pg->conn)) {
            e = sc_pg_receive(pg, action);
            continue;
        }
        PGresult *next = pg->fn.PQgetResult(pg->conn);
        if (!next)
            break;
        const bool keeps_error = has_failed(pg);
        const ExecStatusType status = pg->fn.PQresultStatus(next);
        pg->fn.PQclear(keeps_error ? next : pg->result);
        pg->result = keeps_error ? pg->result : next;
        if (status == PGRES_COPY_IN || status == PGRES_COPY_OUT || status == PGRES_COPY_BOTH)
            break;
    }
    if (!has_failed(pg))
        return e || pg->result ? e : sc_pg_lost(pg, action);
    sc_error_free(e); /* the server has said why it closes the connection */
    return result_error(pg, action);
}

struct sc_error *sc_pg_run(struct sc_pg *pg, const char *action, const char *sql, const char *const *parameters,
                           int n) {
    if (!pg->fn.PQsendQueryParams(pg->conn, sql, n, NULL, parameters, NULL, NULL, 0))
        return sc_pg_lost(pg, action);
    return sc_pg_finish(pg, action);
}

struct sc_error *sc_pg_run_buffer(struct sc_pg *pg, const char *action) {
    sc_put_u8(&pg->sql, 0);
    pg->sql.n = 0;
    return pg->sql.failed ? sc_error_no_memory() : sc_pg_run(pg, action, (const char *)pg->sql.p, NULL, 0);
}

struct sc_error *sc_pg_run_script(struct sc_pg *pg, const char *sql) {
    const char *action = "run a statement";
    if (!pg->fn.PQsendQuery(pg->conn, sql))
        return sc_pg_lost(pg, action);
    SC_TRY(sc_pg_finish(pg, action));
    if (pg->fn.PQtransactionStatus(pg->conn) == PQTRANS_ACTIVE)
        return sc_db_error(&pg->db, action, NULL, "COPY cannot exchange data here");
    return NULL;
}

bool sc_pg_has_state(const struct sc_pg *pg, const char *sqlstate) {
    return has_failed(pg) && sc_str_eqc(sc_str_c(pg->fn.PQresultErrorField(pg->result, PG_DIAG_SQLSTATE)), sqlstate);
}

static struct sc_error *execute(struct sc_db *db, const char *sql) {
    struct sc_pg *pg = (struct sc_pg *)db;
    SC_TRY(sc_pg_enter(pg));
    SC_TRY(sc_pg_run_script(pg, sql));
    return sc_pg_leave(pg);
}

static struct sc_error *update(struct sc_db *db, const struct sc_db_query *q) {
    struct sc_buf sql = {0};
    sc_db_put_query(&sql, db->backend, q);
    sc_put_u8(&sql, 0);
    struct sc_error *e = sql.failed ? sc_error_no_memory() : execute(db, (const char *)sql.p);
    sc_buf_free(&sql);
    return e;
}

static struct sc_error *probe(struct sc_db *db, const char *sql, bool *ret) {
    struct sc_pg *pg = (struct sc_pg *)db;
    SC_TRY(sc_pg_enter(pg));
    struct sc_error *e = sc_pg_run(pg, "look for the table", sql, NULL, 0);
    *ret = !e;
    if (e && !sc_pg_has_state(pg, "42P01")) /* undefined_table, also for a missing schema */
        return e;
    sc_error_free(e);
    return sc_pg_leave(pg);
}

/* ---- connecting ---- */

static void ignore_notice(void *arg, const char *message) {
    (void)arg;
    (void)message;
}

static struct sc_error *connect_to(struct sc_pg *pg, const struct sc_db_host *host, const char *options) {
    struct sc_pg_settings s = pg->settings;
    const sc_ms deadline = sc_db_deadline(s.connect_timeout_ms);
    s.values[0] = host->name;
    s.values[1] = SC_F("%u", host->port ? host->port : DEFAULT_PORT);
    s.values[2] = options;
    pg->fn.PQfinish(pg->conn);
    SC_TRY_ALLOC(pg->conn = pg->fn.PQconnectStartParams(s.keywords, s.values, 0));
    pg->fn.PQsetNoticeProcessor(pg->conn, ignore_notice, NULL);
    PostgresPollingStatusType status =
        pg->fn.PQstatus(pg->conn) == CONNECTION_BAD ? PGRES_POLLING_FAILED : PGRES_POLLING_WRITING;
    for (; status != PGRES_POLLING_OK && status != PGRES_POLLING_FAILED; status = pg->fn.PQconnectPoll(pg->conn)) {
        const short events = status == PGRES_POLLING_READING ? POLLIN : POLLOUT;
        struct sc_error *e = sc_db_wait(&pg->db, pg->fn.PQsocket(pg->conn), events, deadline, NULL);
        if (e && e->cls == SC_E_JDBC) {
            sc_error_free(e);
            e = sc_db_connection_error(&pg->db, "it timed out; check the host and port, or increase connectTimeout");
        }
        SC_TRY(e);
    }
    if (status == PGRES_POLLING_FAILED || pg->fn.PQsetnonblocking(pg->conn, 1))
        return sc_db_connection_error(&pg->db, pg->fn.PQerrorMessage(pg->conn));
    return NULL;
}

/* A pooler may refuse the startup parameter options. Each transaction then sets what it would. */
static struct sc_error *connect_to_server_or_pooler(struct sc_pg *pg, const struct sc_db_host *host) {
    struct sc_error *e = connect_to(pg, host, pg->settings.options);
    const char *reason = e && e->cls == SC_E_JDBC_CONNECTION ? pg->fn.PQerrorMessage(pg->conn) : "";
    if (!(pg->is_pooled = strcasestr(reason, "unsupported startup parameter") && strstr(reason, "options")))
        return e;
    sc_error_free(e);
    return connect_to(pg, host, "");
}

/* libpq would try the hosts itself, but without a timeout for each. */
static struct sc_error *connect_db(struct sc_db *db) {
    struct sc_pg *pg = (struct sc_pg *)db;
    SC_TRY(sc_pg_translate(&pg->mem, db->address, &pg->settings));
    SC_TRY(load(&pg->fn));
    struct sc_error *e = connect_to_server_or_pooler(pg, &db->address->hosts[0]);
    for (uint32_t i = 1; i < db->address->n_hosts && e && e->cls == SC_E_JDBC_CONNECTION; i++) {
        sc_error_free(e);
        e = connect_to_server_or_pooler(pg, &db->address->hosts[i]);
    }
    return e ? e : sc_pg_start_session(pg);
}

/* ---- closing ---- */

struct cancel_request {
    struct sc_libpq fn;
    PGcancel *cancel;
};

static void *send_cancel(void *arg) {
    struct cancel_request *r = arg;
    char ignored[256];
    (void)r->fn.PQcancel(r->cancel, ignored, sizeof ignored);
    r->fn.PQfreeCancel(r->cancel);
    free(r);
    return NULL;
}

/* The server notices a closed connection only when it next sends. PQcancel has no timeout, hence the thread. */
static void cancel_statement(struct sc_pg *pg) {
    struct cancel_request *r = malloc(sizeof *r);
    struct timespec until;
    pthread_t thread;
    if (!r)
        return;
    *r = (struct cancel_request){pg->fn, pg->fn.PQgetCancel(pg->conn)};
    if (!r->cancel || pthread_create(&thread, NULL, send_cancel, r)) {
        pg->fn.PQfreeCancel(r->cancel);
        free(r);
        return;
    }
    (void)clock_gettime(CLOCK_REALTIME, &until);
    until.tv_sec += CANCEL_WAIT_S;
    if (pthread_timedjoin_np(thread, NULL, &until))
        (void)pthread_detach(thread);
}

static void close_db(struct sc_db *db) {
    struct sc_pg *pg = (struct sc_pg *)db;
    if (pg->conn) {
        if (pg->fn.PQtransactionStatus(pg->conn) == PQTRANS_ACTIVE)
            cancel_statement(pg);
        pg->fn.PQfreemem(pg->message);
        pg->fn.PQclear(pg->result);
        pg->fn.PQfinish(pg->conn);
    }
    sc_buf_free(&pg->sql);
    sc_buf_free(&pg->rows);
    sc_arena_free(&pg->row_mem);
    sc_arena_free(&pg->mem);
}

static const char *const subprotocols[] = {"postgresql", NULL};
static const char *const variables[] = {"PGSSLMODE",     "PGREQUIRESSL", "PGGSSENCMODE",         "PGCHANNELBINDING",
                                        "PGREQUIREAUTH", "PGOPTIONS",    "PGTARGETSESSIONATTRS", NULL};

const struct sc_db_backend sc_db_postgres = {
    .name = "postgres",
    .subprotocols = subprotocols,
    .protections = SC_PROTECTS_POSTGRESQL,
    .variables = variables,
    .size = sizeof(struct sc_pg),
    .has_property = sc_pg_has_property,
    .put_literal = sc_pg_put_literal,
    .connect = connect_db,
    .close = close_db,
    .execute = execute,
    .update = update,
    .initialize = sc_pg_initialize,
    .describe = sc_pg_describe,
    .probe = probe,
    .query = sc_pg_query,
    .fetch = sc_pg_fetch,
    .begin = sc_pg_begin,
    .commit = sc_pg_commit,
    .check_insert = sc_pg_check_insert,
    .begin_insert = sc_pg_begin_insert,
    .insert = sc_pg_insert,
    .end_insert = sc_pg_end_insert,
};

/* A connection through the JDBC driver of a JAR, in the driver's JVM (contrib/java/sparkc/connector/Database.java). */
#include "base/uuid.h"
#include "hosted.h"
#include "net/database/database.h"

struct jar_db {
    struct sc_db db; /* first */
    struct sc_run *x;
    struct sc_str connection; /* the fields of each call */
    struct sc_str rest;       /* of the last reply */
    uint32_t n_columns;
};

/* Frees `fields`. */
static struct sc_error *call(struct sc_db *db, const char *method, struct sc_buf *fields) {
    struct jar_db *j = (struct jar_db *)db;
    sc_put_bytes(fields, j->connection.p, j->connection.n);
    sc_record_put(fields, "method", sc_str_c(method));
    if (!strcmp(method, "close"))
        return sc_source_clean_up(j->x, SC_SOURCE_DATABASE, SC_STR("jdbc"), fields);
    return sc_source_call(j->x, SC_SOURCE_DATABASE, SC_STR("jdbc"), fields, &j->rest);
}

static struct sc_error *run(struct sc_db *db, const char *method, const struct sc_db_query *q) {
    struct sc_buf fields = {0}, sql = {0};
    size_t done = 0;
    for (uint32_t i = 0; i < q->n_parameters; done = q->parameters[i++].at) {
        sc_put_bytes(&sql, q->sql.p + done, q->parameters[i].at - done);
        sc_put_u8(&sql, '?');
        sc_record_put(&fields, "parameter", q->parameters[i].value.s);
    }
    sc_put_bytes(&sql, q->sql.p + done, q->sql.n - done);
    sc_record_move(&fields, "sql", &sql);
    return call(db, method, &fields);
}

static struct sc_error *update(struct sc_db *db, const struct sc_db_query *q) {
    return run(db, "execute", q);
}

static struct sc_error *execute(struct sc_db *db, const char *sql) {
    return update(db, &(struct sc_db_query){sc_str_c(sql)});
}

static struct sc_error *query(struct sc_db *db, const struct sc_db_query *q) {
    ((struct jar_db *)db)->n_columns = q->n_types;
    return update(db, q);
}

static struct sc_error *fetch(struct sc_db *db, struct sc_db_value *row, bool *ret_has_row) {
    struct jar_db *j = (struct jar_db *)db;
    struct sc_str cells, key;
    *ret_has_row = sc_record_find(&j->rest, "row", &cells);
    for (uint32_t i = 0; *ret_has_row && i < j->n_columns; i++) {
        row[i] = (struct sc_db_value){0};
        row[i].is_null = !sc_record_next(&cells, &key, &row[i].s) || sc_str_eqc(key, "null");
    }
    return NULL;
}

static struct sc_error *describe(struct sc_db *db, const char *sql, struct sc_arena *a, struct sc_db_column **ret,
                                 uint32_t *ret_n) {
    SC_VEC(struct sc_db_column) columns = {0};
    SC_TRY(execute(db, sql));
    for (struct sc_str name; sc_record_find(&((struct jar_db *)db)->rest, "column", &name);) {
        const struct sc_db_column column = {sc_arena_str(a, name).p, "", SC_SQL_VARCHAR};
        SC_TRY_ALLOC(column.name ? sc_vec_push(a, &columns, column) : NULL);
    }
    *ret = columns.v;
    *ret_n = (uint32_t)columns.n;
    return NULL;
}

static struct sc_error *probe(struct sc_db *db, const char *sql, bool *ret) {
    SC_TRY(run(db, "probe", &(struct sc_db_query){sc_str_c(sql)}));
    *ret = !sc_record_number(((struct jar_db *)db)->rest, "has failed");
    return NULL;
}

static struct sc_error *begin(struct sc_db *db, enum sc_db_isolation isolation SC_UNUSED) {
    return call(db, "begin", &(struct sc_buf){0});
}

static struct sc_error *commit(struct sc_db *db) {
    return call(db, "commit", &(struct sc_buf){0});
}

static void close_connection(struct sc_db *db) {
    if (((struct jar_db *)db)->rest.p)
        sc_error_free(call(db, "close", &(struct sc_buf){0}));
}

static struct sc_error *open_connection(struct jar_db *j, const struct sc_option *options, uint32_t n) {
    char id[37];
    SC_TRY(sc_uuid_new(id));
    SC_TRY(sc_source_define(j->x, SC_STR("jdbc"), options, n, &j->connection));
    SC_TRY(sc_record_append(j->x->a, &j->connection, "connection", sc_str_c(id)));
    j->rest = SC_STR(""); /* it may be open although the reply is lost */
    return call(&j->db, "connect", &(struct sc_buf){0});
}

/* A job that names a driver's JAR beside an installed ODBC driver keeps that one, and needs no Java. */
struct sc_error *sc_connector_serves_url(const struct sc_session *s, struct sc_str url, bool *ret) {
    const struct sc_str client = sc_str_c(sc_conf_str(&s->conf, SC_K_JDBC_CLIENT));
    const bool is_auto = sc_str_ieqc(client, "auto"), is_native = sc_str_ieqc(client, "native");
    if (!is_auto && !is_native && !sc_str_ieqc(client, "jar"))
        return SC_ERR(CONFIG_INVALID, {"confValue", client.p}, {"confName", sc_conf_info(SC_K_JDBC_CLIENT)->key},
                      {"source", "configuration"}, {"reason", "expected auto, native or jar"});
    *ret = url.n && !is_native;
    if (*ret && is_auto) /* Derby is among Spark's own jars */
        *ret = sc_str_starts(url, SC_STR("jdbc:derby:")) || (sc_connector_has_jars(s, true) && !sc_db_has_client(url));
    return NULL;
}

struct sc_error *sc_connector_connect(struct sc_run *x, const struct sc_option *options, uint32_t n,
                                      struct sc_db **ret) {
    static const struct sc_db_backend backend = {.name = "jar",
                                                 .size = sizeof(struct jar_db),
                                                 .close = close_connection,
                                                 .execute = execute,
                                                 .update = update,
                                                 .describe = describe,
                                                 .probe = probe,
                                                 .query = query,
                                                 .fetch = fetch,
                                                 .begin = begin,
                                                 .commit = commit};
    struct jar_db *j = malloc(sizeof *j);
    SC_TRY_ALLOC(j);
    *j = (struct jar_db){{&backend}, x};
    struct sc_error *e = open_connection(j, options, n);
    if (e)
        sc_db_close(&j->db);
    *ret = e ? NULL : &j->db;
    return e;
}

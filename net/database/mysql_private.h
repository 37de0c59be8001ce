/* The backend for MySQL and MariaDB. It uses the non-blocking calls of libmariadb, so that every wait is ours, and
 * prepared statements, whose rows arrive one by one in the binary protocol. Values are those of MySQL's Connector/J. */
#ifndef SC_DATABASE_MYSQL_PRIVATE_H
#define SC_DATABASE_MYSQL_PRIVATE_H

#if __has_include(<mariadb/mysql.h>)
#include <mariadb/mysql.h>
#else
#include <mysql/mysql.h>
#endif

#include "convert.h"

struct sc_mariadb {
#define SC_FN(name) __typeof__(name) *(name);
#include "net/lazy/mariadb.def"
#undef SC_FN
};

enum sc_mysql_tls { SC_MYSQL_TLS_DISABLED, SC_MYSQL_TLS_PREFERRED, SC_MYSQL_TLS_REQUIRED, SC_MYSQL_TLS_VERIFIED };
enum sc_mysql_zero_dates { SC_MYSQL_ZERO_FAILS, SC_MYSQL_ZERO_IS_NULL, SC_MYSQL_ZERO_ROUNDS };

/* The strings are borrowed from the address, and NULL if absent. */
struct sc_mysql_settings {
    const char *user, *password, *session_variables;
    enum sc_mysql_tls tls;
    const char *ca_file, *certificate_file, *key_file, *tls_versions;
    sc_ms connect_timeout_ms, socket_timeout_ms; /* 0: none */
    enum sc_mysql_zero_dates zero_dates;
    bool tinyint1_is_bit, year_is_date, has_exact_floats, is_strict, compresses, allows_multiple_statements;
    bool creates_database, forbids_key_retrieval, fails_over_read_only;
};

/* The storage of a value that MYSQL_BIND points to. */
union sc_mysql_scalar {
    int64_t i;
    float single;
    double f;
    MYSQL_TIME time;
};

struct sc_mysql_column {
    const MYSQL_FIELD *field;
    union sc_mysql_scalar scalar;
    struct sc_buf text, converted;
    unsigned long length;
    my_bool is_null;
};

struct sc_mysql {
    struct sc_db db;
    struct sc_mariadb fn;
    struct sc_mysql_settings settings;
    const struct sc_db_host *host;
    MYSQL *handle;
    bool has_greeting; /* the server's first packet has been looked at */
    bool is_read_only; /* since the host is not the first */

    sc_ms timeout_ms, deadline;    /* of the current call; the deadline is 0 until it first waits */
    struct sc_error *interruption; /* why the current call was abandoned */
    bool is_abandoned;             /* the socket has been shut down */
    bool is_running;               /* the server has a statement that it has not finished */

    MYSQL_STMT *statement;
    struct sc_arena mem; /* of the current query or insert */
    MYSQL_BIND *binds;

    const struct sc_db_query *query;
    MYSQL_RES *metadata;
    struct sc_mysql_column *columns;
    uint32_t n_columns;

    const struct sc_db_insert *insert;
    struct sc_arena batch; /* the values of the buffered rows */
    size_t batch_bytes;
    uint32_t n_rows, rows_max, n_prepared_rows;
};

/* ---- mysql_settings.c ---- */

bool sc_mysql_has_property(const char *name);
const char *sc_mysql_time_zone(const struct sc_db_address *address);
struct sc_error *sc_mysql_read_settings(const struct sc_db *db, struct sc_mysql_settings *ret);

/* ---- mysql.c ---- */

/* Waits for what a suspended call requires, and returns what to resume it with. */
int sc_mysql_wait(struct sc_mysql *m, int status);

/* Runs a call to its end. sc_mysql_check must follow. */
#define SC_MYSQL_CALL(m, function, result, handle, ...)                                                        \
    for (int status_ = ((m)->deadline = 0, (m)->fn.function##_start(result, handle, ##__VA_ARGS__)); status_;) \
    status_ = (m)->fn.function##_cont(result, handle, sc_mysql_wait(m, status_))

/* The error of the last call: its interruption, or else the library's if it `has_failed`. */
struct sc_error *sc_mysql_check(struct sc_mysql *m, bool has_failed, const char *action);
/* Replaces m->statement. */
struct sc_error *sc_mysql_prepare(struct sc_mysql *m, struct sc_str sql, uint32_t n_parameters, const char *action);
/* Leaves m->is_running set. `parameters` is NULL if there are none. */
struct sc_error *sc_mysql_execute_prepared(struct sc_mysql *m, MYSQL_BIND *parameters, const char *action);
/* Releases the current query or insert, which has ended. */
struct sc_error *sc_mysql_finish(struct sc_mysql *m);

/* ---- mysql_read.c ---- */

struct sc_error *sc_mysql_describe(struct sc_db *db, const char *sql, struct sc_arena *a, struct sc_db_column **ret,
                                   uint32_t *ret_n);
struct sc_error *sc_mysql_query(struct sc_db *db, const struct sc_db_query *q);
struct sc_error *sc_mysql_update(struct sc_db *db, const struct sc_db_query *q);
struct sc_error *sc_mysql_fetch(struct sc_db *db, struct sc_db_value *row, bool *ret_has_row);

/* ---- mysql_write.c ---- */

/* Copies the value to `a`. `name` is for errors. */
struct sc_error *sc_mysql_bind(struct sc_mysql *m, struct sc_arena *a, const char *name, struct sc_db_type type,
                               const struct sc_db_value *value, MYSQL_BIND *ret);
struct sc_error *sc_mysql_check_insert(struct sc_db *db, const struct sc_db_insert *insert);
struct sc_error *sc_mysql_begin_insert(struct sc_db *db, const struct sc_db_insert *insert);
struct sc_error *sc_mysql_insert(struct sc_db *db, const struct sc_db_value *row);
struct sc_error *sc_mysql_end_insert(struct sc_db *db);

#endif

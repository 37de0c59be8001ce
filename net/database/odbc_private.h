/* The backend for databases with an ODBC driver, through unixODBC.
 *
 * ODBC's calls block. A watchdog thread for each connection calls SQLCancel while one of them is overdue or cancelled.
 */
#ifndef SC_DATABASE_ODBC_PRIVATE_H
#define SC_DATABASE_ODBC_PRIVATE_H

#include <pthread.h>
#include <sql.h>
#include <sqlext.h>

#include "base/charset.h"
#include "convert.h"

struct sc_unixodbc {
#define SC_FN(name) __typeof__(name) *(name);
#include "net/lazy/odbc.def"
#undef SC_FN
};

struct sc_odbc_column {
    struct sc_buf bytes; /* reading: the value. Writing: the buffered values, each after its length */
    struct sc_buf value; /* writing: that of the current row */
    size_t width;        /* writing: bytes of the longest buffered value */
};

struct sc_odbc {
    struct sc_db db;
    struct sc_unixodbc fn;
    struct sc_arena mem;
    struct sc_db_address redacting; /* db.address, with the URL's password among its properties */
    bool is_sqlite, is_oracle, is_connected, is_in_transaction;
    SQLHENV environment;
    SQLHDBC connection;
    SQLHSTMT statement, cancelled; /* the second is what SQLCancel gets */

    pthread_t watchdog;
    bool has_watchdog;
    pthread_mutex_t lock; /* of the next three; held during SQLCancel, so that it cannot hit a later call */
    pthread_cond_t closing;
    bool is_closing;
    sc_ms deadline; /* of the current call; 0: there is none */

    const struct sc_db_query *query;
    const struct sc_db_insert *insert;
    struct sc_odbc_column *columns;
    uint32_t n_columns, n_rows, rows_max;
    struct sc_buf scratch;
    struct sc_charset to_wide, from_wide;
};

/* ---- odbc.c ---- */

void sc_odbc_enter(struct sc_odbc *o);
/* The error of a call on o->statement, if it has failed. SQL_NO_DATA is not a failure. */
struct sc_error *sc_odbc_check(struct sc_odbc *o, SQLRETURN status, const char *action);
/* The same after sc_odbc_enter; a call that was overdue or cancelled fails whatever it has returned. */
struct sc_error *sc_odbc_leave(struct sc_odbc *o, SQLRETURN status, const char *action);
/* Runs a call on o->statement that may wait, and is its error. */
#define SC_ODBC_WATCH(o, call, action) sc_odbc_leave(o, (sc_odbc_enter(o), (call)), action)

/* Whether the last call on o->statement has reported this SQLSTATE. */
bool sc_odbc_has_state(const struct sc_odbc *o, const char *sqlstate);
/* Ends the current query or insert, and provides the buffers of the next. */
struct sc_error *sc_odbc_reset(struct sc_odbc *o, uint32_t n_columns);
/* Every statement ends with a NUL: PostgreSQL's driver looks for one even if it is given the length. */
struct sc_error *sc_odbc_run(struct sc_odbc *o, const char *sql, const char *action);

/* ---- odbc_read.c ---- */

struct sc_error *sc_odbc_describe(struct sc_db *db, const char *sql, struct sc_arena *a, struct sc_db_column **ret,
                                  uint32_t *ret_n);
struct sc_error *sc_odbc_query(struct sc_db *db, const struct sc_db_query *q);
struct sc_error *sc_odbc_update(struct sc_db *db, const struct sc_db_query *q);
struct sc_error *sc_odbc_fetch(struct sc_db *db, struct sc_db_value *row, bool *ret_has_row);

/* ---- odbc_write.c ---- */

struct sc_error *sc_odbc_check_insert(struct sc_db *db, const struct sc_db_insert *insert);
struct sc_error *sc_odbc_begin_insert(struct sc_db *db, const struct sc_db_insert *insert);
struct sc_error *sc_odbc_insert(struct sc_db *db, const struct sc_db_value *row);
struct sc_error *sc_odbc_end_insert(struct sc_db *db);

/* ODBC's prototypes have no const. */
static inline SQLCHAR *sc_odbc_text(const void *text) {
    return (SQLCHAR *)(uintptr_t)text;
}

static inline SQLPOINTER sc_odbc_number(uintptr_t number) {
    return (SQLPOINTER)number;
}

#endif

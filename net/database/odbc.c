/* ODBC: connections, cancellation and statements. */
#include <time.h>

#include "base/lazy.h"
#include "net/loop/loop.h"
#include "odbc_private.h"
#include "odbc_url.h"
#include "sonames.h"

#define LOGIN_TIMEOUT_S 30
#define REQUEST_TIMEOUT_S 600 /* of what SQLCancel cannot end, such as a commit */
#define WATCH_INTERVAL_NS 50000000
#define DIAGNOSTICS_MAX 64
#define SQL_SERVER_ACCESS_TOKEN 1256

struct diagnostic {
    SQLCHAR state[SQL_SQLSTATE_SIZE + 1], message[1024];
};

static struct sc_error *load(struct sc_unixodbc *ret) {
    static const char *const names[] = {
#define SC_FN(name) #name,
#include "net/lazy/odbc.def"
#undef SC_FN
    };
    struct sc_error *e = sc_lazy_load(SC_SONAME_ODBC, names, SC_COUNTOF(names), ret);
    return e ? sc_error_because(SC_ERR(UNSUPPORTED_FEATURE, {"feature", "this database without unixODBC; install it"}),
                                e)
             : NULL;
}

/* ---- errors ---- */

static bool read_diagnostic(const struct sc_odbc *o, SQLSMALLINT type, SQLHANDLE handle, SQLSMALLINT number,
                            struct diagnostic *ret) {
    SQLINTEGER code;
    SQLSMALLINT length;
    *ret = (struct diagnostic){"", "the ODBC driver reports no reason"};
    return SQL_SUCCEEDED(
        o->fn.SQLGetDiagRec(type, handle, number, ret->state, &code, ret->message, sizeof ret->message - 1, &length));
}

static struct sc_error *failure(const struct sc_odbc *o, SQLSMALLINT type, SQLHANDLE handle, const char *action) {
    struct diagnostic d;
    read_diagnostic(o, type, handle, 1, &d);
    if (!o->is_connected)
        return sc_db_connection_error(&o->db, (const char *)d.message);
    return sc_db_error(&o->db, action, (const char *)d.state, (const char *)d.message);
}

static struct sc_error *check_connection(const struct sc_odbc *o, SQLRETURN status, const char *action) {
    return SQL_SUCCEEDED(status) ? NULL : failure(o, SQL_HANDLE_DBC, o->connection, action);
}

struct sc_error *sc_odbc_check(struct sc_odbc *o, SQLRETURN status, const char *action) {
    return SQL_SUCCEEDED(status) || status == SQL_NO_DATA ? NULL : failure(o, SQL_HANDLE_STMT, o->statement, action);
}

bool sc_odbc_has_state(const struct sc_odbc *o, const char *sqlstate) {
    struct diagnostic d;
    for (SQLSMALLINT i = 1; i <= DIAGNOSTICS_MAX && read_diagnostic(o, SQL_HANDLE_STMT, o->statement, i, &d); i++)
        if (!strcmp((const char *)d.state, sqlstate))
            return true;
    return false;
}

/* ---- the watchdog ---- */

static void *watch(void *self) {
    struct sc_odbc *o = self;
    pthread_mutex_lock(&o->lock);
    while (!o->is_closing) {
        struct timespec until;
        if (o->deadline && (sc_cancelled(o->db.options.cancel) || sc_now(sc_system_clock()) >= o->deadline))
            o->fn.SQLCancel(o->cancelled);
        clock_gettime(CLOCK_MONOTONIC, &until);
        until.tv_sec += (until.tv_nsec + WATCH_INTERVAL_NS) / 1000000000;
        until.tv_nsec = (until.tv_nsec + WATCH_INTERVAL_NS) % 1000000000;
        pthread_cond_clockwait(&o->closing, &o->lock, CLOCK_MONOTONIC, &until);
    }
    pthread_mutex_unlock(&o->lock);
    return NULL;
}

void sc_odbc_enter(struct sc_odbc *o) {
    pthread_mutex_lock(&o->lock);
    o->deadline = sc_db_deadline(o->db.options.timeout_ms);
    pthread_mutex_unlock(&o->lock);
}

struct sc_error *sc_odbc_leave(struct sc_odbc *o, SQLRETURN status, const char *action) {
    pthread_mutex_lock(&o->lock);
    const sc_ms deadline = o->deadline;
    o->deadline = 0;
    pthread_mutex_unlock(&o->lock);
    SC_TRY(sc_db_check(&o->db, deadline));
    return sc_odbc_check(o, status, action);
}

/* ---- statements ---- */

static void release_columns(struct sc_odbc *o) {
    for (uint32_t i = 0; i < o->n_columns; i++) {
        sc_buf_free(&o->columns[i].bytes);
        sc_buf_free(&o->columns[i].value);
    }
    free(o->columns);
    sc_buf_free(&o->scratch);
    o->columns = NULL;
    o->n_columns = o->n_rows = 0;
}

struct sc_error *sc_odbc_reset(struct sc_odbc *o, uint32_t n_columns) {
    SC_TRY(SC_ODBC_WATCH(o, o->fn.SQLFreeStmt(o->statement, SQL_CLOSE), "close a statement"));
    release_columns(o);
    if (n_columns)
        SC_TRY_ALLOC(o->columns = calloc(n_columns, sizeof *o->columns));
    o->n_columns = n_columns;
    return NULL;
}

struct sc_error *sc_odbc_run(struct sc_odbc *o, const char *sql, const char *action) {
    if (strlen(sql) > INT32_MAX)
        return sc_db_error(&o->db, action, NULL, "the statement is longer than 2 GiB");
    return SC_ODBC_WATCH(o, o->fn.SQLExecDirect(o->statement, sc_odbc_text(sql), SQL_NTS), action);
}

static struct sc_error *execute(struct sc_db *db, const char *sql) {
    struct sc_odbc *o = (struct sc_odbc *)db;
    SC_TRY(sc_odbc_reset(o, 0));
    SC_TRY(sc_odbc_run(o, sql, "run a statement"));
    for (SQLRETURN status = SQL_SUCCESS; status != SQL_NO_DATA;)
        SC_TRY(SC_ODBC_WATCH(o, status = o->fn.SQLMoreResults(o->statement), "run a statement"));
    return sc_odbc_reset(o, 0);
}

static struct sc_error *probe(struct sc_db *db, const char *sql, bool *ret) {
    static const char *const missing[] = {"42S02", "42P01", "42704", "3F000"};
    struct sc_odbc *o = (struct sc_odbc *)db;
    struct sc_error *e = execute(db, sql);
    const char *message = e ? sc_error_param(e, SC_STR("message")) : NULL;
    bool is_missing = o->is_sqlite && message && strstr(message, "no such table"); /* its SQLSTATE is always HY000 */
    for (size_t i = 0; e && !is_missing && i < SC_COUNTOF(missing); i++)
        is_missing = sc_odbc_has_state(o, missing[i]);
    *ret = !e;
    if (!is_missing)
        return e;
    sc_error_free(e);
    return NULL;
}

static struct sc_error *set_attribute(struct sc_odbc *o, SQLINTEGER attribute, uintptr_t value, const char *action) {
    return check_connection(o, o->fn.SQLSetConnectAttr(o->connection, attribute, sc_odbc_number(value), 0), action);
}

/* Takes the next stricter level if the database lacks this one. */
static struct sc_error *begin(struct sc_db *db, enum sc_db_isolation isolation) {
    static const SQLUINTEGER levels[] = {[SC_DB_READ_UNCOMMITTED] = SQL_TXN_READ_UNCOMMITTED,
                                         [SC_DB_READ_COMMITTED] = SQL_TXN_READ_COMMITTED,
                                         [SC_DB_REPEATABLE_READ] = SQL_TXN_REPEATABLE_READ,
                                         [SC_DB_SERIALIZABLE] = SQL_TXN_SERIALIZABLE};
    struct sc_odbc *o = (struct sc_odbc *)db;
    const char *const action = "begin a transaction";
    SQLUINTEGER offered = 0;
    size_t level = isolation;
    SC_TRY(check_connection(
        o, o->fn.SQLGetInfo(o->connection, SQL_TXN_ISOLATION_OPTION, &offered, sizeof offered, NULL), action));
    while (level < SC_COUNTOF(levels) && !(offered & levels[level]))
        level++;
    if (level == SC_COUNTOF(levels))
        return sc_db_error(db, action, NULL, "the database lacks this isolationLevel; specify a lower one, or NONE");
    SC_TRY(set_attribute(o, SQL_ATTR_TXN_ISOLATION, levels[level], action));
    o->is_in_transaction = true;
    return set_attribute(o, SQL_ATTR_AUTOCOMMIT, SQL_AUTOCOMMIT_OFF, action);
}

static struct sc_error *commit(struct sc_db *db) {
    struct sc_odbc *o = (struct sc_odbc *)db;
    SC_TRY(check_connection(o, o->fn.SQLEndTran(SQL_HANDLE_DBC, o->connection, SQL_COMMIT), "commit"));
    o->is_in_transaction = false;
    return set_attribute(o, SQL_ATTR_AUTOCOMMIT, SQL_AUTOCOMMIT_ON, "end a transaction");
}

/* ---- connections ---- */

/* Of several versions, takes the newest. *ret is NULL if there is none. */
static struct sc_error *find_driver(struct sc_odbc *o, const struct sc_odbc_target *target, const char **ret) {
    char name[256] = "";
    SQLCHAR attributes[1024];
    SQLSMALLINT name_length, attributes_length;
    *ret = NULL;
    for (SQLUSMALLINT direction = SQL_FETCH_FIRST;
         SQL_SUCCEEDED(o->fn.SQLDrivers(o->environment, direction, (SQLCHAR *)name, sizeof name, &name_length,
                                        attributes, sizeof attributes, &attributes_length));
         direction = SQL_FETCH_NEXT)
        if (strcasestr(name, target->driver) && !strchr(name, '}') && (!*ret || strverscmp(name, *ret) > 0))
            SC_TRY_ALLOC(*ret = sc_arena_strdup(&o->mem, name));
    return NULL;
}

static bool open_environment(struct sc_odbc *o) {
    return SQL_SUCCEEDED(o->fn.SQLAllocHandle(SQL_HANDLE_ENV, SQL_NULL_HANDLE, &o->environment)) &&
           SQL_SUCCEEDED(o->fn.SQLSetEnvAttr(o->environment, SQL_ATTR_ODBC_VERSION, sc_odbc_number(SQL_OV_ODBC3), 0));
}

static bool is_installed(const char *subprotocol) {
    struct sc_odbc o = {0};
    struct sc_odbc_target target;
    const char *driver = NULL;
    if (!sc_odbc_find_product(subprotocol, &target))
        return false;
    if (!target.driver) /* the URL is for ODBC itself */
        return true;
    struct sc_error *e = load(&o.fn);
    if (!e && open_environment(&o))
        e = find_driver(&o, &target, &driver);
    if (o.environment)
        o.fn.SQLFreeHandle(SQL_HANDLE_ENV, o.environment);
    sc_error_free(e);
    sc_arena_free(&o.mem);
    return driver != NULL;
}

/* sc_db_error hides the passwords among the properties. The path of an SQLite file is not secret. */
static struct sc_error *prepare_messages(struct sc_odbc *o, const char *password) {
    const struct sc_db_address *address = o->db.address;
    struct sc_db_property *all = SC_NEW_N(&o->mem, struct sc_db_property, (size_t)address->n_properties + 1);
    SC_TRY_ALLOC(all);
    for (uint32_t i = 0; i < address->n_properties; i++)
        all[i] = address->properties[i];
    all[address->n_properties] = (struct sc_db_property){"password", password ? password : ""};
    o->redacting = *address;
    o->redacting.properties = all;
    o->redacting.n_properties++;
    o->db.address = &o->redacting;
    if (!strcmp(address->subprotocol, "sqlite"))
        SC_TRY_ALLOC(o->redacting.shown =
                         sc_arena_printf(&o->mem, "jdbc:sqlite:%.*s", (int)strcspn(address->rest, "?"), address->rest));
    return NULL;
}

/* Microsoft's driver takes a length of 4 bytes, then the token in UTF-16. */
static struct sc_error *set_access_token(struct sc_odbc *o, const char *token) {
    const uint32_t bytes = (uint32_t)(strlen(token) * sizeof(SQLWCHAR));
    unsigned char *value = sc_arena_zalloc(&o->mem, 1, sizeof bytes + bytes);
    SC_TRY_ALLOC(value);
    memcpy(value, &bytes, sizeof bytes);
    for (size_t i = 0; i < bytes / sizeof(SQLWCHAR); i++)
        value[sizeof bytes + i * sizeof(SQLWCHAR)] = (unsigned char)token[i];
    return check_connection(o, o->fn.SQLSetConnectAttr(o->connection, SQL_SERVER_ACCESS_TOKEN, value, SQL_IS_POINTER),
                            "connect");
}

static struct sc_error *log_in(struct sc_odbc *o, const struct sc_odbc_target *target) {
    const char *text = target->attributes, *driver;
    struct diagnostic d;
    if (!open_environment(o) || !SQL_SUCCEEDED(o->fn.SQLAllocHandle(SQL_HANDLE_DBC, o->environment, &o->connection)))
        return sc_db_connection_error(&o->db, "unixODBC cannot allocate a connection");
    if (target->driver) {
        SC_TRY(find_driver(o, target, &driver));
        if (!driver)
            return sc_db_connection_error(
                &o->db, SC_F("unixODBC has no driver with '%s' in its name. %s; or name the JDBC driver in --jars",
                             target->driver, target->remedy));
        SC_TRY_ALLOC(text = sc_arena_printf(&o->mem, "Driver={%s};%s", driver, text));
    }
    SC_TRY(set_attribute(o, SQL_ATTR_LOGIN_TIMEOUT, target->login_timeout_s ? target->login_timeout_s : LOGIN_TIMEOUT_S,
                         "connect"));
    if (target->access_token)
        SC_TRY(set_access_token(o, target->access_token));
    const SQLRETURN status =
        o->fn.SQLDriverConnect(o->connection, NULL, sc_odbc_text(text), SQL_NTS, NULL, 0, NULL, SQL_DRIVER_NOPROMPT);
    SC_TRY(check_connection(o, status, "connect"));
    o->is_connected = true;
    for (SQLSMALLINT i = 1; i <= DIAGNOSTICS_MAX && read_diagnostic(o, SQL_HANDLE_DBC, o->connection, i, &d); i++)
        if (!strcmp((const char *)d.state, "01S00")) /* the driver has ignored an attribute */
            return sc_db_connection_error(&o->db, (const char *)d.message);
    (void)o->fn.SQLSetConnectAttr(o->connection, SQL_ATTR_CONNECTION_TIMEOUT, sc_odbc_number(REQUEST_TIMEOUT_S), 0);
    return NULL;
}

/* With another quote than the database's, a column's name would be read as a string. */
static struct sc_error *identify(struct sc_odbc *o) {
    struct sc_db *db = &o->db;
    char quote[8] = "";
    SC_TRY(check_connection(o, o->fn.SQLGetInfo(o->connection, SQL_DBMS_NAME, db->product, sizeof db->product, NULL),
                            "connect"));
    SC_TRY(check_connection(o, o->fn.SQLGetInfo(o->connection, SQL_IDENTIFIER_QUOTE_CHAR, quote, sizeof quote, NULL),
                            "connect"));
    o->is_sqlite = !strcmp(db->product, "SQLite");
    o->is_oracle = !strcmp(db->product, "Oracle");
    db->quote = *quote;
    if (*quote != '"' && *quote != '`')
        return sc_db_connection_error(db,
                                      "the ODBC driver has no double quotes or backticks for identifiers; turn on its "
                                      "quoted identifiers");
    return NULL;
}

static struct sc_error *open_connection(struct sc_db *db) {
    struct sc_odbc *o = (struct sc_odbc *)db;
    struct sc_odbc_target target;
    o->lock = (pthread_mutex_t)PTHREAD_MUTEX_INITIALIZER;
    o->closing = (pthread_cond_t)PTHREAD_COND_INITIALIZER;
    SC_TRY(sc_odbc_translate(&o->mem, db->address, &target));
    SC_TRY(prepare_messages(o, target.access_token ? target.access_token : target.password));
    SC_TRY(load(&o->fn));
    _Static_assert(sizeof(SQLWCHAR) == 2 && __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "wide strings are UTF-16LE");
    if (!sc_charset_open(&o->to_wide, SC_STR("UTF-16LE"), SC_CHARSET_ENCODE) ||
        !sc_charset_open(&o->from_wide, SC_STR("UTF-16LE"), SC_CHARSET_DECODE))
        return sc_db_connection_error(db, "iconv cannot convert UTF-16; install glibc's gconv modules");
    SC_TRY(log_in(o, &target));
    SC_TRY(identify(o));
    if (target.socket_timeout_ms && (!db->options.timeout_ms || target.socket_timeout_ms < db->options.timeout_ms))
        db->options.timeout_ms = target.socket_timeout_ms;
    SC_TRY(check_connection(o, o->fn.SQLAllocHandle(SQL_HANDLE_STMT, o->connection, &o->statement), "connect"));
    /* SQLite's driver interrupts the whole connection, but also frees the given statement's result without a lock. */
    if (o->is_sqlite)
        SC_TRY(check_connection(o, o->fn.SQLAllocHandle(SQL_HANDLE_STMT, o->connection, &o->cancelled), "connect"));
    else
        o->cancelled = o->statement;
    o->has_watchdog = !pthread_create(&o->watchdog, NULL, watch, o);
    return o->has_watchdog ? NULL : sc_db_connection_error(db, "no thread can be started");
}

static void close_connection(struct sc_db *db) {
    struct sc_odbc *o = (struct sc_odbc *)db;
    if (o->has_watchdog) {
        pthread_mutex_lock(&o->lock);
        o->is_closing = true;
        pthread_cond_signal(&o->closing);
        pthread_mutex_unlock(&o->lock);
        pthread_join(o->watchdog, NULL);
        o->fn.SQLCancel(o->statement); /* or a driver may read the rest of a result */
    }
    if (o->cancelled && o->cancelled != o->statement)
        o->fn.SQLFreeHandle(SQL_HANDLE_STMT, o->cancelled);
    if (o->statement)
        o->fn.SQLFreeHandle(SQL_HANDLE_STMT, o->statement);
    if (o->is_in_transaction)
        o->fn.SQLEndTran(SQL_HANDLE_DBC, o->connection, SQL_ROLLBACK);
    if (o->is_connected)
        o->fn.SQLDisconnect(o->connection);
    if (o->connection)
        o->fn.SQLFreeHandle(SQL_HANDLE_DBC, o->connection);
    if (o->environment)
        o->fn.SQLFreeHandle(SQL_HANDLE_ENV, o->environment);
    release_columns(o);
    sc_charset_close(&o->to_wide);
    sc_charset_close(&o->from_wide);
    sc_arena_free(&o->mem);
}

const struct sc_db_backend sc_db_odbc = {
    .name = "odbc",
    .has_opaque_url = true,
    .size = sizeof(struct sc_odbc),
    .is_installed = is_installed,
    .put_literal = sc_db_put_literal,
    .connect = open_connection,
    .close = close_connection,
    .execute = execute,
    .update = sc_odbc_update,
    .describe = sc_odbc_describe,
    .probe = probe,
    .query = sc_odbc_query,
    .fetch = sc_odbc_fetch,
    .begin = begin,
    .commit = commit,
    .check_insert = sc_odbc_check_insert,
    .begin_insert = sc_odbc_begin_insert,
    .insert = sc_odbc_insert,
    .end_insert = sc_odbc_end_insert,
};

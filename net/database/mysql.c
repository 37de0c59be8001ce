/* MySQL and MariaDB: connections, waits and statements. */
#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>

#include "base/lazy.h"
#include "mysql_private.h"
#include "sonames.h"

#define KILL_TIMEOUT_MS 2000
#define BLOCKING_LIMIT_US 50000
#define CALL_STACK_BYTES ((size_t)512 << 10) /* name resolution and TLS run on it too */
#define BAD_DATABASE 1049
#define UNKNOWN_TABLE 1109
#define NO_SUCH_TABLE 1146
#define READ_ONLY_TRANSACTION 1792
#define IS_CLIENT_ERROR(code) ((code) / 1000 == 2 || (code) / 1000 == 5)
/* Without those that send the password itself, which only a verified server may get. */
#define HASHING_PLUGINS KEYLESS_PLUGINS ",caching_sha2_password,sha256_password"
#define KEYLESS_PLUGINS "mysql_native_password,client_ed25519,parsec" /* these ask for no public key */

/* The TLS handshake blocks even in a non-blocking call, in a callback that has no argument for the connection. */
static _Thread_local struct sc_mysql *connecting;

static struct sc_error *load(struct sc_mariadb *ret) {
    static const char *const names[] = {
#define SC_FN(name) #name,
#include "net/lazy/mariadb.def"
#undef SC_FN
    };
    struct sc_error *e = sc_lazy_load(SC_SONAME_MARIADB, names, SC_COUNTOF(names), ret);
    return e ? sc_error_because(SC_ERR(UNSUPPORTED_FEATURE, {"feature", "MySQL without libmariadb; install it"}), e)
             : NULL;
}

/* ---- waiting ---- */

static void kill_query(const struct sc_mysql *m);

/* After this, every call of the library ends at once. */
static void abandon(struct sc_mysql *m) {
    if (m->is_running)
        kill_query(m);
    m->is_running = false;
    m->is_abandoned = true;
    (void)shutdown(m->fn.mysql_get_socket(m->handle), SHUT_RDWR);
}

/* Returns the events that have occurred; 0 after an interruption. */
static short wait_for(struct sc_mysql *m, int fd, short events) {
    short ready = 0;
    if (m->is_abandoned)
        return 0;
    if (!m->deadline)
        m->deadline = sc_db_deadline(m->timeout_ms);
    const sc_ms deadline = SC_MIN(m->deadline, sc_db_deadline(m->settings.socket_timeout_ms));
    m->interruption = sc_db_wait(&m->db, fd, events, deadline, &ready);
    if (!m->interruption)
        return ready;
    abandon(m);
    return 0;
}

/* Once connected, libmariadb makes the socket blocking, and its TLS calls then never suspend. Until connect_to_host can
 * undo that, these timeouts return control. */
static void limit_blocking(int fd) {
    const struct timeval limit = {.tv_usec = BLOCKING_LIMIT_US};
    (void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
    (void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
}

/* The greeting has a header of 4 bytes, the protocol's number, the version with its NUL, 13 bytes, and the flags. */
static bool greeting_lacks_tls(int fd) {
    unsigned char p[256];
    const ssize_t n = recv(fd, p, sizeof p, MSG_PEEK | MSG_DONTWAIT);
    const unsigned char *end = n > 5 && p[4] == 10 ? memchr(p + 5, 0, (size_t)n - 5) : NULL;
    return end && end + 16 <= p + n && !((end[14] | end[15] << 8) & CLIENT_SSL);
}

static struct sc_error *no_tls(const struct sc_mysql *m) {
    return sc_db_connection_error(&m->db, "the connection properties require TLS, which the server does not offer");
}

/* Without TLS, the SHA-2 plugins encrypt the password with a key that they get from whoever answers. */
static bool forbid_key_retrieval(struct sc_mysql *m) {
#if MARIADB_PACKAGE_VERSION_ID >= 30300
    return !m->fn.mysql_optionsv(m->handle, MARIADB_OPT_RESTRICTED_AUTH, KEYLESS_PLUGINS);
#else
    (void)m;
    return false;
#endif
}

/* Unless it verifies, libmariadb logs in without TLS if the server has none. So this looks at the greeting first. */
static bool check_greeting(struct sc_mysql *m, int fd) {
    const struct sc_mysql_settings *s = &m->settings;
    const short ready = wait_for(m, fd, POLLIN);
    if (!ready || ready & (POLLERR | POLLHUP)) /* the library reports it, or tries the host's next address */
        return ready;
    m->has_greeting = true;
    if (s->tls != SC_MYSQL_TLS_DISABLED && !greeting_lacks_tls(fd))
        return true;
    if (s->tls >= SC_MYSQL_TLS_REQUIRED)
        m->interruption = no_tls(m);
    else if (s->forbids_key_retrieval && !forbid_key_retrieval(m))
        m->interruption =
            sc_db_connection_error(&m->db, "allowPublicKeyRetrieval=false requires TLS or libmariadb 3.3");
    if (m->interruption)
        abandon(m);
    return !m->interruption;
}

int sc_mysql_wait(struct sc_mysql *m, int status) {
    const short events = (short)((status & MYSQL_WAIT_READ ? POLLIN : 0) | (status & MYSQL_WAIT_WRITE ? POLLOUT : 0));
    const int fd = m->fn.mysql_get_socket(m->handle);
    if (connecting == m)
        limit_blocking(fd);
    if (!wait_for(m, fd, events) || (connecting == m && !m->has_greeting && !check_greeting(m, fd)))
        return MYSQL_WAIT_TIMEOUT;
    return status & (MYSQL_WAIT_READ | MYSQL_WAIT_WRITE);
}

static int wait_in_handshake(my_socket fd, my_bool is_read, int timeout_ms) {
    (void)timeout_ms;
    return connecting && wait_for(connecting, fd, is_read ? POLLIN : POLLOUT);
}

static struct sc_error *failure(const struct sc_mysql *m, const char *action, unsigned code, const char *sqlstate,
                                const char *message) {
    if (code == READ_ONLY_TRANSACTION && m->is_read_only)
        return sc_db_error(
            &m->db, action, NULL,
            SC_F("the first host is not available, and the connection to %.80s is read-only. If that host "
                 "accepts writes, set failOverReadOnly=false",
                 m->host->name));
    return sc_db_error(&m->db, action, IS_CLIENT_ERROR(code) ? NULL : sqlstate, message);
}

struct sc_error *sc_mysql_check(struct sc_mysql *m, bool has_failed, const char *action) {
    struct sc_error *e = m->interruption;
    m->interruption = NULL;
    if (e || !has_failed)
        return e;
    m->is_running = false;
    if (m->statement && m->fn.mysql_stmt_errno(m->statement))
        return failure(m, action, m->fn.mysql_stmt_errno(m->statement), m->fn.mysql_stmt_sqlstate(m->statement),
                       m->fn.mysql_stmt_error(m->statement));
    return failure(m, action, m->fn.mysql_errno(m->handle), m->fn.mysql_sqlstate(m->handle),
                   m->fn.mysql_error(m->handle));
}

/* ---- statements ---- */

static struct sc_error *run(struct sc_mysql *m, const char *sql, const char *action) {
    int failed = 0;
    m->is_running = true;
    SC_MYSQL_CALL(m, mysql_real_query, &failed, m->handle, sql, strlen(sql));
    while (!failed && !m->interruption) {
        MYSQL_RES *rows = m->fn.mysql_use_result(m->handle);
        for (int status = rows ? m->fn.mysql_free_result_start(rows) : 0; status;)
            status = m->fn.mysql_free_result_cont(rows, sc_mysql_wait(m, status));
        failed = m->fn.mysql_errno(m->handle) != 0;
        if (failed || m->interruption || !m->fn.mysql_more_results(m->handle))
            break;
        SC_MYSQL_CALL(m, mysql_next_result, &failed, m->handle);
    }
    m->is_running = false;
    return sc_mysql_check(m, failed, action);
}

static struct sc_error *close_statement(struct sc_mysql *m) {
    MYSQL_STMT *statement = m->statement;
    my_bool failed = false;
    m->statement = NULL;
    if (statement)
        SC_MYSQL_CALL(m, mysql_stmt_close, &failed, statement);
    return sc_mysql_check(m, failed, "close a statement");
}

struct sc_error *sc_mysql_prepare(struct sc_mysql *m, struct sc_str sql, uint32_t n_parameters, const char *action) {
    int failed = 0;
    SC_TRY(close_statement(m));
    SC_TRY_ALLOC(m->statement = m->fn.mysql_stmt_init(m->handle));
    m->is_running = true; /* it may wait for a table's lock */
    SC_MYSQL_CALL(m, mysql_stmt_prepare, &failed, m->statement, sql.p, sql.n);
    m->is_running = false;
    SC_TRY(sc_mysql_check(m, failed, action));
    if (m->fn.mysql_stmt_param_count(m->statement) != n_parameters)
        return sc_db_error(&m->db, action, "42000", "the statement has a question mark outside of quotes");
    return NULL;
}

struct sc_error *sc_mysql_execute_prepared(struct sc_mysql *m, MYSQL_BIND *parameters, const char *action) {
    int failed = parameters && m->fn.mysql_stmt_bind_param(m->statement, parameters);
    m->is_running = true;
    if (!failed)
        SC_MYSQL_CALL(m, mysql_stmt_execute, &failed, m->statement);
    return sc_mysql_check(m, failed, action);
}

static void release_buffers(struct sc_mysql *m) {
    if (m->metadata)
        m->fn.mysql_free_result(m->metadata);
    for (uint32_t i = 0; m->columns && i < m->n_columns; i++) {
        sc_buf_free(&m->columns[i].text);
        sc_buf_free(&m->columns[i].converted);
    }
    sc_arena_free(&m->mem);
    sc_arena_free(&m->batch);
    m->metadata = NULL;
    m->columns = NULL;
    m->n_columns = m->n_rows = m->n_prepared_rows = 0;
}

struct sc_error *sc_mysql_finish(struct sc_mysql *m) {
    m->is_running = false;
    release_buffers(m);
    return close_statement(m);
}

static struct sc_error *execute(struct sc_db *db, const char *sql) {
    struct sc_mysql *m = (struct sc_mysql *)db;
    SC_TRY(sc_mysql_finish(m));
    return run(m, sql, "run a statement");
}

static struct sc_error *probe(struct sc_db *db, const char *sql, bool *ret) {
    struct sc_mysql *m = (struct sc_mysql *)db;
    struct sc_error *e = execute(db, sql);
    const unsigned code = m->fn.mysql_errno(m->handle);
    *ret = !e;
    if (code != NO_SUCH_TABLE && code != UNKNOWN_TABLE && code != BAD_DATABASE)
        return e;
    sc_error_free(e);
    return NULL;
}

static struct sc_error *begin(struct sc_db *db, enum sc_db_isolation isolation) {
    static const char *const levels[] = {[SC_DB_READ_UNCOMMITTED] = "READ UNCOMMITTED",
                                         [SC_DB_READ_COMMITTED] = "READ COMMITTED",
                                         [SC_DB_REPEATABLE_READ] = "REPEATABLE READ",
                                         [SC_DB_SERIALIZABLE] = "SERIALIZABLE"};
    SC_TRY(execute(db, SC_F("SET TRANSACTION ISOLATION LEVEL %s", levels[isolation])));
    return run((struct sc_mysql *)db, "START TRANSACTION", "begin a transaction");
}

static struct sc_error *commit(struct sc_db *db) {
    return run((struct sc_mysql *)db, "COMMIT", "commit");
}

/* ---- connections ---- */

static bool set_options(struct sc_mysql *m) {
    const struct sc_mysql_settings *s = &m->settings;
    const unsigned tcp = MYSQL_PROTOCOL_TCP, off = 0;
    const size_t stack_bytes = CALL_STACK_BYTES;
    const my_bool encrypts = s->tls != SC_MYSQL_TLS_DISABLED, verifies = s->tls == SC_MYSQL_TLS_VERIFIED;
    const struct {
        enum mysql_option option;
        const void *value; /* NULL: the default */
    } options[] = {
        {MYSQL_OPT_NONBLOCK, &stack_bytes},
        {MYSQL_OPT_PROTOCOL, &tcp}, /* or localhost would mean a Unix socket */
        {MYSQL_OPT_LOCAL_INFILE, &off},
        {MYSQL_SET_CHARSET_NAME, "utf8mb4"},
        {MYSQL_OPT_COMPRESS, s->compresses ? "" : NULL},
        {MYSQL_OPT_SSL_VERIFY_SERVER_CERT, &verifies},
        {MYSQL_OPT_SSL_CA, verifies ? s->ca_file : NULL},
        {MYSQL_OPT_SSL_CERT, encrypts ? s->certificate_file : NULL},
        {MYSQL_OPT_SSL_KEY, encrypts ? s->key_file : NULL},
        {MARIADB_OPT_TLS_VERSION, encrypts ? s->tls_versions : NULL},
        {MYSQL_OPT_SSL_ENFORCE, &encrypts},
#if MARIADB_PACKAGE_VERSION_ID >= 30300
        {MARIADB_OPT_RESTRICTED_AUTH, verifies ? NULL : HASHING_PLUGINS},
#endif
    };
    for (size_t i = 0; i < SC_COUNTOF(options); i++)
        if (options[i].value && m->fn.mysql_optionsv(m->handle, options[i].option, options[i].value))
            return false;
    return !m->fn.mysql_optionsv(m->handle, MARIADB_OPT_IO_WAIT, wait_in_handshake);
}

static struct sc_error *connect_to_host(struct sc_mysql *m) {
    const struct sc_mysql_settings *s = &m->settings;
    const unsigned long flags = CLIENT_MULTI_RESULTS | (s->allows_multiple_statements ? CLIENT_MULTI_STATEMENTS : 0);
    const char *database = *m->db.address->database && !s->creates_database ? m->db.address->database : NULL;
    MYSQL *connected = NULL;
    SC_TRY_ALLOC(m->handle = m->fn.mysql_init(NULL));
    if (!set_options(m))
        return sc_db_connection_error(&m->db, SC_F("libmariadb rejects an option: %s", m->fn.mysql_error(m->handle)));
    m->timeout_ms = s->connect_timeout_ms;
    m->has_greeting = false;
    connecting = m;
    SC_MYSQL_CALL(m, mysql_real_connect, &connected, m->handle, m->host->name, s->user ? s->user : "",
                  s->password ? s->password : "", database, m->host->port ? m->host->port : MARIADB_PORT, NULL, flags);
    connecting = NULL;
    m->timeout_ms = m->db.options.timeout_ms;
    struct sc_error *e = sc_mysql_check(m, false, "connect");
    if (e && e->cls == SC_E_JDBC) {
        sc_error_free(e);
        return sc_db_connection_error(&m->db, "the server did not respond within connectTimeout");
    }
    SC_TRY(e);
    if (!connected) {
        const char *reason = m->fn.mysql_error(m->handle);
        if (s->forbids_key_retrieval && strstr(reason, "sha2") && strstr(reason, "restricted"))
            reason = "without TLS, the account's plugin needs the server's public key, but allowPublicKeyRetrieval is "
                     "false. Use TLS, or set it to true";
        return sc_db_connection_error(&m->db, reason);
    }
    if (fcntl(m->fn.mysql_get_socket(m->handle), F_SETFL, O_NONBLOCK) != 0)
        return sc_db_connection_error(&m->db, "its socket cannot be made non-blocking");
    return s->tls >= SC_MYSQL_TLS_REQUIRED && !m->fn.mysql_get_ssl_cipher(m->handle) ? no_tls(m) : NULL;
}

/* The server rolls back when the connection ends. */
static void disconnect(struct sc_db *db) {
    struct sc_mysql *m = (struct sc_mysql *)db;
    if (m->handle && m->is_running)
        abandon(m);
    release_buffers(m);
    if (m->handle)
        m->fn.mysql_close(m->handle);
    if (m->statement) /* detached by now, so this sends nothing */
        m->fn.mysql_stmt_close(m->statement);
    sc_error_free(m->interruption);
    m->handle = NULL;
    m->statement = NULL;
    m->interruption = NULL;
    m->is_abandoned = false;
}

/* A server notices a closed socket only when it sends. If this fails, that is all that stops the statement. */
static void kill_query(const struct sc_mysql *m) {
    struct sc_mysql killer = {.db = m->db, .fn = m->fn, .settings = m->settings, .host = m->host};
    killer.db.options = (struct sc_db_options){.timeout_ms = KILL_TIMEOUT_MS};
    killer.settings.connect_timeout_ms = KILL_TIMEOUT_MS;
    struct sc_error *e = connect_to_host(&killer);
    if (!e) {
        const char *sql = SC_F("KILL QUERY %lu", m->fn.mysql_thread_id(m->handle));
        int failed = 0;
        SC_MYSQL_CALL(&killer, mysql_real_query, &failed, killer.handle, sql, strlen(sql));
    }
    sc_error_free(e);
    disconnect(&killer.db);
}

/* Connector/J separates them by commas or semicolons, outside of quotes. */
static struct sc_error *set_session_variables(struct sc_mysql *m, const char *list) {
    char *sql = sc_arena_printf(&m->mem, "SET %s", list), quote = 0;
    SC_TRY_ALLOC(sql);
    for (size_t n = strlen(sql); strchr(" ,;", sql[n - 1]); n--)
        sql[n - 1] = 0;
    for (char *p = sql; *p; p++) {
        if (quote && *p == '\\' && p[1])
            p++;
        else if (quote ? *p == quote : strchr("'\"`", *p) != NULL)
            quote = quote ? 0 : *p;
        else if (!quote && *p == ';')
            *p = ',';
    }
    return run(m, sql, "set the sessionVariables");
}

static struct sc_error *run_on_database(struct sc_mysql *m, const char *statement) {
    struct sc_buf sql = {0};
    sc_put_fmt(&sql, "%s ", statement);
    sc_db_put_quoted(&sql, '`', sc_str_c(m->db.address->database));
    sc_put_u8(&sql, 0);
    struct sc_error *e = sql.failed ? sc_error_no_memory() : run(m, (const char *)sql.p, "create the database");
    sc_buf_free(&sql);
    return e;
}

static struct sc_error *start_session(struct sc_mysql *m) {
    if (m->settings.creates_database && !m->is_read_only)
        SC_TRY(run_on_database(m, "CREATE DATABASE IF NOT EXISTS"));
    if (m->settings.creates_database)
        SC_TRY(run_on_database(m, "USE"));
    /* The server must not drop a reader whose task is busy with the rows that it has. */
    SC_TRY(run(m, "SET autocommit = 1, net_write_timeout = CAST(GREATEST(@@net_write_timeout, 28800) AS UNSIGNED)",
               "start a session"));
    if (m->settings.session_variables && *m->settings.session_variables)
        SC_TRY(set_session_variables(m, m->settings.session_variables));
    if (m->is_read_only)
        SC_TRY(run(m, "SET SESSION TRANSACTION READ ONLY", "start a session"));
    if (!m->settings.is_strict)
        return NULL;
    return run(m, "SET sql_mode = CONCAT_WS(',', NULLIF(@@sql_mode, ''), 'STRICT_TRANS_TABLES')", "start a session");
}

static struct sc_error *connect_to_first_available(struct sc_db *db) {
    static const struct sc_db_host localhost = {"localhost"};
    struct sc_mysql *m = (struct sc_mysql *)db;
    if (!sc_str_starts(sc_str_c(db->address->rest), SC_STR("//")))
        return SC_ERR(UNSUPPORTED_FEATURE,
                      {"feature", "this form of a MySQL URL. Write jdbc:mysql://HOST[:PORT][,...]/DATABASE"});
    SC_TRY(sc_mysql_read_settings(db, &m->settings));
    SC_TRY(load(&m->fn));
    for (uint32_t i = 0;; i++) {
        m->host = db->address->n_hosts ? &db->address->hosts[i] : &localhost;
        struct sc_error *e = connect_to_host(m);
        m->is_read_only = i && m->settings.fails_over_read_only;
        if (!e)
            return start_session(m);
        if (e->cls != SC_E_JDBC_CONNECTION || i + 1 >= db->address->n_hosts)
            return e;
        sc_error_free(e);
        disconnect(db);
    }
}

const struct sc_db_backend sc_db_mysql = {
    .name = "mysql",
    .subprotocols = (const char *const[]){"mysql", "mariadb", NULL},
    .protections = SC_PROTECTS_MYSQL,
    .size = sizeof(struct sc_mysql),
    .has_property = sc_mysql_has_property,
    .time_zone = sc_mysql_time_zone,
    .put_literal = sc_db_put_literal,
    .connect = connect_to_first_available,
    .close = disconnect,
    .execute = execute,
    .update = sc_mysql_update,
    .describe = sc_mysql_describe,
    .probe = probe,
    .query = sc_mysql_query,
    .fetch = sc_mysql_fetch,
    .begin = begin,
    .commit = commit,
    .check_insert = sc_mysql_check_insert,
    .begin_insert = sc_mysql_begin_insert,
    .insert = sc_mysql_insert,
    .end_insert = sc_mysql_end_insert,
};

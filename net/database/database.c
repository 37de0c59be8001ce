/* Opening and closing a connection, and what backend.h declares. */
#include <errno.h>
#include <poll.h>

#include "backend.h"
#include "metrics/account/wait.h"
#include "net/loop/loop.h"

#define CANCEL_CHECK_MS 50
#define REASON_BYTES 2048
#define DECIMAL_DIGITS 38
#define EXPONENT_MAX 100000

struct sc_error *sc_db_connect(const struct sc_db_address *address, const struct sc_db_options *options,
                               struct sc_db **ret) {
    *ret = NULL;
    for (uint32_t i = 0; i < address->n_properties; i++) {
        const char *name = address->properties[i].name;
        SC_TRY(sc_protection_check(address->backend->protections, sc_str_c(name),
                                   sc_str_c(sc_db_property(address, name)), "the connection property"));
    }
    struct sc_db *db = calloc(1, address->backend->size);
    SC_TRY_ALLOC(*ret = db);
    *db = (struct sc_db){address->backend, address, *options};
    struct sc_error *e = db->backend->connect(db);
    if (e) {
        sc_db_close(db);
        *ret = NULL;
    }
    return e;
}

struct sc_error *sc_db_initialize(struct sc_db *db, const char *sql, bool has_fetch_size) {
    if (!sql || !*sql)
        return NULL;
    return db->backend->initialize ? db->backend->initialize(db, sql, has_fetch_size) : db->backend->execute(db, sql);
}

void sc_db_put_query(struct sc_buf *sql, const struct sc_db_backend *backend, const struct sc_db_query *q) {
    size_t done = 0;
    for (uint32_t i = 0; i < q->n_parameters; done = q->parameters[i++].at) {
        sc_put_bytes(sql, q->sql.p + done, q->parameters[i].at - done);
        backend->put_literal(sql, &q->parameters[i]);
    }
    sc_put_bytes(sql, q->sql.p + done, q->sql.n - done);
}

void sc_db_close(struct sc_db *db) {
    if (db)
        db->backend->close(db);
    free(db);
}

/* ---- waiting ---- */

sc_ms sc_db_deadline(sc_ms timeout_ms) {
    return timeout_ms ? sc_now(sc_system_clock()) + timeout_ms : SC_NEVER;
}

struct sc_error *sc_db_check(const struct sc_db *db, sc_ms deadline) {
    SC_TRY(sc_cancel_check(db->options.cancel));
    if (deadline == SC_NEVER || sc_now(sc_system_clock()) < deadline)
        return NULL;
    return sc_db_error(db, "wait longer for the database", NULL,
                       "it timed out; increase queryTimeout, or the timeout among the connection's properties");
}

struct sc_error *sc_db_wait(const struct sc_db *db, int fd, short events, sc_ms deadline, short *ret_events) {
    struct pollfd p = {.fd = fd, .events = events};
    if (fd < 0)
        return sc_db_error(db, "wait for the database", NULL, "the connection is lost");
    for (int n = 0; n <= 0;) {
        SC_TRY(sc_db_check(db, deadline));
        if ((n = (int)SC_WAIT(NETWORK, poll(&p, 1, CANCEL_CHECK_MS))) < 0 && errno != EINTR)
            return sc_db_error(db, "wait for the database", NULL, SC_F("poll fails with error %d", errno));
    }
    if (ret_events)
        *ret_events = p.revents;
    return NULL;
}

/* ---- errors ---- */

static const char *without_passwords(const struct sc_db *db, const char *reason, char out[static REASON_BYTES]) {
    const struct sc_db_address *address = db->address;
    size_t n = 0;
    while (*reason && n + 4 < REASON_BYTES) {
        size_t hidden = 0;
        for (const struct sc_db_property *p = address->properties; p < address->properties + address->n_properties; p++)
            if (!strncmp(reason, p->value, strlen(p->value)) &&
                (strcasestr(p->name, "password") || strcasestr(p->name, "pwd")))
                hidden = SC_MAX(hidden, strlen(p->value));
        if (hidden) {
            memcpy(out + n, "***", 3);
            n += 3;
        } else if ((unsigned char)*reason > ' ') {
            out[n++] = *reason;
        } else if (n && out[n - 1] != ' ') {
            out[n++] = ' ';
        }
        reason += hidden ? hidden : 1;
    }
    while (n && (out[n - 1] == ' ' || out[n - 1] == '.' || (*reason && out[n - 1] & 0x80)))
        n--;
    out[n] = 0;
    return out;
}

/* The connection, the transaction, resources, locks, an operator, the system, an interruption, a timeout. */
static bool is_transient(const char *sqlstate) {
    static const char *const prefixes[] = {"08", "40", "53", "55", "57", "58", "70", "HY001", "HY008", "HYT"};
    for (size_t i = 0; i < SC_COUNTOF(prefixes); i++)
        if (!strncmp(sqlstate, prefixes[i], strlen(prefixes[i])))
            return true;
    return false;
}

struct sc_error *sc_db_error(const struct sc_db *db, const char *action, const char *sqlstate, const char *reason) {
    char text[REASON_BYTES];
    if (db->options.is_rejected)
        *db->options.is_rejected = sqlstate && *sqlstate && !is_transient(sqlstate);
    reason = without_passwords(db, reason, text);
    if (sqlstate && !strncmp(sqlstate, "42", 2))
        return SC_ERR(JDBC_SYNTAX, {"url", db->address->shown}, {"action", action}, {"externalEngineError", reason});
    return SC_ERR(JDBC, {"url", db->address->shown}, {"action", action}, {"message", reason});
}

struct sc_error *sc_db_connection_error(const struct sc_db *db, const char *reason) {
    char text[REASON_BYTES];
    return SC_ERR(JDBC_CONNECTION, {"url", db->address->shown}, {"message", without_passwords(db, reason, text)});
}

/* ---- decimals as text ---- */

static bool take_sign(struct sc_str *text) {
    const bool is_negative = text->n && text->p[0] == '-';
    if (is_negative || (text->n && text->p[0] == '+'))
        *text = sc_str_sub(*text, 1, text->n);
    return is_negative;
}

static struct sc_str take_digits(struct sc_str *text) {
    size_t n = 0;
    while (n < text->n && text->p[n] >= '0' && text->p[n] <= '9')
        n++;
    const struct sc_str digits = sc_str_sub(*text, 0, n);
    *text = sc_str_sub(*text, n, text->n);
    return digits;
}

static bool parse_exponent(struct sc_str text, int64_t *ret) {
    *ret = 0;
    if (!text.n)
        return true;
    if (sc_lower(text.p[0]) != 'e')
        return false;
    text = sc_str_sub(text, 1, text.n);
    const bool is_negative = take_sign(&text);
    const struct sc_str digits = take_digits(&text);
    for (size_t i = 0; i < digits.n && *ret <= EXPONENT_MAX; i++)
        *ret = *ret * 10 + (digits.p[i] - '0');
    *ret = is_negative ? -*ret : *ret;
    return digits.n && !text.n;
}

bool sc_db_parse_decimal(struct sc_str text, unsigned scale, __int128 *ret) {
    const __int128 tenth_of_limit = (__int128)1000000000000000000 * 1000000000000000000 * 10;
    struct sc_str fraction = {0};
    int64_t exponent;
    __int128 value = 0;
    const bool is_negative = take_sign(&text);
    const struct sc_str whole = take_digits(&text);
    if (text.n && text.p[0] == '.') {
        text = sc_str_sub(text, 1, text.n);
        fraction = take_digits(&text);
    }
    if ((!whole.n && !fraction.n) || !parse_exponent(text, &exponent))
        return false;
    const int64_t kept = (int64_t)whole.n + exponent + scale;
    for (int64_t i = 0; i <= kept; i++) {
        const size_t at = (size_t)i;
        const int digit = at < whole.n                ? whole.p[at] - '0'
                          : at - whole.n < fraction.n ? fraction.p[at - whole.n] - '0'
                                                      : 0;
        if (i < kept && value >= tenth_of_limit)
            return false;
        value = i < kept ? value * 10 + digit : value + (digit >= 5);
    }
    *ret = is_negative ? -value : value;
    return value < tenth_of_limit * 10;
}

void sc_db_put_decimal(struct sc_buf *b, __int128 unscaled, unsigned scale) {
    char text[DECIMAL_DIGITS + 8], *const end = text + sizeof text, *p = end;
    unsigned __int128 rest = unscaled < 0 ? -(unsigned __int128)unscaled : (unsigned __int128)unscaled;
    b->failed |= scale > DECIMAL_DIGITS;
    for (unsigned i = 0; (rest || i <= scale) && !b->failed; i++, rest /= 10) {
        if (i && i == scale)
            *--p = '.';
        *--p = (char)('0' + (int)(rest % 10));
    }
    if (unscaled < 0)
        *--p = '-';
    sc_put_bytes(b, p, (size_t)(end - p));
}

struct sc_error *sc_db_add_variables(struct sc_arena *a, struct sc_db_address *address) {
    for (const char *const *name = address->backend->variables; name && *name; name++) {
        const char *value = getenv(*name);
        if (!value || !*value || sc_db_property(address, *name))
            continue;
        struct sc_db_property *all = SC_NEW_N(a, struct sc_db_property, (size_t)address->n_properties + 1);
        SC_TRY_ALLOC(all);
        for (uint32_t i = 0; i < address->n_properties; i++)
            all[i] = address->properties[i];
        all[address->n_properties] = (struct sc_db_property){*name, value};
        address->properties = all;
        address->n_properties++;
    }
    return NULL;
}

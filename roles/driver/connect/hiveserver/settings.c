#include <netdb.h>
#include <unistd.h>

#include "hiveserver.h"
#include "net/http/client/text.h"
#include "net/sasl/kerberos.h"
#include "net/sasl/sasl.h"
#include "roles/common/value/text.h"

#define HOUR_MS ((sc_ms)3600000)
#define FOREVER_MS (HOUR_MS * 24 * 365 * 100)
#define THREADS_MAX 100000

enum kind { COUNT, MILLISECONDS, SECONDS };

#define AT(member) offsetof(struct sc_hiveserver_options, member)
/* Nothing tells that a client of HTTP has gone, so what it holds expires sooner. */
static const struct number {
    const char *name;
    enum kind kind;
    size_t offset;
    int64_t least, most;
    const char *usual, *usual_for_http;
} numbers[] = {
    {"async.exec.threads", COUNT, AT(running_max), 1, THREADS_MAX, "100"},
    {"async.exec.wait.queue.size", COUNT, AT(pending_max), 0, INT32_MAX, "1000"},
    {"idle.operation.timeout", MILLISECONDS, AT(operation_idle_ms), -FOREVER_MS, FOREVER_MS, "6h", "-1h"},
    {"idle.session.timeout", MILLISECONDS, AT(session_idle_ms), -FOREVER_MS, FOREVER_MS, "7d", "6h"},
    {"long.polling.timeout", MILLISECONDS, AT(poll_ms), 0, FOREVER_MS, "5s"},
    {"thrift.http.cookie.max.age", SECONDS, AT(listen.cookie_ms), 0, FOREVER_MS, "1d"},
    {"thrift.http.max.idle.time", MILLISECONDS, AT(listen.idle_ms), 1, FOREVER_MS, "30min"},
    {"thrift.login.timeout", SECONDS, AT(listen.login_ms), 1, FOREVER_MS, "20s"},
    {"thrift.max.message.size", COUNT, AT(listen.message_max_bytes), 1024, INT32_MAX, "104857600"},
    {"thrift.max.worker.threads", COUNT, AT(listen.connections_max), 1, THREADS_MAX, "500"},
};

/* Protections, which must not be lost in silence. */
static const struct {
    const char *name, *remedy;
} refused[] = {
    {"builtin.udf.blacklist", "sparkc cannot restrict functions; remove it"},
    {"builtin.udf.whitelist", "sparkc cannot restrict functions; remove it"},
    {"enable.doAs", "sparkc reads and writes as the server's user; set it to false"},
    {"session.hook", "sparkc runs no Java class for a session; remove it"},
};

/* Read below, or about pools of threads and files that sparkc does not have. */
static const char others[] =
    "authentication authentication.kerberos.keytab authentication.kerberos.principal authentication.spnego.keytab "
    "authentication.spnego.principal close.session.on.disconnect logging.operation.enabled thrift.bind.host "
    "thrift.http.cookie.auth.enabled thrift.http.path thrift.http.port thrift.port thrift.sasl.qop transport.mode "
    "use.SSL "
    "async.exec.keepalive.time async.exec.shutdown.timeout logging.operation.log.location session.check.interval "
    "thrift.http.worker.keepalive.time thrift.min.worker.threads thrift.worker.keepalive.time";

static const char *const prefixes[] = {"", "spark.", "spark.hadoop."};

struct sc_str sc_hiveserver_key(struct sc_str key) {
    for (size_t i = 0; i < SC_COUNTOF(prefixes); i++)
        if (sc_str_starts(key, sc_str_c(SC_F("%s" SC_HIVESERVER_PREFIX, prefixes[i]))))
            return sc_str_sub(key, strlen(prefixes[i]), key.n);
    return SC_STR("");
}

static bool is_known(struct sc_str name) {
    bool is_found = sc_text_is_one_of(name, others);
    for (size_t i = 0; i < SC_COUNTOF(numbers); i++)
        is_found |= sc_str_eqc(name, numbers[i].name);
    for (size_t i = 0; i < SC_COUNTOF(refused); i++)
        is_found |= sc_str_eqc(name, refused[i].name);
    return is_found;
}

void sc_hiveserver_warn_ignored(const struct sc_warner *w, const struct sc_conf *conf) {
    for (; conf; conf = conf->below) {
        for (uint32_t i = 0; i < conf->values.n; i++) {
            const struct sc_str key = sc_hiveserver_key(conf->values.entries[i].key);
            if (key.n && conf->values.entries[i].value &&
                !is_known(sc_str_sub(key, strlen(SC_HIVESERVER_PREFIX), key.n)))
                sc_warn(w,
                        "The setting " SC_STR_FMT
                        " is not implemented and has no effect. Remove it to avoid this warning.",
                        SC_STR_ARG(key));
        }
    }
}

/* ---- values ---- */

static const char *get(const struct sc_conf *conf, const char *name, const char *otherwise) {
    for (size_t i = 0; i < SC_COUNTOF(prefixes); i++) {
        const char *value = sc_conf_explicit(conf, SC_F("%s" SC_HIVESERVER_PREFIX "%s", prefixes[i], name));
        if (value)
            return *value ? value : otherwise;
    }
    return otherwise;
}

/* As in Spark, the variable wins. */
static const char *get_overridden(const struct sc_conf *conf, const char *variable, const char *name,
                                  const char *otherwise) {
    const char *value = getenv(variable);
    return value && *value ? value : get(conf, name, otherwise);
}

static struct sc_error *invalid(const char *name, const char *value, const char *reason) {
    return SC_ERR(CONFIG_INVALID, {"confValue", value}, {"confName", SC_F(SC_HIVESERVER_PREFIX "%s", name)},
                  {"source", "configuration"}, {"reason", reason});
}

static struct sc_error *get_flag(const struct sc_conf *conf, const char *name, const char *usual, bool *ret) {
    const char *value = get(conf, name, usual);
    return sc_parse_bool(sc_str_c(value), ret) ? NULL : invalid(name, value, "expected true or false");
}

/* Hive has a sign, longer names of units, and L for the setting's own unit. */
static bool parse_duration(struct sc_str text, sc_ms unit_ms, int64_t *ret) {
    static const char *const units[][2] = {{"msec", "ms"}, {"sec", "s"}, {"min", "min"},
                                           {"hour", "h"},  {"day", "d"}, {"l", ""}};
    const size_t sign = text.n && *text.p == '-';
    const size_t n_digits = strspn(text.p + sign, "0123456789");
    struct sc_str unit = sc_str_trim(sc_str_sub(text, sign + n_digits, text.n));
    for (size_t i = 0; i < SC_COUNTOF(units); i++)
        if (sc_str_ieqc(sc_str_sub(unit, 0, strlen(units[i][0])), units[i][0]))
            unit = sc_str_c(units[i][1]);
    if (!sc_parse_ms(sc_str_c(SC_F("%.*s" SC_STR_FMT, (int)n_digits, text.p + sign, SC_STR_ARG(unit))), unit_ms, ret))
        return false;
    *ret = sign ? -*ret : *ret;
    return true;
}

static struct sc_error *get_number(const struct sc_conf *conf, const struct number *n,
                                   struct sc_hiveserver_options *o) {
    const char *value = get(conf, n->name, o->listen.http_path && n->usual_for_http ? n->usual_for_http : n->usual);
    const struct sc_str text = sc_str_trim(sc_str_c(value));
    int64_t number = 0;
    const bool is_number = n->kind == COUNT ? sc_parse_i64(text, false, &number)
                                            : parse_duration(text, n->kind == SECONDS ? 1000 : 1, &number);
    memcpy((char *)o + n->offset, &number, sizeof number);
    if (is_number && number >= n->least && number <= n->most)
        return NULL;
    return invalid(n->name, value,
                   n->kind == COUNT ? SC_F("expected an integer from %" PRId64 " to %" PRId64, n->least, n->most)
                                    : SC_F("expected a duration such as %s", n->usual));
}

/* ---- groups of settings ---- */

static struct sc_error *configure_transport(struct sc_arena *a, const struct sc_conf *conf,
                                            struct sc_thrift_options *o) {
    const char *mode = get_overridden(conf, "HIVE_SERVER2_TRANSPORT_MODE", "transport.mode", "binary");
    const bool is_http = sc_str_ieqc(sc_str_c(mode), "http");
    const char *key = is_http ? "thrift.http.port" : "thrift.port";
    const char *port = is_http ? get_overridden(conf, "HIVE_SERVER2_THRIFT_HTTP_PORT", key, "10001")
                               : get_overridden(conf, "HIVE_SERVER2_THRIFT_PORT", key, "10000");
    const char *path = get(conf, "thrift.http.path", "cliservice");
    int64_t number;
    if (!is_http && !sc_str_ieqc(sc_str_c(mode), "binary"))
        return invalid("transport.mode", mode, "expected binary or http");
    if (!sc_parse_i64(sc_str_c(port), false, &number) || number < 0 || number > UINT16_MAX)
        return invalid(key, port, "expected a port from 0 to 65535");
    o->port = (uint16_t)number;
    o->host = get_overridden(conf, "HIVE_SERVER2_THRIFT_BIND_HOST", "thrift.bind.host", "localhost");
    path += strspn(path, "/");
    size_t n = strlen(path);
    while (n && strchr("/*", path[n - 1]))
        n--;
    if (is_http)
        SC_TRY_ALLOC(o->http_path = sc_arena_strndup(a, path, n));
    return NULL;
}

static struct sc_error *configure_tls(const struct sc_conf *conf, struct sc_thrift_options *o) {
    bool is_required = false;
    SC_TRY(get_flag(conf, "use.SSL", "false", &is_required));
    o->certificate = sc_conf_str(conf, SC_K_THRIFT_CERTIFICATE);
    o->key = sc_conf_str(conf, SC_K_THRIFT_PRIVATE_KEY);
    if (!o->certificate == !o->key && (o->key || !is_required))
        return NULL;
    return SC_ERR(INVALID_ARGUMENT, {"what", "TLS for the Thrift server"},
                  {"reason", "set both spark.sparkc.thriftServer.tls.certificateFile and "
                             "spark.sparkc.thriftServer.tls.keyFile to PEM files; a Java keystore is not read"});
}

/* What _HOST stands for; NULL: out of memory. */
static const char *canonical_host(struct sc_arena *a, const char *host) {
    char own[NI_MAXHOST] = "";
    struct addrinfo *found;
    if (sc_text_is_one_of(sc_str_c(host), "0.0.0.0 ::") && !gethostname(own, sizeof own - 1))
        host = own;
    if (getaddrinfo(host, NULL, &(struct addrinfo){.ai_flags = AI_CANONNAME}, &found))
        return sc_arena_strdup(a, host);
    const char *name = sc_arena_strdup(a, found->ai_canonname ? found->ai_canonname : host);
    freeaddrinfo(found);
    return name;
}

/* `group` is "kerberos" or "spnego". */
static struct sc_error *get_principal(struct sc_arena *a, const struct sc_conf *conf, const char *group,
                                      const char *host, const char **ret, const char **ret_keytab) {
    const char *key = SC_F("authentication.%s.principal", group), *keytab_key = SC_F("authentication.%s.keytab", group);
    const char *name = get(conf, key, "");
    struct sc_principal principal;
    if (strstr(name, "_HOST"))
        SC_TRY_ALLOC(host = canonical_host(a, host));
    SC_TRY(sc_kerberos_service_principal(a, name, host, SC_F(SC_HIVESERVER_PREFIX "%s", key), &principal));
    *ret = principal.name;
    *ret_keytab = get(conf, keytab_key, "");
    return access(*ret_keytab, R_OK) ? invalid(keytab_key, *ret_keytab, "expected the path of a readable keytab")
                                     : NULL;
}

static struct sc_error *configure_authentication(struct sc_arena *a, const struct sc_conf *conf,
                                                 struct sc_thrift_options *o) {
    const struct sc_str mode = sc_str_c(get(conf, "authentication", "NONE"));
    const char *protections = get(conf, "thrift.sasl.qop", "auth");
    bool has_cookies = false;
    if (sc_str_ieqc(mode, "NONE") || sc_str_ieqc(mode, "NOSASL"))
        return NULL;
    if (!sc_str_ieqc(mode, "KERBEROS"))
        return invalid("authentication", mode.p,
                       "sparkc has NONE, NOSASL and KERBEROS; for passwords, use NONE and --users-file");
    o->protections = sc_sasl_parse_protections(sc_str_c(protections));
    if (!o->protections)
        return invalid("thrift.sasl.qop", protections, "expected auth, auth-int or auth-conf");
    SC_TRY(get_flag(conf, "thrift.http.cookie.auth.enabled", "true", &has_cookies));
    o->cookie_ms *= has_cookies;
    if (o->http_path && get(conf, "authentication.spnego.keytab", NULL))
        SC_TRY(get_principal(a, conf, "spnego", o->host, &o->spnego_principal, &o->spnego_keytab));
    return get_principal(a, conf, "kerberos", o->host, &o->principal, &o->keytab);
}

struct sc_error *sc_hiveserver_configure(struct sc_arena *a, const struct sc_conf *conf, const char *host,
                                         const uint16_t *port, struct sc_hiveserver_options *o) {
    struct sc_thrift_options *listen = &o->listen;
    for (size_t i = 0; i < SC_COUNTOF(refused); i++) {
        const char *value = get(conf, refused[i].name, "false");
        if (!sc_str_ieqc(sc_str_c(value), "false"))
            return invalid(refused[i].name, value, refused[i].remedy);
    }
    SC_TRY(configure_transport(a, conf, listen));
    listen->host = host ? host : listen->host;
    listen->port = port ? *port : listen->port;
    for (size_t i = 0; i < SC_COUNTOF(numbers); i++)
        SC_TRY(get_number(conf, &numbers[i], o));
    listen->message_max_bytes = SC_MIN(listen->message_max_bytes, (int64_t)SC_THRIFT_MESSAGE_BYTES_MAX);
    listen->stall_ms = sc_conf_int(conf, SC_K_THRIFT_STALL_TIMEOUT);
    if (!listen->http_path) /* it outlasts its sessions, so that their clients learn why those are gone */
        listen->idle_ms = o->session_idle_ms > 0 ? o->session_idle_ms + 24 * HOUR_MS : FOREVER_MS;
    SC_TRY(get_flag(conf, "close.session.on.disconnect", "true", &o->closes_on_disconnect));
    SC_TRY(get_flag(conf, "logging.operation.enabled", "true", &o->has_logs));
    SC_TRY(configure_tls(conf, listen));
    return configure_authentication(a, conf, listen);
}

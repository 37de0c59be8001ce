#include "odbc_url.h"

#include <strings.h>

#include "base/vec.h"

#define LETTERS_AND_DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

/* A property and its ODBC keyword. `yes` and `no` replace true and false; an empty one omits the attribute. */
struct keyword {
    const char *property, *name, *yes, *no;
};

struct translation {
    struct sc_arena *a;
    const struct sc_db_address *address;
    SC_VEC(struct sc_db_property) properties; /* a later one takes precedence */
    struct sc_buf out;
};

static struct sc_error *invalid(const char *reason) {
    return SC_ERR(INVALID_ARGUMENT, {"what", "The option url is not a valid JDBC URL"}, {"reason", reason});
}

static struct sc_error *add(struct translation *t, struct sc_str name, struct sc_str value) {
    const struct sc_db_property p = {sc_arena_str(t->a, name).p, sc_arena_str(t->a, value).p};
    return p.name && p.value && sc_vec_push(t->a, &t->properties, p) ? NULL : sc_error_no_memory();
}

static const char *find(const struct translation *t, const char *name) {
    for (size_t i = t->properties.n; i--;)
        if (!strcasecmp(t->properties.v[i].name, name))
            return t->properties.v[i].value;
    return NULL;
}

/* Some drivers do not know braces, so only values that need them get them. */
static void put_attribute(struct sc_buf *out, const char *name, const char *value) {
    const bool has_braces = strpbrk(value, ";{}") || sc_str_trim(sc_str_c(value)).n != strlen(value);
    sc_put_fmt(out, "%s=%s", name, has_braces ? "{" : "");
    for (const char *p = value; *p; p++)
        sc_put_bytes(out, *p == '}' ? "}}" : p, *p == '}' ? 2 : 1);
    sc_put_fmt(out, "%s;", has_braces ? "}" : "");
}

/* Returns the text before the first of the delimiters, and advances to that. */
static struct sc_str take(const char **text, const char *delimiters) {
    const struct sc_str taken = {*text, strcspn(*text, delimiters)};
    *text += taken.n;
    return taken;
}

static bool skip(const char **text, const char *prefix) {
    const bool has_prefix = !strncasecmp(*text, prefix, strlen(prefix));
    *text += has_prefix ? strlen(prefix) : 0;
    return has_prefix;
}

static struct sc_error *take_braced(struct translation *t, const char **text, struct sc_str *ret) {
    char *value = sc_arena_alloc(t->a, strlen(*text) + 1);
    size_t n = 0;
    SC_TRY_ALLOC(value);
    for (const char *p = *text; *p; value[n++] = *p++)
        if (*p == '}' && *++p != '}') {
            *text = p + strspn(p, " ");
            *ret = (struct sc_str){value, n};
            return **text && **text != ';' ? invalid("a semicolon must follow a value in braces") : NULL;
        }
    return invalid("a value lacks its closing brace");
}

/* NAME=VALUE or NAME={VALUE}, separated by semicolons. */
static struct sc_error *parse_pairs(struct translation *t, const char *text) {
    while (*(text += strspn(text, "; "))) {
        const struct sc_str name = sc_str_trim(take(&text, "=;"));
        struct sc_str value;
        if (!skip(&text, "="))
            return invalid("a property has no value; write a value that contains a semicolon in braces");
        text += strspn(text, " ");
        if (skip(&text, "{"))
            SC_TRY(take_braced(t, &text, &value));
        else
            value = sc_str_trim(take(&text, ";"));
        SC_TRY(add(t, name, value));
    }
    return NULL;
}

static const struct keyword *find_keyword(const struct keyword *k, const char *property) {
    while (k->property && strcasecmp(k->property, property) != 0)
        k++;
    return k;
}

static bool is_overridden(const struct translation *t, const struct keyword *keywords, size_t i) {
    const struct sc_str name = sc_str_c(find_keyword(keywords, t->properties.v[i].name)->name);
    while (++i < t->properties.n)
        if (sc_str_eqc(name, find_keyword(keywords, t->properties.v[i].name)->name))
            return true;
    return false;
}

/* `keywords` ends with a row of NULL. A row without a name is a property that the caller has used, or that only tunes
 * the Java driver. */
static struct sc_error *put_properties(struct translation *t, const struct keyword *keywords) {
    for (size_t i = 0; i < t->properties.n; i++) {
        const struct sc_db_property *p = &t->properties.v[i];
        const struct keyword *k = find_keyword(keywords, p->name);
        if (!k->property)
            return SC_ERR(
                UNSUPPORTED_FEATURE,
                {"feature", SC_F("the property %.40s of jdbc:%.20s. Remove it, or write the ODBC driver's own "
                                 "keywords in a URL of the form jdbc:odbc:Driver=...;NAME=VALUE",
                                 p->name, t->address->subprotocol)});
        const bool is_true = k->yes && !strcasecmp(p->value, "true"),
                   is_false = k->no && !strcasecmp(p->value, "false");
        const char *value = is_true ? k->yes : is_false ? k->no : p->value;
        if (k->name && !is_overridden(t, keywords, i) && (*value || value == p->value))
            put_attribute(&t->out, k->name, value);
    }
    return NULL;
}

static struct sc_error *add_options(struct translation *t) {
    for (uint32_t i = 0; i < t->address->n_properties; i++)
        SC_TRY_ALLOC(sc_vec_push(t->a, &t->properties, t->address->properties[i]));
    return NULL;
}

/* ---- one function for each subprotocol ---- */

/* DSN[;NAME=VALUE...], or a connection string. The first of a repeated keyword counts, so options come last. */
static struct sc_error *translate_odbc(struct translation *t, const char *rest) {
    if (rest[strcspn(rest, "=;")] != '=') {
        const char *source = sc_arena_str(t->a, take(&rest, ";")).p;
        SC_TRY_ALLOC(source);
        put_attribute(&t->out, "DSN", source);
        skip(&rest, ";");
    }
    sc_put_fmt(&t->out, "%s%s", rest, !*rest || sc_str_ends(sc_str_c(rest), SC_STR(";")) ? "" : ";");
    for (uint32_t i = 0; i < t->address->n_properties; i++) {
        const struct sc_db_property *p = &t->address->properties[i];
        if (!*p->name || p->name[strspn(p->name, LETTERS_AND_DIGITS "_. ")])
            return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("The option %s", p->name)},
                          {"reason", "its name is not a valid ODBC keyword"});
        put_attribute(&t->out,
                      !strcasecmp(p->name, "user")       ? "UID"
                      : !strcasecmp(p->name, "password") ? "PWD"
                                                         : p->name,
                      p->value);
    }
    return parse_pairs(t, rest); /* checks the braces, and finds the password */
}

static struct sc_error *translate_sqlite(struct translation *t, const char *path) {
    static const struct keyword keywords[] = {{"busy_timeout", "Timeout"},
                                              {"foreign_keys", "FKSupport"},
                                              {"journal_mode", "JournalMode"},
                                              {"synchronous", "SyncPragma"},
                                              {"user"},
                                              {"password"},
                                              {0}};
    if (strpbrk(path, ";{}"))
        return invalid("SQLite's ODBC driver cannot open a path with a semicolon or a brace");
    if (strchr(path, '?') && strncmp(path, "file:", 5) != 0)
        return invalid("specify SQLite's properties as options, not after a question mark");
    /* Without StepAPI the driver reads a whole result into memory. */
    sc_put_fmt(&t->out, "Database=%s;StepAPI=1;BigInt=1;NoWCHAR=1;ShortNames=0;", *path ? path : ":memory:");
    return put_properties(t, keywords);
}

/* //[HOST[\INSTANCE][:PORT]][;NAME=VALUE...] */
static struct sc_error *translate_sqlserver(struct translation *t, const char *rest) {
    static const struct keyword keywords[] = {{"user", "UID"},
                                              {"username", "UID"},
                                              {"password", "PWD"},
                                              {"databaseName", "Database"},
                                              {"database", "Database"},
                                              {"encrypt", "Encrypt", "yes", "no"},
                                              {"trustServerCertificate", "TrustServerCertificate", "yes", "no"},
                                              {"hostNameInCertificate", "HostNameInCertificate"},
                                              {"serverCertificate", "ServerCertificate"},
                                              {"authentication", "Authentication"},
                                              {"integratedSecurity", "Trusted_Connection", "yes", "no"},
                                              {"applicationName", "APP"},
                                              {"applicationIntent", "ApplicationIntent"},
                                              {"multiSubnetFailover", "MultiSubnetFailover", "yes", "no"},
                                              {"loginTimeout"},
                                              {"socketTimeout"},
                                              {"accessToken"},
                                              {"authenticationScheme"},
                                              {"sendStringParametersAsUnicode"},
                                              {"serverName"},
                                              {"instanceName"},
                                              {"portNumber"},
                                              {"responseBuffering"},
                                              {"selectMethod"},
                                              {"useBulkCopyForBatchInsert"},
                                              {0}};
    if (!skip(&rest, "//"))
        return invalid("write jdbc:sqlserver://HOST[:PORT][;NAME=VALUE...]");
    const struct sc_str host = take(&rest, "\\:;");
    if (host.n)
        SC_TRY(add(t, SC_STR("serverName"), host));
    if (skip(&rest, "\\"))
        SC_TRY(add(t, SC_STR("instanceName"), take(&rest, ":;")));
    if (skip(&rest, ":"))
        SC_TRY(add(t, SC_STR("portNumber"), take(&rest, ";")));
    SC_TRY(parse_pairs(t, rest));
    SC_TRY(add_options(t));                               /* for this driver, they take precedence over the URL */
    const char *scheme = find(t, "authenticationScheme"); /* Trusted_Connection means Kerberos */
    if (scheme && strcasecmp(scheme, "JavaKerberos") && strcasecmp(scheme, "NativeAuthentication"))
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "this authenticationScheme of SQL Server. Use JavaKerberos"});
    if (!find(t, "encrypt"))
        SC_TRY(add(t, SC_STR("encrypt"), SC_STR("true"))); /* the default of the JDBC driver, not of every ODBC one */
    const char *name = find(t, "serverName"), *instance = find(t, "instanceName"), *port = find(t, "portNumber");
    const char *server = sc_arena_printf(t->a, "tcp:%s%s%s", name ? name : "localhost",
                                         port       ? ","
                                         : instance ? "\\"
                                                    : "",
                                         port       ? port
                                         : instance ? instance
                                                    : "");
    SC_TRY_ALLOC(server);
    put_attribute(&t->out, "Server", server);
    return put_properties(t, keywords);
}

/* thin:[USER/PASSWORD]@ and HOST:PORT:SID, or what Oracle's client understands too: //HOST:PORT/SERVICE, a descriptor.
 */
static struct sc_error *translate_oracle(struct translation *t, const char *rest) {
    static const struct keyword keywords[] = {
        {"user", "UID"}, {"password", "PWD"}, {"defaultRowPrefetch"}, {"oracle.jdbc.timezoneAsRegion"}, {0}};
    const char *at = strrchr(rest, '@');
    if ((!skip(&rest, "thin:") && !skip(&rest, "oci:")) || !at)
        return invalid("write jdbc:oracle:thin:@//HOST:PORT/SERVICE");
    const struct sc_str user = take(&rest, "/@");
    if (user.n)
        SC_TRY(add(t, SC_STR("user"), user));
    if (skip(&rest, "/") && rest < at) {
        const bool is_quoted = at - rest >= 2 && rest[0] == '"' && at[-1] == '"';
        SC_TRY(add(t, SC_STR("password"), (struct sc_str){rest + is_quoted, (size_t)(at - rest - 2 * is_quoted)}));
    }
    const char *source = at + 1, *sid = source;
    const struct sc_str host = take(&sid, ":"), port = skip(&sid, ":") ? take(&sid, ":") : SC_STR("");
    if (skip(&sid, ":") && !strpbrk(source, "/()["))
        SC_TRY_ALLOC(source = sc_arena_printf(t->a,
                                              "(DESCRIPTION=(ADDRESS=(PROTOCOL=TCP)(HOST=" SC_STR_FMT
                                              ")(PORT=" SC_STR_FMT "))(CONNECT_DATA=(SID=%s)))",
                                              SC_STR_ARG(host), SC_STR_ARG(port), sid));
    put_attribute(&t->out, "DBQ", source);
    return put_properties(t, keywords);
}

/* //HOST[:PORT]/DATABASE[:NAME=VALUE;...] */
static struct sc_error *translate_db2(struct translation *t, const char *rest) {
    static const struct keyword keywords[] = {{"user", "UID"},
                                              {"password", "PWD"},
                                              {"serverName", "Hostname"},
                                              {"portNumber", "Port"},
                                              {"databaseName", "Database"},
                                              {"currentSchema", "CurrentSchema"},
                                              {"sslConnection", "Security", "SSL", ""},
                                              {"sslCertLocation", "SSLServerCertificate"},
                                              {"retrieveMessagesFromServerOnGetMessage"},
                                              {0}};
    if (!skip(&rest, "//") || !strchr(rest, '/'))
        return invalid("write jdbc:db2://HOST:PORT/DATABASE");
    SC_TRY(add(t, SC_STR("serverName"), take(&rest, ":/")));
    SC_TRY(add(t, SC_STR("portNumber"), skip(&rest, ":") ? take(&rest, "/") : SC_STR("446")));
    skip(&rest, "/");
    SC_TRY(add(t, SC_STR("databaseName"), take(&rest, ":")));
    skip(&rest, ":");
    SC_TRY(parse_pairs(t, rest));
    put_attribute(&t->out, "Protocol", "TCPIP");
    return put_properties(t, keywords);
}

static const struct product {
    const char *subprotocol;
    struct sc_error *(*translate)(struct translation *t, const char *rest);
    const char *driver, *remedy;
} products[] = {
    {"odbc", translate_odbc},
    {"sqlite", translate_sqlite, "SQLite3", "Install it: libsqliteodbc on Debian, sqliteodbc on Fedora"},
    {"sqlserver", translate_sqlserver, "for SQL Server", "Install Microsoft's package msodbcsql18"},
    {"oracle", translate_oracle, "Oracle",
     "Install the ODBC package of Oracle Instant Client, and add it to odbcinst.ini"},
    {"db2", translate_db2, "DB2", "Install IBM's driver for ODBC and CLI, and add it to odbcinst.ini"},
};

static const struct product *find_product(const char *subprotocol) {
    for (size_t i = 0; i < SC_COUNTOF(products); i++)
        if (!strcmp(products[i].subprotocol, subprotocol))
            return &products[i];
    return NULL;
}

bool sc_odbc_find_product(const char *subprotocol, struct sc_odbc_target *ret) {
    const struct product *p = find_product(subprotocol);
    if (p)
        *ret = (struct sc_odbc_target){p->driver, p->remedy};
    return p != NULL;
}

struct sc_error *sc_odbc_translate(struct sc_arena *a, const struct sc_db_address *address,
                                   struct sc_odbc_target *ret) {
    const struct product *p = find_product(address->subprotocol);
    if (!p)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("URLs that begin with jdbc:%.40s. Name the database's JDBC "
                                                            "driver in --jars; or install its ODBC driver, and write "
                                                            "jdbc:odbc:DSN or jdbc:odbc:Driver=NAME;KEYWORD=VALUE",
                                                            address->subprotocol)});
    struct translation t = {a, address};
    struct sc_error *e = add_options(&t);
    if (!e)
        e = p->translate(&t, address->rest);
    *ret = (struct sc_odbc_target){p->driver, p->remedy, sc_arena_str(a, (struct sc_str){(char *)t.out.p, t.out.n}).p,
                                   find(&t, "PWD") ? find(&t, "PWD") : find(&t, "password")};
    const char *timeout = find(&t, "loginTimeout");
    if (!e && timeout && (strlen(timeout) > 4 || timeout[strspn(timeout, "0123456789")]))
        e = invalid("loginTimeout must be a number of seconds below 10000");
    ret->login_timeout_s = timeout && !e ? (uint16_t)strtoul(timeout, NULL, 10) : 0;
    if (p->translate == translate_sqlserver) {
        timeout = find(&t, "socketTimeout");
        if (!e && timeout && (strlen(timeout) > 10 || timeout[strspn(timeout, "0123456789")]))
            e = invalid("socketTimeout must be a number of milliseconds");
        ret->socket_timeout_ms = timeout && !e ? strtoll(timeout, NULL, 10) : 0;
        ret->access_token = find(&t, "accessToken");
    }
    if (!e && (t.out.failed || !ret->attributes))
        e = sc_error_no_memory();
    sc_buf_free(&t.out);
    return e;
}

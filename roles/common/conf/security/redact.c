#include "redact.h"

#include <strings.h>

#include "roles/common/conf/catalogs.h"

#define URL_ENDS " \t\r\n'\"`"
#define VALUE_ENDS URL_ENDS "&;,)]"
#define ELLIPSIS "..."
#define LOOKAHEAD_BYTES 256u

/* These count anywhere in a name. They are sorted. */
static const char *const words[] = {
    "accesskey",  "accountkey",  "apikey",      "authuserinfo", "azuresas",   "connectionstring",
    "credential", "cryptionkey", "jaasconfig",  "keystorekey",  "passphrase", "passwd",
    "password",   "privatekey",  "providedkey", "secret",       "ssekey",     "token",
};

static bool is_separator(char c) {
    return c == '.' || c == '_' || c == '-';
}

static bool begins_with_word(struct sc_str name, const char *word) {
    for (size_t i = 0; *word; word++, i++) {
        i += i && i < name.n && is_separator(name.p[i]);
        if (i >= name.n || sc_lower(name.p[i]) != *word)
            return false;
    }
    return true;
}

/* ODBC's PWD, MYSQL_PWD, and the signature of Azure's tokens. */
static bool ends_with_short_word(struct sc_str name) {
    const struct sc_str end = sc_str_sub(name, name.n - SC_MIN(name.n, (size_t)3), name.n);
    return sc_str_ieqc(name, "sig") || (sc_str_ieqc(end, "pwd") && (name.n == 3 || is_separator(name.p[name.n - 4])));
}

static bool has_word(struct sc_str name) {
    for (size_t i = 0; i < name.n; i++) {
        const char first = sc_lower(name.p[i]);
        for (size_t w = 0; w < SC_COUNTOF(words) && *words[w] <= first; w++)
            if (first == *words[w] && begins_with_word(sc_str_sub(name, i, name.n), words[w]))
                return true;
    }
    return ends_with_short_word(name);
}

/* Any header of a REST catalog may be its proof of identity. */
static bool is_catalog_header(struct sc_str name) {
    return sc_str_starts(name, SC_STR(SC_CATALOG_PREFIX)) && memmem(name.p, name.n, ".header.", strlen(".header."));
}

/* The settings that choose a provider of credentials name only classes. */
bool sc_is_secret_name(struct sc_str name) {
    const bool names_classes = sc_str_ends(name, SC_STR(".provider")) || sc_str_ends(name, SC_STR(".provider.type"));
    return is_catalog_header(name) || (!names_classes && has_word(name));
}

static bool is_name_char(char c) {
    return (sc_lower(c) >= 'a' && sc_lower(c) <= 'z') || (c >= '0' && c <= '9') || is_separator(c);
}

static bool is_quote(char c) {
    return c == '\'' || c == '"';
}

static char *mask(char *from, size_t n) {
    memset(from, '*', n);
    return from + n;
}

static bool is_next_url_of_list(const char *at) {
    return !strncmp(at, ",http://", strlen(",http://")) || !strncmp(at, ",https://", strlen(",https://"));
}

/* `at` follows "://". Returns the end of the authority, or of an HTTP URL. A password may have slashes, as AWS's secret
 * keys do, which shows in a "port" that is not a number. */
static char *redact_url(struct sc_str scheme, char *at) {
    char *end = at + strcspn(at, URL_ENDS "/?;");
    char *host = memrchr(at, '@', (size_t)(end - at));
    const char *port = host || *at == '[' ? NULL : memrchr(at, ':', (size_t)(end - at));
    if (port && port + 1 + strspn(port + 1, "0123456789") < end + (port + 1 == end)) {
        size_t n = 0;
        while (n < LOOKAHEAD_BYTES && !strchr(URL_ENDS "@", end[n]))
            n++;
        if (end[n] == '@')
            end = host = end + n;
    }
    char *colon = host ? memchr(at, ':', (size_t)(host - at)) : NULL;
    if (colon)
        mask(colon + 1, (size_t)(host - colon - 1));
    if (!sc_str_ieqc(scheme, "http") && !sc_str_ieqc(scheme, "https"))
        return end;
    for (end = host ? host : at; !strchr(URL_ENDS "?", *end) && !is_next_url_of_list(end);)
        end++;
    return *end == '?' ? mask(end + 1, strcspn(end + 1, URL_ENDS "[")) : end;
}

static char *redact_literal(char *at) {
    const char quote = *at++;
    while (*at && (*at != quote || at[1] == quote))
        at = mask(at, (*at == quote || *at == '\\') && at[1] ? 2 : 1);
    return at + (*at != 0);
}

/* In ODBC's syntax, where }} stands for a brace. */
static char *redact_braced(char *at) {
    for (at++; *at && (*at != '}' || at[1] == '}');)
        at = mask(at, *at == '}' ? 2 : 1);
    return at;
}

/* `at` follows "oracle". The password may be in double quotes, and is followed by the last @. */
static char *redact_oracle(char *at) {
    const size_t driver = !strncasecmp(at, ":thin:", 6) ? 6 : !strncasecmp(at, ":oci:", 5) ? 5 : 0;
    char *user = at + driver, *slash = user + (driver ? strcspn(user, "/@ \t\r\n'") : 0);
    if (!driver || *slash != '/')
        return driver ? slash : at;
    const size_t n = strcspn(slash, slash[1] == '"' ? "\r\n'" : " \t\r\n'");
    const char *host = memrchr(slash, '@', n);
    mask(slash + 1, host ? (size_t)(host - slash - 1) : n - 1);
    return slash + n;
}

/* `at` follows a secret name, and `before` precedes that. Returns the end of its value, or `at` if it has none. In a
 * URL's query or a connection string, a value ends only at their separator. */
static char *redact_value(char before, char *at, bool follows_set) {
    char *value = at + (is_quote(*at) || *at == '`');
    const bool is_quoted = value > at;
    value += strspn(value, " \t\r\n");
    const bool is_assigned = *value == '=' || (*value == ':' && is_quoted);
    const bool is_plain = *value == '=' && (value == at || before == ';' || follows_set);
    if (is_assigned)
        value += 1 + strspn(value + 1, " \t\r\n");
    if (is_quote(*value))
        return redact_literal(value);
    if (!is_plain)
        return at;
    if (*value == '{')
        return redact_braced(value);
    const char *ends = before == '?' || before == '&' ? URL_ENDS "&"
                       : before == ';' || follows_set ? "\r\n'\"`;"
                                                      : VALUE_ENDS;
    return mask(value, strcspn(value, ends));
}

void sc_redact_text(char *text) {
    const char *first = text + strspn(text, " \t\r\n");
    bool follows_set = false; /* the name is the first word after that of the statement SET */
    for (char *at = text; *at;) {
        const char *start = at;
        while (is_name_char(*at))
            at++;
        const struct sc_str name = {start, (size_t)(at - start)};
        if (!name.n)
            at++;
        else if (!strncmp(at, "://", 3))
            at = redact_url(name, at + 3);
        else if (sc_str_ieqc(name, "oracle"))
            at = redact_oracle(at);
        else if (sc_is_secret_name(name))
            at = redact_value(start > text ? start[-1] : ' ', at, follows_set);
        if (name.n)
            follows_set = start == first && sc_str_ieqc(name, "set");
    }
}

char *sc_redact_copy(struct sc_arena *a, struct sc_str text, size_t most) {
    /* The password of a URL is known only by the @ after it, which may lie beyond the cut. */
    char *copy = sc_arena_strndup(a, text.n ? text.p : "", SC_MIN(text.n, most + LOOKAHEAD_BYTES));
    if (!copy)
        return NULL;
    sc_redact_text(copy);
    if (text.n < most + sizeof ELLIPSIS)
        return copy;
    while (most && ((unsigned char)copy[most] & 0xc0) == 0x80) /* inside a UTF-8 character */
        most--;
    memcpy(copy + most, ELLIPSIS, sizeof ELLIPSIS);
    return copy;
}

struct sc_str sc_redact(struct sc_arena *a, struct sc_str key, struct sc_str value) {
    if (!value.n && !sc_is_secret_name(key))
        return value;
    char *copy = sc_is_secret_name(key) ? NULL : sc_arena_strndup(a, value.p, value.n);
    if (!copy)
        return SC_STR(SC_REDACTED);
    sc_redact_text(copy);
    return (struct sc_str){copy, value.n};
}

bool sc_has_secret(struct sc_str key, struct sc_str value) {
    struct sc_arena a = {0};
    const bool has_one = value.n && !sc_str_eq(sc_redact(&a, key, value), value);
    sc_arena_free(&a);
    return has_one;
}

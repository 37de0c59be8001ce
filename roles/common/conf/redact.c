#include "redact.h"

#include "catalogs.h"

#define URL_ENDS " \t\r\n'\"`"
#define VALUE_ENDS URL_ENDS "&;,)]"
#define ELLIPSIS "..."
#define LOOKAHEAD_BYTES 256u
#define SHORTEST_WORD (sizeof "token" - 1)
#define N_WITHHELD 11u /* of the words; clients of release 0.2.0 may read settings that have only the others */

static const char *const words[] = {
    "secret",      "password",       "token",       "access.key",   "accesskey",   "account.key",  "azure.sas.",
    "private.key", "encryption.key", "jaas.config", "keystore.key", "credential",  "access_key",   "access-key",
    "api_key",     "api.key",        "api-key",     "apikey",       "private_key", "provided-key", "passwd",
};

static bool has_word(struct sc_str name, size_t n_words) {
    for (size_t i = 0; i + SHORTEST_WORD <= name.n; i++) {
        const char first = sc_lower(name.p[i]);
        for (size_t w = 0; w < n_words; w++)
            if (first == *words[w] && sc_str_ieqc(sc_str_sub(name, i, i + strlen(words[w])), words[w]))
                return true;
    }
    return false;
}

/* Any header of a REST catalog may be its proof of identity. */
static bool is_catalog_header(struct sc_str name) {
    return sc_str_starts(name, SC_STR(SC_CATALOG_PREFIX)) && memmem(name.p, name.n, ".header.", strlen(".header."));
}

bool sc_is_secret_name(struct sc_str name) {
    return has_word(name, SC_COUNTOF(words)) || is_catalog_header(name);
}

bool sc_is_withheld_name(struct sc_str name) {
    return has_word(name, N_WITHHELD);
}

static bool is_name_char(char c) {
    return (sc_lower(c) >= 'a' && sc_lower(c) <= 'z') || (c >= '0' && c <= '9') || c == '.' || c == '_' || c == '-';
}

static bool is_quote(char c) {
    return c == '\'' || c == '"';
}

static char *mask(char *from, size_t n) {
    memset(from, '*', n);
    return from + n;
}

/* `at` follows "://". Returns the end of the authority, or of an HTTP URL. */
static char *redact_url(struct sc_str scheme, char *at) {
    char *end = at + strcspn(at, URL_ENDS "/?");
    char *host = memrchr(at, '@', (size_t)(end - at));
    char *colon = host ? memchr(at, ':', (size_t)(host - at)) : NULL;
    if (colon)
        mask(colon + 1, (size_t)(host - colon - 1));
    if (!sc_str_ieqc(scheme, "http") && !sc_str_ieqc(scheme, "https"))
        return end;
    end += strcspn(end, URL_ENDS "?");
    return *end == '?' ? mask(end + 1, strcspn(end + 1, URL_ENDS "[")) : end;
}

static char *redact_literal(char *at) {
    const char quote = *at++;
    while (*at && (*at != quote || at[1] == quote))
        at = mask(at, (*at == quote || *at == '\\') && at[1] ? 2 : 1);
    return at + (*at != 0);
}

/* `at` follows a secret name. Returns the end of its value, or `at` if it has none. */
static char *redact_value(char *at) {
    char *value = at + (is_quote(*at) || *at == '`');
    value += strspn(value, " \t\r\n");
    const bool is_assigned = *value == '=';
    const bool is_adjacent = is_assigned && value == at;
    if (is_assigned)
        value += 1 + strspn(value + 1, " \t\r\n");
    if (is_quote(*value))
        return redact_literal(value);
    return is_adjacent ? mask(value, strcspn(value, VALUE_ENDS)) : at;
}

void sc_redact_text(char *text) {
    for (char *at = text; *at;) {
        const char *start = at;
        while (is_name_char(*at))
            at++;
        const struct sc_str name = {start, (size_t)(at - start)};
        if (!name.n)
            at++;
        else if (!strncmp(at, "://", 3))
            at = redact_url(name, at + 3);
        else if (sc_is_secret_name(name))
            at = redact_value(at);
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

#include "protection.h"

#include "base/file_modes.h"
#include "private.h"

#define DEFAULT_UMASK 022u
#define ALL_PERMISSIONS 0777u
#define INVALID_UMASK SC_UMASK_KEY " is %.40s, but must be octal, as 027, or symbolic, as u=rwx,g=rx,o="

/* The first key with a value that begins so; NULL: none. */
static const char *key_with_prefix(const struct sc_remote_client *client, struct sc_str prefix) {
    for (size_t i = 0; i < client->n_settings; i++) {
        struct sc_str key = client->settings[i].key;
        if (sc_str_ieq(sc_str_sub(key, 0, prefix.n), prefix) && sc_remote_setting(client, key.p))
            return key.p;
    }
    return NULL;
}

struct sc_error *sc_store_call_refuse_settings(struct sc_remote_call *c, sc_backend_setting *lookup, const char *prefix,
                                               enum sc_protection_scope scope) {
    for (const struct sc_protection *s = sc_protections(); s->key; s++) {
        struct sc_str name = sc_str_c(s->key);
        const char *key = NULL;
        if (s->scope != scope)
            continue;
        if (sc_str_ends(name, SC_STR("*")))
            key = key_with_prefix(c->client, sc_str_sub(name, 0, name.n - 1));
        else if (sc_protection_is_asked(s, sc_str_c(lookup(c->client, s->key + strlen(prefix)))))
            key = s->key;
        if (key)
            return sc_store_call_fail(c, SC_E_STORAGE_SETTING,
                                      "%.200s asks for %s, which is not supported; to go on without that, set it to "
                                      "an empty value",
                                      key, s->what);
    }
    return NULL;
}

struct sc_error *sc_store_call_refuse_credential_store(struct sc_remote_call *c, const char *key, const char *secret) {
    return sc_store_call_fail(c, SC_E_STORAGE_SETTING,
                              "%s names a credential store, which cannot be read; set %s itself, or if the store does "
                              "not have it, set %s to an empty value",
                              key, secret, key);
}

static bool is_loopback(const char *host) {
    size_t n = host[0] == '[' ? strcspn(host, "]") + 1 : strcspn(host, ":/");
    struct sc_str name = sc_str_sub(sc_str_c(host), 0, n);
    if (strchr(host, '@'))
        return false;
    return sc_str_ieqc(name, "localhost") || sc_str_eqc(name, "[::1]") ||
           (sc_str_starts(name, SC_STR("127.")) && strspn(host, "0123456789.") == n);
}

bool sc_origin_is_exposed(const char *origin) {
    struct sc_str scheme = sc_str_sub(sc_str_c(origin), 0, strlen("http://"));
    return sc_str_ieqc(scheme, "http://") && !is_loopback(origin + scheme.n);
}

struct sc_error *sc_store_call_require_tls(struct sc_remote_call *c, const char *origin, const char *what,
                                           const char *setting) {
    if (!sc_origin_is_exposed(origin))
        return NULL;
    return sc_store_call_fail(c, SC_E_STORAGE_SETTING, "%s would be sent without TLS; use https:// in %s", what,
                              setting);
}

/* ---- the umask ---- */

/* "u=rwx,g=r-x,o=" names what is allowed. */
static bool parse_symbolic(struct sc_str text, unsigned *ret_allowed) {
    *ret_allowed = 0;
    for (struct sc_str clause; sc_text_next(&text, ',', &clause);) {
        unsigned who = 0, what = 0;
        size_t i = 0;
        for (; i < clause.n && strchr("ugoa", clause.p[i]); i++)
            who |= clause.p[i] == 'u' ? 0700u : clause.p[i] == 'g' ? 070u : clause.p[i] == 'o' ? 07u : ALL_PERMISSIONS;
        if (i == clause.n || !strchr("=+-", clause.p[i]))
            return false;
        const char operation = clause.p[i++];
        for (; i < clause.n && strchr("rwx-", clause.p[i]); i++)
            what |= clause.p[i] == 'r' ? 0444u : clause.p[i] == 'w' ? 0222u : clause.p[i] == 'x' ? 0111u : 0;
        if (i < clause.n)
            return false;
        who = who ? who : ALL_PERMISSIONS;
        *ret_allowed &= ~(operation == '=' ? who : operation == '-' ? who & what : 0);
        *ret_allowed |= operation == '-' ? 0 : who & what;
    }
    return true;
}

static bool parse_umask(const char *text, unsigned *ret) {
    unsigned allowed;
    if (strlen(text) <= strlen("0022") && !text[strspn(text, "01234567")])
        *ret = (unsigned)strtoul(text, NULL, 8) & ALL_PERMISSIONS;
    else if (parse_symbolic(sc_str_c(text), &allowed))
        *ret = ~allowed & ALL_PERMISSIONS;
    else
        return false;
    return true;
}

struct sc_error *sc_store_call_umask(struct sc_remote_call *c, unsigned *ret) {
    const char *text = sc_remote_setting(c->client, SC_UMASK_KEY);
    *ret = DEFAULT_UMASK;
    return !text || parse_umask(text, ret) ? NULL : sc_store_call_fail(c, SC_E_STORAGE_SETTING, INVALID_UMASK, text);
}

struct sc_error *sc_stores_file_modes(const struct sc_storage *storage, struct sc_str path, struct sc_file_modes *ret) {
    const struct sc_storage_view *v = sc_view_of(storage);
    const struct sc_str text = v ? sc_view_setting(v, SC_UMASK_KEY) : SC_STR("");
    *ret = (struct sc_file_modes){.is_set = text.n > 0};
    if (!text.n || parse_umask(text.p, &ret->umask))
        return NULL;
    return SC_ERR(STORAGE_SETTING, {"action", "create"}, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(path))},
                  {"reason", SC_F(INVALID_UMASK, text.p)});
}

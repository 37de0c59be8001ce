#include <sodium.h>

#include "net/http/client/text.h"
#include "private.h"

static const struct {
    enum sc_sasl_protection bit;
    const char *name, *word;
} protections[] = {{SC_SASL_AUTH, "auth", "authentication"},
                   {SC_SASL_AUTH_INT, "auth-int", "integrity"},
                   {SC_SASL_AUTH_CONF, "auth-conf", "privacy"}};

const char *sc_sasl_mechanism_name(enum sc_sasl_mechanism mechanism) {
    return mechanism == SC_SASL_GSSAPI ? "GSSAPI" : "DIGEST-MD5";
}

unsigned sc_sasl_parse_protections(struct sc_str list) {
    unsigned all = 0;
    for (struct sc_str item; sc_text_next(&list, ',', &item);) {
        size_t i = 0;
        while (i < SC_COUNTOF(protections) && !sc_str_ieqc(item, protections[i].name) &&
               !sc_str_ieqc(item, protections[i].word))
            i++;
        if (i == SC_COUNTOF(protections))
            return 0;
        all |= protections[i].bit;
    }
    return all;
}

/* ---- for mechanisms ---- */

struct sc_error *sc_sasl_failure(const struct sc_sasl *s, const char *reason) {
    return SC_ERR(IO,
                  {"action", s->is_complete       ? "exchange protected messages with"
                             : *s->options.keytab ? "authenticate"
                                                  : "authenticate to"},
                  {"path", s->options.peer}, {"reason", reason});
}

static const char *describe(struct sc_text *t, unsigned set) {
    const char *text = "";
    for (size_t i = 0; i < SC_COUNTOF(protections); i++)
        if (set & protections[i].bit)
            text =
                sc_text_printf(t, "%s%s%s (%s)", text, *text ? " or " : "", protections[i].word, protections[i].name);
    return *text ? text : "an unknown one";
}

struct sc_error *sc_sasl_choose_protection(struct sc_sasl *s, unsigned offered) {
    for (size_t i = SC_COUNTOF(protections); i--;) {
        s->protection = protections[i].bit;
        if (s->protection & offered & s->options.protections)
            return NULL;
    }
    struct sc_text t = {0};
    struct sc_error *e = sc_sasl_failure(
        s, sc_text_printf(&t, "it requires the protection %s, but %s allows only %s; set that as on the server",
                          describe(&t, offered), s->options.protection_setting, describe(&t, s->options.protections)));
    sc_arena_free(&t.mem);
    return e;
}

struct sc_error *sc_sasl_copy(struct sc_arena *a, const void *bytes, size_t n, struct sc_str *ret) {
    *ret = n ? sc_arena_str(a, (struct sc_str){bytes, n}) : SC_STR("");
    return ret->p ? NULL : sc_error_no_memory();
}

/* ---- the interface ---- */

struct sc_error *sc_sasl_new(const struct sc_sasl_options *o, struct sc_sasl **ret) {
    struct sc_sasl *s = *ret = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    struct sc_sasl_options *own = &s->options;
    *own = *o;
    s->methods = o->mechanism == SC_SASL_GSSAPI ? &sc_sasl_gssapi : &sc_sasl_digest_md5;
    if (o->keytab)
        s->methods = &sc_sasl_gssapi_server;
    own->password = NULL; /* sc_sasl_free erases it, so it must never be the caller's */
    const char **texts[] = {&own->service,   &own->host,  &own->user, &own->peer, &own->protection_setting,
                            &own->principal, &own->keytab};
    for (size_t i = 0; i < SC_COUNTOF(texts); i++)
        SC_TRY_ALLOC(*texts[i] = sc_arena_strdup(&s->mem, *texts[i] ? *texts[i] : ""));
    SC_TRY_ALLOC(own->password = sc_arena_strdup(&s->mem, o->password ? o->password : ""));
    return s->methods->start(s);
}

void sc_sasl_free(struct sc_sasl *s) {
    if (!s)
        return;
    if (s->state)
        s->methods->end(s);
    if (s->options.password)
        sodium_memzero((void *)(uintptr_t)s->options.password, strlen(s->options.password));
    sc_arena_free(&s->mem);
    free(s);
}

struct sc_error *sc_sasl_step(struct sc_sasl *s, struct sc_str challenge, struct sc_arena *a, struct sc_str *ret) {
    *ret = SC_STR("");
    if (s->is_complete || challenge.n > SC_SASL_MESSAGE_BYTES_MAX)
        return sc_sasl_failure(s, "it has sent a challenge that SASL does not allow");
    return s->methods->step(s, challenge, a, ret);
}

bool sc_sasl_is_complete(const struct sc_sasl *s) {
    return s->is_complete;
}

const char *sc_sasl_client_principal(const struct sc_sasl *s, struct sc_str *ret_name) {
    *ret_name = s->client_name;
    return s->client;
}

enum sc_sasl_protection sc_sasl_protection(const struct sc_sasl *s) {
    return s->protection;
}

size_t sc_sasl_wrap_bytes_max(const struct sc_sasl *s) {
    return SC_MAX(s->wrap_bytes_max, (size_t)1);
}

static struct sc_error *check_message(const struct sc_sasl *s, size_t n, size_t limit) {
    if (!s->is_complete || s->protection == SC_SASL_AUTH)
        return sc_sasl_failure(s, "no security layer has been negotiated");
    return n && n <= limit ? NULL : sc_sasl_failure(s, SC_F("a message has %zu bytes, not 1 to %zu", n, limit));
}

struct sc_error *sc_sasl_wrap(struct sc_sasl *s, struct sc_str plain, struct sc_arena *a, struct sc_str *ret) {
    SC_TRY(check_message(s, plain.n, s->wrap_bytes_max));
    return s->methods->wrap(s, plain, a, ret);
}

struct sc_error *sc_sasl_unwrap(struct sc_sasl *s, struct sc_str wrapped, struct sc_arena *a, struct sc_str *ret) {
    SC_TRY(check_message(s, wrapped.n, SC_SASL_MESSAGE_BYTES_MAX));
    return s->methods->unwrap(s, wrapped, a, ret);
}

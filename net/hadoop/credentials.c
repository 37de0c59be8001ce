#include "credentials.h"

#include <sodium.h>

#include "net/http/client/text.h"

#define MAGIC "HDTS"
#define ENTRIES_MAX 65536u

/* Hadoop's variable-length integer, where it is not negative: one byte, or one that counts the big-endian ones. */
static uint64_t get_number(struct sc_reader *r, int bytes_max) {
    int first = (int8_t)sc_get_u8(r);
    uint64_t value = first >= 0 ? (uint64_t)first : 0;
    r->failed |= first < 0 && (first > -113 || first < -112 - bytes_max);
    for (int n = first < 0 ? -112 - first : 0; n > 0 && !r->failed; n--)
        value = value << 8 | sc_get_u8(r);
    return value;
}

static size_t get_length(struct sc_reader *r) {
    return (size_t)get_number(r, 4);
}

static void put_length(struct sc_buf *b, size_t value) {
    int n = 0;
    for (size_t rest = value; value > INT8_MAX && rest; rest >>= 8)
        n++;
    sc_put_u8(b, (uint8_t)(n ? -112 - n : (int)value));
    while (n--)
        sc_put_u8(b, (uint8_t)(value >> 8 * n));
}

static void put_text(struct sc_buf *b, struct sc_str text) {
    put_length(b, text.n);
    sc_put_bytes(b, text.p, text.n);
}

/* NUL-terminated. */
static struct sc_str get_text(struct sc_arena *a, struct sc_reader *r) {
    size_t n = get_length(r);
    const char *p = (const char *)sc_get_bytes(r, n);
    struct sc_str copy = p ? sc_arena_str(a, (struct sc_str){p, n}) : (struct sc_str){0};
    r->failed |= !copy.p;
    return copy;
}

static Hadoop__Token *get_token(struct sc_arena *a, struct sc_reader *r) {
    Hadoop__Token *token = SC_NEW(a, Hadoop__Token);
    r->failed |= !token;
    if (!token)
        return NULL;
    hadoop__token__init(token);
    token->identifier = sc_protobuf_bytes(get_text(a, r));
    token->password = sc_protobuf_bytes(get_text(a, r));
    token->kind = sc_hadoop_chars(get_text(a, r).p);
    token->service = sc_hadoop_chars(get_text(a, r).p);
    return token;
}

static Hadoop__Credential **get_entries(struct sc_arena *a, struct sc_reader *r, bool are_tokens, size_t *ret_n) {
    size_t n = get_length(r);
    r->failed |= n > SC_MIN(sc_get_left(r), (size_t)ENTRIES_MAX);
    Hadoop__Credential *entries = r->failed ? NULL : SC_NEW_N(a, Hadoop__Credential, n);
    Hadoop__Credential **all = entries ? SC_NEW_N(a, Hadoop__Credential *, n) : NULL;
    r->failed |= !all;
    for (size_t i = 0; all && i < n && !r->failed; i++) {
        all[i] = &entries[i];
        hadoop__credential__init(all[i]);
        all[i]->alias = sc_hadoop_chars(get_text(a, r).p);
        all[i]->has_secret = !are_tokens;
        if (are_tokens)
            all[i]->token = get_token(a, r);
        else
            all[i]->secret = sc_protobuf_bytes(get_text(a, r));
    }
    *ret_n = n;
    return all;
}

const Hadoop__Credentials *sc_hadoop_parse_credentials(struct sc_arena *a, struct sc_str file) {
    struct sc_reader r = sc_reader(file.p, file.n);
    const unsigned char *magic = sc_get_bytes(&r, strlen(MAGIC));
    uint8_t version = sc_get_u8(&r);
    Hadoop__Credentials *c = NULL;
    if (r.failed || memcmp(magic, MAGIC, strlen(MAGIC)) != 0)
        return NULL;
    if (version == 1)
        sc_error_free(sc_hadoop_unpack(a, &hadoop__credentials__descriptor, sc_get_str(&r), "", &c));
    if (version == 0 && (c = SC_NEW(a, Hadoop__Credentials))) {
        hadoop__credentials__init(c);
        c->tokens = get_entries(a, &r, true, &c->n_tokens);
        c->secrets = get_entries(a, &r, false, &c->n_secrets);
    }
    return r.failed ? NULL : c;
}

const Hadoop__Token *sc_hadoop_token_of_kind(const Hadoop__Credentials *c, const char *kind) {
    for (size_t i = 0; i < c->n_tokens; i++)
        if (c->tokens[i]->token && !strcmp(c->tokens[i]->token->kind, kind))
            return c->tokens[i]->token;
    return NULL;
}

struct sc_str sc_hadoop_secret(const Hadoop__Credentials *c, const char *alias) {
    for (size_t i = 0; i < c->n_secrets; i++)
        if (!strcmp(c->secrets[i]->alias, alias))
            return sc_protobuf_str(c->secrets[i]->secret);
    return (struct sc_str){0};
}

void sc_hadoop_put_token(struct sc_buf *b, const Hadoop__Token *token) {
    put_text(b, sc_protobuf_str(token->identifier));
    put_text(b, sc_protobuf_str(token->password));
    put_text(b, sc_str_c(token->kind));
    put_text(b, sc_str_c(token->service));
}

void sc_hadoop_put_credentials(struct sc_buf *b, Hadoop__Credential *const *tokens, size_t n, const char *alias,
                               struct sc_str secret) {
    sc_put_bytes(b, MAGIC, strlen(MAGIC));
    sc_put_u8(b, 0);
    put_length(b, n);
    for (size_t i = 0; i < n; i++) {
        b->failed |= !tokens[i]->token;
        put_text(b, sc_str_c(tokens[i]->alias));
        if (tokens[i]->token)
            sc_hadoop_put_token(b, tokens[i]->token);
    }
    put_length(b, 1);
    put_text(b, sc_str_c(alias));
    put_text(b, secret);
}

Hadoop__Token *sc_hadoop_parse_token(struct sc_arena *a, struct sc_str bytes) {
    struct sc_reader r = sc_reader(bytes.p, bytes.n);
    Hadoop__Token *token = get_token(a, &r);
    return r.failed ? NULL : token;
}

Hadoop__Token *sc_hadoop_token_from_text(struct sc_arena *a, struct sc_str text) {
    unsigned char *bytes = text.n ? sc_arena_alloc(a, text.n) : NULL;
    size_t n = 0;
    if (!bytes ||
        sodium_base642bin(bytes, text.n, text.p, text.n, "=\r\n", &n, NULL, sodium_base64_VARIANT_URLSAFE_NO_PADDING))
        return NULL;
    return sc_hadoop_parse_token(a, (struct sc_str){(const char *)bytes, n});
}

/* The identifier: a version, the owner, the renewer and the real user, then the two dates. */
bool sc_hadoop_token_dates(const Hadoop__Token *token, int64_t *ret_issued_ms, int64_t *ret_last_ms) {
    struct sc_reader r = sc_reader(token->identifier.data, token->identifier.len);
    const uint8_t version = sc_get_u8(&r);
    for (int i = 0; i < 3; i++)
        (void)sc_get_bytes(&r, get_length(&r));
    *ret_issued_ms = (int64_t)get_number(&r, 8);
    *ret_last_ms = (int64_t)get_number(&r, 8);
    return !r.failed && !version && *ret_issued_ms >= 0 && *ret_last_ms >= 0;
}

Hadoop__Credential *sc_hadoop_credential(struct sc_arena *a, const char *alias, const Hadoop__Token *token) {
    Hadoop__Credential *c = SC_NEW(a, Hadoop__Credential);
    if (!c)
        return NULL;
    hadoop__credential__init(c);
    c->alias = sc_arena_strdup(a, alias);
    c->token = sc_hadoop_copy(a, &token->base);
    return c->alias && c->token ? c : NULL;
}

struct sc_error *sc_hadoop_own_credentials(struct sc_arena *a, const Hadoop__Credentials **ret) {
    const char *path = getenv(SC_HADOOP_CREDENTIALS_VARIABLE);
    struct sc_text t = {0};
    struct sc_str file;
    *ret = NULL;
    if (!path || !*path)
        return NULL;
    int failure = sc_text_read_file(&t, path, &file);
    *ret = failure ? NULL : sc_hadoop_parse_credentials(a, file);
    sc_arena_free(&t.mem);
    return *ret ? NULL
                : SC_ERR(IO, {"action", "read the credentials"}, {"path", path},
                         {"reason", failure ? strerror(failure) : "the file is not valid"});
}

struct sc_error *sc_hadoop_own_token(struct sc_arena *a, const char *kind, const Hadoop__Token **ret) {
    const Hadoop__Credentials *all = NULL;
    struct sc_error *e = sc_hadoop_own_credentials(a, &all);
    *ret = all ? sc_hadoop_token_of_kind(all, kind) : NULL;
    return e;
}

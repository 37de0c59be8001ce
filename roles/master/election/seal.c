#include "seal.h"

#include <limits.h>
#include <sodium.h>

#define MARK "SCR1"

enum {
    MARK_BYTES = 4,
    NONCE_AT = MARK_BYTES + SC_KEY_ID_CHARS - 1,
    HEADER_BYTES = NONCE_AT + crypto_aead_xchacha20poly1305_ietf_NPUBBYTES,
    TAG_BYTES = crypto_aead_xchacha20poly1305_ietf_ABYTES,
};

struct context {
    unsigned char key[SC_KEY_BYTES];
    unsigned char associated[NONCE_AT + SC_OBJECT_NAME_CHARS];
    size_t associated_bytes;
};

static void prepare(struct context *c, const unsigned char *cluster_key, const unsigned char *header,
                    struct sc_object_id id) {
    sc_key_derive(cluster_key, "recovery", c->key);
    memcpy(c->associated, header, NONCE_AT);
    c->associated_bytes = NONCE_AT + strlen(sc_object_name(id, (char *)c->associated + NONCE_AT));
}

static void replace_data(struct sc_store_request *q, struct sc_buf data) {
    sc_buf_free(&q->data);
    q->data = data;
}

static struct sc_error *seal(const struct sc_keyring *keys, struct sc_store_request *q) {
    struct sc_buf sealed = {.limit = SC_OBJECT_MAX_BYTES};
    struct context c;
    char key_id[SC_KEY_ID_CHARS];
    unsigned char *p = sc_buf_reserve(&sealed, HEADER_BYTES + q->data.n + TAG_BYTES);
    SC_TRY_ALLOC(p);
    sc_key_id(sc_keyring_key(keys, 0), key_id);
    sc_put_bytes(&sealed, MARK, MARK_BYTES);
    sc_put_bytes(&sealed, key_id, SC_KEY_ID_CHARS - 1);
    randombytes_buf(p + NONCE_AT, HEADER_BYTES - NONCE_AT);
    prepare(&c, sc_keyring_key(keys, 0), p, q->object);
    crypto_aead_xchacha20poly1305_ietf_encrypt(p + HEADER_BYTES, NULL, q->data.p, q->data.n, c.associated,
                                               c.associated_bytes, NULL, p + NONCE_AT, c.key);
    sodium_memzero(&c, sizeof c);
    sealed.n = HEADER_BYTES + q->data.n + TAG_BYTES;
    replace_data(q, sealed);
    return NULL;
}

static struct sc_error *corrupt(const char *path, const char *reason) {
    return SC_ERR(FILE_CORRUPT, {"path", path}, {"offset", "0"}, {"reason", reason});
}

static const unsigned char *find_key(const struct sc_keyring *keys, const unsigned char *header) {
    const unsigned char *key;
    char key_id[SC_KEY_ID_CHARS];
    for (size_t i = 0; (key = sc_keyring_key(keys, i)); i++) {
        sc_key_id(key, key_id);
        if (!memcmp(header + MARK_BYTES, key_id, SC_KEY_ID_CHARS - 1))
            break;
    }
    return key;
}

static struct sc_error *unseal(const struct sc_keyring *keys, const char *path, struct sc_store_request *q) {
    const unsigned char *p = q->data.p;
    if (q->data.n < HEADER_BYTES + TAG_BYTES || memcmp(p, MARK, MARK_BYTES) != 0)
        return corrupt(path, "it is truncated, or not a recovery object of this release");
    const unsigned char *cluster_key = find_key(keys, p);
    if (!cluster_key)
        return SC_ERR(KEY_FILE, {"path", "of this master"},
                      {"reason", SC_F("it lacks the key that %s is sealed with; add that key to it", path)});
    const size_t n = q->data.n - HEADER_BYTES - TAG_BYTES;
    struct sc_buf plain = {0};
    struct context c;
    SC_TRY_ALLOC(sc_buf_reserve(&plain, n));
    prepare(&c, cluster_key, p, q->object);
    int status = crypto_aead_xchacha20poly1305_ietf_decrypt(plain.p, NULL, NULL, p + HEADER_BYTES, n + TAG_BYTES,
                                                            c.associated, c.associated_bytes, p + NONCE_AT, c.key);
    sodium_memzero(&c, sizeof c);
    plain.n = status ? 0 : n;
    replace_data(q, plain);
    q->has_old_key = cluster_key != sc_keyring_key(keys, 0);
    return status ? corrupt(path, "its authentication tag does not match") : NULL;
}

void sc_store_execute_sealed(struct sc_election_store *s, const struct sc_keyring *keys, struct sc_store_request *q) {
    char name[SC_OBJECT_NAME_CHARS], path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%s", s->objects, sc_object_name(q->object, name));
    q->error = q->operation == SC_STORE_PUT ? seal(keys, q) : NULL;
    if (!q->error)
        q->error = s->execute(s, q);
    if (!q->error && q->operation == SC_STORE_GET && !q->is_missing)
        q->error = unseal(keys, path, q);
}

/* Artifacts between a driver and its executors are named by their digest: BLAKE2b-256 in lower-case hexadecimal. */
#ifndef SC_PROTO_ARTIFACTS_H
#define SC_PROTO_ARTIFACTS_H

#include <sodium.h>

#include "base/str.h"

#define SC_ARTIFACT_DIGEST_BYTES 32u
#define SC_ARTIFACT_CHUNK_BYTES ((size_t)1 << 20)

struct sc_artifact_digest {
    char text[2 * SC_ARTIFACT_DIGEST_BYTES + 1]; /* NUL-terminated */
};

/* Content is added with crypto_generichash_update. */
static inline void sc_artifact_digest_begin(crypto_generichash_state *state) {
    const int status = sodium_init(); /* it only selects a faster implementation here */
    (void)status;
    crypto_generichash_init(state, NULL, 0, SC_ARTIFACT_DIGEST_BYTES);
}

static inline struct sc_artifact_digest sc_artifact_digest_end(crypto_generichash_state *state) {
    unsigned char bytes[SC_ARTIFACT_DIGEST_BYTES];
    struct sc_artifact_digest digest;
    crypto_generichash_final(state, bytes, sizeof bytes);
    sodium_bin2hex(digest.text, sizeof digest.text, bytes, sizeof bytes);
    return digest;
}

static inline bool sc_artifact_digest_parse(struct sc_str text, struct sc_artifact_digest *ret) {
    if (text.n != sizeof ret->text - 1)
        return false;
    memcpy(ret->text, text.p, text.n);
    ret->text[text.n] = 0;
    return strspn(ret->text, "0123456789abcdef") == text.n;
}

#endif

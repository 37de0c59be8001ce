/* Digests and signatures for requests. Any thread. */
#ifndef SC_HTTP_CLIENT_CRYPTO_H
#define SC_HTTP_CLIENT_CRYPTO_H

#include "libraries.h"
#include "text.h"

#define SC_SHA256_BYTES 32u
#define SC_MD5_BYTES 16u

void sc_hmac_sha256(struct sc_str key, struct sc_str message, unsigned char ret[SC_SHA256_BYTES]);
struct sc_error *sc_sha256(struct sc_libraries *l, struct sc_str bytes, unsigned char ret[SC_SHA256_BYTES]);
/* *ret_done is false where a FIPS policy forbids MD5. */
struct sc_error *sc_digest_md5(struct sc_libraries *l, struct sc_str bytes, unsigned char ret[SC_MD5_BYTES],
                               bool *ret_done);
/* RSASSA-PKCS1-v1_5 with SHA-256, in base64url. *ret is NULL if `pem` is not an unencrypted private key. */
struct sc_error *sc_sign_rs256(struct sc_libraries *l, struct sc_text *t, struct sc_str pem, struct sc_str message,
                               const char **ret);

#endif

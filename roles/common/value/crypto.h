/* Digests and AES by OpenSSL, which is loaded when it is first needed. One thread at a time. */
#ifndef SC_EXPR_CRYPTO_H
#define SC_EXPR_CRYPTO_H

#include "base/buf.h"
#include "base/error.h"

struct sc_crypto;

/* UNSUPPORTED_FEATURE when OpenSSL is not installed. */
struct sc_error *sc_crypto_open(struct sc_crypto **ret);
void sc_crypto_close(struct sc_crypto *c); /* NULL is fine */

#define SC_DIGEST_MAX 64u
/* The value of each is its size in bytes. */
enum sc_digest_kind { SC_DIGEST_MD5 = 16, SC_DIGEST_SHA1 = 20, SC_DIGEST_SHA224 = 28, SC_DIGEST_SHA256 = 32, SC_DIGEST_SHA384 = 48, SC_DIGEST_SHA512 = 64 };
/* Writes the digest and returns its size. */
unsigned sc_crypto_digest(const struct sc_crypto *c, enum sc_digest_kind digest, struct sc_str data, unsigned char *out);
/* The message authentication code HMAC (RFC 2104), likewise. */
unsigned sc_crypto_hmac(const struct sc_crypto *c, const char *name, struct sc_str key, struct sc_str data, unsigned char *out);

enum sc_aes_mode { SC_AES_ECB, SC_AES_CBC, SC_AES_GCM };
#define SC_AES_TAG 16u
bool sc_crypto_random(const struct sc_crypto *c, unsigned char *out, size_t n);
/* Appends the text, encrypted or decrypted; a GCM's tag stands behind it. key: 16, 24 or 32 bytes. False when it does not fit together. */
bool sc_crypto_aes(const struct sc_crypto *c, enum sc_aes_mode mode, bool encrypt, struct sc_str key, struct sc_str iv, struct sc_str aad, struct sc_str data,
                   struct sc_buf *out);

#endif

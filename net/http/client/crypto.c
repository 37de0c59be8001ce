#include "crypto.h"

#include <limits.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <sodium.h>

#include "sonames.h"

#define SIGNATURE_BYTES_MAX 1024u

struct functions {
#define SC_FN(name) __typeof__(name) *(name);
#include "net/lazy/crypto.def"
#undef SC_FN
};

static struct sc_error *load(struct sc_libraries *l, const struct functions **ret) {
    static const char *const names[] = {
#define SC_FN(name) #name,
#include "net/lazy/crypto.def"
#undef SC_FN
    };
    static const struct sc_library_spec spec = {SC_SONAME_CRYPTO, "libssl3", names, SC_COUNTOF(names)};
    return sc_library_get(&l->crypto, &spec, (const void **)ret);
}

void sc_hmac_sha256(struct sc_str key, struct sc_str message, unsigned char ret[SC_SHA256_BYTES]) {
    crypto_auth_hmacsha256_state state;
    crypto_auth_hmacsha256_init(&state, (const unsigned char *)key.p, key.n);
    crypto_auth_hmacsha256_update(&state, (const unsigned char *)message.p, message.n);
    crypto_auth_hmacsha256_final(&state, ret);
}

/* OpenSSL's, since every uploaded byte is hashed and libsodium does not use the processor's instructions for it. */
struct sc_error *sc_sha256(struct sc_libraries *l, struct sc_str bytes, unsigned char ret[SC_SHA256_BYTES]) {
    const struct functions *f;
    SC_TRY(load(l, &f));
    return f->EVP_Digest(bytes.p, bytes.n, ret, NULL, f->EVP_sha256(), NULL) ? NULL : sc_error_no_memory();
}

struct sc_error *sc_digest_md5(struct sc_libraries *l, struct sc_str bytes, unsigned char ret[SC_MD5_BYTES],
                               bool *ret_done) {
    const struct functions *f;
    SC_TRY(load(l, &f));
    *ret_done = f->EVP_Digest(bytes.p, bytes.n, ret, NULL, f->EVP_md5(), NULL) == 1;
    f->ERR_clear_error();
    return NULL;
}

struct sc_error *sc_sign_rs256(struct sc_libraries *l, struct sc_text *t, struct sc_str pem, struct sc_str message,
                               const char **ret) {
    const struct functions *f;
    unsigned char signature[SIGNATURE_BYTES_MAX];
    size_t n = sizeof signature;
    char password[] = ""; /* without one, OpenSSL would ask on the terminal */
    SC_TRY(load(l, &f));
    BIO *text = pem.n <= INT_MAX ? f->BIO_new_mem_buf(pem.p, (int)pem.n) : NULL;
    EVP_PKEY *key = text ? f->PEM_read_bio_PrivateKey(text, NULL, NULL, password) : NULL;
    EVP_MD_CTX *context = key ? f->EVP_MD_CTX_new() : NULL;
    bool is_signed = context && f->EVP_DigestSignInit(context, NULL, f->EVP_sha256(), NULL, key) == 1 &&
                     f->EVP_DigestSign(context, signature, &n, (const unsigned char *)message.p, message.n) == 1;
    *ret = is_signed ? sc_text_base64url(t, signature, n) : NULL;
    f->EVP_MD_CTX_free(context);
    f->EVP_PKEY_free(key);
    f->BIO_free(text);
    f->ERR_clear_error();
    return NULL;
}

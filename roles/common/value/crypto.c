#include "crypto.h"

#include <dlfcn.h>
#define OPENSSL_SUPPRESS_DEPRECATED
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/md5.h>
#include <openssl/rand.h>
#include <openssl/sha.h>

#include "sonames.h"

/* Through EVP, to begin a digest takes longer than a short text does. */
#define DIGESTS(D) D(MD5, MD5_CTX) D(SHA1, SHA_CTX) D(SHA224, SHA256_CTX) D(SHA256, SHA256_CTX) D(SHA384, SHA512_CTX) D(SHA512, SHA512_CTX)
#define STEPS(name, state) F(name##_Init) F(name##_Update) F(name##_Final)
#define FUNCTIONS(F)                                                                                                                             \
    F(EVP_get_digestbyname) F(HMAC) F(RAND_bytes) F(EVP_get_cipherbyname) F(EVP_CIPHER_CTX_new) F(EVP_CIPHER_CTX_free) F(EVP_CipherInit_ex) \
    F(EVP_CIPHER_CTX_ctrl) F(EVP_CipherUpdate) F(EVP_CipherFinal_ex) DIGESTS(STEPS) F(OPENSSL_init_crypto)

struct sc_crypto {
    void *lib;
#define F(name) __typeof__(&name) name##_;
    FUNCTIONS(F)
#undef F
};

struct sc_error *sc_crypto_open(struct sc_crypto **ret) {
    struct sc_crypto *c = calloc(1, sizeof *c);
    SC_TRY_ALLOC(c);
    c->lib = dlopen(SC_SONAME_CRYPTO, RTLD_LAZY | RTLD_LOCAL);
    bool ok = c->lib != NULL;
#define F(name) ok = ok && (c->name##_ = (__typeof__(&name))(uintptr_t)dlsym(c->lib, #name));
    FUNCTIONS(F)
#undef F
    /* Its handler at exit would take the library apart under threads that still run tasks, or are yet to end. */
    if (ok && c->OPENSSL_init_crypto_(OPENSSL_INIT_NO_ATEXIT, NULL)) {
        *ret = c;
        return NULL;
    }
    sc_crypto_close(c);
    return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "digests and AES without OpenSSL (install the package libssl3)"});
}

void sc_crypto_close(struct sc_crypto *c) {
    free(c); /* the library stays: it has handlers for the end of threads */
}

unsigned sc_crypto_digest(const struct sc_crypto *c, enum sc_digest_kind digest, struct sc_str data, unsigned char *out) {
    switch (digest) {
#define D(name, state)                            \
    case SC_DIGEST_##name: {                      \
        state s;                                  \
        c->name##_Init_(&s);                      \
        c->name##_Update_(&s, data.p, data.n);    \
        c->name##_Final_(out, &s);                \
        break;                                    \
    }
        DIGESTS(D)
#undef D
    }
    return digest;
}

unsigned sc_crypto_hmac(const struct sc_crypto *c, const char *name, struct sc_str key, struct sc_str data, unsigned char *out) {
    unsigned n = 0;
    const EVP_MD *md = c->EVP_get_digestbyname_(name);
    return md && key.n <= INT32_MAX && c->HMAC_(md, key.p, (int)key.n, (const unsigned char *)data.p, data.n, out, &n) ? n : 0;
}

bool sc_crypto_random(const struct sc_crypto *c, unsigned char *out, size_t n) { return c->RAND_bytes_(out, (int)n) == 1; }

static bool run(const struct sc_crypto *c, EVP_CIPHER_CTX *x, const EVP_CIPHER *cipher, enum sc_aes_mode mode, bool encrypt, struct sc_str key, struct sc_str iv,
                struct sc_str aad, struct sc_str data, struct sc_buf *out) {
    int n;
    unsigned char tag[SC_AES_TAG], *to = sc_buf_reserve(out, data.n + 32);
    bool gcm = mode == SC_AES_GCM;
    if (!to || !c->EVP_CipherInit_ex_(x, cipher, NULL, (const unsigned char *)key.p, mode == SC_AES_ECB ? NULL : (const unsigned char *)iv.p, encrypt)) return false;
    if (aad.n && !c->EVP_CipherUpdate_(x, NULL, &n, (const unsigned char *)aad.p, (int)aad.n)) return false;
    if (gcm && !encrypt) {
        if (data.n < SC_AES_TAG) return false;
        data.n -= SC_AES_TAG;
        memcpy(tag, data.p + data.n, SC_AES_TAG);
        if (!c->EVP_CIPHER_CTX_ctrl_(x, EVP_CTRL_AEAD_SET_TAG, SC_AES_TAG, tag)) return false;
    }
    if (!c->EVP_CipherUpdate_(x, to, &n, (const unsigned char *)data.p, (int)data.n)) return false;
    out->n += (size_t)n;
    if (!c->EVP_CipherFinal_ex_(x, to + n, &n)) return false;
    out->n += (size_t)n;
    if (!gcm || !encrypt) return true;
    if (!c->EVP_CIPHER_CTX_ctrl_(x, EVP_CTRL_AEAD_GET_TAG, SC_AES_TAG, tag)) return false;
    sc_put_bytes(out, tag, SC_AES_TAG);
    return true;
}

bool sc_crypto_aes(const struct sc_crypto *c, enum sc_aes_mode mode, bool encrypt, struct sc_str key, struct sc_str iv, struct sc_str aad, struct sc_str data,
                   struct sc_buf *out) {
    static const char *const names[] = {"ECB", "CBC", "GCM"};
    char name[32];
    if (data.n > INT32_MAX - 64 || aad.n > INT32_MAX) return false;
    snprintf(name, sizeof name, "AES-%zu-%s", key.n * 8, names[mode]);
    const EVP_CIPHER *cipher = c->EVP_get_cipherbyname_(name);
    EVP_CIPHER_CTX *x = cipher ? c->EVP_CIPHER_CTX_new_() : NULL;
    bool ok = x && run(c, x, cipher, mode, encrypt, key, iv, aad, data, out);
    if (x) c->EVP_CIPHER_CTX_free_(x);
    return ok;
}

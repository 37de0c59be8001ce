#include "crypto.h"

#include <dlfcn.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

#include "sonames.h"

#if OPENSSL_VERSION_NUMBER >= 0x30000000L
#define FETCHING(F) F(EVP_MD_fetch) F(EVP_MD_free)
#define FETCH_DIGEST(c, name) (c)->EVP_MD_fetch_(NULL, name, NULL)
#define FREE_DIGEST(c) (c)->EVP_MD_free_((c)->md)
#else /* its digests are constants */
#define FETCHING(F)
#define FETCH_DIGEST(c, name) (EVP_MD *)(uintptr_t)(c)->EVP_get_digestbyname_(name)
#define FREE_DIGEST(c) (void)(c)
#endif

#define FUNCTIONS(F)                                                                                                                             \
    F(EVP_get_digestbyname) F(HMAC) F(RAND_bytes) F(EVP_get_cipherbyname) F(EVP_CIPHER_CTX_new) F(EVP_CIPHER_CTX_free) F(EVP_CipherInit_ex) \
    F(EVP_CIPHER_CTX_ctrl) F(EVP_CipherUpdate) F(EVP_CipherFinal_ex) FETCHING(F) F(EVP_MD_CTX_new) F(EVP_MD_CTX_free) \
    F(EVP_DigestInit_ex) F(EVP_DigestUpdate) F(EVP_DigestFinal_ex) F(OPENSSL_init_crypto)

struct sc_crypto {
    void *lib;
    const char *name; /* of the last digest: looking one up takes longer than a short text does */
    EVP_MD *md;
    EVP_MD_CTX *digest;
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
    if (c && c->digest) c->EVP_MD_CTX_free_(c->digest);
    if (c && c->md) FREE_DIGEST(c);
    free(c); /* the library stays: it has handlers for the end of threads */
}

unsigned sc_crypto_digest(struct sc_crypto *c, const char *name, struct sc_str data, unsigned char *out) {
    unsigned n = 0;
    if (!c->digest) c->digest = c->EVP_MD_CTX_new_();
    if (c->name != name) {
        FREE_DIGEST(c);
        c->md = FETCH_DIGEST(c, c->name = name);
    }
    if (!c->digest || !c->md || !c->EVP_DigestInit_ex_(c->digest, c->md, NULL) || !c->EVP_DigestUpdate_(c->digest, data.p, data.n)) return 0;
    return c->EVP_DigestFinal_ex_(c->digest, out, &n) ? n : 0;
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

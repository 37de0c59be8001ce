/* md5, sha, sha2, hmac, and AES. */
#include "roles/common/value/crypto.h"
#include "roles/common/expr/eval/kernel.h"

struct crypto_local {
    struct sc_local base;
    struct sc_crypto *crypto;
};
static void free_crypto(struct sc_local *l) {
    sc_crypto_close(((struct crypto_local *)l)->crypto);
    free(l);
}
static struct sc_error *crypto(struct sc_call *c, struct sc_crypto **ret) {
    if (!*c->local) {
        struct crypto_local *l = calloc(1, sizeof *l);
        SC_TRY_ALLOC(l);
        l->base.free = free_crypto;
        *c->local = &l->base;
        SC_TRY(sc_crypto_open(&l->crypto));
    }
    *ret = ((struct crypto_local *)*c->local)->crypto;
    return NULL;
}

static const char *function_name(const struct sc_call *c) { return sc_arena_printf(c->heap, "`%s`", sc_fn_info((enum sc_fn)c->e->fn)->name); }

/* ---- digests ---- */

static void put_hex(struct sc_buf *b, const unsigned char *p, unsigned n) {
    static const char digits[] = "0123456789abcdef";
    for (unsigned i = 0; i < n; i++) sc_put_bytes(b, (const char[]){digits[p[i] >> 4], digits[p[i] & 15]}, 2);
}

static struct sc_error *digest(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    static const struct {
        int32_t bits;
        const char *name;
    } sha2[] = {{0, "SHA256"}, {224, "SHA224"}, {256, "SHA256"}, {384, "SHA384"}, {512, "SHA512"}};
    const char *name = c->e->fn == SC_F_MD5 ? "MD5" : c->e->fn == SC_F_SHA1 ? "SHA1" : NULL;
    for (size_t k = 0; k < SC_COUNTOF(sha2) && !name; k++)
        if (sha2[k].bits == SC_ARG(c, int32_t, 1, i)) name = sha2[k].name;
    struct sc_crypto *lib;
    unsigned char out[SC_DIGEST_MAX];
    SC_TRY(crypto(c, &lib));
    unsigned n = name ? sc_crypto_digest(lib, name, sc_arg_str(c, 0, i), out) : 0;
    if (n)
        put_hex(b, out, n);
    else
        sc_call_null(c, i); /* other lengths there are none */
    return NULL;
}
SC_TEXTS(k_digest, digest)

/* hmac(key, message, algorithm): the bytes themselves. */
static struct sc_error *hmac(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    static const char *const names[][3] = {{"SHA-256", "SHA256", "SHA256"}, {"SHA-224", "SHA224", "SHA224"}, {"SHA-384", "SHA384", "SHA384"},
                                           {"SHA-512", "SHA512", "SHA512"}, {"SHA-1", "SHA1", "SHA1"}, {"MD5", "MD5", "MD5"}};
    struct sc_str wanted = sc_arg_str(c, 2, i);
    const char *name = NULL;
    struct sc_crypto *lib;
    unsigned char out[SC_DIGEST_MAX];
    for (size_t k = 0; k < SC_COUNTOF(names) && !name; k++)
        if (sc_str_ieqc(wanted, names[k][0]) || sc_str_ieqc(wanted, names[k][1])) name = names[k][2];
    if (!name)
        return sc_error_at(SC_ERR(HMAC_ALGORITHM, {"parameter", "`algorithm`"}, {"functionName", function_name(c)}, {"algorithm", SC_F("'" SC_STR_FMT "'", SC_STR_ARG(wanted))}),
                           c->e->at);
    SC_TRY(crypto(c, &lib));
    unsigned n = sc_crypto_hmac(lib, name, sc_arg_str(c, 0, i), sc_arg_str(c, 1, i), out);
    if (!n) return sc_error_at(SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("HMAC with %s, which the installed OpenSSL does not provide", name)}), c->e->at);
    sc_put_bytes(b, out, n);
    return NULL;
}
SC_TEXTS(k_hmac, hmac)

/* ---- AES ---- */

static struct sc_error *aes_error(const struct sc_call *c, const char *detail) {
    return sc_error_at(SC_ERR(AES_CRYPTO_ERROR, {"parameter", "`expr`, `key`"}, {"functionName", function_name(c)}, {"detailMessage", detail}), c->e->at);
}

static struct sc_error *aes_mode(const struct sc_call *c, struct sc_str mode, struct sc_str padding, enum sc_aes_mode *ret) {
    static const struct {
        const char *mode, *padding;
        enum sc_aes_mode id;
    } modes[] = {{"ECB", "PKCS", SC_AES_ECB}, {"CBC", "PKCS", SC_AES_CBC}, {"GCM", "NONE", SC_AES_GCM}};
    for (size_t i = 0; i < SC_COUNTOF(modes); i++)
        if (sc_str_ieqc(mode, modes[i].mode) && (sc_str_ieqc(padding, modes[i].padding) || sc_str_ieqc(padding, "DEFAULT"))) {
            *ret = modes[i].id;
            return NULL;
        }
    return sc_error_at(SC_ERR(AES_MODE, {"mode", SC_F(SC_STR_FMT, SC_STR_ARG(mode))}, {"padding", SC_F(SC_STR_FMT, SC_STR_ARG(padding))}, {"functionName", function_name(c)}),
                       c->e->at);
}

/* aes_encrypt(text, key, mode, padding, iv, aad), aes_decrypt(bytes, key, mode, padding, aad): the bytes begin with the iv. */
static struct sc_error *aes_row(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    bool encrypt = c->e->fn == SC_F_AES_ENCRYPT;
    struct sc_str data = sc_arg_str(c, 0, i), key = sc_arg_str(c, 1, i), iv = encrypt ? sc_arg_str(c, 4, i) : SC_STR(""), aad = sc_arg_str(c, encrypt ? 5 : 4, i);
    enum sc_aes_mode mode = SC_AES_GCM;
    struct sc_crypto *lib;
    unsigned char random[16];
    SC_TRY(aes_mode(c, sc_arg_str(c, 2, i), sc_arg_str(c, 3, i), &mode));
    if (key.n != 16 && key.n != 24 && key.n != 32)
        return sc_error_at(SC_ERR(AES_KEY_LENGTH, {"parameter", "`key`"}, {"functionName", function_name(c)}, {"actualLength", SC_F("%zu", key.n)}), c->e->at);
    size_t want = mode == SC_AES_GCM ? 12 : mode == SC_AES_CBC ? 16 : 0;
    if (iv.n && !want) return sc_error_at(SC_ERR(AES_MODE_IV, {"mode", "ECB"}, {"functionName", function_name(c)}), c->e->at);
    if (aad.n && mode != SC_AES_GCM)
        return sc_error_at(SC_ERR(AES_MODE_AAD, {"mode", mode == SC_AES_CBC ? "CBC" : "ECB"}, {"functionName", function_name(c)}), c->e->at);
    if (iv.n && iv.n != want)
        return sc_error_at(SC_ERR(AES_IV_LENGTH, {"mode", mode == SC_AES_CBC ? "CBC" : "GCM"}, {"parameter", "`iv`"}, {"functionName", function_name(c)},
                                  {"actualLength", SC_F("%zu", iv.n)}), c->e->at);
    SC_TRY(crypto(c, &lib));
    if (!encrypt) {
        if (data.n < want) return aes_error(c, "the input is too short");
        iv = (struct sc_str){data.p, want};
        data = sc_str_sub(data, want, data.n);
    } else if (want) {
        if (!iv.n && !sc_crypto_random(lib, random, want)) return aes_error(c, "the system's random number generator failed");
        if (!iv.n) iv = (struct sc_str){(const char *)random, want};
        sc_put_bytes(b, iv.p, iv.n);
    }
    return sc_crypto_aes(lib, mode, encrypt, key, iv, aad, data, b) ? NULL : aes_error(c, encrypt ? "encryption failed" : "decryption failed because the key is wrong or the ciphertext was modified");
}

static struct sc_error *aes(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    struct sc_error *e = aes_row(c, i, b);
    if (!e || c->e->fn != SC_F_TRY_AES_DECRYPT || e->cls == SC_E_OUT_OF_MEMORY) return e;
    sc_error_free(e);
    sc_call_null(c, i);
    return NULL;
}
SC_TEXTS(k_aes, aes)

#define F(id, ...) {.fn = SC_F_##id, __VA_ARGS__}
static const struct sc_kernel sc_kernels_crypto_table[] = {
    F(MD5, .run = k_digest), F(SHA1, .run = k_digest), F(SHA2, .run = k_digest), F(HMAC, .run = k_hmac), F(AES_ENCRYPT, .run = k_aes, .flags = SC_K_ROWWISE),
    F(AES_DECRYPT, .run = k_aes), F(TRY_AES_DECRYPT, .run = k_aes),
};
SC_KERNELS(sc_kernels_crypto);

/* md5, sha, sha2, hmac, and AES. */
#include "roles/common/value/crypto.h"
#include "roles/common/value/md5.h"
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

/* Four bytes at a time, as eight nibbles in the bytes of a word; n is a multiple of four. Little-endian. */
static void write_hex(char *to, const unsigned char *p, size_t n) {
    const uint64_t ones = UINT64_C(0x0101010101010101);
    for (size_t i = 0; i < n; i += 4) {
        uint64_t spread = p[i] | (uint64_t)p[i + 1] << 16 | (uint64_t)p[i + 2] << 32 | (uint64_t)p[i + 3] << 48;
        uint64_t nibbles = (spread >> 4 | spread << 8) & ones * 15, letters = (nibbles + ones * 6) >> 4 & ones;
        nibbles += ones * '0' + letters * ('a' - '0' - 10);
        memcpy(to + 2 * i, &nibbles, 8);
    }
}

static void put_hex(struct sc_buf *b, const unsigned char *p, unsigned n) {
    char *to = (char *)sc_buf_reserve(b, 2 * (size_t)n);
    if (!to) return;
    write_hex(to, p, n);
    b->n += 2 * (size_t)n;
}

static struct sc_error *digest(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    const int32_t bits = c->e->fn == SC_F_MD5 || c->e->fn == SC_F_SHA1 ? 0 : SC_ARG(c, int32_t, 1, i);
    if (bits && bits != 224 && bits != 256 && bits != 384 && bits != 512) {
        sc_call_null(c, i); /* other lengths there are none */
        return NULL;
    }
    const enum sc_digest_kind kind = c->e->fn == SC_F_MD5 ? SC_DIGEST_MD5 : c->e->fn == SC_F_SHA1 ? SC_DIGEST_SHA1 : bits ? (enum sc_digest_kind)(bits / 8) : SC_DIGEST_SHA256;
    struct sc_crypto *lib;
    unsigned char out[SC_DIGEST_MAX];
    SC_TRY(crypto(c, &lib));
    put_hex(b, out, sc_crypto_digest(lib, kind, sc_arg_str(c, 0, i), out));
    return NULL;
}
SC_TEXTS(k_digest, digest)

#define LANE_BYTES_MAX 1024u

/* Do the rows fill the lanes well enough? A few long strings would keep the others waiting. */
static bool suits_lanes(const struct sc_call *c) {
    size_t longest = 0, all = 0;
    SC_EACH(c, i) {
        size_t n = sc_arg_str(c, 0, i).n;
        longest = SC_MAX(longest, n);
        all += n;
    }
    return longest <= LANE_BYTES_MAX || (c->n >= SC_MD5_LANES && longest <= all / c->n * 4);
}

static struct sc_error *k_md5(struct sc_call *c) {
    if (!suits_lanes(c)) return k_digest(c);
    for (uint32_t from = 0; from < c->n; from += SC_MD5_LANES) {
        struct sc_str messages[SC_MD5_LANES];
        unsigned char digests[SC_MD5_LANES][SC_MD5_BYTES];
        uint32_t n = SC_MIN(c->n - from, SC_MD5_LANES);
        char *text = sc_arena_alloc(c->heap, (size_t)n * 2 * SC_MD5_BYTES);
        SC_TRY_ALLOC(text);
        for (uint32_t k = 0; k < n; k++) messages[k] = sc_arg_str(c, 0, c->rows ? c->rows[from + k] : from + k);
        sc_md5(messages, n, digests);
        for (uint32_t k = 0; k < n; k++, text += 2 * SC_MD5_BYTES) {
            write_hex(text, digests[k], SC_MD5_BYTES);
            ((struct sc_strv *)c->out)[c->rows ? c->rows[from + k] : from + k] = sc_strv_make(text, 2 * SC_MD5_BYTES);
        }
    }
    return NULL;
}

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
    if (key.n != 16 && key.n != 24 && key.n != 32)
        return sc_error_at(SC_ERR(AES_KEY_LENGTH, {"parameter", "`key`"}, {"functionName", function_name(c)}, {"actualLength", SC_F("%zu", key.n)}), c->e->at);
    SC_TRY(aes_mode(c, sc_arg_str(c, 2, i), sc_arg_str(c, 3, i), &mode));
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
    F(MD5, .run = k_md5), F(SHA1, .run = k_digest), F(SHA2, .run = k_digest), F(HMAC, .run = k_hmac), F(AES_ENCRYPT, .run = k_aes, .flags = SC_K_ROWWISE),
    F(AES_DECRYPT, .run = k_aes), F(TRY_AES_DECRYPT, .run = k_aes),
};
SC_KERNELS(sc_kernels_crypto);

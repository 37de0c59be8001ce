#include "extent.h"

#include "spill.h"

static size_t space_for(size_t n) {
    return (n + SC_PAGE_BYTES - 1) / SC_PAGE_BYTES * SC_PAGE_BYTES;
}

void sc_extent_seal(const struct sc_pool *p, struct sc_buf *part, uint64_t position) {
    const struct sc_cipher *cipher = sc_pool_cipher(p);
    struct sc_cipher_seal seal;
    if (!cipher)
        return;
    sc_cipher_encrypt(cipher, part->p, part->n, position, &seal);
    sc_put_bytes(part, &seal, sizeof seal);
}

struct sc_error *sc_extent_write(struct sc_account *a, const void *bytes, size_t n, struct sc_extent *ret) {
    struct sc_spill *s = sc_pool_spill(a->pool);
    struct sc_error *e = NULL;
    for (uint32_t k = 0, i = sc_spill_turn(s, n); k < s->n; k++, i = sc_spill_next(s, i)) {
        *ret = (struct sc_extent){.file = i, .bytes = (uint32_t)n};
        struct sc_error *failure = sc_spill_take(s, i, space_for(n), &ret->offset);
        if (!failure && (failure = sc_spill_write(s, i, ret->offset, bytes, n)) != NULL)
            sc_extent_free(a->pool, ret);
        if (!failure) {
            sc_error_free(e);
            atomic_fetch_add_explicit(&a->spilled, n, memory_order_relaxed);
            return NULL;
        }
        sc_spill_pass_over(s, i);
        e = sc_error_because(failure, e);
    }
    return e ? e : SC_ERR(INTERNAL_ERROR, {"message", "A pool without spill files was asked for an extent."});
}

struct sc_error *sc_extent_read(struct sc_pool *p, const struct sc_extent *x, size_t offset, size_t n,
                                uint64_t position, struct sc_buf *to) {
    const struct sc_cipher *cipher = sc_pool_cipher(p);
    struct sc_spill *s = sc_pool_spill(p);
    unsigned char *part = sc_buf_reserve(to, n);
    SC_TRY_ALLOC(part);
    SC_TRY(sc_spill_read(s, x->file, x->offset + offset, part, n));
    if (cipher) {
        struct sc_cipher_seal seal;
        n -= sizeof seal;
        memcpy(&seal, part + n, sizeof seal);
        if (!sc_cipher_decrypt(cipher, part, n, position, &seal))
            return sc_spill_tag_error(s, x->file);
    }
    to->n += n;
    return NULL;
}

void sc_extent_free(struct sc_pool *p, const struct sc_extent *x) {
    sc_spill_give(sc_pool_spill(p), x->file, x->offset, space_for(x->bytes));
}

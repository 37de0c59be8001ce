/* Several keys as one string of bytes. See partition.h. */
#include "partition.h"
#include "roles/common/column/pack.h"
#include "roles/common/column/short_string.h"
#include "roles/common/expr/eval/kernel.h"

enum marker { NULL_FIRST, PRESENT, NULL_LAST };

static unsigned order_of(const struct sc_expr *e, uint32_t arg) {
    return (unsigned)(e->args[0]->value->s.p[arg - 1] - '0');
}

static struct sc_error *prepare(struct sc_arena *a, const struct sc_expr *e, struct sc_program_env *env,
                                const void **ret) {
    const struct sc_expr *order = e->args[0];
    bool is_valid = order->kind == SC_X_LITERAL && !order->value->null && order->value->s.n == e->n_args - 1;
    (void)a, (void)env;
    *ret = NULL;
    for (uint32_t k = 1; is_valid && k < e->n_args; k++)
        is_valid = !(order_of(e, k) & SC_KEY_ENCODED) || e->args[k]->type->id == SC_T_BINARY;
    if (is_valid)
        return NULL;
    return SC_ERR(INVALID_ARGUMENT, {"what", "Invalid sort key"}, {"reason", "each key requires a constant order"});
}

static struct sc_error *encode_row(struct sc_call *c, uint32_t row, struct sc_buf *b) {
    for (uint32_t k = 1; k < c->n_args; k++) {
        const struct sc_vec *key = &c->args[k];
        const unsigned order = order_of(c->e, k);
        const bool is_null = sc_vec_is_null(key, row);
        if (!(order & SC_KEY_REQUIRED))
            sc_put_u8(b, !is_null ? PRESENT : order & SC_KEY_NULLS_LAST ? NULL_LAST : NULL_FIRST);
        else if (is_null)
            sc_call_null(c, row);
        if (is_null)
            continue;
        const size_t start = b->n;
        if (order & SC_KEY_ENCODED) {
            const struct sc_strv *bytes = (const struct sc_strv *)sc_vec_values(key) + sc_vec_index(key, row);
            sc_put_bytes(b, sc_strv_ptr(bytes), bytes->n);
        } else {
            sc_pack(b, key, row, true);
        }
        for (size_t i = start; order & SC_KEY_DESCENDING && i < b->n; i++)
            b->p[i] = (unsigned char)~b->p[i];
    }
    return NULL;
}

/* The same bytes, a column at a time, for 64-bit integers whose nulls, if any, make the result null. */
static struct sc_error *encode_words(struct sc_call *c, uint32_t width) {
    const size_t size = (size_t)c->n * width;
    char *bytes = sc_arena_alloc(c->heap, size), *column = bytes;
    SC_TRY_ALLOC(bytes);
    memset(bytes, PRESENT, size);
    for (uint32_t k = 1; k < c->n_args; k++, column += sizeof(uint64_t)) {
        const uint64_t flipped = order_of(c->e, k) & SC_KEY_DESCENDING ? INT64_MAX : (uint64_t)INT64_MIN;
        const uint64_t *values = c->args[k].data;
        const uint32_t n = c->n, *rows = c->rows;
        column += !(order_of(c->e, k) & SC_KEY_REQUIRED);
        for (size_t i = 0; i < n; i++) {
            const uint64_t word = __builtin_bswap64(values[rows ? rows[i] : i] ^ flipped);
            memcpy(column + i * width, &word, sizeof word);
        }
    }
    for (size_t i = 0; i < c->n; i++)
        sc_strv_store((struct sc_strv *)c->out + (c->rows ? c->rows[i] : i), bytes + i * width, width, bytes + size);
    return NULL;
}

static struct sc_error *k_sort_key(struct sc_call *c) {
    uint32_t width = 0;
    for (uint32_t k = 1; k < c->n_args; k++) {
        const struct sc_vec *key = &c->args[k];
        const bool marks_nulls = key->valid && !(order_of(c->e, k) & SC_KEY_REQUIRED);
        if (key->form != SC_FLAT || marks_nulls || key->phys != SC_P_I64 || sc_phys_of(key->type) != SC_P_I64)
            return sc_call_texts(c, encode_row);
        width += (uint32_t)sizeof(uint64_t) + !(order_of(c->e, k) & SC_KEY_REQUIRED);
    }
    c->made_null = sc_merge_valid(c->args, c->n_args, c->total, c->valid);
    return encode_words(c, width);
}

static const struct sc_kernel sc_kernels_sort_key_table[] = {
    {.fn = SC_F_SORT_KEY, .flags = SC_K_NULLS, .run = k_sort_key, .prepare = prepare},
};
SC_KERNELS(sc_kernels_sort_key);

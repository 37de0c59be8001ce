/* Arrays, maps and structs: making them, their elements and sizes. */
#include "roles/common/column/bitmap.h"
#include "search.h"

/* Of all rows, and elements of 4, 8 or 16 bytes: an argument at a time. */
static struct sc_error *interleave(struct sc_call *c, size_t size) {
    const uint32_t n = c->n, width = c->n_args;
    struct sc_vec *v = c->child = SC_NEW(c->heap, struct sc_vec);
    char *to = sc_arena_alloc(c->heap, (size_t)n * width * size);
    if (!v || !to) return sc_error_no_memory();
    *v = (struct sc_vec){.type = c->items->type, .phys = c->items->phys, .data = to};
    c->child_rows = n * width;
    for (uint32_t i = 0; i < n; i++) ((struct sc_listv *)c->out)[i] = (struct sc_listv){i * width, width};
    for (uint32_t k = 0; k < width; k++, to += size) {
        const struct sc_vec *arg = &c->args[k];
        const char *from = arg->data;
        const size_t step = arg->form == SC_CONST ? 0 : size, stride = width * size;
        for (uint32_t i = 0; size == 4 && i < n; i++) memcpy(to + i * stride, from + i * step, 4);
        for (uint32_t i = 0; size == 8 && i < n; i++) memcpy(to + i * stride, from + i * step, 8);
        for (uint32_t i = 0; size == 16 && i < n; i++) memcpy(to + i * stride, from + i * step, 16);
        if (arg->valid && !v->valid) {
            SC_TRY_ALLOC(v->valid = sc_arena_alloc(c->heap, SC_BITS_WORDS(c->child_rows) * 8));
            memset(v->valid, 0xff, SC_BITS_WORDS(c->child_rows) * 8);
        }
        for (uint32_t first = 0; arg->valid && first < n; first += 64) {
            const uint64_t nulls = step ? ~arg->valid[first / 64] : sc_vec_is_null(arg, 0) ? UINT64_MAX : 0;
            for (uint64_t bits = nulls & sc_bitmap_first(n - first); bits; bits &= bits - 1) sc_bit_clear(v->valid, (first + (uint32_t)__builtin_ctzll(bits)) * width + k);
        }
    }
    return NULL;
}

static struct sc_error *k_array(struct sc_call *c) {
    bool is_plain = !c->rows && c->items->size >= 4 && !c->items->n_child && (uint64_t)c->n * c->n_args * c->items->size <= SC_BUILD_BYTES_MAX;
    for (uint32_t k = 0; k < c->n_args; k++) is_plain &= c->args[k].phys == c->items->phys;
    if (is_plain && c->n_args) return interleave(c, c->items->size);
    SC_EACH(c, i) {
        struct sc_build *to = sc_call_open(c, i);
        for (uint32_t k = 0; k < c->n_args; k++) sc_build_copy(to, &c->args[k], i);
    }
    return NULL;
}

static struct sc_error *k_map(struct sc_call *c) {
    SC_EACH(c, i) {
        struct sc_build *to = sc_call_open(c, i);
        for (uint32_t k = 0; k < c->n_args; k++) sc_build_copy(&to[k & 1], &c->args[k], i);
        SC_TRY(sc_call_check_keys(c));
    }
    return NULL;
}

static struct sc_error *k_size(struct sc_call *c) {
    int32_t *o = c->out;
    SC_EACH(c, i) o[i] = (int32_t)sc_call_items(c, 0, i).n;
    return NULL;
}

/* ---- elements ---- */

static struct sc_error *outside(struct sc_call *c, int64_t index, uint32_t n) {
    if (!c->raises) return NULL;
    if (c->e->fn == SC_F_ITEM) return SC_ERR(INVALID_ARRAY_INDEX, {"indexValue", SC_F("%" PRId64, index)}, {"arraySize", SC_F("%u", n)});
    return SC_ERR(INVALID_ARRAY_INDEX_IN_ELEMENT_AT, {"indexValue", SC_F("%" PRId64, index)}, {"arraySize", SC_F("%u", n)});
}

/* a[i] counts from 0; element_at from 1, or from the end. */
static struct sc_error *k_element(struct sc_call *c) {
    uint32_t *rows = SC_NEW_N(c->heap, uint32_t, c->total);
    SC_TRY_ALLOC(rows);
    SC_EACH(c, i) {
        struct sc_items l = sc_call_items(c, 0, i);
        int64_t index = (int64_t)sc_int_at(c->args[1].data, c->args[1].phys, i & c->mask[1]), at = index;
        if (c->e->fn == SC_F_ELEMENT_AT) {
            if (!index) return sc_error_at(SC_ERR(INVALID_INDEX_OF_ZERO, {NULL, NULL}), c->e->at);
            at = index > 0 ? index - 1 : l.n + index;
        }
        rows[i] = at < 0 || at >= l.n ? SC_NO_ROW : l.off + (uint32_t)at;
        if (rows[i] == SC_NO_ROW) SC_TRY(SC_CALL_FAIL(c, i, outside(c, index, l.n)));
    }
    return sc_call_pick(c, &c->args[0].child[0], rows);
}

static struct sc_error *k_value(struct sc_call *c) {
    uint32_t *rows = SC_NEW_N(c->heap, uint32_t, c->total);
    SC_TRY_ALLOC(rows);
    SC_EACH(c, i) {
        struct sc_items m = sc_call_items(c, 0, i);
        uint32_t at = sc_items_find(m, &c->args[1], i);
        rows[i] = at < m.n ? m.off + at : SC_NO_ROW;
    }
    return sc_call_pick(c, &c->args[0].child[1], rows);
}

#define SC_M_LIST (SC_M(ARRAY) | SC_M(MAP))
static const struct sc_kernel sc_kernels_nested_table[] = {
    {SC_F_ARRAY, SC_K_NULLS | SC_K_VARIADIC, {SC_M_ANY}, SC_M(ARRAY), k_array},
    {SC_F_MAP, SC_K_NULLS | SC_K_VARIADIC, {SC_M_ANY, SC_M_ANY}, SC_M(MAP), k_map},
    {SC_F_NAMED_STRUCT, SC_K_NULLS | SC_K_VARIADIC | SC_K_ANY_FORM, {SC_M_ANY}, SC_M(STRUCT), sc_kernel_struct},
    {SC_F_SIZE, 0, {SC_M_LIST}, SC_M(INT), k_size},
    {SC_F_ITEM, 0, {SC_M(ARRAY), SC_M_INT}, SC_M_ANY, k_element},
    {SC_F_ITEM, 0, {SC_M(MAP), SC_M_ANY}, SC_M_ANY, k_value},
    {SC_F_ELEMENT_AT, 0, {SC_M(ARRAY), SC_M_INT}, SC_M_ANY, k_element},
    {SC_F_ELEMENT_AT, 0, {SC_M(MAP), SC_M_ANY}, SC_M_ANY, k_value},
};
SC_KERNELS(sc_kernels_nested);

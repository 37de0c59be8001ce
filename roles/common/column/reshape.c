#include "reshape.h"

#include "base/map.h"

struct sc_reshaped_dict {
    struct sc_dict base;
    struct sc_arena mem; /* of the entries: a consumer may hold the dictionary longer than the batch */
    struct sc_reshaped_dict *next;
};

static void dict_free(struct sc_dict *base) {
    struct sc_reshaped_dict *d = SC_CONTAINER_OF(base, struct sc_reshaped_dict, base);
    sc_arena_free(&d->mem);
    free(d);
}

void sc_reshaped_free(struct sc_reshaped *r) {
    for (struct sc_reshaped_dict *d = r->dicts, *next; d; d = next) {
        next = d->next;
        sc_dict_unref(&d->base);
    }
    sc_arena_free(&r->mem);
    r->dicts = NULL;
}

static struct sc_error *fill_dictionary(struct sc_arena *scratch, const struct sc_vec *v, uint32_t rows,
                                        struct sc_reshaped_dict *d, uint32_t *codes) {
    const size_t size = sc_phys_size((enum sc_phys)v->phys);
    struct sc_map known = {0};
    char *entries = d->base.data = sc_arena_alloc(&d->mem, rows * size);
    SC_TRY_ALLOC(entries);
    for (uint32_t row = rows; row-- > 0;) { /* backwards, so that codes differ from row numbers */
        if (sc_vec_is_null(v, row))
            continue;
        const void *value = (const char *)v->data + row * size;
        const struct sc_str key = v->phys == SC_P_STR ? sc_strv_str(value) : (struct sc_str){value, size};
        void *entry = sc_map_get(&known, key);
        if (!entry) {
            entry = memcpy(entries + d->base.n++ * size, value, size);
            if (v->phys == SC_P_STR && key.n > SC_STRV_INLINE)
                SC_TRY_ALLOC(((struct sc_strv *)entry)->ptr = sc_arena_str(&d->mem, key).p);
            if (!sc_map_put(scratch, &known, key, entry))
                return sc_error_no_memory();
        }
        codes[row] = (uint32_t)((size_t)((char *)entry - entries) / size);
    }
    return NULL;
}

static struct sc_error *to_dictionary(struct sc_reshaped *r, struct sc_vec *v, uint32_t rows) {
    if (v->form != SC_FLAT || v->phys == SC_P_NONE)
        return NULL;
    if (v->phys == SC_P_LIST || v->phys == SC_P_STRUCT) {
        for (uint32_t c = 0; c < v->n_child; c++)
            SC_TRY(to_dictionary(r, &v->child[c], v->phys == SC_P_LIST ? v->child_rows : rows));
        return NULL;
    }
    uint32_t *codes = SC_NEW_N(&r->mem, uint32_t, rows);
    struct sc_reshaped_dict *d = codes ? malloc(sizeof *d) : NULL;
    SC_TRY_ALLOC(d);
    *d = (struct sc_reshaped_dict){.base = {.id = sc_dict_next_id(), .refs = 1, .phys = v->phys, .free = dict_free},
                                   .next = r->dicts};
    r->dicts = d;
    SC_TRY(fill_dictionary(&r->mem, v, rows, d, codes));
    if (d->base.n)
        *v = (struct sc_vec){
            .type = v->type, .phys = v->phys, .form = SC_DICT, .valid = v->valid, .codes = codes, .dict = &d->base};
    return NULL;
}

/* Moves the dense rows of `v` to the selected rows of `to`. The checked build's arenas leave garbage in the rest. */
static struct sc_error *scatter(struct sc_arena *a, struct sc_vec *v, const struct sc_batch *to) {
    if (v->phys == SC_P_NONE)
        return NULL;
    const uint32_t n = sc_batch_count(to);
    const size_t size = sc_phys_size((enum sc_phys)v->phys);
    SC_TRY(sc_vec_flatten(a, v, n, NULL, 0, v));
    char *data = sc_arena_alloc(a, to->rows * size);
    uint64_t *valid = sc_arena_alloc(a, SC_BITS_WORDS(to->rows) * sizeof *valid);
    if (!data || !valid)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < n; i++) {
        const uint32_t row = sc_batch_row(to, i);
        if (sc_vec_is_null(v, i)) {
            sc_bit_clear(valid, row);
            continue;
        }
        sc_bit_set(valid, row);
        memcpy(data + row * size, (const char *)v->data + i * size, size);
    }
    v->data = data;
    v->valid = v->valid ? valid : NULL;
    for (uint32_t c = 0; v->phys == SC_P_STRUCT && c < v->n_child; c++)
        SC_TRY(scatter(a, &v->child[c], to));
    return NULL;
}

/* Puts an unselected row before each row, as far as the capacity allows. */
static struct sc_error *add_gaps(struct sc_arena *a, struct sc_batch *b, uint32_t capacity_rows) {
    const uint32_t gaps = SC_MIN(b->rows + 1, capacity_rows - b->rows);
    uint32_t *sel = SC_NEW_N(a, uint32_t, b->rows);
    SC_TRY_ALLOC(sel);
    for (uint32_t i = 0; i < b->rows; i++)
        sel[i] = i + SC_MIN(i + 1, gaps);
    b->sel = sel;
    b->n_sel = b->rows;
    b->rows += gaps;
    return NULL;
}

struct sc_error *sc_batch_reshape(const struct sc_batch *b, const bool *used, enum sc_shape shape,
                                  uint32_t capacity_rows, struct sc_reshaped *ret) {
    *ret = (struct sc_reshaped){0};
    struct sc_batch wanted = *b, *out = &ret->batch;
    SC_TRY_ALLOC(wanted.cols = SC_NEW_N(&ret->mem, struct sc_vec, b->n_cols));
    for (uint32_t c = 0; c < b->n_cols; c++)
        wanted.cols[c] = !used || used[c] ? b->cols[c] : (struct sc_vec){.type = b->cols[c].type, .phys = SC_P_NONE};
    SC_TRY(sc_batch_copy(&ret->mem, &wanted, out));
    if (shape == SC_SHAPE_SELECTION)
        SC_TRY(add_gaps(&ret->mem, out, capacity_rows));
    for (struct sc_vec *v = out->cols; v < out->cols + out->n_cols; v++) {
        if (shape == SC_SHAPE_DICTIONARY)
            SC_TRY(to_dictionary(ret, v, out->rows));
        else if (shape == SC_SHAPE_CONSTANT && out->rows == 1)
            v->form = SC_CONST;
        else
            SC_TRY(scatter(&ret->mem, v, out));
    }
    return NULL;
}

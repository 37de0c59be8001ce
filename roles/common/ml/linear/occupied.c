/* Which features of wide vectors are ever nonzero, and the vectors without the others. */
#include "linear.h"

struct mask {
    uint32_t size, n_set;
    const uint32_t *words;
    uint32_t *n_before; /* by word: the bits that are set in earlier ones */
};

static struct sc_error *load_size(struct sc_arena *a, struct sc_reader *r, const void **ret_model) {
    struct mask *m = SC_NEW(a, struct mask);
    SC_TRY_ALLOC(*ret_model = m);
    m->size = sc_get_u32(r);
    return NULL;
}

static size_t count_sums(const void *model) {
    return sc_occupied_words(((const struct mask *)model)->size) + 1;
}

static struct sc_error *note_features(struct sc_native_call *c, const struct sc_native_batch *in) {
    const struct mask *m = c->model;
    for (const struct sc_vector *v = in->vectors[0]; v < in->vectors[0] + in->n; v++) {
        if (!v->values || v->size != m->size) {
            c->sums[sc_occupied_words(m->size)] = 1;
            continue;
        }
        for (uint32_t k = 0; k < v->n; k++) {
            const uint32_t j = sc_vector_index(v, k);
            c->sums[j / 32] = (uint32_t)c->sums[j / 32] | (uint32_t)(v->values[k] != 0) << j % 32;
        }
    }
    return NULL;
}

static void merge_words(const void *model, double *into, const double *from) {
    for (size_t i = 0, n = count_sums(model); i < n; i++)
        into[i] = (uint32_t)into[i] | (uint32_t)from[i];
}

const struct sc_native sc_linear_occupied = {"LinearModel.occupied", SC_NATIVE_FOLD, "v?",       load_size,
                                             note_features,          NULL,           count_sums, merge_words};

static struct sc_error *load_mask(struct sc_arena *a, struct sc_reader *r, const void **ret_model) {
    struct mask *m = SC_NEW(a, struct mask);
    SC_TRY_ALLOC(*ret_model = m);
    m->size = sc_get_u32(r);
    const size_t n_words = sc_occupied_words(m->size);
    m->words = sc_get_array_of(r, sizeof *m->words, n_words);
    if (!m->words) /* the reader has failed, which its caller reports */
        return NULL;
    SC_TRY_ALLOC(m->n_before = SC_NEW_N(a, uint32_t, n_words));
    for (size_t i = 0; i < n_words; i++) {
        m->n_before[i] = m->n_set;
        m->n_set += (uint32_t)__builtin_popcount(m->words[i]);
    }
    return NULL;
}

static struct sc_error *narrow(struct sc_native_call *c, const struct sc_native_batch *in) {
    const struct mask *m = c->model;
    uint32_t longest = 1;
    for (const struct sc_vector *v = in->vectors[0]; v < in->vectors[0] + in->n; v++) {
        SC_TRY(sc_native_check_size(c, v, m->size));
        longest = SC_MAX(longest, v->n);
    }
    int32_t *indices = SC_NEW_N(c->arena, int32_t, longest);
    double *values = SC_NEW_N(c->arena, double, longest);
    if (!indices || !values)
        return sc_error_no_memory();
    for (const struct sc_vector *v = in->vectors[0]; v < in->vectors[0] + in->n; v++) {
        uint32_t n = 0;
        for (uint32_t k = 0; k < v->n; k++) {
            const uint32_t j = sc_vector_index(v, k);
            const uint32_t bit = 1U << j % 32;
            indices[n] = (int32_t)(m->n_before[j / 32] + (uint32_t)__builtin_popcount(m->words[j / 32] & (bit - 1)));
            values[n] = v->values[k];
            n += (m->words[j / 32] & bit) && v->values[k] != 0;
        }
        sc_build_vector(c->out, &(struct sc_vector){m->n_set, n, indices, values});
    }
    return NULL;
}

const struct sc_native sc_linear_narrow = {"LinearModel.narrow", SC_NATIVE_SCALAR, "v", load_mask, narrow};

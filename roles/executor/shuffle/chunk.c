#include "chunk.h"

#include "roles/executor/memory/each.h"

typedef struct {
    uint64_t a, b;
} value16;

static size_t size_of(const struct sc_chunk_column *col) {
    return sc_phys_size((enum sc_phys)col->phys);
}

struct sc_error *sc_chunk_init(struct sc_shuffle_chunk *c, struct sc_arena *a, struct sc_account *mem,
                               const struct sc_schema *schema, uint32_t n_partitions) {
    *c = (struct sc_shuffle_chunk){.n_partitions = n_partitions, .heap = {.mem = mem, .keep = true}};
    SC_TRY_ALLOC(c->cols = SC_NEW_N(a, struct sc_chunk_column, schema->n));
    SC_TRY_ALLOC(c->ends = SC_NEW_N(a, uint32_t, n_partitions));
    SC_TRY_ALLOC(c->scratch = sc_arena_child(a));
    for (; c->n_cols < schema->n; c->n_cols++) {
        struct sc_chunk_column *col = &c->cols[c->n_cols];
        col->type = schema->fields[c->n_cols].type;
        col->phys = sc_type_is_packed(col->type) ? SC_P_STR : (uint8_t)sc_phys_of(col->type);
        c->row_bytes += size_of(col);
    }
    return NULL;
}

/* ---- room ---- */

/* All arrays are parts of one allocation, which begins with the spare one. */
static size_t room_bytes(const struct sc_shuffle_chunk *c, size_t rows) {
    return rows * (sizeof(value16) + sizeof *c->partitions + c->row_bytes + c->n_cols);
}

size_t sc_chunk_bytes(const struct sc_shuffle_chunk *c) {
    return room_bytes(c, c->n) + sc_rows_bytes(&c->heap);
}

/* Gives an array of the chunk the place *at. */
static void *move_array(const struct sc_shuffle_chunk *c, const void *old, size_t size, size_t cap, char **at) {
    char *array = *at;
    *at += cap * size;
    return c->n && old ? memcpy(array, old, c->n * size) : array;
}

static struct sc_error *grow(struct sc_shuffle_chunk *c, uint32_t rows) {
    const size_t cap = sc_round_up(SC_MAX(rows, 2 * (size_t)c->cap), sizeof(value16));
    void *room;
    SC_TRY(sc_mem_alloc_uncleared(c->heap.mem, room_bytes(c, cap), &room));
    char *at = (char *)room + cap * sizeof(value16);
    c->partitions = move_array(c, c->partitions, sizeof *c->partitions, cap, &at);
    for (struct sc_chunk_column *col = c->cols; col < c->cols + c->n_cols; col++) {
        col->values = move_array(c, col->values, size_of(col), cap, &at);
        col->is_valid = move_array(c, col->has_null ? col->is_valid : NULL, 1, cap, &at);
    }
    sc_mem_free(c->heap.mem, c->spare, room_bytes(c, c->cap));
    c->spare = room;
    c->cap = (uint32_t)cap;
    return NULL;
}

void sc_chunk_clear(struct sc_shuffle_chunk *c, bool keeps_room) {
    struct sc_account *mem = c->heap.mem;
    sc_rows_free(&c->heap);
    c->heap = (struct sc_rows){.mem = mem, .keep = true};
    c->n = 0;
    for (uint32_t i = 0; i < c->n_cols; i++)
        c->cols[i].has_null = false;
    if (keeps_room)
        return;
    sc_mem_free(mem, c->spare, room_bytes(c, c->cap));
    c->spare = NULL;
    c->cap = 0;
}

/* ---- rows in ---- */

static void note_nulls(const struct sc_shuffle_chunk *c, struct sc_chunk_column *col, const struct sc_vec *v,
                       const uint32_t *sel, uint32_t n) {
    uint8_t *is_valid = col->is_valid + c->n;
    const bool may_be_null = sc_vec_all_null(v) || sc_vec_some_null(v);
    if (sc_vec_some_null(v))
        for (uint32_t i = 0; i < n; i++)
            is_valid[i] = sc_bit(v->valid, sel ? sel[i] : i);
    else if (may_be_null || col->has_null)
        memset(is_valid, !may_be_null, n);
    if (col->has_null || !may_be_null || !memchr(is_valid, 0, n))
        return;
    col->has_null = true;
    memset(col->is_valid, 1, c->n);
}

#define ZERO_NULLS(T)                \
    for (uint32_t i = 0; i < n; i++) \
    ((T *)values)[i] &= (T)(0 - (T)is_valid[i])

static void zero_nulls(void *values, size_t size, const uint8_t *is_valid, uint32_t n) {
    if (size == 1)
        ZERO_NULLS(uint8_t);
    else if (size == 2)
        ZERO_NULLS(uint16_t);
    else if (size == 4)
        ZERO_NULLS(uint32_t);
    else if (size == 8)
        ZERO_NULLS(uint64_t);
    else if (size)
        ZERO_NULLS(sc_i128);
}

static struct sc_error *append_column(struct sc_shuffle_chunk *c, struct sc_chunk_column *col, const struct sc_vec *in,
                                      const struct sc_batch *b) {
    const uint32_t n = sc_batch_count(b);
    void *values = (char *)col->values + c->n * size_of(col), *fitted = NULL;
    struct sc_vec v;
    sc_arena_reset(c->scratch);
    if (in->phys != col->phys)
        SC_TRY_ALLOC(fitted = sc_arena_alloc(c->scratch, b->rows * sizeof(value16)));
    SC_TRY(sc_vec_fit(in, b->sel, n, false, fitted, c->scratch, &v));
    note_nulls(c, col, &v, b->sel, n);
    if (!sc_vec_all_null(&v))
        sc_vec_gather(&v, b->sel, n, values, true);
    if (col->has_null)
        zero_nulls(values, size_of(col), col->is_valid + c->n, n);
    return v.phys == SC_P_STR ? sc_rows_keep_strings(&c->heap, &v, values, n) : NULL;
}

struct sc_error *sc_chunk_append(struct sc_shuffle_chunk *c, const struct sc_batch *b, const uint32_t *partitions) {
    const uint32_t n = sc_batch_count(b);
    if (c->n + n > c->cap)
        SC_TRY(grow(c, c->n + n));
    memcpy(c->partitions + c->n, partitions, n * sizeof *partitions);
    for (uint32_t i = 0; i < c->n_cols; i++)
        SC_TRY(append_column(c, &c->cols[i], &b->cols[i], b));
    c->n += n;
    return NULL;
}

/* ---- rows out ---- */

#define SCATTER(T)                   \
    for (uint32_t i = 0; i < n; i++) \
    ((T *)spare)[places[i]] = ((const T *)array)[i]

static void permute(const struct sc_shuffle_chunk *c, void *array, size_t size) {
    const uint32_t *places = c->partitions, n = c->n;
    void *spare = c->spare;
    if (size == 1)
        SCATTER(uint8_t);
    else if (size == 2)
        SCATTER(uint16_t);
    else if (size == 4)
        SCATTER(uint32_t);
    else if (size == 8)
        SCATTER(uint64_t);
    else if (size)
        SCATTER(value16);
    memcpy(array, spare, n * size);
}

void sc_chunk_sort(struct sc_shuffle_chunk *c) {
    uint32_t *ends = c->ends, *partitions = c->partitions;
    const uint32_t n = c->n;
    memset(ends, 0, c->n_partitions * sizeof *ends);
    if (c->n_partitions == 1 || !n) {
        ends[0] = n;
        return;
    }
    for (uint32_t i = 0; i < n; i++)
        ends[partitions[i]]++;
    for (uint32_t p = 0, begin = 0; p < c->n_partitions; p++) {
        begin += ends[p];
        ends[p] = begin - ends[p];
    }
    for (uint32_t i = 0; i < n; i++) /* begins become ends, and partitions become places */
        partitions[i] = ends[partitions[i]]++;
    for (const struct sc_chunk_column *col = c->cols; col < c->cols + c->n_cols; col++) {
        permute(c, col->values, size_of(col));
        if (col->has_null)
            permute(c, col->is_valid, 1);
    }
}

static struct sc_error *unpack(struct sc_arena *a, struct sc_vec *v, uint32_t n) {
    struct sc_build b;
    SC_TRY(sc_build_init(&b, a, v->type));
    for (uint32_t i = 0; i < n; i++) {
        if (sc_vec_is_null(v, i))
            sc_build_null(&b);
        else
            sc_unpack(&b, sc_vec_str(v, i));
    }
    return sc_build_end(&b, v);
}

struct sc_error *sc_chunk_slice(const struct sc_shuffle_chunk *c, uint32_t from, uint32_t n, struct sc_arena *a,
                                struct sc_batch *ret) {
    *ret = (struct sc_batch){.rows = n, .n_cols = c->n_cols};
    SC_TRY_ALLOC(ret->cols = SC_NEW_N(a, struct sc_vec, c->n_cols));
    for (uint32_t k = 0; k < c->n_cols; k++) {
        const struct sc_chunk_column *col = &c->cols[k];
        struct sc_vec *v = &ret->cols[k];
        *v = (struct sc_vec){.type = col->type, .phys = col->phys, .data = (char *)col->values + from * size_of(col)};
        if (col->has_null)
            SC_TRY_ALLOC(v->valid = SC_NEW_N(a, uint64_t, SC_BITS_WORDS(n)));
        for (uint32_t i = 0; col->has_null && i < n;) {
            uint64_t bits = 0;
            for (const uint32_t end = SC_MIN(i + 64, n); i < end; i++)
                bits |= (uint64_t)col->is_valid[from + i] << i % 64;
            v->valid[(i - 1) / 64] = bits;
        }
        if (sc_type_is_packed(col->type))
            SC_TRY(unpack(a, v, n));
    }
    return NULL;
}

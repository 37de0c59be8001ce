/* Vectors to Arrow buffers, which grow until the record batch is flushed and are then used again. */
#include "write.h"

#include "base/utf8.h"
#include "roles/common/value/geo.h"

struct sc_ipc_writer {
    struct sc_arena mem;
    struct sc_ipc_output root;
    struct sc_buf schema_message, batch_message;
};

/* Rows of a vector: sel[0 … n-1], or without it n rows from `from`. */
struct rows {
    const uint32_t *sel;
    uint32_t from, n;
};

static inline uint32_t row_at(struct rows r, uint32_t i) {
    return r.sel ? r.sel[i] : r.from + i;
}

static struct rows slice(struct rows r, uint32_t from, uint32_t n) {
    return r.sel ? (struct rows){r.sel + from, 0, n} : (struct rows){NULL, r.from + from, n};
}

/* n more bytes, not initialized; NULL: out of memory. */
static unsigned char *extend(struct sc_buf *b, size_t n) {
    unsigned char *to = sc_buf_reserve(b, n);
    b->n += to ? n : 0;
    return to;
}

static struct sc_error *fill_to(struct sc_buf *b, size_t size, int byte) {
    size_t n = size - b->n;
    unsigned char *to = extend(b, n);
    SC_TRY_ALLOC(to);
    memset(to, byte, n);
    return NULL;
}

/* ---- validity and offsets ---- */

/* Bits past the end are set, so rows that are not null cost nothing. */
static struct sc_error *mark_null(struct sc_ipc_output *o, uint64_t row) {
    if (o->validity.n <= row / 8)
        SC_TRY(fill_to(&o->validity, row / 8 + 1, 0xff));
    o->validity.p[row / 8] &= (unsigned char)~(1u << row % 8);
    o->n_nulls++;
    return NULL;
}

static struct sc_error *add_validity(struct sc_ipc_output *o, const struct sc_vec *v, struct rows r) {
    for (uint32_t i = 0; v->valid && i < r.n; i++)
        if (sc_vec_is_null(v, row_at(r, i)))
            SC_TRY(mark_null(o, o->length + i));
    o->length += r.n;
    return NULL;
}

static struct sc_error *add_offset(struct sc_ipc_output *o, uint64_t end) {
    if (end > INT32_MAX)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "an Arrow batch with more than 2,147,483,647 array elements"});
    sc_put_bytes(&o->offsets, &end, o->offset_bytes);
    return o->offsets.failed ? sc_error_no_memory() : NULL;
}

/* Rows without a value. Below a null struct, a field that is not nullable has zeros instead of nulls. */
static struct sc_error *add_blanks(struct sc_ipc_output *o, uint32_t n, bool as_nulls) {
    for (uint32_t i = 0; as_nulls && o->kind != IPC_NULL && i < n; i++)
        SC_TRY(mark_null(o, o->length + i));
    o->length += n;
    for (uint32_t i = 0; o->offset_bytes && i < n; i++)
        SC_TRY(add_offset(o, o->n_children ? o->children[0].length : o->data.n));
    for (uint32_t c = 0; o->kind == IPC_STRUCT && c < o->n_children; c++)
        SC_TRY(add_blanks(&o->children[c], n, o->children[c].field.nullable));
    if (o->kind == IPC_BOOL || o->value_bytes)
        return fill_to(&o->data, o->value_bytes ? o->length * o->value_bytes : (o->length + 7) / 8, 0);
    return NULL;
}

/* ---- fixed-width values ---- */

static struct sc_error *add_booleans(struct sc_ipc_output *o, const struct sc_vec *v, struct rows r) {
    const uint8_t *values = sc_vec_values(v);
    SC_TRY(fill_to(&o->data, (o->length + r.n + 7) / 8, 0));
    for (uint32_t i = 0; i < r.n; i++) {
        uint32_t row = row_at(r, i);
        uint64_t bit = o->length + i;
        if (!sc_vec_is_null(v, row))
            o->data.p[bit / 8] |= (unsigned char)((values[sc_vec_index(v, row)] & 1) << bit % 8);
    }
    return NULL;
}

static void gather(const struct sc_vec *v, struct rows r, size_t size, void *to) {
    struct sc_vec shifted = *v;
    if (v->form == SC_FLAT)
        shifted.data = (char *)v->data + r.from * size;
    if (v->form == SC_DICT)
        shifted.codes += r.from;
    sc_vec_gather(&shifted, r.sel, r.n, to, true);
}

/* The engine may carry integers and decimals narrower or wider than their type. */
static void resize_integers(const struct sc_vec *v, struct rows r, size_t size, unsigned char *to) {
    const void *values = sc_vec_values(v);
    if (size == sizeof(sc_i128) && v->phys == SC_P_I64 && v->form == SC_FLAT) {
        for (uint32_t i = 0; i < r.n; i++)
            ((sc_i128 *)to)[i] = ((const int64_t *)values)[row_at(r, i)];
        return;
    }
    for (uint32_t i = 0; i < r.n; i++) {
        uint32_t row = row_at(r, i);
        sc_i128 x = sc_vec_is_null(v, row) ? 0 : sc_int_at(values, v->phys, sc_vec_index(v, row));
        if (size == sizeof(sc_i128))
            ((sc_i128 *)to)[i] = x;
        else if (size == sizeof(int64_t))
            ((int64_t *)to)[i] = (int64_t)x;
        else
            memcpy(to + i * size, &x, size);
    }
}

static struct sc_error *micros_to_nanos(struct sc_interval *intervals, uint32_t n) {
    for (uint32_t i = 0; i < n; i++)
        if (__builtin_mul_overflow(intervals[i].micros, 1000, &intervals[i].micros))
            return SC_ERR(UNSUPPORTED_FEATURE,
                          {"feature", "converting an interval with a time part of over 292 years to Arrow"});
    return NULL;
}

static struct sc_error *add_fixed(struct sc_ipc_output *o, const struct sc_vec *v, struct rows r) {
    size_t size = o->value_bytes;
    unsigned char *to = extend(&o->data, r.n * size);
    SC_TRY_ALLOC(to);
    if (sc_phys_size((enum sc_phys)v->phys) == size)
        gather(v, r, size, to);
    else
        resize_integers(v, r, size, to);
    for (uint32_t i = 0; v->valid && i < r.n; i++) /* what stands for a null is stale memory */
        if (sc_vec_is_null(v, row_at(r, i)))
            memset(to + i * size, 0, size);
    return v->phys == SC_P_INTERVAL ? micros_to_nanos((struct sc_interval *)to, r.n) : NULL;
}

/* ---- strings ---- */

static inline const struct sc_strv *string_at(const struct sc_vec *v, uint32_t row) {
    static const struct sc_strv empty;
    return sc_vec_is_null(v, row) ? &empty : (const struct sc_strv *)sc_vec_values(v) + sc_vec_index(v, row);
}

/* A string cast from binary may hold any bytes, but Arrow's must be UTF-8. */
static struct sc_error *add_repaired(struct sc_ipc_output *o, const struct sc_vec *v, struct rows r) {
    for (uint32_t i = 0; i < r.n; i++) {
        sc_utf8_repair(&o->data, sc_strv_str(string_at(v, row_at(r, i))));
        SC_TRY(add_offset(o, o->data.n));
    }
    return o->data.failed ? sc_error_no_memory() : NULL;
}

static struct sc_error *add_strings(struct sc_ipc_output *o, const struct sc_vec *vec, struct rows r) {
    const struct sc_vec v = *vec; /* a copy, which the stores below cannot alias */
    const size_t offset_bytes = o->offset_bytes;
    const size_t start = o->data.n;
    size_t total = 0;
    for (uint32_t i = 0; i < r.n; i++)
        total += string_at(&v, row_at(r, i))->n;
    unsigned char *to = sc_buf_reserve(&o->data, total + SC_STRV_INLINE);
    unsigned char *offsets = sc_buf_reserve(&o->offsets, r.n * offset_bytes + sizeof(uint64_t));
    if (!to || !offsets)
        return sc_error_no_memory();
    bool splits_character = false;
    uint64_t end = start;
    for (uint32_t i = 0; i < r.n; i++) {
        const struct sc_strv *s = string_at(&v, row_at(r, i));
        if (s->n <= SC_STRV_INLINE)
            memcpy(to + (end - start), (const char *)s + offsetof(struct sc_strv, prefix), SC_STRV_INLINE);
        else
            memcpy(to + (end - start), s->ptr, s->n);
        splits_character |= (s->prefix[0] & 0xc0) == 0x80;
        end += s->n;
        memcpy(offsets + i * offset_bytes, &end, sizeof end);
    }
    if (sc_type_is_string(o->field.type) &&
        (splits_character || !sc_utf8_is_valid((struct sc_str){(const char *)to, total})))
        return add_repaired(o, vec, r);
    o->data.n += total;
    o->offsets.n += r.n * offset_bytes;
    return NULL;
}

static struct sc_error *add_bytes(struct sc_ipc_output *o, struct sc_str s) {
    sc_put_bytes(&o->data, s.p, s.n);
    o->length++;
    if (o->data.failed)
        return sc_error_no_memory();
    return o->offset_bytes ? add_offset(o, o->data.n) : NULL;
}

/* A variant is the size of its value, the value and the metadata; a shape is its SRID and WKB. */
static struct sc_error *add_pair(struct sc_ipc_output *o, struct sc_str packed) {
    struct sc_reader in = sc_reader(packed.p, packed.n);
    size_t n = o->field.type->id == SC_T_VARIANT ? sc_get_u32(&in) : SC_GEO_HEAD;
    const char *first = (const char *)sc_get_bytes(&in, n);
    if (!first)
        return SC_ERR(INVALID_ARROW, {"reason", "a variant or a geospatial value is truncated"});
    SC_TRY(add_bytes(&o->children[0], (struct sc_str){first, n}));
    return add_bytes(&o->children[1], (struct sc_str){(const char *)in.p, sc_get_left(&in)});
}

/* ---- nested values ---- */

static struct sc_error *add(struct sc_ipc_output *o, const struct sc_vec *v, struct rows r);

static struct sc_error *add_children(struct sc_ipc_output *o, const struct sc_vec *children, struct rows r) {
    for (uint32_t c = 0; c < o->n_children; c++)
        SC_TRY(add(&o->children[c], &children[c], r));
    return NULL;
}

/* Run by run, because the fields of a null struct must not be read. */
static struct sc_error *add_structs(struct sc_ipc_output *o, const struct sc_vec *v, struct rows r) {
    for (uint32_t i = 0, n = 1; i < r.n; i += n, n = 1) {
        uint32_t row = row_at(r, i);
        if (sc_vec_is_null(v, row)) {
            for (uint32_t c = 0; c < o->n_children; c++)
                SC_TRY(add_blanks(&o->children[c], 1, o->children[c].field.nullable));
        } else if (v->phys == SC_P_STR) {
            SC_TRY(add_pair(o, sc_strv_str(string_at(v, row))));
        } else if (v->form == SC_CONST) {
            SC_TRY(add_children(o, v->child, (struct rows){.n = 1}));
        } else {
            while (i + n < r.n && !sc_vec_is_null(v, row_at(r, i + n)))
                n++;
            SC_TRY(add_children(o, v->child, slice(r, i, n)));
        }
    }
    return NULL;
}

static struct sc_error *add_elements(struct sc_ipc_output *o, const struct sc_vec *v, struct rows elements) {
    if (o->kind == IPC_LIST)
        return add_children(o, v->child, elements);
    o->children[0].length += elements.n;
    return add_children(&o->children[0], v->child, elements);
}

/* Lists that follow each other in the child vector are copied together. */
static struct sc_error *add_lists(struct sc_ipc_output *o, const struct sc_vec *v, struct rows r) {
    struct rows pending = {0};
    for (uint32_t i = 0; i < r.n; i++) {
        uint32_t row = row_at(r, i);
        struct sc_listv list = {0};
        if (!sc_vec_is_null(v, row))
            list = ((const struct sc_listv *)v->data)[sc_vec_index(v, row)];
        if (list.n && list.off != pending.from + pending.n) {
            SC_TRY(add_elements(o, v, pending));
            pending = (struct rows){.from = list.off};
        }
        pending.n += list.n;
        SC_TRY(add_offset(o, o->children[0].length + pending.n));
    }
    return pending.n ? add_elements(o, v, pending) : NULL;
}

static struct sc_error *add(struct sc_ipc_output *o, const struct sc_vec *v, struct rows r) {
    if (!r.n)
        return NULL;
    if (o->kind == IPC_NULL || v->phys == SC_P_NONE || (v->form == SC_CONST && sc_vec_is_null(v, 0)))
        return add_blanks(o, r.n, true);
    if (o->kind == IPC_STRUCT)
        SC_TRY(add_structs(o, v, r));
    else if (o->n_children)
        SC_TRY(add_lists(o, v, r));
    else if (o->offset_bytes)
        SC_TRY(add_strings(o, v, r));
    else
        SC_TRY(o->kind == IPC_BOOL ? add_booleans(o, v, r) : add_fixed(o, v, r));
    return add_validity(o, v, r);
}

/* ---- the record batch ---- */

/* Its own, in the order of the format. Returns how many. */
static unsigned buffers_of(const struct sc_ipc_output *o, const struct sc_buf *ret[3]) {
    unsigned n = 0;
    if (o->kind == IPC_NULL)
        return 0;
    ret[n++] = &o->validity;
    if (o->offset_bytes)
        ret[n++] = &o->offsets;
    if (!o->n_children && o->kind != IPC_STRUCT)
        ret[n++] = &o->data;
    return n;
}

struct extent {
    uint32_t n_nodes, n_buffers;
    size_t bytes;
};

/* Counts the arrays below `parent`, and lists them in the two vectors of `message` unless that is NULL. */
static void measure(const struct sc_ipc_output *parent, struct sc_buf *message, size_t nodes, size_t buffers,
                    struct extent *x) {
    for (uint32_t c = 0; c < parent->n_children; c++) {
        const struct sc_ipc_output *o = &parent->children[c];
        const struct sc_buf *own[3];
        if (message) {
            sc_flat_set_word(message, nodes, (size_t)2 * x->n_nodes, o->length);
            sc_flat_set_word(message, nodes, (size_t)2 * x->n_nodes + 1, o->kind == IPC_NULL ? o->length : o->n_nulls);
        }
        x->n_nodes++;
        for (unsigned i = 0, n = buffers_of(o, own); i < n; i++) {
            if (message) {
                sc_flat_set_word(message, buffers, (size_t)2 * x->n_buffers, x->bytes);
                sc_flat_set_word(message, buffers, (size_t)2 * x->n_buffers + 1, own[i]->n);
            }
            x->n_buffers++;
            x->bytes += sc_round_up(own[i]->n, 8);
        }
        measure(o, message, nodes, buffers, x);
    }
}

static struct sc_error *complete_validity(struct sc_ipc_output *o) {
    for (uint32_t c = 0; c < o->n_children; c++)
        SC_TRY(complete_validity(&o->children[c]));
    return o->n_nulls ? fill_to(&o->validity, (o->length + 7) / 8, 0xff) : NULL;
}

static void put_body(const struct sc_ipc_output *parent, struct sc_buf *out) {
    static const char padding[8];
    for (uint32_t c = 0; c < parent->n_children; c++) {
        const struct sc_buf *own[3];
        for (unsigned i = 0, n = buffers_of(&parent->children[c], own); i < n; i++) {
            sc_put_bytes(out, own[i]->p, own[i]->n);
            sc_put_bytes(out, padding, sc_round_up(own[i]->n, 8) - own[i]->n);
        }
        put_body(&parent->children[c], out);
    }
}

static void put_message(struct sc_buf *out, const struct sc_buf *message) {
    sc_put_u32(out, IPC_CONTINUATION);
    sc_put_u32(out, (uint32_t)message->n);
    sc_put_bytes(out, message->p, message->n);
}

static struct sc_error *start_batch(struct sc_ipc_output *o) {
    o->length = o->n_nulls = 0;
    o->validity.n = o->offsets.n = o->data.n = 0;
    for (uint32_t c = 0; c < o->n_children; c++)
        SC_TRY(start_batch(&o->children[c]));
    return o->offset_bytes ? add_offset(o, 0) : NULL;
}

struct sc_error *sc_ipc_writer_flush(struct sc_ipc_writer *w, struct sc_buf *out) {
    struct sc_buf *message = &w->batch_message;
    struct extent all = {0};
    SC_TRY(complete_validity(&w->root));
    measure(&w->root, NULL, 0, 0, &all);
    size_t batch = sc_ipc_begin_message(message, IPC_RECORD_BATCH, BATCH_SLOTS, all.bytes);
    size_t nodes = sc_flat_add_vector(message, all.n_nodes, 16);
    size_t buffers = sc_flat_add_vector(message, all.n_buffers, 16);
    sc_flat_set(message, batch, BATCH_ROWS, w->root.length);
    sc_flat_link(message, batch, BATCH_NODES, nodes);
    sc_flat_link(message, batch, BATCH_BUFFERS, buffers);
    measure(&w->root, message, nodes, buffers, &(struct extent){0});
    if (message->failed || !sc_buf_reserve(out, w->schema_message.n + message->n + all.bytes + (size_t)3 * 8))
        return sc_error_no_memory();
    put_message(out, &w->schema_message);
    put_message(out, message);
    put_body(&w->root, out);
    put_message(out, &(struct sc_buf){0});
    return start_batch(&w->root);
}

/* ---- the writer ---- */

struct sc_error *sc_ipc_writer_new(const struct sc_schema *schema, const struct sc_ipc_options *o,
                                   struct sc_ipc_writer **ret) {
    struct sc_ipc_writer *w = calloc(1, sizeof *w);
    SC_TRY_ALLOC(w);
    struct sc_error *e = sc_ipc_describe(&w->mem, schema, o, &w->root, &w->schema_message);
    if (!e)
        e = start_batch(&w->root);
    if (e)
        sc_ipc_writer_free(w);
    else
        *ret = w;
    return e;
}

static void free_buffers(struct sc_ipc_output *o) {
    for (uint32_t c = 0; c < o->n_children; c++)
        free_buffers(&o->children[c]);
    sc_buf_free(&o->validity);
    sc_buf_free(&o->offsets);
    sc_buf_free(&o->data);
}

void sc_ipc_writer_free(struct sc_ipc_writer *w) {
    if (!w)
        return;
    free_buffers(&w->root);
    sc_buf_free(&w->schema_message);
    sc_buf_free(&w->batch_message);
    sc_arena_free(&w->mem);
    free(w);
}

struct sc_error *sc_ipc_writer_add(struct sc_ipc_writer *w, const struct sc_batch *b) {
    w->root.length += sc_batch_count(b);
    return add_children(&w->root, b->cols, (struct rows){b->sel, 0, sc_batch_count(b)});
}

uint64_t sc_ipc_writer_rows(const struct sc_ipc_writer *w) {
    return w->root.length;
}

size_t sc_ipc_writer_bytes(const struct sc_ipc_writer *w) {
    struct extent all = {0};
    measure(&w->root, NULL, 0, 0, &all);
    return all.bytes;
}

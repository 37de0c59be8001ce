/* The messages of a stream. A record batch is validated as a whole and then converted a few rows at a time. */
#include "read.h"

#include <lz4frame.h>
#include <zstd.h>

#include "base/utf8.h"

#define DECOMPRESSED_BYTES_MAX ((uint64_t)1 << 30) /* of one record batch, and of all dictionaries together */
#define VIEWED_BYTES_MAX ((uint64_t)1 << 32)       /* that the views of one message refer to */
#define BATCH_VALUES_MAX ((uint64_t)1 << 27)       /* in the rows that are converted at once */

struct sc_ipc_reader {
    struct sc_reader stream;
    struct sc_arena mem, message_mem, batch_mem;
    struct sc_ipc_input root;
    struct sc_schema schema;
    struct sc_map dictionaries;
    uint64_t dictionary_bytes_left;
    struct sc_ipc_array columns; /* the current record batch, as a struct */
    uint32_t next_row;
    struct sc_batch batch;
};

struct message {
    struct sc_flat flat;
    int64_t kind; /* enum ipc_header; 0: the stream has ended */
    size_t header;
    struct sc_str body;
};

static struct sc_error *read_message(struct sc_reader *in, struct message *m) {
    *m = (struct message){0};
    uint32_t size = sc_get_left(in) ? sc_get_u32(in) : 0; /* the end marker is optional */
    if (size == IPC_CONTINUATION)
        size = sc_get_u32(in);
    if (!size && !in->failed)
        return sc_get_left(in) ? sc_ipc_invalid("bytes follow the end of the stream") : NULL;
    m->flat.bytes = (struct sc_str){(const char *)sc_get_bytes(in, size), size};
    if (in->failed)
        return sc_ipc_invalid("the stream is truncated");
    size_t root = sc_flat_root(&m->flat);
    int64_t version = sc_flat_int(&m->flat, root, MESSAGE_VERSION, 2, 0);
    m->kind = sc_flat_int(&m->flat, root, MESSAGE_HEADER_TYPE, 1, 0);
    m->header = sc_flat_child(&m->flat, root, MESSAGE_HEADER);
    m->body.n = (size_t)sc_flat_int(&m->flat, root, MESSAGE_BODY_BYTES, 8, 0);
    if (m->flat.failed || !m->header || m->kind < IPC_SCHEMA || m->kind > IPC_RECORD_BATCH)
        return sc_ipc_invalid("a message is corrupt");
    if (version != IPC_V4 && version != IPC_V5)
        return sc_ipc_invalid("its metadata version is neither V4 nor V5");
    m->body.p = (const char *)sc_get_bytes(in, m->body.n);
    return in->failed ? sc_ipc_invalid("the stream is truncated") : NULL;
}

/* ---- buffers ---- */

struct loader {
    struct sc_arena *a;
    struct message *m;
    struct sc_flat_vector nodes, buffers, heap_counts; /* those that are left */
    int64_t codec;
    uint64_t *bytes_left; /* to decompress */
    uint64_t viewed_bytes;
};

/* Takes the next element, of one or two words, off a vector. */
static struct sc_error *take(struct loader *l, struct sc_flat_vector *v, unsigned n_words, uint64_t *ret) {
    if (!v->n)
        return sc_ipc_invalid("a record batch has fewer arrays or buffers than its schema requires");
    for (unsigned i = 0; i < n_words; i++, v->at += 8)
        ret[i] = (uint64_t)sc_flat_at(&l->m->flat, v->at, 8);
    v->n--;
    return NULL;
}

static bool decompress_lz4(struct sc_str from, char *to, size_t size) {
    LZ4F_dctx *context;
    if (LZ4F_isError(LZ4F_createDecompressionContext(&context, LZ4F_VERSION)))
        return false;
    size_t written = size;
    size_t consumed = from.n;
    size_t missing = LZ4F_decompress(context, to, &written, from.p, &consumed, NULL);
    (void)LZ4F_freeDecompressionContext(context);
    return !missing && written == size;
}

/* A compressed buffer begins with its original size, which is -1 if the rest is not compressed after all. */
static struct sc_error *decompress(struct loader *l, struct sc_str *buffer) {
    struct sc_reader in = sc_reader(buffer->p, buffer->n);
    uint64_t size = sc_get_u64(&in);
    if (in.failed)
        return sc_ipc_invalid("a compressed buffer is truncated");
    *buffer = sc_str_sub(*buffer, sizeof size, size ? buffer->n : sizeof size);
    if (size == UINT64_MAX || !size)
        return NULL;
    if (size > *l->bytes_left)
        return sc_ipc_invalid("a batch decompresses to more than 1 GiB");
    *l->bytes_left -= size;
    char *to = sc_arena_alloc(l->a, size);
    SC_TRY_ALLOC(to);
    bool ok = l->codec == IPC_ZSTD ? ZSTD_decompress(to, size, buffer->p, buffer->n) == size
                                   : decompress_lz4(*buffer, to, size);
    *buffer = (struct sc_str){to, size};
    return ok ? NULL : sc_ipc_invalid("a compressed buffer is corrupt");
}

static struct sc_error *take_buffer(struct loader *l, const struct sc_ipc_array *x, uint64_t min_bytes,
                                    struct sc_str *ret) {
    uint64_t range[2] = {0};
    SC_TRY(take(l, &l->buffers, 2, range));
    if (!sc_range_ok(range[0], range[1], l->m->body.n))
        return sc_ipc_invalid_in(x->input, "has a buffer outside the message");
    *ret = (struct sc_str){l->m->body.p + range[0], range[1]};
    if (l->codec != IPC_UNCOMPRESSED && ret->n)
        SC_TRY(decompress(l, ret));
    return ret->n < min_bytes ? sc_ipc_invalid_in(x->input, "has a buffer that is too short") : NULL;
}

static struct sc_error *take_heaps(struct loader *l, struct sc_ipc_array *x) {
    uint64_t n = 0;
    SC_TRY(take(l, &l->heap_counts, 1, &n));
    if (n > l->buffers.n)
        return sc_ipc_invalid_in(x->input, "has more buffers than the record batch");
    x->n_heaps = (uint32_t)n;
    SC_TRY_ALLOC(x->heaps = SC_NEW_N(l->a, struct sc_str, n));
    for (uint32_t i = 0; i < n; i++)
        SC_TRY(take_buffer(l, x, 0, &x->heaps[i]));
    return NULL;
}

static struct sc_error *take_buffers(struct loader *l, struct sc_ipc_array *x, bool has_nulls) {
    enum sc_ipc_layout layout = (enum sc_ipc_layout)x->input->layout;
    uint64_t bitmap_bytes = ((uint64_t)x->length + 7) / 8;
    uint64_t bytes = (uint64_t)x->length * x->input->width;
    struct sc_str buffer = {0};
    if (layout == LAYOUT_NULL)
        return NULL;
    SC_TRY(take_buffer(l, x, has_nulls ? bitmap_bytes : 0, &buffer));
    x->validity = has_nulls ? (const unsigned char *)buffer.p : NULL;
    if (layout == LAYOUT_BYTES || layout == LAYOUT_LIST || layout == LAYOUT_LIST_VIEW) {
        SC_TRY(take_buffer(l, x, bytes + (x->length && layout != LAYOUT_LIST_VIEW ? x->input->width : 0), &buffer));
        x->offsets = (const unsigned char *)buffer.p;
    }
    if (layout == LAYOUT_LIST || layout == LAYOUT_FIXED_LIST || layout == LAYOUT_STRUCT)
        return NULL;
    SC_TRY(take_buffer(l, x, layout == LAYOUT_BITS ? bitmap_bytes : layout == LAYOUT_BYTES ? 0 : bytes, &x->values));
    return layout == LAYOUT_VIEWS ? take_heaps(l, x) : NULL;
}

/* ---- validation ---- */

static bool offsets_ascend(const struct sc_ipc_array *x, uint64_t limit) {
    uint64_t last = 0;
    for (uint32_t i = 0; x->length && i <= x->length; i++) {
        uint64_t offset = sc_ipc_offset_at(x->offsets, x->input->width, i);
        if (offset < last)
            return false;
        last = offset;
    }
    return last <= limit;
}

static bool ranges_fit(const struct sc_ipc_array *x) {
    uint32_t width = x->input->width;
    switch (x->input->layout) {
    case LAYOUT_BYTES:
        return offsets_ascend(x, SC_MIN(x->values.n, (size_t)INT32_MAX));
    case LAYOUT_LIST:
        return offsets_ascend(x, x->children[0].length);
    case LAYOUT_FIXED_LIST:
        return (uint64_t)x->length * width <= x->children[0].length;
    case LAYOUT_LIST_VIEW:
        for (uint32_t i = 0; i < x->length; i++)
            if (!sc_ipc_is_null(x, i) && !sc_range_ok(sc_ipc_offset_at(x->offsets, width, i),
                                                      sc_ipc_offset_at(x->values.p, width, i), x->children[0].length))
                return false;
        return true;
    default:
        for (uint32_t c = 0; c < x->input->n_children; c++)
            if (x->children[c].length < x->length)
                return false;
        return true;
    }
}

/* Adjacent strings are valid if they are as a whole and none begins inside a character. */
static bool are_utf8_together(const struct sc_ipc_array *x, struct sc_str all) {
    uint64_t end = sc_ipc_offset_at(x->offsets, x->input->width, x->length);
    bool splits_character = false;
    for (uint32_t i = 1; i < x->length; i++) {
        uint64_t at = sc_ipc_offset_at(x->offsets, x->input->width, i);
        splits_character |= at < end && (x->values.p[at] & 0xc0) == 0x80;
    }
    return !splits_character && sc_utf8_is_valid(all);
}

static struct sc_error *check_strings(struct loader *l, const struct sc_ipc_array *x) {
    bool is_text = x->input->field.type->id == SC_T_STRING;
    if (x->input->layout == LAYOUT_BYTES && x->length) {
        struct sc_str all = sc_str_sub(x->values, sc_ipc_offset_at(x->offsets, x->input->width, 0),
                                       sc_ipc_offset_at(x->offsets, x->input->width, x->length));
        if (l->viewed_bytes + all.n <= VIEWED_BYTES_MAX && (!is_text || are_utf8_together(x, all))) {
            l->viewed_bytes += all.n;
            return NULL;
        }
    }
    for (uint32_t i = 0; i < x->length; i++) {
        struct sc_str s;
        if (sc_ipc_is_null(x, i))
            continue;
        if (!sc_ipc_bytes_at(x, i, &s))
            return sc_ipc_invalid_in(x->input, "has a view that is out of bounds");
        l->viewed_bytes += s.n;
        if (l->viewed_bytes > VIEWED_BYTES_MAX)
            return sc_ipc_invalid("a batch has more than 4 GiB of strings");
        if (is_text && !sc_utf8_is_valid(s))
            return sc_ipc_invalid_in(x->input, SC_F("has a string that is not UTF-8 at index %" PRIu32, i));
    }
    return NULL;
}

/* ---- arrays ---- */

static struct sc_error *load(struct loader *l, const struct sc_ipc_input *in, struct sc_ipc_array *x);

static struct sc_error *load_children(struct loader *l, struct sc_ipc_array *x) {
    SC_TRY_ALLOC(x->children = SC_NEW_N(l->a, struct sc_ipc_array, x->input->n_children));
    for (uint32_t c = 0; c < x->input->n_children; c++)
        SC_TRY(load(l, &x->input->children[c], &x->children[c]));
    return NULL;
}

static struct sc_error *load(struct loader *l, const struct sc_ipc_input *in, struct sc_ipc_array *x) {
    uint64_t node[2] = {0}; /* length, nulls */
    SC_TRY(take(l, &l->nodes, 2, node));
    if (node[0] > INT32_MAX || node[1] > node[0])
        return sc_ipc_invalid_in(in, "has an invalid length or null count");
    *x = (struct sc_ipc_array){.input = in, .length = (uint32_t)node[0]};
    SC_TRY(take_buffers(l, x, node[1] > 0));
    SC_TRY(load_children(l, x));
    if (!ranges_fit(x))
        return sc_ipc_invalid_in(in, "has offsets or children that do not match its length");
    if (in->kind == IPC_MAP && x->children[0].validity)
        return sc_ipc_invalid_in(in, "has a map entry that is null");
    return in->layout == LAYOUT_BYTES || in->layout == LAYOUT_VIEWS ? check_strings(l, x) : NULL;
}

static struct sc_error *open_batch(struct loader *l, size_t batch) {
    struct sc_flat *f = &l->m->flat;
    size_t compression = sc_flat_child(f, batch, BATCH_COMPRESSION);
    l->nodes = sc_flat_vector(f, batch, BATCH_NODES, 16);
    l->buffers = sc_flat_vector(f, batch, BATCH_BUFFERS, 16);
    l->heap_counts = sc_flat_vector(f, batch, BATCH_VARIADIC_COUNTS, 8);
    l->codec = compression ? sc_flat_int(f, compression, COMPRESSION_CODEC, 1, IPC_LZ4_FRAME) : IPC_UNCOMPRESSED;
    if (l->codec < IPC_UNCOMPRESSED || l->codec > IPC_ZSTD || sc_flat_int(f, compression, COMPRESSION_METHOD, 1, 0))
        return sc_ipc_invalid("its compression is neither LZ4 nor zstd");
    return f->failed ? sc_ipc_invalid("a record batch is corrupt") : NULL;
}

static struct sc_error *load_record_batch(struct sc_ipc_reader *r, struct message *m) {
    uint64_t bytes_left = DECOMPRESSED_BYTES_MAX;
    struct loader l = {.a = &r->message_mem, .m = m, .bytes_left = &bytes_left};
    uint64_t rows = (uint64_t)sc_flat_int(&m->flat, m->header, BATCH_ROWS, 8, 0);
    struct sc_ipc_array columns = {.input = &r->root, .length = (uint32_t)rows};
    sc_arena_reset(&r->message_mem);
    SC_TRY(open_batch(&l, m->header));
    SC_TRY(load_children(&l, &columns));
    if (rows > INT32_MAX || !ranges_fit(&columns) || l.nodes.n || l.buffers.n)
        return sc_ipc_invalid("a record batch does not match its schema or its number of rows");
    r->columns = columns;
    r->next_row = 0;
    return NULL;
}

static struct sc_error *load_dictionary(struct sc_ipc_reader *r, struct message *m) {
    int64_t id = sc_flat_int(&m->flat, m->header, DICTIONARY_ID, 8, 0);
    struct sc_ipc_dictionary *d = sc_map_get(&r->dictionaries, (struct sc_str){(const char *)&id, sizeof id});
    if (!d)
        return sc_ipc_invalid(SC_F("no field uses the dictionary %" PRId64, id));
    if (!sc_flat_int(&m->flat, m->header, DICTIONARY_IS_DELTA, 1, false)) {
        sc_arena_reset(d->mem);
        memset(&d->parts, 0, sizeof d->parts);
        d->length = 0;
    }
    struct loader l = {.a = d->mem, .m = m, .bytes_left = &r->dictionary_bytes_left};
    struct sc_ipc_dictionary_part part = {.first = d->length};
    SC_TRY(open_batch(&l, sc_flat_child(&m->flat, m->header, DICTIONARY_DATA)));
    SC_TRY(load(&l, &d->values, &part.array));
    SC_TRY_ALLOC(sc_vec_push(d->mem, &d->parts, part));
    d->length += part.array.length;
    return NULL;
}

/* ---- the reader ---- */

static struct sc_error *read_schema(struct sc_ipc_reader *r) {
    struct message m;
    SC_TRY(read_message(&r->stream, &m));
    if (m.kind != IPC_SCHEMA)
        return sc_ipc_invalid("the stream does not begin with a schema");
    SC_TRY(sc_ipc_read_schema(&r->mem, &m.flat, m.header, &r->root, &r->dictionaries));
    r->schema = (struct sc_schema){r->root.n_children, (struct sc_field *)(uintptr_t)r->root.field.type->fields};
    return NULL;
}

struct sc_error *sc_ipc_reader_new(struct sc_str stream, struct sc_ipc_reader **ret) {
    struct sc_ipc_reader *r = calloc(1, sizeof *r);
    SC_TRY_ALLOC(r);
    r->stream = sc_reader(stream.p, stream.n);
    r->dictionary_bytes_left = DECOMPRESSED_BYTES_MAX;
    struct sc_error *e = read_schema(r);
    if (e)
        sc_ipc_reader_free(r);
    else
        *ret = r;
    return e;
}

void sc_ipc_reader_free(struct sc_ipc_reader *r) {
    if (!r)
        return;
    sc_arena_free(&r->batch_mem);
    sc_arena_free(&r->message_mem);
    sc_arena_free(&r->mem);
    free(r);
}

const struct sc_schema *sc_ipc_reader_schema(const struct sc_ipc_reader *r) {
    return &r->schema;
}

static struct sc_error *convert_rows(struct sc_ipc_reader *r, uint32_t most) {
    uint32_t n = SC_MIN(r->columns.length - r->next_row, SC_MIN(most, SC_BATCH_ROWS));
    uint64_t budget = BATCH_VALUES_MAX;
    sc_arena_reset(&r->batch_mem);
    struct sc_vec *cols = SC_NEW_N(&r->batch_mem, struct sc_vec, r->schema.n);
    SC_TRY_ALLOC(cols);
    for (uint32_t c = 0; c < r->schema.n; c++) {
        struct sc_build b;
        SC_TRY(sc_build_init(&b, &r->batch_mem, r->schema.fields[c].type));
        SC_TRY(sc_ipc_read_values(&r->columns.children[c], r->next_row, n, &b, &budget));
        SC_TRY(sc_build_end(&b, &cols[c]));
    }
    r->next_row += n;
    r->batch = (struct sc_batch){.rows = n, .n_cols = r->schema.n, .cols = cols};
    return NULL;
}

struct sc_error *sc_ipc_reader_next(struct sc_ipc_reader *r, const struct sc_batch **ret) {
    return sc_ipc_reader_take(r, SC_BATCH_ROWS, ret);
}

struct sc_error *sc_ipc_reader_take(struct sc_ipc_reader *r, uint32_t rows, const struct sc_batch **ret) {
    *ret = NULL;
    while (r->next_row == r->columns.length) {
        struct message m;
        SC_TRY(read_message(&r->stream, &m));
        if (!m.kind)
            return NULL;
        if (m.kind == IPC_SCHEMA)
            return sc_ipc_invalid("the stream has a second schema");
        SC_TRY(m.kind == IPC_RECORD_BATCH ? load_record_batch(r, &m) : load_dictionary(r, &m));
    }
    SC_TRY(convert_rows(r, rows));
    *ret = &r->batch;
    return NULL;
}

bool sc_ipc_has_same_values(const struct sc_type *from, const struct sc_type *to) {
    if (from->id == SC_T_VOID || (sc_type_is_string(from) && sc_type_is_string(to)))
        return true;
    if (from->id == to->id && (to->id == SC_T_INTERVAL_DT || to->id == SC_T_INTERVAL_YM)) /* Arrow has no fields */
        return true;
    if (from->id == SC_T_TIME && to->id == SC_T_TIME)
        return from->precision <= to->precision;
    if (from->id != to->id || from->n_fields != to->n_fields)
        return false;
    for (uint32_t i = 0; i < to->n_fields; i++)
        if (!sc_ipc_has_same_values(from->fields[i].type, to->fields[i].type))
            return false;
    return to->n_fields || sc_type_eq(from, to);
}

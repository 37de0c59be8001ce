#include "out_column.h"

#include <math.h>

#include "roles/common/formats/orc/codec/varints.h"
#include "roles/common/value/text.h"

enum sc_orc_kind sc_orc_kind_of(const struct sc_type *t) {
    static const struct {
        uint8_t type, kind;
    } kinds[] = {
        {SC_T_BOOLEAN, SC_ORC_BOOLEAN},    {SC_T_BYTE, SC_ORC_BYTE},
        {SC_T_SHORT, SC_ORC_SHORT},        {SC_T_INT, SC_ORC_INT},
        {SC_T_LONG, SC_ORC_LONG},          {SC_T_FLOAT, SC_ORC_FLOAT},
        {SC_T_DOUBLE, SC_ORC_DOUBLE},      {SC_T_DECIMAL, SC_ORC_DECIMAL},
        {SC_T_STRING, SC_ORC_STRING},      {SC_T_CHAR, SC_ORC_STRING},
        {SC_T_VARCHAR, SC_ORC_STRING},     {SC_T_BINARY, SC_ORC_BINARY},
        {SC_T_DATE, SC_ORC_DATE},          {SC_T_TIMESTAMP, SC_ORC_TIMESTAMP},
        {SC_T_TIMESTAMP_NTZ, SC_ORC_LONG}, {SC_T_TIME, SC_ORC_LONG},
        {SC_T_INTERVAL_YM, SC_ORC_INT},    {SC_T_INTERVAL_DT, SC_ORC_LONG},
        {SC_T_ARRAY, SC_ORC_LIST},         {SC_T_MAP, SC_ORC_MAP},
        {SC_T_STRUCT, SC_ORC_STRUCT},
    };
    for (size_t i = 0; i < SC_COUNTOF(kinds); i++)
        if (kinds[i].type == t->id)
            return (enum sc_orc_kind)kinds[i].kind;
    return SC_ORC_UNKNOWN_KIND;
}

static bool is_nested(const struct sc_orc_out_column *c) {
    return c->kind >= SC_ORC_LIST && c->kind <= SC_ORC_STRUCT;
}

static enum sc_orc_content data_content(const struct sc_orc_out_column *c) {
    if (c->kind == SC_ORC_BOOLEAN || c->kind == SC_ORC_BYTE)
        return c->kind == SC_ORC_BYTE ? SC_ORC_BYTES : SC_ORC_BITS;
    if (is_nested(c) || c->has_dictionary)
        return SC_ORC_UNSIGNED;
    return sc_orc_cell_of(c->kind) == SC_PQ_C_I64 ? SC_ORC_SIGNED : SC_ORC_RAW;
}

enum sc_orc_stream_kind sc_orc_out_stream_kind(const struct sc_orc_out_column *c, unsigned i) {
    if (i == SC_ORC_OUT_PRESENT && c->stripe.has_null)
        return SC_ORC_PRESENT;
    if (i == SC_ORC_OUT_DATA && c->kind != SC_ORC_STRUCT)
        return is_nested(c) ? SC_ORC_LENGTH : SC_ORC_DATA;
    if (i == SC_ORC_OUT_SECOND && sc_orc_cell_of(c->kind) == SC_PQ_C_STR)
        return SC_ORC_LENGTH;
    if (i == SC_ORC_OUT_SECOND && (c->kind == SC_ORC_DECIMAL || c->kind == SC_ORC_TIMESTAMP))
        return SC_ORC_SECONDARY;
    return i == SC_ORC_OUT_DICTIONARY && c->has_dictionary ? SC_ORC_DICTIONARY_DATA : SC_ORC_STREAM_KINDS;
}

void sc_orc_out_column_clear(struct sc_orc_out_column *c) {
    for (unsigned i = 0; i < SC_ORC_OUT_STREAMS; i++)
        sc_buf_free(&c->streams[i].compressed);
    c->has_dictionary = c->may_have_dictionary;
    c->streams[SC_ORC_OUT_DATA].content = data_content(c);
    sc_pq_dict_out_clear(&c->dictionary);
    c->bloom_index.n = 0;
    c->group = (struct sc_orc_row_group){0};
    c->stripe = (struct sc_orc_summary){0};
    memset(&c->groups, 0, sizeof c->groups);
}

struct sc_error *sc_orc_out_column_init(struct sc_orc_out_column *c, struct sc_orc_out_context *context,
                                        const struct sc_type *type, bool has_bloom, bool may_have_dictionary) {
    const struct sc_orc_options *o = &context->options;
    c->context = context;
    c->type = type;
    c->kind = sc_orc_kind_of(type);
    c->may_have_dictionary = c->has_dictionary =
        may_have_dictionary && c->kind == SC_ORC_STRING && o->dictionary_ratio > 0;
    c->dictionary = (struct sc_pq_dict_out){.cell = SC_PQ_C_STR, .size = sizeof(struct sc_strv)};
    sc_orc_out_init(&c->streams[SC_ORC_OUT_PRESENT], SC_ORC_BITS);
    sc_orc_out_init(&c->streams[SC_ORC_OUT_DATA], data_content(c));
    sc_orc_out_init(&c->streams[SC_ORC_OUT_SECOND], c->kind == SC_ORC_DECIMAL ? SC_ORC_SIGNED : SC_ORC_UNSIGNED);
    sc_orc_out_init(&c->streams[SC_ORC_OUT_DICTIONARY], SC_ORC_RAW);
    if (is_nested(c)) {
        SC_TRY_ALLOC(c->child_rows = SC_NEW_N(&context->file_mem, uint32_t, 2 * SC_ORC_SLICE));
    } else if (has_bloom && o->has_index && c->kind != SC_ORC_BOOLEAN) {
        c->bloom = sc_orc_bloom_plan(o->stride, o->bloom_probability);
        SC_TRY_ALLOC(c->bloom.bits = SC_NEW_N(&context->file_mem, unsigned char, c->bloom.n_bits / 8));
    }
    return NULL;
}

void sc_orc_out_column_free(struct sc_orc_out_column *c) {
    for (unsigned i = 0; i < SC_ORC_OUT_STREAMS; i++)
        sc_orc_out_free(&c->streams[i]);
    sc_pq_dict_out_free(&c->dictionary);
    sc_buf_free(&c->bloom_index);
}

size_t sc_orc_out_column_bytes(const struct sc_orc_out_column *c) {
    size_t bytes = c->bloom_index.n + (size_t)c->dictionary.n * (sizeof(struct sc_strv) + 2 * sizeof(uint32_t));
    for (unsigned i = 0; i < SC_ORC_OUT_STREAMS; i++)
        bytes += sc_orc_out_bytes(&c->streams[i]);
    return bytes;
}

/* ---- leaves ---- */

/* As the Java library hashes values: all floating-point numbers as doubles, and decimals as their shortest text. */
static uint64_t hash_cell(const struct sc_orc_out_column *c, const void *cells, uint32_t i) {
    if (c->kind == SC_ORC_STRING || c->kind == SC_ORC_BINARY)
        return sc_orc_hash_bytes(sc_strv_str((const struct sc_strv *)cells + i));
    if (c->kind == SC_ORC_DECIMAL) {
        char text[SC_TEXT_MAX];
        return sc_orc_hash_bytes(sc_orc_decimal_text(text, ((const sc_i128 *)cells)[i], c->type->scale));
    }
    if (c->kind != SC_ORC_FLOAT && c->kind != SC_ORC_DOUBLE)
        return sc_orc_hash_integer(((const int64_t *)cells)[i]);
    const double v = c->kind == SC_ORC_FLOAT ? ((const float *)cells)[i] : ((const double *)cells)[i];
    int64_t bits = INT64_C(0x7ff8) << 48;
    if (!isnan(v))
        memcpy(&bits, &v, sizeof bits);
    return sc_orc_hash_integer(bits);
}

static void put_string(struct sc_orc_out_stream *bytes, const struct sc_strv *s, int64_t *length) {
    sc_put_bytes(&bytes->plain, sc_strv_ptr(s), s->n);
    *length = s->n;
}

static struct sc_error *put_strings(struct sc_orc_out_column *c, const struct sc_vec *v, const uint32_t *rows,
                                    uint32_t n) {
    struct sc_orc_out_context *x = c->context;
    int64_t *to = sc_orc_out_integers(&c->streams[c->has_dictionary ? SC_ORC_OUT_DATA : SC_ORC_OUT_SECOND], n);
    SC_TRY_ALLOC(to);
    if (!c->has_dictionary) {
        for (uint32_t i = 0; i < n; i++)
            put_string(&c->streams[SC_ORC_OUT_DATA], (const struct sc_strv *)(const void *)x->cells + i, &to[i]);
        return NULL;
    }
    if (v->form == SC_DICT ? !sc_pq_dict_out_translate(&c->dictionary, &x->stripe_mem, v, rows, n, x->codes)
                           : !sc_pq_dict_out_codes(&c->dictionary, &x->stripe_mem, x->cells, n, x->codes))
        return sc_error_no_memory();
    for (uint32_t i = 0; i < n; i++)
        to[i] = x->codes[i];
    return NULL;
}

/* Replaces the values by what statistics have for them. */
static struct sc_error *put_timestamps(struct sc_orc_out_column *c, int64_t *values, uint32_t n) {
    int64_t *seconds = sc_orc_out_integers(&c->streams[SC_ORC_OUT_DATA], n);
    int64_t *nanos = sc_orc_out_integers(&c->streams[SC_ORC_OUT_SECOND], n);
    if (!seconds || !nanos)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_orc_timestamp t = sc_orc_timestamp_encode(&c->context->clock, values[i]);
        seconds[i] = t.seconds;
        nanos[i] = t.nanos;
        values[i] = t.wall_ms;
    }
    return NULL;
}

static struct sc_error *put_decimals(struct sc_orc_out_column *c, const sc_i128 *values, uint32_t n) {
    int64_t *scales = sc_orc_out_integers(&c->streams[SC_ORC_OUT_SECOND], n);
    SC_TRY_ALLOC(scales);
    for (uint32_t i = 0; i < n; i++)
        scales[i] = c->type->scale;
    sc_orc_varints_write(&c->streams[SC_ORC_OUT_DATA].plain, values, n);
    return NULL;
}

/* None of the rows is null. */
static struct sc_error *put_leaf(struct sc_orc_out_column *c, const struct sc_vec *v, const uint32_t *rows,
                                 uint32_t n) {
    struct sc_orc_out_context *x = c->context;
    struct sc_orc_out_stream *data = &c->streams[SC_ORC_OUT_DATA];
    const enum sc_pq_cell cell = sc_orc_cell_of(c->kind);
    void *cells = x->cells;
    sc_pq_cells_get(cell, v, rows, n, x->gathered, cells);
    if (cell == SC_PQ_C_STR)
        SC_TRY(put_strings(c, v, rows, n));
    else if (c->kind == SC_ORC_TIMESTAMP)
        SC_TRY(put_timestamps(c, cells, n));
    else if (c->kind == SC_ORC_DECIMAL)
        SC_TRY(put_decimals(c, cells, n));
    else if (c->kind == SC_ORC_BOOLEAN)
        sc_orc_out_bits(data, cells, n);
    else if (c->kind == SC_ORC_BYTE)
        for (uint32_t i = 0; i < n; i++)
            sc_put_u8(&data->waiting, (uint8_t)((const int64_t *)cells)[i]);
    else
        sc_put_bytes(cell == SC_PQ_C_I64 ? &data->waiting : &data->plain, cells, (size_t)n * sc_pq_cell_size(cell));
    for (uint32_t i = 0; c->bloom.bits && i < n; i++)
        sc_orc_bloom_add(&c->bloom, hash_cell(c, cells, i));
    if (!sc_orc_summary_add(&c->group.summary, c->kind, cells, n, &x->stripe_mem))
        return sc_error_no_memory();
    return sc_orc_out_compress(data, &x->options.compressor);
}

/* ---- nested types ---- */

static struct sc_error *put_children(struct sc_orc_out_column *c, const struct sc_vec *v, const uint32_t *rows,
                                     uint32_t n) {
    struct sc_orc_out_column *child = c + 1;
    for (uint32_t i = 0; i < c->type->n_fields; i++, child += 1 + child->n_below)
        SC_TRY(sc_orc_out_column_put(child, &v->child[i], rows, n));
    return NULL;
}

/* None of the rows is null. They may be the context's, which the children overwrite. */
static struct sc_error *put_nested(struct sc_orc_out_column *c, const struct sc_vec *v, const uint32_t *rows,
                                   uint32_t n) {
    uint32_t *own = c->child_rows, *elements = own + SC_ORC_SLICE, n_elements = 0;
    for (uint32_t i = 0; i < n; i++)
        own[i] = sc_vec_index(v, rows[i]);
    if (c->kind == SC_ORC_STRUCT)
        return put_children(c, v, own, n);
    int64_t *lengths = sc_orc_out_integers(&c->streams[SC_ORC_OUT_DATA], n);
    SC_TRY_ALLOC(lengths);
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_listv list = ((const struct sc_listv *)v->data)[own[i]];
        lengths[i] = list.n;
        for (uint32_t k = 0; k < list.n; k++) {
            elements[n_elements++] = list.off + k;
            if (n_elements < SC_ORC_SLICE)
                continue;
            SC_TRY(put_children(c, v, elements, n_elements));
            n_elements = 0;
        }
    }
    return put_children(c, v, elements, n_elements);
}

struct sc_error *sc_orc_out_column_put(struct sc_orc_out_column *c, const struct sc_vec *v, const uint32_t *rows,
                                       uint32_t n) {
    struct sc_orc_out_context *x = c->context;
    const bool may_be_null = v->valid || v->phys == SC_P_NONE;
    uint32_t values = may_be_null ? 0 : n;
    for (uint32_t i = 0; may_be_null && i < n; i++) {
        x->flags[i] = !sc_vec_is_null(v, rows[i]);
        x->rows[values] = rows[i];
        values += x->flags[i];
    }
    sc_orc_out_bits(&c->streams[SC_ORC_OUT_PRESENT], values < n ? x->flags : NULL, n);
    c->group.summary.has_null |= values < n;
    c->group.summary.values += values;
    if (!values)
        return NULL;
    rows = values < n ? x->rows : rows;
    return is_nested(c) ? put_nested(c, v, rows, values) : put_leaf(c, v, rows, values);
}

/* ---- row groups and stripes ---- */

/* In the first row group, whose codes have not been encoded yet. */
static struct sc_error *drop_dictionary(struct sc_orc_out_column *c) {
    struct sc_orc_out_stream *data = &c->streams[SC_ORC_OUT_DATA], *lengths = &c->streams[SC_ORC_OUT_SECOND];
    const struct sc_strv *entries = (const void *)c->dictionary.cells;
    const struct sc_buf codes = data->waiting;
    data->waiting = lengths->waiting;
    lengths->waiting = codes;
    for (size_t at = 0; at < codes.n; at += sizeof(int64_t)) {
        int64_t *code = (void *)(codes.p + at);
        put_string(data, &entries[*code], code);
        if (data->plain.n >= c->context->options.compressor.chunk_bytes)
            SC_TRY(sc_orc_out_compress(data, &c->context->options.compressor));
    }
    c->has_dictionary = false;
    data->content = SC_ORC_RAW;
    sc_pq_dict_out_clear(&c->dictionary);
    return NULL;
}

static void end_bloom_filter(struct sc_orc_out_column *c) {
    Orc__Bloom filter = ORC__BLOOM__INIT;
    Orc__BloomIndex index = SC_ORC_ONE(bloom_index, groups, &filter);
    SC_ORC_SET(filter, hashes, c->bloom.n_hashes);
    SC_ORC_SET(filter, bits, ((ProtobufCBinaryData){c->bloom.n_bits / 8, c->bloom.bits}));
    sc_protobuf_put(&c->bloom_index, &index.base);
    memset(c->bloom.bits, 0, c->bloom.n_bits / 8);
}

struct sc_error *sc_orc_out_column_end_group(struct sc_orc_out_column *c) {
    struct sc_orc_out_context *x = c->context;
    if (c->has_dictionary && !c->groups.n &&
        c->dictionary.n > x->options.dictionary_ratio * (double)c->group.summary.values)
        SC_TRY(drop_dictionary(c));
    if (c->bloom.bits)
        end_bloom_filter(c);
    if (!sc_orc_summary_merge(&c->stripe, c->kind, &c->group.summary, NULL))
        return sc_error_no_memory();
    SC_TRY_ALLOC(sc_vec_push(&x->stripe_mem, &c->groups, c->group));
    c->group.summary = (struct sc_orc_summary){0};
    for (unsigned i = 0; i < SC_COUNTOF(c->group.start); i++) {
        SC_TRY(sc_orc_out_flush(&c->streams[i], &x->options.compressor, false));
        c->group.start[i] = sc_orc_out_position(&c->streams[i]);
    }
    return NULL;
}

struct sc_error *sc_orc_out_column_end_stripe(struct sc_orc_out_column *c) {
    struct sc_orc_out_context *x = c->context;
    if (c->has_dictionary) { /* in the order of first use: readers do not depend on a sorted one */
        struct sc_orc_out_stream *bytes = &c->streams[SC_ORC_OUT_DICTIONARY];
        int64_t *lengths = sc_orc_out_integers(&c->streams[SC_ORC_OUT_SECOND], c->dictionary.n);
        SC_TRY_ALLOC(lengths);
        for (uint32_t i = 0; i < c->dictionary.n; i++) {
            put_string(bytes, (const struct sc_strv *)(const void *)c->dictionary.cells + i, &lengths[i]);
            if (bytes->plain.n >= x->options.compressor.chunk_bytes)
                SC_TRY(sc_orc_out_compress(bytes, &x->options.compressor));
        }
    }
    for (unsigned i = 0; i < SC_ORC_OUT_STREAMS; i++)
        SC_TRY(sc_orc_out_flush(&c->streams[i], &x->options.compressor, true));
    return sc_orc_summary_merge(&c->file, c->kind, &c->stripe, &x->file_mem) ? NULL : sc_error_no_memory();
}

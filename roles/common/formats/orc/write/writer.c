/* The layout of a file: stripes with their indexes and footers, then the tail (../meta/tail.h). */
#include "writer.h"

#include "base/compat/spark_version.h"
#include "out_column.h"
#include "roles/common/formats/orc/orc.h"

#define SLICE_BYTES ((size_t)8 << 20) /* the size of a stripe is checked at least this often */
#define FIRST_WRITER_VERSION 6u       /* of every writer but Java's, whose earlier versions had faults */
#define BLOOM_UTF8_UTC 1u             /* how Bloom filters encode strings and timestamps */

struct writer {
    struct sc_file_writer base;
    const struct sc_writer_env *env;
    struct sc_sink *sink;
    struct sc_type row;
    struct sc_orc_out_column *columns; /* in pre-order */
    uint32_t n_columns;
    uint64_t rows, stripe_rows, bytes;
    struct sc_buf stripes, stripe_statistics; /* a part of the Footer, and the Metadata */
    struct sc_buf stripe_footer, message, compressed;
    struct sc_orc_out_context context;
};

static struct writer *writer_of(struct sc_file_writer *w) {
    return SC_CONTAINER_OF(w, struct writer, base);
}

/* ---- the schema ---- */

static bool can_hold(const struct sc_type *t) {
    bool can = sc_orc_kind_of(t) != SC_ORC_UNKNOWN_KIND && (t->id != SC_T_STRUCT || t->n_fields);
    for (uint32_t i = 0; i < t->n_fields && can; i++)
        can = can_hold(t->fields[i].type);
    return can;
}

struct sc_error *sc_orc_suffix(struct sc_arena *a, const struct sc_schema *schema, const struct sc_option *options,
                               uint32_t n_options, const char **ret) {
    struct sc_orc_options o;
    for (const struct sc_field *f = schema->fields; f < schema->fields + schema->n; f++) {
        if (can_hold(f->type))
            continue;
        const char *type = sc_type_sql(a, f->type);
        SC_TRY_ALLOC(type);
        return SC_ERR(UNSUPPORTED_DATA_TYPE, {"columnName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(f->name))},
                      {"columnType", SC_F("\"%s\"", type)}, {"format", "ORC"});
    }
    SC_TRY(sc_orc_options_read(options, n_options, &o));
    SC_TRY_ALLOC(*ret = sc_arena_printf(a, "%s.orc", o.suffix));
    return NULL;
}

static uint32_t count_columns(const struct sc_type *t) {
    uint32_t n = 1;
    for (uint32_t i = 0; i < t->n_fields; i++)
        n += count_columns(t->fields[i].type);
    return n;
}

/* What options say of a column holds for its descendants too. */
struct choices {
    const char *path;
    bool has_bloom, is_direct;
};

static struct sc_error *add_columns(struct writer *w, const struct sc_type *t, struct choices parent) {
    const struct sc_orc_options *o = &w->context.options;
    const uint32_t id = w->n_columns++;
    SC_TRY(sc_orc_out_column_init(&w->columns[id], &w->context, t, parent.has_bloom, !parent.is_direct));
    for (uint32_t i = 0; i < t->n_fields; i++) {
        const struct sc_str name = t->id == SC_T_STRUCT ? t->fields[i].name
                                                        : sc_str_c(t->id == SC_T_ARRAY ? "_elem"
                                                                   : i                 ? "_value"
                                                                                       : "_key");
        const char *path =
            sc_arena_printf(&w->context.file_mem, "%s%s" SC_STR_FMT, parent.path, id ? "." : "", SC_STR_ARG(name));
        SC_TRY_ALLOC(path);
        const struct choices child = {path, parent.has_bloom || sc_orc_is_listed(o->bloom_columns, sc_str_c(path)),
                                      parent.is_direct || sc_orc_is_listed(o->direct_columns, sc_str_c(path))};
        SC_TRY(add_columns(w, t->fields[i].type, child));
    }
    w->columns[id].n_below = w->n_columns - id - 1;
    return NULL;
}

static Orc__Pair pair_of(const char *key, const char *value) {
    Orc__Pair pair = ORC__PAIR__INIT;
    SC_ORC_SET(pair, key, sc_protobuf_bytes(sc_str_c(key)));
    SC_ORC_SET(pair, value, sc_protobuf_bytes(sc_str_c(value)));
    return pair;
}

static struct sc_error *put_type(struct writer *w, uint32_t id) {
    struct sc_arena *a = &w->context.file_mem;
    const struct sc_type *t = w->columns[id].type;
    Orc__Type type = ORC__TYPE__INIT;
    Orc__Pair attribute, *attributes[] = {&attribute};
    SC_ORC_SET(type, kind, w->columns[id].kind);
    type.n_children = t->n_fields;
    type.n_names = t->id == SC_T_STRUCT ? t->n_fields : 0;
    SC_TRY_ALLOC(type.children = SC_NEW_N(a, uint64_t, t->n_fields));
    SC_TRY_ALLOC(type.names = SC_NEW_N(a, ProtobufCBinaryData, t->n_fields));
    for (uint32_t i = 0, child = id + 1; i < t->n_fields; i++, child += 1 + w->columns[child].n_below) {
        type.children[i] = child;
        type.names[i] = sc_protobuf_bytes(t->fields[i].name);
    }
    if (t->id == SC_T_DECIMAL) {
        SC_ORC_SET(type, precision, t->precision);
        SC_ORC_SET(type, scale, t->scale);
    }
    if (t->id >= SC_T_TIMESTAMP && t->id <= SC_T_INTERVAL_DT) {
        const char *name = sc_type_name(a, t);
        SC_TRY_ALLOC(name);
        attribute = pair_of(SC_ORC_SPARK_TYPE, name);
        type.attributes = attributes;
        type.n_attributes = 1;
    }
    const Orc__Footer footer = SC_ORC_ONE(footer, types, &type);
    sc_protobuf_put(&w->message, &footer.base);
    return NULL;
}

/* Of each column, over the stripe or the file; in stripe_mem. */
static struct sc_error *pack_statistics(struct writer *w, bool of_file, ProtobufCBinaryData **ret, size_t *ret_n) {
    struct sc_arena *a = &w->context.stripe_mem;
    SC_TRY_ALLOC(*ret = SC_NEW_N(a, ProtobufCBinaryData, w->n_columns));
    *ret_n = w->n_columns;
    for (uint32_t id = 0; id < w->n_columns; id++) {
        const struct sc_orc_out_column *c = &w->columns[id];
        SC_TRY(sc_orc_summary_pack(a, of_file ? &c->file : &c->stripe, c->kind, c->type, &(*ret)[id]));
    }
    return NULL;
}

/* ---- output ---- */

static struct sc_error *write_bytes(struct writer *w, const struct sc_buf *b) {
    if (b->failed)
        return sc_error_no_memory();
    SC_TRY(sc_cancel_check(w->env->cancel));
    w->bytes += b->n;
    return b->n ? w->env->storage->write(w->env->storage->self, w->sink, b->p, b->n) : NULL;
}

/* Compresses a message to the end of w->compressed, and empties it. */
static struct sc_error *compress_message(struct writer *w, struct sc_buf *message, uint64_t *ret_length) {
    const size_t before = w->compressed.n;
    if (message->failed)
        return sc_error_no_memory();
    SC_TRY(sc_orc_compress(&w->context.options.compressor, message->p, message->n, &w->compressed));
    message->n = 0;
    *ret_length = w->compressed.n - before;
    return NULL;
}

static struct sc_error *write_compressed(struct writer *w) {
    SC_TRY(write_bytes(w, &w->compressed));
    w->compressed.n = 0;
    return NULL;
}

/* ---- stripes ---- */

static void list_stream(struct writer *w, uint32_t id, enum sc_orc_stream_kind kind, uint64_t length) {
    Orc__Stream stream = ORC__STREAM__INIT;
    const Orc__StripeFooter footer = SC_ORC_ONE(stripe_footer, streams, &stream);
    SC_ORC_SET(stream, kind, kind);
    SC_ORC_SET(stream, column, id);
    SC_ORC_SET(stream, length, length);
    sc_protobuf_put(&w->stripe_footer, &footer.base);
}

static struct sc_error *add_indexes(struct writer *w, uint32_t id) {
    struct sc_orc_out_column *c = &w->columns[id];
    struct sc_buf *b = &w->message;
    uint64_t length = 0;
    for (const struct sc_orc_row_group *g = c->groups.v; g < c->groups.v + c->groups.n; g++) {
        uint64_t positions[SC_ORC_OUT_DICTIONARY * SC_ORC_POSITIONS_MAX];
        Orc__RowGroup group = ORC__ROW_GROUP__INIT;
        const Orc__RowIndex index = SC_ORC_ONE(row_index, groups, &group);
        group.positions = positions;
        for (unsigned i = 0; i < (c->has_dictionary ? SC_ORC_OUT_SECOND : SC_ORC_OUT_DICTIONARY); i++)
            if (sc_orc_out_stream_kind(c, i) != SC_ORC_STREAM_KINDS)
                group.n_positions += sc_orc_position_numbers(&c->streams[i], w->context.options.compressor.codec,
                                                             g->start[i], positions + group.n_positions);
        group.has_statistics = true;
        SC_TRY(sc_orc_summary_pack(&w->context.stripe_mem, &g->summary, c->kind, c->type, &group.statistics));
        sc_protobuf_put(b, &index.base);
    }
    SC_TRY(compress_message(w, b, &length));
    list_stream(w, id, SC_ORC_ROW_INDEX, length);
    if (c->bloom.bits) {
        SC_TRY(compress_message(w, &c->bloom_index, &length));
        list_stream(w, id, SC_ORC_BLOOM_FILTER_UTF8, length);
    }
    return NULL;
}

static struct sc_error *write_streams(struct writer *w, uint32_t id) {
    const struct sc_orc_out_column *c = &w->columns[id];
    for (unsigned i = 0; i < SC_ORC_OUT_STREAMS; i++) {
        const enum sc_orc_stream_kind kind = sc_orc_out_stream_kind(c, i);
        if (kind == SC_ORC_STREAM_KINDS)
            continue;
        list_stream(w, id, kind, c->streams[i].compressed.n);
        SC_TRY(write_bytes(w, &c->streams[i].compressed));
    }
    return NULL;
}

/* Readers insist on version 1 for the kinds that have no integers. */
static void put_encoding(struct sc_buf *b, const struct sc_orc_out_column *c) {
    const bool has_integers =
        c->kind > SC_ORC_BYTE && c->kind != SC_ORC_FLOAT && c->kind != SC_ORC_DOUBLE && c->kind != SC_ORC_STRUCT;
    Orc__Encoding encoding = ORC__ENCODING__INIT;
    const Orc__StripeFooter footer = SC_ORC_ONE(stripe_footer, encodings, &encoding);
    SC_ORC_SET(encoding, kind,
               c->has_dictionary ? SC_ORC_DICTIONARY_V2
               : has_integers    ? SC_ORC_DIRECT_V2
                                 : SC_ORC_DIRECT_V1);
    if (c->has_dictionary)
        SC_ORC_SET(encoding, dictionary_size, c->dictionary.n);
    if (c->bloom.bits)
        SC_ORC_SET(encoding, bloom, BLOOM_UTF8_UTC);
    sc_protobuf_put(b, &footer.base);
}

static struct sc_error *end_group(struct writer *w) {
    for (uint32_t id = 0; id < w->n_columns; id++)
        SC_TRY(sc_orc_out_column_end_group(&w->columns[id]));
    return NULL;
}

/* Ends the stripe's footer and statistics, and forgets its columns. */
static struct sc_error *describe_columns(struct writer *w) {
    Orc__StripeStatistics statistics = ORC__STRIPE_STATISTICS__INIT;
    Orc__StripeFooter footer = ORC__STRIPE_FOOTER__INIT;
    SC_TRY(pack_statistics(w, false, &statistics.columns, &statistics.n_columns));
    const struct sc_str packed = sc_protobuf_pack(&w->context.stripe_mem, &statistics.base);
    SC_TRY_ALLOC(packed.p);
    const Orc__Metadata metadata = SC_ORC_ONE(metadata, stripes, sc_protobuf_bytes(packed));
    sc_protobuf_put(&w->stripe_statistics, &metadata.base);
    for (struct sc_orc_out_column *c = w->columns; c < w->columns + w->n_columns; c++) {
        put_encoding(&w->stripe_footer, c);
        sc_orc_out_column_clear(c);
    }
    sc_arena_free(&w->context.stripe_mem);
    SC_ORC_SET(footer, zone, sc_protobuf_bytes(sc_str_c(sc_orc_clock_zone(&w->context.clock))));
    sc_protobuf_put(&w->stripe_footer, &footer.base);
    return NULL;
}

static struct sc_error *write_stripe(struct writer *w) {
    const uint64_t start = w->bytes;
    uint64_t footer_length = 0;
    if (w->stripe_rows % w->context.options.stride)
        SC_TRY(end_group(w));
    for (uint32_t id = 0; id < w->n_columns; id++) {
        SC_TRY(sc_orc_out_column_end_stripe(&w->columns[id]));
        if (w->context.options.has_index)
            SC_TRY(add_indexes(w, id));
    }
    SC_TRY(write_compressed(w));
    const uint64_t data_start = w->bytes;
    for (uint32_t id = 0; id < w->n_columns; id++)
        SC_TRY(write_streams(w, id));
    const uint64_t data_end = w->bytes;
    SC_TRY(describe_columns(w));
    SC_TRY(compress_message(w, &w->stripe_footer, &footer_length));

    Orc__Stripe stripe = ORC__STRIPE__INIT;
    const Orc__Footer footer = SC_ORC_ONE(footer, stripes, &stripe);
    SC_ORC_SET(stripe, offset, start);
    SC_ORC_SET(stripe, index_length, data_start - start);
    SC_ORC_SET(stripe, data_length, data_end - data_start);
    SC_ORC_SET(stripe, footer_length, footer_length);
    SC_ORC_SET(stripe, rows, w->stripe_rows);
    sc_protobuf_put(&w->stripes, &footer.base);
    w->stripe_rows = 0;
    return write_compressed(w);
}

static bool is_stripe_full(const struct writer *w) {
    uint64_t bytes = w->context.stripe_mem.total;
    for (uint32_t id = 0; id < w->n_columns; id++)
        bytes += sc_orc_out_column_bytes(&w->columns[id]);
    return bytes >= w->context.options.stripe_bytes || (w->env->memory_bytes && bytes >= w->env->memory_bytes);
}

struct sc_error *sc_orc_put(struct sc_file_writer *base, const struct sc_batch *b) {
    struct writer *w = writer_of(base);
    const struct sc_vec row = {.type = &w->row, .phys = SC_P_STRUCT, .child = b->cols, .n_child = b->n_cols};
    const uint32_t count = sc_batch_count(b), stride = w->context.options.stride;
    const uint32_t slice = count ? SC_MIN(sc_batch_fit(b, SLICE_BYTES), SC_ORC_SLICE) : 0;
    uint32_t rows[SC_ORC_SLICE];
    for (uint32_t at = 0, n; at < count; at += n) {
        n = (uint32_t)SC_MIN(stride - w->stripe_rows % stride, (uint64_t)SC_MIN(count - at, slice));
        for (uint32_t i = 0; i < n; i++)
            rows[i] = sc_batch_row(b, at + i);
        SC_TRY(sc_orc_out_column_put(w->columns, &row, rows, n));
        w->rows += n;
        w->stripe_rows += n;
        if (w->stripe_rows % stride == 0)
            SC_TRY(end_group(w));
        if (is_stripe_full(w))
            SC_TRY(write_stripe(w));
    }
    return NULL;
}

/* ---- the tail ---- */

static struct sc_error *put_footer(struct writer *w) {
    Orc__Pair version = pair_of("org.apache.spark.version", SC_SPARK_FILE_VERSION);
    Orc__Footer footer = SC_ORC_ONE(footer, properties, &version);
    sc_put_bytes(&w->message, w->stripes.p, w->stripes.n);
    w->message.failed |= w->stripes.failed;
    for (uint32_t id = 0; id < w->n_columns; id++)
        SC_TRY(put_type(w, id));
    SC_TRY(pack_statistics(w, true, &footer.statistics, &footer.n_statistics));
    SC_ORC_SET(footer, header_length, strlen(SC_ORC_MAGIC));
    SC_ORC_SET(footer, content_length, w->bytes);
    SC_ORC_SET(footer, rows, w->rows);
    SC_ORC_SET(footer, stride, w->context.options.has_index ? w->context.options.stride : 0);
    SC_ORC_SET(footer, writer, SC_ORC_BY_SPARKC);
    SC_ORC_SET(footer, calendar, SC_ORC_PROLEPTIC_CALENDAR);
    SC_ORC_SET(footer, software, sc_protobuf_bytes(SC_STR("sparkc " SC_VERSION)));
    sc_protobuf_put(&w->message, &footer.base);
    return NULL;
}

static struct sc_error *write_tail(struct writer *w) {
    const struct sc_orc_compressor *compressor = &w->context.options.compressor;
    struct sc_buf *b = &w->compressed;
    uint64_t statistics_length = 0, footer_length = 0;
    SC_TRY(compress_message(w, &w->stripe_statistics, &statistics_length));
    SC_TRY(put_footer(w));
    SC_TRY(compress_message(w, &w->message, &footer_length));
    uint64_t version[] = {0, 12};
    Orc__PostScript postscript = ORC__POST_SCRIPT__INIT;
    postscript.version = version;
    postscript.n_version = SC_COUNTOF(version);
    SC_ORC_SET(postscript, footer_length, footer_length);
    SC_ORC_SET(postscript, codec, compressor->codec);
    SC_ORC_SET(postscript, chunk_bytes, compressor->chunk_bytes);
    SC_ORC_SET(postscript, metadata_length, statistics_length);
    SC_ORC_SET(postscript, writer_version, FIRST_WRITER_VERSION);
    SC_ORC_SET(postscript, magic, sc_protobuf_bytes(SC_STR(SC_ORC_MAGIC)));
    const size_t start = b->n;
    sc_protobuf_put(b, &postscript.base);
    sc_put_u8(b, (uint8_t)(b->n - start));
    return write_compressed(w);
}

void sc_orc_discard(struct sc_file_writer *base) {
    if (!base)
        return;
    struct writer *w = writer_of(base);
    struct sc_buf *const buffers[] = {&w->stripes, &w->stripe_statistics, &w->stripe_footer, &w->message,
                                      &w->compressed};
    for (size_t i = 0; i < SC_COUNTOF(buffers); i++)
        sc_buf_free(buffers[i]);
    for (uint32_t id = 0; id < w->n_columns; id++)
        sc_orc_out_column_free(&w->columns[id]);
    sc_orc_compressor_free(&w->context.options.compressor);
    sc_arena_free(&w->context.stripe_mem);
    sc_arena_free(&w->context.file_mem);
    free(w);
}

static struct sc_error *set_up(struct writer *w, const struct sc_schema *schema, const struct sc_option *options,
                               uint32_t n_options) {
    struct sc_orc_out_context *x = &w->context;
    const struct sc_str zone_name = w->env->hints.system_zone;
    const struct sc_zone *zone = NULL;
    const char *suffix;
    SC_TRY(sc_orc_suffix(&x->file_mem, schema, options, n_options, &suffix)); /* for its checks */
    SC_TRY(sc_orc_options_read(options, n_options, &x->options));
    SC_TRY(sc_zone_load(&x->file_mem, zone_name.n ? zone_name : SC_STR("UTC"), &zone));
    sc_orc_clock_init(&x->clock, zone, zone, true);
    w->row = (struct sc_type){.id = SC_T_STRUCT, .n_fields = schema->n, .fields = schema->fields};
    SC_TRY_ALLOC(w->columns = SC_NEW_N(&x->file_mem, struct sc_orc_out_column, count_columns(&w->row)));
    SC_TRY(add_columns(w, &w->row, (struct choices){""}));
    sc_put_bytes(&w->compressed, SC_ORC_MAGIC, strlen(SC_ORC_MAGIC));
    return write_compressed(w);
}

struct sc_error *sc_orc_create(const struct sc_writer_env *env, const struct sc_schema *schema,
                               const struct sc_option *options, uint32_t n_options, struct sc_sink *sink,
                               struct sc_file_writer **ret) {
    struct writer *w = calloc(1, sizeof *w);
    SC_TRY_ALLOC(w);
    w->base.format = &sc_format_orc;
    w->env = env;
    w->sink = sink;
    struct sc_error *e = set_up(w, schema, options, n_options);
    if (e)
        sc_orc_discard(&w->base);
    else
        *ret = &w->base;
    return e;
}

struct sc_error *sc_orc_finish(struct sc_file_writer *base, struct sc_written *ret) {
    struct writer *w = writer_of(base);
    struct sc_error *e = w->stripe_rows ? write_stripe(w) : NULL;
    if (!e)
        e = write_tail(w);
    *ret = (struct sc_written){w->rows, w->bytes};
    sc_orc_discard(base);
    return e;
}

#include "tail.h"

#include <inttypes.h>

#include "roles/common/formats/columnar/windows.h"
#include "roles/common/formats/parquet/meta/meta.h"

#define TAIL_GUESS ((uint64_t)64 << 10)         /* one read of this much usually gets all of it */
#define USUAL_CHUNK_BYTES ((uint32_t)256 << 10) /* if the file states none */
#define UNCOMPRESSED_READ ((uint32_t)128 << 10)

struct loader {
    struct sc_orc_tail *tail;
    struct sc_orc_source source;
    struct sc_orc_stream stream;
    struct sc_orc_range footer, statistics;
    struct sc_arena load_mem, stripe_mem; /* for what the tail does not keep */
};

static struct sc_error *corrupt(const struct loader *l, uint64_t at, const char *reason) {
    return sc_pq_corrupt(l->source.file->path, at, reason);
}

static struct sc_error *unsupported(const struct loader *l, const char *feature) {
    return sc_file_unsupported(l->source.file->path, feature);
}

/* Hive 0.11 has the magic number only at the start. */
static struct sc_error *check_magic(struct loader *l, struct sc_str postscript) {
    char head[sizeof SC_ORC_MAGIC] = "";
    if (sc_str_ends(postscript, SC_STR(SC_ORC_MAGIC)))
        return NULL;
    SC_TRY(sc_reader_env_read(l->source.env, l->source.file->file, 0, head, sizeof head - 1));
    return strcmp(head, SC_ORC_MAGIC) ? corrupt(l, 0, "it is not an ORC file") : NULL;
}

static struct sc_error *read_postscript(struct loader *l) {
    const uint64_t size = l->source.file->size, n = SC_MIN(size, TAIL_GUESS);
    const unsigned char *bytes = NULL;
    if (size <= strlen(SC_ORC_MAGIC))
        return corrupt(l, 0, "it is too short for an ORC file");
    sc_orc_stream_open(&l->stream, &l->source, (struct sc_orc_range){size - n, n});
    SC_TRY(sc_orc_stream_raw(&l->stream, (struct sc_orc_range){size - n, n}, &bytes));
    const uint64_t length = SC_MIN((uint64_t)bytes[n - 1], n - 1), at = size - 1 - length;
    const struct sc_str postscript = {(const char *)bytes + n - 1 - length, length};
    SC_TRY(check_magic(l, postscript));
    size_t budget = sc_orc_budget(postscript);
    const Orc__PostScript *m = sc_protobuf_unpack(&l->load_mem, &orc__post_script__descriptor, postscript, &budget);
    if (!budget)
        return sc_error_no_memory();
    const uint64_t footer = m ? m->footer_length : 0, statistics = m ? m->metadata_length : 0;
    if (!footer || footer > at || statistics > at - footer)
        return corrupt(l, at,
                       "it does not end with a valid ORC postscript, and may be truncated or still being written");
    l->footer = (struct sc_orc_range){at - footer, footer};
    l->statistics = (struct sc_orc_range){at - footer - statistics, statistics};

    const uint64_t version[] = {m->n_version ? m->version[0] : 0, m->n_version > 1 ? m->version[1] : 0};
    if (version[0] || version[1] > 12)
        return unsupported(l, SC_F("version %" PRIu64 ".%" PRIu64 " of the ORC format", version[0], version[1]));
    if (m->codec >= SC_ORC_CODEC_COUNT)
        return unsupported(l, SC_F("the compression codec number %" PRIu64, m->codec));
    struct sc_orc_tail *t = l->tail;
    const uint64_t chunk_bytes = m->chunk_bytes;
    t->codec = (enum sc_orc_codec)m->codec;
    if (t->codec && chunk_bytes > SC_ORC_CHUNK_MAX + 1)
        return corrupt(l, at, "its compression block size is larger than the format allows");
    t->chunk_bytes = !t->codec ? UNCOMPRESSED_READ : chunk_bytes ? (uint32_t)chunk_bytes : USUAL_CHUNK_BYTES;
    t->writer_version = m->writer_version;
    l->source.codec = t->codec;
    l->source.chunk_bytes = t->chunk_bytes;
    return NULL;
}

static bool read_stripe_info(const Orc__Stripe *m, uint64_t content_end, struct sc_orc_stripe_info *ret) {
    const uint64_t lengths[] = {m->offset, m->index_length, m->data_length, m->footer_length};
    uint64_t end = 0;
    for (size_t i = 0; i < SC_COUNTOF(lengths); i++) {
        if (lengths[i] > content_end - end)
            return false;
        end += lengths[i];
    }
    *ret = (struct sc_orc_stripe_info){.rows = m->rows,
                                       .at = m->offset,
                                       .footer = {end - m->footer_length, m->footer_length},
                                       .has_index = m->index_length != 0};
    return true;
}

/* The tail keeps a copy, which is less than half the size of what unpacking allocates. */
static struct sc_error *read_statistics(struct loader *l, struct sc_str packed, struct sc_orc_list *ret) {
    sc_arena_reset(&l->stripe_mem);
    const Orc__StripeStatistics *m = sc_protobuf_unpack(&l->stripe_mem, &orc__stripe_statistics__descriptor, packed,
                                                        &(size_t){sc_orc_budget(packed)});
    if (!m)
        return NULL;
    ProtobufCBinaryData *columns = sc_arena_alloc(&l->tail->mem, m->n_columns * sizeof *columns + packed.n);
    SC_TRY_ALLOC(columns);
    uint8_t *to = (uint8_t *)(columns + m->n_columns);
    for (size_t i = 0; i < m->n_columns; i++) {
        const struct sc_str bytes = sc_protobuf_str(m->columns[i]);
        columns[i] = (ProtobufCBinaryData){bytes.n, to};
        to = mempcpy(to, bytes.p, bytes.n);
    }
    *ret = (struct sc_orc_list){columns, m->n_columns};
    return NULL;
}

static struct sc_error *read_stripes(struct loader *l, const Orc__Footer *footer) {
    struct sc_orc_tail *t = l->tail;
    const Orc__Metadata *metadata = NULL;
    SC_TRY(sc_orc_stream_unpack(&l->stream, &l->source, l->statistics, &l->load_mem, &orc__metadata__descriptor,
                                &metadata));
    SC_TRY_ALLOC(t->stripes = SC_NEW_N(&t->mem, struct sc_orc_stripe_info, footer->n_stripes));
    uint64_t end = 0;
    for (uint32_t i = 0; i < footer->n_stripes; i++) {
        struct sc_orc_stripe_info *s = &t->stripes[t->n_stripes];
        if (!read_stripe_info(footer->stripes[i], l->statistics.at, s) || s->at < end || s->rows > INT64_MAX - t->rows)
            return corrupt(l, l->footer.at, "a stripe lies outside the file's data, or overlaps another");
        if (metadata && metadata->n_stripes == footer->n_stripes)
            SC_TRY(read_statistics(l, sc_protobuf_str(metadata->stripes[i]), &s->statistics));
        end = s->footer.at + s->footer.length;
        s->has_index &= t->stride != 0;
        s->first_row = t->rows;
        t->rows += s->rows;
        t->n_stripes += s->rows != 0;
    }
    return NULL;
}

static struct sc_error *read_footer(struct loader *l) {
    struct sc_orc_tail *t = l->tail;
    const Orc__Footer *m = NULL;
    const char *problem = NULL;
    SC_TRY(sc_orc_stream_unpack(&l->stream, &l->source, l->footer, &t->mem, &orc__footer__descriptor, &m));
    if (!m)
        return corrupt(l, l->footer.at, "its footer is malformed");
    if (m->has_encryption)
        return unsupported(l, "column encryption");
    t->stride = m->stride <= UINT32_MAX ? m->stride : 0;
    t->writer = m->writer;
    t->software = sc_protobuf_str(m->software);
    t->is_proleptic = m->calendar == SC_ORC_PROLEPTIC_CALENDAR;
    SC_TRY(sc_orc_read_schema(t, m, &problem));
    if (problem)
        return corrupt(l, l->footer.at, problem);
    t->is_proleptic |= t->has_field_ids; /* Iceberg stores proleptic values, and leaves the library's default label */
    if (t->nodes->kind != SC_ORC_STRUCT)
        return unsupported(l, "rows that are not structs");
    t->statistics = (struct sc_orc_list){m->statistics, m->n_statistics};
    SC_TRY(read_stripes(l, m));
    if (m->has_rows && m->rows != t->rows)
        return corrupt(l, l->footer.at, "its row count is not that of its stripes");
    return NULL;
}

static void free_tail(void *meta) {
    struct sc_orc_tail *t = meta;
    sc_arena_free(&t->mem);
    free(t);
}

struct sc_error *sc_orc_load_tail(struct sc_table_file *f, const struct sc_cancel *cancel) {
    const struct sc_reader_env env = {.storage = f->storage, .cancel = cancel};
    struct loader l = {.tail = calloc(1, sizeof *l.tail), .source = {&env, f}};
    SC_TRY_ALLOC(l.tail);
    f->meta = l.tail;
    f->free_meta = free_tail;
    struct sc_error *e = read_postscript(&l);
    if (!e)
        e = read_footer(&l);
    f->meta_bytes = l.tail->mem.total;
    sc_arena_free(&l.load_mem);
    sc_arena_free(&l.stripe_mem);
    sc_orc_stream_free(&l.stream);
    sc_orc_decompressor_free(&l.source.decompressor);
    return e;
}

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
    struct sc_orc_message m;
    uint64_t version[2] = {0};
    if (size <= strlen(SC_ORC_MAGIC))
        return corrupt(l, 0, "it is too short for an ORC file");
    sc_orc_stream_open(&l->stream, &l->source, (struct sc_orc_range){size - n, n});
    SC_TRY(sc_orc_stream_raw(&l->stream, (struct sc_orc_range){size - n, n}, &bytes));
    const uint64_t length = SC_MIN((uint64_t)bytes[n - 1], n - 1), at = size - 1 - length;
    const struct sc_str postscript = {(const char *)bytes + n - 1 - length, length};
    SC_TRY(check_magic(l, postscript));
    sc_orc_message_read(postscript, &m);
    const uint64_t footer = m.value[SC_ORC_POSTSCRIPT_FOOTER_LENGTH];
    const uint64_t statistics = m.value[SC_ORC_POSTSCRIPT_METADATA_LENGTH];
    if (!footer || footer > at || statistics > at - footer)
        return corrupt(l, at,
                       "it does not end with a valid ORC postscript, and may be truncated or still being written");
    l->footer = (struct sc_orc_range){at - footer, footer};
    l->statistics = (struct sc_orc_range){at - footer - statistics, statistics};

    sc_orc_numbers_read(postscript, SC_ORC_POSTSCRIPT_VERSION, version, SC_COUNTOF(version));
    if (version[0] || version[1] > 12)
        return unsupported(l, SC_F("version %" PRIu64 ".%" PRIu64 " of the ORC format", version[0], version[1]));
    if (m.value[SC_ORC_POSTSCRIPT_CODEC] >= SC_ORC_CODEC_COUNT)
        return unsupported(l, SC_F("the compression codec number %" PRIu64, m.value[SC_ORC_POSTSCRIPT_CODEC]));
    struct sc_orc_tail *t = l->tail;
    const uint64_t chunk_bytes = m.value[SC_ORC_POSTSCRIPT_CHUNK_BYTES];
    t->codec = (enum sc_orc_codec)m.value[SC_ORC_POSTSCRIPT_CODEC];
    if (t->codec && chunk_bytes > SC_ORC_CHUNK_MAX + 1)
        return corrupt(l, at, "its compression block size is larger than the format allows");
    t->chunk_bytes = !t->codec ? UNCOMPRESSED_READ : chunk_bytes ? (uint32_t)chunk_bytes : USUAL_CHUNK_BYTES;
    t->writer_version = m.value[SC_ORC_POSTSCRIPT_WRITER_VERSION];
    l->source.codec = t->codec;
    l->source.chunk_bytes = t->chunk_bytes;
    return NULL;
}

static bool read_stripe_info(struct sc_str message, uint64_t content_end, struct sc_orc_stripe_info *ret) {
    struct sc_orc_message m;
    uint64_t end = 0;
    if (!sc_orc_message_read(message, &m))
        return false;
    for (unsigned field = SC_ORC_STRIPE_OFFSET; field <= SC_ORC_STRIPE_FOOTER_LENGTH; field++) {
        if (m.value[field] > content_end - end)
            return false;
        end += m.value[field];
    }
    const uint64_t footer = m.value[SC_ORC_STRIPE_FOOTER_LENGTH];
    *ret = (struct sc_orc_stripe_info){.rows = m.value[SC_ORC_STRIPE_ROWS],
                                       .at = m.value[SC_ORC_STRIPE_OFFSET],
                                       .footer = {end - footer, footer},
                                       .has_index = m.value[SC_ORC_STRIPE_INDEX_LENGTH] != 0};
    return true;
}

static struct sc_error *read_stripes(struct loader *l, struct sc_str footer) {
    struct sc_orc_tail *t = l->tail;
    struct sc_orc_list stripes, statistics;
    struct sc_str metadata;
    SC_TRY(sc_orc_list_read(&t->mem, footer, SC_ORC_FOOTER_STRIPE, &stripes));
    SC_TRY(sc_orc_stream_copy(&l->stream, &l->source, l->statistics, &t->mem, &metadata));
    SC_TRY(sc_orc_list_read(&t->mem, metadata, SC_ORC_LIST_ITEM, &statistics));
    SC_TRY_ALLOC(t->stripes = SC_NEW_N(&t->mem, struct sc_orc_stripe_info, stripes.n));
    uint64_t end = 0;
    for (uint32_t i = 0; i < stripes.n; i++) {
        struct sc_orc_stripe_info *s = &t->stripes[t->n_stripes];
        if (!read_stripe_info(stripes.v[i], l->statistics.at, s) || s->at < end || s->rows > INT64_MAX - t->rows)
            return corrupt(l, l->footer.at, "a stripe lies outside the file's data, or overlaps another");
        if (statistics.n == stripes.n)
            SC_TRY(sc_orc_list_read(&t->mem, statistics.v[i], SC_ORC_LIST_ITEM, &s->statistics));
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
    struct sc_str footer;
    struct sc_orc_message m;
    struct sc_orc_list types;
    const char *problem = NULL;
    SC_TRY(sc_orc_stream_copy(&l->stream, &l->source, l->footer, &t->mem, &footer));
    if (!sc_orc_message_read(footer, &m))
        return corrupt(l, l->footer.at, "its footer is malformed");
    if (sc_orc_has(&m, SC_ORC_FOOTER_ENCRYPTION))
        return unsupported(l, "column encryption");
    t->stride = m.value[SC_ORC_FOOTER_STRIDE] <= UINT32_MAX ? m.value[SC_ORC_FOOTER_STRIDE] : 0;
    t->writer = m.value[SC_ORC_FOOTER_WRITER];
    t->software = m.bytes[SC_ORC_FOOTER_SOFTWARE];
    t->is_proleptic = m.value[SC_ORC_FOOTER_CALENDAR] == SC_ORC_PROLEPTIC_CALENDAR;
    SC_TRY(sc_orc_list_read(&t->mem, footer, SC_ORC_FOOTER_TYPE, &types));
    SC_TRY(sc_orc_read_schema(t, types, &problem));
    if (problem)
        return corrupt(l, l->footer.at, problem);
    t->is_proleptic |= t->has_field_ids; /* Iceberg stores proleptic values, and leaves the library's default label */
    if (t->nodes->kind != SC_ORC_STRUCT)
        return unsupported(l, "rows that are not structs");
    SC_TRY(sc_orc_list_read(&t->mem, footer, SC_ORC_FOOTER_STATISTICS, &t->statistics));
    SC_TRY(read_stripes(l, footer));
    if (sc_orc_has(&m, SC_ORC_FOOTER_ROWS) && m.value[SC_ORC_FOOTER_ROWS] != t->rows)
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
    sc_orc_stream_free(&l.stream);
    sc_orc_decompressor_free(&l.source.decompressor);
    return e;
}

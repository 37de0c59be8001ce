#include <sys/random.h>

#include "avro.h"
#include "base/compat/spark_version.h"
#include "container.h"
#include "roles/common/serde/avro/text.h"
#include "roles/common/serde/avro/write.h"
#include "roles/common/serde/forms.h"
#include "xz.h"

#define BLOCK_BYTES ((size_t)64 << 10)

struct writer {
    struct sc_file_writer base;
    const struct sc_writer_env *env;
    struct sc_sink *sink;
    struct sc_arena mem;
    struct sc_type row;
    const struct sc_avro_out *how;
    struct sc_avro_calendar calendar;
    struct sc_avro_rebaser rebaser;
    uint8_t codec;
    int level;
    unsigned char sync[SC_AVRO_SYNC];
    struct sc_buf block, packed; /* records that wait, what goes to the file */
    uint64_t waiting, rows, bytes;
};

static struct writer *writer_of(struct sc_file_writer *w) { return SC_CONTAINER_OF(w, struct writer, base); }

/* The option, or the session's setting. */
static struct sc_error *choose_codec(const struct sc_option *o, uint32_t n, uint8_t *ret) {
    const struct sc_option *x = sc_option_find(o, n, "compression");
    if (!x) x = sc_option_find(o, n, "spark.sql.avro.compression.codec");
    *ret = SC_AVRO_SNAPPY;
    if (!x) return NULL;
    for (*ret = 0; *ret < SC_AVRO_CODECS; ++*ret)
        if (sc_str_ieqc(x->value, *ret ? sc_avro_codec_name(*ret) : "uncompressed")) return NULL;
    return SC_ERR(CODEC_NOT_AVAILABLE, {"codecName", SC_F(SC_STR_FMT, SC_STR_ARG(x->value))}, {"availableCodecs", "uncompressed, deflate, snappy, zstandard, bzip2, xz"});
}

static struct sc_error *choose_level(const struct sc_option *o, uint32_t n, uint8_t codec, int *ret) {
    static const struct {
        const char *key;
        int usual, min, max;
    } levels[SC_AVRO_CODECS] = {
        [SC_AVRO_DEFLATE] = {"spark.sql.avro.deflate.level", -1, -1, 9},
        [SC_AVRO_ZSTD] = {"spark.sql.avro.zstandard.level", 3, -(1 << 17), 22},
        [SC_AVRO_XZ] = {"spark.sql.avro.xz.level", 6, 0, 9},
    };
    const struct sc_option *given = levels[codec].key ? sc_option_find(o, n, levels[codec].key) : NULL;
    int64_t level = levels[codec].usual;
    if (given)
        SC_TRY(sc_option_number(given, levels[codec].min, levels[codec].max, &level));
    *ret = (int)level;
    return codec == SC_AVRO_XZ ? sc_avro_xz_check() : NULL;
}

/* The schema as text and as steps: the option avroSchema, or the one of the type. */
static struct sc_error *plan(struct sc_arena *a, const struct sc_type *row, const struct sc_option *o, uint32_t n, struct sc_buf *text,
                             const struct sc_avro_rebaser *rebaser, const struct sc_avro_out **ret) {
    const struct sc_option *schema = sc_option_find(o, n, "avroSchema"), *name = sc_option_find(o, n, "recordName"), *space = sc_option_find(o, n, "recordNamespace");
    const struct sc_avro *s;
    struct sc_avro_options checked;
    SC_TRY(sc_avro_options_read(o, n, &checked));
    if (schema) {
        sc_put_bytes(text, schema->value.p, schema->value.n);
    } else {
        SC_TRY(sc_avro_of_type(a, row, false, &s)); /* refuses types that have no text */
        sc_avro_schema_text(text, row, name ? name->value : SC_STR("topLevelRecord"), space ? space->value : (struct sc_str){0});
    }
    if (text->failed) return sc_error_no_memory();
    SC_TRY(sc_avro_parse(a, (struct sc_str){(const char *)text->p, text->n}, &s));
    return sc_avro_rebasing_writer(a, s, row, rebaser, ret);
}

static bool is_unknown(const struct sc_type *t) {
    bool is = t->id == SC_T_INTERVAL || t->id == SC_T_VARIANT || sc_type_is_geo(t);
    for (uint32_t i = 0; i < t->n_fields && !is; i++) is = is_unknown(t->fields[i].type);
    return is;
}

static struct sc_error *check_types(struct sc_arena *a, const struct sc_schema *s) {
    for (uint32_t i = 0; i < s->n; i++)
        if (is_unknown(s->fields[i].type))
            return SC_ERR(UNSUPPORTED_DATA_TYPE, {"columnName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(s->fields[i].name))}, {"columnType", SC_F("\"%s\"", sc_type_sql(a, s->fields[i].type))},
                          {"format", "Avro"});
    return NULL;
}

struct sc_error *sc_avro_suffix(struct sc_arena *a, const struct sc_schema *schema, const struct sc_option *options, uint32_t n_options, const char **ret) {
    const struct sc_type row = {.id = SC_T_STRUCT, .n_fields = schema->n, .fields = schema->fields};
    const struct sc_avro_out *how;
    struct sc_buf text = {0};
    uint8_t codec;
    int level;
    SC_TRY(check_types(a, schema));
    SC_TRY(choose_codec(options, n_options, &codec));
    SC_TRY(choose_level(options, n_options, codec, &level));
    struct sc_error *e = plan(a, &row, options, n_options, &text, NULL, &how);
    sc_buf_free(&text);
    *ret = codec ? sc_arena_printf(a, ".%s.avro", sc_avro_codec_name(codec)) : ".avro";
    return e || *ret ? e : sc_error_no_memory();
}

void sc_avro_discard(struct sc_file_writer *base) {
    if (!base) return;
    struct writer *w = writer_of(base);
    sc_buf_free(&w->block);
    sc_buf_free(&w->packed);
    sc_arena_free(&w->mem);
    free(w);
}

static void put_meta(struct sc_buf *out, const char *key, struct sc_str value) {
    sc_put_svarint(out, (int64_t)strlen(key));
    sc_put_bytes(out, key, strlen(key));
    sc_put_svarint(out, (int64_t)value.n);
    sc_put_bytes(out, value.p, value.n);
}

static struct sc_error *flush(struct writer *w) {
    if (w->packed.failed) return sc_error_no_memory();
    SC_TRY(sc_cancel_check(w->env->cancel));
    SC_TRY(w->env->storage->write(w->env->storage->self, w->sink, w->packed.p, w->packed.n));
    w->bytes += w->packed.n;
    w->packed.n = 0;
    return NULL;
}

static struct sc_error *put_header(struct writer *w, struct sc_str schema) {
    struct sc_buf *out = &w->packed;
    sc_put_bytes(out, SC_AVRO_MAGIC, strlen(SC_AVRO_MAGIC));
    bool hybrid = w->calendar.mode == SC_REBASE_LEGACY;
    sc_put_svarint(out, hybrid ? 5 : 3);
    put_meta(out, SC_AVRO_KEY_VERSION, SC_STR(SC_SPARK_FILE_VERSION));
    if (hybrid) {
        put_meta(out, SC_AVRO_KEY_HYBRID, SC_STR(""));
        put_meta(out, SC_AVRO_KEY_ZONE, sc_str_c(sc_zone_id(w->calendar.zone)));
    }
    put_meta(out, "avro.codec", sc_str_c(sc_avro_codec_name(w->codec)));
    put_meta(out, "avro.schema", schema);
    sc_put_svarint(out, 0);
    sc_put_bytes(out, w->sync, SC_AVRO_SYNC);
    return flush(w);
}

struct sc_error *sc_avro_create(const struct sc_writer_env *env, const struct sc_schema *schema, const struct sc_option *options, uint32_t n_options,
                                struct sc_sink *sink, struct sc_file_writer **ret) {
    struct writer *w = calloc(1, sizeof *w);
    struct sc_buf text = {0};
    SC_TRY_ALLOC(w);
    *w = (struct writer){.base.format = &sc_format_avro, .env = env, .sink = sink, .row = {.id = SC_T_STRUCT, .n_fields = schema->n, .fields = schema->fields}};
    struct sc_error *e = choose_codec(options, n_options, &w->codec);
    if (!e) e = choose_level(options, n_options, w->codec, &w->level);
    if (!e) e = sc_avro_calendar_of(&w->mem, NULL, options, n_options, env->time_zone, &w->calendar);
    w->rebaser = (struct sc_avro_rebaser){sc_avro_rebase, &w->calendar};
    const struct sc_avro_rebaser *rebaser = w->calendar.mode == SC_REBASE_CORRECTED ? NULL : &w->rebaser;
    if (!e) e = plan(&w->mem, &w->row, options, n_options, &text, rebaser, &w->how);
    if (!e && getrandom(w->sync, sizeof w->sync, 0) != sizeof w->sync) e = SC_ERR(INTERNAL_ERROR, {"message", "The system's random number generator failed."});
    if (!e) e = put_header(w, (struct sc_str){(const char *)text.p, text.n});
    sc_buf_free(&text);
    if (e) sc_avro_discard(&w->base);
    else *ret = &w->base;
    return e;
}

/* What waits becomes a block: how many records, how many bytes, they, the marker. */
static struct sc_error *put_block(struct writer *w) {
    struct sc_buf body = {.limit = SC_AVRO_BLOCK_MAX};
    if (w->block.failed) return sc_error_no_memory();
    if (!w->waiting) return NULL;
    struct sc_error *e = sc_avro_pack(w->codec, w->level, (struct sc_str){(const char *)w->block.p, w->block.n}, &body);
    sc_put_svarint(&w->packed, (int64_t)w->waiting);
    sc_put_svarint(&w->packed, (int64_t)body.n);
    sc_put_bytes(&w->packed, body.p, body.n);
    sc_put_bytes(&w->packed, w->sync, SC_AVRO_SYNC);
    w->packed.failed |= body.failed;
    sc_buf_free(&body);
    w->rows += w->waiting;
    w->waiting = 0;
    w->block.n = 0;
    return e ? e : flush(w);
}

struct sc_error *sc_avro_put_batch(struct sc_file_writer *base, const struct sc_batch *b) {
    struct writer *w = writer_of(base);
    const struct sc_vec v = {.type = &w->row, .phys = SC_P_STRUCT, .form = SC_FLAT, .child = b->cols, .n_child = b->n_cols};
    for (uint32_t i = 0; i < sc_batch_count(b); i++) {
        SC_TRY(sc_avro_write(w->how, &w->block, &v, sc_batch_row(b, i)));
        w->waiting++;
        if (w->block.n >= BLOCK_BYTES || w->block.failed) SC_TRY(put_block(w));
    }
    return NULL;
}

struct sc_error *sc_avro_finish(struct sc_file_writer *base, struct sc_written *ret) {
    struct writer *w = writer_of(base);
    struct sc_error *e = put_block(w);
    *ret = (struct sc_written){w->rows, w->bytes};
    sc_avro_discard(base);
    return e;
}

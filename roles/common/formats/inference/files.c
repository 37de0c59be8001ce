#include "files.h"

#include "roles/common/column/json.h"
#include "roles/common/formats/csv/reader.h"
#include "roles/common/formats/json/json.h"
#include "roles/common/formats/scan/files.h"
#include "roles/common/formats/xml/xml.h"
#include "roles/common/serde/forms.h"

#define HEAD_BYTES ((uint64_t)512 << 10)   /* the first read of a text */
#define FOOTER_BYTES ((uint64_t)256 << 10) /* a larger footer takes a second request */

enum sc_inference_extent sc_inference_extent_of(const struct sc_format *f, const struct sc_option *options,
                                                uint32_t n) {
    if (f->flags & SC_FORMAT_STATISTICS)
        return SC_INFERENCE_HEAD;
    if (sc_option_find(options, n, "singleVariantColumn"))
        return SC_INFERENCE_NONE;
    if (f == &sc_format_xml)
        return SC_INFERENCE_FILE;
    if (f != &sc_format_csv && f != &sc_format_json)
        return SC_INFERENCE_NONE;
    if (f == &sc_format_csv && !sc_option_is_on(options, n, "inferSchema"))
        return SC_INFERENCE_HEAD;
    /* Whether a record is sampled depends on how many precede it in its file. */
    return sc_option_find(options, n, "samplingRatio") ? SC_INFERENCE_FILE : SC_INFERENCE_SPLITS;
}

/* ---- rows ---- */

/* Only JSON keeps the metadata and the user-defined types that a footer may declare. */
static bool travels_as_json(const struct sc_format *f) {
    return f->flags & SC_FORMAT_SELF_DESCRIBING;
}

void sc_inference_put_split(struct sc_buf *b, const struct sc_split *split) {
    sc_put_bytes(b, split->path.p, split->path.n);
    sc_put_u64(b, split->off);
}

static void put_row(struct sc_buf *b, const struct sc_format *f, const struct sc_split *split,
                    const struct sc_file_facts *facts) {
    const struct sc_type row = {.id = SC_T_STRUCT, .n_fields = facts->schema.n, .fields = facts->schema.fields};
    sc_put_varint(b, split->path.n + sizeof split->off);
    sc_inference_put_split(b, split);
    sc_put_varint(b, facts->rows);
    sc_put_u8(b, facts->rows_known);
    (travels_as_json(f) ? sc_type_json : sc_type_encode)(b, &row);
}

bool sc_inference_read_row(struct sc_str value, struct sc_inference_row *ret) {
    struct sc_reader r = sc_reader(value.p, value.n);
    ret->split = sc_get_str(&r);
    ret->rows = sc_get_varint(&r);
    ret->rows_known = sc_get_u8(&r);
    ret->schema = (struct sc_str){(const char *)r.p, sc_get_left(&r)};
    return !r.failed;
}

const struct sc_type *sc_inference_schema(struct sc_arena *a, const struct sc_format *f, struct sc_str schema) {
    struct sc_reader r = sc_reader(schema.p, schema.n);
    const struct sc_type *t = travels_as_json(f) ? sc_type_from_json(a, schema) : sc_type_decode(a, &r);
    return t && t->id == SC_T_STRUCT ? t : NULL;
}

/* ---- the reader ---- */

struct reader {
    struct sc_scan_reader base;
    const struct sc_scan *scan;
    const struct sc_format *inferred;
    struct sc_reader_env env;
    struct sc_split split;
    bool is_pending; /* its row is yet to come */
    struct sc_buf row;
    struct sc_strv value;
    struct sc_vec column;
    struct sc_batch batch;
};

static struct reader *reader_of(struct sc_scan_reader *r) {
    return SC_CONTAINER_OF(r, struct reader, base);
}

static struct sc_error *inspect(struct sc_arena *a, const struct sc_reader_env *env, const struct sc_file_info *file,
                                const struct sc_option *options, uint32_t n_options, struct sc_file_facts *ret) {
    (void)a, (void)env, (void)file, (void)options, (void)n_options, (void)ret;
    return SC_ERR(DATA_SOURCE_NOT_FOUND, {"provider", sc_format_inference.name});
}

static struct sc_error *reader_reopen(struct sc_scan_reader *base, const struct sc_split *split) {
    reader_of(base)->split = *split;
    reader_of(base)->is_pending = true;
    return NULL;
}

static struct sc_error *reader_open(const struct sc_scan *scan, const struct sc_split *split,
                                    const struct sc_reader_env *env, struct sc_scan_reader **ret) {
    const struct sc_format *inferred = sc_format_find(scan->hints.inferred_format);
    if (!inferred || scan->n_filters || scan->table.n != 1 || scan->table.fields->type->id != SC_T_BINARY)
        return SC_ERR(INTERNAL_ERROR, {"message", "A scan that infers a schema is invalid."});
    struct reader *r = malloc(sizeof *r);
    SC_TRY_ALLOC(r);
    *r = (struct reader){{&sc_format_inference}, scan, inferred, *env};
    r->env.footer_only = true;
    r->env.detected = scan->hints.detected;
    r->column = (struct sc_vec){.type = scan->table.fields->type, .phys = SC_P_STR, .form = SC_FLAT, .data = &r->value};
    *ret = &r->base;
    return reader_reopen(&r->base, split);
}

static struct sc_error *infer(struct sc_arena *a, const struct reader *r, struct sc_file_facts *ret) {
    const struct sc_option *options = r->scan->options;
    const uint32_t n = r->scan->n_options;
    const struct sc_file_info file = sc_split_file(&r->split);
    if (r->inferred == &sc_format_csv)
        return sc_csv_infer_split(a, &r->env, &r->split, options, n, ret);
    if (r->inferred == &sc_format_json)
        return sc_json_infer_split(a, &r->env, &r->split, options, n, ret);
    return r->inferred->inspect(a, &r->env, &file, options, n, ret);
}

static struct sc_error *reader_next(struct sc_scan_reader *base, struct sc_batch **ret) {
    struct reader *r = reader_of(base);
    struct sc_arena scratch = {0};
    struct sc_file_facts facts = {0};
    *ret = NULL;
    if (!r->is_pending)
        return NULL;
    r->is_pending = false;
    r->row.n = 0;
    struct sc_error *e = infer(&scratch, r, &facts);
    if (!e)
        put_row(&r->row, r->inferred, &r->split, &facts);
    sc_arena_free(&scratch);
    SC_TRY(e);
    if (r->row.failed)
        return sc_error_no_memory();
    r->value = sc_strv_make((const char *)r->row.p, (uint32_t)r->row.n);
    r->batch = (struct sc_batch){.rows = 1, .n_cols = 1, .cols = &r->column};
    *ret = &r->batch;
    return NULL;
}

static void reader_close(struct sc_scan_reader *base) {
    if (!base)
        return;
    sc_buf_free(&reader_of(base)->row);
    free(reader_of(base));
}

static struct sc_error *prefetch(const struct sc_scan *scan, const struct sc_split *splits, uint32_t n,
                                 const struct sc_reader_env *env, struct sc_prefetch **ret) {
    const struct sc_format *f = sc_format_find(scan->hints.inferred_format);
    if (!f)
        return NULL;
    if (sc_inference_extent_of(f, scan->options, scan->n_options) != SC_INFERENCE_HEAD)
        return sc_prefetch_bytes(splits, n, env, ret);
    if (!(f->flags & SC_FORMAT_STATISTICS))
        return sc_prefetch_range(splits, (struct sc_byte_range){0, HEAD_BYTES}, env, ret);
    const uint64_t tail = SC_MIN(splits->file_size, FOOTER_BYTES);
    return sc_prefetch_range(splits, (struct sc_byte_range){splits->file_size - tail, tail}, env, ret);
}

const struct sc_format sc_format_inference = {
    .name = "sparkc.inference",
    .flags = SC_FORMAT_GENERATED,
    .inspect = inspect,
    .open = reader_open,
    .next = reader_next,
    .reopen = reader_reopen,
    .close = reader_close,
    .prefetch = prefetch,
};

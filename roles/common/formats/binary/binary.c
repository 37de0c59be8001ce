/* https://spark.apache.org/docs/latest/sql-data-sources-binaryFile.html */
#include "binary.h"

#include "roles/common/formats/scan/files.h"
#include "roles/common/formats/scan/stages.h"

#define CONTENT_MAX ((uint64_t)INT32_MAX) /* bytes, as spark.sql.sources.binaryFile.maxLength */

enum column { PATH, MODIFIED, LENGTH, CONTENT };
static const struct {
    const char *name;
    enum sc_type_id type;
} columns[] = {[PATH] = {"path", SC_T_STRING}, [MODIFIED] = {"modificationTime", SC_T_TIMESTAMP}, [LENGTH] = {"length", SC_T_LONG}, [CONTENT] = {"content", SC_T_BINARY}};

struct reader {
    struct sc_scan_reader base;
    const struct sc_scan *scan;
    struct sc_reader_env env;
    struct sc_arena mem, row; /* of the reader, of a file */
    const struct sc_split *split;
    struct sc_vec *vecs;
    struct sc_scan_stages stages;
    struct sc_batch batch;
    union {
        int64_t i;
        struct sc_strv s;
    } values[SC_COUNTOF(columns)];
};

static struct reader *reader_of(struct sc_scan_reader *r) { return SC_CONTAINER_OF(r, struct reader, base); }

static struct sc_error *inspect(struct sc_arena *a, const struct sc_reader_env *env, const struct sc_file_info *file, const struct sc_option *options,
                                uint32_t n_options, struct sc_file_facts *ret) {
    (void)env, (void)options, (void)n_options;
    struct sc_str path = sc_arena_str(a, file->path);
    *ret = (struct sc_file_facts){.schema = {SC_COUNTOF(columns), SC_NEW_N(a, struct sc_field, SC_COUNTOF(columns))}, .rows = 1, .rows_known = true, .n_splits = 1,
                                  .splits = SC_NEW(a, struct sc_split)};
    if (!path.p || !ret->schema.fields || !ret->splits) return sc_error_no_memory();
    for (uint32_t i = 0; i < ret->schema.n; i++) ret->schema.fields[i] = (struct sc_field){sc_str_c(columns[i].name), sc_type_of(columns[i].type), true};
    ret->splits[0] = (struct sc_split){.path = path, .len = file->size, .file_size = file->size, .mtime_us = file->mtime_us, .rows = 1};
    if (!file->size) { /* Spark makes no split of an empty file */
        ret->n_splits = 0;
        ret->rows = 0;
    }
    return NULL;
}

static void reader_close(struct sc_scan_reader *base) {
    if (!base) return;
    struct reader *r = reader_of(base);
    sc_stages_free(&r->stages);
    sc_arena_free(&r->row);
    sc_arena_free(&r->mem);
    free(r);
}

static struct sc_error *make_columns(struct reader *r) {
    const struct sc_schema *t = &r->scan->table;
    r->vecs = SC_NEW_N(&r->mem, struct sc_vec, t->n);
    SC_TRY_ALLOC(r->vecs);
    for (uint32_t i = 0; i < t->n; i++) {
        uint32_t k = 0;
        while (k < SC_COUNTOF(columns) && !sc_str_ieqc(t->fields[i].name, columns[k].name)) k++;
        if (k == SC_COUNTOF(columns) || t->fields[i].type->id != columns[k].type)
            return SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("the column " SC_STR_FMT " in the binaryFile format", SC_STR_ARG(t->fields[i].name))});
        r->vecs[i] = (struct sc_vec){.type = t->fields[i].type, .phys = sc_phys_of(t->fields[i].type), .form = SC_FLAT, .data = &r->values[k]};
    }
    return NULL;
}

static struct sc_error *reader_open(const struct sc_scan *scan, const struct sc_split *split, const struct sc_reader_env *env, struct sc_scan_reader **ret) {
    struct reader *r = calloc(1, sizeof *r);
    SC_TRY_ALLOC(r);
    r->base.format = &sc_format_binary;
    r->scan = scan;
    r->env = *env;
    r->split = split;
    struct sc_error *e = make_columns(r);
    if (!e) e = sc_stages_init(&r->mem, scan, &r->env, 1, &r->stages);
    if (e) reader_close(&r->base);
    else *ret = &r->base;
    return e;
}

static struct sc_error *reader_reopen(struct sc_scan_reader *base, const struct sc_split *split) {
    reader_of(base)->split = split;
    return NULL;
}

static bool wants_content(const struct reader *r) {
    for (uint32_t i = 0; i < r->scan->table.n; i++)
        if (r->vecs[i].data == &r->values[CONTENT]) return true;
    return false;
}

static struct sc_error *read_content(struct reader *r) {
    const struct sc_split *s = r->split;
    if (s->file_size > CONTENT_MAX)
        return SC_ERR(FORMAT_UNSUPPORTED, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(s->path))}, {"feature", "more than 2 GB for a single binary value"});
    char *p = sc_arena_alloc(&r->row, (size_t)s->file_size);
    struct sc_table_file *f = NULL;
    SC_TRY_ALLOC(p);
    SC_TRY(sc_table_file_get(&r->env, sc_split_file(s), NULL, &f));
    struct sc_error *e = s->file_size ? sc_reader_env_read(&r->env, f->file, 0, p, (size_t)s->file_size) : NULL;
    sc_table_file_put(f);
    r->values[CONTENT].s = sc_strv_make(p, (uint32_t)s->file_size);
    return e;
}

static struct sc_error *reader_next(struct sc_scan_reader *base, struct sc_batch **ret) {
    struct reader *r = reader_of(base);
    const struct sc_split *s = r->split;
    *ret = NULL;
    if (!s) return NULL;
    sc_arena_reset(&r->row);
    /* A local path is shown as Hadoop's Path writes it. */
    const char *path = sc_arena_printf(&r->row, "%s" SC_STR_FMT, s->path.n && s->path.p[0] == '/' ? "file:" : "", SC_STR_ARG(s->path));
    SC_TRY_ALLOC(path);
    r->values[PATH].s = sc_strv_make(path, (uint32_t)strlen(path));
    r->values[MODIFIED].i = s->mtime_us / 1000 * 1000;
    r->values[LENGTH].i = (int64_t)s->file_size;
    if (wants_content(r)) SC_TRY(read_content(r));
    r->split = NULL;
    r->batch = (struct sc_batch){.rows = 1, .n_cols = r->scan->table.n, .cols = r->vecs};
    for (uint32_t i = 0; i < r->stages.n && sc_batch_count(&r->batch); i++)
        if (!r->stages.v[i].is_off) SC_TRY(sc_stages_run(&r->stages, i, &r->batch));
    if (sc_batch_count(&r->batch)) *ret = &r->batch;
    return NULL;
}

static struct sc_error *prefetch(const struct sc_scan *scan, const struct sc_split *splits, uint32_t n,
                                 const struct sc_reader_env *env, struct sc_prefetch **ret) {
    for (uint32_t i = 0; i < scan->table.n; i++)
        if (sc_str_ieqc(scan->table.fields[i].name, "content"))
            return sc_prefetch_bytes(splits, n, env, ret);
    return NULL;
}

const struct sc_format sc_format_binary = {.prefetch = prefetch, 
    .name = "binaryFile", .inspect = inspect, .open = reader_open, .next = reader_next, .reopen = reader_reopen, .close = reader_close,
    .flags = SC_FORMAT_WHOLE_FILES,
};

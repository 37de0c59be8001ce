#include "inspection.h"

#include <math.h>

#include "roles/driver/tables/files/remote.h"
#include "roles/common/formats/inference/files.h"
#include "roles/common/formats/scan/prune.h"
#include "roles/common/formats/snapshot/entry.h"
#include "roles/common/serde/forms.h"
#include "roles/common/storage/parallel.h"
#include "roles/common/storage/path.h"
#include "roles/driver/tables/files/ids.h"

#define SPLIT_BYTES ((uint64_t)64 << 20) /* of a file whose row groups are unknown */
#define FILE_SPLITS_MAX ((uint64_t)4096)
#define FEW_VALUES_SHARE 0.1 /* of a file's rows: other files are then taken to have the same values */
#define ASSUMED_ROW_BYTES 100.0
#define ROWS_MAX 1e18

struct sc_error *sc_inspect_file(struct sc_arena *a, const struct sc_reader_env *env, const struct sc_relation *r,
                                 const struct sc_file_info *file, struct sc_file_facts *ret) {
    const struct sc_format *f = sc_format_find(r->format);
    if (!file->size && f->flags & SC_FORMAT_SELF_DESCRIBING) { /* it cannot be empty, but Spark skips it */
        *ret = (struct sc_file_facts){.rows_known = true};
        return NULL;
    }
    struct sc_reader_env own = *env;
    own.detected = r->hints.detected;
    struct sc_error *e = f->inspect(a, &own, file, r->options, r->n_options, ret);
    if (!e || e->cls != SC_E_FILE_CORRUPT || !sc_option_is_on(r->options, r->n_options, "ignoreCorruptFiles"))
        return e;
    sc_error_free(e);
    *ret = (struct sc_file_facts){0};
    return NULL;
}

/* The reader finds the row groups of each range (sc_file_entry.span). */
static struct sc_error *split_by_size(struct sc_arena *a, const struct sc_file_info *file, struct sc_file_facts *ret) {
    const uint64_t n = file->size ? SC_MIN((file->size - 1) / SPLIT_BYTES + 1, FILE_SPLITS_MAX) : 0;
    struct sc_split split = {.path = file->path, .file_size = file->size, .mtime_us = file->mtime_us};
    struct sc_buf entry = {0};
    *ret = (struct sc_file_facts){.rows_known = !n, .splits = SC_NEW_N(a, struct sc_split, n)};
    SC_TRY_ALLOC(ret->splits);
    sc_file_entry_encode(&entry, &(struct sc_file_entry){.span = file->size});
    SC_TRY(sc_buf_finish(&entry, a, &split.payload));
    for (; ret->n_splits < n; split.off += split.len) {
        split.len = (file->size - split.off) / (n - ret->n_splits);
        ret->splits[ret->n_splits++] = split;
    }
    return NULL;
}

/* ---- all files ---- */

struct work {
    const struct sc_scope *scope;
    const struct sc_inspection *inspection;
    const struct sc_relation *relation;
    const uint32_t *numbers;     /* of the files that the items are; NULL: their own */
    struct sc_file_facts *facts; /* by item */
    uint32_t n_read;             /* of a sampled table: the first so many items have their facts */
};

static const struct sc_file_info *file_of(const struct work *w, size_t item) {
    return &w->inspection->files.v[w->numbers ? w->numbers[item] : item];
}

static struct sc_error *read_file(struct sc_arena *a, const struct work *w, size_t item, bool knows_schema,
                                  struct sc_file_facts *ret) {
    struct sc_reader_env env = *w->scope->env;
    env.schema_known = knows_schema;
    env.footer_only = item && sc_storage_is_remote(env.storage, file_of(w, item)->path);
    SC_TRY(sc_cancel_check(env.cancel));
    struct sc_error *e = sc_inspect_file(a, &env, w->relation, file_of(w, item), ret);
    if (!e || e->cls != SC_E_PATH_NOT_FOUND || file_of(w, item)->version != SC_VERSION_IMMUTABLE ||
        (!item && !knows_schema))
        return e;
    sc_error_free(e); /* only a stream's log names it: a query fails if it does not prune the file */
    return split_by_size(a, file_of(w, item), ret);
}

static struct sc_error *locate(struct sc_arena *a, const struct work *w, size_t item) {
    const struct sc_file_info *file = file_of(w, item);
    return sc_storage_is_remote(w->scope->env->storage, file->path)
               ? sc_splits_describe_remote(a, w->scope, file, &w->facts[item])
               : NULL;
}

static struct sc_error *inspect_one(struct sc_arena *a, void *arg, size_t item) {
    const struct work *w = arg;
    SC_TRY(read_file(a, w, item, w->inspection->is_declared, &w->facts[item]));
    return locate(a, w, item);
}

/* A file without splits is empty or damaged, and is looked into each time. */
static struct sc_error *note_schema(struct sc_arena *a, const struct sc_file_facts *facts,
                                    struct sc_inferred_file *to) {
    if (!facts->n_splits && !facts->schema.n)
        return NULL;
    struct sc_type *row = SC_NEW(a, struct sc_type);
    const struct sc_type **schemas = SC_NEW(a, const struct sc_type *);
    if (!row || !schemas)
        return sc_error_no_memory();
    *row = (struct sc_type){.id = SC_T_STRUCT, .n_fields = facts->schema.n, .fields = facts->schema.fields};
    *schemas = row;
    *to = (struct sc_inferred_file){1, schemas, facts->rows, facts->rows_known};
    return NULL;
}

/* A file of text that has been inferred is split without reading it. */
static struct sc_error *infer_one(struct sc_arena *a, void *arg, size_t item) {
    const struct work *w = arg;
    struct sc_inferred_file *inferred = &w->inspection->inferred.v[item];
    struct sc_file_facts *facts = &w->facts[item];
    SC_TRY(read_file(a, w, item, inferred->n, facts));
    if (!inferred->n)
        SC_TRY(note_schema(a, facts, inferred));
    facts->rows = inferred->n ? inferred->rows : facts->rows;
    facts->rows_known |= inferred->rows_known;
    return locate(a, w, item);
}

/* Remote files after the first are taken to have as many distinct values as it has. */
static void share_estimates(struct sc_file_facts *first, uint32_t n) {
    for (struct sc_file_facts *f = first + 1; first->stats && f < first + n; f++)
        for (uint32_t c = 0; f->stats && c < SC_MIN(f->schema.n, first->schema.n); c++)
            if (sc_str_eq(f->schema.fields[c].name, first->schema.fields[c].name))
                f->stats[c].distinct = SC_MIN(first->stats[c].distinct, f->rows);
}

static struct sc_error *for_each(struct sc_arena *a, struct work *w, uint32_t n, sc_storage_item_fn *fn) {
    const struct sc_storage *storage = w->scope->env->storage;
    if (!n)
        return NULL;
    SC_TRY(sc_storage_for_each(a, storage, file_of(w, 0)->path, n, fn, w));
    if (sc_storage_is_remote(storage, file_of(w, 0)->path))
        share_estimates(w->facts, n);
    return NULL;
}

/* ---- a sample ---- */

static struct sc_error *sample_one(struct sc_arena *a, void *arg, size_t item) {
    const struct work *w = arg;
    struct sc_inferred_file *inferred = w->inspection->inferred.v;
    if (item >= w->n_read)
        SC_TRY(split_by_size(a, file_of(w, item), &w->facts[item]));
    if (inferred && !inferred[item].n) {
        struct sc_file_facts footer;
        SC_TRY(read_file(a, w, item, false, &footer));
        SC_TRY(note_schema(a, &footer, &inferred[item]));
    }
    return locate(a, w, item);
}

/* The first file that has columns gives the table its schema. */
static struct sc_error *sample(struct sc_arena *a, struct work *w, uint32_t n) {
    for (bool has_schema = false; !has_schema && w->n_read < n; w->n_read++) {
        SC_TRY(read_file(a, w, w->n_read, w->inspection->is_declared, &w->facts[w->n_read]));
        has_schema = w->facts[w->n_read].schema.n;
    }
    return for_each(a, w, n, sample_one);
}

struct sc_error *sc_inspect_files(struct sc_arena *a, const struct sc_scope *s, const struct sc_inspection *earlier,
                                  struct sc_inspection *x, struct sc_relation *r) {
    const struct sc_format *f = sc_format_find(r->format);
    const bool has_footers = f->flags & SC_FORMAT_STATISTICS;
    SC_TRY_ALLOC(r->files = SC_NEW_N(a, struct sc_file_facts, x->files.n));
    r->n_files = (uint32_t)x->files.n;
    struct work w = {s, x, r, .facts = r->files};
    /* IDs are checked in every file. */
    x->is_sampled = has_footers && r->n_files > SC_FEW_FILES && !x->reads_all_footers &&
                    !sc_option_is_on(r->options, r->n_options, SC_BY_IDS);
    const bool infers = has_footers ? x->is_sampled && x->merges
                                    : sc_inference_extent_of(f, r->options, r->n_options) != SC_INFERENCE_NONE;
    if (infers && !x->is_declared) {
        x->inferred = (struct sc_inferred_files){x->files, NULL, r->options, r->n_options, r->hints.detected};
        SC_TRY_ALLOC(x->inferred.v = SC_NEW_N(a, struct sc_inferred_file, r->n_files));
        if (earlier)
            SC_TRY(sc_inferred_reuse(a, &earlier->inferred, &x->inferred));
        SC_TRY(sc_inferred_run_job(a, s, r, &x->inferred));
    }
    if (x->is_sampled)
        return sample(a, &w, r->n_files);
    return for_each(a, &w, r->n_files, x->inferred.v ? infer_one : inspect_one);
}

/* ---- partition columns ---- */

static bool is_beside_previous(const struct sc_inspection *x, const struct sc_folders *folders, uint32_t file) {
    if (!file || (folders->partitions && folders->partitions[file].n))
        return false;
    const struct sc_str *texts = &folders->texts[(size_t)file * folders->n], *previous = texts - folders->n;
    for (uint32_t c = 0; c < folders->n; c++)
        if (!texts[c].p != !previous[c].p || !sc_str_eq(texts[c], previous[c]))
            return false;
    return sc_str_eq(sc_path_parent(x->files.v[file].path), sc_path_parent(x->files.v[file - 1].path));
}

static struct sc_error *copy_text(struct sc_arena *a, struct sc_str from, struct sc_str *to) {
    if (from.p)
        SC_TRY_ALLOC((*to = sc_arena_str(a, from)).p);
    return NULL;
}

static struct sc_error *keep_folders(struct sc_arena *a, const struct sc_folders *from, struct sc_inspection *x) {
    struct sc_folders *to = &x->folders;
    const size_t n_texts = x->files.n * from->n;
    *to = (struct sc_folders){from->n, SC_NEW_N(a, struct sc_field, from->n), SC_NEW_N(a, struct sc_str, n_texts)};
    if (!to->fields || !to->texts)
        return sc_error_no_memory();
    for (uint32_t c = 0; c < from->n; c++) {
        SC_TRY(copy_text(a, from->fields[c].name, &to->fields[c].name));
        SC_TRY_ALLOC(to->fields[c].type = sc_type_copy(a, from->fields[c].type));
    }
    for (size_t i = 0; i < n_texts; i++)
        SC_TRY(copy_text(a, from->texts[i], &to->texts[i]));
    if (from->partitions)
        SC_TRY_ALLOC(to->partitions = SC_NEW_N(a, struct sc_str, x->files.n));
    for (size_t i = 0; from->partitions && i < x->files.n; i++)
        if (from->partitions[i].n)
            SC_TRY(copy_text(a, from->partitions[i], &to->partitions[i]));
    return NULL;
}

/* Files of one directory of which nothing else is known share their description. */
struct sc_error *sc_inspect_folders(struct sc_arena *a, const struct sc_scope *s, const struct sc_folders *folders,
                                    struct sc_inspection *x, struct sc_relation *r) {
    bool was_unknown = false;
    for (uint32_t i = 0; folders->n && i < r->n_files; i++) {
        struct sc_file_facts *f = &r->files[i];
        const struct sc_inferred_file *inferred = x->inferred.v ? &x->inferred.v[i] : NULL;
        if (inferred && inferred->n &&
            r->n_files <= SC_FEW_FILES) /* partition columns then have the table's ordinals */
            f->schema = (struct sc_schema){inferred->schemas[0]->n_fields,
                                           (struct sc_field *)(uintptr_t)inferred->schemas[0]->fields};
        const bool is_unknown = !f->schema.n && !f->rows_known;
        if (is_unknown && was_unknown && is_beside_previous(x, folders, i)) {
            f->schema = f[-1].schema;
            f->stats = f[-1].stats;
        } else {
            SC_TRY(sc_folders_describe(a, s, folders, i, f));
        }
        was_unknown = is_unknown;
    }
    return x->is_sampled ? keep_folders(a, folders, x) : NULL;
}

/* ---- of a sampled table ---- */

struct sc_error *sc_inspect_footers(struct sc_arena *a, const struct sc_scope *s, const struct sc_inspection *x,
                                    const struct sc_relation *r, const uint32_t *numbers, uint32_t n,
                                    struct sc_file_facts *ret) {
    struct work w = {s, x, r, numbers, ret};
    SC_TRY(for_each(a, &w, n, inspect_one));
    for (uint32_t i = 0; i < n; i++)
        SC_TRY(sc_folders_describe(a, s, &x->folders, numbers[i], &ret[i]));
    return NULL;
}

struct sc_error *sc_extrapolate(struct sc_arena *a, const struct sc_file_facts *sample, uint32_t n, double bytes,
                                struct sc_relation *r) {
    const struct sc_file_facts *largest = NULL;
    double sample_rows = 0, sample_bytes = 0;
    for (const struct sc_file_facts *f = sample; f < sample + n; f++) {
        if (!f->rows || !f->n_splits)
            continue;
        sample_rows += (double)f->rows;
        sample_bytes += (double)f->splits->file_size;
        largest = !largest || f->rows > largest->rows ? f : largest;
    }
    const double rows = fmin(bytes * (largest ? sample_rows / sample_bytes : 1 / ASSUMED_ROW_BYTES), ROWS_MAX);
    uint64_t *distinct = SC_NEW_N(a, uint64_t, r->schema.n);
    SC_TRY_ALLOC(r->distinct = distinct);
    r->analyzed_rows = (uint64_t)fmax(rows, 1);
    for (uint32_t i = 0; largest && largest->stats && i < r->schema.n; i++) {
        const uint32_t at = sc_file_column(largest, r->schema.fields[i].name, i);
        if (at == largest->schema.n || (r->in_folders && r->in_folders[i]))
            continue;
        const double share = fmin((double)largest->stats[at].distinct / (double)largest->rows, 1);
        distinct[i] = share < FEW_VALUES_SHARE ? largest->stats[at].distinct : (uint64_t)(share * rows);
    }
    return NULL;
}

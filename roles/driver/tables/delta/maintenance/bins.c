/* Which files are rewritten, and which of them together. */
#include "optimize.h"
#include "roles/driver/tables/delta/write/files.h"

static bool has_many_deletions(const struct sc_delta_optimization *o, const struct sc_data_file *file) {
    return file->deleted &&
           (file->rows < 0 || (double)file->deleted->cardinality > o->max_deleted_ratio * (double)file->rows);
}

/* ---- dropped columns ---- */

static bool is_hidden_column(const struct sc_delta_transaction *t, struct sc_str name) {
    return sc_str_eq(name, sc_json_get_text(&t->properties, SC_DELTA_ROW_ID_COLUMN)) ||
           sc_str_eq(name, sc_json_get_text(&t->properties, SC_DELTA_ROW_VERSION_COLUMN));
}

static const struct sc_delta_column *stored_as(const struct sc_delta_column *parent, struct sc_str name, size_t guess) {
    for (size_t i = 0; i < parent->children.n; i++) {
        const struct sc_delta_column *c = parent->children.v[(guess + i) % parent->children.n];
        if (!sc_delta_is_struct(parent) || sc_str_ieq(sc_delta_physical_name(c), name))
            return c;
    }
    return NULL;
}

static bool has_other_field(const struct sc_delta_transaction *t, const struct sc_delta_column *parent,
                            const struct sc_field *stored, uint32_t n) {
    for (uint32_t i = 0; i < n && parent->children.n; i++) {
        const struct sc_delta_column *c = stored_as(parent, stored[i].name, i);
        if (c ? has_other_field(t, c, stored[i].type->fields, stored[i].type->n_fields)
              : !is_hidden_column(t, stored[i].name))
            return true;
    }
    return false;
}

static struct sc_error *has_dropped_column(const struct sc_delta_transaction *t, const struct sc_data_file *file,
                                           bool *ret) {
    const struct sc_file_info info = {file->path, file->size, file->mtime_us, .version = SC_VERSION_IMMUTABLE};
    struct sc_file_facts facts = {0};
    struct sc_arena mem = {0};
    struct sc_error *e = sc_format_find(SC_STR("parquet"))->inspect(&mem, &t->table.log.env, &info, NULL, 0, &facts);
    *ret = !e && has_other_field(t, t->row, facts.schema.fields, facts.schema.n);
    sc_arena_free(&mem);
    return e;
}

/* ---- candidates ---- */

static struct sc_error *choose_files(const struct sc_delta_optimization *o, struct sc_data_files *to) {
    for (size_t i = 0; i < o->considered.n; i++) {
        const struct sc_data_file *file = o->considered.v[i];
        bool is_chosen = o->purges ? o->rewrites_all || file->deleted
                                   : o->order.n || file->size < o->min_file_bytes || has_many_deletions(o, file);
        if (!is_chosen && o->purges && o->t->metadata.is_mapped)
            SC_TRY(has_dropped_column(o->t, file, &is_chosen));
        if (is_chosen)
            SC_TRY_ALLOC(sc_vec_push(o->t->a, to, file));
    }
    return NULL;
}

/* Only FULL touches what was clustered by other columns or by another provider. */
static struct sc_error *find_cubes(struct sc_delta_optimization *o, struct sc_map *cubes, struct sc_data_files *loose) {
    struct sc_arena *a = o->t->a;
    for (size_t i = 0; i < o->considered.n; i++) {
        const struct sc_delta_file *f = sc_delta_file_of(o->considered.v[i]);
        const struct sc_json_tree *tags = NULL;
        if (f->tags)
            SC_TRY(sc_json_tree_parse(a, sc_str_c(f->tags), &tags));
        const struct sc_str id = sc_json_get_text(tags, SC_DELTA_CUBE_ID);
        if (id.n && !strcmp(f->clustering_provider, SC_DELTA_CLUSTERING_PROVIDER) &&
            sc_str_eq(sc_json_get_text(tags, SC_DELTA_CUBE_COLUMNS), o->cube_columns)) {
            SC_TRY(sc_data_files_group(a, cubes, id, &f->file));
            SC_TRY_ALLOC(sc_vec_push(a, &o->in_cubes, &f->file));
        } else if (!tags || o->t->change->maintenance->is_full) {
            SC_TRY_ALLOC(sc_vec_push(a, loose, &f->file));
        }
    }
    o->n_cubes = cubes->n;
    return NULL;
}

/* A small cube is merged with new files and other small cubes. By itself it would come out the same. */
static struct sc_error *choose_for_clustering(struct sc_delta_optimization *o, struct sc_data_files *to) {
    struct sc_map cubes = {0};
    SC_TRY(find_cubes(o, &cubes, to));
    bool is_useful = to->n > 0;
    for (uint32_t i = 0; i < cubes.n; i++) {
        const struct sc_data_files *cube = cubes.entries[i].value;
        if (sc_delta_bytes_of(*cube) >= o->min_cube_bytes)
            continue;
        is_useful |= to->n > 0;
        for (size_t k = 0; k < cube->n; k++) {
            is_useful |= has_many_deletions(o, cube->v[k]);
            SC_TRY_ALLOC(sc_vec_push(o->t->a, to, cube->v[k]));
        }
    }
    to->n = is_useful ? to->n : 0;
    return NULL;
}

/* ---- bins ---- */

static int by_size(const void *x, const void *y) {
    const struct sc_data_file *a = *(const struct sc_data_file *const *)x, *b = *(const struct sc_data_file *const *)y;
    return a->size == b->size ? sc_str_cmp(a->path, b->path) : a->size < b->size ? -1 : 1;
}

static struct sc_error *add_bin(struct sc_delta_optimization *o, struct sc_data_files files) {
    uint64_t n_outputs = o->order.n ? sc_delta_bytes_of(files) / o->max_file_bytes : 1, rows = 0;
    if (files.n == 1 && !o->order.n && !o->purges && !files.v[0]->deleted)
        return NULL;
    for (size_t i = 0; i < files.n; i++) {
        rows += files.v[i]->rows < 0 ? files.v[i]->size : (uint64_t)files.v[i]->rows;
        SC_TRY_ALLOC(sc_vec_push(o->t->a, &o->t->removed, files.v[i]));
    }
    n_outputs = SC_MIN(n_outputs, rows);
    const struct sc_bin bin = {files, n_outputs ? (uint32_t)SC_MIN(n_outputs, (uint64_t)SC_REPARTITION_MAX) : 1, rows};
    return sc_compaction_add(&o->compaction, bin);
}

static struct sc_error *pack_partition(struct sc_delta_optimization *o, struct sc_data_files files) {
    const uint64_t capacity = o->clusters  ? o->min_cube_bytes + o->min_cube_bytes / 2
                              : o->order.n ? UINT64_MAX
                                           : o->max_file_bytes;
    const size_t n_before = o->compaction.bins.n;
    qsort(files.v, files.n, sizeof(const struct sc_data_file *), by_size);
    for (size_t first = 0, end; first < files.n; first = end) {
        uint64_t bytes = files.v[first]->size;
        for (end = first + 1; end < files.n && bytes + files.v[end]->size <= capacity; end++)
            bytes += files.v[end]->size;
        SC_TRY(add_bin(o, (struct sc_data_files){files.v + first, end - first}));
    }
    o->n_partitions += o->compaction.bins.n > n_before;
    return NULL;
}

struct sc_error *sc_delta_pack_bins(struct sc_delta_optimization *o) {
    struct sc_data_files chosen = {0};
    struct sc_map partitions = {0};
    SC_TRY(o->clusters && !o->purges ? choose_for_clustering(o, &chosen) : choose_files(o, &chosen));
    for (size_t i = 0; i < chosen.n; i++) {
        struct sc_str key;
        SC_TRY(sc_delta_partition_key(o->t, chosen.v[i], &key));
        SC_TRY(sc_data_files_group(o->t->a, &partitions, key, chosen.v[i]));
    }
    for (uint32_t i = 0; i < partitions.n; i++)
        SC_TRY(pack_partition(o, *(struct sc_data_files *)partitions.entries[i].value));
    return NULL;
}

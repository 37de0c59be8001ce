/* Tables that are made from others: LIKE, SHALLOW CLONE and CONVERT TO DELTA. No data file is copied. */
#include "base/json_writer.h"
#include "definition.h"
#include "files.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/formats/scan/prune.h"
#include "roles/common/storage/path.h"
#include "roles/driver/query/query.h"
#include "roles/driver/tables/columns.h"
#include "roles/driver/tables/files/files.h"
#include "roles/driver/tables/files/takeover.h"
#include "statistics.h"

/* ---- from Delta ---- */

static bool is_delta(const struct sc_table *table) {
    return sc_str_ieqc(table->format, sc_provider_delta.name);
}

/* The versions of the source mean nothing here. */
static struct sc_error *copy_definition(struct sc_delta_transaction *t, const struct sc_delta_snapshot **ret) {
    const struct sc_ast_create *c = t->change->create;
    struct sc_delta_table source;
    SC_TRY(sc_delta_table_open(t->x, t->change->source, &source));
    if (source.partition.n || source.reads_changes)
        return SC_DELTA_ERR(t, CLONE_SOURCE, "A partition or a change data feed");
    SC_TRY(sc_delta_table_as_of(&source, ret));
    SC_TRY(sc_delta_load_definition(t, *ret));
    sc_json_remove(&t->properties, SC_STR(SC_DELTA_ROW_VERSION_COLUMN));
    sc_json_remove(&t->properties, SC_STR("delta.requireCheckpointProtectionBeforeVersion"));
    sc_json_remove(&t->properties, SC_STR("io.unitycatalog.tableId"));
    t->is_redefined = t->is_reclustered = true;
    t->description = c->comment.p || c->clone ? c->comment : t->description;
    return sc_delta_set_properties(t, c->properties, c->n_properties);
}

static struct sc_error *absolute_vector(struct sc_arena *a, const struct sc_deletion_vector *vector,
                                        struct sc_str *ret) {
    struct sc_buf b = {0};
    SC_TRY(sc_delta_absolute_uri(a, vector->location, ret));
    sc_json_open(&b, NULL, '{');
    sc_json_string(&b, "storageType", "p");
    sc_json_str(&b, "pathOrInlineDv", *ret);
    sc_json_uint(&b, "offset", vector->offset);
    sc_json_uint(&b, "sizeInBytes", vector->size);
    sc_json_uint(&b, "cardinality", vector->cardinality);
    sc_json_close(&b, '}');
    return sc_buf_finish(&b, a, ret);
}

static struct sc_error *import_delta(struct sc_delta_transaction *t) {
    const struct sc_delta_snapshot *source = NULL;
    const struct sc_json_tree *tracking;
    SC_TRY(copy_definition(t, &source));
    SC_TRY(sc_delta_finish_definition(t));
    SC_TRY(sc_delta_domain(t->a, source, SC_DELTA_ROW_TRACKING_DOMAIN, &tracking));
    t->last_row_id = SC_MAX(t->last_row_id, sc_json_get_integer(tracking, "rowIdHighWaterMark", -1));
    for (uint32_t i = 0; i < source->n_files; i++) {
        const struct sc_data_file *file = source->files[i];
        struct sc_str vector = sc_str_c(sc_delta_file_of(file)->vector);
        struct sc_delta_file *shared;
        SC_TRY(sc_delta_new_file(t, *file, &shared));
        if (file->deleted && !file->deleted->is_inline)
            SC_TRY(absolute_vector(t->a, file->deleted, &vector));
        shared->vector = vector.p;
        SC_TRY_ALLOC(sc_vec_push(t->a, &t->added, &shared->file));
    }
    return sc_delta_set_text(t->a, &t->parameters, "sourceVersion", sc_str_c(SC_F("%" PRId64, source->version)));
}

/* ---- from other tables ---- */

static struct sc_error *add_column(struct sc_delta_transaction *t, struct sc_field field, bool is_partition) {
    struct sc_delta_column *c;
    SC_TRY(sc_delta_column_add(t->a, t->row, &field, false, &c));
    sc_json_remove(&c->metadata, SC_STR(SC_DELTA_DEFAULT));
    return !is_partition || sc_vec_push(t->a, &t->partition, c) ? NULL : sc_error_no_memory();
}

static struct sc_error *start_plain(struct sc_delta_transaction *t) {
    SC_TRY(sc_delta_start_definition(t));
    SC_TRY_ALLOC(t->row = sc_delta_new_row(t->a));
    t->partition.n = t->clustering.n = 0;
    t->is_reclustered = true;
    return NULL;
}

struct sc_error *sc_delta_define_like(struct sc_delta_transaction *t) {
    const struct sc_delta_snapshot *snapshot;
    const struct sc_table_column *v;
    uint32_t n;
    if (is_delta(t->change->source)) {
        SC_TRY(copy_definition(t, &snapshot));
        SC_DELTA_EACH(c, t->row->children)
            sc_json_remove(&c->metadata, SC_STR(SC_DELTA_IDENTITY("highWaterMark")));
    } else {
        SC_TRY(sc_run_table_columns(t->x, t->change->source, &v, &n));
        SC_TRY(start_plain(t));
        for (uint32_t i = 0; i < n; i++)
            SC_TRY(add_column(t, (struct sc_field){v[i].name, v[i].type, true, v[i].comment, v[i].metadata},
                              i >= n - t->change->source->n_partition));
    }
    t->is_replaced = true;
    t->has_unmapped_files = false;
    return NULL;
}

/* With every footer read. */
static struct sc_error *open_parquet(struct sc_delta_transaction *t, const struct sc_relation **ret) {
    struct sc_table source = sc_table_borrow(t->change->source);
    if (sc_files_have_defaults(&source))
        return SC_DELTA_ERR(t, NOT_ALLOWED,
                            "taking over the files of a table with DEFAULT values; copy it with AS SELECT");
    SC_TRY(sc_options_append(t->a, &source.options, &source.n_options, SC_STR("mergeSchema"), SC_STR("true")));
    SC_TRY(sc_files_list_all(t->x, &source, ret));
    return sc_files_read_all_footers(t->x, ret);
}

/* A directory that is converted must declare its partition columns, whose types would be guessed. */
static struct sc_error *define_as(struct sc_delta_transaction *t, const struct sc_relation *r) {
    const struct sc_ast_create *c = t->change->create;
    const struct sc_table *source = t->change->source;
    const bool takes_partition = !c->n_partition_columns && (c->clone || source->name.n);
    SC_TRY(start_plain(t));
    SC_TRY(sc_delta_set_properties(t, source->properties, source->n_properties));
    t->description = source->comment.n ? source->comment : t->description;
    t->has_unmapped_files = true;
    for (uint32_t i = 0; i < r->schema.n; i++) {
        const bool is_partition = r->in_folders && r->in_folders[i];
        struct sc_field field = r->schema.fields[i];
        field.comment = r->comments ? r->comments[i] : field.comment;
        if (!is_partition || takes_partition)
            SC_TRY(add_column(t, field, is_partition));
    }
    for (uint32_t i = 0; i < c->n_partition_columns; i++)
        SC_TRY(add_column(t,
                          (struct sc_field){c->partition_columns[i].name, c->partition_columns[i].type, true,
                                            c->partition_columns[i].comment},
                          true));
    return sc_delta_finish_definition(t);
}

/* Footers may omit NaN from their bounds. */
static struct sc_error *copy_statistics(const struct sc_delta_transaction *t, const struct sc_file_facts *facts,
                                        struct sc_data_file *file) {
    uint32_t guess = 0;
    SC_DELTA_EACH(c, t->row->children) {
        const uint32_t at = sc_file_column(facts, c->name, guess++);
        const bool is_known = facts->stats && at < facts->schema.n && !c->type->n_fields &&
                              c->type->id != SC_T_VARIANT && sc_type_eq(facts->schema.fields[at].type, c->type);
        c->statistics = is_known ? facts->stats[at] : (struct sc_col_stats){0};
        c->statistics.has_minmax &= c->type->id != SC_T_FLOAT && c->type->id != SC_T_DOUBLE;
    }
    file->rows = (int64_t)facts->rows;
    return sc_delta_statistics_json(t, facts->rows, &file->statistics);
}

static struct sc_error *import_parquet(struct sc_delta_transaction *t) {
    struct sc_str root = t->change->source->path;
    const struct sc_relation *r = NULL;
    SC_TRY(sc_path_normalize(t->a, &root));
    SC_TRY(open_parquet(t, &r));
    SC_TRY(define_as(t, r));
    for (uint32_t i = 0; i < r->n_files; i++) {
        const struct sc_split *split = r->files[i].splits;
        struct sc_delta_file *f;
        if (!r->files[i].n_splits)
            continue;
        struct sc_str directories = split->partition;
        SC_TRY(sc_delta_new_file(t, (struct sc_data_file){split->path, split->file_size, split->mtime_us, -1}, &f));
        if (!directories.n)
            sc_path_is_within(sc_path_parent(f->file.path), root, &directories);
        SC_TRY(sc_delta_set_partition(t, directories, t->table.zone, &f->file));
        if (r->files[i].rows_known && !t->change->create->omits_statistics)
            SC_TRY(copy_statistics(t, &r->files[i], &f->file));
        SC_TRY_ALLOC(sc_vec_push(t->a, &t->added, &f->file));
    }
    return NULL;
}

/* ---- statements ---- */

static const char *source_name(const struct sc_delta_transaction *t) {
    const struct sc_table *s = t->change->source;
    return s->name.n
               ? sc_table_name(t->a, s)
               : sc_arena_printf(t->a, SC_STR_FMT ".`" SC_STR_FMT "`", SC_STR_ARG(s->format), SC_STR_ARG(s->path));
}

struct sc_error *sc_delta_convert(struct sc_delta_transaction *t) {
    if (t->snapshot) /* the catalog still learns of it */
        return NULL;
    t->operation = "CONVERT";
    SC_TRY(import_parquet(t));
    SC_TRY(sc_delta_add_metric(t, "numConvertedFiles", t->added.n));
    return sc_delta_add_columns_parameter(t, "partitionedBy", t->partition);
}

struct sc_error *sc_delta_clone(struct sc_delta_transaction *t) {
    if (!is_delta(t->change->source) && !sc_format_has(t->change->source->format, SC_FORMAT_TABLE_DATA))
        return SC_DELTA_ERR(t, CLONE_SOURCE, source_name(t));
    if (sc_delta_live_files(t).n)
        return SC_DELTA_ERR(t, CLONE_NOT_EMPTY, NULL);
    t->operation = "CLONE";
    t->reads_all = true;
    SC_TRY(is_delta(t->change->source) ? import_delta(t) : import_parquet(t));
    SC_TRY(sc_delta_add_metric(t, "sourceNumOfFiles", t->added.n));
    SC_TRY(sc_delta_add_metric(t, "sourceTableSize", sc_delta_bytes_of(t->added)));
    return sc_delta_set_text(t->a, &t->parameters, "source", sc_str_c(source_name(t)));
}

struct sc_error *sc_delta_report_clone(struct sc_delta_transaction *t) {
    const struct sc_named_count counts[] = {{"source_table_size", sc_delta_bytes_of(t->added)},
                                            {"source_num_of_files", t->added.n},
                                            {"num_removed_files"},
                                            {"num_copied_files"},
                                            {"removed_files_size"},
                                            {"copied_files_size"}};
    return sc_select_counts(t->x, counts, SC_COUNTOF(counts));
}

#include "base/remote.h"
#include "private.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/formats/scan/origin.h"
#include "roles/driver/tables/files/relations.h"
#include "roles/driver/tables/files/remote.h"

#define ASSUMED_ROW_BYTES 32u

struct sc_str sc_data_file_constant(const struct sc_data_file *file, const struct sc_statistics_column *column) {
    for (uint32_t i = 0; i < file->n_constants; i++)
        if (sc_str_ieq(file->constants[i].key, column->physical_name) &&
            (file->constants[i].value.n || sc_phys_of(column->type) == SC_P_STR))
            return file->constants[i].value;
    return (struct sc_str){0};
}

int64_t sc_data_file_live_rows(const struct sc_data_file *file) {
    if (file->rows < 0 || file->selected || (file->position_deletes && file->position_deletes->n_files))
        return -1;
    return file->rows - (int64_t)(file->deleted ? file->deleted->cardinality : 0);
}

uint64_t sc_data_file_estimated_rows(const struct sc_data_file *file) {
    const int64_t undeleted =
        file->rows < 0 ? -1 : file->rows - (int64_t)(file->deleted ? file->deleted->cardinality : 0);
    const int64_t rows = file->selected ? (int64_t)file->selected->cardinality : undeleted;
    return rows >= 0 ? (uint64_t)rows : file->size / ASSUMED_ROW_BYTES + 1;
}

struct sc_error *sc_file_set_inspect(struct sc_run *x, const struct sc_table *table, const struct sc_listing *files,
                                     const struct sc_relation **ret) {
    struct sc_scope unprobed = x->scope;
    const struct sc_scope *scope;
    struct sc_relation_cache *cache;
    unprobed.skips_probes = true;
    SC_TRY(sc_scope_for_table(x->a, &unprobed, table, &scope));
    SC_TRY(sc_catalog_relation_cache(x->s->env.catalog, &cache));
    return sc_relation_of_files(cache, scope, &x->r->hold, table, files, &(struct sc_folders){0},
                                files->n ? SC_FILES_PRUNED : SC_FILES_ALL, ret);
}

static bool changes_values(struct sc_str option) {
    static const char *const keys[] = {"datetimeRebaseMode", "int96RebaseMode",
                                       "spark.sql.parquet.int96TimestampConversion",
                                       "spark.sql.legacy.parquet.returnNullStructIfAllFieldsMissing"};
    for (size_t i = 0; i < SC_COUNTOF(keys); i++)
        if (sc_str_ieqc(option, keys[i]))
            return true;
    return false;
}

/* Iceberg's files have the same values in every session. */
static struct sc_error *drop_value_options(struct sc_arena *a, struct sc_relation *r) {
    SC_VEC(struct sc_option) kept = {0};
    for (uint32_t i = 0; i < r->n_options; i++)
        if (!changes_values(r->options[i].key))
            SC_TRY_ALLOC(sc_vec_push(a, &kept, r->options[i]));
    r->options = kept.v;
    r->n_options = (uint32_t)kept.n;
    return NULL;
}

struct sc_error *sc_file_set_open(struct sc_run *x, const struct sc_file_set *set, struct sc_str root,
                                  struct sc_option *options, uint32_t n_options, struct sc_relation *r) {
    struct sc_table_column placeholder = {SC_STR(""), sc_type_of(SC_T_INT)}; /* so that no schema is inferred */
    const struct sc_format *format = sc_format_find(set->format.n ? set->format : SC_STR("parquet"));
    if (!format || !(format->flags & SC_FORMAT_SELF_DESCRIBING))
        return SC_ERR(UNSUPPORTED_FEATURE,
                      {"feature", SC_F("data files in the format " SC_STR_FMT, SC_STR_ARG(set->format))});
    const struct sc_table table = {.format = sc_str_c(format->name),
                                   .path = root,
                                   .n_columns = 1,
                                   .columns = &placeholder,
                                   .n_options = n_options,
                                   .options = options};
    const struct sc_relation *plain; /* has the options that the session's settings imply */
    /* Spark's plain ORC and Avro have no row_index. */
    if (!r->hidden.origin_type && !(format->flags & SC_FORMAT_ROW_INDEX))
        SC_TRY_ALLOC(r->hidden.origin_type = sc_origin_type(x->a, true));
    SC_TRY(sc_file_set_inspect(x, &table, &(struct sc_listing){0}, &plain));
    r->backing.table = plain->backing.table;
    r->format = plain->format;
    r->options = plain->options;
    r->n_options = plain->n_options;
    r->hints = plain->hints;
    r->hints.is_snapshot = true;
    if (set->format.n || (set->mapping && set->mapping->has_fallback))
        SC_TRY(drop_value_options(x->a, r));
    r->backing.deferred = set;
    r->is_versioned = true;
    r->deferred_bytes = !set->n_files;
    for (uint32_t i = 0; i < set->n_files; i++) {
        r->deferred_bytes += set->files[i]->size;
        r->analyzed_rows += sc_data_file_estimated_rows(set->files[i]);
    }
    struct sc_buf b = {0};
    if (set->mapping)
        sc_column_mapping_encode(&b, set->mapping);
    return sc_buf_finish(&b, x->a, &r->hints.mapping);
}

struct sc_error *sc_file_set_list(struct sc_run *x, struct sc_hold *hold, const struct sc_relation *r,
                                  const struct sc_relation **ret) {
    const struct sc_file_set *set = r->backing.deferred;
    struct sc_relation *listed = SC_NEW(x->a, struct sc_relation);
    struct sc_split *splits = SC_NEW_N(x->a, struct sc_split, set->n_files);
    (void)hold;
    if (!listed || !splits)
        return sc_error_no_memory();
    *listed = *r;
    SC_TRY_ALLOC(listed->files = SC_NEW_N(x->a, struct sc_file_facts, set->n_files));
    listed->n_files = set->n_files;
    for (uint32_t i = 0; i < set->n_files; i++) {
        splits[i] = (struct sc_split){.path = set->files[i]->path, .file_size = set->files[i]->size};
        listed->files[i] = (struct sc_file_facts){.n_splits = 1, .splits = &splits[i]};
    }
    *ret = listed;
    return NULL;
}

#include "import.h"

#include <math.h>

#include "roles/common/formats/options/options.h"
#include "roles/common/formats/parquet/meta/meta.h"
#include "roles/common/formats/parquet/read/reader.h"
#include "roles/common/formats/scan/folders.h"
#include "roles/common/formats/scan/prune.h"
#include "roles/common/storage/parallel.h"
#include "roles/common/storage/partition.h"
#include "roles/common/storage/path.h"
#include "roles/common/value/datetime/zone.h"
#include "roles/driver/tables/files/files.h"
#include "roles/driver/tables/files/remote.h"
#include "roles/driver/tables/files/takeover.h"

/* Spark may have rebased what is older than 1900, and Iceberg reads the values as they are stored. */
#define REBASED_BEFORE_DAYS (-25567)
#define REBASED_BEFORE_US (REBASED_BEFORE_DAYS * INT64_C(86400000000))

struct importer {
    struct sc_iceberg_transaction *t;
    struct sc_iceberg_import *import;
    const struct sc_relation *files;
    struct sc_str format; /* as manifests spell it */
    const struct sc_iceberg_spec *spec;
    const struct sc_zone *zone;
    struct sc_column_mapping mapping;
    const struct sc_value **wanted; /* by field of the spec; NULL: any */
    struct sc_map counted;          /* for files that do not state their rows: from paths to numbers */
    struct sc_map partitions;
    struct sc_col_stats *statistics; /* of the current file, by column of the table */
    struct sc_reader_env footers;    /* for reading them */
};

#define REFUSE(im, ...) refuse((im), sc_arena_printf((im)->t->a, __VA_ARGS__))

static struct sc_error *refuse(const struct importer *im, const char *reason) {
    return reason ? SC_ICEBERG_ERR(&im->t->table, im->import->operation, reason) : sc_error_no_memory();
}

/* ---- the source ---- */

static struct sc_error *list_source(struct importer *im) {
    static const char *const formats[] = {"PARQUET", "ORC", "AVRO"};
    struct sc_table *source = SC_NEW(im->t->a, struct sc_table);
    SC_TRY_ALLOC(source);
    *source = sc_table_borrow(im->import->source);
    for (size_t i = 0; i < SC_COUNTOF(formats); i++)
        im->format = !source->is_view && sc_str_ieqc(source->format, formats[i]) ? sc_str_c(formats[i]) : im->format;
    if (!im->format.n)
        return refuse(im, "the source is not a table of Parquet, ORC or Avro files; copy its rows with a query");
    if (sc_files_have_defaults(source))
        return refuse(im, "the source has DEFAULT values, which its files may lack; copy its rows with a query");
    SC_TRY(sc_options_append(im->t->a, &source->options, &source->n_options, SC_STR("ignoreCorruptFiles"),
                             SC_STR("false")));
    SC_TRY(sc_options_append(im->t->a, &source->options, &source->n_options, SC_STR("ignoreMissingFiles"),
                             sc_str_c(im->import->ignores_missing_files ? "true" : "false")));
    return sc_files_list_all(im->t->table.x, source, &im->files);
}

static struct sc_error *take_count(struct importer *im, struct sc_str text) {
    const size_t space = (size_t)((const char *)memchr(text.p, ' ', text.n) - text.p);
    char *decoded = sc_arena_alloc(im->t->a, text.n + 1);
    int64_t *n = SC_NEW(im->t->a, int64_t);
    if (!decoded || !n)
        return sc_error_no_memory();
    struct sc_str path = {decoded, sc_uri_decode(decoded, sc_str_sub(text, space + 1, text.n), false)};
    SC_TRY(sc_path_normalize(im->t->a, &path));
    *n = strtoll(text.p, NULL, 10);
    return sc_map_put(im->t->a, &im->counted, path, n) ? NULL : sc_error_no_memory();
}

/* Avro files have no footers, so a job counts their rows. */
static struct sc_error *count_rows(struct importer *im) {
    struct sc_run *x = im->t->table.x;
    const sc_sql file = sc_sql_column(x->a, SC_STR("file")), one = sc_sql_int(x->a, 1);
    const sc_sql name =
        SC_SQL(x->a, ALIAS, SC_STR("file"), sc_sql_node(x->a, SC_A_CALL, SC_STR("input_file_name"), &one, 0));
    const sc_sql line =
        SC_SQL(x->a, ALIAS, SC_STR("file"),
               SC_SQL_CALL(x->a, "concat_ws", sc_sql_string(x->a, SC_STR(" ")),
                           sc_sql_cast(x->a, SC_SQL_CALL(x->a, "count", one), sc_type_of(SC_T_STRING)), file));
    const struct sc_ast_group group = {SC_G_EXPR, file};
    const struct sc_logical *plan;
    struct sc_texts lines;
    if (!name || !line)
        return sc_error_no_memory();
    SC_TRY(sc_select_from(x, (struct sc_ast_rel){SC_R_RELATION, .relation = im->files},
                          (struct sc_ast_select){.n_items = 1, .items = &name}, &plan));
    SC_TRY(sc_select_from(
        x, (struct sc_ast_rel){SC_R_PLAN, .plan = plan},
        (struct sc_ast_select){.n_items = 1, .items = &line, .has_group = true, .n_groups = 1, .groups = &group},
        &plan));
    SC_TRY(sc_select_texts(x, (struct sc_ast_rel){SC_R_PLAN, .plan = plan}, file, sc_sql_true(x->a), &lines));
    for (size_t i = 0; i < lines.n; i++)
        SC_TRY(take_count(im, lines.v[i]));
    return NULL;
}

/* ---- partitions ---- */

static bool is_partitioned_by(const struct sc_iceberg_partition_field *f, struct sc_str column) {
    return f->transform.kind == SC_TRANSFORM_IDENTITY && f->source && !f->source->parent->parent &&
           sc_str_ieq(f->source->name, column);
}

/* Void fields, which version 1 keeps of dropped ones, do not count. */
static bool fits(const struct sc_iceberg_spec *spec, const struct sc_relation *r) {
    size_t n_unmatched = 0;
    for (size_t k = 0; k < spec->fields.n; k++)
        n_unmatched += spec->fields.v[k].transform.kind != SC_TRANSFORM_VOID;
    for (uint32_t i = 0; r->in_folders && i < r->schema.n; i++) {
        size_t k = 0;
        while (k < spec->fields.n && !is_partitioned_by(&spec->fields.v[k], r->schema.fields[i].name))
            k++;
        if (r->in_folders[i] && k == spec->fields.n)
            return false;
        n_unmatched -= r->in_folders[i];
    }
    return !n_unmatched;
}

static struct sc_error *choose_spec(struct importer *im) {
    const struct sc_iceberg_metadata *m = &im->t->table.metadata;
    const struct sc_relation *r = im->files;
    const char *names = "";
    im->spec = fits(m->spec, r) ? m->spec : NULL;
    for (size_t i = m->specs.n; !im->spec && i--;)
        im->spec = fits(m->specs.v[i], r) ? m->specs.v[i] : NULL;
    if (im->spec)
        return NULL;
    for (uint32_t i = 0; r->in_folders && i < r->schema.n; i++)
        if (r->in_folders[i])
            SC_TRY_ALLOC(names = sc_arena_printf(im->t->a, "%s%s" SC_STR_FMT, names, *names ? ", " : "",
                                                 SC_STR_ARG(r->schema.fields[i].name)));
    return REFUSE(im,
                  "the source is partitioned by (%s), and none of the table's partition specs has exactly those "
                  "columns. Partition the table alike, or copy the rows with INSERT",
                  names);
}

/* `place` says where the text is from. */
static struct sc_error *parse_value(const struct importer *im, const struct sc_iceberg_partition_field *f,
                                    struct sc_str text, struct sc_str place, struct sc_value *ret) {
    *ret = (struct sc_value){.null = !text.n || sc_str_eqc(text, SC_PARTITION_NULL)};
    if (ret->null && !f->source->is_required)
        return NULL;
    if (ret->null || f->is_of_uuid || f->is_of_time || !sc_folder_stat(f->type, text, im->zone, ret))
        return REFUSE(
            im, "'" SC_STR_FMT "' in " SC_STR_FMT " is not a value of the partition column %s, whose type is %s%s",
            SC_STR_ARG(ret->null ? SC_STR(SC_PARTITION_NULL) : text), SC_STR_ARG(place), f->source->name.p,
            f->source->type_name.p, f->source->is_required ? " NOT NULL" : "");
    if (sc_phys_of(f->type) <= SC_P_I64)
        ret->i128 = ret->i;
    return NULL;
}

static struct sc_error *read_filter(struct importer *im) {
    const struct sc_iceberg_spec *spec = im->spec;
    SC_TRY_ALLOC(im->wanted = SC_NEW_N(im->t->a, const struct sc_value *, spec->fields.n));
    for (uint32_t i = 0; i < im->import->n_filter; i++) {
        const struct sc_option *o = &im->import->filter[i];
        struct sc_value *value = SC_NEW(im->t->a, struct sc_value);
        size_t k = 0;
        SC_TRY_ALLOC(value);
        while (k < spec->fields.n && !is_partitioned_by(&spec->fields.v[k], o->key))
            k++;
        if (k == spec->fields.n || im->wanted[k])
            return REFUSE(im, "the partition filter names " SC_STR_FMT "%s", SC_STR_ARG(o->key),
                          k < spec->fields.n ? " twice" : ", which is not a partition column of the source");
        SC_TRY(parse_value(im, &spec->fields.v[k], o->value, SC_STR("the partition filter"), value));
        im->wanted[k] = value;
    }
    return NULL;
}

static struct sc_error *find_value(const struct importer *im, const struct sc_split *file,
                                   const struct sc_iceberg_partition_field *f, struct sc_value *ret) {
    struct sc_str directories = file->partition.n ? file->partition : sc_path_parent(file->path), name, text;
    bool has_no_memory = false;
    for (; directories.n > 1 && !has_no_memory; directories = sc_path_parent(directories))
        if (sc_partition_parse(im->t->a, sc_path_base(directories), &name, &text, &has_no_memory) &&
            is_partitioned_by(f, name))
            return parse_value(im, f, text, file->path, ret);
    return has_no_memory ? sc_error_no_memory()
                         : REFUSE(im, SC_STR_FMT " is in no directory %s=VALUE; move it into one",
                                  SC_STR_ARG(file->path), f->source->name.p);
}

static struct sc_error *partition_of(const struct importer *im, const struct sc_split *file,
                                     const struct sc_value **ret) {
    struct sc_value *values = SC_NEW_N(im->t->a, struct sc_value, im->spec->fields.n);
    SC_TRY_ALLOC(*ret = values);
    for (size_t k = 0; k < im->spec->fields.n; k++)
        if (!(values[k].null = im->spec->fields.v[k].transform.kind == SC_TRANSFORM_VOID))
            SC_TRY(find_value(im, file, &im->spec->fields.v[k], &values[k]));
    return NULL;
}

static struct sc_error *passes_filter(const struct importer *im, const struct sc_split *file, bool *ret) {
    *ret = true;
    for (size_t k = 0; *ret && k < im->spec->fields.n; k++) {
        const struct sc_iceberg_partition_field *f = &im->spec->fields.v[k];
        const struct sc_value *wanted = im->wanted[k];
        struct sc_value value = {0};
        if (!wanted)
            continue;
        SC_TRY(find_value(im, file, f, &value));
        *ret = value.null || wanted->null ? value.null == wanted->null
                                          : !sc_value_compare(sc_phys_of(f->type), &value, wanted);
    }
    return NULL;
}

/* Before the footers are read, since a large table is often imported one partition at a time. */
static struct sc_error *choose_files(struct importer *im) {
    const struct sc_relation *r = im->files;
    bool *is_chosen = SC_NEW_N(im->t->a, bool, r->n_files), has_any = false;
    SC_TRY_ALLOC(is_chosen);
    for (uint32_t i = 0; i < r->n_files; i++) {
        if (r->files[i].n_splits)
            SC_TRY(passes_filter(im, r->files[i].splits, &is_chosen[i]));
        has_any |= is_chosen[i];
    }
    if (!has_any && im->import->n_filter && !im->import->source->name.n) /* as in Spark, only for a path */
        return refuse(im, "no partition of the source that has rows matches the partition filter");
    return sc_files_read_footers(im->t->table.x, is_chosen, &im->files);
}

/* ---- columns ---- */

/* Are the stored values also those of the table's type? Of nested types it compares only the kind. */
static bool is_readable(const struct sc_type *stored, const struct sc_type *type) {
    if (stored->id >= SC_T_BYTE && stored->id <= SC_T_LONG)
        return type->id == SC_T_LONG || (type->id == SC_T_INT && stored->id != SC_T_LONG);
    if (stored->id == SC_T_DECIMAL)
        return type->id == SC_T_DECIMAL && stored->scale == type->scale && stored->precision <= type->precision;
    if (sc_type_is_string(stored) || stored->id == SC_T_BINARY)
        return sc_type_is_string(type) || type->id == SC_T_BINARY;
    return stored->id == type->id || stored->id == SC_T_VOID ||
           (sc_type_is_timestamp(stored) && sc_type_is_timestamp(type)) ||
           (stored->id == SC_T_FLOAT && type->id == SC_T_DOUBLE);
}

/* Iceberg's bounds have no NaN, order -0.0 before 0.0, and compare bytes. */
static struct sc_col_stats usable(const struct importer *im, struct sc_col_stats s, const struct sc_type *stored,
                                  const struct sc_iceberg_field *f) {
    const struct sc_type *type = f->type;
    if (stored->n_fields || stored->id == SC_T_VOID || type->id == SC_T_VARIANT)
        return (struct sc_col_stats){0};
    if (s.has_minmax && (type->id == SC_T_FLOAT || type->id == SC_T_DOUBLE)) {
        s.has_minmax = !isnan(s.min.f) && !isnan(s.max.f);
        s.min.f = s.min.f == 0 ? -0.0 : s.min.f;
        s.max.f = s.max.f == 0 ? 0.0 : s.max.f;
    }
    if (sc_phys_of(type) == SC_P_I128 && sc_phys_of(stored) != SC_P_I128) {
        s.min.i128 = s.min.i;
        s.max.i128 = s.max.i;
    }
    if (sc_type_is_timestamp(type)) /* ORC stores local times */
        s.has_minmax &= stored->id == type->id && sc_format_has(im->files->format, SC_FORMAT_TABLE_DATA) &&
                        s.min.i >= REBASED_BEFORE_US;
    if (type->id == SC_T_DATE)
        s.has_minmax &= s.min.i >= REBASED_BEFORE_DAYS;
    s.has_minmax &= !stored->collation && !sc_iceberg_is_uuid(f) && !sc_iceberg_fixed_size(f) && type->id != SC_T_TIME;
    return s;
}

/* The file's column that readers take for the table's; file->schema.n if there is none. */
static uint32_t find_column(const struct sc_column_mapping *column, const struct sc_file_facts *file, uint32_t guess) {
    for (uint32_t i = 0; i < file->schema.n; i++) {
        const uint32_t at = (guess + i) % file->schema.n;
        const struct sc_stored_field stored = {file->schema.fields[at].name, file->ids ? file->ids[at] : SC_NO_ID};
        if (sc_column_mapping_matches(column, file->ids ? SC_FIELDS_BY_ID : SC_FIELDS_BY_ALIAS, stored))
            return at;
    }
    return file->schema.n;
}

/* Iceberg's library takes any file, after which the table has nulls in place of values, or cannot be read. */
static struct sc_error *take_column(struct importer *im, const struct sc_file_facts *file, uint32_t position) {
    const struct sc_iceberg_field *f = im->t->table.metadata.schema->root.children.v[position];
    const uint32_t at = find_column(&im->mapping.children[position], file, position),
                   namesake = sc_file_column(file, f->name, position);
    const struct sc_str path = file->splits->path;
    im->statistics[position] = (struct sc_col_stats){0};
    if (sc_iceberg_is_constant(im->spec, f))
        return NULL;
    if (namesake < file->schema.n && (file->ids ? namesake != at : at == file->schema.n))
        return REFUSE(im,
                      "the column " SC_STR_FMT " of " SC_STR_FMT " would not be read as %s, since %s. Make the table "
                      "agree with the file, or copy the rows with INSERT",
                      SC_STR_ARG(file->schema.fields[namesake].name), SC_STR_ARG(path), f->name.p,
                      file->ids ? "it has another field ID" : "the table's name mapping does not have that spelling");
    const struct sc_type *stored = at < file->schema.n ? file->schema.fields[at].type : NULL;
    if (stored && !is_readable(stored, f->type))
        return REFUSE(im, "the column %s is %s, but %s in " SC_STR_FMT ". Copy the rows with INSERT", f->name.p,
                      sc_type_sql(im->t->a, f->type), sc_type_sql(im->t->a, stored), SC_STR_ARG(path));
    if (stored && file->stats)
        im->statistics[position] = usable(im, file->stats[at], stored, f);
    const struct sc_col_stats *s = &im->statistics[position];
    if (f->is_required && (stored ? s->has_nulls && s->nulls : !f->initial_default))
        return REFUSE(im,
                      "the column %s is NOT NULL, but " SC_STR_FMT " has rows without a value. Drop the constraint, "
                      "or copy the rows with INSERT",
                      f->name.p, SC_STR_ARG(path));
    return NULL;
}

/* ---- Parquet's own types ---- */

/* sparkc converts these, but Iceberg's library takes their values or bounds as they are stored. NULL for others. */
static const char *misread_type(const struct sc_pq_node *n) {
    if ((n->logical == SC_PQ_TIMESTAMP || n->logical == SC_PQ_TIME) && n->unit != SC_PQ_MICROS)
        return n->unit == SC_PQ_MILLIS ? "times in milliseconds" : "times in nanoseconds";
    if (n->logical == SC_PQ_INTEGER && !n->is_signed && n->bits >= 32)
        return "unsigned integers";
    return n->logical == SC_PQ_FLOAT16 ? "FLOAT16 values" : NULL;
}

static struct sc_error *check_stored_column(struct sc_arena *a, const struct importer *im,
                                            const struct sc_table_file *f, struct sc_str name) {
    const struct sc_pq_meta *m = f->meta;
    const char *type = NULL;
    uint32_t column = 0;
    while (column < m->schema.n && !sc_str_eq(m->schema.fields[column].name, name))
        column++;
    if (column == m->schema.n)
        return NULL;
    for (uint32_t i = m->columns[column]; !type && i < m->nodes[m->columns[column]].next; i++)
        type = misread_type(&m->nodes[i]);
    return type ? refuse(im, sc_arena_printf(a,
                                             "the column " SC_STR_FMT " of " SC_STR_FMT
                                             " has %s, which other engines would misread. Copy the rows with INSERT",
                                             SC_STR_ARG(name), SC_STR_ARG(f->path), type))
                : NULL;
}

static struct sc_error *check_stored_types(struct sc_arena *a, void *arg, size_t number) {
    const struct importer *im = arg;
    const struct sc_file_facts *file = &im->files->files[number];
    struct sc_table_file *f;
    struct sc_error *e = NULL;
    if (!file->n_splits || !file->rows)
        return NULL;
    SC_TRY(sc_table_file_get(&im->footers, sc_split_file(file->splits), sc_pq_load_file, &f));
    for (uint32_t i = 0; !e && i < im->mapping.n_children; i++) {
        const uint32_t at = find_column(&im->mapping.children[i], file, i);
        if (at < file->schema.n)
            e = check_stored_column(a, im, f, file->schema.fields[at].name);
    }
    sc_table_file_put(f);
    return e;
}

static struct sc_error *check_footers(struct importer *im) {
    const struct sc_relation *r = im->files;
    struct sc_run *x = im->t->table.x;
    struct sc_scope unprobed = x->scope;
    const struct sc_scope *scope;
    uint32_t first = 0;
    while (first < r->n_files && !r->files[first].n_splits)
        first++;
    if (first == r->n_files || !sc_format_has(r->format, SC_FORMAT_TABLE_DATA))
        return NULL;
    unprobed.skips_probes = true;
    SC_TRY(sc_scope_for_table(x->a, &unprobed, r->backing.table, &scope));
    im->footers = *scope->env;
    return sc_storage_for_each(x->a, im->footers.storage, r->files[first].splits->path, r->n_files, check_stored_types,
                               im);
}

/* ---- entries ---- */

static struct sc_error *note_partition(struct importer *im, const struct sc_value *partition) {
    struct sc_buf b = {0};
    struct sc_str key;
    sc_iceberg_put_partition_key(&b, im->spec, partition);
    SC_TRY(sc_buf_finish(&b, im->t->a, &key));
    return sc_map_put(im->t->a, &im->partitions, key, im) ? NULL : sc_error_no_memory();
}

static struct sc_error *add_file(struct importer *im, const struct sc_file_facts *file) {
    struct sc_iceberg_transaction *t = im->t;
    const struct sc_split *split = file->splits;
    const int64_t *counted = sc_map_get(&im->counted, split->path);
    const int64_t rows = file->rows_known ? (int64_t)file->rows : counted ? *counted : 0;
    if (!rows)
        return NULL;
    struct sc_iceberg_entry *e = SC_NEW(t->a, struct sc_iceberg_entry);
    if (!e || !sc_vec_push(t->a, &t->added, e))
        return sc_error_no_memory();
    *e = sc_iceberg_new_entry();
    e->file = (struct sc_data_file){.size = split->file_size, .rows = rows};
    e->content = SC_ICEBERG_DATA;
    e->format = im->format;
    e->spec_id = im->spec->id;
    e->sort_order_id = 0;
    SC_TRY(sc_run_location(t->table.x, split->path, &e->path));
    SC_TRY(sc_iceberg_resolve(&t->table, t->a, e->path, &e->file.path));
    SC_TRY(partition_of(im, split, &e->partition));
    SC_TRY(note_partition(im, e->partition));
    for (uint32_t i = 0; file->schema.n && i < im->mapping.n_children; i++)
        SC_TRY(take_column(im, file, i));
    return file->schema.n ? sc_iceberg_take_statistics(&t->table, im->statistics, e) : NULL;
}

static struct sc_error *map_columns(struct importer *im) {
    const struct sc_iceberg_table *t = &im->t->table;
    const struct sc_json_tree *names;
    SC_TRY(sc_json_tree_parse(t->a, sc_iceberg_property(&t->metadata, SC_ICEBERG_NAME_MAPPING, ""), &names));
    if (!names || names->kind != JK_ARRAY)
        return SC_ERR(ICEBERG_METADATA, {"path", t->metadata.path}, {"reason", "its name mapping is not a JSON list"});
    SC_TRY(sc_iceberg_mapping(t->a, t->name, &t->metadata.schema->root, names, false, &im->mapping));
    SC_TRY_ALLOC(im->statistics = SC_NEW_N(t->a, struct sc_col_stats, im->mapping.n_children));
    return NULL;
}

struct sc_error *sc_iceberg_import(struct sc_iceberg_transaction *t, struct sc_iceberg_import *import) {
    const struct sc_run *x = t->table.x;
    struct importer im = {t, import};
    SC_TRY(sc_zone_load(t->a, sc_str_c(x->reader.time_zone ? x->reader.time_zone : "UTC"), &im.zone));
    SC_TRY(map_columns(&im));
    SC_TRY(list_source(&im));
    SC_TRY(choose_spec(&im));
    SC_TRY(read_filter(&im));
    SC_TRY(choose_files(&im));
    if (im.files->n_files && !sc_format_has(im.files->format, SC_FORMAT_STATISTICS))
        SC_TRY(count_rows(&im));
    for (uint32_t i = 0; i < im.files->n_files; i++) {
        SC_TRY(sc_cancel_check(x->r->cancel));
        if (im.files->files[i].n_splits)
            SC_TRY(add_file(&im, &im.files->files[i]));
    }
    import->n_partitions = im.partitions.n;
    return check_footers(&im);
}

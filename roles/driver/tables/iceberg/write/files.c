/* New data files. Tasks stage them as for a plain table; the metadata is the commit point, so they are moved without a
 * journal. */
#include <math.h>

#include "private.h"
#include "roles/common/conf/security/protections.h"
#include "roles/common/conf/storage.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/formats/snapshot/data_file.h"
#include "roles/common/value/text.h"
#include "roles/driver/compiler/logical.h"
#include "roles/driver/query/query.h"
#include "roles/driver/tables/files/write.h"
#include "roles/driver/tables/snapshot/checks.h"

#define TARGET_BYTES ((int64_t)512 << 20)
#define SAMPLE_ROWS 100000 /* in fewer, the footers of files outweigh their rows */
#define ASSUMED_FIELD_BYTES 4
#define BLOOM_FILTER "write.parquet.bloom-filter-enabled.column."

struct job {
    struct sc_publisher publisher; /* first */
    struct sc_iceberg_transaction *t;
    struct sc_iceberg_layout layout;
    SC_VEC(struct sc_ast_sort) keys; /* of the partition, then of the sort order */
    size_t n_partition;
};

/* ---- stored rows ---- */

struct sc_schema sc_iceberg_lineage(const struct sc_iceberg_transaction *t) {
    static const struct sc_type bigint = {SC_T_LONG};
    static struct sc_field fields[] = {{{"__sparkc_row_id", sizeof "__sparkc_row_id" - 1}, &bigint, true},
                                       {{"__sparkc_last_updated", sizeof "__sparkc_last_updated" - 1}, &bigint, true}};
    return (struct sc_schema){t->table.metadata.version >= 3 ? SC_COUNTOF(fields) : 0, fields};
}

struct sc_error *sc_iceberg_rows_of(struct sc_iceberg_transaction *t, struct sc_data_files tasks,
                                    struct sc_schema extra, struct sc_ast_rel *ret) {
    struct sc_relation *r;
    SC_TRY(sc_iceberg_relation(&t->table, (struct sc_iceberg_rows){t->table.metadata.schema, NULL, tasks, extra, true},
                               &r));
    *ret = (struct sc_ast_rel){SC_R_RELATION, .relation = r};
    return NULL;
}

struct sc_error *sc_iceberg_find_tasks(struct sc_iceberg_transaction *t, struct sc_data_files numbered,
                                       struct sc_data_files among, sc_sql condition, struct sc_data_files *ret) {
    struct sc_field number = {SC_ROW_FILE, sc_type_of(SC_T_INT), true};
    struct sc_ast_rel from;
    struct sc_texts found;
    SC_TRY(sc_iceberg_rows_of(t, among, (struct sc_schema){1, &number}, &from));
    SC_TRY(sc_select_texts(t->table.x, from, sc_sql_column(t->a, SC_ROW_FILE), condition, &found));
    *ret = (struct sc_data_files){0};
    for (size_t i = 0; i < found.n; i++)
        SC_TRY_ALLOC(sc_vec_push(t->a, ret, numbered.v[strtoul(found.v[i].p, NULL, 10)]));
    return NULL;
}

struct sc_error *sc_iceberg_check_row_count(const struct sc_iceberg_transaction *t, struct sc_data_files copied,
                                            uint64_t n_new) {
    uint64_t expected = n_new, written = 0;
    for (size_t i = 0; i < copied.n; i++) {
        if (sc_data_file_live_rows(copied.v[i]) < 0 || sc_iceberg_has_equalities(sc_iceberg_task_of(copied.v[i])))
            return NULL;
        expected += (uint64_t)sc_data_file_live_rows(copied.v[i]);
    }
    for (size_t i = 0; i < t->added.n; i++)
        written += t->added.v[i]->content ? 0 : (uint64_t)t->added.v[i]->file.rows;
    if (written == expected)
        return NULL;
    return SC_ERR(
        ICEBERG_METADATA, {"path", t->table.metadata.path},
        {"reason", SC_F("by its record counts, the rewritten files should have %" PRIu64 " rows, not %" PRIu64,
                        expected, written)});
}

/* ---- the plan ---- */

static struct sc_error *add_key(struct job *job, struct sc_transform transform, const struct sc_iceberg_field *source,
                                struct sc_ast_sort key) {
    struct sc_iceberg_transaction *t = job->t;
    source = source ? sc_iceberg_field_by_id(t->table.metadata.schema, source->id) : NULL;
    if (transform.kind == SC_TRANSFORM_VOID)
        return NULL;
    if (!source || transform.kind == SC_TRANSFORM_UNKNOWN || sc_iceberg_is_in_collection(source))
        return SC_ICEBERG_LACKS(&t->table, "writing by a transform that is unknown, or whose column is missing");
    SC_TRY_ALLOC(key.expr = sc_iceberg_transformed(t->a, transform, source));
    SC_TRY_ALLOC(sc_vec_push(t->a, &job->keys, key));
    return NULL;
}

static struct sc_error *list_keys(struct job *job) {
    const struct sc_iceberg_metadata *m = &job->t->table.metadata;
    const struct sc_iceberg_spec *spec = job->layout.spec;
    const bool is_sorted = job->layout.distribution != SC_ICEBERG_AS_ORDERED && !job->layout.order;
    for (size_t i = 0; i < spec->fields.n; i++)
        SC_TRY(add_key(job, spec->fields.v[i].transform, spec->fields.v[i].source, (struct sc_ast_sort){0}));
    job->n_partition = job->keys.n;
    for (uint32_t i = 0; job->layout.order && i < job->layout.order->n_order; i++)
        SC_TRY_ALLOC(sc_vec_push(job->t->a, &job->keys, job->layout.order->order[i]));
    SC_JSON_EACH(f, is_sorted ? m->sort_order : NULL, "fields")
        SC_TRY(
            add_key(job, sc_transform_parse(sc_json_get_text(f, "transform")),
                    sc_iceberg_field_by_id(m->schema, sc_json_get_integer(f, "source-id", -1)),
                    (struct sc_ast_sort){.desc = sc_str_ieqc(sc_json_get_text(f, "direction"), "desc"),
                                         .nulls_last = sc_str_ieqc(sc_json_get_text(f, "null-order"), "nulls-last")}));
    return NULL;
}

/* The writer's option, else the session's setting, of which there may be none, else the table's property. */
static struct sc_str setting_of(const struct sc_iceberg_transaction *t, const char *option, const char *setting,
                                const char *property, const char *otherwise) {
    struct sc_str value = sc_iceberg_write_option(t, option);
    value = value.p || !setting ? value : sc_str_c(sc_conf_get(&t->table.x->s->conf, setting));
    return value.p ? value : sc_iceberg_property(&t->table.metadata, property, otherwise);
}

/* Lets the topmost repartitioning of the plan divide a large partition. */
static struct sc_error *rebalance(struct sc_arena *a, const struct sc_logical **plan) {
    struct sc_logical *copy = SC_NEW(a, struct sc_logical);
    const struct sc_logical **child = SC_NEW(a, const struct sc_logical *);
    if (!copy || !child)
        return sc_error_no_memory();
    if ((*plan)->n_children != 1)
        return SC_ERR(INTERNAL_ERROR, {"message", "The rows for an Iceberg table are not repartitioned."});
    *copy = **plan;
    *child = copy->children[0];
    copy->children = child;
    *plan = copy;
    if (copy->op != SC_L_REPARTITION)
        return rebalance(a, child);
    copy->repartition.rebalance = true;
    return NULL;
}

static struct sc_error *distribute(struct job *job, const struct sc_logical **plan) {
    struct sc_iceberg_transaction *t = job->t;
    const bool is_sorted = job->keys.n > job->n_partition;
    const struct sc_str mode = setting_of(t, "distribution-mode", "spark.sql.iceberg.distribution-mode",
                                          "write.distribution-mode", is_sorted ? "range" : "hash");
    const bool is_defined = job->layout.distribution == SC_ICEBERG_AS_DEFINED;
    const bool is_range = sc_str_ieqc(mode, "range") || job->layout.distribution == SC_ICEBERG_RANGES;
    struct sc_ast_repartition *how = SC_NEW(t->a, struct sc_ast_repartition);
    SC_TRY_ALLOC(how);
    if (!is_range && !sc_str_ieqc(mode, "hash") && !sc_str_ieqc(mode, "none"))
        return SC_ICEBERG_ERR(&t->table, "write to", "the distribution mode must be none, hash or range");
    *how = (struct sc_ast_repartition){is_range ? SC_PARTITIONING_RANGE : SC_PARTITIONING_HASH, job->layout.n_ranges,
                                       (uint32_t)(is_range ? job->keys.n : job->n_partition), job->keys.v};
    if (job->layout.distribution == SC_ICEBERG_ONE_TASK)
        *how = (struct sc_ast_repartition){SC_PARTITIONING_COALESCE, 1};
    if (is_defined ? how->n_keys && !sc_str_ieqc(mode, "none") : job->layout.distribution < SC_ICEBERG_AS_PLANNED) {
        SC_TRY(sc_select_from(t->table.x, (struct sc_ast_rel){SC_R_PLAN, .plan = *plan},
                              (struct sc_ast_select){.repartition = how}, plan));
        if (is_defined && !is_range)
            SC_TRY(rebalance(t->a, plan));
    }
    if (!is_sorted)
        return NULL;
    return sc_select_query(
        t->table.x, (struct sc_ast_rel){SC_R_PLAN, .plan = *plan}, (struct sc_ast_select){0},
        (struct sc_ast_query){.sort_scope = SC_SORT_PARTITION, .n_order = (uint32_t)job->keys.n, .order = job->keys.v},
        plan);
}

/* The names of partition fields may be those of columns, so the latter are numbered. */
static struct sc_error *add_directories(struct job *job, const struct sc_logical **plan) {
    struct sc_arena *a = job->t->a;
    const struct sc_iceberg_spec *spec = job->layout.spec;
    struct sc_sql_list items = {0};
    for (uint32_t i = 0; i < (*plan)->n_out; i++)
        SC_TRY(sc_sql_add(
            a, &items,
            SC_SQL(a, ALIAS, sc_str_c(sc_arena_printf(a, "__sparkc_%u", i)), sc_sql_column(a, (*plan)->out[i].name))));
    for (size_t i = 0; i < spec->fields.n; i++)
        if (spec->fields.v[i].transform.kind != SC_TRANSFORM_VOID)
            SC_TRY(sc_sql_add(
                a, &items, SC_SQL(a, ALIAS, spec->fields.v[i].name, sc_iceberg_directory_of(a, &spec->fields.v[i]))));
    return sc_select(job->t->table.x, items, plan);
}

/* ---- the job ---- */

static struct sc_error *map_columns(const struct sc_iceberg_transaction *t, uint32_t n, struct sc_column_mapping *ret) {
    const struct sc_column_mapping lineage[] = {
        {SC_STR("_row_id"), SC_STR("_row_id"), SC_ICEBERG_ROW_ID_ID},
        {SC_STR("_last_updated_sequence_number"), SC_STR("_last_updated_sequence_number"), SC_ICEBERG_LAST_UPDATED_ID}};
    struct sc_column_mapping *children = SC_NEW_N(t->a, struct sc_column_mapping, n);
    SC_TRY_ALLOC(children);
    SC_TRY(sc_iceberg_mapping(t->a, t->table.name, &t->table.metadata.schema->root, NULL, true, ret));
    if (n != ret->n_children && n != ret->n_children + SC_COUNTOF(lineage))
        return SC_ERR(INTERNAL_ERROR, {"message", "The rows for an Iceberg table have other columns than its schema."});
    for (uint32_t i = 0; i < n; i++)
        children[i] = i < ret->n_children ? ret->children[i] : lineage[i - ret->n_children];
    ret->children = children;
    ret->n_children = n;
    return NULL;
}

struct sc_error *sc_iceberg_parquet_options(const struct sc_iceberg_transaction *t,
                                            const struct sc_column_mapping *mapping, struct sc_option **options,
                                            uint32_t *n_options, struct sc_writer_hints *hints) {
    const struct sc_iceberg_metadata *m = &t->table.metadata;
    const struct sc_str codec = setting_of(t, "compression-codec", "spark.sql.iceberg.compression-codec",
                                           "write.parquet.compression-codec", "gzip");
    const char *level = sc_str_ieqc(codec, "zstd") ? "parquet.compression.codec.zstd.level" : "zlib.compress.level";
    struct sc_buf b = {0};
    sc_column_mapping_encode(&b, mapping);
    SC_TRY(sc_buf_finish(&b, t->a, &hints->data_file_mapping));
    const struct sc_option all[] = {
        {SC_STR("spark.sql.parquet.outputTimestampType"), SC_STR("TIMESTAMP_MICROS")},
        {SC_STR("spark.sql.parquet.datetimeRebaseModeInWrite"), SC_STR("CORRECTED")},
        {SC_STR("compression"), codec},
        {sc_str_c(level), setting_of(t, "compression-level", "spark.sql.iceberg.compression-level",
                                     "write.parquet.compression-level", NULL)},
        {SC_STR("parquet.block.size"), sc_iceberg_property(m, "write.parquet.row-group-size-bytes", NULL)},
        {SC_STR("parquet.page.size"), sc_iceberg_property(m, "write.parquet.page-size-bytes", NULL)},
        {SC_STR("parquet.page.row.count.limit"), sc_iceberg_property(m, "write.parquet.page-row-limit", NULL)},
        {SC_STR("parquet.dictionary.page.size"), sc_iceberg_property(m, "write.parquet.dict-size-bytes", NULL)},
    };
    for (size_t i = 0; i < SC_COUNTOF(all); i++)
        if (all[i].value.n)
            SC_TRY(sc_options_append(t->a, options, n_options, all[i].key, all[i].value));
    for (const struct sc_json_tree *p = m->properties->first; p; p = p->next) {
        if (!sc_str_starts(p->key, SC_STR(BLOOM_FILTER)) || !p->text.p)
            continue;
        const char *key = sc_arena_printf(t->a, "parquet.bloom.filter.enabled#" SC_STR_FMT,
                                          SC_STR_ARG(sc_str_sub(p->key, strlen(BLOOM_FILTER), p->key.n)));
        SC_TRY_ALLOC(key);
        SC_TRY(sc_options_append(t->a, options, n_options, sc_str_c(key), p->text));
    }
    return NULL;
}

/* Tasks end a file by its rows, not its bytes. */
static struct sc_error *limit_rows(const struct sc_iceberg_transaction *t, struct sc_output *to) {
    const struct sc_json_tree *totals = t->base ? t->base->summary : NULL;
    const int64_t rows = sc_json_get_integer(totals, "total-records", 0),
                  bytes = sc_json_get_integer(totals, "total-files-size", 0);
    const struct sc_str given = setting_of(t, "target-file-size-bytes", NULL, "write.target-file-size-bytes", NULL);
    const double row_bytes = rows >= SAMPLE_ROWS && bytes > 0
                                 ? (double)bytes / (double)rows
                                 : (double)ASSUMED_FIELD_BYTES * t->table.metadata.schema->by_id.n;
    int64_t target = TARGET_BYTES;
    if (given.p && (!sc_parse_i64(given, false, &target) || target < 1))
        return SC_ICEBERG_ERR(&t->table, "write to", "the target file size must be a positive integer");
    const char *most = sc_arena_printf(t->a, "%.0f", fmin(fmax((double)target / row_bytes, 1), INT32_MAX));
    SC_TRY_ALLOC(most);
    return sc_options_append(t->a, &to->options, &to->n_options, SC_STR("maxRecordsPerFile"), sc_str_c(most));
}

static struct sc_error *add_entry(const struct job *job, const struct sc_commit_file *staged, struct sc_str name) {
    struct sc_iceberg_transaction *t = job->t;
    struct sc_iceberg_entry *e = SC_NEW(t->a, struct sc_iceberg_entry);
    struct sc_iceberg_path path;
    SC_TRY(sc_iceberg_place(t, "data", name, &path));
    if (!e || !sc_vec_push(t->a, &t->added, e) || !sc_vec_push(t->a, &t->written, path.resolved))
        return sc_error_no_memory();
    *e = sc_iceberg_new_entry();
    e->file = (struct sc_data_file){path.resolved, staged->bytes, .rows = (int64_t)staged->rows};
    e->content = SC_ICEBERG_DATA;
    e->path = path.written;
    e->format = SC_STR("PARQUET");
    e->spec_id = job->layout.spec->id;
    e->sort_order_id = job->keys.n > job->n_partition && !job->layout.order
                           ? sc_json_get_integer(t->table.metadata.sort_order, "order-id", 0)
                           : 0;
    SC_TRY(sc_iceberg_parse_partition(t->a, job->layout.spec, staged->partition, &e->partition));
    return sc_iceberg_take_metrics(&t->table, staged->statistics, e);
}

static struct sc_error *publish(struct sc_publisher *publisher, struct sc_run *x, struct sc_commit *c,
                                const char *suffix) {
    (void)x;
    if (!c->files.n)
        return NULL;
    c->omits_success = c->journal.omits_stamp = true;
    SC_TRY(sc_commit_plan(c, suffix));
    for (size_t i = 0; i < c->files.n; i++)
        SC_TRY(add_entry((struct job *)publisher, &c->files.v[i], c->journal.moves.v[i].to));
    return sc_commit_apply(c);
}

static struct sc_error *make_output(struct job *job, uint32_t n_columns, struct sc_output *ret) {
    struct sc_iceberg_transaction *t = job->t;
    struct sc_table *directory = SC_NEW(t->a, struct sc_table);
    const struct sc_iceberg_version *v = &t->table.version;
    struct sc_column_mapping mapping;
    struct sc_iceberg_path data;
    SC_TRY_ALLOC(directory);
    SC_TRY(sc_iceberg_place(t, "data", SC_STR(""), &data));
    *directory = (struct sc_table){.external = true, .format = SC_STR("parquet"), .path = data.resolved};
    for (const struct sc_option *o = v->options; o && o < v->options + v->n_options; o++)
        if (sc_is_file_system_key(o->key))
            SC_TRY(sc_options_append(t->a, &directory->options, &directory->n_options, o->key, o->value));
    SC_TRY(sc_run_output(t->table.x, directory, ret));
    SC_TRY(map_columns(t, n_columns, &mapping));
    ret->n_partition = (uint32_t)job->n_partition;
    ret->publisher = &job->publisher;
    if (t->change->kind != SC_CHANGE_MAINTAIN) /* compaction has cut its files already */
        SC_TRY(limit_rows(t, ret));
    return sc_iceberg_parquet_options(t, &mapping, &ret->options, &ret->n_options, &ret->hints);
}

/* ---- the write ---- */

struct sc_error *sc_iceberg_write_rows(struct sc_iceberg_transaction *t, const struct sc_logical *plan,
                                       struct sc_iceberg_layout layout) {
    const struct sc_iceberg_field *lacking = t->table.metadata.schema->unsupported;
    const struct sc_str format = setting_of(t, "write-format", NULL, "write.format.default", "parquet");
    struct job job = {{publish, .may_forgo_leases = true, .has_log = true}, t, layout};
    struct sc_row_checks checks = {t->table.x};
    struct sc_output output;
    if (lacking)
        return SC_ICEBERG_LACKS(&t->table, SC_F("the type %s of %s", lacking->type_name.p, lacking->name.p));
    SC_TRY(sc_table_change_check_protections(t->change, SC_STR("parquet"), t->table.metadata.properties));
    SC_TRY(sc_table_change_check_protections(t->change, format, t->table.metadata.properties));
    SC_TRY(sc_protections_check_conf(sc_protection_scope_of_format(format), &t->table.x->s->conf));
    if (!sc_format_has(format, SC_FORMAT_TABLE_DATA))
        sc_warn(t->table.x->reader.warner,
                "The new files of %s are Parquet, not " SC_STR_FMT ": sparkc writes no other format to Iceberg tables.",
                t->table.name, SC_STR_ARG(format));
    if (sc_iceberg_is_on(&t->table.metadata, "write.object-storage.enabled", false))
        sc_warn(t->table.x->reader.warner,
                "The property write.object-storage.enabled of %s is ignored: the paths of new files have no hash.",
                t->table.name);
    job.layout.spec = layout.spec ? layout.spec : t->table.metadata.spec;
    SC_TRY(list_keys(&job));
    SC_TRY(make_output(&job, plan->n_out, &output));
    SC_TRY(sc_row_checks_add_required(&checks, t->table.metadata.schema->columns));
    SC_TRY(sc_row_checks_apply(&checks, &plan));
    SC_TRY(distribute(&job, &plan));
    SC_TRY(add_directories(&job, &plan));
    return sc_row_checks_explain(&checks, t->table.name, sc_run_write(t->table.x, plan, &output));
}

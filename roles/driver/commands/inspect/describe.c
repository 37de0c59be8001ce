/* DESCRIBE and SHOW CREATE TABLE. */
#include <time.h>

#include "base/names/name.h"
#include "roles/common/plan/table_formats.h"
#include "roles/common/storage/storage.h"
#include "roles/driver/catalog/external/external.h"
#include "roles/driver/commands/shared.h"
#include "roles/common/column/collation.h"
#include "roles/driver/compiler/logical.h"
#include "roles/driver/session/analyze.h"

static const char *const table_info[] = {"col_name", "data_type", "~comment", NULL};
static const char *const name_info[] = {"info_name", "info_value", NULL};

/* ---- text ---- */

static void put(struct sc_buf *b, const char *s) { sc_put_bytes(b, s, strlen(s)); }

static void put_quoted(struct sc_buf *b, struct sc_str s) {
    put(b, "'");
    for (size_t i = 0; i < s.n; i++) {
        if (s.p[i] == '\'' || s.p[i] == '\\') put(b, "\\");
        sc_put_u8(b, (uint8_t)s.p[i]);
    }
    put(b, "'");
}

static struct sc_error *take(struct sc_run *x, struct sc_buf *b, struct sc_str *ret) {
    return sc_buf_finish(b, x->a, ret);
}

/* ---- DESCRIBE table ---- */

static struct sc_error *column_rows(struct sc_run *x, const struct sc_table_column *v, uint32_t n) {
    for (uint32_t i = 0; i < n; i++) {
        const char *type = sc_type_name(x->a, v[i].type);
        SC_TRY_ALLOC(type);
        SC_TRY(sc_run_row(x, (struct sc_str[]){v[i].name, sc_str_c(type), v[i].comment.n ? v[i].comment : (struct sc_str){0}}));
    }
    return NULL;
}

static struct sc_error *detail(struct sc_run *x, const char *key, struct sc_str value) {
    return sc_run_row(x, (struct sc_str[]){sc_str_c(key), value, SC_STR("")});
}

/* as_said: in the order in which they were given, as Spark shows options of files; properties are sorted. */
static struct sc_error *options_detail(struct sc_run *x, const char *key, const struct sc_option *v, uint32_t n, bool as_said) {
    struct sc_option *sorted;
    struct sc_buf b = {0};
    struct sc_str text;
    if (!n) return NULL;
    SC_TRY(sc_run_sorted(x, v, n, &sorted));
    const struct sc_option *o = as_said ? v : sorted;
    put(&b, "[");
    for (uint32_t i = 0; i < n; i++) {
        struct sc_str value = sc_run_redact_option(x, o[i].key, o[i].value);
        put(&b, i ? ", " : "");
        sc_put_bytes(&b, o[i].key.p, o[i].key.n);
        put(&b, "=");
        sc_put_bytes(&b, value.p, value.n);
    }
    put(&b, "]");
    SC_TRY(take(x, &b, &text));
    return detail(x, key, text);
}

const char *sc_run_view_mode(const struct sc_table *t) {
    static const char *const names[] = {"BINDING", "BINDING", "COMPENSATION", "TYPE EVOLUTION", "EVOLUTION"};
    return names[t->temporary ? 0 : t->view.mode];
}

static struct sc_error *view_details(struct sc_run *x, const struct sc_table *t) {
    struct sc_buf b = {0};
    struct sc_str names;
    const struct sc_table_column *columns = t->columns;
    uint32_t n = t->n_columns;
    if (t->view.mode == SC_VIEW_EVOLUTION) SC_TRY(sc_run_table_columns(x, t, &columns, &n));
    for (uint32_t i = 0; i < n; i++) {
        put(&b, i ? ", `" : "[`");
        sc_put_bytes(&b, columns[i].source.p, columns[i].source.n);
        put(&b, "`");
    }
    put(&b, n ? "]" : "[]");
    SC_TRY(take(x, &b, &names));
    struct sc_str path = t->view.schema, schema;
    sc_path_next(&path, &schema);
    struct sc_str catalog;
    SC_TRY(sc_schema_show(x->a, schema, &catalog, &schema));
    char *where = sc_arena_printf(x->a, SC_STR_FMT "%s" SC_STR_FMT, SC_STR_ARG(catalog), schema.n ? "." : "", SC_STR_ARG(schema));
    SC_TRY_ALLOC(where);
    SC_TRY(detail(x, "View Text", t->view.text));
    SC_TRY(detail(x, "View Original Text", t->view.text));
    if (sc_conf_bool(&x->s->conf, SC_K_VIEW_BINDING)) SC_TRY(detail(x, "View Schema Mode", sc_str_c(sc_run_view_mode(t))));
    SC_TRY(detail(x, "View Catalog and Namespace", sc_str_c(where)));
    return detail(x, "View Query Output Columns", names);
}

static struct sc_error *created(struct sc_run *x, const struct sc_table *t) {
    char text[64];
    time_t s = (time_t)(t->created_us / 1000000);
    struct tm tm;
    if (!gmtime_r(&s, &tm) || !strftime(text, sizeof text, "%a %b %d %H:%M:%S UTC %Y", &tm)) text[0] = 0;
    return detail(x, "Created Time", sc_str_c(text));
}

/* [`a`, `b`] */
static struct sc_error *names_detail(struct sc_run *x, const char *key, const struct sc_str *v, uint32_t n) {
    const char *text = "[";
    for (uint32_t i = 0; i < n && text; i++) text = sc_arena_printf(x->a, "%s%s`" SC_STR_FMT "`", text, i ? ", " : "", SC_STR_ARG(v[i]));
    SC_TRY_ALLOC(text);
    return detail(x, key, sc_str_c(SC_F("%s]", text)));
}

static struct sc_error *bucket_details(struct sc_run *x, const struct sc_bucketing *b) {
    SC_TRY(detail(x, "Num Buckets", sc_str_c(SC_F("%u", b->n))));
    SC_TRY(names_detail(x, "Bucket Columns", b->columns, b->n_columns));
    return names_detail(x, "Sort Columns", b->sort, b->n_sort);
}

struct sc_str sc_run_table_type(const struct sc_table *t) {
    if (t->view.metric_text.n) return SC_STR("METRIC_VIEW");
    return t->is_view || t->temporary ? SC_STR("VIEW") : t->external ? SC_STR("EXTERNAL") : SC_STR("MANAGED");
}

static struct sc_error *joined_name(struct sc_run *x, const struct sc_table *t, struct sc_str *ret) {
    struct sc_name_parts name;
    SC_TRY(sc_table_name_parts(x->a, t, &name));
    *ret = sc_name_join(x->a, name, false);
    return ret->p ? NULL : sc_error_no_memory();
}

/* Spark's form for a table of a catalog plugin. */
static struct sc_error *named_details(struct sc_run *x, const struct sc_table *t) {
    struct sc_str name, path;
    SC_TRY(joined_name(x, t, &name));
    SC_TRY(sc_run_location(x, t->path, &path));
    SC_TRY(detail(x, "Name", name));
    SC_TRY(detail(x, "Type", sc_run_table_type(t)));
    if (t->comment.n) SC_TRY(detail(x, "Comment", t->comment));
    if (t->is_view) SC_TRY(detail(x, "View Text", t->view.text));
    if (!t->is_view && path.n) SC_TRY(detail(x, "Location", path));
    if (!t->is_view) SC_TRY(detail(x, "Provider", t->format));
    return options_detail(x, "Table Properties", t->properties, t->n_properties, false);
}

static struct sc_error *details(struct sc_run *x, const struct sc_table *t) {
    struct sc_str path;
    SC_TRY(detail(x, "", SC_STR("")));
    SC_TRY(detail(x, "# Detailed Table Information", SC_STR("")));
    if (!sc_table_catalog_has(t, SC_CATALOG_V1_OUTPUT)) return named_details(x, t);
    SC_TRY(detail(x, "Catalog", SC_STR(SC_CATALOG_NAME)));
    SC_TRY(detail(x, "Database", t->schema));
    SC_TRY(detail(x, "Table", t->name));
    struct sc_provenance provenance;
    SC_TRY(sc_run_provenance(x, t, &provenance));
    if (provenance.owner.n) SC_TRY(detail(x, "Owner", provenance.owner));
    if (t->created_us) SC_TRY(created(x, t)); /* not of a table that is named by its path */
    SC_TRY(detail(x, "Last Access", SC_STR("UNKNOWN")));
    SC_TRY(detail(x, "Created By", provenance.creator));
    SC_TRY(detail(x, "Type", sc_run_table_type(t)));
    if (t->dataframe.resolved || (t->temporary && !t->is_view)) return detail(x, "View Schema Mode", sc_str_c(sc_run_view_mode(t))); /* a view without text: Spark tells no more */
    if (!t->is_view) SC_TRY(detail(x, "Provider", t->hive ? SC_STR("hive") : t->format));
    if (t->buckets.n) SC_TRY(bucket_details(x, &t->buckets));
    if (t->comment.n) SC_TRY(detail(x, "Comment", t->comment));
    if (t->collation) SC_TRY(detail(x, "Collation", sc_str_c(sc_collation_name(x->a, t->collation))));
    if (t->view.metric_text.n) SC_TRY(detail(x, "View Text", t->view.metric_text));
    if (t->view.metric_text.n) SC_TRY(detail(x, "Language", SC_STR("YAML")));
    SC_TRY(options_detail(x, "Table Properties", t->properties, t->n_properties, false));
    if (t->view.metric_text.n) return NULL;
    if (t->is_view) return view_details(x, t);
    if (t->statistics.analyzed) SC_TRY(detail(x, "Statistics", sc_str_c(SC_F("%" PRIu64 " bytes, %" PRIu64 " rows", t->statistics.n_bytes, t->statistics.n_rows))));
    SC_TRY(sc_run_location(x, t->path, &path));
    SC_TRY(detail(x, "Location", path));
    SC_TRY(options_detail(x, "Storage Properties", t->options, t->n_options, true));
    return t->n_partition ? detail(x, "Partition Provider", SC_STR("Catalog")) : NULL;
}

/* ---- a partition ---- */

/* What is known since CREATE TABLE … AS SELECT; nothing of partitions that were written later. */
struct sc_error *sc_run_partition_parameters(struct sc_run *x, const struct sc_table *t, const struct sc_part *part, const struct sc_option **ret, uint32_t *ret_n) {
    struct sc_option *v = SC_NEW_N(x->a, struct sc_option, 3);
    struct sc_file_info *files;
    size_t n = 0;
    uint64_t bytes = 0;
    *ret = v;
    *ret_n = 0;
    if (!v) return sc_error_no_memory();
    if (!t->statistics.parts_counted) return NULL;
    SC_TRY(sc_partition_files(x->a, x->reader.storage, part->directory, &files, &n));
    for (size_t i = 0; i < n; i++) bytes += files[i].size;
    v[0] = (struct sc_option){SC_STR("numFiles"), sc_str_c(sc_arena_printf(x->a, "%zu", n))};
    v[1] = (struct sc_option){SC_STR("totalSize"), sc_str_c(sc_arena_printf(x->a, "%" PRIu64, bytes))};
    v[2] = (struct sc_option){SC_STR("transient_lastDdlTime"), sc_str_c(sc_arena_printf(x->a, "%" PRId64, t->created_us / 1000000))};
    *ret_n = 3;
    return v[0].value.p && v[1].value.p && v[2].value.p ? NULL : sc_error_no_memory();
}

static struct sc_error *partition_details(struct sc_run *x, const struct sc_table *t, const struct sc_part *part) {
    const struct sc_table_column *columns = t->columns + t->n_columns - t->n_partition;
    const char *values = "[";
    const struct sc_option *parameters;
    uint32_t n_parameters;
    struct sc_str path;
    for (uint32_t i = 0; i < t->n_partition && values; i++) {
        struct sc_str v = part->values[i].p ? part->values[i] : SC_STR("null");
        values = sc_arena_printf(x->a, "%s%s" SC_STR_FMT "=" SC_STR_FMT, values, i ? ", " : "", SC_STR_ARG(columns[i].name), SC_STR_ARG(v));
    }
    if (!values) return sc_error_no_memory();
    SC_TRY(detail(x, "", SC_STR("")));
    SC_TRY(detail(x, "# Detailed Partition Information", SC_STR("")));
    SC_TRY(detail(x, "Database", t->schema));
    SC_TRY(detail(x, "Table", t->name));
    SC_TRY(detail(x, "Partition Values", sc_str_c(SC_F("%s]", values))));
    SC_TRY(sc_run_location(x, part->directory, &path));
    SC_TRY(detail(x, "Location", path));
    SC_TRY(options_detail(x, "Storage Properties", t->options, t->n_options, true));
    SC_TRY(sc_run_partition_parameters(x, t, part, &parameters, &n_parameters));
    SC_TRY(options_detail(x, "Partition Parameters", parameters, n_parameters, false));
    struct sc_provenance provenance;
    SC_TRY(sc_run_provenance(x, t, &provenance));
    if (!provenance.dates_partitions) SC_TRY(created(x, t));
    SC_TRY(detail(x, "Last Access", SC_STR("UNKNOWN")));
    struct sc_str statistics = part->statistics;
    if (statistics.n) SC_TRY(detail(x, "Partition Statistics", statistics));
    SC_TRY(detail(x, "", SC_STR("")));
    SC_TRY(detail(x, "# Storage Information", SC_STR("")));
    if (t->buckets.n) SC_TRY(bucket_details(x, &t->buckets));
    SC_TRY(sc_run_location(x, t->path, &path));
    SC_TRY(detail(x, "Location", path));
    return options_detail(x, "Storage Properties", t->options, t->n_options, true);
}

/* The one partition that PARTITION (…) names: a value for each column. */
static struct sc_error *find_partition(struct sc_run *x, const struct sc_ast_partition *v, uint32_t n, struct sc_error_place at, const struct sc_table *t, struct sc_part **ret) {
    const char *said = "", *names = "";
    uint32_t n_found;
    for (uint32_t i = 0; i < n && said; i++) {
        if (!v[i].value) return sc_error_at(SC_ERR(PARTITION_VALUE, {"partKey", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(v[i].name))}), at);
        said = sc_arena_printf(x->a, "%s%s" SC_STR_FMT, said, i ? ", " : "", SC_STR_ARG(v[i].name));
    }
    for (uint32_t i = t->n_columns - t->n_partition; i < t->n_columns && names; i++)
        names = sc_arena_printf(x->a, "%s%s" SC_STR_FMT, names, *names ? ", " : "", SC_STR_ARG(t->columns[i].name));
    if (!said || !names) return sc_error_no_memory();
    for (uint32_t i = 0; i < n; i++) {
        uint32_t k = t->n_columns - t->n_partition;
        while (k < t->n_columns && !sc_name_lower_eq(t->columns[k].name, v[i].name)) k++;
        if (k == t->n_columns) return sc_run_partition_error(x, SC_E_PARTITIONS_NOT_FOUND, t, v, n);
    }
    if (n != t->n_partition) return SC_ERR(PARTITION_SPEC, {"specKeys", said}, {"partitionColumnNames", names}, {"tableName", sc_table_name(x->a, t)});
    SC_TRY(sc_run_partitions(x, t, v, n, ret, &n_found));
    return n_found ? NULL : sc_run_partition_error(x, SC_E_PARTITIONS_NOT_FOUND, t, v, n);
}

static struct sc_error *fact(struct sc_run *x, const char *key, bool known, struct sc_str value) {
    return sc_run_row(x, (struct sc_str[]){sc_str_c(key), known && value.p ? value : SC_STR("NULL")});
}

static struct sc_error *column_facts(struct sc_run *x, const struct sc_table_column *c) {
    const struct sc_column_facts *f = &c->facts;
    SC_TRY(fact(x, "min", f->known, f->min));
    SC_TRY(fact(x, "max", f->known, f->max));
    SC_TRY(fact(x, "num_nulls", f->known, sc_str_c(SC_F("%" PRIu64, f->nulls))));
    SC_TRY(fact(x, "distinct_count", f->known, sc_str_c(SC_F("%" PRIu64, f->distinct))));
    SC_TRY(fact(x, "avg_col_len", f->known, sc_str_c(SC_F("%" PRIu64, f->average_length))));
    SC_TRY(fact(x, "max_col_len", f->known, sc_str_c(SC_F("%" PRIu64, f->longest))));
    struct sc_str lines = f->histogram, line;
    if (!sc_path_next(&lines, &line)) return fact(x, "histogram", false, (struct sc_str){0});
    SC_TRY(fact(x, "histogram", true, line));
    for (uint32_t i = 0; sc_path_next(&lines, &line); i++) SC_TRY(fact(x, SC_F("bin_%u", i), true, line));
    return NULL;
}

/* DESCRIBE t c, where c may say t, or its schema and t, again. */
static struct sc_error *describe_column(struct sc_run *x, const struct sc_ast_statement *s, const struct sc_table *t, const struct sc_table_column *v, uint32_t n) {
    const struct sc_ast_name *name = &s->describe.column;
    bool exact = sc_conf_bool(&x->s->conf, SC_K_CASE_SENSITIVE);
    uint32_t own = name->n > 1 && sc_name_lower_eq(name->parts[0], t->name) ? 1 : name->n > 2 && sc_name_lower_eq(name->parts[0], t->schema) && sc_name_lower_eq(name->parts[1], t->name) ? 2 : 0;
    for (uint32_t i = 0; name->n == own + 1 && i < n; i++) {
        if (exact ? !sc_str_eq(v[i].name, name->parts[own]) : !sc_names_match(SC_NAMES(v, n, name), i, name->parts[own])) continue;
        const char *type = sc_type_name(x->a, v[i].type);
        SC_TRY_ALLOC(type);
        SC_TRY(sc_run_columns(x, name_info));
        x->r->style = SC_RESULT_ROWS;
        SC_TRY(fact(x, "col_name", true, name->parts[own]));
        SC_TRY(fact(x, "data_type", true, sc_str_c(type)));
        SC_TRY(fact(x, "comment", v[i].comment.n > 0, v[i].comment));
        if (s->describe.extended) SC_TRY(column_facts(x, &v[i]));
        return s->describe.extended && v[i].default_sql.p ? fact(x, "default", true, v[i].default_sql) : NULL;
    }
    return SC_ERR(DESCRIBED_COLUMN, {"colName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(sc_ast_text(s, name->at)))}, {"caseSensitiveConfig", "\"spark.sql.caseSensitive\""});
}

static struct sc_error *default_rows(struct sc_run *x, const struct sc_table_column *v, uint32_t n) {
    bool any = false;
    for (uint32_t i = 0; i < n; i++) {
        if (!v[i].default_sql.p) continue;
        if (!any) SC_TRY(detail(x, "", SC_STR("")));
        if (!any) SC_TRY(detail(x, "# Column Default Values", SC_STR("")));
        any = true;
        struct sc_table_column c = v[i];
        c.comment = c.default_sql;
        SC_TRY(column_rows(x, &c, 1));
    }
    return NULL;
}

static struct sc_error *describe_table(struct sc_run *x, const struct sc_ast_statement *s) {
    const struct sc_table *t;
    const struct sc_table_column *v;
    uint32_t n;
    if (s->describe.as_json && !s->describe.extended) return SC_ERR(JSON_NOT_EXTENDED, {"tableName", SC_F(SC_STR_FMT, SC_STR_ARG(sc_ast_text(s, s->describe.name.at)))});
    if (s->describe.as_json && s->describe.column.n) return SC_ERR(JSON_OF_COLUMN, {0});
    SC_TRY(sc_run_find_described(x, &s->describe.name, &t));
    SC_TRY(sc_run_table_columns(x, t, &v, &n));
    if (s->describe.column.n && s->describe.n_partition) return SC_ERR(PARTITION_OF_COLUMN, {0});
    if (s->describe.column.n) return describe_column(x, s, t, v, n);
    if (s->describe.n_partition && (t->is_view || t->temporary))
        return SC_ERR(PARTITION_OF_VIEW, {"statement", "DESC PARTITION"}, {"objectType", t->temporary ? "TEMPORARY VIEW" : "VIEW"},
                      {"objectName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(t->name))});
    struct sc_part *part = NULL;
    if (s->describe.n_partition && (t->partition_names.n || !sc_table_catalog_has(t, SC_CATALOG_PARTITIONS))) return SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(x->a, t)}, {"operation", "DESC PARTITION"});
    if (s->describe.n_partition && !t->n_partition) return SC_ERR(PARTITIONS_UNKNOWN, {"action", "DESC PARTITION"}, {"tableName", sc_table_name(x->a, t)});
    if (s->describe.as_json && !sc_table_catalog_has(t, SC_CATALOG_V1_OUTPUT)) return SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(x->a, t)}, {"operation", "DESCRIBE AS JSON"});
    if (s->describe.as_json) {
        if (s->describe.n_partition) SC_TRY(find_partition(x, s->describe.partition, s->describe.n_partition, s->at, t, &part));
        return sc_run_describe_json(x, t, v, n, part);
    }
    SC_TRY(sc_run_columns(x, table_info));
    SC_TRY(column_rows(x, v, n));
    bool has_transforms = false;
    for (uint32_t p = 0; p < t->partition_names.n; p++) has_transforms |= !sc_is_partition_column(t, t->partition_names.v[p]);
    if (has_transforms) {
        SC_TRY(sc_run_describe_transforms(x, t));
    } else if (t->n_partition || t->partition_names.n) {
        SC_TRY(detail(x, "# Partition Information", SC_STR("")));
        SC_TRY(sc_run_row(x, (struct sc_str[]){SC_STR("# col_name"), SC_STR("data_type"), SC_STR("comment")}));
        SC_TRY(column_rows(x, v + n - t->n_partition, t->n_partition));
        for (uint32_t p = 0; p < t->partition_names.n; p++)
            for (uint32_t i = 0; i < n; i++)
                if (sc_str_eq(v[i].name, t->partition_names.v[p])) SC_TRY(column_rows(x, &v[i], 1));
    }
    SC_TRY(sc_run_cluster_rows(x, t));
    if (s->describe.n_partition) {
        SC_TRY(find_partition(x, s->describe.partition, s->describe.n_partition, s->at, t, &part));
        return s->describe.extended ? partition_details(x, t, part) : NULL;
    }
    if (s->describe.extended && !t->temporary) SC_TRY(details(x, t)); /* temporary views have no further details */
    return default_rows(x, v, n);
}

/* ---- the others ---- */

static struct sc_error *describe_query(struct sc_run *x, const struct sc_ast_query *q) {
    const struct sc_logical *plan;
    SC_TRY(sc_run_columns(x, table_info));
    SC_TRY(sc_run_analyze(x, q, &plan));
    for (uint32_t i = 0; i < plan->n_out; i++) {
        const struct sc_table_column c = {plan->out[i].name, plan->out[i].type, true, sc_run_comment(plan, i)};
        SC_TRY(column_rows(x, &c, 1));
    }
    return NULL;
}

static struct sc_error *describe_schema(struct sc_run *x, const struct sc_ast_statement *s) {
    struct sc_schema_info info;
    struct sc_namespace ns;
    SC_TRY(sc_run_find_namespace(x, &s->describe.name, &ns));
    const bool is_v1 = sc_namespace_has(&ns, SC_CATALOG_V1_OUTPUT);
    static const char *const old_names[] = {"database_description_item", "database_description_value", NULL};
    SC_TRY(sc_run_columns(x, sc_run_setting(x, "spark.sql.legacy.keepCommandOutputSchema", false) ? old_names : name_info));
    SC_TRY(ns.catalog->ops->describe_namespace(x, &ns, &info));
    SC_TRY(sc_run_row(x, (struct sc_str[]){SC_STR("Catalog Name"), sc_namespace_catalog(&ns)}));
    SC_TRY(sc_run_row(x, (struct sc_str[]){SC_STR("Namespace Name"), info.name}));
    if (is_v1 || info.comment.n) SC_TRY(sc_run_row(x, (struct sc_str[]){SC_STR("Comment"), info.comment.p ? info.comment : SC_STR("")}));
    struct sc_str where;
    if (info.collation) SC_TRY(sc_run_row(x, (struct sc_str[]){SC_STR("Collation"), sc_str_c(sc_collation_name(x->a, info.collation))}));
    if (is_v1 || info.location.n) {
        SC_TRY(sc_run_location(x, info.location, &where));
        SC_TRY(sc_run_row(x, (struct sc_str[]){SC_STR("Location"), where}));
    }
    struct sc_provenance provenance;
    if (is_v1) SC_TRY(ns.catalog->ops->provenance(x, &ns, NULL, &provenance));
    if (is_v1) SC_TRY(sc_run_row(x, (struct sc_str[]){SC_STR("Owner"), provenance.owner}));
    if (!s->describe.extended) return NULL;
    struct sc_buf b = {0};
    struct sc_str text;
    SC_TRY(sc_run_sorted(x, info.properties, info.n_properties, &info.properties));
    put(&b, info.n_properties ? "(" : "");
    for (uint32_t i = 0; i < info.n_properties; i++) {
        struct sc_str value = sc_run_redact_option(x, info.properties[i].key, info.properties[i].value);
        sc_put_fmt(&b, "%s(" SC_STR_FMT "," SC_STR_FMT ")", i ? ", " : "", SC_STR_ARG(info.properties[i].key), SC_STR_ARG(value));
    }
    put(&b, info.n_properties ? ")" : "");
    SC_TRY(take(x, &b, &text));
    return sc_run_row(x, (struct sc_str[]){SC_STR("Properties"), text});
}

struct sc_error *sc_run_describe(struct sc_run *x, const struct sc_ast_statement *s) {
    bool is_done = false, is_v1;
    if (s->describe.aspect) SC_TRY(sc_run_describe_aspect(x, s, &is_done));
    if (is_done) return NULL;
    switch (s->describe.what) {
    case SC_O_SCHEMA: return describe_schema(x, s);
    case SC_O_FUNCTION: return sc_run_describe_function(x, s);
    case SC_O_PROCEDURE:
        SC_TRY(sc_run_catalog_has(x, &s->describe.name, SC_CATALOG_V1_OUTPUT, &is_v1));
        if (!is_v1) return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "DESCRIBE PROCEDURE in a named catalog"});
        if (s->describe.name.n > 1 && sc_str_ieqc(s->describe.name.parts[0], SC_CATALOG_NAME)) return SC_ERR(NO_PROCEDURES, {"plugin", SC_CATALOG_NAME});
        return sc_error_at(SC_ERR(ROUTINE_NOT_FOUND, {"routineName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(sc_ast_text(s, s->describe.name.at)))},
                                  {"searchPath", SC_F("[`%s`.`" SC_STR_FMT "`]", SC_CATALOG_NAME, SC_STR_ARG(x->scope.schema))}), s->describe.name.at);
    default: x->r->style = SC_RESULT_PADDED; return s->describe.what == SC_O_QUERY ? describe_query(x, s->describe.query) : describe_table(x, s);
    }
}

/* ---- SHOW TABLE EXTENDED ---- */

/* The schema as a tree, the way printSchema draws it. */
static void put_tree(struct sc_buf *b, const struct sc_type *t, struct sc_str name, bool nullable, const char *word, unsigned depth) {
    static const char *const names[] = {[SC_T_BYTE] = "byte", [SC_T_SHORT] = "short", [SC_T_INT] = "integer", [SC_T_LONG] = "long"};
    struct sc_arena a = {0};
    const char *type = t->id >= SC_T_BYTE && t->id <= SC_T_LONG ? names[t->id] : t->id == SC_T_ARRAY ? "array" : t->id == SC_T_MAP ? "map" : t->id == SC_T_STRUCT ? "struct" : sc_type_name(&a, t);
    for (unsigned i = 0; i < depth; i++) put(b, " |   ");
    sc_put_fmt(b, " |-- " SC_STR_FMT ": %s (%s = %s)\n", SC_STR_ARG(name), type ? type : "", word, nullable ? "true" : "false");
    sc_arena_free(&a);
    for (uint32_t i = 0; i < t->n_fields && depth < 64; i++) {
        struct sc_str field = t->id == SC_T_ARRAY ? SC_STR("element") : t->id == SC_T_MAP ? i ? SC_STR("value") : SC_STR("key") : t->fields[i].name;
        put_tree(b, t->fields[i].type, field, t->fields[i].nullable, t->id == SC_T_ARRAY ? "containsNull" : t->id == SC_T_MAP && i ? "valueContainsNull" : "nullable", depth + 1);
    }
}

/* Rows that DESCRIBE would answer, from the third on up to a blank one, as lines "key: value"; they are taken back from the result. */
static void rows_as_lines(struct sc_run *x, size_t from, struct sc_buf *b, const char *const *without) {
    for (size_t i = from + 6; i < x->r->cells.n && x->r->cells.v[i].n; i += 3) {
        struct sc_str key = x->r->cells.v[i], value = x->r->cells.v[i + 1];
        bool out = false;
        for (const char *const *w = without; *w && !out; w++) out = sc_str_eqc(key, *w);
        if (!out) sc_put_fmt(b, SC_STR_FMT ": " SC_STR_FMT "\n", SC_STR_ARG(key), SC_STR_ARG(value));
    }
    x->r->cells.n = from;
}

struct sc_error *sc_run_partition_information(struct sc_run *x, const struct sc_ast_statement *s, const struct sc_table *t, struct sc_str *ret) {
    const uint32_t columns = x->r->schema.n;
    size_t from = x->r->cells.n;
    struct sc_buf b = {0};
    struct sc_part *part;
    if (!t->n_partition) return SC_ERR(PARTITIONS_UNKNOWN, {"action", "SHOW TABLE EXTENDED"}, {"tableName", sc_table_name(x->a, t)});
    SC_TRY(find_partition(x, s->show.partition, s->show.n_partition, s->at, t, &part));
    x->r->schema.n = 3;
    struct sc_error *e = partition_details(x, t, part);
    x->r->schema.n = columns;
    SC_TRY(e);
    rows_as_lines(x, from, &b, (const char *const[]){"Database", "Table", NULL});
    put(&b, "\n");
    return take(x, &b, ret);
}

/* Spark's form for a table of a catalog plugin. t has what is known of it, which may be little more than its name. */
static struct sc_error *named_information(struct sc_run *x, const struct sc_table *t, struct sc_str *ret) {
    struct sc_buf b = {0};
    struct sc_option *o;
    struct sc_str path;
    SC_TRY(sc_run_location(x, t->path, &path));
    SC_TRY(sc_run_sorted(x, t->properties, t->n_properties, &o));
    const struct sc_option lines[] = {{SC_STR("Catalog"), t->catalog}, {SC_STR("Namespace"), sc_table_namespace(t)}, {SC_STR("Table"), t->name},
                                      {SC_STR("Type"), sc_run_table_type(t)}, {SC_STR("Comment"), t->comment}, {SC_STR("Location"), path},
                                      {SC_STR("Provider"), t->format}};
    for (size_t i = 0; i < SC_COUNTOF(lines); i++)
        if (lines[i].value.n) sc_put_fmt(&b, SC_STR_FMT ": " SC_STR_FMT "\n", SC_STR_ARG(lines[i].key), SC_STR_ARG(lines[i].value));
    for (uint32_t i = 0; i < t->n_properties; i++) {
        const struct sc_str value = sc_run_redact_option(x, o[i].key, o[i].value);
        sc_put_fmt(&b, "%s" SC_STR_FMT "=" SC_STR_FMT "%s", i ? ", " : "Table Properties: [", SC_STR_ARG(o[i].key), SC_STR_ARG(value), i + 1 < t->n_properties ? "" : "]\n");
    }
    if (t->n_columns) put(&b, "Schema: root\n");
    for (uint32_t i = 0; i < t->n_columns; i++) put_tree(&b, t->columns[i].type, t->columns[i].name, t->columns[i].nullable, "nullable", 0);
    put(&b, "\n");
    return take(x, &b, ret);
}

struct sc_error *sc_run_table_information(struct sc_run *x, const struct sc_table *t, struct sc_str *ret) {
    if (!sc_table_catalog_has(t, SC_CATALOG_V1_OUTPUT)) return named_information(x, t, ret);
    const struct sc_table_column *v;
    const uint32_t columns = x->r->schema.n;
    size_t from = x->r->cells.n;
    struct sc_buf b = {0};
    uint32_t n;
    SC_TRY(sc_run_table_columns(x, t, &v, &n));
    x->r->schema.n = 3;
    struct sc_error *e = details(x, t);
    x->r->schema.n = columns;
    SC_TRY(e);
    rows_as_lines(x, from, &b, !t->temporary ? (const char *const[]){NULL} : (const char *const[]){"Catalog", "View Original Text", t->schema.n ? NULL : "Database", NULL});
    if (t->n_partition) put(&b, "Partition Columns: [");
    for (uint32_t i = n - t->n_partition; i < n; i++) sc_put_fmt(&b, "`" SC_STR_FMT "`%s", SC_STR_ARG(v[i].name), i + 1 < n ? ", " : "]\n");
    put(&b, "Schema: root\n");
    for (uint32_t i = 0; i < n; i++) put_tree(&b, v[i].type, v[i].name, v[i].nullable, "nullable", 0);
    put(&b, "\n");
    return take(x, &b, ret);
}

/* ---- SHOW CREATE TABLE ---- */

static struct sc_error *create_options(struct sc_run *x, struct sc_buf *b, const char *word, const struct sc_option *v, uint32_t n) {
    struct sc_option *o;
    if (!n) return NULL;
    SC_TRY(sc_run_sorted(x, v, n, &o));
    put(b, word);
    for (uint32_t i = 0; i < n; i++) {
        put(b, i ? ",\n  " : "\n  ");
        put_quoted(b, o[i].key);
        put(b, " = ");
        put_quoted(b, sc_run_redact_option(x, o[i].key, o[i].value));
    }
    put(b, ")\n");
    return NULL;
}

/* A type as CREATE TABLE has to say it: strings with their collation, whatever the schema's default one is by then. */
static struct sc_error *put_type(struct sc_run *x, struct sc_buf *b, const struct sc_type *t) {
    const char *sql = t->id == SC_T_ARRAY ? "ARRAY<" : t->id == SC_T_MAP ? "MAP<" : t->id == SC_T_STRUCT ? "STRUCT<" : sc_type_sql(x->a, t);
    SC_TRY_ALLOC(sql);
    put(b, sql);
    if (sc_type_is_string(t) && !t->collation) put(b, " COLLATE UTF8_BINARY");
    for (uint32_t i = 0; i < t->n_fields; i++) {
        put(b, i ? ", " : "");
        if (t->id == SC_T_STRUCT) sc_run_put_name(b, t->fields[i].name);
        if (t->id == SC_T_STRUCT) put(b, ": ");
        SC_TRY(put_type(x, b, t->fields[i].type));
        if (t->fields[i].comment.n) put(b, " COMMENT ");
        if (t->fields[i].comment.n) put_quoted(b, t->fields[i].comment);
    }
    if (t->id == SC_T_ARRAY || t->id == SC_T_MAP || t->id == SC_T_STRUCT) put(b, ">");
    return NULL;
}

static struct sc_error *create_columns(struct sc_run *x, struct sc_buf *b, const struct sc_table *t) {
    const struct sc_table_column *v;
    uint32_t n;
    SC_TRY(sc_run_table_columns(x, t, &v, &n));
    for (uint32_t i = 0; i < n; i++) {
        put(b, i ? ",\n  " : " (\n  ");
        sc_run_put_name(b, v[i].name);
        if (!t->is_view) put(b, " ");
        if (!t->is_view) SC_TRY(put_type(x, b, v[i].type));
        if (!v[i].nullable && sc_is_table_format(t->format)) put(b, " NOT NULL");
        if (v[i].default_sql.p) sc_put_fmt(b, " DEFAULT " SC_STR_FMT, SC_STR_ARG(v[i].default_sql));
        if (v[i].comment.n) put(b, " COMMENT ");
        if (v[i].comment.n) put_quoted(b, v[i].comment);
    }
    put(b, n ? ")\n" : "\n");
    return NULL;
}

static void put_names(struct sc_buf *b, const char *word, const struct sc_str *v, uint32_t n) {
    for (uint32_t i = 0; i < n; i++) {
        put(b, i ? ", " : word);
        sc_run_put_name(b, v[i]);
    }
    put(b, n ? ")\n" : "");
}

static void create_spread(struct sc_buf *b, const struct sc_table *t) {
    for (uint32_t i = t->n_columns - t->n_partition; i < t->n_columns; i++) {
        put(b, i > t->n_columns - t->n_partition ? ", " : "PARTITIONED BY (");
        sc_run_put_name(b, t->columns[i].name);
    }
    put(b, t->n_partition ? ")\n" : "");
    for (uint32_t i = 0; i < t->partition_names.n; i++) {
        put(b, i ? ", " : "PARTITIONED BY (");
        if (sc_is_partition_column(t, t->partition_names.v[i])) sc_run_put_name(b, t->partition_names.v[i]);
        else sc_put_bytes(b, t->partition_names.v[i].p, t->partition_names.v[i].n);
    }
    put(b, t->partition_names.n ? ")\n" : "");
    if (sc_run_is_clustered(t)) { /* the property may have been unset since */
        put(b, "PARTITIONED BY (cluster_by(");
        for (uint32_t i = 0; i < t->cluster.n; i++) sc_put_fmt(b, "%s" SC_STR_FMT, i ? ", " : "", SC_STR_ARG(t->cluster.v[i]));
        put(b, "))\n");
    }
    if (!t->buckets.n) return;
    put_names(b, "CLUSTERED BY (", t->buckets.columns, t->buckets.n_columns);
    put_names(b, "SORTED BY (", t->buckets.sort, t->buckets.n_sort);
    sc_put_fmt(b, "INTO %u BUCKETS\n", t->buckets.n);
}

static struct sc_error *create_text(struct sc_run *x, struct sc_buf *b, const struct sc_table *t) {
    struct sc_str path, name;
    SC_TRY(joined_name(x, t, &name));
    if (!sc_table_catalog_has(t, SC_CATALOG_V1_OUTPUT)) sc_put_fmt(b, "CREATE %s " SC_STR_FMT, t->is_view ? "VIEW" : "TABLE", SC_STR_ARG(name));
    else sc_put_fmt(b, "CREATE %s%s" SC_STR_FMT "." SC_STR_FMT, t->is_view ? "VIEW " : "TABLE ", t->is_view ? "" : SC_CATALOG_NAME ".", SC_STR_ARG(t->schema), SC_STR_ARG(t->name));
    SC_TRY(create_columns(x, b, t));
    if (!t->is_view) {
        sc_put_fmt(b, "USING " SC_STR_FMT "\n", SC_STR_ARG(t->format));
        SC_TRY(create_options(x, b, "OPTIONS (", t->options, t->n_options));
        create_spread(b, t);
    }
    if (t->collation) sc_put_fmt(b, "DEFAULT COLLATION %s\n", sc_collation_name(x->a, t->collation));
    if (t->comment.n) put(b, "COMMENT ");
    if (t->comment.n) put_quoted(b, t->comment);
    if (t->comment.n) put(b, "\n");
    SC_TRY(sc_run_location(x, t->path, &path));
    if (t->external && path.n) {
        put(b, "LOCATION ");
        put_quoted(b, path);
        put(b, "\n");
    }
    SC_TRY(create_options(x, b, "TBLPROPERTIES (", t->properties, t->n_properties));
    if (t->is_view && sc_table_catalog_has(t, SC_CATALOG_VIEW_MODES) && sc_conf_bool(&x->s->conf, SC_K_VIEW_BINDING)) sc_put_fmt(b, "WITH SCHEMA %s\n", sc_run_view_mode(t));
    if (t->is_view) sc_put_fmt(b, "AS " SC_STR_FMT "\n", SC_STR_ARG(t->view.text));
    return NULL;
}

struct sc_error *sc_run_show_create(struct sc_run *x, const struct sc_table *t) {
    struct sc_buf b = {0};
    struct sc_str text;
    struct sc_table shown = sc_table_borrow(t);
    SC_TRY(sc_table_remove_vended(x->a, &shown));
    struct sc_error *e = create_text(x, &b, &shown);
    if (e) {
        sc_buf_free(&b);
        return e;
    }
    SC_TRY(take(x, &b, &text));
    text = sc_str_trim(text);
    SC_TRY(sc_run_columns(x, (const char *const[]){"createtab_stmt", NULL}));
    return sc_run_row(x, &text);
}

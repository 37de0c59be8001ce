/* DESCRIBE … AS JSON: one object, whose members stand in the order that Spark gives them. */
#include <time.h>

#include "base/json.h"
#include "roles/common/column/collation.h"
#include "roles/driver/catalog/external/external.h"
#include "roles/driver/commands/shared.h"

/* ---- members ---- */

static void key(struct sc_buf *b, const char *name) { sc_put_fmt(b, "%s\"%s\":", b->n && b->p[b->n - 1] != '{' ? "," : "", name); }

static void text(struct sc_buf *b, const char *name, struct sc_str value) {
    key(b, name);
    sc_put_json(b, value);
}

static void list(struct sc_buf *b, const char *name, const struct sc_str *v, uint32_t n) {
    key(b, name);
    sc_put_u8(b, '[');
    for (uint32_t i = 0; i < n; i++) {
        if (i) sc_put_u8(b, ',');
        sc_put_json(b, v[i]);
    }
    sc_put_u8(b, ']');
}

/* Values of keys that tell of a password are asterisks. Nothing when there are none. */
static struct sc_error *options(struct sc_run *x, struct sc_buf *b, const char *name, const struct sc_option *v, uint32_t n, bool as_said) {
    struct sc_option *sorted;
    if (!n) return NULL;
    SC_TRY(sc_run_sorted(x, v, n, &sorted));
    const struct sc_option *o = as_said ? v : sorted;
    key(b, name);
    for (uint32_t i = 0; i < n; i++) {
        sc_put_u8(b, i ? ',' : '{');
        sc_put_json(b, o[i].key);
        sc_put_u8(b, ':');
        sc_put_json(b, sc_run_redact_option(x, o[i].key, o[i].value));
    }
    sc_put_u8(b, '}');
    return NULL;
}

static struct sc_error *place(struct sc_run *x, struct sc_buf *b, struct sc_str path) {
    struct sc_str where;
    SC_TRY(sc_run_location(x, path, &where));
    text(b, "location", where);
    return NULL;
}

/* ---- types ---- */

static void put_type(struct sc_run *x, struct sc_buf *b, const struct sc_type *t);

static void put_fields(struct sc_run *x, struct sc_buf *b, const struct sc_type *t) {
    key(b, "fields");
    for (uint32_t i = 0; i < t->n_fields; i++) {
        sc_put_fmt(b, "%s{", i ? "," : "[");
        text(b, "name", t->fields[i].name);
        key(b, "type");
        put_type(x, b, t->fields[i].type);
        sc_put_fmt(b, ",\"nullable\":%s", t->fields[i].nullable ? "true" : "false");
        if (t->fields[i].comment.n) text(b, "comment", t->fields[i].comment);
        sc_put_fmt(b, "}");
    }
    sc_put_fmt(b, t->n_fields ? "]" : "[]");
}

static void put_inner(struct sc_run *x, struct sc_buf *b, const char *name, const struct sc_type *t) {
    key(b, name);
    put_type(x, b, t);
}

static void put_interval(struct sc_buf *b, const struct sc_type *t) {
    static const char *const units[][4] = {{"year", "month"}, {"day", "hour", "minute", "second"}};
    const char *const *u = units[t->id == SC_T_INTERVAL_DT];
    sc_put_fmt(b, "interval\",\"start_unit\":\"%s\",\"end_unit\":\"%s\"", u[t->from], u[t->to]);
}

/* Columns are told as their files hold them: char(n) and varchar(n) are strings there. */
static void put_type(struct sc_run *x, struct sc_buf *b, const struct sc_type *t) {
    sc_put_fmt(b, "{\"name\":\"");
    if (sc_type_is_string(t)) sc_put_fmt(b, "string\",\"collation\":\"%s\"", sc_collation_name(x->a, t->collation));
    else if (t->id == SC_T_DECIMAL) sc_put_fmt(b, "decimal\",\"precision\":%u,\"scale\":%u", t->precision, t->scale);
    else if (t->id == SC_T_TIMESTAMP) sc_put_fmt(b, "timestamp_ltz\"");
    else if (t->id == SC_T_INTERVAL_YM || t->id == SC_T_INTERVAL_DT) put_interval(b, t);
    else if (t->id == SC_T_ARRAY) {
        sc_put_fmt(b, "array\"");
        put_inner(x, b, "element_type", t->fields[0].type);
        sc_put_fmt(b, ",\"element_nullable\":%s", t->fields[0].nullable ? "true" : "false");
    } else if (t->id == SC_T_MAP) {
        sc_put_fmt(b, "map\"");
        put_inner(x, b, "key_type", t->fields[0].type);
        put_inner(x, b, "value_type", t->fields[1].type);
        sc_put_fmt(b, ",\"value_nullable\":%s", t->fields[1].nullable ? "true" : "false");
    } else if (t->id == SC_T_STRUCT) {
        sc_put_fmt(b, "struct\"");
        put_fields(x, b, t);
    } else {
        const char *name = sc_type_name(x->a, t);
        sc_put_fmt(b, "%s\"", name ? name : "");
    }
    sc_put_u8(b, '}');
}

static void columns(struct sc_run *x, struct sc_buf *b, const struct sc_table *t, const struct sc_table_column *v, uint32_t n) {
    key(b, "columns");
    for (uint32_t i = 0; i < n; i++) {
        sc_put_fmt(b, "%s{", i ? "," : "[");
        text(b, "name", v[i].name);
        put_inner(x, b, "type", v[i].type);
        sc_put_fmt(b, ",\"nullable\":%s", v[i].nullable || !t->is_view ? "true" : "false"); /* files may lack any column */
        if (v[i].comment.n) text(b, "comment", v[i].comment);
        if (v[i].default_sql.p) text(b, "default", v[i].default_sql);
        sc_put_u8(b, '}');
    }
    sc_put_fmt(b, n ? "]" : "[]");
}

/* ---- tables and views ---- */

static void buckets(struct sc_buf *b, const struct sc_table *t) {
    if (!t->buckets.n) return;
    key(b, "num_buckets");
    sc_put_fmt(b, "%u", t->buckets.n);
    list(b, "bucket_columns", t->buckets.columns, t->buckets.n_columns);
    list(b, "sort_columns", t->buckets.sort, t->buckets.n_sort);
}

static void made(struct sc_buf *b, const struct sc_table *t, const struct sc_provenance *provenance, struct sc_str statistics) {
    char when[64];
    time_t s = (time_t)(t->created_us / 1000000);
    struct tm tm;
    if (!gmtime_r(&s, &tm) || !strftime(when, sizeof when, "%Y-%m-%dT%H:%M:%SZ", &tm)) when[0] = 0;
    if (provenance->owner.n) text(b, "owner", provenance->owner);
    text(b, "created_time", sc_str_c(when));
    text(b, "last_access", SC_STR("UNKNOWN"));
    if (statistics.n) text(b, "partition_statistics", statistics);
    text(b, "created_by", provenance->creator);
    text(b, "type", sc_run_table_type(t));
    if (!t->is_view && t->format.n) text(b, "provider", t->hive ? SC_STR("hive") : t->format);
}

static struct sc_error *view(struct sc_run *x, struct sc_buf *b, const struct sc_table *t) {
    struct sc_str *names = SC_NEW_N(x->a, struct sc_str, t->n_columns), path = t->view.schema, schema;
    SC_TRY_ALLOC(names);
    for (uint32_t i = 0; i < t->n_columns; i++) names[i] = t->columns[i].source;
    sc_path_next(&path, &schema);
    text(b, "view_text", t->view.metric_text.n ? t->view.metric_text : t->view.text);
    if (t->view.metric_text.n) text(b, "language", SC_STR("YAML"));
    if (t->view.metric_text.n) return NULL;
    if (!t->temporary) text(b, "view_original_text", t->view.text);
    if (sc_conf_bool(&x->s->conf, SC_K_VIEW_BINDING)) text(b, "view_schema_mode", sc_str_c(sc_run_view_mode(t)));
    text(b, "view_catalog_and_namespace", sc_is_marked(schema) ? sc_str_sub(schema, strlen(SC_NAMESPACE_MARK), schema.n) : sc_str_c(SC_F("%s." SC_STR_FMT, SC_CATALOG_NAME, SC_STR_ARG(schema))));
    list(b, "view_query_output_columns", names, t->n_columns);
    return NULL;
}

static void view_settings(struct sc_buf *b, const struct sc_table *t) {
    struct sc_str all = t->view.settings, one;
    for (bool first = true; sc_path_next(&all, &one); first = false) {
        const char *eq = memchr(one.p, '=', one.n);
        if (!eq || sc_str_starts(one, SC_STR(SC_COLLATION_SETTING)) || sc_str_starts(one, SC_STR(SC_CACHED_SETTING))) continue;
        if (first) key(b, "view_creation_spark_configuration");
        sc_put_u8(b, first ? '{' : ',');
        sc_put_json(b, sc_str_sub(one, 0, (size_t)(eq - one.p)));
        sc_put_u8(b, ':');
        sc_put_json(b, sc_str_sub(one, (size_t)(eq - one.p) + 1, one.n));
    }
    if (t->view.settings.n) sc_put_u8(b, '}');
}

static struct sc_error *partition(struct sc_run *x, struct sc_buf *b, const struct sc_table *t, const struct sc_part *part) {
    const struct sc_table_column *c = t->columns + t->n_columns - t->n_partition;
    const struct sc_option *parameters;
    uint32_t n;
    key(b, "partition_values");
    for (uint32_t i = 0; i < t->n_partition; i++) {
        sc_put_u8(b, i ? ',' : '{');
        sc_put_json(b, c[i].name);
        sc_put_u8(b, ':');
        sc_put_json(b, part->values[i].p ? part->values[i] : SC_STR("null"));
    }
    sc_put_u8(b, '}');
    SC_TRY(place(x, b, part->directory));
    SC_TRY(options(x, b, "storage_properties", t->options, t->n_options, true));
    SC_TRY(sc_run_partition_parameters(x, t, part, &parameters, &n));
    return options(x, b, "partition_parameters", parameters, n, false);
}

static struct sc_error *put(struct sc_run *x, struct sc_buf *b, const struct sc_table *t, const struct sc_table_column *v, uint32_t n, const struct sc_part *part) {
    struct sc_str schema = t->temporary ? SC_STR("session") : t->schema;
    sc_put_u8(b, '{');
    text(b, "table_name", t->name);
    text(b, "catalog_name", t->temporary ? SC_STR("system") : SC_STR(SC_CATALOG_NAME));
    list(b, "namespace", &schema, 1);
    text(b, "schema_name", schema);
    columns(x, b, t, v, n);
    if (!part) buckets(b, t);
    if (t->cluster.n && sc_run_is_clustered(t)) list(b, "clustering_columns", t->cluster.v, t->cluster.n);
    if (part) SC_TRY(partition(x, b, t, part));
    else if (!t->is_view) SC_TRY(place(x, b, t->path));
    if (!part) SC_TRY(options(x, b, "storage_properties", t->options, t->n_options, true));
    struct sc_provenance provenance;
    SC_TRY(sc_run_provenance(x, t, &provenance));
    made(b, t, &provenance, part ? part->statistics : SC_STR(""));
    if (part) buckets(b, t);
    if (t->comment.n) text(b, "comment", t->comment);
    if (t->collation) text(b, "collation", sc_str_c(sc_collation_name(x->a, t->collation)));
    if (t->is_view && !t->dataframe.resolved) SC_TRY(view(x, b, t));
    SC_TRY(options(x, b, "table_properties", t->properties, t->n_properties, false));
    if (t->is_view && !t->temporary) view_settings(b, t);
    if (t->statistics.analyzed && !part) sc_put_fmt(b, ",\"statistics\":{\"size_in_bytes\":%" PRIu64 ",\"num_rows\":%" PRIu64 "}", t->statistics.n_bytes, t->statistics.n_rows);
    if (t->n_partition) text(b, "partition_provider", SC_STR("Catalog"));
    if (t->n_partition) {
        struct sc_str *names = SC_NEW_N(x->a, struct sc_str, t->n_partition);
        SC_TRY_ALLOC(names);
        for (uint32_t i = 0; i < t->n_partition; i++) names[i] = v[n - t->n_partition + i].name;
        list(b, "partition_columns", names, t->n_partition);
    }
    if (t->partition_names.n) list(b, "partition_columns", t->partition_names.v, t->partition_names.n);
    if (!t->collation) text(b, "collation", SC_STR("UTF8_BINARY"));
    sc_put_u8(b, '}');
    return NULL;
}

struct sc_error *sc_run_describe_json(struct sc_run *x, const struct sc_table *t, const struct sc_table_column *v, uint32_t n, const struct sc_part *part) {
    struct sc_buf b = {0};
    SC_TRY(sc_run_columns(x, (const char *const[]){"json_metadata", NULL}));
    struct sc_error *e = put(x, &b, t, v, n, part);
    if (!e && b.failed) e = sc_error_no_memory();
    if (!e) e = sc_run_row(x, &(struct sc_str){(const char *)b.p, b.n});
    sc_buf_free(&b);
    return e;
}

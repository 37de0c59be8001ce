/* A table's definition, from and to the catalog's JSON. */
#include "base/uri.h"
#include "private.h"
#include "roles/common/column/json.h"
#include "roles/common/conf/storage.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/plan/table_formats.h"
#include "roles/common/serde/forms.h"
#include "roles/driver/tables/files/partitions.h"
#include "roles/common/storage/path.h"
#include "roles/common/storage/storage.h"

#define OPTION_PREFIX "option." /* Spark's, for an option among the properties */
#define COLUMNS_MAX 32768u

static const char *const formats[][2] = {{"avro", "AVRO"}, {"csv", "CSV"},         {"delta", "DELTA"}, {"json", "JSON"},
                                         {"orc", "ORC"},   {"parquet", "PARQUET"}, {"text", "TEXT"}};

const char *sc_unity_format_name(struct sc_str format) {
    for (size_t i = 0; i < SC_COUNTOF(formats); i++)
        if (sc_str_ieqc(format, formats[i][0]))
            return formats[i][1];
    return NULL;
}

static struct sc_error *cannot(struct sc_run *x, const struct sc_table *t, const char *operation) {
    return SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(x->a, t)}, {"operation", operation});
}

static const char *shown(struct sc_arena *a, struct sc_str text) {
    const char *copy = text.n ? sc_arena_strndup(a, text.p, SC_MIN(text.n, (size_t)100)) : NULL;
    return copy ? copy : "(none)";
}

/* ---- reading ---- */

struct sc_error *sc_unity_mark_vended(struct sc_arena *a, struct sc_table *t) {
    struct sc_name_parts name;
    SC_TRY(sc_table_name_parts(a, t, &name));
    const struct sc_str whole = sc_name_join(a, name, true);
    SC_TRY_ALLOC(whole.p);
    return sc_options_append(a, &t->options, &t->n_options, SC_STR(SC_VENDED_TABLE), whole);
}

struct sc_error *sc_unity_read_summary(struct sc_run *x, const struct sc_namespace *ns, const struct sc_json_tree *info,
                                       struct sc_table *ret) {
    const struct sc_str type = sc_json_get_text(info, "table_type");
    const struct sc_table *named;
    SC_TRY(sc_namespace_table(x, ns, sc_json_get_text(info, "name"), &named));
    *ret = sc_table_borrow(named);
    ret->is_view = sc_str_ends(type, SC_STR("VIEW"));
    ret->external = sc_str_eqc(type, "EXTERNAL");
    ret->comment = sc_json_get_text(info, "comment");
    ret->format = SC_STR("");
    for (size_t i = 0; i < SC_COUNTOF(formats); i++)
        if (sc_str_ieqc(sc_json_get_text(info, "data_source_format"), formats[i][1]))
            ret->format = sc_str_c(formats[i][0]);
    return sc_unity_mark_vended(x->a, ret);
}

static bool has_feature(const struct sc_json_tree *info, const char *name) {
    return sc_json_get(sc_json_get(info, "properties"), SC_F("delta.feature.%s", name)) != NULL;
}

/* The files of such a table have more than the user may see, or less than the table has. */
static const char *obstacle(const struct sc_json_tree *info) {
    if (sc_json_get(info, "row_filter"))
        return "its row filter, which only the catalog's own engines apply";
    for (const struct sc_json_tree *c = sc_json_get_first(info, "columns"); c; c = c->next)
        if (sc_json_get(c, "mask"))
            return "its column mask, which only the catalog's own engines apply";
    if (has_feature(info, "catalogOwned-preview") || has_feature(info, "catalogOwned"))
        return "the feature catalogOwned, a preview of catalogManaged; copy it to a new table with another engine";
    if (has_feature(info, SC_UNITY_MANAGED_FEATURE) && !sc_str_eqc(sc_json_get_text(info, "table_type"), "MANAGED"))
        return "the feature catalogManaged in an external table; copy it to a managed one with another engine";
    return NULL;
}

static struct sc_error *check_readable(struct sc_run *x, const struct sc_json_tree *info, const struct sc_table *t) {
    const struct sc_str type = sc_json_get_text(info, "table_type");
    const char *format = shown(x->a, sc_json_get_text(info, "data_source_format"));
    if (!t->external && !sc_str_eqc(type, "MANAGED"))
        return cannot(x, t, SC_F("its type %s; only EXTERNAL and MANAGED tables can be used", shown(x->a, type)));
    if (obstacle(info))
        return cannot(x, t, obstacle(info));
    if (!t->format.n || (!t->external && !sc_is_table_format(t->format)))
        return cannot(x, t, SC_F("the format %s of this %s table", format, t->external ? "external" : "managed"));
    return NULL;
}

/* Only the text has CHAR and VARCHAR, but it may be abbreviated or lack quotes. The JSON is a field in some catalogs, a
 * type in others, and empty in a few. */
static struct sc_error *read_type(struct sc_run *x, const struct sc_table *t, const struct sc_json_tree *column,
                                  const struct sc_type **ret) {
    const struct sc_str text = sc_json_get_text(column, "type_text");
    struct sc_str json = sc_json_get_text(column, "type_json");
    const struct sc_json_tree *tree = NULL;
    struct sc_error *e = text.n ? sc_parse_schema(x->a, NULL, text, ret) : NULL;
    if (e ? e->cls == SC_E_OUT_OF_MEMORY : text.n > 0)
        return e;
    sc_error_free(e);
    if (json.n)
        SC_TRY(sc_json_tree_parse(x->a, json, &tree));
    if (sc_json_get(tree, "name") && sc_json_get(tree, "type"))
        SC_TRY(sc_json_tree_text(x->a, sc_json_get(tree, "type"), &json));
    if ((*ret = tree ? sc_type_from_json(x->a, json) : NULL))
        return NULL;
    const char *name = shown(x->a, sc_json_get_text(column, "name"));
    return cannot(x, t, SC_F("the type %s of its column %s", shown(x->a, text), name));
}

struct placed {
    const struct sc_json_tree *json;
    int64_t partition, position; /* partition -1: none */
    uint32_t listed;
};

/* Partition columns come last, as in Spark. */
static int by_place(const void *a, const void *b) {
    const struct placed *p = a, *q = b;
    if (p->partition != q->partition)
        return p->partition < q->partition ? -1 : 1;
    if (p->position != q->position)
        return p->position < q->position ? -1 : 1;
    return (p->listed > q->listed) - (p->listed < q->listed);
}

static struct sc_error *read_columns(struct sc_run *x, const struct sc_json_tree *info, struct sc_table *t) {
    const struct sc_json_tree *c = sc_json_get_first(info, "columns");
    const uint32_t n = sc_json_count(c);
    if (n > COLUMNS_MAX)
        return cannot(x, t, SC_F("more than %u columns", COLUMNS_MAX));
    struct placed *order = SC_NEW_N(x->a, struct placed, n);
    if (!order || !(t->columns = SC_NEW_N(x->a, struct sc_table_column, n)))
        return sc_error_no_memory();
    for (uint32_t i = 0; i < n; i++, c = c->next) {
        const int64_t partition = sc_json_get_integer(c, "partition_index", -1);
        order[i] = (struct placed){c, partition < 0 ? -1 : partition, sc_json_get_integer(c, "position", i), i};
        t->n_partition += partition >= 0;
    }
    if (t->n_partition > SC_PARTITION_COLUMNS_MAX || (n && t->n_partition == n))
        return cannot(x, t, "so many of its columns as partition columns");
    qsort(order, n, sizeof *order, by_place);
    for (; t->n_columns < n; t->n_columns++) {
        struct sc_table_column *to = &t->columns[t->n_columns];
        c = order[t->n_columns].json;
        *to = (struct sc_table_column){sc_json_get_text(c, "name"), NULL, true, sc_json_get_text(c, "comment")};
        if (!to->name.n)
            return cannot(x, t, "a column without a name");
        SC_TRY(read_type(x, t, c, &to->type));
    }
    return NULL;
}

/* Only what the format knows: a property must not redirect the credentials or the path. */
static struct sc_error *read_options(struct sc_arena *a, struct sc_table *t) {
    for (int takes_prefixed = 1; takes_prefixed >= 0; takes_prefixed--) {
        for (const struct sc_option *p = t->properties; p < t->properties + t->n_properties; p++) {
            if (sc_str_starts(p->key, SC_STR(OPTION_PREFIX)) != takes_prefixed)
                continue;
            const struct sc_str key = sc_str_sub(p->key, takes_prefixed ? strlen(OPTION_PREFIX) : 0, p->key.n);
            if (sc_format_knows_option(t->format, key) && !sc_str_ieqc(key, "path") && !sc_str_ieqc(key, "paths") &&
                !sc_is_file_system_key(key) &&
                !sc_option_find(t->options, t->n_options, SC_F(SC_STR_FMT, SC_STR_ARG(key))))
                SC_TRY(sc_options_append(a, &t->options, &t->n_options, key, p->value));
        }
    }
    return NULL;
}

static struct sc_error *locate(struct sc_run *x, struct sc_str *path) {
    SC_TRY(sc_run_locate(x, path));
    return sc_path_normalize(x->a, path);
}

/* To the server a location is a URI. Spark's connector does not decode it, nor did release 0.3.0, so a directory whose
 * name has the escapes comes first. */
struct sc_error *sc_unity_find_directory(const struct sc_unity *u, struct sc_str id, struct sc_str *path) {
    struct sc_run *x = u->x;
    char *decoded = sc_arena_alloc(x->a, path->n + 1);
    SC_TRY_ALLOC(decoded);
    const size_t n = sc_uri_decode(decoded, *path, false);
    const bool is_encoded = n != path->n && strlen(decoded) == n;
    SC_TRY(locate(x, path));
    if (!is_encoded)
        return NULL;
    const struct sc_storage *storage = NULL;
    struct sc_vended vended = {0};
    struct sc_listing files = {0};
    struct sc_error *e = sc_unity_table_credentials(u, id, *path, SC_ACCESS_READ, &vended);
    if (!e && !(e = sc_storage_with_options(x->a, x->reader.storage, vended.options, vended.n_options, x->r->cancel,
                                            &storage)))
        e = sc_list_if_exists(x->a, storage, *path, &files.v, &files.n);
    if (e && e->cls != SC_E_STORAGE_DENIED) /* the credentials may be for the decoded path alone */
        return e;
    sc_error_free(e);
    if (files.n)
        return NULL;
    *path = (struct sc_str){decoded, n};
    return locate(x, path);
}

struct sc_error *sc_unity_read_table(const struct sc_unity *u, const struct sc_namespace *ns,
                                     const struct sc_json_tree *info, struct sc_table *ret) {
    const struct sc_str id = sc_json_get_text(info, "table_id");
    struct sc_str path = sc_json_get_text(info, "storage_location");
    struct sc_run *x = u->x;
    if (!sc_json_get_text(info, "name").n)
        return sc_unity_failure(u, "load a table of", "the response is not a table");
    SC_TRY(sc_unity_read_summary(x, ns, info, ret));
    SC_TRY(check_readable(x, info, ret));
    if (!id.n || !path.n || memchr(path.p, 0, path.n) || (path.p[0] != '/' && !memchr(path.p, ':', path.n)))
        return sc_unity_failure(u, SC_F("load %s of", shown(x->a, ret->name)),
                                "the response lacks table_id or an absolute storage_location");
    SC_TRY(sc_options_append(x->a, &ret->options, &ret->n_options, SC_STR(SC_UNITY_ID_OPTION), id));
    if (has_feature(info, SC_UNITY_MANAGED_FEATURE))
        SC_TRY(sc_options_append(x->a, &ret->options, &ret->n_options, SC_STR(SC_VENDED_COMMITS), id));
    SC_TRY(sc_unity_find_directory(u, id, &path));
    ret->path = path;
    if (sc_is_table_format(ret->format)) { /* its log has the rest */
        if (!ret->external)
            return NULL;
        ret->path = SC_STR("");
        SC_TRY(sc_run_location(x, path, &path));
        return sc_options_append(x->a, &ret->options, &ret->n_options, SC_STR("path"), path);
    }
    SC_TRY(sc_unity_read_properties(x->a, info, &ret->properties, &ret->n_properties));
    SC_TRY(read_options(x->a, ret));
    return read_columns(x, info, ret);
}

/* ---- writing ---- */

static const char *type_name(const struct sc_type *type) {
    static const struct {
        enum sc_type_id id;
        const char *name;
    } names[] = {
        {SC_T_VOID, "NULL"},
        {SC_T_BOOLEAN, "BOOLEAN"},
        {SC_T_BYTE, "BYTE"},
        {SC_T_SHORT, "SHORT"},
        {SC_T_INT, "INT"},
        {SC_T_LONG, "LONG"},
        {SC_T_FLOAT, "FLOAT"},
        {SC_T_DOUBLE, "DOUBLE"},
        {SC_T_DECIMAL, "DECIMAL"},
        {SC_T_STRING, "STRING"},
        {SC_T_CHAR, "CHAR"},
        {SC_T_VARCHAR, "STRING"},
        {SC_T_BINARY, "BINARY"},
        {SC_T_DATE, "DATE"},
        {SC_T_TIMESTAMP, "TIMESTAMP"},
        {SC_T_TIMESTAMP_NTZ, "TIMESTAMP_NTZ"},
        {SC_T_INTERVAL_YM, "INTERVAL"},
        {SC_T_INTERVAL_DT, "INTERVAL"},
        {SC_T_ARRAY, "ARRAY"},
        {SC_T_MAP, "MAP"},
        {SC_T_STRUCT, "STRUCT"},
        {SC_T_VARIANT, "VARIANT"},
    };
    for (size_t i = 0; i < SC_COUNTOF(names); i++)
        if (names[i].id == type->id)
            return names[i].name;
    return NULL;
}

/* -1 for other columns. */
static int64_t partition_index(const struct sc_table *t, uint32_t column) {
    for (uint32_t i = 0; i < t->partition_names.n; i++)
        if (sc_str_eq(t->partition_names.v[i], t->columns[column].name))
            return i;
    return column < t->n_columns - t->n_partition ? -1 : (int64_t)(column - (t->n_columns - t->n_partition));
}

static struct sc_error *field_json(struct sc_arena *a, const struct sc_table_column *c, struct sc_str *ret) {
    struct sc_buf b = {0};
    sc_json_open(&b, NULL, '{');
    sc_json_str(&b, "name", c->name);
    sc_json_key(&b, SC_STR("type"));
    sc_type_json(&b, c->type);
    sc_json_bool(&b, "nullable", c->nullable);
    sc_json_key(&b, SC_STR("metadata"));
    sc_field_metadata_json(&b, &(struct sc_field){c->name, c->type, c->nullable, c->comment, .metadata = c->metadata});
    sc_json_close(&b, '}');
    return sc_buf_finish(&b, a, ret);
}

static struct sc_error *write_column(struct sc_run *x, const struct sc_table *t, uint32_t i, struct sc_buf *out) {
    const struct sc_table_column *c = &t->columns[i];
    const char *text = sc_type_name(x->a, c->type);
    struct sc_str json;
    SC_TRY_ALLOC(text);
    if (!type_name(c->type))
        return cannot(x, t,
                      SC_F("the type %.100s of its column %s, which its catalog lacks", text, shown(x->a, c->name)));
    SC_TRY(field_json(x->a, c, &json));
    sc_json_open(out, NULL, '{');
    sc_json_str(out, "name", c->name);
    sc_json_string(out, "type_text", text);
    sc_json_str(out, "type_json", json);
    sc_json_string(out, "type_name", type_name(c->type));
    if (c->type->id == SC_T_DECIMAL) {
        sc_json_int(out, "type_precision", c->type->precision);
        sc_json_int(out, "type_scale", c->type->scale);
    }
    sc_json_int(out, "position", i);
    sc_json_bool(out, "nullable", c->nullable);
    if (c->comment.n)
        sc_json_str(out, "comment", c->comment);
    if (partition_index(t, i) >= 0)
        sc_json_int(out, "partition_index", partition_index(t, i));
    sc_json_close(out, '}');
    return NULL;
}

/* Like Spark, this stores each option under two keys. */
static struct sc_error *write_properties(struct sc_arena *a, const struct sc_table *t, struct sc_buf *out) {
    struct sc_option *all = t->properties;
    uint32_t n = t->n_properties;
    for (uint32_t i = 0; i < t->n_options; i++) {
        const struct sc_option o = t->options[i];
        const char *key = sc_arena_printf(a, OPTION_PREFIX SC_STR_FMT, SC_STR_ARG(o.key));
        SC_TRY_ALLOC(key);
        if (!sc_option_find(all, n, key + strlen(OPTION_PREFIX)))
            SC_TRY(sc_options_append(a, &all, &n, o.key, o.value));
        SC_TRY(sc_options_append(a, &all, &n, sc_str_c(key), o.value));
    }
    sc_unity_write_properties(out, all, n);
    return NULL;
}

struct sc_error *sc_unity_write_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                      struct sc_buf *out) {
    const struct sc_str url = sc_unity_url(x->a, t->path);
    SC_TRY_ALLOC(url.p);
    sc_json_open(out, NULL, '{');
    sc_json_str(out, "name", t->name);
    sc_json_str(out, "catalog_name", ns->catalog->name);
    sc_json_str(out, "schema_name", ns->name.v[0]);
    sc_json_string(out, "table_type", "EXTERNAL");
    sc_json_string(out, "data_source_format", sc_unity_format_name(t->format));
    sc_json_str(out, "storage_location", url);
    if (t->comment.n)
        sc_json_str(out, "comment", t->comment);
    SC_TRY(write_properties(x->a, t, out));
    sc_json_open(out, "columns", '[');
    for (uint32_t i = 0; i < t->n_columns; i++)
        SC_TRY(write_column(x, t, i, out));
    sc_json_close(out, ']');
    sc_json_close(out, '}');
    return NULL;
}

/* CREATE TABLE and REPLACE TABLE. */
#include "base/uuid.h"
#include "private.h"
#include "roles/common/conf/storage.h"
#include "roles/common/value/text.h"

#define DEFAULT_VERSION 2

struct properties { /* as SC_VEC; of equal keys, the last counts */
    struct sc_option *v;
    size_t n, cap;
};

static struct sc_error *add_all(struct sc_arena *a, const struct sc_option *v, uint32_t n, struct properties *to) {
    for (uint32_t i = 0; i < n; i++)
        SC_TRY_ALLOC(sc_vec_push(a, to, v[i]));
    return NULL;
}

static struct sc_error *add(struct sc_arena *a, const char *key, struct sc_str value, struct properties *to) {
    return key ? add_all(a, &(struct sc_option){sc_str_c(key), value}, value.p != NULL, to) : sc_error_no_memory();
}

/* As in Spark, SQL's OPTIONS become properties under two keys. Those of the storage may be secrets. */
static struct sc_error *add_options(struct sc_arena *a, const struct sc_ast_create *c, struct properties *to) {
    for (uint32_t i = 0; i < c->n_options; i++) {
        const struct sc_option *o = &c->options[i];
        if (sc_is_file_system_key(o->key) || sc_str_ieqc(o->key, "path"))
            continue;
        SC_TRY(add_all(a, o, 1, to));
        SC_TRY(add(a, sc_arena_printf(a, "option." SC_STR_FMT, SC_STR_ARG(o->key)), o->value, to));
    }
    return NULL;
}

static struct sc_error *add_of_catalog(const struct sc_iceberg_table *t, bool overrides, struct properties *to) {
    struct sc_option *v;
    uint32_t n;
    SC_TRY(sc_iceberg_catalog_properties(t->x, t->table, overrides, &v, &n));
    return add_all(t->a, v, n, to);
}

static struct sc_error *gather_properties(const struct sc_iceberg_table *t, const struct sc_ast_create *c,
                                          bool is_of_sql, struct properties *ret) {
    *ret = (struct properties){0};
    SC_TRY(add(t->a, "write.parquet.compression-codec", SC_STR("zstd"), ret));
    SC_TRY(add_of_catalog(t, false, ret));
    SC_TRY(add(t->a, "owner", t->x->env.user, ret));
    if (is_of_sql)
        SC_TRY(add_options(t->a, c, ret));
    SC_TRY(add_all(t->a, c->properties, c->n_properties, ret));
    SC_TRY(add(t->a, "comment", c->comment, ret));
    return add_of_catalog(t, true, ret);
}

/* `otherwise` if none is given; 0 if it is not a number. */
static int64_t wanted_version(struct properties properties, int64_t otherwise) {
    int64_t version;
    for (size_t i = properties.n; i-- > 0;)
        if (sc_str_eqc(properties.v[i].key, "format-version"))
            return sc_parse_i64(properties.v[i].value, false, &version) ? version : 0;
    return otherwise;
}

/* An index needs a schema and a spec, so the document begins with placeholders. */
static struct sc_error *begin_document(struct sc_iceberg_table *t) {
    char uuid[SC_UUID_CHARS];
    const struct sc_json_tree *document;
    SC_TRY(sc_uuid_new(uuid));
    const char *text = sc_arena_printf(
        t->a,
        "{\"format-version\":1,\"table-uuid\":\"%s\",\"last-updated-ms\":%" PRId64 ",\"last-column-id\":0,"
        "\"current-schema-id\":0,\"schemas\":[{\"type\":\"struct\",\"schema-id\":0,\"fields\":[]}],"
        "\"default-spec-id\":0,\"partition-specs\":[{\"spec-id\":0,\"fields\":[]}],\"last-partition-id\":%d,"
        "\"properties\":{},\"current-snapshot-id\":-1,\"refs\":{},\"snapshots\":[],\"statistics\":[],"
        "\"partition-statistics\":[],\"snapshot-log\":[],\"metadata-log\":[]}",
        uuid, sc_iceberg_now_ms(t), SC_ICEBERG_FIRST_PARTITION_ID - 1);
    SC_TRY_ALLOC(text);
    SC_TRY(sc_json_tree_parse(t->a, sc_str_c(text), &document));
    t->metadata = (struct sc_iceberg_metadata){t->name, t->name, sc_json_editable(document)};
    return sc_iceberg_metadata_index(t->a, &t->metadata);
}

static struct sc_error *define_schema(struct sc_iceberg_table *t, const struct sc_ast_create *c,
                                      const struct sc_type *query, bool is_new) {
    struct sc_iceberg_schema *s = SC_NEW(t->a, struct sc_iceberg_schema);
    struct sc_iceberg_field *f;
    SC_TRY_ALLOC(s);
    s->root = (struct sc_iceberg_field){-1, SC_STR(""), .is_required = true, .type_name = SC_STR("struct")};
    for (uint32_t i = 0; query && i < query->n_fields; i++)
        SC_TRY(sc_iceberg_add_optional(t->a, &s->root, &query->fields[i]));
    for (uint32_t i = 0; !query && i < c->n_columns + c->n_partition_columns; i++)
        SC_TRY(sc_iceberg_declare_field(
            t, &s->root, i < c->n_columns ? &c->columns[i] : &c->partition_columns[i - c->n_columns], &f));
    if (is_new)
        sc_json_remove(t->metadata.document, SC_STR("schemas"));
    return sc_iceberg_store_schema(t, s, &t->metadata.schema->root);
}

/* The snapshots stay, for time travel and other branches. */
static struct sc_error *remove_main(struct sc_iceberg_table *t) {
    struct sc_json_tree *refs;
    SC_TRY(sc_json_container(t->a, t->metadata.document, "refs", JK_OBJECT, &refs));
    sc_json_remove(refs, SC_STR(SC_ICEBERG_MAIN));
    return sc_json_put_int(t->a, t->metadata.document, "current-snapshot-id", -1);
}

/* Those that SHOW CREATE TABLE prints, but that only describe the table that it was run on. */
static bool is_descriptive(struct sc_str key) {
    return sc_str_eqc(key, "current-snapshot-id") || sc_str_eqc(key, "format");
}

struct sc_error *sc_iceberg_define(struct sc_iceberg_table *t, const struct sc_ast_create *c,
                                   const struct sc_type *query) {
    const bool is_new = !t->metadata.document;
    const bool is_of_sql = !query || (c->query && c->query->body->kind != SC_R_RESOLVED);
    const char *beyond = c->clone              ? "CLONE"
                         : c->like.n && !query ? "CREATE TABLE … LIKE"
                         : c->collation        ? "DEFAULT COLLATION"
                                               : c->beyond;
    struct properties properties;
    struct sc_buf unsorted = {0};
    if (beyond)
        return SC_ERR(TABLE_OPERATION, {"tableName", t->name}, {"operation", beyond});
    SC_TRY(gather_properties(t, c, is_of_sql, &properties));
    SC_TRY(is_new ? begin_document(t) : remove_main(t));
    const struct sc_iceberg_schema *before = t->metadata.schema;
    SC_TRY(sc_iceberg_set_version(t->a, &t->metadata,
                                  wanted_version(properties, is_new ? DEFAULT_VERSION : t->metadata.version)));
    SC_TRY(define_schema(t, c, query, is_new));
    SC_TRY(sc_iceberg_follow_columns(t, before));
    SC_TRY(sc_iceberg_define_spec(t, c, is_new));
    sc_json_literal(&unsorted, NULL, "[]");
    SC_TRY(sc_iceberg_set_sort_order(t->a, &t->metadata, &unsorted));
    for (size_t i = 0; i < properties.n; i++)
        if (!sc_str_eqc(properties.v[i].key, "format-version") && !is_descriptive(properties.v[i].key))
            SC_TRY(sc_iceberg_set_property(t, properties.v[i].key, properties.v[i].value));
    return NULL;
}

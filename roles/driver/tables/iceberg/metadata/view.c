#include "view.h"

#include "base/uuid.h"

#define HISTORY_PROPERTY "version.history.num-entries"
#define DEFAULT_HISTORY 10

static struct sc_error *invalid(const struct sc_iceberg_metadata *m, const char *reason) {
    return SC_ERR(ICEBERG_METADATA, {"path", m->path}, {"reason", reason});
}

static const struct sc_json_tree *find(const struct sc_json_tree *document, const char *list, const char *key,
                                       int64_t id) {
    SC_JSON_EACH(item, document, list)
        if (id >= 0 && sc_json_get_integer(item, key, -1) == id)
            return item;
    return NULL;
}

const struct sc_json_tree *sc_iceberg_view_version(const struct sc_iceberg_metadata *m) {
    return find(m->document, "versions", "version-id", sc_json_get_integer(m->document, "current-version-id", -1));
}

const struct sc_json_tree *sc_iceberg_view_query(const struct sc_json_tree *version) {
    const struct sc_json_tree *best = NULL;
    SC_JSON_EACH(r, version, "representations")
        if (sc_str_eqc(sc_json_get_text(r, "type"), "sql") && sc_json_get_text(r, "sql").n &&
            (!best || sc_str_ieqc(sc_json_get_text(r, "dialect"), SC_ICEBERG_VIEW_DIALECT)))
            best = r;
    return best;
}

static struct sc_error *take_document(struct sc_arena *a, const struct sc_json_tree *tree,
                                      struct sc_iceberg_metadata *m) {
    struct sc_json_tree *properties;
    m->document = sc_json_editable(tree);
    m->location = sc_json_get_text(tree, "location");
    SC_TRY(sc_json_container(a, m->document, "properties", JK_OBJECT, &properties));
    m->properties = properties;
    return NULL;
}

struct sc_error *sc_iceberg_view_parse(struct sc_arena *a, const char *path, const char *name, struct sc_str text,
                                       struct sc_iceberg_metadata *ret) {
    const struct sc_json_tree *tree;
    struct sc_iceberg_schema *schema;
    *ret = (struct sc_iceberg_metadata){path, name};
    SC_TRY(sc_json_tree_parse(a, text, &tree));
    if (!sc_json_get_text(tree, "view-uuid").n || !sc_json_get_text(tree, "location").n)
        return invalid(ret, "it is not a JSON object with a view-uuid and a location");
    if (sc_json_get_integer(tree, "format-version", 0) != 1)
        return SC_ERR(ICEBERG_UNSUPPORTED, {"tableName", name}, {"feature", "a view whose format version is not 1"});
    SC_TRY(take_document(a, tree, ret));
    const struct sc_json_tree *json =
        find(tree, "schemas", "schema-id", sc_json_get_integer(sc_iceberg_view_version(ret), "schema-id", -1));
    if (!json)
        return invalid(ret, "it lacks its current version, or the schema of that");
    SC_TRY(sc_iceberg_schema_parse(a, path, json, &schema));
    ret->schema = schema;
    return schema->columns.n ? NULL : invalid(ret, "its schema has no columns");
}

struct sc_error *sc_iceberg_view_new(struct sc_arena *a, struct sc_str location, struct sc_iceberg_metadata *m) {
    struct sc_json_tree *document = SC_NEW(a, struct sc_json_tree);
    char uuid[SC_UUID_CHARS];
    SC_TRY_ALLOC(document);
    document->kind = JK_OBJECT;
    SC_TRY(sc_uuid_new(uuid));
    SC_TRY(sc_json_put_text(a, document, "view-uuid", sc_str_c(uuid)));
    SC_TRY(sc_json_put_int(a, document, "format-version", 1));
    SC_TRY(sc_json_put_text(a, document, "location", location));
    return take_document(a, document, m);
}

/* ---- versions ---- */

static struct sc_error *next_id(const struct sc_iceberg_metadata *m, const char *list, const char *key, int64_t *id) {
    SC_JSON_EACH(item, m->document, list) {
        const int64_t taken = sc_json_get_integer(item, key, 0);
        if (taken >= INT32_MAX)
            return invalid(m, SC_F("it has no %s left", key));
        *id = SC_MAX(*id, taken + 1);
    }
    return NULL;
}

/* An equal schema keeps its ID. */
static struct sc_error *add_schema(struct sc_arena *a, struct sc_iceberg_metadata *m, struct sc_schema columns) {
    struct sc_iceberg_schema *s = SC_NEW(a, struct sc_iceberg_schema);
    const struct sc_json_tree *json;
    struct sc_iceberg_field *f;
    struct sc_buf b = {0};
    struct sc_str text;
    int64_t id = 0;
    SC_TRY_ALLOC(m->schema = s);
    s->root = (struct sc_iceberg_field){-1, SC_STR(""), .is_required = true, .type_name = SC_STR("struct")};
    for (uint32_t i = 0; i < columns.n; i++)
        SC_TRY(sc_iceberg_field_add(a, &s->root, &columns.fields[i], &f));
    sc_iceberg_assign_ids(&s->root, NULL, &(int32_t){0});
    SC_TRY(sc_iceberg_schema_finish(a, m->path, s));
    SC_TRY(next_id(m, "schemas", "schema-id", &id));
    s->id = (int32_t)id;
    sc_iceberg_schema_write(a, &b, s);
    SC_TRY(sc_buf_finish(&b, a, &text));
    SC_TRY(sc_json_tree_parse(a, text, &json));
    SC_JSON_EACH(old, m->document, "schemas") {
        const int64_t old_id = sc_json_get_integer(old, "schema-id", -1);
        if (old_id >= 0 && sc_json_equal(sc_json_get(old, "fields"), sc_json_get(json, "fields"))) {
            s->id = (int32_t)old_id;
            return NULL;
        }
    }
    sc_iceberg_schema_write(a, &b, s);
    return sc_json_append(a, m->document, "schemas", &b);
}

static struct sc_error *check_dialects(const struct sc_iceberg_metadata *m) {
    SC_JSON_EACH(r, sc_iceberg_view_version(m), "representations") {
        const struct sc_str dialect = sc_json_get_text(r, "dialect");
        if (!sc_str_ieqc(dialect, SC_ICEBERG_VIEW_DIALECT) &&
            !sc_iceberg_is_on(m, "replace.drop-dialect.allowed", false))
            return SC_ERR(TABLE_OPERATION, {"tableName", m->name},
                          {"operation", SC_F("losing its query for " SC_STR_FMT
                                             "; set the property replace.drop-dialect.allowed to true",
                                             SC_STR_ARG(dialect))});
    }
    return NULL;
}

static void write_version(struct sc_buf *b, int64_t id, int32_t schema_id, const struct sc_iceberg_view_definition *d) {
    sc_json_open(b, NULL, '{');
    sc_json_int(b, "version-id", id);
    sc_json_int(b, "timestamp-ms", d->now_ms);
    sc_json_int(b, "schema-id", schema_id);
    sc_json_literal(b, "summary", "{\"engine-name\":\"sparkc\",\"engine-version\":\"" SC_VERSION "\"}");
    if (d->catalog.n)
        sc_json_str(b, "default-catalog", d->catalog);
    sc_json_open(b, "default-namespace", '[');
    for (uint32_t i = 0; i < d->namespace.n; i++)
        sc_json_str(b, NULL, d->namespace.v[i]);
    sc_json_close(b, ']');
    sc_json_open(b, "representations", '[');
    sc_json_open(b, NULL, '{');
    sc_json_string(b, "type", "sql");
    sc_json_str(b, "sql", d->sql);
    sc_json_string(b, "dialect", SC_ICEBERG_VIEW_DIALECT);
    sc_json_close(b, '}');
    sc_json_close(b, ']');
    sc_json_close(b, '}');
}

/* The log keeps only what follows its last entry of a forgotten version. */
static struct sc_error *forget_versions(struct sc_iceberg_metadata *m) {
    const int64_t most = sc_json_get(m->properties, HISTORY_PROPERTY)
                             ? sc_json_get_integer(m->properties, HISTORY_PROPERTY, 0)
                             : DEFAULT_HISTORY;
    struct sc_json_tree *versions = sc_json_editable(sc_json_get(m->document, "versions"));
    struct sc_json_tree *log = sc_json_editable(sc_json_get(m->document, "version-log"));
    if (most < 1)
        return SC_ERR(INVALID_ARGUMENT, {"what", "Invalid property " HISTORY_PROPERTY},
                      {"reason", "it must be a positive integer"});
    for (int64_t n = sc_json_count(versions->first); n > most; n--)
        versions->first = versions->first->next;
    for (struct sc_json_tree *entry = log->first; entry; entry = entry->next)
        if (!find(m->document, "versions", "version-id", sc_json_get_integer(entry, "version-id", -1)))
            log->first = entry->next;
    return NULL;
}

struct sc_error *sc_iceberg_view_add_version(struct sc_arena *a, struct sc_iceberg_metadata *m,
                                             const struct sc_iceberg_view_definition *d) {
    struct sc_buf version = {0}, entry = {0};
    int64_t id = 1;
    SC_TRY(check_dialects(m));
    SC_TRY(next_id(m, "versions", "version-id", &id));
    SC_TRY(add_schema(a, m, d->columns));
    SC_TRY(sc_json_put_int(a, m->document, "current-version-id", id));
    write_version(&version, id, m->schema->id, d);
    SC_TRY(sc_json_append(a, m->document, "versions", &version));
    sc_json_open(&entry, NULL, '{');
    sc_json_int(&entry, "timestamp-ms", d->now_ms);
    sc_json_int(&entry, "version-id", id);
    sc_json_close(&entry, '}');
    SC_TRY(sc_json_append(a, m->document, "version-log", &entry));
    return forget_versions(m);
}

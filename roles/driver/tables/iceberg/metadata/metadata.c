#include "metadata.h"

#define PARTITION_FIELDS_MAX 1000u

static struct sc_error *invalid(const struct sc_iceberg_metadata *m, const char *reason) {
    return SC_ERR(ICEBERG_METADATA, {"path", m->path}, {"reason", reason});
}

static struct sc_error *unsupported(const struct sc_iceberg_metadata *m, const char *feature) {
    return SC_ERR(ICEBERG_UNSUPPORTED, {"tableName", m->name}, {"feature", feature});
}

/* ---- look-ups ---- */

const struct sc_iceberg_schema *sc_iceberg_schema_by_id(const struct sc_iceberg_metadata *m, int64_t id) {
    for (size_t i = 0; i < m->schemas.n; i++)
        if (m->schemas.v[i]->id == id)
            return m->schemas.v[i];
    return NULL;
}

const struct sc_iceberg_spec *sc_iceberg_spec_by_id(const struct sc_iceberg_metadata *m, int64_t id) {
    for (size_t i = 0; i < m->specs.n; i++)
        if (m->specs.v[i]->id == id)
            return m->specs.v[i];
    return NULL;
}

const struct sc_iceberg_snapshot *sc_iceberg_snapshot_by_id(const struct sc_iceberg_metadata *m, int64_t id) {
    const uint64_t key = (uint64_t)id;
    return sc_map_get(&m->snapshots_by_id, sc_map_key_u64(&key));
}

const struct sc_json_tree *sc_iceberg_ref(const struct sc_iceberg_metadata *m, struct sc_str name) {
    return sc_json_member(sc_json_get(m->document, "refs"), name);
}

const struct sc_iceberg_snapshot *sc_iceberg_head(const struct sc_iceberg_metadata *m, struct sc_str ref) {
    return sc_iceberg_snapshot_by_id(m, sc_json_get_integer(sc_iceberg_ref(m, ref), "snapshot-id", SC_ICEBERG_NONE));
}

const struct sc_iceberg_field *sc_iceberg_any_field(const struct sc_iceberg_metadata *m, int64_t id) {
    const struct sc_iceberg_field *f = sc_iceberg_field_by_id(m->schema, id);
    for (size_t i = m->schemas.n; !f && i; i--)
        f = sc_iceberg_field_by_id(m->schemas.v[i - 1], id);
    return f;
}

/* ---- the index ---- */

/* Sets all that follows from the source and the transform. */
static void type_partition_field(const struct sc_json_tree *json, const struct sc_iceberg_field *source,
                                 struct sc_iceberg_partition_field *f) {
    f->transform = sc_transform_parse(sc_json_get_text(json, "transform"));
    f->source = source;
    f->type = source && source->type->id != SC_T_VOID && !source->children.n
                  ? sc_transform_type(f->transform, source->type)
                  : NULL;
    if (!f->type || sc_iceberg_is_in_collection(f->source)) {
        f->transform.kind = f->transform.kind == SC_TRANSFORM_VOID ? SC_TRANSFORM_VOID : SC_TRANSFORM_UNKNOWN;
        f->type = sc_type_of(SC_T_STRING);
    }
    f->is_of_uuid = f->transform.kind == SC_TRANSFORM_IDENTITY && f->source && sc_iceberg_is_uuid(f->source);
    f->is_of_time = f->type->id == SC_T_TIME;
    if (f->is_of_uuid || f->is_of_time)
        f->type = sc_type_of(f->is_of_uuid ? SC_T_BINARY : SC_T_LONG);
}

bool sc_iceberg_partition_fits(const struct sc_iceberg_partition_field *from,
                               const struct sc_iceberg_partition_field *to) {
    const struct sc_type *x = from->type, *y = to->type;
    if (from->transform.kind != to->transform.kind || from->is_of_uuid != to->is_of_uuid ||
        from->is_of_time != to->is_of_time)
        return false;
    if (x->id == SC_T_DECIMAL && y->id == SC_T_DECIMAL)
        return x->scale == y->scale && x->precision <= y->precision;
    return x->id == y->id || to->transform.kind == SC_TRANSFORM_VOID || (x->id == SC_T_INT && y->id == SC_T_LONG) ||
           (x->id == SC_T_FLOAT && y->id == SC_T_DOUBLE);
}

static struct sc_iceberg_partition_field field_in(const struct sc_json_tree *json, struct sc_iceberg_partition_field f,
                                                  const struct sc_iceberg_schema *schema) {
    const struct sc_iceberg_field *source = schema && f.source ? sc_iceberg_field_by_id(schema, f.source->id) : NULL;
    if (source)
        type_partition_field(json, source, &f);
    return f;
}

struct sc_iceberg_partition_field sc_iceberg_partition_field_in(const struct sc_iceberg_spec *spec, size_t position,
                                                                const struct sc_iceberg_schema *schema) {
    size_t i = 0;
    SC_JSON_EACH(json, spec->json, "fields")
        if (i++ == position)
            return field_in(json, spec->fields.v[position], schema);
    return spec->fields.v[position];
}

struct sc_error *sc_iceberg_type_specs(struct sc_arena *a, struct sc_iceberg_metadata *m,
                                       const struct sc_iceberg_schema *schema) {
    if (m->typing_schema_id == SC_ICEBERG_NONE || m->typing_schema_id == schema->id)
        return NULL;
    const struct sc_iceberg_metadata old = *m;
    m->specs.v = NULL;
    m->specs.n = m->specs.cap = 0;
    m->typing_schema_id = schema->id;
    for (size_t i = 0; i < old.specs.n; i++) {
        const struct sc_iceberg_spec *from = old.specs.v[i];
        struct sc_iceberg_spec *spec = SC_NEW(a, struct sc_iceberg_spec);
        if (!spec || !sc_vec_push(a, &m->specs, spec))
            return sc_error_no_memory();
        *spec = (struct sc_iceberg_spec){from->id, from->json, {0}, from->is_partitioned, from->is_retyped};
        for (size_t k = 0; k < from->fields.n; k++) {
            const struct sc_iceberg_partition_field f =
                sc_iceberg_partition_field_in(from, k, from->fields.v[k].is_retyped ? schema : NULL);
            SC_TRY_ALLOC(sc_vec_push(a, &spec->fields, f));
        }
    }
    m->spec = sc_iceberg_spec_by_id(m, old.spec->id);
    return NULL;
}

static struct sc_error *index_partition_field(const struct sc_iceberg_metadata *m, const struct sc_json_tree *json,
                                              struct sc_iceberg_partition_field *f) {
    const int64_t id = sc_json_get_integer(json, "field-id", -1);
    *f = (struct sc_iceberg_partition_field){(int32_t)id, sc_json_get_text(json, "name")};
    if (id < 0 || id > INT32_MAX || !f->name.p)
        return invalid(m, "a partition field lacks its ID or its name");
    type_partition_field(json, sc_iceberg_any_field(m, sc_json_get_integer(json, "source-id", -1)), f);
    for (size_t i = 0; i < m->schemas.n && !f->is_retyped; i++) {
        const struct sc_iceberg_partition_field other = field_in(json, *f, m->schemas.v[i]);
        f->is_retyped = !sc_iceberg_partition_fits(&other, f);
    }
    return NULL;
}

static struct sc_error *index_spec(struct sc_arena *a, struct sc_iceberg_metadata *m, const struct sc_json_tree *json) {
    struct sc_iceberg_spec *spec = SC_NEW(a, struct sc_iceberg_spec);
    if (!spec || !sc_vec_push(a, &m->specs, spec))
        return sc_error_no_memory();
    *spec = (struct sc_iceberg_spec){(int32_t)sc_json_get_integer(json, "spec-id", -1), json};
    SC_JSON_EACH(item, json, "fields") {
        struct sc_iceberg_partition_field f;
        if (spec->fields.n == PARTITION_FIELDS_MAX)
            return unsupported(m, SC_F("more than %u partition fields", PARTITION_FIELDS_MAX));
        SC_TRY(index_partition_field(m, item, &f));
        SC_TRY_ALLOC((f.name = sc_arena_str(a, f.name)).p);
        SC_TRY_ALLOC(sc_vec_push(a, &spec->fields, f));
        spec->is_partitioned |= f.transform.kind != SC_TRANSFORM_VOID;
        spec->is_retyped |= f.is_retyped;
    }
    if (spec->is_retyped)
        m->typing_schema_id = m->schema->id;
    return spec->id < 0 ? invalid(m, "a partition spec has no ID") : NULL;
}

static struct sc_error *index_snapshot(struct sc_arena *a, struct sc_iceberg_metadata *m,
                                       const struct sc_json_tree *json) {
    struct sc_iceberg_snapshot *s = SC_NEW(a, struct sc_iceberg_snapshot);
    SC_TRY_ALLOC(s);
    *s = (struct sc_iceberg_snapshot){sc_json_get_integer(json, "snapshot-id", SC_ICEBERG_NONE),
                                      sc_json_get_integer(json, "parent-snapshot-id", SC_ICEBERG_NONE),
                                      sc_json_get_integer(json, "sequence-number", 0),
                                      sc_json_get_integer(json, "timestamp-ms", SC_ICEBERG_NONE),
                                      sc_json_get_integer(json, "schema-id", SC_ICEBERG_NONE),
                                      sc_json_get_text(sc_json_get(json, "summary"), "operation"),
                                      json,
                                      sc_json_get(json, "summary")};
    const uint64_t key = (uint64_t)s->id;
    if (s->id == SC_ICEBERG_NONE || s->time_ms < 0 || s->time_ms > INT64_MAX / 1000 || s->sequence < 0)
        return invalid(m, "a snapshot lacks its ID or its time");
    if (sc_iceberg_snapshot_by_id(m, s->id))
        return invalid(m, SC_F("two snapshots have the ID %" PRId64, s->id));
    return sc_vec_push(a, &m->snapshots, s) && sc_map_put(a, &m->snapshots_by_id, sc_map_key_u64(&key), s)
               ? NULL
               : sc_error_no_memory();
}

/* Each walk up the parents ends where an earlier one has been. */
static struct sc_error *check_ancestry(struct sc_arena *a, const struct sc_iceberg_metadata *m) {
    struct sc_map walks = {0};
    for (size_t i = 0; i < m->snapshots.n; i++)
        for (const struct sc_iceberg_snapshot *s = m->snapshots.v[i]; s; s = sc_iceberg_parent(m, s)) {
            const uint64_t key = (uint64_t)s->id;
            const void *walk = sc_map_get(&walks, sc_map_key_u64(&key));
            if (walk == (const void *)&m->snapshots.v[i])
                return invalid(m, SC_F("the snapshot %" PRId64 " is its own ancestor", s->id));
            if (walk)
                break;
            if (!sc_map_put(a, &walks, sc_map_key_u64(&key), (void *)&m->snapshots.v[i]))
                return sc_error_no_memory();
        }
    SC_JSON_EACH(ref, m->document, "refs")
        if (!sc_iceberg_snapshot_by_id(m, sc_json_get_integer(ref, "snapshot-id", SC_ICEBERG_NONE)))
            return invalid(m, SC_F("the snapshot of the ref " SC_STR_FMT " is missing", SC_STR_ARG(ref->key)));
    return NULL;
}

struct sc_error *sc_iceberg_metadata_index(struct sc_arena *a, struct sc_iceberg_metadata *m) {
    struct sc_json_tree *d = m->document, *properties;
    SC_TRY(sc_json_container(a, d, "properties", JK_OBJECT, &properties));
    *m = (struct sc_iceberg_metadata){m->path,
                                      m->name,
                                      d,
                                      (int)sc_json_get_integer(d, "format-version", 0),
                                      sc_json_get_text(d, "location"),
                                      .properties = properties,
                                      .typing_schema_id = SC_ICEBERG_NONE};
    SC_JSON_EACH(json, d, "schemas") {
        struct sc_iceberg_schema *s;
        SC_TRY(sc_iceberg_schema_parse(a, m->path, json, &s));
        SC_TRY_ALLOC(sc_vec_push(a, &m->schemas, s));
    }
    if (!(m->schema = sc_iceberg_schema_by_id(m, sc_json_get_integer(d, "current-schema-id", -1))))
        return invalid(m, "its current schema is missing");
    SC_JSON_EACH(json, d, "partition-specs")
        SC_TRY(index_spec(a, m, json));
    if (!(m->spec = sc_iceberg_spec_by_id(m, sc_json_get_integer(d, "default-spec-id", -1))))
        return invalid(m, "its default partition spec is missing");
    SC_JSON_EACH(json, d, "sort-orders")
        if (sc_json_get_integer(json, "order-id", -1) == sc_json_get_integer(d, "default-sort-order-id", 0))
            m->sort_order = json;
    SC_JSON_EACH(json, d, "snapshots")
        SC_TRY(index_snapshot(a, m, json));
    return check_ancestry(a, m);
}

/* ---- what older writers omit ---- */

static struct sc_error *put_default(struct sc_arena *a, struct sc_json_tree *object, const char *key, int64_t value) {
    return sc_json_get(object, key) ? NULL : sc_json_put_int(a, object, key, value);
}

static struct sc_error *complete_specs(struct sc_arena *a, struct sc_json_tree *d) {
    int64_t last = SC_ICEBERG_FIRST_PARTITION_ID - 1;
    struct sc_buf b = {0};
    if (!sc_json_get(d, "partition-specs") && sc_json_get(d, "partition-spec")) {
        sc_json_open(&b, NULL, '{');
        sc_json_int(&b, "spec-id", 0);
        sc_json_write_tree(a, &b, "fields", sc_json_get(d, "partition-spec"));
        sc_json_close(&b, '}');
        SC_TRY(sc_json_append(a, d, "partition-specs", &b));
        SC_TRY(sc_json_put_int(a, d, "default-spec-id", 0));
    }
    SC_JSON_EACH(spec, d, "partition-specs") {
        int64_t id = SC_ICEBERG_FIRST_PARTITION_ID;
        SC_JSON_EACH(field, spec, "fields") {
            if (field->kind == JK_OBJECT)
                SC_TRY(put_default(a, sc_json_editable(field), "field-id", id++));
            last = SC_MAX(last, sc_json_get_integer(field, "field-id", 0));
        }
    }
    return put_default(a, d, "last-partition-id", last);
}

static struct sc_error *complete_version_1(struct sc_arena *a, struct sc_json_tree *d) {
    struct sc_json_tree *schema = sc_json_editable(sc_json_get(d, "schema"));
    struct sc_buf b = {0};
    if (!sc_json_get(d, "schemas") && schema && schema->kind == JK_OBJECT) {
        SC_TRY(put_default(a, schema, "schema-id", 0));
        sc_json_write_tree(a, &b, NULL, schema);
        SC_TRY(sc_json_append(a, d, "schemas", &b));
        SC_TRY(sc_json_put_int(a, d, "current-schema-id", sc_json_get_integer(schema, "schema-id", 0)));
    }
    if (!sc_json_get(d, "sort-orders")) {
        sc_json_literal(&b, NULL, "{\"order-id\":0,\"fields\":[]}");
        SC_TRY(sc_json_append(a, d, "sort-orders", &b));
    }
    SC_TRY(put_default(a, d, "default-sort-order-id", 0));
    return complete_specs(a, d);
}

static struct sc_error *complete_refs(struct sc_arena *a, struct sc_iceberg_metadata *m) {
    const int64_t current = sc_json_get_integer(m->document, "current-snapshot-id", -1);
    struct sc_json_tree *refs;
    struct sc_buf b = {0};
    SC_TRY(sc_json_container(a, m->document, "refs", JK_OBJECT, &refs));
    if (sc_json_get(refs, SC_ICEBERG_MAIN))
        return sc_json_get_integer(sc_json_get(refs, SC_ICEBERG_MAIN), "snapshot-id", -1) == current
                   ? NULL
                   : invalid(m, "its main branch is not at its current snapshot");
    if (current == -1)
        return NULL;
    sc_put_fmt(&b, "{\"snapshot-id\":%" PRId64 ",\"type\":\"branch\"}", current);
    return sc_json_put_value(a, refs, SC_STR(SC_ICEBERG_MAIN), &b);
}

struct sc_error *sc_iceberg_metadata_parse(struct sc_arena *a, const char *path, const char *name, struct sc_str text,
                                           struct sc_iceberg_metadata *ret) {
    const struct sc_json_tree *tree;
    SC_TRY(sc_json_tree_parse(a, text, &tree));
    return sc_iceberg_metadata_of(a, path, name, tree, ret);
}

struct sc_error *sc_iceberg_outline(struct sc_arena *a, struct sc_str text, uint32_t depth,
                                    const struct sc_json_tree **ret) {
    const struct sc_str summary = SC_STR("summary");
    return sc_json_tree_project(a, text, &(struct sc_json_projection){depth + 3, &summary, 1, .omits = true}, ret);
}

struct sc_error *sc_iceberg_metadata_of(struct sc_arena *a, const char *path, const char *name,
                                        const struct sc_json_tree *tree, struct sc_iceberg_metadata *ret) {
    *ret = (struct sc_iceberg_metadata){path, name, sc_json_editable(tree)};
    const int64_t version = sc_json_get_integer(tree, "format-version", 0);
    if (version < 1)
        return invalid(ret, tree ? "it has no format version" : "it is not JSON");
    if (version > SC_ICEBERG_VERSION_MAX)
        return unsupported(ret, SC_F("format version %" PRId64, version));
    if (sc_json_get_first(tree, "encryption-keys") || sc_json_get(sc_json_get(tree, "properties"), "encryption.key-id"))
        return unsupported(ret, "encryption");
    if (!sc_json_get_text(tree, "location").n)
        return invalid(ret, "it has no location");
    if (version == 1)
        SC_TRY(complete_version_1(a, ret->document));
    SC_TRY(complete_refs(a, ret));
    return sc_iceberg_metadata_index(a, ret);
}

struct sc_error *sc_iceberg_metadata_finish(struct sc_arena *a, struct sc_iceberg_metadata *m) {
    const struct sc_json_tree *schema = NULL;
    SC_JSON_EACH(json, m->version == 1 ? m->document : NULL, "schemas")
        schema = sc_json_get_integer(json, "schema-id", 0) == m->schema->id ? json : schema;
    SC_TRY(sc_json_put_copy(a, m->document, "schema", schema));
    return sc_json_put_copy(a, m->document, "partition-spec", schema ? sc_json_get(m->spec->json, "fields") : NULL);
}

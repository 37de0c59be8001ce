#include "base/json_writer.h"
#include "definition.h"
#include "roles/common/column/json.h"
#include "statistics.h"

static struct sc_delta_column *find_physical(struct sc_delta_column *parent, const struct sc_json_tree *names) {
    if (!names)
        return parent->parent ? parent : NULL;
    SC_DELTA_EACH(c, parent->children)
        if (sc_str_eq(sc_delta_physical_name(c), names->text))
            return find_physical(c, names->next);
    return NULL;
}

struct sc_error *sc_delta_load_definition(struct sc_delta_transaction *t, const struct sc_delta_snapshot *from) {
    const struct sc_delta_metadata *m = &from->metadata;
    const struct sc_json_tree *domain;
    struct sc_str properties = {0};
    SC_TRY(sc_delta_load_features(t, m));
    SC_TRY(sc_delta_columns_load(t->a, m, &t->row));
    if (m->properties)
        SC_TRY(sc_json_tree_text(t->a, m->properties, &properties));
    SC_TRY(sc_json_object_parse(t->a, properties, &t->properties));
    if (!m->is_mapped && sc_delta_is_mapped(t)) /* its protocol is too old for the property to count */
        sc_json_remove(&t->properties, SC_STR(SC_DELTA_MAPPING_MODE));
    t->has_unmapped_files = !m->is_mapped;
    t->description = sc_json_get_text(m->action.tree, "description");
    t->partition = t->clustering = (struct sc_delta_columns){0};
    for (uint32_t i = 0; i < m->n_partition; i++)
        SC_TRY_ALLOC(sc_vec_push(t->a, &t->partition, t->row->children.v[m->partition[i]]));
    SC_TRY(sc_delta_domain(t->a, from, SC_DELTA_CLUSTERING_DOMAIN, &domain));
    for (const struct sc_json_tree *path = sc_json_get_first(domain, "clusteringColumns"); path; path = path->next) {
        struct sc_delta_column *c = find_physical(t->row, path->first);
        if (c)
            SC_TRY_ALLOC(sc_vec_push(t->a, &t->clustering, c));
    }
    return NULL;
}

struct sc_error *sc_delta_require_column(const struct sc_delta_transaction *t, const struct sc_ast_name *name,
                                         struct sc_delta_column **ret) {
    *ret = t->row;
    for (uint32_t i = 0; i < name->n; i++) {
        const struct sc_delta_columns siblings = (*ret)->children;
        struct sc_str names;
        if ((*ret = sc_delta_child(t->a, *ret, name->parts[i])))
            continue;
        SC_TRY(sc_delta_column_list(t->a, siblings, ", ", &names));
        return sc_error_at(
            SC_ERR(COLUMN_NOT_FOUND, {"objectName", SC_DELTA_TEXT(name->parts[i])}, {"proposal", SC_DELTA_TEXT(names)}),
            name->at);
    }
    return NULL;
}

/* ---- names in files ---- */

bool sc_delta_is_mapped(const struct sc_delta_transaction *t) {
    const struct sc_str mode = sc_json_get_text(&t->properties, SC_DELTA_MAPPING_MODE);
    return mode.n && !sc_str_ieqc(mode, "none");
}

static struct sc_error *name_uniquely(struct sc_arena *a, struct sc_json_tree *object, const char *key,
                                      const char *prefix) {
    struct sc_uuid id;
    if (sc_json_get(object, key))
        return NULL;
    SC_TRY(sc_uuid_new(id.text));
    return sc_delta_set_text(a, object, key, sc_str_c(SC_F("%scol-%s", prefix, id.text)));
}

/* The IDs of dropped columns are never used again, since old files have them. */
static struct sc_error *map_columns(struct sc_delta_transaction *t, struct sc_delta_columns all) {
    int64_t last = SC_MAX(sc_json_get_integer(&t->properties, SC_DELTA_MAX_COLUMN_ID, 0),
                          sc_json_get_integer(t->metadata.properties, SC_DELTA_MAX_COLUMN_ID, 0));
    if (t->has_unmapped_files && sc_str_ieqc(sc_json_get_text(&t->properties, SC_DELTA_MAPPING_MODE), "id"))
        return SC_DELTA_ERR(t, MAPPING_MODE, "id");
    SC_DELTA_EACH(c, all)
        last = SC_MAX(last, sc_json_get_integer(&c->metadata, SC_DELTA_FIELD_ID, 0));
    SC_DELTA_EACH(c, all) {
        if (!sc_delta_is_struct(c->parent) || sc_json_get(&c->metadata, SC_DELTA_FIELD_ID))
            continue;
        if (last >= INT32_MAX)
            return SC_DELTA_ERR(t, NOT_ALLOWED, "further columns, since it has no field IDs left");
        SC_TRY(sc_delta_set_number(t->a, &c->metadata, SC_DELTA_FIELD_ID, ++last));
        SC_TRY(t->has_unmapped_files ? sc_delta_set_text(t->a, &c->metadata, SC_DELTA_PHYSICAL_NAME, c->name)
                                     : name_uniquely(t->a, &c->metadata, SC_DELTA_PHYSICAL_NAME, ""));
    }
    return sc_delta_set_text(t->a, &t->properties, SC_DELTA_MAX_COLUMN_ID, sc_str_c(SC_F("%" PRId64, last)));
}

/* ---- the action ---- */

struct sc_error *sc_delta_metadata_json(const struct sc_delta_transaction *t, struct sc_str *ret) {
    const struct sc_json_tree *old = t->metadata.action.tree;
    const struct sc_type *type = sc_delta_column_field(t->a, t->row, SC_DELTA_AS_LOGGED).type;
    struct sc_str schema, properties;
    struct sc_buf b = {0};
    SC_TRY_ALLOC(type);
    sc_type_json(&b, type);
    SC_TRY(sc_buf_finish(&b, t->a, &schema));
    SC_TRY(sc_json_tree_text(t->a, &t->properties, &properties));
    sc_json_open(&b, NULL, '{');
    sc_json_str(&b, "id", old ? sc_json_get_text(old, "id") : sc_str_c(t->id.text));
    if (sc_json_get(old, "name"))
        sc_json_str(&b, "name", sc_json_get_text(old, "name"));
    if (t->description.p)
        sc_json_str(&b, "description", t->description);
    sc_json_literal(&b, "format", "{\"provider\":\"parquet\",\"options\":{}}");
    sc_json_str(&b, "schemaString", schema);
    sc_json_open(&b, "partitionColumns", '[');
    SC_DELTA_EACH(c, t->partition)
        sc_json_str(&b, NULL, c->name);
    sc_json_close(&b, ']');
    sc_json_literal(&b, "configuration", properties.p);
    sc_json_int(&b, "createdTime", sc_json_get_integer(old, "createdTime", sc_delta_now_ms(t)));
    sc_json_close(&b, '}');
    return sc_buf_finish(&b, t->a, ret);
}

/* So nothing is committed that readers would refuse. */
static struct sc_error *read_back(struct sc_delta_transaction *t) {
    struct sc_delta_metadata m = {.protocol.path = t->table.log.root.p, .action.path = t->table.log.root.p};
    struct sc_str protocol, metadata;
    SC_TRY(sc_delta_protocol_json(t, &protocol));
    SC_TRY(sc_delta_metadata_json(t, &metadata));
    SC_TRY(sc_json_tree_parse(t->a, protocol, &m.protocol.tree));
    SC_TRY(sc_json_tree_parse(t->a, metadata, &m.action.tree));
    struct sc_error *e = sc_delta_metadata_parse(t->a, &t->table.log, &m);
    if (!e)
        t->metadata = m;
    if (!e || e->cls != SC_E_DELTA_LOG_CORRUPT)
        return e;
    struct sc_error *refusal =
        SC_DELTA_ERR(t, NOT_ALLOWED, SC_F("this definition: %s", sc_error_param(e, SC_STR("reason"))));
    sc_error_free(e);
    return refusal;
}

struct sc_error *sc_delta_finish_definition(struct sc_delta_transaction *t) {
    struct sc_delta_columns all = {0};
    SC_TRY(sc_delta_check_duties(t));
    SC_TRY(sc_delta_check_managed_actions(t));
    SC_TRY(sc_delta_index_columns(t));
    if (!t->is_redefined)
        return NULL;
    SC_TRY(sc_delta_descendants(t->a, t->row, &all));
    SC_TRY(sc_delta_validate(t, all));
    SC_TRY(sc_delta_add_required_features(t, all));
    if (sc_delta_is_mapped(t))
        SC_TRY(map_columns(t, all));
    if (sc_delta_is_on(t, "delta.enableRowTracking")) {
        SC_TRY(name_uniquely(t->a, &t->properties, SC_DELTA_ROW_ID_COLUMN, "_row-id-"));
        SC_TRY(name_uniquely(t->a, &t->properties, SC_DELTA_ROW_VERSION_COLUMN, "_row-commit-version-"));
    }
    return read_back(t);
}

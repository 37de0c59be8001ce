/* A table's columns. Spark's types are parsed as everywhere; Delta's additions are in the metadata of fields. */
#include "base/name_index.h"

#include <errno.h>
#include "metadata.h"
#include "roles/common/column/json.h"
#include "roles/driver/compiler/compile.h"

struct parser {
    struct sc_arena *a;
    struct sc_delta_metadata *m;
    bool maps_by_id;
};

static struct sc_error *invalid(const struct parser *p, const char *problem, struct sc_str name) {
    return SC_ERR(DELTA_LOG_CORRUPT, {"path", p->m->action.path},
                  {"reason", SC_F("%s '" SC_STR_FMT "'", problem, (int)name.n, name.p ? name.p : "")});
}

/* A DataFrame must not carry these on to the tables that it is written to. */
static bool is_internal(struct sc_str key) {
    return sc_str_starts(key, SC_STR("delta.")) || sc_str_starts(key, SC_STR("parquet.field."));
}

static struct sc_error *strip_metadata(struct sc_arena *a, struct sc_field *field) {
    const struct sc_json_tree *all;
    struct sc_json_tree kept = {JK_OBJECT}, **link = &kept.first;
    SC_TRY(sc_json_tree_parse(a, field->metadata, &all));
    for (struct sc_json_tree *member = all ? all->first : NULL; member; member = member->next) {
        if (is_internal(member->key))
            continue;
        *link = member;
        link = &member->next;
    }
    *link = NULL;
    field->metadata = SC_STR("");
    return kept.first ? sc_json_tree_text(a, &kept, &field->metadata) : NULL;
}

static struct sc_error *copy_fields(struct sc_arena *a, const struct sc_type **type, struct sc_field **ret) {
    struct sc_type *copy = SC_NEW(a, struct sc_type);
    *ret = SC_NEW_N(a, struct sc_field, (*type)->n_fields);
    if (!copy || !*ret)
        return sc_error_no_memory();
    *copy = **type;
    copy->fields = memcpy(*ret, copy->fields, copy->n_fields * sizeof **ret);
    *type = copy;
    return NULL;
}

static struct sc_error *copy_lengths(struct sc_arena *a, const struct sc_type *declared, const struct sc_type **type) {
    struct sc_field *fields;
    if ((*type)->id == SC_T_STRING && !(*type)->collation && sc_type_is_string(declared))
        *type = declared;
    if (!(*type)->n_fields || declared->id != (*type)->id)
        return NULL;
    SC_TRY(copy_fields(a, type, &fields));
    for (uint32_t i = 0; i < SC_MIN(declared->n_fields, (*type)->n_fields); i++)
        if (declared->id != SC_T_STRUCT || sc_str_eq(declared->fields[i].name, fields[i].name))
            SC_TRY(copy_lengths(a, declared->fields[i].type, &fields[i].type));
    return NULL;
}

/* The log has CHAR(n) and VARCHAR(n) as strings, with the declared type beside them. */
static struct sc_error *restore_lengths(const struct parser *p, const struct sc_json_tree *metadata,
                                        struct sc_field *field) {
    const struct sc_str text = sc_json_get_text(metadata, "__CHAR_VARCHAR_TYPE_STRING");
    const struct sc_type *row;
    if (!text.n)
        return NULL;
    const char *ddl = sc_arena_printf(p->a, "c " SC_STR_FMT, SC_STR_ARG(text));
    SC_TRY_ALLOC(ddl);
    struct sc_error *e = sc_parse_schema(p->a, NULL, sc_str_c(ddl), &row);
    if (e)
        return sc_error_because(invalid(p, "its schema has the invalid type", text), e);
    return copy_lengths(p->a, row->fields->type, &field->type);
}

static struct sc_error *map_field(const struct parser *p, const struct sc_json_tree *metadata,
                                  struct sc_column_mapping *ret) {
    ret->physical_name = sc_json_get_text(metadata, "delta.columnMapping.physicalName");
    if (p->maps_by_id)
        ret->id = sc_json_get_integer(metadata, "delta.columnMapping.id", SC_NO_ID);
    if (!ret->physical_name.n || (p->maps_by_id && ret->id == SC_NO_ID))
        return invalid(p, "its column mapping lacks the field", ret->name);
    return NULL;
}

/* `json` is what *type was parsed from, which has bounded its depth. */
static struct sc_error *walk(const struct parser *p, const struct sc_json_tree *json, const struct sc_type **type,
                             struct sc_column_mapping *mapping) {
    const struct sc_type *from = *type;
    if (!from->n_fields || from->udt.n) /* Delta does not map the fields of user-defined types */
        return NULL;
    struct sc_field *fields;
    SC_TRY(copy_fields(p->a, type, &fields));
    SC_TRY_ALLOC(mapping->children = SC_NEW_N(p->a, struct sc_column_mapping, from->n_fields));
    mapping->n_children = from->n_fields;
    const struct sc_json_tree *field = sc_json_get_first(json, "fields");
    for (uint32_t i = 0; i < from->n_fields; i++, field = field ? field->next : NULL) {
        const struct sc_json_tree *inner = sc_json_get(json, from->id == SC_T_ARRAY ? "elementType"
                                                             : i                    ? "valueType"
                                                                                    : "keyType");
        mapping->children[i] = (struct sc_column_mapping){fields[i].name, fields[i].name, SC_NO_ID};
        if (from->id == SC_T_STRUCT) {
            inner = sc_json_get(field, "type");
            SC_TRY(strip_metadata(p->a, &fields[i]));
            SC_TRY(restore_lengths(p, sc_json_get(field, "metadata"), &fields[i]));
            if (p->m->is_mapped)
                SC_TRY(map_field(p, sc_json_get(field, "metadata"), &mapping->children[i]));
        }
        SC_TRY(walk(p, inner, &fields[i].type, &mapping->children[i]));
    }
    return NULL;
}

static struct sc_error *find_partition_columns(const struct parser *p) {
    struct sc_delta_metadata *m = p->m;
    const struct sc_json_tree *name = sc_json_get_first(m->action.tree, "partitionColumns");
    const struct sc_names names = SC_NAMES(m->schema.fields, m->schema.n, name);
    struct sc_hash_index index = {0};
    for (uint32_t i = 0; i < names.n; i++)
        if (sc_names_exact(p->a, &index, names, m->schema.fields[i].name) < i)
            return invalid(p, "its schema has two columns named", m->schema.fields[i].name);
    SC_TRY_ALLOC(m->partition = SC_NEW_N(p->a, uint32_t, sc_json_count(name)));
    for (; name; name = name->next) {
        const uint32_t at = sc_names_best(p->a, &index, names, name->text);
        if (at == names.n || !name->text.n || sc_phys_of(m->schema.fields[at].type) > SC_P_STR)
            return invalid(p, "its schema has no column of a primitive type for the partition column", name->text);
        m->partition[m->n_partition++] = at;
    }
    return NULL;
}

struct sc_error *sc_delta_parse_schema(struct sc_arena *a, struct sc_delta_metadata *m) {
    const struct sc_str text = sc_json_get_text(m->action.tree, "schemaString");
    const struct sc_str mode = sc_json_get_text(m->properties, "delta.columnMapping.mode");
    const struct parser p = {a, m, sc_str_ieqc(mode, "id")};
    const struct sc_json_tree *json;
    m->is_mapped = p.maps_by_id || sc_str_ieqc(mode, "name");
    if (mode.n && !m->is_mapped && !sc_str_ieqc(mode, "none"))
        return invalid(&p, "it has the unknown column mapping mode", mode);
    m->is_mapped &= m->reader_version >= 2; /* before that, it was a property like any other */
    SC_TRY(sc_json_tree_parse(a, text, &json));
    errno = 0; /* the parser does not say why it fails */
    const struct sc_type *row = json ? sc_type_from_json(a, text) : NULL;
    if (!row && errno == ENOMEM)
        return sc_error_no_memory();
    if (!row || row->id != SC_T_STRUCT || row->udt.n)
        return invalid(&p, "it has invalid JSON or an unknown type in", SC_STR("schemaString"));
    SC_TRY(walk(&p, json, &row, &m->columns));
    m->schema = (struct sc_schema){row->n_fields, (struct sc_field *)(uintptr_t)row->fields}; /* not written */
    return find_partition_columns(&p);
}

#include "mapped.h"

#include "base/uuid.h"
#include "roles/common/formats/snapshot/data_file.h"
#include "roles/common/formats/snapshot/mapping.h"
#include "roles/common/value/geo.h"

#define SHOWN_BYTES_MAX 60u
#define VARIANT_LEAVES 2u

static struct sc_error *bad_mapping(void) {
    return SC_ERR(INTERNAL_ERROR, {"message", "A write has a column mapping that does not fit its rows."});
}

static bool fits(const struct sc_column_mapping *m, const struct sc_type *type) {
    if (m->is_uuid)
        return sc_type_is_string(type);
    return !m->fixed_size || (type->id == SC_T_BINARY && m->fixed_size <= INT32_MAX);
}

static struct sc_error *map_fields(struct sc_arena *a, const struct sc_field *from, uint32_t n,
                                   const struct sc_column_mapping *parent, struct sc_field **ret) {
    if (parent->n_children != n)
        return bad_mapping();
    SC_TRY_ALLOC(*ret = SC_NEW_N(a, struct sc_field, n));
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_column_mapping *m = &parent->children[i];
        struct sc_field *to = &(*ret)[i], *children = NULL;
        struct sc_type *type = SC_NEW(a, struct sc_type);
        const char *metadata = sc_arena_printf(a, "{\"" SC_FIELD_ID_KEY "\":%" PRId64 "}", m->id);
        if (!type || !metadata)
            return sc_error_no_memory();
        if (!fits(m, from[i].type))
            return bad_mapping();
        *type = *(m->is_uuid ? sc_type_of(SC_T_BINARY) : from[i].type);
        if (type->n_fields)
            SC_TRY(map_fields(a, type->fields, type->n_fields, m, &children));
        type->fields = children;
        *to = (struct sc_field){m->physical_name, type, !m->is_required};
        if (m->id != SC_NO_ID)
            to->metadata = sc_str_c(metadata);
    }
    return NULL;
}

/* Returns the leaf after those of the fields, of which `leaf` is the first. */
static uint32_t mark_fixed(struct sc_pq_tree *tree, uint32_t leaf, const struct sc_field *fields,
                           const struct sc_column_mapping *parent) {
    for (uint32_t i = 0; i < parent->n_children; i++) {
        const struct sc_column_mapping *m = &parent->children[i];
        const struct sc_type *type = fields[i].type;
        struct sc_pq_node *node = &tree->nodes[tree->leaves[leaf]];
        if (m->is_uuid || m->fixed_size) {
            node->type = SC_PQ_FIXED;
            node->length = (int32_t)(m->is_uuid ? SC_UUID_BYTES : m->fixed_size);
            node->logical = m->is_uuid ? SC_PQ_UUID : SC_PQ_PLAIN_TYPE;
        }
        if (type->n_fields)
            leaf = mark_fixed(tree, leaf, type->fields, m);
        else
            leaf += type->id == SC_T_VARIANT ? VARIANT_LEAVES : 1;
    }
    return leaf;
}

struct sc_error *sc_pq_mapped_tree(struct sc_arena *a, const struct sc_schema *rows, struct sc_str mapping,
                                   const struct sc_pq_write_options *o, const struct sc_schema **ret_schema,
                                   struct sc_pq_tree *ret_tree) {
    const struct sc_column_mapping *root;
    struct sc_schema *schema = SC_NEW(a, struct sc_schema);
    SC_TRY_ALLOC(schema);
    SC_TRY(sc_column_mapping_decode(a, mapping, &root));
    schema->n = rows->n;
    SC_TRY(map_fields(a, rows->fields, rows->n, root, &schema->fields));
    SC_TRY(sc_pq_tree_make(a, schema, o, ret_tree));
    mark_fixed(ret_tree, 0, schema->fields, root);
    *ret_schema = schema;
    return NULL;
}

static struct sc_error *refuse(const struct sc_pq_node *leaf, const char *reason) {
    return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Cannot write the field " SC_STR_FMT, SC_STR_ARG(leaf->name))},
                  {"reason", reason});
}

static struct sc_error *parse_uuid(struct sc_arena *a, const struct sc_pq_node *leaf, struct sc_strv *value) {
    const struct sc_str text = sc_strv_str(value);
    char *bytes = sc_arena_alloc(a, SC_UUID_BYTES);
    SC_TRY_ALLOC(bytes);
    if (!sc_uuid_to_bytes(text, bytes))
        return refuse(leaf, text.n > SHOWN_BYTES_MAX ? "its value is too long for a UUID"
                                                     : SC_F("'" SC_STR_FMT "' is not a UUID", SC_STR_ARG(text)));
    *value = sc_strv_make(bytes, SC_UUID_BYTES);
    return NULL;
}

struct sc_error *sc_pq_stored_bytes(struct sc_arena *a, const struct sc_pq_node *leaf, struct sc_vec *v,
                                    struct sc_pq_slots *slots) {
    struct sc_strv *values = SC_NEW_N(a, struct sc_strv, slots->n);
    uint32_t *rows = SC_NEW_N(a, uint32_t, slots->n);
    if (!values || !rows)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < slots->n; i++) {
        rows[i] = slots->row[i] == SC_PQ_NO_ROW ? SC_PQ_NO_ROW : i;
        if (rows[i] == SC_PQ_NO_ROW)
            continue;
        values[i] = ((const struct sc_strv *)sc_vec_values(v))[sc_vec_index(v, slots->row[i])];
        if (leaf->logical == SC_PQ_UUID)
            SC_TRY(parse_uuid(a, leaf, &values[i]));
        if (sc_pq_is_geospatial(leaf)) {
            const struct sc_str shape = sc_str_sub(sc_strv_str(&values[i]), SC_GEO_HEAD, values[i].n);
            values[i] = sc_strv_make(shape.p, (uint32_t)shape.n);
        } else if (values[i].n != (uint32_t)leaf->length)
            return refuse(leaf, SC_F("its type is fixed[%d], and a value has %u bytes", leaf->length, values[i].n));
    }
    *v = (struct sc_vec){.type = sc_type_of(SC_T_BINARY), .phys = SC_P_STR, .data = values};
    slots->row = rows;
    return NULL;
}

/* The type tree of a file, with Spark's types. */
#include "tail.h"

#include "roles/common/column/json.h"
#include "roles/common/serde/forms.h"

#define DEPTH_MAX 63u     /* with the row, as many levels as a plan's types may have */
#define HIVE_11_SCALE 10u /* Hive 0.11's decimals have no precision and scale */

struct builder {
    struct sc_orc_tail *tail;
    const Orc__Footer *footer;
    const char *problem;
};

/* Empty if the type lacks it. */
static struct sc_str attribute(const Orc__Type *m, const char *key) {
    for (size_t i = m->n_attributes; i--;)
        if (sc_str_eqc(sc_protobuf_str(m->attributes[i]->key), key))
            return sc_protobuf_str(m->attributes[i]->value);
    return SC_STR("");
}

/* Spark stores some of its types as integers, and names them in an attribute. */
static struct sc_error *annotated_type(struct sc_arena *a, const Orc__Type *m, const struct sc_type **type) {
    const struct sc_str name = attribute(m, SC_ORC_SPARK_TYPE);
    if (!name.n)
        return NULL;
    const char *json = sc_arena_printf(a, "\"" SC_STR_FMT "\"", SC_STR_ARG(name));
    SC_TRY_ALLOC(json);
    const struct sc_type *t = sc_type_from_json(a, sc_str_c(json));
    if (t && t->id >= SC_T_TIMESTAMP_NTZ && t->id <= SC_T_INTERVAL_DT && sc_phys_of(t) == sc_phys_of(*type))
        *type = t;
    return NULL;
}

static struct sc_error *leaf_type(struct builder *b, const Orc__Type *m, struct sc_orc_node *node) {
    static const uint8_t ids[SC_ORC_UNKNOWN_KIND + 1] = {
        [SC_ORC_BOOLEAN] = SC_T_BOOLEAN,   [SC_ORC_BYTE] = SC_T_BYTE,           [SC_ORC_SHORT] = SC_T_SHORT,
        [SC_ORC_INT] = SC_T_INT,           [SC_ORC_LONG] = SC_T_LONG,           [SC_ORC_FLOAT] = SC_T_FLOAT,
        [SC_ORC_DOUBLE] = SC_T_DOUBLE,     [SC_ORC_STRING] = SC_T_STRING,       [SC_ORC_BINARY] = SC_T_BINARY,
        [SC_ORC_DATE] = SC_T_DATE,         [SC_ORC_VARCHAR] = SC_T_STRING,      [SC_ORC_CHAR] = SC_T_STRING,
        [SC_ORC_INSTANT] = SC_T_TIMESTAMP, [SC_ORC_TIMESTAMP] = SC_T_TIMESTAMP,
    };
    node->type = sc_type_of((enum sc_type_id)ids[node->kind]);
    if (node->kind == SC_ORC_INT || node->kind == SC_ORC_LONG)
        return annotated_type(&b->tail->mem, m, &node->type);
    if (node->kind != SC_ORC_DECIMAL)
        return NULL;
    const bool is_stated = m->precision != 0;
    const uint64_t precision = is_stated ? m->precision : SC_DECIMAL_MAX;
    const uint64_t scale = is_stated ? m->scale : HIVE_11_SCALE;
    if (precision > SC_DECIMAL_MAX || scale > precision)
        b->problem = "a decimal type has an invalid precision or scale";
    else
        SC_TRY_ALLOC(node->type = sc_type_decimal(&b->tail->mem, (unsigned)precision, (unsigned)scale));
    return NULL;
}

static struct sc_error *nested_type(struct builder *b, const Orc__Type *m, struct sc_orc_node *node) {
    struct sc_arena *a = &b->tail->mem;
    struct sc_type *t = SC_NEW(a, struct sc_type);
    struct sc_field *fields = SC_NEW_N(a, struct sc_field, node->n_children);
    if (!t || !fields)
        return sc_error_no_memory();
    const bool is_struct = node->kind == SC_ORC_STRUCT, is_map = node->kind == SC_ORC_MAP;
    if (node->n_children != (is_struct ? m->n_names : is_map ? 2 : 1)) {
        b->problem = "a nested type has the wrong number of children";
        return NULL;
    }
    for (uint32_t i = 0; i < node->n_children; i++) {
        const struct sc_str name = is_struct ? sc_protobuf_str(m->names[i])
                                             : sc_str_c(!is_map ? "element"
                                                        : i     ? "value"
                                                                : "key");
        fields[i] = (struct sc_field){name, b->tail->nodes[node->children[i]].type, .nullable = !is_map || i};
    }
    const enum sc_type_id id = is_struct ? SC_T_STRUCT : is_map ? SC_T_MAP : SC_T_ARRAY;
    *t = (struct sc_type){.id = (uint8_t)id, .n_fields = node->n_children, .fields = fields};
    node->type = t;
    return NULL;
}

/* Adds the next type and all below it. */
static struct sc_error *add_node(struct builder *b, unsigned depth) {
    struct sc_orc_tail *t = b->tail;
    if (depth > DEPTH_MAX)
        b->problem = "its types are nested more than 63 levels deep";
    else if (t->n_nodes == b->footer->n_types)
        b->problem = "its schema is incomplete or malformed";
    if (b->problem)
        return NULL;
    const Orc__Type *m = b->footer->types[t->n_nodes];
    struct sc_orc_node *node = &t->nodes[t->n_nodes++];
    node->kind = (uint8_t)SC_MIN(m->kind, (uint64_t)SC_ORC_UNKNOWN_KIND);
    node->n_children = (uint32_t)m->n_children;
    uint32_t *children = SC_NEW_N(&t->mem, uint32_t, node->n_children);
    SC_TRY_ALLOC(node->children = children);
    if (!sc_forms_int(attribute(m, "iceberg.id"), &node->field_id))
        node->field_id = SC_NO_ID;
    t->has_field_ids |= node->field_id != SC_NO_ID;
    for (uint32_t i = 0; i < node->n_children && !b->problem; i++) {
        children[i] = t->n_nodes;
        if (m->children[i] != children[i])
            b->problem = "its types are not in pre-order";
        SC_TRY(add_node(b, depth + 1));
    }
    if (b->problem)
        return NULL;
    const bool is_nested = node->kind >= SC_ORC_LIST && node->kind <= SC_ORC_STRUCT;
    return is_nested ? nested_type(b, m, node) : leaf_type(b, m, node);
}

struct sc_error *sc_orc_read_schema(struct sc_orc_tail *t, const Orc__Footer *footer, const char **ret_problem) {
    struct builder b = {t, footer};
    SC_TRY_ALLOC(t->nodes = SC_NEW_N(&t->mem, struct sc_orc_node, footer->n_types));
    SC_TRY(add_node(&b, 0));
    *ret_problem = b.problem;
    return NULL;
}

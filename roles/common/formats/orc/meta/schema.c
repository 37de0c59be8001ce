/* The type tree of a file, with Spark's types. */
#include "tail.h"

#include "roles/common/column/json.h"
#include "roles/common/serde/forms.h"

#define DEPTH_MAX 63u     /* with the row, as many levels as a plan's types may have */
#define HIVE_11_SCALE 10u /* Hive 0.11's decimals have no precision and scale */

struct builder {
    struct sc_orc_tail *tail;
    struct sc_orc_list types;
    const char *problem;
};

/* Spark stores some of its types as integers, and names them in an attribute. */
static struct sc_error *annotated_type(struct sc_arena *a, struct sc_str message, const struct sc_type **type) {
    struct sc_orc_list attributes;
    SC_TRY(sc_orc_list_read(a, message, SC_ORC_TYPE_ATTRIBUTE, &attributes));
    for (uint32_t i = 0; i < attributes.n; i++) {
        struct sc_orc_message pair;
        sc_orc_message_read(attributes.v[i], &pair);
        if (!sc_str_eqc(pair.bytes[SC_ORC_PAIR_KEY], SC_ORC_SPARK_TYPE))
            continue;
        const char *json = sc_arena_printf(a, "\"" SC_STR_FMT "\"", SC_STR_ARG(pair.bytes[SC_ORC_PAIR_VALUE]));
        SC_TRY_ALLOC(json);
        const struct sc_type *t = sc_type_from_json(a, sc_str_c(json));
        if (t && t->id >= SC_T_TIMESTAMP_NTZ && t->id <= SC_T_INTERVAL_DT && sc_phys_of(t) == sc_phys_of(*type))
            *type = t;
    }
    return NULL;
}

static struct sc_error *read_field_id(struct sc_orc_tail *t, struct sc_str message, struct sc_orc_node *node) {
    struct sc_orc_list attributes;
    node->field_id = SC_NO_ID;
    SC_TRY(sc_orc_list_read(&t->mem, message, SC_ORC_TYPE_ATTRIBUTE, &attributes));
    for (uint32_t i = 0; i < attributes.n; i++) {
        struct sc_orc_message pair;
        int64_t id;
        sc_orc_message_read(attributes.v[i], &pair);
        if (sc_str_eqc(pair.bytes[SC_ORC_PAIR_KEY], "iceberg.id") && sc_forms_int(pair.bytes[SC_ORC_PAIR_VALUE], &id))
            node->field_id = id;
    }
    t->has_field_ids |= node->field_id != SC_NO_ID;
    return NULL;
}

static struct sc_error *leaf_type(struct builder *b, struct sc_str message, const struct sc_orc_message *m,
                                  struct sc_orc_node *node) {
    static const uint8_t ids[SC_ORC_UNKNOWN_KIND + 1] = {
        [SC_ORC_BOOLEAN] = SC_T_BOOLEAN,   [SC_ORC_BYTE] = SC_T_BYTE,           [SC_ORC_SHORT] = SC_T_SHORT,
        [SC_ORC_INT] = SC_T_INT,           [SC_ORC_LONG] = SC_T_LONG,           [SC_ORC_FLOAT] = SC_T_FLOAT,
        [SC_ORC_DOUBLE] = SC_T_DOUBLE,     [SC_ORC_STRING] = SC_T_STRING,       [SC_ORC_BINARY] = SC_T_BINARY,
        [SC_ORC_DATE] = SC_T_DATE,         [SC_ORC_VARCHAR] = SC_T_STRING,      [SC_ORC_CHAR] = SC_T_STRING,
        [SC_ORC_INSTANT] = SC_T_TIMESTAMP, [SC_ORC_TIMESTAMP] = SC_T_TIMESTAMP,
    };
    node->type = sc_type_of((enum sc_type_id)ids[node->kind]);
    if (node->kind == SC_ORC_INT || node->kind == SC_ORC_LONG)
        return annotated_type(&b->tail->mem, message, &node->type);
    if (node->kind != SC_ORC_DECIMAL)
        return NULL;
    const bool is_stated = m->value[SC_ORC_TYPE_PRECISION] != 0;
    const uint64_t precision = is_stated ? m->value[SC_ORC_TYPE_PRECISION] : SC_DECIMAL_MAX;
    const uint64_t scale = is_stated ? m->value[SC_ORC_TYPE_SCALE] : HIVE_11_SCALE;
    if (precision > SC_DECIMAL_MAX || scale > precision)
        b->problem = "a decimal type has an invalid precision or scale";
    else
        SC_TRY_ALLOC(node->type = sc_type_decimal(&b->tail->mem, (unsigned)precision, (unsigned)scale));
    return NULL;
}

static struct sc_error *nested_type(struct builder *b, struct sc_str message, struct sc_orc_node *node) {
    struct sc_arena *a = &b->tail->mem;
    struct sc_type *t = SC_NEW(a, struct sc_type);
    struct sc_field *fields = SC_NEW_N(a, struct sc_field, node->n_children);
    struct sc_orc_list names;
    if (!t || !fields)
        return sc_error_no_memory();
    SC_TRY(sc_orc_list_read(a, message, SC_ORC_TYPE_NAME, &names));
    const bool is_struct = node->kind == SC_ORC_STRUCT, is_map = node->kind == SC_ORC_MAP;
    if (node->n_children != (is_struct ? names.n : is_map ? 2 : 1)) {
        b->problem = "a nested type has the wrong number of children";
        return NULL;
    }
    for (uint32_t i = 0; i < node->n_children; i++) {
        const struct sc_str name = is_struct ? names.v[i] : sc_str_c(!is_map ? "element" : i ? "value" : "key");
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
    struct sc_orc_message m;
    if (depth > DEPTH_MAX)
        b->problem = "its types are nested more than 63 levels deep";
    else if (t->n_nodes == b->types.n || !sc_orc_message_read(b->types.v[t->n_nodes], &m))
        b->problem = "its schema is incomplete or malformed";
    if (b->problem)
        return NULL;
    const struct sc_str message = b->types.v[t->n_nodes];
    struct sc_orc_node *node = &t->nodes[t->n_nodes++];
    node->kind = (uint8_t)SC_MIN(m.value[SC_ORC_TYPE_KIND], (uint64_t)SC_ORC_UNKNOWN_KIND);
    node->n_children = (uint32_t)sc_orc_numbers_read(message, SC_ORC_TYPE_SUBTYPES, NULL, 0);
    uint64_t *stated = SC_NEW_N(&t->mem, uint64_t, node->n_children);
    uint32_t *children = SC_NEW_N(&t->mem, uint32_t, node->n_children);
    if (!stated || !children)
        return sc_error_no_memory();
    node->children = children;
    SC_TRY(read_field_id(t, message, node));
    sc_orc_numbers_read(message, SC_ORC_TYPE_SUBTYPES, stated, node->n_children);
    for (uint32_t i = 0; i < node->n_children && !b->problem; i++) {
        children[i] = t->n_nodes;
        if (stated[i] != children[i])
            b->problem = "its types are not in pre-order";
        SC_TRY(add_node(b, depth + 1));
    }
    if (b->problem)
        return NULL;
    const bool is_nested = node->kind >= SC_ORC_LIST && node->kind <= SC_ORC_STRUCT;
    return is_nested ? nested_type(b, message, node) : leaf_type(b, message, &m, node);
}

struct sc_error *sc_orc_read_schema(struct sc_orc_tail *t, struct sc_orc_list types, const char **ret_problem) {
    struct builder b = {t, types};
    SC_TRY_ALLOC(t->nodes = SC_NEW_N(&t->mem, struct sc_orc_node, types.n));
    SC_TRY(add_node(&b, 0));
    *ret_problem = b.problem;
    return NULL;
}

/* Predicates as the Filter classes of pyspark.sql.datasource and of Spark: a column or nested field against constants.
 * Only Spark has And and Or. */
#include "hosted.h"
#include "roles/driver/compiler/logical.h"

static const struct {
    const char *name;
    enum sc_fn fn;
    bool is_negated;
} classes[] = {
    {"EqualTo", SC_F_EQ},
    {"EqualTo", SC_F_NE, true},
    {"EqualNullSafe", SC_F_EQ_NULL},
    {"LessThan", SC_F_LT},
    {"LessThanOrEqual", SC_F_LE},
    {"GreaterThan", SC_F_GT},
    {"GreaterThanOrEqual", SC_F_GE},
    {"IsNull", SC_F_IS_NULL},
    {"IsNotNull", SC_F_IS_NOT_NULL},
    {"StringStartsWith", SC_F_STARTS_WITH},
    {"StringEndsWith", SC_F_ENDS_WITH},
    {"StringContains", SC_F_CONTAINS},
};

/* ---- constants: each is one field, whose key is its kind. False: the worker has no value that compares alike. ---- */

static bool put_value(struct sc_buf *record, const struct sc_type *t, enum sc_phys phys, const struct sc_value *v);

static bool put_nested(struct sc_buf *record, const struct sc_type *t, const struct sc_value *v) {
    bool is_struct = t->id == SC_T_STRUCT, is_known = true;
    struct sc_buf items = {0};
    for (uint32_t i = 0; i < v->n_items && is_known; i++) {
        const struct sc_field *field = &t->fields[is_struct ? i : 0];
        if (is_struct)
            sc_record_put(&items, "string", field->name);
        is_known = put_value(&items, field->type, sc_phys_of(field->type), &v->items[i]);
    }
    sc_record_move(record, is_struct ? "struct" : "array", &items);
    return is_known;
}

/* The scale, then the unscaled value; little-endian. */
static void put_decimal(struct sc_buf *record, uint8_t scale, sc_i128 unscaled) {
    struct sc_buf bytes = {0};
    sc_put_u8(&bytes, scale);
    sc_put_u64(&bytes, (uint64_t)unscaled);
    sc_put_u64(&bytes, (uint64_t)(unscaled >> 64));
    sc_record_move(record, "decimal", &bytes);
}

static bool put_value(struct sc_buf *record, const struct sc_type *t, enum sc_phys phys, const struct sc_value *v) {
    if (v->null)
        sc_record_put(record, "null", SC_STR(""));
    else if (t->id == SC_T_ARRAY || t->id == SC_T_STRUCT)
        return put_nested(record, t, v);
    else if (sc_type_is_integral(t) || t->id == SC_T_BOOLEAN)
        sc_record_put_number(record, t->id == SC_T_BOOLEAN ? "boolean" : "integer", v->i);
    else if (t->id == SC_T_FLOAT || t->id == SC_T_DOUBLE)
        sc_record_put(record, "double", (struct sc_str){(const char *)&v->f, sizeof v->f});
    else if (t->id == SC_T_DECIMAL)
        put_decimal(record, t->scale, phys == SC_P_I128 ? v->i128 : v->i);
    else if (t->id == SC_T_STRING || t->id == SC_T_BINARY)
        sc_record_put(record, t->id == SC_T_STRING ? "string" : "binary", v->s);
    else if (t->id == SC_T_DATE)
        sc_record_put_number(record, "date", v->i);
    else if (t->id == SC_T_TIMESTAMP || t->id == SC_T_TIMESTAMP_NTZ)
        sc_record_put_number(record, t->id == SC_T_TIMESTAMP ? "timestamp" : "timestamp_ntz", v->i);
    else
        return false;
    return !t->collation;
}

/* ---- filters; false: there is no class for it ---- */

/* The columns of a scan's filters are positions, and those of other nodes attributes. */
static struct sc_str column_name(const struct sc_logical *rows, uint32_t column) {
    if (rows->op == SC_L_RELATION)
        return rows->relation.rel->schema.fields[rows->relation.columns[column]].name;
    for (uint32_t i = 0; i < rows->n_out; i++)
        if (rows->out[i].id == column)
            return rows->out[i].name;
    return (struct sc_str){0};
}

static bool put_path(struct sc_buf *filter, const struct sc_logical *relation, const struct sc_expr *e) {
    if (e->kind == SC_X_COLUMN) {
        const struct sc_str name = column_name(relation, e->col);
        sc_record_put(filter, "path", name);
        return name.p != NULL;
    }
    if (e->kind != SC_X_CALL || e->fn != SC_F_FIELD || e->args[0]->type->id != SC_T_STRUCT ||
        !put_path(filter, relation, e->args[0]))
        return false;
    sc_record_put(filter, "path", e->args[0]->type->fields[e->col].name);
    return true;
}

/* The optimizer has moved constants to the right. */
static bool put_operands(struct sc_buf *filter, const struct sc_logical *relation, const struct sc_expr *e) {
    struct sc_buf values = {0};
    bool is_known = put_path(filter, relation, e->args[0]);
    for (uint32_t i = 1; i < e->n_args && is_known; i++) {
        const struct sc_expr *arg = e->args[i];
        is_known = arg->kind == SC_X_LITERAL && put_value(&values, arg->type, arg->phys, arg->value);
    }
    sc_record_move(filter, "values", &values);
    return is_known;
}

static bool put_filter(struct sc_buf *filter, const struct sc_logical *relation, const struct sc_expr *e) {
    static const struct sc_value yes = {.i = 1};
    bool is_negated = e->kind == SC_X_CALL && e->fn == SC_F_NOT;
    e = is_negated ? e->args[0] : e;
    const struct sc_expr truth = {.kind = SC_X_LITERAL, .phys = SC_P_BOOL, .type = e->type, .value = &yes};
    const struct sc_expr *const operands[] = {e, &truth};
    const struct sc_expr is_true = {.kind = SC_X_CALL, .fn = SC_F_EQ, .n_args = 2, .args = operands};
    if (e->kind == SC_X_COLUMN || (e->kind == SC_X_CALL && e->fn == SC_F_FIELD))
        e = &is_true;
    const char *name = e->kind == SC_X_IN ? "In" : NULL;
    for (size_t i = 0; e->kind == SC_X_CALL && i < SC_COUNTOF(classes); i++) {
        if (classes[i].fn == e->fn) {
            name = classes[i].name;
            is_negated ^= classes[i].is_negated;
        }
    }
    if (!name)
        return false;
    sc_record_put(filter, "class", sc_str_c(name));
    sc_record_put_number(filter, "negated", is_negated);
    sc_record_put_number(filter, "nullable", e->args[0]->nullable);
    return put_operands(filter, relation, e);
}

static bool put_tree(struct sc_buf *filter, const struct sc_logical *relation, const struct sc_expr *e) {
    const bool is_negated = e->kind == SC_X_CALL && e->fn == SC_F_NOT;
    const struct sc_expr *inner = is_negated ? e->args[0] : e;
    bool is_known = true;
    if (inner->kind != SC_X_CALL || (inner->fn != SC_F_AND && inner->fn != SC_F_OR))
        return put_filter(filter, relation, e);
    sc_record_put(filter, "class", inner->fn == SC_F_AND ? SC_STR("And") : SC_STR("Or"));
    sc_record_put_number(filter, "negated", is_negated);
    for (uint32_t i = 0; i < inner->n_args && is_known; i++) {
        struct sc_buf operand = {0};
        is_known = put_tree(&operand, relation, inner->args[i]);
        sc_record_move(filter, "operand", &operand);
    }
    return is_known;
}

bool sc_source_put_filter(struct sc_buf *record, const struct sc_logical *rows, const struct sc_expr *e,
                          uint32_t position, bool has_connectives) {
    struct sc_buf filter = {0};
    sc_record_put_number(&filter, "position", position);
    const bool is_known = (has_connectives ? put_tree : put_filter)(&filter, rows, e);
    if (is_known)
        sc_record_move(record, "filter", &filter);
    sc_buf_free(&filter);
    return is_known;
}

void sc_source_put_filters(struct sc_buf *record, const struct sc_scan_request *request, bool has_connectives) {
    for (uint32_t i = 0; i < request->n_filters; i++)
        sc_source_put_filter(record, request->relation, request->filters[i], i, has_connectives);
}

/* Literals. */
#include "base/utf8.h"
#include "step.h"

#define KIND(name) CONNECT__EXPRESSION__LITERAL__LITERAL_TYPE_##name
#define NESTING_MAX 64u

typedef Connect__Expression__Literal literal;

struct typed {
    const struct sc_type *type;
    struct sc_value value;
};

static struct typed integer(enum sc_type_id id, int64_t v) {
    return (struct typed){sc_type_of(id), {.i = v}};
}

static struct sc_error *decimal(struct sc_df_planner *p, const Connect__Expression__Literal__Decimal *m,
                                struct typed *ret) {
    /* The text decides, as in Spark: clients send the precision and scale of a default type along. */
    const struct sc_ast_expr *x;
    const char *sql = sc_arena_printf(&p->scratch, "%sBD", m->value ? m->value : "");
    SC_TRY_ALLOC(sql);
    SC_TRY(sc_parse_expression(p->a, NULL, sc_str_c(sql), &x));
    if (x->kind != SC_A_LITERAL || x->type->id != SC_T_DECIMAL)
        return sc_plan_invalid(SC_F("%s is not a valid decimal", m->value ? m->value : "an empty string"));
    unsigned scale = x->type->scale;
    unsigned precision =
        SC_MAX((unsigned)x->type->precision, (unsigned)SC_MIN(SC_MAX(m->precision, 0), SC_DECIMAL_MAX));
    SC_TRY_ALLOC(ret->type = sc_type_decimal(p->a, precision, scale));
    sc_i128 unscaled = sc_phys_of(x->type) == SC_P_I128 ? x->value.i128 : x->value.i;
    ret->value = sc_phys_of(ret->type) == SC_P_I128 ? (struct sc_value){.i128 = unscaled}
                                                    : (struct sc_value){.i = (int64_t)unscaled};
    return NULL;
}

static struct sc_error *time_of_day(struct sc_df_planner *p, const Connect__Expression__Literal__Time *m,
                                    struct typed *ret) {
    struct sc_type *type = SC_NEW(p->a, struct sc_type);
    SC_TRY_ALLOC(type);
    *type = *sc_type_of(SC_T_TIME);
    if (m->nano < 0 || m->nano >= INT64_C(86400000000000) || m->precision < 0 || m->precision > 9)
        return sc_plan_invalid("a time literal is out of range");
    if (m->has_precision)
        type->precision = (uint8_t)m->precision;
    *ret = (struct typed){type, {.i = m->nano}};
    return NULL;
}

static struct sc_error *scalar(struct sc_df_planner *p, const literal *m, struct typed *ret) {
    switch (m->literal_type_case) {
    case KIND(NULL):
        ret->value = (struct sc_value){.null = true};
        return sc_plan_type(p, m->null, &ret->type);
    case KIND(BINARY):
    case KIND(STRING):
        ret->type = sc_type_of(m->literal_type_case == KIND(STRING) ? SC_T_STRING : SC_T_BINARY);
        ret->value = (struct sc_value){.s = sc_tree_copy(p, (struct sc_str){(char *)m->string.data, m->string.len})};
        if (ret->type->id == SC_T_STRING && !sc_utf8_is_valid(ret->value.s))
            return sc_plan_invalid("a string literal is not valid UTF-8");
        return NULL;
    case KIND(BOOLEAN):
        *ret = integer(SC_T_BOOLEAN, m->boolean != 0);
        return NULL;
    case KIND(BYTE):
        *ret = integer(SC_T_BYTE, (int8_t)m->byte);
        return NULL;
    case KIND(SHORT):
        *ret = integer(SC_T_SHORT, (int16_t)m->short_);
        return NULL;
    case KIND(INTEGER):
        *ret = integer(SC_T_INT, m->integer);
        return NULL;
    case KIND(LONG):
        *ret = integer(SC_T_LONG, m->long_);
        return NULL;
    case KIND(FLOAT):
        *ret = (struct typed){sc_type_of(SC_T_FLOAT), {.f = m->float_}};
        return NULL;
    case KIND(DOUBLE):
        *ret = (struct typed){sc_type_of(SC_T_DOUBLE), {.f = m->double_}};
        return NULL;
    case KIND(DECIMAL):
        return decimal(p, m->decimal, ret);
    case KIND(DATE):
        *ret = integer(SC_T_DATE, m->date);
        return NULL;
    case KIND(TIMESTAMP):
        *ret = integer(SC_T_TIMESTAMP, m->timestamp);
        return NULL;
    case KIND(TIMESTAMP_NTZ):
        *ret = integer(SC_T_TIMESTAMP_NTZ, m->timestamp_ntz);
        return NULL;
    case KIND(YEAR_MONTH_INTERVAL):
        *ret = integer(SC_T_INTERVAL_YM, m->year_month_interval);
        return NULL;
    case KIND(DAY_TIME_INTERVAL):
        *ret = integer(SC_T_INTERVAL_DT, m->day_time_interval);
        return NULL;
    case KIND(CALENDAR_INTERVAL):
        ret->type = sc_type_of(SC_T_INTERVAL);
        ret->value = (struct sc_value){
            .interval = {m->calendar_interval->months, m->calendar_interval->days, m->calendar_interval->microseconds}};
        return NULL;
    case KIND(TIME):
        return time_of_day(p, m->time, ret);
    case KIND(TIMESTAMP_NTZ_NANOS):
    case KIND(TIMESTAMP_LTZ_NANOS):
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "timestamps with nanoseconds"});
    default:
        return sc_plan_invalid("a literal has no value, or one of a kind that only ML operators take");
    }
}

/* ---- arrays, maps and structs: constructor calls, so that the analyzer checks their elements ---- */

static struct sc_error *any_literal(struct sc_df_planner *p, const literal *m, const struct sc_type *expected,
                                    unsigned depth, sc_tree_expr *ret);

static struct sc_error *add_element(struct sc_df_planner *p, const literal *m, const struct sc_type *parent,
                                    size_t field, unsigned depth, struct sc_tree_list *to) {
    const struct sc_type *type = parent && field < parent->n_fields ? parent->fields[field].type : NULL;
    sc_tree_expr x;
    SC_TRY(any_literal(p, m, type, depth + 1, &x));
    sc_tree_add(p, to, x);
    return NULL;
}

/* Older clients give the types inside the literal. */
static struct sc_error *nested_type(struct sc_df_planner *p, const literal *m, const struct sc_type **type) {
    Connect__DataType whole = CONNECT__DATA_TYPE__INIT;
    Connect__DataType__Array array = CONNECT__DATA_TYPE__ARRAY__INIT;
    Connect__DataType__Map map = CONNECT__DATA_TYPE__MAP__INIT;
    if (m->data_type)
        return sc_plan_type(p, m->data_type, type);
    if (m->literal_type_case == KIND(STRUCT))
        return m->struct_->struct_type ? sc_plan_type(p, m->struct_->struct_type, type) : NULL;
    if (m->literal_type_case == KIND(ARRAY) && m->array->element_type) {
        array.element_type = m->array->element_type;
        array.contains_null = true;
        whole.kind_case = CONNECT__DATA_TYPE__KIND_ARRAY;
        whole.array = &array;
    } else if (m->literal_type_case == KIND(MAP) && m->map->key_type) {
        map.key_type = m->map->key_type;
        map.value_type = m->map->value_type;
        map.value_contains_null = true;
        whole.kind_case = CONNECT__DATA_TYPE__KIND_MAP;
        whole.map = &map;
    }
    return whole.kind_case ? sc_plan_type(p, &whole, type) : NULL;
}

static struct sc_error *nested(struct sc_df_planner *p, const literal *m, const struct sc_type *type, unsigned depth,
                               sc_tree_expr *ret) {
    struct sc_tree_list items = {0};
    const char *constructor = "array";
    SC_TRY(nested_type(p, m, &type));
    if (m->literal_type_case == KIND(ARRAY)) {
        for (size_t i = 0; i < m->array->n_elements; i++)
            SC_TRY(add_element(p, m->array->elements[i], type, 0, depth, &items));
    } else if (m->literal_type_case == KIND(MAP)) {
        constructor = "map";
        if (m->map->n_keys != m->map->n_values)
            return sc_plan_invalid("a map literal has different numbers of keys and values");
        for (size_t i = 0; i < m->map->n_keys; i++) {
            SC_TRY(add_element(p, m->map->keys[i], type, 0, depth, &items));
            SC_TRY(add_element(p, m->map->values[i], type, 1, depth, &items));
        }
    } else {
        constructor = "struct";
        for (size_t i = 0; i < m->struct_->n_elements; i++)
            SC_TRY(add_element(p, m->struct_->elements[i], type, i, depth, &items));
    }
    *ret = sc_tree_call(p, constructor, items.v, items.n);
    if (type)
        *ret = sc_tree_cast(p, *ret, type);
    return NULL;
}

static struct sc_error *any_literal(struct sc_df_planner *p, const literal *m, const struct sc_type *expected,
                                    unsigned depth, sc_tree_expr *ret) {
    struct typed x;
    if (!m || depth > NESTING_MAX)
        return sc_plan_invalid(SC_F("a literal is missing, or is nested more than %u levels deep", NESTING_MAX));
    if (m->literal_type_case == KIND(ARRAY) || m->literal_type_case == KIND(MAP) ||
        m->literal_type_case == KIND(STRUCT))
        return nested(p, m, expected, depth, ret);
    SC_TRY(scalar(p, m, &x));
    *ret = sc_tree_literal(p, x.type, x.value);
    return NULL;
}

struct sc_error *sc_plan_literal(struct sc_df_planner *p, const literal *m, sc_tree_expr *ret) {
    SC_TRY(any_literal(p, m, NULL, 0, ret));
    return sc_tree_error(p);
}

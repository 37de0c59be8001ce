/* Parameters, arguments and results as literals. Vectors and matrices are structs with specialized arrays. */
#include "base/utf8.h"
#include "ml.h"

#define KIND(name) CONNECT__EXPRESSION__LITERAL__LITERAL_TYPE_##name
#define PACKED(name) CONNECT__EXPRESSION__LITERAL__SPECIALIZED_ARRAY__VALUE_TYPE_##name
#define NESTING_MAX 4u

typedef Connect__Expression__Literal literal;

/* ---- reading ---- */

static struct sc_error *unsupported_literal(void) {
    return SC_ERR(ML_UNSUPPORTED, {"message", "Parameters and arguments of ML operators must be booleans, numbers, "
                                              "strings, vectors, matrices, or lists of one of those types."});
}

static struct sc_error *read_any(struct sc_arena *a, const literal *m, unsigned depth, struct sc_ml_value *ret);

static struct sc_error *read_items(struct sc_arena *a, literal *const *m, size_t n, unsigned depth,
                                   struct sc_ml_value **ret) {
    SC_TRY_ALLOC(*ret = SC_NEW_N(a, struct sc_ml_value, n));
    for (size_t i = 0; i < n; i++)
        SC_TRY(read_any(a, m[i], depth + 1, &(*ret)[i]));
    return NULL;
}

/* A null or an empty list, which fits beside any other element. */
static bool lacks_type(const struct sc_ml_value *v) {
    return v->v.null || (v->type->id == SC_T_ARRAY && !v->v.n_items);
}

static struct sc_error *read_array(struct sc_arena *a, const literal *m, unsigned depth, struct sc_ml_value *ret) {
    const struct sc_type *element = sc_type_of(SC_T_VOID);
    struct sc_ml_value *items;
    bool is_known = false;
    SC_TRY(read_items(a, m->array->elements, m->array->n_elements, depth, &items));
    for (size_t i = 0; i < m->array->n_elements; i++) {
        if (!is_known && !items[i].v.null)
            element = items[i].type;
        is_known |= !lacks_type(&items[i]);
    }
    for (size_t i = 0; i < m->array->n_elements; i++)
        if (!items[i].v.null &&
            (lacks_type(&items[i]) ? element->id != SC_T_ARRAY : !sc_type_eq(element, items[i].type)))
            return unsupported_literal();
    *ret = sc_ml_array_value(a, element, items, m->array->n_elements);
    return NULL;
}

static struct sc_error *read_struct(struct sc_arena *a, const literal *m, unsigned depth, struct sc_ml_value *ret) {
    const size_t n = m->struct_->n_elements;
    const struct sc_type *type = n == sc_vector_type()->n_fields ? sc_vector_type() : sc_matrix_type();
    if (n != type->n_fields)
        return unsupported_literal();
    struct sc_ml_value *items;
    struct sc_value *values = SC_NEW_N(a, struct sc_value, n);
    struct sc_field *fields = SC_NEW_N(a, struct sc_field, n);
    SC_TRY_ALLOC(values && fields ? values : NULL);
    SC_TRY(read_items(a, m->struct_->elements, n, depth, &items));
    for (size_t i = 0; i < n; i++) {
        values[i] = items[i].v;
        fields[i].type = items[i].type;
    }
    const struct sc_type given = {.id = SC_T_STRUCT, .n_fields = (uint32_t)n, .fields = fields};
    SC_TRY(sc_ml_convert(a, type, (struct sc_ml_value){&given, {.items = values, .n_items = (uint32_t)n}}, ret));
    return ret->type ? NULL : unsupported_literal();
}

static struct sc_error *read_literal(struct sc_arena *a, const literal *m, unsigned depth, struct sc_ml_value *ret) {
    switch (m->literal_type_case) {
    case KIND(NULL):
        *ret = (struct sc_ml_value){sc_type_of(SC_T_VOID), {.null = true}};
        return NULL;
    case KIND(BOOLEAN):
        *ret = sc_ml_bool_value(m->boolean != 0);
        return NULL;
    case KIND(BYTE):
    case KIND(SHORT):
    case KIND(INTEGER):
        *ret = sc_ml_int_value(m->integer);
        return NULL;
    case KIND(LONG):
        *ret = sc_ml_long_value(m->long_);
        return NULL;
    case KIND(FLOAT):
    case KIND(DOUBLE):
        *ret = sc_ml_double_value(m->literal_type_case == KIND(FLOAT) ? m->float_ : m->double_);
        return NULL;
    case KIND(STRING):
        *ret = sc_ml_string_value(a, (struct sc_str){(const char *)m->string.data, m->string.len});
        return sc_utf8_is_valid(ret->v.s) ? NULL : sc_plan_invalid("a string literal is not valid UTF-8");
    case KIND(ARRAY):
        return read_array(a, m, depth, ret);
    case KIND(STRUCT):
        return read_struct(a, m, depth, ret);
    case KIND(SPECIALIZED_ARRAY):
        if (m->specialized_array->value_type_case == PACKED(INTS))
            *ret = sc_ml_ints_value(a, m->specialized_array->ints->values, m->specialized_array->ints->n_values);
        else if (m->specialized_array->value_type_case == PACKED(DOUBLES))
            *ret =
                sc_ml_doubles_value(a, m->specialized_array->doubles->values, m->specialized_array->doubles->n_values);
        else if (!m->specialized_array->value_type_case)
            *ret = sc_ml_doubles_value(a, NULL, 0);
        else
            return unsupported_literal();
        return NULL;
    default:
        return unsupported_literal();
    }
}

static struct sc_error *read_any(struct sc_arena *a, const literal *m, unsigned depth, struct sc_ml_value *ret) {
    if (!m || depth > NESTING_MAX)
        return unsupported_literal();
    SC_TRY(read_literal(a, m, depth, ret));
    SC_TRY_ALLOC(ret->type);
    return NULL;
}

struct sc_error *sc_ml_read_literal(struct sc_arena *a, const literal *m, struct sc_ml_value *ret) {
    return read_any(a, m, 0, ret);
}

struct sc_error *sc_ml_call_with(struct sc_request *r, const struct sc_ml_class *cls, const struct sc_ml_params *base,
                                 const Connect__MlParams *m, struct sc_ml_call *ret) {
    struct sc_df_planner *p = &r->planner;
    struct sc_ml_params *params = SC_NEW(p->a, struct sc_ml_params);
    SC_TRY_ALLOC(params);
    SC_TRY(sc_ml_params_copy(p->a, cls, base, params));
    for (size_t i = 0; m && i < m->n_params; i++) {
        struct sc_ml_value value;
        SC_TRY(sc_ml_read_literal(&r->mem, m->params[i]->value, &value));
        SC_TRY(sc_ml_params_set(p->a, cls, params, m->params[i]->key ? m->params[i]->key : "", value));
    }
    *ret = (struct sc_ml_call){.p = p, .cls = cls, .params = params};
    return NULL;
}

struct sc_error *sc_ml_call_of(struct sc_request *r, const Connect__MlOperator *op, const Connect__MlParams *m,
                               struct sc_ml_call *ret) {
    if (!op || !op->name)
        return sc_plan_invalid("an ML operation names no operator");
    const struct sc_ml_class *cls = sc_ml_find_class(sc_str_c(op->name));
    if (!cls)
        return SC_ERR(ML_UNSUPPORTED, {"message", SC_F("Unsupported ML operator: %s.", op->name)});
    return sc_ml_call_with(r, cls, &(struct sc_ml_params){.uid = op->uid}, m, ret);
}

/* ---- writing ---- */

static struct sc_error *write_any(struct sc_arena *a, const struct sc_type *t, const struct sc_value *v, bool packs,
                                  literal **ret);

static struct sc_error *write_packed(struct sc_arena *a, const struct sc_type *element, const struct sc_value *v,
                                     literal *to) {
    Connect__Expression__Literal__SpecializedArray *m =
        sc_wire_new(a, &connect__expression__literal__specialized_array__descriptor);
    SC_TRY_ALLOC(m);
    to->literal_type_case = KIND(SPECIALIZED_ARRAY);
    to->specialized_array = m;
    if (element->id == SC_T_INT) {
        m->value_type_case = PACKED(INTS);
        SC_TRY_ALLOC(m->ints = sc_wire_new(a, &connect__ints__descriptor));
        SC_TRY_ALLOC(m->ints->values = sc_ml_ints_of(a, v));
        m->ints->n_values = v->n_items;
    } else {
        m->value_type_case = PACKED(DOUBLES);
        SC_TRY_ALLOC(m->doubles = sc_wire_new(a, &connect__doubles__descriptor));
        SC_TRY_ALLOC(m->doubles->values = sc_ml_doubles_of(a, v));
        m->doubles->n_values = v->n_items;
    }
    return NULL;
}

static struct sc_error *write_nested(struct sc_arena *a, const struct sc_type *t, const struct sc_value *v,
                                     literal *to) {
    const bool is_array = t->id == SC_T_ARRAY, packs = sc_type_is_vector(t) || sc_type_is_matrix(t);
    literal **items = SC_NEW_N(a, literal *, v->n_items);
    SC_TRY_ALLOC(items);
    for (uint32_t i = 0; i < v->n_items; i++)
        SC_TRY(write_any(a, t->fields[is_array ? 0 : i].type, &v->items[i], packs, &items[i]));
    if (is_array) {
        to->literal_type_case = KIND(ARRAY);
        SC_TRY_ALLOC(to->array = sc_wire_new(a, &connect__expression__literal__array__descriptor));
        to->array->elements = items;
        to->array->n_elements = v->n_items;
        return sc_plan_type_message(a, t->fields[0].type, &to->array->element_type);
    }
    if (packs)
        t = sc_type_is_vector(t) ? sc_vector_type() : sc_matrix_type();
    to->literal_type_case = KIND(STRUCT);
    SC_TRY_ALLOC(to->struct_ = sc_wire_new(a, &connect__expression__literal__struct__descriptor));
    to->struct_->elements = items;
    to->struct_->n_elements = v->n_items;
    return sc_plan_type_message(a, t, &to->struct_->struct_type);
}

static struct sc_error *write_any(struct sc_arena *a, const struct sc_type *t, const struct sc_value *v, bool packs,
                                  literal **ret) {
    literal *m = *ret = sc_wire_new(a, &connect__expression__literal__descriptor);
    SC_TRY_ALLOC(m);
    switch (v->null ? SC_T_VOID : t->id) {
    case SC_T_VOID:
        m->literal_type_case = KIND(NULL);
        return sc_plan_type_message(a, t, &m->null);
    case SC_T_BOOLEAN:
        m->literal_type_case = KIND(BOOLEAN);
        m->boolean = v->i != 0;
        return NULL;
    case SC_T_BYTE:
    case SC_T_INT:
        m->literal_type_case = t->id == SC_T_BYTE ? KIND(BYTE) : KIND(INTEGER);
        m->integer = (int32_t)v->i;
        return NULL;
    case SC_T_LONG:
        m->literal_type_case = KIND(LONG);
        m->long_ = v->i;
        return NULL;
    case SC_T_FLOAT:
        m->literal_type_case = KIND(FLOAT);
        m->float_ = (float)v->f;
        return NULL;
    case SC_T_DOUBLE:
        m->literal_type_case = KIND(DOUBLE);
        m->double_ = v->f;
        return NULL;
    case SC_T_STRING:
        m->literal_type_case = KIND(STRING);
        SC_TRY_ALLOC(m->string.data = (uint8_t *)sc_wire_text(a, v->s));
        m->string.len = sc_utf8_is_valid(v->s) ? v->s.n : strlen((const char *)m->string.data);
        return NULL;
    case SC_T_ARRAY:
    case SC_T_STRUCT:
        return packs ? write_packed(a, t->fields[0].type, v, m) : write_nested(a, t, v, m);
    default:
        return unsupported_literal();
    }
}

struct sc_error *sc_ml_write_literal(struct sc_arena *a, struct sc_ml_value v, literal **ret) {
    SC_TRY_ALLOC(v.type);
    return write_any(a, v.type, &v.v, false, ret);
}

struct sc_error *sc_ml_write_params(struct sc_arena *a, const struct sc_ml_params *params, Connect__MlParams **ret) {
    Connect__MlParams *m = *ret = sc_wire_new(a, &connect__ml_params__descriptor);
    SC_TRY_ALLOC(m);
    SC_TRY_ALLOC(m->params = SC_NEW_N(a, Connect__MlParams__ParamsEntry *, params->set.n));
    m->n_params = params->set.n;
    for (size_t i = 0; i < m->n_params; i++) {
        SC_TRY_ALLOC(m->params[i] = sc_wire_new(a, &connect__ml_params__params_entry__descriptor));
        m->params[i]->key = sc_wire_borrow(params->set.v[i].name);
        SC_TRY(sc_ml_write_literal(a, params->set.v[i].value, &m->params[i]->value));
    }
    return NULL;
}

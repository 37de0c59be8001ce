/* DataFrame.observe: the metrics, as literals for the client. */
#include "base/utf8.h"
#include "roles/common/value/text.h"
#include "service.h"

#define KIND(name) CONNECT__EXPRESSION__LITERAL__LITERAL_TYPE_##name

typedef Connect__Expression__Literal literal;
typedef Connect__ExecutePlanResponse__ObservedMetrics observed;

static struct sc_error *to_literal(struct sc_arena *a, const struct sc_type *t, const struct sc_value *v,
                                   literal **ret);

/* n items from `first` on, `step` apart, all of one type. */
static struct sc_error *to_literals(struct sc_arena *a, const struct sc_type *t, const struct sc_value *first, size_t n,
                                    size_t step, literal ***ret) {
    SC_TRY_ALLOC(*ret = SC_NEW_N(a, literal *, n));
    for (size_t i = 0; i < n; i++)
        SC_TRY(to_literal(a, t, &first[i * step], &(*ret)[i]));
    return NULL;
}

static struct sc_error *to_array(struct sc_arena *a, const struct sc_type *t, const struct sc_value *v, literal *m) {
    m->literal_type_case = KIND(ARRAY);
    SC_TRY_ALLOC(m->array = sc_wire_new(a, &connect__expression__literal__array__descriptor));
    SC_TRY(sc_plan_type_message(a, t->fields[0].type, &m->array->element_type));
    m->array->n_elements = v->n_items;
    return to_literals(a, t->fields[0].type, v->items, v->n_items, 1, &m->array->elements);
}

static struct sc_error *to_map(struct sc_arena *a, const struct sc_type *t, const struct sc_value *v, literal *m) {
    size_t n = v->n_items / 2;
    m->literal_type_case = KIND(MAP);
    SC_TRY_ALLOC(m->map = sc_wire_new(a, &connect__expression__literal__map__descriptor));
    SC_TRY(sc_plan_type_message(a, t->fields[0].type, &m->map->key_type));
    SC_TRY(sc_plan_type_message(a, t->fields[1].type, &m->map->value_type));
    m->map->n_keys = m->map->n_values = n;
    SC_TRY(to_literals(a, t->fields[0].type, v->items, n, 2, &m->map->keys));
    return n ? to_literals(a, t->fields[1].type, v->items + 1, n, 2, &m->map->values) : NULL;
}

static struct sc_error *to_struct(struct sc_arena *a, const struct sc_type *t, const struct sc_value *v, literal *m) {
    m->literal_type_case = KIND(STRUCT);
    SC_TRY_ALLOC(m->struct_ = sc_wire_new(a, &connect__expression__literal__struct__descriptor));
    SC_TRY(sc_plan_type_message(a, t, &m->struct_->struct_type));
    SC_TRY_ALLOC(m->struct_->elements = SC_NEW_N(a, literal *, t->n_fields));
    m->struct_->n_elements = t->n_fields;
    for (uint32_t i = 0; i < t->n_fields; i++)
        SC_TRY(to_literal(a, t->fields[i].type, &v->items[i], &m->struct_->elements[i]));
    return NULL;
}

static struct sc_error *to_decimal(struct sc_arena *a, const struct sc_type *t, const struct sc_value *v, literal *m) {
    char text[SC_TEXT_MAX];
    size_t n = sc_text_decimal(text, sc_phys_of(t) == SC_P_I128 ? v->i128 : v->i, t->scale);
    m->literal_type_case = KIND(DECIMAL);
    SC_TRY_ALLOC(m->decimal = sc_wire_new(a, &connect__expression__literal__decimal__descriptor));
    SC_TRY_ALLOC(m->decimal->value = sc_arena_strndup(a, text, n));
    m->decimal->has_precision = m->decimal->has_scale = true;
    m->decimal->precision = t->precision;
    m->decimal->scale = t->scale;
    return NULL;
}

static struct sc_error *to_time(struct sc_arena *a, const struct sc_type *t, const struct sc_value *v, literal *m) {
    m->literal_type_case = KIND(TIME);
    SC_TRY_ALLOC(m->time = sc_wire_new(a, &connect__expression__literal__time__descriptor));
    m->time->has_nano = m->time->has_precision = true;
    m->time->nano = v->i;
    m->time->precision = t->precision;
    return NULL;
}

static struct sc_error *to_interval(struct sc_arena *a, const struct sc_type *t, const struct sc_value *v, literal *m) {
    Connect__Expression__Literal__CalendarInterval *x =
        sc_wire_new(a, &connect__expression__literal__calendar_interval__descriptor);
    (void)t;
    m->literal_type_case = KIND(CALENDAR_INTERVAL);
    SC_TRY_ALLOC(m->calendar_interval = x);
    x->has_months = x->has_days = x->has_microseconds = true;
    x->months = v->interval.months;
    x->days = v->interval.days;
    x->microseconds = v->interval.micros;
    return NULL;
}

static struct sc_error *to_bytes(struct sc_arena *a, const struct sc_type *t, const struct sc_value *v, literal *m) {
    struct sc_str s = v->s;
    m->literal_type_case = t->id == SC_T_BINARY ? KIND(BINARY) : KIND(STRING);
    if (t->id != SC_T_BINARY && !sc_utf8_is_valid(s)) {
        s = sc_str_c(sc_wire_text(a, s));
        SC_TRY_ALLOC(s.p);
    }
    m->binary = (ProtobufCBinaryData){s.n, (uint8_t *)sc_wire_borrow(s.p)};
    return NULL;
}

/* The members of the oneof overlap, so one of each width stands for the others. */
static struct sc_error *to_number(struct sc_arena *a, const struct sc_type *t, const struct sc_value *v, literal *m) {
    static const uint8_t kinds[SC_T_COUNT] = {
        [SC_T_BOOLEAN] = KIND(BOOLEAN),
        [SC_T_BYTE] = KIND(BYTE),
        [SC_T_SHORT] = KIND(SHORT),
        [SC_T_INT] = KIND(INTEGER),
        [SC_T_LONG] = KIND(LONG),
        [SC_T_FLOAT] = KIND(FLOAT),
        [SC_T_DOUBLE] = KIND(DOUBLE),
        [SC_T_DATE] = KIND(DATE),
        [SC_T_TIMESTAMP] = KIND(TIMESTAMP),
        [SC_T_TIMESTAMP_NTZ] = KIND(TIMESTAMP_NTZ),
        [SC_T_INTERVAL_YM] = KIND(YEAR_MONTH_INTERVAL),
        [SC_T_INTERVAL_DT] = KIND(DAY_TIME_INTERVAL),
    };
    m->literal_type_case = kinds[t->id];
    if (!m->literal_type_case) {
        const char *name = sc_type_sql(a, t);
        SC_TRY_ALLOC(name);
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("observed metrics of type %s", name)});
    }
    if (t->id == SC_T_FLOAT)
        m->float_ = (float)v->f;
    else if (t->id == SC_T_DOUBLE)
        m->double_ = v->f;
    else if (sc_phys_of(t) == SC_P_I64)
        m->long_ = v->i;
    else
        m->integer = (int32_t)v->i;
    return NULL;
}

static struct sc_error *to_literal(struct sc_arena *a, const struct sc_type *t, const struct sc_value *v,
                                   literal **ret) {
    static struct sc_error *(*const converters[SC_T_COUNT])(struct sc_arena *, const struct sc_type *,
                                                            const struct sc_value *, literal *) = {
        [SC_T_DECIMAL] = to_decimal,   [SC_T_STRING] = to_bytes, [SC_T_CHAR] = to_bytes,
        [SC_T_VARCHAR] = to_bytes,     [SC_T_BINARY] = to_bytes, [SC_T_TIME] = to_time,
        [SC_T_INTERVAL] = to_interval, [SC_T_ARRAY] = to_array,  [SC_T_MAP] = to_map,
        [SC_T_STRUCT] = to_struct,
    };
    literal *m = sc_wire_new(a, &connect__expression__literal__descriptor);
    SC_TRY_ALLOC(*ret = m);
    if (v->null) {
        m->literal_type_case = KIND(NULL);
        return sc_plan_type_message(a, t, &m->null);
    }
    return (converters[t->id] ? converters[t->id] : to_number)(a, t, v, m);
}

static struct sc_error *compute(struct sc_request *r, const struct sc_dataframe *metrics, observed *to) {
    struct sc_result *result;
    struct sc_plan_rows rows;
    SC_TRY(sc_session_collect(r->session->sql, metrics, r->cancel, &result));
    struct sc_error *e = sc_plan_read_rows(&r->planner, result, &rows);
    sc_result_free(result);
    SC_TRY(e);
    if (rows.n != 1)
        return SC_ERR(INTERNAL_ERROR, {"message", "The metrics of an observation are not one row."});
    SC_TRY_ALLOC(to->keys = SC_NEW_N(&r->mem, char *, rows.schema.n));
    SC_TRY_ALLOC(to->values = SC_NEW_N(&r->mem, literal *, rows.schema.n));
    for (uint32_t i = 0; i < rows.schema.n; i++) {
        SC_TRY_ALLOC(to->keys[i] = sc_wire_text(&r->mem, rows.schema.fields[i].name));
        SC_TRY(to_literal(&r->mem, rows.schema.fields[i].type, &rows.v[0][i], &to->values[i]));
    }
    to->n_keys = to->n_values = rows.schema.n;
    return NULL;
}

/* As in Spark, a metric that fails does not fail the action: Observation.get raises its error. */
static struct sc_error *observe(struct sc_request *r, const struct sc_observation *o, observed **ret) {
    observed *m = sc_wire_new(&r->mem, &connect__execute_plan_response__observed_metrics__descriptor);
    SC_TRY_ALLOC(*ret = m);
    SC_TRY_ALLOC(m->name = sc_wire_text(&r->mem, o->name));
    m->has_plan_id = true;
    m->plan_id = o->plan_id;
    struct sc_error *failure = compute(r, o->metrics, m);
    if (!failure || failure->cls == SC_E_CANCELLED)
        return failure;
    m->has_root_error_idx = true;
    struct sc_error *e = sc_request_describe_error(r, failure, &m->errors, &m->n_errors);
    sc_error_free(failure);
    return e;
}

struct sc_error *sc_observations_add(struct sc_request *r, const struct sc_dataframe *df,
                                     Connect__ExecutePlanResponse *to) {
    if (!df->n_observations)
        return NULL;
    SC_TRY(sc_request_lock(r));
    SC_TRY_ALLOC(to->observed_metrics = SC_NEW_N(&r->mem, observed *, df->n_observations));
    for (uint32_t i = 0; i < df->n_observations; i++)
        SC_TRY(observe(r, &df->observations[i], &to->observed_metrics[to->n_observed_metrics++]));
    return NULL;
}

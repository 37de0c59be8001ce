#include "checks.h"

#define RAISED "A row violates the table's constraint number "

struct sc_error *sc_row_checks_add(struct sc_row_checks *k, struct sc_row_check check, sc_sql is_violated,
                                   struct sc_sql_list details) {
    struct sc_arena *a = k->x->a;
    struct sc_sql_list message = {0};
    SC_TRY(sc_sql_add(a, &message, sc_sql_string(a, sc_str_c(sc_arena_printf(a, RAISED "%zu: ", k->all.n)))));
    for (size_t i = 0; i < details.n; i++)
        SC_TRY(sc_sql_add(a, &message, details.v[i]));
    SC_TRY_ALLOC(check.name ? sc_vec_push(a, &k->all, check) : NULL);
    SC_TRY(sc_sql_add(a, &k->branches, is_violated));
    return sc_sql_add(a, &k->branches,
                      SC_SQL_CALL(a, "raise_error", sc_sql_node(a, SC_A_CALL, SC_STR("concat"), message.v, message.n)));
}

/* Is the field at the end of the path null somewhere in the value? */
static sc_sql has_null(struct sc_arena *a, sc_sql value, const struct sc_field_step *step) {
    if (!step)
        return SC_SQL_CALL(a, "isnull", value);
    if (step->container == SC_T_STRUCT) {
        const sc_sql inner = has_null(a, SC_SQL(a, FIELD, step->name, value), step->inner);
        return step->skips_null_struct ? SC_SQL_CALL(a, "and", SC_SQL_CALL(a, "isnotnull", value), inner) : inner;
    }
    if (step->container == SC_T_MAP)
        value = SC_SQL_CALL(a, step->is_key ? "map_keys" : "map_values", value);
    return SC_SQL_CALL(a, "exists", value,
                       SC_SQL(a, LAMBDA, step->name, has_null(a, sc_sql_column(a, step->name), step->inner)));
}

struct sc_error *sc_row_checks_add_not_null(struct sc_row_checks *k, struct sc_row_check check,
                                            const struct sc_field_step *path) {
    struct sc_arena *a = k->x->a;
    return sc_row_checks_add(k, check, has_null(a, sc_sql_column(a, path->name), path->inner), (struct sc_sql_list){0});
}

/* `path` leads to `type`, and ends with `last`; both are NULL for the row. */
static struct sc_error *add_required(struct sc_row_checks *k, const struct sc_type *type, const char *above,
                                     const struct sc_field_step *path, struct sc_field_step *last) {
    for (uint32_t i = 0; i < type->n_fields; i++) {
        const bool is_key = type->id == SC_T_MAP && i == 0;
        const struct sc_str item = sc_str_c(is_key ? "key" : type->id == SC_T_MAP ? "value" : "element");
        struct sc_field_step step = {type->id, type->id == SC_T_STRUCT ? type->fields[i].name : item, is_key, true};
        const char *name = sc_arena_printf(k->x->a, "%s%s" SC_STR_FMT, above, last ? "." : "", SC_STR_ARG(step.name));
        SC_TRY_ALLOC(name);
        if (last)
            last->inner = &step;
        struct sc_error *e = NULL;
        if (!type->fields[i].nullable && !is_key)
            e = sc_row_checks_add_not_null(k, (struct sc_row_check){SC_E_NOT_NULL_VIOLATED, name}, last ? path : &step);
        if (!e)
            e = add_required(k, type->fields[i].type, name, last ? path : &step, &step);
        if (last)
            last->inner = NULL;
        SC_TRY(e);
    }
    return NULL;
}

struct sc_error *sc_row_checks_add_required(struct sc_row_checks *k, struct sc_schema columns) {
    return add_required(k, &(struct sc_type){SC_T_STRUCT, .n_fields = columns.n, .fields = columns.fields}, "", NULL,
                        NULL);
}

struct sc_error *sc_row_checks_show(struct sc_arena *a, const char *name, sc_sql value, struct sc_sql_list *details) {
    const char *label = name ? sc_arena_printf(a, "%s%s = ", details->n ? ", " : "", name) : NULL;
    SC_TRY_ALLOC(label);
    SC_TRY(sc_sql_add(a, details, sc_sql_string(a, sc_str_c(label))));
    const sc_sql text = sc_sql_cast(a, value, sc_type_of(SC_T_STRING));
    return sc_sql_add(a, details, SC_SQL_CALL(a, "coalesce", text, sc_sql_string(a, SC_STR("null"))));
}

struct sc_error *sc_row_checks_apply(struct sc_row_checks *k, const struct sc_logical **plan) {
    struct sc_arena *a = k->x->a;
    if (!k->all.n)
        return NULL;
    SC_TRY(sc_sql_add(a, &k->branches, sc_sql_true(a)));
    return sc_select_where(k->x, sc_sql_node(a, SC_A_CASE, SC_STR(""), k->branches.v, k->branches.n), plan);
}

const struct sc_row_check *sc_row_checks_violated(const struct sc_row_checks *k, const struct sc_error *e,
                                                  const char **ret_details) {
    for (; e; e = e->cause) {
        const char *message = sc_error_param(e, SC_STR("errorMessage"));
        char *rest;
        if (!message || !sc_str_starts(sc_str_c(message), SC_STR(RAISED)))
            continue;
        const size_t i = strtoul(message + strlen(RAISED), &rest, 10);
        *ret_details = rest + strspn(rest, ": ");
        return i < k->all.n ? &k->all.v[i] : NULL;
    }
    return NULL;
}

struct sc_error *sc_row_checks_explain(const struct sc_row_checks *k, const char *table, struct sc_error *e) {
    const char *details;
    const struct sc_row_check *violated = sc_row_checks_violated(k, e, &details);
    if (!violated)
        return e;
    const struct sc_param params[] = {{"name", violated->name}, {"tableName", table}, {"values", details}};
    struct sc_error *own = sc_error_new(violated->cls, params, SC_COUNTOF(params));
    sc_error_free(e);
    return own;
}

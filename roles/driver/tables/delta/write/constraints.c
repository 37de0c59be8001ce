/* One filter checks all constraints. It raises an error with the number of the violated one, which the driver turns
 * into Delta's error. */
#include "rows.h"

#define RAISED "A row violates the table's constraint number "

sc_sql sc_delta_value_of(struct sc_arena *a, const struct sc_delta_column *c) {
    return c->parent->parent ? SC_SQL(a, FIELD, c->name, sc_delta_value_of(a, c->parent)) : sc_sql_column(a, c->name);
}

static struct sc_error *add(struct sc_delta_checks *k, struct sc_delta_constraint constraint, sc_sql is_violated,
                            struct sc_delta_columns shown) {
    struct sc_arena *a = k->t->a;
    struct sc_sql_list message = {0};
    SC_TRY(sc_sql_add(
        a, &message,
        sc_sql_string(a, sc_str_c(sc_arena_printf(a, RAISED "%zu: %s", k->all.n, shown.n ? "" : "any values")))));
    SC_DELTA_EACH(c, shown) {
        const char *path = sc_delta_column_path(a, c);
        SC_TRY_ALLOC(path);
        const sc_sql value = sc_sql_cast(a, sc_delta_value_of(a, c), sc_type_of(SC_T_STRING));
        SC_TRY(sc_sql_add(a, &message,
                          sc_sql_string(a, sc_str_c(sc_arena_printf(a, "%s%s = ", message.n > 1 ? ", " : "", path)))));
        SC_TRY(sc_sql_add(a, &message, SC_SQL_CALL(a, "coalesce", value, sc_sql_string(a, SC_STR("null")))));
    }
    SC_TRY_ALLOC(constraint.name ? sc_vec_push(a, &k->all, constraint) : NULL);
    SC_TRY(sc_sql_add(a, &k->branches, is_violated));
    return sc_sql_add(a, &k->branches,
                      SC_SQL_CALL(a, "raise_error", sc_sql_node(a, SC_A_CALL, SC_STR("concat"), message.v, message.n)));
}

/* Is `target`, which is c or lies below it, null somewhere in c's value? Inside collections, a null struct has no null
 * fields. */
static sc_sql has_null(struct sc_arena *a, const struct sc_delta_column *c, sc_sql value,
                       const struct sc_delta_column *target) {
    if (c == target)
        return SC_SQL_CALL(a, "isnull", value);
    const struct sc_delta_column *child = target;
    while (child->parent != c)
        child = child->parent;
    if (sc_delta_is_struct(c)) {
        const sc_sql inner = has_null(
            a, child, c->parent ? SC_SQL(a, FIELD, child->name, value) : sc_sql_column(a, child->name), target);
        return sc_delta_is_in_collection(c) ? SC_SQL_CALL(a, "and", SC_SQL_CALL(a, "isnotnull", value), inner) : inner;
    }
    if (c->type->id == SC_T_MAP)
        value = SC_SQL_CALL(a, child == c->children.v[0] ? "map_keys" : "map_values", value);
    const sc_sql test = SC_SQL(a, LAMBDA, child->name, has_null(a, child, sc_sql_column(a, child->name), target));
    return SC_SQL_CALL(a, "exists", value, test);
}

/* As in Delta, and unlike in standard SQL, a condition that is null is violated. */
static struct sc_error *add_expression(struct sc_delta_checks *k, enum sc_error_class cls,
                                       const struct sc_delta_expression *e) {
    struct sc_arena *a = k->t->a;
    const sc_sql condition =
        e->generated ? SC_SQL_CALL(a, "<=>", sc_sql_column(a, e->generated->name), e->tree) : e->tree;
    const char *name = sc_arena_printf(a, SC_STR_FMT " %s(" SC_STR_FMT ")", SC_STR_ARG(e->name),
                                       e->generated ? "GENERATED ALWAYS AS " : "", SC_STR_ARG(e->text));
    struct sc_delta_columns used = {0};
    SC_TRY_ALLOC(condition);
    SC_TRY(sc_delta_references(k->t, condition, &used));
    return add(k, (struct sc_delta_constraint){cls, name}, sc_sql_is_not_true(a, condition), used);
}

static struct sc_error *list_checks(struct sc_delta_checks *k) {
    struct sc_arena *a = k->t->a;
    struct sc_delta_expressions expressions;
    struct sc_delta_columns all = {0};
    SC_TRY(sc_delta_descendants(a, k->t->row, &all));
    SC_DELTA_EACH(c, all)
        if (!c->nullable && c->type->id != SC_T_VOID)
            SC_TRY(add(k, (struct sc_delta_constraint){SC_E_DELTA_NOT_NULL, sc_delta_column_path(a, c)},
                       has_null(a, k->t->row, NULL, c), (struct sc_delta_columns){0}));
    SC_TRY(sc_delta_list_expressions(k->t, &expressions));
    for (size_t i = 0; i < expressions.n; i++)
        if (!expressions.v[i].generated || expressions.v[i].generated->source)
            SC_TRY(add_expression(k, SC_E_DELTA_CHECK_VIOLATED, &expressions.v[i]));
    return NULL;
}

/* NULL if it is none of theirs. */
static struct sc_error *violation_in(const struct sc_delta_checks *k, const struct sc_error *e) {
    const char *message = sc_error_param(e, SC_STR("errorMessage"));
    char *values;
    if (e->cls == SC_E_EXCEED_LIMIT_LENGTH)
        return SC_DELTA_ERR(k->t, LENGTH_LIMIT, sc_error_param(e, SC_STR("limit")));
    if (!message || !sc_str_starts(sc_str_c(message), SC_STR(RAISED)))
        return e->cause ? violation_in(k, e->cause) : NULL;
    const size_t i = strtoul(message + strlen(RAISED), &values, 10);
    return i < k->all.n ? sc_delta_error(k->t, k->all.v[i].cls,
                                         (const char *[]){k->all.v[i].name, values + strspn(values, ": ")})
                        : NULL;
}

struct sc_error *sc_delta_check_rows(struct sc_delta_transaction *t, const struct sc_delta_expression *predicate,
                                     const struct sc_logical **plan, struct sc_delta_checks *ret) {
    *ret = (struct sc_delta_checks){t};
    SC_TRY(list_checks(ret));
    if (predicate)
        SC_TRY(add_expression(ret, SC_E_DELTA_PREDICATE_MISMATCH, predicate));
    SC_TRY(sc_sql_add(t->a, &ret->branches, sc_sql_true(t->a)));
    return ret->all.n
               ? sc_select_where(t->x, sc_sql_node(t->a, SC_A_CASE, SC_STR(""), ret->branches.v, ret->branches.n), plan)
               : NULL;
}

struct sc_error *sc_delta_explain_violation(const struct sc_delta_checks *k, struct sc_error *e) {
    struct sc_error *violation = e ? violation_in(k, e) : NULL;
    if (!violation)
        return e;
    sc_error_free(e);
    return violation;
}

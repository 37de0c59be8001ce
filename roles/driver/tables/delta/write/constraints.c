#include "rows.h"

sc_sql sc_delta_value_of(struct sc_arena *a, const struct sc_delta_column *c) {
    return c->parent->parent ? SC_SQL(a, FIELD, c->name, sc_delta_value_of(a, c->parent)) : sc_sql_column(a, c->name);
}

/* Only inside collections does a null struct have no null fields. */
static struct sc_error *add_not_null(struct sc_delta_checks *k, struct sc_row_check check,
                                     const struct sc_delta_column *c, const struct sc_field_step *inner) {
    const struct sc_delta_column *parent = c->parent;
    const struct sc_field_step step = {sc_delta_is_struct(parent) ? SC_T_STRUCT : parent->type->id, c->name,
                                       c == parent->children.v[0], sc_delta_is_in_collection(parent), inner};
    return parent->parent ? add_not_null(k, check, parent, &step) : sc_row_checks_add_not_null(&k->list, check, &step);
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
    struct sc_sql_list values = {0};
    SC_TRY_ALLOC(condition);
    SC_TRY(sc_delta_references(k->t, condition, &used));
    SC_DELTA_EACH(c, used)
        SC_TRY(sc_row_checks_show(a, sc_delta_column_path(a, c), sc_delta_value_of(a, c), &values));
    return sc_row_checks_add(&k->list, (struct sc_row_check){cls, name}, sc_sql_is_not_true(a, condition), values);
}

struct sc_error *sc_delta_check_rows(struct sc_delta_transaction *t, const struct sc_delta_expression *predicate,
                                     const struct sc_logical **plan, struct sc_delta_checks *ret) {
    struct sc_delta_expressions expressions;
    struct sc_delta_columns all = {0};
    *ret = (struct sc_delta_checks){t, {t->x}};
    SC_TRY(sc_delta_descendants(t->a, t->row, &all));
    SC_DELTA_EACH(c, all)
        if (!c->nullable && c->type->id != SC_T_VOID)
            SC_TRY(
                add_not_null(ret, (struct sc_row_check){SC_E_DELTA_NOT_NULL, sc_delta_column_path(t->a, c)}, c, NULL));
    SC_TRY(sc_delta_list_expressions(t, &expressions));
    for (size_t i = 0; i < expressions.n; i++)
        if (!expressions.v[i].generated || expressions.v[i].generated->source)
            SC_TRY(add_expression(ret, SC_E_DELTA_CHECK_VIOLATED, &expressions.v[i]));
    if (predicate)
        SC_TRY(add_expression(ret, SC_E_DELTA_PREDICATE_MISMATCH, predicate));
    return sc_row_checks_apply(&ret->list, plan);
}

struct sc_error *sc_delta_explain_violation(const struct sc_delta_checks *k, struct sc_error *e) {
    const char *values;
    const struct sc_row_check *check = sc_row_checks_violated(&k->list, e, &values);
    const struct sc_error *too_long = e;
    while (too_long && too_long->cls != SC_E_EXCEED_LIMIT_LENGTH)
        too_long = too_long->cause;
    if (!check && !too_long)
        return e;
    struct sc_error *violation =
        check ? sc_delta_error(k->t, check->cls, (const char *[]){check->name, *values ? values : "any values"})
              : SC_DELTA_ERR(k->t, LENGTH_LIMIT, sc_error_param(too_long, SC_STR("limit")));
    sc_error_free(e);
    return violation;
}

#include "definition.h"
#include "expressions.h"
#include "roles/driver/compiler/analyzer/functions/functions.h"
#include "roles/driver/session/variables.h"

struct sc_error *sc_delta_parse(const struct sc_delta_transaction *t, struct sc_str text, sc_sql *ret) {
    struct sc_error *e = sc_parse_check(t->a, &t->x->s->conf, text);
    return e ? sc_error_because(SC_DELTA_ERR(t, PREDICATE_SYNTAX, SC_DELTA_TEXT(text)), e)
             : sc_parse_expression(t->a, &t->x->s->conf, text, ret);
}

static struct sc_error *add(const struct sc_delta_transaction *t, struct sc_delta_expression e,
                            struct sc_delta_expressions *to) {
    SC_TRY(sc_delta_parse(t, e.text.p ? e.text : SC_STR(""), &e.tree));
    return sc_vec_push(t->a, to, e) ? NULL : sc_error_no_memory();
}

static struct sc_error *add_of_columns(const struct sc_delta_transaction *t, const struct sc_delta_column *parent,
                                       struct sc_delta_expressions *to) {
    SC_DELTA_EACH(c, parent->children) {
        const struct sc_str invariant = sc_json_get_text(&c->metadata, "delta.invariants"),
                            generation = sc_json_get_text(&c->metadata, SC_DELTA_GENERATION);
        const struct sc_json_tree *rule;
        SC_TRY(sc_json_tree_parse(t->a, invariant, &rule));
        if (invariant.p)
            SC_TRY(add(
                t,
                (struct sc_delta_expression){c->name, sc_json_get_text(sc_json_get(rule, "expression"), "expression")},
                to));
        if (generation.p && !parent->parent)
            SC_TRY(add(t, (struct sc_delta_expression){c->name, generation, .generated = c}, to));
        SC_TRY(add_of_columns(t, c, to));
    }
    return NULL;
}

struct sc_error *sc_delta_list_expressions(const struct sc_delta_transaction *t, struct sc_delta_expressions *ret) {
    *ret = (struct sc_delta_expressions){0};
    for (const struct sc_json_tree *p = t->properties.first; p; p = p->next) {
        const struct sc_str name = sc_delta_key_after(p->key, SC_DELTA_CONSTRAINTS);
        if (name.p)
            SC_TRY(add(t, (struct sc_delta_expression){name, p->text}, ret));
    }
    return add_of_columns(t, t->row, ret);
}

struct sc_error *sc_delta_references(const struct sc_delta_transaction *t, sc_sql e, struct sc_delta_columns *to) {
    struct sc_delta_column *c = t->row, *child;
    for (uint32_t i = 0; e->kind == SC_A_COLUMN && i < e->name.n && sc_delta_is_struct(c) &&
                         (child = sc_delta_child(t->a, c, e->name.parts[i]));
         i++)
        c = child;
    if (c != t->row && !sc_delta_is_among(*to, c))
        SC_TRY_ALLOC(sc_vec_push(t->a, to, c));
    if (e->kind == SC_A_STAR)
        SC_DELTA_EACH(column, t->row->children)
            SC_TRY_ALLOC(sc_vec_push(t->a, to, column));
    for (uint32_t i = 0; i < e->n_args; i++)
        SC_TRY(sc_delta_references(t, e->args[i], to));
    return NULL;
}

struct sc_error *sc_delta_check_unused(const struct sc_delta_transaction *t, const struct sc_delta_column *c,
                                       enum sc_error_class by_constraint, enum sc_error_class by_generation) {
    struct sc_delta_expressions all;
    SC_TRY(sc_delta_list_expressions(t, &all));
    for (size_t i = 0; i < all.n; i++) {
        struct sc_delta_columns used = {0};
        SC_TRY(sc_delta_references(t, all.v[i].tree, &used));
        SC_DELTA_EACH(input, used)
            if (sc_delta_is_within(input, c) || sc_delta_is_within(c, input))
                return sc_delta_error(t, all.v[i].generated ? by_generation : by_constraint,
                                      (const char *[]){sc_delta_column_path(t->a, c), SC_DELTA_TEXT(all.v[i].name)});
    }
    return NULL;
}

/* ---- validation ---- */

struct sc_error *sc_delta_analyze(const struct sc_delta_transaction *t, sc_sql e, const struct sc_expr **ret) {
    const struct sc_type *row = sc_delta_column_field(t->a, t->row, SC_DELTA_AS_ROWS).type;
    const sc_sql item = SC_SQL(t->a, ALIAS, SC_STR("value"), e);
    const struct sc_ast_select select = {
        .n_items = 1, .items = &item, .where = SC_SQL_CALL(t->a, "isnull", e)}; /* which refuses aggregates */
    const struct sc_logical *plan;
    if (!row || !item || !select.where)
        return sc_error_no_memory();
    if (sc_ast_has_query(e))
        return SC_DELTA_ERR(t, PREDICATE_SUBQUERY, NULL);
    const struct sc_schema schema = {row->n_fields, (struct sc_field *)(uintptr_t)row->fields}; /* not written */
    SC_TRY(sc_select_from(t->x, (struct sc_ast_rel){SC_R_LOCAL, .local = {schema}}, select, &plan));
    if (plan->op != SC_L_PROJECT)
        return SC_DELTA_ERR(t, NOT_ALLOWED, "this kind of expression");
    *ret = plan->exprs.exprs[0];
    return NULL;
}

/* A call of the user's own function or, if `is_strict`, of one that depends on the statement; else NULL. */
static sc_sql find_foreign_call(sc_sql e, bool is_strict) {
    enum sc_fn fn;
    sc_sql found = NULL;
    if (e->kind == SC_A_CALL && e->form == SC_FORM_CALL && (e->name.n != 1 || !sc_an_is_builtin(e->name.parts[0])))
        return e;
    if (e->kind == SC_A_CALL && is_strict && !e->n_args && sc_fn_find(e->name.parts[0], &fn) &&
        sc_fn_info(fn)->cls == SC_FC_STABLE)
        return e;
    for (uint32_t i = 0; i < e->n_args && !found; i++)
        found = find_foreign_call(e->args[i], is_strict);
    return found;
}

static struct sc_error *validate_generation(const struct sc_delta_transaction *t, const struct sc_delta_expression *e,
                                            const struct sc_expr *analyzed) {
    const struct sc_type *type = sc_delta_column_field(t->a, e->generated, SC_DELTA_AS_ROWS).type;
    const char *name = SC_DELTA_TEXT(e->name);
    struct sc_delta_columns used = {0};
    SC_TRY_ALLOC(type);
    SC_TRY(sc_delta_references(t, e->tree, &used));
    SC_DELTA_EACH(c, used)
        if (sc_json_get(&c->metadata, SC_DELTA_GENERATION) || sc_json_get(&c->metadata, SC_DELTA_IDENTITY("step")))
            return SC_DELTA_ERR(t, GENERATED_EXPRESSION, name, "not use a generated column");
    if (!sc_expr_is_deterministic(analyzed))
        return SC_DELTA_ERR(t, GENERATED_EXPRESSION, name, "be deterministic");
    if (!sc_up_casts(analyzed->type, type))
        return SC_DELTA_ERR(t, GENERATED_EXPRESSION, name, "have the column's type");
    return sc_type_eq(analyzed->type, type) ? NULL
                                            : SC_DELTA_ERR(t, GENERATED_TYPE, name, sc_type_sql(t->a, analyzed->type));
}

struct sc_error *sc_delta_validate_expression(const struct sc_delta_transaction *t,
                                              const struct sc_delta_expression *e) {
    const struct sc_compile_env env = t->x->env;
    const struct sc_expr *analyzed = NULL;
    const struct sc_str statement = t->x->text;
    t->x->text = e->text; /* which the places of errors refer to */
    t->x->env.vars = t->x->env.params = NULL;
    struct sc_error *error = sc_delta_analyze(t, e->tree, &analyzed);
    t->x->env = env;
    t->x->text = statement;
    SC_TRY(error);
    const sc_sql call = find_foreign_call(e->tree, e->generated != NULL);
    if (call && e->generated)
        return SC_DELTA_ERR(t, GENERATED_FUNCTION, SC_DELTA_TEXT(e->name),
                            SC_DELTA_TEXT(sc_str_sub(e->text, call->at.start, call->at.stop)));
    if (call)
        return SC_DELTA_ERR(t, NOT_ALLOWED, "user-defined functions in constraints");
    if (e->generated)
        return validate_generation(t, e, analyzed);
    return analyzed->type->id == SC_T_BOOLEAN ? NULL : SC_DELTA_ERR(t, CHECK_NOT_BOOLEAN, SC_DELTA_TEXT(e->name));
}

struct sc_error *sc_delta_validate_expressions(const struct sc_delta_transaction *t) {
    struct sc_delta_expressions all;
    SC_TRY(sc_delta_list_expressions(t, &all));
    for (size_t i = 0; i < all.n; i++)
        SC_TRY(sc_delta_validate_expression(t, &all.v[i]));
    return NULL;
}

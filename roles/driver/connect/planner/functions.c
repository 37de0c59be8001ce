/* Function calls. Most have their SQL name and arguments; the others are spelled as the parser would spell them. */
#include "step.h"

static const struct {
    const char *client, *sql;
} renamed[] = {
    {"==", "="},   {"!", "not"}, {"isNull", "isnull"}, {"isNotNull", "isnotnull"}, {"startsWith", "startswith"},
    {"endsWith", "endswith"},
};

static const char *sql_name(const char *name) {
    for (size_t i = 0; i < SC_COUNTOF(renamed); i++)
        if (!strcmp(name, renamed[i].client))
            return renamed[i].sql;
    return name;
}

struct sc_error *sc_plan_function(struct sc_planner *p, const Connect__Expression__UnresolvedFunction *m,
                                  sc_tree_expr *ret) {
    const char *name = m->function_name ? m->function_name : "";
    size_t n = m->n_arguments;
    sc_tree_expr *args;
    SC_TRY(sc_plan_exprs(p, m->arguments, n, &args));
    if (!strcmp(name, "when") && n >= 2) {
        *ret = sc_tree_node(p, SC_A_CASE, args, n);
        return NULL;
    }
    if (!strcmp(name, "in") && n) {
        *ret = n > 1 ? sc_tree_node(p, SC_A_IN, args, n) : sc_tree_bool(p, false);
        return NULL;
    }
    struct sc_ast_expr *call = sc_tree_call(p, sql_name(name), args, n);
    SC_TRY(sc_tree_error(p));
    call->distinct = m->is_distinct;
    *ret = call;
    return m->is_user_defined_function ? sc_plan_name(p, name, &call->name) : NULL;
}

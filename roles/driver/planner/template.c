/* Expressions that are written once, in SQL, and filled in with trees. */
#include "step.h"

struct filling {
    struct sc_df_planner *p;
    const sc_tree_expr *args;
    size_t n_args;
    const struct sc_ast_window *over;
};

static sc_tree_expr fill(const struct filling *f, sc_tree_expr x) {
    struct sc_df_planner *p = f->p;
    if (x->kind == SC_A_PARAM) {
        size_t i = x->name.n ? (size_t)(x->name.parts[0].p[0] - 'a') : f->n_args;
        return i < f->n_args ? f->args[i] : sc_tree_fail(p, sc_plan_invalid("a function has too few arguments"));
    }
    struct sc_tree_list args = {0};
    for (uint32_t i = 0; i < x->n_args; i++)
        sc_tree_add(p, &args, fill(f, x->args[i]));
    struct sc_ast_expr *copy = sc_tree_node(p, (enum sc_ast_expr_kind)x->kind, args.v, args.n);
    if (!copy)
        return NULL;
    const struct sc_ast_expr filled = *copy;
    *copy = *x;
    copy->args = filled.args;
    copy->depth = filled.depth;
    copy->at = (struct sc_error_place){0};
    if (!x->more || !x->more->over || !x->more->over->base.n)
        return copy;
    struct sc_ast_more *more = SC_TREE_NEW(p, struct sc_ast_more, 1);
    if (!more)
        return NULL;
    *more = *x->more;
    more->over = f->over;
    copy->more = more;
    return copy;
}

sc_tree_expr sc_tree_template(struct sc_df_planner *p, const char *sql, const struct sc_ast_window *over,
                              const sc_tree_expr *args, size_t n) {
    sc_tree_expr x;
    struct sc_error *e = sc_parse_expression(p->a, NULL, sc_str_c(sql), &x);
    return e ? sc_tree_fail(p, e) : fill(&(struct filling){p, args, n, over}, x);
}

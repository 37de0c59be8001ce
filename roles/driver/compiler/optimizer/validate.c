#include "validate.h"

static struct sc_error *collect(struct sc_opt *o, const struct sc_expr *e, void *list, const struct sc_expr **ret) {
    sc_exprs_add(o, list, *ret = e);
    return NULL;
}

static struct sc_exprs exprs_of(struct sc_opt *o, const struct sc_logical *n) {
    struct sc_exprs all = {0};
    return sc_opt_note(o, sc_opt_map_exprs(o, n, collect, &all, &n)) ? all : (struct sc_exprs){0};
}

/* ---- validating ---- */

static const char *fault_of_plan(struct sc_opt *o, const struct sc_logical *n);

struct inputs {
    struct sc_opt *o;
    struct sc_hash_index by_id;
    SC_VEC(const struct sc_attr *) columns;
    const char *fault;
};

static bool is_bound(const struct sc_expr *e, void *inputs) {
    struct inputs *in = inputs;
    const uint32_t at = e->kind == SC_X_COLUMN ? sc_hash_index_first(&in->by_id, e->col) : 0;
    if (e->kind == SC_X_COLUMN && at >= in->columns.n)
        in->fault = "reads a column that its input lacks";
    else if (e->kind == SC_X_COLUMN && sc_phys_of(in->columns.v[at]->type) != sc_phys_of(e->type))
        in->fault = "reads a column as another type";
    else if (e->kind == SC_X_SUBQUERY && (in->fault = fault_of_plan(in->o, e->sub->plan)))
        return false;
    return !in->fault;
}

static const char *fault_of_output(const struct sc_logical *n) {
    const enum sc_logical_output output = sc_logical_info(n)->output;
    const uint32_t n_passed = output == SC_L_OUTPUT_CHILD || output == SC_L_OUTPUT_APPENDED ? n->children[0]->n_out : 0;
    if (n->n_out < n_passed || (output == SC_L_OUTPUT_CHILD && n->n_out > n_passed))
        return "has another number of columns than its input";
    for (uint32_t i = 0; i < n->n_out; i++) {
        if (i < n_passed && n->out[i].id != n->children[0]->out[i].id)
            return "has other columns than its input";
        const bool computes = n->op == SC_L_PROJECT || n->op == SC_L_AGGREGATE;
        if (computes && sc_phys_of(n->exprs.exprs[i]->type) != sc_phys_of(n->out[i].type))
            return "computes a column in another type";
        if (computes && (n->exprs.exprs[i]->kind == SC_X_AGG) != (n->op == SC_L_AGGREGATE && i >= n->exprs.n_groups))
            return "has an aggregate function in the wrong position";
    }
    for (uint32_t c = 0; n->op == SC_L_UNION && c < n->n_children; c++)
        if (n->children[c]->n_out != n->n_out)
            return "has another number of columns than a branch";
    return NULL;
}

static const char *fault_of_plan(struct sc_opt *o, const struct sc_logical *n) {
    struct inputs in = {o, .fault = fault_of_output(n)};
    for (uint32_t c = 0; c < n->n_children && !in.fault; c++) {
        const char *below = fault_of_plan(o, n->children[c]);
        if (below)
            return below;
        const struct sc_ids earlier = n->op == SC_L_JOIN && c ? sc_output_ids(o, n->children[0]) : (struct sc_ids){0};
        for (const struct sc_attr *t = n->children[c]->out; t < n->children[c]->out + n->children[c]->n_out; t++) {
            in.fault = sc_ids_has(&earlier, t->id) ? "has a column on both sides" : in.fault;
            SC_APPEND(o, &in.columns, t);
            sc_opt_has_memory(o, sc_hash_index_add(o->a, &in.by_id, t->id));
        }
    }
    const struct sc_exprs exprs = exprs_of(o, n);
    for (size_t i = 0; i < exprs.n && !in.fault; i++)
        sc_expr_walk(exprs.v[i], is_bound, &in);
    return in.fault ? sc_arena_printf(o->a, "%s %s", sc_logical_info(n)->name, in.fault) : NULL;
}

struct sc_error *sc_opt_validate(struct sc_opt *o, const char *rule, const struct sc_logical *before,
                                 const struct sc_logical *after) {
    struct sc_arena scratch = {0};
    struct sc_opt own = {.a = &scratch, .env = o->env};
    const char *fault = sc_opt_same_out(before, after) ? fault_of_plan(&own, after) : "the plan has other columns";
    if (fault)
        sc_opt_note(&own, SC_ERR(INTERNAL_ERROR, {"message", SC_F("After the rule %s, %s.", rule, fault)}));
    sc_arena_free(&scratch);
    return sc_opt_take_error(&own);
}

/* ---- comparing ---- */

static bool same_exprs(struct sc_opt *o, const struct sc_expr *const *a, const struct sc_expr *const *b, size_t n) {
    for (; n; n--, a++, b++) {
        const struct sc_expr *x = *a, *y = *b;
        if (x == y)
            continue;
        if (!x || !y || x->nullable != y->nullable || x->n_args != y->n_args || !x->sub != !y->sub)
            return false;
        struct sc_expr top = *x;
        top.args = y->args;
        top.filter = y->filter;
        top.sub = y->sub;
        if (!sc_expr_eq(&top, y) || !same_exprs(o, x->args, y->args, x->n_args) ||
            !same_exprs(o, &x->filter, &y->filter, 1))
            return false;
        if (x->sub && !(same_exprs(o, x->sub->left, y->sub->left, SC_MIN(x->sub->n_left, y->sub->n_left)) &&
                        sc_opt_same_plan(o, x->sub->plan, y->sub->plan)))
            return false;
    }
    return true;
}

bool sc_opt_same_plan(struct sc_opt *o, const struct sc_logical *a, const struct sc_logical *b) {
    if (a == b || a->op != b->op || a->n_children != b->n_children || !sc_opt_same_out(a, b))
        return a == b;
    const struct sc_exprs x = exprs_of(o, a), y = exprs_of(o, b);
    bool is_same = x.n == y.n && same_exprs(o, x.v, y.v, x.n) && (a->op != SC_L_JOIN || a->join.type == b->join.type) &&
                   (a->op != SC_L_WINDOW || a->window.most == b->window.most) &&
                   (a->op != SC_L_LIMIT || (a->limit.limit == b->limit.limit && a->limit.offset == b->limit.offset));
    for (uint32_t i = 0; is_same && i < a->n_out; i++)
        is_same = a->out[i].nullable == b->out[i].nullable && sc_type_eq(a->out[i].type, b->out[i].type);
    for (uint32_t i = 0; is_same && i < a->n_children; i++)
        is_same = sc_opt_same_plan(o, a->children[i], b->children[i]);
    return is_same;
}

/* Window functions: all rows of a partition in one task; what functions take is computed below them. */
#include "division.h"

struct columns { /* f's own, then those that are added */
    struct sc_planner *p;
    struct sc_exprs exprs;
    SC_VEC(struct sc_attr) out;
    size_t own;
};

static struct sc_error *own_columns(struct columns *c, const struct sc_frag *f) {
    for (uint32_t i = 0; i < f->root->out.n; i++) {
        const struct sc_field *t = &f->root->out.fields[i];
        const struct sc_attr a = {f->cols[i], t->name, t->type, t->nullable};
        const struct sc_expr *e = sc_opt_attr(c->p->o.a, &a);
        SC_TRY_ALLOC(e);
        SC_TRY_ALLOC(sc_vec_push(c->p->o.a, &c->exprs, e));
        SC_TRY_ALLOC(sc_vec_push(c->p->o.a, &c->out, a));
    }
    c->own = c->out.n;
    return NULL;
}

/* e as a column, which is added when it is none yet. */
static struct sc_error *as_column(struct columns *c, const struct sc_expr *e, const struct sc_expr **ret) {
    struct sc_arena *a = c->p->o.a;
    size_t i = c->own;
    *ret = e;
    if (e->kind == SC_X_COLUMN) return NULL;
    while (i < c->exprs.n && !sc_expr_same_value(c->exprs.v[i], e)) i++;
    if (i == c->exprs.n) {
        const char *name = sc_expr_sql(a, e);
        SC_TRY_ALLOC(name);
        const struct sc_attr t = {c->p->o.next_id++, sc_str_c(name), e->type, e->nullable};
        SC_TRY_ALLOC(sc_vec_push(a, &c->exprs, e));
        SC_TRY_ALLOC(sc_vec_push(a, &c->out, t));
    }
    SC_TRY_ALLOC(*ret = sc_opt_attr(a, &c->out.v[i]));
    return NULL;
}

static bool is_number(const struct sc_expr *e, uint32_t i) {
    if (sc_fn_info((enum sc_fn)e->fn)->cls == SC_FC_AGG) /* shares, delimiters, whether nulls count */
        return e->args[i]->kind == SC_X_LITERAL && (i > 0 || e->fn == SC_F_PERCENTILE_CONT || e->fn == SC_F_PERCENTILE_DISC);
    return e->fn == SC_F_NTILE || (i == 1 && (e->fn == SC_F_LAG || e->fn == SC_F_LEAD || e->fn == SC_F_NTH_VALUE));
}

/* The function alone, over columns; bound to f later. */
static struct sc_error *function(struct columns *c, const struct sc_expr *e, struct sc_window_fn *ret) {
    const struct sc_window_spec *w = e->window;
    struct sc_arena *a = c->p->o.a;
    const struct sc_expr **args = SC_NEW_N(a, const struct sc_expr *, w->n_args);
    struct sc_expr *call = SC_NEW(a, struct sc_expr);
    SC_TRY_ALLOC(args);
    SC_TRY_ALLOC(call);
    for (uint32_t i = 0; i < w->n_args; i++) {
        bool stays = is_number(e, i) || (e->args[i]->kind == SC_X_LITERAL && e->args[i]->value->null && sc_fn_info((enum sc_fn)e->fn)->cls == SC_FC_WINDOW);
        args[i] = e->args[i];
        if (!stays) SC_TRY(as_column(c, e->args[i], &args[i]));
    }
    *call = *e;
    call->kind = sc_fn_info((enum sc_fn)e->fn)->cls == SC_FC_AGG ? SC_X_AGG : SC_X_CALL;
    call->args = args;
    call->n_args = w->n_args;
    call->window = w->within;
    *ret = (struct sc_window_fn){.call = call, .ignore_nulls = w->ignore_nulls, .frame = w->frame};
    if (sc_fn_info((enum sc_fn)e->fn)->typing == SC_TY_FIRST && call->n_args > 1) ret->ignore_nulls = true; /* first(x, true) */
    uint32_t at = w->n_args + w->n_partition + w->n_order;
    for (int i = 0; i < 2; i++)
        if (!w->frame.rows && sc_bound_has_offset(i ? w->frame.end : w->frame.start)) SC_TRY(as_column(c, e->args[at++], &ret->bounds[i]));
    return NULL;
}

/* Makes columns of volatile partition keys: the exchange and the operator would each evaluate them, and disagree. */
static struct sc_error *evaluate_once(struct sc_planner *p, const struct sc_expr *const **keys, uint32_t n,
                                      struct sc_frag *f) {
    struct columns c = {.p = p};
    const struct sc_expr **stable = SC_NEW_N(p->o.a, const struct sc_expr *, n);
    SC_TRY_ALLOC(stable);
    SC_TRY(own_columns(&c, f));
    for (uint32_t i = 0; i < n; i++) {
        stable[i] = (*keys)[i];
        if (!sc_expr_is_deterministic(stable[i]))
            SC_TRY(as_column(&c, stable[i], &stable[i]));
    }
    *keys = stable;
    return c.out.n > c.own ? sc_physical_project(p, c.exprs.v, c.out.v, (uint32_t)c.out.n, f) : NULL;
}

static struct sc_error *bring_together(struct sc_planner *p, const struct sc_expr *const *keys, uint32_t n, struct sc_frag *f) {
    const struct sc_expr **bound;
    bool is_together;
    SC_TRY(sc_frag_keep_together(p, f, keys, n, &is_together));
    if (is_together) return NULL;
    if (!n) return sc_exchange_single(p, f);
    SC_TRY(sc_physical_bind_all(p, keys, n, f, &bound));
    return sc_exchange_hash(p, f, bound, keys, n, sc_exchange_parts(p, f->bytes));
}

/* The operator over the rows that each task of f has. */
static struct sc_error *add_window(struct sc_planner *p, const struct sc_logical *n, const struct sc_expr *const *partition,
                                   struct sc_frag *f) {
    const struct sc_expr *first = n->window.fns[0];
    const struct sc_window_spec *w = first->window;
    const struct sc_expr *const *order = first->args + w->n_args + w->n_partition;
    struct columns c = {.p = p};
    struct sc_window_fn *fns = SC_NEW_N(p->o.a, struct sc_window_fn, n->window.n);
    struct sc_sort_key *keys = SC_NEW_N(p->o.a, struct sc_sort_key, SC_MAX(w->n_order, 1u));
    const struct sc_expr **bound;
    SC_TRY_ALLOC(fns);
    SC_TRY_ALLOC(keys);
    SC_TRY(own_columns(&c, f));
    for (uint32_t i = 0; i < n->window.n; i++) SC_TRY(function(&c, n->window.fns[i], &fns[i]));
    if (c.out.n > c.own) SC_TRY(sc_physical_project(p, c.exprs.v, c.out.v, (uint32_t)c.out.n, f));
    for (uint32_t i = 0; i < n->window.n; i++) {
        SC_TRY(sc_physical_bind(p, fns[i].call, f, NULL, &fns[i].call));
        for (int k = 0; k < 2; k++)
            if (fns[i].bounds[k]) SC_TRY(sc_physical_bind(p, fns[i].bounds[k], f, NULL, &fns[i].bounds[k]));
        sc_physical_choose_window_algorithm(p, &fns[i]);
        SC_TRY_ALLOC(sc_vec_push(p->o.a, &c.out, n->out[n->n_out - n->window.n + i]));
    }
    SC_TRY(sc_physical_bind_all(p, partition, w->n_partition, f, &bound));
    for (uint32_t i = 0; i < w->n_order; i++) {
        keys[i] = (struct sc_sort_key){.desc = w->order[i] & 1, .nulls_last = w->order[i] & 2};
        SC_TRY(sc_physical_bind(p, order[i], f, NULL, &keys[i].expr));
    }
    struct sc_frag x = *f;
    SC_TRY(sc_physical_node(p, SC_OP_WINDOW, c.out.v, (uint32_t)c.out.n, &f->root, 1, f->rows, &x));
    for (uint32_t i = 0; i < f->root->out.n; i++) x.root->out.fields[i].nullable = f->root->out.fields[i].nullable;
    x.root->window.partition = bound;
    x.root->window.n_partition = w->n_partition;
    x.root->window.order = keys;
    x.root->window.n_order = w->n_order;
    x.root->window.fns = fns;
    x.root->window.n_fns = n->window.n;
    x.root->window.most = n->window.most;
    *f = x;
    return NULL;
}

/* Are only the first rows of each partition wanted, and may they be a small part of what a task has? Each task keeps as many. */
static bool pays_to_cut_early(struct sc_planner *p, const struct sc_logical *n, const struct sc_frag *f, bool is_counted, double *ret_rows) {
    const struct sc_expr *rank = n->window.fns[0];
    const struct sc_expr *const *partition = rank->args + rank->window->n_args;
    double kept = (double)n->window.most;
    if (!n->window.most || !sc_expr_is_deterministic(rank) || sc_frag_is_together(f, partition, rank->window->n_partition))
        return false;
    for (uint32_t i = 0; i < rank->window->n_partition; i++) {
        const struct sc_attr_stats *s = partition[i]->kind == SC_X_COLUMN ? sc_stats_attr(sc_stats_of(&p->o, n), partition[i]->col) : NULL;
        if (s && (is_counted || (s->known && s->distinct < s->of_rows))) /* else the estimate is only the row count */
            kept *= s->distinct;
    }
    const struct sc_volume all = sc_frag_volume(f), cut = {SC_MIN(kept * sc_physical_tasks(p), all.rows), all.row_bytes};
    *ret_rows = cut.rows;
    return sc_physical_choose(p, SC_CHOICE_EARLY_CUT, sc_cost_of_shuffling(cut) + sc_cost_of_sorting(cut) < sc_cost_of_shuffling(all));
}

/* Drops rows before the exchange: a row's rank within its task is not greater than its rank among all. */
static struct sc_error *cut_early(struct sc_planner *p, const struct sc_logical *n, double rows, struct sc_frag *f) {
    struct sc_arena *a = p->o.a;
    const struct sc_logical *child = n->children[0];
    const struct sc_expr *rank = n->window.fns[0];
    const struct sc_expr **test = SC_NEW(a, const struct sc_expr *);
    SC_TRY_ALLOC(test);
    SC_TRY(add_window(p, n, rank->args + rank->window->n_args, f));
    const struct sc_expr *column = sc_opt_attr(a, &n->out[child->n_out]);
    const struct sc_expr *most = sc_expr_literal(a, rank->type, (struct sc_value){.i = (int64_t)SC_MIN(n->window.most, INT32_MAX)});
    SC_TRY_ALLOC(*test = column && most ? sc_expr_call2(a, SC_F_LE, sc_type_of(SC_T_BOOLEAN), column, most) : NULL);
    SC_TRY(sc_physical_bind(p, *test, f, NULL, test));
    struct columns c = {.p = p};
    SC_TRY(own_columns(&c, f));
    SC_TRY(sc_physical_node(p, SC_OP_FILTER, c.out.v, (uint32_t)c.out.n, &f->root, 1, rows, f));
    f->root->filter.preds = test;
    f->root->filter.n_preds = 1;
    return sc_physical_arrange(p, child->out, child->n_out, f);
}

struct sc_error *sc_physical_window(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *ret) {
    struct sc_frag *f = ret;
    const struct sc_window_spec *w = n->window.fns[0]->window;
    const struct sc_expr *const *partition = n->window.fns[0]->args + w->n_args;
    SC_TRY(sc_physical_lower(p, n->children[0], f));
    double kept;
    const struct sc_expr **keys;
    SC_TRY(sc_physical_bind_all(p, partition, w->n_partition, f, &keys));
    if (pays_to_cut_early(p, n, f, sc_physical_keys_are_counted(f->root, keys, w->n_partition), &kept))
        SC_TRY(cut_early(p, n, kept, f));
    uint32_t n_out = f->root->out.n + n->window.n;
    if (!sc_frag_is_one(f))
        SC_TRY(evaluate_once(p, &partition, w->n_partition, f));
    const bool is_gathered = !w->n_partition && !sc_frag_is_one(f);
    bool is_divided = false;
    SC_TRY(bring_together(p, partition, w->n_partition, f));
    p->n_lowered += !w->n_partition; /* room for the stages of a division */
    if (is_gathered) SC_TRY(sc_division_window(p, n, f, &is_divided));
    if (is_divided) return NULL;
    SC_TRY(add_window(p, n, partition, f));
    return f->root->out.n > n_out ? sc_physical_arrange(p, n->out, n->n_out, f) : NULL; /* nobody above knows the columns that were added */
}

/* Afterwards position-dependent calls stand only in projections right above a Pin, so no other operator or rule has to
 * mind them. Those in a join's condition or over correlated rows have no input that could be pinned, and stay. */
#include "private.h"
#include "roles/driver/compiler/barrier.h"
#include "roles/driver/compiler/shuffle.h"

static bool stop_at_positional(const struct sc_expr *e, void *unused) {
    for (uint32_t i = 0; e->kind == SC_X_SUBQUERY && i < e->sub->n_left; i++)
        if (!sc_expr_walk(e->sub->left[i], stop_at_positional, unused))
            return false;
    return !sc_node_is_positional(e);
}

static bool is_positional(const struct sc_expr *e) {
    return !sc_expr_walk(e, stop_at_positional, NULL);
}

/* ---- moving calls into a projection ---- */

struct extraction {
    struct sc_exprs exprs;
    SC_VEC(struct sc_attr) attrs;
};

static struct sc_error *to_column(struct sc_opt *o, const struct sc_expr *e, struct extraction *x,
                                  const struct sc_expr **ret) {
    size_t at = 0;
    while (at < x->exprs.n && !sc_expr_eq(x->exprs.v[at], e))
        at++;
    if (at == x->exprs.n) {
        const struct sc_attr column = {o->next_id++, SC_STR("_nondeterministic"), e->type, e->nullable};
        if (!sc_vec_push(o->a, &x->exprs, e) || !sc_vec_push(o->a, &x->attrs, column))
            return sc_error_no_memory();
    }
    SC_TRY_ALLOC(*ret = sc_opt_attr(o->a, &x->attrs.v[at]));
    return NULL;
}

static struct sc_error *same_plan(struct sc_opt *o, const struct sc_logical *n, void *x,
                                  const struct sc_logical **ret) {
    (void)o;
    (void)x;
    *ret = n;
    return NULL;
}

/* A call in a lambda moves with the function that has the lambda. */
static struct sc_error *extract(struct sc_opt *o, const struct sc_expr *e, void *x, const struct sc_expr **ret) {
    bool moves = sc_node_is_positional(e);
    *ret = e;
    if (!is_positional(e))
        return NULL;
    if (e->kind == SC_X_SUBQUERY)
        return sc_opt_map_subquery(o, e, extract, same_plan, x, ret);
    for (uint32_t i = 0; i < e->n_args; i++)
        moves |= e->args[i]->kind == SC_X_LAMBDA && is_positional(e->args[i]);
    if (moves)
        return to_column(o, e, x, ret);
    struct sc_expr *copy = SC_NEW(o->a, struct sc_expr);
    const struct sc_expr **args = SC_NEW_N(o->a, const struct sc_expr *, e->n_args);
    if (!copy || !args)
        return sc_error_no_memory();
    *copy = *e;
    copy->args = args;
    *ret = copy;
    for (uint32_t i = 0; i < e->n_args; i++)
        SC_TRY(extract(o, e->args[i], x, &args[i]));
    return e->filter ? extract(o, e->filter, x, &copy->filter) : NULL;
}

/* ---- filters ---- */

static bool names_directories(const struct sc_logical *n, uint32_t id) {
    uint32_t at = 0;
    while (at < n->n_out && n->out[at].id != id)
        at++;
    if (at == n->n_out)
        return false;
    if (n->op == SC_L_RELATION)
        return n->relation.rel->in_folders && n->relation.rel->in_folders[n->relation.columns[at]];
    if (n->op == SC_L_PROJECT)
        return n->exprs.exprs[at]->kind == SC_X_COLUMN && names_directories(n->children[0], n->exprs.exprs[at]->col);
    return n->op == SC_L_FILTER && names_directories(n->children[0], id);
}

static bool stop_at_data_column(const struct sc_expr *e, void *input) {
    return e->kind != SC_X_SUBQUERY && (e->kind != SC_X_COLUMN || names_directories(input, e->col));
}

/* As in Spark, the conditions of a join and those that prune directories go first wherever they stand. */
static bool goes_first(const struct sc_expr *e, struct sc_logical input) {
    return sc_expr_is_deterministic(e) && (input.op == SC_L_JOIN || sc_expr_walk(e, stop_at_data_column, &input));
}

/* Makes two filters of *n. The upper one has a single condition, which begins with the first positional conjunct. */
static struct sc_error *split_filter(struct sc_pinner *p, const struct sc_logical **n) {
    struct sc_exprs all = {0}, early = {0}, late = {0};
    for (uint32_t i = 0; i < (*n)->filter.n_preds; i++)
        if (!sc_opt_split(p->o.a, (*n)->filter.preds[i], &all))
            return sc_error_no_memory();
    for (size_t i = 0; i < all.n; i++) {
        bool is_late = is_positional(all.v[i]) || (late.n && !goes_first(all.v[i], *(*n)->children[0]));
        SC_TRY_ALLOC(sc_vec_push(p->o.a, is_late ? &late : &early, all.v[i]));
    }
    const struct sc_expr **condition = SC_NEW(p->o.a, const struct sc_expr *);
    SC_TRY_ALLOC(condition);
    SC_TRY_ALLOC(*condition = sc_opt_join_bool(p->o.a, SC_F_AND, late.v, late.n));
    SC_TRY_ALLOC(*n = sc_opt_filter(&p->o, (*n)->children[0], early.v, early.n));
    return sc_opt_put_above(&p->o, (struct sc_logical){.op = SC_L_FILTER, .filter = {condition, 1}}, n);
}

/* Whole if possible: as in Spark, a call then draws only for the rows that reach it. */
static struct sc_error *extract_condition(struct sc_opt *o, const struct sc_expr *e, void *x,
                                          const struct sc_expr **ret) {
    return sc_opt_has_subquery(e) || sc_opt_calls_python(e) ? extract(o, e, x, ret) : to_column(o, e, x, ret);
}

/* ---- plans ---- */

/* Pins n and appends the calls. As in Spark, those of a select list come before its window functions. */
static struct sc_error *append_calls(struct sc_pinner *p, const struct sc_logical *n, const struct extraction *x,
                                     const struct sc_logical **ret) {
    struct sc_ids used = {0}, below = {0};
    struct sc_pinned input;
    for (size_t i = 0; i < x->exprs.n; i++)
        SC_TRY(sc_opt_refs(&p->o, x->exprs.v[i], &used, NULL));
    if (n->op == SC_L_WINDOW && !sc_ids_add_out(p->o.a, &below, n->children[0]))
        return sc_error_no_memory();
    if (n->op == SC_L_WINDOW && sc_ids_within(&used, &below)) {
        SC_TRY(append_calls(p, n->children[0], x, ret));
        SC_TRY_ALLOC(*ret = sc_opt_with_children(&p->o, n, ret));
        return NULL;
    }
    SC_TRY(sc_pin(p, n, &input));
    return sc_opt_extend(&p->o, input.plan, x->exprs.v, x->attrs.v, x->exprs.n, ret);
}

/* The input of a projection without the columns that it does not read, which need not be sorted. */
static struct sc_error *narrow_input(struct sc_pinner *p, const struct sc_logical *n, const struct sc_logical **ret) {
    const struct sc_logical *input = *ret = n->children[0];
    struct sc_logical like = {.out = SC_NEW_N(p->o.a, struct sc_attr, input->n_out)};
    struct sc_logical *narrow = SC_NEW(p->o.a, struct sc_logical);
    struct sc_ids own = {0}, recovered = {0};
    if (!like.out || !narrow)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < n->n_out; i++)
        SC_TRY(sc_opt_refs(&p->o, n->exprs.exprs[i], i + n->exprs.n_recovered < n->n_out ? &own : &recovered, NULL));
    sc_ids_remove(&recovered, &own);
    for (uint32_t i = 0; i < input->n_out; i++)
        if (sc_ids_has(&own, input->out[i].id))
            like.out[like.n_out++] = input->out[i];
    const uint32_t n_own = like.n_out;
    for (uint32_t i = 0; i < input->n_out; i++)
        if (sc_ids_has(&recovered, input->out[i].id))
            like.out[like.n_out++] = input->out[i];
    const struct sc_expr **columns = SC_NEW_N(p->o.a, const struct sc_expr *, like.n_out);
    SC_TRY_ALLOC(columns);
    for (uint32_t i = 0; i < like.n_out; i++)
        SC_TRY_ALLOC(columns[i] = sc_opt_attr(p->o.a, &like.out[i]));
    *narrow = (struct sc_logical){
        SC_L_PROJECT, like.n_out, like.out, 1, n->children, .exprs = {columns, .n_recovered = like.n_out - n_own}};
    *ret = narrow;
    return NULL;
}

static struct sc_error *pin_input_of(struct sc_pinner *p, const struct sc_logical *n, const struct sc_logical **ret) {
    struct extraction x = {0};
    if (n->op == SC_L_FILTER)
        SC_TRY(split_filter(p, &n));
    const struct sc_logical *input = n->children[0];
    if (n->op == SC_L_PROJECT && !sc_has_order(input))
        SC_TRY(narrow_input(p, n, &input));
    if (n->op != SC_L_PROJECT || n->children[0]->op == SC_L_WINDOW || sc_logical_any_expr(n, sc_opt_has_subquery))
        SC_TRY(sc_opt_map_exprs(&p->o, n, n->op == SC_L_FILTER ? extract_condition : extract, &x, &n));
    SC_TRY(append_calls(p, input, &x, ret));
    SC_TRY_ALLOC(*ret = sc_opt_with_children(&p->o, n, ret));
    SC_TRY_ALLOC(*ret = sc_opt_shape(&p->o, *ret, n));
    return NULL;
}

static struct sc_error *pin_barrier(struct sc_pinner *p, const struct sc_logical *n, const struct sc_logical **ret) {
    struct sc_pinned input;
    SC_TRY(sc_rewrite_below(&p->rewriter, n, &n));
    SC_TRY(sc_pin(p, n->children[0], &input));
    SC_TRY_ALLOC(*ret = sc_opt_with_children(&p->o, n, &input.plan));
    return NULL;
}

static struct sc_error *rewrite(struct sc_rewriter *w, const struct sc_logical *n, const struct sc_logical **ret) {
    struct sc_pinner *p = SC_CONTAINER_OF(w, struct sc_pinner, rewriter);
    struct sc_ids outer = {0};
    if (sc_logical_is_barrier(n))
        return pin_barrier(p, n, ret);
    if (n->op == SC_L_PROJECT && sc_pin_is_unsettled(n->children[0]))
        SC_TRY(sc_pin_exempt_lists(p, &n));
    const bool pins = n->n_children == 1 && sc_logical_any_expr(n, is_positional);
    if (pins)
        SC_TRY(sc_opt_plan_outer(&p->o, n, &outer));
    SC_TRY(sc_rewrite_below(w, n, ret));
    if (pins && sc_ids_empty(&outer))
        SC_TRY(pin_input_of(p, *ret, ret));
    return sc_pin_is_unsettled(*ret) ? sc_pin_aggregate(p, ret) : NULL;
}

struct search {
    struct sc_rewriter rewriter;
    bool is_found;
    uint32_t next_id; /* also above those of shared subplans */
};

static struct sc_error *look_at(struct sc_rewriter *w, const struct sc_logical *n, const struct sc_logical **ret) {
    struct search *s = SC_CONTAINER_OF(w, struct search, rewriter);
    *ret = NULL;
    s->is_found |= sc_logical_is_barrier(n) || sc_pin_is_unsettled(n) || sc_logical_any_expr(n, is_positional);
    for (uint32_t i = 0; i < n->n_out; i++)
        s->next_id = SC_MAX(s->next_id, n->out[i].id + 1);
    return NULL;
}

static struct sc_error *init(struct sc_pinner *p, struct sc_arena *a, const struct sc_compile_env *env,
                             const struct sc_logical *plan) {
    *p = (struct sc_pinner){
        .rewriter = {a, rewrite, .enters_subplans = true},
        .partition_bytes = (double)SC_MAX(sc_conf_int(env->conf, SC_K_ADVISORY_PARTITION_BYTES), 1),
    };
    return sc_opt_init(&p->o, a, env, plan);
}

struct sc_error *sc_pin_inputs(struct sc_arena *a, const struct sc_compile_env *env, const struct sc_logical **plan) {
    struct sc_arena scratch = {0};
    struct search s = {{&scratch, look_at, .enters_subplans = true}, .next_id = 1};
    struct sc_pinner p = {.o = {a, env}};
    const struct sc_logical *copy, *original = *plan;
    SC_TRY(sc_pin_restate_partitions(&p, plan));
    if (*plan != original)
        SC_TRY(sc_opt_name_output(&p.o, original, plan));
    struct sc_error *e = sc_rewrite(&s.rewriter, *plan, &copy);
    sc_arena_free(&scratch);
    if (e || !s.is_found)
        return e;
    SC_TRY(init(&p, a, env, *plan));
    p.o.next_id = s.next_id;
    sc_opt_note(&p.o, sc_rewrite(&p.rewriter, *plan, plan));
    SC_TRY(sc_opt_take_error(&p.o));
    return sc_opt_name_output(&p.o, original, plan);
}

struct sc_error *sc_pin_result(struct sc_arena *a, const struct sc_compile_env *env, const struct sc_logical *lineage,
                               const struct sc_logical **plan, uint32_t *ret_partitions) {
    struct sc_pinner p;
    struct sc_pinned rows = {*plan};
    const struct sc_subplan *stored = sc_subplan_new(a, SC_STR(""), lineage);
    const struct sc_logical *reader = stored ? sc_subplan_reference(a, stored, lineage->out) : NULL;
    SC_TRY_ALLOC(reader);
    SC_TRY(init(&p, a, env, *plan));
    reader = sc_restored_order(&p.o, reader);
    if (!reader || sc_is_ordered_throughout(env->conf, *plan))
        sc_opt_note(&p.o, sc_pin(&p, *plan, &rows));
    *plan = rows.plan;
    *ret_partitions = rows.count;
    return sc_opt_take_error(&p.o);
}

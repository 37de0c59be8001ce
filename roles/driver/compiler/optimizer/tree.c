/* Logical plans: making nodes, walking them, copies with new attributes. */
#include "optimizer.h"
#include "roles/common/expr/expr_index.h"
#include "roles/common/plan/dataset.h"
#include "roles/driver/compiler/subplan.h"

static struct sc_logical *node(struct sc_opt *o, enum sc_logical_op op, const struct sc_logical *const *children, uint32_t n) {
    struct sc_logical *x = SC_NEW(o->a, struct sc_logical);
    if (!x) return NULL;
    x->op = (uint8_t)op;
    x->n_children = n;
    if (n) {
        x->children = SC_NEW_N(o->a, const struct sc_logical *, n);
        if (!x->children) return NULL;
        memcpy(x->children, children, n * sizeof *children);
    }
    return x;
}

static struct sc_logical *over(struct sc_opt *o, enum sc_logical_op op, const struct sc_logical *child) {
    struct sc_logical *x = node(o, op, &child, 1);
    if (x) {
        x->n_out = child->n_out;
        x->out = child->out;
    }
    return x;
}

const struct sc_logical *sc_opt_filter(struct sc_opt *o, const struct sc_logical *child, const struct sc_expr *const *preds, size_t n) {
    struct sc_exprs all = {0};
    const bool merges = child->op == SC_L_FILTER && sc_logical_is_deterministic(child);
    if (merges) {
        for (uint32_t i = 0; i < child->filter.n_preds; i++)
            if (!sc_vec_push(o->a, &all, child->filter.preds[i])) return NULL;
    }
    size_t had = all.n;
    struct sc_hash_index index = {0};
    for (size_t i = 0; i < n; i++) {
        if (sc_opt_is_true(preds[i]) || (sc_expr_is_deterministic(preds[i]) && sc_expr_find(o->a, &index, all.v, all.n, preds[i]) < all.n)) continue;
        if (!sc_vec_push(o->a, &all, preds[i])) return NULL;
    }
    if (all.n == had) return child;
    struct sc_logical *x = over(o, SC_L_FILTER, merges ? child->children[0] : child);
    if (!x) return NULL;
    x->filter.preds = all.v;
    x->filter.n_preds = (uint32_t)all.n;
    return x;
}

const struct sc_logical *sc_opt_project(struct sc_opt *o, const struct sc_logical *child, const struct sc_expr *const *exprs, const struct sc_attr *out,
                                        uint32_t n) {
    struct sc_logical *x = node(o, SC_L_PROJECT, &child, 1);
    if (!x) return NULL;
    x->n_out = n;
    x->out = SC_NEW_N(o->a, struct sc_attr, SC_MAX(n, 1u));
    x->exprs.exprs = SC_NEW_N(o->a, const struct sc_expr *, SC_MAX(n, 1u));
    if (!x->out || !x->exprs.exprs) return NULL;
    if (n) {
        memcpy(x->out, out, n * sizeof *out);
        memcpy(x->exprs.exprs, exprs, n * sizeof *exprs);
    }
    return x;
}

const struct sc_logical *sc_opt_aggregate(struct sc_opt *o, const struct sc_logical *child, const struct sc_expr *const *exprs, const struct sc_attr *out,
                                          uint32_t n, uint32_t n_groups) {
    struct sc_logical *x = (struct sc_logical *)sc_opt_project(o, child, exprs, out, n);
    if (!x) return NULL;
    x->op = SC_L_AGGREGATE;
    x->exprs.n_groups = n_groups;
    return x;
}

/* The output that a join derives from its children; `mark` is MARK's last column. */
static bool join_out(struct sc_opt *o, struct sc_logical *x, const struct sc_attr *mark) {
    const struct sc_logical *l = x->children[0], *r = x->children[1];
    enum sc_join_type t = x->join.type;
    bool with_left = t != SC_JOIN_RIGHT_SEMI && t != SC_JOIN_RIGHT_ANTI;
    bool with_right = t != SC_JOIN_SEMI && t != SC_JOIN_ANTI && t != SC_JOIN_ANTI_NULL && t != SC_JOIN_MARK;
    size_t n = (with_left ? l->n_out : 0u) + (with_right ? (size_t)r->n_out : 0) + (t == SC_JOIN_MARK);
    struct sc_attr *out = SC_NEW_N(o->a, struct sc_attr, SC_MAX(n, (size_t)1));
    if (!out) return false;
    x->out = out;
    x->n_out = (uint32_t)n;
    for (uint32_t i = 0; with_left && i < l->n_out; i++) {
        *out = l->out[i];
        out++->nullable |= t == SC_JOIN_RIGHT || t == SC_JOIN_FULL;
    }
    for (uint32_t i = 0; with_right && i < r->n_out; i++) {
        *out = r->out[i];
        out++->nullable |= t == SC_JOIN_LEFT || t == SC_JOIN_SINGLE || t == SC_JOIN_FULL;
    }
    if (t == SC_JOIN_MARK) *out = *mark;
    return true;
}

static const struct sc_logical *join(struct sc_opt *o, enum sc_join_type type, const struct sc_logical *l, const struct sc_logical *r,
                                     const struct sc_expr *condition, const struct sc_attr *mark, bool null_aware) {
    const struct sc_logical *children[] = {l, r};
    struct sc_logical *x = node(o, SC_L_JOIN, children, 2);
    if (!x) return NULL;
    x->join.type = (uint8_t)type;
    x->join.condition = condition && sc_opt_is_true(condition) ? NULL : condition;
    x->join.null_aware = null_aware;
    return join_out(o, x, mark) ? x : NULL;
}

const struct sc_logical *sc_opt_join(struct sc_opt *o, enum sc_join_type type, const struct sc_logical *l, const struct sc_logical *r,
                                     const struct sc_expr *condition) {
    return join(o, type, l, r, condition, NULL, false);
}

const struct sc_logical *sc_opt_mark_join(struct sc_opt *o, const struct sc_logical *l, const struct sc_logical *r, const struct sc_expr *condition,
                                          bool null_aware, const struct sc_expr **ret_mark) {
    struct sc_attr mark = {o->next_id++, SC_STR("exists"), sc_type_of(SC_T_BOOLEAN), null_aware};
    *ret_mark = sc_opt_attr(o->a, &mark);
    return *ret_mark ? join(o, SC_JOIN_MARK, l, r, condition, &mark, null_aware) : NULL;
}

const struct sc_logical *sc_opt_limit(struct sc_opt *o, const struct sc_logical *child, uint64_t limit, uint64_t offset) {
    struct sc_logical *x = over(o, SC_L_LIMIT, child);
    if (!x) return NULL;
    x->limit.limit = limit;
    x->limit.offset = offset;
    return x;
}

const struct sc_logical *sc_opt_generate(struct sc_opt *o, const struct sc_logical *child, const struct sc_expr *list, bool outer, const struct sc_attr *own, uint32_t n_own) {
    struct sc_logical *x = node(o, SC_L_GENERATE, &child, 1);
    if (!x || !(x->out = SC_NEW_N(o->a, struct sc_attr, (size_t)child->n_out + n_own))) return NULL;
    if (child->n_out) memcpy(x->out, child->out, child->n_out * sizeof *x->out);
    memcpy(x->out + child->n_out, own, n_own * sizeof *own);
    x->n_out = child->n_out + n_own;
    x->generate.list = list;
    x->generate.outer = outer;
    return x;
}

const struct sc_logical *sc_opt_empty(struct sc_opt *o, const struct sc_logical *like) {
    struct sc_logical *x = node(o, SC_L_VALUES, NULL, 0);
    if (!x) return NULL;
    x->n_out = like->n_out;
    x->out = like->out;
    return x;
}

/* The child's output and the functions' own attributes behind it. */
static bool window_out(struct sc_opt *o, struct sc_logical *x, const struct sc_attr *own) {
    const struct sc_logical *child = x->children[0];
    struct sc_attr *out = SC_NEW_N(o->a, struct sc_attr, (size_t)child->n_out + x->window.n);
    if (!out) return false;
    if (child->n_out) memcpy(out, child->out, child->n_out * sizeof *out);
    memcpy(out + child->n_out, own, x->window.n * sizeof *out);
    x->out = out;
    x->n_out = child->n_out + x->window.n;
    return true;
}

const struct sc_logical *sc_opt_expand(struct sc_opt *o, const struct sc_logical *child, const struct sc_expr **exprs, uint32_t n_sets, struct sc_attr *out, uint32_t n) {
    struct sc_logical *x = node(o, SC_L_EXPAND, &child, 1);
    if (!x) return NULL;
    x->expand.exprs = exprs;
    x->expand.n_sets = n_sets;
    x->out = out;
    x->n_out = n;
    return x;
}

const struct sc_logical *sc_opt_window(struct sc_opt *o, const struct sc_logical *child, const struct sc_expr **fns, const struct sc_attr *own, uint32_t n) {
    struct sc_logical *x = node(o, SC_L_WINDOW, &child, 1);
    if (!x) return NULL;
    x->window.fns = fns;
    x->window.n = n;
    return window_out(o, x, own) ? x : NULL;
}

struct sc_error *sc_opt_put_above(struct sc_opt *o, struct sc_logical node, const struct sc_logical **plan) {
    struct sc_logical *n = SC_NEW(o->a, struct sc_logical);
    SC_TRY_ALLOC(n);
    *n = node;
    n->n_out = (*plan)->n_out;
    n->out = (*plan)->out;
    n->n_children = 1;
    SC_TRY_ALLOC(n->children = SC_NEW(o->a, const struct sc_logical *));
    n->children[0] = *plan;
    *plan = n;
    return NULL;
}

static bool same_output(const struct sc_logical *a, const struct sc_logical *b) { return a->out == b->out && a->n_out == b->n_out; }

const struct sc_logical *sc_opt_with_children(struct sc_opt *o, const struct sc_logical *n, const struct sc_logical *const *children) {
    if (n->n_children == 0 || memcmp(n->children, children, n->n_children * sizeof *children) == 0) return n;
    struct sc_logical *x = SC_NEW(o->a, struct sc_logical);
    if (!x) return NULL;
    *x = *n;
    x->children = SC_NEW_N(o->a, const struct sc_logical *, n->n_children);
    if (!x->children) return NULL;
    memcpy(x->children, children, n->n_children * sizeof *children);
    enum sc_logical_output output = sc_logical_info(n)->output;
    if (output == SC_L_OUTPUT_CHILD) {
        x->out = children[0]->out;
        x->n_out = children[0]->n_out;
    } else if (output == SC_L_OUTPUT_APPENDED) {
        uint32_t had = n->children[0]->n_out, own = n->n_out - had;
        x->n_out = children[0]->n_out + own;
        if (!(x->out = SC_NEW_N(o->a, struct sc_attr, x->n_out))) return NULL;
        if (children[0]->n_out) memcpy(x->out, children[0]->out, children[0]->n_out * sizeof *x->out);
        memcpy(x->out + children[0]->n_out, n->out + had, own * sizeof *x->out);
    } else if (output == SC_L_OUTPUT_JOINED && !(same_output(n->children[0], children[0]) && same_output(n->children[1], children[1])) &&
               !join_out(o, x, n->join.type == SC_JOIN_MARK ? &n->out[n->n_out - 1] : NULL)) {
        return NULL;
    }
    return x;
}

bool sc_opt_passes_on(const struct sc_logical *n) {
    for (uint32_t i = 0; n->op == SC_L_PROJECT && i < n->n_out; i++)
        if (n->exprs.exprs[i]->kind != SC_X_COLUMN || n->exprs.exprs[i]->col != n->out[i].id) return false;
    return n->op == SC_L_PROJECT;
}

const struct sc_logical *sc_opt_below_passing(const struct sc_logical *n) {
    while (sc_opt_passes_on(n)) n = n->children[0];
    return n;
}

bool sc_opt_has_join(const struct sc_logical *n) {
    bool has = n->op == SC_L_JOIN;
    for (uint32_t i = 0; i < n->n_children && !has; i++) has = sc_opt_has_join(n->children[i]);
    return has;
}

bool sc_opt_compares_nulls(const struct sc_logical *n) { return n->op == SC_L_JOIN && (n->join.null_aware || n->join.type == SC_JOIN_ANTI_NULL); }

bool sc_opt_is_cheap_scan(const struct sc_relation *r) {
    return sc_format_has(r->format, SC_FORMAT_COLUMNAR) || sc_str_eqc(r->format, SC_DATASET_FORMAT) || sc_str_eqc(r->format, SC_SUBPLAN_FORMAT);
}

bool sc_opt_same_out(const struct sc_logical *a, const struct sc_logical *b) {
    if (a->n_out != b->n_out) return false;
    for (uint32_t i = 0; i < a->n_out; i++)
        if (a->out[i].id != b->out[i].id) return false;
    return true;
}

const struct sc_logical *sc_opt_shape(struct sc_opt *o, const struct sc_logical *n, const struct sc_logical *like) {
    if (sc_opt_same_out(n, like)) return n;
    const struct sc_expr **exprs = SC_NEW_N(o->a, const struct sc_expr *, SC_MAX(like->n_out, 1u));
    if (!exprs) return NULL;
    for (uint32_t i = 0; i < like->n_out; i++)
        if (!(exprs[i] = sc_opt_attr(o->a, &like->out[i]))) return NULL;
    return sc_opt_project(o, n, exprs, like->out, like->n_out);
}

struct sc_error *sc_opt_extend(struct sc_opt *o, const struct sc_logical *n, const struct sc_expr *const *exprs, const struct sc_attr *attrs, size_t count,
                               const struct sc_logical **ret) {
    *ret = n;
    if (count == 0) return NULL;
    size_t total = n->n_out + count;
    const struct sc_expr **all = SC_NEW_N(o->a, const struct sc_expr *, total);
    struct sc_attr *out = SC_NEW_N(o->a, struct sc_attr, total);
    SC_TRY_ALLOC(all);
    SC_TRY_ALLOC(out);
    for (uint32_t i = 0; i < n->n_out; i++) SC_TRY_ALLOC(all[i] = sc_opt_attr(o->a, &n->out[i]));
    if (n->n_out) memcpy(out, n->out, n->n_out * sizeof *out);
    memcpy(all + n->n_out, exprs, count * sizeof *exprs);
    memcpy(out + n->n_out, attrs, count * sizeof *attrs);
    *ret = sc_opt_project(o, n, all, out, (uint32_t)total);
    SC_TRY_ALLOC(*ret);
    return NULL;
}

/* ---- walking ---- */

struct mapping {
    struct sc_opt *o;
    sc_opt_expr_fn fn;
    void *ctx;
    bool changes;
};

static struct sc_error *map_expr(const struct sc_expr *e, void *ctx, const struct sc_expr **ret) {
    struct mapping *m = ctx;
    SC_TRY(m->fn(m->o, e, m->ctx, ret));
    m->changes |= *ret != e;
    return NULL;
}

struct sc_error *sc_opt_map_exprs(struct sc_opt *o, const struct sc_logical *n, sc_opt_expr_fn fn, void *ctx, const struct sc_logical **ret) {
    *ret = n;
    if (!sc_logical_info(n)->has_exprs) return NULL;
    struct sc_logical mapped = *n, *copy;
    struct mapping m = {o, fn, ctx};
    SC_TRY(sc_logical_map_exprs(o->a, &mapped, map_expr, &m));
    if (!m.changes) return NULL;
    SC_TRY_ALLOC(copy = SC_NEW(o->a, struct sc_logical));
    *copy = mapped;
    *ret = copy;
    return NULL;
}

struct sc_error *sc_opt_map_plan(struct sc_opt *o, const struct sc_logical *n, sc_opt_node_fn fn, void *ctx, const struct sc_logical **ret) {
    if (n->n_children) {
        const struct sc_logical **children = SC_NEW_N(o->a, const struct sc_logical *, n->n_children);
        SC_TRY_ALLOC(children);
        for (uint32_t i = 0; i < n->n_children; i++) SC_TRY(sc_opt_map_plan(o, n->children[i], fn, ctx, &children[i]));
        n = sc_opt_with_children(o, n, children);
        SC_TRY_ALLOC(n);
    }
    return fn(o, n, ctx, ret);
}

struct outer {
    struct sc_ids *taken, defined;
};

static struct sc_error *outer_expr(struct sc_opt *o, const struct sc_expr *e, void *ctx, const struct sc_expr **ret) {
    struct outer *x = ctx;
    *ret = e;
    struct sc_ids columns = {0};
    SC_TRY(sc_opt_refs(o, e, &columns, x->taken));
    if (!sc_opt_has_subquery(e)) return NULL;
    SC_TRY_ALLOC(sc_ids_add_all(o->a, x->taken, &columns) ? x : NULL);
    return NULL;
}

static struct sc_error *outer_node(struct sc_opt *o, const struct sc_logical *n, struct outer *x) {
    const struct sc_logical *same;
    for (uint32_t i = 0; i < n->n_children; i++) SC_TRY(outer_node(o, n->children[i], x));
    SC_TRY_ALLOC(sc_ids_add_out(o->a, &x->defined, n) ? n : NULL);
    return sc_opt_map_exprs(o, n, outer_expr, x, &same);
}

struct sc_error *sc_opt_plan_outer(struct sc_opt *o, const struct sc_logical *n, struct sc_ids *ret) {
    struct sc_ids taken = {0};
    struct outer x = {&taken, {0}};
    SC_TRY(outer_node(o, n, &x));
    sc_ids_remove(&taken, &x.defined);
    SC_TRY_ALLOC(sc_ids_add_all(o->a, ret, &taken) ? n : NULL);
    return NULL;
}

/* ---- copies ---- */

struct fresh {
    struct sc_ids defined;
    uint32_t *to; /* old id -> new id */
};

static struct sc_error *fresh_define(struct sc_opt *o, const struct sc_logical *n, struct fresh *f) {
    for (uint32_t i = 0; i < n->n_children; i++) SC_TRY(fresh_define(o, n->children[i], f));
    for (uint32_t i = 0; i < n->n_out; i++) {
        if (sc_ids_has(&f->defined, n->out[i].id)) continue;
        f->to[n->out[i].id] = o->next_id++;
        SC_TRY_ALLOC(sc_ids_add(o->a, &f->defined, n->out[i].id) ? n : NULL);
    }
    return NULL;
}

static const struct sc_expr *fresh_column(struct sc_arena *a, const struct sc_expr *e, void *ctx) {
    struct fresh *f = ctx;
    if (e->kind != SC_X_COLUMN || !sc_ids_has(&f->defined, e->col)) return e;
    struct sc_expr *x = SC_NEW(a, struct sc_expr);
    if (!x) return NULL;
    *x = *e;
    x->col = f->to[e->col];
    return x;
}

static struct sc_error *fresh_expr(struct sc_opt *o, const struct sc_expr *e, void *ctx, const struct sc_expr **ret) {
    *ret = sc_expr_map(o->a, e, fresh_column, ctx);
    SC_TRY_ALLOC(*ret);
    return NULL;
}

static struct sc_error *fresh_node(struct sc_opt *o, const struct sc_logical *n, void *ctx, const struct sc_logical **ret) {
    struct fresh *f = ctx;
    SC_TRY(sc_opt_map_exprs(o, n, fresh_expr, f, &n));
    if (sc_logical_info(n)->output == SC_L_OUTPUT_CHILD) {
        *ret = n; /* its output is its child's, renamed already */
        return NULL;
    }
    struct sc_logical *x = SC_NEW(o->a, struct sc_logical);
    SC_TRY_ALLOC(x);
    *x = *n;
    x->out = SC_NEW_N(o->a, struct sc_attr, SC_MAX(n->n_out, 1u));
    SC_TRY_ALLOC(x->out);
    for (uint32_t i = 0; i < n->n_out; i++) {
        x->out[i] = n->out[i];
        if (sc_ids_has(&f->defined, n->out[i].id)) x->out[i].id = f->to[n->out[i].id];
    }
    *ret = x;
    return NULL;
}

#define OPTIONAL_COPIES_MAX 2048u /* nodes */
#define COPIES_MAX 100000u
#define NODES_PER_COPY 3u /* that a rule puts around it */

static uint64_t count_nodes(const struct sc_logical *n) {
    uint64_t count = 1;
    for (uint32_t i = 0; i < n->n_children; i++) count += count_nodes(n->children[i]);
    return count;
}

bool sc_opt_may_copy(const struct sc_opt *o, const struct sc_logical *n, uint32_t times) {
    return o->n_copied + times * (count_nodes(n) + NODES_PER_COPY) <= OPTIONAL_COPIES_MAX;
}

struct sc_error *sc_opt_fresh(struct sc_opt *o, const struct sc_logical *n, const struct sc_logical **ret) {
    if ((o->n_copied += count_nodes(n) + NODES_PER_COPY) > COPIES_MAX) return SC_ERR(PLAN_TOO_BIG, {"limit", SC_F("%u", COPIES_MAX)});
    struct fresh f = {.to = SC_NEW_N(o->a, uint32_t, o->next_id)};
    SC_TRY_ALLOC(f.to);
    SC_TRY(fresh_define(o, n, &f));
    return sc_opt_map_plan(o, n, fresh_node, &f, ret);
}

static struct sc_error *add_refs(struct sc_opt *o, const struct sc_expr *e, void *columns, const struct sc_expr **ret) {
    *ret = e;
    return sc_opt_refs(o, e, columns, NULL);
}

struct sc_error *sc_opt_node_refs(struct sc_opt *o, const struct sc_logical *n, struct sc_ids *columns) {
    const struct sc_logical *same;
    return sc_opt_map_exprs(o, n, add_refs, columns, &same);
}

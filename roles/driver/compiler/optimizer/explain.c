/* Logical plans as text. Attributes are shown with their ids: name#id. */
#include "roles/driver/compiler/explain.h"
#include "roles/driver/compiler/python.h"
#include "properties/properties.h"
#include "roles/common/plan/explain.h"
#include "roles/common/native/bound.h"

struct text {
    struct sc_arena *a;
    struct sc_buf b;
    struct sc_opt *cost; /* NULL: estimates are not wanted */
    SC_VEC(const struct sc_subquery *) subqueries; /* of the node being printed */
};

static const struct sc_expr *named(struct text *t, const struct sc_expr *e, char *name) {
    struct sc_expr *x = name ? SC_NEW(t->a, struct sc_expr) : NULL;
    if (!x) return NULL;
    *x = *e;
    x->kind = SC_X_COLUMN;
    x->name = sc_str_c(name);
    return x;
}

/* Columns get their id, subqueries a number under which their plan is printed below the node. */
static const struct sc_expr *label(struct sc_arena *a, const struct sc_expr *e, void *ctx) {
    static const char *const kinds[] = {[SC_SUB_SCALAR] = "scalar-subquery", [SC_SUB_EXISTS] = "exists", [SC_SUB_IN] = "in"};
    struct text *t = ctx;
    if (e->kind == SC_X_COLUMN) return named(t, e, sc_arena_printf(a, SC_STR_FMT "#%u", SC_STR_ARG(e->name), e->col));
    if (e->kind == SC_X_OUTER) return named(t, e, sc_arena_printf(a, "outer(" SC_STR_FMT "#%u)", SC_STR_ARG(e->name), e->col));
    if (e->kind != SC_X_SUBQUERY) return e;
    if (!sc_vec_push(a, &t->subqueries, e->sub)) return NULL;
    struct sc_buf b = {0};
    for (uint32_t i = 0; i < e->sub->n_left; i++) {
        const struct sc_expr *x = sc_expr_map(a, e->sub->left[i], label, t);
        const char *s = x ? sc_expr_sql(a, x) : NULL;
        if (!s) b.failed = true;
        else sc_put_fmt(&b, "%s%s", i ? ", " : "", s);
    }
    const char *left = sc_buf_detach(&b, a).p;
    return left ? named(t, e, sc_arena_printf(a, "%s%s%s#%zu", left, *left ? " " : "", kinds[e->sub->kind], t->subqueries.n)) : NULL;
}

static void put_expr(struct text *t, const struct sc_expr *e) {
    const struct sc_expr *x = sc_expr_map(t->a, e, label, t);
    const char *s = x ? sc_expr_sql(t->a, x) : NULL;
    if (s)
        sc_put_c(&t->b, s);
    else
        t->b.failed = true;
}

static void put_list(struct text *t, const struct sc_expr *const *v, size_t n, const char *between) {
    for (size_t i = 0; i < n; i++) {
        if (i) sc_put_c(&t->b, between);
        put_expr(t, v[i]);
    }
}

static void put_out(struct text *t, const struct sc_attr *v, uint32_t n) {
    sc_put_c(&t->b, "[");
    for (uint32_t i = 0; i < n; i++) sc_put_fmt(&t->b, "%s" SC_STR_FMT "#%u", i ? ", " : "", SC_STR_ARG(v[i].name), v[i].id);
    sc_put_c(&t->b, "]");
}

static void put_named(struct text *t, const struct sc_logical *n) {
    sc_put_c(&t->b, "[");
    for (uint32_t i = 0; i < n->n_out; i++) {
        const struct sc_expr *e = n->exprs.exprs[i];
        if (i) sc_put_c(&t->b, ", ");
        put_expr(t, e);
        if (e->kind != SC_X_COLUMN || e->col != n->out[i].id) sc_put_fmt(&t->b, " AS " SC_STR_FMT "#%u", SC_STR_ARG(n->out[i].name), n->out[i].id);
    }
    sc_put_c(&t->b, "]");
}

static void put_join(struct text *t, const struct sc_logical *n) {
    sc_put_fmt(&t->b, " %s%s", sc_join_name((enum sc_join_type)n->join.type), n->join.null_aware ? " (null-aware)" : "");
    if (n->join.condition) {
        sc_put_c(&t->b, ", ");
        put_expr(t, n->join.condition);
    }
}

static void put_cost(struct text *t, const struct sc_logical *n) {
    static const char *const units[] = {"B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"};
    double rows = sc_stats_rows(t->cost, n), bytes = sc_stats_bytes(t->cost, n);
    unsigned u = 0;
    for (; bytes >= 1024 && u + 1 < SC_COUNTOF(units); u++) bytes /= 1024;
    sc_put_fmt(&t->b, ", Statistics(sizeInBytes=%.1f %s, rowCount=%.3g)", bytes, units[u], rows);
}

static void put_repartition(struct text *t, const struct sc_logical_repartition *r) {
    static const char *const names[] = {
        [SC_PARTITIONING_ROUND_ROBIN] = "round robin",
        [SC_PARTITIONING_HASH] = "hash",
        [SC_PARTITIONING_RANGE] = "range",
        [SC_PARTITIONING_COALESCE] = "coalesce",
        [SC_PARTITIONING_BY_ID] = "by id",
    };
    sc_put_fmt(&t->b, " %s", names[r->how]);
    for (uint32_t i = 0; i < r->n_keys; i++) {
        sc_put_c(&t->b, i ? ", " : " [");
        put_expr(t, r->keys[i].expr);
    }
    sc_put_c(&t->b, r->n_keys ? "]" : "");
    if (r->n)
        sc_put_fmt(&t->b, ", %" PRIu32, r->n);
    sc_put_c(&t->b, r->rebalance ? ", rebalance" : "");
}

static void put_line(struct text *t, const struct sc_logical *n) {
    struct sc_buf *b = &t->b;
    if (n->op == SC_L_PYTHON_MAP && sc_is_java_record(n->python_map.record)) sc_put_c(b, "MapInJVM");
    else if (n->op == SC_L_PYTHON_EVAL && sc_is_java_record(n->python_eval.calls[0]->args[0]->value->s)) sc_put_c(b, "EvalJVM");
    else if (n->op != SC_L_LIMIT) sc_put_c(b, sc_logical_info(n)->name); /* which may be an Offset */
    switch (n->op) {
    case SC_L_RELATION:
        sc_put_fmt(b, " " SC_STR_FMT, SC_STR_ARG(n->relation.rel->name));
        put_out(t, n->out, n->n_out);
        sc_put_fmt(b, " " SC_STR_FMT, SC_STR_ARG(n->relation.rel->format));
        break;
    case SC_L_VALUES:
        sc_put_c(b, " ");
        if (n->values.n_rows == 0) sc_put_c(b, "<empty>, ");
        put_out(t, n->out, n->n_out);
        break;
    case SC_L_RANGE: sc_put_fmt(b, " (%" PRId64 ", %" PRId64 ", step=%" PRId64 ")", n->range.start, n->range.end, n->range.step); break;
    case SC_L_FILTER:
        sc_put_c(b, " ");
        if (n->filter.n_preds > 1) sc_put_c(b, "(");
        put_list(t, n->filter.preds, n->filter.n_preds, " AND ");
        if (n->filter.n_preds > 1) sc_put_c(b, ")");
        break;
    case SC_L_PROJECT:
        sc_put_c(b, " ");
        put_named(t, n);
        break;
    case SC_L_JOIN: put_join(t, n); break;
    case SC_L_AGGREGATE:
        sc_put_c(b, " [");
        put_list(t, n->exprs.exprs, n->exprs.n_groups, ", ");
        sc_put_c(b, "], ");
        put_named(t, n);
        break;
    case SC_L_SORT:
        sc_put_c(b, " [");
        for (uint32_t i = 0; i < n->sort.n_keys; i++) {
            if (i) sc_put_c(b, ", ");
            put_expr(t, n->sort.keys[i].expr);
            sc_put_c(b, n->sort.keys[i].desc ? " DESC" : " ASC");
            sc_put_c(b, n->sort.keys[i].nulls_last ? " NULLS LAST" : " NULLS FIRST");
        }
        sc_put_c(b, n->sort.local ? "], false" : "], true");
        break;
    case SC_L_REPARTITION: put_repartition(t, &n->repartition); break;
    case SC_L_HINT: sc_put_fmt(b, " %s", n->hint.text); break;
    case SC_L_RECURSE: sc_put_fmt(b, " %u", n->recurse.number); break;
    case SC_L_ROUND: sc_put_fmt(b, " %u", n->round.number); break;
    case SC_L_EXPAND:
        sc_put_c(b, " [");
        for (uint32_t s = 0; s < n->expand.n_sets; s++) {
            sc_put_c(b, s ? ", [" : "[");
            if (n->n_out) put_list(t, n->expand.exprs + (size_t)s * n->n_out, n->n_out, ", ");
            sc_put_c(b, "]");
        }
        sc_put_c(b, "], ");
        put_out(t, n->out, n->n_out);
        break;
    case SC_L_WINDOW:
        sc_put_c(b, " [");
        for (uint32_t i = 0; i < n->window.n; i++) {
            const struct sc_attr *a = &n->out[n->n_out - n->window.n + i];
            if (i) sc_put_c(b, ", ");
            put_expr(t, n->window.fns[i]);
            sc_put_fmt(b, " AS " SC_STR_FMT "#%u", SC_STR_ARG(a->name), a->id);
        }
        sc_put_c(b, "]");
        break;
    case SC_L_LIMIT:
        if (n->limit.limit != UINT64_MAX) sc_put_fmt(b, "Limit %" PRIu64 "%s", n->limit.limit, n->limit.offset ? ", " : "");
        if (n->limit.offset || n->limit.limit == UINT64_MAX) sc_put_fmt(b, "Offset %" PRIu64, n->limit.offset);
        break;
    case SC_L_GENERATE:
        sc_put_fmt(b, " %s(", n->generate.outer ? "explode_outer" : "explode");
        put_expr(t, n->generate.list);
        sc_put_c(b, "), ");
        put_out(t, n->out + n->children[0]->n_out, n->n_out - n->children[0]->n_out);
        break;
    case SC_L_NATIVE: sc_put_fmt(b, " %s", sc_native_of(n->native)->name); break;
    case SC_L_PYTHON_MAP: sc_put_fmt(b, " " SC_STR_FMT, SC_STR_ARG(n->python_map.name)); break;
    case SC_L_SCRIPT: sc_put_fmt(b, " " SC_STR_FMT, SC_STR_ARG(n->script.words[0])); break;
    default: break;
    }
    if (t->cost) put_cost(t, n);
    sc_put_c(b, "\n");
}

static void put_node(struct text *t, const struct sc_logical *n, const struct sc_branch *at) {
    sc_branch_put(&t->b, at);
    t->subqueries.n = 0;
    put_line(t, n);
    size_t inner = t->subqueries.n;
    const struct sc_subquery **list = SC_NEW_N(t->a, const struct sc_subquery *, SC_MAX(inner, (size_t)1));
    if (!list) {
        t->b.failed = true;
        return;
    }
    if (inner) memcpy(list, t->subqueries.v, inner * sizeof *list);
    const struct sc_branch side = {at, n->n_children > 0};
    for (size_t i = 0; i < inner; i++) put_node(t, list[i]->plan, &(struct sc_branch){&side, i + 1 < inner});
    for (uint32_t i = 0; i < n->n_children; i++) put_node(t, n->children[i], &(struct sc_branch){at, i + 1 < n->n_children});
}

const char *sc_logical_explain(struct sc_arena *a, const struct sc_logical *plan) {
    struct text t = {.a = a};
    put_node(&t, plan, &(struct sc_branch){0});
    return sc_buf_detach(&t.b, a).p;
}

struct sc_error *sc_logical_explain_cost(struct sc_arena *a, const struct sc_logical *plan, const struct sc_compile_env *env, const char **ret) {
    struct sc_opt o;
    struct text t = {.a = a, .cost = &o};
    SC_TRY(sc_opt_init(&o, a, env, plan));
    put_node(&t, plan, &(struct sc_branch){0});
    *ret = sc_buf_detach(&t.b, a).p;
    SC_TRY(sc_opt_take_error(&o));
    SC_TRY_ALLOC(*ret);
    return NULL;
}

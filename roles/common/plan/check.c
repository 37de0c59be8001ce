/* Is a stage consistent? Every ordinal names a column of its type, operators have what they need, outputs follow from inputs. */
#include "algorithms/windows.h"
#include "base/storage.h"
#include "code.h"
#include "methods.h"
#include "roles/common/functions/aggregate/aggregate.h"
#include "roles/common/expr/function.h"

int sc_op_children(enum sc_op op) {
    static const int n[] = {
#define SC_OP(id, name, children) children,
#include "ops.def"
#undef SC_OP
    };
    return n[op];
}

/* ---- expressions ---- */

struct columns { /* one or two schemas side by side */
    const struct sc_schema *left, *right;
};

static const struct sc_field *column(const struct columns *c, uint32_t i) {
    if (i < c->left->n) return &c->left->fields[i];
    i -= c->left->n;
    return c->right && i < c->right->n ? &c->right->fields[i] : NULL;
}

static bool fits(const struct sc_expr *e, void *ctx) {
    if (e->kind == SC_X_AGG) return false;
    if (e->kind != SC_X_COLUMN) return true;
    const struct sc_field *f = column(ctx, e->col);
    return f && sc_type_eq(f->type, e->type) && (e->nullable || !f->nullable);
}

static bool expr_ok(const struct sc_expr *e, const struct sc_schema *left, const struct sc_schema *right) {
    struct columns c = {left, right};
    return sc_expr_walk(e, fits, &c);
}

static bool conditions_ok(const struct sc_expr *const *v, uint32_t n, const struct sc_schema *in) {
    for (uint32_t i = 0; i < n; i++)
        if (v[i]->type->id != SC_T_BOOLEAN || !expr_ok(v[i], in, NULL)) return false;
    return true;
}

static bool keys_ok(const struct sc_sort_key *v, uint32_t n, const struct sc_schema *in) {
    for (uint32_t i = 0; i < n; i++)
        if (!expr_ok(v[i].expr, in, NULL)) return false;
    return true;
}

/* ---- schemas ---- */

static bool same(const struct sc_schema *a, const struct sc_schema *b) {
    if (a->n != b->n) return false;
    for (uint32_t i = 0; i < a->n; i++)
        if (!sc_type_eq(a->fields[i].type, b->fields[i].type) || (b->fields[i].nullable && !a->fields[i].nullable)) return false;
    return true;
}

/* The fields from `at` on are those of `in`; moves on behind them. */
static bool next_are(const struct sc_schema *out, uint32_t *at, const struct sc_schema *in, bool nullable) {
    if (out->n < *at || out->n - *at < in->n) return false;
    for (uint32_t i = 0; i < in->n; i++) {
        const struct sc_field *f = &out->fields[(*at)++];
        if (!sc_type_eq(f->type, in->fields[i].type) || ((nullable || in->fields[i].nullable) && !f->nullable)) return false;
    }
    return true;
}

/* ---- operators ---- */

static const char *check_scan(const struct sc_plan *n) {
    const struct sc_scan *s = &n->scan;
    if (!same(&n->out, &s->table)) return "a scan's output does not match the columns it reads";
    return conditions_ok(s->filters, s->n_filters, &n->out) ? NULL : "a scan's filter is not a predicate on its columns";
}

static bool searches_ok(const struct sc_plan *n) {
    const uint32_t searches = n->join.searches;
    if (searches && !n->join.condition) return false;
    if (searches == SC_ALGORITHM_BIT(SUBSTRING_SEARCH)) return !n->join.n_keys;
    return !(searches & ~(SC_ALGORITHM_BIT(DISJUNCT_HASHING) | SC_ALGORITHM_BIT(RANGE_SEARCH)));
}

static const char *check_join(const struct sc_plan *n) {
    const struct sc_schema *l = &n->children[0]->out, *r = &n->children[1]->out;
    enum sc_join_type t = n->join.type;
    uint32_t at = 0;
    if ((n->op == SC_OP_JOIN) != (n->join.n_keys > 0)) return "a hash join has no keys, or a nested loop join has keys";
    for (uint32_t i = 0; i < n->join.n_keys; i++) {
        const struct sc_expr *x = n->join.left_keys[i], *y = n->join.right_keys[i];
        if (!sc_type_eq(x->type, y->type) || !expr_ok(x, l, NULL) || !expr_ok(y, r, NULL)) return "a join's keys do not match its inputs";
    }
    if (n->join.condition && (n->join.condition->type->id != SC_T_BOOLEAN || !expr_ok(n->join.condition, l, r))) return "a join's condition is not a predicate on its inputs";
    if (!searches_ok(n)) return "a join's algorithm does not apply to it";
    if (n->join.null_aware && t != SC_JOIN_MARK) return "a null-aware join is not a mark join";
    if (n->join.filter_only && (t != SC_JOIN_SEMI || n->join.n_keys != 1 || n->join.condition ||
                                n->join.left_keys[0]->kind != SC_X_COLUMN))
        return "a runtime filter is not a semi join on one column";
    bool left = t != SC_JOIN_RIGHT_SEMI && t != SC_JOIN_RIGHT_ANTI;
    bool right = !left || t == SC_JOIN_INNER || t == SC_JOIN_LEFT || t == SC_JOIN_RIGHT || t == SC_JOIN_FULL || t == SC_JOIN_SINGLE;
    bool ok = !left || next_are(&n->out, &at, l, t == SC_JOIN_RIGHT || t == SC_JOIN_FULL);
    ok = ok && (!right || next_are(&n->out, &at, r, t == SC_JOIN_LEFT || t == SC_JOIN_FULL || t == SC_JOIN_SINGLE));
    if (ok && t == SC_JOIN_MARK) ok = at < n->out.n && n->out.fields[at++].type->id == SC_T_BOOLEAN;
    return ok && at == n->out.n ? NULL : "a join's output does not match its inputs";
}

/* The types that an aggregate's state has outside operators, at out->fields[*at]. */
static bool states_are(const struct sc_schema *out, uint32_t *at, const struct sc_expr *agg) {
    struct sc_agg_fn f;
    struct sc_error *e = sc_agg_fn_get(agg, &f);
    if (e) {
        sc_error_free(e); /* no such aggregate: the plan is refused for it */
        return false;
    }
    for (uint32_t c = 0; c < f.n_cols; c++, (*at)++)
        if (*at >= out->n || !sc_type_eq(out->fields[*at].type, f.cols[c])) return false;
    return true;
}

static const char *check_aggregate(const struct sc_plan *n) {
    const struct sc_schema *in = &n->children[0]->out, *out = &n->out;
    enum sc_agg_phase phase = n->agg.phase;
    uint32_t groups = n->agg.n_groups, from = groups, to = groups;
    if (phase > SC_AGG_MERGE || out->n < groups) return "an aggregate has an unknown phase or too few output columns";
    bool rows_in = phase == SC_AGG_COMPLETE || phase == SC_AGG_PARTIAL, rows_out = phase == SC_AGG_COMPLETE || phase == SC_AGG_FINAL;
    for (uint32_t i = 0; i < groups; i++) {
        const struct sc_expr *g = n->agg.groups[i];
        if (!expr_ok(g, in, NULL) || !sc_type_eq(g->type, out->fields[i].type) || (!rows_in && (g->kind != SC_X_COLUMN || g->col != i)))
            return "an aggregate's grouping keys do not match its input";
    }
    for (uint32_t i = 0; i < n->agg.n_aggs; i++) {
        const struct sc_expr *e = n->agg.aggs[i];
        if (e->kind != SC_X_AGG || e->distinct) return "an aggregate expression is DISTINCT or is not an aggregate function";
        for (uint32_t k = 0; rows_in && k < e->n_args; k++)
            if (!expr_ok(e->args[k], in, NULL)) return "an aggregate's argument does not match its input";
        if (rows_in && e->filter && !conditions_ok(&e->filter, 1, in)) return "an aggregate's filter does not match its input";
        if (!rows_in && !states_are(in, &from, e)) return "an aggregate's input has the wrong state columns";
        if (rows_out ? to >= out->n || !sc_type_eq(out->fields[to++].type, e->type) : !states_are(out, &to, e)) return "an aggregate's output has the wrong types";
    }
    return to == out->n && (rows_in || from == in->n) ? NULL : "an aggregate has the wrong number of columns";
}

static const char *check_write(const struct sc_plan *n, const struct sc_schema *in) {
    const struct sc_write *w = &n->write;
    if (!sc_written_is(&n->out) || w->durable > SC_VOLATILE) return "a write has an invalid output schema or durability";
    if (w->is_direct && !w->table.n) return "a write returns its files without their final names";
    uint32_t folders = in->n - (w->buckets && in->n); /* end here */
    if (w->n_partition > folders || (w->buckets && (folders == in->n || in->fields[folders].type->id != SC_T_INT))) return "a write is partitioned or bucketed by columns that are not in its input";
    for (uint32_t i = folders - w->n_partition; i < folders; i++)
        if (in->fields[i].type->id != SC_T_STRING) return "a write's partition directory names are not strings";
    return NULL;
}

/* Does argument i of a window function tell how far or how many? */
static bool is_number(const struct sc_expr *call, uint32_t i) {
    return call->fn == SC_F_NTILE || (i == 1 && (call->fn == SC_F_LAG || call->fn == SC_F_LEAD || call->fn == SC_F_NTH_VALUE));
}

static bool window_args_ok(const struct sc_expr *call) {
    if (call->fn == SC_F_NTILE && !call->n_args) return false;
    if ((call->fn == SC_F_LAG || call->fn == SC_F_LEAD) && call->n_args != 3) return false;
    if (call->fn == SC_F_NTH_VALUE && call->n_args != 2) return false;
    for (uint32_t i = 0; i < call->n_args; i++) {
        const struct sc_expr *a = call->args[i];
        if (a->kind == SC_X_COLUMN && !is_number(call, i)) continue;
        if (a->kind != SC_X_LITERAL) return false;
        if (call->kind == SC_X_AGG) continue;
        if (is_number(call, i) && (a->type->id != SC_T_INT || (call->fn != SC_F_LAG && call->fn != SC_F_LEAD && (a->value->null || a->value->i < 1)))) return false;
        if (!is_number(call, i) && !a->value->null) return false;
    }
    return true;
}

static bool is_distinct_count(const struct sc_expr *c) { return c->fn == SC_F_COUNT && c->n_args == 1 && !c->args[0]->type->n_fields && c->args[0]->kind == SC_X_COLUMN; }

static const char *check_window(const struct sc_plan *n) {
    const struct sc_schema *in = &n->children[0]->out;
    if (n->out.n != in->n + n->window.n_fns) return "a window's output does not match its input";
    if (!keys_ok(n->window.order, n->window.n_order, in)) return "a window's sort keys do not match its input";
    for (uint32_t i = 0; i < in->n; i++)
        if (!sc_type_eq(n->out.fields[i].type, in->fields[i].type)) return "a window's output does not match its input";
    for (uint32_t i = 0; i < n->window.n_partition; i++)
        if (!expr_ok(n->window.partition[i], in, NULL)) return "a window's partition keys do not match its input";
    for (uint32_t i = 0; i < n->window.n_fns && n->window.most; i++)
        if (!sc_fn_is_rank((enum sc_fn)n->window.fns[i].call->fn)) return "a window with a rank limit has a function that is not a ranking function";
    for (uint32_t i = 0; i < n->window.n_fns; i++) {
        const struct sc_window_fn *f = &n->window.fns[i];
        const struct sc_expr *c = f->call;
        bool place = c->kind == SC_X_CALL && sc_fn_info((enum sc_fn)c->fn)->cls == SC_FC_WINDOW;
        if ((!place && c->kind != SC_X_AGG) || (c->distinct && !is_distinct_count(c)) || c->filter || !window_args_ok(c)) return "a window expression is not a valid window function";
        if (!sc_type_eq(c->type, n->out.fields[in->n + i].type)) return "a window function returns the wrong type";
        for (uint32_t k = 0; k < c->n_args; k++)
            if (!expr_ok(c->args[k], in, NULL)) return "a window function's argument does not match its input";
        if (f->frame.start > SC_BOUND_FOLLOWING || f->frame.end < SC_BOUND_PRECEDING || f->frame.end > SC_BOUND_UNBOUNDED_FOLLOWING) return "a window frame has invalid bounds";
        if (!sc_window_algorithm_fits(f)) return "a window function's algorithm does not apply to it";
        for (int k = 0; k < 2; k++) {
            const struct sc_expr *b = f->bounds[k];
            bool wanted = !f->frame.rows && sc_bound_has_offset(k ? f->frame.end : f->frame.start);
            if (wanted != (b != NULL) || (b && (b->kind != SC_X_COLUMN || !expr_ok(b, in, NULL) || n->window.n_order != 1))) return "a window frame's bound is not a column";
            if (b && sc_type_is_numeric(b->type) != sc_type_is_numeric(n->window.order[0].expr->type)) return "a window frame's bound does not match the type of the sort key";
            if (b && (b->phys == SC_P_STR || b->phys == SC_P_INTERVAL || b->phys >= SC_P_LIST)) return "a window frame's bound has a type that does not support offsets";
        }
    }
    return NULL;
}

bool sc_plan_expr_fits(const struct sc_expr *e, const struct sc_schema *in) {
    return expr_ok(e, in, NULL);
}

bool sc_plan_starts_with(const struct sc_schema *out, const struct sc_schema *in) {
    uint32_t at = 0;
    return next_are(out, &at, in, false);
}

static const char *check_one(const struct sc_plan *n, const struct sc_stage *s) {
    const struct sc_schema *in = n->n_children ? &n->children[0]->out : NULL;
    switch (n->op) {
    case SC_OP_SCAN: return check_scan(n);
    case SC_OP_RANGE: return n->out.n == 1 && n->out.fields[0].type->id == SC_T_LONG && n->range.step != 0 ? NULL : "a range has a step of 0 or does not return one BIGINT column";
    case SC_OP_READ: return n->read.stage < s->id || n->read.stage >= SC_READ_ROUND ? NULL : "a stage reads a stage that does not precede it";
    case SC_OP_FILTER: return same(&n->out, in) && conditions_ok(n->filter.preds, n->filter.n_preds, in) ? NULL : "a filter does not match its input";
    case SC_OP_PROJECT:
        for (uint32_t i = 0; i < n->out.n; i++)
            if (!expr_ok(n->project.exprs[i], in, NULL) || !sc_type_eq(n->project.exprs[i]->type, n->out.fields[i].type) ||
                (n->project.exprs[i]->nullable && !n->out.fields[i].nullable))
                return "a projection does not match its input";
        return NULL;
    case SC_OP_JOIN:
    case SC_OP_LOOP_JOIN: return check_join(n);
    case SC_OP_AGGREGATE: return check_aggregate(n);
    case SC_OP_SORT:
    case SC_OP_TOPN: return same(&n->out, in) && keys_ok(n->sort.keys, n->sort.n_keys, in) ? NULL : "a sort does not match its input";
    case SC_OP_RECURSE:
        for (uint32_t i = 0; i < 2; i++)
            if (!same(&n->out, &n->children[i]->out)) return "the inputs of a recursive union have different schemas";
        return NULL;
    case SC_OP_EXPAND:
        for (uint32_t i = 0; i < n->out.n * n->expand.n_sets; i++) {
            const struct sc_field *f = &n->out.fields[i % n->out.n];
            if (!expr_ok(n->expand.exprs[i], in, NULL) || !sc_type_eq(n->expand.exprs[i]->type, f->type) || (n->expand.exprs[i]->nullable && !f->nullable))
                return "an Expand operator does not match its input";
        }
        return NULL;
    case SC_OP_WINDOW: return check_window(n);
    case SC_OP_LIMIT: return same(&n->out, in) ? NULL : "a limit does not match its input";
    case SC_OP_UNION:
        for (uint32_t i = 0; i < n->n_children; i++)
            if (!same(&n->out, &n->children[i]->out)) return "the inputs of a union have different schemas";
        return NULL;
    case SC_OP_WRITE: return check_write(n, in);
    default: return sc_op_methods(n) ? sc_op_methods(n)->check(n) : NULL;
    }
}

static const char *check_node(const struct sc_plan *n, const struct sc_stage *s) {
    const char *why = NULL;
    for (uint32_t i = 0; i < n->n_children && !why; i++) why = check_node(n->children[i], s);
    return why ? why : check_one(n, s);
}

/* Bounds are numbers that rise, one less than partitions; rows are compared with them by the first sort key. */
static const char *check_range(const struct sc_stage *s) {
    if (s->n_sort == 0 || s->n_keys == 0 || s->n_keys != s->n_partitions - 1 || !keys_ok(s->sort, s->n_sort, &s->root->out))
        return "a stage's range partitioning is incomplete";
    enum sc_phys phys = sc_phys_of(s->sort[0].expr->type);
    bool number = (phys >= SC_P_I8 && phys <= SC_P_I128) || phys == SC_P_F32 || phys == SC_P_F64;
    for (uint32_t i = 0; i < s->n_keys && number; i++) {
        const struct sc_expr *e = s->keys[i];
        number = e->kind == SC_X_LITERAL && e->type->id == SC_T_DOUBLE && !e->value->null && (i == 0 || s->keys[i - 1]->value->f <= e->value->f);
    }
    return number ? NULL : "a stage's range partitioning has a non-numeric key";
}

const char *sc_stage_check(const struct sc_stage *s) {
    const char *why = check_node(s->root, s);
    if (why) return why;
    if (s->output > SC_OUT_RANGE || s->n_partitions == 0) return "a stage has no output";
    if (s->output == SC_OUT_RANGE) return check_range(s);
    if ((s->output == SC_OUT_HASH) != (s->n_keys > 0)) return "a stage has partition keys without hash partitioning, or hash partitioning without keys";
    if (s->output != SC_OUT_HASH && s->output != SC_OUT_ROUND_ROBIN && s->output != SC_OUT_RANGE && s->n_partitions != 1) return "a stage has too many partitions";
    for (uint32_t i = 0; i < s->n_keys; i++)
        if (!expr_ok(s->keys[i], &s->root->out, NULL)) return "a stage is partitioned by columns that are not in its output";
    return keys_ok(s->sort, s->n_sort, &s->root->out) ? NULL : "a stage is sorted by columns that are not in its output";
}

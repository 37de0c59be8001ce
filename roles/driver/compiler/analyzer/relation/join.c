/* Joins: conditions, USING and NATURAL. */
#include "relation.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"
#include "roles/driver/compiler/analyzer/types/types.h"
#include "roles/common/conf/spark3.h"

static struct sc_error *join_node(struct sc_an *an, uint8_t type, const struct sc_logical *left, const struct sc_logical *right,
                                  const struct sc_expr *condition, struct sc_logical **ret) {
    bool left_only = type == SC_JOIN_SEMI || type == SC_JOIN_ANTI;
    uint32_t n = left->n_out + (left_only ? 0 : right->n_out);
    struct sc_attr *out = SC_NEW_N(an->a, struct sc_attr, n);
    SC_TRY_ALLOC(out);
    for (uint32_t i = 0; i < n; i++) {
        bool is_left = i < left->n_out;
        out[i] = is_left ? left->out[i] : right->out[i - left->n_out];
        if (type == SC_JOIN_FULL || type == (is_left ? SC_JOIN_RIGHT : SC_JOIN_LEFT)) out[i].nullable = true;
    }
    *ret = sc_an_node(an, SC_L_JOIN, (const struct sc_logical *[]){left, right}, 2, out, n);
    SC_TRY_ALLOC(*ret);
    (*ret)->join.type = type;
    (*ret)->join.condition = condition;
    return NULL;
}

struct sc_error *sc_an_join_on(struct sc_an *an, uint8_t type, const struct sc_logical *left, const struct sc_logical *right,
                               const struct sc_expr *condition, const struct sc_logical **ret) {
    struct sc_logical *l;
    if (condition) SC_TRY(sc_an_of_row(an, condition));
    SC_TRY(join_node(an, type, left, right, condition, &l));
    *ret = l;
    return NULL;
}

/* Columns of both sides, for the condition. */
static struct sc_error *both(struct sc_an *an, const struct sc_source *l, const struct sc_source *r, struct sc_source *ret) {
    *ret = (struct sc_source){.n = l->n + r->n, .cols = SC_NEW_N(an->a, struct sc_column, (size_t)l->n + r->n)};
    SC_TRY_ALLOC(ret->cols);
    if (l->n) memcpy(ret->cols, l->cols, l->n * sizeof *l->cols);
    if (r->n) memcpy(ret->cols + l->n, r->cols, r->n * sizeof *r->cols);
    return NULL;
}

/* After the join: columns of an outer side may be null; semi and anti joins show the left ones only. */
static void shown(uint8_t type, uint32_t n_left, struct sc_source *s) {
    if (type == SC_JOIN_SEMI || type == SC_JOIN_ANTI) s->n = n_left;
    for (uint32_t i = 0; i < s->n; i++)
        if (type == SC_JOIN_FULL || type == (i < n_left ? SC_JOIN_RIGHT : SC_JOIN_LEFT)) s->cols[i].attr.nullable = true;
}

/* ---- USING ---------------------------------------------------------------------------------------------------------------------------- */

struct key {
    struct sc_str name;
    uint32_t l, r; /* places in the columns of both */
};

static struct sc_error *find_key(struct sc_an *an, const struct sc_source *s, struct sc_str name, const char *side, struct sc_error_place at, uint32_t *ret) {
    for (uint32_t i = 0; i < s->n; i++)
        if (!s->cols[i].hidden && sc_an_name_means(an, SC_NAMES(s->cols, s->n, attr.name), i, name)) { /* the first of several, as in Spark */
            *ret = i;
            return sc_an_no_measure(an, &s->cols[i], at);
        }
    return sc_error_at(SC_ERR(USING_COLUMN_NOT_FOUND, {"colName", sc_an_quote(an, &name, 1)}, {"side", side}), at);
}

static struct sc_error *using_keys(struct sc_an *an, const struct sc_ast_rel *j, const struct sc_source *l, const struct sc_source *r,
                                   struct key **ret, uint32_t *ret_n) {
    uint32_t n = 0, cap = j->join.natural ? l->n : j->join.n_using;
    struct key *keys = SC_NEW_N(an->a, struct key, cap);
    const bool by_spelling = sc_conf_is_spark3(an->env->conf); /* whatever spark.sql.caseSensitive says */
    SC_TRY_ALLOC(keys);
    for (uint32_t i = 0; i < cap; i++) {
        struct sc_str name = j->join.natural ? l->cols[i].attr.name : j->join.using[i];
        int64_t unpaired = !j->join.natural; /* a name counts as often as both sides have it */
        for (uint32_t k = 0; k < r->n && j->join.natural; k++)
            unpaired += !r->cols[k].hidden && (by_spelling ? sc_str_eq(r->cols[k].attr.name, name) : sc_an_name_eq(an, r->cols[k].attr.name, name));
        for (uint32_t k = 0; k < n && j->join.natural; k++) unpaired -= sc_an_name_eq(an, keys[k].name, name);
        if (unpaired <= 0 || (j->join.natural && l->cols[i].hidden)) continue;
        keys[n].name = name;
        SC_TRY(find_key(an, l, name, "left", j->at, &keys[n].l));
        SC_TRY(find_key(an, r, name, "right", j->at, &keys[n].r));
        keys[n++].r += l->n;
    }
    *ret = keys;
    *ret_n = n;
    return NULL;
}

static bool has_one_row_at_most(const struct sc_logical *l) {
    while (l->op == SC_L_PROJECT || l->op == SC_L_FILTER) l = l->children[0];
    return (l->op == SC_L_VALUES && l->values.n_rows <= 1) || (l->op == SC_L_AGGREGATE && !l->exprs.n_groups) ||
           (l->op == SC_L_LIMIT && l->limit.limit <= 1);
}

static struct sc_typed column(struct sc_an *an, const struct sc_column *c, struct sc_error_place at) {
    return (struct sc_typed){sc_an_column(an, &c->attr), sc_label_text(an->a, c->attr.name), at};
}

static struct sc_error *using_condition(struct sc_frame *f, const struct sc_ast_rel *j, const struct sc_source *all, const struct key *keys, uint32_t n,
                                        struct sc_typed *ret) {
    struct sc_typed *each = SC_NEW_N(f->an->a, struct sc_typed, n);
    SC_TRY_ALLOC(each);
    const struct sc_ast_expr here = {.at = j->at};
    struct sc_call c = {.f = f, .ast = &here, .mode = f->an->types.ansi ? SC_ANSI : SC_LEGACY};
    for (uint32_t i = 0; i < n; i++) {
        struct sc_typed sides[] = {column(f->an, &all->cols[keys[i].l], j->at), column(f->an, &all->cols[keys[i].r], j->at)};
        if (!sides[0].e || !sides[1].e) return sc_error_no_memory();
        c.label = sc_label_of(f->an->a, "(@ = @)", sides[0].label, sides[1].label);
        SC_TRY(sc_an_apply(&c, SC_F_EQ, sides, 2, &each[i]));
    }
    if (n > 1) return sc_an_apply(&c, SC_F_AND, each, n, ret);
    *ret = each[0];
    return NULL;
}

/* A full join's key is whichever side has it: computed above the join. */
static struct sc_error *merged_keys(struct sc_frame *f, const struct sc_ast_rel *j, struct sc_source *s, const struct key *keys, uint32_t n, struct sc_column *ret) {
    struct sc_an *an = f->an;
    uint32_t m = s->plan->n_out;
    const struct sc_expr **exprs = SC_NEW_N(an->a, const struct sc_expr *, (size_t)m + n);
    struct sc_attr *out = SC_NEW_N(an->a, struct sc_attr, (size_t)m + n);
    if (!exprs || !out) return sc_error_no_memory();
    const struct sc_ast_expr here = {.at = j->at};
    struct sc_call c = {.f = f, .ast = &here, .mode = f->an->types.ansi ? SC_ANSI : SC_LEGACY};
    for (uint32_t i = 0; i < m; i++) {
        out[i] = s->plan->out[i];
        SC_TRY_ALLOC(exprs[i] = sc_an_column(an, &out[i]));
    }
    for (uint32_t i = 0; i < n; i++) {
        struct sc_typed sides[] = {column(an, &s->cols[keys[i].l], j->at), column(an, &s->cols[keys[i].r], j->at)}, key;
        if (!sides[0].e || !sides[1].e) return sc_error_no_memory();
        SC_TRY(sc_an_apply(&c, SC_F_COALESCE, sides, 2, &key));
        exprs[m + i] = key.e;
        out[m + i] = sc_an_attr(an, keys[i].name, key.e->type, key.e->nullable);
        ret[i] = (struct sc_column){.attr = out[m + i], .same = out[m + i].id};
    }
    return sc_an_project(an, s->plan, exprs, out, m + n, &s->plan);
}

static bool repeats_key(const struct sc_source *s, uint32_t i, const struct key *keys, uint32_t n) {
    bool repeats = false;
    for (uint32_t m = 0; m < 2 * n; m++) {
        const struct sc_column *key = &s->cols[m % 2 ? keys[m / 2].r : keys[m / 2].l];
        if (key == &s->cols[i]) return false;
        repeats |= key->identity && key->identity == s->cols[i].identity && key->same == s->cols[i].same;
    }
    return repeats;
}

/* Keys first and once; both sides' own stay reachable by their qualified names. */
static struct sc_error *using_columns(struct sc_frame *f, const struct sc_ast_rel *j, struct sc_source *s, const struct key *keys, uint32_t n) {
    struct sc_column *cols = SC_NEW_N(f->an->a, struct sc_column, (size_t)s->n + n);
    SC_TRY_ALLOC(cols);
    uint8_t type = j->join.type;
    bool left_only = type == SC_JOIN_SEMI || type == SC_JOIN_ANTI;
    if (type == SC_JOIN_FULL) SC_TRY(merged_keys(f, j, s, keys, n, cols));
    for (uint32_t i = 0; i < n && type != SC_JOIN_FULL; i++) {
        uint32_t from = type == SC_JOIN_RIGHT ? keys[i].r : keys[i].l, gone = type == SC_JOIN_RIGHT ? keys[i].l : keys[i].r;
        cols[i] = s->cols[from];
        if (!left_only) s->cols[gone].hidden = true;
        s->cols[from].n_qualifier = UINT8_MAX; /* moved to the front */
    }
    uint32_t k = n;
    for (uint32_t i = 0; i < s->n; i++) {
        if (s->cols[i].n_qualifier == UINT8_MAX || repeats_key(s, i, keys, n)) continue;
        cols[k] = s->cols[i];
        for (uint32_t m = 0; m < n && type == SC_JOIN_FULL; m++) cols[k].hidden |= keys[m].l == i || keys[m].r == i;
        k++;
    }
    s->cols = cols;
    s->n = k;
    return NULL;
}

static const char *join_word(uint8_t type) {
    return type == SC_JOIN_RIGHT ? "RIGHT OUTER" : type == SC_JOIN_FULL ? "FULL OUTER" : type == SC_JOIN_SEMI ? "LEFT SEMI" : "LEFT ANTI";
}

/* ---- subqueries ------------------------------------------------------------------------------------------------------------------------- */

static bool has(const struct sc_source *s, uint32_t attr) {
    for (uint32_t i = 0; i < s->n; i++)
        if (s->cols[i].attr.id == attr) return true;
    return false;
}

/* A subquery in ON may depend on one side only. */
static struct sc_error *check_on(struct sc_an *an, size_t before, const struct sc_source *l, const struct sc_source *r, struct sc_error_place at) {
    for (size_t i = before; i < an->subs.n; i++) {
        bool sides[2] = {false, false};
        for (uint32_t k = 0; k < an->subs.v[i].n_refs; k++) {
            sides[0] |= has(l, an->subs.v[i].refs[k]->col);
            sides[1] |= has(r, an->subs.v[i].refs[k]->col);
        }
        if (sides[0] && sides[1]) return sc_error_at(SC_ERR(UNSUPPORTED_SUBQUERY, {"reason", "it is in a join condition and refers to columns of both sides"}), at);
    }
    return NULL;
}

/* These two are volatile only so that the optimizer leaves them in their place. */
static bool visit_deterministic(const struct sc_expr *e, void *ctx SC_UNUSED) {
    return e->kind != SC_X_CALL || sc_node_is_deterministic(e) || e->fn == SC_F_RAISE_ERROR || e->fn == SC_F_AES_ENCRYPT;
}

static bool visit_uncorrelated(const struct sc_expr *e, void *an) {
    return e->kind != SC_X_SUBQUERY || e->sub->kind != SC_SUB_SCALAR || !sc_an_is_correlated(an, e);
}

/* What Spark refuses in the condition of a query's join. MERGE has rules of its own. */
static struct sc_error *check_written_on(struct sc_an *an, const struct sc_typed *on) {
    if (!sc_an_walk(on->e, visit_deterministic, NULL)) return sc_error_at(SC_ERR(JOIN_ON_RANDOM, {"sqlExprs", sc_an_sql(an, on->label)}), on->at);
    if (!sc_an_walk(on->e, visit_uncorrelated, an)) return sc_error_at(SC_ERR(SCALAR_SUBQUERY_PLACE, {"treeNode", sc_an_sql(an, on->label)}), on->at);
    return NULL;
}

/* Inside a correlated subquery the side of a join that may be missing cannot depend on the outer row. */
static struct sc_error *check_side(bool optional, size_t before, const struct sc_around *around, struct sc_error_place at) {
    if (!optional || sc_an_count_outer_refs(around) == before) return NULL;
    return sc_error_at(SC_ERR(OUTER_NOT_ALLOWED, {"treeNode", "the null-supplying side of an outer join"}), at);
}

/* ---- entry ------------------------------------------------------------------------------------------------------------------------------ */

struct sc_error *sc_an_join(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r, struct sc_source *ret) {
    struct sc_source left, right;
    struct sc_typed on = {0};
    struct key *keys = NULL;
    uint32_t n_keys = 0;
    uint8_t type = r->join.type;
    size_t refs = sc_an_count_outer_refs(around), subs;
    SC_TRY(sc_an_relation(an, around, r->join.left, &left));
    SC_TRY(check_side(type == SC_JOIN_RIGHT || type == SC_JOIN_FULL, refs, around, r->at));
    refs = sc_an_count_outer_refs(around);
    struct sc_frame before = {.an = an, .around = *around, .from = &left}; /* what a lateral right side sees */
    struct sc_around beside = *around;
    if (r->join.right->lateral) {
        if (r->join.type != SC_JOIN_INNER && r->join.type != SC_JOIN_LEFT)
            return sc_error_at(SC_ERR(INVALID_LATERAL_JOIN_TYPE, {"joinType", join_word(r->join.type)}), r->at);
        if (r->join.natural) return sc_error_at(SC_ERR(NATURAL_CROSS, {"joinType1", "LATERAL"}, {"joinType2", "NATURAL"}), r->at);
        if (r->join.n_using) return sc_error_at(SC_ERR(LATERAL_JOIN_USING, {NULL, NULL}), r->at);
        beside.outer = &before;
    }
    uint32_t volatiles = an->n_volatile;
    SC_TRY(sc_an_relation(an, &beside, r->join.right, &right));
    if (r->join.right->lateral && an->n_volatile > volatiles && !has_one_row_at_most(left.plan)) return sc_error_at(SC_ERR(LATERAL_RANDOM, {"treeNode", "LATERAL"}), r->join.right->at);
    SC_TRY(check_side(type != SC_JOIN_INNER && type != SC_JOIN_RIGHT, refs, around, r->at));
    if (type != SC_JOIN_INNER && type != SC_JOIN_RIGHT) SC_TRY(sc_an_no_rounds(an, right.plan, r->at));
    if (type == SC_JOIN_RIGHT || type == SC_JOIN_FULL) SC_TRY(sc_an_no_rounds(an, left.plan, r->at));
    subs = an->subs.n;
    SC_TRY(both(an, &left, &right, ret));
    struct sc_frame f = {.an = an, .around = *around, .from = ret, .clause = SC_CL_ON};
    if (r->join.natural || r->join.n_using) SC_TRY(using_keys(an, r, &left, &right, &keys, &n_keys));
    if (n_keys) SC_TRY(using_condition(&f, r, ret, keys, n_keys, &on));
    if (r->join.on) {
        const struct sc_ast_expr *condition = r->join.on;
        f.is_dataframe_join = r->plan_id && !r->join.match;
        if (f.is_dataframe_join) {
            SC_TRY(sc_an_join_on(an, SC_JOIN_INNER, left.plan, right.plan, NULL, &ret->plan)); /* to find hidden keys in */
            an->n_nodes--;
            SC_TRY(sc_an_split_self_equalities(&f, left.n, &condition));
        }
        SC_TRY(sc_an_condition(&f, condition, &on));
        SC_TRY(sc_an_no_aggregates(an, &on, SC_CL_ON));
        if (r->join.right->lateral && !sc_expr_is_deterministic(on.e)) return sc_error_at(SC_ERR(LATERAL_ON_RANDOM, {"condition", sc_an_sql(an, on.label)}), on.at);
        if (r->at.set || r->plan_id) SC_TRY(check_written_on(an, &on));
        SC_TRY(check_on(an, subs, &left, &right, r->at));
    }
    if (r->join.match) SC_TRY(sc_an_asof(&f, r->join.match, left.plan, &right.plan, &on.e));
    SC_TRY(sc_an_join_on(an, r->join.type, left.plan, right.plan, on.e, &ret->plan));
    if (f.is_dataframe_join) {
        for (size_t i = 0; i < an->missing.n; i++) an->missing.v[i].attr.nullable |= an->missing.v[i].from == ret && type != SC_JOIN_INNER;
        SC_TRY(sc_an_widen(an, ret, &ret->plan));
        sc_an_forget_missing(an, ret);
    }
    shown(r->join.type, left.n, ret);
    return n_keys ? using_columns(&f, r, ret, keys, n_keys) : NULL;
}

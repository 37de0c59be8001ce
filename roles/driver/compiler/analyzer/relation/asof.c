/* l ASOF JOIN r MATCH_CONDITION (l.t >= r.t) ON …: each left row meets the closest right row that ON allows (Spark 4.3's SQL reference).
 *
 * A right row is the closest one until the next with its keys, so this is a range join over a window:
 *
 *   l JOIN (SELECT *, lead(t) OVER (PARTITION BY keys ORDER BY t) AS next FROM r) ON … AND l.t >= t AND (l.t < next OR next IS NULL)
 *
 * Where ON says more of a pair than that keys are equal, "the next" depends on the left row. Then it is
 *
 *   l JOIN LATERAL (SELECT * FROM r WHERE … AND l.t >= t ORDER BY t DESC LIMIT 1) */
#include "relation.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"

enum { LEFT = 1, RIGHT = 2 };

struct asof {
    struct sc_an *an;
    const struct sc_logical *left, *right;
    unsigned seen;                  /* by sides_of */
    const struct sc_expr *match, *l, *r;
    bool backward, strict;          /* l >= r or l > r; > or < */
    bool lateral;
    SC_VEC(const struct sc_expr *) on, keys; /* conjuncts that look at the left row; right sides of their equalities */
};

static bool is_from(const struct sc_logical *p, const struct sc_expr *e) {
    for (uint32_t i = 0; e->kind == SC_X_COLUMN && i < p->n_out; i++)
        if (p->out[i].id == e->col) return true;
    return false;
}

static bool note_side(const struct sc_expr *e, void *ctx) {
    struct asof *j = ctx;
    if (e->kind == SC_X_COLUMN) j->seen |= is_from(j->left, e) ? LEFT : RIGHT;
    return true;
}

static unsigned sides_of(struct asof *j, const struct sc_expr *e) {
    j->seen = 0;
    sc_expr_walk(e, note_side, j);
    return j->seen;
}

/* Which argument of a comparison is the right side's, when the other one is the left side's; else -1. */
static int right_argument(struct asof *j, const struct sc_expr *e) {
    unsigned first = sides_of(j, e->args[0]), second = sides_of(j, e->args[1]);
    return first == LEFT && second == RIGHT ? 1 : first == RIGHT && second == LEFT ? 0 : -1;
}

/* A function of the two rows alone. */
static bool is_plain(const struct sc_expr *e) {
    uint32_t kinds = 0;
    sc_expr_walk(e, sc_an_visit_kind, &kinds);
    return sc_expr_is_deterministic(e) && !(kinds & (1u << SC_X_SUBQUERY | 1u << SC_X_OUTER | 1u << SC_X_AGG | 1u << SC_X_WINDOW));
}

static struct sc_error *read_match(struct asof *j, const struct sc_typed *x) {
    const struct sc_expr *e = j->match = x->e;
    bool greater = e->fn == SC_F_GE || e->fn == SC_F_GT;
    if (e->kind != SC_X_CALL || (!greater && e->fn != SC_F_LE && e->fn != SC_F_LT))
        return sc_error_at(SC_ERR(ASOF_OPERATOR, {"operator", sc_an_sql(j->an, x->label)}), x->at);
    if (!is_plain(e)) return sc_error_at(SC_ERR(ASOF_EXPRESSION, {"expr", sc_an_sql(j->an, x->label)}), x->at);
    int right = right_argument(j, e);
    if (right < 0) return sc_error_at(SC_ERR(ASOF_SIDES, {"refs1", sc_expr_sql(j->an->a, e->args[0])}, {"refs2", sc_expr_sql(j->an->a, e->args[1])}), x->at);
    j->l = e->args[!right];
    j->r = e->args[right];
    j->backward = greater == (right == 1);
    j->strict = e->fn == SC_F_GT || e->fn == SC_F_LT;
    return NULL;
}

static struct sc_error *read_on(struct asof *j, const struct sc_expr *e) {
    bool call = e->kind == SC_X_CALL;
    if (call && e->fn == SC_F_AND) {
        for (uint32_t i = 0; i < e->n_args; i++) SC_TRY(read_on(j, e->args[i]));
        return NULL;
    }
    unsigned sides = sides_of(j, e);
    if (!(sides & LEFT)) return sc_an_filter(j->an, j->right, e, &j->right);
    SC_TRY_ALLOC(sc_vec_push(j->an->a, &j->on, e));
    int right = call && (e->fn == SC_F_EQ || e->fn == SC_F_EQ_NULL) ? right_argument(j, e) : -1;
    if (right >= 0) SC_TRY_ALLOC(sc_vec_push(j->an->a, &j->keys, e->args[right]));
    else j->lateral |= sides != LEFT;
    return NULL;
}

static const struct sc_expr *all_of(const struct asof *j) {
    return j->on.n == 1 ? j->on.v[0] : sc_expr_call(j->an->a, SC_F_AND, sc_type_of(SC_T_BOOLEAN), j->on.v, (uint32_t)j->on.n);
}

static struct sc_error *by_window(struct asof *j, const struct sc_expr **ret_on) {
    struct sc_arena *a = j->an->a;
    const struct sc_type *boolean = sc_type_of(SC_T_BOOLEAN);
    const struct sc_expr *args[] = {j->r, sc_expr_literal(a, sc_type_of(SC_T_INT), (struct sc_value){.i = 1}), sc_expr_literal(a, j->r->type, (struct sc_value){.null = true})};
    if (!args[1] || !args[2]) return sc_error_no_memory();
    int64_t step = j->backward ? 1 : -1; /* nulls sort first, so that one is "no next row" either way */
    struct sc_frame_spec frame = {.rows = true, .start = SC_BOUND_FOLLOWING, .end = SC_BOUND_FOLLOWING, .start_rows = step, .end_rows = step};
    struct sc_typed next = {sc_an_window_of(j->an, sc_expr_call(a, j->backward ? SC_F_LEAD : SC_F_LAG, j->r->type, args, 3), j->keys.v, (uint32_t)j->keys.n, j->r, frame)};
    SC_TRY_ALLOC(next.e);
    SC_TRY(sc_an_windows(j->an, j->right, (struct sc_typed *[]){&next}, 1, &j->right));
    enum sc_fn fails = j->backward ? (j->strict ? SC_F_LE : SC_F_LT) : (j->strict ? SC_F_GE : SC_F_GT);
    const struct sc_expr *too_far = sc_expr_call2(a, fails, boolean, j->l, next.e), *none = sc_expr_call(a, SC_F_IS_NULL, boolean, &next.e, 1), *closest;
    if (!too_far || !none) return sc_error_no_memory();
    SC_TRY_ALLOC(closest = sc_expr_call2(a, SC_F_OR, boolean, too_far, none));
    SC_TRY_ALLOC(sc_vec_push(a, &j->on, closest));
    SC_TRY_ALLOC(*ret_on = all_of(j));
    return NULL;
}

static const struct sc_expr *from_outside(struct sc_arena *a, const struct sc_expr *e, void *ctx) {
    if (!is_from(((const struct asof *)ctx)->left, e)) return e;
    struct sc_expr *outer = sc_expr_column(a, e->col, e->type, e->nullable, e->name);
    if (outer) outer->kind = SC_X_OUTER;
    return outer;
}

static struct sc_error *by_lateral(struct asof *j, struct sc_error_place at) {
    const struct sc_expr *where = all_of(j);
    SC_TRY_ALLOC(where = where ? sc_expr_map(j->an->a, where, from_outside, j) : NULL);
    SC_TRY(sc_an_filter(j->an, j->right, where, &j->right));
    SC_TRY(sc_an_sort(j->an, j->right, &(struct sc_order_key){{.e = j->r, .at = at}, .desc = j->backward}, 1, false, &j->right));
    struct sc_logical *first = sc_an_node(j->an, SC_L_LIMIT, &j->right, 1, j->right->out, j->right->n_out);
    SC_TRY_ALLOC(j->right = first);
    first->limit.limit = 1;
    return NULL;
}

struct sc_error *sc_an_asof(struct sc_frame *f, const struct sc_ast_expr *match, const struct sc_logical *left, const struct sc_logical **right,
                            const struct sc_expr **on) {
    struct asof j = {f->an, left, *right};
    struct sc_typed x;
    SC_TRY(sc_an_no_rounds(f->an, *right, match->at));
    SC_TRY(sc_an_expr(f, match, &x));
    SC_TRY(read_match(&j, &x));
    if (*on && !is_plain(*on)) return sc_an_unsupported("subqueries, outer references and non-deterministic expressions in the ON clause of an ASOF JOIN", match->at);
    SC_TRY_ALLOC(sc_vec_push(f->an->a, &j.on, j.match));
    if (*on) SC_TRY(read_on(&j, *on));
    *on = NULL;
    SC_TRY(j.lateral ? by_lateral(&j, match->at) : by_window(&j, on));
    *right = j.right;
    return NULL;
}

/* GROUP BY with several sets: GROUPING SETS, ROLLUP, CUBE, and what tells them apart: grouping(), grouping_id().
 *
 * An Expand node below the Aggregate gives each row once for each set, with the groups that the set lacks as null and the set's
 * number, which is one more group. A group's attribute stands for the nulled value above the Aggregate, as without sets. */
#include "relation.h"

#include "roles/common/expr/function.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"
#include "roles/driver/compiler/analyzer/types/types.h"

#define SETS_MAX 4096u

/* ---- which sets ------------------------------------------------------------------------------------------------------------ */

struct masks {
    SC_VEC(uint64_t) v; /* bit i: group i is in the set */
};

struct collect {
    struct sc_frame *f;
    const struct sc_ast_select *s;
    SC_VEC(struct sc_typed) groups;
};

static struct sc_error *add_mask(struct sc_an *an, struct masks *m, uint64_t mask) {
    if (m->v.n >= SETS_MAX) return sc_an_unsupported(SC_F("a GROUP BY with more than %u grouping sets", SETS_MAX), (struct sc_error_place){0});
    SC_TRY_ALLOC(sc_vec_push(an->a, &m->v, mask));
    return NULL;
}

static struct sc_error *one(struct collect *c, const struct sc_ast_expr *x, uint64_t *ret) {
    struct sc_typed t;
    size_t i = 0;
    SC_TRY(sc_an_group(c->f, c->s, x, &t));
    while (i < c->groups.n && !sc_an_alike(c->groups.v[i].e, t.e)) i++;
    if (i == 64) return sc_error_at(SC_ERR(GROUPING_SIZE, {"maxSize", "64"}), x->at);
    if (i == c->groups.n) SC_TRY_ALLOC(sc_vec_push(c->f->an->a, &c->groups, t));
    *ret = (uint64_t)1 << i;
    return NULL;
}

/* All groups of an element of ROLLUP or CUBE together. */
static struct sc_error *joined(struct collect *c, const struct sc_ast_group *g, uint64_t *ret) {
    *ret = 0;
    if (g->kind == SC_G_EXPR) return one(c, g->expr, ret);
    if (g->kind != SC_G_SET) return sc_an_unsupported("GROUPING SETS, ROLLUP and CUBE inside ROLLUP and CUBE", g->at);
    for (uint32_t i = 0; i < g->n_parts; i++) {
        uint64_t part;
        SC_TRY(one(c, g->parts[i].expr, &part));
        *ret |= part;
    }
    return NULL;
}

static struct sc_error *sets_of(struct collect *c, const struct sc_ast_group *g, struct masks *ret) {
    struct sc_an *an = c->f->an;
    uint64_t mask = 0, *parts = SC_NEW_N(an->a, uint64_t, g->n_parts);
    SC_TRY_ALLOC(parts);
    if (g->kind == SC_G_EXPR || g->kind == SC_G_SET) {
        SC_TRY(joined(c, g, &mask));
        return add_mask(an, ret, mask);
    }
    if (g->kind == SC_G_SETS) {
        for (uint32_t i = 0; i < g->n_parts; i++) SC_TRY(sets_of(c, &g->parts[i], ret));
        return NULL;
    }
    for (uint32_t i = 0; i < g->n_parts; i++) {
        SC_TRY(joined(c, &g->parts[i], &parts[i]));
        mask |= parts[i];
    }
    if (g->kind == SC_G_CUBE) {
        if (g->n_parts > 12) return sc_an_unsupported("CUBE with more than 12 elements", g->at);
        for (uint32_t which = 1u << g->n_parts; which-- > 0;) {
            mask = 0;
            for (uint32_t i = 0; i < g->n_parts; i++) mask |= which >> (g->n_parts - 1 - i) & 1 ? parts[i] : 0;
            SC_TRY(add_mask(an, ret, mask));
        }
        return NULL;
    }
    for (uint32_t n = g->n_parts + 1; n-- > 0;) { /* ROLLUP: ever fewer from the left */
        mask = 0;
        for (uint32_t i = 0; i < n; i++) mask |= parts[i];
        SC_TRY(add_mask(an, ret, mask));
    }
    return NULL;
}

/* GROUP BY a, ROLLUP(b, c): every set of the one with every set of the other. */
static struct sc_error *cross(struct sc_an *an, struct masks *all, const struct masks *with) {
    struct masks r = {0};
    for (size_t i = 0; i < all->v.n; i++)
        for (size_t k = 0; k < with->v.n; k++) SC_TRY(add_mask(an, &r, all->v.v[i] | with->v.v[k]));
    *all = r;
    return NULL;
}

static bool has_twins(const struct sc_sets *s) {
    for (uint32_t i = 0; i < s->n; i++)
        for (uint32_t k = 0; k < i; k++)
            if (s->v[i] == s->v[k]) return true;
    return false;
}

struct sc_error *sc_an_grouping_sets(struct sc_frame *f, const struct sc_ast_select *s, struct sc_typed **ret, uint32_t *ret_n, struct sc_sets *sets) {
    struct collect c = {.f = f, .s = s};
    struct masks all = {0};
    SC_TRY(add_mask(f->an, &all, 0));
    if (s->grouping_columns && sc_an_setting(f->an, "spark.sql.legacy.groupingIdWithAppendedUserGroupBy", false)) {
        for (uint32_t i = 0; i < s->n_groups; i++) /* the keys of the sets get the first bits of grouping_id() */
            if (s->groups[i].kind != SC_G_EXPR) SC_TRY(sets_of(&c, &s->groups[i], &(struct masks){0}));
    }
    for (uint32_t i = 0; i < s->n_groups; i++) {
        struct masks m = {0};
        SC_TRY(sets_of(&c, &s->groups[i], &m));
        if (!s->grouping_columns || s->groups[i].kind != SC_G_EXPR) SC_TRY(cross(f->an, &all, &m));
    }
    *sets = (struct sc_sets){.n = (uint32_t)all.v.n, .v = all.v.v};
    sets->has_twins = has_twins(sets);
    *ret = c.groups.v;
    *ret_n = (uint32_t)c.groups.n;
    return NULL;
}

/* ---- Expand ----------------------------------------------------------------------------------------------------------------- */

/* Groups that are no columns are computed once, below. */
static struct sc_error *as_columns(struct sc_grouping *g, const struct sc_logical *child, const struct sc_expr **groups, const struct sc_logical **ret) {
    struct sc_an *an = g->an;
    const struct sc_expr **exprs = SC_NEW_N(an->a, const struct sc_expr *, (size_t)child->n_out + g->n_sets_groups);
    struct sc_attr *out = SC_NEW_N(an->a, struct sc_attr, (size_t)child->n_out + g->n_sets_groups);
    uint32_t n = child->n_out;
    SC_TRY_ALLOC(exprs);
    SC_TRY_ALLOC(out);
    for (uint32_t i = 0; i < n; i++) {
        out[i] = child->out[i];
        SC_TRY_ALLOC(exprs[i] = sc_an_column(an, &out[i]));
    }
    for (uint32_t i = 0; i < g->n_sets_groups; i++) {
        const struct sc_expr *e = g->exprs.v[i];
        groups[i] = e;
        if (e->kind == SC_X_COLUMN) continue;
        exprs[n] = e;
        out[n] = sc_an_attr(an, g->out.v[i].name, e->type, e->nullable);
        SC_TRY_ALLOC(groups[i] = sc_an_column(an, &out[n]));
        n++;
    }
    *ret = child;
    return n == child->n_out ? NULL : sc_an_project(an, child, exprs, out, n, ret);
}

struct sc_error *sc_an_expand(struct sc_grouping *g, const struct sc_logical *child, const struct sc_logical **ret) {
    struct sc_an *an = g->an;
    const struct sc_sets *s = g->sets;
    uint32_t n = g->n_sets_groups, own = child->n_out, all = own + n + 1;
    const struct sc_expr **groups = SC_NEW_N(an->a, const struct sc_expr *, n);
    SC_TRY_ALLOC(groups);
    SC_TRY(as_columns(g, child, groups, &child));
    own = child->n_out;
    all = own + n + 1;
    struct sc_attr *out = SC_NEW_N(an->a, struct sc_attr, all);
    const struct sc_expr **exprs = SC_NEW_N(an->a, const struct sc_expr *, (size_t)all * s->n);
    SC_TRY_ALLOC(out);
    SC_TRY_ALLOC(exprs);
    memcpy(out, child->out, own * sizeof *out);
    for (uint32_t i = 0; i < n; i++) out[own + i] = sc_an_attr(an, g->out.v[i].name, groups[i]->type, true);
    out[own + n] = sc_an_attr(an, SC_STR("spark_grouping_id"), sc_type_of(SC_T_LONG), false);
    for (uint32_t k = 0; k < s->n; k++) {
        const struct sc_expr **e = exprs + (size_t)k * all;
        for (uint32_t i = 0; i < own; i++) SC_TRY_ALLOC(e[i] = sc_an_column(an, &child->out[i]));
        for (uint32_t i = 0; i < n; i++) {
            e[own + i] = groups[i];
            if (!(s->v[k] >> i & 1)) SC_TRY_ALLOC(e[own + i] = sc_expr_literal(an->a, groups[i]->type, (struct sc_value){.null = true}));
        }
        SC_TRY_ALLOC(e[own + n] = sc_expr_literal(an->a, sc_type_of(SC_T_LONG), (struct sc_value){.i = sc_an_set_id(g, k)}));
    }
    struct sc_logical *l = sc_an_node(an, SC_L_EXPAND, &child, 1, out, all);
    SC_TRY_ALLOC(l);
    l->expand.exprs = exprs;
    l->expand.n_sets = s->n;
    *ret = l;
    for (uint32_t i = 0; i <= n; i++) SC_TRY_ALLOC(g->exprs.v[i] = sc_an_column(an, &out[own + i]));
    return NULL;
}

/* A set's number: its grouping id, or its place where some sets are equal. */
int64_t sc_an_set_id(const struct sc_grouping *g, uint32_t k) {
    uint64_t id = 0, n = g->n_sets_groups;
    for (uint32_t i = 0; i < n; i++) id = id << 1 | !(g->sets->v[k] >> i & 1);
    return g->sets->has_twins ? k : (int64_t)id;
}

/* ---- grouping(), grouping_id() ---------------------------------------------------------------------------------------------- */

const struct sc_type *sc_an_grouping_id_type(const struct sc_an *an) {
    return sc_type_of(sc_an_setting(an, "spark.sql.legacy.integerGroupingId", false) ? SC_T_INT : SC_T_LONG);
}

static struct sc_error *group_names(struct sc_an *an, const struct sc_grouping *g, const char **ret) {
    const char *list = "";
    for (uint32_t i = 0; i < g->n_sets_groups && list; i++) {
        const char *one = sc_expr_sql(an->a, g->exprs.v[i]);
        list = sc_arena_printf(an->a, "%s%s%s", list, i ? "," : "", one ? one : "");
    }
    SC_TRY_ALLOC(*ret = list);
    return NULL;
}

struct sc_error *sc_an_grouping_value(struct sc_grouping *g, const struct sc_expr *e, struct sc_error_place at, const struct sc_expr **ret) {
    struct sc_an *an = g->an;
    uint32_t which[64], n = e->n_args ? e->n_args : g->n_sets_groups;
    const char *names;
    if (!g->sets) return sc_error_at(SC_ERR(UNSUPPORTED_GROUPING, {NULL, NULL}), at);
    if (e->type->id == SC_T_INT && n > 32) return sc_error_at(SC_ERR(GROUPING_SIZE, {"maxSize", "32"}), at);
    SC_TRY(group_names(an, g, &names));
    for (uint32_t i = 0; i < n; i++) {
        which[i < 64 ? i : 63] = i;
        if (!e->n_args) continue;
        uint32_t k = 0;
        while (k < g->n_sets_groups && !sc_an_alike(g->exprs.v[k], e->args[i])) k++;
        bool all = e->fn == SC_F_GROUPING || (k == i && n == g->n_sets_groups); /* grouping_id takes all groups, in their order */
        if (k == g->n_sets_groups || i >= 64 || !all)
            return e->fn == SC_F_GROUPING ? sc_error_at(SC_ERR(GROUPING_COLUMN, {"grouping", sc_expr_sql(an->a, e->args[i])}, {"groupingColumns", names}), at)
                                          : sc_error_at(SC_ERR(GROUPING_ID_COLUMN, {"groupingIdColumn", sc_expr_sql(an->a, e->args[i])}, {"groupByColumns", names}), at);
        which[i] = k;
    }
    /* CASE set WHEN … THEN its answer … END */
    const struct sc_expr **args = SC_NEW_N(an->a, const struct sc_expr *, 2 * (size_t)g->sets->n);
    const struct sc_attr *set = &g->out.v[g->n_sets_groups];
    const struct sc_expr *column = sc_an_column(an, set);
    SC_TRY_ALLOC(args);
    SC_TRY_ALLOC(column);
    for (uint32_t k = 0; k < g->sets->n; k++) {
        uint64_t id = 0;
        for (uint32_t i = 0; i < n; i++) id = id << 1 | !(g->sets->v[k] >> which[i] & 1);
        const struct sc_expr *number = sc_expr_literal(an->a, set->type, (struct sc_value){.i = sc_an_set_id(g, k)});
        SC_TRY_ALLOC(number);
        if (e->type->id == SC_T_INT) id = (uint64_t)(int64_t)(int32_t)id;
        SC_TRY_ALLOC(args[2 * k] = sc_expr_call2(an->a, SC_F_EQ, sc_type_of(SC_T_BOOLEAN), column, number));
        SC_TRY_ALLOC(args[2 * k + 1] = sc_expr_literal(an->a, e->type, (struct sc_value){.i = (int64_t)id}));
    }
    args[2 * g->sets->n - 2] = args[2 * g->sets->n - 1]; /* the last one needs no question */
    SC_TRY_ALLOC(*ret = g->sets->n == 1 ? args[0] : sc_expr_case(an->a, e->type, args, 2 * g->sets->n - 1));
    return NULL;
}

#include "keep.h"

struct trees {
    struct sc_shared shared;
    struct trees *outer; /* counted */
    /* What the planner holds. Only followed while the planner allocates here. */
    const struct sc_hold *held, *held_by_request;
};

static void release(struct sc_shared *s) {
    sc_shared_unref(((struct trees *)s)->outer);
}

static struct trees *trees_of(const struct sc_df_planner *p) {
    struct sc_shared *owner = p && p->a != &p->scratch ? SC_CONTAINER_OF(p->a, struct sc_shared, mem) : NULL;
    return owner && owner->release == release ? (struct trees *)owner : NULL;
}

struct sc_error *sc_plan_own_trees(struct sc_df_planner *p, const struct sc_df_planner *outer) {
    struct trees *t = sc_shared_new(sizeof *t, release);
    struct trees *around = trees_of(outer);
    SC_TRY_ALLOC(t);
    t->outer = around ? sc_shared_ref(around) : NULL;
    t->held = p->step ? &p->step->df->hold : &p->hold;
    t->held_by_request = &p->hold;
    SC_TRY(sc_plan_hold(p, t));
    p->a = &t->shared.mem;
    return NULL;
}

static void *find_in(const struct sc_hold *hold, const struct sc_resolved *resolved) {
    for (uint32_t i = hold->n; i-- > 0;) {
        const struct sc_dataframe *df = sc_dataframe_of(hold->v[i]);
        if (df && df->resolved == resolved)
            return hold->v[i];
    }
    return NULL;
}

static struct sc_error *hold_resolved(const struct trees *t, const struct sc_resolved *resolved, struct sc_hold *to) {
    for (; t; t = t->outer) {
        void *df = find_in(t->held, resolved);
        df = df ? df : find_in(t->held_by_request, resolved);
        if (df)
            return sc_hold_add(to, sc_shared_ref(df));
    }
    return SC_ERR(INTERNAL_ERROR, {"message", "A plan reads a DataFrame that its planner does not hold."});
}

static struct sc_error *hold_inputs(const struct trees *t, const struct sc_ast_rel *r, struct sc_hold *to) {
    switch (r ? r->kind : SC_R_VALUES) {
    case SC_R_RESOLVED:
        return hold_resolved(t, r->resolved, to);
    case SC_R_SELECT:
        return hold_inputs(t, r->select->from, to);
    case SC_R_NATIVE:
        return hold_inputs(t, r->native.input, to);
    case SC_R_LATERAL_VIEW:
        return hold_inputs(t, r->lateral_view.input, to);
    case SC_R_JOIN:
        SC_TRY(hold_inputs(t, r->join.left, to));
        return hold_inputs(t, r->join.right, to);
    case SC_R_SETOP:
        for (uint32_t i = 0; i < r->setop.n; i++)
            SC_TRY(hold_inputs(t, r->setop.inputs[i], to));
        return NULL;
    case SC_R_QUERY:
        for (uint32_t i = 0; i < r->query->n_ctes; i++)
            SC_TRY(hold_inputs(t, r->query->ctes[i].query->body, to));
        return hold_inputs(t, r->query->body, to);
    default: /* the planner builds no other kind around a DataFrame here */
        return NULL;
    }
}

struct sc_error *sc_plan_hold_inputs(struct sc_df_planner *p, struct sc_dataframe *df) {
    struct trees *t = trees_of(p);
    if (!t)
        return NULL;
    SC_TRY(sc_hold_add(&df->hold, sc_shared_ref(t)));
    return hold_inputs(t, df->tree, &df->hold);
}

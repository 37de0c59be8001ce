/* Join hints: each becomes a node over the relation that it names, for the physical planner. */
#include "base/warn.h"
#include "relation.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"

struct target { /* one parameter of a hint */
    struct sc_logical_hint hint;
    const struct sc_str *parts;
    uint32_t n_parts;
    bool found;
};

struct sc_an_join_hints {
    SC_VEC(struct target) targets;
};

static const struct kind {
    const char *name;
    enum sc_join_hint strategy;
} kinds[] = {
    {"BROADCAST", SC_JOIN_HINT_BROADCAST},       {"BROADCASTJOIN", SC_JOIN_HINT_BROADCAST},
    {"MAPJOIN", SC_JOIN_HINT_BROADCAST},         {"MERGE", SC_JOIN_HINT_MERGE},
    {"MERGEJOIN", SC_JOIN_HINT_MERGE},           {"SHUFFLE_MERGE", SC_JOIN_HINT_MERGE},
    {"SHUFFLE_HASH", SC_JOIN_HINT_SHUFFLE_HASH}, {"SHUFFLE_REPLICATE_NL", SC_JOIN_HINT_REPLICATE},
};

static const struct kind *kind_of(const struct sc_ast_hint *h) {
    for (size_t i = 0; i < SC_COUNTOF(kinds); i++)
        if (sc_str_ieqc(h->name, kinds[i].name))
            return &kinds[i];
    return NULL;
}

static struct sc_error *add_node(struct sc_an *an, struct sc_logical_hint hint, const struct sc_logical **plan) {
    struct sc_logical *node = sc_an_node(an, SC_L_HINT, plan, 1, (*plan)->out, (*plan)->n_out);
    SC_TRY_ALLOC(node);
    node->hint = hint;
    *plan = node;
    return NULL;
}

static struct sc_error *add_target(struct sc_frame *f, const struct kind *kind, const struct sc_ast_expr *x,
                                   struct sc_an_join_hints *to) {
    struct target t = {.hint.strategy = kind->strategy};
    if (x->kind == SC_A_COLUMN) {
        t.parts = x->name.parts;
        t.n_parts = x->name.n;
    } else if (x->kind == SC_A_LITERAL && sc_type_is_string(x->type)) {
        t.parts = &x->value.s;
        t.n_parts = 1;
    } else {
        struct sc_typed value;
        SC_TRY(sc_an_expr(f, x, &value));
        return sc_error_at(SC_ERR(HINT_TABLE, {"unsupported", sc_an_sql(f->an, value.label)}), x->at);
    }
    const char *name = sc_an_quote(f->an, t.parts, t.n_parts);
    SC_TRY_ALLOC(name);
    SC_TRY_ALLOC(t.hint.text = sc_arena_printf(f->an->a, "%s(%s)", kind->name, name));
    SC_TRY_ALLOC(sc_vec_push(f->an->a, &to->targets, t));
    return NULL;
}

struct sc_error *sc_an_hinted_from(struct sc_an *an, const struct sc_around *around, const struct sc_ast_select *s,
                                   struct sc_source *ret) {
    struct sc_frame f = {.an = an, .around = *around, .clause = SC_CL_CONSTANT};
    struct sc_an_join_hints own = {0};
    for (uint32_t i = 0; i < s->n_hints; i++) {
        const struct kind *kind = kind_of(&s->hints[i]);
        for (uint32_t k = 0; kind && k < s->hints[i].n_args; k++)
            SC_TRY(add_target(&f, kind, s->hints[i].args[k], &own));
    }
    /* Subqueries, views and CTEs come through here too, so they hide this SELECT's hints from their own relations. */
    struct sc_an_join_hints *outer = an->join_hints;
    an->join_hints = &own;
    struct sc_error *e = s->from ? sc_an_relation(an, around, s->from, ret) : sc_an_one_row(an, ret);
    an->join_hints = outer;
    for (size_t i = 0; !e && i < own.targets.n; i++)
        if (!own.targets.v[i].found)
            sc_warn(an->env->warner,
                    "The hint %s is ignored: the FROM clause of its SELECT has no such relation. Name a relation that "
                    "has an alias by that alias.",
                    own.targets.v[i].hint.text);
    return e;
}

static bool names(const struct sc_an *an, const struct target *t, const struct sc_column *column) {
    const uint32_t most = SC_COUNTOF(column->qualifier);
    if (t->n_parts > column->n_qualifier)
        return false;
    for (uint32_t i = 0; i < t->n_parts; i++)
        if (!sc_an_name_eq(an, t->parts[i], column->qualifier[most - t->n_parts + i]))
            return false;
    return true;
}

struct sc_error *sc_an_hint_relation(struct sc_an *an, const struct sc_ast_rel *r, struct sc_source *s) {
    if (!an->join_hints || !s->n || (r->kind != SC_R_TABLE && !r->alias.name.n))
        return NULL;
    for (size_t i = 0; i < an->join_hints->targets.n; i++) {
        struct target *t = &an->join_hints->targets.v[i];
        if (!names(an, t, &s->cols[0]))
            continue;
        t->found = true;
        SC_TRY(add_node(an, t->hint, &s->plan));
    }
    return NULL;
}

struct sc_error *sc_an_hint_result(struct sc_an *an, const struct sc_ast_hint *h, const struct sc_logical **plan) {
    const struct kind *kind = kind_of(h);
    if (kind)
        return h->n_args ? NULL : add_node(an, (struct sc_logical_hint){kind->strategy, kind->name}, plan);
    sc_warn(an->env->warner,
            "The hint " SC_STR_FMT " is unknown and is ignored. The hints are BROADCAST, MERGE, SHUFFLE_HASH, "
            "SHUFFLE_REPLICATE_NL, COALESCE, REPARTITION, REPARTITION_BY_RANGE and REBALANCE.",
            SC_STR_ARG(h->name));
    return NULL;
}

/* An analyzed branch keeps its expressions. Its two inputs are replaced by plans that have the same attributes. */
#include "modify.h"
#include "base/names/name.h"
#include "roles/driver/compiler/optimizer/optimizer.h"

struct projection {
    struct sc_exprs exprs;
    SC_VEC(struct sc_attr) out;
};

struct planner { /* of one branch */
    struct sc_modify *m;
    struct sc_opt o;
    enum sc_ast_match match;
    const struct sc_modify_branch *branch;
    const struct sc_logical *rows, *target, *source; /* as analyzed: the filter or join, and its inputs */
    struct sc_ids used;                              /* of their attributes */
    const struct sc_logical *scan;                   /* the format's, with new IDs */
};

static struct sc_error *add_attribute(struct planner *p, struct projection *to, struct sc_attr attr,
                                      const struct sc_expr *e) {
    return e && attr.name.p && sc_vec_push(p->o.a, &to->exprs, e) && sc_vec_push(p->o.a, &to->out, attr)
               ? NULL
               : sc_error_no_memory();
}

static struct sc_error *add_named(struct planner *p, struct projection *to, struct sc_str name,
                                  const struct sc_expr *e) {
    SC_TRY_ALLOC(e);
    return add_attribute(p, to, (struct sc_attr){p->o.next_id++, name, e->type, true}, e);
}

static struct sc_error *project(struct planner *p, struct projection items, const struct sc_logical **plan) {
    SC_TRY_ALLOC(*plan = sc_opt_project(&p->o, *plan, items.exprs.v, items.out.v, (uint32_t)items.out.n));
    return NULL;
}

static struct sc_error *note_uses(struct sc_opt *o, const struct sc_expr *e, void *used, const struct sc_expr **ret) {
    return sc_opt_refs(o, *ret = e, used, NULL);
}

static struct sc_error *begin(struct sc_modify *m, enum sc_ast_match match, struct planner *p) {
    const struct sc_modify_branch *b = &m->branches[match];
    *p = (struct planner){m, .match = match, .branch = b, .rows = b->plan->children[0], .scan = m->change->scan};
    p->target = p->rows->children[match == SC_NOT_MATCHED];
    p->source = m->s->source ? p->rows->children[match != SC_NOT_MATCHED] : NULL;
    SC_TRY(sc_opt_init(&p->o, m->a, &m->x->env, b->plan));
    SC_TRY(sc_opt_map_exprs(&p->o, p->rows, note_uses, &p->used, &p->rows));
    SC_TRY(sc_opt_refs(&p->o, b->plan->exprs.exprs[0], &p->used, NULL));
    for (size_t i = 0; i < b->values.n; i++)
        SC_TRY(sc_opt_refs(&p->o, b->values.v[i].expr, &p->used, NULL));
    return sc_select_renumber(m->a, &p->o.next_id, &p->scan);
}

/* ---- the target ---- */

static uint32_t find_scanned(const struct planner *p, const struct sc_attr *column) {
    uint32_t i = 0;
    while (i < p->scan->n_out && !sc_names_match(SC_NAMES(p->scan->out, p->scan->n_out, name), i, column->name))
        i++;
    return i;
}

static struct sc_error *read_target(struct planner *p, const struct sc_logical **ret) {
    struct projection items = {0};
    for (const struct sc_attr *c = p->target->out; c < p->target->out + p->target->n_out; c++) {
        if (!sc_ids_has(&p->used, c->id))
            continue;
        const uint32_t i = find_scanned(p, c);
        if (i == p->scan->n_out || !sc_type_eq(p->scan->out[i].type, c->type))
            return SC_ERR(DELTA_SCHEMA_CHANGED, {"column", SC_F(SC_STR_FMT, SC_STR_ARG(c->name))},
                          {"tableName", p->m->name});
        SC_TRY(add_attribute(p, &items, *c, sc_opt_attr(p->o.a, &p->scan->out[i])));
    }
    *ret = p->scan;
    return items.out.n ? sc_opt_extend(&p->o, p->scan, items.exprs.v, items.out.v, items.out.n, ret) : NULL;
}

static struct sc_error *filter_target(struct planner *p, const struct sc_logical **ret) {
    SC_TRY(read_target(p, ret));
    SC_TRY_ALLOC(*ret = sc_opt_filter(&p->o, *ret, p->rows->filter.preds, p->rows->filter.n_preds));
    return NULL;
}

struct sc_error *sc_modify_whole_files(struct sc_modify *m, const struct sc_logical **ret) {
    struct planner p;
    *ret = NULL;
    if (m->s->source || !m->s->clauses->deletes)
        return NULL;
    SC_TRY(begin(m, SC_MATCHED, &p));
    for (const struct sc_attr *c = p.target->out; c < p.target->out + p.target->n_out; c++)
        if (sc_ids_has(&p.used, c->id) &&
            (find_scanned(&p, c) >= m->change->n_columns || !m->change->is_partition[find_scanned(&p, c)]))
            return NULL;
    return sc_logical_any_expr(p.rows, sc_opt_has_subquery) ? NULL : filter_target(&p, ret);
}

/* ---- the source ---- */

struct stored_source {
    const struct sc_relation *relation;
    const struct sc_logical *hint; /* the node that was meant for its join with the target; may be NULL */
    SC_VEC(uint32_t) columns;      /* for each of its own, the position in the analyzed source */
};

static struct sc_error *take_hint(struct sc_opt *o, const struct sc_logical **plan, const struct sc_logical **ret) {
    const struct sc_logical *n = *plan;
    if (n->op != SC_L_HINT && n->op != SC_L_PROJECT && n->op != SC_L_FILTER)
        return NULL;
    *plan = n->children[0];
    SC_TRY(take_hint(o, plan, ret));
    if (n->op == SC_L_HINT)
        *ret = n;
    else
        SC_TRY_ALLOC(*plan = *ret ? sc_opt_with_children(o, n, plan) : n);
    return NULL;
}

/* With the columns that some branch uses, and a constant, since there may be none. */
static struct sc_error *store_source(struct planner *all, size_t n, struct stored_source *ret) {
    const struct sc_logical *plan = all->source;
    struct projection items = {0};
    for (size_t k = 1; k < n; k++)
        if (all[k].source->n_out != plan->n_out)
            return SC_ERR(
                UNSUPPORTED_FEATURE,
                {"feature", "hidden columns of the source in only some clauses of a MERGE; select them in the source"});
    for (uint32_t i = 0; i < plan->n_out; i++) {
        bool is_used = false;
        for (size_t k = 0; k < n; k++)
            is_used |= sc_ids_has(&all[k].used, all[k].source->out[i].id);
        if (!is_used)
            continue;
        SC_TRY_ALLOC(sc_vec_push(all->o.a, &ret->columns, i));
        SC_TRY(add_attribute(all, &items, plan->out[i], sc_opt_attr(all->o.a, &plan->out[i])));
    }
    SC_TRY(add_named(all, &items, SC_MODIFY_CLAUSE, sc_expr_bool(all->o.a, true)));
    SC_TRY(take_hint(&all->o, &plan, &ret->hint));
    SC_TRY(project(all, items, &plan));
    return sc_materialize_once(all->m->x, SC_STR("the source of MERGE"), plan, &all->m->scratch, &ret->relation,
                               &all->m->change->n_source_rows);
}

static struct sc_error *read_source(struct planner *p, const struct stored_source *stored,
                                    const struct sc_logical **ret) {
    const uint32_t n = stored->relation->schema.n;
    struct sc_logical *scan = SC_NEW(p->o.a, struct sc_logical);
    SC_TRY_ALLOC(*ret = scan);
    *scan = (struct sc_logical){SC_L_RELATION, n, SC_NEW_N(p->o.a, struct sc_attr, n),
                                .relation = {stored->relation, SC_NEW_N(p->o.a, uint32_t, n)}};
    if (!scan->out || !scan->relation.columns)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < n; i++) {
        scan->relation.columns[i] = i;
        scan->out[i] = i < stored->columns.n
                           ? p->source->out[stored->columns.v[i]]
                           : (struct sc_attr){p->o.next_id++, SC_MODIFY_CLAUSE, sc_type_of(SC_T_BOOLEAN), true};
    }
    return NULL;
}

/* ---- a branch ---- */

static const struct sc_ast_clause *first_clause(const struct planner *p) {
    const struct sc_ast_clause *c = p->m->s->clauses;
    while (c->match != p->match)
        c++;
    return c;
}

/* An unconditional DELETE may match a row several times. */
static struct sc_error *join_inputs(struct planner *p, const struct stored_source *stored,
                                    const struct sc_logical **ret) {
    const struct sc_ast_clause *c = first_clause(p);
    const enum sc_join_type type = p->match != SC_MATCHED        ? SC_JOIN_ANTI
                                   : c->deletes && !c->condition ? SC_JOIN_SEMI
                                                                 : SC_JOIN_INNER;
    const struct sc_logical *inputs[2] = {0};
    SC_TRY(read_target(p, &inputs[p->match == SC_NOT_MATCHED]));
    inputs[p->match != SC_NOT_MATCHED] = p->source;
    if (stored->relation)
        SC_TRY(read_source(p, stored, &inputs[p->match != SC_NOT_MATCHED]));
    if (stored->hint && p->match != SC_NOT_MATCHED) /* an anti-join cannot broadcast the side that it returns */
        SC_TRY_ALLOC(inputs[1] = sc_opt_with_children(&p->o, stored->hint, &inputs[1]));
    SC_TRY_ALLOC(*ret = sc_opt_join(&p->o, type, inputs[0], inputs[1], p->rows->join.condition));
    return NULL;
}

/* Matched rows stay without one, so that a second match is noticed. */
static struct sc_error *choose_clause(struct planner *p, const struct sc_logical **plan, const struct sc_expr **ret) {
    const struct sc_logical *analyzed = p->branch->plan;
    SC_TRY(sc_opt_extend(&p->o, *plan, analyzed->exprs.exprs, analyzed->out, 1, plan));
    SC_TRY_ALLOC(*ret = sc_opt_attr(p->o.a, analyzed->out));
    if (p->match == SC_MATCHED)
        return NULL;
    const struct sc_expr *applies = sc_expr_call(p->o.a, SC_F_IS_NOT_NULL, sc_type_of(SC_T_BOOLEAN), ret, 1);
    SC_TRY_ALLOC(*plan = applies ? sc_opt_filter(&p->o, *plan, &applies, 1) : NULL);
    return NULL;
}

/* A value is not evaluated for the rows of other clauses, where it might fail. */
static const struct sc_expr *guarded(struct planner *p, const struct sc_expr *clause, struct sc_modify_value value) {
    if (!first_clause(p)->condition || value.expr->kind == SC_X_COLUMN)
        return value.expr;
    const struct sc_expr *index = sc_expr_literal(p->o.a, clause->type, (struct sc_value){.i = value.clause});
    const struct sc_expr *args[] = {
        index ? sc_expr_call2(p->o.a, SC_F_EQ, sc_type_of(SC_T_BOOLEAN), clause, index) : NULL, value.expr};
    return args[0] ? sc_expr_case(p->o.a, value.expr->type, args, 2) : NULL;
}

static struct sc_error *plan_branch(struct planner *p, const struct stored_source *stored,
                                    const struct sc_logical **ret) {
    const uint32_t n_columns = p->m->change->n_columns;
    struct sc_arena *a = p->o.a;
    struct projection items = {0};
    const struct sc_expr *clause;
    SC_TRY(p->source ? join_inputs(p, stored, ret) : filter_target(p, ret));
    SC_TRY(choose_clause(p, ret, &clause));
    SC_TRY(add_named(p, &items, SC_MODIFY_CLAUSE, clause));
    for (uint32_t i = 0; i < p->branch->values.n; i++)
        SC_TRY(add_named(p, &items, sc_str_c(sc_arena_printf(a, SC_MODIFY_VALUE_FORMAT, i)),
                         guarded(p, clause, p->branch->values.v[i])));
    for (uint32_t i = 0; p->match != SC_NOT_MATCHED && i < n_columns + SC_ROW_ADDRESS_COLUMNS; i++)
        SC_TRY(add_named(p, &items,
                         i < n_columns ? sc_str_c(sc_arena_printf(a, SC_ROW_OLD_FORMAT, i)) : p->scan->out[i].name,
                         sc_opt_attr(a, &p->scan->out[i])));
    SC_TRY(project(p, items, ret));
    return sc_modify_compute_rows(p->m, p->match, ret);
}

struct sc_error *sc_modify_plan_changes(struct sc_modify *m, bool stores_source, const struct sc_logical **ret) {
    const struct sc_logical *branch;
    struct planner planners[SC_MATCH_KINDS];
    struct stored_source source = {0};
    size_t n = 0;
    for (enum sc_ast_match match = SC_MATCHED; match < SC_MATCH_KINDS; match++)
        if (m->branches[match].plan)
            SC_TRY(begin(m, match, &planners[n++]));
    const sc_ms begun_ms = sc_now(m->x->s->env.clock);
    if (n && planners->source && stores_source)
        SC_TRY(store_source(planners, n, &source));
    m->change->source_ms = sc_now(m->x->s->env.clock) - begun_ms;
    *ret = NULL;
    for (size_t i = 0; i < n; i++) {
        SC_TRY(plan_branch(&planners[i], &source, &branch));
        SC_TRY(sc_select_union(m->x, branch, ret));
    }
    return NULL;
}

struct sc_error *sc_modify_store_changes(struct sc_modify *m) {
    const struct sc_logical *plan;
    SC_TRY(sc_modify_make_scratch(m));
    SC_TRY(sc_modify_plan_changes(m, true, &plan));
    struct sc_error *e =
        sc_materialize_once(m->x, SC_STR("the changed rows"), plan, &m->scratch, &m->change->rows, NULL);
    const bool is_of_own_cast =
        e && !e->at.stop && (e->cls == SC_E_CAST_OVERFLOW || e->cls == SC_E_NUMERIC_OUT_OF_RANGE);
    return is_of_own_cast ? sc_error_because(SC_ERR(MODIFY_OVERFLOW, {"path", m->name}), e) : e;
}

/* What the readers of a shared subplan need of it: the union of their columns, and the rows that pass the predicates of
 * at least one. */
#include "reuse.h"
#include "roles/common/plan/dataset.h"

#define ALTERNATIVES_MAX 64u /* readers whose predicates are combined with OR */

struct walk {
    struct sc_parts *parts;
    struct sc_rewriter rewriter;
};

static struct sc_shared_part *part_of(const struct sc_parts *parts, const struct sc_logical *n) {
    const struct sc_subplan *subplan = sc_subplan_of(n);
    return subplan ? sc_map_get(&parts->by_subplan, SC_ADDRESS_KEY(subplan)) : NULL;
}

/* ---- finding the parts ---- */

/* Attribute ids start from 1 in each, since the optimizer's tables grow with the highest one. */
static struct sc_error *add_part(struct walk *w, const struct sc_subplan *subplan, const struct sc_logical *plan) {
    struct sc_parts *parts = w->parts;
    struct sc_shared_part *part = SC_NEW(parts->a, struct sc_shared_part);
    uint32_t next_id = 1;
    struct walk inner = {parts, {.a = parts->a, .replace = w->rewriter.replace, .next_id = &next_id}};
    SC_TRY_ALLOC(part);
    part->subplan = subplan;
    SC_TRY(sc_rewrite(&inner.rewriter, plan, &part->plan));
    SC_TRY_ALLOC(part->is_read = SC_NEW_N(parts->a, bool, plan->n_out));
    SC_TRY_ALLOC(part->positions = SC_NEW_N(parts->a, uint32_t, plan->n_out));
    SC_TRY_ALLOC(sc_vec_push(parts->a, &parts->all, part));
    if (subplan && !sc_map_put(parts->a, &parts->by_subplan, SC_ADDRESS_KEY(subplan), part))
        return sc_error_no_memory();
    return NULL;
}

static struct sc_error *find_part(struct sc_rewriter *r, const struct sc_logical *n, const struct sc_logical **ret) {
    struct walk *w = SC_CONTAINER_OF(r, struct walk, rewriter);
    const struct sc_subplan *subplan = sc_subplan_of(n);
    *ret = NULL;
    return subplan && !part_of(w->parts, n) ? add_part(w, subplan, subplan->body) : NULL;
}

/* ---- predicates ---- */

static const struct sc_expr *to_position(struct sc_arena *a, const struct sc_expr *e, void *arg) {
    const struct sc_logical *reference = arg;
    for (uint32_t i = 0; e->kind == SC_X_COLUMN && i < reference->n_out; i++)
        if (reference->out[i].id == e->col)
            return sc_expr_column(a, reference->relation.columns[i], e->type, true, e->name);
    return e;
}

static const struct sc_expr *by_position(struct sc_arena *a, const struct sc_expr *e, const struct sc_logical *n) {
    struct sc_logical reference = *n;
    return sc_expr_map(a, e, to_position, &reference);
}

static const struct sc_expr *to_attribute(struct sc_arena *a, const struct sc_expr *e, void *arg) {
    const struct sc_shared_part *part = arg;
    return e->kind == SC_X_COLUMN ? sc_opt_attr(a, &part->plan->out[e->col]) : e;
}

static struct sc_error *note_readers(struct sc_parts *parts, const struct sc_logical *n) {
    bool is_filtered = n->op == SC_L_FILTER && sc_subplan_of(n->children[0]);
    struct sc_shared_part *part = part_of(parts, is_filtered ? n->children[0] : n);
    struct sc_exprs preds = {0};
    for (uint32_t i = 0; !part && i < n->n_children; i++)
        SC_TRY(note_readers(parts, n->children[i]));
    for (uint32_t i = 0; is_filtered && i < n->filter.n_preds; i++) {
        if (!sc_expr_is_safe(n->filter.preds[i]))
            continue;
        const struct sc_expr *e = by_position(parts->a, n->filter.preds[i], n->children[0]);
        SC_TRY_ALLOC(e ? sc_vec_push(parts->a, &preds, e) : NULL);
    }
    if (part)
        SC_TRY_ALLOC(sc_vec_push(parts->a, &part->readers, preds));
    return NULL;
}

static struct sc_error *find_common(struct sc_arena *a, struct sc_shared_part *part) {
    const struct sc_exprs *first = &part->readers.v[0];
    for (size_t i = 0; i < first->n; i++) {
        bool is_common = true;
        for (size_t r = 1; is_common && r < part->readers.n; r++)
            is_common = sc_opt_contains(&part->readers.v[r], first->v[i]);
        if (is_common)
            SC_TRY_ALLOC(sc_vec_push(a, &part->common, first->v[i]));
    }
    return NULL;
}

/* The predicates of one reader that are not common and refer only to `columns`; NULL: to any. */
static struct sc_error *own_predicates(struct sc_shared_part *part, size_t reader, const struct sc_ids *columns,
                                       struct sc_exprs *ret) {
    const struct sc_exprs *all = &part->readers.v[reader];
    for (size_t i = 0; i < all->n; i++) {
        struct sc_ids refs = {0};
        SC_TRY(sc_opt_refs(&part->opt, all->v[i], &refs, NULL));
        if (!sc_opt_contains(&part->common, all->v[i]) && (!columns || sc_ids_within(&refs, columns)))
            SC_TRY_ALLOC(sc_vec_push(part->opt.a, ret, all->v[i]));
    }
    return NULL;
}

/* Appends the OR of what the readers require of these columns, if each requires something. */
static struct sc_error *add_alternatives(struct sc_shared_part *part, const struct sc_ids *columns,
                                         struct sc_exprs *to) {
    struct sc_arena *a = part->opt.a;
    struct sc_exprs alternatives = {0};
    for (size_t r = 0; r < part->readers.n; r++) {
        struct sc_exprs own = {0};
        SC_TRY(own_predicates(part, r, columns, &own));
        if (!own.n)
            return NULL;
        const struct sc_expr *all = sc_opt_join_bool(a, SC_F_AND, own.v, own.n);
        SC_TRY_ALLOC(all ? sc_vec_push(a, &alternatives, all) : NULL);
    }
    const struct sc_expr *any = sc_opt_join_bool(a, SC_F_OR, alternatives.v, alternatives.n);
    SC_TRY_ALLOC(any ? sc_vec_push(a, to, any) : NULL);
    return NULL;
}

/* The OR over each single column is implied by the whole one, but passes aggregates and windows that stop the whole. */
static struct sc_error *combine_predicates(struct sc_shared_part *part, struct sc_exprs *ret) {
    struct sc_arena *a = part->opt.a;
    struct sc_ids candidates = {0};
    for (size_t i = 0; i < part->common.n; i++)
        SC_TRY_ALLOC(sc_vec_push(a, ret, part->common.v[i]));
    if (part->readers.n > ALTERNATIVES_MAX)
        return NULL;
    for (size_t i = 0; i < part->readers.v[0].n; i++)
        SC_TRY(sc_opt_refs(&part->opt, part->readers.v[0].v[i], &candidates, NULL));
    for (uint32_t c = 0; c < part->plan->n_out; c++) {
        struct sc_ids column = {0};
        if (!sc_ids_has(&candidates, c))
            continue;
        if (!sc_ids_add(a, &column, c))
            return sc_error_no_memory();
        SC_TRY(add_alternatives(part, &column, ret));
    }
    return add_alternatives(part, NULL, ret);
}

static struct sc_error *filter_body(struct sc_shared_part *part) {
    struct sc_exprs preds = {0};
    SC_TRY(find_common(part->opt.a, part));
    SC_TRY(combine_predicates(part, &preds));
    for (size_t i = 0; i < preds.n; i++)
        SC_TRY_ALLOC(preds.v[i] = sc_expr_map(part->opt.a, preds.v[i], to_attribute, part));
    SC_TRY_ALLOC(part->plan = sc_opt_filter(&part->opt, part->plan, preds.v, preds.n));
    return NULL;
}

static struct sc_error *push_predicates(struct sc_parts *parts, struct sc_shared_part *part) {
    if (part->subplan && !part->readers.n) {
        part->plan = NULL;
        return NULL;
    }
    SC_TRY(sc_opt_init(&part->opt, parts->a, parts->env, part->plan));
    if (part->subplan)
        SC_TRY(filter_body(part));
    SC_TRY(sc_opt_run_rules(&part->opt, SC_RULES_REWRITE, &part->plan));
    return parts->all.n > 1 ? note_readers(parts, part->plan) : NULL;
}

/* ---- columns ---- */

static struct sc_error *drop_common(struct sc_opt *o, const struct sc_logical *n, void *parts,
                                    const struct sc_logical **ret) {
    const struct sc_shared_part *part = n->op == SC_L_FILTER ? part_of(parts, n->children[0]) : NULL;
    struct sc_exprs kept = {0};
    *ret = n;
    if (!part)
        return NULL;
    for (uint32_t i = 0; i < n->filter.n_preds; i++) {
        const struct sc_expr *e = by_position(o->a, n->filter.preds[i], n->children[0]);
        SC_TRY_ALLOC(e);
        if (!sc_opt_contains(&part->common, e))
            SC_TRY_ALLOC(sc_vec_push(o->a, &kept, n->filter.preds[i]));
    }
    SC_TRY_ALLOC(*ret = sc_opt_filter(o, n->children[0], kept.v, kept.n));
    return NULL;
}

/* Readers may have gone with the columns that nobody reads, so they are counted again. */
static void note_columns(const struct sc_parts *parts, const struct sc_logical *n) {
    struct sc_shared_part *part = part_of(parts, n);
    for (uint32_t i = 0; part && i < n->n_out; i++)
        part->is_read[n->relation.columns[i]] = true;
    if (part)
        part->n_readers++;
    for (uint32_t i = 0; i < n->n_children; i++)
        note_columns(parts, n->children[i]);
}

static struct sc_error *project_body(struct sc_shared_part *part) {
    struct sc_logical read = {0};
    SC_TRY_ALLOC(read.out = SC_NEW_N(part->opt.a, struct sc_attr, part->plan->n_out));
    for (uint32_t c = 0; c < part->plan->n_out; c++) {
        if (!part->is_read[c])
            continue;
        part->positions[c] = read.n_out;
        read.out[read.n_out++] = part->plan->out[c];
    }
    SC_TRY_ALLOC(part->plan = sc_opt_shape(&part->opt, part->plan, &read));
    return NULL;
}

static struct sc_error *push_columns(struct sc_parts *parts, struct sc_shared_part *part) {
    if (part->subplan && !part->n_readers) {
        part->plan = NULL;
        return NULL;
    }
    if (part->subplan)
        SC_TRY(project_body(part));
    SC_TRY(sc_opt_map_plan(&part->opt, part->plan, drop_common, parts, &part->plan));
    if (!sc_opt_is_excluded(parts->env, "PruneColumns"))
        SC_TRY(sc_opt_apply(&part->opt, sc_opt_prune_columns, &part->plan));
    note_columns(parts, part->plan);
    return NULL;
}

struct sc_error *sc_parts_prepare(struct sc_arena *a, const struct sc_logical *query, const struct sc_compile_env *env,
                                  struct sc_parts *ret) {
    *ret = (struct sc_parts){.a = a, .env = env, .query = query};
    SC_TRY(add_part(&(struct walk){ret, {.replace = find_part}}, NULL, query));
    for (size_t i = ret->all.n; i-- > 0;)
        SC_TRY(push_predicates(ret, ret->all.v[i]));
    for (size_t i = ret->all.n; ret->all.n > 1 && i-- > 0;)
        SC_TRY(push_columns(ret, ret->all.v[i]));
    return NULL;
}

/* ---- finishing ---- */

static struct sc_error *read_rows(struct sc_opt *o, const struct sc_logical *n, void *parts,
                                  const struct sc_logical **ret) {
    const struct sc_shared_part *part = part_of(parts, n);
    *ret = n;
    if (!part)
        return NULL;
    struct sc_logical *scan = SC_NEW(o->a, struct sc_logical);
    SC_TRY_ALLOC(*ret = scan);
    *scan = *n;
    scan->relation.rel = part->rows;
    SC_TRY_ALLOC(scan->relation.columns = SC_NEW_N(o->a, uint32_t, n->n_out));
    for (uint32_t i = 0; i < n->n_out; i++)
        scan->relation.columns[i] = part->positions[n->relation.columns[i]];
    return NULL;
}

struct sc_error *sc_parts_finish(struct sc_parts *parts, struct sc_shared_part *part) {
    SC_TRY(sc_opt_map_plan(&part->opt, part->plan, read_rows, parts, &part->plan));
    SC_TRY(sc_opt_run_rules(&part->opt, SC_RULES_COST, &part->plan));
    return part->subplan ? NULL : sc_opt_name_output(&part->opt, parts->query, &part->plan);
}

struct sc_error *sc_part_estimate(struct sc_shared_part *part, const struct sc_relation **ret) {
    struct sc_opt *o = &part->opt;
    const struct sc_logical *plan = part->plan;
    struct sc_relation *r = SC_NEW(o->a, struct sc_relation);
    struct sc_field *fields = SC_NEW_N(o->a, struct sc_field, plan->n_out);
    uint64_t *distinct = SC_NEW_N(o->a, uint64_t, plan->n_out);
    if (!r || !fields || !distinct)
        return sc_error_no_memory();
    for (uint32_t c = 0; c < part->subplan->leaf.schema.n; c++)
        if (part->is_read[c])
            fields[part->positions[c]] = part->subplan->leaf.schema.fields[c];
    sc_stats_count_distinct(o, plan, distinct);
    *r = (struct sc_relation){
        .name = part->subplan->leaf.name,
        .format = SC_STR(SC_DATASET_FORMAT),
        .schema = {plan->n_out, fields},
        .analyzed_rows = (uint64_t)SC_MIN(sc_stats_rows(o, plan), (double)INT64_MAX),
        .distinct = distinct,
    };
    *ret = r;
    return sc_opt_take_error(o);
}

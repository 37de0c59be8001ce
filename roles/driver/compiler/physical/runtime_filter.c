/* Runtime filters between stages. Within a stage the executor hands a join's keys down to the scans of its probe side.
 * Where such a scan is in an earlier stage, that stage gets a RuntimeFilter operator right above the scan. It reads the
 * keys from the stage that the join's build side reads, so rows without a match are never aggregated or shuffled. */
#include "physical.h"
#include "roles/common/plan/optimizations.h"

#define SCAN_ROWS_MIN 1e5
#define SELECTIVITY_MAX 0.5  /* keys, over the distinct values of the scan's column */
#define KEYS_PER_ROW_MAX 4.0 /* keys that all executors read together, over the rows of the scan */

struct filter {
    struct sc_planner *p;
    uint32_t join_draft;
    uint32_t source, source_col; /* a draft whose column has every key of the build side */
};

static struct sc_plan *new_node(struct sc_planner *p, enum sc_op op, struct sc_schema out, uint32_t n_children) {
    struct sc_plan *n = SC_NEW(p->o.a, struct sc_plan);
    struct sc_plan **children = SC_NEW_N(p->o.a, struct sc_plan *, n_children);
    if (!n || !children)
        return NULL;
    *n =
        (struct sc_plan){.op = (uint8_t)op, .out = out, .n_children = n_children, .children = children, .est_rows = -1};
    return n;
}

static struct sc_plan *new_read(struct sc_planner *p, uint32_t draft, bool whole) {
    struct sc_plan *n = new_node(p, SC_OP_READ, p->drafts.v[draft].stage.root->out, 0);
    if (n) {
        n->read.stage = draft;
        n->read.whole = whole;
    }
    return n;
}

static const struct sc_expr **new_column_list(struct sc_arena *a, const struct sc_plan *of, uint32_t col) {
    const struct sc_field *field = &of->out.fields[col];
    const struct sc_expr **list = SC_NEW(a, const struct sc_expr *);
    if (list)
        *list = sc_expr_column(a, col, field->type, field->nullable, field->name);
    return list && *list ? list : NULL;
}

/* A stage that leaves only the keys of the source, so that executors need not fetch the rest. */
static struct sc_error *draft_keys(const struct filter *f, uint32_t *ret) {
    struct sc_planner *p = f->p;
    struct sc_plan *read = new_read(p, f->source, false);
    SC_TRY_ALLOC(read);
    struct sc_plan *project = new_node(p, SC_OP_PROJECT, (struct sc_schema){1, &read->out.fields[f->source_col]}, 1);
    SC_TRY_ALLOC(project);
    project->children[0] = read;
    SC_TRY_ALLOC(project->project.exprs = new_column_list(p->o.a, read, f->source_col));
    struct sc_draft draft = {.stage = {.root = project, .output = SC_OUT_BROADCAST, .n_partitions = 1}};
    draft.stage.determinate = true;
    *ret = (uint32_t)p->drafts.n;
    SC_TRY_ALLOC(sc_vec_push(p->o.a, &p->drafts, draft));
    return NULL;
}

/* The scan's node becomes the filter, over a copy of it. */
static struct sc_error *insert(const struct filter *f, struct sc_plan *scan, uint32_t col, bool needs_key_stage) {
    struct sc_planner *p = f->p;
    uint32_t keys = f->source;
    if (needs_key_stage)
        SC_TRY(draft_keys(f, &keys));
    struct sc_plan *join = new_node(p, SC_OP_JOIN, scan->out, 2);
    SC_TRY_ALLOC(join);
    SC_TRY_ALLOC(join->children[1] = new_read(p, keys, true));
    join->join.type = SC_JOIN_SEMI;
    join->join.filter_only = true;
    join->join.n_keys = 1;
    join->join.left_keys = new_column_list(p->o.a, scan, col);
    join->join.right_keys = new_column_list(p->o.a, join->children[1], needs_key_stage ? 0 : f->source_col);
    if (!join->join.left_keys || !join->join.right_keys)
        return sc_error_no_memory();
    const struct sc_plan filter = *join;
    *join = *scan;
    *scan = filter;
    scan->children[0] = join;
    return NULL;
}

static bool is_large(const struct sc_planner *p, const struct sc_logical *relation, double rows) {
    double row_bytes = 0;
    for (uint32_t i = 0; i < relation->n_out; i++)
        row_bytes += sc_stats_width(relation->out[i].type);
    int64_t least = p->settings.filter_scan_bytes;
    return least < 0 ? rows >= SCAN_ROWS_MIN : rows * row_bytes >= (double)least;
}

/* Filters that other stages' rows are missing from would make a volatile stage's rows differ from plan to plan. */
static struct sc_error *consider(const struct filter *f, uint32_t draft, struct sc_plan *scan, uint32_t col) {
    struct sc_planner *p = f->p;
    const struct sc_draft *source = &p->drafts.v[f->source];
    struct sc_draft *target = &p->drafts.v[draft];
    const struct sc_logical *relation = sc_physical_relation(p, scan);
    if (draft == f->join_draft || !relation ||
        !sc_choose(p->seed, SC_CHOICE_RUNTIME_FILTER, target->key.node, is_large(p, relation, scan->est_rows)) ||
        !sc_type_eq(scan->out.fields[col].type, source->stage.root->out.fields[f->source_col].type) ||
        sc_physical_is_volatile(target->stage.root))
        return NULL;
    if (!source->has_size && !p->submissions->is_last) {
        target->is_blocked = true;
        return NULL;
    }
    bool needs_key_stage = source->stage.output != SC_OUT_BROADCAST && source->stage.root->out.n > 1;
    const bool pays = source->rows <= sc_stats_attr(sc_stats_of(&p->o, relation), relation->out[col].id)->distinct *
                                          SELECTIVITY_MAX &&
                      source->rows * p->topology.executors <= scan->est_rows * KEYS_PER_ROW_MAX;
    if (source->rows > (double)p->settings.filter_keys_max || !(pays || p->seed) ||
        (needs_key_stage && p->n_key_stages == SC_KEY_STAGES_MAX))
        return NULL;
    p->n_key_stages += needs_key_stage;
    target->is_filtered = true;
    return insert(f, scan, col, needs_key_stage);
}

static bool reads_draft(const struct sc_plan *n) {
    return n->op == SC_OP_READ && n->read.stage < SC_READ_ROUND;
}

static struct sc_error *push_down(const struct filter *f, uint32_t draft, struct sc_plan *n, uint32_t col) {
    while (n && n->op != SC_OP_SCAN && n->op != SC_OP_UNION) {
        if (!reads_draft(n)) {
            n = sc_plan_origin(n, &col);
            continue;
        }
        draft = n->read.stage;
        n = f->p->drafts.v[draft].number ? NULL : f->p->drafts.v[draft].stage.root;
    }
    for (uint32_t i = 0; n && i < n->n_children; i++)
        SC_TRY(push_down(f, draft, n->children[i], col));
    return n && n->op == SC_OP_SCAN ? consider(f, draft, n, col) : NULL;
}

static struct sc_error *push_key(struct sc_planner *p, uint32_t draft, const struct sc_plan *join, uint32_t k) {
    const struct sc_expr *probe_key = join->join.left_keys[k], *build_key = join->join.right_keys[k];
    enum sc_phys phys = sc_phys_of(build_key->type);
    bool is_filterable = (phys >= SC_P_I8 && phys <= SC_P_I128) || phys == SC_P_STR;
    if (probe_key->kind != SC_X_COLUMN || build_key->kind != SC_X_COLUMN || !is_filterable ||
        (join->join.null_safe && join->join.null_safe[k]))
        return NULL;
    struct filter f = {.p = p, .join_draft = draft, .source_col = build_key->col};
    const struct sc_plan *source = join->children[1];
    while (source && !reads_draft(source))
        source = sc_plan_origin(source, &f.source_col);
    if (!source)
        return NULL;
    f.source = source->read.stage;
    return push_down(&f, draft, join->children[0], probe_key->col);
}

static struct sc_error *visit(struct sc_planner *p, uint32_t draft, const struct sc_plan *n) {
    if (n->op == SC_OP_RECURSE || (n->op == SC_OP_JOIN && n->join.filter_only))
        return NULL;
    if (reads_draft(n))
        return p->drafts.v[n->read.stage].number ? NULL
                                                 : visit(p, n->read.stage, p->drafts.v[n->read.stage].stage.root);
    for (uint32_t k = 0; n->op == SC_OP_JOIN && sc_join_drops_unmatched(n->join.type) && k < n->join.n_keys; k++)
        SC_TRY(push_key(p, draft, n, k));
    for (uint32_t i = 0; i < n->n_children; i++)
        SC_TRY(visit(p, draft, n->children[i]));
    return NULL;
}

struct sc_error *sc_physical_add_runtime_filters(struct sc_planner *p, uint32_t result) {
    p->n_key_stages = p->submissions->n_key_stages;
    return p->settings.filter_keys_max && sc_optimizes(p->excluded, SC_OPTIMIZE_RUNTIME_FILTERS)
               ? visit(p, result, p->drafts.v[result].stage.root)
               : NULL;
}

#include "recursion.h"

#include "private.h"
#include "roles/driver/compiler/choices.h"
#include "roles/driver/compiler/excluded.h"
#include "roles/driver/compiler/optimizer/properties/properties.h"

#define LARGE_TASKS 16 /* a large input is worth so many tasks of the least size */
#define JOBS_MAX 128u  /* of one recursion: it bounds the union, and the plans that the statement keeps */

struct walk {
    struct sc_run *x;
    struct sc_opt o;
    struct sc_topology topology;
    double large_bytes;
    uint64_t seed, n_choices; /* compiler/choices.h */
};

struct recursion {
    struct walk *w;
    const struct sc_logical *node;
    bool has_large_table;                    /* in the step */
    SC_VEC(const struct sc_logical *) scans; /* of the iterations so far */
    uint64_t rows;                           /* in those */
};

/* ---- which recursions ---- */

static bool has_recursion(const struct sc_logical *n) {
    bool has = n->op == SC_L_RECURSE;
    for (uint32_t i = 0; i < n->n_children && !has; i++)
        has = has_recursion(n->children[i]);
    return has;
}

/* The operator gives each iteration other seeds, which a job would not. */
static bool can_be_job(const struct sc_logical *step) {
    bool can = step->op != SC_L_RECURSE && step->op != SC_L_PIN && sc_logical_is_deterministic(step);
    for (uint32_t i = 0; i < step->n_children && can; i++)
        can = can_be_job(step->children[i]);
    return can;
}

static struct sc_error *is_large(struct walk *w, const struct sc_logical *n, bool *ret) {
    double bytes = sc_stats_bytes(&w->o, n);
    *ret = sc_choose(w->seed, SC_CHOICE_RECURSION_JOBS, w->n_choices++, bytes >= w->large_bytes);
    return NULL;
}

/* On one executor the operator's scans have all cores already. */
static struct sc_error *reads_large_table(struct walk *w, const struct sc_logical *n, bool *ret) {
    *ret = false;
    if (w->topology.executors > 1 && !n->n_children && n->op != SC_L_ROUND)
        return is_large(w, n, ret);
    for (uint32_t i = 0; i < n->n_children && !*ret; i++)
        SC_TRY(reads_large_table(w, n->children[i], ret));
    return NULL;
}

/* ---- plans ---- */

static struct sc_error *scan_of(struct walk *w, const struct sc_relation *rows, struct sc_attr *out,
                                const struct sc_logical **ret) {
    struct sc_logical *scan = SC_NEW(w->o.a, struct sc_logical);
    uint32_t *columns = SC_NEW_N(w->o.a, uint32_t, rows->schema.n);
    if (!scan || !columns)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < rows->schema.n; i++)
        columns[i] = i;
    *scan = (struct sc_logical){SC_L_RELATION, rows->schema.n, out, .relation = {rows, columns}};
    *ret = scan;
    return NULL;
}

/* The part n of the step, over `rows` as the previous iteration. */
static struct sc_error *bind_step(struct walk *w, const struct sc_logical *n, const struct sc_relation *rows,
                                  const struct sc_logical **ret) {
    *ret = n;
    if (!n->n_children)
        return n->op == SC_L_ROUND ? scan_of(w, rows, n->out, ret) : NULL;
    const struct sc_logical **children = SC_NEW_N(w->o.a, const struct sc_logical *, n->n_children);
    SC_TRY_ALLOC(children);
    for (uint32_t i = 0; i < n->n_children; i++)
        SC_TRY(bind_step(w, n->children[i], rows, &children[i]));
    SC_TRY_ALLOC(*ret = sc_opt_with_children(&w->o, n, children));
    return NULL;
}

static struct sc_error *copy_with_children(struct walk *w, const struct sc_logical *n,
                                           const struct sc_logical *const *children, size_t count,
                                           struct sc_logical **ret) {
    SC_TRY_ALLOC(*ret = SC_NEW(w->o.a, struct sc_logical));
    **ret = *n;
    (*ret)->n_children = (uint32_t)count;
    SC_TRY_ALLOC((*ret)->children = SC_NEW_N(w->o.a, const struct sc_logical *, count));
    for (size_t i = 0; i < count; i++)
        (*ret)->children[i] = children[i];
    return NULL;
}

/* ---- iterations ---- */

static struct sc_error *too_many_rows(const struct recursion *r) {
    return SC_ERR(RECURSION_ROWS, {"rowLimit", SC_F("%" PRId64, r->node->recurse.rows)});
}

static struct sc_error *too_many_levels(const struct recursion *r) {
    return SC_ERR(RECURSION_LEVELS, {"levelLimit", SC_F("%" PRId64, r->node->recurse.levels)});
}

static uint64_t rows_of(const struct sc_logical *scan) {
    return scan->relation.rel->files->rows;
}

/* Runs a plan that has the recursion's columns, and returns a scan of its rows with new attributes. */
static struct sc_error *compute(struct recursion *r, const struct sc_logical *plan, const struct sc_logical **ret) {
    struct walk *w = r->w;
    const struct sc_schema schema = {r->node->n_out, SC_NEW_N(w->o.a, struct sc_field, r->node->n_out)};
    struct sc_attr *out = SC_NEW_N(w->o.a, struct sc_attr, schema.n);
    const char *name = sc_arena_printf(w->o.a, "iteration %zu", r->scans.n);
    const struct sc_relation *rows;
    struct sc_dataset *d;
    if (!schema.fields || !out || !name)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < schema.n; i++) {
        out[i] = r->node->out[i];
        out[i].id = w->o.next_id++;
        schema.fields[i] = (struct sc_field){out[i].name, out[i].type, true};
    }
    SC_TRY(sc_dataset_new(w->x->s->env.runner->cache, sc_str_c(name), &schema, &d));
    d->lineage = SC_LINEAGE_SUBPLAN;
    struct sc_error *e = sc_dataset_read(w->x, d, plan, SC_READ_FILL, &rows);
    sc_shared_unref(d);
    return e ? e : scan_of(w, rows, out, ret);
}

/* Has the operator run all iterations from `last` on, within what is left of the limits. */
static struct sc_error *compute_rest(struct recursion *r, const struct sc_logical *last,
                                     const struct sc_logical **ret) {
    const struct sc_logical *children[] = {last, r->node->children[1]};
    struct sc_logical *rest;
    SC_TRY(copy_with_children(r->w, r->node, children, SC_COUNTOF(children), &rest));
    rest->recurse.levels -= rest->recurse.levels < 0 ? 0 : (int64_t)r->scans.n;
    rest->recurse.rows -= rest->recurse.rows < 0 ? 0 : (int64_t)r->rows;
    struct sc_error *e = compute(r, rest, ret);
    if (!e || (e->cls != SC_E_RECURSION_ROWS && e->cls != SC_E_RECURSION_LEVELS))
        return e;
    const bool is_of_rows = e->cls == SC_E_RECURSION_ROWS;
    sc_error_free(e); /* it names the remainder, and not the limit that was set */
    return is_of_rows ? too_many_rows(r) : too_many_levels(r);
}

/* Adds the iteration *last, which has rows, and replaces it by the next one; by NULL if all are added. */
static struct sc_error *iterate(struct recursion *r, const struct sc_logical **last) {
    const struct sc_logical *scan = *last, *step;
    const int64_t max_rows = r->node->recurse.rows, max_levels = r->node->recurse.levels;
    bool deserves_job = r->has_large_table;
    if (max_rows >= 0 && r->rows + rows_of(scan) > (uint64_t)max_rows)
        return too_many_rows(r);
    if (max_levels >= 0 && r->scans.n >= (uint64_t)max_levels)
        return too_many_levels(r);
    if (!deserves_job)
        SC_TRY(is_large(r->w, scan, &deserves_job));
    *last = NULL;
    if (deserves_job && r->scans.n < JOBS_MAX) {
        SC_TRY(bind_step(r->w, r->node->children[1], scan->relation.rel, &step));
        SC_TRY(sc_vec_push(r->w->o.a, &r->scans, scan) ? compute(r, step, last) : sc_error_no_memory());
    } else {
        SC_TRY(compute_rest(r, scan, &scan));
        SC_TRY_ALLOC(sc_vec_push(r->w->o.a, &r->scans, scan));
    }
    r->rows += rows_of(scan);
    return NULL;
}

static struct sc_error *run_if_large(struct walk *w, const struct sc_logical **plan) {
    struct recursion r = {w, *plan};
    const struct sc_logical *anchor = r.node->children[0], *last = anchor;
    struct sc_logical *all;
    bool has_large_source, has_large_anchor;
    SC_TRY(reads_large_table(w, r.node->children[1], &r.has_large_table));
    SC_TRY(reads_large_table(w, anchor, &has_large_source));
    SC_TRY(is_large(w, anchor, &has_large_anchor));
    if (!r.has_large_table && !has_large_source && !has_large_anchor)
        return NULL;
    SC_TRY(compute(&r, anchor, &last));
    if (!rows_of(last))
        return scan_of(w, last->relation.rel, r.node->out, plan);
    while (last && rows_of(last))
        SC_TRY(iterate(&r, &last));
    if (r.scans.n == 1)
        return scan_of(w, r.scans.v[0]->relation.rel, r.node->out, plan);
    SC_TRY(copy_with_children(w, &(struct sc_logical){SC_L_UNION, r.node->n_out, r.node->out}, r.scans.v, r.scans.n,
                              &all));
    *plan = all;
    return NULL;
}

/* ---- the walk ---- */

enum context {
    PINNED = 1,  /* its rows are one partition, in the operator's order */
    LIMITED = 2, /* a limit may end a recursion that would not end by itself */
};

static unsigned context_below(const struct sc_logical *n, unsigned context) {
    const bool reads_all = n->op == SC_L_AGGREGATE || (n->op == SC_L_SORT && !n->sort.local);
    const bool is_limited = (n->op == SC_L_LIMIT && n->limit.limit != UINT64_MAX) || (context & LIMITED && !reads_all);
    return (sc_logical_pins_input(n, context & PINNED) ? PINNED : 0) | (is_limited ? LIMITED : 0);
}

static struct sc_error *visit(struct walk *w, unsigned context, const struct sc_logical **plan) {
    const struct sc_logical *n = *plan;
    struct sc_logical *copy = NULL;
    for (uint32_t i = 0; i < (n->op == SC_L_RECURSE ? 1 : n->n_children); i++) { /* a step cannot run alone */
        const struct sc_logical *child = n->children[i];
        SC_TRY(visit(w, context_below(n, context), &child));
        if (child != n->children[i] && !copy)
            SC_TRY(copy_with_children(w, n, n->children, n->n_children, &copy));
        if (copy)
            copy->children[i] = child;
    }
    *plan = n = copy ? copy : n;
    return n->op == SC_L_RECURSE && !context && can_be_job(n->children[1]) ? run_if_large(w, plan) : NULL;
}

struct sc_error *sc_run_recursions(struct sc_run *x, enum sc_read_mode mode, const struct sc_logical **plan) {
    struct sc_runner *runner = x->s->env.runner;
    struct walk w = {x};
    if (mode != SC_READ_FILL || !runner->cache || !has_recursion(*plan) ||
        sc_excludes(x->env.conf, SC_OPTIMIZE_SPREAD_RECURSION))
        return NULL;
    SC_TRY(runner->topology(runner, &x->s->conf, x->r->cancel, &w.topology));
    if (w.topology.executors <= 1 && w.topology.slots_each <= 1)
        return NULL;
    w.large_bytes = LARGE_TASKS * (double)sc_conf_int(x->env.conf, SC_K_MIN_PARTITION_BYTES);
    w.seed = sc_choices_seed(x->env.conf, *plan);
    SC_TRY(sc_opt_init(&w.o, x->a, &x->env, *plan));
    return visit(&w, 0, plan);
}

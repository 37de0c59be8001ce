/* Project computes columns; Expand does so several times for each row, once for each set of expressions. Columns that nobody reads are
 * left out. */
#include "roles/executor/operators/operator.h"

struct project {
    struct sc_node node;
    uint32_t n_sets, n;           /* expressions of a set that are computed */
    struct sc_program **programs; /* by set */
    uint32_t *columns;            /* where each goes */
};

struct project_state {
    const struct project *op;
    struct sc_run **runs;
    uint32_t set; /* the next one */
    struct sc_batch out;
    struct sc_vec *computed;
    struct sc_vec cols[]; /* of the output, then the computed ones */
};

static struct sc_error *open(struct sc_node *node, struct sc_worker *w, void **ret) {
    const struct project *op = (const struct project *)node;
    uint32_t n = node->plan->out.n;
    struct project_state *s = calloc(1, sizeof *s + ((size_t)n + op->n) * sizeof s->cols[0]);
    SC_TRY_ALLOC(s);
    *ret = s;
    s->op = op;
    s->out = (struct sc_batch){.n_cols = n, .cols = s->cols};
    s->computed = s->cols + n;
    for (uint32_t c = 0; c < n; c++)
        s->cols[c] = (struct sc_vec){.type = node->plan->out.fields[c].type, .phys = SC_P_NONE, .form = SC_CONST};
    SC_TRY_ALLOC(s->runs = calloc(op->n_sets, sizeof *s->runs));
    for (uint32_t i = 0; i < op->n_sets; i++) {
        SC_TRY(sc_run_new(op->programs[i], &s->runs[i]));
        sc_run_follow(s->runs[i], &w->partition);
    }
    return NULL;
}

static struct sc_error *push(void *state, struct sc_batch *in, struct sc_batch **out, enum sc_flow *flow) {
    struct project_state *s = state;
    if (*flow != SC_HAVE_MORE) s->set = 0;
    SC_TRY(sc_run_eval(s->runs[s->set], in, s->computed));
    for (uint32_t i = 0; i < s->op->n; i++) s->cols[s->op->columns[i]] = s->computed[i];
    s->out.rows = in->rows;
    s->out.sel = in->sel;
    s->out.n_sel = in->n_sel;
    *out = &s->out;
    *flow = ++s->set < s->op->n_sets ? SC_HAVE_MORE : SC_NEED_INPUT;
    return NULL;
}

static void close(void *state) {
    struct project_state *s = state;
    for (uint32_t i = 0; s->runs && i < s->op->n_sets; i++) sc_run_free(s->runs[i]);
    free(s->runs);
    free(s);
}

static const struct sc_transform_fns transform = {open, push, close};

/* exprs: n_sets times one for each column of the output. */
static struct sc_error *project_new(struct sc_exec *x, const struct sc_plan *p, const struct sc_expr *const *exprs, uint32_t n_sets, const bool *used,
                                    bool *child_used, struct sc_node **ret) {
    struct project *op = SC_NEW(&x->arena, struct project);
    SC_TRY_ALLOC(op);
    *ret = &op->node;
    op->node.transform = &transform;
    op->n_sets = n_sets;
    SC_TRY_ALLOC(op->programs = SC_NEW_N(&x->arena, struct sc_program *, n_sets));
    SC_TRY_ALLOC(op->columns = SC_NEW_N(&x->arena, uint32_t, p->out.n));
    for (uint32_t c = 0; c < p->out.n; c++)
        if (used[c]) op->columns[op->n++] = c;
    for (uint32_t s = 0; s < n_sets; s++) {
        const struct sc_expr **set = SC_NEW_N(&x->arena, const struct sc_expr *, op->n);
        SC_TRY_ALLOC(set);
        for (uint32_t i = 0; i < op->n; i++) {
            set[i] = exprs[(size_t)s * p->out.n + op->columns[i]];
            sc_use_columns(set[i], child_used);
        }
        SC_TRY(sc_program_compile(&x->arena, set, op->n, &x->env, &op->programs[s]));
    }
    return NULL;
}

struct sc_error *sc_project_new(struct sc_exec *x, const struct sc_plan *p, const bool *used, bool *const *child_used, struct sc_node **ret) {
    return project_new(x, p, p->project.exprs, 1, used, child_used[0], ret);
}

struct sc_error *sc_expand_new(struct sc_exec *x, const struct sc_plan *p, const bool *used, bool *const *child_used, struct sc_node **ret) {
    return project_new(x, p, p->expand.exprs, p->expand.n_sets, used, child_used[0], ret);
}

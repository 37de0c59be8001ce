/* The cost of a plan: the rows that each operator handles, times what it spends on one. The weights come from profiles
 * of one process.
 *
 * A join passes its keys to the scan of its probe side as a runtime filter. That matters here, because a reader cannot
 * filter a subplan that it shares. */
#include <math.h>

#include "reuse.h"
#include "roles/common/plan/dataset.h"
#include "roles/common/serde/forms.h"

#define COLUMNAR_VALUE 5.0 /* decompressing and decoding */
#define TEXT_ROW 300.0
#define STORED_BYTE 0.2
#define STORE_BYTE 1.5
#define SPILL_BYTE 4.0
#define IN_MEMORY_BYTES 256e6 /* a larger dataset is expected to spill */
#define EXPRESSION 1.0
#define PYTHON_ROW 1000.0
#define BUILD_ROW 20.0
#define PROBE_ROW 4.0
#define COPY_BYTE 0.15
#define GROUP_ROW 8.0
#define GROUP_BYTE 0.6
#define NEW_GROUP 40.0
#define SORT_ROW 100.0

struct runtime_filter {
    const struct runtime_filter *next;
    uint32_t id;
    double selectivity;
};

struct context {
    const struct runtime_filter *filters;
    double wanted; /* the fraction of its rows after which a limit stops the operator */
};

struct volume {
    double rows, row_bytes;
};

static struct sc_error *cost(struct sc_opt *o, const struct sc_logical *n, struct context c, double *total);

static bool has_column(const struct sc_logical *n, uint32_t id) {
    for (uint32_t i = 0; i < n->n_out; i++)
        if (n->out[i].id == id)
            return true;
    return false;
}

static struct sc_error *volume(struct sc_opt *o, const struct sc_logical *n, struct context c, struct volume *ret) {
    SC_TRY(sc_stats_rows(o, n, &ret->rows));
    SC_TRY(sc_stats_bytes(o, n, &ret->row_bytes));
    ret->row_bytes /= ret->rows;
    ret->rows *= c.wanted;
    for (const struct runtime_filter *f = c.filters; f; f = f->next)
        if (has_column(n, f->id))
            ret->rows *= f->selectivity;
    return NULL;
}

static struct sc_error *add_filter(struct sc_opt *o, const struct sc_expr *key, double selectivity, struct context *c) {
    if (key->kind != SC_X_COLUMN || selectivity >= 1)
        return NULL;
    struct runtime_filter *f = SC_NEW(o->a, struct runtime_filter);
    SC_TRY_ALLOC(f);
    *f = (struct runtime_filter){c->filters, key->col, selectivity};
    c->filters = f;
    return NULL;
}

/* The filters that reach the input of n. */
static struct sc_error *pass_filters(struct sc_opt *o, const struct sc_logical *n, struct context *c) {
    const struct runtime_filter *above = c->filters;
    if (n->op == SC_L_FILTER || n->op == SC_L_SORT || n->op == SC_L_GENERATE || n->op == SC_L_HINT ||
        n->op == SC_L_POSITION)
        return NULL;
    uint32_t n_copied = n->op == SC_L_PROJECT ? n->n_out : n->op == SC_L_AGGREGATE ? n->exprs.n_groups : 0;
    c->filters = NULL;
    for (const struct runtime_filter *f = above; f; f = f->next)
        for (uint32_t i = 0; i < n_copied; i++)
            if (n->out[i].id == f->id)
                SC_TRY(add_filter(o, n->exprs.exprs[i], f->selectivity, c));
    return NULL;
}

static struct sc_error *filter_probe_side(struct sc_opt *o, const struct sc_logical *n, int probe, double probe_rows,
                                          double build_rows, struct context *c) {
    struct sc_ids sides[2] = {{0}, {0}};
    struct sc_exprs conjuncts = {0};
    struct sc_equi key = {0};
    bool drops = n->join.type == SC_JOIN_INNER || n->join.type == SC_JOIN_SEMI;
    if (!drops || !n->join.condition)
        return NULL;
    if (!sc_ids_add_out(o->a, &sides[0], n->children[0]) || !sc_ids_add_out(o->a, &sides[1], n->children[1]) ||
        !sc_opt_split(o->a, n->join.condition, &conjuncts))
        return sc_error_no_memory();
    for (size_t i = 0; i < conjuncts.n && !key.left; i++)
        SC_TRY(sc_opt_equi(o, conjuncts.v[i], &sides[probe], &sides[1 - probe], &key));
    if (!key.left)
        return NULL;
    double each = sc_stats_equal_share(o, &key.left, &key.right, 1, probe_rows, build_rows);
    return add_filter(o, key.left, each * build_rows, c);
}

static struct sc_error *join_cost(struct sc_opt *o, const struct sc_logical *n, struct context c, double *total) {
    struct context probing = c;
    struct context building = {c.filters, 1};
    struct volume out, probed, built;
    double rows[2];
    SC_TRY(sc_stats_rows(o, n->children[0], &rows[0]));
    SC_TRY(sc_stats_rows(o, n->children[1], &rows[1]));
    int probe = rows[0] < rows[1];
    SC_TRY(volume(o, n->children[1 - probe], building, &built));
    SC_TRY(filter_probe_side(o, n, probe, rows[probe], built.rows, &probing));
    SC_TRY(volume(o, n, c, &out));
    SC_TRY(volume(o, n->children[probe], probing, &probed));
    *total += built.rows * (BUILD_ROW + built.row_bytes * COPY_BYTE) + probed.rows * PROBE_ROW;
    *total += out.rows * out.row_bytes * COPY_BYTE;
    SC_TRY(cost(o, n->children[probe], probing, total));
    return cost(o, n->children[1 - probe], building, total);
}

bool sc_cost_is_cheap_scan(const struct sc_relation *r) {
    return sc_format_has(r->format, SC_FORMAT_COLUMNAR) || sc_str_eqc(r->format, SC_DATASET_FORMAT) ||
           sc_str_eqc(r->format, SC_SUBPLAN_FORMAT);
}

static bool has_cheap_leaves(const struct sc_logical *n) {
    const struct sc_relation *r = n->op == SC_L_RELATION ? n->relation.rel : NULL;
    if (r)
        return sc_cost_is_cheap_scan(r) && !sc_option_is_on(r->options, r->n_options, "ignoreCorruptFiles") &&
               !sc_option_is_on(r->options, r->n_options, "ignoreMissingFiles");
    bool is_cheap = n->op != SC_L_PYTHON_MAP && n->op != SC_L_NATIVE && !sc_logical_any_expr(n, sc_opt_calls_python);
    for (uint32_t i = 0; is_cheap && i < n->n_children; i++)
        is_cheap = has_cheap_leaves(n->children[i]);
    return is_cheap;
}

bool sc_cost_can_read_twice(const struct sc_logical *plan) {
    return has_cheap_leaves(plan) && sc_logical_can_run_again(plan) && sc_opt_is_repeatable(plan);
}

/* Runtime filters save less than they drop, since a page is decompressed if any of its rows passes. */
static struct sc_error *scan_cost(struct sc_opt *o, const struct sc_logical *n, struct context c, double *total) {
    const struct sc_relation *r = n->relation.rel;
    struct volume all, passing;
    SC_TRY(volume(o, n, (struct context){NULL, c.wanted}, &all));
    SC_TRY(volume(o, n, c, &passing));
    if (sc_str_eqc(r->format, SC_DATASET_FORMAT))
        *total += all.rows * all.row_bytes * STORED_BYTE;
    else if (sc_cost_is_cheap_scan(r))
        *total += sqrt(all.rows * passing.rows) * n->n_out * COLUMNAR_VALUE;
    else
        *total += all.rows * (TEXT_ROW + n->n_out * COLUMNAR_VALUE);
    return NULL;
}

static bool add_call(const struct sc_expr *e, void *total) {
    *(double *)total += e->kind == SC_X_CALL && e->fn == SC_F_PYTHON ? PYTHON_ROW : e->n_args ? EXPRESSION : 0;
    return true;
}

static struct sc_error *add_calls(struct sc_opt *o, const struct sc_expr *e, void *total, const struct sc_expr **ret) {
    (void)o;
    *ret = e;
    sc_expr_walk(e, add_call, total);
    return NULL;
}

/* Without that of its expressions and its input. */
static double operator_cost(const struct sc_logical *n, struct volume in, struct volume out) {
    switch (n->op) {
    case SC_L_FILTER:
    case SC_L_PROJECT:
    case SC_L_LIMIT:
    case SC_L_UNION:
    case SC_L_HINT:
    case SC_L_PIN:
    case SC_L_POSITION:
        return 0;
    case SC_L_AGGREGATE:
        if (!n->exprs.n_groups)
            return 0;
        return in.rows * (GROUP_ROW + out.row_bytes * GROUP_BYTE) + out.rows * (NEW_GROUP + out.row_bytes * STORE_BYTE);
    case SC_L_SORT:
    case SC_L_WINDOW:
    case SC_L_REPARTITION:
    case SC_L_RECURSE:
        return out.rows * (SORT_ROW + out.row_bytes * GROUP_BYTE);
    case SC_L_SCRIPT:
    case SC_L_NATIVE:
    case SC_L_PYTHON_MAP:
        return in.rows * PYTHON_ROW;
    default:
        return out.rows * out.row_bytes * COPY_BYTE;
    }
}

static struct sc_error *cost(struct sc_opt *o, const struct sc_logical *n, struct context c, double *total) {
    struct volume in = {0};
    struct volume out;
    const struct sc_logical *same;
    double per_row = 0;
    if (n->op == SC_L_JOIN)
        return join_cost(o, n, c, total);
    if (n->op == SC_L_AGGREGATE || n->op == SC_L_SORT || n->op == SC_L_WINDOW)
        c.wanted = 1;
    if (n->op == SC_L_RELATION)
        return scan_cost(o, n, c, total);
    SC_TRY(volume(o, n, c, &out));
    SC_TRY(pass_filters(o, n, &c));
    if (n->n_children)
        SC_TRY(volume(o, n->children[0], c, &in));
    if (n->op == SC_L_LIMIT)
        c.wanted *= SC_MIN(((double)n->limit.limit + (double)n->limit.offset) / in.rows, 1);
    SC_TRY(sc_opt_map_exprs(o, n, add_calls, &per_row, &same));
    *total += in.rows * per_row;
    *total += operator_cost(n, in, out);
    for (uint32_t i = 0; i < n->n_children; i++)
        SC_TRY(cost(o, n->children[i], c, total));
    return NULL;
}

struct sc_error *sc_cost_of_plan(struct sc_opt *o, const struct sc_logical *plan, double *ret) {
    *ret = 0;
    return cost(o, plan, (struct context){.wanted = 1}, ret);
}

struct sc_error *sc_cost_of_storing(struct sc_opt *o, const struct sc_logical *plan, double *ret) {
    double bytes;
    SC_TRY(sc_stats_bytes(o, plan, &bytes));
    *ret = SC_COST_JOB + bytes * STORE_BYTE + SC_MAX(bytes - IN_MEMORY_BYTES, 0) * SPILL_BYTE;
    return NULL;
}

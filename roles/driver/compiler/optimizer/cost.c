/* The rows that each operator handles, times what it spends on one. The weights come from profiles of one process.
 *
 * A join passes its keys to the scan of its probe side as a runtime filter, and a limit stops the operators below it.
 * So the cost of a node depends on what is above it, and the walk goes from the top down. */
#include "cost.h"

#include <math.h>

#include "roles/common/expr/eval/lookup.h"
#include "roles/common/plan/dataset.h"
#include "roles/driver/compiler/choices.h"

#define SCAN_START 5e5     /* opening files, and their dictionaries */
#define CALL_START 2e4     /* planning and compiling an aggregate function */
#define COLUMNAR_VALUE 2.0 /* decoding */
#define COLUMNAR_BYTE 0.75 /* decompressing */
#define SKIPPED_ROWS 2e4   /* that a reader can skip only together */
#define TEXT_ROW 300.0
#define STORED_BYTE 0.2
#define STORE_BYTE 0.6
#define SHARED_MARKUP 1.25 /* readers that have few rows in common gain too little for the risk */
#define SPILL_BYTE 4.0
#define IN_MEMORY_BYTES 256e6 /* a larger dataset or hash table is expected to spill */
#define STATE_BYTES 3.0       /* that a group takes for each of its result's, in the tables of all threads */
#define EXPRESSION 1.0
#define PYTHON_ROW 1000.0
#define BUILD_ROW 12.0
#define BUILD_BYTE 0.25
#define PROBE_ROW 4.0
#define JOINED_ROW 4.0
#define JOINED_BYTE (1.0 / 128) /* so that among equal orders, wide rows are joined last */
#define TESTED_PAIR 8.0
#define COPY_BYTE 0.15
#define KEY 2.0
#define STRING_KEY 8.0
#define COMPOUND_KEY 8.0 /* hashing several keys, where one may index an array */
#define LOOKUP 12.0
#define CELL 16.0 /* finding the call that a row belongs to, and its state */
#define CACHE_MISS 6.0
#define CACHED_GROUPS 5e4
#define NEW_GROUP 15.0
#define GROUP_BYTE 0.5
#define SHUFFLE_ROW 20.0
#define SHUFFLE_BYTE 2.5
#define SORT_ROW 60.0
#define SORT_BYTE 0.6
#define GAIN_MIN 1e5
#define GAIN_SHARE_MIN 0.01

struct runtime_filter {
    const struct runtime_filter *next;
    uint32_t id;
    double selectivity;
    bool is_scattered; /* its values are those of a top-N, which may lie anywhere in the table */
};

struct context {
    struct sc_ids *used;
    const struct runtime_filter *filters;
    double wanted; /* the fraction of its rows after which a limit stops the operator */
};

static double cost(struct sc_opt *o, const struct sc_logical *n, struct context c);

void sc_cost_use_inputs(struct sc_opt *o, const struct sc_logical *n, struct sc_ids *used) {
    if (n->op != SC_L_PROJECT && n->op != SC_L_EXPAND && n->op != SC_L_UNION) {
        sc_opt_note(o, sc_opt_node_refs(o, n, used));
        return;
    }
    for (uint32_t i = 0; i < n->n_out; i++) {
        if (!sc_ids_has(used, n->out[i].id))
            continue;
        if (n->op == SC_L_PROJECT)
            sc_ids_insert_refs(o, used, n->exprs.exprs[i]);
        for (uint32_t k = 0; n->op == SC_L_EXPAND && k < n->expand.n_sets; k++)
            sc_ids_insert_refs(o, used, n->expand.exprs[(size_t)k * n->n_out + i]);
        for (uint32_t c = 0; n->op == SC_L_UNION && c < n->n_children; c++)
            sc_ids_insert(o, used, n->children[c]->out[i].id);
    }
}

static struct sc_volume volume(struct sc_opt *o, const struct sc_logical *n, struct context c) {
    struct sc_volume v = {sc_stats_rows(o, n) * c.wanted};
    for (uint32_t i = 0; i < n->n_out; i++)
        v.row_bytes += sc_ids_has(c.used, n->out[i].id) ? sc_stats_width(n->out[i].type) : 0;
    for (const struct runtime_filter *f = c.filters; f; f = f->next)
        v.rows *= sc_logical_position(n, f->id) < n->n_out ? f->selectivity : 1;
    return v;
}

static bool add_call(const struct sc_expr *e, void *total) {
    *(double *)total += sc_expr_is_call(e, SC_F_PYTHON) ? PYTHON_ROW : e->n_args ? EXPRESSION : 0;
    return true;
}

static struct sc_error *add_calls(const struct sc_expr *e, void *total, const struct sc_expr **ret) {
    sc_expr_walk(*ret = e, add_call, total);
    return NULL;
}

static double expr_cost(const struct sc_expr *e) {
    double total = 0;
    sc_expr_walk(e, add_call, &total);
    return total;
}

/* ---- runtime filters ---- */

static void add_filter(struct sc_opt *o, const struct sc_expr *key, struct runtime_filter like, struct context *c) {
    const bool filters = key->kind == SC_X_COLUMN && like.selectivity < 1;
    struct runtime_filter *f = filters ? SC_MAKE_N(o, struct runtime_filter, 1) : NULL;
    if (f) {
        *f = (struct runtime_filter){c->filters, key->col, like.selectivity, like.is_scattered};
        c->filters = f;
    }
}

/* Leaves the filters that reach the input of n. */
static void pass_filters(struct sc_opt *o, const struct sc_logical *n, struct context *c) {
    const struct runtime_filter *above = c->filters;
    if (n->op == SC_L_FILTER || n->op == SC_L_SORT || sc_logical_is(n, SC_L_ROW_BY_ROW))
        return;
    const uint32_t n_copied = n->op == SC_L_PROJECT ? n->n_out : n->op == SC_L_AGGREGATE ? n->exprs.n_groups : 0;
    c->filters = NULL;
    for (const struct runtime_filter *f = above; f; f = f->next)
        if (sc_logical_position(n, f->id) < n_copied)
            add_filter(o, n->exprs.exprs[sc_logical_position(n, f->id)], *f, c);
}

/* ---- operators ---- */

/* `share` of its rows pass the filter above it. Filters save less than they drop, since a page is decompressed if any
 * of its rows passes. */
static double scan_cost(struct sc_opt *o, const struct sc_logical *n, struct context c, double share) {
    const struct sc_volume all = volume(o, n, (struct context){c.used, NULL, c.wanted});
    const double passing = volume(o, n, c).rows * share;
    double row = 0, read = sqrt(all.rows * passing);
    if (sc_str_eqc(n->relation.rel->format, SC_DATASET_FORMAT))
        return all.rows * all.row_bytes * STORED_BYTE;
    for (uint32_t i = 0; i < n->n_out; i++)
        if (sc_ids_has(c.used, n->out[i].id))
            row += COLUMNAR_VALUE + COLUMNAR_BYTE * sc_stats_attr(sc_stats_of(o, n), n->out[i].id)->stored_bytes;
    if (c.filters && c.filters->is_scattered)
        read = fmin(all.rows, passing * SKIPPED_ROWS);
    return SCAN_START + (sc_opt_is_cheap_scan(n->relation.rel) ? read * row : all.rows * (TEXT_ROW + row));
}

double sc_cost_of_building(struct sc_volume built) {
    return built.rows * (BUILD_ROW + BUILD_BYTE * built.row_bytes);
}

double sc_cost_of_join(struct sc_volume left, struct sc_volume right, struct sc_volume out) {
    return fmin(sc_cost_of_building(left) + PROBE_ROW * right.rows,
                sc_cost_of_building(right) + PROBE_ROW * left.rows) +
           out.rows * (JOINED_ROW + JOINED_BYTE * out.row_bytes);
}

/* The share of all pairs that have equal keys. Where nothing has counted the keys, each of a few may have many rows,
 * and the plan that makes all their pairs must not look safe. */
static double paired_share(struct sc_opt *o, const struct sc_logical *n, const struct sc_join_keys *j,
                           const struct sc_plan_stats *both, const double rows[2]) {
    const double share = sc_key_selectivity(both, j->keys, rows);
    bool is_uncertain = false;
    for (int side = 0; side < 2; side++)
        for (size_t i = 0; i < j->keys[side].n; i++)
            is_uncertain |=
                j->keys[side].v[i]->kind == SC_X_COLUMN && sc_stats_attr(both, j->keys[side].v[i]->col)->is_bound;
    is_uncertain &= n->join.type == SC_JOIN_INNER || n->join.type == SC_JOIN_LEFT || n->join.type == SC_JOIN_RIGHT;
    for (int side = 0; side < 2 && is_uncertain; side++)
        is_uncertain = !sc_is_unique(o, n->children[side], j->keys[side].v, j->keys[side].n);
    return is_uncertain ? fmax(share, 1 / sqrt(fmax(rows[0], rows[1]))) : share;
}

static double join_cost(struct sc_opt *o, const struct sc_logical *n, struct context c) {
    const struct sc_join_keys j = sc_join_keys_of(o, n);
    const struct sc_plan_stats *both =
        sc_stats_of_both(o, sc_stats_of(o, n->children[0]), sc_stats_of(o, n->children[1]));
    const double rows[] = {sc_stats_rows(o, n->children[0]), sc_stats_rows(o, n->children[1])};
    const int probe = rows[0] < rows[1];
    const struct sc_volume out = volume(o, n, c);
    struct context probing = c, building = {c.used, c.filters, 1};
    sc_cost_use_inputs(o, n, c.used);
    const struct sc_volume built = volume(o, n->children[!probe], building);
    if (j.keys[0].n && (n->join.type == SC_JOIN_INNER || n->join.type == SC_JOIN_SEMI)) {
        const double each = sc_key_selectivity(both, (struct sc_exprs[]){{j.keys[0].v, 1}, {j.keys[1].v, 1}}, rows);
        const bool is_top = sc_logical_below_projections(n->children[!probe])->op == SC_L_LIMIT;
        /* The first rows in an order have few keys if these repeat. */
        const double share = is_top ? fmax(each, built.rows / rows[probe]) : each * built.rows;
        add_filter(o, j.keys[probe].v[0], (struct runtime_filter){.selectivity = share, is_top}, &probing);
    }
    const struct sc_volume probed = volume(o, n->children[probe], probing);
    double per_pair = 0;
    for (size_t i = 0; i < j.rest.n; i++)
        per_pair += (i ? 0 : TESTED_PAIR) + expr_cost(j.rest.v[i]);
    const double share = j.rest.n ? paired_share(o, n, &j, both, rows) : 0;
    const double pairs = built.rows * fmin(volume(o, n->children[probe], c).rows * share, probed.rows);
    return sc_cost_of_join(probed, built, out) + pairs * per_pair + cost(o, n->children[probe], probing) +
           cost(o, n->children[!probe], building);
}

static double spill_cost(double bytes) {
    return fmax(bytes - IN_MEMORY_BYTES, 0) * SPILL_BYTE;
}

double sc_cost_of_shuffling(struct sc_volume v) {
    return v.rows * (SHUFFLE_ROW + v.row_bytes * SHUFFLE_BYTE);
}

double sc_cost_of_sorting(struct sc_volume v) {
    return v.rows * (SORT_ROW + v.row_bytes * SORT_BYTE);
}

/* For an input row. Calls share equal filters, and one look-up for those that exclude each other. */
static double grouping_cost(struct sc_opt *o, const struct sc_logical *n, double groups) {
    const struct sc_expr **filters = SC_MAKE_N(o, const struct sc_expr *, n->n_out);
    struct sc_cells cells;
    for (uint32_t i = 0; filters && i < n->n_out; i++)
        filters[i] = n->exprs.exprs[i]->filter;
    if (!filters || !sc_opt_note(o, sc_lookup_cells(o->a, filters, n->n_out, &cells)))
        return 0;
    double total = (groups > CACHED_GROUPS ? CACHE_MISS : 0) + (double)cells.selectors.n * (LOOKUP + CELL);
    total += n->exprs.n_groups > 1 ? COMPOUND_KEY : 0;
    for (uint32_t i = 0; i < n->n_out; i++) {
        const struct sc_expr *e = n->exprs.exprs[i];
        if (i < n->exprs.n_groups)
            total += sc_phys_of(e->type) == SC_P_STR ? STRING_KEY : KEY;
        if (!e->filter || cells.of[i].selector) {
            total += e->filter ? 0 : expr_cost(e);
            continue;
        }
        const double test = expr_cost(e->filter), share = sc_selectivity(sc_stats_of(o, n->children[0]), &e->filter, 1);
        total += (i && sc_expr_eq(e->filter, filters[i - 1]) ? 0 : test + EXPRESSION) + (expr_cost(e) - test) * share;
    }
    return total;
}

double sc_cost_of_grouping(struct sc_opt *o, const struct sc_logical *n, double rows, struct sc_volume groups) {
    return rows * grouping_cost(o, n, groups.rows) + groups.rows * (NEW_GROUP + groups.row_bytes * GROUP_BYTE);
}

double sc_cost_of_copying(struct sc_volume v) {
    return v.rows * v.row_bytes * COPY_BYTE;
}

/* For an input row. */
static double filter_cost(struct sc_opt *o, const struct sc_logical *n) {
    double total = 0;
    for (uint32_t i = 0; i < n->filter.n_preds; i++) {
        const struct sc_expr *e = n->filter.preds[i];
        struct sc_lookup lookup = {0};
        if (sc_expr_is_call(e, SC_F_OR))
            sc_opt_note(o, sc_lookup_read(o->a, e->args, e->n_args, 1, true, &lookup));
        total += lookup.n_conditions && lookup.n_conditions == e->n_args ? LOOKUP : expr_cost(e);
    }
    return total;
}

/* Without that of its input. */
static double operator_cost(struct sc_opt *o, const struct sc_logical *n, struct sc_volume in, struct sc_volume out) {
    if (n->op == SC_L_AGGREGATE)
        return (n->n_out - n->exprs.n_groups) * CALL_START + sc_cost_of_grouping(o, n, in.rows, out) +
               spill_cost(out.rows * out.row_bytes * STATE_BYTES);
    struct sc_logical copy = *n;
    double per_row = 0;
    if (n->op == SC_L_FILTER)
        return in.rows * filter_cost(o, n);
    sc_opt_note(o, sc_logical_map_exprs(o->a, &copy, add_calls, &per_row));
    if (n->op == SC_L_SORT || n->op == SC_L_WINDOW || n->op == SC_L_REPARTITION || n->op == SC_L_RECURSE)
        return in.rows * per_row + sc_cost_of_sorting(out);
    if (n->op == SC_L_SCRIPT || n->op == SC_L_NATIVE || n->op == SC_L_PYTHON_MAP)
        return in.rows * PYTHON_ROW;
    const bool copies = n->op == SC_L_EXPAND || n->op == SC_L_GENERATE || !n->n_children;
    return in.rows * per_row + (copies ? sc_cost_of_copying(out) : 0);
}

static double cost(struct sc_opt *o, const struct sc_logical *n, struct context c) {
    if (n->op == SC_L_JOIN || n->op == SC_L_RELATION)
        return n->op == SC_L_JOIN ? join_cost(o, n, c) : scan_cost(o, n, c, 1);
    if (n->op == SC_L_AGGREGATE || n->op == SC_L_SORT || n->op == SC_L_WINDOW)
        c.wanted = 1;
    const struct sc_volume out = volume(o, n, c);
    sc_cost_use_inputs(o, n, c.used);
    pass_filters(o, n, &c);
    const struct sc_volume in = n->n_children ? volume(o, n->children[0], c) : (struct sc_volume){0};
    double total = operator_cost(o, n, in, out);
    if (n->op == SC_L_FILTER && n->children[0]->op == SC_L_RELATION)
        return total + scan_cost(o, n->children[0], c, out.rows / in.rows);
    if (n->op == SC_L_LIMIT) {
        c.wanted *= fmin(((double)n->limit.limit + (double)n->limit.offset) / in.rows, 1);
        n = n->children[0]->op == SC_L_SORT && c.wanted < 0.1 ? n->children[0]
                                                              : n; /* a top-N drops most rows at once */
        c.wanted = n->op == SC_L_SORT ? 1 : c.wanted;
    }
    for (uint32_t i = 0; i < n->n_children; i++)
        total += cost(o, n->children[i], c);
    return total;
}

double sc_cost_of_plan(struct sc_opt *o, const struct sc_logical *plan) {
    struct sc_ids used = sc_output_ids(o, plan);
    return cost(o, plan, (struct context){&used, .wanted = 1});
}

double sc_cost_of_sharing(struct sc_opt *o, const struct sc_logical *plan) {
    const double bytes = sc_stats_bytes(o, plan);
    return sc_cost_of_plan(o, plan) * SHARED_MARKUP + SC_COST_JOB + bytes * STORE_BYTE + spill_cost(bytes);
}

bool sc_cost_is_gain(double before, double after) {
    return before - after > fmax(GAIN_MIN, before * GAIN_SHARE_MIN);
}

bool sc_cost_prefers(struct sc_opt *o, const struct sc_logical *candidate, const struct sc_logical *n) {
    if (o->error)
        return false;
    const bool is_gain = sc_cost_is_gain(sc_cost_of_plan(o, n), sc_cost_of_plan(o, candidate));
    return sc_choose(sc_choices_seed(o->env->conf, n), SC_CHOICE_REWRITE, n->n_out, is_gain) && !o->error;
}

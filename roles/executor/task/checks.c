#include "checks.h"

#include <math.h>

#include "base/map.h"
#include "roles/common/column/sizes.h"
#include "roles/common/column/reshape.h"
#include "roles/common/column/validate.h"

#define BATCHES_PER_PIECE 4 /* batches are smaller than the other sizes */
#define ROWS_MAX 1e15       /* far beyond every size, and exact as an integer */
#define ALWAYS_RESHAPED 40u /* batches; of later ones only some are, so that large tests stay quick */
#define RESHAPED_INTERVAL 16u

/* ---- sizes ---- */

static double scan_bound(const struct sc_exec *x, const struct sc_scan *scan) {
    uint32_t n;
    const struct sc_split *splits = sc_scan_splits(x, scan, &n);
    double rows = 0;
    for (uint32_t i = 0; i < n; i++)
        rows += splits[i].rows ? (double)splits[i].rows : ROWS_MAX;
    return rows;
}

/* No operator of the tree has more rows. An estimate would not do: each page takes its memory, however few rows it
 * has. */
static double row_bound(const struct sc_exec *x, const struct sc_plan *p) {
    double sum = 0, product = 1;
    for (uint32_t i = 0; i < p->n_children; i++) {
        const double rows = fmin(row_bound(x, p->children[i]), ROWS_MAX);
        sum += rows;
        product *= rows;
    }
    switch (p->op) {
    case SC_OP_SCAN:
        return scan_bound(x, &p->scan);
    case SC_OP_VALUES:
        return (double)p->values.n_rows;
    case SC_OP_RANGE:
        return (double)sc_range_count(p->range.start, p->range.end, p->range.step);
    case SC_OP_JOIN:
    case SC_OP_LOOP_JOIN:
        return fmax(sum, product);
    case SC_OP_EXPAND:
        return sum * p->expand.n_sets;
    case SC_OP_FILTER:
    case SC_OP_PROJECT:
    case SC_OP_AGGREGATE:
    case SC_OP_SORT:
    case SC_OP_TOPN:
    case SC_OP_LIMIT:
    case SC_OP_WINDOW:
    case SC_OP_UNION:
    case SC_OP_REPARTITION:
    case SC_OP_WRITE:
        return fmax(sum, 1);
    default:
        return ROWS_MAX;
    }
}

static double largest_estimate(const struct sc_exec *x, const struct sc_plan *p) {
    const double known = p->n_children ? ROWS_MAX : row_bound(x, p);
    double rows = known < ROWS_MAX ? known : fmax(p->est_rows, 0);
    for (uint32_t i = 0; i < p->n_children; i++)
        rows = fmax(rows, largest_estimate(x, p->children[i]));
    return fmin(rows, ROWS_MAX);
}

/* Differs between queries and operators, but not between runs. */
static uint64_t seed_of(const struct sc_exec *x, const struct sc_plan *p) {
    const struct sc_schema *result = &x->spec->stage->root->out;
    const struct sc_str name = result->n ? result->fields[result->n - 1].name : (struct sc_str){0};
    return sc_mix64((name.n ? sc_hash_bytes(name.p, name.n) : 0) + ((uint64_t)p->out.n << 32) + p->id) >> 1;
}

void sc_exec_shrink(struct sc_exec *x) {
    const struct sc_plan *root = x->spec->stage->root;
    const uint64_t rows = SC_SIZE(BATCH_ROWS, (uint64_t)largest_estimate(x, root) / BATCHES_PER_PIECE);
    x->batch_rows = (uint32_t)SC_MIN(x->batch_rows, rows);
    x->forces_runs = seed_of(x, root) % 2; /* sorts in memory have borders of their own */
    sc_pool_set_row_bound(x->pool, (uint64_t)fmin(row_bound(x, root), ROWS_MAX));
}

/* ---- batches ---- */

static struct sc_error *invalid(const struct sc_plan *p, const char *what, const char *problem) {
    static const char *const names[] = {
#define SC_OP(id, name, children) name,
#include "roles/common/plan/ops.def"
#undef SC_OP
    };
    return SC_ERR(INTERNAL_ERROR, {"message", SC_F("%s from %s is not valid: %s.", what, names[p->op], problem)});
}

static struct sc_error *validate(const struct sc_node *producer, const struct sc_batch *b, size_t *ret_bytes) {
    const struct sc_plan *p = producer->plan;
    const char *problem = sc_selection_validate(b, producer->exec->cap_rows);
    *ret_bytes = 0;
    if (problem || b->n_cols != p->out.n)
        return invalid(p, "A batch", problem ? problem : "its columns are not those of the plan");
    for (uint32_t c = 0; c < b->n_cols; c++) {
        size_t bytes = 0;
        problem =
            !producer->used || producer->used[c] ? sc_vec_validate(&b->cols[c], &p->out.fields[c], b, &bytes) : NULL;
        if (problem)
            return invalid(p, SC_F("Column %" PRIu32 " of a batch", c), problem);
        *ret_bytes += bytes;
    }
    return NULL;
}

static struct sc_error *push_reshaped(const struct sc_node *producer, const struct sc_batch *b, enum sc_shape shape,
                                      const struct sc_consumer *to, enum sc_flow *flow) {
    struct sc_reshaped copy;
    struct sc_error *e = sc_batch_reshape(b, producer->used, shape, producer->exec->cap_rows, &copy);
    if (!e)
        e = to->push(to, &copy.batch, flow);
    sc_reshaped_free(&copy);
    return e;
}

/* The first row as constants, which leaves space for gaps between the others. */
static struct sc_error *push_in_two(const struct sc_node *producer, const struct sc_batch *b,
                                    const struct sc_consumer *to, enum sc_flow *flow) {
    const uint32_t n = sc_batch_count(b);
    uint32_t *rows = calloc(n, sizeof *rows);
    SC_TRY_ALLOC(rows);
    for (uint32_t i = 0; i < n; i++)
        rows[i] = sc_batch_row(b, i);
    const struct sc_batch first = {b->rows, b->n_cols, b->cols, rows, 1};
    const struct sc_batch rest = {b->rows, b->n_cols, b->cols, rows + 1, n - 1};
    struct sc_error *e = push_reshaped(producer, &first, SC_SHAPE_CONSTANT, to, flow);
    if (!e && *flow == SC_NEED_INPUT)
        e = push_reshaped(producer, &rest, SC_SHAPE_SELECTION, to, flow);
    free(rows);
    return e;
}

/* A copy's dictionary is new and no larger than the batch, unlike a file's, for which consumers keep results. */
static bool has_large_dictionary(const struct sc_node *producer, const struct sc_batch *b) {
    for (uint32_t c = 0; c < b->n_cols; c++)
        if ((!producer->used || producer->used[c]) && b->cols[c].form == SC_DICT && b->cols[c].dict->n > b->rows)
            return true;
    return false;
}

struct sc_error *sc_push_checked(const struct sc_node *producer, struct sc_batch *b, uint64_t number,
                                 const struct sc_consumer *to, enum sc_flow *flow) {
    size_t bytes;
    SC_TRY(validate(producer, b, &bytes));
    const uint32_t n = sc_batch_count(b);
    const enum sc_shape shape = (seed_of(producer->exec, producer->plan) + number) % (SC_SHAPE_COUNT + 1);
    const bool is_due =
        (number < ALWAYS_RESHAPED || number % RESHAPED_INTERVAL == 0) && !has_large_dictionary(producer, b);
    if (!sc_stresses(SC_STRESS_FORMS) || !n || !is_due || shape == SC_SHAPE_COUNT || bytes > SC_VALIDATE_BYTES)
        return to->push(to, b, flow);
    if (shape == SC_SHAPE_CONSTANT && n > 1)
        return push_in_two(producer, b, to, flow);
    return push_reshaped(producer, b, shape, to, flow);
}

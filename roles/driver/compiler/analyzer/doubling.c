/* DataFrames that combine a DataFrame with itself, again and again.
 *
 * Each such step doubles the plan and the range of its attribute ids. After a few of them the plan becomes the body of
 * a shared subplan (subplan.h), and the DataFrame a single reference to it, whose ids start from 1 again. This happens
 * only at a step with several inputs, since few names can reach a column that was dropped below one. */
#include "relation/relation.h"
#include "roles/driver/compiler/excluded.h"
#include "roles/driver/compiler/subplan.h"

/* Most programs stay below the first number, and the optimizer sees all of their plan. A chain that has got so far is
 * likely to go on, and each further doubling before the next subplan would only repeat work. */
#define DOUBLINGS_MAX 5U
#define FURTHER_DOUBLINGS_MAX 2U

void sc_an_count_doublings(struct sc_an *an, const struct sc_resolved *input) {
    struct sc_an_doubling *d = &an->doubling;
    if (input->n_doublings > d->n_before || !d->n_inputs) {
        d->n_before = input->n_doublings;
        d->oldest_of_largest = input->oldest_plan_id;
        d->doubles = false;
    } else if (input->n_doublings == d->n_before) {
        d->doubles |= input->oldest_plan_id == d->oldest_of_largest;
        d->oldest_of_largest = SC_MIN(d->oldest_of_largest, input->oldest_plan_id);
    }
    d->n_inputs++;
}

/* Could input_file_name() above n tell where a row comes from? It can through a union. */
static bool knows_files(const struct sc_logical *n) {
    if (n->op == SC_L_AGGREGATE || n->op == SC_L_JOIN || sc_subplan_of(n))
        return false;
    for (uint32_t i = 0; i < n->n_children; i++)
        if (knows_files(n->children[i]))
            return true;
    return n->op == SC_L_RELATION;
}

/* Readers of a subplan lose the files, order and partitioning of its rows, and the hints about them. */
static bool promises_only_rows(const struct sc_logical *n) {
    while (n->op == SC_L_PROJECT || n->op == SC_L_FILTER)
        n = n->children[0];
    return (n->n_children > 1 && !knows_files(n)) || n->op == SC_L_AGGREGATE || sc_subplan_of(n);
}

struct numbers {
    uint32_t *of; /* by old id; 0: it has none yet */
    uint32_t next;
};

static uint32_t renumber(struct numbers *n, uint32_t id) {
    if (!n->of[id])
        n->of[id] = n->next++;
    return n->of[id];
}

/* NULL: out of memory. */
static struct sc_column *renumber_columns(struct sc_arena *a, struct numbers *numbers, const struct sc_column *from,
                                          uint32_t n, uint32_t shift) {
    struct sc_column *to = SC_NEW_N(a, struct sc_column, n);
    for (uint32_t i = 0; to && i < n; i++) {
        to[i] = from[i];
        to[i].attr.id = renumber(numbers, from[i].attr.id + shift);
        to[i].same = renumber(numbers, from[i].same + shift);
    }
    return to;
}

static struct sc_error *renumber_chars(struct sc_arena *a, const struct numbers *numbers, struct sc_resolved *r) {
    SC_VEC(struct sc_an_char) chars = {0};
    for (uint32_t i = 0; i < r->n_chars; i++) {
        const struct sc_an_char column = {numbers->of[r->chars[i].attr], r->chars[i].length};
        if (column.attr)
            SC_TRY_ALLOC(sc_vec_push(a, &chars, column));
    }
    r->chars = chars.v;
    r->n_chars = (uint32_t)chars.n;
    return NULL;
}

static struct sc_error *share(struct sc_arena *a, struct numbers *numbers, struct sc_resolved *r) {
    const struct sc_logical *body = r->source.plan;
    const struct sc_lineage *below = r->lineage.node;
    struct sc_subplan *subplan = sc_subplan_new(a, SC_STR(""), body);
    struct sc_attr *out = SC_NEW_N(a, struct sc_attr, body->n_out);
    struct sc_lineage *lineage = SC_NEW(a, struct sc_lineage);
    if (!subplan || !out || !lineage)
        return sc_error_no_memory();
    subplan->is_of_dataframe = true;
    for (uint32_t i = 0; i < body->n_out; i++) {
        out[i] = body->out[i];
        out[i].id = renumber(numbers, out[i].id);
    }
    SC_TRY_ALLOC(r->source.plan = sc_subplan_reference(a, subplan, out));
    SC_TRY_ALLOC(r->source.cols = renumber_columns(a, numbers, r->source.cols, r->source.n, 0));
    *lineage = (struct sc_lineage){.plan_id = below->plan_id, .n_cols = below->n_cols, .renumbers = below};
    SC_TRY_ALLOC(lineage->cols = renumber_columns(a, numbers, below->cols, below->n_cols, r->lineage.shift));
    r->lineage.node = lineage;
    r->lineage.shift = 0;
    r->next_id = numbers->next;
    r->n_nodes = 1;
    r->n_doublings = DOUBLINGS_MAX - FURTHER_DOUBLINGS_MAX;
    return renumber_chars(a, numbers, r);
}

struct sc_error *sc_an_limit_doublings(struct sc_an *an, struct sc_resolved *r) {
    const struct sc_an_doubling *d = &an->doubling;
    if (!an->root) /* no DataFrame, but the argument of a graph function in SQL */
        return NULL;
    r->n_doublings = d->n_before + d->doubles;
    r->oldest_plan_id = d->n_inputs ? d->oldest_of_largest : an->root->plan_id;
    if (r->n_doublings < DOUBLINGS_MAX || d->n_inputs < 2 || !promises_only_rows(r->source.plan) ||
        sc_excludes(sc_an_session_env(an)->conf, SC_OPTIMIZE_SHARE_SELF_JOINS))
        return NULL;
    struct numbers numbers = {calloc(r->next_id, sizeof *numbers.of), 1};
    SC_TRY_ALLOC(numbers.of);
    struct sc_error *e = share(an->a, &numbers, r);
    free(numbers.of);
    return e;
}

/* The sample is the rows with the smallest random numbers: a top-N, which is uniform however the rows are spread over
 * tasks, and is the whole input if that is small. */
#include "ranges.h"

#include "repair.h"
#include "roles/common/conf/flag.h"
#include "roles/common/functions/misc/partition.h"
#include "roles/driver/compiler/choices.h"
#include "roles/driver/compiler/optimizer/properties/properties.h"
#include "roles/driver/compiler/shuffle.h"
#include "roles/driver/session/run.h"

#define OVERSAMPLING 3 /* as in Spark */
#define SAMPLE_ROWS_MAX 1000000
#define SAMPLE_BYTES_MAX ((size_t)32 << 20) /* on the driver; the bounds thus fit in a control message */
#define ESTIMATE_MARGIN 16.0                /* the input may be this many times smaller than estimated */
#define CHEAP_SORT_TASKS 4               /* of the least size: below that, one task sorts faster than it is sampled */
#define SEED INT64_C(0x5bd1e9955bd1e995) /* fixed, so that equal inputs get equal bounds */

struct ranges {
    struct sc_run *x;
    const struct sc_topology *topology;
    const struct sc_logical *input;
    const struct sc_sort_key *keys;
    uint32_t n_keys;
    const struct sc_expr *random; /* a DOUBLE in [0, 1) of each row; NULL: rand() */
    uint32_t count;               /* of partitions, at most */
    bool are_merged;              /* by their sizes, several to a task, so they may be less even */
    char *order;                  /* by key: its sc_key_order_digit */

    struct sc_arena mem;                  /* of all below */
    SC_VEC(const struct sc_value *) rows; /* the sample: a value for each key */
    size_t bytes;
    struct sc_vec *columns;  /* the same, by key */
    SC_VEC(uint32_t) bounds; /* rows of the sample */
};

/* ---- sampling ---- */

/* The keys, then a random number. */
static struct sc_error *project_keys(const struct ranges *r, struct sc_opt *o, const struct sc_logical **ret) {
    uint32_t n = r->n_keys + 1;
    const struct sc_expr **exprs = SC_NEW_N(o->a, const struct sc_expr *, n);
    struct sc_attr *out = SC_NEW_N(o->a, struct sc_attr, n);
    const struct sc_expr *seed = sc_expr_literal(o->a, sc_type_of(SC_T_LONG), (struct sc_value){.i = SEED});
    if (!exprs || !out || !seed)
        return sc_error_no_memory();
    exprs[r->n_keys] = r->random ? r->random : sc_expr_call(o->a, SC_F_RAND, sc_type_of(SC_T_DOUBLE), &seed, 1);
    SC_TRY_ALLOC(exprs[r->n_keys]);
    for (uint32_t k = 0; k < r->n_keys; k++)
        exprs[k] = r->keys[k].expr;
    for (uint32_t i = 0; i < n; i++)
        out[i] = (struct sc_attr){.id = o->next_id++,
                                  .name = i < r->n_keys ? SC_STR("key") : SC_STR("random"),
                                  .type = exprs[i]->type,
                                  .nullable = exprs[i]->nullable};
    SC_TRY_ALLOC(*ret = sc_opt_project(o, r->input, exprs, out, n));
    return sc_opt_apply(o, sc_opt_prune_columns, ret);
}

/* The first `size` rows by their random number, of those where it is below `fraction`. */
static struct sc_error *plan_sample(const struct ranges *r, struct sc_opt *o, uint64_t size, double fraction,
                                    const struct sc_logical **ret) {
    const struct sc_logical *rows;
    SC_TRY(project_keys(r, o, &rows));
    const struct sc_expr *random = sc_opt_attr(o->a, &rows->out[r->n_keys]);
    const struct sc_expr *limit = sc_expr_literal(o->a, sc_type_of(SC_T_DOUBLE), (struct sc_value){.f = fraction});
    struct sc_logical *sort = SC_NEW(o->a, struct sc_logical);
    if (!random || !limit || !sort)
        return sc_error_no_memory();
    const struct sc_expr *chosen = sc_expr_call2(o->a, SC_F_LT, sc_type_of(SC_T_BOOLEAN), random, limit);
    SC_TRY_ALLOC(chosen);
    *sort = (struct sc_logical){.op = SC_L_SORT, .n_out = rows->n_out, .out = rows->out, .n_children = 1};
    SC_TRY_ALLOC(sort->children = SC_NEW(o->a, const struct sc_logical *));
    SC_TRY_ALLOC(sort->children[0] = sc_opt_filter(o, rows, &chosen, 1));
    sort->sort.n_keys = r->random ? r->n_keys + 1 : 1; /* hashes collide, and the sample must still repeat */
    SC_TRY_ALLOC(sort->sort.keys = SC_NEW_N(o->a, struct sc_sort_key, sort->sort.n_keys));
    sort->sort.keys->expr = random;
    for (uint32_t k = 1; k < sort->sort.n_keys; k++)
        SC_TRY_ALLOC(sort->sort.keys[k].expr = sc_opt_attr(o->a, &rows->out[k - 1]));
    SC_TRY_ALLOC(*ret = sc_opt_limit(o, sort, size, 0));
    return NULL;
}

static size_t value_bytes(const struct sc_type *t, const struct sc_value *v) {
    size_t bytes = sizeof *v + (!v->null && sc_phys_of(t) == SC_P_STR ? v->s.n : 0);
    for (uint32_t i = 0; !v->null && i < v->n_items; i++)
        bytes += value_bytes(t->fields[i % t->n_fields].type, &v->items[i]);
    return bytes;
}

static struct sc_error *add_row(struct ranges *r, const struct sc_batch *b, uint32_t row) {
    struct sc_value *values = SC_NEW_N(&r->mem, struct sc_value, r->n_keys);
    SC_TRY_ALLOC(values);
    for (uint32_t k = 0; k < r->n_keys; k++) {
        SC_TRY(sc_value_read(&r->mem, &b->cols[k], row, &values[k]));
        r->bytes += value_bytes(r->keys[k].expr->type, &values[k]);
    }
    if (r->bytes <= SAMPLE_BYTES_MAX)
        SC_TRY_ALLOC(sc_vec_push(&r->mem, &r->rows, values));
    return NULL;
}

/* The rows come in random order, so those that fit in memory are a uniform sample too. */
static struct sc_error *read_sample(struct ranges *r, struct sc_cursor *cursor) {
    r->rows.n = 0;
    r->bytes = 0;
    while (r->bytes <= SAMPLE_BYTES_MAX) {
        const struct sc_batch *b;
        SC_TRY(cursor->next(cursor, &b));
        if (!b)
            break;
        for (uint32_t i = 0; i < sc_batch_count(b) && r->bytes <= SAMPLE_BYTES_MAX; i++)
            SC_TRY(add_row(r, b, sc_batch_row(b, i)));
    }
    return NULL;
}

static struct sc_error *run_sample(struct ranges *r, struct sc_opt *o, uint64_t size, double fraction) {
    struct sc_run *x = r->x;
    const struct sc_logical *plan;
    struct sc_cursor *cursor;
    struct sc_query *q = SC_NEW(x->a, struct sc_query);
    SC_TRY_ALLOC(q);
    SC_TRY(plan_sample(r, o, size, fraction, &plan));
    SC_TRY(sc_plan_physical(x->a, plan, o->env, r->topology, q));
    const struct sc_job_origin origin = {x->owner, "Sample the keys of a range partitioning"};
    SC_TRY(sc_run_repairing(x, q, origin, &cursor));
    struct sc_error *e = read_sample(r, cursor);
    cursor->close(cursor);
    return e;
}

/* Without the fraction, each task would send a whole sample to the one that merges them. If it leaves too few rows,
 * their number corrects the estimate; each such iteration multiplies it by at least ESTIMATE_MARGIN. */
static struct sc_error *take_sample(struct ranges *r) {
    struct sc_compile_env env = r->x->env;
    struct sc_opt o;
    env.warner = NULL; /* the plan itself warns of its hints */
    SC_TRY(sc_opt_init(&o, r->x->a, &env, r->input));
    double estimate = sc_stats_rows(&o, r->input);
    int64_t each = SC_MIN(sc_conf_int(env.conf, SC_K_RANGE_SAMPLE_SIZE), SAMPLE_ROWS_MAX);
    uint64_t size =
        (uint64_t)SC_MIN(r->are_merged ? (each * r->count + 1) / 2 : each * OVERSAMPLING * r->count, SAMPLE_ROWS_MAX);
    estimate = SC_MIN(SC_MAX(estimate, 1), (double)INT64_MAX);
    for (;;) {
        double fraction = SC_MIN(ESTIMATE_MARGIN * (double)size / estimate, 1);
        SC_TRY(run_sample(r, &o, size, fraction));
        if (fraction >= 1 || r->rows.n == size || r->bytes > SAMPLE_BYTES_MAX)
            return NULL;
        estimate = r->rows.n ? (double)r->rows.n / fraction : 1;
    }
}

/* ---- bounds ---- */

static int compare_rows(const void *left, const void *right, void *arg) {
    const struct ranges *r = arg;
    int sign = 0;
    for (uint32_t k = 0; k < r->n_keys && !sign; k++)
        sign = sc_key_compare(r->order[k], &r->columns[k], *(const uint32_t *)left, &r->columns[k],
                              *(const uint32_t *)right);
    return sign;
}

static struct sc_error *sort_sample(struct ranges *r, uint32_t **ret) {
    uint32_t n = (uint32_t)r->rows.n;
    const struct sc_value **column = SC_NEW_N(&r->mem, const struct sc_value *, n);
    SC_TRY_ALLOC(column);
    SC_TRY_ALLOC(r->columns = SC_NEW_N(&r->mem, struct sc_vec, r->n_keys));
    for (uint32_t k = 0; k < r->n_keys; k++) {
        for (uint32_t i = 0; i < n; i++)
            column[i] = &r->rows.v[i][k];
        SC_TRY(sc_literal_vec(&r->mem, r->keys[k].expr->type, column, n, &r->columns[k]));
    }
    SC_TRY_ALLOC(*ret = SC_NEW_N(&r->mem, uint32_t, n));
    for (uint32_t i = 0; i < n; i++)
        (*ret)[i] = i;
    qsort_r(*ret, n, sizeof **ret, compare_rows, r);
    return NULL;
}

/* A bound is the last key of its partition. The shares are summed as doubles, whose rounding Spark's bounds have. */
static struct sc_error *choose_bounds(struct ranges *r) {
    size_t count = SC_MIN((size_t)r->count, r->rows.n);
    uint32_t *sorted;
    if (count < 2)
        return NULL;
    SC_TRY(sort_sample(r, &sorted));
    double share = (double)r->rows.n / (double)count;
    double target = share;
    for (size_t i = 0; i < r->rows.n && r->bounds.n + 1 < count; i++) {
        if ((double)(i + 1) < target || (r->bounds.n && !compare_rows(&sorted[i], &r->bounds.v[r->bounds.n - 1], r)))
            continue;
        SC_TRY_ALLOC(sc_vec_push(&r->mem, &r->bounds, sorted[i]));
        target += share;
    }
    return NULL;
}

static struct sc_error *bounds_of_key(const struct ranges *r, uint32_t k, const struct sc_expr **ret) {
    struct sc_arena *a = r->x->a;
    struct sc_field *element = SC_NEW(a, struct sc_field);
    struct sc_type *array = SC_NEW(a, struct sc_type);
    struct sc_value *items = SC_NEW_N(a, struct sc_value, r->bounds.n);
    if (!element || !array || !items)
        return sc_error_no_memory();
    *element = (struct sc_field){.name = SC_STR("element"), .type = r->keys[k].expr->type, .nullable = true};
    *array = (struct sc_type){.id = SC_T_ARRAY, .n_fields = 1, .fields = element};
    for (size_t i = 0; i < r->bounds.n; i++)
        if (!sc_value_copy(a, element->type, &r->rows.v[r->bounds.v[i]][k], &items[i]))
            return sc_error_no_memory();
    SC_TRY_ALLOC(*ret = sc_expr_literal(a, array, (struct sc_value){.items = items, .n_items = (uint32_t)r->bounds.n}));
    return NULL;
}

/* An INT from 0 to r->bounds.n that ascends with the keys. */
static struct sc_error *partition_id(struct ranges *r, enum sc_read_mode mode, const struct sc_expr **ret) {
    struct sc_arena *a = r->x->a;
    uint32_t n_args = 1 + 2 * r->n_keys;
    const struct sc_expr **args = SC_NEW_N(a, const struct sc_expr *, n_args);
    SC_TRY_ALLOC(args);
    SC_TRY_ALLOC(r->order = SC_NEW_N(a, char, r->n_keys));
    for (uint32_t k = 0; k < r->n_keys; k++)
        r->order[k] = sc_key_order_digit(r->keys[k].desc, r->keys[k].nulls_last);
    if (mode == SC_READ_FILL) {
        SC_TRY(take_sample(r));
        SC_TRY(choose_bounds(r));
    }
    SC_TRY_ALLOC(args[0] = sc_expr_literal(a, sc_type_of(SC_T_STRING), (struct sc_value){.s = {r->order, r->n_keys}}));
    for (uint32_t k = 0; k < r->n_keys; k++) {
        args[2 * k + 1] = r->keys[k].expr;
        SC_TRY(bounds_of_key(r, k, &args[2 * k + 2]));
    }
    SC_TRY_ALLOC(*ret = sc_expr_call(a, SC_F_RANGE_PARTITION_ID, sc_type_of(SC_T_INT), args, n_args));
    return NULL;
}

/* ---- the plan ---- */

static struct sc_error *partition_by_id(struct sc_run *x, const struct sc_topology *topology, enum sc_read_mode mode,
                                        struct sc_logical *n) {
    struct sc_logical_repartition *how = &n->repartition;
    int64_t count = how->n ? how->n : sc_conf_int(x->env.conf, SC_K_SHUFFLE_PARTITIONS);
    struct ranges r = {.x = x, .topology = topology, .input = n->children[0], .keys = how->keys, .n_keys = how->n_keys};
    if (count <= 1)
        return NULL;
    if (how->has_sample_key)
        r.random = how->keys[--r.n_keys].expr;
    how->has_sample_key = false;
    r.count = (uint32_t)SC_MIN(count, (int64_t)SC_REPARTITION_MAX);
    SC_TRY_ALLOC(how->keys = SC_NEW(x->a, struct sc_sort_key));
    how->how = SC_PARTITIONING_BY_ID;
    how->n_keys = 1;
    struct sc_error *e = partition_id(&r, mode, &how->keys->expr);
    if (how->n && mode == SC_READ_FILL)
        how->n = (uint32_t)r.bounds.n + 1;
    sc_arena_free(&r.mem);
    return e;
}

/* Sampling computes the input a second time, though only what the keys need. */
static bool is_cheap(const struct sc_logical *n) {
    for (uint32_t i = 0; i < n->n_children; i++)
        if (!is_cheap(n->children[i]))
            return false;
    return !n->n_children || n->op == SC_L_PROJECT || n->op == SC_L_FILTER || n->op == SC_L_UNION;
}

/* What a cheap plan has before its filters. */
static struct sc_error *add_source_bytes(struct sc_opt *o, const struct sc_logical *n, double *to) {
    double bytes = 0;
    for (uint32_t i = 0; i < n->n_children; i++)
        SC_TRY(add_source_bytes(o, n->children[i], to));
    if (!n->n_children)
        bytes = sc_stats_bytes(o, n);
    *to += bytes;
    return NULL;
}

struct walk {
    struct sc_run *x;
    const struct sc_topology *topology;
    enum sc_read_mode mode;
    bool is_measured; /* the plan will be made again by the sizes of its stages */
};

/* How many ranges a sort of its own is worth; 0: it is not worth a sample. One that is measured can be divided later,
 * for a second shuffle, which costs less than a costly input does. One that is not trusts no estimate of a filter. */
static struct sc_error *count_sort_ranges(const struct walk *w, const struct sc_logical *sort, uint32_t *ret) {
    const struct sc_conf *conf = w->x->env.conf;
    const bool cheap = is_cheap(sort->children[0]);
    struct sc_opt o;
    double bytes, unfiltered = 0;
    *ret = 0;
    if ((!cheap && w->is_measured) || !sc_logical_can_run_again(sort))
        return NULL;
    for (uint32_t i = 0; i < sort->sort.n_keys; i++)
        if (!sc_expr_is_deterministic(sort->sort.keys[i].expr)) /* the exchange and the sort each evaluate the keys */
            return NULL;
    SC_TRY(sc_opt_init(&o, w->x->a, &w->x->env, sort));
    bytes = sc_stats_bytes(&o, sort);
    if (cheap && !w->is_measured)
        SC_TRY(add_source_bytes(&o, sort, &unfiltered));
    const double advisory = (double)sc_conf_int(conf, SC_K_ADVISORY_PARTITION_BYTES);
    const double least = cheap ? CHEAP_SORT_TASKS * (double)sc_conf_int(conf, SC_K_MIN_PARTITION_BYTES) : advisory;
    if (sc_choose(sc_choices_seed(conf, sort), SC_CHOICE_SAMPLED_SORT, 0, bytes > least || unfiltered > advisory))
        *ret = sc_plan_partitions_for_slots(conf, (uint64_t)w->topology->executors * w->topology->slots_each,
                                            SC_MAX(bytes, unfiltered));
    return NULL;
}

static struct sc_error *divide_sort(const struct walk *w, struct sc_logical *n) {
    struct ranges r = {
        .x = w->x, .topology = w->topology, .input = n->children[0], .keys = n->sort.keys, .n_keys = n->sort.n_keys};
    r.are_merged = true;
    SC_TRY(count_sort_ranges(w, n, &r.count));
    if (r.count < 2)
        return NULL;
    struct sc_error *e = partition_id(&r, w->mode, &n->sort.range_id);
    n->sort.n_ranges = w->mode == SC_READ_FILL ? (uint32_t)r.bounds.n + 1 : r.count;
    sc_arena_free(&r.mem);
    return e;
}

static struct sc_error *copy_node(struct sc_arena *a, const struct sc_logical *n, struct sc_logical **ret) {
    SC_TRY_ALLOC(*ret = SC_NEW(a, struct sc_logical));
    **ret = *n;
    SC_TRY_ALLOC((*ret)->children = SC_NEW_N(a, const struct sc_logical *, n->n_children));
    memcpy((*ret)->children, n->children, n->n_children * sizeof *n->children);
    return NULL;
}

enum context {
    PINNED = 1,    /* a total sort is one partition */
    LIMITED = 2,   /* it is a top-N */
    RECURSIVE = 4, /* one task runs it */
};

static struct sc_error *sample_below(const struct walk *w, unsigned context, const struct sc_logical **plan) {
    const struct sc_logical *n = *plan;
    struct sc_logical *copy = NULL;
    const bool is_range = n->op == SC_L_REPARTITION && n->repartition.how == SC_PARTITIONING_RANGE;
    const bool is_sort = n->op == SC_L_SORT && !n->sort.local && !context && w->topology->executors > 1;
    const unsigned below = (sc_logical_pins_input(n, context & PINNED) ? PINNED : 0) |
                           (n->op == SC_L_LIMIT && n->limit.limit != UINT64_MAX ? LIMITED : 0) |
                           (n->op == SC_L_RECURSE ? RECURSIVE : context & RECURSIVE);
    if (is_range || is_sort)
        SC_TRY(copy_node(w->x->a, n, &copy));
    for (uint32_t i = 0; i < (n->op == SC_L_RECURSE ? 1 : n->n_children); i++) {
        const struct sc_logical *child = n->children[i];
        SC_TRY(sample_below(w, below, &child));
        if (child != n->children[i] && !copy)
            SC_TRY(copy_node(w->x->a, n, &copy));
        if (copy)
            copy->children[i] = child;
    }
    if (copy)
        *plan = copy;
    if (is_sort)
        return divide_sort(w, copy);
    return is_range ? partition_by_id(w->x, w->topology, w->mode, copy) : NULL;
}

struct sc_error *sc_run_sample_ranges(struct sc_run *x, const struct sc_topology *topology, enum sc_read_mode mode,
                                      bool is_replanned, const struct sc_logical **plan) {
    const bool is_measured = is_replanned && sc_conf_flag(x->env.conf, "spark.sql.adaptive.enabled", true);
    return sample_below(&(struct walk){x, topology, mode, is_measured}, 0, plan);
}

/* Z-ordering. A value's rank among sampled quantiles spreads a column of any type and skew evenly over some bits, and
 * quantiles of the places cut a bin into files. Each bin has its own, since columns often follow the partitions. */
#include "compaction.h"
#include "roles/common/expr/eval/program.h"
#include "roles/driver/compiler/logical.h"

#define RANK_BITS_MAX 8u
#define QUANTILES_MAX 16384u /* of one column in all bins, unless those have only one bit each: the plan holds them */
#define SAMPLES_PER_RANK 32u
#define SAMPLES_PER_OUTPUT 200u
#define PREFIX_LENGTH 64 /* of strings; statistics have less */

static uint32_t rank_bits(const struct sc_compaction *c) {
    uint32_t bits = RANK_BITS_MAX;
    while (bits > 1 && (bits * c->order.n > SC_Z_ORDER_BITS || c->bins.n << bits > QUANTILES_MAX))
        bits--;
    return bits;
}

uint32_t sc_zorder_sampling_of(const struct sc_compaction *c, const struct sc_bin *bin) {
    const uint64_t wanted = (SAMPLES_PER_RANK << rank_bits(c)) + (uint64_t)SAMPLES_PER_OUTPUT * bin->n_outputs;
    return (uint32_t)SC_MIN(bin->rows / wanted + 1, (uint64_t)INT32_MAX);
}

static struct sc_error *set_column(struct sc_compaction *r, enum sc_compaction_column column, sc_sql value) {
    struct sc_arena *a = r->x->a;
    struct sc_sql_list items = {0};
    for (uint32_t i = 0; i < r->plan->n_out; i++)
        if (!sc_str_eq(r->plan->out[i].name, r->names[column]))
            SC_TRY(sc_sql_add(a, &items, sc_sql_column(a, r->plan->out[i].name)));
    SC_TRY(sc_sql_add(a, &items, SC_SQL(a, ALIAS, r->names[column], value)));
    return sc_select(r->x, items, &r->plan);
}

static sc_sql random_below(struct sc_arena *a, sc_sql limit) {
    const sc_sql fraction = SC_SQL_CALL(a, "rand", sc_sql_int(a, 0));
    return sc_sql_cast(a, SC_SQL_CALL(a, "*", fraction, limit), sc_type_of(SC_T_INT));
}

/* ---- quantiles ---- */

struct quantiles {
    struct sc_compaction *r;
    uint32_t per_bin; /* 0: one for each of the bin's files */
    uint32_t most;    /* that a bin has */
    struct sc_field element;
    struct sc_type type;
    struct sc_ast_expr array;      /* a literal: */
    SC_VEC(struct sc_value) found; /* those of each bin in turn, from its minimum */
    uint32_t bin;                  /* whose sorted sample is arriving */
    SC_VEC(struct sc_value) sample;
};

static struct sc_error *end_bins_before(struct quantiles *q, size_t next) {
    for (; q->bin < next && q->bin < q->r->bins.n; q->bin++, q->sample.n = 0) {
        const uint32_t n = q->per_bin ? q->per_bin : q->r->bins.v[q->bin].n_outputs;
        q->most = SC_MAX(q->most, n);
        for (size_t i = 0; i < n; i++) {
            const struct sc_value value =
                q->sample.n ? q->sample.v[i * q->sample.n / n] : (struct sc_value){.null = true};
            SC_TRY_ALLOC(sc_vec_push(q->r->x->a, &q->found, value));
        }
    }
    return NULL;
}

static struct sc_error *take_sample(void *arg, const struct sc_batch *b, uint32_t row) {
    struct quantiles *q = arg;
    struct sc_value bin, value;
    SC_TRY(sc_value_read(q->r->x->a, &b->cols[0], row, &bin));
    SC_TRY(sc_value_read(q->r->x->a, &b->cols[1], row, &value));
    SC_TRY(end_bins_before(q, (size_t)bin.i));
    return sc_vec_push(q->r->x->a, &q->sample, value) ? NULL : sc_error_no_memory();
}

static struct sc_error *find_quantiles(struct quantiles *q, sc_sql value) {
    const struct sc_compaction *r = q->r;
    struct sc_arena *a = r->x->a;
    const sc_sql items[] = {sc_compaction_column(r, SC_COMPACTION_BIN), value};
    const sc_sql is_sampled =
        SC_SQL_CALL(a, "=", random_below(a, sc_compaction_column(r, SC_COMPACTION_STRIDE)), sc_sql_int(a, 0));
    const struct sc_ast_sort order[] = {{items[0]}, {value}};
    const struct sc_logical *plan;
    if (!items[0] || !value || !is_sampled)
        return sc_error_no_memory();
    SC_TRY(sc_select_query(r->x, (struct sc_ast_rel){SC_R_PLAN, .plan = r->plan},
                           (struct sc_ast_select){.n_items = 2, .items = items, .where = is_sampled},
                           (struct sc_ast_query){.n_order = 2, .order = order}, &plan));
    SC_TRY(sc_select_each(r->x, plan, take_sample, q));
    SC_TRY(end_bins_before(q, r->bins.n));
    q->element = (struct sc_field){SC_STR("element"), plan->out[1].type, true};
    q->type = (struct sc_type){SC_T_ARRAY, .n_fields = 1, .fields = &q->element};
    q->array = (struct sc_ast_expr){SC_A_LITERAL, .depth = 1, .type = &q->type,
                                    .value = {.items = q->found.v, .n_items = (uint32_t)q->found.n}};
    return NULL;
}

/* One step of a binary search. Nulls are least. */
static struct sc_error *advance(const struct quantiles *q, enum sc_compaction_column end, sc_sql value, uint32_t step) {
    struct sc_compaction *r = q->r;
    struct sc_arena *a = r->x->a;
    const sc_sql at = sc_compaction_column(r, end), next = SC_SQL_CALL(a, "|", at, sc_sql_int(a, step));
    const sc_sql first =
        q->per_bin ? SC_SQL_CALL(a, "*", sc_compaction_column(r, SC_COMPACTION_BIN), sc_sql_int(a, q->per_bin))
                   : sc_compaction_column(r, SC_COMPACTION_FIRST_OUTPUT);
    const sc_sql quantile = SC_SQL_CALL(a, "get", &q->array, SC_SQL_CALL(a, "+", first, next));
    const sc_sql with_null =
        end == SC_COMPACTION_LOW ? SC_SQL_CALL(a, "isnotnull", value) : SC_SQL_CALL(a, "isnull", quantile);
    sc_sql moves =
        SC_SQL_CALL(a, "coalesce", SC_SQL_CALL(a, end == SC_COMPACTION_LOW ? "<" : "<=", quantile, value), with_null);
    if (!q->per_bin)
        moves =
            SC_SQL_CALL(a, "and", moves, SC_SQL_CALL(a, "<", next, sc_compaction_column(r, SC_COMPACTION_N_OUTPUTS)));
    const sc_sql distance = SC_SQL_CALL(a, "*", sc_sql_cast(a, moves, sc_type_of(SC_T_INT)), sc_sql_int(a, step));
    return set_column(r, end, SC_SQL_CALL(a, "|", at, distance));
}

/* Sets SC_COMPACTION_LOW and SC_COMPACTION_HIGH. */
static struct sc_error *search(struct sc_compaction *r, sc_sql value, uint32_t per_bin) {
    struct quantiles *q = SC_NEW(r->x->a, struct quantiles); /* the plan borrows from it */
    SC_TRY_ALLOC(q);
    *q = (struct quantiles){r, per_bin};
    SC_TRY(find_quantiles(q, value));
    for (enum sc_compaction_column end = SC_COMPACTION_LOW; end <= SC_COMPACTION_HIGH; end++) {
        SC_TRY(set_column(r, end, sc_sql_int(r->x->a, 0)));
        for (uint32_t step = 1u << 30; step; step /= 2)
            if (step < q->most)
                SC_TRY(advance(q, end, value, step));
    }
    return NULL;
}

/* ---- places and files ---- */

static sc_sql key_of(struct sc_arena *a, struct sc_order_column c) {
    return sc_type_is_string(c.type) || c.type->id == SC_T_BINARY
               ? SC_SQL_CALL(a, "substring", c.value, sc_sql_int(a, 1), sc_sql_int(a, PREFIX_LENGTH))
               : c.value;
}

/* A place on the Z curve has the bits of the ranks in turn. A frequent value has the middle one of its ranks. */
static struct sc_error *interleave(struct sc_compaction *r, uint32_t column) {
    struct sc_arena *a = r->x->a;
    const uint32_t bits = rank_bits(r), n = (uint32_t)r->order.n;
    const sc_sql low = sc_compaction_column(r, SC_COMPACTION_LOW), high = sc_compaction_column(r, SC_COMPACTION_HIGH);
    const sc_sql half = SC_SQL_CALL(a, "div", SC_SQL_CALL(a, "-", high, low), sc_sql_int(a, 2));
    sc_sql place = column ? sc_compaction_column(r, SC_COMPACTION_PLACE) : sc_sql_int(a, 0);
    SC_TRY(search(r, key_of(a, r->order.v[column]), 1u << bits));
    SC_TRY(set_column(r, SC_COMPACTION_HIGH, SC_SQL_CALL(a, "-", high, half)));
    for (uint32_t bit = 0; bit < bits; bit++) {
        const sc_sql masked = SC_SQL_CALL(a, "&", high, sc_sql_int(a, 1u << bit));
        place = SC_SQL_CALL(a, "|", place,
                            SC_SQL_CALL(a, "shiftleft", masked, sc_sql_int(a, (bit + 1) * (n - 1) - column)));
    }
    return set_column(r, SC_COMPACTION_PLACE, place);
}

/* The rows of a place with which several files begin are spread over those. */
static struct sc_error *cut_bins(struct sc_compaction *r) {
    struct sc_arena *a = r->x->a;
    const sc_sql first = sc_compaction_column(r, SC_COMPACTION_FIRST_OUTPUT),
                 high = sc_compaction_column(r, SC_COMPACTION_HIGH);
    const sc_sql spread = random_below(a, SC_SQL_CALL(a, "-", high, sc_compaction_column(r, SC_COMPACTION_LOW)));
    if (r->n_outputs == r->bins.n)
        return set_column(r, SC_COMPACTION_OUTPUT, first);
    SC_TRY(search(r, sc_compaction_column(r, SC_COMPACTION_PLACE), 0));
    return set_column(r, SC_COMPACTION_OUTPUT, SC_SQL_CALL(a, "+", first, SC_SQL_CALL(a, "-", high, spread)));
}

struct sc_error *sc_zorder_rows(struct sc_compaction *r) {
    if (r->order.n == 1)
        SC_TRY(set_column(r, SC_COMPACTION_PLACE, key_of(r->x->a, r->order.v[0])));
    for (uint32_t i = 0; r->order.n > 1 && i < r->order.n; i++)
        SC_TRY(interleave(r, i));
    return cut_bins(r);
}

/* Every aggregate gives the same result if its state is serialized and merged at random points, as threads, spills,
 * shuffles and streams do. SC_SEED=first SC_SECONDS=500 runs other seeds for longer. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <ctype.h>
#include <math.h>
#include <time.h>

#include "base/buf.h"
#include "roles/common/expr/eval/program.h"
#include "roles/common/expr/function.h"
#include "roles/common/functions/aggregate/aggregate.h"
#include "roles/common/serde/print.h"
#include "roles/executor/memory/memory.h"
#include "tests/support/run_plan.h"
#include "tests/support/sql_catalog.h"

#define ROWS_MAX 1000000
#define LARGE_EVERY 10 /* examples, one of which gets ROWS_MAX: other ones with each seed */
#define CUTS 12
#define DEPTH_MAX 4

/* `u` is unique, and `i` is never null. */
#define TABLE                                                                                                \
    "(SELECT id, u, int(h %% 1000) i, IF(h %% 7 = 0, NULL, h - 50000) l, IF(h %% 11 = 0, NULL, h / 1e5) d, " \
    "nullif(h %% 3, 2) = 0 b, CAST(l / 7 AS DECIMAL(12, 2)) p, CAST(l AS DECIMAL(30, 20)) wide, "            \
    "make_dt_interval(0, 0, int(l)) span, l || repeat('long text', i %% 3) s, IF(b, array(i, l), NULL) a, "  \
    "struct(d, s) st FROM (SELECT id, xxhash64(id, %" PRIu64 ") u, pmod(u, 100000) h FROM range(%" PRIu64 ")))"

static const struct example {
    const char *select;
    double error;
    const char *sketch;
} examples[] = {
#define EXACT(select) {select, 0, NULL},
#define NEAR(select, error) {select, error, NULL},
#define OF_SKETCHES(select, error, sketch) {select, error, sketch},
#include "merged.def"
};

struct state {
    struct sc_agg_arena heap;
    void *bytes;
};

struct aggregate {
    struct sc_agg_fn fn;
    struct sc_run *run;
    struct state whole;
    struct state stack[DEPTH_MAX]; /* of consecutive parts of the input; the last one gets the next rows */
    uint32_t depth;
    uint64_t until_cut; /* rows */
};

struct trial {
    struct sc_task_output output;
    struct sql_catalog catalog;
    struct sc_rand rand;
    uint64_t rows; /* that reach the aggregates, about */
    struct aggregate *aggregates;
    uint32_t n;
};

/* These have no state: the analyzer replaces them by other aggregates. */
static bool is_covered[SC_FN_TOTAL] = {[SC_F_ANY] = true,
                                       [SC_F_BOOL_AND] = true,
                                       [SC_F_COLLECT_UNION] = true,
                                       [SC_F_COUNT_IF] = true,
                                       [SC_F_REGR_COUNT] = true};

static struct state state_new(const struct sc_agg_fn *fn) {
    struct state s = {.heap.base.keep = sc_agg_arena_keep};
    s.bytes = sc_arena_zalloc(&s.heap.mem, 1, fn->state_size);
    fn->init(s.bytes);
    return s;
}

static struct sc_vec one_row(struct sc_arena *a, const struct sc_type *type, uint8_t phys) {
    struct sc_vec v = {.type = type, .phys = phys, .data = SC_NEW(a, sc_i128), .valid = SC_NEW(a, uint64_t)};
    sc_bit_set(v.valid, 0);
    return v;
}

/* Frees `from` before the merge and its serialized form after it, so that `to` cannot go on referring to either. */
static struct sc_error *merge(const struct sc_agg_fn *fn, struct state *to, struct state *from) {
    struct sc_arena wire = {0};
    struct sc_vec cols[SC_AGG_STATE_COLS];
    struct sc_batch sent;
    for (uint32_t c = 0; c < fn->n_cols; c++)
        cols[c] = one_row(&from->heap.mem, fn->cols[c], fn->col_phys[c]);
    SC_TRY(sc_agg_save_states(fn, &from->bytes, 1, &from->heap.mem, cols));
    SC_TRY(sc_batch_copy(&wire, &(struct sc_batch){.rows = 1, .n_cols = fn->n_cols, .cols = cols}, &sent));
    sc_arena_free(&from->heap.mem);
    struct sc_error *e = fn->merge(fn, &to->bytes, sent.cols, NULL, 1, &to->heap.base);
    sc_arena_free(&wire);
    return e;
}

static struct sc_error *merge_down_to(struct aggregate *g, uint32_t depth) {
    for (; g->depth > depth; g->depth--)
        SC_TRY(merge(&g->fn, &g->stack[g->depth - 2], &g->stack[g->depth - 1]));
    return NULL;
}

/* Merges some states, and mostly begins another, which may stay empty. Otherwise a merged state gets more rows. */
static struct sc_error *cut(struct trial *t, struct aggregate *g) {
    SC_TRY(merge_down_to(g, 1 + (uint32_t)sc_rand_below(&t->rand, DEPTH_MAX - 1)));
    if (sc_rand_below(&t->rand, 4))
        g->stack[g->depth++] = state_new(&g->fn);
    g->until_cut = sc_rand_below(&t->rand, 3 + (sc_rand_below(&t->rand, 2) ? 4 * t->rows / CUTS : 0));
    return NULL;
}

static struct sc_error *update(const struct sc_agg_fn *fn, struct state *s, const struct sc_vec *args,
                               const struct sc_batch *b, uint32_t from, uint32_t n) {
    void *states[SC_BATCH_ROWS];
    uint32_t sel[SC_BATCH_ROWS];
    for (uint32_t i = 0; i < n; i++) {
        states[i] = s->bytes;
        sel[i] = sc_batch_row(b, from + i);
    }
    return fn->update(fn, states, args, fn->agg->n_args, from || b->sel ? sel : NULL, n, &s->heap.base);
}

static struct sc_error *put(struct sc_task_output *o, uint32_t thread, uint64_t order, const struct sc_batch *b) {
    struct trial *t = SC_CONTAINER_OF(o, struct trial, output);
    const uint32_t rows = sc_batch_count(b);
    (void)thread, (void)order;
    for (struct aggregate *g = t->aggregates; g < t->aggregates + t->n; g++) {
        struct sc_vec args[8];
        SC_TRY(sc_run_eval(g->run, b, args));
        SC_TRY(update(&g->fn, &g->whole, args, b, 0, rows));
        for (uint32_t at = 0, n; at < rows; at += n) {
            while (!g->until_cut)
                SC_TRY(cut(t, g));
            n = (uint32_t)SC_MIN(g->until_cut, rows - at);
            g->until_cut -= n;
            SC_TRY(update(&g->fn, &g->stack[g->depth - 1], args, b, at, n));
        }
    }
    return NULL;
}

static struct sc_error *compile(struct sc_arena *a, const struct sc_expr *const *exprs, uint32_t n,
                                struct sc_run **ret) {
    struct sc_program *program;
    SC_TRY(sc_program_compile(a, exprs, n, &(struct sc_eval_env){0}, &program));
    return sc_run_new(program, ret);
}

/* Runs the input of the plan's aggregate into both kinds of states. */
static struct sc_error *feed(struct trial *t, struct sc_stage stage, const struct sc_plan *p) {
    struct sc_memory *memory;
    t->n = p->agg.n_aggs;
    t->aggregates = SC_NEW_N(&t->catalog.a, struct aggregate, t->n);
    for (uint32_t i = 0; i < t->n; i++) {
        const struct sc_expr *call = p->agg.aggs[i];
        struct aggregate *g = &t->aggregates[i];
        is_covered[call->fn] = true;
        SC_TRY(sc_agg_fn_get(call, &g->fn));
        SC_TRY(compile(&t->catalog.a, call->args, call->n_args, &g->run));
        g->whole = state_new(&g->fn);
        g->stack[g->depth++] = state_new(&g->fn);
    }
    stage.root = p->children[0];
    SC_TRY(sc_memory_new((size_t)1 << 30, &memory));
    struct sc_error *e = sc_task_run(&(struct sc_task_spec){.stage = &stage, .output = &t->output, .memory = memory});
    sc_memory_free(memory);
    for (uint32_t i = 0; i < t->n && !e; i++)
        e = merge_down_to(&t->aggregates[i], 1);
    return e;
}

/* The row of a projection above the aggregate, or of that itself. */
static struct sc_error *row_of(struct trial *t, const struct sc_plan *p, bool is_merged, struct sc_batch *ret) {
    struct sc_arena *a = &t->catalog.a;
    *ret = (struct sc_batch){.rows = 1, .n_cols = p->out.n, .cols = SC_NEW_N(a, struct sc_vec, p->out.n)};
    if (p->op == SC_OP_PROJECT) {
        struct sc_batch below;
        struct sc_run *run;
        SC_TRY(row_of(t, p->children[0], is_merged, &below));
        SC_TRY(compile(a, p->project.exprs, p->out.n, &run));
        SC_TRY(sc_run_eval(run, &below, ret->cols));
        SC_TRY(sc_batch_copy(a, ret, ret));
        sc_run_free(run);
        return NULL;
    }
    for (uint32_t i = 0; i < t->n; i++) {
        struct aggregate *g = &t->aggregates[i];
        ret->cols[i] = one_row(a, g->fn.agg->type, g->fn.agg->phys);
        SC_TRY(sc_agg_finish_states(&g->fn, is_merged ? &g->stack[0].bytes : &g->whole.bytes, 1, a, 0, &ret->cols[i]));
    }
    return NULL;
}

static struct sc_error *run_query(struct trial *t, const char *sql, struct sc_buf texts[2]) {
    struct sql_catalog *c = &t->catalog;
    const struct sc_logical *logical;
    struct sc_query q = {0};
    SC_TRY(sql_catalog_run(c, sql, &logical));
    SC_TRY(sc_optimize(&c->a, logical, &c->env, &logical));
    SC_TRY(sc_plan_physical(&c->a, logical, &c->env, &(struct sc_topology){1, 1}, &q));
    const struct sc_plan *p = q.stages[0].root;
    while (p->op == SC_OP_PROJECT)
        p = p->children[0];
    assert_int_equal(p->op, SC_OP_AGGREGATE);
    SC_TRY(feed(t, q.stages[0], p));
    for (int is_merged = 0; is_merged < 2; is_merged++) {
        struct sc_batch row;
        SC_TRY(row_of(t, q.stages[0].root, is_merged, &row));
        for (uint32_t i = 0; i < row.n_cols; i++) {
            SC_TRY(sc_value_print(&texts[is_merged], &row.cols[i], 0, NULL, true));
            sc_put_u8(&texts[is_merged], i + 1 < row.n_cols ? '|' : 0);
        }
    }
    return NULL;
}

/* Equal but for their numbers, which may differ by this part of themselves, or of 1 if they are smaller. */
static bool are_near(char *a, char *b, double error) {
    while (*a && *b) {
        if (error > 0 && isdigit((unsigned char)a[*a == '-']) && isdigit((unsigned char)b[*b == '-'])) {
            const double x = strtod(a, &a), y = strtod(b, &b);
            if (fabs(x - y) > error * fmax(fabs(x), 1))
                return false;
        } else if (*a++ != *b++) {
            return false;
        }
    }
    return *a == *b;
}

static bool agrees(const struct example *x, uint64_t seed, uint64_t rows) {
    struct trial t = {.output.put = put, .rows = x->sketch ? (uint64_t)sqrt((double)rows) : rows};
    struct sc_buf texts[2] = {0};
    sql_catalog_init(&t.catalog);
    sc_rand_seed(&t.rand, seed + rows);
    struct sc_arena *a = &t.catalog.a;
    const char *table = sc_arena_printf(a, TABLE, seed, rows);
    if (x->sketch)
        table = sc_arena_printf(a, "(SELECT %s k FROM %s GROUP BY id %% %" PRIu64 ")", x->sketch, table, t.rows);
    struct sc_error *e = run_query(&t, sc_arena_printf(a, "SELECT %s FROM %s", x->select, table), texts);
    const bool ok = !e && are_near((char *)texts[0].p, (char *)texts[1].p, x->error);
    if (!ok)
        print_error("SC_SEED=%" PRIu64 ", %" PRIu64 " rows: %s\n", seed, rows, x->select);
    if (!ok && !e)
        print_error("  whole:  %s\n  merged: %s\n", texts[0].p, texts[1].p);
    xp_check_ok(e);
    for (struct aggregate *g = t.aggregates; g < t.aggregates + t.n; g++) {
        sc_run_free(g->run);
        sc_arena_free(&g->whole.heap.mem);
        sc_arena_free(&g->stack[0].heap.mem);
    }
    sc_buf_free(&texts[0]);
    sc_buf_free(&texts[1]);
    sql_catalog_free(&t.catalog);
    return ok;
}

static uint64_t number_in(const char *variable) {
    const char *text = getenv(variable);
    return text ? strtoull(text, NULL, 10) : 0;
}

static void merging_changes_no_result(void **state) {
    const time_t end = time(NULL) + (time_t)number_in("SC_SECONDS");
    uint64_t seed = number_in("SC_SEED"), failures = 0;
    (void)state;
    do {
        struct sc_rand rand;
        sc_rand_seed(&rand, seed);
        for (size_t i = 0; i < SC_COUNTOF(examples); i++) {
            for (uint64_t most = 4; most < ROWS_MAX / 10; most *= 4)
                failures += !agrees(&examples[i], seed, 2 + sc_rand_below(&rand, most));
            if ((i + seed) % LARGE_EVERY == 0)
                failures += !agrees(&examples[i], seed, ROWS_MAX);
        }
        seed++;
    } while (time(NULL) < end);
    assert_int_equal(failures, 0);
}

static void every_aggregate_was_merged(void **state) {
    unsigned missing = 0;
    (void)state;
    for (enum sc_fn fn = 0; fn < SC_FN_TOTAL; fn++) {
        if (sc_fn_info(fn)->cls != SC_FC_AGG || is_covered[fn])
            continue;
        print_error("merged.def has no call of %s\n", sc_fn_info(fn)->name);
        missing++;
    }
    assert_int_equal(missing, 0);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(merging_changes_no_result),
        cmocka_unit_test(every_aggregate_was_merged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

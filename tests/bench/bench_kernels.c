/* Nanoseconds a row of the expression kernels, one thread, batches of 2,048 rows. `make bench-kernels [ONLY=part of a name]`. */
#include <stdio.h>
#include <time.h>

#include "base/rand.h"
#include "roles/common/column/block.h"
#include "roles/common/functions/aggregate/aggregate.h"
#include "roles/common/expr/eval/program.h"

#define ROWS SC_BATCH_ROWS
#define BATCHES 32u /* different ones, so that branches are not learnt by heart */

enum { QUANTITY, PRICE, DISCOUNT, TAX, DATE, COMMENT, MODE, KEY, WIDE, REAL, FLAG, COLS };

static struct sc_arena arena;
static struct sc_batch batches[BATCHES];
static const struct sc_type *types[COLS];
static const char *only;

static double now_ns(void) {
    struct timespec t;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    return (double)t.tv_sec * 1e9 + (double)t.tv_nsec;
}

static void must(struct sc_error *e) {
    if (!e) return;
    char text[300];
    sc_error_message(e, text, sizeof text);
    fprintf(stderr, "%s\n", text);
    exit(1);
}

static struct sc_strv comment(struct sc_rand *r) {
    static const char *const words[] = {"carefully", "final", "deposits", "sleep", "quickly", "special", "requests", "above", "the", "furiously", "ironic", "accounts"};
    char buf[128];
    uint32_t n = 0;
    while (n < 25 + r->s[0] % 30) n += (uint32_t)snprintf(buf + n, sizeof buf - n, "%s ", words[sc_rand_below(r, SC_COUNTOF(words))]);
    return sc_strv_make(sc_arena_strndup(&arena, buf, n), n);
}

static void fill(struct sc_rand *r, struct sc_batch *b) {
    static const char *const modes[] = {"AIR", "RAIL", "SHIP", "TRUCK", "MAIL", "FOB", "REG AIR"};
    *b = (struct sc_batch){.rows = ROWS, .n_cols = COLS, .cols = SC_NEW_N(&arena, struct sc_vec, COLS)};
    for (int c = 0; c < COLS; c++)
        b->cols[c] = (struct sc_vec){.type = types[c], .phys = (uint8_t)sc_phys_of(types[c]), .data = SC_NEW_N(&arena, char, (size_t)ROWS * 16)};
    for (uint32_t i = 0; i < ROWS; i++) {
        ((int64_t *)b->cols[QUANTITY].data)[i] = (int64_t)sc_rand_below(r, 50) * 100;
        ((int64_t *)b->cols[PRICE].data)[i] = (int64_t)sc_rand_below(r, 10000000);
        ((int64_t *)b->cols[DISCOUNT].data)[i] = (int64_t)sc_rand_below(r, 11);
        ((int64_t *)b->cols[TAX].data)[i] = (int64_t)sc_rand_below(r, 9);
        ((int32_t *)b->cols[DATE].data)[i] = 8000 + (int32_t)sc_rand_below(r, 2500);
        ((struct sc_strv *)b->cols[COMMENT].data)[i] = comment(r);
        const char *m = modes[sc_rand_below(r, 7)];
        ((struct sc_strv *)b->cols[MODE].data)[i] = sc_strv_make(m, (uint32_t)strlen(m));
        ((int64_t *)b->cols[KEY].data)[i] = (int64_t)sc_rand_below(r, 60000);
        ((sc_i128 *)b->cols[WIDE].data)[i] = (sc_i128)sc_rand_below(r, UINT64_C(1000000000000));
        ((double *)b->cols[REAL].data)[i] = sc_rand_unit(r);
        ((int32_t *)b->cols[FLAG].data)[i] = (int32_t)sc_rand_below(r, 100);
    }
}

static const struct sc_expr *col(int c) { return sc_expr_column(&arena, (uint32_t)c, types[c], true, SC_STR("")); }
static const struct sc_expr *num(const struct sc_type *t, int64_t v) {
    return sc_expr_literal(&arena, t, sc_phys_of(t) == SC_P_F64 ? (struct sc_value){.f = (double)v} : sc_phys_of(t) == SC_P_I128 ? (struct sc_value){.i128 = v} : (struct sc_value){.i = v});
}
static const struct sc_expr *str(const char *s) { return sc_expr_literal(&arena, sc_type_of(SC_T_STRING), (struct sc_value){.s = sc_str_c(s)}); }
static const struct sc_expr *call(enum sc_fn fn, const struct sc_type *t, const struct sc_expr *l, const struct sc_expr *r) {
    return r ? sc_expr_call2(&arena, fn, t, l, r) : sc_expr_call(&arena, fn, t, &l, 1);
}
static const struct sc_expr *test(enum sc_fn fn, const struct sc_expr *l, const struct sc_expr *r) { return call(fn, sc_type_of(SC_T_BOOLEAN), l, r); }

/* Runs f until a tenth of a second has passed, three times; the best counts. */
static void measure(const char *name, void (*f)(void *ctx, const struct sc_batch *b), void *ctx) {
    double best = 1e9;
    if (only && !strstr(name, only)) return;
    for (int k = 0; k < 3; k++) {
        double start = now_ns(), rows = 0;
        do {
            for (uint32_t i = 0; i < BATCHES; i++) f(ctx, &batches[i]);
            rows += BATCHES * ROWS;
        } while (now_ns() - start < 1e8);
        best = SC_MIN(best, (now_ns() - start) / rows);
    }
    printf("%-44s %7.2f ns/row\n", name, best);
}

static void eval(void *run, const struct sc_batch *b) {
    struct sc_vec out[4];
    must(sc_run_eval(run, b, out));
}
static void filter(void *run, const struct sc_batch *b) {
    static uint32_t sel[ROWS], n;
    must(sc_run_filter(run, b, sel, &n));
}
static void bench(const char *name, void (*f)(void *ctx, const struct sc_batch *b), const struct sc_expr *e) {
    struct sc_program *p;
    struct sc_run *r;
    must(sc_program_compile(&arena, &e, 1, NULL, &p));
    must(sc_run_new(p, &r));
    measure(name, f, r);
    sc_run_free(r);
}

/* ---- aggregates and hashes ---- */

struct agg {
    struct sc_agg_fn f;
    void **states[BATCHES];
    int col;
};
static void update(void *ctx, const struct sc_batch *b) {
    struct agg *a = ctx;
    must(a->f.update(&a->f, a->states[b - batches], &b->cols[a->col], 1, NULL, ROWS, NULL));
}
static void bench_agg(const char *name, enum sc_fn fn, int c, const struct sc_type *t, uint32_t groups) {
    struct agg a = {.col = c};
    char *mem = SC_NEW_N(&arena, char, (size_t)groups * 32);
    must(sc_agg_fn_get(call(fn, t, col(c), NULL), &a.f));
    for (uint32_t k = 0; k < BATCHES; k++) {
        a.states[k] = SC_NEW_N(&arena, void *, ROWS);
        for (uint32_t i = 0; i < ROWS; i++) a.states[k][i] = mem + ((uint64_t *)batches[k].cols[KEY].data)[i] % groups * 32;
    }
    measure(name, update, &a);
}
static void hash(void *ctx, const struct sc_batch *b) {
    static uint64_t h[ROWS];
    sc_vec_hash(&b->cols[*(const int *)ctx], NULL, ROWS, false, h);
}

/* ---- blocks ---- */

static void write_block(void *ctx, const struct sc_batch *b) {
    static struct sc_buf out;
    struct sc_batch part = *b;
    part.n_cols = COMMENT; /* numbers and dates */
    out.n = 0;
    must(sc_block_write(&out, &part, *(const enum sc_block_codec *)ctx));
}
struct blocks {
    struct sc_buf b[BATCHES];
    struct sc_schema schema;
    struct sc_arena mem;
};
static void read_block(void *ctx, const struct sc_batch *b) {
    struct blocks *k = ctx;
    struct sc_batch back;
    sc_arena_reset(&k->mem);
    must(sc_block_read(&k->mem, &k->schema, k->b[b - batches].p, k->b[b - batches].n, "bench", &back));
}
static void bench_blocks(void) {
    measure("write a block of five numbers", write_block, &(enum sc_block_codec){SC_CODEC_NONE});
    measure("write a block of five numbers, lz4", write_block, &(enum sc_block_codec){SC_CODEC_LZ4});
    struct blocks k = {.schema = {COLS, SC_NEW_N(&arena, struct sc_field, COLS)}};
    for (int c = 0; c < COLS; c++) k.schema.fields[c] = (struct sc_field){SC_STR("c"), types[c], true};
    for (uint32_t i = 0; i < BATCHES; i++) must(sc_block_write(&k.b[i], &batches[i], SC_CODEC_LZ4));
    measure("read a block of eleven columns, lz4", read_block, &k);
    for (uint32_t i = 0; i < BATCHES; i++) sc_buf_free(&k.b[i]);
    sc_arena_free(&k.mem);
}

static void numbers(void) {
    const struct sc_type *d16 = sc_type_decimal(&arena, 16, 2), *d32 = sc_type_decimal(&arena, 32, 4), *d38 = sc_type_decimal(&arena, 38, 6), *one = sc_type_decimal(&arena, 1, 0);
    const struct sc_expr *net = call(SC_F_SUB, d16, num(one, 1), col(DISCOUNT)), *taxed = call(SC_F_ADD, d16, num(one, 1), col(TAX));
    const struct sc_expr *price = call(SC_F_MUL, d32, col(PRICE), net);
    bench("int + int", eval, call(SC_F_ADD, types[FLAG], col(FLAG), col(FLAG)));
    bench("bigint + 1", eval, call(SC_F_ADD, types[KEY], col(KEY), num(types[KEY], 1)));
    bench("double * double", eval, call(SC_F_MUL, types[REAL], col(REAL), col(REAL)));
    bench("1 - discount (decimal, 64 bits)", eval, net);
    bench("price * (1 - discount) (128 bits)", eval, price);
    bench("price * (1 - discount) * (1 + tax)", eval, call(SC_F_MUL, d38, price, taxed));
    bench("price / quantity", eval, call(SC_F_DIV, sc_type_decimal(&arena, 32, 17), col(PRICE), call(SC_F_ADD, d16, col(QUANTITY), num(one, 1))));
    bench("cast int as decimal", eval, sc_expr_cast(&arena, col(FLAG), d16, SC_ANSI));
    bench("cast bigint as double", eval, sc_expr_cast(&arena, col(KEY), types[REAL], SC_ANSI));
    bench("cast double as string", eval, sc_expr_cast(&arena, col(REAL), sc_type_of(SC_T_STRING), SC_ANSI));
    bench("cast price as double as string", eval, sc_expr_cast(&arena, sc_expr_cast(&arena, col(PRICE), types[REAL], SC_ANSI), sc_type_of(SC_T_STRING), SC_ANSI));
    bench("year(date)", eval, call(SC_F_YEAR, sc_type_of(SC_T_INT), col(DATE), NULL));
    const struct sc_expr *cases[] = {test(SC_F_EQ, col(MODE), str("AIR")), price, num(d32, 0)};
    bench("case when mode = 'AIR' then price … else 0", eval, sc_expr_case(&arena, d32, cases, 3));
}

static void filters(void) {
    const struct sc_expr *date[] = {test(SC_F_GE, col(DATE), num(types[DATE], 8766)), test(SC_F_LT, col(DATE), num(types[DATE], 9131)),
                                    test(SC_F_GE, col(DISCOUNT), num(types[DISCOUNT], 5)), test(SC_F_LE, col(DISCOUNT), num(types[DISCOUNT], 7)),
                                    test(SC_F_LT, col(QUANTITY), num(types[QUANTITY], 2400))};
    bench("filter date <= constant (98 %)", filter, test(SC_F_LE, col(DATE), num(types[DATE], 10450)));
    bench("filter date < constant (50 %)", filter, test(SC_F_LT, col(DATE), num(types[DATE], 9250)));
    bench("filter int = constant (1 %)", filter, test(SC_F_EQ, col(FLAG), num(types[FLAG], 7)));
    bench("filter of TPC-H Q6 (2 %)", filter, sc_expr_call(&arena, SC_F_AND, sc_type_of(SC_T_BOOLEAN), date, 5));
    bench("filter mode = 'AIR'", filter, test(SC_F_EQ, col(MODE), str("AIR")));
    const struct sc_expr *in[] = {col(MODE), str("AIR"), str("REG AIR"), str("MAIL")};
    bench("filter mode in (3 strings)", filter, sc_expr_in(&arena, in, 4));
    bench("filter comment like '%special%requests%'", filter, test(SC_F_LIKE, col(COMMENT), str("%special%requests%")));
    bench("filter comment like 'special%'", filter, test(SC_F_LIKE, col(COMMENT), str("special%")));
    bench("filter comment rlike 'special.*requests'", filter, test(SC_F_RLIKE, col(COMMENT), str("special.*requests")));
    bench("substring(comment, 1, 2)", eval, sc_expr_call(&arena, SC_F_SUBSTRING, sc_type_of(SC_T_STRING), (const struct sc_expr *[]){col(COMMENT), num(types[FLAG], 1), num(types[FLAG], 2)}, 3));
    bench("upper(comment)", eval, call(SC_F_UPPER, sc_type_of(SC_T_STRING), col(COMMENT), NULL));
}

int main(int argc, char **argv) {
    struct sc_rand r;
    only = argc > 1 && argv[1][0] ? argv[1] : NULL;
    const struct sc_type *d15 = sc_type_decimal(&arena, 15, 2), *s = sc_type_of(SC_T_STRING), *l = sc_type_of(SC_T_LONG);
    const struct sc_type *all[COLS] = {d15, d15, d15, d15, sc_type_of(SC_T_DATE), s, s, l, sc_type_decimal(&arena, 32, 4), sc_type_of(SC_T_DOUBLE), sc_type_of(SC_T_INT)};
    memcpy(types, all, sizeof types);
    sc_rand_seed(&r, 1);
    for (uint32_t i = 0; i < BATCHES; i++) fill(&r, &batches[i]);
    numbers();
    filters();
    bench_agg("sum(decimal), no groups", SC_F_SUM, PRICE, sc_type_decimal(&arena, 25, 2), 1);
    bench_agg("sum(decimal), 4 groups", SC_F_SUM, PRICE, sc_type_decimal(&arena, 25, 2), 4);
    bench_agg("sum(decimal), 60,000 groups", SC_F_SUM, PRICE, sc_type_decimal(&arena, 25, 2), 60000);
    bench_agg("sum(decimal of 128 bits), 4 groups", SC_F_SUM, WIDE, sc_type_decimal(&arena, 38, 4), 4);
    bench_agg("count, 4 groups", SC_F_COUNT, PRICE, l, 4);
    bench_agg("max(bigint), 4 groups", SC_F_MAX, KEY, l, 4);
    bench_blocks();
    measure("hash of bigint", hash, &(int){KEY});
    measure("hash of short strings", hash, &(int){MODE});
    measure("hash of long strings", hash, &(int){COMMENT});
    sc_arena_free(&arena);
    return 0;
}

/* Text that is made a column at a time equals what the writers of single values give. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>

#include "base/rand.h"
#include "roles/common/serde/csv/write.h"
#include "roles/common/serde/json/write.h"
#include "roles/common/serde/print.h"
#include "roles/common/value/decimal.h"
#include "roles/common/value/text.h"

#define ROWS 150u
#define COLUMNS 4u

static struct sc_rand dice;

static uint32_t below(size_t n) {
    return (uint32_t)sc_rand_below(&dice, n);
}

/* Of at most so many digits, and often next to a power of ten. */
static int64_t some_number(uint32_t digits, bool has_sign) {
    const uint64_t power = (uint64_t)sc_pow10[below(digits + 1)];
    const uint64_t size = below(2) ? sc_rand_below(&dice, power) : power - below(2);
    if (size > INT64_MAX)
        return has_sign ? INT64_MIN : INT64_MAX;
    return has_sign && below(2) ? -(int64_t)size : (int64_t)size;
}

static void numbers_of_every_length_and_scale(void **state) {
    (void)state;
    for (uint32_t round = 0; round < 20000; round++) {
        const struct sc_type type = {round % 2 ? SC_T_LONG : SC_T_DECIMAL, .precision = 38,
                                     .scale = (uint8_t)(round % 2 ? 0 : below(21))};
        const struct sc_text_style style = {.scientific = below(2)};
        const uint32_t n = 1 + below(below(2) ? 3 : ROWS), digits = below(20);
        const bool has_sign = below(2);
        int64_t numbers[ROWS];
        struct sc_strv texts[ROWS];
        struct sc_arena memory = {0};
        for (uint32_t i = 0; i < n; i++)
            numbers[i] = some_number(digits, has_sign);
        const struct sc_vec v = {&type, SC_P_I64, SC_FLAT, numbers};
        assert_true(sc_vec_text(&memory, &v, &type, (struct sc_text_rows){.n = n}, &style, texts));
        for (uint32_t i = 0; i < n; i++) {
            char want[SC_TEXT_MAX];
            const size_t length =
                (style.scientific ? sc_text_decimal_scientific : sc_text_decimal)(want, numbers[i], type.scale);
            const struct sc_strv made = sc_strv_make(want, (uint32_t)length);
            assert_memory_equal(&texts[i], &made, length > SC_STRV_INLINE ? 8 : sizeof made);
            assert_memory_equal(sc_strv_ptr(&texts[i]), want, length);
        }
        sc_arena_free(&memory);
    }
}

struct table {
    struct sc_arena memory;
    struct sc_strv strings[2][ROWS];
    int64_t integers[ROWS];
    double reals[ROWS];
    uint64_t valid[COLUMNS][SC_BITS_WORDS(ROWS)];
    uint32_t sel[ROWS];
    struct sc_vec columns[COLUMNS];
    struct sc_batch batch;
};

static struct sc_strv some_string(struct sc_arena *a) {
    static const char marks[] = " \t\n\r\"'\\,;#!-\xc3\xa9\xff";
    const uint32_t n = below(1 + below(100));
    char *p = sc_arena_alloc(a, n);
    memset(p, 'a', n);
    if (n && below(2))
        p[below(3) ? below(n) : below(2) * (n - 1)] = marks[below(sizeof marks)];
    return sc_strv_make(p, n);
}

static void fill(struct table *t) {
    static const double reals[] = {0.5, -0.0, 1e-7, 12345.678, NAN, -INFINITY};
    t->batch = (struct sc_batch){ROWS, COLUMNS, t->columns, t->sel};
    for (uint32_t i = 0; i < ROWS; i++) {
        t->strings[0][i] = some_string(&t->memory);
        t->strings[1][i] = some_string(&t->memory);
        t->integers[i] = some_number(19, true);
        t->reals[i] = reals[below(SC_COUNTOF(reals))];
        for (uint32_t c = 0; c < COLUMNS; c++)
            (below(5) ? sc_bit_set : sc_bit_clear)(t->valid[c], i);
        if (below(9))
            t->sel[t->batch.n_sel++] = i;
    }
    t->columns[0] = (struct sc_vec){sc_type_of(SC_T_STRING), SC_P_STR, SC_FLAT, t->strings[0], t->valid[0]};
    t->columns[1] = (struct sc_vec){sc_type_of(SC_T_LONG), SC_P_I64, (uint8_t)below(2), t->integers, t->valid[1]};
    t->columns[2] = (struct sc_vec){sc_type_of(SC_T_DOUBLE), SC_P_F64, SC_FLAT, t->reals, t->valid[2]};
    t->columns[3] = (struct sc_vec){sc_type_of(SC_T_STRING), SC_P_STR, (uint8_t)below(2), t->strings[1]};
}

static void put_csv(const struct table *t, const struct sc_csv_options *o, bool uses_cells, struct sc_buf *out) {
    struct sc_csv_writing w = sc_csv_writing(o, &t->batch);
    struct sc_buf room = {0};
    w.has_cells &= uses_cells;
    for (uint32_t i = 0; i < t->batch.n_sel; i++)
        assert_null(sc_csv_put(&w, &room, out, i));
    sc_arena_free(&w.cells.memory);
    sc_buf_free(&room);
}

static void put_json(struct table *t, struct sc_buf *got, struct sc_buf *want) {
    const struct sc_json_options o = {.keep_nulls = below(2), .ascii_only = below(2)};
    struct sc_field fields[] = {
        {SC_STR("a")}, {SC_STR("a name that is longer than a label's step")}, {SC_STR("\"\xc3\xa9")}, {SC_STR("")}};
    const struct sc_type type = {SC_T_STRUCT, .n_fields = COLUMNS, .fields = fields};
    const struct sc_vec record = {&type, SC_P_STRUCT, .child = t->columns, .n_child = COLUMNS};
    struct sc_json_writing w;
    assert_null(sc_json_writing(&o, fields, &t->batch, &w));
    for (uint32_t i = 0; i < t->batch.n_sel; i++) {
        sc_json_put_record(&w, got, i);
        sc_json_put(&o, want, &record, t->sel[i]);
    }
    sc_json_writing_free(&w);
}

static void records_of_every_format(void **state) {
    (void)state;
    static const char *const separators[] = {",", ";", "\t", " ", "-", ",;"}, *const ends[] = {"", "\r\n", "!"};
    for (uint32_t round = 0; round < 2000; round++) {
        struct table t = {0};
        struct sc_buf got = {0}, want = {0};
        const struct sc_csv_options csv = {.sep = sc_str_c(separators[below(SC_COUNTOF(separators))]),
                                           .line_end = sc_str_c(ends[below(SC_COUNTOF(ends))]),
                                           .quote = "\"'"[below(3)],
                                           .escape = '\\',
                                           .comment = "!-"[below(3)],
                                           .empty_value = SC_STR("\"\""),
                                           .null_value = SC_STR(""),
                                           .trim_left = below(2),
                                           .trim_right = below(2),
                                           .quote_all = !below(9)};
        fill(&t);
        put_csv(&t, &csv, true, &got);
        put_csv(&t, &csv, false, &want);
        put_json(&t, &got, &want);
        assert_null(sc_batch_print(&got, &t.batch, NULL, SC_PRINT_ROW));
        for (uint32_t i = 0; i < t.batch.n_sel * COLUMNS; i++) {
            assert_null(sc_value_print(&want, &t.columns[i % COLUMNS], t.sel[i / COLUMNS], NULL, SC_PRINT_ROW));
            sc_put_u8(&want, (i + 1) % COLUMNS ? '\t' : '\n');
        }
        assert_int_equal(got.n, want.n);
        assert_memory_equal(got.p, want.p, got.n);
        sc_buf_free(&got);
        sc_buf_free(&want);
        sc_arena_free(&t.memory);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(numbers_of_every_length_and_scale),
        cmocka_unit_test(records_of_every_format),
    };
    sc_rand_seed(&dice, 1);
    return cmocka_run_group_tests(tests, NULL, NULL);
}

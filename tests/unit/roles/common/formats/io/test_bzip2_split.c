/* Splits of bzip2 files: each line once, wherever blocks, streams and splits end. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/support/bzip2_file.h"
#include "tests/support/scan_text.h"

static const uint64_t split_sizes[] = {3, 41, 97, 250};

static struct sc_str text_of(const struct sc_buf *b) {
    return (struct sc_str){(const char *)b->p, b->n};
}

static void assert_lines(const struct sc_buf *file, struct sc_str sep, struct sc_str expected) {
    for (size_t i = 0; i < SC_COUNTOF(split_sizes); i++) {
        struct sc_buf lines = {0};
        assert_null(sc_bzip2_file_lines(text_of(file), sep, split_sizes[i], &lines));
        assert_int_equal(lines.n, expected.n);
        assert_memory_equal(lines.p, expected.p, expected.n);
        sc_buf_free(&lines);
    }
}

static void lines_span_blocks(void **state) {
    static const struct {
        const char *text, *sep, *lines;
    } cases[] = {
        {"a\nbb\r\n\nccc\ra line of many blocks\r\nd", "", "a\nbb\n\nccc\na line of many blocks\nd\n"},
        {"a<|>bb<|><|>c<|c<|>", "<|>", "a\nbb\n\nc<|c\n"},
        {"\xef\xbb\xbfx\n\xc3\xa9\xff\xff\n\xff\nz\n", "", "x\n\xc3\xa9\xef\xbf\xbd\xef\xbf\xbd\n\xef\xbf\xbd\nz\n"},
    };
    (void)state;
    for (size_t i = 0; i < SC_COUNTOF(cases); i++) {
        for (size_t block_bytes = 1; block_bytes < 6; block_bytes++) {
            struct sc_buf file = {0};
            sc_bzip2_file_append(&file, sc_str_c(cases[i].text), block_bytes);
            assert_lines(&file, sc_str_c(cases[i].sep), sc_str_c(cases[i].lines));
            sc_buf_free(&file);
        }
    }
}

static void streams_follow_each_other(void **state) {
    const char *const texts[] = {"", "", "", "", "\xef\xbb\xbfone\ntw", "", "o\nthree\n", "four", ""};
    struct sc_buf file = {0};
    (void)state;
    for (size_t i = 0; i < SC_COUNTOF(texts); i++)
        sc_bzip2_file_append(&file, sc_str_c(texts[i]), 4);
    assert_lines(&file, (struct sc_str){0}, SC_STR("one\ntwo\nthree\nfour\n"));
    sc_buf_free(&file);
}

/* A block lists the bytes that it uses as bits, so the choice of characters puts any 48 bits into it. */
static void magic_numbers_inside_blocks_are_passed_over(void **state) {
    const uint64_t magics[] = {UINT64_C(0x314159265359), UINT64_C(0x177245385090)};
    (void)state;
    for (size_t i = 0; i < SC_COUNTOF(magics); i++) {
        struct sc_buf text = {0}, file = {0};
        for (unsigned line = 0; line < 6; line++) {
            for (unsigned bit = 0; bit < 48; bit++)
                if (magics[i] >> (47 - bit) & 1)
                    sc_put_u8(&text, (uint8_t)('0' + bit));
            sc_put_u8(&text, '\n');
        }
        sc_bzip2_file_append(&file, text_of(&text), text.n / 6);
        assert_lines(&file, (struct sc_str){0}, text_of(&text));
        sc_buf_free(&text);
        sc_buf_free(&file);
    }
}

/* Returns whether it has failed. What was read until then must begin the text. */
static bool fails_or_is_complete(struct sc_str file, struct sc_str text) {
    struct sc_buf lines = {0};
    struct sc_error *e = sc_bzip2_file_lines(file, (struct sc_str){0}, 50, &lines);
    const bool has_failed = e != NULL;
    assert_true(e ? e->cls == SC_E_FILE_CORRUPT : lines.n == text.n);
    assert_true(!lines.n || sc_str_starts(text, text_of(&lines)));
    sc_error_free(e);
    sc_buf_free(&lines);
    return has_failed;
}

static void damage_loses_no_line_silently(void **state) {
    const struct sc_str text = SC_STR("one\ntwo\nthree\nfour\nfive\n");
    struct sc_buf file = {0};
    size_t n_failures = 0;
    (void)state;
    sc_bzip2_file_append(&file, text, 7);
    for (size_t i = 0; i < file.n; i++) {
        assert_true(!i || fails_or_is_complete((struct sc_str){(const char *)file.p, i}, text));
        file.p[i] ^= 0x10;
        n_failures += fails_or_is_complete(text_of(&file), text);
        file.p[i] ^= 0x10;
    }
    assert_true(n_failures > file.n / 2); /* the other bits are unused codes, or the stream's checksum */
    sc_put_bytes(&file, "trailing bytes", 14);
    assert_true(fails_or_is_complete(text_of(&file), text));
    sc_buf_free(&file);
}

static void assert_table(struct sc_text_input in, struct sc_str text, const char *expected) {
    struct sc_buf file = {0};
    sc_bzip2_file_append(&file, text, 5);
    in.text = (const char *)file.p;
    in.n = file.n;
    in.path = "x.bz2";
    for (in.split = 30; in.split < 200; in.split += 53)
        assert_string_equal(sc_scan_text(in), expected);
    sc_buf_free(&file);
}

static void formats_read_splits(void **state) {
    (void)state;
    assert_table((struct sc_text_input){"csv", .options = {{"header", "true"}}},
                 SC_STR("name,n\r\n\"a,b\",1\r\n\r\nc,2\r\nd,3"), "name:string|n:string\na,b|1\nc|2\nd|3\n");
    assert_table((struct sc_text_input){"json"}, SC_STR("{\"a\":1}\n{\"a\":2}\n\n{\"a\":3}\n"), "a:bigint\n1\n2\n3\n");
    assert_table((struct sc_text_input){"json"},
                 SC_STR("\xff\xfe{\0\"\0a\0\"\0:\0"
                        "1\0}\0\n\0{\0}\0"),
                 "a:bigint\n1\nNULL\n");
    assert_table((struct sc_text_input){"text"}, SC_STR("first line\n\nlast"), "value:string\nfirst line\n\nlast\n");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lines_span_blocks),
        cmocka_unit_test(streams_follow_each_other),
        cmocka_unit_test(magic_numbers_inside_blocks_are_passed_over),
        cmocka_unit_test(damage_loses_no_line_silently),
        cmocka_unit_test(formats_read_splits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

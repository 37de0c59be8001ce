/* Pages escape what they show. */
#include "metrics/web/ui/page.h"

#include <setjmp.h>
#include <cmocka.h>

static const char *end(struct sc_buf *b) {
    sc_put_u8(b, 0);
    assert_false(b->failed);
    return (const char *)b->p;
}

static void everything_is_escaped(void **state) {
    (void)state;
    static const char bad[] = "<script>&'\"\x01\xff";
    static const char good[] = "&#60;script&#62;&#38;&#39;&#34;\xef\xbf\xbd\xef\xbf\xbd";
    struct sc_buf b = {0};
    sc_page_begin(&b, bad, bad, SC_TONE_GOOD, bad);
    sc_page_tiles(&b);
    sc_page_tile(&b, bad, 0.5, "%s", bad);
    sc_page_tiles_end(&b);
    assert_false(sc_page_table(&b, bad, 0, bad, ""));
    assert_true(sc_page_table(&b, bad, 1, "", bad));
    sc_page_row(&b);
    sc_page_cell(&b, "%s", bad);
    sc_page_number(&b, "%s", bad);
    sc_page_long(&b, "%s", bad);
    sc_page_badge(&b, SC_TONE_BAD, bad);
    sc_page_bar(&b, 2, "%s", bad);
    sc_page_link(&b, bad, "%s", bad);
    sc_page_table_end(&b);
    sc_page_end(&b, true);
    const char *t = end(&b);
    size_t n = 0;
    assert_null(strstr(t, "<script"));
    assert_null(strchr(t, 1));
    for (const char *p = t; (p = strstr(p, good)); p++) n++;
    assert_int_equal(n, 18);
    sc_buf_free(&b);
}

static void sizes_and_times_read_well(void **state) {
    (void)state;
    static const struct {
        uint64_t n;
        const char *text;
    } bytes[] = {{0, "0 B"}, {999, "999 B"}, {1000, "1.0 KiB"}, {1536, "1.5 KiB"}, {10240, "10 KiB"}, {(uint64_t)1 << 30, "1.0 GiB"}, {UINT64_MAX, "16 EiB"}};
    static const struct {
        sc_ms n;
        const char *text;
    } times[] = {{-5, "0 ms"}, {999, "999 ms"}, {1250, "1.2 s"}, {61000, "1 min 1 s"}, {3660000, "1 h 1 min"}, {90000000, "1 d 1 h"}};
    for (size_t i = 0; i < SC_COUNTOF(bytes); i++) assert_string_equal(SC_BYTES_TEXT(bytes[i].n), bytes[i].text);
    for (size_t i = 0; i < SC_COUNTOF(times); i++) assert_string_equal(SC_TIME_TEXT(times[i].n), times[i].text);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(everything_is_escaped),
        cmocka_unit_test(sizes_and_times_read_well),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

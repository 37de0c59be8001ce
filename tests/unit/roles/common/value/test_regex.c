/* Regular expressions against recorded answers of java.util.regex, and at their limits.
 * With a file of cases as its argument it checks only those: see tests/external/check_regex.py. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/buf.h"
#include "roles/common/value/string/regex.h"

#define RECORDED "tests/unit/roles/common/value/regex_recorded.txt"
#define SHOWN_MAX 40u

static struct sc_error *describe_matches(struct sc_regex *r, struct sc_arena *a, struct sc_str s, struct sc_buf *out) {
    bool found;
    SC_TRY(sc_regex_find(r, a, &s, &found));
    if (!found)
        sc_put_fmt(out, "none");
    while (found) {
        for (uint32_t k = 0; k <= sc_regex_groups(r); k++) {
            struct sc_str part;
            SC_TRY(sc_regex_group(r, k, &part));
            sc_put_fmt(out, "%s", k ? "," : "");
            if (part.p)
                sc_put_fmt(out, "%td-%td", part.p - s.p, part.p + part.n - s.p);
        }
        sc_put_u8(out, ';');
        SC_TRY(sc_regex_next(r, &found));
    }
    return NULL;
}

/* The byte ranges of all matches and their groups, "none", "invalid" or another error's name. */
static const char *describe(struct sc_arena *a, struct sc_str pattern, struct sc_str s, bool with_pcre) {
    struct sc_regex *r = NULL;
    struct sc_buf out = {0};
    struct sc_error *e = sc_regex_open(pattern, "`rlike`", &r);
    if (!e && !with_pcre)
        sc_regex_avoid_pcre(r);
    if (!e)
        e = describe_matches(r, a, s, &out);
    const char *text = sc_arena_strndup(a, (const char *)out.p, out.n);
    if (e)
        text = e->cls == SC_E_INVALID_PATTERN ? "invalid" : sc_error_name(e);
    sc_error_free(e);
    sc_regex_close(r);
    sc_buf_free(&out);
    return text;
}

/* %XX stands for a byte. */
static struct sc_str unescape(struct sc_arena *a, const char *field) {
    char *bytes = sc_arena_strdup(a, field);
    size_t n = 0;
    for (; *field; field += *field == '%' ? 3 : 1)
        bytes[n++] = *field == '%' ? (char)strtol((char[]){field[1], field[2], 0}, NULL, 16) : *field;
    return (struct sc_str){bytes, n};
}

static bool agrees(char *line, bool show) {
    struct sc_arena a = {0};
    const char *pattern = strsep(&line, "\t");
    const char *subject = strsep(&line, "\t");
    const char *expected = strsep(&line, "\n");
    const char *with = describe(&a, unescape(&a, pattern), unescape(&a, subject), true);
    const char *without = describe(&a, unescape(&a, pattern), unescape(&a, subject), false);
    bool same = !strcmp(with, expected) && !strcmp(without, expected);
    if (!same && show)
        printf("/%.200s/ on '%.60s'\n  Java     %.150s\n  sparkc   %.150s\n  no PCRE2 %.150s\n", pattern, subject,
               expected, with, without);
    sc_arena_free(&a);
    return same;
}

static void answers_are_those_of_java(void **state) {
    FILE *file = fopen(*state, "r");
    assert_non_null(file);
    char *line = NULL;
    size_t capacity = 0;
    unsigned cases = 0;
    unsigned differences = 0;
    for (; getline(&line, &capacity, file) > 0; cases++)
        differences += !agrees(line, differences < SHOWN_MAX);
    free(line);
    fclose(file);
    assert_true(cases > 1000);
    assert_int_equal(differences, 0);
}

/* `text` with the part between « and » repeated. */
static struct sc_str expand(struct sc_arena *a, const char *text, size_t times) {
    const char *open = strstr(text, "«");
    if (!open)
        return (struct sc_str){text, strlen(text)};
    const char *close = strstr(open, "»");
    struct sc_buf b = {0};
    sc_put_bytes(&b, text, (size_t)(open - text));
    for (size_t i = 0; i < times; i++)
        sc_put_bytes(&b, open + 2, (size_t)(close - open - 2));
    struct sc_str rest = expand(a, close + 2, times);
    sc_put_bytes(&b, rest.p, rest.n);
    struct sc_str result = sc_arena_str(a, (struct sc_str){(const char *)b.p, b.n});
    sc_buf_free(&b);
    return result;
}

static void large_inputs_are_answered_or_refused(void **state) {
    (void)state;
    static const struct {
        const char *pattern, *subject;
        size_t times;
        const char *expected;
    } cases[] = {
        {"«left|right|»(up)", "go up", 20000, "3-5,3-5;"},
        {"^(?:a|b)*$", "«ab»", 100000, "0-200000;"},
        {"(?s)<.*?>", "<«é\n»>", 1000000, "0-3000002;"},
        {"(x+)+y", "«x»", 300, "none"},
        {"(?<=:\\s*)\\d", "«word »:  7", 100000, "500003-500004;"},
        {".*(?<=a|bc?)z", "«word »", 100000, "none"},
        {"x{70000}", "«x»", 70001, "0-70000;"},
        {"«(?:»a«)»", "a", 500, "0-1;"},
        {"«(?:»a«)»", "a", 501, "invalid"},
        {"«[»a«]»", "a", 100000, "invalid"},
        {"«[a&&»a]", "a", 100000, "invalid"},
        {"^(x+)+\\1y", "«x»!y", 60, "INVALID_ARGUMENT"},
        {"a.b",
         "a\xff"
         "b",
         0, "0-5;"},
        {"e\\b{g}", "e\u0301e", 0, "3-4;"},
        {"(?=a)\\R*a", "ba", 0, "1-2;"},
        {"(?:.|)a*^", "b", 0, "0-0;"},
        {"", "😀", 0, "0-0;4-4;"},
        {"(?c)a", "a", 0, "UNSUPPORTED_FEATURE"},
    };
    for (size_t i = 0; i < SC_COUNTOF(cases); i++) {
        struct sc_arena a = {0};
        struct sc_str pattern = expand(&a, cases[i].pattern, cases[i].times);
        assert_string_equal(describe(&a, pattern, expand(&a, cases[i].subject, cases[i].times), true),
                            cases[i].expected);
        sc_arena_free(&a);
    }
}

static size_t compiled_bytes(void) {
    FILE *maps = fopen("/proc/self/maps", "re");
    size_t total = 0;
    assert_non_null(maps);
    for (char line[4096], *end; fgets(line, sizeof line, maps);) {
        const size_t from = strtoul(line, &end, 16), to = strtoul(end + 1, &end, 16);
        total += strncmp(end, " rwx", 4) ? 0 : to - from;
    }
    fclose(maps);
    return total;
}

static void a_closed_pattern_leaves_no_compiled_code(void **state) {
    struct sc_arena a = {0};
    size_t after_first = 0;
    (void)state;
    for (int i = 0; i < 10; i++) {
        assert_string_equal(describe(&a, SC_STR("k=([0-9]+)"), SC_STR("k=1"), true), "0-3,2-3;");
        after_first = i ? after_first : compiled_bytes();
    }
    assert_int_equal(compiled_bytes(), after_first);
    sc_arena_free(&a);
}

int main(int argc, char **argv) {
    static char recorded[] = RECORDED;
    const struct CMUnitTest given[] = {cmocka_unit_test_prestate(answers_are_those_of_java, argv[argc - 1])};
    const struct CMUnitTest all[] = {cmocka_unit_test_prestate(answers_are_those_of_java, recorded),
                                     cmocka_unit_test(large_inputs_are_answered_or_refused),
                                     cmocka_unit_test(a_closed_pattern_leaves_no_compiled_code)};
    return argc > 1 ? cmocka_run_group_tests(given, NULL, NULL) : cmocka_run_group_tests(all, NULL, NULL);
}

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "roles/common/conf/security/redact.h"
#include "roles/common/plan/sources/connector.h"

static void check(const char *value, const char *shown, const char *message, const char *expected) {
    struct sc_arena a = {0};
    struct sc_buf context = {0};
    sc_connector_put_secrets(&context, sc_str_c(value), sc_str_c(shown));
    assert_string_equal(sc_connector_redact(&a, (struct sc_str){(const char *)context.p, context.n}, sc_str_c(message)),
                        expected);
    sc_buf_free(&context);
    sc_arena_free(&a);
}

static void a_secret_is_hidden_without_its_key(void **state) {
    (void)state;
    check("hunter2", SC_REDACTED, "hunter2, [hunter2] hunter2", "*******, [*******] *******");
    check("db://ann:sesame@host", "db://ann:******@host", "ann has sesame at host", "ann has ****** at host");
    check("a*b", "a*b", "a*b *", "a*b *");
    check("", SC_REDACTED, "text", "text");
    check("hunter2", SC_REDACTED, "", "");
}

static void only_a_long_secret_is_hidden_inside_a_word(void **state) {
    (void)state;
    check("post", SC_REDACTED, "postgres refuses post", "postgres refuses ****");
    check("0123456789ab", SC_REDACTED, "x0123456789aby", "x************y");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_secret_is_hidden_without_its_key),
        cmocka_unit_test(only_a_long_secret_is_hidden_inside_a_word),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* The SASL client without a KDC: names, the choice of a protection, and servers that cannot be trusted. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "net/sasl/kerberos.h"
#include "net/sasl/sasl.h"
#include "tests/support/sasl_leaks.h"

#define ALL (SC_SASL_AUTH | SC_SASL_AUTH_INT | SC_SASL_AUTH_CONF)

static void expect_error(struct sc_error *e, const char *words) {
    char text[1024] = "";
    if (e)
        sc_error_message(e, text, sizeof text);
    sc_error_free(e);
    if (!strstr(text, words) || strstr(text, "secret"))
        fail_msg("expected %s, got: %s", words, text);
}

static void protections_have_two_spellings(void **state) {
    (void)state;
    assert_int_equal(sc_sasl_parse_protections(SC_STR("auth-conf")), SC_SASL_AUTH_CONF);
    assert_int_equal(sc_sasl_parse_protections(SC_STR("Authentication, integrity,privacy")), ALL);
    assert_int_equal(sc_sasl_parse_protections(SC_STR("auth,none")), 0);
    assert_int_equal(sc_sasl_parse_protections(SC_STR("")), 0);
}

static void principals_get_their_host(void **state) {
    static const char *const invalid[] = {"", "hive", "hive@R", "/h@R", "hive/@R", "a/b/c@R"};
    struct sc_arena a = {0};
    struct sc_principal p;
    (void)state;
    assert_null(sc_kerberos_service_principal(&a, "hive/_HOST@R.COM", "Node.Example", "key", &p));
    assert_string_equal(p.name, "hive/node.example@R.COM");
    assert_string_equal(p.service, "hive");
    assert_string_equal(p.host, "node.example");
    assert_null(sc_kerberos_service_principal(&a, "rm/Fixed", "other", "key", &p));
    assert_string_equal(p.name, "rm/Fixed");
    for (size_t i = 0; i < SC_COUNTOF(invalid); i++)
        expect_error(sc_kerberos_service_principal(&a, invalid[i], "h", "key", &p), "service/_HOST@REALM");
    sc_arena_free(&a);
}

/* `expected` is in the response, or in the error if it has a space. */
static void check_offer(unsigned accepted, const char *offer, const char *expected) {
    const struct sc_sasl_options o = {SC_SASL_DIGEST_MD5, "s", "h", "user", "secret", accepted, "the server", "key"};
    const char *challenge = SC_F("realm=\"h,qop=auth\",nonce=\"abc\",%scharset=utf-8,algorithm=md5-sess", offer);
    struct sc_arena a = {0};
    struct sc_sasl *s = NULL;
    struct sc_str response;
    assert_null(sc_sasl_new(&o, &s));
    assert_null(sc_sasl_step(s, SC_STR(""), &a, &response));
    assert_int_equal(response.n, 0);
    struct sc_error *e = sc_sasl_step(s, sc_str_c(challenge), &a, &response);
    if (strchr(expected, ' ')) {
        expect_error(e, expected);
    } else {
        assert_null(e);
        assert_non_null(strstr(response.p, expected));
        expect_error(sc_sasl_wrap(s, SC_STR("early"), &a, &response), "no security layer");
        expect_error(sc_sasl_step(s, SC_STR("rspauth=00000000000000000000000000000000"), &a, &response), "has failed");
    }
    assert_false(sc_sasl_is_complete(s));
    sc_sasl_free(s);
    sc_arena_free(&a);
}

static void the_strongest_common_protection_is_chosen(void **state) {
    (void)state;
    check_offer(ALL, "", "qop=auth,");
    check_offer(ALL, "qop=\"auth,auth-int,auth-conf\",cipher=\"3des,rc4,des\",", "cipher=rc4,");
    check_offer(ALL, "qop=\"auth,auth-int\",", "qop=auth-int,");
    check_offer(SC_SASL_AUTH | SC_SASL_AUTH_CONF, "qop=\"auth,auth-int\",", "qop=auth,");
    check_offer(SC_SASL_AUTH_CONF, "qop=\"auth\",", "authentication (auth), but key allows only privacy (auth-conf)");
    check_offer(SC_SASL_AUTH_CONF, "qop=\"auth-conf\",cipher=\"des,rc4-40\",", "has failed");
}

static void missing_credentials_name_the_remedy(void **state) {
    const struct sc_sasl_options o = {SC_SASL_GSSAPI, "s", "localhost", .protections = ALL, .peer = "the server"};
    struct sc_arena a = {0};
    struct sc_sasl *s = NULL;
    struct sc_str response;
    const char *user = NULL;
    (void)state;
    setenv("KRB5_CONFIG", "/dev/null", 1);
    setenv("KRB5CCNAME", "MEMORY:empty", 1);
    setenv("KRB5_CLIENT_KTNAME", "/dev/null", 1);
    assert_null(sc_sasl_new(&o, &s));
    expect_error(sc_sasl_step(s, SC_STR(""), &a, &response), "run kinit");
    expect_error(sc_kerberos_user(&a, &user), "run kinit");
    expect_error(sc_kerberos_log_in("user@R", "/nonexistent/keytab"), "check --keytab");
    assert_false(sc_kerberos_is_logged_in());
    sc_sasl_free(s);
    sc_arena_free(&a);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(protections_have_two_spellings),
        cmocka_unit_test(principals_get_their_host),
        cmocka_unit_test(the_strongest_common_protection_is_chosen),
        cmocka_unit_test(missing_credentials_name_the_remedy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

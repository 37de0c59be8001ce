/* The tokens in a container's credentials, and the settings that decide about their renewal. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <sys/stat.h>
#include <unistd.h>

#include "roles/driver/cluster/yarn/container.h"
#include "roles/driver/cluster/yarn/settings.h"

static Hadoop__Credential *credential(struct sc_arena *a, const char *kind, const char *password) {
    Hadoop__Token token = HADOOP__TOKEN__INIT;
    token.password = sc_protobuf_bytes(sc_str_c(password));
    token.kind = token.service = sc_hadoop_chars(kind);
    return sc_hadoop_credential(a, kind, &token);
}

static void expect_password(struct sc_arena *a, const char *kind, const char *expected) {
    const Hadoop__Token *token = NULL;
    assert_null(sc_hadoop_own_token(a, kind, &token));
    assert_true(expected ? token && sc_str_eqc(sc_protobuf_str(token->password), expected) : !token);
}

static void new_tokens_leave_the_other_credentials(void **state) {
    struct sc_arena a = {0};
    Sc__Yarn__Orders orders = SC__YARN__ORDERS__INIT;
    Sc__Yarn__Tokens tokens = SC__YARN__TOKENS__INIT;
    Hadoop__User secret = HADOOP__USER__INIT;
    Hadoop__User *found = NULL;
    Yarn__LaunchContext *context = NULL;
    struct stat status;
    (void)state;
    unsetenv(SC_HADOOP_CREDENTIALS_VARIABLE);
    expect_password(&a, "HIVE", NULL);
    orders.installation = secret.name = sc_hadoop_chars("name");
    tokens.tokens = (Hadoop__Credential *[]){credential(&a, "HDFS", "old"), credential(&a, "HIVE", "kept")};
    tokens.n_tokens = 2;
    assert_null(sc_yarn_launch_context(&a, &orders, "command", &secret.base, &tokens, &context));
    char *path = sc_arena_printf(&a, "%s/credentials-XXXXXX", getenv("TMPDIR") ? getenv("TMPDIR") : "/tmp");
    const int fd = mkstemp(path);
    assert_int_equal(write(fd, context->credentials.data, context->credentials.len), context->credentials.len);
    close(fd);
    setenv(SC_HADOOP_CREDENTIALS_VARIABLE, path, 1);
    expect_password(&a, "HDFS", "old");

    tokens.tokens[0] = credential(&a, "HDFS", "new");
    tokens.n_tokens = 1;
    assert_null(sc_yarn_install_tokens(&tokens));
    expect_password(&a, "HDFS", "new");
    expect_password(&a, "HIVE", "kept");
    expect_password(&a, "OTHER", NULL);
    assert_null(sc_yarn_read_orders(&a, &hadoop__user__descriptor, (void *)&found, NULL));
    assert_string_equal(found->name, "name");
    assert_int_equal(stat(path, &status), 0);
    assert_int_equal(status.st_mode & 0777, 0600);
    unlink(path);
    sc_arena_free(&a);
}

static void renewal_settings_are_checked(void **state) {
    static const struct {
        const char *key, *value;
        bool is_valid, renews;
    } cases[] = {{"spark.security.credentials.renewalRatio", "0.5", true, false},
                 {"spark.security.credentials.renewalRatio", "1"},
                 {"spark.security.credentials.renewalRatio", "nan"},
                 {"spark.kerberos.renewal.credentials", "ccache", true, true},
                 {"spark.kerberos.renewal.credentials", "password"},
                 {"spark.yarn.keytab", "without a principal"}};
    (void)state;
    for (size_t i = 0; i < SC_COUNTOF(cases); i++) {
        struct sc_conf conf = {0};
        struct sc_yarn_renewal_settings settings = {0};
        assert_null(sc_conf_set(&conf, sc_str_c(cases[i].key), sc_str_c(cases[i].value), "the test"));
        struct sc_error *e = sc_yarn_read_renewal(&conf, &settings);
        assert_true(cases[i].is_valid ? !e && settings.renews == cases[i].renews : e && e->cls == SC_E_CONFIG_INVALID);
        sc_error_free(e);
        sc_conf_free(&conf);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(new_tokens_leave_the_other_credentials),
        cmocka_unit_test(renewal_settings_are_checked),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

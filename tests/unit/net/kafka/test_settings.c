/* What librdkafka is told where the effect would take minutes to see, and the warnings about it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/remote.h"
#include "net/kafka/kafka.h"

struct translated {
    char value[64];
    char warning[SC_WARNING_MAX_BYTES];
};

static void remember(void *self, const char *text) {
    struct translated *t = self;
    (void)snprintf(t->warning, sizeof t->warning, "%s", text);
}

static struct translated translate(enum sc_kafka_role role, const char *java, const char *given, const char *native) {
    const struct sc_setting properties[] = {{SC_STR("bootstrap.servers"), SC_STR("b:1")},
                                            {SC_STR("security.protocol"), SC_STR("SSL")},
                                            {sc_str_c(java), sc_str_c(given)}};
    struct translated t = {0};
    struct sc_arena a = {0};
    struct sc_str settings;
    assert_null(sc_kafka_translate(&a, role, properties, java ? 3 : 2, &(struct sc_warner){remember, &t}, &settings));
    for (const char *name = settings.p; name < settings.p + settings.n;) {
        const char *value = name + strlen(name) + 1;
        if (!strcmp(name, native))
            (void)snprintf(t.value, sizeof t.value, "%s", value);
        name = value + strlen(value) + 1;
    }
    sc_arena_free(&a);
    return t;
}

static void idle_connections_close_before_azure_drops_them(void **state) {
    (void)state;
    for (enum sc_kafka_role role = SC_KAFKA_CONSUMER; role <= SC_KAFKA_PRODUCER; role++) {
        struct translated t = translate(role, NULL, NULL, "connections.max.idle.ms");
        assert_in_range(strtol(t.value, NULL, 10), 1, 239999);
        t = translate(role, "connections.max.idle.ms", "-1", "connections.max.idle.ms");
        assert_string_equal(t.value, "0");
        t = translate(role, NULL, NULL, "socket.keepalive.enable");
        assert_string_equal(t.value, "true");
        t = translate(role, "socket.keepalive.enable", "false", "socket.keepalive.enable");
        assert_string_equal(t.value, "false");
        assert_string_equal(t.warning, "");
    }
}

static void what_does_not_act_as_given_gets_a_warning(void **state) {
    struct translated t = translate(SC_KAFKA_CONSUMER, "request.timeout.ms", "1200000", "socket.timeout.ms");
    (void)state;
    assert_string_equal(t.value, "300000");
    assert_non_null(strstr(t.warning, "kafka.request.timeout.ms is taken as 300000"));
    t = translate(SC_KAFKA_PRODUCER, "request.timeout.ms", "600000", "request.timeout.ms");
    assert_string_equal(t.value, "600000");
    assert_string_equal(t.warning, "");
    t = translate(SC_KAFKA_CONSUMER, "ssl.protocol", "TLSv1.2", "ssl.cipher.suites");
    assert_non_null(strstr(t.warning, "still uses TLS 1.3"));
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(idle_connections_close_before_azure_drops_them),
        cmocka_unit_test(what_does_not_act_as_given_gets_a_warning),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* A role that has closed its links ends when none is left, so one that opens later must not stay. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "roles/common/proto/peers.h"

static const struct sc_link_events *events;

static void close_link(struct sc_link *l) {
    events->closed(l, NULL);
}

static void count_closed(void *count, uint64_t peer SC_UNUSED, struct sc_error *why) {
    assert_null(why);
    ++*(int *)count;
}

static void a_link_that_opens_after_the_end_is_closed(void **state SC_UNUSED) {
    struct sc_link early = {.close = close_link}, late = early;
    struct sc_outbox outbox = {0};
    int n_closed = 0;
    struct sc_peers peers = {.closed = count_closed, .arg = &n_closed, .outbox = &outbox};
    uint64_t id;
    assert_non_null(events = sc_peers_add(&peers, &early, &id));
    sc_peers_flush(&peers);
    assert_int_equal(peers.n, 1);
    sc_peers_close_all(&peers);
    assert_non_null(sc_peers_add(&peers, &late, &id));
    sc_peers_flush(&peers);
    assert_int_equal(peers.n, 0);
    assert_int_equal(n_closed, 2);
    sc_peers_free(&peers);
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_link_that_opens_after_the_end_is_closed)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}

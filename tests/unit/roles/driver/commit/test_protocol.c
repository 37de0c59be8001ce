/* The table of outcomes in protocol.c, its retry loop, and what is reported. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "net/loop/loop.h"
#include "roles/driver/commit/protocol.h"

static unsigned n_warnings;

static void count_warning(void *self, const char *text) {
    (void)self;
    assert_non_null(strstr(text, "is committed"));
    n_warnings++;
}

static const struct sc_warner warner = {.warn = count_warning};

static enum sc_error_class take_class(struct sc_error *e) {
    const enum sc_error_class cls = e ? e->cls : SC_E_NONE;
    sc_error_free(e);
    return cls;
}

static struct sc_error *refusal(void) {
    return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "this"});
}

struct finding {
    bool is_answered, is_unreadable;
    enum sc_commit_outcome found, outcome;
    enum sc_error_class reported;
};

static struct sc_error *inspect(void *arg, enum sc_commit_outcome *ret) {
    const struct finding *f = arg;
    *ret = f->found;
    return f->is_unreadable ? sc_error_no_memory() : NULL;
}

static void only_a_reply_and_the_state_prove_a_failure(void **state) {
    struct finding all[] = {
        {true, false, SC_COMMITTED, SC_COMMITTED, SC_E_NONE},
        {false, false, SC_COMMITTED, SC_COMMITTED, SC_E_NONE},
        {true, false, SC_NOT_COMMITTED, SC_NOT_COMMITTED, SC_E_UNSUPPORTED_FEATURE},
        {false, false, SC_NOT_COMMITTED, SC_COMMIT_UNKNOWN, SC_E_STORAGE_OUTCOME_UNKNOWN},
        {true, false, SC_COMMIT_UNKNOWN, SC_COMMIT_UNKNOWN, SC_E_STORAGE_OUTCOME_UNKNOWN},
        {true, true, SC_NOT_COMMITTED, SC_COMMIT_UNKNOWN, SC_E_STORAGE_OUTCOME_UNKNOWN},
        {true, true, SC_COMMITTED, SC_COMMIT_UNKNOWN, SC_E_STORAGE_OUTCOME_UNKNOWN},
    };
    (void)state;
    for (size_t i = 0; i < SC_COUNTOF(all); i++) {
        const struct sc_commit_doubt doubt = {"t", all[i].is_answered, inspect, &all[i], &warner};
        enum sc_commit_outcome outcome;
        assert_int_equal(take_class(sc_commit_resolve(&doubt, refusal(), &outcome)), all[i].reported);
        assert_int_equal(outcome, all[i].outcome);
    }
}

static void errors_obey_the_outcome(void **state) {
    (void)state;
    n_warnings = 0;
    assert_int_equal(take_class(sc_commit_report(SC_NOT_COMMITTED, &warner, refusal())), SC_E_UNSUPPORTED_FEATURE);
    assert_int_equal(take_class(sc_commit_report(SC_COMMIT_UNKNOWN, &warner, sc_error_no_memory())),
                     SC_E_STORAGE_OUTCOME_UNKNOWN);
    assert_int_equal(take_class(sc_commit_report(SC_COMMITTED, &warner, sc_commit_incomplete("t", "wait", refusal()))),
                     SC_E_INCOMPLETE_COMMIT);
    assert_null(sc_commit_result_lost(NULL));
    assert_int_equal(take_class(sc_commit_result_lost(sc_error_no_memory())), SC_E_COMMIT_RESULT_LOST);
    assert_int_equal(take_class(sc_commit_result_lost(sc_commit_unknown("t", refusal()))),
                     SC_E_STORAGE_OUTCOME_UNKNOWN);
    assert_int_equal(n_warnings, 0);
    assert_null(sc_commit_report(SC_COMMITTED, &warner, sc_error_no_memory()));
    assert_int_equal(n_warnings, 1);
}

struct race {
    int64_t n_lost, n_attempts;
    enum sc_commit_outcome last;
};

static struct sc_error *run_race(void *arg, struct sc_commit_attempt *attempt) {
    struct race *r = arg;
    assert_int_equal(attempt->number, r->n_attempts++);
    assert_int_equal(attempt->a->total, 0);
    assert_non_null(sc_arena_alloc(attempt->a, 100));
    attempt->outcome = attempt->number < r->n_lost ? SC_NOT_COMMITTED : r->last;
    return attempt->outcome == SC_COMMIT_UNKNOWN ? sc_commit_unknown("t", NULL) : NULL;
}

static struct sc_error *give_up(void *arg, int64_t n_attempts) {
    assert_int_equal(n_attempts, ((const struct race *)arg)->n_attempts);
    return refusal();
}

static void only_a_lost_race_is_tried_again(void **state) {
    const struct {
        struct race race;
        int64_t n_attempts;
        enum sc_commit_outcome outcome;
        enum sc_error_class reported;
    } all[] = {
        {{3, 0, SC_COMMITTED}, 4, SC_COMMITTED, SC_E_NONE},
        {{1, 0, SC_COMMIT_UNKNOWN}, 2, SC_COMMIT_UNKNOWN, SC_E_STORAGE_OUTCOME_UNKNOWN},
        {{9, 0, SC_COMMITTED}, 4, SC_NOT_COMMITTED, SC_E_UNSUPPORTED_FEATURE},
    };
    (void)state;
    for (size_t i = 0; i < SC_COUNTOF(all); i++) {
        struct race race = all[i].race;
        const struct sc_commit_loop loop = {run_race, give_up, &race, 3, INT32_MAX, .clock = sc_system_clock()};
        enum sc_commit_outcome outcome;
        assert_int_equal(take_class(sc_commit_retry(&loop, &outcome)), all[i].reported);
        assert_int_equal(outcome, all[i].outcome);
        assert_int_equal(race.n_attempts, all[i].n_attempts);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_reply_and_the_state_prove_a_failure),
        cmocka_unit_test(errors_obey_the_outcome),
        cmocka_unit_test(only_a_lost_race_is_tried_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

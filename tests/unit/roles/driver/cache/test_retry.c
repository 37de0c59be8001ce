/* Which losses of datasets a job outlives. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "roles/driver/cache/dataset.h"

static bool retries(struct sc_losses *losses, unsigned n_finished) {
    struct sc_error *e = SC_ERR(DATASET_LOST, {"finishedTasks", SC_F("%u", n_finished)});
    const bool again = sc_dataset_should_retry(&e, losses);
    assert_true(again == (e == NULL));
    sc_error_free(e);
    return again;
}

static void a_job_that_gets_further_goes_on(void **state) {
    struct sc_losses losses = {0};
    (void)state;
    for (unsigned furthest = 1; furthest < 100; furthest++)
        for (unsigned i = 0; i < 7; i++)
            assert_true(retries(&losses, i ? furthest / 2 : furthest));
}

static void regaining_lost_ground_is_no_progress(void **state) {
    struct sc_losses losses = {0};
    (void)state;
    assert_true(retries(&losses, 7));
    for (unsigned n_finished = 1; n_finished < 7; n_finished++)
        assert_true(retries(&losses, n_finished));
    assert_false(retries(&losses, 7));
}

static void other_errors_stay(void **state) {
    struct sc_error *e = SC_ERR(CHECKPOINT_LOST, {"rddBlockId", "rdd_1_0"});
    (void)state;
    assert_false(sc_dataset_should_retry(&e, &(struct sc_losses){0}));
    assert_non_null(e);
    sc_error_free(e);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_job_that_gets_further_goes_on),
        cmocka_unit_test(regaining_lost_ground_is_no_progress),
        cmocka_unit_test(other_errors_stay),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

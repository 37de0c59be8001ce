/* Recycled buffers: large enough for whoever gets them, and kept only within the limit and for a time. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <malloc.h>

#include "base/checked.h"
#include "base/recycle.h"

static void buffers_are_large_enough_and_aligned(void **state) {
    (void)state;
    sc_recycle_set_limit((size_t)64 << 20);
    for (size_t bytes = 4096; bytes < (size_t)10 << 20; bytes += 4096) {
        void *p = sc_recycle_alloc_aligned(bytes);
        assert_true(p && (uintptr_t)p % 64 == 0 && malloc_usable_size(p) >= bytes);
        sc_recycle_free(p, bytes);
    }
    sc_recycle_set_limit(0);
}

static void the_limit_and_age_decide_what_waits(void **state) {
    (void)state;
    const size_t bytes = (size_t)1 << 20;
    if (SC_ASAN) /* nothing waits */
        return;
    void *buffers[18];
    sc_recycle_set_limit(16 * bytes);
    for (size_t i = 0; i < SC_COUNTOF(buffers); i++)
        buffers[i] = sc_recycle_alloc(bytes);
    for (size_t i = 0; i < 17; i++) /* the last is beyond the limit */
        sc_recycle_free(buffers[i], bytes);
    sc_recycle_expire();
    assert_ptr_equal(sc_recycle_alloc(bytes - 1), buffers[15]);
    sc_recycle_free(buffers[15], bytes - 1);
    sc_recycle_expire();
    sc_recycle_expire();
    sc_recycle_free(buffers[17], bytes); /* there is room again */
    assert_ptr_equal(sc_recycle_alloc(bytes), buffers[17]);
    sc_recycle_set_limit(0);
    sc_recycle_free(buffers[17], bytes);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(buffers_are_large_enough_and_aligned),
        cmocka_unit_test(the_limit_and_age_decide_what_waits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

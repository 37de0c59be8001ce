/* Skips a cmocka test with a line that tests/run.py shows. */
#ifndef SC_TESTS_SUPPORT_SKIP_H
#define SC_TESTS_SUPPORT_SKIP_H

#include <stdlib.h>

#define SKIP_IF(condition, reason)                            \
    do {                                                      \
        if (condition) {                                      \
            print_message("skip %s: %s\n", __func__, reason); \
            skip();                                           \
        }                                                     \
    } while (0)

/* tests/external/arm64_run.sh sets the variable. */
#define SKIP_UNDER_QEMU(reason) SKIP_IF(getenv("SC_TEST_EMULATED"), "qemu-user " reason)

#endif

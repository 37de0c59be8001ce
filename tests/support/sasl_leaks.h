/* For a test program that uses DIGEST-MD5: LeakSanitizer passes over what the plug-in of Cyrus SASL allocates. That
 * loses its state when it is registered again, and Debian's never frees the cipher that it fetches from OpenSSL. A
 * connection that we do not dispose of is still reported, because the library itself allocates it. */
#ifndef SC_TESTS_SUPPORT_SASL_LEAKS_H
#define SC_TESTS_SUPPORT_SASL_LEAKS_H

#include "base/checked.h"

#if SC_ASAN
#include <sanitizer/asan_interface.h>
#include <sanitizer/lsan_interface.h>

__attribute__((visibility("default"))) const char *__lsan_default_suppressions(void) {
    return "leak:libdigestmd5.so";
}

/* OpenSSL has no frame pointers, so the fast unwinder does not reach its caller. */
__attribute__((visibility("default"))) const char *__asan_default_options(void) {
    return "fast_unwind_on_malloc=0";
}
#endif

#endif

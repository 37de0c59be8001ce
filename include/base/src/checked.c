#include "base/checked.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#if SC_ASAN
#include <sanitizer/asan_interface.h>
#else
#define ASAN_POISON_MEMORY_REGION(p, bytes) ((void)0)
#define ASAN_UNPOISON_MEMORY_REGION(p, bytes) ((void)0)
#endif

/* As pointers and lengths, both are invalid. */
#define ALLOCATED_BYTE 0xa5
#define FREED_BYTE 0xdb
/* The rest of a large allocation may never be touched, and must not become resident. */
#define ALLOCATED_FILL_BYTES ((size_t)16 << 10)
#define FREED_FILL_BYTES ((size_t)1 << 20)

bool sc_stress_is_on_(enum sc_stress stress) {
    static const char *const names[] = {[SC_STRESS_SIZES] = "sizes",
                                        [SC_STRESS_FORMS] = "forms",
                                        [SC_STRESS_HASHES] = "hashes",
                                        [SC_STRESS_SPLITS] = "splits"};
    static atomic_uint cached; /* a bit for each stress that is on, and one more, so that it is not zero */
    unsigned on = atomic_load_explicit(&cached, memory_order_relaxed);
    if (!on) {
        const char *off = getenv("SC_CHECKED_OFF");
        on = 1u << SC_COUNTOF(names);
        for (unsigned i = 0; i < SC_COUNTOF(names); i++)
            on |= off && strstr(off, names[i]) ? 0 : 1u << i;
        atomic_store_explicit(&cached, on, memory_order_relaxed);
    }
    return on >> stress & 1;
}

void sc_mark_(enum sc_mark mark, void *p, size_t bytes) {
    if (!bytes)
        return;
    if (mark != SC_MARK_NO_ACCESS)
        ASAN_UNPOISON_MEMORY_REGION(p, bytes);
    if (SC_CHECKED && mark == SC_MARK_ALLOCATED)
        memset(p, ALLOCATED_BYTE, SC_MIN(bytes, ALLOCATED_FILL_BYTES));
    if (SC_CHECKED && mark == SC_MARK_FREED)
        memset(p, FREED_BYTE, SC_MIN(bytes, FREED_FILL_BYTES));
    if (mark == SC_MARK_FREED || mark == SC_MARK_NO_ACCESS)
        ASAN_POISON_MEMORY_REGION(p, bytes);
}

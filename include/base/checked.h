/* The checked build (`make CHECKED=1`), in which small tests meet the faults of large data: see CONTRIBUTING.md.
 *
 * Code for it stands behind `if (SC_CHECKED)`, so that every build compiles it and the ordinary one drops it.
 * All functions are thread-safe and cannot fail. */
#ifndef SC_BASE_CHECKED_H
#define SC_BASE_CHECKED_H

#include "base/attr.h"

#ifndef SC_CHECKED
#define SC_CHECKED 0
#endif

#if defined __SANITIZE_ADDRESS__
#define SC_ASAN 1
#elif defined __has_feature
#define SC_ASAN __has_feature(address_sanitizer)
#else
#define SC_ASAN 0
#endif

/* What changes how a query runs. The variable SC_CHECKED_OFF lists those to turn off, in lower case. */
enum sc_stress {
    SC_STRESS_SIZES,  /* roles/common/column/sizes.h */
    SC_STRESS_FORMS,  /* batches come as constants, dictionaries and selections in turn */
    SC_STRESS_HASHES, /* similar values have equal hashes */
    SC_STRESS_SPLITS, /* the sizes that decide how many partitions and files there are */
};

bool sc_stress_is_on_(enum sc_stress stress);
static inline bool sc_stresses(enum sc_stress stress) {
    return SC_CHECKED && sc_stress_is_on_(stress);
}

/* What an allocator of ours reports about the memory that it manages. The checked build overwrites it, and
 * AddressSanitizer poisons it. */
enum sc_mark {
    SC_MARK_ALLOCATED,  /* accessible, with undefined content */
    SC_MARK_FREED,      /* inaccessible, and its content is gone */
    SC_MARK_NO_ACCESS,  /* inaccessible; the content stays */
    SC_MARK_ACCESSIBLE, /* the content stays. Required before munmap, after which the addresses are used again */
};

void sc_mark_(enum sc_mark mark, void *p, size_t bytes);
static inline void sc_mark(enum sc_mark mark, void *p, size_t bytes) {
    if (SC_CHECKED + SC_ASAN > 0)
        sc_mark_(mark, p, bytes);
}

#endif

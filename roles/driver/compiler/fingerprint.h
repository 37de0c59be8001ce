/* Fingerprints of analyzed plans. Two plans have the same one if they differ at most in the ids and names of their
 * columns, and in their hints. Fingerprints hold within one process and are not stored. */
#ifndef SC_COMPILER_FINGERPRINT_H
#define SC_COMPILER_FINGERPRINT_H

#include "logical.h"

struct sc_fingerprint {
    uint64_t words[2];
};

/* `scratch` is used until it returns. */
struct sc_error *sc_logical_fingerprint(struct sc_arena *scratch, const struct sc_logical *plan,
                                        struct sc_fingerprint *ret);

#endif

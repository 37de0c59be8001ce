/* The sizes of sizes.def: constants in the ordinary build, and tiny in the checked one (base/checked.h).
 * Include it only in .c files, so that a new row compiles few objects. */
#ifndef SC_COLUMN_SIZES_H
#define SC_COLUMN_SIZES_H

#include "base/checked.h"

struct sc_size {
    uint64_t usual, least;
    enum sc_stress stress;
};

#define SC_SIZE_ROW(id, usual, least, stress) \
    SC_UNUSED static const struct sc_size sc_size_##id = {usual, least, SC_STRESS_##stress};
#include "roles/common/column/sizes.def"
#undef SC_SIZE_ROW

#define SC_SIZE_PIECES 4u

static inline uint64_t sc_size_shrunk_(struct sc_size size, uint64_t total) {
    return SC_MIN(size.usual, SC_MAX(size.least, total / SC_SIZE_PIECES | 1));
}

/* `total` is the amount to divide, or the amount so far, or 0 where small pieces cost little. The size grows with it,
 * so that small and large tests alike cross a few borders. Only the checked build evaluates it. */
#define SC_SIZE(id, total) \
    (sc_stresses(sc_size_##id.stress) ? sc_size_shrunk_(sc_size_##id, (total)) : sc_size_##id.usual)

#endif

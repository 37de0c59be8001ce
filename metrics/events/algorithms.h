/* The rows of algorithms.def, and sets of them: a uint32_t with a bit for each. Pure. */
#ifndef SC_EVENTS_ALGORITHMS_H
#define SC_EVENTS_ALGORITHMS_H

#include "base/str.h"

enum sc_algorithm {
    SC_ALGORITHM_NONE,
#define SC_ALGORITHM(id, name) SC_ALGORITHM_##id,
#include "algorithms.def"
#undef SC_ALGORITHM
    SC_ALGORITHM_COUNT
};
_Static_assert(SC_ALGORITHM_COUNT <= 32, "a set has a bit for each");

#define SC_ALGORITHM_BIT(id) ((uint32_t)1 << SC_ALGORITHM_##id)

const char *sc_algorithm_name(enum sc_algorithm algorithm);

/* Has room for every name and its separator. */
struct sc_algorithms_text {
    char text[sizeof(
#define SC_ALGORITHM(id, name) name ", "
#include "algorithms.def"
#undef SC_ALGORITHM
        )];
};

/* The names, separated by ", ". Bits without a row are ignored. */
const char *sc_algorithms_format(uint32_t set, struct sc_algorithms_text *to);
#define SC_ALGORITHMS_TEXT(set) sc_algorithms_format(set, &(struct sc_algorithms_text){0})
/* The reverse. Unknown names, such as those of a later release, are ignored. */
uint32_t sc_algorithms_parse(struct sc_str text);

#endif

#include "algorithms.h"

#include <stdio.h>

const char *sc_algorithm_name(enum sc_algorithm algorithm) {
    static const char *const names[SC_ALGORITHM_COUNT] = {
        "",
#define SC_ALGORITHM(id, name) name,
#include "algorithms.def"
#undef SC_ALGORITHM
    };
    return names[algorithm];
}

const char *sc_algorithms_format(uint32_t set, struct sc_algorithms_text *to) {
    size_t n = 0;
    to->text[0] = 0;
    for (enum sc_algorithm i = SC_ALGORITHM_NONE + 1; i < SC_ALGORITHM_COUNT; i++)
        if (set >> i & 1)
            n += (size_t)snprintf(to->text + n, sizeof to->text - n, "%s%s", n ? ", " : "", sc_algorithm_name(i));
    return to->text;
}

uint32_t sc_algorithms_parse(struct sc_str text) {
    uint32_t set = 0;
    for (size_t from = 0, to = 0; from < text.n; from = to + strlen(", ")) {
        for (to = from; to < text.n && text.p[to] != ',';)
            to++;
        for (enum sc_algorithm i = SC_ALGORITHM_NONE + 1; i < SC_ALGORITHM_COUNT; i++)
            set |= (uint32_t)sc_str_eqc(sc_str_sub(text, from, to), sc_algorithm_name(i)) << i;
    }
    return set;
}

/* Paths without [*] into texts of standard JSON, in one pass and without an index. The answers are those of path.h,
 * which judges every text that is declined here. One thread at a time. */
#ifndef SC_JSON_LOOKUP_H
#define SC_JSON_LOOKUP_H

#include "path.h"

#define SC_JSON_LOOKUP_PATHS_MAX 64u

struct sc_json_lookup { /* zeroed to begin with */
    struct sc_buf text;
    struct sc_json_backoff backoff;
};

void sc_json_lookup_free(struct sc_json_lookup *l);

/* Sets `found` and `out` of each match, as sc_json_paths_get does. False: the text or a path is declined, as when a
 * path leads to an object or an array. `a`: for strings with escapes. */
bool sc_json_lookup(struct sc_json_lookup *l, struct sc_str text, struct sc_json_match *matches, uint32_t n,
                    struct sc_arena *a);

#endif

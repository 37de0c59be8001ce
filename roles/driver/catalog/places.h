/* Comparing paths by what they lead to. Local paths are followed through symbolic links; remote ones, and those that
 * cannot be reached, are judged by their spelling. Any thread. */
#ifndef SC_CATALOG_PLACES_H
#define SC_CATALOG_PLACES_H

#include "base/storage.h"

/* A spelling that is equal for all paths to one place, for sc_path_is_within; in `a`. It is not for opening. */
struct sc_error *sc_place_of(struct sc_arena *a, const struct sc_storage *s, struct sc_str path, struct sc_str *ret);
struct sc_error *sc_place_is_same(struct sc_arena *a, const struct sc_storage *s, struct sc_str x, struct sc_str y,
                                  bool *ret);
/* Is `path` the directory or below it? Then *ret_rest (may be NULL) is what follows the directory. */
struct sc_error *sc_place_is_within(struct sc_arena *a, const struct sc_storage *s, struct sc_str path,
                                    struct sc_str directory, bool *ret, struct sc_str *ret_rest);

#endif

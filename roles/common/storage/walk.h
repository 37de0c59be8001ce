/* Finding the files of a query on remote storage with few requests, and those at once. Results are in the arena. */
#ifndef SC_STORAGE_WALK_H
#define SC_STORAGE_WALK_H

#include "base/remote.h"

#define SC_PROBE_ENTRIES 1000u /* one response of an object store */

/* A first look at a path. */
struct sc_probe {
    enum { SC_PROBE_MISSING, SC_PROBE_FILE, SC_PROBE_DIRECTORY } found;
    struct sc_listing entries; /* the file itself, or about SC_PROBE_ENTRIES of all that is below the directory */
};

struct sc_error *sc_storage_probe(struct sc_arena *a, const struct sc_storage *s, struct sc_str path,
                                  struct sc_probe *ret);
bool sc_storage_is_pattern(struct sc_str path); /* the query of a URL is none */
/* Keeps the files of a recursive listing of `directory` that are not hidden, nor in a hidden directory. */
void sc_listing_keep_visible(struct sc_listing *l, struct sc_str directory);
/* The visible files below a directory, which may be missing. */
struct sc_error *sc_storage_walk(struct sc_arena *a, const struct sc_storage *s, struct sc_str directory,
                                 struct sc_listing *ret);
/* The same for n directories, none of which is in another. `root`, unless it is empty, contains little else than
 * those: many small ones are then found by listing it. */
struct sc_error *sc_storage_walk_each(struct sc_arena *a, const struct sc_storage *s, struct sc_str root,
                                      const struct sc_str *directories, size_t n, struct sc_listing *ret);
/* For sc_storage_expand: unsorted, and a file may be there twice. */
struct sc_error *sc_storage_expand_remote(struct sc_arena *a, const struct sc_storage *s, struct sc_str path,
                                          struct sc_listing *ret);

#endif

/* Work that waits for remote storage, done many items at a time. */
#ifndef SC_STORAGE_PARALLEL_H
#define SC_STORAGE_PARALLEL_H

#include "base/storage.h"

/* `a` is the calling thread's own, and ends with the arena given to sc_storage_for_each. */
typedef struct sc_error *sc_storage_item_fn(struct sc_arena *a, void *arg, size_t i);

/* Calls `fn` for each i below n: in order on this thread if `example`, a path that they work on, is local, and else on
 * several threads. After an error no further item is begun; that of the lowest item is returned. */
struct sc_error *sc_storage_for_each(struct sc_arena *a, const struct sc_storage *s, struct sc_str example, size_t n,
                                     sc_storage_item_fn *fn, void *arg);
/* Likewise, with one of the storage's own functions, such as s->make_dir, for each path. */
struct sc_error *sc_storage_for_each_path(const struct sc_storage *s, const struct sc_str *paths, size_t n,
                                          struct sc_error *(*fn)(void *self, struct sc_str path));

#endif

/* Open files of a scan with what a format learned from them, counted and shared through a sc_file_cache. */
#ifndef SC_FORMATS_FILES_H
#define SC_FORMATS_FILES_H

#include <stdatomic.h>

#include "roles/common/formats/format.h"

struct sc_table_file {
    const struct sc_storage *storage;
    struct sc_file *file;
    struct sc_str path;
    uint64_t size;
    int64_t mtime_us;
    void *meta; /* the format's own, immutable; may be NULL */
    void (*free_meta)(void *meta);
    atomic_uint refs;
    uint64_t used; /* the cache's clock at the last use */
};

/* Reads what the format needs of a file that was just opened: sets meta and free_meta. */
typedef struct sc_error *sc_file_load_fn(struct sc_table_file *f, const struct sc_cancel *cancel);

/* Opens the file, or takes it from env->files when it is there with this size, time and `load`'s kind of meta. A file that is
 * no longer as planned is an error. Give it back with sc_table_file_put. */
struct sc_error *sc_table_file_get(const struct sc_reader_env *env, struct sc_str path, uint64_t size, int64_t mtime_us, sc_file_load_fn *load,
                                   struct sc_table_file **ret);
void sc_table_file_put(struct sc_table_file *f); /* NULL is fine */

#endif

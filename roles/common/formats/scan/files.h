/* Open files of a scan with what a format learned from them, counted and shared through a sc_file_cache. */
#ifndef SC_FORMATS_FILES_H
#define SC_FORMATS_FILES_H

#include <stdatomic.h>

#include "base/remote.h"
#include "roles/common/formats/format.h"

struct sc_table_file {
    const struct sc_storage *storage; /* the opener's while it is loaded; after that, only to close it */
    struct sc_file *file;
    struct sc_str path;
    uint64_t size;
    int64_t mtime_us;
    uint64_t version;
    void *meta; /* the format's own, immutable; may be NULL */
    void (*free_meta)(void *meta);
    size_t meta_bytes; /* its memory, where that can be large */
    struct sc_table_file *footer; /* a footer cache's entry, which owns `path` and `meta`; held. NULL: they are this file's own */
    atomic_uint refs;
    uint64_t used; /* the cache's clock at the last use */
};

/* Reads what the format needs of a file that was just opened: sets meta, free_meta and meta_bytes. */
typedef struct sc_error *sc_file_load_fn(struct sc_table_file *f, const struct sc_cancel *cancel);

/* Opens the file, or takes it from env->files when it is there with this size, time and `load`'s kind of meta. A file that is
 * no longer as planned is an error. Give it back with sc_table_file_put. */
struct sc_error *sc_table_file_get(const struct sc_reader_env *env, struct sc_file_info file, sc_file_load_fn *load, struct sc_table_file **ret);
/* Likewise for a file of unknown size that never changes, so that a store is asked for that once. Only `file` is set. */
struct sc_error *sc_immutable_file_get(const struct sc_reader_env *env, struct sc_str path, struct sc_table_file **ret);
void sc_table_file_put(struct sc_table_file *f); /* NULL is fine */

#define SC_PREFETCH_GAP ((uint64_t)1 << 20) /* fewer bytes cost less than another request */

static inline struct sc_file_info sc_split_file(const struct sc_split *s) {
    return (struct sc_file_info){s->path, s->file_size, s->mtime_us, .version = s->version};
}

/* By the format's `prefetch`, or else the splits' bytes and those around them. The storage's `release` ends it. */
struct sc_error *sc_format_prefetch(const struct sc_format *format, const struct sc_scan *scan, const struct sc_split *splits,
                                    uint32_t n, const struct sc_reader_env *env, struct sc_prefetch **ret);
struct sc_error *sc_prefetch_bytes(const struct sc_split *splits, uint32_t n, const struct sc_reader_env *env,
                                   struct sc_prefetch **ret);
/* Of the split's file; the range may go beyond its end. */
struct sc_error *sc_prefetch_range(const struct sc_split *split, struct sc_byte_range range, const struct sc_reader_env *env,
                                   struct sc_prefetch **ret);

#endif

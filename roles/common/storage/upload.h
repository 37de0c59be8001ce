/* Names of the files of a write to an object store. They cannot be renamed, so whoever writes one chooses its name. */
#ifndef SC_STORAGE_UPLOAD_H
#define SC_STORAGE_UPLOAD_H

#include "base/storage.h"

#define SC_WRITE_ID_CHARS 36u /* a UUID, with which the name of a staging directory ends */

struct sc_upload_name {
    struct sc_str directory, staging;
    struct sc_str unique; /* the file's name in `staging`, which no other attempt uses */
    uint32_t task;        /* these three order the files of a write, as their names do */
    uint64_t order;
    uint32_t sequence;
    struct sc_str bucket; /* "_00003", or empty */
    bool is_partitioned;
    struct sc_str suffix; /* ".snappy.parquet" */
};

struct sc_error *sc_upload_path(struct sc_arena *a, const struct sc_upload_name *name, struct sc_str *ret);
/* Starts the upload; *ret_path, in `a`, is where the file will be. */
struct sc_error *sc_upload_create(struct sc_arena *a, const struct sc_storage *s, const struct sc_upload_name *name,
                                  struct sc_str *ret_path, struct sc_sink **ret);

#endif

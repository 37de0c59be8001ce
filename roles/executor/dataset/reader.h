/* The chunks of one partition of a dataset, column by column. One thread at a time. */
#ifndef SC_EXECUTOR_DATASET_READER_H
#define SC_EXECUTOR_DATASET_READER_H

#include "base/storage.h"
#include "store.h"

#define SC_CHUNK_PINS_MAX 4u

struct sc_chunk_reader {
    /* The caller sets these, which are borrowed, and zeroes the rest. */
    struct sc_shard_store *store; /* NULL: there are no shards */
    const struct sc_storage *storage;
    const struct sc_cancel *cancel;
    struct sc_str name; /* of the dataset, for errors */
    uint32_t n_columns;

    struct sc_dataset_split split;
    uint64_t next, end; /* chunks of a shard, else bytes */
    /* A shard. */
    struct sc_shard_group *group;
    const struct sc_shard *shard;
    struct sc_page *pages[SC_CHUNK_PINS_MAX + 1]; /* pinned; the last one only until the next call */
    uint32_t n_pages;
    /* A file, or the split's own bytes. */
    struct sc_file *file;
    uint64_t *offsets; /* of the chunk's columns, and of its end */
    struct sc_buf bytes;
    struct sc_buf ahead; /* of a remote file, the bytes from ahead_offset on */
    uint64_t ahead_offset;
};

/* Leaves the partition before, if any. DATASET_LOST if this executor does not have the shard. */
struct sc_error *sc_chunk_reader_open(struct sc_chunk_reader *r, const struct sc_split *split);
/* Goes to the next chunk; *ret_rows is 0 at the end. */
struct sc_error *sc_chunk_reader_next(struct sc_chunk_reader *r, uint32_t *ret_rows);
/* The block of a column below n_columns, valid until the next call. With *ret_is_resident it has never left
 * memory, and is valid until the next chunk. */
struct sc_error *sc_chunk_reader_column(struct sc_chunk_reader *r, uint32_t column, struct sc_str *ret,
                                        bool *ret_is_resident);
void sc_chunk_reader_free(struct sc_chunk_reader *r);

#endif

/* The rows that a map task has not yet made blocks of, column by column, with the partition of each.
 *
 * Rows are appended as they come. Sorting moves one column at a time, by a counting sort that is stable, after which a
 * partition's rows are a slice of every column. With a few thousand rows for each partition, all of that happens in the
 * processor's cache. One thread at a time. */
#ifndef SC_EXECUTOR_SHUFFLE_CHUNK_H
#define SC_EXECUTOR_SHUFFLE_CHUNK_H

#include "roles/executor/memory/rows.h"

struct sc_chunk_column {
    const struct sc_type *type;
    uint8_t phys; /* nested values are strings (column/pack.h) */
    bool has_null;
    void *values;      /* zeros where null */
    uint8_t *is_valid; /* by row, if has_null */
};

struct sc_shuffle_chunk {
    struct sc_chunk_column *cols;
    uint32_t n_cols, n_partitions;
    uint32_t n, cap;      /* rows */
    size_t row_bytes;     /* without long strings */
    uint32_t *partitions; /* by row, until they are sorted */
    uint32_t *ends;       /* by partition, once they are */
    void *spare;          /* as large as any column */
    struct sc_rows heap;  /* no rows, only long strings and dictionaries */
    struct sc_arena *scratch;
};

/* `a` and the schema outlive the chunk. */
struct sc_error *sc_chunk_init(struct sc_shuffle_chunk *c, struct sc_arena *a, struct sc_account *mem,
                               const struct sc_schema *schema, uint32_t n_partitions);
size_t sc_chunk_bytes(const struct sc_shuffle_chunk *c); /* that its rows take */

/* Copies the selected rows; partitions[i] is that of the i-th. */
struct sc_error *sc_chunk_append(struct sc_shuffle_chunk *c, const struct sc_batch *b, const uint32_t *partitions);
void sc_chunk_sort(struct sc_shuffle_chunk *c);
/* Rows [from, from + n) as flat vectors, which refer to the chunk and to memory of `a`. */
struct sc_error *sc_chunk_slice(const struct sc_shuffle_chunk *c, uint32_t from, uint32_t n, struct sc_arena *a,
                                struct sc_batch *ret);
/* Forgets the rows. Without `keeps_room` it frees all memory; a zeroed chunk is fine. */
void sc_chunk_clear(struct sc_shuffle_chunk *c, bool keeps_room);

#endif

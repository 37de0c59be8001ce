/* A run: blocks of any partitions, which wait in memory until they are written in the order of the partitions. Those of
 * one partition keep their order. One thread at a time. */
#ifndef SC_EXECUTOR_SHUFFLE_RUN_H
#define SC_EXECUTOR_SHUFFLE_RUN_H

#include "base/vec.h"
#include "roles/executor/memory/memory.h"

/* Zeroed but for `mem` and `n_partitions`, it is empty. */
struct sc_shuffle_run {
    struct sc_account *mem;
    uint32_t n_partitions;
    size_t bytes;
    struct sc_arena arena;
    SC_VEC(struct sc_page *) pages; /* pinned; all but the last are full */
    struct sc_run_partition *partitions;
};

struct sc_error *sc_shuffle_run_add(struct sc_shuffle_run *r, uint32_t partition, const unsigned char *bytes, size_t n);
/* Appends it to the file (files.h), and adds the bytes of each partition to `sizes`. */
struct sc_error *sc_shuffle_run_write(const struct sc_shuffle_run *r, int fd, const char *path, uint64_t *sizes);
void sc_shuffle_run_clear(struct sc_shuffle_run *r); /* frees all memory */

#endif

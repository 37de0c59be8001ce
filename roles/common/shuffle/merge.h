/* Merging the map outputs of one storage, as Riffle does (Zhang et al., EuroSys 2018), so that a reducer makes one
 * large read where it would make hundreds of small ones.
 *
 * The result is an ordinary output (shuffle_files.h) whose partitions consist of frames (frames.h). It has the number
 * of its first map, and an attempt from SC_MERGED_ATTEMPT on. Blocks are copied as they are, so no key is needed.
 * Blocks its caller; any thread. */
#ifndef SC_SHUFFLE_MERGE_H
#define SC_SHUFFLE_MERGE_H

#include "base/cancel.h"
#include "shuffle_files.h"

#define SC_MERGE_INPUTS_MAX 256U
#define SC_MERGE_BUFFER_BYTES ((uint64_t)64 << 20) /* with so many inputs, each is read 256 KiB at a time */

struct sc_merge_spec {
    const char *const *roots;
    size_t n_roots;
    struct sc_shuffle_id output;
    const struct sc_shuffle_id *inputs; /* by rising map */
    uint32_t n_inputs, n_partitions;
    uint64_t buffer_bytes; /* at most; less is taken if the arena refuses it */
    const struct sc_cancel *cancel;
};

/* The inputs stay. After an error nothing is left of the output; DISK_FULL also if it would take more than half of the
 * free space, which tasks may need. */
struct sc_error *sc_shuffle_merge(struct sc_arena *a, const struct sc_merge_spec *spec);

#endif

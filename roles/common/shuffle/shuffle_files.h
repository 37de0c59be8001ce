/* Map output on disk: what an executor writes and its worker's block server reads.
 *
 * A block is named APP/STAGE-ATTEMPT/MAP-ATTEMPT/PARTITION, as in app-20250131120000-0003/12-0/7-1/33, or ends in FIRST-LAST
 * for a range of partitions, or in PARTITION:FROM-TO for the maps [FROM, TO) of a merged output (merge.h). The output of one map
 * task is two files below one of the worker's shuffle roots (the map's number modulo the number of roots):
 *
 *     ROOT/APP/STAGE-ATTEMPT/MAP-ATTEMPT.data     column/block.h blocks, sorted by partition; each has magic, length and checksum
 *     ROOT/APP/STAGE-ATTEMPT/MAP-ATTEMPT.index    where each partition lies; appears by rename when the data is complete
 *
 * The index is a header and one entry a partition, 16 bytes each, little-endian, each with a check word of its own, so that a
 * reader takes at most three small reads however many partitions there are:
 *
 *     header   u32 magic "SCX1"   u32 partitions   u32 0   u32 check
 *     entry    u48 offset   u48 length (bytes in the data file; 0: no rows)   u32 check
 *
 * check: the low half of XXH3-64 over the 12 bytes before it, seeded with the entry's number (the header's: 2^32 - 1).
 * A new version gets a new magic; version N reads N-1. Functions may block and be called from any thread. */
#ifndef SC_PROTO_SHUFFLE_FILES_H
#define SC_PROTO_SHUFFLE_FILES_H

#include "base/error.h"

#define SC_SHUFFLE_PARTITIONS_MAX ((uint32_t)1 << 20)
#define SC_SHUFFLE_ID_CHARS 160u
#define SC_MERGED_ATTEMPT ((uint32_t)1 << 31)

static inline bool sc_shuffle_is_merged(uint32_t attempt) { return attempt >= SC_MERGED_ATTEMPT; }

struct sc_shuffle_id {
    char app[64];
    uint32_t stage, stage_attempt, map, attempt, partition;
    uint32_t more; /* partitions that follow that one */
    uint32_t map_from, map_to; /* map_to 0: all maps. Otherwise it is one partition of a merged output */
};

/* An application's id as a file name: letters, digits, '-', '_' and '.', not first; at most 63 of them. */
bool sc_app_id_ok(const char *app);

bool sc_shuffle_id_parse(struct sc_str text, struct sc_shuffle_id *ret);
/* As snprintf. */
int sc_shuffle_id_print(char *buf, size_t cap, const struct sc_shuffle_id *id);

/* The data file's path, in memory of `a`; its folders are created. The writer puts its blocks there in order of partition, then
 * commits. id->partition is not looked at. */
struct sc_error *sc_shuffle_create(struct sc_arena *a, const char *const *roots, size_t n_roots, const struct sc_shuffle_id *id, const char **ret_path);
/* Writes the index beside the data file: partition i has sizes[i] bytes. From then on the output is served. */
struct sc_error *sc_shuffle_commit(const char *data_path, const uint64_t *sizes, uint32_t n_partitions);

/* The same for servers: NULL, or in a few constant words why not. */
const char *sc_shuffle_find(const char *const *roots, size_t n_roots, const struct sc_shuffle_id *id, int *ret_fd, uint64_t *ret_offset, uint64_t *ret_length);

/* The data file (the caller closes it) and the range of the partitions in it. FETCH_FAILED says what is missing or damaged. */
struct sc_error *sc_shuffle_open(const char *const *roots, size_t n_roots, const struct sc_shuffle_id *id, int *ret_fd, uint64_t *ret_offset, uint64_t *ret_length);

/* The sizes of all partitions, of which it must have so many, and its data file's path in `a`. Errors as sc_shuffle_open. */
struct sc_error *sc_shuffle_read_index(struct sc_arena *a, const char *const *roots, size_t n_roots, const struct sc_shuffle_id *id,
                                       uint64_t *sizes, uint32_t n_partitions, const char **ret_path);
void sc_shuffle_remove_output(const char *const *roots, size_t n_roots, const struct sc_shuffle_id *id); /* if it can */

/* Some stages of an application: those named, and all below `below`. */
struct sc_shuffle_stages {
    const uint32_t *v;
    size_t n;
    uint32_t below;
};
/* Removes the output of these stages, in all their attempts; NULL: of all, with the application's folder. What cannot be removed
 * stays. */
void sc_shuffle_remove(const char *const *roots, size_t n_roots, const char *app_id, const struct sc_shuffle_stages *stages);

#endif

/* Map output and results: where a task's rows go, and how a later task gets them (files: roles/common/shuffle/shuffle_files.h). */
#ifndef SC_EXECUTOR_SHUFFLE_H
#define SC_EXECUTOR_SHUFFLE_H

#include "roles/common/proto/control.pb-c.h"
#include "roles/common/shuffle/segment.h"
#include "roles/executor/memory/memory.h"
#include "roles/executor/task/task.h"

/* ---- writing ---- */

struct sc_shuffle_spec {
    const struct sc_shuffle_env *env;
    const struct sc_stage *stage;
    struct sc_shuffle_id id;   /* which map output this is; partition is not looked at */
    struct sc_memory *memory;
    const char *const *local_dirs;
    const char *time_zone;
    uint32_t width, batch_rows;
    uint32_t slots;            /* of the executor, which share `memory`; the task has `width` of them */
    uint32_t inline_bytes;     /* a result up to this size stays in memory */
    bool compress;
};

/* The output of a stage that others read: rows gather in memory, are sorted by partition, and written as one data file and one
 * index when the task commits. A task's rows beyond its share of memory go to disk in runs that are merged at the end. */
struct sc_map_writer;
struct sc_error *sc_map_writer_new(const struct sc_shuffle_spec *spec, struct sc_map_writer **ret);
struct sc_task_output *sc_map_writer_output(struct sc_map_writer *w);
/* All rows have come: makes the output visible. sizes has stage->n_partitions places. */
struct sc_error *sc_map_writer_commit(struct sc_map_writer *w, uint64_t *sizes);
/* After the commit. Apportions the sum of `sizes` by what the partitions take in memory, which is a better measure of their
 * readers' work: the rows of a skewed key compress well. */
void sc_map_writer_measure(const struct sc_map_writer *w, uint64_t *sizes, uint64_t *ret_rows, uint64_t *ret_data_bytes);
uint64_t sc_map_writer_checksum(const struct sc_map_writer *w); /* checksum.h; 0 if the stage is determinate */
void sc_map_writer_add_metrics(const struct sc_map_writer *w, const uint64_t *sizes, struct sc_task_metrics *to); /* after the commit */
void sc_map_writer_add_progress(const struct sc_map_writer *w, struct sc_task_metrics *to); /* without a commit; any thread */
void sc_map_writer_free(struct sc_map_writer *w); /* removes what was not committed; NULL is fine */

/* The result stage's output: blocks in the rows' order, kept in memory up to inline_bytes, else stored as partition 0. */
struct sc_result_writer;
struct sc_error *sc_result_writer_new(const struct sc_shuffle_spec *spec, struct sc_result_writer **ret);
struct sc_task_output *sc_result_writer_output(struct sc_result_writer *w);
/* While the task runs, on any thread: appends blocks whose place in the result is final, from number `first` on, up to a few MiB.
 * Appends nothing if they cannot be read; the committed result has them all. */
void sc_result_writer_peek(struct sc_result_writer *w, size_t first, struct sc_buf *out);
struct sc_result_blocks {
    bool stored;
    uint64_t rows, bytes;
    size_t n;             /* when not stored */
    struct sc_str *v;     /* owned by the writer */
};
struct sc_error *sc_result_writer_commit(struct sc_result_writer *w, struct sc_result_blocks *ret);
void sc_result_writer_free(struct sc_result_writer *w);

/* ---- reading ---- */

/* Where the output of one stage lies. Immutable, counted. */
struct sc_places {
    atomic_uint refs;
    struct sc_arena mem;
    uint32_t stage, stage_attempt, generation, partitions;
    bool broadcast;
    uint32_t n, n_storages, n_maps;
    uint32_t map_from, map_to; /* of a slice; else 0 */
    struct sc_place {          /* an output (locations.h) */
        uint32_t map, attempt, last_map;
        const char *storage_id, *host;
        uint16_t port;
        uint16_t n_roots;         /* 0: it is not another worker's on this host */
        uint32_t storage;         /* below n_storages; equal for equal storage_id */
        const char *const *roots;
    } *v;
};
/* PROTOCOL: the message is inconsistent. */
struct sc_error *sc_places_of(const Sc__MapOutputs *m, struct sc_places **ret);
/* A view of the maps [from, to) of p, which must outlive it. In `a`, and not counted. NULL: out of memory. */
struct sc_places *sc_places_slice(struct sc_arena *a, const struct sc_places *p, uint32_t from, uint32_t to);
struct sc_places *sc_places_ref(struct sc_places *p);
void sc_places_unref(struct sc_places *p);

/* What could not be read, for the driver: it makes that map output again. */
struct sc_lost {
    uint32_t stage, map, attempt;
    char storage_id[128];
    bool set;
    bool unreachable; /* not only this output: its place does not answer */
};

struct sc_fetch_limits {
    uint64_t max_bytes; /* fetched and not yet read, in memory, for each reader; more waits on disk */
    bool no_host_local; /* files of other workers on this host are fetched too */
    const struct sc_cancel *stop; /* ends fetches, in place of the reader's token; may be NULL */
};

/* A source over the places of stages first_stage … first_stage + n - 1 (NULL where the plan reads none). After FETCH_FAILED `lost` tells which output it was. */
struct sc_shuffle_source;
struct sc_error *sc_shuffle_source_new(const struct sc_shuffle_env *env, struct sc_places *const *places, uint32_t n,
                                       struct sc_fetch_limits limits, struct sc_shuffle_source **ret);
/* Called by a reader that cannot get its next output, or whose fetches were stopped; then `lost` is not set. True: `places` has new
 * entries, with which the reader goes on at that map. The old ones must last as long as the source. */
typedef bool sc_input_recovery(void *arg, const struct sc_lost *lost, const struct sc_error *why);
void sc_shuffle_source_set_recovery(struct sc_shuffle_source *s, sc_input_recovery *recover, void *arg); /* if one thread reads */
struct sc_block_source *sc_shuffle_source_blocks(struct sc_shuffle_source *s);
const struct sc_lost *sc_shuffle_source_lost(const struct sc_shuffle_source *s);
void sc_shuffle_source_add_metrics(const struct sc_shuffle_source *s, struct sc_task_metrics *to);
void sc_shuffle_source_free(struct sc_shuffle_source *s);

#endif

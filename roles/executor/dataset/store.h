/* The shards that an executor holds (common/plan/dataset.h).
 *
 * The shards of one stage form a group with a pool of its own, so dropping the group also returns its disk space.
 * Pages are unpinned except while they are written or read: the memory manager moves them to disk when anyone needs the
 * room. Thread-safe; a shard is immutable once it has been added. */
#ifndef SC_EXECUTOR_DATASET_STORE_H
#define SC_EXECUTOR_DATASET_STORE_H

#include "base/vec.h"
#include "roles/common/plan/dataset.h"
#include "scratch.h"

struct sc_shard_store;
struct sc_shard_group;

struct sc_stored_block {
    struct sc_page *page;
    uint32_t offset, length;
};

/* Of a pinned page. */
static inline bool sc_page_was_spilled(const struct sc_page *p) {
    return p->file >= 0;
}

struct sc_stored_chunk {
    uint64_t order; /* of its morsel (task/task.h) */
    uint64_t sequence;
    uint64_t bytes; /* serialized, with its header */
    uint32_t rows;
    const struct sc_stored_block *columns;
};

struct sc_shard {
    struct sc_shard *next;
    struct sc_shard_id id;
    bool on_disk; /* its pages leave memory as soon as they are unpinned */
    uint32_t n_columns;
    struct sc_account *account; /* of its group */
    struct sc_arena mem;
    SC_VEC(struct sc_stored_chunk) chunks;
    SC_VEC(struct sc_page *) pages;
};

/* An empty shard for the group, which must outlive it. */
struct sc_error *sc_shard_new(struct sc_shard_group *g, struct sc_shard_id id, bool on_disk, uint32_t n_columns,
                              struct sc_shard **ret);
/* Appends a chunk, whose blocks the caller describes in *ret. The list never spills, and rows without columns or on
 * disk take no other memory, so it counts against the limit: MEMORY_LIMIT. One thread at a time. */
struct sc_error *sc_shard_add_chunk(struct sc_shard *s, uint64_t order, uint32_t rows, uint64_t bytes,
                                    struct sc_stored_block **ret);
void sc_shard_free(struct sc_shard *s); /* one that is in no group; NULL is fine */

/* `memory` and `dirs` (as for sc_pool_new) are borrowed. */
struct sc_error *sc_shard_store_new(struct sc_memory *memory, const char *const *dirs, struct sc_shard_store **ret);
void sc_shard_store_free(struct sc_shard_store *s); /* after every reference to a group is gone; NULL is fine */

/* A reference to the stage's group, which is created if there is none. */
struct sc_error *sc_shard_store_open(struct sc_shard_store *s, uint32_t stage, struct sc_shard_group **ret);
/* The stage's shards can no longer be found, and are freed with the last reference to their group. */
void sc_shard_store_drop(struct sc_shard_store *s, uint32_t stage);
/* The shard, valid while the caller holds the reference *ret_group; NULL if there is none. */
const struct sc_shard *sc_shard_store_find(struct sc_shard_store *s, const struct sc_shard_id *id,
                                           struct sc_shard_group **ret_group);

/* A reference to the stage's group, and its shards as they are now, linked by `next`; NULL if there are none. */
const struct sc_shard *sc_shard_store_list(struct sc_shard_store *s, uint32_t stage, struct sc_shard_group **ret_group);

void sc_shard_group_unref(struct sc_shard_group *g); /* NULL is fine */
struct sc_account *sc_shard_group_account(struct sc_shard_group *g);
struct sc_scratch_table *sc_shard_group_scratch(struct sc_shard_group *g);
void sc_shard_group_add(struct sc_shard_group *g, struct sc_shard *shard); /* takes it over */

#endif

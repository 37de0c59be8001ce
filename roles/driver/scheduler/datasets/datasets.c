/* Stages that read a dataset. A partition that an executor holds can be read only there, so its task is pinned to that
 * executor. When that is gone, the dataset's owner computes the partition again (relocation.h). */
#include "roles/common/proto/messages.h"
#include "roles/driver/scheduler/state.h"

#define FEW_EXECUTORS 2u      /* with more, adjacent shards seldom lie together anyway */
#define WHOLE_SHARD_SHARES 2u /* a larger shard is worth dividing among its executor's slots */

/* The first of the splits that an executor holds. */
static bool find_held(const struct sc_split *splits, uint32_t n, struct sc_dataset_split *ret) {
    for (uint32_t i = 0; i < n; i++)
        if (sc_dataset_split_unpack(&splits[i], ret) && ret->medium == SC_MEDIUM_EXECUTOR)
            return true;
    return false;
}

/* Of the splits from the first on that are of its shard. */
static uint64_t shard_bytes(const struct sc_split *splits, uint32_t n, const struct sc_shard_id *shard) {
    struct sc_dataset_split split;
    uint64_t bytes = 0;
    for (uint32_t i = 0; i < n && sc_dataset_split_unpack(&splits[i], &split); i++) {
        if (split.medium != SC_MEDIUM_EMPTY && !sc_shard_id_eq(&split.shard, shard))
            break;
        bytes += split.partition.bytes;
    }
    return bytes;
}

/* Adjacent partitions of one executor are read together, up to a size that leaves a task for every slot.
 *
 * A task can follow a shard that is computed again only if it reads no other, which may come to lie elsewhere; and if
 * the rows were shuffled, only if it reads all of them. Both hold where that costs little. */
struct sc_error *sc_sched_cut_dataset(struct sc_sched *s, struct job *j, const struct stage *st, uint32_t **ret_ends,
                                      uint32_t *ret_n) {
    uint64_t total = 0;
    SC_TRY_ALLOC(*ret_ends = SC_NEW_N(&j->mem, uint32_t, st->n_splits));
    for (uint32_t i = 0; i < st->n_splits; i++)
        total += st->splits[i].file_size;
    const uint64_t share = sc_sched_task_bytes(s, st, total, SC_FILE_TASK_BYTES_MIN);
    const uint64_t limit = st->plan->sizing.file_bytes ? st->plan->sizing.file_bytes : s->limits.max_partition_bytes;
    const uint64_t most = SC_MIN(share, limit);
    const uint64_t most_whole =
        sc_dataset_scan_count(&st->dataset->scan, SC_DATASET_SHUFFLED) ? WHOLE_SHARD_SHARES * share : 0;
    struct sc_dataset_split previous = {.executor = SC_NO_EXECUTOR};
    uint64_t bytes = 0;
    bool is_whole = false;
    *ret_n = 0;
    for (uint32_t i = 0; i < st->n_splits; i++) {
        struct sc_dataset_split split;
        if (!sc_dataset_split_unpack(&st->splits[i], &split) || split.medium == SC_MEDIUM_EMPTY)
            continue;
        is_whole &= split.medium == SC_MEDIUM_EXECUTOR;
        bool is_cut = !is_whole && (split.medium == SC_MEDIUM_INLINE || bytes + split.partition.bytes > most);
        if (split.medium == SC_MEDIUM_EXECUTOR &&
            (split.executor != previous.executor || !sc_shard_id_eq(&split.shard, &previous.shard))) {
            const uint64_t size = shard_bytes(st->splits + i, st->n_splits - i, &split.shard);
            is_whole = size <= most_whole;
            is_cut = split.executor != previous.executor || s->counts.executors > FEW_EXECUTORS || bytes + size > most;
        }
        if (bytes && is_cut) {
            (*ret_ends)[(*ret_n)++] = i;
            bytes = 0;
        }
        bytes += split.partition.bytes;
        previous = split;
    }
    if (st->n_splits)
        (*ret_ends)[(*ret_n)++] = st->n_splits;
    return NULL;
}

/* A gang reads all splits of all its scans. */
static void pin_gang(const struct sc_plan *p, struct task *t) {
    struct sc_dataset_split split;
    if (sc_plan_is_dataset_scan(p) && find_held(p->scan.splits, p->scan.n_splits, &split))
        t->pin = (struct pin){p, split.executor, split.partition.number};
    for (uint32_t i = 0; i < p->n_children && !t->pin.scan; i++)
        pin_gang(p->children[i], t);
}

void sc_sched_pin(const struct stage *st, struct task *t) {
    struct sc_dataset_split split;
    if (st->plan->gang)
        pin_gang(st->plan->root, t);
    else if (st->dataset && find_held(st->splits + t->split_from, t->split_to - t->split_from, &split))
        t->pin = (struct pin){st->dataset, split.executor, split.partition.number};
}

uint32_t sc_sched_find_holder(const struct sc_sched *s, uint32_t id) {
    for (uint32_t i = 0; i < s->execs.n; i++) {
        const struct executor *e = &s->execs.v[i];
        if (e->up && sc_sched_stands_for(e, id) && s->places.v[e->place].state != SC_STORAGE_LOST &&
            !s->places.v[e->place].has_lost_shards)
            return i;
    }
    return SC_NO_EXECUTOR;
}

bool sc_sched_holds_shards(const struct sc_sched *s, uint32_t executor) {
    return sc_sched_find_holder(s, executor) != SC_NO_EXECUTOR;
}

void sc_sched_drop_shards(struct sc_sched *s, uint32_t stage) {
    Sc__DropShards m = SC__DROP_SHARDS__INIT;
    m.stage = stage;
    for (uint32_t i = 0; i < s->execs.n; i++) {
        sc_sched_remove_shards(&s->execs.v[i], stage);
        if (s->execs.v[i].up)
            s->act.send(s->act.arg, s->execs.v[i].id, SC_MSG_DropShards, &m.base);
    }
}

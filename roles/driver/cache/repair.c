#include "repair.h"

#include "private.h"
#include "snapshot.h"

/* Removes the snapshot's shards from `lost`. False: it has none of them. */
static bool claim(const struct sc_dataset_snapshot *s, struct sc_shard_ids *lost) {
    const size_t n = lost->n;
    lost->n = 0;
    for (size_t i = 0; i < n; i++)
        if (lost->v[i].task >= s->n_shards || !sc_shard_id_eq(&s->shards[lost->v[i].task].id, &lost->v[i]))
            lost->v[lost->n++] = lost->v[i];
    return lost->n < n;
}

static bool describe_reordering(struct sc_arena *a, struct sc_str old, struct sc_str repaired,
                                struct sc_shard_move *m) {
    struct sc_manifest before, after;
    struct sc_error *e = sc_manifest_decode(a, old, &before);
    e = e ? e : sc_manifest_decode(a, repaired, &after);
    bool fits = !e && before.n_partitions == after.n_partitions;
    sc_error_free(e);
    for (uint32_t i = 0; fits && i < before.n_partitions; i++)
        fits = before.partitions[i].number == after.partitions[i].number;
    if (fits)
        *m = (struct sc_shard_move){m->from,           m->to,           m->executor, before.n_partitions,
                                    before.partitions, after.partitions};
    return fits;
}

/* `read` is a copy, since a repair reads other datasets. */
static bool repair_input(struct sc_run *x, struct sc_dataset_use read, struct sc_relocation *to) {
    const struct sc_dataset_snapshot *old = read.snapshot, *repaired = NULL;
    if (!old->is_determinate)
        return false;
    /* The statement meets any lasting error again when it starts over. */
    sc_error_free(sc_dataset_repair(x, read.dataset, read.plan, &repaired));
    if (!repaired || repaired->origin != old->origin)
        return false;
    for (uint32_t i = 0; i < old->n_shards; i++) {
        const struct sc_retained_shard *before = &old->shards[i], *after = &repaired->shards[i];
        struct sc_shard_move m = {before->id, after->id, after->executor};
        if (sc_shard_id_eq(&m.from, &m.to))
            continue;
        const bool keeps_order = old->layout == repaired->layout && sc_str_eq(before->manifest, after->manifest);
        if (!keeps_order && !describe_reordering(x->a, before->manifest, after->manifest, &m))
            return false;
        if (!sc_vec_push(x->a, &to->moves, m))
            return false;
    }
    return true;
}

/* The latest use of a dataset counts: an earlier one may have brought a plan that must run only once. */
bool sc_repair_inputs(struct sc_run *x, struct sc_job_repair *repair) {
    struct sc_relocation *answer = &repair->answer;
    bool is_reordered = false;
    *answer = (struct sc_relocation){0};
    for (size_t i = x->datasets.n; i-- > 0 && repair->lost.n && !answer->has_failed;)
        if (claim(x->datasets.v[i].snapshot, &repair->lost))
            answer->has_failed = !repair_input(x, x->datasets.v[i], answer);
    if (answer->has_failed || repair->lost.n)
        *answer = (struct sc_relocation){.has_failed = true};
    for (size_t i = 0; i < answer->moves.n; i++)
        is_reordered |= answer->moves.v[i].n_partitions > 0;
    return is_reordered;
}

struct sc_error *sc_run_repairing(struct sc_run *x, const struct sc_query *q, struct sc_job_origin origin,
                                  struct sc_cursor **ret) {
    struct sc_runner *runner = x->s->env.runner;
    struct sc_job_repair repair = {0};
    origin.repair = x->datasets.n ? &repair : NULL;
    struct sc_error *e = runner->run(runner, q, &x->s->conf, origin, x->r->cancel, ret);
    while (repair.job) {
        if (e) { /* before the engine was reached, which still has the job */
            sc_error_free(e);
            runner = runner->engine;
            repair.answer = (struct sc_relocation){.has_failed = true};
        } else {
            sc_repair_inputs(x, &repair);
        }
        e = runner->run(runner, q, &x->s->conf, origin, x->r->cancel, ret);
    }
    return e;
}

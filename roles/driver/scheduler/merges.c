/* Which map outputs are merged (roles/common/shuffle/merge.h), and when.
 *
 * While a stage runs, each full group at a place is merged at once, when its files are still in the page cache. The
 * rest follows when a reading stage has been cut, and the size of its reads is known; that stage waits for them. A
 * merge is only an optimization: its inputs are removed after it has been accepted, and one that fails or is late is
 * dropped. */
#include "roles/common/shuffle/merge.h"
#include "state.h"

#define CACHED_BYTES ((uint64_t)4 << 30)      /* of a stage at one place; more is expected to be read from the disk */
#define DISK_READ_BYTES ((uint64_t)256 << 10) /* then reads below this are merged, */
#define WANTED_READ_BYTES ((uint64_t)512 << 10)
#define READER_BYTES_MIN ((uint64_t)1 << 20)
#define DEADLINE_MS 30000
#define SLOWEST_BYTES_PER_MS 10000U
#define SLOTS_FOR_TWO_MERGES 8U

/* ---- policy ---- */

/* How many outputs should become one, if the stage is read by so many tasks; 0: they should stay as they are. */
static uint32_t group_size(const struct sc_sched *s, const struct stage *st, uint64_t readers) {
    const struct merging *m = &st->merging;
    const uint64_t map_bytes = m->bytes / m->n_outputs;
    const uint64_t read_bytes = SC_MAX(map_bytes / SC_MAX(readers, (uint64_t)1), (uint64_t)1);
    const bool is_cached = (double)map_bytes * st->n_tasks / m->n_places <= (double)CACHED_BYTES;
    if (st->plan->sizing.forces_merges)
        return 2 + st->plan->id % 2;
    if (read_bytes >= SC_MAX(s->limits.merge.read_bytes, is_cached ? 0 : DISK_READ_BYTES))
        return 0;
    return (uint32_t)SC_MIN(SC_MAX(WANTED_READ_BYTES / read_bytes, (uint64_t)2), (uint64_t)SC_MERGE_INPUTS_MAX);
}

static uint64_t expected_readers(const struct sc_sched *s, const struct stage *st) {
    const struct sc_task_sizing *sizing = &st->plan->sizing;
    const uint64_t total = st->merging.bytes / st->merging.n_outputs * st->n_tasks;
    const uint64_t most = sizing->max_bytes ? sizing->max_bytes : s->limits.coalesce_bytes;
    const uint64_t coalesced = sc_task_count(total, READER_BYTES_MIN, most, sc_sched_planned_slots(s));
    return sizing->no_coalescing ? st->plan->n_partitions : SC_MIN(coalesced, (uint64_t)st->plan->n_partitions);
}

/* The executor of that place with the most room; NULL: it has none that could merge, now or later. */
static struct executor *choose_merger(const struct sc_sched *s, uint32_t place) {
    struct executor *best = NULL;
    for (struct executor *e = s->execs.v; e && e < s->execs.v + s->execs.n; e++)
        if (e->place == place && sc_sched_is_available(s, e) && (!best || e->merges < best->merges))
            best = e;
    return best;
}

static bool has_room(const struct executor *e) {
    return e->merges < (e->slots >= SLOTS_FOR_TWO_MERGES ? 2U : 1U);
}

/* ---- messages ---- */

static Sc__MapOutputId output_id(const struct stage *st, uint32_t map, uint32_t attempt) {
    Sc__MapOutputId id = SC__MAP_OUTPUT_ID__INIT;
    id.stage = st->wire;
    id.stage_attempt = st->attempt;
    id.map = map;
    id.attempt = attempt;
    id.partitions = st->plan->n_partitions;
    return id;
}

struct input_list {
    Sc__MapOutputId ids[SC_MERGE_INPUTS_MAX], *v[SC_MERGE_INPUTS_MAX];
};

static Sc__MapOutputId **list_inputs(const struct stage *st, const struct merge *m, struct input_list *list) {
    for (uint32_t i = 0; i < m->n; i++) {
        list->ids[i] = output_id(st, m->maps[i], st->tasks[m->maps[i]].attempt);
        list->v[i] = &list->ids[i];
    }
    return list->v;
}

static void remove_outputs(struct sc_sched *s, uint32_t executor, Sc__MapOutputId **outputs, size_t n) {
    Sc__RemoveOutputs m = SC__REMOVE_OUTPUTS__INIT;
    m.outputs = outputs;
    m.n_outputs = n;
    s->act.send(s->act.arg, executor, SC_MSG_RemoveOutputs, &m.base);
}

/* ---- starting ---- */

static int by_number(const void *left, const void *right) {
    const uint32_t a = *(const uint32_t *)left;
    const uint32_t b = *(const uint32_t *)right;
    return (a > b) - (a < b);
}

/* Candidates that have been lost or moved since they were listed are dropped here. */
static void take_candidates(struct stage *st, uint32_t most, struct merge *m) {
    struct merge_candidates *c = &st->merging.by_place.v[m->place];
    for (; c->first < c->maps.n && m->n < most; c->first++) {
        struct task *t = &st->tasks[c->maps.v[c->first]];
        if (t->state != TASK_DONE || t->place != m->place || t->merging || t->merged.attempt)
            continue;
        t->merging = m->attempt;
        m->maps[m->n++] = c->maps.v[c->first];
        m->deadline += (sc_ms)(t->bytes / SLOWEST_BYTES_PER_MS);
    }
    qsort(m->maps, m->n, sizeof *m->maps, by_number);
}

/* False: out of memory. */
static bool start_merge(struct sc_sched *s, struct job *j, struct stage *st, struct executor *e, uint32_t most) {
    struct merge *m = SC_NEW(&j->mem, struct merge);
    if (!m || !(m->maps = SC_NEW_N(&j->mem, uint32_t, most)))
        return false;
    m->attempt = SC_MERGED_ATTEMPT + st->merging.n_started++;
    m->executor = (uint32_t)(e - s->execs.v);
    m->place = e->place;
    m->deadline = s->now + DEADLINE_MS;
    take_candidates(st, most, m);
    if (m->n < 2)
        return true;
    m->next = st->merging.running;
    st->merging.running = m;
    e->merges++;
    struct input_list list;
    Sc__MapOutputId output = output_id(st, m->maps[0], m->attempt);
    Sc__MergeOutputs request = SC__MERGE_OUTPUTS__INIT;
    request.output = &output;
    request.inputs = list_inputs(st, m, &list);
    request.n_inputs = m->n;
    s->act.send(s->act.arg, e->id, SC_MSG_MergeOutputs, &request.base);
    return true;
}

/* Starts merges of from `least` to `most` outputs. True: more will start when an executor has room. */
static bool merge_at(struct sc_sched *s, struct job *j, struct stage *st, uint32_t place, uint64_t least,
                     uint32_t most) {
    const struct merge_candidates *c = &st->merging.by_place.v[place];
    while (least <= most && !c->has_failed && c->maps.n - c->first >= least) {
        struct executor *e = choose_merger(s, place);
        if (!e || !has_room(e))
            return e != NULL;
        if (!start_merge(s, j, st, e, most))
            break;
    }
    return false;
}

/* The fewest outputs whose merging saves enough reads. */
static uint64_t worthwhile_count(const struct sc_sched *s, const struct stage *st, uint64_t readers) {
    if (st->plan->sizing.forces_merges)
        return 2;
    return 2 + (SC_MAX(s->limits.merge.saved_reads, 1U) - 1) / SC_MAX(readers, (uint64_t)1);
}

static void merge_full_groups(struct sc_sched *s, struct job *j, struct stage *st, uint32_t place) {
    const uint64_t readers = expected_readers(s, st);
    const uint32_t size = group_size(s, st, readers);
    if (!st->was_read && readers > 1)
        merge_at(s, j, st, place, SC_MAX((uint64_t)size, worthwhile_count(s, st, readers)), size);
}

void sc_sched_offer_for_merging(struct sc_sched *s, struct job *j, struct stage *st, const struct task *t) {
    struct merging *m = &st->merging;
    if (!s->limits.merge.read_bytes || st->plan->output == SC_OUT_RESULT || st->plan->n_partitions < 2 ||
        t->place == SC_NO_PLACE)
        return;
    while (m->by_place.n <= t->place) {
        struct merging grown = *m; /* a vector that fails to grow is unusable */
        if (!sc_vec_push(&j->mem, &grown.by_place, (struct merge_candidates){0}))
            return;
        *m = grown;
    }
    struct merge_candidates c = m->by_place.v[t->place];
    if (!sc_vec_push(&j->mem, &c.maps, (uint32_t)(t - st->tasks)))
        return;
    m->by_place.v[t->place] = c;
    m->n_places += c.maps.n == 1;
    m->n_outputs++;
    m->bytes += t->bytes;
    merge_full_groups(s, j, st, t->place);
}

static bool is_being_read(const struct job *j, uint32_t input) {
    for (const struct stage *st = j->stages + input + 1; st < j->stages + j->n_stages; st++)
        if (st->state == STAGE_RUNNING && sc_sched_reads(st, input))
            return true;
    return false;
}

bool sc_sched_awaits_merges(struct sc_sched *s, struct job *j, const struct stage *reader) {
    bool waits = false;
    for (uint32_t i = 0; i < reader->n_inputs; i++) {
        struct stage *st = &j->stages[reader->inputs[i]];
        if (!reader->is_partitioned[i] || !st->merging.n_outputs)
            continue;
        const uint32_t readers = reader->n_tasks - reader->n_done;
        const uint32_t size =
            readers < 2 || is_being_read(j, reader->inputs[i]) ? 0 : group_size(s, st, reader->n_tasks);
        for (uint32_t place = 0; size && place < st->merging.by_place.n; place++)
            waits |= merge_at(s, j, st, place, worthwhile_count(s, st, readers), size);
        waits |= st->merging.running != NULL;
    }
    return waits;
}

/* ---- ending ---- */

static void unlink_merge(struct sc_sched *s, struct merge **at) {
    s->execs.v[(*at)->executor].merges--;
    *at = (*at)->next;
}

void sc_sched_drop_merges(struct sc_sched *s, struct job *j) {
    for (struct stage *st = j->stages; st < j->stages + j->n_stages; st++) {
        for (struct merge **at = &st->merging.running; *at;) {
            const bool is_late = s->now >= (*at)->deadline;
            st->merging.by_place.v[(*at)->place].has_failed |= is_late;
            if (j->ended || is_late || !s->execs.v[(*at)->executor].up)
                unlink_merge(s, at);
            else
                at = &(*at)->next;
        }
    }
}

/* The outputs of an executor that is leaving are being copied under their present names. */
static bool is_valid(const struct sc_sched *s, const struct stage *st, const struct merge *m) {
    bool is = !s->execs.v[m->executor].is_draining;
    for (uint32_t i = 0; i < m->n; i++) {
        const struct task *t = &st->tasks[m->maps[i]];
        is &= t->state == TASK_DONE && t->merging == m->attempt && t->place == m->place;
    }
    return is;
}

static void accept_merge(struct sc_sched *s, struct stage *st, const struct merge *m) {
    struct input_list list;
    for (uint32_t i = 0; i < m->n; i++)
        st->tasks[m->maps[i]].merged = (struct merged_output){m->attempt, m->maps[0], m->maps[m->n - 1]};
    st->generation++;
    remove_outputs(s, s->execs.v[m->executor].id, list_inputs(st, m, &list), m->n);
}

void sc_sched_merged(struct sc_sched *s, sc_ms now, uint32_t executor, const Sc__OutputsMerged *reply) {
    Sc__MapOutputId *output = reply->output;
    struct job *j = NULL;
    struct stage *st = output ? sc_sched_stage_by_wire(s, output->stage, &j) : NULL;
    if (!st) {
        if (output) /* it may have written after its files were removed */
            s->act.forget(s->act.arg, 0, output->stage, 1);
        return;
    }
    struct merge **at = &st->merging.running;
    while (*at && ((*at)->attempt != output->attempt || s->execs.v[(*at)->executor].id != executor))
        at = &(*at)->next;
    const struct merge *m = *at;
    if (m && !reply->error && is_valid(s, st, m))
        accept_merge(s, st, m);
    else if (!reply->error)
        remove_outputs(s, executor, &output, 1);
    s->now = now;
    if (m) {
        st->merging.by_place.v[m->place].has_failed |= reply->error != NULL;
        unlink_merge(s, at);
        merge_full_groups(s, j, st, m->place);
    }
    sc_sched_assign(s, now);
}

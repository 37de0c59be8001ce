#include "snapshot.h"

#include "base/vec.h"
#include "roles/common/conf/storage.h"
#include "roles/common/plan/plan.h"

struct retained_stage {
    struct sc_shared shared;
    struct sc_runner *runner;
    uint32_t stage;
};

static void drop_stage(struct sc_shared *shared) {
    struct retained_stage *s = (struct retained_stage *)shared;
    s->runner->drop(s->runner, s->stage);
}

static void release(struct sc_shared *shared) {
    struct sc_dataset_snapshot *s = (struct sc_dataset_snapshot *)shared;
    for (uint32_t i = 0; i < s->n_shards; i++)
        sc_shared_unref(s->stages[i]);
}

static struct sc_error *take_shards(struct sc_dataset_snapshot *s, const struct sc_retained *job,
                                    struct sc_shared *stage, const struct sc_dataset_snapshot *old) {
    struct sc_arena *a = &s->shared.mem;
    SC_TRY_ALLOC(s->shards = SC_NEW_N(a, struct sc_retained_shard, job->n_shards));
    SC_TRY_ALLOC(s->stages = SC_NEW_N(a, struct sc_shared *, job->n_shards));
    s->n_shards = job->n_shards;
    for (uint32_t i = 0; i < job->n_shards; i++) {
        bool is_new = job->shards[i].manifest.p != NULL;
        if (!is_new && (!old || i >= old->n_shards))
            return SC_ERR(PROTOCOL, {"peer", "an executor"}, {"reason", "it reported no manifest of its cached rows"});
        s->shards[i] = is_new ? job->shards[i] : old->shards[i];
        s->stages[i] = sc_shared_ref(is_new ? stage : old->stages[i]);
        s->shards[i].manifest = sc_arena_str(a, s->shards[i].manifest);
        SC_TRY_ALLOC(s->shards[i].manifest.p);
    }
    return NULL;
}

/* ---- the relation: one "file" with a split for each partition ---- */

struct partitions {
    struct sc_arena mem;
    SC_VEC(struct sc_dataset_split) all;
};

static void add_statistics(struct sc_col_stats *to, const struct sc_shard_column *from) {
    to->has_nulls = true;
    to->nulls += from->nulls;
    if (!from->has_range)
        return;
    to->min.i = to->has_minmax ? SC_MIN(to->min.i, from->min) : from->min;
    to->max.i = to->has_minmax ? SC_MAX(to->max.i, from->max) : from->max;
    to->has_minmax = true;
}

static struct sc_error *add_shard(const struct sc_dataset *d, struct sc_dataset_snapshot *s,
                                  const struct sc_retained_shard *shard, struct partitions *to) {
    struct sc_file_facts *facts = s->relation.files;
    struct sc_dataset_split split = {.medium = SC_MEDIUM_EXECUTOR, .executor = shard->executor, .shard = shard->id};
    struct sc_manifest m;
    SC_TRY(sc_manifest_decode(&to->mem, shard->manifest, &m));
    if (m.n_columns != facts->schema.n)
        return SC_ERR(PROTOCOL, {"peer", "an executor"},
                      {"reason", "its cached rows have the wrong number of columns"});
    if (d->retention.level == SC_RETAIN_FILES) {
        const char *path = sc_shard_path(&s->shared.mem, d->retention.directory, &shard->id);
        SC_TRY_ALLOC(path);
        split.medium = SC_MEDIUM_FILE;
        split.data = sc_str_c(path);
    }
    for (uint32_t c = 0; c < m.n_columns; c++)
        add_statistics(&facts->stats[c], &m.columns[c]);
    for (uint32_t i = 0; i < m.n_partitions; i++) {
        split.partition = m.partitions[i];
        facts->rows += split.partition.rows;
        SC_TRY_ALLOC(sc_vec_push(&to->mem, &to->all, split));
    }
    return NULL;
}

/* How many partitions a repartitioning has made, the empty ones included; 0: none has. */
static uint32_t count_numbered(const struct sc_plan *root, const struct partitions *p) {
    const struct sc_plan *repartition = sc_plan_partitioning(root);
    uint32_t most = sc_plan_partition_count(root);
    uint32_t used = 0;
    for (size_t i = 0; i < p->all.n; i++) {
        uint32_t number = p->all.v[i].partition.number;
        if (number < used || number >= most)
            return 0;
        used = number + 1;
    }
    bool is_exact = !repartition || repartition->repartition.cut == SC_CUT_BY_ID;
    return is_exact ? most : used;
}

static struct sc_error *make_splits(struct sc_dataset_snapshot *s, const struct partitions *p, uint32_t numbered) {
    struct sc_file_facts *facts = s->relation.files;
    facts->n_splits = numbered ? numbered : (uint32_t)p->all.n;
    SC_TRY_ALLOC(facts->splits = SC_NEW_N(&s->shared.mem, struct sc_split, facts->n_splits));
    size_t next = 0;
    for (uint32_t i = 0; i < facts->n_splits; i++) {
        struct sc_dataset_split split = {.medium = SC_MEDIUM_EMPTY};
        if (next < p->all.n && (!numbered || p->all.v[next].partition.number == i))
            split = p->all.v[next++];
        split.partition.number = i;
        if (!sc_dataset_split_pack(&s->shared.mem, &split, &facts->splits[i]))
            return sc_error_no_memory();
    }
    return NULL;
}

/* The pieces of a pinned partition are adjacent in one shard. */
static struct sc_error *make_pinned(struct sc_dataset_snapshot *s, const struct partitions *p, uint32_t n_partitions,
                                    const struct sc_plan *root) {
    struct sc_pinned_splits *pinned = SC_NEW(&s->shared.mem, struct sc_pinned_splits);
    SC_TRY_ALLOC(s->relation.pinned = pinned);
    SC_TRY_ALLOC(pinned->splits = SC_NEW_N(&s->shared.mem, struct sc_split, p->all.n));
    pinned->n_partitions = n_partitions;
    pinned->n_numbered = sc_plan_morsel_count(root);
    for (size_t i = 0; i < p->all.n;) {
        struct sc_dataset_split whole = p->all.v[i++];
        for (; i < p->all.n && p->all.v[i].partition.number == whole.partition.number; i++) {
            if (p->all.v[i].shard.task != whole.shard.task)
                return SC_ERR(INTERNAL_ERROR, {"message", "Two tasks have cached rows of one pinned partition."});
            whole.partition.count += p->all.v[i].partition.count;
            whole.partition.rows += p->all.v[i].partition.rows;
            whole.partition.bytes += p->all.v[i].partition.bytes;
        }
        if (!sc_dataset_split_pack(&s->shared.mem, &whole, &pinned->splits[pinned->n_splits++]))
            return sc_error_no_memory();
    }
    return NULL;
}

static struct sc_error *make_options(const struct sc_dataset *d, struct sc_dataset_snapshot *s, uint32_t numbered,
                                     const struct sc_query *q) {
    const struct {
        const char *key;
        uint32_t value;
    } counts[] = {
        {SC_DATASET_COLUMNS, s->relation.schema.n},
        {SC_DATASET_PARTITIONS, numbered},
        {SC_DATASET_LAYOUT, s->layout},
        {SC_DATASET_SHUFFLED, q->n_stages > 1},
    };
    struct sc_relation *r = &s->relation;
    SC_TRY_ALLOC(r->options = SC_NEW_N(&s->shared.mem, struct sc_option, SC_COUNTOF(counts) + 1 + d->n_options));
    for (size_t i = 0; i < SC_COUNTOF(counts); i++) {
        const char *text = sc_arena_printf(&s->shared.mem, "%" PRIu32, counts[i].value);
        SC_TRY_ALLOC(text);
        r->options[r->n_options++] = (struct sc_option){sc_str_c(counts[i].key), sc_str_c(text)};
    }
    if (sc_plan_is_sorted(q->stages[q->n_stages - 1].root))
        r->options[r->n_options++] = (struct sc_option){SC_STR(SC_DATASET_SORTED), SC_STR("true")};
    for (uint32_t i = 0; i < d->n_options; i++)
        if (sc_is_file_system_key(d->options[i].key))
            r->options[r->n_options++] = d->options[i];
    return NULL;
}

static struct sc_error *make_relation(const struct sc_dataset *d, const struct sc_fill *fill,
                                      struct sc_dataset_snapshot *s, struct partitions *p) {
    const struct sc_plan *root = fill->query.stages[fill->query.n_stages - 1].root;
    struct sc_arena *a = &s->shared.mem;
    struct sc_relation *r = &s->relation;
    *r = (struct sc_relation){.name = d->leaf.name, .format = d->leaf.format, .schema = d->leaf.schema, .n_files = 1};
    uint64_t *distinct = SC_NEW_N(a, uint64_t, r->schema.n);
    SC_TRY_ALLOC(r->distinct = distinct);
    if (fill->distinct && r->schema.n)
        memcpy(distinct, fill->distinct, r->schema.n * sizeof *distinct);
    SC_TRY_ALLOC(r->files = SC_NEW(a, struct sc_file_facts));
    *r->files = (struct sc_file_facts){.schema = r->schema, .rows_known = true};
    SC_TRY_ALLOC(r->files->stats = SC_NEW_N(a, struct sc_col_stats, r->schema.n));
    for (uint32_t i = 0; i < s->n_shards; i++)
        SC_TRY(add_shard(d, s, &s->shards[i], p));
    uint32_t numbered = count_numbered(root, p);
    SC_TRY(make_splits(s, p, numbered));
    if (fill->n_pinned)
        SC_TRY(make_pinned(s, p, fill->n_pinned, root));
    return make_options(d, s, numbered, &fill->query);
}

static struct sc_error *init(const struct sc_dataset *d, const struct sc_fill *fill, const struct sc_retained *job,
                             struct sc_shared *stage, const struct sc_dataset_snapshot *old,
                             struct sc_dataset_snapshot *s) {
    struct partitions p = {0};
    s->topology = fill->topology;
    s->digest = fill->digest;
    s->origin = old ? old->origin : job->stage;
    s->is_determinate =
        !sc_digest_eq(s->digest, (struct sc_digest){0}) && fill->query.stages[fill->query.n_stages - 1].determinate;
    /* Only a task without shuffle input returns its rows in the same order again. */
    s->layout = old && fill->query.n_stages == 1 && !fill->has_reordered_input ? old->layout : job->stage;
    SC_TRY(take_shards(s, job, stage, old));
    struct sc_error *e = make_relation(d, fill, s, &p);
    sc_arena_free(&p.mem);
    return e;
}

struct sc_error *sc_snapshot_new(const struct sc_dataset *d, const struct sc_fill *fill, const struct sc_retained *job,
                                 const struct sc_dataset_snapshot *old, struct sc_dataset_snapshot **ret) {
    struct retained_stage *stage = sc_shared_new(sizeof *stage, drop_stage);
    if (!stage) {
        d->runner->drop(d->runner, job->stage);
        return sc_error_no_memory();
    }
    stage->runner = d->runner;
    stage->stage = job->stage;
    struct sc_dataset_snapshot *s = sc_shared_new(sizeof *s, release);
    struct sc_error *e = s ? init(d, fill, job, &stage->shared, old, s) : sc_error_no_memory();
    sc_shared_unref(stage);
    if (e)
        sc_shared_unref(s);
    else
        *ret = s;
    return e;
}

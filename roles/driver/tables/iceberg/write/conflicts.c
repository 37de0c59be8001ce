/* Two states of the branch are compared, not the commits between them, which may have expired or been rolled back. */
#include "private.h"

static int64_t last_equality(const struct sc_iceberg_task *task) {
    int64_t last = task->entry->sequence;
    for (size_t i = 0; i < SC_COUNTOF(task->equalities); i++)
        for (size_t k = 0; task->equalities[i] && k < task->equalities[i]->n; k++)
            last = SC_MAX(last, task->equalities[i]->v[k]->sequence);
    return last;
}

static uint64_t hash_positions(const struct sc_iceberg_task *task) {
    uint64_t sum = 0;
    for (size_t i = 0; i < task->positions.n; i++) {
        const struct sc_iceberg_entry *e = task->positions.v[i];
        sum += sc_mix64(sc_hash_bytes(e->path.p, e->path.n) ^ (uint64_t)e->content_offset);
    }
    return sum;
}

static bool has_same_deletes(const struct sc_iceberg_transaction *t, const struct sc_iceberg_task *before,
                             const struct sc_iceberg_task *now) {
    return hash_positions(before) == hash_positions(now) &&
           (t->allows_new_equalities ? last_equality(before) <= last_equality(now)
                                     : last_equality(before) == last_equality(now));
}

static struct sc_error *index_tasks(const struct sc_iceberg_transaction *t, const struct sc_iceberg_snapshot *snapshot,
                                    struct sc_map *ret) {
    struct sc_iceberg_files files;
    struct sc_data_files tasks;
    SC_TRY(sc_iceberg_live_files(&t->table, snapshot, &files));
    SC_TRY(sc_iceberg_make_tasks(&t->table, files, &tasks));
    for (size_t i = 0; i < tasks.n; i++)
        if (!sc_map_put(t->a, ret, files.data.v[i]->path, (void *)(uintptr_t)tasks.v[i]))
            return sc_error_no_memory();
    return NULL;
}

/* Has every commit since the base kept the rows? */
static bool has_only_compactions(const struct sc_iceberg_transaction *t) {
    const struct sc_iceberg_snapshot *s = sc_iceberg_branch_head(t);
    while (s && t->base && s->id != t->base->id && sc_str_eqc(s->operation, "replace"))
        s = sc_iceberg_parent(&t->table.metadata, s);
    return s && t->base && s->id == t->base->id;
}

/* The statement's scans may take a column from the partitions, which the files of another spec do not have. */
static bool has_new_spec(const struct sc_map *before, const struct sc_iceberg_task *task, int64_t *known_id) {
    for (uint32_t i = 0; i < before->n && *known_id != task->spec->id; i++)
        *known_id = ((const struct sc_iceberg_task *)before->entries[i].value)->spec->id;
    return before->n && *known_id != task->spec->id;
}

static struct sc_error *check_reads(struct sc_iceberg_transaction *t, const struct sc_map *now) {
    struct sc_data_files changed = {0};
    struct sc_map before = {0};
    int64_t spec_id = -1;
    SC_TRY(index_tasks(t, t->base, &before));
    for (uint32_t i = 0; i < now->n; i++)
        if (!sc_map_get(&before, now->entries[i].key) && has_new_spec(&before, now->entries[i].value, &spec_id))
            return SC_ICEBERG_CONFLICT(t, "files with another partition spec were added");
    for (uint32_t i = 0; i < now->n; i++) {
        const struct sc_iceberg_task *task = now->entries[i].value, *old = sc_map_remove(&before, now->entries[i].key);
        if (!old || !has_same_deletes(t, old, task))
            SC_TRY_ALLOC(sc_vec_push(t->a, &changed, &task->file));
    }
    for (uint32_t i = 0; i < before.n; i++)
        if (before.entries[i].value)
            SC_TRY_ALLOC(sc_vec_push(t->a, &changed, before.entries[i].value));
    for (size_t i = 0; changed.n && i < t->reads.n; i++) {
        bool is_read;
        SC_TRY(sc_file_set_would_read(t->table.x, t->reads.v[i], t->table.root, changed, &is_read));
        if (is_read)
            return SC_ICEBERG_CONFLICT(t, "rows that may meet its condition were added or deleted");
    }
    return NULL;
}

struct sc_error *sc_iceberg_check_conflicts(struct sc_iceberg_transaction *t) {
    const struct sc_iceberg_snapshot *head = sc_iceberg_branch_head(t);
    struct sc_map now = {0};
    if ((!t->touched.n && !t->reads.n) || (head && t->base ? head->id == t->base->id : head == t->base))
        return NULL;
    SC_TRY(index_tasks(t, head, &now));
    for (size_t i = 0; i < t->touched.n; i++) {
        const struct sc_iceberg_task *before = sc_iceberg_task_of(t->touched.v[i]),
                                     *task = sc_map_get(&now, before->entry->path);
        if (!task || !has_same_deletes(t, before, task))
            return SC_ICEBERG_CONFLICT(t, task ? "rows were deleted from a file that it changes"
                                               : "a file that it changes was removed");
    }
    return t->reads.n && !has_only_compactions(t) ? check_reads(t, &now) : NULL;
}

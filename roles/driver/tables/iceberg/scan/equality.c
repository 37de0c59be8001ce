/* Equality deletes are anti-joins: a row goes if a later delete file of its partition, or of all, has its values. */
#include <stddef.h>

#include "private.h"

struct kind { /* of delete files that one scan can read */
    bool is_global;
    const struct sc_iceberg_entry *first;
    struct sc_data_files tasks;
};

struct planner {
    struct sc_iceberg_builder *data;
    struct sc_arena *a;
    struct sc_map partitions; /* by key: its number as text */
    struct sc_map oldest;     /* by the address of a list of delete files: the task with the least sequence number */
    struct sc_map kinds;
    const struct sc_expr *sequence, *partition; /* of the data */
};

static struct sc_error *note_task(struct planner *p, const struct sc_iceberg_task *task) {
    for (size_t i = 0; i < SC_COUNTOF(task->equalities); i++) {
        const uint64_t key = (uintptr_t)task->equalities[i];
        const struct sc_iceberg_task *oldest = sc_map_get(&p->oldest, sc_map_key_u64(&key));
        if (key && (!oldest || task->entry->sequence < oldest->entry->sequence) &&
            !sc_map_put(p->a, &p->oldest, sc_map_key_u64(&key), (void *)(uintptr_t)task))
            return sc_error_no_memory();
    }
    if (!task->equalities[0] || sc_map_get(&p->partitions, task->partition_key))
        return NULL;
    char *number = sc_arena_printf(p->a, "%u", p->partitions.n);
    return number && sc_map_put(p->a, &p->partitions, task->partition_key, number) ? NULL : sc_error_no_memory();
}

/* A delete file has its own values of partition columns, so its task has no constants. */
static struct sc_error *add_file(struct planner *p, const struct sc_iceberg_entry *e, struct sc_str partition_key) {
    static const struct sc_iceberg_spec unpartitioned;
    struct sc_iceberg_task *task = SC_NEW(p->a, struct sc_iceberg_task);
    struct sc_buf b = {0};
    struct sc_str key;
    sc_put_u8(&b, !partition_key.p);
    sc_put_str(&b, e->format);
    sc_put_str(&b, e->equality_ids);
    SC_TRY(sc_buf_finish(&b, p->a, &key));
    struct kind *kind = sc_map_get(&p->kinds, key);
    if (!task || (!kind && !((kind = SC_NEW(p->a, struct kind)) && sc_map_put(p->a, &p->kinds, key, kind))))
        return sc_error_no_memory();
    *task = (struct sc_iceberg_task){e->file, e, &unpartitioned, .partition_key = partition_key};
    kind->is_global = !partition_key.p;
    kind->first = e;
    SC_TRY_ALLOC(sc_vec_push(p->a, &kind->tasks, &task->file));
    return NULL;
}

static struct sc_error *find_files(struct planner *p) {
    for (size_t i = 0; i < p->data->tasks.n; i++)
        SC_TRY(note_task(p, sc_iceberg_task_of(p->data->tasks.v[i])));
    for (uint32_t i = 0; i < p->oldest.n; i++) {
        const struct sc_iceberg_task *task = p->oldest.entries[i].value;
        const uint64_t own = (uintptr_t)task->equalities[0];
        const bool is_global = !sc_str_eq(p->oldest.entries[i].key, sc_map_key_u64(&own));
        const struct sc_iceberg_entries *files = task->equalities[is_global];
        for (size_t k = 0; k < files->n; k++)
            if (files->v[k]->sequence > task->entry->sequence)
                SC_TRY(add_file(p, files->v[k], is_global ? (struct sc_str){0} : task->partition_key));
    }
    return NULL;
}

static struct sc_error *spell_partition(struct sc_arena *a, const struct sc_iceberg_task *task, const void *partitions,
                                        struct sc_str *ret) {
    (void)a;
    *ret = sc_str_c(task->partition_key.p ? sc_map_get(partitions, task->partition_key) : NULL);
    return NULL;
}

static const struct sc_expr *scan_partition(struct planner *p, struct sc_iceberg_builder *b) {
    return sc_iceberg_scan_constant(b, sc_type_of(SC_T_INT), spell_partition, &p->partitions);
}

static struct sc_error *add_test(struct planner *p, struct sc_iceberg_builder *deletes, enum sc_fn fn,
                                 const struct sc_expr *l, const struct sc_expr *r, struct sc_exprs *to) {
    const struct sc_expr *test = l && r ? sc_expr_call2(p->a, fn, sc_type_of(SC_T_BOOLEAN), l, r) : NULL;
    return test && sc_vec_push(p->a, to, test) ? NULL : deletes->error ? deletes->error : sc_error_no_memory();
}

/* A field may have been dropped, or have a wider type than in the scanned schema. */
static struct sc_error *find_key(const struct sc_iceberg_source *source, int64_t id,
                                 const struct sc_iceberg_field **ret) {
    const struct sc_iceberg_field *f = sc_iceberg_field_by_id(source->schema, id);
    *ret = f = f ? f : sc_iceberg_any_field(&source->table.metadata, id);
    return f && f->type->id != SC_T_VOID && !f->children.n && !sc_iceberg_is_in_collection(f)
               ? NULL
               : SC_ICEBERG_LACKS(&source->table, SC_F("equality deletes on the field with the ID %" PRId64, id));
}

static struct sc_error *plan_join(struct planner *p, const struct kind *kind, struct sc_iceberg_anti_joins *to) {
    const struct sc_relation like = {SC_STR("equality deletes"),
                                     .backing.provider = p->data->relation.backing.provider};
    struct sc_iceberg_cursor ids = sc_iceberg_cursor(kind->first->equality_ids);
    struct sc_iceberg_builder deletes;
    struct sc_exprs tests = {0};
    const struct sc_logical *plan;
    SC_TRY(sc_iceberg_builder_init(p->data->source, &like, p->data->opt, kind->tasks, &deletes));
    for (int64_t id; sc_iceberg_next_number(&ids, &id);) {
        const struct sc_iceberg_field *f;
        SC_TRY(find_key(p->data->source, id, &f));
        SC_TRY(add_test(p, &deletes, SC_F_EQ_NULL, sc_iceberg_scan_field(p->data, f),
                        sc_iceberg_scan_field(&deletes, f), &tests));
    }
    if (!kind->is_global)
        SC_TRY(add_test(p, &deletes, SC_F_EQ, p->partition, scan_partition(p, &deletes), &tests));
    SC_TRY(add_test(p, &deletes, SC_F_LT, p->sequence,
                    sc_iceberg_scan_number(&deletes, offsetof(struct sc_iceberg_entry, sequence)), &tests));
    SC_TRY(sc_iceberg_builder_finish(&deletes, (struct sc_scan_request){.limit = SC_SCAN_NO_LIMIT, .opt = deletes.opt},
                                     &plan));
    const struct sc_expr *condition = sc_opt_join_bool(p->a, SC_F_AND, tests.v, tests.n);
    return condition && sc_vec_push(p->a, &to->deletes, plan) && sc_vec_push(p->a, &to->conditions, condition)
               ? NULL
               : sc_error_no_memory();
}

struct sc_error *sc_iceberg_plan_equalities(struct sc_iceberg_builder *b, struct sc_iceberg_anti_joins *ret) {
    struct planner p = {b, b->opt->a};
    *ret = (struct sc_iceberg_anti_joins){0};
    SC_TRY(find_files(&p));
    p.sequence = p.kinds.n ? sc_iceberg_scan_number(b, offsetof(struct sc_iceberg_entry, sequence)) : NULL;
    p.partition = p.partitions.n ? scan_partition(&p, b) : NULL;
    for (uint32_t i = 0; i < p.kinds.n; i++)
        SC_TRY(plan_join(&p, p.kinds.entries[i].value, ret));
    return NULL;
}

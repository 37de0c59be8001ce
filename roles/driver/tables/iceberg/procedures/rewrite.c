/* The procedures that store the same rows in other files. They choose files as Iceberg's library does, and commit once.
 */
#include "private.h"
#include "roles/common/value/text.h"
#include "roles/driver/tables/iceberg/write/deletes.h"

#define TARGET_BYTES ((int64_t)512 << 20)
#define INPUT_FILES 5
#define DELETE_RATIO 0.3
#define FIRST_OUTPUT SC_STR("__sparkc_first_output")
#define OUTPUT_ROWS SC_STR("__sparkc_output_rows") /* of the data file, for each of its outputs */

enum option {
    TARGET,
    LEAST,
    MOST,
    INPUTS,
    DELETE_FILES,
    OUTPUT_SPEC,
    NUMBERS,
    ALL = NUMBERS,
    RATIO,
    KEEPS_SEQUENCE,
    OPTIONS
};

struct rewrite {
    struct sc_iceberg_invocation *c;
    struct sc_iceberg_transaction *t;
    int64_t numbers[NUMBERS];
    bool takes_all, keeps_sequence;
    double delete_ratio;
    struct sc_data_files chosen; /* with the two labels */
    uint64_t n_outputs, bytes;
};

/* ---- options ---- */

static struct sc_error *take_option(struct rewrite *r, struct sc_str key, struct sc_str value) {
    static const char *const names[OPTIONS] = {
        "target-file-size-bytes",      "min-file-size-bytes", "max-file-size-bytes", "min-input-files",
        "delete-file-threshold",       "output-spec-id",      "rewrite-all",         "delete-ratio-threshold",
        "use-starting-sequence-number"};
    static const char *const of_scheduling[] = {"max-concurrent-file-group-rewrites", "max-file-group-size-bytes",
                                                "rewrite-job-order", "remove-dangling-deletes"};
    enum option o = 0;
    while (o < OPTIONS && !sc_str_eqc(key, names[o]))
        o++;
    for (size_t i = 0; i < SC_COUNTOF(of_scheduling); i++)
        if (sc_str_eqc(key, of_scheduling[i]))
            return NULL;
    if (sc_str_starts(key, SC_STR("partial-progress."))) {
        sc_warn(r->t->table.x->reader.warner, "The option " SC_STR_FMT " is ignored: %s commits once.", SC_STR_ARG(key),
                r->c->name);
        return NULL;
    }
    const bool is_valid = o < NUMBERS ? sc_parse_i64(value, false, &r->numbers[o]) && r->numbers[o] >= (o == TARGET)
                          : o == RATIO
                              ? sc_parse_f64(value, &r->delete_ratio)
                              : o < OPTIONS && sc_parse_bool(value, o == ALL ? &r->takes_all : &r->keeps_sequence);
    return is_valid ? NULL
                    : SC_ICEBERG_REFUSE(r->c, SC_F("the option " SC_STR_FMT " %s", SC_STR_ARG(key),
                                                   o < OPTIONS ? "has an invalid value" : "is not supported"));
}

static struct sc_error *begin(struct sc_iceberg_invocation *c, struct rewrite *r) {
    const struct sc_iceberg_metadata *m = &c->t.table.metadata;
    const struct sc_value *options = sc_iceberg_argument(c, "options");
    const int64_t target = sc_json_get_integer(m->properties, "write.target-file-size-bytes", TARGET_BYTES);
    *r = (struct rewrite){c,     &c->t, {SC_MAX(target, 1), -1, -1, INPUT_FILES, INT64_MAX, m->spec->id},
                          false, true,  DELETE_RATIO};
    for (uint32_t i = 0; !options->null && i + 1 < options->n_items; i += 2)
        SC_TRY(take_option(r, options->items[i].s, options->items[i + 1].null ? SC_STR("") : options->items[i + 1].s));
    r->numbers[TARGET] = SC_MIN(r->numbers[TARGET], INT64_MAX / 16);
    r->numbers[LEAST] = r->numbers[LEAST] < 0 ? r->numbers[TARGET] * 3 / 4 : r->numbers[LEAST];
    r->numbers[MOST] = r->numbers[MOST] < 0 ? r->numbers[TARGET] * 9 / 5 : r->numbers[MOST];
    c->t.operation = SC_ICEBERG_REPLACE;
    return sc_iceberg_spec_by_id(m, r->numbers[OUTPUT_SPEC])
               ? NULL
               : SC_ICEBERG_REFUSE(c, "it has no spec with the output-spec-id");
}

/* To lists of tasks. Those of specs other than `spec_id`, unless that is negative, are one group. */
static struct sc_error *group(struct sc_arena *a, const struct sc_data_file *file, int64_t spec_id, struct sc_map *to) {
    const struct sc_iceberg_task *task = sc_iceberg_task_of(file);
    struct sc_buf b = {0};
    struct sc_str key;
    if (spec_id < 0 || task->spec->id == spec_id)
        sc_iceberg_put_partition_key(&b, task->spec, task->entry->partition);
    SC_TRY(sc_buf_finish(&b, a, &key));
    struct sc_data_files *files = sc_map_get(to, key);
    return (files || ((files = SC_NEW(a, struct sc_data_files)) && sc_map_put(a, to, key, files))) &&
                   sc_vec_push(a, files, file)
               ? NULL
               : sc_error_no_memory();
}

static int64_t total_of(const struct sc_iceberg_transaction *t, const char *key) {
    const struct sc_iceberg_snapshot *s = sc_iceberg_snapshot_by_id(&t->table.metadata, t->snapshot_id);
    return s ? sc_json_get_integer(s->summary, key, 0) : 0;
}

/* ---- data files ---- */

/* Such a file is rewritten even if it is alone. */
static bool has_too_many_deletes(const struct rewrite *r, const struct sc_iceberg_task *task) {
    int64_t n_files = (int64_t)task->positions.n;
    double n_rows = 0;
    for (size_t i = 0; i < task->positions.n; i++)
        n_rows += sc_iceberg_referenced_path(task->positions.v[i]).p ? (double)task->positions.v[i]->file.rows : 0;
    for (size_t i = 0; i < SC_COUNTOF(task->equalities) && r->numbers[DELETE_FILES] < INT64_MAX; i++)
        for (size_t k = 0; task->equalities[i] && k < task->equalities[i]->n; k++)
            n_files += task->equalities[i]->v[k]->sequence > task->entry->sequence;
    return n_files >= r->numbers[DELETE_FILES] || (n_rows > 0 && n_rows >= r->delete_ratio * (double)task->file.rows);
}

static bool is_worth_it(const struct rewrite *r, const struct sc_data_files *files) {
    double bytes = 0;
    bool is_forced = r->takes_all;
    for (size_t i = 0; i < files->n; i++) {
        bytes += (double)files->v[i]->size;
        is_forced |= has_too_many_deletes(r, sc_iceberg_task_of(files->v[i]));
    }
    return is_forced || bytes > (double)r->numbers[MOST] ||
           (files->n > 1 && ((int64_t)files->n >= r->numbers[INPUTS] || bytes > (double)r->numbers[TARGET]));
}

/* The files are laid end to end, and cut into outputs of equal size: a large one by its rows, the others whole. */
static struct sc_error *choose(struct rewrite *r, const struct sc_data_files *files) {
    struct sc_arena *a = r->t->a;
    const uint64_t target = (uint64_t)r->numbers[TARGET];
    uint64_t filled = target;
    for (size_t i = 0; i < files->n; i++) {
        const struct sc_data_file *f = files->v[i];
        const uint64_t n_parts = SC_MAX((f->size + target / 2) / target, (uint64_t)1);
        const bool is_first = n_parts > 1 || filled + f->size / 2 >= target;
        filled = n_parts > 1 ? target : (is_first ? 0 : filled) + f->size;
        r->n_outputs += is_first ? n_parts : 0;
        r->bytes += f->size;
        if (r->n_outputs > SC_REPARTITION_MAX)
            return SC_ICEBERG_REFUSE(r->c, SC_F("it would write more than %" PRIu32 " files; select fewer with `where`",
                                                SC_REPARTITION_MAX));
        SC_TRY_ALLOC(sc_vec_push(a, &r->t->touched, f));
        SC_TRY_ALLOC(sc_vec_push(a, &r->t->removed, sc_iceberg_task_of(f)->entry));
        SC_TRY(sc_iceberg_label(a, FIRST_OUTPUT, sc_str_c(sc_arena_printf(a, "%" PRIu64, r->n_outputs - n_parts)), &f));
        SC_TRY(sc_iceberg_label(a, OUTPUT_ROWS,
                                sc_str_c(sc_arena_printf(a, "%" PRIu64, (uint64_t)f->rows / n_parts + 1)), &f));
        SC_TRY_ALLOC(sc_vec_push(a, &r->chosen, f));
    }
    return NULL;
}

static struct sc_error *choose_all(struct rewrite *r) {
    const struct sc_value *where = sc_iceberg_argument(r->c, "where");
    struct sc_iceberg_transaction *t = r->t;
    struct sc_data_files tasks;
    struct sc_map groups = {0};
    sc_sql condition;
    SC_TRY(sc_iceberg_numbered_tasks(&t->table, t->base, &tasks));
    if (!where->null) {
        SC_TRY(sc_parse_expression(t->a, &t->table.x->s->conf, where->s, &condition));
        SC_TRY(sc_iceberg_find_tasks(t, tasks, tasks, condition, &tasks));
    }
    for (size_t i = 0; i < tasks.n; i++)
        if (r->takes_all || (int64_t)tasks.v[i]->size < r->numbers[LEAST] ||
            (int64_t)tasks.v[i]->size > r->numbers[MOST] || has_too_many_deletes(r, sc_iceberg_task_of(tasks.v[i])))
            SC_TRY(group(t->a, tasks.v[i], t->table.metadata.spec->id, &groups));
    for (uint32_t i = 0; i < groups.n; i++)
        if (is_worth_it(r, groups.entries[i].value))
            SC_TRY(choose(r, groups.entries[i].value));
    return NULL;
}

static struct sc_error *choose_strategy(const struct rewrite *r, struct sc_iceberg_layout *ret) {
    const struct sc_value *strategy = sc_iceberg_argument(r->c, "strategy"),
                          *order = sc_iceberg_argument(r->c, "sort_order");
    const struct sc_iceberg_table *t = &r->t->table;
    const bool sorts = strategy->null ? !order->null : sc_str_ieqc(strategy->s, "sort");
    struct sc_ast_statement *s;
    size_t end;
    *ret = (struct sc_iceberg_layout){sc_iceberg_spec_by_id(&t->metadata, r->numbers[OUTPUT_SPEC]),
                                      sorts ? SC_ICEBERG_RANGES : SC_ICEBERG_AS_PLANNED};
    if (!sorts && (!order->null || (!strategy->null && !sc_str_ieqc(strategy->s, "binpack"))))
        return SC_ICEBERG_REFUSE(r->c, "the strategy must be sort or, without a sort_order, binpack");
    if (order->null)
        return !sorts || sc_json_get_first(t->metadata.sort_order, "fields")
                   ? NULL
                   : SC_ICEBERG_REFUSE(r->c, "neither it nor the call has a sort order");
    const struct sc_str text = sc_str_c(sc_arena_printf(t->a, "SELECT 1 ORDER BY " SC_STR_FMT, SC_STR_ARG(order->s)));
    SC_TRY_ALLOC(text.p);
    SC_TRY(sc_parse(t->a, &t->x->s->conf, text, 0, &s, &end));
    ret->order = s->query;
    bool is_plain = end >= text.n && s->query->n_order && !s->query->limit && !s->query->offset;
    for (uint32_t i = 0; i < s->query->n_order; i++)
        is_plain &= s->query->order[i].expr->kind == SC_A_COLUMN;
    return is_plain ? NULL
                    : SC_ICEBERG_LACKS(t, "a sort_order with zorder, with a transform, or with more than columns");
}

static struct sc_error *plan_rows(struct rewrite *r, bool packs, const struct sc_logical **ret) {
    struct sc_arena *a = r->t->a;
    const struct sc_schema lineage = sc_iceberg_lineage(r->t);
    const struct sc_type *bigint = sc_type_of(SC_T_LONG);
    struct sc_field extra[5] = {
        {FIRST_OUTPUT, bigint, true}, {OUTPUT_ROWS, bigint, true}, {SC_ROW_POSITION, bigint, true}};
    const uint32_t n_own = r->t->table.metadata.schema->columns.n, n_hidden = 3;
    const sc_sql part = SC_SQL_CALL(a, "div", sc_sql_column(a, SC_ROW_POSITION), sc_sql_column(a, OUTPUT_ROWS));
    const struct sc_ast_sort output = {
        sc_sql_cast(a, SC_SQL_CALL(a, "+", sc_sql_column(a, FIRST_OUTPUT), part), sc_type_of(SC_T_INT))};
    const struct sc_ast_repartition by_output = {SC_PARTITIONING_BY_ID, (uint32_t)r->n_outputs, 1, &output};
    struct sc_sql_list items = {0};
    struct sc_ast_rel from;
    SC_TRY_ALLOC(output.expr);
    memcpy(extra + n_hidden, lineage.fields, lineage.n * sizeof *extra);
    SC_TRY(sc_iceberg_rows_of(r->t, r->chosen, (struct sc_schema){n_hidden + lineage.n, extra}, &from));
    SC_TRY(sc_select_from(r->t->table.x, from, (struct sc_ast_select){.repartition = packs ? &by_output : NULL}, ret));
    for (uint32_t i = 0; i < (*ret)->n_out; i++)
        if (i < n_own || i >= n_own + n_hidden)
            SC_TRY(sc_sql_add(a, &items, sc_sql_column(a, (*ret)->out[i].name)));
    return sc_select(r->t->table.x, items, ret);
}

/* With the sequence number of the snapshot that was read, later equality deletes still apply to the new files. */
static struct sc_error *rewrite_data(struct rewrite *r) {
    struct sc_iceberg_transaction *t = r->t;
    struct sc_iceberg_layout layout;
    const struct sc_logical *plan;
    SC_TRY(choose_strategy(r, &layout));
    SC_TRY(choose_all(r));
    if ((t->is_void = !r->chosen.n))
        return NULL;
    layout.n_ranges = layout.distribution == SC_ICEBERG_RANGES ? (uint32_t)r->n_outputs : 0;
    SC_TRY(plan_rows(r, !layout.n_ranges, &plan));
    SC_TRY(sc_iceberg_write_rows(t, plan, layout));
    t->allows_new_equalities = r->keeps_sequence;
    for (size_t i = 0; i < t->added.n && r->keeps_sequence; i++)
        ((struct sc_iceberg_entry *)(uintptr_t)t->added.v[i])->sequence = t->base->sequence;
    return sc_iceberg_check_row_count(t, r->chosen, 0);
}

struct sc_error *sc_iceberg_rewrite_data_files(struct sc_iceberg_invocation *c) {
    struct rewrite r;
    SC_TRY(begin(c, &r));
    SC_TRY(sc_iceberg_end(&c->t, rewrite_data(&r)));
    return sc_iceberg_add_result(c, (struct sc_value[]){{.i = (int64_t)r.chosen.n},
                                                        {.i = (int64_t)c->t.added.n},
                                                        {.i = (int64_t)r.bytes},
                                                        {.i = 0},
                                                        {.i = total_of(&c->t, "removed-delete-files")}});
}

/* ---- position deletes ---- */

static struct sc_error *rewrite_deletes_of(struct sc_iceberg_transaction *t, struct sc_iceberg_puffin *puffin,
                                           const struct sc_iceberg_task *task) {
    uint64_t *bits, any = 0;
    for (size_t i = 0; i < task->positions.n; i++)
        SC_TRY_ALLOC(sc_vec_push(t->a, &t->removed, task->positions.v[i]));
    SC_TRY_ALLOC(sc_vec_push(t->a, &t->touched, &task->file));
    SC_TRY(sc_iceberg_deleted_rows(t, task, &bits));
    for (size_t i = 0; i < SC_BITS_WORDS((size_t)task->file.rows); i++)
        any |= bits[i];
    struct sc_error *e = any ? sc_iceberg_mask(t, puffin, task, bits) : NULL;
    free(bits);
    return e;
}

/* Each data file of a partition with enough delete files gets one of its own. */
static struct sc_error *rewrite_deletes(struct rewrite *r, struct sc_iceberg_puffin *puffin) {
    struct sc_iceberg_transaction *t = r->t;
    struct sc_data_files tasks;
    struct sc_map groups = {0};
    SC_TRY(sc_iceberg_numbered_tasks(&t->table, t->base, &tasks));
    for (size_t i = 0; i < tasks.n; i++)
        if (tasks.v[i]->position_deletes)
            SC_TRY(group(t->a, tasks.v[i], -1, &groups));
    for (uint32_t i = 0; i < groups.n; i++) {
        const struct sc_data_files *files = groups.entries[i].value;
        size_t n_deletes = 0;
        for (size_t k = 0; k < files->n; k++)
            n_deletes += files->v[k]->position_deletes->n_files;
        for (size_t k = 0;
             k < files->n && (r->takes_all || (n_deletes > files->n && (int64_t)n_deletes >= r->numbers[INPUTS])); k++)
            SC_TRY(rewrite_deletes_of(t, puffin, sc_iceberg_task_of(files->v[k])));
    }
    t->is_void = !t->touched.n;
    t->allows_new_equalities = true;
    return sc_iceberg_flush_vectors(t, puffin);
}

struct sc_error *sc_iceberg_rewrite_position_delete_files(struct sc_iceberg_invocation *c) {
    struct sc_iceberg_puffin puffin = {0};
    struct rewrite r;
    SC_TRY(begin(c, &r));
    struct sc_error *e = rewrite_deletes(&r, &puffin);
    sc_buf_free(&puffin.content);
    sc_buf_free(&puffin.blobs);
    SC_TRY(sc_iceberg_end(&c->t, e));
    return sc_iceberg_add_result(c, (struct sc_value[]){{.i = total_of(&c->t, "removed-delete-files")},
                                                        {.i = (int64_t)c->t.added.n},
                                                        {.i = total_of(&c->t, "removed-files-size")},
                                                        {.i = total_of(&c->t, "added-files-size")}});
}

/* ---- manifests ---- */

struct sc_error *sc_iceberg_rewrite_manifests(struct sc_iceberg_invocation *c) {
    struct sc_iceberg_transaction *t = &c->t;
    struct sc_iceberg_manifests before, after = {0};
    SC_TRY(sc_iceberg_manifests_of(&t->table, t->base, &before));
    t->is_void = before.n < 2;
    t->operation = SC_ICEBERG_REPLACE;
    t->rewrites_manifests = true;
    SC_TRY(sc_iceberg_end(t, NULL));
    if (!t->is_void)
        SC_TRY(sc_iceberg_manifests_of(&t->table, sc_iceberg_branch_head(t), &after));
    return sc_iceberg_add_result(
        c, (struct sc_value[]){{.i = t->is_void ? 0 : (int64_t)before.n}, {.i = (int64_t)after.n}});
}

/* DELETE, UPDATE and MERGE: a file that loses rows is copied without them, or gets a delete file. */
#include "deletes.h"
#include "private.h"
#include "roles/driver/compiler/parser/parser.h"
#include "roles/driver/tables/iceberg/define/define.h"
#include "roles/driver/tables/snapshot/walk.h"

#define INLINE_BYTES_MAX 4096u /* of a vector that only this statement reads: each split has a copy */
/* Up to both, one task writes all rows, so that frequent small changes do not multiply files. */
#define SMALL_BYTES ((uint64_t)1 << 20)
#define SMALL_ROWS 20000u

struct modify {
    struct sc_row_change change; /* first */
    struct sc_table_change request;
    struct sc_iceberg_transaction t;
    bool copies, is_serializable;
    struct sc_data_files numbered; /* the live tasks, with their index as SC_ROW_FILE */
    struct sc_data_files copied;   /* of those, with vectors that hide the removed rows too */
    struct sc_removals removals;
    struct sc_iceberg_puffin puffin;
    struct sc_texts temporary; /* the files of those vectors */
};

/* ---- the beginning ---- */

static struct sc_error *describe_columns(struct modify *m) {
    const struct sc_iceberg_table *table = &m->t.table;
    const struct sc_iceberg_fields columns = table->metadata.schema->root.children;
    struct sc_row_rule *rules = SC_NEW_N(table->a, struct sc_row_rule, columns.n);
    bool *is_partition = SC_NEW_N(table->a, bool, columns.n);
    if (!rules || !is_partition)
        return sc_error_no_memory();
    for (size_t i = 0; i < columns.n; i++) {
        struct sc_ast_statement *s;
        struct sc_str sql;
        size_t end;
        is_partition[i] = true;
        for (size_t k = 0; is_partition[i] && k < m->numbered.n; k++)
            is_partition[i] = sc_iceberg_is_constant(sc_iceberg_task_of(m->numbered.v[k])->spec, columns.v[i]);
        SC_TRY(sc_iceberg_default_sql(table->a, table->name, columns.v[i], &sql));
        if (!sql.p)
            continue;
        SC_TRY_ALLOC((sql = sc_str_c(sc_arena_printf(table->a, "SELECT %s", sql.p))).p);
        SC_TRY(sc_parse(table->a, &table->x->s->conf, sql, 0, &s, &end));
        rules[i].default_value = s->query->body->select->items[0];
    }
    m->change.row = *table->metadata.schema->root.type;
    m->change.rules = rules;
    m->change.is_partition = is_partition;
    return NULL;
}

static struct sc_error *plan_scan(struct modify *m) {
    struct sc_iceberg_transaction *t = &m->t;
    const struct sc_type *bigint = sc_type_of(SC_T_LONG);
    const struct sc_field address[] = {
        {SC_ROW_FILE, sc_type_of(SC_T_INT), true}, {SC_ROW_POSITION, bigint, true}, {SC_ROW_ID, bigint, true}};
    SC_VEC(struct sc_field) extra = {0};
    struct sc_schema hidden;
    struct sc_ast_rel from;
    SC_TRY(sc_iceberg_numbered_tasks(&t->table, t->base, &m->numbered));
    SC_TRY(sc_iceberg_metadata_columns(t->a, &t->table.metadata, &hidden));
    for (size_t i = 0; i < SC_COUNTOF(address) + hidden.n; i++) {
        const struct sc_field f = i < SC_COUNTOF(address) ? address[i] : hidden.fields[i - SC_COUNTOF(address)];
        if (i < SC_COUNTOF(address) || !sc_iceberg_child(&t->table.metadata.schema->root, f.name))
            SC_TRY_ALLOC(sc_vec_push(t->a, &extra, f));
    }
    SC_TRY(sc_iceberg_rows_of(t, m->numbered, (struct sc_schema){(uint32_t)extra.n, extra.v}, &from));
    return sc_select_from(t->table.x, from, (struct sc_ast_select){0}, &m->change.scan);
}

static struct sc_error *begin(struct sc_run *x, const struct sc_table *table, const struct sc_ast_modify *s,
                              struct sc_row_change **ret) {
    const char *command = s->source ? "merge" : s->clauses->deletes ? "delete" : "update";
    struct modify *m = SC_NEW(x->a, struct modify);
    struct sc_iceberg_point point;
    struct sc_iceberg_path data;
    SC_TRY_ALLOC(m);
    m->request = (struct sc_table_change){SC_CHANGE_ROWS, table};
    SC_TRY(sc_iceberg_begin(x, &m->request, &m->t));
    SC_TRY(sc_iceberg_choose_point(&m->t.table, &point));
    if (point.is_fixed)
        return SC_ICEBERG_ERR(&m->t.table, "change", "an old version cannot be changed");
    const struct sc_iceberg_metadata *metadata = &m->t.table.metadata;
    const struct sc_str mode = sc_iceberg_property(metadata, SC_F("write.%s.mode", command), "copy-on-write");
    m->copies = sc_str_ieqc(mode, "copy-on-write");
    m->is_serializable =
        !sc_str_ieqc(sc_iceberg_property(metadata, SC_F("write.%s.isolation-level", command), ""), "snapshot");
    if (!m->copies && (!sc_str_ieqc(mode, "merge-on-read") || metadata->version < 2))
        return SC_ICEBERG_ERR(
            &m->t.table, "change",
            SC_F("write.%s.mode must be copy-on-write or, from format version 2, merge-on-read", command));
    SC_TRY(sc_iceberg_place(&m->t, "data", SC_STR(""), &data));
    m->change = (struct sc_row_change){m->t.table.name,
                                       .n_columns = metadata->schema->columns.n,
                                       .evolves_schema = s->source && s->evolves_schema && sc_iceberg_may_evolve(&m->t),
                                       .data_directory = data.resolved,
                                       .options = m->t.table.version.options,
                                       .n_options = m->t.table.version.n_options};
    *ret = &m->change;
    SC_TRY(plan_scan(m));
    return describe_columns(m);
}

static struct sc_error *evolve(struct sc_row_change *c, const struct sc_type *columns) {
    struct modify *m = (struct modify *)c;
    bool is_changed;
    SC_TRY(sc_iceberg_merge_schema(&m->t.table, columns, &is_changed));
    m->t.is_redefined |= is_changed;
    return describe_columns(m);
}

/* ---- removed rows ---- */

static struct sc_error *copy_without(struct modify *m, const struct sc_iceberg_task *task,
                                     struct sc_deletion_vector v) {
    struct sc_iceberg_transaction *t = &m->t;
    struct sc_iceberg_task *copy = SC_NEW(t->a, struct sc_iceberg_task);
    struct sc_deletion_vector *kept = SC_NEW(t->a, struct sc_deletion_vector);
    const struct sc_iceberg_entry *unused;
    if (!copy || !kept || !sc_vec_push(t->a, &m->copied, &copy->file))
        return sc_error_no_memory();
    if (v.size <= INLINE_BYTES_MAX) {
        SC_TRY_ALLOC((v.location = sc_arena_str(t->a, v.location)).p);
    } else {
        SC_TRY(sc_iceberg_add_vector(t, &m->puffin, task, &v, &unused));
        if (!m->temporary.n || !sc_str_eq(m->temporary.v[m->temporary.n - 1], v.location))
            SC_TRY_ALLOC(sc_vec_push(t->a, &m->temporary, v.location));
    }
    *kept = v;
    *copy = *task;
    copy->file.deleted = kept;
    copy->file.position_deletes = NULL;
    return NULL;
}

static struct sc_error *remove_some(struct modify *m, const struct sc_removal *r, bool *ret_is_masked) {
    const struct sc_iceberg_task *task = sc_iceberg_task_of(r->file);
    struct sc_buf b = {0};
    uint64_t cardinality = 0;
    for (size_t i = 0; i < r->n_words; i++)
        cardinality += (uint64_t)__builtin_popcountll(r->bits[i]);
    const bool stays = cardinality < (uint64_t)task->file.rows;
    *ret_is_masked = stays && !m->copies;
    if (!*ret_is_masked)
        SC_TRY_ALLOC(sc_vec_push(m->t.a, &m->t.removed, task->entry));
    if (!m->copies || !stays)
        return NULL;
    struct sc_deletion_vector v;
    struct sc_error *e = sc_iceberg_encode_rows(task, r->bits, &b, &v);
    if (!e)
        e = copy_without(m, task, v);
    sc_buf_free(&b);
    return e;
}

static struct sc_error *apply_removals(struct modify *m) {
    struct sc_removals *r = &m->removals;
    size_t n_masked = 0;
    SC_TRY(sc_iceberg_add_earlier_deletes(&m->t, r));
    for (size_t i = 0; i < r->files.n; i++) {
        bool is_masked;
        SC_TRY(remove_some(m, &r->files.v[i], &is_masked));
        if (is_masked)
            r->files.v[n_masked++] = r->files.v[i];
    }
    r->files.n = n_masked;
    SC_TRY(sc_iceberg_mask(&m->t, &m->puffin, r));
    sc_removals_clear(r);
    return NULL;
}

static struct sc_error *remove_rows(struct sc_row_change *c, uint32_t file, const uint64_t *bits, size_t n_words) {
    struct modify *m = (struct modify *)c;
    struct sc_iceberg_transaction *t = &m->t;
    if (file >= m->numbered.n)
        return SC_ERR(INTERNAL_ERROR, {"message", "A changed row names an unknown file."});
    const struct sc_iceberg_task *task = sc_iceberg_task_of(m->numbered.v[file]);
    SC_TRY_ALLOC(sc_vec_push(t->a, &t->touched, &task->file));
    if (!n_words)
        return sc_vec_push(t->a, &t->removed, task->entry) ? NULL : sc_error_no_memory();
    for (size_t i = 0; i < n_words; i++)
        if (bits[i] && (int64_t)i * 64 + 63 - __builtin_clzll(bits[i]) >= task->file.rows)
            return SC_ERR(ICEBERG_METADATA, {"path", t->table.metadata.path},
                          {"reason", SC_F("%s has more rows than its manifest says", task->file.path.p)});
    const size_t n_all = SC_BITS_WORDS((size_t)task->file.rows);
    SC_TRY(sc_removals_add(&m->removals, &task->file, bits, SC_MIN(n_words, n_all), n_all));
    return sc_removals_are_full(&m->removals) ? apply_removals(m) : NULL;
}

/* ---- new rows ---- */

/* An updated row keeps its ID, and has the sequence number of its new file. */
static struct sc_error *select_new(struct modify *m, const struct sc_logical **ret) {
    struct sc_arena *a = m->t.a;
    struct sc_sql_list items = {0};
    const sc_sql is_new = SC_SQL_CALL(a, ">=", sc_sql_column(a, SC_ROW_ACTION), sc_sql_int(a, SC_ROW_UPDATE));
    SC_TRY_ALLOC(is_new);
    for (const struct sc_field *f = m->change.row.fields; items.n < m->change.row.n_fields; f++)
        SC_TRY(sc_sql_add(a, &items, SC_SQL(a, ALIAS, f->name, sc_sql_cast(a, sc_sql_column(a, f->name), f->type))));
    if (sc_iceberg_lineage(&m->t).n) {
        SC_TRY(sc_sql_add(a, &items, sc_sql_column(a, SC_ROW_ID)));
        SC_TRY(sc_sql_add(a, &items, SC_SQL(a, ALIAS, SC_ICEBERG_LAST_UPDATED, sc_sql_null(a, sc_type_of(SC_T_LONG)))));
    }
    return sc_select_from(m->t.table.x, (struct sc_ast_rel){SC_R_RELATION, .relation = m->change.rows},
                          (struct sc_ast_select){.n_items = (uint32_t)items.n, .items = items.v, .where = is_new}, ret);
}

static struct sc_error *write_change(struct sc_row_change *c) {
    struct modify *m = (struct modify *)c;
    struct sc_iceberg_transaction *t = &m->t;
    const uint64_t n_new = sc_rows_updated(c) + c->counts[SC_ROW_INSERT];
    const struct sc_logical *plan = NULL, *rows;
    struct sc_ast_rel from;
    uint64_t bytes = 0;
    SC_TRY(apply_removals(m));
    for (size_t i = 0; i < SC_COUNTOF(c->reads) && m->is_serializable; i++)
        if (c->reads[i])
            SC_TRY_ALLOC(sc_vec_push(t->a, &t->reads, c->reads[i]));
    t->operation = t->touched.n || n_new ? SC_ICEBERG_CHANGE : SC_ICEBERG_NO_SNAPSHOT;
    t->is_void = !t->operation && !t->is_redefined;
    SC_TRY(sc_iceberg_flush_vectors(t, &m->puffin));
    for (size_t i = 0; i < m->copied.n; i++)
        bytes += m->copied.v[i]->size;
    if (m->copied.n) {
        SC_TRY(sc_iceberg_rows_of(t, m->copied, sc_iceberg_lineage(t), &from));
        SC_TRY(sc_select_from(t->table.x, from, (struct sc_ast_select){0}, &plan));
    }
    if (n_new) {
        SC_TRY(select_new(m, &rows));
        SC_TRY(sc_select_union(t->table.x, rows, &plan));
    }
    const bool is_small = bytes <= SMALL_BYTES && n_new <= SMALL_ROWS;
    if (plan)
        SC_TRY(sc_iceberg_write_rows(
            t, plan,
            (struct sc_iceberg_layout){.distribution = is_small ? SC_ICEBERG_ONE_TASK : SC_ICEBERG_AS_DEFINED}));
    return sc_iceberg_check_row_count(t, m->copied, n_new);
}

static struct sc_error *end(struct sc_row_change *c, struct sc_error *failure) {
    struct modify *m = (struct modify *)c;
    const struct sc_storage *s = m->t.table.version.storage;
    sc_error_free(sc_table_delete_files(s, m->temporary));
    sc_removals_clear(&m->removals);
    sc_buf_free(&m->puffin.content);
    sc_buf_free(&m->puffin.blobs);
    return sc_iceberg_end(&m->t, sc_iceberg_modify_error(c->name, failure));
}

const struct sc_row_operations sc_iceberg_row_operations = {
    begin, evolve, remove_rows, write_change, end, .reports_no_counts = true, .checks_casts = true};

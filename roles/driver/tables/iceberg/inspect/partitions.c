/* The live files of a snapshot, summed up by partition. Deletes are counted, but not applied. */
#include "private.h"

#define CONTENTS (SC_ICEBERG_EQUALITY_DELETES + 1)
#define AT(member) offsetof(struct partition_row, member)

struct partition_row {
    struct sc_iceberg_entry latest;          /* first; of the file that was added last */
    int64_t rows[CONTENTS], files[CONTENTS]; /* by enum sc_iceberg_content */
    int64_t data_bytes, time_ms, snapshot_id;
};

struct partitioner {
    struct sc_iceberg_inspection *in;
    struct sc_iceberg_spec all; /* the fields of all specs */
    struct sc_value *values;    /* by those */
    struct sc_buf key;
    struct sc_map rows;
};

struct sc_error *sc_iceberg_partitions_columns(const struct sc_iceberg_inspection *in, struct sc_iceberg_column *root) {
    static const struct sc_iceberg_column_spec columns[] = {
        {"spec_id", SC_CELL_INT, AT(latest.spec_id), true},
        {"record_count", SC_CELL_LONG, AT(rows[SC_ICEBERG_DATA]), true},
        {"file_count", SC_CELL_INT, AT(files[SC_ICEBERG_DATA]), true},
        {"total_data_file_size_in_bytes", SC_CELL_LONG, AT(data_bytes), true},
        {"position_delete_record_count", SC_CELL_LONG, AT(rows[SC_ICEBERG_POSITION_DELETES]), true},
        {"position_delete_file_count", SC_CELL_INT, AT(files[SC_ICEBERG_POSITION_DELETES]), true},
        {"equality_delete_record_count", SC_CELL_LONG, AT(rows[SC_ICEBERG_EQUALITY_DELETES]), true},
        {"equality_delete_file_count", SC_CELL_INT, AT(files[SC_ICEBERG_EQUALITY_DELETES]), true},
        {"last_updated_at", SC_CELL_TIME_MS, AT(time_ms)},
        {"last_updated_snapshot_id", SC_CELL_LONG, AT(snapshot_id)},
        {0}};
    SC_TRY(sc_iceberg_add_partition_column(&in->table, root, SC_ROW_IS_ENTRY));
    return sc_iceberg_add_columns(in->table.a, root, root->children.n ? columns : columns + 1);
}

/* Files of two specs share a row if they have the same values and as many fields, as in Iceberg's library. */
static struct sc_error *find_row(struct partitioner *p, const struct sc_iceberg_entry *e, struct partition_row **ret) {
    struct sc_arena *a = p->in->table.a;
    size_t n_present = 0;
    for (size_t i = 0; i < p->all.fields.n; i++) {
        const struct sc_value *v = sc_iceberg_partition_value(&p->in->table.metadata, e, p->all.fields.v[i].id);
        p->values[i] = v ? *v : (struct sc_value){true};
        n_present += v != NULL;
    }
    p->key.n = 0;
    sc_put_varint(&p->key, n_present);
    sc_iceberg_put_partition_key(&p->key, &p->all, p->values);
    const struct sc_str key = {(const char *)p->key.p, p->key.n};
    if (p->key.failed)
        return sc_error_no_memory();
    if ((*ret = sc_map_get(&p->rows, key)))
        return NULL;
    if (!(*ret = SC_NEW(a, struct partition_row)) || !sc_map_put(a, &p->rows, key, *ret))
        return sc_error_no_memory();
    **ret = (struct partition_row){*e, .time_ms = SC_ICEBERG_NONE, .snapshot_id = SC_ICEBERG_NONE};
    return NULL;
}

static struct sc_error *add_file(struct partitioner *p, const struct sc_iceberg_entry *e) {
    const struct sc_iceberg_metadata *m = &p->in->table.metadata;
    const struct sc_iceberg_snapshot *s = sc_iceberg_snapshot_by_id(m, e->snapshot_id);
    struct partition_row *row;
    SC_TRY(find_row(p, e, &row));
    if (s && s->time_ms > row->time_ms) {
        row->latest = *e;
        row->time_ms = s->time_ms;
        row->snapshot_id = s->id;
    }
    row->files[e->content]++;
    if (__builtin_add_overflow(row->rows[e->content], e->file.rows, &row->rows[e->content]) ||
        __builtin_add_overflow(row->data_bytes, e->content ? 0 : e->file.size, &row->data_bytes))
        return SC_ERR(ICEBERG_METADATA, {"path", m->path}, {"reason", "the sizes of a partition's files overflow"});
    return NULL;
}

struct sc_error *sc_iceberg_partitions_rows(struct sc_iceberg_inspection *in) {
    struct sc_arena *a = in->table.a;
    struct sc_iceberg_partition_fields fields;
    struct partitioner p = {in};
    const struct sc_type *type;
    struct sc_error *e = NULL;
    SC_TRY(sc_iceberg_partition_type(a, &in->table.metadata, &fields, &type));
    SC_TRY_ALLOC(p.values = SC_NEW_N(a, struct sc_value, fields.n));
    for (size_t i = 0; i < fields.n; i++)
        SC_TRY_ALLOC(sc_vec_push(a, &p.all.fields, *fields.v[i]));
    SC_TRY(sc_iceberg_entries_rows(in));
    for (size_t i = 0; !e && i < in->rows.n; i++)
        e = add_file(&p, in->rows.v[i]);
    sc_buf_free(&p.key);
    for (in->rows.n = 0; in->rows.n < p.rows.n; in->rows.n++)
        in->rows.v[in->rows.n] = p.rows.entries[in->rows.n].value;
    return e;
}

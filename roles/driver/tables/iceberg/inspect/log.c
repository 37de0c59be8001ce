/* The tables that need only the metadata file. */
#include "private.h"

/* ---- snapshots ---- */

struct snapshot_row {
    struct sc_iceberg_snapshot s;
    struct sc_str manifest_list;
};

struct sc_error *sc_iceberg_snapshots_columns(const struct sc_iceberg_inspection *in, struct sc_iceberg_column *root) {
    static const struct sc_iceberg_column_spec columns[] = {
        {"committed_at", SC_CELL_TIME_MS, offsetof(struct snapshot_row, s.time_ms), true},
        {"snapshot_id", SC_CELL_LONG, offsetof(struct snapshot_row, s.id), true},
        {"parent_id", SC_CELL_LONG, offsetof(struct snapshot_row, s.parent_id)},
        {"operation", SC_CELL_STRING, offsetof(struct snapshot_row, s.operation)},
        {"manifest_list", SC_CELL_STRING, offsetof(struct snapshot_row, manifest_list)},
        {"summary", SC_CELL_SUMMARY, offsetof(struct snapshot_row, s.summary)},
        {0}};
    return sc_iceberg_add_columns(in->table.a, root, columns);
}

struct sc_error *sc_iceberg_snapshots_rows(struct sc_iceberg_inspection *in) {
    for (size_t i = 0; i < in->table.metadata.snapshots.n; i++) {
        const struct sc_iceberg_snapshot *s = in->table.metadata.snapshots.v[i];
        struct snapshot_row row = {*s, sc_json_get_text(s->json, "manifest-list")};
        row.s.operation = sc_json_get_text(s->summary, "operation");
        SC_TRY(sc_iceberg_add_row(in, &row, sizeof row));
    }
    return NULL;
}

/* ---- history ---- */

struct history_row {
    int64_t time_ms, id, parent_id, is_ancestor;
};

struct sc_error *sc_iceberg_history_columns(const struct sc_iceberg_inspection *in, struct sc_iceberg_column *root) {
    static const struct sc_iceberg_column_spec columns[] = {
        {"made_current_at", SC_CELL_TIME_MS, offsetof(struct history_row, time_ms), true},
        {"snapshot_id", SC_CELL_LONG, offsetof(struct history_row, id), true},
        {"parent_id", SC_CELL_LONG, offsetof(struct history_row, parent_id)},
        {"is_current_ancestor", SC_CELL_BOOLEAN, offsetof(struct history_row, is_ancestor), true},
        {0}};
    return sc_iceberg_add_columns(in->table.a, root, columns);
}

struct sc_error *sc_iceberg_history_rows(struct sc_iceberg_inspection *in) {
    const struct sc_iceberg_metadata *m = &in->table.metadata;
    struct sc_map ancestors = {0};
    for (const struct sc_iceberg_snapshot *s = sc_iceberg_head(m, SC_STR(SC_ICEBERG_MAIN)); s;
         s = sc_iceberg_parent(m, s))
        if (!sc_map_put(in->table.a, &ancestors, sc_map_key_u64(&(uint64_t){(uint64_t)s->id}), in))
            return sc_error_no_memory();
    SC_JSON_EACH(entry, m->document, "snapshot-log") {
        const int64_t id = sc_json_get_integer(entry, "snapshot-id", SC_ICEBERG_NONE);
        const struct sc_iceberg_snapshot *s = sc_iceberg_snapshot_by_id(m, id);
        const struct history_row row = {sc_json_get_integer(entry, "timestamp-ms", SC_ICEBERG_NONE), id,
                                        s ? s->parent_id : SC_ICEBERG_NONE,
                                        sc_map_get(&ancestors, sc_map_key_u64(&(uint64_t){(uint64_t)id})) != NULL};
        SC_TRY(sc_iceberg_add_row(in, &row, sizeof row));
    }
    return NULL;
}

/* ---- refs ---- */

struct ref_row {
    struct sc_str name, type;
    int64_t id, max_age_ms, min_snapshots, max_snapshot_age_ms;
};

struct sc_error *sc_iceberg_refs_columns(const struct sc_iceberg_inspection *in, struct sc_iceberg_column *root) {
    static const struct sc_iceberg_column_spec columns[] = {
        {"name", SC_CELL_STRING, offsetof(struct ref_row, name), true},
        {"type", SC_CELL_UPPER_CASE, offsetof(struct ref_row, type), true},
        {"snapshot_id", SC_CELL_LONG, offsetof(struct ref_row, id), true},
        {"max_reference_age_in_ms", SC_CELL_LONG, offsetof(struct ref_row, max_age_ms)},
        {"min_snapshots_to_keep", SC_CELL_INT, offsetof(struct ref_row, min_snapshots)},
        {"max_snapshot_age_in_ms", SC_CELL_LONG, offsetof(struct ref_row, max_snapshot_age_ms)},
        {0}};
    return sc_iceberg_add_columns(in->table.a, root, columns);
}

struct sc_error *sc_iceberg_refs_rows(struct sc_iceberg_inspection *in) {
    SC_JSON_EACH(ref, in->table.metadata.document, "refs") {
        const struct ref_row row = {ref->key,
                                    sc_json_get_text(ref, "type"),
                                    sc_json_get_integer(ref, "snapshot-id", SC_ICEBERG_NONE),
                                    sc_json_get_integer(ref, "max-ref-age-ms", SC_ICEBERG_NONE),
                                    sc_json_get_integer(ref, "min-snapshots-to-keep", SC_ICEBERG_NONE),
                                    sc_json_get_integer(ref, "max-snapshot-age-ms", SC_ICEBERG_NONE)};
        SC_TRY(sc_iceberg_add_row(in, &row, sizeof row));
    }
    return NULL;
}

/* ---- metadata_log_entries ---- */

struct version_row {
    int64_t time_ms;
    struct sc_str path;
    int64_t snapshot_id, schema_id, sequence;
};

struct sc_error *sc_iceberg_metadata_log_columns(const struct sc_iceberg_inspection *in,
                                                 struct sc_iceberg_column *root) {
    static const struct sc_iceberg_column_spec columns[] = {
        {"timestamp", SC_CELL_TIME_MS, offsetof(struct version_row, time_ms), true},
        {"file", SC_CELL_STRING, offsetof(struct version_row, path), true},
        {"latest_snapshot_id", SC_CELL_LONG, offsetof(struct version_row, snapshot_id)},
        {"latest_schema_id", SC_CELL_INT, offsetof(struct version_row, schema_id)},
        {"latest_sequence_number", SC_CELL_LONG, offsetof(struct version_row, sequence)},
        {0}};
    return sc_iceberg_add_columns(in->table.a, root, columns);
}

static struct sc_error *add_version(struct sc_iceberg_inspection *in, int64_t time_ms, struct sc_str path) {
    const struct sc_iceberg_snapshot *s = sc_iceberg_snapshot_at(&in->table.metadata, time_ms);
    const int64_t none = SC_ICEBERG_NONE;
    const struct version_row row = {time_ms, path, s ? s->id : none, s ? s->schema_id : none, s ? s->sequence : none};
    return sc_iceberg_add_row(in, &row, sizeof row);
}

struct sc_error *sc_iceberg_metadata_log_rows(struct sc_iceberg_inspection *in) {
    const struct sc_json_tree *document = in->table.metadata.document;
    SC_JSON_EACH(entry, document, "metadata-log")
        SC_TRY(add_version(in, sc_json_get_integer(entry, "timestamp-ms", SC_ICEBERG_NONE),
                           sc_json_get_text(entry, "metadata-file")));
    return add_version(in, sc_json_get_integer(document, "last-updated-ms", SC_ICEBERG_NONE), in->table.version.path);
}

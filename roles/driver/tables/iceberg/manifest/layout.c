#include "layout.h"

#include <stddef.h>

#define LIST(kind, member) SC_MANIFEST_##kind, offsetof(struct sc_iceberg_manifest, member)
#define SUMMARY(kind, member) SC_MANIFEST_##kind, offsetof(struct sc_iceberg_summary, member)
#define ENTRY(kind, member) SC_MANIFEST_##kind, offsetof(struct sc_iceberg_entry, member)

const struct sc_manifest_field sc_manifest_list_fields[] = {
    {"manifest_path", 500, LIST(STRING, path), "rrr"},
    {"manifest_length", 501, LIST(LONG, length), "rrr"},
    {"partition_spec_id", 502, LIST(INT, spec_id), "rrr"},
    {"content", 517, LIST(INT, content), "-rr"},
    {"sequence_number", 515, LIST(LONG, sequence), "-rr"},
    {"min_sequence_number", 516, LIST(LONG, min_sequence), "-rr"},
    {"added_snapshot_id", 503, LIST(LONG, snapshot_id), "rrr"},
    {"added_files_count", 504, LIST(INT, files[SC_ICEBERG_ADDED]), "orr"},
    {"existing_files_count", 505, LIST(INT, files[SC_ICEBERG_EXISTING]), "orr"},
    {"deleted_files_count", 506, LIST(INT, files[SC_ICEBERG_DELETED]), "orr"},
    {"added_rows_count", 512, LIST(LONG, rows[SC_ICEBERG_ADDED]), "orr"},
    {"existing_rows_count", 513, LIST(LONG, rows[SC_ICEBERG_EXISTING]), "orr"},
    {"deleted_rows_count", 514, LIST(LONG, rows[SC_ICEBERG_DELETED]), "orr"},
    {"partitions", 507, LIST(SUMMARIES, summaries), "ooo", 508},
    {"key_metadata", 519, LIST(BYTES, key_metadata), "ooo"},
    {"first_row_id", 520, LIST(LONG, first_row_id), "--o"},
    {0},
};

const struct sc_manifest_field sc_manifest_summary_fields[] = {
    {"contains_null", 509, SUMMARY(BOOLEAN, contains_null), "rrr"},
    {"contains_nan", 518, SUMMARY(BOOLEAN, contains_nan), "ooo"},
    {"lower_bound", 510, SUMMARY(BYTES, lower), "ooo"},
    {"upper_bound", 511, SUMMARY(BYTES, upper), "ooo"},
    {0},
};

const struct sc_manifest_field sc_manifest_entry_fields[] = {
    {"status", 0, ENTRY(INT, status), "rrr"},
    {"snapshot_id", 1, ENTRY(LONG, snapshot_id), "roo"},
    {"sequence_number", 3, ENTRY(LONG, sequence), "-oo"},
    {"file_sequence_number", 4, ENTRY(LONG, file_sequence), "-oo"},
    {"data_file", 2, ENTRY(FILE, file), "rrr"},
    {0},
};

const struct sc_manifest_field sc_manifest_file_fields[] = {
    {"content", 134, ENTRY(INT, content), "-rr"},
    {"file_path", 100, ENTRY(STRING, path), "rrr"},
    {"file_format", 101, ENTRY(STRING, format), "rrr"},
    {"partition", 102, ENTRY(PARTITION, partition), "rrr"},
    {"record_count", 103, ENTRY(LONG, file.rows), "rrr"},
    {"file_size_in_bytes", 104, ENTRY(LONG, file.size), "rrr"},
    {"block_size_in_bytes", 105, SC_MANIFEST_ZERO, 0, "r--"},
    {"column_sizes", 108, ENTRY(COUNTS, column_sizes), "ooo", 117},
    {"value_counts", 109, ENTRY(COUNTS, value_counts), "ooo", 119},
    {"null_value_counts", 110, ENTRY(COUNTS, null_counts), "ooo", 121},
    {"nan_value_counts", 137, ENTRY(COUNTS, nan_counts), "ooo", 138},
    {"lower_bounds", 125, ENTRY(BOUNDS, lower_bounds), "ooo", 126},
    {"upper_bounds", 128, ENTRY(BOUNDS, upper_bounds), "ooo", 129},
    {"key_metadata", 131, ENTRY(BYTES, key_metadata), "ooo"},
    {"split_offsets", 132, ENTRY(LONGS, split_offsets), "ooo", 133},
    {"equality_ids", 135, ENTRY(INTS, equality_ids), "-oo", 136},
    {"sort_order_id", 140, ENTRY(INT, sort_order_id), "ooo"},
    {"first_row_id", 142, ENTRY(LONG, first_row_id), "--o"},
    {"referenced_data_file", 143, ENTRY(STRING, referenced_path), "-oo"},
    {"content_offset", 144, ENTRY(LONG, content_offset), "--o"},
    {"content_size_in_bytes", 145, ENTRY(LONG, content_size), "--o"},
    {0},
};

void sc_manifest_clear(const struct sc_manifest_field *fields, void *record) {
    const int64_t none = SC_ICEBERG_NONE;
    for (const struct sc_manifest_field *f = fields; f->name; f++)
        if (f->kind <= SC_MANIFEST_LONG)
            memcpy((char *)record + f->offset, &none, sizeof none);
        else if (f->kind == SC_MANIFEST_FILE)
            sc_manifest_clear(sc_manifest_file_fields, record);
}

#include "layout.h"

#include <stddef.h>

#define LIST(kind, member) SC_MANIFEST_##kind, offsetof(struct sc_iceberg_manifest, member)
#define SUMMARY(kind, member) SC_MANIFEST_##kind, offsetof(struct sc_iceberg_summary, member)
#define ENTRY(kind, member) SC_MANIFEST_##kind, offsetof(struct sc_iceberg_entry, member)

const struct sc_manifest_field sc_manifest_list_fields[] = {
    {500, "manifest_path", LIST(STRING, path), "rrr"},
    {501, "manifest_length", LIST(LONG, length), "rrr"},
    {502, "partition_spec_id", LIST(INT, spec_id), "rrr"},
    {517, "content", LIST(INT, content), "-rr"},
    {515, "sequence_number", LIST(LONG, sequence), "-rr"},
    {516, "min_sequence_number", LIST(LONG, min_sequence), "-rr"},
    {503, "added_snapshot_id", LIST(LONG, snapshot_id), "rrr"},
    {504, "added_files_count", LIST(INT, files[SC_ICEBERG_ADDED]), "orr"},
    {505, "existing_files_count", LIST(INT, files[SC_ICEBERG_EXISTING]), "orr"},
    {506, "deleted_files_count", LIST(INT, files[SC_ICEBERG_DELETED]), "orr"},
    {512, "added_rows_count", LIST(LONG, rows[SC_ICEBERG_ADDED]), "orr"},
    {513, "existing_rows_count", LIST(LONG, rows[SC_ICEBERG_EXISTING]), "orr"},
    {514, "deleted_rows_count", LIST(LONG, rows[SC_ICEBERG_DELETED]), "orr"},
    {507, "partitions", LIST(SUMMARIES, summaries), "ooo", 508},
    {519, "key_metadata", LIST(BYTES, key_metadata), "ooo"},
    {520, "first_row_id", LIST(LONG, first_row_id), "--o"},
    {0},
};

const struct sc_manifest_field sc_manifest_summary_fields[] = {
    {509, "contains_null", SUMMARY(BOOLEAN, contains_null), "rrr"},
    {518, "contains_nan", SUMMARY(BOOLEAN, contains_nan), "ooo"},
    {510, "lower_bound", SUMMARY(BYTES, lower), "ooo"},
    {511, "upper_bound", SUMMARY(BYTES, upper), "ooo"},
    {0},
};

const struct sc_manifest_field sc_manifest_entry_fields[] = {
    {0, "status", ENTRY(INT, status), "rrr"},
    {1, "snapshot_id", ENTRY(LONG, snapshot_id), "roo"},
    {3, "sequence_number", ENTRY(LONG, sequence), "-oo"},
    {4, "file_sequence_number", ENTRY(LONG, file_sequence), "-oo"},
    {2, "data_file", ENTRY(FILE, file), "rrr"},
    {0},
};

const struct sc_manifest_field sc_manifest_file_fields[] = {
    {134, "content", ENTRY(INT, content), "-rr"},
    {100, "file_path", ENTRY(STRING, path), "rrr"},
    {101, "file_format", ENTRY(STRING, format), "rrr"},
    {102, "partition", ENTRY(PARTITION, partition), "rrr"},
    {103, "record_count", ENTRY(LONG, file.rows), "rrr"},
    {104, "file_size_in_bytes", ENTRY(LONG, file.size), "rrr"},
    {105, "block_size_in_bytes", SC_MANIFEST_ZERO, 0, "r--"},
    {108, "column_sizes", ENTRY(COUNTS, column_sizes), "ooo", 117},
    {109, "value_counts", ENTRY(COUNTS, value_counts), "ooo", 119},
    {110, "null_value_counts", ENTRY(COUNTS, null_counts), "ooo", 121},
    {137, "nan_value_counts", ENTRY(COUNTS, nan_counts), "ooo", 138},
    {125, "lower_bounds", ENTRY(BOUNDS, lower_bounds), "ooo", 126},
    {128, "upper_bounds", ENTRY(BOUNDS, upper_bounds), "ooo", 129},
    {131, "key_metadata", ENTRY(BYTES, key_metadata), "ooo"},
    {132, "split_offsets", ENTRY(LONGS, split_offsets), "ooo", 133},
    {135, "equality_ids", ENTRY(INTS, equality_ids), "-oo", 136},
    {140, "sort_order_id", ENTRY(INT, sort_order_id), "ooo"},
    {142, "first_row_id", ENTRY(LONG, first_row_id), "--o"},
    {143, "referenced_data_file", ENTRY(STRING, referenced_path), "-oo"},
    {144, "content_offset", ENTRY(LONG, content_offset), "--o"},
    {145, "content_size_in_bytes", ENTRY(LONG, content_size), "--o"},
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

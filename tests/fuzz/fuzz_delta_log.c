/* Reads any bytes as a Delta commit or, if they begin as Parquet does, as a checkpoint; then every file's statistics.
 */
#include "roles/driver/tables/delta/history.h"
#include "roles/driver/tables/delta/snapshot.h"
#include "roles/driver/tables/delta/statistics.h"
#include "tests/support/memory_file.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void read_statistics(struct sc_arena *a, const struct sc_delta_snapshot *s,
                            const struct sc_statistics_column *parent, const struct sc_field *fields,
                            const struct sc_column_mapping *mapping) {
    const struct sc_file_set set = {.format_state = &s->metadata};
    for (uint32_t i = 0; i < mapping->n_children; i++) {
        const struct sc_statistics_column column = {parent, mapping->children[i].physical_name, fields[i].type},
                                          *columns = &column;
        for (uint32_t f = 0; f < s->n_files; f++)
            sc_error_free(sc_delta_read_statistics(a, &set, s->files[f], &columns, 1, &(struct sc_col_stats){0}));
        read_statistics(a, s, &column, column.type->fields, &mapping->children[i]);
    }
}

/* Applying a commit twice changes nothing. */
static void repeat_commit(const struct sc_delta_log *log, const struct sc_delta_snapshot *first) {
    struct sc_delta_snapshot *second;
    struct sc_delta_history history;
    int64_t version;
    if (sc_delta_replay(log, first, NULL, 1, &second) || second->n_files != first->n_files ||
        sc_delta_history_init(log, &second->metadata, &history))
        abort();
    sc_error_free(sc_delta_version_at(&history, 0, SC_DELTA_AT_OR_BEFORE, NULL, &version));
    sc_shared_unref(second);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    const bool is_checkpoint = sc_str_starts((struct sc_str){(const char *)data, size}, SC_STR("PAR1"));
    const struct sc_file_info file = {sc_str_c(is_checkpoint ? "/t/0.parquet" : "/t/0.json"), size};
    const struct sc_delta_checkpoint checkpoint = {0, &file, 1};
    struct sc_delta_commit commits[] = {{0, file}, {1, file}};
    struct sc_memory_file memory;
    struct sc_arena a = {0};
    const struct sc_delta_log log = {
        &a, {sc_memory_file(&memory, data, size)}, SC_STR("/t"), SC_STR("/t"), .commits = {commits, 2}, .latest = 1};
    struct sc_delta_snapshot *s = NULL;
    sc_error_free(sc_delta_replay(&log, NULL, is_checkpoint ? &checkpoint : NULL, 0, &s));
    if (s)
        read_statistics(&a, s, NULL, s->metadata.schema.fields, &s->metadata.columns);
    if (s && !is_checkpoint)
        repeat_commit(&log, s);
    sc_shared_unref(s);
    sc_arena_free(&a);
    return 0;
}

/* Reads any bytes as an inline deletion vector, as a file with one, as a split's payload and as a column mapping. */
#include "roles/common/formats/snapshot/entry.h"
#include "roles/common/formats/snapshot/mapping.h"
#include "tests/support/memory_file.h"

#define ROWS 200000u
#define FILE_OVERHEAD_BYTES 9u

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void read_entry(const struct sc_reader_env *env, struct sc_file_entry entry) {
    uint64_t *bits = NULL;
    sc_error_free(sc_file_entry_deleted_rows(env, &entry, SC_STR("data"), ROWS, &bits));
    sc_file_entry_bounds(&entry, 1);
    free(bits);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    const struct sc_str bytes = {(const char *)data, size};
    struct sc_memory_file memory;
    const struct sc_reader_env env = {sc_memory_file(&memory, data, size)};
    read_entry(&env, (struct sc_file_entry){.deleted = {bytes, true, .cardinality = 3}});
    read_entry(&env, (struct sc_file_entry){.selected = {SC_STR("file"), false, 1, size - FILE_OVERHEAD_BYTES, 3}});

    struct sc_file_entry entry;
    struct sc_error *e = sc_file_entry_of(&(struct sc_split){.payload = bytes}, &entry);
    if (!e)
        read_entry(&env, entry);
    sc_error_free(e);

    const struct sc_column_mapping *mapping;
    struct sc_arena a = {0};
    sc_error_free(sc_column_mapping_of(&a, &(struct sc_scan){.hints.mapping = bytes}, &mapping));
    sc_arena_free(&a);
    return 0;
}

/* The records of a trial's journal: its tree of files, its targets, and a metastore's objects among its values. */
#include <limits.h>
#include <unistd.h>

#include "net/store/store.h"
#include "net/store/trial/private.h"
#include "roles/common/storage/storage.h"
#include "roles/driver/metastore/encoding.h"
#include "roles/driver/trial/targets.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static char directory[PATH_MAX];

static void require(struct sc_error *e) {
    if (e)
        abort();
}

static void remove_directory(void) {
    require(SC_CALL(sc_storage_local(), remove, sc_str_c(directory)));
}

static void empty_the_journal(void) {
    char journal[PATH_MAX];
    if (!*directory) {
        const char *parent = getenv("TMPDIR");
        sc_fmt_into(directory, sizeof directory, "%s/sc-fuzz-XXXXXX", parent ? parent : "/tmp");
        if (!mkdtemp(directory) || atexit(remove_directory))
            abort();
    }
    FILE *f = fopen(sc_fmt_into(journal, sizeof journal, "%s/journal", directory), "we");
    if (!f || fclose(f))
        abort();
}

static void decode_values(struct sc_arena *a, const struct sc_storage *s) {
    struct sc_map values;
    require(sc_trial_scan(a, s, SC_STR(""), &values));
    for (uint32_t i = 0; i < values.n; i++) {
        const struct sc_str value = sc_trial_value_at(&values, i);
        struct sc_reader r[] = {sc_reader(value.p, value.n), sc_reader(value.p, value.n), sc_reader(value.p, value.n)};
        sc_metastore_get_database(a, &r[0], &(struct sc_metastore_database){0});
        sc_metastore_get_table(a, &r[1], &(struct sc_metastore_table){0});
        sc_metastore_get_partition(a, &r[2], &(struct sc_metastore_partition){0});
    }
}

static void look(struct sc_arena *a, const struct sc_storage *s) {
    struct sc_trial_target *targets;
    struct sc_file_info *files;
    size_t n;
    sc_error_free(sc_trial_targets(a, s, &targets, &n));
    sc_error_free(sc_storage_expand(a, s, SC_STR("/nonexistent"), &files, &n));
    decode_values(a, s);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct sc_stores *stores;
    struct sc_arena a = {0};
    struct sc_buf records = {0};
    empty_the_journal();
    require(sc_stores_new(&(struct sc_stores_options){sc_storage_local(), directory}, &stores));
    const struct sc_storage *s = sc_stores_root(stores);
    require(
        SC_CALL_REMOTE(s, bind, &a, &(struct sc_setting){SC_STR(SC_TRIAL_SETTING), sc_str_c(directory)}, 1, NULL, &s));
    sc_put_bytes(&records, data, size);
    struct sc_error *e = sc_trial_append(s->self, &records);
    if (!e)
        look(&a, s);
    sc_error_free(e);
    sc_arena_free(&a);
    sc_stores_free(stores);
    return 0;
}

/* The logs of a streaming query. The input takes the place of each file of a sound checkpoint and sink log in turn,
 * which are then recovered and continued. What was accepted must read back the same after a compaction. */
#include "roles/driver/streaming/checkpoint/checkpoint.h"
#include "roles/driver/tables/files/stream/file_log.h"
#include "tests/sim/disk.h"

#define OFFSETS "v1\n{\"batchWatermarkMs\":0,\"batchTimestampMs\":1,\"conf\":{}}\n{\"logOffset\":0}"
#define ENTRY "v1\n{\"path\":\"file:///a\",\"timestamp\":1,\"batchId\":0,\"size\":1,\"modificationTime\":1}"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void must(struct sc_error *e) {
    if (e)
        abort();
}

/* True if there was no error. Any other than this one would not name the file and the remedy. */
static bool is_accepted(struct sc_error *e) {
    const bool has_failed = e != NULL;
    if (e && e->cls != SC_E_STREAM_CHECKPOINT)
        abort();
    sc_error_free(e);
    return !has_failed;
}

static void plan_again(struct sc_stream_checkpoint *c, struct sc_arena *a, struct sc_offset_entry entry) {
    struct sc_stream_recovery again;
    entry.batch_id++;
    for (uint32_t i = 0; i < entry.n_conf; i++)
        must(sc_stream_checkpoint_keep(c, entry.conf[i]));
    must(sc_stream_checkpoint_plan(c, &entry, NULL));
    must(sc_stream_checkpoint_recover(c, a, NULL, &again));
    if (again.last.n_offsets != entry.n_offsets || again.last.n_conf != entry.n_conf ||
        again.last.timestamp_ms * 1000 != entry.timestamp_ms * 1000)
        abort();
    for (uint32_t i = 0; i < entry.n_offsets; i++)
        if (!sc_str_eq(again.last.offsets[i], entry.offsets[i]))
            abort();
}

static void recover(const char *path, struct sc_str text, struct sc_arena *a) {
    struct sim_disk *disk = sim_disk_new();
    struct sc_stream_checkpoint *c = NULL;
    struct sc_stream_recovery recovery;
    sim_disk_put(disk, "/c/metadata", SC_STR("{\"id\":\"00112233-4455-6677-8899-aabbccddeeff\"}"));
    sim_disk_put(disk, "/c/offsets/0", SC_STR(OFFSETS));
    sim_disk_put(disk, "/c/commits/0", SC_STR("v1\n{}"));
    sim_disk_put(disk, path, text);
    if (is_accepted(sc_stream_checkpoint_open(sim_disk_storage(disk), SC_STR("/c"), "", NULL, &c)) &&
        is_accepted(sc_stream_checkpoint_recover(c, a, NULL, &recovery)))
        plan_again(c, a, recovery.last);
    sc_stream_checkpoint_close(c);
    sim_disk_free(disk);
}

/* Logs the same files once more, in a batch that compacts. */
static void add_again(struct sc_file_log *log, struct sc_arena *a, const struct sc_logged_files *files) {
    struct sc_logged_files all = {0};
    must(sc_file_log_add(log, log->latest + 1, files, 1, a));
    must(sc_file_log_read(log, a, NULL, &all));
    if (all.n < 2 * files->n)
        abort();
    for (size_t i = 0; i < files->n; i++) {
        const struct sc_logged_file *copy = &all.v[all.n - files->n + i];
        if (!sc_str_eq(copy->path, files->v[i].path) || copy->mtime_ms != files->v[i].mtime_ms)
            abort();
    }
}

static void read_files(enum sc_file_log_kind kind, struct sc_str text, struct sc_arena *a) {
    struct sim_disk *disk = sim_disk_new();
    struct sc_file_log log = {{sim_disk_storage(disk), SC_STR("/log")}, kind, .retention_ms = 1000};
    struct sc_logged_files files = {0};
    sim_disk_put(disk, "/log/1.compact", SC_STR(ENTRY));
    sim_disk_put(disk, "/log/2", text);
    must(sc_file_log_open(&log, NULL, a));
    if (is_accepted(sc_file_log_read(&log, a, NULL, &files)))
        add_again(&log, a, &files);
    sim_disk_free(disk);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    const struct sc_str text = {(const char *)data, size};
    struct sc_arena a = {0};
    recover("/c/metadata", text, &a);
    recover("/c/offsets/0", text, &a);
    recover("/c/commits/0", text, &a);
    read_files(SC_FILE_LOG_SOURCE, text, &a);
    read_files(SC_FILE_LOG_SINK, text, &a);
    sc_arena_free(&a);
    return 0;
}

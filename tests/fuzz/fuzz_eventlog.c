/* Any bytes as an event log, replayed into a status store. The first byte chooses the codec. */
#include "metrics/eventlog/replay.h"
#include "metrics/status/status.h"
#include "tests/support/memory_file.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct sc_memory_file memory;
    struct sc_status *status;
    struct sc_replay_report report;
    if (!size || sc_status_new(&(struct sc_status_limits){4, 4, 8, 2, 4}, &status))
        return 0;
    struct sc_log_file file = {SC_STR("log"), data[0] % SC_LOG_CODEC_COUNT};
    struct sc_replay replay = {sc_memory_file(&memory, data + 1, size - 1), &(struct sc_logged_app){&file, 1}, NULL,
                               sc_status_event, status};
    if (sc_log_replay(&replay, &report))
        abort();
    sc_status_free(status);
    return 0;
}

#include "cleaner.h"

#include "net/loop/loop.h"

typedef const struct sc_history_app *log_ref;

static int compare_ages(const void *left, const void *right) {
    const int64_t a = (*(const log_ref *)left)->summary.updated_unix_ms;
    const int64_t b = (*(const log_ref *)right)->summary.updated_unix_ms;
    return (a > b) - (a < b);
}

/* From the paths, since the list of applications has only one log of each attempt. The oldest come first. */
static size_t list_logs(const struct sc_history_catalog *catalog, log_ref *ret) {
    size_t n = 0;
    for (uint32_t i = 0; i < catalog->by_path.n; i++) {
        const struct sc_history_app *log = catalog->by_path.entries[i].value;
        if (log->summary.id[0] && !log->must_read_again && log->summary.updated_unix_ms > 0)
            ret[n++] = log;
    }
    qsort(ret, n, sizeof *ret, compare_ages);
    return n;
}

struct sc_error *sc_history_clean(const struct sc_history_scan *scan, const struct sc_history_catalog *catalog,
                                  const struct sc_history_retention *retention, size_t *ret_n_deleted) {
    const int64_t now_ms = sc_when(sc_system_clock()).of_day / 1000;
    log_ref *logs = calloc(catalog->by_path.n + 1, sizeof *logs);
    struct sc_error *first = NULL;
    *ret_n_deleted = 0;
    SC_TRY_ALLOC(logs);
    const size_t n = list_logs(catalog, logs);
    size_t n_staying = n;
    for (size_t i = 0; i < n && !sc_cancelled(scan->cancel); i++) {
        const bool is_expired = now_ms - logs[i]->summary.updated_unix_ms > retention->age_max_ms;
        if (!is_expired && (n_staying <= retention->logs_max || logs[i]->is_in_progress))
            continue;
        struct sc_error *e = scan->storage->remove(scan->storage->self, logs[i]->source.path);
        n_staying--; /* also after a failure, for which a newer log must not pay */
        *ret_n_deleted += !e;
        if (first)
            sc_error_free(e);
        else
            first = e;
    }
    free(logs);
    return first;
}

/* What the worker runs, for people (the page at /) and for Prometheus. */
#include "drivers.h"
#include "metrics/web/ui/page.h"
#include "roles/common/proto/web_url.h"

#define FINAL_FIGURES_MS 120000 /* for which a finished executor keeps its series, so that a scrape sees their last values */

static void put_logs(struct sc_buf *b, const char *id, int64_t executor_id) {
    char out[SC_LOG_URL_CHARS], err[SC_LOG_URL_CHARS];
    sc_page_logs(b, sc_log_url(NULL, id, executor_id, "stdout", out), sc_log_url(NULL, id, executor_id, "stderr", err));
}

static void put_children(struct sc_buf *b, const char *heading, const char *none, const struct child *list, bool ended) {
    size_t n = 0;
    for (const struct child *c = list; c; c = c->next) n++;
    if (!sc_page_table(b, heading, n, none,
                       ended ? "Application|#Executor|Logs|Name|User|#Cores|#CPU time|#Run queue|#Disk wait|Reason" : "Application|#Executor|Logs|Name|User|State|" SC_PAGE_USAGE_COLUMNS))
        return;
    for (const struct child *c = list; c; c = c->next) {
        sc_page_row(b);
        sc_page_name(b, ended || !c->app_url[0] ? NULL : c->app_url, c->app_id);
        sc_page_number(b, "%" PRIu32, c->executor_id);
        put_logs(b, c->app_id, c->executor_id);
        sc_page_name(b, NULL, c->app_name);
        sc_page_name(b, NULL, c->user);
        if (ended) {
            sc_page_number(b, "%" PRIu32, c->cores);
            const uint64_t times_us[] = {c->usage.now.cpu_us, c->usage.now.waited_us, c->usage.now.off_cpu_us[SC_USAGE_DISK]};
            for (size_t i = 0; i < SC_COUNTOF(times_us); i++)
                sc_page_number(b, "%s", c->usage.known ? SC_TIME_TEXT((sc_ms)(times_us[i] / 1000)) : "–");
            sc_page_long(b, "%s", c->killed[0] ? c->killed : c->last_error[0] ? c->last_error : "the process exited");
        } else {
            sc_page_badge(b, c->killed[0] ? SC_TONE_WARN : c->running ? SC_TONE_GOOD : SC_TONE_PLAIN, c->killed[0] ? "STOPPING" : c->running ? "RUNNING" : "STARTING");
            sc_page_usage(b, &c->usage, c->cores, c->memory);
        }
    }
    sc_page_table_end(b);
}

static void put_drivers(struct sc_buf *b, const struct sc_worker *w) {
    size_t n = 0;
    for (const struct driver *d = w->drivers; d; d = d->next) n++;
    if (!n || !sc_page_table(b, "Drivers", n, "", "Driver|#Attempt|Logs|Name|User|State|#Cores|#Memory|Reason")) return;
    for (const struct driver *d = w->drivers; d; d = d->next) {
        sc_page_row(b);
        sc_page_cell(b, "%s", d->s.id);
        sc_page_number(b, "%" PRIu32, d->s.attempt);
        put_logs(b, d->s.id, SC_LOG_OF_DRIVER);
        sc_page_name(b, NULL, d->s.name);
        sc_page_name(b, NULL, d->s.user);
        sc_page_badge(b, d->child ? SC_TONE_GOOD : SC_TONE_PLAIN, sc_submission_state_name(d->s.state));
        sc_page_number(b, "%" PRIu32, d->s.cores);
        sc_page_number(b, "%s", SC_BYTES_TEXT(d->s.memory_bytes));
        sc_page_long(b, "%s", d->s.reason);
    }
    sc_page_table_end(b);
}

void sc_worker_page(const struct sc_worker *w, const char *master_url, struct sc_buf *b) {
    struct sc_worker_counts c = sc_worker_count(w);
    sc_page_begin(b, "worker", w->o.worker_id, c.registered && !w->decommissioning ? SC_TONE_GOOD : SC_TONE_WARN,
                  w->decommissioning ? "DECOMMISSIONING" : c.registered ? "REGISTERED" : "CONNECTING");
    sc_page_tiles(b);
    sc_page_tile(b, "Master", -1, "%s", master_url);
    sc_page_tile(b, "Cores in use", c.cores ? (double)c.cores_used / c.cores : 0, "%" PRIu32 " of %" PRIu32, c.cores_used, c.cores);
    sc_page_tile(b, "Memory in use", c.memory ? (double)c.memory_used / (double)c.memory : 0, "%s of %s", SC_BYTES_TEXT(c.memory_used), SC_BYTES_TEXT(c.memory));
    sc_page_tile(b, "Executors launched", -1, "%" PRIu64 "%s", c.launched, c.failed ? SC_F(" (%" PRIu64 " failed)", c.failed) : "");
    sc_page_tiles_end(b);
    put_children(b, "Executors", "No running executors.", w->children, false);
    put_drivers(b, w);
    put_children(b, "Finished executors", "None.", w->finished, true);
    sc_page_end(b, true);
}

static void collect_usage(struct sc_snapshot *s, const struct sc_worker *w, const struct child *c) {
    const char *const labels[SC_LABELS_MAX] = {c->app_id, SC_F("%" PRIu32, c->executor_id), w->o.worker_id};
    if (c->usage.known) sc_usage_collect(s, SC_M_EXECUTOR_CPU, &c->usage.now, labels);
}

void sc_worker_collect(void *arg, struct sc_snapshot *s) {
    const struct sc_worker *w = arg;
    struct sc_worker_counts c = sc_worker_count(w);
    SC_SAMPLE(s, WORKER_REGISTERED, c.registered);
    SC_SAMPLE(s, WORKER_EXECUTORS, c.executors);
    SC_SAMPLE(s, WORKER_DRIVERS, c.drivers);
    SC_SAMPLE(s, WORKER_APPS, c.apps);
    SC_SAMPLE(s, WORKER_CORES, c.cores);
    SC_SAMPLE(s, WORKER_CORES_USED, c.cores_used);
    SC_SAMPLE(s, WORKER_MEMORY, c.memory);
    SC_SAMPLE(s, WORKER_MEMORY_USED, c.memory_used);
    SC_SAMPLE(s, WORKER_LAUNCHED, c.launched);
    SC_SAMPLE(s, WORKER_FAILED, c.failed);
    for (const struct child *x = w->children; x; x = x->next) collect_usage(s, w, x);
    for (const struct child *x = w->finished; x && w->now.ms - x->usage.now_at < FINAL_FIGURES_MS; x = x->next) collect_usage(s, w, x);
}

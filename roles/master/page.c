/* What the master knows, for people (the page at /) and for Prometheus. */
#include "drivers.h"
#include "metrics/web/ui/page.h"

static void put_tiles(struct sc_buf *b, const struct sc_master_counts *c) {
    sc_page_tiles(b);
    sc_page_tile(b, "Alive workers", -1, "%" PRIu32 "%s", c->workers_alive, c->workers_suspect ? SC_F(" (%" PRIu32 " suspect)", c->workers_suspect) : "");
    sc_page_tile(b, "Cores in use", c->cores ? (double)c->cores_used / (double)c->cores : 0, "%" PRIu64 " of %" PRIu64, c->cores_used, c->cores);
    sc_page_tile(b, "Memory in use", c->memory ? (double)c->memory_used / (double)c->memory : 0, "%s of %s", SC_BYTES_TEXT(c->memory_used),
                 SC_BYTES_TEXT(c->memory));
    sc_page_tile(b, "Applications", -1, "%" PRIu32 " running%s", c->apps_running, c->apps_waiting ? SC_F(", %" PRIu32 " waiting", c->apps_waiting) : "");
    sc_page_tiles_end(b);
}

static void put_workers(struct sc_buf *b, const struct sc_master *m) {
    static const struct {
        const char *name;
        enum sc_page_tone tone;
    } states[] = {[SC_MEMBER_ALIVE] = {"ALIVE", SC_TONE_GOOD}, [SC_MEMBER_SUSPECT] = {"SUSPECT", SC_TONE_WARN}, [SC_MEMBER_DEAD] = {"DEAD", SC_TONE_BAD},
                  [SC_MEMBER_LEFT] = {"LEFT", SC_TONE_PLAIN}};
    size_t n = 0;
    char url[300];
    for (const struct worker *w = m->workers; w; w = w->next) n++;
    if (!sc_page_table(b, "Workers", n, SC_F("No workers are registered. Start one with: sparkc worker %s", m->o.url), "Worker|Address|Release|State|Cores|Memory|#Pressure")) return;
    for (const struct worker *w = m->workers; w; w = w->next) {
        sc_page_row(b);
        sc_page_name(b, worker_gone(w) ? NULL : sc_web_url(&w->web, "/", url), w->id);
        sc_page_name(b, NULL, SC_F("%s:%" PRIu32, w->rpc.host, w->rpc.port));
        sc_page_cell(b, "%s", w->release);
        if (w->decommissioning && w->state == SC_MEMBER_ALIVE)
            sc_page_badge(b, SC_TONE_WARN, "DECOMMISSIONING");
        else
            sc_page_badge(b, states[w->state].tone, states[w->state].name);
        sc_page_bar(b, w->cores ? (double)w->cores_used / w->cores : 0, "%" PRIu32 " of %" PRIu32, w->cores_used, w->cores);
        sc_page_bar(b, w->memory ? (double)w->memory_used / (double)w->memory : 0, "%s of %s", SC_BYTES_TEXT(w->memory_used), SC_BYTES_TEXT(w->memory));
        const uint32_t pressure = sc_pressure_get(&w->pressure, m->now.ms);
        sc_page_number(b, "%s", pressure == SC_PRESSURE_UNKNOWN ? "–" : SC_F("%.2f", pressure / 100.0));
    }
    sc_page_table_end(b);
}

static void put_app(struct sc_buf *b, const struct sc_master *m, const struct app *a) {
    static const struct {
        const char *name;
        enum sc_page_tone tone;
    } states[] = {[APP_UNKNOWN] = {"UNKNOWN", SC_TONE_WARN}, [APP_WAITING] = {"WAITING", SC_TONE_WARN}, [APP_RUNNING] = {"RUNNING", SC_TONE_GOOD},
                  [APP_FINISHED] = {"FINISHED", SC_TONE_PLAIN}, [APP_FAILED] = {"FAILED", SC_TONE_BAD}, [APP_KILLED] = {"KILLED", SC_TONE_WARN}};
    char url[300];
    sc_page_row(b);
    sc_page_link(b, SC_F("/app/?appId=%s", a->id), "%s", a->id);
    sc_page_name(b, app_over(a) ? NULL : sc_web_url(&a->web, "/", url), a->name);
    sc_page_name(b, NULL, a->user);
    sc_page_cell(b, "%s", a->release);
    sc_page_state(b, states[a->state].tone, states[a->state].name, "app", m->o.can_kill && !app_over(a) ? a->id : NULL);
    sc_page_number(b, "%" PRIu32, app_executors(a));
    sc_page_number(b, "%" PRIu32, app_cores(a));
    sc_page_number(b, "%s", SC_BYTES_TEXT(a->memory_each));
    sc_page_date(b, a->started);
    sc_page_number(b, "%s", SC_TIME_TEXT(((app_over(a) ? a->ended : m->now.of_day) - a->started) / 1000));
}

#define APP_COLUMNS "Application|Name|User|Release|State|#Executors|#Cores|#Memory per executor|Submitted (UTC)|#Duration"

/* Those that are over but still hold something stand in m->apps. */
static void put_apps(struct sc_buf *b, const struct sc_master *m, bool over, const char *heading, const char *none) {
    size_t n = 0;
    for (const struct app *a = m->apps; a; a = a->next) n += app_over(a) == over;
    for (const struct app *a = over ? m->completed : NULL; a; a = a->next) n++;
    if (!sc_page_table(b, heading, n, none, APP_COLUMNS)) return;
    for (const struct app *a = m->apps; a; a = a->next)
        if (app_over(a) == over) put_app(b, m, a);
    for (const struct app *a = over ? m->completed : NULL; a; a = a->next) put_app(b, m, a);
    sc_page_table_end(b);
}

static const char *const phases[] = {[EXECUTOR_STARTING] = "STARTING", [EXECUTOR_RUNNING] = "RUNNING", [EXECUTOR_ENDING] = "STOPPING", [EXECUTOR_LOST] = "LOST",
                                     [EXECUTOR_CONDEMNED] = "STOPPING"};

static void put_executors(struct sc_buf *b, const struct sc_master *m) {
    size_t n = 0;
    for (const struct app *a = m->apps; a; a = a->next)
        for (const struct executor *e = a->executors; e; e = e->next) n += e->worker != NULL;
    if (!sc_page_table(b, "Executors", n, "No executors.", "Application|#Executor|Logs|Worker|State|" SC_PAGE_USAGE_COLUMNS)) return;
    for (const struct app *a = m->apps; a; a = a->next)
        for (const struct executor *e = a->executors; e; e = e->next) {
            if (!e->worker) continue;
            sc_page_row(b);
            sc_page_name(b, NULL, a->id);
            sc_page_number(b, "%" PRIu32, e->id);
            put_log_links(b, e->worker, a->id, e->id);
            sc_page_name(b, NULL, SC_F("%s:%" PRIu32, e->worker->rpc.host, e->worker->rpc.port));
            sc_page_badge(b, e->phase == EXECUTOR_RUNNING ? SC_TONE_GOOD : SC_TONE_WARN, phases[e->phase]);
            sc_page_usage(b, &e->usage, e->cores, e->memory);
        }
    sc_page_table_end(b);
}

void sc_master_page(const struct sc_master *m, struct sc_when now, struct sc_buf *b) {
    struct sc_master_counts c = sc_master_count(m);
    struct sc_master at = *m; /* as it is now, though nothing has happened since */
    at.now = now;
    sc_page_begin(b, "master", m->o.url, m->standby ? SC_TONE_PLAIN : awaiting(m, NULL) ? SC_TONE_WARN : SC_TONE_GOOD, sc_master_status(m));
    if (m->o.can_kill) sc_page_kill_script(b);
    put_tiles(b, &c);
    put_workers(b, &at);
    put_apps(b, &at, false, "Running applications", "No running applications.");
    drivers_put_table(b, &at, "Running drivers", false);
    put_executors(b, &at);
    put_apps(b, &at, true, "Completed applications", "None.");
    drivers_put_table(b, &at, "Completed drivers", true);
    sc_page_end(b, true);
}

void sc_master_collect(void *arg, struct sc_snapshot *s) {
    const struct sc_master *m = arg;
    struct sc_master_counts c = sc_master_count(m);
    SC_SAMPLE(s, MASTER_WORKERS, c.workers_alive, "alive");
    SC_SAMPLE(s, MASTER_WORKERS, c.workers_suspect, "suspect");
    SC_SAMPLE(s, MASTER_WORKERS, c.workers_dead, "dead");
    SC_SAMPLE(s, MASTER_APPS, c.apps_waiting, "waiting");
    SC_SAMPLE(s, MASTER_APPS, c.apps_running, "running");
    SC_SAMPLE(s, MASTER_DRIVERS, c.drivers_waiting, "waiting");
    SC_SAMPLE(s, MASTER_DRIVERS, c.drivers_running, "running");
    SC_SAMPLE(s, MASTER_EXECUTORS, c.executors);
    SC_SAMPLE(s, MASTER_CORES, c.cores);
    SC_SAMPLE(s, MASTER_CORES_USED, c.cores_used);
    SC_SAMPLE(s, MASTER_MEMORY, c.memory);
    SC_SAMPLE(s, MASTER_MEMORY_USED, c.memory_used);
    SC_SAMPLE(s, MASTER_EPOCH, c.epoch);
    SC_SAMPLE(s, MASTER_LEADER, !m->standby);
    for (const struct worker *w = m->workers; w; w = w->next) {
        const uint32_t pressure = sc_pressure_get(&w->pressure, m->now.ms);
        if (!worker_gone(w) && pressure != SC_PRESSURE_UNKNOWN) SC_SAMPLE(s, MASTER_PRESSURE, pressure / 100.0, w->id);
    }
    for (const struct app *a = m->apps; a; a = a->next)
        for (const struct executor *e = a->executors; e; e = e->next)
            if (e->worker && e->usage.known)
                sc_usage_collect(s, SC_M_CLUSTER_CPU, &e->usage.now, (const char *const[SC_LABELS_MAX]){a->id, SC_F("%" PRIu32, e->id), e->worker->id});
}

/* A rule for each cause. Those that the job's data explains come first, since they also make a machine look slow: small
 * files wait for the network, and spilling waits for the disk. */
#include "diagnosis.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "metrics/web/ui/page.h"

enum {
    MAX_HOSTS = 16,     /* beyond that, the one that has waited least makes way */
    MIN_STAGE_MS = 100, /* the metrics of shorter stages are mostly noise */
    SKEW_FACTOR = 5,    /* the default of spark.sql.adaptive.skewJoin.skewedPartitionFactor */
    MIN_SKEW_BYTES = 1 << 20,
    MIN_FUNCTION_MS = 1000, /* in less, a worker may only have imported the function's modules */
    MIN_SPILL_BYTES = 1 << 20,
    MIN_SMALL_FILES = 200,
    SMALL_FILE_BYTES = 256 << 10,
    SMALL_FILE_ROWS = 10000,
};
#define NS_PER_MS 1e6
#define MIN_DELAY_SHARE 0.25 /* of the stage's duration */
#define MIN_WAIT_SHARE 0.5   /* of the time of one host's threads */

enum wait { FOR_CPU, FOR_DISK, FOR_NETWORK, WAIT_COUNT };

struct host {
    char name[64];
    uint64_t thread_ns, wait_ns[WAIT_COUNT];
};

enum measure { BY_ROWS, BY_BYTES, MEASURE_COUNT };

struct sc_diagnosis {
    struct sc_task_metrics total;
    uint64_t n_tasks, task_slots, slot_ms;
    struct {
        uint64_t amount, ms;
        uint32_t partition;
    } largest[MEASURE_COUNT]; /* the task that read most */
    struct host hosts[MAX_HOSTS];
    uint32_t n_hosts;
};

struct stage {
    const struct sc_diagnosis *d;
    const uint64_t *total;
    double ms;
    uint32_t slots;
    const char *operators;
    struct sc_finding *finding;
};

/* ---- collecting ---- */

struct sc_diagnosis *sc_diagnosis_new(void) {
    return calloc(1, sizeof(struct sc_diagnosis));
}

struct sc_diagnosis *sc_diagnosis_copy(const struct sc_diagnosis *d) {
    struct sc_diagnosis *copy = sc_diagnosis_new();
    if (copy && d)
        *copy = *d;
    return copy;
}

void sc_diagnosis_free(struct sc_diagnosis *d) {
    free(d);
}

struct sc_diagnosis *sc_diagnosis_in(struct sc_arena *a) {
    return SC_NEW_N(a, struct sc_diagnosis, 1);
}

static uint64_t amount_read(const uint64_t *v, enum measure measure) {
    if (measure == BY_BYTES)
        return v[SC_TM_INPUT_BYTES] + v[SC_TM_SHUFFLE_LOCAL_BYTES] + v[SC_TM_SHUFFLE_REMOTE_BYTES];
    return v[SC_TM_INPUT_ROWS] + v[SC_TM_SHUFFLE_READ_ROWS];
}

static uint64_t thread_ns(const uint64_t *v) {
    return v[SC_TM_CPU_TIME] + v[SC_TM_RUN_QUEUE_TIME] + v[SC_TM_DISK_WAIT_TIME] + v[SC_TM_NETWORK_WAIT_TIME] +
           v[SC_TM_PYTHON_WAIT_TIME] + v[SC_TM_JVM_WAIT_TIME];
}

static uint64_t waited_ns(const struct host *h) {
    return h->wait_ns[FOR_CPU] + h->wait_ns[FOR_DISK] + h->wait_ns[FOR_NETWORK];
}

static struct host *find_host(struct sc_diagnosis *d, const char *name) {
    struct host *least = d->hosts;
    for (struct host *h = d->hosts; h < d->hosts + d->n_hosts; h++) {
        if (strncmp(h->name, name, sizeof h->name - 1) == 0)
            return h;
        if (waited_ns(h) < waited_ns(least))
            least = h;
    }
    struct host *h = d->n_hosts < MAX_HOSTS ? &d->hosts[d->n_hosts++] : least;
    *h = (struct host){0};
    memcpy(h->name, name, strnlen(name, sizeof h->name - 1));
    return h;
}

void sc_diagnosis_add(struct sc_diagnosis *d, const struct sc_task_info *task, sc_ms duration_ms) {
    if (!task->metrics)
        return;
    const uint64_t *v = task->metrics->v;
    const uint64_t ms = duration_ms > 0 ? (uint64_t)duration_ms : 0;
    sc_task_metrics_merge(&d->total, task->metrics);
    d->n_tasks++;
    d->task_slots += SC_MAX(task->slots, 1u);
    d->slot_ms += ms * SC_MAX(task->slots, 1u);
    for (enum measure by = 0; by < MEASURE_COUNT; by++) {
        if (amount_read(v, by) <= d->largest[by].amount)
            continue;
        d->largest[by].amount = amount_read(v, by);
        d->largest[by].ms = ms;
        d->largest[by].partition = task->partition;
    }
    struct host *h = find_host(d, task->host ? task->host : "an unknown host");
    h->thread_ns += thread_ns(v);
    h->wait_ns[FOR_CPU] += v[SC_TM_RUN_QUEUE_TIME];
    h->wait_ns[FOR_DISK] += v[SC_TM_DISK_WAIT_TIME];
    h->wait_ns[FOR_NETWORK] += v[SC_TM_NETWORK_WAIT_TIME];
}

const struct sc_task_metrics *sc_diagnosis_total(const struct sc_diagnosis *d) {
    return &d->total;
}

/* ---- the rules ---- */

#define NS_TEXT(ns) SC_TIME_TEXT((sc_ms)((ns) / 1000000))

static SC_PRINTF(2, 3) bool report(const struct stage *s, const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(s->finding->text, sizeof s->finding->text, format, arguments);
    va_end(arguments);
    return true;
}

static bool is_skewed_by(const struct stage *s, enum measure by) {
    const struct sc_diagnosis *d = s->d;
    if (d->n_tasks < 2 || (by == BY_BYTES && d->largest[by].amount < MIN_SKEW_BYTES))
        return false;
    const double most = (double)d->largest[by].amount;
    const double all = (double)amount_read(s->total, by);
    const double average = SC_MAX((all - most) / (double)(d->n_tasks - 1), 1.0);
    const double balanced_ms = (double)d->slot_ms / (double)(s->slots ? s->slots : d->task_slots);
    if (most < SKEW_FACTOR * average || (double)d->largest[by].ms - balanced_ms < MIN_DELAY_SHARE * s->ms)
        return false;
    const bool is_shuffled = s->total[SC_TM_SHUFFLE_READ_ROWS] > s->total[SC_TM_INPUT_ROWS];
    return report(s,
                  "Partition %" PRIu32 " has %.0f %% of the %s, %.0f times the average of the other tasks, and took "
                  "%s. %s",
                  d->largest[by].partition, 100 * most / all, by == BY_ROWS ? "rows" : "bytes", most / average,
                  SC_TIME_TEXT((sc_ms)d->largest[by].ms),
                  is_shuffled ? "Filter or salt its most frequent key, which is often NULL."
                              : "Split its input file, or repartition the rows after reading them.");
}

/* Rows mislead where they differ in size, as when each group of applyInPandas travels as one. */
static bool is_skewed(const struct stage *s) {
    return is_skewed_by(s, BY_ROWS) || is_skewed_by(s, BY_BYTES);
}

static bool has_spilled(const struct stage *s) {
    const uint64_t bytes = s->total[SC_TM_SPILL_BYTES];
    if (bytes < MIN_SPILL_BYTES || bytes < s->total[SC_TM_PEAK_MEMORY] / 4)
        return false;
    return report(s,
                  "The stage spilled %s to disk for lack of memory. Increase spark.executor.memory, or "
                  "spark.driver.memory in local mode.",
                  SC_BYTES_TEXT(bytes));
}

static bool has_small_files(const struct stage *s) {
    const uint64_t files = s->total[SC_TM_INPUT_FILES];
    if (files < MIN_SMALL_FILES || s->total[SC_TM_INPUT_BYTES] / files >= SMALL_FILE_BYTES ||
        s->total[SC_TM_INPUT_ROWS] / files >= SMALL_FILE_ROWS)
        return false;
    return report(s, "The stage opened %" PRIu64 " files and read only %s from each. Compact them into larger files.",
                  files, SC_BYTES_TEXT(s->total[SC_TM_INPUT_BYTES] / files));
}

/* Of the hosts that spent most of their time in this wait, the one that waited longest; NULL: none. */
static const struct host *waiting_host(const struct stage *s, enum wait wait) {
    const struct host *worst = NULL;
    for (const struct host *h = s->d->hosts; h < s->d->hosts + s->d->n_hosts; h++) {
        const double ns = (double)h->wait_ns[wait];
        if (ns >= MIN_WAIT_SHARE * (double)h->thread_ns && ns >= MIN_DELAY_SHARE * s->ms * NS_PER_MS &&
            (!worst || h->wait_ns[wait] > worst->wait_ns[wait]))
            worst = h;
    }
    return worst;
}

static bool report_wait(const struct stage *s, enum wait wait, const char *what, const char *remedy) {
    const struct host *h = waiting_host(s, wait);
    return h && report(s, "Tasks on %s spent %.0f %% of their time (%s) waiting for %s. %s", h->name,
                       100 * (double)h->wait_ns[wait] / (double)h->thread_ns, NS_TEXT(h->wait_ns[wait]), what, remedy);
}

static bool has_slow_link(const struct stage *s) {
    return report_wait(
        s, FOR_NETWORK, "the network",
        "Check its links to the other hosts and to storage, or filter and aggregate before the shuffle.");
}

static bool has_slow_disk(const struct stage *s) {
    return report_wait(s, FOR_DISK, "the disk",
                       "Check what else uses that disk, or move the data or spark.local.dir to a faster one.");
}

/* Separated by commas; empty if the operators are not known. */
static void list_functions(const char *operators, struct sc_str prefix, char *ret, size_t capacity) {
    size_t n = 0;
    ret[0] = 0;
    for (const char *line = operators; line && *line && n < capacity; line += strspn(line, "\n")) {
        const struct sc_str name = {line, strcspn(line, "\n")};
        if (sc_str_starts(name, prefix))
            n += (size_t)snprintf(ret + n, capacity - n, "%s" SC_STR_FMT, n ? ", " : "",
                                  SC_STR_ARG(sc_str_sub(name, prefix.n, name.n)));
        line += name.n;
    }
}

static bool delays_stage(const struct stage *s, uint64_t function_ns, double all_ns) {
    return (double)function_ns >= SC_MAX((double)MIN_FUNCTION_MS, MIN_DELAY_SHARE * s->ms) * NS_PER_MS &&
           (double)function_ns >= MIN_WAIT_SHARE * all_ns;
}

/* Waits for a CPU are left out, so that a busy machine does not hide the function. */
static bool has_slow_python(const struct stage *s) {
    const uint64_t *v = s->total;
    const uint64_t start_ns = SC_MIN(v[SC_TM_PYTHON_START_TIME], v[SC_TM_PYTHON_WAIT_TIME]);
    const uint64_t ns = v[SC_TM_PYTHON_WAIT_TIME] - start_ns;
    const double all_ns = (double)(thread_ns(v) - v[SC_TM_RUN_QUEUE_TIME] - start_ns);
    char names[160];
    if (!delays_stage(s, ns, all_ns))
        return false;
    list_functions(s->operators, SC_STR(SC_PYTHON_OPERATOR), names, sizeof names);
    const bool is_plural = strchr(names, ',') != NULL;
    const bool computes = v[SC_TM_PYTHON_CPU_TIME] >= ns / 2;
    return report(
        s, "Tasks spent %.0f %% of their time (%s) in the Python function%s%s%s, which %s. %s",
        100 * (double)ns / all_ns, NS_TEXT(ns), is_plural ? "s" : "", names[0] ? " " : "", names,
        computes ? is_plural ? "compute" : "computes"
                 : SC_F("mostly wait%s: Python computed for only %s", is_plural ? "" : "s",
                        NS_TEXT(v[SC_TM_PYTHON_CPU_TIME])),
        computes ? "Use built-in functions or a vectorized UDF; the flame graph of a running stage shows the line."
                 : "Batch or overlap the calls to other services; the flame graph of a running stage shows the line.");
}

static bool has_slow_jvm(const struct stage *s) {
    const uint64_t *v = s->total;
    const uint64_t ns = v[SC_TM_JVM_WAIT_TIME];
    const double all_ns = (double)(thread_ns(v) - v[SC_TM_RUN_QUEUE_TIME]);
    char names[160];
    if (!delays_stage(s, ns, all_ns))
        return false;
    list_functions(s->operators, SC_STR(SC_JVM_OPERATOR), names, sizeof names);
    return report(s,
                  "Tasks spent %.0f %% of their time (%s) in Java or Scala code%s%s, and the JVM computed for %s. %s",
                  100 * (double)ns / all_ns, NS_TEXT(ns), names[0] ? " of " : "", names, NS_TEXT(v[SC_TM_JVM_CPU_TIME]),
                  v[SC_TM_JVM_CPU_TIME] >= ns / 2 ? "Use built-in functions, or profile the JVM."
                                                  : "Batch or overlap the calls to other services.");
}

static bool has_few_partitions(const struct stage *s) {
    const struct sc_diagnosis *d = s->d;
    static const char remedy[] = "Repartition its input, or store it in more files or in a splittable format.";
    if (2 * d->task_slots <= s->slots)
        return report(s, "The stage had %" PRIu64 " task%s for %" PRIu32 " slots. %s", d->n_tasks,
                      d->n_tasks == 1 ? "" : "s", s->slots, remedy);
    /* On a single executor one task has all slots, whether or not it can use them. */
    const double busy = (double)thread_ns(s->total) / NS_PER_MS / s->ms;
    if (d->n_tasks > 1 || d->task_slots < 2 || busy < 0.5 || busy > 0.55 * (double)d->task_slots)
        return false;
    return report(s, "The stage kept only %.1f of %" PRIu64 " slots busy. %s", busy, d->task_slots, remedy);
}

static bool has_cpu_contention(const struct stage *s) {
    return report_wait(s, FOR_CPU, "a CPU", "Stop what else runs on that host, or offer fewer of its cores.");
}

void sc_diagnose(const struct sc_diagnosis *d, sc_ms stage_ms, uint32_t slots, const char *operators,
                 struct sc_finding *ret) {
    static const struct {
        enum sc_cause cause;
        bool (*applies)(const struct stage *s);
    } rules[] = {
        {SC_CAUSE_SKEW, is_skewed},
        {SC_CAUSE_SPILL, has_spilled},
        {SC_CAUSE_SMALL_FILES, has_small_files},
        {SC_CAUSE_SLOW_LINK, has_slow_link},
        {SC_CAUSE_SLOW_DISK, has_slow_disk},
        {SC_CAUSE_PYTHON, has_slow_python},
        {SC_CAUSE_JVM, has_slow_jvm},
        {SC_CAUSE_FEW_PARTITIONS, has_few_partitions},
        {SC_CAUSE_CPU_CONTENTION, has_cpu_contention},
    };
    const struct stage s = {d, d->total.v, (double)stage_ms, slots, operators, ret};
    ret->cause = SC_CAUSE_NONE;
    ret->text[0] = '\0';
    if (stage_ms < MIN_STAGE_MS || !d->n_tasks)
        return;
    for (size_t i = 0; i < SC_COUNTOF(rules) && ret->cause == SC_CAUSE_NONE; i++)
        if (rules[i].applies(&s))
            ret->cause = rules[i].cause;
}

/* ---- text ---- */

void sc_diagnosis_put_times(const struct sc_diagnosis *d, struct sc_buf *b) {
    const uint64_t *v = d->total.v;
    sc_put_fmt(b, "  Computed for %s; waited %s for a CPU, %s for the disk, %s for the network, %s for Python\n",
               NS_TEXT(v[SC_TM_CPU_TIME]), NS_TEXT(v[SC_TM_RUN_QUEUE_TIME]), NS_TEXT(v[SC_TM_DISK_WAIT_TIME]),
               NS_TEXT(v[SC_TM_NETWORK_WAIT_TIME]), NS_TEXT(v[SC_TM_PYTHON_WAIT_TIME]));
    if (v[SC_TM_PYTHON_CPU_TIME])
        sc_put_fmt(b, "  Python workers computed for %s\n", NS_TEXT(v[SC_TM_PYTHON_CPU_TIME]));
    if (v[SC_TM_JVM_WAIT_TIME] || v[SC_TM_JVM_CPU_TIME])
        sc_put_fmt(b, "  Waited %s for the JVM, which computed for %s\n", NS_TEXT(v[SC_TM_JVM_WAIT_TIME]),
                   NS_TEXT(v[SC_TM_JVM_CPU_TIME]));
    if (v[SC_TM_DISK_READ_BYTES] || v[SC_TM_DISK_WRITE_BYTES] || v[SC_TM_MAJOR_FAULTS]) {
        sc_put_fmt(b, "  Disk: read %s, wrote %s, %" PRIu64 " major faults", SC_BYTES_TEXT(v[SC_TM_DISK_READ_BYTES]),
                   SC_BYTES_TEXT(v[SC_TM_DISK_WRITE_BYTES]), v[SC_TM_MAJOR_FAULTS]);
        if (v[SC_TM_DISK_REQUESTS])
            sc_put_fmt(b, ", %.1f ms a request",
                       (double)v[SC_TM_DISK_REQUEST_TIME] / NS_PER_MS / (double)v[SC_TM_DISK_REQUESTS]);
        sc_put_u8(b, '\n');
    }
    if (v[SC_TM_NETWORK_SENT_BYTES] || v[SC_TM_NETWORK_RECEIVED_BYTES])
        sc_put_fmt(b, "  Network: received %s, sent %s, %" PRIu64 " retransmits\n",
                   SC_BYTES_TEXT(v[SC_TM_NETWORK_RECEIVED_BYTES]), SC_BYTES_TEXT(v[SC_TM_NETWORK_SENT_BYTES]),
                   v[SC_TM_RETRANSMITS]);
}

const char *sc_cause_name(enum sc_cause cause) {
    static const char *const names[SC_CAUSE_COUNT] = {
        [SC_CAUSE_NONE] = "none",
        [SC_CAUSE_SKEW] = "skew",
        [SC_CAUSE_SPILL] = "spill",
        [SC_CAUSE_CPU_CONTENTION] = "CPU contention",
        [SC_CAUSE_SLOW_DISK] = "slow disk",
        [SC_CAUSE_SLOW_LINK] = "slow link",
        [SC_CAUSE_SMALL_FILES] = "small files",
        [SC_CAUSE_FEW_PARTITIONS] = "too few partitions",
        [SC_CAUSE_PYTHON] = "slow Python function",
        [SC_CAUSE_JVM] = "slow Java or Scala function",
    };
    return names[cause];
}

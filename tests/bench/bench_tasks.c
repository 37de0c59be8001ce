/* bench_tasks MASTER [TASKS]: empty tasks a second through driver, executors and back, and the latency of a query of one row. */
#include <fcntl.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "cmd/api/engine.h"
#include "roles/common/plan/plan.h"

#define TASK_BYTES ((uint64_t)4 << 20) /* the least that a task is cut to */

struct plan {
    struct sc_arena mem;
    struct sc_field field;
    struct sc_plan leaf;
    struct sc_stage stage;
    struct sc_query query;
};

static struct sc_conf conf;

static void check(struct sc_error *e) {
    char text[600];
    if (!e) return;
    sc_error_message(e->cause ? e->cause : e, text, sizeof text);
    fprintf(stderr, "bench_tasks: %s\n", text);
    exit(1);
}

static void make(struct plan *p, enum sc_op op) {
    *p = (struct plan){.field = {SC_STR("id"), sc_type_of(SC_T_LONG), false}};
    p->leaf = (struct sc_plan){.op = (uint8_t)op, .out = {1, &p->field}, .est_rows = -1};
    p->stage = (struct sc_stage){.root = &p->leaf, .output = SC_OUT_RESULT, .n_partitions = 1, .determinate = true};
    p->query = (struct sc_query){1, &p->stage, {1, &p->field}};
}

/* A file as large as it must be for that many tasks, with nothing in it; each task looks at its end. */
static void make_tasks(struct plan *p, const char *path, const struct stat *file, uint32_t n) {
    make(p, SC_OP_SCAN);
    p->leaf.scan = (struct sc_scan){.format = SC_STR("csv"), .table = p->leaf.out, .columns = SC_NEW(&p->mem, uint32_t), .n_splits = n};
    p->leaf.scan.splits = SC_NEW_N(&p->mem, struct sc_split, n);
    for (uint32_t i = 0; i < n; i++) p->leaf.scan.splits[i] = (struct sc_split){.path = sc_str_c(path), .off = (uint64_t)file->st_size, .file_size = (uint64_t)file->st_size,
                                                                                            .mtime_us = file->st_mtim.tv_sec * INT64_C(1000000) + file->st_mtim.tv_nsec / 1000};
}

static void run(struct sc_engine *e, const struct plan *p) {
    const struct sc_cancel cancel = {0};
    struct sc_cursor *c = NULL;
    const struct sc_batch *b = NULL;
    struct sc_runner *r = sc_engine_runner(e);
    check(r->run(r, &p->query, &conf, (struct sc_job_origin){0}, &cancel, &c));
    do check(c->next(c, &b));
    while (b);
    c->close(c);
}

static double now_s(void) {
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

static int by_value(const void *a, const void *b) {
    double x = *(const double *)a, y = *(const double *)b;
    return (x > y) - (x < y);
}

/* Runs it n times; ret: seconds each, sorted. */
static void measure(struct sc_engine *e, const struct plan *p, double *ret, uint32_t n) {
    run(e, p); /* threads are made, connections opened */
    for (uint32_t i = 0; i < n; i++) {
        double begun = now_s();
        run(e, p);
        ret[i] = now_s() - begun;
    }
    qsort(ret, n, sizeof *ret, by_value);
}

int main(int argc, char **argv) {
    const char *master = argc > 1 ? argv[1] : "local[*]";
    uint32_t n = argc > 2 ? (uint32_t)atoi(argv[2]) : 20000;
    char path[] = "/tmp/sparkc-bench-XXXXXX";
    struct sc_engine *e = NULL;
    struct sc_topology t;
    struct plan tasks, one;
    double s[1000];
    struct stat file;
    int fd = mkstemp(path);
    if (fd < 0 || ftruncate(fd, (off_t)(TASK_BYTES * n)) != 0 || fstat(fd, &file) != 0) return perror(path), 1;
    check(sc_conf_set(&conf, SC_STR("spark.master"), sc_str_c(master), "bench_tasks"));
    check(sc_conf_set(&conf, SC_STR("spark.sql.files.maxPartitionBytes"), SC_STR("4m"), "bench_tasks"));
    check(sc_conf_set(&conf, SC_STR("spark.executor.memory"), SC_STR("256m"), "bench_tasks"));
    check(sc_engine_start(&conf, &(struct sc_engine_options){"bench_tasks"}, &e));
    check(sc_engine_runner(e)->topology(sc_engine_runner(e), &conf, &(const struct sc_cancel){0}, &t));
    make_tasks(&tasks, path, &file, n);
    make(&one, SC_OP_RANGE);
    one.leaf.range.end = one.leaf.range.step = 1;
    one.stage.gang = true;
    measure(e, &tasks, s, 5);
    printf("%s, %u executors of %u slots: %.0f empty tasks a second (best of 5: %.0f)", master, t.executors, t.slots_each, n / s[2], n / s[0]);
    measure(e, &one, s, 1000);
    printf("; a row in %.2f ms (99th percentile %.2f ms)\n", s[500] * 1e3, s[990] * 1e3);
    sc_engine_stop(e, false);
    sc_arena_free(&tasks.mem);
    sc_conf_free(&conf);
    close(fd);
    unlink(path);
    return 0;
}

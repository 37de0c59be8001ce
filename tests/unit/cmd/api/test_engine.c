/* Local mode end to end below SQL: a plan goes through scheduler, link, executor and result blocks back to a cursor. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <dirent.h>
#include <pthread.h>
#include <glob.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/rand.h"
#include "cmd/api/engine.h"
#include "roles/common/plan/plan.h"
#include "tests/support/wait.h"

static void ok(struct sc_error *e) {
    char text[500] = "";
    if (e) sc_error_message(e->cause ? e->cause : e, text, sizeof text);
    assert_string_equal(text, "");
}

struct plans {
    struct sc_field field;
    struct sc_plan range, *leaf;
    struct sc_stage stage;
    struct sc_query query;
};

/* SELECT id FROM range(0, n) */
static void make(struct plans *p, int64_t n) {
    *p = (struct plans){.field = {SC_STR("id"), sc_type_of(SC_T_LONG), false}};
    p->range = (struct sc_plan){.op = SC_OP_RANGE, .out = {1, &p->field}, .est_rows = -1, .range = {0, n, 1}};
    p->stage = (struct sc_stage){.root = &p->range, .output = SC_OUT_RESULT, .n_partitions = 1, .determinate = true, .gang = true};
    p->query = (struct sc_query){1, &p->stage, {1, &p->field}};
}

static struct sc_conf conf;
static char local_dir[] = "/tmp/sc-engine-XXXXXX";

static int64_t count(struct sc_engine *e, int64_t n, struct sc_cancel *cancel, struct sc_error **ret) {
    struct plans p;
    struct sc_cursor *c = NULL;
    const struct sc_batch *b = NULL;
    int64_t seen = 0;
    make(&p, n);
    struct sc_runner *r = sc_engine_runner(e);
    *ret = r->run(r, &p.query, &conf, (struct sc_job_origin){0}, cancel, &c);
    if (*ret) return -1;
    while (!(*ret = c->next(c, &b)) && b)
        for (uint32_t i = 0; i < sc_batch_count(b); i++, seen++) {
            uint32_t at = sc_vec_index(&b->cols[0], sc_batch_row(b, i));
            assert_int_equal(((const int64_t *)sc_vec_values(&b->cols[0]))[at], seen); /* rows come in order */
        }
    c->close(c);
    return seen;
}

static uint32_t entries(const char *path) {
    uint32_t n = 0;
    DIR *d = opendir(path);
    for (struct dirent *e; d && (e = readdir(d));) n += e->d_name[0] != '.';
    if (d) closedir(d);
    return n;
}

static void rows_come_back_in_order_small_and_large(void **s) {
    (void)s;
    struct sc_engine *e = NULL;
    struct sc_cancel cancel = {0};
    struct sc_error *err = NULL;
    struct sc_topology t;
    ok(sc_engine_start(&conf, &(struct sc_engine_options){"test"}, &e));
    struct sc_runner *r = sc_engine_runner(e);
    ok(r->topology(r, &conf, &cancel, &t));
    assert_int_equal(t.executors, 1);
    assert_int_equal(t.slots_each, 3);
    static const int64_t sizes[] = {0, 1, 2048, 2049, 100000, 3000000}; /* the last is larger than a status may carry */
    for (size_t i = 0; i < SC_COUNTOF(sizes); i++) {
        int64_t n = count(e, sizes[i], &cancel, &err);
        ok(err);
        assert_int_equal(n, sizes[i]);
    }
    sc_engine_stop(e, false);
    assert_int_equal(entries(local_dir), 0);
}

static void a_cancelled_job_ends_with_that_reason_and_the_next_one_runs(void **s) {
    (void)s;
    struct sc_engine *e = NULL;
    struct sc_cancel cancel = {0}, fresh = {0};
    struct sc_error *err = NULL;
    ok(sc_engine_start(&conf, &(struct sc_engine_options){"test"}, &e));
    sc_cancel_set(&cancel, SC_CANCEL_USER);
    count(e, (int64_t)1 << 40, &cancel, &err);
    assert_non_null(err);
    assert_string_equal(sc_error_name(err), "OPERATION_CANCELED");
    sc_error_free(err);
    assert_int_equal(count(e, 5000, &fresh, &err), 5000);
    ok(err);
    sc_engine_stop(e, false);
}

/* ---- many at once ---- */

enum { CLIENTS = 6, JOBS = 40 };

struct client {
    struct sc_engine *e;
    pthread_t thread;
    struct sc_cancel tokens[JOBS];
    atomic_int at; /* the job that runs */
    uint32_t number, whole, cancelled;
    char wrong[200];
};

/* Rows of range(0, n) that came, if they came in order. */
static struct sc_error *run_range(struct sc_engine *e, int64_t n, struct sc_cancel *cancel, int64_t *ret_sum) {
    struct plans p;
    struct sc_cursor *c = NULL;
    const struct sc_batch *b = NULL;
    struct sc_error *err;
    make(&p, n);
    SC_TRY(sc_engine_runner(e)->run(sc_engine_runner(e), &p.query, &conf, (struct sc_job_origin){0}, cancel, &c));
    for (*ret_sum = 0; !(err = c->next(c, &b)) && b;)
        for (uint32_t i = 0; i < sc_batch_count(b); i++) *ret_sum += ((const int64_t *)sc_vec_values(&b->cols[0]))[sc_vec_index(&b->cols[0], sc_batch_row(b, i))];
    c->close(c);
    return err;
}

static void *use(void *arg) {
    struct client *c = arg;
    struct sc_rand r;
    sc_rand_seed(&r, c->number);
    for (int i = 0; i < JOBS && !c->wrong[0]; i++) {
        int64_t n = (int64_t)sc_rand_below(&r, sc_rand_below(&r, 8) ? 10000 : 1000000), sum = 0;
        atomic_store(&c->at, i);
        struct sc_error *e = run_range(c->e, n, &c->tokens[i], &sum);
        if (!e && sum == n * (n - 1) / 2) c->whole++;
        else if (e && e->cls == SC_E_CANCELLED && sc_cancelled(&c->tokens[i])) c->cancelled++;
        else if (e) sc_error_message(e, c->wrong, sizeof c->wrong);
        else snprintf(c->wrong, sizeof c->wrong, "%" PRId64 " rows gave %" PRId64, n, sum);
        sc_error_free(e);
    }
    atomic_store(&c->at, -1);
    return NULL;
}

static void sessions_share_the_engine_and_are_cancelled_at_any_moment(void **s) {
    (void)s;
    struct sc_engine *e = NULL;
    struct client *clients = calloc(CLIENTS, sizeof *clients);
    struct sc_rand r;
    char path[128];
    sc_rand_seed(&r, 1);
    ok(sc_engine_start(&conf, &(struct sc_engine_options){"test"}, &e));
    for (uint32_t i = 0; i < CLIENTS; i++) {
        clients[i].e = e;
        clients[i].number = i;
        assert_int_equal(pthread_create(&clients[i].thread, NULL, use, &clients[i]), 0);
    }
    for (int busy = CLIENTS; busy;) {
        usleep((useconds_t)sc_rand_below(&r, 4000));
        struct client *c = &clients[sc_rand_below(&r, CLIENTS)];
        int at = atomic_load(&c->at);
        if (at >= 0) sc_cancel_set(&c->tokens[at], SC_CANCEL_USER);
        busy = 0;
        for (int i = 0; i < CLIENTS; i++) busy += atomic_load(&clients[i].at) >= 0;
    }
    uint32_t whole = 0, cancelled = 0;
    for (int i = 0; i < CLIENTS; i++) {
        pthread_join(clients[i].thread, NULL);
        assert_string_equal(clients[i].wrong, "");
        whole += clients[i].whole;
        cancelled += clients[i].cancelled;
    }
    assert_int_equal(whole + cancelled, CLIENTS * JOBS);
    assert_true(whole > 0);
    /* On a slow machine every large job above is cancelled, and only a stored result creates the directory. */
    int64_t sum = 0;
    ok(run_range(e, 1000000, &(struct sc_cancel){0}, &sum));
    assert_int_equal(sum, (int64_t)1000000 * 999999 / 2);
    glob_t ours;
    snprintf(path, sizeof path, "%s/*/%s", local_dir, sc_engine_app_id(e));
    assert_int_equal(glob(path, 0, NULL, &ours), 0);
    snprintf(path, sizeof path, "%s", ours.gl_pathv[0]);
    globfree(&ours);
    WAIT_UNTIL(!entries(path)); /* results that were stored go with their cursors, a little later */
    assert_int_equal(entries(path), 0);
    sc_engine_stop(e, false);
    free(clients);
}

static void masters_are_told_apart(void **s) {
    (void)s;
    uint32_t f;
    assert_int_equal(sc_engine_local_slots("local", &f), 1);
    assert_int_equal(sc_engine_local_slots("local[7]", &f), 7);
    assert_int_equal(sc_engine_local_slots("local[7,2]", &f), 7);
    assert_int_equal(f, 2);
    assert_true(sc_engine_local_slots("local[*]", &f) >= 1);
    assert_int_equal(sc_engine_local_slots("spark://h:1", &f), 0);
    assert_int_equal(sc_engine_local_slots("local[x]", &f), 0);
    assert_int_equal(sc_engine_local_slots("local[0]", &f), 0);
    assert_int_equal(sc_engine_local_slots("local[-1]", &f), 0);
}

static int setup(void **s) {
    (void)s;
    ok(sc_conf_set(&conf, SC_STR("spark.master"), SC_STR("local[3]"), "the test"));
    ok(sc_conf_set(&conf, SC_STR("spark.ui.port"), SC_STR("0"), "the test"));
    if (!mkdtemp(local_dir)) return -1;
    ok(sc_conf_set(&conf, SC_STR("spark.local.dir"), sc_str_c(local_dir), "the test"));
    return 0;
}
static int teardown(void **s) {
    (void)s;
    sc_conf_free(&conf);
    return rmdir(local_dir);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rows_come_back_in_order_small_and_large),
        cmocka_unit_test(a_cancelled_job_ends_with_that_reason_and_the_next_one_runs),
        cmocka_unit_test(sessions_share_the_engine_and_are_cancelled_at_any_moment),
        cmocka_unit_test(masters_are_told_apart),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}

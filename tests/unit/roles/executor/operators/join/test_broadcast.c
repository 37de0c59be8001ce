/* The tasks of an executor build the table of a broadcast join once between them. */
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "roles/common/column/block.h"
#include "roles/executor/memory/memory.h"
#include "roles/executor/operators/join/broadcast.h"
#include "tests/support/run_plan.h"

enum { KEYS = 1000, PROBED = 5000, TASKS = 6 };

struct sc_block_reader {
    const struct sc_buf *block; /* NULL: it has been read */
};

struct fixture {
    struct sc_block_source blocks; /* first */
    struct sc_task_output output;
    struct sc_arena a;
    struct sc_buf block;
    struct sc_stage stage;
    struct sc_task_spec spec;
    atomic_uint fetches, rows;
    unsigned failures; /* so many fetches fail first */
};

static struct sc_error *open_blocks(struct sc_block_source *source, uint32_t stage, uint32_t first, uint32_t count,
                                    const struct sc_cancel *cancel, struct sc_block_reader **ret) {
    struct fixture *f = SC_CONTAINER_OF(source, struct fixture, blocks);
    (void)stage;
    (void)first;
    (void)count;
    (void)cancel;
    if (atomic_fetch_add(&f->fetches, 1) < f->failures)
        return SC_ERR(FETCH_FAILED, {"block", "0"}, {"peer", "a worker"}, {"reason", "it is gone"});
    SC_TRY_ALLOC(*ret = malloc(sizeof **ret));
    (*ret)->block = &f->block;
    return NULL;
}

static struct sc_error *next_block(struct sc_block_reader *r, const void **ret, size_t *ret_n) {
    *ret = r->block ? r->block->p : NULL;
    *ret_n = r->block ? r->block->n : 0;
    r->block = NULL;
    return NULL;
}

static void close_blocks(struct sc_block_reader *r) {
    free(r);
}

static struct sc_error *count_rows(struct sc_task_output *o, uint32_t thread, uint64_t order,
                                   const struct sc_batch *b) {
    (void)thread;
    (void)order;
    atomic_fetch_add(&SC_CONTAINER_OF(o, struct fixture, output)->rows, sc_batch_count(b));
    return NULL;
}

/* Every third number, joined with a range. */
static struct sc_plan *make_plan(struct fixture *f) {
    const struct sc_type *type = sc_type_of(SC_T_LONG);
    int64_t *keys = SC_NEW_N(&f->a, int64_t, KEYS);
    for (int64_t i = 0; i < KEYS; i++)
        keys[i] = i * 3;
    struct sc_vec column = {.type = type, .phys = SC_P_I64, .form = SC_FLAT, .data = keys};
    xp_check_ok(sc_block_write(&f->block, &(struct sc_batch){.rows = KEYS, .n_cols = 1, .cols = &column}, 0));
    struct sc_plan *sides[] = {xp_plan_new(&f->a, SC_OP_RANGE, 0, NULL), xp_plan_new(&f->a, SC_OP_READ, 0, NULL)};
    const struct sc_expr **on = SC_NEW_N(&f->a, const struct sc_expr *, 2);
    for (int i = 0; i < 2; i++) {
        xp_plan_out(&f->a, sides[i], 1, &type);
        on[i] = xp_col(&f->a, sides[i], 0);
    }
    sides[0]->range.end = PROBED;
    sides[0]->range.step = 1;
    sides[1]->read.whole = true;
    struct sc_plan *join = xp_plan_new(&f->a, SC_OP_JOIN, 2, sides);
    xp_plan_out_of(&f->a, join, sides[0], sides[1]);
    join->join.n_keys = 1;
    join->join.left_keys = on;
    join->join.right_keys = on + 1;
    return join;
}

static int set_up(void **state) {
    struct fixture *f = *state = calloc(1, sizeof *f);
    f->blocks = (struct sc_block_source){open_blocks, next_block, close_blocks};
    f->output.put = count_rows;
    f->stage = (struct sc_stage){.root = make_plan(f), .determinate = true};
    f->spec = (struct sc_task_spec){.stage = &f->stage, .width = 1, .blocks = &f->blocks, .output = &f->output};
    xp_check_ok(sc_memory_new((size_t)1 << 30, &f->spec.memory));
    xp_check_ok(sc_broadcasts_new(&f->spec.broadcasts));
    return 0;
}

static int tear_down(void **state) {
    struct fixture *f = *state;
    sc_broadcasts_free(f->spec.broadcasts);
    size_t leaked = sc_memory_used(f->spec.memory);
    sc_memory_free(f->spec.memory);
    sc_buf_free(&f->block);
    sc_arena_free(&f->a);
    free(f);
    return leaked ? -1 : 0;
}

static void *run_task(void *spec) {
    return sc_task_run(spec);
}

/* Returns how many failed. */
static unsigned run_together(struct fixture *f) {
    pthread_t threads[TASKS];
    unsigned failed = 0;
    for (int i = 0; i < TASKS; i++)
        assert_int_equal(pthread_create(&threads[i], NULL, run_task, &f->spec), 0);
    for (int i = 0; i < TASKS; i++) {
        void *e;
        pthread_join(threads[i], &e);
        failed += e != NULL;
        sc_error_free(e);
    }
    return failed;
}

static void tasks_share_one_table_until_it_is_trimmed(void **state) {
    struct fixture *f = *state;
    assert_int_equal(run_together(f) + run_together(f), 0);
    assert_int_equal(f->fetches, 1);
    assert_int_equal(f->rows, 2 * TASKS * KEYS);
    assert_true(sc_memory_used(f->spec.memory) > 0);
    sc_broadcasts_trim(f->spec.broadcasts);
    assert_int_equal(sc_memory_used(f->spec.memory), 0);
    assert_int_equal(run_together(f), 0);
    assert_int_equal(f->fetches, 2);
}

static void a_failed_build_fails_only_its_own_task(void **state) {
    struct fixture *f = *state;
    f->failures = 2;
    assert_int_equal(run_together(f), 2);
    assert_int_equal(f->fetches, 3);
    assert_int_equal(f->rows, (TASKS - 2) * KEYS);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(tasks_share_one_table_until_it_is_trimmed, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_failed_build_fails_only_its_own_task, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

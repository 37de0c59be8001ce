/* The audit accepts tasks that compute a stage once, and no others. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "roles/driver/scheduler/audit/audit.h"

enum { LEFT, RIGHT, CONSTANT, SCAN, ROOT, NODES };
enum { MAPS = 3, PARTITIONS = 4, SPLITS = 5, WRITTEN = 10 };

/* Two shuffles, and a stage whose root has two of the leaves. */
struct fixture {
    struct sc_plan nodes[NODES], *children[2];
    struct sc_stage plans[3];
    struct stage stages[3], *st;
    uint32_t inputs[2];
    struct job j;
};

static void make(struct fixture *f, enum sc_op op, uint32_t first, uint32_t second) {
    *f = (struct fixture){
        .children = {&f->nodes[first], &f->nodes[second]}, .inputs = {LEFT, RIGHT}, .st = &f->stages[2]};
    for (uint32_t i = LEFT; i <= RIGHT; i++) {
        f->nodes[i] = (struct sc_plan){SC_OP_READ, i, .read = {i}};
        f->plans[i].n_partitions = PARTITIONS;
        f->stages[i] = (struct stage){.plan = &f->plans[i], .n_tasks = MAPS, .output = {true, WRITTEN}};
    }
    f->nodes[CONSTANT] = (struct sc_plan){SC_OP_VALUES, CONSTANT};
    f->nodes[SCAN] = (struct sc_plan){SC_OP_SCAN, SCAN};
    f->nodes[ROOT] = (struct sc_plan){(uint8_t)op, ROOT, .n_children = 2, .children = f->children};
    f->plans[2].root = &f->nodes[ROOT];
    *f->st = (struct stage){.plan = &f->plans[2], .n_inputs = 2, .inputs = f->inputs};
    f->st->n_splits = first == SCAN ? SPLITS : 0;
    f->j = (struct job){.n_stages = 3, .stages = f->stages};
}

static bool passes(struct sc_error *e) {
    const bool does = !e;
    assert_true(does || e->cls == SC_E_INTERNAL_ERROR);
    sc_error_free(e);
    return does;
}

static bool cut(struct fixture *f, struct task *tasks, uint32_t n) {
    sc_arena_free(&f->j.mem);
    f->st->tasks = tasks;
    f->st->n_tasks = n;
    return passes(sc_audit_shares(&f->j, f->st));
}

static bool accepts(struct fixture *f, struct task *tasks, uint32_t n) {
    const bool does = cut(f, tasks, n);
    sc_arena_free(&f->j.mem);
    return does;
}

#define ACCEPTS(f, ...) \
    accepts(f, (struct task[]){__VA_ARGS__}, sizeof((struct task[]){__VA_ARGS__}) / sizeof(struct task))
#define READS(from, to) \
    { .split_from = (from), .split_to = (to) }
#define TAKES(from, to) \
    { .part_from = (from), .part_to = (to) }
#define RUNS(node, from, to)                                         \
    {                                                                \
        .part_from = (from), .part_to = (to), .piece = {(node) + 1 } \
    }
#define PIECE(partition, from, to)                                                               \
    {                                                                                            \
        .part_from = (partition), .part_to = (partition) + 1, .piece = { 0, LEFT + 1, from, to } \
    }

static void every_split_is_read_once(void **state SC_UNUSED) {
    struct fixture f;
    make(&f, SC_OP_JOIN, SCAN, CONSTANT);
    assert_true(ACCEPTS(&f, READS(0, 2), READS(2, SPLITS)));
    assert_false(ACCEPTS(&f, READS(0, 2), READS(3, SPLITS)));
    assert_false(ACCEPTS(&f, READS(0, 3), READS(2, SPLITS)));
    assert_false(ACCEPTS(&f, READS(0, 2), READS(2, SPLITS - 1)));
}

static void every_partition_and_piece_is_read_once(void **state SC_UNUSED) {
    struct fixture f;
    make(&f, SC_OP_JOIN, LEFT, RIGHT);
    assert_true(ACCEPTS(&f, TAKES(0, 1), PIECE(1, 0, 1), PIECE(1, 1, MAPS), TAKES(2, PARTITIONS)));
    assert_false(ACCEPTS(&f, TAKES(0, 1), TAKES(2, PARTITIONS)));
    assert_false(ACCEPTS(&f, TAKES(0, 2), TAKES(1, PARTITIONS)));
    assert_false(ACCEPTS(&f, TAKES(0, 1), PIECE(1, 0, 1), PIECE(1, 2, MAPS), TAKES(2, PARTITIONS)));
    assert_false(ACCEPTS(&f, TAKES(0, 1), PIECE(1, 0, 1), TAKES(1, PARTITIONS)));
    assert_false(ACCEPTS(&f, TAKES(0, 3), PIECE(3, 0, MAPS - 1)));
}

static void every_branch_runs_once(void **state SC_UNUSED) {
    struct fixture f;
    make(&f, SC_OP_UNION, LEFT, CONSTANT);
    assert_true(ACCEPTS(&f, RUNS(LEFT, 0, 1), RUNS(LEFT, 1, PARTITIONS), RUNS(CONSTANT, 0, 0)));
    assert_true(ACCEPTS(&f, TAKES(0, PARTITIONS)));
    assert_false(ACCEPTS(&f, RUNS(LEFT, 0, PARTITIONS)));
    assert_false(ACCEPTS(&f, RUNS(CONSTANT, 0, 0)));
    assert_false(ACCEPTS(&f, TAKES(0, 1), TAKES(1, PARTITIONS)));
}

static void only_rows_that_are_looked_up_may_be_in_every_task(void **state SC_UNUSED) {
    struct fixture f;
    make(&f, SC_OP_JOIN, LEFT, CONSTANT);
    for (int type = SC_JOIN_INNER; type <= SC_JOIN_FULL; type++) {
        f.nodes[ROOT].join.type = (uint8_t)type;
        assert_int_equal(ACCEPTS(&f, TAKES(0, 1), TAKES(1, PARTITIONS)), type <= SC_JOIN_LEFT);
    }
}

static bool reports(struct fixture *f, uint32_t task, uint64_t left, uint64_t right, bool is_cut_short) {
    Sc__OpFigures v[] = {{.op = LEFT, .rows = left, .is_cut_short = is_cut_short}, {.op = RIGHT, .rows = right}};
    const Sc__TaskStatus status = {.n_figures = 2, .figures = (Sc__OpFigures *[]){&v[0], &v[1]}};
    return passes(sc_audit_task(&f->j, f->st, &f->st->tasks[task], &status));
}

static void shuffles_are_read_in_full(void **state SC_UNUSED) {
    struct task tasks[] = {PIECE(0, 0, 1), PIECE(0, 1, MAPS), TAKES(1, PARTITIONS)}, map = {0};
    struct fixture f;
    make(&f, SC_OP_JOIN, LEFT, RIGHT);
    assert_true(cut(&f, tasks, 3) && reports(&f, 0, 2, 4, false) && reports(&f, 1, 3, 4, false));
    for (uint64_t rows = 4; rows <= 6; rows++) {
        assert_true(reports(&f, 2, rows, 6, false));
        assert_int_equal(passes(sc_audit_rows(&f.j, f.st)), rows == 5);
        assert_true(reports(&f, 2, rows, 6, true));
        assert_int_equal(passes(sc_audit_rows(&f.j, f.st)), rows <= 5);
    }
    /* A map runs again. Only if it has written other rows may they fail to add up. */
    assert_true(passes(sc_audit_task(&f.j, &f.stages[LEFT], &map, NULL)));
    f.stages[LEFT].was_read = true;
    for (map.rows = 0; map.rows < 2; map.rows++) {
        assert_true(passes(sc_audit_task(&f.j, &f.stages[LEFT], &map, NULL)));
        assert_int_equal(passes(sc_audit_rows(&f.j, f.st)), map.rows);
    }
    sc_arena_free(&f.j.mem);
}

static void each_task_reads_all_of_a_broadcast(void **state SC_UNUSED) {
    struct task task = TAKES(0, PARTITIONS);
    struct fixture f;
    make(&f, SC_OP_JOIN, LEFT, RIGHT);
    f.nodes[RIGHT].read.whole = true;
    assert_true(cut(&f, &task, 1) && reports(&f, 0, WRITTEN, WRITTEN, false));
    assert_true(passes(sc_audit_rows(&f.j, f.st)));
    assert_false(reports(&f, 0, WRITTEN, WRITTEN - 1, false));
    sc_arena_free(&f.j.mem);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_split_is_read_once),
        cmocka_unit_test(every_partition_and_piece_is_read_once),
        cmocka_unit_test(every_branch_runs_once),
        cmocka_unit_test(only_rows_that_are_looked_up_may_be_in_every_task),
        cmocka_unit_test(shuffles_are_read_in_full),
        cmocka_unit_test(each_task_reads_all_of_a_broadcast),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

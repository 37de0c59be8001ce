/* Commits to a partitioned table on the simulated disk, with a fault at every step, and another during recovery.
 *
 * A reader finds all of a write or none of it, and never changes its mind. A write that has returned survives a power
 * cut, and needs no recovery after it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "disk.h"
#include "roles/common/storage/path.h"
#include "roles/common/storage/storage.h"
#include "roles/driver/commit/commit.h"
#include "world.h"

#define TABLE "/table"
#define PARTITIONS 3
#define WRITES 4
#define FILES_MAX 3 /* of a write */
#define RECOVERY_STEPS 16

enum fault { KILL, POWER_CUT, PARTIAL_POWER_CUT, BAD_CHANGE, BAD_READ, FAULTS };

struct table {
    uint32_t files[PARTITIONS]; /* a bit for each; a file holds its number */
};

struct write {
    unsigned replaced; /* a bit for each partition */
    unsigned first_file, n_files;
    unsigned partitions[FILES_MAX];
};

struct world {
    struct sc_arena mem;
    struct sc_rand rand;
    struct sim_disk *disk;
    const struct sc_storage *storage;
    struct sc_locker locker;
};

static struct sc_str partition_name(struct world *w, unsigned partition) {
    return sc_str_c(sc_arena_printf(&w->mem, "p=%u", partition));
}

static struct write choose_write(struct world *w, unsigned number) {
    struct write write = {.first_file = number * FILES_MAX, .n_files = sc_rand_below(&w->rand, FILES_MAX + 1)};
    if (sc_rand_below(&w->rand, 3))
        write.replaced = sc_rand_below(&w->rand, 1u << PARTITIONS);
    for (unsigned i = 0; i < write.n_files; i++)
        write.partitions[i] = sc_rand_below(&w->rand, PARTITIONS);
    return write;
}

static struct table apply(struct table table, const struct write *write) {
    for (unsigned p = 0; p < PARTITIONS; p++)
        if (write->replaced >> p & 1)
            table.files[p] = 0;
    for (unsigned i = 0; i < write->n_files; i++)
        table.files[write->partitions[i]] |= 1u << (write->first_file + i);
    return table;
}

static struct sc_error *stage_file(struct world *w, struct sc_commit *c, unsigned number, unsigned partition) {
    const uint8_t byte = (uint8_t)number;
    struct sc_sink *sink;
    struct sc_commit_file file = {.name = sc_str_c(sc_arena_printf(&w->mem, "file-%u", number)),
                                  .partition = partition_name(w, partition),
                                  .bucket = SC_STR(""),
                                  .order = number};
    SC_TRY(sc_commit_create_file(c->a, c, &file, SC_STR(TABLE), ".bin", &sink));
    assert_null(w->storage->write(w->storage->self, sink, &byte, 1));
    return sc_commit_add_file(c, &file, sink);
}

static struct sc_error *commit(struct world *w, const struct write *write, struct sc_commit *c) {
    SC_TRY(sc_commit_begin(&w->mem, &w->locker, SC_STR(TABLE), SC_CONTENTS, SC_RECOVER_INSIDE, c));
    for (unsigned i = 0; i < write->n_files; i++)
        SC_TRY(stage_file(w, c, write->first_file + i, write->partitions[i]));
    SC_TRY(sc_commit_lock(c));
    for (unsigned p = 0; p < PARTITIONS; p++)
        if (write->replaced >> p & 1)
            assert_non_null(sc_vec_push(&w->mem, &c->removals, sc_path_join(&w->mem, c->path, partition_name(w, p))));
    SC_TRY(sc_commit_plan(c, ".bin"));
    SC_TRY(sc_commit_decide(c, false));
    return sc_commit_apply(c);
}

static bool run_write(struct world *w, const struct write *write) {
    struct sc_commit c;
    struct sc_error *e = commit(w, write, &c);
    sc_commit_end(&c);
    sc_error_free(e);
    return !e;
}

static bool lock_to_read(struct world *w, enum sc_recovery how) {
    struct sc_lock *lock;
    struct sc_error *e = sc_directory_lock_to_read(&w->locker, SC_STR(TABLE), how, &lock);
    sc_error_free(e);
    return !e;
}

/* False if a file is truncated or is there twice. */
static bool read_table(struct world *w, struct table *ret) {
    const struct sc_storage *s = w->storage;
    *ret = (struct table){0};
    for (unsigned p = 0; p < PARTITIONS; p++) {
        struct sc_file_info *files;
        size_t n;
        assert_null(
            sc_list_if_exists(&w->mem, s, sc_path_join(&w->mem, SC_STR(TABLE), partition_name(w, p)), &files, &n));
        for (size_t i = 0; i < n; i++) {
            struct sc_file *file;
            uint8_t number;
            if (files[i].size != 1)
                return false;
            assert_null(s->open(s->self, files[i].path, NULL, &file));
            assert_null(s->read(s->self, file, 0, &number, 1, NULL));
            s->close(s->self, file);
            if (ret->files[p] >> number & 1)
                return false;
            ret->files[p] |= 1u << number;
        }
    }
    return true;
}

static bool table_is(struct world *w, struct table expected) {
    struct table found;
    return read_table(w, &found) && !memcmp(&found, &expected, sizeof found);
}

static void arm(struct world *w, enum fault fault, unsigned step) {
    const enum sim_disk_fault one_call = fault == BAD_READ ? SIM_DISK_BAD_READ : SIM_DISK_BAD_CHANGE;
    sim_disk_arm(w->disk, fault >= BAD_CHANGE ? one_call : SIM_DISK_DEATH, step);
}

/* Returns whether the fault has struck. */
static bool repair(struct world *w, enum fault fault) {
    const bool has_struck = sim_disk_repair(w->disk) != NULL;
    if (fault == POWER_CUT || fault == PARTIAL_POWER_CUT)
        sim_disk_cut_power(w->disk, fault == POWER_CUT ? NULL : &w->rand);
    return has_struck;
}

static const char *recover(struct world *w, struct table before, struct table after, bool has_returned) {
    const enum fault fault = (enum fault)sc_rand_below(&w->rand, FAULTS);
    arm(w, fault, 1 + sc_rand_below(&w->rand, RECOVERY_STEPS));
    const bool has_lock = lock_to_read(w, SC_RECOVER_INSIDE);
    repair(w, fault);
    if (has_lock && fault == BAD_READ && !table_is(w, before) && !table_is(w, after))
        return "a reader sees a part of a write";
    if (!lock_to_read(w, SC_RECOVER_INSIDE))
        return "the table cannot be recovered";
    if (table_is(w, after))
        return NULL;
    if (has_returned)
        return "a write that returned is not in the table";
    return table_is(w, before) ? NULL : "the table has a part of a write";
}

/* Leaves the disk as it is after the write. */
static const char *try_every_step(struct world *w, const struct write *write, struct table before) {
    static char verdict[200];
    const struct table after = apply(before, write);
    sim_disk_save(w->disk);
    for (enum fault fault = 0; fault < FAULTS; fault++) {
        bool has_struck = true;
        for (unsigned step = 1; has_struck; step++) {
            sim_disk_restore(w->disk);
            sc_arena_reset(&w->mem);
            arm(w, fault, step);
            const bool has_returned = run_write(w, write);
            has_struck = repair(w, fault);
            const char *problem = NULL;
            if (!has_struck && !(has_returned && lock_to_read(w, SC_RECOVER_NEVER)))
                problem = "a write without a fault fails, or leaves its journal";
            if (problem || (problem = recover(w, before, after, has_returned)))
                return sc_fmt_into(verdict, sizeof verdict, "fault %d at step %u: %s", fault, step, problem);
        }
    }
    return NULL;
}

static const char *write_in_turn(uint64_t seed) {
    struct world w = {.disk = sim_disk_new()};
    struct table table = {0};
    const char *problem = NULL;
    sc_rand_seed(&w.rand, seed);
    w.storage = w.locker.storage = sim_disk_storage(w.disk);
    sim_disk_put(w.disk, TABLE "/" SC_SUCCESS_FILE, SC_STR(""));
    for (unsigned number = 0; number < WRITES && !problem; number++) {
        const struct write write = choose_write(&w, number);
        problem = try_every_step(&w, &write, table);
        table = apply(table, &write);
    }
    sim_disk_free(w.disk);
    sc_arena_free(&w.mem);
    return problem;
}

static void a_write_is_atomic_and_durable(void **state) {
    (void)state;
    assert_true(sim_seeds(30, write_in_turn));
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_write_is_atomic_and_durable)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}

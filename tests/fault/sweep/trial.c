#include "trial.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/wait.h>
#include <unistd.h>
#include <xxhash.h>

#include "sparkc.h"
#include "tests/support/process.h"

#define WAREHOUSE "warehouse"
#define SAVED "saved"
#define LOCAL "local"
#define UNKNOWN INT64_C(-2) /* in place of a sum */
#define OLD_S 1600000000    /* the time of the initial files, which upkeep may therefore delete */
#define UV_POOL_THREADS 4   /* libuv keeps them once it has started them */

static struct trial *current;
static uint64_t tree_hash, initial_hash;
static const char *copy_target;

__attribute__((format(printf, 1, 2), noreturn)) static void fail(const char *format, ...) {
    va_list arguments;
    inject_arm(NULL);
    va_start(arguments, format);
    (void)vsnprintf(current->problem, sizeof current->problem, format, arguments);
    va_end(arguments);
    if (!current->plan.fail_at) /* while preparing */
        (void)fprintf(stderr, "not ok preparation: %s\n", current->problem);
    _exit(1);
}

/* ---- files ---- */

static int remove_entry(const char *path, const struct stat *s, int kind, struct FTW *where) {
    (void)s, (void)kind, (void)where;
    return remove(path);
}

void trial_remove(const char *path) {
    nftw(path, remove_entry, 16, FTW_DEPTH | FTW_PHYS);
}

static int copy_entry(const char *path, const struct stat *s, int kind, struct FTW *where) {
    char target[PATH_MAX];
    (void)snprintf(target, sizeof target, "%s%s", copy_target, where->level ? strchr(path, '/') : "");
    if (kind == FTW_D)
        return mkdir(target, 0700);
    const int from = open(path, O_RDONLY);
    const int to = open(target, O_WRONLY | O_CREAT, 0600);
    const ssize_t copied = sendfile(to, from, NULL, (size_t)s->st_size);
    futimens(to, (struct timespec[]){{OLD_S}, {OLD_S}});
    close(from);
    close(to);
    return copied != s->st_size;
}

static void copy_tree(const char *from, const char *to) {
    trial_remove(to);
    copy_target = to;
    if (nftw(from, copy_entry, 16, FTW_PHYS))
        abort();
}

static int hash_entry(const char *path, const struct stat *s, int kind, struct FTW *where) {
    (void)where;
    const uint64_t version = (uint64_t)s->st_ino ^ (uint64_t)s->st_size << 32 ^ (uint64_t)s->st_mtim.tv_nsec << 8;
    tree_hash += XXH3_64bits_withSeed(path, strlen(path), kind == FTW_D ? 0 : version);
    return 0;
}

static uint64_t hash_warehouse(void) {
    tree_hash = 0;
    nftw(WAREHOUSE, hash_entry, 16, FTW_PHYS);
    return tree_hash;
}

static void restore(void) {
    copy_tree(SAVED, WAREHOUSE);
    initial_hash = hash_warehouse();
}

/* Where a log says which files count, what a failed write could not delete is left to the table's upkeep. */
static bool may_leave_files(void) {
    return current->plan.kind == INJECT_IO &&
           (!access(WAREHOUSE "/t/_delta_log", F_OK) || !access(WAREHOUSE "/t/metadata", F_OK));
}

static int refuse_temporary(const char *path, const struct stat *s, int kind, struct FTW *where) {
    (void)s, (void)kind;
    if (strstr(path + where->base, "_temporary") || (strstr(path + where->base, ".tmp") && !may_leave_files()))
        fail("a temporary file outlives the next write: %s", path);
    return 0;
}

static unsigned count_entries(const char *path) {
    unsigned n = 0;
    DIR *directory = opendir(path);
    for (const struct dirent *entry; directory && (entry = readdir(directory));)
        n += entry->d_name[0] != '.';
    if (directory)
        closedir(directory);
    return n;
}

/* ---- statements ---- */

static sparkc_session *open_session(sparkc_error **error) {
    char directory[PATH_MAX];
    if (!getcwd(directory, sizeof directory))
        abort();
    const char *const settings[] = {"spark.master",
                                    "local[1]",
                                    "spark.ui.enabled",
                                    "false",
                                    "spark.local.dir",
                                    LOCAL,
                                    "spark.sql.catalogImplementation",
                                    "hive",
                                    "spark.sql.warehouse.dir",
                                    WAREHOUSE,
                                    "spark.sql.catalog.here",
                                    "org.apache.iceberg.spark.SparkCatalog",
                                    "spark.sql.catalog.here.type",
                                    "hadoop",
                                    "spark.sql.catalog.here.warehouse",
                                    directory,
                                    NULL};
    return sparkc_open(settings, error);
}

static sparkc_session *must_open_session(void) {
    sparkc_error *error = NULL;
    sparkc_session *session = open_session(&error);
    if (!session)
        fail("a later session does not open: %s", sparkc_error_message(error));
    return session;
}

static bool execute(sparkc_session *session, const char *sql, sparkc_error **error) {
    struct ArrowArrayStream rows;
    if (!sparkc_sql(session, sql, &rows, error))
        return false;
    rows.release(&rows);
    return true;
}

static void must_execute(sparkc_session *session, const char *sql) {
    sparkc_error *error = NULL;
    if (!execute(session, sql, &error))
        fail("a later statement fails: [%s] %s", sparkc_error_class(error), sparkc_error_message(error));
}

/* After this a session runs no more queries. */
static bool has_lost_executor(const sparkc_error *error) {
    return current->plan.kind == INJECT_MEMORY && strstr(sparkc_error_message(error), "the local executor has stopped");
}

static int64_t read_table(sparkc_session *session, const struct scenario *scenario) {
    struct ArrowArrayStream rows;
    struct ArrowArray batch;
    sparkc_error *error = NULL;
    const char *probe = scenario->probe ? scenario->probe : "SELECT coalesce(sum(id * v + p), 0) FROM t";
    if (!sparkc_sql(session, probe, &rows, &error)) {
        const int64_t outcome = has_lost_executor(error) ? UNKNOWN : TRIAL_NO_TABLE;
        if (outcome != UNKNOWN && strcmp(sparkc_error_class(error), "TABLE_OR_VIEW_NOT_FOUND") != 0)
            fail("the table is unreadable: [%s] %s", sparkc_error_class(error), sparkc_error_message(error));
        sparkc_error_free(error);
        return outcome;
    }
    if (rows.get_next(&rows, &batch) || !batch.release)
        fail("the table is unreadable: %s", rows.get_last_error(&rows));
    const int64_t sum = ((const int64_t *)batch.children[0]->buffers[1])[batch.children[0]->offset];
    batch.release(&batch);
    rows.release(&rows);
    return sum;
}

/* ---- checks ---- */

static void check_error(const sparkc_error *error) {
    static const char *const expected[] = {"OUT_OF_MEMORY", "UNABLE_TO_ACQUIRE_MEMORY", "IO_ERROR", "TASK_FAILED"};
    current->has_succeeded = !strcmp(sparkc_error_class(error), "INCOMPLETE_COMMIT"); /* the next statement does that */
    current->may_have_committed = !strcmp(sparkc_error_class(error), "COMMIT_STATE_UNKNOWN");
    if (current->has_succeeded || current->may_have_committed)
        return;
    for (size_t i = 0; i < sizeof expected / sizeof *expected; i++)
        if (!strcmp(sparkc_error_class(error), expected[i]))
            return;
    if (strstr(sparkc_error_message(error), "its catalog entry has just been restored")) /* unreadable only once */
        return;
    if (has_lost_executor(error) || strstr(sparkc_error_message(error), strerror(EIO)))
        return;
    fail("a misleading error: [%s] %s", sparkc_error_class(error), sparkc_error_message(error));
}

static int64_t check_table(sparkc_session *session, const struct scenario *scenario) {
    const int64_t sum = read_table(session, scenario);
    const bool is_as_reported = sum == (current->has_succeeded ? scenario->after : scenario->before) ||
                                (current->may_have_committed && sum == scenario->after);
    if (sum != UNKNOWN && !is_as_reported)
        fail("the table is wrong after a write that %s: its sum is %lld",
             current->has_succeeded ? "succeeded" : "failed", (long long)sum);
    return sum;
}

/* The session must stay usable, so it reads the table itself. */
static void write_under_fault(const struct scenario *scenario, int64_t *ret_sum) {
    sparkc_error *error = NULL;
    inject_arm(&current->plan);
    sparkc_session *session = open_session(&error);
    current->has_succeeded = session && execute(session, scenario->write, &error);
    inject_arm(NULL);
    if (!current->has_succeeded)
        check_error(error);
    sparkc_error_free(error);
    if (session)
        *ret_sum = check_table(session, scenario);
    inject_arm(&current->plan);
    sparkc_close(session);
    inject_arm(NULL);
}

static void check_leaks(unsigned n_descriptors) {
    for (unsigned n; (n = count_entries("/proc/self/task")) != 1 && n != 1 + UV_POOL_THREADS;)
        usleep(1000); /* a joined thread is listed a little longer; one that leaks is reported as a hang */
    if (count_entries("/proc/self/fd") != n_descriptors)
        fail("a descriptor leaks");
    current->stack.frames[0] = inject_find_leak();
    current->stack.depth = current->stack.frames[0] != NULL;
    if (current->stack.depth)
        fail("memory leaks");
}

static void run_checked(const struct scenario *scenario) {
    const unsigned n_descriptors = count_entries("/proc/self/fd");
    int64_t sum = scenario->before;
    inject_track_blocks();
    write_under_fault(scenario, &sum);
    check_leaks(n_descriptors);
    if (hash_warehouse() == initial_hash && sum == scenario->before)
        return;
    sparkc_session *session = must_open_session();
    if (check_table(session, scenario) != sum && sum != UNKNOWN)
        fail("the next session sees another table than the writer's");
    if ((current->plan.is_persistent || current->may_have_committed) && scenario->before == TRIAL_NO_TABLE &&
        !execute(session, scenario->write, NULL))
        trial_remove(WAREHOUSE "/t"); /* nothing could clean up, and the error asks for this */
    must_execute(session, scenario->write);
    must_execute(session, "INSERT INTO t VALUES (0, 0, 0)"); /* that one may have found nothing to do */
    sparkc_close(session);
    nftw(WAREHOUSE, refuse_temporary, 16, FTW_PHYS);
}

static void on_signal(int number) {
    inject_arm(NULL);
    inject_capture(&current->stack);
    fail("%s", number == SIGALRM ? "it hangs" : "it crashes");
}

void trial_run(const struct scenario *scenario, struct trial *trial, unsigned deadline_s) {
    static const int signals[] = {SIGSEGV, SIGBUS, SIGABRT, SIGFPE, SIGILL, SIGALRM};
    int status = 0;
    current = trial;
    if (hash_warehouse() != initial_hash)
        restore();
    const pid_t child = checked_fork();
    if (child == 0) {
        for (size_t i = 0; i < sizeof signals / sizeof *signals; i++)
            sigaction(signals[i], &(struct sigaction){.sa_handler = on_signal, .sa_flags = SA_RESETHAND}, NULL);
        alarm(deadline_s);
        run_checked(scenario);
        _exit(0);
    }
    if (waitpid(child, &status, 0) != child || (status && !*trial->problem))
        (void)snprintf(trial->problem, sizeof trial->problem, "it ends with wait status %d", status);
}

/* Running everything once here also loads and initializes what the process keeps, which is then not taken for leaks. */
void trial_prepare(const struct scenario *scenario, struct trial *trial) {
    int64_t sum;
    current = trial;
    trial_remove(WAREHOUSE);
    mkdir(LOCAL, 0700);
    sparkc_session *session = must_open_session();
    for (const char *const *sql = scenario->setup; *sql; sql++)
        must_execute(session, *sql);
    if (read_table(session, scenario) != scenario->before)
        fail("the setup gives another table than expected");
    sparkc_close(session);
    copy_tree(WAREHOUSE, SAVED);
    for (int run = 0; run < 2; run++) {
        restore();
        trial->plan = (struct inject_plan){.kind = trial->plan.kind};
        write_under_fault(scenario, &sum);
        if (!trial->has_succeeded)
            fail("the statement fails without a fault");
    }
    inject_capture(&trial->stack);
}

/* Fails the k-th allocation and the k-th file system call of small write statements, for every k. See README.md. */
#include <getopt.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#include "base/attr.h"
#include "trial.h"

#define STRIDE 1000003u /* a prime above any number of calls: a sweep that is cut short is spread over all of them */
#define MODES 4u        /* memory or I/O, once or persistent */
#define NAME_BYTES 64
#define REPORTS_MAX 256
#define PROBLEMS_MAX 40 /* end a sweep: each hang takes a whole deadline */

struct options {
    const char *only;
    unsigned k, deadline_s;
    unsigned last;  /* only so many calls at the end fail, which are those around the commit; 0: all */
    unsigned seed;  /* where a sample begins */
    double seconds; /* for all sweeps; 0: no limit */
    bool requires_arenas;
    unsigned n_sweeps; /* that `only` picks */
};

static double now_s(void) {
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

static void print_stack(const char *title, const struct inject_stack *stack) {
    char command[1024];
    int n = snprintf(command, sizeof command, "addr2line -fps -e /proc/%d/exe", getpid());
    for (int i = 0; i < stack->depth; i++)
        n += snprintf(command + n, sizeof command - (size_t)n, " %p", (void *)((char *)stack->frames[i] - 1));
    (void)snprintf(command + n, sizeof command - (size_t)n,
                   " | grep -vE '^[?]|inject[.]c|trial[.]c' | sed 's/^/    /'");
    if (!stack->depth)
        return;
    printf("  %s\n", title);
    (void)fflush(stdout);
    if (system(command)) /* NOLINT(cert-env33-c) */
        printf("    addr2line failed\n");
}

/* Once for each place in the code. */
static void report(const char *name, const struct trial *trial) {
    static uintptr_t reported[REPORTS_MAX];
    static unsigned n_reported;
    const struct inject_stack *stack = trial->stack.depth ? &trial->stack : &trial->plan.stack;
    uintptr_t key = (uintptr_t)trial->problem[3];
    for (int i = 0; i < SC_MIN(stack->depth, 7); i++)
        key = key * 31 + (uintptr_t)stack->frames[i];
    for (unsigned i = 0; i < n_reported; i++)
        if (reported[i] == key)
            return;
    if (n_reported == REPORTS_MAX)
        return;
    reported[n_reported++] = key;
    printf("--only %s -k %u: %s\n", name, trial->plan.fail_at, trial->problem);
    print_stack("the call that failed:", &trial->plan.stack);
    print_stack("the problem:", &trial->stack);
}

static bool is_picked(const struct scenario *scenario, unsigned mode, const struct options *options,
                      char name[NAME_BYTES]) {
    (void)snprintf(name, NAME_BYTES, "%s/%s/%s", scenario->name, mode / 2 ? "memory" : "io",
                   mode % 2 ? "persistent" : "once");
    return strstr(name, options->only) != NULL;
}

static bool sweep(const struct scenario *scenario, unsigned mode, const struct options *options, struct trial *trial) {
    const enum inject_kind kind = mode / 2 ? INJECT_MEMORY : INJECT_IO;
    const bool is_persistent = mode % 2;
    char name[NAME_BYTES];
    if (!is_picked(scenario, mode, options, name))
        return true;
    const double end = now_s() + options->seconds / (double)options->n_sweeps;
    *trial = (struct trial){.plan.kind = kind};
    trial_prepare(scenario, trial);
    const unsigned n_calls = options->last ? SC_MIN(options->last, trial->plan.calls) : trial->plan.calls;
    const unsigned n_before = trial->plan.calls - n_calls;
    if (!n_calls || (options->requires_arenas && !trial->plan.arena_calls)) {
        printf("not ok %s: its calls are not intercepted\n", name);
        return false;
    }
    unsigned n_run = 0;
    unsigned n_survived = 0;
    unsigned n_problems = 0;
    do {
        const unsigned k =
            options->k ? options->k : n_before + (unsigned)(((uint64_t)++n_run * STRIDE + options->seed) % n_calls) + 1;
        *trial = (struct trial){.plan = {.kind = kind, .fail_at = k, .is_persistent = is_persistent}};
        trial_run(scenario, trial, options->deadline_s);
        n_survived += trial->has_succeeded;
        n_problems += *trial->problem != 0;
        if (*trial->problem)
            report(name, trial);
    } while (!options->k && n_run < n_calls && n_problems < PROBLEMS_MAX && (!options->seconds || now_s() < end));
    printf("%s %s: %u of %u calls failed in turn, %u writes succeeded nevertheless, %u problems\n",
           n_problems ? "not ok" : "ok", name, SC_MAX(n_run, 1u), n_calls, n_survived, n_problems);
    return !n_problems;
}

static bool parse(int argc, char **argv, struct options *ret) {
    static const struct option known[] = {{"only", required_argument, NULL, 'o'},
                                          {"seconds", required_argument, NULL, 's'},
                                          {"deadline", required_argument, NULL, 'd'},
                                          {"last", required_argument, NULL, 'l'},
                                          {"seed", required_argument, NULL, 'r'},
                                          {"arenas", no_argument, NULL, 'a'},
                                          {0}};
    *ret = (struct options){.only = "", .deadline_s = 300};
    for (int option; (option = getopt_long(argc, argv, "k:", known, NULL)) != -1;) {
        if (option == 'o')
            ret->only = optarg;
        else if (option == 's')
            ret->seconds = strtod(optarg, NULL);
        else if (option == 'd')
            ret->deadline_s = (unsigned)strtoul(optarg, NULL, 10);
        else if (option == 'k')
            ret->k = (unsigned)strtoul(optarg, NULL, 10);
        else if (option == 'l')
            ret->last = (unsigned)strtoul(optarg, NULL, 10);
        else if (option == 'r')
            ret->seed = (unsigned)strtoul(optarg, NULL, 10);
        else if (option == 'a')
            ret->requires_arenas = true;
        else
            return false;
    }
    return optind == argc;
}

int main(int argc, char **argv) {
    struct options options;
    char in_memory[] = "/dev/shm/sparkc-sweep-XXXXXX"; /* where fsync costs nothing */
    char on_disk[] = "/tmp/sparkc-sweep-XXXXXX";
    if (!parse(argc, argv, &options)) {
        (void)fprintf(stderr, "usage: sweep [--only NAME] [-k CALL] [--seconds N] [--last CALLS] [--seed N] "
                              "[--deadline SECONDS] [--arenas]\n");
        return 2;
    }
    struct trial *trial = mmap(NULL, sizeof *trial, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    const char *directory = mkdtemp(in_memory) ? in_memory : mkdtemp(on_disk);
    if (trial == MAP_FAILED || !directory || chdir(directory)) {
        perror("sweep");
        return 2;
    }
    (void)setvbuf(stdout, NULL, _IOLBF, 0);
    bool ok = true;
    for (size_t i = 0; i < n_scenarios * MODES; i++)
        options.n_sweeps += is_picked(&scenarios[i / MODES], i % MODES, &options, (char[NAME_BYTES]){0});
    for (size_t i = 0; i < n_scenarios; i++)
        for (unsigned mode = 0; mode < MODES; mode++)
            ok &= sweep(&scenarios[i], mode, &options, trial);
    trial_remove(directory);
    return !ok;
}

/* The one way to start a process. By default a child inherits no descriptors but the standard ones, no signal mask and
 * no ignored signal. Any thread.
 *
 * The description is borrowed for the call, and its descriptors stay the caller's, who also reaps the child. Functions
 * return 0 or an errno, which the caller puts into an error that says what the process was for. */
#ifndef SC_DAEMON_CHILD_H
#define SC_DAEMON_CHILD_H

#include <stdbool.h>
#include <sys/types.h>

#define SC_CHILD_DESCRIPTORS_MAX 8

/* In a map, in place of a descriptor. -1 is none of them, so that a failed open() gives EBADF. */
enum { SC_CHILD_NULL = -2 /* /dev/null */, SC_CHILD_CLOSED = -3, SC_CHILD_INHERITED = -4 };

/* The child's descriptor i is this process's from[i], however the numbers overlap. */
struct sc_child_descriptors {
    int n;
    int from[SC_CHILD_DESCRIPTORS_MAX];
};
#define SC_CHILD_MAP(...) \
    ((struct sc_child_descriptors){(int)(sizeof((int[]){__VA_ARGS__}) / sizeof(int)), {__VA_ARGS__}})

enum sc_child_group { SC_CHILD_SAME_GROUP, SC_CHILD_NEW_GROUP, SC_CHILD_NEW_SESSION };

enum sc_child_signals {
    SC_CHILD_RESET_SIGNALS,
    SC_CHILD_KEEP_IGNORED, /* none is blocked, and ignored ones other than SIGPIPE stay so */
    SC_CHILD_KEEP_SIGNALS, /* the calling thread's mask, and all that are ignored */
};

struct sc_child {
    const char *const *arguments;   /* the first is looked up in PATH */
    const char *const *environment; /* NULL: this process's */
    struct sc_child_descriptors descriptors;
    bool keeps_other_descriptors; /* those beyond the map, unless exec closes them */
    enum sc_child_group group;
    enum sc_child_signals signals;
    int parent_death_signal; /* the child gets it when the calling thread ends; 0: none */
};

/* Copies no page tables, unless there is a parent-death signal. That takes a fork, so it is for small processes, and
 * a child that cannot be set up or run then says so on its standard error and exits with status 127. */
int sc_child_spawn(const struct sc_child *process, pid_t *ret);
/* A fork that calls `run` in place of a program, and exits with its result, or with 127 as above. It takes neither
 * arguments nor an environment. In a process with threads, `run` must be async-signal-safe. */
int sc_child_fork(const struct sc_child *process, int (*run)(void *arg), void *arg, pid_t *ret);
void sc_child_kill(pid_t pid); /* and reaps it */

#endif

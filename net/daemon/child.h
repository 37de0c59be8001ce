/* Child processes that inherit no descriptors but the standard ones, and no signal mask. Any thread. */
#ifndef SC_DAEMON_CHILD_H
#define SC_DAEMON_CHILD_H

#include <stdbool.h>
#include <sys/types.h>

struct sc_child {
    const char *const *arguments;   /* the first is looked up in PATH */
    const char *const *environment; /* NULL: this process's */
    int input, output;              /* -1: /dev/null */
    bool is_detached;               /* it gets a session of its own, and no standard error */
};

int sc_child_spawn(const struct sc_child *process, pid_t *ret); /* 0 or an errno */
void sc_child_kill(pid_t pid);                                  /* and reaps it */

#endif

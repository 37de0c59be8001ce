/* Runs a command to its end, and keeps what it prints. Any thread; it blocks. */
#ifndef SC_DAEMON_OUTPUT_H
#define SC_DAEMON_OUTPUT_H

#include "base/buf.h"
#include "base/cancel.h"
#include "net/loop/loop.h"

struct sc_command {
    const char *const *arguments;   /* as in child.h */
    const char *const *environment; /* NULL: this process's */
    bool keeps_errors;              /* its standard error joins the output; else it is ours */
    sc_ms timeout_ms;
    const struct sc_cancel *cancel; /* may be NULL */
};

struct sc_command_end {
    bool has_started;
    int failure; /* 0 or an errno: why it has not started, or why it was killed (ETIMEDOUT, ECANCELED, EFBIG) */
    int status;  /* of waitpid, without a failure */
};

/* Appends to `output`, whose limit counts. */
struct sc_command_end sc_command_run(const struct sc_command *command, struct sc_buf *output);

#endif

/* A program that runs beside a task and talks with it through pipes. One thread.
 *
 * It is started by fork and exec, never by a shell, with three descriptors, the usual signals and a process group of its own, which is ended
 * as a whole. The kernel kills it when the thread that started it ends, however that comes about. Our ends of the pipes never block. */
#ifndef SC_EXECUTOR_PROCESS_H
#define SC_EXECUTOR_PROCESS_H

#include <sys/types.h>

#include "base/error.h"
#include "base/str.h"

struct sc_process {
    pid_t pid;         /* 0: none, or buried */
    bool open;         /* there are pipes */
    int in, out, err;  /* our ends; -1: closed */
    char said[1024];   /* the end of what it wrote to its standard error */
    size_t n_said;
};

/* words[0] is looked for in PATH unless it has a slash. After an error there is nothing to end. */
struct sc_error *sc_process_start(struct sc_process *p, const struct sc_str *words, uint32_t n);
/* The same in a working directory, which is also added to the end of PATH. NULL: in ours. */
struct sc_error *sc_process_start_in(struct sc_process *p, const char *directory, const struct sc_str *words,
                                     uint32_t n);

/* Waits until something can be read or, with `writes`, written, or `wait_ms` have passed. Reads its standard error. */
struct sc_error *sc_process_wait(struct sc_process *p, bool writes, int wait_ms);

/* As many bytes as go at once, maybe none. When it reads no more, `in` is closed and they count as written. */
struct sc_error *sc_process_write(struct sc_process *p, const void *bytes, size_t n, size_t *ret);
/* `out` is closed at its end. */
struct sc_error *sc_process_read(struct sc_process *p, void *to, size_t room, size_t *ret);
void sc_process_close_in(struct sc_process *p);

/* Has it ended? If so it is buried, with all that it left running, and *ret_status is as waitpid() gives it. */
struct sc_error *sc_process_ended(struct sc_process *p, bool *ret, int *ret_status);

/* Kills it and what it started, waits for its end, closes the pipes. Zeroed or ended is fine. */
void sc_process_end(struct sc_process *p);

#endif

/* The counters of a process, from /proc and its CPU clock. */
#ifndef SC_ACCOUNT_PROCESS_H
#define SC_ACCOUNT_PROCESS_H

#include <stdbool.h>
#include <stdint.h>

#include "counters.h"

/* CPU time, disk bytes and major faults include its threads and the children that it has reaped; disk bytes are 0 for
 * another user's process. Run-queue time is the main thread's, and so is disk wait, which needs the kernel's delay
 * accounting. `ret_resident_bytes` may be NULL. False: the process is gone. */
bool sc_process_counters(int pid, struct sc_usage_counters *ret, uint64_t *ret_resident_bytes);

/* The state of its main thread as in proc(5), such as 'R'; 0: it is gone. */
char sc_process_state(int pid);

/* The run-queue time of all of its threads that are still alive. */
uint64_t sc_process_run_queue_ns(int pid);

#endif

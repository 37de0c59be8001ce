/* Cumulative counters of a thread or process, and their layout in shared memory. Also compiled for eBPF. */
#ifndef SC_ACCOUNT_COUNTERS_H
#define SC_ACCOUNT_COUNTERS_H

#include <linux/types.h>

/* Why a thread blocks. */
enum sc_wait_cause { SC_WAIT_OTHER, SC_WAIT_DISK, SC_WAIT_NETWORK, SC_WAIT_PYTHON, SC_WAIT_CAUSES };

enum sc_usage_counter {
    SC_U_OTHER_WAIT_NS = SC_WAIT_OTHER,
    SC_U_DISK_WAIT_NS = SC_WAIT_DISK,
    SC_U_NETWORK_WAIT_NS = SC_WAIT_NETWORK,
    SC_U_PYTHON_WAIT_NS = SC_WAIT_PYTHON,
    SC_U_CPU_NS,
    SC_U_RUN_QUEUE_NS,
    SC_U_READ_BYTES,
    SC_U_WRITTEN_BYTES, /* counted when a page becomes dirty */
    SC_U_MAJOR_FAULTS,
    SC_U_DISK_REQUESTS,
    SC_U_DISK_REQUEST_NS,
    SC_U_SENT_BYTES,
    SC_U_RECEIVED_BYTES,
    SC_U_RETRANSMITS,
    SC_U_COUNT
};

struct sc_usage_counters {
    __u64 v[SC_U_COUNT];
};

/* Each executor has a table of its own, an open-addressing hash table by thread ID that the eBPF programs fill. A row
 * is one of its threads, or one of its child processes; that of a Python worker includes all that the worker starts. */
#define SC_THREAD_ROWS 1024u
#define SC_THREAD_PROBES 8u

#define SC_SAMPLE_PERIOD_NS 10000000
#define SC_STACK_FRAMES 46u /* so that a row has 512 bytes */

struct sc_stack_sample { /* a thread's latest (sampling.h) */
    __u32 is_wanted;     /* written by the executor */
    __u32 sequence;      /* grows by two with each sample, and is odd while one is written */
    __u32 depth, unused;
    __u64 frames[SC_STACK_FRAMES]; /* from the innermost */
};

struct sc_thread_row {
    __u64 tid;   /* in the thread's own PID namespace; 0: the row is free */
    __u64 cause; /* written by the thread: what a block would be for */
    struct sc_usage_counters counters;
    struct sc_stack_sample stack;
};

/* A page that an executor shares with its worker. */
#define SC_EXECUTOR_PAGE_MAGIC 0x32555053u /* "SPU2" */

#define SC_STACKS_BIT 31u /* of from_ebpf: the programs sample stacks */

struct sc_executor_page {
    __u32 magic;
    __u32 from_ebpf;                 /* a bit for each counter that the table has; 0: there is no table */
    struct sc_usage_counters totals; /* what the executor has measured itself, for want of a program */
};

#endif

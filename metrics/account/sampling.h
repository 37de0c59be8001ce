/* Samples of the stacks of whatever works for one task, taken only between sc_sampling_start and sc_sampling_stop.
 *
 * A thread is sampled every SC_SAMPLE_PERIOD_NS of its CPU time: by an eBPF program if it has a row in that table, else
 * by a timer's SIGPROF. Either overwrites the thread's one sc_stack_sample, which sc_sampling_poll reads. A Python
 * worker is asked for its stack at each poll. Any thread. */
#ifndef SC_ACCOUNT_SAMPLING_H
#define SC_ACCOUNT_SAMPLING_H

#include <pthread.h>
#include <sys/queue.h>
#include <time.h>

#include "base/buf.h"
#include "counters.h"

/* It must stay in place from its addition to its removal. */
struct sc_sampled {
    /* Set by the owner. */
    int id;                       /* of the thread or the worker's process; a worker's may be 0 at first */
    int python;                   /* the socket of a worker's sampler; -1: this is a thread */
    pthread_t thread;             /* these three: of a thread */
    const void *stack_end;        /* above all frames of its work */
    struct sc_stack_sample *ebpf; /* NULL: it has no row */

    LIST_ENTRY(sc_sampled) link;
    struct sc_stack_sample own;
    uint32_t seen; /* the sequence number of the last sample that was read */
    bool has_timer;
    timer_t timer;
};

struct sc_sampling { /* zeroed at first */
    pthread_mutex_t lock;
    LIST_HEAD(, sc_sampled) sources;
    bool is_on;
    struct sc_buf taken;
};

enum sc_sample_kind { SC_SAMPLE_EBPF, SC_SAMPLE_TIMER, SC_SAMPLE_PYTHON };

struct sc_sample_header {          /* followed by addresses from the innermost, or by Python's frames as folded text */
    uint32_t kind, periods, bytes; /* a period of Python is one poll */
};

/* A thread adds and removes itself. */
void sc_sampling_add(struct sc_sampling *s, struct sc_sampled *source);
void sc_sampling_remove(struct sc_sampling *s, struct sc_sampled *source);
void sc_sampling_identify(struct sc_sampling *s, struct sc_sampled *source, int id);

void sc_sampling_start(struct sc_sampling *s);
/* Appends the samples since the last call to `ret`. What exceeds a fixed size between two calls is dropped. */
void sc_sampling_poll(struct sc_sampling *s, bool asks_python, struct sc_buf *ret);
void sc_sampling_stop(struct sc_sampling *s); /* drops what has not been polled */

#endif

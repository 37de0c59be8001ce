/* The threads that run handlers: started on demand up to a limit, reused most recent first, ended after a minute of
 * idleness. There is no queue, because a waiting call might be the one that would end those that run. Any thread. */
#ifndef SC_LOOP_THREAD_POOL_H
#define SC_LOOP_THREAD_POOL_H

#include <pthread.h>

#include "base/clock.h"
#include "base/error.h"

struct sc_thread_pool;

/* `name` is a constant of at most 15 bytes. */
struct sc_error *sc_thread_pool_new(const char *name, uint32_t threads_max, struct sc_thread_pool **ret);
/* False: all threads are busy, or the system has no further one; fn will not run. */
bool sc_thread_pool_run(struct sc_thread_pool *p, void (*fn)(void *arg), void *arg);
/* Waits for the functions that run. NULL is fine. */
void sc_thread_pool_free(struct sc_thread_pool *p);

#endif

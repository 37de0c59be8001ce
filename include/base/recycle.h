/* malloc for large buffers that come and go by the hundred, such as the pages of a wide table. glibc returns those to
 * the kernel at once, and clearing fresh ones then takes longer than filling them. So freed ones wait here for a short
 * time, up to a limit that is 0 until it is set. Any thread. */
#ifndef SC_BASE_RECYCLE_H
#define SC_BASE_RECYCLE_H

#include "base/attr.h"

/* Not zeroed. NULL if out of memory. */
void *sc_recycle_alloc(size_t bytes);
void *sc_recycle_alloc_aligned(size_t bytes); /* to 64 */
/* `bytes` as it was allocated. NULL is fine. */
void sc_recycle_free(void *p, size_t bytes);

void sc_recycle_set_limit(size_t bytes); /* frees all that wait */
/* Frees the buffers that have waited since before the last call. */
void sc_recycle_expire(void);

#endif

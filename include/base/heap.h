/* Gives the free memory of malloc back to the kernel, for processes that live long and whose threads come and go.
 * glibc keeps a heap for each of many threads, and malloc_trim leaves the free end of each. */
#ifndef SC_BASE_HEAP_H
#define SC_BASE_HEAP_H

#include "base/attr.h"

/* Makes threads share a number of heaps that suits `cores`. Call it once, before the process has other threads. */
void sc_heap_share(uint32_t cores);
/* One thread at a time. The ends of the heaps are released only after sc_heap_share. */
void sc_heap_trim(void);

#endif

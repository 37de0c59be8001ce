/* The blocks of an aggregate's large states (struct sc_agg_store), as pages that the memory manager may evict.
 * Thread-safe, but for sc_page_store_init and sc_page_store_free. */
#ifndef SC_EXECUTOR_AGGREGATE_STORE_H
#define SC_EXECUTOR_AGGREGATE_STORE_H

#include <pthread.h>

#include "roles/common/functions/aggregate/aggregate.h"
#include "roles/executor/memory/memory.h"

struct sc_page_store {
    struct sc_agg_store base;
    struct sc_account *mem;
    pthread_mutex_t lock;   /* of the array */
    struct sc_page **pages; /* by ID; NULL: dropped */
    uint32_t n, cap;
};

void sc_page_store_init(struct sc_page_store *s, struct sc_account *mem); /* `mem` is borrowed */
void sc_page_store_drop(struct sc_page_store *s, uint32_t id);            /* nobody has it pinned */
void sc_page_store_free(struct sc_page_store *s);                         /* drops all; the store stays usable */

#endif

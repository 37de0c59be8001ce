/* Records by key, in two queues: the active ones and the finished ones, each oldest first. Intrusive: a record begins
 * with its entry. Every operation takes constant amortized time. A zeroed collection is empty. */
#ifndef SC_METRICS_STATUS_COLLECTION_H
#define SC_METRICS_STATUS_COLLECTION_H

#include "base/attr.h"

struct sc_link_node {
    struct sc_link_node *previous, *next;
};

struct sc_link_list {
    struct sc_link_node *first, *last;
    size_t n;
};

void sc_link_list_append(struct sc_link_list *list, struct sc_link_node *node);
void sc_link_list_remove(struct sc_link_list *list, struct sc_link_node *node);

struct sc_status_entry {
    struct sc_link_node node; /* first */
    struct sc_status_entry *next_in_bucket;
    uint64_t key;
    uint32_t bytes; /* what it holds of variable size */
    bool is_finished;
};

struct sc_collection {
    struct sc_link_list active, finished;
    struct sc_status_entry **buckets;
    size_t n_buckets, bytes;
    size_t max_active, max_finished, max_bytes;
    uint64_t n_added; /* ever */
};

static inline size_t sc_collection_size(const struct sc_collection *c) {
    return c->active.n + c->finished.n;
}

void *sc_collection_find(const struct sc_collection *c, uint64_t key); /* NULL: there is none */
/* A zeroed, active record of `size` bytes under a key that is not in use. NULL: out of memory. */
void *sc_collection_add(struct sc_collection *c, uint64_t key, size_t size);
void sc_collection_set_finished(struct sc_collection *c, struct sc_status_entry *entry, bool is_finished);
void sc_collection_charge(struct sc_collection *c, struct sc_status_entry *entry, ptrdiff_t bytes);
void sc_collection_delete(struct sc_collection *c,
                          struct sc_status_entry *entry); /* frees it, but not what it points to */

/* The record to delete next for the limits to hold, or NULL if they do. */
void *sc_collection_excess(const struct sc_collection *c);

/* Iteration: the active records, then the finished ones, each newest first. */
void *sc_collection_first(const struct sc_collection *c);
void *sc_collection_next(const struct sc_collection *c, const void *record);

#endif

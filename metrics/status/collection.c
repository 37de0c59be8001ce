#include "collection.h"

#include <stdlib.h>

#include "base/map.h"

enum { MIN_BUCKETS = 16 };

void sc_link_list_append(struct sc_link_list *list, struct sc_link_node *node) {
    *node = (struct sc_link_node){.previous = list->last};
    *(list->last ? &list->last->next : &list->first) = node;
    list->last = node;
    list->n++;
}

void sc_link_list_remove(struct sc_link_list *list, struct sc_link_node *node) {
    *(node->previous ? &node->previous->next : &list->first) = node->next;
    *(node->next ? &node->next->previous : &list->last) = node->previous;
    list->n--;
}

/* Seeded with an address, so that the ids of a log cannot be chosen to collide. */
static struct sc_status_entry **bucket_of(const struct sc_collection *c, uint64_t key) {
    return &c->buckets[sc_mix64(key ^ (uintptr_t)c) & (c->n_buckets - 1)];
}

static void link_into_bucket(struct sc_collection *c, struct sc_status_entry *entry) {
    struct sc_status_entry **bucket = bucket_of(c, entry->key);
    entry->next_in_bucket = *bucket;
    *bucket = entry;
}

static bool grow(struct sc_collection *c) {
    size_t n_buckets = SC_MAX(c->n_buckets * 2, (size_t)MIN_BUCKETS);
    struct sc_status_entry **buckets = calloc(n_buckets, sizeof *buckets);
    if (!buckets)
        return false;
    free(c->buckets);
    c->buckets = buckets;
    c->n_buckets = n_buckets;
    for (struct sc_status_entry *entry = sc_collection_first(c); entry; entry = sc_collection_next(c, entry))
        link_into_bucket(c, entry);
    return true;
}

static struct sc_link_list *queue_of(struct sc_collection *c, const struct sc_status_entry *entry) {
    return entry->is_finished ? &c->finished : &c->active;
}

void *sc_collection_find(const struct sc_collection *c, uint64_t key) {
    struct sc_status_entry *entry = c->n_buckets ? *bucket_of(c, key) : NULL;
    while (entry && entry->key != key)
        entry = entry->next_in_bucket;
    return entry;
}

void *sc_collection_add(struct sc_collection *c, uint64_t key, size_t size) {
    if (sc_collection_size(c) >= c->n_buckets && !grow(c))
        return NULL;
    struct sc_status_entry *entry = calloc(1, size);
    if (!entry)
        return NULL;
    entry->key = key;
    link_into_bucket(c, entry);
    sc_link_list_append(&c->active, &entry->node);
    c->n_added++;
    return entry;
}

void sc_collection_set_finished(struct sc_collection *c, struct sc_status_entry *entry, bool is_finished) {
    if (entry->is_finished == is_finished)
        return;
    sc_link_list_remove(queue_of(c, entry), &entry->node);
    entry->is_finished = is_finished;
    sc_link_list_append(queue_of(c, entry), &entry->node);
}

void sc_collection_charge(struct sc_collection *c, struct sc_status_entry *entry, ptrdiff_t bytes) {
    entry->bytes += (uint32_t)bytes;
    c->bytes += (size_t)bytes;
}

void sc_collection_delete(struct sc_collection *c, struct sc_status_entry *entry) {
    struct sc_status_entry **link = bucket_of(c, entry->key);
    while (*link != entry)
        link = &(*link)->next_in_bucket;
    *link = entry->next_in_bucket;
    sc_link_list_remove(queue_of(c, entry), &entry->node);
    c->bytes -= entry->bytes;
    free(entry);
}

void *sc_collection_excess(const struct sc_collection *c) {
    bool is_too_large = c->bytes > c->max_bytes;
    if (c->finished.n > c->max_finished || (is_too_large && c->finished.n))
        return c->finished.first;
    return c->active.n > c->max_active || is_too_large ? c->active.first : NULL;
}

void *sc_collection_first(const struct sc_collection *c) {
    return c->active.last ? c->active.last : c->finished.last;
}

void *sc_collection_next(const struct sc_collection *c, const void *record) {
    const struct sc_status_entry *entry = record;
    return entry->node.previous || entry->is_finished ? entry->node.previous : c->finished.last;
}

/* The applications that were replayed into status stores; the least recently used make way. All on the loop's thread;
 * logs are read on its block threads, two at a time. */
#ifndef SC_HISTORY_CACHE_H
#define SC_HISTORY_CACHE_H

#include "catalog.h"
#include "metrics/eventlog/replay.h"
#include "net/loop/loop.h"

struct sc_history_view { /* of one attempt */
    struct sc_status *status;
    struct sc_replay_report report;
    struct sc_error *error; /* instead of `status` */
};

struct sc_history_cache { /* zeroed but for the first block */
    struct sc_loop *loop;
    const struct sc_storage *storage;
    const struct sc_cancel *cancel;
    struct sc_status_limits limits;
    uint32_t capacity; /* at least 1 */
    sc_ms retry_ms;    /* how long a view lasts that the storage failed to complete */
    void (*on_loaded)(void *arg);
    void *arg;

    struct sc_history_entry *entries; /* most recently used first */
    struct sc_history_load *loads[2];
    uint32_t n_entries;
    uint64_t n_replays;
};

/* The attempt's view, valid until the loop next runs; NULL if there is none yet. Unless the view is current or was made
 * after `asked_at`, *ret_is_current is false and a new one is begun when possible: ask again after `on_loaded`. */
const struct sc_history_view *sc_history_cache_get(struct sc_history_cache *cache, const struct sc_history_app *app,
                                                   sc_ms asked_at, bool *ret_is_current);
/* After the loop was freed. */
void sc_history_cache_free(struct sc_history_cache *cache);

#endif

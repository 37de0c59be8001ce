/* One partition of state in memory. Private to state/; one thread at a time.
 *
 * Keys and values lie in pages, which may spill. The indexes do not: they take 24 bytes a key, 16 more if it expires
 * and 4 more if it has changed, in arrays that double. After an error a table can only be freed. Entries that are
 * returned stay valid until the table's next call. */
#ifndef SC_EXECUTOR_STATE_TABLE_H
#define SC_EXECUTOR_STATE_TABLE_H

#include "roles/executor/memory/memory.h"
#include "store.h"

#define SC_STATE_ENTRY_MAX ((size_t)512 << 20) /* bytes of a key and its value */

struct sc_state_table;

struct sc_state_summary {
    uint64_t rows;
    uint64_t digest; /* of the contents, however they came about; defined in file.h */
};

/* `pool` is borrowed. Pages stay pinned after use as long as that leaves `reserve_bytes` available to others. */
struct sc_error *sc_state_table_new(struct sc_pool *pool, size_t reserve_bytes, struct sc_state_table **ret);
void sc_state_table_free(struct sc_state_table *t);  /* NULL is fine */
void sc_state_table_clear(struct sc_state_table *t); /* also after an error */
void sc_state_table_unpin(struct sc_state_table *t); /* lets all its pages spill */

struct sc_state_summary sc_state_table_summary(const struct sc_state_table *t);
uint64_t sc_state_table_live_bytes(const struct sc_state_table *t);
uint64_t sc_state_table_memory_bytes(const struct sc_state_table *t); /* spilled pages included */

/* As in store.h. */
struct sc_error *sc_state_table_get(struct sc_state_table *t, struct sc_str key, struct sc_state_entry *ret);
struct sc_error *sc_state_table_put(struct sc_state_table *t, const struct sc_state_entry *entry);
struct sc_error *sc_state_table_remove(struct sc_state_table *t, struct sc_str key, bool *ret_found);
struct sc_error *sc_state_table_next(struct sc_state_table *t, uint64_t *position, struct sc_state_entry *ret);
int64_t sc_state_table_first_expiry(const struct sc_state_table *t); /* or SC_STATE_NEVER */
struct sc_error *sc_state_table_take_expired(struct sc_state_table *t, int64_t time, struct sc_state_entry *ret);

/* While it is tracking, the table remembers which keys change. */
void sc_state_table_track(struct sc_state_table *t, bool on);
bool sc_state_table_has_changes(const struct sc_state_table *t);
/* Reports each changed key once and forgets the changes. `fn` must not use the table. */
struct sc_error *sc_state_table_drain(struct sc_state_table *t,
                                      struct sc_error *(*fn)(void *arg, const struct sc_state_entry *e, bool removed),
                                      void *arg);

#endif

/* Fetching the next splits of a scan of remote files while its threads work on the present ones.
 *
 * Adjacent splits of one file form a batch, whose footer and ranges an I/O thread looks up. The batches after the one
 * that a thread enters are announced to the storage, which loads them as its memory allows. Any thread. */
#ifndef SC_OPERATORS_LOOKAHEAD_H
#define SC_OPERATORS_LOOKAHEAD_H

#include "roles/common/formats/format.h"

struct sc_lookahead;

/* *ret is NULL if all splits are local. It copies `env` and its list of row filters, and borrows all else. */
struct sc_error *sc_lookahead_new(const struct sc_format *format, const struct sc_scan *scan,
                                  const struct sc_split *splits, uint32_t n_splits, const struct sc_reader_env *env,
                                  struct sc_lookahead **ret);
/* Cancels what is still being fetched. NULL is fine. */
void sc_lookahead_free(struct sc_lookahead *l);
/* Begins to fetch the first splits before any is entered. */
void sc_lookahead_start(struct sc_lookahead *l);
/* Around the reading of a split; each is entered at most once. */
void sc_lookahead_enter(struct sc_lookahead *l, uint32_t split);
void sc_lookahead_leave(struct sc_lookahead *l, uint32_t split);

/* Of a split that has been entered, until it is left: its payload, which may now include its deletion vectors. */
struct sc_str sc_lookahead_payload(const struct sc_lookahead *l, uint32_t split);

#endif

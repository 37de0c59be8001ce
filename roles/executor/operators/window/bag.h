/* The values of a frame, for functions whose results would take time by its size: count(DISTINCT x) has a hash table of
 * counts, and percentiles a sorted list in blocks. Rows enter and leave one by one. Private to window/. */
#ifndef SC_EXECUTOR_WINDOW_BAG_H
#define SC_EXECUTOR_WINDOW_BAG_H

#include "roles/common/expr/expr.h"

struct sc_win_bag;

struct sc_win_bag *sc_win_bag_new(const struct sc_expr *call); /* NULL: out of memory */
void sc_win_bag_free(struct sc_win_bag *b);                    /* NULL is fine */
void sc_win_bag_clear(struct sc_win_bag *b);
/* Of n rows of the call's arguments, from `first` on. Only what has entered may leave. */
struct sc_error *sc_win_bag_change(struct sc_win_bag *b, const struct sc_vec *args, uint32_t first, uint32_t n,
                                   bool enters);
/* Writes a row of a flat vector whose bits say so far that none is null. */
void sc_win_bag_result(struct sc_win_bag *b, struct sc_vec *out, uint32_t row);

#endif

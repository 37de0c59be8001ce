/* Finding an expression among many. */
#ifndef SC_EXPR_INDEX_H
#define SC_EXPR_INDEX_H

#include "base/hash_index.h"
#include "expr.h"

/* Equal for expressions that sc_expr_eq finds equal. Looks at a bounded number of nodes; NULL is fine. */
uint32_t sc_expr_hash(const struct sc_expr *e);

/* The first of v[0 .. n) that equals e, or n. The index starts zeroed and catches up with the array at each search, so
 * the array may grow and move, but its elements must not change. Without memory for the index the search is linear. */
uint32_t sc_expr_find(struct sc_arena *a, struct sc_hash_index *index, const struct sc_expr *const *v, size_t n,
                      const struct sc_expr *e);

#endif

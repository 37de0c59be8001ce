/* Building an aggregate, key by key and then call by call. Each function returns the column of what it has added; equal
 * deterministic ones share theirs. */
#ifndef SC_OPTIMIZER_CALLS_H
#define SC_OPTIMIZER_CALLS_H

#include "roles/driver/compiler/optimizer/optimizer.h"

struct sc_calls { /* begins zeroed, but for `o` */
    struct sc_opt *o;
    struct sc_exprs exprs;
    SC_VEC(struct sc_attr) out;
    uint32_t n_groups;
    struct sc_hash_index index;
};

struct sc_error *sc_calls_group(struct sc_calls *c, const struct sc_expr *key, const struct sc_expr **ret);
struct sc_error *sc_calls_add(struct sc_calls *c, const struct sc_expr *call, const struct sc_expr **ret);
/* count(*); `filter` may be NULL. */
struct sc_error *sc_calls_count(struct sc_calls *c, const struct sc_expr *filter, const struct sc_expr **ret);
struct sc_error *sc_calls_finish(const struct sc_calls *c, const struct sc_logical *child,
                                 const struct sc_logical **ret);

struct sc_window_keys {
    const struct sc_expr *const *partition;
    uint32_t n_partition;
    const struct sc_sort_key *order;
    uint32_t n_order;
};
/* Puts a window above *plan with n calls over the rows up to the current one, and replaces each by its column. */
struct sc_error *sc_calls_running(struct sc_opt *o, const struct sc_window_keys *keys, const struct sc_expr **calls,
                                  uint32_t n, const struct sc_logical **plan);

#endif

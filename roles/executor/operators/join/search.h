/* Indexes by a join's condition, of the kinds that the plan names. Private to join/.
 *
 * An index only proposes pairs; keys and the whole condition decide. So a value that cannot be computed may match
 * anything: its error is the condition's to raise, if it comes to that. */
#ifndef SC_EXECUTOR_JOIN_SEARCH_H
#define SC_EXECUTOR_JOIN_SEARCH_H

#include "join.h"
#include "roles/common/plan/algorithms/joins.h"

struct sc_join_index { /* begins a single allocation on the join's account */
    size_t bytes;
    uint32_t search; /* which of the join's has built it */
};

struct sc_join_search { /* begins the compiled terms; read-only */
    enum sc_algorithm algorithm;
    size_t row_bytes;  /* that the index takes, at most */
    uint64_t min_rows; /* with fewer, a nested loop is faster */
    /* Of build rows that are pinned and in no chain. The caller frees *ret, also after an error. It may stay NULL
     * unless this is the join's last search. */
    struct sc_error *(*build)(const struct sc_join_search *s, struct sc_join *j, const struct sc_join_pages *pages,
                              struct sc_join_index **ret);
    /* A cursor is one thread's position in an index, for each row of a probe batch. *ret is closed also after an
     * error, unless it is NULL. */
    struct sc_error *(*open)(const struct sc_join_search *s, const struct sc_join *j, struct sc_arena *mem, void **ret);
    void (*close)(void *cursor);
    /* `in` has a selection of at least one row, and hash[i] is that of the keys of row in->sel[i]. */
    struct sc_error *(*seek)(void *cursor, const struct sc_join_index *index, const struct sc_batch *in,
                             const uint64_t *hash);
    /* The next build row for that probe row; NULL: no more. */
    unsigned char *(*next)(void *cursor, const struct sc_join_index *index, uint32_t row);
};

/* In x->arena. *ret stays NULL if the condition of the join p lacks the terms. */
typedef struct sc_error *sc_join_search_new(struct sc_exec *x, const struct sc_plan *p,
                                            const struct sc_join_search **ret);
sc_join_search_new sc_disjunct_search_new, sc_range_search_new, sc_substring_search_new;

#endif

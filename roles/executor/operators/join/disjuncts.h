/* Disjunctive joins: a directory for conditions such as a = b OR c = d. Private to join/.
 *
 * Each disjunct has a hash for the rows of either side: of the join's keys and of the values that its equalities
 * compare. A row has none if such a value is null, or if it fails a conjunct that reads only its side. A build row is
 * in one chain for each of its hashes. A probe row follows the chains of its own in turn, and passes over the rows
 * with which it shares the hash of an earlier disjunct, so no pair is proposed twice.
 *
 * The directory only proposes pairs; keys and the whole condition decide. A row whose values cannot be computed is
 * proposed with every row of the other side: its error is the condition's to raise, if it comes to that. */
#ifndef SC_EXECUTOR_JOIN_DISJUNCTS_H
#define SC_EXECUTOR_JOIN_DISJUNCTS_H

#include "join.h"

/* Sets j->disjuncts, or leaves it NULL when the condition requires no such disjunction. */
struct sc_error *sc_disjuncts_find(struct sc_exec *x, struct sc_join *j, const struct sc_expr *condition);
/* choices.c: replaces CASE WHEN p THEN a = b ELSE c = d END, a = coalesce(b, a) and their like by an OR that they
 * imply. */
struct sc_error *sc_disjuncts_of_choice(struct sc_arena *a, const struct sc_join *j, const struct sc_expr **e);
size_t sc_disjuncts_row_bytes(const struct sc_disjuncts *d); /* that the directory takes, at most */

/* Makes d->chains of these build rows, which are pinned and in no chain. Leaves it NULL where j->bounds tell the rows
 * apart better. */
struct sc_error *sc_disjunct_chains_build(struct sc_join *j, const struct sc_join_pages *pages, struct sc_join_dir *d);
void sc_disjunct_chains_free(struct sc_disjunct_chains *c, struct sc_account *mem); /* NULL is fine */

/* One thread's place in a directory, for each row of a probe batch. */
struct sc_disjunct_probe;
struct sc_error *sc_disjunct_probe_new(const struct sc_join *j, struct sc_arena *mem, struct sc_disjunct_probe **ret);
void sc_disjunct_probe_free(struct sc_disjunct_probe *p); /* NULL is fine */
/* As sc_join_dir_look, for the rows sel of `in`. */
uint32_t sc_disjunct_look(struct sc_disjunct_probe *p, const struct sc_disjunct_chains *c, const struct sc_batch *in,
                          const uint64_t *hash, const uint32_t *sel, uint32_t n, uint32_t *rows, unsigned char **heads);
/* The next build row for that probe row; NULL: no more. */
unsigned char *sc_disjunct_next(struct sc_disjunct_probe *p, const struct sc_disjunct_chains *c, uint32_t row);

#endif

/* Substring joins: a directory for joins without keys whose condition looks for a value of the build side in a text of
 * the probe side, as text LIKE '%' || word || '%', startswith(text, word) or instr(text, word) > 0. Private to join/.
 *
 * Each build row has a word that any matching text has: of a pattern, its longest piece without wildcards. One pass of
 * an automaton (value/string/words.h) over a text finds all such words. The directory only proposes pairs; the whole
 * condition decides. So a word may be cut short, and is empty where it cannot be computed. */
#ifndef SC_EXECUTOR_JOIN_SUBSTRINGS_H
#define SC_EXECUTOR_JOIN_SUBSTRINGS_H

#include "join.h"

#define SC_SUBSTRING_ROW_BYTES 1280u /* that the directory takes, at most, beyond a few megabytes */

/* Sets j->substring, or leaves it NULL when the condition requires no such search. */
struct sc_error *sc_substring_find(struct sc_exec *x, struct sc_join *j, const struct sc_expr *condition);

/* Makes d->words of these build rows, which are pinned and in no chain. */
struct sc_error *sc_substring_words_build(struct sc_join *j, const struct sc_join_pages *pages, struct sc_join_dir *d);
void sc_substring_words_free(struct sc_substring_words *w, struct sc_account *mem); /* NULL is fine */

/* One thread's place in a directory, for each row of a probe batch. */
struct sc_substring_probe;
struct sc_error *sc_substring_probe_new(const struct sc_join *j, struct sc_arena *mem, struct sc_substring_probe **ret);
void sc_substring_probe_free(struct sc_substring_probe *p); /* NULL is fine */
/* As sc_join_dir_look, for the selected rows of `in`. */
struct sc_error *sc_substring_look(struct sc_substring_probe *p, const struct sc_substring_words *w,
                                   const struct sc_batch *in, uint32_t *rows, unsigned char **heads, uint32_t *ret_n);
/* The next build row for that probe row; NULL: no more. */
unsigned char *sc_substring_next(struct sc_substring_probe *p, const struct sc_substring_words *w, uint32_t row);

#endif

/* Java's regular expressions (java.util.regex of JDK 17). One thread at a time. */
#ifndef SC_EXPR_REGEX_H
#define SC_EXPR_REGEX_H

#include "base/error.h"

struct sc_regex;

/* INVALID_PATTERN with the function's name when it is none. */
struct sc_error *sc_regex_open(struct sc_str pattern, const char *function, struct sc_regex **ret);
void sc_regex_close(struct sc_regex *r); /* NULL is fine */
/* For tests, which compare the two matchers. Call it before the first search. */
void sc_regex_avoid_pcre(struct sc_regex *r);
/* Begins the search of *s, which must outlive it. Invalid UTF-8 is replaced by a copy in `a` with U+FFFD, as Java
 * decodes it. Afterwards s->p is not NULL. */
struct sc_error *sc_regex_start(struct sc_regex *r, struct sc_arena *a, struct sc_str *s);
/* Finds the first match, or the one after the last. Its work is bounded: beyond that an error. */
struct sc_error *sc_regex_next(struct sc_regex *r, bool *ret);
/* Both of these: is it found anywhere in s? */
struct sc_error *sc_regex_find(struct sc_regex *r, struct sc_arena *a, struct sc_str *s, bool *ret);
/* Likewise, for a caller that does not ask where. */
struct sc_error *sc_regex_test(struct sc_regex *r, struct sc_arena *a, struct sc_str s, bool *ret);
struct sc_str sc_regex_match(const struct sc_regex *r); /* the last one found, a part of the subject */
uint32_t sc_regex_groups(const struct sc_regex *r); /* group 0, the whole, not counted */
/* Of the last match, a part of the subject; .p is NULL when the group took no part in it. k <= groups. */
struct sc_error *sc_regex_group(struct sc_regex *r, uint32_t k, struct sc_str *ret);
/* The number of a named group, or -1. */
int sc_regex_name(const struct sc_regex *r, struct sc_str name);

#endif

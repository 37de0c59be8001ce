/* LIKE patterns, compiled once: % any text, _ one character. Matching takes time proportional to text × pattern at worst. */
#ifndef SC_EXPR_LIKE_H
#define SC_EXPR_LIKE_H

#include "base/error.h"

struct sc_like;

/* escape: one character, before %, _ or itself. Refers to the pattern's bytes no longer than this call. */
struct sc_error *sc_like_compile(struct sc_arena *a, struct sc_str pattern, struct sc_str escape, const struct sc_like **ret);
bool sc_like_match(const struct sc_like *l, struct sc_str s);

#endif

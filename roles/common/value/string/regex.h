/* Regular expressions by PCRE2, loaded when first needed, in the dialect of Java (regex_java.c). One thread at a time. */
#ifndef SC_EXPR_REGEX_H
#define SC_EXPR_REGEX_H

#include "base/error.h"

struct sc_regex;

/* INVALID_PATTERN with the function's name when it is none. */
struct sc_error *sc_regex_open(struct sc_str pattern, const char *function, struct sc_regex **ret);
void sc_regex_close(struct sc_regex *r); /* NULL is fine */
/* Is it found anywhere in s? Its work is bounded: beyond that an error. */
struct sc_error *sc_regex_find(struct sc_regex *r, struct sc_str s, bool *ret);
/* Likewise, from a byte on. */
struct sc_error *sc_regex_next(struct sc_regex *r, struct sc_str s, size_t from, bool *ret);
uint32_t sc_regex_groups(const struct sc_regex *r); /* group 0, the whole, not counted */
/* Of the last match, a part of s; .p is NULL when the group took no part in it. k <= groups. */
struct sc_str sc_regex_group(const struct sc_regex *r, struct sc_str s, uint32_t k);
/* The number of a named group, or -1. */
int sc_regex_name(const struct sc_regex *r, struct sc_str name);

struct sc_buf;
/* Private: appends a pattern of java.util.regex as PCRE2 writes it. */
void sc_regex_from_java(struct sc_str pattern, struct sc_buf *out);

#endif

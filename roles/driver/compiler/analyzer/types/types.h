/* Private to the analyzer: casts, collations and typing rules. Results live in the statement's arena (sc_an.a). */
#ifndef SC_ANALYZER_TYPES_H
#define SC_ANALYZER_TYPES_H

#include "roles/driver/compiler/analyzer/analyzer.h"

/* ---- typing.c ---- */
/* Types the arguments by the function's rule and builds the node in c->e. */
bool sc_an_pads_bytes(const struct sc_call *c); /* may this lpad or rpad return BINARY? */
struct sc_error *sc_an_typing(struct sc_call *c);
/* A setting that is true or false. */
bool sc_an_setting(const struct sc_an *an, const char *key, bool otherwise);
/* The node for c's function and arguments as they are. */
struct sc_error *sc_an_build(struct sc_call *c, const struct sc_type *t);
/* A call made of others: the function over these arguments, typed by its rule, with c's mode and place. */
struct sc_error *sc_an_apply(struct sc_call *c, enum sc_fn fn, const struct sc_typed *args, uint32_t n,
                             struct sc_typed *ret);
/* Casts argument i to what the function wants. */
struct sc_error *sc_an_want(struct sc_call *c, uint32_t i, enum sc_want want, const struct sc_type *type);
/* Likewise, but only a NULL is cast: any other argument must be of that kind already. */
struct sc_error *sc_an_want_exactly(struct sc_call *c, uint32_t i, enum sc_want want);
/* Casts all to the type that they have in common; *ret is NULL when there is none. */
struct sc_error *sc_an_unify(struct sc_frame *f, struct sc_typed *const *xs, uint32_t n, const struct sc_type **ret);
/* The error for that. `function` is in lower case. */
struct sc_error *sc_an_diff_types(struct sc_frame *f, struct sc_typed *const *xs, uint32_t n, const char *function,
                                  const struct sc_label *sql, struct sc_error_place at);
/* A whole number that takes only the digits that it has next to decimals. */
bool sc_an_is_whole_literal(const struct sc_expr *e);

/* ---- arithmetic.c ---- */
struct sc_error *sc_an_arithmetic(struct sc_call *c); /* the rule of + - * / div % */

/* ---- signature.c ---- */
struct sc_error *sc_an_by_signature(struct sc_call *c); /* the rule of functions that have one */
/* Arguments that were left out and have a default: they show in the call's name. Before it is made. */
struct sc_error *sc_an_fill_defaults(struct sc_call *c);
/* of argument i, by the signature */
struct sc_error *sc_an_default(struct sc_call *c, uint32_t i, struct sc_typed *ret);
/* a literal, another one in each call of a statement */
struct sc_error *sc_an_seed(struct sc_call *c, struct sc_typed *ret);

/* ---- padding.c ---- */
/* Is spark.sql.readSideCharPadding on? */
bool sc_an_pads_on_read(const struct sc_an *an);
/* Puts a projection that pads CHAR values, however deep they lie, on a Relation node that has any. */
struct sc_error *sc_an_pad_relation(struct sc_an *an, const struct sc_logical **plan);

/* ---- chars.c ---- */
/* notes a table's column when it is one */
struct sc_error *sc_an_char_column(struct sc_an *an, uint32_t attr, const struct sc_type *t);
/* char(n) and varchar(n) are what a table checks when it is written; queries see strings, however deep they lie. NULL:
 * no memory. */
const struct sc_type *sc_an_unsized(struct sc_arena *a, const struct sc_type *t);
struct sc_error *sc_an_char_list(struct sc_an *an, struct sc_typed *v, uint32_t n); /* x IN (a, b …), x first */
/* of a comparison: fills up the shorter one */
struct sc_error *sc_an_char_sides(struct sc_an *an, struct sc_typed *l, struct sc_typed *r);

/* ---- collation.c ---- */
/* to one collation */
struct sc_error *sc_an_collate(struct sc_an *an, struct sc_typed *const *xs, uint32_t n, struct sc_error_place at,
                               uint16_t *ret);
struct sc_error *sc_an_collate_call(struct sc_call *c, bool known);
/* of a literal or cast; NULL: no memory */
const struct sc_type *sc_an_default_string(struct sc_an *an, const struct sc_type *t);
/* what a call of type t has, given its arguments */
const struct sc_type *sc_an_collated(const struct sc_call *c, const struct sc_type *t);
struct sc_error *sc_an_type_collate(struct sc_call *c);
struct sc_error *sc_an_key(struct sc_an *an, const struct sc_expr **e); /* what is compared in place of e */
/* of an array: its elements' keys; of a string its own */
struct sc_error *sc_an_element_keys(struct sc_frame *f, const struct sc_expr **e);
struct sc_error *sc_an_collated_extreme(struct sc_call *c);
struct sc_error *sc_an_key_groups(struct sc_an *an, const struct sc_logical **aggregate);

/* ---- declared.c ---- */
/* Replaces *e by a copy, if it differs in these. `type` is e's but for nullability; NULL: out of memory. */
struct sc_error *sc_an_declare(struct sc_an *an, const struct sc_type *type, bool nullable, const struct sc_expr **e);
struct sc_error *sc_an_declare_call(struct sc_call *c); /* c->e */

#endif

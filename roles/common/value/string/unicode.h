/* Case mapping beyond ASCII, by ICU, which is loaded when it is first needed: linking it would cost every start. */
#ifndef SC_EXPR_UNICODE_H
#define SC_EXPR_UNICODE_H

#include "base/error.h"

struct sc_case_map; /* one thread at a time */

enum sc_case { SC_CASE_LOWER, SC_CASE_UPPER, SC_CASE_TITLE, SC_CASE_WORDS }; /* title: the first letter large, the others small; words: so for each of ICU's */
enum sc_char_kind { SC_CHAR_OTHER, SC_CHAR_UPPER, SC_CHAR_LOWER, SC_CHAR_DIGIT };

/* `locale` is ICU's name of one, or NULL for the root. UNSUPPORTED_FEATURE when ICU is not installed. */
struct sc_error *sc_case_map_open(enum sc_case kind, const char *locale, struct sc_case_map **ret);
void sc_case_map_close(struct sc_case_map *m); /* NULL is fine */
/* Full mapping (ß becomes SS). The result lives in `a`. */
struct sc_error *sc_case_map(struct sc_case_map *m, struct sc_arena *a, struct sc_str s, char **ret, size_t *ret_n);

enum sc_char_kind sc_char_kind(const struct sc_case_map *m, uint32_t code_point);
uint32_t sc_char_category(const struct sc_case_map *m, uint32_t code_point); /* as one of ICU's U_GC_*_MASK */

#endif

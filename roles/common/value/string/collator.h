/* Comparing and searching text under a collation that is not plain bytes. UTF8_LCASE is done here, all others by ICU, which is loaded
 * when the first of them is needed. One thread at a time. */
#ifndef SC_EXPR_COLLATOR_H
#define SC_EXPR_COLLATOR_H

#include "base/buf.h"
#include "base/error.h"
#include "roles/common/column/collation.h"

struct sc_collator;
/* Of ICU: 72.1.0.0 */
const char *sc_collator_version(void);
/* UNSUPPORTED_FEATURE when ICU is not installed. `id` is no binary collation. */
struct sc_error *sc_collator_open(uint16_t id, struct sc_collator **ret);
void sc_collator_close(struct sc_collator *c); /* NULL is fine */

/* Appends bytes that stand for s: equal texts have equal ones, and they sort as the texts do. */
struct sc_error *sc_collator_key(struct sc_collator *c, struct sc_str s, struct sc_buf *b);

/* The first place at or behind `from` (a byte, where a character begins) where `what` stands in `in`; *ret_n: bytes of `in` that it takes.
 * An empty text is found everywhere. */
struct sc_error *sc_collator_find(struct sc_collator *c, struct sc_str in, struct sc_str what, size_t from, bool *found, size_t *ret_at, size_t *ret_n);

#endif

/* Collations by number, as types carry them, and by name: UTF8_BINARY, UTF8_LCASE, UNICODE_CI, de_AI_RTRIM …
 *
 * A number is a base with flags. 0 is what a string has when nothing was said: it compares as UTF8_BINARY does, yet prints as plain
 * "string". How text is compared under a collation: expr/collator.h. */
#ifndef SC_COLUMN_COLLATION_H
#define SC_COLUMN_COLLATION_H

#include "base/arena.h"

enum {
    SC_COLL_DEFAULT,
    SC_COLL_BINARY,
    SC_COLL_LCASE,    /* by bytes, after small letters */
    SC_COLL_UNICODE,  /* the root rules of Unicode; locales follow */
    SC_COLL_BASE = 0x1FF,
    SC_COLL_CI = 0x200,    /* case does not count */
    SC_COLL_AI = 0x400,    /* accents do not */
    SC_COLL_RTRIM = 0x800, /* blanks at the end do not */
    SC_COLL_NONE = 0xFFFF, /* of values from columns that differ: cannot be compared */
};

/* The name is found without regard to case; false when there is none such. */
bool sc_collation_find(struct sc_str name, uint16_t *ret);
/* In `a`; "null" for SC_COLL_NONE; NULL when memory is exhausted. */
const char *sc_collation_name(struct sc_arena *a, uint16_t id);
/* ICU's name of the locale; NULL for those that ICU has no part in. */
const char *sc_collation_locale(uint16_t id);
bool sc_collation_valid(uint16_t id); /* for numbers from outside */
/* What a valid one is made for, in English; NULL: no language, no country in particular. */
const char *sc_collation_language(uint16_t id, const char **ret_country);
/* Of all bases, UTF8_BINARY being number 0; NULL behind the last one. */
const char *sc_collation_base(uint32_t i, uint16_t *ret_id);

/* Do equal texts have equal bytes? */
static inline bool sc_collation_is_binary(uint16_t id) { return id <= SC_COLL_BINARY; }
/* Do both compare alike? */
static inline bool sc_collation_same(uint16_t x, uint16_t y) { return x == y || (sc_collation_is_binary(x) && sc_collation_is_binary(y)); }

#endif

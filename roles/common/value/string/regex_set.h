/* Private: sets of code points, and the Unicode data from which regular expressions build them. */
#ifndef SC_STRING_REGEX_SET_H
#define SC_STRING_REGEX_SET_H

#include "base/error.h"
#include "base/vec.h"

#define SC_RX_CHAR_MAX 0x10ffffu

/* Owns all that is built for one pattern. The first error stays, and later calls then give arbitrary but safe results,
 * so one check at the end is enough. */
struct sc_rx_context {
    struct sc_arena pattern_arena;
    struct sc_error *error;
    struct sc_rx_unicode *unicode; /* ICU, loaded on first use */
};

/* Zeroed; NULL, with the error set, when memory is exhausted or the pattern has taken too much of it. */
void *sc_rx_alloc(struct sc_rx_context *cx, size_t count, size_t each);
void sc_rx_fail(struct sc_rx_context *cx, struct sc_error *e);

struct sc_rx_range {
    uint32_t first, last;
};

/* Adding leaves a set unordered; sc_rx_set_finish orders it for the functions that read it. */
struct sc_rx_set {
    struct sc_rx_range *v;
    uint32_t n, cap;
    uint64_t ascii[2]; /* a bit for each member below 128 */
};

void sc_rx_set_add(struct sc_rx_context *cx, struct sc_rx_set *s, uint32_t first, uint32_t last);
void sc_rx_set_add_all(struct sc_rx_context *cx, struct sc_rx_set *s, const struct sc_rx_set *other);
/* `pairs` is UTF-8: the first and last character of each range. */
void sc_rx_set_add_pairs(struct sc_rx_context *cx, struct sc_rx_set *s, const char *pairs);
void sc_rx_set_finish(struct sc_rx_set *s);
/* These two take sets in any state and leave `s` finished. */
void sc_rx_set_invert(struct sc_rx_context *cx, struct sc_rx_set *s);
void sc_rx_set_intersect(struct sc_rx_context *cx, struct sc_rx_set *s, struct sc_rx_set *other);
bool sc_rx_set_covers(const struct sc_rx_set *s, uint32_t first, uint32_t last);

static inline bool sc_rx_set_has(const struct sc_rx_set *s, uint32_t c) {
    return c < 128 ? (s->ascii[c >> 6] >> (c & 63) & 1) != 0 : sc_rx_set_covers(s, c, c);
}

/* ---- regex_unicode.c ---- */

enum sc_rx_flag {
    SC_RX_IGNORE_CASE = 1,      /* i */
    SC_RX_UNIX_LINES = 2,       /* d */
    SC_RX_MULTILINE = 4,        /* m */
    SC_RX_DOTALL = 8,           /* s */
    SC_RX_UNICODE_CASE = 16,    /* u */
    SC_RX_COMMENTS = 32,        /* x */
    SC_RX_UNICODE_CLASSES = 64, /* U */
    SC_RX_CANONICAL = 128,      /* c */
};

/* Adds the members of \p{name}; false when Java has no such property. */
bool sc_rx_add_property(struct sc_rx_context *cx, struct sc_rx_set *s, const char *name, unsigned flags);
/* Adds what a character or a range matches under the flags. Java folds a character that has a literal neighbour
 * (`in_word`) slightly further than one that stands alone. */
void sc_rx_add_char(struct sc_rx_context *cx, struct sc_rx_set *s, uint32_t c, unsigned flags, bool in_word);
void sc_rx_add_range(struct sc_rx_context *cx, struct sc_rx_set *s, struct sc_rx_range range, unsigned flags);
/* The lower case of the upper case. */
uint32_t sc_rx_fold(struct sc_rx_context *cx, uint32_t c);
/* The character of \N{name}, or -1. */
int32_t sc_rx_named_char(struct sc_rx_context *cx, const char *name);

enum sc_rx_word_part { SC_RX_NO_WORD, SC_RX_LETTER_OR_DIGIT, SC_RX_NONSPACING_MARK };
enum sc_rx_word_part sc_rx_word_part(struct sc_rx_context *cx, uint32_t c);
/* Bytes of the extended grapheme cluster that begins the text, which is not empty. */
size_t sc_rx_grapheme_bytes(struct sc_rx_context *cx, struct sc_str text);

#define SC_RX_CATEGORIES 30u
/* The members of a general category, finished, and its name. Only valid when cx->unicode is set. */
const struct sc_rx_set *sc_rx_category(struct sc_rx_context *cx, unsigned category, const char **ret_name);

#endif

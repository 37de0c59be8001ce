/* Searching a text for many words in one pass: an Aho-Corasick automaton over bytes.
 * Immutable once built, and then shared by threads. It does not refer to the words' bytes. */
#ifndef SC_STRING_WORDS_H
#define SC_STRING_WORDS_H

#include "base/str.h"

#define SC_WORDS_NONE UINT32_MAX

struct sc_word {
    struct sc_str text; /* p NULL: no word has this number */
    bool at_start, at_end;
};

struct sc_word_set;

/* The bytes that an automaton takes, at most; 0: it would be too large. `folds`: ASCII letters match in either case. */
size_t sc_words_bytes(const struct sc_word *words, uint32_t n, bool folds);
/* In `memory`, which has so many bytes, is zeroed and is aligned to 8. Words are numbered by their positions. */
struct sc_word_set *sc_words_build(void *memory, const struct sc_word *words, uint32_t n, bool folds);

/* The least number of a word that the text has, or SC_WORDS_NONE. */
uint32_t sc_words_first(const struct sc_word_set *w, struct sc_str text);
/* Calls `found` for each occurrence, until that returns false; then so does this. Equal words count as the first. */
bool sc_words_each(const struct sc_word_set *w, struct sc_str text, bool (*found)(uint32_t word, void *ctx), void *ctx);
/* The next word that equals this one, or SC_WORDS_NONE. */
uint32_t sc_words_next_equal(const struct sc_word_set *w, uint32_t word);

#endif

#include "words.h"

#include <string.h>

/* A state is a row of the table, and is named by that row's offset. The root is 0. */
enum column {
    LEAST,  /* of the words that end here or in a suffix */
    WORD,   /* that ends exactly here */
    SUFFIX, /* the longest proper suffix that is a state; once all are built, the longest in which a word ends */
    QUEUED, /* the next state in breadth-first order */
    /* Transitions: by the two ends of the text, by a byte that no word has, and then by each other class of bytes. */
    BY_START,
    BY_END,
    BY_OTHER,
    FIXED_COLUMNS
};

struct sc_word_set {
    uint16_t column_of[256];
    uint32_t width;
    size_t reach; /* bytes of a text that can matter */
    uint32_t *next_equal;
    uint32_t table[];
};

/* Sets the columns of w, and returns the most states that it needs. */
static uint64_t classify(struct sc_word_set *w, const struct sc_word *words, uint32_t n, bool folds) {
    uint64_t states = 1;
    w->width = FIXED_COLUMNS;
    for (unsigned b = 0; b < 256; b++)
        w->column_of[b] = BY_OTHER;
    for (const struct sc_word *word = words; word < words + n; word++) {
        if (!word->text.p)
            continue;
        states += word->text.n + word->at_start + word->at_end;
        w->reach = word->at_start && !word->at_end ? SC_MAX(w->reach, word->text.n) : SIZE_MAX;
        for (size_t i = 0; i < word->text.n; i++) {
            const unsigned char b = (unsigned char)word->text.p[i];
            if (w->column_of[b] != BY_OTHER)
                continue;
            if (folds && (unsigned)(b | 0x20) - 'a' < 26)
                w->column_of[b ^ 0x20] = (uint16_t)w->width;
            w->column_of[b] = (uint16_t)w->width++;
        }
    }
    return states;
}

size_t sc_words_bytes(const struct sc_word *words, uint32_t n, bool folds) {
    struct sc_word_set w = {0};
    const uint64_t states = classify(&w, words, n, folds);
    return states < UINT32_MAX / w.width ? sizeof w + (states * w.width + n) * sizeof(uint32_t) : 0;
}

/* The trie's child, which is made at *end if need be. */
static uint32_t child(struct sc_word_set *w, uint32_t state, uint32_t column, uint32_t *end) {
    if (!w->table[state + column]) {
        w->table[state + column] = *end;
        w->table[*end + WORD] = SC_WORDS_NONE;
        *end += w->width;
    }
    return w->table[state + column];
}

static void link_suffixes(struct sc_word_set *w) {
    uint32_t *t = w->table, state = 0, last = 0;
    do {
        const uint32_t suffix = t[state + SUFFIX];
        t[state + LEAST] = state ? SC_MIN(t[state + WORD], t[suffix + LEAST]) : t[WORD];
        for (uint32_t column = BY_START; column < w->width; column++) {
            const uint32_t to = t[state + column], otherwise = state ? t[suffix + column] : 0;
            if (to) {
                t[to + SUFFIX] = otherwise;
                t[last + QUEUED] = to;
                last = to;
            } else {
                t[state + column] = otherwise;
            }
        }
        if (t[suffix + WORD] == SC_WORDS_NONE)
            t[state + SUFFIX] = t[suffix + SUFFIX];
        state = t[state + QUEUED];
    } while (state);
}

struct sc_word_set *sc_words_build(void *memory, const struct sc_word *words, uint32_t n, bool folds) {
    struct sc_word_set *w = memory;
    const uint64_t states = classify(w, words, n, folds);
    uint32_t end = w->width;
    w->next_equal = w->table + states * w->width;
    w->table[WORD] = SC_WORDS_NONE;
    for (uint32_t k = n; k-- > 0;) {
        const struct sc_word *word = &words[k];
        if (!word->text.p)
            continue;
        uint32_t state = word->at_start ? child(w, 0, BY_START, &end) : 0;
        for (size_t i = 0; i < word->text.n; i++)
            state = child(w, state, w->column_of[(unsigned char)word->text.p[i]], &end);
        if (word->at_end)
            state = child(w, state, BY_END, &end);
        w->next_equal[k] = w->table[state + WORD];
        w->table[state + WORD] = k;
    }
    link_suffixes(w);
    return w;
}

uint32_t sc_words_first(const struct sc_word_set *w, struct sc_str text) {
    const uint32_t *t = w->table;
    uint32_t state = t[BY_START], least = t[state + LEAST];
    for (size_t i = 0, n = SC_MIN(text.n, w->reach); i < n; i++) {
        const uint32_t *column = t + w->column_of[(unsigned char)text.p[i]]; /* does not wait for the state */
        state = column[state];
        least = SC_MIN(least, t[state + LEAST]);
    }
    return SC_MIN(least, t[t[state + BY_END] + LEAST]);
}

/* The words that end in a state, but for an empty one. */
static bool report(const uint32_t *t, uint32_t state, bool (*found)(uint32_t word, void *ctx), void *ctx) {
    for (; state; state = t[state + SUFFIX])
        if (t[state + WORD] != SC_WORDS_NONE && !found(t[state + WORD], ctx))
            return false;
    return true;
}

bool sc_words_each(const struct sc_word_set *w, struct sc_str text, bool (*found)(uint32_t word, void *ctx),
                   void *ctx) {
    const uint32_t *t = w->table;
    uint32_t state = t[BY_START];
    if ((t[WORD] != SC_WORDS_NONE && !found(t[WORD], ctx)) || !report(t, state, found, ctx))
        return false;
    for (size_t i = 0, n = SC_MIN(text.n, w->reach); i < n; i++) {
        const uint32_t *column = t + w->column_of[(unsigned char)text.p[i]];
        state = column[state];
        if (t[state + LEAST] != SC_WORDS_NONE && !report(t, state, found, ctx))
            return false;
    }
    return report(t, t[state + BY_END], found, ctx);
}

uint32_t sc_words_next_equal(const struct sc_word_set *w, uint32_t word) {
    return w->next_equal[word];
}

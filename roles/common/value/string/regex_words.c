/* The words of a large alternation, of which every match has one. PCRE2 tries the alternatives in turn at each place.
 */
#include "base/utf8.h"
#include "regex_tree.h"
#include "words.h"

#define ALTERNATIVES_MIN 6u
#define WORD_BYTES_MAX 64u
#define AUTOMATON_BYTES_MAX ((size_t)16 << 20)

struct reading {
    struct sc_rx_tree *t;
    bool is_whole;            /* the pattern is nothing but the words */
    bool has_case, has_twins; /* some ASCII letter matches only as written; some in either case */
};

/* The character that a node matches, if that is one but for the case of an ASCII letter; else -1. */
static int32_t literal_of(struct reading *r, const struct sc_rx_node *n) {
    const struct sc_rx_range *v = n->set.v;
    if (n->kind != SC_RX_SET || n->negated || !n->set.n || n->set.n > 2 || v[0].first != v[0].last)
        return -1;
    const uint32_t c = v[0].first;
    const bool is_letter = (c | 0x20) - 'a' < 26;
    if ((c >= 0xd800 && c <= 0xdfff) ||
        (n->set.n == 2 && !(is_letter && v[1].first == (c | 0x20) && v[1].last == v[1].first)))
        return -1;
    r->has_case |= is_letter && n->set.n == 1;
    r->has_twins |= n->set.n == 2;
    return (int32_t)c;
}

static bool read_word(struct reading *r, const struct sc_rx_node *n, struct sc_word *ret) {
    char bytes[WORD_BYTES_MAX + 4];
    size_t length = 0;
    for (; n->kind == SC_RX_WORD_BOUNDARY; n = n->next)
        r->is_whole = false;
    for (int32_t c; length < WORD_BYTES_MAX && (c = literal_of(r, n)) >= 0; n = n->next)
        length += sc_utf8_encode(bytes + length, (uint32_t)c);
    r->is_whole &= n->kind == SC_RX_END;
    ret->text = sc_arena_str(&r->t->cx.pattern_arena, (struct sc_str){bytes, length});
    return length > 1 && ret->text.p;
}

static const struct sc_word_set *words_of(struct reading *r, const struct sc_rx_node *alternation) {
    struct sc_arena *a = &r->t->cx.pattern_arena;
    const uint32_t n = alternation->n_alternatives;
    struct sc_word *words = n >= ALTERNATIVES_MIN ? SC_NEW_N(a, struct sc_word, n) : NULL;
    for (uint32_t i = 0; i < n; i++)
        if (!words || !read_word(r, alternation->alternatives[i], &words[i]))
            return NULL;
    r->is_whole &= !(r->has_case && r->has_twins);
    const size_t bytes = sc_words_bytes(words, n, r->has_twins);
    void *memory = bytes && bytes <= AUTOMATON_BYTES_MAX ? sc_arena_zalloc(a, 1, bytes) : NULL;
    return memory ? sc_words_build(memory, words, n, r->has_twins) : NULL;
}

static const struct sc_word_set *search(struct reading *r, const struct sc_rx_node *sequence) {
    r->is_whole &= sequence->kind != SC_RX_END && sequence->next->kind == SC_RX_END;
    for (const struct sc_rx_node *n = sequence; n->kind != SC_RX_END; n = n->next) {
        const struct sc_word_set *words = n->kind == SC_RX_GROUP         ? search(r, n->body)
                                          : n->kind == SC_RX_ALTERNATION ? words_of(r, n)
                                                                         : NULL;
        if (words)
            return words;
    }
    return NULL;
}

const struct sc_word_set *sc_rx_words(struct sc_rx_tree *t, bool *ret_is_whole) {
    struct reading r = {t, true};
    const struct sc_word_set *words = search(&r, t->root);
    *ret_is_whole = r.is_whole;
    return words;
}

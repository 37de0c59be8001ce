/* Private: a pattern of java.util.regex as a tree, and what is done with one. */
#ifndef SC_STRING_REGEX_TREE_H
#define SC_STRING_REGEX_TREE_H

#include "base/buf.h"
#include "regex_set.h"

#define SC_RX_UNBOUNDED INT32_MAX

enum sc_rx_kind {
    SC_RX_END,        /* closes every sequence; `owner` has it as its body or as an alternative */
    SC_RX_SET,        /* one character */
    SC_RX_REPEAT_SET, /* min to max characters */
    SC_RX_REPEAT,     /* min to max times `body`, never backtracking into an iteration; may capture the last */
    SC_RX_LOOP,       /* min to max times `body`, with backtracking */
    SC_RX_GROUP,      /* captures unless `group` is 0 */
    SC_RX_ALTERNATION,
    SC_RX_ATOMIC,
    SC_RX_LOOKAHEAD,
    SC_RX_LOOKBEHIND, /* looks back min to max; `set` has every character that the body can consume */
    SC_RX_BACKREFERENCE,
    SC_RX_LINE_BREAK, /* \R */
    SC_RX_GRAPHEME,   /* \X */
    /* The rest consume nothing. */
    SC_RX_TEXT_START,
    SC_RX_TEXT_END,
    SC_RX_LINE_START,
    SC_RX_LINE_END,      /* of the last line only, unless SC_RX_MULTILINE */
    SC_RX_WORD_BOUNDARY, /* `set` has the word characters under (?U) */
    SC_RX_GRAPHEME_BOUNDARY,
    SC_RX_LAST_MATCH_END,
};

enum sc_rx_greed { SC_RX_GREEDY, SC_RX_LAZY, SC_RX_POSSESSIVE };

struct sc_rx_node {
    enum sc_rx_kind kind;
    enum sc_rx_greed greed;
    uint8_t flags; /* enum sc_rx_flag, as in force here */
    bool negated;
    bool by_code_point; /* a lookbehind counts code points instead of UTF-16 units */
    bool memoize;       /* a loop that fails at a position fails there whatever came before */
    int32_t min, max;
    uint32_t group;
    uint32_t slot; /* groups and loops: index of their state during a match */
    uint32_t n_alternatives;
    struct sc_rx_node *next, *body, *owner, **alternatives;
    struct sc_rx_prefix *prefixes; /* of a large alternation */
    struct sc_rx_set set;
};

/* A trie of the literal beginnings of alternatives, with ASCII letters in lower case. */
struct sc_rx_prefix {
    uint32_t c;
    struct sc_rx_prefix *child, *sibling;
    SC_VEC(uint32_t) alternatives; /* whose literal beginning ends here, ascending */
};

struct sc_rx_name {
    const char *name;
    uint32_t group;
    struct sc_rx_name *next;
};

struct sc_rx_tree {
    struct sc_rx_context cx;
    struct sc_rx_node *root;
    uint32_t n_groups, n_slots;
    struct sc_rx_name *names;
    bool has_backreference;
    /* Set by sc_rx_analyze: where PCRE2 would answer otherwise than Java. */
    bool pcre_differs;
    bool pcre_groups_differ;
    bool pcre_differs_beyond_bmp; /* on a subject with supplementary characters */
};

/* ---- regex_parse.c ---- */

/* Fills a zeroed tree, which must be freed whatever the result. `pattern` is valid UTF-8. */
struct sc_error *sc_rx_parse(struct sc_rx_tree *t, struct sc_str pattern, const char *function);
void sc_rx_tree_free(struct sc_rx_tree *t);
/* The number of a named group, or -1. */
int sc_rx_group_named(const struct sc_rx_tree *t, struct sc_str name);

/* ---- regex_analyze.c ---- */

/* The lengths of what a sequence matches, as Java estimates them: in 32 bits that wrap. */
struct sc_rx_extent {
    int32_t min, max;
    bool unbounded;
    bool has_choice;
};
struct sc_rx_extent sc_rx_extent(const struct sc_rx_node *sequence);
void sc_rx_analyze(struct sc_rx_tree *t);

/* ---- regex_words.c ---- */

/* Words of which every match has one, living as long as the tree; NULL: there are no such, or no memory for them.
 * *ret_is_whole: and a text that has one matches. */
const struct sc_word_set *sc_rx_words(struct sc_rx_tree *t, bool *ret_is_whole);

/* ---- regex_pcre.c ---- */

/* Appends the pattern in PCRE2's syntax, for LF as the newline. With `plain` it is meant for subjects of ASCII without
 * CR, and no UTF mode. Otherwise it may have callouts: a match that reaches one must be left to sc_rx_search. */
void sc_rx_to_pcre(struct sc_rx_tree *t, bool plain, struct sc_buf *out);

/* ---- regex_backtrack.c ---- */

struct sc_rx_matcher;

/* Lives as long as the tree; NULL when memory is exhausted. */
struct sc_rx_matcher *sc_rx_matcher_new(struct sc_rx_tree *t);
void sc_rx_matcher_free(struct sc_rx_matcher *m); /* NULL is fine */

struct sc_rx_search {
    struct sc_str subject; /* valid UTF-8, at most INT32_MAX bytes */
    size_t from;
    size_t last_match_end;
    uint64_t steps_max;
};
/* *ret: the start and end of each group in bytes (-1: took no part), valid until the next search; NULL: no match. */
struct sc_error *sc_rx_search(struct sc_rx_matcher *m, const struct sc_rx_search *search, const int32_t **ret);

#endif

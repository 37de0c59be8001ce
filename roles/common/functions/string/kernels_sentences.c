/* sentences(): the boundaries of words and sentences that java.text.BreakIterator finds, which are not ICU's. */
#include <unicode/uchar.h>

#include "base/utf8.h"
#include "roles/common/expr/eval/nested.h"
#include "roles/common/value/string/chars.h"
#include "roles/common/value/string/unicode.h"

enum {
    LETTER = 1 << 0,
    LOWER = 1 << 1,
    DIGIT = 1 << 2,
    MARK = 1 << 3, /* belongs to the character before it */
    SPACE = 1 << 4,
    INSIDE_WORD = 1 << 5,
    INSIDE_NUMBER = 1 << 6,
    BEFORE_NUMBER = 1 << 7,
    AFTER_NUMBER = 1 << 8,
    PERIOD = 1 << 9,
    TERMINATOR = 1 << 10,
    CLOSING = 1 << 11,
    KANJI = 1 << 12,
    HIRAGANA = 1 << 13,
    KATAKANA = 1 << 14,
    EAST_ASIAN = KANJI | HIRAGANA | KATAKANA,
};

struct local {
    struct sc_local base;
    struct sc_case_map *unicode;
};

struct scanner {
    const struct sc_case_map *unicode;
    struct sc_str rest;
};

static unsigned classes_of(const struct sc_case_map *unicode, uint32_t c) {
    static const struct {
        uint32_t first, last, classes;
    } ranges[] = {
        {'\t', '\r', SPACE},
        {'!', '!', TERMINATOR},
        {'"', '"', INSIDE_WORD | INSIDE_NUMBER | CLOSING},
        {'#', '#', BEFORE_NUMBER},
        {'%', '&', AFTER_NUMBER},
        {'\'', '\'', INSIDE_WORD | INSIDE_NUMBER | CLOSING},
        {',', ',', INSIDE_NUMBER},
        {'.', '.', INSIDE_WORD | INSIDE_NUMBER | BEFORE_NUMBER | PERIOD},
        {'?', '?', TERMINATOR},
        {0xa2, 0xa2, AFTER_NUMBER},
        {0x2030, 0x2031, AFTER_NUMBER},
        {0x3002, 0x3002, TERMINATOR},
        {0x3005, 0x3005, KANJI},
        {0x3041, 0x3094, HIRAGANA},
        {0x30a1, 0x30fa, KATAKANA},
        {0x30fc, 0x30fc, HIRAGANA | KATAKANA},
        {0x4e00, 0x9fa5, KANJI},
        {0xff01, 0xff01, TERMINATOR},
        {0xff0e, 0xff0e, PERIOD},
        {0xff1f, 0xff1f, TERMINATOR},
    };
    static const struct {
        uint32_t categories, classes;
    } others[] = {
        {U_GC_LL_MASK, LETTER | LOWER}, {U_GC_L_MASK | U_GC_MC_MASK, LETTER},
        {U_GC_N_MASK, DIGIT},           {U_GC_M_MASK | U_GC_CF_MASK, MARK},
        {U_GC_Z_MASK, SPACE},           {U_GC_PD_MASK | U_GC_PC_MASK, INSIDE_WORD},
        {U_GC_SC_MASK, BEFORE_NUMBER},  {U_GC_PE_MASK | U_GC_PF_MASK, CLOSING},
    };
    for (size_t i = 0; i < SC_COUNTOF(ranges) && c >= ranges[i].first; i++)
        if (c <= ranges[i].last)
            return ranges[i].classes;
    const uint32_t category = sc_char_category(unicode, c);
    for (size_t i = 0; i < SC_COUNTOF(others); i++)
        if (category & others[i].categories)
            return others[i].classes;
    return 0;
}

static unsigned peek(struct scanner s) {
    return s.rest.n ? classes_of(s.unicode, sc_next_char(&s.rest)) : 0;
}

static void skip(struct scanner *s) {
    do
        sc_next_char(&s->rest);
    while (peek(*s) & MARK);
}

static bool take(struct scanner *s, unsigned classes) {
    if (!(peek(*s) & classes))
        return false;
    skip(s);
    return true;
}

/* Characters of `classes`, with single ones of `inside` between them. */
static bool take_run(struct scanner *s, unsigned classes, unsigned inside) {
    const size_t before = s->rest.n;
    for (struct scanner next = *s; take(&next, classes); take(&next, inside))
        *s = next;
    return s->rest.n < before;
}

static void take_alphanumerics(struct scanner *s) {
    take_run(s, LETTER, INSIDE_WORD);
    while (take_run(s, DIGIT, INSIDE_NUMBER) && !take(s, AFTER_NUMBER))
        take_run(s, LETTER, INSIDE_WORD);
}

/* Spark keeps the words that begin with a letter or digit, so not $5. */
static void put_words(struct scanner s, struct sc_build *to) {
    while (s.rest.n) {
        const char *start = s.rest.p;
        const unsigned first = peek(s);
        if (first & EAST_ASIAN) {
            take_run(&s, first, 0);
        } else if (first & (LETTER | DIGIT)) {
            take_alphanumerics(&s);
        } else {
            skip(&s);
            if (first & BEFORE_NUMBER && peek(s) & DIGIT)
                take_alphanumerics(&s);
            continue;
        }
        sc_build_str(to, (struct sc_str){start, (size_t)(s.rest.p - start)});
    }
}

/* A letter that is not lowercase, or signs and then any letter. */
static bool begins_sentence(struct scanner s) {
    if (peek(s) & LOWER)
        return false;
    while (s.rest.n && !(peek(s) & (LETTER | EAST_ASIAN | SPACE | DIGIT | PERIOD | TERMINATOR)))
        skip(&s);
    return peek(s) & (LETTER | EAST_ASIAN);
}

/* A period ends a sentence before two blanks, or before one and the beginning of another. */
static void skip_sentence(struct scanner *s) {
    while (s->rest.n) {
        if (take(s, TERMINATOR)) {
            take_run(s, TERMINATOR | PERIOD | CLOSING, 0);
            take_run(s, SPACE, 0);
            return;
        }
        if (!take(s, PERIOD)) {
            skip(s);
            continue;
        }
        take_run(s, PERIOD | CLOSING, 0);
        if (take(s, SPACE) && (take_run(s, SPACE, 0) || begins_sentence(*s)))
            return;
    }
}

static void free_local(struct sc_local *l) {
    sc_case_map_close(((struct local *)l)->unicode);
    free(l);
}

static struct sc_error *k_sentences(struct sc_call *c) {
    struct local *l = (struct local *)*c->local;
    if (!l) {
        SC_TRY_ALLOC(l = calloc(1, sizeof *l));
        l->base.free = free_local;
        *c->local = &l->base;
    }
    if (!l->unicode)
        SC_TRY(sc_case_map_open(SC_CASE_LOWER, NULL, &l->unicode));
    SC_EACH(c, i) {
        struct sc_build *to = sc_call_open(c, i);
        struct scanner s = {l->unicode, sc_arg_str(c, 0, i)};
        SC_TRY(sc_utf8_repair_string(c->heap, &s.rest));
        while (s.rest.n) {
            struct scanner sentence = s;
            skip_sentence(&s);
            sentence.rest.n -= s.rest.n;
            put_words(sentence, &to->child[0]);
            sc_build_close(to);
        }
    }
    return NULL;
}

static const struct sc_kernel sc_kernels_sentences_table[] = {
    {.fn = SC_F_SENTENCES, .args = {SC_M_STR, SC_M_STR, SC_M_STR}, .result = SC_M(ARRAY), .run = k_sentences},
};
SC_KERNELS(sc_kernels_sentences);

/* Runs a pattern on PCRE2 wherever that answers as Java does, and otherwise on regex_backtrack.c. */
#include "regex.h"

#include "base/buf.h"
#include "base/utf8.h"
#include "chars.h"
#include "regex_tree.h"

#include <dlfcn.h>
#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#include "sonames.h"
#include "words.h"

/* PCRE2 gives up early: the other matcher memoizes, and so answers much that is exponential here. */
#define PCRE_STEPS_BASE 200000u
#define PCRE_STEPS_PER_BYTE 64u
#define STEPS_BASE 200000000u /* of one search: a second or two */
#define STEPS_PER_BYTE 1000u
#define WORDS_AFTER_SUBJECTS 16u /* a pattern that changes from row to row is not worth an automaton */
#define PCRE_PATTERN_BYTES_MAX ((size_t)1 << 20) /* far more than its 64 KiB of compiled code can hold */

/* The functions used: member, symbol of the library. */
#define FUNCTIONS(F)                                                    \
    F(compile, pcre2_compile_8)                                         \
    F(jit_compile, pcre2_jit_compile_8)                                 \
    F(match, pcre2_match_8)                                             \
    F(jit_match, pcre2_jit_match_8)                                     \
    F(code_free, pcre2_code_free_8)                                     \
    F(data_new, pcre2_match_data_create_8)                              \
    F(data_free, pcre2_match_data_free_8)                               \
    F(context_new, pcre2_match_context_create_8)                        \
    F(context_free, pcre2_match_context_free_8)                         \
    F(set_limit, pcre2_set_match_limit_8)                               \
    F(set_callout, pcre2_set_callout_8)                                 \
    F(ovector, pcre2_get_ovector_pointer_8)

/* A translation for PCRE2, compiled when the first subject needs it. */
struct program {
    bool tried, jit;
    pcre2_code *code; /* NULL: PCRE2 refused it */
};

struct sc_regex {
    void *lib;
#define F(member, symbol) __typeof__(&symbol) member;
    FUNCTIONS(F)
#undef F
    struct program plain, general;
    pcre2_match_data *data;
    pcre2_match_context *context;
    const PCRE2_SIZE *pcre_groups;
    struct sc_rx_tree tree;
    struct sc_rx_matcher *matcher;
    const struct program *program; /* for this subject; NULL: the backtracking matcher */
    struct sc_rx_search search;    /* the last one */
    const struct sc_word_set *words;  /* sc_rx_words */
    bool is_only_words, lacks_words; /* the pattern; this subject */
    uint64_t n_subjects;
    bool found;
    struct sc_str whole;
    const int32_t *groups; /* of the last match; NULL when PCRE2 found it */
};

static bool load(struct sc_regex *r) {
    r->lib = dlopen(SC_SONAME_PCRE2_8, RTLD_NOW | RTLD_LOCAL | RTLD_NODELETE); /* unloading would leak its compiled code */
    bool ok = r->lib != NULL;
#define F(member, symbol) ok = ok && (r->member = (__typeof__(&symbol))(uintptr_t)dlsym(r->lib, #symbol));
    FUNCTIONS(F)
#undef F
    return ok;
}

static int abandon_match(pcre2_callout_block *block, void *data) {
    (void)block;
    (void)data;
    return PCRE2_ERROR_CALLOUT;
}

static struct sc_error *parse(struct sc_regex *r, struct sc_str pattern, const char *function) {
    struct sc_buf valid = {0};
    sc_utf8_repair(&valid, pattern.n ? pattern : SC_STR(""));
    struct sc_str text = {(const char *)valid.p, valid.n};
    struct sc_error *e = valid.failed ? sc_error_no_memory() : sc_rx_parse(&r->tree, text, function);
    sc_buf_free(&valid);
    return e;
}

static struct sc_error *compile(struct sc_regex *r, struct sc_str pattern, const char *function) {
    if (!load(r)) return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "regular expressions without PCRE2 (install the package libpcre2-8-0)"});
    SC_TRY(parse(r, pattern, function));
    r->matcher = sc_rx_matcher_new(&r->tree);
    r->data = r->data_new(r->tree.n_groups + 1, NULL);
    r->context = r->context_new(NULL);
    if (!r->matcher || !r->data || !r->context)
        return sc_error_no_memory();
    r->pcre_groups = r->ovector(r->data);
    r->set_callout(r->context, abandon_match, NULL);
    return NULL;
}

struct sc_error *sc_regex_open(struct sc_str pattern, const char *function, struct sc_regex **ret) {
    struct sc_regex *r = calloc(1, sizeof *r);
    SC_TRY_ALLOC(r);
    struct sc_error *e = compile(r, pattern, function);
    if (e)
        sc_regex_close(r);
    else
        *ret = r;
    return e;
}

void sc_regex_close(struct sc_regex *r) {
    if (!r) return;
    if (r->context) r->context_free(r->context);
    if (r->data) r->data_free(r->data);
    if (r->plain.code)
        r->code_free(r->plain.code);
    if (r->general.code)
        r->code_free(r->general.code);
    if (r->lib) dlclose(r->lib);
    sc_rx_matcher_free(r->matcher);
    sc_rx_tree_free(&r->tree);
    free(r);
}

void sc_regex_avoid_pcre(struct sc_regex *r) {
    r->tree.pcre_differs = true;
}

/* NULL when PCRE2 cannot run the pattern: it is too large, or a lookbehind varies in length. */
static const struct program *program_for(struct sc_regex *r, bool plain) {
    struct program *p = plain ? &r->plain : &r->general;
    if (!p->tried && !r->tree.pcre_differs) {
        struct sc_buf text = {.limit = PCRE_PATTERN_BYTES_MAX};
        int code;
        PCRE2_SIZE at;
        sc_rx_to_pcre(&r->tree, plain, &text);
        if (!text.failed)
            p->code = r->compile(text.p, text.n, PCRE2_DOTALL | (plain ? 0 : PCRE2_UTF), &code, &at, NULL);
        sc_buf_free(&text);
        p->jit = p->code && r->jit_compile(p->code, PCRE2_JIT_COMPLETE) == 0; /* otherwise it is interpreted */
        p->tried = true;
    }
    return p->code ? p : NULL;
}

/* The high bit of some byte is set if one of the eight is CR or not ASCII. */
static uint64_t unusual_bytes(const char *p) {
    const uint64_t ones = UINT64_C(0x0101010101010101);
    uint64_t word;
    memcpy(&word, p, sizeof word);
    return (word | ((word ^ ones * '\r') - ones)) & ones * 0x80;
}

/* ASCII without CR: on such text PCRE2's own \b, $ and dot mean what Java's do. */
static bool is_plain(struct sc_str s) {
    if (s.n < 8) {
        bool plain = true;
        for (size_t i = 0; i < s.n; i++)
            plain &= (unsigned char)s.p[i] < 0x80 && s.p[i] != '\r';
        return plain;
    }
    for (size_t i = 0; i + 8 < s.n; i += 8)
        if (unusual_bytes(s.p + i))
            return false;
    return !unusual_bytes(s.p + s.n - 8);
}

static bool is_valid(struct sc_str s, bool *ret_beyond_bmp) {
    for (size_t i = 0; i < s.n;) {
        int n = 1;
        if ((unsigned char)s.p[i] >= 0x80)
            n = sc_utf8_step(s.p + i, s.p + s.n);
        else if (i + 8 <= s.n && !unusual_bytes(s.p + i))
            n = 8;
        if (n < 0)
            return false;
        *ret_beyond_bmp |= n == 4;
        i += (size_t)n;
    }
    return true;
}

struct sc_error *sc_regex_start(struct sc_regex *r, struct sc_arena *a, struct sc_str *s) {
    if (s->n >= INT32_MAX)
        return sc_error_no_memory();
    if (!s->n)
        s->p = "";
    bool plain = is_plain(*s);
    bool beyond_bmp = false;
    if (!plain && !is_valid(*s, &beyond_bmp)) {
        SC_TRY(sc_utf8_repair_string(a, s));
        beyond_bmp = true;
    }
    if (++r->n_subjects == WORDS_AFTER_SUBJECTS)
        r->words = sc_rx_words(&r->tree, &r->is_only_words);
    r->lacks_words = r->words && sc_words_first(r->words, *s) == SC_WORDS_NONE;
    r->program = beyond_bmp && r->tree.pcre_differs_beyond_bmp ? NULL : program_for(r, plain);
    r->search = (struct sc_rx_search){.subject = *s, .steps_max = STEPS_BASE + (uint64_t)STEPS_PER_BYTE * s->n};
    r->found = false;
    r->set_limit(r->context, (uint32_t)SC_MIN(PCRE_STEPS_BASE + (uint64_t)PCRE_STEPS_PER_BYTE * s->n, INT32_MAX));
    return NULL;
}

/* False when PCRE2 gave up: at its limit of steps or of stack, or at a callout. */
static bool search_with_pcre(struct sc_regex *r) {
    struct sc_str s = r->search.subject;
    int n = (r->program->jit ? r->jit_match : r->match)(r->program->code, (PCRE2_SPTR)s.p, s.n, r->search.from,
                                                        PCRE2_NO_UTF_CHECK, r->data, r->context);
    r->groups = NULL;
    r->found = n >= 0;
    if (r->found)
        r->whole = (struct sc_str){s.p + r->pcre_groups[0], r->pcre_groups[1] - r->pcre_groups[0]};
    return r->found || n == PCRE2_ERROR_NOMATCH;
}

static struct sc_error *search_by_backtracking(struct sc_regex *r) {
    SC_TRY(sc_rx_search(r->matcher, &r->search, &r->groups));
    r->found = r->groups != NULL;
    if (r->found)
        r->whole = sc_str_sub(r->search.subject, (size_t)r->groups[0], (size_t)r->groups[1]);
    return NULL;
}

struct sc_error *sc_regex_next(struct sc_regex *r, bool *ret) {
    struct sc_str s = r->search.subject;
    *ret = false;
    if (r->lacks_words)
        return NULL;
    if (r->found) {
        size_t end = (size_t)(r->whole.p - s.p) + r->whole.n;
        if (!r->whole.n && end == s.n)
            return NULL;
        r->search.last_match_end = end;
        r->search.from = r->whole.n ? end : end + sc_char_bytes(s.p + end, s.p + s.n);
    }
    if (!r->program || !search_with_pcre(r)) {
        r->program = NULL;
        SC_TRY(search_by_backtracking(r));
    }
    *ret = r->found;
    return NULL;
}

struct sc_error *sc_regex_find(struct sc_regex *r, struct sc_arena *a, struct sc_str *s, bool *ret) {
    SC_TRY(sc_regex_start(r, a, s));
    return sc_regex_next(r, ret);
}

struct sc_error *sc_regex_test(struct sc_regex *r, struct sc_arena *a, struct sc_str s, bool *ret) {
    SC_TRY(sc_regex_start(r, a, &s));
    *ret = !r->lacks_words;
    return r->words && r->is_only_words ? NULL : sc_regex_next(r, ret);
}

struct sc_str sc_regex_match(const struct sc_regex *r) {
    return r->whole;
}

uint32_t sc_regex_groups(const struct sc_regex *r) {
    return r->tree.n_groups;
}

struct sc_error *sc_regex_group(struct sc_regex *r, uint32_t k, struct sc_str *ret) {
    if (k && !r->groups && r->tree.pcre_groups_differ) {
        r->program = NULL;
        SC_TRY(search_by_backtracking(r));
    }
    size_t start = r->groups ? (size_t)r->groups[2 * k] : r->pcre_groups[2 * k];
    size_t end = r->groups ? (size_t)r->groups[2 * k + 1] : r->pcre_groups[2 * k + 1];
    *ret = start == SIZE_MAX || end < start ? (struct sc_str){0} : sc_str_sub(r->search.subject, start, end);
    return NULL;
}

int sc_regex_name(const struct sc_regex *r, struct sc_str name) {
    return sc_rx_group_named(&r->tree, name);
}

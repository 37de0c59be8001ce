#include "index.h"

#include <stdlib.h>

#include "../marks.h"

#define CHUNK ((size_t)64 << 10)

struct marks {
    uint64_t quote, slash, punct, apostrophe, control; /* a bit a byte; slash: backslashes */
};

enum { QUOTE = 1, SLASH = 2, PUNCT = 4, APOSTROPHE = 8, CONTROL = 16 };

static uint8_t class_of(unsigned char c) {
    switch (c) {
    case '"': return QUOTE;
    case '\\': return SLASH;
    case '\'': return APOSTROPHE;
    case '{': case '}': case '[': case ']': case ':': case ',': return PUNCT;
    default: return c < 0x20 ? CONTROL : 0;
    }
}

static struct marks marks_plain(const char *p) {
    struct marks m = {0};
    for (unsigned i = 0; i < 64; i++) {
        unsigned c = class_of((unsigned char)p[i]);
        m.quote |= (uint64_t)(c & 1) << i;
        m.slash |= (uint64_t)(c >> 1 & 1) << i;
        m.punct |= (uint64_t)(c >> 2 & 1) << i;
        m.apostrophe |= (uint64_t)(c >> 3 & 1) << i;
        m.control |= (uint64_t)(c >> 4) << i;
    }
    return m;
}

#ifdef __x86_64__
SC_MARKS_AVX2 static inline __m256i punct(__m256i v) { /* [ and ] are { and } without a bit */
    __m256i low = _mm256_or_si256(v, _mm256_set1_epi8(0x20));
    return _mm256_or_si256(_mm256_or_si256(_mm256_cmpeq_epi8(low, _mm256_set1_epi8('{')), _mm256_cmpeq_epi8(low, _mm256_set1_epi8('}'))),
                           _mm256_or_si256(_mm256_cmpeq_epi8(v, _mm256_set1_epi8(':')), _mm256_cmpeq_epi8(v, _mm256_set1_epi8(','))));
}

SC_MARKS_AVX2 static inline struct marks marks_avx2(const char *p) {
    __m256i a = sc_marks_load(p), b = sc_marks_load(p + 32), last = _mm256_set1_epi8(0x1f);
    return (struct marks){sc_marks_equal_avx2(p, '"'), sc_marks_equal_avx2(p, '\\'), sc_marks_of(punct(a), punct(b)), sc_marks_equal_avx2(p, '\''),
                          sc_marks_of(_mm256_cmpeq_epi8(_mm256_max_epu8(a, last), last), _mm256_cmpeq_epi8(_mm256_max_epu8(b, last), last))};
}
#elif defined __aarch64__
static inline uint8x16_t punct(uint8x16_t v) { /* [ and ] are { and } without a bit */
    uint8x16_t low = v | vdupq_n_u8(0x20);
    return vceqq_u8(low, vdupq_n_u8('{')) | vceqq_u8(low, vdupq_n_u8('}')) | vceqq_u8(v, vdupq_n_u8(':')) | vceqq_u8(v, vdupq_n_u8(','));
}

static inline uint8x16_t control(uint8x16_t v) { return vcltq_u8(v, vdupq_n_u8(0x20)); }

static inline struct marks marks_neon(const char *p) {
    uint8x16x4_t v = sc_marks_load(p);
    uint8x16_t a = v.val[0], b = v.val[1], c = v.val[2], d = v.val[3];
    return (struct marks){sc_marks_equal_neon(p, '"'), sc_marks_equal_neon(p, '\\'), sc_marks_of(punct(a), punct(b), punct(c), punct(d)),
                          sc_marks_equal_neon(p, '\''), sc_marks_of(control(a), control(b), control(c), control(d))};
}
#endif

/* What one block leaves for the next. */
struct carry {
    uint64_t in_string; /* all ones inside quotes */
    uint64_t escaped;   /* bit 0: the next byte is */
    uint64_t slashes;
    uint64_t odd;       /* anything that the fast pass does not take: see below */
};

/* Characters behind an odd number of backslashes. */
static inline uint64_t escaped_by(uint64_t slash, struct carry *c) {
    const uint64_t odd_bits = UINT64_C(0xaaaaaaaaaaaaaaaa);
    if (SC_LIKELY(!slash)) {
        uint64_t r = c->escaped;
        c->escaped = 0;
        return r;
    }
    uint64_t starts = slash & ~c->escaped, ends = ((starts << 1 | odd_bits) - starts) ^ odd_bits, r = ends ^ (slash | c->escaped);
    c->escaped = (ends & slash) >> 63;
    return r;
}

__attribute__((always_inline)) static inline uint32_t *put_marks(uint32_t *to, struct marks m, uint64_t live, uint32_t from, bool control_chars, struct carry *c) {
    uint64_t quotes = m.quote & ~escaped_by(m.slash, c) & live, inside = sc_marks_inside(quotes, &c->in_string);
    uint64_t bits = (m.punct & ~inside & live) | quotes;
    c->slashes |= m.slash;
    c->odd |= (m.apostrophe & ~inside & live) | (control_chars ? 0 : m.control & inside & live);
    return sc_marks_put(to, bits, from);
}

/* Bytes from … end - 1 of n; `from` is a multiple of 64. */
#define PASS(name, marks_of)                                                                                                  \
    static uint32_t *name(uint32_t *to, const char *p, size_t from, size_t end, size_t n, bool control_chars, struct carry *c) { \
        for (size_t i = from; i < end; i += 64) {                                                                             \
            uint64_t live = n - i < 64 ? ((uint64_t)1 << (n - i)) - 1 : ~(uint64_t)0;                                         \
            to = put_marks(to, marks_of(p + i), live, (uint32_t)i, control_chars, c);                                         \
        }                                                                                                                     \
        return to;                                                                                                            \
    }

PASS(pass_plain, marks_plain)
#ifdef __x86_64__
SC_MARKS_AVX2 PASS(pass_avx2, marks_avx2)
#elif defined __aarch64__
PASS(pass_neon, marks_neon)
#endif

void sc_json_index_init(struct sc_json_index *x) {
    *x = (struct sc_json_index){0};
#ifdef __x86_64__
    x->simd = sc_marks_have_avx2();
#elif defined __aarch64__
    x->simd = true;
#endif
}

void sc_json_index_free(struct sc_json_index *x) {
    free(x->at);
    free(x->copy);
    x->at = NULL;
    x->copy = NULL;
    x->cap = 0;
    x->copy_cap = 0;
}

/* Room for `more` further positions and the two at the end. */
static struct sc_error *reserve(struct sc_json_index *x, uint32_t more) {
    if (x->cap - x->n >= more + 2) return NULL;
    uint32_t cap = SC_MAX(x->cap * 2, x->n + more + 2);
    uint32_t *at = realloc(x->at, cap * sizeof *at);
    SC_TRY_ALLOC(at);
    x->at = at;
    x->cap = cap;
    return NULL;
}

/* Blanks a comment that begins at p[i]; returns the position behind it, i when there is none. */
static size_t blank_comment(char *p, size_t n, size_t i) {
    size_t k = i + 2;
    if (i + 1 >= n || p[i] != '/' || (p[i + 1] != '/' && p[i + 1] != '*')) return i;
    if (p[i + 1] == '/')
        while (k < n && p[k] != '\n' && p[k] != '\r') k++;
    else
        while (k < n && !(p[k - 1] == '*' && p[k] == '/' && k > i + 2)) k++;
    k = SC_MIN(k + (p[i + 1] == '*'), n);
    memset(p + i, ' ', k - i);
    return k;
}

static struct sc_error *copy_text(struct sc_json_index *x, const char **text, size_t n) {
    if (x->copy_cap < n + SC_JSON_SLACK) {
        char *more = realloc(x->copy, n + SC_JSON_SLACK);
        SC_TRY_ALLOC(more);
        x->copy = more;
        x->copy_cap = n + SC_JSON_SLACK;
    }
    memcpy(x->copy, *text, n);
    memset(x->copy + n, 0, SC_JSON_SLACK);
    *text = x->copy;
    return NULL;
}

/* Byte by byte: single quotes, comments. Apostrophes around strings stay, their places are listed as quotes are. */
static struct sc_error *relaxed(struct sc_json_index *x, const struct sc_json_syntax *s, const char **text, size_t n, bool *ok) {
    if (s->comments) SC_TRY(copy_text(x, text, n));
    const char *p = *text;
    char quote = 0;
    uint32_t depth = 0;
    uint32_t first_value_marks = 0; /* of the first object or array, once it has ended without a defect */
    *ok = true;
    x->slashes = true;
    x->n = 0;
    for (size_t i = 0; i < n; i++) {
        char c = p[i];
        if (quote) {
            *ok &= (unsigned char)c >= 0x20 || s->control_chars;
            i += c == '\\';
            if (c != quote) continue;
            quote = 0;
        } else if (c == '"' || (c == '\'' && !s->no_single_quotes)) {
            quote = c;
        } else if (s->comments && c == '/') {
            size_t end = blank_comment(x->copy, n, i);
            i = end > i ? end - 1 : i;
            continue;
        } else if (class_of((unsigned char)c) != PUNCT) {
            continue;
        }
        SC_TRY(reserve(x, 1));
        x->at[x->n++] = (uint32_t)i;
        if (c == '{' || c == '[') depth++;
        if ((c == '}' || c == ']') && depth && !--depth && *ok && !first_value_marks) first_value_marks = x->n;
    }
    SC_TRY(reserve(x, 0));
    *ok &= !quote;
    if (!*ok && first_value_marks) { /* Spark does not read what follows the first value */
        x->n = first_value_marks;
        *ok = true;
    }
    x->at[x->n] = x->at[x->n + 1] = (uint32_t)n;
    return NULL;
}

struct sc_error *sc_json_index_make(struct sc_json_index *x, const struct sc_json_syntax *s, const char **p, size_t n, bool *ok) {
    *ok = n <= SC_JSON_BYTES_MAX;
    if (!*ok) return NULL;
    if (s->comments) return relaxed(x, s, p, n, ok);
    struct carry c = {0};
    x->n = 0;
    for (size_t from = 0; from < n || !from; from += CHUNK) {
        size_t end = SC_MIN(n, from + CHUNK);
        SC_TRY(reserve(x, (uint32_t)(end - from) + SC_MARKS_SPARE));
        uint32_t *to = x->at + x->n;
#ifdef __x86_64__
        to = x->simd ? pass_avx2(to, *p, from, end, n, s->control_chars, &c) : pass_plain(to, *p, from, end, n, s->control_chars, &c);
#elif defined __aarch64__
        to = (x->simd ? pass_neon : pass_plain)(to, *p, from, end, n, s->control_chars, &c);
#else
        to = pass_plain(to, *p, from, end, n, s->control_chars, &c);
#endif
        x->n = (uint32_t)(to - x->at);
    }
    if (c.odd || c.in_string) return relaxed(x, s, p, n, ok); /* it has apostrophes outside strings, or is wrong */
    x->at[x->n] = x->at[x->n + 1] = (uint32_t)n;
    x->slashes = c.slashes != 0;
    return NULL;
}

/* Private: one pass over a line of standard JSON, without an index. Whatever these functions accept means the same
 * under every option; NULL says only that the text is for token.h to judge.
 *
 * The text ends with a control character at the latest, and has SC_JSON_SLACK readable bytes behind that. */
#ifndef SC_JSON_STRICT_H
#define SC_JSON_STRICT_H

#include "base/buf.h"
#include "base/map.h"
#include "roles/common/value/numeral.h"
#include "token.h"

#ifdef __SSE2__
#include <emmintrin.h>
#elif defined __aarch64__
#include <arm_neon.h>
#endif

#define JSON_STRICT_DEPTH_MAX 32u
#define JSON_KEY_BYTES 32u
#define JSON_INLINE __attribute__((always_inline)) static inline

/* ---- 16 bytes as a bit each ---- */

#ifdef __SSE2__
JSON_INLINE __m128i json_load(const char *p) {
    return _mm_loadu_si128((const __m128i *)(const void *)p);
}

JSON_INLINE uint32_t json_same_bytes(const char *p, const char *q) {
    return (uint32_t)_mm_movemask_epi8(_mm_cmpeq_epi8(json_load(p), json_load(q)));
}

/* The bytes that equal a or b, or are at most `most`. */
JSON_INLINE uint32_t json_stops(const char *p, char a, char b, char most) {
    __m128i v = json_load(p), low = _mm_cmpeq_epi8(_mm_min_epu8(v, _mm_set1_epi8(most)), v);
    __m128i named = _mm_or_si128(_mm_cmpeq_epi8(v, _mm_set1_epi8(a)), _mm_cmpeq_epi8(v, _mm_set1_epi8(b)));
    return (uint32_t)_mm_movemask_epi8(_mm_or_si128(low, named));
}
#elif defined __aarch64__
JSON_INLINE uint32_t json_bits_of(uint8x16_t comparison) {
    uint8x16_t bits = comparison & vreinterpretq_u8_u64(vdupq_n_u64(UINT64_C(0x8040201008040201)));
    return vaddvq_u16(vreinterpretq_u16_u8(vzip1q_u8(bits, vextq_u8(bits, bits, 8))));
}

JSON_INLINE uint32_t json_same_bytes(const char *p, const char *q) {
    return json_bits_of(vceqq_u8(vld1q_u8((const uint8_t *)p), vld1q_u8((const uint8_t *)q)));
}

JSON_INLINE uint32_t json_stops(const char *p, char a, char b, char most) {
    uint8x16_t v = vld1q_u8((const uint8_t *)p);
    uint8x16_t named = vceqq_u8(v, vdupq_n_u8((uint8_t)a)) | vceqq_u8(v, vdupq_n_u8((uint8_t)b));
    return json_bits_of(named | vcleq_u8(v, vdupq_n_u8((uint8_t)most)));
}
#else
JSON_INLINE uint32_t json_same_bytes(const char *p, const char *q) {
    uint32_t bits = 0;
    for (unsigned i = 0; i < 16; i++)
        bits |= (uint32_t)(p[i] == q[i]) << i;
    return bits;
}

JSON_INLINE uint32_t json_stops(const char *p, char a, char b, char most) {
    uint32_t bits = 0;
    for (unsigned i = 0; i < 16; i++)
        bits |= (uint32_t)(p[i] == a || p[i] == b || (unsigned char)p[i] <= (unsigned char)most) << i;
    return bits;
}
#endif

/* A copy of a text, with its end and slack, in a buffer that stays empty. NULL: out of memory. */
const char *json_strict_copy(struct sc_buf *room, struct sc_str text);

/* ---- values: each function returns what follows the one at p ---- */

JSON_INLINE const char *json_spaces(const char *p) {
    while (SC_UNLIKELY(*p == ' '))
        p++;
    return p;
}

const char *json_strict_escape(const char *backslash);

JSON_INLINE const char *json_strict_string(const char *quote, struct json_token *t) {
    const char *p = quote + 1;
    t->kind = JK_STRING;
    t->escaped = t->integral = t->word = false;
    for (;;) {
        uint32_t stops = json_stops(p, '"', '\\', 0x1f);
        if (!stops) {
            p += 16;
            continue;
        }
        p += __builtin_ctz(stops);
        if (SC_LIKELY(*p == '"'))
            break;
        t->escaped = true;
        if (*p != '\\' || !(p = json_strict_escape(p)))
            return NULL;
    }
    t->text.p = quote + 1;
    t->text.n = (size_t)(p - quote - 1);
    return p + 1;
}

/* A name and its colon. */
JSON_INLINE const char *json_strict_name(const char *p, struct json_token *t) {
    p = json_spaces(p);
    if (*p != '"' || !(p = json_strict_string(p, t)))
        return NULL;
    p = json_spaces(p);
    return *p == ':' ? json_spaces(p + 1) : NULL;
}

/* A number that numeral.h reads, as most are. */
JSON_INLINE const char *json_strict_numeral(const char *p, struct sc_numeral *ret) {
    uint32_t stops = json_stops(p, '}', ']', ',');
    if (!stops && p[15] >= '0' && p[15] <= '9') /* the text goes on */
        stops = json_stops(p + 16, '}', ']', ',') << 16;
    size_t n = (size_t)__builtin_ctz(stops | 1u << 31);
    if (!stops || !n || !sc_numeral_read((struct sc_str){p, n}, ret))
        return NULL;
    return p[ret->minus] == '0' && (unsigned)(p[ret->minus + 1] - '0') <= 9 ? NULL : p + n;
}

/* Any number, true, false or null. */
const char *json_strict_scalar(const char *p, struct json_token *t);
/* Any value. `depth`: of the brackets around it. */
const char *json_strict_skip(const char *p, uint32_t depth);

/* Behind the line end that follows a record. */
JSON_INLINE const char *json_strict_line_end(const char *p) {
    p = json_spaces(p);
    p += *p == '\r';
    return *p == '\n' ? p + 1 : NULL;
}

/* ---- names: the records of a file mostly have the same ones in the same order ---- */

struct json_key {
    char text[JSON_KEY_BYTES]; /* as last seen, from behind the bracket or comma up to the value */
    uint32_t n, mask;          /* its bytes, and a bit for each; n 0: it is too long */
    struct json_key *next;     /* that followed it last time */
    struct sc_str name;
    bool is_bound; /* the user has set `target` */
    void *target;
    struct json_keys *inner; /* of its value; the user's */
};

struct json_keys {
    struct json_key start; /* whose `next` is the first */
    struct sc_map by_name;
};

const char *json_find_key(struct sc_arena *a, struct json_keys *keys, const char *p, struct json_key **key);

/* Moves *key on to the member that begins at p, and returns where its value does. Keys are kept in `a`, up to a limit.
 */
JSON_INLINE const char *json_next_key(struct sc_arena *a, struct json_keys *keys, const char *p,
                                      struct json_key **key) {
    struct json_key *k = (*key)->next;
    if (SC_LIKELY(k && k->n)) {
        uint32_t same = json_same_bytes(p, k->text) | json_same_bytes(p + 16, k->text + 16) << 16;
        if (SC_LIKELY(!(k->mask & ~same))) {
            *key = k;
            return json_spaces(p + k->n);
        }
    }
    struct json_key *found = *key; /* a copy, so that the caller's can stay in a register */
    p = json_find_key(a, keys, p, &found);
    *key = found;
    return p;
}

/* ---- files whose lines are not of this kind are tried ever more rarely ---- */

JSON_INLINE bool json_is_due(struct sc_json_backoff *b) {
    if (SC_LIKELY(!b->wait))
        return true;
    b->wait--;
    return false;
}

/* Returns the length of the line from `line` to `end`, or 0 if that is NULL. */
JSON_INLINE size_t json_attempt(struct sc_json_backoff *b, const char *line, const char *end) {
    b->misses = end ? 0 : SC_MIN(b->misses + 1, 10u);
    b->wait = (1u << b->misses) / 4;
    return end ? (size_t)(end - line) : 0;
}

#endif

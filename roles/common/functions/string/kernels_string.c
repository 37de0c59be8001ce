/* Functions of strings. Positions count characters; in a string of ASCII only they are bytes, which is looked at first.
 * Parts of an argument are not copied: they refer to its bytes, which live as long as the batch. */
#include "base/utf8.h"
#include "converters.h"
#include "roles/common/column/collation.h"
#include "roles/common/column/short_string.h"
#include "roles/common/value/string/chars.h"
#include "roles/common/value/string/find.h"
#include "roles/common/expr/eval/kernel.h"
#include "roles/common/value/string/unicode.h"

/* A part of an argument's bytes. */
static void put(struct sc_call *c, uint32_t i, const char *p, size_t n) { ((struct sc_strv *)c->out)[i] = sc_strv_make(p, (uint32_t)n); }

static bool is_binary(const struct sc_call *c) { return c->e->args[0]->type->id == SC_T_BINARY; }

static struct sc_error *k_length(struct sc_call *c) {
    int32_t *o = c->out;
    bool bytes = is_binary(c);
    SC_EACH(c, i) {
        struct sc_str s = sc_arg_str(c, 0, i);
        o[i] = (int32_t)(bytes ? s.n : sc_chars(s));
    }
    return NULL;
}

/* ---- parts ---- */

static struct sc_error *k_substring(struct sc_call *c) {
    bool bytes = is_binary(c);
    SC_EACH(c, i) {
        int64_t len = c->n_args > 2 ? SC_ARG(c, int32_t, 2, i) : INT32_MAX;
        struct sc_str part = sc_substring(sc_arg_str(c, 0, i), SC_ARG(c, int32_t, 1, i), len, bytes);
        put(c, i, part.p, part.n);
    }
    return NULL;
}

/* Is the character at p one of those in set? */
static bool in_set(const char *p, size_t n, struct sc_str set) {
    for (size_t i = 0; i < set.n;) {
        size_t k = sc_char_bytes(set.p + i, set.p + set.n);
        if (k == n && memcmp(set.p + i, p, n) == 0) return true;
        i += k;
    }
    return false;
}

static struct sc_error *k_trim(struct sc_call *c) {
    bool left = c->e->fn != SC_F_RTRIM, right = c->e->fn != SC_F_LTRIM;
    SC_EACH(c, i) {
        struct sc_str s = sc_arg_str(c, 0, i), set = c->n_args > 1 ? sc_arg_str(c, 1, i) : SC_STR(" ");
        if (set.n == 1 && set.p[0] >= 0 && s.n && s.p[0] != set.p[0] && s.p[s.n - 1] != set.p[0]) {
            ((struct sc_strv *)c->out)[i] = SC_ARG(c, struct sc_strv, 0, i);
            continue;
        }
        while (left && s.n) {
            size_t k = sc_char_bytes(s.p, s.p + s.n);
            if (!in_set(s.p, k, set)) break;
            s.p += k;
            s.n -= k;
        }
        while (right && s.n) {
            size_t k = 1;
            while (k < s.n && k < 4 && ((unsigned char)s.p[s.n - k] & 0xc0) == 0x80) k++;
            if (!in_set(s.p + s.n - k, k, set)) break;
            s.n -= k;
        }
        put(c, i, s.p, s.n);
    }
    return NULL;
}

/* ---- new strings ---- */

/* Room for n bytes of a result; the caller fills them and calls put. */
static char *room(struct sc_call *c, size_t n) { return n > INT32_MAX ? NULL : sc_arena_alloc(c->heap, n); }

#define CONCAT_ROWS 64u

/* An argument at a time for some rows, whose branches are then alike. A short part is copied with its padding, for
 * which there is room. */
static struct sc_error *k_concat(struct sc_call *c) {
    for (uint32_t first = 0; first < c->n; first += CONCAT_ROWS) {
        const uint32_t m = SC_MIN(c->n - first, CONCAT_ROWS);
        uint32_t rows[CONCAT_ROWS];
        size_t lengths[CONCAT_ROWS] = {0}, bytes = 0, longest = 0;
        char *ends[CONCAT_ROWS];
        for (uint32_t j = 0; j < m; j++)
            rows[j] = c->rows ? c->rows[first + j] : first + j;
        for (const struct sc_vec *arg = c->args; arg < c->args + c->n_args; arg++) {
            const struct sc_strv *parts = arg->data;
            for (uint32_t j = 0, mask = arg->form == SC_CONST ? 0 : UINT32_MAX; j < m; j++)
                lengths[j] += parts[rows[j] & mask].n;
        }
        for (uint32_t j = 0; j < m; j++) {
            bytes += lengths[j] + SC_STRV_INLINE;
            longest = SC_MAX(longest, lengths[j]);
        }
        char small[CONCAT_ROWS * 2 * SC_STRV_INLINE], *to = longest <= SC_STRV_INLINE ? small
                                                            : longest > INT32_MAX     ? NULL
                                                                                      : sc_arena_alloc(c->heap, bytes);
        SC_TRY_ALLOC(to);
        for (uint32_t j = 0; j < m; to += lengths[j++] + SC_STRV_INLINE)
            ends[j] = to;
        for (const struct sc_vec *arg = c->args; arg < c->args + c->n_args; arg++) {
            const struct sc_strv *parts = arg->data;
            for (uint32_t j = 0, mask = arg->form == SC_CONST ? 0 : UINT32_MAX; j < m; j++)
                ends[j] = sc_strv_append(ends[j], &parts[rows[j] & mask]);
        }
        for (uint32_t j = 0; j < m; j++)
            sc_strv_store((struct sc_strv *)c->out + rows[j], ends[j] - lengths[j], (uint32_t)lengths[j],
                          ends[j] + SC_STRV_INLINE);
    }
    return NULL;
}

/* ICU, once a string has needed it. */
struct case_local {
    struct sc_local base;
    struct sc_case_map *map;
};
static void free_case(struct sc_local *l) {
    sc_case_map_close(((struct case_local *)l)->map);
    free(l);
}
static struct sc_error *map_case(struct sc_call *c, struct sc_str s, bool upper, char **ret, size_t *ret_n) {
    if (!*c->local) {
        struct case_local *l = calloc(1, sizeof *l);
        SC_TRY_ALLOC(l);
        l->base.free = free_case;
        *c->local = &l->base;
        SC_TRY(sc_case_map_open(upper, sc_collation_locale(c->e->type->collation), &l->map));
    }
    return sc_case_map(((struct case_local *)*c->local)->map, c->heap, s, ret, ret_n);
}

static inline uint64_t word_at(const char *p) {
    uint64_t word;
    memcpy(&word, p, sizeof word);
    return word;
}

typedef unsigned char bytes16 __attribute__((vector_size(16)));

/* Gives the 26 letters from `first` on the other case. */
static inline bytes16 flip_letters(bytes16 x, unsigned char first) { return x ^ ((bytes16)(x - first < 26) & 32); }

static inline bool has_only_ascii(bytes16 x) {
    uint64_t words[2];
    memcpy(words, &x, sizeof words);
    return !((words[0] | words[1]) & UINT64_C(0x8080808080808080));
}

/* The last block overlaps the one before; a string of 13 to 15 bytes is two such halves. False: it has more than ASCII. */
static inline bool flip_long(char *to, struct sc_str s, unsigned char first) {
    bytes16 x, all = {0};
    if (s.n < sizeof x) {
        x = (bytes16)(uint64_t __attribute__((vector_size(16)))){word_at(s.p), word_at(s.p + s.n - 8)};
        all = flip_letters(x, first);
        memcpy(to, &all, 8);
        memcpy(to + s.n - 8, (const char *)&all + 8, 8);
    }
    for (size_t k = 0; s.n >= sizeof x && k < s.n; k += sizeof x) {
        const size_t at = SC_MIN(k, s.n - sizeof x);
        memcpy(&x, s.p + at, sizeof x);
        all |= x = flip_letters(x, first);
        memcpy(to + at, &x, sizeof x);
    }
    return has_only_ascii(all);
}

static struct sc_error *k_case(struct sc_call *c) {
    const bool upper = c->e->fn == SC_F_UPPER;
    const unsigned char first = upper ? 'a' : 'A';
    SC_EACH(c, i) {
        const struct sc_strv *s = &SC_ARG(c, struct sc_strv, 0, i);
        char *to;
        size_t n = s->n;
        if (n <= SC_STRV_INLINE) { /* the byte of its length is below every letter */
            bytes16 x;
            memcpy(&x, s, sizeof x);
            x = flip_letters(x, first);
            memcpy((struct sc_strv *)c->out + i, &x, sizeof x);
            if (has_only_ascii(x)) continue;
        } else {
            SC_TRY_ALLOC(to = room(c, n));
            if (flip_long(to, (struct sc_str){s->ptr, n}, first)) {
                put(c, i, to, n);
                continue;
            }
        }
        SC_TRY(map_case(c, sc_strv_str(s), upper, &to, &n));
        put(c, i, to, n);
    }
    return NULL;
}

struct sc_error *sc_kernel_replace(struct sc_call *c) {
    SC_EACH(c, i) {
        struct sc_str s = sc_arg_str(c, 0, i), find = sc_arg_str(c, 1, i), with = c->n_args > 2 ? sc_arg_str(c, 2, i) : SC_STR("");
        const char *p = s.p, *end = s.p + s.n, *hit = find.n ? sc_find(s, find) : NULL;
        if (!hit) {
            put(c, i, s.p, s.n);
            continue;
        }
        size_t most = s.n; /* only a result that grows has to be measured first */
        for (const char *at = hit; with.n > find.n && at; at = sc_find((struct sc_str){at + find.n, (size_t)(end - at) - find.n}, find)) most += with.n - find.n;
        char *to = room(c, most), *o = to;
        SC_TRY_ALLOC(to);
        if (find.n == 1 && with.n == 1) {
            const char old = find.p[0], new = with.p[0];
            for (size_t k = 0; k < s.n; k++) to[k] = p[k] == old ? new : p[k];
            put(c, i, to, s.n);
            continue;
        }
        for (; hit; hit = sc_find((struct sc_str){p, (size_t)(end - p)}, find)) {
            o = mempcpy(o, p, (size_t)(hit - p));
            if (with.n) o = mempcpy(o, with.p, with.n);
            p = hit + find.n;
        }
        o = mempcpy(o, p, (size_t)(end - p));
        put(c, i, to, (size_t)(o - to));
    }
    return NULL;
}

static struct sc_error *k_pad(struct sc_call *c) {
    bool left = c->e->fn == SC_F_LPAD, bytes = is_binary(c);
    SC_EACH(c, i) {
        struct sc_str s = sc_arg_str(c, 0, i), pad = c->n_args > 2 ? sc_arg_str(c, 2, i) : SC_STR(" ");
        int64_t want = SC_MAX(SC_ARG(c, int32_t, 1, i), 0), have = (int64_t)(bytes ? s.n : sc_chars(s)), pad_chars = (int64_t)(bytes ? pad.n : sc_chars(pad));
        if (want <= have || !pad_chars) {
            put(c, i, s.p, bytes ? (size_t)SC_MIN(want, have) : sc_skip_chars(s, want));
            continue;
        }
        int64_t fill = want - have;
        size_t whole = (size_t)fill, rest = 0, extra;
        if (pad_chars > 1) {
            whole = (size_t)(fill / pad_chars);
            rest = bytes ? (size_t)(fill % pad_chars) : sc_skip_chars(pad, fill % pad_chars);
        }
        if (!sc_size_mul(whole, pad.n, &extra)) return sc_error_no_memory();
        char *to = room(c, s.n + extra + rest), *o = to;
        SC_TRY_ALLOC(to);
        if (!left) o = mempcpy(o, s.p, s.n);
        if (whole) o = sc_repeat(o, pad, whole * pad.n);
        if (rest) o = mempcpy(o, pad.p, rest);
        if (left) o = mempcpy(o, s.p, s.n);
        put(c, i, to, (size_t)(o - to));
    }
    return NULL;
}

static struct sc_error *k_reverse(struct sc_call *c) {
    SC_EACH(c, i) {
        struct sc_str s = sc_arg_str(c, 0, i);
        char small[SC_STRV_INLINE], *to = s.n > SC_STRV_INLINE ? room(c, s.n) : small, *o = to + s.n;
        SC_TRY_ALLOC(to);
        const bool is_bytewise = is_binary(c) || sc_is_ascii(s);
        for (size_t k = 0; is_bytewise && s.n >= 8 && k < s.n; k += 8) {
            const size_t at = SC_MIN(k, s.n - 8);
            memcpy(o - at - 8, &(uint64_t){__builtin_bswap64(word_at(s.p + at))}, 8);
        }
        for (size_t k = 0; is_bytewise && s.n < 8 && k < s.n; k++) *--o = s.p[k];
        for (size_t k = 0; !is_bytewise && k < s.n;) {
            size_t n = sc_char_bytes(s.p + k, s.p + s.n);
            o -= n;
            memcpy(o, s.p + k, n);
            k += n;
        }
        put(c, i, to, s.n);
    }
    return NULL;
}

/* ---- searches ---- */

static struct sc_error *k_affix(struct sc_call *c) {
    uint8_t *o = c->out;
    bool starts = c->e->fn == SC_F_STARTS_WITH;
    SC_EACH(c, i) {
        const struct sc_strv *s = &SC_ARG(c, struct sc_strv, 0, i), *part = &SC_ARG(c, struct sc_strv, 1, i);
        if (!starts) {
            o[i] = sc_str_ends(sc_strv_str(s), sc_strv_str(part));
            continue;
        }
        const uint64_t differ = (word_at((const char *)s) ^ word_at((const char *)part)) >> 32; /* in the first four bytes */
        o[i] = (s->n >= part->n) & !(differ & ((UINT64_C(1) << 8 * SC_MIN(part->n, 4u)) - 1));
        if (part->n > 4 && o[i]) o[i] = sc_str_starts(sc_strv_str(s), sc_strv_str(part));
    }
    return NULL;
}

SC_WIDE static struct sc_error *k_contains(struct sc_call *c) {
    uint8_t *o = c->out;
    size_t probe = 0;
    SC_EACH(c, i)
        o[i] = sc_find_next(sc_arg_str(c, 0, i), sc_arg_str(c, 1, i), &probe) != NULL;
    return NULL;
}

static struct sc_error *k_instr(struct sc_call *c) {
    int32_t *o = c->out;
    size_t probe = 0;
    SC_EACH(c, i) {
        struct sc_str s = sc_arg_str(c, 0, i), find = sc_arg_str(c, 1, i);
        const char *hit = find.n ? sc_find_next(s, find, &probe) : s.p;
        o[i] = hit ? (int32_t)sc_chars((struct sc_str){s.p, (size_t)(hit - s.p)}) + 1 : 0;
    }
    return NULL;
}

#define S SC_M_STR
#define SB (SC_M_STR | SC_M(BINARY))
#define I SC_M(INT)
static const struct sc_kernel sc_kernels_string_table[] = {
    {SC_F_LENGTH, 0, {SB}, I, k_length},
    {SC_F_SUBSTRING, 0, {SB, I}, SB, k_substring},
    {SC_F_SUBSTRING, 0, {SB, I, I}, SB, k_substring},
    {SC_F_TRIM, 0, {S}, S, k_trim}, {SC_F_TRIM, 0, {S, S}, S, k_trim},
    {SC_F_LTRIM, 0, {S}, S, k_trim}, {SC_F_LTRIM, 0, {S, S}, S, k_trim},
    {SC_F_RTRIM, 0, {S}, S, k_trim}, {SC_F_RTRIM, 0, {S, S}, S, k_trim},
    {SC_F_UPPER, 0, {S}, S, k_case}, {SC_F_LOWER, 0, {S}, S, k_case},
    {SC_F_CONCAT, SC_K_VARIADIC, {SB, SB}, SB, k_concat},
    {SC_F_REPLACE, 0, {S, S}, S, sc_kernel_replace}, {SC_F_REPLACE, 0, {S, S, S}, S, sc_kernel_replace},
    {SC_F_LPAD, 0, {SB, I}, SB, k_pad}, {SC_F_LPAD, 0, {SB, I, SB}, SB, k_pad},
    {SC_F_RPAD, 0, {SB, I}, SB, k_pad}, {SC_F_RPAD, 0, {SB, I, SB}, SB, k_pad},
    {SC_F_REVERSE, 0, {SB}, SB, k_reverse},
    {SC_F_STARTS_WITH, 0, {SB, SB}, SC_M(BOOLEAN), k_affix}, {SC_F_ENDS_WITH, 0, {SB, SB}, SC_M(BOOLEAN), k_affix},
    {SC_F_CONTAINS, 0, {SB, SB}, SC_M(BOOLEAN), k_contains}, {SC_F_INSTR, 0, {S, S}, I, k_instr},
};
SC_KERNELS(sc_kernels_string);

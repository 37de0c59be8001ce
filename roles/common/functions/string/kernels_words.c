/* More functions of strings: parts between delimiters, distances, masks, and what is done character by character. */
#include <math.h>

#include "base/buf.h"
#include "base/utf8.h"
#include "roles/common/column/collation.h"
#include "roles/common/column/short_string.h"
#include "roles/common/value/string/chars.h"
#include "roles/common/value/string/find.h"
#include "roles/common/expr/eval/kernel.h"
#include "roles/common/value/string/unicode.h"

static void put(struct sc_call *c, uint32_t i, struct sc_str s) { ((struct sc_strv *)c->out)[i] = sc_strv_make(s.p, (uint32_t)s.n); }
static bool is_binary(const struct sc_call *c) { return c->e->args[0]->type->id == SC_T_BINARY; }
static void put_text(struct sc_buf *b, struct sc_str s) { sc_put_bytes(b, s.p, s.n); }

/* ---- single characters and lengths ---- */

static struct sc_error *k_ascii(struct sc_call *c) {
    SC_EACH(c, i) {
        const char first = SC_ARG(c, struct sc_strv, 0, i).prefix[0]; /* 0 if it is empty */
        struct sc_str s = sc_arg_str(c, 0, i);
        ((int32_t *)c->out)[i] = first >= 0 ? first : sc_utf8_step(s.p, s.p + s.n) < 0 ? 0xfffd : (int32_t)sc_next_char(&s);
    }
    return NULL;
}

static struct sc_error *char_of(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    int64_t v = SC_ARG(c, int64_t, 0, i);
    char text[4];
    if (v >= 0) sc_put_bytes(b, text, sc_utf8_encode(text, (uint32_t)(v & 255)));
    return NULL;
}
SC_TEXTS(k_char, char_of)

static struct sc_error *k_bytes(struct sc_call *c) {
    int32_t bits = c->e->fn == SC_F_BIT_LENGTH ? 8 : 1;
    SC_EACH(c, i) ((int32_t *)c->out)[i] = (int32_t)sc_arg_str(c, 0, i).n * bits;
    return NULL;
}

/* ---- parts ---- */

static struct sc_error *k_left(struct sc_call *c) {
    bool bytes = is_binary(c);
    SC_EACH(c, i) put(c, i, sc_substring(sc_arg_str(c, 0, i), 1, SC_ARG(c, int32_t, 1, i), bytes));
    return NULL;
}

static struct sc_error *k_right(struct sc_call *c) {
    SC_EACH(c, i) {
        const int64_t n = SC_ARG(c, int32_t, 1, i);
        const struct sc_str s = sc_arg_str(c, 0, i);
        put(c, i, n <= 0 ? SC_STR("") : sc_substring(s, -n, INT32_MAX, sc_is_ascii(s)));
    }
    return NULL;
}

/* What stands before the n-th delimiter, or behind the n-th from the end. Delimiters may overlap. */
static struct sc_str before_nth(struct sc_str s, struct sc_str delim, int64_t n) {
    if (!delim.n || !n) return SC_STR("");
    if (n > 0) {
        const char *p = s.p;
        for (; n > 0; n--) {
            const char *hit = sc_find((struct sc_str){p, (size_t)(s.p + s.n - p)}, delim);
            if (!hit) return s;
            p = hit + 1;
        }
        return (struct sc_str){s.p, (size_t)(p - 1 - s.p)};
    }
    for (size_t at = s.n; at >= delim.n; at--)
        if (memcmp(s.p + at - delim.n, delim.p, delim.n) == 0 && ++n == 0) return sc_str_sub(s, at, s.n);
    return s;
}
static struct sc_error *k_substring_index(struct sc_call *c) {
    SC_EACH(c, i) put(c, i, before_nth(sc_arg_str(c, 0, i), sc_arg_str(c, 1, i), SC_ARG(c, int32_t, 2, i)));
    return NULL;
}

/* The part that begins at p; *p is moved behind its delimiter, or to NULL at the end. */
static struct sc_str next_part(const char **p, const char *end, struct sc_str delim) {
    struct sc_str rest = {*p, (size_t)(end - *p)};
    const char *hit = delim.n ? sc_find(rest, delim) : NULL;
    *p = hit ? hit + delim.n : NULL;
    return hit ? (struct sc_str){rest.p, (size_t)(hit - rest.p)} : rest;
}

static struct sc_error *k_split_part(struct sc_call *c) {
    SC_EACH(c, i) {
        struct sc_str s = sc_arg_str(c, 0, i), delim = sc_arg_str(c, 1, i), part = SC_STR("");
        int64_t n = SC_ARG(c, int32_t, 2, i);
        if (!n) return sc_error_at(SC_ERR(INVALID_INDEX_OF_ZERO, {NULL, NULL}), c->e->at);
        if (n < 0) {
            const char *p = s.p;
            for (; p; n++) (void)next_part(&p, s.p + s.n, delim);
            n++; /* how many parts there are, less those behind */
        }
        const char *p = n > 0 ? s.p : NULL;
        for (; p && n > 0; n--) part = next_part(&p, s.p + s.n, delim);
        if (delim.n) SC_TRY(sc_utf8_repair_string(c->heap, &part));
        put(c, i, n ? SC_STR("") : part);
    }
    return NULL;
}

static struct sc_error *k_find_in_set(struct sc_call *c) {
    SC_EACH(c, i) {
        struct sc_str word = sc_arg_str(c, 0, i), set = sc_arg_str(c, 1, i);
        const char *p = word.n && memchr(word.p, ',', word.n) ? NULL : set.p;
        int32_t at = 1, found = 0;
        for (; p && !found; at++)
            if (sc_str_eq(next_part(&p, set.p + set.n, SC_STR(",")), word)) found = at;
        ((int32_t *)c->out)[i] = found;
    }
    return NULL;
}

/* locate(part, string, from): 0 when it is absent, and when the position is null. */
static struct sc_error *k_locate(struct sc_call *c) {
    SC_EACH(c, i) {
        int32_t *o = &((int32_t *)c->out)[i];
        *o = 0;
        if (sc_vec_is_null(&c->args[2], i)) continue;
        if (sc_vec_is_null(&c->args[0], i) || sc_vec_is_null(&c->args[1], i)) {
            sc_call_null(c, i);
            continue;
        }
        struct sc_str part = sc_arg_str(c, 0, i), s = sc_arg_str(c, 1, i);
        int64_t from = SC_ARG(c, int32_t, 2, i);
        if (from < 1) continue;
        size_t skip = sc_skip_chars(s, from - 1);
        struct sc_str rest = {s.p + skip, s.n - skip};
        const char *hit = !part.n ? rest.p : rest.n ? sc_find(rest, part) : NULL;
        if (!part.n)
            *o = 1;
        else if (hit)
            *o = (int32_t)(from + (int64_t)sc_chars((struct sc_str){rest.p, (size_t)(hit - rest.p)}));
    }
    return NULL;
}

/* ---- put together ---- */

static struct sc_error *overlay(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    struct sc_str s = sc_arg_str(c, 0, i), with = sc_arg_str(c, 1, i);
    const bool bytes = is_binary(c) || (sc_is_ascii(s) && sc_is_ascii(with));
    int64_t pos = SC_ARG(c, int32_t, 2, i), len = SC_ARG(c, int32_t, 3, i);
    if (len < 0) len = (int64_t)(bytes ? with.n : sc_chars(with));
    put_text(b, sc_substring(s, 1, pos - 1, bytes));
    put_text(b, with);
    put_text(b, sc_substring(s, pos + len, INT32_MAX, bytes));
    return NULL;
}
SC_TEXTS(k_overlay, overlay)

static struct sc_error *repeat(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    bool space = c->e->fn == SC_F_SPACE;
    struct sc_str s = space ? SC_STR(" ") : sc_arg_str(c, 0, i);
    int64_t n = SC_MAX(SC_ARG(c, int32_t, space ? 0 : 1, i), 0);
    if (!s.n || !n) return NULL;
    if (n > INT32_MAX / (int64_t)s.n) return sc_error_no_memory();
    unsigned char *to = sc_buf_reserve(b, (size_t)n * s.n);
    if (!to) return NULL;
    sc_repeat((char *)to, s, (size_t)n * s.n);
    b->n += (size_t)n * s.n;
    return NULL;
}
SC_TEXTS(k_repeat, repeat)

/* concat_ws: nulls and what is null in arrays are left out; only the separator may not be null. */
static struct sc_error *concat_ws(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    bool any = false;
    if (sc_vec_is_null(&c->args[0], i)) {
        sc_call_null(c, i);
        return NULL;
    }
    struct sc_str separator = sc_arg_str(c, 0, i);
    for (uint32_t k = 1; k < c->n_args; k++) {
        const struct sc_vec *v = &c->args[k];
        if (sc_vec_is_null(v, i)) continue;
        bool list = v->phys == SC_P_LIST;
        struct sc_listv l = list ? ((const struct sc_listv *)v->data)[sc_vec_index(v, i)] : (struct sc_listv){i, 1};
        const struct sc_vec *from = list ? &v->child[0] : v;
        for (uint32_t j = l.off; j < l.off + l.n; j++) {
            if (sc_vec_is_null(from, j)) continue;
            if (any) put_text(b, separator);
            put_text(b, sc_strv_str(&((const struct sc_strv *)sc_vec_values(from))[sc_vec_index(from, j)]));
            any = true;
        }
    }
    return NULL;
}

static inline const struct sc_strv *string_at(const struct sc_vec *v, uint32_t row) {
    return sc_vec_is_null(v, row) ? NULL : (const struct sc_strv *)v->data + (v->form == SC_CONST ? 0 : row);
}

/* Without arrays the length of a result is known before, and it is written once. */
static struct sc_error *k_concat_ws(struct sc_call *c) {
    for (uint32_t k = 0; k < c->n_args; k++)
        if (c->args[k].phys != SC_P_STR || c->args[k].form == SC_DICT || (!k && c->args[k].valid)) return sc_call_texts(c, concat_ws);
    SC_EACH(c, i) {
        const struct sc_strv *separator = string_at(c->args, i), *s;
        size_t room = SC_STRV_INLINE;
        for (uint32_t k = 1; k < c->n_args; k++)
            if ((s = string_at(&c->args[k], i))) room += (size_t)s->n + separator->n;
        char *text = room <= SC_TEXT_BYTES_MAX ? sc_arena_alloc(c->heap, room) : NULL, *end = text;
        bool any = false;
        SC_TRY_ALLOC(text);
        for (uint32_t k = 1; k < c->n_args; k++) {
            if (!(s = string_at(&c->args[k], i))) continue;
            end = sc_strv_append(any ? sc_strv_append(end, separator) : end, s);
            any = true;
        }
        ((struct sc_strv *)c->out)[i] = sc_strv_make(text, (uint32_t)(end - text));
    }
    return NULL;
}

static struct sc_error *k_elt(struct sc_call *c) {
    SC_EACH(c, i) {
        int64_t n = sc_vec_is_null(&c->args[0], i) ? 0 : SC_ARG(c, int32_t, 0, i);
        if (!sc_vec_is_null(&c->args[0], i) && (n < 1 || n >= c->n_args)) {
            SC_TRY(SC_CALL_FAIL(c, i, SC_ERR(INVALID_ARRAY_INDEX, {"indexValue", SC_F("%" PRId64, n)}, {"arraySize", SC_F("%u", c->n_args - 1)})));
        } else if (!n || sc_vec_is_null(&c->args[n], i)) {
            sc_call_null(c, i);
        } else {
            const struct sc_vec *v = &c->args[n];
            ((struct sc_strv *)c->out)[i] = ((const struct sc_strv *)v->data)[sc_vec_index(v, i)];
        }
    }
    return NULL;
}

static struct sc_error *quote(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    struct sc_str s = sc_arg_str(c, 0, i);
    sc_put_u8(b, '\'');
    for (size_t k = 0; k < s.n; k++) {
        if (s.p[k] == '\'') sc_put_u8(b, '\\');
        sc_put_u8(b, (uint8_t)s.p[k]);
    }
    sc_put_u8(b, '\'');
    sc_utf8_repair_buffer(b);
    return NULL;
}
SC_TEXTS(k_quote, quote)

/* ---- character by character ---- */

#define DELETED 0xffu

/* A table of what each ASCII character becomes, if the lists are literals and it stays ASCII. */
static struct sc_error *prepare_translate(struct sc_arena *a, const struct sc_expr *e, struct sc_program_env *env, const void **ret) {
    (void)env;
    for (uint32_t k = 1; k < 3; k++)
        if (e->args[k]->kind != SC_X_LITERAL || e->args[k]->value->null || !sc_utf8_is_valid(e->args[k]->value->s)) return NULL;
    struct sc_str from = e->args[1]->value->s, to = e->args[2]->value->s;
    uint8_t *table = SC_NEW_N(a, uint8_t, 128);
    bool is_set[128] = {0};
    SC_TRY_ALLOC(table);
    for (unsigned x = 0; x < 128; x++) table[x] = (uint8_t)x;
    while (from.n) {
        const uint32_t x = sc_next_char(&from), y = to.n ? sc_next_char(&to) : UINT32_MAX;
        if (x >= 128 || is_set[x]) continue;
        if (y >= 128 && y != UINT32_MAX) return NULL;
        is_set[x] = true;
        table[x] = y == UINT32_MAX ? DELETED : (uint8_t)y;
    }
    *ret = table;
    return NULL;
}

static struct sc_error *translate(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    struct sc_str s = sc_arg_str(c, 0, i);
    if (c->state && sc_is_ascii(s)) {
        const uint8_t *table = c->state;
        unsigned char *to = sc_buf_reserve(b, s.n);
        size_t n = 0;
        for (size_t k = 0; to && k < s.n; k++) {
            const uint8_t x = table[(unsigned char)s.p[k]];
            to[n] = x;
            n += x != DELETED;
        }
        b->n += n;
        return NULL;
    }
    SC_TRY(sc_utf8_repair_string(c->heap, &s));
    while (s.n) {
        const char *p = s.p;
        uint32_t x = sc_next_char(&s), y = 0;
        bool found = false;
        for (struct sc_str from = sc_arg_str(c, 1, i), to = sc_arg_str(c, 2, i); from.n && !found;) {
            found = sc_next_char(&from) == x;
            y = to.n ? sc_next_char(&to) : UINT32_MAX;
        }
        char text[4];
        if (!found)
            sc_put_bytes(b, p, (size_t)(s.p - p));
        else if (y != UINT32_MAX)
            sc_put_bytes(b, text, sc_utf8_encode(text, y));
    }
    return NULL;
}
SC_TEXTS(k_translate, translate)

struct unicode_local {
    struct sc_local base;
    struct sc_case_map *map;
};
static void free_unicode(struct sc_local *l) {
    sc_case_map_close(((struct unicode_local *)l)->map);
    free(l);
}
static bool has_icu_words(const struct sc_call *c) { return (c->e->type->collation & SC_COLL_BASE) >= SC_COLL_LCASE; }
/* ICU, once a string has needed it. */
static struct sc_error *unicode(struct sc_call *c, struct sc_case_map **ret) {
    if (!*c->local) {
        struct unicode_local *l = calloc(1, sizeof *l);
        SC_TRY_ALLOC(l);
        l->base.free = free_unicode;
        *c->local = &l->base;
        SC_TRY(sc_case_map_open(has_icu_words(c) ? SC_CASE_WORDS : SC_CASE_TITLE, sc_collation_locale(c->e->type->collation), &l->map));
    }
    *ret = ((struct unicode_local *)*c->local)->map;
    return NULL;
}

/* Words are what stands between blanks. Under a collation ICU divides them further, as at hyphens. */
static struct sc_error *initcap(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    struct sc_str s = sc_arg_str(c, 0, i);
    if (sc_is_ascii(s) && !has_icu_words(c)) {
        char *to = (char *)sc_buf_reserve(b, s.n);
        for (size_t k = 0; to && k < s.n; k++) to[k] = k && s.p[k - 1] != ' ' ? sc_lower(s.p[k]) : sc_upper(s.p[k]);
        b->n += to ? s.n : 0;
        return NULL;
    }
    for (const char *p = s.p; p;) {
        struct sc_str word = next_part(&p, s.p + s.n, SC_STR(" "));
        if (sc_is_ascii(word) && !has_icu_words(c)) {
            for (size_t k = 0; k < word.n; k++) sc_put_u8(b, (uint8_t)(k ? sc_lower(word.p[k]) : sc_upper(word.p[k])));
        } else {
            struct sc_case_map *map;
            char *text;
            size_t n;
            SC_TRY(unicode(c, &map));
            SC_TRY(sc_case_map(map, c->heap, word, &text, &n));
            sc_put_bytes(b, text, n);
        }
        if (p) sc_put_u8(b, ' ');
    }
    return NULL;
}
SC_TEXTS(k_initcap, initcap)

/* Arguments 1 … 4 replace capitals, small letters, digits and the rest; null keeps them. */
static struct sc_error *mask(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    if (sc_vec_is_null(&c->args[0], i)) {
        sc_call_null(c, i);
        return NULL;
    }
    struct sc_str s = sc_arg_str(c, 0, i);
    SC_TRY(sc_utf8_repair_string(c->heap, &s));
    while (s.n) {
        const char *p = s.p;
        uint32_t x = sc_next_char(&s);
        unsigned kind = x >= 'A' && x <= 'Z' ? SC_CHAR_UPPER : x >= 'a' && x <= 'z' ? SC_CHAR_LOWER : x >= '0' && x <= '9' ? SC_CHAR_DIGIT : SC_CHAR_OTHER;
        if (x >= 0x80) {
            struct sc_case_map *map;
            SC_TRY(unicode(c, &map));
            kind = sc_char_kind(map, x);
        }
        uint32_t arg = kind == SC_CHAR_OTHER ? 4 : kind;
        if (sc_vec_is_null(&c->args[arg], i))
            sc_put_bytes(b, p, (size_t)(s.p - p));
        else
            put_text(b, sc_arg_str(c, arg, i));
    }
    return NULL;
}
SC_TEXTS(k_mask, mask)

static struct sc_error *prepare_mask(struct sc_arena *a, const struct sc_expr *e, struct sc_program_env *env, const void **ret) {
    static const char *const names[] = {"", "upperChar", "lowerChar", "digitChar", "otherChar"};
    (void)env;
    *ret = NULL;
    for (uint32_t i = 1; i < e->n_args; i++)
        if (e->args[i]->kind == SC_X_LITERAL && !e->args[i]->value->null && sc_chars(e->args[i]->value->s) != 1)
            return SC_ERR(INPUT_SIZE_NOT_ONE, {"sqlExpr", sc_expr_sql(a, e)}, {"exprName", names[SC_MIN(i, 4u)]});
    return NULL;
}

static struct sc_error *k_soundex(struct sc_call *c) {
    static const char codes[] = "01230127022455012623017202"; /* 7: H and W, which part nothing */
    SC_EACH(c, i) {
        struct sc_str s = sc_arg_str(c, 0, i);
        char first = s.n ? sc_upper(s.p[0]) : 0, out[] = {first, '0', '0', '0'}, last;
        if (first < 'A' || first > 'Z') {
            put(c, i, s);
            continue;
        }
        last = codes[first - 'A'];
        for (size_t k = 1, n = 1; k < s.n && n < 4; k++) {
            char x = sc_upper(s.p[k]), code = x >= 'A' && x <= 'Z' ? codes[x - 'A'] : '0';
            if (code == '7') continue;
            if (code != '0' && code != last) out[n++] = code;
            last = code;
        }
        put(c, i, (struct sc_str){out, 4});
    }
    return NULL;
}

static struct sc_error *k_luhn(struct sc_call *c) {
    SC_EACH(c, i) {
        struct sc_str s = sc_arg_str(c, 0, i);
        uint32_t sum = 0;
        bool ok = s.n > 0;
        for (size_t k = 0; k < s.n && ok; k++) {
            uint32_t d = (uint32_t)(s.p[s.n - 1 - k] - '0');
            ok = d < 10;
            sum += k & 1 ? d * 2 / 10 + d * 2 % 10 : d;
        }
        ((uint8_t *)c->out)[i] = ok && sum % 10 == 0;
    }
    return NULL;
}

/* ---- distances ---- */

static struct sc_error *code_points(struct sc_call *c, struct sc_str s, uint32_t **ret, uint32_t *ret_n) {
    *ret_n = 0;
    *ret = SC_NEW_N(c->heap, uint32_t, s.n + 1);
    SC_TRY_ALLOC(*ret);
    while (s.n) (*ret)[(*ret_n)++] = sc_next_char(&s);
    return NULL;
}

/* Two rows of the matrix of Wagner and Fischer, in one. */
static struct sc_error *k_levenshtein(struct sc_call *c) {
    SC_EACH(c, i) {
        uint32_t *a, *b, n, m;
        SC_TRY(code_points(c, sc_arg_str(c, 0, i), &a, &n));
        SC_TRY(code_points(c, sc_arg_str(c, 1, i), &b, &m));
        uint32_t *row = SC_NEW_N(c->heap, uint32_t, m + 1);
        SC_TRY_ALLOC(row);
        for (uint32_t k = 0; k <= m; k++) row[k] = k;
        for (uint32_t j = 0; j < n; j++) {
            uint32_t corner = row[0];
            row[0] = j + 1;
            for (uint32_t k = 0; k < m; k++) {
                uint32_t changed = corner + (a[j] != b[k]);
                corner = row[k + 1];
                row[k + 1] = SC_MIN(changed, SC_MIN(row[k], corner) + 1);
            }
        }
        int64_t most = c->n_args > 2 ? SC_ARG(c, int32_t, 2, i) : INT32_MAX;
        ((int32_t *)c->out)[i] = row[m] > most ? -1 : (int32_t)row[m];
    }
    return NULL;
}

/* Jaro's measure, more for up to four equal characters at the start (Winkler, 1990). */
static struct sc_error *jaro_winkler(struct sc_call *c, struct sc_str s, struct sc_str t, double *ret) {
    uint32_t *a, *b, n, m, same = 0, moved = 0, prefix = 0;
    SC_TRY(code_points(c, s, &a, &n));
    SC_TRY(code_points(c, t, &b, &m));
    uint8_t *used_a = SC_NEW_N(c->heap, uint8_t, n), *used_b = SC_NEW_N(c->heap, uint8_t, m);
    if (!used_a || !used_b) return sc_error_no_memory();
    uint32_t reach = SC_MAX(SC_MAX(n, m) / 2, 1u) - 1;
    for (uint32_t i = 0; i < n; i++)
        for (uint32_t k = i > reach ? i - reach : 0; k < m && k <= i + reach; k++) {
            if (used_b[k] || a[i] != b[k]) continue;
            used_a[i] = used_b[k] = 1;
            same++;
            break;
        }
    for (uint32_t i = 0, k = 0; i < n; i++) {
        if (!used_a[i]) continue;
        while (!used_b[k]) k++;
        moved += a[i] != b[k++];
    }
    while (prefix < SC_MIN(SC_MIN(n, m), 4u) && a[prefix] == b[prefix]) prefix++;
    double x = same, jaro = same ? (x / n + x / m + (x - moved / 2) / x) / 3 : n + m == 0;
    *ret = jaro + prefix * 0.1 * (1 - jaro);
    return NULL;
}
static struct sc_error *k_jaro_winkler(struct sc_call *c) {
    SC_EACH(c, i) SC_TRY(jaro_winkler(c, sc_arg_str(c, 0, i), sc_arg_str(c, 1, i), &((double *)c->out)[i]));
    return NULL;
}

/* ---- UTF-8 ---- */

static struct sc_error *k_is_valid_utf8(struct sc_call *c) {
    SC_EACH(c, i) ((uint8_t *)c->out)[i] = sc_utf8_is_valid(sc_arg_str(c, 0, i));
    return NULL;
}

static struct sc_error *make_valid(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    sc_utf8_make_valid(b, sc_arg_str(c, 0, i));
    return NULL;
}
SC_TEXTS(k_make_valid_utf8, make_valid)

static struct sc_error *k_validate_utf8(struct sc_call *c) {
    SC_EACH(c, i) {
        struct sc_str s = sc_arg_str(c, 0, i);
        put(c, i, s);
        if (sc_utf8_is_valid(s)) continue;
        if (c->e->fn == SC_F_TRY_VALIDATE_UTF8) {
            sc_call_null(c, i);
            continue;
        }
        struct sc_buf hex = {0};
        for (size_t k = 0; k < SC_MIN(s.n, 100u); k++) sc_put_fmt(&hex, "\\x%02X", (unsigned char)s.p[k]);
        struct sc_error *e = SC_ERR(INVALID_UTF8_STRING, {"str", SC_F("%.*s", (int)hex.n, hex.p ? (const char *)hex.p : "")});
        sc_buf_free(&hex);
        return sc_error_at(e, c->e->at);
    }
    return NULL;
}

#define F(id, ...) {.fn = SC_F_##id, __VA_ARGS__}
static const struct sc_kernel sc_kernels_words_table[] = {
    F(ASCII, .run = k_ascii), F(CHR, .run = k_char), F(OCTET_LENGTH, .run = k_bytes), F(BIT_LENGTH, .run = k_bytes), F(LEFT, .run = k_left),
    F(RIGHT, .run = k_right), F(SUBSTRING_INDEX, .run = k_substring_index), F(SPLIT_PART, .run = k_split_part), F(FIND_IN_SET, .run = k_find_in_set),
    F(LOCATE, .run = k_locate, .flags = SC_K_NULLS), F(OVERLAY, .run = k_overlay), F(REPEAT, .run = k_repeat), F(SPACE, .run = k_repeat),
    F(CONCAT_WS, .run = k_concat_ws, .flags = SC_K_NULLS), F(ELT, .run = k_elt, .flags = SC_K_NULLS), F(QUOTE, .run = k_quote),
    F(TRANSLATE, .run = k_translate, .prepare = prepare_translate), F(INITCAP, .run = k_initcap), F(MASK, .run = k_mask, .flags = SC_K_NULLS, .prepare = prepare_mask),
    F(SOUNDEX, .run = k_soundex), F(LUHN_CHECK, .run = k_luhn), F(LEVENSHTEIN, .run = k_levenshtein), F(JARO_WINKLER, .run = k_jaro_winkler),
    F(IS_VALID_UTF8, .run = k_is_valid_utf8), F(MAKE_VALID_UTF8, .run = k_make_valid_utf8), F(VALIDATE_UTF8, .run = k_validate_utf8),
    F(TRY_VALIDATE_UTF8, .run = k_validate_utf8),
};
SC_KERNELS(sc_kernels_words);

#include "token.h"

#include "base/utf8.h"
#include "roles/common/value/text.h"

static bool is_digit(char c) { return c >= '0' && c <= '9'; }

/* -? int frac? exp? */
static bool is_number(struct sc_str s, const struct sc_json_syntax *x, bool *integral) {
    size_t i = s.n && s.p[0] == '-', from = i;
    while (i < s.n && is_digit(s.p[i])) i++;
    if (i == from || (s.p[from] == '0' && i > from + 1 && !x->leading_zeros)) return false;
    *integral = i == s.n;
    if (i < s.n && s.p[i] == '.') {
        from = ++i;
        while (i < s.n && is_digit(s.p[i])) i++;
        if (i == from) return false;
    }
    if (i < s.n && (s.p[i] == 'e' || s.p[i] == 'E')) {
        i++;
        if (i < s.n && (s.p[i] == '+' || s.p[i] == '-')) i++;
        from = i;
        while (i < s.n && is_digit(s.p[i])) i++;
        if (i == from) return false;
    }
    return i == s.n;
}

static bool is_word_number(struct sc_str s) {
    static const char *const words[] = {"NaN", "Infinity", "-Infinity", "+Infinity", "INF", "-INF", "+INF"};
    for (size_t i = 0; i < SC_COUNTOF(words); i++)
        if (sc_str_eqc(s, words[i])) return true;
    return false;
}

void json_scalar(struct json *j, struct json_token *t) {
    struct sc_str s = {j->p + j->pos, *j->at - j->pos};
    while (s.n && json_is_blank(s.p[s.n - 1])) s.n--;
    for (size_t i = 0; i < s.n; i++) /* behind a value at the top another text may follow */
        if (json_is_blank(s.p[i])) s.n = i;
    j->pos += (uint32_t)s.n;
    bool integral = false;
    t->kind = JK_NUMBER;
    t->escaped = t->word = false;
    t->text.p = s.p;
    t->text.n = s.n;
    if (!is_number(s, j->syntax, &integral)) {
        if (sc_str_eqc(s, "true")) t->kind = JK_TRUE;
        else if (sc_str_eqc(s, "false")) t->kind = JK_FALSE;
        else if (sc_str_eqc(s, "null")) t->kind = JK_NULL;
        else if (j->syntax->no_word_numbers || !is_word_number(s)) json_break(j, t);
        else t->word = true;
    }
    t->integral = integral && t->kind == JK_NUMBER && !t->word;
}

bool json_bare_name(struct json *j, struct json_token *ret) {
    uint32_t from = j->pos;
    if (!j->syntax->unquoted_names || j->pos >= *j->at) return !(j->broken = true);
    while (j->pos < *j->at && !json_is_blank(j->p[j->pos])) j->pos++;
    *ret = (struct json_token){.kind = JK_STRING, .text = {j->p + from, j->pos - from}};
    return true;
}

static void check_escapes(struct json *j, const struct json_token *t);

/* Without recursion: `object` has a bit for each open bracket. */
static void skip_nested(struct json *j, bool is_object) {
    uint64_t object[JSON_DEPTH_MAX / 64 + 1] = {0};
    uint32_t outer = j->depth - 1;
    struct json_token t;
    for (bool opened = true, first = true; !j->broken && j->depth > outer;) {
        uint64_t *word = &object[j->depth >> 6], bit = (uint64_t)1 << (j->depth & 63);
        if (opened) *word = is_object ? *word | bit : *word & ~bit;
        opened = false;
        is_object = (*word & bit) != 0;
        if (!json_more(j, is_object ? '}' : ']', &first)) continue;
        if (is_object && !json_name(j, &t)) return;
        if (is_object && t.escaped) check_escapes(j, &t);
        json_read(j, &t);
        if (t.kind == JK_STRING && t.escaped) check_escapes(j, &t);
        opened = first = t.kind == JK_OBJECT || t.kind == JK_ARRAY;
        is_object = t.kind == JK_OBJECT;
    }
}

void json_skip(struct json *j, const struct json_token *t, struct sc_str *text) {
    bool nested = t->kind == JK_OBJECT || t->kind == JK_ARRAY;
    const char *from = t->kind == JK_STRING ? t->text.p - 1 : nested ? j->p + j->pos - 1 : t->text.p;
    if (nested) skip_nested(j, t->kind == JK_OBJECT);
    if (t->kind == JK_STRING && t->escaped) check_escapes(j, t);
    if (text && !j->broken) *text = (struct sc_str){from, (size_t)(j->p + j->pos - from)};
}

bool json_ends(struct json *j) {
    j->pos = json_skip_blank(j, j->pos);
    return j->pos == j->n;
}

/* ---- strings ---- */

static int hex4(const char *p, const char *end) {
    int v = 0;
    if (end - p < 4) return -1;
    for (int i = 0; i < 4; i++) {
        char c = sc_lower(p[i]);
        if (!is_digit(c) && (c < 'a' || c > 'f')) return -1;
        v = v * 16 + (is_digit(c) ? c - '0' : c - 'a' + 10);
    }
    return v;
}

/* May this character, which has no meaning after a backslash, be escaped all the same? */
static bool escapes_itself(const struct json *j, char c) {
    return j->syntax->any_escape || (c == '\'' && !j->syntax->no_single_quotes);
}

/* An invalid escape makes a document malformed even in a string that nobody reads. */
static void check_escapes(struct json *j, const struct json_token *t) {
    static const char names[] = "\"\\/bfnrt";
    const char *end = t->text.p + t->text.n;
    for (const char *p = t->text.p; (p = memchr(p, '\\', (size_t)(end - p))) && end - p >= 2; p += 2) {
        if (p[1] == 'u') j->broken |= hex4(p + 2, end) < 0;
        else j->broken |= !memchr(names, p[1], sizeof names - 1) && !escapes_itself(j, p[1]);
    }
}

/* \uXXXX, two of them for what lies beyond 16 bits; a half alone is a question mark, as Java writes it. p is behind the u. */
static const char *take_unicode(const char *p, const char *end, char **to) {
    int c = hex4(p, end);
    if (c < 0) return NULL;
    p += 4;
    if (c >= 0xd800 && c < 0xdc00 && end - p >= 6 && p[0] == '\\' && p[1] == 'u') {
        int low = hex4(p + 2, end);
        if (low >= 0xdc00 && low < 0xe000) {
            *to += sc_utf8_encode(*to, 0x10000 + (((uint32_t)c & 0x3ff) << 10) + ((uint32_t)low & 0x3ff));
            return p + 6;
        }
    }
    *to += sc_utf8_encode(*to, c >= 0xd800 && c < 0xe000 ? '?' : (uint32_t)c);
    return p;
}

struct sc_str json_text(struct json *j, const struct json_token *t, struct sc_arena *a) {
    static const char names[] = "\"\\/bfnrt", values[] = "\"\\/\b\f\n\r\t";
    if (!t->escaped) return t->text;
    char *out = sc_arena_alloc(a, t->text.n), *to = out;
    const char *p = t->text.p, *end = p + t->text.n;
    while (out && p < end) {
        const char *slash = memchr(p, '\\', (size_t)(end - p));
        size_t n = (size_t)((slash ? slash : end) - p);
        memcpy(to, p, n);
        to += n;
        if (!slash || slash + 1 == end) break;
        char c = slash[1];
        const char *known = c ? memchr(names, c, sizeof names - 1) : NULL;
        p = slash + 2;
        if (c == 'u') {
            p = take_unicode(p, end, &to);
            if (!p) break;
        } else if (known || escapes_itself(j, c)) {
            *to++ = known ? values[known - names] : c;
        } else {
            p = NULL;
            break;
        }
    }
    if (!p) j->broken = true;
    return (struct sc_str){out, out ? (size_t)(to - out) : 0};
}

bool json_number(const struct json_token *t, double *ret) {
    if (!t->word) return sc_parse_f64(t->text.n == 2 && sc_str_eqc(t->text, "-0") ? SC_STR("0") : t->text, ret); /* an integer has one zero */
    char c = t->text.p[0];
    *ret = c == 'N' ? __builtin_nan("") : c == '-' ? -__builtin_inf() : __builtin_inf();
    return true;
}

/* Patterns of java.util.regex for PCRE2. Most of both is alike; what differs: classes in classes ([a-z&&[^aeiou]]), the names behind \p, and
 * \uXXXX. What Java would refuse may pass. */
#include "base/buf.h"
#include "regex.h"

#define DEPTH_MAX 50u

struct cursor {
    const char *p, *end;
};

static void put(struct sc_buf *b, const char *s) { sc_put_bytes(b, s, strlen(s)); }

/* Java's names for classes of ASCII, and PCRE2's. */
static const struct {
    const char *java, *posix;
} classes[] = {{"Lower", "lower"}, {"Upper", "upper"}, {"ASCII", "ascii"}, {"Alpha", "alpha"}, {"Digit", "digit"}, {"Alnum", "alnum"}, {"Punct", "punct"},
               {"Graph", "graph"}, {"Print", "print"}, {"Blank", "blank"}, {"Cntrl", "cntrl"}, {"XDigit", "xdigit"}, {"Space", "space"}};

/* \p{name} or \P{name}; c->p is behind the brace. */
static void property(struct cursor *c, bool negated, bool in_class, struct sc_buf *out) {
    struct sc_str name = {c->p, 0};
    while (c->p < c->end && *c->p != '}') c->p++;
    name.n = (size_t)(c->p - name.p);
    if (c->p < c->end) c->p++;
    for (size_t i = 0; i < SC_COUNTOF(classes); i++)
        if (sc_str_eqc(name, classes[i].java)) {
            sc_put_fmt(out, "%s[:%s%s:]%s", in_class ? "" : "[", negated ? "^" : "", classes[i].posix, in_class ? "" : "]");
            return;
        }
    if (sc_str_eqc(name, "javaLowerCase")) name = SC_STR("Ll");
    if (sc_str_eqc(name, "javaUpperCase")) name = SC_STR("Lu");
    if (sc_str_eqc(name, "javaWhitespace")) name = SC_STR("White_Space");
    if (name.n > 2 && sc_str_starts(name, SC_STR("Is"))) name = sc_str_sub(name, 2, name.n);
    const char *is = memchr(name.p, '=', name.n); /* script=Greek, general_category=Lu */
    if (is) name = (struct sc_str){is + 1, name.n - (size_t)(is - name.p) - 1};
    sc_put_fmt(out, "\\%c{" SC_STR_FMT "}", negated ? 'P' : 'p', SC_STR_ARG(name));
}

/* An escape; c->p is at the backslash. */
static void escape(struct cursor *c, bool in_class, struct sc_buf *out) {
    const char *start = c->p++;
    if (c->p == c->end) {
        put(out, "\\");
        return;
    }
    char x = *c->p++;
    if ((x == 'p' || x == 'P') && c->p < c->end && *c->p == '{') {
        c->p++;
        property(c, x == 'P', in_class, out);
    } else if (x == 'u' && c->end - c->p >= 4) {
        sc_put_fmt(out, "\\x{%.4s}", c->p);
        c->p += 4;
    } else if (x == 'Q') {
        while (c->p < c->end && !(c->end - c->p >= 2 && c->p[0] == '\\' && c->p[1] == 'E')) c->p++;
        c->p = SC_MIN(c->p + 2, c->end);
        sc_put_bytes(out, start, (size_t)(c->p - start));
    } else {
        sc_put_bytes(out, start, 2);
    }
}

static void char_class(struct cursor *c, unsigned depth, struct sc_buf *out);

/* One side of &&: what stands there itself and the classes in it, as alternatives. */
static void operand(struct cursor *c, unsigned depth, bool first, struct sc_buf *out) {
    struct sc_buf own = {0}, nested = {0};
    while (c->p < c->end && (*c->p != ']' || (first && !own.n && !nested.n)) && !(c->end - c->p >= 2 && c->p[0] == '&' && c->p[1] == '&')) {
        if (*c->p == '[') {
            sc_put_u8(&nested, '|');
            char_class(c, depth + 1, &nested);
        } else if (*c->p == '\\') {
            escape(c, true, &own);
        } else {
            sc_put_u8(&own, (uint8_t)*c->p++);
        }
    }
    put(out, "(?:");
    if (own.n) {
        put(out, "[");
        sc_put_bytes(out, own.p, own.n);
        put(out, "]");
    }
    if (nested.n) sc_put_bytes(out, nested.p + !own.n, nested.n - !own.n);
    put(out, ")");
    out->failed |= own.failed || nested.failed;
    sc_buf_free(&own);
    sc_buf_free(&nested);
}

/* Does the class that begins at p have && or a class in it? */
static bool is_nested(struct cursor c) {
    for (const char *first = c.p; c.p < c.end; c.p++) {
        if (*c.p == '\\')
            c.p++;
        else if (*c.p == '[' || (*c.p == '&' && c.end - c.p >= 2 && c.p[1] == '&'))
            return true;
        else if (*c.p == ']' && c.p > first)
            return false;
    }
    return false;
}

/* c->p is at the bracket. Intersections are looked at ahead: (?=A)B. */
static void char_class(struct cursor *c, unsigned depth, struct sc_buf *out) {
    c->p++;
    bool negated = c->p < c->end && *c->p == '^';
    c->p += negated;
    if (!is_nested(*c) || depth > DEPTH_MAX) {
        put(out, negated ? "[^" : "[");
        for (const char *first = c->p; c->p < c->end && (*c->p != ']' || c->p == first);) {
            if (*c->p == '\\')
                escape(c, true, out);
            else
                sc_put_u8(out, (uint8_t)*c->p++);
        }
        put(out, c->p < c->end ? "]" : "");
        c->p += c->p < c->end;
        return;
    }
    put(out, negated ? "(?:(?!" : "(?:");
    for (bool first = true;; first = false) {
        struct sc_buf side = {0};
        operand(c, depth, first, &side);
        bool more = c->end - c->p >= 2 && c->p[0] == '&';
        put(out, more ? "(?=" : "");
        sc_put_bytes(out, side.p, side.n);
        put(out, more ? ")" : "");
        out->failed |= side.failed;
        sc_buf_free(&side);
        if (!more) break;
        c->p += 2;
    }
    put(out, negated ? ")(?s:.))" : ")");
    c->p += c->p < c->end;
}

/* (?iu) and (?i: …): letters beyond ASCII are letters here without being asked for, and PCRE2 means something else by U. */
static bool flags(struct cursor *c, struct sc_buf *out) {
    const char *end = c->p + 2;
    if (c->end - c->p < 3 || c->p[0] != '(' || c->p[1] != '?') return false;
    while (end < c->end && ((*end >= 'a' && *end <= 'z') || *end == 'U' || *end == '-')) end++;
    if (end == c->end || end == c->p + 2 || (*end != ')' && *end != ':')) return false;
    put(out, "(?");
    for (const char *p = c->p + 2; p < end; p++)
        if (*p != 'u' && *p != 'U' && *p != 'd') sc_put_u8(out, (uint8_t)*p);
    c->p = end;
    return true;
}

/* (?U) at the beginning: \w and kin mean all letters, not only those of ASCII. */
static bool asks_for_letters(struct sc_str s) {
    size_t at = 2;
    if (s.n < 4 || s.p[0] != '(' || s.p[1] != '?') return false;
    while (at < s.n && s.p[at] >= 'a' && s.p[at] <= 'z') at++;
    return at < s.n && s.p[at] == 'U';
}

void sc_regex_from_java(struct sc_str pattern, struct sc_buf *out) {
    struct cursor c = {pattern.p, pattern.p + pattern.n};
    put(out, "(*ANYCRLF)");
    if (asks_for_letters(pattern)) put(out, "(*UCP)");
    while (c.p < c.end) {
        if (*c.p == '\\')
            escape(&c, false, out);
        else if (*c.p == '[')
            char_class(&c, 0, out);
        else if (!flags(&c, out))
            sc_put_u8(out, (uint8_t)*c.p++);
    }
}

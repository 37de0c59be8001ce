#include "template.h"

#include "decimal.h"
#include "text.h"

#define FORMAT(s) SC_F("'" SC_STR_FMT "'", SC_STR_ARG(s))

static struct sc_error *unexpected(struct sc_str s, const char *p) { return SC_ERR(FORMAT_UNEXPECTED_TOKEN, {"format", FORMAT(s)}, {"token", SC_F("'%c'", *p)}); }

/* S, MI or PR at p. */
static size_t sign_at(const char *p, const char *end, struct sc_template *t) {
    bool two = end - p >= 2;
    char a = p < end ? sc_upper(*p) : 0, b = two ? sc_upper(p[1]) : 0;
    t->sign = a == 'S' ? 'S' : a == 'M' && b == 'I' ? 'M' : a == 'P' && b == 'R' ? 'P' : 0;
    return t->sign == 'S' ? 1 : t->sign ? 2 : 0;
}

struct sc_error *sc_template_read(struct sc_str s, struct sc_template *t) {
    const char *p = s.p, *end = s.p + s.n;
    *t = (struct sc_template){.text = s, .groups = 1};
    if (!s.n) return SC_ERR(FORMAT_EMPTY, {"format", "''"});
    p += sign_at(p, end, t);
    t->sign_first = t->sign != 0;
    if (t->sign == 'P') return unexpected(s, s.p);
    if (p < end && *p == '$') t->dollar = true, p++;
    t->zeros = p < end && *p == '0';
    for (bool parted = false; p < end; p++) {
        char x = sc_upper(*p);
        if (x == '0' || x == '9') {
            if (t->digits + t->places == SC_DECIMAL_MAX) return SC_ERR(FORMAT_DIGITS, {"format", FORMAT(s)});
            if (t->point)
                t->places++;
            else
                t->whole[t->groups - 1]++, t->digits++;
            parted = false;
        } else if (x == ',' || x == 'G') {
            if (t->point) return SC_ERR(FORMAT_GROUP_AFTER_POINT, {"format", FORMAT(s)});
            if (parted || !t->digits || p + 1 == end || !strchr("09", p[1])) return SC_ERR(FORMAT_GROUPS, {"format", FORMAT(s)});
            t->groups++;
            parted = true;
        } else if (x == '.' || x == 'D') {
            if (t->point) return SC_ERR(FORMAT_TOKENS, {"token", "'.' or 'D'"}, {"format", FORMAT(s)});
            t->point = true;
        } else if (x == '$') {
            if (t->dollar) return SC_ERR(FORMAT_TOKENS, {"token", "'$'"}, {"format", FORMAT(s)});
            return SC_ERR(FORMAT_DOLLAR, {"format", FORMAT(s)});
        } else {
            break;
        }
    }
    bool digits_behind = memchr(p, '9', (size_t)(end - p)) || memchr(p, '0', (size_t)(end - p));
    if (!t->digits && !t->places) return digits_behind ? unexpected(s, p) : SC_ERR(FORMAT_DIGITS, {"format", FORMAT(s)});
    if (p < end && t->sign) return unexpected(s, p);
    if (p < end) p += sign_at(p, end, t);
    return p < end ? unexpected(s, p) : NULL;
}

/* Groups from the right: all but the first have exactly their digits. */
static bool groups_fit(const struct sc_template *t, struct sc_str s, struct sc_buf *digits) {
    unsigned group = t->groups, n = 0;
    for (size_t i = s.n; i > 0; i--) {
        char x = s.p[i - 1];
        if (x == ',') {
            if (group == 1 || n != t->whole[group - 1]) return false;
            group--;
            n = 0;
        } else if (x < '0' || x > '9' || ++n > t->whole[group - 1]) {
            return false;
        }
    }
    if (t->zeros && (group != 1 || n != t->whole[0])) return false;
    for (size_t i = 0; i < s.n; i++)
        if (s.p[i] != ',') sc_put_u8(digits, (uint8_t)s.p[i]);
    return true;
}

bool sc_template_parse(const struct sc_template *t, struct sc_str s, sc_i128 *ret) {
    bool negative = false, overflow;
    s = sc_str_trim(s);
    if (t->sign == 'P' && s.n >= 2 && s.p[0] == '<' && s.p[s.n - 1] == '>') {
        negative = true;
        s = sc_str_sub(s, 1, s.n - 1);
    } else if (s.n && (t->sign == 'S' || t->sign == 'M')) {
        char x = s.p[t->sign_first ? 0 : s.n - 1];
        negative = x == '-';
        if (negative || (x == '+' && t->sign == 'S')) s = t->sign_first ? sc_str_sub(s, 1, s.n) : sc_str_sub(s, 0, s.n - 1);
    }
    if (t->dollar && (!s.n || s.p[0] != '$')) return false;
    if (t->dollar) s = sc_str_sub(s, 1, s.n);
    const char *point = memchr(s.p, '.', s.n);
    struct sc_str whole = point ? (struct sc_str){s.p, (size_t)(point - s.p)} : s, rest = point ? sc_str_sub(s, whole.n + 1, s.n) : SC_STR("");
    if ((point && !t->point) || rest.n > t->places || (!whole.n && !rest.n)) return false;
    struct sc_buf b = {0};
    if (negative) sc_put_u8(&b, '-');
    bool ok = groups_fit(t, whole, &b);
    sc_put_u8(&b, '.');
    for (size_t i = 0; i < rest.n; i++) ok &= rest.p[i] >= '0' && rest.p[i] <= '9';
    sc_put_bytes(&b, rest.p, rest.n);
    sc_put_u8(&b, '0');
    ok = ok && !b.failed && sc_parse_decimal((struct sc_str){(const char *)b.p, b.n}, SC_MAX(t->digits + t->places, 1), t->places, ret, &overflow);
    sc_buf_free(&b);
    return ok;
}

void sc_template_write(const struct sc_template *t, sc_i128 v, unsigned scale, struct sc_buf *b) {
    char text[SC_TEXT_MAX], out[SC_TEXT_MAX];
    bool negative = v < 0;
    size_t n = sc_text_decimal(text, negative ? -v : v, scale);
    text[n] = 0;
    char *dot = strchr(text, '.');
    size_t whole = dot ? (size_t)(dot - text) : n, places = dot ? n - whole - 1 : 0;
    while (places && dot[places] == '0') places--;
    const char *digits = text;
    const bool is_signed = !t->dollar && (t->sign == 'P' ? negative : t->sign_first && (negative || t->sign == 'S'));
    if (whole == 1 && text[0] == '0' && (t->digits == 0 || !t->point || is_signed)) digits++, whole = 0; /* 0 is blank by itself, and after a sign */
    bool fits = whole <= t->digits && places <= t->places;
    /* From the right: fraction, groups; blanks or zeros where there are no digits. */
    char *p = out + sizeof out;
    for (size_t i = t->places; i > 0; i--) *--p = !fits ? '#' : i <= places ? dot[i] : '0';
    if (t->point) *--p = t->places || (t->sign && !t->sign_first && (negative || t->sign == 'S')) ? '.' : ' ';
    size_t left = whole;
    char *first = p; /* the leftmost digit */
    for (unsigned g = t->groups; g > 0; g--) {
        for (unsigned i = 0; i < t->whole[g - 1]; i++) {
            *--p = !fits ? '#' : left ? digits[--left] : t->zeros ? '0' : ' ';
            if (*p != ' ') first = p;
        }
        if (g > 1) *--p = fits && (left || t->zeros) ? ',' : ' ';
    }
    size_t blanks = (size_t)(first - p);
    for (size_t i = 0; i < blanks && !t->dollar; i++) sc_put_u8(b, ' ');
    char sign = negative ? '-' : t->sign == 'S' ? '+' : ' ';
    if (t->sign == 'P' && negative) sc_put_u8(b, '<');
    if (t->sign_first) sc_put_u8(b, (uint8_t)sign);
    if (t->dollar) sc_put_u8(b, '$');
    for (size_t i = 0; i < blanks && t->dollar; i++) sc_put_u8(b, ' '); /* the dollar stands in front of them */
    sc_put_bytes(b, first, (size_t)(out + sizeof out - first));
    if (t->sign == 'P') sc_put_bytes(b, negative ? ">" : "  ", negative ? 1 : 2);
    if (t->sign && t->sign != 'P' && !t->sign_first) sc_put_u8(b, (uint8_t)sign);
}

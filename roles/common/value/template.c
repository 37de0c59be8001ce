#include "template.h"

#include "decimal.h"
#include "other_digits.h"
#include "text.h"

#define FORMAT(s) SC_F("'" SC_STR_FMT "'", SC_STR_ARG(s))

static struct sc_error *unexpected(struct sc_str s, const char *p) { return SC_ERR(FORMAT_UNEXPECTED_TOKEN, {"format", FORMAT(s)}, {"token", SC_F("'%c'", *p)}); }

/* S, MI or PR at p. */
static size_t sign_at(const char *p, const char *end, char *ret) {
    bool two = end - p >= 2;
    char a = p < end ? sc_upper(*p) : 0, b = two ? sc_upper(p[1]) : 0;
    *ret = a == 'S' ? 'S' : a == 'M' && b == 'I' ? 'M' : a == 'P' && b == 'R' ? 'P' : 0;
    return *ret == 'S' ? 1 : *ret ? 2 : 0;
}

struct sc_error *sc_template_read(struct sc_str s, struct sc_template *t) {
    const char *p = s.p, *end = s.p + s.n;
    *t = (struct sc_template){.text = s, .groups = 1};
    if (!s.n) return SC_ERR(FORMAT_EMPTY, {"format", "''"});
    p += sign_at(p, end, &t->opening);
    if (t->opening == 'P') return unexpected(s, s.p);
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
    p += sign_at(p, end, &t->closing);
    if (t->closing && t->closing == t->opening) return SC_ERR(FORMAT_TOKENS, {"token", t->closing == 'S' ? "'S'" : "'MI'"}, {"format", FORMAT(s)});
    return p < end ? unexpected(s, p) : NULL;
}

static bool is_space(char x) { return x == ' ' || (x >= '\t' && x <= '\r') || (x >= 0x1c && x <= 0x1f); }

/* Groups from the right: all but the first have exactly their digits. */
static bool groups_fit(const struct sc_template *t, struct sc_str s, struct sc_buf *digits) {
    unsigned group = t->groups, n = 0;
    for (size_t i = s.n; i > 0; i--) {
        char x = s.p[i - 1];
        if (x == ',') {
            if (group == 1 || n != t->whole[group - 1]) return false;
            group--;
            n = 0;
        } else if (!is_space(x) && (x < '0' || x > '9' || ++n > t->whole[group - 1])) {
            return false;
        }
    }
    if (t->zeros && (group != 1 || n != t->whole[0])) return false;
    for (size_t i = 0; i < s.n; i++)
        if (s.p[i] != ',' && !is_space(s.p[i])) sc_put_u8(digits, (uint8_t)s.p[i]);
    return true;
}

/* Cuts off what S or MI matches at one end. True if that is a minus. */
static bool take_sign(char token, bool is_opening, struct sc_str *s) {
    const char x = s->n && (token == 'S' || token == 'M') ? s->p[is_opening ? 0 : s->n - 1] : 0;
    if (x == '-' || (x == '+' && token == 'S')) *s = sc_str_sub(*s, is_opening, s->n - !is_opening);
    return x == '-';
}

bool sc_template_parse(const struct sc_template *t, struct sc_str s, sc_i128 *ret) {
    char ascii[SC_ASCII_NUMBER_MAX];
    bool overflow, is_ascii = true;
    for (size_t i = 0; i < s.n; i++) is_ascii &= !(s.p[i] & 0x80);
    s = sc_str_trim(s);
    if (!is_ascii && !sc_to_ascii_digits(&s, ascii)) return false;
    bool negative = t->closing == 'P' && s.n >= 2 && s.p[0] == '<' && s.p[s.n - 1] == '>';
    if (negative) s = sc_str_sub(s, 1, s.n - 1);
    negative ^= take_sign(t->opening, true, &s);
    negative ^= take_sign(t->closing, false, &s);
    if (t->dollar && (!s.n || s.p[0] != '$')) return false;
    if (t->dollar) s = sc_str_sub(s, 1, s.n);
    const char *point = memchr(s.p, '.', s.n);
    struct sc_str whole = point ? (struct sc_str){s.p, (size_t)(point - s.p)} : s, rest = point ? sc_str_sub(s, whole.n + 1, s.n) : SC_STR("");
    if (point && !t->point) return false;
    struct sc_buf b = {0};
    bool ok = groups_fit(t, whole, &b);
    const size_t digits = b.n;
    sc_put_u8(&b, '.');
    for (size_t i = 0; i < rest.n; i++) {
        if (is_space(rest.p[i])) continue;
        ok &= rest.p[i] >= '0' && rest.p[i] <= '9';
        sc_put_u8(&b, (uint8_t)rest.p[i]);
    }
    ok = ok && !b.failed && b.n - digits - 1 <= t->places && sc_parse_decimal((struct sc_str){(const char *)b.p, b.n}, SC_MAX(t->digits + t->places, 1), t->places, ret, &overflow);
    if (ok && negative) *ret = -*ret;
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
    const bool is_signed = !t->dollar && (t->opening == 'S' || (negative && (t->opening || t->closing == 'P')));
    if (whole == 1 && text[0] == '0' && (t->digits == 0 || !t->point || is_signed)) digits++, whole = 0; /* 0 is blank by itself, and after a sign */
    bool fits = whole <= t->digits && places <= t->places;
    /* From the right: fraction, groups; blanks or zeros where there are no digits. */
    char *p = out + sizeof out;
    for (size_t i = t->places; i > 0; i--) *--p = !fits ? '#' : i <= places ? dot[i] : '0';
    if (t->places) *--p = '.';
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
    if (t->closing == 'P' && negative) sc_put_u8(b, '<');
    if (t->opening) sc_put_u8(b, negative ? '-' : t->opening == 'S' ? '+' : ' ');
    if (t->dollar) sc_put_u8(b, '$');
    for (size_t i = 0; i < blanks && t->dollar; i++) sc_put_u8(b, ' '); /* the dollar stands in front of them */
    sc_put_bytes(b, first, (size_t)(out + sizeof out - first));
    if (t->closing == 'P') sc_put_bytes(b, negative ? ">" : "  ", negative ? 1 : 2);
    else if (t->closing) sc_put_u8(b, negative ? '-' : t->closing == 'S' ? '+' : ' ');
    if (t->point && !t->places) sc_put_u8(b, ' '); /* for a point without digits, after the sign */
}

#include "roles/common/formats/io/recode.h"
#include "xml.h"

struct sc_str sc_xml_encoding(struct sc_str option) {
    return sc_recode_is_utf8(option) ? SC_STR(SC_ENCODING_XML) : option;
}

static bool ends_name(char c) { return c && strchr(" \t\r\n/>", c); }

/* Is it <tag or </tag, the name ending there? */
static bool is_tag(struct sc_str s, const struct sc_xml_options *o, bool closing) {
    size_t name = 1u + closing;
    if (s.n <= name || s.p[0] != '<' || (closing && s.p[1] != '/')) return false;
    for (size_t i = name; o->ignore_namespace && s.p[1] != '!' && s.p[1] != '?' && i < s.n && !ends_name(s.p[i]) && s.p[i] != '<'; i++)
        if (s.p[i] == ':') name = i + 1;
    return s.n > name + o->row_tag.n && memcmp(s.p + name, o->row_tag.p, o->row_tag.n) == 0 && ends_name(s.p[name + o->row_tag.n]);
}

/* Attribute values may contain > but not <, so a tag with an unpaired quote ends before the next tag. */
static size_t skip_tag(struct sc_str s, size_t i) {
    char quote = 0;
    for (i++; i < s.n; i++) {
        char c = s.p[i];
        if (c == '<')
            return i;
        if (c == '>' && !quote)
            return i + 1;
        if (quote ? c == quote : c == '"' || c == '\'')
            quote ^= c;
    }
    return SIZE_MAX;
}

/* Behind the mark that ends what begins at i: a comment, CDATA or a tag. SIZE_MAX: it does not end here. */
static size_t skip(struct sc_str s, size_t i) {
    static const char *const marks[][2] = {{"<!--", "-->"}, {"<![CDATA[", "]]>"}, {"<?", "?>"}};
    for (size_t k = 0; k < SC_COUNTOF(marks) && i + 1 < s.n && (s.p[i + 1] == '!' || s.p[i + 1] == '?'); k++) {
        size_t n = strlen(marks[k][0]);
        if (s.n - i < n || memcmp(s.p + i, marks[k][0], n) != 0) continue;
        const char *end = memmem(s.p + i + n, s.n - i - n, marks[k][1], strlen(marks[k][1]));
        return end ? (size_t)(end - s.p) + strlen(marks[k][1]) : SIZE_MAX;
    }
    return skip_tag(s, i);
}

bool sc_xml_element(struct sc_window *w, const struct sc_xml_options *o, struct sc_str *ret) {
    struct sc_str s = {w->buf, w->n};
    size_t from = SIZE_MAX, i = w->at;
    uint32_t depth = 0;
    while (i < w->n) {
        const char *at = memchr(s.p + i, '<', s.n - i);
        i = at ? (size_t)(at - s.p) : s.n;
        size_t end = at ? skip(s, i) : SIZE_MAX;
        if (end == SIZE_MAX) break;
        struct sc_str rest = sc_str_sub(s, i, s.n);
        bool opens = is_tag(rest, o, false);
        if (opens && !depth) from = i;
        depth += opens && s.p[end - 2] != '/';
        depth -= depth && is_tag(rest, o, true);
        i = end;
        if (from == SIZE_MAX || depth) continue;
        *ret = sc_str_sub(s, from, i);
        w->at = i;
        return true;
    }
    if (from == SIZE_MAX && is_tag(sc_str_sub(s, i, s.n), o, false))
        from = i;
    w->at = w->at_end ? w->n : SC_MIN(from, i); /* what was begun stays */
    *ret = sc_str_sub(s, SC_MIN(from, s.n), s.n);
    return w->at_end && from != SIZE_MAX;
}

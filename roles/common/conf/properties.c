/* Java-properties text, as java.util.Properties.load describes it. */
#include "base/utf8.h"
#include "conf.h"

struct cursor {
    const char *p, *end;
    unsigned line;
};

static bool is_blank(char c) { return c == ' ' || c == '\t' || c == '\f'; }
static bool is_eol(char c) { return c == '\n' || c == '\r'; }

static void skip_blanks(struct cursor *c) {
    while (c->p < c->end && is_blank(*c->p)) c->p++;
}

static void skip_eol(struct cursor *c) {
    if (c->p == c->end) return;
    bool cr = *c->p++ == '\r';
    if (cr && c->p < c->end && *c->p == '\n') c->p++;
    c->line++;
}

static bool hex4(const struct cursor *c, uint32_t *ret) {
    uint32_t v = 0;
    if (c->end - c->p < 4) return false;
    for (int i = 0; i < 4; i++) {
        char h = sc_lower(c->p[i]);
        if (!((h >= '0' && h <= '9') || (h >= 'a' && h <= 'f'))) return false;
        v = v << 4 | (uint32_t)(h <= '9' ? h - '0' : h - 'a' + 10);
    }
    *ret = v;
    return true;
}

/* The cursor stands behind "\u". Two halves of a surrogate pair make one character. False when it is malformed. */
static bool unicode(struct cursor *c, struct sc_buf *to) {
    uint32_t u, low;
    if (!hex4(c, &u)) return false;
    c->p += 4;
    if (u >= 0xd800 && u < 0xdc00) {
        struct cursor next = {c->p + 2, c->end, 0};
        if (c->end - c->p < 6 || c->p[0] != '\\' || c->p[1] != 'u' || !hex4(&next, &low) || low < 0xdc00 || low > 0xdfff) return false;
        u = 0x10000 + ((u - 0xd800) << 10) + (low - 0xdc00);
        c->p += 6;
    } else if (u >= 0xdc00 && u < 0xe000) {
        return false;
    }
    sc_utf8_put(to, u);
    return true;
}

/* Reads up to the end of the logical line or, for a key, to its separator. False: a malformed escape. */
static bool read_part(struct cursor *c, bool key, struct sc_buf *to) {
    while (c->p < c->end && !is_eol(*c->p)) {
        char ch = *c->p;
        if (key && (ch == '=' || ch == ':' || is_blank(ch))) return true;
        c->p++;
        if (ch != '\\') {
            sc_put_u8(to, (uint8_t)ch);
            continue;
        }
        if (c->p == c->end) return true;
        if (is_eol(*c->p)) {
            skip_eol(c);
            skip_blanks(c);
            continue;
        }
        ch = *c->p++;
        if (ch == 'u') {
            if (!unicode(c, to)) return false;
            continue;
        }
        sc_put_u8(to, (uint8_t)(ch == 't' ? '\t' : ch == 'n' ? '\n' : ch == 'r' ? '\r' : ch == 'f' ? '\f' : ch));
    }
    return true;
}

struct sc_error *sc_conf_load_properties(struct sc_conf *c, struct sc_str text, const char *name) {
    struct cursor at = {text.p, text.n ? text.p + text.n : text.p, 1};
    struct sc_buf key = {0}, value = {0};
    struct sc_error *err = NULL;
    while (!err) {
        skip_blanks(&at);
        if (at.p == at.end) break;
        if (is_eol(*at.p)) {
            skip_eol(&at);
            continue;
        }
        if (*at.p == '#' || *at.p == '!') {
            while (at.p < at.end && !is_eol(*at.p)) at.p++;
            continue;
        }
        unsigned line = at.line;
        key.n = value.n = 0;
        bool ok = read_part(&at, true, &key);
        skip_blanks(&at);
        if (at.p < at.end && (*at.p == '=' || *at.p == ':')) at.p++;
        skip_blanks(&at);
        ok = ok && read_part(&at, false, &value);
        const char *source = SC_F("%s:%u", name, line);
        struct sc_str k = {(char *)key.p, key.n};
        if (key.failed || value.failed)
            err = sc_error_no_memory();
        else if (!ok)
            err = SC_ERR(CONFIG_INVALID, {"confValue", ""}, {"confName", SC_F(SC_STR_FMT, SC_STR_ARG(k))}, {"source", source},
                         {"reason", "\\u must be followed by four hexadecimal digits that encode a character"});
        else
            err = sc_conf_set(c, k, sc_str_trim((struct sc_str){(char *)value.p, value.n}), source);
    }
    sc_buf_free(&key);
    sc_buf_free(&value);
    return err;
}

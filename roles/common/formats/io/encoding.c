#include "encoding.h"

#include "base/utf8.h"
#include "recode.h"
#include "window.h"

enum sc_sniffing sc_sniffing_of(struct sc_str encoding) {
    if (sc_str_eqc(encoding, SC_ENCODING_JSON))
        return SC_SNIFF_JSON;
    if (sc_str_eqc(encoding, SC_ENCODING_XML))
        return SC_SNIFF_XML;
    if (sc_str_eqc(encoding, SC_ENCODING_RAW))
        return SC_SNIFF_RAW;
    return sc_str_eqc(encoding, SC_ENCODING_AUTO) ? SC_SNIFF_AUTO : SC_SNIFF_NOTHING;
}

static const char *by_byte_order_mark(struct sc_str head) {
    if (sc_str_starts(head, SC_STR("\xff\xfe\0\0")))
        return "UTF-32LE";
    if (sc_str_starts(head, SC_STR("\0\0\xfe\xff")))
        return "UTF-32BE";
    if (sc_str_starts(head, SC_STR("\xff\xfe")))
        return "UTF-16LE";
    return sc_str_starts(head, SC_STR("\xfe\xff")) ? "UTF-16BE" : NULL;
}

/* Without a mark, ASCII characters give the encoding away by their zero bytes (RFC 4627, section 3). JSON and XML begin
 * with such a character; other text must be mostly ASCII, or UTF-8 with a stray zero would pass for UTF-16. */
static const char *by_zero_bytes(struct sc_str head, bool begins_with_ascii) {
    static const struct {
        const char *name;
        size_t unit_bytes, low_byte;
    } wide[] = {{"UTF-32LE", 4, 0}, {"UTF-32BE", 4, 3}, {"UTF-16LE", 2, 0}, {"UTF-16BE", 2, 1}};
    for (size_t k = 0; k < SC_COUNTOF(wide); k++) {
        size_t unit_bytes = wide[k].unit_bytes;
        size_t units = SC_MIN(head.n / unit_bytes, (size_t)(begins_with_ascii ? 1 : 64));
        size_t narrow = 0;
        for (size_t u = 0; u < units; u++) {
            bool fits = true;
            for (size_t b = 0; b < unit_bytes; b++)
                fits = fits && (head.p[u * unit_bytes + b] != 0) == (b == wide[k].low_byte);
            narrow += fits;
        }
        if (narrow * 3 > units * 2)
            return wide[k].name;
    }
    return NULL;
}

/* <?xml version="1.0" encoding="NAME"?> */
static struct sc_str declared_encoding(struct sc_str head) {
    const struct sc_str none = {0};
    const char *end = sc_str_starts(head, SC_STR("<?xml")) ? memchr(head.p, '>', head.n) : NULL;
    const char *p = end ? memmem(head.p, (size_t)(end - head.p), "encoding", 8) : NULL;
    if (!p)
        return none;
    while (p < end && *p != '"' && *p != '\'')
        p++;
    const char *close = p < end ? memchr(p + 1, *p, (size_t)(end - p - 1)) : NULL;
    if (!close)
        return none;
    struct sc_str name = {p + 1, (size_t)(close - p - 1)};
    /* A declaration that could be read byte by byte is not in UTF-16 or UTF-32, whatever it claims. */
    return sc_str_ieqc(sc_str_sub(name, 0, 3), "UTF") || sc_recode_is_utf8(name) ? none : name;
}

/* Windows-1252 text can contain valid UTF-8 by accident, as in the German Gruß“, so the majority decides. */
static bool is_mostly_invalid(struct sc_str head) {
    int64_t balance = 0;
    if (sc_utf8_is_valid(head))
        return false;
    head.n -= sc_utf8_incomplete_tail(head);
    for (size_t i = 0; i < head.n;) {
        int n = sc_utf8_step(head.p + i, head.p + head.n);
        balance += (n < 0) - (n > 1);
        i += (size_t)abs(n);
    }
    return balance > 0;
}

struct sc_str sc_encoding_sniff(enum sc_sniffing how, struct sc_str head) {
    head = sc_str_sub(head, 0, SC_ENCODING_HEAD_BYTES);
    if (how == SC_SNIFF_NOTHING || how == SC_SNIFF_RAW || sc_str_starts(head, SC_STR("\xef\xbb\xbf")))
        return (struct sc_str){0};
    const char *name = by_byte_order_mark(head);
    if (!name)
        name = by_zero_bytes(head, how != SC_SNIFF_AUTO);
    if (name || how == SC_SNIFF_JSON)
        return sc_str_c(name);
    struct sc_str declared = declared_encoding(head);
    return !declared.n && how == SC_SNIFF_AUTO && is_mostly_invalid(head) ? SC_STR("windows-1252") : declared;
}

/* ---- repair ---- */

static void put_windows_1252(struct sc_buf *out, unsigned char byte) {
    static const uint16_t c1[32] = {0x20ac, 0xfffd, 0x201a, 0x0192, 0x201e, 0x2026, 0x2020, 0x2021,
                                    0x02c6, 0x2030, 0x0160, 0x2039, 0x0152, 0xfffd, 0x017d, 0xfffd,
                                    0xfffd, 0x2018, 0x2019, 0x201c, 0x201d, 0x2022, 0x2013, 0x2014,
                                    0x02dc, 0x2122, 0x0161, 0x203a, 0x0153, 0xfffd, 0x017e, 0x0178};
    char bytes[4];
    sc_put_bytes(out, bytes, sc_utf8_encode(bytes, byte < 0xa0 ? c1[byte & 0x1f] : byte));
}

/* Returns by how many bytes the text before `limit` has grown. */
static size_t repair(struct sc_buf *out, struct sc_str text, bool as_windows_1252, uint64_t limit) {
    size_t growth = 0;
    size_t from = 0;
    for (size_t i = 0; i < text.n;) {
        int n = text.p[i] & 0x80 ? sc_utf8_step(text.p + i, text.p + text.n) : 1;
        if (n > 0) {
            i += (size_t)n;
            continue;
        }
        sc_put_bytes(out, text.p + from, i - from);
        from = i + (as_windows_1252 ? 1 : (size_t)-n);
        if (as_windows_1252)
            put_windows_1252(out, (unsigned char)text.p[i]);
        else
            sc_put_bytes(out, SC_UTF8_REPLACEMENT, 3);
        if (i < limit)
            growth = out->n - from;
        i = from;
    }
    sc_put_bytes(out, text.p + from, text.n - from);
    return growth;
}

struct sc_error *sc_window_validate(struct sc_window *w, size_t from) {
    struct sc_str text = {w->buf + from, w->n - from};
    w->n_held = w->at_end ? 0 : (uint8_t)sc_utf8_incomplete_tail(text);
    w->n -= w->n_held;
    text.n -= w->n_held;
    memcpy(w->held, w->buf + w->n, w->n_held);
    if (sc_utf8_is_valid(text))
        return NULL;
    if (w->sniffing == SC_SNIFF_JSON || w->sniffing == SC_SNIFF_RAW) {
        w->has_invalid = true;
        return NULL;
    }
    if (w->sniffing == SC_SNIFF_XML) {
        for (int i = 0; i < 3 && !from && w->base && text.n && (text.p[0] & 0xc0) == 0x80;
             i++) /* a split begins at any byte */
            text = sc_str_sub(text, 1, text.n);
        if (!sc_utf8_is_valid(text))
            return sc_window_refuse(w, "it is not valid UTF-8 from here on; name its encoding in the option encoding");
        return NULL;
    }
    struct sc_buf out = {0};
    size_t growth = repair(&out, text, w->sniffing == SC_SNIFF_AUTO, w->end - SC_MIN(w->end, w->base + from));
    char *buf = out.failed ? NULL : realloc(w->buf, SC_MAX(w->cap, from + out.n) + SC_WINDOW_SLACK);
    if (buf) {
        memcpy(buf + from, out.p, out.n);
        w->buf = buf;
        w->n = from + out.n;
        /* The split's end moves with the text, so that each record still belongs to exactly one split. */
        w->end += w->end == UINT64_MAX ? 0 : growth;
    }
    sc_buf_free(&out);
    return buf ? NULL : sc_error_no_memory();
}

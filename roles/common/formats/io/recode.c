#include "recode.h"

#include <errno.h>
#include <iconv.h>

#define IN_BYTES ((size_t)64 << 10)

struct sc_recode {
    iconv_t conv;
    char encoding[32];
    bool open;
    size_t at, n; /* of in */
    size_t out_at, out_n;
    char in[IN_BYTES], out[IN_BYTES];
};

bool sc_recode_is_utf8(struct sc_str e) {
    static const char *const names[] = {"UTF-8", "UTF8", "US-ASCII", "ASCII"};
    for (size_t i = 0; i < SC_COUNTOF(names); i++)
        if (sc_str_ieqc(e, names[i])) return true;
    return e.n == 0;
}

static struct sc_error *unknown(struct sc_str e) {
    return SC_ERR(INVALID_CHARSET, {"functionName", "`text files`"}, {"parameter", "`encoding`"}, {"charsets", "the encodings that iconv supports"}, {"charset", SC_F("'" SC_STR_FMT "'", SC_STR_ARG(e))});
}

struct sc_error *sc_recode_open(struct sc_str encoding, struct sc_recode **ret) {
    struct sc_recode *r = calloc(1, sizeof *r);
    SC_TRY_ALLOC(r);
    snprintf(r->encoding, sizeof r->encoding, SC_STR_FMT, SC_STR_ARG(encoding));
    r->conv = iconv_open("UTF-8", r->encoding);
    if (encoding.n < sizeof r->encoding && r->conv != (iconv_t)-1) {
        *ret = r;
        return NULL;
    }
    free(r);
    return unknown(encoding);
}

void sc_recode_close(struct sc_recode *r) {
    if (!r) return;
    iconv_close(r->conv);
    free(r);
}

char *sc_recode_room(struct sc_recode *r, size_t *n) {
    memmove(r->in, r->in + r->at, r->n - r->at);
    r->n -= r->at;
    r->at = 0;
    *n = IN_BYTES - r->n;
    return r->in + r->n;
}

/* UTF-16 and UTF-32 begin with a mark that tells their byte order; without it Java takes the great end first. */
static void settle_order(struct sc_recode *r) {
    bool wide = sc_str_ieqc(sc_str_c(r->encoding), "UTF-32");
    r->open = true;
    if ((!wide && !sc_str_ieqc(sc_str_c(r->encoding), "UTF-16")) || r->n < 4) return;
    const unsigned char *b = (const unsigned char *)r->in;
    bool marked = wide ? (!b[0] && !b[1] && b[2] == 0xfe && b[3] == 0xff) || (b[0] == 0xff && b[1] == 0xfe && !b[2] && !b[3])
                       : (b[0] == 0xfe && b[1] == 0xff) || (b[0] == 0xff && b[1] == 0xfe);
    iconv_t conv = marked ? (iconv_t)-1 : iconv_open("UTF-8", wide ? "UTF-32BE" : "UTF-16BE");
    if (conv == (iconv_t)-1) return;
    iconv_close(r->conv);
    r->conv = conv;
}

/* After an invalid code unit, decoding must continue at the next unit, not at the next byte. */
static size_t unit_bytes(const struct sc_recode *r) {
    struct sc_str family = sc_str_sub(sc_str_c(r->encoding), 0, 6);
    return sc_str_ieqc(family, "UTF-16") ? 2 : sc_str_ieqc(family, "UTF-32") ? 4 : 1;
}

/* Fills r->out from r->in as far as both go. */
static void convert(struct sc_recode *r, bool at_end) {
    char *to = r->out;
    size_t room = IN_BYTES;
    if (!r->open) settle_order(r);
    while (r->at < r->n && room > 8) {
        char *in = r->in + r->at;
        size_t left = r->n - r->at;
        size_t rc = iconv(r->conv, &in, &left, &to, &room);
        r->at = r->n - left;
        if (rc != (size_t)-1 || errno == E2BIG || (errno == EINVAL && !at_end) || room <= 8) break;
        memcpy(to, "\xef\xbf\xbd", 3);
        to += 3;
        room -= 3;
        r->at = errno == EINVAL ? r->n : SC_MIN(r->at + unit_bytes(r), r->n);
    }
    r->out_at = 0;
    r->out_n = IN_BYTES - room;
}

size_t sc_recode_step(struct sc_recode *r, size_t more, bool at_end, char *out, size_t n) {
    r->n += more;
    if (r->out_at == r->out_n) convert(r, at_end);
    size_t k = SC_MIN(n, r->out_n - r->out_at);
    memcpy(out, r->out + r->out_at, k);
    r->out_at += k;
    return k;
}

struct sc_error *sc_recode_put(struct sc_str encoding, bool first, struct sc_str text, struct sc_buf *out) {
    char name[32];
    bool utf16 = sc_str_ieqc(encoding, "UTF-16"), wide = sc_str_ieqc(encoding, "UTF-32");
    snprintf(name, sizeof name, SC_STR_FMT "%s", SC_STR_ARG(encoding), utf16 || wide ? "BE" : "");
    if (utf16 && first) sc_put_bytes(out, "\xfe\xff", 2); /* as Java marks it */
    iconv_t conv = encoding.n < sizeof name ? iconv_open(name, "UTF-8") : (iconv_t)-1;
    if (conv == (iconv_t)-1) return unknown(encoding);
    char *in = (char *)(uintptr_t)text.p;
    size_t left = text.n;
    while (left && !out->failed) {
        size_t room = SC_MIN(left * 4 + 8, (size_t)1 << 20), was = room;
        char *to = (char *)sc_buf_reserve(out, room);
        if (!to) break;
        size_t rc = iconv(conv, &in, &left, &to, &room);
        out->n += was - room;
        if (rc != (size_t)-1 || errno == E2BIG) continue;
        sc_put_u8(out, '?');
        do in++, left--;
        while (left && ((unsigned char)*in & 0xc0) == 0x80);
    }
    iconv_close(conv);
    return out->failed ? sc_error_no_memory() : NULL;
}

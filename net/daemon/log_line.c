#include "log_line.h"

#include "base/utf8.h"

#define ESCAPED_MAX 16 /* characters that one UTF-8 sequence can become */

/* Of a valid UTF-8 sequence of n bytes. */
static bool is_printable(const unsigned char *p, size_t n) {
    uint32_t c = n == 1 ? p[0] : p[0] & (0x7fu >> n);
    for (size_t i = 1; i < n; i++)
        c = c << 6 | (p[i] & 0x3fu);
    return c >= 0x20 && !(c >= 0x7f && c <= 0x9f) && !(c >= 0x2028 && c <= 0x202e) && !(c >= 0x2066 && c <= 0x2069);
}

const char *sc_log_line(const char *text, char buf[SC_LOG_LINE_CHARS]) {
    size_t used = 0;
    for (struct sc_str rest = sc_str_c(text); rest.n && used + ESCAPED_MAX < SC_LOG_LINE_CHARS;) {
        const unsigned char *p = (const unsigned char *)rest.p;
        size_t n = sc_utf8_char(rest);
        if (n && is_printable(p, n)) {
            memcpy(buf + used, p, n);
            used += n;
        } else {
            n = 1; /* the rest of the sequence is then invalid, and is escaped too */
            used += (size_t)snprintf(buf + used, ESCAPED_MAX, "%s", *p == '\n' ? "\\n" : SC_F("\\x%02x", *p));
        }
        rest = sc_str_sub(rest, n, rest.n);
    }
    buf[used] = 0;
    return buf;
}

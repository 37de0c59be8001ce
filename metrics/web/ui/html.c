#include "html.h"

#include <time.h>

#include "base/uri.h"
#include "base/utf8.h"

static void put_characters(struct sc_buf *out, const char *text, size_t max_characters) {
    struct sc_str all = sc_str_c(text);
    size_t n = all.n <= max_characters ? all.n : 0;
    for (; n < all.n && max_characters; max_characters--) {
        size_t length = sc_utf8_char(sc_str_sub(all, n, all.n));
        n += length ? length : 1;
    }
    sc_page_text(out, (struct sc_str){text, n});
    if (n < all.n)
        sc_put_bytes(out, "…", strlen("…"));
}

/* `spec` runs from the % to the conversion. */
static void put_argument(struct sc_buf *out, struct sc_str spec, va_list *arguments) {
    const char *dot = memchr(spec.p, '.', spec.n);
    size_t precision = dot ? strtoul(dot + 1, NULL, 10) : SIZE_MAX;
    char length = spec.p[spec.n - 2];
    bool is_long = length == 'l' || length == 'z';
    // NOLINTBEGIN(clang-analyzer-valist.Uninitialized): it does not follow the pointer to the caller's va_start
    switch (spec.p[spec.n - 1]) {
    case 's':
        put_characters(out, va_arg(*arguments, const char *), precision);
        break;
    case 'd':
        sc_put_fmt(out, "%ld", is_long ? va_arg(*arguments, long) : (long)va_arg(*arguments, int));
        break;
    case 'u':
        sc_put_fmt(out, "%lu",
                   is_long ? va_arg(*arguments, unsigned long) : (unsigned long)va_arg(*arguments, unsigned));
        break;
    case 'f':
        sc_put_fmt(out, "%.*f", dot ? (int)precision : 1, va_arg(*arguments, double));
        break;
    case '%':
        sc_put_u8(out, '%');
        break;
    default:
        out->failed = true;
    }
    // NOLINTEND(clang-analyzer-valist.Uninitialized)
}

void sc_html(struct sc_buf *out, const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    while (*format && !out->failed) {
        size_t n = strcspn(format, "%");
        sc_put_bytes(out, format, n);
        format += n;
        if (!*format)
            break;
        n = 2 + strspn(format + 1, ".0123456789lz");
        put_argument(out, (struct sc_str){format, n}, &arguments);
        format += n;
    }
    va_end(arguments);
}

void sc_html_query_value(struct sc_buf *out, const char *text) {
    sc_uri_put_encoded(out, sc_str_c(text), sc_uri_is_unreserved);
}

const char *sc_html_count(char text[SC_PAGE_TEXT], uint64_t n) {
    char *p = text + SC_PAGE_TEXT - 1;
    *p = 0;
    for (unsigned digits = 0; n || !digits; digits++, n /= 10) {
        if (digits && digits % 3 == 0)
            *--p = ',';
        *--p = (char)('0' + n % 10);
    }
    return p;
}

const char *sc_html_amount(char text[SC_PAGE_TEXT], enum sc_metric_unit unit, uint64_t value) {
    if (unit == SC_UNIT_COUNT)
        return sc_html_count(text, value);
    if (unit == SC_UNIT_BYTES)
        return sc_page_bytes(text, value);
    if (value && value < 9950000)
        return sc_fmt_into(text, SC_PAGE_TEXT, value < 95000 ? "%.2f ms" : "%.1f ms", (double)value / 1e6);
    return sc_page_time(text, (sc_ms)(value / 1000000));
}

const char *sc_html_date(char text[SC_PAGE_TEXT], int64_t unix_ms) {
    time_t seconds = (time_t)(unix_ms / 1000);
    struct tm utc;
    if (!gmtime_r(&seconds, &utc) || !strftime(text, SC_PAGE_TEXT, "%Y-%m-%d %H:%M:%S", &utc))
        text[0] = 0;
    return text;
}

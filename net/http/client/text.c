#include "text.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

#include "base/uri.h"

#define FILE_BYTES_MAX ((size_t)16 << 20)
#define READ_BYTES 16384u

static char *allocate(struct sc_text *t, size_t n) {
    char *p = sc_arena_alloc(&t->mem, n);
    t->failed |= !p;
    return p;
}

const char *sc_text_vprintf(struct sc_text *t, const char *format, va_list args) {
    va_list again;
    va_copy(again, args);
    int n = vsnprintf(NULL, 0, format, args);
    char *p = allocate(t, (size_t)SC_MAX(n, 0) + 1);
    t->failed |= n < 0;
    if (p)
        (void)vsnprintf(p, (size_t)SC_MAX(n, 0) + 1, format, again);
    va_end(again);
    return p ? p : "";
}

const char *sc_text_printf(struct sc_text *t, const char *format, ...) {
    va_list args;
    va_start(args, format);
    const char *text = sc_text_vprintf(t, format, args);
    va_end(args);
    return text;
}

const char *sc_text_copy(struct sc_text *t, struct sc_str s) {
    const char *p = sc_arena_strndup(&t->mem, s.p, s.n);
    t->failed |= !p;
    return p ? p : "";
}

struct sc_str sc_text_take(struct sc_text *t, struct sc_buf *b) {
    struct sc_str s = {(const char *)b->p, b->n};
    t->failed |= b->failed;
    s.p = sc_text_copy(t, s);
    sc_buf_free(b);
    return t->failed ? SC_STR("") : s;
}

/* ---- encodings ---- */

static const char *encode(struct sc_text *t, struct sc_str s, sc_uri_keeps *keeps) {
    char *text = allocate(t, s.n * 3 + 1);
    if (!text)
        return "";
    sc_uri_encode(text, s, keeps);
    return text;
}

const char *sc_text_encode(struct sc_text *t, struct sc_str s) {
    return encode(t, s, sc_uri_is_unreserved);
}

const char *sc_text_encode_path(struct sc_text *t, struct sc_str s) {
    return encode(t, s, sc_uri_is_unreserved_or_slash);
}

struct sc_str sc_text_decode(struct sc_text *t, struct sc_str s, bool is_form) {
    char *text = allocate(t, s.n + 1);
    return text ? (struct sc_str){text, sc_uri_decode(text, s, is_form)} : SC_STR("");
}

const char *sc_text_hex(struct sc_text *t, const void *bytes, size_t n) {
    char *text = allocate(t, n * 2 + 1);
    return text ? sodium_bin2hex(text, n * 2 + 1, bytes, n) : "";
}

static const char *base64(struct sc_text *t, const void *bytes, size_t n, int variant) {
    size_t capacity = sodium_base64_encoded_len(n, variant);
    char *text = allocate(t, capacity);
    return text ? sodium_bin2base64(text, capacity, bytes, n, variant) : "";
}

const char *sc_text_base64(struct sc_text *t, const void *bytes, size_t n) {
    return base64(t, bytes, n, sodium_base64_VARIANT_ORIGINAL);
}

const char *sc_text_base64url(struct sc_text *t, const void *bytes, size_t n) {
    return base64(t, bytes, n, sodium_base64_VARIANT_URLSAFE_NO_PADDING);
}

bool sc_text_from_base64(struct sc_text *t, struct sc_str s, struct sc_str *ret) {
    char *bytes = allocate(t, s.n + 1);
    *ret = (struct sc_str){bytes, 0};
    return bytes && !sodium_base642bin((unsigned char *)bytes, s.n + 1, s.p, s.n, NULL, &ret->n, NULL,
                                       sodium_base64_VARIANT_ORIGINAL);
}

const char *sc_text_unique(struct sc_text *t) {
    unsigned char bytes[16] = {0};
    t->failed |= getrandom(bytes, sizeof bytes, 0) != sizeof bytes;
    return sc_text_hex(t, bytes, sizeof bytes);
}

/* ---- parsing ---- */

bool sc_text_next(struct sc_str *rest, char separator, struct sc_str *ret) {
    if (!rest->n)
        return false;
    const char *end = memchr(rest->p, separator, rest->n);
    size_t n = end ? (size_t)(end - rest->p) : rest->n;
    *ret = sc_str_trim(sc_str_sub(*rest, 0, n));
    *rest = sc_str_sub(*rest, n + (end != NULL), rest->n);
    return true;
}

bool sc_text_is_one_of(struct sc_str word, const char *list) {
    struct sc_str rest = sc_str_c(list);
    for (struct sc_str name; sc_text_next(&rest, ' ', &name);)
        if (sc_str_eq(word, name))
            return true;
    return false;
}

bool sc_text_number(struct sc_str s, uint64_t *ret) {
    *ret = 0;
    for (size_t i = 0; i < s.n; i++) {
        if (s.p[i] < '0' || s.p[i] > '9' || *ret > (uint64_t)INT64_MAX / 10)
            return false;
        *ret = *ret * 10 + (uint64_t)(s.p[i] - '0');
    }
    return s.n > 0;
}

static int digits_at(struct sc_str s, size_t from, size_t n, bool *is_valid) {
    uint64_t value = 0;
    *is_valid &= from + n <= s.n && sc_text_number(sc_str_sub(s, from, from + n), &value);
    return (int)value;
}

/* Not strptime, whose names of months follow the locale. */
int64_t sc_text_time_us(struct sc_str s) {
    static const char months[] = "JanFebMarAprMayJunJulAugSepOctNovDec";
    bool is_valid = s.n >= 20;
    bool is_iso = is_valid && s.p[4] == '-';
    size_t clock_at = is_iso ? 11 : 17;
    const char *month = is_valid && !is_iso ? memmem(months, sizeof months - 1, s.p + 8, 3) : NULL;
    struct tm parts = {0};
    parts.tm_year = digits_at(s, is_iso ? 0 : 12, 4, &is_valid) - 1900;
    parts.tm_mon = month ? (int)(month - months) / 3 : digits_at(s, 5, 2, &is_valid) - 1;
    parts.tm_mday = digits_at(s, is_iso ? 8 : 5, 2, &is_valid);
    parts.tm_hour = digits_at(s, clock_at, 2, &is_valid);
    parts.tm_min = digits_at(s, clock_at + 3, 2, &is_valid);
    parts.tm_sec = digits_at(s, clock_at + 6, 2, &is_valid);
    /* Whole seconds: a listing may have more digits than the header of the same object. */
    return is_valid && (is_iso || month) ? (int64_t)timegm(&parts) * 1000000 : 0;
}

int64_t sc_text_exact_time_us(struct sc_str s) {
    enum { POINT_AT = 19 };
    int64_t us = sc_text_time_us(s);
    const bool has_fraction = us && s.p[POINT_AT] == '.';
    int64_t unit_us = 100000;
    for (size_t i = POINT_AT + 1; has_fraction && i < s.n && unit_us >= 1000 && s.p[i] >= '0' && s.p[i] <= '9'; i++) {
        us += (s.p[i] - '0') * unit_us;
        unit_us /= 10;
    }
    return us;
}

int sc_text_read_file(struct sc_text *t, const char *path, struct sc_str *ret) {
    struct sc_buf content = {.limit = FILE_BYTES_MAX};
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0)
        return errno;
    int failure = 0;
    for (ssize_t got = 1; got && !failure;) {
        unsigned char *to = sc_buf_reserve(&content, READ_BYTES);
        got = to ? read(fd, to, READ_BYTES) : -1;
        if (got >= 0)
            content.n += (size_t)got;
        else if (!to || errno != EINTR)
            failure = to ? errno : EFBIG;
    }
    close(fd);
    content.failed = false;
    *ret = sc_text_take(t, &content);
    return failure;
}

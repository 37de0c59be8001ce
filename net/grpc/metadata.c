#include "net/grpc/metadata.h"

#include <sodium.h>

#include "base/uri.h"

bool sc_grpc_parse_timeout(struct sc_str text, sc_ms *ret) {
    static const struct {
        char letter;
        int64_t multiplier, divisor;
    } units[] = {{'H', 3600000, 1}, {'M', 60000, 1}, {'S', 1000, 1}, {'m', 1, 1}, {'u', 1, 1000}, {'n', 1, 1000000}};
    if (text.n < 2 || text.n > 9)
        return false;
    int64_t value = 0;
    for (size_t i = 0; i + 1 < text.n; i++) {
        if (text.p[i] < '0' || text.p[i] > '9')
            return false;
        value = value * 10 + (text.p[i] - '0');
    }
    for (size_t i = 0; i < SC_COUNTOF(units); i++) {
        if (units[i].letter == text.p[text.n - 1]) {
            *ret = (value * units[i].multiplier + units[i].divisor - 1) / units[i].divisor;
            return true;
        }
    }
    return false;
}

bool sc_grpc_is_content_type(struct sc_str text) {
    const struct sc_str type = SC_STR("application/grpc");
    if (!sc_str_ieq(sc_str_sub(text, 0, type.n), type))
        return false;
    return text.n == type.n || text.p[type.n] == '+' || text.p[type.n] == ';';
}

struct sc_str sc_grpc_bearer_token(struct sc_str authorization) {
    const struct sc_str scheme = SC_STR("Bearer ");
    if (!sc_str_ieq(sc_str_sub(authorization, 0, scheme.n), scheme))
        return SC_STR("");
    return sc_str_trim(sc_str_sub(authorization, scheme.n, authorization.n));
}

bool sc_grpc_has_token(struct sc_str authorization, const char *token) {
    const struct sc_str shown = sc_grpc_bearer_token(authorization);
    return token && shown.n && shown.n == strlen(token) && sodium_memcmp(shown.p, token, shown.n) == 0;
}

void sc_grpc_put_message(struct sc_buf *b, struct sc_str text) {
    for (size_t i = 0; i < text.n; i++) {
        unsigned char c = (unsigned char)text.p[i];
        bool outer_space = c == ' ' && (i == 0 || i + 1 == text.n); /* not valid in an HTTP/2 field value */
        if (c < ' ' || c > '~' || c == '%' || outer_space)
            sc_uri_put_escape(b, c);
        else
            sc_put_u8(b, c);
    }
}

void sc_grpc_put_binary(struct sc_buf *b, struct sc_str bytes) {
    const int variant = sodium_base64_VARIANT_ORIGINAL_NO_PADDING;
    size_t capacity = sodium_base64_encoded_len(bytes.n, variant);
    char *to = (char *)sc_buf_reserve(b, capacity);
    if (to)
        b->n += strlen(sodium_bin2base64(to, capacity, (const unsigned char *)bytes.p, bytes.n, variant));
}

/* Static methods of Java that no function of SQL does: driver/compiler/analyzer/java.def. */
#include "roles/common/expr/eval/kernel.h"

static struct sc_error *no_value(struct sc_call *c, uint32_t i, const char *class, const char *method) {
    struct sc_str s = sc_arg_str(c, 0, i);
    return sc_call_fail(c, i, SC_ERR(NO_JAVA_VALUE, {"className", class}, {"methodName", method}, {"value", SC_F("'%.*s'", (int)SC_MIN(s.n, (size_t)100), s.p)}));
}

static int digit(char c) { return c >= '0' && c <= '9' ? c - '0' : sc_lower(c) >= 'a' && sc_lower(c) <= 'z' ? sc_lower(c) - 'a' + 10 : 99; }

static bool parse(struct sc_str s, int32_t base, int32_t *ret) {
    size_t i = s.n && (s.p[0] == '-' || s.p[0] == '+');
    int64_t v = 0;
    if (i == s.n || base < 2 || base > 36) return false;
    for (; i < s.n && v <= (int64_t)INT32_MAX + 1; i++) {
        if (digit(s.p[i]) >= base) return false;
        v = v * base + digit(s.p[i]);
    }
    return !__builtin_add_overflow(s.p[0] == '-' ? -v : v, 0, ret);
}

static struct sc_error *k_parse_int(struct sc_call *c) {
    SC_EACH(c, i)
        if (!parse(sc_arg_str(c, 0, i), SC_ARG(c, int32_t, 1, i), &((int32_t *)c->out)[i])) SC_TRY(no_value(c, i, "java.lang.Integer", "parseInt"));
    return NULL;
}

/* Five numbers in hexadecimal digits, which are cut to their places: 1-2-3-4-5 is one too. */
static bool read_uuid(struct sc_str s, char out[36]) {
    static const uint8_t digits[] = {8, 4, 4, 4, 12};
    size_t at = 0, to = 0;
    for (size_t part = 0; part < 5; part++) {
        size_t from = at;
        while (at < s.n && digit(s.p[at]) < 16) at++;
        if (at == from || at - from > 16 || (part < 4 ? at == s.n || s.p[at] != '-' : at != s.n)) return false;
        for (size_t k = digits[part]; k; k--) out[to++] = k <= at - from ? sc_lower(s.p[at - k]) : '0';
        if (part < 4) out[to++] = s.p[at++];
    }
    return true;
}

static struct sc_error *k_parse_uuid(struct sc_call *c) {
    SC_EACH(c, i) {
        char text[36];
        if (!read_uuid(sc_arg_str(c, 0, i), text)) SC_TRY(no_value(c, i, "java.util.UUID", "fromString"));
        else if (!sc_call_text(c, i, text, sizeof text)) return sc_error_no_memory();
    }
    return NULL;
}

static const struct sc_kernel sc_kernels_java_table[] = {
    {SC_F_PARSE_INT, SC_K_RAISES, {0}, 0, k_parse_int, NULL, NULL},
    {SC_F_PARSE_UUID, SC_K_RAISES, {0}, 0, k_parse_uuid, NULL, NULL},
};
SC_KERNELS(sc_kernels_java);

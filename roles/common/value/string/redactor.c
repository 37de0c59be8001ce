#include "redactor.h"

#include "base/buf.h"
#include "regex.h"
#include "roles/common/conf/security/redact.h"

const char *sc_string_pattern(const struct sc_conf *conf) {
    const char *pattern = conf ? sc_conf_get(conf, SC_SQL_STRING_REGEX) : NULL;
    pattern = pattern || !conf ? pattern : sc_conf_get(conf, SC_STRING_REGEX);
    return pattern && *pattern ? pattern : NULL;
}

static struct sc_error *put_redacted(struct sc_redactor *r, struct sc_arena *a, struct sc_str text,
                                     struct sc_buf *out) {
    bool is_found = false;
    if (!r->regex)
        SC_TRY(sc_regex_open(sc_str_c(r->pattern), SC_SQL_STRING_REGEX, &r->regex));
    SC_TRY(sc_regex_find(r->regex, a, &text, &is_found));
    const char *rest = text.p;
    while (is_found) {
        const struct sc_str match = sc_regex_match(r->regex);
        if (match.n) {
            sc_put_bytes(out, rest, (size_t)(match.p - rest));
            sc_put_bytes(out, SC_REDACTED, strlen(SC_REDACTED));
            rest = match.p + match.n;
        }
        SC_TRY(sc_regex_next(r->regex, &is_found));
    }
    sc_put_bytes(out, rest, (size_t)(text.p + text.n - rest));
    return NULL;
}

struct sc_str sc_redactor_apply(struct sc_redactor *r, struct sc_arena *a, struct sc_str text) {
    struct sc_buf out = {0};
    if (!r->pattern || !text.n)
        return text;
    struct sc_error *e = put_redacted(r, a, text, &out);
    text = e || out.failed ? (struct sc_str){0} : sc_arena_str(a, (struct sc_str){(const char *)out.p, out.n});
    sc_buf_free(&out);
    sc_error_free(e);
    return text.p ? text : SC_STR(SC_REDACTED);
}

void sc_redactor_close(struct sc_redactor *r) {
    sc_regex_close(r->regex);
    r->regex = NULL;
}

struct sc_str sc_redact_matches(struct sc_arena *a, const char *pattern, struct sc_str text) {
    struct sc_redactor r = {pattern};
    text = sc_redactor_apply(&r, a, text);
    sc_redactor_close(&r);
    return text;
}

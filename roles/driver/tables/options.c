#include "options.h"

#include <errno.h>

#include "roles/common/serde/forms.h"

#define INT_CHARS_MAX 20

struct sc_str sc_stream_option(const struct sc_stream_options *o, const char *key) {
    const struct sc_option *found = sc_option_find(o->v, o->n, key);
    if (!found)
        return (struct sc_str){0};
    return found->value.p ? found->value : SC_STR("");
}

struct sc_error *sc_stream_option_error(const struct sc_stream_options *o, const char *key, const char *reason) {
    return SC_ERR(STREAM_OPTION, {"option", key}, {"source", o->owner}, {"reason", reason});
}

bool sc_stream_parse_int(struct sc_str text, int64_t *ret) {
    char digits[INT_CHARS_MAX + 1] = "";
    char *end = NULL;
    if (!text.n || text.n > INT_CHARS_MAX)
        return false;
    memcpy(digits, text.p, text.n);
    errno = 0;
    *ret = strtoll(digits, &end, 10);
    return !errno && end == digits + text.n;
}

struct sc_error *sc_stream_option_int(const struct sc_stream_options *o, const char *key, int64_t min, int64_t max,
                                      int64_t *ret) {
    struct sc_str text = sc_stream_option(o, key);
    if (!text.p || (sc_stream_parse_int(text, ret) && *ret >= min && *ret <= max))
        return NULL;
    return sc_stream_option_error(
        o, key,
        SC_F("must be an integer from %" PRId64 " to %" PRId64 ", not '" SC_STR_FMT "'", min, max, SC_STR_ARG(text)));
}

struct sc_error *sc_stream_option_bool(const struct sc_stream_options *o, const char *key, bool *ret) {
    struct sc_str text = sc_stream_option(o, key);
    if (!text.p)
        return NULL;
    *ret = sc_str_ieqc(text, "true");
    if (*ret || sc_str_ieqc(text, "false"))
        return NULL;
    return sc_stream_option_error(o, key, SC_F("must be true or false, not '" SC_STR_FMT "'", SC_STR_ARG(text)));
}

void sc_stream_options_check(const struct sc_stream_options *o, const struct sc_warner *warner,
                             const char *const *known) {
    for (uint32_t i = 0; i < o->n; i++) {
        const char *const *name = known;
        while (*name && !sc_str_ieqc(o->v[i].key, *name))
            name++;
        if (!*name && !sc_str_ieqc(o->v[i].key, SC_CHECKPOINT_OPTION))
            sc_warn(warner, "The option " SC_STR_FMT " has no effect on %s.", SC_STR_ARG(o->v[i].key), o->owner);
    }
}

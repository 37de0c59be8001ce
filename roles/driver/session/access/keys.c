#include "keys.h"

#include <fnmatch.h>

#include "roles/common/formats/options/options.h"

#define KEY_BYTES_MAX 255u
#define SETTING SC_KEY_SETTING
#define OPTION SC_KEY_OPTION
#define PROPERTY SC_KEY_PROPERTY

static const struct {
    const char *pattern;
    unsigned kinds;
    bool is_protected;
} rows[] = {
#define SC_FREE(kinds, pattern) {pattern, kinds, false},
#define SC_PROTECTED(kinds, pattern) {pattern, kinds, true},
#include "keys.def"
#undef SC_FREE
#undef SC_PROTECTED
};

static bool is_option_of_files(struct sc_str key) {
    static const char *const formats[] = {"parquet", "orc", "csv", "json", "xml", "text", "avro"};
    for (size_t i = 0; i < SC_COUNTOF(formats); i++)
        if (sc_format_knows_option(sc_str_c(formats[i]), key))
            return true;
    return false;
}

bool sc_key_is_protected(enum sc_key_kind kind, struct sc_str key) {
    char text[KEY_BYTES_MAX + 1] = "";
    for (size_t i = 0; i < key.n; i++) {
        if (i == KEY_BYTES_MAX || (unsigned char)key.p[i] < ' ' || (unsigned char)key.p[i] > '~')
            return true;
        text[i] = sc_lower(key.p[i]);
    }
    for (size_t i = 0; i < SC_COUNTOF(rows); i++)
        if (rows[i].kinds & kind && !fnmatch(rows[i].pattern, text, FNM_CASEFOLD))
            return rows[i].is_protected;
    return kind == SC_KEY_SETTING || !is_option_of_files(key) ? kind == SC_KEY_OPTION || strchr(text, '.') : false;
}

const struct sc_option *sc_find_protected_key(enum sc_key_kind kind, const struct sc_option *v, uint32_t n) {
    for (uint32_t i = 0; i < n; i++)
        if (sc_key_is_protected(kind, v[i].key))
            return &v[i];
    return NULL;
}

#include "redaction.h"

#include "roles/common/conf/security/redact.h"
#include "roles/common/value/string/redactor.h"
#include "roles/common/value/string/regex.h"

static struct sc_error *open_pattern(const char *key, struct sc_str pattern, struct sc_regex **ret) {
    struct sc_error *e = sc_regex_open(pattern, key, ret);
    return e ? sc_error_because(SC_ERR(CONFIG_INVALID, {"confValue", SC_F(SC_STR_FMT, SC_STR_ARG(pattern))},
                                       {"confName", key}, {"source", "configuration"},
                                       {"reason", "expected a Java regular expression"}),
                                e)
             : NULL;
}

struct sc_error *sc_redaction_pattern(const struct sc_conf *conf, struct sc_regex **ret) {
    const struct sc_conf_info *setting = sc_conf_info(SC_K_REDACTION_REGEX);
    const char *pattern = sc_conf_str(conf, SC_K_REDACTION_REGEX);
    *ret = NULL;
    if (!strcmp(pattern, setting->default_value))
        return NULL;
    return open_pattern(setting->key, sc_str_c(pattern), ret);
}

/* A search that fails counts as a match. */
static bool is_secret(struct sc_arena *a, struct sc_regex *pattern, struct sc_str text) {
    bool is_found = sc_is_secret_name(text);
    struct sc_error *e = pattern && !is_found ? sc_regex_find(pattern, a, &text, &is_found) : NULL;
    is_found |= e != NULL;
    sc_error_free(e);
    return is_found;
}

bool sc_is_secret_setting(struct sc_arena *a, struct sc_regex *pattern, struct sc_str key, struct sc_str value) {
    return is_secret(a, pattern, key) || is_secret(a, pattern, value);
}

struct sc_error *sc_string_pattern_check(struct sc_str key, struct sc_str value) {
    struct sc_regex *regex = NULL;
    if (!value.n || !(sc_str_eqc(key, SC_SQL_STRING_REGEX) || sc_str_eqc(key, SC_STRING_REGEX)))
        return NULL;
    SC_TRY(open_pattern(SC_F(SC_STR_FMT, SC_STR_ARG(key)), value, &regex));
    sc_regex_close(regex);
    return NULL;
}

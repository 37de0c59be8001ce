#include "regex.h"

#include "base/buf.h"

#include <dlfcn.h>
#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#define MATCH_LIMIT 10000000u /* steps of backtracking for one value: about a tenth of a second */

/* The functions used: member, symbol of the library. */
#define FUNCTIONS(F)                                                    \
    F(compile, pcre2_compile_8)                                         \
    F(jit_compile, pcre2_jit_compile_8)                                 \
    F(match, pcre2_match_8)                                             \
    F(code_free, pcre2_code_free_8)                                     \
    F(data_new, pcre2_match_data_create_from_pattern_8)                 \
    F(data_free, pcre2_match_data_free_8)                               \
    F(context_new, pcre2_match_context_create_8)                        \
    F(context_free, pcre2_match_context_free_8)                         \
    F(set_limit, pcre2_set_match_limit_8)                               \
    F(message, pcre2_get_error_message_8)                               \
    F(ovector, pcre2_get_ovector_pointer_8)                             \
    F(number, pcre2_substring_number_from_name_8)                       \
    F(info, pcre2_pattern_info_8)

struct sc_regex {
    void *lib;
#define F(member, symbol) __typeof__(&symbol) member;
    FUNCTIONS(F)
#undef F
    pcre2_code *code;
    pcre2_match_data *data;
    pcre2_match_context *context;
    uint32_t groups;
};

static bool load(struct sc_regex *r) {
    r->lib = dlopen("libpcre2-8.so.0", RTLD_NOW | RTLD_LOCAL);
    bool ok = r->lib != NULL;
#define F(member, symbol) ok = ok && (r->member = (__typeof__(&symbol))(uintptr_t)dlsym(r->lib, #symbol));
    FUNCTIONS(F)
#undef F
    return ok;
}

static struct sc_error *compile(struct sc_regex *r, struct sc_str pattern, const char *function) {
    int code;
    PCRE2_SIZE at;
    if (!load(r)) return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "regular expressions without PCRE2 (install the package libpcre2-8-0)"});
    struct sc_buf own = {0};
    sc_regex_from_java(pattern, &own);
    if (!own.failed) r->code = r->compile(own.p, own.n, PCRE2_UTF | PCRE2_MATCH_INVALID_UTF, &code, &at, NULL);
    bool failed = own.failed;
    sc_buf_free(&own);
    if (failed) return sc_error_no_memory();
    if (!r->code) {
        unsigned char why[200];
        r->message(code, why, sizeof why);
        return SC_ERR(INVALID_PATTERN, {"parameter", "`regexp`"}, {"functionName", function}, {"value", SC_F("'" SC_STR_FMT "'", SC_STR_ARG(pattern))},
                      {"reason", SC_F("%s, at character %zu", (const char *)why, (size_t)at)});
    }
    (void)r->jit_compile(r->code, PCRE2_JIT_COMPLETE); /* where there is no JIT it is interpreted */
    r->data = r->data_new(r->code, NULL);
    r->context = r->context_new(NULL);
    (void)r->info(r->code, PCRE2_INFO_CAPTURECOUNT, &r->groups);
    if (!r->data || !r->context) return sc_error_no_memory();
    r->set_limit(r->context, MATCH_LIMIT);
    return NULL;
}

struct sc_error *sc_regex_open(struct sc_str pattern, const char *function, struct sc_regex **ret) {
    struct sc_regex *r = calloc(1, sizeof *r);
    SC_TRY_ALLOC(r);
    struct sc_error *e = compile(r, pattern, function);
    if (e)
        sc_regex_close(r);
    else
        *ret = r;
    return e;
}

void sc_regex_close(struct sc_regex *r) {
    if (!r) return;
    if (r->context) r->context_free(r->context);
    if (r->data) r->data_free(r->data);
    if (r->code) r->code_free(r->code);
    if (r->lib) dlclose(r->lib);
    free(r);
}

struct sc_error *sc_regex_next(struct sc_regex *r, struct sc_str s, size_t from, bool *ret) {
    int n = r->match(r->code, (PCRE2_SPTR)(s.n ? s.p : ""), s.n, from, 0, r->data, r->context);
    *ret = n >= 0;
    if (n >= 0 || n == PCRE2_ERROR_NOMATCH) return NULL;
    if (n == PCRE2_ERROR_NOMEMORY || n == PCRE2_ERROR_HEAPLIMIT) return sc_error_no_memory();
    return SC_ERR(INVALID_ARGUMENT, {"what", "Cannot evaluate a regular expression"}, {"reason", "it exceeds the backtracking limit on one of the values; simplify the pattern"});
}

struct sc_error *sc_regex_find(struct sc_regex *r, struct sc_str s, bool *ret) { return sc_regex_next(r, s, 0, ret); }

uint32_t sc_regex_groups(const struct sc_regex *r) { return r->groups; }

struct sc_str sc_regex_group(const struct sc_regex *r, struct sc_str s, uint32_t k) {
    const PCRE2_SIZE *at = r->ovector(r->data) + 2 * (size_t)k;
    return at[0] == PCRE2_UNSET || at[1] < at[0] ? (struct sc_str){0} : (struct sc_str){(s.n ? s.p : "") + at[0], at[1] - at[0]};
}

int sc_regex_name(const struct sc_regex *r, struct sc_str name) {
    char text[64];
    if (name.n >= sizeof text) return -1;
    snprintf(text, sizeof text, SC_STR_FMT, SC_STR_ARG(name));
    int n = r->number(r->code, (PCRE2_SPTR)text);
    return n > 0 ? n : -1;
}

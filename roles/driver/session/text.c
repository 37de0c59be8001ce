/* A statement's text before it is parsed: where it ends, and the variables in it. */
#include "access/keys.h"
#include "run.h"
#include "roles/common/conf/system.h"
#include "roles/driver/compiler/parser/lexer.h"

#define DEPTH_MAX 40u                   /* of variables in the values of variables */
#define EXPANDED_MAX ((size_t)64 << 20) /* values that name others twice grow without end */

static bool is_word(char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_'; }

/* $$ or $tag$, as opposed to the $ of a variable. */
static bool opens_dollar_quote(struct sc_str s) {
    size_t n = 1;
    while (n < s.n && is_word(s.p[n])) n++;
    return n < s.n && s.p[n] == '$' && !sc_str_starts(sc_str_sub(s, n, s.n), SC_STR("${"));
}

bool sc_statement_end(struct sc_str text, size_t from, size_t *ret_end) {
    struct sc_arena a = {0};
    struct sc_tokens t = {0};
    struct sc_error *e = sc_lex(&a, text, from, &t, ret_end);
    bool whole = e ? e->cls != SC_E_UNCLOSED_COMMENT : *ret_end < text.n; /* other errors are told by running it */
    for (uint32_t i = 0; i < t.n && whole; i++) { /* a quote without its partner: the semicolon stands inside */
        char c = t.v[i].kind == SC_TK_BAD ? t.text.p[t.v[i].start] : 0;
        whole = c != '\'' && c != '"' && c != '`';
        if (c == '$') whole = !opens_dollar_quote(sc_str_sub(t.text, t.v[i].start, t.text.n));
    }
    sc_error_free(e);
    sc_arena_free(&a);
    return whole;
}

/* ---- variables ---- */

struct name { /* of a variable whose value is being read */
    struct sc_str text;
    const struct name *outer;
    uint32_t depth;
};

/* The name in ${name} at the front of s; .p NULL when that is no variable. */
static struct sc_str variable(struct sc_str s) {
    size_t n = 2;
    if (!sc_str_starts(s, SC_STR("${"))) return (struct sc_str){0};
    while (n < s.n && s.p[n] != '}' && (unsigned char)s.p[n] > ' ') n++;
    return n > 2 && n < s.n && s.p[n] == '}' ? sc_str_sub(s, 2, n) : (struct sc_str){0};
}

/* NULL: there is none of that name, or no such kind. */
static struct sc_error *value_of(const struct sc_session *s, struct sc_arena *a, struct sc_str name, const char **ret) {
    const struct sc_conf *conf = &s->conf;
    size_t kind = 0;
    while (kind < name.n && is_word(name.p[kind])) kind++;
    kind = kind && kind + 1 < name.n && name.p[kind] == ':' ? kind : 0;
    struct sc_str prefix = sc_str_sub(name, 0, kind);
    const char *key = sc_arena_strndup(a, name.p + (kind ? kind + 1 : 0), name.n - (kind ? kind + 1 : 0));
    SC_TRY_ALLOC(key);
    *ret = NULL;
    const bool is_of_process = sc_str_eqc(prefix, "system") || sc_str_eqc(prefix, "env");
    if (is_of_process || (sc_conf_get(conf->below, key) && sc_key_is_protected(SC_KEY_SETTING, sc_str_c(key))))
        SC_TRY(sc_session_check(s, SC_PRIVILEGE_USE_PATHS, "to read the server's settings and environment"));
    if (sc_str_eqc(prefix, "system")) return sc_system_property(a, conf, key, ret);
    if (sc_str_eqc(prefix, "env")) *ret = getenv(key);
    else if (!kind || sc_str_eqc(prefix, "hivevar") || sc_str_eqc(prefix, "hiveconf") || sc_str_eqc(prefix, "spark") || sc_str_eqc(prefix, "sparkconf")) {
        *ret = sc_conf_shown(conf, sc_str_c(key));
        if (!*ret) *ret = ""; /* one that is not set is empty, as in Spark */
    }
    return NULL;
}

static struct sc_error *expand(const struct sc_session *session, struct sc_arena *a, struct sc_str s, const struct name *in, struct sc_buf *out) {
    while (s.n && !out->failed) {
        const char *dollar = memchr(s.p, '$', s.n), *value = NULL;
        size_t before = dollar ? (size_t)(dollar - s.p) : s.n;
        sc_put_bytes(out, s.p, before);
        s = sc_str_sub(s, before, s.n);
        if (!s.n) break;
        const struct name n = {variable(s), in, in ? in->depth + 1 : 0};
        if (n.text.p) SC_TRY(value_of(session, a, n.text, &value));
        if (!value) { /* stays as it is written */
            sc_put_u8(out, '$');
            s = sc_str_sub(s, 1, s.n);
            continue;
        }
        for (const struct name *o = in; o; o = o->outer)
            if (sc_str_eq(o->text, n.text) || n.depth > DEPTH_MAX)
                return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Cannot substitute the variable ${" SC_STR_FMT "}", SC_STR_ARG(n.text))}, {"reason", "its value refers to itself"});
        SC_TRY(expand(session, a, sc_str_c(value), &n, out));
        s = sc_str_sub(s, n.text.n + 3, s.n);
    }
    return NULL;
}

struct sc_error *sc_text_expand(const struct sc_session *s, struct sc_arena *a, struct sc_str *text) {
    if (!memmem(text->p, text->n, "${", 2) || !sc_conf_bool(&s->conf, SC_K_VARIABLE_SUBSTITUTE)) return NULL;
    struct sc_buf out = {.limit = EXPANDED_MAX + text->n};
    struct sc_error *e = expand(s, a, *text, NULL, &out);
    if (!e && out.failed) e = SC_ERR(INVALID_ARGUMENT, {"what", "Invalid statement"}, {"reason", "it is too long after variable substitution"});
    if (!e) *text = sc_arena_str(a, (struct sc_str){(char *)out.p, out.n});
    sc_buf_free(&out);
    return e ? e : text->p ? NULL : sc_error_no_memory();
}

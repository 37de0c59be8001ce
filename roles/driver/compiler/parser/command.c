/* A command in a string, as the words of which it is: quotes and backslashes mean what they mean to a shell. None is started, so what only a
 * shell does is an error here, and not something that the program would see in its arguments. */
#include "parser.h"

#define WORDS_MAX 1024u
#define BYTES_MAX ((size_t)64 << 10)

struct words {
    struct sc_parser *p;
    struct sc_str text;
    size_t at;
    SC_VEC(struct sc_str) v;
    char *to; /* words one after another: never longer than the text */
    const char *wrong;
};

static bool is_blank(char c) { return c == ' ' || c == '\t' || c == '\n'; }

static void for_a_shell(struct words *w, char c) {
    w->wrong = sc_arena_printf(w->p->a, "%s is shell syntax, but the command is not run by a shell; wrap it in sh -c '…'", c == '\n' ? "a newline" : SC_F("%c", c));
}

/* Between double quotes a backslash is one, unless a sign follows that would mean something. */
static void in_double_quotes(struct words *w) {
    const struct sc_str t = w->text;
    for (w->at++; w->at < t.n && t.p[w->at] != '"' && !w->wrong; w->at++) {
        char c = t.p[w->at];
        if (c == '$' || c == '`') for_a_shell(w, c);
        if (c == '\\' && w->at + 1 < t.n && memchr("\\\"$`\n", t.p[w->at + 1], 5)) c = t.p[++w->at];
        *w->to++ = c;
    }
}

static void in_quotes(struct words *w) {
    for (w->at++; w->at < w->text.n && w->text.p[w->at] != '\''; w->at++) *w->to++ = w->text.p[w->at];
}

/* NAME=value before a command sets a variable for it. */
static bool is_assignment(const struct words *w, const char *from) {
    return w->v.n == 0 && w->to > from && w->text.p[w->at] == '=' && sc_p_is_plain((struct sc_str){from, (size_t)(w->to - from)});
}

static void word(struct words *w) {
    const char *from = w->to;
    for (; w->at < w->text.n && !is_blank(w->text.p[w->at]) && !w->wrong; w->at++) {
        char c = w->text.p[w->at];
        bool first = w->to == from;
        if (c == '"' || c == '\'') {
            if (c == '"') in_double_quotes(w);
            else in_quotes(w);
            if (w->at == w->text.n && !w->wrong) w->wrong = "a quote is not terminated";
            continue;
        }
        if (memchr("|&;<>()$`*?[", c, 12) || (first && (c == '#' || c == '~')) || is_assignment(w, from)) for_a_shell(w, c);
        if (c == '\\' && w->at + 1 < w->text.n) c = w->text.p[++w->at];
        *w->to++ = c;
    }
    struct sc_str s = {from, (size_t)(w->to - from)};
    if (!sc_vec_push(w->p->a, &w->v, s)) w->wrong = "out of memory";
    *w->to++ = 0;
}

struct sc_error *sc_p_command(struct sc_parser *p, const struct sc_str **ret, uint32_t *ret_n) {
    uint32_t from = p->at;
    struct words w = {.p = p};
    SC_TRY(sc_p_string(p, &w.text));
    w.text = sc_str_trim(w.text);
    SC_TRY_ALLOC(w.to = SC_NEW_N(p->a, char, 2 * w.text.n + 1));
    if (w.text.n > BYTES_MAX || memchr(w.text.p, 0, w.text.n)) w.wrong = "it is too long or contains a NUL byte";
    while (w.at < w.text.n && !w.wrong) {
        if (w.text.p[w.at] == '\n') for_a_shell(&w, '\n');
        else if (is_blank(w.text.p[w.at])) w.at++;
        else word(&w);
        if (w.v.n > WORDS_MAX) w.wrong = "it has too many arguments";
    }
    if (!w.v.n && !w.wrong) w.wrong = "it is empty";
    if (w.wrong) return sc_error_at(SC_ERR(TRANSFORM_COMMAND, {"command", SC_F(SC_STR_FMT, SC_STR_ARG(w.text))}, {"reason", w.wrong}), sc_p_place(p, from));
    *ret = w.v.v;
    *ret_n = (uint32_t)w.v.n;
    return NULL;
}

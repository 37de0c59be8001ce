/* SELECT TRANSFORM(a, b) … USING 'program' …, and its older forms MAP a, b … and REDUCE a, b …. */
#include "parser.h"
#include "roles/common/conf/conf.h"

/* A command in a string, as the words of which it is: quotes and backslashes mean what they mean to a shell. None is started, so what only a
 * shell does is an error here, and not something that the program would see in its arguments. */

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

static struct sc_error *command_words(struct sc_parser *p, const struct sc_str **ret, uint32_t *ret_n) {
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

static bool goes_on(const struct sc_parser *p, uint32_t i) {
    const struct sc_tok *t = &p->v[i], *next = &p->v[SC_MIN(i + 1, p->n - 1)];
    return (t->kw == SC_KW_USING && sc_p_is_string(p, next)) || (t->kw == SC_KW_ROW && next->kw == SC_KW_FORMAT) || (t->kw == SC_KW_RECORDWRITER && sc_p_is_string(p, next));
}

bool sc_p_begins_transform(const struct sc_parser *p, uint32_t i) {
    uint32_t k = SC_MIN(p->at + i, p->n - 1);
    const struct sc_tok *next = &p->v[SC_MIN(k + 1, p->n - 1)];
    if (p->v[k].kw == SC_KW_SELECT && next->kw == SC_KW_TRANSFORM) return sc_p_begins_transform(p, i + 1);
    if (p->v[k].kw == SC_KW_TRANSFORM) return next->kind == SC_TK_LPAREN && next->match && goes_on(p, next->match + 1);
    if ((p->v[k].kw != SC_KW_MAP && p->v[k].kw != SC_KW_REDUCE) || (!sc_p_is_name(p, next) && next->kind != SC_TK_STAR)) return false;
    for (k++; k < p->n - 1 && p->v[k].kind != SC_TK_RPAREN && p->v[k].kw != SC_KW_FROM && !goes_on(p, k); k++) /* a column may be called map */
        if (p->v[k].kind == SC_TK_LPAREN && p->v[k].match) k = p->v[k].match;
    return goes_on(p, k);
}

/* ---- lines ---- */

static struct sc_error *terminated_by(struct sc_parser *p, enum sc_kw first, enum sc_kw second, struct sc_str *ret) {
    if (!sc_p_take_kw(p, first)) return NULL;
    if (second) SC_TRY(sc_p_expect_kw(p, second));
    SC_TRY(sc_p_expect_kw(p, SC_KW_TERMINATED));
    SC_TRY(sc_p_expect_kw(p, SC_KW_BY));
    return sc_p_string(p, ret);
}

/* [ROW FORMAT DELIMITED …]; nested values are JSON, whatever is said of their parts. */
static struct sc_error *lines(struct sc_parser *p, struct sc_ast_lines *ret) {
    struct sc_str ignored, end = SC_STR("\n");
    const char *catalog = p->conf ? sc_conf_get(p->conf, "spark.sql.catalogImplementation") : NULL;
    *ret = (struct sc_ast_lines){catalog && strcmp(catalog, "hive") == 0 ? SC_STR("\t") : SC_STR("\001"), SC_STR("\\N")}; /* Spark's, without Hive and with it */
    uint32_t from = p->at;
    if (!sc_p_take_kw2(p, SC_KW_ROW, SC_KW_FORMAT)) return NULL;
    if (sc_p_is_kw(p, SC_KW_SERDE)) return sc_error_at(SC_ERR(TRANSFORM_SERDE), sc_p_place(p, p->at));
    SC_TRY(sc_p_expect_kw(p, SC_KW_DELIMITED));
    SC_TRY(terminated_by(p, SC_KW_FIELDS, SC_KW_NO_WORD, &ret->field));
    if (sc_p_take_kw2(p, SC_KW_ESCAPED, SC_KW_BY)) SC_TRY(sc_p_string(p, &ignored));
    SC_TRY(terminated_by(p, SC_KW_COLLECTION, SC_KW_ITEMS, &ignored));
    SC_TRY(terminated_by(p, SC_KW_MAP, SC_KW_KEYS, &ignored));
    SC_TRY(terminated_by(p, SC_KW_LINES, SC_KW_NO_WORD, &end));
    if (!sc_str_eqc(end, "\n")) return sc_error_at(SC_ERR(INVALID_CLAUSE, {"msg", "LINES TERMINATED BY accepts only a newline, '\\n'"}), sc_p_place(p, from));
    if (!sc_p_take_kw(p, SC_KW_NULL)) return NULL;
    SC_TRY(sc_p_expect_kw(p, SC_KW_DEFINED));
    SC_TRY(sc_p_expect_kw(p, SC_KW_AS));
    return sc_p_string(p, &ret->null);
}

/* RECORDREADER and RECORDWRITER name classes of Hive's: there is one way to read lines. */
static struct sc_error *class_name(struct sc_parser *p, enum sc_kw word) {
    struct sc_str ignored;
    return sc_p_take_kw(p, word) ? sc_p_string(p, &ignored) : NULL;
}

/* ---- columns ---- */

/* a, b or a INT, b STRING, in parentheses or not: all have types or none has. */
static struct sc_error *columns(struct sc_parser *p, const struct sc_ast_column **ret, uint32_t *ret_n) {
    SC_VEC(struct sc_ast_column) v = {0};
    bool inside = sc_p_take(p, SC_TK_LPAREN), typed = false;
    do {
        struct sc_ast_column c = {0};
        SC_TRY(sc_p_ident(p, &c.name));
        const struct sc_tok *next = sc_p_tok(p);
        if (!v.n) typed = inside ? next->kind != SC_TK_COMMA && next->kind != SC_TK_RPAREN : next->kw != SC_KW_ROW && next->kw != SC_KW_RECORDREADER && sc_p_is_alias(p, false);
        if (typed) SC_TRY(sc_p_type(p, &c.type));
        if (typed && sc_p_take_kw2(p, SC_KW_NOT, SC_KW_NULL)) c.not_null = true; /* said, but nobody sees to it */
        if (typed && sc_p_take_kw(p, SC_KW_COMMENT)) SC_TRY(sc_p_string(p, &c.comment));
        SC_TRY_ALLOC(sc_vec_push(p->a, &v, c));
    } while (sc_p_take(p, SC_TK_COMMA));
    *ret = v.v;
    *ret_n = (uint32_t)v.n;
    return inside ? sc_p_expect(p, SC_TK_RPAREN) : NULL;
}

static struct sc_error *items(struct sc_parser *p, struct sc_ast_select *s) {
    sc_expr_list v = {0};
    bool inside = sc_p_take_kw(p, SC_KW_SELECT);
    sc_p_next(p);
    if (inside) sc_p_next(p);
    const struct sc_tok *next = sc_p_ahead(p, 1);
    if ((sc_p_is_kw(p, SC_KW_ALL) || sc_p_is_kw(p, SC_KW_DISTINCT)) && sc_p_begins_operand(p, next)) return sc_error_at(SC_ERR(TRANSFORM_DISTINCT), sc_p_place(p, p->at));
    SC_TRY(sc_p_exprs(p, &v));
    s->items = v.v;
    s->n_items = (uint32_t)v.n;
    return inside ? sc_p_expect(p, SC_TK_RPAREN) : NULL;
}

struct sc_error *sc_p_transform(struct sc_parser *p, struct sc_ast_select *s, struct sc_ast_rel **ret) {
    struct sc_ast_rel *r;
    SC_TRY(sc_p_rel(p, SC_R_TRANSFORM, p->at, &r));
    SC_TRY(items(p, s));
    SC_TRY(lines(p, &r->transform.in));
    SC_TRY(class_name(p, SC_KW_RECORDWRITER));
    SC_TRY(sc_p_expect_kw(p, SC_KW_USING));
    SC_TRY(command_words(p, &r->transform.words, &r->transform.n_words));
    if (sc_p_take_kw(p, SC_KW_AS)) SC_TRY(columns(p, &r->transform.columns, &r->transform.n_columns));
    SC_TRY(lines(p, &r->transform.out));
    *ret = r;
    return class_name(p, SC_KW_RECORDREADER);
}

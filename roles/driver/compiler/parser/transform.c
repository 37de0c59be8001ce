/* SELECT TRANSFORM(a, b) … USING 'program' …, and its older forms MAP a, b … and REDUCE a, b …. */
#include "parser.h"
#include "roles/common/conf/conf.h"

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
    SC_TRY(sc_p_command(p, &r->transform.words, &r->transform.n_words));
    if (sc_p_take_kw(p, SC_KW_AS)) SC_TRY(columns(p, &r->transform.columns, &r->transform.n_columns));
    SC_TRY(lines(p, &r->transform.out));
    *ret = r;
    return class_name(p, SC_KW_RECORDREADER);
}

#include "roles/driver/compiler/parser/parser.h"

/* The number of tokens ahead at which the word stands; 0: nowhere. */
static uint32_t find_word(const struct sc_parser *p, const char *word) {
    for (uint32_t i = 1; sc_p_ahead(p, i)->kind != SC_TK_END; i++)
        if (sc_p_is_word(p, i, word))
            return i;
    return 0;
}

/* Hive's statements about roles have no ON. */
bool sc_p_begins_grant(const struct sc_parser *p) {
    if (sc_p_is_kw(p, SC_KW_ALTER)) {
        uint32_t i = 2;
        while (sc_p_ahead(p, i + 1)->kind == SC_TK_DOT)
            i += 2;
        i += 1 + sc_p_ahead_kw(p, i + 1, SC_KW_SET);
        return sc_p_is_word(p, i, "OWNER") && sc_p_is_word(p, i + 1, "TO");
    }
    const bool begins = sc_p_is_kw(p, SC_KW_GRANT) || sc_p_is_kw(p, SC_KW_REVOKE) || sc_p_words(p, "SHOW GRANT");
    return (begins && find_word(p, "ON")) || sc_p_words(p, "SHOW GRANTS");
}

static bool take_words(struct sc_parser *p, const char *words) {
    const uint32_t n = sc_p_words(p, words);
    p->at += n;
    return n > 0;
}

static struct sc_error *securable(struct sc_parser *p, struct sc_ast_grant *g) {
    const bool is_alone =
        sc_p_ahead(p, 1)->kind == SC_TK_END || sc_p_ahead_kw(p, 1, SC_KW_TO) || sc_p_ahead_kw(p, 1, SC_KW_FROM);
    g->securable = SC_SECURABLE_TABLE;
    if (is_alone && (take_words(p, "SERVER") || take_words(p, "METASTORE"))) {
        g->securable = SC_SECURABLE_SERVER;
        return NULL;
    }
    if (is_alone || sc_p_ahead(p, 1)->kind == SC_TK_DOT)
        return sc_p_name(p, &g->name);
    if (take_words(p, "CATALOG"))
        g->securable = SC_SECURABLE_CATALOG;
    else if (sc_p_take_schema(p))
        g->securable = SC_SECURABLE_SCHEMA;
    else if (take_words(p, "FUNCTION"))
        g->securable = SC_SECURABLE_FUNCTION;
    else if (!take_words(p, "TABLE"))
        take_words(p, "VIEW");
    return sc_p_name(p, &g->name);
}

static struct sc_error *privilege(struct sc_parser *p, struct sc_ast_grant *g) {
    struct sc_buf known = {0};
    if (take_words(p, "ALL PRIVILEGES") || take_words(p, "ALL")) {
        g->has_all = true;
        return NULL;
    }
    for (unsigned i = 0; i < SC_PRIVILEGE_COUNT; i++)
        if (take_words(p, sc_privilege_name(i))) {
            g->privileges |= sc_privilege_bit(i);
            return NULL;
        }
    for (unsigned i = 0; i < SC_PRIVILEGE_COUNT; i++)
        sc_put_fmt(&known, "%s, ", sc_privilege_name(i));
    const char *names = sc_buf_detach(&known, p->a).p;
    SC_TRY_ALLOC(names);
    const struct sc_str word = sc_p_text(p, sc_p_tok(p));
    sc_p_next(p);
    return sc_error_at(SC_ERR(PARSE_SYNTAX, {"error", SC_F("'" SC_STR_FMT "'", SC_STR_ARG(word))},
                              {"hint", SC_F(": the privileges are %sand ALL PRIVILEGES", names)}),
                       sc_p_place(p, p->at - 1));
}

static struct sc_error *one_principal(struct sc_parser *p, struct sc_ast_grant *g) {
    struct sc_str *name = SC_NEW(p->a, struct sc_str);
    SC_TRY_ALLOC(g->principals = name);
    g->n_principals = 1;
    return sc_p_ident(p, name);
}

static struct sc_error *show(struct sc_parser *p, struct sc_ast_grant *g) {
    g->action = SC_GRANT_SHOW;
    p->at += 2;
    if (!sc_p_is_kw(p, SC_KW_ON))
        SC_TRY(one_principal(p, g));
    SC_TRY(sc_p_expect_kw(p, SC_KW_ON));
    return securable(p, g);
}

static struct sc_error *set_owner(struct sc_parser *p, struct sc_ast_grant *g) {
    g->action = SC_GRANT_SET_OWNER;
    sc_p_next(p);
    SC_TRY(securable(p, g));
    sc_p_take_kw(p, SC_KW_SET);
    return take_words(p, "OWNER TO") ? one_principal(p, g) : sc_p_unexpected(p);
}

struct sc_error *sc_p_grant(struct sc_parser *p, struct sc_ast_statement *s) {
    struct sc_ast_grant *g = &s->grant;
    s->kind = SC_S_GRANT;
    if (sc_p_is_kw(p, SC_KW_SHOW))
        return show(p, g);
    if (sc_p_is_kw(p, SC_KW_ALTER))
        return set_owner(p, g);
    g->action = sc_p_is_kw(p, SC_KW_GRANT) ? SC_GRANT_ADD : SC_GRANT_REVOKE;
    do {
        sc_p_next(p);
        SC_TRY(privilege(p, g));
    } while (sc_p_is(p, SC_TK_COMMA));
    SC_TRY(sc_p_expect_kw(p, SC_KW_ON));
    SC_TRY(securable(p, g));
    SC_TRY(sc_p_expect_kw(p, g->action == SC_GRANT_ADD ? SC_KW_TO : SC_KW_FROM));
    return sc_p_idents(p, &g->principals, &g->n_principals);
}

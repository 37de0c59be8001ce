/* Variables, EXECUTE IMMEDIATE, and scripts: BEGIN … END with what may stand inside. */
#include "parser.h"

#include "base/names/name.h"

/* ---- variables ---- */

typedef SC_VEC(struct sc_ast_name) name_list;

static struct sc_error *names(struct sc_parser *p, name_list *ret) {
    struct sc_ast_name n;
    do {
        SC_TRY(sc_p_name(p, &n));
        SC_TRY_ALLOC(sc_vec_push(p->a, ret, n));
    } while (sc_p_take(p, SC_TK_COMMA));
    return NULL;
}

struct sc_error *sc_p_declare(struct sc_parser *p, struct sc_ast_statement *s) {
    name_list v = {0};
    struct sc_ast_expr *value = NULL;
    s->kind = SC_S_DECLARE;
    sc_p_next(p);
    s->declare.or_replace = sc_p_take_kw2(p, SC_KW_OR, SC_KW_REPLACE);
    if ((sc_p_is_kw(p, SC_KW_VARIABLE) || sc_p_is_kw(p, SC_KW_VAR)) && sc_p_is_name(p, sc_p_ahead(p, 1))) sc_p_next(p);
    SC_TRY(names(p, &v));
    if (sc_p_take_kw(p, SC_KW_NOT)) return sc_p_unexpected(p); /* IF NOT EXISTS */
    s->declare.names = v.v;
    s->declare.n_names = (uint32_t)v.n;
    bool end = sc_p_is(p, SC_TK_END);
    if (!end && !sc_p_is(p, SC_TK_EQ) && !sc_p_is_kw(p, SC_KW_DEFAULT)) SC_TRY(sc_p_type(p, &s->declare.type));
    if (sc_p_take(p, SC_TK_EQ) || sc_p_take_kw(p, SC_KW_DEFAULT)) SC_TRY(sc_p_expr(p, &value));
    s->declare.value = value;
    return end ? sc_error_at(SC_ERR(VARIABLE_TYPE_REQUIRED), v.v[0].at) : NULL;
}

struct sc_error *sc_p_assign(struct sc_parser *p, struct sc_ast_statement *s) {
    name_list v = {0};
    sc_expr_list values = {0};
    s->kind = SC_S_ASSIGN;
    if (sc_p_is(p, SC_TK_LPAREN) && sc_p_ahead(p, 1)->kind == SC_TK_RPAREN) return sc_error_at(SC_ERR(SET_SYNTAX), sc_p_place(p, p->at));
    if (sc_p_take(p, SC_TK_LPAREN)) {
        struct sc_ast_query *q;
        SC_TRY(names(p, &v));
        SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
        SC_TRY(sc_p_expect(p, SC_TK_EQ));
        SC_TRY(sc_p_expect(p, SC_TK_LPAREN));
        SC_TRY(sc_p_query(p, &q));
        SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
        s->assign.query = q;
    } else {
        do {
            struct sc_ast_name n;
            struct sc_ast_expr *e;
            SC_TRY(p->whole_names ? sc_p_dotted(p, &n) : sc_p_name(p, &n));
            SC_TRY(sc_p_expect(p, SC_TK_EQ));
            SC_TRY(sc_p_expr(p, &e));
            if (!sc_vec_push(p->a, &v, n) || !sc_vec_push(p->a, &values, e)) return sc_error_no_memory();
        } while (sc_p_take(p, SC_TK_COMMA));
        s->assign.values = values.v;
    }
    s->assign.names = v.v;
    s->assign.n_names = (uint32_t)v.n;
    return NULL;
}

/* USING a, b or USING (a, b), which is not the same as USING (a) + 1, b; or nothing. */
static struct sc_error *arguments(struct sc_parser *p, sc_expr_list *ret) {
    if (!sc_p_take_kw(p, SC_KW_USING)) return NULL;
    uint32_t match = sc_p_tok(p)->match;
    bool all = match && (p->v[match + 1].kind == SC_TK_END || p->v[match + 1].kind == SC_TK_SEMICOLON) && !sc_p_begins_query(p, 1);
    if (all) sc_p_next(p);
    SC_TRY(sc_p_named_exprs(p, ret));
    return all ? sc_p_expect(p, SC_TK_RPAREN) : NULL;
}

struct sc_error *sc_p_execute(struct sc_parser *p, struct sc_ast_statement *s) {
    name_list into = {0};
    sc_expr_list args = {0};
    struct sc_ast_expr *text;
    s->kind = SC_S_EXECUTE;
    sc_p_next(p);
    SC_TRY(sc_p_expect_kw(p, SC_KW_IMMEDIATE));
    SC_TRY(sc_p_expr(p, &text));
    if (sc_p_take_kw(p, SC_KW_INTO)) SC_TRY(names(p, &into));
    SC_TRY(arguments(p, &args));
    s->execute.text = text;
    s->execute.into = into.v;
    s->execute.n_into = (uint32_t)into.n;
    s->execute.args = args.v;
    s->execute.n_args = (uint32_t)args.n;
    return NULL;
}

/* ---- scripts ---- */

typedef const struct sc_ast_step *step_ref;

struct label { /* on the stack of the function that reads the statement */
    const struct label *up;
    struct sc_str name;
    bool loop;
};

static struct sc_error *step(struct sc_parser *p, const struct label *around, step_ref *ret);

static bool begins_labelled(const struct sc_parser *p) {
    static const uint16_t words[] = {SC_KW_BEGIN, SC_KW_WHILE, SC_KW_LOOP, SC_KW_REPEAT, SC_KW_FOR};
    if (!sc_p_is_name(p, sc_p_tok(p)) || sc_p_ahead(p, 1)->kind != SC_TK_COLON) return false;
    for (size_t i = 0; i < SC_COUNTOF(words); i++)
        if (sc_p_ahead_kw(p, 2, words[i])) return true;
    return false;
}

bool sc_p_begins_script(const struct sc_parser *p) { return sc_p_is_kw(p, SC_KW_BEGIN); }

static const struct label *find_label(const struct label *l, struct sc_str name) {
    while (l && !sc_name_lower_eq(l->name, name)) l = l->up;
    return l;
}

/* May a block, a loop or the row of a FOR have this name? `from`: where it stands. */
static struct sc_error *check_label(const struct sc_parser *p, const struct label *around, struct sc_str name, uint32_t from) {
    static const char *const forbidden[] = {"builtin", "session", "sys", "system"};
    const char *label = SC_F("`" SC_STR_FMT "`", SC_STR_ARG(name));
    for (size_t i = 0; i < SC_COUNTOF(forbidden); i++)
        if (sc_str_ieqc(name, forbidden[i])) return sc_error_at(SC_ERR(LABEL_FORBIDDEN, {"label", label}), sc_p_place(p, from));
    return find_label(around, name) ? sc_error_at(SC_ERR(LABEL_EXISTS, {"label", label}), sc_p_place(p, from)) : NULL;
}

/* The statement at hand up to its semicolon, with a text of its own. */
static struct sc_error *simple(struct sc_parser *p, const struct sc_ast_statement **ret) {
    uint32_t from = p->at;
    struct sc_ast_statement *s;
    while (!sc_p_is(p, SC_TK_SEMICOLON) && !sc_p_is(p, SC_TK_END)) sc_p_next(p);
    if (p->at == from) return sc_p_unexpected(p);
    SC_TRY(sc_p_inner(p, sc_p_source(p, from), &s));
    *ret = s;
    return NULL;
}

/* Only blocks have variables. */
static struct sc_error *declared_apart(struct sc_parser *p) {
    uint32_t from = p->at;
    sc_p_next(p);
    if ((sc_p_is_kw(p, SC_KW_VARIABLE) || sc_p_is_kw(p, SC_KW_VAR)) && sc_p_is_name(p, sc_p_ahead(p, 1))) sc_p_next(p);
    return sc_error_at(SC_ERR(VARIABLE_SCOPE, {"varName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(sc_p_text(p, sc_p_tok(p))))}), sc_p_place(p, from));
}

/* At least one statement, each with its semicolon, up to one of the words END, ELSE, ELSEIF, WHEN, UNTIL. */
static struct sc_error *body(struct sc_parser *p, const struct label *around, struct sc_ast_body *ret) {
    SC_VEC(step_ref) v = {0};
    while (!sc_p_is_kw(p, SC_KW_END) && !sc_p_is_kw(p, SC_KW_ELSE) && !sc_p_is_kw(p, SC_KW_ELSEIF) && !sc_p_is_kw(p, SC_KW_WHEN) && !sc_p_is_kw(p, SC_KW_UNTIL)) {
        step_ref s;
        if (sc_p_is_kw(p, SC_KW_DECLARE)) return declared_apart(p);
        SC_TRY(step(p, around, &s));
        SC_TRY(sc_p_expect(p, SC_TK_SEMICOLON));
        SC_TRY_ALLOC(sc_vec_push(p->a, &v, s));
    }
    *ret = (struct sc_ast_body){(uint32_t)v.n, v.v};
    return v.n ? NULL : sc_p_unexpected(p);
}

struct branches {
    sc_expr_list conditions;
    SC_VEC(struct sc_ast_body) bodies;
};

static struct sc_error *branch(struct sc_parser *p, const struct label *around, const struct sc_ast_expr *condition, struct branches *b) {
    struct sc_ast_body v;
    if (condition) SC_TRY_ALLOC(sc_vec_push(p->a, &b->conditions, condition));
    SC_TRY(body(p, around, &v));
    SC_TRY_ALLOC(sc_vec_push(p->a, &b->bodies, v));
    return NULL;
}

static struct sc_error *end_branches(struct sc_parser *p, const struct label *around, enum sc_kw end, struct branches *b, struct sc_ast_step *s) {
    if (sc_p_take_kw(p, SC_KW_ELSE)) SC_TRY(branch(p, around, NULL, b));
    SC_TRY(sc_p_expect_kw(p, SC_KW_END));
    s->kind = SC_C_IF;
    s->conditions = b->conditions.v;
    s->n_conditions = (uint32_t)b->conditions.n;
    s->bodies = b->bodies.v;
    s->n_bodies = (uint32_t)b->bodies.n;
    return sc_p_expect_kw(p, end);
}

static struct sc_error *if_then(struct sc_parser *p, const struct label *around, struct sc_ast_step *s) {
    struct branches b = {0};
    do {
        struct sc_ast_expr *e;
        sc_p_next(p);
        SC_TRY(sc_p_expr(p, &e));
        SC_TRY(sc_p_expect_kw(p, SC_KW_THEN));
        SC_TRY(branch(p, around, e, &b));
    } while (sc_p_is_kw(p, SC_KW_ELSEIF));
    return end_branches(p, around, SC_KW_IF, &b, s);
}

static struct sc_error *case_when(struct sc_parser *p, const struct label *around, struct sc_ast_step *s) {
    struct branches b = {0};
    struct sc_ast_expr *of = NULL, *e;
    sc_p_next(p);
    if (!sc_p_is_kw(p, SC_KW_WHEN)) SC_TRY(sc_p_expr(p, &of));
    do {
        uint32_t from = p->at + 1;
        SC_TRY(sc_p_expect_kw(p, SC_KW_WHEN));
        SC_TRY(sc_p_expr(p, &e));
        if (of) SC_TRY(sc_p_fn(p, "=", SC_FORM_OPERATOR, from, (sc_expr_ref[]){of, e}, 2, &e));
        SC_TRY(sc_p_expect_kw(p, SC_KW_THEN));
        SC_TRY(branch(p, around, e, &b));
    } while (sc_p_is_kw(p, SC_KW_WHEN));
    return end_branches(p, around, SC_KW_CASE, &b, s);
}

/* A loop's one body and one condition. */
static struct sc_error *loop_parts(struct sc_parser *p, struct sc_ast_step *s, struct sc_ast_body b, struct sc_ast_expr *condition) {
    struct sc_ast_body *bodies = SC_NEW(p->a, struct sc_ast_body);
    sc_expr_ref *conditions = SC_NEW(p->a, sc_expr_ref);
    if (!bodies || !conditions) return sc_error_no_memory();
    *bodies = b;
    *conditions = condition;
    s->bodies = bodies;
    s->n_bodies = 1;
    s->conditions = conditions;
    s->n_conditions = condition != NULL;
    return NULL;
}

static struct sc_error *loop(struct sc_parser *p, const struct label *around, struct sc_ast_step *s) {
    enum sc_kw word = (enum sc_kw)sc_p_tok(p)->kw;
    struct sc_ast_expr *condition = NULL;
    struct sc_ast_body b;
    s->kind = word == SC_KW_WHILE ? SC_C_WHILE : word == SC_KW_REPEAT ? SC_C_REPEAT : SC_C_LOOP;
    sc_p_next(p);
    if (word == SC_KW_WHILE) {
        SC_TRY(sc_p_expr(p, &condition));
        SC_TRY(sc_p_expect_kw(p, SC_KW_DO));
    }
    SC_TRY(body(p, around, &b));
    if (word == SC_KW_REPEAT) {
        SC_TRY(sc_p_expect_kw(p, SC_KW_UNTIL));
        SC_TRY(sc_p_expr(p, &condition));
    }
    SC_TRY(sc_p_expect_kw(p, SC_KW_END));
    SC_TRY(sc_p_expect_kw(p, word));
    return loop_parts(p, s, b, condition);
}

/* FOR [row AS] query DO … END FOR */
static struct sc_error *for_each(struct sc_parser *p, const struct label *around, struct sc_ast_step *s) {
    struct sc_ast_body b;
    struct sc_ast_query *q;
    struct sc_ast_statement *query;
    struct label row = {around, .name = SC_STR("")};
    s->kind = SC_C_FOR;
    sc_p_next(p);
    if (sc_p_is_name(p, sc_p_tok(p)) && sc_p_ahead_kw(p, 1, SC_KW_AS)) {
        SC_TRY(sc_p_ident(p, &s->name));
        SC_TRY(check_label(p, around, s->name, p->at - 1));
        row.name = s->name;
        sc_p_next(p);
    }
    uint32_t from = p->at;
    SC_TRY(sc_p_query(p, &q));
    SC_TRY(sc_p_inner(p, sc_p_source(p, from), &query));
    s->statement = query;
    SC_TRY(sc_p_expect_kw(p, SC_KW_DO));
    SC_TRY(body(p, row.name.n ? &row : around, &b));
    SC_TRY(sc_p_expect_kw(p, SC_KW_END));
    SC_TRY(sc_p_expect_kw(p, SC_KW_FOR));
    return loop_parts(p, s, b, NULL);
}

static struct sc_error *jump(struct sc_parser *p, const struct label *around, struct sc_ast_step *s) {
    bool leave = sc_p_take_kw(p, SC_KW_LEAVE);
    if (!leave) sc_p_next(p);
    uint32_t from = p->at;
    s->kind = leave ? SC_C_LEAVE : SC_C_ITERATE;
    SC_TRY(sc_p_ident(p, &s->name));
    const struct label *l = find_label(around, s->name);
    const char *name = SC_F("`" SC_STR_FMT "`", SC_STR_ARG(s->name));
    if (!l) return sc_error_at(SC_ERR(LABEL_NOT_FOUND, {"labelName", name}, {"statementType", leave ? "LEAVE" : "ITERATE"}), sc_p_place(p, from));
    return l->loop || leave ? NULL : sc_error_at(SC_ERR(LABEL_OF_COMPOUND, {"labelName", name}), sc_p_place(p, from));
}

/* ---- cursors ---- */

static bool declares_cursor(const struct sc_parser *p) {
    return sc_p_is_kw(p, SC_KW_DECLARE) && (sc_p_is_word(p, 2, "cursor") || sc_p_is_word(p, 3, "cursor"));
}

struct sc_error *sc_p_no_cursor(const struct sc_parser *p) {
    bool uses = (sc_p_is_word(p, 0, "open") || sc_p_is_word(p, 0, "close") || sc_p_is_kw(p, SC_KW_FETCH)) && sc_p_is_name(p, sc_p_ahead(p, 1));
    bool declares = declares_cursor(p) && (sc_p_ahead_kw(p, 3, SC_KW_FOR) || sc_p_ahead_kw(p, 4, SC_KW_FOR));
    return uses || declares ? sc_error_at(SC_ERR(CURSOR_OUTSIDE_SCRIPT), sc_p_place(p, p->at)) : NULL;
}

/* c, or l.c of the block labelled l */
static struct sc_error *cursor_name(struct sc_parser *p, struct sc_ast_step *s) {
    SC_TRY(sc_p_ident(p, &s->name));
    if (!sc_p_take(p, SC_TK_DOT)) return NULL;
    s->of = s->name;
    return sc_p_ident(p, &s->name);
}

static struct sc_error *open_cursor(struct sc_parser *p, struct sc_ast_step *s) {
    sc_expr_list args = {0};
    s->kind = SC_C_OPEN;
    sc_p_next(p);
    SC_TRY(cursor_name(p, s));
    SC_TRY(arguments(p, &args));
    s->conditions = args.v;
    s->n_conditions = (uint32_t)args.n;
    return NULL;
}

/* FETCH [[NEXT] FROM] c INTO a, b */
static struct sc_error *fetch(struct sc_parser *p, struct sc_ast_step *s) {
    name_list into = {0};
    s->kind = SC_C_FETCH;
    sc_p_next(p);
    if (sc_p_is_word(p, 0, "next") && sc_p_ahead_kw(p, 1, SC_KW_FROM)) sc_p_next(p);
    sc_p_take_kw(p, SC_KW_FROM);
    SC_TRY(cursor_name(p, s));
    SC_TRY(sc_p_expect_kw(p, SC_KW_INTO));
    SC_TRY(names(p, &into));
    s->targets = into.v;
    s->n_targets = (uint32_t)into.n;
    return NULL;
}

/* ---- blocks ---- */

static struct sc_error *sqlstate(struct sc_parser *p, struct sc_str *ret) {
    uint32_t from = p->at;
    if (sc_p_is_word(p, 0, "value")) sc_p_next(p);
    SC_TRY(sc_p_string(p, ret));
    bool ok = ret->n == 5;
    for (size_t i = 0; i < ret->n; i++) ok = ok && ((ret->p[i] >= '0' && ret->p[i] <= '9') || (ret->p[i] >= 'A' && ret->p[i] <= 'Z'));
    ok = ok && !sc_str_starts(*ret, SC_STR("00")) && !sc_str_starts(*ret, SC_STR("01")) && !sc_str_starts(*ret, SC_STR("XX"));
    return ok ? NULL : sc_error_at(SC_ERR(INVALID_SQLSTATE, {"sqlState", SC_F(SC_STR_FMT, SC_STR_ARG(*ret))}), sc_p_place(p, from));
}

static struct sc_error *condition(struct sc_parser *p, struct sc_ast_condition *c) {
    uint32_t from = p->at;
    *c = (struct sc_ast_condition){0};
    if (sc_p_take_kw(p, SC_KW_SQLEXCEPTION)) c->kind = SC_COND_SQLEXCEPTION;
    else if (sc_p_take_kw2(p, SC_KW_NOT, SC_KW_FOUND)) c->kind = SC_COND_NOT_FOUND;
    else if (sc_p_take_kw(p, SC_KW_SQLSTATE)) {
        c->kind = SC_COND_SQLSTATE;
        SC_TRY(sqlstate(p, &c->state));
    } else {
        struct sc_ast_name n;
        SC_TRY(sc_p_dotted(p, &n)); /* DIVIDE_BY_ZERO, or a class and its subclass */
        c->name = sc_p_source(p, from);
    }
    c->at = sc_p_place(p, from);
    return NULL;
}

struct block {
    SC_VEC(struct sc_ast_condition) declared;
    SC_VEC(struct sc_ast_handler) handlers;
    SC_VEC(struct sc_ast_cursor) cursors;
    SC_VEC(step_ref) steps;
    bool statements; /* the declarations are over */
};

static bool same_condition(const struct sc_ast_condition *a, const struct sc_ast_condition *b) {
    return a->kind == b->kind && sc_name_lower_eq(a->name, b->name) && sc_str_eq(a->state, b->state);
}

/* Condition i of a handler, against those before it. */
static struct sc_error *check_combination(const struct sc_ast_condition *v, size_t i, struct sc_str text) {
    bool any = v[i].kind == SC_COND_SQLEXCEPTION || v[i].kind == SC_COND_NOT_FOUND;
    const char *name = SC_F(SC_STR_FMT, SC_STR_ARG(v[i].state.n ? v[i].state : text));
    for (size_t k = 0; k < i; k++) {
        bool other = v[k].kind == SC_COND_SQLEXCEPTION || v[k].kind == SC_COND_NOT_FOUND;
        if (same_condition(&v[k], &v[i]))
            return sc_error_at(v[i].kind == SC_COND_SQLSTATE ? SC_ERR(HANDLER_SQLSTATE_TWICE, {"sqlState", name}) : SC_ERR(HANDLER_CONDITION_TWICE, {"condition", name}), v[i].at);
        if (any != other) return sc_error_at(SC_ERR(HANDLER_COMBINATION), v[i].at);
    }
    return NULL;
}

/* Is there a handler for one of these already? */
static struct sc_error *check_handlers(struct sc_parser *p, const struct block *b, const struct sc_ast_handler *new) {
    for (size_t i = 0; i < b->handlers.n; i++)
        for (uint32_t j = 0; j < b->handlers.v[i].n_conditions; j++)
            for (uint32_t k = 0; k < new->n_conditions; k++) {
                const struct sc_ast_condition *c = &new->conditions[k];
                const char *name = SC_F(SC_STR_FMT, SC_STR_ARG(c->state.n ? c->state : sc_str_sub(p->text, c->at.start, c->at.stop)));
                if (!same_condition(&b->handlers.v[i].conditions[j], c)) continue;
                return sc_error_at(c->kind == SC_COND_SQLSTATE ? SC_ERR(HANDLER_STATE_TWICE, {"sqlState", name}) : SC_ERR(HANDLER_TWICE, {"condition", name}), c->at);
            }
    return NULL;
}

/* DECLARE {EXIT | CONTINUE} HANDLER FOR condition, … {BEGIN … END | SET v = …} */
static struct sc_error *handler(struct sc_parser *p, const struct label *around, struct block *b) {
    struct sc_ast_handler h = {.goes_on = sc_p_ahead_kw(p, 1, SC_KW_CONTINUE)};
    SC_VEC(struct sc_ast_condition) v = {0};
    sc_p_next(p);
    if (!h.goes_on && !sc_p_is_word(p, 0, "exit")) return sc_p_unexpected(p);
    p->at += 2;
    SC_TRY(sc_p_expect_kw(p, SC_KW_FOR));
    do {
        struct sc_ast_condition c;
        SC_TRY(condition(p, &c));
        SC_TRY_ALLOC(sc_vec_push(p->a, &v, c));
        SC_TRY(check_combination(v.v, v.n - 1, sc_str_sub(p->text, c.at.start, c.at.stop)));
    } while (sc_p_take(p, SC_TK_COMMA));
    h.conditions = v.v;
    h.n_conditions = (uint32_t)v.n;
    SC_TRY(check_handlers(p, b, &h));
    SC_TRY(step(p, around, &h.action));
    SC_TRY_ALLOC(sc_vec_push(p->a, &b->handlers, h));
    return NULL;
}

static struct sc_error *declare_condition(struct sc_parser *p, struct block *b) {
    struct sc_ast_condition c = {.state = SC_STR("45000")};
    uint32_t from = p->at;
    sc_p_next(p);
    SC_TRY(sc_p_ident(p, &c.name));
    const char *name = SC_F("`" SC_STR_FMT "`", SC_STR_ARG(c.name));
    if (b->statements) return sc_error_at(SC_ERR(CONDITION_PLACE, {"conditionName", name}), sc_p_place(p, from));
    if (!sc_p_is_plain(c.name)) return sc_error_at(SC_ERR(CONDITION_NAME, {"conditionName", name}), sc_p_place(p, from));
    sc_p_next(p);
    if (sc_p_take_kw(p, SC_KW_FOR)) {
        SC_TRY(sc_p_expect_kw(p, SC_KW_SQLSTATE));
        SC_TRY(sqlstate(p, &c.state));
    }
    c.at = sc_p_place(p, from);
    for (size_t i = 0; i < b->declared.n; i++)
        if (sc_name_lower_eq(b->declared.v[i].name, c.name)) return sc_error_at(SC_ERR(CONDITION_TWICE, {"condition", name}), c.at);
    SC_TRY_ALLOC(sc_vec_push(p->a, &b->declared, c));
    return NULL;
}

/* DECLARE c [ASENSITIVE | INSENSITIVE] CURSOR FOR query [FOR READ ONLY] */
static struct sc_error *declare_cursor(struct sc_parser *p, struct block *b) {
    struct sc_ast_cursor c;
    struct sc_ast_query *q;
    struct sc_ast_statement *query;
    uint32_t from = p->at;
    if (b->statements || b->handlers.n) return sc_error_at(SC_ERR(CURSOR_PLACE), sc_p_place(p, from));
    sc_p_next(p);
    SC_TRY(sc_p_ident(p, &c.name));
    if (sc_p_is_word(p, 0, "asensitive") || sc_p_is_word(p, 0, "insensitive")) sc_p_next(p);
    if (!sc_p_is_word(p, 0, "cursor")) return sc_p_unexpected(p);
    sc_p_next(p);
    for (size_t i = 0; i < b->cursors.n; i++)
        if (sc_name_lower_eq(b->cursors.v[i].name, c.name)) return sc_error_at(SC_ERR(CURSOR_EXISTS, {"cursorName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(c.name))}), sc_p_place(p, from));
    SC_TRY(sc_p_expect_kw(p, SC_KW_FOR));
    from = p->at;
    SC_TRY(sc_p_query(p, &q)); /* only to know where it ends: it is read again with a text of its own */
    SC_TRY(sc_p_inner(p, sc_p_source(p, from), &query));
    c.query = query;
    if (sc_p_take_kw(p, SC_KW_FOR)) {
        if (!sc_p_is_word(p, 0, "read") || !sc_p_is_word(p, 1, "only")) return sc_p_unexpected(p);
        p->at += 2;
    }
    SC_TRY_ALLOC(sc_vec_push(p->a, &b->cursors, c));
    return NULL;
}

static struct sc_error *block_part(struct sc_parser *p, const struct label *around, struct block *b) {
    bool declares = sc_p_is_kw(p, SC_KW_DECLARE);
    uint32_t from = p->at;
    step_ref s;
    if (declares && sc_p_ahead_kw(p, 2, SC_KW_HANDLER)) return b->statements ? sc_error_at(SC_ERR(HANDLER_PLACE), sc_p_place(p, from)) : handler(p, around, b);
    if (declares && sc_p_ahead_kw(p, 2, SC_KW_CONDITION)) return declare_condition(p, b);
    if (declares_cursor(p)) return declare_cursor(p, b);
    if (declares && (b->statements || b->handlers.n || b->cursors.n)) {
        sc_p_next(p);
        struct sc_str name = sc_p_text(p, sc_p_tok(p));
        return sc_error_at(SC_ERR(VARIABLE_PLACE, {"varName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(name))}), sc_p_place(p, from));
    }
    b->statements |= !declares;
    SC_TRY(step(p, around, &s));
    SC_TRY_ALLOC(sc_vec_push(p->a, &b->steps, s));
    return NULL;
}

static struct sc_error *block(struct sc_parser *p, const struct label *around, struct sc_ast_step *s) {
    struct block b = {0};
    s->kind = SC_C_BLOCK;
    sc_p_next(p);
    if (sc_p_take_kw(p, SC_KW_NOT)) SC_TRY(sc_p_expect_kw(p, SC_KW_ATOMIC));
    while (!sc_p_is_kw(p, SC_KW_END)) {
        SC_TRY(block_part(p, around, &b));
        SC_TRY(sc_p_expect(p, SC_TK_SEMICOLON));
    }
    sc_p_next(p);
    SC_TRY(loop_parts(p, s, (struct sc_ast_body){(uint32_t)b.steps.n, b.steps.v}, NULL));
    s->handlers = b.handlers.v;
    s->n_handlers = (uint32_t)b.handlers.n;
    s->cursors = b.cursors.v;
    s->n_cursors = (uint32_t)b.cursors.n;
    return NULL;
}

/* ---- any statement ---- */

static struct sc_error *unlabelled(struct sc_parser *p, const struct label *around, struct sc_ast_step *s) {
    switch (sc_p_tok(p)->kw) {
    case SC_KW_BEGIN: return block(p, around, s);
    case SC_KW_IF: return if_then(p, around, s);
    case SC_KW_CASE: return case_when(p, around, s);
    case SC_KW_WHILE:
    case SC_KW_REPEAT:
    case SC_KW_LOOP: return loop(p, around, s);
    case SC_KW_FOR: return for_each(p, around, s);
    case SC_KW_LEAVE:
    case SC_KW_ITERATE: return jump(p, around, s);
    case SC_KW_FETCH: return fetch(p, s);
    default: break;
    }
    if (sc_p_is_word(p, 0, "open")) return open_cursor(p, s);
    if (sc_p_is_word(p, 0, "close")) {
        sc_p_next(p);
        s->kind = SC_C_CLOSE;
        return cursor_name(p, s);
    }
    s->kind = SC_C_STATEMENT;
    return simple(p, &s->statement);
}

static struct sc_error *labelled(struct sc_parser *p, const struct label *around, struct sc_ast_step *s) {
    struct label own = {.up = around};
    struct sc_str end;
    uint32_t from = p->at;
    SC_TRY(sc_p_ident(p, &own.name));
    sc_p_next(p);
    s->label = own.name;
    own.loop = !sc_p_is_kw(p, SC_KW_BEGIN);
    SC_TRY(check_label(p, around, own.name, from));
    SC_TRY(unlabelled(p, &own, s));
    if (sc_p_is(p, SC_TK_SEMICOLON) || sc_p_is(p, SC_TK_END)) return NULL;
    from = p->at;
    SC_TRY(sc_p_ident(p, &end));
    if (sc_name_lower_eq(end, own.name)) return NULL;
    return sc_error_at(SC_ERR(LABELS_MISMATCH, {"beginLabel", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(own.name))}, {"endLabel", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(end))}),
                       sc_p_place(p, from));
}

static struct sc_error *step(struct sc_parser *p, const struct label *around, step_ref *ret) {
    uint32_t from = p->at;
    struct sc_ast_step *s = SC_NEW(p->a, struct sc_ast_step);
    SC_TRY_ALLOC(s);
    SC_TRY(sc_p_enter(p));
    bool named = begins_labelled(p);
    SC_TRY(named ? labelled(p, around, s) : unlabelled(p, around, s));
    if (!named && (s->kind == SC_C_BLOCK || (s->kind >= SC_C_WHILE && s->kind <= SC_C_FOR)) && sc_p_is_name(p, sc_p_tok(p)))
        return sc_error_at(SC_ERR(LABEL_AT_END, {"endLabel", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(sc_p_text(p, sc_p_tok(p))))}), sc_p_place(p, p->at));
    sc_p_leave(p);
    s->at = sc_p_place(p, from);
    *ret = s;
    return NULL;
}

struct sc_error *sc_p_script(struct sc_parser *p, struct sc_ast_statement *s) {
    struct sc_ast_step *all = SC_NEW(p->a, struct sc_ast_step); /* has no label */
    SC_TRY_ALLOC(all);
    p->in_script = true;
    s->kind = SC_S_SCRIPT;
    s->script = all;
    return block(p, NULL, all);
}

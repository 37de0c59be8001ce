/* Statements: queries, EXPLAIN, SET, RESET, USE, DROP, CACHE, REFRESH. CREATE is in create.c, SHOW and DESCRIBE in show.c. */
#include "parser.h"
#include "clauses.h"
#include "roles/driver/compiler/explain.h"

/* ---- options: (k = v, k v, 'k' v, a.b 1) ---- */

static struct sc_error *option_key(struct sc_parser *p, struct sc_str *ret) {
    uint32_t from = p->at;
    struct sc_str part;
    if (sc_p_is_string(p, sc_p_tok(p))) {
        SC_TRY(sc_p_unescape(p, sc_p_tok(p), ret));
        sc_p_next(p);
        return NULL;
    }
    SC_TRY(sc_p_ident(p, ret));
    if (!sc_p_is(p, SC_TK_DOT)) return NULL;
    while (sc_p_take(p, SC_TK_DOT)) SC_TRY(sc_p_ident(p, &part));
    *ret = sc_p_source(p, from);
    return NULL;
}

/* A string's content, or a number or boolean as written. */
static struct sc_error *option_value(struct sc_parser *p, struct sc_str *ret) {
    uint32_t from = p->at;
    if (sc_p_is_string(p, sc_p_tok(p))) return sc_p_string(p, ret);
    sc_p_take(p, SC_TK_MINUS);
    const struct sc_tok *t = sc_p_tok(p);
    bool number = t->kind >= SC_TK_INT && t->kind <= SC_TK_BIGDECIMAL;
    if (!number && t->kw != SC_KW_TRUE && t->kw != SC_KW_FALSE) return sc_p_unexpected(p);
    sc_p_next(p);
    *ret = sc_p_source(p, from);
    return NULL;
}

/* `with`: the keys have values, or none has one. */
static struct sc_error *options(struct sc_parser *p, bool with, const struct sc_option **ret, uint32_t *ret_n) {
    SC_VEC(struct sc_option) v = {0};
    SC_TRY(sc_p_expect(p, SC_TK_LPAREN));
    do {
        struct sc_option o = {.value = SC_STR("")};
        uint32_t from = p->at;
        SC_TRY(option_key(p, &o.key));
        bool bare = sc_p_is(p, SC_TK_COMMA) || sc_p_is(p, SC_TK_RPAREN);
        const char *why = bare && with ? "Values must be specified for key(s)" : !bare && !with ? "Values should not be specified for key(s)" : NULL;
        if (why) return sc_error_at(SC_ERR(OPERATION_NOT_ALLOWED, {"message", SC_F("%s: [" SC_STR_FMT "]", why, SC_STR_ARG(o.key))}), sc_p_place(p, from));
        for (size_t i = 0; i < v.n; i++)
            if (sc_str_eq(v.v[i].key, o.key)) return sc_error_at(SC_ERR(DUPLICATE_KEY, {"keyColumn", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(o.key))}), sc_p_place(p, from));
        if (sc_p_take(p, SC_TK_EQ) || (!sc_p_is(p, SC_TK_COMMA) && !sc_p_is(p, SC_TK_RPAREN))) SC_TRY(option_value(p, &o.value));
        SC_TRY_ALLOC(sc_vec_push(p->a, &v, o));
    } while (sc_p_take(p, SC_TK_COMMA));
    *ret = v.v;
    *ret_n = (uint32_t)v.n;
    return sc_p_expect(p, SC_TK_RPAREN);
}

struct sc_error *sc_p_options(struct sc_parser *p, const struct sc_option **ret, uint32_t *ret_n) { return options(p, true, ret, ret_n); }

static struct sc_error *skip_option_expressions(struct sc_parser *p) {
    struct sc_ast_expr *value;
    struct sc_str key;
    SC_TRY(sc_p_expect(p, SC_TK_LPAREN));
    do {
        SC_TRY(option_key(p, &key));
        sc_p_take(p, SC_TK_EQ);
        SC_TRY(sc_p_expr(p, &value));
    } while (sc_p_take(p, SC_TK_COMMA));
    return sc_p_expect(p, SC_TK_RPAREN);
}

struct sc_error *sc_p_table_options(struct sc_parser *p, const struct sc_option **ret, uint32_t *ret_n) {
    struct sc_parser again = *p;
    struct sc_error *e = sc_p_options(p, ret, ret_n);
    if (!e || e->cls != SC_E_PARSE_SYNTAX) return e;
    const struct sc_error_place at = e->at;
    sc_error_free(e);
    SC_TRY(skip_option_expressions(&again));
    return sc_error_at(SC_ERR(UNSUPPORTED_FEATURE, {"feature", "an expression in OPTIONS; give its value"}), at);
}

struct sc_error *sc_p_keys(struct sc_parser *p, const struct sc_option **ret, uint32_t *ret_n) { return options(p, false, ret, ret_n); }

/* What has a clause of its own is no property. */
struct sc_error *sc_check_properties(const struct sc_option *v, uint32_t n, bool of_table) {
    static const struct {
        const char *key, *instead;
        bool schemas;
    } taken[] = {{"provider", "USING", false}, {"location", "LOCATION", true}, {"owner", "the current user", true}, {"external", "CREATE EXTERNAL TABLE", false},
                 {"EXTERNAL", "CREATE EXTERNAL TABLE", false}}; /* Hive's switch: ignoring it would let DROP TABLE delete the files */
    for (uint32_t i = 0; i < n; i++)
        for (size_t k = 0; k < SC_COUNTOF(taken); k++) {
            if (!sc_str_eqc(v[i].key, taken[k].key) || (!of_table && !taken[k].schemas)) continue;
            const struct sc_param params[] = {{"property", taken[k].key}, {"msg", taken[k].instead}};
            return sc_error_new(of_table ? SC_E_SET_TABLE_PROPERTY : SC_E_SET_SCHEMA_PROPERTY, params, 2);
        }
    return NULL;
}

struct sc_error *sc_p_properties(struct sc_parser *p, bool of_table, const struct sc_option **ret, uint32_t *ret_n) {
    uint32_t from = p->at;
    SC_TRY(sc_p_options(p, ret, ret_n));
    return sc_error_at(sc_check_properties(*ret, *ret_n, of_table), sc_p_place(p, from));
}

/* ---- SET, RESET: what follows is text, not grammar ---- */

/* Everything up to the end, as written; a quoted text whole loses its quotes. */
static struct sc_error *rest(struct sc_parser *p, struct sc_str *ret) {
    uint32_t from = p->at;
    if (sc_p_tok(p)->kind == SC_TK_QUOTED && sc_p_ahead(p, 1)->kind == SC_TK_END) return sc_p_ident(p, ret);
    p->at = p->n - 1;
    *ret = from < p->at ? sc_str_sub(p->text, p->v[from].start, p->text.n) : SC_STR("");
    *ret = sc_str_trim(*ret);
    return NULL;
}

/* SET TIME ZONE 'Europe/Paris' | LOCAL | INTERVAL 1 HOUR */
static struct sc_error *set_time_zone(struct sc_parser *p, struct sc_ast_statement *s) {
    struct sc_ast_expr *e;
    s->set.mode = SC_SET_PUT;
    s->set.key = SC_STR("spark.sql.session.timeZone");
    if (sc_p_is_string(p, sc_p_tok(p))) return sc_p_string(p, &s->set.value);
    if (sc_p_take_kw(p, SC_KW_LOCAL)) {
        s->set.value = SC_STR("");
        return NULL;
    }
    if (!sc_p_is_kw(p, SC_KW_INTERVAL) || !sc_p_begins_interval(p)) return sc_error_at(SC_ERR(SET_TIME_ZONE), sc_p_place(p, p->at));
    SC_TRY(sc_p_interval(p, &e));
    int64_t seconds = e->type->id == SC_T_INTERVAL_DT ? e->value.i / 1000000 : INT64_MAX, abs = seconds < 0 ? -seconds : seconds;
    if (abs > 18 * 3600 || e->value.i % 1000000)
        return sc_error_at(SC_ERR(TIME_ZONE_INTERVAL, {"input", SC_F(SC_STR_FMT, SC_STR_ARG(sc_str_sub(p->text, e->at.start, e->at.stop)))}), e->at);
    char *zone = sc_arena_printf(p->a, "%c%02d:%02d:%02d", seconds < 0 ? '-' : '+', (int)(abs / 3600), (int)(abs / 60 % 60), (int)(abs % 60));
    SC_TRY_ALLOC(zone);
    s->set.value = sc_str_sub(sc_str_c(zone), 0, abs % 60 ? 9 : 6);
    return NULL;
}

/* Other keys want backquotes. */
static bool is_key(struct sc_str s) {
    for (size_t i = 0; i < s.n; i++) {
        char c = sc_lower(s.p[i]);
        if (!(c >= 'a' && c <= 'z') && !(c >= '0' && c <= '9') && !memchr("_.:\\", c, 4)) return false;
    }
    return s.n > 0;
}

static struct sc_error *set(struct sc_parser *p, struct sc_ast_statement *s) {
    s->kind = SC_S_SET;
    sc_p_next(p);
    if (sc_p_is(p, SC_TK_END)) return NULL; /* mode SC_SET_LIST is 0 */
    if (sc_p_is(p, SC_TK_MINUS) && sc_str_ieqc(sc_p_text(p, sc_p_ahead(p, 1)), "v") && sc_p_ahead(p, 2)->kind == SC_TK_END) {
        p->at += 2;
        s->set.mode = SC_SET_VERBOSE;
        return NULL;
    }
    if (sc_p_take_kw2(p, SC_KW_TIME, SC_KW_ZONE)) return set_time_zone(p, s);
    if (sc_p_is_kw(p, SC_KW_CATALOG) && sc_p_ahead(p, 1)->kind != SC_TK_EQ) {
        sc_p_next(p);
        s->kind = SC_S_USE;
        s->use.what = SC_O_CATALOG;
        if (!sc_p_is_string(p, sc_p_tok(p))) return sc_p_name(p, &s->use.name);
        struct sc_str *name = SC_NEW(p->a, struct sc_str);
        SC_TRY_ALLOC(name);
        SC_TRY(sc_p_string(p, name));
        s->use.name = (struct sc_ast_name){.n = 1, .parts = name, .at = sc_p_place(p, p->at - 1)};
        return NULL;
    }
    if (!p->in_script && (sc_p_is_kw(p, SC_KW_VARIABLE) || sc_p_is_kw(p, SC_KW_VAR)) && sc_p_ahead(p, 1)->kind != SC_TK_EQ) {
        uint32_t from = p->at;
        sc_p_next(p);
        struct sc_error *e = sc_p_assign(p, s);
        if (!e || e->cls != SC_E_PARSE_SYNTAX || sc_p_is(p, SC_TK_NAMED)) return e;
        sc_error_free(e);
        return sc_error_at(SC_ERR(SET_SYNTAX), sc_p_place(p, from));
    }
    if (p->in_script && (sc_p_is_name(p, sc_p_tok(p)) || sc_p_is(p, SC_TK_LPAREN))) return sc_p_assign(p, s);
    uint32_t from = p->at;
    if (sc_p_tok(p)->kind == SC_TK_QUOTED) {
        SC_TRY(sc_p_ident(p, &s->set.key));
    } else {
        while (!sc_p_is(p, SC_TK_EQ) && !sc_p_is(p, SC_TK_END)) sc_p_next(p);
        s->set.key = sc_str_trim(sc_str_sub(p->text, p->v[from].start, sc_p_tok(p)->start));
        if (!is_key(s->set.key)) return sc_error_at(SC_ERR(SET_SYNTAX), sc_p_place(p, from));
    }
    s->set.mode = sc_p_take(p, SC_TK_EQ) ? SC_SET_PUT : SC_SET_GET;
    return s->set.mode == SC_SET_PUT ? rest(p, &s->set.value) : NULL;
}

static struct sc_error *reset(struct sc_parser *p, struct sc_ast_statement *s) {
    s->kind = SC_S_RESET;
    sc_p_next(p);
    bool quoted = sc_p_tok(p)->kind == SC_TK_QUOTED;
    uint32_t from = p->at;
    SC_TRY(rest(p, &s->reset.key));
    return s->reset.key.n && !quoted && !is_key(s->reset.key) ? sc_error_at(SC_ERR(RESET_SYNTAX), sc_p_place(p, from)) : NULL;
}

/* ---- the small ones ---- */

bool sc_p_take_schema(struct sc_parser *p) {
    return sc_p_take_kw(p, SC_KW_SCHEMA) || sc_p_take_kw(p, SC_KW_DATABASE) || sc_p_take_kw(p, SC_KW_NAMESPACE);
}

bool sc_p_take_if_exists(struct sc_parser *p) { return sc_p_take_kw2(p, SC_KW_IF, SC_KW_EXISTS); }

/* CALL p(a, b => c) */
static struct sc_error *call(struct sc_parser *p, struct sc_ast_statement *s) {
    struct sc_ast_name name;
    struct sc_ast_expr *e;
    uint32_t from = p->at + 1;
    sc_p_next(p);
    SC_TRY(sc_p_dotted(p, &name));
    if (!sc_p_is(p, SC_TK_LPAREN)) return sc_p_unexpected(p);
    SC_TRY(sc_p_table_call(p, from, name, &e));
    s->kind = SC_S_CALL;
    s->call = (struct sc_ast_procedure_call){name, e->n_args, 0, e->args};
    for (uint32_t i = 0; i < e->n_args; i++) {
        if (e->args[i]->kind == SC_A_NAMED_ARG) continue;
        if (s->call.n_positional++ == i) continue;
        const struct sc_str text = sc_str_sub(p->text, name.at.start, name.at.stop);
        return sc_error_at(SC_ERR(POSITIONAL_AFTER_NAMED, {"routineName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(text))}, {"parameterName", "an argument"}), e->args[i]->at);
    }
    return NULL;
}

static struct sc_error *unsupported(struct sc_parser *p) {
    const struct sc_tok *t = sc_p_tok(p), *next = sc_p_ahead(p, 1);
    struct sc_str s = sc_str_sub(p->text, t->start, next->kind == SC_TK_WORD ? next->stop : t->stop);
    return sc_error_at(SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("the statement " SC_STR_FMT, SC_STR_ARG(s))}), sc_p_place(p, p->at));
}

static struct sc_error *drop(struct sc_parser *p, struct sc_ast_statement *s) {
    uint32_t from = p->at;
    s->kind = SC_S_DROP;
    sc_p_next(p);
    if (sc_p_take_kw(p, SC_KW_TABLE)) s->drop.what = SC_O_TABLE;
    else if (sc_p_take_kw(p, SC_KW_VIEW)) s->drop.what = SC_O_VIEW;
    else if (sc_p_take_schema(p)) s->drop.what = SC_O_SCHEMA;
    else if (sc_p_take_kw(p, SC_KW_FUNCTION)) s->drop.what = SC_O_FUNCTION;
    else if (sc_p_take_kw2(p, SC_KW_TEMPORARY, SC_KW_FUNCTION) || sc_p_take_kw2(p, SC_KW_TEMP, SC_KW_FUNCTION)) {
        s->drop.what = SC_O_FUNCTION;
        s->drop.temporary = true;
    } else if (sc_p_take_kw2(p, SC_KW_TEMPORARY, SC_KW_VARIABLE) || sc_p_take_kw2(p, SC_KW_TEMPORARY, SC_KW_VAR)) s->drop.what = SC_O_VARIABLE;
    else if (sc_p_take_kw2(p, SC_KW_TEMP, SC_KW_VARIABLE) || sc_p_take_kw2(p, SC_KW_TEMP, SC_KW_VAR)) s->drop.what = SC_O_VARIABLE;
    else if (sc_p_is_kw(p, SC_KW_TEMPORARY) || sc_p_is_kw(p, SC_KW_TEMP) || sc_p_is_kw(p, SC_KW_INDEX)) {
        p->at = from;
        return unsupported(p);
    } else {
        return sc_p_unexpected(p);
    }
    s->drop.if_exists = sc_p_take_if_exists(p);
    SC_TRY(sc_p_name(p, &s->drop.name));
    if (s->drop.what == SC_O_TABLE) s->drop.purge = sc_p_take_kw(p, SC_KW_PURGE);
    if (s->drop.what == SC_O_SCHEMA) s->drop.cascade = sc_p_take_kw(p, SC_KW_CASCADE);
    if (s->drop.what == SC_O_SCHEMA && !s->drop.cascade) sc_p_take_kw(p, SC_KW_RESTRICT);
    return NULL;
}

static struct sc_error *explain(struct sc_parser *p, struct sc_ast_statement *s) {
    struct sc_ast_statement *of = SC_NEW(p->a, struct sc_ast_statement);
    SC_TRY_ALLOC(of);
    s->kind = SC_S_EXPLAIN;
    sc_p_next(p);
    bool analyze = sc_p_is_kw(p, SC_KW_ANALYZE) && !sc_p_ahead_kw(p, 1, SC_KW_TABLE) && !sc_p_ahead_kw(p, 1, SC_KW_TABLES);
    if (analyze) sc_p_next(p);
    s->explain.mode = sc_p_take_kw(p, SC_KW_EXTENDED)    ? SC_EXPLAIN_EXTENDED
                      : sc_p_take_kw(p, SC_KW_FORMATTED) ? SC_EXPLAIN_FORMATTED
                      : sc_p_take_kw(p, SC_KW_COST)      ? SC_EXPLAIN_COST
                      : sc_p_take_kw(p, SC_KW_CODEGEN)   ? SC_EXPLAIN_CODEGEN
                      : analyze                          ? SC_EXPLAIN_ANALYZE
                                                         : SC_EXPLAIN_SIMPLE;
    SC_TRY(sc_p_enter(p));
    SC_TRY(sc_p_statement(p, of));
    sc_p_leave(p);
    s->explain.of = of;
    return NULL;
}

static struct sc_error *use(struct sc_parser *p, struct sc_ast_statement *s) {
    s->kind = SC_S_USE;
    s->use.what = SC_O_SCHEMA;
    sc_p_next(p);
    if (sc_p_ahead(p, 1)->kind != SC_TK_END && sc_p_ahead(p, 1)->kind != SC_TK_DOT) sc_p_take_schema(p);
    return sc_p_name(p, &s->use.name);
}

static struct sc_error *cache(struct sc_parser *p, struct sc_ast_statement *s) {
    struct sc_ast_query *q;
    s->kind = SC_S_CACHE;
    sc_p_next(p);
    s->cache.lazy = sc_p_take_kw(p, SC_KW_LAZY);
    SC_TRY(sc_p_expect_kw(p, SC_KW_TABLE));
    SC_TRY(sc_p_name(p, &s->cache.name));
    if (sc_p_take_kw(p, SC_KW_OPTIONS)) SC_TRY(sc_p_options(p, &s->cache.options, &s->cache.n_options));
    if (!sc_p_take_kw(p, SC_KW_AS) && !sc_p_begins_query(p, 0)) return NULL;
    uint32_t from = p->at;
    SC_TRY(sc_p_query(p, &q));
    s->cache.query = q;
    s->cache.query_text = sc_p_source(p, from);
    return NULL;
}

static struct sc_error *uncache(struct sc_parser *p, struct sc_ast_statement *s) {
    s->kind = SC_S_UNCACHE;
    if (sc_p_take_kw(p, SC_KW_CLEAR)) return sc_p_expect_kw(p, SC_KW_CACHE);
    sc_p_next(p);
    SC_TRY(sc_p_expect_kw(p, SC_KW_TABLE));
    s->cache.if_exists = sc_p_take_if_exists(p);
    return sc_p_name(p, &s->cache.name);
}

static struct sc_error *refresh(struct sc_parser *p, struct sc_ast_statement *s) {
    s->kind = SC_S_REFRESH;
    sc_p_next(p);
    s->refresh.what = sc_p_is_kw(p, SC_KW_TABLE) ? SC_O_TABLE : sc_p_is_kw(p, SC_KW_FUNCTION) ? SC_O_FUNCTION : SC_O_PATH;
    if (s->refresh.what == SC_O_PATH) {
        if (sc_p_is_string(p, sc_p_tok(p))) return sc_p_string(p, &s->refresh.path);
        return rest(p, &s->refresh.path);
    }
    sc_p_next(p);
    return sc_p_name(p, &s->refresh.name);
}

struct sc_error *sc_p_statement(struct sc_parser *p, struct sc_ast_statement *s) {
    struct sc_ast_query *q;
    if (sc_p_begins_script(p)) return sc_p_script(p, s);
    if (sc_p_begins_grant(p)) return sc_p_grant(p, s);
    SC_TRY(sc_p_native(p));
    SC_TRY(sc_p_no_cursor(p));
    switch (sc_p_tok(p)->kw) {
    case SC_KW_DECLARE: return sc_p_declare(p, s);
    case SC_KW_EXECUTE: return sc_p_execute(p, s);
    case SC_KW_CREATE: return sc_p_begins_function(p) ? sc_p_create_function(p, s) : sc_p_create(p, s);
    case SC_KW_DROP: return drop(p, s);
    case SC_KW_SHOW: return sc_p_show(p, s);
    case SC_KW_DESC:
    case SC_KW_DESCRIBE: return sc_p_describe(p, s);
    case SC_KW_EXPLAIN: return explain(p, s);
    case SC_KW_SET: return set(p, s);
    case SC_KW_RESET:
        return reset(p, s);
    case SC_KW_USE: return use(p, s);
    case SC_KW_CACHE: return cache(p, s);
    case SC_KW_UNCACHE:
    case SC_KW_CLEAR: return uncache(p, s);
    case SC_KW_REFRESH: return refresh(p, s);
    case SC_KW_REPLACE: return sc_p_create(p, s);
    case SC_KW_CALL: return call(p, s);
    case SC_KW_LIST:
    case SC_KW_ADD: return sc_p_resources(p, s);
    case SC_KW_LOAD: return sc_p_load(p, s);
    case SC_KW_INSERT: return sc_p_insert(p, s);
    case SC_KW_ALTER: return sc_p_alter(p, s);
    case SC_KW_COMMENT: return sc_p_comment_on(p, s);
    case SC_KW_MSCK:
    case SC_KW_REPAIR: return sc_p_repair(p, s);
    case SC_KW_ANALYZE: return sc_p_analyze(p, s);
    case SC_KW_UPDATE:
    case SC_KW_DELETE:
    case SC_KW_MERGE: return sc_p_modify(p, s);
    case SC_KW_TRUNCATE: return sc_p_truncate(p, s);
    default:
        if (sc_p_words(p, "CONVERT TO")) return sc_p_convert(p, s);
        if (sc_p_begins_maintenance(p)) return sc_p_maintenance(p, s);
        if (sc_p_begins_insert(p)) return sc_p_insert(p, s);
        s->kind = SC_S_QUERY;
        SC_TRY(sc_p_query(p, &q));
        s->query = q;
        return NULL;
    }
}

/* FROM: tables, subqueries, table functions, VALUES, joins, LATERAL VIEW, PIVOT, UNPIVOT, TABLESAMPLE. */
#include "parser.h"
#include "roles/common/plan/state/watermark.h"

struct sc_error *sc_p_rel(struct sc_parser *p, enum sc_ast_rel_kind kind, uint32_t from, struct sc_ast_rel **ret) {
    struct sc_ast_rel *r = SC_NEW(p->a, struct sc_ast_rel);
    SC_TRY_ALLOC(r);
    r->kind = (uint8_t)kind;
    r->depth = 1;
    r->at = sc_p_place(p, from);
    *ret = r;
    return NULL;
}

static struct sc_error *relation(struct sc_parser *p, struct sc_ast_rel **ret);

/* ---- TABLESAMPLE ---- */

static struct sc_error *sample_size(struct sc_parser *p, struct sc_ast_sample *s) {
    struct sc_ast_expr *e;
    uint32_t from = p->at;
    if (sc_p_is_kw(p, SC_KW_BUCKET) && sc_p_ahead(p, 1)->kind == SC_TK_INT) {
        s->kind = SC_SAMPLE_BUCKET;
        sc_p_next(p);
        SC_TRY(sc_p_uint(p, INT32_MAX, &s->bucket));
        SC_TRY(sc_p_expect_kw(p, SC_KW_OUT));
        SC_TRY(sc_p_expect_kw(p, SC_KW_OF));
        SC_TRY(sc_p_uint(p, INT32_MAX, &s->of));
        if (sc_p_is_kw(p, SC_KW_ON)) return sc_error_at(SC_ERR(SAMPLE_FORM, {"msg", "BUCKET x OUT OF y ON column"}), sc_p_place(p, from));
        return NULL;
    }
    SC_TRY(sc_p_expr(p, &e));
    if (sc_p_take_kw(p, SC_KW_PERCENT)) {
        struct sc_str text = sc_p_text(p, &p->v[p->at - 2]);
        char *z = sc_arena_strndup(p->a, text.p, text.n);
        SC_TRY_ALLOC(z);
        if (e->kind != SC_A_LITERAL || !sc_type_is_numeric(e->type)) return sc_p_unexpected(p);
        s->percent = strtod(z, NULL) * (p->v[from].kind == SC_TK_MINUS ? -1 : 1);
        if (s->percent < 0 || s->percent > 100)
            return sc_error_at(SC_ERR(INVALID_CLAUSE, {"msg", "The TABLESAMPLE percentage must be from 0 to 100"}), sc_p_place(p, from));
        return NULL;
    }
    if (!sc_p_is_kw(p, SC_KW_ROWS) && e->kind == SC_A_LITERAL && sc_type_is_numeric(e->type)) {
        struct sc_str number = sc_p_source(p, from);
        return sc_error_at(SC_ERR(SAMPLE_NO_BYTES, {"bytesStr", SC_F(SC_STR_FMT, SC_STR_ARG(number))}), sc_p_place(p, from));
    }
    if (!sc_p_take_kw(p, SC_KW_ROWS)) return sc_error_at(SC_ERR(SAMPLE_FORM, {"msg", "byteLengthLiteral"}), sc_p_place(p, from));
    s->kind = SC_SAMPLE_ROWS;
    s->rows = e;
    return NULL;
}

bool sc_p_begins_sample(const struct sc_parser *p) {
    bool method = sc_p_is_word(p, 1, "system") || sc_p_is_word(p, 1, "bernoulli");
    return sc_p_is_kw(p, SC_KW_TABLESAMPLE) && sc_p_ahead(p, 1u + method)->kind == SC_TK_LPAREN;
}

/* SYSTEM leaves it to the source which blocks are taken, and none of ours has any. */
static struct sc_error *no_system(const struct sc_ast_sample *s) {
    if (s->kind != SC_SAMPLE_PERCENT) return SC_ERR(SAMPLE_SYSTEM_METHOD, {"sampleMethod", s->kind == SC_SAMPLE_ROWS ? "ROWS" : "BUCKET"});
    return s->has_seed ? SC_ERR(SAMPLE_SYSTEM_SEED) : SC_ERR(SAMPLE_SYSTEM);
}

struct sc_error *sc_p_sample(struct sc_parser *p, struct sc_ast_rel *r) {
    if (!sc_p_begins_sample(p)) return NULL;
    uint32_t from = p->at;
    struct sc_ast_sample *s = SC_NEW(p->a, struct sc_ast_sample);
    uint64_t seed;
    SC_TRY_ALLOC(s);
    sc_p_next(p);
    bool system = sc_p_take_word(p, "system");
    sc_p_take_word(p, "bernoulli"); /* row by row, as without a word */
    sc_p_next(p);
    if (sc_p_is(p, SC_TK_RPAREN)) return sc_error_at(SC_ERR(SAMPLE_EMPTY), sc_p_place(p, from));
    SC_TRY(sample_size(p, s));
    SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
    if (sc_p_take_kw(p, SC_KW_REPEATABLE)) {
        SC_TRY(sc_p_expect(p, SC_TK_LPAREN));
        SC_TRY(sc_p_uint(p, INT64_MAX, &seed));
        SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
        s->has_seed = true;
        s->seed = (int64_t)seed;
    }
    if (system) return sc_error_at(no_system(s), sc_p_place(p, from));
    r->sample = s;
    return s->rows ? sc_p_height(p, &r->depth, s->rows->depth) : NULL;
}

/* ---- tables and the like ---- */

/* [FOR] VERSION AS OF x, [FOR] TIMESTAMP AS OF x */
struct sc_error *sc_p_time_travel(struct sc_parser *p, struct sc_ast_rel *r) {
    uint32_t i = sc_p_is_kw(p, SC_KW_FOR);
    enum sc_kw k = (enum sc_kw)sc_p_ahead(p, i)->kw;
    bool version = k == SC_KW_VERSION || k == SC_KW_SYSTEM_VERSION, time = k == SC_KW_TIMESTAMP || k == SC_KW_SYSTEM_TIME;
    if ((!version && !time) || !sc_p_ahead_kw(p, i + 1, SC_KW_AS) || !sc_p_ahead_kw(p, i + 2, SC_KW_OF)) return NULL;
    struct sc_ast_expr *e;
    p->at += i + 3;
    SC_TRY(sc_p_value(p, &e));
    if (version) r->table.version = e;
    else r->table.timestamp = e;
    return sc_p_height(p, &r->depth, e->depth);
}

static struct sc_error *table(struct sc_parser *p, uint32_t from, struct sc_ast_rel **ret) {
    struct sc_ast_name name;
    SC_TRY(sc_p_name(p, &name));
    if (sc_p_is(p, SC_TK_LPAREN)) {
        struct sc_ast_expr *call;
        SC_TRY(sc_p_table_call(p, from, name, &call));
        SC_TRY(sc_p_rel(p, SC_R_FUNCTION, from, ret));
        (*ret)->function = call;
        return sc_p_height(p, &(*ret)->depth, call->depth);
    }
    SC_TRY(sc_p_rel(p, SC_R_TABLE, from, ret));
    (*ret)->table.name = name;
    SC_TRY(sc_p_time_travel(p, *ret));
    if (!sc_p_is_kw(p, SC_KW_WITH) || sc_p_ahead(p, 1)->kind != SC_TK_LPAREN) return NULL;
    sc_p_next(p);
    return sc_p_options(p, &(*ret)->table.options, &(*ret)->table.n_options);
}

struct sc_error *sc_p_values(struct sc_parser *p, struct sc_ast_rel **ret) {
    uint32_t from = p->at - 1;
    sc_expr_list rows = {0};
    do { /* FROM VALUES (1), LATERAL (…): that comma is the FROM's */
        struct sc_ast_expr *row;
        SC_TRY(sc_p_expr(p, &row));
        SC_TRY_ALLOC(sc_vec_push(p->a, &rows, row));
    } while (!sc_p_ahead_kw(p, 1, SC_KW_LATERAL) && sc_p_take(p, SC_TK_COMMA));
    SC_TRY(sc_p_rel(p, SC_R_VALUES, from, ret));
    (*ret)->values.rows = rows.v;
    (*ret)->values.n = (uint32_t)rows.n;
    for (size_t i = 0; i < rows.n; i++) SC_TRY(sc_p_height(p, &(*ret)->depth, rows.v[i]->depth));
    return sc_p_table_alias(p, &(*ret)->alias);
}

/* SELECT * FROM r, as a relation of its own: for (t AS a) AS b. */
static struct sc_error *wrap(struct sc_parser *p, uint32_t from, struct sc_ast_rel *r, struct sc_ast_rel **ret) {
    struct sc_ast_select *s = SC_NEW(p->a, struct sc_ast_select);
    struct sc_ast_query *q = SC_NEW(p->a, struct sc_ast_query);
    struct sc_ast_rel *body;
    struct sc_ast_expr *star;
    sc_expr_ref *item = SC_NEW(p->a, sc_expr_ref);
    SC_TRY_ALLOC(s);
    SC_TRY_ALLOC(q);
    SC_TRY_ALLOC(item);
    SC_TRY(sc_p_node(p, SC_A_STAR, from, NULL, 0, &star));
    *item = star;
    *s = (struct sc_ast_select){.n_items = 1, .items = item, .from = r};
    SC_TRY(sc_p_rel(p, SC_R_SELECT, from, &body));
    body->select = s;
    SC_TRY(sc_p_height(p, &body->depth, r->depth));
    *q = (struct sc_ast_query){.at = body->at, .body = body};
    SC_TRY(sc_p_height(p, &q->depth, body->depth));
    SC_TRY(sc_p_rel(p, SC_R_QUERY, from, ret));
    (*ret)->query = q;
    return sc_p_height(p, &(*ret)->depth, q->depth);
}

static struct sc_error *parentheses(struct sc_parser *p, uint32_t from, struct sc_ast_rel **ret) {
    struct sc_ast_query *q;
    bool is_query = sc_p_begins_query(p, 1);
    sc_p_next(p);
    if (is_query) {
        SC_TRY(sc_p_query(p, &q));
        SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
        SC_TRY(sc_p_rel(p, SC_R_QUERY, from, ret));
        (*ret)->query = q;
        return sc_p_height(p, &(*ret)->depth, q->depth);
    }
    SC_TRY(relation(p, ret));
    SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
    bool more = sc_p_is_kw(p, SC_KW_AS) || sc_p_is_kw(p, SC_KW_TABLESAMPLE) || sc_p_is_alias(p, true);
    return more && ((*ret)->alias.name.n || (*ret)->sample) ? wrap(p, from, *ret, ret) : NULL;
}

/* ---- streams ---- */

static struct sc_error *above_stream(struct sc_parser *p, uint32_t from, struct sc_ast_rel **ret) {
    const struct sc_ast_rel *input = *ret;
    SC_TRY(sc_p_rel(p, SC_R_STREAMING, from, ret));
    (*ret)->streaming.input = input;
    return sc_p_height(p, &(*ret)->depth, input->depth);
}

/* As in Spark, STREAM is the name of a table only if no other name follows. */
static bool begins_stream(struct sc_parser *p) {
    if (!sc_p_is_kw(p, SC_KW_STREAM)) return false;
    p->at++;
    const bool has_name = sc_p_is(p, SC_TK_LPAREN) || (sc_p_is_alias(p, true) && !sc_p_is_kw(p, SC_KW_AS));
    p->at--;
    return has_name;
}

static struct sc_error *stream(struct sc_parser *p, uint32_t from, struct sc_ast_rel **ret) {
    sc_p_next(p);
    const bool is_enclosed = sc_p_take(p, SC_TK_LPAREN);
    SC_TRY(table(p, from, ret));
    if (is_enclosed) SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
    (*ret)->table.is_stream = true;
    SC_TRY(above_stream(p, from, ret));
    (*ret)->streaming.is_source = true;
    return NULL;
}

/* Otherwise WATERMARK is an alias. */
static bool begins_watermark(const struct sc_parser *p) {
    if (!sc_p_is_kw(p, SC_KW_WATERMARK)) return false;
    for (uint32_t i = 2; sc_p_ahead(p, i)->kind != SC_TK_END && !sc_p_ahead_kw(p, i, SC_KW_WATERMARK); i++)
        if (sc_p_ahead_kw(p, i, SC_KW_DELAY) && sc_p_ahead_kw(p, i + 1, SC_KW_OF)) return true;
    return false;
}

/* WATERMARK time [[AS] name] DELAY OF interval */
static struct sc_error *watermark(struct sc_parser *p, uint32_t from, struct sc_ast_rel **ret) {
    sc_expr_ref *columns = SC_NEW(p->a, sc_expr_ref);
    struct sc_ast_expr *time, *delay;
    SC_TRY_ALLOC(columns);
    sc_p_next(p);
    SC_TRY(sc_p_expr(p, &time));
    SC_TRY(above_stream(p, from, ret));
    if (sc_p_take_kw(p, SC_KW_AS) || !sc_p_ahead_kw(p, 1, SC_KW_OF)) SC_TRY(sc_p_ident(p, &(*ret)->streaming.name));
    SC_TRY(sc_p_expect_kw(p, SC_KW_DELAY));
    SC_TRY(sc_p_expect_kw(p, SC_KW_OF));
    SC_TRY(sc_p_is_kw(p, SC_KW_INTERVAL) ? sc_p_interval(p, &delay) : sc_p_unexpected(p));
    struct sc_interval v = {.micros = delay->value.i};
    if (delay->type->id == SC_T_INTERVAL) v = delay->value.interval;
    if (delay->type->id == SC_T_INTERVAL_YM) v = (struct sc_interval){(int32_t)delay->value.i};
    SC_TRY(sc_error_at(sc_watermark_delay(v, &(*ret)->streaming.delay_ms), delay->at));
    *columns = time;
    (*ret)->streaming.columns = columns;
    (*ret)->streaming.n_columns = 1;
    (*ret)->streaming.is_watermark = true;
    return sc_p_height(p, &(*ret)->depth, time->depth);
}

struct sc_error *sc_p_primary_relation(struct sc_parser *p, struct sc_ast_rel **ret) {
    uint32_t from = p->at;
    bool lateral = sc_p_take_kw(p, SC_KW_LATERAL);
    SC_TRY(sc_p_enter(p));
    if (sc_p_is_kw(p, SC_KW_VALUES) && sc_p_begins_operand(p, sc_p_ahead(p, 1))) {
        sc_p_next(p);
        SC_TRY(sc_p_values(p, ret));
    } else {
        SC_TRY(sc_p_is(p, SC_TK_LPAREN) ? parentheses(p, from, ret) : begins_stream(p) ? stream(p, from, ret) : table(p, from, ret));
        SC_TRY(sc_p_sample(p, *ret));
        if (begins_watermark(p)) SC_TRY(watermark(p, from, ret));
        if (!(*ret)->alias.name.n) SC_TRY(sc_p_table_alias(p, &(*ret)->alias));
    }
    if (lateral && (*ret)->kind != SC_R_QUERY && (*ret)->kind != SC_R_FUNCTION) return sc_error_at(SC_ERR(LATERAL_TABLE), sc_p_place(p, from));
    (*ret)->lateral |= lateral;
    (*ret)->at = sc_p_place(p, from);
    sc_p_leave(p);
    return NULL;
}

/* ---- joins ---- */

/* The words before JOIN; returns how many there are with JOIN itself, 0 when no join follows. */
static uint32_t join_words(const struct sc_parser *p, struct sc_ast_rel *j) {
    uint32_t i = 0;
    j->join.natural = sc_p_ahead_kw(p, i, SC_KW_NATURAL);
    i += j->join.natural;
    enum sc_kw k = (enum sc_kw)sc_p_ahead(p, i)->kw;
    bool side = k == SC_KW_LEFT || k == SC_KW_RIGHT || k == SC_KW_FULL;
    j->join.type = k == SC_KW_LEFT ? SC_JOIN_LEFT : k == SC_KW_RIGHT ? SC_JOIN_RIGHT : k == SC_KW_FULL ? SC_JOIN_FULL : SC_JOIN_INNER;
    j->join.cross = k == SC_KW_CROSS;
    if (side || k == SC_KW_INNER || k == SC_KW_CROSS) i++;
    if (side && sc_p_ahead_kw(p, i, SC_KW_OUTER)) i++;
    if (k == SC_KW_LEFT) k = (enum sc_kw)sc_p_ahead(p, i)->kw;
    if (k == SC_KW_SEMI || k == SC_KW_ANTI) {
        j->join.type = k == SC_KW_SEMI ? SC_JOIN_SEMI : SC_JOIN_ANTI;
        i++;
    }
    if (!j->join.natural && !j->join.cross && (j->join.type == SC_JOIN_INNER || j->join.type == SC_JOIN_LEFT)) i += sc_p_begins_asof(p, i);
    return sc_p_ahead_kw(p, i, SC_KW_JOIN) ? i + 1 : 0;
}

struct sc_error *sc_p_join(struct sc_parser *p, struct sc_ast_rel *left, struct sc_ast_rel **ret) {
    struct sc_ast_rel words = {0}, *j, *right;
    struct sc_ast_expr *on;
    uint32_t n = join_words(p, &words);
    *ret = NULL;
    if (!n) return NULL;
    if (words.join.natural && words.join.cross)
        return sc_error_at(SC_ERR(NATURAL_CROSS, {"joinType1", "NATURAL"}, {"joinType2", "CROSS"}), sc_p_place(p, p->at));
    bool asof = n > 1 && sc_p_begins_asof(p, n - 2);
    p->at += n;
    SC_TRY(sc_p_primary_relation(p, &right));
    bool nearest = !asof && sc_p_begins_nearest(p);
    if (nearest) SC_TRY(sc_p_nearest(p, &words, &right));
    SC_TRY(sc_p_rel(p, SC_R_JOIN, p->at, &j));
    j->join = words.join;
    j->join.left = left;
    j->join.right = right;
    SC_TRY(sc_p_height(p, &j->depth, left->depth));
    SC_TRY(sc_p_height(p, &j->depth, right->depth));
    if (asof) SC_TRY(sc_p_match(p, j));
    if (!nearest && !j->join.natural && sc_p_take_kw(p, SC_KW_ON)) {
        SC_TRY(sc_p_expr(p, &on));
        j->join.on = on;
        SC_TRY(sc_p_height(p, &j->depth, on->depth));
    } else if (!nearest && !j->join.natural && sc_p_take_kw(p, SC_KW_USING)) {
        SC_TRY(sc_p_ident_list(p, &j->join.using, &j->join.n_using));
    }
    j->at = left->at;
    j->at.stop = p->v[p->at - 1].stop;
    *ret = j;
    return NULL;
}

/* ---- PIVOT, UNPIVOT, LATERAL VIEW ---- */

struct sc_error *sc_p_column_reference(struct sc_parser *p, struct sc_ast_expr **ret) {
    uint32_t from = p->at;
    struct sc_ast_name n;
    SC_TRY(sc_p_dotted(p, &n));
    SC_TRY(sc_p_node(p, SC_A_COLUMN, from, NULL, 0, ret));
    (*ret)->name = n;
    return NULL;
}

/* a, or (a, b) as a ROW */
static struct sc_error *columns(struct sc_parser *p, struct sc_ast_expr **ret) {
    uint32_t from = p->at;
    sc_expr_list v = {0};
    if (!sc_p_take(p, SC_TK_LPAREN)) return sc_p_column_reference(p, ret);
    do {
        SC_TRY(sc_p_column_reference(p, ret));
        SC_TRY_ALLOC(sc_vec_push(p->a, &v, *ret));
    } while (sc_p_take(p, SC_TK_COMMA));
    SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
    return v.n > 1 ? sc_p_node(p, SC_A_ROW, from, v.v, v.n, ret) : NULL;
}

/* Behind PIVOT (…) and UNPIVOT (…): a name without columns, and not the other one of the two. */
static struct sc_error *pivot_alias(struct sc_parser *p, struct sc_ast_rel *r) {
    bool other = sc_p_is_kw(p, r->kind == SC_R_PIVOT ? SC_KW_UNPIVOT : SC_KW_PIVOT) && sc_p_ahead(p, 1)->kind == SC_TK_LPAREN;
    if (other) return sc_error_at(SC_ERR(UNPIVOT_WITH_PIVOT, {NULL, NULL}), sc_p_place(p, p->at));
    SC_TRY(sc_p_table_alias(p, &r->alias));
    return r->alias.n_columns ? sc_p_unexpected(p) : NULL;
}

static struct sc_error *pivot(struct sc_parser *p, struct sc_ast_rel *input, struct sc_ast_rel **ret) {
    struct sc_ast_rel *r;
    struct sc_ast_expr *by;
    sc_expr_list aggs = {0}, values = {0}, keys = {0};
    SC_TRY(sc_p_rel(p, SC_R_PIVOT, p->at, &r));
    p->at += 2;
    SC_TRY(sc_p_named_exprs(p, &aggs));
    SC_TRY(sc_p_expect_kw(p, SC_KW_FOR));
    SC_TRY(columns(p, &by));
    SC_TRY_ALLOC(sc_vec_push(p->a, &keys, by));
    SC_TRY(sc_p_expect_kw(p, SC_KW_IN));
    SC_TRY(sc_p_expect(p, SC_TK_LPAREN));
    SC_TRY(sc_p_named_exprs(p, &values));
    SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
    SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
    r->pivot.input = input;
    r->pivot.aggs = aggs.v;
    r->pivot.n_aggs = (uint32_t)aggs.n;
    r->pivot.columns = by->kind == SC_A_ROW ? by->args : keys.v;
    r->pivot.n_columns = by->kind == SC_A_ROW ? by->n_args : 1;
    r->pivot.values = values.v;
    r->pivot.n_values = (uint32_t)values.n;
    for (size_t i = 0; i < aggs.n; i++) SC_TRY(sc_p_height(p, &r->depth, aggs.v[i]->depth));
    for (size_t i = 0; i < values.n; i++) SC_TRY(sc_p_height(p, &r->depth, values.v[i]->depth));
    SC_TRY(pivot_alias(p, r));
    *ret = r;
    return sc_p_height(p, &r->depth, input->depth);
}

static struct sc_error *unpivot_groups(struct sc_parser *p, sc_expr_list *ret) {
    do {
        uint32_t from = p->at;
        struct sc_ast_expr *e;
        SC_TRY(columns(p, &e));
        if (sc_p_is_kw(p, SC_KW_AS) || sc_p_is_alias(p, false)) {
            struct sc_ast_name alias = {0};
            sc_p_take_kw(p, SC_KW_AS);
            SC_TRY(sc_p_push_part(p, &alias));
            SC_TRY(sc_p_node(p, SC_A_ALIAS, from, &(sc_expr_ref){e}, 1, &e));
            e->name = alias;
        }
        SC_TRY_ALLOC(sc_vec_push(p->a, ret, e));
    } while (sc_p_take(p, SC_TK_COMMA));
    return NULL;
}

static struct sc_error *unpivot(struct sc_parser *p, struct sc_ast_rel *input, struct sc_ast_rel **ret) {
    struct sc_ast_rel *r;
    sc_expr_list groups = {0};
    SC_TRY(sc_p_rel(p, SC_R_UNPIVOT, p->at, &r));
    sc_p_next(p);
    r->unpivot.input = input;
    r->unpivot.include_nulls = sc_p_take_kw2(p, SC_KW_INCLUDE, SC_KW_NULLS);
    if (!r->unpivot.include_nulls) sc_p_take_kw2(p, SC_KW_EXCLUDE, SC_KW_NULLS);
    SC_TRY(sc_p_expect(p, SC_TK_LPAREN));
    if (sc_p_is(p, SC_TK_LPAREN)) {
        SC_TRY(sc_p_ident_list(p, &r->unpivot.values, &r->unpivot.n_values));
    } else {
        struct sc_str *one = SC_NEW(p->a, struct sc_str);
        SC_TRY_ALLOC(one);
        SC_TRY(sc_p_ident(p, one));
        r->unpivot.values = one;
        r->unpivot.n_values = 1;
    }
    SC_TRY(sc_p_expect_kw(p, SC_KW_FOR));
    SC_TRY(sc_p_ident(p, &r->unpivot.name));
    SC_TRY(sc_p_expect_kw(p, SC_KW_IN));
    SC_TRY(sc_p_expect(p, SC_TK_LPAREN));
    SC_TRY(unpivot_groups(p, &groups));
    SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
    SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
    r->unpivot.groups = groups.v;
    r->unpivot.n_groups = (uint32_t)groups.n;
    for (size_t i = 0; i < groups.n; i++) SC_TRY(sc_p_height(p, &r->depth, groups.v[i]->depth));
    SC_TRY(pivot_alias(p, r));
    *ret = r;
    return sc_p_height(p, &r->depth, input->depth);
}

static struct sc_error *lateral_view(struct sc_parser *p, struct sc_ast_rel *input, struct sc_ast_rel **ret) {
    uint32_t from = p->at;
    struct sc_ast_rel *r;
    struct sc_ast_name name;
    struct sc_ast_expr *call;
    SC_TRY(sc_p_rel(p, SC_R_LATERAL_VIEW, from, &r));
    p->at += 2;
    r->lateral_view.input = input;
    r->lateral_view.outer = sc_p_is_kw(p, SC_KW_OUTER) && sc_p_ahead(p, 1)->kind != SC_TK_LPAREN;
    if (r->lateral_view.outer) sc_p_next(p);
    uint32_t at = p->at;
    SC_TRY(sc_p_dotted(p, &name));
    SC_TRY(sc_p_table_call(p, at, name, &call));
    r->lateral_view.generator = call;
    SC_TRY(sc_p_ident(p, &r->alias.name));
    if (sc_p_take_kw(p, SC_KW_AS) || sc_p_is_alias(p, true)) SC_TRY(sc_p_idents(p, &r->alias.columns, &r->alias.n_columns));
    r->at = sc_p_place(p, from);
    *ret = r;
    SC_TRY(sc_p_height(p, &r->depth, call->depth));
    return sc_p_height(p, &r->depth, input->depth);
}

/* What follows a relation; *ret stays NULL when nothing does. */
struct sc_error *sc_p_extension(struct sc_parser *p, struct sc_ast_rel *left, struct sc_ast_rel **ret) {
    const struct sc_tok *next = sc_p_ahead(p, 1);
    *ret = NULL;
    if (sc_p_is_kw(p, SC_KW_PIVOT) && next->kind == SC_TK_LPAREN) return pivot(p, left, ret);
    if (sc_p_is_kw(p, SC_KW_UNPIVOT) && (next->kind == SC_TK_LPAREN || next->kw == SC_KW_INCLUDE || next->kw == SC_KW_EXCLUDE))
        return unpivot(p, left, ret);
    return sc_p_join(p, left, ret);
}

static struct sc_error *extensions(struct sc_parser *p, struct sc_ast_rel **ret) {
    struct sc_ast_rel *next;
    for (;;) {
        SC_TRY(sc_p_extension(p, *ret, &next));
        if (!next) return NULL;
        *ret = next;
    }
}

static struct sc_error *relation(struct sc_parser *p, struct sc_ast_rel **ret) {
    SC_TRY(sc_p_primary_relation(p, ret));
    return extensions(p, ret);
}

/* In FROM a, b JOIN c ON … the join is of all before it, so that its condition sees a, unless settings ask for the standard's way. */
struct sc_error *sc_p_from(struct sc_parser *p, struct sc_ast_rel **ret) {
    uint32_t from = p->at;
    struct sc_ast_rel *right, *j;
    SC_TRY(relation(p, ret));
    while (sc_p_take(p, SC_TK_COMMA)) {
        SC_TRY(p->joins_first ? relation(p, &right) : sc_p_primary_relation(p, &right));
        SC_TRY(sc_p_rel(p, SC_R_JOIN, from, &j));
        j->join.comma = true;
        j->join.left = *ret;
        j->join.right = right;
        SC_TRY(sc_p_height(p, &j->depth, (*ret)->depth));
        SC_TRY(sc_p_height(p, &j->depth, right->depth));
        *ret = j;
        if (!p->joins_first) SC_TRY(extensions(p, ret));
    }
    while (sc_p_is_kw(p, SC_KW_LATERAL) && sc_p_ahead_kw(p, 1, SC_KW_VIEW)) SC_TRY(lateral_view(p, *ret, ret)); /* of all before it */
    SC_TRY(sc_p_extension(p, *ret, &j));
    if (j) *ret = j;
    return NULL;
}

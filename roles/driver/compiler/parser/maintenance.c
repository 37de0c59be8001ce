/* Delta's statements for the upkeep of a table. None of their words is reserved. */
#include "clauses.h"
#include "parser.h"
#include "roles/common/plan/table_formats.h"
#include "roles/common/value/text.h"

#include <math.h>

static struct sc_error *expect_word(struct sc_parser *p, const char *word) {
    return sc_p_take_word(p, word) ? NULL : sc_p_unexpected(p);
}

struct sc_error *sc_p_name_or_path(struct sc_parser *p, struct sc_ast_name *ret) {
    const uint32_t from = p->at;
    if (!sc_p_is_string(p, sc_p_tok(p)))
        return sc_p_name(p, ret);
    struct sc_str *parts = SC_NEW_N(p->a, struct sc_str, 2);
    SC_TRY_ALLOC(parts);
    SC_TRY(sc_p_string(p, &parts[1]));
    *ret = (struct sc_ast_name){.n = 2, .parts = parts, .at = sc_p_place(p, from)};
    return sc_table_path_name(p->a, parts[1], parts);
}

static struct sc_error *where(struct sc_parser *p, struct sc_ast_maintenance *m) {
    struct sc_ast_expr *condition = NULL;
    if (sc_p_take_kw(p, SC_KW_WHERE))
        SC_TRY(sc_p_expr(p, &condition));
    m->where = condition;
    return NULL;
}

/* t [FULL] [WHERE condition] [ZORDER BY {a, b | (a, b)}] */
static struct sc_error *optimize(struct sc_parser *p, struct sc_ast_maintenance *m) {
    SC_VEC(struct sc_ast_name) columns = {0};
    SC_TRY(sc_p_name_or_path(p, &m->name));
    m->is_full = sc_p_take_kw(p, SC_KW_FULL);
    SC_TRY(where(p, m));
    if (!sc_p_take_word(p, "ZORDER"))
        return NULL;
    SC_TRY(sc_p_expect_kw(p, SC_KW_BY));
    const bool is_enclosed = sc_p_take(p, SC_TK_LPAREN);
    do {
        struct sc_ast_name column;
        SC_TRY(sc_p_dotted(p, &column));
        SC_TRY_ALLOC(sc_vec_push(p->a, &columns, column));
    } while (sc_p_take(p, SC_TK_COMMA));
    m->zorder = columns.v;
    m->n_zorder = (uint32_t)columns.n;
    return is_enclosed ? sc_p_expect(p, SC_TK_RPAREN) : NULL;
}

/* TABLE t [WHERE condition] APPLY (PURGE) */
static struct sc_error *reorg(struct sc_parser *p, struct sc_ast_maintenance *m) {
    SC_TRY(sc_p_expect_kw(p, SC_KW_TABLE));
    SC_TRY(sc_p_name_or_path(p, &m->name));
    SC_TRY(where(p, m));
    SC_TRY(expect_word(p, "APPLY"));
    SC_TRY(sc_p_expect(p, SC_TK_LPAREN));
    if (sc_p_words(p, "UPGRADE UNIFORM"))
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "REORG TABLE with UPGRADE UNIFORM"});
    SC_TRY(expect_word(p, "PURGE"));
    return sc_p_expect(p, SC_TK_RPAREN);
}

/* [TABLE] t [TO] {VERSION | TIMESTAMP} AS OF value */
static struct sc_error *restore(struct sc_parser *p, struct sc_ast_maintenance *m) {
    struct sc_ast_rel point = {SC_R_TABLE, .table.version = NULL};
    sc_p_take_kw(p, SC_KW_TABLE);
    SC_TRY(sc_p_name_or_path(p, &m->name));
    sc_p_take_word(p, "TO");
    SC_TRY(sc_p_time_travel(p, &point));
    m->version = point.table.version;
    m->timestamp = point.table.timestamp;
    return m->version || m->timestamp ? NULL : sc_p_unexpected(p);
}

static struct sc_error *hours(struct sc_parser *p, double *ret) {
    const bool is_negative = sc_p_take(p, SC_TK_MINUS);
    if (!sc_parse_f64(sc_p_text(p, sc_p_tok(p)), ret) || !isfinite(*ret))
        return sc_p_unexpected(p);
    sc_p_next(p);
    *ret = is_negative ? -*ret : *ret;
    return expect_word(p, "HOURS");
}

/* t, and then in any order [LITE | FULL] [RETAIN n HOURS] [DRY RUN] */
static struct sc_error *vacuum(struct sc_parser *p, struct sc_ast_maintenance *m) {
    SC_TRY(sc_p_name_or_path(p, &m->name));
    for (uint32_t before = 0; before != p->at;) {
        before = p->at;
        if (!m->is_lite && !m->is_full && !(m->is_lite = sc_p_take_word(p, "LITE")))
            m->is_full = sc_p_take_kw(p, SC_KW_FULL);
        if (!m->has_retention && (m->has_retention = sc_p_take_word(p, "RETAIN")))
            SC_TRY(hours(p, &m->retention_hours));
        if (!m->is_dry_run && (m->is_dry_run = sc_p_take_word(p, "DRY")))
            SC_TRY(expect_word(p, "RUN"));
    }
    const char *twice = sc_p_is_word(p, 0, "LITE") || sc_p_is_kw(p, SC_KW_FULL) ? "LITE/FULL"
                        : sc_p_is_word(p, 0, "RETAIN")                          ? "RETAIN"
                        : sc_p_is_word(p, 0, "DRY")                             ? "DRY RUN"
                                                                                : NULL;
    if (twice)
        return sc_error_at(SC_ERR(CLAUSE_TWICE, {"clauseName", twice}), sc_p_place(p, 0));
    return sc_p_words(p, "USING INVENTORY") ? SC_ERR(UNSUPPORTED_FEATURE, {"feature", "VACUUM with USING INVENTORY"})
                                            : NULL;
}

/* mode FOR TABLE t */
static struct sc_error *generate(struct sc_parser *p, struct sc_ast_maintenance *m) {
    SC_TRY(sc_p_ident(p, &m->mode));
    SC_TRY(sc_p_expect_kw(p, SC_KW_FOR));
    SC_TRY(sc_p_expect_kw(p, SC_KW_TABLE));
    return sc_p_name_or_path(p, &m->name);
}

static const struct {
    const char *word;
    struct sc_error *(*parse)(struct sc_parser *p, struct sc_ast_maintenance *m);
} statements[] = {
    [SC_MAINTAIN_OPTIMIZE] = {"OPTIMIZE", optimize}, [SC_MAINTAIN_PURGE] = {"REORG", reorg},
    [SC_MAINTAIN_RESTORE] = {"RESTORE", restore},    [SC_MAINTAIN_VACUUM] = {"VACUUM", vacuum},
    [SC_MAINTAIN_GENERATE] = {"GENERATE", generate},
};

const char *sc_maintenance_word(const struct sc_ast_maintenance *m) {
    return statements[m->action].word;
}

bool sc_p_begins_maintenance(const struct sc_parser *p) {
    for (size_t i = 0; i < SC_COUNTOF(statements); i++)
        if (sc_p_is_word(p, 0, statements[i].word))
            return true;
    return false;
}

struct sc_error *sc_p_maintenance(struct sc_parser *p, struct sc_ast_statement *s) {
    s->kind = SC_S_MAINTAIN;
    for (unsigned i = 0; i < SC_COUNTOF(statements); i++) {
        s->maintenance = (struct sc_ast_maintenance){.action = i};
        if (sc_p_take_word(p, statements[i].word))
            return statements[i].parse(p, &s->maintenance);
    }
    return sc_p_unexpected(p);
}

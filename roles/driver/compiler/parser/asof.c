/* [INNER | LEFT [OUTER]] ASOF JOIN b MATCH_CONDITION (a.t >= b.t), of Spark 4.3. In 4.2 both words are names like any other, and
 * they stay so in every text that has not both. */
#include "parser.h"
#include "roles/common/conf/conf.h"

static bool is_word(const struct sc_parser *p, uint32_t i, const char *word) {
    return sc_p_ahead(p, i)->kind == SC_TK_WORD && sc_str_ieqc(sc_p_text(p, sc_p_ahead(p, i)), word);
}
static bool is_asof(const struct sc_parser *p, uint32_t i) { return sc_p_ahead_kw(p, i + 1, SC_KW_JOIN) && is_word(p, i, "asof"); }
static bool is_match(const struct sc_parser *p, uint32_t i) { return sc_p_ahead(p, i + 1)->kind == SC_TK_LPAREN && is_word(p, i, "match_condition"); }

bool sc_p_has_asof(const struct sc_parser *p) {
    uint32_t i = 0;
    while (i < p->n && !is_asof(p, i)) i++;
    while (i < p->n && !is_match(p, i)) i++;
    return i < p->n;
}

bool sc_p_begins_asof(const struct sc_parser *p, uint32_t i) { return p->has_asof && is_asof(p, i); }
bool sc_p_begins_match(const struct sc_parser *p) { return p->has_asof && is_match(p, 0); }

struct sc_error *sc_p_match(struct sc_parser *p, struct sc_ast_rel *j) {
    struct sc_ast_expr *match;
    uint32_t from = p->at;
    if (!sc_p_begins_match(p)) return sc_p_unexpected(p);
    p->at += 2;
    if (!p->conf || !sc_conf_bool(p->conf, SC_K_ASOF_JOIN))
        return sc_error_at(SC_ERR(ASOF_DISABLED, {"config", "spark.sql.join.asofJoin.enabled"}), sc_p_place(p, from));
    if (j->join.right->lateral) return sc_error_at(SC_ERR(NATURAL_CROSS, {"joinType1", "LATERAL"}, {"joinType2", "ASOF"}), j->join.right->at);
    SC_TRY(sc_p_expr(p, &match));
    j->join.match = match;
    SC_TRY(sc_p_height(p, &j->depth, match->depth));
    return sc_p_expect(p, SC_TK_RPAREN);
}

/* Searches for a value of the build side in a text of the probe side. See joins.h. */
#include "joins.h"

/* The call of instr or locate in a test for a position above 0; else e. */
static const struct sc_expr *without_comparison(const struct sc_expr *e) {
    if (!sc_expr_is_call(e, SC_F_GT) && !sc_expr_is_call(e, SC_F_GE) && !sc_expr_is_call(e, SC_F_NE) &&
        !sc_expr_is_call(e, SC_F_EQ))
        return e;
    const struct sc_expr *call = e->args[0], *bound = e->args[1];
    if (!(sc_expr_is_call(call, SC_F_INSTR) || sc_expr_is_call(call, SC_F_LOCATE)) || bound->kind != SC_X_LITERAL ||
        bound->value->null || !sc_node_cannot_fail(call))
        return e;
    const int64_t n = bound->value->i;
    return (e->fn == SC_F_GT ? n >= 0 : e->fn == SC_F_NE ? n == 0 : n > 0) ? call : e;
}

static bool is_operand(const struct sc_plan *j, const struct sc_expr *e, bool of_build_side) {
    return sc_type_is_string(e->type) && !e->type->collation && sc_join_reads_only(j, e, of_build_side) &&
           (of_build_side ? sc_expr_is_deterministic(e) : sc_expr_is_safe(e));
}

static bool find(const struct sc_plan *j, const struct sc_expr *condition, struct sc_substring *ret) {
    for (uint32_t i = 0; sc_expr_is_call(condition, SC_F_AND) && i < condition->n_args; i++)
        if (find(j, condition->args[i], ret))
            return true;
    const struct sc_expr *e = without_comparison(condition);
    const bool is_position = e != condition, is_word_first = sc_expr_is_call(e, SC_F_LOCATE);
    *ret = (struct sc_substring){.is_pattern = (sc_expr_is_call(e, SC_F_LIKE) || sc_expr_is_call(e, SC_F_ILIKE)) &&
                                               e->n_args == 2,
                                 .ignores_case = sc_expr_is_call(e, SC_F_ILIKE),
                                 .at_start = sc_expr_is_call(e, SC_F_STARTS_WITH),
                                 .at_end = sc_expr_is_call(e, SC_F_ENDS_WITH)};
    if (!(is_position || ret->is_pattern || ret->at_start || ret->at_end || sc_expr_is_call(e, SC_F_CONTAINS)))
        return false;
    ret->text = e->args[is_word_first];
    ret->word = e->args[!is_word_first];
    return is_operand(j, ret->text, false) && is_operand(j, ret->word, true);
}

struct sc_substring sc_substring_find(const struct sc_plan *j) {
    struct sc_substring found;
    return find(j, j->join.condition, &found) ? found : (struct sc_substring){0};
}

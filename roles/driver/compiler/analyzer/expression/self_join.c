/* In a join of two DataFrames of the same descent, df.k == df.k compares the two sides, as Spark reads it. */
#include "expression.h"

struct sides {
    struct sc_frame *f;
    struct sc_source of[2]; /* parts of f->from */
};

static bool share_a_column(const struct sides *s) {
    for (uint32_t i = 0; i < s->of[0].n; i++)
        for (uint32_t k = 0; s->of[0].cols[i].identity && k < s->of[1].n; k++)
            if (s->of[0].cols[i].identity == s->of[1].cols[k].identity)
                return true;
    return false;
}

static bool is_right(const struct sides *s, const struct sc_column *c) {
    return c >= s->of[1].cols;
}

static bool compares_dataframe_columns(const struct sc_ast_expr *x) {
    bool compares = x->kind == SC_A_CALL && x->n_args == 2 && x->name.n == 1 &&
                    (sc_str_eqc(x->name.parts[0], "=") || sc_str_eqc(x->name.parts[0], "<=>"));
    for (uint32_t i = 0; compares && i < 2; i++)
        compares = x->args[i]->kind == SC_A_COLUMN && x->args[i]->plan_id && x->args[i]->name.n == 1;
    return compares;
}

/* The columns that the operands mean, one of each side. Both are NULL if the equality is to stay as it is. */
static struct sc_error *find_operands(const struct sides *s, const struct sc_ast_expr *x,
                                      const struct sc_column *ret[2]) {
    uint64_t identities[2];
    uint32_t skip;
    for (int i = 0; i < 2; i++)
        SC_TRY(sc_an_locate_column(s->f, x->args[i], &identities[i], &ret[i]));
    const bool are_two = ret[0] && ret[1] && ret[0] != ret[1];
    if (!identities[0] || identities[0] != identities[1] || (are_two && is_right(s, ret[0]) == is_right(s, ret[1])) ||
        !share_a_column(s)) {
        ret[0] = ret[1] = NULL;
        return NULL;
    }
    if (are_two)
        return NULL;
    if (!ret[0] && !ret[1])
        SC_TRY(sc_an_find_column(s->f->an, &s->of[0], x->args[0], &ret[0], &skip));
    const int open = ret[0] != NULL;
    return ret[!open] ? sc_an_find_column(s->f->an, &s->of[!is_right(s, ret[!open])], x->args[open], &ret[open], &skip)
                      : NULL;
}

static struct sc_error *split_equality(const struct sides *s, const struct sc_ast_expr *x,
                                       const struct sc_ast_expr **args) {
    const struct sc_column *columns[2];
    SC_TRY(find_operands(s, x, columns));
    for (int i = 0; i < 2 && columns[0] && columns[1] && !columns[0]->hidden && !columns[1]->hidden; i++) {
        struct sc_ast_expr *by_position = SC_NEW(s->f->an->a, struct sc_ast_expr);
        SC_TRY_ALLOC(args[i] = by_position);
        *by_position = *x->args[i];
        by_position->plan_id = 0;
        by_position->ordinal = (uint32_t)(columns[i] - s->f->from->cols) + 1;
    }
    return NULL;
}

static struct sc_error *split(const struct sides *s, const struct sc_ast_expr **x) {
    const struct sc_ast_expr *from = *x;
    if (!from || !from->n_args || (from->kind == SC_A_CASE && sc_an_case_operand(from))) /* that is SQL text */
        return NULL;
    const struct sc_ast_expr **args = SC_NEW_N(s->f->an->a, const struct sc_ast_expr *, from->n_args);
    SC_TRY_ALLOC(args);
    for (uint32_t i = 0; i < from->n_args; i++) {
        args[i] = from->args[i];
        SC_TRY(split(s, &args[i]));
    }
    if (compares_dataframe_columns(from))
        SC_TRY(split_equality(s, from, args));
    if (!memcmp(args, from->args, from->n_args * sizeof *args))
        return NULL;
    struct sc_ast_expr *to = SC_NEW(s->f->an->a, struct sc_ast_expr);
    SC_TRY_ALLOC(*x = to);
    *to = *from;
    to->args = args;
    return NULL;
}

struct sc_error *sc_an_split_self_equalities(struct sc_frame *f, uint32_t n_left,
                                             const struct sc_ast_expr **condition) {
    const struct sides s = {
        f, {{.n = n_left, .cols = f->from->cols}, {.n = f->from->n - n_left, .cols = f->from->cols + n_left}}};
    return split(&s, condition);
}

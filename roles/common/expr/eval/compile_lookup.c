/* Look-ups (lookup.h) in place of many branches of a CASE or an OR, and of lists of tuples. */
#include "compile.h"
#include "lookup.h"
#include "roles/common/expr/expr_index.h"

/* A step's expression, which only tells the type of its result. */
static const struct sc_expr *result_of(struct compile *c, const struct sc_type *t, unsigned phys) {
    struct sc_expr *e = sc_expr_column(c->a, 0, t, true, (struct sc_str){0});
    if (e)
        e->phys = (uint8_t)phys;
    return e;
}

static struct sc_error *kernel_step(struct compile *c, struct step s, const uint32_t *args, uint32_t n, uint32_t *ret) {
    SC_TRY_ALLOC(s.e);
    SC_TRY(sc_c_reg(c, s.e->type, s.e->phys, ret));
    s.kind = STEP_KERNEL;
    s.out = *ret;
    return sc_c_step(c, s, args, n);
}

/* Leaves *ret as it is if the table would be too large. */
static struct sc_error *build(struct compile *c, const struct sc_lookup *l, struct sc_lookup_call **ret) {
    struct sc_lookup_table table;
    SC_TRY(sc_lookup_build(c->a, l, &table));
    if (!table.search)
        return NULL;
    SC_TRY_ALLOC(*ret = SC_NEW(c->a, struct sc_lookup_call));
    (*ret)->search = table.search;
    return NULL;
}

/* *ret is NULL if the conditions do not begin with such a run; l->n_conditions then need no second look. */
static struct sc_error *prepare(struct compile *c, const struct sc_expr *const *conditions, uint32_t n, uint32_t step,
                                bool null_is_false, struct sc_lookup *l, struct sc_lookup_call **ret) {
    *ret = NULL;
    SC_TRY(sc_lookup_read(&c->scratch, conditions, c->tests_in_turn ? 0 : n, step, null_is_false, l));
    return l->n_conditions ? build(c, l, ret) : NULL;
}

static struct sc_error *look_up(struct compile *c, const struct sc_lookup *l, const struct sc_lookup_call *call,
                                uint32_t sel, uint32_t *ret) {
    uint32_t args[SC_LOOKUP_KEYS];
    for (uint32_t k = 0; k < l->n_keys; k++) {
        const struct sc_expr *key = l->keys[k];
        if (l->lowers)
            SC_TRY_ALLOC(key = sc_expr_call(c->a, SC_F_LOWER, sc_type_of(SC_T_STRING), &l->keys[k], 1));
        SC_TRY(sc_c_expr(c, key, sel, &args[k]));
    }
    const struct sc_type *t = sc_type_of(call->outcomes ? SC_T_INT : SC_T_BOOLEAN);
    const struct step s = {
        .sel = sel, .e = result_of(c, t, sc_phys_of(t)), .kernel.run = sc_lookup_kernel, .state = call};
    return kernel_step(c, s, args, l->n_keys, ret);
}

/* ---- CASE ---- */

/* The values of a run's branches, each once. */
struct outcomes {
    SC_VEC(const struct sc_expr *) values;
    bool are_literals;
};

static struct sc_error *number_outcomes(struct compile *c, const struct sc_expr *const *branches, uint32_t n,
                                        struct outcomes *o, const uint32_t **ret) {
    struct sc_hash_index index = {0};
    uint32_t *numbers = SC_NEW_N(c->a, uint32_t, n);
    SC_TRY_ALLOC(*ret = numbers);
    o->are_literals = true;
    for (size_t i = 0; i < n; i++) {
        const struct sc_expr *value = branches[2 * i + 1];
        numbers[i] = sc_expr_is_deterministic(value)
                         ? sc_expr_find(&c->scratch, &index, o->values.v, o->values.n, value)
                         : (uint32_t)o->values.n;
        if (numbers[i] == o->values.n)
            SC_TRY_ALLOC(sc_vec_push(&c->scratch, &o->values, value));
        o->are_literals &=
            value->kind == SC_X_LITERAL && value->phys == sc_phys_of(value->type) && value->phys == branches[1]->phys;
    }
    return NULL;
}

struct literals {
    struct sc_vec values;
    uint32_t n;
};

/* The literal that its argument numbers. */
static struct sc_error *pick_literal(struct sc_call *c) {
    const struct literals *all = c->state;
    const struct sc_vec *literals = &all->values;
    struct sc_dict entries = {.n = all->n, .data = literals->data};
    const struct sc_vec by_number = {.phys = literals->phys, .form = SC_DICT, .codes = c->v[0], .dict = &entries};
    sc_vec_gather(&by_number, c->rows, c->n, c->out, false);
    if (literals->valid) {
        SC_EACH(c, i) {
            if (!sc_bit(literals->valid, SC_ARG(c, uint32_t, 0, i)))
                sc_call_null(c, i);
        }
    }
    return NULL;
}

static struct sc_error *literal_outcomes(struct compile *c, const struct outcomes *o, uint32_t number, uint32_t sel,
                                         struct sc_c_branches *b) {
    const struct sc_expr *like = o->values.v[0];
    const struct sc_value **values = SC_NEW_N(&c->scratch, const struct sc_value *, o->values.n);
    struct literals *literals = SC_NEW(c->a, struct literals);
    uint32_t reg;
    if (!values || !literals)
        return sc_error_no_memory();
    for (size_t i = 0; i < o->values.n; i++)
        values[i] = o->values.v[i]->value;
    literals->n = (uint32_t)o->values.n;
    SC_TRY(sc_literal_vec(c->a, like->type, values, literals->n, &literals->values));
    const struct step s = {
        .sel = sel, .e = result_of(c, like->type, like->phys), .kernel.run = pick_literal, .state = literals};
    SC_TRY(kernel_step(c, s, &number, 1, &reg));
    return b->take(b, reg, sel);
}

/* Each value is computed for its own rows. */
static struct sc_error *computed_outcomes(struct compile *c, const struct outcomes *o, uint32_t number, uint32_t sel,
                                          struct sc_c_branches *b) {
    struct step s = {.kind = STEP_DISPATCH, .sel = sel, .e = o->values.v[0], .yes = (uint32_t)c->parents.n};
    uint32_t reg;
    for (size_t i = 0; i < o->values.n; i++)
        SC_TRY(sc_c_new_sel(c, sel, &s.no));
    SC_TRY(sc_c_step(c, s, &number, 1));
    for (uint32_t i = 0; i < o->values.n; i++) {
        SC_TRY(sc_c_expr(c, o->values.v[i], s.yes + i, &reg));
        SC_TRY(b->take(b, reg, s.yes + i));
    }
    return NULL;
}

/* Of `CASE` up to the argument `end`. *sel: the rows that are left, unless nobody needs them. */
static struct sc_error *branches_in_turn(struct compile *c, const struct sc_expr *e, uint32_t at, uint32_t end,
                                         struct sc_c_branches *b, uint32_t *sel) {
    for (; at < end; at += 2) {
        uint32_t reg, yes;
        SC_TRY(sc_c_condition(c, e->args[at], *sel, &reg));
        SC_TRY(sc_c_split(c, e, IS_TRUE, *sel, reg, &yes, b->needs_rest || at + 3 < e->n_args ? sel : NULL));
        SC_TRY(sc_c_expr(c, e->args[at + 1], yes, &reg));
        SC_TRY(b->take(b, reg, yes));
    }
    return NULL;
}

struct sc_error *sc_c_branches(struct compile *c, const struct sc_expr *e, struct sc_c_branches *b, uint32_t *sel) {
    for (uint32_t at = 0, end; at + 1 < e->n_args; at = end) {
        struct sc_lookup l;
        struct sc_lookup_call *call;
        struct outcomes o = {0};
        uint32_t number, found;
        SC_TRY(prepare(c, e->args + at, (e->n_args - at) / 2, 2, true, &l, &call));
        end = at + 2 * SC_MAX(l.n_conditions, 1u);
        if (!call) {
            SC_TRY(branches_in_turn(c, e, at, end, b, sel));
            continue;
        }
        SC_TRY(number_outcomes(c, e->args + at, l.n_conditions, &o, &call->outcomes));
        SC_TRY(look_up(c, &l, call, *sel, &number));
        SC_TRY(sc_c_split(c, e, NOT_NULL, *sel, number, &found, b->needs_rest || end + 1 < e->n_args ? sel : NULL));
        const bool is_flat = e->phys != SC_P_LIST && e->phys != SC_P_STRUCT && e->phys != SC_P_NONE;
        SC_TRY((o.are_literals && is_flat ? literal_outcomes : computed_outcomes)(c, &o, number, found, b));
    }
    return NULL;
}

/* ---- OR ---- */

struct sc_error *sc_c_group_disjuncts(struct compile *c, const struct sc_expr *e, const struct sc_expr *const **ret) {
    const uint32_t n = e->n_args;
    *ret = e->args;
    if (c->tests_in_turn || n < SC_SIZE(LOOKUP_CONDITIONS, 0) || !sc_expr_is_safe(e))
        return NULL;
    const struct sc_expr **grouped = SC_NEW_N(&c->scratch, const struct sc_expr *, n);
    uint32_t *order;
    SC_TRY_ALLOC(grouped);
    SC_TRY(sc_lookup_group(&c->scratch, e->args, n, &order));
    for (uint32_t i = 0; i < n; i++)
        grouped[i] = e->args[order[i]];
    *ret = grouped;
    return NULL;
}

/* FIRST or BLEND of a boolean. */
static struct sc_error *put_truth(struct compile *c, enum step_kind kind, uint32_t from, uint32_t sel, uint32_t to) {
    const struct sc_expr *e = result_of(c, sc_type_of(SC_T_BOOLEAN), SC_P_BOOL);
    SC_TRY_ALLOC(e);
    return sc_c_step(c, (struct step){.kind = kind, .sel = sel, .out = to, .e = e}, &from, 1);
}

static struct sc_error *look_up_some(struct compile *c, const struct sc_lookup *l, unsigned keys, uint32_t sel,
                                     uint32_t *ret) {
    struct sc_arena scratch = {0};
    struct sc_lookup some;
    struct sc_lookup_call *call = NULL;
    struct sc_error *err = sc_lookup_project(&scratch, l, keys, &some);
    err = err ? err : build(c, &some, &call);
    sc_arena_free(&scratch);
    return err ? err : look_up(c, &some, call, sel, ret);
}

/* a = 1 AND b = 2 OR …, where a is null, is null if some branch has the row's b, and else false. So each set of keys
 * that may be the ones with a value has a table. A set comes before its subsets, and thus a row's first look-up that is
 * not null is that of all its values. */
static struct sc_error *settle_nulls(struct compile *c, const struct sc_lookup *l, unsigned nullable, uint32_t sel,
                                     uint32_t *reg) {
    const struct sc_expr *e = result_of(c, sc_type_of(SC_T_BOOLEAN), SC_P_BOOL);
    const unsigned all = (1u << l->n_keys) - 1;
    uint32_t found = *reg, unused, lacking;
    SC_TRY_ALLOC(e);
    SC_TRY(sc_c_reg(c, e->type, e->phys, reg));
    SC_TRY(put_truth(c, STEP_FIRST, found, sel, *reg));
    for (unsigned keys = all - 1; keys; keys--) {
        if ((keys | nullable) != all)
            continue;
        SC_TRY(sc_c_split(c, e, NOT_NULL, sel, found, &unused, &sel));
        SC_TRY(look_up_some(c, l, keys, sel, &found));
        SC_TRY(sc_c_split(c, e, NOT_FALSE, sel, found, &unused, &lacking));
        SC_TRY(put_truth(c, STEP_BLEND, found, lacking, *reg));
    }
    return NULL;
}

static unsigned nullable_keys(const struct sc_lookup *l) {
    unsigned keys = 0;
    for (uint32_t k = 0; k < l->n_keys; k++)
        keys |= (unsigned)l->keys[k]->nullable << k;
    return keys;
}

struct sc_error *sc_c_disjuncts(struct compile *c, const struct sc_expr *const *disjuncts, uint32_t n,
                                bool null_is_false, uint32_t sel, uint32_t *ret_n, uint32_t *ret) {
    struct sc_lookup l;
    struct sc_lookup_call *call;
    SC_TRY(prepare(c, disjuncts, n, 1, null_is_false, &l, &call));
    *ret_n = call ? l.n_conditions : 1;
    if (!call)
        return (null_is_false ? sc_c_condition : sc_c_expr)(c, disjuncts[0], sel, ret);
    SC_TRY(look_up(c, &l, call, sel, ret));
    const unsigned nullable = nullable_keys(&l);
    return nullable && l.n_keys > 1 && !null_is_false ? settle_nulls(c, &l, nullable, sel, ret) : NULL;
}

/* ---- IN ---- */

struct sc_error *sc_c_tuples(struct compile *c, const struct sc_expr *e, uint32_t sel, uint32_t *ret) {
    struct sc_lookup l;
    struct sc_lookup_call *call = NULL;
    *ret = NO_SEL;
    if (sc_expr_is_call(e->args[0], SC_F_NAMED_STRUCT))
        SC_TRY(prepare(c, &e, 1, 1, true, &l, &call));
    if (!call)
        return NULL;
    SC_TRY(look_up(c, &l, call, sel, ret));
    if (!nullable_keys(&l))
        return NULL;
    const struct sc_expr *unequal = sc_expr_bool(c->a, false); /* a struct with a null field is not unknown */
    uint32_t found = *ret, preset, known;
    SC_TRY_ALLOC(unequal);
    SC_TRY(sc_c_expr(c, unequal, sel, &preset));
    SC_TRY(sc_c_reg(c, e->type, e->phys, ret));
    SC_TRY(put_truth(c, STEP_FIRST, preset, sel, *ret));
    SC_TRY(sc_c_split(c, e, IS_TRUE, sel, found, &known, NULL));
    return put_truth(c, STEP_BLEND, found, known, *ret);
}

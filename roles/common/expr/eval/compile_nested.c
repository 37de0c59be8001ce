/* Steps for arrays, maps, structs and lambdas. */
#include "compile.h"
#include "lambda.h"

/* ---- CASE and COALESCE ---- */

struct branches {
    struct sc_c_branches base;
    struct compile *c;
    SC_VEC(uint32_t) regs;
    SC_VEC(uint32_t) sels;
};

static struct sc_error *add_branch(struct sc_c_branches *base, uint32_t reg, uint32_t sel) {
    struct branches *b = SC_CONTAINER_OF(base, struct branches, base);
    SC_TRY_ALLOC(sc_vec_push(b->c->a, &b->regs, reg));
    SC_TRY_ALLOC(sc_vec_push(b->c->a, &b->sels, sel));
    return NULL;
}

static struct sc_error *branch(struct branches *b, const struct sc_expr *value, uint32_t sel, uint32_t *reg) {
    SC_TRY(sc_c_expr(b->c, value, sel, reg));
    return add_branch(&b->base, *reg, sel);
}

struct sc_error *sc_c_choice(struct compile *c, const struct sc_expr *e, uint32_t sel, uint32_t *ret) {
    struct branches b = {{add_branch, true}, c};
    uint32_t rest = sel, reg, yes;
    bool is_case = e->kind == SC_X_CASE;
    if (is_case) SC_TRY(sc_c_branches(c, e, &b.base, &rest));
    if (is_case && e->n_args & 1) SC_TRY(branch(&b, e->args[e->n_args - 1], rest, &reg));
    for (uint32_t i = 0; !is_case && i < e->n_args; i++) {
        SC_TRY(branch(&b, e->args[i], rest, &reg));
        if (i + 1 < e->n_args) SC_TRY(sc_c_split(c, e, NOT_NULL, rest, reg, &yes, &rest));
    }
    SC_TRY(sc_c_reg(c, e->type, e->phys, ret));
    return sc_c_step(c, (struct step){.kind = STEP_MERGE, .sel = sel, .out = *ret, .e = e, .sels = b.sels.v}, b.regs.v, (uint32_t)b.regs.n);
}

/* ---- casts: of every element, every field ---- */

static struct sc_expr *cast_item(struct sc_arena *a, const struct sc_expr *cast, const struct sc_expr *item, const struct sc_type *to) {
    struct sc_expr *e = sc_expr_cast(a, item, to, (enum sc_expr_mode)cast->mode);
    if (!e) return NULL;
    e->at = cast->at;
    e->legacy = cast->legacy && (to->n_fields || sc_type_is_string(to)); /* it is about strings */
    e->zone = cast->zone;
    return e;
}

/* x -> CAST(x AS …), or (k, v) -> … for one side of a map. */
static const struct sc_expr *cast_items(struct sc_arena *a, const struct sc_expr *cast, const struct sc_expr *from, enum sc_fn fn, uint32_t item,
                                        const struct sc_type *t) {
    const struct sc_expr *vars[2];
    uint32_t n = from->type->n_fields;
    for (uint32_t i = 0; i < n; i++)
        if (!(vars[i] = sc_expr_var(a, i, from->type->fields[i].type, from->type->fields[i].nullable, (struct sc_str){0}))) return NULL;
    const struct sc_expr *args[] = {from, sc_expr_lambda(a, cast_item(a, cast, vars[item], t->fields[item].type), vars, n)};
    struct sc_expr *e = args[1] ? sc_expr_call(a, fn, t, args, 2) : NULL;
    if (e) e->at = cast->at;
    return e;
}

static const struct sc_type *map_of(struct sc_arena *a, const struct sc_type *key, const struct sc_type *value) {
    struct sc_type *t = SC_NEW(a, struct sc_type);
    struct sc_field *f = SC_NEW_N(a, struct sc_field, 2);
    if (!t || !f) return NULL;
    f[0] = (struct sc_field){SC_STR("key"), key, false};
    f[1] = (struct sc_field){SC_STR("value"), value, true};
    *t = (struct sc_type){.id = SC_T_MAP, .n_fields = 2, .fields = f};
    return t;
}

static struct sc_error *cast_struct(struct compile *c, const struct sc_expr *e, uint32_t sel, uint32_t *ret) {
    const struct sc_expr *from = e->args[0];
    uint32_t n = e->type->n_fields, *regs = SC_NEW_N(&c->scratch, uint32_t, (size_t)n + 1);
    SC_TRY_ALLOC(regs);
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_expr *field = sc_expr_field(c->a, from, i), *to = field ? cast_item(c->a, e, field, e->type->fields[i].type) : NULL;
        SC_TRY_ALLOC(to);
        SC_TRY(sc_c_expr(c, to, sel, &regs[i]));
    }
    SC_TRY(sc_c_expr(c, from, sel, &regs[n])); /* null where the struct was */
    struct step s = {.kind = STEP_KERNEL, .sel = sel, .e = e};
    s.kernel = (struct sc_kernel){.flags = SC_K_NULLS | SC_K_ANY_FORM, .run = sc_kernel_struct};
    SC_TRY(sc_c_reg(c, e->type, e->phys, ret));
    s.out = *ret;
    return sc_c_step(c, s, regs, n + 1);
}

struct sc_error *sc_c_nested_cast(struct compile *c, const struct sc_expr *e, uint32_t sel, uint32_t *ret) {
    const struct sc_expr *x = e->args[0];
    const struct sc_type *from = x->type, *to = e->type;
    if (from->id != to->id || from->n_fields != to->n_fields)
        return SC_ERR(INTERNAL_ERROR, {"message", "A cast between nested types of different shape was left in a plan."});
    if (to->id == SC_T_STRUCT) return cast_struct(c, e, sel, ret);
    if (to->id == SC_T_MAP && !sc_type_eq(from->fields[1].type, to->fields[1].type)) {
        const struct sc_type *half = map_of(c->a, from->fields[0].type, to->fields[1].type);
        SC_TRY_ALLOC(half);
        SC_TRY_ALLOC(x = cast_items(c->a, e, x, SC_F_TRANSFORM_VALUES, 1, half));
    }
    if (to->id == SC_T_ARRAY || !sc_type_eq(from->fields[0].type, to->fields[0].type))
        SC_TRY_ALLOC(x = cast_items(c->a, e, x, to->id == SC_T_MAP ? SC_F_TRANSFORM_KEYS : SC_F_TRANSFORM, 0, to));
    return sc_c_expr(c, x, sel, ret);
}

/* ---- lambdas ---- */

bool sc_c_has_lambda(const struct sc_expr *e) {
    for (uint32_t i = 0; i < e->n_args; i++)
        if (e->args[i]->kind == SC_X_LAMBDA) return true;
    return false;
}

/* Variables bound by the lambda that is compiled, or by lambdas inside it. */
struct scope {
    const struct sc_expr *lambda;
    const struct scope *up;
};

static bool binds(const struct sc_expr *lambda, uint32_t number, uint32_t *ret_place) {
    for (uint32_t i = 1; i < lambda->n_args; i++)
        if (lambda->args[i]->col == number) {
            *ret_place = i - 1;
            return true;
        }
    return false;
}

struct body {
    struct compile *c;
    uint32_t n_params;
    SC_VEC(const struct sc_expr *) outer; /* what comes from around it, over the columns outside */
};

static bool is_free(const struct sc_expr *e, const struct scope *s) {
    uint32_t place;
    if (e->kind == SC_X_VAR)
        for (const struct scope *i = s; i; i = i->up)
            if (binds(i->lambda, e->col, &place)) return false;
    struct scope in = {e, s};
    for (uint32_t i = 0; i < e->n_args; i++)
        if (!(e->kind == SC_X_LAMBDA && i > 0) && !is_free(e->args[i], e->kind == SC_X_LAMBDA ? &in : s)) return false;
    return true;
}

/* What refers to nothing that is bound here is computed once a row, outside. */
static struct sc_error *take(struct body *b, const struct sc_expr *e, const struct sc_expr **ret) {
    uint32_t at = 0;
    while (at < b->outer.n && !sc_expr_eq(b->outer.v[at], e)) at++;
    if (at == b->outer.n) SC_TRY_ALLOC(sc_vec_push(b->c->a, &b->outer, e));
    struct sc_expr *x = sc_expr_column(b->c->a, b->n_params + at, e->type, e->nullable, e->name);
    SC_TRY_ALLOC(x);
    x->phys = e->phys;
    *ret = x;
    return NULL;
}

static struct sc_error *inside(struct body *b, const struct sc_expr *e, const struct scope *s, const struct sc_expr **ret) {
    uint32_t place;
    *ret = e;
    if (e->kind == SC_X_LITERAL) return NULL;
    if (e->kind == SC_X_COLUMN) return take(b, e, ret);
    if (e->kind == SC_X_VAR) {
        for (; s; s = s->up)
            if (binds(s->lambda, e->col, &place)) {
                if (s->up) return NULL; /* of a lambda inside: it is compiled in its turn */
                *ret = sc_expr_column(b->c->a, place, e->type, e->nullable, e->name);
                SC_TRY_ALLOC(*ret);
                return NULL;
            }
        return take(b, e, ret);
    }
    if (e->kind != SC_X_LAMBDA && e->n_args && sc_expr_is_safe(e) && is_free(e, s)) return take(b, e, ret);
    struct scope in = {e, s};
    struct sc_expr *copy = SC_NEW(b->c->a, struct sc_expr);
    const struct sc_expr **args = SC_NEW_N(b->c->a, const struct sc_expr *, e->n_args);
    if (!copy || !args) return sc_error_no_memory();
    *copy = *e;
    copy->args = args;
    for (uint32_t i = 0; i < e->n_args; i++) {
        args[i] = e->args[i];
        if (!(e->kind == SC_X_LAMBDA && i > 0)) SC_TRY(inside(b, e->args[i], e->kind == SC_X_LAMBDA ? &in : s, &args[i]));
    }
    *ret = copy;
    return NULL;
}

static struct sc_error *compile_lambda(struct compile *c, const struct sc_expr *lambda, uint32_t sel, uint32_t *regs, uint32_t *n, uint32_t room,
                                       struct sc_lambda *ret) {
    struct body b = {.c = c, .n_params = lambda->n_args - 1};
    struct sc_program *p;
    const struct sc_expr **body = SC_NEW(c->a, const struct sc_expr *);
    SC_TRY_ALLOC(body);
    SC_TRY(inside(&b, lambda->args[0], &(struct scope){lambda, NULL}, body));
    SC_TRY(sc_program_compile(c->a, body, 1, &(struct sc_eval_env){.time_zone = c->env.zone_name, .batch_rows = SC_LAMBDA_ROWS, .tests_in_turn = c->tests_in_turn}, &p));
    *ret = (struct sc_lambda){.program = p, .type = lambda->type, .n_params = b.n_params, .from = *n, .n_outer = (uint32_t)b.outer.n};
    if (b.outer.n > room - *n) return SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("lambda functions that refer to more than %u columns", room)});
    for (size_t i = 0; i < b.outer.n; i++) SC_TRY(sc_c_expr(c, b.outer.v[i], sel, &regs[(*n)++]));
    return NULL;
}

#define OUTER_MAX 1024u

struct sc_error *sc_c_higher(struct compile *c, const struct sc_expr *e, uint32_t sel, uint32_t *ret) {
    uint32_t *regs = SC_NEW_N(&c->scratch, uint32_t, (size_t)e->n_args + OUTER_MAX), n = 0;
    struct sc_lambdas *l = sc_arena_zalloc(c->a, 1, sizeof *l + e->n_args * sizeof *l->v);
    if (!regs || !l) return sc_error_no_memory();
    for (uint32_t i = 0; i < e->n_args; i++)
        if (e->args[i]->kind != SC_X_LAMBDA) SC_TRY(sc_c_expr(c, e->args[i], sel, &regs[n++]));
    for (uint32_t i = 0; i < e->n_args; i++)
        if (e->args[i]->kind == SC_X_LAMBDA) SC_TRY(compile_lambda(c, e->args[i], sel, regs, &n, e->n_args + OUTER_MAX, &l->v[l->n++]));
    struct step s = {.kind = STEP_KERNEL, .sel = sel, .e = e, .state = l};
    if (!sc_kernel_find(e, &s.kernel)) return sc_c_no_kernel(e);
    if (!sc_expr_is_deterministic(e)) s.kernel.flags |= SC_K_ROWWISE;
    SC_TRY(sc_c_reg(c, e->type, e->phys, ret));
    s.out = *ret;
    return sc_c_step(c, s, regs, n);
}

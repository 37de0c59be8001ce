/* From expression trees to steps. Calls are numbered by value: the same function of the same registers under the same or a
 * wider selection is computed once. */
#include "base/buf.h"
#include "roles/common/expr/cast.h"
#include "compile.h"

#define DEPTH_MAX 1000u
#define REPEATS_TRIED 32u

static bool is_nested(unsigned phys) { return phys == SC_P_LIST || phys == SC_P_STRUCT; }

struct sc_error *sc_c_reg(struct compile *c, const struct sc_type *t, unsigned phys, uint32_t *ret) {
    struct sc_vec *null = NULL;
    if (is_nested(phys)) {
        SC_TRY_ALLOC(null = SC_NEW(c->a, struct sc_vec));
        SC_TRY(sc_vec_null(c->a, t, null));
    }
    *ret = (uint32_t)c->regs.n;
    SC_TRY_ALLOC(sc_vec_push(&c->scratch, &c->regs, ((struct reg){.null = null, .type = t, .phys = (uint8_t)phys, .owner = *ret, .slot = NO_SEL})));
    return NULL;
}

struct sc_error *sc_c_new_sel(struct compile *c, uint32_t parent, uint32_t *ret) {
    *ret = (uint32_t)c->parents.n;
    SC_TRY_ALLOC(sc_vec_push(&c->scratch, &c->parents, parent));
    SC_TRY_ALLOC(sc_vec_push(&c->scratch, &c->guards, NO_SEL));
    return NULL;
}

struct sc_error *sc_c_step(struct compile *c, struct step s, const uint32_t *args, uint32_t n) {
    uint32_t *copy = SC_NEW_N(c->a, uint32_t, n);
    SC_TRY_ALLOC(copy);
    if (n) memcpy(copy, args, n * sizeof *copy);
    s.args = copy;
    s.n_args = n;
    c->max_args = SC_MAX(c->max_args, n);
    SC_TRY_ALLOC(sc_vec_push(&c->scratch, &c->steps, s));
    return NULL;
}

/* ---- values that are there already ---- */

/* What distinguishes a node but for its arguments' values: those are told by their registers. */
static void put_head(struct sc_buf *b, const struct sc_expr *e) {
    const uint8_t head[] = {e->kind, e->phys, e->mode, e->type->id, e->type->precision, e->type->scale, e->type->from, e->type->to};
    sc_put_bytes(b, head, sizeof head);
    sc_put_u32(b, e->fn);
    sc_put_u32(b, e->col);
    sc_put_u32(b, e->type->length);
    if (e->type->n_fields || e->type->id == SC_T_STRUCT) sc_type_encode(b, e->type);
    sc_put_u8(b, e->distinct);
    sc_put_u8(b, e->legacy);
    sc_put_str(b, sc_str_c(e->zone ? e->zone : ""));
    sc_put_u32(b, e->call_site); /* written once, drawn once: rand() BETWEEN 0.4 AND 0.6 */
    if (e->kind != SC_X_LITERAL) return;
    const struct sc_value *v = e->value;
    sc_put_u8(b, v->null);
    if (v->null) return;
    if (e->phys == SC_P_STR)
        sc_put_str(b, v->s);
    else if (e->phys == SC_P_LIST || e->phys == SC_P_STRUCT)
        sc_put_bytes(b, &v, sizeof v); /* the very same value only */
    else if (e->phys == SC_P_I128 || e->phys == SC_P_INTERVAL)
        sc_put_bytes(b, &v->i128, 16);
    else
        sc_put_u64(b, (uint64_t)v->i);
}

static struct sc_error *value_key(struct compile *c, const struct sc_expr *e, const uint32_t *args, uint32_t n, struct sc_str *ret) {
    struct sc_buf b = {0};
    put_head(&b, e);
    for (uint32_t i = 0; i < n; i++) sc_put_u32(&b, args[i]);
    return sc_buf_finish(&b, &c->scratch, ret);
}

static bool has_guard(const struct compile *c, uint32_t sel, uint32_t reg) {
    while (sel && c->guards.v[sel] != reg) sel = c->parents.v[sel];
    return sel != 0;
}

static bool is_within(const struct compile *c, uint32_t sel, uint32_t wide) {
    for (; wide != sel && c->guards.v[wide] != NO_SEL; wide = c->parents.v[wide])
        if (!has_guard(c, sel, c->guards.v[wide])) return false;
    if (!wide) return true; /* all rows: the way up from a late branch of a CASE is long */
    while (sel != wide && sel) sel = c->parents.v[sel];
    return sel == wide;
}

/* Each branch of a long condition may repeat a call, so only the latest are tried, unless it draws a random number. */
static bool find_value(const struct compile *c, const struct sc_expr *e, struct sc_str key, uint32_t sel, uint32_t *ret) {
    uint32_t tries = sc_node_is_deterministic(e) ? REPEATS_TRIED : UINT32_MAX;
    for (const struct known *k = sc_map_get(&c->values, key); k && tries--; k = k->next)
        if (is_within(c, sel, k->sel)) {
            *ret = k->reg;
            return true;
        }
    return false;
}

static struct sc_error *keep_value(struct compile *c, struct sc_str key, uint32_t sel, uint32_t reg) {
    struct known *k = SC_NEW(&c->scratch, struct known);
    SC_TRY_ALLOC(k);
    *k = (struct known){sel, reg, sc_map_get(&c->values, key)};
    return sc_map_put(&c->scratch, &c->values, key, k) ? NULL : sc_error_no_memory();
}

/* ---- nodes ---- */

struct sc_error *sc_c_no_kernel(const struct sc_expr *e) {
    struct sc_arena a = {0};
    struct sc_buf args = {0};
    for (uint32_t i = 0; i < e->n_args && i < 4; i++) sc_put_fmt(&args, "%s%s", i ? ", " : "", sc_type_sql(&a, e->args[i]->type));
    const char *what = e->kind == SC_X_CAST ? "CAST" : sc_fn_info((enum sc_fn)e->fn)->name;
    struct sc_error *err = SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("%s(%.*s) as %s", what, (int)args.n, args.p ? (const char *)args.p : "", sc_type_sql(&a, e->type))});
    sc_buf_free(&args);
    sc_arena_free(&a);
    return sc_error_at(err, e->at);
}

/* A decimal brought to the scale of another, exactly, and to 128 bits when asked for. */
static struct sc_error *widen(struct compile *c, const struct sc_expr *e, unsigned scale, bool wide, const struct sc_expr **ret) {
    unsigned precision = e->type->precision + scale - e->type->scale;
    const struct sc_type *t = sc_type_decimal(c->a, wide ? SC_MAX(precision, 19u) : precision, scale);
    *ret = t ? sc_expr_cast(c->a, e, t, SC_ANSI) : NULL;
    SC_TRY_ALLOC(*ret);
    return NULL;
}

/* Sums and comparisons of decimals are fast between equal scales, comparisons between equal widths besides. */
static struct sc_error *align_decimals(struct compile *c, const struct sc_expr *e, const struct sc_expr **ret) {
    *ret = e;
    bool compares = e->fn >= SC_F_EQ && e->fn <= SC_F_EQ_NULL;
    if (e->kind != SC_X_CALL || (!compares && e->fn != SC_F_ADD && e->fn != SC_F_SUB)) return NULL;
    const struct sc_expr *args[2] = {e->args[0], e->args[1]};
    if (args[0]->type->id != SC_T_DECIMAL || args[1]->type->id != SC_T_DECIMAL) return NULL;
    unsigned scale = SC_MAX(args[0]->type->scale, args[1]->type->scale);
    bool wide = false;
    for (int i = 0; i < 2; i++) {
        unsigned precision = args[i]->type->precision + scale - args[i]->type->scale;
        if (precision > SC_DECIMAL_MAX) return NULL;
        wide |= args[i]->phys == SC_P_I128 || precision > 18;
    }
    for (int i = 0; i < 2; i++)
        if (args[i]->type->scale != scale || (compares && wide && args[i]->phys != SC_P_I128)) SC_TRY(widen(c, args[i], scale, compares && wide, &args[i]));
    if (args[0] == e->args[0] && args[1] == e->args[1]) return NULL;
    struct sc_expr *aligned = sc_expr_call(c->a, (enum sc_fn)e->fn, e->type, args, 2);
    SC_TRY_ALLOC(aligned);
    aligned->phys = e->phys;
    sc_expr_set_mode(aligned, (enum sc_expr_mode)e->mode);
    aligned->at = e->at;
    *ret = aligned;
    return NULL;
}

static struct sc_program_env *env_for(struct compile *c, const struct sc_expr *e) {
    if (!e->zone) return &c->env;
    if (!c->view_env.zone_name || strcmp(c->view_env.zone_name, e->zone) != 0)
        c->view_env = (struct sc_program_env){.a = c->env.a, .zone_name = e->zone};
    return &c->view_env;
}

/* Spark stops at the first null argument of a strict function, so those after it cannot fail in that row. It begins a
 * division with the divisor. */
static struct sc_error *compile_args(struct compile *c, const struct sc_expr *e, uint32_t n, bool stops, uint32_t sel, uint32_t *args) {
    const uint32_t swap = stops && n == 2 && (e->fn == SC_F_DIV || e->fn == SC_F_IDIV || e->fn == SC_F_MOD);
    for (uint32_t i = 0, guarded = 0, not_null = sel; i < n; i++) {
        const struct sc_expr *arg = e->args[i ^ swap];
        const bool may_fail = i && stops && !sc_expr_is_safe(arg) && sc_expr_is_deterministic(arg);
        for (; may_fail && guarded < i; guarded++) {
            const uint32_t reg = args[guarded ^ swap];
            if (!e->args[guarded ^ swap]->nullable) continue;
            SC_TRY(sc_c_split(c, e, NOT_NULL, not_null, reg, &not_null, NULL));
            c->guards.v[not_null] = reg;
        }
        SC_TRY(sc_c_expr(c, arg, may_fail ? not_null : sel, &args[i ^ swap]));
    }
    return NULL;
}

/* Calls, casts and IN. */
static struct sc_error *compile_call(struct compile *c, const struct sc_expr *e, uint32_t sel, uint32_t *ret) {
    SC_TRY(align_decimals(c, e, &e));
    uint32_t n = e->kind == SC_X_IN ? 1 : e->n_args, *args = SC_NEW_N(&c->scratch, uint32_t, n);
    SC_TRY_ALLOC(args);
    struct step s = {.kind = STEP_KERNEL, .sel = sel, .e = e};
    if (!sc_kernel_find(e, &s.kernel)) return sc_c_no_kernel(e);
    SC_TRY(compile_args(c, e, n, !(s.kernel.flags & (SC_K_NULLS | SC_K_VARIADIC)), sel, args));
    struct sc_str key = {0};
    bool shared = e->kind != SC_X_IN && (sc_node_is_deterministic(e) ? !c->repeats_calls : e->call_site != 0);
    if (shared) {
        SC_TRY(value_key(c, e, args, n, &key));
        if (find_value(c, e, key, sel, ret)) return NULL;
    }
    if (s.kernel.prepare) SC_TRY(sc_error_at(s.kernel.prepare(c->a, e, env_for(c, e), &s.state), e->at));
    SC_TRY(sc_c_reg(c, e->type, e->phys, ret));
    s.out = *ret;
    SC_TRY(sc_c_step(c, s, args, n));
    return shared ? keep_value(c, key, sel, *ret) : NULL;
}

static struct sc_error *compile_leaf(struct compile *c, const struct sc_expr *e, uint32_t *ret) {
    struct sc_str key = {0};
    SC_TRY(value_key(c, e, NULL, 0, &key));
    if (find_value(c, e, key, 0, ret)) return NULL;
    SC_TRY(sc_c_reg(c, e->type, e->phys, ret));
    SC_TRY(sc_c_step(c, (struct step){.kind = e->kind == SC_X_COLUMN ? STEP_COLUMN : STEP_LITERAL, .out = *ret, .e = e}, NULL, 0));
    return keep_value(c, key, 0, *ret);
}

/* Casts between types whose values lie alike. */
static bool is_retype(const struct sc_expr *e) {
    const struct sc_type *from = e->args[0]->type, *to = e->type;
    if (e->args[0]->phys != e->phys) return false;
    if (sc_type_eq(from, to)) return true;
    if (to->id == SC_T_STRING) return sc_type_is_string(from) || from->id == SC_T_BINARY;
    if (to->id == SC_T_BINARY) return sc_type_is_string(from);
    if (sc_type_is_geo(to)) return sc_type_is_geo(from) && (from->id == to->id || to->id == SC_T_GEOMETRY);
    return from->id == SC_T_DECIMAL && to->id == SC_T_DECIMAL && from->scale == to->scale && from->precision <= to->precision;
}

/* Casts to char(n) and varchar(n) start from a string. */
static struct sc_error *compile_cast(struct compile *c, const struct sc_expr *e, uint32_t sel, uint32_t *ret) {
    const struct sc_type *from = e->args[0]->type;
    if ((e->type->id != SC_T_CHAR && e->type->id != SC_T_VARCHAR) || sc_type_is_string(from)) return compile_call(c, e, sel, ret);
    struct sc_expr *text = sc_expr_cast(c->a, e->args[0], sc_type_of(SC_T_STRING), (enum sc_expr_mode)e->mode);
    struct sc_expr *cut = text ? sc_expr_cast(c->a, text, e->type, (enum sc_expr_mode)e->mode) : NULL;
    SC_TRY_ALLOC(cut);
    text->at = cut->at = e->at;
    text->legacy = e->legacy;
    text->zone = e->zone;
    return sc_c_expr(c, cut, sel, ret);
}

static struct sc_error *compile_retype(struct compile *c, const struct sc_expr *e, uint32_t sel, uint32_t *ret) {
    uint32_t arg;
    SC_TRY(sc_c_expr(c, e->args[0], sel, &arg));
    SC_TRY(sc_c_reg(c, e->type, e->phys, ret));
    c->regs.v[*ret].owner = c->regs.v[arg].owner;
    return sc_c_step(c, (struct step){.kind = STEP_RETYPE, .sel = sel, .out = *ret, .e = e}, &arg, 1);
}

/* May an operand of AND and OR run on every row? Then it stays one loop over neighbouring values instead of a selection. */
static bool is_cheap(const struct sc_expr *e) {
    if (e->kind == SC_X_COLUMN || e->kind == SC_X_LITERAL) return e->phys != SC_P_STR;
    if (e->kind != SC_X_CALL || e->n_args > 2 || e->phys == SC_P_STR) return false;
    if (e->fn > SC_F_IS_NOT_NULL) return false;
    for (uint32_t i = 0; i < e->n_args; i++)
        if (!is_cheap(e->args[i])) return false;
    return true;
}

/* An operand of AND that is null must not pass for false: those behind it are still evaluated. */
static struct sc_error *compile_operands(struct compile *c, const struct sc_expr *e, const struct sc_expr *const *args, uint32_t i, bool null_is_false,
                                         uint32_t sel, uint32_t *ret_n, uint32_t *ret) {
    *ret_n = 1;
    return e->fn == SC_F_AND ? sc_c_expr(c, args[i], sel, ret) : sc_c_disjuncts(c, args + i, e->n_args - i, null_is_false, sel, ret_n, ret);
}

static struct sc_error *compile_logic(struct compile *c, const struct sc_expr *e, bool null_is_false, uint32_t sel, uint32_t *ret) {
    bool is_and = e->fn == SC_F_AND;
    const struct sc_expr *const *args = e->args;
    uint32_t arg, n;
    if (!is_and) SC_TRY(sc_c_group_disjuncts(c, e, &args));
    SC_TRY(compile_operands(c, e, args, 0, null_is_false, sel, &n, &arg));
    SC_TRY(sc_c_reg(c, e->type, e->phys, ret));
    SC_TRY(sc_c_step(c, (struct step){.kind = STEP_FIRST, .sel = sel, .out = *ret, .e = e}, &arg, 1));
    for (uint32_t i = n; i < e->n_args; i += n) {
        if (!is_cheap(args[i]) || !sc_expr_is_safe(args[i])) { /* only where the answer is still open */
            uint32_t open;
            SC_TRY(sc_c_new_sel(c, sel, &open));
            struct step split = {.kind = STEP_SPLIT, .sel = sel, .e = e, .test = is_and ? NOT_FALSE : IS_TRUE, .yes = is_and ? open : NO_SEL,
                                 .no = is_and ? NO_SEL : open};
            SC_TRY(sc_c_step(c, split, ret, 1));
            sel = open;
        }
        SC_TRY(compile_operands(c, e, args, i, null_is_false, sel, &n, &arg));
        SC_TRY(sc_c_step(c, (struct step){.kind = is_and ? STEP_AND : STEP_OR, .sel = sel, .out = *ret, .e = e}, &arg, 1));
    }
    return NULL;
}

struct sc_error *sc_c_split(struct compile *c, const struct sc_expr *e, enum split_test test, uint32_t sel, uint32_t reg, uint32_t *yes, uint32_t *no) {
    SC_TRY(sc_c_new_sel(c, sel, yes));
    if (no) SC_TRY(sc_c_new_sel(c, sel, no));
    return sc_c_step(c, (struct step){.kind = STEP_SPLIT, .sel = sel, .e = e, .test = (uint8_t)test, .yes = *yes, .no = no ? *no : NO_SEL}, &reg, 1);
}

struct blend {
    struct sc_c_branches base;
    struct compile *c;
    const struct sc_expr *e;
    uint32_t out;
    bool has_begun;
};

static struct sc_error *blend(struct sc_c_branches *base, uint32_t reg, uint32_t sel) {
    struct blend *b = SC_CONTAINER_OF(base, struct blend, base);
    const struct step s = {.kind = b->has_begun ? STEP_BLEND : STEP_FIRST, .sel = sel, .out = b->out, .e = b->e};
    b->has_begun = true;
    return sc_c_step(b->c, s, &reg, reg != NO_SEL);
}

static struct sc_error *blend_else(struct blend *b, uint32_t sel) {
    uint32_t reg = NO_SEL;
    if (b->e->n_args & 1) SC_TRY(sc_c_expr(b->c, b->e->args[b->e->n_args - 1], sel, &reg));
    return blend(&b->base, reg, sel);
}

static struct sc_error *end_blend(struct compile *c, const struct sc_expr *e, uint32_t out) {
    return sc_c_step(c, (struct step){.kind = STEP_SOLID, .out = out, .e = e}, NULL, 0);
}

/* An ELSE that is a literal, or missing, comes first and for all rows, so that those left over need not be listed. */
static struct sc_error *compile_case(struct compile *c, const struct sc_expr *e, uint32_t sel, uint32_t *ret) {
    const bool is_preset = !(e->n_args & 1) || e->args[e->n_args - 1]->kind == SC_X_LITERAL;
    SC_TRY(sc_c_reg(c, e->type, e->phys, ret));
    struct blend b = {{blend, !is_preset}, c, e, *ret};
    if (is_preset) SC_TRY(blend_else(&b, sel));
    SC_TRY(sc_c_branches(c, e, &b.base, &sel));
    if (!is_preset) SC_TRY(blend_else(&b, sel));
    return end_blend(c, e, *ret);
}

static struct sc_error *compile_coalesce(struct compile *c, const struct sc_expr *e, uint32_t sel, uint32_t *ret) {
    SC_TRY(sc_c_reg(c, e->type, e->phys, ret));
    for (uint32_t i = 0; i < e->n_args; i++) {
        uint32_t arg, yes;
        SC_TRY(sc_c_expr(c, e->args[i], sel, &arg));
        SC_TRY(sc_c_step(c, (struct step){.kind = i ? STEP_BLEND : STEP_FIRST, .sel = sel, .out = *ret, .e = e}, &arg, 1));
        if (i + 1 < e->n_args) SC_TRY(sc_c_split(c, e, NOT_NULL, sel, arg, &yes, &sel));
    }
    return end_blend(c, e, *ret);
}

/* ILIKE is LIKE of both sides in small letters. */
static struct sc_error *compile_ilike(struct compile *c, const struct sc_expr *e, uint32_t sel, uint32_t *ret) {
    const struct sc_type *t = sc_type_of(SC_T_STRING);
    const struct sc_expr *args[3] = {0};
    for (uint32_t i = 0; i < e->n_args; i++) {
        args[i] = i < 2 ? sc_expr_call(c->a, SC_F_LOWER, t, &e->args[i], 1) : e->args[i];
        SC_TRY_ALLOC(args[i]);
    }
    struct sc_expr *like = sc_expr_call(c->a, SC_F_LIKE, e->type, args, e->n_args);
    SC_TRY_ALLOC(like);
    like->at = e->at;
    return sc_c_expr(c, like, sel, ret);
}

static struct sc_error *compile_field(struct compile *c, const struct sc_expr *e, uint32_t sel, uint32_t *ret) {
    uint32_t arg;
    SC_TRY(sc_c_expr(c, e->args[0], sel, &arg));
    SC_TRY(sc_c_reg(c, e->type, e->phys, ret));
    c->regs.v[*ret].owner = c->regs.v[arg].owner;
    return sc_c_step(c, (struct step){.kind = STEP_FIELD, .sel = sel, .out = *ret, .e = e}, &arg, 1);
}

static struct sc_error *compile_node(struct compile *c, const struct sc_expr *e, uint32_t sel, uint32_t *ret) {
    SC_TRY(sc_c_share(c, &e));
    SC_TRY(sc_c_lookup_form(c, false, &e));
    switch (e->kind) {
    case SC_X_COLUMN:
    case SC_X_LITERAL: return compile_leaf(c, e, ret);
    case SC_X_CASE: return is_nested(e->phys) ? sc_c_choice(c, e, sel, ret) : compile_case(c, e, sel, ret);
    case SC_X_CAST:
        if (is_retype(e)) return compile_retype(c, e, sel, ret);
        return is_nested(e->phys) && is_nested(e->args[0]->phys) ? sc_c_nested_cast(c, e, sel, ret) : compile_cast(c, e, sel, ret);
    case SC_X_IN:
        SC_TRY(sc_c_tuples(c, e, sel, ret));
        return *ret == NO_SEL ? compile_call(c, e, sel, ret) : NULL;
    case SC_X_CALL:
        if (e->fn == SC_F_AND || e->fn == SC_F_OR) return compile_logic(c, e, false, sel, ret);
        if (e->fn == SC_F_COALESCE) return is_nested(e->phys) ? sc_c_choice(c, e, sel, ret) : compile_coalesce(c, e, sel, ret);
        if (e->fn == SC_F_FIELD) return compile_field(c, e, sel, ret);
        if (sc_c_has_lambda(e)) return sc_c_higher(c, e, sel, ret);
        if (e->fn == SC_F_ILIKE) return compile_ilike(c, e, sel, ret);
        return compile_call(c, e, sel, ret);
    default: return SC_ERR(INTERNAL_ERROR, {"message", "An expression that cannot be computed on rows was left in a physical plan."});
    }
}

struct sc_error *sc_c_expr(struct compile *c, const struct sc_expr *e, uint32_t sel, uint32_t *ret) {
    if (c->depth == DEPTH_MAX) return SC_ERR(PARSE_DEPTH, {"limit", SC_F("%u", DEPTH_MAX)});
    c->depth++;
    struct sc_error *err = compile_node(c, e, sel, ret);
    c->depth--;
    return err;
}

struct sc_error *sc_c_condition(struct compile *c, const struct sc_expr *e, uint32_t sel, uint32_t *ret) {
    if (sc_expr_is_call(e, SC_F_OR)) SC_TRY(sc_c_share(c, &e));
    if (e->kind == SC_X_CALL) SC_TRY(sc_c_lookup_form(c, true, &e));
    const bool is_long = e->kind == SC_X_CALL && e->fn == SC_F_OR && e->n_args >= SC_SIZE(LOOKUP_CONDITIONS, 0);
    if (!is_long || c->tests_in_turn || c->depth == DEPTH_MAX) return sc_c_expr(c, e, sel, ret);
    c->depth++;
    struct sc_error *err = compile_logic(c, e, true, sel, ret);
    c->depth--;
    return err;
}

/* ---- buffers: registers that do not live at the same time share one ---- */

static bool needs_buffer(const struct step *s) {
    return s->kind == STEP_KERNEL || s->kind == STEP_FIRST;
}

static struct sc_error *assign_slots(struct compile *c, struct sc_program *p) {
    SC_VEC(uint8_t) sizes = {0};
    SC_VEC(uint32_t) free_slots = {0};
    for (uint32_t i = 0; i < p->n_steps; i++) {
        const struct step *s = &p->steps[i];
        struct reg *r = &p->regs[s->out];
        if (needs_buffer(s) && r->slot == NO_SEL) {
            uint8_t size = (uint8_t)sc_phys_size((enum sc_phys)r->phys);
            for (size_t k = free_slots.n; k-- > 0 && r->slot == NO_SEL;)
                if (sizes.v[free_slots.v[k]] == size) {
                    r->slot = free_slots.v[k];
                    free_slots.v[k] = free_slots.v[--free_slots.n];
                }
            if (r->slot == NO_SEL) {
                r->slot = (uint32_t)sizes.n;
                SC_TRY_ALLOC(sc_vec_push(c->a, &sizes, size));
            }
        }
        for (uint32_t k = 0; k <= s->n_args; k++) { /* the result too: it may never be read */
            if (k == s->n_args && step_makes_selections(s->kind)) break;
            struct reg *dead = &p->regs[p->regs[k < s->n_args ? s->args[k] : s->out].owner];
            if (dead->last != i || dead->slot == NO_SEL) continue;
            SC_TRY_ALLOC(sc_vec_push(&c->scratch, &free_slots, dead->slot));
            dead->last = UINT32_MAX - 1; /* once */
        }
    }
    p->slot_sizes = sizes.v;
    p->n_slots = (uint32_t)sizes.n;
    return NULL;
}

static void find_last_uses(struct sc_program *p) {
    for (uint32_t i = 0; i < p->n_steps; i++) {
        const struct step *s = &p->steps[i];
        for (uint32_t k = 0; k < s->n_args; k++) p->regs[p->regs[s->args[k]].owner].last = i;
        if (!step_makes_selections(s->kind)) p->regs[p->regs[s->out].owner].last = i;
    }
    for (uint32_t i = 0; i < p->n_exprs; i++) p->regs[p->regs[p->outs[i]].owner].last = UINT32_MAX;
    /* What is nested may refer to the values it was made of: these keep their buffers. */
    for (uint32_t i = 0; i < p->n_steps; i++) {
        const struct step *s = &p->steps[i];
        if (step_makes_selections(s->kind) || !is_nested(p->regs[s->out].phys)) continue;
        for (uint32_t k = 0; k < s->n_args; k++) p->regs[p->regs[s->args[k]].owner].last = UINT32_MAX;
    }
}

/* ---- filters ---- */

static struct sc_error *add_conjuncts(struct compile *c, const struct sc_expr *e, void *list) {
    SC_VEC(const struct sc_expr *) *v = list;
    if (e->kind != SC_X_CALL || e->fn != SC_F_AND) {
        SC_TRY_ALLOC(sc_vec_push(&c->scratch, v, e));
        return NULL;
    }
    for (uint32_t i = 0; i < e->n_args; i++) SC_TRY(add_conjuncts(c, e->args[i], list));
    return NULL;
}

static struct sc_error *compile_filter(struct compile *c, const struct sc_expr *const *exprs, uint32_t n, struct sc_program *p) {
    SC_VEC(const struct sc_expr *) list = {0};
    for (uint32_t i = 0; i < n; i++) SC_TRY(add_conjuncts(c, exprs[i], &list));
    size_t first = 0; /* conjuncts share nothing, but those with a chance in them must: from there on they are one */
    while (first < list.n && sc_expr_is_deterministic(list.v[first])) first++;
    if (first + 1 < list.n) {
        SC_TRY_ALLOC(list.v[first] = sc_expr_call(c->a, SC_F_AND, sc_type_of(SC_T_BOOLEAN), list.v + first, (uint32_t)(list.n - first)));
        list.n = first + 1;
    }
    SC_TRY(sc_c_merge_exclusions(c, list.v, &list.n));
    p->conjuncts = SC_NEW_N(c->a, struct conjunct, list.n);
    SC_TRY_ALLOC(p->conjuncts);
    for (int safe = 1; safe >= 0; safe--)
        for (size_t i = 0; i < list.n; i++) {
            if (sc_expr_is_safe(list.v[i]) != safe) continue;
            struct conjunct *k = &p->conjuncts[p->n_conjuncts++];
            k->safe = safe;
            k->from = (uint32_t)c->steps.n;
            c->values = (struct sc_map){0}; /* any may run first: nothing is shared */
            SC_TRY(sc_c_find_documents(c, &list.v[i], 1));
            SC_TRY(sc_c_condition(c, list.v[i], 0, &k->out));
            k->to = (uint32_t)c->steps.n;
            const struct step *last = &c->steps.v[k->to - 1];
            if (last->kind == STEP_KERNEL && last->out == k->out && last->kernel.choose_select)
                k->select = last->kernel.choose_select(last->e);
            p->n_safe += k->safe;
        }
    return NULL;
}

static struct sc_error *compile_all(struct compile *c, const struct sc_expr *const *exprs, uint32_t n, struct sc_program *p) {
    p->is_filter = true;
    SC_TRY(sc_c_new_sel(c, 0, &(uint32_t){0}));
    SC_TRY(sc_c_find_documents(c, exprs, n));
    for (uint32_t i = 0; i < n; i++) {
        p->types[i] = exprs[i]->type;
        p->is_filter &= exprs[i]->phys == SC_P_BOOL;
        SC_TRY(sc_c_expr(c, exprs[i], 0, &p->outs[i]));
    }
    p->n_eval = (uint32_t)c->steps.n;
    if (p->is_filter) SC_TRY(compile_filter(c, exprs, n, p));
    p->n_steps = (uint32_t)c->steps.n;
    p->n_regs = (uint32_t)c->regs.n;
    p->n_sels = (uint32_t)c->parents.n;
    p->max_args = c->max_args;
    p->steps = SC_NEW_N(c->a, struct step, p->n_steps);
    p->regs = SC_NEW_N(c->a, struct reg, p->n_regs);
    if (!p->steps || !p->regs) return sc_error_no_memory();
    if (p->n_steps) memcpy(p->steps, c->steps.v, p->n_steps * sizeof *p->steps);
    if (p->n_regs) memcpy(p->regs, c->regs.v, p->n_regs * sizeof *p->regs);
    find_last_uses(p);
    return assign_slots(c, p);
}

struct sc_error *sc_program_compile(struct sc_arena *a, const struct sc_expr *const *exprs, uint32_t n, const struct sc_eval_env *env,
                                    struct sc_program **ret) {
    struct sc_program *p = SC_NEW(a, struct sc_program);
    struct compile c = {.a = a, .repeats_calls = env && env->repeats_calls, .tests_in_turn = env && env->tests_in_turn};
    SC_TRY_ALLOC(p);
    *p = (struct sc_program){.n_exprs = n, .batch_rows = env && env->batch_rows ? env->batch_rows : SC_BATCH_ROWS,
                             .value_bytes = env ? env->value_bytes : 0, .bank = env ? env->bank : NULL,
                             .types = SC_NEW_N(a, const struct sc_type *, n), .outs = SC_NEW_N(a, uint32_t, n)};
    if (!p->types || !p->outs) return sc_error_no_memory();
    c.env = (struct sc_program_env){.a = a, .zone_name = env && env->time_zone ? env->time_zone : "UTC"};
    struct sc_error *e = compile_all(&c, exprs, n, p);
    sc_arena_free(&c.scratch);
    *ret = p;
    return e;
}

/* Functions that are made of others. */
#include "functions.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"
#include "roles/driver/compiler/analyzer/relation/relation.h"
#include "roles/driver/compiler/analyzer/types/types.h"
#include "roles/common/column/collation.h"

static const struct sc_type *of(enum sc_type_id id) { return sc_type_of(id); }

/* CASE WHEN condition THEN yes [ELSE no] END */
static struct sc_error *choose(struct sc_call *c, const struct sc_typed *condition, struct sc_typed *yes, struct sc_typed *no) {
    struct sc_typed *values[] = {yes, no};
    const struct sc_type *t;
    SC_TRY(sc_an_unify(c->f, values, 2, &t));
    if (!t) return sc_an_diff_types(c->f, values, 2, sc_fn_info(c->fn)->name, c->label, c->ast->at);
    const struct sc_expr *args[] = {condition->e, yes->e, no->e};
    c->e = sc_expr_case(c->f->an->a, t, args, 3);
    SC_TRY_ALLOC(c->e);
    return NULL;
}

static struct sc_error *nullif(struct sc_call *c) {
    struct sc_typed equal, null = {.e = sc_expr_literal(c->f->an->a, of(SC_T_VOID), (struct sc_value){.null = true})};
    SC_TRY_ALLOC(null.e);
    SC_TRY(sc_an_apply(c, SC_F_EQ, c->args, 2, &equal));
    return choose(c, &equal, &null, &c->args[0]);
}

static struct sc_error *zero(struct sc_call *c, struct sc_typed *ret) {
    *ret = (struct sc_typed){.e = sc_expr_literal(c->f->an->a, of(SC_T_INT), (struct sc_value){.i = 0}), .label = c->label};
    SC_TRY_ALLOC(ret->e);
    return NULL;
}

/* The sum has the remainder's type: its own could lose decimal places. */
static struct sc_error *pmod_of_decimals(struct sc_call *c, struct sc_typed *r, struct sc_typed none, struct sc_typed negative) {
    struct sc_typed divisor = {.e = r->e->args[1], .label = c->label}, positive, wraps;
    struct sc_expr *sum = sc_expr_call2(c->f->an->a, SC_F_ADD, r->e->type, r->e, divisor.e);
    SC_TRY_ALLOC(sum);
    sc_expr_set_mode(sum, (enum sc_expr_mode)c->mode);
    sum->at = r->e->at;
    SC_TRY(sc_an_apply(c, SC_F_GT, (struct sc_typed[]){divisor, none}, 2, &positive));
    SC_TRY(sc_an_apply(c, SC_F_AND, (struct sc_typed[]){negative, positive}, 2, &wraps));
    return choose(c, &wraps, &(struct sc_typed){.e = sum, .label = c->label}, r);
}

/* The remainder r, or (r + b) % b where it is negative; that sum wraps around in every mode. */
static struct sc_error *pmod(struct sc_call *c) {
    struct sc_typed r, none, negative, sum, other;
    SC_TRY(zero(c, &none));
    SC_TRY(sc_an_apply(c, SC_F_MOD, c->args, 2, &r));
    SC_TRY(sc_an_apply(c, SC_F_LT, (struct sc_typed[]){r, none}, 2, &negative));
    if (r.e->type->id == SC_T_DECIMAL && r.e->kind == SC_X_CALL) return pmod_of_decimals(c, &r, none, negative);
    uint8_t mode = c->mode;
    sum = r;
    if (r.e->type->id == SC_T_BYTE || r.e->type->id == SC_T_SHORT) SC_TRY(sc_an_cast(c->f, &sum, of(SC_T_INT))); /* as in Java */
    c->mode = SC_LEGACY;
    struct sc_error *e = sc_an_apply(c, SC_F_ADD, (struct sc_typed[]){sum, c->args[1]}, 2, &sum);
    c->mode = mode;
    if (e) return e;
    SC_TRY(sc_an_apply(c, SC_F_MOD, (struct sc_typed[]){sum, c->args[1]}, 2, &other));
    SC_TRY(sc_an_cast(c->f, &other, r.e->type));
    return choose(c, &negative, &other, &r);
}

/* array_contains(split('a\nb\naccount users', '\n'), group) */
static struct sc_error *is_group_member(struct sc_call *c) {
    struct sc_an *an = c->f->an;
    const char *all = sc_arena_printf(an->a, SC_STR_FMT SC_ALL_USERS, SC_STR_ARG(an->env->groups));
    struct sc_typed split[] = {{.e = sc_expr_literal(an->a, of(SC_T_STRING), (struct sc_value){.s = sc_str_c(all)}), .label = c->label},
                               {.e = sc_expr_literal(an->a, of(SC_T_STRING), (struct sc_value){.s = SC_STR("\n")}), .label = c->label},
                               {.e = sc_expr_literal(an->a, of(SC_T_INT), (struct sc_value){.i = -1}), .label = c->label}};
    struct sc_typed groups, found;
    if (!all || !split[0].e || !split[1].e || !split[2].e) return sc_error_no_memory();
    SC_TRY(sc_an_want(c, 0, SC_WANT_STRING, NULL));
    SC_TRY(sc_an_apply(c, SC_F_SPLIT, split, 3, &groups));
    SC_TRY(sc_an_apply(c, SC_F_ARRAY_CONTAINS, (struct sc_typed[]){groups, c->args[0]}, 2, &found));
    c->e = found.e;
    return NULL;
}

struct sc_error *sc_an_rewrite(struct sc_call *c) {
    struct sc_typed t, none;
    switch (c->fn) {
    case SC_F_PMOD: return pmod(c);
    case SC_F_NANVL: /* the second value is only computed where the first is no number */
        SC_TRY(sc_an_by_signature(c));
        SC_TRY(sc_an_apply(c, SC_F_IS_NAN, c->args, 1, &t));
        return choose(c, &t, &c->args[1], &c->args[0]);
    case SC_F_IS_GROUP_MEMBER: return is_group_member(c);
    case SC_F_UNIFORM: return sc_an_uniform(c);
    case SC_F_REFLECT:
    case SC_F_TRY_REFLECT:
        SC_TRY(sc_an_permit_code(c->f->an));
        return sc_an_reflect(c);
    case SC_F_SCHEMA_OF_AVRO: return sc_an_type_package(c);
    case SC_F_ASSERT_TRUE: {
        struct sc_typed null = {.e = sc_expr_literal(c->f->an->a, of(SC_T_VOID), (struct sc_value){.null = true})};
        SC_TRY_ALLOC(null.e);
        SC_TRY(sc_an_want(c, 0, SC_WANT_TYPE, of(SC_T_BOOLEAN)));
        SC_TRY(sc_an_apply(c, SC_F_RAISE_ERROR, &c->args[1], 1, &t));
        return choose(c, &c->args[0], &null, &t);
    }
    case SC_F_COLLATION: return sc_an_type_collate(c);
    case SC_F_NULLIFZERO:
        SC_TRY(zero(c, &none));
        SC_TRY(sc_an_apply(c, SC_F_EQ, (struct sc_typed[]){c->args[0], none}, 2, &t));
        none.e = sc_expr_literal(c->f->an->a, of(SC_T_VOID), (struct sc_value){.null = true});
        SC_TRY_ALLOC(none.e);
        return choose(c, &t, &none, &c->args[0]);
    case SC_F_ZEROIFNULL:
        SC_TRY(zero(c, &none));
        SC_TRY(sc_an_apply(c, SC_F_COALESCE, (struct sc_typed[]){c->args[0], none}, 2, &t));
        c->e = t.e;
        return NULL;
    case SC_F_POS:
        c->fn = SC_F_NEG; /* for its checks */
        SC_TRY(sc_an_typing(c));
        c->e = c->args[0].e;
        return NULL;
    case SC_F_IF:
        if (sc_type_is_string(c->args[0].e->type))
            return sc_error_at(SC_ERR(DATATYPE_MISMATCH, {"sqlExpr", sc_an_sql(c->f->an, c->label)}, {"paramIndex", "first"}, {"requiredType", "\"BOOLEAN\""},
                                      {"inputSql", sc_an_sql(c->f->an, c->args[0].label)}, {"inputType", "\"STRING\""}), c->ast->at);
        SC_TRY(sc_an_want(c, 0, SC_WANT_TYPE, of(SC_T_BOOLEAN)));
        return choose(c, &c->args[0], &c->args[1], &c->args[2]);
    case SC_F_IFNULL:
        SC_TRY(sc_an_apply(c, SC_F_COALESCE, c->args, 2, &t));
        c->e = t.e;
        return NULL;
    case SC_F_NVL2:
        SC_TRY(sc_an_apply(c, SC_F_IS_NOT_NULL, c->args, 1, &t));
        return choose(c, &t, &c->args[1], &c->args[2]);
    case SC_F_NULLIF: return nullif(c);
    case SC_F_GROUPING:
    case SC_F_GROUPING_ID: /* until the groups are known */
        c->f->has_aggregate = true;
        return sc_an_build(c, c->fn == SC_F_GROUPING ? of(SC_T_BYTE) : sc_an_grouping_id_type(c->f->an));
    case SC_F_STRUCT: return sc_an_struct_call(c);
    case SC_F_INPUT_FILE_NAME:
    case SC_F_INPUT_FILE_BLOCK_START:
    case SC_F_INPUT_FILE_BLOCK_LENGTH: return sc_an_origin_call(c);
    case SC_F_ARRAY_SIZE: return sc_an_typing(c);
    default: return SC_ERR(INTERNAL_ERROR, {"message", sc_fn_info(c->fn)->name});
    }
}

/* ---- by name: what functions.def has no row for ---------------------------------------------------------------------------------- */

static struct sc_error *between(struct sc_call *c) {
    struct sc_typed sides[2], both;
    SC_TRY(sc_an_apply(c, SC_F_GE, (struct sc_typed[]){c->args[0], c->args[1]}, 2, &sides[0]));
    SC_TRY(sc_an_apply(c, SC_F_LE, (struct sc_typed[]){c->args[0], c->args[2]}, 2, &sides[1]));
    SC_TRY(sc_an_apply(c, SC_F_AND, sides, 2, &both));
    c->e = both.e;
    return NULL;
}

static struct sc_error *type_of(struct sc_call *c) {
    const char *name = sc_type_name(c->f->an->a, c->args[0].e->type);
    SC_TRY_ALLOC(name);
    c->e = sc_expr_literal(c->f->an->a, of(SC_T_STRING), (struct sc_value){.s = sc_str_c(name)});
    SC_TRY_ALLOC(c->e);
    return NULL;
}

/* Patterns that are not all constant strings show as the LIKEs that they are: ((a OR b) OR c), in one label, for there may be many. */
static const struct sc_label *like_label(const struct sc_call *c, bool negated, bool any, enum sc_fn like) {
    struct sc_arena *a = c->f->an->a;
    struct sc_label_part *parts = SC_NEW_N(a, struct sc_label_part, 3 * (size_t)c->n);
    char *open = sc_arena_alloc(a, c->n);
    uint32_t n = 0;
    if (!parts || !open) return NULL;
    memset(open, '(', c->n);
    parts[n++].text = (struct sc_str){open, c->n - 2};
    for (uint32_t i = 1; i < c->n; i++) {
        const struct sc_label *one = sc_label_of(a, like == SC_F_ILIKE ? "ilike(@, @)" : "@ LIKE @", c->args[0].label, c->args[i].label);
        if (one && negated) one = sc_label_of(a, "(NOT @)", one);
        if (!one) return NULL;
        if (i > 1) parts[n++].text = any ? SC_STR(" OR ") : SC_STR(" AND ");
        parts[n++].sub = one;
        if (i > 1) parts[n++].text = SC_STR(")");
    }
    return sc_label_join(a, parts, n);
}

/* [not] [i]like any|all: LIKEs joined by OR or AND. */
static struct sc_error *like_many(struct sc_call *c, bool negated, bool any, enum sc_fn like) {
    struct sc_typed *each = SC_NEW_N(c->f->an->a, struct sc_typed, c->n), all;
    bool texts = true;
    for (uint32_t i = 1; i < c->n; i++) texts &= sc_type_is_string(c->args[i].e->type) && sc_an_is_constant(c->args[i].e);
    if (!texts) SC_TRY_ALLOC(c->label = like_label(c, negated, any, like));
    if (c->args[0].e->type->collation == SC_COLL_LCASE) like = SC_F_ILIKE; /* as for one pattern: collation.c */
    SC_TRY_ALLOC(each);
    for (uint32_t i = 1; i < c->n; i++) {
        SC_TRY(sc_an_apply(c, like, (struct sc_typed[]){c->args[0], c->args[i]}, 2, &each[i - 1]));
        if (negated) SC_TRY(sc_an_apply(c, SC_F_NOT, &each[i - 1], 1, &each[i - 1]));
    }
    if (c->n == 2)
        all = each[0];
    else
        SC_TRY(sc_an_apply(c, any ? SC_F_OR : SC_F_AND, each, c->n - 1, &all));
    c->e = all.e;
    return NULL;
}

static struct sc_error *like_name(struct sc_call *c, struct sc_str name, bool *done) {
    static const struct {
        const char *name;
        bool negated, any;
        enum sc_fn fn;
    } likes[] = {{"like any", false, true, SC_F_LIKE}, {"like all", false, false, SC_F_LIKE}, {"not like any", true, true, SC_F_LIKE},
                 {"not like all", true, false, SC_F_LIKE}, {"ilike any", false, true, SC_F_ILIKE}, {"ilike all", false, false, SC_F_ILIKE},
                 {"not ilike any", true, true, SC_F_ILIKE}, {"not ilike all", true, false, SC_F_ILIKE}};
    for (size_t i = 0; i < SC_COUNTOF(likes); i++)
        if (c->n >= 2 && sc_str_ieqc(name, likes[i].name)) {
            *done = true;
            const char *shown = likes[i].any ? likes[i].negated ? "notlikeany" : "likeany" : likes[i].negated ? "notlikeall" : "likeall"; /* Spark shows no patterns */
            SC_TRY_ALLOC(c->label = sc_label_of(c->f->an->a, likes[i].fn == SC_F_ILIKE ? "$(lower(@))" : "$(@)", shown, c->args[0].label));
            return like_many(c, likes[i].negated, likes[i].any, likes[i].fn);
        }
    return NULL;
}

/* int(x) and kin: casts that do not show. */
static struct sc_error *cast_name(struct sc_call *c, struct sc_str name, bool *done) {
    static const struct {
        const char *name;
        enum sc_type_id type;
    } casts[] = {{"boolean", SC_T_BOOLEAN}, {"tinyint", SC_T_BYTE}, {"smallint", SC_T_SHORT}, {"int", SC_T_INT}, {"bigint", SC_T_LONG},
                 {"float", SC_T_FLOAT}, {"double", SC_T_DOUBLE}, {"decimal", SC_T_DECIMAL}, {"date", SC_T_DATE}, {"timestamp", SC_T_TIMESTAMP},
                 {"binary", SC_T_BINARY}, {"string", SC_T_STRING}, {"time", SC_T_TIME}};
    for (size_t i = 0; i < SC_COUNTOF(casts); i++) {
        if (!sc_str_ieqc(name, casts[i].name)) continue;
        if (c->n != 1)
            return sc_error_at(SC_ERR(WRONG_NUM_ARGS, {"functionName", sc_an_quote(c->f->an, &name, 1)}, {"expectedNum", "1"}, {"actualNum", SC_F("%u", c->n)}), c->ast->at);
        *done = true;
        c->label = c->args[0].label;
        SC_TRY(sc_an_explicit_cast(c->f, &c->args[0], of(casts[i].type), (enum sc_expr_mode)c->mode, c->label));
        c->e = c->args[0].e;
        return NULL;
    }
    return NULL;
}

/* decode(x, value, result, …, [else]): CASE, in which null equals null. */
static struct sc_error *decode(struct sc_call *c) {
    uint32_t n = c->n - 1, pairs = n / 2;
    struct sc_an *an = c->f->an;
    struct sc_typed **values = SC_NEW_N(an->a, struct sc_typed *, pairs + 1);
    const struct sc_expr **args = SC_NEW_N(an->a, const struct sc_expr *, n);
    const struct sc_type *t;
    if (!values || !args) return sc_error_no_memory();
    for (uint32_t i = 0; i < pairs; i++) {
        struct sc_typed equal;
        SC_TRY(sc_an_apply(c, SC_F_EQ_NULL, (struct sc_typed[]){c->args[0], c->args[2 * i + 1]}, 2, &equal));
        args[2 * i] = equal.e;
        values[i] = &c->args[2 * i + 2];
    }
    if (n & 1) values[pairs] = &c->args[n];
    SC_TRY(sc_an_unify(c->f, values, pairs + (n & 1), &t));
    if (!t) return sc_an_diff_types(c->f, values, pairs + (n & 1), "decode", c->label, c->ast->at);
    for (uint32_t i = 0; i < pairs; i++) args[2 * i + 1] = values[i]->e;
    if (n & 1) args[n - 1] = values[pairs]->e;
    c->e = sc_expr_case(an->a, t, args, n);
    SC_TRY_ALLOC(c->e);
    return NULL;
}

/* log(x) is log(e, x). */
static struct sc_error *natural_log(struct sc_call *c) {
    struct sc_typed r;
    SC_TRY(sc_an_apply(c, SC_F_LN, c->args, 1, &r));
    c->e = r.e;
    return NULL;
}

/* Calls that are made of others by their name and number of arguments. */
static const struct {
    const char *name;
    uint8_t n;
    struct sc_error *(*make)(struct sc_call *c);
} rewrites[] = {{"between", 3, between}, {"extract", 2, sc_an_extract}, {"date_part", 2, sc_an_extract}, {"datepart", 2, sc_an_extract}, {"typeof", 1, type_of}, {"window_time", 1, sc_an_window_time}, {"log", 1, natural_log}, {SC_AN_PATH, 2, sc_an_variant_path}};

bool sc_an_is_rewritten(struct sc_str name) {
    static const char *const names[] = {
#define SC_NAME(name) name,
#include "roles/common/expr/names.def"
#undef SC_NAME
    };
    if (name.n && memchr(name.p, ' ', name.n)) return true; /* "like any": what the parser calls an operator */
    for (size_t i = 0; i < SC_COUNTOF(rewrites); i++) /* one of them stands behind v:path and has no name in SQL */
        if (sc_str_ieqc(name, rewrites[i].name)) return true;
    for (size_t i = 0; i < SC_COUNTOF(names); i++)
        if (sc_str_ieqc(name, names[i])) return true;
    return false;
}

struct sc_error *sc_an_rewrite_name(struct sc_call *c, struct sc_str name, bool *done) {
    enum sc_fn fn;
    bool named = false;
    for (size_t i = 0; i < SC_COUNTOF(rewrites); i++) {
        if (!sc_str_ieqc(name, rewrites[i].name)) continue;
        named = true;
        if (c->n != rewrites[i].n) continue;
        *done = true;
        return rewrites[i].make(c);
    }
    if (named && !sc_fn_find(name, &fn))
        return sc_error_at(SC_ERR(WRONG_NUM_ARGS, {"functionName", sc_an_quote(c->f->an, &name, 1)}, {"expectedNum", "a different number"}, {"actualNum", SC_F("%u", c->n)}), c->ast->at);
    if (c->n > 2 && sc_str_ieqc(name, "decode")) {
        *done = true;
        return decode(c);
    }
    SC_TRY(sc_an_to_moment(c, done));
    if (*done) return NULL;
    SC_TRY(like_name(c, name, done));
    return *done ? NULL : cast_name(c, name, done);
}

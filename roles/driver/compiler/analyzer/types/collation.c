/* Which collation a call's strings have in common, and what compares by it.
 *
 * COLLATE is stronger than a column's collation, and that stronger than none (literals). Equals that differ make an error (COLLATE) or a
 * value that cannot be compared (columns). Nothing behind the analyzer knows of collations but the kernels that search: where strings are
 * compared, grouped or sorted, their keys are (SC_F_COLLATION_KEY). */
#include "types.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"
#include "roles/driver/compiler/analyzer/functions/functions.h"
#include "roles/common/column/collation.h"

enum strength { NONE, IMPLICIT, EXPLICIT };

static bool is_text(const struct sc_expr *e) { return sc_type_is_string(e->type); }
static bool is_collated(const struct sc_type *t) { return sc_type_is_string(t) && !sc_collation_is_binary(t->collation); }

static enum strength strength_of(const struct sc_expr *e) {
    enum strength most = NONE;
    if (e->kind == SC_X_COLUMN || e->kind == SC_X_OUTER || e->kind == SC_X_SUBQUERY || e->kind == SC_X_VAR) return IMPLICIT;
    if (e->kind == SC_X_LITERAL) return NONE;
    if (e->kind == SC_X_CALL && e->fn == SC_F_COLLATE) return e->n_args == 2 ? EXPLICIT : IMPLICIT;
    for (uint32_t i = 0; i < e->n_args; i++)
        if (is_text(e->args[i])) most = SC_MAX(most, strength_of(e->args[i]));
    return most;
}

static const struct sc_type *string_of(struct sc_an *an, uint16_t collation) {
    struct sc_type *t = SC_NEW(an->a, struct sc_type);
    if (t) *t = (struct sc_type){.id = SC_T_STRING, .collation = collation};
    return t;
}

const struct sc_type *sc_an_default_string(struct sc_an *an, const struct sc_type *t) {
    return t->id == SC_T_STRING && !t->collation && an->env->collation ? string_of(an, an->env->collation) : t;
}

/* ---- the common collation ---- */

static struct sc_error *mismatch(struct sc_an *an, const struct sc_type *x, const struct sc_type *y, struct sc_error_place at) {
    const char *both = sc_arena_printf(an->a, "[%s, %s]", sc_an_type(an, x), sc_an_type(an, y));
    return sc_error_at(SC_ERR(COLLATION_EXPLICIT, {"explicitTypes", both}), at);
}

/* A literal takes the type on, and shows it; anything else is converted in silence. */
static struct sc_error *give(struct sc_an *an, struct sc_typed *x, const struct sc_type *t) {
    if (x->e->kind == SC_X_LITERAL) {
        struct sc_expr *e = sc_expr_literal(an->a, t, *x->e->value);
        SC_TRY_ALLOC(e);
        e->at = x->e->at;
        x->e = e;
        if (sc_collation_is_binary(t->collation) || e->value->null) return NULL;
        const char *text = sc_arena_printf(an->a, "'" SC_STR_FMT "' collate %s", SC_STR_ARG(e->value->s), sc_collation_name(an->a, t->collation));
        x->label = text ? sc_label_text(an->a, sc_str_c(text)) : NULL;
        return x->label ? NULL : sc_error_no_memory();
    }
    SC_TRY_ALLOC(x->e = sc_expr_call(an->a, SC_F_COLLATE, t, &x->e, 1));
    return NULL;
}

struct sc_error *sc_an_collate(struct sc_an *an, struct sc_typed *const *xs, uint32_t n, struct sc_error_place at, uint16_t *ret) {
    const struct sc_type *best = NULL;
    enum strength most = NONE;
    bool any = false, differ = false;
    *ret = SC_COLL_DEFAULT;
    for (uint32_t i = 0; i < n; i++) any |= is_text(xs[i]->e) && xs[i]->e->type->collation;
    if (!any) return NULL;
    for (uint32_t i = 0; i < n; i++) {
        if (!is_text(xs[i]->e)) continue;
        enum strength s = strength_of(xs[i]->e);
        const struct sc_type *t = xs[i]->e->type;
        if (best && s == most && !sc_collation_same(t->collation, best->collation)) {
            if (s == EXPLICIT) return mismatch(an, best, t, at);
            bool plain = s == NONE && !t->collation, other = s == NONE && !best->collation; /* next to a variable's text, say, a literal says nothing */
            if (other) best = t;
            differ |= !plain && !other;
        }
        if (best && s <= most) continue;
        differ = false;
        best = t;
        most = s;
    }
    *ret = differ ? SC_COLL_NONE : best->collation;
    const struct sc_type *t = string_of(an, *ret);
    SC_TRY_ALLOC(t);
    for (uint32_t i = 0; i < n; i++)
        if (is_text(xs[i]->e) && !sc_collation_same(xs[i]->e->type->collation, *ret)) SC_TRY(give(an, xs[i], t));
    return NULL;
}

/* ---- calls ---- */

/* Look for one string in another: they need to know how to compare. */
static bool searches(enum sc_fn fn) {
    static const uint16_t all[] = {SC_F_CONTAINS, SC_F_STARTS_WITH, SC_F_ENDS_WITH, SC_F_INSTR, SC_F_LOCATE, SC_F_FIND_IN_SET, SC_F_SPLIT_PART,
                                   SC_F_STR_TO_MAP,
                                   SC_F_SUBSTRING_INDEX, SC_F_REPLACE, SC_F_TRANSLATE, SC_F_TRIM, SC_F_LTRIM, SC_F_RTRIM};
    for (size_t i = 0; i < SC_COUNTOF(all); i++)
        if (all[i] == fn) return true;
    return false;
}

/* Give back text of another kind than they were given. */
static bool makes_text(enum sc_fn fn) {
    static const char *const all[] = {"base64", "chr", "char", "soundex", "decode", "format_number", "md5", "sha", "sha1", "sha2", "typeof", "to_char", "date_format",
                                      "collation", "crc32", "aes_decrypt", "url_encode", "url_decode", "parse_url", "from_unixtime", "quote", "to_json", "get_json_object",
                                      "bin", "dayname", "monthname", "to_base32", "try_parse_url", "try_url_decode", "xpath_string"};
    for (size_t i = 0; i < SC_COUNTOF(all); i++)
        if (strcmp(sc_fn_info(fn)->name, all[i]) == 0) return true;
    return false;
}

static bool takes_pattern(enum sc_fn fn) {
    static const uint16_t all[] = {SC_F_LIKE, SC_F_ILIKE, SC_F_RLIKE, SC_F_REGEXP_COUNT, SC_F_REGEXP_EXTRACT, SC_F_REGEXP_EXTRACT_ALL, SC_F_REGEXP_INSTR, SC_F_REGEXP_SUBSTR,
                                   SC_F_REGEXP_REPLACE, SC_F_SPLIT};
    for (size_t i = 0; i < SC_COUNTOF(all); i++)
        if (all[i] == fn) return true;
    return false;
}

/* Each string for itself: what stands beside the first one is no text of its kind. */
static bool keeps_apart(enum sc_fn fn) {
    return fn == SC_F_LEFT || fn == SC_F_RIGHT || fn == SC_F_SUBSTRING || fn == SC_F_SENTENCES || fn == SC_F_FORMAT_STRING || fn == SC_F_NAMED_STRUCT || fn == SC_F_PARSE_URL || (takes_pattern(fn) && fn != SC_F_REGEXP_REPLACE);
}

static struct sc_error *any_case(struct sc_an *an, const struct sc_expr **regex) {
    const struct sc_expr *parts[] = {sc_expr_literal(an->a, sc_type_of(SC_T_STRING), (struct sc_value){.s = SC_STR("(?iu)")}), *regex};
    SC_TRY_ALLOC(parts[0]);
    SC_TRY_ALLOC(*regex = sc_expr_call(an->a, SC_F_CONCAT, sc_type_of(SC_T_STRING), parts, 2));
    return sc_an_is_constant(*regex) ? sc_an_fold(an, *regex, regex) : NULL;
}

/* Small letters and capitals are alike to a pattern under UTF8_LCASE; it knows of no other collation. As in Spark, only the
 * subject's collation counts. */
static struct sc_error *pattern(struct sc_call *c) {
    struct sc_an *an = c->f->an;
    uint16_t id = SC_COLL_DEFAULT;
    if (c->n && c->args[0].e && is_collated(c->args[0].e->type)) id = c->args[0].e->type->collation;
    if (c->n < 2) return NULL;
    if (sc_collation_is_binary(id)) {
        bool differs = c->args[1].e && is_collated(c->args[1].e->type) && !sc_collation_is_binary(c->args[1].e->type->collation);
        return differs ? give(an, &c->args[1], sc_type_of(SC_T_STRING)) : NULL;
    }
    if (id != SC_COLL_LCASE)
        return sc_error_at(SC_ERR(DATATYPE_MISMATCH, {"sqlExpr", sc_an_sql(an, sc_label_call(c))}, {"paramIndex", "first"}, {"requiredType", "\"STRING\""},
                                  {"inputSql", sc_an_sql(an, c->args[0].label)}, {"inputType", sc_an_type(an, c->args[0].e->type)}), c->ast->at);
    if (c->fn == SC_F_LIKE) c->fn = SC_F_ILIKE;
    if (c->fn == SC_F_ILIKE || !is_text(c->args[1].e)) return NULL;
    return any_case(an, &c->args[1].e);
}

/* array_contains(a, 'x') and kin: the text is one like the array's, and so are those of an array of literals. */
static struct sc_error *collate_as_elements(struct sc_call *c) {
    const struct sc_type *t = c->args[0].e->type;
    for (uint32_t i = 1; i < c->n && t->id == SC_T_ARRAY && is_collated(t->fields[0].type); i++) {
        const struct sc_type *other = c->args[i].e->type;
        if (other->id == SC_T_ARRAY && sc_type_is_string(other->fields[0].type) && !is_collated(other->fields[0].type) && strength_of(c->args[i].e) == NONE)
            SC_TRY(sc_an_cast(c->f, &c->args[i], t));
    }
    for (uint32_t i = 1; i < c->n && t->id == SC_T_ARRAY && is_collated(t->fields[0].type); i++)
        if (is_text(c->args[i].e) && strength_of(c->args[i].e) == NONE) SC_TRY(give(c->f->an, &c->args[i], t->fields[0].type));
    return NULL;
}

/* map(): the keys have a collation in common, and the values one. */
static struct sc_error *map_sides(struct sc_call *c, struct sc_typed **xs) {
    uint16_t ignored;
    for (uint32_t side = 0; side < 2; side++) {
        uint32_t n = 0;
        for (uint32_t i = side; i < c->n; i += 2) xs[n++] = &c->args[i];
        SC_TRY(sc_an_collate(c->f->an, xs, n, c->ast->at, &ignored));
    }
    return NULL;
}

struct sc_error *sc_an_collate_call(struct sc_call *c, bool known) {
    struct sc_an *an = c->f->an;
    struct sc_typed **xs = SC_NEW_N(an->a, struct sc_typed *, c->n);
    if (known && takes_pattern(c->fn) && keeps_apart(c->fn)) return pattern(c);
    if (!c->n || (known && (c->fn == SC_F_COLLATE || c->fn == SC_F_COLLATION || keeps_apart(c->fn)))) return NULL;
    SC_TRY_ALLOC(xs);
    for (uint32_t i = 0; i < c->n; i++) {
        if (!c->args[i].e) return NULL; /* a lambda, typed later */
        xs[i] = &c->args[i];
    }
    if (known && c->fn == SC_F_MAP) return map_sides(c, xs);
    SC_TRY(sc_an_collate(an, xs, c->n, c->ast->at, &c->collation));
    SC_TRY(collate_as_elements(c));
    c->collated = true;
    if (known && c->fn == SC_F_REGEXP_REPLACE) return pattern(c);
    if (sc_collation_is_binary(c->collation) || !known) return NULL;
    const struct sc_label *label = sc_label_call(c);
    if (!searches(c->fn) && sc_fn_info(c->fn)->typing != SC_TY_COMPARE) return NULL;
    if (c->collation == SC_COLL_NONE)
        return sc_error_at(c->fn == SC_F_SPLIT_PART || c->fn == SC_F_STR_TO_MAP ? SC_ERR(COLLATION_UNDECIDED) : SC_ERR(COLLATION_UNDECIDED_IN, {"expr", sc_an_sql(an, label)}), c->ast->at);
    if (!searches(c->fn) || !(c->collation & SC_COLL_AI) || c->collation & SC_COLL_CI) return NULL;
    return sc_error_at(SC_ERR(DATATYPE_MISMATCH, {"sqlExpr", sc_an_sql(an, label)}, {"paramIndex", "first"}, {"requiredType", "\"STRING\""},
                              {"inputSql", sc_an_sql(an, c->args[0].label)}, {"inputType", sc_an_type(an, c->args[0].e->type)}), c->ast->at);
}

const struct sc_type *sc_an_collated(const struct sc_call *c, const struct sc_type *t) {
    uint16_t collation = c->collation;
    bool parts = c->fn == SC_F_SPLIT || c->fn == SC_F_REGEXP_EXTRACT_ALL || c->fn == SC_F_STR_TO_MAP;
    if (c->fn == SC_F_SENTENCES && c->args[0].e->type->collation) {
        const struct sc_type *word = string_of(c->f->an, c->args[0].e->type->collation);
        const struct sc_type *words = word ? sc_co_array(&c->f->an->types, word, t->fields[0].type->fields[0].nullable) : NULL;
        return words ? sc_co_array(&c->f->an->types, words, t->fields[0].nullable) : NULL;
    }
    if (parts && c->args[0].e->type->collation) {
        const struct sc_type *part = string_of(c->f->an, c->args[0].e->type->collation);
        if (!part) return NULL;
        return t->id == SC_T_MAP ? sc_an_map_type(c->f->an, part, part, t->fields[1].nullable) : sc_co_array(&c->f->an->types, part, t->fields[0].nullable);
    }
    if (c->fn == SC_F_ARRAY_JOIN && c->args[0].e->type->id == SC_T_ARRAY && is_collated(c->args[0].e->type->fields[0].type)) return c->args[0].e->type->fields[0].type;
    if (c->n && c->collated && is_text(c->args[0].e) && sc_collation_same(collation, c->args[0].e->type->collation)) collation = c->args[0].e->type->collation;
    if (t->id != SC_T_STRING || t->collation || makes_text(c->fn)) return t;
    uint32_t n = c->fn == SC_F_FORMAT_STRING || c->fn == SC_F_LISTAGG ? 1 : c->n; /* the template alone; not what it is ordered by */
    for (uint32_t i = 0; i < n && !c->collated && !collation; i++) /* calls that others were rewritten to */
        if (is_text(c->args[i].e)) collation = c->args[i].e->type->collation;
    return collation ? string_of(c->f->an, collation) : t;
}

/* ---- COLLATE and collation() ---- */

static struct sc_error *unknown(struct sc_an *an, struct sc_str name, struct sc_error_place at) {
    return sc_error_at(SC_ERR(COLLATION_NAME, {"collationName", SC_F(SC_STR_FMT, SC_STR_ARG(name))}, {"proposals", "UTF8_BINARY, UTF8_LCASE, UNICODE, UNICODE_CI"}), at);
    (void)an;
}

struct sc_error *sc_an_type_collate(struct sc_call *c) {
    struct sc_an *an = c->f->an;
    uint16_t id = c->args[0].e->type->collation;
    if (c->args[0].e->type->id == SC_T_VOID) SC_TRY(sc_an_cast(c->f, &c->args[0], sc_type_of(SC_T_STRING)));
    if (!is_text(c->args[0].e))
        return sc_error_at(SC_ERR(DATATYPE_MISMATCH, {"sqlExpr", sc_an_sql(an, c->label)}, {"paramIndex", "first"}, {"requiredType", "\"STRING\""},
                                  {"inputSql", sc_an_sql(an, c->args[0].label)}, {"inputType", sc_an_type(an, c->args[0].e->type)}), c->ast->at);
    if (c->fn == SC_F_COLLATION) {
        const char *name = id == SC_COLL_NONE ? "null" : sc_arena_printf(an->a, "SYSTEM.BUILTIN.%s", sc_collation_name(an->a, id));
        SC_TRY_ALLOC(name);
        SC_TRY_ALLOC(c->e = sc_expr_literal(an->a, sc_type_of(SC_T_STRING), (struct sc_value){.s = sc_str_c(name)}));
        return NULL;
    }
    if (c->n < 2)
        return sc_error_at(SC_ERR(WRONG_NUM_ARGS, {"functionName", "`collate`"}, {"expectedNum", "2"}, {"actualNum", "1"}), c->ast->at);
    const struct sc_expr *name = c->args[1].e;
    if (name->kind != SC_X_LITERAL || !is_text(name))
        return sc_error_at(SC_ERR(NON_FOLDABLE_INPUT, {"sqlExpr", sc_an_sql(an, c->label)}, {"inputName", "`collationName`"}, {"inputType", "\"STRING\""},
                                  {"inputExpr", sc_an_sql(an, c->args[1].label)}), c->ast->at);
    struct sc_str text = name->value->s, prefix = SC_STR("system.builtin.");
    if (text.n > prefix.n && sc_str_ieq(sc_str_sub(text, 0, prefix.n), prefix)) text = sc_str_sub(text, prefix.n, text.n);
    if (name->value->null || !sc_collation_find(text, &id)) return unknown(an, text, c->ast->at);
    const struct sc_type *t = string_of(an, id);
    SC_TRY_ALLOC(t);
    return sc_an_build(c, t);
}

/* ---- comparing, grouping and sorting ---- */

/* Is it, or does an array or struct hold, text whose equals may differ in bytes? Maps are not compared. */
static bool needs_key(const struct sc_type *t) {
    if (t->id != SC_T_ARRAY && t->id != SC_T_STRUCT) return is_collated(t);
    for (uint32_t i = 0; i < t->n_fields; i++)
        if (needs_key(t->fields[i].type)) return true;
    return false;
}

struct sc_error *sc_an_key(struct sc_an *an, const struct sc_expr **e) {
    if (!needs_key((*e)->type)) return NULL;
    SC_TRY_ALLOC(*e = sc_expr_call(an->a, SC_F_COLLATION_KEY, sc_type_of(SC_T_BINARY), e, 1));
    return NULL;
}

struct sc_error *sc_an_element_keys(struct sc_frame *f, const struct sc_expr **e) {
    struct sc_an *an = f->an;
    const struct sc_type *t = (*e)->type;
    if (t->id != SC_T_ARRAY) return sc_an_key(an, e);
    if (!needs_key(t->fields[0].type)) return NULL;
    const struct sc_expr *var = sc_expr_var(an->a, sc_an_next_var(f), t->fields[0].type, t->fields[0].nullable, SC_STR("x")), *key = var;
    SC_TRY_ALLOC(var);
    SC_TRY(sc_an_key(an, &key));
    const struct sc_expr *args[] = {*e, sc_expr_lambda(an->a, key, &var, 1)};
    const struct sc_type *keys = sc_co_array(&an->types, sc_type_of(SC_T_BINARY), t->fields[0].nullable);
    if (!args[1] || !keys) return sc_error_no_memory();
    SC_TRY_ALLOC(*e = sc_expr_call(an->a, SC_F_TRANSFORM, keys, args, 2));
    return NULL;
}

/* greatest and least: one after another, by key. */
struct sc_error *sc_an_collated_extreme(struct sc_call *c) {
    struct sc_an *an = c->f->an;
    const struct sc_type *boolean = sc_type_of(SC_T_BOOLEAN);
    const struct sc_expr *best = c->args[0].e;
    for (uint32_t i = 1; i < c->n; i++) {
        const struct sc_expr *e = c->args[i].e, *keys[2] = {e, best};
        SC_TRY(sc_an_key(an, &keys[0]));
        SC_TRY(sc_an_key(an, &keys[1]));
        const struct sc_expr *none = sc_expr_call(an->a, SC_F_IS_NULL, boolean, &best, 1);
        const struct sc_expr *there = sc_expr_call(an->a, SC_F_IS_NOT_NULL, boolean, &e, 1);
        const struct sc_expr *beats = sc_expr_call(an->a, c->fn == SC_F_LEAST ? SC_F_LT : SC_F_GT, boolean, keys, 2);
        if (!none || !there || !beats) return sc_error_no_memory();
        const struct sc_expr *either = sc_expr_call2(an->a, SC_F_OR, boolean, none, beats);
        const struct sc_expr *when = either ? sc_expr_call2(an->a, SC_F_AND, boolean, there, either) : NULL;
        SC_TRY_ALLOC(when);
        SC_TRY_ALLOC(best = sc_expr_case(an->a, e->type, (const struct sc_expr *const[]){when, e, best}, 3));
    }
    c->e = best;
    return NULL;
}

/* Groups by collated strings become groups by their keys, with the first string of each. */
struct sc_error *sc_an_key_groups(struct sc_an *an, const struct sc_logical **node) {
    const struct sc_logical *l = *node;
    uint32_t n = l->n_out, groups = l->exprs.n_groups, extra = 0, at = n;
    for (uint32_t i = 0; i < groups; i++) extra += needs_key(l->exprs.exprs[i]->type);
    if (!extra) return NULL;
    struct sc_attr *out = SC_NEW_N(an->a, struct sc_attr, (size_t)n + extra);
    const struct sc_expr **exprs = SC_NEW_N(an->a, const struct sc_expr *, (size_t)n + extra), **shown = SC_NEW_N(an->a, const struct sc_expr *, n);
    if (!out || !exprs || !shown) return sc_error_no_memory();
    for (uint32_t i = 0; i < n; i++) {
        exprs[i] = l->exprs.exprs[i];
        out[i] = l->out[i];
        if (i < groups && needs_key(exprs[i]->type)) {
            out[at] = sc_an_attr(an, l->out[i].name, exprs[i]->type, exprs[i]->nullable);
            SC_TRY_ALLOC(exprs[at] = sc_expr_call(an->a, SC_F_FIRST, exprs[i]->type, &exprs[i], 1));
            SC_TRY(sc_an_key(an, &exprs[i]));
            out[i] = sc_an_attr(an, l->out[i].name, exprs[i]->type, exprs[i]->nullable);
            SC_TRY_ALLOC(shown[i] = sc_an_column(an, &out[at++]));
        } else {
            SC_TRY_ALLOC(shown[i] = sc_an_column(an, &out[i]));
        }
    }
    struct sc_logical *keyed = sc_an_node(an, SC_L_AGGREGATE, l->children, 1, out, n + extra);
    SC_TRY_ALLOC(keyed);
    keyed->exprs.exprs = exprs;
    keyed->exprs.n_groups = groups;
    return sc_an_project(an, keyed, shown, l->out, n, node);
}

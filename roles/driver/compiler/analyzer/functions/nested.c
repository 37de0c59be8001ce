/* Arrays, maps and structs: typing of what makes them, fields and elements. */
#include "functions.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"
#include "roles/driver/compiler/analyzer/types/types.h"
#include "roles/common/column/collation.h"

static const struct sc_type *type(const struct sc_call *c, uint32_t i) { return c->args[i].e->type; }

static const struct sc_type *nested_type(struct sc_arena *a, enum sc_type_id id, const struct sc_field *f, uint32_t n) {
    struct sc_type *t = SC_NEW(a, struct sc_type);
    struct sc_field *copy = SC_NEW_N(a, struct sc_field, n);
    if (!t || !copy) return NULL;
    if (n) memcpy(copy, f, n * sizeof *f);
    *t = (struct sc_type){.id = (uint8_t)id, .n_fields = n, .fields = copy};
    return t;
}

/* ---- making them ------------------------------------------------------------------------------------------------------------- */

/* Every step-th argument from `from` on, cast to one type. *ret_nullable: may one be null? */
static struct sc_error *unify_some(struct sc_call *c, uint32_t from, uint32_t step, const struct sc_type **ret, bool *ret_nullable) {
    struct sc_typed **xs = SC_NEW_N(c->f->an->a, struct sc_typed *, c->n);
    uint32_t n = 0;
    SC_TRY_ALLOC(xs);
    for (uint32_t i = from; i < c->n; i += step) xs[n++] = &c->args[i];
    SC_TRY(sc_an_unify(c->f, xs, n, ret));
    if (!c->n && sc_an_setting(c->f->an, "spark.sql.legacy.createEmptyCollectionUsingStringType", false))
        *ret = sc_type_of(SC_T_STRING);
    *ret_nullable = false;
    for (uint32_t i = 0; i < n; i++) *ret_nullable |= xs[i]->e->nullable;
    if (*ret) return NULL;
    struct sc_error *e = sc_an_diff_types(c->f, xs, n, sc_fn_info(c->fn)->name, c->label, c->ast->at);
    if (e->cls == SC_E_DATA_DIFF_TYPES && c->fn == SC_F_MAP) e->cls = from ? SC_E_MAP_VALUE_DIFF_TYPES : SC_E_MAP_KEY_DIFF_TYPES;
    return e;
}

struct sc_error *sc_an_type_array(struct sc_call *c) {
    const struct sc_type *t;
    bool nullable;
    SC_TRY(unify_some(c, 0, 1, &t, &nullable));
    SC_TRY_ALLOC(t = sc_co_array(&c->f->an->types, t, nullable));
    return sc_an_build(c, t);
}

static struct sc_error *pairs_wanted(struct sc_call *c) {
    const char *name = sc_arena_printf(c->f->an->a, "`%s`", sc_fn_info(c->fn)->name);
    return sc_error_at(SC_ERR(WRONG_NUM_ARGS, {"functionName", name}, {"expectedNum", "2n (n > 0)"}, {"actualNum", SC_F("%u", c->n)}), c->ast->at);
}

struct sc_error *sc_an_check_map_key(struct sc_call *c, const struct sc_type *key) {
    if (!sc_type_has(key, SC_T_MAP)) return NULL;
    struct sc_an *an = c->f->an;
    return sc_error_at(SC_ERR(INVALID_MAP_KEY_TYPE, {"sqlExpr", sc_an_sql(an, c->label)}, {"keyType", sc_an_type(an, key)}), c->ast->at);
}

const struct sc_type *sc_an_map_type(struct sc_an *an, const struct sc_type *key, const struct sc_type *value, bool nullable) {
    return nested_type(an->a, SC_T_MAP, (const struct sc_field[]){{SC_STR("key"), key, false}, {SC_STR("value"), value, nullable}}, 2);
}

struct sc_error *sc_an_type_map(struct sc_call *c) {
    const struct sc_type *k, *v;
    bool nullable;
    if (c->n % 2) return pairs_wanted(c);
    SC_TRY(unify_some(c, 0, 2, &k, &nullable));
    SC_TRY(unify_some(c, 1, 2, &v, &nullable));
    SC_TRY(sc_an_check_map_key(c, k));
    const struct sc_type *t = sc_an_map_type(c->f->an, k, v, nullable);
    SC_TRY_ALLOC(t);
    return sc_an_build(c, t);
}

/* named_struct: the names go into the type, the values stay. */
struct sc_error *sc_an_type_struct(struct sc_call *c) {
    struct sc_an *an = c->f->an;
    struct sc_field *f = SC_NEW_N(an->a, struct sc_field, c->n / 2);
    SC_TRY_ALLOC(f);
    if (c->n % 2) return pairs_wanted(c);
    for (uint32_t i = 0; i < c->n / 2; i++) {
        struct sc_typed *name = &c->args[2 * i];
        const struct sc_expr *e = name->e;
        if (sc_an_is_constant(e)) SC_TRY(sc_an_fold(an, e, &e));
        if (e->kind != SC_X_LITERAL || !sc_type_is_string(e->type) || e->value->null)
            return sc_error_at(SC_ERR(NAMED_STRUCT_NAME, {"sqlExpr", sc_an_sql(an, c->label)}, {"inputExprs", sc_an_sql(an, name->label)}), c->ast->at);
        f[i] = (struct sc_field){e->value->s, c->args[2 * i + 1].e->type, c->args[2 * i + 1].e->nullable};
        c->args[i] = c->args[2 * i + 1];
    }
    c->n /= 2;
    const struct sc_type *t = nested_type(an->a, SC_T_STRUCT, f, c->n);
    SC_TRY_ALLOC(t);
    return sc_an_build(c, t);
}

struct sc_str sc_an_own_name(const struct sc_ast_expr *x) {
    if ((x->kind == SC_A_ALIAS || x->kind == SC_A_COLUMN || x->kind == SC_A_FIELD) && x->name.n) return x->name.parts[x->name.n - 1];
    const struct sc_ast_expr *key = x->kind == SC_A_SUBSCRIPT ? x->args[1] : NULL;
    return key && key->kind == SC_A_LITERAL && sc_type_is_string(key->type) && !key->value.null ? key->value.s : (struct sc_str){0};
}

/* The name of value i of struct(…), which was written as argument `at`: its own, else its place. The DataFrame API, whose
 * calls have no place in a text, does not name a map's value after its key. */
static struct sc_str name_of(const struct sc_call *c, uint32_t i, uint32_t at) {
    struct sc_an *an = c->f->an;
    const struct sc_ast_expr *x = c->ast->args[at];
    const struct sc_str own = sc_an_own_name(x);
    const bool is_item = x->kind == SC_A_SUBSCRIPT && (c->args[i].e->kind != SC_X_CALL || c->args[i].e->fn != SC_F_FIELD);
    if (own.p && !(is_item && c->ast->kind == SC_A_CALL && !c->ast->name.at.set)) return own;
    const char *s = sc_arena_printf(an->a, "col%u", at + 1);
    return s ? sc_str_c(s) : (struct sc_str){0};
}

/* Where argument i has its comment and metadata from: its alias, or the column or field that it is. NULL: nowhere. */
static const struct sc_field *declaration_of(const struct sc_call *c, uint32_t i) {
    const struct sc_ast_expr *x = c->n == c->ast->n_args ? c->ast->args[i] : NULL;
    const struct sc_expr *e = c->args[i].e;
    if (x && x->kind == SC_A_ALIAS && x->more && x->more->declared)
        return x->more->declared;
    if (e->kind == SC_X_CALL && e->fn == SC_F_FIELD && e->args[0]->type->id == SC_T_STRUCT)
        return &e->args[0]->type->fields[e->col];
    for (uint32_t k = 0; e->kind == SC_X_COLUMN && c->f->from && k < c->f->from->n; k++)
        if (c->f->from->cols[k].attr.id == e->col)
            return c->f->from->cols[k].attr.declared;
    return NULL;
}

struct sc_error *sc_an_make_struct(struct sc_call *c, const struct sc_str *names) {
    struct sc_an *an = c->f->an;
    struct sc_field *f = SC_NEW_N(an->a, struct sc_field, c->n);
    SC_TRY_ALLOC(f);
    for (uint32_t i = 0; i < c->n; i++) {
        f[i] = (struct sc_field){names[i], c->args[i].e->type, c->args[i].e->nullable};
        SC_TRY_ALLOC(f[i].name.p);
        const struct sc_field *declared = declaration_of(c, i);
        if (declared) {
            f[i].comment = declared->comment;
            f[i].metadata = declared->metadata;
        }
    }
    const struct sc_type *t = nested_type(an->a, SC_T_STRUCT, f, c->n);
    SC_TRY_ALLOC(t);
    c->fn = SC_F_NAMED_STRUCT;
    return sc_an_build(c, t);
}

struct sc_error *sc_an_struct_call(struct sc_call *c) {
    struct sc_an *an = c->f->an;
    struct sc_str *names = SC_NEW_N(an->a, struct sc_str, c->n);
    SC_TRY_ALLOC(names);
    for (uint32_t i = 0; i < c->n; i++) {
        const uint32_t at = c->written ? c->written[i] : i;
        const struct sc_ast_expr *x = c->ast->args[at];
        names[i] = x->kind == SC_A_STAR ? sc_label_str(an->a, c->args[i].label) : name_of(c, i, at);
        if (x->kind == SC_A_ALIAS) /* struct(1 AS a) */
            SC_TRY_ALLOC(c->args[i].label = sc_label_join(an->a, (struct sc_label_part[]){{.sub = c->args[i].label}, {.text = SC_STR(" AS ")}, {.text = names[i]}}, 3));
    }
    SC_TRY_ALLOC(c->label = sc_label_call(c));
    return sc_an_make_struct(c, names);
}

/* (a, b): a struct too, named otherwise. */
struct sc_error *sc_an_row(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret) {
    struct sc_an *an = f->an;
    struct sc_call c = {.f = f, .ast = x, .mode = an->types.ansi ? SC_ANSI : SC_LEGACY, .n = x->n_args, .args = SC_NEW_N(an->a, struct sc_typed, x->n_args)};
    struct sc_str *names = SC_NEW_N(an->a, struct sc_str, x->n_args);
    struct sc_label_part *parts = SC_NEW_N(an->a, struct sc_label_part, 4 * (size_t)x->n_args + 2);
    uint32_t k = 0;
    if (!c.args || !names || !parts) return sc_error_no_memory();
    parts[k++].text = SC_STR("named_struct(");
    for (uint32_t i = 0; i < x->n_args; i++) {
        SC_TRY(sc_an_expr(f, x->args[i], &c.args[i]));
        names[i] = name_of(&c, i, i);
        if (i) parts[k++].text = SC_STR(", ");
        parts[k++].text = names[i];
        parts[k++].text = SC_STR(", ");
        parts[k++].sub = c.args[i].label;
    }
    parts[k++].text = SC_STR(")");
    c.label = sc_label_join(an->a, parts, k);
    SC_TRY(sc_an_make_struct(&c, names));
    *ret = (struct sc_typed){c.e, c.label, x->at};
    return NULL;
}

/* ---- taking them apart --------------------------------------------------------------------------------------------------------- */

static const struct sc_type *struct_of(const struct sc_type *t) {
    if (t->id == SC_T_ARRAY) t = t->fields[0].type;
    return t->id == SC_T_STRUCT ? t : NULL;
}

/* A map's value under a collation: the one whose key's sort key is the same. */
static struct sc_error *value_by_key(struct sc_call *c) {
    struct sc_an *an = c->f->an;
    struct sc_typed at[2] = {c->args[0], c->args[1]}, values = c->args[0], none = {.at = c->ast->at}, there;
    SC_TRY_ALLOC(none.e = sc_expr_literal(an->a, sc_type_of(SC_T_LONG), (struct sc_value){0}));
    SC_TRY(sc_an_apply(c, SC_F_MAP_KEYS, at, 1, &at[0]));
    SC_TRY(sc_an_apply(c, SC_F_MAP_VALUES, &values, 1, &values));
    SC_TRY(sc_an_apply(c, SC_F_ARRAY_POSITION, at, 2, &at[1]));
    SC_TRY(sc_an_apply(c, SC_F_GT, (struct sc_typed[]){at[1], none}, 2, &there));
    SC_TRY(sc_an_cast(c->f, &at[1], sc_type_of(SC_T_INT)));
    SC_TRY(sc_an_apply(c, SC_F_ELEMENT_AT, (struct sc_typed[]){values, at[1]}, 2, &values));
    SC_TRY_ALLOC(c->e = sc_expr_case(an->a, values.e->type, (const struct sc_expr *const[]){there.e, values.e}, 2));
    return NULL;
}

/* An element or value: of an array by number, of a map by key. */
static struct sc_error *build_item(struct sc_call *c) {
    const struct sc_type *t = type(c, 0);
    const struct sc_expr *key = c->args[1].e;
    if (t->id == SC_T_MAP) SC_TRY(sc_an_key(c->f->an, &key));
    return key != c->args[1].e ? value_by_key(c) : sc_an_build(c, t->fields[t->id == SC_T_MAP].type);
}

static struct sc_error *item(struct sc_frame *f, struct sc_typed *base, struct sc_typed *index, struct sc_error_place at, const struct sc_label *label) {
    struct sc_an *an = f->an;
    const struct sc_type *t = base->e->type;
    struct sc_ast_expr ast = {.kind = SC_A_SUBSCRIPT, .at = at};
    struct sc_call c = {.f = f, .ast = &ast, .fn = SC_F_ITEM, .mode = an->types.ansi ? SC_ANSI : SC_LEGACY, .n = 2, .label = label};
    c.args = (struct sc_typed[]){*base, *index};
    if (t->id == SC_T_ARRAY && sc_type_is_string(index->e->type))
        return sc_error_at(SC_ERR(DATATYPE_MISMATCH, {"sqlExpr", sc_an_sql(an, label)}, {"paramIndex", "second"}, {"requiredType", "\"INTEGRAL\""},
                                  {"inputSql", sc_an_sql(an, index->label)}, {"inputType", sc_an_type(an, index->e->type)}), at);
    SC_TRY(t->id == SC_T_ARRAY ? sc_an_want(&c, 1, SC_WANT_INTEGRAL, NULL) : sc_an_want(&c, 1, SC_WANT_TYPE, t->fields[0].type));
    SC_TRY(build_item(&c));
    base->e = c.e;
    return NULL;
}

struct sc_error *sc_an_field(struct sc_frame *f, struct sc_typed *base, struct sc_str name, struct sc_error_place at) {
    struct sc_an *an = f->an;
    const struct sc_type *t = base->e->type, *s = struct_of(t);
    uint32_t found = UINT32_MAX;
    if (t->id == SC_T_VOID) return NULL; /* a field of null is null */
    if (t->id == SC_T_MAP) {
        struct sc_typed key = {.e = sc_expr_literal(an->a, sc_type_of(SC_T_STRING), (struct sc_value){.s = name}), .at = at};
        SC_TRY_ALLOC(key.e);
        key.label = sc_label_text(an->a, name);
        return item(f, base, &key, at, base->label);
    }
    if (!s) return sc_error_at(SC_ERR(INVALID_EXTRACT_BASE, {"base", sc_an_sql(an, base->label)}, {"other", sc_an_type(an, t)}), at);
    for (uint32_t i = 0; i < s->n_fields; i++) {
        if (!sc_an_name_means(an, SC_NAMES(s->fields, s->n_fields, name), i, name)) continue;
        if (found != UINT32_MAX) {
            const char *field = sc_an_quote(an, &name, 1);
            return sc_error_at(SC_ERR(AMBIGUOUS_STRUCT_FIELDS, {"field", field}, {"count", SC_F("%d", 2)}), at);
        }
        found = i;
    }
    if (found == UINT32_MAX) {
        const char *list = "";
        for (uint32_t i = 0; i < s->n_fields && list; i++) list = sc_arena_printf(an->a, "%s%s%s", list, i ? ", " : "", sc_an_quote(an, &s->fields[i].name, 1));
        return sc_error_at(SC_ERR(FIELD_NOT_FOUND, {"fieldName", sc_an_quote(an, &name, 1)}, {"fields", list}), at);
    }
    struct sc_expr *e = sc_expr_field(an->a, base->e, found);
    SC_TRY_ALLOC(e);
    e->at = sc_an_place(f, at);
    base->e = e;
    return NULL;
}

const struct sc_label *sc_an_field_label(struct sc_an *an, const struct sc_typed *base, struct sc_str name) {
    return sc_label_of(an->a, base->e->type->id == SC_T_MAP ? "@[@]" : "@.@", base->label, sc_label_text(an->a, name));
}

struct sc_error *sc_an_field_of(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret) {
    SC_TRY(sc_an_expr(f, x->args[0], ret));
    const struct sc_label *label = sc_an_field_label(f->an, ret, x->name.parts[0]);
    SC_TRY(sc_an_field(f, ret, x->name.parts[0], x->at));
    ret->label = label;
    return NULL;
}

struct sc_error *sc_an_subscript(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret) {
    struct sc_typed index;
    SC_TRY(sc_an_expr(f, x->args[0], ret));
    if (f->clause == SC_CL_ORDER && x->args[0]->kind == SC_A_COLUMN && x->args[0]->name.n && ret->e->type->id < SC_T_ARRAY) {
        bool found; /* an alias without elements does not hide the input's column */
        SC_TRY(sc_an_in_from(f, x->args[0], ret, &found));
    }
    SC_TRY(sc_an_expr(f, x->args[1], &index));
    const struct sc_type *t = ret->e->type;
    const struct sc_expr *i = index.e;
    const struct sc_label *label = sc_label_of(f->an->a, "@[@]", ret->label, index.label);
    if (struct_of(t) && i->kind == SC_X_LITERAL && sc_type_is_string(i->type) && !i->value->null) { /* s['name'] */
        label = sc_label_join(f->an->a, (struct sc_label_part[]){{.sub = ret->label}, {.text = SC_STR(".")}, {.text = i->value->s}}, 3);
        SC_TRY(sc_an_field(f, ret, i->value->s, x->at));
    } else if (t->id == SC_T_ARRAY || t->id == SC_T_MAP) {
        SC_TRY(item(f, ret, &index, x->at, label));
    } else if (t->id == SC_T_STRUCT) {
        return sc_error_at(SC_ERR(INVALID_EXTRACT_FIELD_TYPE, {"extraction", sc_an_sql(f->an, index.label)}), x->at);
    } else if (t->id != SC_T_VOID) {
        return sc_error_at(SC_ERR(INVALID_EXTRACT_BASE, {"base", sc_an_sql(f->an, ret->label)}, {"other", sc_an_type(f->an, t)}), x->at);
    }
    ret->label = label;
    ret->shown = NULL; /* of a variable: an element has another name */
    return NULL;
}

/* element_at */
struct sc_error *sc_an_type_item(struct sc_call *c) {
    const struct sc_type *t = type(c, 0);
    struct sc_an *an = c->f->an;
    const bool is_get = c->fn == SC_F_ITEM && c->mode == SC_TRY;
    if (t->id != SC_T_ARRAY && (t->id != SC_T_MAP || is_get))
        return sc_error_at(SC_ERR(DATATYPE_MISMATCH, {"sqlExpr", sc_an_sql(an, c->label)}, {"paramIndex", sc_an_ordinal(0)}, {"requiredType", is_get ? "\"ARRAY\"" : "(\"ARRAY\" or \"MAP\")"},
                                  {"inputSql", sc_an_sql(an, c->args[0].label)}, {"inputType", sc_an_type(an, t)}), c->ast->at);
    const struct sc_type *key = type(c, 1);
    bool strict = c->fn == SC_F_ELEMENT_AT;
    if (strict && t->id == SC_T_ARRAY && !(key->id >= SC_T_BYTE && key->id <= SC_T_INT))
        return sc_error_at(SC_ERR(DATATYPE_MISMATCH, {"sqlExpr", sc_an_sql(an, c->label)}, {"paramIndex", "second"}, {"requiredType", "\"INT\""},
                                  {"inputSql", sc_an_sql(an, c->args[1].label)}, {"inputType", sc_an_type(an, key)}), c->ast->at);
    bool texts = sc_type_is_string(key) && sc_type_is_string(t->fields[0].type), apart = texts ? !sc_collation_same(key->collation, t->fields[0].type->collation) : sc_type_is_string(key) != sc_type_is_string(t->fields[0].type);
    if (strict && t->id == SC_T_MAP && key->id != SC_T_VOID && apart)
        return sc_error_at(SC_ERR(MAP_FUNCTION_DIFF_TYPES, {"sqlExpr", sc_an_sql(an, c->label)}, {"functionName", "`element_at`"}, {"dataType", "\"MAP\""},
                                  {"leftType", sc_an_type(an, t)}, {"rightType", sc_an_type(an, key)}), c->ast->at);
    if (is_get && sc_type_is_numeric(key)) SC_TRY(sc_an_want(c, 1, SC_WANT_TYPE, sc_type_of(SC_T_INT)));
    SC_TRY(t->id == SC_T_ARRAY ? sc_an_want(c, 1, SC_WANT_INTEGRAL, NULL) : sc_an_want(c, 1, SC_WANT_TYPE, t->fields[0].type));
    return build_item(c);
}

struct sc_error *sc_an_type_size(struct sc_call *c) {
    const struct sc_type *t = type(c, 0);
    struct sc_an *an = c->f->an;
    if (t->id == SC_T_VOID) {
        SC_TRY_ALLOC(t = sc_co_array(&an->types, t, true));
        SC_TRY(sc_an_cast(c->f, &c->args[0], t));
    }
    if (t->id != SC_T_ARRAY && t->id != SC_T_MAP)
        return sc_error_at(SC_ERR(DATATYPE_MISMATCH, {"sqlExpr", sc_an_sql(an, c->label)}, {"paramIndex", sc_an_ordinal(0)}, {"requiredType", "(\"ARRAY\" or \"MAP\")"},
                                  {"inputSql", sc_an_sql(an, c->args[0].label)}, {"inputType", sc_an_type(an, t)}), c->ast->at);
    SC_TRY(sc_an_build(c, sc_type_of(SC_T_INT)));
    if (an->types.ansi || !c->e->nullable || !sc_conf_bool(an->env->conf, SC_K_SIZE_OF_NULL)) return NULL;
    const struct sc_expr *both[] = {c->e, sc_expr_literal(an->a, c->e->type, (struct sc_value){.i = -1})};
    SC_TRY_ALLOC(both[1]);
    SC_TRY_ALLOC(c->e = sc_expr_call(an->a, SC_F_COALESCE, c->e->type, both, 2));
    return NULL;
}

/* Different under a collation: the list without those whose keys came before. */
static struct sc_error *collect_by_key(struct sc_call *c, const struct sc_type *list) {
    struct sc_typed x = {.label = c->label, .at = c->ast->at};
    SC_TRY(sc_an_build(c, list));
    x.e = c->e;
    SC_TRY(sc_an_apply(c, SC_F_ARRAY_DISTINCT, &x, 1, &x));
    c->e = x.e;
    return NULL;
}

static struct sc_error *collect(struct sc_call *c) {
    const struct sc_expr *key = c->args[0].e;
    SC_TRY(sc_an_key(c->f->an, &key));
    if (c->fn == SC_F_COLLECT_SET && (sc_type_has(type(c, 0), SC_T_MAP) || key != c->args[0].e))
        return sc_error_at(SC_ERR(UNSUPPORTED_INPUT_TYPE, {"sqlExpr", sc_an_sql(c->f->an, c->label)}, {"functionName", "`collect_set`"},
                                  {"dataType", sc_type_has(type(c, 0), SC_T_MAP) ? "\"MAP\"" : "COLLATED STRING"}), c->ast->at);
    const struct sc_type *t = sc_co_array(&c->f->an->types, type(c, 0), false);
    SC_TRY_ALLOC(t);
    return key != c->args[0].e && c->ast->distinct && !(c->ast->more && c->ast->more->over) ? collect_by_key(c, t) : sc_an_build(c, t);
}

/* The sets of different arrays, made one. */
static struct sc_error *collect_union(struct sc_call *c) {
    struct sc_an *an = c->f->an;
    struct sc_typed x = {.label = c->label, .at = c->ast->at};
    if (type(c, 0)->id != SC_T_ARRAY)
        return sc_error_at(SC_ERR(DATATYPE_MISMATCH, {"sqlExpr", sc_an_sql(an, c->label)}, {"paramIndex", sc_an_ordinal(0)}, {"requiredType", "\"ARRAY\""},
                                  {"inputSql", sc_an_sql(an, c->args[0].label)}, {"inputType", sc_an_type(an, type(c, 0))}), c->ast->at);
    if (c->ast->more && c->ast->more->over) return sc_an_unsupported("collect_union as a window function", c->ast->at);
    bool keeps_nulls = c->ast->more && c->ast->more->nulls == SC_NULLS_RESPECT;
    if (keeps_nulls) SC_TRY_ALLOC(c->label = sc_label_of(an->a, "@ RESPECT NULLS", c->label));
    c->fn = SC_F_COLLECT_SET;
    SC_TRY(collect(c));
    x.e = c->e;
    SC_TRY(sc_an_apply(c, SC_F_FLATTEN, &x, 1, &x));
    SC_TRY(sc_an_apply(c, SC_F_ARRAY_DISTINCT, &x, 1, &x));
    if (!keeps_nulls) SC_TRY(sc_an_apply(c, SC_F_ARRAY_COMPACT, &x, 1, &x));
    c->e = x.e;
    return sc_an_declare(an, sc_co_array(&an->types, x.e->type->fields[0].type, keeps_nulls), x.e->nullable, &c->e);
}

struct sc_error *sc_an_type_collect(struct sc_call *c) {
    if (c->fn == SC_F_COLLECT_UNION) return collect_union(c);
    if (!c->is_wrapped) return collect(c);
    struct sc_an *an = c->f->an;
    const struct sc_type *t = sc_co_array(&an->types, type(c, 0), true);
    SC_TRY_ALLOC(c->args[0].e = t ? sc_expr_call(an->a, SC_F_ARRAY, t, &c->args[0].e, 1) : NULL);
    SC_TRY_ALLOC(c->label = sc_label_of(an->a, "@ RESPECT NULLS", c->label));
    return collect(c);
}

struct sc_error *sc_an_unwrap_collected(struct sc_call *c) {
    if (!c->is_wrapped) return NULL;
    SC_TRY_ALLOC(c->e = sc_expr_call(c->f->an->a, SC_F_FLATTEN, type(c, 0), &c->e, 1));
    return sc_an_declare(c->f->an, type(c, 0), false, &c->e);
}

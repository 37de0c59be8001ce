/* Generators: functions that make rows. Each becomes a Generate over one array or map, and expressions over its elements. */
#include "relation.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"
#include "roles/driver/compiler/analyzer/functions/functions.h"
#include "roles/driver/compiler/analyzer/types/types.h"

static struct sc_error *mismatch(struct sc_call *c, uint32_t i, const char *want) {
    struct sc_an *an = c->f->an;
    return sc_error_at(SC_ERR(DATATYPE_MISMATCH, {"sqlExpr", sc_an_sql(an, c->label)}, {"paramIndex", sc_an_ordinal(i)}, {"requiredType", want},
                              {"inputSql", sc_an_sql(an, c->args[i].label)}, {"inputType", sc_an_type(an, c->args[i].e->type)}), c->ast->at);
}

static struct sc_error *put(struct sc_generated *g, struct sc_an *an, const struct sc_expr *e, struct sc_str name) {
    SC_TRY_ALLOC(e);
    SC_TRY_ALLOC(sc_vec_push(an->a, &g->cols, ((struct sc_item){{e, sc_label_text(an->a, name), g->at}, name})));
    return NULL;
}

/* The Generate node's own columns: the place in the list, then an element, or a key and a value. */
static void own_columns(struct sc_generated *g, struct sc_an *an) {
    const struct sc_type *t = g->list->type;
    g->own[0] = sc_an_attr(an, SC_STR("pos"), sc_type_of(SC_T_INT), g->outer);
    for (uint32_t i = 0; i < t->n_fields; i++)
        g->own[i + 1] = sc_an_attr(an, t->id == SC_T_ARRAY ? SC_STR("col") : t->fields[i].name, t->fields[i].type, t->fields[i].nullable || g->outer);
    g->n_own = t->n_fields + 1;
}

/* ---- the functions ------------------------------------------------------------------------------------------------------------- */

static struct sc_error *explode(struct sc_call *c, struct sc_generated *g) {
    struct sc_an *an = c->f->an;
    const struct sc_type *t = c->args[0].e->type;
    if (t->id != SC_T_ARRAY && t->id != SC_T_MAP) return mismatch(c, 0, "(\"ARRAY\" or \"MAP\")");
    g->list = c->args[0].e;
    own_columns(g, an);
    for (uint32_t i = c->fn == SC_F_POSEXPLODE || c->fn == SC_F_POSEXPLODE_OUTER ? 0 : 1; i < g->n_own; i++) SC_TRY(put(g, an, sc_an_column(an, &g->own[i]), g->own[i].name));
    return NULL;
}

static struct sc_error *in_line(struct sc_call *c, struct sc_generated *g) {
    struct sc_an *an = c->f->an;
    const struct sc_type *t = c->args[0].e->type, *s = t->id == SC_T_ARRAY ? t->fields[0].type : t;
    if (t->id != SC_T_ARRAY || s->id != SC_T_STRUCT) return mismatch(c, 0, "\"ARRAY<STRUCT>\"");
    g->list = c->args[0].e;
    own_columns(g, an);
    const struct sc_expr *element = sc_an_column(an, &g->own[1]);
    SC_TRY_ALLOC(element);
    for (uint32_t i = 0; i < s->n_fields; i++) SC_TRY(put(g, an, sc_expr_field(an->a, element, i), s->fields[i].name));
    return NULL;
}

/* The array in args[0], and behind it n times the row of nulls: not an expression for each. */
static struct sc_error *pad(struct sc_call *c, struct sc_typed nulls, int64_t n) {
    struct sc_typed times = nulls, both[] = {c->args[0], {0}};
    SC_TRY_ALLOC(times.e = sc_expr_literal(c->f->an->a, sc_type_of(SC_T_INT), (struct sc_value){.i = n}));
    SC_TRY(sc_an_apply(c, SC_F_ARRAY_REPEAT, (struct sc_typed[]){nulls, times}, 2, &both[1]));
    return sc_an_apply(c, SC_F_CONCAT, both, 2, &c->args[0]);
}

/* stack(n, …) is inline of an array of n structs. */
static struct sc_error *stack(struct sc_call *c, struct sc_generated *g) {
    struct sc_an *an = c->f->an;
    const struct sc_expr *n;
    if (!sc_an_is_constant(c->args[0].e))
        return sc_error_at(SC_ERR(NON_FOLDABLE_INPUT, {"sqlExpr", sc_an_sql(an, c->label)}, {"inputName", "`n`"}, {"inputType", "\"INT\""},
                                  {"inputExpr", sc_an_sql(an, c->args[0].label)}), c->ast->at);
    if (sc_type_is_string(c->args[0].e->type))
        return sc_error_at(SC_ERR(DATATYPE_MISMATCH, {"sqlExpr", sc_an_sql(an, c->label)}, {"paramIndex", "first"}, {"requiredType", "\"INT\""},
                                  {"inputSql", sc_an_sql(an, c->args[0].label)}, {"inputType", "\"STRING\""}), c->ast->at);
    SC_TRY(sc_an_want(c, 0, SC_WANT_TYPE, sc_type_of(SC_T_INT)));
    SC_TRY(sc_an_fold(an, c->args[0].e, &n));
    if (n->value->null || n->value->i < 1)
        return sc_error_at(SC_ERR(VALUE_OUT_OF_RANGE, {"sqlExpr", sc_an_sql(an, c->label)}, {"exprName", "`n`"}, {"valueRange", "(0, 2147483647]"},
                                  {"currentValue", n->value->null ? "null" : SC_F("%" PRId64, n->value->i)}), c->ast->at);
    if (n->value->i > SC_AN_NODES_MAX) return sc_error_at(SC_ERR(PLAN_TOO_BIG, {"limit", SC_F("%u", SC_AN_NODES_MAX)}), c->ast->at);
    uint32_t values = c->n - 1, rows = SC_MIN((uint32_t)n->value->i, values + 1), cols = (values + rows - 1) / rows;
    struct sc_typed *cells = SC_NEW_N(an->a, struct sc_typed, (size_t)rows * cols), **xs = SC_NEW_N(an->a, struct sc_typed *, rows);
    struct sc_typed *structs = SC_NEW_N(an->a, struct sc_typed, rows);
    struct sc_str *names = SC_NEW_N(an->a, struct sc_str, cols);
    if (!cells || !xs || !structs || !names) return sc_error_no_memory();
    for (uint32_t i = 0; i < rows * cols; i++) {
        if (i < values)
            cells[i] = c->args[i + 1];
        else
            SC_TRY_ALLOC(cells[i].e = sc_expr_literal(an->a, sc_type_of(SC_T_VOID), (struct sc_value){.null = true}));
    }
    for (uint32_t k = 0; k < cols; k++) {
        const struct sc_type *t;
        uint32_t first = 0;
        for (uint32_t i = 0; i < rows; i++) xs[i] = &cells[i * cols + k];
        while (first + 1 < rows && xs[first]->e->type->id == SC_T_VOID) first++;
        for (uint32_t i = first + 1; i < rows; i++) /* only nulls are cast here */
            if (xs[i]->e->type->id != SC_T_VOID && !sc_type_eq(xs[i]->e->type, xs[first]->e->type))
                return sc_error_at(SC_ERR(STACK_COLUMN_DIFF_TYPES, {"sqlExpr", sc_an_sql(an, c->label)}, {"columnIndex", SC_F("%u", k)},
                                          {"leftParamIndex", SC_F("%u", first * cols + k + 1)}, {"leftType", sc_an_type(an, xs[first]->e->type)},
                                          {"rightParamIndex", SC_F("%u", i * cols + k + 1)}, {"rightType", sc_an_type(an, xs[i]->e->type)}), c->ast->at);
        SC_TRY(sc_an_unify(c->f, xs, rows, &t));
        const char *name = sc_arena_printf(an->a, "col%u", k);
        SC_TRY_ALLOC(name);
        names[k] = sc_str_c(name);
        SC_TRY(sc_an_declare(an, xs[0]->e->type, true, &xs[0]->e)); /* as Spark does */
    }
    for (uint32_t i = 0; i < rows; i++) {
        struct sc_call row = {.f = c->f, .ast = c->ast, .mode = c->mode, .n = cols, .args = &cells[i * cols], .label = c->label};
        SC_TRY(sc_an_make_struct(&row, names));
        structs[i] = (struct sc_typed){row.e, c->label, c->ast->at};
    }
    struct sc_call array = {.f = c->f, .ast = c->ast, .fn = SC_F_ARRAY, .mode = c->mode, .n = rows, .args = structs, .label = c->label};
    SC_TRY(sc_an_type_array(&array));
    c->args[0].e = array.e;
    if (n->value->i > rows) SC_TRY(pad(c, structs[rows - 1], n->value->i - rows));
    return in_line(c, g);
}

/* ---- calls ------------------------------------------------------------------------------------------------------------------------ */

bool sc_an_is_generator(const struct sc_ast_expr *x) {
    enum sc_fn fn;
    if (x->kind == SC_A_ALIAS) x = x->args[0];
    return x->kind == SC_A_CALL && x->name.n == 1 && sc_fn_find(x->name.parts[0], &fn) && sc_fn_info(fn)->cls == SC_FC_GENERATOR;
}

struct sc_error *sc_an_generator(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_generated *ret) {
    struct sc_call c = {.f = f, .ast = x, .mode = f->an->types.ansi ? SC_ANSI : SC_LEGACY};
    *ret = (struct sc_generated){.at = x->at};
    sc_fn_find(x->name.parts[0], &c.fn);
    SC_TRY(sc_an_call_args(&c));
    if (!f->select) SC_TRY(sc_an_no_routine(f->routine, "the arguments of a generator", x->at)); /* select.c checks its own */
    if (x->more && x->more->over) return sc_error_at(SC_ERR(GENERATOR_NESTED, {"expression", sc_an_sql(f->an, c.label)}), x->at);
    SC_TRY(sc_an_check_clauses(f->an, x, 0));
    switch (c.fn) {
    case SC_F_EXPLODE_OUTER:
    case SC_F_POSEXPLODE_OUTER:
    case SC_F_VARIANT_EXPLODE_OUTER:
    case SC_F_INLINE_OUTER: ret->outer = true; break;
    default: break;
    }
    ret->label = c.label;
    for (uint32_t i = 0; c.fn == SC_F_JSON_TUPLE && i < c.n; i++)
        if (!sc_type_is_string(c.args[i].e->type))
            return sc_error_at(SC_ERR(NON_STRING_TYPE, {"sqlExpr", sc_an_sql(f->an, c.label)}, {"funcName", "`json_tuple`"}), x->at);
    if (c.fn == SC_F_JSON_TUPLE || c.fn == SC_F_VARIANT_EXPLODE || c.fn == SC_F_VARIANT_EXPLODE_OUTER) {
        SC_TRY(sc_an_text_rows(&c));
        return in_line(&c, ret);
    }
    if (c.fn == SC_F_INLINE || c.fn == SC_F_INLINE_OUTER) return in_line(&c, ret);
    return c.fn == SC_F_STACK ? stack(&c, ret) : explode(&c, ret);
}

struct sc_error *sc_an_generate(struct sc_an *an, const struct sc_logical *child, const struct sc_generated *g, const struct sc_logical **ret) {
    SC_TRY(sc_an_of_row(an, g->list));
    struct sc_attr *out = SC_NEW_N(an->a, struct sc_attr, (size_t)child->n_out + g->n_own);
    SC_TRY_ALLOC(out);
    if (child->n_out) memcpy(out, child->out, child->n_out * sizeof *out);
    memcpy(out + child->n_out, g->own, g->n_own * sizeof *out);
    struct sc_logical *l = sc_an_node(an, SC_L_GENERATE, &child, 1, out, child->n_out + g->n_own);
    SC_TRY_ALLOC(l);
    l->generate.list = g->list;
    l->generate.outer = g->outer;
    *ret = l;
    return NULL;
}

/* Names given by the query; *names has as many as the generator gives. */
static struct sc_error *name_columns(struct sc_an *an, struct sc_generated *g, const struct sc_str *names, uint32_t n) {
    if (!n) return NULL;
    if (n != g->cols.n) {
        const char *list = "";
        for (uint32_t i = 0; i < n && list; i++) list = sc_arena_printf(an->a, "%s%s" SC_STR_FMT, list, i ? "," : "", SC_STR_ARG(names[i]));
        return sc_error_at(SC_ERR(UDTF_ALIAS_NUMBER, {"aliasesSize", SC_F("%zu", g->cols.n)}, {"aliasesNames", list}), g->at);
    }
    for (uint32_t i = 0; i < n; i++) g->cols.v[i].name = names[i];
    return NULL;
}

struct sc_error *sc_an_select_generator(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_generated *ret) {
    const struct sc_ast_expr *call = x->kind == SC_A_ALIAS ? x->args[0] : x;
    enum sc_fn fn;
    if (sc_fn_find(call->name.parts[0], &fn) && (fn == SC_F_VARIANT_EXPLODE || fn == SC_F_VARIANT_EXPLODE_OUTER))
        return sc_error_at(SC_ERR(NOT_A_SCALAR_FUNCTION, {"functionName", sc_an_quote(f->an, call->name.parts, 1)}), call->at);
    SC_TRY(sc_an_generator(f, call, ret));
    return x->kind == SC_A_ALIAS ? name_columns(f->an, ret, x->name.parts, x->name.n) : NULL;
}

/* ---- in FROM ------------------------------------------------------------------------------------------------------------------------ */

/* The generator over a relation: its columns behind those of `in`. */
static struct sc_error *apply(struct sc_an *an, const struct sc_source *in, const struct sc_generated *g, struct sc_str view, struct sc_source *ret) {
    const struct sc_logical *plan;
    SC_TRY(sc_an_generate(an, in->plan, g, &plan));
    uint32_t n = in->plan->n_out, made = (uint32_t)g->cols.n;
    const struct sc_expr **exprs = SC_NEW_N(an->a, const struct sc_expr *, (size_t)n + made);
    struct sc_attr *out = SC_NEW_N(an->a, struct sc_attr, (size_t)n + made);
    ret->cols = SC_NEW_N(an->a, struct sc_column, (size_t)in->n + made);
    if (!exprs || !out || !ret->cols) return sc_error_no_memory();
    for (uint32_t i = 0; i < n; i++) {
        out[i] = plan->out[i];
        SC_TRY_ALLOC(exprs[i] = sc_an_column(an, &out[i]));
    }
    if (in->n) memcpy(ret->cols, in->cols, in->n * sizeof *in->cols);
    for (uint32_t i = 0; i < made; i++) {
        const struct sc_expr *e = exprs[n + i] = g->cols.v[i].x.e;
        out[n + i] = e->kind == SC_X_COLUMN ? (struct sc_attr){e->col, g->cols.v[i].name, e->type, e->nullable} : sc_an_attr(an, g->cols.v[i].name, e->type, e->nullable);
        ret->cols[in->n + i] = (struct sc_column){.attr = out[n + i], .qualifier = {{0}, {0}, view}, .n_qualifier = view.n > 0, .same = out[n + i].id};
    }
    ret->n = in->n + made;
    return sc_an_project(an, plan, exprs, out, n + made, &ret->plan);
}

struct sc_error *sc_an_lateral_view(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r, struct sc_source *ret) {
    struct sc_source in;
    struct sc_generated g;
    SC_TRY(sc_an_relation(an, around, r->lateral_view.input, &in));
    struct sc_frame f = {.an = an, .around = *around, .from = &in};
    const struct sc_ast_expr *x = r->lateral_view.generator;
    if (!sc_an_is_generator(x)) {
        struct sc_typed t;
        SC_TRY(sc_an_expr(&f, x, &t)); /* a function that does not exist says so */
        return sc_error_at(SC_ERR(NOT_GENERATOR, {"functionName", sc_an_quote(an, x->name.parts, x->name.n)}, {"classCanonicalName", "expression"}), x->at);
    }
    SC_TRY(sc_an_generator(&f, x, &g));
    SC_TRY(sc_an_no_aggregates(an, &(struct sc_typed){g.list, g.label, g.at}, SC_CL_NONE));
    if (r->lateral_view.outer && !g.outer) {
        g.outer = true;
        for (uint32_t i = 0; i < g.n_own; i++) g.own[i].nullable = true;
        for (size_t i = 0; i < g.cols.n; i++) {
            struct sc_expr *e = SC_NEW(an->a, struct sc_expr);
            SC_TRY_ALLOC(e);
            *e = *g.cols.v[i].x.e;
            e->nullable = true;
            g.cols.v[i].x.e = e;
        }
    }
    SC_TRY(name_columns(an, &g, r->alias.columns, r->alias.n_columns));
    return apply(an, &in, &g, r->alias.name, ret);
}

struct sc_error *sc_an_one_row(struct sc_an *an, struct sc_source *ret) {
    static const struct sc_value *const row[1];
    struct sc_logical *l = sc_an_node(an, SC_L_VALUES, NULL, 0, NULL, 0);
    SC_TRY_ALLOC(l);
    SC_TRY_ALLOC(l->values.rows = SC_NEW_N(an->a, const struct sc_value *, 1));
    l->values.rows[0] = row[0];
    l->values.n_rows = 1;
    return sc_an_source_of(an, l, ret);
}

struct sc_error *sc_an_table_generator(struct sc_an *an, const struct sc_around *around, const struct sc_ast_expr *x, struct sc_source *ret) {
    struct sc_source none;
    struct sc_generated g;
    struct sc_frame f = {.an = an, .around = *around, .clause = SC_CL_SELECT};
    SC_TRY(sc_an_one_row(an, &none));
    SC_TRY(sc_an_generator(&f, x, &g));
    SC_TRY(sc_an_no_aggregates(an, &(struct sc_typed){g.list, g.label, g.at}, SC_CL_NONE));
    return apply(an, &none, &g, (struct sc_str){0}, ret);
}

struct sc_error *sc_an_inline(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed list,
                              struct sc_source *ret) {
    struct sc_source none;
    struct sc_generated g = {.label = list.label, .at = x->at};
    SC_TRY(sc_an_one_row(f->an, &none));
    SC_TRY(in_line(&(struct sc_call){.f = f, .ast = x, .n = 1, .args = &list, .label = list.label}, &g));
    return apply(f->an, &none, &g, (struct sc_str){0}, ret);
}

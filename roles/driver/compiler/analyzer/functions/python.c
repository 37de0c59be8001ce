/* Python functions. A call becomes SC_F_PYTHON, which the optimizer's last rule gives an operator. An aggregate is such
 * a call on the list of its group's rows. */
#include "roles/driver/compiler/python.h"

#include "functions.h"
#include "roles/common/plan/record.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"
#include "roles/driver/compiler/analyzer/relation/relation.h"
#include "roles/driver/compiler/analyzer/types/types.h"

const struct sc_python_function *sc_an_find_python(const struct sc_frame *f, const struct sc_ast_expr *x,
                                                   bool is_table) {
    if (x->more && x->more->python)
        return x->more->python;
    if (f->around.lasting || (x->name.n != 1 && !sc_names_session(x->name.parts, x->name.n)))
        return NULL;
    return sc_python_registered(f->an->env->python, x->name.parts[x->name.n - 1], is_table);
}

/* ---- calls ---- */

static const struct sc_ast_expr *value_of(const struct sc_ast_expr *argument) {
    return argument->kind == SC_A_NAMED_ARG ? argument->args[0] : argument;
}

static struct sc_error *check_keywords(struct sc_an *an, const struct sc_ast_expr *x, struct sc_str name) {
    const struct sc_ast_expr *const *args = x->args;
    for (uint32_t i = 1; i < x->n_args; i++) {
        if (args[i - 1]->kind == SC_A_NAMED_ARG && args[i]->kind != SC_A_NAMED_ARG)
            return SC_ERR(POSITIONAL_AFTER_NAMED, {"routineName", sc_an_quote(an, &name, 1)},
                          {"parameterName", sc_an_quote(an, args[i - 1]->name.parts, 1)});
        for (uint32_t k = 0; k < i && args[i]->kind == SC_A_NAMED_ARG; k++)
            if (args[k]->kind == SC_A_NAMED_ARG && sc_str_eq(args[k]->name.parts[0], args[i]->name.parts[0]))
                return SC_ERR(PARAMETER_TWICE, {"routineName", sc_an_quote(an, &name, 1)},
                              {"parameterName", sc_an_quote(an, args[i]->name.parts, 1)});
    }
    return NULL;
}

/* Each argument has its keyword or an empty one. */
struct sc_error *sc_an_python_record(struct sc_an *an, const struct sc_ast_expr *x, const struct sc_python_function *fn,
                                     struct sc_str *ret) {
    struct sc_buf record = {0};
    SC_TRY(check_keywords(an, x, fn->name));
    sc_put_bytes(&record, fn->record.p, fn->record.n);
    for (uint32_t i = 0; i < x->n_args; i++)
        sc_record_put(&record, "keyword", x->args[i]->kind == SC_A_NAMED_ARG ? x->args[i]->name.parts[0] : SC_STR(""));
    return sc_buf_finish(&record, an->a, ret);
}

struct sc_error *sc_an_python_expr(struct sc_an *an, const struct sc_python_function *fn, const struct sc_expr **args,
                                   uint32_t n, const struct sc_expr **ret) {
    const struct sc_type *type = sc_type_copy(an->a, fn->returns);
    SC_TRY_ALLOC(type);
    SC_TRY_ALLOC(args[0] = sc_expr_literal(an->a, sc_type_of(SC_T_BINARY), (struct sc_value){.s = fn->record}));
    SC_TRY(sc_an_permit_code(an));
    struct sc_expr *call = sc_expr_call(an->a, SC_F_PYTHON, type, args, n);
    SC_TRY_ALLOC(*ret = call);
    SC_TRY_ALLOC((call->name = sc_arena_str(an->a, fn->name)).p);
    call->nullable = !fn->is_never_null;
    call->col = fn->family;
    call->distinct = !fn->is_deterministic;
    call->call_site = fn->is_deterministic ? 0 : an->next_id++;
    return NULL;
}

static struct sc_error *resolve_arguments(struct sc_frame *f, const struct sc_ast_expr *x, const char *name,
                                          const struct sc_python_function *fn, const struct sc_expr **args,
                                          const struct sc_label **ret_label) {
    struct sc_arena *a = f->an->a;
    const struct sc_label *label = sc_label_of(a, "$(", name);
    for (uint32_t i = 0; i < x->n_args; i++) {
        struct sc_typed arg;
        SC_TRY(sc_an_expr(f, value_of(x->args[i]), &arg));
        if (sc_is_java_record(fn->record))
            SC_TRY(sc_an_java_argument(f, x, fn, i, &arg));
        args[i] = arg.e;
        if (x->args[i]->kind == SC_A_NAMED_ARG)
            arg.label = sc_label_of(a, "@ => @", sc_label_text(a, x->args[i]->name.parts[0]), arg.label);
        label = sc_label_of(a, i ? "@, @" : "@@", label, arg.label);
    }
    if (sc_record_number(fn->record, "row")) /* its argument is ours */
        label = sc_label_of(a, "$(", name);
    SC_TRY_ALLOC(*ret_label = sc_label_of(a, "@)", label));
    return NULL;
}

static const struct sc_ast_expr *builtin(struct sc_arena *a, const struct sc_str *name, struct sc_ast_expr call) {
    struct sc_ast_expr *x = SC_NEW(a, struct sc_ast_expr);
    call.kind = SC_A_CALL;
    call.name = (struct sc_ast_name){.n = 1, .parts = name};
    if (x)
        *x = call;
    return x;
}

/* `value` as the type that its argument `typed` was given. */
static const struct sc_ast_expr *as_typed(struct sc_arena *a, const struct sc_ast_expr *value,
                                          const struct sc_expr *typed) {
    struct sc_ast_expr *cast = SC_NEW(a, struct sc_ast_expr);
    const struct sc_ast_expr **args = SC_NEW(a, const struct sc_ast_expr *);
    if (!cast || !args)
        return NULL;
    *args = value;
    *cast = (struct sc_ast_expr){
        .kind = SC_A_CAST, .depth = value->depth + 1, .at = value->at, .args = args, .n_args = 1, .type = typed->type};
    return cast;
}

/* collect_list(struct(arguments)), with the call's DISTINCT, FILTER and OVER. `typed`: the arguments as their
 * parameters take them, or NULL. */
static struct sc_error *collect_rows(struct sc_frame *f, const struct sc_ast_expr *x,
                                     const struct sc_expr *const *typed, const struct sc_expr **ret,
                                     const struct sc_label **label) {
    static const struct sc_str names[] = {{"struct", 6}, {"collect_list", 12}};
    struct sc_arena *a = f->an->a;
    const struct sc_ast_expr **args = SC_NEW_N(a, const struct sc_ast_expr *, (size_t)x->n_args + 1);
    struct sc_ast_more *more = SC_NEW(a, struct sc_ast_more);
    struct sc_typed list;
    if (!args || !more)
        return sc_error_no_memory();
    if (x->more)
        *more = (struct sc_ast_more){.filter = x->more->filter, .over = x->more->over};
    for (uint32_t i = 0; i < x->n_args; i++)
        SC_TRY_ALLOC(args[i + 1] = typed ? as_typed(a, x->args[i], typed[i]) : value_of(x->args[i]));
    const struct sc_ast_expr row = {.depth = x->depth, .at = x->at, .args = args + 1, .n_args = x->n_args};
    SC_TRY_ALLOC(args[0] = builtin(a, &names[0], row));
    const struct sc_ast_expr *call =
        builtin(a, &names[1],
                (struct sc_ast_expr){
                    .depth = x->depth, .at = x->at, .args = args, .n_args = 1, .distinct = x->distinct, .more = more});
    SC_TRY_ALLOC(call);
    SC_TRY(sc_an_expr(f, call, &list));
    *ret = list.e;
    if (more->over) /* the list's label ends with the window's */
        SC_TRY_ALLOC(*label = sc_label_of(a, "@ OVER @", *label, list.label->parts[list.label->n - 1].sub));
    return NULL;
}

static struct sc_error *check_syntax(struct sc_an *an, const struct sc_ast_expr *x, const struct sc_python_function *fn,
                                     const struct sc_label *label) {
    if (fn->kind != SC_PYTHON_SCALAR)
        return sc_an_check_clauses(an, x, SC_TAKES_DISTINCT | SC_TAKES_FILTER | SC_TAKES_OVER);
    if (x->more && x->more->over)
        return SC_ERR(NO_WINDOW_FUNCTION, {"sqlExpr", sc_an_sql(an, label)});
    return sc_an_check_clauses(an, x, 0);
}

struct sc_error *sc_an_python_call(struct sc_frame *f, const struct sc_ast_expr *x, const struct sc_python_function *fn,
                                   struct sc_typed *ret) {
    struct sc_an *an = f->an;
    bool aggregates = fn->kind == SC_PYTHON_AGGREGATE;
    const struct sc_expr **args = SC_NEW_N(an->a, const struct sc_expr *, (size_t)x->n_args + 2);
    struct sc_python_function called = *fn;
    struct sc_str name = sc_arena_str(an->a, fn->name);
    if (!args || !name.p)
        return sc_error_no_memory();
    SC_TRY(sc_an_python_record(an, x, fn, &called.record));
    SC_TRY(resolve_arguments(f, x, name.p, fn, args + 1, &ret->label));
    SC_TRY(check_syntax(an, x, fn, ret->label));
    if (sc_is_java_record(fn->record))
        SC_TRY(sc_an_java_result(an, args + 1, x->n_args, &called));
    if (aggregates)
        SC_TRY(collect_rows(f, x, fn->takes ? args + 1 : NULL, &args[1], &ret->label));
    an->n_volatile += !called.is_deterministic;
    return sc_an_python_expr(an, &called, args, aggregates ? 2 : x->n_args + 1, &ret->e);
}

/* ---- functions of partitions ---- */

struct sc_error *sc_an_map_in_python(struct sc_an *an, const struct sc_python_function *fn,
                                     const struct sc_logical *input, struct sc_source *ret) {
    const struct sc_type *row = sc_type_copy(an->a, fn->returns);
    struct sc_attr *out = SC_NEW_N(an->a, struct sc_attr, fn->returns->n_fields);
    if (!row || !out)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < row->n_fields; i++) {
        out[i] = sc_an_attr(an, row->fields[i].name, row->fields[i].type, row->fields[i].nullable);
        out[i].declared = &row->fields[i];
    }
    SC_TRY(sc_an_permit_code(an));
    struct sc_logical *map = sc_an_node(an, SC_L_PYTHON_MAP, &input, 1, out, row->n_fields);
    SC_TRY_ALLOC(map);
    SC_TRY_ALLOC((map->python_map.name = sc_arena_str(an->a, fn->name)).p);
    SC_TRY_ALLOC((map->python_map.record = sc_arena_str(an->a, fn->record)).p);
    map->python_map.is_deterministic = fn->is_deterministic;
    return sc_an_source_of(an, map, ret);
}

struct sc_error *sc_an_python_map(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r,
                                  struct sc_source *ret) {
    struct sc_source in = {0};
    SC_TRY(sc_an_relation(an, around, r->python.input, &in));
    SC_TRY(sc_an_exact(an, &in));
    return sc_an_map_in_python(an, r->python.function, in.plan, ret);
}

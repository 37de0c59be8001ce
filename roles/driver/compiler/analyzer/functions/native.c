/* Native functions (roles/common/native). Only the engine's own trees call them, with arguments of the right types. */
#include "native.h"

#include "roles/common/native/bound.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"
#include "roles/driver/compiler/analyzer/relation/relation.h"

#define SHOWN_ARGS_MAX 8u /* a VectorAssembler may have thousands */

static struct sc_error *check_argument(struct sc_an *an, const struct sc_native *f, uint32_t i, uint32_t n,
                                       const struct sc_type *t) {
    if (sc_native_takes(f, n) && sc_native_accepts(f, i, t))
        return NULL;
    const char *name = sc_type_sql(an->a, t);
    SC_TRY_ALLOC(name);
    return SC_ERR(ML_INPUT, {"operator", f->name},
                  {"reason", SC_F("input %" PRIu32 " of %" PRIu32 " cannot have the type %s", i + 1, n, name)});
}

struct sc_error *sc_an_native_call(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret) {
    struct sc_arena *a = f->an->a;
    const struct sc_ast_native *native = x->more->native;
    const struct sc_native *function = sc_native_of(native->bound);
    const struct sc_expr **args = SC_NEW_N(a, const struct sc_expr *, (size_t)x->n_args + 1);
    const struct sc_label *label = sc_label_of(a, "$(", function->name);
    SC_TRY_ALLOC(args);
    SC_TRY_ALLOC(args[0] = sc_expr_literal(a, sc_type_of(SC_T_BINARY), (struct sc_value){.s = native->bound}));
    for (uint32_t i = 0; i < x->n_args; i++) {
        struct sc_typed arg;
        SC_TRY(sc_an_expr(f, x->args[i], &arg));
        SC_TRY(check_argument(f->an, function, i, x->n_args, arg.e->type));
        args[i + 1] = arg.e;
        if (i < SHOWN_ARGS_MAX)
            label = sc_label_of(a, i ? "@, @" : "@@", label, arg.label);
    }
    struct sc_expr *call = sc_expr_call(a, SC_F_NATIVE, native->returns, args, x->n_args + 1);
    SC_TRY_ALLOC(ret->e = call);
    SC_TRY_ALLOC(ret->label = sc_label_of(a, x->n_args > SHOWN_ARGS_MAX ? "@, ...)" : "@)", label));
    call->name = sc_str_c(function->name);
    call->nullable = !function->is_not_nullable;
    return NULL;
}

struct sc_error *sc_an_native_map(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r,
                                  struct sc_source *ret) {
    const struct sc_ast_native *native = r->native.function;
    const struct sc_native *function = sc_native_of(native->bound);
    const struct sc_type *row = native->returns;
    struct sc_attr *out = SC_NEW_N(an->a, struct sc_attr, row->n_fields);
    struct sc_source in = {0};
    SC_TRY_ALLOC(out);
    SC_TRY(sc_an_relation(an, around, r->native.input, &in));
    SC_TRY(sc_an_exact(an, &in));
    for (uint32_t i = 0; i < in.plan->n_out; i++)
        SC_TRY(check_argument(an, function, i, in.plan->n_out, in.plan->out[i].type));
    for (uint32_t i = 0; i < row->n_fields; i++)
        out[i] = sc_an_attr(an, row->fields[i].name, row->fields[i].type, row->fields[i].nullable);
    struct sc_logical *map = sc_an_node(an, SC_L_NATIVE, &in.plan, 1, out, row->n_fields);
    SC_TRY_ALLOC(map);
    map->native = native->bound;
    return sc_an_source_of(an, map, ret);
}

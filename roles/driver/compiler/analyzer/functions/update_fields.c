/* Column.withField and Column.dropFields: the call "internal update_fields"(struct, path[, value]), whose path is a
 * column name that is not resolved. Without a value the field is dropped. */
#include "functions.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"

struct update {
    struct sc_frame *f;
    const struct sc_ast_expr *call;
    const struct sc_ast_name *path;
    const struct sc_expr *value; /* NULL: drop */
    const struct sc_label *label;
};

static struct sc_error *rebuild(const struct update *u, const struct sc_typed *base, uint32_t level,
                                const struct sc_expr **ret);

/* The new value of the path's field at this level; NULL: it goes. */
static struct sc_error *new_value(const struct update *u, const struct sc_typed *base, uint32_t level,
                                  const struct sc_expr **ret) {
    struct sc_typed inner = *base;
    *ret = u->value;
    if (level + 1 == u->path->n)
        return NULL;
    SC_TRY(sc_an_field(u->f, &inner, u->path->parts[level], u->call->at));
    return rebuild(u, &inner, level + 1, ret);
}

/* A null struct stays null. */
static struct sc_error *unless_null(struct sc_arena *a, const struct sc_expr *base, const struct sc_expr **e) {
    if (!base->nullable)
        return NULL;
    const struct sc_expr *args[] = {sc_expr_call(a, SC_F_IS_NOT_NULL, sc_type_of(SC_T_BOOLEAN), &base, 1), *e};
    SC_TRY_ALLOC(args[0]);
    SC_TRY_ALLOC(*e = sc_expr_case(a, (*e)->type, args, 2));
    return NULL;
}

static struct sc_error *rebuild(const struct update *u, const struct sc_typed *base, uint32_t level,
                                const struct sc_expr **ret) {
    struct sc_an *an = u->f->an;
    const struct sc_type *from = base->e->type;
    const struct sc_str name = u->path->parts[level];
    const struct sc_expr *value;
    if (from->id != SC_T_STRUCT)
        return SC_ERR(DATATYPE_MISMATCH, {"sqlExpr", sc_an_sql(an, u->label)}, {"paramIndex", "first"},
                      {"requiredType", "\"STRUCT\""}, {"inputSql", sc_an_sql(an, base->label)},
                      {"inputType", sc_an_type(an, from)});
    SC_TRY(new_value(u, base, level, &value));
    struct sc_type *to = SC_NEW(an->a, struct sc_type);
    struct sc_field *fields = SC_NEW_N(an->a, struct sc_field, (size_t)from->n_fields + 1);
    const struct sc_expr **args = SC_NEW_N(an->a, const struct sc_expr *, (size_t)from->n_fields + 1);
    uint32_t n = 0;
    bool found = false;
    if (!to || !fields || !args)
        return sc_error_no_memory();
    for (uint32_t i = 0; i <= from->n_fields; i++) {
        bool is_target =
            i == from->n_fields ? !found : sc_an_name_means(an, SC_NAMES(from->fields, from->n_fields, name), i, name);
        found |= is_target;
        if (is_target && value) {
            fields[n] = (struct sc_field){name, value->type, value->nullable};
            args[n++] = value;
        } else if (!is_target && i < from->n_fields) {
            fields[n] = from->fields[i];
            SC_TRY_ALLOC(args[n++] = sc_expr_field(an->a, base->e, i));
        }
    }
    if (!n)
        return SC_ERR(DROP_ALL_FIELDS, {"sqlExpr", sc_an_sql(an, u->label)});
    *to = (struct sc_type){.id = SC_T_STRUCT, .n_fields = n, .fields = fields};
    SC_TRY_ALLOC(*ret = sc_expr_call(an->a, SC_F_NAMED_STRUCT, to, args, n));
    return unless_null(an->a, base->e, ret);
}

bool sc_an_is_update_fields(const struct sc_ast_expr *x) {
    return sc_str_eqc(x->name.parts[0], "internal update_fields") && (x->n_args == 2 || x->n_args == 3) &&
           x->args[1]->kind == SC_A_COLUMN && x->args[1]->name.n;
}

struct sc_error *sc_an_update_fields(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret) {
    struct update u = {.f = f, .call = x, .path = &x->args[1]->name};
    struct sc_typed base;
    struct sc_typed value = {0};
    SC_TRY(sc_an_expr(f, x->args[0], &base));
    if (x->n_args == 3)
        SC_TRY(sc_an_expr(f, x->args[2], &value));
    u.value = value.e;
    u.label = value.e ? sc_label_of(f->an->a, "update_fields(@, WithField(@))", base.label, value.label)
                      : sc_label_of(f->an->a, "update_fields(@, dropfield())", base.label);
    SC_TRY_ALLOC(ret->label = u.label);
    return rebuild(&u, &base, 0, &ret->e);
}

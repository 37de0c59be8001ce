/* What * EXCEPT (a, t.b, s.field) leaves: columns without those named, structs without their fields. */
#include "expression.h"
#include "roles/driver/compiler/analyzer/functions/functions.h"

/* As sc_an_name_means, among the columns of FROM. */
static bool is_named(const struct sc_frame *f, const struct sc_column *c, struct sc_str name) {
    if (!sc_an_name_eq(f->an, c->attr.name, name)) return false;
    if (sc_str_ieq(c->attr.name, name)) return true;
    for (uint32_t i = 0; f->from && i < f->from->n; i++)
        if (sc_str_ieq(f->from->cols[i].attr.name, name)) return false;
    return true;
}

/* How many parts of a name say which column: with the column's tables before it, fields of it may follow. 0: another column. */
static uint32_t column_parts(const struct sc_frame *f, const struct sc_column *c, const struct sc_ast_name *name) {
    for (uint32_t n = name->n; n > 0; n--)
        if (is_named(f, c, name->parts[n - 1]) && sc_an_qualified(f->an, c, name->parts, n - 1)) return n;
    return 0;
}

static struct sc_error *missing(struct sc_frame *f, const struct sc_ast_name *name) {
    return sc_an_not_found(f->an, f->from, &(struct sc_ast_expr){.name = *name, .at = name->at});
}

/* The names, those of IDENTIFIER(…) computed. */
static struct sc_error *names_of(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_ast_name **ret) {
    struct sc_ast_name *v = SC_NEW_N(f->an->a, struct sc_ast_name, x->more->n_except);
    SC_TRY_ALLOC(v);
    for (uint32_t i = 0; i < x->more->n_except; i++) {
        v[i] = x->more->except[i];
        if (v[i].identifier) SC_TRY(sc_an_identifier(f->an, &f->around, &x->more->except[i], &v[i]));
    }
    *ret = v;
    return NULL;
}

struct sc_error *sc_an_except(struct sc_frame *f, const struct sc_ast_expr *x, const struct sc_column **cols, uint32_t *n) {
    struct sc_ast_name *names;
    uint32_t kept = 0;
    if (!x->more || !x->more->n_except) return NULL;
    SC_TRY(names_of(f, x, &names));
    for (uint32_t i = 0; i < x->more->n_except; i++) {
        const struct sc_column *first = NULL;
        for (uint32_t k = 0; k < *n; k++) {
            if (!column_parts(f, cols[k], &names[i])) continue;
            if (first && first->same != cols[k]->same) return sc_an_ambiguous(f->an, &(struct sc_ast_expr){.name = names[i], .at = names[i].at}, first, cols[k]);
            first = cols[k];
        }
        if (!first) return missing(f, &names[i]);
    }
    for (uint32_t k = 0; k < *n; k++) {
        const struct sc_ast_name *whole = NULL;
        uint32_t uses = 0;
        for (uint32_t i = 0; i < x->more->n_except; i++) {
            uint32_t parts = column_parts(f, cols[k], &names[i]);
            uses += parts > 0;
            if (parts == names[i].n) whole = &names[i];
        }
        if (whole && uses > 1)
            return sc_error_at(SC_ERR(EXCEPT_OVERLAPPING, {"columns", sc_an_quote(f->an, whole->parts, whole->n)}), whole->at);
        if (!whole) cols[kept++] = cols[k];
    }
    *n = kept;
    return NULL;
}

/* ---- fields ------------------------------------------------------------------------------------------------------------------ */

struct cut { /* a path of fields that goes */
    const struct sc_ast_name *name;
    uint32_t from;
};

/* The first path that leads nowhere in e: what is wrong with it as an expression. */
static struct sc_error *no_field(struct sc_frame *f, const struct sc_expr *e, const struct cut *cuts, uint32_t n) {
    for (uint32_t i = 0; i < n; i++) {
        struct sc_typed base = {.e = e, .label = sc_label_text(f->an->a, cuts[i].from ? cuts[i].name->parts[cuts[i].from - 1] : e->name)};
        SC_TRY_ALLOC(base.label);
        SC_TRY(sc_an_field(f, &base, cuts[i].name->parts[cuts[i].from], cuts[i].name->at));
    }
    return missing(f, cuts[0].name);
}

/* e as a new struct; `cuts` are paths in it. */
static struct sc_error *without(struct sc_frame *f, const struct sc_expr *e, const struct cut *cuts, uint32_t n, const struct sc_expr **ret) {
    struct sc_an *an = f->an;
    const struct sc_type *t = e->type;
    uint32_t kept = 0, met = 0;
    if (t->id != SC_T_STRUCT && t->n_fields)
        return sc_error_at(SC_ERR(EXCEPT_NO_STRUCT, {"columnName", sc_an_quote(an, cuts[0].name->parts, cuts[0].from)}, {"dataType", sc_an_type(an, t)}), cuts[0].name->at);
    if (t->id != SC_T_STRUCT) return no_field(f, e, cuts, n);
    struct sc_field *fields = SC_NEW_N(an->a, struct sc_field, SC_MAX(t->n_fields, 1u));
    const struct sc_expr **args = SC_NEW_N(an->a, const struct sc_expr *, SC_MAX(t->n_fields, 1u));
    struct cut *inside = SC_NEW_N(an->a, struct cut, n);
    struct sc_type *type = SC_NEW(an->a, struct sc_type);
    if (!fields || !args || !inside || !type) return sc_error_no_memory();
    for (uint32_t i = 0; i < t->n_fields; i++) {
        uint32_t deeper = 0;
        const struct sc_ast_name *gone = NULL;
        for (uint32_t k = 0; k < n; k++) {
            if (!sc_an_name_means(an, SC_NAMES(t->fields, t->n_fields, name), i, cuts[k].name->parts[cuts[k].from])) continue;
            if (cuts[k].from + 1 == cuts[k].name->n) gone = cuts[k].name;
            inside[deeper++] = (struct cut){cuts[k].name, cuts[k].from + 1};
        }
        met += deeper;
        if (gone && deeper > 1) return sc_error_at(SC_ERR(EXCEPT_OVERLAPPING, {"columns", sc_an_quote(an, gone->parts, gone->n)}), gone->at);
        if (gone) continue;
        SC_TRY_ALLOC(args[kept] = sc_expr_field(an->a, e, i));
        if (deeper) SC_TRY(without(f, args[kept], inside, deeper, &args[kept]));
        fields[kept] = (struct sc_field){t->fields[i].name, args[kept]->type, args[kept]->nullable};
        kept++;
    }
    if (met < n) return no_field(f, e, cuts, n);
    *type = (struct sc_type){.id = SC_T_STRUCT, .n_fields = kept, .fields = fields};
    SC_TRY_ALLOC(*ret = sc_expr_call(an->a, SC_F_NAMED_STRUCT, type, args, kept));
    return NULL;
}

struct sc_error *sc_an_except_fields(struct sc_frame *f, const struct sc_ast_expr *x, const struct sc_column *c, const struct sc_expr **e) {
    struct sc_ast_name *names;
    uint32_t n = 0;
    if (!x->more || !x->more->n_except) return NULL;
    SC_TRY(names_of(f, x, &names));
    struct cut *cuts = SC_NEW_N(f->an->a, struct cut, x->more->n_except);
    SC_TRY_ALLOC(cuts);
    for (uint32_t i = 0; i < x->more->n_except; i++) {
        uint32_t parts = column_parts(f, c, &names[i]);
        if (parts && parts < names[i].n) cuts[n++] = (struct cut){&names[i], parts};
    }
    return n ? without(f, *e, cuts, n, e) : NULL;
}

struct sc_error *sc_an_except_of_struct(struct sc_frame *f, const struct sc_ast_expr *x, const struct sc_expr **e) {
    struct sc_ast_name *names;
    if (!x->more || !x->more->n_except) return NULL;
    SC_TRY(names_of(f, x, &names));
    struct cut *cuts = SC_NEW_N(f->an->a, struct cut, x->more->n_except);
    SC_TRY_ALLOC(cuts);
    for (uint32_t i = 0; i < x->more->n_except; i++) cuts[i] = (struct cut){&names[i], 0};
    return without(f, *e, cuts, x->more->n_except, e);
}

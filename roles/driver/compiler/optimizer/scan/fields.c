/* SchemaPruning: of nested columns in files only the fields that the query looks at are read.
 *
 * From the root down it is noted which parts of each attribute are asked for: s.a.b asks for one field of one field of s, s IS NULL for
 * nothing but s being there, anything else for all. From the leaves up types are then cut down, and fields are numbered anew. */
#include "roles/driver/compiler/optimizer/optimizer.h"
#include "roles/common/plan/table_formats.h"
#include "roles/common/serde/json/options.h"

struct need {
    bool asked, whole;
    struct need *child; /* per field of the type; NULL: none is asked for */
};

/* A type that was cut down. */
struct cut {
    const struct sc_type *type;
    const uint32_t *at; /* of each field that it had: where it is now; NULL: where it was */
};

/* A lambda around the expression at hand. */
struct scope {
    const struct sc_expr *lambda;
    uint32_t element;           /* its argument that is the parameter for an array's element; 0: none is */
    struct need need;           /* of that */
    const struct sc_type *type; /* likewise, once it is cut down */
    struct scope *up;
};

struct pruner {
    struct scope *scope;
    struct sc_opt *o;
    struct need *needs;            /* per attribute */
    const struct sc_type **types;  /* per attribute: what it was cut down to, or NULL */
    struct { struct cut *v; size_t n, cap; } cuts;
};

static const struct need all = {.asked = true, .whole = true}, presence = {.asked = true};

/* ---- what is asked for ---- */

static struct sc_error *merge(struct pruner *p, struct need *to, const struct need *from, const struct sc_type *t) {
    to->asked |= from->asked;
    to->whole |= from->whole;
    if (to->whole || !from->child) return NULL;
    if (!to->child) SC_TRY_ALLOC(to->child = SC_NEW_N(p->o->a, struct need, t->n_fields));
    for (uint32_t i = 0; i < t->n_fields; i++) SC_TRY(merge(p, &to->child[i], &from->child[i], t->fields[i].type));
    return NULL;
}

/* The need of a type of which one field is asked for as `need` says. */
static struct sc_error *wrap(struct pruner *p, const struct sc_type *t, uint32_t field, const struct need *need, struct need *ret) {
    *ret = presence;
    SC_TRY_ALLOC(ret->child = SC_NEW_N(p->o->a, struct need, t->n_fields));
    ret->child[field] = *need;
    ret->child[field].asked = true;
    return NULL;
}

static struct sc_error *use(struct pruner *p, const struct sc_expr *e, const struct need *need);

/* A field of a struct, or the array of it from an array of structs. */
static struct sc_error *use_field(struct pruner *p, const struct sc_expr *e, const struct need *need) {
    const struct sc_type *t = e->args[0]->type;
    struct need in, up;
    if (t->id != SC_T_ARRAY) {
        SC_TRY(wrap(p, t, e->col, need, &up));
        return use(p, e->args[0], &up);
    }
    SC_TRY(wrap(p, t->fields[0].type, e->col, need->whole ? &all : need->child ? &need->child[0] : &presence, &in));
    SC_TRY(wrap(p, t, 0, &in, &up));
    return use(p, e->args[0], &up);
}

static struct sc_error *use_item(struct pruner *p, const struct sc_expr *e, const struct need *need) {
    const struct sc_type *t = e->args[0]->type;
    struct need up;
    SC_TRY(wrap(p, t, t->n_fields - 1, need, &up));
    if (t->id == SC_T_MAP) up.child[0] = all;
    SC_TRY(use(p, e->args[0], &up));
    return use(p, e->args[1], &all);
}

/* The argument of `call` that is a lambda of the elements of its first, and of nothing else of it; 0: none is. */
static uint32_t element_lambda(const struct sc_expr *call) {
    if (call->kind != SC_X_CALL || call->n_args < 2 || call->args[0]->type->id != SC_T_ARRAY) return 0;
    bool each = call->fn == SC_F_TRANSFORM || call->fn == SC_F_FILTER || call->fn == SC_F_EXISTS || call->fn == SC_F_FORALL;
    uint32_t at = each ? 1 : call->fn == SC_F_AGGREGATE && call->n_args > 2 ? 2 : 0;
    return at && call->args[at]->kind == SC_X_LAMBDA && call->args[at]->n_args > at ? at : 0; /* aggregate's has it second */
}

/* The scope whose element a variable is; NULL for other parameters. */
static struct scope *element_of(const struct pruner *p, const struct sc_expr *var) {
    for (struct scope *s = p->scope; s; s = s->up)
        for (uint32_t i = 1; i < s->lambda->n_args; i++)
            if (s->lambda->args[i]->col == var->col) return i == s->element ? s : NULL;
    return NULL;
}

static struct sc_error *use_body(struct pruner *p, struct scope *s) {
    s->up = p->scope;
    p->scope = s;
    struct sc_error *e = use(p, s->lambda->args[0], &all);
    p->scope = s->up;
    return e;
}

/* The elements are read as far as the lambda does, and whoever gets those that filter keeps. */
static struct sc_error *use_elements(struct pruner *p, const struct sc_expr *e, uint32_t at, const struct need *need) {
    struct scope s = {.lambda = e->args[at], .element = at};
    struct need up;
    for (uint32_t i = 1; i < e->n_args; i++) SC_TRY(i == at ? use_body(p, &s) : use(p, e->args[i], &all));
    SC_TRY(wrap(p, e->args[0]->type, 0, &s.need, &up));
    if (e->fn == SC_F_FILTER) SC_TRY(merge(p, &up, need, e->args[0]->type));
    return use(p, e->args[0], &up);
}

static struct sc_error *use(struct pruner *p, const struct sc_expr *e, const struct need *need) {
    if (e->kind == SC_X_COLUMN) return merge(p, &p->needs[e->col], need, e->type);
    if (e->kind == SC_X_VAR && element_of(p, e)) return merge(p, &element_of(p, e)->need, need, e->type);
    if (e->kind == SC_X_LAMBDA) return use_body(p, &(struct scope){.lambda = e});
    if (element_lambda(e)) return use_elements(p, e, element_lambda(e), need);
    if (e->kind == SC_X_CALL) {
        switch (e->fn) {
        case SC_F_FIELD: return use_field(p, e, need);
        case SC_F_ITEM:
        case SC_F_ELEMENT_AT:
            if (e->args[0]->type->id == SC_T_ARRAY || e->args[0]->type->id == SC_T_MAP) return use_item(p, e, need);
            break;
        case SC_F_SIZE:
        case SC_F_IS_NULL:
        case SC_F_IS_NOT_NULL: return use(p, e->args[0], &presence);
        default: break;
        }
    }
    bool counts = e->kind == SC_X_AGG && e->fn == SC_F_COUNT && !e->distinct;
    for (uint32_t i = 0; i < e->n_args; i++) SC_TRY(use(p, e->args[i], counts ? &presence : &all));
    return e->filter ? use(p, e->filter, &all) : NULL;
}

static struct sc_error *use_all(struct sc_opt *o, const struct sc_expr *e, void *ctx, const struct sc_expr **ret) {
    (void)o;
    *ret = e;
    return use(ctx, e, &all);
}

static struct sc_error *use_out(struct pruner *p, const struct sc_logical *n) {
    for (uint32_t i = 0; i < n->n_out; i++) SC_TRY(merge(p, &p->needs[n->out[i].id], &all, n->out[i].type));
    return NULL;
}

/* A list is read for its elements, as far as these are. */
static struct sc_error *use_list(struct pruner *p, const struct sc_logical *n) {
    const struct sc_expr *list = n->generate.list;
    struct need up = presence;
    SC_TRY_ALLOC(up.child = SC_NEW_N(p->o->a, struct need, list->type->n_fields));
    for (uint32_t i = 0; i < list->type->n_fields; i++) {
        up.child[i] = list->type->id == SC_T_MAP && i == 0 ? all : p->needs[n->out[n->n_out - list->type->n_fields + i].id];
        up.child[i].asked = true;
    }
    return use(p, list, &up);
}

/* Parents first. */
static struct sc_error *collect(struct pruner *p, const struct sc_logical *n) {
    const struct sc_logical *same;
    switch (n->op) {
    case SC_L_PROJECT:
        for (uint32_t i = 0; i < n->n_out; i++) {
            const struct sc_expr *e = n->exprs.exprs[i];
            const struct need *need = &p->needs[n->out[i].id];
            if (e->kind != SC_X_COLUMN || e->col != n->out[i].id) SC_TRY(use(p, e, need->asked ? need : &presence));
        }
        break;
    case SC_L_GENERATE: SC_TRY(use_list(p, n)); break;
    default:
        SC_TRY(sc_opt_map_exprs(p->o, n, use_all, p, &same));
        if (sc_logical_info(n)->input != SC_L_INPUT_BY_POSITION) break;
        for (uint32_t i = 0; i < n->n_children; i++)
            SC_TRY(use_out(p, n->children[i]));
    }
    for (uint32_t i = 0; i < n->n_children; i++) SC_TRY(collect(p, n->children[i]));
    return NULL;
}

/* ---- types ---- */

/* The field that costs least to read where any will do: it tells which rows there are. */
static uint32_t cheapest(const struct sc_type *t, uint32_t *ret_cost) {
    uint32_t best = 0;
    *ret_cost = UINT32_MAX;
    for (uint32_t i = 0; i < t->n_fields; i++) {
        const struct sc_type *f = t->fields[i].type;
        uint32_t cost = f->id == SC_T_VOID ? 64 : sc_phys_size(sc_phys_of(f));
        if (f->n_fields) cheapest(f, &cost);
        if (f->id == SC_T_ARRAY || f->id == SC_T_MAP) cost += 64;
        if (cost >= *ret_cost) continue;
        best = i;
        *ret_cost = cost;
    }
    return best;
}

/* *ret: t itself where all of it is needed. */
static struct sc_error *cut_type(struct pruner *p, const struct sc_type *t, const struct need *need, const struct sc_type **ret) {
    struct sc_arena *a = p->o->a;
    *ret = t;
    if (need->whole || !t->n_fields) return NULL;
    bool is_struct = t->id == SC_T_STRUCT, any = false, same = true;
    struct sc_type *x = SC_NEW(a, struct sc_type);
    struct sc_field *fields = SC_NEW_N(a, struct sc_field, t->n_fields);
    uint32_t *at = SC_NEW_N(a, uint32_t, t->n_fields);
    if (!x || !fields || !at) return sc_error_no_memory();
    *x = *t;
    x->fields = fields;
    x->n_fields = 0;
    for (uint32_t i = 0; need->child && i < t->n_fields; i++) any |= need->child[i].asked;
    uint32_t cost, least = cheapest(t, &cost);
    for (uint32_t i = 0; i < t->n_fields; i++) {
        const struct need *c = need->child ? &need->child[i] : &presence;
        at[i] = x->n_fields;
        if (is_struct && !(any ? c->asked : i == least)) {
            same = false;
            continue;
        }
        if (t->id == SC_T_MAP && i == 0) c = &all;
        fields[x->n_fields] = t->fields[i];
        SC_TRY(cut_type(p, t->fields[i].type, c, &fields[x->n_fields].type));
        same = same && fields[x->n_fields].type == t->fields[i].type;
        x->n_fields++;
    }
    if (same) return NULL;
    SC_TRY_ALLOC(sc_vec_push(a, &p->cuts, ((struct cut){x, is_struct ? at : NULL})));
    *ret = x;
    return NULL;
}

static const struct cut *cut_of(const struct pruner *p, const struct sc_type *t) {
    for (size_t i = 0; i < p->cuts.n; i++)
        if (p->cuts.v[i].type == t) return &p->cuts.v[i];
    return NULL;
}

/* ---- the plan with types cut down ---- */

/* A copy of `e` of another type. */
static struct sc_expr *retyped(struct sc_arena *a, const struct sc_expr *e, const struct sc_type *t) {
    struct sc_expr *x = SC_NEW(a, struct sc_expr);
    if (!x) return NULL;
    *x = *e;
    x->type = t;
    return x;
}

static const struct sc_expr *renumber(struct sc_arena *a, const struct sc_expr *e, const struct pruner *p) {
    const struct scope *s = e->kind == SC_X_VAR ? element_of(p, e) : NULL;
    if (s) return cut_of(p, s->type) ? retyped(a, e, s->type) : e;
    if (element_lambda(e) && e->fn == SC_F_FILTER && cut_of(p, e->args[0]->type)) return retyped(a, e, e->args[0]->type);
    if (e->kind == SC_X_COLUMN) return p->types[e->col] ? retyped(a, e, p->types[e->col]) : e;
    if (e->kind != SC_X_CALL || (e->fn != SC_F_FIELD && e->fn != SC_F_ITEM && e->fn != SC_F_ELEMENT_AT)) return e;
    const struct sc_type *t = e->args[0]->type;
    if (e->fn != SC_F_FIELD) return cut_of(p, t) ? retyped(a, e, t->fields[t->n_fields - 1].type) : e;
    const struct cut *c = cut_of(p, t->id == SC_T_ARRAY ? t->fields[0].type : t);
    if (!c) return e;
    struct sc_expr *x = sc_expr_field(a, e->args[0], c->at[e->col]);
    if (!x) return NULL;
    x->at = e->at;
    x->name = e->name;
    return x;
}

/* As sc_expr_map, but a lambda learns the type of the elements from the array before it. `s`: how it gets them. */
static const struct sc_expr *renumber_tree(struct pruner *p, const struct sc_expr *e, struct scope s) {
    struct sc_arena *a = p->o->a;
    const struct sc_expr **args = NULL, *filter = e->filter;
    const uint32_t at = element_lambda(e);
    bool ok = true;
    s.lambda = e;
    s.up = p->scope;
    if (e->kind == SC_X_LAMBDA) p->scope = &s;
    for (uint32_t i = 0; i < e->n_args && ok; i++) {
        struct scope inner = {0};
        if (at && i == at) inner = (struct scope){.element = at, .type = (args ? args : e->args)[0]->type->fields[0].type};
        const struct sc_expr *arg = renumber_tree(p, e->args[i], inner);
        if (arg != e->args[i] && !args && (args = SC_NEW_N(a, const struct sc_expr *, e->n_args))) memcpy(args, e->args, e->n_args * sizeof *args);
        ok = arg && (args || arg == e->args[i]);
        if (args) args[i] = arg;
    }
    p->scope = s.up;
    if (!ok || (filter && !(filter = renumber_tree(p, filter, (struct scope){0})))) return NULL;
    if (!args && filter == e->filter) return renumber(a, e, p);
    struct sc_expr *copy = retyped(a, e, e->type);
    if (!copy) return NULL;
    if (args) copy->args = args;
    copy->filter = filter;
    return renumber(a, copy, p);
}

static struct sc_error *renumber_expr(struct sc_opt *o, const struct sc_expr *e, void *ctx, const struct sc_expr **ret) {
    (void)o;
    SC_TRY_ALLOC(*ret = renumber_tree(ctx, e, (struct scope){0}));
    return NULL;
}

/* Gives attribute i of a node that was copied before another type. */
static void set_type(struct pruner *p, struct sc_logical *x, uint32_t i, const struct sc_type *t) {
    if (!cut_of(p, t)) return;
    x->out[i].type = p->types[x->out[i].id] = t;
}

/* Does the scan give the same values for some fields of a column of type t, whether or not it reads the others? JSON does unless a
 * mismatch in one field shows elsewhere, or a variant that cannot be built loses the record. */
static bool reads_parts(const struct sc_logical *scan, const struct sc_type *t) {
    const struct sc_relation *r = scan->relation.rel;
    if (sc_table_format_has(r->format, SC_TABLE_SELECTORS)) return true; /* a metadata table */
    if (!sc_format_has(r->format, SC_FORMAT_PARTIAL_RECORDS)) return sc_format_has(r->format, SC_FORMAT_COLUMNAR);
    const struct sc_option *mode = sc_option_find(r->options, r->n_options, "mode");
    const struct sc_option *partial = sc_option_find(r->options, r->n_options, SC_JSON_PARTIAL_RESULTS);
    const struct sc_option *corrupt = sc_option_find(r->options, r->n_options, "columnNameOfCorruptRecord");
    if ((mode && !sc_str_ieqc(mode->value, "PERMISSIVE")) || (partial && !sc_str_ieqc(partial->value, "true"))) return false;
    for (uint32_t i = 0; i < scan->n_out; i++)
        if (sc_str_ieq(r->schema.fields[scan->relation.columns[i]].name, corrupt ? corrupt->value : SC_STR("_corrupt_record"))) return false;
    return !sc_type_has(t, SC_T_VARIANT);
}

static struct sc_error *cut_node(struct sc_opt *o, const struct sc_logical *n, void *ctx, const struct sc_logical **ret) {
    struct pruner *p = ctx;
    SC_TRY(sc_opt_map_exprs(o, n, renumber_expr, ctx, &n));
    *ret = n;
    if (n->op != SC_L_RELATION && n->op != SC_L_PROJECT && n->op != SC_L_GENERATE) return NULL;
    struct sc_logical *x = SC_NEW(o->a, struct sc_logical);
    SC_TRY_ALLOC(x);
    *x = *n;
    SC_TRY_ALLOC(x->out = SC_NEW_N(o->a, struct sc_attr, SC_MAX(n->n_out, 1u)));
    if (n->n_out) memcpy(x->out, n->out, n->n_out * sizeof *n->out);
    *ret = x;
    if (n->op == SC_L_GENERATE) {
        const struct sc_type *t = n->generate.list->type;
        for (uint32_t i = 0; i < t->n_fields; i++) set_type(p, x, n->n_out - t->n_fields + i, t->fields[i].type);
    }
    for (uint32_t i = 0; n->op == SC_L_PROJECT && i < n->n_out; i++) set_type(p, x, i, n->exprs.exprs[i]->type);
    for (uint32_t i = 0; n->op == SC_L_RELATION && i < n->n_out; i++) {
        const struct sc_type *t = n->out[i].type;
        if (t->n_fields && reads_parts(n, t)) SC_TRY(cut_type(p, t, &p->needs[n->out[i].id], &t));
        set_type(p, x, i, t);
    }
    return NULL;
}

static bool has_fields(const struct sc_type *t) {
    if (t->id == SC_T_STRUCT && t->n_fields > 1) return true;
    for (uint32_t i = 0; i < t->n_fields; i++)
        if (has_fields(t->fields[i].type)) return true;
    return false;
}

/* Does a file of the query have a column of which a part could be left out? */
static bool is_worth(const struct sc_logical *n) {
    for (uint32_t i = 0; n->op == SC_L_RELATION && i < n->n_out; i++)
        if (has_fields(n->out[i].type)) return true;
    for (uint32_t i = 0; i < n->n_children; i++)
        if (is_worth(n->children[i])) return true;
    return false;
}

struct sc_error *sc_opt_prune_fields(struct sc_opt *o, const struct sc_logical *in, const struct sc_logical **ret) {
    struct pruner p = {.o = o};
    *ret = in;
    if (!is_worth(in) || !sc_conf_bool(o->env->conf, SC_K_PRUNE_FIELDS)) return NULL;
    SC_TRY_ALLOC(p.needs = SC_NEW_N(o->a, struct need, o->next_id));
    SC_TRY_ALLOC(p.types = SC_NEW_N(o->a, const struct sc_type *, o->next_id));
    SC_TRY(use_out(&p, in));
    SC_TRY(collect(&p, in));
    return sc_opt_map_plan(o, in, cut_node, &p, ret);
}

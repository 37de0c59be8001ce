/* SchemaPruning: of nested columns in files, only the fields that the query looks at are read.
 *
 *   SELECT s.a.b FROM t
 *
 *   t [s: struct<a: struct<b, d>, c>]   ->   t [s: struct<a: struct<b>>]
 *
 * From the root down it is noted which parts of each attribute are asked for: s.a.b asks for one field of one field of
 * s, s IS NULL only for s being there, and anything else for all. From the leaves up types are then cut down, and
 * fields are numbered anew. */
#include "roles/common/plan/table_formats.h"
#include "roles/common/serde/json/options.h"
#include "roles/driver/compiler/optimizer/make.h"

#define LIST_COST 64u /* of reading a list or a column of nulls, in bytes of a plain value */

struct need {
    bool is_asked, is_whole;
    struct need *child; /* for each field of the type; NULL: none is asked for */
};

struct cut { /* a type that was cut down */
    const struct sc_type *type;
    const uint32_t *at; /* of each field that it had: where it is now */
};

struct scope { /* a lambda around the expression at hand */
    const struct sc_expr *lambda;
    uint32_t element;           /* its argument that is the parameter for an array's element; 0: none is */
    struct need need;           /* of that */
    const struct sc_type *type; /* likewise, once it is cut down */
    struct scope *up;
};

struct pruner {
    struct sc_opt *o;
    struct need *needs;           /* by attribute */
    const struct sc_type **types; /* by attribute: what it was cut down to, or NULL */
    struct scope *scope;
    SC_VEC(struct cut) cuts;
};

static const struct need all = {true, true}, presence = {true};

/* ---- what is asked for ---- */

static void merge(struct pruner *p, struct need *to, struct need from, const struct sc_type *t) {
    to->is_asked |= from.is_asked;
    to->is_whole |= from.is_whole;
    if (to->is_whole || !from.child)
        return;
    to->child = to->child ? to->child : SC_MAKE_N(p->o, struct need, t->n_fields);
    for (uint32_t i = 0; to->child && i < t->n_fields; i++)
        merge(p, &to->child[i], from.child[i], t->fields[i].type);
}

/* The need of a type of which one field is asked for. The keys of a map always are. */
static struct need of_field(struct pruner *p, const struct sc_type *t, uint32_t field, struct need need) {
    struct need *child = SC_MAKE_N(p->o, struct need, t->n_fields);
    if (child) {
        child[0] = t->id == SC_T_MAP ? all : child[0];
        child[field] = (struct need){true, need.is_whole, need.child};
    }
    return (struct need){true, false, child};
}

/* The argument of `call` that is a lambda of the elements of its first, and of nothing else of it; 0: none is. */
static uint32_t element_lambda(const struct sc_expr *call) {
    if (call->kind != SC_X_CALL || call->n_args < 2 || call->args[0]->type->id != SC_T_ARRAY)
        return 0;
    const bool is_each =
        call->fn == SC_F_TRANSFORM || call->fn == SC_F_FILTER || call->fn == SC_F_EXISTS || call->fn == SC_F_FORALL;
    const uint32_t at = is_each ? 1 : call->fn == SC_F_AGGREGATE && call->n_args > 2 ? 2 : 0;
    return at && call->args[at]->kind == SC_X_LAMBDA && call->args[at]->n_args > at ? at : 0;
}

/* The scope whose element e is; NULL for other expressions. */
static struct scope *element_of(const struct pruner *p, const struct sc_expr *e) {
    for (struct scope *s = e->kind == SC_X_VAR ? p->scope : NULL; s; s = s->up)
        for (uint32_t i = 1; i < s->lambda->n_args; i++)
            if (s->lambda->args[i]->col == e->col)
                return i == s->element ? s : NULL;
    return NULL;
}

static bool is_item(const struct sc_expr *e) {
    return (sc_expr_is_call(e, SC_F_ITEM) || sc_expr_is_call(e, SC_F_ELEMENT_AT)) &&
           (e->args[0]->type->id == SC_T_ARRAY || e->args[0]->type->id == SC_T_MAP);
}

static void use(struct pruner *p, const struct sc_expr *e, struct need need);

/* Returns what the lambda reads of its element. */
static struct need use_lambda(struct pruner *p, const struct sc_expr *lambda, uint32_t element) {
    struct scope s = {lambda, element, .up = p->scope};
    p->scope = &s;
    use(p, lambda->args[0], all);
    p->scope = s.up;
    return s.need;
}

/* What a call needs of its first argument. */
static struct need of_first(struct pruner *p, const struct sc_expr *e, struct need need) {
    const struct sc_type *t = e->args[0]->type;
    const uint32_t at = element_lambda(e);
    if (at) { /* the elements are read as far as the lambda does, and whoever gets those that filter keeps */
        struct need list = of_field(p, t, 0, use_lambda(p, e->args[at], at));
        merge(p, &list, e->fn == SC_F_FILTER ? need : presence, t);
        return list;
    }
    if (sc_expr_is_call(e, SC_F_FIELD) && t->id == SC_T_ARRAY) {
        const struct need each = need.is_whole ? all : need.child ? need.child[0] : presence;
        return of_field(p, t, 0, of_field(p, t->fields[0].type, e->col, each));
    }
    if (sc_expr_is_call(e, SC_F_FIELD) || is_item(e))
        return of_field(p, t, e->fn == SC_F_FIELD ? e->col : t->n_fields - 1, need);
    const bool counts = sc_expr_is_call(e, SC_F_SIZE) || (e->kind == SC_X_AGG && e->fn == SC_F_COUNT && !e->distinct);
    return counts || sc_expr_is_call(e, SC_F_IS_NULL) || sc_expr_is_call(e, SC_F_IS_NOT_NULL) ? presence : all;
}

static void use(struct pruner *p, const struct sc_expr *e, struct need need) {
    struct scope *s = element_of(p, e);
    if (s || e->kind == SC_X_COLUMN)
        merge(p, s ? &s->need : &p->needs[e->col], need, e->type);
    if (e->kind == SC_X_LAMBDA)
        use_lambda(p, e, 0);
    for (uint32_t i = 0; e->kind != SC_X_LAMBDA && i < e->n_args; i++)
        if (!i || i != element_lambda(e))
            use(p, e->args[i], i ? all : of_first(p, e, need));
    if (e->filter)
        use(p, e->filter, all);
}

static const struct sc_expr *use_all(struct sc_opt *o, const struct sc_expr *e, void *pruner) {
    (void)o;
    use(pruner, e, all);
    return e;
}

static void use_output(struct pruner *p, const struct sc_logical *n) {
    for (uint32_t i = 0; i < n->n_out; i++)
        merge(p, &p->needs[n->out[i].id], all, n->out[i].type);
}

/* Parents first. The list of a generator is read for its elements, as far as these are. */
static void collect(struct pruner *p, const struct sc_logical *n) {
    for (uint32_t i = 0; n->op == SC_L_PROJECT && i < n->n_out; i++) {
        const struct sc_expr *e = n->exprs.exprs[i];
        if (e->kind != SC_X_COLUMN || e->col != n->out[i].id)
            use(p, e, p->needs[n->out[i].id].is_asked ? p->needs[n->out[i].id] : presence);
    }
    if (n->op == SC_L_GENERATE) {
        const struct sc_type *t = n->generate.list->type;
        use(p, n->generate.list, of_field(p, t, t->n_fields - 1, p->needs[n->out[n->n_out - 1].id]));
    } else if (n->op != SC_L_PROJECT) {
        sc_make_with_exprs(p->o, n, use_all, p);
    }
    for (uint32_t i = 0; sc_logical_info(n)->input == SC_L_INPUT_BY_POSITION && i < n->n_children; i++)
        use_output(p, n->children[i]);
    for (uint32_t i = 0; i < n->n_children; i++)
        collect(p, n->children[i]);
}

/* ---- types ---- */

/* The field that costs least to read where any will do: it tells which rows there are. */
static uint32_t cheapest(const struct sc_type *t, uint32_t *ret_cost) {
    uint32_t best = 0;
    *ret_cost = UINT32_MAX;
    for (uint32_t i = 0; i < t->n_fields; i++) {
        const struct sc_type *f = t->fields[i].type;
        uint32_t cost = f->id == SC_T_VOID ? LIST_COST : sc_phys_size(sc_phys_of(f));
        if (f->n_fields)
            cheapest(f, &cost);
        cost += f->id == SC_T_ARRAY || f->id == SC_T_MAP ? LIST_COST : 0;
        best = cost < *ret_cost ? i : best;
        *ret_cost = SC_MIN(cost, *ret_cost);
    }
    return best;
}

/* t itself if all of it is needed. */
static const struct sc_type *cut_type(struct pruner *p, const struct sc_type *t, struct need need) {
    if (need.is_whole || !t->n_fields)
        return t;
    struct sc_type *x = SC_MAKE_N(p->o, struct sc_type, 1);
    struct sc_field *fields = SC_MAKE_N(p->o, struct sc_field, t->n_fields);
    uint32_t *at = SC_MAKE_N(p->o, uint32_t, t->n_fields), n = 0, cost;
    const uint32_t least = cheapest(t, &cost);
    bool is_any_asked = false, is_same = true;
    if (!x || !fields || !at)
        return t;
    for (uint32_t i = 0; need.child && i < t->n_fields; i++)
        is_any_asked |= need.child[i].is_asked;
    for (uint32_t i = 0; i < t->n_fields; i++) {
        const struct need own = t->id == SC_T_MAP && !i ? all : need.child ? need.child[i] : presence;
        at[i] = n;
        if (t->id == SC_T_STRUCT && !(is_any_asked ? own.is_asked : i == least))
            continue;
        fields[n] = t->fields[i];
        is_same &= (fields[n++].type = cut_type(p, t->fields[i].type, own)) == t->fields[i].type;
    }
    if (is_same && n == t->n_fields)
        return t;
    *x = *t;
    x->fields = fields;
    x->n_fields = n;
    SC_APPEND(p->o, &p->cuts, ((struct cut){x, at}));
    return x;
}

static const struct cut *cut_of(const struct pruner *p, const struct sc_type *t) {
    for (size_t i = 0; i < p->cuts.n; i++)
        if (p->cuts.v[i].type == t)
            return &p->cuts.v[i];
    return NULL;
}

/* ---- the plan with types cut down ---- */

/* Of one node whose arguments are done. */
static const struct sc_expr *renumber(const struct pruner *p, const struct sc_expr *e) {
    const struct sc_type *first = e->n_args ? e->args[0]->type : NULL;
    const struct scope *s = element_of(p, e);
    struct sc_expr x = *e;
    if (first && sc_expr_is_call(e, SC_F_FIELD)) {
        const struct cut *c = cut_of(p, first->id == SC_T_ARRAY ? first->fields[0].type : first);
        if (!c)
            return e;
        x = *sc_made_expr(p->o, sc_expr_field(p->o->a, e->args[0], c->at[e->col]));
        x.at = e->at;
        x.name = e->name;
        return sc_make_expr(p->o, &x);
    }
    if (e->kind == SC_X_COLUMN && p->types[e->col])
        x.type = p->types[e->col];
    else if (s && cut_of(p, s->type))
        x.type = s->type;
    else if (first && (is_item(e) || (element_lambda(e) && e->fn == SC_F_FILTER)) && cut_of(p, first))
        x.type = is_item(e) ? first->fields[first->n_fields - 1].type : first;
    return x.type == e->type ? e : sc_make_expr(p->o, &x);
}

/* As sc_make_transformed, but a lambda learns the type of the elements from the array before it, in `s`. */
static const struct sc_expr *renumber_tree(struct pruner *p, const struct sc_expr *e, struct scope s) {
    const uint32_t at = element_lambda(e);
    struct sc_expr x = *e;
    const struct sc_expr **args = SC_MAKE_N(p->o, const struct sc_expr *, e->n_args);
    s.lambda = e;
    s.up = p->scope;
    p->scope = e->kind == SC_X_LAMBDA ? &s : p->scope;
    for (uint32_t i = 0; args && i < e->n_args && !p->o->error; i++) {
        const bool takes_elements = at && i == at;
        const struct scope inner = {.element = takes_elements ? at : 0,
                                    .type = takes_elements ? args[0]->type->fields[0].type : NULL};
        x.args = (args[i] = renumber_tree(p, e->args[i], inner)) == e->args[i] ? x.args : args;
    }
    p->scope = s.up;
    x.filter = e->filter ? renumber_tree(p, e->filter, (struct scope){0}) : NULL;
    e = x.args == e->args && x.filter == e->filter ? e : sc_make_expr(p->o, &x);
    return p->o->error ? e : renumber(p, e);
}

static const struct sc_expr *renumber_expr(struct sc_opt *o, const struct sc_expr *e, void *pruner) {
    (void)o;
    return renumber_tree(pruner, e, (struct scope){0});
}

/* Does the scan give the same values for some fields of a column of type t, whether or not it reads the others? JSON
 * does unless a mismatch in one field shows elsewhere, or a variant that cannot be built loses the record. */
static bool reads_parts(const struct sc_logical *scan, const struct sc_type *t) {
    const struct sc_relation *r = scan->relation.rel;
    if (sc_table_format_has(r->format, SC_TABLE_SELECTORS)) /* a metadata table */
        return true;
    if (!sc_format_has(r->format, SC_FORMAT_PARTIAL_RECORDS))
        return sc_format_has(r->format, SC_FORMAT_COLUMNAR);
    const struct sc_option *mode = sc_option_find(r->options, r->n_options, "mode");
    const struct sc_option *partial = sc_option_find(r->options, r->n_options, SC_JSON_PARTIAL_RESULTS);
    const struct sc_option *corrupt = sc_option_find(r->options, r->n_options, "columnNameOfCorruptRecord");
    bool reads = (!mode || sc_str_ieqc(mode->value, "PERMISSIVE")) && (!partial || sc_str_ieqc(partial->value, "true"));
    for (uint32_t i = 0; reads && i < scan->n_out; i++)
        reads = !sc_str_ieq(r->schema.fields[scan->relation.columns[i]].name,
                            corrupt ? corrupt->value : SC_STR("_corrupt_record"));
    return reads && !sc_type_has(t, SC_T_VARIANT);
}

static const struct sc_type *output_type(struct pruner *p, const struct sc_logical *n, uint32_t i) {
    const struct sc_type *t = n->out[i].type, *list = n->op == SC_L_GENERATE ? n->generate.list->type : NULL;
    if (list)
        return i + list->n_fields >= n->n_out ? list->fields[i + list->n_fields - n->n_out].type : t;
    if (n->op == SC_L_PROJECT)
        return n->exprs.exprs[i]->type;
    return t->n_fields && reads_parts(n, t) ? cut_type(p, t, p->needs[n->out[i].id]) : t;
}

static const struct sc_logical *cut_plan(struct pruner *p, const struct sc_logical *n) {
    const struct sc_logical **inputs = SC_MAKE_N(p->o, const struct sc_logical *, n->n_children);
    for (uint32_t i = 0; inputs && i < n->n_children; i++)
        inputs[i] = cut_plan(p, n->children[i]);
    n = sc_make_with_exprs(p->o, sc_make_with_children(p->o, n, inputs), renumber_expr, p);
    if (n->op != SC_L_RELATION && n->op != SC_L_PROJECT && n->op != SC_L_GENERATE)
        return n;
    struct sc_logical x = *n;
    x.out = SC_MAKE_N(p->o, struct sc_attr, n->n_out);
    for (uint32_t i = 0; x.out && i < n->n_out; i++) {
        const struct sc_type *t = output_type(p, n, i);
        x.out[i] = n->out[i];
        if (cut_of(p, t))
            x.out[i].type = p->types[x.out[i].id] = t;
    }
    return sc_make_node(p->o, &x);
}

static bool has_fields(const struct sc_type *t) {
    bool has = t->id == SC_T_STRUCT && t->n_fields > 1;
    for (uint32_t i = 0; i < t->n_fields && !has; i++)
        has = has_fields(t->fields[i].type);
    return has;
}

static bool reads_fields(const struct sc_logical *n) {
    bool reads = false;
    for (uint32_t i = 0; n->op == SC_L_RELATION && i < n->n_out && !reads; i++)
        reads = has_fields(n->out[i].type);
    for (uint32_t i = 0; i < n->n_children && !reads; i++)
        reads = reads_fields(n->children[i]);
    return reads;
}

const struct sc_logical *sc_opt_prune_fields(struct sc_opt *o, const struct sc_logical *n) {
    if (!reads_fields(n) || !sc_conf_bool(o->env->conf, SC_K_PRUNE_FIELDS))
        return n;
    struct pruner p = {o, SC_MAKE_N(o, struct need, o->next_id), SC_MAKE_N(o, const struct sc_type *, o->next_id)};
    if (!p.needs || !p.types)
        return n;
    use_output(&p, n);
    collect(&p, n);
    return cut_plan(&p, n);
}

/* Which tables a query names: all that are missing are asked for at once, views included as their texts arrive. */
#include "analyzer.h"
#include "expression/expression.h"
#include "functions/functions.h"
#include "relation/relation.h"
#include "roles/common/conf/catalogs.h"
#include "roles/common/plan/table_formats.h"
#include "roles/driver/compiler/needs.h"
#include "versions.h"

/* ---- names of tables ------------------------------------------------------------------------------------------------------- */

#define CTE_POLICY "spark.sql.legacy.ctePrecedencePolicy" /* CORRECTED; LEGACY; EXCEPTION */
static bool has_policy(const struct sc_an *an, const char *policy) {
    const char *v = an->env->conf ? sc_conf_get(an->env->conf, CTE_POLICY) : NULL;
    return v && sc_str_ieqc(sc_str_c(v), policy);
}

/* Is `in` defined within another definition or subquery of an expression than `out`? There the outer name won, once. */
static bool is_apart(const struct sc_cte_scope *in, const struct sc_cte_scope *out) {
    return in->around.cte_depth != out->around.cte_depth || in->around.outer != out->around.outer;
}

const struct sc_cte_scope *sc_an_find_cte(const struct sc_an *an, const struct sc_around *around, const struct sc_ast_name *name) {
    const struct sc_cte_scope *found = NULL;
    if (name->n != 1) return NULL;
    for (const struct sc_cte_scope *c = around->ctes; c; c = c->up) {
        if (!sc_an_name_eq(an, c->cte->alias.name, name->parts[0]) || (found && !is_apart(found, c))) continue;
        if (!has_policy(an, "LEGACY")) return c;
        if (around->cte_depth > c->around.cte_depth) continue; /* not from a definition inside a later one */
        if (found && found->around.cte_depth != c->around.cte_depth) return c; /* out of one definition only */
        found = c;
    }
    return found;
}

/* Puts the current catalog before a name that is relative to it, if that is a named one. */
static struct sc_error *name_catalog(struct sc_an *an, struct sc_name_parts *name, struct sc_fact_request *r) {
    const struct sc_str current = sc_path_namespace(r->schema);
    const struct sc_name_parts given = *name;
    r->is_of_named_catalog = name->n > 1 && sc_conf_is_named_catalog(an->env->conf, name->v[0]);
    if (r->is_of_named_catalog || !current.n || (name->n > 1 && sc_names_session_catalog(name->v[0]))) return NULL;
    r->is_of_named_catalog = true;
    if (name->n == 1 || sc_names_session(name->v, name->n)) return NULL;
    SC_TRY(sc_name_unmark(an->a, current, name));
    name->n = 1;
    return sc_name_append(an->a, name, given);
}

struct sc_error *sc_an_request(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r, struct sc_fact_request *ret) {
    struct sc_name_parts name = {r->table.name.parts, r->table.name.n};
    *ret = (struct sc_fact_request){.schema = around->schema, .lasting = around->lasting, .definer = around->definer, .n_options = r->table.n_options, .options = r->table.options, .is_stream = r->table.is_stream};
    ret->is_path = (name.n == 2 && sc_format_find(name.v[0]) != NULL) || sc_names_table_path(name.v, name.n);
    if (!ret->is_path) SC_TRY(name_catalog(an, &name, ret));
    if (name.n > 3 && !ret->is_of_named_catalog && !(name.n == 4 && sc_is_table_selector(name.v[3])))
        return sc_error_at(SC_ERR(SINGLE_NAMESPACE, {"sessionCatalog", "spark_catalog"}, {"namespace", sc_an_quote(an, name.v, name.n - 1)}), r->table.name.at);
    if (name.n > 3) SC_TRY(sc_name_append(an->a, &ret->longer, name));
    ret->n_parts = SC_MIN(name.n, 3u);
    memcpy(ret->parts + 3 - ret->n_parts, name.v + name.n - ret->n_parts, ret->n_parts * sizeof *name.v);
    if (ret->is_path) ret->n_parts = 2;
    return sc_an_time_travel(an, around, r, ret);
}

static bool same_options(const struct sc_fact_request *x, const struct sc_fact_request *y) {
    if (x->n_options != y->n_options) return false;
    for (uint32_t i = 0; i < x->n_options; i++)
        if (!sc_str_ieq(x->options[i].key, y->options[i].key) || !sc_str_eq(x->options[i].value, y->options[i].value)) return false;
    return true;
}

bool sc_an_same_request(const struct sc_fact_request *x, const struct sc_fact_request *y) {
    if (x->n_parts != y->n_parts || x->is_path != y->is_path || x->is_routine != y->is_routine || x->lasting != y->lasting || !same_options(x, y)) return false;
    if (!x->graph != !y->graph || x->is_stream != y->is_stream || !sc_str_eq(x->definer, y->definer)) return false;
    if (x->is_bytes || y->is_bytes) return x->is_bytes == y->is_bytes && x->is_python_call == y->is_python_call && sc_str_eq(x->parts[2], y->parts[2]);
    if (x->n_parts == 1 && !sc_str_ieq(x->schema, y->schema)) return false;
    if (x->is_path) return sc_str_ieq(x->parts[1], y->parts[1]) && sc_str_eq(x->parts[2], y->parts[2]);
    if (x->is_of_named_catalog != y->is_of_named_catalog || x->longer.n != y->longer.n) return false;
    const struct sc_name_parts of_x = sc_request_name(x), of_y = sc_request_name(y);
    for (uint32_t i = 0; i < of_x.n; i++) { /* case matters in the names of branches and tags too */
        bool is_exact = x->is_of_named_catalog || (i && i == of_x.n - 1 && sc_is_table_selector(of_x.v[i]));
        if (!(is_exact ? sc_str_eq : sc_str_ieq)(of_x.v[i], of_y.v[i])) return false;
    }
    return !x->is_of_named_catalog || (x->n_parts > 1 && !sc_names_session(of_x.v, of_x.n)) || sc_str_eq(x->schema, y->schema);
}

const struct sc_fact *sc_an_fact(const struct sc_an *an, const struct sc_fact_request *r) {
    for (uint32_t i = 0; an->facts && i < an->facts->n; i++)
        if (sc_an_same_request(&an->facts->v[i].what, r)) return &an->facts->v[i];
    return NULL;
}

static bool same_permit(const struct sc_permit *x, const struct sc_permit *y) {
    return x->privilege == y->privilege && x->securable == y->securable && x->revision == y->revision && sc_str_eq(x->name, y->name) &&
           sc_str_eq(x->holder, y->holder);
}

struct sc_error *sc_an_permit(struct sc_an *an, const struct sc_permit *p) {
    if (!p) return NULL;
    for (size_t i = 0; i < an->permits.n; i++)
        if (same_permit(an->permits.v[i], p)) return NULL;
    if (an->env->check) SC_TRY(an->env->check(an->env->check_arg, p));
    if (an->keeps) SC_TRY_ALLOC(sc_vec_push(an->a, &an->permits, p));
    return NULL;
}

struct sc_error *sc_an_permit_code(struct sc_an *an) {
    static const struct sc_permit code = {SC_PRIVILEGE_RUN_CODE, .purpose = "for Python and Java functions, TRANSFORM and reflect"};
    return sc_an_permit(an, &code);
}

/* Nothing of the caller's session may take the place of what runs with its owner's rights. */
struct sc_around sc_an_inside(const struct sc_fact *f, uint32_t view_depth) {
    return (struct sc_around){.schema = f->routine ? f->routine->at_schema : f->view.schema, .lasting = f->lasting || f->definer.n,
                              .definer = f->definer, .view_depth = view_depth};
}

struct sc_error *sc_an_put_barrier(struct sc_an *an, const struct sc_around *inside, const struct sc_logical **plan) {
    if (!inside->definer.n || sc_str_eq(inside->definer, an->env->user)) return NULL;
    SC_TRY_ALLOC(*plan = sc_an_node(an, SC_L_BARRIER, plan, 1, (*plan)->out, (*plan)->n_out));
    return NULL;
}

const struct sc_ast_query *sc_an_view_query(const struct sc_an *an, const struct sc_fact *f) {
    for (size_t i = 0; i < an->views.n; i++)
        if (an->views.v[i].fact == f) return an->views.v[i].statement->query;
    return NULL;
}

/* Under the policy EXCEPTION no definition hides one that would have won before. */
static struct sc_error *check_policy(const struct sc_an *an, const struct sc_around *around, const struct sc_cte_scope *in) {
    if (!around->ctes || !has_policy(an, "EXCEPTION")) return NULL;
    for (const struct sc_cte_scope *out = around->ctes; out; out = out->up)
        if (sc_an_name_eq(an, out->cte->alias.name, in->cte->alias.name) && is_apart(in, out))
            return sc_error_at(SC_ERR(AMBIGUOUS_CTE, {"name", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(in->cte->alias.name))}, {"config", CTE_POLICY}), in->cte->at);
    return NULL;
}

struct sc_error *sc_an_with(struct sc_an *an, const struct sc_around *around, const struct sc_ast_query *q, struct sc_around *ret) {
    *ret = *around;
    if (q->recursive && has_policy(an, "LEGACY")) return sc_error_at(SC_ERR(RECURSIVE_LEGACY), q->at);
    for (uint32_t i = 0; i < q->n_ctes; i++) {
        struct sc_cte_scope *c = SC_NEW(an->a, struct sc_cte_scope);
        SC_TRY_ALLOC(c);
        *c = (struct sc_cte_scope){.cte = &q->ctes[i], .up = ret->ctes, .around = *ret, .use = SC_NEW(an->a, struct sc_cte_use)};
        SC_TRY_ALLOC(c->use);
        c->around.cte_depth++;
        if (q->recursive && sc_an_mentions(an, c->cte->query, c->cte->alias.name)) {
            SC_TRY_ALLOC(c->round = SC_NEW(an->a, struct sc_an_round));
            c->around.ctes = c; /* it sees itself */
        }
        for (uint32_t j = 0; j < i; j++)
            if (sc_an_name_eq(an, q->ctes[j].alias.name, c->cte->alias.name))
                return sc_error_at(SC_ERR(DUPLICATED_CTE, {"duplicateNames", sc_an_quote(an, &c->cte->alias.name, 1)}), c->cte->at);
        SC_TRY(check_policy(an, around, c));
        ret->ctes = c;
    }
    return NULL;
}

/* ---- the walk ---------------------------------------------------------------------------------------------------------------- */

struct walk {
    struct sc_an *an;
    const struct walk *up;      /* the view that holds this one */
    const struct sc_fact *view;
};

static struct sc_error *walk_query(const struct walk *w, const struct sc_ast_query *q, const struct sc_around *around);
static struct sc_error *walk_rel(const struct walk *w, const struct sc_ast_rel *r, const struct sc_around *around);

static struct sc_error *want(struct sc_an *an, const struct sc_fact_request *r) {
    for (size_t i = 0; i < an->needs.n; i++)
        if (sc_an_same_request(&an->needs.v[i], r)) return NULL;
    SC_TRY_ALLOC(sc_vec_push(an->a, &an->needs, *r));
    return NULL;
}

/* A function that is none of ours: asked for, then looked into, once. */
static struct sc_error *walk_call(const struct walk *w, const struct sc_ast_expr *x, const struct sc_around *around) {
    struct sc_an *an = w->an;
    struct sc_fact_request r;
    const struct sc_ast_statement *s;
    struct sc_ast_name name = x->name;
    if (name.identifier) SC_TRY(sc_an_identifier(an, around, &x->name, &name));
    if (!name.n || name.n > 3 || x->form == SC_FORM_OPERATOR || (name.n == 1 && sc_an_is_builtin(name.parts[0]))) return NULL;
    if (sc_an_is_iceberg_function(an, &name)) return NULL;
    sc_an_routine_request(around, &name, &r);
    const struct sc_fact *f = sc_an_fact(an, &r);
    if (!f) return want(an, &r);
    if (f->kind != SC_FACT_ROUTINE) return NULL;
    for (size_t i = 0; i < an->routines.n; i++)
        if (an->routines.v[i].routine == f->routine) return NULL;
    const struct sc_around inside = sc_an_inside(f, 0);
    if (sc_routine_is_java(f->routine)) return NULL;
    SC_TRY(sc_an_routine_body(an, f->routine, &s));
    SC_TRY(walk_query(w, s->query, &inside));
    for (uint32_t i = 0; i < f->routine->n_params; i++) {
        if (!f->routine->params[i].default_sql.n) continue;
        SC_TRY(sc_an_routine_default(an, f->routine, i, &s));
        SC_TRY(walk_query(w, s->query, &inside));
    }
    return NULL;
}

static struct sc_error *walk_expr(const struct walk *w, const struct sc_ast_expr *x, const struct sc_around *around);

static struct sc_error *walk_window(const struct walk *w, const struct sc_ast_window *win, const struct sc_around *around) {
    for (uint32_t i = 0; i < win->n_partition; i++) SC_TRY(walk_expr(w, win->partition[i], around));
    for (uint32_t i = 0; i < win->n_order; i++) SC_TRY(walk_expr(w, win->order[i].expr, around));
    return NULL;
}

static struct sc_error *walk_expr(const struct walk *w, const struct sc_ast_expr *x, const struct sc_around *around) {
    if (!x) return NULL;
    w->an->asks_origin |= sc_an_asks_origin(x);
    w->an->asks_metadata_columns |= sc_an_asks_metadata_column(x);
    if (x->kind == SC_A_CALL) SC_TRY(walk_call(w, x, around));
    const struct sc_ast_expr *operand = x->kind == SC_A_CASE ? sc_an_case_operand(x) : NULL;
    SC_TRY(walk_expr(w, operand, around));
    for (uint32_t i = 0; i < x->n_args; i++) {
        bool condition = operand && !(i & 1) && i + 1 < x->n_args;
        SC_TRY(walk_expr(w, condition ? x->args[i]->args[1] : x->args[i], around));
    }
    bool has_query = x->kind == SC_A_SUBQUERY || x->kind == SC_A_EXISTS || x->kind == SC_A_IN_QUERY || x->kind == SC_A_TABLE_ARG;
    if (has_query) SC_TRY(walk_query(w, x->query, around));
    for (uint32_t i = 0; x->more && i < x->more->n_within; i++) SC_TRY(walk_expr(w, x->more->within[i].expr, around));
    if (x->more && x->more->over) SC_TRY(walk_window(w, x->more->over, around));
    return x->more ? walk_expr(w, x->more->filter, around) : NULL;
}

/* A statement that runs it reads the files that its tables have now. */
static struct sc_error *walk_resolved(const struct walk *w, const struct sc_resolved *r) {
    for (uint32_t i = 0; i < r->n_tables && !w->an->keeps; i++)
        if (!sc_an_fact(w->an, r->tables[i])) SC_TRY(want(w->an, r->tables[i]));
    return NULL;
}

/* Once for each view, though it may be named often. */
static struct sc_error *walk_view(const struct walk *w, const struct sc_fact *f) {
    struct sc_an *an = w->an;
    uint32_t depth = 1;
    if (f->resolved) return walk_resolved(w, f->resolved);
    for (const struct walk *u = w; u->view; u = u->up, depth++)
        if (u->view == f) return SC_ERR(RECURSIVE_VIEW, {"viewIdent", sc_an_quote(an, f->what.parts + 3 - f->what.n_parts, f->what.n_parts)});
    if (sc_an_view_query(an, f)) return NULL;
    const char *said = an->env->conf ? sc_conf_get(an->env->conf, "spark.sql.view.maxNestedViewDepth") : NULL;
    uint32_t most = said ? SC_MIN((uint32_t)strtoul(said, NULL, 10), SC_AN_VIEW_DEPTH_MAX) : SC_AN_VIEW_DEPTH_MAX;
    if (depth > most)
        return SC_ERR(VIEW_TOO_DEEP, {"viewName", sc_an_quote(an, f->what.parts + 3 - f->what.n_parts, f->what.n_parts)},
                      {"maxNestedDepth", SC_F("%u", most)});
    struct sc_ast_statement *s;
    struct sc_an_mode was;
    struct sc_error *e = sc_an_enter_view_settings(an, f->view.settings, &was);
    if (!e) e = sc_parse_view(an->a, an->env->conf, f->view.text, &s);
    sc_an_leave_settings(an, &was);
    SC_TRY(e);
    if (s->kind != SC_S_QUERY) return SC_ERR(INTERNAL_ERROR, {"message", "The stored definition of a view is not a query."});
    SC_TRY_ALLOC(sc_vec_push(an->a, &an->views, ((struct sc_an_view){f, s})));
    const struct sc_around inside = sc_an_inside(f, 0);
    return walk_query(&(struct walk){an, w, f}, s->query, &inside);
}

static struct sc_error *walk_table(const struct walk *w, const struct sc_ast_rel *r, const struct sc_around *around) {
    struct sc_an *an = w->an;
    SC_TRY(sc_an_named_table(an, around, &r));
    const struct sc_cte_scope *c = sc_an_find_cte(an, around, &r->table.name);
    if (c) return sc_an_note_named(an, c->cte);
    struct sc_fact_request request;
    SC_TRY(sc_an_request(an, around, r, &request));
    const struct sc_fact *f = sc_an_fact(an, &request);
    if (f && f->kind == SC_FACT_VIEW) SC_TRY(sc_an_note_named(an, f));
    if (f) return f->kind == SC_FACT_VIEW ? walk_view(w, f) : NULL;
    return want(an, &request);
}

static struct sc_error *walk_group(const struct walk *w, const struct sc_ast_group *g, const struct sc_around *around) {
    for (uint32_t i = 0; i < g->n_parts; i++) SC_TRY(walk_group(w, &g->parts[i], around));
    return walk_expr(w, g->expr, around);
}

static struct sc_error *walk_select(const struct walk *w, const struct sc_ast_select *s, const struct sc_around *around) {
    for (uint32_t i = 0; i < s->n_items; i++) SC_TRY(walk_expr(w, s->items[i], around));
    if (s->from) SC_TRY(walk_rel(w, s->from, around));
    for (uint32_t i = 0; i < s->n_groups; i++) SC_TRY(walk_group(w, &s->groups[i], around));
    for (uint32_t i = 0; i < s->n_windows; i++) SC_TRY(walk_window(w, s->windows[i], around));
    for (uint32_t i = 0; s->repartition && i < s->repartition->n_keys; i++)
        SC_TRY(walk_expr(w, s->repartition->keys[i].expr, around));
    SC_TRY(walk_expr(w, s->where, around));
    SC_TRY(walk_expr(w, s->qualify, around));
    return walk_expr(w, s->having, around);
}

static struct sc_error *walk_rel(const struct walk *w, const struct sc_ast_rel *r, const struct sc_around *around) {
    switch (r->kind) {
    case SC_R_TABLE: return walk_table(w, r, around);
    case SC_R_QUERY: return walk_query(w, r->query, around);
    case SC_R_JOIN:
        SC_TRY(walk_rel(w, r->join.left, around));
        SC_TRY(walk_rel(w, r->join.right, around));
        SC_TRY(walk_expr(w, r->join.match, around));
        return walk_expr(w, r->join.on, around);
    case SC_R_VALUES:
        for (uint32_t i = 0; i < r->values.n; i++) SC_TRY(walk_expr(w, r->values.rows[i], around));
        return NULL;
    case SC_R_FUNCTION:
        SC_TRY(walk_expr(w, r->function, around));
        SC_TRY(sc_an_changes_table(w->an, around, r, &r));
        return r ? walk_table(w, r, around) : NULL;
    case SC_R_SELECT: return walk_select(w, r->select, around);
    case SC_R_SETOP:
        for (uint32_t i = 0; i < r->setop.n; i++) SC_TRY(walk_rel(w, r->setop.inputs[i], around));
        return NULL;
    case SC_R_LATERAL_VIEW:
        SC_TRY(walk_rel(w, r->lateral_view.input, around));
        return walk_expr(w, r->lateral_view.generator, around);
    case SC_R_PIVOT:
        for (uint32_t i = 0; i < r->pivot.n_aggs; i++) SC_TRY(walk_expr(w, r->pivot.aggs[i], around));
        for (uint32_t i = 0; i < r->pivot.n_values; i++) SC_TRY(walk_expr(w, r->pivot.values[i], around));
        for (uint32_t i = 0; i < r->pivot.n_groups; i++) SC_TRY(walk_expr(w, r->pivot.groups[i], around));
        return walk_rel(w, r->pivot.input, around);
    case SC_R_RESOLVED: return walk_resolved(w, r->resolved);
    case SC_R_NATIVE: return walk_rel(w, r->native.input, around);
    case SC_R_PYTHON: return walk_rel(w, r->python.input, around);
    case SC_R_STREAMING:
        if (r->streaming.is_watermark) SC_TRY(walk_expr(w, r->streaming.columns[0], around));
        return walk_rel(w, r->streaming.input, around);
    case SC_R_UNPIVOT: return walk_rel(w, r->unpivot.input, around);
    case SC_R_TRANSFORM: return walk_rel(w, r->transform.input, around);
    default: return NULL; /* refused later */
    }
}

static struct sc_error *walk_query(const struct walk *w, const struct sc_ast_query *q, const struct sc_around *around) {
    struct sc_around in;
    SC_TRY(sc_an_with(w->an, around, q, &in));
    for (const struct sc_cte_scope *c = in.ctes; c != around->ctes; c = c->up) SC_TRY(walk_query(w, c->cte->query, &c->around));
    SC_TRY(walk_rel(w, q->body, &in));
    for (uint32_t i = 0; i < q->n_order; i++) SC_TRY(walk_expr(w, q->order[i].expr, &in));
    for (uint32_t i = 0; i < q->n_distribute; i++)
        SC_TRY(walk_expr(w, q->distribute[i], &in));
    SC_TRY(walk_expr(w, q->limit, &in));
    return walk_expr(w, q->offset, &in);
}

struct sc_error *sc_an_collect(struct sc_an *an, const struct sc_ast_query *q, const struct sc_around *around) {
    return walk_query(&(struct walk){.an = an}, q, around);
}

struct sc_error *sc_view_needs(struct sc_arena *a, const struct sc_fact *view, const struct sc_compile_env *env,
                               const struct sc_facts *facts, struct sc_analysis *ret) {
    struct sc_an an = {.a = a, .env = env, .facts = facts, .types = sc_an_lattice(a, env->conf), .next_id = 1};
    SC_TRY(walk_view(&(struct walk){.an = &an}, view));
    *ret = (struct sc_analysis){.n_needs = (uint32_t)an.needs.n, .needs = an.needs.v};
    return NULL;
}

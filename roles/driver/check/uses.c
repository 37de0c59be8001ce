#include "uses.h"

#include "base/json_writer.h"
#include "base/warn.h"
#include "roles/driver/catalog/catalog.h"
#include "roles/driver/compiler/builtins.h"
#include "roles/driver/compiler/compile.h"
#include "roles/common/conf/refusals/refusals.h"

/* A node may have several parents, so that a walk of nested CASE x WHEN … would take exponential time. */
#define VISITS_MAX 4000000u

struct walk {
    struct sc_buf *out;
    struct sc_str text;
    size_t base; /* of the statement at hand, in `text` */
    uint32_t visits;
};

static void walk_query(struct walk *w, const struct sc_ast_query *q);
static void walk_expr(struct walk *w, const struct sc_ast_expr *x);
static void walk_statement(struct walk *w, const struct sc_ast_statement *s);

size_t sc_check_offset(struct sc_str text, size_t from, struct sc_str part) {
    const char *found = part.n && from < text.n ? memmem(text.p + from, text.n - from, part.p, part.n) : NULL;
    return found ? (size_t)(found - text.p) : from;
}

static void open_use(struct walk *w, const char *kind, struct sc_error_place at) {
    sc_json_open(w->out, NULL, '{');
    sc_json_string(w->out, "kind", kind);
    sc_json_uint(w->out, "at", w->base + at.start);
    sc_json_open(w->out, "words", '[');
}

static void close_use(struct walk *w) {
    sc_json_close(w->out, ']');
    sc_json_close(w->out, '}');
}

static void put_use(struct walk *w, const char *kind, struct sc_error_place at, const struct sc_str *words, size_t n) {
    open_use(w, kind, at);
    for (size_t i = 0; i < n; i++)
        sc_json_str(w->out, NULL, words[i]);
    close_use(w);
}

/* Takes the error, which may be NULL. */
static void put_refusal(struct walk *w, struct sc_error_place at, struct sc_error *e) {
    char message[SC_WARNING_MAX_BYTES];
    if (!e)
        return;
    sc_error_message(e, message, sizeof message);
    put_use(w, "refused", at, (const struct sc_str[]){sc_str_c(message)}, 1);
    sc_error_free(e);
}

static void put_path(struct walk *w, struct sc_error_place at, struct sc_str path) {
    if (path.n)
        put_use(w, "path", at, &path, 1);
}

static void put_source(struct walk *w, struct sc_error_place at, struct sc_str format, const struct sc_option *options,
                       uint32_t n) {
    if (!format.n)
        return;
    put_refusal(w, at, sc_refuse_options(format, options, n));
    open_use(w, "source", at);
    sc_json_str(w->out, NULL, format);
    for (uint32_t i = 0; i < n; i++)
        sc_json_str(w->out, NULL, options[i].key);
    close_use(w);
}

static void put_catalog(struct walk *w, const struct sc_ast_name *name) {
    if (!sc_str_ieqc(name->parts[0], SC_CATALOG_NAME) && !sc_str_ieqc(name->parts[0], "system"))
        put_use(w, "catalog", name->at, name->parts, 1);
}

static void put_table(struct walk *w, const struct sc_ast_name *name) {
    if (name->n == 2)
        put_use(w, "table", name->at, name->parts, 2);
    else if (name->n > 2)
        put_catalog(w, name);
}

/* ---- expressions ---- */

static void walk_exprs(struct walk *w, const struct sc_ast_expr *const *v, uint32_t n) {
    for (uint32_t i = 0; i < n; i++)
        walk_expr(w, v[i]);
}

static void walk_sorts(struct walk *w, const struct sc_ast_sort *v, uint32_t n) {
    for (uint32_t i = 0; i < n; i++)
        walk_expr(w, v[i].expr);
}

static void walk_window(struct walk *w, const struct sc_ast_window *window) {
    walk_exprs(w, window->partition, window->n_partition);
    walk_sorts(w, window->order, window->n_order);
}

static bool is_builtin(const struct sc_ast_name *name) {
    return (name->n == 1 || sc_str_ieqc(name->parts[name->n - 2], "builtin")) &&
           sc_is_builtin_function(name->parts[name->n - 1]);
}

static void walk_expr(struct walk *w, const struct sc_ast_expr *x) {
    if (!x || w->visits == VISITS_MAX)
        return;
    w->visits++;
    if (x->kind == SC_A_CALL && x->form == SC_FORM_CALL && x->name.n && !is_builtin(&x->name))
        put_use(w, "function", x->at, x->name.parts, x->name.n);
    walk_exprs(w, x->args, x->n_args);
    if (x->kind == SC_A_SUBQUERY || x->kind == SC_A_EXISTS || x->kind == SC_A_IN_QUERY || x->kind == SC_A_TABLE_ARG)
        walk_query(w, x->query);
    if (!x->more)
        return;
    walk_expr(w, x->more->filter);
    walk_sorts(w, x->more->within, x->more->n_within);
    if (x->more->over)
        walk_window(w, x->more->over);
}

/* ---- relations ---- */

static void walk_rel(struct walk *w, const struct sc_ast_rel *r);

static void walk_groups(struct walk *w, const struct sc_ast_group *v, uint32_t n) {
    for (uint32_t i = 0; i < n; i++) {
        walk_expr(w, v[i].expr);
        walk_groups(w, v[i].parts, v[i].n_parts);
    }
}

static void walk_select(struct walk *w, const struct sc_ast_select *s) {
    walk_exprs(w, s->items, s->n_items);
    walk_rel(w, s->from);
    walk_expr(w, s->where);
    walk_groups(w, s->groups, s->n_groups);
    walk_expr(w, s->having);
    walk_expr(w, s->qualify);
    for (uint32_t i = 0; i < s->n_windows; i++)
        walk_window(w, s->windows[i]);
}

static void walk_rel(struct walk *w, const struct sc_ast_rel *r) {
    if (!r || w->visits == VISITS_MAX)
        return;
    w->visits++;
    switch (r->kind) {
    case SC_R_TABLE:
        put_table(w, &r->table.name);
        break;
    case SC_R_QUERY:
        walk_query(w, r->query);
        break;
    case SC_R_JOIN:
        walk_rel(w, r->join.left);
        walk_rel(w, r->join.right);
        walk_expr(w, r->join.on);
        walk_expr(w, r->join.match);
        break;
    case SC_R_VALUES:
        walk_exprs(w, r->values.rows, r->values.n);
        break;
    case SC_R_FUNCTION:
        if (r->function->name.n == 1)
            put_refusal(w, r->at, sc_refuse_name(SC_REFUSED_FUNCTION, r->function->name.parts[0]));
        walk_expr(w, r->function);
        break;
    case SC_R_SELECT:
        walk_select(w, r->select);
        break;
    case SC_R_SETOP:
        for (uint32_t i = 0; i < r->setop.n; i++)
            walk_rel(w, r->setop.inputs[i]);
        break;
    case SC_R_LATERAL_VIEW:
        walk_rel(w, r->lateral_view.input);
        walk_expr(w, r->lateral_view.generator);
        break;
    case SC_R_PIVOT:
        walk_rel(w, r->pivot.input);
        walk_exprs(w, r->pivot.aggs, r->pivot.n_aggs);
        break;
    case SC_R_UNPIVOT:
        walk_rel(w, r->unpivot.input);
        break;
    case SC_R_TRANSFORM:
        walk_rel(w, r->transform.input);
        break;
    default: /* the others are not made of text */
        break;
    }
}

static void walk_query(struct walk *w, const struct sc_ast_query *q) {
    if (!q)
        return;
    for (uint32_t i = 0; i < q->n_ctes; i++)
        walk_query(w, q->ctes[i].query);
    walk_rel(w, q->body);
    walk_sorts(w, q->order, q->n_order);
    walk_exprs(w, q->distribute, q->n_distribute);
}

/* ---- statements ---- */

static void walk_modify(struct walk *w, const struct sc_ast_modify *m) {
    walk_query(w, m->with);
    walk_rel(w, m->target);
    walk_rel(w, m->source);
    walk_expr(w, m->condition);
    for (const struct sc_ast_clause *c = m->clauses; c && c < m->clauses + m->n_clauses; c++) {
        walk_expr(w, c->condition);
        for (uint32_t i = 0; i < c->n_assignments; i++)
            walk_expr(w, c->assignments[i].value);
    }
}

static void walk_step(struct walk *w, const struct sc_ast_step *step) {
    if (step->statement)
        walk_statement(w, step->statement);
    walk_exprs(w, step->conditions, step->n_conditions);
    for (uint32_t i = 0; i < step->n_bodies; i++)
        for (uint32_t k = 0; k < step->bodies[i].n; k++)
            walk_step(w, step->bodies[i].steps[k]);
    for (uint32_t i = 0; i < step->n_handlers; i++)
        walk_step(w, step->handlers[i].action);
    for (uint32_t i = 0; i < step->n_cursors; i++)
        walk_statement(w, step->cursors[i].query);
}

static void walk_create(struct walk *w, const struct sc_ast_statement *s) {
    put_table(w, &s->create.name);
    put_source(w, s->at, s->create.stored_as, NULL, 0); /* its options are a SerDe's */
    put_source(w, s->at, s->create.format, s->create.options, s->create.n_options);
    put_path(w, s->at, s->create.location);
    walk_query(w, s->create.query);
}

static void walk_definition(struct walk *w, const struct sc_ast_statement *s) {
    const struct sc_ast_definition *d = s->definition;
    walk_create(w, &(struct sc_ast_statement){.at = s->at, .create = d->create});
    put_table(w, &d->target);
    if (d->cdc)
        walk_exprs(w, (const struct sc_ast_expr *[]){d->cdc->sequence, d->cdc->deletes}, d->cdc->deletes ? 2 : 1);
}

static void walk_insert(struct walk *w, const struct sc_ast_statement *s) {
    for (const struct sc_ast_insert *insert = &s->insert; insert; insert = insert->more) {
        put_table(w, &insert->name);
        put_source(w, s->at, insert->format, insert->options, insert->hive ? 0 : insert->n_options);
        put_path(w, s->at, insert->directory);
        walk_query(w, insert->query);
    }
}

/* The tree has the body as text, which the engine parses again when it is called. */
static void walk_function(struct walk *w, const struct sc_ast_function *f) {
    struct sc_arena mem = {0};
    struct sc_ast_statement *query = NULL;
    const struct sc_ast_expr *value = NULL;
    size_t end = 0;
    put_use(w, "definition", f->name.at, f->name.parts, f->name.n);
    for (uint32_t i = 0; i < f->n_jars; i++)
        put_use(w, "required_jar", f->name.at, &f->jars[i], 1);
    if (f->java_class.p)
        return;
    sc_error_free(f->body_is_query ? sc_parse(&mem, NULL, f->body, 0, &query, &end)
                                   : sc_parse_expression(&mem, NULL, f->body, &value));
    w->base += f->body_at.start;
    if (query)
        walk_statement(w, query);
    walk_expr(w, value);
    sc_arena_free(&mem);
}

static void walk_resources(struct walk *w, const struct sc_ast_statement *s) {
    for (uint32_t i = 0; !s->resources.list && s->resources.kind != SC_RESOURCE_FILE && i < s->resources.n_paths; i++)
        put_use(w, s->resources.kind == SC_RESOURCE_JAR ? "jar" : "archive", s->at, &s->resources.paths[i], 1);
}

static void walk_statement(struct walk *w, const struct sc_ast_statement *s) {
    const size_t outer = w->base;
    w->base = sc_check_offset(w->text, outer, s->text);
    switch (s->kind) {
    case SC_S_QUERY:
        walk_query(w, s->query);
        break;
    case SC_S_CREATE_VIEW:
    case SC_S_CREATE_TABLE:
        walk_create(w, s);
        break;
    case SC_S_DEFINE:
        walk_definition(w, s);
        break;
    case SC_S_INSERT:
        walk_insert(w, s);
        break;
    case SC_S_MODIFY:
        walk_modify(w, &s->modify);
        break;
    case SC_S_ALTER:
        if (s->alter.what != SC_O_SCHEMA)
            put_table(w, &s->alter.name);
        walk_query(w, s->alter.query);
        break;
    case SC_S_CALL:
        if (s->call.name.n)
            put_refusal(w, s->at, sc_refuse_name(SC_REFUSED_PROCEDURE, s->call.name.parts[s->call.name.n - 1]));
        break;
    case SC_S_CACHE:
        walk_query(w, s->cache.query);
        break;
    case SC_S_EXPLAIN:
        walk_statement(w, s->explain.of);
        break;
    case SC_S_SET:
        if (s->set.mode == SC_SET_PUT)
            put_use(w, "setting", s->at, (const struct sc_str[]){s->set.key, s->set.value}, 2);
        break;
    case SC_S_USE:
        if (s->use.name.n > (s->use.what == SC_O_CATALOG ? 0 : 1))
            put_catalog(w, &s->use.name);
        break;
    case SC_S_DECLARE:
        walk_expr(w, s->declare.value);
        break;
    case SC_S_ASSIGN:
        walk_exprs(w, s->assign.values, s->assign.values ? s->assign.n_names : 0);
        walk_query(w, s->assign.query);
        break;
    case SC_S_SCRIPT:
        walk_step(w, s->script);
        break;
    case SC_S_CREATE_FUNCTION:
        walk_function(w, &s->function);
        break;
    case SC_S_RESOURCES:
        walk_resources(w, s);
        break;
    default:
        break;
    }
    w->base = outer;
}

void sc_check_statement_uses(const struct sc_ast_statement *s, struct sc_str text, struct sc_buf *out) {
    walk_statement(&(struct walk){.out = out, .text = text}, s);
}

void sc_check_expression_uses(const struct sc_ast_expr *x, struct sc_buf *out) {
    walk_expr(&(struct walk){.out = out}, x);
}

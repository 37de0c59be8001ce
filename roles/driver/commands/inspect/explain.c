/* EXPLAIN of commands other than INSERT, MERGE, UPDATE and DELETE. It only looks names up. */
#include "roles/common/conf/security/redact.h"
#include "roles/common/value/string/redactor.h"
#include "roles/driver/commands/shared.h"
#include "roles/driver/compiler/statement_kinds.h"
#include "roles/driver/query/query.h"
#include "roles/driver/session/analyze.h"

#define SUBJECT_BYTES_MAX 1000u

static bool needs_table(const struct sc_ast_statement *s) {
    return s->kind == SC_S_TRUNCATE || s->kind == SC_S_LOAD || s->kind == SC_S_MAINTAIN ||
           (s->kind == SC_S_ALTER && s->alter.what != SC_O_SCHEMA) || (s->kind == SC_S_ANALYZE && s->analyze.name.n);
}

static struct sc_error *show_table(struct sc_run *x, const struct sc_table *t, struct sc_str format, const char **ret) {
    const char *name = sc_table_name(x->a, t);
    SC_TRY_ALLOC(name);
    SC_TRY_ALLOC(*ret = format.n ? sc_arena_printf(x->a, "%s (" SC_STR_FMT ")", name, SC_STR_ARG(format)) : name);
    return NULL;
}

static struct sc_error *show_new_table(struct sc_run *x, const struct sc_ast_statement *s, const char **ret) {
    const struct sc_ast_create *c = &s->create;
    const struct sc_table *t;
    struct sc_namespace ns;
    SC_TRY(sc_run_namespace_for(x, &c->name, &ns));
    SC_TRY(sc_namespace_table(x, &ns, c->name.parts[c->name.n - 1], &t));
    const struct sc_str format = c->format.n ? c->format : ns.catalog->format;
    return show_table(x, t, s->kind == SC_S_CREATE_TABLE ? format : SC_STR(""), ret);
}

/* The value of a setting may be a secret, so only its key is shown. */
static struct sc_str plain_subject(const struct sc_ast_statement *s) {
    switch (s->kind) {
    case SC_S_SET:
        return s->set.key;
    case SC_S_RESET:
        return s->reset.key;
    case SC_S_REFRESH:
        return s->refresh.path;
    case SC_S_RESOURCES:
        return s->resources.n_paths ? s->resources.paths[0] : SC_STR("");
    default:
        return SC_STR("");
    }
}

static struct sc_error *show_subject(struct sc_run *x, const struct sc_ast_statement *s, const char **ret) {
    const struct sc_ast_name *name = sc_statement_subject(s);
    const struct sc_table *t = NULL;
    if (!name) {
        SC_TRY_ALLOC(*ret = plain_subject(s).n ? sc_redact_copy(x->a, plain_subject(s), SUBJECT_BYTES_MAX) : "");
        return NULL;
    }
    if (s->kind == SC_S_CREATE_TABLE || (s->kind == SC_S_CREATE_VIEW && !s->create.temporary))
        return show_new_table(x, s, ret);
    if (needs_table(s))
        SC_TRY(sc_run_find(x, name, &t));
    else if (s->kind == SC_S_DROP && (s->drop.what == SC_O_TABLE || s->drop.what == SC_O_VIEW))
        SC_TRY(sc_run_lookup(x, &x->scope, name->parts, name->n, &t));
    if (t)
        return show_table(x, t, t->is_view ? SC_STR("") : t->format, ret);
    SC_TRY_ALLOC(*ret = sc_name_join(x->a, (struct sc_name_parts){name->parts, name->n}, true).p);
    return NULL;
}

static const struct sc_ast_query *query_of(const struct sc_ast_statement *s) {
    switch (s->kind) {
    case SC_S_CREATE_TABLE:
    case SC_S_CREATE_VIEW:
        return s->create.query;
    case SC_S_CACHE:
        return s->cache.query;
    case SC_S_ALTER:
        return s->alter.query;
    case SC_S_DESCRIBE:
        return s->describe.query;
    default:
        return NULL;
    }
}

struct sc_error *sc_run_explain_command(struct sc_run *x, const struct sc_ast_statement *s, uint8_t mode) {
    const struct sc_logical *plan = NULL;
    const char *subject;
    SC_TRY(show_subject(x, s, &subject));
    const char *target = sc_arena_printf(x->a, "%s%s%s", sc_statement_kind(s), *subject ? " " : "", subject);
    SC_TRY_ALLOC(target);
    if (query_of(s))
        SC_TRY(sc_run_analyze(x, query_of(s), &plan));
    if (plan)
        return s->kind == SC_S_CREATE_TABLE ? sc_run_explain_plan(x, mode, plan, target)
                                            : sc_run_explain_below(x, mode, plan, target);
    const char *text =
        mode == SC_EXPLAIN_CODEGEN ? SC_NO_CODEGEN : sc_arena_printf(x->a, "== Physical Plan ==\nExecute %s\n", target);
    SC_TRY_ALLOC(text);
    SC_TRY(sc_run_columns(x, (const char *const[]){"~plan", NULL}));
    const struct sc_str shown = sc_redact_matches(x->a, sc_string_pattern(&x->s->conf), sc_str_c(text));
    return sc_run_row(x, &shown);
}

/* The statements of a SQL file as definitions. */
#include "private.h"
#include "roles/driver/compiler/parser/lexer.h"
#include "roles/driver/compiler/statement_kinds.h"
#include "roles/driver/session/catalogs.h"

struct file {
    struct sc_pipeline *pipeline;
    struct sc_session *session;
    const struct sc_cancel *cancel;
    struct sc_pipeline_context context;
    struct sc_pipeline_origin origin; /* of the statement at hand */
};

static struct sc_error *add_flow(struct file *f, const struct sc_ast_statement *s, const struct sc_ast_create *c,
                                 struct sc_ast_name target, const struct sc_ast_cdc *cdc) {
    return sc_pipeline_add_flow(f->pipeline, (struct sc_pipeline_flow){c->name, target, c->query, .cdc = cdc,
                                                                       .text = s->text, f->context, f->origin});
}

static struct sc_error *add_output(struct file *f, const struct sc_ast_statement *s, enum sc_pipeline_output_kind kind,
                                   const struct sc_ast_create *c, const struct sc_ast_cdc *cdc) {
    SC_TRY(sc_pipeline_add_output(f->pipeline, (struct sc_pipeline_output){kind, *c, s->text, f->context, f->origin}));
    return c->query ? add_flow(f, s, c, c->name, cdc) : NULL;
}

static struct sc_error *refuse(const struct file *f, const char *why) {
    return sc_pipeline_blame(SC_ERR(PIPELINE_STATEMENT, {"message", why}), "It", f->origin);
}

static struct sc_error *change_context(struct file *f, const struct sc_ast_statement *s) {
    struct sc_arena *a = &f->pipeline->shared.mem;
    struct sc_result *r;
    SC_TRY(sc_pipeline_blame(sc_session_run_tree(f->session, s, f->cancel, &r), "The statement", f->origin));
    sc_result_free(r);
    if (s->kind == SC_S_SET)
        return sc_pipeline_set(f->pipeline, &f->context, s->set.key, s->set.value);
    SC_TRY(sc_session_current_schema(f->session, a, &f->context.schema));
    SC_TRY_ALLOC((f->context.schema = sc_arena_str(a, f->context.schema)).p);
    return NULL;
}

static struct sc_error *add_statement(struct file *f, const struct sc_ast_statement *s) {
    if (s->kind == SC_S_USE || (s->kind == SC_S_SET && s->set.mode == SC_SET_PUT))
        return change_context(f, s);
    if (s->kind == SC_S_CREATE_VIEW) {
        const struct sc_ast_create *c = &s->create;
        if (!c->query || c->global || c->n_columns || c->collation)
            return refuse(f, "a view needs a query, and takes no column list, collation or GLOBAL");
        return add_output(f, s, c->temporary ? SC_PIPELINE_TEMPORARY_VIEW : SC_PIPELINE_VIEW, c, NULL);
    }
    if (s->kind != SC_S_DEFINE)
        return refuse(f, SC_F("it is %s. A SQL file may have only CREATE MATERIALIZED VIEW, CREATE STREAMING TABLE, "
                              "CREATE FLOW, CREATE VIEW, SET and USE",
                              sc_statement_kind(s)));
    const struct sc_ast_definition *d = s->definition;
    if (d->what == SC_DEFINE_FLOW)
        return add_flow(f, s, &d->create, d->target, d->cdc);
    return add_output(
        f, s, d->what == SC_DEFINE_STREAMING_TABLE ? SC_PIPELINE_STREAMING_TABLE : SC_PIPELINE_MATERIALIZED_VIEW,
        &d->create, d->cdc);
}

/* Where the statement's first token is; the parser reports what the lexer refuses. */
static size_t start_of(struct sc_str text, size_t from) {
    struct sc_arena scratch = {0};
    struct sc_tokens tokens = {0};
    size_t end;
    struct sc_error *e = sc_lex(&scratch, text, from, &tokens, &end);
    const char *own = !e && tokens.n > 1 ? memmem(text.p + from, end - from, tokens.text.p, tokens.text.n) : NULL;
    const size_t start = own ? (size_t)(own - text.p) + tokens.v->start : from;
    sc_error_free(e);
    sc_arena_free(&scratch);
    return start;
}

struct sc_error *sc_pipeline_add_sql(struct sc_pipeline *p, struct sc_session *scratch, const struct sc_cancel *cancel,
                                     const char *file, struct sc_str text) {
    struct file f = {p, scratch, cancel, p->context, {file, 1}};
    if (sc_str_starts(text, SC_STR("\xef\xbb\xbf"))) /* the client keeps a byte order mark */
        text = sc_str_sub(text, 3, text.n);
    SC_TRY(sc_session_set_schema(scratch, p->context.schema));
    for (size_t from = 0, counted = 0; from < text.n;) {
        struct sc_ast_statement *s;
        SC_TRY(sc_cancel_check(cancel));
        for (const size_t start = start_of(text, from); counted < start; counted++)
            f.origin.line += text.p[counted] == '\n';
        struct sc_error *e = sc_session_parse(scratch, &p->shared.mem, text, from, &s, &from);
        if (e && e->cls == SC_E_PARSE_EMPTY)
            sc_error_free(e);
        else
            SC_TRY(e ? sc_pipeline_blame(e, "The statement", f.origin) : add_statement(&f, s));
    }
    return NULL;
}

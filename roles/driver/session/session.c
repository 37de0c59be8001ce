#include "session.h"

#include "access/rights.h"
#include "catalogs.h"
#include "dispatcher.h"
#include "recording.h"
#include "roles/driver/compiler/statement_kinds.h"
#include "roles/driver/catalog/external/external.h"
#include "roles/driver/compiler/parser/lexer.h"
#include "roles/common/conf/security/uses.h"
#include "roles/common/conf/storage.h"
#include "roles/common/conf/time_zone.h"
#include "variables.h"

/* The system's zone by name, for spark.sql.session.timeZone without a value: all executors have to use the same one. */
static struct sc_error *set_time_zone(struct sc_session *s) {
    char buffer[SC_ZONE_LINK_MAX];
    if (sc_conf_get(&s->base, "spark.sql.session.timeZone")) return NULL;
    return sc_conf_set(&s->base, SC_STR("spark.sql.session.timeZone"), sc_str_c(sc_conf_system_time_zone(&s->base, buffer)), "the system");
}

struct sc_error *sc_session_create(const struct sc_session_env *env, const struct sc_dispatcher *dispatcher, struct sc_session **ret) {
    struct sc_session *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    s->env = *env;
    s->dispatcher = dispatcher;
    s->base.below = env->conf;
    s->conf.below = &s->base;
    s->variables.label = SC_STR(SC_SESSION_SCOPE);
    s->scope = &s->variables;
    s->schema = (struct sc_str){strdup(""), 0};
    struct sc_error *e = s->schema.p ? set_time_zone(s) : sc_error_no_memory();
    if (e) sc_session_free(s);
    else *ret = s;
    return e;
}

void sc_session_free(struct sc_session *s) {
    if (!s) return;
    sc_hold_release(&s->connector_links);
    sc_table_set_free(&s->temporary);
    sc_table_set_free(&s->path_options);
    sc_function_set_free(&s->functions);
    sc_hold_release(&s->python_sources);
    sc_var_scope_clear(&s->variables);
    sc_conf_free(&s->conf);
    sc_conf_free(&s->base);
    free((char *)(uintptr_t)s->schema.p);
    sc_arena_free(&s->resources.mem);
    free(s->path);
    free(s);
}

const struct sc_session_env *sc_session_env(const struct sc_session *s) { return &s->env; }
const struct sc_conf *sc_session_conf(const struct sc_session *s) { return &s->conf; }

/* ---- running ---- */

static struct sc_error *find(void *run, const struct sc_scope *scope, struct sc_name_parts name, const struct sc_table **ret) {
    return sc_run_lookup_unchecked(run, scope, name.v, name.n, ret);
}

static struct sc_error *admit(void *run, const struct sc_table *t, struct sc_fact *fact) { return sc_run_admit_table(run, t, fact); }

struct sc_error *sc_run_begin(struct sc_session *s, struct sc_result *r, struct sc_arena *a, struct sc_str text,
                              struct sc_run *x) {
    int64_t now = s->env.clock->time_of_day(s->env.clock->self);
    const char *zone = sc_conf_str(&s->conf, SC_K_TIME_ZONE);
    const struct sc_storage *storage = s->env.storage;
    struct sc_error *unbound = sc_storage_with_conf(a, s->env.storage, &s->conf, r->cancel, &storage);
    struct sc_str schema = {0};
    if (!unbound) unbound = sc_session_current_schema(s, a, &schema);
    *x = (struct sc_run){.s = s, .r = r, .a = a, .text = text, .effects = {.started_us = now, .is_nested = s->exclusive > 0}};
    x->env = (struct sc_compile_env){.conf = &s->conf, .now_us = now, .seed = sc_mix64((uint64_t)now + s->statements++), .time_zone = zone,
                                    .schema = schema, .user = s->env.user, .warner = s->env.warner};
    x->reader = (struct sc_reader_env){.storage = storage, .files = s->env.files, .cancel = r->cancel, .time_zone = zone,
                                      .warner = s->env.warner};
    x->scope = (struct sc_scope){.temporary = &s->temporary, .path_options = &s->path_options, .schema = x->env.schema, .conf = &s->conf, .env = &x->reader, .txn = &x->txn, .find = find, .admit = admit};
    x->txn = (struct sc_txn){.catalog = s->env.catalog, .a = a,
                            .locker = {storage, r->cancel, s->env.warner, sc_conf_int(&s->conf, SC_K_LOCK_TIMEOUT)}};
    s->dispatcher->begin(x);
    x->own = (struct sc_job_owner){.text = text, .started = r->start ? r->start : sc_now(s->env.clock)};
    if (s->owner) x->own.properties = s->owner->properties;
    x->owner = s->owner && s->owner->text.n ? s->owner : &x->own;
    x->own.properties.user = x->owner->properties.user = s->env.user;
    x->env.python = s->python;
    x->env.local_properties = x->own.properties.json;
    x->env.files = s->resources.paths[SC_RESOURCE_FILE].v;
    x->env.n_files = (uint32_t)s->resources.paths[SC_RESOURCE_FILE].n;
    SC_TRY(unbound);
    SC_TRY(sc_txn_begin(&x->txn));
    SC_TRY(sc_external_begin(&x->txn, &r->hold));
    x->scope.external = x->txn.external;
    SC_TRY(sc_run_path(x));
    x->env.params = s->next_params ? s->next_params : s->params;
    s->next_params = NULL;
    SC_TRY(sc_vars_of(a, s->scope, &x->env.vars));
    SC_TRY(sc_cancel_check(r->cancel));
    return sc_run_load_rights(x);
}

void sc_run_end(struct sc_run *x, const struct sc_error *why) {
    sc_txn_unlock(&x->txn);
    x->r->outcome = x->txn.outcome;
    sc_run_report_effects(x, why);
    sc_execution_end(x->own.execution, why);
}

void sc_session_report_failure(struct sc_session *s, const char *kind, struct sc_str text, const struct sc_error *why) {
    struct sc_result r = {0};
    struct sc_run x = {.s = s, .r = &r, .a = &r.mem, .text = text, .own = {.text = text, .started = sc_now(s->env.clock)},
                       .effects = {kind, .started_us = s->env.clock->time_of_day(s->env.clock->self), .is_nested = s->exclusive > 0}};
    if (s->owner) x.own.properties = s->owner->properties;
    x.owner = s->owner && !text.n ? s->owner : &x.own;
    sc_run_report_effects(&x, why);
    sc_execution_end(x.own.execution, why);
    sc_arena_free(&r.mem);
}

struct sc_error *sc_run_committing(struct sc_run *x, const struct sc_ast_statement *s,
                                   struct sc_error *(*part)(struct sc_run *x, const struct sc_ast_statement *s)) {
    x->txn.outcome = SC_NOT_COMMITTED;
    struct sc_error *e = part(x, s);
    return sc_commit_report(x->txn.outcome, x->reader.warner, e);
}

void sc_session_set_owner(struct sc_session *s, struct sc_job_owner *owner) { s->owner = owner; }

static struct sc_error *run(struct sc_session *s, const struct sc_ast_statement *tree, struct sc_result *r) {
    struct sc_run x;
    SC_TRY(sc_run_begin(s, r, &r->mem, tree->text, &x));
    if (tree->text.n) x.owner = &x.own;
    if (tree->kind != SC_S_QUERY || !x.effects.is_nested) /* commands and scripts evaluate expressions as queries */
        x.effects.kind = sc_statement_kind(tree);
    if (tree->kind == SC_S_SET && tree->set.mode == SC_SET_PUT) sc_run_redact_setting(&x, tree->set.key, tree->set.value);
    bool yields = tree->kind == SC_S_QUERY || tree->kind == SC_S_INSERT || tree->kind == SC_S_CREATE_TABLE || tree->kind == SC_S_MODIFY || tree->kind == SC_S_MAINTAIN;
    yields &= !x.env.vars; /* it borrows their values */
    s->exclusive += !yields;
    struct sc_error *e = s->dispatcher->run(&x, tree);
    s->exclusive -= !yields;
    sc_run_end(&x, e);
    if (e && !e->fixed && !e->query && tree->text.p) e->query = sc_arena_strndup(&e->mem, tree->text.p, tree->text.n);
    return e;
}

struct sc_result *sc_result_new(struct sc_session *s, const struct sc_cancel *cancel) {
    struct sc_result *r = calloc(1, sizeof *r);
    if (!r) return NULL;
    sc_statement_memory_begin(&r->meter, s->env.memory, &r->mem);
    r->cancel = cancel;
    r->clock = s->env.clock;
    r->start = r->last = sc_now(r->clock);
    return r;
}

static struct sc_error *finish(struct sc_result *r, struct sc_error *e, struct sc_result **ret) {
    if (e) e = sc_statement_memory_check(&r->mem, e);
    if (e) sc_result_free(r);
    else *ret = r;
    return e;
}

struct sc_error *sc_session_run_tree(struct sc_session *s, const struct sc_ast_statement *tree, const struct sc_cancel *cancel,
                                     struct sc_result **ret) {
    struct sc_result *r = sc_result_new(s, cancel);
    SC_TRY_ALLOC(r);
    return finish(r, run(s, tree, r), ret);
}

/* The words of a dotted name stay together. SET and RESET must remain able to remove a setting. */
static struct sc_error *check_words(const struct sc_conf *conf, struct sc_arena *a, const struct sc_ast_statement *s) {
    const struct sc_use use = {SC_USE_SAYS, conf};
    struct sc_tokens tokens;
    struct sc_buf words = {0};
    struct sc_str traits;
    size_t end;
    if (s->kind == SC_S_SET || s->kind == SC_S_RESET || !sc_use_is_in_doubt(&use)) return NULL;
    SC_TRY(sc_lex(a, s->text, 0, &tokens, &end));
    for (const struct sc_tok *t = tokens.v; t->kind != SC_TK_END; t++) {
        if (t->kind != SC_TK_STRING && t->kind != SC_TK_DSTRING && t->kind != SC_TK_QUOTED && t->kind != SC_TK_CODE)
            sc_put_bytes(&words, tokens.text.p + t->start, t->stop - t->start);
        if (t->kind != SC_TK_DOT && t[1].kind != SC_TK_DOT) sc_put_u8(&words, ' ');
    }
    SC_TRY(sc_buf_finish(&words, a, &traits));
    return sc_use_check(&use, traits);
}

/* Where the statement ends is decided before its variables have values: a semicolon in one ends nothing. */
struct sc_error *sc_session_parse(struct sc_session *s, struct sc_arena *a, struct sc_str text, size_t from,
                                  struct sc_ast_statement **ret, size_t *ret_end) {
    struct sc_error *e = sc_parse(a, &s->conf, text, from, ret, ret_end);
    struct sc_str own = sc_str_sub(text, from, *ret_end), expanded = own;
    size_t end;
    struct sc_error *bad = sc_text_expand(s, a, &expanded);
    if (!bad && expanded.p == own.p) return e ? e : check_words(&s->conf, a, *ret);
    sc_error_free(e);
    SC_TRY(bad);
    SC_TRY(sc_parse(a, &s->conf, expanded, 0, ret, &end));
    return end == expanded.n ? check_words(&s->conf, a, *ret) : SC_ERR(INVALID_ARGUMENT, {"what", "Invalid statement"}, {"reason", "a substituted variable contains a semicolon that ends the statement"});
}

struct sc_error *sc_session_run(struct sc_session *s, struct sc_str text, size_t from, const struct sc_cancel *cancel,
                                struct sc_result **ret, size_t *ret_end) {
    struct sc_result *r = sc_result_new(s, cancel);
    struct sc_ast_statement *tree;
    *ret_end = text.n;
    SC_TRY_ALLOC(r);
    struct sc_error *e = sc_session_parse(s, &r->mem, text, from, &tree, ret_end);
    if (e && e->cls != SC_E_PARSE_EMPTY) sc_session_report_failure(s, SC_KIND_UNPARSED, sc_str_sub(text, from, *ret_end), e);
    return finish(r, e ? e : run(s, tree, r), ret);
}

struct sc_error *sc_session_require_end(struct sc_session *s, struct sc_arena *a, struct sc_str text, size_t end) {
    while (end < text.n) {
        struct sc_ast_statement *next;
        size_t from = end;
        struct sc_error *e = sc_parse(a, &s->conf, text, from, &next, &end);
        bool empty = e && e->cls == SC_E_PARSE_EMPTY;
        sc_error_free(e);
        if (!empty)
            return SC_ERR(PARSE_SYNTAX, {"error", "the second statement"}, {"hint", ": a call accepts only one"});
        if (end <= from)
            break;
    }
    return NULL;
}

struct sc_error *sc_session_run_only(struct sc_session *s, struct sc_str text, const struct sc_cancel *cancel,
                                     struct sc_result **ret, bool *ret_is_parsed) {
    struct sc_result *r = sc_result_new(s, cancel);
    struct sc_ast_statement *tree;
    size_t end = text.n;
    *ret_is_parsed = true;
    SC_TRY_ALLOC(r);
    struct sc_error *e = sc_session_parse(s, &r->mem, text, 0, &tree, &end);
    if (!e)
        e = sc_session_require_end(s, &r->mem, text, end);
    *ret_is_parsed = !e;
    if (e)
        sc_session_report_failure(s, SC_KIND_UNPARSED, text, e);
    return finish(r, e ? e : run(s, tree, r), ret);
}

#include "known_views.h"

#include "roles/common/conf/flag.h"
#include "roles/driver/cache/fingerprint.h"
#include "roles/driver/catalog/caches.h"
#include "roles/driver/compiler/analyzer/analyzer.h"
#include "roles/driver/compiler/builtins.h"
#include "roles/driver/compiler/excluded.h"
#include "roles/driver/compiler/python.h"
#include "roles/driver/session/analyze.h"
#include "roles/driver/session/dispatcher.h"

#define VIEWS_MAX 128U  /* the latest are remembered */
#define INPUTS_MAX 512U /* tables and views below one */

struct input {
    struct sc_fact_request request;
    bool is_view;
    struct sc_digest answer;
};

struct known_view { /* immutable */
    struct sc_shared shared;
    struct sc_digest definition;
    uint32_t depth, n_inputs;
    struct input *inputs;
    struct sc_schema columns; /* as its query names them */
};

/* ---- the cache ---- */

struct cache {
    pthread_mutex_t lock;
    uint32_t next;
    struct known_view *v[VIEWS_MAX];
};

static struct sc_error *create_cache(void **ret) {
    struct cache *c = calloc(1, sizeof *c);
    SC_TRY_ALLOC(*ret = c);
    pthread_mutex_init(&c->lock, NULL);
    return NULL;
}

static void refresh_cache(void *cache) {
    (void)cache; /* each use checks what it finds */
}

static void destroy_cache(void *cache) {
    struct cache *c = cache;
    for (uint32_t i = 0; i < VIEWS_MAX; i++)
        sc_shared_unref(c->v[i]);
    pthread_mutex_destroy(&c->lock);
    free(c);
}

static const struct sc_catalog_cache_kind cache_kind = {create_cache, refresh_cache, destroy_cache};

static struct sc_error *keep(struct sc_run *x, struct known_view *view) {
    struct cache *c;
    SC_TRY(sc_catalog_cache(x->s->env.catalog, &cache_kind, (void **)&c));
    pthread_mutex_lock(&c->lock);
    sc_shared_unref(c->v[c->next]);
    c->v[c->next] = sc_shared_ref(view);
    c->next = (c->next + 1) % VIEWS_MAX;
    pthread_mutex_unlock(&c->lock);
    return NULL;
}

/* The latest with that definition, which the statement holds; NULL: none. */
static struct sc_error *find(struct sc_run *x, struct sc_digest definition, struct known_view **ret) {
    struct cache *c;
    *ret = NULL;
    SC_TRY(sc_catalog_cache(x->s->env.catalog, &cache_kind, (void **)&c));
    pthread_mutex_lock(&c->lock);
    for (uint32_t age = 1; age <= VIEWS_MAX && !*ret; age++) {
        struct known_view *view = c->v[(c->next + VIEWS_MAX - age) % VIEWS_MAX];
        if (view && sc_digest_eq(view->definition, definition))
            *ret = sc_shared_ref(view);
    }
    pthread_mutex_unlock(&c->lock);
    return *ret ? sc_hold_add(&x->r->hold, *ret) : NULL;
}

/* ---- digests ---- */

static struct sc_error *finish_digest(struct sc_buf *b, struct sc_digest *ret) {
    const bool has_failed = b->failed;
    *ret = sc_digest_of(b->p, b->n);
    sc_buf_free(b);
    return has_failed ? sc_error_no_memory() : NULL;
}

static void put_definition(struct sc_buf *b, const struct sc_fact *f) {
    sc_put_u8(b, f->lasting);
    sc_put_str(b, f->view.text);
    sc_put_str(b, f->view.schema);
    sc_put_str(b, f->view.settings);
}

static struct sc_error *digest_definition(const struct sc_fact *view, struct sc_digest *ret) {
    struct sc_buf b = {0};
    put_definition(&b, view);
    return finish_digest(&b, ret);
}

static struct sc_error *digest_answer(const struct sc_fact *f, struct sc_digest *ret) {
    struct sc_buf b = {0};
    sc_put_u8(&b, (uint8_t)f->kind);
    sc_put_u8(&b, f->of_session);
    sc_put_u8(&b, f->view.mode);
    put_definition(&b, f);
    for (uint32_t i = 0; f->promise && i < f->n_view_columns; i++) {
        sc_put_str(&b, f->promise[i].name);
        sc_put_str(&b, f->promise[i].source);
        sc_type_encode(&b, f->promise[i].type);
    }
    if (f->relation) {
        sc_put_str(&b, f->relation->format);
        sc_schema_encode(&b, &f->relation->schema);
        for (uint32_t i = 0; f->relation->comments && i < f->relation->schema.n; i++)
            sc_put_str(&b, f->relation->comments[i]);
    }
    return finish_digest(&b, ret);
}

/* ---- what a digest cannot vouch for ---- */

static bool is_plain_request(const struct sc_fact_request *r) {
    return !r->is_bytes && !r->needs_versions && !r->n_options;
}

static bool is_plain_fact(const struct sc_run *x, const struct sc_fact *f) {
    if (f->what.is_routine) /* a built-in table function such as range, which a user's function could hide */
        return f->kind == SC_FACT_ABSENT && !sc_python_registered_either(x->env.python, f->what.parts[2]);
    const bool is_text = f->kind == SC_FACT_VIEW && f->promise && !f->resolved && !f->view.metric_text.n;
    return is_plain_request(&f->what) && (is_text || (f->kind == SC_FACT_RELATION && !f->relation->backing.stream));
}

/* Does a view mean here what it meant where it was created? */
static bool is_plain_session(const struct sc_run *x) {
    for (uint32_t i = 0; x->env.python && i < x->env.python->n_functions; i++)
        if (sc_is_builtin_function(x->env.python->functions[i]->name))
            return false;
    return !(x->env.params && x->env.params->n) && !sc_conf_get(x->env.conf, "spark.sql.view.maxNestedViewDepth") &&
           !sc_conf_flag(x->env.conf, "spark.sql.legacy.useCurrentConfigsForView", false);
}

static bool may_remember(const struct sc_run *x) {
    return !x->rights && !sc_excludes(x->env.conf, SC_OPTIMIZE_REMEMBER_VIEWS) && is_plain_session(x);
}

/* ---- remembering ---- */

static struct sc_error *copy_input(struct sc_arena *a, const struct sc_fact *f, bool is_lasting, struct input *ret) {
    struct sc_fact_request *r = &ret->request;
    *ret = (struct input){f->what, f->kind == SC_FACT_VIEW};
    r->lasting |= is_lasting;
    r->options = NULL;
    SC_TRY_ALLOC((r->schema = sc_arena_str(a, r->schema)).p);
    for (size_t i = 0; i < SC_COUNTOF(r->parts); i++)
        SC_TRY_ALLOC((r->parts[i] = sc_arena_str(a, r->parts[i])).p);
    return digest_answer(f, &ret->answer);
}

static struct sc_error *describe(const struct sc_run *x, const struct sc_table *t, const struct sc_logical *plan,
                                 struct known_view *view) {
    struct sc_arena *a = &view->shared.mem;
    struct sc_field *fields = SC_NEW_N(a, struct sc_field, plan->n_out);
    SC_TRY_ALLOC(fields);
    for (uint32_t i = 0; i < plan->n_out; i++) {
        struct sc_field *f = &fields[i];
        *f = (struct sc_field){sc_arena_str(a, plan->out[i].name), sc_type_copy(a, sc_run_declared_type(plan, i)),
                               plan->out[i].nullable, sc_arena_str(a, sc_run_comment(plan, i))};
        if (!f->name.p || !f->type || !f->comment.p)
            return sc_error_no_memory();
    }
    view->columns = (struct sc_schema){plan->n_out, fields};
    SC_TRY_ALLOC(view->inputs = SC_NEW_N(a, struct input, x->facts.n));
    for (; view->n_inputs < x->facts.n; view->n_inputs++)
        SC_TRY(copy_input(a, &x->facts.v[view->n_inputs], !t->temporary, &view->inputs[view->n_inputs]));
    const struct sc_fact definition = {.view = t->view, .lasting = !t->temporary};
    return digest_definition(&definition, &view->definition);
}

struct sc_error *sc_run_remember_view(struct sc_run *x, const struct sc_table *view,
                                      const struct sc_view_analysis *an) {
    bool is_plain = !x->variable && x->facts.n <= INPUTS_MAX && may_remember(x);
    for (size_t i = 0; is_plain && i < x->facts.n; i++)
        is_plain = is_plain_fact(x, &x->facts.v[i]);
    if (!is_plain)
        return NULL;
    struct known_view *known = sc_shared_new(sizeof *known, NULL);
    SC_TRY_ALLOC(known);
    known->depth = an->depth;
    struct sc_error *e = describe(x, view, an->plan, known);
    if (!e)
        e = keep(x, known);
    sc_shared_unref(known);
    return e;
}

/* ---- using ---- */

struct attempt {
    struct sc_run *x;
    SC_VEC(struct sc_fact) views; /* all that the query depends on; x->facts has tables in their place */
    struct sc_map by_request;     /* the same, by a digest of their requests */
    size_t n_stand_ins;           /* which come first in x->facts */
    uint32_t depth;
};

/* *ret is empty unless the name is that of a view now. The files of a table are not listed. */
static struct sc_error *ask_for_view(struct sc_run *x, const struct sc_fact_request *r, struct sc_fact *ret) {
    const struct sc_table *t = NULL;
    struct sc_scope scope = x->scope;
    *ret = (struct sc_fact){0};
    scope.path = r->schema.n ? r->schema : scope.path;
    scope.temporary = r->lasting ? NULL : scope.temporary;
    if (!r->is_path && !r->longer.n)
        SC_TRY(sc_catalog_find(x->s->env.catalog, &scope, &x->r->hold, r->parts + 3 - r->n_parts, r->n_parts, &t));
    return t && t->is_view ? sc_catalog_fact(x->s->env.catalog, &x->scope, x->a, &x->r->hold, r, ret) : NULL;
}

/* Also for a function. */
static struct sc_error *ask_for_table(struct sc_run *x, struct sc_fact_request r, struct sc_fact *ret) {
    size_t at = 0;
    while (at < x->facts.n && !sc_an_same_request(&x->facts.v[at].what, &r))
        at++;
    if (at == x->facts.n)
        SC_TRY(x->s->dispatcher->find_facts(x, &(struct sc_analysis){.n_needs = 1, .needs = &r}));
    *ret = x->facts.v[at];
    return NULL;
}

/* Once, though several of the named views may have it below them: lists would double from view to view. */
static struct sc_error *note_view(struct attempt *at, const struct sc_fact *view) {
    const struct sc_fact_request *r = &view->what;
    struct sc_digest request;
    struct sc_buf b = {0};
    sc_put_u8(&b, r->lasting);
    sc_put_str(&b, r->schema);
    for (uint32_t i = 3 - r->n_parts; i < 3; i++)
        sc_put_str(&b, r->parts[i]);
    SC_TRY(finish_digest(&b, &request));
    const struct sc_str key = {(const char *)&request, sizeof request};
    if (sc_map_get(&at->by_request, key))
        return NULL;
    SC_TRY_ALLOC(sc_vec_push(at->x->a, &at->views, *view));
    return sc_map_put(at->x->a, &at->by_request, key, at) ? NULL : sc_error_no_memory();
}

static struct sc_error *check_inputs(struct attempt *at, const struct known_view *known, bool *ret_same) {
    *ret_same = true;
    for (const struct input *in = known->inputs; *ret_same && in < known->inputs + known->n_inputs; in++) {
        struct sc_fact now;
        struct sc_digest answer;
        SC_TRY(in->is_view ? ask_for_view(at->x, &in->request, &now) : ask_for_table(at->x, in->request, &now));
        SC_TRY(digest_answer(&now, &answer));
        *ret_same = is_plain_fact(at->x, &now) && sc_digest_eq(answer, in->answer);
        if (*ret_same && in->is_view)
            SC_TRY(note_view(at, &now));
    }
    return NULL;
}

/* A table with the columns of the view; NULL if the view casts or rearranges those of its query. */
static struct sc_error *stand_in(struct sc_arena *a, const struct sc_fact *view, const struct sc_schema *columns,
                                 const struct sc_relation **ret) {
    struct sc_relation *rel = SC_NEW(a, struct sc_relation);
    struct sc_field *fields = SC_NEW_N(a, struct sc_field, columns->n);
    struct sc_str *comments = SC_NEW_N(a, struct sc_str, columns->n);
    if (!rel || !fields || !comments)
        return sc_error_no_memory();
    *rel =
        (struct sc_relation){view->what.parts[2], SC_STR("view"), .schema = {columns->n, fields}, .comments = comments};
    *ret = columns->n == view->n_view_columns ? rel : NULL;
    for (uint32_t i = 0; *ret && i < columns->n; i++) {
        const struct sc_view_column *promised = &view->promise[i];
        const struct sc_field *from = &columns->fields[i];
        const struct sc_str name = view->view.mode == SC_VIEW_EVOLUTION ? from->name : promised->name;
        fields[i] = (struct sc_field){name, from->type, from->nullable};
        comments[i] = from->comment.n ? from->comment : (struct sc_str){0};
        if (!sc_str_eq(promised->source, from->name) || !sc_type_eq(promised->type, from->type))
            *ret = NULL;
    }
    return NULL;
}

/* Adds a stand-in to x->facts if the request is for a view. *ret NULL: it is for something else, or *ret_can is false.
 */
static struct sc_error *replace_view(struct attempt *at, const struct sc_fact_request *r, struct known_view **ret,
                                     bool *ret_can) {
    struct sc_run *x = at->x;
    struct sc_fact view = {0};
    struct sc_digest definition;
    *ret = NULL;
    *ret_can = is_plain_request(r);
    if (*ret_can && !r->is_routine)
        SC_TRY(ask_for_view(x, r, &view));
    if (view.kind != SC_FACT_VIEW)
        return NULL;
    struct sc_fact table = {*r, SC_FACT_RELATION, .of_session = view.of_session};
    SC_TRY(digest_definition(&view, &definition));
    SC_TRY(find(x, definition, ret));
    if (*ret && is_plain_fact(x, &view) && (*ret)->depth <= SC_AN_VIEW_DEPTH_MAX)
        SC_TRY(stand_in(x->a, &view, &(*ret)->columns, &table.relation));
    *ret_can = table.relation != NULL;
    if (!*ret_can)
        return NULL;
    at->depth = SC_MAX(at->depth, (*ret)->depth);
    at->n_stand_ins++;
    SC_TRY_ALLOC(sc_vec_push(x->a, &x->facts, table));
    return note_view(at, &view);
}

/* *ret stays NULL unless all views that the query names are known, and as they were. */
static struct sc_error *analyze_over_stand_ins(struct attempt *at, const struct sc_ast_query *q,
                                               const struct sc_logical **ret) {
    struct sc_run *x = at->x;
    const struct sc_ast_statement s = {.kind = SC_S_QUERY, .text = x->text, .at = q->at, .query = q};
    struct sc_analysis first;
    bool can = true;
    SC_TRY(sc_analyze(x->a, &s, &x->env, &(struct sc_facts){0}, &first));
    struct known_view **known = SC_NEW_N(x->a, struct known_view *, first.n_needs);
    SC_TRY_ALLOC(known);
    if (first.plan) {
        x->variable = first.variable;
        *ret = first.plan;
        return NULL;
    }
    for (uint32_t i = 0; can && i < first.n_needs; i++)
        SC_TRY(replace_view(at, &first.needs[i], &known[i], &can));
    for (uint32_t i = 0; can && i < first.n_needs; i++)
        if (known[i])
            SC_TRY(check_inputs(at, known[i], &can));
    return can && at->n_stand_ins ? sc_run_analyze(x, q, ret) : NULL;
}

struct sc_error *sc_run_analyze_view(struct sc_run *x, const struct sc_ast_query *q, struct sc_view_analysis *ret) {
    struct attempt at = {x};
    *ret = (struct sc_view_analysis){0};
    if (!x->facts.n && may_remember(x))
        sc_error_free(analyze_over_stand_ins(&at, q, &ret->plan)); /* the full analysis words it, or succeeds */
    if (ret->plan) {
        ret->depth = at.depth + 1;
        x->facts.n -= at.n_stand_ins;
        for (size_t i = 0; i < x->facts.n; i++)
            x->facts.v[i] = x->facts.v[i + at.n_stand_ins];
        for (size_t i = 0; i < at.views.n; i++)
            SC_TRY_ALLOC(sc_vec_push(x->a, &x->facts, at.views.v[i]));
        return NULL;
    }
    if (at.n_stand_ins) /* nor need the query still depend on the tables that were checked */
        x->facts.n = 0;
    SC_TRY(sc_run_analyze(x, q, &ret->plan));
    ret->depth = 1;
    for (size_t i = 0; i < x->facts.n; i++)
        ret->depth += x->facts.v[i].kind == SC_FACT_VIEW;
    return NULL;
}

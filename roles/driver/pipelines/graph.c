/* The definitions of a pipeline, and what their names mean. */
#include "base/names/name.h"
#include "private.h"
#include "roles/driver/session/catalogs.h"
#include "roles/driver/session/statement.h"

static void release(struct sc_shared *shared) {
    sc_hold_release(&((struct sc_pipeline *)shared)->hold);
}

struct sc_error *sc_pipeline_new(const struct sc_session *s, struct sc_pipeline **ret) {
    struct sc_pipeline *p = sc_shared_new(sizeof *p, release);
    SC_TRY_ALLOC(p);
    struct sc_error *e = sc_session_current_schema(s, &p->shared.mem, &p->context.schema);
    if (!e && !(p->context.schema = sc_arena_str(&p->shared.mem, p->context.schema)).p)
        e = sc_error_no_memory();
    if (e)
        sc_shared_unref(p);
    *ret = e ? NULL : p;
    return e;
}

struct sc_error *sc_pipeline_set(struct sc_pipeline *p, struct sc_pipeline_context *c, struct sc_str key,
                                 struct sc_str value) {
    struct sc_arena *a = &p->shared.mem;
    struct sc_pipeline_setting *setting = SC_NEW(a, struct sc_pipeline_setting);
    SC_TRY_ALLOC(setting);
    *setting = (struct sc_pipeline_setting){sc_arena_str(a, key), sc_arena_str(a, value), c->settings};
    if (!setting->key.p || !setting->value.p)
        return sc_error_no_memory();
    c->settings = setting;
    return NULL;
}

struct sc_error *sc_pipeline_blame(struct sc_error *e, const char *what, struct sc_pipeline_origin origin) {
    char advice[1024];
    if (!e || !origin.file)
        return e;
    (void)snprintf(advice, sizeof advice, "%s is defined at %s:%" PRIu32 ".", what, origin.file, origin.line);
    return sc_error_advise(e, advice);
}

struct sc_error *sc_flow_blame(struct sc_error *e, const struct sc_flow_node *f) {
    return sc_pipeline_blame(e, SC_F("The flow %s", f->shown), f->is->origin);
}

/* ---- adding ---- */

/* The parts of names become those of paths in the pipeline's storage. */
static struct sc_error *check_name(const struct sc_ast_name *name, size_t n_defined) {
    if (n_defined == SC_PIPELINE_ELEMENTS_MAX)
        return SC_ERR(
            INVALID_ARGUMENT, {"what", "The pipeline is too large"},
            {"reason", SC_F("it may have %u datasets and as many flows; split it", SC_PIPELINE_ELEMENTS_MAX)});
    if (!name->n)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "computed names in a pipeline; write out the name"});
    for (const struct sc_str *part = name->parts; part < name->parts + name->n; part++)
        if (!part->n || *part->p == '.' || memchr(part->p, '/', part->n) || memchr(part->p, 0, part->n))
            return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Invalid name '" SC_STR_FMT "'", SC_STR_ARG(*part))},
                          {"reason", "in a pipeline, a name cannot be empty, begin with a dot or contain a slash"});
    return NULL;
}

static bool is_local(enum sc_pipeline_output_kind kind) {
    return kind == SC_PIPELINE_TEMPORARY_VIEW || kind == SC_PIPELINE_SINK;
}

static struct sc_error *check_output(const struct sc_pipeline *p, const struct sc_pipeline_output *o) {
    const struct sc_ast_create *c = &o->create;
    SC_TRY(check_name(&c->name, p->outputs.n));
    if (is_local(o->kind) && c->name.n > 1)
        return SC_ERR(INVALID_ARGUMENT, {"what", "Invalid name"},
                      {"reason", "that of a temporary view or a sink must have only one part"});
    for (uint32_t i = 0; i < c->n_partition; i++)
        if (c->partition[i]->kind != SC_A_COLUMN || c->partition[i]->name.n != 1)
            return SC_ERR(PIPELINE_STATEMENT, {"message", "PARTITIONED BY takes only the names of columns"});
    return c->n_partition && c->n_cluster ? SC_ERR(CLUSTER_AND_PARTITION, {0}) : NULL;
}

struct sc_error *sc_pipeline_add_output(struct sc_pipeline *p, struct sc_pipeline_output output) {
    SC_TRY(sc_pipeline_blame(check_output(p, &output), "It", output.origin));
    SC_TRY_ALLOC(sc_vec_push(&p->shared.mem, &p->outputs, output));
    return NULL;
}

static struct sc_error *check_flow(struct sc_pipeline *p, const struct sc_pipeline_flow *f) {
    const struct sc_name_parts name = {f->name.parts, f->name.n};
    SC_TRY(check_name(&f->name, p->flows.n));
    SC_TRY(check_name(&f->target, 0));
    if (name.n > 1 && !sc_name_parts_eq(name, (struct sc_name_parts){f->target.parts, f->target.n}))
        return SC_ERR(PIPELINE_FLOW_NAME, {"flowName", sc_name_join(&p->shared.mem, name, false).p});
    if (f->cdc && (!f->cdc->keys.n || !f->cdc->sequence))
        return SC_ERR(INVALID_ARGUMENT, {"what", "Invalid Auto CDC flow"}, {"reason", "it needs keys and a sequence"});
    if (f->cdc && f->cdc->tracked.n && !f->cdc->keeps_history)
        return SC_ERR(INVALID_ARGUMENT, {"what", "Invalid Auto CDC flow"},
                      {"reason", "only SCD type 2 tracks the history of columns"});
    return NULL;
}

struct sc_error *sc_pipeline_add_flow(struct sc_pipeline *p, struct sc_pipeline_flow flow) {
    SC_TRY(sc_pipeline_blame(check_flow(p, &flow), "It", flow.origin));
    SC_TRY_ALLOC(sc_vec_push(&p->shared.mem, &p->flows, flow));
    return NULL;
}

/* ---- names ---- */

static struct sc_error *qualify(struct sc_run *x, struct sc_str schema, struct sc_name_parts name, struct sc_arena *a,
                                struct sc_name_parts *ret) {
    const struct sc_str current = x->scope.schema;
    struct sc_namespace ns;
    x->scope.schema = schema;
    struct sc_error *e = sc_run_namespace_for(x, &(struct sc_ast_name){.n = name.n, .parts = name.v}, &ns);
    x->scope.schema = current;
    SC_TRY(e);
    const uint32_t n = ns.name.n + 2;
    struct sc_str *parts = SC_NEW_N(a, struct sc_str, n);
    SC_TRY_ALLOC(parts);
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_str part = !i ? sc_namespace_catalog(&ns) : i < n - 1 ? ns.name.v[i - 1] : name.v[name.n - 1];
        SC_TRY_ALLOC((parts[i] = sc_arena_str(a, part)).p);
    }
    *ret = (struct sc_name_parts){parts, n};
    return NULL;
}

struct qualifying {
    struct sc_str schema;
    struct sc_name_parts name;
    struct sc_arena *a;
};

static struct sc_error *qualify_in_statement(struct sc_run *x, void *arg) {
    struct qualifying *q = arg;
    return qualify(x, q->schema, q->name, q->a, &q->name);
}

struct sc_error *sc_pipeline_qualify(struct sc_session *s, const struct sc_cancel *cancel, struct sc_str schema,
                                     const struct sc_ast_name *name, struct sc_arena *a, struct sc_name_parts *ret) {
    struct qualifying q = {schema, {name->parts, name->n}, a};
    SC_TRY(check_name(name, 0));
    SC_TRY(sc_session_statement(s, cancel, SC_STR(""), qualify_in_statement, &q));
    *ret = q.name;
    return NULL;
}

/* Case counts only in named catalogs. .p NULL: out of memory. */
static struct sc_str key_of(struct sc_arena *a, struct sc_name_parts name) {
    const struct sc_str key = sc_name_join(a, name, true);
    return key.p && (name.n == 1 || sc_str_eqc(name.v[0], SC_CATALOG_NAME)) ? sc_name_lower(a, key) : key;
}

struct sc_error *sc_pipeline_find(const struct sc_pipeline_run *run, struct sc_run *x, struct sc_str schema,
                                  struct sc_name_parts name, struct sc_output_node **ret) {
    struct sc_str key = key_of(x->a, name);
    SC_TRY_ALLOC(key.p);
    *ret = name.n == 1 ? sc_map_get(&run->by_name, key) : NULL;
    struct sc_error *e = *ret ? NULL : qualify(x, schema, name, x->a, &name);
    if (*ret || e) {
        sc_error_free(e); /* the catalog says what is wrong with a name that cannot be a table's */
        return NULL;
    }
    SC_TRY_ALLOC((key = key_of(x->a, name)).p);
    *ret = sc_map_get(&run->by_name, key);
    return NULL;
}

static const char *shown(struct sc_arena *a, struct sc_name_parts name) {
    return sc_name_join(a, name, false).p;
}

static struct sc_error *link_output(struct sc_pipeline_run *run, struct sc_run *x, struct sc_output_node *o) {
    struct sc_name_parts name = {o->is->create.name.parts, o->is->create.name.n};
    if (!is_local(o->is->kind))
        SC_TRY(qualify(x, o->is->context.schema, name, &run->mem, &name));
    o->name = (struct sc_ast_name){.n = name.n, .parts = name.v};
    const struct sc_str key = key_of(&run->mem, name);
    if (!key.p || !(o->shown = shown(&run->mem, name)))
        return sc_error_no_memory();
    const struct sc_output_node *first = sc_map_get(&run->by_name, key);
    if (first)
        return sc_pipeline_blame(SC_ERR(PIPELINE_OUTPUT_TWICE, {"outputName", o->shown}), "The first",
                                 first->is->origin);
    return sc_map_put(&run->mem, &run->by_name, key, o) ? NULL : sc_error_no_memory();
}

/* As in Spark, a flow to a table has a name in the current schema. */
static struct sc_error *link_flow(struct sc_pipeline_run *run, struct sc_run *x, struct sc_map *names,
                                  struct sc_flow_node *f) {
    const struct sc_name_parts target = {f->is->target.parts, f->is->target.n};
    struct sc_name_parts name = {f->is->name.parts, f->is->name.n};
    SC_TRY(sc_pipeline_find(run, x, f->is->context.schema, target, &f->target));
    if (!f->target)
        return SC_ERR(PIPELINE_UNKNOWN_NAME, {"name", shown(x->a, target)});
    if (!is_local(f->target->is->kind))
        SC_TRY(qualify(x, f->is->context.schema, name, &run->mem, &name));
    f->name = name.v[name.n - 1];
    const struct sc_str key = key_of(x->a, name);
    if (!key.p || !(f->shown = shown(&run->mem, name)))
        return sc_error_no_memory();
    const struct sc_flow_node *first = sc_map_get(names, key);
    for (size_t i = 0; !first && i < f->target->flows.n; i++) /* it would have the same checkpoint */
        first = sc_name_lower_eq(f->target->flows.v[i]->name, f->name) ? f->target->flows.v[i] : NULL;
    if (first)
        return sc_pipeline_blame(SC_ERR(PIPELINE_FLOW_TWICE, {"flowName", f->shown}), "The first", first->is->origin);
    if (!sc_map_put(x->a, names, key, f) || !sc_vec_push(&run->mem, &f->target->flows, f))
        return sc_error_no_memory();
    return NULL;
}

struct sc_error *sc_pipeline_link(struct sc_pipeline_run *run, struct sc_run *x) {
    const struct sc_pipeline *p = run->pipeline;
    struct sc_map names = {0};
    bool has_work = false;
    for (size_t i = 0; i < p->outputs.n; i++) {
        run->outputs[i].is = &p->outputs.v[i];
        has_work |= p->outputs.v[i].kind != SC_PIPELINE_TEMPORARY_VIEW;
        SC_TRY(sc_pipeline_blame(link_output(run, x, &run->outputs[i]), "This one", p->outputs.v[i].origin));
    }
    for (size_t i = 0; i < p->flows.n; i++) {
        run->flows[i].is = &p->flows.v[i];
        run->flows[i].run = run;
        SC_TRY(sc_pipeline_blame(link_flow(run, x, &names, &run->flows[i]), "This flow", p->flows.v[i].origin));
    }
    return has_work ? NULL : SC_ERR(PIPELINE_EMPTY, {0});
}

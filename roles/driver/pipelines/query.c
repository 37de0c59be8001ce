/* A flow's session, and its query as a DataFrame. */
#include "base/names/name.h"
#include "private.h"
#include "roles/driver/compiler/subplan.h"
#include "roles/driver/dispatch/dispatch.h"
#include "roles/driver/planner/tree.h"
#include "roles/driver/session/sharing.h"
#include "roles/driver/streaming/query.h"

/* ---- sessions ---- */

static void count_rows(void *flow, const struct sc_effects *effects) {
    struct sc_flow_node *f = flow;
    const struct sc_session_env *env = sc_session_env(f->run->host->session);
    for (size_t at = 0; at < effects->n_changes; at++) {
        const struct sc_object_change *c = &effects->changes[at];
        const int64_t rows = c->operation == SC_OPERATION_MERGE ? c->inserted_rows + c->updated_rows + c->deleted_rows
                             : c->operation == SC_OPERATION_OPTIMIZE ? 0
                                                                     : c->rows;
        if (!effects->error && rows > 0 && !(c->object.name && strstr(c->object.name, SC_CDC_STATE_PREFIX)))
            atomic_fetch_add(&f->rows, (uint64_t)rows);
    }
    if (env->on_effects)
        env->on_effects(env->effects_arg, effects);
}

/* `seen` has the keys that something else has set. The specification's settings of the application are there already,
 * and could not be set again. */
static struct sc_error *apply(struct sc_session *s, const struct sc_pipeline_setting *newest, struct sc_arena *a,
                              struct sc_map *seen) {
    for (const struct sc_pipeline_setting *setting = newest; setting; setting = setting->older) {
        if (sc_map_get(seen, setting->key))
            continue;
        if (!sc_map_put(a, seen, setting->key, s))
            return sc_error_no_memory();
        const char *now = sc_conf_get(&s->conf, setting->key.p);
        if (!now || !sc_str_eqc(setting->value, now))
            SC_TRY(sc_session_set(s, setting->key, setting->value));
    }
    return NULL;
}

/* As in Spark, a flow also has the settings of the views that it reads. */
static struct sc_error *configure(struct sc_session *s, const struct sc_flow_node *f, struct sc_arena *a,
                                  struct sc_map *seen) {
    if (sc_map_get(seen, SC_ADDRESS_KEY(f)))
        return NULL;
    if (!sc_map_put(a, seen, SC_ADDRESS_KEY(f), s))
        return sc_error_no_memory();
    SC_TRY(apply(s, f->is->context.settings, a, seen));
    for (size_t i = 0; i < f->inputs.n; i++)
        if (sc_output_is_view(f->inputs.v[i]))
            SC_TRY(configure(s, f->inputs.v[i]->flows.v[0], a, seen));
    return NULL;
}

struct sc_error *sc_pipeline_session(const struct sc_pipeline_run *run, struct sc_flow_node *of,
                                     struct sc_session **ret) {
    const struct sc_session *base = run->host->session;
    struct sc_session_env env = *sc_session_env(base);
    struct sc_arena scratch = {0};
    struct sc_map seen = {0};
    struct sc_session *s;
    if (of) {
        env.on_effects = count_rows;
        env.effects_arg = of;
    }
    SC_TRY(sc_session_new(&env, &s));
    sc_session_set_python(s, base->python);
    struct sc_error *e = sc_session_copy_state(base, s);
    if (!e)
        e = sc_session_set_schema(s, (of ? of->is->context : run->pipeline->context).schema);
    if (!e)
        e = of ? configure(s, of, &scratch, &seen) : apply(s, run->pipeline->context.settings, &scratch, &seen);
    sc_arena_free(&scratch);
    if (e)
        sc_session_free(s);
    *ret = e ? NULL : s;
    return e;
}

/* ---- the pipeline's names ---- */

static struct sc_error *stand_in(struct sc_run *x, const struct sc_output_node *o, struct sc_fact *ret) {
    struct sc_stream_input *input = SC_NEW(x->a, struct sc_stream_input);
    SC_TRY_ALLOC(input);
    input->relation = (struct sc_relation){sc_str_c(o->shown), SC_STR("parquet"), .schema = o->schema};
    input->relation.backing.stream = ret->what.is_stream ? input : NULL;
    ret->kind = SC_FACT_RELATION;
    ret->relation = &input->relation;
    return NULL;
}

static struct sc_error *read_view(struct sc_flow_attempt *t, struct sc_run *x, const struct sc_output_node *o,
                                  struct sc_fact *ret) {
    struct sc_dataframe *df = t->is_sketch ? o->flows.v[0]->sketch : sc_map_get(&t->views, SC_ADDRESS_KEY(o));
    if (!df)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "a flow whose inputs depend on the rows of other inputs"});
    if (sc_dataframe_is_streaming(df) != ret->what.is_stream)
        return ret->what.is_stream ? SC_ERR(PIPELINE_READS_BATCH_VIEW, {"datasetIdentifier", o->shown})
                                   : SC_ERR(PIPELINE_READS_STREAM_VIEW, {"datasetIdentifier", o->shown});
    ret->kind = SC_FACT_VIEW;
    ret->resolved = df->resolved;
    return sc_hold_add(&x->r->hold, sc_shared_ref(df));
}

static struct sc_error *add_input(struct sc_flow_node *f, struct sc_output_node *o) {
    for (size_t i = 0; i < f->inputs.n; i++)
        if (f->inputs.v[i] == o)
            return NULL;
    SC_TRY_ALLOC(sc_vec_push(&f->run->mem, &f->inputs, o));
    return NULL;
}

/* The names in stored views and functions are the catalog's, as in Spark. */
static struct sc_error *find(struct sc_name_overlay *overlay, struct sc_run *x, struct sc_fact *ret) {
    struct sc_flow_attempt *t = SC_CONTAINER_OF(overlay, struct sc_flow_attempt, overlay);
    struct sc_output_node *o = NULL;
    if (!ret->what.is_path && !ret->what.lasting)
        SC_TRY(sc_pipeline_find(t->flow->run, x, ret->what.schema, sc_request_name(&ret->what), &o));
    if (!o || o->is->kind == SC_PIPELINE_SINK || (!t->is_sketch && sc_output_is_table(o)))
        return NULL;
    if (t->is_sketch)
        SC_TRY(add_input(t->flow, o));
    if (o->resolution != SC_RESOLVED) {
        t->missing = o;
        return SC_ERR(TABLE_NOT_FOUND, {"relationName", o->shown});
    }
    ret->of_session = true; /* so that no plan asks for it again */
    if (o->name.n > 1)
        ret->full_name = (struct sc_name_parts){o->name.parts, o->name.n};
    return sc_output_is_table(o) ? stand_in(x, o, ret) : read_view(t, x, o, ret);
}

/* ---- DataFrames ---- */

static struct sc_error *analyze(struct sc_flow_attempt *t, const struct sc_flow_node *f, struct sc_session *s,
                                struct sc_dataframe **ret) {
    struct sc_pipeline_host *host = f->run->host;
    SC_TRY(f->is->query ? sc_dataframe_new(ret) : host->plan(host, s, f->is->relation, t->cancel, ret));
    SC_TRY(sc_hold_add(&t->hold, *ret));
    if (!f->is->query)
        return NULL;
    struct sc_df_planner p = {.a = &(*ret)->shared.mem};
    (*ret)->tree = sc_tree_query(&p, *f->is->query);
    SC_TRY(sc_tree_error(&p));
    return sc_session_analyze(s, *ret, f->is->text, NULL, t->cancel);
}

static struct sc_error *analyze_views(struct sc_flow_attempt *t, const struct sc_flow_node *f) {
    for (size_t i = 0; i < f->inputs.n; i++) {
        const struct sc_output_node *o = f->inputs.v[i];
        struct sc_dataframe *df;
        struct sc_session *s;
        if (!sc_output_is_view(o) || sc_map_get(&t->views, SC_ADDRESS_KEY(o)))
            continue;
        SC_TRY(analyze_views(t, o->flows.v[0]));
        SC_TRY(sc_pipeline_session(f->run, o->flows.v[0], &s));
        s->overlay = &t->overlay;
        struct sc_error *e = analyze(t, o->flows.v[0], s, &df);
        sc_session_free(s);
        SC_TRY(sc_flow_blame(e, o->flows.v[0]));
        if (!sc_map_put(&t->mem, &t->views, SC_ADDRESS_KEY(o), df))
            return sc_error_no_memory();
    }
    return NULL;
}

struct sc_error *sc_attempt_begin(struct sc_flow_attempt *t, struct sc_flow_node *f, bool is_sketch,
                                  struct sc_dataframe **ret) {
    *t = (struct sc_flow_attempt){{find}, f, &f->run->cancel, is_sketch};
    t->owner.properties = (struct sc_job_properties){.session = f->run->host->session_id, .description = f->shown};
    SC_TRY(sc_pipeline_session(f->run, f, &t->session));
    sc_session_set_owner(t->session, &t->owner);
    if (!is_sketch)
        SC_TRY(analyze_views(t, f));
    t->session->overlay = &t->overlay;
    struct sc_error *e = analyze(t, f, t->session, ret);
    t->session->overlay = NULL;
    return e;
}

void sc_attempt_end(struct sc_flow_attempt *t) {
    sc_session_free(t->session);
    sc_hold_release(&t->hold);
    sc_arena_free(&t->mem);
}

struct sc_error *sc_attempt_select(struct sc_flow_attempt *t, struct sc_dataframe *df,
                                   const struct sc_ast_expr *const *items, size_t n, struct sc_dataframe **ret) {
    struct sc_dataframe *next;
    SC_TRY(sc_dataframe_new(&next));
    SC_TRY(sc_hold_add(&t->hold, next));
    SC_TRY(sc_hold_add(&next->hold, sc_shared_ref(df)));
    struct sc_df_planner p = {.a = &next->shared.mem};
    next->tree = sc_tree_project(
        &p, sc_tree_rel(&p, (struct sc_ast_rel){.kind = SC_R_RESOLVED, .resolved = df->resolved}), items, n);
    SC_TRY(sc_tree_error(&p));
    *ret = next;
    return sc_session_analyze(t->session, next, t->flow->is->text, NULL, t->cancel);
}

uint32_t sc_schema_position(const struct sc_schema *schema, struct sc_str name) {
    return sc_names_find(SC_NAMES(schema->fields, schema->n, name), name);
}

/* A table of files would accept a null where its definition says NOT NULL. */
static sc_tree_expr fitted_column(struct sc_df_planner *p, const struct sc_plan_input *in, const struct sc_field *to) {
    const uint32_t at = sc_schema_position(in->schema, to->name);
    sc_tree_expr x = at < in->schema->n ? sc_tree_column(p, in, at) : sc_tree_null(p, to->type);
    if (!to->nullable && (at == in->schema->n || in->schema->fields[at].nullable)) {
        const char *why = SC_F("The column " SC_STR_FMT " must not be null.", SC_STR_ARG(to->name));
        x = SC_CASE(p, SC_CALL(p, "isnull", x), SC_CALL(p, "raise_error", sc_tree_string(p, sc_str_c(why))), x);
    }
    return sc_tree_alias_as(p, x, to);
}

struct sc_error *sc_attempt_fit(struct sc_flow_attempt *t, const struct sc_schema *schema, struct sc_dataframe **df) {
    struct sc_df_planner p = {.a = &t->mem};
    const struct sc_plan_input in = {.df = *df, .schema = &(*df)->schema};
    struct sc_tree_list items = {0};
    for (uint32_t i = 0; i < schema->n; i++)
        sc_tree_add(&p, &items, fitted_column(&p, &in, &schema->fields[i]));
    SC_TRY(sc_tree_error(&p));
    return sc_attempt_select(t, *df, items.v, items.n, df);
}

struct sc_error *sc_attempt_run(struct sc_flow_attempt *t, struct sc_ast_statement s) {
    struct sc_result *r;
    s.text = s.text.n ? s.text : sc_str_c(t->flow->shown);
    SC_TRY(sc_session_run_tree(t->session, &s, t->cancel, &r));
    sc_result_free(r);
    return NULL;
}

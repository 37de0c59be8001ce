/* Streaming flows. As in Spark, the checkpoint of each is STORAGE/_checkpoints/TARGET/FLOW/N with the highest N.
 *
 * A reset removes the target's checkpoints and empties its table. Those are several steps, so the file RESET_MARK
 * stands beside the checkpoints meanwhile, and a run that finds it resets the target again. */
#include "private.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/proto/messages.h"
#include "roles/common/storage/path.h"
#include "roles/common/value/text.h"
#include "roles/driver/streaming/query.h"
#include "roles/driver/tables/log.h"
#include "roles/driver/tables/options.h"

#define RESET_MARK ".resetting"

struct sc_error *sc_output_directory(struct sc_flow_attempt *t, const char *area, struct sc_str *ret) {
    const struct sc_ast_name *name = &t->flow->target->name;
    SC_TRY_ALLOC((*ret = sc_path_join(&t->mem, t->flow->run->root, sc_str_c(area))).p);
    for (uint32_t i = 0; i < name->n; i++)
        SC_TRY_ALLOC((*ret = sc_path_join(&t->mem, *ret, name->parts[i])).p);
    return NULL;
}

/* ---- checkpoints ---- */

/* *ret_latest is 0 if there is none, or if all have been removed. */
static struct sc_error *visit_checkpoints(struct sc_flow_attempt *t, struct sc_str of_flow, bool removes,
                                          int64_t *ret_latest) {
    const struct sc_storage *s = t->flow->run->storage;
    struct sc_file_info *entries;
    size_t n;
    *ret_latest = 0;
    SC_TRY(sc_list_if_exists(&t->mem, s, of_flow, &entries, &n));
    for (size_t i = 0; i < n; i++) {
        int64_t number;
        if (!entries[i].is_dir || !sc_parse_i64(sc_path_base(entries[i].path), false, &number))
            continue;
        if (removes)
            SC_TRY(s->remove(s->self, entries[i].path));
        else
            *ret_latest = SC_MAX(*ret_latest, number);
    }
    return removes && n ? s->sync(s->self, of_flow) : NULL;
}

static bool has_flow(const struct sc_output_node *o, struct sc_str name) {
    for (size_t i = 0; i < o->flows.n; i++)
        if (sc_str_eq(o->flows.v[i]->name, name))
            return true;
    return false;
}

/* Also those of a table's former flows, which may return. A sink's directory may be that of a catalog too. */
static struct sc_error *begin_reset(struct sc_flow_attempt *t, const struct sc_metadata_log *log, bool is_marked) {
    const struct sc_output_node *o = t->flow->target;
    struct sc_file_info *flows;
    struct sc_buf mark = {0};
    size_t n;
    if (!is_marked) {
        SC_TRY(sc_log_make_directory(log->storage, log->directory));
        sc_put_fmt(&mark, "v1\n%s\n", t->flow->run->id);
        SC_TRY(sc_log_put(log, RESET_MARK, &mark));
    }
    SC_TRY(sc_list_if_exists(&t->mem, log->storage, log->directory, &flows, &n));
    for (size_t i = 0; i < n; i++)
        if (flows[i].is_dir && (sc_output_is_table(o) || has_flow(o, sc_path_base(flows[i].path))))
            SC_TRY(visit_checkpoints(t, flows[i].path, true, &(int64_t){0}));
    return NULL;
}

/* ---- the target ---- */

/* A table that is missing has lost the rows that its checkpoints count as written, so it is reset too. */
static struct sc_error *prepare_target(struct sc_flow_attempt *t, const struct sc_metadata_log *log,
                                       const struct sc_cdc *cdc, struct sc_table_state *ret) {
    struct sc_output_node *o = t->flow->target;
    struct sc_file_info *entries;
    struct sc_ast_create c;
    size_t n;
    bool is_marked = false;
    SC_TRY(sc_list_if_exists(&t->mem, log->storage, log->directory, &entries, &n));
    for (size_t i = 0; i < n; i++)
        is_marked |= sc_str_eqc(sc_path_base(entries[i].path), RESET_MARK);
    if (sc_output_is_table(o)) {
        SC_TRY(sc_table_definition(t, &o->schema, &c));
        SC_TRY(sc_table_inspect(t, &c, ret));
    }
    const bool resets = is_marked || o->wants_reset || (sc_output_is_table(o) && !ret->exists);
    if (resets && ret->is_external && !ret->is_table_format) /* which is refused, while the checkpoints still count */
        return sc_table_prepare(t, &c, true, ret);
    const bool marks = resets && (n || ret->exists);
    if (marks)
        SC_TRY(begin_reset(t, log, is_marked));
    if (cdc)
        SC_TRY(sc_cdc_prepare_state(t, cdc, ret, resets));
    if (sc_output_is_table(o))
        SC_TRY(sc_table_prepare(t, &c, resets, ret));
    if (marks) {
        SC_TRY(sc_log_remove(log, RESET_MARK));
        SC_TRY(sc_log_sync(log));
    }
    o->wants_reset = false;
    return NULL;
}

/* ---- the query ---- */

static struct sc_error *set_options(struct sc_flow_attempt *t, struct sc_str directory, struct sc_stream_spec *spec) {
    const struct sc_output_node *o = t->flow->target;
    const struct sc_ast_create *c = &o->is->create;
    struct sc_option *options = NULL;
    int64_t latest;
    SC_TRY_ALLOC((directory = sc_path_join(&t->mem, directory, t->flow->name)).p);
    SC_TRY(visit_checkpoints(t, directory, false, &latest));
    const char *checkpoint =
        sc_arena_printf(&t->mem, "%s%s/%" PRId64, *directory.p == '/' ? "file:" : "", directory.p, latest);
    SC_TRY_ALLOC(checkpoint);
    for (size_t at = 0; at < c->n_options; at++) {
        const struct sc_option *given = &c->options[at];
        if (sc_str_ieqc(given->key, "path"))
            spec->path = given->value;
        else
            SC_TRY(sc_options_append(&t->mem, &options, &spec->n_options, given->key, given->value));
    }
    if (!sc_option_find(options, spec->n_options, SC_CHECKPOINT_OPTION)) /* a sink's own counts, as in Spark */
        SC_TRY(
            sc_options_append(&t->mem, &options, &spec->n_options, SC_STR(SC_CHECKPOINT_OPTION), sc_str_c(checkpoint)));
    spec->options = options;
    return NULL;
}

static struct sc_error *await(struct sc_flow_attempt *t, struct sc_stream_query *q) {
    struct sc_buf event = {0};
    bool has_ended;
    struct sc_error *e = sc_stream_start(q, &event);
    sc_buf_free(&event);
    SC_TRY(e);
    e = sc_stream_wait(q, -1, t->cancel, &has_ended);
    if (e) {
        sc_stream_stop(q);
        sc_error_free(sc_stream_wait(q, -1, NULL, &has_ended));
        return e;
    }
    const struct sc_error *failure = sc_stream_failure(q);
    return failure ? sc_error_copy(failure->cause ? failure->cause : failure) : NULL;
}

static struct sc_error *run_query(struct sc_flow_attempt *t, struct sc_stream_spec *spec, const struct sc_cdc *cdc,
                                  const struct sc_table_state *target) {
    struct sc_stream_query *q;
    struct sc_session *own;
    SC_TRY(sc_pipeline_session(t->flow->run, t->flow, &own));
    struct sc_error *e = cdc ? sc_cdc_sink(t, cdc, &target->schema, &spec->sink) : NULL;
    if (e) {
        sc_session_free(own);
        return e;
    }
    SC_TRY(sc_stream_create(t->session, own, spec, t->cancel, &q));
    e = await(t, q);
    sc_shared_unref(q);
    return e;
}

/* The table may have columns that no flow has any more. */
static struct sc_error *fit_to_table(struct sc_flow_attempt *t, struct sc_table_state *target,
                                     struct sc_dataframe **df) {
    const struct sc_schema *defined = &t->flow->target->schema;
    for (uint32_t i = 0; i < (*df)->schema.n; i++) {
        const struct sc_str name = (*df)->schema.fields[i].name;
        if (sc_schema_position(&target->schema, name) == target->schema.n)
            return SC_ERR(PIPELINE_GIVEN_SCHEMA, {"tableName", t->flow->target->shown},
                          {"column", SC_F(SC_STR_FMT, SC_STR_ARG(name))});
    }
    for (struct sc_field *f = target->schema.fields; f < target->schema.fields + target->schema.n; f++) {
        const uint32_t at = sc_schema_position(defined, f->name);
        f->nullable = at == defined->n || defined->fields[at].nullable;
    }
    return sc_attempt_fit(t, &target->schema, df);
}

struct sc_error *sc_flow_stream(struct sc_flow_attempt *t, struct sc_dataframe *df) {
    const struct sc_flow_node *f = t->flow;
    struct sc_stream_spec spec = {.df = df, .name = sc_str_c(f->shown), .trigger = SC_TRIGGER_AVAILABLE_NOW};
    struct sc_metadata_log log = {f->run->storage};
    struct sc_table_state target = {0};
    struct sc_cdc analyzed;
    const struct sc_cdc *cdc = f->is->cdc ? &analyzed : NULL;
    if (cdc)
        SC_TRY(sc_cdc_analyze(t, df, &analyzed));
    SC_TRY(sc_output_directory(t, "_checkpoints", &log.directory));
    SC_TRY(prepare_target(t, &log, cdc, &target));
    SC_TRY(set_options(t, log.directory, &spec));
    if (cdc) {
        spec.df = cdc->changes;
    } else {
        spec.format = f->target->is->create.format;
        spec.n_flows = (uint32_t)f->target->flows.n;
    }
    if (!cdc && sc_output_is_table(f->target)) {
        spec.table = f->target->name;
        SC_TRY(fit_to_table(t, &target, &spec.df));
    }
    struct sc_error *e = run_query(t, &spec, cdc, &target);
    return e && e->cls == SC_E_STREAM_CHECKPOINT ? sc_error_advise(e, "In a pipeline, a full refresh does both.") : e;
}

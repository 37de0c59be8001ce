/* One trigger. The order of its steps is what makes a replay safe:
 *
 *   1. the batch's offsets, time and watermark go to the offset log;
 *   2. the plan runs, which writes the next version of the state, and the sink commits;
 *   3. the batch goes to the commit log.
 *
 * After a crash between 1 and 3 the same batch runs again on the same version of the state. */
#include "private.h"
#include "roles/common/plan/adaptive.h"
#include "roles/common/plan/explain.h"
#include "roles/common/plan/record.h"
#include "roles/common/value/string/redactor.h"
#include "roles/driver/cache/file_index.h"
#include "roles/driver/compiler/analyzer/relation/origin.h"
#include "roles/driver/compiler/optimizer/optimizer.h"
#include "roles/driver/compiler/python.h"
#include "roles/driver/compiler/subplan.h"
#include "roles/driver/query/query.h"
#include "roles/driver/session/access/rights.h"
#include "roles/driver/session/analyze.h"
#include "roles/driver/tables/generated.h"
#include "roles/driver/tables/objects.h"

#define REPEATS_MAX 3u /* of a batch whose files change again and again */

static void end_phase(struct sc_stream_trigger *t, enum sc_phase_of_trigger phase) {
    sc_ms now = sc_now(t->query->clock);
    t->durations[phase] += now - t->phase_began;
    t->phase_began = now;
}

/* ---- choosing the offsets ---- */

static struct sc_error *ask_source(struct sc_run *x, struct sc_stream_trigger *t, uint32_t i) {
    struct sc_stream_query *q = t->query;
    struct sc_source_batch *b = &t->sources[i];
    struct sc_stream_source *source = q->sources[i].source;
    SC_TRY(source->offer(source, x, b->start, t->wait_ms, &b->offer));
    b->end = b->offer.end.p ? b->offer.end : b->start;
    t->has_batch |= !sc_str_eq(b->start, b->end);
    sc_ms retry_ms = b->offer.retry_ms ? b->offer.retry_ms : q->polling_ms;
    if (b->offer.would_wait && !t->wait_ms && q->n_sources == 1) /* the next trigger lets it */
        retry_ms = 0;
    t->retry_ms = i ? SC_MIN(t->retry_ms, retry_ms) : retry_ms;
    return NULL;
}

static struct sc_error *choose_offsets(struct sc_run *x, struct sc_stream_trigger *t) {
    struct sc_stream_query *q = t->query;
    SC_TRY_ALLOC(t->sources = SC_NEW_N(x->a, struct sc_source_batch, q->n_sources));
    for (uint32_t i = 0; i < q->n_sources; i++) {
        struct sc_source_batch *b = &t->sources[i];
        if (q->sources[i].committed) /* the report needs it after the commit has replaced it */
            SC_TRY_ALLOC((b->start = sc_arena_str(x->a, sc_str_c(q->sources[i].committed))).p);
        if (q->at.is_planned)
            b->end = sc_str_c(q->sources[i].planned);
        else
            SC_TRY(ask_source(x, t, i));
    }
    pthread_mutex_lock(&q->lock);
    q->is_data_available = t->has_batch || q->at.is_planned;
    pthread_mutex_unlock(&q->lock);
    t->has_batch |= q->at.is_planned || q->at.needs_batch;
    if (t->wait_ms) /* waiting for rows is not part of the trigger */
        t->began = sc_when(q->clock);
    t->has_batch |= q->runs_empty_batches && sc_stateful_has_due_timer(q->stateful, t->began.of_day / 1000);
    t->phase_began = t->began.ms;
    end_phase(t, SC_PHASE_LATEST_OFFSET);
    return NULL;
}

static struct sc_error *log_offsets(struct sc_run *x, struct sc_stream_trigger *t) {
    struct sc_stream_query *q = t->query;
    struct sc_micro_batch *batch = &q->at.batch;
    struct sc_str *offsets = SC_NEW_N(x->a, struct sc_str, q->lines.n);
    SC_TRY_ALLOC(offsets);
    for (uint32_t i = 0; i < q->lines.n; i++)
        offsets[i] = t->sources[q->lines.sources[i]].end;
    batch->timestamp_ms = t->began.of_day / 1000;
    const struct sc_offset_entry entry = {batch->id,          batch->watermark_ms, batch->timestamp_ms,
                                          .offsets = offsets, .ids = q->lines.ids, .n_offsets = q->lines.n};
    SC_TRY(sc_stream_checkpoint_plan(q->checkpoint, &entry, x->r->cancel));
    end_phase(t, SC_PHASE_WAL_COMMIT);
    return NULL;
}

/* ---- the plan of the batch ---- */

/* Jobs tell the scans of different sources apart by their names. */
static struct sc_error *read_source(struct sc_run *x, struct sc_stream_trigger *t, uint32_t i) {
    struct sc_stream_source *source = t->query->sources[i].source;
    struct sc_source_batch *b = &t->sources[i];
    struct sc_relation *named = SC_NEW(x->a, struct sc_relation);
    SC_TRY_ALLOC(named);
    SC_TRY(source->read(source, x, b->start, b->end, &b->relation));
    *named = *b->relation;
    named->name = sc_str_c(sc_arena_printf(x->a, SC_STR_FMT " (source %u)", SC_STR_ARG(named->name), i));
    SC_TRY_ALLOC(named->name.p);
    b->relation = named;
    return NULL;
}

struct binding {
    struct sc_rewriter rewriter;
    const struct sc_stream_trigger *trigger;
    uint32_t n_leaves;
};

static struct sc_error *split_source(struct sc_rewriter *w, const struct sc_logical *n, const struct sc_logical **ret) {
    struct binding *b = SC_CONTAINER_OF(w, struct binding, rewriter);
    const struct sc_stream_query *q = b->trigger->query;
    *ret = NULL;
    if (n->op != SC_L_RELATION || !n->relation.rel->backing.stream)
        return NULL;
    if (b->n_leaves == q->n_sources)
        return SC_ERR(INTERNAL_ERROR, {"message", "The sources of a query have changed while it ran."});
    struct sc_logical *leaf = SC_NEW(w->a, struct sc_logical);
    struct sc_relation *relation = SC_NEW(w->a, struct sc_relation);
    SC_TRY_ALLOC(*ret = relation ? leaf : NULL);
    *leaf = *n;
    *relation = *n->relation.rel;
    relation->backing.stream = q->sources[b->n_leaves++].context.input;
    leaf->relation.rel = relation;
    return NULL;
}

static struct sc_error *bind_source(struct sc_rewriter *w, const struct sc_logical *n, const struct sc_logical **ret) {
    const struct sc_stream_trigger *t = SC_CONTAINER_OF(w, struct binding, rewriter)->trigger;
    *ret = NULL;
    if (n->op != SC_L_RELATION || !n->relation.rel->backing.stream)
        return NULL;
    uint32_t i = 0;
    while (t->query->sources[i].context.input != n->relation.rel->backing.stream)
        i++;
    struct sc_logical *scan = SC_NEW(w->a, struct sc_logical);
    SC_TRY_ALLOC(*ret = scan);
    *scan = *n;
    scan->relation.rel = t->sources[i].relation;
    const struct sc_schema *analyzed = &n->relation.rel->schema;
    if (n->relation.rel->hidden.shows_metadata) {
        SC_TRY(sc_relation_show_metadata_columns(w->a, &scan->relation.rel));
        if (!scan->relation.rel->hidden.shows_metadata)
            return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "metadata columns of this streaming source"});
    }
    if (analyzed->n > scan->relation.rel->schema.n) /* the query asks for `_metadata` */
        return sc_relation_append_origin(w->a, analyzed->fields[analyzed->n - 1], &scan->relation.rel);
    return NULL;
}

void sc_stream_put_batch(struct sc_buf *record, const char *query_id, int64_t batch_id) {
    sc_record_put(record, "query ID", sc_str_c(query_id));
    sc_record_put_number(record, "batch ID", batch_id);
}

static struct sc_error *tell_python(struct sc_run *x, const struct sc_stream_trigger *t) {
    struct sc_buf record = {0};
    if (!x->env.python)
        return NULL;
    struct sc_python_session *python = SC_NEW(x->a, struct sc_python_session);
    SC_TRY_ALLOC(python);
    *python = *x->env.python;
    x->env.python = python;
    sc_stream_put_batch(&record, t->query->id, t->batch_id); /* first: the query may be of another one's function */
    sc_put_bytes(&record, python->record.p, python->record.n);
    return sc_buf_finish(&record, x->a, &python->record);
}

/* ---- running it ---- */

static void count_rows(struct sc_stream_trigger *t, const struct sc_plan *p, const struct sc_op_figures *figures,
                       uint32_t n) {
    /* A Python source is an operator above a scan of its partitions, and both have its name. */
    const bool is_python = p->op == SC_OP_PYTHON && p->children[0]->op == SC_OP_SCAN &&
                           sc_str_eq(p->python.name, p->children[0]->scan.name);
    for (uint32_t i = 0; (p->op == SC_OP_SCAN || is_python) && p->id < n && i < t->query->n_sources; i++)
        if (sc_str_eq(is_python ? p->python.name : p->scan.name, t->sources[i].relation->name))
            t->sources[i].rows += figures[p->id].rows;
    for (uint32_t i = 0; !is_python && i < p->n_children; i++)
        count_rows(t, p->children[i], figures, n);
}

static void on_job(struct sc_run *x, const struct sc_query *job, const struct sc_op_figures *figures, uint32_t n) {
    struct sc_stream_trigger *t = x->on_job_arg;
    job = sc_query_final(job);
    for (uint32_t i = 0; i < job->n_stages; i++)
        count_rows(t, job->stages[i].root, figures, n);
    const char *text = sc_query_explain(x->a, job);
    /* Without memory, explain() has nothing to show. */
    char *copy = text ? strdup(sc_redact_matches(x->a, sc_string_pattern(&x->s->conf), sc_str_c(text)).p) : NULL;
    pthread_mutex_lock(&t->query->lock);
    free(t->query->plan_text);
    t->query->plan_text = copy;
    pthread_mutex_unlock(&t->query->lock);
}

/* Sinks of files and tables describe their targets themselves. */
static struct sc_error *add_batch(struct sc_run *x, struct sc_stream_trigger *t, const struct sc_logical *plan) {
    const struct sc_stream_query *q = t->query;
    const struct sc_table given = {.format = q->spec.format,
                                   .path = q->spec.path,
                                   .options = (struct sc_option *)(uintptr_t)q->spec.options, /* not written */
                                   .n_options = q->spec.n_options};
    struct sc_data_object sink = sc_object_of_table(x, &given);
    const bool is_of_files = sink.kind == SC_OBJECT_PATH && (sink.location || q->spec.table.n);
    if (sink.kind == SC_OBJECT_PATH && !is_of_files)
        sink = (struct sc_data_object){SC_OBJECT_OTHER, .format = sink.format ? sink.format : q->sink->description};
    SC_TRY(
        sc_change_begin(x, q->spec.mode == SC_OUTPUT_COMPLETE ? SC_OPERATION_OVERWRITE : SC_OPERATION_APPEND, &sink));
    struct sc_error *e = q->sink->add_batch(q->sink, x, t->batch_id, plan, &t->output_rows);
    if (e || t->output_rows == SC_SINK_SKIPPED)
        sc_change_note_outcome(x, e && !is_of_files ? SC_COMMIT_UNKNOWN : SC_NOT_COMMITTED);
    if (!e && t->output_rows >= 0 && sc_change_current(x))
        sc_change_current(x)->rows = t->output_rows;
    return sc_change_end(x, e);
}

static struct sc_error *write_to_sink(struct sc_run *x, struct sc_stream_trigger *t, const struct sc_logical *plan) {
    struct sc_stream_query *q = t->query;
    struct binding binding = {{x->a, bind_source, .enters_subplans = true}, t};
    SC_TRY(sc_stream_reseed(x->a, q->id, t->batch_id, &plan));
    if (q->sink->takes_origin) {
        struct sc_opt o;
        SC_TRY(sc_opt_init(&o, x->a, &x->env, plan));
        SC_TRY(sc_logical_append_origin(x->a, o.next_id, &plan));
    }
    SC_TRY(sc_rewrite(&binding.rewriter, plan, &plan));
    end_phase(t, SC_PHASE_QUERY_PLANNING);
    x->on_job = on_job;
    x->on_job_arg = t;
    SC_TRY(add_batch(x, t, plan));
    if (t->output_rows == SC_SINK_SKIPPED) {
        int64_t discarded = 0;
        t->output_rows = -1;
        if (sc_stateful_has_effects(q->stateful))
            SC_TRY(sc_sink_discard(x, plan, &discarded));
    }
    x->on_job = NULL; /* the same input may be read again */
    return sc_stateful_complete(q->stateful, x, plan);
}

/* A query ends with the first batch after its user has lost a privilege. */
static struct sc_error *check_tables(struct sc_run *x, const struct sc_stream_query *q) {
    const struct sc_table *target = NULL;
    for (uint32_t i = 0; i < q->n_sources; i++)
        if (q->sources[i].context.input->table)
            SC_TRY(sc_run_check_table(x, SC_PRIVILEGE_SELECT, q->sources[i].context.input->table));
    if (x->rights && q->spec.table.n)
        SC_TRY(sc_run_lookup(x, &x->scope, q->spec.table.parts, q->spec.table.n, &target));
    return target ? sc_run_check_table(x, SC_PRIVILEGE_MODIFY, target) : NULL;
}

static struct sc_error *run_batch(struct sc_run *x, struct sc_stream_trigger *t) {
    struct sc_stream_query *q = t->query;
    const struct sc_ast_query *query = sc_dataframe_query(x->a, q->spec.df);
    const struct sc_logical *plan = NULL;
    SC_TRY_ALLOC(query);
    SC_TRY(check_tables(x, q));
    x->env.now_us = q->at.batch.timestamp_ms * 1000;
    for (uint32_t i = 0; i < q->n_sources; i++)
        SC_TRY(read_source(x, t, i));
    end_phase(t, SC_PHASE_GET_BATCH);
    SC_TRY(tell_python(x, t));
    SC_TRY(sc_run_analyze(x, query, &plan));
    x->effects.kind = "MICRO-BATCH";
    sc_run_note_reads(x, plan);
    sc_run_close_reads(x);
    if (q->lines.are_split)
        SC_TRY(sc_rewrite(&(struct binding){{x->a, split_source, .enters_subplans = true}, t}.rewriter, plan, &plan));
    SC_TRY(sc_stateful_begin(q->stateful, x, &q->at.batch, &plan));
    struct sc_error *e = write_to_sink(x, t, plan);
    if (!e)
        e = sc_stream_observe(t);
    if (e) {
        sc_error_free(sc_stateful_end(q->stateful, x, NULL));
        return e;
    }
    for (uint32_t i = 0; i < q->n_sources; i++)
        if (sc_is_generated(t->sources[i].relation))
            t->sources[i].rows = t->sources[i].relation->analyzed_rows;
    end_phase(t, SC_PHASE_ADD_BATCH);
    return sc_stateful_end(q->stateful, x, &t->state);
}

bool sc_stream_is_stale(const struct sc_error *failure) {
    while (failure->cause)
        failure = failure->cause;
    return failure->cls == SC_E_FILE_CHANGED;
}

static struct sc_error *refresh_files(struct sc_rewriter *w, const struct sc_logical *n,
                                      const struct sc_logical **ret) {
    (void)w;
    *ret = NULL;
    if (n->op == SC_L_RELATION && n->relation.rel->backing.index)
        sc_file_index_refresh(n->relation.rel->backing.index);
    return NULL;
}

/* Spark reads what a file has when the task opens it. Here the batch is replayed, as after a crash, with a new listing.
 * A missing file stays an error: its directory may be in the middle of an overwrite. */
static struct sc_error *repeat_if_stale(struct sc_run *x, struct sc_stream_trigger *t, struct sc_error *failure) {
    struct sc_stream_query *q = t->query;
    const struct sc_logical *plan = q->spec.df->plan;
    if (!sc_stream_is_stale(failure) || q->at.n_repeats++ == REPEATS_MAX)
        return failure;
    sc_error_free(failure);
    for (uint32_t i = 0; i < q->n_sources && !q->at.is_planned; i++)
        SC_TRY(sc_stream_set_offset(&q->sources[i].planned, t->sources[i].end));
    q->at.is_planned = t->is_repeated = true;
    return sc_rewrite(&(struct sc_rewriter){x->a, refresh_files, .enters_subplans = true}, plan, &plan);
}

static struct sc_error *commit_batch(struct sc_run *x, struct sc_stream_trigger *t) {
    struct sc_stream_query *q = t->query;
    int64_t used_ms = q->at.batch.watermark_ms;
    int64_t next_ms = t->state.next_watermark_ms;
    SC_TRY(sc_stream_checkpoint_commit(q->checkpoint, t->batch_id, next_ms, x->r->cancel));
    q->at.batch = (struct sc_micro_batch){.id = t->batch_id + 1, .watermark_ms = next_ms, .late_watermark_ms = used_ms};
    q->at.is_planned = false;
    q->at.n_repeats = 0;
    q->at.needs_batch = q->runs_empty_batches && sc_stateful_needs_batch(q->stateful, used_ms, next_ms);
    for (uint32_t i = 0; i < q->n_sources; i++) {
        struct sc_stream_source *source = q->sources[i].source;
        SC_TRY(sc_stream_set_offset(&q->sources[i].committed, t->sources[i].end));
        if (source->commit && t->sources[i].end.p)
            SC_TRY(source->commit(source, x, t->sources[i].end));
    }
    if (t->batch_id > q->batches_kept)
        SC_TRY(sc_stream_checkpoint_purge(q->checkpoint, t->batch_id - q->batches_kept));
    end_phase(t, SC_PHASE_COMMIT_OFFSETS);
    return NULL;
}

struct sc_error *sc_stream_run_trigger(struct sc_run *x, void *trigger) {
    struct sc_stream_trigger *t = trigger;
    struct sc_stream_query *q = t->query;
    t->began = sc_when(q->clock);
    t->batch_id = q->at.batch.id;
    t->output_rows = -1;
    SC_TRY(choose_offsets(x, t));
    if (t->has_batch) {
        sc_stream_set_status(q, "Processing new data", true);
        SC_TRY(sc_stateful_import(q->stateful, x));
        if (!q->at.is_planned)
            SC_TRY(log_offsets(x, t));
        struct sc_error *e = run_batch(x, t);
        if (e)
            return repeat_if_stale(x, t, e);
        SC_TRY(commit_batch(x, t));
    }
    return sc_stream_report(t);
}

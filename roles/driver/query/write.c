/* The order of the steps of a write. */
#include "query.h"
#include "roles/driver/tables/objects.h"
#include "roles/driver/tables/uses.h"

static int64_t sum(const struct sc_batch *b, uint32_t column) {
    const struct sc_vec *v = &b->cols[column];
    uint64_t total = 0;
    for (uint32_t i = 0; i < sc_batch_count(b); i++)
        total += (uint64_t)sc_int_at(sc_vec_values(v), v->phys, sc_vec_index(v, sc_batch_row(b, i)));
    return (int64_t)total;
}

static void count_written(struct sc_table_write *w, const struct sc_batch *results) {
    w->n_rows += sum(results, SC_WRITTEN_ROWS);
    w->n_bytes += sum(results, SC_WRITTEN_BYTES);
    w->n_files += sc_batch_count(results);
}

struct sc_error *sc_provider_run_tasks(struct sc_run *x, const struct sc_provider *provider, struct sc_table_write *w) {
    struct sc_cursor *cursor;
    const struct sc_batch *results;
    struct sc_error *e;
    SC_TRY(sc_run_job(x, w->plan, w->files, w->buckets, &cursor));
    do {
        e = cursor->next(cursor, &results);
        if (!e && results && w->files)
            count_written(w, results);
        if (!e && results && provider->add_results)
            e = provider->add_results(x, w, results);
    } while (!e && results);
    cursor->close(cursor);
    return e;
}

/* A table format may run several jobs for one change. */
static void record_job(struct sc_run *x, const struct sc_provider *provider, const struct sc_table_write *w) {
    struct sc_object_change *c = sc_change_current(x);
    if (!c || !w->files)
        return;
    c->rows = SC_MAX(c->rows, (int64_t)0) + w->n_rows;
    if (!(provider->capabilities & SC_PROVIDER_DIRECTORY))
        return;
    c->files = SC_MAX(c->files, (int64_t)0) + w->n_files;
    c->bytes = SC_MAX(c->bytes, (int64_t)0) + w->n_bytes;
}

static struct sc_error *write_rows(struct sc_run *x, const struct sc_logical *plan, const struct sc_output *o) {
    const struct sc_provider *provider = sc_provider_of(x->s, o->format, SC_USE_TABLE);
    struct sc_table_write *w;
    if (!provider->begin_write)
        return SC_ERR(UNSUPPORTED_FEATURE,
                      {"feature", SC_F("writing to the data source " SC_STR_FMT, SC_STR_ARG(o->format))});
    struct sc_error *e = provider->begin_write(x, plan, o, &w);
    if (!e) {
        e = w->plan ? sc_provider_run_tasks(x, provider, w) : NULL;
        const bool has_job = w->plan != NULL;
        if (!e && has_job && !o->is_auxiliary)
            record_job(x, provider, w);
        if (provider->commit)
            e = e ? provider->abort(x, w, e) : provider->commit(x, w);
        if (!(provider->capabilities & SC_PROVIDER_DIRECTORY)) /* its tasks may have committed by themselves */
            sc_change_note_outcome(x, !has_job ? SC_NOT_COMMITTED : e ? SC_COMMIT_UNKNOWN : SC_COMMITTED);
    }
    sc_txn_unlock(&x->txn);
    return e;
}

static enum sc_change_operation operation_of(const struct sc_output *o) {
    if (o->creates || (!o->path.n && (o->if_not_exists || o->fails_if_replacing)))
        return o->supersedes ? SC_OPERATION_REPLACE : SC_OPERATION_CREATE;
    return o->replace == SC_REPLACE_NOTHING ? SC_OPERATION_APPEND : SC_OPERATION_OVERWRITE;
}

struct sc_error *sc_run_write(struct sc_run *x, const struct sc_logical *plan, const struct sc_output *o) {
    SC_TRY(sc_table_check_use(x, SC_USE_WRITES, o->table, (struct sc_option_list){o->options, o->n_options},
                              sc_change_operation_name(operation_of(o))));
    SC_TRY(sc_change_begin_table(x, operation_of(o), o->table));
    struct sc_error *e = write_rows(x, plan, o);
    if (!e)
        sc_change_note_columns(x, plan);
    return sc_change_end(x, e);
}

struct sc_error *sc_sink_discard(struct sc_run *x, const struct sc_logical *plan, int64_t *ret_rows) {
    struct sc_cursor *cursor = NULL;
    const struct sc_batch *b = NULL;
    struct sc_error *e = NULL;
    SC_TRY(sc_run_job(x, plan, NULL, NULL, &cursor));
    for (*ret_rows = 0; !(e = cursor->next(cursor, &b)) && b;)
        *ret_rows += sc_batch_count(b);
    cursor->close(cursor);
    return e;
}

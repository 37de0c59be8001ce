/* Which provider a table has, and the order of the steps of a write. */
#include "provider.h"

#include "files/files.h"
#include "kafka/kafka.h"
#include "python/python.h"
#include "roles/driver/commands/shared.h"

const struct sc_provider *sc_provider_of(const struct sc_run *x, struct sc_str format) {
    if (sc_str_ieqc(format, SC_KAFKA_FORMAT))
        return &sc_provider_kafka;
    return sc_python_source_find(x->s, format) ? &sc_provider_python : &sc_provider_files;
}

bool sc_format_is_files(const struct sc_run *x, struct sc_str format) {
    return sc_provider_of(x, format) == &sc_provider_files;
}

struct sc_error *sc_provider_open(void *run, const struct sc_table *t, const struct sc_relation **ret) {
    return sc_provider_of(run, t->format)->open(run, t, ret);
}

struct sc_error *sc_provider_run_tasks(struct sc_run *x, const struct sc_provider *provider, struct sc_table_write *w) {
    struct sc_cursor *cursor;
    const struct sc_batch *results;
    struct sc_error *e;
    SC_TRY(sc_run_job(x, w->plan, w->files, w->buckets, &cursor));
    do {
        e = cursor->next(cursor, &results);
        if (!e && results)
            e = provider->add_results(x, w, results);
    } while (!e && results);
    cursor->close(cursor);
    return e;
}

struct sc_error *sc_run_write(struct sc_run *x, const struct sc_logical *plan, const struct sc_output *o) {
    const struct sc_provider *provider = sc_provider_of(x, o->format);
    struct sc_table_write *w;
    struct sc_error *e = provider->begin_write(x, plan, o, &w);
    if (!e) {
        e = sc_provider_run_tasks(x, provider, w);
        e = e ? provider->abort(x, w, e) : provider->commit(x, w);
    }
    sc_txn_unlock(&x->txn);
    return e;
}

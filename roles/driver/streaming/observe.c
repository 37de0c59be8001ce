/* DataFrame.observe on a stream. A trigger is an action (cache/action.h): the batch's job and the metrics read the same
 * rows, so neither a source nor a stateful operator runs twice. */
#include "base/json_writer.h"
#include "private.h"
#include "roles/common/serde/json/write.h"
#include "roles/driver/cache/action.h"
#include "roles/driver/query/query.h"
#include "roles/driver/session/statement.h"

#define REASON_BYTES_MAX 1024

struct sc_error *sc_stream_fire(struct sc_stream_trigger *t, struct sc_str text) {
    struct sc_stream_query *q = t->query;
    struct sc_action action = {0};
    if (q->spec.df->n_observations) {
        sc_action_begin(&action, q->session, &q->cancel);
        t->action = &action;
    }
    struct sc_error *e = sc_action_observe(q->session, &q->cancel, q->spec.df);
    if (!e)
        e = sc_session_statement(q->session, &q->cancel, text, sc_stream_run_trigger, t);
    sc_action_end(&action);
    t->action = NULL;
    sc_buf_free(&t->observed);
    return e;
}

static struct sc_error *put_row(const struct sc_session *s, struct sc_result *row, struct sc_buf *out) {
    const struct sc_option given[] = {
        {SC_STR("ignoreNullFields"), SC_STR("false")},
    };
    const struct sc_forms_env env = {&row->mem, sc_str_c(sc_conf_str(&s->conf, SC_K_TIME_ZONE)), .writing = true};
    struct sc_json_options options;
    const struct sc_batch *b = NULL;
    SC_TRY(sc_json_options_read(&env, given, SC_COUNTOF(given), &options));
    do
        SC_TRY(sc_result_next(row, &b));
    while (b && !sc_batch_count(b));
    if (!b)
        return SC_ERR(INTERNAL_ERROR, {"message", "The metrics of an observation are not one row."});
    struct sc_json_writing records;
    struct sc_error *e = sc_json_writing(&options, sc_result_schema(row)->fields, b, &records);
    if (!e)
        sc_json_put_record(&records, out, 0);
    sc_json_writing_free(&records);
    return e;
}

static struct sc_error *put_member(struct sc_stream_query *q, const struct sc_observation *o, struct sc_buf *out) {
    struct sc_result *row;
    SC_TRY(sc_session_collect(q->session, o->metrics, &q->cancel, &row));
    const size_t before = out->n;
    sc_json_key(out, o->name);
    struct sc_error *e = put_row(q->session, row, out);
    if (e)
        out->n = before;
    sc_result_free(row);
    return e;
}

/* The sink has the rows, so metrics that fail are only left out. Their plan still has the unbound sources, which
 * refuse to be read if the rows are not held: the sink has skipped the batch, or an executor was lost since. */
struct sc_error *sc_stream_observe(struct sc_stream_trigger *t) {
    struct sc_stream_query *q = t->query;
    if (!t->action)
        return NULL;
    sc_action_seal(t->action);
    for (uint32_t i = 0; i < q->spec.df->n_observations; i++) {
        const struct sc_observation *o = &q->spec.df->observations[i];
        struct sc_error *e = put_member(q, o, &t->observed);
        if (e && sc_cancelled(&q->cancel))
            return e;
        if (e && e->cls != SC_E_STREAM_PLAN) {
            char reason[REASON_BYTES_MAX];
            sc_error_message(e, reason, sizeof reason);
            sc_warn(q->session->env.warner, "A progress report lacks the observed metrics " SC_STR_FMT ": [%s] %s",
                    SC_STR_ARG(o->name), sc_error_name(e), reason);
        }
        sc_error_free(e);
    }
    return NULL;
}

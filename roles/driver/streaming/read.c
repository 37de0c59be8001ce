/* DataStreamReader: a DataFrame whose leaf is a streaming source. */
#include "private.h"
#include "roles/driver/compiler/subplan.h"
#include "roles/driver/session/access/rights.h"
#include "roles/driver/session/analyze.h"
#include "roles/driver/session/statement.h"
#include "roles/driver/tables/files/remote.h"
#include "roles/driver/tables/files/stream/sink_log.h"
#include "roles/driver/tables/provider.h"
#include "roles/driver/tables/uses.h"

#define ASSUMED_ROWS 1000u /* only so that no rule takes the leaf for empty */

static struct sc_error *refuse_scan(struct sc_run *x, const struct sc_scan_request *request,
                                    struct sc_scan_reply *reply) {
    (void)x;
    (void)reply;
    return SC_ERR(STREAM_PLAN,
                  {"message", SC_F("Queries with streaming sources must be executed with writeStream.start(), and "
                                   "this one reads " SC_STR_FMT ".",
                                   SC_STR_ARG(request->relation->relation.rel->name))});
}

static const struct sc_provider unbound = {.scan = refuse_scan};

static struct sc_error *choose_kind(struct sc_run *x, struct sc_stream_input *input) {
    const struct sc_stream_read *from = &input->read;
    SC_TRY(sc_run_check_server(x, SC_PRIVILEGE_USE_PATHS, "for streams"));
    if (!input->table) {
        const struct sc_table given = {.format = from->format,
                                       .options = (struct sc_option *)(uintptr_t)from->options, /* not written */
                                       .n_options = from->n_options};
        SC_TRY(sc_read_check_use(x, &given, from->schema));
        input->kind = sc_provider_of(x->s, input->read.format, SC_USE_SOURCE)->source;
        return NULL;
    }
    SC_TRY(
        sc_table_check_use(x, SC_USE_READS, input->table, (struct sc_option_list){from->options, from->n_options}, ""));
    input->kind = sc_provider_of(x->s, input->table->format, SC_USE_TABLE)->table_source;
    return input->kind
               ? NULL
               : SC_ERR(UNSUPPORTED_FEATURE, {"feature", "streaming from a table that does not consist of files"});
}

static struct sc_error *describe(struct sc_run *x, struct sc_stream_input *input) {
    SC_TRY(choose_kind(x, input));
    SC_TRY(input->kind->describe(x, input));
    if (!input->relation.format.n)
        input->relation.format = SC_STR("stream");
    input->relation.analyzed_rows = ASSUMED_ROWS;
    input->relation.backing.provider = &unbound;
    input->relation.backing.stream = input;
    return NULL;
}

struct sc_error *sc_session_read_stream(struct sc_session *s, struct sc_dataframe *df,
                                        const struct sc_stream_read *from, const struct sc_cancel *cancel) {
    struct sc_stream_input *input = SC_NEW(&df->shared.mem, struct sc_stream_input);
    struct sc_result statement = {.hold = df->hold, .cancel = cancel};
    struct sc_run x;
    SC_TRY_ALLOC(input);
    input->read = *from;
    SC_TRY(sc_run_begin(s, &statement, &df->shared.mem, SC_STR(""), &x));
    struct sc_error *e = describe(&x, input);
    sc_run_end(&x, e);
    df->hold = statement.hold;
    return e ? e : sc_session_analyze_leaf(s, df, &input->relation, cancel);
}

struct sc_error *sc_run_stream_fact(struct sc_run *x, struct sc_fact *ret) {
    const struct sc_fact_request *what = &ret->what;
    struct sc_name_parts name = {0};
    struct sc_stream_input *input = SC_NEW(x->a, struct sc_stream_input);
    SC_TRY_ALLOC(input);
    if (what->lasting)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "STREAM in a view or a function that is not temporary"});
    SC_TRY(sc_name_append(x->a, &name, sc_request_name(what)));
    input->read = (struct sc_stream_read){
        .table = {.n = name.n, .parts = name.v}, .options = what->options, .n_options = what->n_options};
    const struct sc_str current = x->scope.schema;
    x->scope.schema = what->schema;
    struct sc_error *e = sc_run_find(x, &input->read.table, &input->table);
    x->scope.schema = current;
    SC_TRY(e);
    if (input->table->is_view)
        return NULL;
    SC_TRY(describe(x, input));
    ret->kind = SC_FACT_RELATION;
    ret->relation = &input->relation;
    ret->of_session = true; /* a plan that is kept must not ask again, which would make another source */
    return NULL;
}

bool sc_dataframe_is_streaming(const struct sc_dataframe *df) {
    return df->plan && sc_reads_stream(df->plan);
}

struct output_probe {
    const struct sc_table *table;
    bool *is_output;
};

static struct sc_error *probe_output(struct sc_run *x, void *arg) {
    const struct output_probe *probe = arg;
    const struct sc_scope *scope;
    SC_TRY(sc_scope_for_table(x->a, &x->scope, probe->table, &scope));
    return sc_sink_log_exists(x->a, scope, probe->table, probe->is_output);
}

struct sc_error *sc_session_reads_stream_output(struct sc_session *s, const struct sc_dataframe *df,
                                                const struct sc_cancel *cancel, bool *ret) {
    struct output_probe probe = {df->tree->kind == SC_R_RELATION ? df->tree->relation->backing.table : NULL, ret};
    *ret = false;
    return probe.table ? sc_session_statement(s, cancel, SC_STR(""), probe_output, &probe) : NULL;
}

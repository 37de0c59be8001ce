/* DataStreamReader: a DataFrame whose leaf is a streaming source. */
#include "roles/driver/tables/files/stream/sink_log.h"
#include "private.h"
#include "roles/driver/session/statement.h"
#include "roles/driver/tables/files/remote.h"
#include "roles/driver/compiler/subplan.h"
#include "roles/driver/tables/provider.h"
#include "roles/driver/tables/python/registry.h"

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

static const struct sc_source_kind *find_kind(struct sc_str name) {
#define SC_SOURCE(format, kind)    \
    if (sc_str_ieqc(name, format)) \
        return &(kind);
#include "roles/driver/tables/sources.def"
#undef SC_SOURCE
    return NULL;
}

static struct sc_error *choose_kind(struct sc_session *s, struct sc_stream_input *input) {
    struct sc_str format = input->read.format;
    bool is_python = !input->read.table.n && sc_python_source_find(s, format);
    if (sc_str_starts(format, SC_STR("*")))
        return SC_ERR(DATA_SOURCE_NOT_FOUND, {"provider", SC_F(SC_STR_FMT, SC_STR_ARG(format))});
    if (input->read.table.n || is_python)
        input->kind = find_kind(is_python ? SC_STR("*python") : SC_STR("*table"));
    else
        input->kind = find_kind(format) ? find_kind(format) : find_kind(SC_STR("*files"));
    return NULL;
}

static struct sc_error *describe(struct sc_session *s, struct sc_dataframe *df, struct sc_stream_input *input,
                                 const struct sc_cancel *cancel) {
    struct sc_result statement = {.hold = df->hold, .cancel = cancel};
    struct sc_run x;
    SC_TRY(sc_run_begin(s, &statement, &df->shared.mem, SC_STR(""), &x));
    struct sc_error *e = input->kind->describe(&x, input);
    sc_run_end(&x, e);
    df->hold = statement.hold;
    return e;
}

struct sc_error *sc_session_read_stream(struct sc_session *s, struct sc_dataframe *df,
                                        const struct sc_stream_read *from, const struct sc_cancel *cancel) {
    struct sc_stream_input *input = SC_NEW(&df->shared.mem, struct sc_stream_input);
    SC_TRY_ALLOC(input);
    input->read = *from;
    SC_TRY(choose_kind(s, input));
    SC_TRY(describe(s, df, input, cancel));
    if (!input->relation.format.n)
        input->relation.format = SC_STR("stream");
    input->relation.analyzed_rows = ASSUMED_ROWS;
    input->relation.provider = &unbound;
    input->relation.stream = input;
    return sc_session_analyze_leaf(s, df, &input->relation, cancel);
}

struct search {
    struct sc_rewriter rewriter;
    struct sc_stream_inputs *found;
};

static struct sc_error *note_input(struct sc_rewriter *w, const struct sc_logical *n, const struct sc_logical **ret) {
    struct sc_stream_inputs *found = SC_CONTAINER_OF(w, struct search, rewriter)->found;
    *ret = NULL;
    if (n->op != SC_L_RELATION || !n->relation.rel->stream)
        return NULL;
    for (size_t i = 0; i < found->n; i++)
        if (found->v[i] == n->relation.rel->stream)
            return NULL;
    SC_TRY_ALLOC(sc_vec_push(w->a, found, n->relation.rel->stream));
    return NULL;
}

struct sc_error *sc_stream_find_inputs(struct sc_arena *a, const struct sc_logical *plan,
                                       struct sc_stream_inputs *ret) {
    struct search search = {{a, note_input, .enters_subplans = true}, ret};
    return sc_rewrite(&search.rewriter, plan, &plan);
}

/* `seen` has the subplans that have been searched. */
static bool reads_stream(const struct sc_logical *n, struct sc_arena *a, struct sc_map *seen) {
    const struct sc_subplan *subplan = sc_subplan_of(n);
    if (subplan && !sc_map_get(seen, SC_ADDRESS_KEY(subplan))) {
        const bool is_noted = sc_map_put(a, seen, SC_ADDRESS_KEY(subplan), seen);
        (void)is_noted; /* without memory it is only searched again */
        return reads_stream(subplan->body, a, seen);
    }
    for (uint32_t i = 0; i < n->n_children; i++)
        if (reads_stream(n->children[i], a, seen))
            return true;
    return n->op == SC_L_RELATION && n->relation.rel->stream;
}

bool sc_dataframe_is_streaming(const struct sc_dataframe *df) {
    struct sc_arena a = {0};
    struct sc_map seen = {0};
    const bool is_streaming = df->plan && reads_stream(df->plan, &a, &seen);
    sc_arena_free(&a);
    return is_streaming;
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
    struct output_probe probe = {df->tree->kind == SC_R_RELATION ? df->tree->relation->table : NULL, ret};
    *ret = false;
    return probe.table ? sc_session_statement(s, cancel, SC_STR(""), probe_output, &probe) : NULL;
}

struct view_probe {
    const struct sc_ast_name *name;
    bool *is_stream;
};

static struct sc_error *probe_view(struct sc_run *x, void *arg) {
    const struct view_probe *probe = arg;
    const struct sc_table *t;
    const struct sc_logical *plan;
    struct sc_map seen = {0};
    SC_TRY(sc_run_find(x, probe->name, &t));
    if (!t->is_view || !t->temporary)
        return NULL;
    SC_TRY(sc_run_analyze_whole(x, t, &plan));
    *probe->is_stream = reads_stream(plan, x->a, &seen);
    return NULL;
}

struct sc_error *sc_session_names_stream_view(struct sc_session *s, const struct sc_ast_name *name,
                                              const struct sc_cancel *cancel, bool *ret) {
    *ret = false;
    return sc_session_statement(s, cancel, SC_STR(""), probe_view, &(struct view_probe){name, ret});
}

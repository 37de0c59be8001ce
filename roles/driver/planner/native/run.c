/* The jobs of an algorithm. */
#include "job.h"
#include "roles/common/native/bound.h"
#include "roles/driver/cache/cache.h"
#include "roles/driver/planner/keep.h"
#include "roles/driver/session/output_directory.h"

struct sc_error *sc_job_begin(struct sc_df_planner *p) {
    return sc_plan_own_trees(p, p);
}

void sc_job_scope(const struct sc_df_planner *outer, struct sc_df_planner *inner) {
    *inner = (struct sc_df_planner){
        .session = outer->session,
        .cache = outer->cache,
        .cancel = outer->cancel,
        .cached_artifact = outer->cached_artifact,
        .place_of = outer->place_of,
        .arg = outer->arg,
    };
    sc_planner_begin(inner);
    inner->error = sc_plan_own_trees(inner, outer);
}

struct sc_error *sc_job_parallelism(struct sc_df_planner *p, uint32_t *ret) {
    struct sc_runner *runner = sc_session_env(p->session)->runner;
    struct sc_topology topology;
    SC_TRY(runner->topology(runner, sc_session_conf(p->session), p->cancel, &topology));
    *ret = SC_MAX(topology.executors * topology.slots_each, 1u);
    return NULL;
}

void sc_job_warn(struct sc_df_planner *p, const char *format, ...) {
    char text[SC_WARNING_MAX_BYTES];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(text, sizeof text, format, args);
    va_end(args);
    sc_warn(sc_session_env(p->session)->warner, "%s", text);
}

/* ---- datasets ---- */

static struct sc_error *fill(struct sc_df_planner *q, const struct sc_ast_rel *rel, bool keeps_lineage,
                             struct sc_dataframe **ret) {
    const struct sc_checkpoint how = {keeps_lineage, .is_local = true, .is_eager = true, .level = {.use_memory = true}};
    struct sc_plan_input in;
    SC_TRY(sc_plan_analyze(q, rel, &in));
    return sc_session_checkpoint(q->session, in.df, &how, q->cancel, ret);
}

static struct sc_error *retain(struct sc_df_planner *p, const struct sc_ast_rel *rel, bool keeps_lineage,
                               struct sc_plan_input *ret) {
    struct sc_df_planner q;
    struct sc_dataframe *df = NULL;
    SC_TRY(sc_tree_error(p));
    sc_job_scope(p, &q);
    struct sc_error *e = fill(&q, rel, keeps_lineage, &df);
    sc_planner_end(&q);
    if (!e)
        e = sc_plan_use(p, df, ret);
    sc_shared_unref(df);
    return e;
}

struct sc_error *sc_job_cache(struct sc_df_planner *p, const struct sc_ast_rel *rel, struct sc_plan_input *ret) {
    return retain(p, rel, true, ret);
}

struct sc_error *sc_job_checkpoint(struct sc_df_planner *p, const struct sc_ast_rel *rel, struct sc_plan_input *ret) {
    return retain(p, rel, false, ret);
}

/* ---- results ---- */

static struct sc_error *read_result(struct sc_result *r, struct sc_arena *batch_arena, sc_job_rows_fn *each,
                                    void *arg) {
    for (;;) {
        const struct sc_batch *b;
        struct sc_native_batch rows;
        SC_TRY(sc_result_next(r, &b));
        if (!b)
            return NULL;
        sc_arena_reset(batch_arena);
        SC_TRY(sc_native_view(batch_arena, NULL, b, &rows));
        if (rows.n)
            SC_TRY(each(arg, &rows));
    }
}

static struct sc_error *scan(struct sc_df_planner *q, const struct sc_ast_rel *rel, sc_job_rows_fn *each, void *arg) {
    struct sc_plan_input in;
    struct sc_result *r;
    SC_TRY(sc_plan_analyze(q, rel, &in));
    SC_TRY(sc_session_collect(q->session, in.df, q->cancel, &r));
    struct sc_error *e = read_result(r, &q->scratch, each, arg);
    sc_result_free(r);
    return e;
}

struct sc_error *sc_job_scan(struct sc_df_planner *p, const struct sc_ast_rel *rel, sc_job_rows_fn *each, void *arg) {
    struct sc_df_planner q;
    SC_TRY(sc_tree_error(p));
    sc_job_scope(p, &q);
    struct sc_error *e = scan(&q, rel, each, arg);
    sc_planner_end(&q);
    return e;
}

/* Each task returns its n doubles as rows. */
struct merger {
    struct sc_native_call call;
    double *total, *next;
    size_t n, n_read;
    bool has_total;
    struct sc_arena *a;
};

static struct sc_error *merge_rows(void *arg, const struct sc_native_batch *rows) {
    struct merger *m = arg;
    for (size_t used = 0, n; used < rows->n; used += n) {
        if (m->has_total && !m->next)
            SC_TRY_ALLOC(m->next = sc_arena_alloc(m->a, m->n * sizeof *m->next));
        n = SC_MIN(rows->n - used, m->n - m->n_read);
        memcpy((m->has_total ? m->next : m->total) + m->n_read, SC_COLUMN(rows, double, 0) + used, n * sizeof(double));
        m->n_read = (m->n_read + n) % m->n;
        if (!m->n_read && m->has_total)
            sc_native_merge(&m->call, m->total, m->next, m->n);
        m->has_total |= !m->n_read;
    }
    return NULL;
}

static struct sc_error *fold(struct sc_df_planner *q, const struct sc_ast_rel *rel, struct merger *m) {
    SC_TRY(sc_tree_error(q));
    SC_TRY(sc_native_load(q->a, rel->native.function->bound, &m->call));
    const struct sc_native *f = m->call.function;
    if (f->kind != SC_NATIVE_FOLD || f->fold_size(m->call.model) != m->n)
        return SC_ERR(INTERNAL_ERROR, {"message", SC_F("%s is not a fold of %zu values.", f->name, m->n)});
    if (m->n > SC_NATIVE_FOLD_MAX)
        return SC_ERR(ML_FAILED, {"operator", f->name},
                      {"reason", SC_F("it requires %zu sums at once, and the limit is %zu", m->n, SC_NATIVE_FOLD_MAX)});
    memset(m->total, 0, m->n * sizeof *m->total);
    return scan(q, rel, merge_rows, m);
}

struct sc_error *sc_job_fold(struct sc_df_planner *p, const struct sc_native *f, struct sc_buf *model,
                             const struct sc_ast_rel *input, double *out, size_t n) {
    struct sc_df_planner q;
    sc_job_scope(p, &q);
    struct merger m = {.n = n, .a = q.a};
    m.total = out;
    const struct sc_ast_rel *rel = sc_job_map(&q, f, model, input, "sum DOUBLE");
    struct sc_error *e = sc_tree_error(p);
    if (!e)
        e = fold(&q, rel, &m);
    sc_planner_end(&q);
    return e;
}

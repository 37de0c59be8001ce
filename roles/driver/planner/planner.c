/* One relation after another: finding it in the caches, calling its handler, analyzing the tree. */
#include "keep.h"
#include "roles/common/expr/eval/program.h"
#include "roles/common/conf/refusals/refusals.h"

#define COLLECTED_BYTES_MAX ((size_t)1 << 30)

void sc_planner_begin(struct sc_df_planner *p) {
    p->a = &p->scratch;
}

void sc_planner_end(struct sc_df_planner *p) {
    sc_error_free(sc_tree_error(p));
    sc_hold_release(&p->hold);
    sc_arena_free(&p->scratch);
}

struct sc_error *sc_plan_invalid(const char *reason) {
    return SC_ERR(INVALID_PLAN, {"reason", reason});
}

struct sc_error *sc_plan_id(int64_t id, uint32_t *ret) {
    if (id < 0 || id >= INT32_MAX) /* higher ones are the planner's own */
        return sc_plan_invalid(SC_F("the plan ID %" PRId64 " is not between 0 and %" PRId32, id, INT32_MAX - 1));
    *ret = (uint32_t)id + 1;
    return NULL;
}

/* ---- inputs ---- */

struct sc_error *sc_plan_hold(struct sc_df_planner *p, void *shared) {
    return sc_hold_add(p->step ? &p->step->df->hold : &p->hold, shared);
}

static struct sc_error *add_observation(struct sc_df_planner *p, struct sc_observation o) {
    for (size_t i = 0; i < p->step->observations.n; i++)
        if (p->step->observations.v[i].metrics == o.metrics)
            return NULL;
    SC_TRY_ALLOC(sc_vec_push(p->a, &p->step->observations, o));
    return NULL;
}

struct sc_error *sc_plan_observe(struct sc_df_planner *p, struct sc_str name, const struct sc_dataframe *metrics) {
    return add_observation(p, (struct sc_observation){sc_tree_copy(p, name), p->step->plan_id, metrics});
}

struct sc_error *sc_plan_use(struct sc_df_planner *p, struct sc_dataframe *df, struct sc_plan_input *ret) {
    SC_TRY(sc_plan_hold(p, sc_shared_ref(df)));
    for (uint32_t i = 0; p->step && i < df->n_observations; i++)
        SC_TRY(add_observation(p, df->observations[i]));
    *ret = (struct sc_plan_input){.rel = df->tree, .df = df, .schema = &df->schema};
    if (df->resolved)
        ret->rel = sc_tree_rel(p, (struct sc_ast_rel){.kind = SC_R_RESOLVED, .resolved = df->resolved});
    return sc_tree_error(p);
}

struct sc_error *sc_plan_tree(struct sc_df_planner *p, const Connect__Relation *r, const struct sc_ast_rel **ret) {
    struct sc_dataframe *df;
    struct sc_plan_input in;
    SC_TRY(sc_plan_relation(p, r, &df));
    SC_TRY(sc_plan_use(p, df, &in));
    *ret = in.rel;
    return NULL;
}

struct sc_error *sc_plan_input(struct sc_df_planner *p, const Connect__Relation *r, struct sc_plan_input *ret) {
    struct sc_dataframe *df;
    SC_TRY(sc_plan_relation(p, r, &df));
    if (!df->resolved)
        return SC_ERR(UNSUPPORTED_FEATURE,
                      {"feature", "an operation that depends on its input's columns (such as drop) "
                                  "after a reference to an outer query, or to an unknown column; use select"});
    return sc_plan_use(p, df, ret);
}

struct sc_error *sc_plan_analyze(struct sc_df_planner *p, const struct sc_ast_rel *rel, struct sc_plan_input *ret) {
    return sc_plan_analyze_with(p, rel, (struct sc_str){0}, NULL, ret);
}

struct sc_error *sc_plan_analyze_with(struct sc_df_planner *p, const struct sc_ast_rel *rel, struct sc_str text,
                                      const struct sc_vars *params, struct sc_plan_input *ret) {
    struct sc_dataframe *df;
    SC_TRY(sc_tree_error(p));
    SC_TRY(sc_dataframe_new(&df));
    df->tree = rel;
    if (p->step && p->step->df->identity)
        df->identity = p->step->df->identity + ++p->step->n_analyzed;
    struct sc_error *e = sc_plan_hold_inputs(p, df);
    if (!e)
        e = sc_session_analyze(p->session, df, text, params, p->cancel);
    if (!e)
        e = sc_plan_use(p, df, ret);
    sc_shared_unref(df);
    return e;
}

/* ---- running ---- */

static struct sc_error *copy_schema(struct sc_df_planner *p, const struct sc_schema *from, struct sc_schema *ret) {
    const struct sc_type row = {.id = SC_T_STRUCT, .n_fields = from->n, .fields = from->fields};
    const struct sc_type *copy = sc_type_copy(p->a, &row);
    SC_TRY_ALLOC(copy);
    *ret = (struct sc_schema){from->n, from->n ? (struct sc_field *)(uintptr_t)copy->fields : NULL};
    return NULL;
}

static struct sc_error *read_row(struct sc_df_planner *p, const struct sc_batch *b, uint32_t row,
                                 const struct sc_value **ret) {
    struct sc_value *values = SC_NEW_N(p->a, struct sc_value, b->n_cols);
    SC_TRY_ALLOC(values);
    for (uint32_t c = 0; c < b->n_cols; c++)
        SC_TRY(sc_value_read(p->a, &b->cols[c], row, &values[c]));
    *ret = values;
    return NULL;
}

struct sc_error *sc_plan_read_rows(struct sc_df_planner *p, struct sc_result *r, struct sc_plan_rows *ret) {
    SC_VEC(const struct sc_value *) rows = {0};
    size_t bytes = 0;
    SC_TRY(copy_schema(p, sc_result_schema(r), &ret->schema));
    for (;;) {
        const struct sc_batch *b;
        SC_TRY(sc_result_next(r, &b));
        if (!b)
            break;
        for (uint32_t i = 0; i < sc_batch_count(b); i++) {
            const struct sc_value *row;
            bytes += (b->n_cols + (size_t)1) * sizeof *row + sc_batch_row_bytes(b, sc_batch_row(b, i));
            if (bytes > COLLECTED_BYTES_MAX)
                return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "an operation that holds over 1 GiB on the driver"});
            SC_TRY(read_row(p, b, sc_batch_row(b, i), &row));
            SC_TRY_ALLOC(sc_vec_push(p->a, &rows, row));
        }
    }
    ret->n = rows.n;
    ret->v = rows.v;
    return NULL;
}

struct sc_error *sc_plan_collect(struct sc_df_planner *p, const struct sc_ast_rel *rel, struct sc_plan_rows *ret) {
    struct sc_plan_input in;
    struct sc_result *r;
    SC_TRY(sc_plan_analyze(p, rel, &in));
    SC_TRY(sc_session_collect(p->session, in.df, p->cancel, &r));
    struct sc_error *e = sc_plan_read_rows(p, r, ret);
    sc_result_free(r);
    return e;
}

/* ---- building ---- */

static struct sc_error *unsupported(const Connect__Relation *r) {
    const ProtobufCFieldDescriptor *f =
        protobuf_c_message_descriptor_get_field(r->base.descriptor, (unsigned)r->rel_type_case);
    if (!f)
        return sc_plan_invalid("a relation is empty, or of a kind that is newer than Spark 4.3");
    return SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("the DataFrame operation %s", f->name)});
}

static struct sc_error *dispatch(struct sc_df_planner *p, const Connect__Relation *r, const struct sc_ast_rel **ret) {
    switch (r->rel_type_case) {
#define SC_RELATION(id, member, Message, handler) \
    case CONNECT__RELATION__REL_TYPE_##id:        \
        return handler(p, r->member, ret);
#include "relations.def"
#undef SC_RELATION
    case CONNECT__RELATION__REL_TYPE_ML_RELATION:
    case CONNECT__RELATION__REL_TYPE_EXTENSION:
        return p->plan_other ? p->plan_other(p->arg, r, ret) : unsupported(r);
    case CONNECT__RELATION__REL_TYPE_RELATION_CHANGES:
        return sc_refuse(SC_REFUSAL_CHANGES);
    default:
        return unsupported(r);
    }
}

static struct sc_error *analyze(struct sc_df_planner *p, const struct sc_ast_rel *rel) {
    struct sc_plan_step *step = p->step;
    SC_TRY(sc_tree_error(p));
    struct sc_ast_rel *root = rel->plan_id ? sc_tree_filter(p, rel, NULL) : sc_tree_rel(p, *rel);
    SC_TRY(sc_tree_error(p));
    if (step->plan_id >= 0)
        SC_TRY(sc_plan_id(step->plan_id, &root->plan_id));
    step->df->tree = root;
    return sc_session_analyze(p->session, step->df, step->text, step->params, p->cancel);
}

static bool may_be_outer_reference(const struct sc_error *e) {
    return e->cls == SC_E_COLUMN_NOT_FOUND || e->cls == SC_E_COLUMN_NOT_FOUND_BARE || e->cls == SC_E_DATAFRAME_COLUMN ||
           e->cls == SC_E_STAR_NOT_EXPANDED;
}

static struct sc_error *finish(struct sc_df_planner *p, const struct sc_ast_rel *rel) {
    struct sc_plan_step *step = p->step;
    struct sc_error *e = analyze(p, rel);
    const struct sc_ast_rel *first = step->df->tree;
    if (e && step->fallback)
        sc_error_free(analyze(p, step->fallback));
    if (!step->df->resolved)
        step->df->tree = first;
    if (e && !step->df->resolved && !(p->correlated && may_be_outer_reference(e)))
        return e;
    sc_error_free(e);
    step->df->observations = step->observations.v;
    step->df->n_observations = (uint32_t)step->observations.n;
    return NULL;
}

static struct sc_error *build(struct sc_df_planner *p, const Connect__Relation *r, const struct sc_plan_digest *digest,
                              struct sc_dataframe **ret) {
    struct sc_plan_step step = {.plan_id = r->common && r->common->has_plan_id ? r->common->plan_id : -1};
    struct sc_plan_step *outer = p->step;
    struct sc_arena *outer_arena = p->a;
    const struct sc_ast_rel *rel = NULL;
    SC_TRY(sc_dataframe_new(&step.df));
    SC_TRY(sc_hold_add(&p->hold, step.df));
    step.df->identity = step.plan_id >= 0 ? digest->words[0] : 0; /* the client may send it again at any time */
    p->step = &step;
    p->a = &step.df->shared.mem;
    struct sc_error *e = dispatch(p, r, &rel);
    if (!e)
        e = finish(p, rel);
    p->step = outer;
    p->a = outer_arena;
    *ret = step.df;
    return e;
}

static struct sc_error *find_kept(struct sc_df_planner *p, const Connect__CachedRemoteRelation *m,
                                  struct sc_dataframe **ret) {
    SC_TRY(sc_plan_find_kept(p, sc_str_c(m->relation_id), ret));
    return *ret ? NULL : SC_ERR(DATAFRAME_NOT_FOUND, {"dfId", m->relation_id});
}

struct sc_error *sc_plan_kept(struct sc_df_planner *p, const Connect__CachedRemoteRelation *m,
                              const struct sc_ast_rel **ret) {
    struct sc_dataframe *df;
    struct sc_plan_input in;
    SC_TRY(find_kept(p, m, &df));
    SC_TRY(sc_plan_use(p, df, &in));
    *ret = in.rel;
    return NULL;
}

static struct sc_error *find_or_build(struct sc_df_planner *p, const Connect__Relation *r, bool remember,
                                      struct sc_dataframe **ret) {
    const struct sc_plan_digest *digest;
    SC_TRY(sc_plan_digest(p, r, &digest));
    const struct sc_str key = {(const char *)digest, sizeof *digest};
    *ret = sc_map_get(&p->planned, key);
    if (*ret)
        return NULL;
    *ret = remember ? sc_plan_cache_recent(p->cache, digest) : NULL;
    if (*ret) {
        SC_TRY(sc_hold_add(&p->hold, sc_shared_ref(*ret)));
    } else {
        SC_TRY(build(p, r, digest, ret));
        if (!(*ret)->resolved)
            return NULL;
        if (remember)
            sc_plan_cache_remember(p->cache, digest, *ret);
    }
    return sc_map_put(&p->scratch, &p->planned, key, *ret) ? NULL : sc_error_no_memory();
}

struct sc_error *sc_plan_relation(struct sc_df_planner *p, const Connect__Relation *r, struct sc_dataframe **ret) {
    if (!r)
        return sc_plan_invalid("a relation lacks its input");
    SC_TRY(sc_tree_error(p));
    SC_TRY(sc_cancel_check(p->cancel));
    bool has_id = r->common && r->common->has_plan_id;
    bool keep = has_id && sc_str_eqc(sc_str_c(r->common->source_info), SC_PLAN_KEEP);
    bool is_reference = r->rel_type_case == CONNECT__RELATION__REL_TYPE_CACHED_REMOTE_RELATION;
    char id[sizeof SC_PLAN_KEPT_PREFIX + 20];
    (void)snprintf(id, sizeof id, SC_PLAN_KEPT_PREFIX "%" PRId64, has_id ? r->common->plan_id : -1);
    if (is_reference && sc_str_eqc(sc_str_c(r->cached_remote_relation->relation_id), id))
        return find_kept(p, r->cached_remote_relation, ret);
    SC_TRY(find_or_build(p, r, has_id && !keep && !is_reference, ret));
    return keep && (*ret)->resolved ? sc_plan_cache_keep(p->cache, sc_str_c(id), *ret) : NULL;
}

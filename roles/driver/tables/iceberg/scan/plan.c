/* A scan becomes a union: files are read together if they have one format and the same constant columns, and if either
 * all or none of them have equality deletes. */
#include "private.h"

struct group {
    struct sc_iceberg_builder b;
    const struct sc_scan_request *request;
    const struct sc_expr **values; /* by column of the request */
    uint32_t *positions;           /* likewise, in the scan; UINT32_MAX: it is computed */
    bool is_over_scan;             /* for `by_position` */
};

static void put_group_key(struct sc_buf *key, const struct sc_iceberg_task *task) {
    for (size_t i = 0; i < task->entry->format.n; i++)
        sc_put_u8(key, (uint8_t)sc_lower(task->entry->format.p[i]));
    sc_put_u8(key, sc_iceberg_has_equalities(task));
    for (size_t i = 0; i < task->spec->fields.n; i++)
        if (task->spec->fields.v[i].transform.kind == SC_TRANSFORM_IDENTITY)
            sc_put_u32(key, (uint32_t)task->spec->fields.v[i].source->id);
}

/* To lists of tasks. */
static struct sc_error *make_groups(struct sc_arena *a, struct sc_data_files tasks, struct sc_map *ret) {
    struct sc_buf b = {0};
    bool ok = true;
    for (size_t i = 0; ok && i < tasks.n; i++) {
        b.n = 0;
        put_group_key(&b, sc_iceberg_task_of(tasks.v[i]));
        const struct sc_str key = {(const char *)b.p, b.n};
        struct sc_data_files *group = sc_map_get(ret, key);
        ok = !b.failed && (group || ((group = SC_NEW(a, struct sc_data_files)) && sc_map_put(a, ret, key, group))) &&
             sc_vec_push(a, group, tasks.v[i]);
    }
    sc_buf_free(&b);
    return ok ? NULL : sc_error_no_memory();
}

/* ---- one group ---- */

static struct sc_error *failure(struct group *g) {
    struct sc_error *e = g->b.error;
    g->b.error = NULL;
    return e ? e : sc_error_no_memory();
}

static bool is_computed(const struct group *g, uint32_t column) {
    const struct sc_logical *node = g->request->relation;
    const uint32_t ordinal = node->relation.columns[column];
    return ordinal >= g->b.source->schema->columns.n &&
           sc_iceberg_is_computed(node->relation.rel->schema.fields[ordinal].name);
}

static struct sc_error *scan_columns(struct group *g) {
    const struct sc_logical *node = g->request->relation;
    for (uint32_t i = 0; i < node->n_out; i++) {
        g->positions[i] = is_computed(g, i) ? UINT32_MAX : (uint32_t)g->b.out.n;
        if (!is_computed(g, i))
            SC_TRY_ALLOC(g->values[i] = sc_iceberg_scan_column(&g->b, node->relation.columns[i], node->out[i]));
    }
    for (uint32_t i = 0; i < node->n_out; i++)
        if (is_computed(g, i) && !(g->values[i] = sc_iceberg_compute(
                                       &g->b, g->b.fields.v[node->relation.columns[i]].name, node->out[i].type)))
            return failure(g);
    return NULL;
}

static bool uses_computed(const struct group *g, const struct sc_expr *e) {
    bool uses = e->kind == SC_X_COLUMN && is_computed(g, e->col);
    for (uint32_t i = 0; i < e->n_args && !uses; i++)
        uses = uses_computed(g, e->args[i]);
    return uses;
}

static const struct sc_expr *as_scanned(struct sc_arena *a, const struct sc_expr *e, void *group) {
    const struct group *g = group;
    if (e->kind != SC_X_COLUMN)
        return e;
    return g->is_over_scan ? g->values[e->col] : sc_expr_column(a, g->positions[e->col], e->type, e->nullable, e->name);
}

/* A filter that may fail must see neither rows that a join is yet to delete, nor those that an earlier filter drops. */
static struct sc_error *push_filters(struct group *g, bool has_joins, bool *applied, struct sc_exprs *by_position,
                                     struct sc_exprs *by_id) {
    struct sc_arena *a = g->b.opt->a;
    bool is_guarded = has_joins;
    for (uint32_t i = 0; i < g->request->n_filters; i++) {
        const struct sc_expr *filter = g->request->filters[i];
        applied[i] =
            !uses_computed(g, filter) && sc_expr_is_deterministic(filter) && (!is_guarded || sc_opt_is_movable(filter));
        is_guarded |= !applied[i];
        for (int k = 0; applied[i] && k < 2; k++) {
            g->is_over_scan = k;
            const struct sc_expr *mapped = sc_expr_map(a, filter, as_scanned, g);
            if (!mapped || !sc_vec_push(a, k ? by_id : by_position, mapped))
                return sc_error_no_memory();
        }
    }
    return NULL;
}

static struct sc_error *plan_group(struct group *g, bool has_joins, bool *applied, struct sc_attr *out,
                                   const struct sc_logical **ret) {
    struct sc_scan_request request = *g->request;
    struct sc_exprs by_position = {0}, by_id = {0};
    struct sc_iceberg_anti_joins joins;
    struct sc_opt *o = g->b.opt;
    SC_TRY_ALLOC(g->values = SC_NEW_N(o->a, const struct sc_expr *, request.relation->n_out));
    SC_TRY_ALLOC(g->positions = SC_NEW_N(o->a, uint32_t, request.relation->n_out));
    SC_TRY(scan_columns(g));
    struct sc_error *e = sc_iceberg_plan_equalities(&g->b, &joins);
    if (e && g->b.error)
        sc_error_free(e);
    SC_TRY(g->b.error ? failure(g) : e);
    SC_TRY(push_filters(g, has_joins, applied, &by_position, &by_id));
    request.filters = by_position.v;
    request.n_filters = (uint32_t)by_position.n;
    request.limit = has_joins ? SC_SCAN_NO_LIMIT : request.limit;
    SC_TRY(sc_iceberg_builder_finish(&g->b, request, ret));
    if (by_id.n)
        SC_TRY_ALLOC(*ret = sc_opt_filter(o, *ret, by_id.v, by_id.n));
    for (size_t i = 0; i < joins.deletes.n; i++)
        SC_TRY_ALLOC(*ret = sc_opt_join(o, SC_JOIN_ANTI, *ret, joins.deletes.v[i], joins.conditions.v[i]));
    SC_TRY_ALLOC(*ret = sc_opt_project(o, *ret, g->values, out, request.relation->n_out));
    return NULL;
}

/* ---- all groups ---- */

static struct sc_error *plan_union(const struct sc_iceberg_source *source, const struct sc_scan_request *request,
                                   const struct sc_map *groups, bool has_joins, struct sc_scan_reply *reply) {
    const struct sc_logical *node = request->relation;
    struct sc_arena *a = source->table.a;
    struct sc_logical *all = SC_NEW(a, struct sc_logical);
    SC_TRY_ALLOC(all);
    *all = (struct sc_logical){SC_L_UNION, node->n_out, node->out, groups->n,
                               SC_NEW_N(a, const struct sc_logical *, groups->n)};
    SC_TRY_ALLOC(all->children);
    for (uint32_t i = 0; i < groups->n; i++) {
        const struct sc_data_files *tasks = groups->entries[i].value;
        struct sc_attr *out = SC_NEW_N(a, struct sc_attr, node->n_out);
        struct group g = {.request = request};
        SC_TRY_ALLOC(out);
        for (uint32_t k = 0; k < node->n_out; k++) {
            out[k] = node->out[k];
            out[k].id = groups->n > 1 ? request->opt->next_id++ : out[k].id;
        }
        SC_TRY(sc_iceberg_builder_init(source, node->relation.rel, request->opt, *tasks, &g.b));
        if (tasks->n == sc_iceberg_set_of(node->relation.rel)->n_files && !has_joins)
            g.b.footers = sc_iceberg_set_of(node->relation.rel)->footers;
        SC_TRY(plan_group(&g, has_joins, reply->applied, out, &all->children[i]));
    }
    reply->plan = groups->n > 1 ? all : all->children[0];
    return NULL;
}

/* Can the relation be scanned as it is? Then the planner sees an ordinary scan. */
static bool is_plain(const struct sc_iceberg_source *source, const struct sc_logical *node,
                     struct sc_data_files tasks) {
    const struct sc_relation *r = node->relation.rel;
    const struct sc_iceberg_fields own = source->schema->root.children;
    for (uint32_t i = 0; i < node->n_out; i++) {
        const uint32_t ordinal = node->relation.columns[i];
        if (ordinal >= own.n ? sc_iceberg_is_computed(r->schema.fields[ordinal].name)
                             : r->in_folders[ordinal] !=
                                   sc_iceberg_is_constant(sc_iceberg_task_of(tasks.v[0])->spec, own.v[ordinal]))
            return false;
    }
    return !source->manifests.n && tasks.n == sc_iceberg_set_of(r)->n_files;
}

struct sc_error *sc_iceberg_scan(struct sc_run *x, const struct sc_scan_request *request, struct sc_scan_reply *reply) {
    struct sc_iceberg_source *source;
    struct sc_data_files tasks;
    struct sc_map groups = {0};
    bool has_joins = false;
    SC_TRY(sc_iceberg_source_of(x, request->relation->relation.rel, &source));
    SC_TRY(sc_iceberg_prune(source, request, &tasks));
    SC_TRY(make_groups(x->a, tasks, &groups));
    for (size_t i = 0; i < tasks.n; i++)
        has_joins |= sc_iceberg_has_equalities(sc_iceberg_task_of(tasks.v[i]));
    if (groups.n == 1 && !has_joins && is_plain(source, request->relation, tasks))
        return sc_file_set_scan(x, request, reply);
    if (!groups.n && !sc_map_put(x->a, &groups, SC_STR(""), &tasks))
        return sc_error_no_memory();
    return plan_union(source, request, &groups, has_joins, reply);
}

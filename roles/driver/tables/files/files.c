/* Reading: partition pruning and data skipping, by the statistics of whole files. */
#include "files.h"

#include "base/remote.h"
#include "deferred.h"
#include "relations.h"
#include "roles/common/formats/scan/prune.h"
#include "roles/common/serde/forms.h"
#include "roles/driver/compiler/excluded.h"
#include "roles/driver/compiler/optimizer/optimizer.h"
#include "roles/driver/session/vended.h"

/* "hive" stands for the format that a table's options select. */
static bool has_format(const struct sc_session *s, struct sc_str format) {
    (void)s;
    return sc_str_ieqc(format, "hive") || (sc_format_find(format) && !sc_format_has(format, SC_FORMAT_GENERATED));
}

static struct sc_error *list_deferred(struct sc_run *x, struct sc_hold *hold, const struct sc_relation *r,
                                      const struct sc_relation **ret) {
    return sc_deferred_list(r->backing.deferred, &x->scope, hold, NULL, ret);
}

static struct sc_error *open_table(struct sc_run *x, const struct sc_table *t, const struct sc_relation **ret) {
    if (sc_table_is_provided(t)) /* by a provider that this session lacks */
        return SC_ERR(DATA_SOURCE_NOT_FOUND, {"provider", SC_F(SC_STR_FMT, SC_STR_ARG(t->format))});
    if (!sc_table_is_vended(t) || !t->n_columns || t->n_partition)
        return sc_files_list(x, &x->r->hold, t, ret);
    struct sc_table found = sc_table_borrow(t); /* its catalog may not say which columns the files lack */
    SC_TRY(sc_run_discover_partitioning(x, &found));
    return sc_files_list(x, &x->r->hold, &found, ret);
}

/* Empty unless the file has column i of the scan in the same type. */
static struct sc_col_stats stats_of(const struct sc_file_facts *f, const struct sc_logical *scan, uint32_t i) {
    struct sc_str name = scan->relation.rel->schema.fields[scan->relation.columns[i]].name;
    uint32_t at = f->stats ? sc_file_column(f, name, scan->relation.columns[i]) : f->schema.n;
    bool has_it = at < f->schema.n && sc_type_eq(f->schema.fields[at].type, scan->out[i].type);
    return has_it ? f->stats[at] : (struct sc_col_stats){0};
}

/* By the table's columns that `only` marks, or by all if it is NULL. `stats` has room for the scan's columns. */
static bool may_pass(const struct sc_file_facts *f, const struct sc_scan_request *request, const bool *only,
                     struct sc_col_stats *stats) {
    const uint32_t *columns = request->relation->relation.columns;
    uint64_t rows = f->rows_known ? SC_MAX(f->rows, (uint64_t)1) : 1;
    for (uint32_t i = 0; request->n_filters && i < request->relation->n_out; i++)
        stats[i] = !only || only[columns[i]] ? stats_of(f, request->relation, i) : (struct sc_col_stats){0};
    for (uint32_t i = 0; i < request->n_filters; i++)
        if (sc_prune(request->filters[i], stats, rows) == SC_NONE_PASS)
            return false;
    return true;
}

/* A filter that can fail must see the rows of every file. */
static struct sc_error *keep_safe_filters(struct sc_arena *a, struct sc_scan_request *request) {
    const struct sc_expr **safe = SC_NEW_N(a, const struct sc_expr *, request->n_filters);
    uint32_t n = 0;
    SC_TRY_ALLOC(safe);
    for (uint32_t i = 0; i < request->n_filters; i++)
        if (sc_expr_is_safe(request->filters[i]))
            safe[n++] = request->filters[i];
    request->filters = safe;
    request->n_filters = n;
    return NULL;
}

struct sc_error *sc_files_prune_partitions(struct sc_arena *a, const struct sc_scan_request *request,
                                           const struct sc_relation *r, bool **ret) {
    struct sc_scan_request safe = *request;
    struct sc_col_stats *stats = SC_NEW_N(a, struct sc_col_stats, request->relation->n_out);
    bool *passes = SC_NEW_N(a, bool, r->n_files);
    if (!stats || !passes)
        return sc_error_no_memory();
    SC_TRY(keep_safe_filters(a, &safe));
    for (uint32_t i = 0; i < r->n_files; i++) {
        const struct sc_file_facts *f = &r->files[i];
        const bool is_like_previous = i && f->stats == f[-1].stats && !f->rows_known && f[-1].n_splits;
        passes[i] = f->n_splits &&
                    (!r->in_folders || (is_like_previous ? passes[i - 1] : may_pass(f, &safe, r->in_folders, stats)));
    }
    *ret = passes;
    return NULL;
}

/* Will each file return exactly the rows that it was counted to have? Text formats may drop malformed ones. */
static bool has_exact_counts(const struct sc_relation *r) {
    return sc_format_has(r->format, SC_FORMAT_STATISTICS) &&
           !sc_option_is_on(r->options, r->n_options, "ignoreCorruptFiles") &&
           !sc_option_is_on(r->options, r->n_options, "ignoreMissingFiles");
}

/* How many of the first files hold `limit` rows. */
static uint32_t files_needed(const struct sc_relation *r, uint64_t limit) {
    uint32_t n = 0;
    if (limit == SC_SCAN_NO_LIMIT || !has_exact_counts(r))
        return r->n_files;
    for (; n < r->n_files && limit; n++)
        limit -= SC_MIN(r->files[n].rows, limit);
    return n;
}

/* The same for splits, which are fetched ahead of the rows that end a remote scan. */
static uint32_t splits_needed(const struct sc_relation *r, const struct sc_split *splits, uint32_t n_splits,
                              uint64_t limit) {
    uint32_t n = 0;
    if (limit == SC_SCAN_NO_LIMIT || !has_exact_counts(r))
        return n_splits;
    for (; n < n_splits && limit; n++)
        limit -= SC_MIN(splits[n].rows, limit);
    return n;
}

static struct sc_error *scan(struct sc_run *x, const struct sc_scan_request *request, struct sc_scan_reply *reply) {
    const struct sc_relation *r = request->relation->relation.rel;
    struct sc_scan_request safe = *request;
    const struct sc_relation *listed = NULL;
    if (r->backing.deferred)
        SC_TRY(sc_files_list_deferred(x, request, &listed));
    r = listed ? listed : r;
    const uint32_t n_files = files_needed(r, request->limit);
    uint64_t n_splits = 0;
    bool *in_partitions;
    SC_TRY(sc_files_prune_partitions(x->a, request, r, &in_partitions));
    for (uint32_t i = 0; i < n_files; i++)
        n_splits += in_partitions[i] ? r->files[i].n_splits : 0;
    if (n_splits > UINT32_MAX)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "a table with more than 4 billion splits"});
    struct sc_col_stats *stats = SC_NEW_N(x->a, struct sc_col_stats, request->relation->n_out);
    struct sc_split *splits = SC_NEW_N(x->a, struct sc_split, n_splits);
    struct sc_logical *node = SC_NEW(x->a, struct sc_logical);
    if (!stats || !splits || !node)
        return sc_error_no_memory();
    SC_TRY(keep_safe_filters(x->a, &safe));
    *node = *request->relation;
    node->relation.rel = r;
    node->relation.splits = splits;
    const bool skips = !sc_excludes(x->env.conf, SC_OPTIMIZE_DATA_SKIPPING);
    for (uint32_t i = 0; i < n_files; i++) { /* as in Spark, only pruned directories get no numbers */
        const struct sc_file_facts *f = &r->files[i];
        if (!in_partitions[i])
            continue;
        const bool is_read = !skips || may_pass(f, &safe, NULL, stats);
        for (uint32_t k = 0; is_read && k < f->n_splits; k++) {
            splits[node->relation.n_splits] = f->splits[k];
            splits[node->relation.n_splits++].number = node->relation.n_numbered + k + 1;
        }
        node->relation.n_numbered += f->n_splits;
    }
    if (r->n_files && r->backing.table && sc_storage_is_remote(x->reader.storage, r->backing.table->path))
        node->relation.n_splits = splits_needed(r, splits, node->relation.n_splits, request->limit);
    reply->plan = node;
    return sc_files_find_buckets(x, node);
}

/* Nothing is known of such a table before its partitions are listed. The scan then has no need to list them again. */
static struct sc_error *estimate(struct sc_run *x, const struct sc_scan_request *request,
                                 const struct sc_relation **ret) {
    const struct sc_relation *pending = request->relation->relation.rel, *listed;
    SC_TRY(sc_files_list_deferred(x, request, &listed));
    if (listed) {
        *ret = listed;
        return listed->backing.provider == &sc_provider_sampled_files ? sc_files_estimate_sampled(x, request, ret)
                                                                      : NULL;
    }
    struct sc_relation *empty = SC_NEW(x->a, struct sc_relation);
    SC_TRY_ALLOC(*ret = empty);
    *empty = *pending;
    empty->backing.provider = &sc_provider_files;
    empty->backing.deferred = NULL;
    empty->analyzed_rows = 0;
    return NULL;
}

const struct sc_provider sc_provider_pending_files = {
    .scan = scan, .estimate = estimate, .list = sc_files_list, .list_deferred = list_deferred};

static struct sc_error *estimate_sampled(struct sc_run *x, const struct sc_scan_request *request,
                                         const struct sc_relation **ret) {
    *ret = request->relation->relation.rel;
    return sc_files_estimate_sampled(x, request, ret);
}

const struct sc_provider sc_provider_sampled_files = {
    .scan = scan, .estimate = estimate_sampled, .list = sc_files_list};

const struct sc_provider sc_provider_files = {
    .has_format = has_format,
    .capabilities = SC_PROVIDER_DIRECTORY | SC_PROVIDER_RESERVED,
    .open = open_table,
    .scan = scan,
    .begin_write = sc_files_begin_write,
    .add_results = sc_files_add_results,
    .commit = sc_files_commit,
    .abort = sc_files_abort,
    .load = sc_files_load,
    .list = sc_files_list,
    .list_deferred = list_deferred,
    .source = &sc_source_files,
    .table_source = &sc_source_table,
    .open_sink = sc_sink_files,
    .open_table_sink = sc_sink_table,
};

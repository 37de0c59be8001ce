/* Partition pruning before any file is listed: the filters of a scan, on the values in a directory's name. */
#include "deferred.h"
#include "files.h"
#include "roles/common/formats/scan/folders.h"
#include "roles/common/formats/scan/prune.h"
#include "roles/common/value/datetime/zone.h"
#include "roles/driver/compiler/optimizer/optimizer.h"
#include "roles/driver/session/run.h"

struct pruner {
    struct sc_partition_filter base;
    const struct sc_scan_request *request;
    const struct sc_zone *zone;
    struct sc_col_stats *stats; /* by column of the scan: of the directory at hand; zero where it has no value */
    struct sc_arena scratch;
};

struct sc_col_stats sc_partition_value(const struct sc_type *type, struct sc_str text, const struct sc_zone *zone) {
    struct sc_col_stats s = {.nulls = !text.p};
    s.has_minmax = text.p && sc_folder_stat(type, text, zone, &s.min);
    s.max = s.min;
    s.has_nulls = s.has_minmax || !text.p; /* a value that is not valid is for the reader to report */
    return s;
}

static void describe(struct pruner *p, const struct sc_field *columns, const struct sc_str *values, uint32_t n) {
    const struct sc_logical *scan = p->request->relation;
    for (uint32_t i = 0; i < scan->n_out; i++) {
        struct sc_str name = scan->relation.rel->schema.fields[scan->relation.columns[i]].name;
        struct sc_col_stats *s = &p->stats[i];
        uint32_t c = 0;
        while (c < n && !sc_str_ieq(columns[c].name, name))
            c++;
        *s = (struct sc_col_stats){0};
        if (c < n && sc_type_eq(columns[c].type, scan->out[i].type))
            *s = sc_partition_value(columns[c].type, values[c], p->zone);
    }
}

static bool has_value(const struct sc_expr *e, void *values) {
    return e->kind != SC_X_COLUMN || ((const struct sc_col_stats *)values)[e->col].has_nulls;
}

static const struct sc_expr *as_literal(struct sc_arena *a, const struct sc_expr *e, void *values) {
    if (e->kind != SC_X_COLUMN)
        return e;
    const struct sc_col_stats *s = &((const struct sc_col_stats *)values)[e->col];
    return s->nulls ? sc_opt_null(a, e->type) : sc_expr_literal(a, e->type, s->min);
}

/* For what statistics cannot judge, such as year(day) = 2024. A filter that fails is left to fail on the rows. */
static bool folds_to_false(struct sc_opt *opt, const struct sc_expr *filter, struct sc_col_stats *values) {
    const struct sc_expr *constant = sc_expr_map(opt->a, filter, as_literal, values);
    struct sc_error *e = constant ? sc_opt_simplify(opt, constant, &constant) : sc_error_no_memory();
    bool is_false = !e && sc_opt_is_false(constant);
    sc_error_free(e);
    return is_false;
}

bool sc_partition_may_pass(struct sc_arena *scratch, const struct sc_scan_request *request,
                           struct sc_col_stats *values) {
    struct sc_opt opt = {scratch, request->opt->env, request->opt->next_id};
    for (uint32_t i = 0; i < request->n_filters; i++) {
        const struct sc_expr *filter = request->filters[i];
        enum sc_verdict verdict = sc_expr_is_safe(filter) ? sc_prune(filter, values, 1) : SC_SOME_PASS;
        if (verdict == SC_NONE_PASS || (verdict == SC_SOME_PASS && sc_expr_walk(filter, has_value, values) &&
                                        folds_to_false(&opt, filter, values)))
            return false;
    }
    return true;
}

static struct sc_error *may_pass(const struct sc_partition_filter *f, const struct sc_field *columns,
                                 const struct sc_str *values, uint32_t n, bool *ret) {
    struct pruner *p = SC_CONTAINER_OF((uintptr_t)f, struct pruner, base);
    describe(p, columns, values, n);
    sc_arena_reset(&p->scratch);
    *ret = sc_partition_may_pass(&p->scratch, p->request, p->stats);
    return NULL;
}

struct sc_error *sc_files_list_deferred(struct sc_run *x, const struct sc_scan_request *request,
                                        const struct sc_relation **ret) {
    struct pruner p = {{may_pass}, request, .stats = SC_NEW_N(x->a, struct sc_col_stats, request->relation->n_out)};
    SC_TRY_ALLOC(p.stats);
    SC_TRY(sc_zone_load(x->a, sc_str_c(x->reader.time_zone ? x->reader.time_zone : "UTC"), &p.zone));
    struct sc_error *e = sc_deferred_list(request->relation->relation.rel->deferred, &x->scope, &x->r->hold,
                                          request->n_filters ? &p.base : NULL, ret);
    sc_arena_free(&p.scratch);
    return e;
}

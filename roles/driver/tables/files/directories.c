/* Partition pruning before any file is listed: the filters of a scan, on the values in a directory's name. */
#include "base/calendar.h"
#include "deferred.h"
#include "files.h"
#include "partitions.h"
#include "base/names/name.h"
#include "roles/driver/compiler/analyzer/relation/origin.h"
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
        struct sc_col_stats *s = &p->stats[i];
        const struct sc_schema *all = &scan->relation.rel->schema;
        uint32_t c = 0;
        while (c < n &&
               !sc_names_match(SC_NAMES(all->fields, all->n, name), scan->relation.columns[i], columns[c].name))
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

/* ---- the filters as conditions for a metastore ---- */

struct translator {
    struct sc_arena *a;
    const struct sc_logical *scan;
    struct sc_metastore_filter *filter;
};

/* The table's number of partition columns if `e` is none of them. */
static uint32_t key_of(const struct sc_logical *scan, const struct sc_expr *e) {
    const struct sc_table *t = scan->relation.rel->backing.table;
    uint32_t key = e->kind == SC_X_COLUMN ? 0 : t->n_partition;
    while (key < t->n_partition && !sc_str_eq(t->columns[t->n_columns - t->n_partition + key].name,
                                              scan->relation.rel->schema.fields[scan->relation.columns[e->col]].name))
        key++;
    return key;
}

static bool is_no_key(const struct sc_expr *e, void *translator) {
    const struct sc_logical *scan = ((const struct translator *)translator)->scan;
    return key_of(scan, e) == scan->relation.rel->backing.table->n_partition;
}

static struct sc_str literal_text(struct sc_arena *a, const struct sc_expr *literal) {
    if (literal->type->id == SC_T_STRING)
        return sc_arena_str(a, literal->value->s);
    if (literal->type->id != SC_T_DATE)
        return sc_str_c(sc_arena_printf(a, "%" PRId64, literal->value->i));
    const struct sc_civil day = sc_civil_of((int32_t)literal->value->i);
    return sc_str_c(sc_arena_printf(a, "%04d-%02u-%02u", (int)day.year, (unsigned)day.month, (unsigned)day.day));
}

/* False unless e is IN or a comparison. `column` is the argument that the others are compared with. */
static bool comparison_of(const struct sc_expr *e, uint32_t column, enum sc_metastore_comparison *ret) {
    static const struct {
        enum sc_fn fn;
        enum sc_metastore_comparison by_side[2];
    } all[] = {{SC_F_EQ, {SC_METASTORE_EQ, SC_METASTORE_EQ}}, {SC_F_EQ_NULL, {SC_METASTORE_EQ, SC_METASTORE_EQ}},
               {SC_F_LT, {SC_METASTORE_LT, SC_METASTORE_GT}}, {SC_F_LE, {SC_METASTORE_LE, SC_METASTORE_GE}},
               {SC_F_GT, {SC_METASTORE_GT, SC_METASTORE_LT}}, {SC_F_GE, {SC_METASTORE_GE, SC_METASTORE_LE}}};
    *ret = SC_METASTORE_EQ;
    for (size_t i = 0; e->kind == SC_X_CALL && i < SC_COUNTOF(all); i++) {
        *ret = all[i].by_side[column];
        if (all[i].fn == e->fn)
            return true;
    }
    return e->kind == SC_X_IN && !column;
}

static struct sc_error *translate(struct translator *t, const struct sc_expr *e) {
    const uint32_t column = e->n_args == 2 && e->args[0]->kind == SC_X_LITERAL;
    struct sc_metastore_condition c = {0};
    bool is_simple = comparison_of(e, column, &c.comparison) && !is_no_key(e->args[column], t) &&
                     sc_external_order_of(e->args[column]->type, &c.order);
    for (uint32_t i = 0; is_simple && i < e->n_args; i++) {
        const struct sc_expr *operand = e->args[i];
        is_simple = sc_type_eq(operand->type, e->args[column]->type) &&
                    (i == column || (operand->kind == SC_X_LITERAL && !operand->value->null));
        const struct sc_str text = is_simple && i != column ? literal_text(t->a, operand) : SC_STR("");
        if (!text.p || (is_simple && i != column && !sc_vec_push(t->a, &c.values, text)))
            return sc_error_no_memory();
    }
    if (is_simple) {
        c.key = key_of(t->scan, e->args[column]);
        return sc_vec_push(t->a, t->filter, c) ? NULL : sc_error_no_memory();
    }
    const bool leaves_out_little = e->kind == SC_X_CALL && e->fn == SC_F_IS_NOT_NULL;
    t->filter->is_partial |= !leaves_out_little && !sc_expr_walk(e, is_no_key, t);
    return NULL;
}

/* ---- listing ---- */

struct sc_error *sc_files_list_deferred(struct sc_run *x, const struct sc_scan_request *request,
                                        const struct sc_relation **ret) {
    struct pruner p = {{may_pass}, request, .stats = SC_NEW_N(x->a, struct sc_col_stats, request->relation->n_out)};
    SC_TRY_ALLOC(p.stats);
    SC_TRY(sc_zone_load(x->a, sc_str_c(x->reader.time_zone ? x->reader.time_zone : "UTC"), &p.zone));
    const struct sc_relation *r = request->relation->relation.rel;
    struct translator translator = {x->a, request->relation, &p.base.conditions};
    for (uint32_t i = 0; r->backing.table->partitions.is_pending && i < request->n_filters; i++)
        SC_TRY(translate(&translator, request->filters[i]));
    struct sc_error *e =
        sc_deferred_list(r->backing.deferred, &x->scope, &x->r->hold, request->n_filters ? &p.base : NULL, ret);
    sc_arena_free(&p.scratch);
    if (e || !*ret || !sc_relation_shows_origin(r))
        return e;
    return sc_relation_append_origin(x->a, r->schema.fields[r->schema.n - 1], ret);
}

/* Which files a scan's filters leave, by the log alone. */
#include "derived.h"
#include "private.h"
#include "roles/common/formats/scan/prune.h"
#include "roles/common/value/datetime/zone.h"
#include "roles/driver/compiler/excluded.h"
#include "roles/driver/compiler/optimizer/optimizer.h"
#include "roles/driver/tables/files/files.h"

struct derivation {
    struct sc_derived how;
    uint32_t column;
};

/* The filters are rewritten for sc_prune: each data column, nested field or derived expression becomes a column behind
 * those of the scan. */
struct skipper {
    struct sc_set_scan *scan;
    SC_VEC(const struct sc_statistics_column *) fields;
    SC_VEC(const struct sc_column_mapping *) mappings; /* by field */
    SC_VEC(uint32_t) constants;                        /* the scan's columns of that kind that filters name */
    SC_VEC(struct derivation) derivations;             /* each after those that it uses */
    struct sc_exprs filters;
    struct sc_col_stats *stats; /* of the file at hand, by column of the rewritten filters */
    struct sc_map verdicts;     /* by partition values: the address of one of `answers` */
    char answers[2];
    struct sc_buf key;
};

struct sc_error *sc_set_scan_statistics(struct sc_set_scan *s, const struct sc_data_file *file,
                                        const struct sc_statistics_column *const *columns, uint32_t n,
                                        struct sc_col_stats *ret) {
    sc_arena_reset(s->scratch);
    SC_TRY(sc_cancel_check(s->x->r->cancel));
    memset(ret, 0, n * sizeof *ret);
    return n && file->statistics.n ? s->set.read_statistics(s->scratch, &s->set, file, columns, n, ret) : NULL;
}

/* ---- filters ---- */

static const struct sc_expr *as_field(struct sc_arena *a, struct skipper *k, struct sc_statistics_column field,
                                      const struct sc_column_mapping *mapping) {
    uint32_t i = 0;
    while (i < k->fields.n &&
           !(k->fields.v[i]->parent == field.parent && sc_str_eq(k->fields.v[i]->physical_name, field.physical_name)))
        i++;
    if (i == k->fields.n) {
        struct sc_statistics_column *copy = SC_NEW(a, struct sc_statistics_column);
        if (!copy || !sc_vec_push(a, &k->fields, copy) || !sc_vec_push(a, &k->mappings, mapping))
            return NULL;
        *copy = field;
    }
    return sc_expr_column(a, k->scan->n_columns + i, field.type, true, field.physical_name);
}

/* Every string with a prefix lies between it and the prefix with its last byte incremented. */
static const struct sc_expr *prefix_range(struct sc_arena *a, const struct sc_expr *e) {
    const struct sc_expr *prefix = e->args[1];
    const struct sc_str text = prefix->kind == SC_X_LITERAL && !prefix->value->null ? prefix->value->s : SC_STR("");
    if (!text.n || text.p[text.n - 1] == '\xff')
        return e;
    char *next = sc_arena_strndup(a, text.p, text.n);
    if (!next)
        return NULL;
    ((unsigned char *)next)[text.n - 1]++;
    const struct sc_expr *end = sc_expr_literal(a, prefix->type, (struct sc_value){.s = {next, text.n}});
    const struct sc_expr *from = sc_expr_call2(a, SC_F_GE, e->type, e->args[0], prefix);
    const struct sc_expr *to = end ? sc_expr_call2(a, SC_F_LT, e->type, e->args[0], end) : NULL;
    return from && to ? sc_expr_call2(a, SC_F_AND, e->type, from, to) : NULL;
}

static const struct sc_expr *rewrite_column(struct sc_arena *a, struct skipper *k, const struct sc_expr *e) {
    const struct sc_set_column *c = &k->scan->columns[e->col];
    if (c->kind == SC_SET_DATA)
        return as_field(a, k, c->statistics, c->mapping);
    for (size_t i = 0; i < k->constants.n; i++)
        if (k->constants.v[i] == e->col)
            return e;
    return c->kind == SC_SET_ORIGIN || sc_vec_push(a, &k->constants, e->col) ? e : NULL;
}

static const struct sc_expr *derive(struct sc_arena *a, struct skipper *k, const struct sc_expr *e) {
    static const struct sc_type nothing = {SC_T_VOID};
    static const struct sc_statistics_column placeholder = {.type = &nothing};
    struct derivation d = {.column = k->scan->n_columns + (uint32_t)k->fields.n};
    if (!sc_derived_init(a, e, &d.how))
        return NULL;
    if (!d.how.expr)
        return e;
    if (!sc_vec_push(a, &k->derivations, d) || !sc_vec_push(a, &k->fields, &placeholder) ||
        !sc_vec_push(a, &k->mappings, NULL))
        return NULL;
    const struct sc_expr *column = sc_expr_column(a, d.column, e->type, true, e->name);
    return column && d.how.literals ? sc_expr_call(a, SC_F_IS_NOT_NULL, e->type, &column, 1) : column;
}

static const struct sc_expr *rewrite(struct sc_arena *a, const struct sc_expr *e, void *arg) {
    struct skipper *k = arg;
    if (e->kind == SC_X_COLUMN)
        return rewrite_column(a, k, e);
    if (!e->n_args || e->args[0]->kind != SC_X_COLUMN || e->args[0]->col < k->scan->n_columns)
        return e;
    if (e->kind == SC_X_CALL && e->fn == SC_F_STARTS_WITH)
        return prefix_range(a, e);
    if (e->kind != SC_X_CALL || e->fn != SC_F_FIELD || e->args[0]->type->id != SC_T_STRUCT)
        return derive(a, k, e);
    const uint32_t parent = e->args[0]->col - k->scan->n_columns;
    const struct sc_str name = e->args[0]->type->fields[e->col].name;
    const struct sc_column_mapping *m = sc_column_mapping_find(k->mappings.v[parent], name, e->col);
    return as_field(a, k, (struct sc_statistics_column){k->fields.v[parent], m ? m->physical_name : name, e->type}, m);
}

static struct sc_error *rewrite_filters(struct skipper *k) {
    struct sc_run *x = k->scan->x;
    const struct sc_scan_request *request = k->scan->request;
    for (uint32_t i = 0; i < request->n_filters; i++) {
        const struct sc_expr *filter = sc_expr_map(x->a, request->filters[i], rewrite, k);
        SC_TRY_ALLOC(filter);
        if (sc_expr_is_deterministic(request->filters[i]) && !sc_excludes(x->env.conf, SC_OPTIMIZE_DATA_SKIPPING))
            SC_TRY_ALLOC(sc_vec_push(x->a, &k->filters, filter));
    }
    SC_TRY_ALLOC(k->stats = SC_NEW_N(x->a, struct sc_col_stats, k->scan->n_columns + k->fields.n));
    return NULL;
}

/* ---- files ---- */

/* Evaluating a filter is costly, so each partition is judged once. */
static struct sc_error *judge_partition(struct skipper *k, const struct sc_data_file *file, bool *ret) {
    struct sc_set_scan *s = k->scan;
    k->key.n = 0;
    for (size_t i = 0; i < k->constants.n; i++) {
        const struct sc_statistics_column *c = &s->columns[k->constants.v[i]].statistics;
        const struct sc_str text = sc_data_file_constant(file, c);
        k->stats[k->constants.v[i]] = sc_partition_value(c->type, text, s->zone);
        sc_put_u8(&k->key, text.p != NULL);
        sc_put_str(&k->key, text);
    }
    if (k->key.failed)
        return sc_error_no_memory();
    const struct sc_str key = {(const char *)k->key.p, k->key.n};
    const char *known = sc_map_get(&k->verdicts, key);
    sc_arena_reset(s->scratch);
    *ret = known ? known != k->answers : sc_partition_may_pass(s->scratch, s->request, k->stats);
    return known || sc_map_put(s->x->a, &k->verdicts, key, &k->answers[*ret]) ? NULL : sc_error_no_memory();
}

static struct sc_error *judge(struct skipper *k, const struct sc_data_file *file, bool *ret) {
    const uint64_t rows = file->rows > 0 ? (uint64_t)file->rows : UINT64_MAX;
    *ret = true;
    if (k->constants.n)
        SC_TRY(judge_partition(k, file, ret));
    if (!*ret || !k->fields.n || !k->filters.n)
        return NULL;
    for (size_t i = 0; i < k->constants.n; i++)
        k->stats[k->constants.v[i]].nulls *= rows;
    SC_TRY(sc_set_scan_statistics(k->scan, file, k->fields.v, (uint32_t)k->fields.n, k->stats + k->scan->n_columns));
    for (size_t i = 0; i < k->derivations.n; i++) {
        const struct derivation *d = &k->derivations.v[i];
        k->stats[d->column] = sc_derived_statistics(&d->how, &k->stats[d->how.expr->args[0]->col], rows, k->scan->zone);
    }
    for (size_t i = 0; i < k->filters.n && *ret; i++)
        *ret = sc_prune(k->filters.v[i], k->stats, rows) != SC_NONE_PASS;
    return NULL;
}

static struct sc_error *skip_files(struct skipper *k) {
    struct sc_file_set *set = &k->scan->set;
    struct sc_arena *a = k->scan->x->a;
    SC_VEC(const struct sc_data_file *) files = {0};
    SC_VEC(const struct sc_file_facts *) footers = {0};
    SC_TRY(rewrite_filters(k));
    for (uint32_t i = 0; i < set->n_files; i++) {
        bool passes;
        SC_TRY(sc_cancel_check(k->scan->x->r->cancel));
        SC_TRY(judge(k, set->files[i], &passes));
        if (passes)
            SC_TRY_ALLOC(sc_vec_push(a, &files, set->files[i]));
        if (passes && set->footers)
            SC_TRY_ALLOC(sc_vec_push(a, &footers, set->footers[i]));
    }
    set->files = files.v;
    set->footers = footers.v;
    set->n_files = (uint32_t)files.n;
    return NULL;
}

struct sc_error *sc_file_set_keep_partition(struct sc_arena *a, struct sc_file_set *set,
                                            const struct sc_statistics_column *column, struct sc_str value,
                                            const struct sc_zone *zone) {
    const struct sc_col_stats wanted = sc_partition_value(column->type, value, zone);
    SC_VEC(const struct sc_data_file *) files = {0};
    for (uint32_t i = 0; i < set->n_files; i++) {
        const struct sc_col_stats own =
            sc_partition_value(column->type, sc_data_file_constant(set->files[i], column), zone);
        if (own.has_minmax && wanted.has_minmax ? !sc_value_compare(sc_phys_of(column->type), &own.min, &wanted.min)
                                                : own.nulls && wanted.nulls)
            SC_TRY_ALLOC(sc_vec_push(a, &files, set->files[i]));
    }
    set->files = files.v;
    set->n_files = (uint32_t)files.n;
    return NULL;
}

struct sc_error *sc_set_scan_begin(struct sc_run *x, const struct sc_scan_request *request, struct sc_set_scan *ret) {
    const struct sc_logical *node = request->relation;
    const struct sc_relation *r = node->relation.rel;
    *ret =
        (struct sc_set_scan){x, request, r, *(const struct sc_file_set *)r->backing.deferred, .n_columns = node->n_out};
    SC_TRY_ALLOC(ret->scratch = sc_arena_child(x->a));
    SC_TRY_ALLOC(ret->columns = SC_NEW_N(x->a, struct sc_set_column, node->n_out));
    SC_TRY(sc_zone_load(x->a, sc_str_c(x->reader.time_zone ? x->reader.time_zone : "UTC"), &ret->zone));
    for (uint32_t i = 0; i < node->n_out; i++) {
        struct sc_set_column *c = &ret->columns[i];
        const struct sc_type *type = node->out[i].type;
        c->ordinal = node->relation.columns[i];
        const struct sc_str name = r->schema.fields[c->ordinal].name;
        c->kind = !r->in_folders[c->ordinal] ? SC_SET_DATA : type->id == SC_T_STRUCT ? SC_SET_ORIGIN : SC_SET_CONSTANT;
        c->mapping = sc_column_mapping_find(ret->set.mapping, name, c->ordinal);
        c->statistics = (struct sc_statistics_column){NULL, c->mapping ? c->mapping->physical_name : name, type};
    }
    struct skipper k = {ret};
    struct sc_error *e = request->n_filters ? skip_files(&k) : NULL;
    sc_buf_free(&k.key);
    return e;
}

struct sc_error *sc_file_set_skip(struct sc_run *x, const struct sc_scan_request *request, struct sc_data_files *ret) {
    struct sc_set_scan scan;
    SC_TRY(sc_set_scan_begin(x, request, &scan));
    *ret = (struct sc_data_files){(const struct sc_data_file **)(uintptr_t)scan.set.files, scan.set.n_files,
                                  scan.set.n_files};
    return NULL;
}

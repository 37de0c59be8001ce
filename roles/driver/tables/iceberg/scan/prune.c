/* Skipping manifests and files. A partition value bounds its source column, so ../../snapshot judges all filters as if
 * it were a statistic. Only buckets have no order, and need filters of their own. */
#include <math.h>

#include "base/calendar.h"
#include "private.h"
#include "roles/common/formats/scan/prune.h"
#include "roles/common/formats/snapshot/single_value.h"
#include "roles/common/value/text.h"
#include "roles/driver/compiler/excluded.h"

#define HOUR_US (SC_DAY_US / 24)
#define DAYS_MAX INT64_C(100000000) /* below what overflows in microseconds */

struct manifest_file {
    struct sc_data_file file; /* first */
    const struct sc_iceberg_manifest *manifest;
};

static bool decode_bounds(const struct sc_type *type, struct sc_str lower, struct sc_str upper,
                          struct sc_col_stats *s) {
    return lower.p && upper.p && sc_single_value_decode(type, lower, &s->min) &&
           sc_single_value_decode(type, upper, &s->max) &&
           !(sc_type_is_floating(type) && (isnan(s->min.f) || isnan(s->max.f)));
}

/* ---- the values of a partition field ---- */

static struct sc_col_stats of_value(const struct sc_iceberg_partition_field *f, const struct sc_value *v,
                                    uint64_t rows) {
    return (struct sc_col_stats){!v->null && !(sc_type_is_floating(f->type) && isnan(v->f)), true, *v, *v,
                                 v->null ? rows : 0};
}

/* The manifest counts as one row. */
static struct sc_col_stats of_summary(const struct sc_iceberg_spec *spec, const struct sc_iceberg_manifest *m,
                                      size_t field) {
    const struct sc_type *type = spec->fields.v[field].type;
    struct sc_col_stats s = {0};
    if (m->summaries.n != spec->fields.n || spec->fields.v[field].is_retyped)
        return s;
    const struct sc_iceberg_summary *summary = &m->summaries.v[field];
    s.nulls = summary->contains_null && !summary->lower.p && (!sc_type_is_floating(type) || !summary->contains_nan);
    s.has_nulls = s.nulls || !summary->contains_null;
    s.has_minmax = decode_bounds(type, summary->lower, summary->upper, &s);
    if (sc_phys_of(type) <= SC_P_I64) {
        s.min.i128 = s.min.i;
        s.max.i128 = s.max.i;
    }
    return s;
}

/* ---- the values of its source ---- */

/* The first microsecond or day of a year, month, day or hour that counts from 1970. */
static bool start_of(enum sc_transform_kind kind, int64_t n, bool is_date, sc_i128 *ret) {
    const int64_t months = kind == SC_TRANSFORM_YEAR ? n * 12 : n;
    const int64_t days = kind == SC_TRANSFORM_HOUR ? 0
                         : kind == SC_TRANSFORM_DAY
                             ? n
                             : sc_days_of(1970 + sc_floor_div(months, 12), (unsigned)sc_floor_mod(months, 12) + 1, 1);
    *ret = kind == SC_TRANSFORM_HOUR ? n * HOUR_US : (sc_i128)days * (is_date ? 1 : SC_DAY_US);
    return llabs(days) < DAYS_MAX && !(is_date && kind == SC_TRANSFORM_HOUR);
}

static bool untruncate(struct sc_arena *a, int32_t width, const struct sc_type *type, struct sc_col_stats *s) {
    if (type->id == SC_T_STRING) {
        char *end = sc_arena_alloc(a, s->max.s.n + 1);
        if (end)
            *(char *)mempcpy(end, s->max.s.p, s->max.s.n) = '\xff';
        s->max.s = (struct sc_str){end, s->max.s.n + 1};
        return end;
    }
    /* The least integers wrap around when they are truncated, also if the column has been promoted since. */
    const sc_i128 most = sc_phys_of(type) == SC_P_I128 ? (sc_i128)1 << 126
                         : s->max.i128 <= INT32_MAX    ? INT32_MAX
                                                       : INT64_MAX;
    if (type->id == SC_T_BINARY || s->max.i128 > most - (width - 1) ||
        (type->id != SC_T_DECIMAL && s->min.i128 <= INT32_MAX && s->max.i128 > INT32_MAX))
        return false;
    s->max.i128 += width - 1;
    return true;
}

/* Turns the statistics of a partition field into those of its source, which has this type in the scan. */
static struct sc_col_stats invert(struct sc_arena *a, const struct sc_iceberg_partition_field *f,
                                  const struct sc_type *type, struct sc_col_stats s) {
    const enum sc_transform_kind kind = f->transform.kind;
    const bool is_date = type->id == SC_T_DATE;
    if (kind == SC_TRANSFORM_VOID || kind == SC_TRANSFORM_UNKNOWN)
        return (struct sc_col_stats){0};
    if (!s.has_minmax || kind == SC_TRANSFORM_BUCKET || f->is_of_uuid || f->is_of_time) {
        s.has_minmax = false;
    } else if (kind == SC_TRANSFORM_TRUNCATE) {
        s.has_minmax = untruncate(a, f->transform.width, type, &s);
    } else if (kind != SC_TRANSFORM_IDENTITY) {
        /* Before release 0.11, Iceberg's library rounded times before 1970 up. */
        s.has_minmax = start_of(kind, s.min.i - (s.min.i <= 0), is_date, &s.min.i128) &&
                       start_of(kind, s.max.i + 1, is_date, &s.max.i128);
        s.max.i128--;
    }
    return s;
}

static void fill_in(struct sc_col_stats *s, struct sc_col_stats more) {
    if (!s->has_minmax)
        *s = (struct sc_col_stats){more.has_minmax, s->has_nulls, more.min, more.max, s->nulls};
    if (!s->has_nulls)
        *s = (struct sc_col_stats){s->has_minmax, more.has_nulls, s->min, s->max, more.nulls};
}

/* ---- statistics ---- */

/* NULL for an extra column, and for a field that has no statistics of its own. */
static const struct sc_iceberg_field *field_of(const struct sc_iceberg_source *source,
                                               const struct sc_statistics_column *column) {
    int64_t id;
    const struct sc_iceberg_field *f =
        sc_parse_i64(column->physical_name, false, &id) ? sc_iceberg_field_by_id(source->schema, id) : NULL;
    return f && !f->children.n && f->type->id == column->type->id && f->type->id != SC_T_VARIANT &&
                   !sc_type_is_geo(f->type)
               ? f
               : NULL;
}

/* Writers disagree whether a field is null where its struct is. Other formats than Parquet, such as ORC, may bound
 * timestamps by milliseconds. */
static struct sc_col_stats of_metrics(const struct sc_iceberg_entry *e, const struct sc_iceberg_field *f) {
    const int64_t nulls = f->parent->parent ? SC_ICEBERG_NONE : sc_iceberg_count_of(e->null_counts, f->id);
    struct sc_col_stats s = {.has_nulls = nulls >= 0, .nulls = nulls >= 0 ? (uint64_t)nulls : 0};
    s.has_minmax = !sc_iceberg_is_uuid(f) && decode_bounds(f->type, sc_iceberg_bound_of(e->lower_bounds, f->id),
                                                           sc_iceberg_bound_of(e->upper_bounds, f->id), &s);
    if (s.has_minmax && (f->type->id == SC_T_TIMESTAMP || f->type->id == SC_T_TIMESTAMP_NTZ) &&
        !sc_format_has(e->format, SC_FORMAT_TABLE_DATA))
        s.has_minmax =
            !__builtin_sub_overflow(s.min.i, 1000, &s.min.i) && !__builtin_add_overflow(s.max.i, 1000, &s.max.i);
    return s;
}

static struct sc_error *entry_statistics(struct sc_arena *a, const struct sc_file_set *set,
                                         const struct sc_data_file *file,
                                         const struct sc_statistics_column *const *columns, uint32_t n,
                                         struct sc_col_stats *ret) {
    const struct sc_iceberg_source *source = set->format_state;
    const struct sc_iceberg_entry *e = (const struct sc_iceberg_entry *)file;
    const struct sc_iceberg_spec *spec = sc_iceberg_spec_by_id(&source->table.metadata, e->spec_id);
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_iceberg_field *f = field_of(source, columns[i]);
        if (f && !sc_iceberg_is_constant(spec, f))
            ret[i] = of_metrics(e, f);
        for (size_t k = 0; f && k < spec->fields.n; k++) {
            const struct sc_iceberg_partition_field *p = &spec->fields.v[k];
            if (p->source && p->source->id == f->id)
                fill_in(&ret[i], invert(a, p, f->type, of_value(p, &e->partition[k], (uint64_t)file->rows)));
        }
    }
    return NULL;
}

struct sc_error *sc_iceberg_task_statistics(struct sc_arena *a, const struct sc_file_set *set,
                                            const struct sc_data_file *file,
                                            const struct sc_statistics_column *const *columns, uint32_t n,
                                            struct sc_col_stats *ret) {
    return entry_statistics(a, set, &sc_iceberg_task_of(file)->entry->file, columns, n, ret);
}

static struct sc_error *manifest_statistics(struct sc_arena *a, const struct sc_file_set *set,
                                            const struct sc_data_file *file,
                                            const struct sc_statistics_column *const *columns, uint32_t n,
                                            struct sc_col_stats *ret) {
    const struct sc_iceberg_source *source = set->format_state;
    const struct sc_iceberg_manifest *m = ((const struct manifest_file *)file)->manifest;
    const struct sc_iceberg_spec *spec = sc_iceberg_spec_by_id(&source->table.metadata, m->spec_id);
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_iceberg_field *f = field_of(source, columns[i]);
        for (size_t k = 0; f && k < spec->fields.n; k++)
            if (spec->fields.v[k].source && spec->fields.v[k].source->id == f->id)
                fill_in(&ret[i], invert(a, &spec->fields.v[k], f->type, of_summary(spec, m, k)));
    }
    return NULL;
}

/* ---- buckets ---- */

struct pruner {
    const struct sc_iceberg_source *source;
    const struct sc_scan_request *request;
    struct sc_arena *a;
    const struct sc_iceberg_spec *spec; /* of the file at hand */
    const struct sc_expr *buckets;      /* a filter over its fields; may be NULL */
    struct sc_col_stats *stats;         /* of those */
};

static const struct sc_iceberg_field *field_named(const struct pruner *p, const struct sc_expr *e) {
    const struct sc_iceberg_fields *columns = &p->source->schema->root.children;
    if (e->kind == SC_X_COLUMN) {
        const uint32_t ordinal = p->request->relation->relation.columns[e->col];
        return ordinal < columns->n ? columns->v[ordinal] : NULL;
    }
    const bool is_field = e->kind == SC_X_CALL && e->fn == SC_F_FIELD && e->args[0]->type->id == SC_T_STRUCT;
    const struct sc_iceberg_field *parent = is_field ? field_named(p, e->args[0]) : NULL;
    return parent ? sc_iceberg_child(parent, e->args[0]->type->fields[e->col].name) : NULL;
}

/* For `column IN (literals)` and `column = literal`. */
static const struct sc_expr *project_search(const struct pruner *p, const struct sc_expr *e, size_t field) {
    const struct sc_iceberg_partition_field *bucket = &p->spec->fields.v[field];
    const struct sc_iceberg_field *f = field_named(p, e->args[0]);
    if (bucket->transform.kind != SC_TRANSFORM_BUCKET || !f || f->id != bucket->source->id || sc_iceberg_is_uuid(f) ||
        f->type->id == SC_T_TIME)
        return NULL;
    const struct sc_expr **args = SC_NEW_N(p->a, const struct sc_expr *, e->n_args);
    struct sc_expr *copy = SC_NEW(p->a, struct sc_expr);
    if (!args || !copy || !(args[0] = sc_expr_column(p->a, (uint32_t)field, bucket->type, true, bucket->name)))
        return NULL;
    for (uint32_t i = 1; i < e->n_args; i++) {
        const struct sc_expr *x = e->args[i];
        if (x->kind != SC_X_LITERAL || x->value->null || !sc_type_eq(x->type, f->type) ||
            x->phys != sc_phys_of(f->type) ||
            !(args[i] = sc_expr_literal(p->a, bucket->type, sc_transform_apply(bucket->transform, f->type, *x->value))))
            return NULL;
    }
    *copy = *e;
    copy->args = args;
    return copy;
}

/* A filter that the partition of every row passes that passes e. NULL stands for true, also without memory. */
static const struct sc_expr *project(const struct pruner *p, const struct sc_expr *e) {
    const bool is_call = e->kind == SC_X_CALL, is_or = is_call && e->fn == SC_F_OR;
    const bool is_search = e->kind == SC_X_IN || (is_call && e->fn == SC_F_EQ);
    const size_t n = is_search ? p->spec->fields.n : is_or || (is_call && e->fn == SC_F_AND) ? e->n_args : 0;
    struct sc_exprs parts = {0};
    for (size_t i = 0; i < n; i++) {
        const struct sc_expr *part = is_search ? project_search(p, e, i) : project(p, e->args[i]);
        if (part ? !sc_vec_push(p->a, &parts, part) : is_or)
            return NULL;
    }
    return parts.n ? sc_opt_join_bool(p->a, is_or ? SC_F_OR : SC_F_AND, parts.v, parts.n) : NULL;
}

static struct sc_error *use_spec(struct pruner *p, int64_t id) {
    if (p->spec && p->spec->id == id)
        return NULL;
    p->spec = sc_iceberg_spec_by_id(&p->source->table.metadata, id);
    SC_TRY_ALLOC(p->stats = SC_NEW_N(p->a, struct sc_col_stats, p->spec->fields.n));
    const struct sc_expr *all = sc_opt_join_bool(p->a, SC_F_AND, p->request->filters, p->request->n_filters);
    p->buckets = all && !sc_excludes(p->source->table.x->env.conf, SC_OPTIMIZE_DATA_SKIPPING) ? project(p, all) : NULL;
    return NULL;
}

/* Of a manifest, or else of an entry. */
static struct sc_error *has_bucket(struct pruner *p, const struct sc_iceberg_manifest *m,
                                   const struct sc_iceberg_entry *e, bool *ret) {
    SC_TRY(use_spec(p, m ? m->spec_id : e->spec_id));
    for (size_t i = 0; p->buckets && i < p->spec->fields.n; i++)
        p->stats[i] = m ? of_summary(p->spec, m, i) : of_value(&p->spec->fields.v[i], &e->partition[i], 1);
    *ret = !p->buckets || sc_prune(p->buckets, p->stats, 1) != SC_NONE_PASS;
    return NULL;
}

/* ---- the steps ---- */

/* Neither manifests nor entries have constants, so all the table's columns are judged by statistics. */
static struct sc_error *skip(const struct pruner *p, sc_statistics_reader *reader, struct sc_data_files *files) {
    struct sc_scan_request request = *p->request;
    struct sc_logical node = *request.relation;
    struct sc_relation relation = *node.relation.rel;
    struct sc_file_set set = {files->v, (uint32_t)files->n, sc_iceberg_set_of(&relation)->mapping, reader, p->source};
    bool *is_constant = SC_NEW_N(p->a, bool, relation.schema.n);
    SC_TRY_ALLOC(is_constant);
    for (uint32_t i = p->source->schema->columns.n; i < relation.schema.n; i++)
        is_constant[i] = relation.in_folders[i];
    relation.in_folders = is_constant;
    relation.backing.deferred = &set;
    node.relation.rel = &relation;
    request.relation = &node;
    return request.n_filters ? sc_file_set_skip(p->source->table.x, &request, files) : NULL;
}

static struct sc_error *prune_manifests(struct pruner *p, struct sc_iceberg_manifests *ret) {
    const struct sc_iceberg_manifests *all = &p->source->manifests;
    struct manifest_file *files = SC_NEW_N(p->a, struct manifest_file, all->n);
    struct sc_data_files left = {0};
    SC_TRY_ALLOC(files);
    for (size_t i = 0; i < all->n; i++) {
        bool passes;
        files[i] = (struct manifest_file){{.rows = 1, .statistics = all->v[i].path}, &all->v[i]};
        SC_TRY(has_bucket(p, &all->v[i], NULL, &passes));
        if (passes)
            SC_TRY_ALLOC(sc_vec_push(p->a, &left, &files[i].file));
    }
    SC_TRY(skip(p, manifest_statistics, &left));
    for (size_t i = 0; i < left.n; i++)
        SC_TRY_ALLOC(sc_vec_push(p->a, ret, *((const struct manifest_file *)left.v[i])->manifest));
    return NULL;
}

static struct sc_error *keep_buckets(struct pruner *p, bool are_tasks, struct sc_data_files *files) {
    struct sc_data_files left = {0};
    for (size_t i = 0; i < files->n; i++) {
        bool passes;
        SC_TRY(has_bucket(p, NULL, are_tasks ? sc_iceberg_task_of(files->v[i])->entry : (const void *)files->v[i],
                          &passes));
        if (passes)
            SC_TRY_ALLOC(sc_vec_push(p->a, &left, files->v[i]));
    }
    *files = left;
    return NULL;
}

struct sc_error *sc_iceberg_prune(const struct sc_iceberg_source *source, const struct sc_scan_request *request,
                                  struct sc_data_files *ret) {
    const struct sc_file_set *set = sc_iceberg_set_of(request->relation->relation.rel);
    struct pruner p = {source, request, source->table.a};
    struct sc_iceberg_manifests manifests = {0};
    struct sc_iceberg_files files;
    if (!source->manifests.n) {
        *ret = (struct sc_data_files){(const struct sc_data_file **)(uintptr_t)set->files, set->n_files};
        return keep_buckets(&p, true, ret);
    }
    SC_TRY(prune_manifests(&p, &manifests));
    SC_TRY(sc_iceberg_files_of(&source->table, manifests, &files));
    struct sc_data_files left = {(const struct sc_data_file **)files.data.v, files.data.n};
    SC_TRY(keep_buckets(&p, false, &left));
    SC_TRY(skip(&p, entry_statistics, &left));
    files.data = (struct sc_iceberg_entries){(const struct sc_iceberg_entry **)left.v, left.n};
    return sc_iceberg_make_tasks(&source->table, files, ret);
}

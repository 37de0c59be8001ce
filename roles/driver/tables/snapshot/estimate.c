/* The optimizer's statistics of the files that a scan's filters leave.
 *
 * A log has neither row groups nor distinct counts. Where a few large files must keep all cores busy, their footers are
 * read; else that of one file, as a sample. The other files are summed up in one entry without splits. */
#include <math.h>

#include "base/remote.h"
#include "private.h"
#include "roles/common/formats/scan/prune.h"
#include "roles/driver/tables/files/files.h"

#define FOOTERS_MAX 64u
#define LARGE_FILE_ROWS ((uint64_t)1 << 18)
#define FEW_VALUES_SHARE 0.1 /* of a file's rows: other files are then taken to have the same values */

struct estimator {
    struct sc_set_scan scan;
    struct sc_relation *result;
    SC_VEC(const struct sc_statistics_column *) data; /* the data columns that the query uses */
    struct sc_col_stats *stats;                       /* of those, for the file at hand */
    uint64_t *distinct;                               /* the result's */
    struct sc_map *values;                            /* by column of the scan: those of a constant */
};

static struct sc_error *choose_footers(struct estimator *e, uint32_t chosen[FOOTERS_MAX], struct sc_listing *ret) {
    const struct sc_file_set *set = &e->scan.set;
    uint32_t largest = 0;
    for (uint32_t i = 0; i < set->n_files; i++) {
        largest = set->files[i]->size > set->files[largest]->size ? i : largest;
        if (sc_data_file_estimated_rows(set->files[i]) >= LARGE_FILE_ROWS && ret->n++ < FOOTERS_MAX)
            chosen[ret->n - 1] = i;
    }
    if (!ret->n || ret->n > FOOTERS_MAX) {
        chosen[0] = largest;
        ret->n = 1;
    }
    SC_TRY_ALLOC(ret->v = SC_NEW_N(e->scan.x->a, struct sc_file_info, ret->n));
    for (size_t i = 0; i < ret->n; i++) {
        const struct sc_data_file *f = set->files[chosen[i]];
        ret->v[i] = (struct sc_file_info){f->path, f->size, f->mtime_us, .version = SC_VERSION_IMMUTABLE};
    }
    return NULL;
}

/* A bad file is left for the task that reads it: a runtime filter or a limit may spare it. */
static struct sc_error *read_footers(struct estimator *e) {
    struct sc_set_scan *s = &e->scan;
    uint32_t chosen[FOOTERS_MAX];
    struct sc_listing files = {0};
    const struct sc_relation *plain;
    SC_TRY_ALLOC(s->set.footers = SC_NEW_N(s->x->a, const struct sc_file_facts *, s->set.n_files));
    if ((!e->data.n && !s->request->keeps_layout) || !s->set.n_files ||
        !sc_format_has(s->relation->format, SC_FORMAT_STATISTICS))
        return NULL;
    SC_TRY(choose_footers(e, chosen, &files));
    struct sc_error *error = sc_file_set_inspect(s->x, s->relation->backing.table, &files, &plain);
    for (size_t i = 0; !error && i < files.n; i++)
        s->set.footers[chosen[i]] = plain->files[i].schema.n ? &plain->files[i] : NULL;
    if (error && error->cls != SC_E_PATH_NOT_FOUND && error->cls != SC_E_FILE_CORRUPT &&
        error->cls != SC_E_FILE_CHANGED)
        return error;
    sc_error_free(error);
    return NULL;
}

static void widen(const struct sc_type *type, struct sc_col_stats more, bool is_first, struct sc_col_stats *all) {
    const enum sc_phys phys = sc_phys_of(type);
    more.has_minmax &= phys != SC_P_STR; /* the optimizer has no use for those, and they are not kept */
    if (is_first) {
        *all = more;
        return;
    }
    all->has_nulls &= more.has_nulls;
    all->nulls += more.nulls;
    all->has_minmax &= more.has_minmax;
    if (all->has_minmax && sc_value_compare(phys, &more.min, &all->min) < 0)
        all->min = more.min;
    if (all->has_minmax && sc_value_compare(phys, &more.max, &all->max) > 0)
        all->max = more.max;
}

static struct sc_error *add_logged(struct estimator *e, const struct sc_data_file *file, struct sc_file_facts *to) {
    struct sc_set_scan *s = &e->scan;
    const bool is_first = !to->stats;
    const uint64_t rows = SC_MAX(sc_data_file_estimated_rows(file), (uint64_t)1);
    if (is_first)
        SC_TRY_ALLOC(to->stats = SC_NEW_N(s->x->a, struct sc_col_stats, s->relation->schema.n));
    to->schema = s->relation->schema;
    to->rows += rows;
    e->result->analyzed_rows += rows;
    SC_TRY(sc_set_scan_statistics(s, file, e->data.v, (uint32_t)e->data.n, e->stats));
    for (uint32_t i = 0, n_data = 0; i < s->n_columns; i++) {
        const struct sc_set_column *c = &s->columns[i];
        struct sc_col_stats stats;
        if (!s->request->used[i] || c->kind == SC_SET_ORIGIN)
            continue;
        if (c->kind == SC_SET_DATA) {
            stats = e->stats[n_data++];
            stats.has_nulls = false; /* a wrong count would change results, where in Spark it only affects skipping */
        } else {
            const struct sc_str text = sc_data_file_constant(file, &c->statistics);
            if (text.p && !sc_map_put(s->x->a, &e->values[i], text, e))
                return sc_error_no_memory();
            e->distinct[c->ordinal] = e->values[i].live;
            stats = sc_partition_value(c->statistics.type, text, s->zone);
            stats.nulls *= rows;
        }
        widen(c->statistics.type, stats, is_first, &to->stats[c->ordinal]);
    }
    return NULL;
}

/* footer->schema.n: it has none. */
static uint32_t find_column(const struct sc_file_facts *footer, const struct sc_set_column *c) {
    uint32_t at = 0;
    if (!c->mapping || c->mapping->id == SC_NO_ID)
        return sc_file_column(footer, c->statistics.physical_name, c->ordinal);
    while (at < footer->schema.n && !(footer->ids && footer->ids[at] == c->mapping->id))
        at++;
    return at;
}

/* Restates a footer's facts by the table's columns. */
static struct sc_error *add_footer(const struct sc_set_scan *s, const struct sc_file_facts *footer,
                                   struct sc_file_facts *to) {
    to->rows = footer->rows;
    to->rows_known = true;
    to->splits = footer->splits;
    to->n_splits = footer->n_splits;
    SC_TRY_ALLOC(to->col_bytes = SC_NEW_N(s->x->a, uint64_t, to->schema.n));
    SC_TRY_ALLOC(to->sorted = SC_NEW_N(s->x->a, struct sc_sorted_column, s->n_columns));
    for (uint32_t i = 0; i < s->n_columns; i++) {
        const struct sc_set_column *c = &s->columns[i];
        const uint32_t at = c->kind == SC_SET_DATA && s->request->used[i] ? find_column(footer, c) : footer->schema.n;
        if (at == footer->schema.n)
            continue;
        to->col_bytes[c->ordinal] = footer->col_bytes[at];
        if (!footer->stats || (c->mapping && c->mapping->is_uuid) ||
            !sc_type_eq(footer->schema.fields[at].type, c->statistics.type))
            continue;
        to->stats[c->ordinal] = footer->stats[at];
        for (uint32_t k = 0; k < footer->n_sorted; k++)
            if (footer->sorted[k].column == at)
                to->sorted[to->n_sorted++] = (struct sc_sorted_column){c->ordinal, footer->sorted[k].splits};
    }
    return NULL;
}

static void extrapolate_distinct(struct estimator *e, const struct sc_file_facts *sample) {
    for (uint32_t i = 0; sample->rows && i < sample->schema.n; i++) {
        const double share = fmin((double)sample->stats[i].distinct / (double)sample->rows, 1);
        if (sample->stats[i].distinct)
            e->distinct[i] = share < FEW_VALUES_SHARE
                                 ? sample->stats[i].distinct
                                 : (uint64_t)(share * (double)(e->result->analyzed_rows & INT64_MAX));
    }
}

static struct sc_error *describe_files(struct estimator *e) {
    const struct sc_file_set *set = &e->scan.set;
    struct sc_relation *r = e->result;
    struct sc_file_facts others = {0};
    SC_TRY_ALLOC(r->files = SC_NEW_N(e->scan.x->a, struct sc_file_facts, SC_MIN(set->n_files, FOOTERS_MAX + 1)));
    r->n_files = 0;
    r->analyzed_rows = 0;
    for (uint32_t i = 0; i < set->n_files; i++) {
        struct sc_file_facts *facts = set->footers[i] ? &r->files[r->n_files++] : &others;
        SC_TRY(add_logged(e, set->files[i], facts));
        if (set->footers[i])
            SC_TRY(add_footer(&e->scan, set->footers[i], facts));
    }
    if (others.stats && r->n_files)
        extrapolate_distinct(e, r->files);
    if (others.stats)
        r->files[r->n_files++] = others;
    return NULL;
}

struct sc_error *sc_file_set_estimate(struct sc_run *x, const struct sc_scan_request *request,
                                      const struct sc_relation **ret) {
    struct estimator *e = SC_NEW(x->a, struct estimator);
    SC_TRY_ALLOC(e);
    struct sc_set_scan *s = &e->scan;
    SC_TRY(sc_set_scan_begin(x, request, s));
    for (uint32_t i = 0; i < s->n_columns; i++)
        if (request->used[i] && s->columns[i].kind == SC_SET_DATA)
            SC_TRY_ALLOC(sc_vec_push(x->a, &e->data, &s->columns[i].statistics));
    SC_TRY_ALLOC(e->stats = SC_NEW_N(x->a, struct sc_col_stats, e->data.n));
    SC_TRY_ALLOC(e->values = SC_NEW_N(x->a, struct sc_map, s->n_columns));
    SC_TRY_ALLOC(e->distinct = SC_NEW_N(x->a, uint64_t, s->relation->schema.n));
    SC_TRY_ALLOC(*ret = e->result = SC_NEW(x->a, struct sc_relation));
    *e->result = *s->relation;
    e->result->backing.deferred = &s->set;
    e->result->distinct = e->distinct;
    SC_TRY(read_footers(e));
    return describe_files(e);
}

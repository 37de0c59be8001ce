/* The statistics of one scan of a sampled table (inspection.h): partitions are pruned before footers are read. */
#include "roles/driver/tables/files/files.h"
#include "inspection.h"
#include "roles/driver/tables/files/remote.h"

#define SAMPLE_FILES 4u
#define LARGE_FILES_MAX 4096u
#define LARGE_FILE_BYTES (16.0 * (1 << 20)) /* on average: reading it takes far longer than reading its footer */

struct choice {
    struct sc_run *x;
    const struct sc_relation *all;
    const struct sc_inspection *inspection;
    SC_VEC(uint32_t) numbers;
    double bytes, all_bytes;
};

static const struct sc_inspection *inspection_of(const struct sc_relation *r) {
    return (const void *)r->backing.state.p;
}

static struct sc_error *read_footers(const struct choice *c, const uint32_t *numbers, uint32_t n,
                                     struct sc_file_facts *ret) {
    struct sc_scope unprobed = c->x->scope;
    const struct sc_scope *scope;
    unprobed.skips_probes = true;
    SC_TRY(sc_scope_for_table(c->x->a, &unprobed, c->all->backing.table, &scope));
    return sc_inspect_footers(c->x->a, scope, c->inspection, c->all, numbers, n, ret);
}

/* A bad file is left for the task that reads it: the options, a runtime filter or a limit may spare it. */
static struct sc_error *try_footers(const struct choice *c, const uint32_t *numbers, uint32_t n,
                                    struct sc_file_facts *ret, bool *ret_has) {
    struct sc_error *e = read_footers(c, numbers, n, ret);
    *ret_has = !e;
    if (e && e->cls != SC_E_PATH_NOT_FOUND && e->cls != SC_E_FILE_CORRUPT && e->cls != SC_E_FILE_CHANGED)
        return e;
    sc_error_free(e);
    return NULL;
}

/* The relation of the chosen files, which is not estimated again. Its files are zeroed. */
static struct sc_error *new_relation(const struct choice *c, struct sc_relation **ret) {
    struct sc_relation *r = SC_NEW(c->x->a, struct sc_relation);
    SC_TRY_ALLOC(*ret = r);
    *r = *c->all;
    r->backing.provider = &sc_provider_files;
    r->backing.state = (struct sc_str){0};
    r->backing.index = NULL;
    r->analyzed_rows = 0;
    r->distinct = NULL;
    r->n_files = (uint32_t)c->numbers.n;
    SC_TRY_ALLOC(r->files = SC_NEW_N(c->x->a, struct sc_file_facts, r->n_files));
    return NULL;
}

static struct sc_error *estimate_from_sample(const struct choice *c, struct sc_relation *r) {
    const uint32_t n = SC_MIN(r->n_files, SAMPLE_FILES);
    uint32_t numbers[SAMPLE_FILES];
    struct sc_file_facts sample[SAMPLE_FILES] = {0};
    bool has_sample = false;
    for (uint32_t i = 0; i < r->n_files; i++)
        r->files[i] = c->all->files[c->numbers.v[i]];
    for (uint32_t i = 0; i < n; i++)
        numbers[i] = c->numbers.v[(uint64_t)r->n_files * i / n];
    const struct sc_table_statistics *known = &c->all->backing.table->statistics;
    if (!known->analyzed || c->all->analyzed_rows != known->n_rows)
        SC_TRY(try_footers(c, numbers, n, sample, &has_sample));
    if (has_sample)
        return sc_extrapolate(c->x->a, sample, n, c->bytes, r);
    r->analyzed_rows = (uint64_t)((double)c->all->analyzed_rows * c->bytes / c->all_bytes) + 1;
    r->distinct = c->all->distinct;
    return NULL;
}

struct sc_error *sc_files_estimate_sampled(struct sc_run *x, const struct sc_scan_request *request,
                                           const struct sc_relation **relation) {
    struct choice c = {x, *relation, inspection_of(*relation)};
    struct sc_relation *r;
    bool *passes, is_exact = false;
    SC_TRY(sc_files_prune_partitions(x->a, request, c.all, &passes));
    for (uint32_t i = 0; i < c.all->n_files; i++) {
        c.all_bytes += (double)c.inspection->files.v[i].size;
        if (!passes[i])
            continue;
        c.bytes += (double)c.inspection->files.v[i].size;
        SC_TRY_ALLOC(sc_vec_push(x->a, &c.numbers, i));
    }
    SC_TRY(new_relation(&c, &r));
    *relation = r;
    const bool are_few =
        r->n_files <= SC_FEW_FILES || (r->n_files <= LARGE_FILES_MAX && c.bytes >= LARGE_FILE_BYTES * r->n_files);
    /* Footers give other splits, and a layout must not depend on how many files the filters leave. */
    if (are_few && !request->keeps_layout)
        SC_TRY(try_footers(&c, c.numbers.v, r->n_files, r->files, &is_exact));
    return is_exact || !r->n_files ? NULL : estimate_from_sample(&c, r);
}

struct sc_error *sc_files_read_footers(struct sc_run *x, const bool *is_chosen, const struct sc_relation **relation) {
    struct choice c = {x, *relation, inspection_of(*relation)};
    struct sc_relation *r;
    for (uint32_t i = 0; i < c.all->n_files; i++)
        if (!is_chosen || is_chosen[i])
            SC_TRY_ALLOC(sc_vec_push(x->a, &c.numbers, i));
    SC_TRY(new_relation(&c, &r));
    *relation = r;
    if (c.all->backing.provider == &sc_provider_sampled_files)
        return read_footers(&c, c.numbers.v, r->n_files, r->files);
    for (size_t i = 0; i < c.numbers.n; i++)
        r->files[i] = c.all->files[c.numbers.v[i]];
    return NULL;
}

struct sc_error *sc_files_read_all_footers(struct sc_run *x, const struct sc_relation **relation) {
    return (*relation)->backing.provider == &sc_provider_sampled_files ? sc_files_read_footers(x, NULL, relation)
                                                                       : NULL;
}

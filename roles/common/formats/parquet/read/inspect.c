/* What planning learns of a file: schema, one split a row group, statistics over all of them. */
#include "base/remote.h"
#include "roles/common/column/sizes.h"
#include "roles/common/formats/scan/prune.h"
#include "pages.h"
#include "reader.h"
#include "settings.h"
#include "stats.h"

#define HEADER_AHEAD 128u /* a dictionary's page header has few fields */
#define DICTIONARY_HEAD 1024u /* what reading such a header may take */
#define DICTIONARY_GAP ((uint64_t)256 << 10)
#define SPLITS_WANTED 8u                /* of a file, when it has the rows for it */

struct sc_error *sc_pq_load_file(struct sc_table_file *f, const struct sc_cancel *cancel) {
    struct sc_pq_meta *m;
    SC_TRY(sc_pq_meta_read(f->storage, f->file, f->size, f->path, cancel, &m));
    f->meta = m;
    f->free_meta = sc_pq_meta_free;
    f->meta_bytes = m->mem.total;
    return NULL;
}

static struct sc_error *copy_schema(struct sc_arena *a, const struct sc_schema *s, struct sc_schema *ret) {
    *ret = (struct sc_schema){s->n, SC_NEW_N(a, struct sc_field, s->n)};
    SC_TRY_ALLOC(ret->fields);
    for (uint32_t i = 0; i < s->n; i++) {
        ret->fields[i] = (struct sc_field){.name = sc_arena_str(a, s->fields[i].name), .nullable = s->fields[i].nullable};
        ret->fields[i].type = s->fields[i].type ? sc_type_copy(a, s->fields[i].type) : sc_type_of(SC_T_BINARY);
        if (!ret->fields[i].name.p || !ret->fields[i].type) return sc_error_no_memory();
        if (s->fields[i].comment.n)
            SC_TRY_ALLOC((ret->fields[i].comment = sc_arena_str(a, s->fields[i].comment)).p);
        if (s->fields[i].metadata.n)
            SC_TRY_ALLOC((ret->fields[i].metadata = sc_arena_str(a, s->fields[i].metadata)).p);
    }
    return NULL;
}

static struct sc_error *copy_ids(struct sc_arena *a, const struct sc_pq_meta *m, struct sc_file_facts *ret) {
    bool any = false;
    for (uint32_t i = 0; i < m->schema.n; i++) any |= m->nodes[m->columns[i]].has_id;
    if (any) SC_TRY_ALLOC(ret->ids = SC_NEW_N(a, int64_t, m->schema.n));
    for (uint32_t i = 0; any && i < m->schema.n; i++) ret->ids[i] = m->nodes[m->columns[i]].has_id ? m->nodes[m->columns[i]].id : SC_NO_ID;
    return NULL;
}

/* Into how many pieces the rows of a group are cut. Each reads the group's dictionaries again: only large groups are cut, and only where
 * there are too few of them to keep all cores busy. */
static uint64_t pieces_of(const struct sc_pq_meta *m, uint64_t rows) {
    uint64_t wanted = (SPLITS_WANTED + m->n_groups - 1) / m->n_groups;
    return SC_MAX(SC_MIN(wanted, rows / SC_SIZE(SPLIT_ROWS, rows)), (uint64_t)1);
}

static struct sc_error *make_splits(struct sc_arena *a, const struct sc_pq_meta *m, const struct sc_file_info *file, struct sc_file_facts *ret) {
    uint64_t n = 0;
    for (uint32_t g = 0; g < m->n_groups; g++) n += pieces_of(m, m->groups[g].rows);
    ret->splits = SC_NEW_N(a, struct sc_split, n);
    struct sc_str path = sc_arena_str(a, file->path);
    if (!ret->splits || !path.p) return sc_error_no_memory();
    for (uint32_t g = 0; g < m->n_groups; g++) {
        uint64_t rows = m->groups[g].rows, pieces = pieces_of(m, rows);
        for (uint64_t i = 0, from = 0; i < pieces && rows; i++) {
            uint64_t to = i + 1 == pieces ? rows : rows / pieces * (i + 1);
            ret->splits[ret->n_splits++] = (struct sc_split){.path = path, .off = ret->rows + from, .len = to - from, .file_size = file->size, .mtime_us = file->mtime_us, .rows = to - from};
            from = to;
        }
        ret->rows += rows;
    }
    ret->rows_known = true;
    return NULL;
}

static struct sc_error *keep_strings(struct sc_arena *a, struct sc_col_stats *s) {
    s->min.s = sc_arena_str(a, s->min.s);
    s->max.s = sc_arena_str(a, s->max.s);
    return s->min.s.p && s->max.s.p ? NULL : sc_error_no_memory();
}

/* Values of the dictionary of a chunk that has nothing else; 0: unknown. */
static struct sc_error *dictionary_size(const struct sc_reader_env *env, const struct sc_table_file *f, const struct sc_pq_chunk *c, uint64_t *ret) {
    struct sc_pq_pages p = {.env = env, .file = f, .ahead = HEADER_AHEAD};
    struct sc_pq_header h;
    *ret = 0;
    if (!c->all_dict || !c->len || env->footer_only) return NULL;
    sc_pq_pages_start(&p, c);
    struct sc_error *e = sc_pq_pages_header(&p, &h);
    if (!e && h.kind == SC_PQ_DICTIONARY) *ret = h.values;
    sc_pq_pages_free(&p);
    return e;
}

/* From the first row group's dictionary: a column whose values repeat much has few new ones in the other groups, unless it is
 * a number that rises from group to group, or nearly a key. */
static uint64_t estimate_distinct(uint64_t first, uint64_t first_rows, uint64_t rows, const struct sc_col_stats *group, const struct sc_col_stats *all, enum sc_phys phys) {
    double factor = first > first_rows / 2 ? (double)rows / (double)first_rows : 1;
    if (all->has_minmax && group->has_minmax && (phys == SC_P_I32 || phys == SC_P_I64)) {
        double part = (double)group->max.i - (double)group->min.i + 1, whole = (double)all->max.i - (double)all->min.i + 1;
        if (whole > part * 2) factor = whole / part;
        else factor = SC_MIN(factor, whole / (double)SC_MAX(first, (uint64_t)1));
    }
    return (uint64_t)SC_MIN((double)rows, (double)first * SC_MAX(factor, 1));
}

/* Lists the column in ret->sorted if it qualifies. */
static struct sc_error *note_sorted(struct sc_arena *a, const struct sc_pq_meta *m, const struct sc_pq_conv *conv,
                                    uint32_t column, struct sc_file_facts *ret) {
    const struct sc_pq_node *n = &m->nodes[m->columns[column]];
    struct sc_key_bounds *bounds = NULL;
    uint32_t n_splits = 0;
    for (int pass = 0; pass < 2; pass++) { /* most columns fail in the first, before anything is allocated */
        int64_t previous = INT64_MIN;
        for (uint32_t g = 0; g < m->n_groups; g++) {
            struct sc_col_stats s;
            if (!m->groups[g].rows)
                continue;
            sc_pq_stats(&m->groups[g].chunks[n->leaf], n, conv, &s);
            if (s.min.i < previous)
                return NULL;
            previous = s.max.i;
            for (uint64_t i = pass ? pieces_of(m, m->groups[g].rows) : 0; i > 0; i--)
                bounds[n_splits++] = (struct sc_key_bounds){s.min.i, s.max.i};
        }
        if (!pass)
            SC_TRY_ALLOC(bounds = SC_NEW_N(a, struct sc_key_bounds, ret->n_splits));
    }
    if (!ret->sorted)
        SC_TRY_ALLOC(ret->sorted = SC_NEW_N(a, struct sc_sorted_column, m->schema.n - column));
    ret->sorted[ret->n_sorted++] = (struct sc_sorted_column){column, bounds};
    return NULL;
}

static struct sc_error *column_facts(struct sc_arena *a, const struct sc_reader_env *env, const struct sc_table_file *f, struct sc_pq_calendar *calendar,
                                     uint32_t i, struct sc_file_facts *ret) {
    const struct sc_pq_meta *m = f->meta;
    const struct sc_pq_node *n = &m->nodes[m->columns[i]];
    const struct sc_type *t = m->schema.fields[i].type;
    const struct sc_type *inferred = ret->schema.fields[i].type;
    struct sc_col_stats *all = &ret->stats[i], first = {0};
    struct sc_pq_conv conv;
    for (uint32_t g = 0; g < m->n_groups; g++)
        for (uint32_t leaf = n->leaf; leaf < m->n_leaves && m->leaves[leaf] < n->next; leaf++) ret->col_bytes[i] += m->groups[g].chunks[leaf].plain_bytes;
    if (!n->is_leaf || n->max_rep || !t || t->id == SC_T_VOID || !sc_pq_conv_choose(n, t, inferred, calendar, &conv)) return NULL;
    enum sc_phys phys = sc_phys_of(inferred);
    bool any = false;
    uint32_t first_group = 0;
    for (uint32_t g = 0; g < m->n_groups; g++) {
        struct sc_col_stats s;
        if (!m->groups[g].rows) continue;
        sc_pq_stats(&m->groups[g].chunks[n->leaf], n, &conv, &s);
        if (!any) {
            *all = first = s;
            first_group = g;
            any = true;
            continue;
        }
        all->has_nulls &= s.has_nulls;
        all->nulls += s.nulls;
        all->has_minmax &= s.has_minmax;
        if (!all->has_minmax) continue;
        if (sc_value_compare(phys, &s.min, &all->min) < 0) all->min = s.min;
        if (sc_value_compare(phys, &s.max, &all->max) > 0) all->max = s.max;
    }
    if (!any) return NULL;
    if (m->n_groups > 1 && (phys == SC_P_I32 || phys == SC_P_I64) && all->has_minmax && all->has_nulls && !all->nulls)
        SC_TRY(note_sorted(a, m, &conv, i, ret));
    uint64_t distinct;
    SC_TRY(dictionary_size(env, f, &m->groups[first_group].chunks[n->leaf], &distinct));
    if (distinct) all->distinct = estimate_distinct(distinct, m->groups[first_group].rows, ret->rows, &first, all, phys);
    return all->has_minmax && phys == SC_P_STR ? keep_strings(a, all) : NULL;
}

static struct sc_error *infer_schema(struct sc_arena *a, const struct sc_reader_env *env, const struct sc_table_file *f,
                                     const struct sc_option *options, uint32_t n_options, struct sc_schema *ret) {
    const struct sc_pq_meta *m = f->meta;
    struct sc_schema schema = m->schema;
    if (env->schema_known)
        return copy_schema(a, &schema, ret);
    if (m->spark_is_unreadable)
        sc_warn(env->warner, "The footer of a Parquet file has a Spark schema with an unknown type or collation, so its "
                             "collations and interval types are ignored. Declare the table's columns to set them.");
    struct sc_arena scratch = {0};
    struct sc_error *e = sc_pq_infer_schema(&scratch, m, f->path, options, n_options, &schema);
    if (!e)
        e = copy_schema(a, &schema, ret);
    sc_arena_free(&scratch);
    return e;
}

/* So that dictionary_size does not wait for one request after another. */
static struct sc_error *prefetch_dictionaries(const struct sc_reader_env *env, const struct sc_table_file *f, struct sc_prefetch **ret) {
    const struct sc_pq_meta *m = f->meta;
    size_t n = 0;
    if (env->footer_only || !m->n_groups || !sc_storage_is_remote(env->storage, f->path))
        return NULL;
    struct sc_byte_range *heads = calloc((size_t)m->n_leaves + 1, sizeof *heads);
    SC_TRY_ALLOC(heads);
    for (uint32_t i = 0; i < m->n_leaves; i++)
        if (m->groups->chunks[i].all_dict)
            heads[n++] = (struct sc_byte_range){m->groups->chunks[i].off, SC_MIN(m->groups->chunks[i].len, (uint64_t)DICTIONARY_HEAD)};
    struct sc_error *e = env->storage->remote->prefetch(env->storage->self, f->file, heads, n, DICTIONARY_GAP, ret);
    free(heads);
    return e;
}

struct sc_error *sc_pq_inspect(struct sc_arena *a, const struct sc_reader_env *env, const struct sc_file_info *file, const struct sc_option *options,
                               uint32_t n_options, struct sc_file_facts *ret) {
    struct sc_table_file *f;
    struct sc_pq_calendar calendar;
    *ret = (struct sc_file_facts){0};
    SC_TRY(sc_table_file_get(env, *file, sc_pq_load_file, &f));
    const struct sc_pq_meta *m = f->meta;
    struct sc_error *e = infer_schema(a, env, f, options, n_options, &ret->schema);
    if (!e) e = sc_pq_calendar_of(a, m, options, n_options, env->time_zone, &calendar);
    if (!e) e = copy_ids(a, m, ret);
    if (!e) e = make_splits(a, m, file, ret);
    ret->stats = SC_NEW_N(a, struct sc_col_stats, m->schema.n);
    ret->col_bytes = SC_NEW_N(a, uint64_t, m->schema.n);
    if (!e && (!ret->stats || !ret->col_bytes)) e = sc_error_no_memory();
    struct sc_prefetch *heads = NULL;
    if (!e) e = prefetch_dictionaries(env, f, &heads);
    for (uint32_t i = 0; i < m->schema.n && !e; i++) e = column_facts(a, env, f, &calendar, i, ret);
    if (heads) env->storage->remote->release(env->storage->self, heads);
    if (!sc_pq_skips_data(options, n_options))
        ret->stats = NULL;
    sc_table_file_put(f);
    return e;
}

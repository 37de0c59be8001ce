/* What planning learns of a file: its schema, splits and statistics. */
#include "base/remote.h"
#include "roles/common/column/sizes.h"
#include "reader.h"

#include "base/vec.h"
#include "convert.h"
#include "roles/common/formats/orc/meta/statistics.h"
#include "roles/common/formats/orc/meta/stripe.h"
#include "roles/common/serde/forms.h"

/* Each split decompresses the chunks at its ends and the stripe's dictionaries, so stripes are cut only where they are
 * large, or too few to keep all cores busy. */
#define SPLITS_WANTED 8u
#define SPLIT_ROWS_MAX ((uint64_t)1 << 20)
#define SPLITS_OF_STRIPE_MAX 64u

bool sc_orc_skips_data(const struct sc_option *options, uint32_t n_options) {
    const struct sc_option *o = sc_option_find(options, n_options, "spark.sql.orc.filterPushdown");
    return !o || !sc_str_ieqc(o->value, "false");
}

bool sc_orc_is_positional(const struct sc_orc_tail *t, const struct sc_option *options, uint32_t n_options) {
    const struct sc_type *row = t->nodes->type;
    uint32_t n = 0;
    while (n < row->n_fields && sc_str_starts(row->fields[n].name, SC_STR("_col")))
        n++;
    return n == row->n_fields || sc_option_is_on(options, n_options, "orc.force.positional.evolution");
}

static struct sc_error *copy_schema(struct sc_arena *a, const struct sc_table_file *f, bool is_inferred,
                                    struct sc_schema *ret) {
    const struct sc_type *row = sc_type_copy(a, ((const struct sc_orc_tail *)f->meta)->nodes->type);
    SC_TRY_ALLOC(row);
    *ret = (struct sc_schema){row->n_fields, (struct sc_field *)(uintptr_t)row->fields};
    for (uint32_t i = 0; is_inferred && i < row->n_fields; i++)
        if (sc_type_has(row->fields[i].type, SC_T_VOID))
            return sc_orc_refuse_type(f->path, row->fields[i].name);
    return NULL;
}

/* A multiple of the stride, or all its rows. */
static uint64_t split_rows(const struct sc_orc_tail *t, const struct sc_orc_stripe_info *s, bool may_cut) {
    if (!may_cut || !s->has_index)
        return s->rows;
    const uint64_t wanted =
        SC_MAX((uint64_t)(SPLITS_WANTED + t->n_stripes - 1) / t->n_stripes, s->rows / SPLIT_ROWS_MAX + 1);
    const uint64_t pieces = SC_MAX(
        SC_MIN(SC_MIN(wanted, s->rows / SC_SIZE(SPLIT_ROWS, s->rows)), (uint64_t)SPLITS_OF_STRIPE_MAX), (uint64_t)1);
    return ((s->rows - 1) / t->stride / pieces + 1) * t->stride;
}

/* A remote stripe is fetched as a whole, and so is not cut. */
static struct sc_error *make_splits(struct sc_arena *a, const struct sc_orc_tail *t, const struct sc_file_info *file,
                                    bool is_remote, struct sc_file_facts *ret) {
    struct sc_split split = {.path = sc_arena_str(a, file->path), .file_size = file->size, .mtime_us = file->mtime_us};
    size_t n = 0;
    for (const struct sc_orc_stripe_info *s = t->stripes; s < t->stripes + t->n_stripes; s++)
        n += (s->rows - 1) / split_rows(t, s, !is_remote) + 1;
    ret->splits = SC_NEW_N(a, struct sc_split, n);
    if (!split.path.p || !ret->splits)
        return sc_error_no_memory();
    for (const struct sc_orc_stripe_info *s = t->stripes; s < t->stripes + t->n_stripes; s++) {
        const uint64_t step = split_rows(t, s, !is_remote);
        for (uint64_t from = 0; from < s->rows; from += step) {
            split.off = s->first_row + from;
            split.len = split.rows = SC_MIN(step, s->rows - from);
            ret->splits[ret->n_splits++] = split;
        }
    }
    return NULL;
}

/* Lists the column in ret->sorted if its stripes ascend. *spare is an array of bounds that no column has taken. */
static struct sc_error *note_sorted(struct sc_arena *a, const struct sc_orc_tail *t, uint32_t column,
                                    struct sc_key_bounds **spare, struct sc_file_facts *ret) {
    const uint32_t id = t->nodes->children[column];
    if (!*spare)
        SC_TRY_ALLOC(*spare = SC_NEW_N(a, struct sc_key_bounds, ret->n_splits));
    struct sc_key_bounds *bounds = *spare;
    int64_t previous = INT64_MIN;
    uint32_t split = 0;
    for (const struct sc_orc_stripe_info *s = t->stripes; s < t->stripes + t->n_stripes; s++) {
        const struct sc_col_stats stats =
            sc_orc_statistics(t, id, sc_orc_statistics_of(&s->statistics, id), s->rows, false);
        if (!stats.has_minmax || stats.min.i < previous)
            return NULL;
        previous = stats.max.i;
        while (split < ret->n_splits && ret->splits[split].off < s->first_row + s->rows)
            bounds[split++] = (struct sc_key_bounds){stats.min.i, stats.max.i};
    }
    if (!ret->sorted)
        SC_TRY_ALLOC(ret->sorted = SC_NEW_N(a, struct sc_sorted_column, ret->schema.n - column));
    ret->sorted[ret->n_sorted++] = (struct sc_sorted_column){column, bounds};
    *spare = NULL;
    return NULL;
}

static struct sc_error *add_statistics(struct sc_arena *a, const struct sc_orc_tail *t, struct sc_file_facts *ret) {
    struct sc_key_bounds *spare = NULL;
    SC_TRY_ALLOC(ret->stats = SC_NEW_N(a, struct sc_col_stats, ret->schema.n));
    for (uint32_t i = 0; i < ret->schema.n; i++) {
        const uint32_t id = t->nodes->children[i];
        const enum sc_phys phys = sc_phys_of(t->nodes[id].type);
        struct sc_col_stats *s = &ret->stats[i];
        *s = sc_orc_statistics(t, id, sc_orc_statistics_of(&t->statistics, id), t->rows, false);
        if (s->has_minmax && phys == SC_P_STR) {
            SC_TRY_ALLOC((s->min.s = sc_arena_str(a, s->min.s)).p);
            SC_TRY_ALLOC((s->max.s = sc_arena_str(a, s->max.s)).p);
        }
        if (t->n_stripes > 1 && (phys == SC_P_I32 || phys == SC_P_I64) && s->has_minmax && s->has_nulls && !s->nulls)
            SC_TRY(note_sorted(a, t, i, &spare, ret));
    }
    return NULL;
}

/* From the dictionaries of the first stripe: later ones have few new values, unless the column is nearly a key. */
static struct sc_error *estimate_distinct(const struct sc_reader_env *env, const struct sc_table_file *f,
                                          struct sc_file_facts *ret) {
    const struct sc_orc_tail *t = f->meta;
    struct sc_orc_stripe stripe = {sc_orc_source_of(env, f)};
    struct sc_error *e = sc_orc_stripe_load(&stripe, t->stripes);
    for (uint32_t i = 0; !e && i < ret->schema.n; i++) {
        const uint64_t rows = t->stripes->rows;
        const uint64_t entries = SC_MIN(stripe.columns[t->nodes->children[i]].dictionary_size, rows);
        ret->stats[i].distinct = entries > rows / 2 ? entries * (t->rows / rows) : entries;
    }
    sc_orc_stripe_free(&stripe);
    return e;
}

static struct sc_error *describe(struct sc_arena *a, const struct sc_reader_env *env, const struct sc_file_info *file,
                                 const struct sc_table_file *f, bool has_statistics, struct sc_file_facts *ret) {
    const struct sc_orc_tail *t = f->meta;
    *ret = (struct sc_file_facts){.rows = t->rows, .rows_known = true};
    SC_TRY(copy_schema(a, f, !env->schema_known, &ret->schema));
    SC_TRY(make_splits(a, t, file, sc_storage_is_remote(env->storage, file->path), ret));
    SC_TRY_ALLOC(ret->col_bytes = SC_NEW_N(a, uint64_t, ret->schema.n));
    for (uint32_t i = 0; i < ret->schema.n; i++)
        ret->col_bytes[i] = sc_orc_column_bytes(t, t->nodes->children[i]);
    if (!has_statistics)
        return NULL;
    SC_TRY(add_statistics(a, t, ret));
    return env->footer_only || !t->n_stripes ? NULL : estimate_distinct(env, f, ret);
}

struct sc_error *sc_orc_inspect(struct sc_arena *a, const struct sc_reader_env *env, const struct sc_file_info *file,
                                const struct sc_option *options, uint32_t n_options, struct sc_file_facts *ret) {
    struct sc_table_file *f;
    SC_TRY(sc_table_file_get(env, *file, sc_orc_load_tail, &f));
    /* Planning finds a column's statistics by its name. */
    const bool has_statistics =
        sc_orc_skips_data(options, n_options) && !sc_orc_is_positional(f->meta, options, n_options);
    struct sc_error *e = describe(a, env, file, f, has_statistics, ret);
    sc_table_file_put(f);
    return e;
}

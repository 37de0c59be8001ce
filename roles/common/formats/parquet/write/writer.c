/* Writing files: batches are taken apart into column chunks, which wait in memory until a row group is large enough. */
#include <math.h>

#include "roles/common/serde/forms.h"
#include "roles/common/column/json.h"
#include "roles/common/formats/parquet/meta/bloom.h"
#include "footer.h"
#include "mapped.h"
#include "roles/common/formats/parquet/read/reader.h"
#include "roles/common/formats/snapshot/data_file.h"
#include "totals.h"
#include "variants.h"

struct writer {
    struct sc_file_writer base;
    const struct sc_writer_env *env;
    const struct sc_schema *schema;
    struct sc_pq_write_options o;
    struct sc_pq_calendar calendar;
    struct sc_sink *sink;
    struct sc_arena mem, batch; /* the file's; one batch's */
    struct sc_pq_tree tree;
    struct sc_pq_chunk_out *chunks; /* one a leaf */
    struct sc_pq_scratch scratch;
    struct sc_pq_total *totals;     /* likewise, for a table's data file; else NULL */
    SC_VEC(struct sc_pq_done_group) groups;
    uint64_t at, rows, group_rows; /* bytes written; rows of finished groups, of this one */
};

static struct writer *writer_of(struct sc_file_writer *w) { return SC_CONTAINER_OF(w, struct writer, base); }

static struct sc_error *put_bytes(struct writer *w, const void *p, size_t n) {
    w->at += n;
    return n ? w->env->storage->write(w->env->storage->self, w->sink, p, n) : NULL;
}

struct sc_error *sc_pq_suffix(struct sc_arena *a, const struct sc_schema *schema, const struct sc_option *options, uint32_t n_options, const char **ret) {
    struct sc_pq_write_options o;
    struct sc_pq_tree t;
    SC_TRY(sc_pq_write_options_read(options, n_options, &o));
    SC_TRY(sc_pq_tree_make(a, schema, &o, &t));
    *ret = sc_arena_printf(a, "%s.parquet", o.suffix);
    return *ret ? NULL : sc_error_no_memory();
}

/* ---- options of single columns ---- */

static struct sc_error *number(struct sc_str s, const char *key, double *ret) {
    char text[64], *end;
    snprintf(text, sizeof text, SC_STR_FMT, SC_STR_ARG(s));
    *ret = strtod(text, &end);
    if (s.n && s.n < sizeof text && !*end && *ret > 0 && isfinite(*ret)) return NULL;
    return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Invalid option %s", key)}, {"reason", "it must be a number greater than 0"});
}

/* The filter starts as large as it may become, or as the number of values that is expected wants it, and shrinks when it is written. */
static struct sc_error *choose_bloom(const struct writer *w, struct sc_str path, struct sc_pq_chunk_out *c) {
    double most = 1 << 20, values = 0;
    struct sc_str s;
    if (!sc_pq_option_for(&w->o, "parquet.bloom.filter.enabled", path, &s) || !sc_str_ieqc(s, "true")) return NULL;
    if (c->leaf->type == SC_PQ_BOOLEAN || c->leaf->type == SC_PQ_INT96) return NULL;
    c->bloom_fpp = 0.01;
    if (sc_pq_option_for(&w->o, "parquet.bloom.filter.fpp", path, &s)) SC_TRY(number(s, "parquet.bloom.filter.fpp", &c->bloom_fpp));
    if (sc_pq_option_for(&w->o, "parquet.bloom.filter.max.bytes", path, &s)) SC_TRY(number(s, "parquet.bloom.filter.max.bytes", &most));
    if (sc_pq_option_for(&w->o, "parquet.bloom.filter.expected.ndv", path, &s)) SC_TRY(number(s, "parquet.bloom.filter.expected.ndv", &values));
    if (values > 0) most = SC_MIN(most, -8 * values / log(1 - pow(SC_MIN(c->bloom_fpp, 0.5), 1.0 / 8)) / 8 * 2);
    for (c->bloom_most = 1; c->bloom_most * 2.0 * SC_PQ_BLOOM_BLOCK <= SC_MIN(most, 128e6);) c->bloom_most *= 2;
    return NULL;
}

static struct sc_error *set_up_chunk(struct writer *w, uint32_t leaf) {
    struct sc_pq_chunk_out *c = &w->chunks[leaf];
    uint32_t nodes[SC_PQ_PATH_MAX], depth = sc_pq_tree_path(&w->tree, leaf, nodes);
    struct sc_str path = {0}, s;
    for (uint32_t i = 0; i < depth; i++) {
        const char *p = sc_arena_printf(&w->mem, SC_STR_FMT "%s" SC_STR_FMT, SC_STR_ARG(path), i ? "." : "", SC_STR_ARG(w->tree.nodes[nodes[i]].name));
        SC_TRY_ALLOC(p);
        path = sc_str_c(p);
    }
    c->leaf = &w->tree.nodes[w->tree.leaves[leaf]];
    c->type = w->tree.types[w->tree.leaves[leaf]];
    c->calendar = sc_pq_calendar_for(&w->calendar, c->leaf, c->type);
    c->o = &w->o;
    c->scratch = &w->scratch;
    c->packer = &w->o.packer;
    c->may_dict = !sc_pq_option_for(&w->o, "parquet.enable.dictionary", path, &s) || !sc_str_ieqc(s, "false");
    SC_TRY(choose_bloom(w, path, c));
    return sc_pq_chunk_init(c);
}

/* The schema for the footer: with the metadata and user-defined types that were declared. */
static struct sc_error *declared_schema(struct writer *w, struct sc_schema *ret) {
    const struct sc_str json = w->env->hints.declared_schema;
    *ret = *w->schema;
    if (!json.n || w->totals)
        return NULL;
    if (!sc_schema_from_json(&w->mem, json, ret) || ret->n != w->schema->n)
        return SC_ERR(INVALID_ARGUMENT, {"what", "The declared schema"}, {"reason", "it is not the schema of the rows"});
    for (uint32_t i = 0; i < ret->n; i++) {
        const struct sc_field *actual = &w->schema->fields[i];
        ret->fields[i].name = actual->name;
        ret->fields[i].nullable = actual->nullable;
        if (!sc_type_eq(ret->fields[i].type, actual->type))
            ret->fields[i].type = actual->type;
    }
    return NULL;
}

/* The executors' types have no metadata, so the IDs are those of the declared schema. */
static struct sc_error *add_field_ids(struct writer *w, const struct sc_option *options, uint32_t n_options) {
    const struct sc_option *enabled = sc_option_find(options, n_options, "spark.sql.parquet.fieldId.write.enabled");
    struct sc_schema schema;
    struct sc_pq_tree declared;
    SC_TRY(declared_schema(w, &schema));
    if (schema.fields == w->schema->fields || (enabled && sc_str_ieqc(enabled->value, "false")))
        return NULL;
    SC_TRY(sc_pq_tree_make(&w->mem, &schema, &w->o, &declared));
    for (uint32_t i = 0; declared.n_nodes == w->tree.n_nodes && i < declared.n_nodes; i++) {
        w->tree.nodes[i].has_id = declared.nodes[i].has_id;
        w->tree.nodes[i].id = declared.nodes[i].id;
    }
    return NULL;
}

static struct sc_error *lay_out(struct writer *w, const struct sc_option *options, uint32_t n_options) {
    SC_TRY(sc_pq_calendar_of(&w->mem, NULL, options, n_options, w->env->time_zone, &w->calendar));
    const struct sc_schema *physical;
    SC_TRY(sc_data_file_schema(&w->mem, w->schema, w->env->hints.data_file_schema, &physical));
    if (physical) w->schema = physical;
    SC_TRY(sc_pq_tree_make(&w->mem, w->schema, &w->o, &w->tree));
    return physical ? sc_pq_totals_new(&w->mem, &w->tree, &w->totals) : add_field_ids(w, options, n_options);
}

static struct sc_error *lay_out_mapped(struct writer *w) {
    w->calendar = (struct sc_pq_calendar){.mode = {SC_REBASE_CORRECTED, SC_REBASE_CORRECTED}, .writing = true};
    SC_TRY(sc_pq_mapped_tree(&w->mem, w->schema, w->o.mapping, &w->o, &w->schema, &w->tree));
    return sc_pq_totals_new(&w->mem, &w->tree, &w->totals);
}

/* With the first rows, if there are any, since they decide how variants are shredded. */
static struct sc_error *begin_file(struct writer *w, const struct sc_batch *first) {
    if (first && w->o.shreds_variants) SC_TRY(sc_pq_choose_typed_values(&w->mem, w->schema, first, &w->o));
    SC_TRY(w->o.mapping.n ? lay_out_mapped(w) : lay_out(w, w->o.all, w->o.n));
    w->chunks = SC_NEW_N(&w->mem, struct sc_pq_chunk_out, w->tree.n_leaves);
    SC_TRY_ALLOC(w->chunks);
    for (uint32_t i = 0; i < w->tree.n_leaves; i++) SC_TRY(set_up_chunk(w, i));
    if (w->env->memory_bytes) w->o.group_bytes = SC_MIN(w->o.group_bytes, w->env->memory_bytes);
    return put_bytes(w, "PAR1", 4);
}

/* ---- the interface ---- */

void sc_pq_discard(struct sc_file_writer *base) {
    if (!base) return;
    struct writer *w = writer_of(base);
    for (uint32_t i = 0; w->chunks && i < w->tree.n_leaves; i++) sc_pq_chunk_free(&w->chunks[i]);
    sc_pq_scratch_free(&w->scratch);
    sc_pq_packer_free(&w->o.packer);
    sc_arena_free(&w->batch);
    sc_arena_free(&w->mem);
    free(w);
}

struct sc_error *sc_pq_create(const struct sc_writer_env *env, const struct sc_schema *schema, const struct sc_option *options, uint32_t n_options,
                              struct sc_sink *sink, struct sc_file_writer **ret) {
    struct writer *w = calloc(1, sizeof *w);
    SC_TRY_ALLOC(w);
    *w = (struct writer){.base.format = &sc_format_parquet, .env = env, .schema = schema, .sink = sink};
    struct sc_error *e = sc_pq_write_options_read(options, n_options, &w->o);
    sc_pq_write_options_take_hints(&w->o, &env->hints);
    if (e) sc_pq_discard(&w->base);
    else *ret = &w->base;
    return e;
}

/* Writes the chunks that wait as a row group. */
static struct sc_error *end_group(struct writer *w) {
    struct sc_pq_done_group g = {.rows = w->group_rows, .at = w->at, .chunks = SC_NEW_N(&w->mem, struct sc_pq_done, w->tree.n_leaves)};
    SC_TRY_ALLOC(g.chunks);
    if (!w->group_rows) return NULL;
    for (uint32_t i = 0; i < w->tree.n_leaves; i++) {
        struct sc_pq_chunk_out *c = &w->chunks[i];
        struct sc_pq_page_out dict;
        SC_TRY(sc_cancel_check(w->env->cancel));
        SC_TRY(sc_pq_chunk_end(c, &dict));
        SC_TRY(sc_pq_done_make(&w->mem, c, &dict, w->at, &g.chunks[i]));
        if (w->totals) SC_TRY(sc_pq_total_add_chunk(&w->mem, &w->totals[i], c));
        SC_TRY(put_bytes(w, dict.p, dict.n));
        for (size_t p = 0; p < c->pages.n; p++) SC_TRY(put_bytes(w, c->pages.v[p].p, c->pages.v[p].n));
        sc_pq_chunk_clear(c);
    }
    SC_TRY_ALLOC(sc_vec_push(&w->mem, &w->groups, g));
    w->rows += w->group_rows;
    w->group_rows = 0;
    return NULL;
}

static struct sc_error *put_leaf(void *ctx, uint32_t leaf, const struct sc_vec *v, const struct sc_pq_slots *s) {
    struct writer *w = ctx;
    if (w->totals) sc_pq_total_add_slots(&w->totals[leaf], s);
    if (w->o.mapping.n) sc_pq_total_add_reals(&w->totals[leaf], v, s);
    if (!sc_pq_is_fixed_binary(w->chunks[leaf].leaf) && !sc_pq_is_geospatial(w->chunks[leaf].leaf)) return sc_pq_chunk_put(&w->chunks[leaf], v, s);
    struct sc_vec bytes = *v;
    struct sc_pq_slots slots = *s;
    SC_TRY(sc_pq_stored_bytes(&w->batch, w->chunks[leaf].leaf, &bytes, &slots));
    return sc_pq_chunk_put(&w->chunks[leaf], &bytes, &slots);
}

struct sc_error *sc_pq_put(struct sc_file_writer *base, const struct sc_batch *b) {
    struct writer *w = writer_of(base);
    uint32_t n = sc_batch_count(b);
    uint64_t held = 0;
    SC_TRY(sc_cancel_check(w->env->cancel));
    if (b->n_cols != w->schema->n) return SC_ERR(INTERNAL_ERROR, {"message", "The columns of a batch do not match the file it is written to."});
    if (!n) return NULL;
    if (!w->chunks) SC_TRY(begin_file(w, b));
    for (uint32_t i = 0, node = 1; i < b->n_cols; i++, node = w->tree.nodes[node].next) {
        sc_arena_reset(&w->batch);
        SC_TRY(sc_pq_shred(&w->batch, &w->tree, node, &b->cols[i], b->sel, n, put_leaf, w));
    }
    w->group_rows += n;
    for (uint32_t i = 0; i < w->tree.n_leaves; i++) held += sc_pq_chunk_held(&w->chunks[i]);
    return held >= w->o.group_bytes ? end_group(w) : NULL;
}

/* Of each kind all together: readers want the indexes of several columns at once. */
static struct sc_error *put_indexes(struct writer *w) {
    for (int kind = 0; kind < 3; kind++) {
        for (size_t g = 0; g < w->groups.n; g++) {
            for (uint32_t i = 0; i < w->tree.n_leaves; i++) {
                struct sc_pq_done *c = &w->groups.v[g].chunks[i];
                struct sc_str s = kind == 0 ? c->bloom : kind == 1 ? c->column_index : c->offset_index;
                *(kind == 0 ? &c->bloom_at : kind == 1 ? &c->column_index_at : &c->offset_index_at) = w->at;
                SC_TRY(put_bytes(w, s.p, s.n));
            }
        }
    }
    return NULL;
}

static struct sc_error *end_file(struct writer *w) {
    struct sc_buf b = {0};
    struct sc_schema schema;
    if (!w->chunks) SC_TRY(begin_file(w, NULL));
    SC_TRY(end_group(w));
    SC_TRY(put_indexes(w));
    for (uint32_t i = 0; w->totals && w->env->statistics && i < w->tree.n_leaves; i++)
        (w->o.mapping.n ? sc_pq_total_put_metrics : sc_pq_total_put)(w->env->statistics, &w->totals[i]);
    SC_TRY(declared_schema(w, &schema));
    sc_pq_footer_put(&b, &w->tree, &schema, w->groups.v, (uint32_t)w->groups.n, w->o.packer.codec, &w->calendar);
    sc_put_u32(&b, (uint32_t)b.n);
    sc_put_bytes(&b, "PAR1", 4);
    struct sc_error *e = b.failed ? sc_error_no_memory() : put_bytes(w, b.p, b.n);
    sc_buf_free(&b);
    return e;
}

struct sc_error *sc_pq_finish(struct sc_file_writer *base, struct sc_written *ret) {
    struct writer *w = writer_of(base);
    struct sc_error *e = end_file(w);
    *ret = (struct sc_written){w->rows, w->at};
    sc_pq_discard(base);
    return e;
}

#include "column.h"

#include "convert.h"
#include "roles/common/column/build.h"
#include "roles/common/formats/columnar/windows.h"
#include "roles/common/formats/parquet/codec/bits.h"
#include "roles/common/formats/parquet/read/nulls.h"
#include "roles/common/formats/snapshot/mapped_values.h"

#define VECTOR_ROWS_MAX (SC_BUILD_BYTES_MAX / 16) /* elements of the arrays of one batch */

/* ---- binding ---- */

static struct sc_str path_of(const struct sc_orc_column *c) {
    return c->context->stripe.source.file->path;
}

static struct sc_error *mismatch(struct sc_arena *a, const struct sc_orc_column *c, struct sc_str name) {
    if (c->node->type->id == SC_T_VOID)
        return sc_orc_refuse_type(path_of(c), name);
    const char *has = sc_type_name(a, c->node->type), *wanted = sc_type_name(a, c->type);
    if (!has || !wanted)
        return sc_error_no_memory();
    return sc_file_unsupported(
        path_of(c), SC_F("%s in column " SC_STR_FMT ", where the query expects %s", has, SC_STR_ARG(name), wanted));
}

uint32_t sc_orc_find_mapped(const struct sc_orc_context *context, const struct sc_orc_node *parent,
                            const struct sc_column_mapping *field) {
    const struct sc_orc_node *nodes = sc_orc_tail_of(&context->stripe)->nodes;
    uint32_t at = 0;
    for (; at < parent->n_children; at++) {
        const struct sc_stored_field stored = {parent->type->fields[at].name, nodes[parent->children[at]].field_id,
                                               parent == nodes ? at + 1 : 0};
        if (sc_column_mapping_matches(field, context->lookup, stored))
            break;
    }
    return at;
}

/* Iceberg's types are stored otherwise than Spark's: https://iceberg.apache.org/spec/#orc */
static struct sc_error *bind_leaf(struct sc_arena *a, const struct sc_column_mapping *mapping, struct sc_str name,
                                  struct sc_orc_column *c) {
    const struct sc_type *stored = c->node->type;
    const bool is_local = mapping && c->type->id == SC_T_TIMESTAMP_NTZ;
    c->is_converted_by_mapping =
        mapping && ((mapping->is_uuid && stored->id == SC_T_BINARY && sc_type_is_string(c->type)) ||
                    (stored->id == SC_T_LONG && c->type->id == SC_T_TIME) || (stored->id == SC_T_DATE && is_local));
    if (c->is_converted_by_mapping ||
        !(sc_orc_is_stored_as(stored, c->type) || (is_local && stored->id == SC_T_TIMESTAMP)))
        c->decoded = stored;
    c->size = (uint8_t)sc_phys_size(sc_phys_of(c->decoded));
    const bool is_readable = c->decoded == c->type || c->is_converted_by_mapping || sc_orc_can_convert(stored, c->type);
    return is_readable ? NULL : mismatch(a, c, name);
}

struct sc_error *sc_orc_column_bind(struct sc_arena *a, struct sc_orc_context *context, uint32_t id,
                                    const struct sc_type *type, const struct sc_column_mapping *mapping,
                                    struct sc_str name, struct sc_orc_column *c) {
    const struct sc_orc_node *node = &sc_orc_tail_of(&context->stripe)->nodes[id];
    *c = (struct sc_orc_column){context, id, node, sc_orc_decoder_of(node->kind), type, .decoded = type};
    if (c->decoder)
        return bind_leaf(a, mapping, name, c);
    if (node->type->id != type->id || type->id == SC_T_VOID)
        return mismatch(a, c, name);
    SC_TRY_ALLOC(c->children = SC_NEW_N(a, struct sc_orc_column, type->n_fields));
    for (uint32_t i = 0; i < type->n_fields; i++) {
        const struct sc_field *f = &type->fields[i];
        const struct sc_column_mapping *child = mapping && i < mapping->n_children ? &mapping->children[i] : NULL;
        uint32_t at = i;
        if (type->id == SC_T_STRUCT && (child = sc_column_mapping_find(mapping, f->name, i)))
            at = sc_orc_find_mapped(context, node, child);
        else if (type->id == SC_T_STRUCT)
            SC_TRY(sc_find_file_field(path_of(c), node->type->fields, node->n_children, f->name, i,
                                      context->has_namesakes, &at));
        c->children[i].type = f->type;
        if (at < node->n_children)
            SC_TRY(sc_orc_column_bind(a, context, node->children[at], f->type, child, name, &c->children[i]));
        else
            SC_TRY(sc_mapped_default(a, child, f->type, path_of(c), &c->children[i].missing));
    }
    return NULL;
}

void sc_orc_column_free(struct sc_orc_column *c) {
    for (uint32_t i = 0; c->children && i < c->type->n_fields; i++)
        sc_orc_column_free(&c->children[i]);
    sc_orc_runs_free(&c->present.runs);
    sc_orc_runs_free(&c->data.runs);
    sc_orc_runs_free(&c->second.runs);
    sc_pq_dict_unref(c->dictionary);
    sc_arena_free(&c->batch_mem);
    *c = (struct sc_orc_column){0};
}

void sc_orc_column_release(struct sc_orc_column *c) {
    for (uint32_t i = 0; c->children && i < c->type->n_fields; i++)
        sc_orc_column_release(&c->children[i]);
    sc_orc_stream_release(&c->data.runs.in);
}

/* ---- flat columns ---- */

/* Appends the values at out->n, without counting them. */
static struct sc_error *read_values(struct sc_orc_column *c, uint32_t n, const uint32_t *pick, uint32_t n_pick,
                                    struct sc_pq_out *out) {
    void *to = out->data + (size_t)out->n * out->size;
    out->form = SC_FLAT;
    out->is_inner = false;
    if (!c->has_dictionary)
        return c->decoder->read(c, n, pick, n_pick, to);
    SC_TRY(sc_orc_read_dictionary(c));
    struct sc_pq_dict *d = c->dictionary;
    if (out->codes && (d->sharable || (out->takes_codes && d->dict.n))) {
        out->form = SC_DICT;
        out->dict = &d->dict;
        out->is_inner = !d->sharable;
        return c->decoder->read(c, n, pick, n_pick, out->codes + out->n);
    }
    SC_TRY(c->decoder->read(c, n, pick, n_pick, c->context->scratch));
    sc_pq_gather(to, d->dict.data, c->context->scratch, n_pick, out->size);
    return NULL;
}

struct sc_error *sc_orc_column_read(struct sc_orc_column *c, uint32_t n, const uint32_t *sel, uint32_t n_sel,
                                    struct sc_pq_out *out) {
    struct sc_orc_context *x = c->context;
    const uint32_t rows = sel ? n_sel : n;
    uint32_t values = n;
    SC_TRY(sc_orc_column_advance(c, n));
    if (c->present.use) {
        SC_TRY(sc_orc_runs_bits(&c->present.runs, n, x->bits, 0));
        values = sc_bits_count_range(x->bits, 0, n);
    }
    if (values < n) {
        const uint32_t n_pick = sel ? sc_pq_value_positions(x->bits, sel, n_sel, x->positions) : values;
        sc_pq_out_need_nulls(out);
        if (sel)
            sc_pq_gather_bits(out->valid, out->n, x->bits, sel, n_sel);
        else
            sc_bits_copy(out->valid, out->n, (const unsigned char *)x->bits, 0, n);
        SC_TRY(read_values(c, values, sel ? x->positions : NULL, n_pick, out));
        sc_pq_out_spread(out, out->n, rows, n_pick);
    } else if (c->is_in_place && !sel && !out->n) { /* a whole window, to which nothing is appended */
        out->form = SC_FLAT;
        SC_TRY(sc_orc_runs_next(&c->data.runs, n, &out->in_place));
    } else {
        SC_TRY(read_values(c, n, sel, rows, out));
        if (out->has_nulls)
            sc_bits_fill(out->valid, out->n, rows, true);
    }
    out->n += rows;
    return NULL;
}

/* ---- vectors of any length ---- */

struct rows {
    uint32_t n, values; /* all, and those that are not null */
    uint64_t *valid;    /* NULL: all are */
};

/* A row is null where its parent is, and where PRESENT says so of the remaining ones. */
static struct sc_error *read_present(struct sc_arena *a, struct sc_orc_column *c, struct rows *rows) {
    if (!c->present.use || !rows->values)
        return NULL;
    uint64_t *bits = SC_NEW_N(a, uint64_t, SC_BITS_WORDS(rows->n) + 2);
    SC_TRY_ALLOC(bits);
    for (uint32_t at = 0; at < rows->values; at += c->context->capacity)
        SC_TRY(sc_orc_runs_bits(&c->present.runs, SC_MIN(rows->values - at, c->context->capacity), bits, at));
    const uint32_t values = sc_bits_count_range(bits, 0, rows->values);
    if (values == rows->values)
        return NULL;
    for (uint32_t row = rows->n, from = rows->values; rows->valid && row-- > 0;) {
        const bool has_value = sc_bit(rows->valid, row) && sc_bit(bits, --from);
        sc_bits_store(bits, row, has_value, 1);
    }
    *rows = (struct rows){rows->n, values, bits};
    return NULL;
}

static void *new_values(struct sc_arena *a, uint32_t n, size_t size) {
    return sc_arena_alloc(a, (size_t)n * size + SC_PQ_SLACK);
}

static struct sc_error *read_leaf(struct sc_arena *a, struct sc_orc_column *c, struct rows rows, struct sc_vec *v) {
    struct sc_pq_out out = {.size = c->size, .data = new_values(a, rows.n, c->size)};
    SC_TRY_ALLOC(out.data);
    while (out.n < rows.values) {
        const uint32_t n = SC_MIN(rows.values - out.n, c->context->capacity);
        SC_TRY(read_values(c, n, NULL, n, &out));
        out.n += n;
    }
    if (rows.valid)
        sc_pq_spread(out.data, c->size, rows.valid, 0, rows.n, rows.values);
    v->data = out.data;
    if (c->is_converted_by_mapping)
        return sc_mapped_convert(a, c->type, path_of(c), rows.n, v);
    return c->decoded == c->type ? NULL : sc_orc_convert(a, c->context->zone, c->type, rows.n, v);
}

/* Sets v->data and v->child_rows. */
static struct sc_error *read_lengths(struct sc_arena *a, struct sc_orc_column *c, struct rows rows, struct sc_vec *v) {
    struct sc_listv *lists = new_values(a, rows.n, sizeof *lists);
    uint64_t total = 0;
    SC_TRY_ALLOC(lists);
    for (uint32_t at = 0; at < rows.values; at += c->context->capacity) {
        const uint32_t n = SC_MIN(rows.values - at, c->context->capacity);
        const void *lengths = NULL;
        SC_TRY(sc_orc_runs_next(&c->data.runs, n, &lengths));
        for (uint32_t i = 0; i < n; i++) {
            lists[at + i] = (struct sc_listv){(uint32_t)total, ((const uint32_t *)lengths)[i]};
            total += lists[at + i].n;
        }
    }
    if (total > VECTOR_ROWS_MAX)
        return sc_file_unsupported(path_of(c), "more than 64 Mi elements in the arrays or maps of one batch of rows "
                                               "(lower spark.sparkc.batchSize)");
    if (rows.valid)
        sc_pq_spread(lists, sizeof *lists, rows.valid, 0, rows.n, rows.values);
    v->data = lists;
    v->child_rows = (uint32_t)total;
    return NULL;
}

static struct sc_error *read_rows(struct sc_arena *a, struct sc_orc_column *c, struct rows rows, struct sc_vec *v) {
    if (!c->node) {
        *v = c->missing;
        return NULL;
    }
    SC_TRY(read_present(a, c, &rows));
    *v = (struct sc_vec){.type = c->decoded, .phys = (uint8_t)sc_phys_of(c->decoded), .valid = rows.valid};
    if (c->decoder)
        return read_leaf(a, c, rows, v);
    if (c->node->kind != SC_ORC_STRUCT) {
        SC_TRY(read_lengths(a, c, rows, v));
        rows = (struct rows){v->child_rows, v->child_rows};
    }
    v->n_child = c->type->n_fields;
    SC_TRY_ALLOC(v->child = SC_NEW_N(a, struct sc_vec, v->n_child));
    for (uint32_t i = 0; i < v->n_child; i++)
        SC_TRY(read_rows(a, &c->children[i], rows, &v->child[i]));
    if (c->node->kind == SC_ORC_MAP && v->child->valid)
        return sc_file_unsupported(path_of(c), "a map key that is null, or cannot be converted to the query's type");
    return NULL;
}

struct sc_error *sc_orc_column_read_vector(struct sc_orc_column *c, uint32_t n, struct sc_vec *ret) {
    SC_TRY(sc_orc_column_advance(c, n));
    sc_arena_reset(&c->batch_mem);
    return read_rows(&c->batch_mem, c, (struct rows){n, n}, ret);
}

/* Opening a column's streams, and moving them to a row. */
#include "column.h"

#include "roles/common/formats/parquet/codec/bits.h"

static const struct sc_orc_stripe_column *stripe_column(const struct sc_orc_column *c) {
    return &c->context->stripe.columns[c->id];
}

void sc_orc_open_bytes(struct sc_orc_column *c, struct sc_orc_input *in, enum sc_orc_stream_kind kind) {
    struct sc_orc_range range = stripe_column(c)->streams[kind];
    if (!range.at) /* writers omit empty streams */
        range.at = c->context->stripe.info->at;
    sc_orc_stream_open(&in->runs.in, &c->context->stripe.source, range);
    in->use = SC_ORC_AS_BYTES;
}

void sc_orc_open_runs(struct sc_orc_column *c, struct sc_orc_input *in, enum sc_orc_stream_kind kind,
                      enum sc_orc_run_encoding encoding, uint8_t size, bool is_signed) {
    sc_orc_open_bytes(c, in, kind);
    sc_orc_runs_start(&in->runs, encoding, size, is_signed);
    in->use = SC_ORC_AS_RUNS;
}

void sc_orc_open_integers(struct sc_orc_column *c, struct sc_orc_input *in, enum sc_orc_stream_kind kind, uint8_t size,
                          bool is_signed) {
    const bool is_v2 = stripe_column(c)->encoding >= SC_ORC_DIRECT_V2;
    sc_orc_open_runs(c, in, kind, is_v2 ? SC_ORC_RUNS_V2 : SC_ORC_RUNS_V1, size, is_signed);
}

static uint32_t child_count(const struct sc_orc_column *c) {
    return c->node ? c->type->n_fields : 0;
}

static struct sc_error *start(struct sc_orc_column *c) {
    if (!c->node)
        return NULL;
    const struct sc_orc_stripe_column *s = stripe_column(c);
    c->present.use = c->data.use = c->second.use = SC_ORC_UNUSED;
    c->has_dictionary = s->encoding == SC_ORC_DICTIONARY_V1 || s->encoding == SC_ORC_DICTIONARY_V2;
    if (s->encoding > SC_ORC_DICTIONARY_V2 || (c->has_dictionary && c->decoder != &sc_orc_string_decoder))
        return sc_orc_stream_corrupt(&c->context->stripe.stream, "a column has an encoding that its type cannot have");
    if (s->streams[SC_ORC_PRESENT].length)
        sc_orc_open_runs(c, &c->present, SC_ORC_PRESENT, SC_ORC_BIT_RUNS, 1, false);
    if (c->decoder)
        return c->decoder->start(c);
    if (c->node->kind != SC_ORC_STRUCT)
        sc_orc_open_integers(c, &c->data, SC_ORC_LENGTH, 4, false);
    for (uint32_t i = 0; i < child_count(c); i++)
        SC_TRY(start(&c->children[i]));
    return NULL;
}

/* ---- skipping ---- */

struct sc_error *sc_orc_sum_lengths(struct sc_orc_column *c, struct sc_orc_runs *lengths, uint64_t n, uint64_t *ret) {
    *ret = 0;
    while (n) {
        const uint32_t count = (uint32_t)SC_MIN(n, (uint64_t)c->context->capacity);
        const void *values = NULL;
        SC_TRY(sc_orc_runs_next(lengths, count, &values));
        for (uint32_t i = 0; i < count; i++)
            *ret += ((const uint32_t *)values)[i];
        n -= count;
    }
    return NULL;
}

static struct sc_error *count_present(struct sc_orc_column *c, uint64_t rows, uint64_t *ret) {
    *ret = 0;
    while (rows) {
        const uint32_t count = (uint32_t)SC_MIN(rows, (uint64_t)c->context->capacity);
        SC_TRY(sc_orc_runs_bits(&c->present.runs, count, c->context->bits, 0));
        *ret += sc_bits_count_range(c->context->bits, 0, count);
        rows -= count;
    }
    return NULL;
}

static struct sc_error *skip(struct sc_orc_column *c, uint64_t n) {
    if (!c->node || !n)
        return NULL;
    if (c->present.use)
        SC_TRY(count_present(c, n, &n));
    if (c->decoder)
        return c->decoder->skip(c, n);
    if (c->node->kind != SC_ORC_STRUCT)
        SC_TRY(sc_orc_sum_lengths(c, &c->data.runs, n, &n));
    for (uint32_t i = 0; i < child_count(c); i++)
        SC_TRY(skip(&c->children[i], n));
    return NULL;
}

/* ---- seeking ---- */

static size_t position_count(const struct sc_orc_column *c, const struct sc_orc_input *in) {
    if (in->use == SC_ORC_UNUSED)
        return 0;
    const size_t n = sc_orc_position_count(c->context->stripe.source.codec);
    return in->use == SC_ORC_AS_BYTES ? n : in->runs.encoding == SC_ORC_BIT_RUNS ? n + 2 : n + 1;
}

/* Clears *is_usable if the index lacks an entry, or has positions for other streams than are open. */
static struct sc_error *seek(struct sc_orc_column *c, uint64_t group, bool only_checks, bool *is_usable) {
    if (!c->node)
        return NULL;
    struct sc_orc_input *const inputs[] = {&c->present, &c->data, &c->second};
    const Orc__RowIndex *index = NULL;
    size_t expected = 0;
    for (size_t i = 0; i < SC_COUNTOF(inputs); i++)
        expected += position_count(c, inputs[i]);
    SC_TRY(sc_orc_stripe_row_index(&c->context->stripe, c->id, &index));
    if (group >= index->n_groups || index->groups[group]->n_positions != expected) {
        *is_usable = false;
        return NULL;
    }
    const uint64_t *next = index->groups[group]->positions;
    for (size_t i = 0; i < SC_COUNTOF(inputs) && !only_checks; i++) {
        if (inputs[i]->use == SC_ORC_AS_BYTES)
            SC_TRY(sc_orc_stream_seek(&inputs[i]->runs.in, &next));
        else if (inputs[i]->use == SC_ORC_AS_RUNS)
            SC_TRY(sc_orc_runs_seek(&inputs[i]->runs, &next));
    }
    for (uint32_t i = 0; i < child_count(c) && *is_usable; i++)
        SC_TRY(seek(&c->children[i], group, only_checks, is_usable));
    return NULL;
}

struct sc_error *sc_orc_column_advance(struct sc_orc_column *c, uint32_t n) {
    const struct sc_orc_stripe *s = &c->context->stripe;
    if (c->stripe != s->info || c->target < c->row) {
        SC_TRY(start(c));
        c->stripe = s->info;
        c->row = 0;
    }
    if (c->target > c->row) {
        const uint64_t stride = sc_orc_tail_of(s)->stride;
        bool seeks = s->info->has_index && c->target / stride > c->row / stride;
        if (seeks)
            SC_TRY(seek(c, c->target / stride, true, &seeks));
        if (seeks) {
            SC_TRY(seek(c, c->target / stride, false, &seeks));
            c->row = c->target / stride * stride;
        }
        SC_TRY(skip(c, c->target - c->row));
    }
    c->row = c->target += n;
    return NULL;
}

#include "stripe.h"

static struct sc_error *read_streams(struct sc_orc_stripe *s, const Orc__StripeFooter *footer,
                                     const struct sc_orc_stripe_info *info) {
    const uint32_t n_nodes = sc_orc_tail_of(s)->n_nodes;
    uint64_t at = info->at;
    if (!footer || footer->n_encodings < n_nodes)
        return sc_orc_stream_corrupt(&s->stream, "a stripe's footer is malformed");
    for (size_t i = 0; i < footer->n_streams; i++) {
        const Orc__Stream *m = footer->streams[i];
        if (!at || m->length > info->footer.at - at || m->column >= n_nodes)
            return sc_orc_stream_corrupt(&s->stream, "a stream lies outside its stripe, or belongs to no column");
        if (m->kind < SC_ORC_STREAM_KINDS)
            s->columns[m->column].streams[m->kind] = (struct sc_orc_range){at, m->length};
        at += m->length;
    }
    for (uint32_t i = 0; i < n_nodes; i++) {
        s->columns[i].encoding = footer->encodings[i]->kind;
        s->columns[i].dictionary_size = footer->encodings[i]->dictionary_size;
    }
    s->zone = sc_protobuf_str(footer->zone);
    return NULL;
}

struct sc_error *sc_orc_stripe_load(struct sc_orc_stripe *s, const struct sc_orc_stripe_info *info) {
    const Orc__StripeFooter *footer = NULL;
    if (s->info == info)
        return NULL;
    sc_arena_reset(&s->mem);
    s->info = NULL;
    s->zone = (struct sc_str){0};
    SC_TRY_ALLOC(s->columns = SC_NEW_N(&s->mem, struct sc_orc_stripe_column, sc_orc_tail_of(s)->n_nodes));
    SC_TRY(
        sc_orc_stream_unpack(&s->stream, &s->source, info->footer, &s->mem, &orc__stripe_footer__descriptor, &footer));
    SC_TRY(read_streams(s, footer, info));
    s->info = info;
    return NULL;
}

static bool has_all_groups(const struct sc_orc_stripe *s, size_t n_groups) {
    return n_groups && n_groups == (s->info->rows - 1) / sc_orc_tail_of(s)->stride + 1;
}

struct sc_error *sc_orc_stripe_row_index(struct sc_orc_stripe *s, uint32_t column, const Orc__RowIndex **ret) {
    static const Orc__RowIndex none = ORC__ROW_INDEX__INIT;
    struct sc_orc_stripe_column *c = &s->columns[column];
    if (!c->row_index && s->info->has_index)
        SC_TRY(sc_orc_stream_unpack(&s->stream, &s->source, c->streams[SC_ORC_ROW_INDEX], &s->mem,
                                    &orc__row_index__descriptor, &c->row_index));
    if (!c->row_index || !has_all_groups(s, c->row_index->n_groups))
        c->row_index = &none;
    *ret = c->row_index;
    return NULL;
}

struct sc_error *sc_orc_stripe_bloom_index(struct sc_orc_stripe *s, uint32_t column, const Orc__BloomIndex **ret) {
    static const Orc__BloomIndex none = ORC__BLOOM_INDEX__INIT;
    struct sc_orc_stripe_column *c = &s->columns[column];
    if (!c->bloom_index && s->info->has_index)
        SC_TRY(sc_orc_stream_unpack(&s->stream, &s->source, c->streams[SC_ORC_BLOOM_FILTER_UTF8], &s->mem,
                                    &orc__bloom_index__descriptor, &c->bloom_index));
    if (!c->bloom_index || !has_all_groups(s, c->bloom_index->n_groups))
        c->bloom_index = &none;
    *ret = c->bloom_index;
    return NULL;
}

void sc_orc_stripe_free(struct sc_orc_stripe *s) {
    sc_orc_stream_free(&s->stream);
    sc_orc_decompressor_free(&s->source.decompressor);
    sc_arena_free(&s->mem);
    *s = (struct sc_orc_stripe){0};
}

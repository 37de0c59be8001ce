/* The footer of one stripe, and its indexes, which are read when they are first needed. One thread. */
#ifndef SC_ORC_STRIPE_H
#define SC_ORC_STRIPE_H

#include "tail.h"

struct sc_orc_stripe_column {
    struct sc_orc_range streams[SC_ORC_STREAM_KINDS]; /* `at` is 0 for those that it lacks */
    uint64_t encoding;                                /* enum sc_orc_encoding, or one that is unknown */
    uint64_t dictionary_size;
    const Orc__RowIndex *row_index; /* these two are NULL until they are read */
    const Orc__BloomIndex *bloom_index;
};

/* Zeroed but for `source`, whose file must outlive it. */
struct sc_orc_stripe {
    struct sc_orc_source source;
    const struct sc_orc_stripe_info *info; /* NULL: none is loaded */
    struct sc_orc_stripe_column *columns;  /* one for each node */
    struct sc_str zone;                    /* the writer's; may be empty */
    struct sc_arena mem;                   /* until the next stripe is loaded */
    struct sc_orc_stream stream;
};

static inline const struct sc_orc_tail *sc_orc_tail_of(const struct sc_orc_stripe *s) {
    return s->source.file->meta;
}

/* Does nothing if that stripe is loaded. */
struct sc_error *sc_orc_stripe_load(struct sc_orc_stripe *s, const struct sc_orc_stripe_info *info);
/* A column's indexes, which have an entry for each row group, or none. */
struct sc_error *sc_orc_stripe_row_index(struct sc_orc_stripe *s, uint32_t column, const Orc__RowIndex **ret);
struct sc_error *sc_orc_stripe_bloom_index(struct sc_orc_stripe *s, uint32_t column, const Orc__BloomIndex **ret);
void sc_orc_stripe_free(struct sc_orc_stripe *s);

#endif

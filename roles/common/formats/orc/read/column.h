/* One column of a file, with its children: reads, picks and skips the rows of a stripe. One thread.
 *
 * Every column has a PRESENT stream unless it has no nulls, and its other streams hold values only for the rows that
 * are not null. The children of a struct have rows only where the struct is not null.
 *
 * Skipped rows cost nothing until the next read, which seeks by the row index past whole row groups. */
#ifndef SC_ORC_COLUMN_H
#define SC_ORC_COLUMN_H

#include "roles/common/formats/orc/codec/runs.h"
#include "roles/common/formats/orc/codec/timestamps.h"
#include "roles/common/formats/orc/meta/stripe.h"
#include "roles/common/formats/parquet/read/dict.h"
#include "roles/common/formats/parquet/read/out.h"
#include "roles/common/formats/snapshot/mapping.h"

/* What the columns of a reader share. */
struct sc_orc_context {
    struct sc_orc_stripe stripe;
    const struct sc_zone *zone; /* in which TIMESTAMP values are read */
    enum sc_field_lookup lookup;
    bool has_namesakes;  /* scan/namesakes.h */
    uint32_t capacity;   /* rows of the buffers below: the most that one call reads from a stream */
    uint64_t *bits;      /* of PRESENT */
    uint32_t *positions; /* of picked values */
    void *scratch;       /* 8 bytes a row, and SC_ORC_VARINT_SLACK more rows */
};

struct sc_orc_column;

/* How the values of a kind of leaf are stored. */
struct sc_orc_decoder {
    /* Opens `data` and `second` for the loaded stripe. */
    struct sc_error *(*start)(struct sc_orc_column *c);
    /* Moves n values on, and writes those at the positions pick[] (NULL: all n, and n_pick is n) to `to`, in the
     * physical type of c->decoded; or their codes if c->has_dictionary. */
    struct sc_error *(*read)(struct sc_orc_column *c, uint32_t n, const uint32_t *pick, uint32_t n_pick, void *to);
    struct sc_error *(*skip)(struct sc_orc_column *c, uint64_t n);
};

enum sc_orc_stream_use { SC_ORC_UNUSED, SC_ORC_AS_BYTES, SC_ORC_AS_RUNS };

/* A stream whose position the row index has. */
struct sc_orc_input {
    struct sc_orc_runs runs; /* SC_ORC_AS_BYTES: only its `in` */
    uint8_t use;             /* enum sc_orc_stream_use */
};

struct sc_orc_column {
    struct sc_orc_context *context;
    uint32_t id;
    const struct sc_orc_node *node;       /* NULL: a field that the file lacks */
    const struct sc_orc_decoder *decoder; /* NULL for nested types */
    const struct sc_type *type;           /* the query's */
    const struct sc_type *decoded;        /* `type`, unless values are converted after decoding */
    uint8_t size;                         /* bytes of a decoded value */
    struct sc_orc_column *children;       /* one for each field of `type` */
    bool is_converted_by_mapping;         /* with sc_mapped_convert */
    struct sc_vec missing;                /* the constant of a field that the file lacks */

    struct sc_orc_input present, data, second;
    bool has_dictionary, is_dictionary_read;
    bool may_be_julian; /* dates need rebasing */
    bool is_in_place;   /* `data` decodes to the values themselves */
    struct sc_pq_dict *dictionary;
    struct sc_orc_clock clock;

    /* At the top level. */
    const struct sc_orc_stripe_info *stripe; /* whose streams are open */
    uint64_t row, target;                    /* where they stand, and the next row to read */
    struct sc_arena batch_mem;               /* of sc_orc_column_read_vector */
};

/* Binds a zeroed column to node `id` of the context's file, and the fields of structs by their names or by
 * `mapping`, which may be NULL. `name` is for messages. FORMAT_UNSUPPORTED if it cannot be read as `type`. Children are
 * in `a`. Free it also after an error. */
struct sc_error *sc_orc_column_bind(struct sc_arena *a, struct sc_orc_context *context, uint32_t id,
                                    const struct sc_type *type, const struct sc_column_mapping *mapping,
                                    struct sc_str name, struct sc_orc_column *c);
/* The position of a mapped field among those of a struct; parent->n_children if it has none. */
uint32_t sc_orc_find_mapped(const struct sc_orc_context *context, const struct sc_orc_node *parent,
                            const struct sc_column_mapping *field);
void sc_orc_column_free(struct sc_orc_column *c);

/* Can sc_orc_column_read read it? Only such columns have the values that the statistics describe. */
static inline bool sc_orc_column_is_flat(const struct sc_orc_column *c) {
    return c->decoder && c->decoded == c->type;
}

/* These three are the operations of columnar/windows.h, over the stripe that the context has loaded. A stripe begins
 * when `target` is set to 0, and rows are skipped by raising it. */
struct sc_error *sc_orc_column_read(struct sc_orc_column *c, uint32_t n, const uint32_t *sel, uint32_t n_sel,
                                    struct sc_pq_out *out);
struct sc_error *sc_orc_column_read_vector(struct sc_orc_column *c, uint32_t n, struct sc_vec *ret);
void sc_orc_column_release(struct sc_orc_column *c);

/* ---- for the other files of this directory ---- */

/* values.c and strings.c. NULL for a kind that is not a leaf or cannot be read. */
const struct sc_orc_decoder *sc_orc_decoder_of(enum sc_orc_kind kind);
extern const struct sc_orc_decoder sc_orc_string_decoder;
/* Sets c->dictionary for the stripe, unless that is done. */
struct sc_error *sc_orc_read_dictionary(struct sc_orc_column *c);

void sc_orc_open_bytes(struct sc_orc_column *c, struct sc_orc_input *in, enum sc_orc_stream_kind kind);
void sc_orc_open_runs(struct sc_orc_column *c, struct sc_orc_input *in, enum sc_orc_stream_kind kind,
                      enum sc_orc_run_encoding encoding, uint8_t size, bool is_signed);
/* Of integers, in the version that the column's encoding specifies. */
void sc_orc_open_integers(struct sc_orc_column *c, struct sc_orc_input *in, enum sc_orc_stream_kind kind, uint8_t size,
                          bool is_signed);
/* Reads n lengths, and adds them up. */
struct sc_error *sc_orc_sum_lengths(struct sc_orc_column *c, struct sc_orc_runs *lengths, uint64_t n, uint64_t *ret);

/* position.c: brings the streams of a top-level column to c->target, and moves that n rows on. */
struct sc_error *sc_orc_column_advance(struct sc_orc_column *c, uint32_t n);

#endif

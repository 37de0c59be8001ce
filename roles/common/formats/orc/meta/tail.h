/* What the end of an ORC file says about it. https://orc.apache.org/specification/ORCv1/
 *
 *     file   = "ORC" | stripe* | stripe statistics | Footer | PostScript | length of the PostScript in one byte
 *     stripe = index streams | data streams | StripeFooter
 *
 * Everything but the PostScript is compressed. Columns are the nodes of the type tree, numbered in pre-order.
 * A tail is immutable, and shared by threads through the cache of files. */
#ifndef SC_ORC_TAIL_H
#define SC_ORC_TAIL_H

#include "proto.h"
#include "roles/common/formats/orc/codec/stream.h"

struct sc_orc_list { /* of packed Statistics, by column */
    const ProtobufCBinaryData *v;
    size_t n;
};

struct sc_orc_node {
    uint8_t kind; /* enum sc_orc_kind */
    uint32_t n_children;
    const uint32_t *children;
    const struct sc_type *type; /* Spark's, with a field for each child; VOID where it has none, as for a union */
    int64_t field_id;           /* Iceberg's, or SC_NO_ID */
};

struct sc_orc_stripe_info {
    uint64_t first_row, rows;
    uint64_t at; /* of its first stream */
    struct sc_orc_range footer;
    bool has_index;
    struct sc_orc_list statistics; /* may be empty */
};

struct sc_orc_tail {
    struct sc_arena mem;
    enum sc_orc_codec codec;
    uint32_t chunk_bytes;
    uint64_t rows;
    uint64_t stride; /* rows of a row group; 0: there is no index */
    uint64_t writer, writer_version;
    struct sc_str software;
    bool is_proleptic; /* else dates before 1582 are Julian */
    bool has_field_ids;
    struct sc_orc_node *nodes;
    uint32_t n_nodes; /* at least one: the root, a struct */
    struct sc_orc_stripe_info *stripes;
    uint32_t n_stripes; /* without those that have no rows */
    struct sc_orc_list statistics;
};

/* Sets f->meta to a struct sc_orc_tail. FILE_CORRUPT or FORMAT_UNSUPPORTED name the file. */
sc_file_load_fn sc_orc_load_tail;

static inline struct sc_str sc_orc_statistics_of(const struct sc_orc_list *by_column, uint32_t column) {
    return column < by_column->n ? sc_protobuf_str(by_column->v[column]) : (struct sc_str){0};
}
static inline struct sc_orc_source sc_orc_source_of(const struct sc_reader_env *env, const struct sc_table_file *f) {
    const struct sc_orc_tail *t = f->meta;
    return (struct sc_orc_source){env, f, t->codec, t->chunk_bytes};
}

/* Fills t->nodes from the footer's types (schema.c). *ret_problem: why they are invalid, or NULL. */
struct sc_error *sc_orc_read_schema(struct sc_orc_tail *t, const Orc__Footer *footer, const char **ret_problem);

#endif

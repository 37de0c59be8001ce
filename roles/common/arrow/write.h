/* Private: the writer's tree of Arrow arrays. */
#ifndef SC_ARROW_WRITE_H
#define SC_ARROW_WRITE_H

#include "flat.h"
#include "format.h"
#include "ipc.h"

/* Has the children of its Arrow type: a map its entries, a variant its value and metadata, a shape its SRID and WKB. */
struct sc_ipc_output {
    struct sc_field field;
    uint8_t kind;              /* enum ipc_type */
    uint8_t value_bytes;       /* of a fixed-width value other than a boolean; else 0 */
    uint8_t offset_bytes;      /* 0: it has no offsets */
    const struct sc_type *tag; /* the variant or shape that its metadata announces; NULL: none */
    uint32_t n_children;
    struct sc_ipc_output *children;

    uint64_t length, n_nulls;
    struct sc_buf validity; /* empty until the first null */
    struct sc_buf offsets, data;
};

/* Fills `root`, a struct of the columns, in `a`, and builds the schema's Message table in `message`. */
struct sc_error *sc_ipc_describe(struct sc_arena *a, const struct sc_schema *schema, const struct sc_ipc_options *o,
                                 struct sc_ipc_output *root, struct sc_buf *message);
/* Empties b and begins a Message table; returns the table of its header. */
size_t sc_ipc_begin_message(struct sc_buf *b, enum ipc_header header, unsigned n_slots, uint64_t body_bytes);

#endif

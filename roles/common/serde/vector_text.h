/* Many values of a vector as text, as sc_value_text writes each. Any thread. */
#ifndef SC_SERDE_VECTOR_TEXT_H
#define SC_SERDE_VECTOR_TEXT_H

#include "roles/common/value/value_text.h"

struct sc_text_style {
    const struct sc_zone *zone;
    bool ansi;       /* see sc_value_text */
    bool scientific; /* see sc_value_text_scientific */
};

struct sc_text_rows {
    const uint32_t *from; /* rows of the vector, none of them null; NULL: the first n */
    const uint32_t *to;   /* where in the output each goes; NULL: one after another */
    uint32_t n;
};

/* `v` holds neither strings nor nested values. Long texts are in `a`. False: out of memory. */
bool sc_vec_text(struct sc_arena *a, const struct sc_vec *v, const struct sc_type *t, struct sc_text_rows rows,
                 const struct sc_text_style *style, struct sc_strv *out);

#endif

/* Variants with a part put in, replaced or taken out at a path. */
#ifndef SC_VARIANT_EDIT_H
#define SC_VARIANT_EDIT_H

#include "build.h"

enum sc_variant_op {
    SC_VE_INSERT, /* a new field; before an element */
    SC_VE_SET,    /* in place of what is there */
    SC_VE_DELETE, /* what is not there is no error */
    SC_VE_APPEND, /* behind the last element of the array there */
};

struct sc_variant_edit {
    enum sc_variant_op op;
    bool creates;                   /* SET: what is missing; INSERT always does */
    const struct sc_variant *value; /* not for DELETE */
    const char *function;           /* `variant_set`, for errors */
};

/* Puts v, changed at `path`, into a variant in the making: INVALID_VARIANT_PATH, VARIANT_PATH_TYPE_MISMATCH, VARIANT_DUPLICATE_KEY. */
struct sc_error *sc_variant_change(struct sc_variant_build *b, const struct sc_variant *v, struct sc_str path, const struct sc_variant_edit *e);
/* Puts v without fields that hold JSON's null, and without such elements when `arrays`. */
struct sc_error *sc_variant_strip(struct sc_variant_build *b, const struct sc_variant *v, bool arrays);
/* Can all of it be read? */
bool sc_variant_valid(const struct sc_variant *v);

#endif

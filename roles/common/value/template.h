/* Templates of to_number and to_char, such as $99,999.99S. */
#ifndef SC_EXPR_TEMPLATE_H
#define SC_EXPR_TEMPLATE_H

#include "base/buf.h"
#include "base/error.h"
#include "roles/common/column/type.h"

struct sc_template {
    struct sc_str text;
    uint8_t whole[SC_DECIMAL_MAX + 1]; /* digits of each group before the point, from the left */
    uint8_t groups, digits, places;    /* digits before the point, and behind it */
    bool zeros;                        /* the first group begins with 0: as many digits as there are */
    bool point, dollar;
    char opening, closing;             /* the signs before and after the digits: 'S', 'M' (MI), 'P' (PR, only after them), or 0 */
};

/* INVALID_FORMAT and its kin when it is none. Refers to s. */
struct sc_error *sc_template_read(struct sc_str s, struct sc_template *ret);
bool sc_template_parse(const struct sc_template *t, struct sc_str s, sc_i128 *ret); /* with t->places decimal places; false: it does not fit */
void sc_template_write(const struct sc_template *t, sc_i128 v, unsigned scale, struct sc_buf *b);

#endif

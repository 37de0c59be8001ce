/* Which partitions a caller wants. It may get more. */
#ifndef SC_METASTORE_FILTER_H
#define SC_METASTORE_FILTER_H

#include "objects.h"

enum sc_metastore_comparison { SC_METASTORE_EQ, SC_METASTORE_LT, SC_METASTORE_LE, SC_METASTORE_GT, SC_METASTORE_GE };
enum sc_metastore_order { SC_METASTORE_BY_BYTES, SC_METASTORE_BY_INTEGER, SC_METASTORE_BY_DATE };

struct sc_metastore_condition {
    uint32_t key; /* of the table's partition keys */
    enum sc_metastore_order order;
    enum sc_metastore_comparison comparison;
    struct sc_metastore_names values; /* any of them passes; none is null */
};

struct sc_metastore_filter {
    struct sc_metastore_condition *v; /* all must hold */
    size_t n, cap;
    bool is_partial; /* `wants` leaves out more than the conditions do */
    /* May be NULL. It gets a value for each key, of which .p NULL is null. */
    struct sc_error *(*wants)(void *arg, const struct sc_str *values, bool *ret);
    void *arg;
};

/* ---- for the clients ---- */

struct sc_metastore_dialect {
    size_t bytes_max;
    bool has_in;
    bool orders_text; /* by its bytes, and not by the collation of some database */
    bool has_dates;
};

/* The conditions that the server can take, in `a`; empty if there are none. Neither language has escapes, so a name
 * or a value that would need one is not sent. *ret_is_whole: the text says all that the filter does. */
struct sc_error *sc_metastore_filter_text(struct sc_arena *a, const struct sc_metastore_filter *f,
                                          const struct sc_metastore_columns *keys,
                                          const struct sc_metastore_dialect *dialect, struct sc_str *ret,
                                          bool *ret_is_whole);

#endif

/* The column metadata "ml_attr": what is known of a numeric column, or of each element of a column of vectors.
 *
 * Results lie in p->a. Metadata comes from users, so malformed members are ML_INVALID_INPUT. */
#ifndef SC_ML_ATTRIBUTES_H
#define SC_ML_ATTRIBUTES_H

#include "roles/driver/planner/native/job.h"

enum sc_ml_attribute_kind { SC_ML_UNRESOLVED, SC_ML_NUMERIC, SC_ML_NOMINAL, SC_ML_BINARY };

struct sc_ml_attribute {
    enum sc_ml_attribute_kind kind;
    struct sc_str name; /* .p NULL: none */
    bool has_ordinal, is_ordinal;
    uint32_t n_values;           /* nominal: 0 if unknown; binary: 2 */
    const struct sc_str *values; /* n_values names, or NULL */
    /* Of a numeric one: min, max, std and sparsity, where bit i of has_statistics is set. */
    unsigned has_statistics;
    double statistics[4];
};

struct sc_ml_attributes {
    int64_t size;                    /* -1: unknown */
    const struct sc_ml_attribute *v; /* `size` of them; NULL: only the size is known */
};

/* Without metadata the kind is SC_ML_UNRESOLVED. The name is always the field's. */
struct sc_error *sc_ml_attribute_of(struct sc_df_planner *p, const struct sc_field *f, struct sc_ml_attribute *ret);
/* The same, but with the name in the metadata, if any. */
struct sc_error *sc_ml_stored_attribute_of(struct sc_df_planner *p, const struct sc_field *f,
                                           struct sc_ml_attribute *ret);
struct sc_error *sc_ml_attributes_of(struct sc_df_planner *p, const struct sc_field *f, struct sc_ml_attributes *ret);

/* Metadata for sc_ml_output. Out of memory is noted in p. */
struct sc_str sc_ml_attribute_json(struct sc_df_planner *p, struct sc_ml_attribute a);
struct sc_str sc_ml_attributes_json(struct sc_df_planner *p, struct sc_ml_attributes group);

#endif

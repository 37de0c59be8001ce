/* The schema of JSON, XML or CSV records that are strings, by the rules for files. */
#ifndef SC_INFERENCE_RECORDS_H
#define SC_INFERENCE_RECORDS_H

#include "roles/common/native/native.h"
#include "roles/common/serde/forms.h"

enum sc_record_format { SC_RECORDS_JSON, SC_RECORDS_XML, SC_RECORDS_CSV };

struct sc_record_rules {
    enum sc_record_format format;
    const struct sc_option *options;
    uint32_t n_options;
    struct sc_str time_zone;
    uint32_t n_columns; /* of CSV */
};

/* What some records have in common. Places that were always null are VOID, for later records to decide. */
struct sc_record_schema {
    const struct sc_type *type; /* a struct, unless no record was one */
    bool has_malformed;
};

/* Finds it for the records and the partial schemas that it is given, in their order. One thread. */
struct sc_record_inference;
/* The rules must outlive it. */
struct sc_error *sc_record_inference_new(const struct sc_record_rules *rules, struct sc_record_inference **ret);
void sc_record_inference_free(struct sc_record_inference *x); /* NULL is fine */
/* Its options for all formats, and the share of the records that they ask to sample. */
const struct sc_forms *sc_record_inference_forms(const struct sc_record_inference *x, double *ret_sampling);
/* MALFORMED_RECORD in the mode FAILFAST. */
struct sc_error *sc_record_inference_add(struct sc_record_inference *x, struct sc_str record);
/* Adds a row of sc_native_infer_records. *ret_ok is false if its type is nested too deeply to travel. */
struct sc_error *sc_record_inference_merge(struct sc_record_inference *x, struct sc_str partial, bool *ret_ok);
/* The type is in `a`. CSV's fields have no names. */
struct sc_error *sc_record_inference_end(struct sc_record_inference *x, struct sc_arena *a,
                                         struct sc_record_schema *ret);

/* The string columns, in `a`, that a CSV record names, or has if the options specify no header. */
struct sc_error *sc_record_csv_columns(struct sc_arena *a, const struct sc_record_rules *rules, struct sc_str record,
                                       struct sc_schema *ret);

/* A map of a column of records to a BINARY column of partial schemas. Its model is written by sc_record_rules_put. */
extern const struct sc_native sc_native_infer_records;
void sc_record_rules_put(struct sc_buf *model, const struct sc_record_rules *rules);

#endif

/* What Avro schemas mean as SQL types, and the other way round.
 * https://spark.apache.org/docs/latest/sql-data-sources-avro.html */
#ifndef SC_AVRO_TYPE_H
#define SC_AVRO_TYPE_H

#include "roles/common/conf/option.h"
#include "roles/common/column/type.h"
#include "schema.h"

#define SC_AVRO_ALLOW_INCOMPATIBLE "spark.sql.legacy.avro.allowIncompatibleSchema" /* passed as an option */

struct sc_avro_options {
    struct sc_str schema;     /* avroSchema: what is wanted, where the bytes were written by another one; empty: the same */
    struct sc_str prefix;     /* of the fields that stand for the branches of a union */
    bool stable;              /* these are named after the branches' types, not by number */
    bool permissive;          /* what cannot be read is null */
    bool allow_incompatible;  /* SC_AVRO_ALLOW_INCOMPATIBLE */
    bool has_namesakes;       /* a reader of files sets it, from sc_scan_hints */
    uint32_t depth;           /* how often a record may be in itself; 0: never */
};

/* `a` keeps nothing but what refers to the options' texts. */
struct sc_error *sc_avro_options_read(const struct sc_option *o, uint32_t n, struct sc_avro_options *ret);

#define SC_AVRO_NODES_MAX 100000u /* of a type: records that are used in many places are in each of them */

/* In `a`, which the type's names refer to as well as to the schema. *nullable: values may be null. */
struct sc_error *sc_avro_sql_type(struct sc_arena *a, const struct sc_avro *s, const struct sc_avro_options *o, const struct sc_type **ret, bool *nullable);

/* The schema that Spark writes a type with. Types that Avro cannot tell are an error. */
struct sc_error *sc_avro_of_type(struct sc_arena *a, const struct sc_type *t, bool nullable, const struct sc_avro **ret);

/* A union whose branches are fields of a struct in SQL. */
bool sc_avro_is_struct(const struct sc_avro *s);
/* The field for branch s, `number` of those that are not null. */
struct sc_error *sc_avro_branch_name(struct sc_arena *a, const struct sc_avro_options *o, const struct sc_avro *s, uint32_t number, struct sc_str *ret);

#endif

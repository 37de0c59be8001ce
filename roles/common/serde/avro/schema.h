/* Avro schemas: their JSON to a tree. https://avro.apache.org/docs/1.12.0/specification/ */
#ifndef SC_AVRO_SCHEMA_H
#define SC_AVRO_SCHEMA_H

#include "base/error.h"

enum sc_avro_kind {
    SC_AVRO_NULL, SC_AVRO_BOOLEAN, SC_AVRO_INT, SC_AVRO_LONG, SC_AVRO_FLOAT, SC_AVRO_DOUBLE, SC_AVRO_BYTES, SC_AVRO_STRING,
    SC_AVRO_RECORD, SC_AVRO_ENUM, SC_AVRO_FIXED, SC_AVRO_ARRAY, SC_AVRO_MAP, SC_AVRO_UNION,
    SC_AVRO_KINDS
};

enum sc_avro_logical {
    SC_AVRO_PLAIN, SC_AVRO_DECIMAL, SC_AVRO_UUID, SC_AVRO_DATE, SC_AVRO_TIME_MILLIS, SC_AVRO_TIME_MICROS, SC_AVRO_TIMESTAMP_MILLIS,
    SC_AVRO_TIMESTAMP_MICROS, SC_AVRO_LOCAL_MILLIS, SC_AVRO_LOCAL_MICROS,
};

#define SC_AVRO_DEPTH_MAX 60u   /* schemas inside schemas; types that plans carry have the same bound */
#define SC_AVRO_SQL "spark.sql.catalyst.type" /* the property by which Spark tells types that Avro lacks */

struct sc_avro;

struct sc_avro_field {
    struct sc_str name;
    const struct sc_avro *type;
    struct sc_str otherwise; /* the default, as JSON; empty: none */
    uint32_t n_aliases;
    const struct sc_str *aliases;
    int64_t id;              /* Iceberg's field-id; INT64_MIN: none */
};

struct sc_avro {
    uint8_t kind, logical;
    uint32_t precision, scale;   /* DECIMAL */
    uint32_t size;               /* FIXED: bytes */
    uint32_t n;                  /* fields, symbols, branches of a union; ARRAY and MAP: 1 */
    const struct sc_avro_field *fields;
    const struct sc_str *symbols;
    const struct sc_avro **of;   /* branches, the elements, the values */
    struct sc_str name;          /* RECORD, ENUM, FIXED: with its namespace */
    uint32_t n_aliases;
    const struct sc_str *aliases;
    struct sc_str sql;           /* SC_AVRO_SQL; empty: none */
    struct sc_str otherwise;     /* ENUM: the symbol for those that are not known */
    int64_t element_id, key_id, value_id; /* ARRAY, MAP: Iceberg's attributes; INT64_MIN: none */
};

/* Everything lies in `a`. A record may contain itself: the tree is a graph. Where the text is no schema, the error says why. */
struct sc_error *sc_avro_parse(struct sc_arena *a, struct sc_str text, const struct sc_avro **ret);

const char *sc_avro_kind_name(unsigned kind); /* "int" */
/* The name without its namespace; of others the kind's. */
struct sc_str sc_avro_short_name(const struct sc_avro *s);

#endif

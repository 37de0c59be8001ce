/* Spark's options for XML. https://spark.apache.org/docs/latest/sql-data-sources-xml.html */
#ifndef SC_XML_OPTIONS_H
#define SC_XML_OPTIONS_H

#include "../forms.h"
#include "dom.h"

#define SC_XML_RESPECT_INFER "spark.sql.xml.variant.respectInferSchema" /* passed as an option */
#define SC_XML_CASE_SENSITIVE "spark.sql.caseSensitive"                   /* likewise */
#define SC_XML_XSD_PATH "rowValidationXSDPath"
#define SC_XML_XSD "sparkc.xsd" /* the driver passes that file's text in this option */
#define SC_XML_XSD_BYTES_MAX ((size_t)16 << 20)

struct sc_xml_options {
    struct sc_forms forms;
    struct sc_str attribute_prefix, value_tag, row_tag, root_tag, item_name, declaration, encoding, null_value, indent;
    struct sc_str wildcard;      /* the field for elements that no other takes */
    struct sc_str xsd_path, xsd; /* .p NULL: rows are not validated */
    bool has_null_value, exclude_attributes, keep_blanks, infer_strings;
    bool variant_strings; /* the leaves of variants stay strings */
    bool ignore_namespace, is_case_sensitive, prefer_date, prefers_decimal, validates_names;
    bool has_namesakes; /* a reader of files sets it, from sc_scan_hints */
    bool has_strict_dates; /* only yyyy-MM-dd, not all that a cast takes */
    double sampling;
};

struct sc_error *sc_xml_options_read(const struct sc_forms_env *env, const struct sc_option *o, uint32_t n, struct sc_xml_options *ret);
/* A parser of rows: one that the options' XML Schema refuses is malformed. */
struct sc_error *sc_xml_open_rows(const struct sc_xml_options *o, struct sc_xml **ret);
/* The name of the field or key for an element or attribute. It may be in `a`; .p is NULL when out of memory. */
struct sc_str sc_xml_key(const struct sc_xml_options *o, struct sc_arena *a, const struct sc_xml_node *n);

#endif

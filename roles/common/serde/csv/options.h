/* Spark's options for CSV. https://spark.apache.org/docs/latest/sql-data-sources-csv.html */
#ifndef SC_CSV_OPTIONS_H
#define SC_CSV_OPTIONS_H

#include "../forms.h"

/* What becomes of a value in quotes that goes on behind a closing quote. */
enum sc_csv_unescaped { SC_CSV_STOP_AT_DELIMITER, SC_CSV_STOP_AT_CLOSING_QUOTE, SC_CSV_BACK_TO_DELIMITER, SC_CSV_SKIP_VALUE, SC_CSV_RAISE_ERROR };

struct sc_csv_options {
    struct sc_forms forms;
    struct sc_str sep;          /* 1 byte or more */
    struct sc_str line_end;     /* empty: \n, \r and \r\n */
    char quote, escape, comment; /* 0: none */
    char escape_escape;         /* before an escape character that stands for itself */
    uint8_t unescaped;          /* enum sc_csv_unescaped */
    bool header, infer, multi_line, trim_left, trim_right, prefer_date, check_header;
    bool one_record;            /* a text in a column: nothing ends a record, and a blank one is one */
    bool quote_all, no_escape_quotes; /* writing */
    bool quote_nulls;           /* writing: an empty nullValue is written as emptyValue */
    bool by_name, skip_titles, skip_headers, skip_empty_rows, stray_quotes; /* see detected.h */
    struct sc_str skip_lines;   /* likewise */
    struct sc_str null_value, empty_value, nan, inf, minus_inf;
    struct sc_str encoding;     /* empty: UTF-8 */
    int64_t max_columns, max_chars; /* of a record, of a value; -1: any number */
    double sampling;
};

#define SC_CSV_QUOTE_NULLS "spark.sql.legacy.nullValueWrittenAsQuotedEmptyStringCsv" /* passed among the options */

/* Keys in any case; unknown ones are left alone as Spark does. */
struct sc_error *sc_csv_options_read(const struct sc_forms_env *env, const struct sc_option *o, uint32_t n, struct sc_csv_options *ret);

#endif

/* Other names of the built-in formats: the Java classes that Spark and Hive know them by. Pure; any thread. */
#ifndef SC_FORMATS_NAMES_H
#define SC_FORMATS_NAMES_H

#include "base/str.h"

/* "parquet" for org.apache.spark.sql.parquet, and so on. Any other name is returned as it is. */
struct sc_str sc_format_short_name(struct sc_str name);
/* "Parquet" for parquet, as Spark's messages spell it. Any other name is returned as it is. */
struct sc_str sc_format_title(struct sc_str name);

/* One way in which Hive stores a table. */
struct sc_serde {
    const char *format;    /* of formats.def */
    const char *stored_as; /* the word after STORED AS; NULL: it has none */
    const char *class_name, *input_format, *output_format;
};

/* NULL when there is none. Case is ignored, except in class names. */
const struct sc_serde *sc_serde_of_format(struct sc_str format);
const struct sc_serde *sc_serde_of_word(struct sc_str stored_as);
const struct sc_serde *sc_serde_of_class(struct sc_str class_name);

#endif

/* The release of Apache Spark that sparkc stands in for. sparkc's own version is SC_VERSION. */
#ifndef SC_BASE_SPARK_VERSION_H
#define SC_BASE_SPARK_VERSION_H

/* What version(), spark.version, the REST APIs and saved models report. */
#define SC_SPARK_VERSION "4.3.0"

/* Part of the stored format of Parquet and Avro files: Spark chooses by it how to read their dates and timestamps. It
 * changes only with the conventions that the writers follow. */
#define SC_SPARK_FILE_VERSION "4.2.0"

#endif

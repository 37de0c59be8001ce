/* Streams from and to Iceberg tables. Threading and memory are those of tables/source.h and tables/sink.h. */
#ifndef SC_ICEBERG_STREAM_H
#define SC_ICEBERG_STREAM_H

#include "roles/driver/tables/source.h"

extern const struct sc_source_kind sc_iceberg_stream_source;
sc_sink_open sc_iceberg_open_sink;

#endif

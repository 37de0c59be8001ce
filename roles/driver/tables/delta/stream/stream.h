/* Delta's source and sink, each for a path or a table. They follow tables/source.h and tables/sink.h. */
#ifndef SC_STREAM_STREAM_H
#define SC_STREAM_STREAM_H

#include "roles/driver/tables/source.h"

extern const struct sc_source_kind sc_delta_source;
sc_sink_open sc_delta_open_sink;

#endif

/* Names for writes and for streaming queries. Any thread. */
#ifndef SC_DRIVER_UUID_H
#define SC_DRIVER_UUID_H

#include "base/error.h"

/* A UUID that sorts by time (RFC 9562, version 7, with parts of a millisecond): files are read by name, so rows come in
 * the order in which they were inserted. IO if the system has no random numbers. */
struct sc_error *sc_uuid_new(char ret[37]);

#endif

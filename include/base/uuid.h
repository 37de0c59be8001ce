/* UUIDs as text (RFC 9562). Results are in the caller's memory. Any thread. */
#ifndef SC_BASE_UUID_H
#define SC_BASE_UUID_H

#include "base/error.h"
#include "base/rand.h"

#define SC_UUID_CHARS 37 /* with the NUL */
#define SC_UUID_BYTES 16u

struct sc_uuid {
    char text[SC_UUID_CHARS];
};

/* A UUID that sorts by time (RFC 9562, version 7, with parts of a millisecond): files are read by name, so rows come in
 * the order in which they were inserted. IO if the system has no random numbers. */
struct sc_error *sc_uuid_new(char ret[SC_UUID_CHARS]);
/* Version 4, and as predictable as `random`, which one thread may use at a time. */
struct sc_uuid sc_uuid_random(struct sc_rand *random);

/* Hexadecimal digits of either case in groups of 8, 4, 4, 4 and 12; any version. */
bool sc_uuid_is_valid(struct sc_str text);
/* Copies a valid UUID as it is spelled. False, with *ret unchanged, for other text and for NULL. */
bool sc_uuid_parse(const char *text, struct sc_uuid *ret);

/* Between the text, in lower case, and SC_UUID_BYTES bytes in its order. False for a text that is not valid. */
struct sc_uuid sc_uuid_of_bytes(const void *bytes);
bool sc_uuid_to_bytes(struct sc_str text, void *ret);

#endif

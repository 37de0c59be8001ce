/* URIs (RFC 3986): their parts, and percent-encoding. Any thread. Nothing fails but a buffer, which remembers it. */
#ifndef SC_BASE_URI_H
#define SC_BASE_URI_H

#include "base/buf.h"

/* [scheme://][user@]host[:port][/path]. The parts are borrowed from the text, and neither checked nor decoded. */
struct sc_uri {
    struct sc_str scheme, user, port; /* p is NULL if absent */
    struct sc_str host;               /* an IPv6 address keeps its brackets */
    struct sc_str authority;          /* user, host and port */
    struct sc_str path;               /* all that follows, from its slash: in Hadoop's paths, ? and # are ordinary */
};

/* Text without "://" begins with its authority, as the endpoints in settings do. */
struct sc_uri sc_uri_split(const char *text);
bool sc_uri_has_scheme(const char *text);

/* The scheme and authority of a URI, "s3a://bucket"; empty for a path without both. */
struct sc_str sc_uri_root(struct sc_str path);

bool sc_uri_is_http(struct sc_str path);

/* A URL without its query, which may hold a signature. Other paths stay whole. */
struct sc_str sc_uri_without_query(struct sc_str path);

/* Selects the bytes that are not encoded. */
typedef bool sc_uri_keeps(unsigned char byte);
bool sc_uri_is_unreserved(unsigned char byte); /* letters, digits and -._~ */
bool sc_uri_is_unreserved_or_slash(unsigned char byte);

/* `to` has capacity for 3 * text.n + 1 bytes. Returns the length without the NUL. */
size_t sc_uri_encode(char *to, struct sc_str text, sc_uri_keeps *keeps);
void sc_uri_put_encoded(struct sc_buf *out, struct sc_str text, sc_uri_keeps *keeps);
void sc_uri_put_escape(struct sc_buf *out, unsigned char byte); /* %XX */

/* `to` has capacity for text.n + 1 bytes. Returns the length without the final NUL; %00 yields others. A percent sign
 * without two hexadecimal digits stays. `is_form`: a plus sign is a space. */
size_t sc_uri_decode(char *to, struct sc_str text, bool is_form);

#endif

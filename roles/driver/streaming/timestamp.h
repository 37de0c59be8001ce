/* Times as progress reports and events spell them. */
#ifndef SC_STREAMING_TIMESTAMP_H
#define SC_STREAMING_TIMESTAMP_H

#include <time.h>

#include "base/json_writer.h"

/* "key":"2024-02-29T12:00:00.500Z", from milliseconds since 1970. */
static inline void sc_put_stream_time(struct sc_buf *b, const char *key, int64_t ms) {
    const int fraction = (int)((ms % 1000 + 1000) % 1000);
    const time_t seconds = (ms - fraction) / 1000;
    char text[64] = "";
    struct tm tm;
    if (gmtime_r(&seconds, &tm))
        (void)strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%S", &tm);
    sc_json_string(b, key, SC_F("%s.%03dZ", text, fraction));
}

#endif

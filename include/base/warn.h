/* Warnings: what a user should know although the statement goes on. Library code never logs; it hands the text to its
 * caller's sink. */
#ifndef SC_BASE_WARN_H
#define SC_BASE_WARN_H

#include <stdarg.h>

#include "base/str.h"

#define SC_WARNING_MAX_BYTES 2048u

struct sc_warner {
    /* Called from any thread; `text` is borrowed. The sink shows each distinct text once, so a text names its subject
     * (the table, the setting) and the remedy, and nothing that varies from one statement to the next. */
    void (*warn)(void *self, const char *text);
    void *self;
};

/* `w` may be NULL: nobody listens. Longer texts are truncated. */
SC_PRINTF(2, 3) void sc_warn(const struct sc_warner *w, const char *format, ...);

#endif

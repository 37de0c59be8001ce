#include "base/warn.h"

void sc_warn(const struct sc_warner *w, const char *format, ...) {
    char text[SC_WARNING_MAX_BYTES];
    va_list args;
    if (!w)
        return;
    va_start(args, format);
    (void)vsnprintf(text, sizeof text, format, args);
    va_end(args);
    w->warn(w->self, text);
}

#include "base/uuid.h"

#include <sys/random.h>
#include <time.h>

struct sc_error *sc_uuid_new(char ret[37]) {
    unsigned char b[16];
    struct timespec now;
    if (getrandom(b, sizeof b, 0) != sizeof b)
        return SC_ERR(IO, {"action", "read"}, {"path", "the system's random number generator"},
                      {"reason", "it returned no data"});
    clock_gettime(CLOCK_REALTIME, &now);
    uint64_t ms = (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
    uint64_t part = (uint64_t)now.tv_nsec % 1000000 * 4096 / 1000000;
    for (int i = 0; i < 6; i++)
        b[i] = (unsigned char)(ms >> (40 - 8 * i));
    b[6] = (unsigned char)(0x70 | part >> 8);
    b[7] = (unsigned char)part;
    b[8] = (unsigned char)((b[8] & 0x3f) | 0x80);
    for (int i = 0, n = 0; i < 16; i++)
        n += snprintf(ret + n, 4, "%s%02x", i == 4 || i == 6 || i == 8 || i == 10 ? "-" : "", b[i]);
    return NULL;
}

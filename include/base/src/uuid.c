#include "base/uuid.h"

#include <sys/random.h>
#include <time.h>

struct sc_error *sc_uuid_new(char ret[SC_UUID_CHARS]) {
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
    const struct sc_uuid id = sc_uuid_of_bytes(b);
    memcpy(ret, id.text, sizeof id.text);
    return NULL;
}

struct sc_uuid sc_uuid_random(struct sc_rand *random) {
    struct sc_uuid id;
    uint64_t high = sc_rand_u64(random), low = sc_rand_u64(random);
    (void)snprintf(id.text, sizeof id.text, "%08x-%04x-4%03x-%04x-%012" PRIx64, (unsigned)(high >> 32),
                   (unsigned)(high >> 16 & 0xffff), (unsigned)(high & 0xfff), (unsigned)(low >> 50 | 0x8000),
                   low & 0xffffffffffffu);
    return id;
}

bool sc_uuid_is_valid(struct sc_str text) {
    bool is_valid = text.n == SC_UUID_CHARS - 1;
    for (size_t i = 0; is_valid && i < text.n; i++) {
        char c = sc_lower(text.p[i]);
        is_valid =
            i == 8 || i == 13 || i == 18 || i == 23 ? c == '-' : (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');
    }
    return is_valid;
}

bool sc_uuid_parse(const char *text, struct sc_uuid *ret) {
    if (!text || !sc_uuid_is_valid(sc_str_c(text)))
        return false;
    memcpy(ret->text, text, sizeof ret->text);
    return true;
}

static bool follows_hyphen(unsigned byte) {
    return byte == 4 || byte == 6 || byte == 8 || byte == 10;
}

struct sc_uuid sc_uuid_of_bytes(const void *bytes) {
    static const char digits[] = "0123456789abcdef";
    const unsigned char *from = bytes;
    struct sc_uuid id = {0};
    char *to = id.text;
    for (unsigned i = 0; i < SC_UUID_BYTES; i++) {
        if (follows_hyphen(i))
            *to++ = '-';
        *to++ = digits[from[i] >> 4];
        *to++ = digits[from[i] & 0xf];
    }
    return id;
}

static int digit_value(char c) {
    return c <= '9' ? c - '0' : sc_lower(c) - 'a' + 10;
}

bool sc_uuid_to_bytes(struct sc_str text, void *ret) {
    const char *from = text.p;
    if (!sc_uuid_is_valid(text))
        return false;
    for (unsigned i = 0; i < SC_UUID_BYTES; i++, from += 2) {
        from += follows_hyphen(i);
        ((unsigned char *)ret)[i] = (unsigned char)(digit_value(from[0]) << 4 | digit_value(from[1]));
    }
    return true;
}

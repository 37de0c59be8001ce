#include "frames.h"

#include "base/map.h"
#include "files.h"

#define HEADER_BYTES_MAX 22U

static uint16_t check_of(uint64_t map, uint64_t attempt, uint64_t length) {
    return (uint16_t)sc_mix64(sc_mix64(map << 32 ^ attempt) + length + 1);
}

void sc_frame_put_header(struct sc_buf *b, uint32_t map, uint32_t attempt, uint64_t length) {
    const uint16_t check = check_of(map, attempt, length);
    sc_put_varint(b, map);
    sc_put_varint(b, attempt);
    sc_put_varint(b, length);
    sc_put_u8(b, (uint8_t)check);
    sc_put_u8(b, (uint8_t)(check >> 8));
}

static const char *fill_window(struct sc_frame_scanner *s) {
    const size_t n = (size_t)SC_MIN(s->end - s->at, (uint64_t)sizeof s->window);
    s->window_at = s->at;
    s->window_end = s->at + n;
    return sc_file_read(s->fd, s->window, n, s->at);
}

const char *sc_frame_scan(struct sc_frame_scanner *s, struct sc_shuffle_frame *ret) {
    const size_t n = (size_t)SC_MIN(s->end - s->at, (uint64_t)HEADER_BYTES_MAX);
    const char *bad = !s->mem && s->at + n > s->window_end ? fill_window(s) : NULL;
    if (bad)
        return bad;
    struct sc_reader r = sc_reader(s->mem ? s->mem + s->at : s->window + (s->at - s->window_at), n);
    const uint64_t map = sc_get_varint(&r);
    const uint64_t attempt = sc_get_varint(&r);
    const uint64_t length = sc_get_varint(&r);
    unsigned check = sc_get_u8(&r);
    check |= (unsigned)sc_get_u8(&r) << 8;
    const uint64_t offset = s->at + n - sc_get_left(&r);
    if (r.failed || map > UINT32_MAX || attempt > UINT32_MAX || length > s->end - offset ||
        check != check_of(map, attempt, length))
        return "the merged output is corrupt";
    *ret = (struct sc_shuffle_frame){(uint32_t)map, (uint32_t)attempt, offset, length};
    s->at = offset + length;
    return NULL;
}

const char *sc_frames_narrow(int fd, uint32_t from, uint32_t to, uint64_t *offset, uint64_t *length) {
    struct sc_frame_scanner s = {.fd = fd, .at = *offset, .end = *offset + *length};
    uint64_t end = s.at;
    while (s.at < s.end) {
        struct sc_shuffle_frame frame;
        const char *bad = sc_frame_scan(&s, &frame);
        if (bad)
            return bad;
        if (frame.map >= to)
            break;
        end = s.at;
        if (frame.map < from)
            *offset = end;
    }
    *length = end - *offset;
    return NULL;
}

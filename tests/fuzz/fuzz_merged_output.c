/* Reads any bytes as a block's name, a list of outputs, and the frames of a merged output in memory and in a file. */
#include <sys/mman.h>
#include <unistd.h>

#include "roles/common/shuffle/files.h"
#include "roles/common/shuffle/frames.h"
#include "roles/common/shuffle/locations.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void require(bool holds) {
    if (!holds)
        abort();
}

static void read_name(const uint8_t *data, size_t size) {
    struct sc_shuffle_id id;
    char text[SC_SHUFFLE_ID_CHARS];
    if (sc_shuffle_id_parse((struct sc_str){(const char *)data, size}, &id))
        require((size_t)sc_shuffle_id_print(text, sizeof text, &id) == size && !memcmp(text, data, size));
}

static void read_locations(const uint8_t *data, size_t size) {
    struct sc_reader r = sc_reader(data, size);
    struct sc_location l;
    for (uint32_t next = 0, before = 0; sc_location_get(&r, &next, 1000, 10, &l); before = next)
        require(l.map >= before && l.map <= l.last_map && l.last_map < 1000 && l.storage < 10);
}

static void read_frames(const unsigned char *bytes, size_t size) {
    const int fd = memfd_create("frames", MFD_CLOEXEC);
    require(fd >= 0 && !sc_file_append(fd, "frames", bytes, size));
    struct sc_frame_scanner memory = {.mem = bytes, .end = size};
    struct sc_frame_scanner file = {.fd = fd, .end = size};
    for (bool is_valid = true; is_valid && memory.at < size;) {
        struct sc_shuffle_frame a, b;
        is_valid = !sc_frame_scan(&memory, &a);
        require(is_valid == !sc_frame_scan(&file, &b));
        require(!is_valid || (!memcmp(&a, &b, sizeof a) && sc_range_ok(a.offset, a.length, size)));
    }
    uint64_t offset = 0, length = size;
    if (!sc_frames_narrow(fd, 50, 150, &offset, &length))
        require(sc_range_ok(offset, length, size));
    close(fd);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct sc_buf framed = {0};
    size_t at = 0;
    read_name(data, size);
    read_locations(data, size);
    for (; at + 2 <= size && at < 40 && data[at]; at += 2) { /* valid frames, so that the rest lies anywhere */
        const size_t length = (size_t)data[at + 1] * 33;
        sc_frame_put_header(&framed, data[at], 0, length);
        unsigned char *to = sc_buf_reserve(&framed, length + 1);
        require(to != NULL);
        memset(to, data[at], length);
        framed.n += length;
    }
    sc_put_bytes(&framed, data + at, size - at);
    if (framed.n)
        read_frames(framed.p, framed.n);
    sc_buf_free(&framed);
    return 0;
}

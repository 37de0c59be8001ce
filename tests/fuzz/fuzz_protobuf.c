/* Options, a message's name and a NUL, two bytes that tell how long the descriptor is, the descriptor and a message: read, written and
 * read again. What was written once is written alike from then on. */
#include <stdlib.h>

#include "roles/common/serde/protobuf/read.h"
#include "roles/common/serde/protobuf/write.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* A message to a struct and back; *ok false: it is none. */
static struct sc_error *there_and_back(struct sc_arena *a, struct sc_pb_reader *r, const struct sc_pb_step *in, const struct sc_pb_out *out, struct sc_str bytes, struct sc_buf *ret, bool *ok) {
    struct sc_build b;
    struct sc_vec v;
    const char *fault;
    *ok = false;
    SC_TRY(sc_build_init(&b, a, in->type));
    SC_TRY(sc_pb_read(r, in, bytes, &b, &fault));
    if (fault) return NULL;
    SC_TRY(sc_build_end(&b, &v));
    if (out) SC_TRY(sc_pb_write(out, ret, &v, 0));
    *ok = out && !ret->failed;
    return NULL;
}

static struct sc_error *run(struct sc_arena *a, const uint8_t *data, size_t size) {
    struct sc_str rest = {(const char *)data + 1, size - 1};
    const struct sc_pb_options o = {.json = data[0] & 1, .defaults = data[0] & 2, .enums_as_ints = data[0] & 4, .wide = data[0] & 8, .unwrap = data[0] & 16, .keep_empty = data[0] & 32,
                                    .depth = data[0] >> 6};
    const char *end = rest.n ? memchr(rest.p, 0, rest.n) : NULL;
    if (!end || (size_t)(end - rest.p) + 3 > rest.n) return NULL;
    const struct sc_str name = {rest.p, (size_t)(end - rest.p)};
    size_t n = (unsigned char)end[1] | (size_t)(unsigned char)end[2] << 8;
    rest = sc_str_sub(rest, name.n + 3, rest.n);
    const struct sc_pb_message *m;
    const struct sc_pb_step *in;
    const struct sc_pb_out *out = NULL;
    struct sc_pb_reader r = {.options = &o};
    struct sc_buf one = {.limit = 1 << 22}, two = {.limit = 1 << 22};
    bool ok;
    SC_TRY(sc_pb_find(a, sc_str_sub(rest, 0, n), name, &m));
    SC_TRY(sc_pb_plan(a, m, &o, &in));
    struct sc_error *e = sc_pb_writer(a, m, in->type, &out);
    if (e) out = NULL; /* not all that can be read can be written */
    sc_error_free(e);
    e = there_and_back(a, &r, in, out, sc_str_sub(rest, n, rest.n), &one, &ok);
    if (!e && ok) e = there_and_back(a, &r, in, out, (struct sc_str){(const char *)one.p, one.n}, &two, &ok);
    if (!e && ok && (one.n != two.n || (one.n && memcmp(one.p, two.p, one.n)))) abort();
    sc_pb_reader_free(&r);
    sc_buf_free(&one);
    sc_buf_free(&two);
    return e;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct sc_arena a = {0};
    if (size) sc_error_free(run(&a, data, size));
    sc_arena_free(&a);
    return 0;
}

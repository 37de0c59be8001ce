/* Options, the schema that wrote the bytes, the one that is wanted (maybe empty) and the bytes, parted by NUL: read, written and read
 * again. What was written once is written alike from then on. */
#include <stdlib.h>

#include "roles/common/serde/avro/read.h"
#include "roles/common/serde/avro/write.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct sc_str cut(struct sc_str *rest) {
    const char *end = rest->n ? memchr(rest->p, 0, rest->n) : NULL;
    size_t n = end ? (size_t)(end - rest->p) : rest->n;
    struct sc_str s = {rest->p, n};
    *rest = sc_str_sub(*rest, n + (end != NULL), rest->n);
    return s;
}

/* Bytes to a value and back; *ok false: they have none. */
static struct sc_error *there_and_back(struct sc_arena *a, const struct sc_avro_step *in, const struct sc_avro_out *out, const struct sc_type *t, struct sc_str bytes, struct sc_buf *ret,
                              bool *ok) {
    struct sc_build b;
    struct sc_vec v;
    const char *fault;
    *ok = false;
    SC_TRY(sc_build_init(&b, a, t));
    SC_TRY(sc_avro_read(in, &bytes, &b, &fault));
    if (fault) return NULL;
    SC_TRY(sc_build_end(&b, &v));
    if (out) SC_TRY(sc_avro_write(out, ret, &v, 0));
    *ok = out && !ret->failed;
    return NULL;
}

static struct sc_error *run(struct sc_arena *a, const uint8_t *data, size_t size) {
    struct sc_str rest = {(const char *)data + 1, size - 1}, from = cut(&rest), to = cut(&rest);
    const struct sc_avro_options o = {.prefix = SC_STR("m"), .stable = data[0] & 1, .permissive = data[0] & 2, .depth = data[0] >> 2 & 15};
    const struct sc_avro *written, *wanted;
    const struct sc_avro_step *in, *again;
    const struct sc_avro_out *out = NULL;
    const struct sc_type *t;
    struct sc_buf one = {.limit = 1 << 22}, two = {.limit = 1 << 22};
    bool nullable, ok;
    SC_TRY(sc_avro_parse(a, from, &written));
    wanted = written;
    if (to.n) SC_TRY(sc_avro_parse(a, to, &wanted));
    SC_TRY(sc_avro_sql_type(a, wanted, &o, &t, &nullable));
    SC_TRY(sc_avro_resolve(a, written, wanted, &o, t, &in));
    SC_TRY(sc_avro_resolve(a, wanted, wanted, &o, t, &again));
    struct sc_error *e = sc_avro_writer(a, wanted, t, &out);
    if (e) out = NULL; /* not all that can be read can be written */
    sc_error_free(e);
    e = there_and_back(a, in, out, t, rest, &one, &ok);
    if (!e && ok) e = there_and_back(a, again, out, t, (struct sc_str){(const char *)one.p, one.n}, &two, &ok);
    if (!e && ok && (one.n != two.n || (one.n && memcmp(one.p, two.p, one.n)))) abort();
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

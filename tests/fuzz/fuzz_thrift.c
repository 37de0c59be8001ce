/* Any bytes as a reply of Hive's metastore. It scans alike in one piece and in many, its result is read as each kind of
 * object, and what is written of those scans again. */
#include <stdlib.h>

#include "roles/driver/catalog/external/private.h"
#include "roles/driver/metastore/hive/structs.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define PIECE_BYTES 7u

struct trickle {
    struct sc_thrift_input in;
    size_t size;
};

static bool succeeds(struct sc_error *e) {
    sc_error_free(e);
    return !e;
}

static struct sc_error *add_piece(struct sc_thrift_input *in) {
    const struct trickle *t = (const struct trickle *)in;
    if (in->bytes.n == t->size)
        return SC_ERR(PROTOCOL, {"peer", in->peer}, {"reason", "it ends"});
    in->bytes.n = SC_MIN(in->bytes.n + PIECE_BYTES, t->size);
    return NULL;
}

static void put_as_mapped(struct sc_arena *a, const struct sc_metastore_table *stored, struct sc_buf *b) {
    const struct sc_metastore m = {.kind = SC_METASTORE_HIVE, .env = {a, .catalog = SC_STR("c")}, .name = "fuzz"};
    struct sc_metastore_table encoded;
    struct sc_table t;
    if (stored->name.n && stored->database.n && succeeds(sc_mapping_decode(&m, stored, &t)) &&
        succeeds(sc_mapping_encode(&m, &t, &encoded)))
        sc_hive_put_table(b, 4, &encoded, "owner");
}

static void rewrite(struct sc_arena *a, struct sc_thrift_value value, struct sc_buf *b) {
    struct sc_metastore_database d;
    struct sc_metastore_table t;
    struct sc_metastore_partition p;
    struct sc_metastore_names names = {0};
    if (!succeeds(sc_hive_read_database(a, value, &d)) || !succeeds(sc_hive_read_table(a, value, &t)) ||
        !succeeds(sc_hive_read_partition(a, value, &p)) || !succeeds(sc_hive_read_names(a, value, &names)))
        abort();
    sc_hive_put_database(b, 1, &d, "owner");
    sc_hive_put_table(b, 2, &t, "owner");
    sc_hive_put_partition(b, 3, &t, &p);
    put_as_mapped(a, &t, b);
    sc_hive_put_names(b, 5, names.v, names.n);
    sc_thrift_end_struct(b);
}

/* The message and its result are as deep as the new struct and its fields. */
static void check_rewriting(struct sc_thrift_value value) {
    struct sc_arena a = {0};
    struct sc_buf b = {0};
    rewrite(&a, value, &b);
    struct sc_thrift_input in = {{(const char *)b.p, b.n}, .peer = "fuzz"};
    if (!succeeds(sc_thrift_scan(&in, SC_TTYPE_STRUCT)) || in.at != b.n)
        abort();
    sc_buf_free(&b);
    sc_arena_free(&a);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct sc_thrift_input whole = {{(const char *)data, size}, .peer = "fuzz"};
    struct trickle pieces = {{{(const char *)data, 0}, .extend = add_piece, .peer = "fuzz"}, size};
    struct sc_thrift_message message, again;
    const bool is_valid = succeeds(sc_thrift_scan_message(&whole, &message));
    if (is_valid != succeeds(sc_thrift_scan_message(&pieces.in, &again)) || (is_valid && whole.at != pieces.in.at))
        abort();
    if (is_valid)
        check_rewriting(sc_thrift_get(message.body, 0));
    return 0;
}

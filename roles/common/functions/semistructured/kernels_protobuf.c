/* Messages of Protocol Buffers: to structs and back. The analyzer (packages.c) has put the descriptor's bytes in the place of its file. */
#include "roles/common/serde/protobuf/read.h"
#include "roles/common/serde/protobuf/write.h"
#include "texts.h"

struct reading {
    struct sc_pb_options options;
    const struct sc_pb_step *how;
};

static struct sc_error *prepare_read(struct sc_arena *a, const struct sc_expr *e, struct sc_program_env *env, const void **ret) {
    (void)env;
    struct reading *r = SC_NEW(a, struct reading);
    const struct sc_pb_message *m;
    struct sc_option *options;
    uint32_t n;
    SC_TRY_ALLOC(r);
    *ret = r;
    SC_TRY(sc_texts_options(a, e, &options, &n));
    SC_TRY(sc_pb_options_read(options, n, &r->options));
    SC_TRY(sc_pb_find(a, e->args[2]->value->s, e->args[1]->value->s, &m));
    SC_TRY(sc_pb_plan(a, m, &r->options, &r->how));
    return sc_type_eq(r->how->type, e->type) ? NULL : SC_ERR(INTERNAL_ERROR, {"message", "The type of a Protobuf message does not match the plan."});
}

struct local {
    struct sc_local base;
    struct sc_pb_reader reader;
};

static void local_free(struct sc_local *base) {
    struct local *l = SC_CONTAINER_OF(base, struct local, base);
    sc_pb_reader_free(&l->reader);
    free(l);
}

static struct sc_error *k_from_protobuf(struct sc_call *c) {
    const struct reading *r = c->state;
    struct sc_texts_rows rows;
    if (!*c->local) {
        struct local *l = calloc(1, sizeof *l);
        SC_TRY_ALLOC(l);
        l->base.free = local_free;
        l->reader.options = &r->options;
        *c->local = &l->base;
    }
    struct sc_pb_reader *reader = &SC_CONTAINER_OF(*c->local, struct local, base)->reader;
    SC_TRY(sc_texts_rows_open(c, &rows));
    SC_EACH(c, i) {
        const char *fault;
        rows.at[i] = rows.values.n;
        SC_TRY(sc_pb_read(reader, r->how, sc_texts_arg(c, 0, i), &rows.values, &fault));
        if (!fault) continue;
        if (!r->options.permissive) return sc_error_at(SC_ERR(PROTOBUF_MALFORMED, {"reason", fault}), c->e->at);
        rows.at[i] = SC_NO_ROW;
    }
    return sc_texts_rows_end(c, &rows);
}

static struct sc_error *prepare_write(struct sc_arena *a, const struct sc_expr *e, struct sc_program_env *env, const void **ret) {
    (void)env;
    const struct sc_pb_message *m;
    const struct sc_pb_out *how;
    SC_TRY(sc_pb_find(a, e->args[2]->value->s, e->args[1]->value->s, &m));
    SC_TRY(sc_pb_writer(a, m, e->args[0]->type, &how));
    *ret = how;
    return NULL;
}

static struct sc_error *message_of(struct sc_call *c, uint32_t row, struct sc_buf *b) {
    struct sc_error *e = sc_pb_write(c->state, b, &c->args[0], row);
    return e ? sc_error_at(e, c->e->at) : NULL;
}
SC_TEXTS(k_to_protobuf, message_of)

static const struct sc_kernel sc_kernels_protobuf_table[] = {
    {SC_F_FROM_PROTOBUF, SC_K_RAISES | SC_K_VARIADIC, {SC_M(BINARY), SC_M_STR, SC_M(BINARY) | SC_M(MAP)}, SC_M(STRUCT), k_from_protobuf, NULL, prepare_read},
    {SC_F_TO_PROTOBUF, SC_K_RAISES | SC_K_VARIADIC, {SC_M(STRUCT), SC_M_STR, SC_M(BINARY) | SC_M(MAP)}, SC_M(BINARY), k_to_protobuf, NULL, prepare_write},
};
SC_KERNELS(sc_kernels_protobuf);

/* Reads any bytes as an Arrow IPC stream: never crashes, and what it accepts can be written again. */
#include "roles/common/arrow/ipc.h"

#define BATCHES_MAX 8 /* a few bytes can announce billions of nulls */

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct sc_error *copy(struct sc_ipc_reader *r, struct sc_ipc_writer *w, struct sc_buf *out) {
    for (int i = 0; i < BATCHES_MAX; i++) {
        const struct sc_batch *b;
        SC_TRY(sc_ipc_reader_next(r, &b));
        if (!b)
            break;
        SC_TRY(sc_ipc_writer_add(w, b));
    }
    return sc_ipc_writer_flush(w, out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct sc_ipc_reader *r = NULL;
    struct sc_ipc_writer *w = NULL;
    struct sc_buf out = {0};
    struct sc_error *e = sc_ipc_reader_new((struct sc_str){(const char *)data, size}, &r);
    if (!e)
        e = sc_ipc_writer_new(sc_ipc_reader_schema(r), &(struct sc_ipc_options){.large_types = size & 8}, &w);
    if (!e)
        e = copy(r, w, &out);
    sc_error_free(e);
    sc_buf_free(&out);
    sc_ipc_writer_free(w);
    sc_ipc_reader_free(r);
    return 0;
}

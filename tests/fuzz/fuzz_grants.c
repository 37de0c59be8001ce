/* A grants file. */
#include "roles/driver/session/access/grants.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct sc_grants *g = sc_shared_new(sizeof *g, NULL);
    if (!g)
        abort();
    sc_error_free(sc_grants_decode((struct sc_str){(const char *)data, size}, "grants", g));
    sc_shared_unref(g);
    return 0;
}

#include "upload.h"

#include "base/remote.h"
#include "path.h"

#define UNIQUE_CHARS 8u /* of the name: only attempts of one task need telling apart */

struct sc_error *sc_upload_path(struct sc_arena *a, const struct sc_upload_name *name, struct sc_str *ret) {
    struct sc_str id = sc_str_sub(name->staging, name->staging.n - SC_MIN(name->staging.n, (size_t)SC_WRITE_ID_CHARS),
                                  name->staging.n);
    const char *base = sc_arena_printf(
        a, "part-%05" PRIu32 "-" SC_STR_FMT "-%014" PRIx64 "%06" PRIx32 SC_STR_FMT SC_STR_FMT "%sc000" SC_STR_FMT,
        name->task, SC_STR_ARG(id), name->order, name->sequence, SC_STR_ARG(sc_str_sub(name->unique, 0, UNIQUE_CHARS)),
        SC_STR_ARG(name->bucket), name->is_partitioned || name->bucket.n ? "." : "-", SC_STR_ARG(name->suffix));
    SC_TRY_ALLOC(base);
    SC_TRY_ALLOC((*ret = sc_path_join(a, name->directory, sc_str_c(base))).p);
    return NULL;
}

struct sc_error *sc_upload_create(struct sc_arena *a, const struct sc_storage *s, const struct sc_upload_name *name,
                                  struct sc_str *ret_path, struct sc_sink **ret) {
    struct sc_str staged = sc_path_join(a, name->staging, name->unique);
    SC_TRY_ALLOC(staged.p);
    SC_TRY(sc_upload_path(a, name, ret_path));
    if (sc_storage_kind(s, *ret_path) != SC_STORAGE_OBJECTS)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "writing a partition that is not in the bucket of its table"});
    return s->remote->create_upload(s->self, *ret_path, staged, ret);
}

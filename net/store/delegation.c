#include "delegation.h"

#include "net/store/hdfs/tokens.h"
#include "private.h"

struct sc_error *sc_storage_delegate(const struct sc_storage *storage, struct sc_str path, const char *renewer,
                                     struct sc_arena *a, struct sc_delegation *ret) {
    const struct sc_storage_view *v = sc_view_of(storage);
    struct sc_remote_call c;
    *ret = (struct sc_delegation){0};
    if (!v || sc_backend_of(sc_scheme_of(path)) != &sc_backend_hdfs)
        return NULL;
    struct sc_error *e = sc_store_call_begin(v, "obtain a delegation token for", path, &c);
    return sc_store_call_end(v->stores, &c, e ? e : sc_hdfs_issue_token(&c, renewer, a, ret));
}

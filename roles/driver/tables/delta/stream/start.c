#include "start.h"

#include "roles/common/storage/path.h"
#include "roles/driver/tables/log.h"

#define START_FILE "start"

struct sc_error *sc_delta_write_start(const struct sc_source_context *c, struct sc_str offset) {
    const struct sc_metadata_log log = {c->storage, c->directory};
    struct sc_buf b = {0};
    SC_TRY(sc_log_make_directory(log.storage, log.directory));
    SC_TRY(sc_log_remove(&log, START_FILE)); /* of a run that ended before it logged the batch */
    sc_put_bytes(&b, offset.p, offset.n);
    return sc_log_put(&log, START_FILE, &b);
}

struct sc_error *sc_delta_read_start(struct sc_run *x, const struct sc_source_context *c, struct sc_str *ret) {
    const struct sc_metadata_log log = {c->storage, c->directory};
    *ret = (struct sc_str){0};
    return sc_ignore_not_found(sc_log_read(&log, START_FILE, x->a, x->r->cancel, ret));
}

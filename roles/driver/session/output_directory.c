/* Making sure that nothing is at a path. */
#include "output_directory.h"
#include "recording.h"
#include "roles/common/conf/storage.h"
#include "roles/common/storage/table_formats.h"
#include "run.h"
#include "statement.h"

struct request {
    struct sc_str path;
    bool removes;
};

static struct sc_error *vacate(struct sc_run *x, void *arg) {
    const struct request *r = arg;
    const struct sc_storage *storage;
    struct sc_str path = r->path;
    struct sc_file_info *entries;
    size_t n;
    if (!path.n)
        return SC_ERR(INVALID_ARGUMENT, {"what", "Cannot save"}, {"reason", "the path is empty"});
    SC_TRY(sc_run_locate(x, &path));
    SC_TRY(sc_storage_with_conf(x->a, x->s->env.storage, &x->s->conf, x->r->cancel, &storage));
    SC_TRY(sc_table_formats_check_write(x->a, storage, path));
    struct sc_error *e = storage->list(storage->self, x->a, path, &entries, &n);
    if (e)
        return sc_ignore_not_found(e);
    if (r->removes) {
        SC_TRY(sc_table_formats_check_removal(x->a, storage, &(struct sc_doomed){&path, 1}));
        SC_TRY(sc_change_begin(x, SC_OPERATION_DROP, &(struct sc_data_object){SC_OBJECT_PATH}));
        sc_change_locate(x, path);
        return sc_change_end(x, storage->remove(storage->self, path));
    }
    return SC_ERR(IO, {"action", "save to"}, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(path))},
                  {"reason", "the path already exists; to overwrite it, use write().overwrite().save(path)"});
}

struct sc_error *sc_session_vacate_path(struct sc_session *s, struct sc_str path, bool removes,
                                        const struct sc_cancel *cancel) {
    return sc_session_statement(s, cancel, SC_STR(""), vacate, &(struct request){path, removes});
}

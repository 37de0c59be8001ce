#include "schema_files.h"

#include "roles/common/storage/path.h"
#include "roles/driver/tables/log.h"

#define FORMAT_LINE "v1"
#define FILES_OF(log) (&(const struct sc_metadata_log){(log)->storage, (log)->directory})

struct sc_error *sc_delta_newest_schema_file(const struct sc_delta_schema_log *log, struct sc_arena *a, int64_t *ret) {
    struct sc_log_name *names;
    size_t n;
    SC_TRY(sc_log_list(FILES_OF(log), a, &names, &n));
    *ret = n ? names[n - 1].batch_id : -1;
    return NULL;
}

struct sc_error *sc_delta_read_schema_file(const struct sc_delta_schema_log *log, struct sc_run *x, int64_t number,
                                           const char *path, struct sc_str *ret) {
    struct sc_str line;
    *ret = (struct sc_str){0};
    SC_TRY(sc_ignore_not_found(sc_log_read(FILES_OF(log), SC_LOG_NAME(number, false), x->a, x->r->cancel, ret)));
    if (!sc_log_next_line(ret, &line))
        return SC_ERR(DELTA_SOURCE_LOG_CORRUPT, {"path", path}, {"detail", "it is missing or empty"});
    if (!sc_str_eqc(line, FORMAT_LINE))
        return SC_ERR(DELTA_SOURCE_LOG_CORRUPT, {"path", path}, {"detail", "its first line is not " FORMAT_LINE});
    return NULL;
}

struct sc_error *sc_delta_write_schema_file(const struct sc_delta_schema_log *log, int64_t number, struct sc_str json) {
    struct sc_buf b = {0};
    SC_TRY(sc_log_make_directory(log->storage, log->directory));
    sc_put_fmt(&b, FORMAT_LINE "\n");
    sc_put_bytes(&b, json.p, json.n);
    struct sc_error *e = sc_log_put(FILES_OF(log), SC_LOG_NAME(number, false), &b);
    if (!e || e->cls != SC_E_STREAM_CONCURRENT)
        return e;
    sc_error_free(e);
    return SC_ERR(DELTA_SOURCE_LOG_SHARED, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(log->directory))},
                  {"name", SC_F("which has written its entry %" PRId64, number)});
}

struct sc_error *sc_delta_sync_schema_files(const struct sc_delta_schema_log *log) {
    return sc_log_sync(FILES_OF(log));
}

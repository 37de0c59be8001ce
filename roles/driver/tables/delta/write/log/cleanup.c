/* Deleting the expired files of a log. What stays begins with a checkpoint. */
#include "base/remote.h"
#include "commit.h"
#include "roles/driver/tables/delta/write/definition.h"
#include "roles/common/storage/path.h"
#include "base/calendar.h"
#include "roles/common/value/text.h"

#define VERSION_DIGITS 20u

/* As in Delta, files expire at midnight UTC, so a log is cleaned once a day. */
static int64_t retained_since_us(const struct sc_delta_transaction *t) {
    const int64_t since_ms = sc_delta_retained_since_ms(t, "delta.logRetentionDuration", "30 days");
    return since_ms > 0 ? since_ms * 1000 / SC_DAY_US * SC_DAY_US : INT64_MIN;
}

bool sc_delta_may_have_expired(const struct sc_delta_transaction *t) {
    const struct sc_delta_log *log = &t->table.log;
    struct sc_file_info oldest = {0};
    if (log->committer) /* cleaning is left to the catalog */
        return false;
    if (sc_str_ieqc(sc_json_get_text(&t->properties, "delta.enableExpiredLogCleanup"), "false"))
        return false;
    const struct sc_str path = sc_delta_commit_path(log, t->snapshot ? t->snapshot->oldest_commit : 0);
    if (path.p)
        sc_error_free(sc_delta_stat(log, path, &oldest));
    return !oldest.path.n || oldest.mtime_us < retained_since_us(t);
}

static int64_t first_retained(const struct sc_delta_transaction *t, int64_t since_us) {
    const struct sc_delta_log *log = &t->table.log;
    size_t n = 0;
    while (n < log->commits.n && log->commits.v[n].version < t->version && log->commits.v[n].file.mtime_us < since_us)
        n++;
    return n ? log->commits.v[n - 1].version + 1 : 0;
}

/* The newest checkpoint up to `version` that can be read, or 0. That of the transaction is not listed. */
static int64_t find_base(const struct sc_delta_transaction *t, int64_t version) {
    const struct sc_delta_log *log = &t->table.log;
    if (version == t->version)
        return version;
    for (size_t n = log->checkpoints.n;
         n && log->commits.n && log->checkpoints.v[n - 1].version > log->commits.v->version; n--) {
        const struct sc_delta_checkpoint *c = &log->checkpoints.v[n - 1];
        struct sc_delta_snapshot *readable = NULL;
        if (c->version <= version)
            sc_error_free(sc_delta_replay(log, NULL, c, c->version, &readable));
        if (!readable)
            continue;
        sc_shared_unref(readable);
        return c->version;
    }
    return 0;
}

struct sc_error *sc_delta_clean_log(const struct sc_delta_transaction *t) {
    return sc_delta_truncate_log(t, retained_since_us(t));
}

struct sc_error *sc_delta_truncate_log(const struct sc_delta_transaction *t, int64_t since_us) {
    const struct sc_delta_log *log = &t->table.log;
    struct sc_texts commits = {0}, others = {0};
    struct sc_listing all;
    const int64_t base = find_base(t, first_retained(t, since_us));
    if (!base || base < sc_json_get_integer(&t->properties, SC_DELTA_PROTECTED_BEFORE, 0))
        return NULL;
    SC_TRY(sc_list_if_exists(t->a, log->env.storage, log->directory, &all.v, &all.n));
    for (size_t i = 0; i < all.n; i++) {
        struct sc_str name = sc_path_base(all.v[i].path);
        int64_t version;
        name = sc_str_sub(name, sc_str_starts(name, SC_STR(".")),
                          name.n); /* checksums of Hadoop, and files of dead writers */
        if (all.v[i].is_dir || name.n <= VERSION_DIGITS || name.p[VERSION_DIGITS] != '.' ||
            !sc_parse_i64(sc_str_sub(name, 0, VERSION_DIGITS), false, &version) || version >= base)
            continue;
        struct sc_texts *list = name.n == VERSION_DIGITS + strlen(".json") ? &commits : &others;
        SC_TRY_ALLOC(sc_vec_push(t->a, list, all.v[i].path));
    }
    SC_TRY(sc_table_delete_files(log->env.storage, commits)); /* no commit may outlast the checkpoint before it */
    return sc_table_delete_files(log->env.storage, others);
}

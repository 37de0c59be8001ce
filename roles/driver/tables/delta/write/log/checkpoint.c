/* A checkpoint is one file with the classic name, which the protocol allows for V2 too. The snapshot says which files
 * are live. Their actions and the tombstones are copied from the log, since a snapshot keeps only what readers need. */
#include "action_file.h"
#include "commit.h"
#include "roles/driver/tables/delta/write/definition.h"

struct writer {
    struct sc_delta_visitor visitor;
    const struct sc_delta_transaction *t;
    const struct sc_delta_snapshot *snapshot;
    int64_t tombstones_since_ms;
    struct sc_delta_action_file file;
    struct sc_arena mem;
    struct sc_map files; /* by key: the address of `missing` or of `done` */
    char missing, done;
    uint32_t n_added;
};

static struct sc_error *mark(struct writer *w, struct sc_str key, char *state) {
    return sc_map_put(&w->mem, &w->files, key, state) ? NULL : sc_error_no_memory();
}

/* The newest action on a file comes first. */
static struct sc_error *visit(struct sc_delta_visitor *v, const struct sc_json_tree *action) {
    struct writer *w = SC_CONTAINER_OF(v, struct writer, visitor);
    const bool is_add = sc_str_eqc(action->key, "add");
    struct sc_str key;
    if (!is_add && !(sc_str_eqc(action->key, "remove") &&
                     sc_json_get_integer(action, "deletionTimestamp", 0) > w->tombstones_since_ms))
        return NULL;
    SC_TRY(sc_delta_file_key(v, action, &key));
    if (sc_map_get(&w->files, key) != (is_add ? &w->missing : NULL))
        return NULL;
    w->n_added += is_add;
    SC_TRY(mark(w, key, &w->done));
    return sc_delta_action_file_put(&w->file, is_add ? "add" : "remove", action);
}

static struct sc_error *put_files(struct writer *w, const struct sc_delta_checkpoint *base) {
    const int64_t first = base ? base->version + 1 : 0, last = w->snapshot->version;
    const struct sc_delta_commit *commits;
    struct sc_str key;
    for (uint32_t i = 0; i < w->snapshot->n_files; i++) {
        SC_TRY(sc_delta_data_file_key(&w->mem, w->snapshot->files[i], &key));
        SC_TRY(mark(w, key, &w->missing));
    }
    SC_TRY(sc_delta_commit_range(w->visitor.log, first, last, &commits));
    SC_TRY(sc_delta_read_commits(&w->visitor, commits, (size_t)(last + 1 - first)));
    if (base)
        SC_TRY(sc_delta_read_checkpoint(&w->visitor, base));
    if (w->n_added == w->snapshot->n_files)
        return NULL;
    return SC_ERR(DELTA_LOG_CORRUPT, {"path", w->visitor.log->directory.p},
                  {"reason", "a checkpoint lacks files that the commits have"});
}

static struct sc_error *put_keyed(struct writer *w, const char *kind, const struct sc_map *actions, int64_t since_ms) {
    for (uint32_t i = 0; i < actions->n; i++) {
        const struct sc_json_tree *action =
            ((const struct sc_delta_keyed_action *)actions->entries[i].value)->action.tree;
        if (!sc_str_eqc(sc_json_get_text(action, "removed"), "true") &&
            sc_json_get_integer(action, "lastUpdated", INT64_MAX) >= since_ms)
            SC_TRY(sc_delta_action_file_put(&w->file, kind, action));
    }
    return NULL;
}

static struct sc_error *write_file(struct writer *w, const struct sc_delta_checkpoint *base) {
    const struct sc_delta_transaction *t = w->t;
    const bool is_v2 = t->features & SC_DELTA_BIT(V2_CHECKPOINT) &&
                       sc_str_ieqc(sc_json_get_text(&t->properties, "delta.checkpointPolicy"), "v2");
    struct sc_json_tree about = {JK_OBJECT};
    SC_TRY(sc_delta_action_file_create(
        t,
        sc_str_c(sc_arena_printf(t->a, "%s/%020" PRId64 ".checkpoint.parquet", t->table.log.directory.p, t->version)),
        is_v2, &w->file));
    SC_TRY(sc_delta_set_number(t->a, &about, "version", t->version));
    if (is_v2)
        SC_TRY(sc_delta_action_file_put(&w->file, "checkpointMetadata", &about));
    SC_TRY(sc_delta_action_file_put(&w->file, "protocol", w->snapshot->metadata.protocol.tree));
    SC_TRY(sc_delta_action_file_put(&w->file, "metaData", w->snapshot->metadata.action.tree));
    SC_TRY(put_keyed(w, "domainMetadata", &w->snapshot->domains, INT64_MIN));
    SC_TRY(put_keyed(w, "txn", &w->snapshot->transactions,
                     sc_delta_retained_since_ms(t, "delta.setTransactionRetentionDuration", NULL)));
    SC_TRY(put_files(w, base));
    return sc_delta_action_file_commit(&w->file);
}

static struct sc_error *write_pointer(const struct writer *w) {
    const struct sc_delta_log *log = w->visitor.log;
    const char *text = SC_F("{\"version\":%" PRId64 ",\"size\":%" PRIu64 ",\"sizeInBytes\":%" PRIu64
                            ",\"numOfAddFiles\":%" PRIu32 "}\n",
                            w->snapshot->version, w->file.written.rows, w->file.written.bytes, w->n_added);
    if (sc_delta_last_checkpoint(log) > w->snapshot->version)
        return NULL;
    return sc_delta_put_file(log, log->directory, "_last_checkpoint", sc_str_c(text));
}

struct sc_error *sc_delta_write_checkpoint(struct sc_delta_transaction *t) {
    const struct sc_delta_log *log = &t->table.log;
    const struct sc_delta_snapshot *snapshot;
    SC_TRY(sc_delta_snapshot_as_listed(t->x->s->env.catalog, &t->table.log,
                                       t->version == log->latest ? SC_DELTA_LATEST : t->version, &t->x->r->hold,
                                       &snapshot));
    size_t n = log->checkpoints.n;
    while (n && log->checkpoints.v[n - 1].version >= t->version)
        n--;
    for (unsigned tries = 0;; tries++, n--) {
        struct writer w = {{visit, .log = log, .copies_files = true},
                           t,
                           snapshot,
                           sc_delta_retained_since_ms(t, "delta.deletedFileRetentionDuration", "7 days")};
        struct sc_error *e = write_file(&w, n ? &log->checkpoints.v[n - 1] : NULL);
        sc_delta_action_file_close(&w.file);
        sc_arena_free(&w.mem);
        if (!e)
            return write_pointer(&w);
        if (!n || tries == SC_DELTA_OLDER_CHECKPOINTS || !sc_delta_is_damage(e))
            return e;
        sc_error_free(e);
    }
}

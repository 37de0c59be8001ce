/* The files that a version contributes to a stream, in the order that offsets count them. */
#include "private.h"
#include "roles/common/storage/path.h"
#include "roles/driver/tables/delta/rivals.h"

/* ---- definitions ---- */

/* The name of a column or field that `in` lacks, or stores under another name; .p NULL: there is none. */
static struct sc_str find_missing(const struct sc_column_mapping *of, const struct sc_column_mapping *in) {
    struct sc_str name = {0};
    for (uint32_t i = 0; i < of->n_children && in->n_children && !name.p; i++) {
        const struct sc_column_mapping *c = &of->children[i], *same = sc_column_mapping_find(in, c->name, i);
        name = same && sc_str_eq(same->physical_name, c->physical_name) ? find_missing(c, same) : c->name;
    }
    return name;
}

static struct sc_error *schema_changed(const struct sc_delta_table *d, int64_t version, struct sc_str column) {
    const struct sc_param params[] = {{"path", d->log.root.p},
                                      {"name", SC_F("%" PRId64, version)},
                                      {"detail", column.p
                                                     ? SC_F("only one of them has `" SC_STR_FMT "`", SC_STR_ARG(column))
                                                     : "a type, a NOT NULL constraint or the partitioning differs"}};
    const bool has_start = d->start.version.p || d->start.timestamp.p;
    return sc_error_new(has_start ? SC_E_DELTA_SOURCE_SCHEMA_AT_START : SC_E_DELTA_SOURCE_SCHEMA, params,
                        SC_COUNTOF(params));
}

/* An older version may lack columns, which are then null, and may have narrower types. */
static struct sc_error *check_definition(const struct sc_delta_stream *s, const struct sc_delta_table *d,
                                         const struct sc_delta_metadata *m, int64_t version) {
    const struct sc_delta_metadata *own = &s->in->described->metadata;
    const bool is_older = version < s->defined_at;
    const struct sc_delta_metadata *older = is_older ? m : own, *newer = is_older ? own : m;
    const struct sc_str dropped = find_missing(&older->columns, &newer->columns);
    if (dropped.p && (older->is_mapped || newer->is_mapped))
        return SC_DELTA_VERSION_ERR(d, DELTA_SOURCE_MAPPING, version);
    if (dropped.p || !sc_delta_is_readable(m, own, is_older && own->is_widened))
        return schema_changed(d, version, dropped.p ? dropped : find_missing(&m->columns, &own->columns));
    if (d->reads_changes && !sc_delta_is_enabled(m, "delta.enableChangeDataFeed"))
        return SC_ERR(DELTA_MISSING_CHANGE_DATA, {"path", d->log.root.p}, {"version", SC_F("%" PRId64, version)});
    return NULL;
}

static struct sc_error *refuse_redefinition(struct sc_delta_visitor *v, const struct sc_json_tree *action) {
    if (!sc_str_eqc(action->key, "metaData"))
        return NULL;
    return SC_ERR(DELTA_LOG_TRUNCATED, {"path", sc_delta_commit_path(v->log, 0).p});
}

/* Commits can outlast the checkpoint before them. They have the definition of the next one, unless it has changed. */
struct sc_error *sc_delta_definition_at(struct sc_delta_table *d, int64_t version,
                                        const struct sc_delta_snapshot **ret) {
    const struct sc_delta_commit *commits;
    SC_TRY(sc_delta_log_list(&d->log, 0));
    const int64_t known = SC_MAX(version, sc_delta_earliest(&d->log));
    SC_TRY(sc_delta_commit_range(&d->log, version + 1, known, &commits));
    SC_TRY(sc_delta_read_commits(&(struct sc_delta_visitor){refuse_redefinition, .log = &d->log}, commits,
                                 (size_t)(known - version)));
    return sc_delta_table_snapshot(d, known, ret);
}

static struct sc_error *check_position(const struct sc_delta_stream *s, struct sc_delta_table *d, int64_t version) {
    const struct sc_delta_snapshot *snapshot;
    SC_TRY(sc_delta_definition_at(d, version, &snapshot));
    return check_definition(s, d, &snapshot->metadata, snapshot->version);
}

/* With schema tracking. `m` is the definition of `v`, and lasts as long. */
static struct sc_error *track_definition(const struct sc_delta_stream *s, const struct sc_delta_table *d,
                                         const struct sc_delta_metadata *m, struct sc_delta_version *v) {
    bool differs = false;
    if (v->number > s->defined_at)
        SC_TRY(sc_delta_definitions_differ(d->x->a, m, &s->in->described->metadata, &differs));
    v->is_passed_over = v->number < s->defined_at && !v->files.n;
    if (!differs)
        return v->is_passed_over ? NULL : check_definition(s, d, m, v->number);
    struct sc_delta_metadata *copy = SC_NEW(&v->shared.mem, struct sc_delta_metadata);
    SC_TRY_ALLOC(v->change = copy);
    *copy = *m;
    v->files.n = 0;
    return NULL;
}

struct sc_error *sc_delta_check_resumable(const struct sc_delta_stream *s, struct sc_delta_table *d,
                                          struct sc_delta_offset at) {
    const struct sc_delta_snapshot *last;
    if (s->is_checked || s->n_entries || at.n_done || at.is_snapshot || at.version > s->latest)
        return NULL;
    SC_TRY(sc_delta_log_list(&d->log, 0));
    if (at.version <= sc_delta_earliest(&d->log) || !sc_delta_find_commit(&d->log, at.version - 1))
        return NULL;
    SC_TRY(sc_delta_table_snapshot(d, at.version - 1, &last));
    return check_definition(s, d, &last->metadata, last->version);
}

/* ---- a commit ---- */

struct commit_reader {
    struct sc_delta_visitor visitor;
    const struct sc_delta_table *table;
    struct sc_delta_version *result;
    struct sc_delta_metadata metadata; /* the stream's, with the commit's actions */
    const struct sc_delta_commit *commit;
    bool is_redefined, removes_rows;
};

static struct sc_error *inspect(void *arg, struct sc_delta_visitor *v, const struct sc_json_tree *action) {
    struct commit_reader *r = arg;
    const bool is_protocol = sc_str_eqc(action->key, "protocol");
    if (sc_str_eqc(action->key, "commitInfo"))
        sc_delta_trail_add(&r->result->trail, r->commit, action);
    if (r->table->reads_changes && (sc_str_eqc(action->key, "cdc") || sc_json_get(action, "deletionVector")))
        r->result->is_indivisible = true;
    if (!is_protocol && !sc_str_eqc(action->key, "metaData"))
        return NULL;
    r->is_redefined = true;
    return sc_delta_keep_action(v, action, v->log->a, is_protocol ? &r->metadata.protocol : &r->metadata.action);
}

static struct sc_error *visit(struct sc_delta_visitor *v, const struct sc_json_tree *action) {
    struct commit_reader *r = SC_CONTAINER_OF(v, struct commit_reader, visitor);
    struct sc_data_file *file;
    if (sc_str_eqc(sc_json_get_text(action, "dataChange"), "false"))
        return NULL;
    r->removes_rows |= sc_str_eqc(action->key, "remove");
    if (!sc_str_eqc(action->key, "add"))
        return inspect(r, v, action);
    SC_TRY(sc_delta_data_file(v, action, v->log->a, &file));
    return sc_vec_push(v->log->a, &r->result->files, file) ? NULL : sc_error_no_memory();
}

static struct sc_error *accept_removal(const struct sc_delta_input *in, const struct sc_delta_table *d,
                                       struct sc_delta_version *v) {
    if (in->skips_changes)
        v->files.n = 0;
    if (in->skips_changes || in->ignores_changes)
        return NULL;
    if (v->files.n)
        return SC_DELTA_VERSION_ERR(d, DELTA_SOURCE_CHANGES, v->number);
    return in->ignores_deletes ? NULL : SC_DELTA_VERSION_ERR(d, DELTA_SOURCE_DELETES, v->number);
}

/* PATH_NOT_FOUND. Only a listing tells which file a catalog has ratified. */
static struct sc_error *find_file(struct sc_delta_table *d, const struct sc_delta_log *log,
                                  struct sc_delta_commit *commit) {
    const struct sc_str path = sc_delta_commit_path(log, commit->version);
    SC_TRY_ALLOC(path.p);
    if (!log->committer)
        return sc_delta_stat(log, path, &commit->file);
    if (!sc_delta_find_commit(&d->log, commit->version))
        SC_TRY(sc_delta_log_list(&d->log, commit->version));
    const struct sc_delta_commit *listed = sc_delta_find_commit(&d->log, commit->version);
    if (!listed)
        return SC_ERR(PATH_NOT_FOUND, {"path", path.p});
    *commit = *listed;
    return NULL;
}

static struct sc_error *find_commit(const struct sc_delta_stream *s, struct sc_delta_table *d,
                                    const struct sc_delta_log *log, struct sc_delta_commit *commit) {
    struct sc_error *e = find_file(d, log, commit);
    if (!e)
        return NULL;
    SC_TRY(sc_ignore_not_found(e));
    SC_TRY(sc_delta_log_list(&d->log, commit->version));
    for (size_t i = 0; i < d->log.commits.n && !s->in->fails_on_loss; i++) {
        const struct sc_delta_commit *next = &d->log.commits.v[i];
        if (next->version < commit->version)
            continue;
        sc_warn(log->env.warner,
                "The stream from %s skips the versions %" PRId64 " to %" PRId64 ", which the log no longer has.",
                log->root.p, commit->version, next->version - 1);
        *commit = *next;
        return NULL;
    }
    return SC_DELTA_VERSION_ERR(d, DELTA_SOURCE_GAP, commit->version);
}

/* The schema log vouches for the definition before a commit, unless others were lost or ran without that log. */
static struct sc_error *recall_definition(struct sc_delta_table *d, struct sc_delta_version *v, bool follows_gap,
                                          struct commit_reader *r) {
    const struct sc_delta_snapshot *snapshot;
    SC_TRY(sc_delta_log_list(&d->log, 0));
    if (!follows_gap && v->number < sc_delta_earliest(&d->log))
        return NULL;
    SC_TRY(sc_delta_definition_at(d, v->number, &snapshot));
    SC_TRY(sc_hold_add(&v->hold, sc_shared_ref((void *)(uintptr_t)snapshot)));
    r->metadata = snapshot->metadata;
    r->is_redefined = true;
    return NULL;
}

static struct sc_error *read_commit(const struct sc_delta_stream *s, struct sc_delta_table *d,
                                    struct sc_delta_version *v) {
    struct sc_delta_log log = {&v->shared.mem, d->log.env, d->log.root, d->log.directory, d->log.committer};
    struct sc_delta_commit commit = {v->number};
    struct commit_reader r = {{visit, .log = &log}, d, v, s->in->described->metadata, &commit};
    struct sc_delta_changes changes = {.snapshot = s->in->described};
    SC_TRY(find_commit(s, d, &log, &commit));
    const bool follows_gap = commit.version != v->number;
    v->number = commit.version;
    if (!s->is_checked || follows_gap)
        SC_TRY(s->n_entries ? recall_definition(d, v, follows_gap, &r) : check_position(s, d, v->number));
    SC_TRY(d->reads_changes ? sc_delta_changes_of_commit(&log, &commit, inspect, &r, &changes)
                            : sc_delta_read_commits(&r.visitor, &commit, 1));
    if (d->reads_changes)
        v->files = (struct sc_data_files){changes.files.v, changes.files.n};
    if (r.is_redefined)
        SC_TRY(sc_delta_metadata_parse(log.a, &log, &r.metadata));
    if (r.is_redefined && s->n_entries)
        SC_TRY(track_definition(s, d, &r.metadata, v));
    else if (r.metadata.action.tree != s->in->described->metadata.action.tree)
        SC_TRY(check_definition(s, d, &r.metadata, v->number));
    return r.removes_rows && !v->change ? accept_removal(s->in, d, v) : NULL;
}

/* ---- either kind ---- */

static struct sc_error *read_snapshot(const struct sc_delta_stream *s, const struct sc_delta_table *d,
                                      struct sc_delta_version *v) {
    struct sc_delta_log log = {&v->shared.mem, d->log.env, d->log.root, d->log.directory, d->log.committer};
    struct sc_delta_changes changes = {.snapshot = s->in->described};
    const struct sc_delta_snapshot *snapshot;
    SC_TRY(sc_delta_snapshot_get(d->x->s->env.catalog, &log, v->number, &v->hold, &snapshot));
    v->files = (struct sc_data_files){snapshot->files, snapshot->n_files};
    v->trail = snapshot->trail;
    SC_TRY(s->n_entries ? track_definition(s, d, &snapshot->metadata, v)
                        : check_definition(s, d, &snapshot->metadata, v->number));
    if (!d->reads_changes || v->change)
        return NULL;
    SC_TRY(sc_delta_changes_of_snapshot(&log, snapshot, &changes));
    v->files.v = changes.files.v;
    return NULL;
}

static void release(struct sc_shared *shared) {
    sc_hold_release(&((struct sc_delta_version *)shared)->hold);
}

struct sc_error *sc_delta_load_version(struct sc_delta_stream *s, struct sc_delta_table *d,
                                       struct sc_delta_offset *at) {
    if (s->recent && s->recent->number == at->version && s->recent->is_snapshot == at->is_snapshot)
        return NULL;
    struct sc_delta_version *v = NULL;
    unsigned reads = 0;
    for (bool is_replaced = true; is_replaced;) {
        sc_shared_unref(v);
        SC_TRY_ALLOC(v = sc_shared_new(sizeof *v, release));
        v->number = at->version;
        v->is_snapshot = at->is_snapshot;
        struct sc_error *e = v->is_snapshot ? read_snapshot(s, d, v) : read_commit(s, d, v);
        if (sc_delta_reads_again(&e, &reads))
            continue;
        if (e || (e = sc_delta_settle_latest(d->x, &d->log, &v->trail, &is_replaced))) {
            sc_shared_unref(v);
            return e;
        }
    }
    sc_shared_unref(s->recent);
    s->recent = v;
    s->is_checked = !v->is_passed_over;
    if (v->number != at->version)
        *at = (struct sc_delta_offset){v->number};
    return NULL;
}

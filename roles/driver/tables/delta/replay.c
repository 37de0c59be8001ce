/* Action reconciliation. The newest commit is read first, so that only live files are kept. */
#include "snapshot.h"

struct decision { /* the newest action on a logical file */
    int64_t version;
    struct sc_data_file *file; /* NULL: it is removed */
};

struct sc_delta_segment {
    struct sc_shared shared;
    struct sc_delta_segment *older; /* a reference, or NULL */
};

struct replay {
    struct sc_delta_visitor visitor;
    struct sc_delta_snapshot *result;
    struct sc_arena mem;
    struct sc_arena *segment;
    struct sc_map decisions; /* by the file's key */
    SC_VEC(const struct sc_data_file *) files;
    int64_t protocol_version, metadata_version; /* where the result's were found */
};

static struct sc_error *visit_file(struct replay *r, const struct sc_json_tree *action) {
    struct sc_delta_visitor *v = &r->visitor;
    struct sc_str key;
    SC_TRY(sc_delta_file_key(v, action, &key));
    struct decision *d = sc_map_get(&r->decisions, key);
    if (d && d->version > v->version)
        return NULL;
    if (!d && (!(d = SC_NEW(&r->mem, struct decision)) || !sc_map_put(&r->mem, &r->decisions, key, d)))
        return sc_error_no_memory();
    *d = (struct decision){v->version};
    return sc_str_eqc(action->key, "add") ? sc_delta_data_file(v, action, r->segment, &d->file) : NULL;
}

static struct sc_error *keep_newest(struct replay *r, const struct sc_json_tree *action, int64_t *version,
                                    struct sc_delta_action *to) {
    if (*version > r->visitor.version)
        return NULL;
    *version = r->visitor.version;
    return sc_delta_keep_action(&r->visitor, action, r->segment, to);
}

/* An entry may be the base's, so it is replaced and never changed. */
static struct sc_error *keep_by_key(struct replay *r, const struct sc_json_tree *action, const char *member,
                                    struct sc_map *to) {
    const struct sc_str key = sc_json_get_text(action, member);
    struct sc_delta_keyed_action *kept = key.p ? sc_map_get(to, key) : NULL;
    if (!key.p || (kept && kept->version > r->visitor.version))
        return NULL;
    if (!(kept = SC_NEW(r->segment, struct sc_delta_keyed_action)) ||
        !sc_map_put(&r->result->shared.mem, to, key, kept))
        return sc_error_no_memory();
    return keep_newest(r, action, &kept->version, &kept->action);
}

static struct sc_error *visit(struct sc_delta_visitor *v, const struct sc_json_tree *action) {
    struct replay *r = SC_CONTAINER_OF(v, struct replay, visitor);
    sc_delta_trail_visit(&r->result->trail, v, action);
    if (sc_str_eqc(action->key, "add") || sc_str_eqc(action->key, "remove"))
        return visit_file(r, action);
    if (sc_str_eqc(action->key, "protocol"))
        return keep_newest(r, action, &r->protocol_version, &r->result->metadata.protocol);
    if (sc_str_eqc(action->key, "metaData"))
        return keep_newest(r, action, &r->metadata_version, &r->result->metadata.action);
    if (sc_str_eqc(action->key, "domainMetadata"))
        return keep_by_key(r, action, "domain", &r->result->domains);
    return sc_str_eqc(action->key, "txn") ? keep_by_key(r, action, "appId", &r->result->transactions) : NULL;
}

static int by_time_and_path(const void *x, const void *y) {
    const struct sc_data_file *a = *(const struct sc_data_file *const *)x, *b = *(const struct sc_data_file *const *)y;
    return a->mtime_us == b->mtime_us ? sc_str_cmp(a->path, b->path) : a->mtime_us < b->mtime_us ? -1 : 1;
}

/* Merges the added files with those of the base on which no action has decided. */
static struct sc_error *collect_files(struct replay *r, const struct sc_delta_snapshot *base) {
    struct sc_delta_snapshot *s = r->result;
    const size_t n_old = base ? base->n_files : 0;
    size_t next = 0;
    for (uint32_t i = 0; i < r->decisions.live; i++) {
        const struct decision *d = r->decisions.entries[i].value;
        if (d->file)
            SC_TRY_ALLOC(sc_vec_push(&r->mem, &r->files, d->file));
    }
    if (r->files.n + n_old > UINT32_MAX)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "tables with more than 4 billion files"});
    if (r->files.n)
        qsort(r->files.v, r->files.n, sizeof(const struct sc_data_file *), by_time_and_path);
    s->n_stored += r->files.n;
    SC_TRY_ALLOC(s->files = SC_NEW_N(&s->shared.mem, const struct sc_data_file *, r->files.n + n_old));
    for (size_t i = 0; i < n_old; i++) {
        struct sc_str key;
        SC_TRY(sc_delta_data_file_key(&r->mem, base->files[i], &key));
        while (next < r->files.n && by_time_and_path(&r->files.v[next], &base->files[i]) < 0)
            s->files[s->n_files++] = r->files.v[next++];
        if (!sc_map_get(&r->decisions, key))
            s->files[s->n_files++] = base->files[i];
    }
    while (next < r->files.n)
        s->files[s->n_files++] = r->files.v[next++];
    return NULL;
}

static struct sc_error *copy_entries(struct sc_arena *a, const struct sc_map *from, struct sc_map *to) {
    for (uint32_t i = 0; i < from->n; i++)
        if (!sc_map_put(a, to, from->entries[i].key, from->entries[i].value))
            return sc_error_no_memory();
    return NULL;
}

static struct sc_error *inherit(struct sc_delta_snapshot *s, const struct sc_delta_snapshot *base) {
    s->metadata = (struct sc_delta_metadata){base->metadata.protocol, base->metadata.action};
    SC_TRY(copy_entries(&s->shared.mem, &base->transactions, &s->transactions));
    SC_TRY(copy_entries(&s->shared.mem, &base->domains, &s->domains));
    s->trail = base->trail;
    s->n_stored = base->n_stored;
    s->segment->older = sc_shared_ref(base->segment);
    s->n_segments += base->n_segments;
    return NULL;
}

static void release_segment(struct sc_shared *shared) {
    sc_shared_unref(((struct sc_delta_segment *)shared)->older);
}

static struct sc_error *replay(struct replay *r, const struct sc_delta_snapshot *base,
                               const struct sc_delta_checkpoint *checkpoint) {
    const struct sc_delta_log *log = r->visitor.log;
    const int64_t first = base ? base->version + 1 : checkpoint ? checkpoint->version + 1 : 0;
    const struct sc_delta_commit *commits;
    struct sc_delta_snapshot *s = r->result;
    SC_TRY_ALLOC(s->segment = sc_shared_new(sizeof *s->segment, release_segment));
    s->n_segments = 1;
    r->segment = &s->segment->shared.mem;
    SC_TRY_ALLOC((s->root = sc_arena_str(&s->shared.mem, log->root)).p);
    SC_TRY(sc_delta_commit_range(log, first, s->version, &commits));
    if (base)
        SC_TRY(inherit(s, base));
    SC_TRY(sc_delta_read_commits(&r->visitor, commits, (size_t)(s->version + 1 - first)));
    if (checkpoint)
        SC_TRY(sc_delta_read_checkpoint(&r->visitor, checkpoint));
    if (!s->metadata.protocol.tree || !s->metadata.action.tree) {
        const char *path = sc_arena_str(&r->mem, checkpoint ? checkpoint->parts->path : commits->file.path).p;
        SC_TRY_ALLOC(path);
        return SC_ERR(DELTA_LOG_CORRUPT, {"path", path}, {"reason", "it lacks the action protocol or metaData"});
    }
    SC_TRY(sc_delta_metadata_parse(&s->shared.mem, log, &s->metadata));
    return collect_files(r, base);
}

static void release(struct sc_shared *shared) {
    sc_shared_unref(((struct sc_delta_snapshot *)shared)->segment);
}

struct sc_error *sc_delta_replay(const struct sc_delta_log *log, const struct sc_delta_snapshot *base,
                                 const struct sc_delta_checkpoint *checkpoint, int64_t version,
                                 struct sc_delta_snapshot **ret) {
    struct replay r = {{visit, .log = log}, sc_shared_new(sizeof **ret, release)};
    SC_TRY_ALLOC(r.result);
    r.result->version = version;
    struct sc_error *e = replay(&r, base, checkpoint);
    sc_arena_free(&r.mem);
    if (e)
        sc_shared_unref(r.result);
    else
        *ret = r.result;
    return e;
}

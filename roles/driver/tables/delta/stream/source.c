/* A trigger looks only at the end of the log and at the commits of its batch, however long the table's history is. */
#include "base/remote.h"
#include "base/uuid.h"
#include "private.h"
#include "roles/driver/session/vended.h"
#include "roles/common/storage/path.h"
#include "roles/common/value/string/regex.h"
#include "start.h"

#define LISTING_INTERVAL_MS 60000 /* only a listing shows commits behind a gap */
#define REMOTE_POLLING_MS 250     /* each look is a request, which may be billed */

/* ---- the end of the log ---- */

static struct sc_error *locate(struct sc_delta_stream *s, struct sc_run *x, struct sc_delta_table *ret) {
    if (!s->table)
        SC_TRY_ALLOC(s->table = sc_table_copy(&s->in->table));
    SC_TRY(sc_run_renew(x, SC_ACCESS_READ, &s->table));
    return sc_delta_table_locate(x, s->table, ret);
}

static struct sc_error *identify_table(struct sc_delta_stream *s, struct sc_delta_table *d) {
    const struct sc_delta_snapshot *now;
    SC_TRY(sc_delta_table_snapshot(d, SC_DELTA_LATEST, &now));
    const struct sc_str id = sc_json_get_text(now->metadata.action.tree, "id");
    if (!id.n)
        return SC_ERR(DELTA_LOG_CORRUPT, {"path", now->metadata.action.path}, {"reason", "its metaData has no id"});
    if (!s->table_id.p)
        SC_TRY_ALLOC((s->table_id = sc_arena_str(&s->mem, id)).p);
    if (!sc_str_eq(id, s->table_id))
        return SC_ERR(DELTA_SOURCE_REPLACED, {"path", d->log.root.p}, {"name", SC_F(SC_STR_FMT, SC_STR_ARG(id))},
                      {"detail", s->table_id.p});
    s->latest = now->version;
    s->stamp = now->stamp;
    return NULL;
}

/* While the newest known commit is the same file, the table is the same, and no later commit has been cleaned up. */
static struct sc_error *follow_log(struct sc_delta_stream *s, struct sc_delta_table *d) {
    const sc_ms now = sc_now(d->x->s->env.clock);
    const bool lists = sc_storage_kind(d->log.env.storage, d->log.root) == SC_STORAGE_OBJECTS ||
                       now - s->listed_at > LISTING_INTERVAL_MS;
    SC_TRY((lists ? sc_delta_log_list : sc_delta_log_probe)(&d->log, s->latest));
    if (lists)
        s->listed_at = now;
    if (sc_delta_stamp(&d->log, s->latest) != s->stamp)
        return identify_table(s, d);
    s->latest = d->log.latest;
    s->stamp = sc_delta_stamp(&d->log, s->latest);
    return NULL;
}

/* ---- choosing a batch ---- */

struct budget {
    int64_t files, bytes; /* that are left; the last file of a batch may exceed the bytes */
    bool is_used;
};

static bool has_room(const struct budget *b) {
    return b->files > 0 && b->bytes > 0;
}

static void spend(struct budget *b, const struct sc_data_file *file) {
    *b = (struct budget){b->files - 1, b->bytes < 0 ? b->bytes : b->bytes - (int64_t)file->size, true};
}

/* Returns how many of its files are done afterwards. */
static int64_t admit(struct budget *b, const struct sc_delta_version *v, int64_t n_done) {
    const bool is_first = !b->is_used;
    int64_t n = n_done;
    while (n < (int64_t)v->files.n && (v->is_indivisible || has_room(b)))
        spend(b, v->files.v[n++]);
    return v->is_indivisible && !is_first && (b->files < 0 || b->bytes < 0) ? n_done : n;
}

/* Only the start of a batch can be inside the version, and the rows before that are committed. */
static struct sc_error *stop_at_change(struct sc_delta_stream *s, const struct sc_delta_table *d,
                                       struct sc_delta_offset *at) {
    if (sc_delta_version_reached(*at) == at->version)
        return sc_delta_evolve(s, d);
    at->barrier = SC_DELTA_AT_CHANGE;
    return NULL;
}

static struct sc_error *advance(struct sc_delta_stream *s, struct sc_delta_table *d, struct sc_delta_offset *at) {
    if (at->barrier == SC_DELTA_AT_CHANGE) {
        at->barrier = SC_DELTA_AFTER_CHANGE;
        return NULL;
    }
    const int64_t last = s->context->trigger == SC_TRIGGER_INTERVAL ? s->latest : s->opened;
    struct budget b = {s->in->max_files, s->in->max_bytes};
    if (s->context->trigger == SC_TRIGGER_ONCE)
        b = (struct budget){INT64_MAX, INT64_MAX};
    while (at->version <= last) { /* a full batch still passes versions without files, as in Delta */
        SC_TRY(sc_delta_load_version(s, d, at));
        if (s->recent->change)
            return stop_at_change(s, d, at);
        at->barrier = SC_DELTA_NO_BARRIER;
        at->n_done = admit(&b, s->recent, at->n_done);
        if (at->n_done < (int64_t)s->recent->files.n)
            break;
        *at = (struct sc_delta_offset){at->version + 1};
    }
    return NULL;
}

static bool is_before(struct sc_delta_offset a, struct sc_delta_offset b) {
    if (a.version != b.version)
        return a.version < b.version;
    return a.n_done == b.n_done ? a.barrier < b.barrier : a.n_done < b.n_done;
}

/* The version whose definition the rows before this offset have. */
static int64_t version_read(struct sc_delta_offset at) {
    return at.n_done || at.is_snapshot ? at.version : at.version - 1;
}

static struct sc_error *offer(struct sc_stream_source *source, struct sc_run *x, struct sc_str start, sc_ms wait_ms,
                              struct sc_source_offer *ret) {
    struct sc_delta_stream *s = (struct sc_delta_stream *)source;
    struct sc_delta_offset from;
    struct sc_delta_table d;
    (void)wait_ms;
    *ret = (struct sc_source_offer){0};
    SC_TRY(locate(s, x, &d));
    if ((d.log.committer || sc_storage_is_remote(d.log.env.storage, d.log.root)) &&
        !sc_conf_get(&x->s->conf, "spark.sql.streaming.pollingDelay"))
        ret->retry_ms = REMOTE_POLLING_MS;
    SC_TRY(follow_log(s, &d));
    SC_TRY(start.p ? sc_delta_offset_parse(s, &d, start, &from) : sc_delta_choose_start(s, &d, &from));
    SC_TRY(sc_delta_begin_tracking(s, &d, start.p ? version_read(from) : SC_MIN(from.version, s->latest)));
    if (start.p)
        SC_TRY(sc_delta_check_resumable(s, &d, from));
    struct sc_delta_offset to = from;
    SC_TRY(advance(s, &d, &to));
    if (!is_before(from, to))
        return NULL;
    if (!start.p) {
        SC_TRY(sc_delta_offset_text(s, x->a, from, &start));
        SC_TRY(sc_delta_write_start(s->context, start));
    }
    return sc_delta_offset_text(s, x->a, to, &ret->end);
}

/* ---- reading it ---- */

static struct sc_error *add_file(const struct sc_delta_stream *s, const struct sc_delta_table *d,
                                 const struct sc_data_file *file, struct sc_delta_changes *to) {
    bool is_excluded = false;
    if (s->excluded) {
        struct sc_str uri = sc_str_c(sc_delta_file_of(file)->uri);
        SC_TRY(sc_regex_find(s->excluded, d->x->a, &uri, &is_excluded));
    }
    return is_excluded || sc_vec_push(d->x->a, &to->files, file) ? NULL : sc_error_no_memory();
}

static struct sc_error *collect_files(struct sc_delta_stream *s, struct sc_delta_table *d, struct sc_str start,
                                      struct sc_str end, struct sc_delta_changes *ret) {
    struct sc_delta_offset at, to;
    SC_TRY(sc_delta_offset_parse(s, d, end, &to));
    SC_TRY(start.p ? sc_delta_offset_parse(s, d, start, &at) : sc_delta_load_start(s, d, to, &at));
    if (is_before(to, at) || to.is_snapshot != (at.is_snapshot && at.version == to.version))
        return SC_ERR(DELTA_SOURCE_OFFSET, {"path", d->log.root.p}, {"name", SC_F(SC_STR_FMT, SC_STR_ARG(end))});
    SC_TRY(sc_delta_begin_tracking(s, d, version_read(to)));
    for (; is_before(at, to); at = (struct sc_delta_offset){at.version + 1}) {
        SC_TRY(sc_delta_load_version(s, d, &at));
        if (s->recent->change && is_before((struct sc_delta_offset){at.version, .barrier = SC_DELTA_AT_CHANGE}, to))
            return sc_delta_evolve(s, d);
        if (s->recent->files.n)
            SC_TRY(sc_hold_add(&d->x->r->hold, sc_shared_ref(s->recent)));
        const int64_t n_wanted = at.version < to.version ? INT64_MAX : at.version == to.version ? to.n_done : 0;
        for (; at.n_done < SC_MIN((int64_t)s->recent->files.n, n_wanted); at.n_done++)
            SC_TRY(add_file(s, d, s->recent->files.v[at.n_done], ret));
    }
    return follow_log(s, d); /* the table may have been replaced meanwhile */
}

static struct sc_error *read_batch(struct sc_stream_source *source, struct sc_run *x, struct sc_str start,
                                   struct sc_str end, const struct sc_relation **ret) {
    struct sc_delta_stream *s = (struct sc_delta_stream *)source;
    struct sc_relation *r = SC_NEW(x->a, struct sc_relation);
    struct sc_delta_changes batch = {0};
    struct sc_delta_table d;
    char id[SC_UUID_CHARS] = ""; /* so that no cache of the table or of another batch stands in for this one */
    SC_TRY_ALLOC(*ret = r);
    SC_TRY(sc_uuid_new(id));
    SC_TRY(locate(s, x, &d));
    if (end.p && !sc_str_eq(start, end))
        SC_TRY(collect_files(s, &d, start, end, &batch));
    struct sc_delta_snapshot *subset = SC_NEW(x->a, struct sc_delta_snapshot);
    SC_TRY_ALLOC(subset);
    *subset = (struct sc_delta_snapshot){.stamp = sc_hash_bytes(id, sizeof id),
                                         .metadata = s->in->described->metadata,
                                         .files = batch.files.v,
                                         .n_files = (uint32_t)batch.files.n};
    SC_TRY(sc_delta_relation(&d, subset, d.reads_changes ? &batch : NULL, r));
    r->name = s->context->input->relation.name;
    return NULL;
}

/* ---- lifetime ---- */

static void close_source(struct sc_stream_source *source) {
    struct sc_delta_stream *s = (struct sc_delta_stream *)source;
    sc_shared_unref(s->table);
    sc_shared_unref(s->recent);
    sc_regex_close(s->excluded);
    sc_arena_free(&s->mem);
    free(s);
}

static struct sc_error *prepare(struct sc_delta_stream *s, struct sc_run *x) {
    struct sc_delta_table d;
    SC_TRY(locate(s, x, &d));
    SC_TRY(identify_table(s, &d));
    s->opened = s->latest;
    s->listed_at = sc_now(x->s->env.clock);
    s->defined_at = s->in->described->version;
    if (s->in->tracking.directory.p)
        SC_TRY(sc_delta_open_tracking(s, &d));
    return s->in->excluded.p ? sc_regex_open(s->in->excluded, "excludeRegex", &s->excluded) : NULL;
}

struct sc_error *sc_delta_open_source(struct sc_run *x, const struct sc_source_context *context,
                                      struct sc_stream_source **ret) {
    struct sc_delta_stream *s = malloc(sizeof *s);
    SC_TRY_ALLOC(s);
    *s = (struct sc_delta_stream){{context->input->relation.name.p, offer, read_batch, .close = close_source},
                                  .context = context,
                                  .in = context->input->details,
                                  .first.version = -1};
    struct sc_error *e = prepare(s, x);
    if (e)
        close_source(&s->source);
    *ret = e ? NULL : &s->source;
    return e;
}

/* Schema tracking: a stream reads with the newest definition of its schema log, and ends when it adds another.
 * Only a running query writes that log, since it holds the checkpoint's lock. */
#include "private.h"
#include "roles/common/conf/flag.h"
#include "roles/common/storage/path.h"

#define IS_ENABLED SC_DELTA_STREAMING "schemaTracking.enabled"
#define MERGES_CHANGES SC_DELTA_STREAMING "schemaTracking.mergeConsecutiveSchemaChanges.enabled"
#define CHECKS_SOURCE SC_DELTA_STREAMING "schemaTracking.metadataPathCheck.enabled"
#define MAY_BE_OUTSIDE SC_DELTA_STREAMING "allowSchemaLocationOutsideCheckpointLocation"

/* ---- the DataFrame's definition ---- */

struct lookahead {
    struct sc_delta_visitor visitor;
    struct sc_delta_metadata metadata;
    bool is_redefined, has_files;
};

static struct sc_error *look_at(struct sc_delta_visitor *v, const struct sc_json_tree *action) {
    struct lookahead *l = SC_CONTAINER_OF(v, struct lookahead, visitor);
    const bool is_protocol = sc_str_eqc(action->key, "protocol");
    if (sc_str_eqc(action->key, "add") || sc_str_eqc(action->key, "remove") || sc_str_eqc(action->key, "cdc"))
        l->has_files = v->skips_rest = true;
    if (!is_protocol && !sc_str_eqc(action->key, "metaData"))
        return NULL;
    l->is_redefined = true;
    return sc_delta_keep_action(v, action, v->log->a, is_protocol ? &l->metadata.protocol : &l->metadata.action);
}

/* Commits that only change the definition, one after the other, need a single restart. */
static struct sc_error *merge_changes(struct sc_delta_table *d, struct sc_delta_schema_entry *entry) {
    const struct sc_delta_commit *commit;
    SC_TRY(sc_delta_log_list(&d->log, entry->version));
    for (int64_t version = entry->version; (commit = sc_delta_find_commit(&d->log, version)); version++) {
        struct lookahead l = {{look_at, .log = &d->log}, entry->metadata};
        SC_TRY(sc_delta_read_commits(&l.visitor, commit, 1));
        if (l.has_files || !l.is_redefined)
            break;
        entry->metadata = l.metadata;
        entry->version = version;
    }
    return sc_delta_metadata_parse(d->x->a, &d->log, &entry->metadata);
}

/* The first entry has none before it, so a change that was merged into it would need nobody's consent. */
static struct sc_error *look_ahead(struct sc_delta_table *d, struct sc_delta_schema_entry *entry) {
    struct sc_delta_schema_entry merged = *entry;
    struct sc_delta_schema_change change = {0};
    SC_TRY(merge_changes(d, &merged));
    if (entry->previous < 0)
        SC_TRY(sc_delta_find_schema_change(d->x->a, &entry->metadata, &merged.metadata, &change));
    if (!change.example[SC_DELTA_RENAMED] && !change.example[SC_DELTA_DROPPED] && !change.example[SC_DELTA_RETYPED])
        *entry = merged;
    return NULL;
}

static struct sc_error *locate_log(struct sc_run *x, struct sc_str table_id, struct sc_delta_tracking *t) {
    SC_TRY(sc_run_locate(x, &t->location));
    SC_TRY(sc_path_normalize(x->a, &t->location));
    while (t->location.n > 1 && t->location.p[t->location.n - 1] == '/')
        t->location.n--;
    t->directory =
        sc_str_c(sc_arena_printf(x->a, SC_STR_FMT "/_schema_log_" SC_STR_FMT "%s" SC_STR_FMT, SC_STR_ARG(t->location),
                                 SC_STR_ARG(table_id), t->id.p ? "_" : "", (int)t->id.n, t->id.p ? t->id.p : ""));
    return t->directory.p ? NULL : sc_error_no_memory();
}

struct sc_error *sc_delta_describe_tracked(struct sc_delta_table *d, struct sc_delta_input *in) {
    const struct sc_delta_metadata *latest = &in->described->metadata;
    const struct sc_str id = sc_json_get_text(latest->action.tree, "id");
    struct sc_delta_schema_entry entry;
    if (!sc_conf_flag(&d->x->s->conf, IS_ENABLED, true))
        return SC_ERR(DELTA_SOURCE_OPTION, {"path", d->log.root.p}, {"name", "schemaTrackingLocation"},
                      {"detail", "left out while " IS_ENABLED " is false"});
    if (!id.n || memchr(id.p, '/', id.n))
        return SC_ERR(DELTA_LOG_CORRUPT, {"path", latest->action.path}, {"reason", "its metaData has no valid id"});
    SC_TRY(locate_log(d->x, id, &in->tracking));
    const struct sc_delta_schema_log log = {d->x->reader.storage, in->tracking.directory};
    SC_TRY(sc_delta_read_schema_entry(&log, d, latest, SC_DELTA_NEWEST_ENTRY, &entry));
    in->tracking.entry = entry.number;
    if (entry.number < 0)
        return NULL;
    if (sc_conf_flag(&d->x->s->conf, MERGES_CHANGES, true))
        SC_TRY(look_ahead(d, &entry));
    struct sc_delta_snapshot *tracked = SC_NEW(d->x->a, struct sc_delta_snapshot);
    SC_TRY_ALLOC(tracked);
    *tracked = (struct sc_delta_snapshot){.root = d->log.root, .version = entry.version, .metadata = entry.metadata};
    in->described = tracked;
    return NULL;
}

/* ---- the query's log ---- */

static struct sc_error *append(struct sc_delta_stream *s, const struct sc_delta_table *d, int64_t previous,
                               int64_t version, const struct sc_delta_metadata *m) {
    const struct sc_delta_schema_entry entry = {s->n_entries, previous, version, s->uri, *m};
    SC_TRY(sc_delta_write_schema_entry(&s->schema_log, d->x->a, &entry));
    s->n_entries++;
    s->defined_at = version;
    return NULL;
}

static struct sc_error *check_location(const struct sc_delta_stream *s, struct sc_run *x) {
    const struct sc_str checkpoint = sc_path_parent(sc_path_parent(s->context->directory));
    const struct sc_str location = s->in->tracking.location;
    if (sc_path_is_within(location, checkpoint, NULL) || sc_conf_flag(&x->s->conf, MAY_BE_OUTSIDE, false))
        return NULL;
    return SC_ERR(DELTA_SOURCE_LOG_OUTSIDE, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(location))},
                  {"name", SC_F(SC_STR_FMT, SC_STR_ARG(checkpoint))});
}

/* Makes the DataFrame's definition the newest of the log, which may have grown since that was created. */
static struct sc_error *adopt(struct sc_delta_stream *s, const struct sc_delta_table *d,
                              const struct sc_delta_schema_entry *newest) {
    const struct sc_delta_snapshot *own = s->in->described;
    bool differs;
    s->n_entries = newest->number + 1;
    s->defined_at = newest->version;
    SC_TRY(sc_delta_sync_schema_files(&s->schema_log));
    if (newest->number == s->in->tracking.entry && newest->version < own->version)
        return append(s, d, newest->previous, own->version, &own->metadata);
    SC_TRY(sc_delta_definitions_differ(d->x->a, &newest->metadata, &own->metadata, &differs));
    return differs ? SC_DELTA_VERSION_ERR(d, DELTA_SOURCE_STALE, newest->version) : NULL;
}

struct sc_error *sc_delta_open_tracking(struct sc_delta_stream *s, struct sc_delta_table *d) {
    const struct sc_delta_metadata *own = &s->in->described->metadata;
    struct sc_delta_schema_entry newest, previous;
    SC_TRY(check_location(s, d->x));
    SC_TRY(sc_run_location(d->x, s->context->directory, &s->uri));
    SC_TRY_ALLOC((s->uri = sc_arena_str(&s->mem, s->uri)).p);
    s->schema_log = (struct sc_delta_schema_log){s->context->storage, s->in->tracking.directory};
    const struct sc_str id = sc_json_get_text(own->action.tree, "id");
    if (!sc_str_eq(id, s->table_id))
        return SC_ERR(DELTA_SOURCE_REPLACED, {"path", d->log.root.p}, {"name", s->table_id.p},
                      {"detail", SC_F(SC_STR_FMT, SC_STR_ARG(id))});
    SC_TRY(sc_delta_read_schema_entry(&s->schema_log, d, own, SC_DELTA_NEWEST_ENTRY, &newest));
    if (newest.number < 0)
        return NULL;
    if (!sc_str_eq(newest.source, s->uri) && sc_conf_flag(&d->x->s->conf, CHECKS_SOURCE, true))
        return SC_ERR(DELTA_SOURCE_LOG_SHARED, {"path", s->schema_log.directory.p},
                      {"name", SC_F(SC_STR_FMT, SC_STR_ARG(newest.source))});
    SC_TRY(adopt(s, d, &newest));
    if (newest.previous < 0)
        return NULL;
    SC_TRY(sc_delta_read_schema_entry(&s->schema_log, d, own, newest.previous, &previous));
    return sc_delta_check_consent(s, d, &previous);
}

struct sc_error *sc_delta_begin_tracking(struct sc_delta_stream *s, struct sc_delta_table *d, int64_t version) {
    const struct sc_delta_snapshot *first;
    bool differs;
    if (!s->schema_log.storage || s->n_entries)
        return NULL;
    SC_TRY(sc_delta_log_list(&d->log, 0));
    const int64_t oldest = d->log.commits.n ? d->log.commits.v->version : d->log.latest;
    SC_TRY(sc_delta_definition_at(d, SC_MAX(version, oldest), &first));
    SC_TRY(sc_delta_definitions_differ(d->x->a, &first->metadata, &s->in->described->metadata, &differs));
    SC_TRY(append(s, d, -1, first->version, &first->metadata));
    return differs ? SC_DELTA_VERSION_ERR(d, DELTA_SOURCE_EVOLUTION, first->version) : NULL;
}

struct sc_error *sc_delta_evolve(struct sc_delta_stream *s, const struct sc_delta_table *d) {
    SC_TRY(append(s, d, s->n_entries - 1, s->recent->number, s->recent->change));
    return SC_DELTA_VERSION_ERR(d, DELTA_SOURCE_EVOLUTION, s->recent->number);
}

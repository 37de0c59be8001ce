/* Delta's rules for whether a transaction may follow commits that it has not seen. */
#include "commit.h"
#include "roles/driver/tables/delta/write/definition.h"
#include "roles/driver/tables/delta/write/files.h"

struct winners {
    struct sc_delta_visitor visitor;
    struct sc_delta_transaction *t;
    struct sc_data_files added;
    struct sc_map removed;    /* by key */
    const char *used_feature; /* that the transaction drops; NULL: none */
    /* Of the commit at hand. */
    size_t first_added;
    bool is_blind_append, has_metadata;
};

bool sc_delta_is_blind_append(const struct sc_delta_transaction *t) {
    return !t->reads_all && !t->reads_added_partitions && !t->queries.n && !t->removed.n;
}

enum sc_delta_isolation sc_delta_isolation_of(const struct sc_delta_transaction *t) {
    if (t->is_redefined || t->reads_other_version)
        return SC_DELTA_SERIALIZABLE;
    if (t->only_rearranges)
        return SC_DELTA_SNAPSHOT_ISOLATION;
    return sc_str_ieqc(sc_json_get_text(&t->properties, "delta.isolationLevel"), "WriteSerializable")
               ? SC_DELTA_WRITE_SERIALIZABLE
               : SC_DELTA_SERIALIZABLE;
}

static struct sc_error *conflict(const struct sc_delta_transaction *t, enum sc_error_class cls, int64_t first,
                                 int64_t last) {
    return sc_delta_error(t, cls,
                          (const char *[2]){first == last
                                                ? SC_F("version %" PRId64, last)
                                                : SC_F("one of the versions %" PRId64 " to %" PRId64, first, last)});
}

static struct sc_error *visit_domain(struct winners *w, const struct sc_json_tree *action) {
    const struct sc_str domain = sc_json_get_text(action, "domain");
    const struct sc_json_tree *configuration;
    if (w->t->is_reclustered && sc_str_eqc(domain, SC_DELTA_CLUSTERING_DOMAIN))
        return conflict(w->t, SC_E_DELTA_CONCURRENT_TRANSACTION, w->visitor.version, w->visitor.version);
    if (!sc_str_eqc(domain, SC_DELTA_ROW_TRACKING_DOMAIN))
        return NULL;
    SC_TRY(sc_json_tree_parse(w->visitor.scratch, sc_json_get_text(action, "configuration"), &configuration));
    w->t->last_row_id = SC_MAX(w->t->last_row_id, sc_json_get_integer(configuration, "rowIdHighWaterMark", -1));
    return NULL;
}

static struct sc_error *visit_file(struct winners *w, const struct sc_json_tree *action) {
    struct sc_arena *a = w->visitor.log->a;
    struct sc_data_file *file;
    struct sc_str key;
    if (sc_str_eqc(action->key, "remove")) {
        SC_TRY(sc_delta_file_key(&w->visitor, action, &key));
        return sc_map_put(a, &w->removed, key, w) ? NULL : sc_error_no_memory();
    }
    if (sc_str_eqc(sc_json_get_text(action, "dataChange"), "false") && !w->t->is_replaced)
        return NULL;
    SC_TRY(sc_delta_data_file(&w->visitor, action, a, &file));
    return sc_vec_push(a, &w->added, file) ? NULL : sc_error_no_memory();
}

static bool has_delta_properties_of(const struct sc_json_tree *metadata, const struct sc_json_tree *other) {
    for (const struct sc_json_tree *p = sc_json_get_first(other, "configuration"); p; p = p->next) {
        const struct sc_json_tree *same = sc_json_member(sc_json_get(metadata, "configuration"), p->key);
        if (sc_delta_key_after(p->key, "delta.").p && (!same || !sc_str_eq(same->text, p->text)))
            return false;
    }
    return true;
}

static bool has_same_partitioning(const struct sc_json_tree *metadata, const struct sc_json_tree *other) {
    const struct sc_json_tree *a = sc_json_get_first(metadata, "partitionColumns"),
                              *b = sc_json_get_first(other, "partitionColumns");
    for (; a && b && sc_str_eq(a->text, b->text); a = a->next)
        b = b->next;
    return !a && !b;
}

/* Programs label a table while a stream writes to it. Spark fails the batch that this overlaps, but the table's comment
 * and the users' own properties have no bearing on appended files. VACUUM reads and removes nothing either, but must
 * not follow a RESTORE, which makes old files live again. */
static bool can_follow_metadata(const struct sc_delta_transaction *t, const struct sc_json_tree *now) {
    const struct sc_json_tree *before = t->snapshot->metadata.action.tree;
    const bool writes_rows = !strcmp(t->operation, "WRITE") || !strcmp(t->operation, "STREAMING UPDATE");
    return writes_rows && sc_delta_is_blind_append(t) && !t->is_redefined &&
           sc_str_eq(sc_json_get_text(now, "id"), sc_json_get_text(before, "id")) &&
           sc_str_eq(sc_json_get_text(now, "schemaString"), sc_json_get_text(before, "schemaString")) &&
           has_same_partitioning(now, before) && has_delta_properties_of(now, before) &&
           has_delta_properties_of(before, now);
}

/* These two features can be used without a change of the metadata, which would conflict by itself. */
static void note_dropped_feature(struct winners *w, const struct sc_json_tree *action) {
    const bool has_vector = sc_str_eqc(action->key, "add") && sc_json_get_first(action, "deletionVector");
    const bool has_domain =
        sc_str_eqc(action->key, "domainMetadata") && !sc_str_eqc(sc_json_get_text(action, "removed"), "true");
    const enum sc_delta_feature_id used =
        has_vector ? SC_DELTA_FEATURE_DELETION_VECTORS : SC_DELTA_FEATURE_DOMAIN_METADATA;
    if ((has_vector || has_domain) && !(w->t->features >> used & 1) && !strcmp(w->t->operation, "DROP FEATURE"))
        w->used_feature = sc_delta_features[used].name;
}

static struct sc_error *visit(struct sc_delta_visitor *v, const struct sc_json_tree *action) {
    struct winners *w = SC_CONTAINER_OF(v, struct winners, visitor);
    note_dropped_feature(w, action);
    sc_delta_trail_visit(&w->t->trail, v, action);
    if (sc_str_eqc(action->key, "add") || sc_str_eqc(action->key, "remove"))
        return sc_delta_is_blind_append(w->t) ? NULL : visit_file(w, action);
    if (sc_str_eqc(action->key, "protocol"))
        return conflict(w->t, SC_E_DELTA_PROTOCOL_CHANGED, v->version, v->version);
    if (sc_str_eqc(action->key, "txn") && w->t->app_id.p && sc_str_eq(sc_json_get_text(action, "appId"), w->t->app_id))
        return conflict(w->t, SC_E_DELTA_CONCURRENT_TRANSACTION, v->version, v->version);
    if (sc_str_eqc(sc_json_get_text(action, "operation"), "VACUUM START") && !strcmp(w->t->operation, "RESTORE") &&
        w->t->added.n) /* which may be deleting those files */
        return conflict(w->t, SC_E_DELTA_CONCURRENT_DELETE_READ, v->version, v->version);
    w->has_metadata |= sc_str_eqc(action->key, "metaData") && !can_follow_metadata(w->t, action);
    w->is_blind_append |=
        sc_str_eqc(action->key, "commitInfo") && sc_str_eqc(sc_json_get_text(action, "isBlindAppend"), "true");
    return sc_str_eqc(action->key, "domainMetadata") ? visit_domain(w, action) : NULL;
}

static struct sc_error *end_commit(struct sc_delta_visitor *v) {
    struct winners *w = SC_CONTAINER_OF(v, struct winners, visitor);
    const enum sc_delta_isolation level = sc_delta_isolation_of(w->t);
    if (level == SC_DELTA_SNAPSHOT_ISOLATION || (level == SC_DELTA_WRITE_SERIALIZABLE && w->is_blind_append))
        w->added.n = w->first_added;
    w->first_added = w->added.n;
    w->is_blind_append = false;
    return w->has_metadata ? conflict(w->t, SC_E_DELTA_METADATA_CHANGED, v->version, v->version) : NULL;
}

static struct sc_error *would_read(const struct sc_delta_transaction *t, struct sc_data_files files, bool *ret) {
    struct sc_data_files replaced = {0};
    if (t->reads_added_partitions)
        SC_TRY(sc_delta_in_added_partitions(t, files, &replaced));
    *ret = replaced.n || (files.n && t->reads_all);
    for (size_t i = 0; files.n && !*ret && i < t->queries.n; i++)
        SC_TRY(sc_file_set_would_read(t->x, t->queries.v[i], t->table.log.root, files, ret));
    return NULL;
}

static struct sc_error *removed_among(const struct winners *w, struct sc_data_files files, struct sc_data_files *ret) {
    *ret = (struct sc_data_files){0};
    for (size_t i = 0; w->removed.live && i < files.n; i++) {
        struct sc_str key;
        SC_TRY(sc_delta_data_file_key(w->visitor.log->a, files.v[i], &key));
        if (sc_map_get(&w->removed, key))
            SC_TRY_ALLOC(sc_vec_push(w->visitor.log->a, ret, files.v[i]));
    }
    return NULL;
}

struct sc_error *sc_delta_rebase(struct sc_delta_transaction *t, const struct sc_delta_log *log) {
    struct winners w = {{visit, end_commit, log}, t};
    const struct sc_delta_commit *commits;
    struct sc_data_files gone;
    bool is_read;
    if (!t->snapshot)
        return conflict(t, SC_E_DELTA_PROTOCOL_CHANGED, 0, 0);
    SC_TRY(sc_delta_commit_range(log, t->version, log->latest, &commits));
    SC_TRY(sc_delta_read_commits(&w.visitor, commits, (size_t)(log->latest + 1 - t->version)));
    if (w.used_feature)
        return SC_DELTA_ERR(t, DROP_CONFLICT, w.used_feature);
    SC_TRY(would_read(t, w.added, &is_read));
    if (is_read)
        return conflict(t, SC_E_DELTA_CONCURRENT_APPEND, t->version, log->latest);
    SC_TRY(removed_among(&w, sc_delta_live_files(t), &gone));
    SC_TRY(would_read(t, gone, &is_read));
    if (is_read)
        return conflict(t, SC_E_DELTA_CONCURRENT_DELETE_READ, t->version, log->latest);
    SC_TRY(removed_among(&w, t->removed, &gone));
    if (gone.n)
        return conflict(t, SC_E_DELTA_CONCURRENT_DELETE_DELETE, t->version, log->latest);
    t->version = log->latest + 1;
    return NULL;
}

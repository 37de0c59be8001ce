/* The lines of a commit. */
#include "base/json_writer.h"
#include "commit.h"
#include "roles/driver/tables/delta/write/definition.h"
#include "roles/driver/tables/delta/write/files.h"
#include "roles/common/value/text.h"

static void open_action(struct sc_buf *b, const char *kind) {
    sc_json_open(b, NULL, '{');
    sc_json_open(b, kind, '{');
}

static void close_action(struct sc_buf *b) {
    sc_put_bytes(b, "}}\n", 3);
}

static void put_texts(struct sc_buf *b, const char *name, const struct sc_json_tree *object) {
    sc_json_open(b, name, '{');
    for (const struct sc_json_tree *member = object->first; member; member = member->next) {
        sc_json_key(b, member->key);
        sc_json_nullable(b, NULL, member->kind == JK_NULL ? (struct sc_str){0} : member->text);
    }
    sc_json_close(b, '}');
}

/* By its txnId, the file differs from every other writer's. */
static void put_info(struct sc_buf *b, const struct sc_delta_transaction *t, int64_t time_ms) {
    static const char *const levels[] = {"Serializable", "WriteSerializable", "SnapshotIsolation"};
    open_action(b, "commitInfo");
    if (sc_delta_is_on(t, "delta.enableInCommitTimestamps"))
        sc_json_int(b, "inCommitTimestamp", time_ms);
    sc_json_int(b, "timestamp", time_ms);
    if (t->x->s->env.is_verified)
        sc_json_str(b, "userName", t->x->env.user);
    sc_json_string(b, "operation", t->operation);
    put_texts(b, "operationParameters", &t->parameters);
    if (t->snapshot)
        sc_json_int(b, "readVersion", t->snapshot->version);
    sc_json_string(b, "isolationLevel", levels[sc_delta_isolation_of(t)]);
    sc_json_bool(b, "isBlindAppend", sc_delta_is_blind_append(t));
    put_texts(b, "operationMetrics", &t->metrics);
    if (t->user_metadata.p)
        sc_json_str(b, "userMetadata", t->user_metadata);
    if (sc_delta_is_on(t, "delta.enableRowTracking") && !(t->change->insert && t->only_rearranges && t->removed.n))
        sc_json_literal(b, "tags", "{\"delta.rowTracking.preserved\":\"true\"}");
    sc_json_string(b, "engineInfo", "sparkc/" SC_VERSION);
    sc_json_string(b, "txnId", t->id.text);
    if (!t->table.log.committer)
        sc_delta_trail_put(b, &t->trail, t->version);
    close_action(b);
}

/* ---- files ---- */

static void open_file_action(struct sc_buf *b, const char *kind, const struct sc_delta_metadata *m,
                             const struct sc_data_file *file, bool changes_data) {
    open_action(b, kind);
    sc_json_string(b, "path", sc_delta_file_of(file)->uri);
    sc_json_open(b, "partitionValues", '{');
    for (uint32_t i = 0; i < m->n_partition; i++) {
        const struct sc_str name = m->columns.children[m->partition[i]].physical_name;
        sc_json_key(b, name);
        sc_json_nullable(b, NULL, sc_delta_constant(file, name));
    }
    sc_json_close(b, '}');
    sc_json_uint(b, "size", file->size);
    sc_json_bool(b, "dataChange", changes_data);
    if (file->deleted)
        sc_json_literal(b, "deletionVector", sc_delta_file_of(file)->vector);
}

/* False if the file lacks it. */
static bool put_constant(struct sc_buf *b, const char *member, const struct sc_data_file *file, const char *name) {
    const struct sc_str text = sc_delta_constant(file, sc_str_c(name));
    int64_t value;
    if (!text.n || !sc_parse_i64(text, false, &value))
        return false;
    sc_json_int(b, member, value);
    return true;
}

static void put_remove(struct sc_buf *b, const struct sc_delta_transaction *t, const struct sc_data_file *file,
                       int64_t time_ms) {
    open_file_action(b, "remove", &t->snapshot->metadata, file, !t->only_rearranges);
    sc_json_int(b, "deletionTimestamp", time_ms);
    sc_json_bool(b, "extendedFileMetadata", true);
    put_constant(b, "baseRowId", file, SC_DELTA_BASE_ROW_ID);
    put_constant(b, "defaultRowCommitVersion", file, SC_DELTA_DEFAULT_ROW_VERSION);
    close_action(b);
}

/* A file of deletion vectors has no partition, and the log does not know its size. */
static void put_vector_tombstone(struct sc_buf *b, struct sc_str uri, int64_t time_ms) {
    open_action(b, "remove");
    sc_json_str(b, "path", uri);
    sc_json_int(b, "deletionTimestamp", time_ms);
    sc_json_bool(b, "dataChange", false);
    close_action(b);
}

/* `last_row_id` is NULL without row tracking. */
static struct sc_error *put_add(struct sc_buf *b, const struct sc_delta_transaction *t, const struct sc_data_file *file,
                                int64_t *last_row_id) {
    open_file_action(b, "add", &t->metadata, file, !t->only_rearranges);
    sc_json_int(b, "modificationTime", file->mtime_us / 1000);
    if (file->statistics.n)
        sc_json_str(b, "stats", file->statistics);
    if (sc_delta_file_of(file)->tags) {
        sc_json_literal(b, "tags", sc_delta_file_of(file)->tags);
        sc_json_string(b, "clusteringProvider", sc_delta_file_of(file)->clustering_provider);
    }
    if (last_row_id && !put_constant(b, "baseRowId", file, SC_DELTA_BASE_ROW_ID)) {
        if (file->rows < 0)
            return SC_DELTA_ERR(t, ROW_IDS_NEED_COUNTS, file->path.p);
        if (*last_row_id >= INT64_MAX - file->rows)
            return SC_DELTA_ERR(t, NOT_ALLOWED, "further rows, since it has no row IDs left");
        sc_json_int(b, "baseRowId", *last_row_id + 1);
        *last_row_id += file->rows;
    }
    if (last_row_id && (t->change->kind == SC_CHANGE_CLONE || /* whose versions are another table's */
                        !put_constant(b, "defaultRowCommitVersion", file, SC_DELTA_DEFAULT_ROW_VERSION)))
        sc_json_int(b, "defaultRowCommitVersion", t->version);
    close_action(b);
    return NULL;
}

/* ---- the rest ---- */

static void put_domain(struct sc_buf *b, const char *domain, struct sc_str configuration) {
    open_action(b, "domainMetadata");
    sc_json_string(b, "domain", domain);
    sc_json_str(b, "configuration", configuration);
    sc_json_bool(b, "removed", false);
    close_action(b);
}

static void put_physical_path(struct sc_buf *b, const struct sc_delta_column *c) {
    if (c->parent->parent)
        put_physical_path(b, c->parent);
    sc_json_str(b, NULL, sc_delta_physical_name(c));
}

static struct sc_error *put_clustering(struct sc_buf *to, const struct sc_delta_transaction *t) {
    struct sc_buf b = {0};
    struct sc_str text;
    sc_json_open(&b, NULL, '{');
    sc_json_open(&b, "clusteringColumns", '[');
    SC_DELTA_EACH(c, t->clustering) {
        sc_json_open(&b, NULL, '[');
        put_physical_path(&b, c);
        sc_json_close(&b, ']');
    }
    sc_json_close(&b, ']');
    sc_json_close(&b, '}');
    SC_TRY(sc_buf_finish(&b, t->a, &text));
    put_domain(to, SC_DELTA_CLUSTERING_DOMAIN, text);
    return NULL;
}

static struct sc_error *put_definition(struct sc_buf *b, struct sc_delta_transaction *t, int64_t time_ms) {
    struct sc_str text;
    if (t->snapshot && sc_delta_is_on(t, "delta.enableInCommitTimestamps") &&
        !sc_delta_is_enabled(&t->snapshot->metadata, "delta.enableInCommitTimestamps")) {
        SC_TRY(sc_delta_set_text(t->a, &t->properties, SC_DELTA_STAMPED_SINCE("Version"),
                                 sc_str_c(SC_F("%" PRId64, t->version))));
        SC_TRY(sc_delta_set_text(t->a, &t->properties, SC_DELTA_STAMPED_SINCE("Timestamp"),
                                 sc_str_c(SC_F("%" PRId64, time_ms))));
    } else if (sc_delta_is_on(t, "delta.enableInCommitTimestamps")) { /* a replacement or clone has lost them, or has
                                                                         another table's */
        const struct sc_json_tree *old = t->snapshot ? t->snapshot->metadata.properties : NULL;
        SC_TRY(sc_delta_set_text(t->a, &t->properties, SC_DELTA_STAMPED_SINCE("Version"),
                                 sc_json_get_text(old, SC_DELTA_STAMPED_SINCE("Version"))));
        SC_TRY(sc_delta_set_text(t->a, &t->properties, SC_DELTA_STAMPED_SINCE("Timestamp"),
                                 sc_json_get_text(old, SC_DELTA_STAMPED_SINCE("Timestamp"))));
    }
    if (t->protects_history)
        SC_TRY(
            sc_delta_set_text(t->a, &t->properties, SC_DELTA_PROTECTED_BEFORE, sc_str_c(SC_F("%" PRId64, t->version))));
    SC_TRY(sc_delta_metadata_json(t, &text));
    sc_put_fmt(b, "{\"metaData\":%s}\n", text.p);
    SC_TRY(sc_delta_protocol_json(t, &text));
    if (!t->snapshot || t->features != t->old_features)
        sc_put_fmt(b, "{\"protocol\":%s}\n", text.p);
    return t->is_reclustered && t->features & SC_DELTA_BIT(CLUSTERING) ? put_clustering(b, t) : NULL;
}

struct sc_error *sc_delta_put_actions(struct sc_delta_transaction *t, int64_t time_ms, struct sc_buf *to) {
    const bool tracks_rows =
        t->features & SC_DELTA_BIT(ROW_TRACKING) && !sc_delta_is_on(t, "delta.rowTrackingSuspended");
    int64_t last_row_id = t->last_row_id;
    put_info(to, t, time_ms);
    if (t->is_redefined)
        SC_TRY(put_definition(to, t, time_ms));
    if (t->app_id.p) {
        open_action(to, "txn");
        sc_json_str(to, "appId", t->app_id);
        sc_json_int(to, "version", t->app_version);
        sc_json_int(to, "lastUpdated", time_ms);
        close_action(to);
    }
    for (size_t i = 0; i < t->added.n; i++)
        SC_TRY(put_add(to, t, t->added.v[i], tracks_rows ? &last_row_id : NULL));
    for (size_t i = 0; i < t->removed.n; i++)
        put_remove(to, t, t->removed.v[i], time_ms);
    for (size_t i = 0; i < t->removed_vectors.n; i++)
        put_vector_tombstone(to, t->removed_vectors.v[i], time_ms);
    for (size_t i = 0; i < t->changes.n; i++) {
        open_file_action(to, "cdc", &t->metadata, t->changes.v[i], false);
        close_action(to);
    }
    if (tracks_rows && t->added.n && (last_row_id > t->last_row_id || t->change->kind != SC_CHANGE_ROWS))
        put_domain(to, SC_DELTA_ROW_TRACKING_DOMAIN,
                   sc_str_c(SC_F("{\"rowIdHighWaterMark\":%" PRId64 "}", last_row_id)));
    return to->failed ? sc_error_no_memory() : NULL;
}

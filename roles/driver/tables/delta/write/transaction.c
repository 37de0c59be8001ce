#include "base/json_writer.h"
#include "base/remote.h"
#include "log/commit.h"
#include "definition.h"
#include "replace.h"
#include "roles/common/conf/security/protections.h"
#include "roles/common/conf/storage.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/storage/path.h"
#include "roles/driver/tables/delta/relation.h"
#include "roles/driver/tables/delta/rivals.h"
#include "roles/driver/session/recording.h"

static struct sc_error *locate(struct sc_delta_transaction *t) {
    const struct sc_ast_insert *insert = t->change->insert;
    const struct sc_delta_table *d = &t->table;
    struct sc_table table = sc_table_borrow(t->change->table);
    for (uint32_t i = 0; insert && i < insert->n_options; i++)
        if (sc_is_file_system_key(insert->options[i].key))
            SC_TRY(sc_options_append(t->a, &table.options, &table.n_options, insert->options[i].key,
                                     insert->options[i].value));
    SC_TRY(sc_delta_table_locate(t->x, &table, &t->table));
    if (d->as_of.version.p || d->as_of.timestamp.p || d->reads_changes)
        return SC_DELTA_ERR(t, NOT_ALLOWED, "writes to an old version or to its change data feed");
    return NULL;
}

/* A new table in a partition's directory would not add rows to the table around it. */
static struct sc_error *check_not_inside(const struct sc_delta_transaction *t) {
    struct sc_delta_table outer;
    struct sc_str location;
    SC_TRY(sc_run_location(t->x, t->table.log.root, &location));
    SC_TRY(sc_delta_table_open(
        t->x,
        &(struct sc_table){.path = location, .options = t->table.options.v, .n_options = (uint32_t)t->table.options.n},
        &outer));
    if (!outer.partition.n)
        return NULL;
    SC_TRY(sc_delta_log_list(&outer.log, 0));
    return outer.log.latest < 0
               ? NULL
               : SC_ERR(DELTA_NOT_ALLOWED, {"path", outer.log.root.p},
                        {"name", "writes to a partition's directory; write to its root, with replaceWhere"});
}

/* Each round needs another commit of sparkc to be replaced. */
static struct sc_error *load_settled(struct sc_delta_transaction *t) {
    unsigned reads = 0;
    for (bool is_replaced = true; is_replaced;) {
        SC_TRY(sc_cancel_check(t->table.log.env.cancel));
        t->log_time_us = sc_delta_log_time_us(&t->table.log);
        struct sc_error *e = sc_delta_table_snapshot(&t->table, SC_DELTA_LATEST, &t->snapshot);
        e = e ? e : sc_delta_load_trail(&t->table, t->snapshot, &t->trail);
        if (!sc_delta_reads_again(&e, &reads))
            SC_TRY(e ? e : sc_delta_settle_latest(t->x, &t->table.log, &t->trail, &is_replaced));
        if (is_replaced)
            SC_TRY(sc_delta_log_list(&t->table.log, 0));
    }
    return NULL;
}

struct sc_error *sc_delta_begin(struct sc_run *x, const struct sc_table_change *change,
                                struct sc_delta_transaction *ret) {
    const struct sc_json_tree *tracking;
    *ret = (struct sc_delta_transaction){
        x, x->a, change, .properties = {JK_OBJECT}, .parameters = {JK_OBJECT}, .metrics = {JK_OBJECT}};
    ret->user_metadata = sc_str_c(sc_conf_get(&x->s->conf, "spark.databricks.delta.commitInfo.userMetadata"));
    SC_TRY(sc_uuid_new(ret->id.text));
    SC_TRY(locate(ret));
    sc_change_locate(x, ret->table.log.root);
    struct sc_error *e = load_settled(ret);
    const bool is_missing =
        e && ret->table.log.latest < 0 && (e->cls == SC_E_DELTA_TABLE_NOT_FOUND || e->cls == SC_E_PATH_NOT_FOUND);
    if (e && !(is_missing && change->create && change->kind != SC_CHANGE_INSERT))
        return e;
    sc_error_free(e);
    SC_TRY(sc_delta_domain(x->a, ret->snapshot, SC_DELTA_ROW_TRACKING_DOMAIN, &tracking));
    ret->last_row_id = sc_json_get_integer(tracking, "rowIdHighWaterMark", -1);
    ret->features = ret->table.log.committer ? SC_DELTA_BIT(CATALOG_MANAGED) : 0;
    if (is_missing)
        return check_not_inside(ret);
    ret->version = ret->snapshot->version + 1;
    ret->metadata = ret->snapshot->metadata;
    SC_TRY(sc_delta_load_definition(ret, ret->snapshot));
    ret->old_features = ret->features;
    return sc_delta_check_managed_statement(ret);
}

struct sc_data_files sc_delta_live_files(const struct sc_delta_transaction *t) {
    const struct sc_delta_snapshot *s = t->snapshot;
    return s ? (struct sc_data_files){s->files, s->n_files, s->n_files} : (struct sc_data_files){0};
}

bool sc_delta_has_vectors(const struct sc_delta_transaction *t) {
    const struct sc_data_files files = sc_delta_live_files(t);
    for (size_t i = 0; i < files.n; i++)
        if (files.v[i]->deleted)
            return true;
    return false;
}

uint64_t sc_delta_bytes_of(struct sc_data_files files) {
    uint64_t bytes = 0;
    for (size_t i = 0; i < files.n; i++)
        bytes += files.v[i]->size;
    return bytes;
}

/* Its name and stamp keep caches of the table from standing in for it. */
struct sc_error *sc_delta_rows_of(struct sc_delta_transaction *t, struct sc_data_files files, struct sc_ast_rel *ret) {
    struct sc_delta_snapshot *subset = SC_NEW(t->a, struct sc_delta_snapshot);
    struct sc_relation *relation = SC_NEW(t->a, struct sc_relation);
    const char *name = sc_arena_printf(t->a, "delta.`%s` (%zu files)", t->table.path.p, files.n);
    if (!subset || !relation || !name)
        return sc_error_no_memory();
    *subset = (struct sc_delta_snapshot){.stamp = sc_hash_bytes(&t->id, sizeof t->id) + (uintptr_t)subset,
                                         .metadata = t->metadata,
                                         .files = files.v,
                                         .n_files = (uint32_t)files.n};
    struct sc_delta_table strict = t->table; /* the rows of a file that is ignored would be lost */
    strict.options.cap = strict.options.n;
    SC_TRY_ALLOC(
        sc_vec_push(t->a, &strict.options, ((struct sc_option){SC_STR("ignoreMissingFiles"), SC_STR("false")})));
    SC_TRY_ALLOC(
        sc_vec_push(t->a, &strict.options, ((struct sc_option){SC_STR("ignoreCorruptFiles"), SC_STR("false")})));
    SC_TRY(sc_delta_relation(&strict, subset, NULL, relation));
    relation->name = sc_str_c(name);
    *ret = (struct sc_ast_rel){SC_R_RELATION, .relation = relation};
    return NULL;
}

struct sc_error *sc_delta_aggregate(struct sc_delta_transaction *t, sc_sql aggregate, sc_sql condition,
                                    struct sc_str *ret) {
    struct sc_ast_rel table;
    struct sc_texts values;
    t->reads_all = true;
    SC_TRY(sc_delta_rows_of(t, sc_delta_live_files(t), &table));
    SC_TRY(sc_select_texts(t->x, table, aggregate, condition, &values));
    *ret = values.n ? values.v[0] : (struct sc_str){0};
    return NULL;
}

/* A version that the query names cannot change. */
struct sc_error *sc_delta_note_reads(struct sc_delta_transaction *t, const struct sc_logical *plan) {
    bool is_read = false;
    for (size_t i = 0; t->snapshot && i < t->x->facts.n; i++) {
        const struct sc_relation *r = t->x->facts.v[i].relation;
        if (!r || !r->latest || !sc_file_set_is_at(r, t->table.log.root))
            continue;
        is_read = true;
        t->reads_other_version |= r->backing.hash != t->snapshot->stamp;
    }
    return !is_read || sc_vec_push(t->a, &t->queries, plan) ? NULL : sc_error_no_memory();
}

bool sc_delta_is_repeated(const struct sc_delta_transaction *t) {
    const struct sc_delta_keyed_action *last =
        t->snapshot && t->app_id.p ? sc_map_get(&t->snapshot->transactions, t->app_id) : NULL;
    return last && sc_json_get_integer(last->action.tree, "version", -1) >= t->app_version;
}

/* ---- the history ---- */

struct sc_error *sc_delta_add_parameter(struct sc_delta_transaction *t, const char *key,
                                        const struct sc_json_tree *value) {
    struct sc_str text;
    SC_TRY(sc_json_tree_text(t->a, value, &text));
    return sc_delta_set_text(t->a, &t->parameters, key, text);
}

struct sc_error *sc_delta_add_columns_parameter(struct sc_delta_transaction *t, const char *key,
                                                struct sc_delta_columns columns) {
    struct sc_buf b = {0};
    struct sc_str text;
    sc_json_open(&b, NULL, '[');
    SC_DELTA_EACH(c, columns)
        sc_json_string(&b, NULL, sc_delta_column_path(t->a, c));
    sc_json_close(&b, ']');
    SC_TRY(sc_buf_finish(&b, t->a, &text));
    return sc_delta_set_text(t->a, &t->parameters, key, text);
}

struct sc_error *sc_delta_add_metric(struct sc_delta_transaction *t, const char *key, uint64_t value) {
    return sc_delta_set_text(t->a, &t->metrics, key, sc_str_c(SC_F("%" PRIu64, value)));
}

/* ---- a whole change ---- */

/* Other writers of such a table commit in DynamoDB, and may replace a file that a conditional write has created. */
static struct sc_error *check_log_store(const struct sc_delta_transaction *t) {
    const struct sc_protection *log_store = sc_protection_find(SC_PROTECTS_DELTA, SC_STR("spark.delta.logStore."));
    for (const struct sc_conf *layer = &t->x->s->conf; layer && sc_str_starts(t->table.log.root, SC_STR("s3"));
         layer = layer->below)
        for (uint32_t i = 0; i < layer->values.n; i++) {
            const struct sc_map_entry *e = &layer->values.entries[i];
            if (sc_protection_is_asked(log_store, sc_str_c(e->value))) /* Delta takes it under several keys */
                return SC_DELTA_ERR(t, WRITER_FEATURE,
                                    SC_F("the S3DynamoDBLogStore of " SC_STR_FMT, SC_STR_ARG(e->key)));
        }
    return NULL;
}

struct sc_error *sc_delta_check_store(const struct sc_delta_transaction *t) {
    const struct sc_storage *s = t->table.log.env.storage;
    SC_TRY(check_log_store(t));
    SC_TRY(sc_delta_check_rivals(t->x, &t->table.log, &t->trail));
    return sc_storage_is_remote(s, t->table.log.root) ? s->remote->check_put_if_absent(s->self, t->table.log.directory)
                                                      : NULL;
}

static struct sc_error *prepare(struct sc_delta_transaction *t) {
    SC_TRY(sc_delta_check_store(t));
    switch (t->change->kind) {
    case SC_CHANGE_CLONE:
        return sc_delta_clone(t);
    case SC_CHANGE_CONVERT:
        return sc_delta_convert(t);
    case SC_CHANGE_ALTER:
        return sc_delta_alter(t);
    case SC_CHANGE_TRUNCATE:
        t->operation = "TRUNCATE";
        SC_TRY(sc_delta_finish_definition(t));
        return sc_delta_remove_all(t);
    default:
        return t->change->insert ? sc_delta_insert(t) : sc_delta_create(t);
    }
}

struct sc_error *sc_delta_end(struct sc_delta_transaction *t, struct sc_error *failure) {
    struct sc_str directories[] = {t->table.log.directory, t->table.log.root};
    struct sc_error *e = failure ? failure : sc_delta_commit(t);
    if (e && t->outcome == SC_NOT_COMMITTED)
        sc_table_discard(t->x, t->table.log.env.storage, t->written,
                         (struct sc_texts){directories, t->snapshot ? 0 : SC_COUNTOF(directories)});
    if (!e && t->outcome == SC_COMMITTED)
        sc_delta_auto_compact(t);
    return e;
}

struct sc_error *sc_delta_change(struct sc_run *x, const struct sc_table_change *change) {
    struct sc_delta_transaction t;
    if (change->kind == SC_CHANGE_MAINTAIN)
        return sc_delta_maintain(x, change);
    SC_TRY(sc_delta_begin(x, change, &t));
    if (t.snapshot && change->if_exists == SC_IF_EXISTS_SKIP)
        return NULL;
    if (t.snapshot && change->if_exists == SC_IF_EXISTS_FAIL)
        return change->kind == SC_CHANGE_SAVE ? SC_DELTA_ERR(&t, PATH_EXISTS, NULL)
                                              : SC_DELTA_ERR(&t, NON_EMPTY_LOCATION, NULL);
    SC_TRY(sc_delta_end(&t, prepare(&t)));
    return change->kind != SC_CHANGE_CLONE ? NULL : sc_delta_report_clone(&t);
}

/* A snapshot's summary. https://iceberg.apache.org/spec/#optional-snapshot-summary-fields */
#include "private.h"
#include "roles/common/conf/catalogs.h"

enum count {
    DATA_FILES,
    RECORDS,
    BYTES,
    DELETE_FILES,
    POSITIONS,
    EQUALITIES,
    POSITION_FILES,
    EQUALITY_FILES,
    VECTORS,
    COUNTS
};

static const struct {
    const char *name, *removed; /* the latter is the verb */
    bool has_total;
} names[COUNTS] = {
    {"data-files", "deleted", true},      {"records", "deleted", true},          {"files-size", "removed", true},
    {"delete-files", "removed", true},    {"position-deletes", "removed", true}, {"equality-deletes", "removed", true},
    {"position-delete-files", "removed"}, {"equality-delete-files", "removed"},  {"dvs", "removed"}};

/* Returns false without memory. */
static bool count(struct sc_iceberg_transaction *t, struct sc_iceberg_entries files, struct sc_map *partitions,
                  uint64_t to[COUNTS]) {
    struct sc_buf key = {0};
    bool ok = true;
    for (size_t i = 0; ok && i < files.n; i++) {
        const struct sc_iceberg_entry *e = files.v[i];
        const bool is_equality = e->content == SC_ICEBERG_EQUALITY_DELETES, is_vector = sc_iceberg_is_vector(e);
        to[e->content ? DELETE_FILES : DATA_FILES]++;
        to[!e->content ? RECORDS : is_equality ? EQUALITIES : POSITIONS] += (uint64_t)e->file.rows;
        to[BYTES] += is_vector ? (uint64_t)e->content_size : e->file.size;
        to[is_vector ? VECTORS : is_equality ? EQUALITY_FILES : POSITION_FILES] += e->content != SC_ICEBERG_DATA;
        key.n = 0;
        sc_iceberg_put_partition_key(&key, sc_iceberg_spec_by_id(&t->table.metadata, e->spec_id), e->partition);
        ok = !key.failed && sc_map_put(t->a, partitions, (struct sc_str){(const char *)key.p, key.n}, t);
    }
    sc_buf_free(&key);
    return ok;
}

static const char *name_operation(enum sc_iceberg_operation operation, const uint64_t *added, const uint64_t *removed) {
    static const char *const fixed[] = {
        [SC_ICEBERG_APPEND] = "append", [SC_ICEBERG_OVERWRITE] = "overwrite", [SC_ICEBERG_REPLACE] = "replace"};
    if (operation != SC_ICEBERG_CHANGE)
        return fixed[operation];
    return !added[DATA_FILES] ? "delete" : added[DELETE_FILES] || removed[DATA_FILES] ? "overwrite" : "append";
}

/* The first value of a key stays, so a user's property cannot falsify a count. */
static struct sc_error *add_property(struct sc_arena *a, struct sc_json_tree *to, struct sc_str key,
                                     struct sc_str value) {
    return sc_json_member(to, key) ? NULL : sc_json_set(a, to, key, JK_STRING, value);
}

static struct sc_error *add_properties(struct sc_iceberg_transaction *t, struct sc_json_tree *to) {
    const struct sc_conf *conf = &t->table.x->s->conf;
    const struct sc_str app_id = sc_str_c(sc_conf_get(conf, "spark.app.id"));
    struct sc_option *settings;
    uint32_t n;
    for (const struct sc_json_tree *own = t->summary.first; own; own = own->next)
        SC_TRY(add_property(t->a, to, own->key, own->text));
    SC_TRY(sc_conf_with_prefix(t->a, conf, SC_STR("spark.sql.iceberg.snapshot-property."), &settings, &n));
    for (uint32_t i = 0; i < n; i++)
        SC_TRY(add_property(t->a, to, settings[i].key, settings[i].value));
    if (!app_id.n)
        return NULL;
    SC_TRY(add_property(t->a, to, SC_STR("spark.app.id"), app_id));
    return add_property(t->a, to, SC_STR("app-id"), app_id);
}

void sc_iceberg_write_summary(struct sc_iceberg_transaction *t, const struct sc_iceberg_snapshot *parent,
                              struct sc_iceberg_entries removed_files, struct sc_buf *out) {
    uint64_t added[COUNTS] = {0}, removed[COUNTS] = {0};
    struct sc_map partitions = {0};
    out->failed |= !count(t, t->added, &partitions, added) || !count(t, removed_files, &partitions, removed);
    struct sc_buf own = {0};
    sc_json_open(&own, NULL, '{');
    sc_json_string(&own, "operation", name_operation(t->operation, added, removed));
    for (enum count c = 0; c < COUNTS; c++) {
        const int64_t before = parent ? sc_json_get_integer(parent->summary, SC_F("total-%s", names[c].name), -1) : 0;
        if (added[c])
            sc_json_quoted_uint(&own, SC_F("added-%s", names[c].name), added[c]);
        if (removed[c])
            sc_json_quoted_uint(&own, SC_F("%s-%s", names[c].removed, names[c].name), removed[c]);
        if (names[c].has_total && before >= 0 && (uint64_t)before + added[c] >= removed[c])
            sc_json_quoted_uint(&own, SC_F("total-%s", names[c].name), (uint64_t)before + added[c] - removed[c]);
    }
    sc_json_quoted_uint(&own, "changed-partition-count", partitions.n);
    sc_json_string(&own, "engine-name", "sparkc");
    sc_json_string(&own, "engine-version", SC_VERSION);
    sc_json_close(&own, '}');
    struct sc_json_tree holder = {JK_OBJECT};
    struct sc_error *e = sc_json_put_value(t->a, &holder, SC_STR("summary"), &own);
    if (!e)
        e = add_properties(t, holder.first);
    if (!e)
        sc_json_write_tree(t->a, out, "summary", holder.first);
    out->failed |= e != NULL;
    sc_error_free(e);
}

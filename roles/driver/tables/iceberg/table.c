#include "table.h"

#include "roles/common/plan/table_formats.h"
#include "roles/common/serde/forms.h"
#include "roles/common/storage/path.h"
#include "roles/common/value/datetime/zone.h"
#include "roles/common/value/text.h"
#include "roles/driver/catalog/places.h"

struct sc_error *sc_iceberg_resolve(const struct sc_iceberg_table *t, struct sc_arena *a, struct sc_str written,
                                    struct sc_str *ret) {
    const struct sc_str location = t->metadata.location;
    if (t->root.n && written.n > location.n && written.p[location.n] == '/' && sc_str_starts(written, location)) {
        char *path = sc_arena_alloc(a, t->root.n + written.n - location.n + 1);
        SC_TRY_ALLOC(path);
        *(char *)mempcpy(mempcpy(path, t->root.p, t->root.n), written.p + location.n, written.n - location.n) = 0;
        *ret = (struct sc_str){path, t->root.n + written.n - location.n};
        return NULL;
    }
    SC_TRY(sc_run_locate(t->x, &written));
    SC_TRY(sc_run_location(t->x, written, &written));
    SC_TRY(sc_path_normalize(a, &written));
    struct sc_str rest;
    if (t->former_root.n && sc_path_is_within(written, t->former_root, &rest))
        SC_TRY_ALLOC((written = sc_path_join(t->a, t->root, rest)).p);
    SC_TRY_ALLOC((*ret = sc_arena_str(a, written)).p);
    return NULL;
}

struct sc_error *sc_iceberg_is_in_place(const struct sc_iceberg_table *t, bool *ret) {
    const struct sc_str directory = sc_path_parent(sc_path_parent(t->version.path));
    *ret = sc_str_eq(directory, t->metadata.location); /* the root may have got a host from fs.defaultFS */
    return *ret ? NULL : sc_place_is_same(t->a, t->version.storage, directory, t->root, ret);
}

/* The warehouse's catalog follows a copy or a move, but the metadata keeps its absolute paths. Elsewhere they hold, as
 * they do for Iceberg's library. */
static struct sc_error *follow_warehouse(struct sc_iceberg_table *t) {
    const struct sc_table *entry = t->table;
    const struct sc_str directory = sc_path_parent(sc_path_parent(t->version.path));
    const struct sc_storage *s = t->version.storage;
    struct sc_str warehouse = sc_str_c(sc_conf_str(&t->x->s->conf, SC_K_WAREHOUSE_DIR));
    bool is_ours = !entry->external, is_in_place;
    if (!entry->schema.n || entry->catalog.n || entry->in_metastore || entry->temporary || t->version.number < 0)
        return NULL;
    SC_TRY(sc_iceberg_is_in_place(t, &is_in_place));
    if (is_in_place)
        return NULL;
    SC_TRY(sc_run_absolute(t->x, &warehouse));
    if (!is_ours)
        SC_TRY(sc_place_is_within(t->a, s, directory, warehouse, &is_ours, NULL));
    if (!is_ours)
        return NULL;
    t->former_root = t->root;
    SC_TRY_ALLOC((t->root = sc_arena_str(t->a, directory)).p);
    return NULL;
}

struct sc_error *sc_iceberg_table_open(struct sc_run *x, const struct sc_table *t, struct sc_iceberg_table *ret) {
    const struct sc_option *path = sc_option_find(t->options, t->n_options, "path");
    *ret = (struct sc_iceberg_table){x, x->a, t};
    SC_TRY_ALLOC(ret->name = t->name.n ? sc_table_name(x->a, t)
                                       : sc_arena_str(x->a, t->path.n || !path ? t->path : path->value).p);
    return sc_iceberg_table_load(ret, x->a);
}

struct sc_error *sc_iceberg_table_load(struct sc_iceberg_table *t, struct sc_arena *a) {
    t->metadata = (struct sc_iceberg_metadata){0};
    t->root = t->former_root = (struct sc_str){0};
    SC_TRY(sc_iceberg_load(t->x, a, t->table, &t->version));
    SC_TRY(sc_iceberg_metadata_parse(a, t->version.path.p, t->name, t->version.json, &t->metadata));
    SC_TRY(sc_iceberg_resolve(t, t->a, t->metadata.location, &t->root));
    return follow_warehouse(t);
}

struct sc_str sc_iceberg_option(const struct sc_iceberg_table *t, const char *key) {
    const struct sc_option *option = sc_option_find(t->table->options, t->table->n_options, key);
    return option ? option->value : (struct sc_str){0};
}

/* ---- time travel ---- */

enum way { BY_BRANCH, BY_TAG, BY_ID, BY_MILLISECONDS, BY_VERSION, BY_TIMESTAMP, WAYS };

static const struct {
    const char *prefix, *option; /* the former of a selector; may be NULL */
} ways[WAYS] = {{"branch_", "branch"},           {"tag_", "tag"},
                {"snapshot_id_", "snapshot-id"}, {"at_timestamp_", "as-of-timestamp"},
                {NULL, SC_VERSION_AS_OF},        {NULL, SC_TIMESTAMP_AS_OF}};

bool sc_iceberg_selects_rows(struct sc_str selector) {
    for (enum way w = 0; w < WAYS; w++)
        if (ways[w].prefix && sc_str_starts(selector, sc_str_c(ways[w].prefix)))
            return true;
    return !selector.n;
}

const struct sc_iceberg_snapshot *sc_iceberg_snapshot_at(const struct sc_iceberg_metadata *m, int64_t time_ms) {
    int64_t id = SC_ICEBERG_NONE;
    SC_JSON_EACH(entry, m->document, "snapshot-log")
        if (sc_json_get_integer(entry, "timestamp-ms", INT64_MAX) <= time_ms)
            id = sc_json_get_integer(entry, "snapshot-id", SC_ICEBERG_NONE);
    return sc_iceberg_snapshot_by_id(m, id);
}

static struct sc_error *find_by_time(const struct sc_iceberg_table *t, enum way way, struct sc_str text,
                                     const struct sc_iceberg_snapshot **ret) {
    const struct sc_zone *zone;
    int64_t time;
    SC_TRY(sc_zone_load(t->a, sc_str_c(t->x->reader.time_zone ? t->x->reader.time_zone : "UTC"), &zone));
    if (way == BY_TIMESTAMP ? !sc_parse_timestamp(text, zone, &time) : !sc_parse_i64(text, false, &time))
        return SC_ICEBERG_ERR(t, "read", SC_F("'" SC_STR_FMT "' is not a time", SC_STR_ARG(text)));
    *ret = sc_iceberg_snapshot_at(&t->metadata, way == BY_TIMESTAMP ? time / 1000 : time);
    return NULL;
}

static struct sc_error *find_point(const struct sc_iceberg_table *t, enum way way, struct sc_str text,
                                   struct sc_iceberg_point *ret) {
    static const char *const kinds[WAYS] = {
        "branch", "tag", "snapshot", "snapshot at or before", "snapshot, branch or tag", "snapshot at or before"};
    const struct sc_iceberg_metadata *m = &t->metadata;
    const struct sc_str kind = sc_json_get_text(sc_iceberg_ref(m, text), "type");
    int64_t id;
    *ret = (struct sc_iceberg_point){NULL, m->schema, true};
    if (way == BY_MILLISECONDS || way == BY_TIMESTAMP) {
        SC_TRY(find_by_time(t, way, text, &ret->snapshot));
    } else if ((way == BY_ID || way == BY_VERSION) && sc_parse_i64(text, false, &id)) {
        ret->snapshot = sc_iceberg_snapshot_by_id(m, id);
    } else if (way == BY_VERSION || sc_str_ieqc(kind, kinds[way]) || (way == BY_BRANCH && !kind.p)) {
        ret->snapshot = sc_iceberg_head(m, text);
        ret->is_fixed = sc_str_ieqc(kind, "tag");
        if (sc_str_eqc(text, SC_ICEBERG_MAIN))
            return NULL;
    }
    if (!ret->snapshot)
        return SC_ERR(ICEBERG_SNAPSHOT_NOT_FOUND, {"tableName", t->name},
                      {"snapshot", SC_F("%s " SC_STR_FMT, kinds[way], SC_STR_ARG(text))});
    if (ret->is_fixed && ret->snapshot->schema_id != SC_ICEBERG_NONE &&
        !(ret->schema = sc_iceberg_schema_by_id(m, ret->snapshot->schema_id)))
        return SC_ERR(ICEBERG_METADATA, {"path", m->path}, {"reason", "the schema of a snapshot is missing"});
    return NULL;
}

struct sc_error *sc_iceberg_choose_point(const struct sc_iceberg_table *t, struct sc_iceberg_point *ret) {
    const struct sc_iceberg_metadata *m = &t->metadata;
    const struct sc_str selector = t->version.selector,
                        audited = sc_str_c(sc_conf_get(&t->x->s->conf, "spark.wap.branch"));
    const bool is_audited = sc_iceberg_is_on(m, "write.wap.enabled", false) && sc_iceberg_head(m, audited);
    unsigned n_given = 0;
    *ret = (struct sc_iceberg_point){sc_iceberg_head(m, is_audited ? audited : SC_STR(SC_ICEBERG_MAIN)), m->schema};
    for (enum way w = 0; w < WAYS; w++) {
        const struct sc_str option = sc_iceberg_option(t, ways[w].option);
        const bool is_selected = ways[w].prefix && sc_str_starts(selector, sc_str_c(ways[w].prefix));
        const struct sc_str text = is_selected ? sc_str_sub(selector, strlen(ways[w].prefix), selector.n) : option;
        if ((n_given += (text.p != NULL) + (is_selected && option.p && !sc_str_eq(option, text))) > 1)
            return SC_ICEBERG_ERR(t, "read", "only one of a snapshot, a time, a branch and a tag may be given");
        if (text.p)
            SC_TRY(find_point(t, w, text, ret));
    }
    return NULL;
}

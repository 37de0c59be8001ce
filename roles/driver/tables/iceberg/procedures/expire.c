/* expire_snapshots. Files are deleted only after the commit is certain, and only if the table as it is then does not
 * reach them. https://iceberg.apache.org/spec/#snapshot-retention-policy */
#include "base/calendar.h"
#include "garbage.h"
#include "roles/common/storage/path.h"
#include "roles/common/value/text.h"
#include "roles/driver/tables/snapshot/walk.h"

#define SNAPSHOT_AGE_MS (5 * SC_DAY_US / 1000)

struct policy {
    int64_t now_ms, before_ms, n_kept;
    struct sc_map kept, referenced; /* snapshots by ID; the latter are a ref's or its ancestors */
};

static struct sc_str key_of(const struct sc_iceberg_snapshot *s) {
    return sc_map_key_u64((const uint64_t *)&s->id);
}

static int64_t time_before(int64_t now_ms, int64_t age_ms) {
    return now_ms - SC_MAX(age_ms, 0);
}

static struct sc_error *keep_ref(struct sc_arena *a, const struct sc_iceberg_metadata *m,
                                 const struct sc_json_tree *ref, struct policy *p) {
    const bool is_tag = sc_str_ieqc(sc_json_get_text(ref, "type"), "tag");
    const int64_t age_ms = sc_json_get_integer(ref, "max-snapshot-age-ms", -1);
    const int64_t before_ms = age_ms < 0 ? p->before_ms : time_before(p->now_ms, age_ms);
    int64_t n_left = SC_MAX(sc_json_get_integer(ref, "min-snapshots-to-keep", p->n_kept), 1);
    bool is_kept = true;
    for (const struct sc_iceberg_snapshot *s = sc_iceberg_head(m, ref->key); s;
         s = is_tag ? NULL : sc_iceberg_parent(m, s)) {
        is_kept &= n_left-- > 0 || s->time_ms >= before_ms;
        if (!sc_map_put(a, &p->referenced, key_of(s), p) || (is_kept && !sc_map_put(a, &p->kept, key_of(s), p)))
            return sc_error_no_memory();
    }
    return NULL;
}

static struct sc_error *apply_policy(struct sc_iceberg_invocation *c, struct policy *p) {
    struct sc_iceberg_metadata *m = &c->t.table.metadata;
    const int64_t usual_age_ms = sc_json_get_integer(m->properties, "history.expire.max-ref-age-ms", INT64_MAX);
    SC_JSON_EACH(ref, m->document, "refs") {
        const int64_t before_ms = time_before(p->now_ms, sc_json_get_integer(ref, "max-ref-age-ms", usual_age_ms));
        if (sc_str_eqc(ref->key, SC_ICEBERG_MAIN) || sc_iceberg_head(m, ref->key)->time_ms >= before_ms) {
            SC_TRY(keep_ref(c->t.a, m, ref, p));
            continue;
        }
        sc_json_remove(sc_json_editable(sc_json_get(m->document, "refs")), ref->key);
        c->t.is_void = false;
    }
    for (size_t i = 0; i < m->snapshots.n; i++) {
        const struct sc_iceberg_snapshot *s = m->snapshots.v[i];
        if (s->time_ms >= p->before_ms && !sc_map_get(&p->referenced, key_of(s)) &&
            !sc_map_put(c->t.a, &p->kept, key_of(s), p))
            return sc_error_no_memory();
    }
    return NULL;
}

static struct sc_error *drop_listed(struct sc_iceberg_invocation *c, struct policy *p) {
    const struct sc_iceberg_metadata *m = &c->t.table.metadata;
    const struct sc_value *ids = sc_iceberg_argument(c, "snapshot_ids");
    for (uint32_t i = 0; !ids->null && i < ids->n_items; i++) {
        if (ids->items[i].null)
            return SC_ICEBERG_REFUSE(c, "snapshot_ids has a null");
        const struct sc_iceberg_snapshot *s = sc_iceberg_snapshot_by_id(m, ids->items[i].i);
        if (!s)
            continue;
        SC_JSON_EACH(ref, m->document, "refs")
            if (sc_iceberg_head(m, ref->key) == s)
                return SC_ICEBERG_REFUSE(
                    c, SC_F(SC_STR_FMT " still points to the snapshot %" PRId64, SC_STR_ARG(ref->key), s->id));
        sc_map_remove(&p->kept, key_of(s));
    }
    return NULL;
}

/* The snapshot log must have no gaps, or a time would select the wrong snapshot. Returns whether any item went. */
static bool filter(struct sc_iceberg_metadata *m, const char *key, const struct policy *p, bool has_no_gaps) {
    struct sc_json_tree *list = sc_json_editable(sc_json_get(m->document, key));
    bool is_changed = false;
    for (struct sc_json_tree **link = list ? &list->first : NULL; link && *link;) {
        const uint64_t id = (uint64_t)sc_json_get_integer(*link, "snapshot-id", SC_ICEBERG_NONE);
        struct sc_json_tree *next = (*link)->next;
        const bool stays = sc_map_get(&p->kept, sc_map_key_u64(&id));
        link = stays ? &(*link)->next : has_no_gaps ? &list->first : link;
        *link = next;
        is_changed |= !stays;
    }
    return is_changed;
}

/* ---- clean_expired_metadata ---- */

static struct sc_error *keep_id(struct sc_arena *a, int64_t id, struct sc_map *kept) {
    return sc_map_put(a, kept, sc_map_key_u64((const uint64_t *)&id), kept) ? NULL : sc_error_no_memory();
}

/* Returns whether any item went. */
static bool keep_only(struct sc_iceberg_metadata *m, const char *key, const char *id_key, const struct sc_map *kept) {
    struct sc_json_tree *list = sc_json_editable(sc_json_get(m->document, key));
    bool is_changed = false;
    for (struct sc_json_tree **link = list ? &list->first : NULL; link && *link;) {
        const uint64_t id = (uint64_t)sc_json_get_integer(*link, id_key, 0);
        if (sc_map_get(kept, sc_map_key_u64(&id))) {
            link = &(*link)->next;
        } else {
            *link = (*link)->next;
            is_changed = true;
        }
    }
    return is_changed;
}

/* Partition fields and equality deletes may outlive a column, whose type only an old schema has then. */
static struct sc_error *keep_schema_of(const struct sc_iceberg_table *t, const struct sc_iceberg_field *column,
                                       struct sc_map *schemas) {
    const struct sc_iceberg_metadata *m = &t->metadata;
    for (size_t i = 0; column && i < m->schemas.n; i++)
        if (sc_iceberg_field_by_id(m->schemas.v[i], column->id) == column)
            SC_TRY(keep_id(t->a, m->schemas.v[i]->id, schemas));
    return NULL;
}

static struct sc_error *keep_equality_columns(const struct sc_iceberg_table *t, const struct sc_iceberg_manifest *m,
                                              struct sc_map *schemas) {
    struct sc_iceberg_entries entries;
    SC_TRY(sc_iceberg_any_entries_of(t, m, &entries));
    for (size_t i = 0; i < entries.n; i++) {
        struct sc_iceberg_cursor ids = sc_iceberg_cursor(entries.v[i]->equality_ids);
        for (int64_t id; entries.v[i]->content == SC_ICEBERG_EQUALITY_DELETES && sc_iceberg_next_number(&ids, &id);)
            SC_TRY(keep_schema_of(t, sc_iceberg_any_field(&t->metadata, id), schemas));
    }
    return NULL;
}

/* Removes the specs and schemas that are neither current nor used by a snapshot. */
static struct sc_error *clean_metadata(struct sc_iceberg_transaction *t) {
    struct sc_iceberg_metadata *m = &t->table.metadata;
    struct sc_map specs = {0}, schemas = {0};
    SC_TRY(keep_id(t->a, m->spec->id, &specs));
    SC_TRY(keep_id(t->a, m->schema->id, &schemas));
    SC_TRY(sc_iceberg_fetch_snapshots(&t->table, m->snapshots.v, m->snapshots.n, NULL, NULL));
    for (size_t i = 0; i < m->snapshots.n; i++) {
        struct sc_iceberg_manifests manifests;
        SC_TRY(keep_id(t->a, m->snapshots.v[i]->schema_id, &schemas));
        SC_TRY(sc_iceberg_manifests_of(&t->table, m->snapshots.v[i], &manifests));
        for (size_t k = 0; k < manifests.n; k++) {
            SC_TRY(keep_id(t->a, manifests.v[k].spec_id, &specs));
            if (manifests.v[k].content)
                SC_TRY(keep_equality_columns(&t->table, &manifests.v[k], &schemas));
        }
    }
    for (size_t i = 0; i < m->specs.n; i++) {
        const struct sc_iceberg_spec *spec = m->specs.v[i];
        const uint64_t id = (uint64_t)spec->id;
        for (size_t k = 0; k < spec->fields.n && sc_map_get(&specs, sc_map_key_u64(&id)); k++)
            SC_TRY(keep_schema_of(&t->table, spec->fields.v[k].source, &schemas));
    }
    t->is_void &= !keep_only(m, "partition-specs", "spec-id", &specs);
    t->is_void &= !keep_only(m, "schemas", "schema-id", &schemas);
    return sc_iceberg_metadata_index(t->a, m);
}

/* ---- the procedure ---- */

/* The default in place of a value such as '30 days' would expire what the table is meant to keep. */
static struct sc_error *check_retention(const struct sc_iceberg_invocation *c) {
    static const char *const keys[] = {"history.expire.max-snapshot-age-ms", "history.expire.max-ref-age-ms",
                                       "history.expire.min-snapshots-to-keep"};
    for (size_t i = 0; i < SC_COUNTOF(keys); i++) {
        int64_t number;
        if (!sc_parse_i64(sc_iceberg_property(&c->t.table.metadata, keys[i], "1"), false, &number) || number < 0)
            return SC_ICEBERG_REFUSE(c, SC_F("its property %s must be an integer that is not negative", keys[i]));
    }
    return NULL;
}

static struct sc_error *expire(struct sc_iceberg_transaction *t) {
    struct sc_iceberg_invocation *c = (struct sc_iceberg_invocation *)t;
    struct sc_iceberg_metadata *m = &t->table.metadata;
    const struct sc_value *older_than = sc_iceberg_argument(c, "older_than"),
                          *n = sc_iceberg_argument(c, "retain_last");
    const int64_t now_ms = sc_iceberg_now_ms(&t->table);
    const int64_t age_ms = sc_json_get_integer(m->properties, "history.expire.max-snapshot-age-ms", SNAPSHOT_AGE_MS);
    struct policy p = {now_ms, older_than->null ? time_before(now_ms, age_ms) : older_than->i / 1000,
                       n->null ? sc_json_get_integer(m->properties, "history.expire.min-snapshots-to-keep", 1) : n->i};
    SC_TRY(sc_iceberg_check_collectable(&t->table, SC_F("call %s for", c->name)));
    SC_TRY(check_retention(c));
    if (p.n_kept < 1)
        return SC_ICEBERG_REFUSE(c, "at least one snapshot must be retained");
    t->is_void = true;
    SC_TRY(apply_policy(c, &p));
    SC_TRY(drop_listed(c, &p));
    t->is_void &= !filter(m, "snapshots", &p, false);
    filter(m, "snapshot-log", &p, true);
    filter(m, "statistics", &p, false);
    filter(m, "partition-statistics", &p, false);
    SC_TRY(sc_iceberg_metadata_index(t->a, m));
    return sc_iceberg_flag(c, "clean_expired_metadata", false) ? clean_metadata(t) : NULL;
}

struct sc_error *sc_iceberg_expire_snapshots(struct sc_iceberg_invocation *c) {
    struct sc_value counts[SC_REACHED_KINDS] = {0};
    struct sc_iceberg_reached reached = {0};
    struct sc_iceberg_table before, now;
    c->t.prepare = expire;
    SC_TRY(sc_iceberg_end(&c->t, NULL));
    if (c->t.is_void)
        return sc_iceberg_add_result(c, counts);
    before = c->t.table;
    SC_TRY(
        sc_iceberg_metadata_parse(before.a, before.metadata.path, before.name, before.version.json, &before.metadata));
    SC_TRY(sc_iceberg_table_open(before.x, before.table, &now));
    SC_TRY(sc_iceberg_reach(&now, &reached));
    struct sc_iceberg_live live = {.reached = reached};
    memset(reached.paths, 0, sizeof reached.paths);
    SC_TRY(sc_iceberg_reach(&before, &reached));
    for (size_t i = 0; i < SC_REACHED_KINDS; i++) {
        SC_TRY(sc_iceberg_spare(&before, &live, &reached.paths[i]));
        counts[i].i = (int64_t)reached.paths[i].n;
        SC_TRY(sc_iceberg_delete_files(&before, reached.paths[i]));
    }
    return sc_iceberg_add_result(c, counts);
}

/* A server takes no metadata file, but updates to its own, and requirements that the parts which they rest on are
 * unchanged. Both follow from the difference of two documents. */
#include "base/map.h"
#include "rest.h"

#define LAST_ADDED (-1) /* in place of an ID, which the server assigns */

struct comparison {
    struct sc_arena *a;
    const char *table_name;
    const struct sc_json_tree *base, *next;
    struct sc_iceberg_rest_difference *out;
    bool rests_on_all_refs;
};

/* An array of the document whose items have IDs. What is NULL does not apply, or cannot be said. */
struct list {
    const char *key, *id;
    const char *add, *item;             /* the action, and its member */
    const char *remove, *removed;       /* the same; the member is an array of IDs unless `replaces` */
    const char *counter, *counter_test; /* of the IDs that an item uses up, and the type of its requirement */
    const char *counter_member;
    const char *current, *choose, *chosen; /* the document's key, the action and its member */
    bool replaces;                         /* adding does, if the ID exists */
};

static const struct list lists[] = {
    {"schemas", "schema-id", "add-schema", "schema", "remove-schemas", "schema-ids", "last-column-id",
     "assert-last-assigned-field-id", "last-assigned-field-id", "current-schema-id", "set-current-schema", "schema-id"},
    {"partition-specs", "spec-id", "add-spec", "spec", "remove-partition-specs", "spec-ids", "last-partition-id",
     "assert-last-assigned-partition-id", "last-assigned-partition-id", "default-spec-id", "set-default-spec",
     "spec-id"},
    {"sort-orders", "order-id", "add-sort-order", "sort-order", .current = "default-sort-order-id",
     .choose = "set-default-sort-order", .chosen = "sort-order-id"},
    {"snapshots", "snapshot-id", "add-snapshot", "snapshot", "remove-snapshots", "snapshot-ids"},
    {"statistics", "snapshot-id", "set-statistics", "statistics", "remove-statistics", "snapshot-id", .replaces = true},
    {"partition-statistics", "snapshot-id", "set-partition-statistics", "partition-statistics",
     "remove-partition-statistics", "snapshot-id", .replaces = true},
};

static struct sc_error *inexpressible(const struct comparison *c, const char *how, struct sc_str key) {
    return SC_ERR(ICEBERG_UNSUPPORTED, {"tableName", c->table_name},
                  {"feature",
                   SC_F("%s its metadata's %.*s through a REST catalog", how, (int)SC_MIN(key.n, (size_t)100), key.p)});
}

static bool differs(const struct comparison *c, const char *key) {
    return !sc_json_equal(sc_json_get(c->base, key), sc_json_get(c->next, key));
}

static struct sc_buf *begin_update(const struct comparison *c, const char *action) {
    sc_json_open(&c->out->updates, NULL, '{');
    sc_json_string(&c->out->updates, "action", action);
    return &c->out->updates;
}

static void update(const struct comparison *c, const char *action, const char *member,
                   const struct sc_json_tree *value) {
    sc_json_write_tree(c->a, begin_update(c, action), member, value);
    sc_json_close(&c->out->updates, '}');
}

/* That the base's `key` still has its value. */
static void require(const struct comparison *c, const char *type, const char *member, const char *key) {
    const struct sc_json_tree *value = sc_json_get(c->base, key);
    if (!value)
        return;
    sc_json_open(&c->out->requirements, NULL, '{');
    sc_json_string(&c->out->requirements, "type", type);
    sc_json_write_tree(c->a, &c->out->requirements, member, value);
    sc_json_close(&c->out->requirements, '}');
}

/* ---- lists ---- */

static struct sc_error *index_items(const struct comparison *c, const struct sc_json_tree *document,
                                    const struct list *l, struct sc_map *ret) {
    *ret = (struct sc_map){0};
    SC_JSON_EACH(item, document, l->key) {
        const struct sc_str id = sc_json_get_text(item, l->id);
        if (!id.n)
            return inexpressible(c, "an item without an ID in", sc_str_c(l->key));
        if (!sc_map_put(c->a, ret, id, sc_json_editable(item)))
            return sc_error_no_memory();
    }
    return NULL;
}

static void choose(const struct comparison *c, const struct list *l, struct sc_str last_added) {
    if (!differs(c, l->current))
        return;
    const bool is_added = last_added.n && sc_str_eq(last_added, sc_json_get_text(c->next, l->current));
    sc_json_int(begin_update(c, l->choose), l->chosen,
                is_added ? LAST_ADDED : sc_json_get_integer(c->next, l->current, 0));
    sc_json_close(&c->out->updates, '}');
    require(c, SC_F("assert-%s", l->current), l->current, l->current);
}

static bool is_empty(const struct sc_json_tree *node) {
    return !node || node->kind == JK_NULL || (node->kind == JK_ARRAY && !node->first);
}

/* A server spells an item with or without its empty members. */
static bool is_alike(const struct sc_json_tree *p, const struct sc_json_tree *q) {
    if (is_empty(p) || is_empty(q))
        return is_empty(p) && is_empty(q);
    if (p->kind != q->kind || !sc_str_eq(p->text, q->text))
        return false;
    const struct sc_json_tree *x = p->first, *y = q->first;
    for (; p->kind == JK_ARRAY && x && y && is_alike(x, y); x = x->next)
        y = y->next;
    for (; p->kind == JK_OBJECT && x && is_alike(x, sc_json_member(q, x->key));)
        x = x->next;
    for (; p->kind == JK_OBJECT && y && (is_empty(y) || sc_json_member(p, y->key));)
        y = y->next;
    return !x && !y;
}

static struct sc_error *add_items(struct comparison *c, const struct list *l) {
    struct sc_str last_added = {0};
    struct sc_map before;
    SC_TRY(index_items(c, c->base, l, &before));
    SC_JSON_EACH(item, c->next, l->key) {
        const struct sc_str id = sc_json_get_text(item, l->id);
        const struct sc_json_tree *old = id.n ? sc_map_get(&before, id) : NULL;
        if (old && (!strcmp(l->key, "snapshots") || is_alike(old, item))) /* the base's are only outlines */
            continue;
        if (!id.n || (old && !l->replaces))
            return inexpressible(c, "changing one of", sc_str_c(l->key));
        struct sc_buf *out = begin_update(c, l->add);
        sc_json_write_tree(c->a, out, l->item, item);
        if (!strcmp(l->key, "schemas")) /* older servers need these two */
            sc_json_int(out, l->counter, sc_json_get_integer(c->next, l->counter, 0));
        if (!strcmp(l->key, "statistics"))
            sc_json_int(out, l->id, sc_json_get_integer(item, l->id, 0));
        sc_json_close(out, '}');
        last_added = id;
    }
    if (last_added.n && l->counter)
        require(c, l->counter_test, l->counter_member, l->counter);
    if (!last_added.n && l->counter && differs(c, l->counter))
        return inexpressible(c, "changing only", sc_str_c(l->counter));
    if (l->current)
        choose(c, l, last_added);
    if (last_added.n && !strcmp(l->key, "snapshots")) {
        c->out->snapshot_id = last_added;
        c->rests_on_all_refs = true; /* a commit to any branch takes the next sequence number */
    }
    return NULL;
}

static struct sc_error *remove_items(struct comparison *c, const struct list *l) {
    bool is_open = false;
    struct sc_map after;
    SC_TRY(index_items(c, c->next, l, &after));
    SC_JSON_EACH(item, c->base, l->key) {
        const struct sc_json_tree *id = sc_json_get(item, l->id);
        if (sc_map_get(&after, id->text))
            continue;
        if (!l->remove)
            return inexpressible(c, "removing one of", sc_str_c(l->key));
        if (l->replaces) {
            update(c, l->remove, l->removed, id);
            continue;
        }
        if (!is_open)
            sc_json_open(begin_update(c, l->remove), l->removed, '[');
        is_open = true;
        sc_json_write_tree(c->a, &c->out->updates, NULL, id);
    }
    if (!is_open)
        return NULL;
    sc_json_close(&c->out->updates, ']');
    sc_json_close(&c->out->updates, '}');
    c->rests_on_all_refs = true; /* any of them may have come to need what is removed */
    if (l->current && !differs(c, l->current))
        require(c, SC_F("assert-%s", l->current), l->current, l->current);
    return NULL;
}

/* ---- references and properties ---- */

static void update_refs(const struct comparison *c) {
    const struct sc_json_tree *before = sc_json_get(c->base, "refs"), *after = sc_json_get(c->next, "refs");
    SC_JSON_EACH(ref, c->base, "refs") {
        if (sc_json_member(after, ref->key))
            continue;
        sc_json_str(begin_update(c, "remove-snapshot-ref"), "ref-name", ref->key);
        sc_json_close(&c->out->updates, '}');
    }
    SC_JSON_EACH(ref, c->next, "refs") {
        if (sc_json_equal(sc_json_member(before, ref->key), ref))
            continue;
        struct sc_buf *out = begin_update(c, "set-snapshot-ref");
        sc_json_str(out, "ref-name", ref->key);
        for (const struct sc_json_tree *member = ref->first; member; member = member->next) {
            if (member->kind == JK_NULL)
                continue;
            sc_json_key(out, member->key);
            sc_json_write_tree(c->a, out, NULL, member);
        }
        sc_json_close(out, '}');
    }
}

static void require_ref(const struct comparison *c, struct sc_str name, const struct sc_json_tree *ref) {
    struct sc_buf *out = &c->out->requirements;
    sc_json_open(out, NULL, '{');
    sc_json_string(out, "type", "assert-ref-snapshot-id");
    sc_json_str(out, "ref", name);
    if (ref)
        sc_json_int(out, "snapshot-id", sc_json_get_integer(ref, "snapshot-id", -1));
    else
        sc_json_literal(out, "snapshot-id", "null");
    sc_json_close(out, '}');
}

static void require_refs(const struct comparison *c) {
    const struct sc_json_tree *before = sc_json_get(c->base, "refs"), *after = sc_json_get(c->next, "refs");
    SC_JSON_EACH(ref, c->base, "refs")
        if (c->rests_on_all_refs || !sc_json_equal(ref, sc_json_member(after, ref->key)))
            require_ref(c, ref->key, ref);
    SC_JSON_EACH(ref, c->next, "refs")
        if (!sc_json_member(before, ref->key))
            require_ref(c, ref->key, NULL);
}

static void update_properties(const struct comparison *c) {
    const struct sc_json_tree *before = sc_json_get(c->base, "properties"), *after = sc_json_get(c->next, "properties");
    struct sc_buf set = {0}, removed = {0};
    SC_JSON_EACH(p, c->next, "properties") {
        if (sc_json_equal(sc_json_member(before, p->key), p))
            continue;
        sc_json_key(&set, p->key);
        sc_json_str(&set, NULL, p->text);
    }
    SC_JSON_EACH(p, c->base, "properties")
        if (p->kind != JK_NULL && !sc_json_member(after, p->key))
            sc_json_str(&removed, NULL, p->key);
    if (set.n || set.failed) {
        sc_json_open(begin_update(c, "set-properties"), "updates", '{');
        sc_json_splice(&c->out->updates, &set);
        sc_json_close(&c->out->updates, '}');
        sc_json_close(&c->out->updates, '}');
    }
    if (removed.n || removed.failed) {
        sc_json_open(begin_update(c, "remove-properties"), "removals", '[');
        sc_json_splice(&c->out->updates, &removed);
        sc_json_close(&c->out->updates, ']');
        sc_json_close(&c->out->updates, '}');
    }
    sc_buf_free(&set);
    sc_buf_free(&removed);
}

/* ---- the document ---- */

static bool is_accounted_for(struct sc_str key) {
    static const char *const keys[] = {"format-version", "location", "properties", "refs", "table-uuid",
                                       /* The server derives these. */
                                       "current-snapshot-id", "last-sequence-number", "last-updated-ms", "metadata-log",
                                       "next-row-id", "partition-spec", "schema", "snapshot-log"};
    for (size_t i = 0; i < SC_COUNTOF(keys); i++)
        if (sc_str_eqc(key, keys[i]))
            return true;
    for (const struct list *l = lists; l < lists + SC_COUNTOF(lists); l++)
        if (sc_str_eqc(key, l->key) || (l->counter && sc_str_eqc(key, l->counter)) ||
            (l->current && sc_str_eqc(key, l->current)))
            return true;
    return false;
}

static struct sc_error *check_others(const struct comparison *c, const struct sc_json_tree *document,
                                     const struct sc_json_tree *other) {
    for (const struct sc_json_tree *m = document ? document->first : NULL; m; m = m->next)
        if (!is_accounted_for(m->key) && !sc_json_equal(m, sc_json_member(other, m->key)))
            return inexpressible(c, "changing", m->key);
    return NULL;
}

struct sc_error *sc_iceberg_rest_compare(struct sc_arena *a, const char *table_name, const struct sc_json_tree *base,
                                         const struct sc_json_tree *next, struct sc_iceberg_rest_difference *ret) {
    struct comparison c = {a, table_name, base, next, ret};
    *ret = (struct sc_iceberg_rest_difference){0};
    SC_TRY(check_others(&c, base, next));
    SC_TRY(check_others(&c, next, base));
    if (!base)
        sc_json_literal(&ret->requirements, NULL, "{\"type\":\"assert-create\"}");
    require(&c, "assert-table-uuid", "uuid", "table-uuid");
    if (differs(&c, "table-uuid")) {
        if (sc_json_get(base, "table-uuid"))
            return inexpressible(&c, "changing", SC_STR("table-uuid"));
        update(&c, "assign-uuid", "uuid", sc_json_get(next, "table-uuid"));
    }
    if (differs(&c, "format-version"))
        update(&c, "upgrade-format-version", "format-version", sc_json_get(next, "format-version"));
    if (differs(&c, "location"))
        update(&c, "set-location", "location", sc_json_get(next, "location"));
    for (size_t i = 0; i < SC_COUNTOF(lists); i++)
        SC_TRY(add_items(&c, &lists[i]));
    update_refs(&c);
    for (size_t i = SC_COUNTOF(lists); i-- > 0;) /* what refers to an item goes before it */
        SC_TRY(remove_items(&c, &lists[i]));
    if (base)
        require_refs(&c);
    update_properties(&c);
    return ret->requirements.failed || ret->updates.failed ? sc_error_no_memory() : NULL;
}

/* A new snapshot keeps its parent's manifests, except those that lose a file or are merged. */
#include "base/uuid.h"
#include "private.h"
#include "roles/common/formats/scan/prune.h"

#define MANIFEST_ENTRIES_MAX 50000u /* about the 8 MB that Iceberg's library aims at */
#define MERGE_COUNT 100
#define MERGED_BYTES (8 << 20)

struct producer {
    struct sc_iceberg_transaction *t;
    struct sc_iceberg_metadata *m;
    struct sc_iceberg_snapshot snapshot;
    char uuid[SC_UUID_CHARS];
    unsigned n_written;
    struct sc_iceberg_entries removed;
    struct sc_map removed_keys;
    size_t n_found; /* of those */
    struct sc_iceberg_manifests manifests;
    SC_VEC(struct sc_iceberg_new_file) files; /* the new ones of those, and their list */
    struct sc_buf key;
};

static struct sc_str key_of(struct producer *p, const struct sc_iceberg_entry *e, bool is_of_partition) {
    p->key.n = 0;
    if (is_of_partition)
        sc_iceberg_put_partition_key(&p->key, sc_iceberg_spec_by_id(p->m, e->spec_id), e->partition);
    else
        sc_iceberg_put_entry_key(&p->key, e);
    return (struct sc_str){(const char *)p->key.p, p->key.n};
}

static bool is_removed(struct producer *p, const struct sc_iceberg_entry *e) {
    return e->status != SC_ICEBERG_DELETED && sc_map_get(&p->removed_keys, key_of(p, e, false));
}

/* ---- what goes ---- */

static struct sc_error *remove_file(struct producer *p, const struct sc_iceberg_entry *e) {
    return is_removed(p, e) || (sc_map_put(p->t->a, &p->removed_keys, key_of(p, e, false), p) &&
                                sc_vec_push(p->t->a, &p->removed, e))
               ? NULL
               : sc_error_no_memory();
}

struct staying {                 /* data files */
    struct sc_map paths, oldest; /* the latter by partition key; the empty key stands for all */
};

static struct sc_error *note_staying(struct producer *p, struct sc_iceberg_entries files, struct staying *to) {
    for (size_t i = 0; i < files.n; i++) {
        const struct sc_iceberg_entry *e = files.v[i];
        if (e->content || e->sequence == SC_ICEBERG_NONE || is_removed(p, e))
            continue;
        const struct sc_str keys[] = {key_of(p, e, true), SC_STR("")};
        bool ok = sc_map_put(p->t->a, &to->paths, e->path, p);
        for (size_t k = 0; k < SC_COUNTOF(keys); k++) {
            const struct sc_iceberg_entry *oldest = sc_map_get(&to->oldest, keys[k]);
            ok &= (oldest && oldest->sequence <= e->sequence) ||
                  sc_map_put(p->t->a, &to->oldest, keys[k], (void *)(uintptr_t)e);
        }
        if (!ok)
            return sc_error_no_memory();
    }
    return NULL;
}

/* Those that apply to no data file any more. */
static struct sc_error *remove_dangling_deletes(struct producer *p, struct sc_iceberg_manifests manifests) {
    struct sc_iceberg_files live;
    struct staying staying = {0};
    SC_TRY(sc_iceberg_files_of(&p->t->table, manifests, &live));
    if (!live.deletes.n)
        return NULL;
    SC_TRY(note_staying(p, live.data, &staying));
    SC_TRY(note_staying(p, p->t->added, &staying));
    for (size_t i = 0; i < live.deletes.n; i++) {
        const struct sc_iceberg_entry *e = live.deletes.v[i];
        const struct sc_str path = sc_iceberg_referenced_path(e);
        const bool is_equality = e->content == SC_ICEBERG_EQUALITY_DELETES;
        const bool is_global = !sc_iceberg_spec_by_id(p->m, e->spec_id)->is_partitioned;
        const struct sc_iceberg_entry *oldest =
            sc_map_get(&staying.oldest, is_global ? SC_STR("") : key_of(p, e, true));
        if (path.p ? !sc_map_get(&staying.paths, path) : !oldest || oldest->sequence > e->sequence - is_equality)
            SC_TRY(remove_file(p, e));
    }
    return NULL;
}

/* ---- manifests ---- */

static struct sc_error *write_manifests(struct producer *p, struct sc_iceberg_entries entries) {
    struct sc_iceberg_transaction *t = p->t;
    for (size_t from = 0; from < entries.n; from += MANIFEST_ENTRIES_MAX) {
        struct sc_iceberg_manifest manifest = {.spec_id = entries.v[0]->spec_id,
                                               .content = entries.v[0]->content != SC_ICEBERG_DATA,
                                               .sequence = p->snapshot.sequence,
                                               .snapshot_id = p->snapshot.id,
                                               .first_row_id = SC_ICEBERG_NONE};
        const struct sc_iceberg_entries part = {entries.v + from, SC_MIN(entries.n - from, MANIFEST_ENTRIES_MAX)};
        struct sc_iceberg_path path;
        struct sc_str bytes;
        SC_TRY(sc_iceberg_place(t, "metadata", sc_str_c(SC_F("%s-m%u.avro", p->uuid, p->n_written++)), &path));
        SC_TRY(sc_iceberg_manifest_write(t->a, p->m, part, &manifest, &bytes));
        SC_TRY_ALLOC(sc_vec_push(t->a, &p->files, ((struct sc_iceberg_new_file){path.resolved, bytes})));
        manifest.path = path.written;
        SC_TRY_ALLOC(sc_vec_push(t->a, &p->manifests, manifest));
    }
    return NULL;
}

struct bin { /* of entries with one spec and content, which are written together */
    struct sc_iceberg_entries entries;
    int64_t bytes, n_manifests;
};

static struct bin *bin_of(struct sc_arena *a, struct sc_map *bins, int64_t spec_id, int64_t content) {
    const uint64_t key = (uint64_t)spec_id * 2 + (content != SC_ICEBERG_DATA);
    struct bin *bin = sc_map_get(bins, sc_map_key_u64(&key));
    return bin || ((bin = SC_NEW(a, struct bin)) && sc_map_put(a, bins, sc_map_key_u64(&key), bin)) ? bin : NULL;
}

static int by_partition(const void *x, const void *y, void *arg) {
    const struct sc_iceberg_entry *a = *(const struct sc_iceberg_entry *const *)x,
                                  *b = *(const struct sc_iceberg_entry *const *)y;
    const struct sc_iceberg_transaction *t = arg;
    const struct sc_iceberg_spec *spec = sc_iceberg_spec_by_id(&t->table.metadata, a->spec_id);
    const size_t n_chosen = sc_iceberg_rewrites_spec(t, a->spec_id) ? t->manifest_order.n : 0;
    int order = 0;
    for (size_t k = 0; !order && k < n_chosen + spec->fields.n; k++) {
        const size_t i = k < n_chosen ? t->manifest_order.v[k] : k - n_chosen;
        order = a->partition[i].null || b->partition[i].null
                    ? b->partition[i].null - a->partition[i].null
                    : sc_value_compare(sc_phys_of(spec->fields.v[i].type), &a->partition[i], &b->partition[i]);
    }
    return order ? order : sc_str_cmp(a->path, b->path);
}

static struct sc_error *flush(struct producer *p, struct bin *bin) {
    const struct sc_iceberg_entries entries = bin->entries;
    if (entries.n && (p->t->rewrites_manifests || entries.n > MANIFEST_ENTRIES_MAX))
        qsort_r((void *)entries.v, entries.n, sizeof(void *), by_partition, p->t);
    bin->entries = (struct sc_iceberg_entries){0};
    bin->bytes = 0;
    return write_manifests(p, entries);
}

static struct sc_error *flush_all(struct producer *p, const struct sc_map *bins) {
    for (uint32_t i = 0; i < bins->n; i++)
        SC_TRY(flush(p, bins->entries[i].value));
    return NULL;
}

static struct sc_error *add_copy(struct producer *p, const struct sc_iceberg_entry *e, enum sc_iceberg_status status,
                                 struct bin *to) {
    struct sc_iceberg_entry *copy = SC_NEW(p->t->a, struct sc_iceberg_entry);
    if (!to || !copy || !sc_vec_push(p->t->a, &to->entries, copy))
        return sc_error_no_memory();
    *copy = *e;
    copy->status = status;
    copy->snapshot_id = status == SC_ICEBERG_EXISTING ? e->snapshot_id : p->snapshot.id;
    return NULL;
}

static struct sc_error *write_added(struct producer *p) {
    struct sc_map bins = {0};
    for (size_t i = 0; i < p->t->added.n; i++) {
        const struct sc_iceberg_entry *e = p->t->added.v[i];
        SC_TRY(add_copy(p, e, SC_ICEBERG_ADDED, bin_of(p->t->a, &bins, e->spec_id, e->content)));
    }
    return flush_all(p, &bins);
}

/* Version 1 may leave out what later lists must have. */
static bool is_incomplete(const struct sc_iceberg_manifest *m) {
    bool lacks = m->length <= 0 || m->snapshot_id == SC_ICEBERG_NONE;
    for (size_t i = 0; i < SC_COUNTOF(m->files); i++)
        lacks |= m->files[i] < 0 || m->rows[i] < 0;
    return lacks;
}

static int64_t merged_bytes(const struct producer *p) {
    return sc_json_get_integer(p->m->properties, "commit.manifest.target-size-bytes", MERGED_BYTES);
}

static bool is_to_merge(const struct producer *p, const struct sc_iceberg_manifest *m, const struct bin *bin) {
    if (p->t->rewrites_manifests)
        return sc_iceberg_rewrites_spec(p->t, m->spec_id);
    return sc_iceberg_is_on(p->m, "commit.manifest-merge.enabled", true) && m->length < merged_bytes(p) / 2 &&
           bin->n_manifests >= sc_json_get_integer(p->m->properties, "commit.manifest.min-count-to-merge", MERGE_COUNT);
}

static struct sc_error *carry_over(struct producer *p, const struct sc_iceberg_manifest *m, struct bin *bin) {
    const bool is_merged = is_to_merge(p, m, bin);
    bool is_rewritten = is_merged || is_incomplete(m);
    struct sc_iceberg_entries entries = {0};
    struct bin own = {0};
    if (!m->files[SC_ICEBERG_ADDED] && !m->files[SC_ICEBERG_EXISTING])
        return NULL;
    if (is_rewritten || p->removed.n)
        SC_TRY(sc_iceberg_entries_of(&p->t->table, m, &entries));
    for (size_t i = 0; i < entries.n && !is_rewritten; i++)
        is_rewritten = is_removed(p, entries.v[i]);
    if (!is_rewritten)
        return sc_vec_push(p->t->a, &p->manifests, *m) ? NULL : sc_error_no_memory();
    bin = is_merged ? bin : &own;
    for (size_t i = 0; i < entries.n; i++) {
        const bool goes = is_removed(p, entries.v[i]);
        p->n_found += goes;
        if (entries.v[i]->status != SC_ICEBERG_DELETED)
            SC_TRY(add_copy(p, entries.v[i], goes ? SC_ICEBERG_DELETED : SC_ICEBERG_EXISTING, bin));
    }
    bin->bytes += SC_MAX(SC_MIN(m->length, INT32_MAX), 0);
    return !is_merged || (bin->bytes >= merged_bytes(p) && !p->t->rewrites_manifests) ? flush(p, bin) : NULL;
}

/* Those that may lose a file have been read already. */
static struct sc_error *fetch_rewritten(struct producer *p, struct sc_iceberg_manifests old, struct sc_map *bins) {
    struct sc_iceberg_manifests rewritten = {0};
    for (size_t i = 0; i < old.n; i++) {
        const struct sc_iceberg_manifest *m = &old.v[i];
        if ((m->files[SC_ICEBERG_ADDED] || m->files[SC_ICEBERG_EXISTING]) &&
            (is_incomplete(m) || is_to_merge(p, m, bin_of(p->t->a, bins, m->spec_id, m->content))))
            SC_TRY_ALLOC(sc_vec_push(p->t->a, &rewritten, *m));
    }
    return sc_iceberg_fetch_manifests(&p->t->table, rewritten);
}

static struct sc_error *make_manifests(struct producer *p, const struct sc_iceberg_snapshot *parent) {
    struct sc_iceberg_transaction *t = p->t;
    struct sc_iceberg_manifests old;
    struct sc_map bins = {0};
    SC_TRY(sc_iceberg_manifests_of(&t->table, parent, &old));
    for (size_t i = 0; i < t->removed.n; i++)
        SC_TRY(remove_file(p, t->removed.v[i]));
    if (t->removed.n)
        SC_TRY(remove_dangling_deletes(p, old));
    SC_TRY(write_added(p));
    for (size_t i = 0; i < old.n; i++) {
        struct bin *bin = bin_of(t->a, &bins, old.v[i].spec_id, old.v[i].content);
        SC_TRY_ALLOC(bin);
        bin->n_manifests++;
    }
    SC_TRY(fetch_rewritten(p, old, &bins));
    for (size_t i = 0; i < old.n; i++)
        SC_TRY(carry_over(p, &old.v[i], bin_of(t->a, &bins, old.v[i].spec_id, old.v[i].content)));
    SC_TRY(flush_all(p, &bins));
    if (p->key.failed)
        return sc_error_no_memory();
    return p->n_found >= p->removed.n ? NULL : SC_ICEBERG_CONFLICT(t, "a file that it removes was removed");
}

/* ---- the snapshot ---- */

static struct sc_error *assign_row_ids(struct producer *p, struct sc_buf *json) {
    const int64_t first = sc_json_get_integer(p->m->document, "next-row-id", -1);
    int64_t next = first;
    bool is_valid = first >= 0;
    for (struct sc_iceberg_manifest *m = p->manifests.v; m < p->manifests.v + p->manifests.n; m++)
        if (!m->content && m->first_row_id == SC_ICEBERG_NONE) {
            m->first_row_id = next;
            is_valid &=
                !__builtin_add_overflow(next, (sc_i128)m->rows[SC_ICEBERG_ADDED] + m->rows[SC_ICEBERG_EXISTING], &next);
        }
    if (!is_valid)
        return SC_ERR(ICEBERG_METADATA, {"path", p->m->path}, {"reason", "its next-row-id is missing or too large"});
    sc_json_int(json, "first-row-id", first);
    sc_json_int(json, "added-rows", next - first);
    return sc_json_put_int(p->t->a, p->m->document, "next-row-id", next);
}

static struct sc_error *record(struct producer *p, const struct sc_iceberg_snapshot *parent, struct sc_buf *json) {
    struct sc_iceberg_transaction *t = p->t;
    struct sc_iceberg_path path;
    struct sc_str list;
    SC_TRY(
        sc_iceberg_place(t, "metadata", sc_str_c(SC_F("snap-%" PRId64 "-1-%s.avro", p->snapshot.id, p->uuid)), &path));
    sc_json_open(json, NULL, '{');
    if (p->m->version >= 2) {
        sc_json_int(json, "sequence-number", p->snapshot.sequence);
        SC_TRY(sc_json_put_int(t->a, p->m->document, "last-sequence-number", p->snapshot.sequence));
    }
    sc_json_int(json, "snapshot-id", p->snapshot.id);
    if (parent)
        sc_json_int(json, "parent-snapshot-id", parent->id);
    sc_json_int(json, "timestamp-ms", p->snapshot.time_ms);
    sc_iceberg_write_summary(t, parent, p->removed, json);
    sc_json_str(json, "manifest-list", path.written);
    sc_json_int(json, "schema-id", p->m->schema->id);
    if (p->m->version >= 3)
        SC_TRY(assign_row_ids(p, json));
    sc_json_close(json, '}');
    SC_TRY(sc_iceberg_list_write(t->a, p->m, &p->snapshot, p->manifests, &list));
    SC_TRY_ALLOC(sc_vec_push(t->a, &p->files, ((struct sc_iceberg_new_file){path.resolved, list})));
    SC_TRY(sc_iceberg_put_files(t, p->files.v, p->files.n));
    return sc_json_append(t->a, p->m->document, "snapshots", json);
}

/* Write-audit-publish: a snapshot with an ID is on no branch until it is published. */
static struct sc_error *stage(struct sc_iceberg_transaction *t, bool *ret) {
    const struct sc_conf *conf = &t->table.x->s->conf;
    const struct sc_str id = sc_str_c(sc_conf_get(conf, "spark.wap.id"));
    *ret = id.n && t->change->kind != SC_CHANGE_MAINTAIN &&
           sc_iceberg_is_on(&t->table.metadata, "write.wap.enabled", false);
    if (*ret && sc_str_c(sc_conf_get(conf, "spark.wap.branch")).n)
        return SC_ICEBERG_ERR(&t->table, "change", "only one of spark.wap.id and spark.wap.branch may be set");
    return *ret ? sc_json_put_text(t->a, &t->summary, "wap.id", id) : NULL;
}

struct sc_error *sc_iceberg_add_snapshot(struct sc_iceberg_transaction *t, int64_t now_ms) {
    struct sc_iceberg_metadata *m = &t->table.metadata;
    const struct sc_iceberg_snapshot *parent = sc_iceberg_branch_head(t);
    const int64_t last = sc_json_get_integer(m->document, "last-sequence-number", 0);
    struct sc_buf json = {0};
    bool is_staged;
    if (sc_str_ieqc(sc_json_get_text(sc_iceberg_ref(m, t->branch), "type"), "tag"))
        return SC_ICEBERG_ERR(&t->table, "change", SC_F("%s is a tag, not a branch", t->branch.p));
    if (m->version >= 2 && (last == INT64_MAX || last < (parent ? parent->sequence : 0)))
        return SC_ERR(ICEBERG_METADATA, {"path", m->path}, {"reason", "its last-sequence-number is out of range"});
    struct producer p = {
        t, m, {t->snapshot_id, parent ? parent->id : SC_ICEBERG_NONE, m->version >= 2 ? last + 1 : 0, now_ms}};
    SC_TRY(sc_uuid_new(p.uuid));
    SC_TRY(stage(t, &is_staged));
    struct sc_error *e = make_manifests(&p, parent);
    if (!e)
        e = record(&p, parent, &json);
    sc_buf_free(&p.key);
    sc_buf_free(&json);
    SC_TRY(e);
    return is_staged ? sc_iceberg_metadata_index(t->a, m)
                     : sc_iceberg_set_head(t->a, m, t->branch, t->snapshot_id, now_ms);
}

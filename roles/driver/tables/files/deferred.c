#include "deferred.h"

#include "base/map.h"
#include "base/names/name.h"
#include "base/remote.h"
#include "files.h"
#include "folders.h"
#include "layout.h"
#include "partitions.h"
#include "relations.h"
#include "remote.h"
#include "roles/common/serde/forms.h"
#include "roles/common/storage/path.h"
#include "roles/driver/catalog/transaction.h"
#include "stream/sink_log.h"

#define FEW_FILES 64u      /* all their footers come in the time of two requests, and give exact statistics */
#define FEW_PARTITIONS 16u /* likewise */
#define SAMPLE_TRIES 3u
#define MOST_OF_TABLE 4u /* a scan that leaves out less than all but this part may list the whole table */
#define UNKNOWN_ROWS UINT64_C(1000000000) /* so many that nothing is broadcast for it */
#define BYTES_PER_ROW 100u                /* where a format does not count its rows */

struct sc_deferred {
    struct sc_shared shared;
    struct sc_hold hold; /* the sample's relation, which `relation` borrows from */
    struct sc_relation relation;
    struct sc_relation_cache *cache;
    struct sc_table *table;            /* with all columns declared */
    struct sc_partition_layout layout; /* unless the table tracks its partitions */
    uint64_t stamp;                    /* of the directory when that was found */
};

static void release(struct sc_shared *shared) {
    struct sc_deferred *d = (struct sc_deferred *)shared;
    sc_hold_release(&d->hold);
    sc_shared_unref(d->table);
}

static const struct sc_locker *locker_of(const struct sc_scope *s) {
    return s->txn ? &s->txn->locker : NULL;
}

static struct sc_error *partition_columns(struct sc_arena *a, const struct sc_table *t, struct sc_field **ret) {
    SC_TRY_ALLOC(*ret = SC_NEW_N(a, struct sc_field, t->n_partition));
    for (uint32_t c = 0; c < t->n_partition; c++) {
        const struct sc_table_column *column = &t->columns[t->n_columns - t->n_partition + c];
        (*ret)[c] = (struct sc_field){column->name, column->type, true};
    }
    return NULL;
}

/* ---- which tables ---- */

static bool is_large(const struct sc_scope *s, const struct sc_table *t) {
    const struct sc_probe *probe = sc_scope_probe(s, t->path);
    bool has_partitions = false;
    if (t->dataframe.n_more_paths || !sc_storage_is_remote(s->env->storage, t->path))
        return false;
    if (t->partitions.is_tracked)
        return t->partitions.n > FEW_PARTITIONS;
    if (!probe || probe->found != SC_PROBE_DIRECTORY || sc_option_find(t->options, t->n_options, "basePath") ||
        sc_option_is_on(t->options, t->n_options, "recursiveFileLookup"))
        return false;
    /* An incomplete probe may have seen only hidden files, or none of a file system's levels. */
    bool has_own_files = false;
    for (size_t i = 0; i < probe->entries.n; i++) {
        struct sc_str rest = sc_str_sub(probe->entries.v[i].path, t->path.n + 1, probe->entries.v[i].path.n);
        bool is_below = memchr(rest.p, '/', rest.n) != NULL;
        has_partitions |= is_below && memchr(rest.p, '=', rest.n);
        has_own_files |= !is_below && !sc_name_is_hidden(rest, false);
    }
    return !has_own_files && (!probe->entries.is_complete || (has_partitions && probe->entries.n > FEW_FILES));
}

/* Whether a CHAR partition column needs padding depends on all of its values. */
static bool can_defer(const struct sc_scope *s, const struct sc_table *t) {
    for (uint32_t i = 0; i < t->n_columns; i++)
        if (t->columns[i].type->id == SC_T_CHAR && (!t->n_partition || i >= t->n_columns - t->n_partition))
            return false;
    return t->partitions.is_pending || (is_large(s, t) && sc_relation_follows_first_file(s, t));
}

/* ---- opening ---- */

struct opening {
    struct sc_deferred *d;
    const struct sc_scope *scope;
    const struct sc_table *table;
    struct sc_listing sample;
    struct sc_folders folders; /* of the sample */
};

static struct sc_error *sample_partitions(struct opening *o) {
    struct sc_table one = sc_table_borrow(o->table);
    uint32_t n = 0;
    one.partitions.n = 1;
    for (uint32_t i = 0; i < SAMPLE_TRIES && !n; i++) {
        one.partitions.v = &o->table->partitions.v[(uint64_t)(o->table->partitions.n - 1) * i / (SAMPLE_TRIES - 1)];
        SC_TRY(sc_folders_list(&o->d->shared.mem, o->scope, &one, NULL, &o->sample.v, &n, &o->folders));
    }
    o->sample.n = n;
    o->d->layout.n_partitions = o->table->partitions.n;
    return NULL;
}

static struct sc_error *find_sample(void *arg, uint64_t stamp) {
    struct opening *o = arg;
    struct sc_deferred *d = o->d;
    d->stamp = stamp;
    o->sample.n = 0;
    if (o->table->partitions.is_tracked)
        return sample_partitions(o);
    SC_TRY(sc_layout_discover(&d->shared.mem, o->scope, o->table, &d->layout));
    if (!d->layout.columns.n)
        return NULL;
    o->sample = d->layout.sample;
    SC_TRY(sc_folders_of_files(&d->shared.mem, o->scope, o->table, &o->sample, &o->folders));
    o->folders.fields = d->layout.columns.fields;
    return NULL;
}

static struct sc_error *declare_columns(struct sc_deferred *d) {
    const struct sc_schema *schema = &d->relation.schema;
    struct sc_table t = sc_table_borrow(d->relation.backing.table);
    if (!t.n_columns) {
        SC_TRY_ALLOC(t.columns = SC_NEW_N(&d->shared.mem, struct sc_table_column, schema->n));
        for (; t.n_columns < schema->n; t.n_columns++)
            t.columns[t.n_columns] =
                (struct sc_table_column){schema->fields[t.n_columns].name, schema->fields[t.n_columns].type, true};
    }
    SC_TRY_ALLOC(d->table = sc_table_copy(&t));
    return NULL;
}

static struct sc_error *estimate(const struct opening *o, const struct sc_file_info *file,
                                 const struct sc_file_facts *facts) {
    struct sc_deferred *d = o->d;
    struct sc_relation *r = &d->relation;
    uint64_t *distinct = SC_NEW_N(&d->shared.mem, uint64_t, r->schema.n);
    double bytes = 0;
    SC_TRY_ALLOC(distinct);
    for (size_t i = 0; i < o->sample.n; i++)
        bytes += (double)o->sample.v[i].size;
    double rows_per_byte = facts->rows_known ? (double)facts->rows / (double)file->size : 1.0 / BYTES_PER_ROW;
    double rows = SC_MIN(SC_MAX(bytes * rows_per_byte, 1.0) * d->layout.n_partitions, 1e18);
    const struct sc_table_statistics *known = &o->table->statistics;
    r->analyzed_rows = known->analyzed && known->n_rows ? known->n_rows : (uint64_t)rows;
    for (uint32_t i = 0; i < r->schema.n; i++) {
        distinct[i] = i < o->table->n_columns ? o->table->columns[i].facts.distinct : 0;
        for (uint32_t c = 0; c < o->folders.n && !distinct[i]; c++)
            if (sc_names_match(SC_NAMES(r->schema.fields, r->schema.n, name), i, o->folders.fields[c].name))
                distinct[i] = d->layout.fan_out ? d->layout.fan_out[c] : o->table->partitions.n;
    }
    r->distinct = distinct;
    return NULL;
}

static uint64_t hash_directories(const struct sc_deferred *d) {
    uint64_t h = sc_mix64(d->stamp ^ sc_relation_cache_refreshes(d->cache));
    for (size_t i = 0; i < d->layout.listed.n; i++)
        h = sc_mix64(h ^ sc_hash_bytes(d->layout.listed.v[i].path.p, d->layout.listed.v[i].path.n));
    for (uint32_t i = 0; i < d->table->partitions.n; i++) {
        const struct sc_partition *p = &d->table->partitions.v[i];
        h = sc_mix64(sc_mix64(h ^ sc_hash_bytes(p->name.p, p->name.n)) ^ sc_hash_bytes(p->location.p, p->location.n));
    }
    return h;
}

static struct sc_error *open_table(struct opening *o, const struct sc_relation **ret) {
    struct sc_deferred *d = o->d;
    const struct sc_relation *sample;
    size_t first = 0;
    SC_TRY(sc_list_between_commits(o->scope, locker_of(o->scope), o->table, o->table->path, find_sample, o));
    while (first < o->sample.n && !o->sample.v[first].size)
        first++;
    if (first == o->sample.n)
        return NULL;
    SC_TRY(sc_txn_note_deferred_read(o->scope->txn, o->table, d->stamp));
    sc_txn_read_end(o->scope->txn);
    const struct sc_listing one = {&o->sample.v[first], 1};
    SC_TRY(sc_relation_of_files(d->cache, o->scope, &d->hold, o->table, &one, &o->folders, SC_FILES_SAMPLED, &sample));
    d->relation = *sample;
    SC_TRY_ALLOC(d->relation.backing.table = sc_table_copy(o->table)); /* the sample's may have other partitions */
    SC_TRY(sc_hold_add(&d->hold, (void *)(uintptr_t)d->relation.backing.table));
    SC_TRY(declare_columns(d));
    SC_TRY(estimate(o, one.v, sample->files));
    d->relation.n_files = 0;
    d->relation.backing.deferred = d;
    d->relation.backing.hash = hash_directories(d);
    *ret = &d->relation;
    return NULL;
}

/* Its scans note what they read, and `estimate` lists it before costs are compared. */
static struct sc_error *open_pending(struct opening *o, const struct sc_relation **ret) {
    struct sc_deferred *d = o->d;
    const struct sc_table *t = o->table;
    const struct sc_relation *empty;
    o->folders = (struct sc_folders){t->n_partition};
    SC_TRY(partition_columns(&d->shared.mem, t, &o->folders.fields));
    SC_TRY(sc_txn_note_deferred_read(o->scope->txn, t, 0));
    sc_txn_read_end(o->scope->txn);
    SC_TRY(sc_relation_of_files(d->cache, o->scope, &d->hold, t, &o->sample, &o->folders, SC_FILES_SAMPLED, &empty));
    d->relation = *empty;
    SC_TRY_ALLOC(d->relation.backing.table = d->table = sc_table_copy(t));
    d->stamp = sc_external_commits(o->scope->external);
    d->relation.backing.provider = &sc_provider_pending_files;
    d->relation.analyzed_rows = t->statistics.analyzed && t->statistics.n_rows ? t->statistics.n_rows : UNKNOWN_ROWS;
    d->relation.backing.deferred = d;
    d->relation.backing.hash = hash_directories(d);
    *ret = &d->relation;
    return NULL;
}

struct sc_error *sc_deferred_open(struct sc_relation_cache *c, const struct sc_scope *s, struct sc_hold *hold,
                                  const struct sc_table *t, const struct sc_relation **ret) {
    *ret = NULL;
    if (!can_defer(s, t))
        return NULL;
    struct sc_arena scratch = {0};
    bool has_log = false;
    struct sc_error *e = sc_sink_log_exists(&scratch, s, t, &has_log);
    sc_arena_free(&scratch);
    if (e || has_log)
        return e;
    struct opening o = {sc_shared_new(sizeof(struct sc_deferred), release), s, t};
    SC_TRY_ALLOC(o.d);
    SC_TRY(sc_hold_add(hold, o.d));
    o.d->cache = c;
    return t->partitions.is_pending ? open_pending(&o, ret) : open_table(&o, ret);
}

struct sc_error *sc_deferred_columns(struct sc_arena *a, const struct sc_scope *s, const struct sc_table *t,
                                     struct sc_schema *ret) {
    struct sc_partition_layout layout = {0};
    if (!t->partitions.is_tracked && is_large(s, t))
        SC_TRY(sc_layout_discover(a, s, t, &layout));
    *ret = layout.columns;
    return NULL;
}

/* ---- listing for a scan ---- */

struct scan {
    const struct sc_deferred *d;
    struct sc_arena mem;
    struct sc_scope scope;
    const struct sc_partition_filter *filter;
    struct sc_table table;
    struct sc_listing files;
    struct sc_folders folders;
    struct sc_field *columns; /* that a table which tracks its partitions is partitioned by */
};

static struct sc_error *wants_partition(void *arg, const struct sc_str *values, bool *ret) {
    const struct scan *x = arg;
    return x->filter->may_pass(x->filter, x->columns, values, x->table.n_partition, ret);
}

static struct sc_error *ask_metastore(struct scan *x) {
    struct sc_metastore_filter filter = x->filter ? x->filter->conditions : (struct sc_metastore_filter){0};
    filter.wants = x->filter ? wants_partition : NULL;
    filter.arg = x;
    SC_TRY(sc_external_list_partitions(x->scope.external, &filter, &x->table));
    return filter.n || filter.is_partial ? NULL : sc_partitions_warn_unregistered(&x->mem, x->scope.env, &x->table);
}

static struct sc_error *list_tracked(struct scan *x) {
    const bool is_pending = x->table.partitions.is_pending;
    SC_TRY(partition_columns(&x->mem, &x->table, &x->columns));
    if (is_pending)
        SC_TRY(ask_metastore(x));
    const struct sc_table known = sc_table_borrow(&x->table), *all = &known;
    struct sc_str *values = SC_NEW_N(&x->mem, struct sc_str, all->n_partition);
    uint32_t n_files = 0;
    x->table.partitions.n = 0;
    x->table.partitions.v = SC_NEW_N(&x->mem, struct sc_partition, all->partitions.n);
    if (!values || !x->table.partitions.v)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < all->partitions.n; i++) {
        bool passes = true;
        SC_TRY(sc_partition_values(&x->mem, all, all->partitions.v[i].name, values));
        if (x->filter)
            SC_TRY(wants_partition(x, values, &passes));
        if (passes)
            x->table.partitions.v[x->table.partitions.n++] = all->partitions.v[i];
    }
    x->scope.reads_few_partitions = is_pending
                                        ? x->filter && (x->filter->conditions.n || x->filter->conditions.is_partial)
                                        : x->table.partitions.n < all->partitions.n / MOST_OF_TABLE;
    if (x->table.partitions.n)
        SC_TRY(
            sc_folders_list(&x->mem, &x->scope, &x->table, locker_of(&x->scope), &x->files.v, &n_files, &x->folders));
    x->files.n = n_files;
    return NULL;
}

static struct sc_error *list_leaves(struct scan *x, const struct sc_partition_directories *leaves) {
    SC_VEC(struct sc_file_info) files = {0};
    struct sc_str *paths = SC_NEW_N(&x->mem, struct sc_str, leaves->n);
    struct sc_listing *each = SC_NEW_N(&x->mem, struct sc_listing, leaves->n);
    bool is_most = (double)leaves->n >= x->d->layout.n_partitions / MOST_OF_TABLE;
    if (!paths || !each)
        return sc_error_no_memory();
    for (size_t i = 0; i < leaves->n; i++)
        paths[i] = leaves->v[i].path;
    SC_TRY(sc_storage_walk_each(&x->mem, x->scope.env->storage, is_most ? x->table.path : SC_STR(""), paths, leaves->n,
                                each));
    for (size_t i = 0; i < leaves->n; i++)
        for (size_t k = 0; k < each[i].n; k++)
            SC_TRY_ALLOC(sc_vec_push(&x->mem, &files, each[i].v[k]));
    if (files.n)
        qsort(files.v, files.n, sizeof *files.v, sc_str_order);
    x->files = (struct sc_listing){files.v, files.n};
    return NULL;
}

/* After a commit, the directories that were found at first are not all there are. */
static struct sc_error *list_directories(void *arg, uint64_t stamp) {
    struct scan *x = arg;
    const struct sc_partition_layout *layout = &x->d->layout;
    struct sc_partition_directory root = {x->table.path};
    struct sc_partition_directories leaves =
        stamp == x->d->stamp ? layout->listed : (struct sc_partition_directories){&root, 1};
    SC_TRY(sc_layout_descend(&x->mem, x->scope.env->storage, &layout->columns, x->filter, layout->columns.n, &leaves));
    SC_TRY(list_leaves(x, &leaves));
    SC_TRY(sc_folders_of_files(&x->mem, &x->scope, &x->table, &x->files, &x->folders));
    return !x->files.n || x->folders.n == layout->columns.n ? NULL
                                                            : sc_layout_conflict(&layout->columns, x->files.v->path);
}

static struct sc_error *note_scanned(struct scan *x, struct sc_hold *hold) {
    struct sc_table *listed = sc_table_copy(&x->table);
    SC_TRY_ALLOC(listed);
    SC_TRY(sc_hold_add(hold, listed));
    return sc_txn_note_read(x->scope.txn, listed, sc_files_hash(x->files.v, (uint32_t)x->files.n));
}

static struct sc_error *list_for_scan(struct scan *x, struct sc_hold *hold, const struct sc_relation **ret) {
    const struct sc_scope *own;
    x->scope.skips_probes = true;
    SC_TRY(sc_scope_for_table(&x->mem, &x->scope, &x->table, &own));
    x->scope = *own;
    SC_TRY(x->table.partitions.is_tracked ? list_tracked(x)
                                          : sc_list_between_commits(&x->scope, locker_of(&x->scope), &x->table,
                                                                    x->table.path, list_directories, x));
    if (x->d->table->partitions.is_pending && x->table.partitions.n)
        SC_TRY(note_scanned(x, hold));
    if (!x->files.n)
        return NULL;
    return sc_relation_of_files(x->d->cache, &x->scope, hold, &x->table, &x->files, &x->folders, SC_FILES_PRUNED, ret);
}

struct sc_error *sc_deferred_list(const struct sc_deferred *deferred, const struct sc_scope *s, struct sc_hold *hold,
                                  const struct sc_partition_filter *filter, const struct sc_relation **ret) {
    struct scan x = {deferred, .scope = *s, .filter = filter, .table = *deferred->table};
    *ret = NULL;
    struct sc_error *e = list_for_scan(&x, hold, ret);
    sc_arena_free(&x.mem);
    return e;
}

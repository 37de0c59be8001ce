/* ALTER TABLE … ADD, DROP and RENAME PARTITION, SET LOCATION of a partition, and MSCK REPAIR TABLE. The files of an
 * external table are never removed or moved. A table without a partition list has its directories changed instead,
 * where they are its own. */
#include "base/map.h"
#include "base/remote.h"
#include "roles/common/storage/parallel.h"
#include "roles/common/storage/partition.h"
#include "roles/common/storage/path.h"
#include "roles/common/storage/table_formats.h"
#include "private.h"

struct alter {
    struct sc_run *x;
    const struct sc_ast_alter *s;
    const char *operation;
    struct sc_table *old;
    struct sc_partition *had; /* sorted */
    uint32_t n_had;
    struct sc_map removed; /* names of those that go or change */
    struct sc_map added;
    SC_VEC(struct sc_partition) partitions; /* the new and changed ones */
    struct sc_change change;
    bool converts;
    struct sc_str move_from, move_to;
};

static struct sc_error *remember(struct alter *c, struct sc_map *set, struct sc_str name) {
    return sc_map_put(c->x->a, set, name, c) ? NULL : sc_error_no_memory();
}

static struct sc_error *add(struct alter *c, struct sc_partition p) {
    SC_TRY_ALLOC(sc_vec_push(c->x->a, &c->partitions, p));
    return remember(c, &c->added, p.name);
}

static struct sc_error *require_list(const struct alter *c) {
    if (c->old->partitions.is_tracked)
        return NULL;
    return SC_ERR(PARTITIONS_NOT_TRACKED, {"action", c->operation}, {"tableName", sc_table_name(c->x->a, c->old)});
}

static struct sc_error *incomplete_spec(struct alter *c, const struct sc_ast_parts *p) {
    const struct sc_table *t = c->old;
    const char *given = "";
    const char *columns = "";
    for (uint32_t i = 0; i < p->n && given; i++)
        given = sc_arena_printf(c->x->a, "%s%s" SC_STR_FMT, given, i ? ", " : "", SC_STR_ARG(p->v[i].name));
    for (uint32_t i = t->n_columns - t->n_partition; i < t->n_columns && columns; i++)
        columns =
            sc_arena_printf(c->x->a, "%s%s" SC_STR_FMT, columns, *columns ? ", " : "", SC_STR_ARG(t->columns[i].name));
    if (!given || !columns)
        return sc_error_no_memory();
    return SC_ERR(PARTITION_SPEC, {"specKeys", given}, {"partitionColumnNames", columns},
                  {"tableName", sc_table_name(c->x->a, t)});
}

/* A specification with a value for every column. *ret_existing is NULL if the table has no such partition. */
static struct sc_error *resolve(struct alter *c, const struct sc_ast_parts *p, struct sc_str *ret_name,
                                const struct sc_partition **ret_existing) {
    struct sc_target target;
    SC_TRY(sc_run_check_partition_columns(c->x, c->old, p->v, p->n));
    SC_TRY(sc_run_require_values(p->v, p->n));
    if (p->n != c->old->n_partition)
        return incomplete_spec(c, p);
    SC_TRY(sc_run_target(c->x, c->old, &target));
    SC_TRY(sc_run_partition_folder(c->x, c->old, &target, p->v, p->n, ret_name));
    uint32_t levels = 1;
    for (size_t i = 0; i < ret_name->n; i++)
        levels += ret_name->p[i] == '/';
    if (levels != p->n)
        return incomplete_spec(c, p); /* a column was given twice */
    *ret_existing = sc_partition_find(c->had, c->n_had, *ret_name);
    return NULL;
}

static struct sc_error *bad_location(struct alter *c, struct sc_str name, struct sc_str directory, const char *reason) {
    return SC_ERR(PARTITION_LOCATION, {"partition", SC_F(SC_STR_FMT, SC_STR_ARG(name))},
                  {"tableName", sc_table_name(c->x->a, c->old)}, {"location", SC_F(SC_STR_FMT, SC_STR_ARG(directory))},
                  {"reason", reason});
}

/* A relative location is in the table's directory, as in Spark, unless it exists only in the working directory, where
 * other relative paths are. */
static struct sc_error *locate(struct alter *c, struct sc_str name, struct sc_str location, struct sc_partition *ret) {
    const struct sc_storage *fs = c->x->reader.storage;
    bool in_table = true;
    bool here = false;
    SC_TRY(require_list(c));
    if (!location.n)
        return SC_ERR(EMPTY_LOCATION, {"location", ""});
    if (sc_path_is_absolute(location))
        SC_TRY(sc_run_locate(c->x, &location));
    struct sc_str directory = sc_path_join(c->x->a, c->old->path, location);
    SC_TRY_ALLOC(directory.p);
    if (!sc_storage_is_remote(fs, directory))
        SC_TRY(sc_path_exists(fs, directory, &in_table));
    if (!in_table)
        SC_TRY(sc_path_exists(fs, location, &here));
    if (here)
        directory = location;
    SC_TRY(sc_run_absolute(c->x, &directory));
    SC_TRY(sc_path_normalize(c->x->a, &directory));
    if (sc_path_is_within(c->old->path, directory, NULL))
        return bad_location(c, name, directory, "it contains the whole table");
    *ret = sc_partition_at(c->old, name, directory);
    return NULL;
}

static struct sc_error *add_partitions(struct alter *c) {
    const struct sc_storage *fs = c->x->reader.storage;
    for (uint32_t i = 0; i < c->s->n_parts; i++) {
        const struct sc_ast_parts *spec = &c->s->parts[i];
        const struct sc_partition *existing;
        struct sc_partition p = {0};
        SC_TRY(resolve(c, spec, &p.name, &existing));
        bool exists = existing || sc_map_get(&c->added, p.name);
        if (exists && !c->s->if_not_exists)
            return sc_run_partition_error(c->x, SC_E_PARTITIONS_EXIST, c->old, spec->v, spec->n);
        if (exists)
            continue;
        if (spec->location.p)
            SC_TRY(locate(c, p.name, spec->location, &p));
        else
            SC_TRY_ALLOC((p.location = sc_partition_location(c->x->a, c->old->path, p.name)).p);
        if (sc_str_eq(p.location, p.name))
            p.location = SC_STR("");
        SC_TRY(add(c, p));
    }
    struct sc_str *directories = SC_NEW_N(c->x->a, struct sc_str, c->partitions.n);
    SC_TRY_ALLOC(directories);
    for (size_t i = 0; i < c->partitions.n; i++)
        SC_TRY_ALLOC((directories[i] = sc_partition_directory(c->x->a, c->old, &c->partitions.v[i])).p);
    return sc_storage_for_each_path(fs, directories, c->partitions.n, fs->make_dir);
}

static struct sc_error *mark_dropped(struct alter *c, const struct sc_ast_parts *spec) {
    struct sc_table listed = sc_table_borrow(c->old); /* the directory is locked already */
    const struct sc_partition *existing = NULL;
    struct sc_part *v = NULL;
    struct sc_str name;
    uint32_t n = 0;
    SC_TRY(sc_run_require_values(spec->v, spec->n));
    SC_TRY(sc_run_check_partition_values(c->x, c->old, spec->v, spec->n));
    listed.partitions.is_tracked = true;
    listed.partitions.v = c->had;
    listed.partitions.n = c->n_had;
    bool whole = spec->n == c->old->n_partition;
    SC_TRY(whole ? resolve(c, spec, &name, &existing) : sc_run_partitions(c->x, &listed, spec->v, spec->n, &v, &n));
    if (existing)
        return remember(c, &c->removed, existing->name);
    for (uint32_t i = 0; i < n; i++)
        SC_TRY(remember(c, &c->removed, v[i].folder));
    return n || c->s->if_exists ? NULL
                                : sc_run_partition_error(c->x, SC_E_PARTITIONS_NOT_FOUND, c->old, spec->v, spec->n);
}

/* The directories of the partitions that stay, with all those above them. */
static struct sc_error *directories_in_use(struct alter *c, struct sc_map *ret) {
    for (uint32_t i = 0; i < c->n_had; i++) {
        if (sc_map_get(&c->removed, c->had[i].name))
            continue;
        struct sc_str directory = sc_partition_directory(c->x->a, c->old, &c->had[i]);
        SC_TRY_ALLOC(directory.p);
        for (; directory.n > 1 && !sc_map_get(ret, directory); directory = sc_path_parent(directory))
            SC_TRY(remember(c, ret, directory));
    }
    return NULL;
}

static struct sc_error *drop_partitions(struct alter *c) {
    struct sc_map in_use = {0};
    if (c->old->external)
        SC_TRY(require_list(c));
    for (uint32_t i = 0; i < c->s->n_parts; i++)
        SC_TRY(mark_dropped(c, &c->s->parts[i]));
    if (c->old->external)
        return NULL;
    SC_TRY(directories_in_use(c, &in_use));
    for (uint32_t i = 0; i < c->n_had; i++) {
        struct sc_str directory = sc_partition_directory(c->x->a, c->old, &c->had[i]);
        SC_TRY_ALLOC(directory.p);
        if (!sc_map_get(&in_use, directory))
            SC_TRY_ALLOC(sc_vec_push(c->x->a, &c->change.obsolete, directory));
    }
    const struct sc_doomed doomed = {c->change.obsolete.v, c->change.obsolete.n};
    return sc_table_formats_check_removal(c->x->a, c->x->reader.storage, &doomed);
}

static struct sc_error *move_directory(void *arg, enum sc_commit_outcome *ret) {
    const struct alter *c = arg;
    SC_TRY(sc_warehouse_move(c->x, c->move_from, c->move_to));
    *ret = SC_COMMITTED;
    return NULL;
}

static struct sc_error *rename_partition(struct alter *c) {
    const struct sc_ast_parts *spec = c->s->parts;
    const struct sc_partition *from, *other;
    struct sc_map in_use = {0};
    struct sc_str name;
    bool occupied;
    if (c->old->external)
        SC_TRY(require_list(c));
    SC_TRY(resolve(c, &spec[0], &name, &from));
    SC_TRY(resolve(c, &spec[1], &name, &other));
    if (!from)
        return sc_run_partition_error(c->x, SC_E_PARTITIONS_NOT_FOUND, c->old, spec[0].v, spec[0].n);
    if (other)
        return sc_run_partition_error(c->x, SC_E_PARTITIONS_EXIST, c->old, spec[1].v, spec[1].n);
    c->change.renamed_partition = from->name;
    SC_TRY(remember(c, &c->removed, from->name));
    SC_TRY(directories_in_use(c, &in_use));
    c->move_from = sc_partition_directory(c->x->a, c->old, from);
    c->move_to = sc_path_join(c->x->a, c->old->path, name);
    if (!c->move_from.p || !c->move_to.p)
        return sc_error_no_memory();
    if (c->old->external || sc_map_get(&in_use, c->move_from) || sc_str_eq(c->move_from, c->move_to))
        return add(c, sc_partition_at(c->old, name, c->move_from));
    SC_TRY(sc_warehouse_vacate(c->x, c->move_to, &occupied));
    if (occupied || sc_map_get(&in_use, c->move_to))
        return bad_location(c, name, c->move_to, "it is in use");
    c->change.decide = move_directory;
    c->change.decide_arg = c;
    c->change.evidence[0] = c->move_to;
    return add(c, (struct sc_partition){name, SC_STR("")});
}

static struct sc_error *set_location(struct alter *c) {
    const struct sc_ast_parts *spec = c->s->parts;
    const struct sc_partition *existing;
    struct sc_partition p;
    SC_TRY(resolve(c, spec, &p.name, &existing));
    if (!existing)
        return sc_run_partition_error(c->x, SC_E_PARTITIONS_NOT_FOUND, c->old, spec->v, spec->n);
    SC_TRY(locate(c, p.name, c->s->text, &p));
    SC_TRY(remember(c, &c->removed, p.name));
    return add(c, p);
}

struct search {
    const struct alter *alter;
    bool *exists; /* by partition that the table had */
};

static struct sc_error *look_for_directory(struct sc_arena *a, void *arg, size_t i) {
    const struct search *s = arg;
    const struct alter *c = s->alter;
    struct sc_str directory = sc_partition_directory(a, c->old, &c->had[i]);
    SC_TRY_ALLOC(directory.p);
    return sc_path_exists(c->x->reader.storage, directory, &s->exists[i]);
}

static struct sc_error *drop_missing(struct alter *c) {
    struct search s = {c, SC_NEW_N(c->x->a, bool, c->n_had)};
    SC_TRY_ALLOC(s.exists);
    SC_TRY(sc_storage_for_each(c->x->a, c->x->reader.storage, c->old->path, c->n_had, look_for_directory, &s));
    for (uint32_t i = 0; i < c->n_had; i++)
        if (!s.exists[i])
            SC_TRY(remember(c, &c->removed, c->had[i].name));
    return NULL;
}

/* A directory that is a partition's already is not added again under the name that it spells. */
static struct sc_error *repair(struct alter *c) {
    struct sc_map in_use = {0};
    struct sc_partition *found = c->had;
    uint32_t n = c->n_had;
    c->converts = !c->old->partitions.is_tracked;
    if (c->converts)
        c->n_had = 0;
    if (c->s->repair_drops)
        SC_TRY(drop_missing(c));
    if (c->s->repair_only_drops && !c->converts)
        return NULL;
    if (!c->converts)
        SC_TRY(sc_partitions_discover(c->x->a, &c->x->reader, c->old, &found, &n));
    SC_TRY(directories_in_use(c, &in_use));
    for (uint32_t i = 0; i < n; i++) {
        struct sc_str directory = sc_partition_directory(c->x->a, c->old, &found[i]);
        SC_TRY_ALLOC(directory.p);
        if (sc_map_get(&in_use, directory))
            continue;
        if (sc_map_get(&c->added, found[i].name))
            return bad_location(c, found[i].name, directory,
                                "another directory spells the same partition, so merge the two first");
        if (!sc_partition_find(c->had, c->n_had, found[i].name) || sc_map_get(&c->removed, found[i].name))
            SC_TRY(add(c, found[i]));
    }
    return NULL;
}

/* The directory a=1 goes with the last partition a=1/b=…. */
static void remove_empty_parents(struct alter *c, struct sc_str directory) {
    const struct sc_storage *fs = c->x->reader.storage;
    struct sc_str rest;
    for (directory = sc_path_parent(directory); sc_path_is_within(directory, c->old->path, &rest) && rest.n;
         directory = sc_path_parent(directory))
        sc_error_free(fs->remove_empty(fs->self, directory));
}

static struct sc_error *tidy_above(struct sc_arena *a, void *arg, size_t i) {
    struct alter *c = arg;
    (void)a;
    remove_empty_parents(c, c->change.obsolete.v[i]);
    return NULL;
}

static struct sc_error *commit(struct alter *c) {
    struct sc_table t = sc_table_borrow(c->old);
    if (!c->partitions.n && !c->removed.n && !c->converts)
        return NULL;
    for (uint32_t i = 0; i < c->n_had; i++)
        if (!sc_map_get(&c->removed, c->had[i].name))
            SC_TRY_ALLOC(sc_vec_push(c->x->a, &c->partitions, c->had[i]));
    t.partitions.is_tracked |= c->converts;
    SC_TRY(sc_run_set_partitions(c->x, &t, c->partitions.v, c->partitions.n));
    SC_TRY_ALLOC(sc_vec_push(c->x->a, &c->change.entries, sc_entry_of_table(&t)));
    SC_TRY(sc_txn_commit(&c->x->txn, &c->change));
    sc_error_free(sc_storage_for_each(c->x->a, c->x->reader.storage, t.path, c->change.obsolete.n, tidy_above, c));
    if (c->change.decide)
        remove_empty_parents(c, c->move_from);
    return NULL;
}

/* A metastore is asked for all partitions only where the others' directories matter. */
static struct sc_error *list_pending(struct alter *c) {
    const enum sc_ast_alter_action action = c->s->action;
    bool needs_all = action != SC_ALTER_ADD_PARTITIONS && action != SC_ALTER_SET_LOCATION &&
                     (action != SC_ALTER_DROP_PARTITIONS || !c->old->external);
    for (uint32_t i = 0; i < c->s->n_parts; i++)
        needs_all |= c->s->parts[i].n != c->old->n_partition;
    if (needs_all || !c->old->partitions.is_pending)
        return sc_run_list_partitions(c->x, NULL, 0, c->old);
    struct sc_str *names = SC_NEW_N(c->x->a, struct sc_str, c->s->n_parts);
    SC_TRY_ALLOC(names);
    for (uint32_t i = 0; i < c->s->n_parts; i++)
        SC_TRY(resolve(c, &c->s->parts[i], &names[i], &(const struct sc_partition *){NULL}));
    return sc_run_list_partitions(c->x, names, c->s->n_parts, c->old);
}

static struct sc_error *alter(struct alter *c) {
    SC_TRY(list_pending(c));
    SC_TRY(sc_partitions_of(c->x->a, &c->x->reader, c->old, &c->had, &c->n_had));
    switch (c->s->action) {
    case SC_ALTER_ADD_PARTITIONS:
        SC_TRY(add_partitions(c));
        break;
    case SC_ALTER_DROP_PARTITIONS:
        SC_TRY(drop_partitions(c));
        break;
    case SC_ALTER_RENAME_PARTITION:
        SC_TRY(rename_partition(c));
        break;
    case SC_ALTER_SET_LOCATION:
        SC_TRY(set_location(c));
        break;
    default:
        SC_TRY(repair(c));
    }
    return commit(c);
}

struct sc_error *sc_warehouse_alter_partitions(struct sc_run *x, const struct sc_ast_alter *s, const struct sc_table *t,
                                               const char *operation) {
    struct sc_table old = sc_table_borrow(t);
    struct alter c = {.x = x, .s = s, .operation = operation, .old = &old};
    struct sc_lock *lock;
    if (!t->n_partition && s->action == SC_ALTER_RECOVER)
        return SC_ERR(NOT_PARTITIONED, {"operation", operation}, {"tableIdentWithDB", sc_table_name(x->a, t)});
    if (!t->n_partition)
        return SC_ERR(PARTITIONS_UNKNOWN, {"action", operation}, {"tableName", sc_table_name(x->a, t)});
    SC_TRY(sc_directory_lock_to_write(&x->txn.locker, t->path, sc_table_recovery(t), &lock));
    struct sc_error *e = alter(&c);
    x->reader.storage->unlock(x->reader.storage->self, lock);
    return e;
}

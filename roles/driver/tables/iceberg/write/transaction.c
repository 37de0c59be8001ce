#include "base/remote.h"
#include "base/uuid.h"
#include "private.h"
#include "roles/common/serde/forms.h"
#include "roles/common/storage/parallel.h"
#include "roles/common/storage/path.h"
#include "roles/driver/tables/iceberg/define/define.h"
#include "roles/driver/tables/snapshot/walk.h"
#include "roles/driver/session/recording.h"

#define RETRIES 100 /* Iceberg's library stops after 4, which a handful of writers exceed */
#define RETRY_TIMEOUT_MS 1800000
#define PAUSE_MAX_MS 500

struct sc_str sc_iceberg_write_option(const struct sc_iceberg_transaction *t, const char *key) {
    const struct sc_ast_insert *s = t->change->insert;
    const struct sc_option *option = s ? sc_option_find(s->options, s->n_options, key) : NULL;
    return option ? option->value : sc_iceberg_option(&t->table, key);
}

const struct sc_iceberg_snapshot *sc_iceberg_branch_head(const struct sc_iceberg_transaction *t) {
    const struct sc_iceberg_snapshot *head = sc_iceberg_head(&t->table.metadata, t->branch);
    return head ? head : sc_iceberg_head(&t->table.metadata, SC_STR(SC_ICEBERG_MAIN));
}

/* ---- files ---- */

struct sc_error *sc_iceberg_place(const struct sc_iceberg_transaction *t, const char *kind, struct sc_str name,
                                  struct sc_iceberg_path *ret) {
    const struct sc_str own = sc_iceberg_property(&t->table.metadata, SC_F("write.%s.path", kind), "");
    struct sc_str directory = own.n ? own : t->table.metadata.location;
    while (directory.n > 1 && directory.p[directory.n - 1] == '/')
        directory.n--;
    ret->written = sc_str_c(sc_arena_printf(t->a, SC_STR_FMT "%s%s%s" SC_STR_FMT, SC_STR_ARG(directory),
                                            own.n ? "" : "/", own.n ? "" : kind, name.n ? "/" : "", SC_STR_ARG(name)));
    SC_TRY_ALLOC(ret->written.p);
    return sc_iceberg_resolve(&t->table, t->a, ret->written, &ret->resolved);
}

struct putting {
    const struct sc_storage *storage;
    const struct sc_iceberg_new_file *files;
};

static struct sc_error *put_file(struct sc_arena *a, void *arg, size_t i) {
    const struct putting *p = arg;
    const struct sc_storage *s = p->storage;
    struct sc_sink *sink;
    (void)a;
    SC_TRY(s->create(s->self, p->files[i].resolved, &sink));
    struct sc_error *e = s->write(s->self, sink, p->files[i].content.p, p->files[i].content.n);
    if (e)
        s->abort(s->self, sink);
    return e ? e : s->commit(s->self, sink, SC_DURABLE);
}

struct sc_error *sc_iceberg_put_files(struct sc_iceberg_transaction *t, const struct sc_iceberg_new_file *files,
                                      size_t n) {
    struct putting p = {t->table.version.storage, files};
    const struct sc_str directory = sc_path_parent(files->resolved);
    for (size_t i = 0; i < n; i++)
        SC_TRY_ALLOC(sc_vec_push(t->a, &t->written, files[i].resolved));
    const bool is_known = !t->is_new && sc_str_eq(directory, sc_path_parent(t->table.version.path));
    if (!is_known || sc_storage_kind(p.storage, directory) != SC_STORAGE_OBJECTS)
        SC_TRY(p.storage->make_dir(p.storage->self, directory));
    return sc_storage_for_each(t->a, p.storage, directory, n, put_file, &p);
}

/* Those from this one on. A failed CREATE must leave a location that is empty. */
static void delete_written(struct sc_iceberg_transaction *t, size_t from) {
    const struct sc_str root = t->table.root;
    struct sc_str directories[] = {{0}, {0}, root};
    const bool is_staged = t->is_new && root.n;
    if (is_staged) {
        directories[0] = sc_path_join(t->a, root, SC_STR("data"));
        directories[1] = sc_path_join(t->a, root, SC_STR("metadata"));
    }
    if (is_staged || from < t->written.n)
        sc_table_discard(t->table.x, t->table.version.storage,
                         (struct sc_texts){t->written.n ? t->written.v + from : NULL, t->written.n - from},
                         (struct sc_texts){directories, is_staged ? SC_COUNTOF(directories) : 0});
    t->written.n = from;
}

/* ---- the beginning ---- */

static struct sc_error *choose_branch(struct sc_iceberg_transaction *t) {
    const struct sc_str selector = t->table.version.selector, prefix = SC_STR("branch_");
    const struct sc_str option = sc_iceberg_write_option(t, "branch"),
                        audited = sc_str_c(sc_conf_get(&t->table.x->s->conf, "spark.wap.branch"));
    if (selector.n && !sc_str_starts(selector, prefix))
        return SC_ICEBERG_ERR(&t->table, "change", SC_F(SC_STR_FMT " is not a branch", SC_STR_ARG(selector)));
    t->branch = selector.n ? sc_str_sub(selector, prefix.n, selector.n) : option;
    if (selector.n && option.p && !sc_str_eq(option, t->branch))
        return SC_ICEBERG_ERR(&t->table, "change", "its name and the option `branch` have different branches");
    if (!t->branch.n && t->change->kind != SC_CHANGE_MAINTAIN &&
        sc_iceberg_is_on(&t->table.metadata, "write.wap.enabled", false))
        t->branch = audited;
    SC_TRY_ALLOC((t->branch = sc_arena_str(t->a, t->branch.n ? t->branch : SC_STR(SC_ICEBERG_MAIN))).p);
    t->base = sc_iceberg_branch_head(t);
    return NULL;
}

struct sc_error *sc_iceberg_begin(struct sc_run *x, const struct sc_table_change *change,
                                  struct sc_iceberg_transaction *ret) {
    char uuid[SC_UUID_CHARS];
    *ret = (struct sc_iceberg_transaction){
        .a = x->a, .change = change, .branch = SC_STR(SC_ICEBERG_MAIN), .summary = {JK_OBJECT}};
    SC_TRY(sc_uuid_new(uuid));
    ret->snapshot_id = (int64_t)(sc_hash_bytes(uuid, sizeof uuid) >> 1 | 1);
    struct sc_error *e = sc_iceberg_table_open(x, change->table, &ret->table);
    sc_change_locate(x, ret->table.root);
    ret->is_new = e && e->cls == SC_E_ICEBERG_TABLE_NOT_FOUND && change->create && !change->create->must_exist;
    if (!ret->is_new)
        return e ? e : choose_branch(ret);
    sc_error_free(e);
    return NULL;
}

struct sc_error *sc_iceberg_redefine(struct sc_iceberg_transaction *t, const struct sc_type *query) {
    struct sc_iceberg_table *table = &t->table;
    struct sc_iceberg_metadata *m = &table->metadata;
    struct sc_str draft = {0};
    if (table->version.selector.n)
        return SC_ICEBERG_ERR(table, "replace", "its name has a branch");
    m->name = table->name;
    m->path = m->path ? m->path : table->name;
    t->is_redefined = true;
    t->is_replaced = !t->is_new;
    SC_TRY(sc_iceberg_define(table, t->change->create, query));
    SC_TRY(choose_branch(t));
    if (t->base && query) /* only the main branch has lost its rows with the old definition */
        t->prepare = sc_iceberg_remove_all;
    if (!t->is_new)
        return NULL;
    SC_TRY(sc_iceberg_metadata_finish(t->a, m));
    if (query)
        SC_TRY(sc_json_tree_text(t->a, m->document, &draft));
    SC_TRY(sc_iceberg_stage(table->x, table->table, t->change->create->location, draft, &table->version));
    SC_TRY(sc_json_put_text(t->a, m->document, "location", table->version.path));
    SC_TRY(sc_iceberg_metadata_index(t->a, m));
    SC_TRY(sc_iceberg_resolve(table, t->a, m->location, &table->root));
    sc_change_locate(table->x, table->root);
    return NULL;
}

/* ---- the commit ---- */

struct commit {
    struct sc_iceberg_transaction *t;
    struct sc_iceberg_table first; /* as the statement has read and redefined it */
    struct sc_arena *latest;       /* of the metadata of a later attempt */
    size_t n_kept;                 /* of the written files: those that all attempts use */
};

static struct sc_error *carry_definition(const struct commit *c, struct sc_arena *scratch) {
    static const char *const keys[] = {
        "format-version",  "schemas",           "current-schema-id", "last-column-id",        "partition-specs",
        "default-spec-id", "last-partition-id", "sort-orders",       "default-sort-order-id", "properties"};
    struct sc_iceberg_transaction *t = c->t;
    const struct sc_iceberg_metadata *wanted = &c->first.metadata;
    struct sc_iceberg_metadata *m = &t->table.metadata, before;
    const struct sc_json_tree *outline;
    SC_TRY(sc_iceberg_outline(scratch, c->first.version.json, 0, &outline));
    SC_TRY(sc_iceberg_metadata_of(scratch, c->first.version.path.p, c->first.name, outline, &before));
    if (!sc_json_equal(sc_json_get(before.document, "table-uuid"), sc_json_get(m->document, "table-uuid")))
        return SC_ICEBERG_CONFLICT(t, "the table was dropped and created again");
    if (t->operation && before.version != m->version)
        return SC_ICEBERG_CONFLICT(t, "its format version was changed");
    for (size_t i = 0; t->is_redefined && i < SC_COUNTOF(keys); i++) {
        if (!sc_json_equal(sc_json_get(before.document, keys[i]), sc_json_get(m->document, keys[i])))
            return SC_ICEBERG_CONFLICT(t, "its definition was changed");
        SC_TRY(sc_json_put_copy(t->a, m->document, keys[i], sc_json_get(wanted->document, keys[i])));
    }
    if (t->is_replaced) {
        sc_json_remove(sc_json_editable(sc_json_get(m->document, "refs")), SC_STR(SC_ICEBERG_MAIN));
        SC_TRY(sc_json_put_int(t->a, m->document, "current-snapshot-id", -1));
    }
    return t->is_redefined ? sc_iceberg_set_version(t->a, m, wanted->version) : NULL;
}

/* However many attempts there are, only the first version and the latest take memory. */
static struct sc_error *catch_up(struct commit *c, struct sc_arena *scratch) {
    struct sc_iceberg_transaction *t = c->t;
    delete_written(t, c->n_kept);
    if (!c->latest)
        SC_TRY_ALLOC(c->latest = sc_arena_child(t->a));
    sc_arena_free(c->latest);
    struct sc_error *e = sc_iceberg_table_load(&t->table, c->latest);
    if (e)
        t->table = c->first; /* for the clean-up */
    else
        e = carry_definition(c, scratch);
    sc_arena_free(scratch);
    return e;
}

int64_t sc_iceberg_commit_time_ms(const struct sc_iceberg_transaction *t) {
    const int64_t last = sc_json_get_integer(t->table.metadata.document, "last-updated-ms", 0);
    return SC_MAX(sc_iceberg_now_ms(&t->table), t->is_new || last == INT64_MAX ? 0 : last + 1);
}

static struct sc_error *swap_pointer(void *arg, struct sc_commit_attempt *attempt) {
    struct commit *c = arg;
    struct sc_iceberg_transaction *t = c->t;
    struct sc_iceberg_table *table = &t->table;
    if (attempt->number)
        SC_TRY(catch_up(c, attempt->a));
    if (t->prepare)
        SC_TRY(t->prepare(t));
    if ((attempt->is_void = t->is_void))
        return NULL;
    const int64_t now_ms = sc_iceberg_commit_time_ms(t);
    if (t->operation) {
        SC_TRY(sc_iceberg_check_conflicts(t));
        SC_TRY(sc_iceberg_add_snapshot(t, now_ms));
    }
    SC_TRY(sc_json_put_int(t->a, table->metadata.document, "last-updated-ms", now_ms));
    SC_TRY(sc_iceberg_metadata_finish(t->a, &table->metadata));
    SC_TRY(sc_cancel_check(table->x->r->cancel));
    struct sc_iceberg_swap swap = {attempt->a, &table->version, &table->metadata};
    struct sc_error *e = sc_iceberg_swap(table->x, table->table, &swap);
    attempt->outcome = swap.outcome;
    return e;
}

static struct sc_error *give_up(void *arg, int64_t n_attempts) {
    const struct sc_iceberg_transaction *t = ((const struct commit *)arg)->t;
    return t->is_new
               ? SC_ERR(TABLE_EXISTS, {"relationName", t->table.name})
               : SC_ICEBERG_CONFLICT(t, SC_F("other writers were first in %" PRId64 " attempts to commit", n_attempts));
}

static struct sc_error *commit(struct sc_iceberg_transaction *t) {
    const struct sc_json_tree *properties = t->table.metadata.properties;
    const struct sc_commit_loop loop = {
        swap_pointer,
        give_up,
        &(struct commit){t, t->table, .n_kept = t->written.n},
        t->is_new ? 0 : sc_json_get_integer(properties, "commit.retry.num-retries", RETRIES),
        sc_json_get_integer(properties, "commit.retry.total-timeout-ms", RETRY_TIMEOUT_MS),
        PAUSE_MAX_MS,
        (uint64_t)t->snapshot_id};
    const struct sc_str evidence = sc_path_join(t->a, t->table.root, SC_STR("metadata/v1.metadata.json"));
    SC_TRY_ALLOC(evidence.p);
    return sc_table_change_commit(t->table.x, t->change, loop, evidence, &t->outcome);
}

struct sc_error *sc_iceberg_end(struct sc_iceberg_transaction *t, struct sc_error *failure) {
    struct sc_error *e = failure ? failure : commit(t);
    if (t->outcome == SC_NOT_COMMITTED)
        delete_written(t, 0);
    return e;
}

/* ---- the provider's method ---- */

/* As in Iceberg's library, a branch of a table without a snapshot begins with an empty append. */
static struct sc_error *alter(struct sc_iceberg_transaction *t) {
    const struct sc_ast_alter *s = t->change->alter;
    const struct sc_ast_reference *r = &s->reference;
    const struct sc_iceberg_metadata *m = &t->table.metadata;
    if (t->table.version.selector.n)
        return SC_ICEBERG_ERR(&t->table, "alter", "its name has a branch");
    if (s->action != SC_ALTER_PUT_REFERENCE || r->is_tag || !r->creates || r->has_snapshot || !r->name.n ||
        sc_iceberg_ref(m, r->name) || sc_iceberg_ref(m, SC_STR(SC_ICEBERG_MAIN)))
        return sc_iceberg_alter(&t->table, s);
    struct sc_iceberg_transaction append = *t;
    struct sc_ast_alter limits = *s;
    append.change = &(struct sc_table_change){SC_CHANGE_MAINTAIN};
    append.branch = r->name;
    append.operation = SC_ICEBERG_APPEND;
    struct sc_error *e = sc_iceberg_add_snapshot(&append, sc_iceberg_commit_time_ms(t));
    t->table = append.table;
    t->written = append.written;
    limits.reference.replaces = limits.reference.has_snapshot = true;
    limits.reference.snapshot_id = t->snapshot_id;
    return e ? e : sc_iceberg_alter(&t->table, &limits);
}

static struct sc_error *plan_change(struct sc_iceberg_transaction *t) {
    switch (t->change->kind) {
    case SC_CHANGE_CREATE:
        if (t->change->source)
            break;
        return t->change->insert ? sc_iceberg_insert(t) : sc_iceberg_redefine(t, NULL);
    case SC_CHANGE_INSERT:
    case SC_CHANGE_SAVE:
        return sc_iceberg_insert(t);
    case SC_CHANGE_ALTER:
        t->prepare = alter;
        return NULL;
    case SC_CHANGE_TRUNCATE:
        t->operation = SC_ICEBERG_CHANGE;
        t->prepare = sc_iceberg_remove_all;
        return NULL;
    default:
        break;
    }
    return SC_ERR(TABLE_OPERATION, {"tableName", t->table.name},
                  {"operation", t->change->maintenance ? "Delta's maintenance; CALL the catalog's procedures instead"
                                                       : "LIKE, CLONE and CONVERT"});
}

struct sc_error *sc_iceberg_change(struct sc_run *x, const struct sc_table_change *change) {
    struct sc_iceberg_transaction t;
    SC_TRY(sc_iceberg_begin(x, change, &t));
    const bool is_refused = !t.is_new && change->if_exists != SC_IF_EXISTS_CHANGE;
    struct sc_error *e =
        is_refused ? SC_ERR(TABLE_EXISTS, {"relationName", t.table.name}) : sc_iceberg_end(&t, plan_change(&t));
    if (!e || e->cls != SC_E_TABLE_EXISTS || change->if_exists != SC_IF_EXISTS_SKIP)
        return e;
    sc_error_free(e);
    return NULL;
}

#include "grants.h"

#include <errno.h>
#include <pthread.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/json_writer.h"
#include "roles/common/serde/json/tree.h"
#include "roles/common/storage/path.h"
#include "roles/common/storage/storage.h"

#define FORMAT "sparkc grants"
#define FORMAT_VERSION 1
#define FILE_BYTES_MAX ((size_t)64 << 20)

struct sc_grants_file {
    pthread_mutex_t lock;
    struct sc_grants *latest; /* may be NULL */
    struct stat seen;         /* of the file that it is from; zero: there was none */
    uint64_t n_read;
    char administrator[256]; /* empty until it is asked for */
    char path[];             /* may be empty */
};

/* ---- snapshots ---- */

struct sc_grant_entry *sc_grants_entry(struct sc_grants *g, enum sc_securable securable, struct sc_str name) {
    struct sc_grant_entry *e = sc_map_get(&g->entries[securable], name);
    if (e)
        return e;
    e = SC_NEW(&g->shared.mem, struct sc_grant_entry);
    return e && sc_map_put(&g->shared.mem, &g->entries[securable], name, e) ? e : NULL;
}

struct sc_error *sc_grants_set(struct sc_grants *g, struct sc_grant_entry *e, struct sc_str principal, unsigned set) {
    if (!set) {
        sc_map_remove(&e->privileges, principal);
        return NULL;
    }
    unsigned *copy = SC_NEW(&g->shared.mem, unsigned);
    SC_TRY_ALLOC(copy);
    *copy = set;
    return sc_map_put(&g->shared.mem, &e->privileges, principal, copy) ? NULL : sc_error_no_memory();
}

struct sc_error *sc_grants_set_groups(struct sc_grants *g, struct sc_str user, struct sc_str groups) {
    char *copy = sc_arena_strndup(&g->shared.mem, groups.p, groups.n);
    return copy && sc_map_put(&g->shared.mem, &g->groups, user, copy) ? NULL : sc_error_no_memory();
}

static struct sc_error *grant_to_all(struct sc_grants *g, enum sc_securable securable, const char *name,
                                     enum sc_privilege privilege) {
    struct sc_grant_entry *e = sc_grants_entry(g, securable, sc_str_c(name));
    SC_TRY_ALLOC(e);
    return sc_grants_set(g, e, SC_STR(SC_ALL_USERS), sc_privilege_bit(privilege));
}

/* ---- the format ---- */

static struct sc_error *corrupt(const char *path, const char *reason) {
    return SC_ERR(IO, {"action", "read the grants file"}, {"path", path},
                  {"reason", SC_F("%s; restore it, or remove it and grant the privileges again", reason)});
}

static struct sc_error *decode_privileges(const struct sc_json_tree *names, const char *path, unsigned *ret) {
    *ret = 0;
    for (const struct sc_json_tree *name = names->first; name; name = name->next) {
        unsigned p = 0;
        while (p < SC_PRIVILEGE_COUNT && !sc_str_eqc(name->text, sc_privilege_name(p)))
            p++;
        if (p == SC_PRIVILEGE_COUNT)
            return corrupt(path, SC_F("it has the unknown privilege '" SC_STR_FMT "'", SC_STR_ARG(name->text)));
        *ret |= sc_privilege_bit(p);
    }
    return NULL;
}

static struct sc_error *decode_entry(const struct sc_json_tree *from, const char *path, struct sc_grants *g) {
    const struct sc_str type = sc_json_get_text(from, "type"), name = sc_json_get_text(from, "name");
    unsigned securable = 0;
    while (securable < SC_SECURABLE_COUNT && !sc_str_eqc(type, sc_securable_name(securable)))
        securable++;
    if (securable == SC_SECURABLE_COUNT || !name.p)
        return corrupt(path, "an object lacks its type or its name");
    struct sc_grant_entry *e = sc_grants_entry(g, securable, name);
    SC_TRY_ALLOC(e);
    SC_TRY_ALLOC((e->owner = sc_arena_str(&g->shared.mem, sc_json_get_text(from, "owner"))).p);
    e->revision = sc_json_get_integer(from, "revision", 0);
    for (const struct sc_json_tree *grant = sc_json_get_first(from, "grants"); grant; grant = grant->next) {
        unsigned set;
        SC_TRY(decode_privileges(grant, path, &set));
        SC_TRY(sc_grants_set(g, e, grant->key, set));
    }
    return NULL;
}

static struct sc_error *decode(struct sc_arena *a, struct sc_str text, const char *path, struct sc_grants *g) {
    const struct sc_json_tree *root;
    SC_TRY(sc_json_tree_parse(a, text, &root));
    if (!sc_str_eqc(sc_json_get_text(root, "format"), FORMAT))
        return corrupt(path, root ? "it is another kind of file" : "it is not valid JSON");
    if (sc_json_get_integer(root, "version", 0) != FORMAT_VERSION)
        return SC_ERR(UNSUPPORTED_FEATURE,
                      {"feature", SC_F("the version of the grants file %s; use the release that wrote it", path)});
    for (const struct sc_json_tree *object = sc_json_get_first(root, "objects"); object; object = object->next)
        SC_TRY(decode_entry(object, path, g));
    for (const struct sc_json_tree *user = sc_json_get_first(root, "groups"); user; user = user->next)
        SC_TRY(sc_grants_set_groups(g, user->key, user->text));
    return NULL;
}

struct sc_error *sc_grants_decode(struct sc_str text, const char *path, struct sc_grants *to) {
    struct sc_arena tree = {0};
    struct sc_error *e = decode(&tree, text, path, to);
    sc_arena_free(&tree);
    return e;
}

static void encode_entry(struct sc_buf *b, enum sc_securable securable, const struct sc_map_entry *named) {
    const struct sc_grant_entry *e = named->value;
    if (!e || (!e->owner.n && !e->revision && !e->privileges.live))
        return;
    sc_json_open(b, NULL, '{');
    sc_json_string(b, "type", sc_securable_name(securable));
    sc_json_str(b, "name", named->key);
    if (e->owner.n)
        sc_json_str(b, "owner", e->owner);
    if (e->revision)
        sc_json_int(b, "revision", e->revision);
    sc_json_open(b, "grants", '{');
    for (uint32_t i = 0; i < e->privileges.n; i++) {
        const unsigned *set = e->privileges.entries[i].value;
        if (!set)
            continue;
        sc_json_key(b, e->privileges.entries[i].key);
        sc_json_open(b, NULL, '[');
        for (unsigned p = 0; p < SC_PRIVILEGE_COUNT; p++)
            sc_json_optional(b, NULL, *set & sc_privilege_bit(p) ? sc_privilege_name(p) : NULL);
        sc_json_close(b, ']');
    }
    sc_json_close(b, '}');
    sc_json_close(b, '}');
}

static void encode(struct sc_buf *b, const struct sc_grants *g) {
    sc_json_open(b, NULL, '{');
    sc_json_string(b, "format", FORMAT);
    sc_json_int(b, "version", FORMAT_VERSION);
    sc_json_open(b, "objects", '[');
    for (unsigned securable = 0; securable < SC_SECURABLE_COUNT; securable++)
        for (uint32_t i = 0; i < g->entries[securable].n; i++)
            encode_entry(b, securable, &g->entries[securable].entries[i]);
    sc_json_close(b, ']');
    sc_json_open(b, "groups", '{');
    for (uint32_t i = 0; i < g->groups.n; i++) {
        sc_json_key(b, g->groups.entries[i].key);
        sc_json_string(b, NULL, g->groups.entries[i].value);
    }
    sc_json_close(b, '}');
    sc_json_close(b, '}');
    sc_put_u8(b, '\n');
}

/* ---- the file ---- */

struct sc_error *sc_grants_file_new(const char *path, struct sc_grants_file **ret) {
    const size_t n = path ? strlen(path) : 0;
    struct sc_grants_file *f = *ret = calloc(1, sizeof *f + n + 1);
    SC_TRY_ALLOC(f);
    memcpy(f->path, path ? path : "", n);
    pthread_mutex_init(&f->lock, NULL);
    return NULL;
}

void sc_grants_file_free(struct sc_grants_file *f) {
    if (!f)
        return;
    sc_shared_unref(f->latest);
    pthread_mutex_destroy(&f->lock);
    free(f);
}

bool sc_grants_file_exists(const struct sc_grants_file *f) {
    return !access(f->path, F_OK);
}

/* A user without an entry, as in some containers, gets a name that no token can have. */
struct sc_str sc_grants_administrator(struct sc_grants_file *f) {
    struct passwd entry, *found = NULL;
    char buffer[4096];
    pthread_mutex_lock(&f->lock);
    if (!*f->administrator) {
        (void)getpwuid_r(geteuid(), &entry, buffer, sizeof buffer, &found);
        (void)snprintf(f->administrator, sizeof f->administrator, "%s", found ? found->pw_name : "the server");
    }
    pthread_mutex_unlock(&f->lock);
    return sc_str_c(f->administrator);
}

static struct sc_error *load(const struct sc_grants_file *f, bool exists, struct sc_grants *g) {
    struct sc_arena a = {0};
    struct sc_str text;
    if (!exists) {
        SC_TRY(grant_to_all(g, SC_SECURABLE_CATALOG, SC_CATALOG_NAME, SC_PRIVILEGE_USE_CATALOG));
        return grant_to_all(g, SC_SECURABLE_SCHEMA, SC_CATALOG_NAME ".default", SC_PRIVILEGE_USE_SCHEMA);
    }
    struct sc_error *e = sc_storage_read_file(&a, sc_storage_local(), sc_str_c(f->path), FILE_BYTES_MAX, NULL, &text);
    if (!e)
        e = sc_grants_decode(text, f->path, g);
    sc_arena_free(&a);
    return e;
}

/* *ret is zero if there is no file. */
static struct sc_error *look_at(const struct sc_grants_file *f, struct stat *ret) {
    *ret = (struct stat){0};
    return !stat(f->path, ret) || errno == ENOENT ? NULL : sc_error_io("read the grants file", f->path);
}

/* With the lock. */
static struct sc_error *refresh(struct sc_grants_file *f) {
    struct stat now;
    SC_TRY(look_at(f, &now));
    if (f->latest && now.st_ino == f->seen.st_ino && now.st_size == f->seen.st_size &&
        now.st_ctim.tv_sec == f->seen.st_ctim.tv_sec && now.st_ctim.tv_nsec == f->seen.st_ctim.tv_nsec)
        return NULL;
    struct sc_grants *g = sc_shared_new(sizeof *g, NULL);
    SC_TRY_ALLOC(g);
    struct sc_error *e = load(f, now.st_mode != 0, g);
    sc_shared_unref(e ? g : f->latest);
    SC_TRY(e);
    g->version = ++f->n_read;
    f->latest = g;
    f->seen = now;
    return NULL;
}

struct sc_error *sc_grants_read(struct sc_grants_file *f, struct sc_hold *hold, const struct sc_grants **ret) {
    pthread_mutex_lock(&f->lock);
    struct sc_error *e = refresh(f);
    *ret = f->latest;
    if (!e)
        e = sc_hold_add(hold, sc_shared_ref(f->latest));
    pthread_mutex_unlock(&f->lock);
    return e;
}

static struct sc_error *replace(const struct sc_grants_file *f, const struct sc_buf *text) {
    const struct sc_storage *s = sc_storage_local();
    struct sc_sink *sink;
    if (text->failed)
        return sc_error_no_memory();
    if (text->n > FILE_BYTES_MAX)
        return SC_ERR(IO, {"action", "write the grants file"}, {"path", f->path},
                      {"reason", "it would exceed 64 MiB; grant to groups and on schemas instead"});
    SC_TRY(s->create(s->self, sc_str_c(f->path), &sink));
    struct sc_error *e = s->write(s->self, sink, text->p, text->n);
    if (e)
        s->abort(s->self, sink);
    return e ? e : s->commit(s->self, sink, SC_DURABLE);
}

static struct sc_error *edit_locked(struct sc_grants_file *f, struct sc_grants *g, sc_grants_editor *edit,
                                    const void *arg) {
    struct sc_buf text = {0};
    struct stat now;
    SC_TRY(look_at(f, &now));
    SC_TRY(load(f, now.st_mode != 0, g));
    SC_TRY(edit(g, arg));
    encode(&text, g);
    struct sc_error *e = replace(f, &text);
    sc_buf_free(&text);
    pthread_mutex_lock(&f->lock); /* a stat may not tell two writes within one tick of the clock apart */
    sc_shared_unref(f->latest);
    f->latest = NULL;
    pthread_mutex_unlock(&f->lock);
    return e;
}

struct sc_error *sc_grants_edit(struct sc_grants_file *f, struct sc_locker locker, sc_grants_editor *edit,
                                const void *arg) {
    const struct sc_storage *s = locker.storage = sc_storage_local();
    struct sc_lock *lock = NULL;
    if (!*f->path)
        return SC_ERR(INVALID_ARGUMENT, {"what", "Cannot store the grants"},
                      {"reason", "the warehouse is not local; set spark.sparkc.grantsFile to a local file"});
    struct sc_grants *g = sc_shared_new(sizeof *g, NULL);
    SC_TRY_ALLOC(g);
    const char *lock_path = sc_arena_printf(&g->shared.mem, "%s.lock", f->path);
    struct sc_error *e = lock_path ? s->make_dir(s->self, sc_path_parent(sc_str_c(f->path))) : sc_error_no_memory();
    if (!e)
        e = sc_lock_acquire(&locker, sc_str_c(lock_path), SC_LOCK_EXCLUSIVE | SC_LOCK_FILE | SC_LOCK_CREATE, &lock);
    if (!e)
        e = edit_locked(f, g, edit, arg);
    s->unlock(s->self, lock);
    sc_shared_unref(g);
    return e;
}

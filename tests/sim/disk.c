#include "disk.h"

#include <pthread.h>

#include "base/buf.h"
#include "base/vec.h"
#include "roles/common/storage/path.h"

#define NONE 0u
#define ROOT 1u

struct node { /* its index is also its time in seconds */
    bool is_directory, is_synced;
    struct sc_str bytes;
    uint32_t first_name;
};

struct name {
    struct sc_str text;
    uint32_t node, synced_node, next;
};

struct move {
    uint32_t from; /* a name */
    uint32_t node;
    struct sc_str to;
    bool was_durable; /* under its old name */
};

struct image {
    struct sc_arena mem;
    SC_VEC(struct node) nodes;
    SC_VEC(struct name) names;
    SC_VEC(struct move) moves;
};

struct sim_disk {
    struct sc_storage storage;
    pthread_mutex_t lock;
    struct image now, saved;
    enum sim_disk_fault fault;
    unsigned steps_left; /* 0: no fault is ahead */
    bool is_dead;
    char hit[256];
};

struct writer {
    struct sc_buf bytes;
    char path[];
};

static void *must(void *p) {
    if (!p)
        abort();
    return p;
}

static struct sc_str copy_text(struct image *m, struct sc_str s) {
    return s.n ? (struct sc_str){memcpy(must(sc_arena_alloc(&m->mem, s.n)), s.p, s.n), s.n} : SC_STR("");
}

/* ---- the tree ---- */

static uint32_t add_node(struct image *m, struct node node) {
    node.bytes = copy_text(m, node.bytes);
    must(sc_vec_push(&m->mem, &m->nodes, node));
    return (uint32_t)m->nodes.n - 1;
}

static uint32_t find_name(const struct image *m, uint32_t directory, struct sc_str text) {
    uint32_t i = m->nodes.v[directory].first_name;
    while (i && !sc_str_eq(m->names.v[i].text, text))
        i = m->names.v[i].next;
    return i;
}

static uint32_t find(const struct image *m, struct sc_str path) {
    if (path.n <= 1)
        return ROOT;
    struct sc_str base = sc_path_base(path);
    uint32_t parent = find(m, sc_str_sub(path, 0, path.n - SC_MIN(base.n + 1, path.n)));
    return base.n ? m->names.v[find_name(m, parent, base)].node : parent;
}

/* False if its directory is missing. */
static bool set_name(struct image *m, struct sc_str path, uint32_t node) {
    uint32_t parent = find(m, sc_path_parent(path));
    if (!m->nodes.v[parent].is_directory)
        return false;
    uint32_t i = find_name(m, parent, sc_path_base(path));
    if (!i && node) {
        const struct name name = {copy_text(m, sc_path_base(path)), node, .next = m->nodes.v[parent].first_name};
        must(sc_vec_push(&m->mem, &m->names, name));
        m->nodes.v[parent].first_name = (uint32_t)m->names.n - 1;
    } else {
        m->names.v[i].node = node;
    }
    return true;
}

static void sync_names(struct image *m, uint32_t directory) {
    for (uint32_t i = m->nodes.v[directory].first_name; i; i = m->names.v[i].next)
        m->names.v[i].synced_node = m->names.v[i].node;
}

static void make_directories(struct image *m, struct sc_str path) {
    if (find(m, path))
        return;
    make_directories(m, sc_path_parent(path));
    set_name(m, path, add_node(m, (struct node){.is_directory = true, .is_synced = true}));
}

static struct sc_error *missing(struct sc_str path) {
    return SC_ERR(PATH_NOT_FOUND, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(path))});
}

/* ---- calls ---- */

/* Takes the lock, unless the call fails. */
static struct sc_error *enter(struct sim_disk *d, bool is_change, const char *action, struct sc_str path) {
    pthread_mutex_lock(&d->lock);
    bool is_hit = d->steps_left && is_change == (d->fault != SIM_DISK_BAD_READ) && !--d->steps_left;
    if (is_hit)
        (void)snprintf(d->hit, sizeof d->hit, "%s " SC_STR_FMT, action, SC_STR_ARG(path));
    d->is_dead |= is_hit && d->fault == SIM_DISK_DEATH;
    if (!is_hit && !d->is_dead)
        return NULL;
    pthread_mutex_unlock(&d->lock);
    return SC_ERR(IO, {"action", action}, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(path))}, {"reason", "simulated"});
}

static struct sc_error *leave(struct sim_disk *d, bool was_found, struct sc_str path) {
    pthread_mutex_unlock(&d->lock);
    return was_found ? NULL : missing(path);
}

static struct sc_file_info describe(const struct image *m, uint32_t node, struct sc_str path) {
    if (!path.p)
        abort();
    return (struct sc_file_info){path, m->nodes.v[node].bytes.n, node * INT64_C(1000000),
                                 m->nodes.v[node].is_directory};
}

static int by_path(const void *left, const void *right) {
    return sc_str_cmp(((const struct sc_file_info *)left)->path, ((const struct sc_file_info *)right)->path);
}

static struct sc_error *list(void *self, struct sc_arena *a, struct sc_str path, struct sc_file_info **ret,
                             size_t *ret_n) {
    struct sim_disk *d = self;
    const struct image *m = &d->now;
    SC_VEC(struct sc_file_info) found = {0};
    SC_TRY(enter(d, false, "list", path));
    uint32_t node = find(m, path);
    if (node && !m->nodes.v[node].is_directory)
        must(sc_vec_push(a, &found, describe(m, node, sc_arena_str(a, path))));
    for (uint32_t i = m->nodes.v[node].first_name; i; i = m->names.v[i].next)
        if (m->names.v[i].node)
            must(sc_vec_push(a, &found, describe(m, m->names.v[i].node, sc_path_join(a, path, m->names.v[i].text))));
    if (found.n)
        qsort(found.v, found.n, sizeof *found.v, by_path);
    *ret = found.v;
    *ret_n = found.n;
    return leave(d, node, path);
}

static struct sc_error *list_dirs(void *self, struct sc_arena *a, struct sc_str path, struct sc_str known,
                                  struct sc_file_info **ret, size_t *ret_n) {
    size_t n;
    SC_TRY(list(self, a, path, ret, &n));
    *ret_n = 0;
    for (size_t i = 0; i < n; i++)
        if ((*ret)[i].is_dir && !sc_str_eq(sc_path_base((*ret)[i].path), known))
            (*ret)[(*ret_n)++] = (*ret)[i];
    return NULL;
}

static struct sc_error *open_file(void *self, struct sc_str path, const struct sc_cancel *cancel,
                                  struct sc_file **ret) {
    struct sim_disk *d = self;
    (void)cancel;
    SC_TRY(enter(d, false, "open", path));
    uint32_t node = find(&d->now, path);
    if (node)
        *ret = memcpy(must(malloc(sizeof(struct sc_str))), &d->now.nodes.v[node].bytes, sizeof(struct sc_str));
    return leave(d, node, path);
}

static uint64_t file_size(void *self, const struct sc_file *f) {
    (void)self;
    return ((const struct sc_str *)f)->n;
}

static struct sc_error *read_file(void *self, struct sc_file *f, uint64_t off, void *buf, size_t n,
                                  const struct sc_cancel *cancel) {
    (void)cancel;
    if (!sc_range_ok(off, n, file_size(self, f)))
        return SC_ERR(FILE_CORRUPT, {"path", "a file"}, {"offset", SC_F("%" PRIu64, off)}, {"reason", "it ends here"});
    SC_TRY(enter(self, false, "read", SC_STR("a file")));
    if (n)
        memcpy(buf, ((const struct sc_str *)f)->p + off, n);
    return leave(self, true, SC_STR(""));
}

static void close_file(void *self, struct sc_file *f) {
    (void)self;
    free(f);
}

static struct sc_error *create(void *self, struct sc_str path, struct sc_sink **ret) {
    struct sim_disk *d = self;
    pthread_mutex_lock(&d->lock); /* not a step: until the commit there is nothing that a crash could leave */
    SC_TRY(leave(d, find(&d->now, sc_path_parent(path)), path));
    struct writer *w = must(calloc(1, sizeof *w + path.n + 1));
    memcpy(w->path, path.p, path.n);
    *ret = (struct sc_sink *)w;
    return NULL;
}

static struct sc_error *write_file(void *self, struct sc_sink *s, const void *buf, size_t n) {
    (void)self;
    sc_put_bytes(&((struct writer *)s)->bytes, buf, n);
    return NULL;
}

static void abort_file(void *self, struct sc_sink *s) {
    (void)self;
    if (s)
        sc_buf_free(&((struct writer *)s)->bytes);
    free(s);
}

static struct sc_error *sync_directory(void *self, struct sc_str path) {
    struct sim_disk *d = self;
    SC_TRY(enter(d, true, "sync", path));
    uint32_t node = find(&d->now, path);
    sync_names(&d->now, node);
    return leave(d, node, path);
}

static struct sc_error *publish(struct sim_disk *d, const struct writer *w, enum sc_durable how) {
    const struct sc_str path = sc_str_c(w->path);
    const struct node file = {.is_synced = how != SC_VOLATILE, .bytes = {(const char *)w->bytes.p, w->bytes.n}};
    SC_TRY(enter(d, true, "write", path));
    SC_TRY(leave(d, set_name(&d->now, path, add_node(&d->now, file)), path));
    return how == SC_DURABLE ? sync_directory(d, sc_path_parent(path)) : NULL;
}

static struct sc_error *commit(void *self, struct sc_sink *s, enum sc_durable how) {
    struct sc_error *e = publish(self, (struct writer *)s, how);
    abort_file(self, s);
    return e;
}

static struct sc_error *put_if_absent(void *self, struct sc_str path, struct sc_str content, bool *ret_created) {
    struct sim_disk *d = self;
    const struct node file = {.is_synced = true, .bytes = content};
    *ret_created = false;
    SC_TRY(enter(d, true, "write", path));
    const bool is_taken = find(&d->now, path);
    *ret_created = !is_taken && set_name(&d->now, path, add_node(&d->now, file));
    SC_TRY(leave(d, is_taken || *ret_created, path));
    return is_taken ? NULL : sync_directory(d, sc_path_parent(path));
}

static struct sc_error *make_dir(void *self, struct sc_str path) {
    struct sim_disk *d = self;
    SC_TRY(enter(d, true, "create", path));
    make_directories(&d->now, path);
    return leave(d, true, path);
}

static struct sc_error *move(void *self, struct sc_str from, struct sc_str to) {
    struct sim_disk *d = self;
    SC_TRY(enter(d, true, "move", from));
    struct image *m = &d->now;
    uint32_t node = find(m, from);
    const uint32_t name = find_name(m, find(m, sc_path_parent(from)), sc_path_base(from));
    const struct move moved = {name, node, copy_text(m, to), m->names.v[name].synced_node == node};
    if (node)
        must(sc_vec_push(&m->mem, &m->moves, moved));
    return leave(d, node && set_name(&d->now, to, node) && set_name(&d->now, from, NONE), from);
}

static struct sc_error *remove_tree(void *self, struct sc_str path) {
    struct sim_disk *d = self;
    pthread_mutex_lock(&d->lock);
    bool exists = find(&d->now, path);
    pthread_mutex_unlock(&d->lock);
    if (!exists)
        return NULL;
    SC_TRY(enter(d, true, "remove", path));
    set_name(&d->now, path, NONE);
    return leave(d, true, path);
}

static struct sc_error *remove_empty(void *self, struct sc_str path) {
    struct sc_arena a = {0};
    struct sc_file_info *entries;
    size_t n = 0;
    struct sc_error *e = sc_ignore_not_found(list(self, &a, path, &entries, &n));
    sc_arena_free(&a);
    return e || n ? e : remove_tree(self, path);
}

static struct sc_error *try_lock(void *self, struct sc_str path, unsigned flags, struct sc_lock **ret) {
    struct sim_disk *d = self;
    *ret = NULL;
    SC_TRY(enter(d, flags & SC_LOCK_CREATE, "lock", path));
    if (flags & SC_LOCK_CREATE && !find(&d->now, path))
        set_name(&d->now, path, add_node(&d->now, (struct node){0}));
    *ret = find(&d->now, path) ? self : NULL;
    return leave(d, *ret, path);
}

static void unlock(void *self, struct sc_lock *lock) {
    (void)self;
    (void)lock;
}

/* ---- what tests do ---- */

struct sim_disk *sim_disk_new(void) {
    struct sim_disk *d = must(calloc(1, sizeof *d));
    d->storage = (struct sc_storage){
        .list = list,
        .open = open_file,
        .read = read_file,
        .size = file_size,
        .close = close_file,
        .create = create,
        .write = write_file,
        .commit = commit,
        .abort = abort_file,
        .make_dir = make_dir,
        .move = move,
        .remove = remove_tree,
        .sync = sync_directory,
        .remove_empty = remove_empty,
        .try_lock = try_lock,
        .unlock = unlock,
        .list_dirs = list_dirs,
        .put_if_absent = put_if_absent,
        .self = d,
    };
    pthread_mutex_init(&d->lock, NULL);
    must(sc_vec_push(&d->now.mem, &d->now.names, (struct name){0}));
    add_node(&d->now, (struct node){0});
    add_node(&d->now, (struct node){.is_directory = true, .is_synced = true});
    return d;
}

void sim_disk_free(struct sim_disk *d) {
    sc_arena_free(&d->now.mem);
    sc_arena_free(&d->saved.mem);
    pthread_mutex_destroy(&d->lock);
    free(d);
}

const struct sc_storage *sim_disk_storage(struct sim_disk *d) {
    return &d->storage;
}

/* Only the names on this path. */
static void sync_path(struct image *m, struct sc_str path) {
    for (; path.n > 1; path = sc_path_parent(path)) {
        struct name *name = &m->names.v[find_name(m, find(m, sc_path_parent(path)), sc_path_base(path))];
        name->synced_node = name->node;
    }
}

void sim_disk_put(struct sim_disk *d, const char *path, struct sc_str bytes) {
    struct image *m = &d->now;
    struct sc_str rest = sc_str_c(path);
    pthread_mutex_lock(&d->lock);
    make_directories(m, sc_path_parent(rest));
    set_name(m, rest, add_node(m, (struct node){.is_synced = true, .bytes = bytes}));
    sync_path(m, rest);
    pthread_mutex_unlock(&d->lock);
}

static void copy_image(struct sim_disk *d, const struct image *from, struct image *to) {
    pthread_mutex_lock(&d->lock);
    sc_arena_reset(&to->mem);
    *to = (struct image){.mem = to->mem};
    for (size_t i = 0; i < from->nodes.n; i++)
        add_node(to, from->nodes.v[i]);
    for (size_t i = 0; i < from->names.n; i++) {
        struct name name = from->names.v[i];
        name.text = copy_text(to, name.text);
        must(sc_vec_push(&to->mem, &to->names, name));
    }
    for (size_t i = 0; i < from->moves.n; i++) {
        struct move moved = from->moves.v[i];
        moved.to = copy_text(to, moved.to);
        must(sc_vec_push(&to->mem, &to->moves, moved));
    }
    pthread_mutex_unlock(&d->lock);
}

void sim_disk_save(struct sim_disk *d) {
    copy_image(d, &d->now, &d->saved);
}

void sim_disk_restore(struct sim_disk *d) {
    copy_image(d, &d->saved, &d->now);
}

void sim_disk_arm(struct sim_disk *d, enum sim_disk_fault fault, unsigned step) {
    pthread_mutex_lock(&d->lock);
    d->fault = fault;
    d->steps_left = step;
    d->hit[0] = 0;
    pthread_mutex_unlock(&d->lock);
}

const char *sim_disk_repair(struct sim_disk *d) {
    pthread_mutex_lock(&d->lock);
    d->steps_left = 0;
    d->is_dead = false;
    pthread_mutex_unlock(&d->lock);
    return *d->hit ? d->hit : NULL;
}

/* A rename is atomic: a file that has lost its old name has its new one. */
static void complete_moves(struct image *m) {
    for (size_t i = 0; i < m->moves.n; i++) {
        const struct move *moved = &m->moves.v[i];
        if (moved->was_durable && m->names.v[moved->from].synced_node != moved->node &&
            find(m, moved->to) == moved->node)
            sync_path(m, moved->to);
    }
    m->moves.n = 0;
}

void sim_disk_cut_power(struct sim_disk *d, struct sc_rand *luck) {
    struct image *m = &d->now;
    pthread_mutex_lock(&d->lock);
    for (struct name *name = m->names.v; name < m->names.v + m->names.n; name++)
        if (name->node != name->synced_node && luck && sc_rand_below(luck, 2))
            name->synced_node = name->node;
    complete_moves(m);
    for (struct name *name = m->names.v; name < m->names.v + m->names.n; name++)
        name->node = name->synced_node;
    for (struct node *node = m->nodes.v; node < m->nodes.v + m->nodes.n; node++) {
        if (!node->is_synced)
            node->bytes.n = luck ? sc_rand_below(luck, node->bytes.n + 1) : 0;
        node->is_synced = true;
    }
    pthread_mutex_unlock(&d->lock);
}

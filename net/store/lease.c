/* Locks on remote storage, from nothing but consistent listings.
 *
 * A contender creates an empty file with a name of its own and then lists those of all contenders. It holds the lock
 * if no other is alive, and otherwise removes its file. Of two contenders at least one sees the other. The holder
 * writes its file again four times a lease, and a file that is older than its lease, by the server's clock, is that of
 * a dead process. The name is PREFIX, the locked file's name (empty for the directory), and then
 * -LEASE_MS-MACHINE-PID-RANDOM; a process on the same machine need not wait for the lease to end. */
#include <errno.h>
#include <signal.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/map.h"
#include "net/loop/loop.h"
#include "private.h"

#define DEFAULT_LEASE_MS 60000
#define RENEWALS_PER_LEASE 4
#define CLOCK_SLACK_MS 2000 /* the server's times are in whole seconds */

struct sc_lease {
    struct sc_stores *stores;
    struct sc_remote_call call; /* on the lease's file; it holds the client */
    sc_ms duration_ms;
    struct sc_cancel stop;
    pthread_t renewer;
    pthread_mutex_t lock; /* of what follows */
    pthread_cond_t stopped;
    sc_ms renewed_at; /* when the last request that succeeded was begun */
    bool is_lost;
};

/* It runs on while the machine is suspended. */
static sc_ms boot_time_ms(void) {
    struct timespec now;
    clock_gettime(CLOCK_BOOTTIME, &now);
    return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* Equal for processes whose IDs mean the same; 0 if that cannot be told. */
static uint64_t machine_id(struct sc_text *t) {
    struct sc_str boot;
    struct stat pids;
    char host[256] = "";
    if (sc_text_read_file(t, "/proc/sys/kernel/random/boot_id", &boot) || stat("/proc/self/ns/pid", &pids) ||
        gethostname(host, sizeof host - 1))
        return 0;
    return (sc_hash_bytes(boot.p, boot.n) ^ sc_mix64(pids.st_ino) ^ sc_hash_bytes(host, strlen(host))) >> 4;
}

/* ---- other contenders ---- */

struct contest {
    struct sc_remote_call *directory;
    struct sc_str prefix, own;
    uint64_t machine;
};

static bool is_alive(const struct contest *x, const struct sc_file_info *file) {
    struct sc_str rest = sc_str_sub(sc_last_name(file->path), x->prefix.n, file->path.n);
    struct sc_str part;
    uint64_t numbers[3]; /* lease, machine, process */
    for (size_t i = 0; i < SC_COUNTOF(numbers); i++)
        if (!sc_text_next(&rest, '-', &part) || !sc_text_number(part, &numbers[i]))
            return false;
    bool is_here = x->machine && numbers[1] == x->machine && numbers[2] && numbers[2] <= INT32_MAX;
    if (is_here && kill((pid_t)numbers[2], 0) != 0 && errno == ESRCH)
        return false;
    int64_t now_us = x->directory->server_time_us ? x->directory->server_time_us : sc_when(sc_system_clock()).of_day;
    return (now_us - file->mtime_us) / 1000 <= (int64_t)numbers[0] + CLOCK_SLACK_MS;
}

static struct sc_error *remove_file(const struct sc_remote_call *like, struct sc_str key) {
    struct sc_remote_call c = sc_store_call_for_key(like, key);
    c.cancel = NULL;
    struct sc_error *e = c.client->backend->remove(&c);
    sc_store_call_free(&c);
    return e;
}

static struct sc_error *find_rival(const struct contest *x, bool *ret) {
    struct sc_listing files;
    SC_TRY(sc_store_call_list(x->directory, &x->directory->text.mem, &(struct sc_find){x->prefix}, &files, NULL));
    *ret = false;
    for (size_t i = 0; i < files.n && !*ret; i++) {
        if (sc_str_eq(files.v[i].path, x->own))
            continue;
        *ret = is_alive(x, &files.v[i]);
        if (!*ret && x->own.n)
            sc_error_free(remove_file(x->directory, sc_key_of(files.v[i].path))); /* it counts for nobody */
    }
    return NULL;
}

/* ---- holding ---- */

static struct sc_error *write_file(const struct sc_remote_call *like, struct sc_str key,
                                   const struct sc_cancel *cancel) {
    struct sc_remote_call c = sc_store_call_for_key(like, key);
    c.cancel = cancel;
    struct sc_error *e = c.client->backend->put(&c, sc_body_of(SC_STR("")));
    sc_store_call_free(&c);
    return e;
}

static void *renew(void *arg) {
    struct sc_lease *l = arg;
    pthread_mutex_lock(&l->lock);
    for (sc_ms tried_at = l->renewed_at; !sc_cancelled(&l->stop) && !l->is_lost;) {
        sc_ms wait_ms = tried_at + l->duration_ms / RENEWALS_PER_LEASE - boot_time_ms();
        if (wait_ms > 0) {
            sc_io_wait(&l->stopped, &l->lock, wait_ms);
            continue;
        }
        tried_at = boot_time_ms();
        pthread_mutex_unlock(&l->lock);
        struct sc_error *e = write_file(&l->call, l->call.key, &l->stop);
        pthread_mutex_lock(&l->lock);
        l->is_lost = boot_time_ms() - l->renewed_at >= l->duration_ms;
        l->renewed_at = e ? l->renewed_at : tried_at;
        sc_error_free(e);
    }
    pthread_mutex_unlock(&l->lock);
    return NULL;
}

/* With a quarter of the lease to spare, for what the caller does next. */
struct sc_error *sc_lease_check(struct sc_lease *l) {
    pthread_mutex_lock(&l->lock);
    bool is_held = !l->is_lost && boot_time_ms() - l->renewed_at < l->duration_ms - l->duration_ms / RENEWALS_PER_LEASE;
    pthread_mutex_unlock(&l->lock);
    if (is_held)
        return NULL;
    return SC_ERR(WRITE_CONFLICT, {"table", SC_F(SC_STR_FMT, SC_STR_ARG(l->call.path))},
                  {"reason", "its lock was not renewed within spark.sparkc.storage.leaseDuration, so others may have "
                             "taken it"});
}

static void free_lease(struct sc_lease *l, bool has_file) {
    if (has_file)
        sc_error_free(remove_file(&l->call, l->call.key)); /* if it stays, it expires */
    sc_error_free(sc_store_call_end(l->stores, &l->call, NULL));
    free(l);
}

void sc_lease_release(struct sc_lease *l) {
    pthread_mutex_lock(&l->lock);
    sc_cancel_set(&l->stop, SC_CANCEL_SHUTDOWN);
    pthread_cond_signal(&l->stopped);
    pthread_mutex_unlock(&l->lock);
    pthread_join(l->renewer, NULL);
    free_lease(l, true);
}

/* ---- acquiring ---- */

static struct sc_error *contend(struct contest *x, struct sc_lease *l, bool *ret_has_file, bool *ret_has_rival) {
    static const char key[] = "spark.sparkc.storage.leaseDuration";
    struct sc_remote_call *c = x->directory;
    struct sc_text *t = &l->call.text;
    SC_TRY(sc_store_call_parse_number(c, key, sc_remote_setting(c->client, key), &l->duration_ms));
    x->own =
        sc_str_c(sc_text_printf(t, SC_STR_FMT "/" SC_STR_FMT "%" PRId64 "-%" PRIu64 "-%ld-%.16s", SC_STR_ARG(c->path),
                                SC_STR_ARG(x->prefix), l->duration_ms, x->machine, (long)getpid(), sc_text_unique(t)));
    l->call.path = sc_str_c(sc_text_copy(t, c->path));
    l->call.key = sc_key_of(x->own);
    if (t->failed)
        return sc_error_no_memory();
    l->renewed_at = boot_time_ms();
    struct sc_error *e = write_file(&l->call, l->call.key, c->cancel);
    *ret_has_file = !e || e->cls == SC_E_CANCELLED;
    return e ? e : find_rival(x, ret_has_rival);
}

static struct sc_error *try_exclusive(struct sc_stores *s, struct contest *x, struct sc_lease **ret) {
    struct sc_lease *l = malloc(sizeof *l);
    bool has_file = false;
    bool has_rival = false;
    SC_TRY_ALLOC(l);
    *l = (struct sc_lease){s, sc_store_call_for_key(x->directory, SC_STR("")), DEFAULT_LEASE_MS,
                           .lock = PTHREAD_MUTEX_INITIALIZER, .stopped = PTHREAD_COND_INITIALIZER};
    sc_clients_hold(s, l->call.client);
    struct sc_error *e = contend(x, l, &has_file, &has_rival);
    if (!e && !has_rival && !sc_io_start_thread(&l->renewer, renew, l))
        e = sc_error_no_memory();
    if (e || has_rival)
        free_lease(l, has_file);
    else
        *ret = l;
    return e;
}

/* As with a local lock, what is locked must exist, or be created. */
static struct sc_error *check_target(const struct sc_storage_view *v, struct sc_remote_call *c, struct sc_str path,
                                     unsigned flags) {
    struct sc_file_info info;
    bool is_file = flags & SC_LOCK_FILE;
    if (!is_file && c->client->backend->kind == SC_STORAGE_OBJECTS)
        return NULL;
    struct sc_error *e = sc_remote_stat((void *)(uintptr_t)v, path, &info);
    if (!e)
        return info.is_dir == is_file ? sc_store_call_not_found(c) : NULL;
    if (e->cls != SC_E_PATH_NOT_FOUND || !(flags & SC_LOCK_CREATE))
        return e;
    sc_error_free(e);
    return write_file(c, sc_key_of(path), c->cancel);
}

static struct sc_error *try_lock(const struct sc_storage_view *v, struct sc_remote_call *c, struct sc_str path,
                                 unsigned flags, bool *ret_is_granted, struct sc_lease **ret) {
    struct sc_str name = flags & SC_LOCK_FILE ? sc_last_name(path) : SC_STR("");
    struct contest x = {c, sc_str_c(sc_text_printf(&c->text, SC_LEASE_PREFIX SC_STR_FMT "-", SC_STR_ARG(name))),
                        SC_STR(""), machine_id(&c->text)};
    bool has_rival = false;
    if (flags & SC_LOCK_EXCLUSIVE) {
        SC_TRY(sc_store_call_require_writable(c));
        SC_TRY(check_target(v, c, path, flags));
        SC_TRY(try_exclusive(v->stores, &x, ret));
        has_rival = !*ret;
    } else {
        SC_TRY(find_rival(&x, &has_rival));
    }
    *ret_is_granted = !has_rival;
    return NULL;
}

struct sc_error *sc_lease_try(const struct sc_storage_view *v, struct sc_str path, unsigned flags, bool *ret_is_granted,
                              struct sc_lease **ret) {
    struct sc_remote_call c;
    struct sc_str directory = sc_without_trailing_slashes(path);
    if (flags & SC_LOCK_FILE)
        directory.n -= sc_last_name(directory).n + 1;
    *ret = NULL;
    *ret_is_granted = false;
    struct sc_error *e = sc_store_call_begin(v, flags & SC_LOCK_EXCLUSIVE ? "write to" : "list", directory, &c);
    return sc_store_call_end(v->stores, &c, e ? e : try_lock(v, &c, path, flags, ret_is_granted, ret));
}

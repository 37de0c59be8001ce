/* The size of a segment is known only when it begins to arrive, so requests are planned with the mean size so far.
 * What then exceeds the limit goes to a temporary file. A fetch therefore never waits for the reader, which could be
 * waiting for a segment that needs the same thread or connection. */
#include "prefetch.h"

#include <fcntl.h>
#include <pthread.h>
#include <unistd.h>

#include "base/remote.h"
#include "metrics/account/thread.h"
#include "metrics/account/wait.h"
#include "roles/common/shuffle/files.h"

enum { BATCH_MAX = 256, READ_BYTES = 64 << 10, FIRST_GUESS_SHARE = 16 };
#define NONE UINT32_MAX

enum item_state { ITEM_LOCAL, ITEM_WAITING, ITEM_REQUESTED, ITEM_ARRIVING, ITEM_READY };

struct item { /* one output's segment */
    uint8_t state;
    bool is_remote;
    uint32_t next_of_storage;
    uint64_t bytes; /* a guess while ITEM_REQUESTED */
    unsigned char *mem;
    struct fetcher *file_of; /* instead of mem: it lies in this one's file */
    uint64_t offset;
};

struct fetcher {
    struct sc_shuffle_prefetch *owner;
    pthread_t thread;
    int fd; /* -1 until something overflows */
    uint64_t file_bytes;
    uint32_t n, n_whole; /* items of its request; those that have arrived */
    uint64_t received;   /* of the next one */
    uint32_t items[BATCH_MAX];
};

struct sc_shuffle_prefetch {
    struct sc_prefetch_spec spec;
    struct sc_cancel cancel;
    uint32_t n_fetchers;
    struct fetcher fetchers[SC_PREFETCH_THREADS];
    pthread_mutex_t lock; /* of all below, but for the content of an ITEM_ARRIVING, which is its fetcher's */
    pthread_cond_t arrived, consumed;
    uint32_t n_given;       /* the reader has the last of these, or waits for it */
    uint32_t first_waiting; /* no ITEM_WAITING comes before */
    uint32_t n_ahead;       /* items that were requested and not yet read */
    uint64_t ahead_bytes;   /* of those */
    uint64_t memory_bytes;
    uint64_t n_sized, sized_bytes;
    struct sc_error *error; /* the first */
    uint32_t failed;        /* its item; NONE: no fetch has failed */
    struct item items[];
};

struct sc_shuffle_id sc_prefetch_id(const struct sc_shuffle_prefetch *p, uint32_t at) {
    const struct sc_places *places = p->spec.places;
    struct sc_shuffle_id id = {.stage = places->stage,
                               .stage_attempt = places->stage_attempt,
                               .map = places->v[at].map,
                               .attempt = places->v[at].attempt,
                               .partition = p->spec.first,
                               .more = p->spec.count - 1};
    if (sc_shuffle_is_merged(id.attempt) && !id.more) {
        id.map_from = places->map_from;
        id.map_to = places->map_to;
    }
    snprintf(id.app, sizeof id.app, "%s", p->spec.env->app_id);
    return id;
}

static bool is_own(const struct sc_shuffle_env *env, const struct sc_place *place) {
    return !env->remote.fetch || (env->storage_id && !strcmp(place->storage_id, env->storage_id));
}

static struct sc_error *open_local(const struct sc_shuffle_prefetch *p, uint32_t at, struct sc_segment *segment) {
    const struct sc_shuffle_env *env = p->spec.env;
    const struct sc_place *place = &p->spec.places->v[at];
    const struct sc_shuffle_id id = sc_prefetch_id(p, at);
    if (is_own(env, place))
        return sc_segment_open_local(segment, &id, env->roots, env->n_roots);
    return sc_segment_open_local(segment, &id, place->roots, place->n_roots);
}

/* ---- fetchers ---- */

/* Chooses the next request: the first waiting item, and those of its storage that are read soon after. False: there is
 * no room for it yet. Under the lock. */
static bool plan_request(struct sc_shuffle_prefetch *p, struct fetcher *f) {
    const uint64_t limit = p->spec.limits.max_bytes;
    const uint64_t each = 1 + (p->n_sized ? p->sized_bytes / p->n_sized : limit / FIRST_GUESS_SHARE);
    const uint64_t most = SC_MIN(limit / (SC_PREFETCH_THREADS + 1) / each, (uint64_t)BATCH_MAX);
    const uint64_t end = p->first_waiting + limit / 2 / each;
    uint32_t at = p->first_waiting;
    f->n = f->n_whole = 0;
    do {
        f->items[f->n++] = at;
        at = p->items[at].next_of_storage;
    } while (at != NONE && at < end && f->n < most);
    const bool is_needed = p->first_waiting < p->n_given || p->n_ahead < 2;
    if (!is_needed && p->ahead_bytes + f->n * each > limit)
        return false;
    for (uint32_t i = 0; i < f->n; i++) {
        p->items[f->items[i]].state = ITEM_REQUESTED;
        p->items[f->items[i]].bytes = each;
    }
    p->n_ahead += f->n;
    p->ahead_bytes += f->n * each;
    return true;
}

/* False: there is nothing more to fetch. */
static bool await_request(struct sc_shuffle_prefetch *p, struct fetcher *f) {
    const uint32_t n = p->spec.places->n;
    bool planned = false;
    pthread_mutex_lock(&p->lock);
    while (!planned && p->failed == NONE) {
        while (p->first_waiting < n && p->items[p->first_waiting].state != ITEM_WAITING)
            p->first_waiting++;
        if (p->first_waiting == n)
            break;
        planned = plan_request(p, f);
        if (!planned)
            pthread_cond_wait(&p->consumed, &p->lock);
    }
    pthread_mutex_unlock(&p->lock);
    return planned;
}

static struct sc_error *begin_item(struct fetcher *f, struct item *item, uint64_t bytes) {
    struct sc_shuffle_prefetch *p = f->owner;
    pthread_mutex_lock(&p->lock);
    const bool fits = bytes <= p->spec.limits.max_bytes - p->memory_bytes;
    p->memory_bytes += fits ? bytes : 0;
    p->ahead_bytes += bytes - item->bytes;
    p->sized_bytes += bytes;
    p->n_sized++;
    item->bytes = bytes;
    item->state = ITEM_ARRIVING;
    pthread_mutex_unlock(&p->lock);
    f->received = 0;
    if (fits) {
        SC_TRY_ALLOC(item->mem = malloc(SC_MAX((size_t)bytes, (size_t)1)));
        return NULL;
    }
    item->file_of = f;
    item->offset = f->file_bytes;
    f->file_bytes += bytes;
    return f->fd < 0 ? sc_file_temporary(p->spec.env->local_dirs, &f->fd) : NULL;
}

static struct sc_error *take_piece(void *arg, size_t i, uint64_t total, const void *piece, size_t n) {
    struct fetcher *f = arg;
    struct sc_shuffle_prefetch *p = f->owner;
    struct item *item = &p->items[f->items[i]];
    if (item->state == ITEM_REQUESTED)
        SC_TRY(begin_item(f, item, total));
    if (item->file_of)
        SC_TRY(sc_file_append(f->fd, NULL, piece, n));
    else if (n)
        memcpy(item->mem + f->received, piece, n);
    f->received += n;
    if (f->received < total)
        return NULL;
    f->n_whole++;
    pthread_mutex_lock(&p->lock);
    item->state = ITEM_READY;
    if (f->items[i] + 1 == p->n_given)
        pthread_cond_signal(&p->arrived);
    pthread_mutex_unlock(&p->lock);
    return NULL;
}

static struct sc_error *send_request(struct sc_shuffle_prefetch *p, struct fetcher *f) {
    const struct sc_block_fetch *remote = &p->spec.env->remote;
    const struct sc_place *place = &p->spec.places->v[f->items[0]];
    char text[BATCH_MAX][SC_SHUFFLE_ID_CHARS];
    struct sc_str names[BATCH_MAX];
    for (uint32_t i = 0; i < f->n; i++) {
        const struct sc_shuffle_id id = sc_prefetch_id(p, f->items[i]);
        sc_shuffle_id_print(text[i], sizeof text[i], &id);
        names[i] = sc_str_c(text[i]);
    }
    return remote->fetch(remote->arg, place->host, place->port, names, f->n, &p->cancel, take_piece, f);
}

/* A reader may hold hundreds of merged outputs at once, which must not be as many descriptors. */
static struct sc_error *copy_local(struct sc_shuffle_prefetch *p, struct fetcher *f, uint32_t i) {
    unsigned char piece[READ_BYTES];
    struct sc_segment file;
    sc_segment_init(&file, p->spec.env, &p->cancel);
    struct sc_error *e = open_local(p, f->items[i], &file);
    for (uint64_t at = file.off; !e && f->n_whole == i; at += sizeof piece) {
        const size_t n = (size_t)SC_MIN(file.end - at, (uint64_t)sizeof piece);
        const char *bad = sc_file_read(file.fd, piece, n, at);
        e = bad ? sc_segment_corrupt(bad) : sc_cancel_check(&p->cancel);
        if (!e)
            e = take_piece(f, i, file.end - file.off, piece, n);
    }
    sc_segment_free(&file);
    return e;
}

static struct sc_error *fetch(struct sc_shuffle_prefetch *p, struct fetcher *f) {
    if (p->items[f->items[0]].is_remote)
        return send_request(p, f);
    for (uint32_t i = 0; i < f->n; i++)
        SC_TRY(copy_local(p, f, i));
    return NULL;
}

/* Stops all fetchers and wakes the reader. Owns e, which may be NULL. */
static void stop(struct sc_shuffle_prefetch *p, uint32_t item, struct sc_error *e) {
    pthread_mutex_lock(&p->lock);
    if (p->failed == NONE) {
        p->failed = item;
        p->error = e;
    } else {
        sc_error_free(e);
    }
    pthread_cond_broadcast(&p->consumed);
    pthread_cond_signal(&p->arrived);
    pthread_mutex_unlock(&p->lock);
    sc_cancel_set(&p->cancel, SC_CANCEL_FAILED_ELSEWHERE);
}

static void *run_fetcher(void *arg) {
    struct fetcher *f = arg;
    while (await_request(f->owner, f)) {
        struct sc_error *e = fetch(f->owner, f);
        if (e)
            stop(f->owner, f->items[SC_MIN(f->n_whole, f->n - 1)], sc_segment_failure(e));
    }
    return NULL;
}

/* ---- the reader ---- */

static void release(struct sc_shuffle_prefetch *p, struct item *item) {
    if (item->file_of) /* where this fails, the space is freed with the file */
        (void)fallocate(item->file_of->fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, (off_t)item->offset,
                        (off_t)item->bytes);
    else
        p->memory_bytes -= item->bytes;
    free(item->mem);
    item->mem = NULL;
}

void sc_prefetch_release(struct sc_shuffle_prefetch *p, uint32_t at) {
    pthread_mutex_lock(&p->lock);
    release(p, &p->items[at]);
    pthread_mutex_unlock(&p->lock);
}

struct sc_error *sc_prefetch_next(struct sc_shuffle_prefetch *p, struct sc_segment *segment, uint32_t *ret_at) {
    struct item *item = &p->items[p->n_given];
    pthread_mutex_lock(&p->lock);
    if (p->n_given && item[-1].state == ITEM_READY) {
        p->ahead_bytes -= item[-1].bytes; /* what the reader holds on to must not stop the fetching */
        p->n_ahead--;
        if (!sc_shuffle_is_merged(p->spec.places->v[p->n_given - 1].attempt))
            release(p, item - 1);
    }
    *ret_at = p->n_given++;
    pthread_cond_broadcast(&p->consumed);
    while (p->failed == NONE && item->state != ITEM_LOCAL && item->state != ITEM_READY)
        SC_WAIT(NETWORK, pthread_cond_wait(&p->arrived, &p->lock));
    struct sc_error *e = p->error;
    p->error = NULL;
    if (e)
        *ret_at = p->failed;
    pthread_mutex_unlock(&p->lock);
    SC_TRY(e);
    if (item->state == ITEM_LOCAL)
        return open_local(p, *ret_at, segment);
    if (item->file_of)
        sc_segment_borrow_file(segment, item->file_of->fd, item->offset, item->bytes);
    else
        sc_segment_borrow(segment, item->mem, (size_t)item->bytes);
    return NULL;
}

bool sc_prefetch_is_remote(const struct sc_shuffle_prefetch *p, uint32_t at) {
    return p->items[at].is_remote;
}

/* ---- beginning and end ---- */

/* Another worker on this host may run in a container or as another user, so its files are tried first. */
static bool is_readable(const struct sc_shuffle_prefetch *p, uint32_t at) {
    const struct sc_place *place = &p->spec.places->v[at];
    if (is_own(p->spec.env, place))
        return true;
    if (!place->n_roots || p->spec.limits.no_host_local)
        return false;
    const struct sc_shuffle_id id = sc_prefetch_id(p, at);
    uint64_t offset, length;
    int fd;
    if (sc_shuffle_find(place->roots, place->n_roots, &id, &fd, &offset, &length))
        return false;
    close(fd);
    return true;
}

struct chain { /* of one storage */
    bool is_known, is_remote;
    struct item *last;
};

/* Links the items of each storage that are fetched; *ret_chains is the number of storages that have some. */
static struct sc_error *link_items(struct sc_shuffle_prefetch *p, uint32_t *ret_chains) {
    const struct sc_places *places = p->spec.places;
    struct chain *chains = calloc(places->n_storages + (size_t)1, sizeof *chains);
    SC_TRY_ALLOC(chains);
    for (uint32_t at = 0; at < places->n; at++) {
        struct item *item = &p->items[at];
        struct chain *chain = &chains[places->v[at].storage];
        if (!chain->is_known)
            *chain = (struct chain){.is_known = true, .is_remote = !is_readable(p, at)};
        item->is_remote = chain->is_remote;
        item->next_of_storage = NONE;
        if (!item->is_remote && !sc_shuffle_is_merged(places->v[at].attempt))
            continue;
        item->state = ITEM_WAITING;
        if (chain->last)
            chain->last->next_of_storage = at;
        else
            ++*ret_chains;
        chain->last = item;
    }
    free(chains);
    return NULL;
}

static struct sc_error *start_fetchers(struct sc_shuffle_prefetch *p) {
    uint32_t n_chains = 0;
    SC_TRY(link_items(p, &n_chains));
    while (p->n_fetchers < SC_MIN(n_chains, SC_PREFETCH_THREADS)) {
        struct fetcher *f = &p->fetchers[p->n_fetchers];
        f->owner = p;
        f->fd = -1;
        if (sc_thread_start(&f->thread, SC_ROLE_IO, run_fetcher, f) != 0)
            break;
        p->n_fetchers++;
    }
    return n_chains && !p->n_fetchers ? SC_ERR(OUT_OF_MEMORY, {"what", "no thread could be started"}) : NULL;
}

struct sc_error *sc_prefetch_new(const struct sc_prefetch_spec *spec, struct sc_shuffle_prefetch **ret) {
    struct sc_shuffle_prefetch *p = calloc(1, sizeof *p + spec->places->n * sizeof *p->items);
    SC_TRY_ALLOC(p);
    p->spec = *spec;
    p->cancel.parent = spec->limits.stop ? spec->limits.stop : spec->cancel;
    p->failed = NONE;
    pthread_mutex_init(&p->lock, NULL);
    pthread_cond_init(&p->arrived, NULL);
    pthread_cond_init(&p->consumed, NULL);
    struct sc_error *e = start_fetchers(p);
    if (e)
        sc_prefetch_free(p);
    else
        *ret = p;
    return e;
}

void sc_prefetch_free(struct sc_shuffle_prefetch *p) {
    if (!p)
        return;
    stop(p, 0, NULL);
    for (struct fetcher *f = p->fetchers; f < p->fetchers + p->n_fetchers; f++) {
        pthread_join(f->thread, NULL);
        if (f->fd >= 0)
            close(f->fd);
    }
    for (uint32_t i = 0; i < p->spec.places->n; i++)
        free(p->items[i].mem);
    sc_error_free(p->error);
    pthread_cond_destroy(&p->arrived);
    pthread_cond_destroy(&p->consumed);
    pthread_mutex_destroy(&p->lock);
    free(p);
}

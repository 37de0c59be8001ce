/* While `is_busy` is set, the thread owns `step`, the input and `next`. Otherwise the owner does, and the thread waits.
 * A job only computes, so the owner's wait for it is short. */
#include "unpacker.h"

#include "base/condition.h"

#define IN_BYTES ((size_t)512 << 10)
#define CHUNK_BYTES ((size_t)1 << 20)
#define FIRST_READ_BYTES ((size_t)64 << 10) /* many readers want only the head */
#define ALONE_BYTES ((uint64_t)2 << 20)     /* of output, before a thread is worth starting */
#define WAIT_MS 1000

struct chunk {
    unsigned char *p;
    size_t capacity, at, n;
};

struct sc_unpacker {
    struct sc_unpack step;
    size_t in_at, in_n;
    uint64_t read_bytes, given_bytes;
    bool has_read_all, is_corrupt;

    struct chunk ready, next; /* only with a thread */
    bool has_thread, is_busy, quits;
    pthread_t thread;
    pthread_mutex_t lock;
    pthread_cond_t changed;
    unsigned char in[IN_BYTES];
};

/* Until the input is used up or the chunk is full. */
static void fill(struct sc_unpacker *u, struct chunk *to) {
    to->at = to->n = 0;
    while (to->n < to->capacity && (u->in_at < u->in_n || u->step.is_open) && !u->is_corrupt) {
        size_t took = u->in_n - u->in_at, gave = to->capacity - to->n;
        u->is_corrupt = !sc_unpack_step(&u->step, u->in + u->in_at, &took, to->p + to->n, &gave);
        if (u->is_corrupt || (!took && !gave))
            return;
        u->in_at += took;
        to->n += gave;
    }
}

static struct sc_error *top_up(struct sc_unpacker *u, struct sc_unpacker_source from) {
    const size_t left = u->in_n - u->in_at, wanted = u->read_bytes ? IN_BYTES - left : FIRST_READ_BYTES;
    size_t got;
    if (u->has_read_all || left > (u->has_thread ? IN_BYTES / 2 : 0))
        return NULL;
    memmove(u->in, u->in + u->in_at, left);
    u->in_at = 0;
    u->in_n = left;
    SC_TRY(from.read(from.self, u->in + left, wanted, &got));
    u->in_n += got;
    u->read_bytes += got;
    u->has_read_all = got < wanted;
    return NULL;
}

/* After `fill` gave nothing: is that the end, an error, or a need for more input? */
static struct sc_error *check_end(const struct sc_unpacker *u, struct sc_str path, bool *ret) {
    const bool is_corrupt = u->is_corrupt || u->in_at < u->in_n;
    *ret = u->has_read_all;
    if (!is_corrupt && !(u->has_read_all && u->step.is_open))
        return NULL;
    return SC_ERR(FILE_CORRUPT, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(path))},
                  {"offset", SC_F("%" PRIu64, u->read_bytes - (u->in_n - u->in_at))},
                  {"reason", is_corrupt ? "it cannot be decompressed" : "its compressed data is truncated"});
}

/* ---- the thread ---- */

static void set_flag(struct sc_unpacker *u, bool *flag, bool value) {
    pthread_mutex_lock(&u->lock);
    *flag = value;
    pthread_cond_signal(&u->changed);
    pthread_mutex_unlock(&u->lock);
}

/* False: the thread is to quit. */
static bool await_busy(struct sc_unpacker *u, bool is_busy) {
    pthread_mutex_lock(&u->lock);
    while (u->is_busy != is_busy && !u->quits)
        sc_cond_wait_for(&u->changed, &u->lock, WAIT_MS);
    const bool quits = u->quits;
    pthread_mutex_unlock(&u->lock);
    return !quits;
}

static void *work(void *self) {
    struct sc_unpacker *u = self;
    while (await_busy(u, true)) {
        fill(u, &u->next);
        set_flag(u, &u->is_busy, false);
    }
    return NULL;
}

/* Without memory or a thread, the owner goes on alone. */
static void start_thread(struct sc_unpacker *u) {
    u->ready = (struct chunk){malloc(CHUNK_BYTES), CHUNK_BYTES};
    u->next = (struct chunk){malloc(CHUNK_BYTES), CHUNK_BYTES};
    if (!u->ready.p || !u->next.p)
        return;
    u->is_busy = true;
    u->has_thread = sc_thread_create_masked(&u->thread, work, u) == 0;
}

/* Takes the thread's chunk, and has it begin the next. */
static struct sc_error *advance(struct sc_unpacker *u, struct sc_unpacker_source from, bool *ret_at_end) {
    await_busy(u, false);
    const struct chunk used = {u->ready.p, CHUNK_BYTES};
    u->ready = u->next;
    u->next = used;
    if (!u->ready.n)
        SC_TRY(check_end(u, from.path, ret_at_end));
    SC_TRY(top_up(u, from));
    set_flag(u, &u->is_busy, true);
    return NULL;
}

/* ---- the interface ---- */

struct sc_error *sc_unpacker_open(enum sc_pack how, struct sc_unpacker **ret) {
    struct sc_unpacker *u = malloc(sizeof *u);
    SC_TRY_ALLOC(u);
    memset(u, 0, offsetof(struct sc_unpacker, in));
    pthread_mutex_init(&u->lock, NULL);
    sc_cond_init(&u->changed);
    struct sc_error *e = sc_unpack_open(how, &u->step);
    if (e)
        sc_unpacker_close(u);
    else
        *ret = u;
    return e;
}

struct sc_error *sc_unpacker_read(struct sc_unpacker *u, struct sc_unpacker_source from, void *buf, size_t n,
                                  size_t *got) {
    bool at_end = false;
    if (u->given_bytes >= ALONE_BYTES && !u->ready.capacity)
        start_thread(u);
    for (*got = 0; *got < n && !at_end;) {
        struct chunk part = {(unsigned char *)buf + *got, n - *got};
        if (u->has_thread) {
            if (u->ready.at == u->ready.n)
                SC_TRY(advance(u, from, &at_end));
            part.n = SC_MIN(part.capacity, u->ready.n - u->ready.at);
            memcpy(part.p, u->ready.p + u->ready.at, part.n);
            u->ready.at += part.n;
        } else {
            SC_TRY(top_up(u, from));
            fill(u, &part);
            if (!part.n)
                SC_TRY(check_end(u, from.path, &at_end));
        }
        *got += part.n;
    }
    u->given_bytes += *got;
    return NULL;
}

void sc_unpacker_close(struct sc_unpacker *u) {
    if (!u)
        return;
    if (u->has_thread) {
        set_flag(u, &u->quits, true);
        pthread_join(u->thread, NULL);
    }
    sc_unpack_close(&u->step);
    pthread_cond_destroy(&u->changed);
    pthread_mutex_destroy(&u->lock);
    free(u->ready.p);
    free(u->next.p);
    free(u);
}

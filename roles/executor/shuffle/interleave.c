#include "interleave.h"

#include "base/vec.h"
#include "roles/common/shuffle/frames.h"

struct held { /* a merged output, in its own arena */
    struct sc_arena arena;
    uint32_t at;
    const unsigned char *mem; /* NULL: it is in the file */
    int fd;
    SC_VEC(struct sc_shuffle_frame) frames;
    size_t next;
};

struct entry {
    uint32_t map; /* of its next frame */
    struct held *held;
};

struct sc_interleaver {
    const struct sc_places *places;
    struct sc_shuffle_prefetch *prefetch;
    uint32_t n_taken, n_held;
    struct held *spent;  /* the segment that was given last is its last */
    struct entry heap[]; /* binary, with the least map first */
};

struct sc_error *sc_interleaver_new(const struct sc_places *places, struct sc_shuffle_prefetch *prefetch,
                                    struct sc_interleaver **ret) {
    SC_TRY_ALLOC(*ret = malloc(sizeof **ret + places->n * sizeof(struct entry)));
    **ret = (struct sc_interleaver){.places = places, .prefetch = prefetch};
    return NULL;
}

uint32_t sc_interleaver_failed_at(const struct sc_interleaver *il) {
    return SC_MAX(il->places->v[il->n_taken - 1].map, il->places->map_from);
}

static void free_held(struct held *h) {
    if (h) {
        struct sc_arena arena = h->arena;
        sc_arena_free(&arena);
    }
}

void sc_interleaver_free(struct sc_interleaver *il) {
    if (!il)
        return;
    for (uint32_t i = 0; i < il->n_held; i++)
        free_held(il->heap[i].held);
    free_held(il->spent);
    free(il);
}

static void push(struct sc_interleaver *il, struct entry e) {
    size_t i = il->n_held++;
    for (; i && e.map < il->heap[(i - 1) / 2].map; i = (i - 1) / 2)
        il->heap[i] = il->heap[(i - 1) / 2];
    il->heap[i] = e;
}

static void replace_least(struct sc_interleaver *il, struct entry e) {
    size_t i = 0;
    for (size_t child = 1; child < il->n_held; i = child, child = 2 * i + 1) {
        child += child + 1 < il->n_held && il->heap[child + 1].map < il->heap[child].map;
        if (e.map <= il->heap[child].map)
            break;
        il->heap[i] = il->heap[child];
    }
    il->heap[i] = e;
}

static int by_map_and_partition(const void *left, const void *right) {
    const struct sc_shuffle_frame *a = left;
    const struct sc_shuffle_frame *b = right;
    if (a->map != b->map)
        return a->map < b->map ? -1 : 1;
    return (a->offset > b->offset) - (a->offset < b->offset);
}

static struct sc_error *list_frames(const struct sc_places *places, const struct sc_segment *whole, struct held *h) {
    struct sc_frame_scanner s;
    bool is_sorted = true;
    s.mem = h->mem = whole->borrowed;
    s.fd = h->fd = whole->fd;
    s.at = whole->off;
    s.end = s.mem ? whole->have : whole->end;
    s.window_at = s.window_end = 0;
    while (s.at < s.end) {
        struct sc_shuffle_frame f;
        const char *bad = sc_frame_scan(&s, &f);
        if (bad)
            return sc_segment_corrupt(bad);
        if (places->map_to && (f.map < places->map_from || f.map >= places->map_to))
            continue;
        is_sorted &= !h->frames.n || h->frames.v[h->frames.n - 1].map <= f.map;
        SC_TRY_ALLOC(sc_vec_push(&h->arena, &h->frames, f));
    }
    if (!is_sorted)
        qsort(h->frames.v, h->frames.n, sizeof *h->frames.v, by_map_and_partition);
    return NULL;
}

static void release_spent(struct sc_interleaver *il) {
    if (!il->spent)
        return;
    sc_prefetch_release(il->prefetch, il->spent->at);
    free_held(il->spent);
    il->spent = NULL;
}

static struct sc_error *hold(struct sc_interleaver *il, const struct sc_segment *whole, uint32_t at) {
    struct sc_arena arena = {0};
    struct held *h = SC_NEW(&arena, struct held);
    SC_TRY_ALLOC(h);
    h->arena = arena;
    h->at = at;
    struct sc_error *e = list_frames(il->places, whole, h);
    if (!e && h->frames.n)
        push(il, (struct entry){h->frames.v[0].map, h});
    else
        il->spent = h;
    return e;
}

static uint32_t give_least(struct sc_interleaver *il, struct sc_segment *segment) {
    struct held *h = il->heap[0].held;
    const struct sc_shuffle_frame *f = &h->frames.v[h->next++];
    if (h->mem)
        sc_segment_borrow(segment, h->mem + f->offset, (size_t)f->length);
    else
        sc_segment_borrow_file(segment, h->fd, f->offset, f->length);
    segment->output.map = f->map;
    segment->output.attempt = f->attempt;
    if (h->next < h->frames.n) {
        replace_least(il, (struct entry){f[1].map, h});
    } else {
        il->spent = h;
        replace_least(il, il->heap[--il->n_held]);
    }
    return h->at;
}

struct sc_error *sc_interleaver_next(struct sc_interleaver *il, struct sc_segment *segment, uint32_t *ret_at,
                                     bool *ret_has_ended) {
    const struct sc_places *places = il->places;
    *ret_has_ended = false;
    for (;;) {
        release_spent(il);
        const bool has_more = il->n_taken < places->n;
        if (il->n_held && (!has_more || il->heap[0].map < places->v[il->n_taken].map)) {
            *ret_at = give_least(il, segment);
            return NULL;
        }
        *ret_has_ended = !has_more;
        if (!has_more)
            return NULL;
        il->n_taken++;
        SC_TRY(sc_prefetch_next(il->prefetch, segment, ret_at));
        if (segment->env->cipher)
            segment->output = sc_prefetch_id(il->prefetch, *ret_at);
        if (!sc_shuffle_is_merged(places->v[*ret_at].attempt))
            return NULL;
        SC_TRY(hold(il, segment, *ret_at));
    }
}

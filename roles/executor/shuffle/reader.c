/* A task's inputs: a range of partitions of every map output of a stage, one map after the other. */
#include <pthread.h>

#include "interleave.h"

struct sc_shuffle_source {
    struct sc_block_source blocks; /* first: what tasks see */
    const struct sc_shuffle_env *env;
    struct sc_places *const *places;
    uint32_t n_places;
    struct sc_fetch_limits limits;
    sc_input_recovery *recover;
    void *recover_arg;
    pthread_mutex_t lock; /* of lost */
    struct sc_lost lost;
    _Atomic uint64_t local_bytes, remote_bytes;
};

struct sc_block_reader {
    struct sc_shuffle_source *source;
    uint32_t stage, first, count;
    const struct sc_places *places;
    struct sc_arena slices;    /* of places, after a recovery */
    struct sc_shuffle_prefetch *prefetch;
    struct sc_interleaver *order; /* NULL: nothing is left */
    const struct sc_place *at; /* whose output is being read; NULL before the first */
    bool is_remote;            /* it was fetched */
    struct sc_segment segment;
};

/* Notes which output could not be read, once, and says so. */
static struct sc_error *lost(struct sc_block_reader *r, struct sc_error *why) {
    struct sc_shuffle_source *s = r->source;
    if (why->cls != SC_E_FETCH_FAILED) return why;
    pthread_mutex_lock(&s->lock);
    if (!s->lost.set) {
        s->lost = (struct sc_lost){.stage = r->places->stage, .map = r->at->map, .attempt = r->at->attempt, .set = true};
        s->lost.unreachable = why->cause && (why->cause->cls == SC_E_UNREACHABLE || why->cause->cls == SC_E_PEER_LOST || why->cause->cls == SC_E_DEADLINE);
        snprintf(s->lost.storage_id, sizeof s->lost.storage_id, "%s", r->at->storage_id);
    }
    pthread_mutex_unlock(&s->lock);
    char name[SC_SHUFFLE_ID_CHARS];
    const struct sc_shuffle_id id = sc_prefetch_id(r->prefetch, (uint32_t)(r->at - r->places->v));
    sc_shuffle_id_print(name, sizeof name, &id);
    struct sc_error *e = SC_ERR(FETCH_FAILED, {"block", name},
                                {"peer", SC_F("%s (%s:%u)", r->at->storage_id, r->at->host, r->at->port)},
                                {"reason", sc_error_param(why, SC_STR("reason"))});
    sc_error_free(why);
    return e;
}

static struct sc_error *start_reading(struct sc_block_reader *r) {
    const struct sc_prefetch_spec spec = {r->source->env, r->places, r->first, r->count, r->source->limits, r->segment.cancel};
    SC_TRY(sc_prefetch_new(&spec, &r->prefetch));
    return sc_interleaver_new(r->places, r->prefetch, &r->order);
}

static void stop_reading(struct sc_block_reader *r) {
    sc_segment_borrow(&r->segment, NULL, 0);
    sc_interleaver_free(r->order);
    sc_prefetch_free(r->prefetch);
    r->order = NULL;
    r->prefetch = NULL;
    r->at = NULL;
}

/* The next output could not be had. Owns why. */
static struct sc_error *recover(struct sc_block_reader *r, struct sc_error *why) {
    struct sc_shuffle_source *s = r->source;
    const uint32_t from = sc_interleaver_failed_at(r->order);
    const bool is_curable = why->cls == SC_E_FETCH_FAILED || (why->cls == SC_E_CANCELLED && !sc_cancelled(r->segment.cancel));
    why = lost(r, why);
    stop_reading(r);
    if (!is_curable || !s->recover || !s->recover(s->recover_arg, &s->lost, why)) return why;
    sc_error_free(why);
    s->lost = (struct sc_lost){0};
    const struct sc_places *all = s->places[r->stage];
    sc_arena_reset(&r->slices);
    SC_TRY_ALLOC(r->places = sc_places_slice(&r->slices, all, from, all->map_to ? all->map_to : all->n_maps));
    return start_reading(r);
}

static struct sc_error *reader_open(struct sc_block_source *b, uint32_t stage, uint32_t first, uint32_t count,
                                    const struct sc_cancel *cancel, struct sc_block_reader **ret) {
    struct sc_shuffle_source *s = SC_CONTAINER_OF(b, struct sc_shuffle_source, blocks);
    if (stage >= s->n_places || !s->places[stage])
        return SC_ERR(INTERNAL_ERROR, {"message", SC_F("A task reads stage %u but has no locations for its shuffle output.", stage)});
    struct sc_block_reader *r = calloc(1, sizeof *r);
    SC_TRY_ALLOC(r);
    r->source = s;
    r->places = s->places[stage];
    sc_segment_init(&r->segment, s->env, cancel);
    *ret = r;
    if (first >= r->places->partitions || !count) return NULL; /* another input has more partitions */
    r->stage = stage;
    r->first = first;
    r->count = SC_MIN(count, r->places->partitions - first);
    return start_reading(r);
}

static struct sc_error *reader_next(struct sc_block_reader *r, const void **ret, size_t *ret_n) {
    for (;;) {
        if (r->at) {
            struct sc_error *e = sc_segment_next(&r->segment, ret, ret_n);
            if (e) return lost(r, e);
            *(r->is_remote ? &r->source->remote_bytes : &r->source->local_bytes) += *ret_n;
            if (*ret_n) return NULL;
        }
        *ret_n = 0;
        if (!r->order) return NULL;
        uint32_t at = 0;
        bool has_ended;
        struct sc_error *e = sc_interleaver_next(r->order, &r->segment, &at, &has_ended);
        if (has_ended) {
            stop_reading(r);
            return NULL;
        }
        r->at = &r->places->v[at];
        r->is_remote = sc_prefetch_is_remote(r->prefetch, at);
        if (e) SC_TRY(recover(r, e));
    }
}

static void reader_close(struct sc_block_reader *r) {
    if (!r) return;
    stop_reading(r);
    sc_segment_free(&r->segment);
    sc_arena_free(&r->slices);
    free(r);
}

struct sc_error *sc_shuffle_source_new(const struct sc_shuffle_env *env, struct sc_places *const *places, uint32_t n,
                                       struct sc_fetch_limits limits, struct sc_shuffle_source **ret) {
    struct sc_shuffle_source *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    s->blocks = (struct sc_block_source){reader_open, reader_next, reader_close};
    s->env = env;
    s->places = places;
    s->n_places = n;
    s->limits = limits;
    pthread_mutex_init(&s->lock, NULL);
    *ret = s;
    return NULL;
}

void sc_shuffle_source_set_recovery(struct sc_shuffle_source *s, sc_input_recovery *fn, void *arg) {
    s->recover = fn;
    s->recover_arg = arg;
}

struct sc_block_source *sc_shuffle_source_blocks(struct sc_shuffle_source *s) { return &s->blocks; }
const struct sc_lost *sc_shuffle_source_lost(const struct sc_shuffle_source *s) { return &s->lost; }

void sc_shuffle_source_add_metrics(const struct sc_shuffle_source *s, struct sc_task_metrics *to) {
    to->v[SC_TM_SHUFFLE_LOCAL_BYTES] += s->local_bytes;
    to->v[SC_TM_SHUFFLE_REMOTE_BYTES] += s->remote_bytes;
}

void sc_shuffle_source_free(struct sc_shuffle_source *s) {
    if (!s) return;
    pthread_mutex_destroy(&s->lock);
    free(s);
}

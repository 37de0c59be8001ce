/* A task's inputs: one partition of every map output of a stage, one after the other. */
#include <pthread.h>

#include "shuffle.h"

struct sc_shuffle_source {
    struct sc_block_source blocks; /* first: what tasks see */
    const struct sc_shuffle_env *env;
    struct sc_places *const *places;
    uint32_t n_places;
    pthread_mutex_t lock; /* of lost */
    struct sc_lost lost;
};

struct sc_block_reader {
    struct sc_shuffle_source *source;
    const struct sc_places *places;
    uint32_t partition, next;  /* next: of places->v */
    const struct sc_place *at; /* whose output is being read; NULL before the first */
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
    struct sc_error *e = SC_ERR(FETCH_FAILED,
                                {"block", SC_F("%u-%u/%u-%u/%u", r->places->stage, r->places->stage_attempt, r->at->map, r->at->attempt, r->partition)},
                                {"peer", SC_F("%s (%s:%u)", r->at->storage_id, r->at->host, r->at->port)},
                                {"reason", sc_error_param(why, SC_STR("reason"))});
    sc_error_free(why);
    return e;
}

static struct sc_error *reader_open(struct sc_block_source *b, uint32_t stage, uint32_t partition, const struct sc_cancel *cancel, struct sc_block_reader **ret) {
    struct sc_shuffle_source *s = SC_CONTAINER_OF(b, struct sc_shuffle_source, blocks);
    if (stage >= s->n_places || !s->places[stage])
        return SC_ERR(INTERNAL_ERROR, {"message", SC_F("A task reads stage %u but has no locations for its shuffle output.", stage)});
    struct sc_block_reader *r = calloc(1, sizeof *r);
    SC_TRY_ALLOC(r);
    r->source = s;
    r->places = s->places[stage];
    r->partition = partition;
    sc_segment_init(&r->segment, s->env, cancel);
    if (partition >= r->places->partitions) r->next = r->places->n; /* another input has more partitions */
    *ret = r;
    return NULL;
}

static struct sc_error *reader_next(struct sc_block_reader *r, const void **ret, size_t *ret_n) {
    for (;;) {
        if (r->at) {
            struct sc_error *e = sc_segment_next(&r->segment, ret, ret_n);
            if (e) return lost(r, e);
            if (*ret_n) return NULL;
        }
        *ret_n = 0;
        if (r->next == r->places->n) return NULL;
        r->at = &r->places->v[r->next++];
        struct sc_shuffle_id id = {.stage = r->places->stage, .stage_attempt = r->places->stage_attempt, .map = r->at->map,
                                   .attempt = r->at->attempt, .partition = r->partition};
        struct sc_error *e = sc_segment_open(&r->segment, &id, r->at->storage_id, r->at->host, r->at->port);
        if (e) return lost(r, e);
    }
}

static void reader_close(struct sc_block_reader *r) {
    if (!r) return;
    sc_segment_free(&r->segment);
    free(r);
}

struct sc_error *sc_shuffle_source_new(const struct sc_shuffle_env *env, struct sc_places *const *places, uint32_t n, struct sc_shuffle_source **ret) {
    struct sc_shuffle_source *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    s->blocks = (struct sc_block_source){reader_open, reader_next, reader_close};
    s->env = env;
    s->places = places;
    s->n_places = n;
    pthread_mutex_init(&s->lock, NULL);
    *ret = s;
    return NULL;
}

struct sc_block_source *sc_shuffle_source_blocks(struct sc_shuffle_source *s) { return &s->blocks; }
const struct sc_lost *sc_shuffle_source_lost(const struct sc_shuffle_source *s) { return &s->lost; }

void sc_shuffle_source_free(struct sc_shuffle_source *s) {
    if (!s) return;
    pthread_mutex_destroy(&s->lock);
    free(s);
}

/* A job's rows: the parts of its result in order, from memory or from where they are stored. A stored part that cannot be
 * fetched is made again, unless some of it was given already: a rerun gives the same rows, but not always in the same order. */
#include <xxhash.h>

#include "private.h"
#include "roles/common/column/block.h"

struct cursor {
    struct sc_cursor cursor; /* first: what the session sees */
    struct sc_app *app;
    struct wait *wait;
    const struct sc_cancel *cancel;
    struct sc_shuffle_env env;
    struct sc_segment segment;
    struct sc_arena batch_arena;
    struct sc_batch batch;
    uint32_t part, block;    /* next block of the part */
    bool given;              /* the session has had blocks of the part */
    bool is_rewound;
    size_t inline_bytes;     /* of all parts; 0: not yet counted */
    bool open;               /* the segment is at this part */
    const struct sc_job_result *first_parts; /* in place of the result, while the job runs */
    uint32_t n_early, n_skipped;             /* blocks that were given while their task ran; those of its result that stand for them */
    uint64_t early_hash, skipped_hash;
};

static const struct sc_job_result *result_of(const struct cursor *c) { return c->first_parts ? c->first_parts : c->wait->result; }

static struct sc_error *next_stored(struct cursor *c, const struct sc_job_part *p, const void **ret, size_t *ret_n) {
    if (!c->open) {
        const struct sc_job_result *r = result_of(c);
        struct sc_shuffle_id id = {.stage = r->stage, .stage_attempt = r->stage_attempt, .map = p->map, .attempt = p->attempt};
        SC_TRY(sc_segment_open(&c->segment, &id, p->storage_id, p->host, p->port));
        c->open = true;
    }
    return sc_segment_next(&c->segment, ret, ret_n);
}

/* Waits until the part is there again. */
static struct sc_error *make_again(struct cursor *c, struct sc_error *why) {
    if (why->cls != SC_E_FETCH_FAILED || c->given || c->first_parts || c->is_rewound) return why;
    sc_error_free(why);
    c->open = false;
    sc_app_result_lost(c->app, c->wait, c->part, c->part > 0);
    return sc_app_wait(c->app, c->wait, c->cancel);
}

/* The next block of any part; *ret_n = 0 at the end. */
static struct sc_error *next_block(struct cursor *c, const void **ret, size_t *ret_n) {
    *ret_n = 0;
    while (c->part < result_of(c)->n_parts) {
        const struct sc_job_part *p = &result_of(c)->parts[c->part];
        if (p->stored) {
            struct sc_error *e = next_stored(c, p, ret, ret_n);
            if (e) {
                SC_TRY(make_again(c, e));
                continue;
            }
        } else if (c->block < p->n_blocks) {
            *ret = p->blocks[c->block].p;
            *ret_n = p->blocks[c->block++].n;
        }
        if (*ret_n) {
            c->given = true;
            return NULL;
        }
        c->part++;
        c->block = 0;
        c->given = false;
        c->open = false;
    }
    return NULL;
}

/* If the task had to run again, its result need not begin with what its first attempt has given. */
static struct sc_error *skip_early_blocks(struct cursor *c) {
    for (; c->n_skipped < c->n_early; c->n_skipped++) {
        const void *p = NULL;
        size_t n = 0;
        SC_TRY(next_block(c, &p, &n));
        c->skipped_hash = XXH3_64bits_withSeed(p, n, c->skipped_hash);
    }
    if (c->skipped_hash == c->early_hash) return NULL;
    return SC_ERR(JOB_ABORTED, {"reason", "a task failed after its first rows were returned, and its next attempt did not begin "
                                          "with the same rows; run the query again"});
}

static struct sc_error *decode(struct cursor *c, const void *p, size_t n) {
    sc_arena_reset(&c->batch_arena);
    return sc_block_read(&c->batch_arena, &c->wait->query->out, p, n, "the result", &c->batch);
}

static struct sc_error *cursor_next(struct sc_cursor *cursor, const struct sc_batch **ret) {
    struct cursor *c = SC_CONTAINER_OF(cursor, struct cursor, cursor);
    const void *p = NULL;
    size_t n = 0;
    *ret = NULL;
    SC_TRY(sc_cancel_check(c->cancel));
    SC_TRY(skip_early_blocks(c));
    SC_TRY(next_block(c, &p, &n));
    if (!n) return NULL;
    SC_TRY(decode(c, p, n));
    *ret = &c->batch;
    return NULL;
}

static struct sc_error *give_batch(struct cursor *c) {
    struct sc_early_rows *to = c->wait->origin.early;
    to->has_begun = true;
    return to->put(to, &c->batch);
}

struct sc_error *sc_app_give_parts(struct sc_cursor *cursor, const struct sc_job_result *first_parts, bool *ret_is_lost) {
    struct cursor *c = SC_CONTAINER_OF(cursor, struct cursor, cursor);
    const struct sc_batch *b;
    struct sc_error *e = NULL;
    c->first_parts = first_parts;
    while (!e && c->part < first_parts->n_parts)
        if (!(e = cursor_next(cursor, &b)) && b) e = give_batch(c);
    c->first_parts = NULL;
    *ret_is_lost = e && e->cls == SC_E_FETCH_FAILED && !c->given;
    if (!*ret_is_lost) return e;
    sc_error_free(e);
    c->open = false;
    return NULL;
}

struct sc_error *sc_app_give_blocks(struct sc_cursor *cursor, const struct sc_buf *blocks, uint32_t *ret_n_blocks) {
    struct cursor *c = SC_CONTAINER_OF(cursor, struct cursor, cursor);
    for (size_t at = 0, n; at < blocks->n; at += n) {
        n = SC_MIN(sc_block_size(blocks->p + at, blocks->n - at), blocks->n - at);
        SC_TRY(decode(c, blocks->p + at, n));
        SC_TRY(give_batch(c));
        c->early_hash = XXH3_64bits_withSeed(blocks->p + at, n, c->early_hash);
        c->n_early++;
    }
    *ret_n_blocks = c->n_early;
    return NULL;
}

static void cursor_close(struct sc_cursor *cursor) {
    struct cursor *c = SC_CONTAINER_OF(cursor, struct cursor, cursor);
    sc_segment_free(&c->segment);
    sc_arena_free(&c->batch_arena);
    if (c->wait) sc_app_forget(c->app, c->wait);
    free(c);
}

static const struct sc_op_figures *cursor_figures(struct sc_cursor *cursor, uint32_t *ret_n) {
    const struct cursor *c = SC_CONTAINER_OF(cursor, struct cursor, cursor);
    *ret_n = c->wait->result->n_figures;
    return c->wait->result->figures;
}

static void cursor_rewind(struct sc_cursor *cursor) {
    struct cursor *c = SC_CONTAINER_OF(cursor, struct cursor, cursor);
    c->part = c->block = 0;
    c->given = c->open = false;
    c->is_rewound = true;
}

static size_t cursor_memory_bytes(struct sc_cursor *cursor) {
    struct cursor *c = SC_CONTAINER_OF(cursor, struct cursor, cursor);
    const struct sc_job_result *r = c->inline_bytes ? NULL : result_of(c);
    for (uint32_t i = 0; r && i < r->n_parts; i++) {
        c->inline_bytes += sizeof r->parts[i];
        for (uint32_t k = 0; k < r->parts[i].n_blocks; k++)
            c->inline_bytes += r->parts[i].blocks[k].n;
    }
    return c->inline_bytes + c->segment.cap + c->segment.decrypted.cap + c->batch_arena.total;
}

struct sc_error *sc_app_cursor(struct sc_app *a, struct wait *w, const struct sc_cancel *cancel, struct sc_cursor **ret) {
    struct cursor *c = calloc(1, sizeof *c);
    SC_TRY_ALLOC(c);
    c->cursor = (struct sc_cursor){cursor_next, cursor_close, cursor_figures, cursor_rewind, cursor_memory_bytes};
    c->app = a;
    c->wait = w;
    c->cancel = cancel;
    c->env = a->o.shuffle;
    c->env.app_id = a->app_id;
    sc_segment_init(&c->segment, &c->env, cancel);
    *ret = &c->cursor;
    return NULL;
}

#include "rows.h"

#include <errno.h>

#include "cmd/interrupt.h"
#include "net/store/jobs.h"
#include "roles/common/conf/machine.h"
#include "roles/common/serde/print.h"

#define CHUNKS_MAX 16u                    /* one thread fetches and writes, and cannot keep more of them busy */
#define CHUNK_BYTES_MAX ((size_t)4 << 20) /* a larger batch is not worth its copy */
#define ROWS_WITHOUT_THREADS 16384u
#define PADDED_WIDTH 20u

struct look {
    const struct sc_zone *zone;
    enum sc_print_as as;
    enum sc_result_style style;
};

/* A batch on its way to the output. */
struct chunk {
    struct sc_io_job job;
    struct look look;
    struct sc_arena memory; /* of `batch` */
    struct sc_batch batch;
    struct sc_buf text;
    struct sc_error *failure;
};

struct printer {
    FILE *to;
    struct look look;
    struct sc_io_pool pool;
    struct chunk chunks[CHUNKS_MAX]; /* a ring; `next` is the oldest */
    uint32_t n_chunks, next;         /* no chunks: the result is short so far */
    struct sc_buf text;
};

static struct sc_error *format_cell(struct sc_buf *text, const struct sc_vec *v, uint32_t row,
                                    const struct look *look) {
    const size_t from = text->n;
    const bool is_padded = look->style == SC_RESULT_PADDED;
    if (!is_padded || !sc_vec_is_null(v, row)) /* a missing comment is blank */
        SC_TRY(sc_value_print(text, v, row, look->zone, look->as));
    while (is_padded && text->n - from < PADDED_WIDTH && !text->failed)
        sc_put_u8(text, ' ');
    return NULL;
}

static struct sc_error *format_batch(struct sc_buf *text, const struct sc_batch *b, const struct look *look) {
    if (look->style == SC_RESULT_ROWS)
        return sc_batch_print(text, b, look->zone, look->as);
    const uint32_t first = look->style == SC_RESULT_NAMES;
    const uint32_t end = first ? SC_MIN(2u, b->n_cols) : b->n_cols;
    for (uint32_t i = 0; i < sc_batch_count(b); i++) {
        for (uint32_t c = first; c < end; c++) {
            if (c > first)
                sc_put_u8(text, '\t');
            SC_TRY(format_cell(text, &b->cols[c], sc_batch_row(b, i), look));
        }
        sc_put_u8(text, '\n');
    }
    return text->failed ? sc_error_no_memory() : NULL;
}

static void format_chunk(struct sc_io_job *job) {
    struct chunk *c = SC_CONTAINER_OF(job, struct chunk, job);
    c->failure = format_batch(&c->text, &c->batch, &c->look);
}

static struct sc_error *write_failure(void) {
    const int reason = errno;
    if (reason == EPIPE)
        sc_interrupt_pipe(); /* `| head`: the reader has what it wanted */
    return SC_ERR(IO, {"action", "write to"}, {"path", "standard output"}, {"reason", strerror(reason)});
}

static struct sc_error *write_text(struct sc_buf *text, FILE *to) {
    const size_t n = text->n;
    text->n = 0;
    return !n || fwrite(text->p, 1, n, to) == n ? NULL : write_failure();
}

/* *ret: that chunk, which is free now. */
static struct sc_error *write_oldest(struct printer *p, struct chunk **ret) {
    struct chunk *c = &p->chunks[p->next];
    *ret = c;
    p->next = (p->next + 1) % p->n_chunks;
    sc_io_join(&p->pool, &c->job);
    struct sc_error *e = c->failure;
    c->failure = NULL;
    return e ? e : write_text(&c->text, p->to);
}

static struct sc_error *write_chunks(struct printer *p) {
    struct chunk *c;
    for (uint32_t i = 0; i < p->n_chunks; i++)
        SC_TRY(write_oldest(p, &c));
    return NULL;
}

static struct sc_error *print_here(struct printer *p, const struct sc_batch *b) {
    SC_TRY(write_chunks(p));
    SC_TRY(format_batch(&p->text, b, &p->look));
    return write_text(&p->text, p->to);
}

static struct sc_error *print_later(struct printer *p, const struct sc_batch *b) {
    struct chunk *c;
    SC_TRY(write_oldest(p, &c));
    sc_arena_reset(&c->memory);
    SC_TRY(sc_batch_copy(&c->memory, b, &c->batch));
    c->look = p->look;
    c->job.run = format_chunk;
    sc_io_submit(&p->pool, &c->job);
    return NULL;
}

static struct sc_error *print_batches(struct printer *p, struct sc_result *r) {
    for (const struct sc_batch *b;;) {
        SC_TRY(sc_result_next(r, &b));
        if (!b)
            break;
        if (!p->n_chunks && sc_result_rows(r) > ROWS_WITHOUT_THREADS) {
            const uint32_t cores = sc_machine_cores(NULL);
            p->n_chunks = SC_MIN(2 * cores, CHUNKS_MAX);
        }
        const bool is_copied = p->n_chunks && sc_batch_fit(b, CHUNK_BYTES_MAX) == sc_batch_count(b);
        SC_TRY(is_copied ? print_later(p, b) : print_here(p, b));
    }
    SC_TRY(write_chunks(p));
    return fflush(p->to) ? write_failure() : NULL;
}

static void format_header(struct sc_buf *text, const struct sc_schema *schema) {
    for (uint32_t i = 0; i < schema->n; i++)
        sc_put_fmt(text, SC_STR_FMT "%c", SC_STR_ARG(schema->fields[i].name), i + 1 < schema->n ? '\t' : '\n');
}

struct sc_error *sc_rows_print(struct sc_result *r, const struct sc_conf *conf, const struct sc_zone *zone, FILE *to) {
    struct printer p = {to, {zone, sc_print_style(sc_conf_get(conf, SC_PRINT_STYLE)), sc_result_style(r)}};
    sc_io_pool_init(&p.pool);
    if (sc_conf_bool(conf, SC_K_CLI_PRINT_HEADER))
        format_header(&p.text, sc_result_schema(r));
    struct sc_error *e = p.text.failed ? sc_error_no_memory() : write_text(&p.text, to);
    if (!e)
        e = print_batches(&p, r);
    for (struct chunk *c = p.chunks; c < p.chunks + p.n_chunks; c++) {
        sc_io_join(&p.pool, &c->job);
        sc_error_free(c->failure);
        sc_buf_free(&c->text);
        sc_arena_free(&c->memory);
    }
    sc_io_pool_destroy(&p.pool);
    sc_buf_free(&p.text);
    return e;
}

/* Rows that a client has sent. The driver keeps them as chunks, which are their lineage; on first use tasks carry them
 * to the executors, so no plan has to hold them. */
#include "private.h"
#include "roles/common/column/block.h"

#define CHUNK_BYTES ((size_t)1 << 20)
#define SPLIT_BYTES ((size_t)4 << 20)
#define SPLIT_ROWS ((uint64_t)1 << 16)
#define SPLIT_BYTES_MAX ((size_t)48 << 20) /* with the other tasks of a message it must stay below 64 MiB */

struct sc_local_rows {
    struct sc_dataset *dataset;
    SC_VEC(struct sc_split) splits; /* in the dataset's arena */
    struct sc_buf chunks;           /* of the next split */
    uint64_t rows;                  /* in those */
    struct sc_digest digest;        /* of the splits so far */
    uint32_t all_rows[SC_BATCH_ROWS_MAX];
};

struct sc_error *sc_local_rows_new(struct sc_session *s, const struct sc_schema *schema, struct sc_local_rows **ret) {
    struct sc_cache *c;
    SC_TRY(sc_cache_of(s, &c));
    struct sc_local_rows *l = calloc(1, sizeof *l);
    SC_TRY_ALLOC(l);
    struct sc_error *e = sc_dataset_new(c, SC_STR("LocalRelation"), schema, &l->dataset);
    if (e) {
        free(l);
        return e;
    }
    for (uint32_t i = 0; i < SC_BATCH_ROWS_MAX; i++)
        l->all_rows[i] = i;
    l->dataset->lineage = SC_LINEAGE_CHUNKS;
    atomic_store(&c->has_leaves, true);
    *ret = l;
    return NULL;
}

void sc_local_rows_free(struct sc_local_rows *l) {
    if (!l)
        return;
    sc_shared_unref(l->dataset);
    sc_buf_free(&l->chunks);
    free(l);
}

static struct sc_error *end_split(struct sc_local_rows *l) {
    struct sc_arena *a = &l->dataset->shared.mem;
    size_t bytes = l->chunks.n;
    struct sc_split packed;
    if (!l->rows)
        return NULL;
    if (bytes > SPLIT_BYTES_MAX)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "a row of local data larger than 44 MiB (read it from a file)"});
    const struct sc_dataset_split split = {
        .medium = SC_MEDIUM_INLINE,
        .partition = {.number = (uint32_t)l->splits.n, .count = bytes, .rows = l->rows, .bytes = bytes},
        .data = sc_arena_str(a, (struct sc_str){(const char *)l->chunks.p, bytes}),
    };
    if (!split.data.p || !sc_dataset_split_pack(a, &split, &packed))
        return sc_error_no_memory();
    SC_TRY_ALLOC(sc_vec_push(a, &l->splits, packed));
    const struct sc_digest both[] = {l->digest, sc_digest_of(split.data.p, bytes)};
    l->digest = sc_digest_of(both, sizeof both);
    l->dataset->leaf.analyzed_rows += l->rows;
    l->rows = 0;
    l->chunks.n = 0;
    return NULL;
}

struct sc_error *sc_local_rows_add(struct sc_local_rows *l, const struct sc_batch *b) {
    uint32_t n = sc_batch_count(b);
    for (uint32_t done = 0; done < n;) {
        struct sc_batch part = *b;
        part.sel = (b->sel ? b->sel : l->all_rows) + done;
        /* Random values follow the splits, which must not follow the client's batches. */
        part.n_sel = (uint32_t)SC_MIN(n - done, SPLIT_ROWS - l->rows);
        part.n_sel = sc_batch_fit(&part, CHUNK_BYTES);
        SC_TRY(sc_chunk_write(&l->chunks, part.n_sel == n ? b : &part, SC_CODEC_NONE));
        done += part.n_sel;
        l->rows += part.n_sel;
        if (l->chunks.n >= SPLIT_BYTES || l->rows >= SPLIT_ROWS)
            SC_TRY(end_split(l));
    }
    return NULL;
}

/* A client sends the rows again with every plan, which must still match what was cached. */
struct sc_error *sc_local_rows_end(struct sc_local_rows *l, struct sc_dataset **ret) {
    struct sc_dataset *d = l->dataset;
    SC_TRY(end_split(l));
    const char *identity = sc_arena_printf(&d->shared.mem, "%016" PRIx64 "%016" PRIx64, l->digest.high, l->digest.low);
    SC_TRY_ALLOC(identity);
    d->identity.value = sc_str_c(identity);
    d->chunk_splits = l->splits.v;
    d->n_chunk_splits = (uint32_t)l->splits.n;
    *ret = sc_shared_ref(d);
    return NULL;
}

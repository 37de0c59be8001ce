#include "held.h"

#include "roles/common/column/block.h"
#include "roles/common/column/build.h"

struct sc_held_block {
    struct sc_held_block *next;
    struct sc_page *page; /* NULL without columns */
    size_t bytes;
    uint32_t rows;
};

struct sc_error *sc_held_add(struct sc_held *h, const struct sc_batch *b) {
    struct sc_held_block *block = calloc(1, sizeof *block);
    SC_TRY_ALLOC(block);
    block->rows = sc_batch_count(b);
    *(h->first ? &h->last->next : &h->first) = block;
    h->last = block;
    if (!h->schema.n)
        return NULL;
    h->scratch.n = 0;
    SC_TRY(sc_block_write(&h->scratch, b, SC_CODEC_NONE));
    SC_TRY(sc_page_new(h->account, h->scratch.n, &block->page));
    block->bytes = h->scratch.n;
    memcpy(block->page->mem, h->scratch.p, block->bytes);
    sc_page_unpin(block->page, true);
    return NULL;
}

uint32_t sc_held_ready(const struct sc_held *h) {
    return h->taken < h->front.rows ? h->front.rows - h->taken : h->first ? h->first->rows : 0;
}

static void drop_first(struct sc_held *h) {
    struct sc_held_block *block = h->first;
    h->first = block->next;
    sc_page_free(block->page);
    free(block);
}

static struct sc_error *load_front(struct sc_held *h) {
    const struct sc_held_block *block = h->first;
    sc_arena_reset(&h->front_mem);
    h->front = (struct sc_batch){.rows = block->rows};
    h->taken = 0;
    if (block->page) {
        SC_TRY(sc_page_pin(block->page));
        SC_TRY(sc_block_read(&h->front_mem, &h->schema, block->page->mem, block->bytes, "a spill file", &h->front));
    }
    drop_first(h);
    return NULL;
}

struct sc_error *sc_held_take(struct sc_held *h, uint32_t rows, struct sc_vec *cols) {
    if (h->taken == h->front.rows)
        SC_TRY(load_front(h));
    sc_arena_reset(&h->part_mem);
    for (uint32_t c = 0; c < h->schema.n; c++) {
        struct sc_build part;
        cols[c] = h->front.cols[c];
        if (!h->taken || cols[c].form == SC_CONST || cols[c].phys == SC_P_NONE)
            continue;
        SC_TRY(sc_build_init(&part, &h->part_mem, h->schema.fields[c].type));
        sc_build_range(&part, &h->front.cols[c], h->taken, rows);
        SC_TRY(sc_build_end(&part, &cols[c]));
    }
    h->taken += rows;
    return NULL;
}

void sc_held_clear(struct sc_held *h) {
    while (h->first)
        drop_first(h);
    sc_buf_free(&h->scratch);
    sc_arena_free(&h->front_mem);
    sc_arena_free(&h->part_mem);
    *h = (struct sc_held){.account = h->account, .schema = h->schema};
}

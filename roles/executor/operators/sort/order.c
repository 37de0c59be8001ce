#include "order.h"

#include "base/map.h"
#include "roles/common/column/sizes.h"

#define BUCKET_SAMPLES 8u
#define SPLITTERS_MAX 8192u /* the ends of more buckets would not stay in the cache while rows are scattered */
#define BUCKETS_MAX 32768u  /* from which on no node is added; each may add two that stay empty */
#define DEPTH_MAX 32u
#define BLOCK_ROWS 512u
#define LANES 8u /* binary searches that run side by side */
#define CELLS_PER_WORD 4u
#define CHUNKS_PER_LIST 2u

/* Where rows go: to a node of the next step, or else to a bucket. */
struct target {
    const struct sc_order_node *node;
    uint32_t bucket;
};

struct sc_order_node {
    struct sc_sort_step step;
    uint32_t n;
    /* Where a search begins. Cell i has the words from least + (i << shift) on; the first and the last have all others.
     */
    uint64_t least;
    uint32_t shift, last_cell;
    uint16_t *cells;        /* the last word before each cell, and before the end */
    uint64_t *words;        /* ascending, from 0 */
    struct target *targets; /* two for each word: of rows that have it, and of those between it and the next */
};

struct sc_order_chunk {
    const struct sc_rows *list;
    uint32_t page, end_page;
    uint64_t first; /* in bucket_of */
    uint64_t *ends; /* by bucket: how many rows it has there, and then where the next one goes */
};

/* ---- splitters ---- */

static struct sc_error *add_bucket(struct sc_order *o, struct sc_sort_step step) {
    SC_TRY_ALLOC(sc_vec_push(&o->mem, &o->buckets, ((struct sc_order_bucket){.step = step, .shared_keys = step.key})));
    return NULL;
}

/* Rows from this word on go to the last bucket. */
static struct target *add_word(const struct sc_order *o, struct sc_order_node *node, uint64_t word) {
    struct target *targets = node->targets + 2 * (size_t)node->n;
    targets[0] = targets[1] = (struct target){.bucket = (uint32_t)o->buckets.n - 1};
    node->words[node->n++] = word;
    return targets;
}

static struct sc_error *add_cells(struct sc_order *o, struct sc_order_node *node) {
    node->least = node->words[node->n > 1];
    const uint64_t range = node->words[node->n - 1] - node->least;
    while (range >> node->shift >= (uint64_t)node->n * CELLS_PER_WORD)
        node->shift++;
    node->last_cell = (uint32_t)(range >> node->shift);
    SC_TRY_ALLOC(node->cells = SC_NEW_N(&o->mem, uint16_t, node->last_cell + 2));
    for (uint32_t cell = 1, at = 0; cell <= node->last_cell + 1; cell++) {
        while (at + 1 < node->n && (node->words[at + 1] - node->least) >> node->shift < cell)
            at++;
        node->cells[cell] = (uint16_t)at;
    }
    return NULL;
}

/* The node for n sorted samples, whose first bucket is the last one so far. */
static struct sc_error *add_node(struct sc_order *o, struct sc_sort_step step, struct sc_sort_item *samples, size_t n,
                                 uint32_t depth, const struct sc_order_node **ret) {
    const size_t most = 2 * n / BUCKET_SAMPLES + 2;
    struct sc_order_node *node = SC_NEW(&o->mem, struct sc_order_node);
    SC_TRY_ALLOC(*ret = node);
    SC_TRY_ALLOC(node->words = SC_NEW_N(&o->mem, uint64_t, most));
    SC_TRY_ALLOC(node->targets = SC_NEW_N(&o->mem, struct target, 2 * most));
    node->step = o->buckets.v[o->buckets.n - 1].step = step;
    add_word(o, node, 0);
    sc_sort_load_words(o->form, step, samples, n);
    for (size_t from = 0, end = 0, in_bucket = 0; from < n; from = end) {
        const uint64_t word = samples[from].word;
        while (end < n && samples[end].word == word)
            end++;
        const bool is_frequent = end - from > BUCKET_SAMPLES && step.key < o->form->n_keys && depth < DEPTH_MAX &&
                                 o->buckets.n < BUCKETS_MAX;
        if (!is_frequent && in_bucket < BUCKET_SAMPLES) {
            in_bucket += end - from;
            continue;
        }
        SC_TRY(add_bucket(o, step));
        struct target *targets = add_word(o, node, word);
        in_bucket = is_frequent ? 0 : end - from;
        if (!is_frequent)
            continue;
        const struct sc_sort_step next = sc_sort_next_step(o->form, step, word);
        SC_TRY(add_node(o, next, samples + from, end - from, depth + 1, &targets[0].node));
        targets[1].bucket = (uint32_t)o->buckets.n;
        SC_TRY(add_bucket(o, step));
    }
    return add_cells(o, node);
}

/* One row at random from each of n equal stretches. */
static void draw_sample(const struct sc_order *o, struct sc_rows *const *lists, unsigned char **sample, size_t n) {
    uint64_t before = 0;
    for (size_t i = 0; i < n; i++) {
        const uint64_t from = o->n * i / n, at = from + sc_mix64(i) % (o->n * (i + 1) / n - from);
        while (at - before >= (*lists)->n)
            before += (*lists++)->n;
        const struct sc_rowpage *page = &(*lists)->pages[sc_rows_page(*lists, at - before)];
        sample[i] = page->page->mem + (at - before - page->at) * o->form->layout->row_bytes;
    }
}

static struct sc_error *choose_splitters(struct sc_order *o, struct sc_rows *const *lists, uint64_t buckets) {
    const size_t n = SC_MIN(buckets * BUCKET_SAMPLES, o->n);
    unsigned char **sample = SC_NEW_N(&o->mem, unsigned char *, n);
    struct sc_sorter sorter = {.mem = o->account};
    SC_TRY_ALLOC(sample);
    draw_sample(o, lists, sample, n);
    struct sc_error *e = sc_sorter_sort(&sorter, o->form, (struct sc_sort_step){0}, sample, n);
    if (!e)
        e = add_node(o, (struct sc_sort_step){0}, sorter.items, n, 0, &o->root);
    sc_sorter_free(&sorter);
    return e;
}

/* ---- the order ---- */

static struct sc_error *add_chunks(struct sc_order *o, struct sc_rows *const *lists, uint32_t n_lists) {
    const uint64_t each = o->n / ((uint64_t)n_lists * CHUNKS_PER_LIST) + 1;
    uint64_t first = 0;
    for (uint32_t i = 0; i < n_lists; first += lists[i++]->n) {
        const struct sc_rows *list = lists[i];
        for (uint32_t page = 0, end = 0; page < list->n_pages; page = end) {
            while (end < list->n_pages && list->pages[end].at - list->pages[page].at < each)
                end++;
            struct sc_order_chunk chunk = {list, page, end, first + list->pages[page].at};
            SC_TRY_ALLOC(chunk.ends = SC_NEW_N(&o->mem, uint64_t, o->buckets.n));
            SC_TRY_ALLOC(sc_vec_push(&o->mem, &o->chunks, chunk));
        }
    }
    return NULL;
}

static void fill_only_bucket(struct sc_order *o, struct sc_rows *const *lists, uint32_t n_lists) {
    unsigned char **to = o->rows;
    for (uint32_t i = 0; i < n_lists; i++)
        for (uint32_t page = 0; page < lists[i]->n_pages; page++)
            for (size_t k = 0; k < lists[i]->pages[page].n; k++)
                *to++ = sc_rows_first(lists[i], page) + k * o->form->layout->row_bytes;
    o->buckets.v[1].start = o->n;
}

struct sc_error *sc_order_init(struct sc_order *o, const struct sc_sort_form *f, struct sc_account *account,
                               struct sc_rows *const *lists, uint32_t n_lists) {
    void *p;
    *o = (struct sc_order){.form = f, .account = account};
    for (uint32_t i = 0; i < n_lists; i++) {
        sc_rows_seal(lists[i]);
        SC_TRY(sc_rows_pin_all(lists[i]));
        o->n += lists[i]->n;
    }
    SC_TRY(sc_mem_alloc_uncleared(account, o->n * sizeof *o->rows, &p));
    o->rows = p;
    const uint64_t buckets = SC_MIN(o->n / SC_SIZE(SORT_BUCKET_ROWS, o->n / SC_SIZE_PIECES), (uint64_t)SPLITTERS_MAX);
    SC_TRY(add_bucket(o, (struct sc_sort_step){0}));
    if (buckets > 1)
        SC_TRY(choose_splitters(o, lists, buckets));
    SC_TRY(add_bucket(o, (struct sc_sort_step){0}));
    if (!o->root) {
        fill_only_bucket(o, lists, n_lists);
        return NULL;
    }
    SC_TRY(sc_mem_alloc_uncleared(account, o->n * sizeof *o->bucket_of, &p));
    o->bucket_of = p;
    return add_chunks(o, lists, n_lists);
}

void sc_order_free(struct sc_order *o) {
    sc_mem_free(o->account, o->rows, o->n * sizeof *o->rows);
    sc_mem_free(o->account, o->bucket_of, o->n * sizeof *o->bucket_of);
    sc_arena_free(&o->mem);
    *o = (struct sc_order){0};
}

/* ---- rows into buckets ---- */

/* Rows on their way through the trie. The arrays have room for whole lanes. */
struct block {
    struct sc_sort_item items[BLOCK_ROWS + LANES];
    const struct sc_order_node *nodes[BLOCK_ROWS + LANES];
    uint16_t numbers[BLOCK_ROWS];
    const struct target *targets[BLOCK_ROWS + LANES];
};

static void find_targets(struct block *b, uint32_t n) {
    for (uint32_t i = n; i % LANES; i++) {
        b->items[i] = b->items[0];
        b->nodes[i] = b->nodes[0];
    }
    for (uint32_t i = 0; i < n; i += LANES) {
        const uint64_t *at[LANES];
        uint32_t left[LANES], longest = 0;
        for (uint32_t k = 0; k < LANES; k++) {
            const struct sc_order_node *node = b->nodes[i + k];
            const uint64_t above = SC_MAX(b->items[i + k].word, node->least) - node->least;
            const uint16_t *cell = node->cells + SC_MIN(above >> node->shift, (uint64_t)node->last_cell);
            at[k] = node->words + cell[0];
            longest = SC_MAX(longest, left[k] = cell[1] - cell[0] + 1u);
        }
        for (; longest > 1; longest -= longest / 2) {
            _Pragma("GCC unroll 8") for (uint32_t k = 0; k < LANES; k++) {
                const uint32_t half = left[k] / 2;
                at[k] += half & -(uint32_t)(at[k][half] <= b->items[i + k].word);
                left[k] -= half;
            }
        }
        for (uint32_t k = 0; k < LANES; k++) {
            const struct sc_order_node *node = b->nodes[i + k];
            b->targets[i + k] = node->targets + 2 * (at[k] - node->words) + (*at[k] != b->items[i + k].word);
        }
    }
}

static bool is_same_step(struct sc_sort_step a, struct sc_sort_step b) {
    return a.key == b.key && a.part == b.part;
}

static void classify_block(const struct sc_order *o, unsigned char *row, uint32_t n, uint16_t *bucket_of) {
    struct block b;
    for (uint32_t i = 0; i < n; i++, row += o->form->layout->row_bytes) {
        b.items[i].row = row;
        b.nodes[i] = o->root;
        b.numbers[i] = (uint16_t)i;
    }
    while (n) {
        uint32_t left = 0;
        for (uint32_t from = 0, end = 0; from < n; from = end) {
            while (end < n && is_same_step(b.nodes[end]->step, b.nodes[from]->step))
                end++;
            sc_sort_load_words(o->form, b.nodes[from]->step, b.items + from, end - from);
        }
        find_targets(&b, n);
        for (uint32_t i = 0; i < n; i++) {
            const struct target target = *b.targets[i];
            bucket_of[b.numbers[i]] = (uint16_t)target.bucket;
            b.items[left].row = b.items[i].row;
            b.numbers[left] = b.numbers[i];
            b.nodes[left] = target.node;
            left += target.node != NULL;
        }
        n = left;
    }
}

struct sc_error *sc_order_classify(struct sc_order *o, uint64_t chunk) {
    const struct sc_order_chunk *c = &o->chunks.v[chunk];
    uint16_t *bucket_of = o->bucket_of + c->first;
    for (uint32_t page = c->page; page < c->end_page; page++) {
        const uint32_t n = c->list->pages[page].n;
        SC_TRY(sc_cancel_check(o->form->cancel));
        for (uint32_t at = 0; at < n; at += BLOCK_ROWS)
            classify_block(o, sc_rows_first(c->list, page) + (size_t)at * o->form->layout->row_bytes,
                           SC_MIN(n - at, BLOCK_ROWS), bucket_of + at);
        for (uint32_t i = 0; i < n; i++)
            c->ends[*bucket_of++]++;
    }
    return NULL;
}

struct sc_error *sc_order_place(struct sc_order *o) {
    uint64_t at = 0;
    for (size_t b = 0; b < o->buckets.n && o->chunks.n; b++) {
        o->buckets.v[b].start = at;
        for (const struct sc_order_chunk *c = o->chunks.v; c < o->chunks.v + o->chunks.n; c++) {
            const uint64_t count = c->ends[b];
            c->ends[b] = at;
            at += count;
        }
    }
    return sc_cancel_check(o->form->cancel);
}

void sc_order_scatter(struct sc_order *o, uint64_t chunk) {
    const struct sc_order_chunk *c = &o->chunks.v[chunk];
    const uint16_t *bucket_of = o->bucket_of + c->first;
    const uint32_t row_bytes = o->form->layout->row_bytes;
    unsigned char **rows = o->rows;
    uint64_t *ends = c->ends;
    for (uint32_t page = c->page; page < c->end_page && !sc_cancelled(o->form->cancel); page++) {
        unsigned char *row = sc_rows_first(c->list, page);
        for (uint32_t left = c->list->pages[page].n; left; left--, row += row_bytes) {
            unsigned char **to = rows + ends[*bucket_of++]++;
            __builtin_prefetch((const void *)((uintptr_t)to + 64), 1); /* NOLINT(performance-no-int-to-ptr) */
            *to = row;
        }
    }
}

struct sc_error *sc_order_of(struct sc_order *o, const struct sc_sort_form *f, struct sc_rows *list) {
    SC_TRY(sc_order_init(o, f, list->mem, &list, 1));
    for (size_t i = 0; i < o->chunks.n; i++)
        SC_TRY(sc_order_classify(o, i));
    SC_TRY(sc_order_place(o));
    for (size_t i = 0; i < o->chunks.n; i++)
        sc_order_scatter(o, i);
    return sc_cancel_check(f->cancel);
}

/* ---- reading ---- */

/* The first bucket that starts at this row or later. */
static const struct sc_order_bucket *bucket_from(const struct sc_order *o, uint64_t at) {
    size_t low = 0, high = o->buckets.n - 1;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (o->buckets.v[middle].start < at)
            low = middle + 1;
        else
            high = middle;
    }
    return &o->buckets.v[low];
}

uint64_t sc_order_border(const struct sc_order *o, uint64_t at, uint32_t whole) {
    const struct sc_order_bucket *b = bucket_from(o, at);
    while (whole && b->shared_keys >= whole)
        b++;
    return b->start;
}

void sc_order_read(struct sc_order_reader *r, const struct sc_order *o, uint64_t from, uint64_t end) {
    r->order = o;
    r->sorter.mem = o->account;
    r->at = r->sorted_from = from;
    r->end = end;
    r->sorted_end = o->is_sorted ? end : from;
    r->last = NULL;
}

static struct sc_error *sort_next_bucket(struct sc_order_reader *r) {
    const struct sc_order *o = r->order;
    const struct sc_order_bucket *next = bucket_from(o, r->at + 1);
    unsigned char **rows = o->rows + r->at;
    SC_TRY(sc_cancel_check(o->form->cancel));
    SC_TRY(sc_sorter_sort(&r->sorter, o->form, next[-1].step, rows, next->start - r->at));
    r->sorter.common[0] = r->last ? sc_sort_rows_common(o->form, r->last, rows[0], o->form->n_keys) : 0;
    r->sorted_from = r->at;
    r->sorted_end = next->start;
    r->last = o->rows[next->start - 1];
    return NULL;
}

struct sc_error *sc_order_take(struct sc_order_reader *r, uint32_t max, unsigned char **rows, uint32_t *common,
                               uint32_t *ret_n) {
    for (*ret_n = 0; *ret_n < max && r->at < r->end;) {
        if (r->at == r->sorted_end)
            SC_TRY(sort_next_bucket(r));
        const uint32_t n = (uint32_t)SC_MIN(r->sorted_end - r->at, (uint64_t)(max - *ret_n));
        memcpy(rows + *ret_n, r->order->rows + r->at, n * sizeof *rows);
        if (common)
            memcpy(common + *ret_n, r->sorter.common + (r->at - r->sorted_from), n * sizeof *common);
        r->at += n;
        *ret_n += n;
    }
    return NULL;
}

void sc_order_reader_free(struct sc_order_reader *r) {
    sc_sorter_free(&r->sorter);
}

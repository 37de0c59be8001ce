#include "multiset.h"

#include "roles/common/functions/aggregate/agg.h"

/* Parts double from PART_MIN on, so the buffer is full at PART_MIN less than a power of two. */
#define PART_MIN 4u
#define TEST_MIN 256u
#define BLOCK_VALUES (SC_AGG_BLOCK_BYTES / sizeof(int64_t))
#define BLOCK_COUNTS (SC_AGG_BLOCK_BYTES / sizeof(struct sc_key_count))
#define BITS_PER_VALUE 4u
#define SLOTS_MIN 16u
#define HEAD_BYTES (2 * sizeof(uint32_t))

static uint32_t hash(uint64_t bits) {
    return (uint32_t)((bits ^ bits >> 32) * 0x9e3779b97f4a7c15u >> 32);
}

static uint32_t place_among(uint64_t bits, uint32_t n) {
    return (uint32_t)((uint64_t)hash(bits) * n >> 32);
}

static struct sc_error *make_rest(struct sc_multiset *s, struct sc_agg_heap *heap) {
    if (!s->rest)
        SC_TRY_ALLOC(s->rest = sc_agg_room(heap, sizeof *s->rest));
    return NULL;
}

/* ---- blocks ---- */

static struct sc_error *list_block(struct sc_multiset_rest *r, struct sc_multiset_block b, struct sc_agg_heap *heap) {
    if (r->n_blocks == r->cap_blocks) {
        const uint32_t cap = SC_MAX(2 * r->cap_blocks, 4u);
        struct sc_multiset_block *more = sc_agg_room(heap, cap * sizeof *more);
        SC_TRY_ALLOC(more);
        if (r->n_blocks)
            memcpy(more, r->blocks, r->n_blocks * sizeof *more);
        r->blocks = more;
        r->cap_blocks = cap;
    }
    r->blocks[r->n_blocks++] = b;
    return NULL;
}

static struct sc_error *store_counts(struct sc_multiset_rest *r, struct sc_agg_heap *heap, struct sc_agg_store *store) {
    struct sc_multiset_block b = {.has_counts = true};
    void *bytes;
    SC_TRY(store->add(store, &b.id, &bytes));
    for (uint32_t i = 0; i < r->n_slots; i++) {
        if (r->slots[i].n)
            ((struct sc_key_count *)bytes)[b.n++] = r->slots[i];
        b.rows += r->slots[i].n;
    }
    store->unpin(store, b.id, true);
    memset(r->slots, 0, r->n_slots * sizeof *r->slots);
    r->n_counts = 0;
    return list_block(r, b, heap);
}

static struct sc_error *store_buffer(struct sc_multiset *s, struct sc_agg_heap *heap, struct sc_agg_store *store) {
    struct sc_multiset_block b = {.rows = s->n_buffered, .n = (uint16_t)s->n_buffered};
    void *bytes;
    SC_TRY(store->add(store, &b.id, &bytes));
    int64_t *to = bytes;
    for (const struct sc_multiset_part *p = s->first; p; to += p->cap, p = p->next)
        for (uint64_t i = 0, n = p->cap; i < n; i++)
            to[i] = sc_agg_real_key(p->v[i]);
    store->unpin(store, b.id, true);
    return list_block(s->rest, b, heap);
}

/* ---- counts ---- */

static struct sc_key_count *slot_of(struct sc_key_count *slots, uint32_t n_slots, int64_t key) {
    uint32_t i = place_among((uint64_t)key, n_slots);
    while (slots[i].n && slots[i].key != key)
        i = (i + 1) & (n_slots - 1);
    return &slots[i];
}

static struct sc_error *grow_table(struct sc_multiset_rest *r, struct sc_agg_heap *heap) {
    const uint32_t n_slots = SC_MAX(2 * r->n_slots, SLOTS_MIN);
    struct sc_key_count *slots = sc_agg_room(heap, n_slots * sizeof *slots);
    SC_TRY_ALLOC(slots);
    for (uint32_t i = 0; i < r->n_slots; i++)
        if (r->slots[i].n)
            *slot_of(slots, n_slots, r->slots[i].key) = r->slots[i];
    r->slots = slots;
    r->n_slots = n_slots;
    return NULL;
}

static inline struct sc_error *count(struct sc_multiset_rest *r, struct sc_key_count c, struct sc_agg_heap *heap,
                                     struct sc_agg_store *store) {
    if (r->n_counts == r->n_slots / 2)
        SC_TRY(store && r->n_counts == BLOCK_COUNTS ? store_counts(r, heap, store) : grow_table(r, heap));
    struct sc_key_count *slot = slot_of(r->slots, r->n_slots, c.key);
    r->n_counts += !slot->n;
    *slot = (struct sc_key_count){c.key, slot->n + c.n};
    return NULL;
}

static struct sc_error *count_buffer(struct sc_multiset *s, struct sc_agg_heap *heap, struct sc_agg_store *store) {
    for (const struct sc_multiset_part *p = s->first; p; p = p->next)
        for (uint64_t i = 0; i < p->cap; i++)
            SC_TRY(count(s->rest, (struct sc_key_count){sc_agg_real_key(p->v[i]), 1}, heap, store));
    return NULL;
}

/* ---- the buffer ---- */

/* Has the full buffer at most about so many distinct values? Of distinct ones it reads no more than that. */
static bool has_at_most(const struct sc_multiset *s, uint64_t distinct) {
    uint64_t seen[BLOCK_VALUES * BITS_PER_VALUE / 64], found = 0;
    const uint32_t n_bits = (uint32_t)(s->n_buffered + PART_MIN) * BITS_PER_VALUE;
    memset(seen, 0, n_bits / 8);
    for (const struct sc_multiset_part *p = s->first; p; p = p->next) {
        for (uint64_t i = 0; i < p->cap; i++) {
            uint64_t bits;
            memcpy(&bits, &p->v[i], sizeof bits);
            const uint32_t place = place_among(bits, n_bits);
            if (sc_bit(seen, place))
                continue;
            sc_bit_set(seen, place);
            if (++found > distinct)
                return false;
        }
    }
    return true;
}

/* A count takes about eight times the heap of a value while the table grows, but only twice as much in a block. */
static bool is_worth_counting(const struct sc_multiset *s, bool has_store) {
    const uint64_t size = s->n_buffered + PART_MIN;
    if (size < TEST_MIN || size > BLOCK_VALUES || size & (size - 1))
        return false;
    if (!has_store && s->rest && s->rest->n_counts >= BLOCK_COUNTS)
        return false;
    return has_at_most(s, size / (size == BLOCK_VALUES ? 3 : 8));
}

static struct sc_error *add_part(struct sc_multiset *s, struct sc_agg_heap *heap) {
    const uint64_t cap = s->last ? SC_MIN(s->last->cap * 2, (uint64_t)SC_MULTISET_PART_MAX) : PART_MIN;
    const char *p = heap->keep(heap, NULL, (uint32_t)(sizeof(struct sc_multiset_part) + cap * sizeof(double) + 7));
    SC_TRY_ALLOC(p);
    struct sc_multiset_part *part = (void *)(((uintptr_t)p + 7) & ~(uintptr_t)7);
    part->next = NULL;
    part->cap = cap;
    *(s->last ? &s->last->next : &s->first) = part;
    s->last = part;
    return NULL;
}

static struct sc_error *empty_or_extend(struct sc_multiset *s, struct sc_agg_heap *heap, struct sc_agg_store *store) {
    const bool counts = is_worth_counting(s, store != NULL);
    if (!counts && !(store && s->n_buffered + PART_MIN == BLOCK_VALUES))
        return add_part(s, heap);
    SC_TRY(make_rest(s, heap));
    SC_TRY(counts ? count_buffer(s, heap, store) : store_buffer(s, heap, store));
    s->rest->rows += s->n_buffered;
    s->n_buffered = 0;
    s->last = s->first;
    return NULL;
}

struct sc_error *sc_multiset_make_room(struct sc_multiset *s, struct sc_agg_heap *heap, struct sc_agg_store *store) {
    if (s->last && s->last->next)
        s->last = s->last->next;
    else
        SC_TRY(empty_or_extend(s, heap, store));
    s->at = s->last->v;
    s->end = s->at + s->last->cap;
    return NULL;
}

void sc_multiset_copy_buffer(const struct sc_multiset *s, void *to) {
    char *at = to;
    uint64_t left = s->n_buffered;
    for (const struct sc_multiset_part *p = s->first; left; p = p->next) {
        const uint64_t n = SC_MIN(left, p->cap);
        memcpy(at, p->v, n * sizeof(double));
        at += n * sizeof(double);
        left -= n;
    }
}

/* ---- saving ---- */

/* The general form with its head and its mark. What lies between them begins at HEAD_BYTES. */
static char *new_saved(struct sc_arena *a, uint32_t n_counts, uint32_t n_blocks, uint64_t n_values, size_t *ret_n) {
    *ret_n = HEAD_BYTES + n_counts * sizeof(struct sc_key_count) + n_blocks * sizeof(struct sc_multiset_block) +
             n_values * sizeof(double) + 1;
    char *p = *ret_n <= INT32_MAX ? sc_arena_alloc(a, *ret_n) : NULL;
    if (!p)
        return NULL;
    memcpy(p, (uint32_t[]){n_counts, n_blocks}, HEAD_BYTES);
    p[*ret_n - 1] = SC_MULTISET_MARK;
    return p;
}

static struct sc_str save_plain(struct sc_arena *a, const struct sc_multiset *s) {
    const size_t n = s->n_buffered * sizeof(double);
    char *p = n <= INT32_MAX ? sc_arena_alloc(a, SC_MAX(n, (size_t)1)) : NULL;
    if (p)
        sc_multiset_copy_buffer(s, p);
    return (struct sc_str){p, n};
}

struct sc_str sc_multiset_save(const struct sc_agg_fn *f, const struct sc_multiset *s, bool may_be_plain) {
    if (!s->rest && may_be_plain)
        return save_plain(f->heap, s);
    const struct sc_multiset_rest none = {0}, *r = s->rest ? s->rest : &none;
    const uint32_t n_blocks = f->store ? r->n_blocks : 0;
    size_t n;
    char *p = new_saved(f->heap, r->n_counts, n_blocks, s->n_buffered, &n);
    if (!p)
        return (struct sc_str){0};
    char *to = p + HEAD_BYTES;
    for (uint32_t i = 0; i < r->n_slots; i++) {
        if (!r->slots[i].n)
            continue;
        memcpy(to, &r->slots[i], sizeof *r->slots);
        to += sizeof *r->slots;
    }
    if (n_blocks)
        memcpy(to, r->blocks, n_blocks * sizeof *r->blocks);
    sc_multiset_copy_buffer(s, to + n_blocks * sizeof *r->blocks);
    return (struct sc_str){p, n};
}

struct sc_error *sc_multiset_save_block(const struct sc_agg_fn *f, const struct sc_multiset_block *b,
                                        struct sc_str *ret) {
    const void *bytes;
    char *p = new_saved(f->heap, b->has_counts ? b->n : 0, 0, b->has_counts ? 0 : b->n, &ret->n);
    SC_TRY_ALLOC(ret->p = p);
    SC_TRY(f->store->pin(f->store, b->id, &bytes));
    if (b->has_counts)
        memcpy(p + HEAD_BYTES, bytes, b->n * sizeof(struct sc_key_count));
    for (uint32_t i = 0; !b->has_counts && i < b->n; i++)
        memcpy(p + HEAD_BYTES + i * sizeof(double), &(double){sc_agg_key_real(((const int64_t *)bytes)[i])},
               sizeof(double));
    f->store->unpin(f->store, b->id, false);
    return NULL;
}

/* ---- merging ---- */

static struct sc_error *merge_values(struct sc_multiset *s, const char *from, size_t n, struct sc_agg_heap *heap,
                                     struct sc_agg_store *store) {
    for (size_t k; n; n -= k, from += k * sizeof(double)) {
        if (s->at == s->end)
            SC_TRY(sc_multiset_make_room(s, heap, store));
        k = SC_MIN((size_t)(s->end - s->at), n);
        memcpy(s->at, from, k * sizeof(double));
        s->at += k;
        s->n_buffered += k;
    }
    return NULL;
}

static bool add_rows(struct sc_multiset_rest *r, uint64_t rows) {
    if (!rows || r->rows > INT64_MAX || rows > INT64_MAX - r->rows)
        return false;
    r->rows += rows;
    return true;
}

/* Counts come in the order of their hashes, which would pile them up at the start of a table that is still small. */
static struct sc_error *merge_counts(const struct sc_agg_fn *f, struct sc_multiset_rest *r, const char *from,
                                     uint32_t n, struct sc_agg_heap *heap) {
    while (r->n_slots / 2 < SC_MIN(r->n_counts + (size_t)n, f->store ? BLOCK_COUNTS : n))
        SC_TRY(grow_table(r, heap));
    for (uint32_t i = 0; i < n; i++) {
        struct sc_key_count c;
        memcpy(&c, from + i * sizeof c, sizeof c);
        if (!add_rows(r, c.n))
            return sc_agg_damaged(f);
        SC_TRY(count(r, c, heap, f->store));
    }
    return NULL;
}

static struct sc_error *merge_blocks(const struct sc_agg_fn *f, struct sc_multiset_rest *r, const char *from,
                                     uint32_t n, struct sc_agg_heap *heap) {
    for (uint32_t i = 0; i < n; i++) {
        struct sc_multiset_block b;
        memcpy(&b, from + i * sizeof b, sizeof b);
        if (!f->store || b.n > (b.has_counts ? BLOCK_COUNTS : BLOCK_VALUES) || !add_rows(r, b.rows))
            return sc_agg_damaged(f);
        SC_TRY(list_block(r, b, heap));
    }
    return NULL;
}

struct sc_error *sc_multiset_merge(const struct sc_agg_fn *f, struct sc_multiset *s, struct sc_str saved,
                                   struct sc_agg_heap *heap) {
    if (saved.n % sizeof(double) == 0)
        return merge_values(s, saved.p, saved.n / sizeof(double), heap, f->store);
    uint32_t head[2];
    if (saved.n % sizeof(double) != 1 || saved.n < HEAD_BYTES || saved.p[saved.n - 1] != SC_MULTISET_MARK)
        return sc_agg_damaged(f);
    memcpy(head, saved.p, HEAD_BYTES);
    const uint64_t blocks_at = HEAD_BYTES + (uint64_t)head[0] * sizeof(struct sc_key_count),
                   values_at = blocks_at + (uint64_t)head[1] * sizeof(struct sc_multiset_block);
    if (values_at > saved.n)
        return sc_agg_damaged(f);
    if (head[0] || head[1]) {
        SC_TRY(make_rest(s, heap));
        SC_TRY(merge_counts(f, s->rest, saved.p + HEAD_BYTES, head[0], heap));
        SC_TRY(merge_blocks(f, s->rest, saved.p + blocks_at, head[1], heap));
    }
    return merge_values(s, saved.p + values_at, (saved.n - values_at) / sizeof(double), heap, f->store);
}

#include "bag.h"

#include "base/map.h"
#include "base/vec.h"
#include "roles/common/column/sizes.h"
#include "roles/common/functions/aggregate/percentile.h"
#include "roles/common/functions/aggregate/spark_rank.h"

#define SLOTS_MIN 32u

struct slot {
    struct sc_strv value; /* a string, or a number's bytes */
    uint64_t hash;        /* 0: the slot is free */
    uint64_t times;       /* may have fallen to 0 */
};

struct block {
    struct block *next_free;
    uint32_t n;
    int64_t keys[]; /* ascending */
};

struct sc_win_bag {
    const struct sc_expr *call;
    struct sc_arena mem;
    uint64_t n; /* distinct values; for a percentile, all values */
    struct slot *slots;
    uint64_t n_slots, n_taken;
    SC_VEC(struct block *) blocks; /* in order, and none is empty */
    struct block *free_blocks;
    size_t cursor;         /* the block in which the last rank was found */
    uint64_t before;       /* the values in the blocks before it */
    uint64_t ranked, rank; /* approx_percentile: of so many values it takes this one */
};

struct sc_win_bag *sc_win_bag_new(const struct sc_expr *call) {
    struct sc_win_bag *b = calloc(1, sizeof *b);
    if (b)
        b->call = call;
    return b;
}

void sc_win_bag_free(struct sc_win_bag *b) {
    if (b)
        sc_arena_free(&b->mem);
    free(b);
}

void sc_win_bag_clear(struct sc_win_bag *b) {
    sc_arena_reset(&b->mem);
    *b = (struct sc_win_bag){b->call, b->mem};
}

/* ---- counts ---- */

static struct slot *find_slot(const struct sc_win_bag *b, const struct sc_strv *value, uint64_t hash, bool is_string) {
    for (uint64_t at = hash >> 1;; at++) {
        struct slot *s = &b->slots[at & (b->n_slots - 1)];
        if (!s->hash)
            return s;
        if (s->hash == hash && (is_string ? sc_strv_eq(&s->value, value) : !memcmp(&s->value, value, sizeof *value)))
            return s;
    }
}

static struct sc_error *take_slot(struct sc_win_bag *b, struct slot *s, struct slot content, bool is_string) {
    if (is_string && content.value.n > SC_STRV_INLINE)
        SC_TRY_ALLOC(content.value.ptr = sc_arena_str(&b->mem, sc_strv_str(&content.value)).p);
    *s = content;
    b->n_taken++;
    return NULL;
}

/* Into a new arena, without the values that have left. */
static struct sc_error *rebuild_slots(struct sc_win_bag *b, bool is_string) {
    struct sc_win_bag fresh = {b->call, .n = b->n, .n_slots = SLOTS_MIN};
    if (!b->slots) /* the emptied arena serves again */
        fresh.mem = b->mem;
    while (fresh.n_slots < 3 * b->n)
        fresh.n_slots *= 2;
    fresh.slots = SC_NEW_N(&fresh.mem, struct slot, fresh.n_slots);
    struct sc_error *e = fresh.slots ? NULL : sc_error_no_memory();
    for (uint64_t i = 0; b->slots && i < b->n_slots && !e; i++) {
        const struct slot *s = &b->slots[i];
        if (s->times)
            e = take_slot(&fresh, find_slot(&fresh, &s->value, s->hash, is_string), *s, is_string);
    }
    if (b->slots)
        sc_arena_free(&b->mem);
    *b = fresh;
    return e;
}

static struct sc_error *count(struct sc_win_bag *b, const struct sc_vec *v, uint32_t row, bool enters) {
    const size_t size = sc_phys_size((enum sc_phys)v->phys);
    const bool is_string = v->phys == SC_P_STR;
    struct slot content = {0};
    uint64_t halves[2] = {0};
    memcpy(halves, (const char *)sc_vec_values(v) + size * sc_vec_index(v, row), size);
    memcpy(&content.value, halves, sizeof halves);
    if (is_string && content.value.n > SC_STRV_INLINE)
        halves[1] = sc_hash_bytes(content.value.ptr, content.value.n);
    content.hash = sc_mix64(halves[0] + halves[1] * UINT64_C(0x9e3779b97f4a7c15)) | 1;
    if (enters && 3 * b->n_taken >= 2 * b->n_slots)
        SC_TRY(rebuild_slots(b, is_string));
    struct slot *s = find_slot(b, &content.value, content.hash, is_string);
    if (!s->hash)
        SC_TRY(take_slot(b, s, content, is_string));
    if (enters)
        b->n += !s->times++;
    else
        b->n -= !--s->times;
    return NULL;
}

/* ---- the sorted list ---- */

static uint32_t block_keys(void) {
    return (uint32_t)SC_SIZE(WINDOW_BLOCK_VALUES, 0);
}

/* The first block whose last key is not less, or else the last block. */
static size_t find_block(const struct sc_win_bag *b, int64_t key) {
    size_t low = 0, high = b->blocks.n - 1;
    while (low < high) {
        const size_t middle = (low + high) / 2;
        const struct block *block = b->blocks.v[middle];
        if (block->keys[block->n - 1] < key)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* The number of its keys that are less. */
static uint32_t find_key(const struct block *block, int64_t key) {
    uint32_t at = 0, n = block->n;
    for (; n > 1; n -= n / 2)
        at += block->keys[at + n / 2 - 1] < key ? n / 2 : 0;
    return at + (n && block->keys[at] < key);
}

static struct sc_error *add_block(struct sc_win_bag *b, size_t at) {
    struct block *block = b->free_blocks;
    if (block)
        b->free_blocks = block->next_free;
    else
        SC_TRY_ALLOC(block = sc_arena_alloc(&b->mem, sizeof *block + block_keys() * sizeof *block->keys));
    block->n = 0;
    SC_TRY_ALLOC(sc_vec_push(&b->mem, &b->blocks, block));
    memmove(b->blocks.v + at + 1, b->blocks.v + at, (b->blocks.n - 1 - at) * sizeof(void *));
    b->blocks.v[at] = block;
    return NULL;
}

static struct sc_error *insert(struct sc_win_bag *b, int64_t key) {
    const size_t at = b->blocks.n ? find_block(b, key) : 0;
    if (!b->blocks.n)
        SC_TRY(add_block(b, 0));
    struct block *block = b->blocks.v[at];
    const uint32_t place = find_key(block, key);
    memmove(block->keys + place + 1, block->keys + place, (block->n++ - place) * sizeof key);
    block->keys[place] = key;
    b->before += at < b->cursor;
    b->n++;
    if (block->n < block_keys())
        return NULL;
    SC_TRY(add_block(b, at + 1));
    struct block *upper = b->blocks.v[at + 1];
    upper->n = block->n / 2;
    block->n -= upper->n;
    memcpy(upper->keys, block->keys + block->n, upper->n * sizeof key);
    b->cursor += at < b->cursor;
    return NULL;
}

static void erase(struct sc_win_bag *b, int64_t key) {
    const size_t at = find_block(b, key);
    struct block *block = b->blocks.v[at];
    const uint32_t place = find_key(block, key);
    memmove(block->keys + place, block->keys + place + 1, (--block->n - place) * sizeof key);
    b->before -= at < b->cursor;
    b->n--;
    if (block->n)
        return;
    memmove(b->blocks.v + at, b->blocks.v + at + 1, (--b->blocks.n - at) * sizeof(void *));
    block->next_free = b->free_blocks;
    b->free_blocks = block;
    b->cursor -= at < b->cursor;
}

/* The rank moves little from row to row, and so does the cursor. */
static int64_t key_at(struct sc_win_bag *b, uint64_t rank) {
    while (rank < b->before)
        b->before -= b->blocks.v[--b->cursor]->n;
    while (rank >= b->before + b->blocks.v[b->cursor]->n)
        b->before += b->blocks.v[b->cursor++]->n;
    return b->blocks.v[b->cursor]->keys[rank - b->before];
}

static double value_at(struct sc_win_bag *b, uint64_t rank) {
    return sc_percentile_value(key_at(b, rank));
}

static int64_t key_of(const struct sc_vec *v, uint32_t row) {
    if (v->phys == SC_P_F64)
        return sc_percentile_key(((const double *)sc_vec_values(v))[sc_vec_index(v, row)]);
    return (int64_t)sc_int_at(sc_vec_values(v), v->phys, sc_vec_index(v, row));
}

static void put_approximate(struct sc_win_bag *b, struct sc_vec *out, uint32_t row) {
    if (b->ranked != b->n)
        b->rank = sc_spark_percentile_rank(b->n, b->call->args[1]->value->f, b->call->args[2]->value->i) - 1;
    b->ranked = b->n;
    const int64_t key = key_at(b, b->rank);
    const size_t size = sc_phys_size((enum sc_phys)out->phys);
    if (out->phys == SC_P_F64)
        ((double *)out->data)[row] = sc_percentile_value(key);
    else
        memcpy((char *)out->data + row * size, &key, size); /* little-endian */
}

/* ---- both ---- */

struct sc_error *sc_win_bag_change(struct sc_win_bag *b, const struct sc_vec *args, uint32_t first, uint32_t n,
                                   bool enters) {
    const struct sc_vec *v = &args[sc_percentile_is_within(b->call)];
    for (uint32_t row = first; row < first + n; row++) {
        if (sc_vec_is_null(v, row))
            continue;
        if (b->call->fn == SC_F_COUNT) {
            SC_TRY(count(b, v, row, enters));
            continue;
        }
        const int64_t key = key_of(v, row);
        if (enters)
            SC_TRY(insert(b, key));
        else
            erase(b, key);
    }
    return NULL;
}

void sc_win_bag_result(struct sc_win_bag *b, struct sc_vec *out, uint32_t row) {
    if (b->call->fn == SC_F_COUNT) {
        ((int64_t *)out->data)[row] = (int64_t)b->n;
        return;
    }
    if (!b->n) {
        sc_bit_clear(out->valid, row);
        return;
    }
    if (b->call->fn == SC_F_APPROX_PERCENTILE) {
        put_approximate(b, out, row);
        return;
    }
    const struct sc_percentile p = sc_percentile_locate(b->call, b->n, sc_percentile_share(b->call)->f);
    const double less = value_at(b, p.rank);
    ((double *)out->data)[row] = sc_percentile_between(b->call, p, less, p.has_next ? value_at(b, p.rank + 1) : less);
}

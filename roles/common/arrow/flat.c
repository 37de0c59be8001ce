#include "flat.h"

_Static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "Arrow's buffers are copied as they are");

int64_t sc_flat_at(struct sc_flat *f, size_t at, unsigned size) {
    uint64_t bits = 0;
    if (!sc_range_ok(at, size, f->bytes.n)) {
        f->failed = true;
        return 0;
    }
    memcpy(&bits, f->bytes.p + at, size);
    unsigned unused = 64 - 8 * size;
    return (int64_t)(bits << unused) >> unused;
}

static size_t follow(struct sc_flat *f, size_t at) {
    uint32_t distance = (uint32_t)sc_flat_at(f, at, 4);
    if (!distance || !sc_range_ok(at + distance, 4, f->bytes.n))
        f->failed = true;
    return f->failed ? 0 : at + distance;
}

size_t sc_flat_root(struct sc_flat *f) {
    return follow(f, 0);
}

static size_t slot_position(struct sc_flat *f, size_t table, unsigned slot) {
    if (!table)
        return 0;
    size_t vtable = table - (size_t)sc_flat_at(f, table, 4);
    uint16_t vtable_bytes = (uint16_t)sc_flat_at(f, vtable, 2);
    size_t entry = 4 + (size_t)2 * slot;
    if (entry + 2 > vtable_bytes)
        return 0;
    uint16_t offset = (uint16_t)sc_flat_at(f, vtable + entry, 2);
    return offset ? table + offset : 0;
}

int64_t sc_flat_int(struct sc_flat *f, size_t table, unsigned slot, unsigned size, int64_t if_absent) {
    size_t at = slot_position(f, table, slot);
    return at ? sc_flat_at(f, at, size) : if_absent;
}

size_t sc_flat_child(struct sc_flat *f, size_t table, unsigned slot) {
    size_t at = slot_position(f, table, slot);
    return at ? follow(f, at) : 0;
}

struct sc_flat_vector sc_flat_vector(struct sc_flat *f, size_t table, unsigned slot, size_t each) {
    size_t at = sc_flat_child(f, table, slot);
    if (!at)
        return (struct sc_flat_vector){0};
    uint32_t n = (uint32_t)sc_flat_at(f, at, 4);
    if (sc_range_ok(at + 4, (uint64_t)n * each, f->bytes.n))
        return (struct sc_flat_vector){at + 4, n};
    f->failed = true;
    return (struct sc_flat_vector){0};
}

size_t sc_flat_item(struct sc_flat *f, struct sc_flat_vector tables, uint32_t i) {
    return follow(f, tables.at + (size_t)4 * i);
}

struct sc_str sc_flat_string(struct sc_flat *f, size_t table, unsigned slot) {
    struct sc_flat_vector v = sc_flat_vector(f, table, slot, 1);
    return (struct sc_str){f->bytes.p + v.at, v.n};
}

/* ---- building ---- */

/* Every slot has 8 aligned bytes, which suits a little-endian value of any size. */
#define SLOT_BYTES 8u

static size_t add_zeros(struct sc_buf *b, size_t n) {
    unsigned char *to = sc_buf_reserve(b, n);
    if (!to)
        return 0;
    memset(to, 0, n);
    b->n += n;
    return b->n - n;
}

static void store(struct sc_buf *b, size_t at, uint64_t value, size_t size) {
    if (!b->failed)
        memcpy(b->p + at, &value, size);
}

void sc_flat_pad(struct sc_buf *b) {
    add_zeros(b, sc_round_up(b->n, 8) - b->n);
}

size_t sc_flat_add_table(struct sc_buf *b, unsigned n_slots) {
    size_t vtable_bytes = 4 + (size_t)2 * n_slots;
    size_t table_bytes = (size_t)SLOT_BYTES * (1 + n_slots);
    sc_flat_pad(b);
    size_t vtable = add_zeros(b, sc_round_up(vtable_bytes, 8));
    size_t table = add_zeros(b, table_bytes);
    store(b, vtable, vtable_bytes, 2);
    store(b, vtable + 2, table_bytes, 2);
    store(b, table, table - vtable, 4);
    return table;
}

size_t sc_flat_begin(struct sc_buf *b, unsigned n_slots) {
    b->n = 0;
    add_zeros(b, 4);
    size_t root = sc_flat_add_table(b, n_slots);
    store(b, 0, root, 4);
    return root;
}

size_t sc_flat_add_vector(struct sc_buf *b, uint32_t n, size_t each) {
    sc_flat_pad(b);
    size_t vector = add_zeros(b, 8 + n * each) + 4; /* the elements are aligned, not the count */
    store(b, vector, n, 4);
    return vector;
}

size_t sc_flat_add_string(struct sc_buf *b, struct sc_str s) {
    size_t string = sc_flat_add_vector(b, (uint32_t)s.n, 0);
    sc_put_bytes(b, s.p, s.n);
    sc_put_u8(b, 0);
    return string;
}

void sc_flat_set(struct sc_buf *b, size_t table, unsigned slot, uint64_t value) {
    uint32_t to_vtable;
    if (b->failed)
        return;
    memcpy(&to_vtable, b->p + table, 4);
    size_t offset = (size_t)SLOT_BYTES * (1 + slot);
    store(b, table - to_vtable + 4 + (size_t)2 * slot, offset, 2);
    store(b, table + offset, value, SLOT_BYTES);
}

void sc_flat_link(struct sc_buf *b, size_t table, unsigned slot, size_t target) {
    sc_flat_set(b, table, slot, target - (table + (size_t)SLOT_BYTES * (1 + slot)));
}

void sc_flat_link_item(struct sc_buf *b, size_t vector, uint32_t i, size_t target) {
    size_t at = vector + 4 + (size_t)4 * i;
    store(b, at, target - at, 4);
}

void sc_flat_set_word(struct sc_buf *b, size_t vector, size_t i, uint64_t value) {
    store(b, vector + 4 + 8 * i, value, 8);
}

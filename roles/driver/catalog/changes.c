#include "changes.h"

static void free_names(struct sc_touched *t) {
    free((char *)(uintptr_t)t->entry.schema.p);
}

void sc_changes_clear(struct sc_changes *c) {
    for (uint32_t i = 0; i < c->n; i++)
        free_names(&c->v[i]);
    c->epoch = c->last = c->floor = c->n = 0;
}

static uint32_t position(const struct sc_changes *c, struct sc_entry e) {
    uint32_t i = 0;
    while (i < c->n && !(c->v[i].entry.kind == e.kind && sc_str_ieq(c->v[i].entry.name, e.name) &&
                         sc_str_ieq(c->v[i].entry.schema, e.schema)))
        i++;
    return i;
}

uint64_t sc_changes_stamp(const struct sc_changes *c, struct sc_entry entry, enum sc_stamp which) {
    uint32_t i = position(c, entry);
    return i < c->n ? c->v[i].stamps[which] : c->floor;
}

static uint64_t latest(const struct sc_touched *t) {
    uint64_t n = 0;
    for (int i = 0; i < SC_STAMP_COUNT; i++)
        n = SC_MAX(n, t->stamps[i]);
    return n;
}

static void forget_oldest(struct sc_changes *c) {
    uint32_t oldest = 0;
    for (uint32_t i = 1; i < c->n; i++)
        if (latest(&c->v[i]) < latest(&c->v[oldest]))
            oldest = i;
    c->floor = SC_MAX(c->floor, latest(&c->v[oldest]));
    free_names(&c->v[oldest]);
    c->v[oldest] = c->v[--c->n];
}

static struct sc_error *append(struct sc_changes *c, struct sc_entry e) {
    char *names = malloc(e.schema.n + e.name.n + 1);
    SC_TRY_ALLOC(names);
    if (e.schema.n)
        memcpy(names, e.schema.p, e.schema.n);
    if (e.name.n)
        memcpy(names + e.schema.n, e.name.p, e.name.n);
    struct sc_touched *t = &c->v[c->n++];
    t->entry = (struct sc_entry){e.kind, {names, e.schema.n}, {names + e.schema.n, e.name.n}};
    for (int i = 0; i < SC_STAMP_COUNT; i++)
        t->stamps[i] = c->floor;
    return NULL;
}

struct sc_error *sc_changes_touch(struct sc_changes *c, struct sc_entry entry, enum sc_stamp which) {
    uint32_t i = position(c, entry);
    if (i == c->n) {
        if (c->n == SC_CHANGES_MAX)
            forget_oldest(c);
        i = c->n;
        SC_TRY(append(c, entry));
    }
    c->v[i].stamps[which] = c->last;
    return NULL;
}

void sc_changes_encode(const struct sc_changes *c, struct sc_buf *b) {
    sc_put_varint(b, c->epoch);
    sc_put_varint(b, c->last);
    sc_put_varint(b, c->floor);
    sc_put_varint(b, c->n);
    for (uint32_t i = 0; i < c->n; i++) {
        sc_put_u8(b, (uint8_t)c->v[i].entry.kind);
        sc_put_str(b, c->v[i].entry.schema);
        sc_put_str(b, c->v[i].entry.name);
        for (int k = 0; k < SC_STAMP_COUNT; k++)
            sc_put_varint(b, c->v[i].stamps[k]);
    }
}

struct sc_error *sc_changes_decode(struct sc_changes *c, struct sc_reader r) {
    sc_changes_clear(c);
    c->epoch = sc_get_varint(&r);
    c->last = sc_get_varint(&r);
    c->floor = sc_get_varint(&r);
    size_t n = sc_get_count(&r, 3);
    for (size_t i = 0; i < n && !r.failed; i++) {
        struct sc_entry e = {.kind = sc_get_u8(&r)};
        e.schema = sc_get_str(&r);
        e.name = sc_get_str(&r);
        r.failed |= e.kind > SC_ENTRY_FUNCTION || c->n == SC_CHANGES_MAX;
        if (r.failed)
            break;
        SC_TRY(append(c, e));
        for (int k = 0; k < SC_STAMP_COUNT; k++)
            c->v[i].stamps[k] = sc_get_varint(&r);
    }
    if (r.failed)
        sc_changes_clear(c);
    return NULL;
}

/* Splits as bytes: part of a gang's scan, and what tasks carry. */
#include "adaptive.h"
#include "base/buf.h"

uint32_t sc_plan_count_scans(const struct sc_plan *n) {
    uint32_t count = n->op == SC_OP_SCAN ? 1 + (n->scan.range_key > 0) : 0;
    for (uint32_t i = 0; i < n->n_children && n->op != SC_OP_RECURSE; i++)
        count += sc_plan_count_scans(n->children[i]);
    return count;
}

void sc_split_encode(struct sc_buf *b, const struct sc_split *s) {
    sc_put_str(b, s->path);
    sc_put_varint(b, s->off);
    sc_put_varint(b, s->len);
    sc_put_varint(b, s->file_size);
    sc_put_svarint(b, s->mtime_us);
    sc_put_varint(b, s->version);
    sc_put_varint(b, s->rows);
    sc_put_varint(b, s->n_hosts);
    for (uint32_t i = 0; i < s->n_hosts; i++) sc_put_str(b, s->hosts[i]);
    sc_put_str(b, s->partition);
    sc_put_str(b, s->payload);
    sc_put_varint(b, s->number);
    sc_put_varint(b, s->scan);
    sc_put_varint(b, s->key_range);
    if (!s->key_range)
        return;
    sc_put_svarint(b, s->key_min);
    sc_put_svarint(b, s->key_max);
    sc_put_u8(b, s->repeated);
}

bool sc_split_decode(struct sc_arena *a, struct sc_reader *r, struct sc_split *ret) {
    *ret = (struct sc_split){.path = sc_arena_str(a, sc_get_str(r))};
    ret->off = sc_get_varint(r);
    ret->len = sc_get_varint(r);
    ret->file_size = sc_get_varint(r);
    ret->mtime_us = sc_get_svarint(r);
    ret->version = sc_get_varint(r);
    ret->rows = sc_get_varint(r);
    size_t n = sc_get_count(r, 1);
    ret->hosts = SC_NEW_N(a, struct sc_str, n);
    if (r->failed || !ret->path.p || !ret->hosts) return false;
    for (; ret->n_hosts < n; ret->n_hosts++)
        if (!(ret->hosts[ret->n_hosts] = sc_arena_str(a, sc_get_str(r))).p) return false;
    ret->partition = sc_arena_str(a, sc_get_str(r));
    ret->payload = sc_arena_str(a, sc_get_str(r));
    uint64_t number = sc_get_varint(r), scan = sc_get_varint(r), key_range = sc_get_varint(r);
    if (number > UINT32_MAX || scan > UINT32_MAX || key_range > UINT32_MAX)
        return false;
    ret->number = (uint32_t)number;
    ret->scan = (uint32_t)scan;
    ret->key_range = (uint32_t)key_range;
    if (key_range) {
        ret->key_min = sc_get_svarint(r);
        ret->key_max = sc_get_svarint(r);
        ret->repeated = sc_get_u8(r) != 0;
    }
    return !r->failed && ret->partition.p && ret->payload.p;
}

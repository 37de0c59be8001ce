/* The maps, lists and identity of a manifest's entry. */
#include <math.h>

#include "layout.h"

struct sc_iceberg_entry sc_iceberg_new_entry(void) {
    struct sc_iceberg_entry e = {0};
    sc_manifest_clear(sc_manifest_entry_fields, &e);
    e.status = SC_ICEBERG_ADDED;
    return e;
}

bool sc_iceberg_next_number(struct sc_iceberg_cursor *c, int64_t *ret) {
    if (!c->left && (c->left = sc_get_svarint(&c->r)) < 0) {
        c->left = c->left == INT64_MIN ? 0 : -c->left;
        sc_get_svarint(&c->r); /* the block's bytes */
    }
    if (!c->left)
        return false;
    c->left--;
    *ret = sc_get_svarint(&c->r);
    return !c->r.failed;
}

bool sc_iceberg_next_count(struct sc_iceberg_cursor *c, int64_t *ret_id, int64_t *ret) {
    if (!sc_iceberg_next_number(c, ret_id))
        return false;
    *ret = sc_get_svarint(&c->r);
    return !c->r.failed;
}

bool sc_iceberg_next_bound(struct sc_iceberg_cursor *c, int64_t *ret_id, struct sc_str *ret) {
    int64_t n;
    if (!sc_iceberg_next_count(c, ret_id, &n))
        return false;
    *ret = (struct sc_str){(const char *)sc_get_bytes(&c->r, (size_t)n), (size_t)n};
    return !c->r.failed;
}

int64_t sc_iceberg_count_of(struct sc_str counts, int64_t id) {
    struct sc_iceberg_cursor c = sc_iceberg_cursor(counts);
    for (int64_t found, count; sc_iceberg_next_count(&c, &found, &count);)
        if (found == id)
            return count;
    return SC_ICEBERG_NONE;
}

struct sc_str sc_iceberg_bound_of(struct sc_str bounds, int64_t id) {
    struct sc_iceberg_cursor c = sc_iceberg_cursor(bounds);
    struct sc_str bound;
    for (int64_t found; sc_iceberg_next_bound(&c, &found, &bound);)
        if (found == id)
            return bound;
    return (struct sc_str){0};
}

struct sc_str sc_iceberg_referenced_path(const struct sc_iceberg_entry *e) {
    if (e->content != SC_ICEBERG_POSITION_DELETES)
        return (struct sc_str){0};
    if (e->referenced_path.p)
        return e->referenced_path;
    const struct sc_str lower = sc_iceberg_bound_of(e->lower_bounds, SC_ICEBERG_DELETE_PATH_ID);
    return lower.n && sc_str_eq(lower, sc_iceberg_bound_of(e->upper_bounds, SC_ICEBERG_DELETE_PATH_ID))
               ? lower
               : (struct sc_str){0};
}

void sc_iceberg_put_partition_key(struct sc_buf *b, const struct sc_iceberg_spec *spec, const struct sc_value *values) {
    sc_put_svarint(b, spec->id);
    for (size_t i = 0; i < spec->fields.n; i++) {
        const enum sc_phys phys = sc_phys_of(spec->fields.v[i].type);
        sc_put_u8(b, values[i].null);
        if (values[i].null)
            continue;
        if (phys == SC_P_STR)
            sc_put_str(b, values[i].s);
        else if (phys == SC_P_F32 || phys == SC_P_F64)
            sc_put_f64(b, isnan(values[i].f) ? NAN : values[i].f);
        else
            sc_put_bytes(b, &values[i].i128, sizeof values[i].i128);
    }
}

void sc_iceberg_put_entry_key(struct sc_buf *b, const struct sc_iceberg_entry *e) {
    sc_put_svarint(b, sc_iceberg_is_vector(e) ? e->content_offset : -1);
    sc_put_bytes(b, e->path.p, e->path.n);
}

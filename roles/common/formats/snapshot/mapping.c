#include "mapping.h"

#include "entry.h"
#include "roles/common/serde/forms.h"

#define DEPTH_MAX 128u
#define NODE_MIN_BYTES 4u

void sc_column_mapping_encode(struct sc_buf *b, const struct sc_column_mapping *m) {
    sc_put_str(b, m->name);
    sc_put_str(b, m->physical_name);
    sc_put_svarint(b, m->id);
    sc_put_varint(b, m->n_children);
    for (uint32_t i = 0; i < m->n_children; i++)
        sc_column_mapping_encode(b, &m->children[i]);
}

static struct sc_error *decode(struct sc_arena *a, struct sc_reader *r, unsigned depth, struct sc_column_mapping *ret) {
    ret->name = sc_get_str(r);
    ret->physical_name = sc_get_str(r);
    ret->id = sc_get_svarint(r);
    ret->n_children = (uint32_t)sc_get_count(r, NODE_MIN_BYTES);
    if (r->failed || depth > DEPTH_MAX)
        return SC_ERR(INTERNAL_ERROR, {"message", "A scan has an invalid column mapping."});
    SC_TRY_ALLOC(ret->children = SC_NEW_N(a, struct sc_column_mapping, ret->n_children));
    for (uint32_t i = 0; i < ret->n_children; i++)
        SC_TRY(decode(a, r, depth + 1, &ret->children[i]));
    return NULL;
}

struct sc_error *sc_column_mapping_of(struct sc_arena *a, const struct sc_scan *scan,
                                      const struct sc_column_mapping **ret) {
    const struct sc_option *option = sc_option_find(scan->options, scan->n_options, SC_SNAPSHOT_OPTION);
    *ret = NULL;
    if (!option || !option->value.n)
        return NULL;
    struct sc_reader r = sc_reader(option->value.p, option->value.n);
    struct sc_column_mapping *root = SC_NEW(a, struct sc_column_mapping);
    SC_TRY_ALLOC(*ret = root);
    return decode(a, &r, 0, root);
}

const struct sc_column_mapping *sc_column_mapping_find(const struct sc_column_mapping *m, struct sc_str name,
                                                       uint32_t guess) {
    for (size_t i = 0; m && i < m->n_children; i++) {
        const struct sc_column_mapping *child = &m->children[(guess + i) % m->n_children];
        if (sc_str_eq(child->name, name))
            return child;
    }
    return NULL;
}

#include "labels.h"

static void *extended(struct sc_arena *a, const void *items, size_t n, size_t n_more, size_t size) {
    void *copy = sc_arena_zalloc(a, n + n_more, size);
    return copy && n ? memcpy(copy, items, n * size) : copy;
}

struct sc_error *sc_delta_add_label_column(struct sc_arena *a, struct sc_str name, struct sc_delta_metadata *m) {
    SC_TRY_ALLOC(m->schema.fields = extended(a, m->schema.fields, m->schema.n, 1, sizeof *m->schema.fields));
    SC_TRY_ALLOC(m->columns.children = extended(a, m->columns.children, m->schema.n, 1, sizeof *m->columns.children));
    SC_TRY_ALLOC(m->partition = extended(a, m->partition, m->n_partition, 1, sizeof *m->partition));
    m->partition[m->n_partition++] = m->schema.n;
    m->schema.fields[m->schema.n++] = (struct sc_field){name, sc_type_of(SC_T_INT), true};
    m->columns.children[m->columns.n_children++] = (struct sc_column_mapping){name, name, SC_NO_ID};
    return NULL;
}

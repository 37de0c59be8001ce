#include "partitions.h"

#include "roles/common/storage/path.h"

static int by_name(const void *p, const void *q) {
    return sc_str_cmp(((const struct sc_partition *)p)->name, ((const struct sc_partition *)q)->name);
}

static int by_name_and_location(const void *p, const void *q) {
    int order = by_name(p, q);
    return order ? order
                 : sc_str_cmp(((const struct sc_partition *)p)->location, ((const struct sc_partition *)q)->location);
}

const struct sc_partition *sc_partition_find(const struct sc_partition *v, uint32_t n, struct sc_str name) {
    return n ? bsearch(&(struct sc_partition){name}, v, n, sizeof *v, by_name) : NULL;
}

void sc_partitions_sort(struct sc_partition *v, uint32_t n) {
    if (n)
        qsort(v, n, sizeof *v, by_name_and_location);
}

struct sc_str sc_partition_directory(struct sc_arena *a, const struct sc_table *t, const struct sc_partition *p) {
    return sc_path_join(a, t->path, p->location.n ? p->location : p->name);
}

struct sc_partition sc_partition_at(const struct sc_table *t, struct sc_str name, struct sc_str directory) {
    struct sc_str rest;
    if (sc_path_is_within(directory, t->path, &rest) && rest.n && !sc_path_is_absolute(rest))
        directory = rest;
    return (struct sc_partition){name, sc_str_eq(directory, name) ? SC_STR("") : directory};
}

struct sc_error *sc_partition_check_format(struct sc_arena *a, const struct sc_table *t, const struct sc_partition *p) {
    if (!p->has_other_format)
        return NULL;
    return SC_ERR(
        TABLE_OPERATION, {"tableName", sc_table_name(a, t)},
        {"operation", SC_F("its partition " SC_STR_FMT ", which has another format or other delimiters than the "
                           "table; leave it out with a filter, or rewrite it with Spark",
                           SC_STR_ARG(p->name))});
}

/* What the catalog's entry records of a table's files: its location and its partitions. */
#include "write.h"

struct sc_error *sc_run_schema_path(struct sc_run *x, const struct sc_schema_info *info, struct sc_str *ret) {
    const char *dir = sc_conf_str(&x->s->conf, SC_K_WAREHOUSE_DIR);
    if (!info->location.n)
        *ret = sc_str_ieqc(info->name, "default")
                   ? sc_str_c(dir)
                   : sc_str_c(sc_arena_printf(x->a, "%s/" SC_STR_FMT ".db", dir, SC_STR_ARG(info->name)));
    else
        *ret = info->location;
    SC_TRY_ALLOC(ret->p);
    return sc_run_absolute(x, ret);
}

struct sc_error *sc_run_managed_path(struct sc_run *x, struct sc_str schema, struct sc_str name, struct sc_str *ret) {
    struct sc_schema_info info;
    struct sc_str dir;
    SC_TRY(sc_txn_schema(&x->txn, schema, &info));
    SC_TRY(sc_run_schema_path(x, &info, &dir));
    char *path = sc_arena_printf(x->a, SC_STR_FMT "/" SC_STR_FMT, SC_STR_ARG(dir), SC_STR_ARG(name));
    SC_TRY_ALLOC(path);
    for (size_t i = dir.n; path[i]; i++)
        path[i] = sc_lower(path[i]);
    *ret = sc_str_c(path);
    return NULL;
}

struct sc_error *sc_run_set_partitions(struct sc_run *x, struct sc_table *t, struct sc_partition *v, size_t n) {
    struct sc_option *facts = SC_NEW_N(x->a, struct sc_option, t->statistics.n_parts);
    uint32_t kept = 0;
    SC_TRY_ALLOC(facts);
    if (n > UINT32_MAX)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "tables of more than 4 billion partitions"});
    sc_partitions_sort(v, (uint32_t)n);
    for (uint32_t i = 0; i < t->statistics.n_parts; i++)
        if (sc_partition_find(v, (uint32_t)n, t->statistics.parts[i].key))
            facts[kept++] = t->statistics.parts[i];
    t->statistics.parts = facts;
    t->statistics.n_parts = kept;
    t->partitions.v = t->partitions.is_tracked ? v : NULL;
    t->partitions.n = t->partitions.is_tracked ? (uint32_t)n : 0;
    return NULL;
}

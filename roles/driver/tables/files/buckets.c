/* Which bucket each file of a table holds, so that joins and aggregates by the bucket column need no shuffle. Only a
 * managed table is relied on: whoever wrote an external one may have hashed otherwise than it declares. */
#include "files.h"

#include "roles/common/conf/flag.h"
#include "roles/driver/compiler/logical.h"
#include "roles/driver/session/run.h"

enum { BUCKET_DIGITS = 5 };

/* The name is part-N-ID_BUCKET.c000, and an extension. */
static bool parse_bucket(struct sc_str path, uint32_t n_buckets, uint32_t *ret) {
    const char *slash = memrchr(path.p, '/', path.n);
    const char *name = slash ? slash + 1 : path.p;
    const char *end = path.p + path.n;
    const char *digit = memchr(name, '_', (size_t)(end - name));
    if (!digit || !sc_str_starts((struct sc_str){name, (size_t)(end - name)}, SC_STR("part-")))
        return false;
    const char *first = ++digit;
    for (*ret = 0; digit < end && *digit >= '0' && *digit <= '9' && *ret < n_buckets; digit++)
        *ret = *ret * 10 + (uint32_t)(*digit - '0');
    return digit - first >= BUCKET_DIGITS && *ret < n_buckets &&
           sc_str_starts((struct sc_str){digit, (size_t)(end - digit)}, SC_STR(".c000"));
}

/* Are equal values stored as equal bytes? */
static bool hashes_by_value(const struct sc_type *t) {
    enum sc_phys phys = sc_phys_of(t);
    return (phys >= SC_P_I8 && phys <= SC_P_I128) || (t->id == SC_T_STRING && !t->collation);
}

struct sc_error *sc_files_find_buckets(struct sc_run *x, struct sc_logical *node) {
    const struct sc_relation *r = node->relation.rel;
    const struct sc_table *t = r->backing.table;
    uint32_t column = 0;
    if (!t || t->external || (t->hive && t->in_metastore) || !t->buckets.n || t->buckets.n_columns != 1 ||
        !sc_conf_flag(&x->s->conf, "spark.sql.sources.bucketing.enabled", true))
        return NULL;
    while (column < node->n_out &&
           !sc_str_eq(r->schema.fields[node->relation.columns[column]].name, t->buckets.columns[0]))
        column++;
    if (column == node->n_out || !hashes_by_value(r->schema.fields[node->relation.columns[column]].type))
        return NULL;
    uint32_t *buckets = SC_NEW_N(x->a, uint32_t, node->relation.n_splits);
    SC_TRY_ALLOC(buckets);
    for (uint32_t i = 0; i < node->relation.n_splits; i++) {
        const struct sc_split *split = &node->relation.splits[i];
        if (split->partition.n || !parse_bucket(split->path, t->buckets.n, &buckets[i])) /* as in a custom location */
            return NULL;
    }
    node->relation.n_buckets = t->buckets.n;
    node->relation.bucket_column = column;
    node->relation.buckets = buckets;
    return NULL;
}

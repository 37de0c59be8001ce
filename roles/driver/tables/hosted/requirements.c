/* What a connector of version 2 requires of the rows that it writes. */
#include "hosted.h"
#include "roles/driver/compiler/optimizer/optimizer.h"
#include "roles/driver/compiler/optimizer/properties/properties.h"

static uint32_t count_stated(struct sc_opt *o, const struct sc_logical *n) {
    while (n->op != SC_L_REPARTITION && n->n_children == 1 && sc_logical_keeps_layout(n))
        n = n->children[0];
    if (n->op == SC_L_RANGE)
        return n->range.partitions;
    const struct sc_logical *by = n->op == SC_L_REPARTITION ? n : sc_stated_of(o, n).by;
    if (!by || by->op != SC_L_REPARTITION || by->repartition.rebalance)
        return 0;
    const uint32_t below = by->repartition.how == SC_PARTITIONING_COALESCE ? count_stated(o, by->children[0]) : 0;
    return below ? SC_MIN(below, by->repartition.n) : by->repartition.n;
}

struct sc_error *sc_connector_count_partitions(struct sc_run *x, const struct sc_logical *rows, uint32_t *ret) {
    struct sc_opt o;
    SC_TRY(sc_opt_init(&o, x->a, &x->env, rows));
    *ret = count_stated(&o, rows);
    return sc_opt_take_error(&o);
}

static struct sc_error *parse_keys(struct sc_arena *a, struct sc_str reply, const char *key,
                                   const struct sc_logical *rows, struct sc_sort_key **ret, uint32_t *ret_n) {
    SC_VEC(struct sc_sort_key) keys = {0};
    for (struct sc_str field; sc_record_find(&reply, key, &field);) {
        const uint64_t column = (uint64_t)sc_record_number(field, "column");
        if (column >= rows->n_out)
            return SC_ERR(PROTOCOL, {"peer", "a connector's JVM"}, {"reason", "it names a column that is not written"});
        const struct sc_sort_key parsed = {sc_opt_attr(a, &rows->out[column]), sc_record_number(field, "descending"),
                                           sc_record_number(field, "nulls last")};
        SC_TRY_ALLOC(parsed.expr);
        SC_TRY_ALLOC(sc_vec_push(a, &keys, parsed));
    }
    *ret = keys.v;
    *ret_n = (uint32_t)keys.n;
    return NULL;
}

struct sc_error *sc_connector_distribute(struct sc_run *x, struct sc_str reply, const struct sc_logical **rows) {
    const uint64_t count = (uint64_t)sc_record_number(reply, "partitions");
    struct sc_logical_repartition r = {.n = (uint32_t)count};
    struct sc_sort_key *order;
    uint32_t n_order;
    struct sc_opt o;
    if (count > SC_REPARTITION_MAX)
        return SC_ERR(UNSUPPORTED_FEATURE,
                      {"feature", SC_F("a write with more than %" PRIu32 " partitions", SC_REPARTITION_MAX)});
    SC_TRY(sc_opt_init(&o, x->a, &x->env, *rows));
    SC_TRY(parse_keys(x->a, reply, "distribution", *rows, &r.keys, &r.n_keys));
    SC_TRY(parse_keys(x->a, reply, "order", *rows, &order, &n_order));
    /* Without keys, the connector has only been told a number, which must not separate or reorder any rows. */
    r.how = !r.n_keys                           ? SC_PARTITIONING_COALESCE
            : sc_record_number(reply, "ranges") ? SC_PARTITIONING_RANGE
                                                : SC_PARTITIONING_HASH;
    if (r.n || r.n_keys)
        SC_TRY(sc_opt_put_above(&o, (struct sc_logical){SC_L_REPARTITION, .repartition = r}, rows));
    return n_order ? sc_opt_put_above(&o, (struct sc_logical){SC_L_SORT, .sort = {order, n_order, true}}, rows) : NULL;
}

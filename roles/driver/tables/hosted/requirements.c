/* What a connector of version 2 requires of the rows that it writes. */
#include "hosted.h"
#include "roles/driver/compiler/optimizer/optimizer.h"
#include "roles/driver/session/analyze.h"

struct sc_error *sc_connector_match_table(struct sc_run *x, struct sc_str reply, const struct sc_logical **rows) {
    const struct sc_ast_rel body = {SC_R_PLAN, .depth = 1, .plan = *rows};
    const struct sc_ast_query query = {.depth = 2, .body = &body};
    const struct sc_ast_statement insert = {SC_S_INSERT, x->text, .insert = {.by_name = true, .query = &query}};
    struct sc_schema schema;
    struct sc_str name;
    struct sc_opt ids;
    SC_TRY(sc_source_parse_schema(x, reply, &schema));
    SC_TRY(sc_source_field(reply, "table", &name));
    struct sc_target_column *columns = SC_NEW_N(x->a, struct sc_target_column, schema.n);
    const struct sc_target target = {sc_arena_str(x->a, name).p, schema.n, columns};
    if (!columns || !target.name)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < schema.n; i++)
        columns[i] = (struct sc_target_column){schema.fields[i].name, schema.fields[i].type};
    SC_TRY(sc_opt_init(&ids, x->a, &x->env, *rows));
    x->env.used_ids = ids.next_id;
    struct sc_error *e = sc_run_analyze_insert(x, &insert, &target, rows);
    x->env.used_ids = 0;
    return e;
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
    r.how = !r.n_keys                           ? SC_PARTITIONING_ROUND_ROBIN
            : sc_record_number(reply, "ranges") ? SC_PARTITIONING_RANGE
                                                : SC_PARTITIONING_HASH;
    if (r.n || r.n_keys)
        SC_TRY(sc_opt_put_above(&o, (struct sc_logical){SC_L_REPARTITION, .repartition = r}, rows));
    return n_order ? sc_opt_put_above(&o, (struct sc_logical){SC_L_SORT, .sort = {order, n_order, true}}, rows) : NULL;
}

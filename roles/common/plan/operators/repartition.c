/* Repartition: the rows of a task, sorted and cut into partitions. */
#include "roles/common/plan/methods.h"

#include "roles/common/plan/dataset.h"
#include "roles/common/plan/explain.h"

#define KEY_BYTES_MIN 6 /* serialized */

const struct sc_plan *sc_plan_partitioning(const struct sc_plan *p) {
    p = sc_plan_morsel_source(p);
    return p->op == SC_OP_REPARTITION ? p : NULL;
}

bool sc_repartition_key_keeps(const struct sc_expr *key) {
    return key->kind == SC_X_CALL && key->fn == SC_F_SPARK_PARTITION_ID;
}

static void encode(const struct sc_plan *n, struct sc_buf *b) {
    const struct sc_repartition *r = &n->repartition;
    sc_put_u8(b, r->cut);
    sc_put_varint(b, r->n);
    sc_put_varint(b, r->min_bytes);
    sc_put_varint(b, r->target_bytes);
    sc_put_u8(b, r->split_skew);
    sc_put_u8(b, r->is_implicit);
    sc_put_varint(b, r->shuffle_partitions);
    sc_put_varint(b, r->n_keys);
    for (uint32_t i = 0; i < r->n_keys; i++) {
        sc_put_u8(b, r->keys[i].desc);
        sc_put_u8(b, r->keys[i].nulls_last);
        sc_expr_encode(b, r->keys[i].expr);
    }
}

static bool decode(struct sc_plan *n, struct sc_arena *a, struct sc_reader *in) {
    struct sc_repartition *r = &n->repartition;
    r->cut = sc_get_u8(in);
    uint64_t partitions = sc_get_varint(in);
    r->min_bytes = sc_get_varint(in);
    r->target_bytes = sc_get_varint(in);
    r->split_skew = sc_get_u8(in) != 0;
    r->is_implicit = sc_get_u8(in) != 0;
    uint64_t shuffle_partitions = sc_get_varint(in);
    size_t count = sc_get_count(in, KEY_BYTES_MIN);
    if (partitions > SC_REPARTITION_MAX || shuffle_partitions > partitions || count > UINT16_MAX) {
        in->failed = true;
        return true;
    }
    r->n = (uint32_t)partitions;
    r->shuffle_partitions = (uint32_t)shuffle_partitions;
    r->n_keys = (uint32_t)count;
    r->keys = SC_NEW_N(a, struct sc_sort_key, count);
    if (!r->keys)
        return false;
    for (size_t i = 0; i < count && !in->failed; i++) {
        r->keys[i].desc = sc_get_u8(in) != 0;
        r->keys[i].nulls_last = sc_get_u8(in) != 0;
        r->keys[i].expr = sc_expr_decode(a, in);
        if (!r->keys[i].expr)
            in->failed = true;
    }
    return true;
}

static const char *check(const struct sc_plan *n) {
    const struct sc_repartition *r = &n->repartition;
    const struct sc_schema *in = &n->children[0]->out;
    if (r->cut >= SC_CUT_COUNT || !r->n)
        return "a repartitioning has no partitions";
    if (n->out.n != in->n || !sc_plan_starts_with(&n->out, in))
        return "a repartitioning does not match its input";
    for (uint32_t i = 0; i < r->n_keys; i++)
        if (!sc_plan_expr_fits(r->keys[i].expr, in))
            return "a repartitioning has keys that are not in its input";
    if (r->cut == SC_CUT_BY_ID && (!r->n_keys || r->keys[0].expr->type->id != SC_T_INT || r->keys[0].desc))
        return "a repartitioning has no ascending partition id";
    return r->cut == SC_CUT_MORSELS && r->n_keys ? "a coalescing has keys" : NULL;
}

static void explain(const struct sc_plan *n, struct sc_arena *a, struct sc_buf *b) {
    static const char *const cuts[SC_CUT_COUNT] = {
        [SC_CUT_BY_ID] = "by id",
        [SC_CUT_RANGES] = "by range",
        [SC_CUT_MORSELS] = "coalesce",
        [SC_CUT_TASK] = "by task",
    };
    const struct sc_repartition *r = &n->repartition;
    sc_put_fmt(b, " %" PRIu32 ", %s%s", r->n, cuts[r->cut], r->target_bytes ? ", adaptive" : "");
    for (uint32_t i = 0; i < r->n_keys; i++) {
        const char *key = sc_expr_sql(a, r->keys[i].expr);
        if (!key) {
            b->failed = true;
            return;
        }
        sc_put_c(b, i ? ", " : ", [");
        sc_put_c(b, key);
        sc_put_c(b, r->keys[i].desc ? " DESC" : "");
    }
    sc_put_c(b, r->n_keys ? "]" : "");
}

/* It returns the rows that it gets. Only spark_partition_id() shows where they went, and that is itself volatile. */
static bool is_deterministic(const struct sc_plan *n) {
    for (uint32_t i = 0; i < n->repartition.n_keys; i++) {
        const struct sc_expr *key = n->repartition.keys[i].expr;
        if (!sc_repartition_key_keeps(key) && !sc_expr_is_deterministic(key))
            return false;
    }
    return true;
}

const struct sc_op_methods sc_op_repartition = {encode, decode, check, explain, is_deterministic};

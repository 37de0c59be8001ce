/* What a stateful operator has in addition if it joins two streams. */
#include "roles/common/plan/state/stream_join.h"

#include "roles/common/plan/methods.h"

void sc_stream_join_encode(struct sc_buf *b, const struct sc_stream_join *join) {
    sc_put_u8(b, (uint8_t)join->type);
    for (uint32_t side = 0; side < 2; side++) {
        sc_put_u32(b, join->n_columns[side]);
        sc_put_svarint(b, join->lifetime_us[side]);
    }
    sc_put_u8(b, join->condition != NULL);
    if (join->condition)
        sc_expr_encode(b, join->condition);
}

const struct sc_stream_join *sc_stream_join_decode(struct sc_arena *a, struct sc_reader *r) {
    struct sc_stream_join *join = SC_NEW(a, struct sc_stream_join);
    if (!join)
        return NULL;
    const uint8_t type = sc_get_u8(r);
    r->failed |= type > SC_JOIN_SEMI;
    join->type = r->failed ? SC_JOIN_INNER : (enum sc_join_type)type;
    for (uint32_t side = 0; side < 2; side++) {
        join->n_columns[side] = sc_get_u32(r);
        join->lifetime_us[side] = sc_get_svarint(r);
    }
    if (sc_get_u8(r) && !r->failed) {
        join->condition = sc_expr_decode(a, r);
        r->failed |= !join->condition;
    }
    return join;
}

bool sc_stream_join_fits(const struct sc_stream_join *join, const struct sc_schema *rest, const struct sc_schema *out) {
    if (rest->n != (uint64_t)SC_STREAM_JOIN_FIRST_COLUMN + join->n_columns[0] + join->n_columns[1] ||
        rest->fields[SC_STREAM_JOIN_SIDE_COLUMN].type->id != SC_T_INT ||
        rest->fields[SC_STREAM_JOIN_ROLE_COLUMN].type->id != SC_T_INT ||
        sc_phys_of(rest->fields[SC_STREAM_JOIN_EXPIRY_COLUMN].type) != SC_P_I64)
        return false;
    const struct sc_schema pair = {rest->n - SC_STREAM_JOIN_FIRST_COLUMN, rest->fields + SC_STREAM_JOIN_FIRST_COLUMN};
    if (out->n != (join->type == SC_JOIN_SEMI ? join->n_columns[0] : pair.n))
        return false;
    for (uint32_t i = 0; i < out->n; i++)
        if (!sc_type_eq(out->fields[i].type, pair.fields[i].type))
            return false;
    return !join->condition || (join->condition->type->id == SC_T_BOOLEAN && sc_plan_expr_fits(join->condition, &pair));
}

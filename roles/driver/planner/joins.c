/* Operations on two DataFrames: joins and set operations. */
#include "roles/common/conf/flag.h"
#include "roles/driver/cache/fingerprint.h"
#include "step.h"
#include "java/java.h"

#define JOIN_TYPE(name) CONNECT__JOIN__JOIN_TYPE__JOIN_TYPE_##name
#define SET_OP(name) CONNECT__SET_OPERATION__SET_OP_TYPE__SET_OP_TYPE_##name

static struct sc_error *set_join_type(Connect__Join__JoinType type, struct sc_ast_rel *r) {
    static const uint8_t types[] = {
        [JOIN_TYPE(INNER)] = SC_JOIN_INNER,     [JOIN_TYPE(FULL_OUTER)] = SC_JOIN_FULL,
        [JOIN_TYPE(LEFT_OUTER)] = SC_JOIN_LEFT, [JOIN_TYPE(RIGHT_OUTER)] = SC_JOIN_RIGHT,
        [JOIN_TYPE(LEFT_ANTI)] = SC_JOIN_ANTI,  [JOIN_TYPE(LEFT_SEMI)] = SC_JOIN_SEMI,
        [JOIN_TYPE(CROSS)] = SC_JOIN_INNER,
    };
    if (type == JOIN_TYPE(UNSPECIFIED) || (size_t)type >= SC_COUNTOF(types))
        return sc_plan_invalid("a join has no valid type");
    r->kind = SC_R_JOIN;
    r->join.type = types[type];
    r->join.cross = type == JOIN_TYPE(CROSS);
    return NULL;
}

bool sc_plan_name_sides(struct sc_df_planner *p, struct sc_ast_rel *join) {
    const struct sc_ast_rel **sides[] = {&join->join.left, &join->join.right};
    for (uint32_t i = 0; i < SC_COUNTOF(sides); i++) {
        struct sc_ast_rel *side = (*sides[i])->plan_id ? NULL : sc_tree_rel(p, **sides[i]);
        if (!side)
            return false;
        side->plan_id = UINT32_MAX - i;
        *sides[i] = side;
    }
    return true;
}

sc_tree_expr sc_plan_of_side(struct sc_df_planner *p, sc_tree_expr column, const struct sc_ast_rel *side) {
    struct sc_ast_expr *x = column ? SC_TREE_NEW(p, struct sc_ast_expr, 1) : NULL;
    if (x) {
        *x = *column;
        x->plan_id = side->plan_id;
    }
    return x;
}

bool sc_plan_allows_cross_joins(const struct sc_df_planner *p) {
    return sc_conf_flag(sc_session_conf(p->session), "spark.sql.crossJoin.enabled", true);
}

struct sc_error *sc_plan_join(struct sc_df_planner *p, const Connect__Join *m, const struct sc_ast_rel **ret) {
    struct sc_ast_rel r = {0};
    struct sc_str *using = SC_NEW_N(p->a, struct sc_str, m->n_using_columns);
    SC_TRY_ALLOC(using);
    if (m->join_condition && m->n_using_columns)
        return sc_plan_invalid("a join has both a condition and a list of columns");
    SC_TRY(set_join_type(m->join_type, &r));
    if (!m->join_condition && !m->n_using_columns && !r.join.cross && !sc_plan_allows_cross_joins(p))
        return SC_ERR(IMPLICIT_CROSS_JOIN, {NULL, NULL});
    SC_TRY(sc_plan_tree(p, m->left, &r.join.left));
    SC_TRY(sc_plan_tree(p, m->right, &r.join.right));
    for (size_t i = 0; i < m->n_using_columns; i++)
        using[i] = sc_tree_copy(p, sc_str_c(m->using_columns[i]));
    r.join.using = using;
    r.join.n_using = (uint32_t)m->n_using_columns;
    if (m->join_condition)
        SC_TRY(sc_plan_expr(p, m->join_condition, &r.join.on));
    if (m->join_data_type)
        return sc_plan_join_with(p, m->join_data_type, r, ret);
    *ret = sc_tree_rel(p, r);
    return NULL;
}

/* A table function is called for each row on the left, so its own analysis, as a call on one row, is of no use. */
static struct sc_error *lateral_tree(struct sc_df_planner *p, const Connect__Relation *r,
                                     const struct sc_ast_rel **ret) {
    struct sc_dataframe *df;
    struct sc_plan_input in;
    SC_TRY(sc_plan_relation(p, r, &df));
    SC_TRY(sc_plan_use(p, df, &in));
    *ret = df->tree && df->tree->kind == SC_R_FUNCTION ? df->tree : in.rel;
    return NULL;
}

struct sc_error *sc_plan_lateral_join(struct sc_df_planner *p, const Connect__LateralJoin *m,
                                      const struct sc_ast_rel **ret) {
    struct sc_ast_rel r = {0};
    const struct sc_ast_rel *right = NULL;
    SC_TRY(set_join_type(m->join_type, &r));
    SC_TRY(sc_plan_tree(p, m->left, &r.join.left));
    p->correlated++;
    struct sc_error *e = lateral_tree(p, m->right, &right);
    p->correlated--;
    SC_TRY(e);
    if (m->join_condition)
        SC_TRY(sc_plan_expr(p, m->join_condition, &r.join.on));
    struct sc_ast_rel *lateral = sc_tree_rel(p, *right);
    SC_TRY(sc_tree_error(p));
    lateral->lateral = true;
    r.join.right = lateral;
    *ret = sc_tree_rel(p, r);
    return NULL;
}

struct sc_error *sc_plan_zip(struct sc_df_planner *p, const Connect__Zip *m, const struct sc_ast_rel **ret) {
    struct sc_plan_input in[2];
    struct sc_fingerprint bases[2];
    for (int i = 0; i < 2; i++) {
        SC_TRY(sc_plan_input(p, i ? m->right : m->left, &in[i]));
        SC_TRY(sc_fingerprint(sc_logical_below_projections(in[i].df->plan), NULL, NULL, &bases[i]));
    }
    if (!sc_digest_eq(bases[0].plan, bases[1].plan))
        return SC_ERR(ZIP_NOT_MERGEABLE, {NULL, NULL});
    *ret = sc_tree_rel(
        p, (struct sc_ast_rel){.kind = SC_R_JOIN, .join = {.zip = true, .left = in[0].rel, .right = in[1].rel}});
    return NULL;
}

/* ---- set operations ---- */

/* The type that both sides conform to: the left one's fields, then those that only the right one has. */
static struct sc_error *merge_by_name(struct sc_df_planner *p, const struct sc_type *left, const struct sc_type *right,
                                      bool allow_missing, const struct sc_type **ret) {
    *ret = left;
    if (left->id != right->id || (left->id != SC_T_STRUCT && !left->n_fields))
        return NULL;
    struct sc_type *merged = SC_NEW(p->a, struct sc_type);
    struct sc_field *fields = SC_NEW_N(p->a, struct sc_field, (size_t)left->n_fields + right->n_fields);
    if (!merged || !fields)
        return sc_error_no_memory();
    *merged = *left;
    merged->fields = fields;
    bool by_name = left->id == SC_T_STRUCT;
    for (uint32_t i = 0; i < left->n_fields; i++) {
        fields[i] = left->fields[i];
        uint32_t k =
            by_name ? sc_plan_pair_field(p, right->fields, right->n_fields, left->fields, left->n_fields, i) : i;
        if (k < right->n_fields)
            SC_TRY(merge_by_name(p, fields[i].type, right->fields[k].type, allow_missing, &fields[i].type));
        else if (!allow_missing)
            return sc_plan_no_column(
                p, &(struct sc_schema){right->n_fields, (struct sc_field *)(uintptr_t)right->fields}, fields[i].name);
    }
    for (uint32_t k = 0; by_name && k < right->n_fields; k++)
        if (sc_plan_pair_field(p, left->fields, left->n_fields, right->fields, right->n_fields, k) == left->n_fields)
            fields[merged->n_fields++] = right->fields[k];
    *ret = merged;
    return NULL;
}

static const struct sc_ast_rel *conformed(struct sc_df_planner *p, const struct sc_plan_input *in,
                                          const struct sc_type *row) {
    struct sc_tree_list items = {0};
    for (uint32_t i = 0; i < row->n_fields; i++) {
        const struct sc_field *wanted = &row->fields[i];
        uint32_t k = sc_plan_pair_field(p, in->schema->fields, in->schema->n, row->fields, row->n_fields, i);
        sc_tree_expr x = sc_tree_null(p, wanted->type);
        if (k < in->schema->n)
            x = sc_plan_conform(p, sc_tree_column(p, in, k), in->schema->fields[k].nullable, in->schema->fields[k].type,
                                wanted->type);
        sc_tree_add(p, &items, sc_tree_alias(p, x, wanted->name));
    }
    return sc_tree_project(p, in->rel, items.v, items.n);
}

static struct sc_error *inputs_by_name(struct sc_df_planner *p, const Connect__SetOperation *m,
                                       const struct sc_ast_rel **ret) {
    struct sc_plan_input in[2];
    struct sc_type rows[2];
    const struct sc_type *merged;
    for (int i = 0; i < 2; i++) {
        SC_TRY(sc_plan_input(p, i ? m->right_input : m->left_input, &in[i]));
        SC_TRY(sc_plan_check_distinct(p, in[i].schema->fields, in[i].schema->n));
        rows[i] = (struct sc_type){.id = SC_T_STRUCT, .n_fields = in[i].schema->n, .fields = in[i].schema->fields};
    }
    SC_TRY(merge_by_name(p, &rows[0], &rows[1], m->allow_missing_columns, &merged));
    /* Further columns on the right are the union's error, unless they are allowed. */
    ret[0] = m->allow_missing_columns ? conformed(p, &in[0], merged) : in[0].rel;
    ret[1] = conformed(p, &in[1], merged);
    return NULL;
}

struct sc_error *sc_plan_set_operation(struct sc_df_planner *p, const Connect__SetOperation *m,
                                       const struct sc_ast_rel **ret) {
    const struct sc_ast_rel **inputs = SC_NEW_N(p->a, const struct sc_ast_rel *, 2);
    SC_TRY_ALLOC(inputs);
    struct sc_ast_rel r = {
        .kind = SC_R_SETOP, .by_position = true, .setop = {.all = m->is_all, .n = 2, .inputs = inputs}};
    if (m->set_op_type == SET_OP(UNION))
        r.setop.op = SC_SET_UNION;
    else if (m->set_op_type == SET_OP(INTERSECT) && !m->by_name)
        r.setop.op = SC_SET_INTERSECT;
    else if (m->set_op_type == SET_OP(EXCEPT) && !m->by_name)
        r.setop.op = SC_SET_EXCEPT;
    else
        return sc_plan_invalid("a set operation has no valid type");
    if (m->by_name) {
        SC_TRY(inputs_by_name(p, m, inputs));
    } else {
        SC_TRY(sc_plan_tree(p, m->left_input, &inputs[0]));
        SC_TRY(sc_plan_tree(p, m->right_input, &inputs[1]));
    }
    *ret = sc_tree_rel(p, r);
    return NULL;
}

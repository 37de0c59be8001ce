/* Generate: one row for each element of an array or map. */
#include "roles/common/plan/methods.h"

#include "roles/common/plan/explain.h"

static void encode(const struct sc_plan *n, struct sc_buf *b) {
    sc_put_u8(b, n->generate.outer);
    sc_expr_encode(b, n->generate.list);
}

static bool decode(struct sc_plan *n, struct sc_arena *a, struct sc_reader *r) {
    n->generate.outer = sc_get_u8(r) != 0;
    n->generate.list = sc_expr_decode(a, r);
    if (!n->generate.list)
        r->failed = true;
    return true;
}

static const char *check(const struct sc_plan *n) {
    const struct sc_schema *in = &n->children[0]->out;
    const struct sc_type *t = n->generate.list->type;
    if ((t->id != SC_T_ARRAY && t->id != SC_T_MAP) || !sc_plan_expr_fits(n->generate.list, in))
        return "a generator's argument is not an array or map over its input";
    if (!sc_plan_starts_with(&n->out, in) || n->out.n != in->n + 1 + t->n_fields ||
        n->out.fields[in->n].type->id != SC_T_INT)
        return "a generator has the wrong output columns";
    for (uint32_t i = 0; i < t->n_fields; i++)
        if (!sc_type_eq(n->out.fields[in->n + 1 + i].type, t->fields[i].type))
            return "a generator's output types do not match its elements";
    return NULL;
}

static void explain(const struct sc_plan *n, struct sc_arena *a, struct sc_buf *b) {
    const char *list = sc_expr_sql(a, n->generate.list);
    if (!list) {
        b->failed = true;
        return;
    }
    sc_put_c(b, n->generate.outer ? " explode_outer(" : " explode(");
    sc_put_c(b, list);
    sc_put_c(b, ")");
}

static bool is_deterministic(const struct sc_plan *n) {
    return sc_expr_is_deterministic(n->generate.list);
}

const struct sc_op_methods sc_op_generate = {encode, decode, check, explain, is_deterministic};

/* TABLE(query) as an argument: the function gets each row as a struct. With PARTITION BY, the rows are repartitioned
 * and sorted by the keys, which follow the columns in that struct, so that the worker sees where a partition ends. */
#include "python_table.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"
#include "roles/driver/compiler/analyzer/functions/functions.h"

struct fields {
    SC_VEC(struct sc_typed) values;
    SC_VEC(struct sc_str) names;
};

static struct sc_error *add_field(struct sc_an *an, struct fields *to, struct sc_typed value, struct sc_str name) {
    bool is_added = value.e && name.p && sc_vec_push(an->a, &to->values, value) && sc_vec_push(an->a, &to->names, name);
    return is_added ? NULL : sc_error_no_memory();
}

static struct sc_error *add_columns(struct sc_an *an, const struct sc_source *table, struct fields *to) {
    for (uint32_t i = 0; i < table->n; i++) {
        const struct sc_attr *attr = &table->cols[i].attr;
        const struct sc_typed column = {sc_an_column(an, attr), sc_label_text(an->a, attr->name)};
        SC_TRY(add_field(an, to, column, attr->name));
    }
    return NULL;
}

static struct sc_error *make_row(struct sc_table_call *c, const struct fields *all, struct sc_table_argument *arg) {
    struct sc_call row = {.f = c->frame, .ast = arg->ast, .n = (uint32_t)all->values.n, .args = all->values.v};
    SC_TRY(sc_an_make_struct(&row, all->names.v));
    arg->value = row.e;
    return NULL;
}

struct sc_error *sc_an_table_argument(struct sc_table_call *c, struct sc_table_argument *arg) {
    struct sc_an *an = c->frame->an;
    struct fields all = {0};
    SC_TRY(sc_an_query(an, &c->frame->around, arg->ast->query, &arg->table));
    SC_TRY(sc_an_exact(an, &arg->table));
    SC_TRY(add_columns(an, &arg->table, &all));
    return make_row(c, &all, arg);
}

/* ---- the layout ---- */

static bool is_partitioned(const struct sc_table_layout *l) {
    return l->single_partition || l->partition.n;
}

static struct sc_error *choose_layout(struct sc_table_call *c, const struct sc_ast_expr *x,
                                      struct sc_table_layout *ret) {
    struct sc_arena *a = c->frame->an->a;
    const struct sc_ast_window *own = x->more->over;
    const bool has_own = x->more->single_partition || own->n_partition;
    *ret = c->requested;
    if (is_partitioned(ret) && has_own)
        return sc_error_at(
            SC_ERR(UDTF_LAYOUT_CONFLICT, {"functionName", sc_an_quote(c->frame->an, &c->function->name, 1)}), x->at);
    if (own->n_order && !has_own)
        return sc_error_at(SC_ERR(INVALID_ARGUMENT, {"what", "Invalid table argument"},
                                  {"reason", "ORDER BY requires PARTITION BY or WITH SINGLE PARTITION"}),
                           x->at);
    ret->single_partition |= x->more->single_partition;
    for (uint32_t i = 0; i < own->n_partition; i++)
        SC_TRY_ALLOC(sc_vec_push(a, &ret->partition, own->partition[i]));
    for (uint32_t i = 0; i < own->n_order; i++)
        SC_TRY_ALLOC(sc_vec_push(a, &ret->order, own->order[i]));
    if (is_partitioned(ret) && c->n_tables > 1)
        return sc_an_unsupported("partitioning one of several table arguments", x->at);
    return NULL;
}

static struct sc_error *resolve_scalar(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret) {
    SC_TRY(sc_an_expr(f, x, ret));
    return sc_an_no_aggregates(f->an, ret, SC_CL_NONE);
}

static struct sc_error *add_selected(struct sc_frame *f, const struct sc_table_layout *l, struct fields *to) {
    if (!l->select.n)
        return add_columns(f->an, f->from, to);
    for (size_t i = 0; i < l->select.n; i++) {
        const struct sc_ast_expr *x = l->select.v[i];
        struct sc_typed value;
        SC_TRY(resolve_scalar(f, x->kind == SC_A_ALIAS ? x->args[0] : x, &value));
        SC_TRY(add_field(f->an, to, value, x->name.parts[x->name.n - 1]));
    }
    return NULL;
}

static struct sc_error *check_orderable(struct sc_an *an, const struct sc_typed *key) {
    if (!sc_type_has(key->e->type, SC_T_MAP) && !sc_type_has(key->e->type, SC_T_VARIANT))
        return NULL;
    return sc_an_unsupported(SC_F("partitioning or ordering a table argument by %s", sc_an_type(an, key->e->type)),
                             key->at);
}

/* Computes the keys once, since one that is not deterministic must be the same for the shuffle, sort and worker. */
static struct sc_error *add_keys(struct sc_frame *f, const struct sc_table_layout *l, struct sc_order_key *keys,
                                 struct fields *to, const struct sc_logical **plan) {
    struct sc_an *an = f->an;
    for (size_t i = 0; i < l->partition.n; i++) {
        struct sc_typed *key = &keys[i].x;
        SC_TRY(resolve_scalar(f, l->partition.v[i], key));
        SC_TRY(check_orderable(an, key));
        const struct sc_str name = sc_arena_str(an->a, sc_str_c(SC_F("partition_by_%zu", i)));
        const struct sc_attr attr = sc_an_attr(an, name, key->e->type, key->e->nullable);
        SC_TRY(sc_an_add_column(an, (*plan)->n_out, &attr, key->e, plan));
        key->e = sc_an_column(an, &attr);
        SC_TRY(add_field(an, to, *key, name));
    }
    return NULL;
}

static struct sc_error *partition(struct sc_frame *f, const struct sc_table_layout *l, struct fields *to,
                                  const struct sc_logical **plan) {
    const uint32_t n_keys = (uint32_t)l->partition.n;
    const uint32_t n_sort = n_keys + (uint32_t)l->order.n;
    struct sc_order_key *keys = SC_NEW_N(f->an->a, struct sc_order_key, n_sort);
    SC_TRY_ALLOC(keys);
    SC_TRY(add_keys(f, l, keys, to, plan));
    for (uint32_t i = n_keys; i < n_sort; i++) {
        const struct sc_ast_sort *key = &l->order.v[i - n_keys];
        keys[i] = (struct sc_order_key){.desc = key->desc, .nulls_last = key->nulls_last};
        SC_TRY(resolve_scalar(f, key->expr, &keys[i].x));
        SC_TRY(check_orderable(f->an, &keys[i].x));
    }
    const struct sc_ast_repartition how = {.how = SC_PARTITIONING_HASH, .n = l->single_partition, .n_keys = n_keys};
    SC_TRY(sc_an_organize(f->an, &(struct sc_ast_select){.repartition = &how}, NULL, keys, 0, plan));
    return n_sort ? sc_an_sort(f->an, *plan, keys, n_sort, true, plan) : NULL;
}

struct sc_error *sc_an_lay_out_table(struct sc_table_call *c, struct sc_table_argument *arg, uint32_t *ret_n_keys) {
    const struct sc_source table = arg->table;
    struct sc_frame f = {.an = c->frame->an, .around = c->frame->around, .from = &table, .clause = SC_CL_SELECT};
    struct sc_table_layout layout;
    struct fields all = {0};
    SC_TRY(choose_layout(c, arg->ast, &layout));
    SC_TRY(add_selected(&f, &layout, &all));
    if (is_partitioned(&layout))
        SC_TRY(partition(&f, &layout, &all, &arg->table.plan));
    *ret_n_keys = (uint32_t)layout.partition.n;
    return make_row(c, &all, arg);
}

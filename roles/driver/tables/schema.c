/* The columns that a table has now, for readers and writers. */
#include "columns.h"
#include "provider.h"

#include "base/names/name.h"
#include "roles/driver/compiler/logical.h"
#include "roles/driver/session/analyze.h"

/* The columns of a view that follows its tables are what its query gives now; when it gives none any more, what it had.
 */
static struct sc_error *evolved(struct sc_run *x, const struct sc_table *t, const struct sc_table_column **ret,
                                uint32_t *ret_n) {
    const struct sc_logical *plan;
    struct sc_error *e = sc_run_analyze_whole(x, t, &plan);
    if (e && (e->cls == SC_E_VIEW_SCHEMA_CHANGED || e->cls == SC_E_TABLE_NOT_FOUND)) {
        sc_error_free(e);
        return NULL;
    }
    SC_TRY(e);
    struct sc_table_column *v = SC_NEW_N(x->a, struct sc_table_column, plan->n_out);
    SC_TRY_ALLOC(v);
    for (uint32_t i = 0; i < plan->n_out; i++) {
        v[i] = (struct sc_table_column){plan->out[i].name, plan->out[i].type, true, sc_run_comment(plan, i), {0},
                                        plan->out[i].name};
        if (t->view.mode == SC_VIEW_EVOLUTION && v[i].comment.n)
            continue;
        for (uint32_t k = 0; k < t->n_columns; k++)
            if (sc_names_match(SC_NAMES(t->columns, t->n_columns, name), k, v[i].name) && t->columns[k].comment.n)
                v[i].comment = t->columns[k].comment;
    }
    *ret = v;
    *ret_n = plan->n_out;
    return NULL;
}

struct sc_error *sc_run_table_columns(struct sc_run *x, const struct sc_table *t, const struct sc_table_column **ret,
                                      uint32_t *ret_n) {
    const struct sc_relation *rel;
    *ret = t->columns;
    *ret_n = t->n_columns;
    if (t->is_view && t->view.mode >= SC_VIEW_TYPE_EVOLUTION)
        return evolved(x, t, ret, ret_n);
    if (t->n_columns || t->is_view)
        return NULL;
    SC_TRY(sc_provider_open(x, t, &rel));
    struct sc_table_column *v = SC_NEW_N(x->a, struct sc_table_column, rel->schema.n);
    SC_TRY_ALLOC(v);
    for (uint32_t i = 0; i < rel->schema.n; i++)
        v[i] = (struct sc_table_column){rel->schema.fields[i].name, rel->schema.fields[i].type, true, SC_STR(""),
                                        .metadata = rel->schema.fields[i].metadata};
    *ret = v;
    *ret_n = rel->schema.n;
    return NULL;
}

struct sc_error *sc_run_target(struct sc_run *x, const struct sc_table *t, struct sc_target *ret) {
    const struct sc_table_column *v;
    uint32_t n;
    SC_TRY(sc_run_table_columns(x, t, &v, &n));
    struct sc_target_column *columns = SC_NEW_N(x->a, struct sc_target_column, n);
    *ret = (struct sc_target){sc_table_name(x->a, t), n, columns, t->n_partition};
    if (!ret->name || !columns)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < n; i++)
        columns[i] = (struct sc_target_column){v[i].name, v[i].type, v[i].default_sql};
    return NULL;
}

/* The plan's columns v, in that order. */
static struct sc_error *pick(struct sc_run *x, const struct sc_logical *plan, const uint32_t *v, uint32_t n,
                             const struct sc_logical **ret) {
    struct sc_logical *l = SC_NEW(x->a, struct sc_logical);
    SC_TRY_ALLOC(l);
    *l = (struct sc_logical){.op = SC_L_PROJECT, .n_out = n, .n_children = 1};
    SC_TRY_ALLOC(l->children = SC_NEW_N(x->a, const struct sc_logical *, 1));
    SC_TRY_ALLOC(l->out = SC_NEW_N(x->a, struct sc_attr, n));
    SC_TRY_ALLOC(l->exprs.exprs = SC_NEW_N(x->a, const struct sc_expr *, n));
    l->children[0] = plan;
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_attr *o = &plan->out[v[i]];
        l->out[i] = *o;
        SC_TRY_ALLOC(l->exprs.exprs[i] = sc_expr_column(x->a, o->id, o->type, o->nullable, o->name));
    }
    *ret = l;
    return NULL;
}

struct sc_error *sc_run_arrange(struct sc_run *x, const struct sc_table *t, const struct sc_logical *plan,
                                const struct sc_logical **ret) {
    *ret = plan;
    if (!t->n_partition)
        return NULL;
    uint32_t *v = SC_NEW_N(x->a, uint32_t, plan->n_out);
    SC_TRY_ALLOC(v);
    for (uint32_t i = 0; i < plan->n_out; i++)
        while (!sc_names_match(SC_NAMES(plan->out, plan->n_out, name), v[i], t->columns[i].name))
            v[i]++; /* names are the plan's own, each once */
    return pick(x, plan, v, plan->n_out, ret);
}

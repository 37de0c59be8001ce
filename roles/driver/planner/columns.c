/* Operations that add, rename, drop and convert columns, and keep the rows. */
#include "roles/driver/compiler/analyzer/analyzer.h"
#include "step.h"

struct sc_error *sc_plan_columns(struct sc_df_planner *p, const struct sc_plan_input *in, const char *const *names,
                                 size_t n, struct sc_plan_input *ret) {
    struct sc_tree_list items = {0};
    for (size_t i = 0; i < n; i++) {
        bool is_star = sc_str_eqc(sc_str_c(names[i]), "*");
        struct sc_ast_expr *x = sc_tree_node(p, is_star ? SC_A_STAR : SC_A_COLUMN, NULL, 0);
        if (x && !is_star)
            SC_TRY(sc_plan_name(p, names[i], &x->name));
        sc_tree_add(p, &items, x);
    }
    *ret = *in;
    return n ? sc_plan_analyze(p, sc_tree_project(p, in->rel, items.v, items.n), ret) : NULL;
}

/* A column stays the same attribute only if its name is the schema's own string. */
static struct sc_error *renamed(struct sc_df_planner *p, const struct sc_plan_input *in, const struct sc_str *names,
                                const struct sc_ast_rel **ret) {
    struct sc_tree_list items = {0};
    for (uint32_t i = 0; i < in->schema->n; i++) {
        sc_tree_expr x = sc_tree_column(p, in, i);
        sc_tree_add(p, &items, names[i].p == in->schema->fields[i].name.p ? x : sc_tree_alias(p, x, names[i]));
    }
    *ret = sc_tree_project(p, in->rel, items.v, items.n);
    return NULL;
}

/* An input that refers to an outer query has no schema until that query is analyzed. */
static struct sc_error *maybe_correlated(struct sc_df_planner *p, const Connect__Relation *r,
                                         struct sc_plan_input *ret) {
    struct sc_dataframe *df;
    SC_TRY(sc_plan_relation(p, r, &df));
    return sc_plan_use(p, df, ret);
}

static struct sc_error *aliased(struct sc_df_planner *p, const Connect__ToDF *m, const struct sc_ast_rel *from,
                                const struct sc_ast_rel **ret) {
    struct sc_ast_rel *all = sc_tree_filter(p, from, NULL);
    struct sc_str *names = SC_TREE_NEW(p, struct sc_str, m->n_column_names);
    SC_TRY(sc_tree_error(p));
    for (size_t i = 0; i < m->n_column_names; i++)
        names[i] = sc_tree_copy(p, sc_str_c(m->column_names[i]));
    all->alias = (struct sc_ast_alias){SC_STR("toDF"), (uint32_t)m->n_column_names, names};
    *ret = all;
    return NULL;
}

struct sc_error *sc_plan_to_df(struct sc_df_planner *p, const Connect__ToDF *m, const struct sc_ast_rel **ret) {
    struct sc_plan_input in;
    SC_TRY(maybe_correlated(p, m->input, &in));
    if (!in.df->resolved)
        return aliased(p, m, in.rel, ret);
    if (m->n_column_names != in.schema->n)
        return SC_ERR(ALIAS_COUNT, {"numTarget", SC_F("%zu", m->n_column_names)},
                      {"numExpr", SC_F("%u", in.schema->n)});
    struct sc_str *names = SC_NEW_N(&p->scratch, struct sc_str, in.schema->n);
    SC_TRY_ALLOC(names);
    for (uint32_t i = 0; i < in.schema->n; i++)
        names[i] = sc_str_c(m->column_names[i]);
    return renamed(p, &in, names, ret);
}

static void rename_one(const struct sc_df_planner *p, const char *from, const char *to, struct sc_str *names,
                       uint32_t n) {
    const struct sc_str old = sc_str_c(from);
    bool is_spelt_so = false; /* then the others yield, as in sc_names_yield */
    for (uint32_t i = 0; i < n && !is_spelt_so; i++)
        is_spelt_so = sc_str_ieq(names[i], old);
    for (uint32_t i = 0; i < n; i++)
        if (sc_tree_same_name(p, names[i], old) && (!is_spelt_so || sc_str_ieq(names[i], old)))
            names[i] = sc_str_c(to);
}

struct sc_error *sc_plan_rename(struct sc_df_planner *p, const Connect__WithColumnsRenamed *m,
                                const struct sc_ast_rel **ret) {
    struct sc_plan_input in;
    SC_TRY(sc_plan_input(p, m->input, &in));
    struct sc_str *names = SC_NEW_N(&p->scratch, struct sc_str, in.schema->n);
    SC_TRY_ALLOC(names);
    for (uint32_t i = 0; i < in.schema->n; i++)
        names[i] = in.schema->fields[i].name;
    for (size_t k = 0; k < m->n_renames; k++) /* one after another: a to b and b to c makes a c */
        rename_one(p, m->renames[k]->col_name, m->renames[k]->new_col_name, names, in.schema->n);
    for (size_t k = 0; k < m->n_rename_columns_map && !m->n_renames; k++)
        rename_one(p, m->rename_columns_map[k]->key, m->rename_columns_map[k]->value, names, in.schema->n);
    return renamed(p, &in, names, ret);
}

struct sc_error *sc_plan_with_columns(struct sc_df_planner *p, const Connect__WithColumns *m,
                                      const struct sc_ast_rel **ret) {
    struct sc_plan_input in;
    uint32_t n = (uint32_t)m->n_aliases;
    SC_TRY((n == 1 ? maybe_correlated : sc_plan_input)(p, m->input, &in));
    sc_tree_expr *values = SC_NEW_N(p->a, sc_tree_expr, n);
    struct sc_field *names = SC_NEW_N(&p->scratch, struct sc_field, n);
    if (!values || !names)
        return sc_error_no_memory();
    for (uint32_t k = 0; k < n; k++) {
        if (m->aliases[k]->n_name != 1)
            return sc_plan_invalid("a new column does not have exactly one name");
        SC_TRY(sc_plan_alias_expr(p, m->aliases[k], &values[k]));
        names[k].name = values[k]->name.parts[0];
    }
    SC_TRY(sc_plan_check_distinct(p, names, n));
    const struct sc_ast_select changed = {.with_columns = true, .from = in.rel, .items = values, .n_items = n};
    *ret = in.df->resolved ? sc_tree_select(p, changed)
                           : sc_tree_project(p, in.rel, SC_TREE_ARGS(sc_tree_node(p, SC_A_STAR, values, 1)));
    return NULL;
}

bool sc_plan_mark_column(const struct sc_plan_input *in, const struct sc_plan_input *probe, bool *marks) {
    const struct sc_column *wanted = probe->df->resolved->source.cols;
    bool found = false;
    for (uint32_t i = 0; i < in->schema->n; i++) { /* a first input keeps its attribute ids */
        const struct sc_column *c = &in->df->resolved->source.cols[i];
        if (c->attr.id == wanted->attr.id ||
            (c->identity && c->identity == wanted->identity && c->same == wanted->same))
            marks[i] = found = true;
    }
    return found;
}

/* A column that does not resolve drops nothing. */
static struct sc_error *mark_dropped(struct sc_df_planner *p, const struct sc_plan_input *in,
                                     const Connect__Expression *m, bool *dropped) {
    struct sc_plan_input probe;
    sc_tree_expr x;
    SC_TRY(sc_plan_expr(p, m, &x));
    if (x->kind != SC_A_COLUMN)
        return NULL;
    if (x->more && x->more->owner) /* it was made just now */
        ((struct sc_ast_more *)(uintptr_t)x->more)->is_dropped = true;
    struct sc_error *e = sc_plan_analyze(p, sc_tree_project(p, in->rel, &x, 1), &probe);
    if (e && (e->cls == SC_E_COLUMN_NOT_FOUND || e->cls == SC_E_COLUMN_NOT_FOUND_BARE ||
              e->cls == SC_E_DATAFRAME_COLUMN || e->cls == SC_E_FIELD_NOT_FOUND)) {
        sc_error_free(e);
        return NULL;
    }
    SC_TRY(e);
    sc_plan_mark_column(in, &probe, dropped);
    return NULL;
}

struct sc_error *sc_plan_drop(struct sc_df_planner *p, const Connect__Drop *m, const struct sc_ast_rel **ret) {
    struct sc_plan_input in;
    struct sc_tree_list items = {0};
    SC_TRY(sc_plan_input(p, m->input, &in));
    bool *dropped = SC_NEW_N(&p->scratch, bool, in.schema->n);
    SC_TRY_ALLOC(dropped);
    for (size_t k = 0; k < m->n_columns; k++)
        SC_TRY(mark_dropped(p, &in, m->columns[k], dropped));
    for (uint32_t i = 0; i < in.schema->n; i++) {
        for (size_t k = 0; k < m->n_column_names; k++)
            dropped[i] |= sc_plan_is_named(p, in.schema->fields, in.schema->n, i, sc_str_c(m->column_names[k]));
        if (!dropped[i])
            sc_tree_add(p, &items, sc_tree_column(p, &in, i));
    }
    *ret = sc_tree_project(p, in.rel, items.v, items.n);
    return NULL;
}

/* ---- to() ---- */

static struct sc_error *check_fields(struct sc_df_planner *p, const struct sc_field *from, uint32_t n_from,
                                     const struct sc_type *to);

static struct sc_error *check_field(struct sc_df_planner *p, const struct sc_field *from, const struct sc_field *to,
                                    struct sc_str column) {
    const char *name = SC_F("`" SC_STR_FMT "`", SC_STR_ARG(column));
    if (from->nullable && !to->nullable)
        return SC_ERR(TO_SCHEMA_NULLABLE, {"name", name});
    if (from->type->id == SC_T_STRUCT && to->type->id == SC_T_STRUCT)
        return check_fields(p, from->type->fields, from->type->n_fields, to->type);
    if (from->type->id == to->type->id && to->type->n_fields) {
        for (uint32_t i = 0; i < to->type->n_fields; i++)
            SC_TRY(check_field(p, &from->type->fields[i], &to->type->fields[i], column));
        return NULL;
    }
    if (sc_can_store(from->type, to->type))
        return NULL;
    return SC_ERR(TO_SCHEMA_TYPE, {"name", name}, {"type", SC_F("\"%s\"", sc_type_sql(&p->scratch, from->type))},
                  {"expectedType", SC_F("\"%s\"", sc_type_sql(&p->scratch, to->type))});
}

static struct sc_error *check_fields(struct sc_df_planner *p, const struct sc_field *from, uint32_t n_from,
                                     const struct sc_type *to) {
    for (uint32_t i = 0; i < to->n_fields; i++) {
        const struct sc_field *wanted = &to->fields[i];
        const char *name = SC_F("`" SC_STR_FMT "`", SC_STR_ARG(wanted->name));
        uint32_t k = sc_plan_find_field(p, from, n_from, wanted->name);
        if (k == n_from && !wanted->nullable)
            return SC_ERR(COLUMN_NOT_FOUND_BARE, {"objectName", name});
        if (k == n_from)
            continue;
        if (sc_plan_find_field(p, from + k + 1, n_from - k - 1, wanted->name) < n_from - k - 1)
            return SC_ERR(AMBIGUOUS_REFERENCE, {"name", name}, {"referenceNames", SC_F("[%s, %s]", name, name)});
        SC_TRY(check_field(p, &from[k], wanted, wanted->name));
    }
    return NULL;
}

struct sc_error *sc_plan_to_schema(struct sc_df_planner *p, const Connect__ToSchema *m, const struct sc_ast_rel **ret) {
    struct sc_plan_input in;
    struct sc_tree_list items = {0};
    const struct sc_type *to;
    SC_TRY(sc_plan_input(p, m->input, &in));
    SC_TRY(sc_plan_type(p, m->schema, &to));
    if (to->id != SC_T_STRUCT)
        return sc_plan_invalid("the schema of to() is not a struct");
    SC_TRY(check_fields(p, in.schema->fields, in.schema->n, to));
    for (uint32_t i = 0; i < to->n_fields; i++) {
        const struct sc_field *wanted = &to->fields[i];
        uint32_t k = sc_plan_find_field(p, in.schema->fields, in.schema->n, wanted->name);
        sc_tree_expr x = sc_tree_null(p, wanted->type);
        if (k < in.schema->n)
            x = sc_plan_conform(p, sc_tree_column(p, &in, k), in.schema->fields[k].nullable, in.schema->fields[k].type,
                                wanted->type);
        x = sc_tree_cast(p, x, wanted->type);
        bool declares = wanted->metadata.n || wanted->comment.n;
        sc_tree_add(p, &items, declares ? sc_tree_alias_as(p, x, wanted) : sc_tree_alias(p, x, wanted->name));
    }
    *ret = sc_tree_project(p, in.rel, items.v, items.n);
    return NULL;
}

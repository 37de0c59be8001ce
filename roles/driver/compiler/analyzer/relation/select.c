/* One SELECT block: FROM, WHERE, select list, GROUP BY, HAVING, DISTINCT and the ORDER BY that belongs to it. Everything is
 * resolved over the FROM first; then, when there are aggregates, rewritten over the groups. */
#include "relation.h"
#include "roles/common/expr/expr_index.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"
#include "roles/driver/compiler/analyzer/functions/functions.h"
#include "roles/driver/compiler/analyzer/types/types.h"

struct block {
    struct sc_an *an;
    const struct sc_around *around;
    const struct sc_ast_select *s;
    const struct sc_ast_query *q;   /* with the ORDER BY, or NULL */
    struct sc_source from;
    const struct sc_logical *plan;
    SC_VEC(struct sc_item) items;
    struct sc_hash_index *items_by_name;
    struct sc_typed *groups;
    uint32_t n_groups;
    struct sc_sets sets;
    struct sc_source grouped;
    struct sc_typed having, qualify; /* .e NULL: none */
    size_t outer_refs;              /* how many columns of the query around this one had been used before it */
    size_t first_sub;               /* of an->subs */
    struct sc_order_key *keys;      /* n_sort to sort by, then those to partition by */
    uint32_t n_keys, n_sort;
    const char *generator_routine; /* a SQL function in a generator's arguments, which only an aggregation can compute */
    bool aggregated;
    struct sc_time_window time;     /* that rows are grouped by */
    SC_VEC(struct sc_generated) made; /* the select list's generators */
};

static size_t outer_refs(const struct block *b) { return b->around->outer ? b->around->outer->outer_refs.n : 0; }

static struct sc_frame frame(const struct block *b, enum sc_clause clause) {
    return (struct sc_frame){.an = b->an, .around = *b->around, .from = &b->from, .clause = (uint8_t)clause,
                             .n_items = (uint32_t)b->items.n, .items = b->items.v, .grouped = b->n_groups ? &b->grouped : NULL,
                             .select = b->s, .first_sub = b->first_sub, .items_by_name = b->items_by_name};
}

/* Lets names be found in s by an index, until the block is resolved. */
static struct sc_error *index_columns(struct sc_an *an, const struct sc_source *s) {
    if (s->n < SC_HASH_INDEX_MIN) return NULL;
    struct sc_an_indexed *x = SC_NEW(an->a, struct sc_an_indexed);
    SC_TRY_ALLOC(x);
    *x = (struct sc_an_indexed){.cols = s->cols, .n = s->n, .up = an->indexed};
    an->indexed = x;
    return NULL;
}

/* ---- resolving ---------------------------------------------------------------------------------------------------------------------------- */

static struct sc_error *from(struct block *b) {
    SC_TRY(sc_an_hinted_from(b->an, b->around, b->s, &b->from));
    b->plan = b->from.plan;
    return index_columns(b->an, &b->from);
}

static struct sc_error *where(struct block *b) {
    struct sc_frame f = frame(b, SC_CL_WHERE);
    struct sc_typed x;
    if (!b->s->where) return NULL;
    SC_TRY(sc_an_condition(&f, b->s->where, &x));
    SC_TRY(sc_an_no_aggregates(b->an, &x, SC_CL_WHERE));
    SC_TRY(sc_an_widen(b->an, &b->from, &b->plan));
    return sc_an_filter(b->an, b->plan, x.e, &b->plan);
}

static struct sc_error *time_windows(struct block *b) {
    struct sc_frame f = frame(b, SC_CL_WHERE);
    return b->time.column.id ? NULL : sc_an_time_windows(&f, b->s, b->q, &b->from, &b->plan, &b->time);
}

static struct sc_error *star(struct block *b, struct sc_frame *f, const struct sc_ast_expr *x) {
    const struct sc_column **cols;
    struct sc_typed *fields;
    uint32_t n;
    bool is_struct;
    SC_TRY(sc_an_struct_star(f, x, &n, &fields, &is_struct));
    for (uint32_t i = 0; is_struct && i < n; i++) {
        struct sc_item item = {fields[i], sc_label_str(b->an->a, fields[i].label)};
        SC_TRY_ALLOC(item.name.p);
        SC_TRY_ALLOC(sc_vec_push(b->an->a, &b->items, item));
    }
    if (is_struct) return NULL;
    SC_TRY(sc_an_star(f, x, &n, &cols));
    const struct sc_ast_expr *other = x->n_args ? x->args[0] : NULL;
    bool replaced = !other;
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_attr *a = &cols[i]->attr;
        if (other && sc_an_name_eq(b->an, a->name, other->name.parts[0])) {
            struct sc_item item = {.name = other->name.parts[0]};
            SC_TRY(sc_an_expr(f, other, &item.x));
            SC_TRY_ALLOC(sc_vec_push(b->an->a, &b->items, item));
            replaced = true;
            continue;
        }
        struct sc_item item = {{.e = sc_an_column(b->an, a), .label = sc_label_text(b->an->a, a->name), .at = x->at}, a->name};
        if (!item.x.e || !item.x.label) return sc_error_no_memory();
        SC_TRY(sc_an_except_fields(f, x, cols[i], &item.x.e));
        SC_TRY_ALLOC(sc_vec_push(b->an->a, &b->items, item));
    }
    if (!replaced && b->s->pipe != SC_PIPE_SET) { /* withColumn() */
        struct sc_item item = {.name = other->name.parts[0], .aliased = true};
        SC_TRY(sc_an_expr(f, other, &item.x));
        SC_TRY_ALLOC(sc_vec_push(b->an->a, &b->items, item));
        return NULL;
    }
    if (!replaced) return sc_an_not_found(b->an, f->from, &(struct sc_ast_expr){.name = other->name, .at = other->at});
    return NULL;
}

static struct sc_error *generator(struct block *b, struct sc_frame *f, const struct sc_ast_expr *x) {
    struct sc_generated g;
    SC_TRY(sc_an_select_generator(f, x, &g));
    SC_TRY_ALLOC(sc_vec_push(b->an->a, &b->made, g));
    for (size_t i = 0; i < g.cols.n; i++) {
        g.cols.v[i].list = g.list;
        SC_TRY_ALLOC(sc_vec_push(b->an->a, &b->items, g.cols.v[i]));
    }
    return NULL;
}

/* A cast of a column is named after the column, a field of a column after the field. */
static const struct sc_label *shown(struct sc_arena *a, const struct sc_ast_expr *x, const struct sc_typed *t) {
    bool column = x->kind == SC_A_CAST && x->args[0]->kind == SC_A_COLUMN;
    if (t->shown) return t->shown;
    struct sc_str path = sc_an_path_name(x);
    if (path.n) return sc_label_text(a, path);
    bool field = t->e->kind == SC_X_CALL && (t->e->fn == SC_F_FIELD || t->e->fn == SC_F_ITEM);
    if (x->kind == SC_A_COLUMN && x->name.n && (t->e->kind == SC_X_COLUMN || t->e->kind == SC_X_OUTER || field))
        return sc_label_text(a, x->name.parts[x->name.n - 1]);
    if (column && t->e->kind == SC_X_CAST && t->e->args[0]->kind == SC_X_OUTER) return sc_label_text(a, t->e->args[0]->name);
    bool nested = column && x->type->id >= SC_T_ARRAY && x->type->id <= SC_T_STRUCT; /* its label is the column's */
    return column && !nested ? t->label->parts[1].sub : t->label;
}

/* In a DataFrame, any number of casts keep the name of a column or an alias, but not that of a field. */
static const struct sc_label *shown_in_dataframe(struct sc_arena *a, const struct sc_ast_expr *x,
                                                 const struct sc_typed *t) {
    const struct sc_ast_expr *operand = x;
    const struct sc_expr *e = t->e;
    while (operand->kind == SC_A_CAST)
        operand = operand->args[0];
    if (operand == x || (operand->kind != SC_A_ALIAS && operand->kind != SC_A_COLUMN) || !operand->name.n)
        return shown(a, x, t);
    while (e->kind == SC_X_CAST)
        e = e->args[0];
    if (operand->kind == SC_A_COLUMN && e->kind == SC_X_CALL && e->fn == SC_F_FIELD)
        return t->label;
    return sc_label_text(a, operand->name.parts[operand->name.n - 1]);
}

/* Does Spark make a name for it? Literals, columns, parts and casts of them have names of their own. */
static bool is_unnamed(const struct sc_ast_expr *x, struct sc_str name) {
    const struct sc_ast_expr *arg = x->kind == SC_A_CALL && x->n_args == 1 ? x->args[0] : NULL;
    if (arg && arg->kind == SC_A_COLUMN && arg->name.n && sc_str_eq(name, arg->name.parts[arg->name.n - 1])) return false; /* decimal(a): a cast */
    if (x->kind == SC_A_CAST) return x->args[0]->kind != SC_A_COLUMN;
    while (x->kind == SC_A_FIELD || x->kind == SC_A_SUBSCRIPT) x = x->args[0];
    bool word = x->kind == SC_A_CALL && x->form == SC_FORM_KEYWORD && !x->n_args; /* CURRENT_DATE */
    return !word && x->kind != SC_A_COLUMN && x->kind != SC_A_LITERAL && x->kind != SC_A_TYPED_TEXT && x->kind != SC_A_ALIAS && x->kind != SC_A_PARAM;
}

/* SELECT a, FROM t: parsed as a column `from` that is called t. */
static bool ends_in_comma(const struct sc_ast_select *s) {
    const struct sc_ast_expr *x = s->n_items > 1 && !s->from ? s->items[s->n_items - 1] : NULL;
    if (x && x->kind == SC_A_ALIAS) x = x->args[0];
    return x && x->kind == SC_A_COLUMN && x->name.n == 1 && !x->name.quoted && sc_str_ieqc(x->name.parts[0], "from");
}

static struct sc_error *several_names(struct sc_frame *f, const struct sc_ast_expr *x) {
    struct sc_typed t;
    SC_TRY(sc_an_expr(f, x->args[0], &t));
    return sc_error_at(SC_ERR(SEVERAL_ALIASES, {"names", sc_an_quote(f->an, x->name.parts, x->name.n)}, {"expr", sc_an_sql(f->an, t.label)}), x->at);
}

static struct sc_error *items(struct block *b) {
    if (ends_in_comma(b->s)) return sc_error_at(SC_ERR(TRAILING_COMMA, {NULL, NULL}), b->s->items[b->s->n_items - 1]->at);
    for (uint32_t i = 0; i < b->s->n_items; i++) {
        const struct sc_ast_expr *x = b->s->items[i];
        struct sc_frame f = frame(b, SC_CL_SELECT);
        struct sc_item item = {0};
        if (x->kind == SC_A_STAR) {
            SC_TRY(star(b, &f, x));
            continue;
        }
        if (sc_an_is_generator(x)) {
            SC_TRY(generator(b, &f, x));
            if (f.routine) b->generator_routine = f.routine;
            b->aggregated |= f.has_aggregate;
            continue;
        }
        if (x->kind == SC_A_ALIAS && x->name.n != 1) return several_names(&f, x);
        if (b->s->pipe == SC_PIPE_AGGREGATE && i < b->s->n_pipe_groups && sc_an_is_position(b->an, x)) SC_TRY(sc_an_input_position(&f, x, &item.x));
        else SC_TRY(sc_an_expr(&f, x, &item.x));
        item.name = x->kind == SC_A_ALIAS ? x->name.parts[0] : sc_label_str(b->an->a, (b->s->dataframe ? shown_in_dataframe : shown)(b->an->a, x, &item.x));
        SC_TRY_ALLOC(item.name.p);
        item.aliased = x->kind == SC_A_ALIAS;
        item.declared = item.aliased && x->more ? x->more->declared : NULL;
        if (b->s->deduplicates && item.declared) SC_TRY(sc_an_declare(b->an, item.x.e->type, item.declared->nullable, &item.x.e));
        item.lateral = f.has_lateral;
        item.unnamed = is_unnamed(x, item.name);
        SC_TRY_ALLOC(sc_vec_push(b->an->a, &b->items, item));
        b->aggregated |= f.has_aggregate;
    }
    return NULL;
}

static bool any_window(const struct block *b) {
    bool any = b->qualify.e && sc_an_has_window(b->qualify.e);
    for (size_t i = 0; i < b->items.n; i++) any |= sc_an_has_window(b->items.v[i].x.e);
    return any;
}

/* HAVING and QUALIFY take numbers for truth values, as Spark's parser casts what is no predicate. */
static struct sc_error *truth(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret) {
    SC_TRY(sc_an_expr(f, x, ret));
    return sc_an_explicit_cast(f, ret, sc_type_of(SC_T_BOOLEAN), f->an->types.ansi ? SC_ANSI : SC_LEGACY, ret->label);
}

static struct sc_error *qualify(struct block *b) {
    struct sc_frame f = frame(b, SC_CL_QUALIFY);
    if (!b->s->qualify) return NULL;
    SC_TRY(truth(&f, b->s->qualify, &b->qualify));
    struct sc_error_place at = b->qualify.at;
    if (!any_window(b)) return sc_error_at(SC_ERR(QUALIFY_WITHOUT_WINDOW, {NULL, NULL}), at);
    return f.has_aggregate && !b->aggregated ? sc_error_at(SC_ERR(QUALIFY_AGGREGATE, {"aggregateExpr", sc_an_sql(b->an, b->qualify.label)}), at) : NULL;
}

static bool visit_not_grouping(const struct sc_expr *e, void *ctx) {
    (void)ctx;
    return e->kind != SC_X_CALL || (e->fn != SC_F_GROUPING && e->fn != SC_F_GROUPING_ID);
}

/* |> EXTEND and SET compute row by row, |> AGGREGATE must aggregate. */
static struct sc_error *check_pipe(struct block *b) {
    static const char *const clauses[] = {[SC_PIPE_EXTEND] = "EXTEND", [SC_PIPE_SET] = "SET"};
    bool aggregates = b->s->pipe == SC_PIPE_AGGREGATE;
    for (size_t i = aggregates ? b->s->n_pipe_groups : 0; i < b->items.n && b->s->pipe && b->s->pipe != SC_PIPE_SELECT; i++) {
        const struct sc_typed *x = &b->items.v[i].x;
        if (aggregates && sc_an_has_window(x->e)) return sc_error_at(SC_ERR(PIPE_AGGREGATE_CASE, {"case", "window functions"}), x->at);
        if (aggregates && !sc_expr_walk(x->e, visit_not_grouping, NULL)) return sc_error_at(SC_ERR(PIPE_AGGREGATE_CASE, {"case", "grouping() or grouping_id()"}), x->at);
        if (sc_an_has_aggregate(x->e) == aggregates) continue;
        const char *sql = sc_an_sql(b->an, x->label);
        if (aggregates) return sc_error_at(SC_ERR(PIPE_NO_AGGREGATE, {"expr", sql}), x->at);
        return sc_error_at(SC_ERR(PIPE_AGGREGATE, {"expr", sql}, {"clause", clauses[b->s->pipe]}), x->at);
    }
    return NULL;
}

static struct sc_error *groups(struct block *b) {
    struct sc_frame f = frame(b, SC_CL_GROUP);
    bool having_groups = b->s->having && !sc_an_setting(b->an, "spark.sql.legacy.parser.havingWithoutGroupByAsWhere", false);
    b->aggregated |= b->s->has_group || having_groups;
    if (!b->s->has_group) return NULL;
    SC_TRY(sc_an_groups(&f, b->s, &b->groups, &b->n_groups, &b->sets));
    for (uint32_t i = 0; i < b->n_groups; i++) {
        const struct sc_expr *e = b->groups[i].e;
        bool shown = e->kind != SC_X_SUBQUERY || e->sub->kind != SC_SUB_SCALAR || !sc_an_is_correlated(b->an, e);
        for (size_t k = 0; k < b->items.n && !shown; k++) shown = sc_expr_eq(b->items.v[k].x.e, e);
        if (!shown) return sc_error_at(SC_ERR(SCALAR_SUBQUERY_GROUP, {"treeNode", sc_an_sql(b->an, b->groups[i].label)}), b->groups[i].at);
    }
    SC_TRY_ALLOC(b->grouped.cols = SC_NEW_N(b->an->a, struct sc_column, b->from.n));
    uint64_t *keys = SC_NEW_N(b->an->a, uint64_t, SC_BITS_WORDS(b->an->next_id));
    SC_TRY_ALLOC(keys);
    for (uint32_t i = 0; i < b->n_groups; i++)
        if (b->groups[i].e->kind == SC_X_COLUMN) sc_bit_set(keys, b->groups[i].e->col);
    for (uint32_t i = 0; i < b->from.n; i++)
        if (sc_bit(keys, b->from.cols[i].attr.id)) b->grouped.cols[b->grouped.n++] = b->from.cols[i];
    return index_columns(b->an, &b->grouped);
}

/* GROUPING SETS ((), ()): Spark finds grouping_id() only in the select list. */
static bool has_only_empty_sets(const struct block *b) { return b->sets.n > 1 && !b->n_groups; }

static struct sc_error *having(struct block *b) {
    struct sc_frame f = frame(b, SC_CL_HAVING);
    if (!b->s->having) return NULL;
    SC_TRY(truth(&f, b->s->having, &b->having));
    if (has_only_empty_sets(b)) SC_TRY(sc_an_no_grouping(&b->having));
    return b->aggregated ? NULL : sc_an_no_aggregates(b->an, &b->having, SC_CL_WHERE);
}

/* Behind DISTINCT only what is selected can be sorted by: its columns under the names of their tables, the rest by its aliases. */
static struct sc_error *distinct_only(const struct block *b, struct sc_source *ret) {
    *ret = (struct sc_source){.cols = SC_NEW_N(b->an->a, struct sc_column, b->from.n)};
    SC_TRY_ALLOC(ret->cols);
    const struct sc_names names = SC_NAMES(b->items.v, b->items.n, name);
    for (uint32_t i = 0; i < b->from.n; i++) {
        const struct sc_column *c = &b->from.cols[i];
        bool shown = false;
        for (uint32_t k = sc_names_first(b->an->a, b->items_by_name, names, c->attr.name); k < names.n && !shown; k = sc_names_next(b->items_by_name, names, k))
            shown = b->items.v[k].x.e->kind == SC_X_COLUMN && b->items.v[k].x.e->col == c->attr.id && sc_str_eq(b->items.v[k].name, c->attr.name);
        if (shown) ret->cols[ret->n++] = *c;
    }
    return index_columns(b->an, ret);
}

/* Does e have an aggregate or a column that the select list has not? */
static bool takes_more(const struct block *b, const struct sc_expr *e) {
    for (size_t i = 0; i < b->items.n; i++)
        if (sc_expr_eq(b->items.v[i].x.e, e) || sc_an_alike(b->items.v[i].x.e, e)) return false;
    if (e->kind == SC_X_AGG || e->kind == SC_X_COLUMN) return true;
    for (uint32_t i = 0; i < e->n_args; i++)
        if (takes_more(b, e->args[i])) return true;
    return false;
}

/* Behind window functions, or a HAVING that takes more than the select list has, Spark's ORDER BY no longer reaches the aggregation:
 * it sees the select list and the columns that are grouped by, and can compute no aggregate. */
static bool hides_aggregation(const struct block *b) {
    return b->aggregated && (any_window(b) || (b->having.e && takes_more(b, b->having.e)));
}

static struct sc_error *no_aggregate_keys(const struct block *b) {
    for (uint32_t i = 0; i < b->n_keys; i++) /* grouping() counts as an aggregate, so the others may come from aliases */
        if (sc_an_has_grouping(b->keys[i].x.e)) return NULL;
    for (uint32_t i = 0; i < b->n_keys; i++) {
        const struct sc_typed *x = &b->keys[i].x;
        if (i >= b->q->n_order || b->q->order[i].expr->kind == SC_A_COLUMN || b->q->order[i].expr->kind == SC_A_LITERAL || !sc_an_has_aggregate(x->e)) continue;
        uint32_t kinds = 0;
        sc_an_walk(x->e, sc_an_visit_kind, &kinds);
        if (!b->s->distinct || !(kinds & 1u << SC_X_COLUMN)) return sc_error_at(SC_ERR(NOT_IN_OPERATOR, {"invalidExprSqls", sc_an_sql(b->an, x->label)}), x->at);
        return sc_error_at(SC_ERR(COLUMN_NOT_FOUND, {"objectName", sc_an_sql(b->an, x->label)}, {"proposal", "the select list's columns"}), x->at);
    }
    return NULL;
}

static struct sc_error *order(struct block *b) {
    struct sc_frame f = frame(b, SC_CL_ORDER);
    struct sc_source shown;
    if (!b->q || (!b->q->n_order && !b->q->order_all)) return NULL;
    if (b->s->distinct) {
        SC_TRY(distinct_only(b, &shown));
        f.from = &shown;
        f.grouped = NULL;
    }
    const bool is_hidden = b->s->distinct || hides_aggregation(b);
    if (is_hidden && !b->s->distinct) f.from = &b->grouped;
    SC_TRY(sc_an_order_keys(&f, b->q, &b->keys, &b->n_keys));
    for (uint32_t i = 0; i < b->n_keys && (!b->sets.n || has_only_empty_sets(b)); i++) SC_TRY(sc_an_no_grouping(&b->keys[i].x));
    if (f.has_aggregate && !b->aggregated)
        return sc_error_at(SC_ERR(NOT_IN_OPERATOR, {"invalidExprSqls", sc_an_sql(b->an, b->keys[0].x.label)}), b->keys[0].x.at);
    return f.has_aggregate && is_hidden ? no_aggregate_keys(b) : NULL;
}

static struct sc_error *partition_keys(struct block *b) {
    struct sc_frame f = frame(b, SC_CL_ORDER);
    struct sc_source shown;
    b->n_sort = b->n_keys;
    if (!b->s->n_hints && !b->s->repartition && !(b->q && b->q->n_distribute))
        return NULL;
    if (b->s->distinct) {
        SC_TRY(distinct_only(b, &shown));
        f.from = &shown;
        f.grouped = NULL;
    }
    return sc_an_partition_keys(&f, b->s, b->q, &b->keys, &b->n_keys);
}

/* Outer references count from the top of the plan down: those of HAVING first, then the select list's, WHERE's and the FROM's. */
static struct sc_error *sort_outer(struct block *b, const size_t *parts, uint32_t n) {
    struct sc_frame *o = b->around->outer;
    if (!o || parts[n] == parts[0]) return NULL;
    size_t total = parts[n] - parts[0], k = 0;
    const struct sc_expr **copy = SC_NEW_N(b->an->a, const struct sc_expr *, total);
    SC_TRY_ALLOC(copy);
    for (uint32_t i = n; i-- > 0;)
        for (size_t j = parts[i]; j < parts[i + 1]; j++) copy[k++] = o->outer_refs.v[j];
    memcpy(o->outer_refs.v + parts[0], copy, total * sizeof *copy);
    return NULL;
}

/* Of the query around this one, WHERE and a plain select list may use columns, but not groups, aggregates and windows. */
static struct sc_error *check_outer(const struct block *b) {
    if (!b->around->outer) return NULL;
    for (size_t i = 0; i < b->items.n; i++) {
        struct sc_typed x = b->items.v[i].x;
        if (b->items.v[i].list) x.e = b->items.v[i].list;
        if (b->aggregated || sc_an_has_window(x.e)) SC_TRY(sc_an_no_outer(b->an, &x));
    }
    for (uint32_t i = 0; i < b->n_groups; i++) SC_TRY(sc_an_no_outer(b->an, &b->groups[i]));
    if (b->sets.n > 1 && b->around->outer->outer_refs.n > b->outer_refs)
        return sc_error_at(SC_ERR(OUTER_NOT_ALLOWED, {"treeNode", "GROUPING SETS"}), b->groups[0].at);
    return NULL;
}

/* ---- building ------------------------------------------------------------------------------------------------------------------------------- */

struct drawn {
    const struct sc_expr *e, *column;
};

static bool is_other(const struct sc_expr *e, void *drawn) { return !sc_expr_same_value(e, ((struct drawn *)drawn)->e); }

static const struct sc_expr *as_drawn(struct sc_arena *a, const struct sc_expr *e, void *drawn) {
    (void)a;
    return is_other(e, drawn) ? e : ((struct drawn *)drawn)->column;
}

static struct sc_error *use_drawn(struct block *b, struct drawn *d, struct sc_typed *x) {
    if (x->e) SC_TRY_ALLOC(x->e = sc_expr_map(b->an->a, x->e, as_drawn, d));
    return NULL;
}

/* An alias is written out where it is used, but each copy of rand() would draw its own numbers. So such items become columns of the plan:
 * those that the condition uses, or without one those that later items and sort keys do. */
static struct sc_error *draw_once(struct block *b, const struct sc_typed *condition) {
    for (size_t i = 0; i < b->items.n; i++) {
        struct drawn d = {b->items.v[i].x.e};
        if (!b->items.v[i].aliased || sc_expr_is_deterministic(d.e)) continue;
        bool used = condition && !sc_expr_walk(condition->e, is_other, &d);
        for (size_t k = i + 1; !condition && !used && k < b->items.n; k++) used = !sc_expr_walk(b->items.v[k].x.e, is_other, &d);
        for (uint32_t k = 0; !condition && !used && k < b->n_keys; k++) used = !sc_expr_walk(b->keys[k].x.e, is_other, &d);
        if (!used) continue;
        struct sc_attr attr = sc_an_attr(b->an, b->items.v[i].name, d.e->type, d.e->nullable);
        SC_TRY(sc_an_add_column(b->an, b->plan->n_out, &attr, d.e, &b->plan));
        SC_TRY_ALLOC(d.column = sc_an_column(b->an, &attr));
        for (size_t k = i; k < b->items.n; k++) SC_TRY(use_drawn(b, &d, &b->items.v[k].x));
        for (uint32_t k = 0; k < b->n_keys; k++) SC_TRY(use_drawn(b, &d, &b->keys[k].x));
        SC_TRY(use_drawn(b, &d, &b->having));
        SC_TRY(use_drawn(b, &d, &b->qualify));
    }
    return NULL;
}

static bool visit_not_generated(const struct sc_expr *e, void *ctx) {
    const struct block *b = ctx;
    for (size_t i = 0; e->kind == SC_X_COLUMN && i < b->made.n; i++)
        for (uint32_t k = 0; k < b->made.v[i].n_own; k++)
            if (b->made.v[i].own[k].id == e->col) return false;
    for (size_t i = b->first_sub; e->kind == SC_X_SUBQUERY && b->made.n && i < b->an->subs.n; i++)
        for (uint32_t k = 0; b->an->subs.v[i].sub->plan == e->sub->plan && k < b->an->subs.v[i].n_refs; k++)
            if (!visit_not_generated(b->an->subs.v[i].refs[k], ctx)) return false;
    return true;
}

static struct sc_error *filter_by(struct block *b, const struct sc_typed *condition) {
    SC_TRY(draw_once(b, condition));
    return sc_an_filter(b->an, b->plan, condition->e, &b->plan);
}

/* A HAVING condition. One that names what a generator makes waits until `generated`. */
static struct sc_error *keep_where(struct block *b, const struct sc_typed *condition, bool generated) {
    if (!condition->e || sc_an_walk(condition->e, visit_not_generated, b) == generated) return NULL;
    return filter_by(b, condition);
}

static struct sc_error *aggregate(struct block *b) {
    struct sc_grouping g = {.an = b->an, .above = b->made.v, .sets = b->sets.n ? &b->sets : NULL, .time = &b->time};
    if (!b->aggregated) return b->made.n ? sc_an_no_routine(b->generator_routine, "the arguments of a generator", b->made.v[0].at) : NULL;
    SC_TRY(sc_an_no_rounds(b->an, b->plan, b->items.n ? b->items.v[0].x.at : (struct sc_error_place){0}));
    SC_TRY(sc_an_group_by(&g, b->groups, b->n_groups));
    if (b->made.n > 1) {
        const char *both = sc_arena_printf(b->an->a, "%s, %s", sc_an_sql(b->an, b->made.v[0].label), sc_an_sql(b->an, b->made.v[1].label));
        return sc_error_at(SC_ERR(GENERATOR_SEVERAL, {"num", SC_F("%zu", b->made.n)}, {"generators", both}), b->made.v[1].at);
    }
    for (size_t i = 0; i < b->items.n; i++) {
        const struct sc_item *item = &b->items.v[i];
        if (!item->list && !sc_an_walk(item->x.e, visit_not_generated, b)) /* Spark computes the other items before the generator */
            return sc_an_not_found(b->an, &b->from, &(struct sc_ast_expr){.name = {.n = 1, .parts = &b->made.v[0].cols.v[0].name}, .at = item->x.at});
        struct sc_error *e = sc_an_regroup(&g, &b->items.v[i].x);
        if (e && (e->cls == SC_E_NO_GROUP_BY || e->cls == SC_E_SCALAR_SUBQUERY_UNGROUPED) && b->s->group_all && !b->n_groups) { /* a + sum(b): is a a group? */
            sc_error_free(e);
            return sc_error_at(SC_ERR(UNRESOLVED_ALL_IN_GROUP_BY, {NULL, NULL}), b->items.v[i].x.at);
        }
        if (e) return e;
    }
    if (b->made.n) {
        struct sc_typed list = {.e = b->made.v[0].list, .label = b->made.v[0].label, .at = b->made.v[0].at};
        SC_TRY(sc_an_regroup(&g, &list));
        b->made.v[0].list = list.e;
    }
    for (uint32_t i = 0; i < b->n_groups; i++)
        if (sc_an_has_window(b->groups[i].e)) return sc_error_at(SC_ERR(NOT_IN_OPERATOR, {"invalidExprSqls", sc_an_sql(b->an, b->groups[i].label)}), b->groups[i].at);
    g.after = true;
    if (b->qualify.e) SC_TRY(sc_an_regroup(&g, &b->qualify));
    if (b->having.e) SC_TRY(sc_an_regroup(&g, &b->having));
    for (uint32_t i = 0; i < b->n_keys; i++) SC_TRY(sc_an_regroup(&g, &b->keys[i].x));
    SC_TRY(sc_an_aggregate(&g, b->plan, &b->plan));
    return keep_where(b, &b->having, false);
}

/* A window function inside a generator's argument is computed first. */
static struct sc_error *generate(struct block *b) {
    for (size_t i = 0; i < b->made.n; i++) {
        struct sc_typed list = {.e = b->made.v[i].list, .at = b->made.v[i].at};
        if (b->an->n_rounds && sc_an_has_window(list.e)) SC_TRY(sc_an_no_rounds(b->an, b->plan, list.at));
        SC_TRY(sc_an_windows(b->an, b->plan, (struct sc_typed *[]){&list}, 1, &b->plan));
        b->made.v[i].list = list.e;
    }
    for (size_t i = 0; i < b->made.n; i++) SC_TRY(sc_an_generate(b->an, b->plan, &b->made.v[i], &b->plan));
    return b->aggregated ? keep_where(b, &b->having, true) : NULL;
}

static struct sc_error *windows(struct block *b) {
    size_t n = b->items.n + b->n_keys;
    struct sc_typed **xs = SC_NEW_N(b->an->a, struct sc_typed *, n + 2);
    bool filters_rows = b->having.e && !b->aggregated; /* spark.sql.legacy.parser.havingWithoutGroupByAsWhere */
    SC_TRY_ALLOC(xs);
    for (size_t i = 0; i < n; i++) xs[i] = i < b->items.n ? &b->items.v[i].x : &b->keys[i - b->items.n].x;
    if (b->qualify.e) xs[n++] = &b->qualify;
    if (filters_rows) xs[n++] = &b->having;
    if (b->an->n_rounds && any_window(b)) SC_TRY(sc_an_no_rounds(b->an, b->plan, xs[0]->at));
    SC_TRY(sc_an_windows(b->an, b->plan, xs, n, &b->plan));
    if (filters_rows) SC_TRY(filter_by(b, &b->having));
    return b->qualify.e ? filter_by(b, &b->qualify) : NULL;
}

struct outputs { /* sort keys over the select list's columns */
    struct sc_arena *a;
    const struct sc_expr *const *exprs;
    const struct sc_attr *out;
    uint32_t n;
    struct sc_hash_index *index; /* of exprs */
};

/* The expression over the output; NULL when it needs more, or when memory is exhausted. */
static const struct sc_expr *over_output(const struct outputs *o, const struct sc_expr *e) {
    uint32_t at = e->kind == SC_X_LITERAL ? o->n : sc_expr_find(o->a, o->index, o->exprs, o->n, e);
    if (at < o->n) return sc_expr_column(o->a, o->out[at].id, e->type, e->nullable, o->out[at].name);
    if (e->kind == SC_X_LITERAL || e->kind == SC_X_OUTER) return e;
    if (e->kind == SC_X_COLUMN || e->kind == SC_X_SUBQUERY) return NULL;
    const struct sc_expr **args = SC_NEW_N(o->a, const struct sc_expr *, e->n_args);
    struct sc_expr *copy = SC_NEW(o->a, struct sc_expr);
    if (!args || !copy) return NULL;
    for (uint32_t i = 0; i < e->n_args; i++)
        if (!(args[i] = over_output(o, e->args[i]))) return NULL;
    *copy = *e;
    copy->args = args;
    return copy;
}

/* The first column of the FROM that may have this attribute id. */
static uint32_t first_with_id(const struct block *b, struct sc_hash_index *by_id, uint32_t id) {
    if (b->from.n < SC_HASH_INDEX_MIN) return 0;
    while (by_id->n < b->from.n)
        if (!sc_hash_index_add(b->an->a, by_id, b->from.cols[by_id->n].attr.id)) return 0;
    return sc_hash_index_first(by_id, id);
}

/* A column that is passed on under its name keeps that of its table. */
static struct sc_column shown_column(const struct block *b, const struct sc_attr *out, const struct sc_expr *e,
                                     uint32_t position, struct sc_hash_index *by_id) {
    struct sc_column c = {.attr = *out, .same = e->kind == SC_X_COLUMN ? e->col : out->id};
    bool in_place = position < b->from.n && b->from.cols[position].attr.id == e->col &&
                    sc_str_eq(b->from.cols[position].attr.name, out->name);
    if (e->kind == SC_X_CALL && e->fn == SC_F_FIELD && e->args[0]->type->id == SC_T_STRUCT)
        c.attr.declared = &e->args[0]->type->fields[e->col];
    if (e->kind != SC_X_COLUMN) return c;
    for (uint32_t i = in_place ? position : first_with_id(b, by_id, e->col); i < b->from.n; i = by_id->n == b->from.n ? sc_hash_index_next(by_id, i) : i + 1) {
        const struct sc_column *from = &b->from.cols[i];
        if (from->attr.id != e->col) continue;
        c.attr.declared = from->attr.declared;
        bool is_itself = !b->items.v[position].aliased && sc_an_name_eq(b->an, from->attr.name, out->name);
        if (is_itself) {
            c.same = from->same;
            c.identity = from->identity;
            c.is_replacement = from->is_replacement;
        } else if (!sc_str_eq(from->attr.name, out->name)) continue;
        c.attr.unnamed = from->attr.unnamed;
        memcpy(c.qualifier, from->qualifier, sizeof c.qualifier);
        c.n_qualifier = from->n_qualifier;
        break;
    }
    return c;
}

/* The select list, and behind it sort keys that it does not have. */
static struct sc_error *project(struct block *b, struct sc_source *ret) {
    struct sc_an *an = b->an;
    uint32_t n = (uint32_t)b->items.n, all = n;
    const bool asks_hidden = an->asks_origin || an->asks_metadata_columns;
    size_t room = (size_t)n + b->n_keys + (asks_hidden ? b->from.n : 0);
    const struct sc_expr **exprs = SC_NEW_N(an->a, const struct sc_expr *, room);
    struct sc_attr *out = SC_NEW_N(an->a, struct sc_attr, room);
    ret->cols = SC_NEW_N(an->a, struct sc_column, n);
    if (!exprs || !out || !ret->cols) return sc_error_no_memory();
    uint64_t *used = SC_NEW_N(an->a, uint64_t, SC_BITS_WORDS(an->next_id));
    SC_TRY_ALLOC(used);
    struct sc_hash_index by_id = {0};
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_expr *e = exprs[i] = b->items.v[i].x.e;
        bool passed = e->kind == SC_X_COLUMN && !sc_bit(used, e->col); /* an id stands for one column */
        if (passed) sc_bit_set(used, e->col);
        out[i] = passed ? (struct sc_attr){e->col, b->items.v[i].name, e->type, e->nullable} : sc_an_attr(an, b->items.v[i].name, e->type, e->nullable);
        out[i].unnamed = b->items.v[i].unnamed;
        ret->cols[i] = shown_column(b, &out[i], e, i, &by_id);
        if (b->items.v[i].declared) ret->cols[i].attr.declared = b->items.v[i].declared;
        out[i] = ret->cols[i].attr;
    }
    struct sc_hash_index index = {0};
    for (uint32_t i = 0; i < b->n_keys; i++) {
        struct sc_typed *x = &b->keys[i].x;
        if (sc_expr_find(an->a, &index, exprs, n, x->e) == n) SC_TRY(sc_an_check_sort_key(an, x));
        const struct sc_expr *e = over_output(&(struct outputs){an->a, exprs, out, all, &index}, x->e); /* earlier keys too */
        if (!e && b->s->distinct)
            return sc_error_at(SC_ERR(COLUMN_NOT_FOUND_BARE, {"objectName", sc_an_sql(an, x->label)}), x->at);
        if (!e) {
            exprs[all] = x->e;
            out[all] = sc_an_attr(an, SC_STR("sort key"), x->e->type, x->e->nullable);
            if (x->e->kind == SC_X_COLUMN) out[all] = (struct sc_attr){x->e->col, x->e->name, x->e->type, x->e->nullable};
            SC_TRY_ALLOC(e = sc_an_column(an, &out[all]));
            all++;
        }
        x->e = e;
    }
    ret->n = n;
    ret->n_origin = 0;
    ret->metrics = NULL;
    if (asks_hidden && !b->aggregated && !b->s->distinct) SC_TRY(sc_an_pass_origin(an, &b->from, exprs, out, &all, ret));
    return sc_an_project(an, b->plan, exprs, out, all, &ret->plan);
}

static struct sc_error *resolve_block(struct sc_an *an, const struct sc_around *around, const struct sc_ast_select *s, const struct sc_ast_query *q,
                                      struct sc_source *ret) {
    struct sc_hash_index items_by_name = {0};
    struct block b = {.an = an, .around = around, .s = s, .q = q, .first_sub = an->subs.n, .items_by_name = &items_by_name};
    b.outer_refs = outer_refs(&b);
    size_t refs[5] = {b.outer_refs};
    SC_TRY(from(&b));
    refs[1] = outer_refs(&b);
    if (sc_an_has_time_window(s->where)) SC_TRY(time_windows(&b));
    SC_TRY(where(&b));
    SC_TRY(time_windows(&b));
    refs[2] = outer_refs(&b);
    SC_TRY(items(&b));
    SC_TRY(check_pipe(&b));
    SC_TRY(groups(&b));
    refs[3] = outer_refs(&b);
    SC_TRY(having(&b));
    refs[4] = outer_refs(&b);
    SC_TRY(sort_outer(&b, refs, 4));
    SC_TRY(qualify(&b));
    SC_TRY(order(&b));
    SC_TRY(partition_keys(&b));
    SC_TRY(check_outer(&b));
    SC_TRY(sc_an_widen(an, &b.from, &b.plan));
    sc_an_forget_missing(an, &b.from);
    SC_TRY(sc_an_sessions(an, &b.time, b.groups, b.n_groups, &b.sets, &b.plan));
    SC_TRY(aggregate(&b));
    /* Spark computes windows over a generator's rows, but in an aggregation over the groups. */
    bool windows_first = b.aggregated && (!b.qualify.e || sc_an_walk(b.qualify.e, visit_not_generated, &b));
    if (windows_first) SC_TRY(windows(&b));
    SC_TRY(generate(&b));
    if (!windows_first) SC_TRY(windows(&b));
    SC_TRY(draw_once(&b, NULL));
    SC_TRY(project(&b, ret));
    if (s->distinct) SC_TRY(sc_an_distinct(an, ret->plan, &ret->plan));
    return sc_an_organize(an, s, q, b.keys, b.n_sort, &ret->plan);
}

struct sc_error *sc_an_select(struct sc_an *an, const struct sc_around *around, const struct sc_ast_select *s, const struct sc_ast_query *q,
                              struct sc_source *ret) {
    if (s->with_columns) return sc_an_with_columns(an, around, s, q, ret);
    struct sc_an_indexed *outside = an->indexed;
    struct sc_error *e = resolve_block(an, around, s, q, ret);
    an->indexed = outside;
    return e;
}

/* INSERT: from the columns of a query to those of a table. */
#include "relation.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"
#include "roles/driver/compiler/analyzer/types/items.h"
#include "roles/driver/compiler/analyzer/types/types.h"

/* Where the values of the table's columns come from. */
struct insert {
    struct sc_an *an;
    const struct sc_ast_insert *s;
    const struct sc_target *to;
    const struct sc_ast_expr **fixed; /* per column of the table: what PARTITION (a = 1) says, or NULL */
    uint32_t n_order;                 /* columns of the table that the query's columns go to, one after another */
    uint32_t *order;
    struct sc_hash_index by_name; /* of the columns of the table */
    uint32_t n_vars;              /* parameters of the lambdas around the value that is being arranged */
};

#define NONE UINT32_MAX

static const char *quote(struct insert *x, struct sc_str name) { return sc_an_quote(x->an, &name, 1); }

static uint32_t find(struct insert *x, struct sc_str name) {
    const struct sc_names names = SC_NAMES(x->to->columns, x->to->n, name);
    uint32_t i = (x->an->types.case_sensitive ? sc_names_exact : sc_names_best)(x->an->a, &x->by_name, names, name);
    for (uint32_t k = 0; i == names.n && k < names.n; k++) /* `SIRA` means `sıra`, though their lower cases differ */
        if (sc_an_name_eq(x->an, x->to->columns[k].name, name)) i = k;
    return i < x->to->n ? i : NONE;
}

/* `a`, `b`, c … */
static const char *list_attrs(struct insert *x, const struct sc_source *s) { return sc_an_quote_all(x->an, SC_NAMES(s->cols, s->n, attr.name)); }

static const char *list_columns(struct insert *x) { return sc_an_quote_all(x->an, SC_NAMES(x->to->columns, x->to->n, name)); }

static struct sc_error *not_a_column(struct insert *x, struct sc_str name, struct sc_error_place at) {
    return sc_error_at(SC_ERR(COLUMN_NOT_FOUND, {"objectName", quote(x, name)}, {"proposal", list_columns(x)}), at);
}

/* ---- which column goes where ---- */

/* PARTITION names all of the columns that the table is partitioned by; those without a value come last. */
static struct sc_error *read_partition(struct insert *x) {
    const uint32_t first = x->to->has_checked_partition ? 0 : x->to->n - x->to->n_partition;
    for (uint32_t i = 0; i < x->s->n_partition; i++) {
        const struct sc_ast_partition *p = &x->s->partition[i];
        uint32_t c = find(x, p->name);
        if (c == NONE || c < first) return sc_error_at(SC_ERR(PARTITIONS_NOT_FOUND, {"partitionList", quote(x, p->name)}, {"tableName", x->to->name}), p->at);
        if (p->value && p->value->kind == SC_A_LITERAL && sc_type_is_string(p->value->type) && !p->value->value.s.n)
            return sc_error_at(SC_ERR(PARTITION_VALUE_EMPTY, {"details", SC_F("the PARTITION clause has an empty value for %s", quote(x, p->name))}), p->at);
        x->fixed[c] = p->value;
    }
    if (x->to->has_checked_partition) return NULL;
    for (uint32_t c = first; c + 1 < x->to->n && x->s->n_partition; c++)
        if (!x->fixed[c] && x->fixed[c + 1]) return SC_ERR(DYNAMIC_BEFORE_STATIC, {"partitionColumns", quote(x, x->to->columns[c].name)});
    if (!x->s->n_partition || x->s->n_partition == x->to->n_partition) return NULL;
    return SC_ERR(PARTITION_COLUMNS_MISSING, {"tableName", x->to->name}, {"normalizedPartSpec", quote(x, x->s->partition[0].name)},
                  {"partitionColumns", quote(x, x->to->columns[x->to->n - 1].name)});
}

static struct sc_error *partition_arity(struct insert *x, const char *reason, const char *data) {
    const char *columns = list_columns(x);
    SC_TRY_ALLOC(columns);
    return SC_ERR(INSERT_PARTITION_ARITY, {"tableName", x->to->name}, {"tableColumns", columns}, {"dataColumns", data}, {"reason", reason});
}

static struct sc_error *read_order(struct insert *x) {
    bool *listed = SC_NEW_N(x->an->a, bool, x->to->n);
    SC_TRY_ALLOC(listed);
    for (uint32_t i = 0; i < x->s->n_columns; i++) {
        const struct sc_ast_name *n = &x->s->columns[i];
        struct sc_str name = n->n ? n->parts[n->n - 1] : (struct sc_str){0};
        uint32_t c = find(x, name);
        if (c == NONE) return not_a_column(x, name, n->at);
        if (x->fixed[c]) return partition_arity(x, "a listed column already has a value in the PARTITION clause", "");
        if (listed[c]) return sc_error_at(SC_ERR(COLUMN_EXISTS, {"columnName", quote(x, x->to->columns[c].name)}), n->at);
        listed[c] = true;
        x->order[x->n_order++] = c;
    }
    for (uint32_t c = 0; c < x->to->n && !x->s->n_columns; c++)
        if (!x->fixed[c]) x->order[x->n_order++] = c;
    return NULL;
}

static struct sc_error *check_count(struct insert *x, const struct sc_source *s) {
    if (s->n == x->n_order) return NULL;
    const char *data = list_attrs(x, s), *columns = list_columns(x);
    if (!data || !columns) return sc_error_no_memory();
    const struct sc_param params[] = {{"tableName", x->to->name}, {"tableColumns", columns}, {"dataColumns", data}};
    if (x->s->n_partition && x->n_order < x->to->n && !x->to->has_checked_partition) return partition_arity(x, s->n < x->n_order ? "not enough data columns" : "too many data columns", data);
    return sc_error_new(s->n < x->n_order ? SC_E_INSERT_TOO_FEW_COLUMNS : SC_E_INSERT_TOO_MANY_COLUMNS, params, 3);
}

/* BY NAME: every column of the query has one of its name in the table. */
static struct sc_error *order_by_name(struct insert *x, const struct sc_source *s) {
    if (s->n > x->n_order) return check_count(x, s);
    bool *named = SC_NEW_N(x->an->a, bool, x->to->n);
    SC_TRY_ALLOC(named);
    x->n_order = 0;
    for (uint32_t i = 0; i < s->n; i++) {
        uint32_t c = find(x, s->cols[i].attr.name);
        if (c == NONE || x->fixed[c] || i >= x->to->n)
            return SC_ERR(INSERT_EXTRA_COLUMNS, {"tableName", x->to->name}, {"extraColumns", quote(x, s->cols[i].attr.name)});
        if (named[c]) return SC_ERR(INSERT_AMBIGUOUS_COLUMN, {"tableName", x->to->name}, {"colName", quote(x, x->to->columns[c].name)});
        named[c] = true;
        x->order[x->n_order++] = c;
    }
    return NULL;
}

/* ---- DEFAULT ---- */

static struct sc_error *default_of(struct insert *x, uint32_t column, const struct sc_ast_expr **ret) {
    static const struct sc_type none = {.id = SC_T_VOID};
    struct sc_an *an = x->an;
    struct sc_str sql = x->to->columns[column].default_sql;
    if (!sql.p && x->to->columns[column].is_required)
        return SC_ERR(INSERT_NO_DATA, {"tableName", x->to->name}, {"colName", quote(x, x->to->columns[column].name)});
    if (!sql.p) {
        struct sc_ast_expr *e = SC_NEW(an->a, struct sc_ast_expr);
        SC_TRY_ALLOC(e);
        *e = (struct sc_ast_expr){.kind = SC_A_LITERAL, .depth = 1, .type = &none, .value = {.null = true}};
        *ret = e;
        return NULL;
    }
    struct sc_ast_statement *s;
    size_t end;
    const struct sc_type *t = x->to->columns[column].type;
    bool time = t->id == SC_T_DATE || t->id == SC_T_TIMESTAMP || t->id == SC_T_TIMESTAMP_NTZ; /* whose default may be a text */
    const char *type = time ? sc_type_sql(an->a, t) : "";
    SC_TRY_ALLOC(type);
    const char *text = sc_arena_printf(an->a, time ? "SELECT CAST((" SC_STR_FMT "\n) AS %s)" : "SELECT " SC_STR_FMT "%s", SC_STR_ARG(sql), type);
    SC_TRY_ALLOC(text);
    SC_TRY(sc_parse(an->a, an->env->conf, sc_str_c(text), 0, &s, &end));
    *ret = s->query->body->select->items[0];
    return NULL;
}

/* The word DEFAULT, which a quoted name is not. */
static bool is_default(const struct sc_ast_expr *e) { return e->kind == SC_A_COLUMN && e->name.n == 1 && !e->name.quoted && sc_str_ieqc(e->name.parts[0], "default"); }

static bool has_default(const struct sc_ast_expr *e) {
    if (is_default(e)) return true;
    for (uint32_t i = 0; i < e->n_args; i++)
        if (has_default(e->args[i])) return true;
    return false;
}

struct sc_error *sc_default_misplaced(struct sc_error *e, const struct sc_ast_query *q) {
    bool found = false;
    if (!e || (e->cls != SC_E_COLUMN_NOT_FOUND && e->cls != SC_E_COLUMN_NOT_FOUND_BARE)) return e;
    for (uint32_t i = 0; q->body->kind == SC_R_VALUES && i < q->body->values.n; i++) found |= has_default(q->body->values.rows[i]);
    for (uint32_t i = 0; q->body->kind == SC_R_SELECT && i < q->body->select->n_items; i++) found |= has_default(q->body->select->items[i]);
    if (!found) return e;
    sc_error_free(e);
    return sc_error_at(SC_ERR(DEFAULT_PLACEMENT), q->at);
}

/* The word DEFAULT alone, where a value for that column stands. */
static struct sc_error *fill(struct insert *x, const struct sc_ast_expr *const *from, uint32_t n, const struct sc_ast_expr *const **ret) {
    const struct sc_ast_expr **copy = NULL;
    for (uint32_t i = 0; i < n && i < x->n_order; i++) {
        const struct sc_ast_expr *e = from[i];
        if (!is_default(e)) continue;
        if (!copy) {
            SC_TRY_ALLOC(copy = SC_NEW_N(x->an->a, const struct sc_ast_expr *, n));
            memcpy(copy, from, n * sizeof *copy);
        }
        SC_TRY(default_of(x, x->order[i], &copy[i]));
    }
    *ret = copy ? copy : from;
    return NULL;
}

static struct sc_error *fill_values(struct insert *x, const struct sc_ast_rel *r, struct sc_ast_rel *copy) {
    const struct sc_ast_expr **rows = SC_NEW_N(x->an->a, const struct sc_ast_expr *, r->values.n);
    SC_TRY_ALLOC(rows);
    for (uint32_t i = 0; i < r->values.n; i++) {
        const struct sc_ast_expr *row = r->values.rows[i], *const *cells;
        bool is_row = row->kind == SC_A_ROW;
        SC_TRY(fill(x, is_row ? row->args : &row, is_row ? row->n_args : 1, &cells));
        if (!is_row) rows[i] = cells[0];
        if (!is_row || cells == row->args) {
            if (is_row) rows[i] = row;
            continue;
        }
        struct sc_ast_expr *e = SC_NEW(x->an->a, struct sc_ast_expr);
        SC_TRY_ALLOC(e);
        *e = *row;
        e->args = cells;
        rows[i] = e;
    }
    copy->values.rows = rows;
    return NULL;
}

/* The query with DEFAULT replaced where it may stand: in VALUES and in the outermost select list. */
static struct sc_error *with_defaults(struct insert *x, const struct sc_ast_query *q, const struct sc_ast_query **ret) {
    *ret = q;
    if (q->body->kind != SC_R_VALUES && q->body->kind != SC_R_SELECT) return NULL;
    struct sc_ast_query *query = SC_NEW(x->an->a, struct sc_ast_query);
    struct sc_ast_rel *body = SC_NEW(x->an->a, struct sc_ast_rel);
    SC_TRY_ALLOC(query);
    SC_TRY_ALLOC(body);
    *query = *q;
    *body = *q->body;
    query->body = body;
    if (body->kind == SC_R_VALUES) {
        SC_TRY(fill_values(x, q->body, body));
    } else {
        struct sc_ast_select *select = SC_NEW(x->an->a, struct sc_ast_select);
        SC_TRY_ALLOC(select);
        *select = *q->body->select;
        SC_TRY(fill(x, q->body->select->items, select->n_items, &select->items));
        body->select = select;
    }
    *ret = query;
    return NULL;
}

/* ---- types ---- */

static struct sc_error *assign(struct insert *x, uint32_t column, const struct sc_expr *e, const struct sc_expr **ret) {
    const struct sc_target_column *c = &x->to->columns[column];
    const char *policy = sc_conf_get(x->an->env->conf, "spark.sql.storeAssignmentPolicy");
    bool legacy = policy && sc_str_ieqc(sc_str_c(policy), "legacy"), strict = policy && sc_str_ieqc(sc_str_c(policy), "strict");
    bool limited = c->type->id == SC_T_CHAR || c->type->id == SC_T_VARCHAR; /* a string whose length is checked here */
    const struct sc_type *to = limited ? sc_type_of(SC_T_STRING) : c->type;
    enum sc_expr_mode mode = legacy ? SC_LEGACY : SC_ANSI; /* whatever the session's mode */
    *ret = e;
    if (sc_type_eq(e->type, c->type)) return NULL;
    const struct sc_type *unsized = sc_an_unsized(x->an->a, to);
    SC_TRY_ALLOC(unsized);
    if (!legacy && !(strict ? sc_up_casts(e->type, unsized) : sc_co_can_store(e->type, to)))
        return SC_ERR(INSERT_CANNOT_CAST, {"tableName", x->to->name}, {"colName", quote(x, c->name)}, {"srcType", sc_an_type(x->an, e->type)},
                      {"targetType", sc_an_type(x->an, to)});
    if (sc_type_has_length(c->type)) { /* the policy governs the conversion; lengths are checked under each */
        bool checked = !sc_conf_bool(x->an->env->conf, SC_K_CHAR_AS_STRING);
        if ((legacy || !checked) && !sc_type_eq(e->type, unsized))
            SC_TRY_ALLOC(*ret = sc_expr_cast(x->an->a, e, unsized, mode));
        if (!checked)
            return NULL;
        SC_TRY_ALLOC(*ret = sc_expr_cast(x->an->a, *ret, c->type, SC_ANSI));
    }
    if (!sc_type_eq((*ret)->type, to)) SC_TRY_ALLOC(*ret = sc_expr_cast(x->an->a, *ret, to, mode));
    return NULL;
}

static uint32_t find_field(const struct insert *x, const struct sc_type *t, struct sc_str name) {
    uint32_t i = 0;
    while (i < t->n_fields && !sc_an_name_means(x->an, SC_NAMES(t->fields, t->n_fields, name), i, name)) i++;
    return i;
}

static struct sc_error *arrange_fields(struct insert *x, const struct sc_type *to, const struct sc_expr *e, const struct sc_expr **ret);

/* The structs among the elements of an array, or among the keys (item 0) or values of a map. */
static struct sc_error *arrange_items(struct insert *x, const struct sc_type *to, uint32_t item, const struct sc_expr **e) {
    struct sc_arena *a = x->an->a;
    const struct sc_type *from = (*e)->type;
    const struct sc_expr *vars[2], *body;
    struct sc_field *fields = SC_NEW_N(a, struct sc_field, from->n_fields);
    struct sc_type *type = SC_NEW(a, struct sc_type);
    if (!fields || !type || !sc_item_vars(a, from, x->n_vars, vars)) return sc_error_no_memory();
    memcpy(fields, from->fields, from->n_fields * sizeof *fields);
    x->n_vars += from->n_fields;
    SC_TRY(arrange_fields(x, to->fields[item].type, vars[item], &body));
    x->n_vars -= from->n_fields;
    if (body == vars[item]) return NULL;
    fields[item].type = body->type;
    *type = (struct sc_type){.id = from->id, .n_fields = from->n_fields, .fields = fields};
    SC_TRY_ALLOC(*e = sc_transform_items(a, type, *e, item, vars, body));
    return NULL;
}

/* BY NAME counts inside of structs too: e with its fields in the order of `to`. */
static struct sc_error *arrange_fields(struct insert *x, const struct sc_type *to, const struct sc_expr *e, const struct sc_expr **ret) {
    struct sc_arena *a = x->an->a;
    const struct sc_type *from = e->type;
    *ret = e;
    for (uint32_t i = 0; from->id == to->id && (to->id == SC_T_ARRAY || to->id == SC_T_MAP) && i < to->n_fields; i++)
        SC_TRY(arrange_items(x, to, i, ret));
    if (from->id != SC_T_STRUCT || to->id != SC_T_STRUCT) return NULL;
    const struct sc_expr **args = SC_NEW_N(a, const struct sc_expr *, to->n_fields);
    struct sc_field *fields = SC_NEW_N(a, struct sc_field, to->n_fields);
    struct sc_type *type = SC_NEW(a, struct sc_type);
    if (!args || !fields || !type) return sc_error_no_memory();
    for (uint32_t i = 0; i < from->n_fields; i++)
        if (find_field(x, to, from->fields[i].name) == to->n_fields)
            return SC_ERR(INSERT_EXTRA_COLUMNS, {"tableName", x->to->name}, {"extraColumns", quote(x, from->fields[i].name)});
    bool is_arranged = from->n_fields == to->n_fields;
    for (uint32_t i = 0; i < to->n_fields; i++) {
        uint32_t k = find_field(x, from, to->fields[i].name);
        if (k == from->n_fields && !(x->to->fills_fields && to->fields[i].nullable)) return NULL; /* assign() refuses what lacks fields */
        const struct sc_expr *field = k < from->n_fields ? sc_expr_field(a, e, k) : sc_expr_literal(a, to->fields[i].type, (struct sc_value){.null = true});
        SC_TRY_ALLOC(field);
        SC_TRY(arrange_fields(x, to->fields[i].type, field, &args[i]));
        is_arranged = is_arranged && k == i && args[i] == field && sc_str_eq(from->fields[k].name, to->fields[i].name);
        fields[i] = (struct sc_field){to->fields[i].name, args[i]->type, args[i]->nullable};
    }
    if (is_arranged) return NULL;
    *type = (struct sc_type){.id = SC_T_STRUCT, .n_fields = to->n_fields, .fields = fields};
    const struct sc_expr *parts[] = {sc_expr_call(a, SC_F_IS_NULL, sc_type_of(SC_T_BOOLEAN), &e, 1), sc_expr_literal(a, type, (struct sc_value){.null = true}),
                                     sc_expr_call(a, SC_F_NAMED_STRUCT, type, args, to->n_fields)};
    if (!parts[0] || !parts[1] || !parts[2]) return sc_error_no_memory();
    SC_TRY_ALLOC(*ret = sc_expr_case(a, type, parts, 3));
    return NULL;
}

/* A value that does not come from the query. */
static struct sc_error *constant(struct insert *x, const struct sc_around *around, const struct sc_ast_expr *ast, const struct sc_expr **ret) {
    struct sc_frame f = {.an = x->an, .around = *around, .clause = SC_CL_CONSTANT};
    struct sc_typed typed;
    SC_TRY(sc_an_expr(&f, ast, &typed));
    *ret = typed.e;
    return NULL;
}

/* A column that the query leaves out is null, unless the session forbids that. */
static struct sc_error *missing(struct insert *x, uint32_t column, const struct sc_ast_expr **ret) {
    const char *v = sc_conf_get(x->an->env->conf, "spark.sql.defaultColumn.useNullsForMissingDefaultValues");
    const struct sc_target_column *c = &x->to->columns[column];
    if (v && sc_str_ieqc(sc_str_c(v), "false") && !c->default_sql.p) return SC_ERR(INSERT_NO_DATA, {"tableName", x->to->name}, {"colName", quote(x, c->name)});
    return default_of(x, column, ret);
}

static struct sc_error *project(struct insert *x, const struct sc_around *around, const struct sc_source *s, struct sc_source *ret) {
    uint32_t n = x->to->n;
    const struct sc_expr **exprs = SC_NEW_N(x->an->a, const struct sc_expr *, n);
    struct sc_attr *out = SC_NEW_N(x->an->a, struct sc_attr, n);
    const struct sc_logical *plan;
    SC_TRY_ALLOC(exprs);
    SC_TRY_ALLOC(out);
    for (uint32_t i = 0; i < x->n_order; i++) {
        const struct sc_expr *e = sc_an_column(x->an, &s->cols[i].attr);
        SC_TRY_ALLOC(e);
        const struct sc_target_column *c = &x->to->columns[x->order[i]];
        if (x->s->by_name && !sc_type_eq(e->type, c->type)) SC_TRY(arrange_fields(x, c->type, e, &e));
        SC_TRY(assign(x, x->order[i], e, &exprs[x->order[i]]));
    }
    for (uint32_t c = 0; c < n; c++) {
        const struct sc_ast_expr *ast = x->fixed[c];
        const struct sc_expr *e;
        if (!exprs[c]) {
            if (!ast) SC_TRY(missing(x, c, &ast));
            SC_TRY(constant(x, around, ast, &e));
            SC_TRY(x->fixed[c] && sc_type_is_string(e->type) && !sc_type_is_string(x->to->columns[c].type)
                       ? (exprs[c] = sc_expr_cast(x->an->a, e, x->to->columns[c].type, SC_ANSI)) ? NULL : sc_error_no_memory() /* PARTITION (day = '2024-01-01') */
                       : assign(x, c, e, &exprs[c]));
        }
        out[c] = sc_an_attr(x->an, x->to->columns[c].name, exprs[c]->type, exprs[c]->nullable);
    }
    for (uint32_t i = 0; i < x->n_order; i++)
        out[x->order[i]].declared = s->cols[i].attr.declared;
    SC_TRY(sc_an_project(x->an, s->plan, exprs, out, n, &plan));
    return sc_an_source_of(x->an, plan, ret);
}

struct sc_error *sc_an_insert(struct sc_an *an, const struct sc_around *around, const struct sc_ast_statement *s, const struct sc_target *to,
                              struct sc_source *ret) {
    struct insert x = {.an = an, .s = &s->insert, .to = to, .fixed = SC_NEW_N(an->a, const struct sc_ast_expr *, to->n),
                       .order = SC_NEW_N(an->a, uint32_t, (size_t)to->n + s->insert.n_columns)};
    const struct sc_ast_query *q;
    struct sc_source rows;
    if (!x.fixed || !x.order) return sc_error_no_memory();
    SC_TRY(read_partition(&x));
    SC_TRY(read_order(&x));
    SC_TRY(with_defaults(&x, s->insert.query, &q));
    SC_TRY(sc_default_misplaced(sc_an_query(an, around, q, &rows), q));
    SC_TRY(sc_an_exact(an, &rows));
    *ret = rows;
    if (to->only_defaults) return NULL;
    SC_TRY(x.s->by_name ? order_by_name(&x, &rows) : check_count(&x, &rows));
    return project(&x, around, &rows, ret);
}

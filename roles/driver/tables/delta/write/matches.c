/* The new rows are read back from their files. So their query runs once, need not be deterministic, and has no stored
 * result that an executor could lose. */
#include "matches.h"
#include "base/names/name.h"
#include "definition.h"
#include "replace.h"
#include "roles/driver/compiler/analyzer/analyzer.h"
#include "roles/driver/compiler/optimizer/optimizer.h"
#include "roles/driver/session/analyze.h"
#include "roles/driver/session/variables.h"
#include "rows.h"

#define TABLE_ALIAS SC_STR("__sparkc_table")
#define QUERY_ALIAS SC_STR("__sparkc_query")

/* ---- the join ---- */

/* So that the condition compares CHAR values with padding, as a query of the table does. `given` has the targets of the
 * plan's columns, or is NULL if they have the table's names. */
static struct sc_error *declare_lengths(const struct sc_delta_transaction *t, const struct sc_delta_new_column *given,
                                        const struct sc_logical **plan) {
    struct sc_logical *copy = SC_NEW(t->a, struct sc_logical);
    struct sc_attr *out = SC_NEW_N(t->a, struct sc_attr, (*plan)->n_out);
    struct sc_field *fields = SC_NEW_N(t->a, struct sc_field, (*plan)->n_out);
    if (!copy || !out || !fields)
        return sc_error_no_memory();
    *copy = **plan;
    for (uint32_t i = 0; i < copy->n_out; i++) {
        out[i] = copy->out[i];
        const struct sc_delta_column *c = sc_delta_child(t->a, t->row, given ? given[i].target : out[i].name);
        if (!c || c->type->id == SC_T_VOID)
            continue;
        SC_TRY_ALLOC((fields[i] = sc_delta_column_field(t->a, c, SC_DELTA_AS_SIZED)).type);
        if (sc_type_has_length(fields[i].type))
            out[i].declared = &fields[i];
    }
    copy->out = out;
    *plan = copy;
    return NULL;
}

/* The rows of the numbered files `old` that have, or lack, a match in `added`. */
static struct sc_error *join(const struct sc_delta_matches *m, enum sc_join_type type, struct sc_data_files old,
                             struct sc_data_files added, const struct sc_logical **ret) {
    struct sc_delta_transaction *t = m->t;
    struct sc_ast_rel left = {SC_R_PLAN, .alias = {m->table_alias}}, right = {SC_R_PLAN, .alias = {m->query_alias}};
    const struct sc_ast_rel both = {SC_R_JOIN, .depth = 2,
                                    .join = {(uint8_t)type, .left = &left, .right = &right, .on = m->condition}};
    struct sc_sql_list items = {0};
    struct sc_ast_rel files;
    struct sc_opt ids;
    for (const struct sc_delta_new_column *c = m->columns.v; c < m->columns.v + m->columns.n; c++)
        SC_TRY(sc_sql_add(t->a, &items, SC_SQL(t->a, ALIAS, c->name, sc_sql_column(t->a, c->target))));
    SC_TRY(sc_delta_rows_of(t, added, &files));
    SC_TRY(sc_select_from(t->x, files, (struct sc_ast_select){.n_items = (uint32_t)items.n, .items = items.v},
                          &right.plan));
    SC_TRY(sc_delta_scan_addressed(t, old, &left.plan));
    SC_TRY(sc_opt_init(&ids, t->a, &t->x->env, left.plan));
    SC_TRY(sc_select_renumber(t->a, &ids.next_id, &right.plan));
    SC_TRY(declare_lengths(t, NULL, &left.plan));
    SC_TRY(declare_lengths(t, m->columns.v, &right.plan));
    const sc_sql all = sc_sql_node(t->a, SC_A_STAR, SC_STR(""), NULL, 0);
    const struct sc_ast_select select = {.n_items = 1, .items = &all, .from = &both};
    const struct sc_ast_rel body = {SC_R_SELECT, .depth = 3, .select = &select};
    SC_TRY_ALLOC(all);
    t->x->env.used_ids = ids.next_id;
    struct sc_error *e = sc_run_analyze(t->x, &(struct sc_ast_query){.depth = 4, .body = &body}, ret);
    t->x->env.used_ids = 0;
    return e;
}

/* ---- the clause ---- */

static sc_sql qualified(struct sc_arena *a, struct sc_str alias, struct sc_str name) {
    struct sc_ast_expr *e = SC_NEW(a, struct sc_ast_expr);
    struct sc_str *parts = SC_NEW_N(a, struct sc_str, 2);
    if (!e || !parts)
        return NULL;
    parts[0] = alias;
    parts[1] = name;
    *e = (struct sc_ast_expr){.kind = SC_A_COLUMN, .depth = 1, .name = {.n = 2, .parts = parts}};
    return e;
}

/* As in a join with USING, null matches nothing. */
static struct sc_error *add_key(struct sc_delta_matches *m, struct sc_str name) {
    const struct sc_delta_transaction *t = m->t;
    struct sc_delta_column *key = sc_delta_child(t->a, t->row, name);
    const struct sc_delta_new_column *given = m->columns.v, *end = given + m->columns.n;
    while (given < end && !sc_name_lower_eq(given->name, name))
        given++;
    if (!key || key->is_new || given == end)
        return SC_DELTA_ERR(t, REPLACE_COLUMN, SC_DELTA_TEXT(name), key && !key->is_new ? "query" : "table");
    if (sc_delta_child(t->a, t->row, given->target) != key)
        return SC_DELTA_ERR(t, REPLACE_MISALIGNED, SC_DELTA_TEXT(name));
    if (sc_delta_is_among(m->keys, key))
        return NULL;
    const sc_sql old = qualified(t->a, m->table_alias, key->name), added = qualified(t->a, m->query_alias, given->name);
    const sc_sql test = SC_SQL_CALL(t->a, "=", old, added);
    SC_TRY_ALLOC(m->condition = m->condition ? SC_SQL_CALL(t->a, "and", m->condition, test) : test);
    return sc_vec_push(t->a, &m->keys, key) ? NULL : sc_error_no_memory();
}

static struct sc_str alias_of_query(const struct sc_ast_rel *body) {
    if (body->alias.name.n)
        return body->alias.name;
    if (body->kind == SC_R_TABLE && body->table.name.n)
        return body->table.name.parts[body->table.name.n - 1];
    const struct sc_source *dataframe = body->kind == SC_R_RESOLVED ? &body->resolved->source : NULL;
    for (uint32_t i = 0; dataframe && i < dataframe->n; i++)
        if (dataframe->cols[i].n_qualifier)
            return dataframe->cols[i].qualifier[SC_COUNTOF(dataframe->cols->qualifier) - 1];
    return QUERY_ALIAS;
}

/* Takes the error. */
static struct sc_error *explain(const struct sc_delta_transaction *t, struct sc_error *e) {
    if (e->cls == SC_E_AMBIGUOUS_REFERENCE)
        return sc_error_because(SC_DELTA_ERR(t, REPLACE_AMBIGUOUS, sc_error_param(e, SC_STR("name"))), e);
    if (e->cls != SC_E_COLUMN_NOT_FOUND && e->cls != SC_E_COLUMN_NOT_FOUND_BARE)
        return e;
    struct sc_error *refusal = SC_DELTA_ERR(t, REPLACE_UNRESOLVED, sc_error_param(e, SC_STR("objectName")));
    sc_error_free(e); /* which proposes hidden columns */
    return refusal;
}

/* Several queries evaluate it, and must agree. */
static struct sc_error *check_condition(const struct sc_delta_matches *m) {
    const struct sc_logical *plan;
    if (sc_ast_has_query(m->condition))
        return SC_DELTA_ERR(m->t, PREDICATE_SUBQUERY, NULL);
    struct sc_error *e = join(m, SC_JOIN_SEMI, (struct sc_data_files){0}, (struct sc_data_files){0}, &plan);
    if (e)
        return explain(m->t, e);
    while (plan->op != SC_L_JOIN && plan->n_children)
        plan = plan->children[0];
    return plan->op == SC_L_JOIN && sc_expr_is_deterministic(plan->join.condition)
               ? NULL
               : SC_DELTA_ERR(m->t, PREDICATE_RANDOM, NULL);
}

struct sc_error *sc_delta_prepare_matches(struct sc_delta_transaction *t, const struct sc_ast_replace *clause,
                                          struct sc_delta_matches *m) {
    const struct sc_str name = t->change->table->name;
    m->t = t;
    m->condition = clause->on;
    m->table_alias = !clause->on ? TABLE_ALIAS : clause->alias.n ? clause->alias : name.n ? name : TABLE_ALIAS;
    m->query_alias = clause->on ? alias_of_query(t->change->insert->query->body) : QUERY_ALIAS;
    for (uint32_t i = 0; i < clause->n_using; i++)
        SC_TRY(add_key(m, clause->using[i]));
    return check_condition(m);
}

struct sc_error *sc_delta_describe_matches(const struct sc_delta_matches *m, struct sc_str condition_text) {
    struct sc_delta_transaction *t = m->t;
    struct sc_str names;
    if (!m->keys.n)
        return sc_delta_set_text(t->a, &t->parameters, "replaceOnCond", condition_text);
    SC_TRY(sc_delta_column_list(t->a, m->keys, ", ", &names));
    const char *list = sc_arena_printf(t->a, "(" SC_STR_FMT ")", SC_STR_ARG(names));
    SC_TRY_ALLOC(list);
    return sc_delta_set_text(t->a, &t->parameters, "replaceUsingCols", sc_str_c(list));
}

/* ---- the removal ---- */

/* If the keys have all partition columns, other partitions are neither read nor in conflict. Equal floating-point
 * values, such as the two zeros, may be in different partitions. */
static struct sc_error *find_candidates(const struct sc_delta_matches *m, struct sc_data_files *ret) {
    struct sc_delta_transaction *t = m->t;
    bool is_local = t->partition.n > 0;
    SC_DELTA_EACH(c, t->partition)
        is_local &= sc_delta_is_among(m->keys, c) && c->type->id != SC_T_FLOAT && c->type->id != SC_T_DOUBLE;
    t->reads_added_partitions = is_local;
    t->reads_all |= !is_local;
    *ret = sc_delta_live_files(t);
    return is_local ? sc_delta_in_added_partitions(t, *ret, ret) : NULL;
}

/* They become t->removed. *ret has them with their numbers. */
static struct sc_error *find_touched(const struct sc_delta_matches *m, struct sc_data_files *ret) {
    struct sc_delta_transaction *t = m->t;
    struct sc_data_files candidates, numbered;
    struct sc_ast_rel matched = {SC_R_PLAN};
    struct sc_texts numbers;
    *ret = (struct sc_data_files){0};
    SC_TRY(find_candidates(m, &candidates));
    if (!candidates.n || !t->added.n)
        return NULL;
    SC_TRY(sc_delta_number_files(t->a, candidates, &numbered));
    SC_TRY(join(m, SC_JOIN_SEMI, numbered, t->added, &matched.plan));
    SC_TRY(sc_select_texts(t->x, matched, sc_sql_column(t->a, SC_ROW_FILE), sc_sql_true(t->a), &numbers));
    for (size_t i = 0; i < numbers.n; i++) {
        const size_t k = strtoul(numbers.v[i].p, NULL, 10);
        if (k >= numbered.n)
            return SC_ERR(INTERNAL_ERROR, {"message", "A replaced row names an unknown file."});
        SC_TRY_ALLOC(sc_vec_push(t->a, &t->removed, candidates.v[k]));
        SC_TRY_ALLOC(sc_vec_push(t->a, ret, numbered.v[k]));
    }
    return NULL;
}

static bool removes_whole_files(const struct sc_delta_matches *m) {
    bool is_whole = m->keys.n > 0;
    SC_DELTA_EACH(c, m->keys)
        is_whole &= sc_delta_is_among(m->t->partition, c);
    return is_whole;
}

struct sc_error *sc_delta_remove_matches(const struct sc_delta_matches *m, struct sc_delta_output to) {
    struct sc_delta_transaction *t = m->t;
    struct sc_ast_rel old = {SC_R_PLAN}, added;
    struct sc_data_files touched;
    struct sc_sql_list hidden;
    const struct sc_logical *kept;
    SC_TRY(find_touched(m, &touched));
    if (!touched.n || removes_whole_files(m)) /* readers derive the changes of such a commit */
        return NULL;
    if (sc_delta_is_on(t, "delta.enableChangeDataFeed")) {
        SC_TRY(join(m, SC_JOIN_SEMI, touched, t->added, &old.plan));
        SC_TRY(sc_delta_write_changes(t, old, sc_sql_true(t->a), "delete", to));
        SC_TRY(sc_delta_rows_of(t, t->added, &added));
        SC_TRY(sc_delta_write_changes(t, added, sc_sql_true(t->a), "insert", to));
    }
    SC_TRY(join(m, SC_JOIN_ANTI, touched, t->added, &old.plan));
    SC_TRY(sc_delta_row_tracking_columns(t, &hidden));
    SC_TRY(sc_delta_select_stored(t, old, sc_sql_true(t->a), hidden, &kept));
    return sc_delta_write_files(t, kept, to);
}

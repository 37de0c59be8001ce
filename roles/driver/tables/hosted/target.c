#include "target.h"

#include "roles/common/column/json.h"
#include "roles/common/serde/forms.h"
#include "roles/driver/compiler/analyzer/types/coerce.h"
#include "roles/driver/compiler/optimizer/optimizer.h"
#include "roles/driver/tables/snapshot/constants.h"
#include "roles/driver/tables/snapshot/insertion.h"

/* ---- the table ---- */

static struct sc_error *list_columns(struct sc_arena *a, struct sc_connector_target *t) {
    struct sc_target_column *columns = SC_NEW_N(a, struct sc_target_column, t->schema.n);
    struct sc_str rest = t->description, name, traits;
    SC_TRY_ALLOC(columns);
    SC_TRY(sc_source_field(rest, "table", &name));
    t->columns = (struct sc_target){sc_arena_str(a, name).p, t->schema.n, columns};
    SC_TRY_ALLOC(t->columns.name);
    for (uint32_t i = 0; i < t->schema.n && sc_record_find(&rest, "column", &traits); i++) {
        const struct sc_field *f = &t->schema.fields[i];
        columns[i] = (struct sc_target_column){f->name, sc_co_with_nulls(a, f->type), .is_required = !f->nullable,
                                               .is_partition = sc_record_number(traits, "is partition")};
        SC_TRY_ALLOC(columns[i].type);
        if (sc_record_find(&traits, "default", &name))
            columns[i].default_sql = name;
    }
    return !t->schema.n || columns[t->schema.n - 1].type
               ? NULL
               : SC_ERR(PROTOCOL, {"peer", "a connector's JVM"}, {"reason", "it describes too few columns"});
}

struct sc_error *sc_connector_target_load(struct sc_run *x, struct sc_str name, struct sc_str writer,
                                          const struct sc_schema *schema, struct sc_connector_target **ret) {
    struct sc_connector_target *t = *ret = SC_NEW(x->a, struct sc_connector_target);
    struct sc_buf record = {0}, json = {0};
    struct sc_str id;
    SC_TRY_ALLOC(t);
    t->checks.x = x;
    sc_put_bytes(&record, writer.p, writer.n);
    if (schema) {
        sc_schema_json(&json, schema);
        sc_record_move(&record, "schema", &json);
    }
    SC_TRY(sc_source_call(x, SC_SOURCE_LOAD_TARGET, name, &record, &t->description));
    if (!t->description.n)
        return NULL;
    SC_TRY(sc_source_field(t->description, "target", &id));
    SC_TRY(sc_record_append(x->a, &t->fields, "target", id));
    SC_TRY(sc_source_parse_schema(x, t->description, &t->schema));
    return list_columns(x->a, t);
}

/* ---- a table that accepts any schema gets the query's columns as they are ---- */

static bool shares_a_name(const struct sc_target *table, const struct sc_logical *query) {
    for (uint32_t i = 0; i < query->n_out; i++)
        if (sc_insertion_find(table, query->out[i].name))
            return true;
    return false;
}

static bool is_fixed(const struct sc_target *table, const struct sc_ast_insert *s, uint32_t column) {
    for (uint32_t i = 0; i < s->n_partition; i++)
        if (s->partition[i].value && sc_insertion_find(table, s->partition[i].name) == &table->columns[column])
            return true;
    return false;
}

/* A query without any of the table's names, such as VALUES, goes by position: the connector could not place it. */
static struct sc_error *follow_query(struct sc_run *x, struct sc_ast_insert *s, struct sc_target *to) {
    const struct sc_target table = *to;
    const struct sc_logical *query;
    SC_TRY(sc_insertion_query(x, s, &table, &query));
    if (s->n_columns ? s->n_columns != query->n_out : !s->by_name && !shares_a_name(&table, query))
        return NULL;
    struct sc_target_column *columns = SC_NEW_N(x->a, struct sc_target_column, (size_t)query->n_out + table.n);
    SC_TRY_ALLOC(columns);
    *to = (struct sc_target){table.name, 0, columns};
    for (uint32_t at = 0, next = 0; at < table.n || next < query->n_out; at++) {
        if (at < table.n && is_fixed(&table, s, at)) {
            columns[to->n++] = table.columns[at];
        } else if (next < query->n_out) {
            const struct sc_ast_name *listed = s->n_columns ? &s->columns[next] : NULL;
            const struct sc_str name = listed ? listed->parts[listed->n - 1] : query->out[next].name;
            const struct sc_target_column *own = sc_insertion_find(&table, name);
            columns[to->n] = own ? *own : (struct sc_target_column){0};
            columns[to->n].name = listed && own ? own->name : name;
            columns[to->n++].type = query->out[next++].type;
        }
    }
    s->by_name = false;
    return NULL;
}

/* ---- constraints ---- */

/* Lists the values of the columns that e names. */
static struct sc_error *show_columns(const struct sc_connector_target *t, sc_sql e, struct sc_map *seen,
                                     struct sc_sql_list *details) {
    struct sc_arena *a = t->checks.x->a;
    if (e->kind == SC_A_COLUMN && e->name.n && sc_insertion_find(&t->columns, e->name.parts[0])) {
        const struct sc_str name = sc_name_join(a, (struct sc_name_parts){e->name.parts, e->name.n}, false);
        SC_TRY_ALLOC(name.p);
        if (!sc_map_get(seen, name))
            SC_TRY(sc_row_checks_show(a, name.p, e, details));
        if (!sc_map_put(a, seen, name, seen))
            return sc_error_no_memory();
    }
    for (uint32_t i = 0; e->kind != SC_A_LAMBDA && i < e->n_args; i++)
        SC_TRY(show_columns(t, e->args[i], seen, details));
    return NULL;
}

/* As in standard SQL, a condition that is null holds. */
static struct sc_error *add_constraint(struct sc_connector_target *t, struct sc_str constraint) {
    struct sc_run *x = t->checks.x;
    struct sc_sql_list details = {0};
    struct sc_str name, text;
    sc_sql condition;
    SC_TRY(sc_source_field(constraint, "name", &name));
    SC_TRY(sc_source_field(constraint, "condition", &text));
    SC_TRY(sc_parse_check(x->a, &x->s->conf, text));
    SC_TRY(sc_parse_expression(x->a, &x->s->conf, text, &condition));
    SC_TRY(show_columns(t, condition, &(struct sc_map){0}, &details));
    const char *shown = sc_arena_printf(x->a, SC_STR_FMT " (" SC_STR_FMT ")", SC_STR_ARG(name), SC_STR_ARG(text));
    return sc_row_checks_add(&t->checks, (struct sc_row_check){SC_E_CHECK_VIOLATED, shown},
                             SC_SQL_CALL(x->a, "not", condition), details);
}

static struct sc_error *check_rows(struct sc_connector_target *t, bool takes_any, const struct sc_logical **rows) {
    if (!takes_any)
        SC_TRY(sc_row_checks_add_required(&t->checks, t->schema));
    for (struct sc_str rest = t->description, constraint; sc_record_find(&rest, "check", &constraint);)
        SC_TRY(add_constraint(t, constraint));
    return sc_row_checks_apply(&t->checks, rows);
}

struct sc_error *sc_connector_target_explain(const struct sc_connector_target *t, struct sc_error *e) {
    return t ? sc_row_checks_explain(&t->checks, t->columns.name, e) : e;
}

/* ---- overwrites ---- */

/* The connector alone removes rows, so it must get every part of the condition. */
static struct sc_error *put_condition(struct sc_connector_target *t, sc_sql condition, bool *ret_is_all) {
    struct sc_run *x = t->checks.x;
    const struct sc_logical *rows;
    const struct sc_expr *e;
    struct sc_exprs parts = {0};
    struct sc_buf record = {0};
    SC_TRY(sc_constant_simplify(x, condition, t->schema, &rows, &e));
    const bool is_constant = e && e->kind == SC_X_LITERAL;
    if ((*ret_is_all = is_constant && !e->value->null && e->value->i))
        return NULL;
    if (e && !is_constant && !sc_opt_split(x->a, e, &parts))
        return sc_error_no_memory();
    sc_put_bytes(&record, t->fields.p, t->fields.n);
    sc_record_put_number(&record, "has condition", 1);
    bool is_known = e != NULL;
    for (size_t i = 0; is_known && i < parts.n; i++)
        is_known = sc_source_put_filter(&record, rows, parts.v[i], (uint32_t)i, true);
    SC_TRY(sc_buf_finish(&record, x->a, &t->fields));
    return is_known
               ? NULL
               : SC_ERR(TABLE_OPERATION, {"tableName", t->columns.name},
                        {"operation", "an overwrite whose condition does more than compare columns with constants"});
}

/* Spark passes over the writer's option, and would remove the rows that it asks to keep. */
static bool asks_for_dynamic(const struct sc_ast_insert *s, bool is_partitioned) {
    const struct sc_option *mode = sc_option_find(s->options, s->n_options, "partitionOverwriteMode");
    return is_partitioned && !s->replace_where && mode && sc_str_ieqc(mode->value, "dynamic");
}

static struct sc_error *choose_removal(struct sc_connector_target *t, const struct sc_ast_insert *s, sc_sql partition,
                                       enum sc_replace *ret) {
    struct sc_run *x = t->checks.x;
    const bool is_partitioned = sc_record_number(t->description, "is partitioned");
    const sc_sql condition = s->replace_where ? s->replace_where : partition;
    bool is_all = true;
    if (sc_insertion_is_dynamic(x, s, is_partitioned) || asks_for_dynamic(s, is_partitioned)) {
        *ret = SC_REPLACE_PARTITIONS;
        return sc_record_append(x->a, &t->fields, "is dynamic", SC_STR("1"));
    }
    if (condition)
        SC_TRY(put_condition(t, condition, &is_all));
    *ret = is_all ? SC_REPLACE_ALL : SC_REPLACE_REMOVALS;
    return NULL;
}

struct sc_error *sc_connector_target_analyze(struct sc_connector_target *t, const struct sc_ast_insert *s,
                                             const struct sc_logical **ret_rows, enum sc_replace *ret_replace) {
    const bool takes_any = sc_record_number(t->description, "takes any");
    struct sc_ast_insert matched = *s;
    struct sc_target to = t->columns;
    struct sc_insertion rows;
    if (s->if_not_exists || s->evolves_schema)
        return SC_ERR(TABLE_OPERATION, {"tableName", to.name},
                      {"operation", s->if_not_exists ? "INSERT with IF NOT EXISTS" : "automatic schema evolution"});
    if (takes_any)
        SC_TRY(follow_query(t->checks.x, &matched, &to));
    SC_TRY(sc_insertion_analyze(t->checks.x, &matched, &to, &rows));
    *ret_rows = rows.plan;
    SC_TRY(check_rows(t, takes_any, ret_rows));
    return s->overwrite && ret_replace ? choose_removal(t, s, rows.partition, ret_replace) : NULL;
}

/* From a CALL to its procedure, its arguments and its table. */
#include "private.h"
#include "procedures.h"
#include "roles/common/conf/catalogs.h"
#include "roles/common/expr/eval/program.h"
#include "roles/common/plan/table_formats.h"
#include "roles/driver/compiler/analyzer/types/coerce.h"
#include "roles/driver/query/query.h"
#include "roles/driver/session/variables.h"
#include "roles/driver/tables/objects.h"
#include "roles/common/conf/refusals/refusals.h"

static const struct procedure {
    const char *name, *parameters, *columns;
    struct sc_error *(*run)(struct sc_iceberg_invocation *c);
    enum { CHANGES_TABLE, READS_TABLE, CREATES_TABLE, TAKES_NAME } kind;
} procedures[] = {
#define SC_PROCEDURE(name, parameters, columns) \
    {#name, "`table` STRING NOT NULL" parameters, columns, sc_iceberg_##name},
#define SC_READING_PROCEDURE(name, parameters, columns) \
    {#name, "`table` STRING NOT NULL" parameters, columns, sc_iceberg_##name, READS_TABLE},
#define SC_CREATING_PROCEDURE(name, parameters, columns) {#name, parameters, columns, sc_iceberg_##name, CREATES_TABLE},
#define SC_PLAIN_PROCEDURE(name, parameters, columns) \
    {#name, "`table` STRING NOT NULL" parameters, columns, sc_iceberg_##name, TAKES_NAME},
#include "procedures.def"
#undef SC_READING_PROCEDURE
#undef SC_CREATING_PROCEDURE
#undef SC_PLAIN_PROCEDURE
#undef SC_PROCEDURE
};

static uint32_t find_parameter(const struct sc_type *parameters, struct sc_str name) {
    uint32_t i = 0;
    while (i < parameters->n_fields && !sc_str_ieq(parameters->fields[i].name, name))
        i++;
    return i;
}

const struct sc_value *sc_iceberg_argument(const struct sc_iceberg_invocation *c, const char *name) {
    static const struct sc_value absent = {true};
    const uint32_t i = find_parameter(c->parameters, sc_str_c(name));
    return i < c->parameters->n_fields ? &c->arguments[i] : &absent;
}

bool sc_iceberg_flag(const struct sc_iceberg_invocation *c, const char *name, bool otherwise) {
    const struct sc_value *v = sc_iceberg_argument(c, name);
    return v->null ? otherwise : v->i != 0;
}

struct sc_error *sc_iceberg_add_result(struct sc_iceberg_invocation *c, const struct sc_value *values) {
    struct sc_value *row = SC_NEW_N(c->t.a, struct sc_value, c->columns->n_fields);
    SC_TRY_ALLOC(row);
    SC_TRY_ALLOC(sc_vec_push(c->t.a, &c->rows, memcpy(row, values, c->columns->n_fields * sizeof *row)));
    return NULL;
}

/* Only the casts that Spark adds by itself are allowed, so a number is no time. One that fails is an error also without
 * ANSI mode, since a null would stand for the default: dry_run => 'maybe' would delete. */
static struct sc_error *convert(struct sc_run *x, const struct sc_iceberg_invocation *c, uint32_t position,
                                const struct sc_type *type, struct sc_value *v) {
    const struct sc_field *parameter = &c->parameters->fields[position];
    struct sc_lattice types = {.a = x->a, .ansi = sc_conf_bool(&x->s->conf, SC_K_ANSI_ENABLED)};
    if (sc_type_eq(type, parameter->type))
        return NULL;
    if (!sc_co_can_store(type, parameter->type) && !sc_co_implicit(&types, type, SC_WANT_TYPE, parameter->type))
        return types.no_memory ? sc_error_no_memory()
                               : SC_ERR(DATATYPE_MISMATCH, {"sqlExpr", SC_F("CALL %s", c->name)},
                                        {"paramIndex", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(parameter->name))},
                                        {"requiredType", sc_type_sql(x->a, parameter->type)}, {"inputSql", "its value"},
                                        {"inputType", sc_type_sql(x->a, type)});
    if (v->null)
        return NULL;
    const struct sc_expr *e = sc_expr_literal(x->a, type, *v);
    SC_TRY_ALLOC(e = e ? sc_expr_cast(x->a, e, parameter->type, SC_ANSI) : NULL);
    SC_TRY(sc_expr_fold(x->a, e, &(struct sc_eval_env){.time_zone = x->env.time_zone}, &e));
    if (e->kind != SC_X_LITERAL)
        return SC_ERR(INTERNAL_ERROR, {"message", "The cast of a procedure's argument was not evaluated."});
    *v = *e->value;
    return NULL;
}

static struct sc_error *bind(struct sc_run *x, const struct sc_ast_procedure_call *call,
                             struct sc_iceberg_invocation *c) {
    const uint32_t n = c->parameters->n_fields;
    sc_sql *given = SC_NEW_N(x->a, sc_sql, n);
    const struct sc_schema *schema;
    struct sc_value *values;
    SC_TRY_ALLOC(given);
    if (call->n_positional > n)
        return SC_ERR(WRONG_NUM_ARGS, {"functionName", c->name}, {"expectedNum", SC_F("at most %u", n)},
                      {"actualNum", SC_F("%u", call->n_args)});
    for (uint32_t i = 0; i < call->n_args; i++) {
        const bool is_named = i >= call->n_positional;
        const struct sc_str name = is_named ? call->args[i]->name.parts[0] : SC_STR("");
        const uint32_t at = is_named ? find_parameter(c->parameters, name) : i;
        if (at == n)
            return SC_ERR(UNKNOWN_PARAMETER, {"routineName", c->name}, {"argumentName", sc_arena_str(x->a, name).p},
                          {"proposal", " that sparkc supports"});
        if (given[at])
            return SC_ERR(PARAMETER_TWICE, {"routineName", c->name}, {"parameterName", sc_arena_str(x->a, name).p});
        given[at] = is_named ? call->args[i]->args[0] : call->args[i];
    }
    for (uint32_t i = 0; i < n; i++)
        SC_TRY_ALLOC(given[i] = given[i] ? given[i] : sc_sql_null(x->a, c->parameters->fields[i].type));
    SC_TRY(sc_run_values(x, given, n, &schema, &values));
    c->arguments = values;
    for (uint32_t i = 0; i < n; i++)
        SC_TRY(convert(x, c, i, schema->fields[i].type, &values[i]));
    for (uint32_t i = 0; i < n; i++)
        if (values[i].null && !c->parameters->fields[i].nullable)
            return SC_ERR(PARAMETER_MISSING, {"routineName", c->name},
                          {"parameterName", sc_arena_str(x->a, c->parameters->fields[i].name).p},
                          {"index", SC_F("%u", i)});
    return NULL;
}

/* The name is one of the procedure's catalog, and may begin with that. */
static struct sc_error *qualify(struct sc_run *x, const struct sc_open_catalog *catalog, struct sc_str text,
                                struct sc_ast_name *ret) {
    const struct sc_str own = catalog->name.n ? catalog->name : SC_STR(SC_CATALOG_NAME);
    struct sc_name_parts whole = {&own, 1};
    struct sc_namespace current;
    struct sc_ast_name name;
    SC_TRY(sc_parse_name(x->a, &x->s->conf, text, &name));
    SC_TRY(sc_run_namespace(x, &(struct sc_ast_name){0}, &current));
    const bool is_whole = name.n > 1 ? sc_str_ieq(name.parts[0], own) || sc_names_table_path(name.parts, name.n)
                                     : sc_str_eq(current.catalog->name, catalog->name);
    SC_TRY(sc_name_append(x->a, &whole, (struct sc_name_parts){name.parts, name.n}));
    *ret = (struct sc_ast_name){is_whole ? name.n : whole.n, .parts = is_whole ? name.parts : whole.v};
    return NULL;
}

static struct sc_error *find_table(struct sc_run *x, const struct sc_ast_name *name, const struct sc_table **ret) {
    SC_TRY(sc_run_find(x, name, ret));
    if ((*ret)->is_view || sc_table_format_of(x->s, (*ret)->format) != &sc_provider_iceberg)
        return SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(x->a, *ret)}, {"operation", "Iceberg's procedures"});
    return sc_run_require_whole(x, *ret, "CALL");
}

static struct sc_error *begin_change(struct sc_iceberg_invocation *c) {
    c->change.kind = SC_CHANGE_MAINTAIN;
    SC_TRY(find_table(c->x, &c->table_name, &c->change.table));
    sc_change_describe_table(c->x, c->change.table);
    sc_txn_unlock(&c->x->txn);
    return sc_iceberg_begin(c->x, &c->change, &c->t);
}

static struct sc_error *begin_creation(struct sc_iceberg_invocation *c) {
    const struct sc_value *location = sc_iceberg_argument(c, "location");
    SC_TRY(sc_iceberg_name_new_table(c, location->null ? SC_STR("") : location->s));
    return sc_iceberg_begin(c->x, &c->change, &c->t);
}

static struct sc_error *run(const struct procedure *p, struct sc_iceberg_invocation *c) {
    if (p->kind != TAKES_NAME)
        SC_TRY(p->kind == CREATES_TABLE ? begin_creation(c) : begin_change(c));
    return p->run(c);
}

static struct sc_error *run_recorded(const struct procedure *p, struct sc_iceberg_invocation *c) {
    struct sc_run *x = c->x;
    struct sc_namespace ns;
    struct sc_error *unnamed = sc_run_namespace_for(x, &c->table_name, &ns); /* the procedure reports a wrong name */
    struct sc_data_object table = {SC_OBJECT_TABLE};
    if (!unnamed && p->kind != CHANGES_TABLE)
        table = sc_object_in(x, SC_OBJECT_TABLE, &ns, c->table_name.parts[c->table_name.n - 1]);
    sc_error_free(unnamed);
    table.format = sc_provider_iceberg.name;
    SC_TRY(sc_change_begin(x, SC_OPERATION_PROCEDURE, &table));
    sc_change_note_detail(x, sc_str_c(p->name));
    if (sc_iceberg_flag(c, "dry_run", false))
        sc_change_note_outcome(x, SC_NOT_COMMITTED);
    return sc_change_end(x, run(p, c));
}

static struct sc_error *not_found(const struct sc_ast_procedure_call *call) {
    const struct sc_str name = call->name.parts[call->name.n - 1];
    SC_TRY(sc_refuse_name(SC_REFUSED_PROCEDURE, name));
    return sc_error_at(SC_ERR(ROUTINE_NOT_FOUND, {"routineName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(name))},
                              {"searchPath", "[`system`]"}),
                       call->name.at);
}

struct sc_error *sc_iceberg_call(struct sc_run *x, const struct sc_namespace *ns,
                                 const struct sc_ast_procedure_call *call) {
    const struct procedure *p = procedures, *end = procedures + SC_COUNTOF(procedures);
    while (p < end && !sc_str_ieqc(call->name.parts[call->name.n - 1], p->name))
        p++;
    if (p == end || ns->name.n != 1 || !sc_str_ieqc(ns->name.v[0], "system"))
        return not_found(call);
    struct sc_iceberg_invocation c = {.t.a = x->a, .x = x, .name = p->name};
    SC_TRY(sc_parse_schema(x->a, NULL, sc_str_c(p->parameters), &c.parameters));
    SC_TRY(sc_parse_schema(x->a, NULL, sc_str_c(p->columns), &c.columns));
    SC_TRY(bind(x, call, &c));
    SC_TRY(qualify(x, ns->catalog, sc_iceberg_argument(&c, "table")->s, &c.table_name));
    SC_TRY(p->kind == READS_TABLE ? run(p, &c) : run_recorded(p, &c));
    const struct sc_schema columns = {c.columns->n_fields, (struct sc_field *)(uintptr_t)c.columns->fields};
    return sc_run_result(x, columns, c.rows.v, c.rows.n);
}

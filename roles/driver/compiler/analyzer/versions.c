#include "expression/expression.h"
#include "functions/functions.h"
#include "relation/relation.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/plan/table_formats.h"
#include "roles/common/value/text.h"
#include "roles/driver/compiler/python.h"
#include "versions.h"

static struct sc_error *analyze_constant(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret) {
    struct sc_error *e = sc_an_expr(f, x, ret);
    if (!e || (e->cls != SC_E_COLUMN_NOT_FOUND && e->cls != SC_E_COLUMN_NOT_FOUND_BARE))
        return e;
    sc_error_free(e);
    return sc_error_at(SC_ERR(TIME_TRAVEL_COLUMNS), x->at);
}

static bool is_time(const struct sc_type *t) {
    return sc_type_is_string(t) || t->id == SC_T_DATE || t->id == SC_T_TIMESTAMP || t->id == SC_T_TIMESTAMP_NTZ;
}

/* A constant's value as a STRING or TIMESTAMP; null if it has none. */
static struct sc_error *evaluate(struct sc_frame *f, const struct sc_ast_expr *x, enum sc_type_id type,
                                 struct sc_value *ret) {
    const struct sc_ast_expr cast = {.kind = SC_A_CAST,
                                     .try_cast = true,
                                     .type = sc_type_of(type),
                                     .n_args = 1,
                                     .args = &x,
                                     .depth = (uint16_t)(x->depth + 1),
                                     .at = x->at};
    struct sc_typed t;
    SC_TRY(analyze_constant(f, &cast, &t));
    if (!sc_an_is_constant(t.e))
        return sc_an_unsupported("a version or timestamp of a table that is not a constant; use a variable", x->at);
    SC_TRY(sc_an_fold(f->an, t.e, &t.e));
    *ret = *t.e->value;
    return NULL;
}

static struct sc_error *text_of(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_str *ret) {
    struct sc_value v = {.null = true};
    SC_TRY(evaluate(f, x, SC_T_STRING, &v));
    *ret = v.null ? SC_STR("NULL") : v.s;
    return NULL;
}

/* With its zone, since the session's may change before a DataFrame runs. */
static struct sc_error *time_of(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_str *ret) {
    struct sc_value v = {.null = true};
    struct sc_typed t;
    char text[SC_TEXT_MAX + 1];
    SC_TRY(analyze_constant(f, x, &t));
    if (!sc_expr_is_deterministic(t.e))
        return sc_error_at(SC_ERR(TIME_TRAVEL_VOLATILE, {"expr", sc_an_sql(f->an, t.label)}), x->at);
    if (is_time(t.e->type) || sc_type_is_numeric(t.e->type)) /* seconds since 1970 */
        SC_TRY(evaluate(f, x, SC_T_TIMESTAMP, &v));
    if (v.null)
        return sc_error_at(SC_ERR(TIME_TRAVEL_INPUT, {"expr", sc_an_sql(f->an, t.label)}), x->at);
    const size_t n = sc_text_timestamp(text, v.i, NULL);
    text[n] = 'Z';
    SC_TRY_ALLOC((*ret = sc_arena_str(f->an->a, (struct sc_str){text, n + 1})).p);
    return NULL;
}

struct sc_error *sc_an_time_travel(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *table,
                                   struct sc_fact_request *request) {
    const struct sc_ast_expr *version = table->table.version, *time = table->table.timestamp;
    struct sc_frame f = {.an = an, .around = *around, .clause = SC_CL_CONSTANT};
    struct sc_option *options = (struct sc_option *)(uintptr_t)request->options; /* not written */
    struct sc_str value;
    request->needs_versions = version || time || table->table.reads_changes;
    if (!version && (!time || time->kind == SC_A_SUBQUERY)) /* that is refused once the table is known */
        return NULL;
    f.around.outer = NULL;
    SC_TRY(version ? text_of(&f, version, &value) : time_of(&f, time, &value));
    SC_TRY(sc_options_append(an->a, &options, &request->n_options,
                             sc_str_c(version ? SC_VERSION_AS_OF : SC_TIMESTAMP_AS_OF), value));
    request->options = options;
    return NULL;
}

/* ---- table_changes(table, start[, end]) ---- */

bool sc_an_is_table_changes(struct sc_str name) {
    return sc_str_ieqc(name, "table_changes") || sc_str_ieqc(name, "table_changes_by_path");
}

static bool is_changes_call(const struct sc_an *an, const struct sc_around *around, const struct sc_ast_name *name) {
    struct sc_fact_request routine;
    if (name->identifier || name->n != 1 || !sc_an_is_table_changes(name->parts[0]))
        return false;
    for (uint32_t i = 0; an->env->python && i < an->env->python->n_functions; i++)
        if (sc_name_lower_eq(an->env->python->functions[i]->name, name->parts[0]))
            return false;
    sc_an_routine_request(around, name, &routine);
    const struct sc_fact *fact = sc_an_fact(an, &routine);
    return fact && fact->kind == SC_FACT_ABSENT;
}

static struct sc_error *bound_of(struct sc_frame *f, const struct sc_ast_expr *x, bool is_end, struct sc_option *ret) {
    struct sc_typed t;
    SC_TRY(analyze_constant(f, x, &t));
    if (is_time(t.e->type)) {
        ret->key = sc_str_c(is_end ? SC_ENDING_TIMESTAMP : SC_STARTING_TIMESTAMP);
        return (sc_type_is_string(t.e->type) ? text_of : time_of)(f, x, &ret->value);
    }
    ret->key = sc_str_c(is_end ? SC_ENDING_VERSION : SC_STARTING_VERSION);
    return text_of(f, x, &ret->value);
}

struct sc_error *sc_an_changes_table(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *call,
                                     const struct sc_ast_rel **ret) {
    const struct sc_ast_expr *x = call->function;
    struct sc_frame f = {.an = an, .around = *around, .clause = SC_CL_CONSTANT};
    *ret = NULL;
    if (!is_changes_call(an, around, &x->name))
        return NULL;
    if (x->n_args < 2 || x->n_args > 3)
        return sc_error_at(SC_ERR(INVALID_ARGUMENT, {"what", "Invalid call of table_changes"},
                                  {"reason", "it takes a table, a start and optionally an end"}),
                           x->at);
    struct sc_ast_rel *r = SC_NEW(an->a, struct sc_ast_rel);
    struct sc_option *options = SC_NEW_N(an->a, struct sc_option, x->n_args);
    struct sc_str *parts = SC_NEW_N(an->a, struct sc_str, 2);
    if (!r || !options || !parts)
        return sc_error_no_memory();
    f.around.outer = NULL;
    *r = (struct sc_ast_rel){.kind = SC_R_TABLE,
                             .depth = 1,
                             .at = call->at,
                             .table = {{.n = 2, .parts = parts}, x->n_args, options, .reads_changes = true}};
    SC_TRY(text_of(&f, x->args[0], &parts[1]));
    if (sc_str_ieqc(x->name.parts[0], "table_changes"))
        SC_TRY(sc_parse_name(an->a, an->env->conf, parts[1], &r->table.name));
    else
        SC_TRY(sc_table_path_name(an->a, parts[1], parts));
    r->table.name.at = x->args[0]->at;
    options[0] = (struct sc_option){SC_STR(SC_READ_CHANGES), SC_STR("true")};
    for (uint32_t i = 1; i < x->n_args; i++)
        SC_TRY(bound_of(&f, x->args[i], i == 2, &options[i]));
    *ret = r;
    return NULL;
}

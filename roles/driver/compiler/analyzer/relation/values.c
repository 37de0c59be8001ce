/* Relations without a table: VALUES, range() and what tells of the language itself. */
#include <stdlib.h>

#include "graph.h"
#include "relation.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"
#include "roles/driver/compiler/analyzer/functions/functions.h"
#include "roles/driver/compiler/analyzer/types/types.h"
#include "roles/common/column/collation.h"
#include "roles/common/value/string/collator.h"
#include "roles/common/conf/refusals/refusals.h"

static struct sc_error *no_reference(const struct sc_typed *x, struct sc_an *an) {
    return sc_error_at(SC_ERR(INLINE_TABLE_EXPR, {"expr", sc_an_sql(an, x->label)}), x->at);
}

/* The value of a constant cell. What goes wrong there is an error of the table, with the reason as its cause. */
static struct sc_error *evaluate(struct sc_an *an, struct sc_typed *cell) {
    struct sc_error *e = sc_an_fold(an, cell->e, &cell->e);
    if (!e || e->fixed) return e; /* fixed: there is no memory */
    return sc_error_because(sc_error_at(SC_ERR(INLINE_TABLE_EVALUATION, {"sqlExpr", sc_an_sql(an, cell->label)}), cell->at), e);
}

/* ---- VALUES --------------------------------------------------------------------------------------------------------------------------- */

/* A table may have millions of cells, nearly all of them plain: literals and casts of them. Those are resolved in a scratch
 * arena, once for their type and once for their value, so that only values are left. */
struct table {
    struct sc_frame *f;
    const struct sc_ast_rel *ast;
    uint32_t rows, cols;
    struct sc_arena mem, scratch;  /* of the table in the making; of one plain cell */
    const struct sc_type **types;  /* column by column */
    struct sc_typed **cells;       /* likewise; NULL: it is plain */
    struct sc_value *values;       /* row by row */
    bool *nullable;                /* of each column: some cell's expression is, whatever its value */
};

bool sc_an_is_row(const struct sc_ast_expr *x) {
    return x->kind == SC_A_ROW || (x->kind == SC_A_CALL && x->name.n == 1 && sc_str_ieqc(x->name.parts[0], "struct") && x->n_args && !x->distinct && !x->more);
}

static const struct sc_ast_expr *cell_at(const struct table *t, uint32_t row, uint32_t col) {
    const struct sc_ast_expr *x = t->ast->values.rows[row];
    return sc_an_is_row(x) ? x->args[col] : x;
}

/* Resolving it leaves nothing in the analyzer that refers to its arena. */
static bool is_plain(const struct sc_ast_expr *x) {
    while (x->kind == SC_A_CAST) x = x->args[0];
    return x->kind == SC_A_LITERAL || x->kind == SC_A_TYPED_TEXT;
}

static struct sc_error *to_value(struct sc_frame *f, struct sc_typed *cell, const struct sc_type *type) {
    SC_TRY(sc_an_cast(f, cell, type));
    return evaluate(f->an, cell);
}

/* *ret lasts until the next call. With a type, it is a literal of that. */
static struct sc_error *resolve_plain(struct table *t, const struct sc_ast_expr *x, const struct sc_type *type, struct sc_typed *ret) {
    struct sc_an *an = t->f->an;
    struct sc_arena *lasting = an->a;
    sc_arena_reset(&t->scratch);
    an->a = &t->scratch;
    struct sc_error *e = sc_an_expr(t->f, x, ret);
    if (!e && type) e = to_value(t->f, ret, type);
    an->a = lasting;
    return e;
}

static bool is_same_scalar(const struct sc_type *x, const struct sc_type *y) {
    return x && !x->n_fields && x->collation == y->collation && sc_type_eq(x, y);
}

static struct sc_error *read_cell(struct table *t, uint32_t row, uint32_t col) {
    struct sc_an *an = t->f->an;
    const struct sc_ast_expr *x = cell_at(t, row, col);
    size_t at = (size_t)col * t->rows + row;
    struct sc_typed cell;
    if (x->kind == SC_A_SUBQUERY) return sc_error_at(SC_ERR(SUBQUERY_IN_VALUES, {NULL, NULL}), x->at);
    if (is_plain(x)) {
        SC_TRY(resolve_plain(t, x, NULL, &cell));
        t->nullable[col] |= cell.e->nullable;
        const struct sc_type *type = cell.e->type, *above = row ? t->types[at - 1] : NULL;
        SC_TRY_ALLOC(t->types[at] = type == x->type ? type : is_same_scalar(above, type) ? above : sc_type_copy(an->a, type));
        return NULL;
    }
    SC_TRY(sc_an_expr(t->f, x, &cell));
    if (!sc_an_is_constant(cell.e)) return no_reference(&cell, an);
    SC_TRY_ALLOC(t->cells[at] = SC_NEW(&t->mem, struct sc_typed));
    *t->cells[at] = cell;
    t->types[at] = cell.e->type;
    t->nullable[col] |= cell.e->nullable;
    return NULL;
}

static struct sc_error *read_cells(struct table *t) {
    for (uint32_t i = 0; i < t->rows; i++) {
        const struct sc_ast_expr *x = t->ast->values.rows[i];
        uint32_t n = sc_an_is_row(x) ? x->n_args : 1;
        if (i == 0) {
            size_t cells;
            if (!sc_size_mul(t->rows, n, &cells)) return sc_error_no_memory();
            t->cols = n;
            SC_TRY_ALLOC(t->nullable = SC_NEW_N(&t->mem, bool, n));
            SC_TRY_ALLOC(t->types = SC_NEW_N(&t->mem, const struct sc_type *, cells));
            SC_TRY_ALLOC(t->cells = SC_NEW_N(&t->mem, struct sc_typed *, cells));
            SC_TRY_ALLOC(t->values = SC_NEW_N(t->f->an->a, struct sc_value, cells));
        }
        if (n != t->cols)
            return sc_error_at(SC_ERR(INLINE_TABLE_COLUMNS, {"expectedNumCols", SC_F("%u", t->cols)}, {"actualNumCols", SC_F("%u", n)},
                                      {"rowIndex", SC_F("%u", i)}), x->at);
        for (uint32_t j = 0; j < n; j++) SC_TRY(read_cell(t, i, j));
    }
    return NULL;
}

static struct sc_error *settle_cell(struct table *t, uint32_t row, uint32_t col, const struct sc_type *type) {
    struct sc_typed plain, *cell = t->cells[(size_t)col * t->rows + row];
    struct sc_value *to = &t->values[(size_t)row * t->cols + col];
    if (cell) {
        SC_TRY(to_value(t->f, cell, type));
        *to = *cell->e->value;
        return NULL;
    }
    SC_TRY(resolve_plain(t, cell_at(t, row, col), type, &plain));
    return sc_value_copy(t->f->an->a, type, plain.e->value, to) ? NULL : sc_error_no_memory();
}

/* Gives a column one type, and its cells their values. */
static struct sc_error *settle(struct table *t, uint32_t col, struct sc_attr *out) {
    struct sc_an *an = t->f->an;
    const struct sc_type **types = t->types + (size_t)col * t->rows, *first = types[0];
    bool turns = false;
    for (uint32_t i = 1; i < t->rows; i++) {
        turns |= sc_co_turns_string(first, types[i]);
        if (first->id == SC_T_VOID) first = types[i];
    }
    struct sc_str name = sc_str_c(sc_arena_printf(an->a, "col%u", col + 1));
    SC_TRY_ALLOC(name.p);
    struct sc_lattice legacy = an->types; /* as in Spark, whatever the mode: an INT and a FLOAT give a FLOAT */
    legacy.ansi = false;
    const struct sc_type *type = sc_co_wider_all(&legacy, types, t->rows);
    if (legacy.no_memory) return sc_error_no_memory();
    if (!type || turns) return sc_error_at(SC_ERR(INLINE_TABLE_TYPES, {"colName", sc_an_quote(an, &name, 1)}), cell_at(t, 0, col)->at);
    bool nullable = t->nullable[col];
    for (uint32_t i = 0; i < t->rows; i++) {
        SC_TRY(settle_cell(t, i, col, type));
        nullable |= t->values[(size_t)i * t->cols + col].null;
    }
    *out = sc_an_attr(an, name, type, nullable);
    return NULL;
}

static struct sc_error *make_table(struct table *t, struct sc_source *ret) {
    struct sc_an *an = t->f->an;
    SC_TRY(read_cells(t));
    struct sc_attr *out = SC_NEW_N(an->a, struct sc_attr, t->cols);
    const struct sc_value **rows = SC_NEW_N(an->a, const struct sc_value *, t->rows);
    if (!out || !rows) return sc_error_no_memory();
    for (uint32_t j = 0; j < t->cols; j++) SC_TRY(settle(t, j, &out[j]));
    for (uint32_t i = 0; i < t->rows; i++) rows[i] = t->values + (size_t)i * t->cols;
    struct sc_logical *l = sc_an_node(an, SC_L_VALUES, NULL, 0, out, t->cols);
    SC_TRY_ALLOC(l);
    l->values.rows = rows;
    l->values.n_rows = t->rows;
    return sc_an_source_of(an, l, ret);
}

struct sc_error *sc_an_values(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r, struct sc_source *ret) {
    struct sc_frame f = {.an = an, .around = *around, .clause = SC_CL_CONSTANT};
    struct table t = {.f = &f, .ast = r, .rows = r->values.n, .mem.bank = an->a->bank, .scratch.bank = an->a->bank};
    struct sc_error *e = make_table(&t, ret);
    sc_arena_free(&t.scratch);
    sc_arena_free(&t.mem);
    return e;
}

/* ---- range ------------------------------------------------------------------------------------------------------------------------------ */

static const char *range_parameter(uint32_t n, uint32_t i) {
    static const char *const names[] = {"`start`", "`end`", "`step`", "`numSlices`"};
    return n == 1 ? names[1] : names[i];
}

static struct sc_error *not_a_number(struct sc_an *an, const struct sc_ast_expr *x, uint32_t i, const struct sc_typed *arg, const struct sc_type *t) {
    return sc_error_at(SC_ERR(UNEXPECTED_INPUT_TYPE, {"paramIndex", sc_an_ordinal(i)}, {"functionName", "`range`"}, {"requiredType", "\"BIGINT\""},
                              {"inputSql", sc_an_sql(an, arg->label)}, {"inputType", sc_an_type(an, t)}), x->at);
}

static struct sc_error *range(struct sc_an *an, const struct sc_around *around, const struct sc_ast_expr *x, struct sc_source *ret) {
    struct sc_frame f = {.an = an, .around = *around, .clause = SC_CL_CONSTANT};
    int64_t v[4] = {0, 0, 1, 0};
    if (x->n_args < 1 || x->n_args > 4)
        return sc_error_at(SC_ERR(WRONG_NUM_ARGS, {"functionName", "`range`"}, {"expectedNum", "[1, 2, 3, 4]"}, {"actualNum", SC_F("%u", x->n_args)}), x->at);
    for (uint32_t i = 0; i < x->n_args; i++) {
        struct sc_typed arg;
        if (x->args[i]->kind == SC_A_NAMED_ARG) /* it has no names for them */
            return sc_error_at(SC_ERR(NON_FOLDABLE_ARGUMENT, {"funcName", "`range`"}, {"paramName", range_parameter(x->n_args, i)}, {"paramType", "\"BIGINT\""}), x->args[i]->at);
        SC_TRY(sc_an_expr(&f, x->args[i], &arg));
        if (!sc_an_is_constant(arg.e))
            return sc_error_at(SC_ERR(NON_FOLDABLE_ARGUMENT, {"funcName", "`range`"}, {"paramName", range_parameter(x->n_args, i)}, {"paramType", "\"BIGINT\""}), arg.at);
        if (!sc_co_implicit(&an->types, arg.e->type, SC_WANT_TYPE, sc_type_of(SC_T_LONG))) return not_a_number(an, x, i, &arg, arg.e->type);
        struct sc_call c = {.f = &f, .ast = x, .n = 1, .args = &arg, .label = arg.label};
        SC_TRY(sc_an_want(&c, 0, SC_WANT_TYPE, sc_type_of(SC_T_LONG)));
        SC_TRY(sc_an_fold(an, arg.e, &arg.e));
        if (arg.e->value->null) return not_a_number(an, x, i, &arg, sc_type_of(SC_T_VOID));
        v[x->n_args == 1 ? 1 : i] = arg.e->value->i;
    }
    if (v[2] == 0) return sc_error_at(SC_ERR(FAILED_FUNCTION_CALL, {"funcName", "`range`"}), x->at);
    if (x->n_args == 4 && (v[3] < 1 || v[3] > SC_REPARTITION_MAX))
        return sc_error_at(SC_ERR(INVALID_ARGUMENT, {"what", "Invalid number of partitions for range"},
                                  {"reason", SC_F("%" PRId64 " is not between 1 and %u", v[3], SC_REPARTITION_MAX)}),
                           x->at);
    struct sc_attr id = sc_an_attr(an, SC_STR("id"), sc_type_of(SC_T_LONG), false);
    struct sc_logical *l = sc_an_node(an, SC_L_RANGE, NULL, 0, &id, 1);
    SC_TRY_ALLOC(l);
    l->range.start = v[0];
    l->range.end = v[1];
    l->range.step = v[2];
    l->range.partitions = (uint32_t)v[3];
    return sc_an_source_of(an, l, ret);
}

/* ---- sql_keywords ------------------------------------------------------------------------------------------------------------------------ */

/* Second spellings, which Spark's list does not have. */
static bool is_listed(const char *word) {
    static const char *const others[] = {"REGEXP", "RLIKE", "TEMP", "TEMPORARY"};
    for (size_t i = 0; i < SC_COUNTOF(others); i++)
        if (!strcmp(word, others[i])) return false;
    return true;
}

/* Spark reserves these too; the parser accepts them as names all the same. */
static bool is_reserved_by_spark(const char *word) {
    return !strcmp(word, "COLLATIONS") || !strcmp(word, "CURRENT_PATH") || !strcmp(word, "CURRENT_SCHEMA");
}

static struct sc_error *sql_keywords(struct sc_an *an, const struct sc_ast_expr *x, struct sc_source *ret) {
    static const char *const words[] = {
#define SC_KW(word, reserved, no_alias) #word,
#include "roles/driver/compiler/parser/keywords.def"
#undef SC_KW
    };
    static const bool is_reserved[] = {
#define SC_KW(word, reserved, no_alias) reserved,
#include "roles/driver/compiler/parser/keywords.def"
#undef SC_KW
    };
    const bool is_enforced = sc_an_setting(an, "spark.sql.ansi.enforceReservedKeywords", false);
    if (x->n_args)
        return sc_error_at(SC_ERR(WRONG_NUM_ARGS, {"functionName", "`sql_keywords`"}, {"expectedNum", "0"}, {"actualNum", SC_F("%u", x->n_args)}), x->at);
    struct sc_attr out[] = {sc_an_attr(an, SC_STR("keyword"), sc_type_of(SC_T_STRING), false), sc_an_attr(an, SC_STR("reserved"), sc_type_of(SC_T_BOOLEAN), false)};
    struct sc_value *cells = SC_NEW_N(an->a, struct sc_value, 2 * SC_COUNTOF(words));
    const struct sc_value **rows = SC_NEW_N(an->a, const struct sc_value *, SC_COUNTOF(words));
    struct sc_logical *l = sc_an_node(an, SC_L_VALUES, NULL, 0, out, 2);
    if (!cells || !rows || !l) return sc_error_no_memory();
    uint32_t n = 0;
    for (size_t i = 0; i < SC_COUNTOF(words); i++) {
        if (!is_listed(words[i])) continue;
        cells[2 * n].s = sc_str_c(words[i]);
        cells[2 * n + 1].i = is_enforced && (is_reserved[i] || is_reserved_by_spark(words[i]));
        rows[n] = &cells[2 * n];
        n++;
    }
    l->values.rows = rows;
    l->values.n_rows = n;
    return sc_an_source_of(an, l, ret);
}

/* ---- collations -------------------------------------------------------------------------------------------------------------------------- */

static int by_name(const void *a, const void *b) { return strcmp(((const struct sc_value *)a)[2].s.p, ((const struct sc_value *)b)[2].s.p); }

static struct sc_value text_or_null(const char *s) { return (struct sc_value){.s = sc_str_c(s), .null = !s}; }

#define COLUMNS 9u
static struct sc_error *put_collation(struct sc_an *an, uint16_t id, struct sc_value *row) {
    const char *country, *language = sc_collation_language(id, &country), *name = sc_collation_name(an->a, id);
    SC_TRY_ALLOC(name);
    bool lower = (id & SC_COLL_BASE) == SC_COLL_LCASE;
    const char *const cells[COLUMNS] = {"SYSTEM", "BUILTIN", name, language, country, id & SC_COLL_AI ? "ACCENT_INSENSITIVE" : "ACCENT_SENSITIVE",
                                        id & SC_COLL_CI || lower ? "CASE_INSENSITIVE" : "CASE_SENSITIVE", id & SC_COLL_RTRIM ? "RTRIM" : "NO_PAD",
                                        sc_collation_locale(id) ? sc_collator_version() : NULL};
    for (uint32_t i = 0; i < COLUMNS; i++) row[i] = text_or_null(cells[i]);
    return NULL;
}

/* Those of plain bytes first, then all others by name. */
static struct sc_error *collations(struct sc_an *an, const struct sc_ast_expr *x, struct sc_source *ret) {
    static const char *const names[COLUMNS] = {"CATALOG", "SCHEMA", "NAME", "LANGUAGE", "COUNTRY", "ACCENT_SENSITIVITY", "CASE_SENSITIVITY", "PAD_ATTRIBUTE", "ICU_VERSION"};
    if (x->n_args)
        return sc_error_at(SC_ERR(WRONG_NUM_ARGS, {"functionName", "`collations`"}, {"expectedNum", "0"}, {"actualNum", SC_F("%u", x->n_args)}), x->at);
    struct sc_attr out[COLUMNS];
    for (uint32_t i = 0; i < COLUMNS; i++) out[i] = sc_an_attr(an, sc_str_c(names[i]), sc_type_of(SC_T_STRING), i > 2 && (i < 5 || i == 8));
    uint32_t n_bases = 0, n = 0;
    uint16_t id;
    while (sc_collation_base(n_bases, &id)) n_bases++;
    struct sc_value *cells = SC_NEW_N(an->a, struct sc_value, (size_t)n_bases * 8 * COLUMNS);
    const struct sc_value **rows = SC_NEW_N(an->a, const struct sc_value *, (size_t)n_bases * 8);
    struct sc_logical *l = sc_an_node(an, SC_L_VALUES, NULL, 0, out, COLUMNS);
    if (!cells || !rows || !l) return sc_error_no_memory();
    for (uint16_t trim = 0; trim <= SC_COLL_RTRIM; trim += SC_COLL_RTRIM)
        for (uint16_t base = SC_COLL_BINARY; base <= SC_COLL_LCASE; base++) SC_TRY(put_collation(an, base | trim, &cells[n++ * COLUMNS]));
    uint32_t bytes = n;
    for (uint32_t b = 0; b < n_bases; b++)
        for (uint16_t more = 0; more < 8 && sc_collation_base(b, &id) && sc_collation_locale(id); more++)
            SC_TRY(put_collation(an, (uint16_t)(id | (more & 1 ? SC_COLL_CI : 0) | (more & 2 ? SC_COLL_AI : 0) | (more & 4 ? SC_COLL_RTRIM : 0)), &cells[n++ * COLUMNS]));
    qsort(cells + bytes * COLUMNS, n - bytes, COLUMNS * sizeof *cells, by_name);
    for (uint32_t i = 0; i < n; i++) rows[i] = &cells[i * COLUMNS];
    l->values.rows = rows;
    l->values.n_rows = n;
    return sc_an_source_of(an, l, ret);
}

bool sc_an_gives_table(struct sc_str name) {
    static const char *const names[] = {"range", "sql_keywords", "collations"};
    for (size_t i = 0; i < SC_COUNTOF(names); i++)
        if (sc_str_ieqc(name, names[i])) return true;
    return false;
}

struct sc_error *sc_an_table_function(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r, struct sc_source *ret) {
    const struct sc_ast_expr *x = r->function;
    struct sc_ast_expr named = *x;
    if (x->name.identifier) {
        SC_TRY(sc_an_identifier(an, around, &x->name, &named.name));
        x = &named;
    }
    if (x->name.n == 1 && sc_str_ieqc(x->name.parts[0], "range")) return range(an, around, x, ret);
    if (x->name.n == 1 && sc_str_ieqc(x->name.parts[0], "sql_keywords")) return sql_keywords(an, x, ret);
    if (x->name.n == 1 && sc_str_ieqc(x->name.parts[0], "collations")) return collations(an, x, ret);
    if (sc_an_is_generator(x)) return sc_an_table_generator(an, around, x, ret);
    struct sc_error *refusal = x->name.n == 1 ? sc_refuse_name(SC_REFUSED_FUNCTION, x->name.parts[0]) : NULL;
    if (refusal) return sc_error_at(refusal, x->at);
    bool found;
    SC_TRY(sc_an_python_table(an, around, r, x, ret, &found));
    if (found) return NULL;
    SC_TRY(sc_an_routine_table(an, around, x, ret, &found));
    if (found) return NULL;
    SC_TRY(sc_an_graph_table(an, around, x, ret, &found));
    if (found) return NULL;
    if (x->name.n == 1 && sc_an_is_builtin(x->name.parts[0])) return sc_error_at(SC_ERR(NOT_A_TABLE_FUNCTION, {"functionName", sc_an_quote(an, x->name.parts, 1)}), x->at);
    return sc_error_at(SC_ERR(TABLE_FUNCTION_NOT_FOUND, {"name", sc_an_quote(an, x->name.parts, x->name.n)}), x->at);
}

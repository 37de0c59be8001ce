/* The results have the columns of JDBC's DatabaseMetaData, as Hive spells them. */
#include "base/names/name.h"
#include "base/utf8.h"
#include "net/http/client/text.h"
#include "private.h"
#include "roles/common/conf/catalogs.h"
#include "roles/driver/commands/shared.h"
#include "roles/driver/session/statement.h"
#include "types.h"

#define COLUMNS_MAX 23u
#define PATTERN_BYTES_MAX 1024u
#define NUMBER(n) sc_str_c(SC_F("%" PRId64, (int64_t)(n)))
#define NONE ((struct sc_str){0})

enum { CATALOG_FIELD = 2, SCHEMA_FIELD, NAME_FIELD, DETAIL_FIELD };

struct listing {
    struct sc_run *x;
    const struct sc_open_catalog *catalog;
    struct sc_str catalog_name;            /* as it is shown */
    struct sc_str schemas, names, columns; /* patterns; .p NULL: all */
    struct sc_thrift_value table_types;
};

/* ---- patterns ---- */

static size_t character_bytes(struct sc_str s, size_t at) {
    return (size_t)abs(sc_utf8_step(s.p + at, s.p + s.n));
}

/* JDBC has % and _, with a backslash to escape them. Spark lets the * and . of Hive's patterns through. */
static bool matches_alternative(struct sc_str pattern, struct sc_str name) {
    size_t p = 0, n = 0, retry_p = 0, retry_n = 0;
    while (p < pattern.n || n < name.n) {
        const size_t escape = p + 1 < pattern.n && pattern.p[p] == '\\';
        const bool has_both = p < pattern.n && n < name.n;
        if (p < pattern.n && (pattern.p[p] == '%' || pattern.p[p] == '*')) {
            retry_p = ++p;
            retry_n = n;
        } else if (has_both && (pattern.p[p] == '_' || pattern.p[p] == '.')) {
            p++;
            n += character_bytes(name, n);
        } else if (has_both && pattern.p[p + escape] == name.p[n]) {
            p += escape + 1;
            n++;
        } else if (retry_p && retry_n < name.n) {
            p = retry_p;
            n = retry_n += character_bytes(name, retry_n);
        } else {
            return false;
        }
    }
    return true;
}

static bool matches_exactly(struct sc_str pattern, struct sc_str name) {
    bool is_match = !pattern.p || matches_alternative(pattern, name);
    for (struct sc_str alternative; !is_match && sc_text_next(&pattern, '|', &alternative);)
        is_match = matches_alternative(alternative, name);
    return is_match;
}

/* `pattern` is in lower case. A lack of memory fails the statement (session/memory.h). */
static bool matches(const struct listing *l, struct sc_str pattern, struct sc_str name) {
    return !pattern.p || matches_exactly(pattern, sc_name_lower(l->x->a, name));
}

/* ---- what does not depend on the catalog ---- */

static struct sc_error *list_types(const struct listing *l) {
    static const struct {
        const char *name;
        enum sc_type_id id;
    } listed[] = {{"VOID", SC_T_VOID},
                  {"BOOLEAN", SC_T_BOOLEAN},
                  {"STRING", SC_T_STRING},
                  {"BINARY", SC_T_BINARY},
                  {"TINYINT", SC_T_BYTE},
                  {"SMALLINT", SC_T_SHORT},
                  {"INT", SC_T_INT},
                  {"BIGINT", SC_T_LONG},
                  {"FLOAT", SC_T_FLOAT},
                  {"DOUBLE", SC_T_DOUBLE},
                  {"DECIMAL", SC_T_DECIMAL},
                  {"DATE", SC_T_DATE},
                  {"TIMESTAMP", SC_T_TIMESTAMP},
                  {"ARRAY", SC_T_ARRAY},
                  {"MAP", SC_T_MAP},
                  {"STRUCT", SC_T_STRUCT},
                  {"CHAR", SC_T_CHAR},
                  {"VARCHAR", SC_T_VARCHAR},
                  {"INTERVAL_YEAR_MONTH", SC_T_INTERVAL_YM},
                  {"INTERVAL_DAY_TIME", SC_T_INTERVAL_DT}};
    enum {
        NULLABLE = 6,
        CASE_SENSITIVE,
        SEARCHABLE,
        UNSIGNED,
        FIXED_SCALE,
        AUTO_INCREMENT,
        MINIMUM_SCALE = 13,
        MAXIMUM_SCALE,
        RADIX = 17
    };
    for (size_t i = 0; i < SC_COUNTOF(listed); i++) {
        const enum sc_type_id id = listed[i].id;
        const struct sc_hs_type *t = sc_hs_type(id);
        struct sc_str row[COLUMNS_MAX] = {sc_str_c(listed[i].name), NUMBER(t->jdbc), sc_str_c(t->precision)};
        row[NULLABLE] = SC_STR("1");
        row[CASE_SENSITIVE] = sc_str_c(id == SC_T_STRING ? "true" : "false");
        row[SEARCHABLE] = sc_str_c(id == SC_T_ARRAY || id == SC_T_MAP || id == SC_T_STRUCT ? "0" : "3");
        row[UNSIGNED] = sc_str_c(t->precision ? "false" : "true");
        row[FIXED_SCALE] = row[AUTO_INCREMENT] = SC_STR("false");
        row[MINIMUM_SCALE] = row[MAXIMUM_SCALE] = SC_STR("0");
        row[RADIX] = t->precision ? SC_STR("10") : NONE;
        SC_TRY(sc_run_row(l->x, row));
    }
    return NULL;
}

static struct sc_error *list_table_types(const struct listing *l) {
    SC_TRY(sc_run_row(l->x, &SC_STR("TABLE")));
    return sc_run_row(l->x, &SC_STR("VIEW"));
}

/* ---- catalogs, schemas and functions ---- */

static struct sc_error *list_catalogs(const struct listing *l) {
    struct sc_name_parts names = {0};
    if (l->catalog_name.n)
        SC_TRY(sc_run_catalog_names(l->x, &names));
    for (uint32_t i = 0; i < names.n; i++)
        SC_TRY(sc_run_row(l->x, &names.v[i]));
    return NULL;
}

static struct sc_error *for_each_schema(const struct listing *l,
                                        struct sc_error *(*visit)(const struct listing *l,
                                                                  const struct sc_namespace *ns)) {
    const struct sc_str global = SC_STR(SC_GLOBAL_TEMP);
    struct sc_name_parts names;
    SC_TRY(sc_namespace_children(l->x, &(struct sc_namespace){l->catalog}, &names));
    for (uint32_t i = 0; i < names.n + !l->catalog->name.n; i++) {
        const struct sc_namespace ns = {l->catalog, {i < names.n ? &names.v[i] : &global, 1}};
        SC_TRY(sc_cancel_check(l->x->r->cancel));
        struct sc_error *e = matches(l, l->schemas, *ns.name.v) ? visit(l, &ns) : NULL;
        if (e && e->cls != SC_E_SCHEMA_NOT_FOUND) /* else it has just been dropped */
            return e;
        sc_error_free(e);
    }
    return NULL;
}

static struct sc_error *add_schema(const struct listing *l, const struct sc_namespace *ns) {
    return sc_run_row(l->x, (struct sc_str[]){*ns->name.v, l->catalog_name});
}

static struct sc_error *list_schemas(const struct listing *l) {
    return for_each_schema(l, add_schema);
}

static struct sc_error *add_functions(const struct listing *l, const struct sc_namespace *ns) {
    const struct sc_str schema[] = {sc_namespace_catalog(ns), *ns->name.v};
    const struct sc_ast_statement show = {.show.schema = {.n = SC_COUNTOF(schema), .parts = schema}};
    const char **names = NULL;
    size_t n = 0;
    if (!sc_str_eqc(*ns->name.v, SC_GLOBAL_TEMP))
        SC_TRY(sc_run_function_names(l->x, &show, &names, &n));
    for (size_t i = 0; i < n; i++) {
        const char *dot = strrchr(names[i], '.');
        const struct sc_str name = sc_str_c(dot ? dot + 1 : names[i]);
        struct sc_str usage;
        if (!matches(l, l->names, name))
            continue;
        SC_TRY(sc_run_function_usage(l->x, sc_str_c(names[i]), &usage));
        const char *remarks = usage.p ? sc_arena_printf(l->x->a, "Usage: %s", usage.p) : "";
        SC_TRY_ALLOC(remarks);
        SC_TRY(sc_run_row(l->x, (struct sc_str[]){SC_STR(""), *ns->name.v, name, sc_str_c(remarks), SC_STR("0"),
                                                  sc_str_c(names[i])}));
    }
    return NULL;
}

static struct sc_error *list_functions(const struct listing *l) {
    return for_each_schema(l, add_functions);
}

/* ---- tables and columns; `ns` is NULL for a temporary view ---- */

typedef struct sc_error *table_visitor(const struct listing *l, const struct sc_namespace *ns,
                                       const struct sc_table *t);

static struct sc_error *for_each_table(const struct listing *l, const struct sc_namespace *ns, table_visitor *visit) {
    for (int wants_views = 0; wants_views <= (l->catalog->ops->list_views != NULL); wants_views++) {
        const struct sc_table **tables;
        uint32_t n;
        SC_TRY(sc_namespace_list(l->x, ns, wants_views, &tables, &n));
        for (uint32_t i = 0; i < n; i++)
            if (matches(l, l->names, tables[i]->name))
                SC_TRY(visit(l, ns, tables[i]));
    }
    return NULL;
}

static struct sc_error *for_each_temporary_view(const struct listing *l, table_visitor *visit) {
    const struct sc_table_set *views = &l->x->s->temporary;
    for (uint32_t i = 0; i < views->n && !l->catalog->name.n; i++)
        if (matches(l, l->names, views->v[i]->name))
            SC_TRY(visit(l, NULL, views->v[i]));
    return NULL;
}

static struct sc_str or_empty(struct sc_str s) {
    return s.p ? s : SC_STR("");
}

static struct sc_error *add_table(const struct listing *l, const struct sc_namespace *ns, const struct sc_table *t) {
    const struct sc_str type = sc_str_c(t->is_view || t->temporary ? "VIEW" : "TABLE");
    const struct sc_str row[COLUMNS_MAX] = {l->catalog_name, ns ? *ns->name.v : NONE, t->name, type,
                                            or_empty(t->comment)};
    struct sc_thrift_items wanted = sc_thrift_items(l->table_types);
    bool is_wanted = !wanted.left;
    for (struct sc_thrift_value item; sc_thrift_next_item(&wanted, &item);)
        is_wanted |= sc_str_eq(sc_thrift_string(item), type);
    return is_wanted ? sc_run_row(l->x, row) : NULL;
}

static struct sc_error *add_tables(const struct listing *l, const struct sc_namespace *ns) {
    return for_each_table(l, ns, add_table);
}

static struct sc_error *list_tables(const struct listing *l) {
    SC_TRY(for_each_schema(l, add_tables));
    return for_each_temporary_view(l, add_table);
}

/* In bytes, as Spark has it; negative: it has none. */
static int64_t column_size(const struct sc_type *t) {
    int64_t sum = 0;
    if (t->id == SC_T_CHAR)
        return t->length;
    if (t->id == SC_T_DECIMAL)
        return sc_phys_size(sc_phys_of(t));
    if (t->id != SC_T_STRUCT)
        return sc_hs_type(t->id)->bytes ? sc_hs_type(t->id)->bytes : -1;
    for (uint32_t i = 0; i < t->n_fields && sum >= 0; i++) {
        const int64_t size = column_size(t->fields[i].type);
        sum = size < 0 ? size : sum + size;
    }
    return sum;
}

static struct sc_error *add_column(const struct listing *l, const struct sc_namespace *ns, const struct sc_table *t,
                                   const struct sc_table_column *c, uint32_t index) {
    enum {
        DATA_TYPE = 4,
        TYPE_NAME,
        SIZE,
        DIGITS = 8,
        RADIX,
        NULLABLE,
        REMARKS,
        POSITION = 16,
        IS_NULLABLE,
        IS_AUTO_INCREMENT = 22
    };
    const struct sc_hs_type *type = sc_hs_type(c->type->id);
    const int64_t size = column_size(c->type);
    struct sc_str row[COLUMNS_MAX] = {l->catalog_name.n ? l->catalog_name : NONE, ns ? *ns->name.v : NONE, t->name,
                                      c->name};
    row[DATA_TYPE] = NUMBER(type->jdbc);
    row[TYPE_NAME] = sc_str_c(sc_type_sql(l->x->a, c->type));
    row[SIZE] = size < 0 ? NONE : NUMBER(size);
    row[DIGITS] = c->type->id == SC_T_DECIMAL ? NUMBER(c->type->scale) : sc_str_c(type->digits);
    row[RADIX] = type->precision ? SC_STR("10") : NONE;
    row[NULLABLE] = NUMBER(c->nullable);
    row[REMARKS] = or_empty(c->comment);
    row[POSITION] = NUMBER(index + !sc_conf_bool(&l->x->s->conf, SC_K_THRIFT_ZERO_BASED));
    row[IS_NULLABLE] = sc_str_c(c->nullable ? "YES" : "NO");
    row[IS_AUTO_INCREMENT] = SC_STR("NO");
    SC_TRY_ALLOC(row[TYPE_NAME].p);
    return sc_run_row(l->x, row);
}

static struct sc_error *find_columns(struct sc_run *x, const struct sc_table *t, const struct sc_table_column **ret,
                                     uint32_t *ret_n) {
    struct sc_name_parts name;
    if (!t->temporary && (t->catalog.n || !t->n_columns || sc_table_format_of(x->s, t->format))) {
        SC_TRY(sc_table_name_parts(x->a, t, &name));
        SC_TRY(sc_run_find_described(x, &(struct sc_ast_name){.n = name.n, .parts = name.v}, &t));
    }
    return sc_run_table_columns(x, t, ret, ret_n);
}

/* One table that cannot be read must not hide the others from a tool, so it fails only a call that names it. */
static struct sc_error *add_columns(const struct listing *l, const struct sc_namespace *ns, const struct sc_table *t) {
    const struct sc_table_column *columns;
    char reason[SC_WARNING_MAX_BYTES / 2];
    uint32_t n = 0;
    struct sc_error *e = find_columns(l->x, t, &columns, &n);
    for (uint32_t i = 0; !e && i < n; i++)
        if (matches_exactly(l->columns, columns[i].name))
            SC_TRY(add_column(l, ns, t, &columns[i], i));
    if (!e || e->cls == SC_E_OUT_OF_MEMORY || sc_name_lower_eq(l->names, t->name))
        return e;
    sc_error_message(e, reason, sizeof reason);
    sc_error_free(e);
    SC_TRY(sc_cancel_check(l->x->r->cancel));
    sc_warn(l->x->env.warner, "The columns of the table " SC_STR_FMT " are not listed. %s", SC_STR_ARG(t->name),
            reason);
    return NULL;
}

static struct sc_error *add_all_columns(const struct listing *l, const struct sc_namespace *ns) {
    return for_each_table(l, ns, add_columns);
}

static struct sc_error *list_columns(const struct listing *l) {
    SC_TRY(for_each_schema(l, add_all_columns));
    return for_each_temporary_view(l, add_columns);
}

/* ---- the calls ---- */

/* A column is a string, unless a suffix makes it a boolean (:b) or an integer of so many bytes. No table has keys. */
static const struct {
    struct sc_error *(*list)(const struct listing *l);
    const char *columns;
} kinds[] = {
    [SC_HS_TYPE_INFO] =
        {list_types,
         "TYPE_NAME DATA_TYPE:4 PRECISION:4 LITERAL_PREFIX LITERAL_SUFFIX CREATE_PARAMS NULLABLE:2 CASE_SENSITIVE:b "
         "SEARCHABLE:2 UNSIGNED_ATTRIBUTE:b FIXED_PREC_SCALE:b AUTO_INCREMENT:b LOCAL_TYPE_NAME MINIMUM_SCALE:2 "
         "MAXIMUM_SCALE:2 SQL_DATA_TYPE:4 SQL_DATETIME_SUB:4 NUM_PREC_RADIX:4"},
    [SC_HS_CATALOGS] = {list_catalogs, "TABLE_CAT"},
    [SC_HS_SCHEMAS] = {list_schemas, "TABLE_SCHEM TABLE_CATALOG"},
    [SC_HS_TABLES] = {list_tables, "TABLE_CAT TABLE_SCHEM TABLE_NAME TABLE_TYPE REMARKS TYPE_CAT TYPE_SCHEM TYPE_NAME "
                                   "SELF_REFERENCING_COL_NAME REF_GENERATION"},
    [SC_HS_TABLE_TYPES] = {list_table_types, "TABLE_TYPE"},
    [SC_HS_COLUMNS] = {list_columns,
                       "TABLE_CAT TABLE_SCHEM TABLE_NAME COLUMN_NAME DATA_TYPE:4 TYPE_NAME COLUMN_SIZE:4 "
                       "BUFFER_LENGTH:1 DECIMAL_DIGITS:4 NUM_PREC_RADIX:4 NULLABLE:4 REMARKS COLUMN_DEF "
                       "SQL_DATA_TYPE:4 SQL_DATETIME_SUB:4 CHAR_OCTET_LENGTH:4 ORDINAL_POSITION:4 IS_NULLABLE "
                       "SCOPE_CATALOG SCOPE_SCHEMA SCOPE_TABLE SOURCE_DATA_TYPE:2 IS_AUTO_INCREMENT"},
    [SC_HS_FUNCTIONS] = {list_functions,
                         "FUNCTION_CAT FUNCTION_SCHEM FUNCTION_NAME REMARKS FUNCTION_TYPE:4 SPECIFIC_NAME"},
    [SC_HS_PRIMARY_KEYS] = {NULL, "TABLE_CAT TABLE_SCHEM TABLE_NAME COLUMN_NAME KEQ_SEQ:4 PK_NAME"},
    [SC_HS_CROSS_REFERENCE] =
        {NULL, "PKTABLE_CAT PKTABLE_SCHEM PKTABLE_NAME PKCOLUMN_NAME FKTABLE_CAT FKTABLE_SCHEM FKTABLE_NAME "
               "FKCOLUMN_NAME KEQ_SEQ:4 UPDATE_RULE:4 DELETE_RULE:4 FK_NAME PK_NAME DEFERRABILITY:4"},
};

static struct sc_error *declare_columns(struct sc_run *x, struct sc_str words) {
    static const enum sc_type_id types[] = {
        ['1'] = SC_T_BYTE, ['2'] = SC_T_SHORT, ['4'] = SC_T_INT, ['b'] = SC_T_BOOLEAN};
    struct sc_schema *s = &x->r->schema;
    SC_TRY_ALLOC(s->fields = SC_NEW_N(x->a, struct sc_field, COLUMNS_MAX));
    for (struct sc_str word, name; sc_text_next(&words, ' ', &word) && sc_text_next(&word, ':', &name);)
        s->fields[s->n++] =
            (struct sc_field){name, sc_type_of(word.n ? types[(unsigned char)*word.p] : SC_T_STRING), true};
    return NULL;
}

/* Drivers make up names such as HIVE, so one that is unknown means the current catalog. */
static struct sc_error *choose_catalog(struct listing *l, struct sc_str wanted) {
    struct sc_run *x = l->x;
    struct sc_str schema;
    l->catalog_name = SC_STR("");
    if (!sc_conf_bool(&x->s->conf, SC_K_THRIFT_CATALOGS))
        return sc_run_catalog(x, l->catalog_name, &l->catalog);
    if (wanted.n && (sc_str_eqc(wanted, SC_CATALOG_NAME) || sc_conf_is_named_catalog(&x->s->conf, wanted)))
        l->catalog_name = wanted;
    else
        SC_TRY(sc_session_current(x->s, x->a, &l->catalog_name, &schema));
    return sc_run_catalog(x, sc_str_eqc(l->catalog_name, SC_CATALOG_NAME) ? SC_STR("") : l->catalog_name, &l->catalog);
}

static struct sc_error *run(struct sc_run *x, void *operation) {
    const struct sc_hs_operation *op = operation;
    const struct sc_str schemas = sc_thrift_string(sc_thrift_get(op->arguments, SCHEMA_FIELD));
    const struct sc_str names = sc_thrift_string(sc_thrift_get(op->arguments, NAME_FIELD));
    const struct sc_thrift_value detail = sc_thrift_get(op->arguments, DETAIL_FIELD);
    struct listing l = {x, .columns = sc_thrift_string(detail), .table_types = detail};
    if (schemas.n > PATTERN_BYTES_MAX || names.n > PATTERN_BYTES_MAX || detail.bytes.n > PATTERN_BYTES_MAX)
        return SC_ERR(THRIFT_LIMIT, {"limit", SC_F("%u bytes for a pattern", PATTERN_BYTES_MAX)},
                      {"remedy", "use a shorter one"});
    if (schemas.n)
        SC_TRY_ALLOC((l.schemas = sc_name_lower(x->a, schemas)).p);
    if (names.p)
        SC_TRY_ALLOC((l.names = sc_name_lower(x->a, names)).p);
    SC_TRY(declare_columns(x, sc_str_c(kinds[op->kind].columns)));
    SC_TRY(choose_catalog(&l, sc_thrift_string(sc_thrift_get(op->arguments, CATALOG_FIELD))));
    return kinds[op->kind].list ? kinds[op->kind].list(&l) : NULL;
}

struct sc_error *sc_hs_run_metadata(struct sc_hs_operation *op) {
    return sc_session_command(op->request.session->sql, &op->cancel, SC_STR("JDBC metadata"), run, op,
                              &op->rows.result);
}

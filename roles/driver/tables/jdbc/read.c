/* A relation has the user's options, and the members of struct sc_jdbc_state in their order. */
#include "jdbc.h"
#include "roles/common/conf/flag.h"
#include "roles/common/conf/security/redact.h"

/* A table has no statistics, and must not pass for one that is small enough to broadcast. */
#define ASSUMED_ROWS 10000000u
#define SHOWN_BYTES 500

/* ---- the relation ---- */

/* Adapts o->dialect to the database, whose name it returns. */
static struct sc_error *describe(struct sc_run *x, struct sc_jdbc_options *o, const char **ret_product,
                                 struct sc_db_column **ret, uint32_t *ret_n) {
    const char *sql =
        sc_arena_printf(x->a, "%s SELECT * FROM %s WHERE 1=0", o->prepare_query ? o->prepare_query : "", o->table);
    struct sc_db *db;
    SC_TRY_ALLOC(sql);
    struct sc_error *e = sc_jdbc_open_session(o, &db);
    if (!e)
        e = (*ret_product = sc_arena_strdup(x->a, db->product)) ? sc_jdbc_adapt_dialect(x->a, o, db->product, db->quote)
                                                                : sc_error_no_memory();
    if (!e && (e = db->backend->describe(db, sql, x->a, ret, ret_n)) && e->cls == SC_E_JDBC_SYNTAX) {
        struct sc_error *rejection = e;
        e = SC_ERR(JDBC_SYNTAX_SCHEMA, {"jdbcQuery", sc_redact_copy(x->a, sc_str_trim(sc_str_c(sql)), SHOWN_BYTES)},
                   {"externalEngineError", sc_error_param(rejection, SC_STR("externalEngineError"))});
        sc_error_free(rejection);
    }
    sc_db_close(db);
    return e;
}

static struct sc_error *default_schema(struct sc_run *x, const struct sc_jdbc_options *o,
                                       const struct sc_db_column *columns, uint32_t n, struct sc_schema *ret) {
    const struct sc_jdbc_typing typing = {x->a, o->prefers_ntz};
    const bool has_no_lengths = sc_conf_flag(&x->s->conf, "spark.sql.legacy.charVarcharAsString", false);
    SC_TRY_ALLOC(ret->fields = SC_NEW_N(x->a, struct sc_field, n));
    for (ret->n = 0; ret->n < n; ret->n++) {
        struct sc_field *f = &ret->fields[ret->n];
        *f = (struct sc_field){.name = sc_str_c(columns[ret->n].name), .nullable = true};
        for (uint32_t c = 0; c < ret->n; c++)
            if (sc_str_eq(ret->fields[c].name, f->name))
                return sc_jdbc_option_error(o->is_query ? "query" : "dbtable",
                                            SC_F("it has two columns named %s; rename one with AS", f->name.p));
        SC_TRY(sc_jdbc_spark_type(o->dialect, &typing, &columns[ret->n], &f->type));
        if (has_no_lengths && sc_type_is_string(f->type))
            f->type = sc_type_of(SC_T_STRING);
    }
    return NULL;
}

/* A table of the catalog keeps its columns when the database's change. */
static struct sc_error *choose_schema(struct sc_run *x, const struct sc_jdbc_options *o, const struct sc_table *t,
                                      const struct sc_schema *found, struct sc_schema *ret) {
    ret->n = t->n_columns ? t->n_columns : found->n;
    SC_TRY_ALLOC(ret->fields = SC_NEW_N(x->a, struct sc_field, ret->n));
    for (uint32_t c = 0; c < ret->n; c++) {
        const uint32_t at = t->n_columns ? sc_jdbc_find_column(x, found->fields, found->n, t->columns[c].name) : c;
        if (at == found->n)
            return SC_ERR(INVALID_ARGUMENT, {"what", "The schema does not match the database's table"},
                          {"reason", SC_F("that has no column " SC_STR_FMT, SC_STR_ARG(t->columns[c].name))});
        ret->fields[c] = found->fields[at];
        if (t->n_columns)
            ret->fields[c].type = t->columns[c].type;
    }
    return sc_jdbc_override_types(x, "customSchema", o->custom_schema, false, ret);
}

static enum sc_jdbc_comparison comparison_of(const struct sc_jdbc_options *o, const struct sc_db_column *column,
                                             const struct sc_type *by_default, const struct sc_type *read) {
    const bool is_string = sc_type_is_string(read);
    const bool is_default = is_string ? sc_type_is_string(by_default) : sc_type_eq(read, by_default);
    const enum sc_jdbc_comparison c = o->dialect->compares(column, is_string ? sc_type_of(SC_T_STRING) : read);
    return c == SC_JDBC_COMPARES_ALL && !is_default ? SC_JDBC_COMPARES_ACCEPTED : c;
}

static struct sc_error *open_natively(struct sc_run *x, const struct sc_table *t, const struct sc_relation **ret) {
    struct sc_relation *r = SC_NEW(x->a, struct sc_relation);
    const struct sc_relation *diverted;
    struct sc_jdbc_options o;
    struct sc_db_column *columns = NULL;
    struct sc_schema found;
    struct sc_buf state = {0};
    uint32_t n = 0, partitions = 0;
    const char *product = "";
    SC_TRY_ALLOC(*ret = r);
    *r = (struct sc_relation){
        .format = SC_STR(SC_JDBC_FORMAT), .analyzed_rows = ASSUMED_ROWS, .backing.provider = &sc_provider_jdbc};
    SC_TRY(sc_jdbc_parse_options(x, t->options, t->n_options, &o));
    SC_TRY(sc_jdbc_open_diverted(x, &o, &diverted));
    if (diverted) {
        *ret = diverted;
        return NULL;
    }
    SC_TRY(describe(x, &o, &product, &columns, &n));
    SC_TRY(default_schema(x, &o, columns, n, &found));
    SC_TRY(choose_schema(x, &o, t, &found, &r->schema));
    SC_TRY_ALLOC(r->options = SC_NEW_N(x->a, struct sc_option, t->n_options));
    for (; r->n_options < t->n_options; r->n_options++) {
        SC_TRY_ALLOC((r->options[r->n_options].key = sc_arena_str(x->a, t->options[r->n_options].key)).p);
        SC_TRY_ALLOC((r->options[r->n_options].value = sc_arena_str(x->a, t->options[r->n_options].value)).p);
    }
    sc_put_str(&state, sc_str_c(product));
    sc_put_u8(&state, (uint8_t)o.dialect->quote);
    for (const struct sc_field *f = r->schema.fields; f < r->schema.fields + r->schema.n; f++) {
        const uint32_t c = sc_jdbc_find_column(x, found.fields, n, f->name);
        sc_put_u8(&state, (uint8_t)comparison_of(&o, &columns[c], found.fields[c].type, f->type));
    }
    struct sc_error *e = sc_jdbc_put_partitions(x, &o, &r->schema, &state, &partitions);
    if (e) {
        sc_buf_free(&state);
        return e;
    }
    SC_TRY(sc_buf_finish(&state, x->a, &r->backing.state));
    const char *shown = o.is_query ? "query" : sc_redact_copy(x->a, sc_str_c(o.table), SHOWN_BYTES);
    SC_TRY_ALLOC(shown);
    SC_TRY_ALLOC(
        (r->name = sc_str_c(sc_arena_printf(x->a, "JDBCRelation(%s) [numPartitions=%u]", shown, partitions))).p);
    return NULL;
}

static struct sc_error *open_table(struct sc_run *x, const struct sc_table *t, const struct sc_relation **ret) {
    bool uses_jar = false;
    SC_TRY(sc_jdbc_uses_jar(x, t, &uses_jar));
    return (uses_jar ? sc_jdbc_open_in_jar : open_natively)(x, t, ret);
}

struct sc_error *sc_jdbc_read_state(struct sc_arena *a, const struct sc_relation *r, struct sc_jdbc_state *ret) {
    ret->conditions = sc_reader(r->backing.state.p, r->backing.state.n);
    SC_TRY_ALLOC(ret->product = sc_arena_str(a, sc_get_str(&ret->conditions)).p);
    ret->quote = (char)sc_get_u8(&ret->conditions);
    ret->comparisons = (struct sc_str){(const char *)sc_get_bytes(&ret->conditions, r->schema.n), r->schema.n};
    return NULL;
}

const struct sc_provider sc_provider_jdbc = {
    .object = {SC_OBJECT_JDBC_TABLE, "url", {"dbtable", "query"}},
    .name = SC_JDBC_FORMAT,
    .capabilities = SC_PROVIDER_RESERVED | SC_PROVIDER_CREATES_TARGET | SC_PROVIDER_PREDICATES,
    .open = open_table,
    .scan = sc_jdbc_plan_scan,
    .begin_write = sc_jdbc_begin_write,
};

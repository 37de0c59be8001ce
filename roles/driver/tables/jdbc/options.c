/* Spark's options of the data source. All others are properties of the connection. */
#include "jdbc.h"
#include "base/names/name.h"
#include "net/database/encoding.h"
#include "roles/common/conf/flag.h"
#include "roles/common/conf/time_zone.h"
#include "roles/common/formats/options/options.h"
#include "roles/driver/compiler/compile.h"
#include "roles/driver/tables/options.h"
#include "roles/common/conf/refusals/refusals.h"

#define DEFAULT_BATCH_ROWS 1000

/* Marks the options that have been asked for. The last of equal keys counts, and the first error. */
struct reading {
    struct sc_arena *a;
    const struct sc_option *v;
    uint32_t n;
    bool *is_taken;
    struct sc_error *error;
};

struct sc_error *sc_jdbc_option_error(const char *option, const char *reason) {
    return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("The JDBC option %s", option)}, {"reason", reason});
}

static void fail(struct reading *r, const char *option, const char *reason) {
    if (!r->error)
        r->error = sc_jdbc_option_error(option, reason);
}

static const char *copy(struct reading *r, const char *option, struct sc_str text) {
    const char *kept = sc_arena_str(r->a, text).p;
    if (!kept && !r->error)
        r->error = sc_error_no_memory();
    if (kept && strlen(kept) != text.n)
        fail(r, option, "it has a NUL character");
    return kept;
}

static const char *take(struct reading *r, const char *option) {
    const struct sc_option *found = NULL;
    for (uint32_t i = 0; i < r->n; i++) {
        if (sc_str_ieqc(r->v[i].key, option)) {
            found = &r->v[i];
            r->is_taken[i] = true;
        }
    }
    return found ? copy(r, option, found->value) : NULL;
}

static const char *take_text(struct reading *r, const char *option) {
    const char *text = take(r, option);
    return sc_str_trim(sc_str_c(text)).n ? text : NULL;
}

static bool take_bool(struct reading *r, const char *option, bool fallback) {
    const struct sc_str text = sc_str_c(take(r, option));
    if (text.p && !sc_str_ieqc(text, "true") && !sc_str_ieqc(text, "false"))
        fail(r, option, "it must be true or false");
    return text.p ? sc_str_ieqc(text, "true") : fallback;
}

static int64_t take_int(struct reading *r, const char *option, int64_t min, int64_t max, int64_t fallback) {
    const char *text = take(r, option);
    int64_t value = fallback;
    if (text && (!sc_stream_parse_int(sc_str_c(text), &value) || value < min || value > max))
        fail(r, option, SC_F("it must be an integer from %" PRId64 " to %" PRId64, min, max));
    return r->error ? fallback : value;
}

static void take_table(struct reading *r, struct sc_jdbc_options *o) {
    const char *table = take(r, "dbtable"), *query = take(r, "query");
    const struct sc_str text = sc_str_trim(sc_str_c(table ? table : query));
    if (!table == !query)
        fail(r, "dbtable", table ? "specify either it or the option query" : "Option 'dbtable' or 'query' is required");
    else if (!text.n)
        fail(r, table ? "dbtable" : "query", "it cannot be empty");
    o->is_query = query != NULL;
    o->table = r->error ? NULL : sc_arena_printf(r->a, query ? "(%.*s\n) SPARK_GEN_SUBQ_0" : "%.*s", SC_STR_ARG(text));
    if (!o->table && !r->error)
        r->error = sc_error_no_memory();
}

static void take_partitioning(struct reading *r, struct sc_jdbc_options *o) {
    o->partitions = take_int(r, "numPartitions", 1, SC_REPARTITION_MAX, 0);
    o->partition_column = take(r, "partitionColumn");
    o->lower_bound = take(r, "lowerBound");
    o->upper_bound = take(r, "upperBound");
    if (o->partition_column ? !o->lower_bound || !o->upper_bound || !o->partitions : o->lower_bound || o->upper_bound)
        fail(r, "partitionColumn", "specify all or none of partitionColumn, lowerBound, upperBound and numPartitions");
    if (o->partition_column && o->is_query)
        fail(r, "partitionColumn", "it cannot be used with query; specify dbtable as (SELECT ...) alias");
}

static uint8_t take_isolation(struct reading *r) {
    static const char *const names[] = {"NONE", "READ_UNCOMMITTED", "READ_COMMITTED", "REPEATABLE_READ",
                                        "SERIALIZABLE"};
    const char *name = take(r, "isolationLevel");
    for (uint8_t i = 0; name && i < SC_COUNTOF(names); i++)
        if (!strcmp(name, names[i]))
            return i;
    if (name)
        fail(r, "isolationLevel", "it must be NONE, READ_UNCOMMITTED, READ_COMMITTED, REPEATABLE_READ or SERIALIZABLE");
    return 1 + SC_DB_READ_UNCOMMITTED;
}

/* These change no result: the URL chooses the client, and aggregates and the rest are never pushed down. */
static void take_inert(struct reading *r) {
    static const char *const flags[] = {"pushDownAggregate", "pushDownOffset", "pushDownTableSample", "pushDownJoin",
                                        "refreshKrb5Config"};
    static const char *const texts[] = {"keytab", "principal",       "hint", "connectionProvider", "driver",
                                        "path",   SC_JDBC_CONNECTION};
    for (size_t i = 0; i < SC_COUNTOF(flags); i++)
        (void)take_bool(r, flags[i], false);
    for (size_t i = 0; i < SC_COUNTOF(texts); i++)
        (void)take(r, texts[i]);
    if (!r->error)
        r->error = sc_refuse_options(SC_STR("jdbc"), r->v, r->n);
}

static struct sc_error *translate(struct sc_arena *a, const char **sql) {
    struct sc_buf out = {0};
    struct sc_str text;
    if (!*sql || !strpbrk(*sql, "{?"))
        return NULL;
    struct sc_error *e = sc_jdbc_translate_escapes(&out, sc_str_c(*sql));
    if (e) {
        sc_buf_free(&out);
        return e;
    }
    SC_TRY(sc_buf_finish(&out, a, &text));
    *sql = text.p;
    return NULL;
}

static struct sc_error *translate_escapes(struct sc_arena *a, struct sc_jdbc_options *o) {
    SC_TRY(translate(a, &o->table));
    SC_TRY(translate(a, &o->prepare_query));
    SC_TRY(translate(a, &o->init_sql));
    for (struct sc_str *predicate = o->predicates.v; o->predicates.n && predicate < o->predicates.v + o->predicates.n;
         predicate++) {
        SC_TRY(translate(a, &predicate->p));
        *predicate = sc_str_c(predicate->p);
    }
    return NULL;
}

static struct sc_error *take_rest(struct sc_run *x, struct reading *r, const char *url, struct sc_jdbc_options *o) {
    SC_VEC(struct sc_db_property) properties = {0};
    for (uint32_t i = 0; i < r->n; i++) {
        if (r->is_taken[i])
            continue;
        if (sc_str_starts(r->v[i].key, SC_STR(SC_JDBC_PREDICATE))) {
            SC_TRY_ALLOC(sc_vec_push(x->a, &o->predicates, sc_str_c(copy(r, "predicates", r->v[i].value))));
            continue;
        }
        struct sc_db_property p = {.name = copy(r, "name", r->v[i].key)};
        p.value = copy(r, p.name ? p.name : "", r->v[i].value);
        SC_TRY_ALLOC(sc_vec_push(x->a, &properties, p));
    }
    SC_TRY(r->error);
    SC_TRY(sc_db_parse_url(x->a, sc_str_c(url), properties.v, (uint32_t)properties.n, &o->address));
    SC_TRY(sc_db_add_variables(x->a, &o->address));
    o->dialect = sc_jdbc_dialect_of(&o->address, "");
    if (o->dialect->lacks_escapes)
        SC_TRY(translate_escapes(x->a, o));
    for (uint32_t i = 0; i < o->address.n_properties && o->address.backend->has_property; i++) {
        /* One from the URL is not named: it may be the end of a password with an unescaped ampersand. */
        const char *name = o->address.properties[i].name;
        const uint32_t in_url = i - o->address.first_of_url;
        if (!o->address.backend->has_property(name))
            sc_warn(x->s->env.warner, "The unknown connection property %s is ignored for %s; check its spelling.",
                    in_url < o->address.n_of_url ? SC_F("number %u of the URL", in_url + 1) : name, o->address.shown);
    }
    /* Only executors use it, and by then an overwrite has dropped the table. */
    const char *zone_name = o->address.backend->time_zone ? o->address.backend->time_zone(&o->address) : NULL;
    const struct sc_zone *zone;
    return zone_name ? sc_zone_load(x->a, sc_str_c(zone_name), &zone) : NULL;
}

struct sc_error *sc_jdbc_parse_options(struct sc_run *x, const struct sc_option *v, uint32_t n,
                                       struct sc_jdbc_options *ret) {
    struct reading r = {x->a, v, n, SC_NEW_N(x->a, bool, n), NULL};
    char zone[SC_ZONE_LINK_MAX];
    *ret = (struct sc_jdbc_options){.db.cancel = x->r->cancel};
    SC_TRY_ALLOC(r.is_taken);
    SC_TRY_ALLOC(ret->db.time_zone = sc_arena_strdup(x->a, sc_conf_system_time_zone(&x->s->conf, zone)));
    const char *url = take(&r, "url"), *timestamp_type = sc_conf_shown(&x->s->conf, SC_STR("spark.sql.timestampType"));
    if (!url)
        fail(&r, "url", "Option 'url' is required");
    take_table(&r, ret);
    take_partitioning(&r, ret);
    take_inert(&r);
    ret->prepare_query = take_text(&r, "prepareQuery");
    ret->init_sql = take_text(&r, "sessionInitStatement");
    ret->custom_schema = take_text(&r, "customSchema");
    ret->create_options = take_text(&r, "createTableOptions");
    ret->create_column_types = take_text(&r, "createTableColumnTypes");
    ret->comment = take_text(&r, "tableComment");
    ret->fetch_rows = take_int(&r, "fetchsize", INT32_MIN, INT32_MAX, 0); /* MySQL's driver streams at INT32_MIN */
    ret->batch_rows = take_int(&r, "batchsize", 1, INT32_MAX, DEFAULT_BATCH_ROWS);
    ret->db.timeout_ms = take_int(&r, "queryTimeout", 0, INT32_MAX, 0) * 1000;
    ret->pushes_filters = take_bool(&r, "pushDownPredicate", true);
    ret->pushes_limit = take_bool(&r, "pushDownLimit", true);
    ret->prefers_ntz = take_bool(&r, "preferTimestampNTZ", sc_str_ieqc(sc_str_c(timestamp_type), "TIMESTAMP_NTZ"));
    ret->truncates = take_bool(&r, "truncate", false);
    ret->cascades = take_bool(&r, "cascadeTruncate", false);
    ret->transaction = take_isolation(&r);
    return take_rest(x, &r, url, ret);
}

struct sc_error *sc_jdbc_adapt_dialect(struct sc_arena *a, struct sc_jdbc_options *o, const char *product, char quote) {
    struct sc_jdbc_dialect *d = SC_NEW(a, struct sc_jdbc_dialect);
    SC_TRY_ALLOC(d);
    *d = *sc_jdbc_dialect_of(&o->address, product);
    if (quote)
        d->quote = quote;
    o->dialect = d;
    return NULL;
}

struct sc_error *sc_jdbc_open_session(const struct sc_jdbc_options *o, struct sc_db **ret) {
    SC_TRY(sc_db_connect(&o->address, &o->db, ret));
    return sc_db_initialize(*ret, o->init_sql, o->fetch_rows > 0);
}

struct sc_error *sc_jdbc_add_connection(struct sc_arena *a, const struct sc_jdbc_options *o, struct sc_option **options,
                                        uint32_t *n) {
    struct sc_buf b = {0};
    struct sc_str value;
    sc_db_encode_address(&b, &o->address);
    sc_put_varint(&b, (uint64_t)o->db.timeout_ms);
    sc_put_str(&b, sc_str_c(o->db.time_zone));
    sc_put_str(&b, sc_str_c(o->init_sql));
    SC_TRY(sc_buf_finish(&b, a, &value));
    return sc_options_append(a, options, n, SC_STR(SC_JDBC_CONNECTION), value);
}

uint32_t sc_jdbc_find_column(const struct sc_run *x, const struct sc_field *fields, uint32_t n, struct sc_str name) {
    for (uint32_t c = 0; c < n; c++)
        if (sc_str_eq(fields[c].name, name))
            return c;
    for (uint32_t c = 0; c < n; c++)
        if (sc_names_match(SC_NAMES(fields, n, name), c, name) &&
            !sc_conf_flag(&x->s->conf, "spark.sql.caseSensitive", false))
            return c;
    return n;
}

struct sc_error *sc_jdbc_override_types(struct sc_run *x, const char *option, const char *ddl, bool must_exist,
                                        struct sc_schema *schema) {
    const struct sc_type *given;
    if (!ddl)
        return NULL;
    SC_TRY(sc_parse_schema(x->a, &x->s->conf, sc_str_c(ddl), &given));
    if (given->id != SC_T_STRUCT)
        return sc_jdbc_option_error(option, "it must list columns with their types, as in id BIGINT, name STRING");
    for (uint32_t i = 0; i < given->n_fields; i++) {
        const struct sc_str name = given->fields[i].name;
        const uint32_t c = sc_jdbc_find_column(x, schema->fields, schema->n, name);
        if (sc_jdbc_find_column(x, given->fields, i, name) < i)
            return sc_jdbc_option_error(option, SC_F("it has the column " SC_STR_FMT " twice", SC_STR_ARG(name)));
        if (c < schema->n)
            schema->fields[c].type = given->fields[i].type;
        else if (must_exist)
            return sc_jdbc_option_error(option, SC_F("there is no column " SC_STR_FMT, SC_STR_ARG(name)));
        else
            sc_warn(x->s->env.warner, "The column " SC_STR_FMT " of %s is ignored: the table has no such column.",
                    SC_STR_ARG(name), option);
    }
    return NULL;
}

/* What CREATE TABLE and ALTER TABLE ask of names, columns and their defaults before the catalog learns of them. */
#include "base/names/name.h"
#include "roles/common/column/collation.h"
#include "roles/common/formats/format.h"
#include "columns.h"
#include "roles/driver/session/variables.h"

#define MAX_BUCKETS 100000u

#define QUOTED(name) SC_F("`" SC_STR_FMT "`", SC_STR_ARG(name)) /* a macro: the text lives as long as its caller's block */

struct sc_error *sc_run_check_name(struct sc_str name, struct sc_error_place at) {
    bool plain = name.n > 0;
    for (size_t i = 0; i < name.n; i++) {
        char c = sc_lower(name.p[i]);
        plain &= (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_';
    }
    return plain ? NULL : sc_error_at(SC_ERR(INVALID_NAME, {"name", QUOTED(name)}), at);
}

/* ---- defaults ---- */

/* A literal of another type does when the column's can hold it: 5L or 1.7 for an INT, and no 99999999999; '2020-01-01' for a DATE. */
static struct sc_error *fits(struct sc_run *x, struct sc_str sql, const struct sc_type *from, const struct sc_type *to, bool *ret) {
    const char *type = sc_type_sql(x->a, to), *back = sc_type_sql(x->a, from);
    const struct sc_schema *schema;
    struct sc_ast_statement *s;
    struct sc_value *v;
    size_t end;
    *ret = false;
    bool numbers = sc_type_is_numeric(from) && sc_type_is_numeric(to);
    bool time = sc_type_is_string(from) && (to->id == SC_T_DATE || to->id == SC_T_TIMESTAMP || to->id == SC_T_TIMESTAMP_NTZ);
    if ((sc_type_is_string(from) && !time) || from->id == SC_T_BINARY || from->n_fields || to->n_fields) return NULL;
    if ((from->id == SC_T_BOOLEAN || to->id == SC_T_BOOLEAN) && from->id != to->id) return NULL;
    if (!type || !back) return sc_error_no_memory();
    const char *text = numbers || time ? sc_arena_printf(x->a, "SELECT TRY_CAST((" SC_STR_FMT ") AS %s) IS NOT NULL", SC_STR_ARG(sql), type)
                                       : sc_arena_printf(x->a, "SELECT CAST(TRY_CAST((" SC_STR_FMT ") AS %s) AS %s) <=> (" SC_STR_FMT ")", SC_STR_ARG(sql), type, back, SC_STR_ARG(sql));
    SC_TRY_ALLOC(text);
    SC_TRY(sc_parse(x->a, &x->s->conf, sc_str_c(text), 0, &s, &end));
    struct sc_error *e = sc_run_values(x, s->query->body->select->items, 1, &schema, &v);
    if (!e) *ret = v[0].i != 0;
    sc_error_free(e); /* no such cast */
    return NULL;
}

struct sc_error *sc_run_default(struct sc_run *x, const char *statement, struct sc_str column, const struct sc_type *type, const struct sc_ast_expr *e, struct sc_str *ret) {
    const struct sc_schema *schema;
    struct sc_value *v;
    bool ok;
    *ret = sc_str_sub(x->text, e->at.start, e->at.stop);
    const char *sql = SC_F(SC_STR_FMT, SC_STR_ARG(*ret));
    const struct sc_param params[] = {{"statement", statement}, {"colName", QUOTED(column)}, {"defaultValue", sql}};
    if (sc_ast_has_query(e)) return sc_error_at(sc_error_new(SC_E_DEFAULT_SUBQUERY, params, 3), e->at);
    const struct sc_vars *vars = x->env.vars; /* they are gone before the table is */
    x->env.vars = NULL;
    struct sc_error *bad = sc_run_values(x, &e, 1, &schema, &v);
    x->env.vars = vars;
    bool unknown = bad && (bad->cls == SC_E_COLUMN_NOT_FOUND || bad->cls == SC_E_COLUMN_NOT_FOUND_BARE);
    if (unknown) {
        sc_error_free(bad);
        return sc_error_at(sc_error_new(SC_E_DEFAULT_NOT_CONSTANT, params, 3), e->at);
    }
    SC_TRY(bad);
    const struct sc_type *from = schema->fields[0].type, *to = type->id == SC_T_CHAR || type->id == SC_T_VARCHAR ? sc_type_of(SC_T_STRING) : type;
    if (sc_up_casts(from, to)) return NULL;
    SC_TRY(fits(x, *ret, from, to, &ok));
    if (ok) return NULL;
    const char *expected = sc_type_sql(x->a, to), *actual = sc_type_sql(x->a, from);
    return sc_error_at(SC_ERR(DEFAULT_TYPE, {"statement", statement}, {"colName", QUOTED(column)}, {"defaultValue", sql},
                              {"expectedType", SC_F("\"%s\"", expected ? expected : "")}, {"actualType", SC_F("\"%s\"", actual ? actual : "")}), e->at);
}

/* ---- columns that a table is spread by ---- */

static struct sc_error *not_defined(struct sc_run *x, const struct sc_table *t, const char *what, struct sc_str name, struct sc_error_place at) {
    const char *all = "";
    for (uint32_t i = 0; i < t->n_columns; i++) SC_TRY_ALLOC(all = sc_arena_printf(x->a, "%s%s`" SC_STR_FMT "`", all, i ? ", " : "", SC_STR_ARG(t->columns[i].name)));
    return sc_error_at(SC_ERR(COLUMN_NOT_DEFINED, {"colType", what}, {"colName", QUOTED(name)}, {"tableName", sc_table_name(x->a, t)}, {"tableCols", all}), at);
}

static uint32_t find(const struct sc_table *t, struct sc_str name) {
    return sc_names_find(SC_NAMES(t->columns, t->n_columns, name), name);
}

/* PARTITIONED BY (a, bucket(4, b)): the names alone; a bucket is CLUSTERED BY. */
static struct sc_error *transforms(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t, struct sc_str *names, uint32_t *n) {
    for (uint32_t i = 0; i < c->n_partition; i++) {
        const struct sc_ast_expr *e = c->partition[i];
        bool call = e->kind == SC_A_CALL && e->name.n == 1 && e->n_args;
        const struct sc_ast_expr *last = call ? e->args[e->n_args - 1] : e;
        bool bucket = call && e->n_args > 1 && sc_str_ieqc(e->name.parts[0], "bucket") && e->args[0]->kind == SC_A_LITERAL;
        bool same = !call || (e->n_args == 1 && sc_str_ieqc(e->name.parts[0], "identity"));
        if (last->kind != SC_A_COLUMN || last->name.n != 1 || (!same && !bucket))
            return sc_error_at(SC_ERR(PARTITION_TRANSFORM, {"transform", SC_F(SC_STR_FMT, SC_STR_ARG(e->at.stop || !e->name.n ? sc_str_sub(x->text, e->at.start, e->at.stop) : e->name.parts[0]))}), e->at);
        if (!bucket) {
            names[(*n)++] = last->name.parts[0];
            continue;
        }
        t->buckets.n = (uint32_t)SC_MIN(SC_MAX(e->args[0]->value.i, 0), (int64_t)UINT32_MAX);
        struct sc_str *columns = SC_NEW_N(x->a, struct sc_str, e->n_args);
        SC_TRY_ALLOC(t->buckets.columns = columns);
        for (uint32_t k = 1; k < e->n_args; k++)
            if (e->args[k]->kind == SC_A_COLUMN && e->args[k]->name.n) columns[t->buckets.n_columns++] = e->args[k]->name.parts[e->args[k]->name.n - 1];
        if (!t->buckets.n) return SC_ERR(BUCKET_COUNT, {"numBuckets", "0"}, {"bucketingMaxBuckets", SC_F("%u", MAX_BUCKETS)});
    }
    return NULL;
}

static struct sc_error *check_buckets(struct sc_run *x, const struct sc_ast_create *c, const struct sc_table *t) {
    const char *most = sc_conf_get(&x->s->conf, "spark.sql.sources.bucketing.maxBuckets");
    uint64_t max = most ? strtoull(most, NULL, 10) : MAX_BUCKETS;
    if (!t->buckets.n_columns) return NULL;
    if (!t->buckets.n || t->buckets.n > max) return SC_ERR(BUCKET_COUNT, {"numBuckets", SC_F("%u", t->buckets.n)}, {"bucketingMaxBuckets", SC_F("%" PRIu64, max)});
    for (uint32_t k = 0; k < t->buckets.n_columns + t->buckets.n_sort; k++) {
        bool sorts = k >= t->buckets.n_columns;
        struct sc_str name = sorts ? t->buckets.sort[k - t->buckets.n_columns] : t->buckets.columns[k];
        uint32_t at = find(t, name);
        if (at == t->n_columns) return not_defined(x, t, sorts ? "sort" : "bucket", name, c->name.at);
        for (uint32_t i = 0; i < k && !sorts; i++)
            if (sc_name_lower_eq(t->buckets.columns[i], name)) return sc_error_at(SC_ERR(COLUMN_EXISTS, {"columnName", QUOTED(name)}), c->name.at);
        if (at < t->n_columns - t->n_partition) continue;
        return sorts ? SC_ERR(BUCKET_PARTITION_SORT, {"sortCol", QUOTED(name)}) : SC_ERR(BUCKET_PARTITION, {"bucketCol", QUOTED(name)});
    }
    return NULL;
}

static struct sc_error *check_types(struct sc_run *x, const struct sc_table *t) {
    for (uint32_t i = t->n_columns - t->n_partition; i < t->n_columns; i++) {
        const struct sc_type *type = t->columns[i].type;
        bool plain = !type->n_fields && type->id != SC_T_VARIANT && type->id != SC_T_VOID && type->id != SC_T_STRUCT && sc_collation_is_binary(type->collation);
        const char *name = plain ? "" : sc_type_sql(x->a, type);
        if (!plain) return SC_ERR(PARTITION_TYPE, {"type", SC_F("\"%s\"", name ? name : "")});
    }
    return t->n_partition && t->n_partition == t->n_columns ? SC_ERR(ALL_PARTITION_COLUMNS, {0}) : NULL;
}

struct sc_error *sc_run_partition_by(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t) {
    struct sc_str *names = SC_NEW_N(x->a, struct sc_str, (size_t)c->n_partition + 1);
    uint32_t n = 0;
    SC_TRY_ALLOC(names);
    SC_TRY(transforms(x, c, t, names, &n));
    for (uint32_t i = 0; i < n; i++) {
        uint32_t at = find(t, names[i]);
        for (uint32_t k = 0; k < i; k++)
            if (sc_name_lower_eq(names[k], names[i])) return sc_error_at(SC_ERR(COLUMN_EXISTS, {"columnName", QUOTED(names[i])}), c->name.at);
        if (at == t->n_columns) return not_defined(x, t, "partition", names[i], c->name.at);
        struct sc_table_column moved = t->columns[at];
        memmove(&t->columns[at], &t->columns[at + 1], (t->n_columns - at - 1) * sizeof moved);
        t->columns[t->n_columns - 1] = moved;
    }
    t->n_partition += n;
    SC_TRY(check_types(x, t));
    return check_buckets(x, c, t);
}

/* ---- types that a format can hold ---- */

struct sc_error *sc_run_check_types(struct sc_run *x, const struct sc_table *t) {
    const struct sc_format *f = sc_format_find(t->format);
    const char *suffix;
    for (uint32_t i = 0; f && f->suffix && i < t->n_columns - t->n_partition; i++) {
        const struct sc_schema s = {1, &(struct sc_field){t->columns[i].name, t->columns[i].type, true}};
        if (t->columns[i].type->id == SC_T_VARIANT && f->flags & SC_FORMAT_TEXT_FIELDS) continue; /* it can be read */
        if (t->columns[i].type->id != SC_T_VOID) SC_TRY(f->suffix(x->a, &s, NULL, 0, &suffix)); /* what is always null stands in no file */
    }
    return NULL;
}

static bool is_plain(struct sc_str s) {
    for (size_t i = 0; i < s.n; i++)
        if (!(sc_lower(s.p[i]) >= 'a' && sc_lower(s.p[i]) <= 'z') && !(s.p[i] >= '0' && s.p[i] <= '9') && s.p[i] != '_') return false;
    return s.n && !(s.p[0] >= '0' && s.p[0] <= '9');
}

void sc_run_put_name(struct sc_buf *b, struct sc_str s) {
    bool plain = is_plain(s);
    sc_put_bytes(b, "`", !plain);
    for (size_t i = 0; i < s.n; i++) {
        if (s.p[i] == '`') sc_put_u8(b, '`');
        sc_put_u8(b, (uint8_t)s.p[i]);
    }
    sc_put_bytes(b, "`", !plain);
}

/* ANALYZE TABLE: counts rows and values once, for the optimiser. */
#include "base/names/name.h"
#include "roles/common/storage/parallel.h"
#include "roles/common/storage/path.h"
#include "roles/driver/commands/shared.h"
#include "roles/driver/session/analyze.h"
#include "roles/driver/tables/provider.h"
#include "roles/driver/tables/snapshot/select.h"
#include "roles/driver/tables/objects.h"

static struct sc_error *wanted_columns(struct sc_run *x, const struct sc_ast_statement *s, const struct sc_table *t, bool *ret) {
    for (uint32_t i = 0; i < t->n_columns; i++) ret[i] = s->analyze.all_columns && t->columns[i].type->n_fields == 0;
    for (uint32_t i = 0; i < s->analyze.n_columns; i++) {
        uint32_t c = 0;
        while (c < t->n_columns && !sc_names_match(SC_NAMES(t->columns, t->n_columns, name), c, s->analyze.columns[i])) c++;
        if (c == t->n_columns)
            return SC_ERR(DESCRIBED_COLUMN, {"colName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(s->analyze.columns[i]))}, {"caseSensitiveConfig", "\"spark.sql.caseSensitive\""});
        if (t->columns[c].type->n_fields) return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "column statistics for arrays, maps and structs"});
        ret[c] = true;
    }
    (void)x;
    return NULL;
}

static bool has_length(const struct sc_type *t) { return sc_type_is_string(t) || t->id == SC_T_BINARY; }

/* What is asked of each column, in this order. */
enum { DISTINCT, PRESENT, MIN, MAX, AVERAGE, LONGEST, ANSWERS };

static struct sc_error *question(struct sc_run *x, const struct sc_table *t, const bool *wanted, const struct sc_logical **ret) {
    struct sc_ast_statement *s;
    size_t end;
    const char *sql = "SELECT count(1)", *name = sc_table_name(x->a, t);
    for (uint32_t i = 0; i < t->n_columns && sql; i++) {
        struct sc_str c = t->columns[i].name;
        if (!wanted[i]) continue;
        sql = sc_arena_printf(x->a, "%s, count(DISTINCT `" SC_STR_FMT "`), count(`" SC_STR_FMT "`)", sql, SC_STR_ARG(c), SC_STR_ARG(c));
        if (!sql) break;
        sql = has_length(t->columns[i].type)
                  ? sc_arena_printf(x->a, "%s, NULL, NULL, CAST(ceil(avg(length(`" SC_STR_FMT "`))) AS BIGINT), CAST(max(length(`" SC_STR_FMT "`)) AS BIGINT)", sql, SC_STR_ARG(c), SC_STR_ARG(c))
                  : sc_arena_printf(x->a, "%s, CAST(min(`" SC_STR_FMT "`) AS STRING), CAST(max(`" SC_STR_FMT "`) AS STRING), NULL, NULL", sql, SC_STR_ARG(c), SC_STR_ARG(c));
    }
    if (sql && name) sql = sc_arena_printf(x->a, "%s FROM %s", sql, name);
    if (!sql || !name) return sc_error_no_memory();
    SC_TRY(sc_parse(x->a, &x->s->conf, sc_str_c(sql), 0, &s, &end));
    return sc_run_analyze(x, s->query, ret);
}

static uint64_t number(const struct sc_batch *b, uint32_t col) {
    const struct sc_vec *v = &b->cols[col];
    uint32_t row = sc_batch_row(b, 0);
    if (sc_vec_is_null(v, row)) return 0;
    uint32_t at = sc_vec_index(v, row);
    return (uint64_t)(v->phys == SC_P_I32 ? ((const int32_t *)sc_vec_values(v))[at] : ((const int64_t *)sc_vec_values(v))[at]);
}

static struct sc_str text(struct sc_run *x, const struct sc_batch *b, uint32_t col) {
    const struct sc_vec *v = &b->cols[col];
    uint32_t row = sc_batch_row(b, 0);
    if (sc_vec_is_null(v, row)) return (struct sc_str){0};
    return sc_arena_str(x->a, sc_strv_str(&((const struct sc_strv *)sc_vec_values(v))[sc_vec_index(v, row)]));
}

static void answer(struct sc_run *x, const struct sc_batch *b, uint32_t from, uint64_t rows, struct sc_table_column *c) {
    uint32_t size = sc_phys_size(sc_phys_of(c->type));
    bool length = has_length(c->type);
    c->facts = (struct sc_column_facts){.known = true, .distinct = number(b, from + DISTINCT), .nulls = rows - number(b, from + PRESENT),
                                        .average_length = length ? number(b, from + AVERAGE) : size, .longest = length ? number(b, from + LONGEST) : size};
    if (!length) c->facts.min = text(x, b, from + MIN);
    if (!length) c->facts.max = text(x, b, from + MAX);
}

static struct sc_error *histogram(struct sc_run *x, const struct sc_table *t, struct sc_table_column *c) {
    const char *sql = sc_run_histogram_query(x, t, c);
    const struct sc_logical *plan;
    const struct sc_batch *b;
    struct sc_ast_statement *s;
    struct sc_cursor *cursor;
    size_t end;
    if (!sql) return NULL;
    SC_TRY(sc_parse(x->a, &x->s->conf, sc_str_c(sql), 0, &s, &end));
    SC_TRY(sc_run_analyze(x, s->query, &plan));
    SC_TRY(sc_run_job(x, plan, NULL, NULL, &cursor));
    struct sc_error *e = cursor->next(cursor, &b);
    if (!e && b && sc_batch_count(b)) c->facts.histogram = text(x, b, 0);
    cursor->close(cursor);
    return e;
}

static struct sc_error *count(struct sc_run *x, struct sc_table *t, const bool *wanted) {
    const struct sc_logical *plan;
    const struct sc_batch *b;
    struct sc_cursor *cursor;
    SC_TRY(question(x, t, wanted, &plan));
    SC_TRY(sc_run_job(x, plan, NULL, NULL, &cursor));
    struct sc_error *e = cursor->next(cursor, &b);
    if (!e && b) {
        t->statistics.n_rows = number(b, 0);
        for (uint32_t i = 0, from = 1; i < t->n_columns; i++) {
            if (!wanted[i]) continue;
            answer(x, b, from, t->statistics.n_rows, &t->columns[i]);
            from += ANSWERS;
        }
    }
    cursor->close(cursor);
    for (uint32_t i = 0; i < t->n_columns && !e; i++)
        if (wanted[i]) e = histogram(x, t, &t->columns[i]);
    return e;
}

static struct sc_error *analyze(struct sc_run *x, const struct sc_ast_statement *s, const struct sc_table *old) {
    struct sc_table t = sc_table_borrow(old);
    const struct sc_table_column *v;
    struct sc_file_info *files;
    uint32_t n_files = 0;
    SC_TRY(sc_run_table_columns(x, old, &v, &t.n_columns));
    bool *wanted = SC_NEW_N(x->a, bool, t.n_columns);
    SC_TRY_ALLOC(wanted);
    SC_TRY_ALLOC(t.columns = SC_NEW_N(x->a, struct sc_table_column, t.n_columns));
    if (t.n_columns) memcpy(t.columns, v, t.n_columns * sizeof *v);
    SC_TRY(wanted_columns(x, s, &t, wanted));
    SC_TRY(sc_ignore_not_found(sc_table_files(x->a, &x->scope, old, &files, &n_files)));
    t.statistics.n_bytes = 0;
    for (size_t i = 0; i < n_files; i++) t.statistics.n_bytes += files[i].size;
    if (!s->analyze.noscan) SC_TRY(count(x, &t, wanted));
    const struct sc_table *now;
    SC_TRY(sc_run_unchanged(x, old, &now)); /* only the statistics are this statement's to change */
    struct sc_table next = sc_table_borrow(now);
    next.statistics.n_bytes = t.statistics.n_bytes;
    next.statistics.n_rows = s->analyze.noscan ? now->statistics.n_rows : t.statistics.n_rows;
    next.statistics.analyzed |= !s->analyze.noscan;
    SC_TRY_ALLOC(next.columns = SC_NEW_N(x->a, struct sc_table_column, now->n_columns));
    for (uint32_t i = 0; i < now->n_columns; i++) { /* none if the files tell them */
        next.columns[i] = now->columns[i];
        if (wanted[i])
            next.columns[i].facts = t.columns[i].facts;
    }
    SC_TRY(sc_change_begin_table(x, SC_OPERATION_ANALYZE, &next));
    SC_TRY(sc_change_end(x, sc_run_store(x, &next, true, false)));
    sc_txn_unlock(&x->txn);
    return NULL;
}

/* ---- partitions ---- */

#define COUNTED_PARTITIONS_MAX 10000u /* by one query, whose plan has their values */

struct census {
    const struct sc_storage *storage;
    const struct sc_part *parts;
    uint64_t *bytes, *rows; /* of each */
};

static void put_value(struct sc_run *x, struct sc_buf *text, struct sc_str v, const struct sc_type *type) {
    sc_put_fmt(text, "CAST(%s", v.p ? "'" : "NULL");
    for (size_t k = 0; k < v.n; k++) sc_put_fmt(text, v.p[k] == '\'' || v.p[k] == '\\' ? "\\%c" : "%c", v.p[k]);
    sc_put_fmt(text, "%s AS %s)", v.p ? "'" : "", sc_type_sql(x->a, type));
}

static bool share_value(const struct sc_part *parts, uint32_t n, uint32_t column) {
    for (uint32_t i = 1; i < n; i++)
        if (!parts[i].values[column].p != !parts->values[column].p || !sc_str_eq(parts[i].values[column], parts->values[column]))
            return false;
    return true;
}

/* The number of each partition that has rows, and their count. The values that all share spare the other partitions' files. */
static void put_count_query(struct sc_run *x, const struct sc_table *t, const struct sc_part *parts, uint32_t n, struct sc_buf *text) {
    const struct sc_table_column *c = t->columns + t->n_columns - t->n_partition;
    sc_put_fmt(text, "SELECT p.col1, count(1) FROM %s t JOIN (VALUES ", sc_table_name(x->a, t));
    for (uint32_t i = 0; i < n; i++) {
        sc_put_fmt(text, "%s(%" PRIu32 "L", i ? ", " : "", i);
        for (uint32_t k = 0; k < t->n_partition; k++) {
            sc_put_fmt(text, ", ");
            put_value(x, text, parts[i].values[k], c[k].type);
        }
        sc_put_fmt(text, ")");
    }
    sc_put_fmt(text, ") p ON true");
    for (uint32_t k = 0; k < t->n_partition; k++) {
        sc_put_fmt(text, " AND t.`" SC_STR_FMT "` <=> ", SC_STR_ARG(c[k].name));
        if (share_value(parts, n, k)) put_value(x, text, parts->values[k], c[k].type);
        else sc_put_fmt(text, "p.col%" PRIu32, k + 2);
    }
    sc_put_fmt(text, " GROUP BY p.col1");
}

static struct sc_error *take_count(void *arg, const struct sc_batch *b, uint32_t row) {
    const int64_t *numbers = sc_vec_values(&b->cols[0]), *counts = sc_vec_values(&b->cols[1]);
    ((uint64_t *)arg)[numbers[sc_vec_index(&b->cols[0], row)]] = (uint64_t)counts[sc_vec_index(&b->cols[1], row)];
    return NULL;
}

static struct sc_error *count_partitions(struct sc_run *x, const struct sc_table *t, const struct sc_part *parts, uint32_t n, uint64_t *rows) {
    const struct sc_logical *plan;
    struct sc_ast_statement *s;
    struct sc_buf text = {0};
    size_t end;
    put_count_query(x, t, parts, n, &text);
    const char *sql = sc_buf_detach(&text, x->a).p;
    SC_TRY_ALLOC(sql);
    SC_TRY(sc_parse(x->a, &x->s->conf, sc_str_c(sql), 0, &s, &end));
    SC_TRY(sc_run_analyze(x, s->query, &plan));
    return sc_select_each(x, plan, take_count, rows);
}

static struct sc_error *weigh_partition(struct sc_arena *a, void *arg, size_t i) {
    const struct census *c = arg;
    struct sc_file_info *files;
    size_t n_files;
    SC_TRY(sc_partition_files(a, c->storage, c->parts[i].directory, &files, &n_files));
    for (size_t k = 0; k < n_files; k++) c->bytes[i] += files[k].size;
    return NULL;
}

/* "445 bytes, 1 rows" for each. */
static struct sc_error *describe_partitions(struct sc_run *x, const struct sc_ast_statement *s, const struct sc_table *t, const struct sc_part *parts, uint32_t n,
                                            struct sc_option *ret) {
    struct census c = {x->reader.storage, parts, SC_NEW_N(x->a, uint64_t, n), SC_NEW_N(x->a, uint64_t, n)};
    if (!c.bytes || !c.rows) return sc_error_no_memory();
    SC_TRY(sc_storage_for_each(x->a, c.storage, parts->directory, n, weigh_partition, &c));
    for (uint32_t i = 0; i < n && !s->analyze.noscan; i += COUNTED_PARTITIONS_MAX)
        SC_TRY(count_partitions(x, t, parts + i, SC_MIN(n - i, COUNTED_PARTITIONS_MAX), c.rows + i));
    for (uint32_t i = 0; i < n; i++) {
        const char *text = s->analyze.noscan ? sc_arena_printf(x->a, "%" PRIu64 " bytes", c.bytes[i])
                                             : sc_arena_printf(x->a, "%" PRIu64 " bytes, %" PRIu64 " rows", c.bytes[i], c.rows[i]);
        SC_TRY_ALLOC(text);
        ret[i] = (struct sc_option){parts[i].folder, sc_str_c(text)};
    }
    return NULL;
}

static struct sc_error *analyze_partitions(struct sc_run *x, const struct sc_ast_statement *s, const struct sc_table *old) {
    const struct sc_table *now;
    struct sc_part *found;
    uint32_t n;
    SC_TRY(sc_run_partitions(x, old, s->analyze.partition, s->analyze.n_partition, &found, &n));
    if (!n) return sc_run_partition_error(x, SC_E_PARTITIONS_NOT_FOUND, old, s->analyze.partition, s->analyze.n_partition);
    struct sc_option *facts = SC_NEW_N(x->a, struct sc_option, n);
    SC_TRY_ALLOC(facts);
    SC_TRY(describe_partitions(x, s, old, found, n, facts));
    SC_TRY(sc_run_unchanged(x, old, &now));
    struct sc_table t = sc_table_borrow(now);
    struct sc_str *names = SC_NEW_N(x->a, struct sc_str, n);
    SC_TRY_ALLOC(names);
    for (uint32_t i = 0; i < n; i++) names[i] = found[i].folder;
    SC_TRY(sc_run_list_partitions(x, names, n, &t));
    const struct sc_option *known = t.statistics.parts;
    SC_TRY_ALLOC(t.statistics.parts = SC_NEW_N(x->a, struct sc_option, (size_t)t.statistics.n_parts + n));
    if (t.statistics.n_parts) memcpy(t.statistics.parts, known, t.statistics.n_parts * sizeof *t.statistics.parts);
    for (uint32_t i = 0; i < n; i++) {
        uint32_t at = 0;
        while (at < t.statistics.n_parts && !sc_str_eq(t.statistics.parts[at].key, facts[i].key)) at++;
        t.statistics.parts[at] = facts[i];
        if (at == t.statistics.n_parts) t.statistics.n_parts++;
    }
    SC_TRY(sc_change_begin_table(x, SC_OPERATION_ANALYZE, &t));
    return sc_change_end(x, sc_run_store(x, &t, true, false));
}

struct sc_error *sc_run_analyze_table(struct sc_run *x, const struct sc_ast_statement *s) {
    const struct sc_table *t, **v;
    struct sc_str schema;
    uint32_t n;
    if (s->analyze.name.n) {
        SC_TRY(sc_run_find(x, &s->analyze.name, &t));
        if (t->temporary && s->analyze.n_columns) return sc_error_at(SC_ERR(ANALYZE_TEMP_VIEW, {"viewName", sc_table_name(x->a, t)}), s->analyze.name.at);
        if (t->temporary) return sc_error_at(SC_ERR(PERMANENT_VIEW_WANTED, {"operation", "ANALYZE TABLE"}, {"viewName", sc_table_name(x->a, t)}), s->analyze.name.at);
        if (t->is_view) return sc_error_at(SC_ERR(ANALYZE_OF_VIEW), s->analyze.name.at);
        SC_TRY(sc_run_require_files(x, t, "ANALYZE TABLE"));
        SC_TRY(sc_run_require_catalog(x, t, SC_CATALOG_STATISTICS, "ANALYZE TABLE"));
        if (sc_table_is_provided(t))
            return SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(x->a, t)}, {"operation", "ANALYZE TABLE"});
        return s->analyze.n_partition ? analyze_partitions(x, s, t) : analyze(x, s, t);
    }
    SC_TRY(sc_run_schema(x, &s->analyze.schema, &schema));
    SC_TRY(sc_txn_tables(&x->txn, &x->r->hold, schema, &v, &n));
    for (uint32_t i = 0; i < n; i++)
        if (!v[i]->is_view && !sc_table_is_provided(v[i]) && !sc_table_format_of(x->s, v[i]->format)) SC_TRY(analyze(x, s, v[i]));
    return NULL;
}

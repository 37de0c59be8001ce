/* SHOW CREATE TABLE for Hive tables, in Hive's syntax. */
#include "roles/common/column/collation.h"
#include "roles/driver/commands/shared.h"
#include "roles/driver/tables/files/serde.h"

static void put(struct sc_buf *b, const char *text) {
    sc_put_bytes(b, text, strlen(text));
}

/* Delimiters are often control characters, which would not survive being copied from a terminal. */
static void put_literal(struct sc_buf *b, struct sc_str s) {
    put(b, "'");
    for (size_t i = 0; i < s.n; i++) {
        uint8_t c = (uint8_t)s.p[i];
        if (c == '\t' || c == '\n')
            put(b, c == '\t' ? "\\t" : "\\n");
        else if (c < ' ')
            sc_put_fmt(b, "\\u%04X", c);
        else if (c == '\'' || c == '\\')
            sc_put_fmt(b, "\\%c", c);
        else
            sc_put_u8(b, c);
    }
    put(b, "'");
}

static void put_clause(struct sc_buf *b, const char *words, struct sc_str literal) {
    if (!literal.n)
        return;
    put(b, words);
    put_literal(b, literal);
}

static struct sc_error *put_columns(struct sc_run *x, struct sc_buf *b, const struct sc_table_column *v, uint32_t n,
                                    const char *before, const char *between) {
    for (uint32_t i = 0; i < n; i++) {
        const char *type = sc_type_sql(x->a, v[i].type);
        SC_TRY_ALLOC(type);
        put(b, i ? between : before);
        sc_run_put_name(b, v[i].name);
        sc_put_fmt(b, " %s", type);
        if (v[i].default_sql.p)
            sc_put_fmt(b, " DEFAULT " SC_STR_FMT, SC_STR_ARG(v[i].default_sql));
        put_clause(b, " COMMENT ", v[i].comment);
    }
    put(b, n ? ")" : "");
    return NULL;
}

static void put_names(struct sc_buf *b, const char *before, const struct sc_str *v, uint32_t n,
                      const char *after_each) {
    for (uint32_t i = 0; i < n; i++) {
        put(b, i ? ", " : before);
        sc_run_put_name(b, v[i]);
        put(b, after_each);
    }
    put(b, n ? ")" : "");
}

static struct sc_error *put_properties(struct sc_run *x, struct sc_buf *b, const char *before,
                                       const struct sc_option *v, uint32_t n) {
    struct sc_option *sorted;
    SC_TRY(sc_run_sorted(x, v, n, &sorted));
    for (uint32_t i = 0; i < n; i++) {
        put(b, i ? "," : before);
        put(b, "\n  ");
        put_literal(b, sorted[i].key);
        put(b, " = ");
        put_literal(b, sc_run_redact_option(x, sorted[i].key, sorted[i].value));
    }
    put(b, n ? ")" : "");
    return NULL;
}

static struct sc_error *put_statement(struct sc_run *x, struct sc_buf *b, const struct sc_table *t) {
    const struct sc_serde *serde = sc_table_serde(t);
    const struct sc_table_column *columns;
    struct sc_str location = {0};
    uint32_t n;
    SC_TRY(sc_run_table_columns(x, t, &columns, &n));
    sc_put_fmt(b, "CREATE %sTABLE " SC_STR_FMT "." SC_STR_FMT, t->external ? "EXTERNAL " : "", SC_STR_ARG(t->schema),
               SC_STR_ARG(t->name));
    SC_TRY(put_columns(x, b, columns, n - t->n_partition, " (\n  ", ",\n  "));
    put_clause(b, "\nCOMMENT ", t->comment);
    if (t->collation)
        sc_put_fmt(b, "\nDEFAULT COLLATION %s", sc_collation_name(x->a, t->collation));
    SC_TRY(put_columns(x, b, columns + n - t->n_partition, t->n_partition, "\nPARTITIONED BY (", ", "));
    put_names(b, "\nCLUSTERED BY (", t->buckets.columns, t->buckets.n_columns, "");
    put_names(b, "\nSORTED BY (", t->buckets.sort, t->buckets.n_sort, " ASC");
    if (t->buckets.n)
        sc_put_fmt(b, "\nINTO %u BUCKETS", t->buckets.n);
    sc_put_fmt(b, "\nROW FORMAT SERDE '%s'", serde->class_name);
    SC_TRY(put_properties(x, b, "\nWITH SERDEPROPERTIES (", t->options, t->n_options));
    sc_put_fmt(b, "\nSTORED AS\n  INPUTFORMAT '%s'\n  OUTPUTFORMAT '%s'", serde->input_format, serde->output_format);
    if (t->external)
        SC_TRY(sc_run_location(x, t->path, &location));
    put_clause(b, "\nLOCATION ", location);
    return put_properties(x, b, "\nTBLPROPERTIES (", t->properties, t->n_properties);
}

struct sc_error *sc_run_show_serde(struct sc_run *x, const struct sc_table *t) {
    struct sc_buf b = {0};
    struct sc_error *e = put_statement(x, &b, t);
    if (!e && b.failed)
        e = sc_error_no_memory();
    if (!e)
        e = sc_run_columns(x, (const char *const[]){"createtab_stmt", NULL});
    if (!e)
        e = sc_run_row(x, &(struct sc_str){(const char *)b.p, b.n});
    sc_buf_free(&b);
    return e;
}

bool sc_run_needs_serde_syntax(const struct sc_table *t) {
    return sc_table_serde(t) && !sc_format_has(t->format, SC_FORMAT_SELF_DESCRIBING);
}

/* CREATE VIEW … WITH METRICS. Its YAML becomes one query, SELECT dimensions, measures FROM source WHERE filter GROUP BY dimensions: analysed as it
 * is, it tells the columns and what is wrong with them; the analyzer takes it apart where the view is read (analyzer/metrics.c). */
#include "metric_text.h"
#include "roles/driver/commands/shared.h"
#include "roles/driver/session/analyze.h"

static void put(struct sc_buf *b, const char *s) { sc_put_bytes(b, s, strlen(s)); }

/* Text that is put in parentheses has to be one expression. */
static struct sc_error *put_expr(struct sc_run *x, struct sc_buf *b, struct sc_str expr) {
    SC_TRY(sc_parse_check(x->a, &x->s->conf, expr));
    sc_put_fmt(b, "(" SC_STR_FMT "\n)", SC_STR_ARG(expr)); /* it may end in a comment */
    return NULL;
}

static void put_name(struct sc_buf *b, struct sc_str name) {
    put(b, "`");
    for (size_t i = 0; i < name.n; i++) {
        if (name.p[i] == '`') put(b, "`");
        sc_put_u8(b, (uint8_t)name.p[i]);
    }
    put(b, "`");
}

static struct sc_error *put_columns(struct sc_run *x, struct sc_buf *b, const struct sc_metric_column *v, uint32_t n, bool names) {
    for (uint32_t i = 0; i < n; i++) {
        put(b, b->n > strlen("SELECT ") ? ", " : "");
        SC_TRY(put_expr(x, b, v[i].expr));
        if (!names) continue;
        put(b, " AS ");
        put_name(b, v[i].name);
    }
    return NULL;
}

/* The source is the name of a table, or else a query. */
static struct sc_error *put_source(struct sc_run *x, struct sc_buf *b, struct sc_str source, bool *ret_named) {
    struct sc_ast_name name;
    struct sc_ast_statement *s;
    size_t end;
    source = sc_str_trim(source);
    struct sc_error *e = sc_parse_name(x->a, &x->s->conf, source, &name);
    *ret_named = !e && name.n;
    sc_error_free(e);
    for (uint32_t i = 0; *ret_named && i < name.n; i++) { /* the name alone: a comment or semicolon behind it would hide the filter */
        put(b, i ? "." : " FROM ");
        put_name(b, name.parts[i]);
    }
    if (*ret_named) return NULL;
    SC_TRY(sc_parse(x->a, &x->s->conf, source, 0, &s, &end));
    if (s->kind != SC_S_QUERY || s->text.n != source.n) return SC_ERR(METRIC_VIEW_YAML, {"message", "the source is neither a table nor a query"});
    sc_put_fmt(b, " FROM (" SC_STR_FMT "\n)", SC_STR_ARG(source));
    return NULL;
}

static struct sc_error *put_query(struct sc_run *x, struct sc_buf *b, const struct sc_metric_text *m, bool names, bool *ret_named) {
    put(b, "SELECT ");
    SC_TRY(put_columns(x, b, m->dimensions, m->n_dimensions, names));
    SC_TRY(put_columns(x, b, m->measures, m->n_measures, names));
    SC_TRY(put_source(x, b, m->source, ret_named));
    if (m->filter.n) put(b, " WHERE ");
    if (m->filter.n) SC_TRY(put_expr(x, b, m->filter));
    put(b, m->n_dimensions ? " GROUP BY " : " HAVING true"); /* which makes an aggregate of it, too: a measure is one */
    for (uint32_t i = 0; i < m->n_dimensions; i++) {
        put(b, i ? ", " : "");
        SC_TRY(put_expr(x, b, m->dimensions[i].expr));
    }
    return NULL;
}

/* Where the figures come from, as Spark notes it beside the user's own properties. */
static struct sc_error *add_properties(struct sc_run *x, const struct sc_ast_create *c, const struct sc_metric_text *m, bool named, struct sc_table *t) {
    SC_TRY_ALLOC(t->properties = SC_NEW_N(x->a, struct sc_option, (size_t)c->n_properties + 3));
    if (c->n_properties) memcpy(t->properties, c->properties, c->n_properties * sizeof *t->properties);
    t->n_properties = c->n_properties;
    t->properties[t->n_properties++] = (struct sc_option){named ? SC_STR("metric_view.from.name") : SC_STR("metric_view.from.sql"), m->source};
    t->properties[t->n_properties++] = (struct sc_option){SC_STR("metric_view.from.type"), named ? SC_STR("ASSET") : SC_STR("SQL")};
    if (m->filter.n) t->properties[t->n_properties++] = (struct sc_option){SC_STR("metric_view.where"), m->filter};
    return sc_run_sorted(x, t->properties, t->n_properties, &t->properties);
}

static struct sc_error *make_query(struct sc_run *x, const struct sc_metric_text *m, bool names, bool *ret_named, struct sc_str *ret_text, const struct sc_ast_query **ret) {
    struct sc_ast_statement *s;
    struct sc_buf b = {0};
    size_t end;
    struct sc_error *e = put_query(x, &b, m, names, ret_named);
    *ret_text = e || b.failed ? (struct sc_str){0} : sc_arena_str(x->a, (struct sc_str){(const char *)b.p, b.n});
    sc_buf_free(&b);
    SC_TRY(e);
    SC_TRY_ALLOC(ret_text->p);
    SC_TRY(sc_parse(x->a, &x->s->conf, *ret_text, 0, &s, &end));
    *ret = s->query;
    return NULL;
}

struct sc_error *sc_run_metric_view(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t, const struct sc_ast_query **ret) {
    struct sc_metric_text m;
    const struct sc_logical *plan;
    bool named;
    SC_TRY(sc_metric_text_read(x->a, c->query_text, &m));
    SC_TRY(make_query(x, &m, false, &named, &t->view.text, ret));
    SC_TRY(sc_run_analyze(x, *ret, &plan)); /* without their names, so that none is made of another */
    t->view.metric_text = c->query_text;
    SC_TRY(add_properties(x, c, &m, named, t));
    return make_query(x, &m, true, &named, &t->view.text, ret);
}

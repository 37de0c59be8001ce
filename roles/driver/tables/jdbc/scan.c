/* The query of a scan, and its splits. */
#include "jdbc.h"
#include "net/database/encoding.h"
#include "roles/common/conf/security/redact.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/plan/payload.h"
#include "roles/driver/compiler/logical.h"

#define SHOWN_BYTES 4000

struct scan {
    struct sc_run *x;
    const struct sc_scan_request *request;
    struct sc_jdbc_options o;
    struct sc_jdbc_state state;
    struct sc_jdbc_where where;
    struct sc_buf sql, pushed; /* all that the partitions' queries have in common; its filters, for EXPLAIN */
    struct sc_db_query query;
    bool has_where;
};

static void put_select(const struct scan *s, struct sc_buf *sql) {
    sc_put_fmt(sql, "%s%sSELECT ", s->o.prepare_query ? s->o.prepare_query : "", s->o.prepare_query ? " " : "");
}

static struct sc_error *put_columns(struct scan *s) {
    const struct sc_logical *node = s->request->relation;
    struct sc_arena *a = s->x->a;
    struct sc_db_type *types = SC_NEW_N(a, struct sc_db_type, node->n_out);
    struct sc_field *columns = SC_NEW_N(a, struct sc_field, node->n_out);
    uint8_t *comparisons = SC_NEW_N(a, uint8_t, node->n_out);
    SC_TRY_ALLOC(s->query.types = types);
    SC_TRY_ALLOC(s->where.columns = columns);
    SC_TRY_ALLOC(s->where.comparisons = comparisons);
    s->query.n_types = node->n_out;
    put_select(s, &s->sql);
    for (uint32_t i = 0; i < node->n_out; i++) {
        columns[i] = node->relation.rel->schema.fields[node->relation.columns[i]];
        comparisons[i] = (uint8_t)s->state.comparisons.p[node->relation.columns[i]];
        SC_TRY(sc_jdbc_value_type(a, node->out[i].type, &types[i]));
        sc_put_fmt(&s->sql, "%s", i ? ", " : "");
        sc_jdbc_put_identifier(&s->sql, s->o.dialect, columns[i].name);
    }
    sc_put_fmt(&s->sql, "%s FROM %s", node->n_out ? "" : "1", s->o.table);
    return NULL;
}

static void take_where(const struct sc_jdbc_where *w, struct sc_db_query *q) {
    q->sql = (struct sc_str){(const char *)w->sql->p, w->sql->n};
    q->parameters = w->parameters.v;
    q->n_parameters = (uint32_t)w->parameters.n;
}

/* Where the database rejects a filter, Spark fails. Here the scan evaluates it then. */
static struct sc_error *ask(struct scan *s, const struct sc_jdbc_where *trial, bool *ret_is_accepted) {
    struct sc_db_query q = {0};
    struct sc_db *db;
    bool is_rejected = false;
    take_where(trial, &q);
    struct sc_error *e = sc_jdbc_open_session(&s->o, &db);
    if (!e) {
        db->options.is_rejected = &is_rejected;
        e = db->backend->query(db, &q);
    }
    for (bool has_row = true; !e && has_row;)
        e = db->backend->fetch(db, NULL, &has_row);
    *ret_is_accepted = !e;
    sc_db_close(db);
    if (!is_rejected)
        return e;
    sc_error_free(e);
    return NULL;
}

static struct sc_error *can_push(struct scan *s, const struct sc_expr *filter, bool *ret) {
    struct sc_buf sql = {0};
    struct sc_jdbc_where trial = s->where;
    trial.sql = &sql;
    memset(&trial.parameters, 0, sizeof trial.parameters);
    put_select(s, &sql);
    sc_put_fmt(&sql, "1 FROM %s", s->o.table);
    *ret = sc_jdbc_put_filter(&trial, " WHERE ", filter);
    sc_put_fmt(&sql, " AND 1=0");
    struct sc_error *e = sql.failed ? sc_error_no_memory() : *ret && trial.may_be_rejected ? ask(s, &trial, ret) : NULL;
    sc_buf_free(&sql);
    return e;
}

static struct sc_error *put_filters(struct scan *s, bool *applied) {
    for (uint32_t i = 0; i < s->request->n_filters && s->o.pushes_filters; i++) {
        const struct sc_expr *filter = s->request->filters[i];
        SC_TRY(can_push(s, filter, &applied[i]));
        if (!(applied[i] = applied[i] && sc_jdbc_put_filter(&s->where, s->has_where ? " AND " : " WHERE ", filter)))
            continue;
        const char *text = sc_expr_sql(s->x->a, filter);
        SC_TRY_ALLOC(text);
        sc_put_fmt(&s->pushed, "%s%s", s->has_where ? ", " : "", text);
        s->has_where = true;
    }
    take_where(&s->where, &s->query);
    return s->sql.failed ? sc_error_no_memory() : NULL;
}

static struct sc_error *list_splits(struct scan *s, struct sc_logical *node) {
    const enum sc_jdbc_limit syntax = s->o.pushes_limit ? s->o.dialect->limit : SC_JDBC_NO_LIMIT;
    SC_VEC(struct sc_split) splits = {0};
    while (sc_get_left(&s->state.conditions)) {
        const struct sc_str condition = sc_get_str(&s->state.conditions);
        struct sc_split split = sc_payload_split((uint32_t)splits.n, SC_STR(""));
        struct sc_buf end = {0};
        if (condition.n)
            sc_put_fmt(&end, " %s (" SC_STR_FMT ")", s->has_where ? "AND" : "WHERE", SC_STR_ARG(condition));
        if (syntax != SC_JDBC_NO_LIMIT && s->request->limit <= INT32_MAX)
            sc_put_fmt(&end, syntax == SC_JDBC_LIMIT ? " LIMIT %d" : " FETCH FIRST %d ROWS ONLY",
                       (int)s->request->limit);
        split.rows = 0;
        SC_TRY(sc_buf_finish(&end, s->x->a, &split.payload));
        SC_TRY_ALLOC(sc_vec_push(s->x->a, &splits, split));
    }
    node->relation.splits = splits.v;
    node->relation.n_splits = (uint32_t)splits.n;
    return NULL;
}

/* On one line, as plans are read line by line. */
static struct sc_error *show(struct sc_arena *a, struct sc_buf *b, struct sc_str *ret) {
    struct sc_str text;
    SC_TRY(sc_buf_finish(b, a, &text));
    char *shown = sc_redact_copy(a, sc_str_trim(text), SHOWN_BYTES);
    SC_TRY_ALLOC(shown);
    for (char *end = shown; (end = strpbrk(end, "\r\n"));)
        *end = ' ';
    *ret = sc_str_c(shown);
    return NULL;
}

static struct sc_error *add_options(struct scan *s, const struct sc_logical *node, struct sc_relation *rel) {
    struct sc_arena *a = s->x->a;
    struct sc_buf b = {0};
    struct sc_str query;
    sc_db_encode_query(&b, &s->query);
    SC_TRY(sc_buf_finish(&b, a, &query));
    SC_TRY(sc_options_append(a, &rel->options, &rel->n_options, SC_STR(SC_JDBC_QUERY), query));
    SC_TRY(sc_jdbc_add_connection(a, &s->o, &rel->options, &rel->n_options));
    sc_db_put_query(&b, s->o.address.backend, &s->query);
    sc_put_bytes(&b, node->relation.splits[0].payload.p, node->relation.splits[0].payload.n);
    rel->hints.is_external = true;
    SC_TRY(show(a, &b, &rel->hints.external_query));
    return show(a, &s->pushed, &rel->hints.external_filters);
}

static struct sc_error *plan(struct scan *s, struct sc_scan_reply *reply) {
    struct sc_run *x = s->x;
    struct sc_logical *node = SC_NEW(x->a, struct sc_logical);
    struct sc_relation *rel = SC_NEW(x->a, struct sc_relation);
    SC_TRY_ALLOC(reply->plan = node);
    *node = *s->request->relation;
    SC_TRY_ALLOC(node->relation.rel = rel);
    *rel = *s->request->relation->relation.rel;
    SC_TRY(sc_jdbc_parse_options(x, rel->options, rel->n_options, &s->o));
    SC_TRY(sc_jdbc_read_state(x->a, rel, &s->state));
    SC_TRY(sc_jdbc_adapt_dialect(x->a, &s->o, s->state.product, s->state.quote));
    s->where = (struct sc_jdbc_where){.a = x->a, .dialect = s->o.dialect, .sql = &s->sql};
    s->where.session_zone = sc_conf_get(&x->s->conf, "spark.sql.session.timeZone");
    s->query.fetch_rows = (uint32_t)SC_MAX(s->o.fetch_rows, (int64_t)0);
    SC_TRY(sc_zone_load(x->a, sc_str_c(s->o.db.time_zone), &s->where.zone));
    SC_TRY(put_columns(s));
    SC_TRY(put_filters(s, reply->applied));
    SC_TRY(list_splits(s, node));
    return add_options(s, node, rel);
}

struct sc_error *sc_jdbc_plan_scan(struct sc_run *x, const struct sc_scan_request *request,
                                   struct sc_scan_reply *reply) {
    struct scan s = {.x = x, .request = request};
    struct sc_error *e = plan(&s, reply);
    sc_buf_free(&s.sql);
    sc_buf_free(&s.pushed);
    return e;
}

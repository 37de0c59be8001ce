#include "jdbc.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/serde/forms.h"
#include "roles/driver/tables/diverted/diverted.h"
#include "roles/driver/tables/hosted/hosted.h"

struct sc_error *sc_jdbc_uses_jar(struct sc_run *x, const struct sc_table *t, bool *ret) {
    const struct sc_option *url = sc_option_find(t->options, t->n_options, "url");
    return sc_connector_serves_url(x->s, url ? url->value : SC_STR(""), ret);
}

/* What trial.c needs of the options. The rest is for the driver to judge. */
static struct sc_error *parse_target(struct sc_arena *a, const struct sc_table *t, struct sc_jdbc_options *ret) {
    *ret = (struct sc_jdbc_options){.address.backend = &sc_db_odbc, .table = ""}; /* its URLs are opaque too */
    for (const struct sc_option *o = t->options; o < t->options + t->n_options; o++) {
        const char **text = sc_str_ieqc(o->key, "url")                                       ? &ret->address.rest
                            : sc_str_ieqc(o->key, "dbtable") || sc_str_ieqc(o->key, "query") ? &ret->table
                            : sc_str_ieqc(o->key, "prepareQuery")                            ? &ret->prepare_query
                            : sc_str_ieqc(o->key, "customSchema")                            ? &ret->custom_schema
                                                                                             : NULL;
        if (text)
            SC_TRY_ALLOC(*text = sc_arena_str(a, o->value).p);
        if (sc_str_starts(o->key, SC_STR(SC_JDBC_PREDICATE)))
            SC_TRY_ALLOC(sc_vec_push(a, &ret->predicates, o->value));
    }
    return NULL;
}

/* By this provider and two options, a statement's effects name the database's table. */
static const struct sc_provider jar_provider = {
    .object = {SC_OBJECT_JDBC_TABLE, "url", {"dbtable"}}, .open = sc_jdbc_open_in_jar, .scan = sc_source_scan};

struct sc_error *sc_jdbc_open_in_jar(struct sc_run *x, const struct sc_table *t, const struct sc_relation **ret) {
    struct sc_relation *r = SC_NEW(x->a, struct sc_relation);
    struct sc_jdbc_options o;
    SC_TRY_ALLOC(r);
    SC_TRY(parse_target(x->a, t, &o));
    SC_TRY(sc_jdbc_open_diverted(x, &o, ret));
    if (*ret)
        return NULL;
    SC_TRY(sc_source_open(x, t, ret));
    *r = **ret;
    *ret = r;
    r->backing.provider = &jar_provider;
    SC_TRY(sc_options_append(x->a, &r->options, &r->n_options, SC_STR("url"), sc_str_c(o.address.rest)));
    return sc_options_append(x->a, &r->options, &r->n_options, SC_STR("dbtable"), sc_str_c(o.table));
}

struct sc_error *sc_jdbc_write_in_jar(struct sc_run *x, const struct sc_logical *rows, const struct sc_output *to) {
    struct sc_table_write *done;
    struct sc_diverted diverted;
    struct sc_jdbc_options o;
    SC_TRY(parse_target(x->a, to->table, &o));
    SC_TRY(sc_jdbc_find_diverted(x, &o, &diverted));
    if (!diverted.directory.n)
        return sc_source_begin_write(x, rows, to, &done);
    bool exists = diverted.state != SC_DIVERTED_NOTHING;
    if (!exists)
        SC_TRY(sc_connector_find_jdbc_table(x, to, &exists));
    if (exists && to->if_not_exists)
        return NULL;
    if (exists && to->fails_if_replacing)
        return SC_ERR(JDBC_TABLE_EXISTS, {"name", o.table});
    return sc_diverted_write(x, &diverted, rows, !exists || to->replace == SC_REPLACE_ALL, NULL);
}

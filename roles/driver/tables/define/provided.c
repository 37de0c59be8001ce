/* Tables and views whose rows a provider other than files keeps. The catalog has their columns and options and no
 * location, so that no command takes their path for a directory of its own. */
#include "roles/common/formats/options/options.h"
#include "define.h"
#include "roles/driver/session/catalogs.h"
#include "roles/driver/tables/provider.h"

static struct sc_error *infer_columns(struct sc_run *x, struct sc_table *t) {
    const struct sc_relation *r;
    SC_TRY(sc_provider_open(x, t, &r));
    SC_TRY_ALLOC(t->columns = SC_NEW_N(x->a, struct sc_table_column, r->schema.n));
    for (t->n_columns = 0; t->n_columns < r->schema.n; t->n_columns++) {
        const struct sc_field *f = &r->schema.fields[t->n_columns];
        t->columns[t->n_columns] = (struct sc_table_column){f->name, f->type, f->nullable, f->comment};
    }
    return NULL;
}

struct sc_error *sc_run_define_provided(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t) {
    if (sc_table_format_of(x->s, t->format))
        return sc_run_adopt_table(x, c, t);
    if (c->n_partition || c->n_partition_columns || c->buckets.n_columns || c->n_cluster || c->like.n)
        return SC_ERR(UNSUPPORTED_FEATURE,
                      {"feature", SC_F("partitioning, bucketing, clustering and LIKE with the data source " SC_STR_FMT,
                                       SC_STR_ARG(t->format))});
    if (t->path.n)
        SC_TRY(sc_options_append(x->a, &t->options, &t->n_options, SC_STR("path"), t->path));
    t->path = SC_STR("");
    t->external = true;
    return c->query || t->n_columns ? NULL : infer_columns(x, t);
}

struct sc_output sc_provided_output(const struct sc_table *t, bool overwrites, bool is_insert) {
    return (struct sc_output){
        .format = t->format,
        .options = t->options,
        .n_options = t->n_options,
        .replace = overwrites ? SC_REPLACE_ALL : SC_REPLACE_NOTHING,
        .table = t,
        .is_insert = is_insert,
    };
}

struct sc_error *sc_run_write_provided(struct sc_run *x, const struct sc_logical *plan, const struct sc_table *t,
                                       bool overwrites, bool is_insert) {
    const struct sc_output to = sc_provided_output(t, overwrites, is_insert);
    return sc_run_write(x, plan, &to);
}

struct sc_error *sc_run_fill_provided(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                      const struct sc_logical *rows, bool is_new) {
    struct sc_error *e = sc_run_write_provided(x, rows, t, false, true);
    struct sc_error *left = e && is_new ? ns->catalog->ops->drop_table(x, ns, t, false) : NULL;
    if (left)
        sc_warn(x->s->env.warner, "The unfinished table " SC_STR_FMT " is left in the database; drop it.",
                SC_STR_ARG(t->name));
    sc_error_free(left);
    return e;
}

/* What an overwrite may remove. */
#include "define.h"
#include "roles/common/serde/forms.h"

/* The table's option comes before the session's setting. A Hive-format table always keeps the partitions that are not
 * written. */
struct sc_error *sc_run_overwrites_dynamically(struct sc_run *x, const struct sc_output *o, bool *ret) {
    const struct sc_option *own = sc_option_find(o->options, o->n_options, "partitionOverwriteMode");
    struct sc_str mode =
        own ? own->value : sc_str_c(sc_conf_get(&x->s->conf, "spark.sql.sources.partitionOverwriteMode"));
    *ret = o->table->hive || sc_str_ieqc(mode, "dynamic");
    if (!mode.p || sc_str_ieqc(mode, "dynamic") || sc_str_ieqc(mode, "static"))
        return NULL;
    return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("partitionOverwriteMode '" SC_STR_FMT "'", SC_STR_ARG(mode))},
                  {"reason", "it must be STATIC or DYNAMIC"});
}

/* Spark refuses to replace what it reads. */
struct sc_error *sc_run_check_unread(struct sc_run *x, const struct sc_table *t) {
    const char *name = sc_table_name(x->a, t);
    struct sc_name_parts whole;
    SC_TRY_ALLOC(name);
    SC_TRY(sc_table_name_parts(x->a, t, &whole));
    for (size_t i = 0; i < x->facts.n; i++)
        if (x->facts.v[i].kind == SC_FACT_RELATION &&
            (sc_str_eqc(x->facts.v[i].relation->name, name) || sc_name_parts_eq(x->facts.v[i].full_name, whole)))
            return SC_ERR(OVERWRITE_READ, {"table", name});
    return NULL;
}

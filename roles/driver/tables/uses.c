#include "uses.h"

#include "roles/common/conf/catalogs.h"
#include "roles/common/formats/names.h"
#include "roles/common/serde/forms.h"

/* "jdbc:mysql" for jdbc:mysql://host. */
static struct sc_str dialect_of(const struct sc_table *t) {
    const struct sc_option *url = sc_option_find(t->options, t->n_options, "url");
    if (!url || !sc_str_starts(url->value, SC_STR("jdbc:")))
        return SC_STR("");
    const struct sc_str rest = sc_str_sub(url->value, strlen("jdbc:"), url->value.n);
    const char *end = memchr(rest.p, ':', rest.n);
    return sc_str_sub(url->value, 0, end ? (size_t)(end - url->value.p) : 0);
}

static void put_trait(struct sc_buf *b, bool holds, const char *trait) {
    if (holds)
        sc_put_fmt(b, " %s", trait);
}

/* protections.def lists the traits. */
static struct sc_error *traits_of(struct sc_run *x, const struct sc_table *t, const char *action, struct sc_str *ret) {
    const struct sc_str format = sc_format_short_name(t->format);
    struct sc_buf b = {0};
    sc_put_fmt(&b, "%s " SC_STR_FMT " " SC_STR_FMT, action, SC_STR_ARG(format), SC_STR_ARG(dialect_of(t)));
    put_trait(&b, sc_format_is_files(x, format) && !sc_table_format_of(x->s, format), "files");
    put_trait(&b, t->hive, "hive");
    put_trait(&b, t->name.n && !t->temporary, "table");
    put_trait(&b, t->external, "external");
    put_trait(&b, t->n_partition, "partitioned");
    put_trait(&b, t->partitions.is_tracked && !t->hive, "tracked");
    put_trait(&b, !t->n_columns, "inferred");
    for (const struct sc_table_column *c = t->columns; c && c < t->columns + t->n_columns; c++) {
        put_trait(&b, sc_type_has(c->type, SC_T_CHAR), "char");
        put_trait(&b, sc_type_has(c->type, SC_T_VARIANT), "variant");
    }
    return sc_buf_finish(&b, x->a, ret);
}

struct sc_error *sc_table_check_use(struct sc_run *x, enum sc_use_kind kind, const struct sc_table *t,
                                    struct sc_option_list options, const char *action) {
    struct sc_option *of_catalog = NULL;
    uint32_t n_of_catalog = 0;
    struct sc_str traits;
    if (t->catalog.n)
        SC_TRY(sc_conf_with_prefix(x->a, &x->s->conf,
                                   sc_str_c(SC_F(SC_CATALOG_PREFIX SC_STR_FMT ".", SC_STR_ARG(t->catalog))),
                                   &of_catalog, &n_of_catalog));
    const struct sc_use use = {
        kind,
        &x->s->conf,
        {{of_catalog, n_of_catalog}, {t->properties, t->n_properties}, {t->options, t->n_options}, options}};
    if (!sc_use_is_in_doubt(&use))
        return NULL;
    SC_TRY(traits_of(x, t, action, &traits));
    return sc_use_check(&use, traits);
}

struct sc_error *sc_read_check_use(struct sc_run *x, const struct sc_table *t, const struct sc_type *schema) {
    struct sc_table declared = sc_table_borrow(t);
    struct sc_table_column row = {.type = schema};
    if (schema && schema->n_fields) {
        declared.columns = &row;
        declared.n_columns = 1;
    }
    return sc_table_check_use(x, SC_USE_READS, &declared, (struct sc_option_list){0}, "");
}

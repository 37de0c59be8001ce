/* CLUSTER BY: which columns rows should lie together by. Kept and shown as Spark does for tables of files, whose files are not arranged by it. */
#include "base/json.h"
#include "base/names/name.h"
#include "roles/common/serde/forms.h"
#include "define.h"

#define PROPERTY "clusteringColumns" /* [["a"],["s","x"]] */

/* The column's type, or that of its field that the rest of the name says; NULL: there is none. */
static const struct sc_type *type_of(const struct sc_table *t, const struct sc_ast_name *name) {
    uint32_t at = 0;
    while (at < t->n_columns && !sc_names_match(SC_NAMES(t->columns, t->n_columns, name), at, name->parts[0])) at++;
    const struct sc_type *type = at < t->n_columns ? t->columns[at].type : NULL;
    for (uint32_t i = 1; i < name->n && type; i++) {
        uint32_t k = 0;
        while (k < type->n_fields && !sc_names_match(SC_NAMES(type->fields, type->n_fields, name), k, name->parts[i])) k++;
        type = type->id == SC_T_STRUCT && k < type->n_fields ? type->fields[k].type : NULL;
    }
    return type;
}

/* Adds a name as it is written, and as a part of the property. */
static struct sc_error *add(struct sc_run *x, const struct sc_ast_name *name, struct sc_buf *property, struct sc_str *ret) {
    struct sc_buf b = {0};
    sc_put_fmt(property, "%s[", property->n > 1 ? "," : "");
    for (uint32_t i = 0; i < name->n; i++) {
        if (i) sc_put_u8(&b, '.');
        if (i) sc_put_u8(property, ',');
        sc_run_put_name(&b, name->parts[i]);
        sc_put_json(property, name->parts[i]);
    }
    sc_put_u8(property, ']');
    return sc_buf_finish(&b, x->a, ret);
}

static struct sc_error *set_property(struct sc_run *x, struct sc_str value, struct sc_table *t) {
    struct sc_option *v = SC_NEW_N(x->a, struct sc_option, (size_t)t->n_properties + 1);
    uint32_t n = 0;
    SC_TRY_ALLOC(v);
    SC_TRY_ALLOC(value.p);
    for (uint32_t i = 0; i < t->n_properties; i++)
        if (!sc_str_eqc(t->properties[i].key, PROPERTY)) v[n++] = t->properties[i];
    v[n++] = (struct sc_option){SC_STR(PROPERTY), value};
    t->n_properties = n;
    return sc_run_sorted(x, v, n, &t->properties);
}

struct sc_error *sc_run_cluster_by(struct sc_run *x, const struct sc_ast_name *v, uint32_t n, struct sc_error_place at, struct sc_table *t) {
    struct sc_buf b = {0};
    struct sc_error *e = NULL;
    struct sc_str *terms = SC_NEW_N(x->a, struct sc_str, n);
    SC_TRY_ALLOC(t->cluster.v = terms);
    sc_put_u8(&b, '[');
    for (uint32_t i = 0; i < n && !e; i++) {
        e = add(x, &v[i], &b, &terms[i]);
        if (!e && !type_of(t, &v[i])) e = sc_error_at(SC_ERR(CLUSTER_COLUMN, {"columnName", SC_F(SC_STR_FMT, SC_STR_ARG(terms[i]))}, {"tableName", sc_table_name(x->a, t)}), at);
        for (uint32_t k = 0; k < i && !e; k++)
            if (sc_name_lower_eq(terms[k], terms[i])) e = sc_error_at(SC_ERR(COLUMN_EXISTS, {"columnName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(terms[i]))}), at);
    }
    t->cluster.n = n;
    sc_put_u8(&b, ']');
    if (!e) e = b.failed ? sc_error_no_memory() : set_property(x, sc_arena_str(x->a, (struct sc_str){(const char *)b.p, b.n}), t);
    sc_buf_free(&b);
    return e;
}

bool sc_run_is_clustered(const struct sc_table *t) { return sc_option_find(t->properties, t->n_properties, PROPERTY) != NULL; }

struct sc_error *sc_run_cluster_rows(struct sc_run *x, const struct sc_table *t) {
    if (!sc_run_is_clustered(t) || sc_table_format_of(x->s, t->format)) return NULL;
    SC_TRY(sc_run_row(x, (struct sc_str[]){SC_STR("# Clustering Information"), SC_STR(""), SC_STR("")}));
    SC_TRY(sc_run_row(x, (struct sc_str[]){SC_STR("# col_name"), SC_STR("data_type"), SC_STR("comment")}));
    for (uint32_t i = 0; i < t->cluster.n; i++) {
        struct sc_ast_name name;
        SC_TRY(sc_parse_name(x->a, &x->s->conf, t->cluster.v[i], &name));
        const struct sc_type *type = type_of(t, &name);
        const char *text = type ? sc_type_name(x->a, type) : "";
        SC_TRY_ALLOC(text);
        SC_TRY(sc_run_row(x, (struct sc_str[]){t->cluster.v[i], sc_str_c(text), {0}}));
    }
    return NULL;
}

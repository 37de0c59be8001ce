/* A table's definition as DESCRIBE and SHOW see it. */
#include "private.h"

#define DERIVED_MAX 5u

static struct sc_error *describe_columns(struct sc_arena *a, struct sc_schema columns, struct sc_table *ret) {
    SC_TRY_ALLOC(ret->columns = SC_NEW_N(a, struct sc_table_column, columns.n));
    for (ret->n_columns = 0; ret->n_columns < columns.n; ret->n_columns++) {
        const struct sc_field *f = &columns.fields[ret->n_columns];
        ret->columns[ret->n_columns] = (struct sc_table_column){f->name, f->type, f->nullable, f->comment};
    }
    return NULL;
}

static struct sc_error *describe_partitioning(const struct sc_iceberg_table *t, struct sc_table *ret) {
    struct sc_str *names = SC_NEW_N(t->a, struct sc_str, t->metadata.spec->fields.n);
    SC_TRY_ALLOC(ret->partition_names.v = names);
    SC_JSON_EACH(field, t->metadata.spec->json, "fields") {
        if (sc_str_ieqc(sc_json_get_text(field, "transform"), "void"))
            continue;
        const char *sql = sc_iceberg_stored_term_sql(t->a, &t->metadata, field, false);
        SC_TRY_ALLOC(sql);
        names[ret->partition_names.n++] = sc_str_c(sql);
    }
    return NULL;
}

/* ---- properties ---- */

static void put_sort_order(const struct sc_iceberg_table *t, struct sc_buf *b) {
    SC_JSON_EACH(field, t->metadata.sort_order, "fields") {
        const char *sql = sc_iceberg_stored_term_sql(t->a, &t->metadata, field, true);
        b->failed |= !sql;
        sc_put_fmt(b, "%s%s %s NULLS %s", b->n ? ", " : "", sql ? sql : "",
                   sc_str_ieqc(sc_json_get_text(field, "direction"), "desc") ? "DESC" : "ASC",
                   sc_str_ieqc(sc_json_get_text(field, "null-order"), "nulls-last") ? "LAST" : "FIRST");
    }
}

static void put_identifier_fields(const struct sc_iceberg_table *t, struct sc_buf *b) {
    const struct sc_iceberg_schema *s = t->metadata.schema;
    for (size_t i = 0; i < s->identifier_ids.n; i++) {
        const struct sc_iceberg_field *f = sc_iceberg_field_by_id(s, s->identifier_ids.v[i]);
        const char *path = f ? sc_iceberg_field_path(t->a, f) : "?";
        b->failed |= !path;
        sc_put_fmt(b, "%s%s%s", i ? "," : "[", path ? path : "", i + 1 == s->identifier_ids.n ? "]" : "");
    }
}

/* Frees b, and adds nothing if it is empty. */
static struct sc_error *add_derived(struct sc_arena *a, const char *key, struct sc_buf *b, struct sc_table *to) {
    struct sc_str value;
    SC_TRY(sc_buf_finish(b, a, &value));
    if (value.n)
        to->properties[to->n_properties++] = (struct sc_option){sc_str_c(key), value};
    return NULL;
}

/* Spark shows neither the comment nor the owner among them. */
static struct sc_error *describe_properties(const struct sc_iceberg_table *t, struct sc_table *ret) {
    const struct sc_iceberg_metadata *m = &t->metadata;
    const struct sc_iceberg_snapshot *head = sc_iceberg_head(m, SC_STR(SC_ICEBERG_MAIN));
    const struct sc_str format = sc_iceberg_property(m, "write.format.default", "parquet");
    struct sc_buf b = {0};
    SC_TRY_ALLOC(ret->properties = SC_NEW_N(t->a, struct sc_option, sc_json_count(m->properties->first) + DERIVED_MAX));
    ret->n_properties = 0;
    for (const struct sc_json_tree *p = m->properties->first; p; p = p->next)
        if (p->text.p && !sc_iceberg_is_derived_property(p->key) && !sc_str_eqc(p->key, "comment") &&
            !sc_str_eqc(p->key, "owner"))
            ret->properties[ret->n_properties++] = (struct sc_option){p->key, p->text};
    sc_put_fmt(&b, "%s", head ? SC_F("%" PRId64, head->id) : "none");
    SC_TRY(add_derived(t->a, "current-snapshot-id", &b, ret));
    sc_put_fmt(&b, "iceberg/" SC_STR_FMT, SC_STR_ARG(format));
    SC_TRY(add_derived(t->a, "format", &b, ret));
    sc_put_fmt(&b, "%d", m->version);
    SC_TRY(add_derived(t->a, "format-version", &b, ret));
    put_sort_order(t, &b);
    SC_TRY(add_derived(t->a, "sort-order", &b, ret));
    put_identifier_fields(t, &b);
    SC_TRY(add_derived(t->a, "identifier-fields", &b, ret));
    qsort(ret->properties, ret->n_properties, sizeof *ret->properties, sc_str_order);
    return NULL;
}

struct sc_error *sc_iceberg_describe(struct sc_run *x, const struct sc_table *table, struct sc_table *ret) {
    struct sc_iceberg_table t;
    struct sc_iceberg_point point;
    SC_TRY(sc_iceberg_table_open(x, table, &t));
    *ret = sc_table_borrow(table);
    ret->path = t.root;
    ret->partition_names.n = 0;
    if (!sc_iceberg_selects_rows(t.version.selector)) {
        const struct sc_relation *relation;
        SC_TRY(sc_provider_open(x, table, &relation));
        return describe_columns(x->a, relation->schema, ret);
    }
    SC_TRY(sc_iceberg_choose_point(&t, &point));
    if (point.schema->unsupported)
        return SC_ICEBERG_LACKS(
            &t, SC_F("the type %s of %s", point.schema->unsupported->type_name.p, point.schema->unsupported->name.p));
    ret->comment = sc_json_get_text(t.metadata.properties, "comment");
    SC_TRY(describe_columns(x->a, point.schema->columns, ret));
    SC_TRY(describe_partitioning(&t, ret));
    return describe_properties(&t, ret);
}

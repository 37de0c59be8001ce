/* CREATE TABLE over the existing table of a table format. The catalog keeps only its path, since others may change the
 * rest. */
#include "base/name_index.h"
#include "roles/common/serde/forms.h"
#include "define.h"
#include "roles/driver/tables/provider.h"

static struct sc_error *differs(struct sc_run *x, const struct sc_table *existing, enum sc_table_fault fault,
                                const char *detail) {
    return sc_table_format_of(x->s, existing->format)->refuse(fault, existing->path.p, detail);
}

static struct sc_error *check_columns(struct sc_run *x, const struct sc_ast_create *create, const struct sc_table *t,
                                      const struct sc_table *existing) {
    struct sc_field *fields = SC_NEW_N(x->a, struct sc_field, existing->n_columns);
    struct sc_hash_index index = {0};
    bool is_same = t->n_columns == existing->n_columns;
    SC_TRY_ALLOC(fields);
    for (uint32_t i = 0; i < existing->n_columns; i++) {
        const struct sc_table_column *c = &existing->columns[i];
        const uint32_t at = sc_names_exact(x->a, &index, SC_NAMES(t->columns, t->n_columns, name), c->name);
        fields[i] = (struct sc_field){c->name, c->type};
        is_same &= at < t->n_columns && sc_type_eq(t->columns[at].type, c->type) &&
                   !(at < create->n_columns && create->columns[at].not_null && c->nullable) &&
                   (!t->columns[at].comment.n || sc_str_eq(t->columns[at].comment, c->comment));
    }
    const char *type =
        sc_type_name(x->a, &(struct sc_type){SC_T_STRUCT, .n_fields = existing->n_columns, .fields = fields});
    SC_TRY_ALLOC(type);
    return is_same ? NULL : differs(x, existing, SC_FAULT_OTHER_SCHEMA, type);
}

static bool has_same_partitioning(const struct sc_ast_create *c, const struct sc_table *existing) {
    bool is_same = c->n_partition + c->n_partition_columns == existing->partition_names.n;
    for (uint32_t i = 0; is_same && i < c->n_partition; i++)
        is_same = c->partition[i]->kind == SC_A_COLUMN && c->partition[i]->name.n == 1 &&
                  sc_name_lower_eq(c->partition[i]->name.parts[0], existing->partition_names.v[i]);
    for (uint32_t i = 0; is_same && i < c->n_partition_columns; i++)
        is_same = sc_name_lower_eq(c->partition_columns[i].name, existing->partition_names.v[i]);
    return is_same;
}

static struct sc_error *check_properties(struct sc_run *x, const struct sc_table *t, const struct sc_table *existing) {
    for (uint32_t i = 0; i < t->n_properties; i++) {
        const char *key = SC_F(SC_STR_FMT, SC_STR_ARG(t->properties[i].key));
        const struct sc_option *own = sc_option_find(existing->properties, existing->n_properties, key);
        if (!own || !sc_str_eq(own->value, t->properties[i].value))
            return differs(x, existing, SC_FAULT_OTHER_PROPERTY, key);
    }
    return NULL;
}

static struct sc_error *check_clustering(struct sc_run *x, const struct sc_ast_create *c,
                                         const struct sc_table *existing) {
    struct sc_table declared = {.columns = existing->columns, .n_columns = existing->n_columns};
    SC_TRY(sc_run_cluster_by(x, c->cluster, c->n_cluster, c->name.at, &declared));
    const struct sc_option *own =
        sc_option_find(existing->properties, existing->n_properties, declared.properties->key.p);
    return own && sc_str_ieq(own->value, declared.properties->value)
               ? NULL
               : differs(x, existing, SC_FAULT_OTHER_CLUSTERING, "");
}

static struct sc_error *check_declared(struct sc_run *x, const struct sc_ast_create *c, const struct sc_table *t,
                                       const struct sc_table *existing) {
    if (c->n_cluster)
        SC_TRY(check_clustering(x, c, existing));
    if (t->n_columns)
        SC_TRY(check_columns(x, c, t, existing));
    if (c->buckets.n_columns ||
        (((t->n_columns && !t->temporary) || c->n_partition) && !has_same_partitioning(c, existing)))
        return differs(x, existing, SC_FAULT_OTHER_PARTITIONING, "");
    return check_properties(x, t, existing);
}

struct sc_error *sc_run_adopt_table(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t) {
    struct sc_table existing;
    if (t->path.n)
        SC_TRY(sc_run_point_at(x, t, t->path));
    SC_TRY(sc_table_format_of(x->s, t->format)->describe(x, t, &existing));
    SC_TRY(check_declared(x, c, t, &existing));
    t->n_columns = t->n_partition = t->n_properties = 0;
    return NULL;
}

/* DELETE, UPDATE and MERGE raise Delta's error classes. On an Iceberg table, programs expect Spark's own. */
#include "private.h"

static const struct {
    enum sc_error_class delta, spark;
} classes[] = {
    {SC_E_MODIFY_CONFLICT, SC_E_ROW_ASSIGNMENTS},      {SC_E_MODIFY_NOT_STRUCT, SC_E_ROW_ASSIGNMENTS},
    {SC_E_MODIFY_NESTED_INSERT, SC_E_ROW_ASSIGNMENTS}, {SC_E_MODIFY_INSERT_TWICE, SC_E_ROW_ASSIGNMENTS},
    {SC_E_MODIFY_FIELDS, SC_E_ROW_MISSING_FIELDS},     {SC_E_MODIFY_EXTRA_FIELDS, SC_E_ROW_EXTRA_FIELDS},
    {SC_E_MODIFY_OVERFLOW, SC_E_ROW_OVERFLOW},         {SC_E_MODIFY_RANDOM, SC_E_MERGE_RANDOM},
    {SC_E_MODIFY_AGGREGATE, SC_E_MERGE_AGGREGATE},     {SC_E_MODIFY_UNRESOLVED, SC_E_MERGE_UNRESOLVED},
};

static struct sc_error *with_class(struct sc_error *e, enum sc_error_class cls) {
    const size_t size = sc_error_message(e, NULL, 0) + 1;
    struct sc_param *param = SC_NEW(&e->mem, struct sc_param);
    char *message = sc_arena_alloc(&e->mem, size);
    if (!param || !message)
        return e;
    sc_error_message(e, message, size);
    *param = (struct sc_param){"message", message};
    e->cls = cls;
    e->params = param;
    e->n_params = 1;
    return e;
}

struct sc_error *sc_iceberg_modify_error(const char *table, struct sc_error *e) {
    if (!e)
        return NULL;
    if (e->cls == SC_E_MODIFY_SEVERAL_MATCHES) {
        sc_error_free(e);
        return SC_ERR(MERGE_CARDINALITY, {"tableName", table});
    }
    if (e->cls == SC_E_DELTA_SCHEMA_CHANGED)
        e->cls = SC_E_TABLE_COLUMNS_CHANGED;
    for (size_t i = 0; i < SC_COUNTOF(classes); i++)
        if (e->cls == classes[i].delta)
            return with_class(e, classes[i].spark);
    return e;
}

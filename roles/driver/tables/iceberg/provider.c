/* The provider's row, and the relation that a name or a path stands for. */
#include "define/define.h"
#include "roles/common/formats/options/options.h"
#include "write/transaction.h"

/* Each action on a DataFrame reads the snapshot that is the newest then. One that has a name asks by that. */
static struct sc_error *follow_latest(const struct sc_iceberg_table *t, struct sc_relation *r) {
    struct sc_fact_request *request = SC_NEW(t->a, struct sc_fact_request);
    struct sc_option *options = NULL;
    SC_TRY_ALLOC(request);
    *request =
        (struct sc_fact_request){{{0}, sc_str_c(sc_provider_iceberg.name), sc_str_c(t->name)}, 2, .is_path = true};
    for (const struct sc_option *o = t->table->options; o < t->table->options + t->table->n_options; o++)
        if (!sc_str_ieqc(o->key, "path"))
            SC_TRY(sc_options_append(t->a, &options, &request->n_options, sc_arena_str(t->a, o->key),
                                     sc_arena_str(t->a, o->value)));
    request->options = options;
    r->latest = request;
    return NULL;
}

static struct sc_error *open_table(struct sc_run *x, const struct sc_table *table, const struct sc_relation **ret) {
    struct sc_iceberg_table t;
    struct sc_iceberg_point point;
    struct sc_relation *r;
    SC_TRY(sc_iceberg_table_open(x, table, &t));
    if (!sc_iceberg_selects_rows(t.version.selector) || sc_iceberg_option(&t, "start-snapshot-id").p)
        return SC_ICEBERG_LACKS(&t, "metadata tables and incremental reads");
    SC_TRY(sc_iceberg_choose_point(&t, &point));
    SC_TRY(sc_iceberg_relation(&t, (struct sc_iceberg_rows){point.schema, point.snapshot}, &r));
    *ret = r;
    if (point.is_fixed)
        SC_TRY_ALLOC((r->name = sc_str_c(sc_arena_printf(x->a, "%s@%" PRId64, t.name, point.snapshot->id))).p);
    return point.is_fixed || table->name.n ? NULL : follow_latest(&t, r);
}

static struct sc_error *inspect(struct sc_run *x, const struct sc_table *t, enum sc_metadata_table what, uint64_t limit,
                                struct sc_metadata_rows *ret) {
    (void)limit, (void)ret;
    return SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(x->a, t)},
                  {"operation", what == SC_TABLE_HISTORY ? "DESCRIBE HISTORY" : "DESCRIBE DETAIL"});
}

const struct sc_provider sc_provider_iceberg = {
    .name = "iceberg",
    .open = open_table,
    .scan = sc_iceberg_scan,
    .describe = sc_iceberg_describe,
    .inspect = inspect,
    .change = sc_iceberg_change,
    .row_operations = &sc_iceberg_row_operations,
    .estimate = sc_iceberg_estimate,
    .list_deferred = sc_iceberg_list,
};

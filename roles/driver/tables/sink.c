#include "sink.h"

#include "options.h"
#include "base/names/name.h"
#include "roles/common/formats/names.h"
#include "roles/driver/compiler/analyzer/types/coerce.h"

struct sc_error *sc_sink_definition(struct sc_run *x, const struct sc_stream_spec *spec, struct sc_ast_create *ret) {
    const struct sc_stream_options o = {"writeStream", spec->options, spec->n_options};
    const struct sc_schema *schema = &spec->df->schema;
    struct sc_ast_column *columns = SC_NEW_N(x->a, struct sc_ast_column, schema->n);
    struct sc_ast_expr *names = SC_NEW_N(x->a, struct sc_ast_expr, spec->n_partition_by);
    const struct sc_ast_expr **partition = SC_NEW_N(x->a, const struct sc_ast_expr *, spec->n_partition_by);
    if (!columns || !names || !partition)
        return sc_error_no_memory();
    *ret = (struct sc_ast_create){.name = spec->table,
                                  .if_not_exists = true,
                                  .n_columns = schema->n,
                                  .columns = columns,
                                  .format = spec->format,
                                  .n_cluster = spec->n_cluster_by,
                                  .cluster = spec->cluster_by,
                                  .n_partition = spec->n_partition_by,
                                  .partition = partition};
    ret->location = spec->path.n ? spec->path : sc_stream_option(&o, "path");
    if (!ret->format.n)
        ret->format = sc_str_c(sc_conf_shown(&x->s->conf, SC_STR("spark.sql.sources.default")));
    ret->format = sc_format_short_name(ret->format);
    for (uint32_t i = 0; i < schema->n; i++) {
        columns[i] = (struct sc_ast_column){schema->fields[i].name, sc_co_with_nulls(x->a, schema->fields[i].type)};
        SC_TRY_ALLOC(columns[i].type);
        for (uint32_t k = 0; k < i; k++)
            if (sc_name_lower_eq(columns[k].name, columns[i].name))
                return SC_ERR(COLUMN_EXISTS, {"columnName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(columns[i].name))});
    }
    for (uint32_t i = 0; i < spec->n_partition_by; i++) {
        names[i] = (struct sc_ast_expr){.kind = SC_A_COLUMN, .name = {.n = 1, .parts = &spec->partition_by[i]}};
        partition[i] = &names[i];
    }
    return schema->n ? NULL : SC_ERR(EMPTY_SCHEMA_WRITTEN, {"format", SC_F(SC_STR_FMT, SC_STR_ARG(ret->format))});
}

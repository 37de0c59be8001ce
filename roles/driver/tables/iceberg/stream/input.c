/* DataStreamReader: the options and the schema. */
#include "private.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/serde/forms.h"
#include "roles/driver/tables/options.h"

static struct sc_error *choose_table(struct sc_run *x, const struct sc_stream_input *input, struct sc_table *ret) {
    const struct sc_stream_read *read = &input->read;
    const struct sc_option *path = sc_option_find(read->options, read->n_options, "path");
    *ret = input->table ? sc_table_borrow(input->table)
                        : (struct sc_table){.format = SC_STR(SC_ICEBERG_FORMAT),
                                            .path = read->path.n || !path ? read->path : path->value};
    for (uint32_t i = 0; i < read->n_options; i++)
        SC_TRY(sc_options_append(x->a, &ret->options, &ret->n_options, read->options[i].key, read->options[i].value));
    if (input->table || !ret->path.n)
        return NULL;
    SC_TRY(sc_run_locate(x, &ret->path));
    return sc_run_location(x, ret->path, &ret->path);
}

static struct sc_error *read_options(const struct sc_iceberg_table *t, struct sc_iceberg_input *in) {
    const struct sc_stream_options o = {"the Iceberg source", in->table.options, in->table.n_options};
    in->max_files = in->max_rows = INT64_MAX;
    SC_TRY(sc_iceberg_check_read_options(t, SC_ICEBERG_READ_STREAM));
    SC_TRY(sc_iceberg_integer_option(t, SC_ICEBERG_STREAM_FROM, &in->from_ms));
    SC_TRY(sc_stream_option_int(&o, SC_ICEBERG_MAX_FILES, 1, INT32_MAX, &in->max_files));
    SC_TRY(sc_stream_option_int(&o, SC_ICEBERG_MAX_ROWS, 1, INT64_MAX, &in->max_rows));
    SC_TRY(sc_stream_option_bool(&o, SC_ICEBERG_SKIP_DELETES, &in->skips_deletes));
    return sc_stream_option_bool(&o, SC_ICEBERG_SKIP_OVERWRITES, &in->skips_overwrites);
}

static struct sc_error *describe(struct sc_run *x, struct sc_stream_input *input) {
    struct sc_iceberg_input *in = SC_NEW(x->a, struct sc_iceberg_input);
    const struct sc_type *given = input->read.schema;
    struct sc_iceberg_point point;
    struct sc_iceberg_table t;
    struct sc_relation *r;
    SC_TRY_ALLOC(input->details = in);
    SC_TRY(choose_table(x, input, &in->table));
    SC_TRY(sc_iceberg_table_open(x, &in->table, &t));
    if (!sc_iceberg_selects_rows(t.version.selector))
        return SC_ICEBERG_STREAM_ERR(&t, "metadata tables and `changes` can only be read in batches");
    SC_TRY(sc_iceberg_choose_point(&t, &point));
    if (point.is_fixed)
        return SC_ICEBERG_STREAM_ERR(&t, "time travel does not apply to streams; use " SC_ICEBERG_STREAM_FROM);
    SC_TRY(read_options(&t, in));
    in->schema = point.schema;
    in->uuid = sc_json_get_text(t.metadata.document, "table-uuid");
    SC_TRY(sc_iceberg_relation(&t, (struct sc_iceberg_rows){in->schema, .is_internal = true}, &r));
    if (given && given->n_fields &&
        !sc_type_eq(given, &(struct sc_type){SC_T_STRUCT, .n_fields = r->schema.n, .fields = r->schema.fields}))
        return SC_ICEBERG_STREAM_ERR(&t, "the reader's schema is not the table's");
    const char *name = sc_arena_printf(x->a, "IcebergSource[%s]", t.name);
    SC_TRY_ALLOC(name);
    input->relation = (struct sc_relation){sc_str_c(name), r->format, .schema = r->schema,
                                           .hidden.origin_type = r->hidden.origin_type};
    return NULL;
}

const struct sc_source_kind sc_iceberg_stream_source = {describe, sc_iceberg_open_source};

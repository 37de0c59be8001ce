#include "roles/common/formats/io/outlet.h"
#include "reader.h"
#include "roles/common/serde/csv/write.h"

#define EXTENSION_BYTES_MAX 32u
#define EXTENSION_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789."

struct writer {
    struct sc_outlet out;
    const struct sc_schema *schema;
    struct sc_csv_options options;
};

static struct writer *writer_of(struct sc_file_writer *w) { return SC_CONTAINER_OF(w, struct writer, out.base); }

static void end_record(struct writer *w) {
    if (w->options.line_end.n) sc_put_bytes(&w->out.text, w->options.line_end.p, w->options.line_end.n);
    else sc_put_u8(&w->out.text, '\n');
}

static struct sc_error *read_options(struct sc_arena *a, const char *zone, const struct sc_option *o, uint32_t n, struct sc_csv_options *ret) {
    const struct sc_forms_env env = {.a = a, .zone_name = sc_str_c(zone), .writing = true};
    return sc_csv_options_read(&env, o, n, ret);
}

struct sc_error *sc_csv_suffix(struct sc_arena *a, const struct sc_schema *schema, const struct sc_option *options, uint32_t n_options, const char **ret) {
    struct sc_csv_options o;
    SC_TRY(read_options(a, NULL, options, n_options, &o));
    for (uint32_t i = 0; i < schema->n; i++) {
        if (sc_csv_has_type(schema->fields[i].type)) continue;
        const char *type = sc_type_sql(a, schema->fields[i].type);
        return SC_ERR(UNSUPPORTED_DATA_TYPE, {"columnName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(schema->fields[i].name))}, {"columnType", SC_F("\"%s\"", type ? type : "")},
                      {"format", "CSV"});
    }
    const struct sc_option *given = sc_option_find(options, n_options, "extension");
    const char *extension = given ? SC_F(SC_STR_FMT, SC_STR_ARG(given->value)) : "csv";
    if (given && (!given->value.n || given->value.n > EXTENSION_BYTES_MAX || strspn(extension, EXTENSION_CHARACTERS) != given->value.n))
        return sc_option_bad(given, "it must consist of up to 32 letters, digits and periods");
    return sc_outlet_suffix(a, extension, options, n_options, ret);
}

struct sc_error *sc_csv_create(const struct sc_writer_env *env, const struct sc_schema *schema, const struct sc_option *options, uint32_t n_options,
                               struct sc_sink *sink, struct sc_file_writer **ret) {
    struct writer *w = calloc(1, sizeof *w);
    SC_TRY_ALLOC(w);
    w->out.base.format = &sc_format_csv;
    w->schema = schema;
    struct sc_error *e = read_options(&w->out.mem, env->time_zone, options, n_options, &w->options);
    if (!e) e = sc_outlet_open(&w->out, env, sink, options, n_options, w->options.encoding);
    w->out.repair = true;
    if (!e && w->options.header) {
        sc_csv_put_header(&w->options, &w->out.text, schema);
        end_record(w);
    }
    return sc_outlet_created(&w->out, e, ret);
}

struct sc_error *sc_csv_put_batch(struct sc_file_writer *base, const struct sc_batch *b) {
    struct writer *w = writer_of(base);
    struct sc_batch written = *b;
    written.n_cols = w->schema->n;
    struct sc_csv_writing records = sc_csv_writing(&w->options, &written);
    struct sc_error *e = NULL;
    for (uint32_t i = 0; i < sc_batch_count(b) && !e; i++) {
        e = sc_csv_put(&records, &w->out.value, &w->out.text, i);
        end_record(w);
        if (!e) e = sc_outlet_flush(&w->out, false);
    }
    sc_arena_free(&records.cells.memory);
    w->out.rows += sc_batch_count(b);
    return e;
}

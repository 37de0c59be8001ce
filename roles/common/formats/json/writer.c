#include "roles/common/formats/io/outlet.h"
#include "json.h"
#include "roles/common/serde/json/write.h"

struct writer {
    struct sc_outlet out;
    const struct sc_schema *schema;
    struct sc_json_options options;
};

static struct writer *writer_of(struct sc_file_writer *w) { return SC_CONTAINER_OF(w, struct writer, out.base); }

static struct sc_error *read_options(struct sc_arena *a, const char *zone, const struct sc_option *o, uint32_t n, struct sc_json_options *ret) {
    const struct sc_forms_env env = {.a = a, .zone_name = sc_str_c(zone), .writing = true};
    return sc_json_options_read(&env, o, n, ret);
}

struct sc_error *sc_json_suffix(struct sc_arena *a, const struct sc_schema *schema, const struct sc_option *options, uint32_t n_options, const char **ret) {
    struct sc_json_options o;
    SC_TRY(sc_outlet_types(a, "JSON", schema));
    SC_TRY(read_options(a, NULL, options, n_options, &o));
    return sc_outlet_suffix(a, "json", options, n_options, ret);
}

/* A key that is left out would be read as its column's default. */
static struct sc_error *find_defaults(struct writer *w, const struct sc_writer_hints *hints, const struct sc_option *o, uint32_t n) {
    const struct sc_option *option = sc_option_find(o, n, "writeNullIfWithDefaultValue");
    bool *writes_null = SC_NEW_N(&w->out.mem, bool, w->schema->n), is_wanted = true;
    SC_TRY_ALLOC(w->options.writes_null = writes_null);
    if (option) SC_TRY(sc_option_bool(option, &is_wanted));
    for (uint32_t i = 0; i < w->schema->n && is_wanted; i++)
        for (uint32_t k = 0; k < hints->n_defaulted; k++)
            writes_null[i] |= sc_str_ieq(hints->defaulted[k], w->schema->fields[i].name);
    return NULL;
}

struct sc_error *sc_json_create(const struct sc_writer_env *env, const struct sc_schema *schema, const struct sc_option *options, uint32_t n_options,
                                struct sc_sink *sink, struct sc_file_writer **ret) {
    struct writer *w = calloc(1, sizeof *w);
    SC_TRY_ALLOC(w);
    w->out.base.format = &sc_format_json;
    w->schema = schema;
    const struct sc_option *encoding = sc_option_find(options, n_options, "encoding");
    struct sc_error *e = read_options(&w->out.mem, env->time_zone, options, n_options, &w->options);
    if (!e) e = find_defaults(w, &env->hints, options, n_options);
    if (!e) e = sc_outlet_open(&w->out, env, sink, options, n_options, encoding ? encoding->value : (struct sc_str){0});
    w->out.repair = true;
    return sc_outlet_created(&w->out, e, ret);
}

struct sc_error *sc_json_put_batch(struct sc_file_writer *base, const struct sc_batch *b) {
    struct writer *w = writer_of(base);
    struct sc_str end = w->options.line_sep.n ? w->options.line_sep : SC_STR("\n");
    struct sc_batch written = *b;
    written.n_cols = w->schema->n;
    struct sc_json_writing records;
    struct sc_error *e = sc_json_writing(&w->options, w->schema->fields, &written, &records);
    for (uint32_t i = 0; i < sc_batch_count(b) && !e; i++) {
        sc_json_put_record(&records, &w->out.text, i);
        if (end.n == 1) sc_put_u8(&w->out.text, (uint8_t)end.p[0]);
        else sc_put_bytes(&w->out.text, end.p, end.n);
        e = sc_outlet_flush(&w->out, false);
    }
    sc_json_writing_free(&records);
    w->out.rows += sc_batch_count(b);
    return e;
}

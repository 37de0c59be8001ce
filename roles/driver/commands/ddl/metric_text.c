#include "metric_text.h"

#include <dlfcn.h>
#include <yaml.h>

#include "base/vec.h"
#include "sonames.h"

/* The functions used: member, symbol of the library. */
#define FUNCTIONS(F)                          \
    F(begin, yaml_parser_initialize)          \
    F(set_input, yaml_parser_set_input_string) \
    F(parse, yaml_parser_parse)               \
    F(end, yaml_parser_delete)                \
    F(drop, yaml_event_delete)

struct reader {
    struct sc_arena *a;
    void *lib;
#define F(member, symbol) __typeof__(&symbol) member;
    FUNCTIONS(F)
#undef F
    yaml_parser_t parser;
    yaml_event_t event; /* the last one read */
};

static struct sc_error *invalid(const struct reader *r, const char *what) {
    return SC_ERR(METRIC_VIEW_YAML, {"message", SC_F("%s (line %zu)", what, r->event.start_mark.line + 1)});
}

static struct sc_error *next(struct reader *r) {
    r->drop(&r->event); /* which leaves it empty */
    if (r->parse(&r->parser, &r->event)) return NULL;
    if (r->parser.error == YAML_MEMORY_ERROR) return sc_error_no_memory();
    return SC_ERR(METRIC_VIEW_YAML, {"message", SC_F("%s (line %zu)", r->parser.problem ? r->parser.problem : "syntax error", r->parser.problem_mark.line + 1)});
}

static struct sc_error *expect(struct reader *r, yaml_event_type_t type, const char *what) {
    SC_TRY(next(r));
    return r->event.type == type ? NULL : invalid(r, what);
}

/* The text of the scalar at hand. */
static struct sc_error *take(struct reader *r, struct sc_str *ret) {
    struct sc_str s = {(const char *)r->event.data.scalar.value, r->event.data.scalar.length};
    SC_TRY_ALLOC((*ret = sc_arena_str(r->a, s)).p);
    return NULL;
}

/* A value that is a text and not empty, said once. */
static struct sc_error *value(struct reader *r, struct sc_str *ret) {
    if (ret->p) return invalid(r, "duplicate key");
    SC_TRY(expect(r, YAML_SCALAR_EVENT, "expected a string"));
    SC_TRY(take(r, ret));
    return sc_str_trim(*ret).n ? NULL : invalid(r, "a value is empty");
}

/* - name: a
 *   expr: b */
static struct sc_error *column(struct reader *r, struct sc_metric_column *ret) {
    if (r->event.type != YAML_MAPPING_START_EVENT) return invalid(r, "each dimension and measure requires a name and an expr");
    for (;;) {
        struct sc_str key;
        SC_TRY(next(r));
        if (r->event.type == YAML_MAPPING_END_EVENT) break;
        if (r->event.type != YAML_SCALAR_EVENT) return invalid(r, "expected a key");
        SC_TRY(take(r, &key));
        if (sc_str_eqc(key, "name")) SC_TRY(value(r, &ret->name));
        else if (sc_str_eqc(key, "expr")) SC_TRY(value(r, &ret->expr));
        else return invalid(r, SC_F("a dimension or measure has the unknown key `" SC_STR_FMT "`", SC_STR_ARG(key)));
    }
    return ret->name.p && ret->expr.p ? NULL : invalid(r, "each dimension and measure requires a name and an expr");
}

static struct sc_error *columns(struct reader *r, struct sc_metric_column **ret, uint32_t *ret_n) {
    SC_VEC(struct sc_metric_column) v = {0};
    if (*ret) return invalid(r, "duplicate list");
    SC_TRY(expect(r, YAML_SEQUENCE_START_EVENT, "expected a list"));
    for (;;) {
        struct sc_metric_column c = {0};
        SC_TRY(next(r));
        if (r->event.type == YAML_SEQUENCE_END_EVENT) break;
        if (v.n == SC_METRIC_COLUMNS_MAX) return invalid(r, "too many columns");
        SC_TRY(column(r, &c));
        SC_TRY_ALLOC(sc_vec_push(r->a, &v, c));
    }
    *ret = v.n ? v.v : SC_NEW(r->a, struct sc_metric_column); /* told from a list that is not there */
    *ret_n = (uint32_t)v.n;
    return *ret ? NULL : sc_error_no_memory();
}

static struct sc_error *document(struct reader *r, struct sc_metric_text *ret) {
    struct sc_str version = {0};
    SC_TRY(expect(r, YAML_STREAM_START_EVENT, "the document is empty"));
    SC_TRY(expect(r, YAML_DOCUMENT_START_EVENT, "the document is empty"));
    SC_TRY(expect(r, YAML_MAPPING_START_EVENT, "expected a mapping"));
    for (;;) {
        struct sc_str key;
        SC_TRY(next(r));
        if (r->event.type == YAML_MAPPING_END_EVENT) break;
        if (r->event.type != YAML_SCALAR_EVENT) return invalid(r, "expected a key");
        SC_TRY(take(r, &key));
        if (sc_str_eqc(key, "version")) SC_TRY(value(r, &version));
        else if (sc_str_eqc(key, "source")) SC_TRY(value(r, &ret->source));
        else if (sc_str_eqc(key, "filter")) SC_TRY(value(r, &ret->filter));
        else if (sc_str_eqc(key, "dimensions")) SC_TRY(columns(r, &ret->dimensions, &ret->n_dimensions));
        else if (sc_str_eqc(key, "measures")) SC_TRY(columns(r, &ret->measures, &ret->n_measures));
        else return invalid(r, SC_F("unknown key `" SC_STR_FMT "`", SC_STR_ARG(key)));
    }
    if (!sc_str_eqc(version, "0.1")) return invalid(r, version.p ? "only version 0.1 is supported" : "the version is missing");
    if (!ret->source.p) return invalid(r, "the source is missing");
    return ret->n_dimensions + ret->n_measures ? NULL : invalid(r, "at least one dimension or measure is required");
}

static bool load(struct reader *r) {
    r->lib = dlopen(SC_SONAME_YAML, RTLD_NOW | RTLD_LOCAL | RTLD_NODELETE);
    bool ok = r->lib != NULL;
#define F(member, symbol) ok = ok && (r->member = (__typeof__(&symbol))(uintptr_t)dlsym(r->lib, #symbol));
    FUNCTIONS(F)
#undef F
    return ok;
}

struct sc_error *sc_metric_text_read(struct sc_arena *a, struct sc_str text, struct sc_metric_text *ret) {
    struct reader r = {.a = a};
    struct sc_error *e = NULL;
    *ret = (struct sc_metric_text){0};
    if (text.n > SC_METRIC_TEXT_MAX) return SC_ERR(METRIC_VIEW_YAML, {"message", "it is longer than 1 MiB"});
    if (!load(&r)) {
        e = SC_ERR(UNSUPPORTED_FEATURE, {"feature", "metric views without libyaml (install the package libyaml-0-2)"});
    } else if (!r.begin(&r.parser)) {
        e = sc_error_no_memory();
    } else {
        r.set_input(&r.parser, (const unsigned char *)text.p, text.n);
        e = document(&r, ret);
        r.drop(&r.event);
        r.end(&r.parser);
    }
    if (r.lib) dlclose(r.lib);
    return e;
}

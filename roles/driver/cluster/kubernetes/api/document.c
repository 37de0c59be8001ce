#include "document.h"

#include <errno.h>
#include <yaml.h>

#include "base/lazy.h"
#include "roles/common/serde/json/old_jansson.h"
#include "sonames.h"

#define DEPTH_MAX 64u
#define VALUES_MAX 1000000u           /* aliases can multiply a small text */
#define STRING_BYTES_MAX (64ul << 20) /* likewise */

/* ---- members ---- */

json_t *sc_k8s_at(const json_t *object, const char *path) {
    for (;;) {
        size_t n = strcspn(path, ".");
        json_t *member = json_object_getn(object, path, n);
        if (!path[n])
            return json_is_null(member) ? NULL : member;
        object = member;
        path += n + 1;
    }
}

const char *sc_k8s_string(const json_t *object, const char *path) {
    const char *value = json_string_value(sc_k8s_at(object, path));
    return value && *value ? value : NULL;
}

const char *sc_k8s_string_or(const json_t *object, const char *path, const char *otherwise) {
    const char *value = sc_k8s_string(object, path);
    return value ? value : otherwise;
}

bool sc_k8s_equals(const json_t *object, const char *path, const char *value) {
    const char *actual = sc_k8s_string(object, path);
    return actual && value && !strcmp(actual, value);
}

json_t *sc_k8s_find(const json_t *array, const char *key, const char *value) {
    for (size_t i = 0; i < json_array_size(array); i++)
        if (sc_k8s_equals(json_array_get(array, i), key, value))
            return json_array_get(array, i);
    return NULL;
}

/* ---- YAML ---- */

struct functions {
#define SC_FN(name) __typeof__(name) *(name);
#include "net/lazy/yaml.def"
#undef SC_FN
};

struct converter {
    struct functions f;
    yaml_document_t document;
    const char *path;
    size_t n_values, string_bytes;
};

static struct sc_error *invalid(const char *path, size_t line, const char *problem) {
    return SC_ERR(IO, {"action", "parse"}, {"path", path}, {"reason", SC_F("%s (line %zu)", problem, line + 1)});
}

static bool is_one_of(const char *text, const char *const *words) {
    while (*words && !sc_str_ieqc(sc_str_c(text), *words))
        words++;
    return *words != NULL;
}

/* By YAML 1.1, in which 0440 is octal and `yes` is true. */
static json_t *convert_plain(const char *text) {
    if (is_one_of(text, (const char *const[]){"", "~", "null", NULL}))
        return json_null();
    if (is_one_of(text, (const char *const[]){"true", "yes", "on", NULL}))
        return json_true();
    if (is_one_of(text, (const char *const[]){"false", "no", "off", NULL}))
        return json_false();
    char *end = NULL;
    errno = 0;
    long long integer = strtoll(text, &end, 0);
    if (!*end && !errno)
        return json_integer(integer);
    bool has_fraction = strchr(text, '.') && !text[strspn(text, "0123456789.-")];
    json_t *real = has_fraction ? json_loads(SC_F("%s%s", *text == '.' ? "0" : "", text), JSON_DECODE_ANY, NULL) : NULL;
    return real ? real : json_string(text);
}

static struct sc_error *convert(struct converter *c, int index, uint32_t depth, json_t **ret);

static struct sc_error *convert_sequence(struct converter *c, const yaml_node_t *node, uint32_t depth, json_t *array) {
    for (const yaml_node_item_t *item = node->data.sequence.items.start; item < node->data.sequence.items.top; item++) {
        json_t *value = NULL;
        SC_TRY(convert(c, *item, depth + 1, &value));
        if (json_array_append_new(array, value))
            return sc_error_no_memory();
    }
    return NULL;
}

/* The value of the merge key `<<`: a mapping, or a sequence of them. */
static bool merge(json_t *object, json_t *value) {
    if (!json_is_array(value))
        return !json_object_update_missing(object, value);
    for (size_t i = 0; i < json_array_size(value); i++)
        if (json_object_update_missing(object, json_array_get(value, i)))
            return false;
    return true;
}

static struct sc_error *convert_mapping(struct converter *c, const yaml_node_t *node, uint32_t depth, json_t *object) {
    for (const yaml_node_pair_t *pair = node->data.mapping.pairs.start; pair < node->data.mapping.pairs.top; pair++) {
        const yaml_node_t *key = c->f.yaml_document_get_node(&c->document, pair->key);
        if (key->type != YAML_SCALAR_NODE)
            return invalid(c->path, key->start_mark.line, "a key is not a string");
        const char *name = (const char *)key->data.scalar.value;
        json_t *value = NULL;
        c->string_bytes += key->data.scalar.length;
        SC_TRY(convert(c, pair->value, depth + 1, &value));
        bool is_stored = strcmp(name, "<<") != 0 ? !json_object_set(object, name, value) : merge(object, value);
        json_decref(value);
        if (!is_stored)
            return invalid(c->path, key->start_mark.line, "a key or merge is not valid");
    }
    return NULL;
}

static struct sc_error *convert(struct converter *c, int index, uint32_t depth, json_t **ret) {
    const yaml_node_t *node = c->f.yaml_document_get_node(&c->document, index);
    if (depth > DEPTH_MAX || ++c->n_values > VALUES_MAX || c->string_bytes > STRING_BYTES_MAX)
        return invalid(c->path, node->start_mark.line, "it is too large or too deeply nested");
    if (node->type == YAML_SCALAR_NODE) {
        const char *text = (const char *)node->data.scalar.value;
        c->string_bytes += node->data.scalar.length;
        *ret = node->data.scalar.style == YAML_PLAIN_SCALAR_STYLE ? convert_plain(text) : json_string(text);
        return *ret ? NULL : sc_error_no_memory();
    }
    bool is_mapping = node->type == YAML_MAPPING_NODE;
    json_t *value = is_mapping ? json_object() : json_array();
    SC_TRY_ALLOC(value);
    struct sc_error *e = is_mapping ? convert_mapping(c, node, depth, value) : convert_sequence(c, node, depth, value);
    if (e)
        json_decref(value);
    else
        *ret = value;
    return e;
}

static struct sc_error *load_document(struct converter *c, yaml_parser_t *parser, json_t **ret) {
    if (!c->f.yaml_parser_load(parser, &c->document))
        return invalid(c->path, parser->problem_mark.line, parser->problem ? parser->problem : "out of memory");
    struct sc_error *e = c->f.yaml_document_get_node(&c->document, 1) ? convert(c, 1, 0, ret) : NULL;
    c->f.yaml_document_delete(&c->document);
    return e;
}

static struct sc_error *parse_yaml(struct sc_str text, const char *path, json_t **ret) {
    static const char *const names[] = {
#define SC_FN(name) #name,
#include "net/lazy/yaml.def"
#undef SC_FN
    };
    struct converter c = {.path = path};
    struct sc_error *e = sc_lazy_load(SC_SONAME_YAML, names, SC_COUNTOF(names), &c.f);
    if (e)
        return sc_error_because(
            SC_ERR(UNSUPPORTED_FEATURE, {"feature", "YAML without libyaml (install the package libyaml-0-2)"}), e);
    yaml_parser_t parser;
    if (!c.f.yaml_parser_initialize(&parser))
        return sc_error_no_memory();
    c.f.yaml_parser_set_input_string(&parser, (const unsigned char *)text.p, text.n);
    e = load_document(&c, &parser, ret);
    c.f.yaml_parser_delete(&parser);
    return e;
}

struct sc_error *sc_k8s_parse(struct sc_str text, const char *path, json_t **ret) {
    json_t *value = text.n ? json_loadb(text.p, text.n, 0, NULL) : NULL;
    if (!value && text.n)
        SC_TRY(parse_yaml(text, path, &value));
    if (!value || json_is_null(value))
        SC_TRY_ALLOC(value = json_object());
    if (!json_is_object(value)) {
        json_decref(value);
        return invalid(path, 0, "expected a mapping");
    }
    *ret = value;
    return NULL;
}

struct sc_str sc_k8s_serialize(struct sc_text *t, const json_t *value) {
    char *json = json_dumps(value, JSON_COMPACT);
    t->failed |= !json;
    struct sc_str copy = sc_str_c(sc_text_copy(t, sc_str_c(json)));
    free(json);
    return copy;
}

#include "attributes.h"

#include <jansson.h>
#include <math.h>

#define ATTRIBUTES_MAX (1 << 22) /* of a group that describes its elements */

static const char *const kind_names[] = {"unresolved", "numeric", "nominal", "binary"};
static const char *const statistic_names[] = {"min", "max", "std", "sparsity"};

/* ---- reading ---- */

static struct sc_error *malformed(const struct sc_field *f, const char *member) {
    return SC_ERR(ML_INPUT, {"operator", SC_F("Column " SC_STR_FMT, SC_STR_ARG(f->name))},
                  {"reason", SC_F("its metadata ml_attr has an invalid \"%s\"; correct or remove it", member)});
}

static bool is_count(const json_t *j, int64_t limit) {
    return json_is_integer(j) && json_integer_value(j) >= 0 && json_integer_value(j) <= limit;
}

static struct sc_str copy_string(struct sc_df_planner *p, const json_t *j) {
    return sc_arena_str(p->a, (struct sc_str){json_string_value(j), json_string_length(j)});
}

static struct sc_error *read_values(struct sc_df_planner *p, const struct sc_field *f, const json_t *list,
                                    struct sc_ml_attribute *a) {
    size_t n = json_array_size(list);
    if (!json_is_array(list) || n > INT32_MAX || (a->kind == SC_ML_BINARY && n != 2))
        return malformed(f, "vals");
    struct sc_str *values = SC_NEW_N(p->a, struct sc_str, n);
    SC_TRY_ALLOC(values);
    for (size_t i = 0; i < n; i++) {
        if (!json_is_string(json_array_get(list, i)))
            return malformed(f, "vals");
        values[i] = copy_string(p, json_array_get(list, i));
        SC_TRY_ALLOC(values[i].p);
    }
    a->values = values;
    a->n_values = (uint32_t)n;
    return NULL;
}

static struct sc_error *read_statistics(const struct sc_field *f, const json_t *j, struct sc_ml_attribute *a) {
    for (unsigned i = 0; i < SC_COUNTOF(statistic_names); i++) {
        const json_t *value = json_object_get(j, statistic_names[i]);
        if (!value)
            continue;
        if (!json_is_number(value))
            return malformed(f, statistic_names[i]);
        a->has_statistics |= 1U << i;
        a->statistics[i] = json_number_value(value);
    }
    return NULL;
}

static struct sc_error *read_attribute(struct sc_df_planner *p, const struct sc_field *f, const json_t *j,
                                       enum sc_ml_attribute_kind kind, struct sc_ml_attribute *a) {
    *a = (struct sc_ml_attribute){.kind = kind, .n_values = kind == SC_ML_BINARY ? 2 : 0};
    const json_t *name = json_object_get(j, "name");
    if (name) {
        if (!json_is_string(name))
            return malformed(f, "name");
        a->name = copy_string(p, name);
        SC_TRY_ALLOC(a->name.p);
    }
    if (kind == SC_ML_NUMERIC)
        return read_statistics(f, j, a);
    if (kind == SC_ML_NOMINAL) {
        const json_t *ordinal = json_object_get(j, "ord");
        const json_t *count = json_object_get(j, "num_vals");
        if (ordinal && !json_is_boolean(ordinal))
            return malformed(f, "ord");
        if (count && !is_count(count, INT32_MAX))
            return malformed(f, "num_vals");
        a->has_ordinal = ordinal != NULL;
        a->is_ordinal = json_is_true(ordinal);
        a->n_values = (uint32_t)json_integer_value(count);
    }
    const json_t *values = json_object_get(j, "vals");
    return values ? read_values(p, f, values, a) : NULL;
}

/* A new reference to the member ml_attr, or NULL. */
static struct sc_error *parse(const struct sc_field *f, json_t **ret) {
    *ret = NULL;
    if (!f->metadata.n)
        return NULL;
    json_t *all = json_loadb(f->metadata.p, f->metadata.n, JSON_ALLOW_NUL, NULL);
    const json_t *member = json_object_get(all, "ml_attr");
    bool is_valid = all && (!member || json_is_object(member));
    if (is_valid)
        *ret = json_incref(json_object_get(all, "ml_attr"));
    json_decref(all);
    return is_valid ? NULL : malformed(f, "ml_attr");
}

static struct sc_error *read_single(struct sc_df_planner *p, const struct sc_field *f, const json_t *j,
                                    struct sc_ml_attribute *ret) {
    const json_t *type = json_object_get(j, "type");
    const char *name = type ? json_string_value(type) : kind_names[SC_ML_NUMERIC];
    for (enum sc_ml_attribute_kind kind = SC_ML_NUMERIC; name && kind <= SC_ML_BINARY; kind++)
        if (strcmp(name, kind_names[kind]) == 0)
            return read_attribute(p, f, j, kind, ret);
    return malformed(f, "type");
}

struct sc_error *sc_ml_stored_attribute_of(struct sc_df_planner *p, const struct sc_field *f,
                                           struct sc_ml_attribute *ret) {
    json_t *j;
    *ret = (struct sc_ml_attribute){0};
    SC_TRY(parse(f, &j));
    struct sc_error *e = j ? read_single(p, f, j, ret) : NULL;
    json_decref(j);
    return e;
}

struct sc_error *sc_ml_attribute_of(struct sc_df_planner *p, const struct sc_field *f, struct sc_ml_attribute *ret) {
    SC_TRY(sc_ml_stored_attribute_of(p, f, ret));
    ret->name = f->name;
    return NULL;
}

static struct sc_error *read_group(struct sc_df_planner *p, const struct sc_field *f, const json_t *j,
                                   struct sc_ml_attributes *ret) {
    const json_t *count = json_object_get(j, "num_attrs");
    const json_t *lists = json_object_get(j, "attrs");
    if (!count && !lists)
        return NULL;
    if (!is_count(count, lists ? ATTRIBUTES_MAX : INT32_MAX))
        return malformed(f, "num_attrs");
    ret->size = json_integer_value(count);
    if (!lists)
        return NULL;
    if (!json_is_object(lists))
        return malformed(f, "attrs");
    struct sc_ml_attribute *v = SC_NEW_N(p->a, struct sc_ml_attribute, (size_t)ret->size);
    SC_TRY_ALLOC(v);
    for (int64_t i = 0; i < ret->size; i++)
        v[i].kind = SC_ML_NUMERIC;
    for (enum sc_ml_attribute_kind kind = SC_ML_NUMERIC; kind <= SC_ML_BINARY; kind++) {
        const json_t *list = json_object_get(lists, kind_names[kind]);
        if (list && !json_is_array(list))
            return malformed(f, kind_names[kind]);
        for (size_t i = 0; i < json_array_size(list); i++) {
            const json_t *index = json_object_get(json_array_get(list, i), "idx");
            if (!is_count(index, ret->size - 1))
                return malformed(f, "idx");
            SC_TRY(read_attribute(p, f, json_array_get(list, i), kind, &v[json_integer_value(index)]));
        }
    }
    ret->v = v;
    return NULL;
}

struct sc_error *sc_ml_attributes_of(struct sc_df_planner *p, const struct sc_field *f, struct sc_ml_attributes *ret) {
    json_t *j;
    *ret = (struct sc_ml_attributes){.size = -1};
    SC_TRY(parse(f, &j));
    struct sc_error *e = j ? read_group(p, f, j, ret) : NULL;
    json_decref(j);
    return e;
}

/* ---- writing ---- */

/* Both take the reference to `value`. After a failure, *to is NULL and stays so. */
static void put(json_t **to, const char *key, json_t *value) {
    if (json_object_set_new(*to, key, value) == 0)
        return;
    json_decref(*to);
    *to = NULL;
}

static void add(json_t **to, json_t *value) {
    if (json_array_append_new(*to, value) == 0)
        return;
    json_decref(*to);
    *to = NULL;
}

static json_t *string_json(struct sc_str s) {
    return json_stringn(s.n ? s.p : "", s.n);
}

/* A member of a group has an index and no type; a negative index: a single attribute. */
static json_t *attribute_json(const struct sc_ml_attribute *a, int64_t index) {
    json_t *j = json_object();
    if (index >= 0)
        put(&j, "idx", json_integer(index));
    else if (a->kind != SC_ML_NUMERIC)
        put(&j, "type", json_string(kind_names[a->kind]));
    if (a->name.p)
        put(&j, "name", string_json(a->name));
    for (unsigned i = 0; i < SC_COUNTOF(statistic_names); i++)
        if (a->has_statistics & 1U << i && isfinite(a->statistics[i]))
            put(&j, statistic_names[i], json_real(a->statistics[i]));
    if (a->has_ordinal)
        put(&j, "ord", json_boolean(a->is_ordinal));
    if (a->values) {
        json_t *values = json_array();
        for (uint32_t i = 0; i < a->n_values; i++)
            add(&values, string_json(a->values[i]));
        put(&j, "vals", values);
    } else if (a->kind == SC_ML_NOMINAL && a->n_values) {
        put(&j, "num_vals", json_integer(a->n_values));
    }
    return j;
}

/* Takes the reference. */
static struct sc_str metadata_text(struct sc_df_planner *p, json_t *ml_attr) {
    json_t *all = json_object();
    put(&all, "ml_attr", ml_attr);
    char *text = all ? json_dumps(all, JSON_COMPACT) : NULL;
    struct sc_str copy = text ? sc_arena_str(p->a, sc_str_c(text)) : (struct sc_str){0};
    free(text);
    json_decref(all);
    if (!copy.p)
        sc_tree_fail(p, sc_error_no_memory());
    return copy;
}

struct sc_str sc_ml_attribute_json(struct sc_df_planner *p, struct sc_ml_attribute a) {
    return a.kind == SC_ML_UNRESOLVED ? (struct sc_str){0} : metadata_text(p, attribute_json(&a, -1));
}

static json_t *lists_json(struct sc_ml_attributes group) {
    json_t *lists = json_object();
    for (enum sc_ml_attribute_kind kind = SC_ML_NUMERIC; kind <= SC_ML_BINARY; kind++) {
        json_t *list = json_array();
        for (int64_t i = 0; i < group.size; i++) {
            const struct sc_ml_attribute *a = &group.v[i];
            bool is_default = a->kind == SC_ML_NUMERIC && !a->name.p && !a->has_statistics;
            if (a->kind == kind && !is_default)
                add(&list, attribute_json(a, i));
        }
        if (list && !json_array_size(list))
            json_decref(list);
        else
            put(&lists, kind_names[kind], list);
    }
    return lists;
}

struct sc_str sc_ml_attributes_json(struct sc_df_planner *p, struct sc_ml_attributes group) {
    json_t *j = json_object();
    if (group.v)
        put(&j, "attrs", lists_json(group));
    if (group.size >= 0)
        put(&j, "num_attrs", json_integer(group.size));
    return metadata_text(p, j);
}

/* Partition specs: those of new and replaced tables, and their evolution. Version 1 knows partition fields by their
 * positions, so there a field is never removed, but gets the transform void. */
#include "private.h"

#define VOID_TRANSFORM SC_STR("void")

struct field { /* as stored, so that unknown transforms survive */
    int64_t id, source_id;
    struct sc_str name, transform;
    bool is_dropped;
};

struct fields { /* as SC_VEC */
    struct field *v;
    size_t n, cap;
};

static struct field field_of(const struct sc_json_tree *json) {
    return (struct field){sc_json_get_integer(json, "field-id", -1), sc_json_get_integer(json, "source-id", -1),
                          sc_json_get_text(json, "name"), sc_json_get_text(json, "transform")};
}

static bool is_void(const struct field *f) {
    return sc_str_ieq(f->transform, VOID_TRANSFORM);
}

static bool has_same_values(const struct field *f, const struct field *g) {
    return f->source_id == g->source_id && sc_str_ieq(f->transform, g->transform);
}

static struct field *find_equivalent(struct fields fields, const struct field *wanted) {
    for (size_t i = 0; i < fields.n; i++)
        if (has_same_values(&fields.v[i], wanted))
            return &fields.v[i];
    return NULL;
}

static struct field *find_name(struct fields fields, struct sc_str name) {
    for (size_t i = 0; i < fields.n; i++)
        if (sc_str_eq(fields.v[i].name, name))
            return &fields.v[i];
    return NULL;
}

static struct sc_error *current_fields(const struct sc_iceberg_table *t, struct fields *ret) {
    *ret = (struct fields){0};
    SC_JSON_EACH(json, t->metadata.spec->json, "fields") {
        if (sc_json_get(json, "source-ids"))
            return SC_ICEBERG_LACKS(t, "changing a partitioning with a transform of several columns");
        SC_TRY_ALLOC(sc_vec_push(t->a, ret, field_of(json)));
    }
    return NULL;
}

/* With its default name, and without an ID. */
static struct sc_error *field_for(struct sc_arena *a, struct sc_iceberg_term term, bool shows_width,
                                  struct field *ret) {
    *ret = (struct field){-1, term.source->id, sc_str_c(sc_iceberg_term_name(a, term, shows_width)),
                          sc_str_c(sc_iceberg_transform_name(a, term.transform))};
    return ret->name.p && ret->transform.p ? NULL : sc_error_no_memory();
}

/* An equivalent field of any spec, and if `is_named` one of that name; its ID is negative if there is none. */
static struct field earlier_field(const struct sc_iceberg_metadata *m, const struct field *wanted, bool is_named) {
    struct field found = {.id = -1};
    SC_JSON_EACH(spec, m->version > 1 ? m->document : NULL, "partition-specs")
        SC_JSON_EACH(json, spec, "fields") {
            const struct field f = field_of(json);
            if (has_same_values(&f, wanted) && (!is_named || sc_str_eq(f.name, wanted->name)) && f.id > found.id)
                found = f;
        }
    return found;
}

static struct sc_error *append(const struct sc_iceberg_table *t, struct fields *fields, struct field f) {
    const struct sc_iceberg_field *column = sc_iceberg_field_at_path(t->a, t->metadata.schema, f.name);
    struct field *namesake = find_name(*fields, f.name);
    if (!f.name.n)
        return SC_ICEBERG_REFUSE(t, "the name of a partition field cannot be empty");
    if (column && (column->id != f.source_id || !sc_str_eqc(f.transform, "identity")))
        return SC_ICEBERG_REFUSE(t,
                                 "the partition field " SC_STR_FMT " would have the name of a column with other values",
                                 SC_STR_ARG(f.name));
    if (namesake && !namesake->is_dropped && !is_void(namesake))
        return SC_ICEBERG_REFUSE(t, "two partition fields would have the name " SC_STR_FMT, SC_STR_ARG(f.name));
    if (namesake)
        namesake->name = sc_str_c(sc_arena_printf(t->a, SC_STR_FMT "_%" PRId64, SC_STR_ARG(f.name), namesake->id));
    return (!namesake || namesake->name.p) && sc_vec_push(t->a, fields, f) ? NULL : sc_error_no_memory();
}

static int64_t highest_id(const struct sc_iceberg_metadata *m) {
    int64_t id = SC_MAX(sc_json_get_integer(m->document, "last-partition-id", 0), SC_ICEBERG_FIRST_PARTITION_ID - 1);
    SC_JSON_EACH(spec, m->document, "partition-specs")
        SC_JSON_EACH(json, spec, "fields")
            id = SC_MAX(id, field_of(json).id);
    return SC_MIN(id, (int64_t)INT32_MAX);
}

static struct sc_error *store(struct sc_iceberg_table *t, struct fields fields) {
    int64_t last_id = highest_id(&t->metadata);
    struct sc_buf json = {0};
    sc_json_open(&json, NULL, '[');
    for (size_t i = 0; i < fields.n; i++) {
        const struct field *f = &fields.v[i];
        if (f->is_dropped && t->metadata.version > 1)
            continue;
        sc_json_open(&json, NULL, '{');
        sc_json_str(&json, "name", f->name);
        sc_json_str(&json, "transform", f->is_dropped ? VOID_TRANSFORM : f->transform);
        sc_json_int(&json, "source-id", f->source_id);
        sc_json_int(&json, "field-id", f->id < 0 ? ++last_id : f->id);
        sc_json_close(&json, '}');
    }
    sc_json_close(&json, ']');
    return sc_iceberg_set_spec(t->a, &t->metadata, &json);
}

/* ---- CREATE and REPLACE ---- */

static bool is_of_time(struct sc_str transform) {
    const enum sc_transform_kind kind = sc_transform_parse(transform).kind;
    return kind >= SC_TRANSFORM_YEAR && kind <= SC_TRANSFORM_HOUR;
}

static struct sc_error *declare(const struct sc_iceberg_table *t, struct sc_iceberg_term term, struct fields *fields) {
    struct field f;
    SC_TRY(field_for(t->a, term, false, &f));
    for (size_t i = 0; i < fields->n; i++) {
        const struct field *other = &fields->v[i];
        if (has_same_values(other, &f) ||
            (other->source_id == f.source_id && is_of_time(other->transform) && is_of_time(f.transform)))
            return SC_ICEBERG_REFUSE(t, "the partition fields %s and %s are redundant; keep one of them", other->name.p,
                                     f.name.p);
    }
    SC_TRY_ALLOC(sc_vec_push(t->a, fields, f));
    return NULL;
}

static struct sc_error *declared_fields(const struct sc_iceberg_table *t, const struct sc_ast_create *c,
                                        struct fields *ret) {
    const struct sc_transform identity = {SC_TRANSFORM_IDENTITY};
    struct sc_iceberg_term term;
    *ret = (struct fields){0};
    if (c->n_cluster)
        return SC_ERR(TABLE_OPERATION, {"tableName", t->name}, {"operation", "CLUSTER BY; use WRITE ORDERED BY"});
    for (uint32_t i = 0; i < c->n_partition + c->n_partition_columns; i++) {
        SC_TRY(i < c->n_partition
                   ? sc_iceberg_term_of(t, c->partition[i], &term)
                   : sc_iceberg_column_term(t, c->partition_columns[i - c->n_partition].name, identity, &term));
        SC_TRY(declare(t, term, ret));
    }
    if (!c->buckets.n_columns)
        return NULL;
    if (c->buckets.n_columns > 1 || c->buckets.n_sort || !c->buckets.n || c->buckets.n > INT32_MAX)
        return SC_ICEBERG_REFUSE(t, "buckets need one column, a positive number and no SORTED BY");
    SC_TRY(sc_iceberg_column_term(t, c->buckets.columns[0],
                                  (struct sc_transform){SC_TRANSFORM_BUCKET, (int32_t)c->buckets.n}, &term));
    return declare(t, term, ret);
}

struct sc_error *sc_iceberg_define_spec(struct sc_iceberg_table *t, const struct sc_ast_create *c, bool is_new) {
    struct fields declared, fields = {0};
    SC_TRY(declared_fields(t, c, &declared));
    if (is_new) /* the placeholder that let the schema be indexed */
        sc_json_remove(t->metadata.document, SC_STR("partition-specs"));
    else if (t->metadata.version == 1)
        SC_TRY(current_fields(t, &fields));
    for (size_t i = 0; i < fields.n; i++)
        fields.v[i].is_dropped = !find_equivalent(declared, &fields.v[i]);
    for (size_t i = 0; i < declared.n; i++) {
        declared.v[i].id = earlier_field(&t->metadata, &declared.v[i], false).id;
        if (!find_equivalent(fields, &declared.v[i]))
            SC_TRY(append(t, &fields, declared.v[i]));
    }
    return store(t, fields);
}

struct sc_error *sc_iceberg_check_layout(const struct sc_iceberg_table *t, const struct sc_ast_create *c) {
    struct fields declared;
    size_t n = 0;
    bool is_same = true;
    SC_TRY(declared_fields(t, c, &declared));
    SC_JSON_EACH(json, t->metadata.spec->json, "fields") {
        const struct field f = field_of(json);
        if (!is_void(&f))
            is_same &= n < declared.n && has_same_values(&f, &declared.v[n++]);
    }
    if (!declared.n || (is_same && n == declared.n))
        return NULL;
    return SC_ICEBERG_ERR(t, "write to", "the writer's partitioning differs from the table's; omit it to use that");
}

/* ---- ALTER ---- */

/* By its transform and source, or else by its name. */
static struct sc_error *drop(const struct sc_iceberg_table *t, const struct sc_ast_expr *e, struct fields fields) {
    const bool is_word = e->kind == SC_A_COLUMN && e->name.n == 1;
    struct field wanted = {.name = e->name.parts[0]}, *found = NULL;
    if (!is_word || sc_iceberg_field_at(t->metadata.schema, &e->name)) {
        struct sc_iceberg_term term;
        SC_TRY(sc_iceberg_term_of(t, e, &term));
        SC_TRY(field_for(t->a, term, true, &wanted));
        found = find_equivalent(fields, &wanted);
    }
    if (!found && is_word)
        found = find_name(fields, e->name.parts[0]);
    if (!found || is_void(found))
        return sc_error_at(SC_ICEBERG_REFUSE(t, "it has no partition field " SC_STR_FMT, SC_STR_ARG(wanted.name)),
                           e->at);
    found->is_dropped = true;
    return NULL;
}

static struct sc_error *add(const struct sc_iceberg_table *t, const struct sc_ast_expr *e, struct sc_str name,
                            struct fields *fields) {
    struct sc_iceberg_term term;
    struct field f;
    SC_TRY(sc_iceberg_term_of(t, e, &term));
    SC_TRY(field_for(t->a, term, true, &f));
    f.name = name.p ? name : f.name;
    struct field *existing = find_equivalent(*fields, &f);
    if (existing && !existing->is_dropped)
        return SC_ICEBERG_REFUSE(t, "its partition field " SC_STR_FMT " has the same values",
                                 SC_STR_ARG(existing->name));
    if (existing) { /* replaced by itself: it keeps its place and ID, and appending checks the name */
        const size_t at = (size_t)(existing - fields->v);
        f.id = existing->id;
        f.name = name.p ? name : existing->name;
        SC_TRY(append(t, fields, f));
        fields->v[at] = fields->v[--fields->n];
        return NULL;
    }
    const struct field earlier = earlier_field(&t->metadata, &f, name.p != NULL);
    return append(t, fields, earlier.id < 0 ? f : earlier);
}

struct sc_error *sc_iceberg_alter_spec(struct sc_iceberg_table *t, const struct sc_ast_alter *s) {
    struct fields fields;
    SC_TRY(current_fields(t, &fields));
    if (s->old_field)
        SC_TRY(drop(t, s->old_field, fields));
    if (s->field)
        SC_TRY(add(t, s->field, s->text, &fields));
    return store(t, fields);
}

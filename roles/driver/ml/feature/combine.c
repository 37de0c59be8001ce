/* VectorAssembler and Interaction: one vector from several columns, with a name for each of its features. */
#include "feature.h"
#include "roles/driver/streaming/query.h"

struct inputs {
    uint32_t n;
    const struct sc_str *names;
    sc_tree_expr *x; /* doubles or vectors */
    const struct sc_field **fields;
};

static struct sc_error *read_inputs(struct sc_ml_call *c, const struct sc_plan_input *in, struct inputs *ret) {
    ret->names = sc_ml_strings(c, "inputCols", &ret->n);
    ret->x = SC_TREE_NEW(c->p, sc_tree_expr, ret->n);
    ret->fields = SC_TREE_NEW(c->p, const struct sc_field *, ret->n);
    SC_TRY(sc_tree_error(c->p));
    for (uint32_t i = 0; i < ret->n; i++) {
        struct sc_ml_column column;
        SC_TRY(sc_ml_column(c, in, ret->names[i].p, SC_ML_ANY, &column));
        const struct sc_type *t = column.field->type;
        bool is_number = sc_type_is_numeric(t) || t->id == SC_T_BOOLEAN;
        if (!is_number && !sc_type_is_vector(t))
            return sc_ml_input_error(c, "Data type %s of column %s is not supported. Use numbers, booleans or vectors",
                                     sc_type_name(c->p->a, t), ret->names[i].p);
        ret->x[i] = is_number ? sc_tree_cast(c->p, column.x, sc_type_of(SC_T_DOUBLE)) : column.x;
        ret->fields[i] = column.field;
    }
    return sc_tree_error(c->p);
}

static struct sc_error *too_many_features(const struct sc_ml_call *c) {
    return sc_ml_input_error(c, "the result would have more than %d features", SC_FEATURE_NAMES_MAX);
}

/* The attribute of a number as a group of one. */
static struct sc_error *scalar_group(struct sc_ml_call *c, const struct sc_field *f, bool reads_metadata,
                                     struct sc_ml_attributes *ret) {
    struct sc_ml_attribute *a = SC_NEW(c->p->a, struct sc_ml_attribute);
    SC_TRY_ALLOC(a);
    if (reads_metadata)
        SC_TRY(sc_ml_stored_attribute_of(c->p, f, a));
    if (a->kind == SC_ML_UNRESOLVED)
        a->kind = SC_ML_NUMERIC;
    *ret = (struct sc_ml_attributes){1, a};
    return NULL;
}

static struct sc_str name_or_index(struct sc_ml_call *c, struct sc_str column, struct sc_str name, int64_t index) {
    if (name.p)
        return sc_feature_text(c, SC_STR_FMT "_" SC_STR_FMT, SC_STR_ARG(column), SC_STR_ARG(name));
    return sc_feature_text(c, SC_STR_FMT "_%" PRId64, SC_STR_ARG(column), index);
}

/* ---- VectorAssembler ---- */

/* Completes the sizes that the metadata lacks from the first row. */
static struct sc_error *infer_sizes(struct sc_ml_call *c, const struct sc_plan_input *in, const struct inputs *inputs,
                                    struct sc_ml_attributes *groups) {
    static const char remedy[] = "Specify it with VectorSizeHint";
    struct sc_df_planner *p = c->p;
    struct sc_tree_list sizes = {0};
    for (uint32_t i = 0; i < inputs->n; i++) {
        if (groups[i].size >= 0)
            continue;
        if (sc_feature_handle_invalid(c) == SC_FEATURE_KEEP || sc_dataframe_is_streaming(in->df))
            return sc_ml_input_error(c,
                                     "the size of the vectors in %s cannot be inferred on a stream or with "
                                     "handleInvalid \"keep\". %s",
                                     inputs->names[i].p, remedy);
        sc_tree_add(p, &sizes,
                    SC_TEMPLATE(p, "coalesce(:a, cardinality(:b))", sc_tree_field(p, inputs->x[i], SC_STR("size")),
                                sc_tree_field(p, inputs->x[i], SC_STR("values"))));
    }
    if (!sizes.n)
        return sc_tree_error(p);
    struct sc_plan_rows first;
    SC_TRY(sc_plan_collect(p, sc_tree_limit(p, sc_tree_project(p, in->rel, sizes.v, sizes.n), 1), &first));
    for (uint32_t i = 0, k = 0; i < inputs->n; i++) {
        if (groups[i].size >= 0)
            continue;
        if (!first.n || first.v[0][k].null || first.v[0][k].i < 0)
            return sc_ml_data_error(c, "the size of the vectors in %s cannot be inferred, because %s. %s",
                                    inputs->names[i].p, first.n ? "the first is null" : "there are no rows", remedy);
        groups[i].size = first.v[0][k++].i;
    }
    return NULL;
}

static struct sc_error *assembled_attributes(struct sc_ml_call *c, const struct inputs *inputs,
                                             const struct sc_ml_attributes *groups, struct sc_ml_attributes *ret) {
    *ret = (struct sc_ml_attributes){0};
    for (uint32_t i = 0; i < inputs->n; i++)
        ret->size += groups[i].size;
    if (ret->size > INT32_MAX)
        return sc_ml_input_error(c, "the result would have more than %d features", INT32_MAX);
    if (ret->size > SC_FEATURE_NAMES_MAX)
        return NULL;
    struct sc_ml_attribute *a = SC_NEW_N(c->p->a, struct sc_ml_attribute, (size_t)ret->size);
    SC_TRY_ALLOC(a);
    ret->v = a;
    for (uint32_t i = 0; i < inputs->n; i++) {
        bool is_vector = sc_type_is_vector(inputs->fields[i]->type);
        for (int64_t k = 0; k < groups[i].size; k++, a++) {
            *a = groups[i].v ? groups[i].v[k] : (struct sc_ml_attribute){.kind = SC_ML_NUMERIC};
            a->name = is_vector ? name_or_index(c, inputs->names[i], a->name, k) : inputs->names[i];
        }
    }
    return NULL;
}

static struct sc_error *assemble(struct sc_ml_call *c, struct sc_ml_object *model, const struct sc_plan_input *in,
                                 const struct sc_ast_rel **ret) {
    (void)model;
    struct sc_df_planner *p = c->p;
    struct sc_feature_model m = {.invalid = sc_feature_handle_invalid(c)};
    struct sc_plan_input valid = *in;
    struct inputs inputs;
    inputs.names = sc_ml_strings(c, "inputCols", &inputs.n);
    if (m.invalid == SC_FEATURE_SKIP)
        SC_TRY(sc_feature_drop_missing(c, in, inputs.names, inputs.n, &valid));
    SC_TRY(read_inputs(c, &valid, &inputs));
    struct sc_ml_attributes *groups = SC_TREE_NEW(p, struct sc_ml_attributes, inputs.n);
    int32_t *sizes = SC_TREE_NEW(p, int32_t, inputs.n);
    SC_TRY(sc_tree_error(p));
    for (uint32_t i = 0; i < inputs.n; i++) {
        const struct sc_field *f = inputs.fields[i];
        SC_TRY(sc_type_is_vector(f->type) ? sc_ml_attributes_of(p, f, &groups[i])
                                          : scalar_group(c, f, f->type->id == SC_T_DOUBLE, &groups[i]));
    }
    SC_TRY(infer_sizes(c, &valid, &inputs, groups));
    struct sc_ml_attributes all;
    SC_TRY(assembled_attributes(c, &inputs, groups, &all));
    for (uint32_t i = 0; i < inputs.n; i++)
        sizes[i] = (int32_t)groups[i].size;
    m.indices = sizes;
    m.names = inputs.names;
    m.n_indices = m.n_names = inputs.n;
    struct sc_ml_output output = {sc_ml_string(c, "outputCol"), NULL, sc_ml_attributes_json(p, all)};
    if (inputs.n) {
        output.x = sc_feature_call(c, &sc_feature_assemble, m, inputs.x, inputs.n);
    } else {
        struct sc_ml_value empty = sc_ml_vector_value(p->a, sc_vector_dense((const double[]){0}, 0));
        SC_TRY_ALLOC(empty.type);
        output.x = sc_tree_literal(p, empty.type, empty.v);
    }
    return sc_ml_append_one(c, &valid, output, ret);
}

const struct sc_ml_class sc_ml_vector_assembler = {"feature.VectorAssembler", .transform = assemble};

/* ---- Interaction ---- */

struct encoding {
    SC_VEC(int32_t) widths;                    /* the indices of sc_feature_interact */
    SC_VEC(struct sc_ml_attribute) attributes; /* of the current column, with categories one-hot encoded */
};

static struct sc_error *encode_attribute(struct sc_ml_call *c, const struct sc_ml_attribute *a, struct sc_str name,
                                         struct encoding *e) {
    bool is_nominal = a->kind == SC_ML_NOMINAL;
    uint32_t width = is_nominal ? a->n_values : 1;
    if (!width)
        return sc_ml_input_error(c, "the metadata of " SC_STR_FMT " must specify its number of categories",
                                 SC_STR_ARG(name));
    if (e->attributes.n + width > SC_FEATURE_NAMES_MAX)
        return too_many_features(c);
    SC_TRY_ALLOC(sc_vec_push(c->p->a, &e->widths, (int32_t)width));
    for (uint32_t i = 0; i < width; i++) {
        struct sc_ml_attribute encoded = {.kind = is_nominal ? SC_ML_BINARY : SC_ML_NUMERIC, .name = name};
        if (is_nominal)
            encoded.name = name_or_index(c, name, a->values ? a->values[i] : (struct sc_str){0}, i);
        SC_TRY_ALLOC(sc_vec_push(c->p->a, &e->attributes, encoded));
    }
    return NULL;
}

static struct sc_error *encode_column(struct sc_ml_call *c, const struct sc_field *f, struct encoding *e) {
    bool is_vector = sc_type_is_vector(f->type);
    struct sc_ml_attributes group;
    SC_TRY(is_vector ? sc_ml_attributes_of(c->p, f, &group) : scalar_group(c, f, true, &group));
    if (!group.v)
        return sc_ml_input_error(
            c, "Vector attributes must be defined for interaction. Pass " SC_STR_FMT " through VectorAssembler",
            SC_STR_ARG(f->name));
    SC_TRY_ALLOC(sc_vec_push(c->p->a, &e->widths, (int32_t)group.size));
    memset(&e->attributes, 0, sizeof e->attributes);
    for (int64_t i = 0; i < group.size; i++) {
        struct sc_str name = group.v[i].name;
        name = is_vector ? name_or_index(c, f->name, name, i) : name.p ? name : f->name;
        SC_TRY(encode_attribute(c, &group.v[i], name, e));
    }
    return NULL;
}

static struct sc_error *cross(struct sc_ml_call *c, struct sc_ml_attributes right, struct sc_ml_attributes *product) {
    int64_t size = product->size * right.size;
    if (size > SC_FEATURE_NAMES_MAX)
        return too_many_features(c);
    struct sc_ml_attribute *v = SC_NEW_N(c->p->a, struct sc_ml_attribute, (size_t)size);
    SC_TRY_ALLOC(v);
    for (int64_t i = 0; i < size; i++) {
        v[i].kind = SC_ML_NUMERIC;
        v[i].name = sc_feature_text(c, SC_STR_FMT ":" SC_STR_FMT, SC_STR_ARG(product->v[i / right.size].name),
                                    SC_STR_ARG(right.v[i % right.size].name));
    }
    *product = (struct sc_ml_attributes){size, v};
    return NULL;
}

static struct sc_error *interact(struct sc_ml_call *c, struct sc_ml_object *model, const struct sc_plan_input *in,
                                 const struct sc_ast_rel **ret) {
    (void)model;
    struct inputs inputs;
    SC_TRY(read_inputs(c, in, &inputs));
    if (!inputs.n)
        return sc_ml_param_error(c, "inputCols", "it must not be empty");
    struct encoding e = {0};
    struct sc_ml_attributes product = {0};
    for (uint32_t i = 0; i < inputs.n; i++) {
        for (uint32_t k = 0; k < i; k++)
            if (sc_str_eq(inputs.names[k], inputs.names[i]))
                return sc_ml_param_error(c, "inputCols", "the columns must be distinct");
        SC_TRY(encode_column(c, inputs.fields[i], &e));
        struct sc_ml_attributes encoded = {(int64_t)e.attributes.n, e.attributes.v};
        if (!encoded.size)
            return sc_ml_input_error(c, "the vectors in %s have no features", inputs.names[i].p);
        if (i)
            SC_TRY(cross(c, encoded, &product));
        else
            product = encoded;
    }
    struct sc_feature_model m = {
        .n_indices = e.widths.n, .indices = e.widths.v, .n_names = inputs.n, .names = inputs.names};
    struct sc_ml_output output = {sc_ml_string(c, "outputCol"),
                                  sc_feature_call(c, &sc_feature_interact, m, inputs.x, inputs.n),
                                  sc_ml_attributes_json(c->p, product)};
    return sc_ml_append_one(c, in, output, ret);
}

const struct sc_ml_class sc_ml_interaction = {"feature.Interaction", .transform = interact};

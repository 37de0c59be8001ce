/* A scan with more columns than the query has asked for. */
#include "private.h"
#include "roles/common/formats/scan/origin.h"
#include "roles/common/value/text.h"

static const struct sc_expr *fail(struct sc_iceberg_builder *b, struct sc_error *e) {
    if (b->error)
        sc_error_free(e);
    else
        b->error = e;
    return NULL;
}

static bool add_column(struct sc_iceberg_builder *b, struct sc_field field, bool is_constant,
                       struct sc_column_mapping mapping) {
    mapping.name = field.name;
    return field.name.p && field.type && sc_vec_push(b->opt->a, &b->fields, field) &&
           sc_vec_push(b->opt->a, &b->is_constant, is_constant) && sc_vec_push(b->opt->a, &b->mappings, mapping);
}

static bool is_constant_in_all(const struct sc_iceberg_builder *b, const struct sc_iceberg_field *column) {
    return b->tasks.n && sc_iceberg_is_constant(sc_iceberg_task_of(b->tasks.v[0])->spec, column);
}

struct sc_error *sc_iceberg_builder_init(const struct sc_iceberg_source *source, const struct sc_relation *like,
                                         struct sc_opt *opt, struct sc_data_files tasks,
                                         struct sc_iceberg_builder *ret) {
    const struct sc_iceberg_fields own = source->schema->root.children;
    *ret = (struct sc_iceberg_builder){source, opt, .relation = *like};
    for (size_t i = 0; i < tasks.n; i++)
        SC_TRY_ALLOC(sc_vec_push(opt->a, &ret->tasks, tasks.v[i]));
    for (uint32_t i = 0; i < like->schema.n; i++) {
        const struct sc_field field = like->schema.fields[i];
        const struct sc_column_mapping *m = sc_column_mapping_find(sc_iceberg_set_of(like)->mapping, field.name, i);
        if (!add_column(ret, field, i < own.n ? is_constant_in_all(ret, own.v[i]) : like->in_folders[i],
                        m ? *m : (struct sc_column_mapping){field.name, field.name, SC_NO_ID}))
            return sc_error_no_memory();
    }
    return NULL;
}

const struct sc_expr *sc_iceberg_scan_column(struct sc_iceberg_builder *b, uint32_t ordinal, struct sc_attr like) {
    like.id = b->opt->next_id++;
    return sc_vec_push(b->opt->a, &b->out, like) && sc_vec_push(b->opt->a, &b->columns, ordinal)
               ? sc_opt_attr(b->opt->a, &like)
               : NULL;
}

static const struct sc_expr *scan_new(struct sc_iceberg_builder *b, const struct sc_type *type, bool is_constant,
                                      struct sc_column_mapping mapping) {
    const struct sc_str name = sc_str_c(sc_arena_printf(b->opt->a, "__sparkc_column_%zu", b->fields.n));
    mapping.physical_name = mapping.physical_name.p ? mapping.physical_name : name;
    return add_column(b, (struct sc_field){name, type, true}, is_constant, mapping)
               ? sc_iceberg_scan_column(b, (uint32_t)b->fields.n - 1, (struct sc_attr){0, name, type, true})
               : NULL;
}

/* A column that is scanned already is not read twice. */
static const struct sc_expr *scan_top_level(struct sc_iceberg_builder *b, const struct sc_iceberg_field *f) {
    struct sc_column_mapping mapping;
    for (size_t i = 0; i < b->out.n; i++)
        if (b->mappings.v[b->columns.v[i]].id == f->id && sc_type_eq(b->out.v[i].type, f->type))
            return sc_opt_attr(b->opt->a, &b->out.v[i]);
    struct sc_error *e = sc_iceberg_mapping(b->opt->a, b->source->table.name, f, b->source->names, false, &mapping);
    return e ? fail(b, e) : scan_new(b, f->type, is_constant_in_all(b, f), mapping);
}

const struct sc_expr *sc_iceberg_scan_field(struct sc_iceberg_builder *b, const struct sc_iceberg_field *f) {
    if (!f->parent->parent)
        return scan_top_level(b, f);
    const struct sc_expr *parent = sc_iceberg_scan_field(b, f->parent);
    uint32_t i = 0;
    while (f->parent->children.v[i] != f)
        i++;
    return parent ? sc_expr_field(b->opt->a, parent, i) : NULL;
}

const struct sc_expr *sc_iceberg_scan_constant(struct sc_iceberg_builder *b, const struct sc_type *type,
                                               sc_iceberg_text_of *text_of, const void *arg) {
    const struct sc_expr *column = scan_new(b, type, true, (struct sc_column_mapping){.id = SC_NO_ID});
    for (size_t i = 0; column && i < b->tasks.n; i++) {
        struct sc_str text = {0};
        struct sc_error *e = text_of(b->opt->a, sc_iceberg_task_of(b->tasks.v[i]), arg, &text);
        if (e || (text.p && (e = sc_iceberg_label(b->opt->a, b->fields.v[b->fields.n - 1].name, text, &b->tasks.v[i]))))
            return fail(b, e);
    }
    return column;
}

static struct sc_error *spell_number(struct sc_arena *a, const struct sc_iceberg_task *task, const void *offset,
                                     struct sc_str *ret) {
    char text[SC_TEXT_MAX];
    int64_t number;
    memcpy(&number, (const char *)task->entry + *(const size_t *)offset, sizeof number);
    if (number != SC_ICEBERG_NONE)
        SC_TRY_ALLOC((*ret = sc_arena_str(a, (struct sc_str){text, sc_text_i64(text, number)})).p);
    return NULL;
}

const struct sc_expr *sc_iceberg_scan_number(struct sc_iceberg_builder *b, size_t offset) {
    return sc_iceberg_scan_constant(b, sc_type_of(SC_T_LONG), spell_number, &offset);
}

const struct sc_expr *sc_iceberg_scan_position(struct sc_iceberg_builder *b) {
    const struct sc_type *type = sc_origin_type(b->opt->a, true);
    const struct sc_expr *origin = NULL;
    if (!type)
        return NULL;
    for (size_t i = 0; i < b->out.n; i++)
        if (b->is_constant.v[b->columns.v[i]] && sc_type_eq(b->out.v[i].type, type))
            origin = sc_opt_attr(b->opt->a, &b->out.v[i]);
    origin = origin ? origin : scan_new(b, type, true, (struct sc_column_mapping){.id = SC_NO_ID});
    for (uint32_t i = 0; origin && i < type->n_fields; i++)
        if (sc_str_eqc(type->fields[i].name, "row_index"))
            return sc_expr_field(b->opt->a, origin, i);
    return NULL;
}

struct sc_error *sc_iceberg_builder_finish(struct sc_iceberg_builder *b, struct sc_scan_request request,
                                           const struct sc_logical **ret) {
    struct sc_arena *a = b->opt->a;
    struct sc_column_mapping *mapping = SC_NEW(a, struct sc_column_mapping);
    struct sc_relation *r = SC_NEW(a, struct sc_relation);
    struct sc_logical *node = SC_NEW(a, struct sc_logical);
    uint64_t *distinct = SC_NEW_N(a, uint64_t, b->fields.n);
    struct sc_scan_reply reply = {0};
    if (!mapping || !r || !node || !distinct)
        return sc_error_no_memory();
    *r = b->relation;
    if (r->distinct)
        memcpy(distinct, r->distinct, r->schema.n * sizeof *distinct);
    r->distinct = distinct;
    r->schema = (struct sc_schema){(uint32_t)b->fields.n, b->fields.v};
    r->in_folders = b->is_constant.v;
    r->n_files = b->footers ? r->n_files : 0;
    *mapping =
        (struct sc_column_mapping){SC_STR(""), SC_STR(""), SC_NO_ID, r->schema.n, b->mappings.v, .has_fallback = true};
    SC_TRY(sc_iceberg_open_set(
        b->source, (struct sc_file_set){b->tasks.v, (uint32_t)b->tasks.n, mapping, .footers = b->footers}, r));
    *node = request.relation ? *request.relation : (struct sc_logical){SC_L_RELATION};
    node->n_out = (uint32_t)b->out.n;
    node->out = b->out.v;
    node->relation.rel = r;
    node->relation.columns = b->columns.v;
    request.relation = node;
    SC_TRY(sc_file_set_scan(b->source->table.x, &request, &reply));
    *ret = reply.plan;
    return NULL;
}

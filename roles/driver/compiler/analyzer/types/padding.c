/* CHAR(n) on read: files of other writers may hold shorter values, which are padded. Longer ones stay as they are. */
#include "items.h"
#include "types.h"
#include "roles/common/conf/flag.h"

bool sc_an_pads_on_read(const struct sc_an *an) {
    return sc_conf_flag(an->env->conf, "spark.sql.readSideCharPadding", true);
}

/* ---- expressions; these return NULL when out of memory ---- */

static const struct sc_expr *pad(struct sc_arena *a, const struct sc_expr *e, const struct sc_type *declared,
                                 uint32_t first_var);

static const struct sc_expr *pad_string(struct sc_arena *a, const struct sc_expr *e, uint32_t length) {
    const struct sc_type *integer = sc_type_of(SC_T_INT);
    const struct sc_expr *has = sc_expr_call(a, SC_F_LENGTH, integer, &e, 1);
    const struct sc_expr *wanted = sc_expr_literal(a, integer, (struct sc_value){.i = length});
    const struct sc_expr *space = sc_expr_literal(a, sc_type_of(SC_T_STRING), (struct sc_value){.s = SC_STR(" ")});
    if (!has || !wanted || !space)
        return NULL;
    const struct sc_expr *args[] = {
        sc_expr_call2(a, SC_F_LT, sc_type_of(SC_T_BOOLEAN), has, wanted),
        sc_expr_call(a, SC_F_RPAD, e->type, (const struct sc_expr *const[]){e, wanted, space}, 3),
        e,
    };
    return args[0] && args[1] ? sc_expr_case(a, e->type, args, SC_COUNTOF(args)) : NULL;
}

static const struct sc_expr *pad_struct(struct sc_arena *a, const struct sc_expr *e, const struct sc_type *declared,
                                        uint32_t first_var) {
    const struct sc_expr **fields = SC_NEW_N(a, const struct sc_expr *, declared->n_fields);
    if (!fields)
        return NULL;
    for (uint32_t i = 0; i < declared->n_fields; i++) {
        fields[i] = pad(a, sc_expr_field(a, e, i), declared->fields[i].type, first_var);
        if (!fields[i])
            return NULL;
    }
    const struct sc_expr *args[] = {
        sc_expr_call(a, SC_F_IS_NULL, sc_type_of(SC_T_BOOLEAN), &e, 1),
        sc_expr_literal(a, e->type, (struct sc_value){.null = true}),
        sc_expr_call(a, SC_F_NAMED_STRUCT, e->type, fields, declared->n_fields),
    };
    return args[0] && args[1] && args[2] ? sc_expr_case(a, e->type, args, SC_COUNTOF(args)) : NULL;
}

/* The elements of an array, or the keys (item 0) or values (item 1) of a map. */
static const struct sc_expr *pad_items(struct sc_arena *a, const struct sc_expr *e, const struct sc_type *declared,
                                       uint32_t item, uint32_t first_var) {
    const struct sc_expr *vars[2] = {NULL, NULL};
    uint32_t n = declared->id == SC_T_MAP ? 2 : 1;
    if (!e || !sc_type_has(declared->fields[item].type, SC_T_CHAR))
        return e;
    if (!sc_item_vars(a, e->type, first_var, vars))
        return NULL;
    const struct sc_expr *body = pad(a, vars[item], declared->fields[item].type, first_var + n);
    return sc_transform_items(a, e->type, e, item, vars, body);
}

static const struct sc_expr *pad(struct sc_arena *a, const struct sc_expr *e, const struct sc_type *declared,
                                 uint32_t first_var) {
    if (!e || !sc_type_has(declared, SC_T_CHAR))
        return e;
    if (declared->id == SC_T_CHAR)
        return pad_string(a, e, declared->length);
    if (declared->id == SC_T_STRUCT)
        return pad_struct(a, e, declared, first_var);
    e = pad_items(a, e, declared, 0, first_var);
    return declared->id == SC_T_MAP ? pad_items(a, e, declared, 1, first_var) : e;
}

/* ---- relations ---- */

/* Is the file's value of a partition column, which its statistics hold exactly, NULL or long enough? */
static bool has_padded_value(const struct sc_file_facts *file, const struct sc_field *column) {
    for (uint32_t i = 0; file->stats && i < file->schema.n; i++) {
        const struct sc_col_stats *stats = &file->stats[i];
        if (!sc_names_match(SC_NAMES(file->schema.fields, file->schema.n, name), i, column->name))
            continue;
        if (!stats->has_minmax)
            return stats->has_nulls && stats->nulls;
        if (!sc_type_is_string(file->schema.fields[i].type))
            return false;
        uint32_t characters = 0;
        for (size_t k = 0; k < stats->min.s.n; k++)
            characters += ((unsigned char)stats->min.s.p[k] & 0xc0) != 0x80;
        return characters >= column->type->length;
    }
    return false;
}

/* Padding hides a column from pruning, so a partition column is left alone when its directories show no need. */
static bool needs_padding(const struct sc_relation *rel, uint32_t column) {
    const struct sc_field *field = &rel->schema.fields[column];
    if (field->type->id != SC_T_CHAR || rel->is_versioned || !rel->in_folders || !rel->in_folders[column])
        return sc_type_has(field->type, SC_T_CHAR);
    for (uint32_t i = 0; i < rel->n_files; i++)
        if (!has_padded_value(&rel->files[i], field))
            return true;
    return false;
}

struct sc_error *sc_an_pad_relation(struct sc_an *an, const struct sc_logical **plan) {
    const struct sc_logical *scan = *plan;
    const struct sc_relation *rel = scan->relation.rel;
    struct sc_logical *project = NULL;
    if (sc_conf_bool(an->env->conf, SC_K_CHAR_AS_STRING) || !sc_an_pads_on_read(an))
        return NULL;
    for (uint32_t i = 0; i < scan->n_out; i++) {
        if (!needs_padding(rel, i))
            continue;
        if (!project) {
            SC_TRY_ALLOC(project = sc_an_node(an, SC_L_PROJECT, &scan, 1, scan->out, scan->n_out));
            SC_TRY_ALLOC(project->exprs.exprs = SC_NEW_N(an->a, const struct sc_expr *, scan->n_out));
            for (uint32_t k = 0; k < scan->n_out; k++)
                SC_TRY_ALLOC(project->exprs.exprs[k] = sc_an_column(an, &scan->out[k]));
            project->exprs.pads_chars = true;
            *plan = project;
        }
        const struct sc_expr *e = pad(an->a, project->exprs.exprs[i], rel->schema.fields[i].type, 0);
        SC_TRY_ALLOC(project->exprs.exprs[i] = e);
        project->out[i] = sc_an_attr(an, scan->out[i].name, e->type, e->nullable);
    }
    return NULL;
}

static const struct sc_type *as_varchar(struct sc_arena *a, const struct sc_type *t) {
    if (!sc_type_has(t, SC_T_CHAR))
        return t;
    struct sc_type *copy = SC_NEW(a, struct sc_type);
    struct sc_field *fields = SC_NEW_N(a, struct sc_field, t->n_fields);
    if (!copy || !fields)
        return NULL;
    *copy = *t;
    if (t->id == SC_T_CHAR)
        copy->id = SC_T_VARCHAR;
    for (uint32_t i = 0; i < t->n_fields; i++) {
        fields[i] = t->fields[i];
        fields[i].type = as_varchar(a, fields[i].type);
        if (!fields[i].type)
            return NULL;
        copy->fields = fields;
    }
    return copy;
}

const struct sc_type *sc_char_as_varchar(struct sc_arena *a, const struct sc_conf *conf, const struct sc_type *t) {
    return sc_conf_flag(conf, "spark.sql.charAsVarchar", false) ? as_varchar(a, t) : t;
}

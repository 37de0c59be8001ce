/* What a query asks of the files that its rows come from: the column _metadata, which tables over files have besides their own, and the functions
 * input_file_name(), …, which are fields of it. Only where a statement names one of them do tables get the column.
 * The metadata columns of a table format, such as Iceberg's _file and _pos, are treated alike. */
#include "origin.h"

#include "roles/common/formats/scan/origin.h"

#include "relation.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"
#include "roles/driver/compiler/analyzer/functions/functions.h"
#include "roles/driver/compiler/analyzer/types/types.h"

static const struct {
    enum sc_fn fn;
    const char *field;
    enum sc_type_id type;
    struct sc_value none; /* for rows that come from no file */
} functions[] = {{SC_F_INPUT_FILE_NAME, "file_path", SC_T_STRING, {.s = {"", 0}}},
                 {SC_F_INPUT_FILE_BLOCK_START, "file_block_start", SC_T_LONG, {.i = -1}},
                 {SC_F_INPUT_FILE_BLOCK_LENGTH, "file_block_length", SC_T_LONG, {.i = -1}}};

bool sc_an_asks_origin(const struct sc_ast_expr *x) {
    if (x->kind != SC_A_COLUMN && x->kind != SC_A_STAR && x->kind != SC_A_CALL) return false;
    for (uint32_t i = 0; i < x->name.n; i++)
        if (x->kind != SC_A_CALL && sc_str_ieq(x->name.parts[i], SC_ORIGIN_COLUMN)) return true;
    for (size_t i = 0; x->kind == SC_A_CALL && x->name.n && i < SC_COUNTOF(functions); i++)
        if (sc_str_ieqc(x->name.parts[x->name.n - 1], sc_fn_info(functions[i].fn)->name)) return true;
    return false;
}

bool sc_is_metadata_column_name(struct sc_str name) {
    static const char *const names[] = {"_file", "_pos", "_spec_id", "_partition", "_deleted", "_row_id", "_last_updated_sequence_number"};
    for (size_t i = 0; name.n && name.p[0] == '_' && i < SC_COUNTOF(names); i++)
        if (sc_str_ieqc(name, names[i])) return true;
    return false;
}

bool sc_an_asks_metadata_column(const struct sc_ast_expr *x) {
    for (uint32_t i = 0; (x->kind == SC_A_COLUMN || x->kind == SC_A_STAR) && i < x->name.n; i++)
        if (sc_is_metadata_column_name(x->name.parts[i])) return true;
    return false;
}

/* A copy of r with more columns from ordinal `at` on; NULL if out of memory. */
static struct sc_relation *insert_columns(struct sc_arena *a, const struct sc_relation *r, uint32_t at, struct sc_schema more, bool are_in_folders) {
    const size_t n = (size_t)r->schema.n + more.n;
    struct sc_relation *x = SC_NEW(a, struct sc_relation);
    struct sc_field *fields = SC_NEW_N(a, struct sc_field, n);
    bool *in_folders = SC_NEW_N(a, bool, n);
    uint64_t *distinct = SC_NEW_N(a, uint64_t, n);
    struct sc_str *comments = r->comments ? SC_NEW_N(a, struct sc_str, n) : NULL;
    if (!x || !fields || !in_folders || !distinct || (r->comments && !comments)) return NULL;
    for (uint32_t i = 0; i < r->schema.n; i++) {
        const uint32_t to = i < at ? i : i + more.n;
        fields[to] = r->schema.fields[i];
        in_folders[to] = r->in_folders && r->in_folders[i];
        distinct[to] = r->distinct ? r->distinct[i] : 0;
        if (comments) comments[to] = r->comments[i];
    }
    for (uint32_t i = 0; i < more.n; i++) {
        fields[at + i] = more.fields[i];
        in_folders[at + i] = are_in_folders;
    }
    *x = *r;
    x->schema = (struct sc_schema){(uint32_t)n, fields};
    x->in_folders = in_folders;
    x->distinct = distinct;
    x->comments = comments;
    return x;
}

struct sc_error *sc_relation_append_origin(struct sc_arena *a, struct sc_field origin, const struct sc_relation **rel) {
    SC_TRY_ALLOC(*rel = insert_columns(a, *rel, (*rel)->schema.n, (struct sc_schema){1, &origin}, true));
    return NULL;
}

bool sc_relation_shows_origin(const struct sc_relation *rel) {
    const uint32_t last = rel->schema.n - 1;
    return rel->schema.n && rel->in_folders && rel->in_folders[last] && sc_str_eq(rel->schema.fields[last].name, SC_ORIGIN_COLUMN);
}

struct sc_error *sc_relation_show_metadata_columns(struct sc_arena *a, const struct sc_relation **rel) {
    const struct sc_relation *r = *rel;
    if (r->hidden.shows_metadata || !r->hidden.metadata.n) return NULL;
    const uint32_t own = r->schema.n - (sc_relation_shows_origin(r) && r->schema.fields[r->schema.n - 1].type->id == SC_T_STRUCT);
    struct sc_relation *x = insert_columns(a, r, own, r->hidden.metadata, false);
    SC_TRY_ALLOC(*rel = x);
    x->hidden.shows_metadata = true;
    x->hidden.first_metadata = own;
    return NULL;
}

struct sc_error *sc_an_add_origin(struct sc_an *an, const struct sc_relation **rel) {
    const struct sc_relation *r = *rel;
    if (!sc_format_find(r->format))
        return NULL; /* its rows come from no file */
    for (uint32_t i = 0; i < r->schema.n; i++)
        if (sc_an_name_eq(an, r->schema.fields[i].name, SC_ORIGIN_COLUMN)) return NULL; /* a column of its own comes first */
    const struct sc_type *type = r->hidden.origin_type ? r->hidden.origin_type : sc_origin_type(an->a, sc_format_has(r->format, SC_FORMAT_ROW_INDEX));
    SC_TRY_ALLOC(type);
    return sc_relation_append_origin(an->a, (struct sc_field){SC_ORIGIN_COLUMN, type, false}, rel);
}

struct sc_error *sc_logical_append_origin(struct sc_arena *a, uint32_t next_id, const struct sc_logical **plan) {
    struct sc_an an = {.a = a, .next_id = next_id, .asks_stream_origin = true};
    struct sc_field *fields = SC_NEW_N(a, struct sc_field, SC_COUNTOF(functions));
    struct sc_type *type = SC_NEW(a, struct sc_type);
    if (!fields || !type) return sc_error_no_memory();
    for (size_t i = 0; i < SC_COUNTOF(functions); i++)
        fields[i] = (struct sc_field){sc_str_c(functions[i].field), sc_type_of(functions[i].type), true};
    *type = (struct sc_type){.id = SC_T_STRUCT, .n_fields = SC_COUNTOF(functions), .fields = fields};
    return sc_an_append_file_fields(&an, type, plan);
}

static struct sc_typed text(const struct sc_call *c, const char *s) {
    return (struct sc_typed){.e = sc_expr_literal(c->f->an->a, sc_type_of(SC_T_STRING), (struct sc_value){.s = sc_str_c(s)}), .label = c->label, .at = c->ast->at};
}

struct sc_error *sc_an_origin_call(struct sc_call *c) {
    const struct sc_source *from = c->f->from;
    const struct sc_column *hit = NULL;
    size_t i = 0;
    while (functions[i].fn != c->fn) i++;
    for (uint32_t k = 0; from && k < from->n; k++) {
        if (!from->cols[k].origin || from->cols[k].is_metadata_column) continue;
        if (hit) return sc_error_at(SC_ERR(INPUT_FILE_OF_SEVERAL, {"expr", sc_an_sql(c->f->an, c->label)}), c->ast->at);
        hit = &from->cols[k];
    }
    struct sc_typed t = {.label = c->label, .at = c->ast->at};
    struct sc_attr attr = hit ? hit->attr : (struct sc_attr){0};
    uint32_t files = 1;
    if (!hit) SC_TRY(sc_an_recover_file_field(c->f, functions[i].field, sc_type_of(functions[i].type), &attr, &files));
    if (files > 1) return sc_error_at(SC_ERR(INPUT_FILE_OF_SEVERAL, {"expr", sc_an_sql(c->f->an, c->label)}), c->ast->at);
    SC_TRY_ALLOC(c->e = sc_expr_literal(c->f->an->a, sc_type_of(functions[i].type), functions[i].none));
    if (!files) return NULL;
    SC_TRY_ALLOC(t.e = sc_an_column(c->f->an, &attr));
    if (hit) SC_TRY(sc_an_field(c->f, &t, sc_str_c(functions[i].field), c->ast->at));
    if (t.e->nullable) SC_TRY_ALLOC(t.e = sc_expr_call2(c->f->an->a, SC_F_COALESCE, t.e->type, t.e, c->e));
    c->e = t.e;
    if (c->fn != SC_F_INPUT_FILE_NAME) return NULL;
    /* where _metadata says file:/a, this function says file:///a */
    struct sc_typed args[] = {t, text(c, "^file:/"), text(c, "file:///"), {.e = sc_expr_literal(c->f->an->a, sc_type_of(SC_T_INT), (struct sc_value){.i = 1})}};
    if (!args[1].e || !args[2].e || !args[3].e) return sc_error_no_memory();
    SC_TRY(sc_an_apply(c, SC_F_REGEXP_REPLACE, args, 4, &t));
    c->e = t.e;
    return NULL;
}

struct sc_error *sc_an_pass_origin(struct sc_an *an, const struct sc_source *from, const struct sc_expr **exprs, struct sc_attr *out, uint32_t *n, struct sc_source *ret) {
    SC_TRY_ALLOC(ret->origin = SC_NEW_N(an->a, struct sc_column, from->n));
    for (uint32_t i = 0; i < from->n; i++) {
        if (!from->cols[i].origin) continue;
        out[*n] = sc_an_attr(an, from->cols[i].attr.name, from->cols[i].attr.type, from->cols[i].attr.nullable);
        SC_TRY_ALLOC(exprs[*n] = sc_an_column(an, &from->cols[i].attr));
        ret->origin[ret->n_origin++] = (struct sc_column){.attr = out[(*n)++], .same = from->cols[i].same, .hidden = true, .origin = true,
                                                          .is_metadata_column = from->cols[i].is_metadata_column};
    }
    return NULL;
}

struct sc_error *sc_an_take_origin(struct sc_an *an, struct sc_source *s) {
    struct sc_column *cols = SC_NEW_N(an->a, struct sc_column, (size_t)s->n + s->n_origin);
    SC_TRY_ALLOC(cols);
    if (s->n) memcpy(cols, s->cols, s->n * sizeof *cols);
    s->cols = cols;
    for (uint32_t i = 0; i < s->n_origin; i++) { /* a sort or a limit above the SELECT keeps its columns, other nodes may not */
        bool there = false;
        for (uint32_t k = 0; k < s->plan->n_out && !there; k++) there = s->plan->out[k].id == s->origin[i].attr.id;
        if (there) cols[s->n++] = s->origin[i];
    }
    s->n_origin = 0;
    return NULL;
}

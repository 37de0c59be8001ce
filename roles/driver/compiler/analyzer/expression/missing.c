/* Columns that a DataFrame operation names although its input has projected them away, as in
 * df.select("a").orderBy("b"). They are carried up through the projections in between. */
#include "expression.h"
#include "roles/common/formats/scan/origin.h"
#include "roles/driver/compiler/analyzer/relation/origin.h"
#include "roles/driver/compiler/analyzer/relation/relation.h"
#include "roles/driver/compiler/subplan.h"

/* distinct() or dropDuplicates(): each of the child's columns is a key, or comes from the first row with these keys. */
static bool is_deduplication(const struct sc_logical *n) {
    if (n->op != SC_L_AGGREGATE || !n->exprs.n_groups || n->n_out != n->children[0]->n_out)
        return false;
    for (uint32_t i = 0; i < n->n_out; i++) {
        const struct sc_expr *e = n->exprs.exprs[i];
        if (i >= n->exprs.n_groups && e->fn != SC_F_FIRST)
            return false;
        if ((i < n->exprs.n_groups ? e : e->args[0])->kind != SC_X_COLUMN)
            return false;
    }
    return true;
}

/* Could it return one more of its child's columns without changing its rows? */
static bool can_widen(const struct sc_logical *n) {
    enum sc_logical_output output = sc_logical_info(n)->output;
    return n->op == SC_L_PROJECT || output == SC_L_OUTPUT_CHILD || output == SC_L_OUTPUT_APPENDED ||
           is_deduplication(n);
}

static const struct sc_attr *find_attr(const struct sc_logical *n, uint32_t id) {
    for (uint32_t i = 0; i < n->n_out; i++)
        if (n->out[i].id == id)
            return &n->out[i];
    return NULL;
}

/* The output of a RELATION for a column of its schema; NULL: it does not read that. */
static const struct sc_attr *output_of(const struct sc_logical *leaf, uint32_t ordinal) {
    for (uint32_t i = leaf->n_out; i-- > 0;)
        if (leaf->relation.columns[i] == ordinal)
            return &leaf->out[i];
    return NULL;
}

static struct sc_error *note(struct sc_frame *f, const struct sc_attr *attr, const struct sc_logical *leaf) {
    SC_TRY_ALLOC(sc_vec_push(f->an->a, &f->an->missing, ((struct sc_an_missing){f->from, *attr, leaf})));
    return NULL;
}

/* Only a SELECT widens its plan afterwards. */
static const struct sc_logical *plan_of(const struct sc_frame *f) {
    return f->select && f->from ? f->from->plan : NULL;
}

bool sc_an_reaches_dropped(const struct sc_frame *f) {
    return f->select && f->select->dataframe && (f->clause == SC_CL_WHERE || f->clause == SC_CL_ORDER);
}

static bool returns_right_side(const struct sc_logical *join) {
    return join->join.type != SC_JOIN_SEMI && join->join.type != SC_JOIN_ANTI;
}

static bool find_below(const struct sc_logical *n, uint32_t id, enum sc_an_recovery how, struct sc_attr *ret) {
    while (!find_attr(n, id) && can_widen(n))
        n = n->children[0];
    const struct sc_attr *own = find_attr(n, id);
    if (own)
        *ret = *own;
    if (own || how == SC_THROUGH_UNARY || n->op != SC_L_JOIN)
        return own != NULL;
    for (int side = 0; side <= returns_right_side(n); side++) {
        if (find_below(n->children[side], id, how, ret)) {
            ret->nullable |= n->join.type == SC_JOIN_FULL || n->join.type == (side ? SC_JOIN_LEFT : SC_JOIN_RIGHT);
            return true;
        }
    }
    return false;
}

struct sc_error *sc_an_recover(struct sc_frame *f, uint32_t id, enum sc_an_recovery how, struct sc_attr *ret,
                               bool *found) {
    const struct sc_logical *n = f->is_dataframe_join ? f->from->plan : plan_of(f);
    *found = n && find_below(n, id, how, ret);
    return *found ? note(f, ret, NULL) : NULL;
}

struct sc_error *sc_an_recover_origin(struct sc_frame *f, struct sc_attr *ret, bool *found) {
    struct sc_an *an = f->an;
    const struct sc_logical *leaf = an->inputs.n ? plan_of(f) : NULL;
    while (leaf && leaf->op != SC_L_AGGREGATE && can_widen(leaf))
        leaf = leaf->children[0];
    *found = leaf && leaf->op == SC_L_RELATION && !sc_subplan_of(leaf);
    if (!*found)
        return NULL;
    for (size_t i = 0; i < an->missing.n; i++) {
        *ret = an->missing.v[i].attr;
        if (an->missing.v[i].leaf == leaf && an->missing.v[i].from == f->from && !an->missing.v[i].metadata_column)
            return NULL;
    }
    const struct sc_relation *rel = leaf->relation.rel;
    SC_TRY(sc_an_add_origin(an, &rel));
    const struct sc_field *last = &rel->schema.fields[rel->schema.n - 1];
    if (rel == leaf->relation.rel) { /* an earlier operation has asked for it, or it is a column of the files */
        const struct sc_attr *there = sc_relation_shows_origin(rel) ? output_of(leaf, rel->schema.n - 1) : NULL;
        if (!(*found = there != NULL))
            return NULL;
        *ret = *there;
        return note(f, ret, NULL);
    }
    *ret = sc_an_attr(an, last->name, last->type, last->nullable);
    return note(f, ret, leaf);
}

struct sc_error *sc_an_use_origin(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret, bool *found) {
    struct sc_attr attr;
    *found = false;
    if (x->name.n && sc_an_name_eq(f->an, x->name.parts[0], SC_ORIGIN_COLUMN))
        SC_TRY(sc_an_recover_origin(f, &attr, found));
    return *found ? sc_an_use_column(f, x, &attr, 0, ret) : NULL;
}

/* ---- the metadata columns of a table format ---- */

struct table_search {
    const struct sc_an *an;
    struct sc_str name;
    const struct sc_an_hint *hint;
    uint32_t n_found;
    const struct sc_logical *leaf; /* the last that was found */
    uint32_t index;                /* among its hidden.metadata */
    bool is_null_extended;
};

static bool returns_any(const struct sc_logical *leaf, const struct sc_an_hint *hint) {
    for (size_t i = 0; i < hint->n_ids; i++)
        if (find_attr(leaf, hint->ids[i]))
            return true;
    return false;
}

static void search_tables(struct table_search *s, const struct sc_logical *n, bool is_joined, bool is_null_extended) {
    while (n->op != SC_L_AGGREGATE && can_widen(n))
        n = n->children[0];
    for (int side = 0; n->op == SC_L_JOIN && side <= returns_right_side(n); side++)
        search_tables(s, n->children[side], true,
                      is_null_extended || n->join.type == SC_JOIN_FULL ||
                          n->join.type == (side ? SC_JOIN_LEFT : SC_JOIN_RIGHT));
    if (n->op != SC_L_RELATION || !n->n_out)
        return;
    if (s->hint && (is_joined || s->hint->n_qualifier) && !returns_any(n, s->hint))
        return;
    const struct sc_schema *columns = &n->relation.rel->hidden.metadata;
    for (uint32_t i = 0; i < columns->n; i++)
        if (sc_an_name_eq(s->an, columns->fields[i].name, s->name))
            *s = (struct table_search){s->an, s->name, s->hint, s->n_found + 1, n, i, is_null_extended};
}

static struct sc_error *recover_metadata_column(struct sc_frame *f, const struct table_search *s, struct sc_attr *ret,
                                                bool *found) {
    struct sc_an *an = f->an;
    const struct sc_relation *rel = s->leaf->relation.rel;
    const struct sc_field *field = &rel->hidden.metadata.fields[s->index];
    const struct sc_attr *there =
        rel->hidden.shows_metadata ? output_of(s->leaf, rel->hidden.first_metadata + s->index) : NULL;
    if (there)
        return sc_an_recover(f, there->id, SC_THROUGH_JOINS, ret, found);
    *found = true;
    for (size_t i = 0; i < an->missing.n; i++) {
        const struct sc_an_missing *m = &an->missing.v[i];
        *ret = m->attr;
        if (m->from == f->from && m->leaf == s->leaf && m->metadata_column == field)
            return NULL;
    }
    *ret = sc_an_attr(an, field->name, field->type, field->nullable || s->is_null_extended);
    SC_TRY_ALLOC(
        sc_vec_push(an->a, &an->missing, ((struct sc_an_missing){f->from, *ret, s->leaf, .metadata_column = field})));
    return NULL;
}

struct sc_error *sc_an_use_metadata_column(struct sc_frame *f, const struct sc_ast_expr *x,
                                           const struct sc_an_hint *hint, struct sc_typed *ret, bool *found) {
    const struct sc_logical *plan = f->is_dataframe_join ? f->from->plan : plan_of(f);
    const uint32_t skip = hint ? hint->n_qualifier : 0;
    struct table_search s = {f->an, x->name.parts[skip], hint};
    struct sc_attr attr;
    *found = false;
    if (plan)
        search_tables(&s, plan, false, false);
    if (s.n_found > 1)
        return sc_error_at(SC_ERR(AMBIGUOUS_REFERENCE, {"name", sc_an_quote(f->an, x->name.parts, skip + 1)},
                                  {"referenceNames", "a metadata column of several tables"}),
                           x->at);
    if (s.n_found)
        SC_TRY(recover_metadata_column(f, &s, &attr, found));
    return *found ? sc_an_use_column(f, x, &attr, skip, ret) : NULL;
}

/* Widening copies nodes, so a table is known by its first column. */
static bool reaches_table(const struct sc_logical *n, const struct sc_logical *leaf) {
    while (can_widen(n))
        n = n->children[0];
    if (n->op == SC_L_JOIN)
        return reaches_table(n->children[0], leaf) || reaches_table(n->children[1], leaf);
    return n->op == SC_L_RELATION && n->n_out && n->out[0].id == leaf->out[0].id;
}

/* The last output of n, a copy of m's leaf, is new. */
static struct sc_error *add_metadata_column(struct sc_an *an, const struct sc_an_missing *m, struct sc_logical *n) {
    const struct sc_relation *was = n->relation.rel;
    uint32_t *columns = SC_NEW_N(an->a, uint32_t, n->n_out);
    SC_TRY_ALLOC(columns);
    SC_TRY(sc_relation_show_metadata_columns(an->a, &n->relation.rel));
    const struct sc_relation *now = n->relation.rel;
    for (uint32_t i = 0; i + 1 < n->n_out; i++) { /* `_metadata` moves back */
        columns[i] = n->relation.columns[i];
        columns[i] += columns[i] < now->hidden.first_metadata ? 0 : now->schema.n - was->schema.n;
    }
    columns[n->n_out - 1] = now->hidden.first_metadata + (uint32_t)(m->metadata_column - now->hidden.metadata.fields);
    n->relation.columns = columns;
    return NULL;
}

/* ---- fields of `_metadata`, and widening ---- */

static bool has_origin(const struct sc_an *an, const struct sc_relation *rel) {
    return (rel->hidden.holds_origin || sc_format_find(rel->format)) &&
           (sc_relation_is_stream(rel) || !an->asks_stream_origin);
}

static uint32_t files_per_row(const struct sc_an *an, const struct sc_logical *n) {
    while (n->op != SC_L_AGGREGATE && can_widen(n))
        n = n->children[0];
    uint32_t count = n->op == SC_L_RELATION && has_origin(an, n->relation.rel);
    for (uint32_t i = 0; (n->op == SC_L_UNION || n->op == SC_L_JOIN) && i < n->n_children; i++) {
        bool is_tested_only = n->op == SC_L_JOIN && i && n->n_out == n->children[0]->n_out;
        uint32_t below = is_tested_only ? 0 : files_per_row(an, n->children[i]);
        count = n->op == SC_L_JOIN ? count + below : SC_MAX(count, below);
    }
    return count;
}

struct sc_error *sc_an_recover_file_field(struct sc_frame *f, const char *field, const struct sc_type *type,
                                          struct sc_attr *ret, uint32_t *ret_files) {
    struct sc_an *an = f->an;
    *ret_files = plan_of(f) ? files_per_row(an, plan_of(f)) : 0;
    if (*ret_files != 1)
        return NULL;
    for (size_t i = 0; i < an->missing.n; i++) {
        *ret = an->missing.v[i].attr;
        if (an->missing.v[i].file_field == field && an->missing.v[i].from == f->from)
            return NULL;
    }
    *ret = sc_an_attr(an, SC_ORIGIN_COLUMN, type, true);
    SC_TRY_ALLOC(sc_vec_push(an->a, &an->missing, ((struct sc_an_missing){f->from, *ret, .file_field = field})));
    return NULL;
}

static struct sc_error *add_origin(struct sc_an *an, struct sc_logical *n) {
    uint32_t *columns = SC_NEW_N(an->a, uint32_t, n->n_out);
    SC_TRY_ALLOC(columns);
    SC_TRY(sc_an_add_origin(an, &n->relation.rel));
    memcpy(columns, n->relation.columns, (n->n_out - 1) * sizeof *columns);
    columns[n->n_out - 1] = n->relation.rel->schema.n - 1;
    n->relation.columns = columns;
    return NULL;
}

static struct sc_error *add_projection(struct sc_an *an, const struct sc_attr *attr, struct sc_logical *n) {
    const struct sc_expr **exprs = SC_NEW_N(an->a, const struct sc_expr *, n->n_out);
    SC_TRY_ALLOC(exprs);
    memcpy(exprs, n->exprs.exprs, (n->n_out - 1) * sizeof *exprs);
    SC_TRY_ALLOC(exprs[n->n_out - 1] = sc_an_column(an, attr));
    if (n->op == SC_L_AGGREGATE) {
        const struct sc_expr *column = exprs[n->n_out - 1];
        SC_TRY_ALLOC(exprs[n->n_out - 1] = sc_expr_call(an->a, SC_F_FIRST, attr->type, &column, 1));
    }
    n->exprs.exprs = exprs;
    n->exprs.n_recovered++;
    return NULL;
}

/* Replaces *plan by a copy, also of its list of children, with one more column at position `at`. */
static struct sc_error *insert_output(struct sc_an *an, const struct sc_attr *attr, uint32_t at,
                                      const struct sc_logical **plan, struct sc_logical **ret) {
    const struct sc_logical *from = *plan;
    struct sc_logical *to = SC_NEW(an->a, struct sc_logical);
    SC_TRY_ALLOC(*plan = *ret = to);
    *to = *from;
    to->n_out++;
    SC_TRY_ALLOC(to->out = SC_NEW_N(an->a, struct sc_attr, to->n_out));
    for (uint32_t i = 0; i < from->n_out; i++)
        to->out[i + (i >= at)] = from->out[i];
    to->out[at] = *attr;
    SC_TRY_ALLOC(to->children = SC_NEW_N(an->a, const struct sc_logical *, from->n_children));
    for (uint32_t i = 0; i < from->n_children; i++)
        to->children[i] = from->children[i];
    return NULL;
}

static struct sc_error *widen(struct sc_an *an, const struct sc_an_missing *m, const struct sc_logical **plan);

/* Makes *plan the columns of `like` and then m's, which is e; or null if e is NULL. */
static struct sc_error *project_last(struct sc_an *an, const struct sc_logical *like, const struct sc_an_missing *m,
                                     const struct sc_expr *e, const struct sc_logical **plan) {
    const struct sc_expr **exprs = SC_NEW_N(an->a, const struct sc_expr *, (size_t)like->n_out + 1);
    struct sc_attr *out = SC_NEW_N(an->a, struct sc_attr, (size_t)like->n_out + 1);
    if (!exprs || !out)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < like->n_out; i++) {
        out[i] = like->out[i];
        SC_TRY_ALLOC(exprs[i] = sc_an_column(an, &out[i]));
    }
    out[like->n_out] = m->attr;
    SC_TRY_ALLOC(exprs[like->n_out] = e ? e : sc_expr_literal(an->a, m->attr.type, (struct sc_value){.null = true}));
    return sc_an_project(an, *plan, exprs, out, like->n_out + 1, plan);
}

static struct sc_error *read_file_field(struct sc_an *an, const struct sc_an_missing *m,
                                        const struct sc_logical **plan) {
    const struct sc_logical *table = *plan;
    const struct sc_relation *rel = table->relation.rel;
    const struct sc_expr *e = NULL;
    SC_TRY(sc_an_add_origin(an, &rel));
    const struct sc_field *last = &rel->schema.fields[rel->schema.n - 1];
    if (rel != table->relation.rel)
        SC_TRY(widen(an, &(struct sc_an_missing){.attr = sc_an_attr(an, last->name, last->type, false)}, plan));
    const bool is_origin = rel->hidden.holds_origin || (rel->in_folders && rel->in_folders[rel->schema.n - 1]);
    const struct sc_attr *attr = is_origin ? output_of(*plan, rel->schema.n - 1) : NULL;
    const struct sc_expr *origin = NULL;
    if (attr)
        SC_TRY_ALLOC(origin = sc_an_column(an, attr));
    for (uint32_t i = 0; origin && i < origin->type->n_fields; i++)
        if (sc_str_eqc(origin->type->fields[i].name, m->file_field))
            SC_TRY_ALLOC(e = sc_expr_field(an->a, origin, i));
    return project_last(an, table, m, e, plan);
}

static struct sc_error *widen_branch(struct sc_an *an, struct sc_an_missing m, const struct sc_logical **plan) {
    const struct sc_logical *branch = *plan;
    const struct sc_expr *e = NULL;
    m.attr.id = an->next_id++;
    if (files_per_row(an, branch)) {
        SC_TRY(widen(an, &m, plan));
        SC_TRY_ALLOC(e = sc_an_column(an, &m.attr));
    }
    return project_last(an, branch, &m, e, plan);
}

static struct sc_error *widen(struct sc_an *an, const struct sc_an_missing *m, const struct sc_logical **plan) {
    const struct sc_logical *from = *plan;
    const bool combines = from->op == SC_L_JOIN || (m->file_field && from->op == SC_L_UNION);
    struct sc_logical *to;
    if (find_attr(from, m->attr.id))
        return NULL;
    if (from->op == SC_L_RELATION && m->file_field)
        return read_file_field(an, m, plan);
    if (from->op != SC_L_RELATION && !combines && !can_widen(from))
        return SC_ERR(INTERNAL_ERROR, {"message", "A column that was projected away cannot be recovered."});
    const uint32_t side =
        from->op == SC_L_JOIN &&
        !(m->file_field        ? files_per_row(an, from->children[0])
          : m->metadata_column ? reaches_table(from->children[0], m->leaf)
                               : find_below(from->children[0], m->attr.id, SC_THROUGH_JOINS, &(struct sc_attr){0}));
    const bool is_last = side || sc_logical_info(from)->output == SC_L_OUTPUT_OWN;
    SC_TRY(insert_output(an, &m->attr, is_last ? from->n_out : from->children[0]->n_out, plan, &to));
    if (side && !returns_right_side(from)) /* only its condition wants the column */
        to->n_out--;
    if (from->op == SC_L_RELATION)
        return m->metadata_column ? add_metadata_column(an, m, to) : add_origin(an, to);
    if (from->op == SC_L_UNION) {
        for (uint32_t i = 0; i < to->n_children; i++)
            SC_TRY(widen_branch(an, *m, &to->children[i]));
        return NULL;
    }
    SC_TRY(widen(an, m, &to->children[side]));
    return from->op == SC_L_PROJECT || from->op == SC_L_AGGREGATE ? add_projection(an, &m->attr, to) : NULL;
}

struct sc_error *sc_an_widen(struct sc_an *an, const struct sc_source *from, const struct sc_logical **plan) {
    for (size_t i = 0; i < an->missing.n; i++)
        if (an->missing.v[i].from == from)
            SC_TRY(widen(an, &an->missing.v[i], plan));
    return NULL;
}

struct sc_error *sc_an_append_file_fields(struct sc_an *an, const struct sc_type *fields,
                                          const struct sc_logical **plan) {
    const struct sc_logical *own = *plan;
    const struct sc_expr **args = SC_NEW_N(an->a, const struct sc_expr *, fields->n_fields);
    SC_TRY_ALLOC(args);
    if (files_per_row(an, own) != 1)
        return NULL;
    for (uint32_t i = 0; i < fields->n_fields; i++) {
        const struct sc_field *f = &fields->fields[i];
        const struct sc_an_missing m = {.attr = sc_an_attr(an, f->name, f->type, true), .file_field = f->name.p};
        SC_TRY(widen(an, &m, plan));
        SC_TRY_ALLOC(args[i] = sc_an_column(an, &m.attr));
    }
    const struct sc_expr *all = sc_expr_call(an->a, SC_F_NAMED_STRUCT, fields, args, fields->n_fields);
    SC_TRY_ALLOC(all);
    return project_last(an, own, &(struct sc_an_missing){.attr = sc_an_attr(an, SC_STR("input file"), fields, true)},
                        all, plan);
}

void sc_an_forget_missing(struct sc_an *an, const struct sc_source *from) {
    size_t kept = 0;
    for (size_t i = 0; i < an->missing.n; i++)
        if (an->missing.v[i].from != from)
            an->missing.v[kept++] = an->missing.v[i];
    an->missing.n = kept;
}

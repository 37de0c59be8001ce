/* What a column's name means: in the FROM, the select list, the enclosing blocks, in the order that each clause has. */
#include "expression.h"
#include "roles/driver/compiler/analyzer/functions/functions.h"
#include "roles/driver/compiler/analyzer/relation/relation.h"

/* ---- the FROM ------------------------------------------------------------------------------------------------------------ */

/* The first qualifier of a table in a nested namespace stands for several parts (sc_name_mark). Without memory, the last ones. */
static struct sc_name_parts qualifiers_of(const struct sc_an *an, const struct sc_column *c) {
    const uint32_t n = SC_MIN(c->n_qualifier, 3u);
    const struct sc_name_parts own = {c->qualifier + 3 - n, n};
    struct sc_name_parts all;
    if (n < 3 || !sc_is_marked(c->qualifier[0])) return own;
    struct sc_error *e = sc_name_unmark(an->a, c->qualifier[0], &all);
    if (!e) e = sc_name_append(an->a, &all, (struct sc_name_parts){c->qualifier + 1, 2});
    sc_error_free(e);
    return e ? own : all;
}

bool sc_an_qualified(const struct sc_an *an, const struct sc_column *c, const struct sc_str *parts, uint32_t n) {
    const struct sc_name_parts own = n < 3 ? (struct sc_name_parts){c->qualifier, 3} : qualifiers_of(an, c);
    if (n > own.n || (n < 3 && n > c->n_qualifier)) return false;
    for (uint32_t i = 0; i < n; i++)
        if (!sc_an_name_eq(an, own.v[own.n - n + i], parts[i])) return false;
    return true;
}

static const char *full_name(struct sc_an *an, const struct sc_column *c) {
    struct sc_name_parts name = sc_str_eqc(c->qualifier[2], SC_AN_NO_ALIAS) ? (struct sc_name_parts){0} : qualifiers_of(an, c);
    struct sc_error *e = sc_name_append(an->a, &name, (struct sc_name_parts){&c->attr.name, 1});
    sc_error_free(e);
    return e ? NULL : sc_an_quote(an, name.v, name.n);
}

static struct sc_error *ambiguous(struct sc_an *an, const struct sc_ast_expr *x, const char *first, const char *second) {
    const char *both = first && second ? sc_arena_printf(an->a, "[%s, %s]", first, second) : NULL;
    return sc_error_at(SC_ERR(AMBIGUOUS_REFERENCE, {"name", sc_an_quote(an, x->name.parts, x->name.n)}, {"referenceNames", both}), x->at);
}

struct sc_error *sc_an_ambiguous(struct sc_an *an, const struct sc_ast_expr *x, const struct sc_column *first, const struct sc_column *second) {
    return ambiguous(an, x, full_name(an, first), full_name(an, second));
}

/* The positions that may have a name: without an index, all. */
static uint32_t first_named(struct sc_an *an, struct sc_hash_index *index, struct sc_names names, struct sc_str name) {
    return index ? sc_names_first(an->a, index, names, name) : 0;
}

static uint32_t next_named(const struct sc_hash_index *index, struct sc_names names, uint32_t i) {
    return index ? sc_names_next(index, names, i) : i + 1;
}

/* Spark finds columns by their lower case, and then asks its resolver. */
static bool is_column_name(struct sc_str x, struct sc_str y) { return sc_name_lower_eq(x, y) && sc_name_eq(x, y); }

/* The column that `skip` qualifying parts and a name say; NULL when there is none. */
static struct sc_error *match(struct sc_an *an, const struct sc_source *from, const struct sc_ast_expr *x, uint32_t skip,
                              bool (*is_named)(struct sc_str, struct sc_str), const struct sc_column **ret) {
    *ret = NULL;
    if (!from) return NULL;
    struct sc_an_indexed *known = an->indexed;
    while (known && (known->cols != from->cols || known->n != from->n)) known = known->up;
    const struct sc_names names = SC_NAMES(from->cols, from->n, attr.name);
    struct sc_hash_index *index = known ? &known->by_name : NULL;
    const struct sc_column *rival = NULL; /* of a metadata column; any ordinary column takes precedence over both */
    for (uint32_t i = first_named(an, index, names, x->name.parts[skip]); i < from->n; i = next_named(index, names, i)) {
        const struct sc_column *c = &from->cols[i];
        if ((c->hidden && !skip && !c->origin) || !is_named(c->attr.name, x->name.parts[skip]) || !sc_an_qualified(an, c, x->name.parts, skip)) continue;
        if (!*ret || (*ret)->is_metadata_column > c->is_metadata_column)
            *ret = c;
        else if ((*ret)->same != c->same && !c->is_metadata_column)
            return sc_an_ambiguous(an, x, *ret, c);
        else if ((*ret)->same != c->same)
            rival = c;
    }
    return rival && (*ret)->is_metadata_column ? sc_an_ambiguous(an, x, *ret, rival) : NULL;
}

struct sc_error *sc_an_fields(struct sc_frame *f, const struct sc_ast_expr *x, uint32_t from, struct sc_typed *base) {
    for (; from < x->name.n; from++) {
        struct sc_str name = x->name.parts[from];
        const struct sc_label *label = sc_an_field_label(f->an, base, name);
        SC_TRY(sc_an_field(f, base, name, x->at));
        base->label = label;
    }
    return NULL;
}

struct sc_error *sc_an_find_column(struct sc_an *an, const struct sc_source *from, const struct sc_ast_expr *x,
                                   const struct sc_column **ret, uint32_t *skip) {
    if (x->ordinal) {
        bool there = from && x->ordinal <= from->n && !from->cols[x->ordinal - 1].hidden;
        *ret = there ? &from->cols[x->ordinal - 1] : NULL;
        *skip = 0;
        return NULL;
    }
    for (*skip = x->name.n - 1;; --*skip) { /* the longest qualifier counts */
        SC_TRY(match(an, from, x, *skip, an->types.case_sensitive ? sc_str_eq : sc_str_ieq, ret));
        if (!*ret && !an->types.case_sensitive) SC_TRY(match(an, from, x, *skip, is_column_name, ret)); /* see sc_names_yield */
        if (*ret || !*skip) return NULL;
    }
}

struct sc_error *sc_an_use_column(struct sc_frame *f, const struct sc_ast_expr *x, const struct sc_attr *attr,
                                  uint32_t skip, struct sc_typed *ret) {
    struct sc_expr *e = sc_expr_column(f->an->a, attr->id, attr->type, attr->nullable, x->name.parts[skip]);
    SC_TRY_ALLOC(e);
    e->at = sc_an_place(f, x->at);
    *ret = (struct sc_typed){e, sc_label_text(f->an->a, x->name.parts[skip]), x->at};
    return skip + 1 < x->name.n ? sc_an_fields(f, x, skip + 1, ret) : NULL;
}

struct sc_error *sc_an_in_from(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret, bool *found) {
    const struct sc_column *c = NULL;
    uint32_t skip;
    SC_TRY(sc_an_find_column(f->an, f->from, x, &c, &skip));
    if (!(*found = c != NULL)) return NULL;
    SC_TRY(sc_an_no_measure(f->an, c, x->at));
    bool is_below = false;
    if (skip && c->is_replacement && sc_an_reaches_dropped(f)) SC_TRY(sc_an_name_below(f, x, ret, &is_below));
    return is_below ? NULL : sc_an_use_column(f, x, &c->attr, skip, ret);
}

/* ---- the select list ------------------------------------------------------------------------------------------------------- */

/* Two columns that are passed on are one, two values are not; GROUP BY takes whichever comes. */
static bool same_item(const struct sc_frame *f, const struct sc_item *x, const struct sc_item *y) {
    bool passed = !x->aliased && !y->aliased && x->x.e->kind == SC_X_COLUMN;
    return (passed || f->clause == SC_CL_GROUP) && sc_expr_eq(x->x.e, y->x.e);
}

/* Is it one of several columns of a generator? An alias of the same name hides those. */
static bool has_sibling(const struct sc_frame *f, const struct sc_item *t) {
    return t->list && ((t > f->items && t[-1].list == t->list) || (t + 1 < f->items + f->n_items && t[1].list == t->list));
}

/* An alias, or unless `written` a generated name. With several different ones of that name: an error, or no match when `lenient`. */
static struct sc_error *in_items(struct sc_frame *f, const struct sc_ast_expr *x, bool lenient, bool written, struct sc_typed *ret, bool *found) {
    const struct sc_item *hit = NULL;
    *found = false;
    const struct sc_names names = SC_NAMES(f->items, f->n_items, name);
    for (uint32_t i = first_named(f->an, f->items_by_name, names, x->name.parts[0]); i < names.n; i = next_named(f->items_by_name, names, i)) {
        const struct sc_item *t = &f->items[i];
        bool generated = !t->aliased && t->x.e->kind != SC_X_COLUMN;
        if (!sc_names_match(names, i, x->name.parts[0]) || !sc_an_name_eq(f->an, t->name, x->name.parts[0]) || (generated && written) || (t->list && f->clause == SC_CL_GROUP)) continue;
        if (hit && f->clause == SC_CL_GROUP) break;
        if (hit && f->clause == SC_CL_SELECT && has_sibling(f, hit) != has_sibling(f, t)) {
            hit = has_sibling(f, hit) ? t : hit;
            continue;
        }
        if (hit && !same_item(f, hit, t)) {
            if (lenient) return NULL;
            return ambiguous(f->an, x, sc_an_quote(f->an, &hit->name, 1), sc_an_quote(f->an, &t->name, 1));
        }
        hit = t;
    }
    if (!hit) return NULL;
    if (hit->lateral && f->clause == SC_CL_GROUP) return sc_error_at(SC_ERR(ALIAS_IN_GROUP_BY), x->at);
    *found = true;
    *ret = (struct sc_typed){hit->x.e, sc_label_text(f->an->a, x->name.parts[0]), x->at};
    return x->name.n > 1 ? sc_an_fields(f, x, 1, ret) : NULL;
}

/* x in SELECT a AS x, x + 1. Variables come before generated names: SELECT 'x', x */
static struct sc_error *alias_before(struct sc_frame *f, const struct sc_ast_expr *x, bool written, struct sc_typed *ret, bool *found) {
    struct sc_an *an = f->an;
    const char *on = an->env->conf ? sc_conf_get(an->env->conf, "spark.sql.lateralColumnAlias.enableImplicitResolution") : NULL;
    if (on && sc_str_ieqc(sc_str_c(on), "false")) return NULL;
    const char *name = sc_an_quote(an, x->name.parts, 1);
    struct sc_error *e = in_items(f, x, false, written, ret, found);
    if (e && e->cls == SC_E_AMBIGUOUS_REFERENCE) {
        sc_error_free(e);
        return sc_error_at(SC_ERR(AMBIGUOUS_ALIAS, {"name", name}, {"n", "2"}), x->at);
    }
    if (e || !*found) return e;
    if (f->in_window) return sc_error_at(SC_ERR(ALIAS_IN_WINDOW, {"lca", name}, {"windowExpr", name}), x->at);
    if (f->in_aggregate) return sc_error_at(SC_ERR(ALIAS_IN_AGGREGATE, {"lca", name}, {"aggFunc", name}), x->at);
    for (uint32_t i = 0; i < f->n_items; i++) /* of a generator: a column by now */
        if (!f->items[i].aliased && f->items[i].x.e == ret->e && ret->e->kind == SC_X_COLUMN) return NULL;
    f->has_lateral = true;
    ret->shown = sc_label_text(an->a, x->name.parts[x->name.n - 1]);
    SC_TRY_ALLOC(ret->shown);
    const char *s = sc_arena_printf(an->a, "lateralAliasReference(" SC_STR_FMT ")", SC_STR_ARG(x->name.parts[0]));
    SC_TRY_ALLOC(s);
    SC_TRY_ALLOC(ret->label = sc_label_text(an->a, sc_str_c(s)));
    return NULL;
}

/* In ORDER BY a name that could mean several things, or has no such field, is as good as none. */
static struct sc_error *unless_unclear(const struct sc_frame *f, struct sc_error *e, bool *found) {
    if (!e || f->clause != SC_CL_ORDER || (e->cls != SC_E_AMBIGUOUS_REFERENCE && e->cls != SC_E_FIELD_NOT_FOUND && e->cls != SC_E_INVALID_EXTRACT_BASE)) return e;
    sc_error_free(e);
    *found = false;
    return NULL;
}

/* The rank of a NEAREST … BY is read beside the right table, and may say columns of both. */
static struct sc_error *only_here(const struct sc_frame *f, const struct sc_ast_expr *x) {
    struct sc_typed other;
    bool found = false;
    if (!f->select || !f->select->nearest || !f->around.outer) return NULL;
    SC_TRY(sc_an_in_from(f->around.outer, x, &other, &found));
    const char *name = sc_an_quote(f->an, x->name.parts, x->name.n);
    return found ? ambiguous(f->an, x, name, name) : NULL;
}

/* Within one block. HAVING takes what is grouped before aliases, and these before columns that are not; ORDER BY takes a
 * select item first, unless several have the name; the others take the FROM's columns first. Then come functions without
 * parentheses, and in a select list aliases to the left. */
static struct sc_error *in_block(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret, bool *found) {
    const struct sc_source *from = f->from;
    bool after = (f->clause == SC_CL_HAVING || f->clause == SC_CL_ORDER) && !f->in_aggregate;
    *found = false;
    if (after && f->clause == SC_CL_ORDER) SC_TRY(unless_unclear(f, in_items(f, x, true, false, ret, found), found));
    if (after && !*found && f->grouped) {
        f->from = f->grouped;
        struct sc_error *e = sc_an_in_from(f, x, ret, found);
        f->from = from;
        if (e && f->clause == SC_CL_HAVING && (e->cls == SC_E_FIELD_NOT_FOUND || e->cls == SC_E_INVALID_EXTRACT_BASE)) {
            sc_error_free(e); /* an alias may have the field; otherwise the error comes again below */
            *found = false;
        } else {
            SC_TRY(unless_unclear(f, e, found));
        }
    }
    if (after && !*found && f->clause == SC_CL_HAVING) SC_TRY(in_items(f, x, false, false, ret, found));
    if (!*found) {
        SC_TRY(unless_unclear(f, sc_an_in_from(f, x, ret, found), found));
        if (*found) SC_TRY(only_here(f, x));
    }
    if (!*found) SC_TRY(sc_an_shadowing_arg(f, x, ret, found));
    if (!*found) SC_TRY(sc_an_niladic(f, x, ret, found));
    if (!*found && x->name.n == 1 && sc_str_ieqc(x->name.parts[0], "grouping__id")) { /* Hive's name for grouping_id() */
        const struct sc_expr *e = sc_expr_call(f->an->a, SC_F_GROUPING_ID, sc_an_grouping_id_type(f->an), NULL, 0);
        SC_TRY_ALLOC(e);
        *ret = (struct sc_typed){.e = e, .label = sc_label_text(f->an->a, SC_STR("grouping_id()")), .at = x->at, .shown = sc_label_text(f->an->a, x->name.parts[0])};
        f->has_aggregate = *found = true;
    }
    if (!*found) SC_TRY(sc_an_arg(f, x, ret, found));
    if (*found) return NULL;
    if (f->clause == SC_CL_SELECT) return alias_before(f, x, true, ret, found);
    bool aliases = f->clause == SC_CL_QUALIFY || (f->clause == SC_CL_GROUP && sc_conf_bool(f->an->env->conf, SC_K_GROUP_BY_ALIASES));
    return aliases ? in_items(f, x, false, false, ret, found) : NULL;
}

/* outer(catalog.schema.table.column) */
static const struct sc_label *outer_label(struct sc_an *an, const struct sc_column *c) {
    const char *s = "outer(";
    const struct sc_name_parts own = qualifiers_of(an, c);
    for (uint32_t i = 0; i < own.n && s; i++) s = sc_arena_printf(an->a, "%s" SC_STR_FMT ".", s, SC_STR_ARG(own.v[i]));
    if (s) s = sc_arena_printf(an->a, "%s" SC_STR_FMT ")", s, SC_STR_ARG(c->attr.name));
    return s ? sc_label_text(an->a, sc_str_c(s)) : NULL;
}

/* A subquery sees the block around it, but none further out, and no aliases of its select list. */
static struct sc_error *find(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret, bool *found) {
    SC_TRY(in_block(f, x, ret, found));
    struct sc_frame *outer = f->around.outer;
    if (*found || !outer) return NULL;
    struct sc_typed there;
    uint32_t n_items = outer->n_items;
    if (outer->clause == SC_CL_SELECT) outer->n_items = 0;
    struct sc_error *e = in_block(outer, x, &there, found);
    outer->n_items = n_items;
    if (e || !*found) return e;
    SC_TRY(sc_an_outer(outer, &there, ret));
    const struct sc_source *from = outer->from;
    for (uint32_t i = 0; from && ret->e->kind == SC_X_OUTER && i < from->n; i++)
        if (from->cols[i].attr.id == ret->e->col) ret->label = outer_label(f->an, &from->cols[i]);
    return NULL;
}

struct sc_error *sc_an_name(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret) {
    bool found = false;
    if (x->plan_id) return sc_an_dataframe_column(f, x, ret);
    SC_TRY(x->ordinal ? sc_an_in_from(f, x, ret, &found) : sc_an_var(f, x, ret, &found));
    if (!found) SC_TRY(find(f, x, ret, &found));
    if (!found && f->an->inputs.n) SC_TRY(sc_an_name_below(f, x, ret, &found));
    if (!found) SC_TRY(sc_an_variable(f, x, ret, &found));
    if (!found && f->clause == SC_CL_SELECT) SC_TRY(alias_before(f, x, false, ret, &found));
    if (found) return NULL;
    struct sc_source items = {.n = f->n_items, .cols = SC_NEW_N(f->an->a, struct sc_column, f->n_items)};
    SC_TRY_ALLOC(items.cols);
    for (uint32_t i = 0; i < items.n; i++) items.cols[i].attr.name = f->items[i].name;
    return sc_an_not_found(f->an, f->clause == SC_CL_ORDER && items.n ? &items : f->from, x);
}

/* ---- suggestions ----------------------------------------------------------------------------------------------------------- */

#define PROPOSALS 5u
#define DISTANCE_MAX 64u /* characters that are compared */

/* Levenshtein's distance, ASCII case ignored. */
static uint32_t distance(struct sc_str x, struct sc_str y) {
    uint32_t row[DISTANCE_MAX + 1], n = (uint32_t)SC_MIN(x.n, DISTANCE_MAX), m = (uint32_t)SC_MIN(y.n, DISTANCE_MAX);
    for (uint32_t j = 0; j <= m; j++) row[j] = j;
    for (uint32_t i = 1; i <= n; i++) {
        uint32_t corner = row[0];
        row[0] = i;
        for (uint32_t j = 1; j <= m; j++) {
            uint32_t next = corner + (sc_lower(x.p[i - 1]) != sc_lower(y.p[j - 1]));
            corner = row[j];
            row[j] = SC_MIN(next, SC_MIN(row[j], row[j - 1]) + 1);
        }
    }
    return row[m];
}

struct sc_error *sc_an_not_found(struct sc_an *an, const struct sc_source *from, const struct sc_ast_expr *x) {
    const struct sc_column *best[PROPOSALS];
    uint32_t dist[PROPOSALS], n = 0;
    bool one_table = true;
    for (uint32_t i = 0; from && i < from->n; i++) {
        const struct sc_column *c = &from->cols[i];
        uint32_t d = distance(x->name.parts[x->name.n - 1], c->attr.name), at = n;
        if (c->hidden) continue;
        one_table &= sc_str_eq(c->qualifier[2], from->cols[0].qualifier[2]);
        while (at > 0 && d < dist[at - 1]) at--;
        if (at == PROPOSALS) continue;
        if (n < PROPOSALS) n++;
        for (uint32_t j = n - 1; j > at; j--) best[j] = best[j - 1], dist[j] = dist[j - 1];
        best[at] = c;
        dist[at] = d;
    }
    const char *name = sc_an_quote(an, x->name.parts, x->name.n), *list = "";
    for (uint32_t i = 0; i < n && list; i++) {
        const char *one = one_table ? sc_an_quote(an, &best[i]->attr.name, 1) : full_name(an, best[i]);
        list = sc_arena_printf(an->a, "%s%s%s", list, i ? ", " : "", one ? one : "");
    }
    if (!n) return sc_error_at(SC_ERR(COLUMN_NOT_FOUND_BARE, {"objectName", name}), x->at);
    return sc_error_at(SC_ERR(COLUMN_NOT_FOUND, {"objectName", name}, {"proposal", list}), x->at);
}

/* ---- * ------------------------------------------------------------------------------------------------------------------------ */

static struct sc_error *no_star(struct sc_frame *f, const struct sc_ast_expr *x) {
    const char *columns = f->from ? sc_an_quote_all(f->an, SC_NAMES(f->from->cols, f->from->n, attr.name)) : "";
    return sc_error_at(SC_ERR(STAR_NOT_EXPANDED, {"targetString", sc_an_quote(f->an, x->name.parts, x->name.n)}, {"columns", columns}), x->at);
}

static bool has_table(const struct sc_frame *f, const struct sc_ast_expr *x) {
    for (uint32_t i = 0; f->from && i < f->from->n; i++)
        if (sc_an_qualified(f->an, &f->from->cols[i], x->name.parts, x->name.n)) return true;
    return false;
}

/* t.* or s.* where t or s belongs to the block around this one, and to none further out */
static struct sc_error *outer_star(struct sc_frame *f, const struct sc_ast_expr *x, uint32_t *n, struct sc_typed **ret, bool *found) {
    struct sc_frame *outer = f->around.outer;
    if (!outer) return NULL;
    if (has_table(outer, x)) {
        const struct sc_column **cols;
        SC_TRY(sc_an_star(outer, x, n, &cols));
        *ret = SC_NEW_N(f->an->a, struct sc_typed, *n);
        SC_TRY_ALLOC(*ret);
        for (uint32_t i = 0; i < *n; i++) {
            (*ret)[i] = (struct sc_typed){sc_an_column(f->an, &cols[i]->attr), sc_label_text(f->an->a, cols[i]->attr.name), x->at};
            SC_TRY_ALLOC((*ret)[i].e);
        }
        *found = true;
    } else {
        struct sc_frame alone = *outer;
        alone.around.outer = NULL;
        SC_TRY(sc_an_struct_star(&alone, x, n, ret, found));
    }
    for (uint32_t i = 0; *found && i < *n; i++) {
        struct sc_typed there = (*ret)[i];
        SC_TRY(sc_an_outer(outer, &there, &(*ret)[i]));
    }
    return NULL;
}

struct sc_error *sc_an_struct_star(struct sc_frame *f, const struct sc_ast_expr *x, uint32_t *ret_n, struct sc_typed **ret, bool *found) {
    struct sc_typed base;
    *found = false;
    if (!x->name.n || (x->more && x->more->pattern.p) || has_table(f, x)) return NULL; /* a table of that name comes first */
    SC_TRY(sc_an_var(f, x, &base, found));
    if (!*found) SC_TRY(sc_an_in_from(f, x, &base, found));
    if (!*found && f->an->inputs.n) SC_TRY(sc_an_name_below(f, x, &base, found));
    if (!*found) return outer_star(f, x, ret_n, ret, found);
    if (base.e->type->id != SC_T_STRUCT) return sc_error_at(SC_ERR(STAR_OF_NO_STRUCT, {"attributes", sc_an_sql(f->an, base.label)}), x->at);
    SC_TRY(sc_an_except_of_struct(f, x, &base.e));
    const struct sc_type *t = base.e->type;
    struct sc_typed *all = SC_NEW_N(f->an->a, struct sc_typed, t->n_fields);
    SC_TRY_ALLOC(all);
    *ret_n = 0;
    for (uint32_t i = 0; i < t->n_fields; i++) {
        struct sc_expr *e = sc_expr_field(f->an->a, base.e, i);
        SC_TRY_ALLOC(e);
        all[(*ret_n)++] = (struct sc_typed){e, sc_label_text(f->an->a, t->fields[i].name), x->at};
    }
    *ret = all;
    return NULL;
}

/* Keeps the columns whose whole names fit the pattern. */
static struct sc_error *fitting(struct sc_an *an, struct sc_str pattern, const struct sc_column **cols, uint32_t *n) {
    const char *whole = sc_arena_printf(an->a, "%s^(?:" SC_STR_FMT ")$", an->types.case_sensitive ? "" : "(?i)", SC_STR_ARG(pattern));
    uint32_t kept = 0;
    SC_TRY_ALLOC(whole);
    for (uint32_t i = 0; i < *n; i++) {
        const struct sc_type *t = sc_type_of(SC_T_STRING);
        const struct sc_expr *name = sc_expr_literal(an->a, t, (struct sc_value){.s = cols[i]->attr.name}), *re = sc_expr_literal(an->a, t, (struct sc_value){.s = sc_str_c(whole)});
        if (!name || !re) return sc_error_no_memory();
        const struct sc_expr *fits = sc_expr_call2(an->a, SC_F_RLIKE, sc_type_of(SC_T_BOOLEAN), name, re);
        SC_TRY_ALLOC(fits);
        SC_TRY(sc_an_fold(an, fits, &fits));
        if (fits->value->i) cols[kept++] = cols[i];
    }
    *n = kept;
    return NULL;
}

struct sc_error *sc_an_star(struct sc_frame *f, const struct sc_ast_expr *x, uint32_t *ret_n, const struct sc_column ***ret) {
    uint32_t n = 0, total = f->from ? f->from->n : 0;
    struct sc_source first = {0};
    SC_TRY(x->plan_id ? sc_an_dataframe_star(f, x, &first) : sc_an_keys_below(f, &x->name, &first));
    const struct sc_column **cols = SC_NEW_N(f->an->a, const struct sc_column *, (size_t)first.n + total);
    SC_TRY_ALLOC(cols);
    /* t.* shows the keys that JOIN … USING hid as well, before the rest */
    for (; n < first.n; n++) cols[n] = &first.cols[n];
    for (int pass = x->name.n ? 0 : 1; pass < 2 && !x->plan_id; pass++)
        for (uint32_t i = 0; i < total; i++) {
            const struct sc_column *c = &f->from->cols[i];
            if (!c->time_window && !c->origin && c->hidden == (pass == 0) && (!x->name.n || sc_an_qualified(f->an, c, x->name.parts, x->name.n))) cols[n++] = c;
        }
    if (!n && x->name.n) return no_star(f, x);
    if (x->more && x->more->pattern.p) SC_TRY(fitting(f->an, x->more->pattern, cols, &n));
    SC_TRY(sc_an_except(f, x, cols, &n));
    for (uint32_t i = 0; i < n; i++) SC_TRY(sc_an_no_measure(f->an, cols[i], x->at));
    *ret_n = n;
    *ret = cols;
    return NULL;
}

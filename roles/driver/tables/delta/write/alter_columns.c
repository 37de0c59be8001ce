/* ALTER TABLE for columns and nested fields. No file is rewritten. */
#include "definition.h"
#include "rows.h"
#include "statistics.h"

static struct sc_error *check_unused(const struct sc_delta_transaction *t, const struct sc_delta_column *c) {
    return sc_delta_check_unused(t, c, SC_E_DELTA_CHECK_DEPENDS, SC_E_DELTA_GENERATED_DEPENDS);
}

static struct sc_error *require_struct(const struct sc_delta_transaction *t, const struct sc_delta_column *c) {
    return sc_delta_is_struct(c) ? NULL : SC_DELTA_COLUMN_ERR(t, NOT_A_STRUCT, c);
}

static struct sc_error *place(const struct sc_delta_transaction *t, struct sc_delta_column *c,
                              struct sc_ast_position position) {
    const struct sc_delta_columns all = c->parent->children;
    struct sc_str names;
    if (position.first)
        sc_delta_column_move(c, 0);
    if (!position.after.p)
        return NULL;
    const size_t at = sc_delta_position(all, sc_delta_child(t->a, c->parent, position.after));
    if (at < all.n) {
        sc_delta_column_move(c, at + (at < sc_delta_position(all, c)));
        return NULL;
    }
    SC_TRY(sc_delta_column_list(t->a, all, ", ", &names));
    return SC_ERR(FIELD_NOT_FOUND, {"fieldName", SC_DELTA_TEXT(position.after)}, {"fields", SC_DELTA_TEXT(names)});
}

/* ---- adding, dropping and renaming ---- */

static struct sc_error *declare(struct sc_delta_transaction *t, struct sc_delta_column *parent,
                                const struct sc_ast_column *from, struct sc_delta_column **ret) {
    if (sc_delta_child(t->a, parent, from->name))
        return SC_DELTA_ERR(t, FIELD_EXISTS, SC_DELTA_TEXT(from->name));
    if (from->default_value)
        return SC_DELTA_ERR(t, DEFAULT_ADDED, SC_DELTA_TEXT(from->name));
    if (sc_ast_column_beyond(from))
        return SC_DELTA_ERR(t, NOT_ALLOWED, SC_F("%s in ALTER TABLE ... COLUMNS", sc_ast_column_beyond(from)));
    return sc_delta_declare_column(t, parent, from, ret);
}

static bool has_not_null(const struct sc_delta_column *c) {
    SC_DELTA_EACH(child, c->children)
        if (has_not_null(child))
            return true;
    return !c->nullable;
}

static struct sc_error *add_column(struct sc_delta_transaction *t, const struct sc_ast_column *from,
                                   struct sc_delta_column **ret) {
    struct sc_delta_column *parent;
    SC_TRY(sc_delta_require_column(t, &from->parent, &parent));
    SC_TRY(require_struct(t, parent));
    SC_TRY(declare(t, parent, from, ret));
    return has_not_null(*ret) ? SC_DELTA_ERR(t, NOT_ALLOWED, "NOT NULL in an added column, which old rows lack")
                              : place(t, *ret, from->position);
}

static struct sc_error *drop_column(struct sc_delta_transaction *t, struct sc_delta_column *c) {
    if (!sc_delta_is_mapped(t))
        return SC_DELTA_COLUMN_ERR(t, DROP_COLUMN, c);
    SC_TRY(require_struct(t, c->parent));
    if (sc_delta_is_among(t->partition, c))
        return SC_DELTA_COLUMN_ERR(t, DROP_PARTITION_COLUMN, c);
    SC_DELTA_EACH(key, t->clustering)
        if (sc_delta_is_within(key, c))
            return SC_DELTA_COLUMN_ERR(t, DROP_CLUSTERING_COLUMN, key);
    if (c->parent->children.n == 1)
        return SC_DELTA_COLUMN_ERR(t, DROP_LAST_FIELD, c);
    SC_TRY(check_unused(t, c));
    sc_delta_column_remove(c);
    return NULL;
}

static struct sc_error *rename_column(struct sc_delta_transaction *t, struct sc_delta_column *c, struct sc_str name) {
    const struct sc_delta_column *other = sc_delta_child(t->a, c->parent, name);
    SC_TRY(require_struct(t, c->parent));
    if (other && other != c)
        return SC_DELTA_COLUMN_ERR(t, FIELD_EXISTS, other);
    if (!sc_delta_is_mapped(t))
        return SC_DELTA_COLUMN_ERR(t, RENAME_COLUMN, c);
    SC_TRY(check_unused(t, c));
    SC_TRY(sc_delta_set_text(t->a, &t->parameters, "oldColumnPath", sc_str_c(sc_delta_column_path(t->a, c))));
    sc_delta_column_rename(c, name);
    return NULL;
}

/* ---- ALTER COLUMN ---- */

static struct sc_error *change_type(struct sc_delta_transaction *t, struct sc_delta_column *c,
                                    const struct sc_type *to) {
    const struct sc_type *from = sc_delta_column_field(t->a, c, SC_DELTA_AS_DECLARED).type;
    const char *name = sc_delta_column_path(t->a, c);
    SC_TRY_ALLOC(from);
    const bool is_text = sc_type_is_string(from) && sc_type_is_string(to) && from->collation == to->collation;
    if (sc_type_eq(from, to))
        return NULL;
    if (from->n_fields)
        return SC_DELTA_ERR(t, NESTED_TYPE_CHANGE, name);
    if (!(is_text ? to->id == SC_T_STRING ||
                        (to->id == SC_T_VARCHAR && from->id != SC_T_STRING && to->length >= from->length)
                  : sc_up_casts(from, to)))
        return SC_ERR(CHANGE_COLUMN, {"table", t->table.path.p}, {"originName", name},
                      {"originType", sc_type_sql(t->a, from)}, {"newName", name}, {"newType", sc_type_sql(t->a, to)});
    if ((!is_text && from->id != SC_T_VOID && !sc_delta_may_widen(t, from, to)) ||
        sc_json_get(&c->metadata, SC_DELTA_GENERATION) || sc_json_get(&c->metadata, SC_DELTA_IDENTITY("step")))
        return SC_DELTA_ERR(t, CHANGE_TYPE, name, sc_type_sql(t->a, to));
    if (!is_text)
        SC_TRY(check_unused(t, c));
    return sc_delta_change_type(t, c, to);
}

static struct sc_error *set_not_null(struct sc_delta_transaction *t, struct sc_delta_column *c) {
    struct sc_str nulls;
    if (sc_delta_is_in_collection(c))
        return SC_DELTA_COLUMN_ERR(t, NESTED_NOT_NULL, c);
    SC_TRY(sc_delta_aggregate(t, SC_SQL_CALL(t->a, "count", sc_sql_true(t->a)),
                              SC_SQL_CALL(t->a, "isnull", sc_delta_value_of(t->a, c)), &nulls));
    c->nullable = false;
    return sc_str_eqc(nulls, "0") ? NULL : SC_DELTA_ERR(t, NEW_NOT_NULL, sc_delta_column_path(t->a, c), nulls.p);
}

/* Moves the high-water mark on to the first value of the sequence that no row is beyond. */
static struct sc_error *sync_identity(struct sc_delta_transaction *t, struct sc_delta_column *c) {
    const int64_t step = sc_json_get_integer(&c->metadata, SC_DELTA_IDENTITY("step"), 0),
                  start = sc_json_get_integer(&c->metadata, SC_DELTA_IDENTITY("start"), 1);
    int64_t mark = sc_json_get_integer(&c->metadata, SC_DELTA_IDENTITY("highWaterMark"), start);
    struct sc_str farthest;
    if (!step)
        return SC_DELTA_COLUMN_ERR(t, NOT_IDENTITY, c);
    SC_TRY(sc_delta_aggregate(t, SC_SQL_CALL(t->a, step > 0 ? "max" : "min", sc_delta_value_of(t->a, c)),
                              sc_sql_true(t->a), &farthest));
    if (!farthest.p)
        return NULL;
    const sc_i128 distance = (sc_i128)strtoll(farthest.p, NULL, 10) - mark;
    if (step > 0 ? distance < 0 : distance > 0)
        return NULL;
    if (__builtin_add_overflow(mark, (distance / step + (distance % step != 0)) * step, &mark))
        return SC_DELTA_COLUMN_ERR(t, IDENTITY_OVERFLOW, c);
    return sc_delta_set_number(t->a, &c->metadata, SC_DELTA_IDENTITY("highWaterMark"), mark);
}

static struct sc_error *change_column(struct sc_delta_transaction *t, struct sc_delta_column *c,
                                      const struct sc_ast_change *change) {
    const bool is_of_field = change->comment.p || change->position.first || change->position.after.p;
    if (change->sync_identity)
        return sync_identity(t, c);
    if (change->set_not_null)
        return set_not_null(t, c);
    if (change->default_value)
        return sc_delta_set_default(t, c, change->default_value);
    if (change->drop_default)
        return sc_delta_set_text(t->a, &c->metadata, SC_DELTA_DEFAULT, (struct sc_str){0});
    if (!is_of_field && !change->type && !change->drop_not_null)
        return SC_DELTA_ERR(t, NOT_ALLOWED, "ALTER COLUMN without TYPE, SET, DROP, COMMENT, FIRST or AFTER");
    c->nullable |= change->drop_not_null;
    if (is_of_field)
        SC_TRY(require_struct(t, c->parent));
    if (change->type)
        SC_TRY(change_type(t, c, change->type));
    if (change->comment.p)
        SC_TRY(sc_delta_set_text(t->a, &c->metadata, "comment", change->comment));
    return place(t, c, change->position);
}

/* ---- REPLACE COLUMNS ---- */

/* Fields are matched by name. Dropping one while adding another could be meant as a renaming, and is refused. */
static struct sc_error *replace_children(struct sc_delta_transaction *t, struct sc_delta_column *own,
                                         struct sc_delta_column *wanted) {
    const size_t n_before = own->children.n;
    for (size_t i = 0; i < wanted->children.n; i++) {
        struct sc_delta_column *given = wanted->children.v[i], *c = sc_delta_child(t->a, own, given->name);
        const struct sc_str comment = sc_json_get_text(&given->metadata, "comment");
        if (!c)
            SC_TRY(sc_delta_column_add(t->a, own, &(struct sc_field){given->name, given->type}, false, &c));
        if (sc_delta_position(own->children, c) < i)
            return SC_DELTA_COLUMN_ERR(t, DUPLICATE_COLUMNS, c);
        if ((c->nullable && !given->nullable) ||
            (c->children.n ? c->type->id != given->type->id : !sc_type_eq(c->type, given->type)))
            return SC_DELTA_COLUMN_ERR(t, REPLACE_COLUMNS, c);
        if (comment.p)
            SC_TRY(sc_delta_set_text(t->a, &c->metadata, "comment", comment));
        c->nullable = given->nullable;
        sc_delta_column_move(c, i);
        SC_TRY(replace_children(t, c, given));
    }
    while (own->children.n > wanted->children.n) {
        struct sc_delta_column *c = own->children.v[own->children.n - 1];
        SC_TRY(sc_delta_is_mapped(t) && own->children.n <= n_before ? drop_column(t, c)
                                                                    : SC_DELTA_COLUMN_ERR(t, REPLACE_COLUMNS, c));
    }
    return NULL;
}

static struct sc_error *replace_columns(struct sc_delta_transaction *t, const struct sc_ast_alter *s) {
    struct sc_delta_column *wanted = sc_delta_new_row(t->a), *c;
    SC_TRY_ALLOC(wanted);
    for (uint32_t i = 0; i < s->n_columns; i++)
        SC_TRY(declare(t, wanted, &s->columns[i], &c));
    SC_TRY(replace_children(t, t->row, wanted));
    return sc_delta_add_columns_parameter(t, "columns", t->row->children);
}

/* ---- the statement ---- */

static struct sc_error *alter_each(struct sc_delta_transaction *t, const struct sc_ast_alter *s) {
    struct sc_delta_columns altered = {0};
    struct sc_delta_column *c = NULL;
    for (uint32_t i = 0; i < s->n_columns; i++) {
        SC_TRY(sc_error_at(add_column(t, &s->columns[i], &c), s->columns[i].at));
        SC_TRY_ALLOC(sc_vec_push(t->a, &altered, c));
    }
    for (uint32_t i = 0; i < s->n_column_names; i++) {
        if (s->if_exists && !sc_delta_column_find(t->a, t->row, &s->column_names[i]))
            continue;
        SC_TRY(sc_delta_require_column(t, &s->column_names[i], &c));
        SC_TRY(s->action == SC_ALTER_COLUMN         ? change_column(t, c, &s->changes[i])
               : s->action == SC_ALTER_DROP_COLUMNS ? drop_column(t, c)
                                                    : rename_column(t, c, s->text));
        SC_TRY_ALLOC(sc_vec_push(t->a, &altered, c));
    }
    return sc_delta_add_columns_parameter(t, "columns", altered);
}

static bool is_dropped(const struct sc_delta_column *c) {
    return c->parent && (!sc_delta_is_among(c->parent->children, c) || is_dropped(c->parent));
}

static struct sc_error *respell_listed(struct sc_delta_transaction *t, struct sc_delta_columns listed) {
    struct sc_delta_columns kept = {listed.v};
    struct sc_str text;
    SC_DELTA_EACH(c, listed)
        if (!is_dropped(c))
            kept.v[kept.n++] = c;
    SC_TRY(sc_delta_column_list(t->a, kept, ",", &text));
    return sc_delta_set_text(t->a, &t->properties, SC_DELTA_STATISTICS_COLUMNS, text);
}

struct sc_error *sc_delta_alter_columns(struct sc_delta_transaction *t) {
    static const char *const operations[] = {[SC_ALTER_ADD_COLUMNS] = "ADD COLUMNS",
                                             [SC_ALTER_DROP_COLUMNS] = "DROP COLUMNS",
                                             [SC_ALTER_RENAME_COLUMN] = "RENAME COLUMN",
                                             [SC_ALTER_REPLACE_COLUMNS] = "REPLACE COLUMNS",
                                             [SC_ALTER_COLUMN] = "CHANGE COLUMN"};
    const struct sc_ast_alter *s = t->change->alter;
    struct sc_delta_columns listed;
    if (s->action >= SC_COUNTOF(operations) || !operations[s->action])
        return SC_DELTA_ERR(t, NOT_ALLOWED, "this form of ALTER TABLE");
    t->operation = s->action == SC_ALTER_COLUMN && s->n_column_names > 1 ? "CHANGE COLUMNS" : operations[s->action];
    SC_TRY(sc_delta_listed_columns(t, &listed));
    SC_TRY(s->action == SC_ALTER_REPLACE_COLUMNS ? replace_columns(t, s) : alter_each(t, s));
    return listed.n && sc_delta_is_mapped(t) ? respell_listed(t, listed) : NULL;
}

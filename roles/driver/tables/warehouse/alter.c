/* ALTER TABLE: a new description takes the place of the old one. */
#include "base/names/name.h"
#include "private.h"
#include "roles/common/formats/scan/folders.h"
#include "roles/common/plan/table_formats.h"
#include "roles/common/value/datetime/zone.h"

struct alter {
    struct sc_run *x;
    const struct sc_ast_alter *s;
    const struct sc_table *old;
    struct sc_table t; /* as it will be */
};

static struct sc_error *store(struct sc_run *x, const struct sc_table *t) {
    return sc_run_store(x, t, true, false);
}

static const char *quoted(struct sc_arena *a, struct sc_str name) {
    return sc_arena_printf(a, "`" SC_STR_FMT "`", SC_STR_ARG(name));
}

static struct sc_error *cannot(const struct alter *c, const char *operation) {
    return SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(c->x->a, c->old)}, {"operation", operation});
}

/* ---- columns ---- */

/* The columns, to be written, with room for more; of files that nobody declared as they are now. */
static struct sc_error *own_columns(struct alter *c, uint32_t more) {
    const struct sc_table_column *v;
    uint32_t n;
    SC_TRY(sc_run_table_columns(c->x, c->old, &v, &n));
    SC_TRY_ALLOC(c->t.columns = SC_NEW_N(c->x->a, struct sc_table_column, (size_t)n + more));
    if (n)
        memcpy(c->t.columns, v, n * sizeof *v);
    c->t.n_columns = n;
    return NULL;
}

static struct sc_error *find_column(struct alter *c, const struct sc_ast_name *name, struct sc_table_column **ret) {
    const char *all = "";
    for (uint32_t i = 0; i < c->t.n_columns; i++) {
        *ret = &c->t.columns[i];
        if (name->n == 1 && sc_names_match(SC_NAMES(c->t.columns, c->t.n_columns, name), i, name->parts[0]))
            return NULL;
        SC_TRY_ALLOC(
            all = sc_arena_printf(c->x->a, "%s%s`" SC_STR_FMT "`", all, i ? ", " : "", SC_STR_ARG((*ret)->name)));
    }
    return sc_error_at(SC_ERR(COLUMN_NOT_FOUND,
                              {"objectName", quoted(c->x->a, name->n ? name->parts[name->n - 1] : SC_STR(""))},
                              {"proposal", all}),
                       name->at);
}

/* Behind those that stand in files, before those that stand in the names of folders. */
static struct sc_error *add_columns(struct alter *c) {
    const struct sc_ast_alter *s = c->s;
    struct sc_table_column *outer;
    SC_TRY(own_columns(c, s->n_columns));
    for (uint32_t i = 0; i < s->n_columns; i++) {
        if (!s->columns[i].parent.n)
            continue;
        SC_TRY(find_column(c, &s->columns[i].parent, &outer));
        return cannot(c, "ADD COLUMN with a qualified name");
    }
    for (uint32_t i = 0; i < s->n_columns; i++) {
        const struct sc_ast_column *from = &s->columns[i];
        uint32_t at = c->t.n_columns - c->t.n_partition;
        for (uint32_t k = 0; k < c->t.n_columns; k++)
            if (sc_name_lower_eq(c->t.columns[k].name, from->name))
                return sc_error_at(SC_ERR(COLUMN_EXISTS, {"columnName", quoted(c->x->a, from->name)}), from->at);
        if (from->not_null)
            return sc_error_at(SC_ERR(NOT_NULL_ADDED), from->at);
        if (sc_ast_column_beyond(from))
            return cannot(c, sc_ast_column_beyond(from));
        memmove(&c->t.columns[at + 1], &c->t.columns[at], c->t.n_partition * sizeof *c->t.columns);
        c->t.columns[at] = (struct sc_table_column){from->name, from->type, true, from->comment};
        SC_TRY(sc_run_collate(c->x->a, c->old->collation, &c->t.columns[at].type));
        if (from->default_value) {
            SC_TRY(sc_run_default(c->x, "ALTER TABLE ADD COLUMNS", from->name, from->type, from->default_value,
                                  &c->t.columns[at].default_sql));
            bool is_simple;
            SC_TRY(sc_run_existence_default(c->x, from, &c->t.columns[at].missing, &is_simple));
            if (!is_simple)
                return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "ADD COLUMN with a default of this type"});
        }
        c->t.n_columns++;
    }
    SC_TRY(sc_run_check_types(c->x, &c->t));
    return store(c->x, &c->t);
}

static struct sc_error *change_column(struct alter *c, const struct sc_ast_statement *st) {
    const struct sc_ast_change *to = c->s->changes;
    const bool moves = to->position.first || to->position.after.p;
    struct sc_table_column *col = NULL;
    if (to->sync_identity)
        return cannot(c, "SYNC IDENTITY");
    if (!to->type && !to->comment.p && !to->set_not_null && !to->drop_not_null && !moves && !to->drop_default &&
        !to->default_value)
        return sc_error_at(
            SC_ERR(OPERATION_NOT_ALLOWED,
                   {"message", "ALTER TABLE … CHANGE COLUMN must specify TYPE, SET, DROP, COMMENT, FIRST or AFTER"}),
            st->at);
    SC_TRY(own_columns(c, 0));
    SC_TRY(find_column(c, &c->s->column_names[0], &col));
    if (c->s->n_column_names > 1)
        return cannot(c, "ALTER COLUMN of several columns");
    if (moves)
        return cannot(c, "ALTER COLUMN ... FIRST | AFTER");
    if (to->set_not_null || to->drop_not_null)
        return cannot(c, to->set_not_null ? "ALTER COLUMN ... SET NOT NULL" : "ALTER COLUMN ... DROP NOT NULL");
    if (col >= c->t.columns + c->t.n_columns - c->t.n_partition)
        return sc_error_at(SC_ERR(ALTER_PARTITION_COLUMN, {"tableName", sc_table_name(c->x->a, c->old)},
                                  {"columnName", quoted(c->x->a, col->name)}),
                           st->at);
    bool renamed = to->new_name.n && !sc_name_lower_eq(to->new_name, col->name);
    bool text = to->type && to->type->id == SC_T_STRING &&
                col->type->id == SC_T_STRING; /* another collation changes nothing in the files */
    if (text && !renamed)
        col->type = to->type;
    if (renamed || (to->type && !sc_type_eq(to->type, col->type))) {
        const char *was = sc_type_sql(c->x->a, col->type), *is = sc_type_sql(c->x->a, to->type);
        return sc_error_at(SC_ERR(CHANGE_COLUMN, {"table", sc_table_name(c->x->a, c->old)},
                                  {"originName", quoted(c->x->a, col->name)},
                                  {"originType", SC_F("\"%s\"", was ? was : "")},
                                  {"newName", quoted(c->x->a, renamed ? to->new_name : col->name)},
                                  {"newType", SC_F("\"%s\"", is ? is : "")}),
                           st->at);
    }
    if (to->comment.p)
        col->comment = to->comment;
    if (to->drop_default)
        col->default_sql = (struct sc_str){0};
    if (to->default_value)
        SC_TRY(sc_run_default(c->x, "ALTER TABLE ALTER COLUMN", col->name, col->type, to->default_value,
                              &col->default_sql));
    return store(c->x, &c->t);
}

/* DROP COLUMN and RENAME COLUMN: a mistyped name is told first. */
static struct sc_error *keeps_columns(struct alter *c, const char *operation) {
    struct sc_table_column *col;
    SC_TRY(own_columns(c, 0));
    for (uint32_t i = 0; i < c->s->n_column_names && !c->s->if_exists; i++)
        SC_TRY(find_column(c, &c->s->column_names[i], &col));
    return cannot(c, operation);
}

/* ---- the rest ---- */

/* SET SERDEPROPERTIES changes the options that the files are read with. */
static struct sc_error *set_options(struct alter *c) {
    uint32_t n = c->old->n_options;
    if (c->s->text.p && c->old->hive)
        return SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(c->x->a, c->old)},
                      {"operation", "SET SERDE; create a table with that SerDe over the same files"});
    if (c->s->text.p)
        return SC_ERR(ALTER_SERDE, {"tableName", sc_table_name(c->x->a, c->old)});
    SC_TRY_ALLOC(c->t.options = SC_NEW_N(c->x->a, struct sc_option, (size_t)n + c->s->n_options));
    if (n)
        memcpy(c->t.options, c->old->options, n * sizeof *c->t.options);
    for (uint32_t i = 0; i < c->s->n_options; i++) {
        uint32_t k = 0;
        while (k < n && !sc_str_eq(c->t.options[k].key, c->s->options[i].key))
            k++;
        c->t.options[k] = c->s->options[i];
        if (k == n)
            n++;
    }
    c->t.n_options = n;
    return store(c->x, &c->t);
}

/* As in Spark, registered partitions stay where they are. */
static struct sc_error *set_location(struct alter *c) {
    struct sc_lock *lock;
    SC_TRY(sc_directory_lock_to_write(&c->x->txn.locker, c->old->path, sc_table_recovery(c->old), &lock));
    c->x->reader.storage->unlock(c->x->reader.storage->self, lock);
    c->t.path = c->s->text;
    if (!c->t.path.n)
        return SC_ERR(EMPTY_LOCATION, {"location", ""});
    SC_TRY(sc_run_locate(c->x, &c->t.path));
    c->t.partitions.v = SC_NEW_N(c->x->a, struct sc_partition, c->t.partitions.n);
    SC_TRY_ALLOC(c->t.partitions.v);
    for (uint32_t i = 0; i < c->t.partitions.n; i++) {
        struct sc_str directory = sc_partition_directory(c->x->a, c->old, &c->old->partitions.v[i]);
        SC_TRY_ALLOC(directory.p);
        c->t.partitions.v[i] = sc_partition_at(&c->t, c->old->partitions.v[i].name, directory);
    }
    return store(c->x, &c->t);
}

static struct sc_error *alter_in_format(struct sc_run *x, const struct sc_ast_alter *s, const struct sc_table *t) {
    return s->action == SC_ALTER_SET_LOCATION && !s->n_parts && !sc_table_format_has(t->format, SC_TABLE_FIXED_LOCATION)
               ? sc_warehouse_relocate_in_format(x, t, s->text)
               : sc_run_alter_in_format(x, s, t);
}

struct sc_error *sc_warehouse_alter_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                          const struct sc_ast_statement *st, const char *operation) {
    const struct sc_ast_alter *s = &st->alter;
    struct alter c = {x, s, t, sc_table_borrow(t)};
    (void)ns;
    if (sc_table_format_of(x->s, t->format))
        return alter_in_format(x, s, t);
    switch (s->action) {
    case SC_ALTER_ADD_COLUMNS:
        return add_columns(&c);
    case SC_ALTER_COLUMN:
        return change_column(&c, st);
    case SC_ALTER_DROP_COLUMNS:
        return keeps_columns(&c, "DROP COLUMN");
    case SC_ALTER_RENAME_COLUMN:
        return keeps_columns(&c, "RENAME COLUMN");
    case SC_ALTER_SERDE:
        return set_options(&c);
    case SC_ALTER_REPLACE_COLUMNS:
        return cannot(&c, "REPLACE COLUMNS");
    case SC_ALTER_COMMENT:
        c.t.comment = s->text;
        break;
    case SC_ALTER_SET_PROPERTIES:
    case SC_ALTER_UNSET_PROPERTIES:
        SC_TRY(sc_run_alter_properties(x, s, &c.t.comment, &c.t.properties, &c.t.n_properties));
        break;
    case SC_ALTER_SET_LOCATION:
        if (sc_table_is_provided(t))
            return cannot(&c, "SET LOCATION");
        return s->n_parts ? sc_warehouse_alter_partitions(x, s, t, operation) : set_location(&c);
    case SC_ALTER_COLLATION: /* of columns to come */
        c.t.collation = s->collation;
        break;
    case SC_ALTER_CLUSTER:
        SC_TRY(sc_run_cluster_by(x, s->column_names, s->n_column_names, s->name.at, &c.t));
        break;
    case SC_ALTER_ADD_PARTITIONS:
    case SC_ALTER_DROP_PARTITIONS:
    case SC_ALTER_RENAME_PARTITION:
    case SC_ALTER_RECOVER:
        return sc_warehouse_alter_partitions(x, s, t, operation);
    default:
        return cannot(&c, operation);
    }
    return store(x, &c.t);
}

/* A schema as a tree that a transaction may change. It lies in the statement's arena; a NULL result is lack of memory
 * unless a function says otherwise. */
#ifndef SC_WRITE_COLUMNS_H
#define SC_WRITE_COLUMNS_H

#include "base/name_index.h"
#include "roles/driver/tables/delta/metadata.h"
#include "roles/driver/tables/snapshot/select.h"

/* Keys of a field's metadata. */
#define SC_DELTA_FIELD_ID "delta.columnMapping.id"
#define SC_DELTA_PHYSICAL_NAME "delta.columnMapping.physicalName"
#define SC_DELTA_GENERATION "delta.generationExpression"
#define SC_DELTA_IDENTITY(part) "delta.identity." part
#define SC_DELTA_DEFAULT "CURRENT_DEFAULT"

struct sc_delta_columns { /* as SC_VEC */
    struct sc_delta_column **v;
    size_t n, cap;
};

/* The row, a column, a field, or the element, key or value of a collection. */
struct sc_delta_column {
    struct sc_delta_column *parent;
    struct sc_str name;
    const struct sc_type *type; /* with children, only its ID counts; a user-defined type has none */
    bool nullable;
    struct sc_json_tree metadata; /* an object, with the comment */
    struct sc_delta_columns children;
    bool is_new;
    bool is_indexed; /* the log gets its statistics, or those of a field */
    /* While rows are written. */
    const struct sc_delta_column *source; /* in the tree of the query's columns; NULL: that lacks it */
    sc_sql value;                         /* of a column of that tree */
    struct sc_col_stats statistics;       /* of the file at hand */
    /* Private. */
    SC_VEC(struct sc_option) names;
    struct sc_hash_index by_name;
};

#define SC_DELTA_EACH(column, list)                                   \
    for (struct sc_delta_column * (column), **column##_at = (list).v; \
         (list).n && column##_at < (list).v + (list).n && ((column) = *column##_at, true); column##_at++)

/* The tree of a table. */
struct sc_error *sc_delta_columns_load(struct sc_arena *a, const struct sc_delta_metadata *m,
                                       struct sc_delta_column **ret);
struct sc_delta_column *sc_delta_new_row(struct sc_arena *a);
/* Appends a new child, without what other tables have left in its metadata. `is_declared`: NOT NULL counts. */
struct sc_error *sc_delta_column_add(struct sc_arena *a, struct sc_delta_column *parent, const struct sc_field *field,
                                     bool is_declared, struct sc_delta_column **ret);
void sc_delta_column_move(struct sc_delta_column *c, size_t to); /* among its siblings */
void sc_delta_column_remove(struct sc_delta_column *c);
void sc_delta_column_rename(struct sc_delta_column *c, struct sc_str name);

/* Case does not count. NULL: there is none. */
struct sc_delta_column *sc_delta_child(struct sc_arena *a, struct sc_delta_column *parent, struct sc_str name);
/* Whether a column before c in its struct has its name in any case. */
bool sc_delta_is_duplicate(struct sc_arena *a, const struct sc_delta_column *c);
struct sc_delta_column *sc_delta_column_find(struct sc_arena *a, struct sc_delta_column *row,
                                             const struct sc_ast_name *path);
size_t sc_delta_position(struct sc_delta_columns list, const struct sc_delta_column *c); /* list.n: it is not there */
static inline bool sc_delta_is_among(struct sc_delta_columns list, const struct sc_delta_column *c) {
    return sc_delta_position(list, c) < list.n;
}
bool sc_delta_is_within(const struct sc_delta_column *c, const struct sc_delta_column *outer); /* or is it */
static inline bool sc_delta_is_struct(const struct sc_delta_column *c) {
    return c->type->id == SC_T_STRUCT && !c->type->udt.n;
}
bool sc_delta_is_in_collection(const struct sc_delta_column *c);
/* All that lies below it, each before its children. */
struct sc_error *sc_delta_descendants(struct sc_arena *a, const struct sc_delta_column *c, struct sc_delta_columns *to);

const char *sc_delta_column_path(struct sc_arena *a, const struct sc_delta_column *c); /* a.`b c` */
struct sc_error *sc_delta_column_list(struct sc_arena *a, struct sc_delta_columns list, const char *separator,
                                      struct sc_str *ret); /* of such paths */
struct sc_str sc_delta_physical_name(const struct sc_delta_column *c);
struct sc_error *sc_delta_set_text(struct sc_arena *a, struct sc_json_tree *object, const char *key,
                                   struct sc_str text); /* .p NULL: removes it */
struct sc_error *sc_delta_set_number(struct sc_arena *a, struct sc_json_tree *object, const char *key, int64_t value);

enum sc_delta_form {
    SC_DELTA_AS_DECLARED, /* with NOT NULL, lengths and metadata */
    SC_DELTA_AS_LOGGED,   /* the same, with the lengths in the metadata of columns */
    SC_DELTA_AS_SIZED,    /* nullable, and without metadata or fields of the type VOID, which no file has */
    SC_DELTA_AS_ROWS,     /* the same without lengths */
    SC_DELTA_AS_STORED,   /* the same with physical names and field IDs */
};

struct sc_field sc_delta_column_field(struct sc_arena *a, const struct sc_delta_column *c,
                                      enum sc_delta_form form); /* .type NULL: lack of memory */

#endif

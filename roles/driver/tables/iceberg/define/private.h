/* What the files of this directory offer each other. The rules of define.h hold. */
#ifndef SC_ICEBERG_DEFINE_PRIVATE_H
#define SC_ICEBERG_DEFINE_PRIVATE_H

#include "define.h"
#include "roles/driver/compiler/parser/ast.h"

/* ICEBERG_OPERATION, with a reason in printf's format. */
#define SC_ICEBERG_REFUSE(t, ...) SC_ICEBERG_ERR((t), (t)->version.json.n ? "change" : "create", SC_F(__VA_ARGS__))

/* ---- fields.c ---- */

/* A copy of the current schema, to be changed and then stored. */
struct sc_error *sc_iceberg_draft_schema(const struct sc_iceberg_table *t, struct sc_iceberg_schema **ret);
/* New fields get the IDs of their namesakes below `old`, which may be NULL, or else new ones. */
struct sc_error *sc_iceberg_store_schema(struct sc_iceberg_table *t, struct sc_iceberg_schema *s,
                                         const struct sc_iceberg_field *old);
/* NULL if there is none. */
struct sc_iceberg_field *sc_iceberg_field_at(const struct sc_iceberg_schema *s, const struct sc_ast_name *name);
struct sc_iceberg_field *sc_iceberg_field_at_path(struct sc_arena *a, const struct sc_iceberg_schema *s,
                                                  struct sc_str path);
/* Each appends to parent's children. In the second, the field and all below it but map keys are optional. */
struct sc_error *sc_iceberg_declare_field(const struct sc_iceberg_table *t, struct sc_iceberg_field *parent,
                                          const struct sc_ast_column *c, struct sc_iceberg_field **ret);
struct sc_error *sc_iceberg_add_optional(struct sc_arena *a, struct sc_iceberg_field *parent,
                                         const struct sc_field *from);
struct sc_error *sc_iceberg_set_default(const struct sc_iceberg_table *t, struct sc_iceberg_field *f,
                                        const struct sc_ast_expr *value);

/* ---- columns.c ---- */

struct sc_error *sc_iceberg_alter_columns(struct sc_iceberg_table *t, const struct sc_ast_alter *s);

/* ---- terms.c: a transform of a field, as partition specs and sort orders have them ---- */

struct sc_iceberg_term {
    struct sc_transform transform;
    const struct sc_iceberg_field *source;
};

/* Of the current schema; an error unless the transform applies to the field. */
struct sc_error *sc_iceberg_term_of(const struct sc_iceberg_table *t, const struct sc_ast_expr *e,
                                    struct sc_iceberg_term *ret);
struct sc_error *sc_iceberg_column_term(const struct sc_iceberg_table *t, struct sc_str column,
                                        struct sc_transform transform, struct sc_iceberg_term *ret);
/* The results are NUL-terminated, in `a`; NULL: no memory. */
const char *sc_iceberg_transform_name(struct sc_arena *a, struct sc_transform transform);            /* bucket[4] */
const char *sc_iceberg_term_name(struct sc_arena *a, struct sc_iceberg_term term, bool shows_width); /* id_bucket_4 */
const char *sc_iceberg_term_sql(struct sc_arena *a, struct sc_iceberg_term term);                    /* bucket(4, id) */
/* Of a field of a spec or an order, whatever its transform and source are. */
const char *sc_iceberg_stored_term_sql(struct sc_arena *a, const struct sc_iceberg_metadata *m,
                                       const struct sc_json_tree *field, bool is_of_order);

/* ---- specs.c ---- */

/* For a new table, or for a replaced one whose new schema is current. */
struct sc_error *sc_iceberg_define_spec(struct sc_iceberg_table *t, const struct sc_ast_create *c, bool is_new);
struct sc_error *sc_iceberg_alter_spec(struct sc_iceberg_table *t, const struct sc_ast_alter *s);

/* ---- properties.c ---- */

/* The value is checked. `format-version` upgrades the table, and is not stored. */
struct sc_error *sc_iceberg_set_property(struct sc_iceberg_table *t, struct sc_str key, struct sc_str value);
struct sc_error *sc_iceberg_unset_property(struct sc_iceberg_table *t, struct sc_str key);
/* Is it shown among the properties, or reserved for that, although it comes from other parts of the metadata? */
bool sc_iceberg_is_derived_property(struct sc_str key);
/* Properties that name a column follow its renaming, and go when it is dropped. */
struct sc_error *sc_iceberg_follow_columns(struct sc_iceberg_table *t, const struct sc_iceberg_schema *before);

#endif

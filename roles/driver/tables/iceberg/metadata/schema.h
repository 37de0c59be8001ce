/* Iceberg's schemas as trees that may be changed. Everything lies in the arena given. One thread for each tree.
 * https://iceberg.apache.org/spec/#schemas-and-data-types */
#ifndef SC_ICEBERG_SCHEMA_H
#define SC_ICEBERG_SCHEMA_H

#include "base/map.h"
#include "base/vec.h"
#include "document.h"
#include "roles/common/formats/snapshot/mapping.h"

#define SC_ICEBERG_DEPTH_MAX 50u /* of nested types */

struct sc_iceberg_fields { /* as SC_VEC */
    struct sc_iceberg_field **v;
    size_t n, cap;
};

/* A column, a nested field, a list's "element", a map's "key" or "value"; or the root, which is a struct. */
struct sc_iceberg_field {
    int32_t id;
    struct sc_str name, doc; /* NUL-terminated; doc.p NULL: none */
    bool is_required;
    struct sc_str type_name;    /* "long", "decimal(9, 2)", "struct", "list", "map"; NUL-terminated */
    const struct sc_type *type; /* the engine's, as of sc_iceberg_schema_finish; VOID if it has none */
    const struct sc_json_tree *initial_default, *write_default; /* may be NULL */
    struct sc_iceberg_field *parent;
    struct sc_iceberg_fields children;
};

struct sc_iceberg_schema {
    int32_t id;
    struct sc_iceberg_field root;
    SC_VEC(int32_t) identifier_ids;
    /* ---- as of sc_iceberg_schema_finish ---- */
    struct sc_schema columns;
    struct sc_map by_id;
    int32_t highest_id;
    const struct sc_iceberg_field *unsupported; /* the first whose type the engine lacks; may be NULL */
};

/* `path` names the metadata file in ICEBERG_METADATA. The result is finished. */
struct sc_error *sc_iceberg_schema_parse(struct sc_arena *a, const char *path, const struct sc_json_tree *json,
                                         struct sc_iceberg_schema **ret);
/* After a change. */
struct sc_error *sc_iceberg_schema_finish(struct sc_arena *a, const char *path, struct sc_iceberg_schema *s);
void sc_iceberg_schema_write(struct sc_arena *a, struct sc_buf *out, const struct sc_iceberg_schema *s);

/* Each is NULL if there is none. */
struct sc_iceberg_field *sc_iceberg_field_by_id(const struct sc_iceberg_schema *s, int64_t id);
/* An exact spelling wins over another case. */
struct sc_iceberg_field *sc_iceberg_child(const struct sc_iceberg_field *parent, struct sc_str name);

const char *sc_iceberg_field_path(struct sc_arena *a, const struct sc_iceberg_field *f); /* a.b; NULL: no memory */
bool sc_iceberg_is_in_collection(const struct sc_iceberg_field *f);

static inline bool sc_iceberg_is_uuid(const struct sc_iceberg_field *f) {
    return sc_str_eqc(f->type_name, "uuid");
}

uint32_t sc_iceberg_fixed_size(const struct sc_iceberg_field *f); /* bytes; 0: it has another type */

/* ---- convert.c ---- */

/* Appends a field of this type, without IDs, to parent's children. UNSUPPORTED_DATA_TYPE_FOR_DATASOURCE if Iceberg
 * lacks the type; COLUMN_ALREADY_EXISTS. */
struct sc_error *sc_iceberg_field_add(struct sc_arena *a, struct sc_iceberg_field *parent, const struct sc_field *from,
                                      struct sc_iceberg_field **ret);
/* Gives each field below `f` without an ID that of its namesake below `old` (may be NULL), or else ++*last_id. */
void sc_iceberg_assign_ids(struct sc_iceberg_field *f, const struct sc_iceberg_field *old, int32_t *last_id);
/* May a column of the first type become one of the second without rewriting files? */
bool sc_iceberg_promotes(const struct sc_iceberg_field *from, const struct sc_iceberg_field *to);

/* How files have f. For writing, physical names are the fields' own; for reading, they are their IDs as text.
 * `names` is the list of a name mapping that has f, or NULL. */
struct sc_error *sc_iceberg_mapping(struct sc_arena *a, const char *table, const struct sc_iceberg_field *f,
                                    const struct sc_json_tree *names, bool is_for_writing,
                                    struct sc_column_mapping *ret);
/* f's write default as an SQL expression; .p NULL: it has none. */
struct sc_error *sc_iceberg_default_sql(struct sc_arena *a, const char *table, const struct sc_iceberg_field *f,
                                        struct sc_str *ret);

#endif

/* Who ran the statement of a SQL execution, and what it read and changed. As in details.h, a string may be NULL and is
 * a user's text without secrets. Pure. */
#ifndef SC_METRICS_EVENT_STATEMENT_H
#define SC_METRICS_EVENT_STATEMENT_H

#include "base/buf.h"
#include "base/vec.h"

/* The bounds of a copy. */
#define SC_STATEMENT_READS_MAX 256u
#define SC_STATEMENT_CHANGES_MAX 1024u
#define SC_STATEMENT_NAME_BYTES_MAX ((size_t)4 << 10)      /* of each string but the statement's text */
#define SC_STATEMENT_TEXT_BYTES_MAX ((size_t)32 << 10)     /* of that */
#define SC_STATEMENT_OBJECTS_BYTES_MAX ((size_t)256 << 10) /* of the strings of all objects */

#define SC_STATEMENT_COMMITTED "committed"

enum sc_statement_field {
    SC_FIELD_TYPE, /* table, view, path, … */
    SC_FIELD_NAME,
    SC_FIELD_FORMAT,
    SC_FIELD_LOCATION,
    SC_FIELD_EXTERNAL_NAME, /* a database's table or query, or Kafka's topics */
    SC_FIELD_OPERATION,     /* this and the rest: only of a change */
    SC_FIELD_DETAIL,        /* a new name, or that of a procedure */
    SC_FIELD_OUTCOME,       /* committed, not committed, unchanged or unknown */
    SC_FIELD_COUNT
};

enum sc_statement_figure {
    SC_FIGURE_ROWS, /* this and the next two: written */
    SC_FIGURE_FILES,
    SC_FIGURE_BYTES,
    SC_FIGURE_INSERTED_ROWS,
    SC_FIGURE_UPDATED_ROWS,
    SC_FIGURE_DELETED_ROWS,
    SC_FIGURE_COUNT
};

struct sc_statement_object {
    const char *fields[SC_FIELD_COUNT];
    int64_t figures[SC_FIGURE_COUNT]; /* only of a change; negative: unknown */
    bool is_temporary;
};

struct sc_statement_info {
    const char *kind, *user, *text;
    const struct sc_statement_object *reads, *changes;
    uint32_t n_reads, n_changes;
    bool is_incomplete; /* objects are missing */
};

struct sc_statement_copy { /* zeroed at first */
    struct sc_statement_info info;
    SC_VEC(struct sc_statement_object) reads, changes;
    size_t objects_bytes;
};

/* Adds a statement, or a further step of the same action, in `a`. An object that is read again is listed once. The
 * kind is the latest, but a step without changes does not replace that of one with changes. What exceeds the bounds or
 * the memory is left out, and the copy is marked incomplete. */
void sc_statement_add(struct sc_arena *a, struct sc_statement_copy *to, const struct sc_statement_info *from);

/* The members of a JSON object, as the event log and the REST API have them. */
void sc_statement_put_json(struct sc_buf *out, const struct sc_statement_info *statement);
const char *sc_statement_field_name(enum sc_statement_field field);
const char *sc_statement_figure_name(enum sc_statement_figure figure);

#endif

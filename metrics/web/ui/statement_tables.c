/* What a statement has read and changed: in the list of queries, and on a query's page. */
#include "table.h"

#define FIELD(id) offsetof(struct sc_statement_object, fields[SC_FIELD_##id])

enum { MAX_LISTED_CHANGES = 3 };

static const char *label_of(const struct sc_statement_object *object) {
    static const enum sc_statement_field order[] = {SC_FIELD_NAME, SC_FIELD_EXTERNAL_NAME, SC_FIELD_LOCATION,
                                                    SC_FIELD_FORMAT};
    for (size_t i = 0; i < SC_COUNTOF(order); i++)
        if (object->fields[order[i]])
            return object->fields[order[i]];
    return object->fields[SC_FIELD_TYPE];
}

/* The rows that MERGE, UPDATE and DELETE write include those that they only copy, so their own figures come first. */
static void put_change_summary(struct sc_ui_view *v, const struct sc_statement_object *change) {
    static const char *const verbs[] = {"inserted", "updated", "deleted"};
    const int64_t rows = change->figures[SC_FIGURE_ROWS], *modified = &change->figures[SC_FIGURE_INSERTED_ROWS];
    const char *outcome = change->fields[SC_FIELD_OUTCOME];
    bool is_modification = false;
    sc_html(v->out, "<div>%.200s</div><div><small>%.40s", label_of(change), change->fields[SC_FIELD_OPERATION]);
    for (size_t i = 0; i < SC_COUNTOF(verbs); i++) {
        is_modification |= modified[i] >= 0;
        if (modified[i] > 0)
            sc_html(v->out, ", %s %s", SC_COUNT_TEXT((uint64_t)modified[i]), verbs[i]);
    }
    if (!is_modification && rows >= 0)
        sc_html(v->out, ", %s row%s", SC_COUNT_TEXT((uint64_t)rows), rows == 1 ? "" : "s");
    if (outcome && strcmp(outcome, SC_STATEMENT_COMMITTED) != 0)
        sc_html(v->out, " (%.40s)", outcome);
    sc_html(v->out, "</small></div>");
}

void sc_ui_changes_cell(struct sc_ui_view *v, const struct sc_statement_info *statement) {
    const uint32_t n = SC_MIN(statement->n_changes, (uint32_t)MAX_LISTED_CHANGES);
    sc_html(v->out, "<td class=\"w\">");
    for (uint32_t i = 0; i < n; i++)
        put_change_summary(v, &statement->changes[i]);
    if (n < statement->n_changes)
        sc_html(v->out, "<div><small>and %s more</small></div>", SC_COUNT_TEXT(statement->n_changes - n));
    sc_html(v->out, "</td>");
}

/* ---- the tables ---- */

static void put_type(struct sc_ui_view *v, const void *record) {
    const struct sc_statement_object *object = record;
    sc_html(v->out, "<td>%s%.40s</td>", object->is_temporary ? "temporary " : "", object->fields[SC_FIELD_TYPE]);
}

/* An unknown figure has an empty cell, and the key 0. */
#define FIGURE_COLUMN(name, id, unit)                                                                   \
    static uint64_t name##_key(const struct sc_ui_view *v, const void *record) {                        \
        const int64_t figure = ((const struct sc_statement_object *)record)->figures[SC_FIGURE_##id];   \
        (void)v;                                                                                        \
        return figure < 0 ? 0 : (uint64_t)figure + 1;                                                   \
    }                                                                                                   \
    static void put_##name(struct sc_ui_view *v, const void *record) {                                  \
        const uint64_t key = name##_key(v, record);                                                     \
        sc_html(v->out, "<td class=\"n\">%s</td>", key ? SC_AMOUNT_TEXT(SC_UNIT_##unit, key - 1) : ""); \
    }
FIGURE_COLUMN(rows, ROWS, COUNT)
FIGURE_COLUMN(files, FILES, COUNT)
FIGURE_COLUMN(bytes, BYTES, BYTES)
FIGURE_COLUMN(inserted, INSERTED_ROWS, COUNT)
FIGURE_COLUMN(updated, UPDATED_ROWS, COUNT)
FIGURE_COLUMN(deleted, DELETED_ROWS, COUNT)
#define FIGURE(title, name) \
    { title, SC_COLUMN_CUSTOM, .is_optional = true, .is_number = true, .cell = put_##name, .key = name##_key }

static void put_objects(struct sc_ui_view *v, const struct sc_ui_table *table,
                        const struct sc_statement_object *objects, uint32_t n) {
    struct sc_status_rows rows = {0};
    for (uint32_t i = 0; i < n; i++)
        sc_status_rows_add(&rows, i, &objects[i]);
    sc_ui_table(v, table, &rows);
}

void sc_ui_statement_tables(struct sc_ui_view *v, const struct sc_statement_info *statement) {
    enum { READ_COLUMNS = 5 };
    static const struct sc_ui_column columns[] = {
        {"Type", SC_COLUMN_CUSTOM, .cell = put_type},
        {"Name", SC_COLUMN_LONG_TEXT, FIELD(NAME), .is_optional = true},
        {"External name", SC_COLUMN_LONG_TEXT, FIELD(EXTERNAL_NAME), .is_optional = true},
        {"Format", SC_COLUMN_TEXT, FIELD(FORMAT), .is_optional = true},
        {"Location", SC_COLUMN_LONG_TEXT, FIELD(LOCATION), .is_optional = true},
        {"Operation", SC_COLUMN_TEXT, FIELD(OPERATION)},
        {"Detail", SC_COLUMN_LONG_TEXT, FIELD(DETAIL), .is_optional = true},
        {"Outcome", SC_COLUMN_TEXT, FIELD(OUTCOME)},
        FIGURE("Rows written", rows),
        FIGURE("Files", files),
        FIGURE("Size", bytes),
        FIGURE("Inserted", inserted),
        FIGURE("Updated", updated),
        FIGURE("Deleted", deleted),
    };
    const char *note = statement->is_incomplete ? "the record of this statement is incomplete" : NULL;
    put_objects(v, &(struct sc_ui_table){"changes", "Changes", note, .columns = columns, SC_COUNTOF(columns)},
                statement->changes, statement->n_changes);
    put_objects(v, &(struct sc_ui_table){"reads", "Reads", note, .columns = columns, READ_COLUMNS}, statement->reads,
                statement->n_reads);
}

/* A table of records that is sorted and paged on the server. The parameters NAME.sort (a column's title), NAME.desc and
 * NAME.page select what it shows. To add a column, add a row to the table's columns. */
#ifndef SC_METRICS_UI_TABLE_H
#define SC_METRICS_UI_TABLE_H

#include "view.h"

#define SC_UI_PAGE_ROWS 100u

/* What is at a column's offset in the record. */
enum sc_ui_column_type {
    SC_COLUMN_CUSTOM,       /* nothing: `cell` writes it, and `key` sorts it unless NULL */
    SC_COLUMN_TEXT,         /* char * */
    SC_COLUMN_LONG_TEXT,    /* char *, of which two lines are shown */
    SC_COLUMN_NUMBER,       /* uint32_t */
    SC_COLUMN_EXECUTOR,     /* uint32_t */
    SC_COLUMN_COUNT,        /* uint64_t */
    SC_COLUMN_BYTES,        /* uint64_t */
    SC_COLUMN_STATE,        /* struct sc_status_run */
    SC_COLUMN_START,        /* struct sc_status_run */
    SC_COLUMN_DURATION,     /* struct sc_status_run */
    SC_COLUMN_TIMELINE,     /* struct sc_status_run; shown if the view has a span */
    SC_COLUMN_TASK_TIME,    /* struct sc_task_totals */
    SC_COLUMN_MEASURE,      /* struct sc_task_totals */
    SC_COLUMN_TASK_MEASURE, /* the record is a task */
};

struct sc_ui_column {
    const char *title;
    enum sc_ui_column_type type;
    size_t offset;
    uint64_t measure;
    bool is_optional; /* hidden if it is 0 or NULL in every row, as a measure always is */
    bool is_number;   /* of a custom column: aligned to the right */
    bool has_bar;     /* aligned to the left, whatever its type */
    void (*cell)(struct sc_ui_view *v, const void *record); /* the whole <td> */
    uint64_t (*key)(const struct sc_ui_view *v, const void *record);
};

struct sc_ui_table {
    const char *name, *title;
    const char *note;  /* beside the title; NULL: the number of rows */
    const char *empty; /* shown if there are no rows; NULL: then nothing is shown */
    const struct sc_ui_column *columns;
    size_t n_columns; /* at most 64 */
};

/* Shows the rows in their order unless the request specifies another, and frees them. */
void sc_ui_table(struct sc_ui_view *v, const struct sc_ui_table *table, struct sc_status_rows *rows);

/* The records of a collection that are active, or finished, in descending order of id. */
struct sc_status_rows sc_ui_newest(const struct sc_collection *c, bool is_finished);

static inline enum sc_metric_unit sc_ui_unit(uint64_t measure) {
    return sc_task_metric_info((enum sc_task_metric)__builtin_ctzll(measure))->unit;
}

#endif

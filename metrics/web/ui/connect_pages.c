/* /connect/ and /sqlserver/, and session/ below each. */
#include "table.h"

#define SESSION(field) offsetof(struct sc_status_session, field)

static void put_id(struct sc_ui_view *v, const void *record) {
    const struct sc_status_session *session = record;
    sc_html(v->out, "<td><a href=\"%s/%s/session/?id=", v->base, sc_ui_sessions_path(v));
    sc_html_query_value(v->out, session->id);
    sc_html(v->out, "\">%s</a></td>", session->id);
}

static void put_state(struct sc_ui_view *v, const void *record) {
    const struct sc_status_session *session = record;
    bool is_closed = session->entry.is_finished;
    sc_page_badge(v->out, is_closed ? SC_TONE_PLAIN : SC_TONE_GOOD, is_closed ? "CLOSED" : "OPEN");
}

void sc_ui_sessions_page(struct sc_ui_view *v) {
    static const struct sc_ui_column columns[] = {
        {"Session", SC_COLUMN_CUSTOM, .cell = put_id},
        {"User", SC_COLUMN_TEXT, SESSION(user)},
        {"State", SC_COLUMN_STATE, SESSION(run), .cell = put_state},
        {"Started", SC_COLUMN_START, SESSION(run)},
        {"Duration", SC_COLUMN_DURATION, SESSION(run)},
        {"Queries", SC_COLUMN_COUNT, SESSION(n_executions)},
        {"Client", SC_COLUMN_TEXT, SESSION(address)},
    };
    const bool is_connect = v->tab == SC_TAB_CONNECT;
    const struct sc_ui_table table = {"sessions", is_connect ? "Spark Connect sessions" : "JDBC/ODBC sessions",
                                      NULL,       "No sessions.",
                                      columns,    SC_COUNTOF(columns) - is_connect};
    struct sc_status_rows sessions = sc_status_list_by_age(&v->status->sessions);
    sc_ui_begin(v, "Sessions", true);
    sc_ui_table(v, &table, &sessions);
}

void sc_ui_session_page(struct sc_ui_view *v) {
    const char *id = sc_http_query(v->request, "id");
    const struct sc_status_session *session = sc_collection_find(&v->status->sessions, sc_status_text_key(id));
    if (!session || !id) {
        sc_ui_error_page(v, 404, "Not found", "No retained session has the id that the parameter id specifies.");
        return;
    }
    const struct sc_collection *c = &v->status->executions;
    struct sc_status_rows executions = {0};
    for (const struct sc_status_execution *x = sc_collection_first(c); x; x = sc_collection_next(c, x))
        if (x->session && !strcmp(x->session, id))
            sc_status_rows_add(&executions, ~x->entry.key, x);
    sc_status_rows_sort(&executions);
    sc_ui_begin(v, "Session", !session->entry.is_finished);
    sc_ui_title(v, "Session", NULL, session->id);
    sc_ui_fact(v, "User", session->user);
    sc_ui_fact(v, "Started", SC_DATE_TEXT(sc_status_unix_ms(v->status, session->run.start)));
    sc_ui_fact(v, session->entry.is_finished ? "Closed after" : "Open for",
               SC_TIME_TEXT(sc_run_duration(&session->run, v->now)));
    sc_ui_fact(v, "Queries", SC_COUNT_TEXT(session->n_executions));
    sc_ui_title_end(v, NULL);
    sc_ui_execution_table(v, "queries", "Queries", &executions);
}

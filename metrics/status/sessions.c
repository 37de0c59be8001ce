#include "private.h"

void sc_status_session_started(struct sc_status *s, const struct sc_event *e) {
    if (!e->session_info)
        return;
    struct sc_collection *c = &s->sessions;
    uint64_t key = sc_status_text_key(e->session_info->id);
    struct sc_status_session *session = sc_collection_find(c, key);
    if (!session && !(session = sc_collection_add(c, key, sizeof *session)))
        return;
    sc_collection_set_finished(c, &session->entry, false);
    sc_run_begin(&session->run, e->at);
    sc_status_set_text(c, &session->entry, &session->id, e->session_info->id, MAX_NAME_BYTES);
    sc_status_set_text(c, &session->entry, &session->user, e->session_info->user, MAX_NAME_BYTES);
    sc_status_set_text(c, &session->entry, &session->address, e->session_info->address, MAX_NAME_BYTES);
    s->is_thrift_server |= e->session_info->address != NULL;
}

void sc_status_session_closed(struct sc_status *s, const struct sc_event *e) {
    if (!e->session_info)
        return;
    struct sc_status_session *session = sc_collection_find(&s->sessions, sc_status_text_key(e->session_info->id));
    if (!session)
        return;
    sc_run_end(&session->run, SC_RUN_SUCCEEDED, e->at);
    sc_collection_set_finished(&s->sessions, &session->entry, true);
}

void sc_status_delete_session(struct sc_status *s, void *record) {
    struct sc_status_session *session = record;
    free(session->id);
    free(session->user);
    free(session->address);
    sc_collection_delete(&s->sessions, &session->entry);
}

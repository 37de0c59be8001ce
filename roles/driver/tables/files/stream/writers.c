#include "writers.h"

#include "roles/common/storage/path.h"
#include "roles/common/value/text.h"

#define MARK "v1\n"

static struct sc_error *read_note(struct sc_sink_writers *w, int64_t entry, struct sc_arena *a,
                                  const struct sc_cancel *cancel) {
    struct sc_sink_note note = {.entry = entry};
    struct sc_str text;
    SC_TRY(sc_log_read(&w->log, SC_LOG_NAME(entry, false), a, cancel, &text));
    const char *space = sc_str_starts(text, SC_STR(MARK)) ? memchr(text.p, ' ', text.n) : NULL;
    const size_t at = space ? (size_t)(space - text.p) : 0;
    if (!space || !sc_parse_i64(sc_str_sub(text, at + 1, text.n), false, &note.batch_id) || note.batch_id < 0 ||
        note.batch_id == INT64_MAX)
        return sc_log_corrupt(&w->log, SC_LOG_NAME(entry, false), "it does not name a query and a batch");
    note.query_id = sc_str_sub(text, strlen(MARK), at);
    SC_TRY_ALLOC(sc_vec_push(a, &w->notes, note));
    return NULL;
}

struct sc_error *sc_sink_writers_open(struct sc_sink_writers *w, const struct sc_file_log *of, struct sc_arena *a,
                                      const struct sc_cancel *cancel) {
    struct sc_log_name *names;
    size_t n;
    *w = (struct sc_sink_writers){.log = of->log};
    SC_TRY_ALLOC((w->log.directory = sc_path_join(a, of->log.directory, SC_STR("_writers"))).p);
    SC_TRY(sc_log_make_directory(w->log.storage, w->log.directory));
    SC_TRY(sc_log_list(&w->log, a, &names, &n));
    for (size_t i = 0; i < n; i++)
        SC_TRY(names[i].batch_id > of->latest ? sc_log_remove(&w->log, SC_LOG_NAME(names[i].batch_id, false))
                                              : read_note(w, names[i].batch_id, a, cancel));
    return NULL;
}

static struct sc_sink_note *latest_note(const struct sc_sink_writers *w, const char *query_id) {
    for (size_t i = w->notes.n; i--;)
        if (sc_str_eqc(w->notes.v[i].query_id, query_id))
            return &w->notes.v[i];
    return NULL;
}

int64_t sc_sink_writers_latest(const struct sc_sink_writers *w, const char *query_id) {
    const struct sc_sink_note *note = latest_note(w, query_id);
    return note ? note->batch_id : -1;
}

struct sc_error *sc_sink_writers_add(struct sc_sink_writers *w, struct sc_file_log *to, const char *query_id,
                                     int64_t batch_id, const struct sc_logged_files *files, int64_t now_ms,
                                     struct sc_arena *a, struct sc_arena *scratch) {
    const struct sc_sink_note note = {to->latest + 1, batch_id, sc_str_c(query_id)};
    struct sc_sink_note *previous = latest_note(w, query_id);
    struct sc_buf text = {0};
    sc_put_fmt(&text, MARK "%s %" PRId64, query_id, batch_id);
    SC_TRY(sc_log_put(&w->log, SC_LOG_NAME(note.entry, false), &text));
    SC_TRY(sc_file_log_add(to, note.entry, files, now_ms, scratch));
    if (!previous) {
        SC_TRY_ALLOC(sc_vec_push(a, &w->notes, note));
        return NULL;
    }
    sc_error_free(sc_log_remove(&w->log, SC_LOG_NAME(previous->entry, false))); /* one that stays does no harm */
    *previous = note;
    return NULL;
}

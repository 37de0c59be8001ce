#include "replay.h"

#include "base/utf8.h"
#include "decoder.h"

enum {
    VALUES_MAX = 1 << 21,       /* of a line: parsed, each takes about 100 bytes */
    HEAD_BYTES_MAX = 128 << 20, /* within which an application starts */
};

struct reader {
    const struct sc_replay *replay;
    struct sc_replay_report *report;
    struct sc_log_decoder decoder;
    struct sc_buf line; /* one that spans chunks, or is being repaired */
    bool is_too_long;
    uint64_t n_bytes, n_invalid, n_too_large;
};

static SC_PRINTF(2, 3) void report_problem(struct reader *r, const char *format, ...) {
    if (r->report->problem[0])
        return;
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(r->report->problem, sizeof r->report->problem, format, arguments);
    va_end(arguments);
}

/* ---- lines ---- */

/* Writers put the event's name first, so most lines can be skipped without parsing. Empty if it is elsewhere. */
static struct sc_str peek_name(struct sc_str line) {
    const struct sc_str prefix = SC_STR("{\"Event\":\"");
    if (!sc_str_starts(line, prefix))
        return SC_STR("");
    const char *name = line.p + prefix.n, *quote = memchr(name, '"', line.n - prefix.n);
    return (struct sc_str){name, quote ? (size_t)(quote - name) : 0};
}

static bool has_too_many_values(struct sc_str line) {
    size_t n = 0;
    bool is_in_string = false;
    for (size_t i = 0; line.n > VALUES_MAX && i < line.n; i++) {
        char c = line.p[i];
        i += c == '\\';
        is_in_string ^= c == '"';
        n += !is_in_string && (c == ',' || c == '[' || c == '{');
    }
    return n > VALUES_MAX;
}

/* Does `text` begin with an escaped surrogate whose second digit is one of these? */
static bool has_surrogate(struct sc_str text, const char *digits) {
    return text.n >= 6 && sc_str_ieqc(sc_str_sub(text, 0, 3), "\\ud") && text.p[3] &&
           strchr(digits, sc_lower(text.p[3]));
}

/* Java strings may hold half a surrogate pair, as when Spark cuts a description short. jansson rejects that. */
static void put_valid_unicode(struct sc_buf *out, struct sc_str text) {
    for (size_t n; text.n; text = sc_str_sub(text, SC_MAX(n, (size_t)1), text.n)) {
        bool is_pair = has_surrogate(text, "89ab") && has_surrogate(sc_str_sub(text, 6, text.n), "cdef");
        bool is_half = !is_pair && has_surrogate(text, "89abcdef");
        n = is_pair ? 12 : is_half ? 6 : sc_str_starts(text, SC_STR("\\\\")) ? 2 : sc_utf8_char(text);
        if (is_half || !n)
            sc_put_u8(out, '?');
        else
            sc_put_bytes(out, text.p, n);
    }
}

static json_t *parse(struct sc_str line) {
    json_t *root = json_loadb(line.p, line.n, JSON_ALLOW_NUL, NULL);
    if (root)
        return root;
    struct sc_buf repaired = {0};
    put_valid_unicode(&repaired, line);
    if (!repaired.failed)
        root = json_loadb((const char *)repaired.p, repaired.n, JSON_ALLOW_NUL, NULL);
    sc_buf_free(&repaired);
    return root;
}

static struct sc_error *read_line(struct reader *r, struct sc_str line) {
    line = sc_str_trim(line);
    struct sc_str name = peek_name(line);
    /* A line that is cut short may be that of any event. */
    if (!line.n || (name.n && sc_str_ends(line, SC_STR("}")) && !sc_log_decoder_needs(&r->decoder, name)))
        return NULL;
    if (has_too_many_values(line)) {
        r->n_too_large++;
        return NULL;
    }
    json_t *root = parse(line);
    bool is_valid = sc_log_decode(&r->decoder, root);
    json_decref(root);
    r->n_invalid += !is_valid;
    return r->decoder.is_out_of_memory ? sc_error_no_memory() : NULL;
}

static struct sc_error *end_line(struct reader *r) {
    struct sc_str line = {(const char *)r->line.p, r->line.n};
    r->n_too_large += r->is_too_long;
    struct sc_error *e = r->is_too_long ? NULL : read_line(r, line);
    r->line.n = 0;
    r->is_too_long = false;
    return e;
}

static struct sc_error *read_chunk(struct reader *r, struct sc_str chunk) {
    r->n_bytes += chunk.n;
    while (chunk.n) {
        const char *newline = memchr(chunk.p, '\n', chunk.n);
        size_t n = newline ? (size_t)(newline - chunk.p) : chunk.n;
        r->is_too_long |= r->line.n + n > SC_LOG_LINE_BYTES_MAX;
        if (!r->is_too_long)
            sc_put_bytes(&r->line, chunk.p, n);
        if (r->line.failed)
            return sc_error_no_memory();
        if (newline)
            SC_TRY(end_line(r));
        chunk = sc_str_sub(chunk, n + 1, chunk.n);
    }
    return NULL;
}

/* ---- files ---- */

static bool has_enough(const struct reader *r, bool is_last) {
    if (!r->replay->is_summary)
        return false;
    if (!r->decoder.has_started)
        return r->n_bytes > HEAD_BYTES_MAX || (r->n_invalid && r->n_bytes > SC_LOG_LINE_BYTES_MAX / 64);
    return r->decoder.has_ended || !is_last || r->replay->log->is_in_progress;
}

static struct sc_error *read_input(struct reader *r, struct sc_log_input *input, const struct sc_log_file *file,
                                   bool is_last) {
    struct sc_str chunk;
    do {
        if (has_enough(r, is_last))
            return NULL;
        SC_TRY(sc_log_input_next(input, &chunk));
        SC_TRY(read_chunk(r, chunk));
    } while (chunk.n);
    uint64_t n_invalid = r->n_invalid;
    SC_TRY(end_line(r));
    bool is_truncated = sc_log_input_is_truncated(input) || r->n_invalid > n_invalid;
    r->n_invalid = n_invalid;
    if (is_truncated && !(is_last && r->replay->log->is_in_progress))
        report_problem(r, "The file " SC_STR_FMT " is truncated.", SC_STR_ARG(sc_log_base_name(file->path)));
    return NULL;
}

static struct sc_error *read_file(struct reader *r, const struct sc_log_file *file, bool is_last) {
    struct sc_log_input *input = NULL;
    struct sc_error *e = sc_log_input_open(r->replay->storage, file->path, file->codec, r->replay->cancel, &input);
    if (!e)
        e = read_input(r, input, file, is_last);
    sc_log_input_close(input);
    r->line.n = 0;
    r->is_too_long = false;
    if (!e || e->cls == SC_E_CANCELLED || e->cls == SC_E_OUT_OF_MEMORY)
        return e;
    char message[sizeof r->report->problem];
    sc_error_message(e, message, sizeof message);
    report_problem(r, "%s", message);
    r->report->may_be_transient |= e->cls != SC_E_FILE_CORRUPT;
    sc_error_free(e);
    return NULL;
}

static struct sc_error *read_files(struct reader *r) {
    const struct sc_logged_app *log = r->replay->log;
    uint64_t expected = 1;
    for (size_t i = 0; i < log->n_files; i++) {
        const struct sc_log_file *file = &log->files[i];
        bool is_last = i + 1 == log->n_files;
        if (file->index > expected && !file->is_compacted)
            report_problem(r, "The file " SC_LOG_EVENTS_PREFIX "%" PRIu64 " is missing.", expected);
        expected = file->index + 1;
        if (!has_enough(r, is_last))
            SC_TRY(read_file(r, file, is_last));
    }
    return NULL;
}

static void report_losses(struct reader *r) {
    const struct sc_logged_app *log = r->replay->log;
    if (r->n_invalid)
        report_problem(r, "Lines that are not valid events were skipped: %" PRIu64 ".", r->n_invalid);
    if (r->n_too_large)
        report_problem(r, "Events that are too large were skipped: %" PRIu64 ".", r->n_too_large);
    if (r->decoder.n_dropped)
        report_problem(r, "The driver dropped events because its storage was too slow: %" PRIu64 ".",
                       r->decoder.n_dropped);
    if (!r->decoder.has_ended && !log->is_in_progress)
        report_problem(r, "The log is truncated: it ends before its application does.");
    if (log->n_files && log->files[0].is_compacted)
        report_problem(r, "The log was compacted, which removed the jobs that had finished by then.");
}

struct sc_error *sc_log_replay(const struct sc_replay *replay, struct sc_replay_report *ret) {
    struct reader r = {replay, ret, {replay->on_event, replay->arg, replay->is_summary}};
    *ret = (struct sc_replay_report){0};
    struct sc_error *e = read_files(&r);
    report_losses(&r);
    snprintf(ret->attempt, sizeof ret->attempt, "%s", r.decoder.attempt);
    sc_log_decoder_free(&r.decoder);
    sc_buf_free(&r.line);
    return e;
}

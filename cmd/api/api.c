/* The public C API (include/sparkc.h) above a client's session. */
#include <errno.h>

#include "application.h"
#include "roles/driver/commit/protocol.h"
#include "statements.h"
#include "roles/common/column/arrow.h"
#include "roles/common/value/datetime/zone.h"

/* ---- errors: the library's error value, with its texts made when they are asked for ---- */

struct sparkc_error {
    struct sc_error *e;
    char *message;
};

/* Lack of memory must not hide that a statement may have committed. */
static const struct sparkc_error in_doubt = {NULL, "Out of memory. The statement may have committed; check that before you repeat it."};

static void give(sparkc_error **to, struct sc_error *e) {
    static struct sparkc_error no_memory;
    struct sparkc_error *r = to ? calloc(1, sizeof *r) : NULL;
    if (!r) {
        if (to) *to = sc_commit_is_reported(e) ? (struct sparkc_error *)(uintptr_t)&in_doubt : &no_memory;
        sc_error_free(e);
        return;
    }
    size_t n = sc_error_message(e, NULL, 0);
    r->e = e;
    r->message = malloc(n + 1);
    if (r->message) sc_error_message(e, r->message, n + 1);
    *to = r;
}

const char *sparkc_error_class(const sparkc_error *e) { return e->e ? sc_error_name(e->e) : e == &in_doubt ? "COMMIT_STATE_UNKNOWN" : "OUT_OF_MEMORY"; }
const char *sparkc_error_sqlstate(const sparkc_error *e) { return e->e ? sc_error_sqlstate(e->e) : e == &in_doubt ? "40003" : "53200"; }
const char *sparkc_error_message(const sparkc_error *e) { return e->message ? e->message : "Out of memory."; }

bool sparkc_error_place(const sparkc_error *e, size_t *start, size_t *stop) {
    if (!e->e || !e->e->at.set) return false;
    if (start) *start = e->e->at.start;
    if (stop) *stop = e->e->at.stop;
    return true;
}

void sparkc_error_free(sparkc_error *e) {
    if (!e || !e->e) return; /* the shared one has none */
    sc_error_free(e->e);
    free(e->message);
    free(e);
}

/* ---- sessions ---- */

struct sparkc_session {
    struct sc_client client;
    struct sc_cancel cancel;
};

sparkc_session *sc_api_session(struct sc_conf *conf, const char *name, const struct sc_cancel *cancel, struct sc_error **ret_error) {
    struct sparkc_session *s = calloc(1, sizeof *s);
    *ret_error = s ? NULL : sc_error_no_memory();
    if (!s) return NULL;
    s->client.conf = *conf;
    s->client.keeps_warnings = !cancel; /* only `sparkc submit` passes a token, and it owns stderr */
    s->cancel.parent = cancel;
    *conf = (struct sc_conf){0};
    *ret_error = sc_client_start(&s->client, name);
    if (!*ret_error) return s;
    sparkc_close(s);
    return NULL;
}

sparkc_session *sparkc_open(const char *const *settings, sparkc_error **error) {
    struct sc_conf conf = {0};
    struct sc_error *e = NULL;
    for (size_t i = 0; settings && settings[i] && !e; i += 2) {
        if (!settings[i + 1]) {
            e = SC_ERR(INVALID_ARGUMENT, {"what", settings[i]}, {"reason", "the setting has no value"});
            break;
        }
        e = sc_conf_set(&conf, sc_str_c(settings[i]), sc_str_c(settings[i + 1]), "sparkc_open");
    }
    struct sparkc_session *s = e ? NULL : sc_api_session(&conf, "sparkc", NULL, &e);
    sc_conf_free(&conf);
    if (e) give(error, e);
    return s;
}

const char *sparkc_next_warning(sparkc_session *s) {
    return sc_warnings_next(s->client.warnings);
}

void sparkc_cancel(sparkc_session *s) { sc_cancel_set(&s->cancel, SC_CANCEL_USER); }

void sparkc_close(sparkc_session *s) {
    if (!s) return;
    sc_client_stop(&s->client, false);
    free(s);
}

/* ---- rows ---- */

struct stream {
    struct sparkc_session *session;
    struct sc_result *result;
    char *error;
};

static int stream_fail(struct stream *s, struct sc_error *e) {
    size_t n = sc_error_message(e, NULL, 0);
    int code = e->cls == SC_E_OUT_OF_MEMORY ? ENOMEM : e->cls == SC_E_CANCELLED ? ECANCELED : EIO;
    free(s->error);
    s->error = malloc(n + 1);
    if (s->error) sc_error_message(e, s->error, n + 1);
    sc_error_free(e);
    return code;
}

/* Arrow knows tzdata's names and +HH:MM, but not Java's other spellings (GMT+8, +8, PST). An offset with seconds has no
 * spelling there and becomes UTC, which changes no value. */
static struct sc_error *arrow_zone_name(struct sc_arena *a, const char *session_zone, const char **ret) {
    const struct sc_zone *zone;
    SC_TRY(sc_zone_load(a, sc_str_c(session_zone ? session_zone : "UTC"), &zone));
    *ret = zone ? sc_zone_id(zone) : "UTC";
    const char *sign = strpbrk(*ret, "+-");
    if (!sign || sign[1] < '0' || sign[1] > '9' || strchr(*ret, '/')) /* a name, such as NZ-CHAT or Etc/GMT+8 */
        return NULL;
    int32_t offset_s = sc_zone_at(zone, 0).offset_s;
    int32_t minutes = abs(offset_s) / 60;
    *ret = "UTC";
    if (offset_s % 60 == 0)
        *ret = sc_arena_printf(a, "%c%02d:%02d", offset_s < 0 ? '-' : '+', minutes / 60, minutes % 60);
    return *ret ? NULL : sc_error_no_memory();
}

static int stream_schema(struct ArrowArrayStream *a, struct ArrowSchema *out) {
    struct stream *s = a->private_data;
    const char *zone = sc_conf_str(sc_session_conf(s->session->client.session), SC_K_TIME_ZONE);
    struct sc_arena scratch = {0};
    struct sc_error *e = arrow_zone_name(&scratch, zone, &zone);
    if (!e)
        e = sc_arrow_schema(sc_result_schema(s->result), zone, out);
    sc_arena_free(&scratch);
    return e ? stream_fail(s, e) : 0;
}

static int stream_next(struct ArrowArrayStream *a, struct ArrowArray *out) {
    struct stream *s = a->private_data;
    const struct sc_batch *b = NULL;
    struct sc_error *e = sc_result_next(s->result, &b);
    if (!e && b) e = sc_arrow_array(sc_result_schema(s->result), b, out);
    if (!e && !b) out->release = NULL; /* the end */
    return e ? stream_fail(s, e) : 0;
}

static const char *stream_error(struct ArrowArrayStream *a) { return ((struct stream *)a->private_data)->error; }

static void stream_release(struct ArrowArrayStream *a) {
    struct stream *s = a->private_data;
    sc_result_free(s->result);
    free(s->error);
    free(s);
    a->release = NULL;
}

/* Before the first statement runs, since the error must not follow its commit. A syntax error is left to the run. */
static struct sc_error *check_single(sparkc_session *s, struct sc_str text) {
    const char *semicolon = memchr(text.p, ';', text.n);
    struct sc_arena scratch = {0};
    struct sc_ast_statement *tree;
    size_t end = text.n;
    if (!semicolon || !semicolon[strspn(semicolon, " \t\r\n;")]) return NULL;
    struct sc_error *e = sc_session_parse(s->client.session, &scratch, text, 0, &tree, &end);
    sc_arena_free(&scratch);
    if (e && e->fixed) return e;
    sc_error_free(e);
    if (e || !text.p[end + strspn(text.p + end, " \t\r\n;")]) return NULL;
    return SC_ERR(INVALID_ARGUMENT, {"what", "sparkc_sql"}, {"reason", "expected a single statement, but more text follows it"});
}

bool sparkc_sql(sparkc_session *s, const char *statement, struct ArrowArrayStream *rows, sparkc_error **error) {
    struct stream *r = calloc(1, sizeof *r);
    size_t end, n = strlen(statement);
    struct sc_error *e = r ? NULL : sc_error_no_memory();
    atomic_store(&s->cancel.why, SC_CANCEL_NONE); /* an earlier cancellation is over */
    if (!e) e = check_single(s, (struct sc_str){statement, n});
    if (!e) e = sc_session_run(s->client.session, (struct sc_str){statement, n}, 0, &s->cancel, &r->result, &end);
    if (e) {
        free(r);
        give(error, e);
        return false;
    }
    r->session = s;
    *rows = (struct ArrowArrayStream){stream_schema, stream_next, stream_error, stream_release, r};
    return true;
}

#include "logs.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "metrics/web/ui/page.h"
#include "roles/common/proto/web_url.h"
#include "roles/common/proto/submission.h"
#include "roles/common/shuffle/shuffle_files.h"

#define DEFAULT_BYTES ((int64_t)100 << 10)
#define MAX_BYTES ((int64_t)1 << 20)
#define TAIL INT64_MIN /* the offset of the last bytes */

struct log_request {
    const char *work_dir;
    char id[64];
    int64_t executor_id; /* or SC_LOG_OF_DRIVER */
    const char *log_type;
    char path[128]; /* below the work directory */
    int64_t offset, length;
};

struct excerpt {
    int64_t start, file_bytes;
    struct sc_buf text;
};

/* ---- the request ---- */

static struct sc_error *invalid(const char *name, const char *reason) {
    return SC_ERR(INVALID_ARGUMENT, {"what", name}, {"reason", reason});
}

/* Leaves *ret alone if the parameter is absent. */
static struct sc_error *parse_integer(const struct sc_http_request *q, const char *name, int64_t least, int64_t *ret) {
    const char *text = sc_http_query(q, name);
    char *end = NULL;
    if (!text)
        return NULL;
    errno = 0;
    *ret = strtoll(text, &end, 10);
    if (end == text || *end || errno || *ret < least)
        return invalid(name, least ? "expected an integer" : "expected an integer that is not negative");
    return NULL;
}

static struct sc_error *parse_source(const struct sc_http_request *q, struct log_request *r) {
    const char *app = sc_http_query(q, "appId"), *driver = sc_http_query(q, "driverId");
    const char *type = sc_http_query(q, "logType");
    r->executor_id = SC_LOG_OF_DRIVER;
    SC_TRY(parse_integer(q, "executorId", 0, &r->executor_id));
    if (!app == !driver || !app != (r->executor_id == SC_LOG_OF_DRIVER))
        return invalid("The request", "specify either appId and executorId, or driverId");
    if (app ? !sc_app_id_ok(app) : !sc_submission_id_ok(driver))
        return invalid(app ? "appId" : "driverId", "it is not a valid ID");
    if (!type || (strcmp(type, "stdout") != 0 && strcmp(type, "stderr") != 0))
        return invalid("logType", "expected stdout or stderr");
    r->log_type = strcmp(type, "stdout") ? "stderr" : "stdout";
    snprintf(r->id, sizeof r->id, "%s", app ? app : driver);
    snprintf(r->path, sizeof r->path, "%s%s/%s", r->id, app ? SC_F("/%" PRId64, r->executor_id) : "", r->log_type);
    return NULL;
}

static struct sc_error *parse_request(const struct sc_http_request *q, struct log_request *r) {
    r->offset = TAIL;
    r->length = DEFAULT_BYTES;
    SC_TRY(parse_source(q, r));
    SC_TRY(parse_integer(q, "offset", TAIL + 1, &r->offset));
    SC_TRY(parse_integer(q, "byteLength", 0, &r->length));
    r->length = SC_MIN(r->length, MAX_BYTES);
    return NULL;
}

/* ---- reading ---- */

/* One component at a time, since O_NOFOLLOW covers only the last. -1 with errno on failure. */
static int open_below(const char *directory, const char *path) {
    int fd = open(directory, O_PATH | O_DIRECTORY | O_CLOEXEC);
    while (fd >= 0 && *path) {
        const size_t n = strcspn(path, "/");
        const int kind = path[n] ? O_PATH | O_DIRECTORY : O_RDONLY | O_NONBLOCK | O_NOCTTY;
        const int next = openat(fd, SC_F("%.*s", (int)n, path), kind | O_NOFOLLOW | O_CLOEXEC);
        const int error = errno;
        close(fd);
        errno = error;
        fd = next;
        path += n + (path[n] == '/');
    }
    return fd;
}

static struct sc_error *unreadable(const struct log_request *r, const char *reason) {
    return SC_ERR(IO, {"action", "read the log"}, {"path", r->path}, {"reason", reason});
}

static struct sc_error *read_range(const struct log_request *r, int fd, struct excerpt *ret) {
    struct stat status;
    if (fstat(fd, &status))
        return unreadable(r, strerror(errno));
    if (!S_ISREG(status.st_mode) || status.st_nlink != 1)
        return unreadable(r, "it is a link or not a regular file");
    const int64_t wanted_start = r->offset == TAIL ? status.st_size - r->length : r->offset;
    ret->file_bytes = status.st_size;
    ret->start = SC_MIN(SC_MAX(wanted_start, (int64_t)0), ret->file_bytes);
    const size_t wanted = (size_t)SC_MIN(r->length, ret->file_bytes - ret->start);
    unsigned char *to = sc_buf_reserve(&ret->text, wanted + 1);
    SC_TRY_ALLOC(to);
    while (ret->text.n < wanted) {
        const ssize_t n = pread(fd, to + ret->text.n, wanted - ret->text.n, ret->start + (off_t)ret->text.n);
        if (n < 0 && errno != EINTR)
            return unreadable(r, strerror(errno));
        if (!n)
            break; /* it was truncated meanwhile */
        ret->text.n += n > 0 ? (size_t)n : 0;
    }
    return NULL;
}

static struct sc_error *read_excerpt(const struct log_request *r, struct excerpt *ret) {
    const int fd = open_below(r->work_dir, r->path);
    if (fd < 0 && errno == ENOENT)
        return SC_ERR(PATH_NOT_FOUND, {"path", SC_F("%s (it did not run on this worker, or has expired)", r->path)});
    if (fd < 0)
        return unreadable(r, errno == ELOOP || errno == ENOTDIR ? "its path has a symbolic link" : strerror(errno));
    struct sc_error *e = read_range(r, fd, ret);
    close(fd);
    return e;
}

/* ---- answers ---- */

static struct sc_error *finish_text(void *job, struct sc_http_response *ret) {
    const struct log_request *r = job;
    struct excerpt x = {0};
    struct sc_error *e = read_excerpt(r, &x);
    sc_put_fmt(&ret->body, "==== Bytes %" PRId64 "-%" PRId64 " of %" PRId64 " of %s ====\n", x.start,
               x.start + (int64_t)x.text.n, x.file_bytes, r->path);
    sc_put_bytes(&ret->body, x.text.p, x.text.n);
    sc_buf_free(&x.text);
    return e;
}

static void put_link(struct sc_buf *b, const struct log_request *r, const char *log_type, int64_t offset,
                     const char *label) {
    char url[SC_LOG_URL_CHARS];
    sc_put_fmt(b, "<a href=\"");
    sc_page_text(b, sc_str_c(sc_log_url(NULL, r->id, r->executor_id, log_type, url)));
    if (offset != TAIL)
        sc_put_fmt(b, "&amp;offset=%" PRId64, offset);
    sc_put_fmt(b, "&amp;byteLength=%" PRId64 "\">%s</a> · ", r->length, label);
}

static void put_navigation(struct sc_buf *b, const struct log_request *r, const struct excerpt *x) {
    const int64_t end = x->start + (int64_t)x->text.n;
    const char *other = strcmp(r->log_type, "stdout") ? "stdout" : "stderr";
    sc_put_fmt(b, "<p>Bytes %" PRId64 " to %" PRId64 " of %" PRId64 " · ", x->start, end, x->file_bytes);
    if (x->start) {
        put_link(b, r, r->log_type, 0, "Start");
        put_link(b, r, r->log_type, SC_MAX(x->start - r->length, (int64_t)0), "Previous");
    }
    if (end < x->file_bytes)
        put_link(b, r, r->log_type, end, "Next");
    if (r->offset != TAIL)
        put_link(b, r, r->log_type, TAIL, "Follow the end");
    put_link(b, r, other, TAIL, other);
    sc_put_fmt(b, "<a href=\"/\">Worker</a></p>\n");
}

static struct sc_error *finish_page(void *job, struct sc_http_response *ret) {
    const struct log_request *r = job;
    struct sc_buf *b = &ret->body;
    struct excerpt x = {0};
    struct sc_error *e = read_excerpt(r, &x);
    sc_page_begin(b, "log", r->path, SC_TONE_PLAIN, r->log_type);
    put_navigation(b, r, &x);
    sc_put_fmt(b, "<pre class=\"table\" style=\"padding:12px;white-space:pre-wrap;overflow-wrap:anywhere\">\n");
    sc_page_text(b, x.file_bytes ? (struct sc_str){(const char *)x.text.p, x.text.n} : SC_STR("(empty)"));
    sc_put_fmt(b, "</pre>\n");
    sc_page_end(b, false);
    sc_buf_free(&x.text);
    return e;
}

static struct sc_error *answer(void *work_dir, const struct sc_http_request *q, struct sc_http_response *ret) {
    const bool is_page = sc_str_starts(sc_str_c(q->path), SC_STR("/logPage"));
    struct log_request *r = ret->job = calloc(1, sizeof *r);
    SC_TRY_ALLOC(r);
    r->work_dir = work_dir;
    ret->finish = is_page ? finish_page : finish_text;
    if (is_page)
        ret->content_type = "text/html; charset=utf-8";
    return parse_request(q, r);
}

struct sc_error *sc_logs_serve(struct sc_http_server *server, const char *work_dir) {
    static const struct sc_http_route routes[] = {
        {"GET", "/log", answer, .confidential = true},
        {"GET", "/log/", answer, .confidential = true},
        {"GET", "/logPage", answer, .confidential = true},
        {"GET", "/logPage/", answer, .confidential = true},
    };
    return sc_http_add(server, routes, SC_COUNTOF(routes), (void *)(uintptr_t)work_dir);
}

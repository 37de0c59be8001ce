#include "call.h"

#include <time.h>

#include <math.h>

#define MAX_ANSWER_BYTES ((size_t)256 << 20)

struct sc_rest_call sc_rest_begin(const struct sc_http_request *request, struct sc_http_response *response) {
    response->content_type = "application/json";
    response->body.limit = MAX_ANSWER_BYTES;
    return (struct sc_rest_call){.request = request, .response = response, .out = &response->body};
}

struct sc_error *sc_rest_end(struct sc_rest_call *call) {
    if (!call->out->failed)
        return NULL;
    if (call->out->n < MAX_ANSWER_BYTES / 2)
        return sc_error_no_memory();
    sc_rest_refuse(call, 400, "The answer would exceed 256 MiB. Use details=false, or offset and length.");
    return NULL;
}

void sc_rest_refuse(struct sc_rest_call *call, unsigned status, const char *text) {
    sc_buf_free(call->out);
    call->response->status = status;
    call->response->content_type = "text/plain; charset=utf-8";
    sc_put_fmt(call->out, "%s", text);
}

bool sc_rest_flag(const struct sc_rest_call *call, const char *name, bool otherwise) {
    const char *text = sc_http_query(call->request, name);
    return text ? sc_str_ieqc(sc_str_c(text), "true") : otherwise;
}

/* Spark answers 404 where a parameter cannot be converted to its type. */
bool sc_rest_count(struct sc_rest_call *call, const char *name, uint64_t *value) {
    const char *text = sc_http_query(call->request, name);
    if (!text || sc_http_number(sc_str_c(text), value))
        return true;
    sc_rest_refuse(call, 404, SC_F("The parameter %s must be a non-negative integer.", name));
    return false;
}

static void refuse_choice(struct sc_rest_call *call, const char *name, const char *const *names, size_t n) {
    sc_rest_refuse(call, 404, SC_F("The parameter %s must be one of:", name));
    for (size_t i = 0; i < n; i++)
        sc_put_fmt(call->out, " %s", names[i]);
}

bool sc_rest_choices(struct sc_rest_call *call, const char *name, const char *const *names, size_t n, unsigned *ret) {
    *ret = 0;
    for (size_t a = 0; a < call->request->n_arguments; a++) {
        const struct sc_http_argument *argument = &call->request->arguments[a];
        if (strcmp(argument->name, name))
            continue;
        size_t i = 0;
        while (i < n && !sc_str_ieqc(sc_str_c(argument->value), names[i]))
            i++;
        if (i == n) {
            refuse_choice(call, name, names, n);
            return false;
        }
        *ret |= 1u << i;
    }
    *ret = *ret ? *ret : ~0u;
    return true;
}

bool sc_rest_read_quantiles(struct sc_rest_call *call, const char *otherwise, struct sc_rest_quantiles *ret) {
    const char *text = sc_http_query(call->request, "quantiles");
    text = text ? text : otherwise;
    for (ret->n = 0; ret->n < SC_REST_MAX_QUANTILES;) {
        char *end;
        double quantile = strtod(text, &end);
        if (end == text || (*end && *end != ',') || isnan(quantile) || quantile < 0 || quantile > 1)
            break;
        ret->items[ret->n++] = quantile;
        if (!*end)
            return true;
        text = end + 1;
    }
    sc_rest_refuse(call, 400, "The parameter quantiles must be at most 101 numbers from 0 to 1, separated by commas.");
    return false;
}

void sc_rest_date(struct sc_buf *out, const char *name, int64_t unix_ms) {
    int ms = (int)((unix_ms % 1000 + 1000) % 1000);
    time_t seconds = (time_t)(unix_ms / 1000 - (unix_ms % 1000 < 0));
    struct tm utc = {0};
    gmtime_r(&seconds, &utc);
    sc_json_literal(out, name,
                    SC_F("\"%04d-%02d-%02dT%02d:%02d:%02d.%03dGMT\"", utc.tm_year + 1900, utc.tm_mon + 1, utc.tm_mday,
                         utc.tm_hour, utc.tm_min, utc.tm_sec, ms));
}

void sc_rest_open_progress(struct sc_buf *out, struct sc_estimate estimate) {
    sc_json_open(out, "sparkcProgress", '{');
    sc_json_double(out, "shareDone", estimate.share);
    if (estimate.left_ms >= 0)
        sc_json_int(out, "timeLeft", estimate.left_ms);
}

void sc_rest_put_killed(struct sc_buf *out, uint64_t n_tasks) {
    sc_json_open(out, "killedTasksSummary", '{');
    if (n_tasks)
        sc_json_uint(out, "killed", n_tasks);
    sc_json_close(out, '}');
}

void sc_rest_time(struct sc_rest_call *call, const char *name, sc_ms at) {
    if (at != SC_TIME_UNKNOWN)
        sc_rest_date(call->out, name, sc_status_unix_ms(call->status, at));
}

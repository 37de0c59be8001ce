/* gRPC's health service, which load balancers and Kubernetes probe without a token. */
#include "roles/driver/app/app.h"
#include "service.h"

#define SERVICE_FIELD_TAG 0x0a /* of HealthCheckRequest: field 1, with a length */
#define STATUS_FIELD_TAG 0x08  /* of HealthCheckResponse: field 1, a varint */
enum serving_status { SERVING = 1, NOT_SERVING = 2 };

/* The request has a single field, and an empty name stands for the whole server. */
static bool names_this_server(struct sc_str request) {
    const struct sc_str name = sc_str_sub(request, 2, request.n);
    if (!request.n)
        return true;
    return request.n >= 2 && request.p[0] == SERVICE_FIELD_TAG && (uint8_t)request.p[1] == name.n &&
           (!name.n || sc_str_eqc(name, SC_CONNECT_SERVICE));
}

void sc_connect_check_health(struct sc_connect *c, const struct sc_call_stream *stream) {
    struct sc_str request = {0};
    struct sc_error *e = stream->read(stream->self, &request);
    const bool is_serving = !sc_cancelled(&c->shutdown) && !(c->options.app && sc_app_is_removed(c->options.app));
    const char response[] = {STATUS_FIELD_TAG, is_serving ? SERVING : NOT_SERVING};
    if (!e && names_this_server(request))
        e = stream->write(stream->self, &(struct sc_str){response, sizeof response}, 1);
    else if (!e)
        stream->set_status(stream->self, SC_GRPC_NOT_FOUND, "The only service is " SC_CONNECT_SERVICE ".", SC_STR(""));
    sc_error_free(e); /* the call is broken */
}

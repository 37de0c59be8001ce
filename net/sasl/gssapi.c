/* The mechanism GSSAPI (RFC 4752): a Kerberos context, then one wrapped exchange that chooses the security layer. */
#include "gss_library.h"
#include "private.h"

#define OFFER_BYTES 4 /* the bits of the protections, and the size of the largest message in 3 bytes */

struct state {
    struct sc_gss fn;
    gss_name_t server;
    gss_ctx_id_t context;
    bool is_established;
};

static struct sc_error *failure(const struct sc_sasl *s, OM_uint32 major, OM_uint32 minor) {
    const struct state *x = s->state;
    char reason[SC_GSS_REASON_CHARS];
    return sc_sasl_failure(s, sc_gss_reason(&x->fn, major, minor, x->is_established ? "connect again" : NULL, reason));
}

/* Releases `output`. */
static struct sc_error *take(const struct sc_sasl *s, OM_uint32 major, OM_uint32 minor, gss_buffer_desc *output,
                             struct sc_arena *a, struct sc_str *ret) {
    const struct state *x = s->state;
    bool is_ok = major == GSS_S_COMPLETE || major == GSS_S_CONTINUE_NEEDED; /* a replay is only "supplementary" */
    struct sc_error *e = is_ok ? sc_sasl_copy(a, output->value, output->length, ret) : failure(s, major, minor);
    (void)x->fn.gss_release_buffer(&minor, output);
    return e;
}

static struct sc_error *start(struct sc_sasl *s) {
    struct state *x = SC_NEW(&s->mem, struct state);
    const char *name = sc_arena_printf(&s->mem, "%s@%s", s->options.service, s->options.host);
    OM_uint32 minor = 0;
    if (!x || !name)
        return sc_error_no_memory();
    SC_TRY(sc_gss_load(&x->fn));
    s->state = x;
    gss_buffer_desc text = sc_gss_buffer(sc_str_c(name));
    OM_uint32 major = x->fn.gss_import_name(&minor, &text, sc_gss_oid(SC_GSS_SERVICE_NAME), &x->server);
    return major ? failure(s, major, minor) : NULL;
}

static struct sc_error *wrap(struct sc_sasl *s, struct sc_str plain, struct sc_arena *a, struct sc_str *ret) {
    const struct state *x = s->state;
    const int encrypts = s->is_complete && s->protection == SC_SASL_AUTH_CONF;
    gss_buffer_desc input = sc_gss_buffer(plain);
    gss_buffer_desc output = GSS_C_EMPTY_BUFFER;
    OM_uint32 minor = 0;
    int is_encrypted = 0;
    OM_uint32 major = x->fn.gss_wrap(&minor, x->context, encrypts, GSS_C_QOP_DEFAULT, &input, &is_encrypted, &output);
    SC_TRY(take(s, major, minor, &output, a, ret));
    return encrypts && !is_encrypted ? sc_sasl_failure(s, "the Kerberos context cannot encrypt") : NULL;
}

static struct sc_error *unwrap(struct sc_sasl *s, struct sc_str wrapped, struct sc_arena *a, struct sc_str *ret) {
    const struct state *x = s->state;
    gss_buffer_desc input = sc_gss_buffer(wrapped);
    gss_buffer_desc output = GSS_C_EMPTY_BUFFER;
    OM_uint32 minor = 0;
    int is_encrypted = 0;
    OM_uint32 major = x->fn.gss_unwrap(&minor, x->context, &input, &output, &is_encrypted, NULL);
    SC_TRY(take(s, major, minor, &output, a, ret));
    bool must_be_encrypted = s->is_complete && s->protection == SC_SASL_AUTH_CONF;
    return must_be_encrypted && !is_encrypted ? sc_sasl_failure(s, "it has sent a message without encryption") : NULL;
}

static struct sc_error *establish(struct sc_sasl *s, struct sc_str challenge, struct sc_arena *a, struct sc_str *ret) {
    const OM_uint32 wanted = GSS_C_MUTUAL_FLAG | GSS_C_SEQUENCE_FLAG | GSS_C_INTEG_FLAG | GSS_C_CONF_FLAG;
    struct state *x = s->state;
    gss_buffer_desc input = sc_gss_buffer(challenge);
    gss_buffer_desc output = GSS_C_EMPTY_BUFFER;
    OM_uint32 minor = 0;
    OM_uint32 granted = 0;
    OM_uint32 major =
        x->fn.gss_init_sec_context(&minor, GSS_C_NO_CREDENTIAL, &x->context, x->server, sc_gss_oid(SC_GSS_KERBEROS),
                                   wanted, 0, GSS_C_NO_CHANNEL_BINDINGS, &input, NULL, &output, &granted, NULL);
    SC_TRY(take(s, major, minor, &output, a, ret));
    x->is_established = major == GSS_S_COMPLETE;
    return x->is_established && !(granted & GSS_C_MUTUAL_FLAG) ? sc_sasl_failure(s, "it has not proved who it is")
                                                               : NULL;
}

static struct sc_error *choose_layer(struct sc_sasl *s, struct sc_str challenge, struct sc_arena *a,
                                     struct sc_str *ret) {
    const struct state *x = s->state;
    struct sc_str offer = SC_STR("");
    OM_uint32 minor = 0;
    OM_uint32 limit = 0;
    SC_TRY(unwrap(s, challenge, a, &offer));
    if (offer.n != OFFER_BYTES)
        return sc_sasl_failure(s, "its offer of security layers is not valid");
    const unsigned char *bytes = (const unsigned char *)offer.p;
    SC_TRY(sc_sasl_choose_protection(s, bytes[0]));
    const bool has_layer = s->protection != SC_SASL_AUTH;
    OM_uint32 major = x->fn.gss_wrap_size_limit(&minor, x->context, s->protection == SC_SASL_AUTH_CONF,
                                                GSS_C_QOP_DEFAULT, bytes[1] << 16 | bytes[2] << 8 | bytes[3], &limit);
    if (has_layer && (major || !limit))
        return sc_sasl_failure(s, "it accepts no protected message of any size");
    s->wrap_bytes_max = limit;
    const unsigned char size = has_layer ? 0xff : 0;
    const unsigned char choice[OFFER_BYTES] = {(unsigned char)s->protection, size, size, size};
    SC_TRY(wrap(s, (struct sc_str){(const char *)choice, sizeof choice}, a, ret));
    s->is_complete = true;
    return NULL;
}

static struct sc_error *step(struct sc_sasl *s, struct sc_str challenge, struct sc_arena *a, struct sc_str *ret) {
    const struct state *x = s->state;
    return x->is_established ? choose_layer(s, challenge, a, ret) : establish(s, challenge, a, ret);
}

static void end(struct sc_sasl *s) {
    struct state *x = s->state;
    OM_uint32 ignored = 0;
    (void)x->fn.gss_delete_sec_context(&ignored, &x->context, GSS_C_NO_BUFFER);
    (void)x->fn.gss_release_name(&ignored, &x->server);
}

const struct sc_sasl_methods sc_sasl_gssapi = {start, step, wrap, unwrap, end};

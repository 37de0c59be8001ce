/* The mechanism GSSAPI (RFC 4752): a Kerberos context, then one wrapped exchange that chooses the security layer. */
#include "gss_library.h"
#include "private.h"

#define OFFER_BYTES 4 /* the bits of the protections, and the size of the largest message in 3 bytes */

struct state {
    struct sc_gss fn;
    gss_name_t server;
    gss_ctx_id_t context;
    bool is_established;
    /* Of a server: */
    gss_cred_id_t credential;
    const char *realm; /* with its @ */
    bool has_offered;
};

static struct sc_error *failure(const struct sc_sasl *s, OM_uint32 major, OM_uint32 minor) {
    const struct state *x = s->state;
    char reason[SC_GSS_REASON_CHARS];
    const char *remedy = *s->options.keytab ? "check the server's principal and keytab, and the client's ticket" : NULL;
    return sc_sasl_failure(s,
                           sc_gss_reason(&x->fn, major, minor, x->is_established ? "connect again" : remedy, reason));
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

/* Reads the peer's offer or choice, and sets the protection and the size of what is wrapped for it. */
static struct sc_error *read_layers(struct sc_sasl *s, struct sc_str wrapped, struct sc_arena *a) {
    const struct state *x = s->state;
    struct sc_str offer = SC_STR("");
    OM_uint32 minor = 0;
    OM_uint32 limit = 0;
    SC_TRY(unwrap(s, wrapped, a, &offer));
    if (offer.n < OFFER_BYTES || (offer.n > OFFER_BYTES && !s->client))
        return sc_sasl_failure(s, "its offer of security layers is not valid");
    const struct sc_str acts_as = sc_str_sub(offer, OFFER_BYTES, offer.n);
    if (acts_as.n && !sc_str_eqc(acts_as, s->client) && !sc_str_eq(acts_as, s->client_name))
        return sc_sasl_failure(s, "it asks to act as another user, which is not supported");
    const unsigned char *bytes = (const unsigned char *)offer.p;
    SC_TRY(sc_sasl_choose_protection(s, bytes[0]));
    OM_uint32 major = x->fn.gss_wrap_size_limit(&minor, x->context, s->protection == SC_SASL_AUTH_CONF,
                                                GSS_C_QOP_DEFAULT, bytes[1] << 16 | bytes[2] << 8 | bytes[3], &limit);
    if (s->protection != SC_SASL_AUTH && (major || !limit))
        return sc_sasl_failure(s, "it accepts no protected message of any size");
    s->wrap_bytes_max = limit;
    return NULL;
}

static struct sc_error *choose_layer(struct sc_sasl *s, struct sc_str challenge, struct sc_arena *a,
                                     struct sc_str *ret) {
    SC_TRY(read_layers(s, challenge, a));
    const unsigned char size = s->protection != SC_SASL_AUTH ? 0xff : 0;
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
    (void)x->fn.gss_release_cred(&ignored, &x->credential);
}

const struct sc_sasl_methods sc_sasl_gssapi = {start, step, wrap, unwrap, end};

/* ---- the server's side ---- */

/* Releases `name`. */
static struct sc_error *take_name(struct sc_sasl *s, gss_name_t *name, struct sc_str *ret) {
    const struct state *x = s->state;
    gss_buffer_desc text = GSS_C_EMPTY_BUFFER;
    OM_uint32 minor = 0;
    const OM_uint32 major = x->fn.gss_display_name(&minor, *name, &text, NULL);
    struct sc_error *e = take(s, major, minor, &text, &s->mem, ret);
    (void)x->fn.gss_release_name(&minor, name);
    return e;
}

static struct sc_error *start_server(struct sc_sasl *s) {
    struct state *x = SC_NEW(&s->mem, struct state);
    gss_key_value_element_desc keytab = {"keytab", s->options.keytab};
    gss_OID_desc mechanisms[] = {*sc_gss_oid(SC_GSS_KERBEROS), *sc_gss_oid(SC_GSS_SPNEGO)};
    gss_buffer_desc text = sc_gss_buffer(sc_str_c(s->options.principal));
    gss_name_t own = GSS_C_NO_NAME;
    struct sc_str principal = SC_STR("");
    OM_uint32 minor = 0;
    SC_TRY_ALLOC(x);
    SC_TRY(sc_gss_load(&x->fn));
    s->state = x;
    OM_uint32 major = x->fn.gss_import_name(&minor, &text, sc_gss_oid(SC_GSS_PRINCIPAL_NAME), &x->server);
    if (!major)
        major = x->fn.gss_acquire_cred_from(&minor, x->server, GSS_C_INDEFINITE,
                                            &(gss_OID_set_desc){SC_COUNTOF(mechanisms), mechanisms}, GSS_C_ACCEPT,
                                            &(gss_key_value_set_desc){1, &keytab}, &x->credential, NULL, NULL);
    if (!major)
        major = x->fn.gss_inquire_cred(&minor, x->credential, &own, NULL, NULL, NULL);
    if (major)
        return failure(s, major, minor);
    SC_TRY(take_name(s, &own, &principal));
    x->realm = principal.p + strcspn(principal.p, "@");
    return NULL;
}

/* Kerberos needs one token, so a mechanism that SPNEGO would negotiate in several is refused. */
static struct sc_error *accept_ticket(struct sc_sasl *s, struct sc_str token, struct sc_arena *a, struct sc_str *ret) {
    struct state *x = s->state;
    gss_buffer_desc input = sc_gss_buffer(token);
    gss_buffer_desc output = GSS_C_EMPTY_BUFFER;
    gss_name_t name = GSS_C_NO_NAME;
    struct sc_str client = SC_STR("");
    OM_uint32 minor = 0;
    OM_uint32 flags = 0;
    const OM_uint32 major =
        x->fn.gss_accept_sec_context(&minor, &x->context, x->credential, &input, GSS_C_NO_CHANNEL_BINDINGS, &name, NULL,
                                     &output, &flags, NULL, NULL);
    struct sc_error *e = take(s, major, minor, &output, a, ret);
    if (!e && major == GSS_S_COMPLETE)
        e = take_name(s, &name, &client);
    (void)x->fn.gss_release_name(&minor, &name);
    SC_TRY(e);
    if (!client.n || flags & GSS_C_ANON_FLAG || sc_str_starts(client, SC_STR("WELLKNOWN/ANONYMOUS@")))
        return sc_sasl_failure(s, "it has not sent the Kerberos ticket of a named principal");
    const bool is_own_realm = !strcmp(client.p + strcspn(client.p, "@"), x->realm);
    x->is_established = true;
    s->client = client.p;
    s->client_name = is_own_realm ? sc_str_sub(client, 0, strcspn(client.p, "/@")) : client;
    return NULL;
}

static struct sc_error *step_server(struct sc_sasl *s, struct sc_str response, struct sc_arena *a, struct sc_str *ret) {
    struct state *x = s->state;
    if (x->has_offered) {
        SC_TRY(read_layers(s, response, a));
        s->is_complete = true;
        return NULL;
    }
    if (!x->is_established)
        SC_TRY(accept_ticket(s, response, a, ret));
    if (ret->n || !s->options.protections) /* the client first checks who the server is; HTTP has no layers */
        return NULL;
    const unsigned char size = s->options.protections != SC_SASL_AUTH ? 0xff : 0;
    const unsigned char offer[OFFER_BYTES] = {(unsigned char)s->options.protections, size, size, size};
    x->has_offered = true;
    return wrap(s, (struct sc_str){(const char *)offer, sizeof offer}, a, ret);
}

const struct sc_sasl_methods sc_sasl_gssapi_server = {start_server, step_server, wrap, unwrap, end};

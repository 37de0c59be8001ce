/* The setting of vended.h is NAME=VALUE&…, percent-encoded, so that a view finds no variable to expand in a secret. */
#include <stddef.h>

#include "private.h"
#include "vended_client.h"

#define HEADER_PREFIX "header."
#define SIGNER_PREFIX "fs.s3a."
#define STAGED "staged"
#define FIELD(member) #member, offsetof(struct sc_vended_renewal, member)

static const struct {
    const char *name;
    size_t offset; /* of a string */
    bool is_required;
} fields[] = {
    {FIELD(catalog.name), true},
    {FIELD(catalog.uri), true},
    {FIELD(catalog.uri_setting), true},
    {FIELD(catalog.credential_settings), true},
    {FIELD(catalog.oauth.url)},
    {FIELD(catalog.oauth.client_id)},
    {FIELD(catalog.oauth.client_secret)},
    {FIELD(catalog.oauth.scope)},
    {FIELD(catalog.oauth.audience)},
    {FIELD(catalog.oauth.resource)},
    {FIELD(catalog.token)},
    {FIELD(catalog.basic.user)},
    {FIELD(catalog.basic.password)},
    {FIELD(catalog.aws.service)},
    {FIELD(catalog.aws.region)},
    {FIELD(catalog.aws.key_id)},
    {FIELD(catalog.aws.secret_key)},
    {FIELD(catalog.aws.session_token)},
    {FIELD(table_resource), true},
    {FIELD(credentials_resource)},
    {FIELD(delegation_header)},
    {FIELD(table_name), true},
    {FIELD(table_uuid)},
    {FIELD(table_location), true},
    {FIELD(path), true},
    {FIELD(properties.id)},
    {FIELD(properties.secret)},
    {FIELD(properties.token)},
    {FIELD(properties.expiry), true},
    {FIELD(first.id)},
    {FIELD(first.secret)},
    {FIELD(first.token)},
    {FIELD(first.expiry)},
};

static const char *field_of(const struct sc_vended_renewal *renewal, size_t i) {
    return *(const char *const *)(const void *)((const char *)renewal + fields[i].offset);
}

/* ---- writing ---- */

static void put_pair(struct sc_buf *out, const char *prefix, struct sc_str name, struct sc_str value) {
    sc_put_fmt(out, "%s%s", out->n ? "&" : "", prefix);
    sc_uri_put_encoded(out, name, sc_uri_is_unreserved);
    sc_put_u8(out, '=');
    sc_uri_put_encoded(out, value, sc_uri_is_unreserved);
}

/* In the view of a table, vended keys may have replaced those with which the user signs requests to the catalog. */
static void put_signer(struct sc_buf *out, const struct sc_web_service *s) {
    const struct sc_storage_view *view = sc_view_of(s->storage);
    if (!view || !s->aws.service || (s->aws.key_id && s->aws.region))
        return;
    for (size_t i = 0; i < view->n_settings; i++) {
        const struct sc_setting *own = &view->settings[i];
        if (sc_str_starts(own->key, SC_STR(SIGNER_PREFIX)) && !sc_str_starts(own->key, SC_STR(SIGNER_PREFIX "bucket.")))
            put_pair(out, "", own->key, own->value);
    }
}

const char *sc_vended_encode(struct sc_text *t, const struct sc_vended_renewal *renewal) {
    const struct sc_web_service *s = &renewal->catalog;
    struct sc_buf b = {0};
    for (size_t i = 0; i < SC_COUNTOF(fields); i++)
        if (field_of(renewal, i))
            put_pair(&b, "", sc_str_c(fields[i].name), sc_str_c(field_of(renewal, i)));
    if (renewal->is_staged)
        put_pair(&b, "", SC_STR(STAGED), SC_STR("true"));
    for (uint32_t i = 0; i < s->n_headers; i++)
        put_pair(&b, HEADER_PREFIX, s->headers[i].key, s->headers[i].value);
    put_signer(&b, s);
    return sc_text_take(t, &b).p;
}

/* ---- reading ---- */

/* False: it has no place for this. */
static bool take_pair(struct sc_text *t, struct sc_setting pair, struct sc_vended_client *to) {
    struct sc_web_service *s = &to->renewal.catalog;
    for (size_t i = 0; i < SC_COUNTOF(fields); i++) {
        if (sc_str_eqc(pair.key, fields[i].name)) {
            *(const char **)(void *)((char *)&to->renewal + fields[i].offset) = pair.value.p;
            return true;
        }
    }
    if (sc_str_starts(pair.key, SC_STR(SIGNER_PREFIX))) {
        t->failed |= !sc_vec_push(&t->mem, &to->signer, pair);
        return true;
    }
    if (sc_str_starts(pair.key, SC_STR(HEADER_PREFIX)) && s->n_headers < SC_WEB_SERVICE_HEADERS_MAX) {
        pair.key = sc_str_sub(pair.key, strlen(HEADER_PREFIX), pair.key.n);
        s->headers[s->n_headers++] = pair;
        return true;
    }
    to->renewal.is_staged |= sc_str_eqc(pair.key, STAGED);
    return sc_str_eqc(pair.key, STAGED);
}

static bool is_complete(const struct sc_vended_renewal *r) {
    const struct sc_web_service *s = &r->catalog;
    for (size_t i = 0; i < SC_COUNTOF(fields); i++)
        if (fields[i].is_required && !field_of(r, i))
            return false;
    return (r->first.id || r->first.token) && (r->properties.id || r->properties.token) &&
           !s->oauth.url == !s->oauth.client_secret && !s->basic.user == !s->basic.password &&
           !s->aws.key_id == !s->aws.secret_key;
}

bool sc_vended_decode(struct sc_text *t, const char *setting, struct sc_vended_client *ret) {
    struct sc_str rest = sc_str_c(setting);
    *ret = (struct sc_vended_client){.setting = setting};
    for (struct sc_str value, name; sc_text_next(&rest, '&', &value);) {
        if (!sc_text_next(&value, '=', &name))
            return false;
        if (!take_pair(t, (struct sc_setting){sc_text_decode(t, name, false), sc_text_decode(t, value, false)}, ret))
            return false;
    }
    return is_complete(&ret->renewal);
}

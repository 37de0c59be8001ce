#include "renewal.h"

#include "roles/common/conf/catalogs.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/serde/forms.h"

#define ACTION "use the credentials of"
#define GET_CREDENTIALS "GET /v1/{prefix}/namespaces/{namespace}/tables/{table}/credentials"

/* ---- whether ---- */

/* Anybody's "false" counts. Above all, a server cannot send the user's secret to executors against the user's will. */
static struct sc_error *is_enabled(const struct sc_iceberg_rest_loaded *l, const struct sc_iceberg_rest_credential *c,
                                   bool *ret) {
    const struct sc_iceberg_rest *r = l->rest;
    const char *option = SC_F("%srefresh-credentials-enabled", c->option_prefix);
    const char *own = sc_conf_get(&r->x->s->conf, SC_F(SC_CATALOG_PREFIX "%s.%s", r->catalog.name.p, option));
    const struct sc_str values[] = {sc_str_c(own), sc_iceberg_catalog_option(&r->catalog, option),
                                    sc_json_get_text(sc_json_get(l->result, "config"), option),
                                    sc_json_get_text(c->source, option)};
    *ret = true;
    for (size_t i = 0; i < SC_COUNTOF(values); i++) {
        const struct sc_str value = sc_str_trim(values[i]);
        if (sc_str_ieqc(value, "false"))
            *ret = false;
        else if (value.n && !sc_str_ieqc(value, "true"))
            return sc_iceberg_rest_invalid_option(r, SC_F("its option %s must be true or false", option));
    }
    return NULL;
}

/* The first of `names` that is there; NULL if none. */
static const char *property(struct sc_text *t, const struct sc_json_tree *properties, const char *names) {
    struct sc_str rest = sc_str_c(names);
    for (struct sc_str name; sc_text_next(&rest, ' ', &name);) {
        const struct sc_str value = sc_str_trim(sc_json_get_text(properties, sc_text_copy(t, name)));
        if (value.n)
            return sc_text_copy(t, value);
    }
    return NULL;
}

/* ---- where ---- */

static const char *named_endpoint(struct sc_text *t, const struct sc_iceberg_rest_loaded *l,
                                  const struct sc_iceberg_rest_credential *c, const char *option) {
    const char *endpoint = property(t, c->source, option);
    endpoint = endpoint ? endpoint : property(t, sc_json_get(l->result, "config"), option);
    return endpoint ? endpoint : sc_iceberg_rest_option(l->rest, option);
}

/* As a path below the catalog's origin; NULL if it is none. */
static const char *resolve(struct sc_text *t, const char *uri, const char *endpoint) {
    const struct sc_str origin = sc_uri_root(sc_str_c(uri)), named = sc_uri_root(sc_str_c(endpoint));
    for (const unsigned char *p = (const unsigned char *)endpoint; *p; p++)
        if (*p <= ' ' || *p >= 0x7f || strchr("#\\", *p))
            return NULL;
    if (!named.n)
        return sc_text_printf(t, "%s/%s", uri + origin.n, endpoint + (*endpoint == '/'));
    return sc_str_ieq(named, origin) && endpoint[named.n] ? endpoint + named.n : NULL;
}

static struct sc_error *locate(struct sc_text *t, const struct sc_iceberg_rest_loaded *l,
                               const struct sc_iceberg_rest_credential *c, struct sc_vended_renewal *to) {
    const struct sc_iceberg_rest *r = l->rest;
    const struct sc_str origin = sc_uri_root(sc_str_c(r->service.uri));
    const char *option = SC_F("%srefresh-credentials-endpoint", c->option_prefix);
    const char *endpoint = named_endpoint(t, l, c, option), *resource;
    SC_TRY(sc_iceberg_rest_resource(r, l->ns->name, "tables", &l->table->name, &resource));
    to->catalog = r->service;
    to->catalog.uri = sc_text_copy(t, origin);
    to->table_resource = sc_text_printf(t, "%s%s", r->service.uri + origin.n, resource);
    if (endpoint && !(to->credentials_resource = resolve(t, r->service.uri, endpoint)))
        sc_warn(r->x->reader.warner,
                "The %s of %s is not used, since it is not a URL of %s. Credentials are renewed at the catalog's uri.",
                option, to->table_name, r->service.name);
    if (!to->credentials_resource && sc_iceberg_rest_has_endpoint(r, GET_CREDENTIALS))
        to->credentials_resource = sc_text_printf(t, "%s/credentials", to->table_resource);
    to->delegation_header = sc_iceberg_rest_delegation(r).key.p;
    return NULL;
}

/* ---- the setting ---- */

static struct sc_error *add(struct sc_text *t, const struct sc_iceberg_rest_loaded *l,
                            const struct sc_iceberg_rest_credential *c, struct sc_iceberg_version *v) {
    const struct sc_json_tree *metadata = sc_json_get(l->result, "metadata");
    const struct sc_vended_parts *names = &c->properties;
    const char *key = sc_text_printf(t, SC_VENDED_RENEWAL_PREFIX "%s", c->key);
    struct sc_arena *a = l->rest->x->a;
    struct sc_vended_renewal renewal = {
        .table_name = sc_table_name(a, l->table),
        .table_uuid = property(t, metadata, "table-uuid"),
        .table_location = sc_text_copy(t, sc_json_get_text(metadata, "location")),
        .is_staged = v->staged.n > 0,
        .path = c->path,
        .properties = *names,
        .first = {property(t, c->source, names->id), property(t, c->source, names->secret),
                  property(t, c->source, names->token), property(t, c->source, names->expiry)}};
    const struct sc_vended_parts *first = &renewal.first;
    int64_t expires_us;
    SC_TRY_ALLOC(renewal.table_name);
    if (!sc_vended_parse_expiry(first->expiry, &expires_us))
        return sc_iceberg_rest_failure(
            l->rest, ACTION,
            SC_F("its %.*s is not a number of milliseconds", (int)strcspn(names->expiry, " "), names->expiry));
    const bool is_permanent = first->secret && !first->token && !expires_us;
    if (is_permanent || !(first->id || first->token) || sc_option_find(v->options, v->n_options, key))
        return NULL;
    SC_TRY(locate(t, l, c, &renewal));
    const struct sc_str value = sc_str_c(sc_vended_encode(t, &renewal));
    return t->failed ? sc_error_no_memory() : sc_options_append(a, &v->options, &v->n_options, sc_str_c(key), value);
}

struct sc_error *sc_iceberg_rest_add_renewal(const struct sc_iceberg_rest_loaded *loaded,
                                             const struct sc_iceberg_rest_credential *credential,
                                             struct sc_iceberg_version *v) {
    struct sc_text scratch = {0};
    bool renews;
    SC_TRY(is_enabled(loaded, credential, &renews));
    struct sc_error *e = renews ? add(&scratch, loaded, credential, v) : NULL;
    sc_arena_free(&scratch.mem);
    return e;
}

#include <time.h>

#include "net/http/client/crypto.h"
#include "s3.h"

static struct sc_error *hex_digest(struct sc_libraries *l, struct sc_text *t, struct sc_str bytes, const char **ret) {
    unsigned char digest[SC_SHA256_BYTES];
    SC_TRY(sc_sha256(l, bytes, digest));
    *ret = sc_text_hex(t, digest, sizeof digest);
    return NULL;
}

/* Each part is signed with the signature of the one before. */
static const char *chain_signature(struct sc_text *t, const char *secret, const char *const *parts, size_t n) {
    unsigned char signature[SC_SHA256_BYTES];
    struct sc_str key = sc_str_c(sc_text_printf(t, "AWS4%s", secret));
    for (size_t i = 0; i < n; i++) {
        sc_hmac_sha256(key, sc_str_c(parts[i]), signature);
        key = (struct sc_str){(const char *)signature, sizeof signature};
    }
    return sc_text_hex(t, signature, sizeof signature);
}

struct sc_error *sc_aws_sign(struct sc_libraries *l, struct sc_text *t, const struct sc_credential *key,
                             const struct sc_aws_scope *scope, struct sc_remote_request *request) {
    const time_t seconds = (time_t)(scope->time_us / 1000000);
    struct sc_buf headers = {0};
    struct sc_buf names = {0};
    const char *payload;
    const char *digest;
    struct tm parts;
    char stamp[32];
    (void)strftime(stamp, sizeof stamp, "%Y%m%dT%H%M%SZ", gmtime_r(&seconds, &parts));
    SC_TRY(hex_digest(l, t, (struct sc_str){request->body.bytes, (size_t)request->body.size}, &payload));
    sc_add_header(request, "host", scope->host);
    sc_add_header(request, "x-amz-content-sha256", payload);
    sc_add_header(request, "x-amz-date", sc_text_copy(t, sc_str_c(stamp)));
    sc_add_header(request, "x-amz-security-token", key->token);
    sc_sort_headers(request);
    for (uint32_t i = 0; i < request->n_headers; i++) {
        sc_put_fmt(&headers, "%s:%s\n", request->headers[i].name, request->headers[i].value);
        sc_put_fmt(&names, "%s%s", i ? ";" : "", request->headers[i].name);
    }
    const char *signed_names = sc_text_take(t, &names).p;
    const char *canonical =
        sc_text_printf(t, "%s\n%s\n%s\n%s\n%s\n%s", request->method, scope->resource, scope->query ? scope->query : "",
                       sc_text_take(t, &headers).p, signed_names, payload);
    SC_TRY(hex_digest(l, t, sc_str_c(canonical), &digest));
    const char *day = sc_text_printf(t, "%.8s", stamp);
    const char *validity = sc_text_printf(t, "%s/%s/%s/aws4_request", day, scope->region, scope->service);
    const char *const chain[] = {day, scope->region, scope->service, "aws4_request",
                                 sc_text_printf(t, "AWS4-HMAC-SHA256\n%s\n%s\n%s", stamp, validity, digest)};
    sc_add_header(request, "authorization",
                  sc_text_printf(t, "AWS4-HMAC-SHA256 Credential=%s/%s, SignedHeaders=%s, Signature=%s", key->id,
                                 validity, signed_names, chain_signature(t, key->secret, chain, SC_COUNTOF(chain))));
    return NULL;
}

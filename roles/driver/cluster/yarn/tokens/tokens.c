#include "tokens.h"

#include "base/remote.h"
#include "net/http/client/text.h"
#include "net/loop/loop.h"
#include "net/store/delegation.h"
#include "roles/driver/cluster/yarn/settings.h"

#define LIFE_MS_MAX (INT64_C(3650) * 24 * 3600 * 1000) /* can be added to the time */
#define ATTEMPTS 20                                    /* between the time of renewal and the expiry */
#define RETRY_MS_MIN 100
#define RETRY_MS_MAX 60000

static int64_t time_of_day_ms(void) {
    return sc_when(sc_system_clock()).of_day / 1000;
}

struct collection {
    const struct sc_yarn_staging *staging;
    const char *renewer;
    struct sc_map roots;
    SC_VEC(Hadoop__Credential *) tokens;
    int64_t life_ms; /* the shortest */
};

static struct sc_error *add_file_system(struct collection *x, struct sc_str path) {
    const struct sc_storage *storage = x->staging->storage;
    struct sc_arena *a = x->staging->arena;
    struct sc_delegation delegation;
    SC_TRY(storage->remote->qualify(storage->self, a, &path));
    const struct sc_str root = sc_uri_root(path);
    if (!root.n || sc_map_get(&x->roots, root))
        return NULL;
    if (!sc_map_put(a, &x->roots, root, x))
        return sc_error_no_memory();
    SC_TRY(sc_storage_delegate(storage, root, x->renewer, a, &delegation));
    if (!delegation.credential)
        return NULL;
    x->life_ms = SC_MIN(x->life_ms, delegation.life_ms);
    return sc_vec_push(a, &x->tokens, delegation.credential) ? NULL : sc_error_no_memory();
}

struct sc_error *sc_yarn_obtain_tokens(const struct sc_yarn_staging *s, const char *renewer, Sc__Yarn__Tokens **ret) {
    const int64_t began_ms = time_of_day_ms();
    struct collection x = {s, renewer, .life_ms = LIFE_MS_MAX};
    struct sc_yarn_renewal_settings settings;
    *ret = NULL;
    SC_TRY(sc_yarn_read_renewal(s->context->conf, &settings));
    SC_TRY(add_file_system(&x, sc_str_c(s->home)));
    SC_TRY(add_file_system(&x, SC_STR("/")));
    for (struct sc_str rest = sc_str_c(settings.file_systems), item; sc_text_next(&rest, ',', &item);)
        SC_TRY(add_file_system(&x, item));
    if (!x.tokens.n)
        return NULL;
    Sc__Yarn__Tokens *t = *ret = SC_NEW(s->arena, Sc__Yarn__Tokens);
    SC_TRY_ALLOC(t);
    sc__yarn__tokens__init(t);
    t->tokens = x.tokens.v;
    t->n_tokens = x.tokens.n;
    t->renew_at_ms = began_ms + (int64_t)(settings.ratio * (double)x.life_ms);
    t->expires_at_ms = began_ms + x.life_ms;
    return NULL;
}

struct sc_error *sc_yarn_publish_tokens(const struct sc_yarn_staging *s, const Sc__Yarn__Tokens *tokens) {
    const char *path = NULL;
    const struct sc_str bytes = sc_protobuf_pack(s->arena, &tokens->base);
    SC_TRY_ALLOC(bytes.p);
    return sc_yarn_write_secret(s, SC_YARN_TOKENS_NAME, bytes, &path);
}

sc_ms sc_yarn_tokens_due_ms(const Sc__Yarn__Tokens *tokens) {
    const int64_t now_ms = time_of_day_ms();
    return tokens->renew_at_ms > now_ms ? tokens->renew_at_ms - now_ms : 0;
}

sc_ms sc_yarn_tokens_retry_ms(const Sc__Yarn__Tokens *tokens) {
    const sc_ms share_ms = tokens->expires_at_ms / ATTEMPTS - tokens->renew_at_ms / ATTEMPTS;
    return SC_MIN(SC_MAX(share_ms, (sc_ms)RETRY_MS_MIN), (sc_ms)RETRY_MS_MAX);
}

/* Beside an executor: reads the tokens that the driver publishes, with the last ones, and puts them into the
 * container's credentials. Every process of the container reads those, so tasks that are running get them too. */
#include <poll.h>

#include "roles/driver/cluster/yarn/container.h"
#include "net/store/store.h"
#include "roles/driver/cluster/yarn/run.h"
#include "tokens.h"

#define FILE_BYTES_MAX ((uint64_t)1 << 20)
#define SLEEP_MS_MAX 60000

static struct sc_error *read_tokens(const struct sc_storage *storage, const char *path, struct sc_arena *a,
                                    Sc__Yarn__Tokens **ret) {
    struct sc_file *file;
    SC_TRY(storage->open(storage->self, sc_str_c(path), NULL, &file));
    const size_t n = (size_t)SC_MIN(storage->size(storage->self, file), FILE_BYTES_MAX);
    char *bytes = sc_arena_alloc(a, n);
    struct sc_error *e = bytes ? storage->read(storage->self, file, 0, bytes, n, NULL) : sc_error_no_memory();
    storage->close(storage->self, file);
    return e ? e : sc_hadoop_unpack(a, &sc__yarn__tokens__descriptor, (struct sc_str){bytes, n}, path, ret);
}

/* Updates the times in `known` if there are later tokens. */
static struct sc_error *refresh(const struct sc_storage *storage, const char *path, Sc__Yarn__Tokens *known) {
    struct sc_arena a = {0};
    Sc__Yarn__Tokens *found = NULL;
    struct sc_error *e = sc_ignore_not_found(read_tokens(storage, path, &a, &found));
    const bool is_new = found && found->renew_at_ms > known->renew_at_ms;
    if (is_new)
        e = sc_yarn_install_tokens(found);
    if (is_new && !e) {
        known->renew_at_ms = found->renew_at_ms;
        known->expires_at_ms = found->expires_at_ms;
    }
    sc_arena_free(&a);
    return e;
}

static void follow(const struct sc_storage *storage, const Sc__Yarn__ExecutorOrders *orders,
                   const struct sc_warner *warner) {
    for (Sc__Yarn__Tokens *known = orders->tokens;;) {
        char text[SC_WARNING_MAX_BYTES / 2];
        const sc_ms due_ms = sc_yarn_tokens_due_ms(known);
        struct sc_error *e = due_ms ? NULL : refresh(storage, orders->token_file, known);
        if (e) {
            sc_error_message(e, text, sizeof text);
            sc_warn(warner, "The executor has no new delegation tokens yet. %s", text);
        }
        sc_error_free(e);
        (void)poll(NULL, 0, (int)SC_MIN(SC_MAX(due_ms, sc_yarn_tokens_retry_ms(known)), (sc_ms)SLEEP_MS_MAX));
    }
}

static struct sc_error *run(struct sc_arena *a, struct sc_stores **stores, const struct sc_warner *warner) {
    Sc__Yarn__ExecutorOrders *orders = NULL;
    const struct sc_storage *storage = NULL;
    SC_TRY(sc_yarn_read_orders(a, &sc__yarn__executor_orders__descriptor, &orders, NULL));
    if (!orders || !orders->token_file || !orders->tokens)
        return SC_ERR(PROTOCOL, {"peer", "the container's credentials"}, {"reason", "they name no file of tokens"});
    SC_TRY(sc_yarn_open_storage(a, orders->storage_settings, orders->n_storage_settings, stores, &storage));
    follow(storage, orders, warner);
    return NULL;
}

struct sc_error *sc_yarn_tokens_run(const struct sc_warner *warner) {
    struct sc_arena a = {0};
    struct sc_stores *stores = NULL;
    struct sc_error *e = run(&a, &stores, warner);
    sc_stores_free(stores);
    sc_arena_free(&a);
    return e;
}

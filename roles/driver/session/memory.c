#include "memory.h"

#include "roles/driver/commit/protocol.h"

static bool take(struct sc_arena_bank *b, size_t bytes) {
    struct sc_statement_memory *m = SC_CONTAINER_OF(b, struct sc_statement_memory, bank);
    m->refused = m->refused || !m->driver->take(m->driver, bytes);
    if (!m->refused)
        m->held += bytes;
    return !m->refused;
}

static void give(struct sc_arena_bank *b, size_t bytes) {
    struct sc_statement_memory *m = SC_CONTAINER_OF(b, struct sc_statement_memory, bank);
    m->held -= bytes;
    m->driver->give(m->driver, bytes);
}

void sc_statement_memory_begin(struct sc_statement_memory *m, struct sc_arena_bank *driver, struct sc_arena *a) {
    *m = (struct sc_statement_memory){.bank = {.take = take, .give = give}, .driver = driver};
    if (driver)
        a->bank = &m->bank;
}

static void detach(struct sc_arena *a) {
    a->bank = NULL;
    for (struct sc_arena_child *c = a->children; c; c = c->next)
        detach(&c->arena);
}

void sc_statement_memory_end(struct sc_statement_memory *m, struct sc_arena *a) {
    detach(a);
    if (m->held)
        give(&m->bank, m->held);
}

struct sc_error *sc_statement_memory_check(const struct sc_arena *a, struct sc_error *e) {
    if (!a->bank || a->bank->take != take)
        return e;
    const struct sc_statement_memory *m = SC_CONTAINER_OF(a->bank, struct sc_statement_memory, bank);
    if (!m->refused || sc_commit_is_reported(e))
        return e;
    sc_error_free(e);
    return SC_ERR(DRIVER_MEMORY, {"usedBytes", SC_F("%zu", m->held)}, {"limitBytes", SC_F("%zu", m->driver->most)});
}

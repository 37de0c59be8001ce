/* Probing by the codes of a dictionary: what a key finds is looked up once for each of its values, not for each row. */
#include "join.h"

#define CODES_MAX 65536u /* values of a dictionary: what is known of them stays in the core's cache */

/* What is known of a value: nothing yet, that no build row has it, or the first row that does. */
#define UNKNOWN ((uintptr_t)0)
#define NOWHERE ((uintptr_t)1)

bool sc_join_codes_begin(struct sc_join_codes *c, const struct sc_vec *key) {
    if (key->form != SC_DICT || key->phys == SC_P_NONE || key->dict->n > CODES_MAX) return false;
    uint32_t n = key->dict->n;
    if (c->id == key->dict->id) return true;
    if (c->cap < n) {
        free(c->heads);
        c->cap = SC_MIN(SC_MAX(n * 2, 1024u), CODES_MAX);
        c->heads = malloc(c->cap * sizeof *c->heads);
        if (!c->heads) c->cap = 0;
    }
    c->id = c->heads ? key->dict->id : 0;
    if (c->heads) memset(c->heads, 0, n * sizeof *c->heads);
    return c->heads != NULL;
}

void sc_join_codes_free(struct sc_join_codes *c) {
    free(c->heads);
    *c = (struct sc_join_codes){0};
}

/* Looks up the values that rows sel[0 … n) are the first to have. */
static void learn(struct sc_join_codes *c, const struct sc_join_dir *d, const struct sc_join *j, const struct sc_vec *key, const uint32_t *sel, uint32_t n) {
    uint32_t fresh[SC_HASH_BLOCK_ROWS], rows[SC_HASH_BLOCK_ROWS];
    unsigned char *heads[SC_HASH_BLOCK_ROWS];
    for (uint32_t i = 0; i < n;) {
        uint32_t k = 0;
        for (; i < n && k < SC_HASH_BLOCK_ROWS; i++) {
            uintptr_t *head = &c->heads[key->codes[sel[i]]];
            fresh[k] = sel[i];
            k += *head == UNKNOWN;
            *head = *head == UNKNOWN ? NOWHERE : *head;
        }
        for (uint32_t found = sc_join_dir_look(d, j, key, fresh, k, rows, heads); found--;) c->heads[key->codes[rows[found]]] = (uintptr_t)heads[found];
    }
}

uint32_t sc_join_codes_look(struct sc_join_codes *c, const struct sc_join_dir *d, const struct sc_join *j, const struct sc_vec *key, const uint32_t *sel,
                            uint32_t n, uint32_t *rows, unsigned char **heads) {
    const uintptr_t *known = c->heads;
    uint32_t found = 0;
    bool unknown = false;
    for (uint32_t i = 0; i < n; i++) unknown |= known[key->codes[sel[i]]] == UNKNOWN;
    if (unknown) learn(c, d, j, key, sel, n);
    for (uint32_t i = 0; i < n; i++) {
        uintptr_t head = known[key->codes[sel[i]]];
        rows[found] = sel[i];
        heads[found] = (unsigned char *)head;
        found += head != NOWHERE;
    }
    return found;
}

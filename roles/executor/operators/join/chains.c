#include "chains.h"

#include "roles/common/column/sizes.h"

#define GROUP_MAX 1024u
#define LONG_ROWS 32u
#define KNOWN_BITS 13u
#define KNOWN_ROWS (1u << 19)

/* A chain is known by its second row, since the first may be a copy. A new one replaces what has its slot. */
struct sc_long_chains {
    struct long_chain {
        const unsigned char *second;
        uint32_t first, n; /* in `rows` */
    } slots[1u << KNOWN_BITS];
    uint32_t n_rows;
    unsigned char *rows[KNOWN_ROWS];
};

void sc_chains_forget(struct sc_chains *c) {
    if (!c)
        return;
    sc_mem_free(c->mem, c->known, sizeof *c->known);
    c->known = NULL;
}

static struct long_chain *slot_of(struct sc_long_chains *known, const unsigned char *second) {
    return &known->slots[sc_hash_tag((uintptr_t)second) >> (32 - KNOWN_BITS)];
}

static bool is_known(struct sc_long_chains *known, const unsigned char *head) {
    const unsigned char *second = sc_join_next(head);
    return (slot_of(known, second)->second == second) & (second != NULL);
}

/* Notes a chain's first n rows, and as many of the others as have room. */
static struct sc_error *learn(struct sc_chains *c, unsigned char *const *rows, uint32_t n) {
    if (!c->known && sc_mem_available(c->mem->pool) > SC_MEM_SLACK) {
        void *p;
        SC_TRY(sc_mem_try_alloc(c->mem, sizeof *c->known, &p));
        c->known = p;
    }
    struct sc_long_chains *known = c->known;
    const uint32_t most = (uint32_t)SC_SIZE(LISTED_CHAIN_ROWS, 0);
    if (!known)
        return NULL;
    if (known->n_rows + most + SC_CHAINS_ROWS > KNOWN_ROWS) {
        memset(known->slots, 0, sizeof known->slots);
        known->n_rows = 0;
    }
    unsigned char **list = memcpy(known->rows + known->n_rows, rows, n * sizeof *rows);
    for (; n < most && sc_join_next(list[n - 1]); n++)
        list[n] = sc_join_next(list[n - 1]);
    *slot_of(known, list[1]) = (struct long_chain){list[1], known->n_rows, n};
    known->n_rows += n;
    return NULL;
}

/* Returns whether the chain ends with what is known of it. */
static bool list_known(struct sc_chains *c, uint32_t row, unsigned char **head) {
    const struct long_chain *chain = slot_of(c->known, sc_join_next(*head));
    unsigned char **list = c->known->rows + chain->first;
    list[0] = *head;
    c->list = list;
    c->rows[0] = row;
    c->n = chain->n;
    *head = sc_join_next(list[chain->n - 1]);
    return !*head;
}

/* Leaves the rows of chain i before ends[i] in c->ptrs. Returns the first chain that may go on, or n. */
static uint32_t walk(struct sc_chains *c, const uint32_t *rows, unsigned char *const *heads, uint32_t n,
                     uint32_t *ends) {
    uint32_t from = 0, end = n;
    for (uint32_t i = 0; i < n; i++) {
        c->met[i] = heads[i];
        c->chain_of[i] = (uint16_t)i;
    }
    for (uint32_t left = n; left && end + left <= SC_CHAINS_ROWS; left = end - from) {
        for (uint32_t i = from; i < from + left; i++)
            c->met[end + i - from] = sc_join_next(c->met[i]);
        for (uint32_t i = 0, first = end; i < left; i++) {
            unsigned char *next = c->met[end] = c->met[first + i];
            c->chain_of[end] = c->chain_of[from + i];
            end += next != NULL;
        }
        from += left;
    }
    memset(ends, 0, (n + 1) * sizeof *ends);
    for (uint32_t i = 0; i < end; i++)
        ends[c->chain_of[i] + 1]++;
    for (uint32_t i = 0; i < n; i++)
        ends[i + 1] += ends[i];
    for (uint32_t i = 0; i < end; i++) {
        const uint32_t to = ends[c->chain_of[i]]++;
        c->rows[to] = rows[c->chain_of[i]];
        c->ptrs[to] = c->met[i];
    }
    if (from < end) {
        c->group = n / 2 + (n == 1);
        return c->chain_of[from];
    }
    c->group = SC_MIN(SC_MAX(c->group, n) + (end < SC_CHAINS_ROWS / 2 ? n / 4 + 1 : 0), GROUP_MAX);
    return n;
}

struct sc_error *sc_chains_walk(struct sc_chains *c, const uint32_t *rows, unsigned char **heads, uint32_t n,
                                uint32_t *ended) {
    uint32_t ends[GROUP_MAX + 1];
    n = SC_MIN(n, c->group ? c->group : GROUP_MAX);
    c->at = 0;
    c->list = NULL;
    for (uint32_t i = 0; c->known && i < n; i++)
        if (is_known(c->known, heads[i]))
            n = i;
    if (!n) {
        *ended += list_known(c, rows[0], heads);
        return NULL;
    }
    const uint32_t whole = walk(c, rows, heads, n, ends), counted = SC_MIN(whole + 1, n);
    for (uint32_t i = 0, from = 0; i < counted; from = ends[i++])
        if (ends[i] - from >= LONG_ROWS)
            SC_TRY(learn(c, c->ptrs + from, ends[i] - from));
    const bool is_listed = whole < n && c->known && is_known(c->known, heads[whole]);
    c->n = !is_listed ? ends[counted - 1] : whole ? ends[whole - 1] : 0;
    *ended += whole;
    if (whole == n || is_listed)
        return NULL;
    heads[whole] = sc_join_next(c->ptrs[c->n - 1]);
    *ended += !heads[whole];
    return NULL;
}

uint32_t sc_chains_take(struct sc_chains *c, uint32_t most, uint32_t *rows, unsigned char **ptrs) {
    const uint32_t n = SC_MIN(c->n - c->at, most);
    memcpy(ptrs, (c->list ? c->list : c->ptrs) + c->at, n * sizeof *ptrs);
    for (uint32_t i = 0; i < n; i++)
        rows[i] = c->rows[c->list ? 0 : c->at + i];
    c->at += n;
    return n;
}

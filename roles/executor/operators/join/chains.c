#include "chains.h"

#define GROUP_MAX 1024u

uint32_t sc_chains_walk(struct sc_chains *c, const uint32_t *rows, unsigned char **heads, uint32_t n) {
    uint32_t ends[GROUP_MAX + 1], from = 0, end = n = SC_MIN(n, c->group ? c->group : GROUP_MAX);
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
    /* The first chain that may go on is the last whose rows count. */
    const uint32_t ended = from < end ? c->chain_of[from] : n, counted = SC_MIN(ended + 1, n);
    memset(ends, 0, (n + 1) * sizeof *ends);
    for (uint32_t i = 0; i < end; i++)
        ends[c->chain_of[i] + 1]++;
    for (uint32_t i = 0; i < n; i++)
        ends[i + 1] += ends[i];
    c->at = 0;
    c->n = ends[counted];
    for (uint32_t i = 0; i < end; i++) {
        const uint32_t to = ends[c->chain_of[i]]++;
        c->rows[to] = rows[c->chain_of[i]];
        c->ptrs[to] = c->met[i];
    }
    if (ended == n) {
        c->group = SC_MIN(SC_MAX(c->group, n) + (end < SC_CHAINS_ROWS / 2 ? n / 4 + 1 : 0), GROUP_MAX);
        return n;
    }
    c->group = n / 2 + (n == 1);
    heads[ended] = sc_join_next(c->met[from]);
    return ended + !heads[ended];
}

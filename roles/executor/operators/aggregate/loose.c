#include "loose.h"

#include <math.h>

#include "roles/common/column/sizes.h"

void sc_loose_new(struct sc_loose *l, const struct sc_groups *g) { *l = (struct sc_loose){.old = g->n}; }

bool sc_loose_next(struct sc_loose *l, struct sc_groups *g, uint32_t n) {
    if (l->state == SC_LOOSE_NOW) {
        if (l->seen < SC_SIZE(LOOSE_GROUPS, 0) || l->different > (double)l->seen * 0.75) return true;
        l->state = SC_LOOSE_OVER;
    }
    if (l->state == SC_LOOSE_OVER) return false;
    if (g->listed) l->old = g->n; /* found without a look */
    uint64_t fresh = g->n - l->old;
    if (fresh < SC_SIZE(LOOSE_GROUPS, 0) || fresh < l->seen / 16 * 15) {
        l->seen += n;
        return false;
    }
    *l = (struct sc_loose){.state = SC_LOOSE_NOW, .sum = SC_LOOSE_PARTS};
    sc_groups_loosen(g);
    return true;
}

void sc_loose_count(struct sc_loose *l, const uint64_t *hash, uint32_t n) {
    l->seen += n;
    for (uint32_t i = 0; i < n; i++) {
        uint8_t *most = &l->most[hash[i] % SC_LOOSE_PARTS], zeros = (uint8_t)(1 + __builtin_ctzll(hash[i] / SC_LOOSE_PARTS | (uint64_t)1 << 53));
        if (zeros <= *most) continue;
        l->different += SC_LOOSE_PARTS / l->sum;
        l->sum += ldexp(1, -zeros) - ldexp(1, -*most);
        *most = zeros;
    }
}

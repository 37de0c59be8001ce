/* Any bytes as each kind of sketch: those that are one are asked, joined with themselves and written again. The first byte picks the kind. */
#include <stdlib.h>

#include "roles/common/sketch/hll.h"
#include "roles/common/sketch/kll.h"
#include "roles/common/sketch/top_k.h"
#include "roles/common/sketch/tuple.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct sc_error *as_hll(struct sc_str s, struct sc_agg_heap *heap) {
    struct sc_hll x;
    if (!sc_hll_check(s)) return NULL;
    if (!(sc_hll_estimate(s) >= 0)) abort();
    SC_TRY(sc_hll_init(&x, sc_hll_lg(s), heap));
    SC_TRY(sc_hll_merge(&x, s, heap));
    SC_TRY(sc_hll_merge(&x, s, heap));
    if (!sc_hll_check((struct sc_str){(const char *)x.p, x.n})) abort();
    return NULL;
}

static struct sc_error *as_tuple(struct sc_str s, bool integer, struct sc_agg_arena *heap) {
    struct sc_tuple x, y;
    bool known;
    SC_TRY(sc_tuple_read(&x, integer, s, &heap->base, &known));
    if (!known) return NULL;
    struct sc_str again = sc_tuple_write(&x, SC_TUPLE_SUM, SC_THETA_LG_MAX, &heap->mem);
    SC_TRY_ALLOC(again.p);
    SC_TRY(sc_tuple_read(&y, integer, again, &heap->base, &known));
    if (!known || y.n != x.n || y.theta != x.theta) abort();
    for (enum sc_theta_op op = SC_THETA_UNION; op <= SC_THETA_DIFFERENCE; op++) SC_TRY(sc_tuple_join(&x, op, &y, SC_TUPLE_MAX, 4, &heap->base));
    if (x.n) abort(); /* nothing is left without itself */
    return NULL;
}

static struct sc_error *ask(const struct sc_top *x, enum sc_type_id type, struct sc_arena *a) {
    struct sc_field fields[] = {{SC_STR("item"), sc_type_of(type), true}, {SC_STR("count"), sc_type_of(SC_T_LONG), false}};
    const struct sc_type pair = {.id = SC_T_STRUCT, .n_fields = 2, .fields = fields};
    struct sc_build b;
    SC_TRY(sc_build_init(&b, a, &pair));
    return sc_top_put(x, 3, &b);
}

static struct sc_error *as_top(struct sc_str s, enum sc_type_id type, struct sc_agg_arena *heap) {
    struct sc_top x;
    struct sc_buf b = {0};
    bool known;
    SC_TRY(sc_top_init(&x, sc_type_of(type), 10, &heap->base));
    SC_TRY(sc_top_merge(&x, s, &heap->base, &known));
    if (!known) return NULL;
    sc_top_write(&x, &b);
    struct sc_error *e = sc_top_merge(&x, (struct sc_str){(const char *)b.p, b.n}, &heap->base, &known);
    if (!e && !known && !b.failed) abort();
    if (!e) e = ask(&x, type, &heap->mem);
    sc_buf_free(&b);
    return e;
}

static struct sc_error *as_kll(struct sc_str s, enum sc_kll_kind kind, struct sc_arena *a) {
    struct sc_kll *x = SC_NEW(a, struct sc_kll);
    union sc_kll_item v;
    bool no_memory = false;
    SC_TRY_ALLOC(x);
    return sc_kll_read(a, kind, s, x, &no_memory) && x->n ? sc_kll_quantile(x, 0.5, &v) : NULL;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct sc_agg_arena heap = {.base = {sc_agg_arena_keep}};
    struct sc_error *e = NULL;
    if (!size) return 0;
    struct sc_str s = {(const char *)data + 1, size - 1};
    switch (data[0] % 9) {
    case 0: e = as_hll(s, &heap.base); break;
    case 1: e = as_tuple(s, false, &heap); break;
    case 2: e = as_tuple(s, true, &heap); break;
    case 3: e = as_top(s, SC_T_STRING, &heap); break;
    case 4: e = as_top(s, SC_T_INT, &heap); break;
    case 5: e = as_top(s, SC_T_BOOLEAN, &heap); break;
    default: e = as_kll(s, (enum sc_kll_kind)(data[0] % 9 - 6), &heap.mem);
    }
    sc_error_free(e);
    sc_arena_free(&heap.mem);
    return 0;
}

#include "fingerprint.h"

#include <xxhash.h>

#include "base/buf.h"
#include "base/map.h"

#define PENDING_BYTES_MAX 4096u

struct hasher {
    struct sc_arena *scratch;
    struct sc_buf pending; /* begins with the hash of all that came before */
    struct sc_map numbers; /* of attribute ids, in the order of their first use */
};

static void put(struct hasher *h, uint64_t word) {
    sc_put_varint(&h->pending, word);
    if (h->pending.n < PENDING_BYTES_MAX)
        return;
    XXH128_hash_t hash = XXH3_128bits(h->pending.p, h->pending.n);
    h->pending.n = 0;
    sc_put_bytes(&h->pending, &hash, sizeof hash);
}

static void put_id(struct hasher *h, uint64_t id) {
    uint32_t *number = sc_map_get(&h->numbers, sc_map_key_u64(&id));
    if (!number) {
        number = SC_NEW(h->scratch, uint32_t);
        if (!number || !sc_map_put(h->scratch, &h->numbers, sc_map_key_u64(&id), number)) {
            h->pending.failed = true;
            return;
        }
        *number = h->numbers.n;
    }
    put(h, *number);
}

static void put_value(struct hasher *h, const struct sc_type *t, const struct sc_value *v) {
    enum sc_phys phys = sc_phys_of(t);
    put(h, v->null);
    if (v->null)
        return;
    if (phys == SC_P_STR) {
        sc_put_str(&h->pending, v->s);
    } else if (phys == SC_P_LIST || phys == SC_P_STRUCT) {
        put(h, v->n_items);
        for (uint32_t i = 0; i < v->n_items; i++)
            put_value(h, t->fields[i % t->n_fields].type, &v->items[i]);
    } else {
        sc_put_bytes(&h->pending, &v->i128, phys == SC_P_I128 || phys == SC_P_INTERVAL ? sizeof v->i128 : sizeof v->i);
    }
}

static void put_window(struct hasher *h, const struct sc_window_spec *w) {
    put(h, w != NULL);
    if (!w)
        return;
    const uint64_t words[] = {w->n_args,      w->n_partition,  w->n_order,
                              w->frame.rows,  w->frame.start,  w->frame.end,
                              w->ignore_nulls, (uint64_t)w->frame.start_rows, (uint64_t)w->frame.end_rows};
    sc_put_bytes(&h->pending, words, sizeof words);
    sc_put_bytes(&h->pending, w->order, w->n_order);
    put_window(h, w->within);
}

static void put_plan(struct hasher *h, const struct sc_logical *n);

static void put_expr(struct hasher *h, const struct sc_expr *e) {
    put(h, e ? e->kind + 1u : 0);
    if (!e)
        return;
    if (e->kind == SC_X_COLUMN || e->kind == SC_X_OUTER) {
        put_id(h, e->col);
        return;
    }
    const uint32_t words[] = {e->fn, e->mode, e->distinct, e->legacy, e->col, e->n_args};
    sc_put_bytes(&h->pending, words, sizeof words);
    sc_put_str(&h->pending, sc_str_c(e->zone));
    sc_type_encode(&h->pending, e->type);
    for (uint32_t i = 0; i < e->n_args; i++)
        put_expr(h, e->args[i]);
    put_expr(h, e->filter);
    put_window(h, e->window);
    if (e->kind == SC_X_LITERAL)
        put_value(h, e->type, e->value);
    if (e->kind != SC_X_SUBQUERY)
        return;
    put(h, e->sub->kind);
    put_plan(h, e->sub->plan);
    for (uint32_t i = 0; i < e->sub->n_left; i++)
        put_expr(h, e->sub->left[i]);
}

static struct sc_error *visit_expr(const struct sc_expr *e, void *h, const struct sc_expr **ret) {
    put_expr(h, e);
    *ret = e;
    return NULL;
}

static void put_relation(struct hasher *h, const struct sc_logical *n) {
    const struct sc_relation *r = n->relation.rel;
    sc_put_str(&h->pending, r->name);
    sc_put_str(&h->pending, r->format);
    sc_schema_encode(&h->pending, &r->schema);
    sc_put_bytes(&h->pending, n->relation.columns, n->n_out * sizeof *n->relation.columns);
    put(h, r->n_options);
    for (uint32_t i = 0; i < r->n_options; i++) {
        sc_put_str(&h->pending, r->options[i].key);
        sc_put_str(&h->pending, r->options[i].value);
    }
    for (uint32_t i = 0; i < r->n_files; i++) {
        put(h, r->files[i].n_splits);
        if (r->files[i].n_splits)
            sc_put_str(&h->pending, r->files[i].splits[0].path);
    }
}

static void put_keys(struct hasher *h, const struct sc_sort_key *keys, uint32_t n) {
    for (uint32_t i = 0; i < n; i++)
        put(h, keys[i].desc * 2u + keys[i].nulls_last);
}

#define PUT_ALL(h, ...) sc_put_bytes(&(h)->pending, (const int64_t[]){__VA_ARGS__}, sizeof((const int64_t[]){__VA_ARGS__}))

/* What a node has besides its columns, children and expressions. */
static void put_members(struct hasher *h, const struct sc_logical *n) {
    switch (n->op) {
    case SC_L_RELATION:
        put_relation(h, n);
        break;
    case SC_L_VALUES:
        put(h, n->values.n_rows);
        for (uint64_t row = 0; row < n->values.n_rows; row++)
            for (uint32_t i = 0; i < n->n_out; i++)
                put_value(h, n->out[i].type, &n->values.rows[row][i]);
        break;
    case SC_L_RANGE:
        PUT_ALL(h, n->range.start, n->range.end, n->range.step);
        break;
    case SC_L_JOIN:
        PUT_ALL(h, n->join.type, n->join.null_aware);
        break;
    case SC_L_AGGREGATE:
        put(h, n->exprs.n_groups);
        break;
    case SC_L_SORT:
        put(h, n->sort.local);
        put_keys(h, n->sort.keys, n->sort.n_keys);
        break;
    case SC_L_LIMIT:
        PUT_ALL(h, (int64_t)n->limit.limit, (int64_t)n->limit.offset);
        break;
    case SC_L_RECURSE:
        PUT_ALL(h, n->recurse.levels, n->recurse.rows, n->recurse.number);
        break;
    case SC_L_ROUND:
        put(h, n->round.number);
        break;
    case SC_L_GENERATE:
        put(h, n->generate.outer);
        break;
    case SC_L_REPARTITION:
        PUT_ALL(h, n->repartition.how, n->repartition.n, n->repartition.rebalance);
        put_keys(h, n->repartition.keys, n->repartition.n_keys);
        break;
    case SC_L_FILTER:
    case SC_L_PROJECT:
    case SC_L_EXPAND:
    case SC_L_WINDOW:
    case SC_L_UNION:
        break;
    default: /* equal only to itself */
        put(h, (uintptr_t)n);
    }
}

static void put_plan(struct hasher *h, const struct sc_logical *n) {
    while (n->op == SC_L_HINT)
        n = n->children[0];
    struct sc_logical copy = *n;
    PUT_ALL(h, n->op, n->n_children, n->n_out);
    for (uint32_t i = 0; i < n->n_children; i++)
        put_plan(h, n->children[i]);
    for (uint32_t i = 0; i < n->n_out; i++) {
        put_id(h, n->out[i].id);
        sc_type_encode(&h->pending, n->out[i].type);
    }
    put_members(h, n);
    struct sc_error *e = sc_logical_map_exprs(h->scratch, &copy, visit_expr, h);
    h->pending.failed |= e != NULL;
    sc_error_free(e);
    put(h, 0);
}

struct sc_error *sc_logical_fingerprint(struct sc_arena *scratch, const struct sc_logical *plan,
                                        struct sc_fingerprint *ret) {
    struct hasher h = {.scratch = scratch};
    put_plan(&h, plan);
    XXH128_hash_t hash = XXH3_128bits(h.pending.p, h.pending.n);
    *ret = (struct sc_fingerprint){{hash.low64, hash.high64}};
    bool failed = h.pending.failed;
    sc_buf_free(&h.pending);
    return failed ? sc_error_no_memory() : NULL;
}

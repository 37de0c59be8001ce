/* Rows without an order are hashed and sorted by their values. Unstable columns are never hashed, and sorted by last.
 */
#include <math.h>

#include "private.h"
#include "roles/common/plan/specs.h"

#define ADAPTIVE_BYTES_MIN 1048576.0
#define ASSUMED_CORES 8.0 /* the actual number must not count */
#define HASHED_KEYS_MAX 32u

static bool is_opaque(const struct sc_type *t) {
    return t->id == SC_T_VOID || sc_type_has(t, SC_T_GEOMETRY) || sc_type_has(t, SC_T_GEOGRAPHY);
}

static bool is_orderable(const struct sc_type *t) {
    return !is_opaque(t) && !sc_type_has(t, SC_T_MAP) && !sc_type_has(t, SC_T_VARIANT) &&
           !sc_type_has(t, SC_T_INTERVAL);
}

/* Of unstable columns, those that rounding cannot change come first. */
enum precedence { ATOMIC, NESTED, UNSTABLE_EXACT, UNSTABLE, PRECEDENCE_COUNT };

static enum precedence precedence_of(const struct sc_content *s, const struct sc_attr *column) {
    if (sc_ids_has(&s->unstable, column->id))
        return sc_opt_is_plain_key(column->type) ? UNSTABLE_EXACT : UNSTABLE;
    return column->type->n_fields ? NESTED : ATOMIC;
}

struct sc_error *sc_pin_content_keys(struct sc_pinner *p, const struct sc_logical *n, struct sc_keys *keys) {
    const uint32_t n_columns = n->op == SC_L_AGGREGATE ? n->exprs.n_groups : n->n_out;
    const struct sc_content s = sc_content_of(&p->o, n);
    struct sc_ids present = {0};
    SC_TRY(sc_opt_take_error(&p->o));
    for (size_t i = 0; i < keys->n; i++)
        if (keys->v[i].expr->kind == SC_X_COLUMN && !sc_ids_add(p->o.a, &present, keys->v[i].expr->col))
            return sc_error_no_memory();
    for (enum precedence turn = ATOMIC; turn < PRECEDENCE_COUNT; turn++) {
        for (uint32_t i = 0; i < n_columns; i++) {
            const struct sc_attr *column = &n->out[i];
            if (precedence_of(&s, column) != turn || sc_ids_has(&present, column->id) || is_opaque(column->type))
                continue;
            const struct sc_expr *e = sc_opt_attr(p->o.a, column);
            if (e && !is_orderable(e->type))
                e = sc_expr_cast(p->o.a, e, sc_type_of(SC_T_STRING), SC_ANSI);
            SC_TRY(sc_pin_add_key(p, keys, e));
        }
    }
    return NULL;
}

static uint32_t count_for(const struct sc_pinner *p, double bytes) {
    int64_t most = SC_MIN(sc_conf_int(p->o.env->conf, SC_K_SHUFFLE_PARTITIONS), (int64_t)SC_REPARTITION_MAX);
    return (uint32_t)fmax(fmin(ceil(bytes / p->partition_bytes), (double)most), 1);
}

struct sc_error *sc_pin_partition_count(struct sc_pinner *p, const struct sc_logical *n, uint32_t *ret) {
    *ret = count_for(p, sc_content_of(&p->o, n).bytes);
    return sc_opt_take_error(&p->o);
}

struct sc_error *sc_pin_adaptive_count(struct sc_pinner *p, const struct sc_logical *n, uint32_t *ret) {
    const double bytes = sc_content_of(&p->o, n).bytes;
    *ret = (uint32_t)fmax(count_for(p, bytes), fmin(bytes / ADAPTIVE_BYTES_MIN, ASSUMED_CORES));
    return sc_opt_take_error(&p->o);
}

struct sc_error *sc_pin_hashing(struct sc_pinner *p, const struct sc_logical *n, const struct sc_keys *keys,
                                struct sc_logical_repartition *ret) {
    struct sc_content s = sc_content_of(&p->o, n);
    struct sc_keys hashed = {0};
    SC_TRY(sc_opt_take_error(&p->o));
    for (size_t i = 0; i < keys->n && hashed.n < HASHED_KEYS_MAX; i++) {
        const struct sc_expr *e = keys->v[i].expr;
        if (is_orderable(e->type) && sc_is_stable(&s, e) && !sc_opt_calls_python(e))
            SC_TRY(sc_pin_add_key(p, &hashed, e));
    }
    *ret = (struct sc_logical_repartition){.n = hashed.n ? count_for(p, s.bytes) : 1, .is_implicit = true};
    if (ret->n == 1)
        return NULL;
    ret->how = SC_PARTITIONING_HASH;
    ret->keys = hashed.v;
    ret->n_keys = (uint32_t)hashed.n;
    return NULL;
}

/* Rows without an order are hashed and sorted by their values. Some columns are unstable: they may differ between two
 * runs, as a sum of doubles or the current time does, or be there for some consumers only. These are never hashed, and
 * are sorted by last. */
#include <math.h>

#include "private.h"
#include "roles/common/formats/scan/origin.h"
#include "roles/common/plan/dataset.h"
#include "roles/common/plan/morsels.h"
#include "roles/driver/compiler/analyzer/relation/origin.h"

#define VALUE_BYTES 8.0
#define LOOKUP_BYTES_MAX 10485760.0 /* the default of Spark's broadcast threshold */
#define ADAPTIVE_BYTES_MIN 1048576.0
#define ASSUMED_CORES 8.0 /* the actual number must not count */
#define HASHED_KEYS_MAX 32u

struct survey {
    double bytes; /* of the sources. Not the optimizer's estimate, which changes with caches and statistics */
    struct sc_ids unstable;
};

static struct sc_error *survey(struct sc_pinner *p, const struct sc_logical *n, struct survey *s);

static bool is_stable_node(const struct sc_expr *e, void *arg) {
    const struct survey *s = arg;
    switch (e->kind) {
    case SC_X_COLUMN:
        return !sc_ids_has(&s->unstable, e->col);
    case SC_X_LITERAL:
        return !sc_node_is_current_time(e);
    case SC_X_AGG:
    case SC_X_WINDOW:
    case SC_X_SUBQUERY:
        return false;
    default:
        return sc_node_is_deterministic(e) || sc_node_is_positional(e);
    }
}

static bool is_stable(struct survey *s, const struct sc_expr *e) {
    return sc_expr_walk(e, is_stable_node, s);
}

static bool is_stable_output(struct survey *s, const struct sc_logical *n, uint32_t i) {
    bool stable = true;
    if (sc_str_eq(n->out[i].name, SC_ORIGIN_COLUMN)) /* it is there only if an operator above asks for it */
        return false;
    if (n->op == SC_L_RELATION &&
        sc_relation_is_metadata_column(n->relation.rel, n->relation.columns[i])) /* likewise */
        return false;
    switch (n->op) {
    case SC_L_PROJECT:
    case SC_L_AGGREGATE:
        return i + n->exprs.n_recovered < n->n_out && is_stable(s, n->exprs.exprs[i]);
    case SC_L_GENERATE:
        return is_stable(s, n->generate.list);
    case SC_L_EXPAND:
        for (uint32_t set = 0; set < n->expand.n_sets; set++)
            stable &= is_stable(s, n->expand.exprs[(size_t)set * n->n_out + i]);
        return stable;
    case SC_L_UNION:
        for (uint32_t c = 0; c < n->n_children; c++)
            stable &= !sc_ids_has(&s->unstable, n->children[c]->out[i].id);
        return stable;
    default:
        return !n->n_children;
    }
}

static double source_bytes(const struct sc_logical *n) {
    if (n->op == SC_L_RANGE)
        return (double)sc_range_count(n->range.start, n->range.end, n->range.step) * VALUE_BYTES;
    if (n->op != SC_L_RELATION)
        return n->op == SC_L_VALUES ? (double)n->values.n_rows * n->n_out * VALUE_BYTES : 0;
    const struct sc_relation *r = n->relation.rel;
    if (sc_str_eqc(r->format, SC_DATASET_FORMAT))
        return (double)(r->n_files ? r->files->rows : r->analyzed_rows) * r->schema.n * VALUE_BYTES;
    double bytes = sc_relation_is_deferred(r) && !r->deferred_bytes ? (double)INFINITY : (double)r->deferred_bytes;
    for (uint32_t i = 0; i < r->n_files; i++)
        bytes += r->files[i].n_splits ? (double)r->files[i].splits->file_size : 0;
    return bytes;
}

static struct sc_error *survey_stored(struct sc_pinner *p, const struct sc_logical *n, struct survey *s) {
    const struct sc_logical *lineage = sc_lineage_of(n);
    struct survey *known = sc_map_get(&p->surveys, SC_ADDRESS_KEY(lineage));
    if (!known) {
        SC_TRY_ALLOC(known = SC_NEW(p->o.a, struct survey));
        SC_TRY(survey(p, lineage, known));
        if (!sc_map_put(p->o.a, &p->surveys, SC_ADDRESS_KEY(lineage), known))
            return sc_error_no_memory();
    }
    s->bytes += known->bytes;
    for (uint32_t i = 0; i < n->n_out; i++)
        if (sc_ids_has(&known->unstable, lineage->out[n->relation.columns[i]].id) &&
            !sc_ids_add(p->o.a, &s->unstable, n->out[i].id))
            return sc_error_no_memory();
    return NULL;
}

static struct sc_error *survey(struct sc_pinner *p, const struct sc_logical *n, struct survey *s) {
    if (sc_lineage_of(n))
        return survey_stored(p, n, s);
    s->bytes += source_bytes(n);
    for (uint32_t i = 0; i < n->n_children; i++)
        SC_TRY(survey(p, n->children[i], s));
    for (uint32_t i = n->op == SC_L_JOIN ? n->n_out : sc_logical_first_own(n); i < n->n_out; i++)
        if (!is_stable_output(s, n, i) && !sc_ids_add(p->o.a, &s->unstable, n->out[i].id))
            return sc_error_no_memory();
    return NULL;
}

static bool is_broadcast(const struct sc_logical *n) {
    n = sc_logical_below_projections(n);
    return n->op == SC_L_HINT && n->hint.strategy == SC_JOIN_HINT_BROADCAST;
}

struct sc_error *sc_pin_streamed_side(struct sc_pinner *p, const struct sc_logical *join, int *ret) {
    struct survey sides[2] = {{0}};
    struct sc_ids outer = {0};
    SC_TRY(sc_opt_plan_outer(&p->o, join->children[1], &outer));
    for (int i = 0; i < 2; i++)
        if (!is_broadcast(join->children[i]))
            SC_TRY(survey(p, join->children[i], &sides[i]));
    const bool is_symmetric = join->join.type == SC_JOIN_INNER && sc_ids_empty(&outer);
    const int side = is_symmetric ? sides[0].bytes < sides[1].bytes : join->join.type == SC_JOIN_RIGHT;
    *ret = join->join.type != SC_JOIN_FULL && sides[!side].bytes <= LOOKUP_BYTES_MAX ? side : -1;
    return NULL;
}

/* ---- keys ---- */

static bool is_opaque(const struct sc_type *t) {
    return t->id == SC_T_VOID || sc_type_has(t, SC_T_GEOMETRY) || sc_type_has(t, SC_T_GEOGRAPHY);
}

static bool is_orderable(const struct sc_type *t) {
    return !is_opaque(t) && !sc_type_has(t, SC_T_MAP) && !sc_type_has(t, SC_T_VARIANT) &&
           !sc_type_has(t, SC_T_INTERVAL);
}

/* Of unstable columns, those that rounding cannot change come first. */
enum precedence { ATOMIC, NESTED, UNSTABLE_EXACT, UNSTABLE, PRECEDENCE_COUNT };

static enum precedence precedence_of(const struct survey *s, const struct sc_attr *column) {
    if (sc_ids_has(&s->unstable, column->id))
        return sc_opt_is_plain_key(column->type) ? UNSTABLE_EXACT : UNSTABLE;
    return column->type->n_fields ? NESTED : ATOMIC;
}

struct sc_error *sc_pin_content_keys(struct sc_pinner *p, const struct sc_logical *n, struct sc_keys *keys) {
    const uint32_t n_columns = n->op == SC_L_AGGREGATE ? n->exprs.n_groups : n->n_out;
    struct survey s = {0};
    struct sc_ids present = {0};
    SC_TRY(survey(p, n, &s));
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
    struct survey s = {0};
    SC_TRY(survey(p, n, &s));
    *ret = count_for(p, s.bytes);
    return NULL;
}

struct sc_error *sc_pin_adaptive_count(struct sc_pinner *p, const struct sc_logical *n, uint32_t *ret) {
    struct survey s = {0};
    SC_TRY(survey(p, n, &s));
    *ret = (uint32_t)fmax(count_for(p, s.bytes), fmin(s.bytes / ADAPTIVE_BYTES_MIN, ASSUMED_CORES));
    return NULL;
}

struct sc_error *sc_pin_hashing(struct sc_pinner *p, const struct sc_logical *n, const struct sc_keys *keys,
                                struct sc_logical_repartition *ret) {
    struct survey s = {0};
    struct sc_keys hashed = {0};
    SC_TRY(survey(p, n, &s));
    for (size_t i = 0; i < keys->n && hashed.n < HASHED_KEYS_MAX; i++) {
        const struct sc_expr *e = keys->v[i].expr;
        if (is_orderable(e->type) && is_stable(&s, e) && !sc_opt_calls_python(e))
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

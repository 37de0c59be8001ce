/* Chooses the columns to sample: those that are compared with a literal, and the keys of a join that could both have
 * a list. So a join with a unique key or a small table costs nothing. */
#include "frequent.h"

#include "roles/common/formats/scan/prune.h"
#include "roles/driver/compiler/optimizer/properties/properties.h"
#include "sample.h"

#define LARGE_ROWS ((uint64_t)1 << 18)
#define UNIQUE_SHARE 0.9 /* of a column's rows, as its distinct values */

struct source { /* a column of a large relation */
    const struct sc_logical *original;
    struct sc_logical *copy; /* gets the lists, so nobody may ask for its statistics yet */
    uint32_t position;
    bool is_sampled;
};

struct walk {
    struct sc_run *x;
    struct sc_opt *o;
    struct sc_map sources; /* by the id of any attribute that has their values */
};

static bool is_sorted(const struct sc_relation *r, uint32_t column) {
    const struct sc_file_facts *f = r->files;
    for (uint32_t i = 0; i < f->n_sorted; i++)
        if (f->sorted[i].column == sc_file_column(f, r->schema.fields[column].name, column))
            return true;
    return false;
}

static bool may_be_skewed(struct walk *w, const struct source *s) {
    const struct sc_logical *n = s->original;
    const struct sc_relation *r = n->relation.rel;
    const struct sc_attr *t = &n->out[s->position];
    const uint32_t column = n->relation.columns[s->position];
    const bool has_keys = sc_type_is_string(t->type)
                              ? !t->type->collation
                              : sc_value_as_stored(&(struct sc_value){0}, t->type, &(sc_i128){0});
    if (!has_keys || (r->in_folders && r->in_folders[column]) || is_sorted(r, column))
        return false;
    const struct sc_plan_stats *all = sc_stats_of(w->o, n);
    /* Of a table with a log, only the footers of large files may be known. The others can have any values. */
    return sc_stats_attr(all, t->id)->distinct < UNIQUE_SHARE * all->rows &&
           (double)sc_sample_population(w->x, r) > all->rows / 2;
}

static void sample(struct walk *w, struct source *s) {
    struct sc_frequent_column *c = s->is_sampled ? NULL : SC_MAKE_N(w->o, struct sc_frequent_column, 1);
    s->is_sampled = true;
    if (!c)
        return;
    const struct sc_relation *r = s->copy->relation.rel;
    c->column = s->copy->relation.columns[s->position];
    const struct sc_field field = {r->schema.fields[c->column].name, s->copy->out[s->position].type, true};
    struct sc_error *e = sc_sample_frequent(w->x, r, c->column, field, &c->values);
    if (!e && c->values.n) {
        c->next = s->copy->relation.frequent;
        s->copy->relation.frequent = c;
    }
    sc_error_free(e); /* the task that reads the file reports it, if any does */
}

static struct source *source_of(const struct walk *w, const struct sc_expr *e) {
    e = sc_stats_uncast(e);
    return e->kind == SC_X_COLUMN ? sc_map_get(&w->sources, sc_map_key_u64(&(uint64_t){e->col})) : NULL;
}

static bool sample_compared(const struct sc_expr *e, void *arg) {
    struct walk *w = arg;
    const bool is_equality = sc_expr_is_call(e, SC_F_EQ) || sc_expr_is_call(e, SC_F_EQ_NULL);
    if ((!is_equality && !sc_expr_is_call(e, SC_F_NE) && e->kind != SC_X_IN) || e->n_args < 2)
        return true;
    struct source *x = source_of(w, e->args[0]), *y = is_equality ? source_of(w, e->args[1]) : NULL;
    const bool is_key = x && y && x->copy != y->copy && may_be_skewed(w, y);
    if (x && (is_key || (e->args[1]->kind == SC_X_LITERAL && !x->is_sampled)) && may_be_skewed(w, x)) {
        sample(w, x);
        if (is_key)
            sample(w, y);
    }
    return true;
}

static void add_source(struct walk *w, const struct sc_attr *t, struct source *s) {
    sc_opt_has_memory(w->o, !s || sc_map_put(w->o->a, &w->sources, sc_map_key_u64(&(uint64_t){t->id}), s));
}

static struct sc_error *visit(struct sc_opt *o, const struct sc_logical *n, void *arg, const struct sc_logical **ret) {
    struct walk *w = arg;
    *ret = n;
    if (n->op == SC_L_RELATION && sc_sample_population(w->x, n->relation.rel) >= LARGE_ROWS) {
        struct sc_logical *copy = SC_NEW(o->a, struct sc_logical);
        struct source *sources = SC_NEW_N(o->a, struct source, n->n_out);
        SC_TRY_ALLOC(sources);
        SC_TRY_ALLOC(*ret = copy);
        *copy = *n;
        for (uint32_t i = 0; i < n->n_out; i++) {
            sources[i] = (struct source){n, copy, i};
            add_source(w, &n->out[i], &sources[i]);
        }
    }
    for (uint32_t i = 0; n->op == SC_L_PROJECT && i < n->n_out; i++)
        add_source(w, &n->out[i], source_of(w, n->exprs.exprs[i]));
    for (uint32_t i = 0; n->op == SC_L_FILTER && i < n->filter.n_preds; i++)
        sc_expr_walk(n->filter.preds[i], sample_compared, w);
    if (n->op == SC_L_JOIN && n->join.condition)
        sc_expr_walk(n->join.condition, sample_compared, w);
    return sc_opt_take_error(o);
}

struct sc_error *sc_run_find_frequent(struct sc_run *x, struct sc_opt *o, const struct sc_logical **plan) {
    return sc_opt_has_join(*plan) ? sc_opt_map_plan(o, *plan, visit, &(struct walk){x, o}, plan) : NULL;
}

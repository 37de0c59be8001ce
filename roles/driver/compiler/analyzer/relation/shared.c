/* Common table expressions and views that a statement names more than once.
 *
 * Most are expanded at each use, so that the optimizer can treat each on its own. Two kinds become shared subplans
 * (subplan.h) instead: a non-deterministic common table expression, whose readers must all see the same rows, and a
 * definition that mostly repeats others, since a chain of these would double at each step. */
#include "relation.h"
#include "roles/driver/compiler/analyzer/types/types.h"
#include "roles/driver/compiler/subplan.h"

#define REPEATED_NODES_MAX 24u /* of a definition that is still expanded */

struct sc_an_definition {
    uint32_t n_named;
    const void *scope; /* in which it was last analyzed; the members below are of that time */
    const struct sc_subplan *subplan;
    const struct sc_column *columns; /* of the subplan's body */
};

struct sc_error *sc_an_note_named(struct sc_an *an, const void *definition) {
    struct sc_an_definition *d = sc_map_get(&an->definitions, SC_ADDRESS_KEY(definition));
    if (!d) {
        SC_TRY_ALLOC(d = SC_NEW(an->a, struct sc_an_definition));
        if (!sc_map_put(an->a, &an->definitions, SC_ADDRESS_KEY(definition), d))
            return sc_error_no_memory();
    }
    d->n_named++;
    return NULL;
}

static struct sc_error *copy_char_length(struct sc_an *an, uint32_t from, uint32_t to) {
    for (size_t i = 0; i < an->chars.n; i++) {
        if (an->chars.v[i].attr != from)
            continue;
        const struct sc_an_char column = {to, an->chars.v[i].length};
        SC_TRY_ALLOC(sc_vec_push(an->a, &an->chars, column));
        break;
    }
    return NULL;
}

static struct sc_error *refer(struct sc_an *an, const struct sc_an_definition *d, struct sc_source *ret) {
    uint32_t n = d->subplan->body->n_out;
    struct sc_attr *out = SC_NEW_N(an->a, struct sc_attr, n);
    struct sc_column *columns = SC_NEW_N(an->a, struct sc_column, n);
    if (!out || !columns)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < n; i++) {
        uint32_t first = 0;
        while (d->columns[first].same != d->columns[i].same)
            first++;
        columns[i] = d->columns[i];
        columns[i].attr.id = an->next_id++;
        columns[i].same = columns[first].attr.id;
        out[i] = columns[i].attr;
        SC_TRY(copy_char_length(an, d->columns[i].attr.id, out[i].id));
    }
    *ret = (struct sc_source){.plan = sc_subplan_reference(an->a, d->subplan, out), .n = n, .cols = columns};
    SC_TRY_ALLOC(ret->plan);
    an->n_nodes++;
    an->n_volatile += d->subplan->is_volatile;
    return NULL;
}

/* Only visible columns can be stored, and only rows that do not depend on an iteration of a recursion. */
static bool is_self_contained(const struct sc_an *an, const struct sc_source *s) {
    bool is_plain = !s->n_origin && !s->metrics && !(an->n_rounds && sc_an_has_round(s->plan));
    for (uint32_t i = 0; is_plain && i < s->n; i++)
        is_plain = !s->cols[i].origin && !s->cols[i].measure;
    return is_plain;
}

static struct sc_error *share(struct sc_an *an, struct sc_an_definition *d, struct sc_str name, bool is_volatile,
                              struct sc_source *s) {
    SC_TRY(sc_an_exact(an, s));
    struct sc_subplan *subplan = sc_subplan_new(an->a, name, s->plan);
    SC_TRY_ALLOC(subplan);
    subplan->is_volatile = is_volatile;
    d->subplan = subplan;
    d->columns = s->cols;
    return refer(an, d, s);
}

struct sc_error *sc_an_use(struct sc_an *an, const struct sc_an_use *use, struct sc_source *ret) {
    struct sc_an_definition *d = sc_map_get(&an->definitions, SC_ADDRESS_KEY(use->definition));
    if (!d || d->n_named < 2)
        return use->expand(an, use, ret);
    bool is_repeated = d->scope == use->scope;
    if (is_repeated && d->subplan)
        return refer(an, d, ret);
    uint32_t n_nodes = an->n_nodes;
    uint32_t n_repeated = an->n_repeated;
    uint32_t n_volatile = an->n_volatile;
    SC_TRY(use->expand(an, use, ret));
    if (is_repeated) {
        an->n_repeated = n_repeated + (an->n_nodes - n_nodes);
        return NULL;
    }
    d->scope = use->scope;
    d->subplan = NULL;
    bool is_volatile = an->n_volatile > n_volatile;
    bool shares = is_volatile ? use->has_one_result : an->n_repeated - n_repeated > REPEATED_NODES_MAX;
    if (!shares || !is_self_contained(an, ret))
        return NULL;
    an->n_repeated = n_repeated;
    return share(an, d, use->name, is_volatile, ret);
}

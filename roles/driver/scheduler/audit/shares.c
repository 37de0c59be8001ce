/* Adjacent tasks that run the same branch of a union, or all branches, are a group. A group reads its splits and its
 * partitions once, and gives a constant once for each task. */
#include "audit.h"
#include "roles/common/plan/branch.h"

struct group {
    uint32_t n_tasks;
    uint32_t n_partitions; /* it has those below this one */
    bool has_splits;       /* all of the stage */
};

struct source { /* a leaf, or an aggregate that returns a row even without input */
    const struct sc_plan *node;
    uint64_t times;    /* that its rows go into the stage's output */
    bool is_looked_up; /* a join has all of its rows to match others with */
};

struct audit {
    struct sc_arena mem;
    const struct job *j;
    struct stage *st;
    struct sc_map sources; /* by the address of their node */
    struct group group;
};

static struct sc_error *violation(const struct stage *st, const char *what) {
    return SC_ERR(INTERNAL_ERROR, {"message", SC_F("Stage %u was not started, because its result would be wrong: %s.",
                                                   st->wire, what)});
}

/* ---- sources ---- */

static bool is_leaf(const struct sc_plan *n) {
    return !n->n_children || n->op == SC_OP_RECURSE;
}

static bool is_source(const struct sc_plan *n) {
    const bool is_total = n->op == SC_OP_AGGREGATE && !n->agg.n_groups &&
                          (n->agg.phase == SC_AGG_COMPLETE || n->agg.phase == SC_AGG_FINAL);
    return is_total || is_leaf(n);
}

static struct sc_str address_key(const struct sc_plan *const *n) {
    return (struct sc_str){(const char *)n, sizeof(void *)};
}

static struct sc_error *list_sources(struct audit *a, const struct sc_plan *n) {
    for (uint32_t i = 0; !is_leaf(n) && i < n->n_children; i++)
        SC_TRY(list_sources(a, n->children[i]));
    if (!is_source(n))
        return NULL;
    struct source *s = SC_NEW(&a->mem, struct source);
    SC_TRY_ALLOC(s);
    s->node = n;
    return sc_map_put(&a->mem, &a->sources, address_key(&n), s) ? NULL : sc_error_no_memory();
}

/* Does no row of that child come out of n without a row of the other? In a divided join without keys, each task reports
 * the rows of a broadcast that it has matched, and their reader expects repeats (physical/join_keyless.c). */
static bool looks_up(const struct sc_plan *n, uint32_t child) {
    if ((n->op != SC_OP_JOIN && n->op != SC_OP_LOOP_JOIN) || n->join.type == SC_JOIN_FULL)
        return false;
    const uint8_t type = n->join.type;
    const struct sc_plan *probe = n->children[0];
    const bool reports =
        n->op == SC_OP_LOOP_JOIN && type == SC_JOIN_SEMI && probe->op == SC_OP_READ && probe->read.whole;
    const bool keeps_built = type == SC_JOIN_RIGHT || type == SC_JOIN_RIGHT_SEMI || type == SC_JOIN_RIGHT_ANTI;
    return child == (keeps_built || reports ? 0 : 1);
}

static uint32_t count_passes(struct audit *a, const struct sc_plan *source) {
    if (source->op == SC_OP_SCAN)
        return a->group.has_splits;
    if (source->op != SC_OP_READ || source->read.whole)
        return a->group.n_tasks;
    const bool has_all = a->group.n_partitions >= a->j->stages[source->read.stage].plan->n_partitions;
    for (uint32_t i = 0; i < a->st->n_inputs; i++)
        a->st->audit.passes[i] += has_all && a->st->inputs[i] == source->read.stage;
    return has_all;
}

static void credit(struct audit *a, const struct sc_plan *n, bool is_looked_up) {
    struct source *s = is_source(n) ? sc_map_get(&a->sources, address_key(&n)) : NULL;
    const uint32_t passes = s ? count_passes(a, n) : 0;
    if (passes && is_looked_up)
        s->is_looked_up = true;
    else if (passes)
        s->times += passes;
    for (uint32_t i = 0; !is_leaf(n) && i < n->n_children; i++)
        credit(a, n->children[i], is_looked_up || looks_up(n, i));
}

/* In a stage without splits: returns whether n reads only its empty tables. What these look up needs no task either. */
static bool excuse_lookups(struct audit *a, const struct sc_plan *n, bool is_excused) {
    struct source *s = is_source(n) ? sc_map_get(&a->sources, address_key(&n)) : NULL;
    bool is_empty = !s || n->op == SC_OP_SCAN;
    if (s && is_excused && n->op != SC_OP_SCAN)
        s->is_looked_up = true;
    for (uint32_t i = 0; !is_leaf(n) && i < n->n_children; i++)
        if (!looks_up(n, i))
            is_empty &= excuse_lookups(a, n->children[i], is_excused);
    for (uint32_t i = 0; !is_leaf(n) && i < n->n_children; i++)
        if (looks_up(n, i))
            excuse_lookups(a, n->children[i], is_excused || is_empty);
    return is_empty;
}

static struct sc_error *check_sources(const struct audit *a) {
    for (uint32_t i = 0; i < a->sources.n; i++) {
        const struct source *s = a->sources.entries[i].value;
        if (s->times != !s->is_looked_up)
            return violation(a->st, SC_F("its tasks would run the input with ID %u not once but %" PRIu64 " times",
                                         s->node->id, s->times));
    }
    return NULL;
}

/* ---- tasks ---- */

/* Moves *next on by the partitions that t completes. *next_map is where its piece must begin. */
static bool continues_partitions(const struct job *j, const struct task *t, const struct task *before, uint32_t *next,
                                 uint32_t *next_map) {
    const struct skew_piece *piece = &t->piece;
    if (t->part_from == t->part_to)
        return !*next_map;
    if (t->part_from != *next || (piece->input ? piece->map_from : 0) != *next_map ||
        (*next_map && before->piece.input != piece->input))
        return false;
    *next_map = piece->input && piece->map_to < j->stages[piece->input - 1].n_tasks ? piece->map_to : 0;
    *next = *next_map ? *next : t->part_to;
    return t->part_from < t->part_to && (!piece->input || piece->map_from < piece->map_to);
}

/* Sets a->group to the one that begins with `first`. */
static struct sc_error *find_group(struct audit *a, const struct task *first) {
    const struct stage *st = a->st;
    struct group *g = &a->group;
    uint32_t next_split = 0, next_map = 0;
    *g = (struct group){0};
    for (const struct task *t = first; t < st->tasks + st->n_tasks && t->piece.branch == first->piece.branch; t++) {
        if (t->split_from != t->split_to && (t->split_from != next_split || t->split_from > t->split_to))
            return violation(st, SC_F("no task or several would read split %u", next_split));
        if (!continues_partitions(a->j, t, t - (t > first), &g->n_partitions, &next_map))
            return violation(st, SC_F("no task or several would read rows of partition %u", g->n_partitions));
        next_split += t->split_to - t->split_from;
        g->n_tasks++;
    }
    g->has_splits = st->n_splits ? next_split == st->n_splits : !first->piece.branch;
    return NULL;
}

static struct sc_error *audit(struct audit *a) {
    const struct stage *st = a->st;
    SC_TRY(list_sources(a, st->plan->root));
    if (!st->n_splits && st->tasks->piece.branch) { /* empty tables need no task */
        a->group.has_splits = true;
        credit(a, st->plan->root, false);
        excuse_lookups(a, st->plan->root, false);
    }
    for (const struct task *t = st->tasks; t < st->tasks + st->n_tasks; t += a->group.n_tasks) {
        struct sc_plan *root = st->plan->root;
        SC_TRY(find_group(a, t));
        if (t->piece.branch)
            SC_TRY(sc_plan_keep_branch(&a->mem, t->piece.branch - 1, &root));
        credit(a, root, false);
    }
    return check_sources(a);
}

struct sc_error *sc_audit_shares(struct job *j, struct stage *st) {
    struct audit a = {.j = j, .st = st};
    SC_TRY_ALLOC(st->audit.passes = SC_NEW_N(&j->mem, uint32_t, st->n_inputs));
    struct sc_error *e = st->plan->gang ? NULL : audit(&a);
    sc_arena_free(&a.mem);
    return e;
}

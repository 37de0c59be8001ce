/* Columns that name their DataFrame, as df.a does: by the plan ID of a relation below the block.
 *
 * The name is resolved among the columns of that relation, and the attribute is then followed upward. Where it arrives
 * by several ways, as in a self-join, a direct input wins over an indirect one; other ties are ambiguous.
 *
 * In classic PySpark such a column is an attribute. The client that stands in for it also gives the column's owner, so
 * what the lineage leaves open is decided by the column's identity. */
#include "expression.h"
#include "roles/driver/compiler/analyzer/relation/origin.h"
#include "roles/driver/compiler/analyzer/types/types.h"
#include "roles/driver/compiler/subplan.h"

/* In order of preference. */
enum reach {
    REACH_NO_PLAN,   /* no relation has the plan ID */
    REACH_NO_COLUMN, /* it has no such column */
    REACH_DROPPED,   /* a relation above it does not return the column */
    REACH_HIDDEN,    /* returned, but as the key of a join that * leaves out */
    REACH_VISIBLE,
};

struct hit {
    enum reach reach;
    bool direct;     /* the relation with the plan ID is the one that was searched */
    bool was_hidden; /* somewhere on the way: then projections above do not cut it off */
    bool has_rival;  /* the relation is below the other side of a join too, and the column has come up there as well */
    bool is_tied;    /* and nothing speaks for either */
    uint32_t id;
    uint32_t replaced_id; /* what it was below fillna() or replace(); 0: it has not passed one */
    uint64_t identity;
    uint32_t skip; /* as sc_an_find_column's */
    struct sc_str name;
};

struct sc_lineage_ref sc_lineage_input(struct sc_lineage_ref ref, uint32_t i) {
    struct sc_lineage_ref input = ref.node->inputs[i];
    input.shift += ref.shift;
    return input;
}

struct sc_source sc_lineage_columns(const struct sc_lineage *l) {
    return (struct sc_source){.n = l->n_cols, .cols = (struct sc_column *)(uintptr_t)l->cols};
}

/* A renamed column keeps its id, but is another column to the user. */
static const struct sc_column *find_hit(const struct sc_an *an, const struct sc_source *s, uint32_t shift,
                                        const struct hit *h) {
    for (uint32_t i = 0; s && i < s->n; i++)
        if (s->cols[i].attr.id + shift == h->id && sc_an_name_eq(an, s->cols[i].attr.name, h->name))
            return &s->cols[i];
    return NULL;
}

static void pass_through(const struct sc_an *an, const struct sc_source *s, uint32_t shift, struct hit *h) {
    if (h->reach < REACH_DROPPED)
        return;
    const struct sc_column *c = find_hit(an, s, shift, h);
    h->reach = !c ? REACH_DROPPED : c->hidden ? REACH_HIDDEN : REACH_VISIBLE;
    h->was_hidden |= h->reach == REACH_HIDDEN;
}

static void move_by_position(const struct sc_an *an, struct sc_lineage_ref to, struct sc_lineage_ref from,
                             struct hit *h) {
    const struct sc_source input = sc_lineage_columns(from.node);
    const struct sc_column *c = h->reach == REACH_VISIBLE ? find_hit(an, &input, from.shift, h) : NULL;
    uint32_t position = 0;
    for (const struct sc_column *before = input.cols; c && before != c; before++)
        position += !before->hidden;
    if (!c || position >= to.node->n_cols || !sc_an_name_eq(an, to.node->cols[position].attr.name, h->name))
        return;
    const uint32_t id = to.node->cols[position].attr.id + to.shift;
    if (to.node->replaces && id != h->id && !h->replaced_id)
        h->replaced_id = h->id;
    h->id = id;
}

static struct sc_error *unresolved(struct sc_an *an, enum sc_error_class cls, const struct sc_ast_expr *x) {
    const char *name = x->name.n ? "" : "*";
    for (uint32_t i = 0; name && i < x->name.n; i++)
        name = sc_arena_printf(an->a, "%s%s" SC_STR_FMT, name, i ? "." : "", SC_STR_ARG(x->name.parts[i]));
    SC_TRY_ALLOC(name);
    return sc_error_at(sc_error_new(cls, &(struct sc_param){"name", SC_F("\"%s\"", name)}, 1), x->at);
}

static void merge(struct hit other, struct hit *best) {
    const bool are_rivals = other.reach == best->reach && other.reach == REACH_VISIBLE && other.id != best->id;
    const bool is_tied = other.is_tied || best->is_tied || (are_rivals && other.direct == best->direct);
    /* df2.k after df1.join(df2, "k") is the hidden key of df2, though df1 may come from df2 too. */
    bool both_arrive = other.reach >= REACH_HIDDEN && best->reach >= REACH_HIDDEN;
    if (both_arrive && other.direct != best->direct ? other.direct : other.reach > best->reach)
        *best = other;
    best->has_rival |= are_rivals;
    best->is_tied = is_tied;
}

/* Many ways lead to a relation that renumbers another, so the hit below each is remembered. */
struct known_hits {
    struct sc_arena mem;
    struct sc_map by_relation;
};

static struct sc_error *search_from(struct sc_an *an, struct known_hits *known, struct sc_lineage_ref ref,
                                    const struct sc_ast_expr *x, struct hit *ret);

static struct sc_error *search_renumbered(struct sc_an *an, struct known_hits *known, struct sc_lineage_ref ref,
                                          const struct sc_ast_expr *x, struct hit *ret) {
    const struct sc_lineage *below = ref.node->renumbers;
    struct hit *h = sc_map_get(&known->by_relation, SC_ADDRESS_KEY(below));
    if (!h) {
        SC_TRY_ALLOC(h = SC_NEW(&known->mem, struct hit));
        SC_TRY(search_from(an, known, (struct sc_lineage_ref){.node = below}, x, h));
        if (!sc_map_put(&known->mem, &known->by_relation, SC_ADDRESS_KEY(below), h))
            return sc_error_no_memory();
    }
    const struct sc_source columns = sc_lineage_columns(below);
    const struct sc_column *c = h->reach >= REACH_HIDDEN ? find_hit(an, &columns, 0, h) : NULL;
    *ret = *h;
    ret->id = c ? ref.node->cols[c - below->cols].attr.id + ref.shift : 0;
    ret->replaced_id = 0;
    return NULL;
}

static struct sc_error *search_from(struct sc_an *an, struct known_hits *known, struct sc_lineage_ref ref,
                                    const struct sc_ast_expr *x, struct hit *ret) {
    const struct sc_lineage *l = ref.node;
    const struct sc_source own = sc_lineage_columns(l);
    *ret = (struct hit){0};
    if (l->plan_id == x->plan_id) {
        const struct sc_column *c;
        SC_TRY(sc_an_find_column(an, &own, x, &c, &ret->skip));
        ret->reach = !c ? REACH_NO_COLUMN : c->hidden ? REACH_HIDDEN : REACH_VISIBLE;
        ret->direct = true;
        ret->was_hidden = ret->reach == REACH_HIDDEN;
        ret->id = c ? c->attr.id + ref.shift : 0;
        ret->identity = c ? c->identity : 0;
        ret->name = c ? c->attr.name : (struct sc_str){0};
        return NULL;
    }
    if (l->renumbers)
        return search_renumbered(an, known, ref, x, ret);
    for (uint32_t i = 0; i < l->n_inputs; i++) {
        const struct sc_lineage_ref input = sc_lineage_input(ref, i);
        struct hit h;
        SC_TRY(search_from(an, known, input, x, &h));
        if (l->by_position && !i)
            move_by_position(an, ref, input, &h);
        pass_through(an, &own, ref.shift, &h);
        merge(h, ret);
    }
    ret->direct = false;
    return NULL;
}

static struct sc_error *search(struct sc_an *an, struct sc_lineage_ref ref, const struct sc_ast_expr *x,
                               struct hit *ret) {
    struct known_hits known = {0};
    struct sc_error *e = search_from(an, &known, ref, x, ret);
    sc_arena_free(&known.mem);
    return e;
}

static struct sc_error *search_inputs(struct sc_frame *f, const struct sc_ast_expr *x, struct hit *ret) {
    *ret = (struct hit){0};
    for (size_t i = 0; i < f->an->inputs.n; i++) {
        struct hit h;
        SC_TRY(search(f->an, f->an->inputs.v[i], x, &h));
        pass_through(f->an, f->from, 0, &h);
        merge(h, ret);
    }
    return NULL;
}

/* ---- by identity ---- */

/* The columns of a relation that are one attribute to Spark, which would take the first. */
struct copies {
    const struct sc_column *first;
    bool has_several; /* that are visible */
};

static struct copies copies_of(const struct sc_source *s, uint64_t identity) {
    struct copies found = {0};
    for (uint32_t i = 0; s && identity && i < s->n; i++) {
        const struct sc_column *c = &s->cols[i];
        if (c->identity != identity)
            continue;
        if (!found.first || (found.first->hidden && !c->hidden))
            found.first = c;
        found.has_several |= !c->hidden && c->same != found.first->same;
    }
    return found;
}

static void point_at(const struct sc_column *c, uint32_t shift, struct hit *h) {
    *h = (struct hit){.reach = c->hidden ? REACH_HIDDEN : REACH_VISIBLE,
                      .was_hidden = c->hidden,
                      .id = c->attr.id + shift,
                      .identity = h->identity,
                      .skip = h->skip,
                      .name = c->attr.name};
}

/* The nearest relation that has the attribute takes the place of the column's own, which is not below the block. */
static bool search_attribute(const struct sc_an *an, struct sc_lineage_ref ref, struct hit *h) {
    const struct sc_source own = sc_lineage_columns(ref.node);
    const struct copies copies = copies_of(&own, h->identity);
    if (copies.first)
        point_at(copies.first, ref.shift, h);
    for (uint32_t i = 0; !copies.first && i < ref.node->n_inputs; i++) {
        if (!search_attribute(an, sc_lineage_input(ref, i), h))
            continue;
        if (ref.node->by_position && !i)
            move_by_position(an, ref, sc_lineage_input(ref, i), h);
        pass_through(an, &own, ref.shift, h);
        return true;
    }
    return copies.first != NULL;
}

static const struct sc_lineage_ref *owner_of(const struct sc_ast_expr *x) {
    return x->more ? x->more->owner : NULL;
}

static struct sc_error *locate(struct sc_frame *f, const struct sc_ast_expr *x, struct hit *h) {
    SC_TRY(search_inputs(f, x, h));
    if (!owner_of(x))
        return NULL;
    const bool is_elsewhere = h->reach == REACH_NO_PLAN;
    if (is_elsewhere)
        SC_TRY(search(f->an, *owner_of(x), x, h));
    if (h->reach <= REACH_NO_COLUMN)
        return NULL;
    const struct copies copies = copies_of(f->from, h->identity);
    const struct sc_column *c = is_elsewhere || h->reach < REACH_HIDDEN ? NULL : find_hit(f->an, f->from, 0, h);
    if (copies.first && (is_elsewhere || h->is_tied || (c && c->identity != h->identity))) {
        point_at(copies.first, 0, h);
        h->is_tied = copies.has_several && !x->more->is_dropped;
    } else if (is_elsewhere) {
        h->reach = REACH_NO_PLAN;
        for (size_t i = 0; i < f->an->inputs.n && !search_attribute(f->an, f->an->inputs.v[i], h); i++)
            continue;
        pass_through(f->an, f->from, 0, h);
    }
    return NULL;
}

struct sc_error *sc_an_locate_column(struct sc_frame *f, const struct sc_ast_expr *x, uint64_t *ret_identity,
                                     const struct sc_column **ret) {
    struct hit h;
    SC_TRY(locate(f, x, &h));
    *ret_identity = h.reach >= REACH_HIDDEN || (h.reach == REACH_DROPPED && !h.was_hidden) ? h.identity : 0;
    *ret = h.reach >= REACH_HIDDEN && !h.is_tied ? find_hit(f->an, f->from, 0, &h) : NULL;
    return NULL;
}

/* ---- resolving ---- */

static void warn_if_ambiguous(struct sc_frame *f, const struct sc_ast_expr *x, const struct hit *h,
                              const struct sc_column *c) {
    const struct copies copies = copies_of(f->from, h->identity);
    const bool is_refused = h->has_rival && copies.has_several && x->kind == SC_A_COLUMN && !x->more->is_dropped;
    if (is_refused || (copies.first && copies.first->same != c->same))
        sc_warn(f->an->env->warner,
                "Both sides of a self-join have the column %s. The side that it was taken from is used; Spark refuses "
                "it as ambiguous or uses the other side. Give each side an alias, and use qualified names.",
                SC_F("`" SC_STR_FMT "`", SC_STR_ARG(h->name)));
}

/* What x means in this block, if anything. */
static struct sc_error *resolve(struct sc_frame *f, const struct sc_ast_expr *x, struct hit *h, struct sc_column *ret,
                                bool *found) {
    *found = false;
    SC_TRY(locate(f, x, h));
    if (h->is_tied)
        return unresolved(f->an, SC_E_DATAFRAME_COLUMN_AMBIGUOUS, x);
    if (h->reach < REACH_DROPPED || (h->replaced_id && owner_of(x) && x->more->is_dropped))
        return NULL;
    *ret = (struct sc_column){.same = h->id};
    if (h->replaced_id && sc_an_reaches_dropped(f))
        SC_TRY(sc_an_recover(f, h->replaced_id, SC_THROUGH_UNARY, &ret->attr, found));
    if (!*found && h->reach == REACH_DROPPED && (h->was_hidden || sc_an_reaches_dropped(f)))
        SC_TRY(sc_an_recover(f, h->id, h->was_hidden ? SC_THROUGH_JOINS : SC_THROUGH_UNARY, &ret->attr, found));
    ret->attr.name = h->name;
    const struct sc_column *c = *found                     ? NULL
                                : h->reach >= REACH_HIDDEN ? find_hit(f->an, f->from, 0, h)
                                : owner_of(x)              ? copies_of(f->from, h->identity).first
                                                           : NULL;
    if (c)
        *ret = *c;
    *found |= c != NULL;
    if (*found && owner_of(x))
        warn_if_ambiguous(f, x, h, ret);
    return NULL;
}

static struct sc_error *in_outer(struct sc_frame *outer, const struct sc_ast_expr *x, struct sc_typed *ret,
                                 bool *found) {
    struct hit h;
    struct sc_typed there;
    SC_TRY(search_inputs(outer, x, &h));
    if (h.is_tied)
        return unresolved(outer->an, SC_E_DATAFRAME_COLUMN_AMBIGUOUS, x);
    *found = h.reach >= REACH_HIDDEN;
    if (!*found)
        return NULL;
    SC_TRY(sc_an_use_column(outer, x, &find_hit(outer->an, outer->from, 0, &h)->attr, h.skip, &there));
    return sc_an_outer(outer, &there, ret);
}

/* The columns of x's DataFrame tell which table of a join it is. */
static struct sc_error *use_metadata_column(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret,
                                            bool *found) {
    SC_VEC(uint32_t) ids = {0};
    struct sc_ast_expr nth = *x;
    for (nth.ordinal = 1;; nth.ordinal++) {
        struct hit h;
        SC_TRY(locate(f, &nth, &h));
        if (h.is_tied)
            return unresolved(f->an, SC_E_DATAFRAME_COLUMN_AMBIGUOUS, x);
        if (h.reach <= REACH_NO_COLUMN)
            return sc_an_use_metadata_column(f, x, &(struct sc_an_hint){ids.v, ids.n, 0}, ret, found);
        SC_TRY_ALLOC(sc_vec_push(f->an->a, &ids, h.id));
    }
}

struct sc_error *sc_an_dataframe_column(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret) {
    struct hit h;
    struct sc_column c;
    bool found;
    SC_TRY(resolve(f, x, &h, &c, &found));
    if (found)
        return sc_an_use_column(f, x, &c.attr, h.skip, ret);
    if (f->around.outer)
        SC_TRY(in_outer(f->around.outer, x, ret, &found));
    if (found)
        return NULL;
    if (h.reach == REACH_DROPPED && !sc_an_setting(f->an, "spark.sql.analyzer.strictDataFrameColumnResolution", true)) {
        struct sc_ast_expr by_name = *x;
        by_name.plan_id = 0;
        return sc_an_expr(f, &by_name, ret);
    }
    if (h.reach != REACH_NO_COLUMN)
        return unresolved(f->an, SC_E_DATAFRAME_COLUMN, x);
    SC_TRY(x->name.n && sc_is_metadata_column_name(x->name.parts[0]) ? use_metadata_column(f, x, ret, &found)
                                                                     : sc_an_use_origin(f, x, ret, &found));
    return found ? NULL : sc_an_not_found(f->an, f->from, x);
}

struct sc_error *sc_an_dataframe_star(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_source *ret) {
    SC_VEC(struct sc_column) cols = {0};
    struct sc_ast_expr nth = *x;
    for (nth.ordinal = 1;; nth.ordinal++) {
        struct hit h;
        struct sc_column c;
        bool found;
        SC_TRY(resolve(f, &nth, &h, &c, &found));
        *ret = (struct sc_source){.n = (uint32_t)cols.n, .cols = cols.v};
        if (!found)
            return h.reach == REACH_NO_COLUMN ? NULL : unresolved(f->an, SC_E_DATAFRAME_COLUMN, x);
        SC_TRY_ALLOC(sc_vec_push(f->an->a, &cols, c));
    }
}

/* ---- recording ---- */

/* The columns of a union or a deduplication have new ids, but to the user they are those that they stand for. */
static void inherit(const struct sc_an *an, struct sc_lineage_ref input, bool replaces, struct sc_source *s) {
    uint32_t at = 0;
    for (uint32_t i = 0; i < input.node->n_cols && at < s->n; i++) {
        const struct sc_column *from = &input.node->cols[i];
        if (from->hidden)
            continue;
        struct sc_column *to = &s->cols[at++];
        if (!sc_an_name_eq(an, from->attr.name, to->attr.name))
            continue;
        memcpy(to->qualifier, from->qualifier, sizeof to->qualifier);
        to->n_qualifier = from->n_qualifier;
        if (replaces) {
            to->is_replacement |= to->identity != from->identity;
            continue;
        }
        to->attr.declared = from->attr.declared;
        to->identity = from->identity;
        to->same = from->same + input.shift;
    }
}

struct sc_error *sc_resolved_adopt_columns(struct sc_arena *a, const struct sc_resolved *from,
                                           const struct sc_resolved *to) {
    const struct sc_column *old = from->source.cols;
    for (uint32_t i = 0; i < to->source.n; i++) {
        struct sc_column *c = &to->source.cols[i];
        uint32_t first = old[i].same == old[i].attr.id ? i : 0;
        while (old[first].same != old[i].same)
            first++;
        c->same = to->source.cols[first].attr.id;
        c->identity = old[i].identity;
        c->n_qualifier = old[i].n_qualifier;
        for (size_t k = SC_COUNTOF(c->qualifier) - c->n_qualifier; k < SC_COUNTOF(c->qualifier); k++) {
            c->qualifier[k] = sc_arena_str(a, old[i].qualifier[k]);
            SC_TRY_ALLOC(c->qualifier[k].p);
        }
    }
    return NULL;
}

struct sc_error *sc_an_add_lineage(struct sc_an *an, const struct sc_ast_rel *r, size_t first_input,
                                   struct sc_source *s) {
    uint32_t n_inputs = (uint32_t)(an->inputs.n - first_input);
    struct sc_lineage *l = SC_NEW(an->a, struct sc_lineage);
    /* An alias above would change the source's columns in place. */
    struct sc_column *cols = r == an->root ? s->cols : SC_NEW_N(an->a, struct sc_column, s->n);
    struct sc_lineage_ref *inputs = SC_NEW_N(an->a, struct sc_lineage_ref, n_inputs);
    if (!l || (s->n && !cols) || !inputs)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < n_inputs; i++)
        inputs[i] = an->inputs.v[first_input + i];
    if (r->by_position && n_inputs)
        inherit(an, inputs[0], r->replaces, s);
    for (uint32_t i = 0; i < s->n; i++) {
        struct sc_column *c = &s->cols[i];
        if (!c->identity)
            c->identity = sc_mix64(an->env->seed ^ ((uint64_t)r->plan_id << 32 | c->same)) ^
                          sc_hash_bytes(c->attr.name.p, c->attr.name.n);
    }
    for (uint32_t i = 0; cols != s->cols && i < s->n; i++)
        cols[i] = s->cols[i];
    *l = (struct sc_lineage){r->plan_id, r->by_position, r->replaces, s->n, n_inputs, cols, inputs};
    an->inputs.n = first_input;
    SC_TRY_ALLOC(sc_vec_push(an->a, &an->inputs, ((struct sc_lineage_ref){.node = l})));
    return NULL;
}

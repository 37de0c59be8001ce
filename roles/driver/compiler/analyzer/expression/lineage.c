/* Columns that name their DataFrame, as df.a does: by the plan ID of a relation below the block.
 *
 * The name is resolved among the columns of that relation, and the attribute is then followed upward. Where it arrives
 * by several ways, as in a self-join, a direct input wins over an indirect one; other ties are ambiguous. */
#include "expression.h"
#include "roles/common/formats/scan/origin.h"
#include "roles/driver/compiler/analyzer/types/types.h"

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
    uint32_t id;
    uint32_t skip; /* as sc_an_find_column's */
    struct sc_str name;
};

static struct sc_source columns_of(const struct sc_lineage *l) {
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
    const struct sc_source input = columns_of(from.node);
    const struct sc_column *c = h->reach == REACH_VISIBLE ? find_hit(an, &input, from.shift, h) : NULL;
    uint32_t position = 0;
    for (const struct sc_column *before = input.cols; c && before != c; before++)
        position += !before->hidden;
    if (c && position < to.node->n_cols && sc_an_name_eq(an, to.node->cols[position].attr.name, h->name))
        h->id = to.node->cols[position].attr.id + to.shift;
}

static struct sc_error *unresolved(struct sc_an *an, enum sc_error_class cls, const struct sc_ast_expr *x) {
    const char *name = x->name.n ? "" : "*";
    for (uint32_t i = 0; name && i < x->name.n; i++)
        name = sc_arena_printf(an->a, "%s%s" SC_STR_FMT, name, i ? "." : "", SC_STR_ARG(x->name.parts[i]));
    SC_TRY_ALLOC(name);
    return sc_error_at(sc_error_new(cls, &(struct sc_param){"name", SC_F("\"%s\"", name)}, 1), x->at);
}

static struct sc_error *merge(struct sc_an *an, const struct sc_ast_expr *x, struct hit other, struct hit *best) {
    bool tie = other.reach == best->reach && other.reach == REACH_VISIBLE && other.id != best->id;
    if (tie && other.direct == best->direct)
        return unresolved(an, SC_E_DATAFRAME_COLUMN_AMBIGUOUS, x);
    /* df2.k after df1.join(df2, "k") is the hidden key of df2, though df1 may come from df2 too. */
    bool both_arrive = other.reach >= REACH_HIDDEN && best->reach >= REACH_HIDDEN;
    if (both_arrive && other.direct != best->direct ? other.direct : other.reach > best->reach)
        *best = other;
    return NULL;
}

static struct sc_error *search(struct sc_an *an, struct sc_lineage_ref ref, const struct sc_ast_expr *x,
                               struct hit *ret) {
    const struct sc_lineage *l = ref.node;
    const struct sc_source own = columns_of(l);
    *ret = (struct hit){0};
    if (l->plan_id == x->plan_id) {
        const struct sc_column *c;
        SC_TRY(sc_an_find_column(an, &own, x, &c, &ret->skip));
        ret->reach = !c ? REACH_NO_COLUMN : c->hidden ? REACH_HIDDEN : REACH_VISIBLE;
        ret->direct = true;
        ret->was_hidden = ret->reach == REACH_HIDDEN;
        ret->id = c ? c->attr.id + ref.shift : 0;
        ret->name = c ? c->attr.name : (struct sc_str){0};
        return NULL;
    }
    for (uint32_t i = 0; i < l->n_inputs; i++) {
        const struct sc_lineage_ref input = {l->inputs[i].node, l->inputs[i].shift + ref.shift};
        struct hit h;
        SC_TRY(search(an, input, x, &h));
        if (l->by_position && !i)
            move_by_position(an, ref, input, &h);
        pass_through(an, &own, ref.shift, &h);
        SC_TRY(merge(an, x, h, ret));
    }
    ret->direct = false;
    return NULL;
}

static struct sc_error *search_inputs(struct sc_frame *f, const struct sc_ast_expr *x, struct hit *ret) {
    *ret = (struct hit){0};
    for (size_t i = 0; i < f->an->inputs.n; i++) {
        struct hit h;
        SC_TRY(search(f->an, f->an->inputs.v[i], x, &h));
        pass_through(f->an, f->from, 0, &h);
        SC_TRY(merge(f->an, x, h, ret));
    }
    return NULL;
}

/* Steps to the input that the column comes from unchanged. False if it is made here. */
static bool descend(const struct sc_an *an, const struct hit *column, struct sc_lineage_ref *ref) {
    for (uint32_t i = 0; i < ref->node->n_inputs; i++) {
        const struct sc_lineage_ref input = {ref->node->inputs[i].node, ref->node->inputs[i].shift + ref->shift};
        const struct sc_source columns = columns_of(input.node);
        if (find_hit(an, &columns, input.shift, column)) {
            *ref = input;
            return true;
        }
    }
    return false;
}

/* The column's own DataFrame is not below the block, but one that it has the column from may be. */
static struct sc_error *search_by_source(struct sc_frame *f, const struct sc_ast_expr *x, struct hit *ret) {
    struct sc_lineage_ref ref = *x->more->owner;
    struct sc_ast_expr of_source = *x;
    struct hit column;
    SC_TRY(search(f->an, ref, x, &column));
    while (ret->reach == REACH_NO_PLAN && column.reach >= REACH_HIDDEN && descend(f->an, &column, &ref)) {
        of_source.plan_id = ref.node->plan_id;
        if (of_source.plan_id)
            SC_TRY(search_inputs(f, &of_source, ret));
    }
    return NULL;
}

/* filter(), sort() and repartition() reach columns that were projected away; the others only hidden ones. */
static bool reaches_dropped(const struct sc_frame *f) {
    return f->select && f->select->dataframe && (f->clause == SC_CL_WHERE || f->clause == SC_CL_ORDER);
}

static struct sc_error *use_origin(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret, bool *found) {
    struct sc_attr attr;
    *found = false;
    if (x->name.n && sc_an_name_eq(f->an, x->name.parts[0], SC_ORIGIN_COLUMN))
        SC_TRY(sc_an_recover_origin(f, &attr, found));
    return *found ? sc_an_use_column(f, x, &attr, 0, ret) : NULL;
}

static struct sc_error *in_outer(struct sc_frame *outer, const struct sc_ast_expr *x, struct sc_typed *ret,
                                 bool *found) {
    struct hit h;
    struct sc_typed there;
    SC_TRY(search_inputs(outer, x, &h));
    *found = h.reach >= REACH_HIDDEN;
    if (!*found)
        return NULL;
    SC_TRY(sc_an_use_column(outer, x, &find_hit(outer->an, outer->from, 0, &h)->attr, h.skip, &there));
    return sc_an_outer(outer, &there, ret);
}

struct sc_error *sc_an_dataframe_column(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret) {
    struct hit h;
    struct sc_attr attr;
    bool found = false;
    SC_TRY(search_inputs(f, x, &h));
    if (h.reach == REACH_NO_PLAN && x->more && x->more->owner)
        SC_TRY(search_by_source(f, x, &h));
    if (h.reach >= REACH_HIDDEN)
        return sc_an_use_column(f, x, &find_hit(f->an, f->from, 0, &h)->attr, h.skip, ret);
    if (h.reach == REACH_DROPPED && (h.was_hidden || reaches_dropped(f)))
        SC_TRY(sc_an_recover(f, h.id, &attr, &found));
    if (found)
        return sc_an_use_column(f, x, &attr, h.skip, ret);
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
    SC_TRY(use_origin(f, x, ret, &found));
    return found ? NULL : sc_an_not_found(f->an, f->from, x);
}

static struct sc_error *recover_key(struct sc_frame *f, const struct hit *h, const struct sc_column **ret) {
    struct sc_column *c = SC_NEW(f->an->a, struct sc_column);
    bool found;
    SC_TRY_ALLOC(c);
    SC_TRY(sc_an_recover(f, h->id, &c->attr, &found));
    c->same = h->id;
    *ret = found ? c : NULL;
    return NULL;
}

struct sc_error *sc_an_dataframe_star(struct sc_frame *f, const struct sc_ast_expr *x, const struct sc_column **cols,
                                      uint32_t *n) {
    struct sc_ast_expr nth = *x;
    for (*n = 0;; ++*n) {
        struct hit h;
        nth.ordinal = *n + 1;
        SC_TRY(search_inputs(f, &nth, &h));
        if (h.reach == REACH_NO_COLUMN)
            return NULL;
        const struct sc_column *c = h.reach >= REACH_HIDDEN ? find_hit(f->an, f->from, 0, &h) : NULL;
        if (h.reach == REACH_DROPPED && h.was_hidden)
            SC_TRY(recover_key(f, &h, &c));
        if (!c || *n == f->from->n)
            return unresolved(f->an, SC_E_DATAFRAME_COLUMN, x);
        cols[*n] = c;
    }
}

struct sc_error *sc_an_name_below(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret, bool *found) {
    *found = false;
    for (size_t i = f->an->inputs.n; i-- > 0;) {
        struct sc_lineage_ref ref = f->an->inputs.v[i];
        while (ref.node->n_inputs) {
            ref = (struct sc_lineage_ref){ref.node->inputs[0].node, ref.node->inputs[0].shift + ref.shift};
            const struct sc_source own = columns_of(ref.node);
            const struct sc_column *c;
            struct sc_attr attr;
            uint32_t skip;
            SC_TRY(sc_an_find_column(f->an, &own, x, &c, &skip));
            if (c && (c->hidden || reaches_dropped(f)))
                SC_TRY(sc_an_recover(f, c->attr.id + ref.shift, &attr, found));
            if (*found)
                return sc_an_use_column(f, x, &attr, skip, ret);
            if (c)
                break;
        }
    }
    return use_origin(f, x, ret, found);
}

/* The columns of a union or a deduplication are new attributes, but keep the qualifiers of those they stand for. */
static void inherit(const struct sc_an *an, const struct sc_lineage *input, struct sc_source *s) {
    uint32_t at = 0;
    for (uint32_t i = 0; i < input->n_cols && at < s->n; i++) {
        const struct sc_column *from = &input->cols[i];
        if (from->hidden)
            continue;
        struct sc_column *to = &s->cols[at++];
        if (!sc_an_name_eq(an, from->attr.name, to->attr.name))
            continue;
        memcpy(to->qualifier, from->qualifier, sizeof to->qualifier);
        to->n_qualifier = from->n_qualifier;
        to->attr.declared = from->attr.declared;
    }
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
        inherit(an, inputs[0].node, s);
    for (uint32_t i = 0; cols != s->cols && i < s->n; i++)
        cols[i] = s->cols[i];
    *l = (struct sc_lineage){r->plan_id, r->by_position, s->n, n_inputs, cols, inputs};
    an->inputs.n = first_input;
    SC_TRY_ALLOC(sc_vec_push(an->a, &an->inputs, ((struct sc_lineage_ref){.node = l})));
    return NULL;
}

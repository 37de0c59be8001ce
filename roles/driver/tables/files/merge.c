#include "merge.h"

#include "base/names/name.h"

struct merger {
    struct sc_arena *a;
    bool case_sensitive;
};

/* For messages: the fields around the one being merged. */
struct path {
    const struct path *parent;
    struct sc_str name;
};

static struct sc_error *merge_types(const struct merger *m, const struct path *at, const struct sc_type *left,
                                    const struct sc_type *right, const struct sc_type **ret);

static const char *dotted(struct sc_arena *a, const struct path *at) {
    const char *parent = at->parent ? dotted(a, at->parent) : "";
    return parent ? sc_arena_printf(a, "%s%s" SC_STR_FMT, parent, at->parent ? "." : "", SC_STR_ARG(at->name)) : NULL;
}

static struct sc_error *conflict(struct sc_arena *a, const struct path *at, const struct sc_type *left,
                                 const struct sc_type *right) {
    const char *name = dotted(a, at);
    const char *left_sql = sc_type_sql(a, left);
    const char *right_sql = sc_type_sql(a, right);
    if (!name || !left_sql || !right_sql)
        return sc_error_no_memory();
    return SC_ERR(CANNOT_MERGE_SCHEMAS, {"left", SC_F("%s %s", name, left_sql)},
                  {"right", SC_F("%s %s", name, right_sql)});
}

/* Searches from `guess` on, since files mostly keep their order; s->n when there is none. */
static uint32_t find_field(const struct merger *m, const struct sc_schema *s, struct sc_str name, uint32_t guess) {
    for (uint32_t i = 0; i < s->n; i++) {
        uint32_t at = (guess + i) % s->n;
        if (m->case_sensitive ? sc_str_eq(s->fields[at].name, name)
                              : sc_names_match(SC_NAMES(s->fields, s->n, name), at, name))
            return at;
    }
    return s->n;
}

static struct sc_error *merge_fields(const struct merger *m, const struct path *parent, struct sc_schema *left,
                                     const struct sc_field *right, uint32_t n_right) {
    struct sc_schema out = {left->n, SC_NEW_N(m->a, struct sc_field, (size_t)left->n + n_right)};
    SC_TRY_ALLOC(out.fields);
    if (left->n)
        memcpy(out.fields, left->fields, left->n * sizeof *out.fields);
    for (uint32_t i = 0, guess = 0; i < n_right; i++) {
        uint32_t at = find_field(m, left, right[i].name, guess);
        if (at == left->n || sc_names_yield(SC_NAMES(right, n_right, name), i, left->fields[at].name)) {
            out.fields[out.n++] = right[i];
            continue;
        }
        struct sc_field *f = &out.fields[at];
        SC_TRY(merge_types(m, &(struct path){parent, f->name}, f->type, right[i].type, &f->type));
        guess = at + 1;
    }
    *left = out;
    return NULL;
}

/* `merged` is a copy of the left type, which is of the same kind as `right`. */
static struct sc_error *merge_children(const struct merger *m, const struct path *at, struct sc_type *merged,
                                       const struct sc_type *right) {
    static const char *const steps[2][2] = {{"element"}, {"key", "value"}};
    struct sc_schema children = {merged->n_fields, SC_NEW_N(m->a, struct sc_field, merged->n_fields)};
    SC_TRY_ALLOC(children.fields);
    if (children.n)
        memcpy(children.fields, merged->fields, children.n * sizeof *children.fields);
    if (merged->id == SC_T_STRUCT)
        SC_TRY(merge_fields(m, at, &children, right->fields, right->n_fields));
    for (uint32_t i = 0; merged->id != SC_T_STRUCT && i < children.n && i < 2; i++) {
        const struct path step = {at, sc_str_c(steps[merged->id == SC_T_MAP][i])};
        SC_TRY(merge_types(m, &step, children.fields[i].type, right->fields[i].type, &children.fields[i].type));
    }
    merged->n_fields = children.n;
    merged->fields = children.fields;
    return NULL;
}

static struct sc_error *merge_types(const struct merger *m, const struct path *at, const struct sc_type *left,
                                    const struct sc_type *right, const struct sc_type **ret) {
    *ret = left->id == SC_T_VOID ? right : left;
    if (left->id == SC_T_VOID || right->id == SC_T_VOID || sc_type_eq(left, right))
        return NULL;
    if (left->id != right->id || left->scale != right->scale)
        return conflict(m->a, at, left, right);
    struct sc_type *merged = SC_NEW(m->a, struct sc_type);
    SC_TRY_ALLOC(merged);
    *merged = *left;
    *ret = merged;
    switch (left->id) {
    case SC_T_DECIMAL:
    case SC_T_TIME:
        merged->precision = SC_MAX(left->precision, right->precision);
        return NULL;
    case SC_T_INTERVAL_YM:
    case SC_T_INTERVAL_DT:
        merged->from = SC_MIN(left->from, right->from);
        merged->to = SC_MAX(left->to, right->to);
        return NULL;
    case SC_T_ARRAY:
    case SC_T_MAP:
    case SC_T_STRUCT:
        return merge_children(m, at, merged, right);
    default:
        return conflict(m->a, at, left, right);
    }
}

struct sc_error *sc_merge_schemas(struct sc_arena *a, bool case_sensitive, struct sc_schema *schema,
                                  const struct sc_schema *other) {
    return merge_fields(&(struct merger){a, case_sensitive}, NULL, schema, other->fields, other->n);
}

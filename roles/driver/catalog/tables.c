/* Tables as counted, immutable values, and sorted sets of them. */
#include "base/error.h"
#include "base/utf8.h"
#include "catalog.h"
#include "base/names/name.h"
#include "roles/common/plan/table_formats.h"
#include "roles/common/serde/forms.h"

void *sc_shared_new(size_t size, void (*release)(struct sc_shared *s)) {
    struct sc_arena a = {0};
    struct sc_shared *s = sc_arena_zalloc(&a, 1, size);
    if (!s)
        return NULL;
    s->mem = a;
    s->release = release;
    atomic_init(&s->refs, 1);
    return s;
}

void sc_shared_unref(void *s) {
    struct sc_shared *x = s;
    if (!x || atomic_fetch_sub_explicit(&x->refs, 1, memory_order_acq_rel) != 1) return;
    if (x->release) x->release(x);
    struct sc_arena mem = x->mem; /* x lies in it */
    sc_arena_free(&mem);
}

struct sc_error *sc_hold_add(struct sc_hold *h, void *shared) {
    if (h->n == h->cap) {
        uint32_t cap = h->cap ? h->cap * 2 : 8;
        void **v = realloc(h->v, cap * sizeof *v);
        if (!v) {
            sc_shared_unref(shared);
            return sc_error_no_memory();
        }
        h->v = v;
        h->cap = cap;
    }
    h->v[h->n++] = shared;
    return NULL;
}

void sc_hold_release(struct sc_hold *h) {
    for (uint32_t i = 0; i < h->n; i++) sc_shared_unref(h->v[i]);
    free(h->v);
    *h = (struct sc_hold){0};
}

struct sc_error *sc_table_name_parts(struct sc_arena *a, const struct sc_table *t, struct sc_name_parts *ret) {
    const struct sc_str catalog = sc_table_catalog(t), last[] = {t->name, t->selector};
    struct sc_name_parts namespace = {&t->schema, t->schema.n > 0};
    *ret = (struct sc_name_parts){&catalog, namespace.n};
    if (t->catalog.n) SC_TRY(sc_name_split(a, sc_table_namespace(t), &namespace));
    SC_TRY(sc_name_append(a, ret, namespace));
    return sc_name_append(a, ret, (struct sc_name_parts){last, last[1].n ? 2 : 1});
}

const char *sc_table_name(struct sc_arena *a, const struct sc_table *t) {
    if (t->catalog.n || t->selector.n) {
        struct sc_name_parts name;
        struct sc_error *e = sc_table_name_parts(a, t, &name);
        sc_error_free(e);
        return e ? NULL : sc_name_join(a, name, true).p;
    }
    if (!t->schema.n) return sc_arena_printf(a, "`" SC_STR_FMT "`", SC_STR_ARG(t->name));
    return sc_arena_printf(a, "`%s`.`" SC_STR_FMT "`.`" SC_STR_FMT "`", SC_CATALOG_NAME, SC_STR_ARG(t->schema), SC_STR_ARG(t->name));
}

/* ---- copies ---- */

static bool copy_str(struct sc_arena *a, struct sc_str *s) {
    if (!s->p) return true;
    *s = sc_arena_str(a, *s);
    return s->p != NULL;
}

static bool copy_options(struct sc_arena *a, struct sc_option **v, uint32_t n) {
    struct sc_option *copy = SC_NEW_N(a, struct sc_option, n);
    if (!copy) return false;
    for (uint32_t i = 0; i < n; i++) {
        copy[i] = (*v)[i];
        if (!copy_str(a, &copy[i].key) || !copy_str(a, &copy[i].value)) return false;
    }
    *v = copy;
    return true;
}

static bool copy_columns(struct sc_arena *a, struct sc_table_column **v, uint32_t n) {
    struct sc_table_column *copy = SC_NEW_N(a, struct sc_table_column, n);
    if (!copy) return false;
    for (uint32_t i = 0; i < n; i++) {
        copy[i] = (*v)[i];
        copy[i].type = sc_type_copy(a, copy[i].type);
        if (!copy[i].type || !copy_str(a, &copy[i].name) || !copy_str(a, &copy[i].comment) || !copy_str(a, &copy[i].default_sql) ||
            !copy_str(a, &copy[i].source) || !copy_str(a, &copy[i].facts.min) || !copy_str(a, &copy[i].facts.max) || !copy_str(a, &copy[i].facts.histogram) || !copy_str(a, &copy[i].missing) ||
            !copy_str(a, &copy[i].metadata)) return false;
    }
    *v = copy;
    return true;
}

static bool copy_names(struct sc_arena *a, const struct sc_str **v, uint32_t n) {
    struct sc_str *copy = SC_NEW_N(a, struct sc_str, n);
    if (!copy) return false;
    for (uint32_t i = 0; i < n; i++) {
        copy[i] = (*v)[i];
        if (!copy_str(a, &copy[i])) return false;
    }
    *v = copy;
    return true;
}

static bool copy_partitions(struct sc_arena *a, struct sc_partition **v, uint32_t n) {
    struct sc_partition *copy = SC_NEW_N(a, struct sc_partition, n);
    if (!copy)
        return false;
    for (uint32_t i = 0; i < n; i++) {
        copy[i] = (*v)[i];
        if (!copy_str(a, &copy[i].name) || !copy_str(a, &copy[i].location))
            return false;
    }
    *v = copy;
    return true;
}

static bool lower(struct sc_arena *a, struct sc_str *s) {
    *s = sc_arena_lower(a, *s);
    return s->p != NULL;
}

static void release_table(struct sc_shared *s) { sc_shared_unref(((struct sc_table *)s)->dataframe.owner); }

struct sc_table *sc_table_copy(const struct sc_table *from) {
    struct sc_arena a = {0};
    struct sc_table *t = SC_NEW(&a, struct sc_table);
    if (!t) return NULL;
    *t = *from;
    t->partitions.listing = NULL;
    bool (*copy_name)(struct sc_arena *, struct sc_str *) = t->catalog.n ? copy_str : lower;
    if (t->temporary) t->name = sc_name_lower(&a, t->name); /* a stored name keeps other capitals: its file is named after it */
    if ((t->temporary && !t->name.p) || !copy_name(&a, &t->schema) || !copy_name(&a, &t->name) || !copy_str(&a, &t->catalog) || !copy_str(&a, &t->comment) || !copy_str(&a, &t->format) || !copy_str(&a, &t->path) ||
        !copy_str(&a, &t->view.text) || !copy_str(&a, &t->view.schema) || !copy_str(&a, &t->view.settings) || !copy_str(&a, &t->view.metric_text) || !copy_options(&a, &t->options, t->n_options) ||
        !copy_str(&a, &t->selector) ||
        !copy_options(&a, &t->properties, t->n_properties) || !copy_options(&a, &t->statistics.parts, t->statistics.n_parts) || !copy_columns(&a, &t->columns, t->n_columns) ||
        !copy_names(&a, &t->buckets.columns, t->buckets.n_columns) || !copy_names(&a, &t->buckets.sort, t->buckets.n_sort) ||
        !copy_names(&a, &t->cluster.v, t->cluster.n) || !copy_names(&a, &t->dataframe.more_paths, t->dataframe.n_more_paths) || !copy_partitions(&a, &t->partitions.v, t->partitions.n)) {
        sc_arena_free(&a);
        return NULL;
    }
    t->shared.mem = a;
    t->shared.release = release_table;
    if (t->dataframe.owner) sc_shared_ref(t->dataframe.owner);
    atomic_init(&t->shared.refs, 1);
    return t;
}

/* ---- sets ---- */

/* By lower-case name: *at is where it is, or belongs. */
static bool find(const struct sc_table_set *s, struct sc_str name, uint32_t *at) {
    uint32_t lo = 0, hi = s->n;
    while (lo < hi) {
        uint32_t mid = lo + (hi - lo) / 2;
        struct sc_str m = s->v[mid]->name;
        int c = 0;
        for (size_t i = 0; !c && i < SC_MIN(m.n, name.n); i++) c = (unsigned char)m.p[i] - (unsigned char)sc_lower(name.p[i]);
        if (!c) c = (m.n > name.n) - (m.n < name.n);
        if (!c) {
            *at = mid;
            return true;
        }
        if (c < 0) lo = mid + 1;
        else hi = mid;
    }
    *at = lo;
    return false;
}

/* Likewise, in any case of the letters beyond ASCII too; *at counts only if it is found. Temporary views may have such
 * letters, and so may tables that release 0.1.0 renamed. */
static bool find_similar(const struct sc_table_set *s, struct sc_str name, uint32_t *at) {
    if (find(s, name, at)) return true;
    for (*at = sc_is_ascii(name) ? s->n : 0; *at < s->n; ++*at)
        if (sc_name_lower_eq(s->v[*at]->name, name)) return true;
    return false;
}

void sc_table_set_free(struct sc_table_set *s) {
    for (uint32_t i = 0; i < s->n; i++) sc_shared_unref(s->v[i]);
    free(s->v);
    *s = (struct sc_table_set){0};
}

struct sc_table *sc_table_set_get(const struct sc_table_set *s, struct sc_str name) {
    uint32_t at;
    return s && find_similar(s, name, &at) ? s->v[at] : NULL;
}

bool sc_table_set_remove(struct sc_table_set *s, struct sc_str name) {
    uint32_t at;
    /* The removal of a stored entry may be applied twice, and must not take its namesake then. */
    if (!find(s, name, &at) && !(find_similar(s, name, &at) && s->v[at]->temporary)) return false;
    sc_shared_unref(s->v[at]);
    memmove(&s->v[at], &s->v[at + 1], (s->n - at - 1) * sizeof *s->v);
    s->n--;
    return true;
}

struct sc_error *sc_table_set_put(struct sc_table_set *s, const struct sc_table *t, bool or_replace, bool if_not_exists) {
    uint32_t at;
    struct sc_arena scratch = {0};
    const struct sc_str key = t->temporary ? sc_name_lower(&scratch, t->name) : t->name; /* as in its copy */
    const bool has_key = key.p || !t->temporary, there = has_key && find(s, key, &at);
    sc_arena_free(&scratch);
    if (!has_key) return sc_error_no_memory();
    if (there && !or_replace) {
        if (if_not_exists) return NULL;
        struct sc_arena a = {0};
        const char *name = sc_table_name(&a, s->v[at]);
        struct sc_error *e = sc_error_new(t->temporary ? SC_E_TEMP_VIEW_EXISTS : SC_E_TABLE_EXISTS, (struct sc_param[]){{"relationName", name}}, 1);
        sc_arena_free(&a);
        return e;
    }
    if (!there && s->n == s->cap) {
        uint32_t cap = s->cap ? s->cap * 2 : 8;
        struct sc_table **v = realloc(s->v, cap * sizeof *v);
        SC_TRY_ALLOC(v);
        s->v = v;
        s->cap = cap;
    }
    struct sc_table *copy = sc_table_copy(t);
    SC_TRY_ALLOC(copy);
    if (there) {
        sc_shared_unref(s->v[at]);
    } else {
        memmove(&s->v[at + 1], &s->v[at], (s->n - at) * sizeof *s->v);
        s->n++;
    }
    s->v[at] = copy;
    return NULL;
}

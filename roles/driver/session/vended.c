#include "vended.h"

#include "roles/common/conf/storage.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/serde/forms.h"
#include "roles/common/value/text.h"

static struct sc_str term(const struct sc_table *t, const char *key) {
    const struct sc_option *o = sc_option_find(t->options, t->n_options, key);
    return o ? o->value : SC_STR("");
}

bool sc_options_are_vended(const struct sc_option *options, uint32_t n) {
    return sc_option_find(options, n, SC_VENDED_TABLE) != NULL;
}

static bool suffices(const struct sc_table *t, enum sc_access access, int64_t now_ms) {
    const struct sc_str granted = term(t, SC_VENDED_ACCESS);
    int64_t renewal_ms;
    if (!sc_str_eqc(granted, "write") && !(access == SC_ACCESS_READ && sc_str_eqc(granted, "read")))
        return false;
    return sc_parse_i64(term(t, SC_VENDED_RENEWAL), false, &renewal_ms) && now_ms < renewal_ms;
}

/* They are due after half of their life, so that a job that starts with them has the other half. */
static struct sc_error *add_terms(struct sc_arena *a, enum sc_access access, int64_t now_ms, struct sc_vended *vended) {
    const int64_t renewal_ms = vended->expiry_ms > 0 ? now_ms + (vended->expiry_ms - now_ms) / 2 : INT64_MAX;
    SC_TRY(sc_options_append(a, &vended->options, &vended->n_options, SC_STR(SC_VENDED_ACCESS),
                             sc_str_c(access == SC_ACCESS_WRITE ? "write" : "read")));
    return sc_options_append(a, &vended->options, &vended->n_options, SC_STR(SC_VENDED_RENEWAL),
                             sc_str_c(SC_F("%" PRId64, renewal_ms)));
}

static bool replaces(const struct sc_vended *vended, struct sc_str key) {
    for (uint32_t i = 0; i < vended->n_options; i++)
        if (sc_str_ieq(vended->options[i].key, key))
            return true;
    return false;
}

static struct sc_error *with_vended(struct sc_arena *a, const struct sc_vended *vended, const struct sc_table **t) {
    const struct sc_table *old = *t;
    struct sc_table *copy = SC_NEW(a, struct sc_table);
    SC_TRY_ALLOC(copy);
    *copy = sc_table_borrow(old);
    SC_TRY_ALLOC(copy->options = SC_NEW_N(a, struct sc_option, (size_t)old->n_options + vended->n_options));
    copy->n_options = 0;
    for (uint32_t i = 0; i < old->n_options; i++)
        if (!replaces(vended, old->options[i].key))
            copy->options[copy->n_options++] = old->options[i];
    for (uint32_t i = 0; i < vended->n_options; i++)
        copy->options[copy->n_options++] = vended->options[i];
    *t = copy;
    return NULL;
}

/* The catalog's settings may have changed since t was found. */
static struct sc_error *find_owner(struct sc_run *x, const struct sc_table *t, struct sc_namespace *ret_ns,
                                   struct sc_str *ret_name) {
    const struct sc_str whole = term(t, SC_VENDED_TABLE);
    struct sc_name_parts name;
    SC_TRY(sc_name_split(x->a, whole, &name));
    SC_TRY(sc_run_catalog(x, name.n > 1 ? name.v[0] : SC_STR(""), &ret_ns->catalog));
    const struct sc_catalog_ops *ops = ret_ns->catalog->ops;
    if (name.n < 2 || !ops->vend || (term(t, SC_VENDED_COMMITS).n && !ops->ratify))
        return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Cannot get credentials for " SC_STR_FMT, SC_STR_ARG(whole))},
                      {"reason", "its catalog is no longer set to be one that vends them; read the table again"});
    ret_ns->name = (struct sc_name_parts){name.v + 1, name.n - 2};
    *ret_name = name.v[name.n - 1];
    return NULL;
}

struct sc_error *sc_run_vend(struct sc_run *x, enum sc_access access, const struct sc_table **t) {
    const int64_t now_ms = x->env.now_us / 1000;
    struct sc_vended vended = {0};
    struct sc_namespace ns;
    struct sc_str name;
    if (!sc_table_is_vended(*t) || suffices(*t, access, now_ms))
        return NULL;
    SC_TRY(find_owner(x, *t, &ns, &name));
    SC_TRY(ns.catalog->ops->vend(x, &ns, name, *t, access, &vended));
    SC_TRY(add_terms(x->a, access, now_ms, &vended));
    return with_vended(x->a, &vended, t);
}

struct sc_error *sc_run_renew(struct sc_run *x, enum sc_access access, struct sc_table **t) {
    const struct sc_table *renewed = *t;
    SC_TRY(sc_run_vend(x, access, &renewed));
    if (renewed == *t)
        return NULL;
    struct sc_table *copy = sc_table_copy(renewed);
    SC_TRY_ALLOC(copy);
    struct sc_table *old = *t;
    *t = copy;
    return sc_hold_add(&x->r->hold, old); /* the statement may still refer to it */
}

struct sc_error *sc_table_remove_vended(struct sc_arena *a, struct sc_table *t) {
    if (!sc_table_is_vended(t))
        return NULL;
    struct sc_option *kept = SC_NEW_N(a, struct sc_option, t->n_options);
    uint32_t n = 0;
    SC_TRY_ALLOC(kept);
    for (uint32_t i = 0; i < t->n_options; i++)
        if (!sc_is_file_system_key(t->options[i].key))
            kept[n++] = t->options[i];
    t->options = kept;
    t->n_options = n;
    return NULL;
}

struct sc_error *sc_run_committer(struct sc_run *x, const struct sc_table *t, const struct sc_committer **ret) {
    *ret = NULL;
    if (!sc_table_is_vended(t) || !term(t, SC_VENDED_COMMITS).n)
        return NULL;
    struct sc_committer *c = SC_NEW(x->a, struct sc_committer);
    SC_TRY_ALLOC(c);
    *c = (struct sc_committer){x, .id = term(t, SC_VENDED_COMMITS), .options = t->options, .n_options = t->n_options};
    SC_TRY(find_owner(x, t, &c->ns, &c->name));
    *ret = c;
    return NULL;
}

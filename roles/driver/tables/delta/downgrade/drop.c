#include "downgrade.h"

struct sc_error *sc_delta_end_step(struct sc_delta_transaction *t, struct sc_error *failure) {
    t->is_preliminary = true;
    SC_TRY(sc_delta_end(t, failure));
    SC_TRY(sc_delta_begin(t->x, t->change, t));
    return sc_delta_finish_definition(t);
}

/* A reader that lacks such a feature must not replay the commits that used it. */
static bool concerns_readers(const struct sc_delta_removable *f) {
    return sc_delta_features[f->id].scope == SC_DELTA_FOR_ALL;
}

static struct sc_error *check_dependents(const struct sc_delta_transaction *t, const struct sc_delta_removable *f) {
    static const enum sc_delta_feature_id with_domain[] = {SC_DELTA_FEATURE_ROW_TRACKING, SC_DELTA_FEATURE_CLUSTERING};
    for (size_t i = 0; f->id == SC_DELTA_FEATURE_DOMAIN_METADATA && i < SC_COUNTOF(with_domain); i++)
        if (t->features >> with_domain[i] & 1)
            return SC_DELTA_ERR(t, DROP_DEPENDENT, sc_delta_removable_name(f), sc_delta_features[with_domain[i]].name);
    return NULL;
}

static struct sc_error *check(const struct sc_delta_transaction *t, const struct sc_ast_alter *s,
                              const struct sc_delta_removable *f) {
    const uint32_t feature = sc_delta_feature_named(s->text);
    const char *name = SC_DELTA_TEXT(s->text);
    if (!feature)
        return sc_delta_is_property(s->text) ? SC_DELTA_ERR(t, DROP_PROPERTY, name)
                                             : SC_DELTA_ERR(t, DROP_UNKNOWN, name);
    if (!(t->features & feature))
        return SC_DELTA_ERR(t, DROP_ABSENT, name);
    if (!f)
        return SC_DELTA_ERR(t, DROP_PERMANENT, name);
    if (f->id == SC_DELTA_FEATURE_CHECKPOINT_PROTECTION)
        return s->truncates_history ? NULL : SC_DELTA_ERR(t, DROP_MUST_TRUNCATE, name);
    return s->truncates_history && !concerns_readers(f) ? SC_DELTA_ERR(t, DROP_TRUNCATES, name)
                                                        : check_dependents(t, f);
}

/* A writer that turns the feature on after t->snapshot changes the metadata, and so conflicts. */
static struct sc_error *downgrade(struct sc_delta_transaction *t, const struct sc_delta_removable *f, bool truncates) {
    const uint32_t feature = (uint32_t)1 << f->id;
    if (sc_delta_version_uses(t->snapshot, f))
        return SC_DELTA_ERR(t, DROP_CONFLICT, sc_delta_removable_name(f));
    t->operation = "DROP FEATURE";
    t->is_redefined = true;
    t->protects_history = concerns_readers(f) && !truncates;
    t->features = (t->features & ~feature) | (t->protects_history ? SC_DELTA_BIT(CHECKPOINT_PROTECTION) : 0);
    SC_TRY(sc_delta_set_text(t->a, &t->parameters, "featureName", sc_str_c(sc_delta_removable_name(f))));
    SC_TRY(sc_delta_set_text(t->a, &t->parameters, "truncateHistory", sc_str_c(truncates ? "true" : "false")));
    SC_TRY(sc_delta_finish_definition(t));
    return t->features & feature ? SC_DELTA_ERR(t, DROP_CONFLICT, sc_delta_removable_name(f)) : NULL;
}

struct sc_error *sc_delta_drop_feature(struct sc_delta_transaction *t) {
    const struct sc_ast_alter *s = t->change->alter;
    const struct sc_delta_removable *f = sc_delta_find_removable(sc_delta_feature_named(s->text));
    SC_TRY(check(t, s, f));
    SC_TRY(sc_delta_finish_definition(t));
    const bool was_used = sc_delta_version_uses(t->snapshot, f);
    if (f->remove_traces)
        SC_TRY(f->remove_traces(t, f));
    if (concerns_readers(f))
        SC_TRY(s->truncates_history ? sc_delta_truncate_history(t, f, was_used) : sc_delta_write_barrier(t, f));
    return downgrade(t, f, s->truncates_history);
}

/* A feature is turned off before files are rewritten, so that other writers add no traces meanwhile. */
#include "downgrade.h"

bool sc_delta_metadata_uses(const struct sc_json_tree *action, const struct sc_delta_removable *f) {
    const struct sc_str schema = sc_json_get_text(action, "schemaString");
    const struct sc_str value =
        f->property ? sc_json_get_text(sc_json_get(action, "configuration"), f->property) : (struct sc_str){0};
    const char *key = f->field_key ? SC_F("\"%s\"", f->field_key) : NULL; /* in a comment, the quotes are escaped */
    return (value.n && !(f->off && sc_str_ieqc(value, f->off))) ||
           (key && schema.n && memmem(schema.p, schema.n, key, strlen(key)));
}

bool sc_delta_version_uses(const struct sc_delta_snapshot *s, const struct sc_delta_removable *f) {
    for (uint32_t i = 0; f->id == SC_DELTA_FEATURE_DELETION_VECTORS && i < s->n_files; i++)
        if (s->files[i]->deleted)
            return true;
    return sc_delta_metadata_uses(s->metadata.action.tree, f);
}

/* Commits the property with this value, or without one if that is NULL. */
static struct sc_error *commit_property(struct sc_delta_transaction *t, const char *key, const char *value) {
    struct sc_json_tree listed = {value ? JK_OBJECT : JK_ARRAY};
    t->operation = value ? "SET TBLPROPERTIES" : "UNSET TBLPROPERTIES";
    t->is_redefined = true;
    SC_TRY(sc_json_set(t->a, &listed, sc_str_c(key), JK_STRING, sc_str_c(value ? value : key)));
    SC_TRY(sc_delta_add_parameter(t, "properties", &listed));
    SC_TRY(sc_delta_set_text(t->a, &t->properties, key, sc_str_c(value)));
    return sc_delta_end_step(t, sc_delta_finish_definition(t));
}

static struct sc_error *remove_vectors(struct sc_delta_transaction *t, const struct sc_delta_removable *f) {
    struct sc_data_files masked = {0};
    if (sc_delta_version_uses(t->snapshot, f))
        SC_TRY(commit_property(t, f->property, NULL));
    for (uint32_t i = 0; i < t->snapshot->n_files; i++)
        if (t->snapshot->files[i]->deleted)
            SC_TRY_ALLOC(sc_vec_push(t->a, &masked, t->snapshot->files[i]));
    SC_TRY(sc_delta_end_step(t, sc_delta_purge(t, masked)));
    return sc_delta_end_step(t, sc_delta_add_vector_tombstones(t));
}

/* All files are rewritten, since a footer does not tell whether partition values have the narrower type. */
static struct sc_error *remove_widening(struct sc_delta_transaction *t, const struct sc_delta_removable *f) {
    struct sc_delta_columns all = {0};
    if (sc_delta_version_uses(t->snapshot, f))
        SC_TRY(commit_property(t, f->property, NULL));
    if (!sc_delta_version_uses(t->snapshot, f))
        return NULL;
    const struct sc_str schema = sc_json_get_text(t->metadata.action.tree, "schemaString");
    SC_TRY(sc_delta_end_step(t, sc_delta_purge(t, sc_delta_live_files(t))));
    if (!sc_str_eq(schema, sc_json_get_text(t->metadata.action.tree, "schemaString")))
        return SC_DELTA_ERR(t, DROP_CONFLICT, sc_delta_removable_name(f));
    SC_TRY(sc_delta_descendants(t->a, t->row, &all));
    SC_DELTA_EACH(c, all)
        sc_json_remove(&c->metadata, sc_str_c(f->field_key));
    t->operation = "DROP FEATURE";
    t->is_redefined = true;
    return sc_delta_end_step(t, sc_delta_finish_definition(t));
}

static struct sc_error *remove_policy(struct sc_delta_transaction *t, const struct sc_delta_removable *f) {
    return sc_delta_version_uses(t->snapshot, f) ? commit_property(t, f->property, f->off) : NULL;
}

static struct sc_error *remove_mapping(struct sc_delta_transaction *t, const struct sc_delta_removable *f) {
    if (!sc_delta_version_uses(t->snapshot, f))
        return NULL;
    sc_json_remove(&t->properties, sc_str_c(f->property));
    return sc_delta_end_step(t, sc_delta_remove_mapping(t));
}

static struct sc_error *remove_timestamps(struct sc_delta_transaction *t, const struct sc_delta_removable *f) {
    const char *const since = SC_DELTA_STAMPED_SINCE("Version");
    if (!sc_delta_is_on(t, f->property) && !sc_json_get(&t->properties, since))
        return NULL;
    if (sc_delta_is_on(t, f->property))
        SC_TRY(sc_delta_set_text(t->a, &t->properties, f->property, sc_str_c(f->off)));
    sc_json_remove(&t->properties, SC_STR(SC_DELTA_STAMPED_SINCE("Timestamp")));
    return commit_property(t, since, NULL);
}

static struct sc_error *remove_protection(struct sc_delta_transaction *t, const struct sc_delta_removable *f) {
    SC_TRY(sc_delta_truncate_protected(t, f));
    return commit_property(t, f->property, NULL);
}

/* Dropping a feature changes how a table is stored, but not what it means. So constraints and domains must be gone. */
static struct sc_error *refuse_constraints(struct sc_delta_transaction *t, const struct sc_delta_removable *f) {
    (void)f;
    for (const struct sc_json_tree *p = t->properties.first; p; p = p->next) {
        const struct sc_str name = sc_delta_key_after(p->key, SC_DELTA_CONSTRAINTS);
        if (name.p)
            return SC_DELTA_ERR(t, DROP_CONSTRAINTS, SC_DELTA_TEXT(name));
    }
    return NULL;
}

static struct sc_error *refuse_domains(struct sc_delta_transaction *t, const struct sc_delta_removable *f) {
    for (uint32_t i = 0; i < t->snapshot->domains.n; i++) {
        const struct sc_map_entry *e = &t->snapshot->domains.entries[i];
        const struct sc_delta_keyed_action *domain = e->value;
        if (!sc_str_eqc(sc_json_get_text(domain->action.tree, "removed"), "true"))
            return SC_DELTA_ERR(t, NOT_ALLOWED,
                                SC_F("dropping %s while it has the domain " SC_STR_FMT
                                     "; remove that with the engine that wrote it",
                                     sc_delta_removable_name(f), SC_STR_ARG(e->key)));
    }
    return NULL;
}

const struct sc_delta_removable *sc_delta_find_removable(uint32_t feature) {
    static const struct sc_delta_removable all[] = {
        {SC_DELTA_FEATURE_CHECK_CONSTRAINTS, .remove_traces = refuse_constraints},
        {SC_DELTA_FEATURE_CHECKPOINT_PROTECTION, SC_DELTA_PROTECTED_BEFORE, .remove_traces = remove_protection},
        {SC_DELTA_FEATURE_COLUMN_MAPPING, SC_DELTA_MAPPING_MODE, "none", SC_DELTA_PHYSICAL_NAME, remove_mapping},
        {SC_DELTA_FEATURE_COMMIT_TIMESTAMPS, "delta.enableInCommitTimestamps", "false", NULL, remove_timestamps},
        {SC_DELTA_FEATURE_DELETION_VECTORS, "delta.enableDeletionVectors", "false", NULL, remove_vectors},
        {SC_DELTA_FEATURE_DOMAIN_METADATA, .remove_traces = refuse_domains},
        {SC_DELTA_FEATURE_TYPE_WIDENING, "delta.enableTypeWidening", "false", SC_DELTA_TYPE_CHANGES, remove_widening},
        {SC_DELTA_FEATURE_TYPE_WIDENING_PREVIEW, "delta.enableTypeWidening", "false", SC_DELTA_TYPE_CHANGES,
         remove_widening},
        {SC_DELTA_FEATURE_V2_CHECKPOINT, "delta.checkpointPolicy", "classic", NULL, remove_policy},
        {SC_DELTA_FEATURE_VACUUM_CHECK},
    };
    for (size_t i = 0; i < SC_COUNTOF(all); i++)
        if (feature == (uint32_t)1 << all[i].id)
            return &all[i];
    return NULL;
}

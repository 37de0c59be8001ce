/* ALTER TABLE: the sort order, branches and tags, and the way to all other changes. */
#include "private.h"

/* ---- WRITE ---- */

static struct sc_error *put_sort_key(const struct sc_iceberg_table *t, const struct sc_ast_sort *key,
                                     struct sc_buf *json) {
    struct sc_iceberg_term term;
    SC_TRY(sc_iceberg_term_of(t, key->expr, &term));
    const char *transform = sc_iceberg_transform_name(t->a, term.transform);
    SC_TRY_ALLOC(transform);
    sc_json_open(json, NULL, '{');
    sc_json_string(json, "transform", transform);
    sc_json_int(json, "source-id", term.source->id);
    sc_json_string(json, "direction", key->desc ? "desc" : "asc");
    sc_json_string(json, "null-order", key->nulls_last ? "nulls-last" : "nulls-first");
    sc_json_close(json, '}');
    return NULL;
}

static struct sc_error *set_order(struct sc_iceberg_table *t, const struct sc_ast_alter *s) {
    static const char *const modes[] = {
        [SC_DISTRIBUTION_NONE] = "none", [SC_DISTRIBUTION_HASH] = "hash", [SC_DISTRIBUTION_RANGE] = "range"};
    struct sc_buf json = {0};
    struct sc_error *e = NULL;
    if (s->distribution != SC_DISTRIBUTION_KEPT)
        SC_TRY(sc_iceberg_set_property(t, SC_STR("write.distribution-mode"), sc_str_c(modes[s->distribution])));
    sc_json_open(&json, NULL, '[');
    for (uint32_t i = 0; i < s->n_order && !e; i++)
        e = put_sort_key(t, &s->order[i], &json);
    sc_json_close(&json, ']');
    if (!e)
        return sc_iceberg_set_sort_order(t->a, &t->metadata, &json);
    sc_buf_free(&json);
    return e;
}

/* ---- branches and tags ---- */

static const char *kind_of(const struct sc_ast_reference *r) {
    return r->is_tag ? "tag" : "branch";
}

static struct sc_error *check_exists(const struct sc_iceberg_table *t, const struct sc_ast_reference *r) {
    if (sc_str_ieqc(sc_json_get_text(sc_iceberg_ref(&t->metadata, r->name), "type"), kind_of(r)))
        return NULL;
    return SC_ERR(ICEBERG_SNAPSHOT_NOT_FOUND, {"tableName", t->name},
                  {"snapshot", SC_F("%s " SC_STR_FMT, kind_of(r), SC_STR_ARG(r->name))});
}

static struct sc_error *put_limit(struct sc_arena *a, struct sc_json_tree *ref, const char *key, int64_t value) {
    return value ? sc_json_put_int(a, ref, key, value) : NULL;
}

/* A replaced ref keeps the limits that the statement does not give. */
static struct sc_error *put_reference(struct sc_iceberg_table *t, const struct sc_ast_alter *s) {
    const struct sc_ast_reference *r = &s->reference;
    struct sc_iceberg_metadata *m = &t->metadata;
    const bool exists = sc_iceberg_ref(m, r->name);
    const struct sc_iceberg_snapshot *snapshot =
        r->has_snapshot ? sc_iceberg_snapshot_by_id(m, r->snapshot_id) : sc_iceberg_head(m, SC_STR(SC_ICEBERG_MAIN));
    if (exists && !r->replaces)
        return s->if_not_exists
                   ? NULL
                   : SC_ICEBERG_REFUSE(t, "it has a branch or tag " SC_STR_FMT " already", SC_STR_ARG(r->name));
    if (exists || !r->creates)
        SC_TRY(check_exists(t, r));
    if (!r->name.n || (r->is_tag && sc_str_eqc(r->name, SC_ICEBERG_MAIN)))
        return SC_ICEBERG_REFUSE(t, "a %s cannot have the name '" SC_STR_FMT "'", kind_of(r), SC_STR_ARG(r->name));
    if (!snapshot && r->has_snapshot)
        return SC_ERR(ICEBERG_SNAPSHOT_NOT_FOUND, {"tableName", t->name},
                      {"snapshot", SC_F("snapshot %" PRId64, r->snapshot_id)});
    if (!snapshot)
        return SC_ICEBERG_REFUSE(t, "its main branch has no snapshot for a %s to point at; write to it first",
                                 kind_of(r));
    SC_TRY(sc_iceberg_set_head(t->a, m, r->name, snapshot->id, sc_iceberg_now_ms(t)));
    struct sc_json_tree *ref = sc_json_editable(sc_iceberg_ref(m, r->name));
    SC_TRY(sc_json_put_text(t->a, ref, "type", sc_str_c(kind_of(r))));
    SC_TRY(put_limit(t->a, ref, "min-snapshots-to-keep", r->min_snapshots));
    SC_TRY(put_limit(t->a, ref, "max-snapshot-age-ms", r->max_snapshot_age_ms));
    return put_limit(t->a, ref, "max-ref-age-ms", r->max_age_ms);
}

static struct sc_error *drop_reference(struct sc_iceberg_table *t, const struct sc_ast_alter *s) {
    const struct sc_ast_reference *r = &s->reference;
    if (s->if_exists && !sc_iceberg_ref(&t->metadata, r->name))
        return NULL;
    SC_TRY(check_exists(t, r));
    if (sc_str_eqc(r->name, SC_ICEBERG_MAIN))
        return SC_ICEBERG_REFUSE(t, "its main branch cannot be dropped");
    sc_json_remove(sc_json_editable(sc_json_get(t->metadata.document, "refs")), r->name);
    return NULL;
}

/* ---- all ---- */

static const char *unsupported_operation(const struct sc_ast_alter *s) {
    if (s->n_parts)
        return "commands on single partitions; change the rows, or use ADD or DROP PARTITION FIELD";
    if (s->action == SC_ALTER_ADD_CONSTRAINT || s->action == SC_ALTER_DROP_CONSTRAINT)
        return "constraints";
    return s->action == SC_ALTER_CLUSTER        ? "CLUSTER BY; use WRITE ORDERED BY"
           : s->action == SC_ALTER_SET_LOCATION ? "SET LOCATION"
                                                : "this form of ALTER TABLE";
}

struct sc_error *sc_iceberg_alter(struct sc_iceberg_table *t, const struct sc_ast_alter *s) {
    switch (s->action) {
    case SC_ALTER_ADD_COLUMNS:
    case SC_ALTER_DROP_COLUMNS:
    case SC_ALTER_RENAME_COLUMN:
    case SC_ALTER_REPLACE_COLUMNS:
    case SC_ALTER_COLUMN:
    case SC_ALTER_SET_IDENTIFIER_FIELDS:
    case SC_ALTER_DROP_IDENTIFIER_FIELDS:
        return sc_iceberg_alter_columns(t, s);
    case SC_ALTER_SET_PROPERTIES:
    case SC_ALTER_UNSET_PROPERTIES:
        for (uint32_t i = 0; i < s->n_options; i++)
            SC_TRY(s->action == SC_ALTER_SET_PROPERTIES
                       ? sc_iceberg_set_property(t, s->options[i].key, s->options[i].value)
                       : sc_iceberg_unset_property(t, s->options[i].key));
        return NULL;
    case SC_ALTER_COMMENT:
        return s->text.p ? sc_iceberg_set_property(t, SC_STR("comment"), s->text)
                         : sc_iceberg_unset_property(t, SC_STR("comment"));
    case SC_ALTER_ADD_PARTITION_FIELD:
    case SC_ALTER_DROP_PARTITION_FIELD:
    case SC_ALTER_REPLACE_PARTITION_FIELD:
        return sc_iceberg_alter_spec(t, s);
    case SC_ALTER_WRITE_ORDER:
        return set_order(t, s);
    case SC_ALTER_PUT_REFERENCE:
        return put_reference(t, s);
    case SC_ALTER_DROP_REFERENCE:
        return drop_reference(t, s);
    default:
        return SC_ERR(TABLE_OPERATION, {"tableName", t->name}, {"operation", unsupported_operation(s)});
    }
}

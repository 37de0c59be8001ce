/* ALTER TABLE for properties, constraints and clustering. */
#include "log/commit.h"
#include "definition.h"
#include "expressions.h"
#include "files.h"

#include "base/names/name.h"

/* ---- properties ---- */

static struct sc_error *give_row_ids(struct sc_delta_transaction *t) {
    for (uint32_t i = 0; i < t->snapshot->n_files; i++) {
        const struct sc_data_file *file = t->snapshot->files[i];
        if (sc_delta_constant(file, SC_STR(SC_DELTA_BASE_ROW_ID)).n)
            continue;
        if (file->rows < 0)
            return SC_DELTA_ERR(t, ROW_IDS_NEED_COUNTS, file->path.p);
        SC_TRY_ALLOC(sc_vec_push(t->a, &t->added, file));
    }
    t->operation = t->added.n ? "ROW TRACKING BACKFILL" : NULL;
    t->reads_all = t->only_rearranges = true;
    return sc_delta_finish_definition(t);
}

/* As in Delta, one commit obliges all writers to assign row IDs, and the next gives them to the older files. t then
 * begins again. */
static struct sc_error *prepare_row_tracking(struct sc_delta_transaction *t) {
    SC_TRY(give_row_ids(t)); /* for its errors, before anything changes */
    if (!(t->old_features & SC_DELTA_BIT(ROW_TRACKING))) {
        SC_TRY(sc_delta_begin(t->x, t->change, t));
        t->operation = "UPGRADE PROTOCOL";
        t->features |= SC_DELTA_BIT(ROW_TRACKING);
        t->is_redefined = true;
        SC_TRY(sc_delta_finish_definition(t));
        t->is_preliminary = true;
        SC_TRY(sc_delta_commit(t));
    }
    SC_TRY(sc_delta_begin(t->x, t->change, t));
    SC_TRY(give_row_ids(t));
    t->is_preliminary = true;
    SC_TRY(sc_delta_commit(t));
    SC_TRY(sc_delta_begin(t->x, t->change, t));
    t->is_redefined = true;
    return NULL;
}

static struct sc_error *describe_properties(struct sc_delta_transaction *t, const char *operation,
                                            enum json_kind kind) {
    const struct sc_ast_alter *s = t->change->alter;
    struct sc_json_tree all = {kind};
    for (uint32_t i = 0; i < s->n_options; i++)
        SC_TRY(sc_json_set(t->a, &all, s->options[i].key, JK_STRING,
                           kind == JK_ARRAY ? s->options[i].key : s->options[i].value));
    t->operation = operation;
    return sc_delta_add_parameter(t, "properties", &all);
}

static struct sc_error *set_properties(struct sc_delta_transaction *t, const struct sc_ast_alter *s) {
    SC_TRY(sc_delta_set_properties(t, s->options, s->n_options));
    if (sc_delta_is_on(t, "delta.enableRowTracking") &&
        !sc_delta_is_enabled(&t->snapshot->metadata, "delta.enableRowTracking")) {
        if (sc_delta_is_on(t, "delta.rowTrackingSuspended"))
            return SC_DELTA_ERR(t, NOT_ALLOWED, "row tracking while that is suspended");
        SC_TRY(prepare_row_tracking(t));
        SC_TRY(sc_delta_set_properties(t, s->options, s->n_options));
    }
    return describe_properties(t, "SET TBLPROPERTIES", JK_OBJECT);
}

/* ---- constraints ---- */

static const struct sc_json_tree *find_constraint(const struct sc_delta_transaction *t, struct sc_str name) {
    const struct sc_json_tree *similar = NULL; /* yields as in sc_names_yield */
    for (const struct sc_json_tree *p = t->properties.first; p && name.n; p = p->next) {
        const struct sc_str own = sc_delta_key_after(p->key, SC_DELTA_CONSTRAINTS);
        if (sc_str_ieq(own, name))
            return p;
        if (!similar && sc_name_lower_eq(own, name))
            similar = p;
    }
    return similar;
}

static struct sc_error *add_constraint(struct sc_delta_transaction *t, const struct sc_ast_constraint *c) {
    struct sc_delta_expression e = {c->name, c->check};
    struct sc_str violations;
    if (!c->check.n || !c->name.n)
        return SC_ERR(TABLE_OPERATION, {"tableName", t->table.path.p},
                      {"operation", "constraints other than CONSTRAINT name CHECK (condition)"});
    if (find_constraint(t, c->name))
        return SC_DELTA_ERR(t, CONSTRAINT_EXISTS, SC_DELTA_TEXT(c->name));
    SC_TRY(sc_delta_parse(t, e.text, &e.tree));
    SC_TRY(sc_delta_validate_expression(t, &e));
    SC_TRY(sc_delta_aggregate(t, SC_SQL_CALL(t->a, "count", sc_sql_true(t->a)), sc_sql_is_not_true(t->a, e.tree),
                              &violations));
    if (!sc_str_eqc(violations, "0"))
        return SC_DELTA_ERR(t, NEW_CHECK_VIOLATED, SC_F("(" SC_STR_FMT ")", SC_STR_ARG(e.text)), violations.p);
    const struct sc_str lower = sc_name_lower(t->a, c->name);
    const char *key = lower.p ? sc_arena_printf(t->a, SC_DELTA_CONSTRAINTS "%s", lower.p) : NULL;
    SC_TRY_ALLOC(key);
    t->operation = "ADD CONSTRAINT";
    SC_TRY(sc_delta_set_text(t->a, &t->parameters, "name", c->name));
    SC_TRY(sc_delta_set_text(t->a, &t->parameters, "expr", c->check));
    return sc_delta_set_text(t->a, &t->properties, key, c->check);
}

static struct sc_error *drop_constraint(struct sc_delta_transaction *t, const struct sc_ast_alter *s) {
    const struct sc_json_tree *found = find_constraint(t, s->constraint.name);
    if (found)
        sc_json_remove(&t->properties, found->key);
    else if (!s->if_exists)
        return SC_DELTA_ERR(t, NO_CONSTRAINT, SC_DELTA_TEXT(s->constraint.name));
    t->operation = "DROP CONSTRAINT";
    return sc_delta_set_text(t->a, &t->parameters, "name", s->constraint.name);
}

static struct sc_error *cluster_by(struct sc_delta_transaction *t, const struct sc_ast_alter *s) {
    if (t->partition.n)
        return SC_DELTA_ERR(t, CLUSTER_PARTITIONED, NULL);
    t->operation = "CLUSTER BY";
    t->is_reclustered = true;
    SC_TRY(sc_delta_find_clustering(t, s->column_names, s->n_column_names, &t->clustering));
    return sc_delta_add_columns_parameter(t, "newClusteringColumns", t->clustering);
}

static struct sc_error *apply(struct sc_delta_transaction *t, const struct sc_ast_alter *s) {
    switch (s->action) {
    case SC_ALTER_SET_PROPERTIES:
        return set_properties(t, s);
    case SC_ALTER_UNSET_PROPERTIES:
        for (uint32_t i = 0; i < s->n_options; i++)
            SC_TRY(sc_delta_unset_property(t, s->options[i].key));
        return describe_properties(t, "UNSET TBLPROPERTIES", JK_ARRAY);
    case SC_ALTER_COMMENT:
        t->description = s->text;
        return describe_properties(t, "SET TBLPROPERTIES", JK_OBJECT);
    case SC_ALTER_ADD_CONSTRAINT:
        return add_constraint(t, &s->constraint);
    case SC_ALTER_DROP_CONSTRAINT:
        return drop_constraint(t, s);
    case SC_ALTER_CLUSTER:
        return cluster_by(t, s);
    default:
        return s->n_parts ? SC_DELTA_ERR(t, NO_PARTITION_COMMANDS, NULL) : sc_delta_alter_columns(t);
    }
}

struct sc_error *sc_delta_alter(struct sc_delta_transaction *t) {
    if (t->change->alter->action == SC_ALTER_DROP_FEATURE)
        return sc_delta_drop_feature(t);
    t->is_redefined = true;
    SC_TRY(apply(t, t->change->alter));
    return t->metadata.is_mapped && !sc_delta_is_mapped(t) ? sc_delta_remove_mapping(t) : sc_delta_finish_definition(t);
}

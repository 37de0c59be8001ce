/* Auto CDC: the columns of its two tables, which are Spark's, and the checks of a definition. */
#include "base/json_writer.h"
#include "base/names/name.h"
#include "private.h"
#include "roles/common/serde/json/tree.h"
#include "roles/driver/planner/tree.h"

#define PROPERTY(name) "pipelines.autocdc." name

/* ---- columns ---- */

static struct sc_error *append(struct sc_arena *a, struct sc_schema *to, struct sc_field field) {
    SC_VEC(struct sc_field) all = {to->fields, to->n, to->n};
    SC_TRY_ALLOC(sc_vec_push(a, &all, field));
    *to = (struct sc_schema){(uint32_t)all.n, all.v};
    return NULL;
}

/* In the order of `from`. `among` says what that is. */
static struct sc_error *choose(struct sc_arena *a, struct sc_schema from, struct sc_ast_selection how,
                               const char *among, struct sc_schema *ret) {
    bool *is_named = SC_NEW_N(a, bool, from.n);
    *ret = (struct sc_schema){0, SC_NEW_N(a, struct sc_field, from.n)};
    if (!is_named || !ret->fields)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < how.n; i++) {
        const uint32_t at = sc_schema_position(&from, how.names[i]);
        const char *name = SC_F("`" SC_STR_FMT "`", SC_STR_ARG(how.names[i]));
        if (at == from.n)
            return among ? SC_ERR(CDC_COLUMN_MISSING, {"missingColumns", name}, {"schemaName", among})
                         : SC_ERR(CDC_KEY_MISSING, {"keyColumnName", name});
        is_named[at] = true;
    }
    for (uint32_t i = 0; i < from.n; i++)
        if (!how.n || is_named[i] != how.is_exclusive)
            ret->fields[ret->n++] = from.fields[i];
    return NULL;
}

static struct sc_error *check_reserved(const struct sc_ast_cdc *given, const struct sc_schema *source) {
    const struct sc_str prefix = SC_STR(SC_CDC_PREFIX);
    for (uint32_t i = 0; i < source->n; i++) {
        const struct sc_str name = source->fields[i].name;
        if (sc_str_ieq(sc_str_sub(name, 0, SC_MIN(name.n, prefix.n)), prefix) ||
            (given->keeps_history && (sc_str_ieqc(name, "__START_AT") || sc_str_ieqc(name, "__END_AT"))))
            return SC_ERR(CDC_RESERVED, {"columnName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(name))});
    }
    return NULL;
}

static struct sc_error *select_changes(struct sc_flow_attempt *t, struct sc_dataframe *source, struct sc_cdc *cdc) {
    const struct sc_ast_cdc *given = t->flow->is->cdc;
    struct sc_df_planner p = {.a = &t->mem};
    struct sc_tree_list items = {0};
    sc_tree_expr no = sc_tree_bool(&p, false);
    for (uint32_t i = 0; i < cdc->stored.n; i++)
        sc_tree_add(&p, &items, sc_tree_named(&p, cdc->stored.fields[i].name));
    sc_tree_add(&p, &items, sc_tree_alias(&p, given->sequence, SC_STR(SC_CDC_SEQUENCE)));
    sc_tree_expr deletes = given->deletes ? SC_CASE(&p, given->deletes, sc_tree_bool(&p, true), no) : no;
    sc_tree_add(&p, &items, sc_tree_alias(&p, deletes, SC_STR(SC_CDC_DELETES)));
    SC_TRY(sc_tree_error(&p));
    return sc_attempt_select(t, source, items.v, items.n, &cdc->changes);
}

static struct sc_error *add_own_columns(struct sc_arena *a, bool keeps_history, struct sc_cdc *cdc) {
    const struct sc_type *sequence = cdc->changes->schema.fields[cdc->stored.n].type;
    struct sc_type *metadata = SC_NEW(a, struct sc_type);
    struct sc_schema parts = {0};
    SC_TRY_ALLOC(metadata);
    cdc->target = cdc->stored;
    if (keeps_history) {
        SC_TRY(append(a, &cdc->target, (struct sc_field){SC_STR("__START_AT"), sequence, true}));
        SC_TRY(append(a, &cdc->target, (struct sc_field){SC_STR("__END_AT"), sequence, true}));
        SC_TRY(append(a, &parts, (struct sc_field){SC_STR("__RECORD_START_AT"), sequence, true}));
    } else {
        SC_TRY(append(a, &parts, (struct sc_field){SC_STR("deleteSequence"), sequence, true}));
        SC_TRY(append(a, &parts, (struct sc_field){SC_STR("upsertSequence"), sequence, true}));
    }
    *metadata = (struct sc_type){.id = SC_T_STRUCT, .n_fields = parts.n, .fields = parts.fields};
    return append(a, &cdc->target, (struct sc_field){SC_STR(SC_CDC_METADATA), metadata, true});
}

static struct sc_error *name_state(struct sc_arena *a, const struct sc_ast_name *target, struct sc_ast_name *ret) {
    struct sc_name_parts name = {target->parts, target->n - 1};
    const struct sc_str last =
        sc_str_c(sc_arena_printf(a, SC_CDC_STATE_PREFIX SC_STR_FMT, SC_STR_ARG(target->parts[name.n])));
    if (!last.n)
        return sc_error_no_memory();
    SC_TRY(sc_name_append(a, &name, (struct sc_name_parts){&last, 1}));
    *ret = (struct sc_ast_name){.n = name.n, .parts = name.v};
    return NULL;
}

struct sc_error *sc_cdc_analyze(struct sc_flow_attempt *t, struct sc_dataframe *source, struct sc_cdc *ret) {
    const struct sc_ast_cdc *given = t->flow->is->cdc;
    struct sc_arena *a = &t->mem;
    struct sc_schema others;
    SC_TRY(check_reserved(given, &source->schema));
    SC_TRY(choose(a, source->schema, given->stored, "the columns of its source", &ret->stored));
    SC_TRY(choose(a, ret->stored, given->keys, NULL, &ret->keys));
    SC_TRY(choose(a, ret->stored, (struct sc_ast_selection){given->keys.n, given->keys.names, true}, NULL, &others));
    SC_TRY(choose(a, others, given->tracked, "the stored columns other than the keys", &ret->tracked));
    SC_TRY(select_changes(t, source, ret));
    SC_TRY(name_state(a, &t->flow->target->name, &ret->state));
    return add_own_columns(a, given->keeps_history, ret);
}

/* ---- the state ---- */

static struct sc_error *names_property(struct sc_arena *a, const char *key, struct sc_schema columns,
                                       struct sc_option *ret) {
    struct sc_buf b = {0};
    ret->key = sc_str_c(key);
    sc_json_open(&b, NULL, '[');
    for (uint32_t i = 0; i < columns.n; i++)
        sc_json_str(&b, NULL, columns.fields[i].name);
    sc_json_close(&b, ']');
    return sc_buf_finish(&b, a, &ret->value);
}

static struct sc_error *define_state(struct sc_flow_attempt *t, const struct sc_cdc *cdc,
                                     const struct sc_table_state *target, struct sc_ast_create *ret) {
    static const char *const inherited[] = {"delta.columnMapping.mode", "format-version"}; /* which allow its columns */
    const struct sc_ast_create *given = &t->flow->target->is->create;
    const bool keeps_history = t->flow->is->cdc->keeps_history;
    struct sc_option *properties = SC_NEW_N(&t->mem, struct sc_option, 3 + SC_COUNTOF(inherited));
    struct sc_schema schema = keeps_history ? t->flow->target->schema : cdc->keys;
    struct sc_ast_create columns;
    SC_TRY_ALLOC(properties);
    SC_TRY(append(&t->mem, &schema,
                  keeps_history ? (struct sc_field){SC_STR(SC_CDC_DELETED_BY), sc_type_of(SC_T_LONG), true}
                                : cdc->target.fields[cdc->target.n - 1]));
    for (uint32_t i = 0; i < schema.n; i++) /* a deletion may have nothing but its keys */
        schema.fields[i].nullable = true;
    properties[0] = (struct sc_option){SC_STR(PROPERTY("scdType")), sc_str_c(keeps_history ? "SCD2" : "SCD1")};
    SC_TRY(names_property(&t->mem, PROPERTY("keyColumnNames"), cdc->keys, &properties[1]));
    SC_TRY(names_property(&t->mem, PROPERTY("trackHistoryColumnNames"), cdc->tracked, &properties[2]));
    SC_TRY(sc_table_definition(t, &schema, &columns));
    *ret = (struct sc_ast_create){cdc->state,
                                  .n_columns = columns.n_columns,
                                  .columns = columns.columns,
                                  .format = target->format,
                                  .n_properties = 2u + keeps_history,
                                  .properties = properties};
    for (size_t i = 0; i < SC_COUNTOF(inherited); i++) {
        const struct sc_option *found = sc_option_find(given->properties, given->n_properties, inherited[i]);
        if (found)
            properties[ret->n_properties++] = *found;
    }
    return NULL;
}

static struct sc_str property_of(const struct sc_table_state *state, const char *key) {
    const struct sc_option *found = sc_option_find(state->properties.v, (uint32_t)state->properties.n, key);
    return found ? found->value : SC_STR("null");
}

static struct sc_error *has_names(struct sc_arena *a, struct sc_str json, struct sc_schema columns, bool *ret) {
    const struct sc_json_tree *names;
    uint32_t n = 0;
    SC_TRY(sc_json_tree_parse(a, json, &names));
    *ret = names && names->kind == JK_ARRAY;
    for (const struct sc_json_tree *name = *ret ? names->first : NULL; name; name = name->next, n++)
        *ret &= name->kind == JK_STRING && sc_schema_position(&columns, name->text) < columns.n;
    *ret &= n == columns.n;
    return NULL;
}

/* *ret stays NULL if nothing has changed. */
static struct sc_error *find_drift(struct sc_flow_attempt *t, const struct sc_cdc *cdc, const struct sc_ast_create *c,
                                   const struct sc_table_state *state, const char **ret) {
    bool is_same = sc_str_eq(property_of(state, PROPERTY("scdType")), c->properties[0].value);
    *ret = "SCD type";
    if (is_same) {
        *ret = "keys";
        SC_TRY(has_names(&t->mem, property_of(state, PROPERTY("keyColumnNames")), cdc->keys, &is_same));
    }
    if (is_same && t->flow->is->cdc->keeps_history) {
        *ret = "tracked columns";
        SC_TRY(has_names(&t->mem, property_of(state, PROPERTY("trackHistoryColumnNames")), cdc->tracked, &is_same));
    }
    for (uint32_t i = 0; is_same && i <= cdc->keys.n; i++) {
        const struct sc_field *f = i < cdc->keys.n ? &cdc->keys.fields[i] : &cdc->target.fields[cdc->target.n - 1];
        const uint32_t at = sc_schema_position(&state->schema, f->name);
        *ret = i < cdc->keys.n ? "type of a key" : "type of the sequence";
        is_same = at < state->schema.n;
        if (is_same)
            SC_TRY(sc_types_agree(&t->mem, state->schema.fields[at].type, f->type, &is_same));
    }
    *ret = is_same ? NULL : *ret;
    return NULL;
}

struct sc_error *sc_cdc_check(struct sc_flow_attempt *t, const struct sc_cdc *cdc, const struct sc_table_state *target,
                              bool resets) {
    const char *name = t->flow->target->shown;
    const char *drift = "state, whose table is missing,";
    struct sc_table_state state;
    struct sc_ast_create c;
    if (!target->is_table_format)
        return SC_ERR(CDC_TARGET, {"tableName", name}, {"format", SC_F("of the format %s", target->format.p)});
    if (resets || !target->exists)
        return NULL;
    SC_TRY(define_state(t, cdc, target, &c));
    SC_TRY(sc_table_inspect(t, &c, &state));
    if (state.exists)
        SC_TRY(find_drift(t, cdc, &c, &state, &drift));
    return drift ? SC_ERR(CDC_DRIFT, {"tableName", name}, {"what", drift}) : NULL;
}

struct sc_error *sc_cdc_prepare_state(struct sc_flow_attempt *t, const struct sc_cdc *cdc,
                                      const struct sc_table_state *target, bool resets) {
    struct sc_table_state state;
    struct sc_ast_create c;
    SC_TRY(define_state(t, cdc, target, &c));
    SC_TRY(sc_table_inspect(t, &c, &state));
    return sc_table_prepare(t, &c, resets, &state);
}

/* Appends and overwrites: which of the query's columns goes where, and the order of the steps. */
#include "definition.h"
#include "matches.h"
#include "options.h"
#include "replace.h"
#include "roles/common/conf/flag.h"
#include "roles/driver/compiler/optimizer/optimizer.h"
#include "roles/driver/session/analyze.h"
#include "roles/driver/tables/snapshot/constants.h"
#include "rows.h"

struct insert {
    struct sc_delta_transaction *t;
    const struct sc_ast_insert *s;
    struct sc_delta_write_options o;
    bool defines;                    /* the query's columns become the table's */
    bool renames;                    /* some of them are not named as their targets */
    struct sc_delta_column *rows;    /* the query's columns, and those that PARTITION gives a value */
    struct sc_delta_columns targets; /* of the query's first columns; the others go by name */
    sc_sql partition;                /* the condition that PARTITION stands for; may be NULL */
    const struct sc_logical *plan;
    struct sc_delta_matches matches;
};

/* ---- columns ---- */

/* The value that a partition column holds after it was given `value`. */
static sc_sql as_stored(struct sc_arena *a, const struct sc_delta_column *c, sc_sql value) {
    const struct sc_type *sized = sc_delta_column_field(a, c, SC_DELTA_AS_SIZED).type;
    if (!sized || sized->id != SC_T_CHAR)
        return sized ? value : NULL;
    const sc_sql least = sc_sql_literal(a, SC_T_INT, (struct sc_value){.i = sized->length});
    const sc_sql given = SC_SQL_CALL(a, "length", value), length = SC_SQL_CALL(a, "greatest", least, given);
    return SC_SQL_CALL(a, "rpad", value, length);
}

static struct sc_error *add_static_value(struct insert *in, const struct sc_ast_partition *part) {
    struct sc_arena *a = in->t->a;
    struct sc_delta_column *c = sc_delta_child(a, in->t->row, part->name), *given;
    if (!sc_delta_is_among(in->t->partition, c))
        return sc_error_at(
            SC_ERR(NOT_PARTITION_COLUMN, {"name", SC_DELTA_TEXT(part->name)}, {"path", in->t->table.path.p}), part->at);
    if (!part->value)
        return NULL;
    const struct sc_field field = sc_delta_column_field(a, c, SC_DELTA_AS_ROWS);
    SC_TRY(sc_delta_column_add(a, in->rows, &field, false, &given));
    SC_TRY(sc_constant_of_partition(in->t->x, part, field.type, &given->value));
    const sc_sql test = SC_SQL_CALL(a, "<=>", sc_sql_column(a, c->name), as_stored(a, c, given->value));
    SC_TRY_ALLOC(in->partition = in->partition ? SC_SQL_CALL(a, "and", in->partition, test) : test);
    return NULL;
}

static struct sc_error *list_targets(struct insert *in) {
    struct sc_delta_transaction *t = in->t;
    for (uint32_t i = 0; i < in->s->n_partition; i++)
        SC_TRY(add_static_value(in, &in->s->partition[i]));
    for (uint32_t i = 0; i < in->s->n_columns; i++) {
        struct sc_delta_column *c;
        SC_TRY(sc_delta_require_column(t, &in->s->columns[i], &c));
        if (c->parent != t->row)
            return SC_DELTA_ERR(t, NOT_ALLOWED, "nested fields in the column list of an INSERT");
        if (sc_delta_is_among(in->targets, c))
            return SC_ERR(COLUMN_EXISTS, {"columnName", sc_delta_column_path(t->a, c)});
        SC_TRY_ALLOC(sc_vec_push(t->a, &in->targets, c));
    }
    SC_DELTA_EACH(c, t->row->children)
        if (!in->s->n_columns && !in->s->by_name && !sc_delta_child(t->a, in->rows, c->name))
            SC_TRY_ALLOC(sc_vec_push(t->a, &in->targets, c));
    return NULL;
}

static struct sc_error *analyze(struct insert *in) {
    struct sc_delta_transaction *t = in->t;
    struct sc_target_column *columns = SC_NEW_N(t->a, struct sc_target_column, in->targets.n);
    struct sc_target target = {t->table.path.p, 0, columns, .only_defaults = true};
    const struct sc_ast_statement statement = {SC_S_INSERT, t->x->text, .insert = {.query = in->s->query}};
    SC_TRY_ALLOC(columns);
    if (in->s->query->body->kind == SC_R_PLAN) { /* a micro-batch, whose columns go by name */
        in->plan = in->s->query->body->plan;
        return NULL;
    }
    SC_DELTA_EACH(c, in->targets)
        columns[target.n++] =
            (struct sc_target_column){c->name, c->type, sc_json_get_text(&c->metadata, SC_DELTA_DEFAULT)};
    SC_TRY(sc_run_analyze_insert(t->x, &statement, target.n ? &target : NULL, &in->plan));
    if (in->plan->n_out < in->targets.n)
        return SC_DELTA_COLUMN_ERR(t, INSERT_ARITY, in->targets.v[in->plan->n_out]);
    if (in->s->n_columns && in->plan->n_out > target.n)
        return SC_ERR(INSERT_TOO_MANY_COLUMNS, {"tableName", target.name},
                      {"tableColumns", SC_F("(%u listed)", target.n)},
                      {"dataColumns", SC_F("%u columns", in->plan->n_out)});
    return NULL;
}

/* Their names may repeat, so they are numbered. */
static struct sc_error *take_columns(struct insert *in) {
    struct sc_arena *a = in->t->a;
    const struct sc_logical *plan = in->plan;
    const struct sc_expr **exprs = SC_NEW_N(a, const struct sc_expr *, plan->n_out);
    struct sc_attr *out = SC_NEW_N(a, struct sc_attr, plan->n_out);
    struct sc_opt o;
    if (!exprs || !out)
        return sc_error_no_memory();
    SC_TRY(sc_opt_init(&o, a, &in->t->x->env, plan));
    for (uint32_t i = 0; i < plan->n_out; i++) {
        const struct sc_attr *from = &plan->out[i];
        struct sc_field field = from->declared ? *from->declared : (struct sc_field){0};
        struct sc_delta_column *c;
        field.name = i < in->targets.n ? in->targets.v[i]->name : from->name;
        SC_TRY_ALLOC(sc_vec_push(a, &in->matches.columns, ((struct sc_delta_new_column){from->name, field.name})));
        in->renames |= !sc_str_eq(field.name, from->name);
        field.type = sc_char_as_varchar(a, &in->t->x->s->conf, sc_run_declared_type(plan, i));
        SC_TRY(sc_delta_column_add(a, in->rows, &field, false, &c));
        if (!(in->t->features & SC_DELTA_BIT(COLUMN_DEFAULTS)))
            sc_json_remove(&c->metadata, SC_STR(SC_DELTA_DEFAULT));
        out[i] =
            (struct sc_attr){o.next_id++, sc_str_c(sc_arena_printf(a, "column%u", i + 1)), from->type, from->nullable};
        SC_TRY_ALLOC(c->value = sc_sql_column(a, out[i].name));
        SC_TRY_ALLOC(exprs[i] = sc_opt_attr(a, from));
    }
    SC_TRY_ALLOC(in->plan = sc_opt_project(&o, plan, exprs, out, plan->n_out));
    return NULL;
}

static bool differs(struct sc_delta_columns given, struct sc_delta_columns own) {
    return given.n && (given.n != own.n || memcmp(given.v, own.v, own.n * sizeof(struct sc_delta_column *)) != 0);
}

static struct sc_error *check_layout(struct sc_delta_transaction *t) {
    const struct sc_ast_create *c = t->change->create;
    struct sc_delta_columns given;
    SC_TRY(sc_delta_find_partition(t, &given));
    if (differs(given, t->partition))
        return SC_DELTA_ERR(t, PARTITION_MISMATCH, NULL);
    SC_TRY(sc_delta_find_clustering(t, c->cluster, c->n_cluster, &given));
    return differs(given, t->clustering) ? SC_DELTA_ERR(t, CLUSTER_MISMATCH, NULL) : NULL;
}

/* Has `from` all fields of `to`, in any order? If `exactly`, with the same spelling and the same types. */
static bool has_fields(struct sc_arena *a, const struct sc_delta_column *to, struct sc_delta_column *from,
                       bool exactly) {
    if (!to->children.n || !from->children.n || to->type->id != from->type->id)
        return !exactly || (sc_type_is_string(to->type) && sc_type_is_string(from->type)) ||
               (to->children.n == from->children.n && sc_type_eq(to->type, from->type));
    for (size_t i = 0; i < to->children.n; i++) {
        const struct sc_delta_column *own = to->children.v[i];
        struct sc_delta_column *given =
            sc_delta_is_struct(to) ? sc_delta_child(a, from, own->name) : from->children.v[i];
        if (!given || (exactly && !sc_str_eq(given->name, own->name)) || !has_fields(a, own, given, exactly))
            return false;
    }
    return true;
}

/* Delta's casts take nested fields by position, and its writer takes them by name. It adds no casts to a query that
 * already has the table's names and types. That BY NAME should depend on the types would only misplace values, so
 * there the names count whenever all are present. */
static bool matches_fields_by_name(const struct insert *in) {
    struct sc_delta_transaction *t = in->t;
    const struct sc_ast_insert *s = in->s;
    if (in->defines || ((s->by_name || s->n_columns) && (t->change->is_of_dataframe || in->o.merges_schema)))
        return true;
    if (s->n_columns || in->renames)
        return false;
    SC_DELTA_EACH(given, in->rows->children) {
        const struct sc_delta_column *own = sc_delta_child(t->a, t->row, given->name);
        if (own && !has_fields(t->a, own, given, !s->by_name))
            return false;
    }
    return true;
}

static struct sc_error *match_columns(struct insert *in) {
    struct sc_delta_transaction *t = in->t;
    const struct sc_delta_matching how = {
        .casts = t->change->kind == SC_CHANGE_INSERT,
        .matches_fields_by_name = matches_fields_by_name(in),
        .evolves = in->o.merges_schema || in->defines,
    };
    if (in->defines)
        SC_TRY_ALLOC(t->row = sc_delta_new_row(t->a));
    SC_TRY(sc_delta_match(t, in->rows, how));
    if (t->change->create)
        SC_TRY(in->defines ? sc_delta_set_columns(t, t->row) : check_layout(t));
    return t->is_redefined && t->only_rearranges ? SC_DELTA_ERR(t, DATA_CHANGE, NULL) : sc_delta_finish_definition(t);
}

/* ---- the transaction ---- */

static struct sc_error *plan_removal(struct insert *in) {
    struct sc_delta_transaction *t = in->t;
    in->o.is_dynamic &= t->partition.n > 0;
    if (in->o.is_dynamic && in->o.overwrites_schema)
        return SC_DELTA_ERR(t, SCHEMA_DYNAMIC, NULL);
    if (in->partition && !in->o.is_dynamic)
        in->o.predicate = (struct sc_delta_expression){SC_STR("PARTITION"), SC_STR("..."), in->partition};
    if (in->o.predicate.tree)
        SC_TRY(sc_delta_check_predicate(t, in->o.predicate.tree));
    if (in->o.replace)
        SC_TRY(sc_delta_prepare_matches(t, in->o.replace, &in->matches));
    return sc_delta_check_removable(t);
}

static struct sc_error *spare_null_partitions(struct sc_delta_transaction *t) {
    struct sc_value *values = SC_NEW_N(t->a, struct sc_value, t->partition.n);
    size_t n = 0;
    SC_TRY_ALLOC(values);
    for (size_t i = 0; i < t->removed.n; i++) {
        bool has_null = false;
        SC_TRY(sc_delta_partition_values(t, t->removed.v[i], values));
        for (size_t k = 0; k < t->partition.n; k++)
            has_null |= values[k].null;
        if (!has_null)
            t->removed.v[n++] = t->removed.v[i];
    }
    t->removed.n = n;
    return NULL;
}

static struct sc_error *remove_old_rows(const struct insert *in) {
    struct sc_delta_transaction *t = in->t;
    if (in->o.replace)
        return sc_delta_remove_matches(&in->matches, in->o.output);
    if (in->o.predicate.tree)
        return sc_delta_remove_where(t, in->o.predicate.tree, in->o.output);
    t->reads_added_partitions = in->o.is_dynamic;
    if (!in->o.is_dynamic)
        return sc_delta_remove_all(t);
    SC_TRY(sc_delta_in_added_partitions(t, sc_delta_live_files(t), &t->removed));
    return in->o.keeps_null_partitions ? spare_null_partitions(t) : NULL;
}

/* A write that changes nothing gets no operation. */
static struct sc_error *describe(const struct insert *in, struct sc_data_files files) {
    static const char *const modes[] = {
        [SC_IF_EXISTS_CHANGE] = "Append", [SC_IF_EXISTS_FAIL] = "ErrorIfExists", [SC_IF_EXISTS_SKIP] = "Ignore"};
    struct sc_delta_transaction *t = in->t;
    const struct sc_ast_create *c = t->change->create;
    int64_t rows = 0;
    for (size_t i = 0; i < files.n; i++)
        rows += files.v[i]->rows;
    SC_TRY(sc_delta_add_metric(t, "numFiles", files.n));
    SC_TRY(sc_delta_add_metric(t, "numOutputRows", (uint64_t)rows));
    SC_TRY(sc_delta_add_metric(t, "numOutputBytes", sc_delta_bytes_of(files)));
    if (t->change->kind == SC_CHANGE_CREATE || (c && c->or_replace && !in->o.predicate.tree && !in->o.replace))
        return sc_delta_describe_creation(t);
    if (t->added.n || t->removed.n || t->is_redefined || t->app_id.p)
        t->operation = "WRITE";
    SC_TRY(sc_delta_set_text(t->a, &t->parameters, "mode",
                             sc_str_c(in->s->overwrite ? "Overwrite" : modes[t->change->if_exists])));
    if (in->o.predicate.tree && !in->partition)
        SC_TRY(sc_delta_set_text(t->a, &t->parameters, "predicate", in->o.predicate.text));
    if (in->o.replace)
        SC_TRY(sc_delta_describe_matches(&in->matches, in->o.replace_text));
    return sc_delta_add_columns_parameter(t, "partitionBy",
                                          c && c->n_partition ? t->partition : (struct sc_delta_columns){0});
}

/* Takes the error of the write. That of a cast has no column in it, and Delta 4.0 refuses such rows as a whole. */
static struct sc_error *name_cast_column(struct sc_delta_transaction *t, struct sc_error *e) {
    const char *target =
        e && e->cls == SC_E_CAST_INVALID_INPUT && !e->cause ? sc_error_param(e, SC_STR("targetType")) : NULL;
    const struct sc_delta_column *found = NULL;
    SC_DELTA_EACH(c, t->row->children) {
        const char *type =
            target && c->source && sc_type_is_string(c->source->type) ? sc_type_sql(t->a, c->type) : NULL;
        if (!type || strcmp(SC_F("\"%s\"", type), target) != 0)
            continue;
        if (found) /* it could be either */
            return e;
        found = c;
    }
    return found ? sc_error_because(e, SC_DELTA_ERR(t, MERGE_FIELDS, sc_delta_column_path(t->a, found),
                                                    SC_F("%s, but the rows have strings", target)))
                 : e;
}

struct sc_error *sc_delta_insert(struct sc_delta_transaction *t) {
    struct insert in = {t, t->change->insert, .rows = sc_delta_new_row(t->a)};
    const bool is_new = !t->snapshot || t->change->kind == SC_CHANGE_CREATE;
    SC_TRY_ALLOC(in.rows);
    SC_TRY(sc_delta_read_options(t, &in.o));
    if (sc_delta_is_repeated(t))
        return NULL;
    in.defines = is_new || in.o.overwrites_schema;
    SC_TRY(is_new ? sc_delta_start_definition(t) : list_targets(&in));
    SC_TRY(analyze(&in));
    SC_TRY(sc_delta_note_reads(t, in.plan));
    SC_TRY(take_columns(&in));
    SC_TRY(match_columns(&in));
    if (in.s->overwrite)
        SC_TRY(plan_removal(&in));
    const bool is_checked =
        in.o.predicate.tree &&
        sc_conf_flag(&t->x->s->conf, "spark.databricks.delta.replaceWhere.constraintCheck.enabled", true);
    SC_TRY(name_cast_column(t, sc_delta_write_rows(t, in.plan, is_checked ? &in.o.predicate : NULL, in.o.output)));
    const struct sc_data_files inserted = t->added;
    if (in.s->overwrite)
        SC_TRY(remove_old_rows(&in));
    return describe(&in, inserted);
}

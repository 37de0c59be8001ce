/* Partitions in statements: PARTITION (a = 1, b = 'x') and the folders that hold them. */

#include "base/names/name.h"
#include "roles/common/conf/storage.h"
#include "roles/common/expr/eval/program.h"
#include "roles/common/formats/scan/folders.h"
#include "roles/common/storage/partition.h"
#include "roles/common/storage/path.h"
#include "roles/common/value/datetime/zone.h"
#include "define.h"
#include "roles/driver/compiler/logical.h"
#include "roles/driver/session/analyze.h"

/* With `as_text`, a value is read as its text would be: 3.5, true and a timestamp are no INT. */
static struct sc_error *value_text(struct sc_run *x, const struct sc_ast_expr *value, const struct sc_type *type,
                                   bool as_text, struct sc_str *ret) {
    const struct sc_ast_expr *items[] = {value};
    struct sc_ast_select select = {.n_items = 1, .items = items};
    struct sc_ast_rel body = {.kind = SC_R_SELECT, .depth = value->depth, .at = value->at, .select = &select};
    struct sc_ast_query q = {.at = value->at, .depth = value->depth, .body = &body};
    const struct sc_eval_env env = {.time_zone = x->env.time_zone};
    const struct sc_logical *plan;
    SC_TRY(sc_run_analyze(x, &q, &plan));
    const struct sc_expr *e = plan->op == SC_L_PROJECT ? plan->exprs.exprs[0] : NULL;
    if (!e) return sc_error_at(SC_ERR(UNSUPPORTED_FEATURE, {"feature", "a non-constant value in a PARTITION clause"}), value->at);
    if (as_text && (sc_type_is_numeric(e->type) || (sc_type_is_numeric(type) && !sc_type_is_string(e->type))))
        SC_TRY_ALLOC(e = sc_expr_cast(x->a, e, sc_type_of(SC_T_STRING), SC_ANSI));
    if (!sc_type_eq(e->type, type)) SC_TRY_ALLOC(e = sc_expr_cast(x->a, e, type, SC_ANSI));
    if (!sc_type_is_string(type)) SC_TRY_ALLOC(e = sc_expr_cast(x->a, e, sc_type_of(SC_T_STRING), SC_ANSI));
    SC_TRY(sc_expr_fold(x->a, e, &env, &e));
    if (e->kind != SC_X_LITERAL) return sc_error_at(SC_ERR(UNSUPPORTED_FEATURE, {"feature", "a non-constant value in this position"}), value->at);
    *ret = e->value->null ? (struct sc_str){0} : e->value->s.n ? e->value->s : SC_STR("");
    return NULL;
}

struct sc_error *sc_run_value_text(struct sc_run *x, const struct sc_ast_expr *value, const struct sc_type *type, struct sc_str *ret) {
    return value_text(x, value, type, false, ret);
}

struct sc_error *sc_run_existence_default(struct sc_run *x, const struct sc_ast_column *c, struct sc_str *ret, bool *ret_is_simple) {
    const struct sc_zone *zone;
    uint64_t room[2];
    SC_TRY(sc_zone_load(x->a, sc_str_c(x->env.time_zone), &zone));
    SC_TRY(sc_run_value_text(x, c->default_value, c->type, ret));
    *ret_is_simple = !ret->p || sc_folder_value(c->type, *ret, zone, room);
    if (!*ret_is_simple) *ret = (struct sc_str){0};
    return NULL;
}

/* An empty value, as an unset variable leaves it, must not stand for the partition of nulls. */
static struct sc_error *partition_value(struct sc_run *x, const struct sc_ast_partition *p, const struct sc_type *type,
                                        struct sc_str *ret) {
    const char *policy = sc_conf_get(&x->s->conf, "spark.sql.storeAssignmentPolicy");
    SC_TRY(value_text(x, p->value, type, !policy || !sc_str_ieqc(sc_str_c(policy), "legacy"), ret));
    if (sc_str_eqc(*ret, SC_PARTITION_NULL))
        *ret = (struct sc_str){0};
    if (!ret->p || ret->n)
        return NULL;
    const char *details = SC_F("the PARTITION clause has an empty value for `" SC_STR_FMT "`", SC_STR_ARG(p->name));
    return sc_error_at(SC_ERR(PARTITION_VALUE_EMPTY, {"details", details}), p->at);
}

struct sc_error *sc_run_check_partition_values(struct sc_run *x, const struct sc_table *t,
                                               const struct sc_ast_partition *v, uint32_t n) {
    struct sc_str text;
    for (uint32_t c = t->n_columns - t->n_partition; c < t->n_columns; c++)
        for (uint32_t i = 0; i < n; i++)
            if (v[i].value && sc_str_ieq(v[i].name, t->columns[c].name))
                SC_TRY(value_text(x, v[i].value, t->columns[c].type, true, &text));
    return NULL;
}

struct sc_error *sc_run_require_values(const struct sc_ast_partition *v, uint32_t n) {
    for (uint32_t i = 0; i < n; i++)
        if (!v[i].value)
            return sc_error_at(SC_ERR(PARTITION_VALUE, {"partKey", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(v[i].name))}),
                               v[i].at);
    return NULL;
}

struct sc_error *sc_run_partition_folder(struct sc_run *x, const struct sc_table *t, const struct sc_target *to,
                                         const struct sc_ast_partition *v, uint32_t n, struct sc_str *ret) {
    bool exponents;
    SC_TRY(sc_run_uses_exponents(x, t, &exponents));
    struct sc_buf b = {0};
    struct sc_error *e = NULL;
    bool open = false;
    for (uint32_t c = to->n - t->n_partition; c < to->n && !e; c++) {
        const struct sc_ast_partition *p = NULL;
        for (uint32_t i = 0; i < n; i++)
            if (sc_names_match(SC_NAMES(to->columns, to->n, name), c, v[i].name)) p = &v[i];
        if (!p || !p->value) {
            open = true;
            continue;
        }
        struct sc_str value;
        if (open) e = sc_error_at(SC_ERR(UNSUPPORTED_FEATURE, {"feature", "a PARTITION clause in which a column with a value follows one without a value"}), p->at);
        if (!e) e = partition_value(x, p, to->columns[c].type, &value);
        if (b.n) sc_put_u8(&b, '/');
        if (!e) sc_partition_put(&b, to->columns[c].name, value);
    }
    if (!e && b.failed) e = sc_error_no_memory();
    *ret = e ? (struct sc_str){0} : sc_arena_str(x->a, (struct sc_str){(const char *)b.p, b.n});
    sc_buf_free(&b);
    SC_TRY(e);
    SC_TRY_ALLOC(ret->p);
    return exponents ? sc_partition_name_with_exponents(x->a, t, ret) : NULL;
}

/* ---- those that there are ---- */

static uint32_t partition_column(const struct sc_table *t, struct sc_str name) {
    return sc_names_find(SC_NAMES(t->columns + t->n_columns - t->n_partition, t->n_partition, name), name);
}

struct sc_error *sc_run_check_partition_columns(struct sc_run *x, const struct sc_table *t, const struct sc_ast_partition *v, uint32_t n) {
    if (t->n_partition > SC_PARTITION_COLUMNS_MAX) return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "tables partitioned by more than 64 columns"});
    for (uint32_t i = 0; i < n; i++)
        if (partition_column(t, v[i].name) == t->n_partition)
            return sc_error_at(SC_ERR(PARTITIONS_NOT_FOUND, {"partitionList", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(v[i].name))}, {"tableName", sc_table_name(x->a, t)}), v[i].at);
    return NULL;
}

/* Where directories decide, an interrupted commit is completed before they are looked at. */
static struct sc_error *all_partitions(struct sc_run *x, const struct sc_table *t, struct sc_partition **ret, uint32_t *ret_n) {
    struct sc_lock *lock = NULL;
    struct sc_reader_env env = x->reader;
    struct sc_locker locker = x->txn.locker;
    SC_TRY(sc_storage_with_options(x->a, env.storage, t->options, t->n_options, x->r->cancel, &env.storage));
    locker.storage = env.storage;
    if (!t->partitions.is_tracked)
        SC_TRY(sc_directory_lock_to_read(&locker, t->path, sc_table_recovery(t), &lock));
    struct sc_error *e = sc_partitions_of(x->a, &env, t, ret, ret_n);
    env.storage->unlock(env.storage->self, lock);
    return e;
}

/* A metastore is asked only for the leading columns that have values. */
static struct sc_error *list_pending(struct sc_run *x, const bool *said, const struct sc_str *wanted, struct sc_table *t) {
    struct sc_buf b = {0};
    struct sc_str levels;
    for (uint32_t c = 0; t->partitions.is_pending && c < t->n_partition && said[c]; c++) {
        const struct sc_table_column *column = &t->columns[t->n_columns - t->n_partition + c];
        if (column->type->id == SC_T_DECIMAL) break; /* it may have two spellings */
        if (c) sc_put_u8(&b, '/');
        sc_partition_put(&b, column->name, wanted[c]);
    }
    SC_TRY(sc_buf_finish(&b, x->a, &levels));
    return sc_run_list_partitions(x, &levels, 1, t);
}

struct sc_error *sc_run_partitions(struct sc_run *x, const struct sc_table *t, const struct sc_ast_partition *v, uint32_t n, struct sc_part **ret, uint32_t *ret_n) {
    bool said[SC_PARTITION_COLUMNS_MAX] = {0};
    struct sc_str wanted[SC_PARTITION_COLUMNS_MAX] = {0};
    struct sc_str with_exponent[SC_PARTITION_COLUMNS_MAX];
    SC_VEC(struct sc_part) found = {0};
    struct sc_partition *all;
    uint32_t n_all;
    SC_TRY(sc_run_check_partition_columns(x, t, v, n));
    SC_TRY(sc_run_check_partition_values(x, t, v, n));
    for (uint32_t i = 0; i < n; i++) {
        uint32_t c = partition_column(t, v[i].name);
        if (v[i].value) SC_TRY(partition_value(x, &v[i], t->columns[t->n_columns - t->n_partition + c].type, &wanted[c]));
        said[c] = v[i].value != NULL;
        with_exponent[c] = wanted[c];
        SC_TRY(sc_partition_value_with_exponent(x->a, t, c, &with_exponent[c]));
    }
    struct sc_table listed = sc_table_borrow(t);
    struct sc_map statistics = {0};
    SC_TRY(list_pending(x, said, wanted, &listed));
    SC_TRY(all_partitions(x, &listed, &all, &n_all));
    for (uint32_t i = 0; i < listed.statistics.n_parts; i++)
        SC_TRY_ALLOC(sc_map_put(x->a, &statistics, listed.statistics.parts[i].key, &listed.statistics.parts[i].value) ? x : NULL);
    struct sc_arena scratch = {0};
    struct sc_error *e = NULL;
    for (uint32_t i = 0; i < n_all && !e; i++) {
        struct sc_str values[SC_PARTITION_COLUMNS_MAX];
        sc_arena_reset(&scratch);
        e = sc_partition_values(&scratch, t, all[i].name, values);
        bool matches = !e;
        for (uint32_t c = 0; c < t->n_partition && matches; c++)
            matches = !said[c] || sc_str_eq(values[c], wanted[c]) || sc_str_eq(values[c], with_exponent[c]);
        if (!matches)
            continue;
        struct sc_part p = {all[i].name, sc_partition_directory(x->a, t, &all[i]), SC_NEW_N(x->a, struct sc_str, t->n_partition)};
        const struct sc_str *facts = sc_map_get(&statistics, p.folder);
        p.statistics = facts ? *facts : SC_STR("");
        bool added = p.directory.p && p.values && sc_vec_push(x->a, &found, p);
        e = added ? sc_partition_values(x->a, t, p.folder, p.values) : sc_error_no_memory();
    }
    sc_arena_free(&scratch);
    *ret = found.v;
    *ret_n = (uint32_t)found.n;
    return e;
}

struct sc_error *sc_run_partition_error(struct sc_run *x, enum sc_error_class cls, const struct sc_table *t, const struct sc_ast_partition *v, uint32_t n) {
    const char *list = "PARTITION (";
    for (uint32_t i = 0; i < n && list; i++) {
        struct sc_str value = SC_STR("");
        uint32_t c = 0;
        while (c + 1 < t->n_columns && !sc_names_match(SC_NAMES(t->columns, t->n_columns, name), c, v[i].name)) c++;
        if (v[i].value) SC_TRY(partition_value(x, &v[i], t->columns[c].type, &value));
        list = sc_arena_printf(x->a, "%s%s`" SC_STR_FMT "` = " SC_STR_FMT, list, i ? ", " : "", SC_STR_ARG(v[i].name), SC_STR_ARG(value));
    }
    SC_TRY_ALLOC(list);
    const struct sc_param params[] = {{"partitionList", SC_F("%s)", list)}, {"tableName", SC_F("`" SC_STR_FMT "`.`" SC_STR_FMT "`", SC_STR_ARG(t->schema), SC_STR_ARG(t->name))}};
    return sc_error_new(cls, params, 2);
}

#include "insertion.h"

#include "base/names/name.h"
#include "constants.h"
#include "roles/driver/compiler/optimizer/optimizer.h"
#include "roles/driver/session/analyze.h"

static struct sc_error *analyze(struct sc_run *x, struct sc_ast_insert insert, const struct sc_target *to,
                                const struct sc_logical **ret) {
    const struct sc_ast_statement statement = {SC_S_INSERT, x->text, .insert = insert};
    struct sc_opt ids = {0};
    if (insert.query->body->kind == SC_R_PLAN)
        SC_TRY(sc_opt_init(&ids, x->a, &x->env, insert.query->body->plan));
    x->env.used_ids = ids.next_id;
    struct sc_error *e = sc_run_analyze_insert(x, &statement, to, ret);
    x->env.used_ids = 0;
    return e;
}

struct sc_error *sc_insertion_query(struct sc_run *x, const struct sc_ast_insert *s, const struct sc_target *to,
                                    const struct sc_logical **ret) {
    struct sc_target defaults = to ? *to : (struct sc_target){0};
    defaults.only_defaults = true;
    return analyze(x, (struct sc_ast_insert){.n_columns = s->n_columns, .columns = s->columns, .query = s->query},
                   to ? &defaults : NULL, ret);
}

const struct sc_target_column *sc_insertion_find(const struct sc_target *to, struct sc_str name) {
    const struct sc_target_column *similar = NULL;
    for (const struct sc_target_column *c = to->columns; c < to->columns + to->n; c++) {
        if (sc_str_eq(c->name, name))
            return c;
        if (!similar && sc_name_lower_eq(c->name, name))
            similar = c;
    }
    return similar;
}

struct sc_error *sc_insertion_analyze(struct sc_run *x, const struct sc_ast_insert *s, const struct sc_target *to,
                                      struct sc_insertion *ret) {
    struct sc_ast_partition *fixed = SC_NEW_N(x->a, struct sc_ast_partition, s->n_partition);
    bool *is_named = SC_NEW_N(x->a, bool, to->n);
    struct sc_ast_insert own = *s;
    struct sc_target checked = *to;
    if (!fixed || !is_named)
        return sc_error_no_memory();
    *ret = (struct sc_insertion){0};
    own.replace_where = NULL;
    own.partition = fixed;
    own.n_partition = 0;
    checked.has_checked_partition = true;
    for (uint32_t i = 0; i < s->n_partition; i++) {
        const struct sc_ast_partition *p = &s->partition[i];
        const struct sc_target_column *c = sc_insertion_find(to, p->name);
        const char *name = SC_F("`" SC_STR_FMT "`", SC_STR_ARG(p->name));
        if (!c || !c->is_partition)
            return sc_error_at(SC_ERR(NOT_PARTITION_COLUMN, {"name", name}, {"path", to->name}), p->at);
        if (is_named[c - to->columns])
            return sc_error_at(SC_ERR(COLUMN_EXISTS, {"columnName", name}), p->at);
        is_named[c - to->columns] = true;
        if (!p->value)
            continue;
        struct sc_ast_partition *constant = &fixed[own.n_partition++];
        *constant = *p;
        constant->name = c->name;
        SC_TRY(sc_constant_of_partition(x, p, c->type, &constant->value));
        const sc_sql test = SC_SQL_CALL(x->a, "<=>", sc_sql_column(x->a, c->name), constant->value);
        SC_TRY_ALLOC(ret->partition = ret->partition ? SC_SQL_CALL(x->a, "and", ret->partition, test) : test);
    }
    return analyze(x, own, &checked, &ret->plan);
}

bool sc_insertion_is_dynamic(const struct sc_run *x, const struct sc_ast_insert *s, bool is_partitioned) {
    const char *setting = sc_conf_get(&x->s->conf, "spark.sql.sources.partitionOverwriteMode");
    if (s->overwrites_partitions)
        return true;
    if (s->replace_where || !sc_str_ieqc(sc_str_c(setting), "dynamic"))
        return false;
    return s->query->body->kind != SC_R_RESOLVED || (!s->by_name && is_partitioned);
}

/* Partitions in statements: PARTITION (a = 1, b = 'x') and the folders that hold them. */
#include "roles/common/expr/eval/program.h"
#include "roles/common/storage/partition.h"
#include "roles/driver/commands/dml/write.h"

/* A constant as the text that names a folder; .p NULL: null. */
struct sc_error *sc_run_value_text(struct sc_run *x, const struct sc_ast_expr *value, const struct sc_type *type, struct sc_str *ret) {
    const struct sc_ast_expr *items[] = {value};
    struct sc_ast_select select = {.n_items = 1, .items = items};
    struct sc_ast_rel body = {.kind = SC_R_SELECT, .depth = value->depth, .at = value->at, .select = &select};
    struct sc_ast_query q = {.at = value->at, .depth = value->depth, .body = &body};
    const struct sc_eval_env env = {.time_zone = x->env.time_zone};
    const struct sc_logical *plan;
    SC_TRY(sc_run_analyze(x, &q, &plan));
    const struct sc_expr *e = plan->op == SC_L_PROJECT ? plan->exprs.exprs[0] : NULL;
    if (!e) return sc_error_at(SC_ERR(UNSUPPORTED_FEATURE, {"feature", "a non-constant value in a PARTITION clause"}), value->at);
    if (!sc_type_eq(e->type, type)) SC_TRY_ALLOC(e = sc_expr_cast(x->a, e, type, SC_ANSI));
    if (!sc_type_is_string(type)) SC_TRY_ALLOC(e = sc_expr_cast(x->a, e, sc_type_of(SC_T_STRING), SC_ANSI));
    SC_TRY(sc_expr_fold(x->a, e, &env, &e));
    if (e->kind != SC_X_LITERAL) return sc_error_at(SC_ERR(UNSUPPORTED_FEATURE, {"feature", "a non-constant value in this position"}), value->at);
    *ret = e->value->null ? (struct sc_str){0} : e->value->s;
    return NULL;
}

struct sc_error *sc_run_partition_folder(struct sc_run *x, const struct sc_target *to, uint32_t n_partition, const struct sc_ast_partition *v, uint32_t n,
                                         struct sc_str *ret) {
    struct sc_buf b = {0};
    struct sc_error *e = NULL;
    bool open = false;
    for (uint32_t c = to->n - n_partition; c < to->n && !e; c++) {
        const struct sc_ast_partition *p = NULL;
        for (uint32_t i = 0; i < n; i++)
            if (sc_str_ieq(v[i].name, to->columns[c].name)) p = &v[i];
        if (!p || !p->value) {
            open = true;
            continue;
        }
        struct sc_str value;
        if (open) e = sc_error_at(SC_ERR(UNSUPPORTED_FEATURE, {"feature", "a PARTITION clause in which a column with a value follows one without a value"}), p->at);
        if (!e) e = sc_run_value_text(x, p->value, to->columns[c].type, &value);
        if (b.n) sc_put_u8(&b, '/');
        if (!e) sc_partition_put(&b, to->columns[c].name, value);
    }
    if (!e && b.failed) e = sc_error_no_memory();
    *ret = e ? (struct sc_str){0} : sc_arena_str(x->a, (struct sc_str){(const char *)b.p, b.n});
    sc_buf_free(&b);
    return e ? e : ret->p ? NULL : sc_error_no_memory();
}


/* ---- those that there are ---- */

struct search {
    struct sc_run *x;
    const struct sc_table *t;
    const struct sc_table_column *columns; /* that it is partitioned by */
    const bool *said;                      /* a value for each is wanted */
    const struct sc_str *wanted;
    SC_VEC(struct sc_part) found;
};

static bool same_value(struct sc_str a, struct sc_str b) { return (a.n == 0) == (b.n == 0) && sc_str_eq(a, b); }

static struct sc_error *descend(struct search *s, struct sc_str folder, uint32_t depth, const struct sc_str *values) {
    const struct sc_storage *fs = s->x->s->env.storage;
    struct sc_arena *a = s->x->a;
    struct sc_file_info *v;
    size_t n;
    if (depth == s->t->n_partition) {
        struct sc_str *copy = SC_NEW_N(a, struct sc_str, depth);
        SC_TRY_ALLOC(copy);
        memcpy(copy, values, depth * sizeof *copy);
        SC_TRY_ALLOC(sc_vec_push(a, &s->found, ((struct sc_part){folder, copy})));
        return NULL;
    }
    const char *path = sc_arena_printf(a, SC_STR_FMT "%s" SC_STR_FMT, SC_STR_ARG(s->t->path), folder.n ? "/" : "", SC_STR_ARG(folder));
    SC_TRY_ALLOC(path);
    SC_TRY(sc_cancel_check(s->x->r->cancel));
    SC_TRY(fs->list(fs->self, a, sc_str_c(path), &v, &n));
    for (size_t i = 0; i < n; i++) {
        struct sc_str own = sc_str_sub(v[i].path, strlen(path) + 1, v[i].path.n), name, value;
        bool no_memory, is = v[i].is_dir && sc_partition_parse(a, own, &name, &value, &no_memory);
        if (v[i].is_dir && !is && no_memory) return sc_error_no_memory();
        if (!is || !sc_str_ieq(name, s->columns[depth].name) || (s->said[depth] && !same_value(value, s->wanted[depth]))) continue;
        struct sc_str below[64], next = folder.n ? sc_str_c(sc_arena_printf(a, SC_STR_FMT "/" SC_STR_FMT, SC_STR_ARG(folder), SC_STR_ARG(own))) : own;
        SC_TRY_ALLOC(next.p);
        if (depth) memcpy(below, values, depth * sizeof *below);
        below[depth] = value;
        SC_TRY(descend(s, next, depth + 1, below));
    }
    return NULL;
}

struct sc_error *sc_run_partitions(struct sc_run *x, const struct sc_table *t, const struct sc_ast_partition *v, uint32_t n, struct sc_part **ret, uint32_t *ret_n) {
    bool said[64] = {0};
    struct sc_str wanted[64];
    struct search s = {.x = x, .t = t, .columns = t->columns + t->n_columns - t->n_partition, .said = said, .wanted = wanted};
    if (t->n_partition > 64) return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "tables partitioned by more than 64 columns"});
    for (uint32_t i = 0; i < n; i++) {
        uint32_t c = 0;
        while (c < t->n_partition && !sc_str_ieq(s.columns[c].name, v[i].name)) c++;
        if (c == t->n_partition)
            return sc_error_at(SC_ERR(PARTITIONS_NOT_FOUND, {"partitionList", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(v[i].name))}, {"tableName", sc_table_name(x->a, t)}), v[i].at);
        if (v[i].value) SC_TRY(sc_run_value_text(x, v[i].value, s.columns[c].type, &wanted[c]));
        said[c] = v[i].value != NULL;
    }
    struct sc_error *e = descend(&s, SC_STR(""), 0, NULL);
    if (e && e->cls == SC_E_PATH_NOT_FOUND) { /* nothing was written yet */
        sc_error_free(e);
        e = NULL;
    }
    *ret = s.found.v;
    *ret_n = (uint32_t)s.found.n;
    return e;
}

struct sc_error *sc_run_partition_error(struct sc_run *x, enum sc_error_class cls, const struct sc_table *t, const struct sc_ast_partition *v, uint32_t n) {
    const char *list = "PARTITION (";
    for (uint32_t i = 0; i < n && list; i++) {
        struct sc_str value = SC_STR("");
        uint32_t c = 0;
        while (c + 1 < t->n_columns && !sc_str_ieq(t->columns[c].name, v[i].name)) c++;
        if (v[i].value) SC_TRY(sc_run_value_text(x, v[i].value, t->columns[c].type, &value));
        list = sc_arena_printf(x->a, "%s%s`" SC_STR_FMT "` = " SC_STR_FMT, list, i ? ", " : "", SC_STR_ARG(v[i].name), SC_STR_ARG(value));
    }
    SC_TRY_ALLOC(list);
    const struct sc_param params[] = {{"partitionList", SC_F("%s)", list)}, {"tableName", SC_F("`" SC_STR_FMT "`.`" SC_STR_FMT "`", SC_STR_ARG(t->schema), SC_STR_ARG(t->name))}};
    return sc_error_new(cls, params, 2);
}

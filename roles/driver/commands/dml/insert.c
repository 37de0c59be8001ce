/* INSERT and TRUNCATE. */
#include "write.h"

static struct sc_error *writable(struct sc_run *x, const struct sc_ast_name *name, const char *what, const struct sc_table **ret) {
    SC_TRY(sc_run_find(x, name, ret));
    if (!(*ret)->is_view) return NULL;
    return sc_error_at(SC_ERR(NOT_A_TABLE, {"operation", what}, {"viewName", sc_table_name(x->a, *ret)}), name->at);
}

static struct sc_error *overwrite(struct sc_run *x, const struct sc_ast_insert *s, const struct sc_target *to, struct sc_output *o) {
    const char *mode = sc_conf_get(&x->s->conf, "spark.sql.sources.partitionOverwriteMode");
    bool partial = s->n_partition < o->n_partition;
    for (uint32_t i = 0; i < s->n_partition; i++) partial |= !s->partition[i].value;
    o->replace = partial && o->n_partition && mode && sc_str_ieqc(sc_str_c(mode), "dynamic") ? SC_REPLACE_PARTITIONS : SC_REPLACE_ALL;
    return sc_run_partition_folder(x, to, o->n_partition, s->partition, s->n_partition, &o->under);
}

/* Spark refuses to replace what it reads. */
static struct sc_error *check_unread(struct sc_run *x, const struct sc_table *t) {
    const char *name = sc_table_name(x->a, t);
    SC_TRY_ALLOC(name);
    for (size_t i = 0; i < x->facts.n; i++)
        if (x->facts.v[i].kind == SC_FACT_RELATION && sc_str_eqc(x->facts.v[i].relation->name, name)) return SC_ERR(OVERWRITE_READ, {"table", name});
    return NULL;
}

/* INSERT OVERWRITE DIRECTORY */
static struct sc_error *insert_directory(struct sc_run *x, const struct sc_ast_statement *s) {
    struct sc_table t = {.path = s->insert.directory, .format = s->insert.format, .external = true};
    const struct sc_logical *plan;
    struct sc_output o;
    t.options = SC_NEW_N(x->a, struct sc_option, s->insert.n_options);
    SC_TRY_ALLOC(t.options);
    for (uint32_t i = 0; i < s->insert.n_options; i++) {
        if (sc_str_ieqc(s->insert.options[i].key, "path")) t.path = s->insert.options[i].value;
        else t.options[t.n_options++] = s->insert.options[i];
    }
    if (!t.path.n) return SC_ERR(INVALID_ARGUMENT, {"what", "INSERT OVERWRITE DIRECTORY"}, {"reason", "no directory is specified"});
    SC_TRY(sc_run_absolute(x, &t.path));
    SC_TRY(sc_run_analyze(x, s->insert.query, &plan));
    SC_TRY(sc_run_output(x, &t, &o));
    o.replace = SC_REPLACE_ALL;
    return sc_run_write(x, plan, &o);
}

static struct sc_error *insert(struct sc_run *x, const struct sc_ast_statement *s) {
    const struct sc_ast_insert *in = &s->insert;
    const struct sc_logical *plan;
    const struct sc_table *t;
    struct sc_target to;
    struct sc_output o;
    if (!in->name.n && !in->name.identifier) return insert_directory(x, s);
    SC_TRY(writable(x, &in->name, "INSERT", &t));
    if (in->replace_where)
        return sc_error_at(SC_ERR(REPLACE_WHERE, {"tableName", sc_table_name(x->a, t)}), in->name.at);
    SC_TRY(sc_run_target(x, t, &to));
    SC_TRY(sc_run_analyze_insert(x, s, &to, &plan));
    if (in->if_not_exists) { /* of the partition */
        struct sc_part *there;
        uint32_t n;
        SC_TRY(sc_run_partitions(x, t, in->partition, in->n_partition, &there, &n));
        if (n) return NULL;
    }
    SC_TRY(sc_run_output(x, t, &o));
    if (in->overwrite) SC_TRY(overwrite(x, in, &to, &o));
    if (o.replace == SC_REPLACE_ALL) SC_TRY(check_unread(x, t));
    return sc_run_write(x, plan, &o);
}

struct sc_error *sc_run_insert(struct sc_run *x, const struct sc_ast_statement *s) {
    SC_TRY(insert(x, s));
    for (const struct sc_ast_insert *more = s->insert.more; more; more = more->more) {
        struct sc_ast_statement *next = SC_NEW(x->a, struct sc_ast_statement);
        SC_TRY_ALLOC(next);
        *next = *s;
        next->insert = *more;
        SC_TRY(insert(x, next));
    }
    return NULL;
}

static struct sc_error *truncate(struct sc_run *x, const struct sc_ast_statement *s, const struct sc_table *t) {
    struct sc_target to;
    struct sc_commit c;
    struct sc_file_info *v;
    struct sc_str folder;
    size_t n = 0;
    SC_TRY(sc_run_target(x, t, &to));
    SC_TRY(sc_run_partition_folder(x, &to, t->n_partition, s->truncate.partition, s->truncate.n_partition, &folder));
    SC_TRY(sc_commit_begin(x->a, x->s->env.storage, t->path, sc_run_durable(x, t), &c));
    struct sc_str below = folder.n ? sc_str_c(sc_arena_printf(x->a, SC_STR_FMT "/" SC_STR_FMT, SC_STR_ARG(t->path), SC_STR_ARG(folder))) : t->path;
    struct sc_error *e = below.p ? c.storage->list(c.storage->self, x->a, below, &v, &n) : sc_error_no_memory();
    for (size_t i = 0; i < n && !e; i++)
        if (!sc_str_eq(v[i].path, c.folder) && !sc_vec_push(x->a, &c.removals, v[i].path)) e = sc_error_no_memory();
    if (!e) e = sc_commit_finish(&c, "");
    if (e) sc_commit_abort(&c);
    return e;
}

/* Partitions stay when their rows go. After a crash before this they are gone too, and nothing else. */
static struct sc_error *make_again(struct sc_run *x, const struct sc_table *t, const struct sc_part *v, uint32_t n) {
    const struct sc_storage *fs = x->s->env.storage;
    for (uint32_t i = 0; i < n; i++) {
        const char *path = sc_arena_printf(x->a, SC_STR_FMT "/" SC_STR_FMT, SC_STR_ARG(t->path), SC_STR_ARG(v[i].folder));
        SC_TRY_ALLOC(path);
        SC_TRY(fs->make_dir(fs->self, sc_str_c(path)));
    }
    return NULL;
}

struct sc_error *sc_run_truncate(struct sc_run *x, const struct sc_ast_statement *s) {
    const struct sc_table *t;
    struct sc_part *there = NULL;
    uint32_t n = 0;
    SC_TRY(writable(x, &s->truncate.name, "TRUNCATE TABLE", &t));
    if (t->external) return sc_error_at(SC_ERR(TRUNCATE_EXTERNAL, {"tableName", sc_table_name(x->a, t)}), s->truncate.name.at);
    if (s->truncate.n_partition && !t->n_partition) return sc_error_at(SC_ERR(TRUNCATE_NOT_PARTITIONED, {"tableName", sc_table_name(x->a, t)}), s->truncate.name.at);
    if (t->n_partition) SC_TRY(sc_run_partitions(x, t, s->truncate.partition, s->truncate.n_partition, &there, &n));
    if (s->truncate.n_partition && !n) {
        uint32_t n_said = 0;
        for (uint32_t i = 0; i < s->truncate.n_partition; i++) n_said += s->truncate.partition[i].value != NULL;
        return n_said == t->n_partition ? sc_run_partition_error(x, SC_E_PARTITIONS_NOT_FOUND, t, s->truncate.partition, s->truncate.n_partition) : NULL;
    }
    SC_TRY(truncate(x, s, t));
    return make_again(x, t, there, n);
}

/* Files are written once; what is mistyped is told before that. */
struct sc_error *sc_run_modify(struct sc_run *x, const struct sc_ast_statement *s) {
    const struct sc_logical *plan;
    const struct sc_table *t;
    SC_TRY(sc_run_find(x, &s->modify.name, &t));
    SC_TRY(sc_run_analyze(x, s->modify.reads, &plan));
    for (uint32_t i = 0; i < s->modify.n_targets; i++) {
        const struct sc_ast_expr column = {.kind = SC_A_COLUMN, .depth = 1, .name = s->modify.targets[i], .at = s->modify.targets[i].at}, *items[] = {&column};
        const struct sc_ast_rel *from = s->modify.reads->body->select->from;
        struct sc_ast_select select = {.n_items = 1, .items = items, .from = from->kind == SC_R_JOIN ? from->join.left : from};
        struct sc_ast_rel body = {.kind = SC_R_SELECT, .depth = (uint16_t)(select.from->depth + 1), .at = column.at, .select = &select};
        const struct sc_ast_query q = {.at = column.at, .depth = (uint16_t)(body.depth + 1), .body = &body};
        SC_TRY(sc_run_analyze(x, &q, &plan));
    }
    return SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(x->a, t)}, {"operation", s->modify.what});
}

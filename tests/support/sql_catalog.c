#include "sql_catalog.h"

#include "base/buf.h"
#include "roles/driver/compiler/logical.h"

void sql_catalog_init(struct sql_catalog *c) {
    *c = (struct sql_catalog){0};
    c->env = (struct sc_compile_env){.conf = &c->conf, .now_us = INT64_C(1700000000000000), .seed = 1, .time_zone = "America/Los_Angeles",
                                     .schema = SC_STR("default"), .user = SC_STR("tester")};
}

void sql_catalog_free(struct sql_catalog *c) {
    sc_conf_free(&c->conf);
    sc_arena_free(&c->a);
}

static struct sc_fact *find(struct sql_catalog *c, struct sc_str name) {
    for (size_t i = 0; i < c->known.n; i++)
        if (sc_str_ieq(c->known.v[i].what.parts[2], name)) return &c->known.v[i];
    return NULL;
}

static struct sc_error *define(struct sql_catalog *c, struct sc_str name, struct sc_fact f) {
    struct sc_fact *old = find(c, name);
    f.what.parts[2] = name;
    if (old)
        *old = f;
    else
        SC_TRY_ALLOC(sc_vec_push(&c->a, &c->known, f));
    return NULL;
}

struct sc_error *sql_catalog_add(struct sql_catalog *c, const struct sc_relation *rel) {
    return define(c, rel->name, (struct sc_fact){.kind = SC_FACT_RELATION, .relation = rel});
}

static struct sc_error *analyse(struct sql_catalog *c, const struct sc_ast_statement *s, const struct sc_logical **ret) {
    SC_VEC(struct sc_fact) facts = {0};
    struct sc_analysis r;
    for (c->rounds = 1;; c->rounds++) {
        struct sc_facts given = {(uint32_t)facts.n, facts.v};
        SC_TRY(sc_analyze(&c->a, s, &c->env, &given, &r));
        if (!r.n_needs) break;
        for (uint32_t i = 0; i < r.n_needs; i++) {
            const struct sc_fact *f = find(c, r.needs[i].parts[2]);
            struct sc_fact answer = f ? *f : (struct sc_fact){.kind = SC_FACT_ABSENT};
            answer.what = r.needs[i];
            SC_TRY_ALLOC(sc_vec_push(&c->a, &facts, answer));
        }
    }
    *ret = r.plan;
    return NULL;
}

static struct sc_error *create_view(struct sql_catalog *c, const struct sc_ast_statement *s) {
    const struct sc_ast_create *v = &s->create;
    struct sc_fact f = {.kind = SC_FACT_VIEW, .view.text = v->query_text, .view.schema = c->env.schema, .n_view_columns = v->n_columns};
    const struct sc_logical *plan;
    if (!v->query) return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "views of files, in this test"});
    SC_TRY(analyse(c, s, &plan));
    if (v->n_columns) {
        f.view_columns = SC_NEW_N(&c->a, struct sc_str, v->n_columns);
        SC_TRY_ALLOC(f.view_columns);
        for (uint32_t i = 0; i < v->n_columns; i++) f.view_columns[i] = v->columns[i].name;
    }
    return define(c, v->name.parts[v->name.n - 1], f);
}

static struct sc_error *create_table(struct sql_catalog *c, const struct sc_ast_statement *s) {
    const struct sc_ast_create *t = &s->create;
    const struct sc_logical *plan = NULL;
    if (t->query) SC_TRY(analyse(c, s, &plan));
    struct sc_relation *rel = SC_NEW(&c->a, struct sc_relation);
    SC_TRY_ALLOC(rel);
    rel->name = t->name.parts[t->name.n - 1];
    rel->format = t->format.n ? t->format : SC_STR("parquet");
    rel->schema.n = plan ? plan->n_out : t->n_columns;
    rel->schema.fields = SC_NEW_N(&c->a, struct sc_field, rel->schema.n);
    SC_TRY_ALLOC(rel->schema.fields);
    for (uint32_t i = 0; i < rel->schema.n; i++)
        rel->schema.fields[i] = plan ? (struct sc_field){plan->out[i].name, plan->out[i].type, true}
                                     : (struct sc_field){t->columns[i].name, t->columns[i].type, !t->columns[i].not_null};
    return sql_catalog_add(c, rel);
}

struct sc_error *sql_catalog_run(struct sql_catalog *c, const char *sql, const struct sc_logical **ret) {
    struct sc_ast_statement *s;
    size_t end;
    *ret = NULL;
    SC_TRY(sc_parse(&c->a, &c->conf, sc_str_c(sql), 0, &s, &end));
    switch (s->kind) {
    case SC_S_QUERY: return analyse(c, s, ret);
    case SC_S_CREATE_VIEW: return create_view(c, s);
    case SC_S_CREATE_TABLE: return create_table(c, s);
    case SC_S_DROP:
        if (s->drop.what != SC_O_SCHEMA) return define(c, s->drop.name.parts[s->drop.name.n - 1], (struct sc_fact){.kind = SC_FACT_ABSENT});
        return NULL;
    case SC_S_SET: return s->set.mode == SC_SET_PUT ? sc_conf_set(&c->conf, s->set.key, s->set.value, "SET") : NULL;
    default: return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "this statement, in this test"});
    }
}

const char *sql_catalog_schema(struct sql_catalog *c, const struct sc_logical *plan) {
    struct sc_buf b = {0};
    sc_put_bytes(&b, "struct<", 7);
    for (uint32_t i = 0; i < plan->n_out; i++) {
        const char *type = sc_type_name(&c->a, plan->out[i].type);
        sc_put_fmt(&b, "%s" SC_STR_FMT ":%s", i ? "," : "", SC_STR_ARG(plan->out[i].name), type ? type : "?");
    }
    sc_put_bytes(&b, ">", 1);
    const char *s = b.failed ? NULL : sc_arena_strndup(&c->a, (const char *)b.p, b.n);
    sc_buf_free(&b);
    return s;
}

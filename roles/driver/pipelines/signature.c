/* The proof that a materialized view is up to date: a digest of its plan, of its inputs' versions, of its definition
 * and of the settings, stored with one of the table's own version. Whatever is wrong with that file, the view is
 * computed again. */
#include "private.h"
#include "roles/common/storage/path.h"
#include "roles/common/storage/storage.h"
#include "roles/driver/cache/fingerprint.h"
#include "roles/driver/query/query.h"
#include "roles/driver/session/analyze.h"
#include "roles/driver/session/catalogs.h"
#include "roles/driver/session/sharing.h"
#include "roles/driver/session/statement.h"
#include "roles/driver/tables/log.h"

static bool is_unprovable(const struct sc_expr *e) {
    bool is = sc_node_is_current_time(e) || (e->kind == SC_X_LITERAL && e->fn == SC_F_RAND) ||
              sc_expr_is_call(e, SC_F_PYTHON) || sc_expr_is_call(e, SC_F_JAVA_CALL) ||
              (e->kind == SC_X_AGG && e->fn == SC_F_PYTHON) || (e->filter && is_unprovable(e->filter));
    for (uint32_t i = 0; !is && i < e->n_args; i++)
        is = is_unprovable(e->args[i]);
    for (uint32_t i = 0; !is && e->kind == SC_X_SUBQUERY && i < e->sub->n_left; i++)
        is = is_unprovable(e->sub->left[i]) || !sc_expr_is_deterministic(e->sub->left[i]);
    return is;
}

static struct sc_error *judge(const struct sc_logical *n, const struct sc_fingerprint *f, void *is_provable) {
    const bool runs_code =
        n->op == SC_L_PYTHON_MAP || n->op == SC_L_PYTHON_EVAL || n->op == SC_L_NATIVE || n->op == SC_L_SCRIPT;
    (void)f;
    if (runs_code || (n->op == SC_L_RELATION && !n->relation.rel->is_versioned) || !sc_logical_is_deterministic(n) ||
        sc_logical_any_expr(n, is_unprovable))
        *(bool *)is_provable = false;
    return NULL;
}

static void put_definition(struct sc_buf *b, const struct sc_ast_create *c, const struct sc_schema *schema) {
    sc_put_str(b, c->format);
    sc_put_str(b, c->comment);
    sc_put_fmt(b, "%u %u %u;", c->n_partition, c->n_cluster, c->n_properties);
    for (uint32_t i = 0; i < c->n_partition; i++)
        sc_put_str(b, c->partition[i]->name.parts[0]);
    for (uint32_t i = 0; i < c->n_cluster; i++)
        for (uint32_t k = 0; k < c->cluster[i].n; k++)
            sc_put_str(b, c->cluster[i].parts[k]);
    for (uint32_t i = 0; i < c->n_properties; i++) {
        sc_put_str(b, c->properties[i].key);
        sc_put_str(b, c->properties[i].value);
    }
    for (uint32_t i = 0; i < schema->n; i++) {
        sc_put_str(b, schema->fields[i].name);
        sc_put_str(b, schema->fields[i].comment);
    }
}

/* Those of catalogs may be secrets, and act only through the tables that they find. A pipeline sets the last itself. */
static bool counts(struct sc_str key) {
    return sc_str_starts(key, SC_STR("spark.sql.")) && !sc_str_starts(key, SC_STR("spark.sql.catalog.")) &&
           !sc_str_eqc(key, "spark.sql.sources.partitionOverwriteMode");
}

static struct sc_error *finish(struct sc_arena *a, struct sc_buf *b, struct sc_str *ret) {
    const struct sc_digest digest = sc_digest_of(b->p, b->n);
    const bool has_failed = b->failed;
    sc_buf_free(b);
    *ret = sc_str_c(sc_arena_printf(a, "%016" PRIx64 "%016" PRIx64, digest.high, digest.low));
    return has_failed || !ret->n ? sc_error_no_memory() : NULL;
}

struct sc_error *sc_signature_of(struct sc_flow_attempt *t, const struct sc_dataframe *df, struct sc_str *ret) {
    const struct sc_conf *conf = &t->session->conf;
    const char *zone = sc_conf_shown(conf, SC_STR("spark.sql.session.timeZone"));
    const struct sc_logical *plan;
    const struct sc_str *keys;
    struct sc_fingerprint f;
    struct sc_buf b = {0};
    bool is_provable = true;
    size_t n_keys;
    *ret = (struct sc_str){0};
    SC_TRY(sc_fingerprint(df->plan, judge, &is_provable, &f));
    if (!is_provable)
        return NULL;
    SC_TRY(sc_session_current_plan(t->session, &t->mem, &t->hold, t->cancel, df, false, &plan));
    SC_TRY(sc_fingerprint_in(zone, plan, judge, &is_provable, &f));
    SC_TRY(sc_session_setting_keys(t->session, &t->mem, &keys, &n_keys));
    if (!is_provable)
        return NULL;
    sc_put_fmt(&b, SC_VERSION " %" PRIx64 " %" PRIx64 " %" PRIx64 " %s;", f.plan.low, f.plan.high, f.files,
               zone ? zone : "");
    put_definition(&b, &t->flow->target->is->create, &df->schema);
    for (size_t i = 0; i < n_keys; i++) {
        if (!counts(keys[i]))
            continue;
        sc_put_str(&b, keys[i]);
        sc_put_str(&b, sc_str_c(sc_conf_get(conf, keys[i].p)));
    }
    return finish(&t->mem, &b, ret);
}

/* ---- the file ---- */

struct record {
    struct sc_flow_attempt *attempt;
    struct sc_str signature;
    struct sc_str text; /* .n 0: there is no table */
};

static struct sc_error *add_version(const struct sc_logical *n, const struct sc_fingerprint *f, void *arg) {
    (void)f;
    if (n->op == SC_L_RELATION)
        *(const struct sc_logical **)arg = n;
    return NULL;
}

static struct sc_error *compose(struct sc_run *x, void *arg) {
    struct record *r = arg;
    const struct sc_ast_name *name = &r->attempt->flow->target->name;
    const struct sc_logical *plan;
    const struct sc_logical *leaf = NULL;
    const struct sc_table *table;
    struct sc_fingerprint f;
    SC_TRY(sc_run_lookup(x, &x->scope, name->parts, name->n, &table));
    if (!table)
        return NULL;
    SC_TRY(sc_run_analyze_whole(x, table, &plan));
    SC_TRY(sc_fingerprint(plan, add_version, (void *)&leaf, &f));
    if (!leaf || (!leaf->relation.rel->is_versioned && !sc_format_is_files(x, table->format)))
        return NULL;
    struct sc_logical listed = *leaf;
    if (!leaf->relation.rel->is_versioned)
        SC_TRY(sc_session_list_files(x->s, x->a, &x->r->hold, x->r->cancel, &listed.relation.rel));
    SC_TRY(sc_fingerprint(&listed, NULL, NULL, &f));
    r->text = sc_str_c(sc_arena_printf(&r->attempt->mem, "v1\n" SC_STR_FMT " %016" PRIx64 "%016" PRIx64 "\n",
                                       SC_STR_ARG(r->signature), f.plan.low, f.files));
    return r->text.n ? NULL : sc_error_no_memory();
}

static struct sc_error *open_record(struct sc_flow_attempt *t, struct sc_str signature, struct sc_metadata_log *ret_log,
                                    struct sc_str *ret_text) {
    struct record r = {t, signature};
    *ret_log = (struct sc_metadata_log){t->flow->run->storage};
    SC_TRY(sc_output_directory(t, "_signatures", &ret_log->directory));
    SC_TRY(sc_session_statement(t->session, t->cancel, SC_STR(""), compose, &r));
    *ret_text = r.text;
    return NULL;
}

struct sc_error *sc_signature_holds(struct sc_flow_attempt *t, struct sc_str signature, bool *ret) {
    struct sc_metadata_log log;
    struct sc_str wanted;
    struct sc_str stored;
    struct sc_error *e = open_record(t, signature, &log, &wanted);
    if (!e)
        e = sc_log_read(&log, "signature", &t->mem, t->cancel, &stored);
    *ret = !e && wanted.n && sc_str_eq(wanted, stored);
    sc_error_free(e);
    return NULL;
}

struct sc_error *sc_signature_store(struct sc_flow_attempt *t, struct sc_str signature) {
    struct sc_metadata_log log;
    struct sc_str text;
    struct sc_buf b = {0};
    SC_TRY(open_record(t, signature, &log, &text));
    if (!text.n)
        return NULL;
    SC_TRY(log.storage->make_dir(log.storage->self, log.directory));
    SC_TRY(sc_log_remove(&log, "signature"));
    sc_put_bytes(&b, text.p, text.n);
    return sc_log_put(&log, "signature", &b);
}

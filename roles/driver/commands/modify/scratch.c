/* Rows that executors hold are lost with them, and the statement with these. Files cost a write and several reads, so
 * they are used where starting over would cost more. */
#include "base/uuid.h"
#include "modify.h"
#include "roles/common/conf/storage.h"
#include "roles/driver/compiler/optimizer/properties/properties.h"
#include "roles/driver/compiler/subplan.h"
#include "roles/driver/tables/snapshot/walk.h"

#define SMALL_INPUT_BYTES ((double)(8 << 20))

struct inputs {
    struct sc_rewriter rewriter;
    struct sc_opt o;
    double bytes;
    bool runs_user_code; /* whose cost no size tells */
};

static struct sc_error *add_input(struct sc_rewriter *r, const struct sc_logical *n, const struct sc_logical **ret) {
    struct inputs *in = SC_CONTAINER_OF(r, struct inputs, rewriter);
    double bytes = 0;
    *ret = NULL;
    in->runs_user_code |=
        n->op == SC_L_SCRIPT || n->op == SC_L_PYTHON_MAP || sc_logical_any_expr(n, sc_opt_calls_python);
    if (n->op == SC_L_RANGE || (n->op == SC_L_RELATION && !sc_subplan_of(n))) {
        SC_TRY(sc_opt_init(&in->o, r->a, in->o.env, n));
        bytes = sc_stats_bytes(&in->o, n);
    }
    if (n->op == SC_L_RELATION) /* long strings are wider than their type tells */
        bytes = SC_MAX(bytes, (double)n->relation.rel->deferred_bytes);
    in->bytes += bytes;
    return NULL;
}

static struct sc_error *is_costly(const struct sc_modify *m, bool *ret) {
    *ret = false;
    for (const struct sc_modify_branch *b = m->branches; b < m->branches + SC_MATCH_KINDS && !*ret; b++) {
        struct inputs in = {{m->a, add_input, .enters_subplans = true}, {.env = &m->x->env}};
        const struct sc_logical *unused;
        if (b->plan)
            SC_TRY(sc_rewrite(&in.rewriter, b->plan, &unused));
        *ret = in.runs_user_code || in.bytes > SMALL_INPUT_BYTES;
    }
    return NULL;
}

/* The application's setting counts, whatever a session has made of it. */
static bool encrypts_files(const struct sc_conf *conf) {
    return conf && (sc_conf_bool(conf, SC_K_IO_ENCRYPTION) || encrypts_files(conf->below));
}

static struct sc_error *needs_files(const struct sc_modify *m, bool *ret) {
    struct sc_session *s = m->x->s;
    struct sc_topology topology;
    *ret = false;
    if (encrypts_files(&s->conf))
        return NULL;
    SC_TRY(s->env.runner->topology(s->env.runner, &s->conf, m->x->r->cancel, &topology));
    *ret = m->follows_loss;
    return *ret || topology.executors < 2 ? NULL : is_costly(m, ret);
}

struct sc_error *sc_modify_make_scratch(struct sc_modify *m) {
    const struct sc_row_change *c = m->change;
    const struct sc_storage *storage;
    char unique[SC_UUID_CHARS];
    bool is_needed;
    SC_TRY(needs_files(m, &is_needed));
    if (!is_needed)
        return NULL;
    SC_TRY(sc_uuid_new(unique));
    const char *directory =
        sc_arena_printf(m->a, SC_STR_FMT "/" SC_TABLE_SCRATCH_PREFIX "%s", SC_STR_ARG(c->data_directory), unique);
    SC_TRY_ALLOC(directory);
    /* Without the cancel token, since a cancelled statement removes it too. */
    SC_TRY(sc_storage_with_conf(m->a, m->x->s->env.storage, &m->x->s->conf, NULL, &storage));
    SC_TRY(sc_storage_with_options(m->a, storage, c->options, c->n_options, NULL, &m->scratch_storage));
    m->scratch = (struct sc_scratch_directory){directory, c->options, c->n_options};
    return m->scratch_storage->make_dir(m->scratch_storage->self, sc_str_c(directory));
}

void sc_modify_remove_scratch(const struct sc_modify *m) {
    if (m->scratch.path) /* what cannot be removed is an orphan file */
        sc_error_free(m->scratch_storage->remove(m->scratch_storage->self, sc_str_c(m->scratch.path)));
}

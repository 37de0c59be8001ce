#include "modify.h"
#include "roles/driver/tables/delta/write/definition.h"
#include "roles/driver/tables/delta/write/log/commit.h"
#include "roles/driver/tables/delta/write/replace.h"

static struct sc_error *describe_columns(struct sc_delta_modify *m) {
    struct sc_delta_transaction *t = &m->t;
    const size_t n = t->row->children.n;
    struct sc_row_rule *rules = SC_NEW_N(t->a, struct sc_row_rule, n);
    bool *is_partition = SC_NEW_N(t->a, bool, n);
    if (!rules || !is_partition)
        return sc_error_no_memory();
    SC_TRY(sc_delta_finish_definition(t));
    for (size_t i = 0; i < n; i++) {
        t->row->children.v[i]->source = NULL;
        is_partition[i] = sc_delta_is_among(t->partition, t->row->children.v[i]);
        SC_TRY(sc_delta_rule_of(t, t->row->children.v[i], &rules[i]));
    }
    m->change.row =
        (struct sc_type){SC_T_STRUCT, .n_fields = t->metadata.schema.n, .fields = t->metadata.schema.fields};
    m->change.rules = rules;
    m->change.is_partition = is_partition;
    return NULL;
}

static struct sc_error *begin(struct sc_run *x, const struct sc_table *table, const struct sc_ast_modify *s,
                              struct sc_row_change **ret) {
    static const struct sc_ast_insert without_options;
    struct sc_delta_modify *m = SC_NEW(x->a, struct sc_delta_modify);
    struct sc_delta_write_options options;
    SC_TRY_ALLOC(m);
    struct sc_delta_transaction *t = &m->t;
    *m = (struct sc_delta_modify){.s = s,
                                  .request = {SC_CHANGE_ROWS, table, .insert = &without_options},
                                  .checks = {t},
                                  .begun_ms = sc_now(x->s->env.clock)};
    SC_TRY(sc_delta_begin(x, &m->request, t));
    SC_TRY(sc_delta_check_store(t));
    SC_TRY(sc_delta_read_options(t, &options));
    t->only_rearranges = false;
    if (!(*ret = sc_delta_is_repeated(t) ? NULL : &m->change))
        return NULL;
    if (!s->source)
        SC_TRY(sc_delta_check_removable(t));
    m->output = options.output;
    m->change = (struct sc_row_change){t->table.log.root.p,
                                       .n_columns = t->metadata.schema.n,
                                       .evolves_schema = s->source && (s->evolves_schema || options.merges_schema),
                                       .needs_old_values = sc_delta_is_on(t, "delta.enableChangeDataFeed"),
                                       .data_directory = t->table.log.root,
                                       .options = table->options,
                                       .n_options = table->n_options};
    SC_TRY(describe_columns(m));
    SC_TRY(sc_delta_number_files(t->a, sc_delta_live_files(t), &m->numbered));
    return sc_delta_scan_addressed(t, m->numbered, &m->change.scan);
}

static struct sc_error *evolve(struct sc_row_change *c, const struct sc_type *columns) {
    struct sc_delta_modify *m = (struct sc_delta_modify *)c;
    struct sc_delta_transaction *t = &m->t;
    struct sc_delta_column *source = sc_delta_new_row(t->a), *added;
    SC_TRY_ALLOC(source);
    for (uint32_t i = 0; i < columns->n_fields; i++)
        SC_TRY(sc_delta_column_add(t->a, source, &columns->fields[i], false, &added));
    SC_TRY(sc_delta_match(t, source,
                          (struct sc_delta_matching){.casts = true, .matches_fields_by_name = true, .evolves = true}));
    return describe_columns(m);
}

static struct sc_error *write_change(struct sc_row_change *c) {
    struct sc_delta_modify *m = (struct sc_delta_modify *)c;
    struct sc_delta_transaction *t = &m->t;
    m->scanned_ms = sc_now(t->x->s->env.clock);
    for (size_t i = 0; i < SC_COUNTOF(c->reads); i++)
        if (c->reads[i])
            SC_TRY(sc_delta_note_reads(t, c->reads[i]));
    t->reads_all = !t->queries.n;
    if (t->removed.n)
        SC_TRY(sc_delta_check_removable(t));
    if (c->uses_identities)
        SC_TRY(sc_delta_advance_identities(t, (int64_t)c->counts[SC_ROW_INSERT]));
    SC_TRY(sc_delta_finish_vectors(m));
    if (c->rows)
        SC_TRY(sc_delta_rewrite(m));
    SC_TRY(sc_delta_describe_modify(m));
    for (size_t i = 0; i < m->masked.n; i++)
        SC_TRY_ALLOC(sc_vec_push(t->a, &t->added, m->masked.v[i]));
    return NULL;
}

static struct sc_error *end(struct sc_row_change *c, struct sc_error *failure) {
    struct sc_delta_modify *m = (struct sc_delta_modify *)c;
    struct sc_error *e = sc_delta_end(&m->t, sc_delta_explain_violation(&m->checks, failure));
    if (!m->masked.n || m->t.outcome == SC_NOT_COMMITTED) /* VACUUM takes what cannot be deleted */
        sc_error_free(sc_table_delete_files(m->t.table.log.env.storage, m->vector_paths));
    sc_buf_free(&m->vectors.content);
    sc_removals_clear(&m->removals);
    return e;
}

const struct sc_row_operations sc_delta_row_operations = {begin, evolve, sc_delta_remove_rows, write_change, end};

/* _change_type and row IDs are stored in some files and implied for others. A scan that needs them reads hidden columns
 * for both, below a projection that chooses. */
#include "relation.h"

#include "base/names/name.h"
#include "roles/common/formats/scan/origin.h"
#include "roles/driver/compiler/optimizer/optimizer.h"
#include "statistics.h"

#define HIDDEN_MAX 8u

struct delta_set {
    struct sc_delta_metadata metadata; /* first: the set's format_state */
    bool is_change_feed;
};

static struct sc_error *origin_with_row_ids(struct sc_arena *a, const struct sc_type **ret) {
    static const char *const names[] = {"row_id", "base_row_id", "default_row_commit_version", "row_commit_version"};
    const struct sc_type *plain = sc_origin_type(a, true);
    SC_TRY_ALLOC(plain);
    struct sc_field *fields = SC_NEW_N(a, struct sc_field, plain->n_fields + SC_COUNTOF(names));
    struct sc_type *type = SC_NEW(a, struct sc_type);
    if (!fields || !type)
        return sc_error_no_memory();
    *type = *plain;
    type->fields = memcpy(fields, plain->fields, plain->n_fields * sizeof *fields);
    for (size_t i = 0; i < SC_COUNTOF(names); i++)
        fields[type->n_fields++] = (struct sc_field){sc_str_c(names[i]), sc_type_of(SC_T_LONG), true};
    *ret = type;
    return NULL;
}

/* Gives r copies of its columns, with room for HIDDEN_MAX more. */
static struct sc_error *copy_columns(struct sc_arena *a, struct sc_relation *r, bool **ret_constant) {
    struct sc_field *fields = SC_NEW_N(a, struct sc_field, (size_t)r->schema.n + HIDDEN_MAX);
    uint64_t *distinct = SC_NEW_N(a, uint64_t, (size_t)r->schema.n + HIDDEN_MAX);
    *ret_constant = SC_NEW_N(a, bool, (size_t)r->schema.n + HIDDEN_MAX);
    if (!fields || !distinct || !*ret_constant)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < r->schema.n; i++) {
        fields[i] = r->schema.fields[i];
        distinct[i] = r->distinct ? r->distinct[i] : 0;
        (*ret_constant)[i] = r->in_folders && r->in_folders[i];
    }
    r->schema.fields = fields;
    r->distinct = distinct;
    r->in_folders = *ret_constant;
    return NULL;
}

static struct sc_error *keep_partition(const struct sc_delta_table *d, const struct sc_delta_metadata *m,
                                       struct sc_option part, struct sc_file_set *set) {
    for (const uint32_t *at = m->partition; at < m->partition + m->n_partition; at++) {
        const struct sc_statistics_column column = {NULL, m->columns.children[*at].physical_name,
                                                    m->schema.fields[*at].type};
        if (!sc_names_match(SC_NAMES(m->schema.fields, m->schema.n, name), *at, part.key))
            continue;
        SC_TRY(sc_file_set_keep_partition(d->x->a, set, &column, part.value, d->zone));
        if (set->n_files || d->reads_changes)
            return NULL;
    }
    return SC_ERR(PATH_NOT_FOUND, {"path", d->path.p});
}

struct sc_error *sc_delta_relation(struct sc_delta_table *d, const struct sc_delta_snapshot *snapshot,
                                   const struct sc_delta_changes *changes, struct sc_relation *ret) {
    struct sc_arena *a = d->x->a;
    const struct sc_delta_metadata *m = &snapshot->metadata;
    struct sc_file_set *set = SC_NEW(a, struct sc_file_set);
    struct delta_set *state = SC_NEW(a, struct delta_set);
    bool *is_constant;
    if (!set || !state)
        return sc_error_no_memory();
    *state = (struct delta_set){*m, changes != NULL};
    *set = (struct sc_file_set){snapshot->files, snapshot->n_files, m->is_mapped ? &m->columns : NULL,
                                sc_delta_read_statistics, state};
    *ret = (struct sc_relation){
        .schema = m->schema, .backing.provider = &sc_provider_delta, .backing.hash = snapshot->stamp};
    SC_TRY(copy_columns(a, ret, &is_constant));
    for (uint32_t i = 0; i < m->n_partition; i++)
        is_constant[m->partition[i]] = true;
    if (changes) {
        struct sc_field *added = ret->schema.fields + ret->schema.n;
        added[0] = (struct sc_field){SC_STR(SC_DELTA_CHANGE_TYPE), sc_type_of(SC_T_STRING), true};
        added[1] = (struct sc_field){SC_STR(SC_DELTA_COMMIT_VERSION), sc_type_of(SC_T_LONG), true};
        added[2] = (struct sc_field){SC_STR(SC_DELTA_COMMIT_TIMESTAMP), sc_type_of(SC_T_TIMESTAMP), true};
        is_constant[ret->schema.n + 1] = is_constant[ret->schema.n + 2] = true;
        ret->schema.n += 3;
        set->files = changes->files.v;
        set->n_files = (uint32_t)changes->files.n;
    } else if (sc_delta_is_enabled(m, "delta.enableRowTracking")) {
        SC_TRY(origin_with_row_ids(a, &ret->hidden.origin_type));
    }
    for (size_t i = 0; i < d->partition.n; i++)
        SC_TRY(keep_partition(d, m, d->partition.v[i], set));
    return sc_file_set_open(d->x, set, d->log.root, d->options.v, (uint32_t)d->options.n, ret);
}

/* ---- computed columns ---- */

struct projection {
    struct sc_opt *opt;
    const struct delta_set *state;
    struct sc_relation relation; /* with the hidden columns, as the next two */
    bool *is_constant;
    struct sc_logical node;
};

/* In these, NULL is lack of memory, and may be passed on. */

static const struct sc_expr *hidden(struct projection *p, struct sc_str name, enum sc_type_id id, bool is_constant) {
    const struct sc_type *type = sc_type_of(id);
    if (!name.n)
        return sc_opt_null(p->opt->a, type);
    p->is_constant[p->relation.schema.n] = is_constant;
    p->relation.schema.fields[p->relation.schema.n] = (struct sc_field){name, type, true};
    p->node.relation.columns[p->node.n_out] = p->relation.schema.n++;
    p->node.out[p->node.n_out] = (struct sc_attr){p->opt->next_id++, name, type, true};
    return sc_opt_attr(p->opt->a, &p->node.out[p->node.n_out++]);
}

static const struct sc_expr *call(struct projection *p, enum sc_fn fn, const struct sc_expr *l,
                                  const struct sc_expr *r) {
    return l && r ? sc_expr_call2(p->opt->a, fn, l->type, l, r) : NULL;
}

static const struct sc_expr *origin_field(struct projection *p, const struct sc_expr *plain, struct sc_str name) {
    for (uint32_t i = 0; i < plain->type->n_fields; i++)
        if (sc_str_eq(plain->type->fields[i].name, name))
            return sc_expr_field(p->opt->a, plain, i);
    const bool is_id = sc_str_ends(name, SC_STR("row_id"));
    const struct sc_expr *implied =
        hidden(p, sc_str_c(is_id ? SC_DELTA_BASE_ROW_ID : SC_DELTA_DEFAULT_ROW_VERSION), SC_T_LONG, true);
    if (!sc_str_starts(name, SC_STR("row_")))
        return implied;
    if (is_id)
        implied = call(p, SC_F_ADD, implied, origin_field(p, plain, SC_STR("row_index")));
    const char *property = is_id ? "delta.rowTracking.materializedRowIdColumnName"
                                 : "delta.rowTracking.materializedRowCommitVersionColumnName";
    return call(p, SC_F_COALESCE,
                hidden(p, sc_json_get_text(p->state->metadata.properties, property), SC_T_LONG, false), implied);
}

static const struct sc_expr *origin(struct projection *p, struct sc_attr *stored) {
    struct sc_arena *a = p->opt->a;
    const struct sc_type *wanted = stored->type;
    const struct sc_expr **fields = SC_NEW_N(a, const struct sc_expr *, wanted->n_fields);
    const struct sc_expr *plain = (stored->type = sc_origin_type(a, true)) ? sc_opt_attr(a, stored) : NULL;
    for (uint32_t i = 0; i < wanted->n_fields; i++)
        if (!fields || !plain || !(fields[i] = origin_field(p, plain, wanted->fields[i].name)))
            return NULL;
    return sc_expr_call(a, SC_F_NAMED_STRUCT, wanted, fields, wanted->n_fields);
}

static struct sc_error *scan_and_compute(struct sc_run *x, const struct sc_scan_request *request,
                                         const struct delta_set *state, uint32_t computed,
                                         struct sc_scan_reply *reply) {
    const struct sc_logical *from = request->relation;
    const struct sc_expr **exprs = SC_NEW_N(x->a, const struct sc_expr *, from->n_out);
    struct projection *p = SC_NEW(x->a, struct projection);
    if (!exprs || !p)
        return sc_error_no_memory();
    *p = (struct projection){request->opt, state, *from->relation.rel, .node = *from};
    p->node.relation.rel = &p->relation;
    SC_TRY(copy_columns(x->a, &p->relation, &p->is_constant));
    SC_TRY_ALLOC(p->node.out = SC_NEW_N(x->a, struct sc_attr, (size_t)from->n_out + HIDDEN_MAX));
    SC_TRY_ALLOC(p->node.relation.columns = SC_NEW_N(x->a, uint32_t, (size_t)from->n_out + HIDDEN_MAX));
    for (uint32_t i = 0; i < from->n_out; i++) {
        p->node.out[i] = from->out[i];
        p->node.out[i].id = i == computed ? p->opt->next_id++ : from->out[i].id;
        p->node.relation.columns[i] = from->relation.columns[i];
        SC_TRY_ALLOC(exprs[i] = sc_opt_attr(x->a, &p->node.out[i]));
    }
    SC_TRY_ALLOC(
        exprs[computed] =
            state->is_change_feed
                ? call(p, SC_F_COALESCE, hidden(p, SC_STR(SC_DELTA_FILE_CHANGE), SC_T_STRING, true), exprs[computed])
                : origin(p, &p->node.out[computed]));
    struct sc_scan_request wider = *request;
    wider.relation = &p->node;
    SC_TRY(sc_file_set_scan(x, &wider, reply));
    SC_TRY_ALLOC(reply->plan = sc_opt_project(p->opt, reply->plan, exprs, from->out, from->n_out));
    return NULL;
}

struct sc_error *sc_delta_scan(struct sc_run *x, const struct sc_scan_request *request, struct sc_scan_reply *reply) {
    const struct sc_logical *node = request->relation;
    const struct sc_relation *r = node->relation.rel;
    const struct delta_set *state = ((const struct sc_file_set *)r->backing.deferred)->format_state;
    /* Either kind of computed column is the first after the table's own. */
    for (uint32_t i = 0; i < node->n_out && (state->is_change_feed || r->hidden.origin_type); i++)
        if (node->relation.columns[i] == state->metadata.schema.n)
            return scan_and_compute(x, request, state, i, reply);
    return sc_file_set_scan(x, request, reply);
}

#include "private.h"
#include "roles/common/conf/storage.h"
#include "roles/common/formats/options/options.h"
#include "roles/driver/compiler/logical.h"
#include "roles/driver/tables/iceberg/read_options.h"

#define ASSUMED_ROWS 1000 /* at least; no rule may take the relation for empty */
#define FILES (SC_INSPECT_DATA | SC_INSPECT_DELETES)

static const struct table_kind {
    const char *name;
    sc_iceberg_columns_of *columns;
    sc_iceberg_list_rows *rows;
    unsigned flags;
} kinds[] = {
    {"snapshots", sc_iceberg_snapshots_columns, sc_iceberg_snapshots_rows},
    {"history", sc_iceberg_history_columns, sc_iceberg_history_rows},
    {"refs", sc_iceberg_refs_columns, sc_iceberg_refs_rows},
    {"metadata_log_entries", sc_iceberg_metadata_log_columns, sc_iceberg_metadata_log_rows},
    {"manifests", sc_iceberg_manifests_columns, sc_iceberg_manifests_rows, SC_INSPECT_SNAPSHOT},
    {"all_manifests", sc_iceberg_manifests_columns, sc_iceberg_manifests_rows, SC_INSPECT_ALL},
    {"files", sc_iceberg_files_columns, sc_iceberg_entries_rows, SC_INSPECT_SNAPSHOT | FILES},
    {"data_files", sc_iceberg_files_columns, sc_iceberg_entries_rows, SC_INSPECT_SNAPSHOT | SC_INSPECT_DATA},
    {"delete_files", sc_iceberg_files_columns, sc_iceberg_entries_rows, SC_INSPECT_SNAPSHOT | SC_INSPECT_DELETES},
    {"all_files", sc_iceberg_files_columns, sc_iceberg_entries_rows, SC_INSPECT_ALL | FILES},
    {"all_data_files", sc_iceberg_files_columns, sc_iceberg_entries_rows, SC_INSPECT_ALL | SC_INSPECT_DATA},
    {"all_delete_files", sc_iceberg_files_columns, sc_iceberg_entries_rows, SC_INSPECT_ALL | SC_INSPECT_DELETES},
    {"entries", sc_iceberg_entries_columns, sc_iceberg_entries_rows, SC_INSPECT_SNAPSHOT | FILES | SC_INSPECT_DELETED},
    {"all_entries", sc_iceberg_entries_columns, sc_iceberg_entries_rows, SC_INSPECT_ALL | FILES | SC_INSPECT_DELETED},
    {"partitions", sc_iceberg_partitions_columns, sc_iceberg_partitions_rows, SC_INSPECT_SNAPSHOT | FILES},
    {"position_deletes", sc_iceberg_positions_columns, sc_iceberg_positions_rows, SC_INSPECT_SNAPSHOT},
};

struct opened { /* a relation's backing.state */
    const struct table_kind *kind;
    struct sc_iceberg_inspection in; /* of the statement that opened it, which may have ended; without rows */
    struct sc_iceberg_column root;
};

/* ---- scans ---- */

static struct sc_error *choose_columns(struct sc_arena *a, const struct opened *o, const struct sc_logical *node,
                                       struct sc_iceberg_column *ret) {
    *ret = (struct sc_iceberg_column){o->root.spec};
    for (uint32_t i = 0; i < node->n_out; i++) {
        struct sc_iceberg_column *c;
        SC_TRY(sc_iceberg_narrow_column(a, o->root.children.v[node->relation.columns[i]], node->out[i].type, &c));
        SC_TRY_ALLOC(sc_vec_push(a, &ret->children, c));
    }
    return NULL;
}

static struct sc_error *scan(struct sc_run *x, const struct sc_scan_request *request, struct sc_scan_reply *reply) {
    const struct sc_logical *node = request->relation;
    const struct opened *o = (const void *)node->relation.rel->backing.state.p;
    struct sc_iceberg_inspection in = o->in;
    struct sc_iceberg_version *v = &in.table.version;
    struct sc_iceberg_column used;
    in.table.x = x;
    in.table.a = x->a;
    SC_TRY(sc_storage_with_options(x->a, x->reader.storage, v->options, v->n_options, x->r->cancel, &v->storage));
    SC_TRY(choose_columns(x->a, o, node, &used));
    SC_TRY(o->kind->rows(&in));
    in.rows.n = (size_t)SC_MIN((uint64_t)in.rows.n, request->limit);
    return sc_iceberg_plan_rows(&in, &used, node, &reply->plan);
}

static const struct sc_provider provider = {.scan = scan};

/* ---- opening ---- */

static struct sc_error *choose_snapshot(const struct sc_iceberg_table *t, struct opened *o) {
    struct sc_iceberg_point point = {sc_iceberg_head(&t->metadata, SC_STR(SC_ICEBERG_MAIN))};
    if (sc_iceberg_is_travelling(t)) {
        if (o->kind->flags & SC_INSPECT_ALL)
            return SC_ICEBERG_ERR(t, "read", SC_F("%s has all snapshots, so none can be chosen", o->kind->name));
        SC_TRY(sc_iceberg_choose_point(t, &point));
        if (!(o->kind->flags & SC_INSPECT_SNAPSHOT))
            sc_warn(t->x->reader.warner, "Time travel has no effect on the metadata table %s.", t->name);
    }
    o->in.snapshot = o->kind->flags & SC_INSPECT_SNAPSHOT ? point.snapshot : NULL;
    return NULL;
}

/* The relation may outlive the table's options. */
static struct sc_error *detach(struct sc_iceberg_table *t) {
    const struct sc_iceberg_version given = t->version;
    t->table = NULL;
    t->version = (struct sc_iceberg_version){given.path};
    for (uint32_t i = 0; i < given.n_options; i++) {
        const struct sc_option o = {sc_arena_str(t->a, given.options[i].key),
                                    sc_arena_str(t->a, given.options[i].value)};
        if (!o.key.p || !o.value.p)
            return sc_error_no_memory();
        SC_TRY(sc_options_append(t->a, &t->version.options, &t->version.n_options, o.key, o.value));
    }
    return NULL;
}

static struct sc_error *find_kind(const struct sc_iceberg_table *t, const struct table_kind **ret) {
    for (*ret = kinds; *ret < kinds + SC_COUNTOF(kinds); ++*ret)
        if (sc_str_ieqc(t->version.selector, (*ret)->name))
            return NULL;
    return SC_ICEBERG_ERR(t, "read", SC_F("it has no metadata table " SC_STR_FMT, SC_STR_ARG(t->version.selector)));
}

struct sc_error *sc_iceberg_metadata_table(const struct sc_iceberg_table *t, const struct sc_relation **ret) {
    struct sc_relation *r = SC_NEW(t->a, struct sc_relation);
    struct opened *o = SC_NEW(t->a, struct opened);
    if (!o || !(*ret = r))
        return sc_error_no_memory();
    SC_TRY(find_kind(t, &o->kind));
    SC_TRY(sc_iceberg_check_read_options(t, SC_ICEBERG_READ_METADATA));
    o->in = (struct sc_iceberg_inspection){*t, o->kind->flags};
    o->root.spec.cell = SC_CELL_STRUCT;
    SC_TRY(choose_snapshot(t, o));
    SC_TRY(detach(&o->in.table));
    SC_TRY(o->kind->columns(&o->in, &o->root));
    SC_TRY(sc_iceberg_finish_column(t->a, &o->root));
    const struct sc_iceberg_snapshot *s = o->in.snapshot;
    const int64_t n_files = s ? sc_json_get_integer(s->summary, "total-data-files", 0) : 0;
    *r = (struct sc_relation){sc_str_c(t->name),
                              SC_STR(SC_ICEBERG_FORMAT),
                              .schema = {o->root.type->n_fields, (struct sc_field *)(uintptr_t)o->root.type->fields},
                              .analyzed_rows = (uint64_t)SC_MAX(n_files, (int64_t)ASSUMED_ROWS),
                              .backing.provider = &provider,
                              .backing.state = {(const char *)o, sizeof *o},
                              .backing.hash =
                                  sc_hash_bytes(t->version.json.p, t->version.json.n) + (s ? (uint64_t)s->id : 0)};
    return NULL;
}

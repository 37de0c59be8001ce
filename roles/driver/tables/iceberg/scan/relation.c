/* Analysis sees only totals. The manifests are read when the optimizer has found a scan's filters. */
#include "private.h"
#include "roles/common/conf/storage.h"
#include "roles/common/formats/options/options.h"

#define ASSUMED_ROW_BYTES 32u
#define UNUSED_ID 2147483447 /* reserved, and in no file */

/* ---- partitions ---- */

static int by_id(const void *x, const void *y) {
    const int32_t a = (*(const struct sc_iceberg_partition_field *const *)x)->id,
                  b = (*(const struct sc_iceberg_partition_field *const *)y)->id;
    return (a > b) - (a < b);
}

/* Version 1 keeps a dropped field as void, which says nothing of the type that its values had. */
static struct sc_error *add_partition_field(struct sc_arena *a, const struct sc_iceberg_partition_field *f,
                                            struct sc_iceberg_partition_fields *to) {
    struct sc_iceberg_partition_field *merged = SC_NEW(a, struct sc_iceberg_partition_field);
    size_t at = 0;
    while (at < to->n && to->v[at]->id != f->id)
        at++;
    if (!merged || (at == to->n && !sc_vec_push(a, to, f)))
        return sc_error_no_memory();
    *merged = f->transform.kind == SC_TRANSFORM_VOID ? *to->v[at] : *f;
    merged->name = f->name;
    to->v[at] = merged;
    return NULL;
}

struct sc_error *sc_iceberg_partition_type(struct sc_arena *a, const struct sc_iceberg_metadata *m,
                                           struct sc_iceberg_partition_fields *ret_fields, const struct sc_type **ret) {
    *ret_fields = (struct sc_iceberg_partition_fields){0};
    for (size_t i = 0; i < m->specs.n; i++)
        for (size_t k = 0; k < m->specs.v[i]->fields.n; k++) {
            const struct sc_iceberg_partition_field *f = &m->specs.v[i]->fields.v[k];
            if (f->source && sc_iceberg_field_by_id(m->schema, f->source->id))
                SC_TRY(add_partition_field(a, f, ret_fields));
        }
    if (ret_fields->n)
        qsort(ret_fields->v, ret_fields->n, sizeof(void *), by_id);
    struct sc_field *fields = SC_NEW_N(a, struct sc_field, ret_fields->n);
    struct sc_type *type = SC_NEW(a, struct sc_type);
    if (!fields || !type)
        return sc_error_no_memory();
    for (size_t i = 0; i < ret_fields->n; i++)
        fields[i] = (struct sc_field){ret_fields->v[i]->name, sc_iceberg_shown_type(ret_fields->v[i]), true};
    *type = (struct sc_type){SC_T_STRUCT, .n_fields = (uint32_t)ret_fields->n, .fields = fields};
    *ret = type;
    return NULL;
}

bool sc_iceberg_is_constant(const struct sc_iceberg_spec *spec, const struct sc_iceberg_field *column) {
    for (size_t i = 0; i < spec->fields.n && !column->parent->parent; i++)
        if (spec->fields.v[i].transform.kind == SC_TRANSFORM_IDENTITY && spec->fields.v[i].source->id == column->id)
            return true;
    return false;
}

/* ---- opening ---- */

struct sc_error *sc_iceberg_open_set(const struct sc_iceberg_source *source, struct sc_file_set set,
                                     struct sc_relation *r) {
    static const char *const formats[] = {"parquet", "orc", "avro"};
    const struct sc_str format = set.n_files ? sc_iceberg_task_of(set.files[0])->entry->format : sc_str_c(*formats);
    struct sc_file_set *kept = SC_NEW(source->table.a, struct sc_file_set);
    SC_TRY_ALLOC(kept);
    *kept = set;
    kept->read_statistics = sc_iceberg_task_statistics;
    kept->format_state = source;
    for (size_t i = 0; i < SC_COUNTOF(formats); i++)
        kept->format = sc_str_ieqc(format, formats[i]) ? sc_str_c(formats[i]) : kept->format;
    if (!kept->format.n)
        return SC_ICEBERG_LACKS(&source->table, SC_F("files of the format " SC_STR_FMT, SC_STR_ARG(format)));
    r->analyzed_rows = 0;
    return sc_file_set_open(source->table.x, kept, source->table.root, source->options, source->n_options, r);
}

static struct sc_error *add_columns(const struct sc_iceberg_source *source, struct sc_iceberg_rows rows,
                                    struct sc_relation *r) {
    struct sc_arena *a = source->table.a;
    const struct sc_schema own = rows.schema->columns;
    struct sc_map specs = {0};
    bool *is_constant = SC_NEW_N(a, bool, own.n + rows.extra.n);
    r->schema = (struct sc_schema){own.n + rows.extra.n, SC_NEW_N(a, struct sc_field, own.n + rows.extra.n)};
    if (!(r->in_folders = is_constant) || !r->schema.fields)
        return sc_error_no_memory();
    for (size_t i = 0; i < source->manifests.n + rows.tasks.n; i++) {
        const struct sc_iceberg_manifest *m = rows.tasks.n ? NULL : &source->manifests.v[i];
        const struct sc_iceberg_spec *spec =
            m ? sc_iceberg_spec_by_id(&source->table.metadata, m->spec_id) : sc_iceberg_task_of(rows.tasks.v[i])->spec;
        if (!(m && m->content) &&
            !sc_map_put(a, &specs, sc_map_key_u64(&(uint64_t){(uint64_t)spec->id}), (void *)(uintptr_t)spec))
            return sc_error_no_memory();
    }
    for (uint32_t i = 0; i < r->schema.n; i++) {
        r->schema.fields[i] = i < own.n ? own.fields[i] : rows.extra.fields[i - own.n];
        is_constant[i] = i < own.n ? specs.n > 0 : !sc_iceberg_is_computed(r->schema.fields[i].name);
        for (uint32_t k = 0; i < own.n && k < specs.n; k++)
            is_constant[i] &= sc_iceberg_is_constant(specs.entries[k].value, rows.schema->root.children.v[i]);
    }
    return rows.is_internal ? NULL : sc_iceberg_metadata_columns(a, &source->table.metadata, &r->hidden.metadata);
}

/* What a file stores under the name of a computed column must not be taken for it. */
static struct sc_error *map_columns(const struct sc_iceberg_source *source, const struct sc_relation *r,
                                    const struct sc_column_mapping **ret) {
    struct sc_arena *a = source->table.a;
    const uint32_t n = r->schema.n + r->hidden.metadata.n;
    struct sc_column_mapping *root = SC_NEW(a, struct sc_column_mapping);
    struct sc_column_mapping *children = SC_NEW_N(a, struct sc_column_mapping, n);
    if (!root || !children)
        return sc_error_no_memory();
    SC_TRY(sc_iceberg_mapping(a, source->table.name, &source->schema->root, source->names, false, root));
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_str name =
            (i < r->schema.n ? r->schema.fields[i] : r->hidden.metadata.fields[i - r->schema.n]).name;
        children[i] = i < root->n_children ? root->children[i] : (struct sc_column_mapping){name, name, UNUSED_ID};
    }
    root->children = children;
    root->n_children = n;
    *ret = root;
    return NULL;
}

static void add_totals(const struct sc_iceberg_source *source, const struct sc_iceberg_snapshot *snapshot,
                       struct sc_relation *r) {
    for (const struct sc_iceberg_manifest *m = source->manifests.v; m < source->manifests.v + source->manifests.n; m++)
        if (!m->content)
            r->analyzed_rows +=
                (uint64_t)SC_MAX(m->rows[SC_ICEBERG_ADDED], 0) + (uint64_t)SC_MAX(m->rows[SC_ICEBERG_EXISTING], 0);
    const int64_t bytes = sc_json_get_integer(snapshot->summary, "total-files-size", 0);
    r->deferred_bytes = bytes > 0 ? (uint64_t)bytes : r->analyzed_rows * ASSUMED_ROW_BYTES;
}

static struct sc_error *make_source(const struct sc_iceberg_table *t, struct sc_iceberg_rows rows,
                                    struct sc_iceberg_source *ret) {
    static const char *const lenient[] = {"ignoreMissingFiles", "ignoreCorruptFiles"};
    const struct sc_str names = sc_iceberg_property(&t->metadata, SC_ICEBERG_NAME_MAPPING, "[]");
    const struct sc_iceberg_field *lacking = rows.schema->unsupported;
    *ret = (struct sc_iceberg_source){*t, rows.schema};
    ret->table.table = NULL;
    if (lacking)
        return SC_ICEBERG_LACKS(t,
                                SC_F("the type %s of %s", lacking->type_name.p, sc_iceberg_field_path(t->a, lacking)));
    SC_TRY(sc_json_tree_parse(t->a, names, &ret->names));
    if (!ret->names || ret->names->kind != JK_ARRAY)
        return SC_ERR(ICEBERG_METADATA, {"path", t->metadata.path}, {"reason", "its name mapping is not a JSON list"});
    for (const struct sc_option *o = t->version.options; o && o < t->version.options + t->version.n_options; o++)
        if (sc_is_file_system_key(o->key))
            SC_TRY(sc_options_append(t->a, &ret->options, &ret->n_options, o->key, o->value));
    for (size_t i = 0; i < SC_COUNTOF(lenient); i++) /* Iceberg's own reader ignores no file either */
        SC_TRY(sc_options_append(t->a, &ret->options, &ret->n_options, sc_str_c(lenient[i]), SC_STR("false")));
    return sc_iceberg_manifests_of(t, rows.snapshot, &ret->manifests);
}

struct sc_error *sc_iceberg_relation(const struct sc_iceberg_table *t, struct sc_iceberg_rows rows,
                                     struct sc_relation **ret) {
    struct sc_iceberg_source *source = SC_NEW(t->a, struct sc_iceberg_source);
    struct sc_relation *r = SC_NEW(t->a, struct sc_relation);
    struct sc_file_set set = {rows.tasks.v, (uint32_t)rows.tasks.n};
    if (!source || !(*ret = r))
        return sc_error_no_memory();
    const uint64_t identity[] = {sc_hash_bytes(t->root.p, t->root.n), (uint64_t)rows.schema->id,
                                 rows.snapshot ? (uint64_t)rows.snapshot->id : 0,
                                 sc_hash_bytes(rows.tasks.v, rows.tasks.n * sizeof(void *)) *
                                     (rows.tasks.n ? (uint64_t)sc_when(t->x->s->env.clock).of_day : 0)};
    *r = (struct sc_relation){sc_str_c(t->name), .backing.provider = &sc_provider_iceberg,
                              .backing.hash = sc_hash_bytes(identity, sizeof identity) | 1};
    SC_TRY(make_source(t, rows, source));
    SC_TRY(add_columns(source, rows, r));
    SC_TRY(map_columns(source, r, &set.mapping));
    SC_TRY(sc_iceberg_open_set(source, set, r));
    if (source->manifests.n)
        add_totals(source, rows.snapshot, r);
    return NULL;
}

/* ---- the provider's methods ---- */

struct sc_error *sc_iceberg_source_of(struct sc_run *x, const struct sc_relation *r, struct sc_iceberg_source **ret) {
    struct sc_iceberg_source *s = SC_NEW(x->a, struct sc_iceberg_source);
    SC_TRY_ALLOC(*ret = s);
    *s = *(const struct sc_iceberg_source *)sc_iceberg_set_of(r)->format_state;
    s->table.x = x;
    s->table.a = x->a;
    return sc_storage_with_options(x->a, x->reader.storage, s->options, s->n_options, x->r->cancel,
                                   &s->table.version.storage);
}

static bool have_one_format(struct sc_data_files tasks) {
    for (size_t i = 1; i < tasks.n; i++)
        if (!sc_str_ieq(sc_iceberg_task_of(tasks.v[i])->entry->format, sc_iceberg_task_of(tasks.v[0])->entry->format))
            return false;
    return true;
}

/* *ret has the tasks that the request's filters leave. */
static struct sc_error *list_tasks(struct sc_run *x, const struct sc_scan_request *request, struct sc_relation **ret) {
    const struct sc_relation *r = request->relation->relation.rel;
    struct sc_iceberg_source *source;
    struct sc_data_files tasks;
    SC_TRY(sc_iceberg_source_of(x, r, &source));
    SC_TRY(sc_iceberg_prune(source, request, &tasks));
    source->manifests.n = 0;
    SC_TRY_ALLOC(*ret = SC_NEW(x->a, struct sc_relation));
    **ret = *r;
    return sc_iceberg_open_set(source, (struct sc_file_set){tasks.v, (uint32_t)tasks.n, sc_iceberg_set_of(r)->mapping},
                               *ret);
}

struct sc_error *sc_iceberg_estimate(struct sc_run *x, const struct sc_scan_request *request,
                                     const struct sc_relation **ret) {
    struct sc_scan_request *narrower = SC_NEW(x->a, struct sc_scan_request);
    struct sc_logical *node = SC_NEW(x->a, struct sc_logical);
    struct sc_relation *listed;
    if (!narrower || !node)
        return sc_error_no_memory();
    SC_TRY(list_tasks(x, request, &listed));
    const struct sc_file_set *set = sc_iceberg_set_of(listed);
    *node = *request->relation;
    *narrower = *request;
    narrower->relation = node;
    *ret = node->relation.rel = listed;
    return have_one_format((struct sc_data_files){(const struct sc_data_file **)(uintptr_t)set->files, set->n_files})
               ? sc_file_set_estimate(x, narrower, ret)
               : NULL;
}

struct sc_error *sc_iceberg_list(struct sc_run *x, struct sc_hold *hold, const struct sc_relation *r,
                                 const struct sc_relation **ret) {
    const struct sc_logical node = {SC_L_RELATION, .relation = {r}};
    struct sc_relation *listed;
    SC_TRY(list_tasks(x, &(struct sc_scan_request){&node}, &listed));
    return sc_file_set_list(x, hold, listed, ret);
}

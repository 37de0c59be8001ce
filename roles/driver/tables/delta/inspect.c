/* What DESCRIBE and SHOW say of a table. */
#include "base/json_writer.h"
#include "roles/common/conf/security/redact.h"
#include "roles/common/formats/scan/folders.h"
#include "roles/common/plan/table_formats.h"
#include "roles/common/value/text.h"
#include "roles/driver/query/query.h"
#include "table.h"

#define HISTORY_COLUMNS                                                                                      \
    "version BIGINT, timestamp TIMESTAMP_LTZ, userId STRING, userName STRING, operation STRING, "            \
    "operationParameters MAP<STRING, STRING>, job STRUCT<jobId: STRING, jobName: STRING, jobRunId: STRING, " \
    "runId: STRING, jobOwnerId: STRING, triggerType: STRING>, notebook STRUCT<notebookId: STRING>, "         \
    "clusterId STRING, readVersion BIGINT, isolationLevel STRING, isBlindAppend BOOLEAN, "                   \
    "operationMetrics MAP<STRING, STRING>, userMetadata STRING, engineInfo STRING"
#define DETAIL_COLUMNS                                                                                               \
    "format STRING, id STRING, name STRING, description STRING, location STRING, createdAt TIMESTAMP_LTZ, "          \
    "lastModified TIMESTAMP_LTZ, partitionColumns ARRAY<STRING>, clusteringColumns ARRAY<STRING>, numFiles BIGINT, " \
    "sizeInBytes BIGINT, properties MAP<STRING, STRING>, minReaderVersion INT, minWriterVersion INT, "               \
    "tableFeatures ARRAY<STRING>"

/* ---- the definition ---- */

static struct sc_error *add_property(const char *key, const char *value, struct sc_table *t) {
    t->properties[t->n_properties++] = (struct sc_option){sc_str_c(key), sc_str_c(value)};
    return key && value ? NULL : sc_error_no_memory();
}

/* The domain has a list of physical names for each column. They become a dotted name or, without a member, a list. */
static void put_clustering(struct sc_buf *b, const char *member, const struct sc_delta_metadata *m,
                           const struct sc_json_tree *domain) {
    sc_json_open(b, member, '[');
    for (const struct sc_json_tree *column = sc_json_get_first(domain, "clusteringColumns"); column;
         column = column->next) {
        const struct sc_column_mapping *at = &m->columns;
        struct sc_buf name = {0};
        for (const struct sc_json_tree *part = column->first; part; part = part->next) {
            uint32_t i = 0;
            while (i < at->n_children && !sc_str_eq(at->children[i].physical_name, part->text))
                i++;
            if (i == at->n_children)
                break;
            at = &at->children[i];
            if (member)
                sc_put_fmt(&name, "%s" SC_STR_FMT, name.n ? "." : "", SC_STR_ARG(at->name));
            else
                sc_json_str(&name, NULL, at->name);
        }
        if (member) {
            sc_json_nullable(b, NULL, (struct sc_str){(const char *)name.p, name.n});
        } else {
            sc_json_open(b, NULL, '[');
            sc_json_splice(b, &name);
            sc_json_close(b, ']');
        }
        b->failed |= name.failed;
        sc_buf_free(&name);
    }
    sc_json_close(b, ']');
}

static struct sc_error *describe_clustering(struct sc_arena *a, const struct sc_delta_snapshot *s, struct sc_table *t) {
    const struct sc_json_tree *domain;
    struct sc_buf b = {0};
    struct sc_str text;
    SC_TRY(sc_delta_domain(a, s, SC_DELTA_CLUSTERING_DOMAIN, &domain));
    if (!domain)
        return NULL;
    put_clustering(&b, NULL, &s->metadata, domain);
    SC_TRY(sc_buf_finish(&b, a, &text));
    return add_property("clusteringColumns", text.p, t);
}

static struct sc_error *describe_properties(struct sc_arena *a, const struct sc_delta_snapshot *s, struct sc_table *t) {
    const struct sc_delta_metadata *m = &s->metadata;
    const struct sc_json_tree *p = m->properties ? m->properties->first : NULL;
    SC_TRY_ALLOC(t->properties = SC_NEW_N(a, struct sc_option, sc_json_count(p) + m->features.n + 3));
    for (t->n_properties = 0; p; p = p->next)
        if (p->key.p && p->text.p && !sc_str_eqc(p->key, "delta.minReaderVersion") &&
            !sc_str_eqc(p->key, "delta.minWriterVersion"))
            t->properties[t->n_properties++] = (struct sc_option){p->key, p->text};
    for (size_t i = 0; i < m->features.n && sc_json_get(m->protocol.tree, "writerFeatures"); i++)
        SC_TRY(add_property(sc_arena_printf(a, "delta.feature." SC_STR_FMT, SC_STR_ARG(m->features.v[i])), "supported",
                            t));
    SC_TRY(add_property("delta.minReaderVersion", sc_arena_printf(a, "%" PRId64, m->reader_version), t));
    SC_TRY(add_property("delta.minWriterVersion", sc_arena_printf(a, "%" PRId64, m->writer_version), t));
    SC_TRY(describe_clustering(a, s, t));
    qsort(t->properties, t->n_properties, sizeof *t->properties, sc_str_order);
    return NULL;
}

struct sc_error *sc_delta_describe(struct sc_run *x, const struct sc_table *t, struct sc_table *ret) {
    const struct sc_delta_snapshot *snapshot;
    struct sc_delta_table d;
    SC_TRY(sc_delta_table_open(x, t, &d));
    SC_TRY(sc_delta_table_as_of(&d, &snapshot));
    const struct sc_delta_metadata *m = &snapshot->metadata;
    const struct sc_str comment = sc_json_get_text(m->action.tree, "description");
    struct sc_str *names = SC_NEW_N(x->a, struct sc_str, m->n_partition);
    *ret = sc_table_borrow(t);
    ret->path = d.log.root;
    ret->comment = comment.n ? comment : t->comment;
    ret->options = d.options.v;
    ret->n_options = (uint32_t)d.options.n;
    SC_TRY_ALLOC(ret->partition_names.v = names);
    for (ret->partition_names.n = 0; ret->partition_names.n < m->n_partition; ret->partition_names.n++)
        *names++ = m->schema.fields[m->partition[ret->partition_names.n]].name;
    SC_TRY_ALLOC(ret->columns = SC_NEW_N(x->a, struct sc_table_column, m->schema.n));
    for (ret->n_columns = 0; ret->n_columns < m->schema.n; ret->n_columns++) {
        const struct sc_field *f = &m->schema.fields[ret->n_columns];
        ret->columns[ret->n_columns] =
            (struct sc_table_column){f->name, f->type, f->nullable, f->comment, .metadata = f->metadata};
    }
    return describe_properties(x->a, snapshot, ret);
}

/* ---- rows from JSON ---- */

static struct sc_error *to_value(struct sc_arena *a, const struct sc_json_tree *node, const struct sc_type *type,
                                 struct sc_value *ret);

static struct sc_error *to_fields(struct sc_arena *a, const struct sc_json_tree *object, const struct sc_field *fields,
                                  uint32_t n, struct sc_value **ret) {
    SC_TRY_ALLOC(*ret = SC_NEW_N(a, struct sc_value, n));
    for (uint32_t i = 0; i < n; i++)
        SC_TRY(to_value(a, sc_json_member(object, fields[i].name), fields[i].type, &(*ret)[i]));
    return NULL;
}

/* commitInfo is free-form, so what does not fit the type is null. Timestamps are in milliseconds. */
static struct sc_error *to_value(struct sc_arena *a, const struct sc_json_tree *node, const struct sc_type *type,
                                 struct sc_value *ret) {
    struct sc_value *items = NULL;
    *ret = (struct sc_value){.null = !node || node->kind == JK_NULL ||
                                     (type->n_fields && node->kind != (type->id == SC_T_ARRAY ? JK_ARRAY : JK_OBJECT))};
    if (!node || ret->null)
        return NULL;
    if (type->id == SC_T_STRUCT) {
        SC_TRY(to_fields(a, node, type->fields, ret->n_items = type->n_fields, &items));
    } else if (type->n_fields) {
        SC_TRY_ALLOC(items = SC_NEW_N(a, struct sc_value, (size_t)sc_json_count(node->first) * type->n_fields));
        for (const struct sc_json_tree *item = node->first; item; item = item->next) {
            if (type->id == SC_T_MAP)
                items[ret->n_items++].s = item->key;
            SC_TRY(to_value(a, item, type->fields[type->n_fields - 1].type, &items[ret->n_items++]));
        }
    } else if (type->id == SC_T_STRING && !node->text.p) {
        SC_TRY(sc_json_tree_text(a, node, &ret->s));
    } else if (type->id == SC_T_TIMESTAMP) {
        ret->null =
            !node->text.n || !sc_parse_i64(node->text, false, &ret->i) || __builtin_mul_overflow(ret->i, 1000, &ret->i);
    } else if (!node->text.p || !sc_folder_stat(type, node->text, NULL, ret)) {
        ret->null = true;
    }
    ret->items = items;
    return NULL;
}

static struct sc_error *set_columns(struct sc_arena *a, const char *ddl, struct sc_metadata_rows *ret) {
    const struct sc_type *row;
    SC_TRY(sc_parse_schema(a, NULL, sc_str_c(ddl), &row));
    ret->schema = (struct sc_schema){row->n_fields, (struct sc_field *)(uintptr_t)row->fields}; /* not written */
    return NULL;
}

struct sc_error *sc_delta_report(struct sc_run *x, const char *ddl, struct sc_buf *json) {
    struct sc_metadata_rows all = {0};
    const struct sc_json_tree *array;
    struct sc_str text;
    SC_TRY(sc_buf_finish(json, x->a, &text));
    SC_TRY(sc_json_tree_parse(x->a, text, &array));
    SC_TRY(set_columns(x->a, ddl, &all));
    for (const struct sc_json_tree *object = array->first; object; object = object->next) {
        struct sc_value *row;
        SC_TRY(to_fields(x->a, object, all.schema.fields, all.schema.n, &row));
        SC_TRY_ALLOC(sc_vec_push(x->a, &all.rows, row));
    }
    return sc_run_result(x, all.schema, all.rows.v, all.rows.n);
}

/* ---- history ---- */

static struct sc_error *list_history(struct sc_delta_table *d, uint64_t limit, struct sc_metadata_rows *ret) {
    struct sc_arena *a = d->x->a;
    const size_t n = SC_MIN((uint64_t)d->log.commits.n, limit);
    const struct sc_delta_commit *commits = n ? d->log.commits.v + d->log.commits.n - n : NULL;
    const struct sc_json_tree **infos;
    SC_TRY(set_columns(a, HISTORY_COLUMNS, ret));
    SC_TRY(sc_delta_commit_infos(&d->log, commits, n, &infos));
    for (size_t i = n; i-- > 0;) {
        struct sc_value *row;
        SC_TRY(to_fields(a, infos[i], ret->schema.fields, ret->schema.n, &row));
        row[0] = (struct sc_value){.i = commits[i].version};
        row[1].null = false;
        SC_TRY(sc_delta_commit_time(&d->history, &commits[i], infos[i], &row[1].i));
        SC_TRY_ALLOC(sc_vec_push(a, &ret->rows, row));
    }
    return NULL;
}

/* ---- detail ---- */

static void put_metadata(struct sc_arena *a, struct sc_buf *b, const struct sc_delta_metadata *m) {
    sc_json_nullable(b, "id", sc_json_get_text(m->action.tree, "id"));
    sc_json_nullable(b, "description", sc_json_get_text(m->action.tree, "description"));
    sc_json_nullable(b, "createdAt", sc_json_get_text(m->action.tree, "createdTime"));
    sc_json_int(b, "minReaderVersion", m->reader_version);
    sc_json_int(b, "minWriterVersion", m->writer_version);
    sc_json_open(b, "partitionColumns", '[');
    for (uint32_t i = 0; i < m->n_partition; i++)
        sc_json_str(b, NULL, m->schema.fields[m->partition[i]].name);
    sc_json_close(b, ']');
    sc_json_open(b, "tableFeatures", '[');
    for (size_t i = 0; i < m->features.n; i++)
        sc_json_str(b, NULL, m->features.v[i]);
    sc_json_close(b, ']');
    sc_json_open(b, "properties", '{');
    for (const struct sc_json_tree *p = m->properties ? m->properties->first : NULL; p; p = p->next) {
        sc_json_key(b, p->key);
        sc_json_nullable(b, NULL, p->key.p && p->text.p ? sc_redact(a, p->key, p->text) : p->text);
    }
    sc_json_close(b, '}');
}

static struct sc_error *detail_as_json(struct sc_delta_table *d, const struct sc_table *t, struct sc_str *ret) {
    struct sc_arena *a = d->x->a;
    const struct sc_delta_snapshot *s = d->latest;
    const struct sc_delta_commit *commit = sc_delta_find_commit(&d->log, s->version);
    const struct sc_json_tree *domain = NULL;
    struct sc_str location, name = sc_json_get_text(s->metadata.action.tree, "name");
    struct sc_buf b = {0};
    uint64_t bytes = 0;
    SC_TRY(sc_run_location(d->x, d->log.root, &location));
    if (t->schema.n && !sc_names_table_path((struct sc_str[]){t->schema, t->name}, 2))
        SC_TRY_ALLOC((name = sc_str_c(sc_arena_printf(a, SC_CATALOG_NAME "." SC_STR_FMT "." SC_STR_FMT,
                                                      SC_STR_ARG(t->schema), SC_STR_ARG(t->name))))
                         .p);
    SC_TRY(sc_delta_domain(a, s, SC_DELTA_CLUSTERING_DOMAIN, &domain));
    for (uint32_t i = 0; i < s->n_files; i++)
        bytes += s->files[i]->size;
    sc_json_open(&b, NULL, '{');
    sc_json_string(&b, "format", sc_provider_delta.name);
    sc_json_nullable(&b, "name", name);
    sc_json_str(&b, "location", location);
    if (commit)
        sc_json_int(&b, "lastModified", commit->file.mtime_us / 1000);
    sc_json_uint(&b, "numFiles", s->n_files);
    sc_json_uint(&b, "sizeInBytes", bytes);
    put_metadata(a, &b, &s->metadata);
    put_clustering(&b, "clusteringColumns", &s->metadata, domain);
    sc_json_close(&b, '}');
    return sc_buf_finish(&b, a, ret);
}

static struct sc_error *list_detail(struct sc_delta_table *d, const struct sc_table *t, struct sc_metadata_rows *ret) {
    struct sc_arena *a = d->x->a;
    const struct sc_json_tree *detail;
    struct sc_value *row;
    struct sc_str text;
    SC_TRY(set_columns(a, DETAIL_COLUMNS, ret));
    SC_TRY(detail_as_json(d, t, &text));
    SC_TRY(sc_json_tree_parse(a, text, &detail));
    SC_TRY(to_fields(a, detail, ret->schema.fields, ret->schema.n, &row));
    return sc_vec_push(a, &ret->rows, row) ? NULL : sc_error_no_memory();
}

struct sc_error *sc_delta_inspect(struct sc_run *x, const struct sc_table *t, enum sc_metadata_table what,
                                  uint64_t limit, struct sc_metadata_rows *ret) {
    struct sc_delta_table d;
    *ret = (struct sc_metadata_rows){0};
    SC_TRY(sc_delta_table_open(x, t, &d));
    if (d.as_of.version.p || d.as_of.timestamp.p)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "time travel in DESCRIBE HISTORY and DESCRIBE DETAIL"});
    SC_TRY(sc_delta_table_history(&d));
    return what == SC_TABLE_HISTORY ? list_history(&d, limit, ret) : list_detail(&d, t, ret);
}

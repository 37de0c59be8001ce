#include "action_file.h"
#include "roles/common/formats/scan/folders.h"
#include "roles/driver/tables/columns.h"
#include "roles/driver/tables/delta/write/statistics.h"

#define BATCH_ROWS 1024u
#define GROUP_BYTES ((uint64_t)32 << 20)
#define TEXTS "MAP<STRING, STRING>"
#define FILE_FIELDS                                                                                                \
    "path STRING, partitionValues " TEXTS ", size BIGINT, dataChange BOOLEAN, tags " TEXTS                         \
    ", deletionVector STRUCT<storageType STRING, pathOrInlineDv STRING, offset INT, sizeInBytes INT, cardinality " \
    "BIGINT>, baseRowId BIGINT, defaultRowCommitVersion BIGINT"

static const char other_columns[] =
    "remove STRUCT<" FILE_FIELDS ", deletionTimestamp BIGINT, extendedFileMetadata BOOLEAN>, "
    "txn STRUCT<appId STRING, version BIGINT, lastUpdated BIGINT>, "
    "metaData STRUCT<id STRING, name STRING, description STRING, format STRUCT<provider STRING, options " TEXTS
    ">, schemaString STRING, partitionColumns ARRAY<STRING>, configuration " TEXTS ", createdTime BIGINT>, "
    "protocol STRUCT<minReaderVersion INT, minWriterVersion INT, readerFeatures ARRAY<STRING>, writerFeatures "
    "ARRAY<STRING>>, "
    "domainMetadata STRUCT<domain STRING, configuration STRING, removed BOOLEAN>";
static const char v2_columns[] =
    ", checkpointMetadata STRUCT<version BIGINT, tags " TEXTS
    ">, sidecar STRUCT<path STRING, sizeInBytes BIGINT, modificationTime BIGINT, tags " TEXTS ">";

/* ---- the schema ---- */

enum content { VALUES, BOUNDS, COUNTS };

static void put_field_name(struct sc_buf *b, struct sc_str name) {
    if (!b->failed && b->p[b->n - 1] != '<')
        sc_put_u8(b, ',');
    sc_run_put_name(b, name);
}

/* Parquet has no empty structs, so those are left out. */
static void put_struct(struct sc_arena *a, struct sc_buf *b, struct sc_str name, struct sc_delta_columns fields,
                       enum content content) {
    const size_t start = b->n;
    put_field_name(b, name);
    sc_put_fmt(b, " STRUCT<");
    const size_t empty = b->n;
    SC_DELTA_EACH(c, fields) {
        if (sc_delta_is_struct(c)) {
            put_struct(a, b, sc_delta_physical_name(c), c->children, content);
        } else if (content == VALUES || (c->is_indexed && (content == COUNTS || sc_delta_has_bounds(c->type)))) {
            const char *type = content == COUNTS            ? "BIGINT"
                               : sc_type_is_string(c->type) ? "STRING"
                                                            : sc_type_name(a, c->type);
            put_field_name(b, sc_delta_physical_name(c));
            sc_put_fmt(b, " %s", type ? type : "");
            b->failed |= !type;
        }
    }
    if (b->n == empty)
        b->n = start;
    else
        sc_put_fmt(b, "> ");
}

static struct sc_error *make_type(const struct sc_delta_transaction *t, bool is_v2, const struct sc_type **ret) {
    struct sc_buf b = {0};
    struct sc_str text;
    const bool omits_json = sc_str_ieqc(sc_json_get_text(&t->properties, "delta.checkpoint.writeStatsAsJson"), "false");
    const struct sc_str as_struct = sc_json_get_text(&t->properties, "delta.checkpoint.writeStatsAsStruct");
    sc_put_fmt(&b, "add STRUCT<" FILE_FIELDS ", modificationTime BIGINT, clusteringProvider STRING");
    if (!omits_json)
        sc_put_fmt(&b, ", stats STRING");
    if (as_struct.p ? sc_str_ieqc(as_struct, "true") : omits_json) {
        put_struct(t->a, &b, SC_STR("partitionValues_parsed"), t->partition, VALUES);
        sc_put_fmt(&b, ", stats_parsed STRUCT<numRecords BIGINT");
        put_struct(t->a, &b, SC_STR("minValues"), t->row->children, BOUNDS);
        put_struct(t->a, &b, SC_STR("maxValues"), t->row->children, BOUNDS);
        put_struct(t->a, &b, SC_STR("nullCount"), t->row->children, COUNTS);
        sc_put_fmt(&b, "%s> ", t->features & SC_DELTA_BIT(DELETION_VECTORS) ? ", tightBounds BOOLEAN" : "");
    }
    sc_put_fmt(&b, ">, %s%s", other_columns, is_v2 ? v2_columns : "");
    SC_TRY(sc_buf_finish(&b, t->a, &text));
    return sc_parse_schema(t->a, NULL, text, ret);
}

/* ---- rows ---- */

static void put_scalar(struct sc_delta_action_file *f, struct sc_build *b, struct sc_str text) {
    _Alignas(16) unsigned char value[16];
    if (text.p && b->phys == SC_P_STR)
        b->failed |= !(text = sc_arena_str(&f->batch, text)).p;
    if (!text.p || !sc_folder_value(b->type, text, f->zone, value)) {
        sc_build_null(b);
        return;
    }
    void *slot = sc_build_slot(b);
    if (slot)
        memcpy(slot, value, b->size);
}

static void put_value(struct sc_delta_action_file *f, struct sc_build *b, const struct sc_json_tree *node) {
    if (!node || (b->n_child && node->kind != (b->type->id == SC_T_ARRAY ? JK_ARRAY : JK_OBJECT))) {
        sc_build_null(b);
        return;
    }
    if (!b->n_child) {
        put_scalar(f, b, node->text);
        return;
    }
    for (uint32_t i = 0; b->type->id == SC_T_STRUCT && i < b->n_child; i++)
        put_value(f, &b->child[i], sc_json_member(node, b->type->fields[i].name));
    for (const struct sc_json_tree *item = node->first; b->type->id != SC_T_STRUCT && item; item = item->next) {
        if (b->type->id == SC_T_MAP)
            put_scalar(f, b->child, item->key);
        put_value(f, &b->child[b->n_child - 1], item);
    }
    sc_build_close(b);
}

/* A batch for each kind of action, so that the many fields of the other kinds are constants. */
static struct sc_error *flush(struct sc_delta_action_file *f) {
    struct sc_vec *columns = SC_NEW_N(&f->batch, struct sc_vec, f->schema.n);
    SC_TRY_ALLOC(columns);
    for (uint32_t i = 0; i < f->schema.n; i++)
        SC_TRY(sc_vec_null(&f->batch, f->schema.fields[i].type, &columns[i]));
    for (uint32_t i = 0; i < f->schema.n; i++) {
        const struct sc_build *kind = &f->rows.child[i];
        const struct sc_vec nulls = columns[i];
        SC_TRY(sc_build_end(kind, &columns[i]));
        if (kind->n)
            SC_TRY(f->writer->format->put(f->writer, &(struct sc_batch){kind->n, f->schema.n, columns}));
        columns[i] = nulls;
    }
    sc_build_reset(&f->rows);
    sc_arena_reset(&f->batch);
    return NULL;
}

/* Puts three members before those of an add action, for the forms of its values that it may lack. */
static struct sc_error *complete_add(struct sc_delta_action_file *f, struct sc_json_tree *action,
                                     struct sc_json_tree members[3]) {
    const struct sc_json_tree *parsed = sc_json_get(action, "stats_parsed"),
                              *partition = sc_json_get(action, "partitionValues");
    struct sc_str text = sc_json_get_text(action, "stats");
    if (!text.n && parsed)
        SC_TRY(sc_json_tree_text(&f->batch, parsed, &text));
    else if (sc_build_field(f->rows.child, SC_STR("stats_parsed")) < f->rows.child->n_child)
        SC_TRY(sc_json_tree_parse(&f->batch, text, &parsed));
    members[0] = (struct sc_json_tree){JK_STRING, SC_STR("stats"), text, .next = &members[1]};
    members[1] = (struct sc_json_tree){parsed ? parsed->kind : JK_NULL, SC_STR("stats_parsed"),
                                       .first = parsed ? parsed->first : NULL, .next = &members[2]};
    members[2] = (struct sc_json_tree){JK_OBJECT, SC_STR("partitionValues_parsed"),
                                       .first = partition ? partition->first : NULL, .next = action->first};
    action->first = members;
    return NULL;
}

struct sc_error *sc_delta_action_file_put(struct sc_delta_action_file *f, const char *kind,
                                          const struct sc_json_tree *action) {
    struct sc_json_tree unchanged = {JK_FALSE, SC_STR("dataChange"), SC_STR("false"), .next = action->first},
                        members[3];
    struct sc_json_tree column = {JK_OBJECT, sc_str_c(kind), .first = &unchanged};
    const uint32_t i = sc_build_field(&f->rows, column.key);
    if (i == f->schema.n)
        return f->rows.failed ? sc_error_no_memory()
                              : SC_ERR(INTERNAL_ERROR, {"message", "A checkpoint has no column for an action."});
    if (f->rows.child[i].n == BATCH_ROWS)
        SC_TRY(flush(f));
    if (sc_str_eqc(column.key, "add"))
        SC_TRY(complete_add(f, &column, members));
    put_value(f, &f->rows.child[i], &column);
    return NULL;
}

/* ---- the file ---- */

struct sc_error *sc_delta_action_file_create(const struct sc_delta_transaction *t, struct sc_str path, bool is_v2,
                                             struct sc_delta_action_file *ret) {
    const struct sc_reader_env *env = &t->table.log.env;
    struct sc_option *micros = SC_NEW(t->a, struct sc_option);
    const struct sc_type *type;
    *ret = (struct sc_delta_action_file){.zone = t->table.zone,
                                         .env = {env->storage, env->cancel, env->time_zone, GROUP_BYTES}};
    if (!micros || !path.p)
        return sc_error_no_memory();
    *micros = (struct sc_option){SC_STR("spark.sql.parquet.outputTimestampType"), SC_STR("TIMESTAMP_MICROS")};
    SC_TRY(make_type(t, is_v2, &type));
    ret->schema = (struct sc_schema){type->n_fields, (struct sc_field *)(uintptr_t)type->fields}; /* not written */
    SC_TRY(sc_build_init(&ret->rows, &ret->mem, type));
    SC_TRY(env->storage->create(env->storage->self, path, &ret->sink));
    return sc_format_find(SC_STR("parquet"))->create(&ret->env, &ret->schema, micros, 1, ret->sink, &ret->writer);
}

struct sc_error *sc_delta_action_file_commit(struct sc_delta_action_file *f) {
    struct sc_file_writer *writer = f->writer;
    struct sc_sink *sink = f->sink;
    SC_TRY(flush(f));
    f->writer = NULL;
    SC_TRY(writer->format->finish(writer, &f->written));
    f->sink = NULL;
    return f->env.storage->commit(f->env.storage->self, sink, SC_DURABLE);
}

void sc_delta_action_file_close(struct sc_delta_action_file *f) {
    if (f->writer)
        f->writer->format->discard(f->writer);
    f->env.storage->abort(f->env.storage->self, f->sink);
    sc_arena_free(&f->batch);
    sc_arena_free(&f->mem);
}

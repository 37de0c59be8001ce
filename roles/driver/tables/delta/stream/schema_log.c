#include "schema_log.h"

#include "base/json_writer.h"

static void put_properties(struct sc_buf *b, const char *name, const struct sc_json_tree *properties) {
    sc_json_open(b, name, '{');
    for (const struct sc_json_tree *p = properties ? properties->first : NULL; p; p = p->next) {
        sc_json_key(b, p->key);
        sc_json_nullable(b, NULL, p->text);
    }
    sc_json_close(b, '}');
}

/* ---- reading ---- */

static struct sc_error *corrupt(const char *path, const char *problem) {
    return SC_ERR(DELTA_SOURCE_LOG_CORRUPT, {"path", path}, {"detail", problem});
}

/* The entry as the metaData action that it was made from. */
static struct sc_error *restore_action(struct sc_arena *a, const struct sc_json_tree *entry,
                                       struct sc_delta_metadata *m) {
    const struct sc_json_tree *properties = sc_json_get(entry, "tableConfigurations"), *partitioning;
    struct sc_buf b = {0};
    struct sc_str text;
    SC_TRY(sc_json_tree_parse(a, sc_json_get_text(entry, "partitionSchemaJson"), &partitioning));
    if (!sc_json_get(partitioning, "fields"))
        return corrupt(m->action.path, "its partitionSchemaJson is invalid");
    sc_json_open(&b, NULL, '{');
    sc_json_str(&b, "id", sc_json_get_text(entry, "tableId"));
    sc_json_str(&b, "schemaString", sc_json_get_text(entry, "dataSchemaJson"));
    sc_json_open(&b, "partitionColumns", '[');
    for (const struct sc_json_tree *f = sc_json_get_first(partitioning, "fields"); f; f = f->next)
        sc_json_str(&b, NULL, sc_json_get_text(f, "name"));
    sc_json_close(&b, ']');
    put_properties(&b, "configuration", properties ? properties : m->properties);
    sc_json_close(&b, '}');
    SC_TRY(sc_buf_finish(&b, a, &text));
    return sc_json_tree_parse(a, text, &m->action.tree);
}

static struct sc_error *restore_metadata(const struct sc_delta_table *d, const struct sc_json_tree *entry,
                                         const char *path, struct sc_delta_metadata *m) {
    const struct sc_str protocol = sc_json_get_text(entry, "protocolJson");
    m->action.path = path;
    SC_TRY(restore_action(d->x->a, entry, m));
    if (protocol.p) {
        const struct sc_json_tree *action;
        SC_TRY(sc_json_tree_parse(d->x->a, protocol, &action));
        m->protocol = (struct sc_delta_action){sc_json_get(action, "protocol"), path};
    }
    struct sc_error *e = sc_delta_metadata_parse(d->x->a, &d->log, m);
    return e && e->cls == SC_E_DELTA_LOG_CORRUPT
               ? sc_error_because(corrupt(path, "its schema or protocol is invalid"), e)
               : e;
}

static struct sc_error *parse_entry(const struct sc_delta_table *d, const char *path, struct sc_str text,
                                    struct sc_delta_schema_entry *ret) {
    const struct sc_json_tree *entry;
    SC_TRY(sc_json_tree_parse(d->x->a, text, &entry));
    const struct sc_str id = sc_json_get_text(entry, "tableId");
    const struct sc_str expected = sc_json_get_text(ret->metadata.action.tree, "id");
    ret->version = sc_json_get_integer(entry, "deltaCommitVersion", -1);
    ret->previous = sc_json_get_integer(entry, "previousMetadataSeqNum", ret->number - 1);
    ret->source = sc_json_get_text(entry, "sourceMetadataPath");
    if (!id.n || !ret->source.p || !sc_json_get_text(entry, "dataSchemaJson").p ||
        !sc_json_get_text(entry, "partitionSchemaJson").p)
        return corrupt(path, "it is not a complete JSON object");
    if (ret->version < 0 || ret->version > SC_DELTA_VERSION_MAX || ret->previous < -1 || ret->previous >= ret->number)
        return corrupt(path, "its deltaCommitVersion or previousMetadataSeqNum is invalid");
    if (!sc_str_eq(id, expected))
        return SC_ERR(DELTA_SOURCE_LOG_TABLE, {"path", path}, {"name", SC_F(SC_STR_FMT, SC_STR_ARG(expected))},
                      {"detail", SC_F(SC_STR_FMT, SC_STR_ARG(id))});
    return restore_metadata(d, entry, path, &ret->metadata);
}

struct sc_error *sc_delta_read_schema_entry(const struct sc_delta_schema_log *log, const struct sc_delta_table *d,
                                            const struct sc_delta_metadata *table, int64_t number,
                                            struct sc_delta_schema_entry *ret) {
    struct sc_str text;
    *ret = (struct sc_delta_schema_entry){-1, -1};
    if (number == SC_DELTA_NEWEST_ENTRY)
        SC_TRY(sc_delta_newest_schema_file(log, d->x->a, &number));
    if (number < 0)
        return NULL;
    const char *path = sc_arena_printf(d->x->a, SC_STR_FMT "/%" PRId64, SC_STR_ARG(log->directory), number);
    SC_TRY_ALLOC(path);
    if (number > SC_DELTA_VERSION_MAX)
        return corrupt(path, "its number is too large");
    SC_TRY(sc_delta_read_schema_file(log, d->x, number, path, &text));
    *ret = (struct sc_delta_schema_entry){number, .metadata = *table};
    return parse_entry(d, path, text, ret);
}

/* ---- writing ---- */

static struct sc_error *partition_schema(struct sc_arena *a, const struct sc_delta_metadata *m,
                                         const struct sc_json_tree *schema, struct sc_str *ret) {
    struct sc_json_tree fields = {JK_ARRAY, SC_STR("fields")}, **link = &fields.first;
    struct sc_json_tree type = {JK_STRING, SC_STR("type"), SC_STR("struct"), .next = &fields};
    for (uint32_t i = 0; i < m->n_partition; i++, link = &(*link)->next) {
        const struct sc_json_tree *field = sc_json_get_first(schema, "fields");
        for (uint32_t skipped = 0; skipped < m->partition[i]; skipped++)
            field = field->next;
        SC_TRY_ALLOC(*link = SC_NEW(a, struct sc_json_tree));
        **link = (struct sc_json_tree){JK_OBJECT, .first = field->first};
    }
    return sc_json_tree_text(a, &(struct sc_json_tree){JK_OBJECT, .first = &type}, ret);
}

struct entry_texts {
    struct sc_str schema, partitioning, protocol;
};

static struct sc_error *make_texts(struct sc_arena *a, const struct sc_delta_metadata *m, struct entry_texts *ret) {
    struct sc_json_tree protocol = {JK_OBJECT, SC_STR("protocol"), .first = m->protocol.tree->first};
    const struct sc_json_tree *schema;
    SC_TRY(sc_json_tree_parse(a, sc_json_get_text(m->action.tree, "schemaString"), &schema));
    SC_TRY(sc_json_tree_text(a, schema, &ret->schema));
    SC_TRY(partition_schema(a, m, schema, &ret->partitioning));
    return sc_json_tree_text(a, &(struct sc_json_tree){JK_OBJECT, .first = &protocol}, &ret->protocol);
}

struct sc_error *sc_delta_write_schema_entry(const struct sc_delta_schema_log *log, struct sc_arena *a,
                                             const struct sc_delta_schema_entry *entry) {
    const struct sc_delta_metadata *m = &entry->metadata;
    struct entry_texts texts;
    struct sc_str json;
    struct sc_buf b = {0};
    SC_TRY(make_texts(a, m, &texts));
    sc_json_open(&b, NULL, '{');
    sc_json_str(&b, "tableId", sc_json_get_text(m->action.tree, "id"));
    sc_json_int(&b, "deltaCommitVersion", entry->version);
    sc_json_str(&b, "dataSchemaJson", texts.schema);
    sc_json_str(&b, "partitionSchemaJson", texts.partitioning);
    sc_json_str(&b, "sourceMetadataPath", entry->source);
    put_properties(&b, "tableConfigurations", m->properties);
    sc_json_str(&b, "protocolJson", texts.protocol);
    if (entry->previous != entry->number - 1)
        sc_json_int(&b, "previousMetadataSeqNum", entry->previous);
    sc_json_close(&b, '}');
    SC_TRY(sc_buf_finish(&b, a, &json));
    return sc_delta_write_schema_file(log, entry->number, json);
}

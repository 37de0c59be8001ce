#include "settings.h"

#include "roles/common/serde/forms.h"

#define INT96_AS_TIMESTAMP "spark.sql.parquet.int96AsTimestamp"

struct inference {
    bool binary_as_string, infers_ntz, nanos_as_long, unknown_as_void, ignores_variant, int96_as_timestamp;
};

static bool is_off(const struct sc_option *options, uint32_t n_options, const char *key) {
    const struct sc_option *o = sc_option_find(options, n_options, key);
    return o && sc_str_ieqc(o->value, "false");
}

bool sc_pq_skips_data(const struct sc_option *options, uint32_t n_options) {
    return !is_off(options, n_options, "spark.sql.parquet.filterPushdown");
}

bool sc_pq_nulls_missing_structs(const struct sc_option *options, uint32_t n_options) {
    return sc_option_is_on(options, n_options, "spark.sql.legacy.parquet.returnNullStructIfAllFieldsMissing");
}

static struct inference read_inference(const struct sc_option *o, uint32_t n) {
    return (struct inference){
        .binary_as_string = sc_option_is_on(o, n, "spark.sql.parquet.binaryAsString"),
        .infers_ntz = !is_off(o, n, "spark.sql.parquet.inferTimestampNTZ.enabled"),
        .nanos_as_long = sc_option_is_on(o, n, "spark.sql.legacy.parquet.nanosAsLong"),
        .unknown_as_void = sc_option_is_on(o, n, "spark.sql.parquet.reader.respectUnknownTypeAnnotation.enabled"),
        .ignores_variant = sc_option_is_on(o, n, "spark.sql.parquet.ignoreVariantAnnotation"),
        .int96_as_timestamp = !is_off(o, n, INT96_AS_TIMESTAMP),
    };
}

/* Gives the node the annotation that the settings make it stand for; true if that is another one. */
static bool reannotate(const struct inference *how, struct sc_pq_node *n) {
    bool is_timestamp = n->logical == SC_PQ_TIMESTAMP;
    if ((is_timestamp && n->unit == SC_PQ_NANOS && how->nanos_as_long) ||
        (n->logical == SC_PQ_NULL && !how->unknown_as_void) || (n->logical == SC_PQ_VARIANT && how->ignores_variant))
        n->logical = SC_PQ_PLAIN_TYPE;
    else if (is_timestamp && !n->utc && !how->infers_ntz)
        n->utc = true;
    else if (n->is_leaf && n->type == SC_PQ_BYTE_ARRAY && n->logical == SC_PQ_PLAIN_TYPE && how->binary_as_string)
        n->logical = SC_PQ_STRING;
    else
        return false;
    return true;
}

static struct sc_error *refuse_int96(struct sc_str path, struct sc_str column) {
    return SC_ERR(
        FORMAT_UNSUPPORTED, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(path))},
        {"feature", SC_F("INT96 in column " SC_STR_FMT " (set " INT96_AS_TIMESTAMP " to true to read it as TIMESTAMP)",
                         SC_STR_ARG(column))});
}

struct sc_error *sc_pq_infer_schema(struct sc_arena *a, const struct sc_pq_meta *m, struct sc_str path,
                                    const struct sc_option *options, uint32_t n_options, struct sc_schema *ret) {
    *ret = m->schema;
    if (m->spark.n)
        return NULL;
    const struct inference how = read_inference(options, n_options);
    struct sc_pq_meta view = *m; /* the footer is shared by sessions with other settings */
    view.nodes = SC_NEW_N(a, struct sc_pq_node, m->n_nodes);
    ret->fields = SC_NEW_N(a, struct sc_field, m->schema.n);
    if (!view.nodes || !ret->fields)
        return sc_error_no_memory();
    memcpy(view.nodes, m->nodes, m->n_nodes * sizeof *view.nodes);
    for (uint32_t i = 0; i < ret->n; i++) {
        uint32_t top = m->columns[i];
        bool changed = false;
        ret->fields[i] = m->schema.fields[i];
        for (uint32_t node = top; node < m->nodes[top].next; node++) {
            if (m->nodes[node].is_leaf && m->nodes[node].type == SC_PQ_INT96 && !how.int96_as_timestamp)
                return refuse_int96(path, ret->fields[i].name);
            changed |= reannotate(&how, &view.nodes[node]);
        }
        if (changed)
            SC_TRY(sc_pq_type_of(a, &view, top, &ret->fields[i].type));
    }
    return NULL;
}

#include "data_file.h"

#include <errno.h>
#include "roles/common/column/json.h"
#include "roles/common/serde/forms.h"

enum { HAS_NULLS = 1, HAS_BOUNDS = 2 };

static bool have_same_shape(const struct sc_field *a, const struct sc_field *b, uint32_t n) {
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_type *x = a[i].type, *y = b[i].type;
        if (sc_type_is_string(x) && sc_type_is_string(y))
            continue;
        if (x->id != y->id || x->n_fields != y->n_fields ||
            !(x->n_fields ? have_same_shape(x->fields, y->fields, x->n_fields) : sc_type_eq(x, y)))
            return false;
    }
    return true;
}

struct sc_error *sc_data_file_schema(struct sc_arena *a, const struct sc_schema *rows, struct sc_str json,
                                     const struct sc_schema **ret) {
    *ret = NULL;
    if (!json.n)
        return NULL;
    struct sc_schema *schema = SC_NEW(a, struct sc_schema);
    SC_TRY_ALLOC(*ret = schema);
    errno = 0; /* the parser does not say why it fails */
    if (sc_schema_from_json(a, json, schema) && schema->n == rows->n &&
        have_same_shape(schema->fields, rows->fields, rows->n))
        return NULL;
    if (errno == ENOMEM)
        return sc_error_no_memory();
    return SC_ERR(INVALID_ARGUMENT, {"what", "The schema of data files"}, {"reason", "it is not that of the rows"});
}

static void put_bound(struct sc_buf *b, enum sc_phys phys, const struct sc_value *v) {
    if (phys == SC_P_STR) {
        sc_put_str(b, sc_str_sub(v->s, 0, SC_DATA_FILE_BOUND_BYTES));
    } else if (phys == SC_P_F32 || phys == SC_P_F64) {
        sc_put_f64(b, v->f);
    } else if (phys == SC_P_I128) {
        sc_put_svarint(b, (int64_t)(v->i128 >> 64));
        sc_put_u64(b, (uint64_t)v->i128);
    } else {
        sc_put_svarint(b, v->i);
    }
}

static void get_bound(struct sc_reader *r, enum sc_phys phys, struct sc_value *ret) {
    if (phys == SC_P_STR) {
        ret->s = sc_get_str(r);
    } else if (phys == SC_P_F32 || phys == SC_P_F64) {
        ret->f = sc_get_f64(r);
    } else if (phys == SC_P_I128) {
        ret->i128 = sc_get_svarint(r) * ((sc_i128)1 << 64);
        ret->i128 += sc_get_u64(r);
    } else {
        ret->i = sc_get_svarint(r);
    }
}

void sc_data_file_put_statistics(struct sc_buf *b, const struct sc_type *type, const struct sc_col_stats *stats) {
    sc_put_u8(b, (uint8_t)((stats->has_nulls ? HAS_NULLS : 0) | (stats->has_minmax ? HAS_BOUNDS : 0)));
    sc_put_varint(b, stats->nulls);
    if (!stats->has_minmax)
        return;
    put_bound(b, sc_phys_of(type), &stats->min);
    put_bound(b, sc_phys_of(type), &stats->max);
}

struct sc_col_stats sc_data_file_get_statistics(struct sc_reader *r, const struct sc_type *type) {
    const uint8_t flags = sc_get_u8(r);
    struct sc_col_stats stats = {
        .has_minmax = flags & HAS_BOUNDS, .has_nulls = flags & HAS_NULLS, .nulls = sc_get_varint(r)};
    if (stats.has_minmax) {
        get_bound(r, sc_phys_of(type), &stats.min);
        get_bound(r, sc_phys_of(type), &stats.max);
    }
    return r->failed ? (struct sc_col_stats){0} : stats;
}

void sc_data_file_put_metrics(struct sc_buf *b, const struct sc_type *type, const struct sc_field_metrics *metrics) {
    sc_data_file_put_statistics(b, type, &metrics->stats);
    sc_put_varint(b, metrics->nans);
    sc_put_varint(b, metrics->bytes);
}

struct sc_field_metrics sc_data_file_get_metrics(struct sc_reader *r, const struct sc_type *type) {
    struct sc_field_metrics metrics = {.stats = sc_data_file_get_statistics(r, type)};
    metrics.nans = sc_get_varint(r);
    metrics.bytes = sc_get_varint(r);
    return r->failed ? (struct sc_field_metrics){0} : metrics;
}

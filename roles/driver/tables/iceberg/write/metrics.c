/* The counts and bounds of a new data file, as far as the properties write.metadata.metrics.* want them. */
#include "base/utf8.h"
#include "private.h"
#include "roles/common/formats/snapshot/data_file.h"
#include "roles/common/formats/snapshot/single_value.h"
#include "roles/common/value/text.h"

#define INFERRED_COLUMNS 100
#define DEFAULT_LENGTH 16
#define CODE_POINT_MAX 0x10ffffu
#define FULL_LENGTH (SC_DATA_FILE_BOUND_BYTES / 4 - 1) /* characters that a reported prefix surely exceeds */

enum map { SIZES, VALUES, NULLS, NANS, LOWER, UPPER, MAPS };

struct collector {
    const struct sc_iceberg_table *t;
    struct sc_reader reported;
    const struct sc_col_stats *columns; /* in place of `reported`; may be NULL */
    int64_t rows, n_inferred_left;
    struct sc_buf maps[MAPS], bound;
    int64_t counts[MAPS]; /* of their items */
};

/* Of bounds, in characters or bytes; 0: only counts; negative: no metrics. */
static int64_t length_of(struct collector *c, const struct sc_iceberg_field *f) {
    const struct sc_iceberg_metadata *m = &c->t->metadata;
    const char *path = sc_iceberg_field_path(c->t->a, f);
    struct sc_str mode = sc_iceberg_property(m, SC_F("write.metadata.metrics.column.%s", path ? path : ""), NULL);
    int64_t length;
    mode = mode.p ? mode : sc_iceberg_property(m, "write.metadata.metrics.default", NULL);
    const bool is_inferred = c->n_inferred_left-- > 0;
    if (!mode.p)
        return is_inferred ? DEFAULT_LENGTH : -1;
    if (sc_str_ieqc(mode, "none") || sc_str_ieqc(mode, "counts"))
        return sc_str_ieqc(mode, "none") ? -1 : 0;
    const bool has_length =
        sc_parse_i64(sc_str_sub(mode, strlen("truncate("), mode.n ? mode.n - 1 : 0), false, &length) && length > 0;
    return sc_str_ieqc(mode, "full") ? FULL_LENGTH : has_length ? SC_MIN(length, FULL_LENGTH) : DEFAULT_LENGTH;
}

/* ---- cutting strings ---- */

/* False if the prefix is not UTF-8. */
static bool cut(struct sc_str *s, int64_t length, bool is_text) {
    size_t n = 0;
    for (; length && n < s->n; length--) {
        const size_t more = is_text ? sc_utf8_char(sc_str_sub(*s, n, s->n)) : 1;
        if (!more)
            return false;
        n += more;
    }
    s->n = n;
    return true;
}

/* The least string that is above all with this prefix, and not longer. False if there is none. */
static bool put_successor(struct sc_buf *b, struct sc_str prefix, bool is_text) {
    while (prefix.n) {
        size_t n = 1;
        while (is_text && (prefix.p[prefix.n - n] & 0xc0) == 0x80)
            n++;
        prefix.n -= n;
        uint32_t c = (uint8_t)prefix.p[prefix.n] & (n > 1 ? 0x7fu >> n : 0xffu);
        for (size_t i = 1; i < n; i++)
            c = c << 6 | ((uint8_t)prefix.p[prefix.n + i] & 0x3fu);
        if (c == (is_text ? CODE_POINT_MAX : UINT8_MAX))
            continue;
        sc_put_bytes(b, prefix.p, prefix.n);
        if (is_text)
            sc_utf8_put(b, c == 0xd7ff ? 0xe000 : c + 1);
        else
            sc_put_u8(b, (uint8_t)(c + 1));
        return true;
    }
    return false;
}

/* ---- maps ---- */

static void put_count(struct sc_buf *map, int32_t id, int64_t count) {
    sc_put_svarint(map, id);
    sc_put_svarint(map, count);
}

static void put_bound(struct collector *c, enum map which, const struct sc_iceberg_field *f, struct sc_value v,
                      int64_t length) {
    const bool is_text = f->type->id == SC_T_STRING && !sc_iceberg_is_uuid(f);
    const bool is_cut = is_text || (f->type->id == SC_T_BINARY && !sc_iceberg_fixed_size(f));
    const size_t whole = sc_phys_of(f->type) == SC_P_STR ? v.s.n : 0;
    c->bound.n = 0;
    if (is_cut ? !cut(&v.s, length, is_text) : whole >= SC_DATA_FILE_BOUND_BYTES)
        return;
    if (which == LOWER || !is_cut || v.s.n == whole)
        sc_single_value_encode(&c->bound, f->type, &v);
    else if (!put_successor(&c->bound, v.s, is_text))
        return;
    put_count(&c->maps[which], f->id, (int64_t)c->bound.n);
    sc_put_bytes(&c->maps[which], c->bound.p, c->bound.n);
    c->counts[which]++;
}

static void add_count(struct collector *c, enum map which, const struct sc_iceberg_field *f, uint64_t count) {
    put_count(&c->maps[which], f->id, (int64_t)count);
    c->counts[which]++;
}

/* `known` has the statistics of f if it is a column of an existing file. */
static void collect(struct collector *c, const struct sc_iceberg_field *f, struct sc_col_stats known) {
    for (size_t i = 0; f->type->id == SC_T_STRUCT && i < f->children.n; i++)
        collect(c, f->children.v[i], c->columns && !f->parent ? c->columns[i] : (struct sc_col_stats){0});
    if (f->type->id == SC_T_STRUCT)
        return;
    const struct sc_field_metrics m =
        c->columns ? (struct sc_field_metrics){known} : sc_data_file_get_metrics(&c->reported, f->type);
    const int64_t length = length_of(c, f);
    if (length < 0 || f->children.n || !m.stats.has_nulls || f->type->id == SC_T_VOID)
        return;
    if (!c->columns)
        add_count(c, SIZES, f, m.bytes);
    add_count(c, VALUES, f, (uint64_t)c->rows);
    add_count(c, NULLS, f, m.stats.nulls);
    if (!c->columns && (f->type->id == SC_T_FLOAT || f->type->id == SC_T_DOUBLE))
        add_count(c, NANS, f, m.nans);
    if (length && m.stats.has_minmax) {
        put_bound(c, LOWER, f, m.stats.min, length);
        put_bound(c, UPPER, f, m.stats.max, length);
    }
}

static struct sc_error *take(const struct sc_iceberg_table *t, struct sc_str reported,
                             const struct sc_col_stats *columns, struct sc_iceberg_entry *e) {
    struct sc_str *const members[MAPS] = {&e->column_sizes, &e->value_counts, &e->null_counts,
                                          &e->nan_counts,   &e->lower_bounds, &e->upper_bounds};
    struct collector c = {t, sc_reader(reported.p, reported.n), columns, e->file.rows,
                          sc_json_get_integer(t->metadata.properties,
                                              "write.metadata.metrics.max-inferred-column-defaults", INFERRED_COLUMNS)};
    struct sc_error *error = NULL;
    collect(&c, &t->metadata.schema->root, (struct sc_col_stats){0});
    for (enum map i = 0; i < MAPS; i++) {
        struct sc_buf b = {.failed = c.maps[i].failed || c.bound.failed};
        if (c.counts[i])
            sc_put_svarint(&b, c.counts[i]);
        sc_put_bytes(&b, c.maps[i].p, c.maps[i].n);
        sc_put_u8(&b, 0);
        error = error ? error : sc_buf_finish(&b, t->a, members[i]);
        sc_buf_free(&b);
        sc_buf_free(&c.maps[i]);
    }
    sc_buf_free(&c.bound);
    return error || !c.reported.failed ? error
                                       : SC_ERR(INTERNAL_ERROR, {"message", "A task reported invalid metrics."});
}

struct sc_error *sc_iceberg_take_metrics(const struct sc_iceberg_table *t, struct sc_str reported,
                                         struct sc_iceberg_entry *e) {
    return take(t, reported, NULL, e);
}

struct sc_error *sc_iceberg_take_statistics(const struct sc_iceberg_table *t, const struct sc_col_stats *columns,
                                            struct sc_iceberg_entry *e) {
    return take(t, SC_STR(""), columns, e);
}

/* The splits of a scan, with what their readers need of the log. */
#include "base/uri.h"
#include "private.h"
#include "roles/common/formats/snapshot/position_deletes.h"
#include "roles/common/serde/forms.h"
#include "roles/common/storage/partition.h"
#include "roles/driver/compiler/excluded.h"
#include "roles/driver/compiler/optimizer/optimizer.h"

#define SPLIT_BYTES ((uint64_t)64 << 20) /* of a file whose row groups are unknown */
#define FILE_SPLITS_MAX ((uint64_t)4096)

struct splitter {
    struct sc_set_scan scan;
    SC_VEC(const struct sc_statistics_column *) keys; /* data columns whose bounds serve runtime filters */
    SC_VEC(uint32_t) key_ordinals;
    struct sc_col_stats *bounds; /* of those, for the file at hand */
    bool has_exact_counts;       /* no file is ignored */
    bool reads_files, reads_origin;
    bool splits_bytes; /* the format has no footer: positions are known only from the start of a file */
    struct sc_logical *node;
};

/* Not '_', so that no value reads as SC_PARTITION_NULL. */
static bool stays_in_partition(unsigned char byte) {
    return byte != '/' && byte != '=' && byte != '%' && byte != '_';
}

static struct sc_error *name_partition(const struct sc_set_scan *s, const struct sc_data_file *file,
                                       struct sc_str *ret) {
    struct sc_buf b = {0};
    for (const struct sc_set_column *c = s->columns; c < s->columns + s->n_columns; c++) {
        if (c->kind != SC_SET_CONSTANT)
            continue;
        const struct sc_str value = sc_data_file_constant(file, &c->statistics);
        if (b.n)
            sc_put_u8(&b, '/');
        sc_uri_put_encoded(&b, s->relation->schema.fields[c->ordinal].name, stays_in_partition);
        sc_put_u8(&b, '=');
        if (value.p)
            sc_uri_put_encoded(&b, value, stays_in_partition);
        else
            sc_put_bytes(&b, SC_PARTITION_NULL, strlen(SC_PARTITION_NULL));
    }
    return sc_buf_finish(&b, s->x->a, ret);
}

static struct sc_error *make_payload(struct splitter *p, const struct sc_data_file *file, struct sc_file_entry entry,
                                     struct sc_str *ret) {
    struct sc_buf bounds = {0}, deletes = {0}, payload = {0};
    SC_TRY(sc_set_scan_statistics(&p->scan, file, p->keys.v, (uint32_t)p->keys.n, p->bounds));
    for (size_t i = 0; i < p->keys.n; i++)
        sc_file_entry_put_bounds(&bounds, p->key_ordinals.v[i], &p->bounds[i]);
    SC_TRY(sc_buf_finish(&bounds, p->scan.scratch, &entry.bounds));
    if (file->position_deletes)
        sc_position_deletes_encode(&deletes, file->position_deletes);
    SC_TRY(sc_buf_finish(&deletes, p->scan.scratch, &entry.position_deletes));
    if (p->splits_bytes && file->rows > 0)
        entry.rows = (uint64_t)file->rows;
    if (file->deleted)
        entry.deleted = *file->deleted;
    if (file->selected)
        entry.selected = *file->selected;
    sc_file_entry_encode(&payload, &entry);
    return sc_buf_finish(&payload, p->scan.x->a, ret);
}

static const struct sc_file_facts *footer_of(const struct splitter *p, uint32_t file) {
    return p->scan.set.footers ? p->scan.set.footers[file] : NULL;
}

static uint32_t count_splits(const struct splitter *p, uint32_t file) {
    if (footer_of(p, file))
        return footer_of(p, file)->n_splits;
    const struct sc_data_file *f = p->scan.set.files[file];
    if (p->splits_bytes && (p->reads_origin || f->deleted || sc_data_file_live_rows(f) < 0))
        return 1;
    return (uint32_t)SC_MIN(f->size / SPLIT_BYTES + 1, FILE_SPLITS_MAX);
}

/* Counted splits have equal shares of the rows, which those that are read do not. */
static bool is_counted(const struct splitter *p, uint32_t file) {
    return !p->reads_files && p->has_exact_counts && !footer_of(p, file) &&
           sc_data_file_live_rows(p->scan.set.files[file]) >= 0 &&
           (!p->scan.request->keeps_layout || count_splits(p, file) == 1);
}

static struct sc_error *add_splits(struct splitter *p, uint32_t number) {
    const struct sc_data_file *file = p->scan.set.files[number];
    const struct sc_file_facts *footer = footer_of(p, number);
    const uint32_t n = count_splits(p, number);
    const uint64_t rows = sc_data_file_estimated_rows(file), share = rows / SC_MAX(n, 1u);
    const uint64_t step = (p->splits_bytes ? file->size / n : share) + 1;
    const struct sc_file_entry entry = {.span = footer ? 0 : step * n, .is_counted = is_counted(p, number)};
    struct sc_str partition, payload;
    SC_TRY(name_partition(&p->scan, file, &partition));
    SC_TRY(make_payload(p, file, entry, &payload));
    for (uint32_t i = 0; i < n; i++) {
        struct sc_split *split = &p->node->relation.splits[p->node->relation.n_splits++];
        *split =
            footer ? footer->splits[i] : (struct sc_split){file->path, step * i,       step,
                                                           file->size, file->mtime_us, .rows = share + (i < rows % n)};
        split->version = SC_VERSION_IMMUTABLE;
        split->partition = partition;
        split->payload = payload;
    }
    return NULL;
}

/* How many of the first files hold the rows that the query reads. */
static uint32_t files_needed(const struct splitter *p) {
    uint64_t left = p->scan.request->limit;
    uint32_t n = 0;
    if (left == SC_SCAN_NO_LIMIT || !p->has_exact_counts)
        return p->scan.set.n_files;
    for (; n < p->scan.set.n_files && left; n++) {
        const int64_t rows = sc_data_file_live_rows(p->scan.set.files[n]);
        left -= rows > 0 ? SC_MIN((uint64_t)rows, left) : 0;
    }
    return n;
}

static struct sc_error *set_up(struct splitter *p) {
    const struct sc_set_scan *s = &p->scan;
    const struct sc_relation *r = s->relation;
    p->splits_bytes = !sc_format_has(r->format, SC_FORMAT_COLUMNAR);
    p->has_exact_counts = !sc_option_is_on(r->options, r->n_options, "ignoreCorruptFiles") &&
                          !sc_option_is_on(r->options, r->n_options, "ignoreMissingFiles");
    for (const struct sc_set_column *c = s->columns; c < s->columns + s->n_columns; c++) {
        p->reads_origin |= c->kind == SC_SET_ORIGIN;
        p->reads_files |= c->kind != SC_SET_CONSTANT;
        if (c->kind != SC_SET_DATA || !sc_file_entry_keeps_bounds(c->statistics.type) ||
            sc_excludes(s->x->env.conf, SC_OPTIMIZE_DATA_SKIPPING))
            continue;
        SC_TRY_ALLOC(sc_vec_push(s->x->a, &p->keys, &c->statistics));
        SC_TRY_ALLOC(sc_vec_push(s->x->a, &p->key_ordinals, c->ordinal));
    }
    SC_TRY_ALLOC(p->bounds = SC_NEW_N(s->x->a, struct sc_col_stats, p->keys.n));
    SC_TRY_ALLOC(p->node = SC_NEW(s->x->a, struct sc_logical));
    *p->node = *s->request->relation;
    return NULL;
}

struct sc_error *sc_file_set_scan(struct sc_run *x, const struct sc_scan_request *request,
                                  struct sc_scan_reply *reply) {
    struct splitter p = {0};
    uint64_t n_splits = 0;
    SC_TRY(sc_set_scan_begin(x, request, &p.scan));
    SC_TRY(set_up(&p));
    const uint32_t n_files = files_needed(&p);
    for (uint32_t i = 0; i < n_files; i++)
        n_splits += count_splits(&p, i);
    if (n_splits > UINT32_MAX)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "a table with more than 4 billion splits"});
    SC_TRY_ALLOC(p.node->relation.splits = SC_NEW_N(x->a, struct sc_split, n_splits));
    p.node->relation.n_splits = 0;
    for (uint32_t i = 0; i < n_files; i++)
        SC_TRY(add_splits(&p, i));
    reply->plan = p.node;
    return NULL;
}

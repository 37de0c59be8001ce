#include "dataset.h"

#include "payload.h"
#include "roles/common/serde/forms.h"
#include "roles/common/native/bound.h"

#define PARTITION_BYTES_MIN 5 /* serialized */
#define COLUMN_BYTES_MIN 4

const char *sc_shard_path(struct sc_arena *a, const char *directory, const struct sc_shard_id *id) {
    return sc_arena_printf(a, "%s/part-%05" PRIu32 "-%" PRIu32 "-%" PRIu32 "-%" PRIu32, directory, id->task, id->stage,
                           id->stage_attempt, id->attempt);
}

/* ---- manifests ---- */

static uint32_t get_small(struct sc_reader *r) {
    uint64_t v = sc_get_varint(r);
    r->failed |= v > UINT32_MAX;
    return (uint32_t)v;
}

static void put_partition(struct sc_buf *b, const struct sc_shard_partition *p) {
    sc_put_varint(b, p->number);
    sc_put_varint(b, p->first);
    sc_put_varint(b, p->count);
    sc_put_varint(b, p->rows);
    sc_put_varint(b, p->bytes);
}

static void get_partition(struct sc_reader *r, struct sc_shard_partition *p) {
    p->number = get_small(r);
    p->first = sc_get_varint(r);
    p->count = sc_get_varint(r);
    p->rows = sc_get_varint(r);
    p->bytes = sc_get_varint(r);
    r->failed |= p->count > UINT64_MAX - p->first;
}

void sc_manifest_encode(struct sc_buf *b, const struct sc_manifest *m) {
    sc_put_varint(b, m->n_partitions);
    for (uint32_t i = 0; i < m->n_partitions; i++)
        put_partition(b, &m->partitions[i]);
    sc_put_varint(b, m->n_columns);
    for (uint32_t i = 0; i < m->n_columns; i++) {
        sc_put_varint(b, m->columns[i].nulls);
        sc_put_u8(b, m->columns[i].has_range);
        sc_put_svarint(b, m->columns[i].min);
        sc_put_svarint(b, m->columns[i].max);
    }
}

struct sc_error *sc_manifest_decode(struct sc_arena *a, struct sc_str bytes, struct sc_manifest *ret) {
    struct sc_reader r = sc_reader(bytes.p, bytes.n);
    ret->n_partitions = (uint32_t)sc_get_count(&r, PARTITION_BYTES_MIN);
    SC_TRY_ALLOC(ret->partitions = SC_NEW_N(a, struct sc_shard_partition, ret->n_partitions));
    for (uint32_t i = 0; i < ret->n_partitions; i++) {
        get_partition(&r, &ret->partitions[i]);
        r.failed |= ret->partitions[i].number >= SC_REPARTITION_MAX;
    }
    ret->n_columns = (uint32_t)sc_get_count(&r, COLUMN_BYTES_MIN);
    SC_TRY_ALLOC(ret->columns = SC_NEW_N(a, struct sc_shard_column, ret->n_columns));
    for (uint32_t i = 0; i < ret->n_columns; i++) {
        ret->columns[i].nulls = sc_get_varint(&r);
        ret->columns[i].has_range = sc_get_u8(&r) != 0;
        ret->columns[i].min = sc_get_svarint(&r);
        ret->columns[i].max = sc_get_svarint(&r);
    }
    if (r.failed || sc_get_left(&r))
        return SC_ERR(PROTOCOL, {"peer", "an executor"}, {"reason", "the manifest of its cached rows is malformed"});
    return NULL;
}

/* ---- splits: `path` is the data, `partition` the rest ---- */

bool sc_dataset_split_pack(struct sc_arena *a, const struct sc_dataset_split *from, struct sc_split *ret) {
    struct sc_buf b = {0};
    sc_put_u8(&b, (uint8_t)from->medium);
    put_partition(&b, &from->partition);
    sc_put_varint(&b, from->executor);
    sc_put_varint(&b, from->shard.stage);
    sc_put_varint(&b, from->shard.stage_attempt);
    sc_put_varint(&b, from->shard.task);
    sc_put_varint(&b, from->shard.attempt);
    *ret = (struct sc_split){
        .path = from->data.n ? from->data : SC_STR(""),
        .file_size = from->partition.bytes,
        .rows = from->partition.rows,
        .number = from->partition.number + 1,
    };
    if (!b.failed)
        ret->partition = sc_arena_str(a, (struct sc_str){(const char *)b.p, b.n});
    sc_buf_free(&b);
    return ret->partition.p != NULL;
}

bool sc_dataset_split_unpack(const struct sc_split *from, struct sc_dataset_split *ret) {
    struct sc_reader r = sc_reader(from->partition.p, from->partition.n);
    uint8_t medium = sc_get_u8(&r);
    *ret = (struct sc_dataset_split){.medium = (enum sc_medium)medium, .data = from->path};
    get_partition(&r, &ret->partition);
    ret->executor = get_small(&r);
    ret->shard.stage = get_small(&r);
    ret->shard.stage_attempt = get_small(&r);
    ret->shard.task = get_small(&r);
    ret->shard.attempt = get_small(&r);
    if (medium == SC_MEDIUM_INLINE && ret->partition.first + ret->partition.count > ret->data.n)
        return false;
    return !r.failed && !sc_get_left(&r) && medium < SC_MEDIUM_COUNT;
}

/* ---- chunks ---- */

struct sc_error *sc_chunk_write(struct sc_buf *out, const struct sc_batch *b, enum sc_block_codec codec) {
    size_t start = out->n;
    sc_put_u32(out, sc_batch_count(b));
    for (uint32_t c = 0; c < b->n_cols; c++)
        sc_put_u32(out, 0);
    if (out->failed)
        return sc_error_no_memory();
    for (uint32_t c = 0; c < b->n_cols; c++) {
        struct sc_batch column = *b;
        size_t from = out->n;
        column.n_cols = 1;
        column.cols = &b->cols[c];
        SC_TRY(sc_block_write(out, &column, codec));
        for (unsigned byte = 0; byte < sizeof(uint32_t); byte++)
            out->p[start + sc_chunk_header_bytes(c) + byte] = (unsigned char)((out->n - from) >> 8 * byte);
    }
    return NULL;
}

/* ---- plans ---- */

bool sc_plan_is_dataset_scan(const struct sc_plan *p) {
    return p->op == SC_OP_SCAN && sc_str_eqc(p->scan.format, SC_DATASET_FORMAT);
}

bool sc_plan_reads_dataset(const struct sc_plan *p) {
    bool reads = sc_plan_is_dataset_scan(p);
    for (uint32_t i = 0; i < p->n_children && !reads; i++)
        reads = sc_plan_reads_dataset(p->children[i]);
    return reads;
}

uint32_t sc_dataset_scan_count(const struct sc_scan *scan, const char *option) {
    const struct sc_option *o = sc_option_find(scan->options, scan->n_options, option);
    uint64_t n = 0;
    for (size_t i = 0; o && i < o->value.n; i++) {
        unsigned digit = (unsigned)(o->value.p[i] - '0');
        n = n * 10 + digit;
        if (digit > 9 || n > UINT32_MAX)
            return 0;
    }
    return (uint32_t)n;
}

const struct sc_plan *sc_plan_morsel_source(const struct sc_plan *p) {
    while (p->op == SC_OP_FILTER || p->op == SC_OP_PROJECT || p->op == SC_OP_GENERATE || p->op == SC_OP_EXPAND ||
           p->op == SC_OP_PYTHON || (p->op == SC_OP_NATIVE && sc_native_of(p->native)->kind == SC_NATIVE_MAP))
        p = p->children[0];
    return p;
}

uint32_t sc_plan_partition_count(const struct sc_plan *p) {
    p = sc_plan_morsel_source(p);
    if (sc_plan_is_dataset_scan(p) || sc_plan_is_payload_scan(p) ||
        (p->op == SC_OP_SCAN && sc_str_eqc(p->scan.format, "range")))
        return sc_dataset_scan_count(&p->scan, SC_DATASET_PARTITIONS);
    if (p->op == SC_OP_RANGE)
        return p->range.partitions;
    return p->op == SC_OP_REPARTITION && !p->repartition.is_implicit ? p->repartition.n : 0;
}

uint32_t sc_plan_morsel_count(const struct sc_plan *p) {
    p = sc_plan_morsel_source(p);
    switch (p->op) {
    case SC_OP_SCAN:
        return p->scan.n_partitions;
    case SC_OP_RANGE:
        return sc_range_morsels(sc_range_count(p->range.start, p->range.end, p->range.step), p->range.partitions);
    case SC_OP_VALUES:
        return sc_values_morsels(p->values.n_rows);
    case SC_OP_REPARTITION:
        return p->repartition.n;
    default:
        return p->is_pinned;
    }
}

bool sc_plan_is_sorted(const struct sc_plan *p) {
    p = sc_plan_morsel_source(p);
    if (p->op == SC_OP_LIMIT)
        return sc_plan_is_sorted(p->children[0]);
    if (sc_plan_is_dataset_scan(p))
        return sc_option_is_on(p->scan.options, p->scan.n_options, SC_DATASET_SORTED);
    return p->op == SC_OP_SORT || p->op == SC_OP_TOPN || (p->op == SC_OP_WINDOW && !p->window.n_partition);
}

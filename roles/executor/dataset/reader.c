#include "reader.h"

#include "base/remote.h"

#define READ_AHEAD_BYTES ((uint64_t)4 << 20) /* a request for each column of each chunk would take far longer */

static struct sc_error *corrupt(const struct sc_chunk_reader *r, const char *reason) {
    struct sc_str where = r->file ? r->split.data : r->name;
    return SC_ERR(FILE_CORRUPT, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(where))}, {"offset", SC_F("%" PRIu64, r->next)},
                  {"reason", reason});
}

static void unpin_from(struct sc_chunk_reader *r, uint32_t first) {
    for (; r->n_pages > first; r->n_pages--) {
        sc_page_unpin(r->pages[r->n_pages - 1], false);
        if (r->shard->on_disk) /* it is clean, so nothing is written; at worst it stays in memory */
            sc_error_free(sc_page_evict(r->pages[r->n_pages - 1]));
    }
}

/* The next chunk probably begins in the page that was read last. */
static void keep_last_page(struct sc_chunk_reader *r) {
    if (r->n_pages < 2)
        return;
    struct sc_page *first = r->pages[0];
    r->pages[0] = r->pages[r->n_pages - 1];
    r->pages[r->n_pages - 1] = first;
    unpin_from(r, 1);
}

static void leave(struct sc_chunk_reader *r) {
    unpin_from(r, 0);
    sc_shard_group_unref(r->group);
    if (r->file)
        r->storage->close(r->storage->self, r->file);
    r->group = NULL;
    r->shard = NULL;
    r->file = NULL;
    r->next = r->end = 0;
    r->ahead.n = 0;
}

static struct sc_error *open_shard(struct sc_chunk_reader *r) {
    const struct sc_shard_partition *p = &r->split.partition;
    r->shard = r->store ? sc_shard_store_find(r->store, &r->split.shard, &r->group) : NULL;
    if (!r->shard)
        return SC_ERR(DATASET_LOST, {"name", SC_F(SC_STR_FMT, SC_STR_ARG(r->name))},
                      {"partition", SC_F("%" PRIu32, p->number)}, {"executor", SC_F("%" PRIu32, r->split.executor)});
    if (r->shard->n_columns != r->n_columns || p->first + p->count > r->shard->chunks.n)
        return corrupt(r, "the partition does not match the stored rows");
    return NULL;
}

struct sc_error *sc_chunk_reader_open(struct sc_chunk_reader *r, const struct sc_split *split) {
    leave(r);
    if (!sc_dataset_split_unpack(split, &r->split))
        return corrupt(r, "the split cannot be decoded");
    if (r->split.medium == SC_MEDIUM_EMPTY)
        return NULL;
    if (r->split.medium == SC_MEDIUM_EXECUTOR)
        SC_TRY(open_shard(r));
    else if (!r->offsets)
        SC_TRY_ALLOC(r->offsets = calloc((size_t)r->n_columns + 1, sizeof *r->offsets));
    if (r->split.medium == SC_MEDIUM_FILE)
        SC_TRY(r->storage->open(r->storage->self, r->split.data, r->cancel, &r->file));
    r->next = r->split.partition.first;
    r->end = r->next + r->split.partition.count;
    return NULL;
}

static bool is_read_ahead(const struct sc_chunk_reader *r, uint64_t offset, uint64_t n) {
    return r->ahead.n && offset >= r->ahead_offset && offset + n <= r->ahead_offset + r->ahead.n;
}

/* For n bytes from the beginning of the current chunk. */
static struct sc_error *read_ahead(struct sc_chunk_reader *r, uint64_t n) {
    if (!r->file || n > READ_AHEAD_BYTES || is_read_ahead(r, r->next, n) ||
        !sc_storage_is_remote(r->storage, r->split.data))
        return NULL;
    const size_t size = (size_t)SC_MIN(READ_AHEAD_BYTES, r->end - r->next);
    r->ahead.n = 0;
    unsigned char *to = sc_buf_reserve(&r->ahead, size);
    SC_TRY_ALLOC(to);
    SC_TRY(r->storage->read(r->storage->self, r->file, r->next, to, size, r->cancel));
    r->ahead.n = size;
    r->ahead_offset = r->next;
    return NULL;
}

/* The range lies within the partition. */
static struct sc_error *read_bytes(struct sc_chunk_reader *r, uint64_t offset, size_t n, struct sc_str *ret) {
    if (!r->file) {
        *ret = (struct sc_str){r->split.data.p + offset, n};
        return NULL;
    }
    if (is_read_ahead(r, offset, n)) {
        *ret = (struct sc_str){(const char *)r->ahead.p + (offset - r->ahead_offset), n};
        return NULL;
    }
    unsigned char *to = sc_buf_reserve(&r->bytes, SC_MAX(n, (size_t)1));
    SC_TRY_ALLOC(to);
    *ret = (struct sc_str){(const char *)to, n};
    return r->storage->read(r->storage->self, r->file, offset, to, n, r->cancel);
}

static struct sc_error *read_header(struct sc_chunk_reader *r, uint32_t *ret_rows) {
    struct sc_str bytes;
    size_t size = sc_chunk_header_bytes(r->n_columns);
    if (size > r->end - r->next)
        return corrupt(r, "a chunk's header is incomplete");
    SC_TRY(read_ahead(r, size));
    SC_TRY(read_bytes(r, r->next, size, &bytes));
    struct sc_reader header = sc_reader(bytes.p, bytes.n);
    *ret_rows = sc_get_u32(&header);
    if (!*ret_rows || *ret_rows > SC_BATCH_ROWS_MAX)
        return corrupt(r, "a chunk has an invalid number of rows");
    r->offsets[0] = r->next + size;
    for (uint32_t c = 0; c < r->n_columns; c++) {
        uint32_t length = sc_get_u32(&header);
        if (length > SC_BLOCK_MAX + SC_BLOCK_HEADER || length > r->end - r->offsets[c])
            return corrupt(r, "a column extends beyond its partition");
        r->offsets[c + 1] = r->offsets[c] + length;
    }
    SC_TRY(read_ahead(r, r->offsets[r->n_columns] - r->next));
    r->next = r->offsets[r->n_columns];
    return NULL;
}

struct sc_error *sc_chunk_reader_next(struct sc_chunk_reader *r, uint32_t *ret_rows) {
    *ret_rows = 0;
    if (r->next == r->end) {
        leave(r);
        return NULL;
    }
    if (!r->shard)
        return read_header(r, ret_rows);
    keep_last_page(r);
    *ret_rows = r->shard->chunks.v[r->next++].rows;
    return NULL;
}

struct sc_error *sc_chunk_reader_column(struct sc_chunk_reader *r, uint32_t column, struct sc_str *ret,
                                        bool *ret_is_resident) {
    uint32_t i = 0;
    *ret_is_resident = false;
    if (!r->shard)
        return read_bytes(r, r->offsets[column], (size_t)(r->offsets[column + 1] - r->offsets[column]), ret);
    const struct sc_stored_block *block = &r->shard->chunks.v[r->next - 1].columns[column];
    while (i < r->n_pages && r->pages[i] != block->page)
        i++;
    if (i == r->n_pages) {
        unpin_from(r, SC_CHUNK_PINS_MAX);
        SC_TRY(sc_page_pin(block->page));
        i = r->n_pages++;
        r->pages[i] = block->page;
    }
    *ret_is_resident = i < SC_CHUNK_PINS_MAX && !sc_page_was_spilled(block->page);
    *ret = (struct sc_str){(const char *)block->page->mem + block->offset, block->length};
    return NULL;
}

void sc_chunk_reader_free(struct sc_chunk_reader *r) {
    leave(r);
    free(r->offsets);
    sc_buf_free(&r->bytes);
    sc_buf_free(&r->ahead);
}

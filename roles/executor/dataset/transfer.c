#include "transfer.h"

#include <errno.h>

#define HEADER_BYTES (7 * sizeof(uint32_t))

/* ---- exporting ---- */

static struct sc_error *put(FILE *to, const void *p, size_t n, const char *path) {
    if (!n || fwrite(p, 1, n, to) == n)
        return NULL;
    return sc_error_io("write", path);
}

static struct sc_error *put_header(FILE *to, struct sc_buf *header, const char *path) {
    struct sc_error *e = header->failed ? sc_error_no_memory() : put(to, header->p, header->n, path);
    sc_buf_free(header);
    return e;
}

static struct sc_error *export_chunk(const struct sc_stored_chunk *chunk, uint32_t n_columns, FILE *to,
                                     const char *path) {
    struct sc_buf header = {0};
    sc_put_u32(&header, chunk->rows);
    for (uint32_t c = 0; c < n_columns; c++)
        sc_put_u32(&header, chunk->columns[c].length);
    SC_TRY(put_header(to, &header, path));
    for (const struct sc_stored_block *b = chunk->columns; b < chunk->columns + n_columns; b++) {
        SC_TRY(sc_page_pin(b->page));
        struct sc_error *e = put(to, b->page->mem + b->offset, b->length, path);
        sc_page_unpin(b->page, false);
        SC_TRY(e);
    }
    return NULL;
}

struct sc_error *sc_shard_export(const struct sc_shard *shard, FILE *to, const char *path,
                                 const struct sc_cancel *cancel) {
    const uint32_t words[] = {shard->id.stage, shard->id.stage_attempt, shard->id.task,           shard->id.attempt,
                              shard->on_disk,  shard->n_columns,        (uint32_t)shard->chunks.n};
    struct sc_buf header = {0};
    for (size_t i = 0; i < SC_COUNTOF(words); i++)
        sc_put_u32(&header, words[i]);
    SC_TRY(put_header(to, &header, path));
    for (size_t i = 0; i < shard->chunks.n; i++) {
        SC_TRY(sc_cancel_check(cancel));
        SC_TRY(export_chunk(&shard->chunks.v[i], shard->n_columns, to, path));
    }
    return NULL;
}

/* ---- importing ---- */

struct import {
    FILE *from;
    const char *path;
    uint64_t left;
    struct sc_shard *shard;
    struct sc_shard_group *group;
    struct sc_page *page; /* pinned */
    size_t page_used;
};

static struct sc_error *corrupt(const struct import *in) {
    return SC_ERR(IO, {"action", "read cached rows from"}, {"path", in->path}, {"reason", "the file is corrupt"});
}

static struct sc_error *get(struct import *in, void *to, size_t n) {
    if (n > in->left || (n && fread(to, 1, n, in->from) != n))
        return corrupt(in);
    in->left -= n;
    return NULL;
}

static struct sc_error *get_word(struct import *in, uint32_t *ret) {
    unsigned char bytes[sizeof *ret];
    SC_TRY(get(in, bytes, sizeof bytes));
    struct sc_reader r = sc_reader(bytes, sizeof bytes);
    *ret = sc_get_u32(&r);
    return NULL;
}

static struct sc_error *close_page(struct import *in) {
    struct sc_page *page = in->page;
    in->page = NULL;
    if (!page)
        return NULL;
    sc_page_unpin(page, true);
    return in->shard->on_disk ? sc_page_evict(page) : NULL;
}

static struct sc_error *import_block(struct import *in, struct sc_stored_block *block) {
    if (block->length > in->left || block->length > SC_BLOCK_MAX + SC_BLOCK_HEADER)
        return corrupt(in);
    if (!in->page || in->page->bytes - in->page_used < block->length) {
        struct sc_page *page;
        SC_TRY(close_page(in));
        SC_TRY(sc_page_new(sc_shard_group_account(in->group), SC_MAX(block->length, 1u), &page));
        if (!sc_vec_push(&in->shard->mem, &in->shard->pages, page)) {
            sc_page_free(page);
            return sc_error_no_memory();
        }
        in->page = page;
        in->page_used = 0;
    }
    block->page = in->page;
    block->offset = (uint32_t)in->page_used;
    in->page_used += block->length;
    return get(in, block->page->mem + block->offset, block->length);
}

static struct sc_error *import_chunk(struct import *in) {
    struct sc_shard *s = in->shard;
    const uint64_t before = in->left;
    if (sc_chunk_header_bytes(s->n_columns) > in->left)
        return corrupt(in);
    struct sc_stored_block *columns;
    uint32_t rows;
    SC_TRY(get_word(in, &rows));
    if (!rows || rows > SC_BATCH_ROWS_MAX)
        return corrupt(in);
    SC_TRY(sc_shard_add_chunk(s, 0, rows, 0, &columns));
    for (uint32_t c = 0; c < s->n_columns; c++)
        SC_TRY(get_word(in, &columns[c].length));
    for (uint32_t c = 0; c < s->n_columns; c++)
        SC_TRY(import_block(in, &columns[c]));
    s->chunks.v[s->chunks.n - 1].bytes = before - in->left;
    return NULL;
}

static struct sc_error *import_shard(struct import *in, struct sc_shard_store *store, const struct sc_cancel *cancel) {
    uint32_t words[HEADER_BYTES / sizeof(uint32_t)];
    for (size_t i = 0; i < SC_COUNTOF(words); i++)
        SC_TRY(get_word(in, &words[i]));
    const struct sc_shard_id id = {words[0], words[1], words[2], words[3]};
    if (sc_shard_store_find(store, &id, &in->group))
        return NULL;
    SC_TRY(sc_shard_store_open(store, id.stage, &in->group));
    SC_TRY(sc_shard_new(in->group, id, words[4] != 0, words[5], &in->shard));
    for (uint32_t i = 0; i < words[6]; i++) {
        SC_TRY(sc_cancel_check(cancel));
        SC_TRY(import_chunk(in));
    }
    SC_TRY(in->left ? corrupt(in) : close_page(in));
    sc_shard_group_add(in->group, in->shard);
    in->shard = NULL;
    return NULL;
}

struct sc_error *sc_shard_import(struct sc_shard_store *store, FILE *from, uint64_t bytes, const char *path,
                                 const struct sc_cancel *cancel) {
    struct import in = {.from = from, .path = path, .left = bytes};
    struct sc_error *e = import_shard(&in, store, cancel);
    sc_shard_free(in.shard);
    sc_shard_group_unref(in.group);
    return e;
}

#include "run.h"

#include "roles/common/shuffle/files.h"

#define WRITE_PIECES 256u
#define WRITE_BYTES ((size_t)256 << 10) /* for more, the kernel takes huge pages, which are slower to come by */

struct piece { /* of a block, within one page */
    struct iovec bytes;
    struct piece *next;
};

struct sc_run_partition {
    struct piece *first, *last;
};

static struct sc_error *add_page(struct sc_shuffle_run *r) {
    SC_TRY_ALLOC(sc_vec_reserve1(&r->arena, &r->pages));
    SC_TRY(sc_page_new(r->mem, SC_PAGE_BYTES, &r->pages.v[r->pages.n]));
    r->pages.n++;
    return NULL;
}

struct sc_error *sc_shuffle_run_add(struct sc_shuffle_run *r, uint32_t partition, const unsigned char *bytes,
                                    size_t n) {
    if (!r->partitions)
        SC_TRY_ALLOC(r->partitions = SC_NEW_N(&r->arena, struct sc_run_partition, r->n_partitions));
    struct sc_run_partition *to = &r->partitions[partition];
    for (size_t k; n; bytes += k, n -= k) {
        const size_t used = r->bytes % SC_PAGE_BYTES;
        struct piece *piece = SC_NEW(&r->arena, struct piece);
        SC_TRY_ALLOC(piece);
        if (!used)
            SC_TRY(add_page(r));
        k = SC_MIN(n, SC_PAGE_BYTES - used);
        piece->bytes = (struct iovec){memcpy(r->pages.v[r->pages.n - 1]->mem + used, bytes, k), k};
        *(to->last ? &to->last->next : &to->first) = piece;
        to->last = piece;
        r->bytes += k;
    }
    return NULL;
}

struct sc_error *sc_shuffle_run_write(const struct sc_shuffle_run *r, int fd, const char *path, uint64_t *sizes) {
    struct iovec pieces[WRITE_PIECES];
    size_t n = 0, bytes = 0;
    for (uint32_t p = 0; r->partitions && p < r->n_partitions; p++) {
        for (const struct piece *piece = r->partitions[p].first; piece; piece = piece->next) {
            sizes[p] += piece->bytes.iov_len;
            pieces[n++] = piece->bytes;
            bytes += piece->bytes.iov_len;
            if (n < WRITE_PIECES && bytes < WRITE_BYTES)
                continue;
            SC_TRY(sc_file_append_pieces(fd, path, pieces, n));
            n = bytes = 0;
        }
    }
    return sc_file_append_pieces(fd, path, pieces, n);
}

void sc_shuffle_run_clear(struct sc_shuffle_run *r) {
    for (size_t i = 0; i < r->pages.n; i++)
        sc_page_free(r->pages.v[i]);
    sc_arena_free(&r->arena);
    *r = (struct sc_shuffle_run){.mem = r->mem, .n_partitions = r->n_partitions};
}

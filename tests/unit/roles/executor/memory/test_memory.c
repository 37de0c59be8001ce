/* Pages, their eviction, tables and rows. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <dirent.h>
#include <pthread.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/rand.h"
#include "roles/executor/memory/rows.h"
#include "roles/executor/memory/spill.h"

static char dir[64];
static const char *dirs[] = {dir, NULL};

static void ok(struct sc_error *e) {
    if (!e) return;
    char text[512];
    sc_error_message(e, text, sizeof text);
    fail_msg("%s", text);
}

static void fails(struct sc_error *e, enum sc_error_class cls) {
    assert_non_null(e);
    assert_int_equal(e->cls, cls);
    sc_error_free(e);
}

static uint32_t files_in_dir(void) {
    uint32_t n = 0;
    DIR *d = opendir(dir);
    for (struct dirent *e; (e = readdir(d));) n += e->d_name[0] != '.';
    closedir(d);
    return n;
}

static void pages_keep_their_content_when_there_are_more_than_fit(void **s) {
    (void)s;
    enum { PAGES = 100 };
    struct sc_memory *m;
    struct sc_pool *p;
    struct sc_page *pages[PAGES];
    ok(sc_memory_new(10 * SC_PAGE_BYTES, &m));
    ok(sc_pool_new(m, dirs, NULL, &p));
    struct sc_account a = {.pool = p};
    for (uint32_t i = 0; i < PAGES; i++) {
        ok(sc_page_new(&a, i % 10 == 3 ? 3 * SC_PAGE_BYTES : 1, &pages[i]));
        assert_int_equal((uintptr_t)pages[i]->mem % SC_PAGE_BYTES, 0);
        memset(pages[i]->mem, (int)i, pages[i]->bytes);
        sc_page_unpin(pages[i], true);
        assert_true(sc_memory_used(m) <= sc_memory_limit(m));
    }
    assert_true(atomic_load(&a.spilled) >= 90 * SC_PAGE_BYTES);
    for (uint32_t round = 0; round < 3; round++)
        for (uint32_t i = 0; i < PAGES; i++) {
            ok(sc_page_pin(pages[i]));
            for (size_t b = 0; b < pages[i]->bytes; b += 4093) assert_int_equal(pages[i]->mem[b], (i + round) & 0xff);
            memset(pages[i]->mem, (int)(i + round + 1), pages[i]->bytes);
            sc_page_unpin(pages[i], true);
        }
    assert_int_equal(files_in_dir(), 0);
    sc_pool_free(p);
    assert_int_equal(sc_memory_used(m), 0);
    sc_memory_free(m);
}

static void an_encrypted_page_keeps_its_content_when_the_disk_is_full(void **s) {
    (void)s;
    struct sc_memory *m;
    struct sc_pool *p;
    struct sc_page *page;
    struct sc_cipher cipher;
    struct rlimit before;
    ok(sc_cipher_init(&cipher, NULL));
    ok(sc_memory_new(10 * SC_PAGE_BYTES, &m));
    sc_memory_encrypt_spills(m, &cipher);
    ok(sc_pool_new(m, dirs, NULL, &p));
    struct sc_account a = {.pool = p};
    ok(sc_page_new(&a, 1, &page));
    memset(page->mem, 7, page->bytes);
    sc_page_unpin(page, true);
    signal(SIGXFSZ, SIG_IGN);
    getrlimit(RLIMIT_FSIZE, &before);
    setrlimit(RLIMIT_FSIZE, &(struct rlimit){4096, before.rlim_max});
    struct sc_error *e = sc_page_evict(page);
    setrlimit(RLIMIT_FSIZE, &before);
    fails(e, SC_E_DISK_FULL);
    ok(sc_page_evict(page));
    ok(sc_page_pin(page));
    for (size_t i = 0; i < page->bytes; i++) assert_int_equal(page->mem[i], 7);
    sc_pool_free(p);
    sc_memory_free(m);
}

static void what_cannot_be_had_is_a_clear_error(void **s) {
    (void)s;
    struct sc_memory *m;
    struct sc_pool *p;
    void *t;
    ok(sc_memory_new(4 * SC_PAGE_BYTES, &m));
    ok(sc_pool_new(m, NULL, NULL, &p));
    struct sc_account a = {.pool = p};
    ok(sc_mem_try_alloc(&a, 5 * SC_PAGE_BYTES, &t));
    assert_null(t);
    fails(sc_mem_alloc(&a, SC_MEM_SLACK + 5 * SC_PAGE_BYTES, &t), SC_E_MEMORY_LIMIT);
    struct sc_page *page;
    struct sc_error *e = NULL;
    for (uint32_t i = 0; i < 4 + SC_MEM_SLACK / SC_PAGE_BYTES && !e; i++) {
        e = sc_page_new(&a, 0, &page);
        if (!e) sc_page_unpin(page, true); /* nowhere to go */
    }
    ok(e);
    fails(sc_page_new(&a, 0, &page), SC_E_MEMORY_LIMIT);
    sc_pool_free(p);

    static const char *const nowhere[] = {"/nonexistent/folder", NULL};
    ok(sc_pool_new(m, nowhere, NULL, &p));
    a = (struct sc_account){.pool = p};
    for (e = NULL; !e;) {
        e = sc_page_new(&a, 0, &page);
        if (!e) sc_page_unpin(page, true);
    }
    fails(e, SC_E_IO);
    sc_pool_free(p);
    sc_memory_free(m);
}

static void spill_pages(struct sc_memory *m, const char *const *folders, uint32_t n, uint32_t *ret_by_folder) {
    struct sc_account a = {0};
    ok(sc_pool_new(m, folders, NULL, &a.pool));
    for (uint32_t i = 0; i < n; i++) {
        struct sc_page *page;
        ok(sc_page_new(&a, 1, &page));
        page->mem[0] = (unsigned char)i;
        sc_page_unpin(page, true);
        ok(sc_page_evict(page));
        ret_by_folder[page->file % 3]++;
        ok(sc_page_pin(page));
        assert_int_equal(page->mem[0], i);
    }
    sc_pool_free(a.pool);
}

static void spills_use_all_folders_in_turn(void **s) {
    (void)s;
    enum { TURN = SC_SPILL_TURN_BYTES / SC_PAGE_BYTES };
    const char *const folders[] = {dir, dir, dir, NULL}, *const one_fails[] = {dir, "/nonexistent/folder", dir, NULL};
    uint32_t large[3] = {0}, small[3] = {0}, around[3] = {0};
    struct sc_memory *m;
    ok(sc_memory_new(100 * SC_PAGE_BYTES, &m));
    spill_pages(m, folders, 3 * TURN, large);
    for (uint32_t i = 0; i < 3; i++) spill_pages(m, folders, 1, small);
    spill_pages(m, one_fails, 2 * TURN, around);
    for (uint32_t i = 0; i < 3; i++) {
        assert_int_equal(large[i], TURN);
        assert_int_equal(small[i], 1);
        assert_int_equal(around[i] > 0, i != 1);
    }
    sc_memory_free(m);
}

struct churn {
    struct sc_pool *pool;
    uint64_t seed;
    struct sc_error *e;
};

static void *churn(void *arg) {
    enum { PAGES = 40 };
    struct churn *c = arg;
    struct sc_account a = {.pool = c->pool};
    struct sc_page *pages[PAGES] = {0};
    struct sc_rand r;
    sc_rand_seed(&r, c->seed);
    for (uint32_t step = 0; step < 2000 && !c->e; step++) {
        uint32_t i = (uint32_t)sc_rand_below(&r, PAGES);
        if (!pages[i]) {
            c->e = sc_page_new(&a, i % 16 ? 0 : 2 * SC_PAGE_BYTES, &pages[i]);
            if (c->e) break;
            *(uint64_t *)(void *)pages[i]->mem = i;
            sc_page_unpin(pages[i], true);
        } else if (sc_rand_below(&r, 4)) {
            c->e = sc_page_pin(pages[i]);
            if (c->e) break;
            assert_int_equal(*(uint64_t *)(void *)pages[i]->mem, i);
            sc_page_unpin(pages[i], false);
        } else {
            sc_page_free(pages[i]);
            pages[i] = NULL;
        }
    }
    for (uint32_t i = 0; i < PAGES; i++) sc_page_free(pages[i]);
    return NULL;
}

static void threads_share_a_limit(void **s) {
    (void)s;
    struct sc_memory *m;
    struct sc_pool *p;
    ok(sc_memory_new(30 * SC_PAGE_BYTES, &m));
    ok(sc_pool_new(m, dirs, NULL, &p));
    struct churn c[4];
    pthread_t t[4];
    for (uint32_t i = 0; i < 4; i++) {
        c[i] = (struct churn){p, i, NULL};
        assert_int_equal(pthread_create(&t[i], NULL, churn, &c[i]), 0);
    }
    for (uint32_t i = 0; i < 4; i++) {
        pthread_join(t[i], NULL);
        ok(c[i].e);
    }
    sc_pool_free(p);
    assert_int_equal(sc_memory_used(m), 0);
    sc_memory_free(m);
}

/* Rows of an integer, a string of any length and a double, some null, read back through pages that went to disk. */
static void rows_come_back_as_they_were(void **s) {
    (void)s;
    enum { BATCH = 1000, BATCHES = 300 };
    struct sc_memory *m;
    struct sc_pool *p;
    struct sc_arena mem = {0};
    ok(sc_memory_new(16 * SC_PAGE_BYTES, &m));
    ok(sc_pool_new(m, dirs, NULL, &p));
    struct sc_account a = {.pool = p};
    const struct sc_type *types[] = {sc_type_of(SC_T_INT), sc_type_of(SC_T_STRING), sc_type_of(SC_T_DOUBLE)};
    const struct sc_layout *l;
    ok(sc_layout_new(&mem, types, NULL, 3, 8, 0, &l));
    struct sc_rows rows;
    ok(sc_rows_init(&rows, l, &a, false));
    int64_t *ints = SC_NEW_N(&mem, int64_t, BATCH); /* wider than the column */
    struct sc_strv *strs = SC_NEW_N(&mem, struct sc_strv, BATCH);
    double *reals = SC_NEW_N(&mem, double, BATCH);
    uint64_t *valid = SC_NEW_N(&mem, uint64_t, SC_BITS_WORDS(BATCH));
    unsigned char **ptrs = SC_NEW_N(&mem, unsigned char *, BATCH);
    char *text = sc_arena_alloc(&mem, 300 * 1024);
    for (int i = 0; i < 300 * 1024; i++) text[i] = (char)(i % 251);
    struct sc_vec v[] = {{.type = types[0], .phys = SC_P_I64, .data = ints}, {.type = types[1], .phys = SC_P_STR, .data = strs, .valid = valid},
                         {.type = types[2], .phys = SC_P_F64, .data = reals}};
    for (int64_t b = 0; b < BATCHES; b++) {
        for (int64_t i = 0; i < BATCH; i++) {
            int64_t k = b * BATCH + i;
            ints[i] = k - 1000;
            reals[i] = (double)k / 4;
            strs[i] = sc_strv_make(text + (k == 77778 ? 0 : k % 200), k == 77778 ? 300 * 1024 : (uint32_t)(k % 50));
            k % 7 ? sc_bit_set(valid, (uint32_t)i) : sc_bit_clear(valid, (uint32_t)i);
        }
        ok(sc_rows_extend(&rows, BATCH, ptrs));
        for (uint32_t c = 0; c < 3; c++) ok(sc_rows_put(&rows, c, &v[c], NULL, BATCH, ptrs));
    }
    sc_rows_seal(&rows);
    for (int pass = 0; pass < 2; pass++) { /* copies have their strings in their own page, which moves */
        struct sc_rows copies;
        struct sc_row_cursor from = {.rows = &rows, .end = rows.n};
        unsigned char *to[BATCH];
        ok(sc_rows_init(&copies, l, &a, false));
        for (uint32_t n = 1; n;) {
            ok(sc_row_cursor_next(&from, BATCH, ptrs, &n));
            ok(sc_rows_copy(&copies, ptrs, n, to));
        }
        sc_rows_seal(&copies);
        sc_rows_free(&rows);
        rows = copies;
        assert_int_equal(rows.n_heap, 1);
    }
    assert_true(atomic_load(&a.spilled) > 0);
    assert_int_equal(rows.n, BATCH * BATCHES);
    struct sc_row_cursor all = {.rows = &rows, .end = rows.n};
    struct sc_vec out = {.type = types[1], .phys = SC_P_STR, .data = strs, .valid = valid}, num = {.type = types[0], .phys = SC_P_I32, .data = ints};
    int64_t k = 0;
    for (uint32_t n;; k += n) {
        ok(sc_row_cursor_next(&all, BATCH, ptrs, &n));
        if (!n) break;
        sc_rows_get(&l->cols[1], ptrs, n, NULL, &out);
        sc_rows_get(&l->cols[0], ptrs, n, NULL, &num);
        for (uint32_t i = 0; i < n; i++) {
            assert_int_equal(((int32_t *)num.data)[i], k + i - 1000);
            assert_int_equal(sc_bit(valid, i), (k + i) % 7 != 0);
            if (!sc_bit(valid, i)) continue;
            uint32_t len = k + i == 77778 ? 300 * 1024 : (uint32_t)((k + i) % 50);
            assert_int_equal(strs[i].n, len);
            assert_memory_equal(sc_strv_ptr(&strs[i]), text + (k + i == 77778 ? 0 : (k + i) % 200), len);
        }
    }
    assert_int_equal(k, BATCH * BATCHES);
    sc_rows_free(&rows);
    sc_pool_free(p);
    sc_memory_free(m);
    sc_arena_free(&mem);
}

struct holder {
    struct sc_memory *m;
    struct sc_account a;
    struct sc_page *page;
};

static void *free_soon(void *arg) {
    struct holder *h = arg;
    usleep(60000);
    sc_page_free(h->page);
    return NULL;
}

/* What one task holds another one waits for, unless it was cancelled. */
static void a_task_waits_for_the_memory_of_others(void **s) {
    (void)s;
    struct sc_memory *m;
    struct sc_pool *p, *q;
    struct sc_cancel cancel = {0};
    void *t;
    ok(sc_memory_new(SC_PAGE_BYTES, &m));
    ok(sc_pool_new(m, NULL, NULL, &p));
    ok(sc_pool_new(m, NULL, &cancel, &q));
    struct holder h = {.m = m, .a = {.pool = p}};
    struct sc_account b = {.pool = q};
    pthread_t id;
    ok(sc_page_new(&h.a, SC_MEM_SLACK, &h.page));
    assert_int_equal(pthread_create(&id, NULL, free_soon, &h), 0);
    ok(sc_mem_alloc(&b, SC_MEM_SLACK, &t));
    pthread_join(id, NULL);
    sc_mem_free(&b, t, SC_MEM_SLACK);
    ok(sc_page_new(&h.a, SC_MEM_SLACK, &h.page));
    sc_cancel_set(&cancel, SC_CANCEL_USER);
    fails(sc_mem_alloc(&b, SC_MEM_SLACK, &t), SC_E_CANCELLED);
    sc_pool_free(p);
    sc_pool_free(q);
    sc_memory_free(m);
}

static void a_cancelled_task_moves_no_more_pages(void **s) {
    (void)s;
    struct sc_memory *m;
    struct sc_pool *p;
    struct sc_page *on_disk, *in_memory, *more;
    struct sc_cancel cancel = {0};
    ok(sc_memory_new(SC_PAGE_BYTES, &m));
    ok(sc_pool_new(m, dirs, &cancel, &p));
    struct sc_account a = {.pool = p};
    ok(sc_page_new(&a, 1, &on_disk));
    sc_page_unpin(on_disk, true);
    ok(sc_page_new(&a, 1, &in_memory));
    sc_page_unpin(in_memory, true);
    sc_cancel_set(&cancel, SC_CANCEL_USER);
    fails(sc_page_new(&a, 1, &more), SC_E_CANCELLED);
    fails(sc_page_pin(on_disk), SC_E_CANCELLED);
    assert_int_equal(atomic_load(&a.spilled), SC_PAGE_BYTES);
    sc_pool_free(p);
    assert_int_equal(sc_memory_used(m), 0);
    sc_memory_free(m);
}

static bool is_resident(void *p) {
    unsigned char page;
    assert_int_equal(mincore(p, 1, &page), 0);
    return page & 1;
}

static void freed_memory_is_used_again_and_then_returned(void **s) {
    (void)s;
    const size_t bytes = 9 * SC_PAGE_BYTES + 8;
    struct sc_memory *m;
    struct sc_pool *p;
    struct sc_page *page;
    void *first, *second;
    ok(sc_memory_new((size_t)1 << 30, &m));
    ok(sc_pool_new(m, NULL, NULL, &p));
    struct sc_account a = {.pool = p};
    ok(sc_mem_alloc_uncleared(&a, bytes, &first));
    memset(first, 1, bytes);
    sc_mem_free(&a, first, bytes);
    ok(sc_page_new(&a, 1, &page));
    assert_ptr_equal(page->mem, first);
    ok(sc_mem_alloc(&a, 2 * bytes, &second)); /* partly in what is cached, and partly beyond it */
    assert_ptr_equal(second, page->mem + SC_PAGE_BYTES);
    for (size_t i = 0; i < 2 * bytes; i += 8) assert_int_equal(((unsigned char *)second)[i], 0);
    memset(page->mem, 2, SC_PAGE_BYTES);
    memset(second, 3, 2 * bytes);
    sc_mem_free(&a, second, 2 * bytes);
    for (int waits = 0; is_resident(second); waits++) {
        assert_true(waits < 3000);
        usleep(20000);
    }
    assert_int_equal(page->mem[SC_PAGE_BYTES - 1], 2);
    sc_pool_free(p);
    assert_int_equal(sc_memory_used(m), 0);
    sc_memory_free(m);
}

static int setup(void **s) {
    (void)s;
    snprintf(dir, sizeof dir, "/tmp/sparkc-test-XXXXXX");
    return mkdtemp(dir) ? 0 : -1;
}
static int teardown(void **s) {
    (void)s;
    return rmdir(dir); /* fails when something was left */
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pages_keep_their_content_when_there_are_more_than_fit),
        cmocka_unit_test(an_encrypted_page_keeps_its_content_when_the_disk_is_full),
        cmocka_unit_test(what_cannot_be_had_is_a_clear_error),
        cmocka_unit_test(spills_use_all_folders_in_turn),
        cmocka_unit_test(threads_share_a_limit),
        cmocka_unit_test(freed_memory_is_used_again_and_then_returned),
        cmocka_unit_test(rows_come_back_as_they_were),
        cmocka_unit_test(a_task_waits_for_the_memory_of_others),
        cmocka_unit_test(a_cancelled_task_moves_no_more_pages),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}

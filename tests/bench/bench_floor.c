/* What TPC-H's queries cost at least with this reader: the time to read, decompress and decode every value of the columns that each
 * of them scans, with no filter and nothing done with the rows; then the bandwidth of main memory. One thread.
 *
 *     bench_floor FOLDER-OF-PARQUET-FILES QUERY.sql… */
#include <stdio.h>
#include <time.h>

#include "roles/common/formats/format.h"
#include "roles/common/formats/parquet/read/pages.h"
#include "roles/common/formats/parquet/read/reader.h"
#include "roles/common/plan/plan.h"
#include "roles/common/storage/storage.h"
#include "roles/driver/dispatch/dispatch.h"
#include "roles/driver/session/session.h"

struct figures {
    double read_ns, pages_ns, scan_ns, packed, plain, values;
};

/* Storage that counts the time spent in reads. */
struct counted {
    struct sc_storage base;
    const struct sc_storage *real;
    double ns, bytes;
};

static struct sc_file_cache *files;
static struct counted storage;
static struct figures sum;
static struct sc_pq_pages pages; /* with buffers that are used again, as a scan's are */
static struct sc_pq_codecs codecs;

static void must(struct sc_error *e) {
    char text[500];
    if (!e) return;
    sc_error_message(e, text, sizeof text);
    fprintf(stderr, "%s\n", text);
    exit(1);
}

static double now_ns(void) {
    struct timespec t;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    return (double)t.tv_sec * 1e9 + (double)t.tv_nsec;
}

static sc_ms clock_ms(void *self) {
    (void)self;
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

static sc_us clock_us(void *self) { return clock_ms(self) * 1000; }

static struct sc_error *counted_read(void *self, struct sc_file *f, uint64_t off, void *buf, size_t n, const struct sc_cancel *cancel) {
    struct counted *c = &storage;
    double begun = now_ns();
    struct sc_error *e = c->real->read(self, f, off, buf, n, cancel);
    c->ns += now_ns() - begun;
    c->bytes += (double)n;
    return e;
}

/* Every page of the scan's columns, decompressed. */
static void load_pages(const struct sc_scan *scan, const struct sc_split *split, const struct sc_reader_env *env) {
    struct sc_table_file *f;
    must(sc_table_file_get(env, sc_split_file(split), sc_pq_load_file, &f));
    const struct sc_pq_meta *m = f->meta;
    pages.env = env;
    pages.file = f;
    pages.codecs = &codecs;
    uint64_t row = 0;
    for (uint32_t g = 0; g < m->n_groups; row += m->groups[g++].rows) {
        if (row < split->off || row - split->off >= split->len) continue;
        for (uint32_t i = 0; i < scan->table.n; i++) {
            const struct sc_pq_chunk *c = &m->groups[g].chunks[m->nodes[m->columns[scan->columns[i]]].leaf];
            sc_pq_pages_start(&pages, c);
            while (pages.pos < pages.end) {
                struct sc_pq_header h;
                struct sc_pq_page page;
                must(sc_pq_pages_header(&pages, &h));
                must(sc_pq_pages_load(&pages, &h, NULL, &page));
            }
            sum.packed += (double)c->len;
            sum.plain += (double)c->plain_bytes;
            sum.values += (double)c->values;
        }
    }
    sc_table_file_put(f);
}

static void scan_all(const struct sc_scan *planned) {
    struct sc_scan scan = *planned;
    struct sc_reader_env env = {.storage = &storage.base, .files = files, .time_zone = "UTC"};
    struct sc_scan_reader *r = NULL;
    scan.n_filters = 0;
    for (uint32_t i = 0; i < scan.n_splits; i++) {
        double begun = now_ns(), read = storage.ns;
        load_pages(&scan, &scan.splits[i], &env);
        sum.pages_ns += now_ns() - begun;
        sum.read_ns += storage.ns - read;
        begun = now_ns();
        struct sc_batch *b;
        must(r ? r->format->reopen(r, &scan.splits[i]) : sc_format_find(scan.format)->open(&scan, &scan.splits[i], &env, &r));
        do must(r->format->next(r, &b));
        while (b);
        sum.scan_ns += now_ns() - begun;
    }
    if (r) r->format->close(r);
}

static void scans_of(const struct sc_plan *p) {
    if (p->op == SC_OP_SCAN) scan_all(&p->scan);
    for (uint32_t i = 0; i < p->n_children; i++) scans_of(p->children[i]);
}

/* ---- a runner that only scans ---- */

static struct sc_error *no_rows(struct sc_cursor *c, const struct sc_batch **ret) {
    (void)c;
    *ret = NULL;
    return NULL;
}
static void close_cursor(struct sc_cursor *c) { (void)c; }
static struct sc_error *topology(struct sc_runner *r, const struct sc_conf *conf, const struct sc_cancel *cancel, struct sc_topology *ret) {
    (void)r, (void)conf, (void)cancel;
    *ret = (struct sc_topology){1, 1};
    return NULL;
}
static struct sc_error *run(struct sc_runner *r, const struct sc_query *q, const struct sc_conf *conf, struct sc_job_origin what, const struct sc_cancel *cancel, struct sc_cursor **ret) {
    static struct sc_cursor none = {no_rows, close_cursor};
    (void)r, (void)conf, (void)what, (void)cancel;
    for (uint32_t i = 0; i < q->n_stages; i++) scans_of(q->stages[i].root);
    *ret = &none;
    return NULL;
}

/* Runs the text's statements. */
static void statements(struct sc_session *s, struct sc_str text) {
    const struct sc_cancel cancel = {0};
    for (size_t at = 0; at < text.n;) {
        struct sc_result *r;
        struct sc_error *e = sc_session_run(s, text, at, &cancel, &r, &at);
        if (e && e->cls == SC_E_PARSE_EMPTY) {
            sc_error_free(e);
            return;
        }
        must(e);
        sc_result_free(r);
    }
}

static void print(const char *name, const struct figures *f) {
    printf("%-10s %7.1f %7.1f %7.1f | %7.1f %10.1f %7.1f | %6.1f\n", name, f->packed / 1e6, f->plain / 1e6, f->values / 1e6, f->read_ns / 1e6,
           (f->pages_ns - f->read_ns) / 1e6, (f->scan_ns - f->pages_ns) / 1e6, f->scan_ns / 1e6);
}

static struct figures all;

static void query(struct sc_session *s, const char *path) {
    static char text[1 << 16];
    FILE *f = fopen(path, "r");
    if (!f) must(SC_ERR(PATH_NOT_FOUND, {"path", path}));
    size_t n = fread(text, 1, sizeof text, f);
    fclose(f);
    struct figures best = {0};
    for (int i = 0; i < 4; i++) {
        sum = (struct figures){0};
        statements(s, (struct sc_str){text, n});
        if (!i) best = sum;
        best.read_ns = SC_MIN(best.read_ns, sum.read_ns);
        best.pages_ns = SC_MIN(best.pages_ns, sum.pages_ns);
        best.scan_ns = SC_MIN(best.scan_ns, sum.scan_ns);
    }
    all.packed += best.packed;
    all.plain += best.plain;
    all.values += best.values;
    all.read_ns += best.read_ns;
    all.pages_ns += best.pages_ns;
    all.scan_ns += best.scan_ns;
    const char *name = strrchr(path, '/');
    print(name ? name + 1 : path, &best);
}

static void bandwidth(void) {
    size_t n = (size_t)256 << 20;
    uint64_t *from = malloc(n), *to = malloc(n), total = 0;
    double read = 1e18, copy = 1e18;
    if (!from || !to) must(sc_error_no_memory());
    memset(from, 1, n);
    memset(to, 1, n);
    for (int k = 0; k < 5; k++) {
        double begun = now_ns();
        for (size_t i = 0; i < n / 8; i++) total += from[i];
        read = SC_MIN(read, now_ns() - begun);
        begun = now_ns();
        memcpy(to, from, n);
        copy = SC_MIN(copy, now_ns() - begun);
    }
    printf("\nmain memory: read %.1f GB/s, copy %.1f GB/s%s\n", (double)n / read, (double)n / copy, total + to[0] ? "" : "!");
    free(from);
    free(to);
}

int main(int argc, char **argv) {
    static const char *const tables[] = {"customer", "lineitem", "nation", "orders", "part", "partsupp", "region", "supplier"};
    struct sc_catalog *catalog;
    struct sc_session *s;
    struct sc_runner runner = {.topology = topology, .run = run};
    const struct sc_clock clock = {clock_ms, clock_us, NULL};
    if (argc < 3) {
        fprintf(stderr, "usage: bench_floor FOLDER QUERY.sql...\n");
        return 2;
    }
    storage = (struct counted){.base = *sc_storage_local(), .real = sc_storage_local()};
    storage.base.read = counted_read;
    must(sc_file_cache_new(64, &files));
    must(sc_catalog_new(&catalog));
    must(sc_session_new(&(struct sc_session_env){.catalog = catalog, .runner = &runner, .storage = &storage.base, .files = files, .clock = &clock, .user = SC_STR("bench")}, &s));
    for (size_t i = 0; i < SC_COUNTOF(tables); i++) {
        char text[1000];
        int n = snprintf(text, sizeof text, "create temporary view %s using parquet options (path '%s/%s.parquet')", tables[i], argv[1], tables[i]);
        if (n < 0 || (size_t)n >= sizeof text) return 2;
        statements(s, (struct sc_str){text, (size_t)n});
    }
    printf("                MB of pages  million | milliseconds to               |\nquery       packed   plain  values |    read decompress  decode |    all\n");
    for (int i = 2; i < argc; i++) query(s, argv[i]);
    print("all", &all);
    bandwidth();
    sc_session_free(s);
    sc_catalog_free(catalog);
    sc_pq_pages_free(&pages);
    sc_pq_codecs_free(&codecs);
    sc_file_cache_free(files);
    return 0;
}

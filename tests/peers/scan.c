/* Reads a file with the library's own readers.
 *
 *     scan FORMAT PATH [-o KEY=VALUE] [-c COLUMN,…] [-t COLUMN=TYPE] [-f 'COLUMN OP VALUE'] [-b ROWS] [-s] [-q] [-r TIMES] [-w FILE] [-W KEY=VALUE]
 *
 * Prints a line of names and types, then one line a row, values parted by tabs: whole numbers, dates and times as integers in the
 * vectors' units, floating-point numbers as the hexadecimal bits of a double, strings in hexadecimal, nulls as \N, arrays as [a,b], maps as [k:v], structs as {a,b}. -s prints the
 * statistics instead, -q only how many rows there are and the least
 * processor time of -r scans. -w writes the rows to a Parquet file instead, with the options of -W. An error goes to stderr, with status 1. */
#include <time.h>
#include <unistd.h>

#include "base/vec.h"
#include "roles/common/value/text.h"
#include "roles/common/formats/format.h"
#include "roles/common/storage/storage.h"

struct options {
    struct sc_option kv[16];
    uint32_t n_kv;
    char *columns, *filters[16], *types[16];
    uint32_t n_filters, n_types;
    uint32_t batch_rows, times;
    bool stats, quiet;
    const char *write;
    struct sc_option write_kv[16];
    uint32_t n_write_kv;
};

static struct sc_error *usage(const char *what) { return SC_ERR(INVALID_ARGUMENT, {"what", "scan"}, {"reason", what}); }

static struct sc_error *find_field(const struct sc_schema *s, struct sc_str name, uint32_t *ret) {
    for (uint32_t i = 0; i < s->n; i++) {
        if (!sc_str_ieq(s->fields[i].name, name)) continue;
        *ret = i;
        return NULL;
    }
    return usage("no such column");
}

static const struct sc_type *parse_type(struct sc_arena *a, const char *name) {
    unsigned p, s;
    if (sscanf(name, "decimal(%u,%u)", &p, &s) == 2) return sc_type_decimal(a, p, s);
    for (int i = 0; i < SC_T_ARRAY; i++)
        if (strcmp(sc_type_name(a, sc_type_of((enum sc_type_id)i)), name) == 0) return sc_type_of((enum sc_type_id)i);
    return NULL;
}

/* Narrows the table to -c and sets the types of -t; columns that the file lacks may be named with a type. */
static struct sc_error *choose_columns(struct sc_arena *a, const struct options *o, const struct sc_schema *file, struct sc_scan *scan) {
    scan->table = (struct sc_schema){0, SC_NEW_N(a, struct sc_field, file->n + 64)};
    scan->columns = SC_NEW_N(a, uint32_t, file->n + 64);
    if (!scan->table.fields || !scan->columns) return sc_error_no_memory();
    if (!o->columns) {
        for (uint32_t i = 0; i < file->n; i++) {
            scan->table.fields[i] = file->fields[i];
            scan->columns[i] = i;
        }
        scan->table.n = file->n;
    }
    char *save, *list = o->columns ? sc_arena_strdup(a, o->columns) : NULL;
    for (char *c = list ? strtok_r(list, ",", &save) : NULL; c; c = strtok_r(NULL, ",", &save)) {
        uint32_t i = 0;
        struct sc_error *e = find_field(file, sc_str_c(c), &i);
        scan->table.fields[scan->table.n] = e ? (struct sc_field){sc_str_c(c), sc_type_of(SC_T_INT), true} : file->fields[i];
        scan->columns[scan->table.n++] = i;
        sc_error_free(e);
        if (scan->table.n == file->n + 64) return usage("too many columns");
    }
    for (uint32_t t = 0; t < o->n_types; t++) {
        char *eq = strchr(o->types[t], '=');
        uint32_t i = 0;
        if (!eq) return usage("-t COLUMN=TYPE");
        SC_TRY(find_field(&scan->table, (struct sc_str){o->types[t], (size_t)(eq - o->types[t])}, &i));
        scan->table.fields[i].type = parse_type(a, eq + 1);
        if (!scan->table.fields[i].type) return usage("no such type");
    }
    return NULL;
}

static bool parse_literal(const struct sc_type *t, struct sc_str s, struct sc_value *v) {
    bool over;
    int32_t days;
    switch (sc_phys_of(t)) {
    case SC_P_STR: v->s = s; return true;
    case SC_P_F32:
    case SC_P_F64: return sc_parse_f64(s, &v->f);
    default: break;
    }
    if (t->id == SC_T_DECIMAL) {
        sc_i128 d;
        if (!sc_parse_decimal(s, t->precision, t->scale, &d, &over)) return false;
        if (sc_phys_of(t) == SC_P_I128) v->i128 = d;
        else v->i = (int64_t)d;
        return true;
    }
    if (t->id == SC_T_DATE) {
        if (!sc_parse_date(s, &days)) return false;
        v->i = days;
        return true;
    }
    if (t->id == SC_T_TIMESTAMP || t->id == SC_T_TIMESTAMP_NTZ) return sc_parse_timestamp(s, NULL, &v->i);
    return sc_parse_i64(s, false, &v->i);
}

static struct sc_error *add_filter(struct sc_arena *a, const char *text, struct sc_scan *scan) {
    static const struct { const char *name; enum sc_fn fn; } ops[] = {{"=", SC_F_EQ}, {"!=", SC_F_NE}, {"<", SC_F_LT}, {"<=", SC_F_LE},
                                                                      {">", SC_F_GT}, {">=", SC_F_GE}};
    char name[64], op[3], value[128] = "";
    uint32_t i = 0;
    if (sscanf(text, "%63s %2s %127[^\n]", name, op, value) < 2) return usage("-f 'COLUMN OP VALUE'");
    SC_TRY(find_field(&scan->table, sc_str_c(name), &i));
    const struct sc_type *t = scan->table.fields[i].type;
    const struct sc_expr *col = sc_expr_column(a, i, t, true, sc_str_c(""));
    struct sc_value v = {0};
    struct sc_str copy = sc_arena_str(a, sc_str_c(value));
    if (strcmp(op, "is") == 0) {
        enum sc_fn fn = strcmp(value, "null") == 0 ? SC_F_IS_NULL : SC_F_IS_NOT_NULL;
        scan->filters[scan->n_filters++] = sc_expr_call(a, fn, sc_type_of(SC_T_BOOLEAN), &col, 1);
        return NULL;
    }
    if (!parse_literal(t, copy, &v)) return usage("the value does not fit the column");
    for (size_t k = 0; k < SC_COUNTOF(ops); k++) {
        if (strcmp(ops[k].name, op) != 0) continue;
        scan->filters[scan->n_filters++] = sc_expr_call2(a, ops[k].fn, sc_type_of(SC_T_BOOLEAN), col, sc_expr_literal(a, t, v));
        return NULL;
    }
    return usage("no such operator");
}

static void print_i128(sc_i128 v) {
    char buf[SC_TEXT_MAX];
    fwrite(buf, 1, sc_text_decimal(buf, v, 0), stdout);
}

static void print_value(enum sc_phys phys, const void *data, uint32_t i) {
    uint64_t bits;
    double d;
    switch (phys) {
    case SC_P_BOOL:
    case SC_P_I8: printf("%d", ((const int8_t *)data)[i]); break;
    case SC_P_I16: printf("%d", ((const int16_t *)data)[i]); break;
    case SC_P_I32: printf("%" PRId32, ((const int32_t *)data)[i]); break;
    case SC_P_I64: printf("%" PRId64, ((const int64_t *)data)[i]); break;
    case SC_P_I128: print_i128(((const sc_i128 *)data)[i]); break;
    case SC_P_F32:
    case SC_P_F64:
        d = phys == SC_P_F32 ? (double)((const float *)data)[i] : ((const double *)data)[i];
        memcpy(&bits, &d, 8);
        printf("%016" PRIx64, bits);
        break;
    case SC_P_STR: {
        struct sc_str s = sc_strv_str(&((const struct sc_strv *)data)[i]);
        for (size_t k = 0; k < s.n; k++) printf("%02x", (unsigned char)s.p[k]);
        break;
    }
    default: printf("?");
    }
}

static void print_row(const struct sc_vec *v, uint32_t row) {
    if (sc_vec_is_null(v, row)) {
        printf("\\N");
    } else if (v->phys == SC_P_LIST) {
        struct sc_listv l = ((const struct sc_listv *)v->data)[sc_vec_index(v, row)];
        putchar('[');
        for (uint32_t i = 0; i < l.n; i++) {
            if (i) putchar(',');
            print_row(&v->child[0], l.off + i);
            if (v->n_child < 2) continue;
            putchar(':');
            print_row(&v->child[1], l.off + i);
        }
        putchar(']');
    } else if (v->phys == SC_P_STRUCT) {
        for (uint32_t i = 0; i < v->n_child; i++) {
            putchar(i ? ',' : '{');
            print_row(&v->child[i], sc_vec_index(v, row));
        }
        putchar('}');
    } else {
        print_value((enum sc_phys)v->phys, sc_vec_values(v), sc_vec_index(v, row));
    }
}

static void print_batch(const struct sc_batch *b) {
    for (uint32_t k = 0; k < sc_batch_count(b); k++) {
        uint32_t row = sc_batch_row(b, k);
        for (uint32_t c = 0; c < b->n_cols; c++) {
            if (c) putchar('\t');
            print_row(&b->cols[c], row);
        }
        putchar('\n');
    }
}

static void print_stat(enum sc_phys phys, const struct sc_value *v) {
    if (phys == SC_P_STR) printf(SC_STR_FMT, SC_STR_ARG(v->s));
    else if (phys == SC_P_F32 || phys == SC_P_F64) printf("%g", v->f);
    else if (phys == SC_P_I128) print_i128(v->i128);
    else printf("%" PRId64, v->i);
}

static void print_stats(struct sc_arena *a, const struct sc_file_facts *f) {
    printf("%" PRIu64 " rows, %u splits\n", f->rows, f->n_splits);
    for (uint32_t i = 0; i < f->schema.n; i++) {
        const struct sc_field *c = &f->schema.fields[i];
        printf(SC_STR_FMT "\t%s\t", SC_STR_ARG(c->name), sc_type_name(a, c->type));
        if (f->stats && f->stats[i].has_minmax) {
            print_stat(sc_phys_of(c->type), &f->stats[i].min);
            printf("\t");
            print_stat(sc_phys_of(c->type), &f->stats[i].max);
        } else {
            printf("-\t-");
        }
        if (f->stats && f->stats[i].has_nulls) printf("\t%" PRIu64 " nulls", f->stats[i].nulls);
        printf("\t%" PRIu64 " distinct\n", f->stats ? f->stats[i].distinct : 0);
    }
}

static struct sc_error *scan_all(const struct sc_format *format, const struct sc_scan *scan, const struct sc_reader_env *env, bool quiet, uint64_t *rows) {
    struct sc_scan_reader *r = NULL;
    struct sc_error *e = NULL;
    for (uint32_t s = 0; s < scan->n_splits && !e; s++) {
        e = r ? format->reopen(r, &scan->splits[s]) : format->open(scan, &scan->splits[s], env, &r);
        for (struct sc_batch *b; !e;) {
            e = format->next(r, &b);
            if (e || !b) break;
            *rows += sc_batch_count(b);
            if (!quiet) print_batch(b);
        }
    }
    format->close(r);
    return e;
}

static struct sc_error *copy_rows(const struct sc_format *format, const struct sc_scan *scan, const struct sc_reader_env *env, const struct sc_format *to,
                                  struct sc_file_writer *w) {
    struct sc_scan_reader *r = NULL;
    struct sc_error *e = NULL;
    for (uint32_t s = 0; s < scan->n_splits && !e; s++) {
        e = r ? format->reopen(r, &scan->splits[s]) : format->open(scan, &scan->splits[s], env, &r);
        for (struct sc_batch *b; !e;) {
            e = format->next(r, &b);
            if (e || !b) break;
            e = to->put(w, b);
        }
    }
    format->close(r);
    return e;
}

static struct sc_error *write_all(const struct sc_format *format, const struct sc_scan *scan, const struct sc_reader_env *env, const struct options *o) {
    const struct sc_format *to = sc_format_find(SC_STR("parquet"));
    struct sc_writer_env we = {.storage = env->storage, .time_zone = "UTC"};
    struct sc_sink *sink;
    struct sc_file_writer *w = NULL;
    struct sc_written done = {0};
    SC_TRY(env->storage->create(env->storage->self, sc_str_c(o->write), &sink));
    struct sc_error *e = to->create(&we, &scan->table, o->write_kv, o->n_write_kv, sink, &w);
    if (!e) e = copy_rows(format, scan, env, to, w);
    if (e) to->discard(w);
    else e = to->finish(w, &done);
    if (e) env->storage->abort(env->storage->self, sink);
    else e = env->storage->commit(env->storage->self, sink, SC_VOLATILE);
    if (!e) printf("%" PRIu64 " rows, %" PRIu64 " bytes\n", done.rows, done.bytes);
    return e;
}

static struct sc_error *run(struct sc_arena *a, const char *name, const char *path, struct options *o, struct sc_file_cache *cache) {
    const struct sc_format *format = sc_format_find(sc_str_c(name));
    struct sc_reader_env env = {.storage = sc_storage_local(), .files = cache, .time_zone = "UTC", .batch_rows = o->batch_rows};
    struct sc_file_info *files;
    size_t n;
    if (!format) return usage("no such format");
    SC_TRY(sc_storage_expand(a, env.storage, sc_str_c(path), &files, &n));
    const struct sc_expr *filters[16];
    struct sc_scan scan = {.format = sc_str_c(name), .options = o->kv, .n_options = o->n_kv, .filters = filters};
    SC_VEC(struct sc_split) splits = {0};
    for (size_t i = 0; i < n; i++) {
        struct sc_file_facts facts;
        SC_TRY(format->inspect(a, &env, &files[i], o->kv, o->n_kv, &facts));
        if (o->stats) print_stats(a, &facts);
        if (!i) SC_TRY(choose_columns(a, o, &facts.schema, &scan));
        for (uint32_t s = 0; s < facts.n_splits; s++) SC_TRY_ALLOC(sc_vec_push(a, &splits, facts.splits[s]));
    }
    if (o->stats) return NULL;
    scan.splits = splits.v;
    scan.n_splits = (uint32_t)splits.n;
    for (uint32_t i = 0; i < o->n_filters; i++) SC_TRY(add_filter(a, o->filters[i], &scan));
    if (o->write) return write_all(format, &scan, &env, o);
    for (uint32_t i = 0; i < scan.table.n && !o->quiet; i++)
        printf("%s" SC_STR_FMT ":%s", i ? "\t" : "", SC_STR_ARG(scan.table.fields[i].name), sc_type_name(a, scan.table.fields[i].type));
    if (!o->quiet) putchar('\n');
    uint64_t best = UINT64_MAX, rows = 0;
    for (uint32_t t = 0; t < o->times; t++) {
        struct timespec from, to;
        clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &from);
        rows = 0;
        SC_TRY(scan_all(format, &scan, &env, o->quiet, &rows));
        clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &to);
        uint64_t us = (uint64_t)((to.tv_sec - from.tv_sec) * 1000000 + (to.tv_nsec - from.tv_nsec) / 1000);
        best = SC_MIN(best, us);
    }
    if (o->quiet) printf("%" PRIu64 " rows %.3f ms\n", rows, (double)best / 1000);
    return NULL;
}

int main(int argc, char **argv) {
    struct options o = {.times = 1};
    for (int c; (c = getopt(argc, argv, "o:c:t:f:b:sqr:w:W:")) != -1;) {
        char *eq = optarg ? strchr(optarg, '=') : NULL;
        if (c == 'o' && eq && o.n_kv < 16) o.kv[o.n_kv++] = (struct sc_option){{optarg, (size_t)(eq - optarg)}, sc_str_c(eq + 1)};
        else if (c == 'W' && eq && o.n_write_kv < 16) o.write_kv[o.n_write_kv++] = (struct sc_option){{optarg, (size_t)(eq - optarg)}, sc_str_c(eq + 1)};
        else if (c == 'w') o.write = optarg;
        else if (c == 'c') o.columns = optarg;
        else if (c == 't' && o.n_types < 16) o.types[o.n_types++] = optarg;
        else if (c == 'f' && o.n_filters < 16) o.filters[o.n_filters++] = optarg;
        else if (c == 'b') o.batch_rows = (uint32_t)atoi(optarg);
        else if (c == 'r') o.times = (uint32_t)atoi(optarg);
        else if (c == 's') o.stats = true;
        else if (c == 'q') o.quiet = true;
        else return 2;
    }
    if (argc - optind != 2) return 2;
    struct sc_arena a = {0};
    struct sc_file_cache *cache = NULL;
    struct sc_error *e = sc_file_cache_new(16, &cache);
    if (!e) e = run(&a, argv[optind], argv[optind + 1], &o, cache);
    if (e) {
        char text[1024];
        sc_error_message(e, text, sizeof text);
        fprintf(stderr, "[%s] %s\n", sc_error_name(e), text);
    }
    int status = e != NULL;
    sc_error_free(e);
    sc_file_cache_free(cache);
    sc_arena_free(&a);
    return status;
}

#include "scan_text.h"

#include "memory_file.h"
#include "roles/common/serde/print.h"


static char out[1 << 16];

static void put_value(const struct sc_vec *v, uint32_t row) {
    struct sc_buf b = {0};
    struct sc_error *e = sc_value_print(&b, v, row, NULL, true);
    if (!e) strncat(out, sc_buf_str(&b).p, b.n);
    sc_error_free(e);
    sc_buf_free(&b);
}

static void put_batch(const struct sc_batch *b) {
    for (uint32_t i = 0; i < sc_batch_count(b); i++) {
        for (uint32_t c = 0; c < b->n_cols; c++) {
            if (c) strcat(out, "|");
            put_value(&b->cols[c], sc_batch_row(b, i));
        }
        strcat(out, "\n");
    }
}

static struct sc_error *scan(const struct sc_format *f, const struct sc_scan *scan, const struct sc_reader_env *env) {
    struct sc_scan_reader *r = NULL;
    struct sc_error *e = NULL;
    for (uint32_t s = 0; s < scan->n_splits && !e; s++) {
        struct sc_batch *b;
        e = r ? f->reopen(r, &scan->splits[s]) : f->open(scan, &scan->splits[s], env, &r);
        while (!e && !(e = f->next(r, &b)) && b) put_batch(b);
    }
    f->close(r);
    return e;
}

const char *sc_scan_text(struct sc_text_input in) {
    struct sc_arena a = {0};
    struct sc_memory_file m;
    const struct sc_format *f = sc_format_find(sc_str_c(in.format));
    size_t n = in.n ? in.n : strlen(in.text);
    struct sc_reader_env env = {.storage = sc_memory_file(&m, in.text, n), .batch_rows = in.batch_rows};
    struct sc_file_info file = {.path = sc_str_c(in.path ? in.path : "x.csv"), .size = n};
    struct sc_option o[SC_TEXT_OPTIONS];
    uint32_t n_options = 0;
    for (; n_options < SC_TEXT_OPTIONS && in.options[n_options][0]; n_options++)
        o[n_options] = (struct sc_option){sc_str_c(in.options[n_options][0]), sc_str_c(in.options[n_options][1])};
    struct sc_file_facts facts;
    struct sc_split splits[64];
    out[0] = 0;
    struct sc_error *e = f->inspect(&a, &env, &file, o, n_options, &facts);
    if (!e && f->merge) e = f->merge(&a, &facts, 1, o, n_options, &facts.schema); /* as the catalog does */
    if (!e) {
        struct sc_scan s = {.options = o, .n_options = n_options, .table = facts.schema, .splits = facts.splits, .n_splits = facts.n_splits};
        for (uint32_t i = 0; i < s.table.n && in.types[0]; i++) s.table.fields[i].type = sc_type_of(in.types[i]);
        for (uint32_t i = 0; i < s.table.n; i++)
            sprintf(out + strlen(out), "%s" SC_STR_FMT ":%s", i ? "|" : "", SC_STR_ARG(s.table.fields[i].name), sc_type_name(&a, s.table.fields[i].type));
        strcat(out, "\n");
        if (in.split) {
            s.splits = splits;
            for (s.n_splits = 0; s.n_splits * in.split < n; s.n_splits++) {
                splits[s.n_splits] = facts.splits[0];
                splits[s.n_splits].off = s.n_splits * in.split;
                splits[s.n_splits].len = in.split;
            }
        }
        e = scan(f, &s, &env);
    }
    if (e) sprintf(out, "%s", sc_error_name(e));
    sc_error_free(e);
    sc_arena_free(&a);
    return out;
}

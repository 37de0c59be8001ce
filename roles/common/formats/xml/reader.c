#include "roles/common/formats/io/records.h"
#include "roles/common/formats/io/outlet.h"
#include "roles/common/serde/xml/read.h"
#include "xml.h"

struct reader {
    struct sc_records records;
    struct sc_xml_options options;
    struct sc_xml *xml;
    struct sc_zone_cache zones;
};

static struct reader *reader_of(struct sc_scan_reader *r) { return SC_CONTAINER_OF(SC_CONTAINER_OF(r, struct sc_records, base), struct reader, records); }

static struct sc_error *reader_reopen(struct sc_scan_reader *base, const struct sc_split *s) {
    struct reader *r = reader_of(base);
    sc_window_close(&r->records.window);
    return sc_window_open(&r->records.window, &r->records.env, sc_split_file(s), sc_xml_encoding(r->options.encoding),
                          (struct sc_str){0}, s->off, s->len);
}

static void reader_close(struct sc_scan_reader *base) {
    if (!base) return;
    struct reader *r = reader_of(base);
    sc_xml_close(r->xml);
    sc_zone_cache_free(&r->zones);
    sc_records_free(&r->records);
    free(r);
}

static struct sc_error *fill(struct sc_records *x, bool *at_end) {
    struct reader *r = SC_CONTAINER_OF(x, struct reader, records);
    while (x->rows.n < x->batch_rows) {
        uint32_t row = x->rows.n;
        struct sc_str text;
        const struct sc_xml_node *n;
        *at_end = sc_window_done(&x->window);
        if (*at_end) return NULL;
        if (!sc_xml_element(&x->window, &r->options, &text)) {
            if (row && !x->window.at_end) return NULL;
            if (x->window.at_end) continue; /* that was all */
            SC_TRY(sc_cancel_check(x->env.cancel));
            SC_TRY(sc_window_fill(&x->window));
            continue;
        }
        SC_TRY(sc_xml_tree(r->xml, &x->heap, text, &n));
        enum sc_record got = !n ? SC_RECORD_BROKEN : sc_xml_read_row(&r->options, n, &r->zones, &x->rows) == SC_XML_WHOLE ? SC_RECORD_WHOLE : SC_RECORD_PART;
        SC_TRY(sc_records_settle(x, row, got, text));
    }
    return NULL;
}

static struct sc_error *reader_open(const struct sc_scan *scan, const struct sc_split *split, const struct sc_reader_env *env, struct sc_scan_reader **ret) {
    struct reader *r = calloc(1, sizeof *r);
    SC_TRY_ALLOC(r);
    r->records = (struct sc_records){.base.format = &sc_format_xml, .scan = scan, .env = *env, .forms = &r->options.forms, .fill = fill};
    const struct sc_forms_env forms = {.a = &r->records.mem, .zone_name = sc_str_c(env->time_zone), .detected = scan->hints.detected};
    struct sc_error *e = sc_xml_options_read(&forms, scan->options, scan->n_options, &r->options);
    r->options.has_namesakes = scan->hints.has_namesakes;
    if (!e) e = sc_records_init(&r->records);
    if (!e) e = sc_xml_open_rows(&r->options, &r->xml);
    if (!e) e = reader_reopen(&r->records.base, split);
    if (e) reader_close(&r->records.base);
    else *ret = &r->records.base;
    return e;
}

const struct sc_format sc_format_xml = {
    .name = "xml", .inspect = sc_xml_inspect, .merge = sc_xml_merge_files, .open = reader_open, .next = sc_records_next, .reopen = reader_reopen, .close = reader_close,
    .suffix = sc_xml_suffix, .create = sc_xml_create, .put = sc_xml_put_batch, .finish = sc_xml_finish, .discard = sc_outlet_discard,
};

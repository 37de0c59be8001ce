#include "base/names/name.h"
#include "roles/common/formats/scan/stages.h"
#include "roles/common/formats/io/window.h"
#include "avro.h"
#include "container.h"
#include "mapped.h"
#include "roles/common/formats/snapshot/split_entry.h"
#include "roles/common/serde/avro/read.h"

#define EMPTY_MAX 65536u                /* records without bytes in a block: else a few bytes could ask for years of rows */
#define LOOK_BYTES ((size_t)64 << 10) /* read at once while a marker is looked for */

struct reader {
    struct sc_scan_reader base;
    const struct sc_scan *scan;
    struct sc_reader_env env;
    struct sc_arena mem, plan, heap; /* of the reader, of a file's steps, of a batch */
    struct sc_avro_options options;
    struct sc_type row;              /* the columns that are read */
    struct sc_table_file *file;
    const struct sc_avro_step *how;
    struct sc_avro_calendar calendar;
    uint64_t at, end;                /* the next block; markers that begin at `end` or behind it are another split's */
    unsigned char *packed;
    size_t cap;
    struct sc_buf plain;
    struct sc_str rest;              /* of the block */
    uint64_t left;                   /* its records */
    uint32_t batch_rows;
    struct sc_build rows;
    struct sc_scan_stages stages;
    struct sc_batch batch;
    const struct sc_column_mapping *mapping; /* may be NULL */
    struct sc_split_entry split;
    uint64_t position;               /* records of the split before the next batch */
};

static struct reader *reader_of(struct sc_scan_reader *r) { return SC_CONTAINER_OF(r, struct reader, base); }
static const struct sc_avro_header *header_of(const struct sc_table_file *f) { return f->meta; }

static struct sc_error *corrupt(const struct reader *r, const char *reason) {
    return SC_ERR(FILE_CORRUPT, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(r->file->path))}, {"offset", SC_F("%llu", (unsigned long long)r->at)}, {"reason", reason});
}

/* ---- planning ---- */

/* The schema that is wanted of a file: the option's, or its own. Its top is a record. */
static struct sc_error *schemas(struct sc_arena *a, const struct sc_table_file *f, const struct sc_avro_options *o, const struct sc_avro **written, const struct sc_avro **wanted) {
    SC_TRY(sc_avro_parse(a, header_of(f)->schema, written));
    *wanted = *written;
    if (o->schema.n) SC_TRY(sc_avro_parse(a, o->schema, wanted));
    if ((*wanted)->kind == SC_AVRO_RECORD && (*written)->kind == SC_AVRO_RECORD) return NULL;
    return SC_ERR(FORMAT_UNSUPPORTED, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(f->path))}, {"feature", "a top-level schema that is not a record"});
}

static struct sc_error *schema_of(struct sc_arena *a, const struct sc_table_file *f, const struct sc_avro_options *o, struct sc_schema *ret) {
    const struct sc_avro *written, *wanted;
    const struct sc_type *t;
    bool nullable;
    SC_TRY(schemas(a, f, o, &written, &wanted));
    SC_TRY(sc_avro_sql_type(a, wanted, o, &t, &nullable));
    t = sc_type_copy(a, t); /* its names refer to the file's schema */
    SC_TRY_ALLOC(t);
    *ret = (struct sc_schema){t->n_fields, SC_NEW_N(a, struct sc_field, t->n_fields + 1)};
    SC_TRY_ALLOC(ret->fields);
    if (t->n_fields) memcpy(ret->fields, t->fields, t->n_fields * sizeof *ret->fields);
    for (uint32_t i = 0; i < ret->n; i++) ret->fields[i].nullable = true;
    return NULL;
}

static struct sc_error *inspect(struct sc_arena *a, const struct sc_reader_env *env, const struct sc_file_info *file, const struct sc_option *options,
                                uint32_t n_options, struct sc_file_facts *ret) {
    struct sc_avro_options o;
    struct sc_table_file *f;
    *ret = (struct sc_file_facts){0};
    SC_TRY(sc_avro_options_read(options, n_options, &o));
    SC_TRY(sc_window_splits(a, file, true, ret));
    if (env->schema_known) return NULL;
    SC_TRY(sc_table_file_get(env, *file, sc_avro_load, &f));
    struct sc_error *e = schema_of(a, f, &o, &ret->schema);
    sc_table_file_put(f);
    return e;
}

/* ---- a file ---- */

static bool may_be(const struct sc_type *in_file, const struct sc_type *wanted, const struct sc_avro_options *o);

/* What SC_AVRO_ALLOW_INCOMPATIBLE adds: types whose bytes are alike, but whose meaning is not. */
static bool is_stored_alike(uint8_t from, uint8_t to) {
    switch (from) {
    case SC_T_DECIMAL: return to == SC_T_DECIMAL;
    case SC_T_INTERVAL_DT: return to == SC_T_DATE || to == SC_T_TIMESTAMP || to == SC_T_TIMESTAMP_NTZ;
    case SC_T_INTERVAL_YM: return to == SC_T_DATE;
    case SC_T_DATE: return to == SC_T_INTERVAL_YM;
    case SC_T_TIMESTAMP:
    case SC_T_TIMESTAMP_NTZ: return to == SC_T_INTERVAL_DT;
    default: return false;
    }
}

/* A struct's fields are matched by name, as sc_avro_resolve does; those that the file lacks are null. */
static bool children_may_be(const struct sc_type *in_file, const struct sc_type *wanted, const struct sc_avro_options *o) {
    for (uint32_t i = 0, guess = 0; i < in_file->n_fields; i++) {
        uint32_t k = wanted->id == SC_T_STRUCT ? sc_avro_find_field(wanted, in_file->fields[i].name, o->has_namesakes, &guess) : i;
        if (k != SC_AVRO_NOWHERE && !may_be(in_file->fields[i].type, wanted->fields[k].type, o))
            return false;
    }
    return true;
}

/* In a table that says so, numbers may get wider, structs gain and lose fields, and dates and timestamps be the integers
 * that store them. */
static bool may_be(const struct sc_type *in_file, const struct sc_type *wanted, const struct sc_avro_options *o) {
    uint8_t from = in_file->id, to = wanted->id;
    if (from == SC_T_VOID || (o->allow_incompatible && is_stored_alike(from, to)))
        return true;
    if (from == to && (to == SC_T_STRUCT || to == SC_T_ARRAY || to == SC_T_MAP))
        return children_may_be(in_file, wanted, o);
    if ((from == SC_T_INT && to == SC_T_DATE) || (from == SC_T_DATE && to == SC_T_INT))
        return true;
    if ((sc_type_is_timestamp(in_file) && to == SC_T_LONG) || (from == SC_T_LONG && (sc_type_is_timestamp(wanted) || to == SC_T_DATE)))
        return true;
    if (sc_type_is_string(in_file) && sc_type_is_string(wanted)) return true;
    if (from == SC_T_DECIMAL && to == SC_T_DECIMAL)
        return in_file->scale <= wanted->scale && in_file->precision - in_file->scale <= wanted->precision - wanted->scale;
    if (from == SC_T_INT && (to == SC_T_LONG || to == SC_T_DOUBLE || to == SC_T_BYTE || to == SC_T_SHORT)) return true;
    return (from == SC_T_FLOAT && to == SC_T_DOUBLE) || sc_type_eq(in_file, wanted);
}

static struct sc_error *plan(struct reader *r) {
    const struct sc_avro *written, *wanted;
    const struct sc_type *t;
    bool nullable;
    sc_arena_reset(&r->plan);
    SC_TRY(schemas(&r->plan, r->file, &r->options, &written, &wanted));
    SC_TRY(sc_avro_calendar_of(&r->plan, &header_of(r->file)->origin, r->scan->options, r->scan->n_options,
                               r->env.time_zone, &r->calendar));
    if (r->mapping) return sc_avro_resolve_mapped(&r->plan, r->file->path, written, r->mapping, &r->row, &r->how);
    SC_TRY(sc_avro_sql_type(&r->plan, wanted, &r->options, &t, &nullable));
    for (uint32_t i = 0; i < r->row.n_fields; i++)
        for (uint32_t k = 0; k < t->n_fields; k++) {
            const struct sc_field *f = &r->row.fields[i];
            const bool is_its = r->options.has_namesakes ? sc_str_ieq(t->fields[k].name, f->name) : sc_names_match(SC_NAMES(t->fields, t->n_fields, name), k, f->name);
            if (!is_its || may_be(t->fields[k].type, f->type, &r->options)) continue;
            return SC_ERR(FORMAT_UNSUPPORTED, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(r->file->path))},
                          {"feature", SC_F("%s for the column " SC_STR_FMT ", where the query expects %s", sc_type_sql(&r->plan, t->fields[k].type), SC_STR_ARG(f->name), sc_type_sql(&r->plan, f->type))});
        }
    return sc_avro_resolve(&r->plan, written, wanted, &r->options, &r->row, &r->how);
}

static struct sc_error *read_at(struct reader *r, uint64_t off, void *to, size_t n) { return n ? sc_reader_env_read(&r->env, r->file->file, off, to, n) : NULL; }

static bool room(struct reader *r, size_t n) {
    if (n <= r->cap) return true;
    unsigned char *p = realloc(r->packed, n);
    if (!p) return false;
    r->packed = p;
    r->cap = n;
    return true;
}

/* Behind the first marker that begins at `off` or later; the file's end when there is none. */
static struct sc_error *find_marker(struct reader *r, uint64_t off) {
    const struct sc_avro_header *h = header_of(r->file);
    r->at = h->data_at;
    if (off + SC_AVRO_SYNC <= h->data_at) return NULL;
    if (!room(r, LOOK_BYTES)) return sc_error_no_memory();
    for (r->at = r->file->size; off + SC_AVRO_SYNC <= r->file->size; off += LOOK_BYTES - SC_AVRO_SYNC + 1) {
        size_t n = (size_t)SC_MIN((uint64_t)LOOK_BYTES, r->file->size - off);
        SC_TRY(sc_cancel_check(r->env.cancel));
        SC_TRY(read_at(r, off, r->packed, n));
        const unsigned char *found = memmem(r->packed, n, h->sync, SC_AVRO_SYNC);
        if (!found) continue;
        r->at = off + (uint64_t)(found - r->packed) + SC_AVRO_SYNC;
        return NULL;
    }
    return NULL;
}

static struct sc_error *reader_reopen(struct sc_scan_reader *base, const struct sc_split *s) {
    struct reader *r = reader_of(base);
    struct sc_table_file *f, *old = r->file;
    SC_TRY(sc_table_file_get(&r->env, sc_split_file(s), sc_avro_load, &f));
    r->file = f;
    r->left = r->position = 0;
    r->end = s->off + s->len;
    sc_table_file_put(old);
    if (f != old) SC_TRY(plan(r));
    SC_TRY(sc_split_entry_take(&r->split, s, f == old));
    if (s->off && (r->env.row_numbers || sc_file_entry_deletes(&r->split.entry)))
        return SC_ERR(INTERNAL_ERROR, {"message", "A scan needs row positions in the middle of an Avro file."});
    return find_marker(r, s->off);
}

/* How many records it has, how many bytes they take, they, and the marker. *found false: the next block is another split's. */
static struct sc_error *next_block(struct reader *r, bool *found) {
    unsigned char head[20];
    size_t n = (size_t)SC_MIN((uint64_t)sizeof head, r->file->size - r->at);
    *found = n && r->at - SC_AVRO_SYNC < r->end;
    if (!*found) return NULL;
    SC_TRY(sc_cancel_check(r->env.cancel));
    SC_TRY(read_at(r, r->at, head, n));
    struct sc_reader in = sc_reader(head, n);
    int64_t count = sc_get_svarint(&in), bytes = sc_get_svarint(&in);
    uint64_t from = r->at + (n - sc_get_left(&in));
    if (in.failed || count < 0 || bytes < 0 || (uint64_t)bytes > SC_AVRO_BLOCK_MAX || (uint64_t)bytes + SC_AVRO_SYNC > r->file->size - from) return corrupt(r, "a block has an invalid size");
    size_t all = (size_t)bytes + SC_AVRO_SYNC;
    if (!room(r, all + 128)) return sc_error_no_memory(); /* snappy reads behind the end */
    SC_TRY(read_at(r, from, r->packed, all));
    if (memcmp(r->packed + bytes, header_of(r->file)->sync, SC_AVRO_SYNC) != 0) return corrupt(r, "the sync marker after a block is missing");
    if (!sc_avro_unpack(header_of(r->file)->codec, (struct sc_str){(const char *)r->packed, (size_t)bytes}, &r->plain, &r->rest)) return corrupt(r, "a block cannot be decompressed");
    if ((uint64_t)count > r->rest.n + EMPTY_MAX) return corrupt(r, "a block has more records than its bytes can hold");
    r->left = (uint64_t)count;
    r->at = from + all;
    return NULL;
}

/* ---- rows ---- */

/* Of one block: texts refer to it. */
static struct sc_error *fill(struct reader *r) {
    const char *fault;
    sc_arena_reset(&r->heap);
    SC_TRY(sc_build_init(&r->rows, &r->heap, &r->row));
    while (r->left && r->rows.n < r->batch_rows) {
        SC_TRY(sc_avro_read(r->how, &r->rest, &r->rows, &fault));
        if (fault) return corrupt(r, fault);
        r->left--;
    }
    return NULL;
}

/* Tells the positions of the batch's rows, and drops the deleted ones. */
static struct sc_error *pass_positions(struct reader *r) {
    const uint64_t first = r->position;
    r->position += r->batch.rows;
    for (uint32_t i = 0; r->env.row_numbers && i < r->batch.rows; i++) r->env.row_numbers[i] = (int64_t)(first + i);
    if (!sc_file_entry_deletes(&r->split.entry)) return NULL;
    if (r->position > r->split.entry.rows) return SC_ERR(FILE_CHANGED, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(r->file->path))});
    return sc_split_entry_drop_deleted(&r->split, &r->env, r->file->path, r->split.entry.rows, first, &r->batch);
}

static struct sc_error *reader_next(struct sc_scan_reader *base, struct sc_batch **ret) {
    struct reader *r = reader_of(base);
    struct sc_vec v;
    *ret = NULL;
    for (bool found = true; !*ret;) {
        while (!r->left && found) SC_TRY(next_block(r, &found));
        if (!r->left) return NULL;
        SC_TRY(fill(r));
        SC_TRY(sc_build_end(&r->rows, &v));
        SC_TRY(sc_avro_rebase_vector(&r->calendar, &v, r->rows.n));
        r->batch = (struct sc_batch){.rows = r->rows.n, .n_cols = r->row.n_fields, .cols = v.child};
        SC_TRY(pass_positions(r));
        for (uint32_t s = 0; s < r->stages.n && sc_batch_count(&r->batch); s++)
            if (!r->stages.v[s].is_off) SC_TRY(sc_stages_run(&r->stages, s, &r->batch));
        if (sc_batch_count(&r->batch)) *ret = &r->batch;
    }
    return NULL;
}

static void reader_close(struct sc_scan_reader *base) {
    if (!base) return;
    struct reader *r = reader_of(base);
    sc_table_file_put(r->file);
    sc_split_entry_free(&r->split);
    sc_stages_free(&r->stages);
    sc_buf_free(&r->plain);
    free(r->packed);
    sc_arena_free(&r->heap);
    sc_arena_free(&r->plan);
    sc_arena_free(&r->mem);
    free(r);
}

static struct sc_error *reader_open(const struct sc_scan *scan, const struct sc_split *split, const struct sc_reader_env *env, struct sc_scan_reader **ret) {
    struct reader *r = calloc(1, sizeof *r);
    SC_TRY_ALLOC(r);
    *r = (struct reader){.base.format = &sc_format_avro, .scan = scan, .env = *env, .row = {.id = SC_T_STRUCT, .n_fields = scan->table.n, .fields = scan->table.fields}};
    r->batch_rows = env->batch_rows ? SC_MIN(env->batch_rows, SC_BATCH_ROWS_MAX) : SC_BATCH_ROWS;
    struct sc_error *e = sc_avro_options_read(scan->options, scan->n_options, &r->options);
    r->options.has_namesakes = scan->hints.has_namesakes;
    if (!e) e = sc_column_mapping_of(&r->mem, scan, &r->mapping);
    if (!e) e = sc_stages_init(&r->mem, scan, &r->env, r->batch_rows, &r->stages);
    if (!e) e = reader_reopen(&r->base, split);
    if (e) reader_close(&r->base);
    else *ret = &r->base;
    return e;
}

const struct sc_format sc_format_avro = {
    .name = "avro", .inspect = inspect, .open = reader_open, .next = reader_next, .reopen = reader_reopen, .close = reader_close,
    .flags = SC_FORMAT_SELF_DESCRIBING, .package = "spark-avro",
    .suffix = sc_avro_suffix, .create = sc_avro_create, .put = sc_avro_put_batch, .finish = sc_avro_finish, .discard = sc_avro_discard,
};

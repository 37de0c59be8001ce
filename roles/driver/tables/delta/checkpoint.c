/* Checkpoints and their sidecars. The rows of Parquet files become the trees that commits have. */
#include "base/remote.h"
#include "log.h"
#include "roles/common/formats/scan/files.h"
#include "roles/common/formats/scan/prune.h"
#include "roles/common/storage/path.h"
#include "roles/common/value/text.h"

struct reader {
    struct sc_delta_visitor base;
    struct sc_delta_visitor *user;
    struct sc_arena mem, row_mem;
    SC_VEC(struct sc_file_info) files; /* its parts, then the sidecars that those name */
    bool is_in_sidecar;
};

/* ---- rows ---- */

/* 0 for a type that neither actions nor usable statistics have. */
static size_t format_scalar(const struct sc_vec *v, uint32_t at, char *text) {
    const void *values = sc_vec_values(v);
    size_t n;
    switch (v->type->id) {
    case SC_T_BOOLEAN:
        return (size_t)(stpcpy(text, sc_int_at(values, v->phys, at) ? "true" : "false") - text);
    case SC_T_FLOAT:
        return sc_text_f64(text, (double)((const float *)values)[at]);
    case SC_T_DOUBLE:
        return sc_text_f64(text, ((const double *)values)[at]);
    case SC_T_DECIMAL:
        return sc_text_decimal(text, sc_int_at(values, v->phys, at), v->type->scale);
    case SC_T_DATE:
        return sc_text_date(text, (int32_t)sc_int_at(values, v->phys, at));
    case SC_T_TIMESTAMP:
    case SC_T_TIMESTAMP_NTZ:
        n = sc_text_timestamp(text, (int64_t)sc_int_at(values, v->phys, at), NULL);
        *(char *)memchr(text, ' ', n) = 'T';
        text[n] = 'Z';
        return n + (v->type->id == SC_T_TIMESTAMP);
    default:
        return sc_type_is_integral(v->type) ? sc_text_i64(text, (int64_t)sc_int_at(values, v->phys, at)) : 0;
    }
}

static struct sc_error *to_node(struct sc_arena *a, const struct sc_vec *v, uint32_t row, struct sc_json_tree *ret);

static struct sc_error *to_container(struct sc_arena *a, const struct sc_vec *v, uint32_t at,
                                     struct sc_json_tree *ret) {
    const bool is_struct = v->type->id == SC_T_STRUCT, is_map = v->type->id == SC_T_MAP;
    const struct sc_listv items = is_struct ? (struct sc_listv){0, v->n_child} : ((const struct sc_listv *)v->data)[at];
    struct sc_json_tree **link = &ret->first;
    ret->kind = is_struct || is_map ? JK_OBJECT : JK_ARRAY;
    for (uint32_t i = 0; i < items.n; i++) {
        struct sc_json_tree key = {.text = is_struct ? v->type->fields[i].name : SC_STR("")};
        if (is_struct && sc_vec_is_null(&v->child[i], at))
            continue;
        if (sc_str_eqc(key.text, "stats_parsed") && sc_json_get(ret, "stats"))
            continue;
        if (is_map)
            SC_TRY(to_node(a, v->child, items.off + i, &key));
        SC_TRY_ALLOC(*link = SC_NEW(a, struct sc_json_tree));
        (*link)->key = key.text;
        SC_TRY(to_node(a, &v->child[is_struct ? i : is_map], is_struct ? at : items.off + i, *link));
        link = &(*link)->next;
    }
    return NULL;
}

/* The tree borrows from v. */
static struct sc_error *to_node(struct sc_arena *a, const struct sc_vec *v, uint32_t row, struct sc_json_tree *ret) {
    char text[SC_TEXT_MAX + 1];
    ret->kind = JK_NULL;
    if (sc_vec_is_null(v, row))
        return NULL;
    const uint32_t at = sc_vec_index(v, row);
    if (v->type->n_fields)
        return to_container(a, v, at, ret);
    const size_t n = format_scalar(v, at, text);
    if (n)
        SC_TRY_ALLOC((ret->text = sc_arena_str(a, (struct sc_str){text, n})).p);
    else if (sc_type_is_string(v->type) || v->type->id == SC_T_BINARY)
        ret->text = sc_strv_str(&((const struct sc_strv *)sc_vec_values(v))[at]);
    else
        return NULL;
    const bool is_number = n && sc_type_is_numeric(v->type) && text[n - 1] <= '9'; /* not NaN or Infinity */
    ret->kind = is_number                       ? JK_NUMBER
                : v->type->id != SC_T_BOOLEAN   ? JK_STRING
                : sc_str_eqc(ret->text, "true") ? JK_TRUE
                                                : JK_FALSE;
    return NULL;
}

static struct sc_error *visit_batch(struct reader *r, const struct sc_schema *schema, const struct sc_batch *b) {
    for (uint32_t i = 0; i < sc_batch_count(b); i++) {
        r->base.line++;
        sc_arena_reset(&r->row_mem);
        for (uint32_t c = 0; c < schema->n; c++) {
            struct sc_json_tree action = {.key = schema->fields[c].name};
            SC_TRY(to_node(&r->row_mem, &b->cols[c], sc_batch_row(b, i), &action));
            if (action.kind != JK_NULL)
                SC_TRY(r->base.visit(&r->base, &action));
        }
    }
    return NULL;
}

/* ---- files ---- */

static struct sc_error *choose_columns(struct reader *r, const struct sc_schema *all, struct sc_schema *ret) {
    static const char *const of_state[] = {"add", "sidecar", "metaData", "protocol", "domainMetadata", "txn", NULL};
    static const char *const of_files[] = {"add", "sidecar", "remove", NULL};
    SC_TRY_ALLOC(ret->fields = SC_NEW_N(&r->mem, struct sc_field, all->n));
    for (uint32_t i = 0; i < all->n; i++)
        for (const char *const *kind = r->user->copies_files ? of_files : of_state; *kind; kind++)
            if (sc_str_eqc(all->fields[i].name, *kind))
                ret->fields[ret->n++] = all->fields[i];
    return NULL;
}

static struct sc_error *read_parquet(struct reader *r, const struct sc_reader_env *env, struct sc_file_info file) {
    struct sc_option options[] = {{SC_STR("datetimeRebaseMode"), SC_STR("CORRECTED")},
                                  {SC_STR("int96RebaseMode"), SC_STR("CORRECTED")}};
    struct sc_scan scan = {SC_STR("parquet"), options, SC_COUNTOF(options)};
    const struct sc_format *format = sc_format_find(scan.format);
    struct sc_scan_reader *rows = NULL;
    struct sc_prefetch *prefetch = NULL;
    struct sc_file_facts facts;
    struct sc_batch *b;
    r->base.path = file.path;
    r->base.line = 0;
    r->base.scratch = &r->row_mem;
    SC_TRY(format->inspect(&r->mem, env, &file, options, scan.n_options, &facts));
    SC_TRY(choose_columns(r, &facts.schema, &scan.table));
    const struct sc_split whole = {file.path, 0, facts.rows, file.size, file.mtime_us, file.version};
    if (!scan.table.n) /* a sidecar may have only tombstones, and an empty table no files */
        return sc_file_column(&facts, r->user->copies_files ? SC_STR("protocol") : SC_STR("remove"), 0) < facts.schema.n
                   ? NULL
                   : sc_delta_corrupt(&r->base, "has no actions");
    if (sc_storage_is_remote(env->storage, file.path))
        SC_TRY(sc_format_prefetch(format, &scan, &whole, 1, env, &prefetch));
    struct sc_error *e = format->open(&scan, &whole, env, &rows);
    while (!e && !(e = format->next(rows, &b)) && b)
        e = visit_batch(r, &scan.table, b);
    format->close(rows);
    if (prefetch)
        env->storage->remote->release(env->storage->self, prefetch);
    return e;
}

static struct sc_error *add_sidecar(struct reader *r, const struct sc_json_tree *action) {
    const struct sc_str directory = sc_path_join(&r->mem, r->base.log->directory, SC_STR("_sidecars"));
    struct sc_file_info file = {0};
    SC_TRY_ALLOC(directory.p);
    SC_TRY(sc_delta_resolve(&r->mem, directory, sc_json_get_text(action, "path"), &file.path));
    if (!file.path.p || r->is_in_sidecar)
        return sc_delta_corrupt(&r->base, "has an invalid sidecar");
    SC_TRY_ALLOC(sc_vec_push(&r->mem, &r->files, file));
    return NULL;
}

static struct sc_error *visit(struct sc_delta_visitor *v, const struct sc_json_tree *action) {
    struct reader *r = SC_CONTAINER_OF(v, struct reader, base);
    if (sc_str_eqc(action->key, "sidecar"))
        return add_sidecar(r, action);
    r->user->version = v->version;
    r->user->path = v->path;
    r->user->line = v->line;
    r->user->scratch = v->scratch;
    return sc_str_eqc(action->key, "remove") && !r->user->copies_files ? NULL : r->user->visit(r->user, action);
}

static struct sc_error *read_files(struct reader *r, const struct sc_reader_env *env,
                                   const struct sc_delta_checkpoint *checkpoint) {
    for (uint32_t i = 0; i < checkpoint->n_parts; i++)
        SC_TRY_ALLOC(sc_vec_push(&r->mem, &r->files, checkpoint->parts[i]));
    for (size_t i = 0; i < r->files.n; i++) {
        struct sc_file_info file = r->files.v[i];
        r->is_in_sidecar = i >= checkpoint->n_parts;
        if (r->is_in_sidecar)
            SC_TRY(sc_delta_stat(r->base.log, file.path, &file));
        if (sc_str_ends(file.path, SC_STR(".json")))
            SC_TRY(sc_delta_read_commits(&r->base, &(struct sc_delta_commit){checkpoint->version, file}, 1));
        else
            SC_TRY(read_parquet(r, env, file));
    }
    return NULL;
}

struct sc_error *sc_delta_read_checkpoint(struct sc_delta_visitor *v, const struct sc_delta_checkpoint *checkpoint) {
    struct reader r = {{visit, .log = v->log, .version = checkpoint->version}, v};
    struct sc_reader_env env = v->log->env;
    env.footer_only = true;
    SC_TRY(sc_file_cache_new(1, &env.files));
    struct sc_error *e = read_files(&r, &env, checkpoint);
    sc_file_cache_free(env.files);
    sc_arena_free(&r.row_mem);
    sc_arena_free(&r.mem);
    return e;
}

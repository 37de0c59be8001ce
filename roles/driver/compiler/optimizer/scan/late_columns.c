/* LateMaterialization: the first few rows of a wide table in some order.
 *
 * A top-N keeps finding better rows all through its input, so it decompresses every column of nearly every row group.
 * Here a first scan reads only the sort key and what the filter needs, and a semi join with the keys that win lets the
 * second one skip all other pages. The top-N stays above it and decides among equal keys as before. */
#include "roles/common/formats/scan/prune.h"
#include "roles/common/serde/forms.h"
#include "roles/driver/compiler/optimizer/optimizer.h"

#define ROWS_PER_RESULT 250000u /* of the table, at least: with fewer, most row groups hold a result anyway */
#define WIDTH_RATIO 4u          /* of all bytes to those that are read twice, at least */

/* Equality and order agree for these, and joins filter scans by them. */
static bool is_suitable_key(const struct sc_expr *e) {
    enum sc_type_id id = e->type->id;
    bool is_moment = id == SC_T_DATE || id == SC_T_TIMESTAMP || id == SC_T_TIMESTAMP_NTZ;
    return e->kind == SC_X_COLUMN && (sc_type_is_integral(e->type) || is_moment || id == SC_T_DECIMAL);
}

/* The Parquet scan below filters and projections that give the same rows twice and cannot fail; else NULL. Adds the
 * columns that the filters read to `early`. */
static struct sc_error *find_scan(struct sc_opt *o, const struct sc_logical *n, struct sc_ids *early,
                                  const struct sc_logical **ret) {
    *ret = NULL;
    for (; n->op == SC_L_FILTER || sc_opt_passes_on(n); n = n->children[0]) {
        for (uint32_t i = 0; n->op == SC_L_FILTER && i < n->filter.n_preds; i++) {
            const struct sc_expr *e = n->filter.preds[i];
            if (!sc_expr_is_safe(e))
                return NULL;
            SC_TRY(sc_opt_refs(o, e, early, NULL));
        }
    }
    const struct sc_relation *r = n->op == SC_L_RELATION ? n->relation.rel : NULL;
    if (r && sc_format_has(r->format, SC_FORMAT_COLUMNAR) &&
        !sc_option_is_on(r->options, r->n_options, "ignoreCorruptFiles") &&
        !sc_option_is_on(r->options, r->n_options, "ignoreMissingFiles"))
        *ret = n;
    return NULL;
}

static bool pays(const struct sc_logical *scan, const struct sc_ids *early, uint64_t results) {
    const struct sc_relation *r = scan->relation.rel;
    const struct sc_file_facts *largest = NULL;
    uint64_t rows = 0, early_bytes = 0, all_bytes = 0;
    for (uint32_t i = 0; i < r->n_files; i++) {
        rows += r->files[i].rows;
        if (r->files[i].col_bytes && (!largest || r->files[i].rows > largest->rows))
            largest = &r->files[i];
    }
    if (!largest || rows / ROWS_PER_RESULT < results)
        return false;
    for (uint32_t i = 0; i < scan->n_out; i++) {
        uint32_t column = scan->relation.columns[i],
                 at = sc_file_column(largest, r->schema.fields[column].name, column);
        uint64_t bytes = at < largest->schema.n ? largest->col_bytes[at] : 0;
        all_bytes += bytes;
        early_bytes += sc_ids_has(early, scan->out[i].id) ? bytes : 0;
    }
    return all_bytes / WIDTH_RATIO >= early_bytes;
}

/* The sort's input, less the rows whose first key is not that of one of the first `results`. */
static struct sc_error *keep_winners(struct sc_opt *o, const struct sc_logical *sort, uint64_t results,
                                     const struct sc_logical **ret) {
    const struct sc_expr *key = sort->sort.keys[0].expr;
    const struct sc_attr attr = {key->col, key->name, key->type, key->nullable};
    const struct sc_logical *keys = sc_opt_project(o, sort->children[0], &key, &attr, 1);
    struct sc_logical *by_key = SC_NEW(o->a, struct sc_logical);
    if (!keys || !by_key)
        return sc_error_no_memory();
    *by_key = *sort;
    by_key->sort.n_keys = 1;
    SC_TRY_ALLOC(keys = sc_opt_with_children(o, by_key, &keys));
    SC_TRY_ALLOC(keys = sc_opt_limit(o, keys, results, 0));
    SC_TRY(sc_opt_fresh(o, keys, &keys));
    const struct sc_expr *winner = sc_opt_attr(o->a, &keys->out[0]);
    SC_TRY_ALLOC(winner);
    const struct sc_expr *on = sc_expr_call2(o->a, SC_F_EQ, sc_type_of(SC_T_BOOLEAN), key, winner);
    SC_TRY_ALLOC(on);
    SC_TRY_ALLOC(*ret = sc_opt_join(o, SC_JOIN_SEMI, sort->children[0], keys, on));
    return NULL;
}

static struct sc_error *rewrite(struct sc_opt *o, const struct sc_logical *n, void *changed,
                                const struct sc_logical **ret) {
    const struct sc_logical *sort = n->op == SC_L_LIMIT ? n->children[0] : n, *scan;
    struct sc_ids early = {0};
    uint64_t results;
    *ret = n;
    if (n->op != SC_L_LIMIT || sort->op != SC_L_SORT || sort->sort.local || !sort->sort.n_keys || !n->limit.limit ||
        __builtin_add_overflow(n->limit.limit, n->limit.offset, &results))
        return NULL;
    const struct sc_expr *key = sort->sort.keys[0].expr;
    if (!is_suitable_key(key) || key->nullable)
        return NULL;
    SC_TRY(sc_opt_refs(o, key, &early, NULL));
    SC_TRY(find_scan(o, sort->children[0], &early, &scan));
    if (!scan || !pays(scan, &early, results))
        return NULL;
    const struct sc_logical *winners;
    SC_TRY(keep_winners(o, sort, results, &winners));
    SC_TRY_ALLOC(sort = sc_opt_with_children(o, sort, &winners));
    SC_TRY_ALLOC(*ret = sc_opt_with_children(o, n, &sort));
    *(bool *)changed = true;
    return NULL;
}

/* Runs on a pruned plan, whose scans tell what is read, and prunes the new ones. */
struct sc_error *sc_opt_materialize_late(struct sc_opt *o, const struct sc_logical *in, const struct sc_logical **ret) {
    bool changed = false;
    SC_TRY(sc_opt_map_plan(o, in, rewrite, &changed, ret));
    return changed ? sc_opt_prune_columns(o, *ret, ret) : NULL;
}

/* Each node is serialized with the digests of its children in place of them, and with a column's position among the
 * children's columns in place of its id. */
#include "fingerprint.h"

#include <xxhash.h>

#include "net/store/vended.h"
#include "net/store/trial/trial.h"
#include "roles/common/conf/storage.h"
#include "roles/driver/session/vended.h"
#include "roles/common/plan/dataset.h"
#include "roles/common/storage/glob.h"
#include "roles/driver/catalog/catalog.h"
#include "roles/driver/compiler/analyzer/analyzer.h"
#include "roles/driver/compiler/subplan.h"

#define NOT_FOUND UINT32_MAX
#define FOLD_BYTES ((size_t)1 << 16) /* a longer serialization is replaced by its digest */
#define EXACT_ROWS_MAX 1000u         /* more literal rows are compared by their address */

struct walk {
    sc_fingerprint_fn visit;
    void *arg;
    const char *time_zone; /* NULL: it does not count */
    struct sc_arena scratch;
    uint32_t recursion; /* the number of the innermost RECURSE */
    bool is_exact;
    bool is_pinned;         /* the layout of this node's rows counts, which a shared subplan would lose */
    uint32_t n_positions;   /* such operators above this node: it may be shared only together with them */
    uint64_t n_unique;      /* nodes that were made to differ from all others */
    struct sc_map subplans; /* their fingerprints */
};

struct scope { /* a node that is being serialized */
    struct walk *walk;
    const struct scope *outer; /* whose columns SC_X_OUTER refers to; NULL: there is none */
    const struct sc_logical *node;
    struct sc_buf bytes;
    uint64_t files;
    uint32_t guess; /* columns are mostly used in their order */
};

static struct sc_error *fingerprint(struct walk *w, const struct scope *outer, const struct sc_logical *n,
                                    struct sc_fingerprint *ret);

struct sc_digest sc_digest_of(const void *p, size_t n) {
    XXH128_hash_t h = XXH3_128bits(p, n);
    return (struct sc_digest){h.low64, h.high64};
}

static void fold(struct sc_buf *b) {
    if (b->failed || b->n < FOLD_BYTES)
        return;
    struct sc_digest d = sc_digest_of(b->p, b->n);
    b->n = 0;
    sc_put_bytes(b, &d, sizeof d);
}

static uint32_t position(const struct sc_logical *n, uint32_t id, uint32_t guess) {
    uint32_t before = 0;
    for (uint32_t c = 0; c < n->n_children; c++) {
        const struct sc_logical *child = n->children[c];
        if (guess >= before && guess - before < child->n_out && child->out[guess - before].id == id)
            return guess;
        for (uint32_t i = 0; i < child->n_out; i++)
            if (child->out[i].id == id)
                return before + i;
        before += child->n_out;
    }
    return NOT_FOUND;
}

static void put_column(struct scope *s, uint32_t id) {
    uint32_t at = position(s->node, id, s->guess);
    uint32_t depth = 0;
    s->guess = at + 1;
    for (const struct scope *o = s->outer; o && at == NOT_FOUND; o = o->outer, depth++)
        at = position(o->node, id, 0);
    sc_put_varint(&s->bytes, depth);
    sc_put_varint(&s->bytes, at);
}

static struct sc_error *put_plan(struct scope *s, const struct scope *outer, const struct sc_logical *n) {
    struct sc_fingerprint f;
    SC_TRY(fingerprint(s->walk, outer, n, &f));
    sc_put_bytes(&s->bytes, &f.plan, sizeof f.plan);
    s->files = sc_mix64(s->files) + f.files;
    return NULL;
}

static void put_address(struct sc_buf *b, const void *p) {
    sc_put_bytes(b, (const void *)&p, sizeof p);
}

static void make_unique(struct scope *s) {
    sc_put_varint(&s->bytes, ++s->walk->n_unique);
}

/* ---- expressions ---- */

static void put_value(struct sc_buf *b, const struct sc_type *t, uint8_t phys, const struct sc_value *v) {
    sc_expr_encode(b, &(struct sc_expr){.kind = SC_X_LITERAL, .phys = phys, .type = t, .value = v});
}

static bool differs_by_statement(const struct sc_expr *literal) {
    return sc_node_is_current_time(literal) || literal->fn == SC_F_RAND;
}

static void put_window(struct sc_buf *b, const struct sc_window_spec *w) {
    for (; w; w = w->within) {
        sc_put_u8(b, (uint8_t)(1 | w->ignore_nulls << 1 | w->frame.rows << 2));
        sc_put_varint(b, w->n_args);
        sc_put_varint(b, w->n_partition);
        sc_put_str(b, (struct sc_str){(const char *)w->order, w->n_order});
        sc_put_u8(b, w->frame.start);
        sc_put_u8(b, w->frame.end);
        sc_put_svarint(b, w->frame.start_rows);
        sc_put_svarint(b, w->frame.end_rows);
    }
    sc_put_u8(b, 0);
}

static struct sc_error *put_expr(const struct sc_expr *e, void *scope, const struct sc_expr **ret) {
    struct scope *s = scope;
    struct sc_buf *b = &s->bytes;
    const struct sc_expr *same;
    *ret = e;
    sc_put_u8(b, e->kind);
    if (e->kind == SC_X_COLUMN || e->kind == SC_X_OUTER) {
        put_column(s, e->col);
        return NULL;
    }
    sc_put_u8(b, (uint8_t)(e->distinct | e->legacy << 1 | (e->filter != NULL) << 2 | e->mode << 3 | e->order << 5));
    sc_put_varint(b, e->fn);
    sc_put_varint(b, e->col);
    sc_put_varint(b, e->n_args);
    const bool takes_zone =
        s->walk->time_zone && (e->kind == SC_X_CALL || e->kind == SC_X_CAST) && sc_an_depends_on_zone(e);
    sc_put_str(b, sc_str_c(e->zone ? e->zone : takes_zone ? s->walk->time_zone : ""));
    sc_type_encode(b, e->type);
    put_window(b, e->window);
    if (s->walk->is_exact && e->kind == SC_X_CALL && !sc_node_is_deterministic(e))
        make_unique(s);
    if (e->kind == SC_X_LITERAL && (s->walk->is_exact || !differs_by_statement(e)))
        put_value(b, e->type, e->phys, e->value);
    for (uint32_t i = 0; i < e->n_args; i++)
        SC_TRY(put_expr(e->args[i], s, &same));
    if (e->filter)
        SC_TRY(put_expr(e->filter, s, &same));
    if (e->kind != SC_X_SUBQUERY)
        return NULL;
    sc_put_u8(b, e->sub->kind);
    for (uint32_t i = 0; i < e->sub->n_left; i++)
        SC_TRY(put_expr(e->sub->left[i], s, &same));
    return put_plan(s, s, e->sub->plan);
}

/* ---- operators ---- */

static uint64_t hash_files(const struct sc_relation *r) {
    uint64_t h = r->n_files + r->backing.hash;
    for (const struct sc_file_facts *f = r->files; r->n_files && f < r->files + r->n_files; f++) {
        if (!f->n_splits)
            continue;
        h = XXH3_64bits_withSeed(f->splits->path.p, f->splits->path.n, h + f->splits->file_size);
        h = XXH3_64bits_withSeed(f->splits->partition.p, f->splits->partition.n, h + (uint64_t)f->splits->mtime_us);
    }
    return h;
}

static bool has_vended_credentials(const struct sc_relation *r) {
    for (uint32_t i = 0; i < r->n_options; i++)
        if (sc_str_starts(r->options[i].key, SC_STR(SC_VENDED_RENEWAL_PREFIX)))
            return true;
    return sc_options_are_vended(r->options, r->n_options);
}

static void put_relation(struct scope *s) {
    const struct sc_relation *r = s->node->relation.rel;
    if (!sc_str_eqc(r->format, SC_DATASET_FORMAT)) /* a dataset is identified by an option */
        sc_put_str(&s->bytes, r->name);
    s->files = hash_files(r);
    const struct sc_table *t = r->backing.table;
    sc_put_u64(&s->bytes, t ? 0 : s->files); /* only its splits tell one micro-batch from the next */
    for (uint32_t i = 0; t && i <= t->dataframe.n_more_paths; i++) { /* views of two sessions may have one name */
        const struct sc_str path = sc_table_path_at(t, i);
        sc_put_str(&s->bytes, path);
        sc_put_u64(&s->bytes, !t->name.n && sc_glob_has(path) ? s->files : 0);
    }
    sc_put_str(&s->bytes, r->format);
    sc_put_varint(&s->bytes, r->n_options);
    const bool is_vended = has_vended_credentials(r);
    for (uint32_t i = 0; i < r->n_options; i++) {
        /* Each statement has other credentials, but a trial has other files. */
        if (is_vended && sc_is_file_system_key(r->options[i].key) && !sc_str_eqc(r->options[i].key, SC_TRIAL_SETTING))
            continue;
        sc_put_str(&s->bytes, r->options[i].key);
        sc_put_str(&s->bytes, r->options[i].value);
    }
    sc_scan_hints_encode(&s->bytes, &r->hints);
    for (uint32_t i = 0; i < s->node->n_out; i++) {
        sc_put_varint(&s->bytes, s->node->relation.columns[i]);
        sc_put_str(&s->bytes, r->schema.fields[s->node->relation.columns[i]].name);
    }
}

/* Which records of a text file are malformed depends on the columns that are read. */
static bool shows_malformed(const struct sc_relation *r) {
    bool shows = false;
    for (uint32_t i = 0; i < r->n_options; i++)
        shows |= sc_str_ieqc(r->options[i].key, "columnNameOfCorruptRecord") ||
                 (sc_str_ieqc(r->options[i].key, "mode") && sc_str_ieqc(r->options[i].value, "dropMalformed"));
    for (uint32_t i = 0; i < r->schema.n; i++)
        shows |= sc_str_eqc(r->schema.fields[i].name, "_corrupt_record");
    return shows;
}

static void put_exact_relation(struct scope *s) {
    const struct sc_logical *n = s->node;
    put_address(&s->bytes, n->relation.rel);
    for (uint32_t i = 0; i < n->n_out; i++)
        sc_put_varint(&s->bytes, n->relation.columns[i]);
    if (shows_malformed(n->relation.rel))
        make_unique(s);
}

static void put_rows(struct sc_buf *b, const struct sc_logical *n) {
    sc_put_varint(b, n->values.n_rows);
    for (uint64_t row = 0; row < n->values.n_rows; row++) {
        for (uint32_t c = 0; c < n->n_out; c++)
            put_value(b, n->out[c].type, (uint8_t)sc_phys_of(n->out[c].type), &n->values.rows[row][c]);
        fold(b);
    }
}

static void put_directions(struct sc_buf *b, const struct sc_sort_key *keys, uint32_t n) {
    sc_put_varint(b, n);
    for (uint32_t i = 0; i < n; i++)
        sc_put_u8(b, (uint8_t)(keys[i].desc | keys[i].nulls_last << 1));
}

static void put_numbers(struct sc_buf *b, int64_t first, int64_t second, int64_t third) {
    sc_put_svarint(b, first);
    sc_put_svarint(b, second);
    sc_put_svarint(b, third);
}

/* What a node has besides children, columns and expressions. */
static void put_members(struct scope *s) {
    const struct sc_logical *n = s->node;
    struct sc_buf *b = &s->bytes;
    switch ((enum sc_logical_op)n->op) { /* no default: the compiler reports a missing operator */
    case SC_L_RELATION:
        (s->walk->is_exact ? put_exact_relation : put_relation)(s);
        break;
    case SC_L_VALUES:
        if (s->walk->is_exact && n->values.n_rows > EXACT_ROWS_MAX)
            put_address(b, (const void *)n->values.rows);
        else
            put_rows(b, n);
        break;
    case SC_L_RANGE:
        put_numbers(b, n->range.start, n->range.end, n->range.step);
        put_numbers(b, n->range.partitions, 0, 0);
        break;
    case SC_L_JOIN:
        put_numbers(b, n->join.type, n->join.null_aware, 0);
        break;
    case SC_L_AGGREGATE:
        sc_put_varint(b, n->exprs.n_groups);
        break;
    case SC_L_SORT:
        sc_put_u8(b, n->sort.local);
        put_directions(b, n->sort.keys, n->sort.n_keys);
        break;
    case SC_L_LIMIT:
        put_numbers(b, (int64_t)n->limit.limit, (int64_t)n->limit.offset, 0);
        break;
    case SC_L_RECURSE:
        put_numbers(b, n->recurse.levels, n->recurse.rows, 0);
        break;
    case SC_L_ROUND:
        sc_put_varint(b, s->walk->recursion - n->round.number);
        break;
    case SC_L_WINDOW:
        sc_put_varint(b, n->window.most);
        break;
    case SC_L_GENERATE:
        sc_put_u8(b, n->generate.outer);
        break;
    case SC_L_NATIVE:
        sc_put_strs(b, &n->native, 1);
        break;
    case SC_L_PYTHON_MAP:
        sc_put_strs(b, &n->python_map.record, 1);
        break;
    case SC_L_SCRIPT:
        sc_put_strs(b, n->script.words, n->script.n);
        sc_put_strs(b, n->script.files, n->script.n_files);
        break;
    case SC_L_REPARTITION:
        put_numbers(b, n->repartition.how, n->repartition.n, n->repartition.rebalance);
        put_directions(b, n->repartition.keys, n->repartition.n_keys);
        break;
    case SC_L_HINT:
        sc_put_u8(b, (uint8_t)n->hint.strategy);
        break;
    case SC_L_WATERMARK:
        put_numbers(b, n->watermark.delay_ms, 0, 0);
        put_address(b, n->watermark.op);
        break;
    case SC_L_DEDUPLICATE:
        sc_put_u8(b, n->deduplicate.within_watermark);
        break;
    case SC_L_STATEFUL:
        put_address(b, n->stateful.op);
        break;
    case SC_L_BARRIER:
    case SC_L_PIN:
    case SC_L_POSITION:
    case SC_L_PYTHON_EVAL:
    case SC_L_FILTER:
    case SC_L_PROJECT:
    case SC_L_EXPAND:
    case SC_L_UNION:
        break;
    }
}

static struct sc_error *put_node(struct scope *s) {
    const struct sc_logical *n = s->node;
    struct sc_logical copy = *n;
    sc_put_u8(&s->bytes, n->op);
    sc_put_varint(&s->bytes, n->n_children);
    sc_put_varint(&s->bytes, n->n_out);
    const bool is_pinned = s->walk->is_pinned;
    if (is_pinned)
        make_unique(s);
    s->walk->is_pinned = n->op == SC_L_POSITION ? is_pinned : sc_logical_pins_input(n, is_pinned);
    s->walk->n_positions += n->op == SC_L_POSITION;
    for (uint32_t c = 0; c < n->n_children; c++) /* the right side of a join may be lateral */
        SC_TRY(put_plan(s, n->op == SC_L_JOIN && c == 1 ? s : s->outer, n->children[c]));
    s->walk->is_pinned = is_pinned;
    s->walk->n_positions -= n->op == SC_L_POSITION;
    bool passes_columns = sc_logical_info(n)->output != SC_L_OUTPUT_OWN;
    for (uint32_t i = 0; i < n->n_out; i++) {
        sc_type_encode(&s->bytes, n->out[i].type);
        if (passes_columns)
            sc_put_varint(&s->bytes, position(n, n->out[i].id, i));
    }
    put_members(s);
    if (s->walk->is_exact && !sc_logical_info(n)->has_exprs && !sc_logical_is_deterministic(n))
        make_unique(s);
    SC_TRY(sc_logical_map_exprs(&s->walk->scratch, &copy, put_expr, s));
    return s->bytes.failed ? sc_error_no_memory() : NULL;
}

static bool counts_as_child(const struct walk *w, const struct sc_logical *n) {
    if (n->op != SC_L_PROJECT || n->n_out != n->children[0]->n_out)
        return n->op == SC_L_HINT && !w->is_exact;
    for (uint32_t i = 0; i < n->n_out; i++)
        if (n->exprs.exprs[i]->kind != SC_X_COLUMN || n->exprs.exprs[i]->col != n->children[0]->out[i].id)
            return false;
    return true;
}

static struct sc_error *fingerprint_body(struct walk *w, const struct sc_subplan *subplan, struct sc_fingerprint *ret) {
    struct sc_fingerprint *known = sc_map_get(&w->subplans, SC_ADDRESS_KEY(subplan));
    if (!known) {
        SC_TRY_ALLOC(known = SC_NEW(&w->scratch, struct sc_fingerprint));
        SC_TRY(fingerprint(w, NULL, subplan->body, known));
        if (!sc_map_put(&w->scratch, &w->subplans, SC_ADDRESS_KEY(subplan), known))
            return sc_error_no_memory();
    }
    *ret = *known;
    return NULL;
}

static struct sc_error *fingerprint(struct walk *w, const struct scope *outer, const struct sc_logical *n,
                                    struct sc_fingerprint *ret) {
    while (counts_as_child(w, n))
        n = n->children[0];
    const struct sc_subplan *subplan = sc_subplan_of(n);
    if (subplan)
        SC_TRY(fingerprint_body(w, subplan, ret));
    if (subplan && !w->is_exact)
        return NULL;
    struct scope s = {.walk = w, .outer = outer, .node = n};
    uint32_t recursion = w->recursion;
    if (n->op == SC_L_RECURSE)
        w->recursion = n->recurse.number;
    struct sc_error *e = put_node(&s);
    w->recursion = recursion;
    *ret = (struct sc_fingerprint){sc_digest_of(s.bytes.p, s.bytes.n), s.files};
    sc_buf_free(&s.bytes);
    return e || !w->visit || (w->n_positions && !subplan) ? e : w->visit(n, ret, w->arg);
}

struct sc_error *sc_fingerprint(const struct sc_logical *plan, sc_fingerprint_fn visit, void *arg,
                                struct sc_fingerprint *ret) {
    return sc_fingerprint_in(NULL, plan, visit, arg, ret);
}

struct sc_error *sc_fingerprint_in(const char *time_zone, const struct sc_logical *plan, sc_fingerprint_fn visit,
                                   void *arg, struct sc_fingerprint *ret) {
    struct walk w = {.visit = visit, .arg = arg, .time_zone = time_zone};
    struct sc_error *e = fingerprint(&w, NULL, plan, ret);
    sc_arena_free(&w.scratch);
    return e;
}

struct sc_error *sc_fingerprint_exact(const struct sc_logical *plan, sc_fingerprint_fn visit, void *arg) {
    struct walk w = {.visit = visit, .arg = arg, .is_exact = true};
    struct sc_fingerprint f;
    struct sc_error *e = fingerprint(&w, NULL, plan, &f);
    sc_arena_free(&w.scratch);
    return e;
}

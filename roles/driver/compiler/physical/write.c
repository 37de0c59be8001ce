/* INSERT's last step: what a query gives goes to files. */
#include "physical.h"

static uint32_t highest_id(const struct sc_plan *p) {
    uint32_t max = p->id;
    for (uint32_t i = 0; i < p->n_children; i++) max = SC_MAX(max, highest_id(p->children[i]));
    return max;
}

static struct sc_error *over(struct sc_arena *a, enum sc_op op, uint32_t id, struct sc_plan *child, struct sc_plan **ret) {
    SC_TRY_ALLOC(*ret = SC_NEW(a, struct sc_plan));
    **ret = (struct sc_plan){.op = (uint8_t)op, .id = id, .n_children = 1, .est_rows = child->est_rows};
    SC_TRY_ALLOC((*ret)->children = SC_NEW_N(a, struct sc_plan *, 1));
    (*ret)->children[0] = child;
    return NULL;
}

/* Partition columns as the text that names folders. */
static struct sc_error *as_text(struct sc_arena *a, uint32_t id, uint32_t n_partition, struct sc_plan **root) {
    const struct sc_schema *in = &(*root)->out;
    struct sc_plan *p;
    SC_TRY(over(a, SC_OP_PROJECT, id, *root, &p));
    p->out.n = in->n;
    SC_TRY_ALLOC(p->out.fields = SC_NEW_N(a, struct sc_field, in->n));
    SC_TRY_ALLOC(p->project.exprs = SC_NEW_N(a, const struct sc_expr *, in->n));
    for (uint32_t i = 0; i < in->n; i++) {
        const struct sc_field *f = &in->fields[i];
        const struct sc_expr *e = sc_expr_column(a, i, f->type, f->nullable, f->name);
        if (e && i >= in->n - n_partition && f->type->id != SC_T_STRING) e = sc_expr_cast(a, e, sc_type_of(SC_T_STRING), SC_ANSI);
        SC_TRY_ALLOC(p->project.exprs[i] = e);
        p->out.fields[i] = (struct sc_field){f->name, e->type, e->nullable};
    }
    *root = p;
    return NULL;
}

/* One more column: a row's bucket, which is Spark's pmod(hash(columns), n), so that Spark finds each row where it looks for it. */
static struct sc_error *with_bucket(struct sc_arena *a, uint32_t id, const struct sc_buckets *b, struct sc_plan **root) {
    const struct sc_schema *in = &(*root)->out;
    const struct sc_type *t = sc_type_of(SC_T_INT);
    const struct sc_expr **args = SC_NEW_N(a, const struct sc_expr *, b->n_columns), *n = sc_expr_literal(a, t, (struct sc_value){.i = b->n});
    struct sc_plan *p;
    SC_TRY(over(a, SC_OP_PROJECT, id, *root, &p));
    p->out.n = in->n + 1;
    SC_TRY_ALLOC(args);
    SC_TRY_ALLOC(p->out.fields = SC_NEW_N(a, struct sc_field, p->out.n));
    SC_TRY_ALLOC(p->project.exprs = SC_NEW_N(a, const struct sc_expr *, p->out.n));
    for (uint32_t i = 0; i < in->n; i++) {
        const struct sc_field *f = &in->fields[i];
        SC_TRY_ALLOC(p->project.exprs[i] = sc_expr_column(a, i, f->type, f->nullable, f->name));
        p->out.fields[i] = *f;
    }
    for (uint32_t i = 0; i < b->n_columns; i++) args[i] = p->project.exprs[b->columns[i]];
    const struct sc_expr *e = n ? sc_expr_call(a, SC_F_HASH, t, args, b->n_columns) : NULL;
    if (e) e = sc_expr_call2(a, SC_F_MOD, t, e, n); /* between -n and n */
    if (e) e = sc_expr_call2(a, SC_F_ADD, t, e, n);
    if (e) e = sc_expr_call2(a, SC_F_MOD, t, e, n);
    SC_TRY_ALLOC(p->project.exprs[in->n] = e);
    p->out.fields[in->n] = (struct sc_field){SC_STR(""), t, e->nullable};
    *root = p;
    return NULL;
}

static struct sc_error *sort_by(struct sc_arena *a, const struct sc_schema *in, uint32_t column, struct sc_plan *sort) {
    const struct sc_field *f = &in->fields[column];
    struct sc_sort_key *k = &sort->sort.keys[sort->sort.n_keys++];
    SC_TRY_ALLOC(k->expr = sc_expr_column(a, column, f->type, f->nullable, f->name));
    return NULL;
}

/* Rows of a partition and bucket one after another, so that each has few files, in the order that the table's buckets have. */
static struct sc_error *sorted(struct sc_arena *a, uint32_t id, uint32_t n_partition, const struct sc_buckets *b, struct sc_plan **root) {
    const struct sc_schema *in = &(*root)->out;
    struct sc_plan *p;
    SC_TRY(over(a, SC_OP_SORT, id, *root, &p));
    p->out = *in;
    SC_TRY_ALLOC(p->sort.keys = SC_NEW_N(a, struct sc_sort_key, n_partition + 1 + b->n_sort));
    for (uint32_t i = in->n - (b->n > 0) - n_partition; i < in->n; i++) SC_TRY(sort_by(a, in, i, p));
    for (uint32_t i = 0; i < b->n_sort; i++) SC_TRY(sort_by(a, in, b->sort[i], p));
    *root = p;
    return sc_physical_sort_partitions(a, false, root);
}

/* PARTITION (day = '2024-01-01'): are the last n columns the same in all rows? */
static bool ends_in_literals(const struct sc_plan *p, uint32_t n) {
    while (n && p->op == SC_OP_PROJECT && p->project.exprs[p->out.n - n]->kind == SC_X_LITERAL) n--;
    return !n;
}

struct sc_error *sc_plan_write(struct sc_arena *a, const struct sc_write *w, const struct sc_buckets *b, struct sc_query *q) {
    struct sc_stage *last = &q->stages[q->n_stages - 1];
    struct sc_plan *root = last->root, *write;
    uint32_t id = 0;
    for (uint32_t i = 0; i < q->n_stages; i++) {
        uint32_t most = highest_id(q->stages[i].root);
        id = SC_MAX(id, most);
    }
    static const struct sc_buckets none;
    if (!b || !b->n) b = &none;
    if (q->adaptive)
        sc_physical_defer_write(q->adaptive, w, b);
    bool one_place = !b->n && ends_in_literals(root, w->n_partition);
    if (w->n_partition) SC_TRY(as_text(a, ++id, w->n_partition, &root));
    if (b->n) SC_TRY(with_bucket(a, ++id, b, &root));
    if (!one_place) SC_TRY(sorted(a, ++id, w->n_partition, b, &root));
    SC_TRY(over(a, SC_OP_WRITE, id + 1, root, &write));
    write->write = *w;
    write->write.buckets = b->n > 0;
    SC_TRY(sc_written_schema(a, &write->out));
    last->root = write;
    q->out = write->out;
    return NULL;
}

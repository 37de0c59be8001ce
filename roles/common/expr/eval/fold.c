#include "program.h"

#define FOLD_BYTES ((size_t)16 << 20) /* larger values are not for plans: they are made where they are used */

/* The value of a row as a literal's, strings copied into `a`. */
static struct sc_error *value_of(struct sc_arena *a, const struct sc_vec *v, uint32_t row, struct sc_value *ret);

static struct sc_error *items_of(struct sc_arena *a, const struct sc_vec *v, uint32_t row, struct sc_value *ret) {
    bool list = v->phys == SC_P_LIST;
    struct sc_listv l = list ? ((const struct sc_listv *)v->data)[sc_vec_index(v, row)] : (struct sc_listv){v->form == SC_CONST ? 0 : row, 1};
    struct sc_value *items = SC_NEW_N(a, struct sc_value, (size_t)l.n * v->n_child);
    SC_TRY_ALLOC(items);
    for (uint32_t i = 0; i < l.n; i++)
        for (uint32_t c = 0; c < v->n_child; c++) SC_TRY(value_of(a, &v->child[c], l.off + i, &items[i * v->n_child + c]));
    ret->items = items;
    ret->n_items = l.n * v->n_child;
    return NULL;
}

static struct sc_error *value_of(struct sc_arena *a, const struct sc_vec *v, uint32_t row, struct sc_value *ret) {
    *ret = (struct sc_value){.null = sc_vec_is_null(v, row)};
    if (ret->null) return NULL;
    const void *p = sc_vec_values(v);
    uint32_t i = sc_vec_index(v, row);
    switch (v->phys) {
    case SC_P_BOOL: ret->i = ((const uint8_t *)p)[i]; break;
    case SC_P_I8: ret->i = ((const int8_t *)p)[i]; break;
    case SC_P_I16: ret->i = ((const int16_t *)p)[i]; break;
    case SC_P_I32: ret->i = ((const int32_t *)p)[i]; break;
    case SC_P_I64: ret->i = ((const int64_t *)p)[i]; break;
    case SC_P_I128: ret->i128 = ((const sc_i128 *)p)[i]; break;
    case SC_P_F32: ret->f = (double)((const float *)p)[i]; break;
    case SC_P_F64: ret->f = ((const double *)p)[i]; break;
    case SC_P_INTERVAL: ret->interval = ((const struct sc_interval *)p)[i]; break;
    case SC_P_STR:
        ret->s = sc_arena_str(a, sc_strv_str(&((const struct sc_strv *)p)[i]));
        SC_TRY_ALLOC(ret->s.p);
        break;
    default: return items_of(a, v, row, ret);
    }
    return NULL;
}

struct sc_error *sc_value_read(struct sc_arena *a, const struct sc_vec *v, uint32_t row, struct sc_value *ret) {
    bool wide = sc_phys_of(v->type) == SC_P_I128;
    SC_TRY(value_of(a, v, row, ret));
    if (ret->null || (v->phys == SC_P_I128) == wide) return NULL;
    if (wide) ret->i128 = ret->i;
    else ret->i = (int64_t)ret->i128;
    return NULL;
}

/* Elements may share the bytes of one string, which literals do not. */
static bool fits(const struct sc_vec *v, uint32_t row, size_t *left) {
    if (sc_vec_is_null(v, row)) return true;
    uint32_t i = sc_vec_index(v, row);
    struct sc_listv l = v->phys == SC_P_LIST ? ((const struct sc_listv *)v->data)[i] : (struct sc_listv){i, v->phys == SC_P_STRUCT};
    size_t n = v->phys == SC_P_STR ? ((const struct sc_strv *)sc_vec_values(v))[i].n : (size_t)l.n * v->n_child * sizeof(struct sc_value);
    if (n > *left) return false;
    *left -= n;
    for (uint32_t k = 0; k < l.n; k++)
        for (uint32_t c = 0; c < v->n_child; c++)
            if (!fits(&v->child[c], l.off + k, left)) return false;
    return true;
}

static struct sc_error *fold(struct sc_arena *a, struct sc_arena *scratch, const struct sc_expr *e, const struct sc_eval_env *env, const struct sc_expr **ret) {
    struct sc_program *p;
    struct sc_run *r = NULL;
    struct sc_vec out;
    struct sc_value v;
    SC_TRY(sc_program_compile(scratch, &e, 1, env, &p));
    SC_TRY(sc_run_new(p, &r));
    struct sc_error *err = sc_run_eval(r, &(struct sc_batch){.rows = 1}, &out);
    size_t left = FOLD_BYTES;
    if (!err && !fits(&out, 0, &left)) err = SC_ERR(VALUE_MEMORY, {"functionName", "a constant"}, {"limitBytes", SC_F("%zu", FOLD_BYTES)});
    if (!err) err = value_of(a, &out, 0, &v);
    sc_run_free(r);
    if (err) return err;
    struct sc_expr *literal = sc_expr_literal(a, e->type, v);
    SC_TRY_ALLOC(literal);
    literal->phys = e->phys; /* a decimal may lie in another width than its type says */
    literal->at = e->at;
    *ret = literal;
    return NULL;
}

struct sc_error *sc_expr_fold(struct sc_arena *a, const struct sc_expr *e, const struct sc_eval_env *env, const struct sc_expr **ret) {
    *ret = e;
    if (e->kind == SC_X_LITERAL) return NULL;
    struct sc_eval_env one = {.time_zone = env ? env->time_zone : NULL, .batch_rows = 1, .value_bytes = FOLD_BYTES};
    struct sc_arena scratch = {0};
    struct sc_error *err = fold(a, &scratch, e, &one, ret);
    sc_arena_free(&scratch);
    return err;
}

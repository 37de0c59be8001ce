/* Iceberg's partition transforms (value/transform.h), which a partitioned write evaluates for every row. */
#include "roles/common/expr/eval/kernel.h"
#include "roles/common/value/decimal.h"
#include "roles/common/value/transform_steps.h"

/* out[i] = `result`, which is in terms of `x`, the last argument. The first loop is one that the compiler vectorizes.
 */
#define MAP(c, In, Out, result)                            \
    do {                                                   \
        const uint32_t last = (c)->n_args - 1;             \
        const In *restrict in = (c)->v[last];              \
        __typeof__(Out) *restrict out = (c)->out;          \
        if (!(c)->rows && (c)->mask[last]) {               \
            for (uint32_t i = 0, n = (c)->n; i < n; i++) { \
                const In x = in[i];                        \
                out[i] = (result);                         \
            }                                              \
            break;                                         \
        }                                                  \
        SC_EACH(c, i) {                                    \
            const In x = in[i & (c)->mask[last]];          \
            out[i] = (result);                             \
        }                                                  \
    } while (0)

static int32_t width_at(const struct sc_call *c, uint32_t row) {
    return SC_ARG(c, int32_t, 0, row);
}

static struct sc_error *check_widths(const struct sc_call *c, const char *what) {
    SC_EACH(c, i) {
        if (width_at(c, i) <= 0)
            return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Invalid %s %" PRId32, what, width_at(c, i))},
                          {"reason", "it must be greater than 0"});
        if (!c->mask[0])
            break;
    }
    return NULL;
}

static void hash_values(struct sc_call *c) {
    const struct sc_vec *v = &c->args[1];
    if (v->phys == SC_P_STR)
        MAP(c, struct sc_strv, uint32_t, sc_transform_hash_bytes(sc_strv_str(&x)));
    else if (v->phys == SC_P_I128)
        MAP(c, sc_i128, uint32_t, sc_transform_hash_decimal(x));
    else if (v->phys == SC_P_I32)
        MAP(c, int32_t, uint32_t, sc_transform_hash_long(x));
    else if (v->type->id == SC_T_DECIMAL)
        MAP(c, int64_t, uint32_t, sc_transform_hash_decimal(x));
    else if (v->type->id == SC_T_TIME)
        MAP(c, int64_t, uint32_t, sc_transform_hash_long(x / 1000));
    else
        MAP(c, int64_t, uint32_t, sc_transform_hash_long(x));
}

static struct sc_error *k_bucket(struct sc_call *c) {
    uint32_t *out = c->out;
    SC_TRY(check_widths(c, "number of buckets"));
    hash_values(c);
    if (c->mask[0] || c->rows || !c->n) {
        SC_EACH(c, i)
            out[i] = (uint32_t)sc_transform_bucket(out[i], width_at(c, i));
        return NULL;
    }
    /* Lemire, Kaser and Kurz, "Faster Remainder by Direct Computation" (2019). */
    const uint64_t width = (uint64_t)width_at(c, 0), inverse = UINT64_MAX / width + 1;
    for (uint32_t i = 0, n = c->n; i < n; i++)
        out[i] = (uint32_t)((sc_u128)(inverse * (out[i] & INT32_MAX)) * width >> 64);
    return NULL;
}

/* Rounding down can add a digit: -99.9 becomes -100.0. */
static struct sc_error *check_precision(const struct sc_call *c) {
    const struct sc_type *type = c->e->type;
    SC_EACH(c, i) {
        if (!sc_decimal_fits(sc_int_at(c->out, c->e->phys, i), type->precision))
            return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Cannot truncate to a width of %" PRId32, width_at(c, i))},
                          {"reason", SC_F("the result does not fit DECIMAL(%u,%u)", type->precision, type->scale)});
    }
    return NULL;
}

static struct sc_error *truncate_texts(struct sc_call *c) {
    const bool is_binary = c->e->type->id == SC_T_BINARY;
    SC_EACH(c, i) {
        const struct sc_str s = sc_transform_truncate_text(sc_arg_str(c, 1, i), width_at(c, i), is_binary);
        ((struct sc_strv *)c->out)[i] = sc_strv_make(s.p, (uint32_t)s.n);
    }
    return NULL;
}

static struct sc_error *k_truncate(struct sc_call *c) {
    SC_TRY(check_widths(c, "width"));
    if (c->e->phys == SC_P_STR)
        return truncate_texts(c);
    if (c->e->phys == SC_P_I32)
        MAP(c, int32_t, int32_t, sc_transform_truncate_int(x, width_at(c, i)));
    else if (c->e->phys == SC_P_I64)
        MAP(c, int64_t, int64_t, sc_transform_truncate_long(x, width_at(c, i)));
    else if (c->args[1].phys == SC_P_I64) /* a wide decimal that the optimizer has proven small */
        MAP(c, int64_t, sc_i128, sc_transform_truncate_decimal(x, width_at(c, i)));
    else
        MAP(c, sc_i128, sc_i128, sc_transform_truncate_decimal(x, width_at(c, i)));
    return c->e->type->id == SC_T_DECIMAL ? check_precision(c) : NULL;
}

#define OF_DAYS(name, step)                                       \
    static struct sc_error *name(struct sc_call *c) {             \
        if (c->args[0].type->id == SC_T_DATE)                     \
            MAP(c, int32_t, int32_t, step(x));                    \
        else                                                      \
            MAP(c, int64_t, int32_t, step(sc_transform_days(x))); \
        return NULL;                                              \
    }
OF_DAYS(k_years, sc_transform_years)
OF_DAYS(k_months, sc_transform_months)
OF_DAYS(k_days, +)

static struct sc_error *k_hours(struct sc_call *c) {
    MAP(c, int64_t, int32_t, sc_transform_hours(x));
    return NULL;
}

static const struct sc_kernel sc_kernels_iceberg_table[] = {
    {.fn = SC_F_ICEBERG_BUCKET, .flags = SC_K_RAISES, .run = k_bucket},
    {.fn = SC_F_ICEBERG_TRUNCATE, .flags = SC_K_RAISES, .run = k_truncate},
    {.fn = SC_F_ICEBERG_YEARS, .flags = SC_K_DENSE, .run = k_years},
    {.fn = SC_F_ICEBERG_MONTHS, .flags = SC_K_DENSE, .run = k_months},
    {.fn = SC_F_ICEBERG_DAYS, .flags = SC_K_DENSE, .run = k_days},
    {.fn = SC_F_ICEBERG_HOURS, .flags = SC_K_DENSE, .run = k_hours},
};
SC_KERNELS(sc_kernels_iceberg);

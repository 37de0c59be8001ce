/* Expressions that hash, sort and compare values of any shape. */
#include "private.h"

#include <math.h>

#define INFINITE "double('inf')"
#define GOLDEN_RATIO 0.6180339887498949
/* Below these, the logarithm of the scale would be infinite, or its rounding greater than the unit. */
#define RELATIVE_MIN 1e-12
#define ABSOLUTE_MIN 1e-300
#define COARSE_STEP 4096.0 /* tolerances */
#define FINE_STEP 256.0
#define FINEST_STEP 4.0
#define MASK_BITS 31u

static const char *field(struct diff *d, const char *x, const struct shape *child) {
    return diff_sql(d, "%s[%s]", x, child->field);
}

/* The integral of 1 / tolerance(x): numbers within the tolerance are at most 1 apart, whatever their size. */
static const char *scaled(struct diff *d, const struct shape *t, const char *x) {
    const double relative = fmax(t->tolerance.relative, RELATIVE_MIN);
    const double absolute = fmax(t->tolerance.absolute, ABSOLUTE_MIN);
    return diff_sql(d, "signum(%s) * (ln(%.17eD + %.17eD * abs(%s)) - %.17eD) / %.17eD", x, absolute, relative, x,
                    log(absolute), relative);
}

/* xxhash64 skips nulls and does not mark where an array ends, so both are spelled out. */
const char *diff_hash_arguments(struct diff *d, const struct shape *t, const char *x, enum hash_mode mode, int seed) {
    if (!t->has_reals)
        mode = HASH_EXACT;
    if (t->kind == SHAPE_ARRAY) {
        const char *v = diff_variable(d);
        return diff_sql(d, "size(%s), transform(%s, %s -> xxhash64(%d, %s IS NULL, %s))", x, x, v, seed, v,
                        diff_hash_arguments(d, t->children, v, mode, seed));
    }
    if (t->kind == SHAPE_STRUCT) {
        struct texts arguments = {0};
        for (const struct shape *c = t->children; c < t->children + t->n_children; c++) {
            const char *f = field(d, x, c);
            diff_add(d, &arguments, diff_sql(d, "%s IS NULL, %s", f, diff_hash_arguments(d, c, f, mode, seed)));
        }
        return diff_join(d, &arguments);
    }
    if (mode == HASH_EXACT)
        return x;
    const char *finite = "0D";
    if (mode == HASH_COARSE)
        finite = diff_sql(d, "rint(%s / %.1fD)", scaled(d, t, x), COARSE_STEP);
    else if (mode == HASH_FINE)
        finite = diff_sql(d, "rint(%s / %.1fD + %.3fD)", scaled(d, t, x), fmax(ldexp(FINE_STEP, -seed), FINEST_STEP),
                          fmod(seed * GOLDEN_RATIO, 1));
    return diff_sql(d, "if(abs(%s) < " INFINITE ", %s, %s)", x, finite, x);
}

static const char *sorted_array(struct diff *d, const struct shape *element, const char *x) {
    const char *v = diff_variable(d);
    if (element->has_arrays)
        x = diff_sql(d, "transform(%s, %s -> %s)", x, v, diff_sorted(d, element, v));
    if (!element->has_reals || element->kind == SHAPE_REAL)
        return diff_sql(d, "sort_array(%s)", x);
    /* Field by field, the rounding of an early number would decide the order. */
    const char *keyed =
        diff_sql(d, "named_struct('h', xxhash64(%s IS NULL, %s), 'p', %s, 'v', %s)", v,
                 diff_hash_arguments(d, element, v, HASH_WITHOUT_REALS, 0), diff_projection(d, element, v, 0), v);
    return diff_sql(d, "transform(sort_array(transform(%s, %s -> %s)), %s -> %s['v'])", x, v, keyed, v, v);
}

const char *diff_sorted(struct diff *d, const struct shape *t, const char *x) {
    struct texts members = {0};
    if (!t->has_arrays)
        return x;
    if (t->kind == SHAPE_ARRAY)
        return sorted_array(d, t->children, x);
    for (const struct shape *c = t->children; c < t->children + t->n_children; c++)
        diff_add(d, &members, diff_sql(d, "%s, %s", c->field, diff_sorted(d, c, field(d, x, c))));
    return diff_sql(d, "if(%s IS NULL, NULL, named_struct(%s))", x, diff_join(d, &members));
}

/* Masks of the nulls are cheaper to hash than a flag for each column. */
const char *diff_row_hash(struct diff *d, enum hash_mode mode, int seed) {
    struct texts arguments = {0};
    diff_add(d, &arguments, diff_sql(d, "%d", seed));
    for (uint32_t first = 0; first < d->n_columns; first += MASK_BITS) {
        struct texts bits = {0};
        for (uint32_t i = first; i < SC_MIN(first + MASK_BITS, d->n_columns); i++)
            diff_add(d, &bits, diff_sql(d, "shiftleft(int(c%u IS NULL), %u)", i, i - first));
        diff_add(d, &arguments, diff_fold(d, &bits, "|", "0"));
    }
    for (uint32_t i = 0; i < d->n_columns; i++) {
        const struct shape *t = &d->columns[i].shape;
        const char *x = diff_sql(d, "c%u", i);
        diff_add(d, &arguments, diff_hash_arguments(d, t, mode == HASH_EXACT ? x : diff_sorted(d, t, x), mode, seed));
    }
    return diff_sql(d, "xxhash64(%s)", diff_join(d, &arguments));
}

const char *diff_sorted_name(struct diff *d, uint32_t i) {
    return diff_sql(d, "%c%u", d->columns[i].shape.has_arrays ? 'd' : 'c', i);
}

/* The weights are between 0.5 and 1, and have no simple ratios, so that distinct rows rarely have the same mean. */
const char *diff_weighted_mean(struct diff *d, const struct texts *terms, uint32_t variant) {
    struct texts weighted = {0};
    for (size_t i = 0; i < terms->n; i++) {
        const double weight = sqrt(0.25 + 0.75 * fmod((double)(i + 1) * (variant + 1) * GOLDEN_RATIO, 1));
        diff_add(d, &weighted, diff_sql(d, "%s * %.17eD", terms->v[i], weight / (double)terms->n));
    }
    return diff_fold(d, &weighted, "+", "0D");
}

const char *diff_projection(struct diff *d, const struct shape *t, const char *x, uint32_t variant) {
    struct texts terms = {0};
    if (t->kind == SHAPE_REAL)
        return diff_sql(d, "if(abs(%s) < " INFINITE ", %s, 0D)", x, scaled(d, t, x));
    if (t->kind == SHAPE_ARRAY) {
        const char *v = diff_variable(d), *i = diff_variable(d);
        const char *weighted =
            diff_sql(d, "transform(%s, (%s, %s) -> %s * sqrt(0.25D + (%s + 1) * %.17eD %% 0.75D))", x, v, i,
                     diff_projection(d, t->children, v, variant), i, (variant + 1) * GOLDEN_RATIO);
        return diff_sql(d, "coalesce(aggregate(%s, 0D, (%s, %s) -> %s + %s) / greatest(size(%s), 1), 0D)", weighted, v,
                        i, v, i, x);
    }
    for (const struct shape *c = t->children; c < t->children + t->n_children; c++)
        if (c->has_reals)
            diff_add(d, &terms, diff_projection(d, c, field(d, x, c), variant));
    return diff_weighted_mean(d, &terms, variant);
}

static const char *distance(struct diff *d, const char *x, const char *y) {
    return diff_sql(d, "abs(double(%s) - %s)", x, y);
}

static const char *magnitude(struct diff *d, const char *x, const char *y) {
    return diff_sql(d, "greatest(abs(%s), abs(%s))", x, y);
}

const char *diff_is_close(struct diff *d, const struct shape *t, const char *x, const char *y) {
    struct texts terms = {0};
    if (!t->has_reals)
        return diff_sql(d, "(%s <=> %s)", x, y);
    if (t->kind == SHAPE_REAL) {
        const char *apart = distance(d, x, y); /* NaN is greater than infinity */
        diff_add(d, &terms, diff_sql(d, "%s < " INFINITE, apart));
        diff_add(d, &terms,
                 diff_sql(d, "%s <= %.17eD + %.17eD * %s", apart, t->tolerance.absolute, t->tolerance.relative,
                          magnitude(d, x, y)));
    } else if (t->kind == SHAPE_ARRAY) {
        const char *v = diff_variable(d), *w = diff_variable(d);
        diff_add(d, &terms, diff_sql(d, "size(%s) = size(%s)", x, y));
        diff_add(d, &terms,
                 diff_sql(d, "forall(zip_with(%s, %s, (%s, %s) -> %s), %s -> %s)", x, y, v, w,
                          diff_is_close(d, t->children, v, w), v, v));
    } else {
        diff_add(d, &terms, diff_sql(d, "%s IS NOT NULL AND %s IS NOT NULL", x, y));
        for (const struct shape *c = t->children; c < t->children + t->n_children; c++)
            diff_add(d, &terms, diff_is_close(d, c, field(d, x, c), field(d, y, c)));
    }
    return diff_sql(d, "(%s <=> %s OR coalesce(%s, false))", x, y, diff_fold(d, &terms, "AND", "true"));
}

const char *diff_deviation(struct diff *d, const struct shape *t, const char *x, const char *y, bool is_relative) {
    struct texts terms = {0};
    if (t->kind == SHAPE_REAL)
        return diff_sql(d, "if(%s <=> %s, 0D, try_divide(%s, %s))", x, y, distance(d, x, y),
                        is_relative ? magnitude(d, x, y) : "1D");
    if (t->kind == SHAPE_ARRAY) {
        const char *v = diff_variable(d), *w = diff_variable(d);
        return diff_sql(d, "array_max(zip_with(%s, %s, (%s, %s) -> %s))", x, y, v, w,
                        diff_deviation(d, t->children, v, w, is_relative));
    }
    for (const struct shape *c = t->children; c < t->children + t->n_children; c++)
        if (c->has_reals)
            diff_add(d, &terms, diff_deviation(d, c, field(d, x, c), field(d, y, c), is_relative));
    return diff_sql(d, "greatest(0D, %s)", diff_join(d, &terms));
}

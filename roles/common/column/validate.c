#include "validate.h"

const char *sc_selection_validate(const struct sc_batch *b, uint32_t capacity_rows) {
    if (b->rows > capacity_rows)
        return "it has more rows than its consumers have space for";
    for (uint32_t i = 0; b->sel && i < b->n_sel; i++) {
        if (b->sel[i] >= b->rows)
            return "a selected row is beyond its end";
        if (i && b->sel[i] <= b->sel[i - 1])
            return "its selection does not ascend";
    }
    return NULL;
}

static bool is_integer(unsigned phys) {
    return phys >= SC_P_I8 && phys <= SC_P_I128;
}

/* Of a vector that has a value. */
static const char *validate_shape(const struct sc_vec *v, const struct sc_type *type) {
    const unsigned phys = sc_phys_of(type);
    const bool is_nested = phys == SC_P_LIST || phys == SC_P_STRUCT;
    if (v->phys != phys && !(is_integer(v->phys) && is_integer(phys)))
        return "the physical type does not fit the type";
    if (v->form > SC_DICT || (v->form == SC_DICT && (is_nested || !v->dict || !v->codes)))
        return "the form is not valid";
    if (is_nested && v->n_child != type->n_fields)
        return "the number of children does not fit the type";
    return phys != SC_P_STRUCT && !sc_vec_values(v) ? "the values are missing" : NULL;
}

static const char *validate_string(const struct sc_strv *s, size_t *bytes) {
    if (s->n > INT32_MAX)
        return "a string is not initialized, or was freed";
    if (s->n <= SC_STRV_INLINE) {
        const struct sc_strv padded = sc_strv_make(sc_strv_ptr(s), s->n);
        return sc_strv_eq(s, &padded) ? NULL : "a short string is not padded with zeros";
    }
    *bytes += s->n;
    (void)*(const volatile char *)(s->ptr + s->n - 1); /* for AddressSanitizer */
    return memcmp(s->prefix, s->ptr, sizeof s->prefix) != 0 ? "a string's bytes were freed or overwritten" : NULL;
}

static const char *validate_rows(const struct sc_vec *v, const struct sc_field *field, const uint32_t *sel,
                                 struct sc_listv range, size_t *bytes);

static const char *validate_children(const struct sc_vec *v, const struct sc_type *type, uint32_t index,
                                     size_t *bytes) {
    struct sc_listv range = {index, 1};
    if (v->phys == SC_P_LIST) {
        range = ((const struct sc_listv *)v->data)[index];
        if (range.n && !sc_range_ok(range.off, range.n, v->child_rows))
            return "a list ends beyond its elements";
    }
    const char *problem = NULL;
    for (uint32_t c = 0; c < v->n_child && !problem; c++)
        problem = validate_rows(&v->child[c], &type->fields[c], NULL, range, bytes);
    return problem;
}

static const char *validate_value(const struct sc_vec *v, const struct sc_type *type, uint32_t row, size_t *bytes) {
    const uint32_t index = sc_vec_index(v, row);
    if (v->form == SC_DICT && index >= v->dict->n)
        return "a code is beyond its dictionary";
    switch (v->phys) {
    case SC_P_BOOL:
        return ((const uint8_t *)sc_vec_values(v))[index] > 1 ? "a boolean is neither 0 nor 1" : NULL;
    case SC_P_STR:
        return validate_string((const struct sc_strv *)sc_vec_values(v) + index, bytes);
    case SC_P_LIST:
    case SC_P_STRUCT:
        return validate_children(v, type, index, bytes);
    default:
        return NULL;
    }
}

static const char *validate_null(const struct sc_vec *v, const struct sc_field *field, uint32_t row) {
    if (!field->nullable)
        return "a value that is not nullable is null";
    const bool has_code = v->form == SC_DICT && v->phys != SC_P_NONE;
    return has_code && v->codes[row] && v->codes[row] >= v->dict->n ? "a null's code is beyond its dictionary" : NULL;
}

/* The positions `range` of `sel`, or without it those rows. */
static const char *validate_rows(const struct sc_vec *v, const struct sc_field *field, const uint32_t *sel,
                                 struct sc_listv range, size_t *bytes) {
    const char *problem = NULL;
    bool has_shape = false;
    *bytes += (size_t)range.n * sizeof(struct sc_strv);
    if (v->form == SC_FLAT && !v->valid && is_integer(v->phys)) /* any bits are valid */
        range.n = SC_MIN(range.n, 1u);
    for (uint32_t i = 0; i < range.n && !problem && *bytes <= SC_VALIDATE_BYTES; i++) {
        const uint32_t row = sel ? sel[range.off + i] : range.off + i;
        if (sc_vec_is_null(v, row)) {
            problem = validate_null(v, field, row);
            continue;
        }
        problem = has_shape ? NULL : validate_shape(v, field->type);
        has_shape = true;
        if (!problem)
            problem = validate_value(v, field->type, row, bytes);
    }
    return problem;
}

const char *sc_vec_validate(const struct sc_vec *v, const struct sc_field *field, const struct sc_batch *b,
                            size_t *bytes) {
    return validate_rows(v, field, b->sel, (struct sc_listv){0, sc_batch_count(b)}, bytes);
}

/* The vectors and matrices of pyspark.ml: their types, views of their values, and their serialization.
 *
 * Views borrow their arrays. All functions are thread-safe. */
#ifndef SC_LINALG_VECTOR_H
#define SC_LINALG_VECTOR_H

#include "base/buf.h"
#include "roles/common/column/build.h"
#include "roles/common/expr/expr.h"

struct sc_vector {
    uint32_t size;
    uint32_t n;             /* stored values; `size` if it is dense */
    const int32_t *indices; /* strictly ascending and below size; NULL: dense */
    const double *values;
};

struct sc_matrix { /* always dense */
    uint32_t rows, columns;
    const double *values; /* row after row */
};

static inline struct sc_vector sc_vector_dense(const double *values, uint32_t size) {
    return (struct sc_vector){size, size, NULL, values};
}
/* The index of the k-th stored value. */
static inline uint32_t sc_vector_index(const struct sc_vector *v, uint32_t k) {
    return v->indices ? (uint32_t)v->indices[k] : k;
}
double sc_vector_at(const struct sc_vector *v, uint32_t index);
void sc_vector_expand(const struct sc_vector *v, double *out); /* writes v->size values */
/* The array has v->size values. */
double sc_vector_dot(const struct sc_vector *v, const double *x);
void sc_vector_axpy(double factor, const struct sc_vector *v, double *y); /* y += factor * v */

/* The same for arrays, with the widest instructions that the CPU has. */
double sc_dot(const double *x, const double *y, size_t n);
void sc_axpy(double factor, const double *x, double *y, size_t n);
double sc_squared_distance(const double *x, const double *y, size_t n);

/* Before a function whose loops should be vectorized: it is compiled for AVX2 with FMA and any x86-64, or NEON. */
#if defined(__x86_64__) && !defined(__clang__) && !defined(__SANITIZE_THREAD__)
#define SC_SIMD __attribute__((target_clones("arch=x86-64-v3", "default"), optimize("O3", "fp-contract=fast")))
#elif defined(__aarch64__) && !defined(__clang__)
#define SC_SIMD __attribute__((optimize("O3", "fp-contract=fast")))
#else
#define SC_SIMD
#endif
/* GCC before 12 cannot dispatch on a level of x86-64. */
#if defined(__x86_64__) && !defined(__clang__) && !defined(__SANITIZE_THREAD__) && __GNUC__ < 12
#undef SC_SIMD
#define SC_SIMD __attribute__((target_clones("fma", "default"), optimize("O3", "fp-contract=fast")))
#endif

/* ---- as SQL values ---- */

const struct sc_type *sc_vector_type(void); /* VectorUDT; static */
const struct sc_type *sc_matrix_type(void);
/* By structure, so a struct that has lost its user-defined type counts. */
bool sc_type_is_vector(const struct sc_type *t);
bool sc_type_is_matrix(const struct sc_type *t);

/* Views of rows 0 to n - 1 of a flat column whose children are flat too. A null row gets values == NULL; all others
 * have values. Returns NULL, or a static reason why a row is not a valid vector. */
const char *sc_vectors_view(const struct sc_vec *column, uint32_t n, struct sc_vector *out);

/* These append one value to a builder of sc_vector_type(). */
void sc_build_vector(struct sc_build *b, const struct sc_vector *v);
/* As Spark's Vector.compressed: dense or sparse without zeros, whichever is smaller. */
void sc_build_vector_compressed(struct sc_build *b, const struct sc_vector *v);
/* A dense vector whose values the caller writes before its next use of b. NULL: out of memory. */
double *sc_build_vector_dense(struct sc_build *b, uint32_t size);
/* These append one value to a builder of an array of numbers. */
void sc_build_array(struct sc_build *b, const void *values, uint32_t n);
void *sc_build_array_slots(struct sc_build *b, uint32_t n); /* as sc_build_vector_dense */

/* Between views and literals; results are copies in `a`. Reading validates: ML_INVALID_DATA. */
struct sc_error *sc_vector_to_value(struct sc_arena *a, const struct sc_vector *v, struct sc_value *ret);
struct sc_error *sc_vector_of_value(struct sc_arena *a, const struct sc_value *v, struct sc_vector *ret);
/* `by_row` is Spark's isTransposed. */
struct sc_error *sc_matrix_to_value(struct sc_arena *a, const struct sc_matrix *m, bool by_row, struct sc_value *ret);
/* From any of the four layouts. */
struct sc_error *sc_matrix_of_value(struct sc_arena *a, const struct sc_value *v, struct sc_matrix *ret);

/* ---- arrays in models, which only travel between processes of one architecture ---- */

/* A count and the elements, aligned to 8 bytes from the start of the buffer. */
void sc_put_array(struct sc_buf *b, const void *values, size_t n, size_t each);
/* In place: the reader's bytes must start at an address that is a multiple of 8. Never NULL; after a failure of the
 * reader *ret_n is 0. */
const void *sc_get_array(struct sc_reader *r, size_t each, size_t *ret_n);
/* The same, but the reader fails and the result is NULL unless there are exactly n. */
const void *sc_get_array_of(struct sc_reader *r, size_t each, size_t n);

/* The rule of Spark's Vector.compressed: 12 bytes for each nonzero and 16 more, against 8 for each element. */
static inline bool sc_vector_prefers_sparse(size_t n_nonzeros, size_t size) {
    return 3 * n_nonzeros + 4 < 2 * size;
}

#endif

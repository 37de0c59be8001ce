/* For files that are loops over columns: include it before their functions. gcc at -O2 vectorises a loop only when its length
 * is known; these are worth it whatever their length. */
#ifndef SC_COLUMN_LOOPS_H
#define SC_COLUMN_LOOPS_H

#if defined __GNUC__ && !defined __clang__ && defined __OPTIMIZE__
#pragma GCC optimize("tree-vectorize", "vect-cost-model=dynamic")
#endif

/* Before a static function: it is also compiled for AVX2, which has the same results. */
#if defined __x86_64__ && !defined __clang__ && !defined __SANITIZE_THREAD__
#define SC_WIDE __attribute__((target_clones("avx2", "default")))
#else
#define SC_WIDE
#endif

#endif

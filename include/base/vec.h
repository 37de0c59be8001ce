/* Dynamic arrays in an arena. Declare with SC_VEC(T) name; growth leaves the old storage to the arena.
 *
 *     SC_VEC(struct expr *) args = {0};
 *     SC_TRY_ALLOC(sc_vec_push(arena, &args, e));     // NULL when memory is exhausted
 *     for (size_t i = 0; i < args.n; i++) use(args.v[i]); */
#ifndef SC_BASE_VEC_H
#define SC_BASE_VEC_H

#include "base/arena.h"

#define SC_VEC(T) \
    struct {      \
        T *v;     \
        size_t n, cap; \
    }

void *sc_vec_grow_(struct sc_arena *a, void *v, size_t n, size_t *cap, size_t each);

/* Makes room for one more; evaluates to the array, or NULL when memory is exhausted (the vector is then unusable). */
#define sc_vec_reserve1(arena, vec) \
    ((vec)->n < (vec)->cap ? (void *)(vec)->v \
                           : (void *)((vec)->v = sc_vec_grow_((arena), (vec)->v, (vec)->n, &(vec)->cap, sizeof *(vec)->v)))

#define sc_vec_push(arena, vec, item) (sc_vec_reserve1((arena), (vec)) ? ((vec)->v[(vec)->n] = (item), &(vec)->v[(vec)->n++]) : NULL)

#endif

#include "split_entry.h"

struct sc_error *sc_split_entry_take(struct sc_split_entry *s, const struct sc_split *split, bool is_same_file) {
    if (is_same_file && sc_str_eq(s->payload, split->payload))
        return NULL;
    free(s->deleted);
    s->deleted = NULL;
    sc_arena_reset(&s->mem);
    SC_TRY_ALLOC((s->payload = split->payload.n ? sc_arena_str(&s->mem, split->payload) : SC_STR("")).p);
    return sc_file_entry_of(&(struct sc_split){.payload = s->payload}, &s->entry);
}

struct sc_error *sc_split_entry_drop_deleted(struct sc_split_entry *s, const struct sc_reader_env *env,
                                             struct sc_str path, uint64_t rows, uint64_t first, struct sc_batch *b) {
    if (!s->undeleted)
        SC_TRY_ALLOC(s->undeleted = malloc(SC_BATCH_ROWS_MAX * sizeof *s->undeleted));
    if (!s->deleted)
        SC_TRY(sc_file_entry_deleted_rows(env, &s->entry, path, rows, &s->deleted));
    b->n_sel = sc_select_undeleted(s->deleted, first, b->sel, sc_batch_count(b), s->undeleted);
    b->sel = b->n_sel == b->rows ? NULL : s->undeleted;
    return NULL;
}

void sc_split_entry_free(struct sc_split_entry *s) {
    free(s->deleted);
    free(s->undeleted);
    sc_arena_free(&s->mem);
}

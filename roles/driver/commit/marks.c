#include "marks.h"

#include "base/remote.h"
#include "roles/common/storage/path.h"

bool sc_is_mark(struct sc_str path) {
    struct sc_str name = sc_path_base(path);
    return sc_str_eqc(name, SC_SUCCESS_FILE) || sc_str_starts(name, SC_STR(SC_STAMP_PREFIX));
}

static struct sc_error *write_empty(const struct sc_storage *s, struct sc_str path) {
    struct sc_sink *sink;
    SC_TRY_ALLOC(path.p);
    SC_TRY(s->create(s->self, path, &sink));
    return s->commit(s->self, sink, SC_VOLATILE);
}

struct sc_str sc_stamp_path(struct sc_arena *a, struct sc_str table, const struct sc_journal *j) {
    return sc_path_join(a, table, sc_str_c(SC_F(SC_STAMP_PREFIX SC_STR_FMT, SC_STR_ARG(j->id))));
}

static struct sc_error *replace_stamp(struct sc_arena *a, const struct sc_storage *s, struct sc_str table,
                                      const struct sc_journal *j) {
    struct sc_str own = sc_stamp_path(a, table, j);
    struct sc_listing old;
    SC_TRY(s->remote->find(s->self, a, table, &(struct sc_find){SC_STR(SC_STAMP_PREFIX)}, &old));
    SC_TRY(write_empty(s, own));
    for (size_t i = 0; i < old.n; i++) /* one that stays misleads nobody, and the next commit removes it */
        if (!old.v[i].is_dir && !sc_str_eq(sc_path_base(old.v[i].path), sc_path_base(own)))
            sc_error_free(s->remote->remove_files(s->self, &old.v[i].path, 1));
    return NULL;
}

struct sc_error *sc_marks_write(struct sc_arena *a, const struct sc_storage *s, struct sc_str table,
                                const struct sc_journal *j) {
    if (!j->omits_stamp && (j->has_uploads || (j->omits_success && sc_storage_is_remote(s, table))))
        SC_TRY(replace_stamp(a, s, table, j));
    return j->omits_success ? NULL : write_empty(s, sc_path_join(a, table, SC_STR(SC_SUCCESS_FILE)));
}

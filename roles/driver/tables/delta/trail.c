#include "trail.h"

#include "base/json_writer.h"
#include "roles/common/value/text.h"

bool sc_delta_is_own(const struct sc_json_tree *info) {
    return sc_str_starts(sc_json_get_text(info, "engineInfo"), SC_STR("sparkc/"));
}

static bool is_delta_rs(const struct sc_json_tree *info) {
    return sc_str_starts(sc_json_get_text(info, "engineInfo"), SC_STR("delta-rs")) ||
           sc_str_starts(sc_json_get_text(info, "clientVersion"), SC_STR("delta-rs"));
}

void sc_delta_trail_merge(struct sc_delta_trail *t, const struct sc_delta_trail *other) {
    t->is_known |= other->is_known;
    if (other->rival_ms && (!t->rival_ms || other->rival_version > t->rival_version)) {
        t->rival_version = other->rival_version;
        t->rival_ms = other->rival_ms;
    }
    if (other->sizes[0] && (!t->sizes[0] || other->own_version > t->own_version)) {
        t->own_version = other->own_version;
        memcpy(t->sizes, other->sizes, sizeof t->sizes);
    }
}

void sc_delta_trail_add_own(struct sc_delta_trail *t, int64_t version, int64_t size,
                            const struct sc_json_tree *object) {
    const struct sc_json_tree *record = sc_json_get(object, "sparkc");
    struct sc_delta_trail told = {true,
                                  sc_json_get_integer(record, "rivalVersion", 0),
                                  SC_MAX(sc_json_get_integer(record, "rivalTime", 0), 0),
                                  version,
                                  {size}};
    const struct sc_json_tree *earlier = sc_json_get_first(record, "earlierSizes");
    for (size_t i = 1; earlier && i < SC_DELTA_TRAIL_VERSIONS; i++, earlier = earlier->next)
        if (!earlier->text.n || !sc_parse_i64(earlier->text, false, &told.sizes[i]))
            told.sizes[i] = 0;
    sc_delta_trail_merge(t, &told);
}

void sc_delta_trail_add(struct sc_delta_trail *t, const struct sc_delta_commit *commit,
                        const struct sc_json_tree *info) {
    t->is_known = true;
    if (!commit || !info || is_delta_rs(info))
        return;
    if (sc_delta_is_own(info))
        sc_delta_trail_add_own(t, commit->version, (int64_t)commit->file.size, info);
    else
        sc_delta_trail_merge(t, &(struct sc_delta_trail){true, commit->version, commit->file.mtime_us / 1000});
}

void sc_delta_trail_visit(struct sc_delta_trail *t, const struct sc_delta_visitor *v,
                          const struct sc_json_tree *action) {
    if (sc_str_eqc(action->key, "commitInfo"))
        sc_delta_trail_add(t, sc_delta_find_commit(v->log, v->version), action);
}

void sc_delta_trail_extend(struct sc_delta_trail *t, int64_t version, int64_t size) {
    const int64_t distance = version - t->own_version;
    for (int64_t i = SC_DELTA_TRAIL_VERSIONS - 1; i > 0; i--)
        t->sizes[i] = distance > 0 && i >= distance ? t->sizes[i - distance] : 0;
    t->own_version = version;
    t->sizes[0] = size;
}

void sc_delta_trail_put(struct sc_buf *b, const struct sc_delta_trail *t, int64_t version) {
    struct sc_delta_trail next = *t;
    size_t n = SC_DELTA_TRAIL_VERSIONS;
    sc_delta_trail_extend(&next, version, 0);
    while (n > 1 && !next.sizes[n - 1])
        n--;
    sc_json_open(b, "sparkc", '{');
    if (t->rival_ms) {
        sc_json_int(b, "rivalVersion", t->rival_version);
        sc_json_int(b, "rivalTime", t->rival_ms);
    }
    sc_json_open(b, "earlierSizes", '[');
    for (size_t i = 1; i < n; i++)
        sc_json_int(b, NULL, next.sizes[i]);
    sc_json_close(b, ']');
    sc_json_close(b, '}');
}

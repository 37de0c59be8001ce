/* A note is: byte kind | byte operation | svarint rows | name | format | location | external name | kept | problem |
 * count | key and value of each option. An absent text is empty. */
#include "base/map.h"
#include "base/vec.h"
#include "net/store/trial/trial.h"
#include "targets.h"

/* The others count the rows that a rewrite has copied too. */
static int64_t rows_of(const struct sc_object_change *c) {
    return c->inserted_rows < 0 ? c->rows : c->inserted_rows + c->updated_rows + c->deleted_rows;
}

struct sc_error *sc_trial_note_change(const struct sc_storage *trial, const struct sc_object_change *change,
                                      const char *kept, const char *problem) {
    const struct sc_data_object *o = &change->object;
    const char *const texts[] = {o->name, o->format, o->location, o->external_name, kept, problem};
    struct sc_buf b = {0};
    sc_put_u8(&b, (uint8_t)o->kind);
    sc_put_u8(&b, (uint8_t)change->operation);
    sc_put_svarint(&b, rows_of(change));
    for (size_t i = 0; i < SC_COUNTOF(texts); i++)
        sc_put_str(&b, sc_str_c(texts[i]));
    sc_put_varint(&b, o->n_options);
    for (uint32_t i = 0; i < o->n_options; i++) {
        sc_put_str(&b, o->options[i].key);
        sc_put_str(&b, o->options[i].value);
    }
    struct sc_error *e =
        b.failed ? sc_error_no_memory() : sc_trial_add_note(trial, (struct sc_str){(const char *)b.p, b.n});
    sc_buf_free(&b);
    return e;
}

static struct sc_str get_copy(struct sc_arena *a, struct sc_reader *r) {
    const struct sc_str copy = sc_arena_str(a, sc_get_str(r));
    r->failed |= !copy.p;
    return copy;
}

static const char *get_text(struct sc_arena *a, struct sc_reader *r) {
    const struct sc_str text = get_copy(a, r);
    return text.n ? text.p : NULL;
}

static const char *label_of(struct sc_arena *a, const struct sc_trial_target *t) {
    const struct sc_data_object *o = &t->object;
    if (o->name || o->kind == SC_OBJECT_PATH)
        return o->name ? o->name : o->location;
    if (o->external_name && o->location)
        return sc_arena_printf(a, "%s at %s", o->external_name, o->location);
    return o->location ? o->location : t->kept;
}

/* False if it is malformed. */
static bool decode(struct sc_arena *a, struct sc_str note, struct sc_trial_target *ret) {
    struct sc_reader r = sc_reader(note.p, note.n);
    struct sc_data_object *o = &ret->object;
    const uint8_t kind = sc_get_u8(&r), operation = sc_get_u8(&r);
    if (kind > SC_OBJECT_KAFKA_TOPIC || operation > SC_OPERATION_PROCEDURE)
        return false;
    *ret = (struct sc_trial_target){{kind}, .operations = sc_change_operation_name(operation), sc_get_svarint(&r)};
    ret->is_gone = operation == SC_OPERATION_DROP || operation == SC_OPERATION_RENAME;
    const char **texts[] = {&o->name, &o->format, &o->location, &o->external_name, &ret->kept, &ret->problem};
    for (size_t i = 0; i < SC_COUNTOF(texts); i++)
        *texts[i] = get_text(a, &r);
    const size_t n = sc_get_count(&r, 2);
    struct sc_option *options = SC_NEW_N(a, struct sc_option, n);
    for (o->options = options; options && o->n_options < n; o->n_options++) {
        options[o->n_options].key = get_copy(a, &r);
        options[o->n_options].value = get_copy(a, &r);
    }
    ret->label = label_of(a, ret);
    return options && ret->label && !r.failed;
}

static bool has_word(const char *list, const char *word) {
    const char *at = strstr(list, word);
    return at && (at == list || at[-1] == ' ');
}

static struct sc_error *add_later(struct sc_arena *a, struct sc_trial_target *t, struct sc_trial_target later) {
    later.rows = later.rows < 0 ? t->rows : later.rows + SC_MAX(t->rows, (int64_t)0);
    later.operations = has_word(t->operations, later.operations)
                           ? t->operations
                           : sc_arena_printf(a, "%s, %s", t->operations, later.operations);
    if (!later.object.location)
        later.object.location = t->object.location;
    *t = later;
    return t->operations ? NULL : sc_error_no_memory();
}

struct sc_error *sc_trial_targets(struct sc_arena *a, const struct sc_storage *trial, struct sc_trial_target **ret,
                                  size_t *ret_n) {
    SC_VEC(struct sc_trial_target) targets = {0};
    struct sc_map positions = {0}; /* from 1 */
    struct sc_str *notes;
    size_t n;
    SC_TRY(sc_trial_notes(a, trial, &notes, &n));
    for (size_t i = 0; i < n; i++) {
        struct sc_trial_target t;
        if (!decode(a, notes[i], &t))
            return SC_ERR(STORAGE_FAILED, {"action", "read the trial"}, {"path", sc_trial_directory(trial)},
                          {"reason", "its list of targets is not valid; use a new directory"});
        const bool is_relation = t.object.kind != SC_OBJECT_SCHEMA && t.object.kind != SC_OBJECT_FUNCTION;
        const char *key = sc_arena_printf(a, "%d%s", is_relation ? 0 : (int)t.object.kind, t.label);
        SC_TRY_ALLOC(key);
        const size_t at = (size_t)(uintptr_t)sc_map_get(&positions, sc_str_c(key));
        if (at)
            SC_TRY(add_later(a, &targets.v[at - 1], t));
        else if (!sc_vec_push(a, &targets, t) ||
                 !sc_map_put(a, &positions, sc_str_c(key), (void *)(uintptr_t)targets.n))
            return sc_error_no_memory();
    }
    *ret = targets.v;
    *ret_n = targets.n;
    return NULL;
}

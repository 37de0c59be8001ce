#include "statement.h"

#include "base/json_writer.h"

const char *sc_statement_field_name(enum sc_statement_field field) {
    static const char *const names[SC_FIELD_COUNT] = {"type",         "name",      "format", "location",
                                                      "externalName", "operation", "detail", "outcome"};
    return names[field];
}

const char *sc_statement_figure_name(enum sc_statement_figure figure) {
    static const char *const names[SC_FIGURE_COUNT] = {"rows",         "files",       "bytes",
                                                       "insertedRows", "updatedRows", "deletedRows"};
    return names[figure];
}

/* ---- copies ---- */

static size_t kept_bytes(const char *text, size_t bytes_max) {
    size_t n = text ? strnlen(text, bytes_max) : 0;
    while (n && ((unsigned char)text[n] & 0xc0) == 0x80) /* inside a UTF-8 character */
        n--;
    return n;
}

/* False: out of memory. */
static bool copy_text(struct sc_arena *a, const char *text, size_t bytes_max, const char **ret) {
    *ret = text ? sc_arena_strndup(a, text, kept_bytes(text, bytes_max)) : NULL;
    return *ret || !text;
}

static bool copy_object(struct sc_arena *a, struct sc_statement_copy *to, const struct sc_statement_object *from,
                        struct sc_statement_object *ret) {
    *ret = *from;
    for (enum sc_statement_field i = 0; i < SC_FIELD_COUNT; i++) {
        to->objects_bytes += kept_bytes(from->fields[i], SC_STATEMENT_NAME_BYTES_MAX);
        if (to->objects_bytes > SC_STATEMENT_OBJECTS_BYTES_MAX ||
            !copy_text(a, from->fields[i], SC_STATEMENT_NAME_BYTES_MAX, &ret->fields[i]))
            return false;
    }
    return true;
}

static bool is_same_object(const struct sc_statement_object *copy, const struct sc_statement_object *object) {
    for (enum sc_statement_field i = 0; i < SC_FIELD_OPERATION; i++) {
        const struct sc_str kept = {object->fields[i], kept_bytes(object->fields[i], SC_STATEMENT_NAME_BYTES_MAX)};
        if (!sc_str_eq(sc_str_c(copy->fields[i]), kept))
            return false;
    }
    return true;
}

static bool add_reads(struct sc_arena *a, struct sc_statement_copy *to, const struct sc_statement_info *from) {
    const size_t n_earlier = to->reads.n; /* one step names an object once */
    for (uint32_t i = 0; i < from->n_reads; i++) {
        struct sc_statement_object copy;
        size_t k = 0;
        while (k < n_earlier && !is_same_object(&to->reads.v[k], &from->reads[i]))
            k++;
        if (k < n_earlier)
            continue;
        if (to->reads.n == SC_STATEMENT_READS_MAX || !copy_object(a, to, &from->reads[i], &copy) ||
            !sc_vec_push(a, &to->reads, copy))
            return false;
    }
    return true;
}

static bool add_changes(struct sc_arena *a, struct sc_statement_copy *to, const struct sc_statement_info *from) {
    for (uint32_t i = 0; i < from->n_changes; i++) {
        struct sc_statement_object copy;
        if (to->changes.n == SC_STATEMENT_CHANGES_MAX || !copy_object(a, to, &from->changes[i], &copy) ||
            !sc_vec_push(a, &to->changes, copy))
            return false;
    }
    return true;
}

void sc_statement_add(struct sc_arena *a, struct sc_statement_copy *to, const struct sc_statement_info *from) {
    struct sc_statement_info *info = &to->info;
    bool is_whole = !from->is_incomplete;
    if ((from->n_changes || !info->n_changes) && !sc_str_eq(sc_str_c(info->kind), sc_str_c(from->kind)))
        is_whole &= copy_text(a, from->kind, SC_STATEMENT_NAME_BYTES_MAX, &info->kind);
    if (!info->user)
        is_whole &= copy_text(a, from->user, SC_STATEMENT_NAME_BYTES_MAX, &info->user);
    if (!info->text)
        is_whole &= copy_text(a, from->text, SC_STATEMENT_TEXT_BYTES_MAX, &info->text);
    is_whole &= add_changes(a, to, from); /* first, since they matter more */
    is_whole &= add_reads(a, to, from);
    info->reads = to->reads.v;
    info->changes = to->changes.v;
    info->n_reads = (uint32_t)to->reads.n;
    info->n_changes = (uint32_t)to->changes.n;
    info->is_incomplete |= !is_whole;
}

/* ---- JSON ---- */

static void put_object(struct sc_buf *out, const struct sc_statement_object *object, bool is_change) {
    sc_json_open(out, NULL, '{');
    for (enum sc_statement_field i = 0; i < SC_FIELD_COUNT; i++)
        sc_json_optional(out, sc_statement_field_name(i), object->fields[i]);
    if (object->is_temporary)
        sc_json_bool(out, "temporary", true);
    for (enum sc_statement_figure i = 0; is_change && i < SC_FIGURE_COUNT; i++)
        if (object->figures[i] >= 0)
            sc_json_int(out, sc_statement_figure_name(i), object->figures[i]);
    sc_json_close(out, '}');
}

void sc_statement_put_json(struct sc_buf *out, const struct sc_statement_info *statement) {
    sc_json_optional(out, "user", statement->user);
    sc_json_optional(out, "kind", statement->kind);
    sc_json_optional(out, "text", statement->text);
    sc_json_open(out, "reads", '[');
    for (uint32_t i = 0; i < statement->n_reads; i++)
        put_object(out, &statement->reads[i], false);
    sc_json_close(out, ']');
    sc_json_open(out, "changes", '[');
    for (uint32_t i = 0; i < statement->n_changes; i++)
        put_object(out, &statement->changes[i], true);
    sc_json_close(out, ']');
    if (statement->is_incomplete)
        sc_json_bool(out, "incomplete", true);
}

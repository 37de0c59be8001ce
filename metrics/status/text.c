#include "base/buf.h"
#include "base/map.h"
#include "private.h"

#define ELLIPSIS "…"

size_t sc_status_cut(const char *text, size_t max_bytes) {
    size_t n = strnlen(text, max_bytes);
    while (n && ((unsigned char)text[n] & 0xc0) == 0x80)
        n--;
    return n;
}

uint64_t sc_status_text_key(const char *text) {
    return text ? sc_hash_bytes(text, strlen(text)) : 0;
}

void sc_status_set_text(struct sc_collection *c, struct sc_status_entry *entry, char **field, const char *text,
                        size_t max_bytes) {
    if (*field)
        sc_collection_charge(c, entry, -(ptrdiff_t)strlen(*field));
    free(*field);
    *field = NULL;
    if (!text || !*text)
        return;
    size_t n = sc_status_cut(text, max_bytes), n_suffix = text[n] ? strlen(ELLIPSIS) : 0;
    char *copy = malloc(n + n_suffix + 1);
    if (!copy)
        return;
    memcpy(copy, text, n);
    memcpy(copy + n, text[n] ? ELLIPSIS : "", n_suffix + 1);
    sc_collection_charge(c, entry, (ptrdiff_t)(n + n_suffix));
    *field = copy;
}

void sc_status_set_lines(struct sc_collection *c, struct sc_status_entry *entry, char **field, const char *const *lines,
                         size_t n) {
    char text[MAX_DESCRIPTION_BYTES + MAX_NAME_BYTES + 2];
    size_t used = 0;
    for (size_t i = 0; lines && i < n && used <= MAX_DESCRIPTION_BYTES; i++) {
        if (!lines[i])
            continue;
        if (used)
            text[used++] = '\n';
        size_t length = sc_status_cut(lines[i], MAX_NAME_BYTES);
        for (size_t k = 0; k < length; k++)
            text[used++] = lines[i][k] == '\n' ? ' ' : lines[i][k];
    }
    text[used] = 0;
    sc_status_set_text(c, entry, field, text, MAX_DESCRIPTION_BYTES);
}

void sc_status_set_error(struct sc_collection *c, struct sc_status_entry *entry, struct sc_status_run *run,
                         const struct sc_error *error) {
    char text[MAX_ERROR_BYTES + 8];
    size_t used = 0;
    text[0] = 0;
    for (; error && used + 16 < sizeof text; error = error->cause) {
        if (used)
            used += (size_t)snprintf(text + used, sizeof text - used, "\nCaused by: ");
        used += sc_error_message(error, text + used, sizeof text - used);
    }
    sc_status_set_text(c, entry, &run->error, text, MAX_ERROR_BYTES);
}

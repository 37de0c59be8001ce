#include "namesakes.h"

#include "base/name_index.h"
#include "base/utf8.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/serde/forms.h"

static bool has_namesakes(struct sc_arena *a, const struct sc_field *fields, uint32_t n) {
    const struct sc_names names = SC_NAMES(fields, n, name);
    struct sc_hash_index index = {0};
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_field *f = &fields[i];
        if (f->type && has_namesakes(a, f->type->fields, f->type->n_fields))
            return true;
        if (sc_is_ascii(f->name))
            continue;
        for (uint32_t k = sc_names_first(a, &index, names, f->name); k < n; k = sc_names_next(&index, names, k))
            if (!sc_str_ieq(fields[k].name, f->name))
                return true;
    }
    return false;
}

struct sc_error *sc_scan_note_namesakes(struct sc_arena *a, const struct sc_schema *table, struct sc_scan *scan) {
    if (!has_namesakes(a, table->fields, table->n))
        return NULL;
    return sc_options_append(a, &scan->options, &scan->n_options, SC_STR(SC_ASCII_CASE_ONLY), SC_STR("true"));
}

bool sc_scan_has_namesakes(const struct sc_scan *scan) {
    return sc_option_find(scan->options, scan->n_options, SC_ASCII_CASE_ONLY) != NULL;
}

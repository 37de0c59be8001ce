#include "namesakes.h"

#include "base/name_index.h"
#include "base/utf8.h"

bool sc_fields_have_namesakes(struct sc_arena *a, const struct sc_field *fields, uint32_t n) {
    const struct sc_names names = SC_NAMES(fields, n, name);
    struct sc_hash_index index = {0};
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_field *f = &fields[i];
        if (f->type && sc_fields_have_namesakes(a, f->type->fields, f->type->n_fields))
            return true;
        if (sc_is_ascii(f->name))
            continue;
        for (uint32_t k = sc_names_first(a, &index, names, f->name); k < n; k = sc_names_next(&index, names, k))
            if (!sc_str_ieq(fields[k].name, f->name))
                return true;
    }
    return false;
}

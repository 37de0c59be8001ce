#include "definition.h"

#include "store.h"

struct sc_error *sc_definition_write(const struct sc_storage *s, struct sc_str path, const struct sc_table *t) {
    const struct sc_entry e = sc_entry_of_table(t);
    return sc_store_write_file(s, path, &e, SC_STR(""));
}

struct sc_error *sc_definition_read(struct sc_arena *a, const struct sc_storage *s, struct sc_str path,
                                    struct sc_table *ret) {
    struct sc_entry e = {SC_ENTRY_TABLE};
    struct sc_str home;
    SC_TRY(sc_store_read(a, &(struct sc_store){s}, path, &e, &home));
    *ret = sc_table_borrow(e.value);
    return NULL;
}

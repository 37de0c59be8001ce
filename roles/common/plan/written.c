/* The columns of a list of written files. */
#include "base/error.h"
#include "plan.h"

static const struct {
    const char *name;
    enum sc_type_id type;
} columns[SC_WRITTEN_COLUMNS] = {
    [SC_WRITTEN_ORDER] = {"order", SC_T_LONG}, [SC_WRITTEN_FILE] = {"file", SC_T_STRING}, [SC_WRITTEN_PARTITION] = {"partition", SC_T_STRING},
    [SC_WRITTEN_ROWS] = {"rows", SC_T_LONG},   [SC_WRITTEN_BYTES] = {"bytes", SC_T_LONG},
    [SC_WRITTEN_PATH] = {"path", SC_T_STRING}, [SC_WRITTEN_UPLOAD] = {"upload", SC_T_BINARY}, [SC_WRITTEN_STATISTICS] = {"statistics", SC_T_BINARY},
};

struct sc_error *sc_written_schema(struct sc_arena *a, struct sc_schema *ret) {
    ret->fields = SC_NEW_N(a, struct sc_field, SC_WRITTEN_COLUMNS);
    SC_TRY_ALLOC(ret->fields);
    for (ret->n = 0; ret->n < SC_WRITTEN_COLUMNS; ret->n++)
        ret->fields[ret->n] = (struct sc_field){sc_str_c(columns[ret->n].name), sc_type_of(columns[ret->n].type), false};
    return NULL;
}

bool sc_written_is(const struct sc_schema *s) {
    bool is = s->n == SC_WRITTEN_COLUMNS;
    for (uint32_t i = 0; i < SC_WRITTEN_COLUMNS && is; i++) is = s->fields[i].type->id == columns[i].type;
    return is;
}

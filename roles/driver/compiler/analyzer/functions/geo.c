/* Typing of functions over shapes: a reference system that is constant is part of the type. */
#include "functions.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"
#include "roles/driver/compiler/analyzer/types/types.h"
#include "roles/common/value/geo.h"

static const struct sc_type *type(const struct sc_call *c, uint32_t i) { return c->args[i].e->type; }

static struct sc_error *want_shape(struct sc_call *c) {
    struct sc_an *an = c->f->an;
    if (type(c, 0)->id == SC_T_VOID) return sc_an_cast(c->f, &c->args[0], sc_type_of(SC_T_GEOGRAPHY));
    if (sc_type_is_geo(type(c, 0))) return NULL;
    return sc_error_at(SC_ERR(DATATYPE_MISMATCH, {"sqlExpr", sc_an_sql(an, c->label)}, {"paramIndex", "first"}, {"requiredType", "(\"GEOGRAPHY\" or \"GEOMETRY\")"},
                              {"inputSql", sc_an_sql(an, c->args[0].label)}, {"inputType", sc_an_type(an, type(c, 0))}), c->ast->at);
}

/* Argument 1 is the reference system of the result: of its type only when it stands there as a number. */
static struct sc_error *with_srid(struct sc_call *c, enum sc_type_id id) {
    struct sc_an *an = c->f->an;
    struct sc_type *t = SC_NEW(an->a, struct sc_type);
    SC_TRY_ALLOC(t);
    *t = (struct sc_type){.id = (uint8_t)id, .length = SC_SRID_ANY};
    bool number = c->args[1].e->kind == SC_X_LITERAL && type(c, 1)->id == SC_T_INT;
    SC_TRY(sc_an_want(c, 1, SC_WANT_TYPE, sc_type_of(SC_T_INT)));
    if (!number) return sc_an_build(c, t);
    const struct sc_value *v = c->args[1].e->value;
    if (!v->null && !sc_srid_known(v->i, id == SC_T_GEOGRAPHY)) return sc_error_at(SC_ERR(INVALID_SRID, {"srid", SC_F("%" PRId64, v->i)}), c->ast->at);
    if (!v->null) t->length = (uint32_t)v->i;
    return sc_an_build(c, t);
}

struct sc_error *sc_an_type_geo(struct sc_call *c) {
    if (!sc_an_setting(c->f->an, "spark.sql.geospatial.enabled", true)) return sc_error_at(SC_ERR(GEOSPATIAL_DISABLED, {NULL, NULL}), c->ast->at);
    if (c->fn != SC_F_ST_GEOMFROMWKB && c->fn != SC_F_ST_GEOGFROMWKB) SC_TRY(want_shape(c));
    else SC_TRY(sc_an_want(c, 0, SC_WANT_TYPE, sc_type_of(SC_T_BINARY)));
    switch (c->fn) {
    case SC_F_ST_GEOMFROMWKB: return with_srid(c, SC_T_GEOMETRY);
    case SC_F_ST_SETSRID: return with_srid(c, (enum sc_type_id)type(c, 0)->id);
    case SC_F_ST_GEOGFROMWKB: return sc_an_build(c, sc_type_of(SC_T_GEOGRAPHY));
    case SC_F_ST_SRID: return sc_an_build(c, sc_type_of(SC_T_INT));
    default: SC_TRY(sc_an_want(c, 1, SC_WANT_STRING, NULL)); return sc_an_build(c, sc_type_of(SC_T_BINARY));
    }
}

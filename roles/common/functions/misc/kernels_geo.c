/* Shapes from and to well-known binary, and their reference systems. */
#include "roles/common/value/geo.h"
#include "roles/common/expr/eval/kernel.h"

static struct sc_error *bad_srid(const struct sc_call *c, int64_t srid) { return sc_error_at(SC_ERR(INVALID_SRID, {"srid", SC_F("%" PRId64, srid)}), c->e->at); }

static struct sc_error *put(struct sc_call *c, uint32_t i, struct sc_buf *b, struct sc_str wkb, bool big_endian, bool globe) {
    struct sc_wkb_fault fault;
    if (sc_wkb_put(b, wkb, big_endian, globe, &fault)) return b->failed ? sc_error_no_memory() : NULL;
    if (b->failed) return sc_error_no_memory();
    return SC_CALL_FAIL(c, i, SC_ERR(WKB_PARSE, {"parseError", fault.what}, {"pos", SC_F("%zu", fault.at)}));
}

/* st_geogfromwkb(wkb), st_geomfromwkb(wkb, srid) */
static struct sc_error *from_wkb(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    bool globe = c->e->fn == SC_F_ST_GEOGFROMWKB;
    int32_t srid = globe ? 4326 : SC_ARG(c, int32_t, 1, i);
    if (!sc_srid_known(srid, globe)) return bad_srid(c, srid);
    sc_put_u32(b, (uint32_t)srid);
    return put(c, i, b, sc_arg_str(c, 0, i), false, globe);
}
SC_TEXTS(k_from_wkb, from_wkb)

static struct sc_error *as_binary(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    struct sc_str v = sc_arg_str(c, 0, i), order = sc_arg_str(c, 1, i);
    bool big = sc_str_ieqc(order, "XDR");
    if (!big && !sc_str_ieqc(order, "NDR")) return sc_error_at(SC_ERR(INVALID_ENDIANNESS, {"endianness", SC_F(SC_STR_FMT, SC_STR_ARG(order))}), c->e->at);
    return put(c, i, b, sc_str_sub(v, SC_GEO_HEAD, v.n), big, false);
}
SC_TEXTS(k_as_binary, as_binary)

static struct sc_error *k_srid(struct sc_call *c) {
    SC_EACH(c, i) {
        struct sc_str v = sc_arg_str(c, 0, i);
        struct sc_reader r = sc_reader(v.p, v.n);
        ((int32_t *)c->out)[i] = (int32_t)sc_get_u32(&r);
    }
    return NULL;
}

static struct sc_error *set_srid(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    struct sc_str v = sc_arg_str(c, 0, i);
    int32_t srid = SC_ARG(c, int32_t, 1, i);
    if (!sc_srid_known(srid, c->e->type->id == SC_T_GEOGRAPHY)) return bad_srid(c, srid);
    sc_put_u32(b, (uint32_t)srid);
    sc_put_bytes(b, v.p + SC_GEO_HEAD, v.n - SC_GEO_HEAD);
    return NULL;
}
SC_TEXTS(k_set_srid, set_srid)

/* CAST of a geometry: are its coordinates on the globe? */
static struct sc_error *to_globe(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    struct sc_str v = sc_arg_str(c, 0, i);
    sc_put_bytes(b, v.p, SC_GEO_HEAD);
    return put(c, i, b, sc_str_sub(v, SC_GEO_HEAD, v.n), false, true);
}
SC_TEXTS(k_to_globe, to_globe)

#define GEO (SC_M(GEOMETRY) | SC_M(GEOGRAPHY))
static const struct sc_kernel sc_kernels_geo_table[] = {
    {SC_F_ST_GEOGFROMWKB, SC_K_RAISES, {SC_M(BINARY)}, SC_M(GEOGRAPHY), k_from_wkb, NULL, NULL},
    {SC_F_ST_GEOMFROMWKB, SC_K_RAISES, {SC_M(BINARY), SC_M(INT)}, SC_M(GEOMETRY), k_from_wkb, NULL, NULL},
    {SC_F_ST_ASBINARY, SC_K_RAISES, {GEO, SC_M(STRING)}, SC_M(BINARY), k_as_binary, NULL, NULL},
    {SC_F_ST_SRID, 0, {GEO}, SC_M(INT), k_srid, NULL, NULL},
    {SC_F_ST_SETSRID, SC_K_RAISES, {GEO, SC_M(INT)}, GEO, k_set_srid, NULL, NULL},
    {SC_K_CAST, SC_K_RAISES, {SC_M(GEOMETRY)}, SC_M(GEOGRAPHY), k_to_globe, NULL, NULL},
};
SC_KERNELS(sc_kernels_geo);

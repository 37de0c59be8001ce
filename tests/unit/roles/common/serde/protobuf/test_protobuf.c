/* Protocol Buffers: descriptors and messages that Google's own library wrote, and broken ones. What Spark makes of them is in tests/sql/own. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "roles/common/serde/protobuf/read.h"
#include "roles/common/serde/protobuf/write.h"

/* FileDescriptorSets by protoc, in hex. */
static const char lists_set[] =
    "0a9c030a07742e70726f746f120174222b0a05496e6e657212120a046e616d6518012001280952046e616d65120e0a0269641802200128055202696422b1020a054c69737473120c0a0161"
    "180120032805520161120c0a016218022003280952016212160a016318032003280b32082e742e496e6e6572520163121d0a016418042003280b320f2e742e4c697374732e44456e747279"
    "520164121d0a016518052003280b320f2e742e4c697374732e45456e74727952016512160a016618062003280e32082e742e436f6c6f7252016612100a0167180720032805420210005201"
    "6712160a016818082001280b32082e742e496e6e65725201681a340a0644456e74727912100a036b657918012001280952036b657912140a0576616c7565180220012805520576616c7565"
    "3a0238011a3e0a0645456e74727912100a036b657918012001280552036b6579121e0a0576616c756518022001280b32082e742e496e6e6572520576616c75653a0238012a250a05436f6c"
    "6f7212070a03524544100012090a05475245454e100112080a04424c55451005620670726f746f33";
static const char req_set[] =
    "0aa9010a07752e70726f746f1201752287010a03526571120c0a0161180120022805520161120c0a016218022001280952016212100a01631803200128053a02343252016312150a016518"
    "042001280e32042e752e453a015952016512100a01721805200328054202100152017212160a016718062001280a32082e752e5265712e475201671a110a0147120c0a0178180120012805"
    "5201782a110a014512050a0158100112050a01591002";

static struct sc_arena mem;

static struct sc_str bytes_of(const char *hex) {
    size_t n = strlen(hex) / 2;
    unsigned char *p = sc_arena_alloc(&mem, n + 1);
    for (size_t i = 0; i < n; i++) assert_int_equal(sscanf(hex + 2 * i, "%2hhx", &p[i]), 1);
    return (struct sc_str){(const char *)p, n};
}

/* Reads a message and writes it again. Returns the fault, or NULL. */
static const char *round_trip(const char *set, const char *name, const char *hex, struct sc_buf *out) {
    const struct sc_pb_options options = {0};
    struct sc_pb_reader r = {.options = &options};
    const struct sc_pb_message *m;
    const struct sc_pb_step *in;
    const struct sc_pb_out *how;
    struct sc_build b;
    struct sc_vec v;
    const char *fault;
    assert_null(sc_pb_find(&mem, bytes_of(set), sc_str_c(name), &m));
    assert_null(sc_pb_plan(&mem, m, &options, &in));
    assert_null(sc_build_init(&b, &mem, in->type));
    assert_null(sc_pb_read(&r, in, bytes_of(hex), &b, &fault));
    sc_pb_reader_free(&r);
    if (fault) return fault;
    assert_null(sc_build_end(&b, &v));
    assert_null(sc_pb_writer(&mem, m, in->type, &how));
    out->n = 0;
    assert_null(sc_pb_write(how, out, &v, 0));
    return NULL;
}

static void messages_of_others_are_read_and_written_alike(void **state) {
    (void)state;
    static const struct {
        const char *set, *name, *hex, *want; /* want NULL: the same */
    } cases[] = {
        {lists_set, "t.Lists", "0a040102ac02120161120262621a050a016e10011a0022050a016b10012a06080312021007320201053804380542030a0168", NULL},
        {req_set, "Req", "0801120162182a20022a02010233080334", NULL},
        {lists_set, "Inner", "10051003", "1003"},                                     /* the last one counts */
        {lists_set, "Lists", "42030a0168420210054200", "42050a01681005"},             /* messages are merged */
        {lists_set, "Lists", "080108020a0103", "0a03010203"},                         /* numbers come alone or together */
        {lists_set, "Lists", "22050a016b100122050a016b1002", "22050a016b1002"},       /* so do equal keys */
    };
    struct sc_buf out = {0};
    for (size_t i = 0; i < SC_COUNTOF(cases); i++) {
        struct sc_str want = bytes_of(cases[i].want ? cases[i].want : cases[i].hex);
        assert_null(round_trip(cases[i].set, cases[i].name, cases[i].hex, &out));
        assert_int_equal(out.n, want.n);
        assert_memory_equal(out.p, want.p, want.n);
    }
    sc_buf_free(&out);
}

static void bytes_that_are_none_are_refused(void **state) {
    (void)state;
    static const char *const cases[] = {"08", "0a", "0a05", "00", "07", "0b08", "0b080c", "0affffffff0f", "08ffffffffffffffffffffff", "0a02c328", "0c"};
    struct sc_buf out = {0};
    for (size_t i = 0; i < SC_COUNTOF(cases); i++) assert_non_null(round_trip(lists_set, "Inner", cases[i], &out));
    assert_non_null(round_trip(req_set, "Req", "120162", &out)); /* without the required field */
    sc_buf_free(&out);
}

static void broken_descriptors_are_refused(void **state) {
    (void)state;
    const struct sc_pb_message *m;
    struct sc_str set = bytes_of(lists_set);
    for (size_t n = 1; n < set.n; n++) {
        struct sc_error *e = sc_pb_find(&mem, (struct sc_str){set.p, n}, SC_STR("Nowhere"), &m);
        assert_non_null(e);
        sc_error_free(e);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(messages_of_others_are_read_and_written_alike),
        cmocka_unit_test(bytes_that_are_none_are_refused),
        cmocka_unit_test(broken_descriptors_are_refused),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    sc_arena_free(&mem);
    return failed;
}

/* The parsers of remote storage: dates, encodings, URIs and Hadoop's file of tokens. Encodings must round-trip. */
#include "base/remote.h"
#include "net/store/hdfs/user.h"
#include "net/http/client/text.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static const char *const hosts[] = {"namenode", "127.0.0.1"};
    const struct sc_str input = {size ? (const char *)data : "", size};
    struct sc_text t = {0};
    struct sc_str decoded = {0};
    const char *token = NULL;
    uint64_t number = 0;
    (void)sc_text_exact_time_us(input);
    (void)sc_text_number(input, &number);
    (void)sc_text_decode(&t, input, true);
    (void)sc_text_from_base64(&t, input, &decoded);
    (void)sc_uri_root(sc_uri_without_query(input));
    (void)sc_hadoop_find_token(&t, input, hosts, SC_COUNTOF(hosts), &token);
    if (!sc_str_eq(sc_text_decode(&t, sc_str_c(sc_text_encode(&t, input)), true), input))
        abort();
    if (size &&
        !(sc_text_from_base64(&t, sc_str_c(sc_text_base64(&t, data, size)), &decoded) && sc_str_eq(decoded, input)))
        abort();
    sc_arena_free(&t.mem);
    return 0;
}

/* Any bytes as folded stacks: writing them, whole or shortened, and reading that again keeps the total time. */
#include <stdlib.h>

#include "metrics/profile/stacks.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_round_trip(const struct sc_stacks *stacks, size_t bytes_max) {
    const uint64_t line_ms_max = UINT64_C(999999999999); /* a longer number is malformed */
    struct sc_stacks again = {0};
    struct sc_buf text = {0};
    sc_stacks_put_folded(stacks, bytes_max, &text);
    sc_stacks_add_folded(&again, (struct sc_str){(const char *)text.p, text.n});
    if (stacks->total_ms <= line_ms_max && again.total_ms != stacks->total_ms)
        abort();
    sc_stacks_free(&again);
    sc_buf_free(&text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct sc_stacks stacks = {0};
    sc_stacks_add_folded(&stacks, (struct sc_str){(const char *)data, size});
    check_round_trip(&stacks, SIZE_MAX);
    check_round_trip(&stacks, size / 2);
    sc_stacks_free(&stacks);
    return 0;
}

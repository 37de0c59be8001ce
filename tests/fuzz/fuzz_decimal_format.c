/* Formats a number, which is the first 16 bytes, by a pattern of format_number, which is the rest. */
#include <math.h>

#include "roles/common/functions/string/decimal_format.h"
#include "roles/common/value/decimal.h"
#include "roles/common/value/digits.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    sc_i128 unscaled;
    double real;
    if (size < sizeof unscaled)
        return 0;
    memcpy(&unscaled, data, sizeof unscaled);
    memcpy(&real, data, sizeof real);
    const struct sc_str pattern = {(const char *)data + sizeof unscaled, size - sizeof unscaled};
    const struct sc_decimal_format format = sc_decimal_format_read(pattern);
    struct sc_buf text = {0};
    sc_decimal_format_double(&format, real, &text);
    sc_decimal_format_decimal(&format, unscaled % sc_pow10[SC_DECIMAL_MAX], data[0] % (SC_DECIMAL_MAX + 1u), &text);
    sc_buf_free(&text);
    if (!isfinite(real))
        return 0;
    const struct sc_digits digits = sc_digits_exact(real);
    if (sc_digits_to_double(&digits) != real)
        abort();
    return 0;
}

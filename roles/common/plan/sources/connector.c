#include "connector.h"

#include <ctype.h>

#include "roles/common/conf/security/redact.h"

/* A shorter secret is hidden only as a whole word. Inside other words, their rest would give it away. */
#define DISTINCTIVE_BYTES 12

void sc_connector_put_secrets(struct sc_buf *context, struct sc_str value, struct sc_str shown) {
    if (shown.n != value.n || sc_str_eqc(shown, SC_REDACTED)) {
        sc_record_put(context, "secret", value);
        return;
    }
    for (size_t from = 0, to = 0; from < value.n; from = ++to) {
        while (to < value.n && shown.p[to] == '*')
            to++;
        if (memcmp(value.p + from, shown.p + from, to - from) != 0)
            sc_record_put(context, "secret", sc_str_sub(value, from, to));
    }
}

static void hide(char *text, size_t n, struct sc_str secret) {
    for (char *at = text; secret.n && (at = memmem(at, n - (size_t)(at - text), secret.p, secret.n)); at++) {
        const bool is_word = (at == text || !isalnum((unsigned char)at[-1])) && !isalnum((unsigned char)at[secret.n]);
        if (is_word || secret.n >= DISTINCTIVE_BYTES)
            memset(at, '*', secret.n);
    }
}

char *sc_connector_redact(struct sc_arena *a, struct sc_str context, struct sc_str text) {
    char *copy = sc_arena_strndup(a, text.n ? text.p : "", text.n);
    if (!copy)
        return NULL;
    for (struct sc_str secret; sc_record_find(&context, "secret", &secret);)
        hide(copy, text.n, secret);
    sc_redact_text(copy);
    return copy;
}

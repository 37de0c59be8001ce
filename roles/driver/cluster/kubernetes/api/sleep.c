#include "sleep.h"

#include <poll.h>

#include "net/loop/loop.h"

#define CANCEL_POLL_MS 20

bool sc_k8s_sleep(sc_ms duration_ms, const struct sc_cancel *cancel) {
    sc_ms end = sc_now(sc_system_clock()) + duration_ms;
    for (sc_ms left = duration_ms; left > 0 && !sc_cancelled(cancel); left = end - sc_now(sc_system_clock()))
        (void)poll(NULL, 0, (int)SC_MIN(left, (sc_ms)CANCEL_POLL_MS));
    return !sc_cancelled(cancel);
}

/* Pauses between attempts. Any thread. */
#ifndef SC_KUBERNETES_SLEEP_H
#define SC_KUBERNETES_SLEEP_H

#include "base/cancel.h"

bool sc_k8s_sleep(sc_ms duration_ms, const struct sc_cancel *cancel); /* false: it was cancelled */

#endif

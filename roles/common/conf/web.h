/* The settings of the web UI, which masters, workers and drivers share. */
#ifndef SC_CONF_WEB_H
#define SC_CONF_WEB_H

#include "base/web.h"
#include "conf.h"

/* The strings are borrowed from `c`. */
static inline struct sc_web_settings sc_conf_web(const struct sc_conf *c) {
    return (struct sc_web_settings){
        .access.public_pages = sc_conf_bool(c, SC_K_UI_PUBLIC),
        .access.protect_metrics = sc_conf_bool(c, SC_K_UI_PROTECT_METRICS),
        .access.plaintext_token = sc_conf_bool(c, SC_K_UI_PLAINTEXT_TOKEN),
        .certificate_file = sc_conf_str(c, SC_K_UI_CERTIFICATE),
        .key_file = sc_conf_str(c, SC_K_UI_PRIVATE_KEY),
    };
}

#endif

/* The settings of the web UI, which masters, workers and drivers share. */
#ifndef SC_CONF_WEB_H
#define SC_CONF_WEB_H

#include "base/web.h"
#include "roles/common/conf/conf.h"

#define SC_ADMIN_ACLS "spark.admin.acls"
#define SC_VIEW_ACLS "spark.ui.view.acls"

/* The strings are borrowed from `c`. Fails if the settings ask for a guard that the server lacks. */
struct sc_error *sc_conf_web(const struct sc_conf *c, struct sc_web_settings *ret);
/* The same for the history server. Its `acls` has only those who may view every application. */
struct sc_error *sc_conf_history_web(const struct sc_conf *c, struct sc_web_settings *ret);

#endif

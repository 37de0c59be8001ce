/* Which executors a query is planned for. */
#ifndef SC_QUERY_TOPOLOGY_H
#define SC_QUERY_TOPOLOGY_H

#include "roles/common/conf/conf.h"
#include "roles/driver/compiler/logical.h"

/* A plan for one executor cannot use those that join later. So if the application may get more, and the plan's scans,
 * whose splits have been chosen, would keep its only executor busy for long, it is planned for several. */
void sc_topology_allow_growth(const struct sc_conf *conf, const struct sc_logical *plan, struct sc_topology *topology);

#endif

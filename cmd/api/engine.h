/* Where queries run, for the commands that have a session: an executor in this process (spark.master = local…), or a
 * cluster. */
#ifndef SC_CMD_ENGINE_H
#define SC_CMD_ENGINE_H

#include "net/store/store.h"
#include "metrics/events/events.h"
#include "roles/common/conf/conf.h"
#include "roles/driver/app/app.h"

struct sc_engine;

struct sc_engine_options { /* what they point to is borrowed until sc_engine_stop */
    const char *app_name;
    const struct sc_bus *bus; /* these three may be NULL */
    const struct sc_warner *warner;
    const struct sc_cancel *cancel; /* of the start */
    bool uses_python, is_shared;
    const struct sc_storage *local_files; /* NULL: the machine's */
};
struct sc_error *sc_engine_start(const struct sc_conf *conf, const struct sc_engine_options *options,
                                 struct sc_engine **ret);
struct sc_runner *sc_engine_runner(struct sc_engine *e);
const struct sc_storage *sc_engine_storage(struct sc_engine *e); /* what all views of its sessions are bound from */
struct sc_app *sc_engine_app(struct sc_engine *e);
struct sc_python_pool *sc_engine_workers(struct sc_engine *e); /* of the executor in local mode; else NULL */
/* What statements are compiled in: spark.driver.memory, shared with the executor in local mode. Until sc_engine_stop.
 */
struct sc_arena_bank *sc_engine_memory(struct sc_engine *e);
const char *sc_engine_app_id(const struct sc_engine *e);
const char *sc_engine_local_dir(const struct sc_engine *e); /* the first of spark.local.dir */
void sc_engine_stop(struct sc_engine *e, bool failed);      /* NULL is fine; leaves no thread and no file */

/* "local", "local[4]", "local[*]", "local[4,2]" (slots, failures): the slots; 0: not local. *ret_failures: 0 when not
 * said. */
uint32_t sc_engine_local_slots(const char *master, uint32_t *ret_failures);

#endif

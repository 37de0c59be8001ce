/* --trial: choosing the directory, and telling the user. The variable carries the choice to every sparkc process that
 * the program starts, whatever settings it gives them. Only for the main thread, before others run. */
#ifndef SC_CMD_TRIAL_H
#define SC_CMD_TRIAL_H

#include "base/storage.h"
#include "roles/common/conf/conf.h"

#define SC_TRIAL_VARIABLE "SPARKC_TRIAL"

/* Takes `flag` (may be NULL), else the variable, else the setting. Sets the other two to the absolute directory, and
 * prints what a trial covers, unless the process that has started this one has. */
struct sc_error *sc_trial_announce(struct sc_conf *conf, const char *flag);
/* The same without the variable and the text, for an application that starts. It also redirects the event log. */
struct sc_error *sc_trial_configure(struct sc_conf *conf);
/* The view of `root` for the trial of `conf`, in `a`; `root` itself without one. */
struct sc_error *sc_trial_storage(struct sc_arena *a, const struct sc_storage *root, const struct sc_conf *conf,
                                  const struct sc_storage **ret);
/* Lists the targets on standard error, if `storage` is a trial's. */
void sc_trial_print_targets(const struct sc_storage *storage);
/* A directory as the user wrote it, in its one spelling; in `a`. */
struct sc_error *sc_trial_qualify(struct sc_arena *a, struct sc_str *directory);

#endif

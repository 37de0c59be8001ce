/* What the settings of Hadoop's output committers say about a write. Private to the directory. */
#ifndef SC_TABLES_FILES_COMMITTER_H
#define SC_TABLES_FILES_COMMITTER_H

#include "write.h"

/* Lets the conflict mode of S3A's staging committers decide what `o` replaces. STORAGE_SETTING where it cannot. */
struct sc_error *sc_committer_apply_conflict_mode(struct sc_run *x, struct sc_output *o);

#endif

#ifndef SC_PLAN_WRITE_LABEL_H
#define SC_PLAN_WRITE_LABEL_H

/* An option of sc_write that only plans show: the format, table and path of the target, without credentials. The
 * write's own format and folder are those of staged files. */
#define SC_WRITE_LABEL_OPTION "sparkc.write.label"

#endif

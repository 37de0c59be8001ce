/* Why an executor failed, from the end of its log. The log also has what the executor could not report itself: messages
 * of the dynamic loader and failed assertions. */
#ifndef SC_WORKER_LAST_ERROR_H
#define SC_WORKER_LAST_ERROR_H

#define SC_LAST_ERROR_CHARS 768u

/* The last line of the file `stderr` in `directory`, or the last error with its causes, as one line without a final
 * period; "" if there is none. May block. */
void sc_last_error_read(const char *directory, char ret[SC_LAST_ERROR_CHARS]);

#endif

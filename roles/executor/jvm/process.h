/* The JVM of an executor. Any thread.
 *
 * It starts with the first job, serves all sessions, and exits when this process ends, however that happens. Its
 * standard input is a listening socket. The first connection ties it to us; each further pair is a worker, which is a
 * thread: the socket of its frames, and a lifeline whose end interrupts it.
 *
 * In local mode the functions of a JAR run in the application's JVM instead, which listens in the same way. */
#ifndef SC_EXECUTOR_JVM_PROCESS_H
#define SC_EXECUTOR_JVM_PROCESS_H

#include "roles/executor/python/worker.h"
#include "runtime.h"

#define SC_JVM_END_CHARS 64
#define SC_OWN_JVM_VARIABLE "SPARKC_JVM_DIR" /* our parent is a JVM with a socket in that directory */

struct sc_jvm;

struct sc_jvm *sc_jvm_new(void);      /* it starts no process. NULL: out of memory */
void sc_jvm_free(struct sc_jvm *jvm); /* after all workers are closed; NULL is fine */

/* Gives `w` its sockets. The request counts only if the JVM has to be started, which may block for seconds; its
 * `scratch` need not exist yet. With `is_local`, we are the driver: what functions print goes to our standard output.
 */
struct sc_error *sc_jvm_connect(struct sc_jvm *jvm, const struct sc_jvm_request *request, bool is_local,
                                struct sc_python_worker *w);
/* After a worker's connection has broken: "exited with status 1", or the like. */
void sc_jvm_describe_end(struct sc_jvm *jvm, char ret[SC_JVM_END_CHARS]);
/* Charges the calling thread's account with what the JVM has used since the last call, for whichever task. */
void sc_jvm_charge(struct sc_jvm *jvm);

#endif
